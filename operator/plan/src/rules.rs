//! The rules that hold for several kinds. Each exists once, so that no kind can forget a part of it.
//!
//! A rule takes names, specs or a trait, and never a kind of [`crate::kinds`]: the kinds call the rules.

pub mod external;
pub mod grants;
pub mod interruption;
pub(crate) mod link_users;
pub mod managed;
pub mod peers;
pub mod policies;
pub mod recovery;
pub mod redact;
pub mod retention_defaults;
pub mod secret_access;
pub mod state_topics;
pub mod tiering;
pub mod workload;
