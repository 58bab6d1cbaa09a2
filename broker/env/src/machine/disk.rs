//! Files and directories of the machine.
//!
//! Inline calls are direct system calls. Blocking calls run on the threads of their [`Volume`].

use std::fs;
use std::io::{self, IoSlice};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use model::TimestampMs;
use rustix::io::Errno;

use super::platform::{self, Accelerations};
use super::timestamp_of;
use super::volume::Volume;
use crate::{DirEntry, Disk, DiskUsage, File, OpenMode};

/// The maximum number of buffers in one system call (`IOV_MAX`).
const BUFFERS_MAX: usize = 1024;

/// The maximum number of early write-backs in flight; further ones are left to the kernel.
const WRITE_BACKS_MAX: u32 = 4;

/// Together a minute, within which the connection of a client that does not read a small response is closed.
const DESCRIPTOR_RETRY_COUNT: u32 = 6_000;
const DESCRIPTOR_RETRY_INTERVAL: Duration = Duration::from_millis(10);

/// The file system of this machine.
#[derive(Clone, Debug)]
pub struct MachineDisk {
    /// The deepest first. The last one has the empty path.
    volumes: Arc<[Arc<Volume>]>,
}

impl MachineDisk {
    /// One of `volumes` must have the empty path.
    pub(super) fn new(mut volumes: Vec<Volume>) -> Self {
        volumes.sort_by_key(|volume| std::cmp::Reverse(volume.dir.components().count()));
        Self { volumes: volumes.into_iter().map(Arc::new).collect() }
    }

    fn volume(&self, path: &Path) -> &Arc<Volume> {
        let found = self.volumes.iter().find(|volume| path.starts_with(&volume.dir));
        found.expect("every path starts with the empty one")
    }

    /// Runs `work` on `path`, on a thread of its volume.
    async fn blocking<T: Send + 'static>(
        &self,
        path: &Path,
        work: impl FnOnce(PathBuf) -> io::Result<T> + Clone + Send + 'static,
    ) -> io::Result<T> {
        let attempt = move || {
            let owned = path.to_path_buf();
            let work = work.clone();
            self.volume(path).blocking(move || work(owned))
        };
        wait_for_descriptors(attempt).await
    }

    /// Like [`MachineDisk::blocking`], for work that calls fsync.
    async fn syncing(
        &self,
        path: &Path,
        work: impl FnOnce(PathBuf) -> io::Result<()> + Clone + Send + 'static,
    ) -> io::Result<()> {
        let attempt = move || {
            let owned = path.to_path_buf();
            let work = work.clone();
            self.volume(path).syncing(move || work(owned))
        };
        wait_for_descriptors(attempt).await
    }
}

/// Repeats `attempt` while the process is out of file descriptors. Responses hold some until they are sent, and a step
/// such as the fsync of a directory cannot fail without stopping the node.
pub(super) async fn wait_for_descriptors<T, F: Future<Output = io::Result<T>>>(
    mut attempt: impl FnMut() -> F,
) -> io::Result<T> {
    for _ in 0..DESCRIPTOR_RETRY_COUNT {
        match attempt().await {
            Err(error) if crate::is_out_of_file_descriptors(&error) => {}
            outcome => return outcome,
        }
        tokio::time::sleep(DESCRIPTOR_RETRY_INTERVAL).await;
    }
    attempt().await
}

/// The lock file of a directory. It excludes other processes, Apache Kafka included, and a second lock in this one.
#[derive(Debug)]
pub struct MachineLock {
    _held: Box<dyn std::fmt::Debug + Send + Sync>,
}

impl Disk for MachineDisk {
    type File = MachineFile;
    type Lock = MachineLock;

    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<MachineFile> {
        let mut options = fs::OpenOptions::new();
        options.read(true).write(mode != OpenMode::Read).create(mode == OpenMode::Create).mode(0o644);
        let volume = Arc::clone(self.volume(path));
        let file = Arc::new(volume.inline(|| options.open(path))?);
        Ok(MachineFile { file, supports_no_wait: AtomicBool::new(true), volume })
    }

    fn stalled_call_count(&self, path: &Path) -> usize {
        // Every append calls this, and comparing paths takes longer.
        if self.volumes.iter().any(|volume| volume.stalled_call_count() > 0) {
            self.volume(path).stalled_call_count()
        } else {
            0
        }
    }

    async fn list(&self, dir: &Path) -> io::Result<Vec<DirEntry>> {
        self.blocking(dir, move |dir| {
            let mut entries = Vec::new();
            for entry in fs::read_dir(&dir)? {
                let entry = entry?;
                let metadata = match fs::metadata(entry.path()) {
                    Ok(metadata) => metadata,
                    // Removed concurrently, or a dangling symlink.
                    Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                    Err(error) => return Err(error),
                };
                entries.push(DirEntry {
                    name: entry.file_name().to_string_lossy().into_owned(),
                    is_dir: metadata.is_dir(),
                    size_bytes: if metadata.is_dir() { 0 } else { metadata.len() },
                });
            }

            entries.sort();
            Ok(entries)
        })
        .await
    }

    async fn read(&self, path: &Path) -> io::Result<Bytes> {
        self.blocking(path, move |path| Ok(Bytes::from(fs::read(path)?))).await
    }

    async fn write_atomic(&self, path: &Path, contents: Bytes) -> io::Result<()> {
        self.syncing(path, move |path| {
            let mut temporary = path.clone().into_os_string();
            temporary.push(".tmp");
            let temporary = PathBuf::from(temporary);
            let replaced = write_synced(&temporary, &contents).and_then(|()| fs::rename(&temporary, &path));
            if let Err(error) = replaced {
                // The temporary file may be what filled the disk.
                let _ = fs::remove_file(&temporary);
                return Err(error);
            }
            sync_dir(parent(&path))
        })
        .await
    }

    async fn create_dir_all(&self, dir: &Path) -> io::Result<()> {
        self.blocking(dir, fs::create_dir_all).await
    }

    async fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let to = to.to_path_buf();
        self.blocking(from, move |from| fs::rename(from, to)).await
    }

    async fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.blocking(path, fs::remove_file).await
    }

    async fn remove_dir_all(&self, dir: &Path) -> io::Result<()> {
        self.blocking(dir, fs::remove_dir_all).await
    }

    async fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        self.syncing(dir, move |dir| sync_dir(&dir)).await
    }

    async fn lock(&self, path: &Path) -> io::Result<MachineLock> {
        self.blocking(path, |path| Ok(MachineLock { _held: platform::current().lock(&path)? })).await
    }

    async fn usage(&self, dir: &Path) -> io::Result<DiskUsage> {
        self.blocking(dir, move |dir| {
            let volume = rustix::fs::statvfs(dir)?;
            Ok(DiskUsage {
                total_bytes: volume.f_blocks.saturating_mul(volume.f_frsize),
                usable_bytes: volume.f_bavail.saturating_mul(volume.f_frsize),
            })
        })
        .await
    }
}

fn write_synced(path: &Path, contents: &[u8]) -> io::Result<()> {
    let file = fs::File::create(path)?;
    file.write_all_at(contents, 0)?;
    file.sync_all()
}

fn sync_dir(dir: &Path) -> io::Result<()> {
    fs::File::open(dir)?.sync_all()
}

/// The directory that holds `path`.
fn parent(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    }
}

/// An open file of this machine.
#[derive(Debug)]
pub struct MachineFile {
    /// Shared with the blocking threads.
    file: Arc<fs::File>,
    /// Whether the file system supports `RWF_NOWAIT` (overlayfs, for example, does not).
    supports_no_wait: AtomicBool,
    volume: Arc<Volume>,
}

impl MachineFile {
    /// Runs a system call on the file that usually does not wait for the disk.
    pub(super) fn inline<T>(&self, call: impl FnOnce(&fs::File) -> T) -> T {
        self.volume.inline(|| call(&self.file))
    }

    /// One non-blocking read; `None` if it would block.
    fn read_no_wait(&self, buffer: &mut [u8], position: u64) -> io::Result<Option<usize>> {
        if !self.supports_no_wait.load(Ordering::Relaxed) {
            return Ok(None);
        }
        loop {
            match platform::current().read_no_wait(&self.file, buffer, position) {
                Ok(count) => return Ok(Some(count)),
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => return Ok(None),
                Err(Errno::OPNOTSUPP | Errno::NOSYS) => {
                    self.supports_no_wait.store(false, Ordering::Relaxed);
                    return Ok(None);
                }
                Err(errno) => return Err(errno.into()),
            }
        }
    }

    /// Whether the middle of the range is in the page cache, which almost always holds for the whole range too. The ends
    /// are a worse sample, because the caller has just read batch headers there.
    pub(super) fn is_cached(&self, position: u64, size_bytes: u64) -> io::Result<bool> {
        Ok(self.read_no_wait(&mut [0], position + size_bytes / 2)?.is_some())
    }

    /// Loads the range into the page cache.
    pub(super) async fn read_ahead(
        &self,
        calls: &'static dyn Accelerations,
        position: u64,
        size_bytes: u64,
    ) -> io::Result<()> {
        /// Reading one byte per stride is enough to wait for the read-ahead.
        const STRIDE_BYTES: usize = 64 * 1024;
        let file = Arc::clone(&self.file);
        self.volume
            .blocking(move || {
                calls.start_read_ahead(&file, position, size_bytes)?;
                let end = position + size_bytes;
                for position in (position..end).step_by(STRIDE_BYTES).chain(end.checked_sub(1)) {
                    file.read_at(&mut [0], position)?;
                }
                Ok(())
            })
            .await
    }
}

impl File for MachineFile {
    fn size_bytes(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn modified(&self) -> io::Result<TimestampMs> {
        Ok(timestamp_of(self.file.metadata()?.modified()?))
    }

    fn set_modified(&self, time: TimestampMs) -> io::Result<()> {
        let since = std::time::Duration::from_millis(time.0.max(0).unsigned_abs());
        self.inline(|file| file.set_modified(std::time::UNIX_EPOCH + since))
    }

    fn write_at(&self, mut buffers: &mut [IoSlice<'_>], mut position: u64) -> io::Result<()> {
        // Advancing by zero drops leading empty buffers, so that "no buffers left" means "everything is written".
        IoSlice::advance_slices(&mut buffers, 0);
        while !buffers.is_empty() {
            let batch = &buffers[..buffers.len().min(BUFFERS_MAX)];
            match self.inline(|file| rustix::io::pwritev(file, batch, position)) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(count) => {
                    IoSlice::advance_slices(&mut buffers, count);
                    position += count as u64;
                }
                Err(Errno::INTR) => {}
                Err(errno) => return Err(errno.into()),
            }
        }
        Ok(())
    }

    fn read_cached_at(&self, buffer: &mut [u8], position: u64) -> io::Result<Option<usize>> {
        let mut filled = 0;
        while filled < buffer.len() {
            // A short read means the end of the file or of the cached range; the next read distinguishes them.
            match self.read_no_wait(&mut buffer[filled..], position + filled as u64)? {
                None => return Ok(None),
                Some(0) => break,
                Some(count) => filled += count,
            }
        }
        Ok(Some(filled))
    }

    fn set_size(&self, size_bytes: u64) -> io::Result<()> {
        self.inline(|file| file.set_len(size_bytes))
    }

    fn reserve(&self, size_bytes: u64) {
        let Some(calls) = platform::current().accelerations() else { return };
        let Ok(current_bytes) = self.size_bytes() else { return };
        if size_bytes > current_bytes {
            let extra_bytes = size_bytes - current_bytes;
            // Only a hint: writes do not depend on it if the file system is full or lacks `fallocate`.
            let _ = self.inline(|file| calls.preallocate(file, current_bytes, extra_bytes));
        }
    }

    fn start_write_back(&self, position: u64, size_bytes: u64) {
        let Some(calls) = platform::current().accelerations() else { return };
        let (Ok(position), Ok(size_bytes)) = (i64::try_from(position), i64::try_from(size_bytes)) else {
            return;
        };

        // The call blocks when the device's queue is full, so it must not run inline.
        if self.volume.write_backs.fetch_add(1, Ordering::Relaxed) >= WRITE_BACKS_MAX {
            self.volume.write_backs.fetch_sub(1, Ordering::Relaxed);
            return;
        }

        let file = Arc::clone(&self.file);
        let volume = Arc::clone(&self.volume);
        drop(self.volume.pool.spawn_blocking(move || {
            calls.start_write_back(&file, position, size_bytes);
            volume.write_backs.fetch_sub(1, Ordering::Relaxed);
        }));
    }

    async fn read_at(&self, position: u64, size_bytes: usize) -> io::Result<Bytes> {
        // mimalloc returns a freed buffer to the thread that allocated it, which releases it only after thousands of
        // further allocations. A disk thread makes few, so each would keep megabytes that no memory pool counts.
        let mut buffer = Vec::with_capacity(size_bytes);

        let file = Arc::clone(&self.file);
        self.volume
            .blocking(move || {
                while buffer.len() < size_bytes {
                    let cursor = position + buffer.len() as u64;
                    match rustix::io::pread(&*file, rustix::buffer::spare_capacity(&mut buffer), cursor) {
                        Ok(0) => break,
                        Ok(_) | Err(Errno::INTR) => {}
                        Err(errno) => return Err(errno.into()),
                    }
                }

                // The allocator may have returned more capacity than requested.
                buffer.truncate(size_bytes);
                Ok(Bytes::from(buffer))
            })
            .await
    }

    async fn sync(&self) -> io::Result<()> {
        let file = Arc::clone(&self.file);
        self.volume.syncing(move || file.sync_data()).await
    }
}
