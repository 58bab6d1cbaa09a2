//! Profiles: saved addresses and logins. [`super::connect`] decides when a command uses one.

pub mod forwarding;
mod store;

pub use store::{Store, valid_name};
