//! Fetching and producing whole record batches, without decoding them.

mod fetcher;
mod producer;
mod routing;
mod session;
mod single;
mod transaction;
mod window;

pub use fetcher::{BatchFetcher, FetchFailure, FetchPosition};
pub use producer::{Acknowledged, BatchProducer, IdempotentProducer};
pub use single::OpenTransaction;
pub use transaction::{Epoch, TransactionalProducer};
pub use window::TransferWindow;
