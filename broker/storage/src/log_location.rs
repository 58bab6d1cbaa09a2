//! Where the files of a log are: their names, their directory, and their entries in the file cache.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use env::{Env, FileOf};
use model::Offset;

use crate::disk_space::{DiskSpace, ReserveAccess};
use crate::error::StorageError;
use crate::file_cache::{FileCache, FileKey, FileKind, Residency};

/// The maximum length of a segment file's name.
const NAME_BYTES_MAX: usize = 48;

/// An open file and its path.
pub(crate) type NamedFile<E> = (PathBuf, Arc<FileOf<E>>);

/// The directory of a log's files, and their place in the file cache.
pub(crate) struct LogLocation<E: Env> {
    pub files: Arc<FileCache<E>>,
    /// The log's id in the file cache.
    pub log: u64,
    pub dir: PathBuf,
    /// The temporary suffix of the file names, while the files are not part of the log.
    pub temporary_suffix: &'static str,
    /// The free space of the log directory, and how much of its reserve appends may use.
    pub space: Arc<DiskSpace>,
    pub reserve_access: ReserveAccess,
}

impl<E: Env> Clone for LogLocation<E> {
    fn clone(&self) -> Self {
        Self {
            files: Arc::clone(&self.files),
            log: self.log,
            dir: self.dir.clone(),
            temporary_suffix: self.temporary_suffix,
            space: Arc::clone(&self.space),
            reserve_access: self.reserve_access,
        }
    }
}

impl<E: Env> LogLocation<E> {
    /// The path of a file that belongs to the segment at `base`.
    pub fn path(&self, base: Offset, suffix: &str) -> PathBuf {
        let mut path = file_path(&self.dir, base, suffix);
        path.as_mut_os_string().push(self.temporary_suffix);
        path
    }

    /// Opens an existing file of a segment, or takes it from the cache.
    pub fn file(&self, base: Offset, kind: FileKind) -> Result<Arc<FileOf<E>>, StorageError> {
        self.files.get(FileKey { log: self.log, base, kind }, || self.path(base, kind.suffix()))
    }

    /// Like [`LogLocation::file`], with the path for error messages.
    pub fn named_file(&self, base: Offset, kind: FileKind) -> Result<NamedFile<E>, StorageError> {
        Ok((self.path(base, kind.suffix()), self.file(base, kind)?))
    }

    /// Opens a file of a segment, and creates it if it does not exist.
    pub fn create(&self, base: Offset, kind: FileKind) -> Result<Arc<FileOf<E>>, StorageError> {
        let path = self.path(base, kind.suffix());
        // Files with a temporary name are pinned, because they cannot be reopened by path.
        let residency = if self.is_temporary() { Residency::Pinned } else { Residency::Evictable };
        self.files.create(FileKey { log: self.log, base, kind }, &path, residency)
    }

    /// Whether the files belong to a rewritten segment that is not part of the log yet.
    pub fn is_temporary(&self) -> bool {
        !self.temporary_suffix.is_empty()
    }
}

/// `<dir>/<20-digit offset>.<suffix>`.
pub(crate) fn file_path(dir: &Path, base: Offset, suffix: &str) -> PathBuf {
    let mut name = String::with_capacity(NAME_BYTES_MAX);
    write!(name, "{:020}.{suffix}", base.0).expect("writing to a String cannot fail");

    let mut path = PathBuf::with_capacity(dir.as_os_str().len() + NAME_BYTES_MAX);
    path.extend([dir, Path::new(&name)]);
    path
}

impl FileKind {
    /// The extension of the file's name.
    pub(crate) fn suffix(self) -> &'static str {
        match self {
            FileKind::Log => "log",
            FileKind::OffsetIndex => "index",
            FileKind::TimeIndex => "timeindex",
            FileKind::AbortedTransactions => "txnindex",
        }
    }
}
