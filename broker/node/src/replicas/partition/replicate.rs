//! Applies a leader's fetch response as a follower: its records, then its high watermark, then its log start offset.
//!
//! A response counts only while this node follows in the epoch of its request. The caller has already checked that the
//! log does not diverge from the leader's.

use bytes::Bytes;
use env::Env;
use model::Offset;
use storage::{AppendError, AppendInfo, LeaderEpochs, LogAccess, ReserveAccess};

use super::{FollowedLeader, Partition};

/// What a leader has sent for one partition.
#[derive(Default)]
pub(in crate::replicas) struct FetchedRecords {
    /// The batches from the follower's log end offset on. There may be none.
    pub(in crate::replicas) records: Bytes,
    /// Whether the leader has sent them to a full follower, only so that a transaction marker can be committed.
    pub(in crate::replicas) precede_marker: bool,
    pub(in crate::replicas) high_watermark: Offset,
    pub(in crate::replicas) log_start: Offset,
}

impl<E: Env> Partition<E> {
    /// Applies a response, and returns what was appended. `epochs` are the leader epochs that start between its batches.
    pub(in crate::replicas) async fn replicate(
        &self,
        following: FollowedLeader,
        fetched: &FetchedRecords,
        epochs: &LeaderEpochs,
    ) -> Result<Option<AppendInfo>, AppendError> {
        let appended = self.append_fetched(following, fetched, epochs).await;

        let takes_offsets = match &appended {
            Ok(_) => true,
            // On a full disk, retention needs the leader's offsets to free space.
            Err(AppendError::Storage(error)) => error.is_transient(),
            Err(_) => false,
        };
        if takes_offsets {
            self.take_leader_offsets(following, fetched)?;
        }
        appended
    }

    async fn append_fetched(
        &self,
        following: FollowedLeader,
        fetched: &FetchedRecords,
        epochs: &LeaderEpochs,
    ) -> Result<Option<AppendInfo>, AppendError> {
        if fetched.records.is_empty() {
            return Ok(None);
        }
        let access = if fetched.precede_marker { ReserveAccess::BeforeMarker } else { ReserveAccess::None };
        self.with(|log| log.check_fetched_space(&fetched.records, access))?;

        let may_append = || self.follows(following) && !self.is_truncating();
        let info = storage::append_as_follower(self, &fetched.records, epochs, may_append).await?;
        Ok(Some(info))
    }

    fn take_leader_offsets(
        &self,
        following: FollowedLeader,
        fetched: &FetchedRecords,
    ) -> Result<(), AppendError> {
        let mut state = self.lock();
        if !self.follows(following) {
            return Err(AppendError::NotLeader);
        }

        let log_end = state.log.log_end_offset();
        self.fetch_lag.set((fetched.high_watermark.0 - log_end.0).max(0));

        let high_watermark = replication::follower_high_watermark(log_end, fetched.high_watermark);
        if state.log.update_high_watermark(high_watermark) {
            // The consumers that read from this follower need the lock as soon as they wake.
            drop(state);
            self.waiters.wake_all();
            state = self.lock();
        }

        mistakes::inject!(DeletedRecordsStayAtFollowers => return Ok(()));
        let log_start = fetched.log_start.min(state.log.high_watermark());
        if log_start > state.log.log_start_offset() {
            // After a failure, the next response tries again.
            let _ = state.log.delete_records(Some(log_start));
        }
        Ok(())
    }
}
