//! Runs an operation that must not wait for the disk, although its data may not be in memory.
//!
//! The operation runs under the log's lock, and fails with [`Missing`] if it lacks something. That is then fetched without
//! the lock: bytes are read, indexes are rebuilt, or files are created. Then the operation runs again from its start,
//! because the log may have changed.
//!
//! Fetches open files by path, and retention may delete a file at any time. So a failed fetch is an error only if the next
//! attempt needs the same data.

use std::path::PathBuf;

use env::Env;
use model::Offset;

use super::{LogAccess, create};
use crate::error::{AppendError, ReadError, StorageError};
use crate::log::{Log, Reach, derive_transactions, scan_for_unset_timestamps};
use crate::pages::{Missing, Pages};

/// An operation that needs more attempts than this, without getting to a later segment, is not making progress.
const ATTEMPT_COUNT_MAX: usize = 1000;

/// An error that may name data to fetch before a retry.
pub(crate) trait AttemptError: From<ReadError> {
    fn missing(&self) -> Option<&Missing>;
}

impl AttemptError for AppendError {
    fn missing(&self) -> Option<&Missing> {
        match self {
            AppendError::Missing(missing) => Some(missing),
            _ => None,
        }
    }
}

impl AttemptError for ReadError {
    fn missing(&self) -> Option<&Missing> {
        match self {
            ReadError::Missing(missing) => Some(missing),
            _ => None,
        }
    }
}

/// Runs `operation` under the lock, and fetches what it is missing between attempts. Waits while files are being renamed.
pub(crate) async fn attempt<E: Env, T, X: AttemptError>(
    log: &impl LogAccess<E>,
    mut operation: impl FnMut(&mut Log<E>, &Pages) -> Result<T, X>,
) -> Result<T, X> {
    let mut pages = Pages::default();
    let mut attempt_count = 0;
    let mut furthest_file = PathBuf::new();
    let mut failed_fetch: Option<(Missing, ReadError)> = None;

    loop {
        let mut env = None;
        let mut renaming = None;
        let result = log.with(|log| {
            pages.enter_generation(log.generation);
            let result = operation(log, &pages);
            if missing_data(&result).is_some() {
                env = Some(log.env.clone());
                renaming = log.locks_if_renaming();
            }
            result
        });
        let Some(missing) = missing_data(&result) else { return result };
        let env = env.expect("set whenever data is missing");

        // Reaching a later segment is progress. Paths sort by base offset, because their names have leading zeros.
        attempt_count += 1;
        if let Missing::Bytes { path, .. } = missing
            && *path > furthest_file
        {
            attempt_count = 0;
            furthest_file = path.clone();
        }
        if attempt_count == ATTEMPT_COUNT_MAX {
            return result;
        }

        if let Some(locks) = renaming {
            drop(locks.io.lock().await);
            continue;
        }
        if let Some((_, error)) = failed_fetch.take_if(|(requested, _)| requested == missing) {
            return Err(error.into());
        }

        failed_fetch = match fetch(&env, log, missing, &mut pages).await {
            Ok(()) => None,
            // Only a repair helps, so another attempt is pointless.
            Err(error @ ReadError::Corrupt { .. }) => return Err(error.into()),
            Err(error) => Some((missing.clone(), error)),
        };
    }
}

fn missing_data<T, X: AttemptError>(result: &Result<T, X>) -> Option<&Missing> {
    result.as_ref().err()?.missing()
}

/// Provides what an attempt was missing, in `pages` or in the log itself.
async fn fetch<E: Env>(
    env: &E,
    log: &impl LogAccess<E>,
    missing: &Missing,
    pages: &mut Pages,
) -> Result<(), ReadError> {
    match missing {
        Missing::Bytes { path, position, size_bytes } => {
            pages.fetch(env, path.clone(), *position, *size_bytes).await.map_err(ReadError::Storage)
        }
        Missing::Indexes(base) => rebuild_indexes(log, *base).await.map_err(ReadError::Storage),
        Missing::UnsetTimestamps(base) => {
            scan_for_unset_timestamps(log, *base).await;
            Ok(())
        }
        Missing::Files => create(log).await.map_err(ReadError::Storage),
        Missing::Transactions(base) => {
            // The fetched pages may hold the bytes that failed their checksum.
            *pages = Pages::default();
            // Boxed, because it is rare and would enlarge the future of every read and append.
            Box::pin(derive_transactions(log, *base, Reach::WhileDifferent)).await?;
            Ok(())
        }
    }
}

async fn rebuild_indexes<E: Env>(log: &impl LogAccess<E>, base: Offset) -> Result<(), StorageError> {
    let Some(rebuild) = log.with(|log| log.begin_index_rebuild(base)) else { return Ok(()) };
    let scan = rebuild.run().await;
    log.with(|log| log.finish_index_rebuild(&rebuild, scan))
}
