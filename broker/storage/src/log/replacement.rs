//! Replaces segments by a cleaned one as Apache Kafka does, in steps that are safe against a crash or power loss at any
//! point.
//!
//! 1. The new files are written with the suffix `.cleaned`, and made durable.
//! 2. They are renamed to `.swap`. The replacement is committed once all of them are.
//! 3. The old files are renamed to `.deleted`, and removed later.
//! 4. The suffix `.swap` is removed from the new files.
//!
//! The directory is synced before each next step. Opening a log rolls back an unfinished step 2 (a `.cleaned` file of the
//! same or an earlier segment exists), and otherwise continues with step 3. While the files have temporary names, they
//! are read through handles that stay open.

use std::path::{Path, PathBuf};

use env::{DirEntry, Disk, Env, OpenMode};
use model::Offset;

use super::open::parse_offset;
use super::retention::{Removal, ignore_missing};
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::error::StorageError;

/// The suffix of the files that the cleaner is writing.
pub(crate) const CLEANED_SUFFIX: &str = ".cleaned";
const SWAP_SUFFIX: &str = ".swap";
/// The files of a rewritten segment, in the order in which they are renamed.
const SUFFIXES: [&str; 4] = ["log", "index", "timeindex", "txnindex"];

/// Step 2. After an error nothing is committed, unless the log is no longer [usable](StorageError::is_log_usable).
pub(crate) async fn commit_cleaned<E: Env>(env: &E, dir: &Path, base: Offset) -> Result<(), StorageError> {
    let disk = env.disk();
    let committed = async {
        change_suffixes(disk, dir, base, CLEANED_SUFFIX, SWAP_SUFFIX).await?;
        // A `.cleaned` file left by an earlier cleaning would make the next start roll back this commit.
        for entry in disk.list(dir).await.map_err(StorageError::of("list", dir))? {
            if entry.name.ends_with(CLEANED_SUFFIX) {
                let path = dir.join(entry.name);
                disk.remove_file(&path).await.map_err(StorageError::of("remove", &path))?;
            }
        }
        sync_dir(disk, dir).await
    };
    let Err(error) = committed.await else { return Ok(()) };
    // The next start must not treat these files as committed after the log has continued without them.
    let removed = async {
        remove_with_suffix(disk, dir, base, SWAP_SUFFIX).await?;
        sync_dir(disk, dir).await
    };
    Err(if removed.await.is_ok() { error } else { error.fatal() })
}

/// Steps 3 and 4. `old` lists the files of the replaced segments, including the one at `base`.
pub(crate) async fn finish_committed<E: Env>(
    env: &E,
    dir: &Path,
    base: Offset,
    old: Vec<PathBuf>,
) -> Result<(), StorageError> {
    let disk = env.disk();
    let old = Removal::new(old, 0);
    old.mark_deleted(disk).await?;
    sync_dir(disk, dir).await?;
    change_suffixes(disk, dir, base, SWAP_SUFFIX, "").await?;
    sync_dir(disk, dir).await?;
    // Current readers hold open handles.
    old.purge(disk).await
}

/// Removes what was written of a cleaned segment.
pub(crate) async fn drop_cleaned<E: Env>(env: &E, dir: &Path, base: Offset) -> Result<(), StorageError> {
    remove_with_suffix(env.disk(), dir, base, CLEANED_SUFFIX).await
}

async fn change_suffixes(
    disk: &impl Disk,
    dir: &Path,
    base: Offset,
    from: &str,
    to: &str,
) -> Result<(), StorageError> {
    for suffix in SUFFIXES {
        let path = path_with_suffix(dir, base, suffix, from);
        let renamed = disk.rename(&path, &path_with_suffix(dir, base, suffix, to)).await;
        // Few segments have a transaction index.
        let renamed = if suffix == "txnindex" { ignore_missing(renamed) } else { renamed };
        renamed.map_err(StorageError::of("rename", &path))?;
    }
    Ok(())
}

async fn remove_with_suffix(
    disk: &impl Disk,
    dir: &Path,
    base: Offset,
    temporary_suffix: &str,
) -> Result<(), StorageError> {
    for path in SUFFIXES.map(|suffix| path_with_suffix(dir, base, suffix, temporary_suffix)) {
        ignore_missing(disk.remove_file(&path).await).map_err(StorageError::of("remove", &path))?;
    }
    Ok(())
}

fn path_with_suffix(dir: &Path, base: Offset, suffix: &str, temporary_suffix: &str) -> PathBuf {
    dir.join(format!("{:020}.{suffix}{temporary_suffix}", base.0))
}

async fn sync_dir(disk: &impl Disk, dir: &Path) -> Result<(), StorageError> {
    disk.sync_dir(dir).await.map_err(StorageError::of("fsync", dir))
}

/// Completes or rolls back a replacement that a crash of Ottla or Apache Kafka interrupted. Returns whether there was
/// one; the directory must then be listed again. The caller removes `.cleaned` files.
pub(super) async fn finish_replacement<E: Env>(
    env: &E,
    dir: &Path,
    entries: &[DirEntry],
) -> Result<bool, StorageError> {
    let disk = env.disk();
    let with_suffix = |temporary_suffix: &'static str| {
        entries.iter().filter_map(move |entry| {
            let name = entry.name.strip_suffix(temporary_suffix)?;
            let (stem, suffix) = name.split_once('.')?;
            Some((parse_offset(stem)?, suffix, entry))
        })
    };
    let first_cleaned = with_suffix(CLEANED_SUFFIX).map(|(offset, ..)| offset).min();
    let (dropped, swaps): (Vec<_>, Vec<_>) = with_suffix(SWAP_SUFFIX)
        .partition(|(offset, ..)| first_cleaned.is_some_and(|first_cleaned| *offset >= first_cleaned));
    if dropped.is_empty() && swaps.is_empty() {
        return Ok(false);
    }
    for (.., entry) in dropped {
        let path = dir.join(&entry.name);
        disk.remove_file(&path).await.map_err(StorageError::of("remove", &path))?;
    }
    // There are several if Kafka has split a segment.
    let mut replaced: Option<(Offset, Offset)> = None;
    for (base, _, entry) in swaps.iter().filter(|(_, suffix, _)| *suffix == "log") {
        let end = end_of(env, &dir.join(&entry.name), *base, entry.size_bytes).await?;
        let (first, last) = replaced.unwrap_or((*base, end));
        replaced = Some((first.min(*base), last.max(end)));
    }
    if let Some((first, end)) = replaced {
        tracing::info!(dir = %dir.display(), %first, %end, "completing an interrupted swap of cleaned segments");
        for entry in entries {
            let Some((stem, suffix)) = entry.name.split_once('.') else { continue };
            let is_replaced = parse_offset(stem).is_some_and(|offset| offset >= first && offset < end);
            if is_replaced && SUFFIXES.contains(&suffix) {
                let path = dir.join(&entry.name);
                disk.remove_file(&path).await.map_err(StorageError::of("remove", &path))?;
            }
        }
    }
    sync_dir(disk, dir).await?;
    for (base, suffix, _) in &swaps {
        let path = path_with_suffix(dir, *base, suffix, SWAP_SUFFIX);
        disk.rename(&path, &path_with_suffix(dir, *base, suffix, ""))
            .await
            .map_err(StorageError::of("rename", &path))?;
    }
    sync_dir(disk, dir).await?;
    Ok(true)
}

/// The offset after the last batch of a segment, at least `base + 1`.
async fn end_of<E: Env>(env: &E, path: &Path, base: Offset, size_bytes: u64) -> Result<Offset, StorageError> {
    let file = env.disk().open(path, OpenMode::Read).map_err(StorageError::of("open", path))?;
    let mut scanner = BatchScanner::new(&file, 0, size_bytes, None);
    let mut end = base.plus(1);
    // The file was durable before it was renamed to `.swap`.
    while let Scanned::Batch { header, .. } = scanner.next().await.map_err(StorageError::of("read", path))? {
        end = end.max(header.next_offset());
    }
    Ok(end)
}
