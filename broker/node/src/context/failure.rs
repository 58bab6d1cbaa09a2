//! Why a running node must stop.

use std::path::PathBuf;

use model::volume_failure::is_disk_error;
use storage::StorageError;

/// An error after which the node cannot continue.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct NodeFailure {
    /// What failed, on one line.
    pub message: String,
    /// A path on the volume that has failed, if that is the cause.
    pub failed_path: Option<PathBuf>,
}

impl NodeFailure {
    /// A failure that no volume has caused.
    pub(crate) fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), failed_path: None }
    }

    /// A failure that blames a volume if its `cause` is an error of the disk.
    pub(crate) fn caused_by(message: String, cause: Option<&StorageError>) -> Self {
        let disk_error = cause.filter(|error| is_disk_error(&error.source));
        Self { message, failed_path: disk_error.map(|error| error.path.clone()) }
    }
}
