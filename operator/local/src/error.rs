//! The errors of `ottla up`.

use std::path::PathBuf;

use api::{FileError, Place};
use client::ClientError;
use plan::objects::verdict::Verdict;

/// Why a cluster failed to start or to keep running.
#[derive(Debug, thiserror::Error)]
pub enum UpError {
    /// The manifest has errors.
    #[error("the manifest has {}", if .0.len() == 1 { "1 error".to_owned() } else { format!("{} errors", .0.len()) })]
    File(Vec<FileError>),
    /// The broker's process exited by itself.
    #[error("the broker exited: {status}")]
    BrokerExited {
        /// Its exit status.
        status: String,
        /// Its log file.
        log: PathBuf,
        /// The last lines of its log.
        last_lines: Vec<String>,
    },
    /// A deadline passed.
    #[error("{0}")]
    Timeout(String),
    /// Any other failure on this machine.
    #[error("{message}")]
    Other {
        /// What is wrong, one line.
        message: String,
        /// A command to try; empty if none would help.
        next: String,
    },
}

impl UpError {
    pub(crate) fn other(message: impl Into<String>, next: impl Into<String>) -> Self {
        Self::Other { message: message.into(), next: next.into() }
    }
}

/// A verdict as an error of the manifest, at the field that its message starts with.
pub(crate) fn at_field(place: &Place, verdict: &Verdict) -> FileError {
    let at_field =
        verdict.message.split_once(": ").filter(|(path, _)| path.starts_with("spec.") && !path.contains(' '));
    let (path, message) = at_field.unwrap_or(("metadata.name", &verdict.message));
    place.error_at(path, message)
}

impl From<FileError> for UpError {
    fn from(error: FileError) -> Self {
        Self::File(vec![error])
    }
}

impl From<ClientError> for UpError {
    fn from(error: ClientError) -> Self {
        if error.is_timeout() {
            Self::Timeout(error.to_string())
        } else {
            Self::other(error.to_string(), "ottla up --verbose")
        }
    }
}
