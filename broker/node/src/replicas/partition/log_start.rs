//! Makes the log start offset of a topic with a flush policy durable, so that deleted records never return.
//!
//! The leader checkpoints its log start offset before it acknowledges a deletion. It also waits for the offsets that its
//! followers report, and a follower reports only what it has checkpointed.

use env::Env;
use model::Offset;
use storage::{OffsetCheckpoint, StorageError};

use super::{Locked, Partition};
use crate::logs::{LogManager, LogOwner};

impl<E: Env> Partition<E> {
    /// Checkpoints the log start offset, if the topic requires that. The logs of a directory share one write.
    pub(crate) async fn checkpoint_log_start(&self, logs: &LogManager<E, Self>) -> Result<(), StorageError> {
        let (start, dirs) = {
            let state = self.lock();
            if !state.needs_start_checkpoint() {
                return Ok(());
            }
            (state.log.log_start_offset(), logs.dirs.checkpoint_dirs(&state.log))
        };

        for dir in dirs {
            logs.try_checkpoint(&logs.dirs.all[dir], OffsetCheckpoint::LogStart, &[self.key()]).await?;
        }

        let mut state = self.lock();
        state.checkpointed_start = state.checkpointed_start.max(start);
        Ok(())
    }
}

impl<E: Env> Locked<'_, E> {
    /// The log start offset that this replica may report to its leader.
    pub(in crate::replicas) fn confirmed_log_start(&self) -> Offset {
        if self.log.config().has_flush_policy() {
            self.checkpointed_start
        } else {
            self.log.log_start_offset()
        }
    }

    /// Whether [`Partition::checkpoint_log_start`] has something to do.
    pub(in crate::replicas) fn needs_start_checkpoint(&self) -> bool {
        self.confirmed_log_start() < self.log.log_start_offset()
    }
}
