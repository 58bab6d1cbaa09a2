//! The exit codes of `ottla-broker`: one for each kind of failure, for users and supervisors.

use std::io;
use std::path::Path;

use model::volume_failure::{VolumeFailure, is_disk_error, quotes_disk_error};
use node::{MetadataLogError, NodeFailure, StartError};
use quorum::QuorumError;
use storage::{FileError, LogDirError, StorageError};

/// Why the process exits; the discriminants are the exit codes. In addition, 0 is a clean shutdown, and 128 + n means
/// that a second signal n arrived during the shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum ExitCode {
    /// Any error without a code of its own.
    Other = 1,
    /// The command line is invalid.
    Usage = 2,
    /// The configuration is invalid or enables an unsupported feature.
    Configuration = 10,
    /// A listener's address is in use or cannot be bound.
    Listen = 11,
    /// The log directory belongs to another cluster or node.
    Identity = 12,
    /// The log directory is not formatted.
    NotFormatted = 13,
    /// The cluster has finalized a feature level that this version does not support, or has tiered topics.
    UnsupportedLevel = 14,
    /// The log directory cannot be written.
    NotWritable = 15,
    /// Another process uses the log directory.
    Locked = 16,
    /// The metadata cannot be read.
    Metadata = 17,
    /// The node failed at run time, or did not shut down cleanly.
    Running = 20,
}

/// The error that the broker exits with.
pub type FatalError = process::ExitError<ExitCode>;

/// The failure for a node that could not start.
pub fn start_failure(error: StartError) -> FatalError {
    fatal_error(code_of(&error), &error.to_string(), failed_path(&error))
}

/// The failure for a node that had started.
pub fn run_failure(failure: &NodeFailure) -> FatalError {
    fatal_error(ExitCode::Running, &format!("the node failed: {failure}"), failure.failed_path.as_deref())
}

fn fatal_error(code: ExitCode, message: &str, failed_path: Option<&Path>) -> FatalError {
    match failed_path {
        Some(path) => FatalError::new(code, VolumeFailure { message, path }),
        None => FatalError::new(code, message),
    }
}

/// A path on the volume whose disk error has stopped the start, if that is the cause.
fn failed_path(error: &StartError) -> Option<&Path> {
    let cause = match error {
        StartError::Failed(failure) => return failure.failed_path.as_deref(),
        StartError::LogDir(LogDirError::NotWritable { dir, reason }) if quotes_disk_error(reason) => {
            return Some(dir);
        }
        StartError::LogDir(LogDirError::File(FileError::Storage(cause)))
        | StartError::File(FileError::Storage(cause)) => cause,
        StartError::Metadata(error) => error.storage_error()?,
        _ => return None,
    };
    is_disk_error(&cause.source).then_some(&cause.path)
}

fn code_of(error: &StartError) -> ExitCode {
    match error {
        StartError::Listen { .. } => ExitCode::Listen,
        StartError::LogDir(error) => match error {
            LogDirError::NotFormatted(_) => ExitCode::NotFormatted,
            LogDirError::Locked(_) => ExitCode::Locked,
            LogDirError::NotWritable { .. } => ExitCode::NotWritable,
            LogDirError::OtherCluster { .. } | LogDirError::OtherNode { .. } => ExitCode::Identity,
            LogDirError::Duplicate(..) => ExitCode::Other,
            LogDirError::File(error) => code_of_file_error(error),
        },
        StartError::UnsupportedFeature(_) | StartError::TieredTopics(_) => ExitCode::UnsupportedLevel,
        StartError::Metadata(error) => match error {
            MetadataLogError::File(error) => code_of_file_error(error),
            MetadataLogError::Open(storage::OpenError::Storage(error)) => code_of_storage_error(error),
            MetadataLogError::Append(storage::AppendError::Storage(error)) => code_of_storage_error(error),
            MetadataLogError::NotAVoter(_) => ExitCode::Identity,
            MetadataLogError::Quorum(QuorumError::UnsupportedKraftVersion(_)) => ExitCode::UnsupportedLevel,
            _ => ExitCode::Metadata,
        },
        StartError::File(error) => code_of_file_error(error),
        StartError::Registration { .. } | StartError::Record(_) | StartError::Failed(_) => ExitCode::Other,
    }
}

fn code_of_file_error(error: &FileError) -> ExitCode {
    match error {
        FileError::Storage(error) => code_of_storage_error(error),
        FileError::Corrupt { .. } => ExitCode::Metadata,
    }
}

fn code_of_storage_error(error: &StorageError) -> ExitCode {
    match error.source.kind() {
        io::ErrorKind::PermissionDenied
        | io::ErrorKind::ReadOnlyFilesystem
        | io::ErrorKind::NotADirectory
        | io::ErrorKind::StorageFull
        | io::ErrorKind::QuotaExceeded => ExitCode::NotWritable,
        _ => ExitCode::Metadata,
    }
}

#[cfg(test)]
mod tests {
    use rustix::io::Errno;

    use super::*;

    fn last_line(errno: Errno) -> String {
        let cause = StorageError::during("read", Path::new("/data/quorum-state"))(errno.into());
        start_failure(StartError::Metadata(FileError::Storage(cause).into())).to_string()
    }

    #[test]
    fn only_a_disk_error_ends_with_the_code_of_a_failed_volume() {
        assert!(last_line(Errno::IO).ends_with(" [VolumeFailed path=/data/quorum-state]"));
        assert_eq!(VolumeFailure::parse(&last_line(Errno::NOSPC)), None);
    }
}
