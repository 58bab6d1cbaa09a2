//! Puts a rewritten segment in the place of the segments that it was made from. The cleaner, a repair and the replacement of
//! lost files all end this way.
//!
//! The new segment was written without any lock, so the swap first checks that its sources are unchanged. It then commits
//! the new files on disk, switches the log to them in memory, and deletes the old files. Readers see either the old
//! segments or the new one, and so does a start after a crash; the log's module `replacement` has the steps on disk.

use env::Env;

use crate::access::LogAccess;
use crate::error::ReadError;
use crate::log::{
    Completion, SourceSegment, commit_cleaned, drop_cleaned, finish_committed, unlist_segments,
};
use crate::log_location::LogLocation;
use crate::segment::Segment;

/// What a rewritten segment replaces, and where its files are.
pub(crate) struct SegmentSwap<'a, E: Env> {
    pub env: &'a E,
    /// The consecutive segments to replace.
    pub sources: &'a [SourceSegment],
    /// The generation of the log in which the sources were read.
    pub generation: u64,
    /// The location of the new segment's `.cleaned` files.
    pub location: &'a LogLocation<E>,
}

impl<E: Env> SegmentSwap<'_, E> {
    /// Replaces the sources by `segment`, and returns the log's new generation. `written` is the result of writing the
    /// segment. If that did not finish, or the sources have changed, the segment is discarded.
    pub async fn run<X: From<ReadError>>(
        &self,
        log: &impl LogAccess<E>,
        segment: Segment,
        written: Result<Completion, X>,
    ) -> Result<Option<u64>, X> {
        let base = segment.base;
        let locks = log.with(|log| log.file_locks());
        let _guard = locks.io.lock().await;

        // Retiring the log waits for this lock, so the directory still belongs to this log.
        let is_unchanged = log.with(|log| log.has_sources(self.sources, self.generation));
        let replaced = match written {
            Ok(Completion::Finished) if is_unchanged => {
                self.replace(log, segment).await.map(Some).map_err(X::from)
            }
            Ok(_) => Ok(None),
            Err(error) => Err(error),
        };
        self.location.files.close_log(self.location.log);

        // A log that has changed may be retired, and its directory must then be left alone.
        let is_replaced = matches!(replaced, Ok(Some(_)));
        if !is_replaced
            && is_unchanged
            && let Err(error) = drop_cleaned(self.env, &self.location.dir, base).await
        {
            tracing::warn!(%error, "failed to remove an unused .cleaned segment; retrying at the next cleaning");
        }
        replaced
    }

    /// Replaces the sources, and returns the log's new generation. The caller holds the log's I/O lock.
    async fn replace(&self, log: &impl LogAccess<E>, cleaned: Segment) -> Result<u64, ReadError> {
        let Self { env, sources, location, .. } = *self;
        let dir = &location.dir;
        let base = cleaned.base;

        let merged = base.plus(1)..sources[sources.len() - 1].end;
        unlist_segments(log, |listed| merged.contains(&listed)).await?;
        commit_cleaned(env, dir, base).await.map_err(|error| log.with(|log| log.handle_error(error)))?;

        let (old, generation) = log.with(|log| {
            log.replace_segments(sources, location.log, cleaned);
            (log.replaced_files(sources), log.generation)
        });

        let renamed = finish_committed(env, dir, base, old).await;
        log.with(|log| log.finish_swap(base, renamed))?;
        Ok(generation)
    }
}
