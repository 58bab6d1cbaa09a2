//! Profiles: saved addresses and logins. [`super::connect`] decides when a command uses one.

pub mod forwarding;
mod store;

#[cfg(feature = "sign-in")]
pub use store::TokenFile;
pub use store::{Store, valid_name};
