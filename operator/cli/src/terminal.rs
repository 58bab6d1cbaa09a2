//! What a command reads from its user and shows: output, errors, hints, confirmations, times and sizes.

pub mod base64;
#[cfg(feature = "sign-in")]
pub mod browser;
pub mod confirm;
pub mod escapes;
pub mod failure;
pub mod hints;
pub mod invocation;
pub mod lines;
pub mod omitted;
pub mod outcomes;
pub mod output;
pub mod overview;
pub mod precheck;
pub mod size;
pub mod template;
pub mod time;
