//! Disk operations that many parts of a log need, with errors that name the operation and the path.

use std::io;
use std::path::Path;

use env::Disk;

use crate::error::StorageError;

/// Removes a file. A file that does not exist counts as removed.
pub(crate) async fn remove_if_exists(disk: &impl Disk, path: &Path) -> Result<(), StorageError> {
    ignore_missing(disk.remove_file(path).await).map_err(StorageError::during("remove", path))
}

/// Makes the creations, renames and removals in a directory durable.
pub(crate) async fn sync_dir(disk: &impl Disk, dir: &Path) -> Result<(), StorageError> {
    disk.sync_dir(dir).await.map_err(StorageError::during("fsync", dir))
}

/// Treats a missing file as success.
pub(crate) fn ignore_missing(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
