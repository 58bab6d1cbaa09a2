//! The errors of the API, with Confluent's codes. Clients match on the wording of some, so that is Confluent's too.

use std::fmt::Display;

/// An error response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiError {
    /// `error_code`: an HTTP status, or one followed by two more digits.
    pub code: u32,
    /// What failed.
    pub message: String,
}

/// The result of a request.
pub type Result<T> = std::result::Result<T, ApiError>;

/// The values of `error_code`.
#[allow(missing_docs)] // the names say it
pub mod code {
    pub const BAD_REQUEST: u32 = 400;
    pub const UNAUTHORIZED: u32 = 40101;
    pub const FORBIDDEN: u32 = 40301;
    pub const SUBJECT_NOT_FOUND: u32 = 40401;
    pub const VERSION_NOT_FOUND: u32 = 40402;
    pub const SCHEMA_NOT_FOUND: u32 = 40403;
    pub const SUBJECT_SOFT_DELETED: u32 = 40404;
    pub const SUBJECT_NOT_SOFT_DELETED: u32 = 40405;
    pub const VERSION_SOFT_DELETED: u32 = 40406;
    pub const VERSION_NOT_SOFT_DELETED: u32 = 40407;
    pub const NO_SUBJECT_CONFIG: u32 = 40408;
    pub const NO_SUBJECT_MODE: u32 = 40409;
    pub const INCOMPATIBLE: u32 = 40901;
    pub const INVALID_SCHEMA: u32 = 42201;
    pub const INVALID_VERSION: u32 = 42202;
    pub const INVALID_LEVEL: u32 = 42203;
    pub const INVALID_MODE: u32 = 42204;
    pub const NOT_PERMITTED: u32 = 42205;
    pub const REFERENCED: u32 = 42206;
    pub const INVALID_SUBJECT: u32 = 42208;
    pub const TOO_LARGE: u32 = 42209;
    pub const INVALID_RULE_SET: u32 = 42210;
    pub const STORE: u32 = 50001;
    pub const TIMEOUT: u32 = 50002;
}

impl ApiError {
    /// An error with one of the [`code`]s.
    pub fn new(code: u32, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }

    /// The HTTP status.
    pub fn status(&self) -> u16 {
        (if self.code >= 1000 { self.code / 100 } else { self.code }) as u16
    }

    pub(crate) fn subject_not_found(subject: &str) -> Self {
        Self::new(code::SUBJECT_NOT_FOUND, format!("Subject '{subject}' not found."))
    }

    pub(crate) fn version_not_found(version: impl Display) -> Self {
        Self::new(code::VERSION_NOT_FOUND, format!("Version {version} not found."))
    }

    pub(crate) fn schema_not_found() -> Self {
        Self::new(code::SCHEMA_NOT_FOUND, "Schema not found")
    }

    pub(crate) fn invalid_schema(reason: impl Display) -> Self {
        Self::new(code::INVALID_SCHEMA, format!("Invalid schema: {reason}"))
    }

    pub(crate) fn not_permitted(message: impl Into<String>) -> Self {
        Self::new(code::NOT_PERMITTED, message)
    }
}
