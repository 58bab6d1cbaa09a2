//! The file system of one simulated disk: what processes see, and what would survive a power loss.
//!
//! A file has its contents in the page cache, its durable contents, and an ordered list of the writes since the last
//! sync. A directory likewise has its current and its durable entries, and changes of entries are kept in order. Syncing
//! a file makes durable what was written before the sync began; syncing a directory makes its entries durable. Any subset
//! of the rest may survive a power loss: data sector by sector, and entry changes only if no earlier change in the same
//! directory was lost.
//!
//! This module has no notion of time, and no call fails by injection: the faults here are power loss, a full disk and
//! corruption.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::{Component, Path};

use env::{DirEntry, DiskUsage, OpenMode};
use foldhash::{HashMap, HashSet};
use model::TimestampMs;

use crate::rng::{Rng, sorted};

/// The unit that the disk writes atomically.
const SECTOR_BYTES: usize = 512;

/// The unit of space allocation.
const BLOCK_BYTES: u64 = 4096;

/// The smallest file behind which XFS preallocates.
const SPECULATION_BYTES_MIN: u64 = 64 << 10;

/// How many unlinked files may accumulate before they are swept.
const UNLINKED_MAX: usize = 64;

pub(crate) type FileId = u64;

const ROOT: FileId = 0;

/// The files of one disk.
#[derive(Debug)]
pub(crate) struct FileSystem {
    nodes: HashMap<FileId, Node>,
    nodes_next: FileId,
    /// The directory changes that are not durable yet, oldest first.
    changes: Vec<NameChange>,
    capacity_bytes: u64,
    used_bytes: u64,
    /// Whether a write beyond the allocated space of a file doubles that, as on XFS.
    pub(crate) speculates: bool,
    unlinked_count: usize,
    corruption: Option<Corruption>,
}

/// A corrupted range of a file.
#[derive(Debug)]
struct Corruption {
    file: FileId,
    position: usize,
    bytes: Vec<u8>,
}

#[derive(Debug)]
enum Node {
    Dir(Dir),
    File(FileBytes),
}

#[derive(Debug, Default)]
struct Dir {
    names: HashMap<String, FileId>,
    durable: HashMap<String, FileId>,
}

/// An atomic change of directory entries: each (directory, name) gets a new target, or is removed.
#[derive(Debug)]
struct NameChange {
    names: Vec<(FileId, String, Option<FileId>)>,
}

#[derive(Debug, Default)]
struct FileBytes {
    bytes: Vec<u8>,
    durable: Vec<u8>,
    /// The unsynced ranges in write order, each with the number of syncs that had begun before it.
    dirty: Vec<(u64, Range<usize>)>,
    syncs_begun: u64,
    /// The allocated space in whole blocks, including preallocated space.
    allocated_bytes: u64,
    /// The link count.
    names_count: u32,
    /// The number of open handles.
    opens_count: u32,
    /// Whether the file is absent from the page cache.
    cold: bool,
    /// The time of the last write.
    modified: TimestampMs,
}

/// Where a sync of a file began.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SyncPoint {
    syncs_begun: u64,
    size: usize,
}

/// What a power loss destroyed.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Lost {
    /// Written bytes that were lost or reverted.
    pub(crate) bytes: u64,
    /// Directory changes that were lost.
    pub(crate) names: u64,
}

fn round_up_to_blocks(size: u64) -> u64 {
    size.div_ceil(BLOCK_BYTES) * BLOCK_BYTES
}

fn not_found(path: &Path) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, format!("no such file or directory: {}", path.display()))
}

impl FileSystem {
    /// An empty disk without a limit.
    pub(crate) fn new() -> Self {
        Self {
            nodes: HashMap::from_iter([(ROOT, Node::Dir(Dir::default()))]),
            nodes_next: ROOT + 1,
            changes: Vec::new(),
            capacity_bytes: u64::MAX,
            used_bytes: 0,
            speculates: false,
            unlinked_count: 0,
            corruption: None,
        }
    }

    pub(crate) fn set_capacity(&mut self, capacity_bytes: u64) {
        self.capacity_bytes = capacity_bytes;
    }

    pub(crate) fn usage(&self) -> DiskUsage {
        let usable_bytes = self.capacity_bytes.saturating_sub(self.used_bytes);
        DiskUsage { total_bytes: self.capacity_bytes, usable_bytes }
    }

    // Directory entries.

    fn dir(&self, id: FileId) -> Option<&Dir> {
        match self.nodes.get(&id) {
            Some(Node::Dir(dir)) => Some(dir),
            _ => None,
        }
    }

    pub(crate) fn resolve(&self, path: &Path) -> io::Result<FileId> {
        let mut at = ROOT;
        for name in components(path) {
            let dir = self.dir(at).ok_or_else(|| io::Error::from(io::ErrorKind::NotADirectory))?;
            at = *dir.names.get(name?).ok_or_else(|| not_found(path))?;
        }
        Ok(at)
    }

    /// The directory that holds (or would hold) `path`, and the name in it.
    fn resolve_parent<'a>(&self, path: &'a Path) -> io::Result<(FileId, &'a str)> {
        let name = path.file_name().and_then(|name| name.to_str()).ok_or(io::ErrorKind::InvalidInput)?;
        let at = self.resolve(path.parent().unwrap_or(Path::new("/")))?;
        self.dir(at).ok_or_else(|| io::Error::from(io::ErrorKind::NotADirectory))?;
        Ok((at, name))
    }

    fn new_node(&mut self, node: Node) -> FileId {
        let id = self.nodes_next;
        self.nodes_next += 1;
        self.nodes.insert(id, node);
        id
    }

    /// Applies a change of entries, which is visible immediately and durable after a sync.
    fn change(&mut self, names: Vec<(FileId, String, Option<FileId>)>) {
        for (dir, name, target) in &names {
            let Some(Node::Dir(dir)) = self.nodes.get_mut(dir) else {
                unreachable!("names are in directories")
            };

            let before = match target {
                Some(id) => dir.names.insert(name.clone(), *id),
                None => dir.names.remove(name),
            };
            if let Some(Node::File(file)) = target.and_then(|id| self.nodes.get_mut(&id)) {
                file.names_count += 1;
            }
            if let Some(before) = before {
                self.drop_reference(before, |file| file.names_count -= 1);
            }
        }
        self.changes.push(NameChange { names });
    }

    /// Drops a link or an open handle, and frees the space of a file that has neither.
    fn drop_reference(&mut self, id: FileId, take: impl FnOnce(&mut FileBytes)) {
        let Some(Node::File(file)) = self.nodes.get_mut(&id) else { return };
        take(file);
        if file.names_count == 0 && file.opens_count == 0 {
            self.used_bytes -= file.allocated_bytes;
            file.allocated_bytes = 0;
            self.unlinked_count += 1;
            if self.unlinked_count > UNLINKED_MAX {
                self.sweep();
            }
        }
    }

    /// Drops the nodes that are not open and that no entry refers to, now or after a power loss.
    fn sweep(&mut self) {
        let mut used = HashSet::with_capacity_and_hasher(self.nodes.len(), Default::default());
        let mut open: Vec<FileId> = vec![ROOT];
        open.extend(self.changes.iter().flat_map(|change| change.names.iter().filter_map(|name| name.2)));

        while let Some(id) = open.pop() {
            used.insert(id);
            if let Some(dir) = self.dir(id) {
                let inner = dir.names.values().chain(dir.durable.values());
                open.extend(inner.filter(|id| !used.contains(*id)));
            }
        }

        self.nodes
            .retain(|id, node| used.contains(id) || matches!(node, Node::File(file) if file.opens_count > 0));
        self.unlinked_count = 0;
    }

    pub(crate) fn list(&self, path: &Path) -> io::Result<Vec<DirEntry>> {
        let id = self.resolve(path)?;
        let dir = self.dir(id).ok_or_else(|| io::Error::from(io::ErrorKind::NotADirectory))?;
        Ok(sorted(&dir.names)
            .into_iter()
            .map(|(name, id)| {
                let size_bytes = self.file(*id).map_or(0, |file| file.bytes.len() as u64);
                DirEntry { name: name.clone(), is_dir: self.dir(*id).is_some(), size_bytes }
            })
            .collect())
    }

    pub(crate) fn create_dir_all(&mut self, path: &Path) -> io::Result<()> {
        let mut at = ROOT;
        for name in components(path) {
            let name = name?;
            let dir = self.dir(at).ok_or_else(|| io::Error::from(io::ErrorKind::NotADirectory))?;
            at = match dir.names.get(name) {
                Some(id) => *id,
                None => {
                    let id = self.new_node(Node::Dir(Dir::default()));
                    self.change(vec![(at, name.to_owned(), Some(id))]);
                    id
                }
            };
        }
        self.dir(at).map(|_| ()).ok_or_else(|| io::ErrorKind::AlreadyExists.into())
    }

    pub(crate) fn rename(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let (from_dir, from_name) = self.resolve_parent(from)?;
        let (to_dir, to_name) = self.resolve_parent(to)?;
        let id = self.resolve(from)?;
        if (from_dir, from_name) == (to_dir, to_name) {
            return Ok(());
        }
        if to.starts_with(from) {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        if from.starts_with(to) {
            return Err(io::ErrorKind::DirectoryNotEmpty.into());
        }

        if let Ok(target) = self.resolve(to) {
            match (self.dir(id), self.dir(target)) {
                (None, Some(_)) => return Err(io::ErrorKind::IsADirectory.into()),
                (Some(_), None) => return Err(io::ErrorKind::NotADirectory.into()),
                (Some(_), Some(target)) if !target.names.is_empty() => {
                    return Err(io::ErrorKind::DirectoryNotEmpty.into());
                }
                _ => {}
            }
        }

        let from_name = from_name.to_owned();
        let to_name = to_name.to_owned();
        self.change(vec![(to_dir, to_name, Some(id)), (from_dir, from_name, None)]);
        Ok(())
    }

    pub(crate) fn remove_file(&mut self, path: &Path) -> io::Result<()> {
        let id = self.resolve(path)?;
        let (dir, name) = self.resolve_parent(path)?;
        if self.dir(id).is_some() {
            return Err(io::ErrorKind::IsADirectory.into());
        }
        self.change(vec![(dir, name.to_owned(), None)]);
        Ok(())
    }

    pub(crate) fn remove_dir_all(&mut self, path: &Path) -> io::Result<()> {
        let id = self.resolve(path)?;
        let (parent, name) = self.resolve_parent(path)?;
        let dir = self.dir(id).ok_or_else(|| io::Error::from(io::ErrorKind::NotADirectory))?;

        // Entry by entry, like a real file system, so that a power loss can leave part of the directory.
        for (inner, inner_id) in sorted(dir.names.clone()) {
            if self.dir(inner_id).is_some() {
                self.remove_dir_all(&path.join(inner))?;
            } else {
                self.change(vec![(id, inner, None)]);
            }
        }

        self.change(vec![(parent, name.to_owned(), None)]);
        Ok(())
    }

    /// Makes a directory's entries durable, with every earlier change that they depend on.
    pub(crate) fn sync_dir(&mut self, path: &Path) -> io::Result<()> {
        let id = self.resolve(path)?;
        self.dir(id).ok_or_else(|| io::Error::from(io::ErrorKind::NotADirectory))?;
        let mut dirs = BTreeSet::from([id]);
        let mut durable = Vec::new();
        let mut later = Vec::new();
        for change in std::mem::take(&mut self.changes).into_iter().rev() {
            if change.names.iter().any(|name| dirs.contains(&name.0)) {
                dirs.extend(change.names.iter().map(|name| name.0));
                durable.push(change);
            } else {
                later.push(change);
            }
        }

        later.reverse();
        self.changes = later;
        durable.into_iter().rev().for_each(|change| self.make_durable(change));
        Ok(())
    }

    fn make_durable(&mut self, change: NameChange) {
        for (dir, name, target) in change.names {
            let Some(Node::Dir(dir)) = self.nodes.get_mut(&dir) else { continue };
            match target {
                Some(id) => dir.durable.insert(name, id),
                None => dir.durable.remove(&name),
            };
        }
    }

    // File contents.

    fn file(&self, id: FileId) -> io::Result<&FileBytes> {
        match self.nodes.get(&id) {
            Some(Node::File(file)) => Ok(file),
            Some(Node::Dir(_)) => Err(io::ErrorKind::IsADirectory.into()),
            None => Err(io::ErrorKind::NotFound.into()),
        }
    }

    fn file_mut(&mut self, id: FileId) -> io::Result<&mut FileBytes> {
        match self.nodes.get_mut(&id) {
            Some(Node::File(file)) => Ok(file),
            Some(Node::Dir(_)) => Err(io::ErrorKind::IsADirectory.into()),
            None => Err(io::ErrorKind::NotFound.into()),
        }
    }

    /// Opens a file; each open needs a [`FileSystem::close`].
    pub(crate) fn open(&mut self, path: &Path, mode: OpenMode) -> io::Result<FileId> {
        let id = match self.resolve(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound && mode == OpenMode::Create => {
                let (dir, name) = self.resolve_parent(path)?;
                let id = self.new_node(Node::File(FileBytes::default()));
                self.change(vec![(dir, name.to_owned(), Some(id))]);
                id
            }
            resolved => resolved?,
        };
        self.file_mut(id)?.opens_count += 1;
        Ok(id)
    }

    pub(crate) fn close(&mut self, id: FileId) {
        self.drop_reference(id, |file| file.opens_count -= 1);
    }

    pub(crate) fn size(&self, id: FileId) -> io::Result<u64> {
        Ok(self.file(id)?.bytes.len() as u64)
    }

    /// The bytes from `position`, fewer at the end of the file.
    pub(crate) fn read(&self, id: FileId, position: u64, size: usize) -> io::Result<&[u8]> {
        let bytes = &self.file(id)?.bytes;
        let start = usize::try_from(position).unwrap_or(usize::MAX).min(bytes.len());
        let end = start.saturating_add(size).min(bytes.len());
        Ok(&bytes[start..end])
    }

    /// The contents of the file at `path`.
    pub(crate) fn read_path(&self, path: &Path) -> io::Result<&[u8]> {
        Ok(&self.file(self.resolve(path)?)?.bytes)
    }

    /// The time of the last write.
    pub(crate) fn modified(&self, id: FileId) -> io::Result<TimestampMs> {
        Ok(self.file(id)?.modified)
    }

    pub(crate) fn set_modified(&mut self, id: FileId, at: TimestampMs) {
        if let Ok(file) = self.file_mut(id) {
            file.modified = at;
        }
    }

    /// Whether the file has not been read from disk since the last power loss.
    pub(crate) fn is_cold(&self, id: FileId) -> bool {
        self.file(id).is_ok_and(|file| file.cold)
    }

    pub(crate) fn warm(&mut self, id: FileId) {
        if let Ok(file) = self.file_mut(id) {
            file.cold = false;
        }
    }

    /// Writes all buffers. If the disk is full, writes what fits and fails.
    pub(crate) fn write(&mut self, id: FileId, position: u64, buffers: &[IoSlice<'_>]) -> io::Result<()> {
        let size: usize = buffers.iter().map(|buffer| buffer.len()).sum();
        if size == 0 {
            return Ok(());
        }

        let start = usize::try_from(position).map_err(|_| io::ErrorKind::FileTooLarge)?;
        if self.speculates
            && position >= SPECULATION_BYTES_MIN
            && position + size as u64 > self.file(id)?.allocated_bytes
        {
            self.reserve(id, 2 * position);
        }

        let allocated = self.allocate(id, position + size as u64)?;
        let file = self.file_mut(id)?;
        let end = (start + size).min(usize::try_from(allocated).unwrap_or(usize::MAX));
        if end > start {
            if file.bytes.len() < end {
                file.bytes.resize(end, 0);
            }
            let mut at = start;
            for buffer in buffers {
                let part = &buffer[..buffer.len().min(end - at)];
                file.bytes[at..at + part.len()].copy_from_slice(part);
                at += part.len();
            }
            file.mark_dirty(start..end);
        }

        if end < start + size { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) }
    }

    /// Allocates space for a file of `size` bytes, or as much as is free. Returns the file's allocated size.
    fn allocate(&mut self, id: FileId, size: u64) -> io::Result<u64> {
        let free = self.capacity_bytes.saturating_sub(self.used_bytes) / BLOCK_BYTES * BLOCK_BYTES;
        let file = self.file_mut(id)?;
        let taken = round_up_to_blocks(size).saturating_sub(file.allocated_bytes).min(free);
        file.allocated_bytes += taken;
        let allocated = file.allocated_bytes;
        self.used_bytes += taken;
        Ok(allocated)
    }

    pub(crate) fn reserve(&mut self, id: FileId, size: u64) {
        let free = self.capacity_bytes.saturating_sub(self.used_bytes);
        let allocated = self.file(id).map_or(0, |file| file.allocated_bytes);
        if round_up_to_blocks(size).saturating_sub(allocated) <= free {
            let _ = self.allocate(id, size);
        }
    }

    /// Truncates or extends a file, and frees its preallocated space.
    pub(crate) fn set_size(&mut self, id: FileId, size: u64) -> io::Result<()> {
        let size = usize::try_from(size).map_err(|_| io::ErrorKind::FileTooLarge)?;
        if size as u64 > self.allocate(id, size as u64)? {
            return Err(io::ErrorKind::StorageFull.into());
        }

        let file = self.file_mut(id)?;
        let before = file.bytes.len();
        file.bytes.resize(size, 0);
        file.mark_dirty(before.min(size)..before.max(size));

        let unused = file.allocated_bytes - round_up_to_blocks(size as u64);
        file.allocated_bytes -= unused;
        self.used_bytes -= unused;
        Ok(())
    }

    /// Begins a sync of everything written so far.
    pub(crate) fn begin_sync(&mut self, id: FileId) -> io::Result<SyncPoint> {
        let file = self.file_mut(id)?;
        file.syncs_begun += 1;
        Ok(SyncPoint { syncs_begun: file.syncs_begun, size: file.bytes.len() })
    }

    /// How many bytes a sync has to write.
    pub(crate) fn dirty_bytes(&self, id: FileId) -> u64 {
        self.file(id).map_or(0, |file| file.dirty.iter().map(|(_, range)| range.len() as u64).sum())
    }

    /// Ends a sync: all that was written before it began is durable.
    pub(crate) fn end_sync(&mut self, id: FileId, point: SyncPoint) -> io::Result<()> {
        let file = self.file_mut(id)?;
        file.durable.resize(point.size.min(file.bytes.len()), 0);
        for range in file.take_dirty(point) {
            let end = range.end.min(file.durable.len());
            if range.start < end {
                file.durable[range.start..end].copy_from_slice(&file.bytes[range.start..end]);
            }
        }
        Ok(())
    }

    /// Ends a failed sync. As on Linux, the unwritten pages are marked clean, so no later sync writes them.
    pub(crate) fn fail_sync(&mut self, id: FileId, point: SyncPoint) {
        if let Ok(file) = self.file_mut(id) {
            file.take_dirty(point);
        }
    }

    // Power loss.

    /// Reverts to the durable state plus a random subset of the unsynced changes.
    pub(crate) fn lose_power(&mut self, rng: &mut Rng) -> Lost {
        let mut lost = Lost::default();
        let survive_of_four = rng.below(5);
        let mut lost_dirs = BTreeSet::new();
        for change in std::mem::take(&mut self.changes) {
            let follows_lost_change = change.names.iter().any(|name| lost_dirs.contains(&name.0));
            if follows_lost_change || rng.below(4) >= survive_of_four {
                lost_dirs.extend(change.names.iter().map(|name| name.0));
                lost.names += 1;
            } else {
                self.make_durable(change);
            }
        }

        for id in sorted(self.nodes.keys().copied()) {
            match self.nodes.get_mut(&id).expect("none is removed meanwhile") {
                Node::Dir(dir) => dir.names = dir.durable.clone(),
                Node::File(file) => {
                    lost.bytes += file.lose_power(rng);
                    file.names_count = 0;
                    file.opens_count = 0;
                }
            }
        }

        self.sweep();
        let named: Vec<FileId> = self
            .nodes
            .values()
            .filter_map(|node| if let Node::Dir(dir) = node { Some(dir) } else { None })
            .flat_map(|dir| dir.names.values().copied())
            .collect();

        for id in named {
            if let Some(Node::File(file)) = self.nodes.get_mut(&id) {
                file.names_count += 1;
            }
        }

        self.count_used();
        lost
    }

    fn count_used(&mut self) {
        let files = self
            .nodes
            .values()
            .filter_map(|node| if let Node::File(file) = node { Some(file) } else { None });
        self.used_bytes = files.map(|file| file.allocated_bytes).sum();
    }

    // Corruption.

    /// Removes the subdirectories of `path` that `is_lost` selects, with their contents. Only for an unused disk after a
    /// power loss.
    pub(crate) fn lose_dirs(&mut self, path: &Path, is_lost: impl Fn(&str) -> bool) {
        let Ok(id) = self.resolve(path) else { return };
        let dirs: BTreeSet<FileId> =
            self.nodes.iter().filter(|(_, node)| matches!(node, Node::Dir(_))).map(|(id, _)| *id).collect();
        if let Some(Node::Dir(dir)) = self.nodes.get_mut(&id) {
            dir.names.retain(|name, id| !dirs.contains(id) || !is_lost(name));
            dir.durable.clone_from(&dir.names);
        }
        self.sweep();
        self.count_used();
    }

    /// The non-empty files that `is_chosen` selects by directory name and file name.
    fn chosen(&self, is_chosen: impl Fn(&str, &str) -> bool) -> Vec<FileId> {
        let dirs = sorted(self.nodes.keys()).into_iter().filter_map(|id| self.dir(*id));
        let dirs =
            dirs.flat_map(|dir| sorted(&dir.names)).filter_map(|(name, id)| Some((name, self.dir(*id)?)));
        let files =
            dirs.flat_map(|(dir_name, dir)| sorted(&dir.names).into_iter().map(move |file| (dir_name, file)));
        let files = files.filter(|(dir_name, (name, _))| is_chosen(dir_name, name)).map(|(_, (_, id))| *id);
        files.filter(|id| self.file(*id).is_ok_and(|file| !file.bytes.is_empty())).collect()
    }

    /// Overwrites one sector of a chosen file, in the cache and on disk, with random bytes or with another sector, as a
    /// misdirected write does. It never copies the first sector of a file, because that would be undetectable. Returns
    /// whether there was a file to corrupt.
    pub(crate) fn corruption(&mut self, is_chosen: impl Fn(&str, &str) -> bool, rng: &mut Rng) -> bool {
        let files = self.chosen(is_chosen);
        if files.is_empty() {
            return false;
        }

        let id = *rng.choose(&files);
        let other = *rng.choose(&files);
        let misdirected = match self.file(other) {
            Ok(file) if rng.one_in(2) => {
                file.bytes.iter().skip(SECTOR_BYTES).take(SECTOR_BYTES).copied().collect()
            }
            _ => Vec::new(),
        };

        let Ok(file) = self.file_mut(id) else { return false };
        let sectors_count = file.bytes.len().div_ceil(SECTOR_BYTES);
        let position = rng.below(sectors_count as u64) as usize * SECTOR_BYTES;
        let end = file.bytes.len().min(position + SECTOR_BYTES);
        let mut bytes: Vec<u8> = (position..end).map(|_| rng.below(256) as u8).collect();
        if misdirected.len() >= bytes.len() && misdirected[..bytes.len()] != file.bytes[position..end] {
            bytes = misdirected[..bytes.len()].to_vec();
        }

        file.bytes[position..end].copy_from_slice(&bytes);
        let durable_end = file.durable.len().min(end);
        if let Some(durable) = file.durable.get_mut(position..durable_end) {
            durable.copy_from_slice(&bytes[..durable_end - position]);
        }

        self.corruption = Some(Corruption { file: id, position, bytes });
        true
    }

    /// Whether the last corruption is still present, in a file that `is_chosen` still selects.
    pub(crate) fn is_corrupt(&self, is_chosen: impl Fn(&str, &str) -> bool) -> bool {
        self.corruption.as_ref().is_some_and(|Corruption { file: id, position, bytes }| {
            let is_same = |file: &FileBytes| {
                let now = file.bytes.get(*position..position + bytes.len());
                now == Some(bytes)
            };
            self.file(*id).is_ok_and(is_same) && self.chosen(is_chosen).contains(id)
        })
    }

    /// Flips bits of one byte of a file, in memory and on the disk.
    pub(crate) fn flip_bits(&mut self, path: &Path, position: usize, mask: u8) {
        let id = self.resolve(path).expect("the file exists");
        let file = self.file_mut(id).expect("it is a file");
        file.bytes[position] ^= mask;
        if let Some(durable) = file.durable.get_mut(position) {
            *durable ^= mask;
        }
    }

    /// Flips a bit of a chosen file, in the cache and on disk. Returns whether there was such a file.
    pub(crate) fn flip_random_bit(&mut self, is_chosen: impl Fn(&str, &str) -> bool, rng: &mut Rng) -> bool {
        let files = self.chosen(is_chosen);
        if files.is_empty() {
            return false;
        }

        if let Ok(file) = self.file_mut(*rng.choose(&files)) {
            let at = rng.below(file.bytes.len() as u64) as usize;
            let bit = 1 << rng.below(8);
            file.bytes[at] ^= bit;
            if let Some(durable) = file.durable.get_mut(at) {
                *durable ^= bit;
            }
        }
        true
    }
}

impl FileBytes {
    /// Marks `range` as dirty.
    fn mark_dirty(&mut self, range: Range<usize>) {
        match self.dirty.last_mut() {
            Some((syncs, last)) if *syncs == self.syncs_begun && last.end == range.start => {
                last.end = range.end
            }
            _ => self.dirty.push((self.syncs_begun, range)),
        }
    }

    /// Removes and returns the ranges that were written before the sync began.
    fn take_dirty(&mut self, point: SyncPoint) -> Vec<Range<usize>> {
        let (before, since): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.dirty).into_iter().partition(|(syncs, _)| *syncs < point.syncs_begun);
        self.dirty = since;
        before.into_iter().map(|(_, range)| range).collect()
    }

    /// Returns how many bytes the power loss changed.
    fn lose_power(&mut self, rng: &mut Rng) -> u64 {
        let dirty = std::mem::take(&mut self.dirty);
        let total: usize = dirty.iter().map(|(_, range)| range.len()).sum();
        let survived = if total == 0 {
            self.durable.clone()
        } else {
            match rng.below(4) {
                0 => self.durable.clone(),
                // A prefix of the writes, torn anywhere.
                1 => self.with_prefix(&dirty, rng.below(total as u64 + 1) as usize),
                2 => self.with_prefix(&dirty, total),
                _ => self.with_sectors(&dirty, rng),
            }
        };

        let same = self.bytes.iter().zip(&survived).filter(|(before, after)| before == after).count();
        let lost = self.bytes.len().max(survived.len()) - same;
        self.bytes.clone_from(&survived);
        self.durable = survived;
        self.allocated_bytes = round_up_to_blocks(self.bytes.len() as u64);
        self.cold = true;
        lost as u64
    }

    /// The durable contents plus the first `count` dirty bytes, torn at a sector boundary.
    fn with_prefix(&self, dirty: &[(u64, Range<usize>)], mut count: usize) -> Vec<u8> {
        let mut survived = self.durable.clone();
        for (_, range) in dirty {
            let mut end = range.end.min(range.start + count);
            if end < range.end {
                end = (end / SECTOR_BYTES * SECTOR_BYTES).max(range.start);
            }

            count -= (end - range.start).min(count);
            if end == range.end && range.end > self.bytes.len() {
                // The file was truncated by this change or a later one, and the truncation survived.
                survived.resize(self.bytes.len().max(range.start), 0);
            }

            self.copy(&mut survived, range.start..end);
            if end < range.end {
                break;
            }
        }
        survived
    }

    /// The durable contents plus a random subset of the dirty sectors, at any length between the old and the new.
    fn with_sectors(&self, dirty: &[(u64, Range<usize>)], rng: &mut Rng) -> Vec<u8> {
        let mut survived = self.durable.clone();
        let least = self.durable.len().min(self.bytes.len());
        let most = self.durable.len().max(self.bytes.len());
        for (_, range) in dirty {
            let mut at = range.start;
            while at < range.end {
                let sector_end = ((at / SECTOR_BYTES + 1) * SECTOR_BYTES).min(range.end);
                if rng.one_in(2) {
                    self.copy(&mut survived, at..sector_end);
                }
                at = sector_end;
            }
        }

        let size = match rng.below(3) {
            0 => least,
            1 => most,
            _ => rng.range(least as u64..most as u64 + 1) as usize,
        };
        survived.resize(size, 0);
        survived
    }

    /// Copies the part of `range` that exists from the cache to `survived`.
    fn copy(&self, survived: &mut Vec<u8>, range: Range<usize>) {
        let end = range.end.min(self.bytes.len());
        if range.start < end {
            if survived.len() < end {
                survived.resize(end, 0);
            }
            survived[range.start..end].copy_from_slice(&self.bytes[range.start..end]);
        }
    }
}

/// The components of a path. A relative path starts at the root.
fn components(path: &Path) -> impl Iterator<Item = io::Result<&str>> {
    path.components().filter_map(|component| match component {
        Component::RootDir | Component::CurDir => None,
        Component::Normal(name) => Some(name.to_str().ok_or_else(|| io::ErrorKind::InvalidInput.into())),
        Component::ParentDir | Component::Prefix(_) => Some(Err(io::ErrorKind::InvalidInput.into())),
    })
}
