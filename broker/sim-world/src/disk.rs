//! A host's disk as its processes see it: the file system, plus call latencies and injected faults.

use std::collections::BTreeMap;
use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use env::{DirEntry, Disk, DiskUsage, File, OpenMode};
use model::TimestampMs;

use crate::file_system::{FileId, FileSystem, Lost};
use crate::rng::Rng;
use crate::timers::Sleep;
use crate::world::{HostId, ProcessId, Shared, State};

/// The base latency of an inline call; the transfer time is added to it.
const INLINE: Duration = Duration::from_micros(3);

/// The base latency of a blocking call.
const BLOCKING: Range<Duration> = Duration::from_micros(60)..Duration::from_micros(400);

/// The base latency of an fsync.
const SYNC: Range<Duration> = Duration::from_micros(150)..Duration::from_millis(3);

/// The throughput of the page cache.
const MEMORY_BYTES_PER_SECOND: u64 = 5_000_000_000;

/// The throughput of the disk.
const DISK_BYTES_PER_SECOND: u64 = 500_000_000;

/// One in this many cached reads finds its range evicted from the page cache.
const EVICTED_ONE_IN: u64 = 32;

/// One in this many writes to a lossy file is dropped.
const LOST_ONE_IN: u64 = 50;

/// `EBADF`: a write to a read-only file.
const BAD_DESCRIPTOR: i32 = 9;

/// `EMFILE`: the process is out of file descriptors.
const TOO_MANY_OPEN_FILES: i32 = 24;

/// `EIO`: a read of a bad sector.
const INPUT_OUTPUT_ERROR: i32 = 5;

/// A kind of call that can be made to fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DiskFault {
    /// Writes fail after writing a random prefix.
    Write,
    /// Reads.
    Read,
    /// File syncs fail. The affected data never becomes durable, but stays readable until a power loss.
    Sync,
}

/// The disk itself, which outlives processes.
pub(crate) struct DiskState {
    files: FileSystem,
    slow_factor: u32,
    hung: bool,
    hung_wakers: Vec<Waker>,
    /// The directory name of the log that is stalled.
    pub(crate) stalled_log: Option<PathBuf>,
    faults: BTreeMap<DiskFault, u32>,
    /// How many more opens fail with `EMFILE`, in directories whose names have this prefix.
    refused_opens: Option<(&'static str, u32)>,
    /// Syncs do nothing.
    ignores_syncs: bool,
    /// How often each directory, or a file in it, was synced.
    sync_counts: BTreeMap<PathBuf, u64>,
    /// Writes are dropped at random in logs whose directory name has this prefix.
    lossy_dirs: Option<&'static str>,
    locks: BTreeMap<PathBuf, ProcessId>,
    /// Ranges of files that cannot be read until they are overwritten.
    bad_sectors: Vec<(FileId, Range<u64>)>,
    /// The boot count. Files opened before a power loss are invalid.
    boots: u64,
}

impl DiskState {
    pub(crate) fn new() -> Self {
        Self {
            files: FileSystem::new(),
            slow_factor: 1,
            sync_counts: BTreeMap::new(),
            hung: false,
            hung_wakers: Vec::new(),
            stalled_log: None,
            faults: BTreeMap::new(),
            refused_opens: None,
            ignores_syncs: false,
            lossy_dirs: None,
            locks: BTreeMap::new(),
            bad_sectors: Vec::new(),
            boots: 0,
        }
    }

    pub(crate) fn set_capacity(&mut self, capacity_bytes: u64) {
        self.files.set_capacity(capacity_bytes);
    }

    pub(crate) fn preallocate_speculatively(&mut self) {
        self.files.speculates = true;
    }

    pub(crate) fn used_bytes(&self) -> u64 {
        let usage = self.files.usage();
        usage.total_bytes - usage.usable_bytes
    }

    pub(crate) fn slow(&mut self, factor: u32) {
        self.slow_factor = factor.max(1);
    }

    pub(crate) fn hang(&mut self) {
        self.hung = true;
    }

    /// Ends a hang, and returns the wakers of the blocked calls.
    pub(crate) fn resume(&mut self) -> Vec<Waker> {
        self.hung = false;
        std::mem::take(&mut self.hung_wakers)
    }

    /// Ends a log's stall, and returns the wakers of the blocked calls.
    pub(crate) fn end_stall(&mut self) -> Vec<Waker> {
        self.stalled_log = None;
        std::mem::take(&mut self.hung_wakers)
    }

    pub(crate) fn fail(&mut self, fault: DiskFault, count: u32) {
        self.faults.insert(fault, count);
    }

    pub(crate) fn refuse_opens(&mut self, dir_prefix: &'static str, count: u32) {
        self.refused_opens = Some((dir_prefix, count));
    }

    pub(crate) fn refused_opens_left(&self) -> u32 {
        self.refused_opens.map_or(0, |(_, count)| count)
    }

    fn check_handles(&mut self, dir: Option<&Path>) -> io::Result<()> {
        let dir = dir.and_then(Path::file_name).and_then(|name| name.to_str()).unwrap_or_default();
        match &mut self.refused_opens {
            Some((prefix, count)) if *count > 0 && dir.starts_with(*prefix) => {
                *count -= 1;
                Err(io::Error::from_raw_os_error(TOO_MANY_OPEN_FILES))
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn ignore_syncs(&mut self) {
        self.ignores_syncs = true;
    }

    pub(crate) fn lose_writes(&mut self, dir_prefix: &'static str) {
        self.lossy_dirs = Some(dir_prefix);
    }

    fn is_lossy(&self, path: &Path) -> bool {
        let dir = path.parent().and_then(Path::file_name).and_then(|name| name.to_str()).unwrap_or_default();
        let is_log = path.extension().is_some_and(|extension| extension == "log");
        is_log && self.lossy_dirs.is_some_and(|prefix| dir.starts_with(prefix))
    }

    pub(crate) fn release_locks(&mut self, process: ProcessId) {
        self.locks.retain(|_, holder| *holder != process);
    }

    pub(crate) fn lose_power(&mut self, rng: &mut Rng) -> Lost {
        self.boots += 1;
        self.files.lose_power(rng)
    }

    pub(crate) fn lose_dirs(&mut self, path: &Path, is_lost: impl Fn(&str) -> bool) {
        self.files.lose_dirs(path, is_lost);
    }

    pub(crate) fn flip_random_bit(&mut self, is_chosen: impl Fn(&str, &str) -> bool, rng: &mut Rng) -> bool {
        self.files.flip_random_bit(is_chosen, rng)
    }

    pub(crate) fn corruption(&mut self, is_chosen: impl Fn(&str, &str) -> bool, rng: &mut Rng) -> bool {
        self.files.corruption(is_chosen, rng)
    }

    pub(crate) fn is_corrupt(&self, is_chosen: impl Fn(&str, &str) -> bool) -> bool {
        self.files.is_corrupt(is_chosen)
    }

    fn check_readable(&self, id: FileId, position: u64, size_bytes: usize) -> io::Result<()> {
        let end = position.saturating_add(size_bytes as u64);
        if self.bad_sectors.iter().any(|(file, bad)| *file == id && bad.start < end && position < bad.end) {
            Err(io::Error::from_raw_os_error(INPUT_OUTPUT_ERROR))
        } else {
            Ok(())
        }
    }

    /// Whether a call of this kind fails now.
    fn take_fault(&mut self, fault: DiskFault) -> bool {
        match self.faults.get_mut(&fault) {
            Some(count) if *count > 0 => {
                *count -= 1;
                true
            }
            _ => false,
        }
    }

    fn time(&self, base: Duration, size_bytes: u64, bytes_per_second: u64) -> Duration {
        (base + Duration::from_nanos(size_bytes.saturating_mul(1_000_000_000) / bytes_per_second))
            * self.slow_factor
    }
}

fn input_output_error(what: &str) -> io::Error {
    io::Error::other(format!("input/output error ({what})"))
}

/// A host's disk, as one process sees it.
#[derive(Clone)]
pub struct SimDisk {
    pub(crate) shared: Arc<Shared>,
    pub(crate) host: HostId,
    pub(crate) process: ProcessId,
}

impl SimDisk {
    /// Makes a blocking call: waits for its latency, then runs `call` unless the process has exited.
    async fn blocking<T>(
        &self,
        kind: &'static str,
        call: impl FnOnce(&mut FileSystem) -> io::Result<T>,
    ) -> io::Result<T> {
        self.pass_time(BLOCKING, 0).await;
        let mut state = self.shared.lock();
        let disk = self.alive(&mut state)?;
        let output = call(&mut disk.files);
        state.event(kind, &[self.process, u64::from(output.is_ok())]);
        output
    }

    /// The disk, unless the process has exited.
    fn alive<'a>(&self, state: &'a mut State) -> io::Result<&'a mut DiskState> {
        if !state.processes.contains_key(&self.process) {
            return Err(io::Error::other("the process has exited"));
        }
        Ok(&mut state.hosts[self.host].disk)
    }

    /// Waits for the latency of a call, and for as long as the disk is hung.
    async fn pass_time(&self, base: Range<Duration>, size_bytes: u64) {
        self.while_hung().await;
        let deadline = {
            let mut state = self.shared.lock();
            let base = state.rng.duration(base);
            state.now + state.hosts[self.host].disk.time(base, size_bytes, DISK_BYTES_PER_SECOND)
        };
        Sleep::new(Arc::clone(&self.shared), deadline).await;
        self.while_hung().await;
    }

    async fn while_hung(&self) {
        std::future::poll_fn(|context| {
            let disk = &mut self.shared.lock().hosts[self.host].disk;
            if !disk.hung {
                return Poll::Ready(());
            }
            disk.hung_wakers.push(context.waker().clone());
            Poll::Pending
        })
        .await;
    }

    async fn while_stalled(&self, dir: &Path) {
        std::future::poll_fn(|context| {
            if !self.simulates_stall(dir) {
                return Poll::Ready(());
            }
            self.shared.lock().hosts[self.host].disk.hung_wakers.push(context.waker().clone());
            Poll::Pending
        })
        .await;
    }

    /// Makes an inline call. It takes effect immediately, and its latency is charged to the process.
    fn inline<T>(
        &self,
        kind: &'static str,
        size_bytes: u64,
        call: impl FnOnce(&mut DiskState, &mut Rng) -> io::Result<T>,
    ) -> io::Result<T> {
        let mut state = self.shared.lock();
        self.alive(&mut state)?;
        let state = &mut *state;
        let disk = &mut state.hosts[self.host].disk;
        let cost = disk.time(INLINE, size_bytes, MEMORY_BYTES_PER_SECOND);
        let hung = disk.hung;
        let output = call(disk, &mut state.rng);
        state.charge(self.process, cost, hung);
        state.event(kind, &[self.process, size_bytes, u64::from(output.is_ok())]);
        output
    }

    /// Waits out the latency charged for inline calls.
    pub(crate) async fn settle(&self) {
        self.while_hung().await;
        let deadline = {
            let mut state = self.shared.lock();
            let now = state.now;
            let Some(process) = state.processes.get_mut(&self.process) else { return };
            now + std::mem::take(&mut process.pending_latency)
        };
        Sleep::new(Arc::clone(&self.shared), deadline).await;
    }
}

impl crate::Host {
    /// Makes reads of a range of a file fail with `EIO` until the whole range is overwritten. Panics if there is no such file.
    pub fn make_unreadable(&self, path: &Path, range: Range<u64>) {
        let disk = &mut self.shared.lock().hosts[self.id].disk;
        let id = disk.files.resolve(path).expect("the file exists");
        let end = range.end.min(disk.files.size(id).expect("it is a file"));
        disk.bad_sectors.push((id, range.start..end));
    }

    /// Flips the bits of `mask` in one byte of a file, in memory and on the disk. Panics if there is no such byte.
    pub fn flip_bits(&self, path: &Path, position: u64, mask: u8) {
        self.shared.lock().hosts[self.id].disk.files.flip_bits(path, position as usize, mask);
    }

    /// The number of fsyncs of the directories whose paths start with `prefix`, and of their open files.
    pub fn sync_count(&self, prefix: &str) -> u64 {
        let state = self.shared.lock();
        let counts = state.hosts[self.id].disk.sync_counts.iter();
        counts.filter(|(dir, _)| dir.to_string_lossy().starts_with(prefix)).map(|(_, count)| count).sum()
    }

    /// The names in a directory; none if it does not exist.
    pub fn file_names(&self, dir: &Path) -> Vec<String> {
        let entries = self.shared.lock().hosts[self.id].disk.files.list(dir).unwrap_or_default();
        entries.into_iter().map(|entry| entry.name).collect()
    }

    /// Removes a file as another program would: open handles stay usable. Panics if there is no such file.
    pub fn lose_file(&self, path: &Path) {
        self.shared.lock().hosts[self.id].disk.files.remove_file(path).expect("the file exists");
    }

    /// The contents of a file, whether or not a process could read them.
    pub fn file_contents(&self, path: &Path) -> Option<Vec<u8>> {
        self.shared.lock().hosts[self.id].disk.files.read_path(path).ok().map(<[u8]>::to_vec)
    }
}

impl Disk for SimDisk {
    type File = SimFile;
    type Lock = SimLock;

    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<SimFile> {
        self.inline("open", 0, |disk, _| {
            disk.check_handles(path.parent())?;
            let id = disk.files.open(path, mode)?;
            let writable = mode != OpenMode::Read;
            let lossy = disk.is_lossy(path);
            let dir = path.parent().unwrap_or(path).to_owned();
            Ok(SimFile { disk: self.clone(), id, dir, writable, lossy, boots: disk.boots })
        })
    }

    fn simulates_stall(&self, dir: &Path) -> bool {
        self.shared.has_stalls.load(Ordering::Relaxed)
            && self.shared.lock().hosts[self.host]
                .disk
                .stalled_log
                .as_ref()
                .is_some_and(|name| dir.ends_with(name))
    }

    fn simulate_blocking(&self, dir: &Path) {
        if self.simulates_stall(dir) {
            let state = &mut *self.shared.lock();
            state.blocked.insert(state.running, self.host);
        }
    }

    async fn list(&self, dir: &Path) -> io::Result<Vec<DirEntry>> {
        self.shared.lock().hosts[self.host].disk.check_handles(Some(dir))?;
        self.blocking("list", |files| files.list(dir)).await
    }

    async fn read(&self, path: &Path) -> io::Result<Bytes> {
        self.shared.lock().hosts[self.host].disk.check_handles(path.parent())?;
        let read = |files: &mut FileSystem| {
            let id = files.resolve(path)?;
            Ok((id, Bytes::copy_from_slice(files.read_path(path)?)))
        };
        let (id, bytes) = self.blocking("read-file", read).await?;
        self.shared.lock().hosts[self.host].disk.check_readable(id, 0, bytes.len())?;
        Ok(bytes)
    }

    async fn write_atomic(&self, path: &Path, contents: Bytes) -> io::Result<()> {
        let mut temporary = path.to_path_buf().into_os_string();
        temporary.push(".tmp");
        let temporary = PathBuf::from(temporary);
        let replaced = async {
            let file = self.open(&temporary, OpenMode::Create)?;
            file.set_size(0)?;
            file.write_at(&mut [IoSlice::new(&contents)], 0)?;
            file.sync().await?;
            self.rename(&temporary, path).await
        };

        match replaced.await {
            Ok(()) => self.sync_dir(path.parent().unwrap_or(Path::new("/"))).await,
            Err(error) => {
                let _ = self.remove_file(&temporary).await;
                Err(error)
            }
        }
    }

    async fn create_dir_all(&self, dir: &Path) -> io::Result<()> {
        self.blocking("create-dir", |files| files.create_dir_all(dir)).await
    }

    async fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.blocking("rename", |files| files.rename(from, to)).await
    }

    async fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.blocking("remove-file", |files| files.remove_file(path)).await
    }

    async fn remove_dir_all(&self, dir: &Path) -> io::Result<()> {
        self.blocking("remove-dir", |files| files.remove_dir_all(dir)).await
    }

    async fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        self.shared.lock().hosts[self.host].disk.check_handles(Some(dir))?;
        self.pass_time(SYNC, 0).await;
        let ignores_syncs = self.shared.lock().hosts[self.host].disk.ignores_syncs;
        *self.shared.lock().hosts[self.host].disk.sync_counts.entry(dir.to_owned()).or_default() += 1;
        self.blocking("sync-dir", |files| if ignores_syncs { Ok(()) } else { files.sync_dir(dir) }).await
    }

    async fn lock(&self, path: &Path) -> io::Result<SimLock> {
        self.blocking("lock", |_| Ok(())).await?;
        let mut state = self.shared.lock();
        let disk = self.alive(&mut state)?;
        if disk.locks.contains_key(path) {
            return Err(io::ErrorKind::WouldBlock.into());
        }
        let id = disk.files.open(path, OpenMode::Create)?;
        disk.files.close(id);
        disk.locks.insert(path.to_path_buf(), self.process);
        Ok(SimLock { disk: self.clone(), path: path.to_path_buf() })
    }

    async fn usage(&self, dir: &Path) -> io::Result<DiskUsage> {
        self.blocking("usage", |files| files.list(dir).map(|_| files.usage())).await
    }
}

/// A held lock file.
pub struct SimLock {
    disk: SimDisk,
    path: PathBuf,
}

impl Drop for SimLock {
    fn drop(&mut self) {
        let locks = &mut self.disk.shared.lock().hosts[self.disk.host].disk.locks;
        if locks.get(&self.path) == Some(&self.disk.process) {
            locks.remove(&self.path);
        }
    }
}

/// An open file.
pub struct SimFile {
    disk: SimDisk,
    id: FileId,
    dir: PathBuf,
    writable: bool,
    /// Whether writes are dropped at random.
    lossy: bool,
    boots: u64,
}

impl std::fmt::Debug for SimFile {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SimFile").field("id", &self.id).finish_non_exhaustive()
    }
}

impl Drop for SimFile {
    fn drop(&mut self) {
        let disk = &mut self.disk.shared.lock().hosts[self.disk.host].disk;
        if disk.boots == self.boots {
            disk.files.close(self.id);
        }
    }
}

impl SimFile {
    fn require_writable(&self, error: impl FnOnce() -> io::Error) -> io::Result<()> {
        if self.writable { Ok(()) } else { Err(error()) }
    }

    fn note_modified(&self) {
        let mut state = self.disk.shared.lock();
        let now = state.wall_clock(self.disk.host);
        if let Ok(disk) = self.disk.alive(&mut state) {
            disk.files.set_modified(self.id, now);
        }
    }

    /// Consumes a pending fault of this kind, if there is one, and records it in the trace.
    fn injected(&self, fault: DiskFault) -> bool {
        let mut state = self.disk.shared.lock();
        let takes = state.hosts[self.disk.host].disk.take_fault(fault);
        if takes {
            state.fault("disk-error", &[self.disk.process, fault as u64]);
        }
        takes
    }
}

impl File for SimFile {
    fn size_bytes(&self) -> io::Result<u64> {
        self.disk.inline("size", 0, |disk, _| disk.files.size(self.id))
    }

    fn modified(&self) -> io::Result<TimestampMs> {
        self.disk.inline("modified", 0, |disk, _| disk.files.modified(self.id))
    }

    fn set_modified(&self, time: TimestampMs) -> io::Result<()> {
        self.disk.inline("set-modified", 0, |disk, _| {
            disk.files.set_modified(self.id, time);
            Ok(())
        })
    }

    fn write_at(&self, buffers: &mut [IoSlice<'_>], position: u64) -> io::Result<()> {
        self.require_writable(|| io::Error::from_raw_os_error(BAD_DESCRIPTOR))?;
        let size_bytes: usize = buffers.iter().map(|buffer| buffer.len()).sum();
        self.note_modified();

        let fails = self.injected(DiskFault::Write);
        self.disk.inline("write", size_bytes as u64, |disk, rng| {
            if fails {
                let whole: Vec<u8> = buffers.iter().flat_map(|buffer| buffer.iter().copied()).collect();
                let part = &whole[..rng.below(size_bytes as u64 + 1) as usize];
                disk.files.write(self.id, position, &[IoSlice::new(part)])?;
                return Err(input_output_error("write"));
            }

            if self.lossy && rng.one_in(LOST_ONE_IN) {
                return Ok(());
            }

            let end = position + size_bytes as u64;
            disk.bad_sectors.retain(|(file, bad)| *file != self.id || bad.start < position || end < bad.end);
            disk.files.write(self.id, position, buffers)
        })
    }

    fn read_cached_at(&self, buffer: &mut [u8], position: u64) -> io::Result<Option<usize>> {
        if self.injected(DiskFault::Read) {
            return Err(input_output_error("read"));
        }
        self.disk.inline("read-cached", buffer.len() as u64, |disk, rng| {
            if disk.files.is_cold(self.id) || rng.one_in(EVICTED_ONE_IN) {
                return Ok(None);
            }
            disk.check_readable(self.id, position, buffer.len())?;
            let bytes = disk.files.read(self.id, position, buffer.len())?;
            buffer[..bytes.len()].copy_from_slice(bytes);
            Ok(Some(bytes.len()))
        })
    }

    fn set_size(&self, size_bytes: u64) -> io::Result<()> {
        self.require_writable(|| io::ErrorKind::InvalidInput.into())?;
        self.note_modified();
        self.disk.inline("set-size", 0, |disk, _| disk.files.set_size(self.id, size_bytes))
    }

    fn reserve(&self, size_bytes: u64) {
        // Only a hint, so the error of an exited process is ignored.
        let _ = self.disk.inline("reserve", 0, |disk, _| {
            disk.files.reserve(self.id, size_bytes);
            Ok(())
        });
    }

    fn start_write_back(&self, _position: u64, _size_bytes: u64) {
        // A power loss may keep any part of the unsynced data, whether or not its write-back has started.
    }

    async fn read_at(&self, position: u64, size_bytes: usize) -> io::Result<Bytes> {
        self.disk.while_stalled(&self.dir).await;
        self.disk.pass_time(BLOCKING, size_bytes as u64).await;
        if self.injected(DiskFault::Read) {
            return Err(input_output_error("read"));
        }

        let mut state = self.disk.shared.lock();
        let disk = self.disk.alive(&mut state)?;
        disk.check_readable(self.id, position, size_bytes)?;
        disk.files.warm(self.id);

        let bytes = Bytes::copy_from_slice(disk.files.read(self.id, position, size_bytes)?);
        state.event("read", &[self.disk.process, bytes.len() as u64]);
        Ok(bytes)
    }

    async fn sync(&self) -> io::Result<()> {
        let (point, dirty_bytes) = {
            let mut state = self.disk.shared.lock();
            let files = &mut self.disk.alive(&mut state)?.files;
            (files.begin_sync(self.id)?, files.dirty_bytes(self.id))
        };
        self.disk.while_stalled(&self.dir).await;
        self.disk.pass_time(SYNC, dirty_bytes).await;

        let fails = self.injected(DiskFault::Sync);
        let mut state = self.disk.shared.lock();
        let disk = self.disk.alive(&mut state)?;
        if fails {
            disk.files.fail_sync(self.id, point);
            return Err(input_output_error("sync"));
        }

        *disk.sync_counts.entry(self.dir.to_path_buf()).or_default() += 1;
        let synced = if disk.ignores_syncs { Ok(()) } else { disk.files.end_sync(self.id, point) };
        state.event("sync", &[self.disk.process, dirty_bytes]);
        synced
    }
}
