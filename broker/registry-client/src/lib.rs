//! A client for a Confluent-compatible schema registry, over HTTP or HTTPS with Basic authentication.
//!
//! Each call has a timeout and each response a size limit. The client follows no redirect, and no
//! error or debug output shows a password.

mod api;
mod config;
mod http;
mod resolve;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

pub use api::{NewSchema, Reference, Setting, StoredSchema, Version};
pub use config::{Config, DEFAULT_URL};
use parking_lot::Mutex;
use schemas::{Decoder, Invalid, SchemaId};

/// The `error_code`s that callers branch on.
pub mod code {
    /// The subject does not exist, or is soft-deleted.
    pub const SUBJECT_NOT_FOUND: u32 = 40401;
    /// The subject has no such version.
    pub const VERSION_NOT_FOUND: u32 = 40402;
    /// No schema has this id or GUID.
    pub const SCHEMA_NOT_FOUND: u32 = 40403;
    /// The subject is already soft-deleted.
    pub const SUBJECT_SOFT_DELETED: u32 = 40404;
    /// The version is already soft-deleted.
    pub const VERSION_SOFT_DELETED: u32 = 40406;
    /// The subject has no compatibility level of its own.
    pub const LEVEL_NOT_SET: u32 = 40408;
    /// The subject has no mode of its own.
    pub const MODE_NOT_SET: u32 = 40409;
}

/// A schema registry.
pub struct Registry {
    transport: http::Transport,
    decoders: Mutex<HashMap<(SchemaId, String), Arc<Decoder>>>,
}

impl Registry {
    /// Reads the trust store and key store, if any. It connects with each call.
    pub fn new(config: Config) -> Result<Self, Error> {
        Ok(Self { transport: http::Transport::new(config)?, decoders: Mutex::default() })
    }
}

/// Why a call failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A setting is invalid.
    #[error("{0}")]
    Config(String),
    /// No address accepted a connection, or the connection failed.
    #[error("cannot reach the schema registry at {url}: {reason}")]
    Unreachable {
        /// The addresses, without credentials.
        url: String,
        /// The last failure.
        reason: String,
    },
    /// The call took too long. A change may have been made nevertheless.
    #[error("the schema registry at {url} did not respond within {timeout:?}")]
    Timeout {
        /// The addresses, without credentials.
        url: String,
        /// The limit.
        timeout: Duration,
    },
    /// The response is not one of a schema registry.
    #[error("{url} did not respond as a schema registry: {reason}; check the URL")]
    Malformed {
        /// The addresses, without credentials.
        url: String,
        /// What is wrong with the response.
        reason: String,
    },
    /// The registry refused the request.
    #[error("{message} (error {code} from the schema registry)")]
    Refused {
        /// The HTTP status.
        status: u16,
        /// The registry's `error_code`, such as 40401.
        code: u32,
        /// The registry's message, without control characters.
        message: String,
    },
    /// The registry has the schema, but it cannot be used.
    #[error("the schema cannot be used: {0}")]
    Unusable(String),
}

impl Error {
    /// The registry's `error_code`, if it refused the request.
    pub fn code(&self) -> Option<u32> {
        if let Self::Refused { code, .. } = self { Some(*code) } else { None }
    }
}

impl From<Invalid> for Error {
    fn from(error: Invalid) -> Self {
        Self::Unusable(error.to_string())
    }
}
