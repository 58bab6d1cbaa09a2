//! A client for a Confluent-compatible schema registry, over HTTP or HTTPS with Basic authentication.
//!
//! Each call has a timeout and each response a size limit. The client follows no redirect, and no
//! error or debug output shows a password.

mod api;
#[cfg(feature = "parse")]
mod belonging;
mod config;
mod http;
#[cfg(feature = "parse")]
mod resolve;
mod settings;

use std::time::Duration;

pub use api::{NewSchema, Reference, StoredSchema, Version};
pub use config::{Config, DEFAULT_URL};
pub use settings::{Setting, SubjectConfig};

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
    /// The text is not a schema of its type.
    pub const INVALID_SCHEMA: u32 = 42201;
    /// The mode does not allow the change.
    pub const NOT_PERMITTED: u32 = 42205;
    /// Other schemas refer to what is to be deleted.
    pub const REFERENCED: u32 = 42206;
}

/// A schema registry.
pub struct Registry {
    transport: http::Transport,
    #[cfg(feature = "parse")]
    decoders: resolve::Decoders,
    #[cfg(feature = "parse")]
    verdicts: belonging::Verdicts,
}

impl Registry {
    /// Reads the trust store and key store, if any. It connects with each call.
    pub fn new(config: Config) -> Result<Self, Error> {
        Ok(Self {
            transport: http::Transport::new(config)?,
            #[cfg(feature = "parse")]
            decoders: Default::default(),
            #[cfg(feature = "parse")]
            verdicts: Default::default(),
        })
    }

    /// Sets the `User-Agent` of the following calls, which the registry's audit log records.
    pub fn set_user_agent(&mut self, user_agent: String) {
        self.transport.user_agent = Some(user_agent);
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
    /// Whether the subject, version or schema does not exist, or is soft-deleted.
    pub fn is_not_found(&self) -> bool {
        matches!(
            self.code(),
            Some(
                code::SUBJECT_NOT_FOUND
                    | code::VERSION_NOT_FOUND
                    | code::SCHEMA_NOT_FOUND
                    | code::SUBJECT_SOFT_DELETED
            )
        )
    }

    /// The registry's `error_code`, if it refused the request.
    pub fn code(&self) -> Option<u32> {
        if let Self::Refused { code, .. } = self { Some(*code) } else { None }
    }
}
