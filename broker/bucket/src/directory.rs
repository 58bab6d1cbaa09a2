//! A bucket in a directory that several processes share. An object is a file, which is written aside and then renamed under
//! a lock.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt;
use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use bytes::Bytes;
use env::{
    Bucket, BucketError, BucketErrorKind, BucketFuture, Listing, ObjectVersion, PutCondition,
    TransferProgress, WHOLE_OBJECT_BYTES_MAX,
};
use parking_lot::Mutex;

use crate::blocking;

const LOCK: &str = ".lock";
/// The folder of files that are being written.
const PARTIAL: &str = ".partial";
/// A file that is older was left by a killed process.
const PARTIAL_AGE_MAX: Duration = Duration::from_hours(1);
/// Progress is reported after each chunk, because the directory may be on a slow network.
const CHUNK_BYTES: usize = 256 << 10;
const PAGE_NAME_COUNT: usize = 1000;
/// How much of each end of a file is part of its version, because its time may be coarse.
const VERSION_SAMPLE_BYTES: u64 = 4096;

/// The directory is never created, so that a missing mount is not taken for an empty bucket.
#[derive(Debug)]
pub(crate) struct Directory {
    root: PathBuf,
    cleaned_at: Mutex<Option<Instant>>,
}

impl fmt::Display for Directory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "file://{}", self.root.display())
    }
}

impl Directory {
    pub(crate) fn new(root: PathBuf) -> Self {
        Self { root, cleaned_at: Mutex::default() }
    }

    /// Calls `work` with the root, the key's path and the progress. `absent` is the result if that path does not exist.
    fn run<T: Send + 'static>(
        &self,
        key: &str,
        absent: Result<T, BucketErrorKind>,
        work: impl FnOnce(&Path, &Path, &TransferProgress) -> io::Result<T> + Send + 'static,
    ) -> BucketFuture<'static, T> {
        let root = self.root.clone();
        let path = self.root.join(key);
        let is_inside = !key.starts_with('/') && key.split('/').all(|name| !name.starts_with('.'));
        let attempt = move |progress| {
            let outcome = if is_inside {
                work(&root, &path, &progress)
            } else {
                Err(io::Error::other("the key is invalid"))
            };
            outcome.or_else(|error| {
                let outcome = match error.kind() {
                    ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => {
                        Err(BucketErrorKind::Denied)
                    }
                    ErrorKind::NotFound | ErrorKind::NotADirectory if !root.is_dir() => {
                        return Err(BucketError::new(
                            BucketErrorKind::NoBucket,
                            "there is no such directory",
                        ));
                    }
                    ErrorKind::NotFound => absent,
                    ErrorKind::AlreadyExists => Err(BucketErrorKind::ConditionFailed),
                    _ => Err(BucketErrorKind::Unavailable),
                };
                outcome.map_err(|kind| BucketError::new(kind, error.to_string()))
            })
        };

        BucketFuture::new(|progress| async {
            blocking::run(|| attempt(progress))
                .await
                .map_err(|error| BucketError::new(BucketErrorKind::Unavailable, error.to_string()))?
        })
    }
}

impl Bucket for Directory {
    fn put<'a>(
        &'a self,
        key: &'a str,
        parts: Vec<Bytes>,
        condition: PutCondition,
    ) -> BucketFuture<'a, ObjectVersion> {
        let mut cleaned_at = self.cleaned_at.lock();
        let cleans = cleaned_at.is_none_or(|time| time.elapsed() > PARTIAL_AGE_MAX);
        if cleans {
            *cleaned_at = Some(Instant::now());
        }
        self.run(key, Err(BucketErrorKind::ConditionFailed), move |root, path, progress| {
            if cleans {
                remove_abandoned(&root.join(PARTIAL));
            }
            write(root, path, &parts, &condition, progress)
        })
    }

    fn get<'a>(&'a self, key: &'a str) -> BucketFuture<'a, (Bytes, ObjectVersion)> {
        self.run(key, Err(BucketErrorKind::NotFound), |root, path, progress| {
            let file = File::open(path)?;
            if file.metadata()?.len() > WHOLE_OBJECT_BYTES_MAX {
                return Err(io::Error::other(format!("it is larger than {WHOLE_OBJECT_BYTES_MAX} bytes")));
            }
            // A replica may delete records on seeing a head that its writer has yet to sync. A read-only mount refuses this.
            let _ = sync(path.parent().unwrap_or(root));
            Ok((read(&file, 0..u64::MAX, Vec::new(), progress)?, version(&file)?))
        })
    }

    fn get_range<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketFuture<'a, Bytes> {
        // A thread that allocates as rarely as the bucket's would keep the buffer's memory long after it is freed. The
        // range may end far beyond the object.
        let size_bytes = range.end.saturating_sub(range.start).min(WHOLE_OBJECT_BYTES_MAX);
        let buffer = Vec::with_capacity(size_bytes as usize);

        self.run(key, Err(BucketErrorKind::NotFound), |_, path, progress| {
            read(&File::open(path)?, range, buffer, progress)
        })
    }

    fn list<'a>(&'a self, folder: &'a str, page: Option<&'a str>) -> BucketFuture<'a, Listing> {
        let after = page.unwrap_or_default().to_owned();
        self.run(folder, Ok(Listing::default()), move |_, path, _| list(path, &after))
    }

    fn delete<'a>(&'a self, key: &'a str) -> BucketFuture<'a, ()> {
        self.run(key, Ok(()), |root, path, _| {
            // While the file is open, its blocks are not freed under the lock.
            let _file = File::open(path)?;
            let _lock = lock(root)?;
            fs::remove_file(path)?;
            // This ends at the first folder that is not empty.
            let _ = path.ancestors().skip(1).take_while(|dir| *dir != root).try_for_each(fs::remove_dir);
            Ok(())
        })
    }
}

fn write(
    root: &Path,
    path: &Path,
    parts: &[Bytes],
    condition: &PutCondition,
    progress: &TransferProgress,
) -> io::Result<ObjectVersion> {
    let partial = root.join(PARTIAL);
    let folder = path.parent().unwrap_or(root);
    fs::create_dir(&partial).or_else(|error| if partial.is_dir() { Ok(()) } else { Err(error) })?;

    let mut file = tempfile::Builder::new().make_in(partial, |path| File::create_new(path))?;
    for chunk in parts.iter().flat_map(|part| part.chunks(CHUNK_BYTES)) {
        file.write_all(chunk)?;
        progress.advance();
    }

    file.as_file().sync_all()?;
    let written = version(file.as_file())?;
    let lock = lock(root)?;
    let holds = match condition {
        PutCondition::Always => true,
        PutCondition::IfAbsent => !path.try_exists()?,
        PutCondition::IfMatch(expected) => version(&File::open(path)?)? == *expected,
    };
    if !holds {
        return Err(io::Error::new(ErrorKind::AlreadyExists, "another write came first"));
    }

    let is_new = !folder.is_dir();
    if is_new {
        fs::create_dir_all(folder)?;
    }

    file.persist(path)?;
    drop(lock);
    folder
        .ancestors()
        .take_while(|dir| *dir == folder || is_new && dir.starts_with(root))
        .try_for_each(sync)?;
    Ok(written)
}

fn lock(root: &Path) -> io::Result<File> {
    let file = File::options().create(true).append(true).open(root.join(LOCK))?;
    file.lock().map(|()| file)
}

fn sync(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

fn read(
    mut file: &File,
    range: Range<u64>,
    mut buffer: Vec<u8>,
    progress: &TransferProgress,
) -> io::Result<Bytes> {
    assert!(buffer.is_empty());
    let size_bytes = range.end.min(file.metadata()?.len()).saturating_sub(range.start);
    buffer.reserve_exact(size_bytes as usize);
    file.seek(SeekFrom::Start(range.start))?;

    let mut rest = file.take(size_bytes);
    while rest.by_ref().take(CHUNK_BYTES as u64).read_to_end(&mut buffer)? > 0 {
        progress.advance();
    }
    Ok(buffer.into())
}

fn version(file: &File) -> io::Result<ObjectVersion> {
    let metadata = file.metadata()?;
    let mut hasher = DefaultHasher::new();
    let last = metadata.len().saturating_sub(VERSION_SAMPLE_BYTES)..metadata.len();
    let sample = |range| read(file, range, Vec::new(), &TransferProgress::default());
    (metadata.len(), metadata.modified()?, sample(0..VERSION_SAMPLE_BYTES)?, sample(last)?).hash(&mut hasher);
    Ok(ObjectVersion(format!("{:016x}", hasher.finish())))
}

fn list(folder: &Path, after: &str) -> io::Result<Listing> {
    let mut names = BTreeMap::new();
    let mut has_more = false;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if let Ok(name) = entry.file_name().into_string()
            && !name.starts_with('.')
            && *name > *after
        {
            names.insert(name, entry.file_type().is_ok_and(|kind| kind.is_dir()));
            has_more |= names.len() > PAGE_NAME_COUNT && names.pop_last().is_some();
        }
    }

    let mut listing =
        Listing { next_page: names.keys().next_back().filter(|_| has_more).cloned(), ..Listing::default() };
    for (name, is_folder) in names {
        if is_folder { listing.folders.push(name) } else { listing.objects.push(name) }
    }
    Ok(listing)
}

/// Another process may be doing the same, and what fails is tried again later.
fn remove_abandoned(partial: &Path) {
    for entry in fs::read_dir(partial).into_iter().flatten().flatten() {
        let age = entry.metadata().and_then(|it| it.modified()).ok().and_then(|time| time.elapsed().ok());
        if age > Some(PARTIAL_AGE_MAX) {
            let _ = fs::remove_file(entry.path());
        }
    }
}
