//! Client quotas: which limit applies to a client, and how long it must wait when it exceeds it.

mod table;
#[cfg(test)]
mod tests;
mod usage;

pub use table::{CLIENT_ID, IP, Quota, QuotaKind, QuotaTable, USER};
pub use usage::Usage;
