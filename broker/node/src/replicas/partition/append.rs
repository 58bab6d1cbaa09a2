//! Appends a producer's batch as the leader.
//!
//! A batch is first admitted: this node leads, the log is neither corrupt nor being truncated, enough replicas are in
//! sync, and no earlier batch of its producer was [refused](super::refusals). It is then written, the high watermark is
//! advanced if possible, and the waiting fetches are woken.
//!
//! [`Partition::append_inline`] does all that under one hold of the lock. If the log needs the disk first, the caller
//! falls back to [`Partition::append_waiting`]. Neither waits for the followers: see [`Partition::wait_for_commit`].

use std::sync::Arc;

use env::Env;
use model::{LeaderEpoch, Offset};
use records::BatchHeader;
use storage::{AppendError, AppendInfo, Log, LogAccess, Pages, ProducedBatch, ReadError};

use super::{Locked, Partition, PartitionError, PartitionState};
use crate::logs::create_files_with;
use crate::replicas::PackPlace;

/// The replicas that must have a batch before it is acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Acks {
    /// At most the leader: `acks=0` or `acks=1`.
    Leader,
    /// All in-sync replicas. The batch is rejected while there are too few.
    All,
}

/// A batch that was appended.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LeaderAppend {
    pub(crate) info: AppendInfo,
    /// The leader epoch of the append.
    pub(crate) epoch: LeaderEpoch,
    /// Whether [`Acks::All`] requires a call of [`Partition::wait_for_commit`].
    pub(crate) awaits_followers: bool,
}

impl<E: Env> Partition<E> {
    /// Appends without waiting. After [`AppendError::Missing`], use [`Partition::append_waiting`].
    ///
    /// With a `place`, the followers that hold the batch are sent a reference to it. A failed append leaves the place.
    pub(crate) fn append_inline(
        &self,
        batch: &ProducedBatch,
        acks: Acks,
        place: &mut Option<PackPlace>,
    ) -> Result<LeaderAppend, PartitionError> {
        assert!(place.is_none() || !batch.is_rebuilt(), "a pack has the bytes that the producer has sent");
        let mut state = self.lock();
        let epoch = self.admit(&state, batch, acks).map_err(|error| state.record_refusal(batch, error))?;

        match state.log.append_as_leader(batch, epoch, &Pages::default()) {
            Ok(info) => {
                if let Some(place) = place.take().filter(|_| !info.is_duplicate) {
                    let stored = BatchHeader {
                        base_offset: info.first_offset,
                        leader_epoch: epoch,
                        ..*batch.header()
                    };
                    state.notes.add(stored, place);
                }
                Ok(self.finish_append(state, batch, info, epoch))
            }
            // The batch is not refused, because the caller goes on with it.
            Err(error @ AppendError::Missing(_)) => Err(error.into()),
            Err(error) => Err(state.record_refusal(batch, error.into())),
        }
    }

    /// Appends, and waits for disk I/O if necessary. Fails if the leader epoch changes meanwhile.
    pub(crate) async fn append_waiting(
        self: &Arc<Self>,
        env: &E,
        batch: &ProducedBatch,
        acks: Acks,
    ) -> Result<LeaderAppend, PartitionError> {
        self.writable(env).await?;

        let append = async {
            let epoch = self.admit(&self.lock(), batch, acks)?;
            let access = self.with(|log| log.reserve_access_for(batch.header()));
            create_files_with(env, self, access).await.map_err(AppendError::from)?;

            let same_epoch = || self.leader_epoch().filter(|current| *current == epoch);
            let info = storage::append_as_leader(&**self, batch, same_epoch).await?;
            Ok(self.finish_append(self.lock(), batch, info, epoch))
        };
        append.await.map_err(|error| self.refuse(batch, error))
    }

    /// Records that a batch is not appended, so that the batches behind it cannot overtake it. Returns `error`.
    pub(crate) fn refuse(&self, batch: &ProducedBatch, error: PartitionError) -> PartitionError {
        self.lock().record_refusal(batch, error)
    }

    /// Checks that `batch` may be appended now, and returns the leader epoch for it.
    fn admit(
        &self,
        state: &PartitionState<E>,
        batch: &ProducedBatch,
        acks: Acks,
    ) -> Result<LeaderEpoch, PartitionError> {
        let epoch = self.appending_epoch(&state.log)?;
        if acks == Acks::All {
            match state.check_replicas() {
                Ok(()) => {}
                // Followers with a full disk still fetch transaction markers.
                Err(PartitionError::FollowersFull) if batch.header().attributes.is_control() => {}
                Err(error) => return Err(error),
            }
        }

        if !state.refusals.is_empty() {
            let now = state.log.env().now();
            if let Some(code) = state.refusals.error_for(batch.header(), state.log.producers(), now) {
                return Err(PartitionError::BehindRefusedBatch(code));
            }
        }
        Ok(epoch)
    }

    /// Checks that this node leads and that its log accepts appends, and returns the leader epoch.
    pub(super) fn appending_epoch(&self, log: &Log<E>) -> Result<LeaderEpoch, PartitionError> {
        let epoch = self.leader_epoch().ok_or(PartitionError::NotLeader)?;

        if let Some(segment) = log.corrupt_segments().first().copied() {
            let reason = "the partition rejects produce requests until the segment is repaired".to_owned();
            let path = log.dir().join(format!("{:020}.log", segment.0));
            let corrupt = ReadError::Corrupt { path, segment, position: 0, reason };
            return Err(AppendError::from(corrupt).into());
        }
        if self.is_truncating() {
            return Err(AppendError::Truncating.into());
        }
        Ok(epoch)
    }

    /// Advances the high watermark after an append, releases the lock, and wakes the waiting requests.
    pub(super) fn finish_append(
        &self,
        mut state: Locked<'_, E>,
        batch: &ProducedBatch,
        info: AppendInfo,
        epoch: LeaderEpoch,
    ) -> LeaderAppend {
        state.note_waiting_marker(batch, info.last_offset.plus(1));
        let newly_committed = state.advance_high_watermark();
        let is_replicated = state.is_replicated();

        // The role may have changed since the append. A former leader has no followers, but must not acknowledge the
        // batch, so it is sent to wait for the commit, which fails.
        let is_deposed = self.leader_epoch() != Some(epoch);
        let is_committed = state.log.high_watermark() > info.last_offset;
        let awaits_followers = is_deposed || (is_replicated && !is_committed);
        mistakes::inject!(RepeatedBatchIsAnsweredAtOnce if info.is_duplicate => let awaits_followers = false);
        mistakes::inject!(AppendIsAnsweredBeforeItsCommit => let awaits_followers = false);
        drop(state);

        if is_replicated {
            self.followers.wake_all();
        }
        if let Some(committed) = newly_committed {
            if !is_replicated && exposes_only_itself(batch, &info, committed.start) {
                self.waiters.bytes_arrived(batch.size_bytes() as i64);
            } else {
                self.waiters.wake_all();
            }
        }

        LeaderAppend { info, epoch, awaits_followers }
    }
}

impl<E: Env> PartitionState<E> {
    /// Checks that enough replicas are in sync, and have disk space, to commit a new record.
    pub(super) fn check_replicas(&self) -> Result<(), PartitionError> {
        if !self.has_min_isr() {
            return Err(PartitionError::NotEnoughReplicas);
        }

        let lacks_space = self.role.leader().is_some_and(|view| view.lacks_space_in_isr(self.isr_min));
        if lacks_space && !self.log.may_use_reserve() {
            return Err(PartitionError::FollowersFull);
        }
        Ok(())
    }

    /// Remembers a refused batch for those that its producer has sent behind it, and returns `error`.
    fn record_refusal(&mut self, batch: &ProducedBatch, error: PartitionError) -> PartitionError {
        if matches!(error, PartitionError::NotEnoughReplicas) {
            // A marker is accepted only once enough followers have caught up, even if their disks are full.
            self.note_waiting_marker(batch, self.log.log_end_offset());
        }

        match error {
            // The log itself keeps the order behind a throttled first batch, without memory for each producer.
            PartitionError::Append(AppendError::TooManyProducers { .. })
                if batch.header().base_sequence == 0 => {}
            // Recording this one would prolong the first refusal for as long as the producer retries.
            PartitionError::BehindRefusedBatch(_) => {}
            _ => self.refusals.record(batch.header(), error.code(), self.log.env().now()),
        }
        error
    }
}

/// Whether an append that has committed the offsets from `committed_from` on gives consumers exactly its own bytes.
///
/// It gives them more if the flush of earlier batches has just completed, or if it is a marker, which makes the records
/// of its transaction visible with `read_committed`.
fn exposes_only_itself(batch: &ProducedBatch, info: &AppendInfo, committed_from: Offset) -> bool {
    committed_from == info.first_offset && !info.is_duplicate && !batch.header().attributes.is_control()
}
