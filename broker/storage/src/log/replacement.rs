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

use std::ops::Range;
use std::path::{Path, PathBuf};

use env::{DirEntry, Disk, Env, OpenMode};
use model::Offset;

use super::listing::parse_offset;
use super::retention::Removal;
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::error::StorageError;
use crate::file_ops::{ignore_missing, remove_if_exists, sync_dir};

/// The suffix of the files that the cleaner is writing.
pub(crate) const CLEANED_SUFFIX: &str = ".cleaned";
const SWAP_SUFFIX: &str = ".swap";
/// The files of a rewritten segment, in the order in which they are renamed.
const SUFFIXES: [&str; 4] = ["log", "index", "timeindex", "txnindex"];

/// A file of a segment that has a temporary suffix.
struct TemporaryFile<'a> {
    base: Offset,
    /// The suffix before the temporary one, such as `log`.
    suffix: &'a str,
    entry: &'a DirEntry,
}

/// Commits the `.cleaned` files of the segment at `base` (step 2). After an error nothing is committed, unless the log is no
/// longer [usable](StorageError::is_log_usable).
pub(crate) async fn commit_cleaned<E: Env>(env: &E, dir: &Path, base: Offset) -> Result<(), StorageError> {
    let disk = env.disk();
    let Err(error) = rename_to_swap(disk, dir, base).await else { return Ok(()) };

    // The next start must not treat these files as committed after the log has continued without them.
    match remove_swap_files(disk, dir, base).await {
        Ok(()) => Err(error),
        Err(_) => Err(error.fatal()),
    }
}

async fn rename_to_swap(disk: &impl Disk, dir: &Path, base: Offset) -> Result<(), StorageError> {
    change_suffixes(disk, dir, base, CLEANED_SUFFIX, SWAP_SUFFIX).await?;

    // A `.cleaned` file left by an earlier cleaning would make the next start roll back this commit.
    for entry in disk.list(dir).await.map_err(StorageError::during("list", dir))? {
        if entry.name.ends_with(CLEANED_SUFFIX) {
            remove_entry(disk, dir, &entry).await?;
        }
    }
    sync_dir(disk, dir).await
}

async fn remove_swap_files(disk: &impl Disk, dir: &Path, base: Offset) -> Result<(), StorageError> {
    remove_with_suffix(disk, dir, base, SWAP_SUFFIX).await?;
    sync_dir(disk, dir).await
}

/// Puts the committed files in the place of the `old` ones (steps 3 and 4), which include those of the segment at `base`.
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
        renamed.map_err(StorageError::during("rename", &path))?;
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
        remove_if_exists(disk, &path).await?;
    }
    Ok(())
}

fn path_with_suffix(dir: &Path, base: Offset, suffix: &str, temporary_suffix: &str) -> PathBuf {
    dir.join(format!("{:020}.{suffix}{temporary_suffix}", base.0))
}

async fn remove_entry(disk: &impl Disk, dir: &Path, entry: &DirEntry) -> Result<(), StorageError> {
    let path = dir.join(&entry.name);
    disk.remove_file(&path).await.map_err(StorageError::during("remove", &path))
}

/// Completes or rolls back a replacement that a crash of Ottla or Apache Kafka interrupted. Returns whether there was
/// one; the directory must then be listed again. The caller removes `.cleaned` files.
pub(super) async fn finish_replacement<E: Env>(
    env: &E,
    dir: &Path,
    entries: &[DirEntry],
) -> Result<bool, StorageError> {
    let disk = env.disk();
    let first_cleaned = temporary_files(entries, CLEANED_SUFFIX).map(|file| file.base).min();
    let is_committed = |file: &TemporaryFile<'_>| first_cleaned.is_none_or(|first| file.base < first);
    let (committed, uncommitted): (Vec<_>, Vec<_>) =
        temporary_files(entries, SWAP_SUFFIX).partition(is_committed);
    if committed.is_empty() && uncommitted.is_empty() {
        return Ok(false);
    }

    // Roll back step 2.
    for file in uncommitted {
        remove_entry(disk, dir, file.entry).await?;
    }

    // Step 3.
    if let Some(replaced) = replaced_offsets(env, dir, &committed).await? {
        tracing::info!(dir = %dir.display(), first = %replaced.start, end = %replaced.end,
            "completing an interrupted swap of cleaned segments");
        for entry in entries {
            let Some((stem, suffix)) = entry.name.split_once('.') else { continue };
            let is_replaced = parse_offset(stem).is_some_and(|base| replaced.contains(&base));
            if is_replaced && SUFFIXES.contains(&suffix) {
                remove_entry(disk, dir, entry).await?;
            }
        }
    }
    sync_dir(disk, dir).await?;

    // Step 4.
    for file in &committed {
        let from = path_with_suffix(dir, file.base, file.suffix, SWAP_SUFFIX);
        let to = path_with_suffix(dir, file.base, file.suffix, "");
        disk.rename(&from, &to).await.map_err(StorageError::during("rename", &from))?;
    }
    sync_dir(disk, dir).await?;
    Ok(true)
}

fn temporary_files<'a>(
    entries: &'a [DirEntry],
    temporary_suffix: &'static str,
) -> impl Iterator<Item = TemporaryFile<'a>> {
    entries.iter().filter_map(move |entry| {
        let name = entry.name.strip_suffix(temporary_suffix)?;
        let (stem, suffix) = name.split_once('.')?;
        Some(TemporaryFile { base: parse_offset(stem)?, suffix, entry })
    })
}

/// The offsets that the committed log files cover. There are several such files if Kafka has split a segment.
async fn replaced_offsets<E: Env>(
    env: &E,
    dir: &Path,
    committed: &[TemporaryFile<'_>],
) -> Result<Option<Range<Offset>>, StorageError> {
    let mut replaced: Option<Range<Offset>> = None;
    for file in committed {
        if file.suffix != "log" {
            continue;
        }

        let end = read_end_offset(env, &dir.join(&file.entry.name), file.base, file.entry.size_bytes).await?;
        replaced = match replaced {
            Some(others) => Some(others.start.min(file.base)..others.end.max(end)),
            None => Some(file.base..end),
        };
    }
    Ok(replaced)
}

/// The offset after the last batch of a segment, at least `base + 1`.
async fn read_end_offset<E: Env>(
    env: &E,
    path: &Path,
    base: Offset,
    size_bytes: u64,
) -> Result<Offset, StorageError> {
    let file = env.disk().open(path, OpenMode::Read).map_err(StorageError::during("open", path))?;
    let mut scanner = BatchScanner::new(&file, 0, size_bytes, None);
    let mut end = base.plus(1);
    // The file was durable before it was renamed to `.swap`.
    while let Scanned::Batch { header, .. } =
        scanner.next().await.map_err(StorageError::during("read", path))?
    {
        end = end.max(header.next_offset());
    }
    Ok(end)
}
