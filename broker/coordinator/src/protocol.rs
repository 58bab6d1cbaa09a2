//! The vocabulary of all groups: requests, responses, errors and settings. It holds no state.

pub(crate) mod consumer_protocol;
pub(crate) mod epochs;
pub(crate) mod partitions;
pub(crate) mod rejection;
pub(crate) mod request;
pub(crate) mod settings;
pub(crate) mod time;
