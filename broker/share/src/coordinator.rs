//! The share coordinator of one partition of `__share_group_state`.
//!
//! [`ShareCoordinator::decide`] turns an operation into a result and at most one record. The caller appends that record,
//! passes it to [`ShareCoordinator::apply`], and responds once it is committed. Loading applies the same records.
//!
//! Two epochs fence late requests. A partition's new leader reads the state with its leader epoch, after which no
//! earlier leader can write. A reset of the group's offsets raises the state epoch, after which no leader can write
//! until it has read the state again.
//!
//! The log is not compacted. Each key has a snapshot, then updates, and after some of those a new snapshot. Whatever
//! precedes the last snapshot of every key can be deleted. The snapshot of an idle key is repeated from time to time,
//! so that it does not hold the log's start.

use std::collections::BTreeMap;

use model::{ErrorCode, LeaderEpoch, Offset, TimestampMs};
use wire::{ShareRecordValue, ShareSnapshotValue, ShareUpdateValue};

use crate::StateRecord;
use crate::state::{ShareKey, ShareState, UNKNOWN_COUNT, UNSET_OFFSET, combine, convert_batches};

/// The state epoch of a request that is never fenced.
const ANY_STATE_EPOCH: i32 = -1;

/// What a request does with one key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)] // the names of the fields are the protocol's
pub enum Operation {
    /// Creates or resets the state. With [`UNSET_OFFSET`] it changes no existing state, so that a retry skips no record.
    Initialize { state_epoch: i32, start_offset: Offset },
    /// Returns the state, and fences earlier leaders.
    Read { leader_epoch: LeaderEpoch },
    /// Merges a leader's changes into the state.
    Write(ShareState),
    /// Deletes the state, if there is one.
    Delete,
    /// Returns the state without its batches, and fences no leader.
    ReadSummary,
}

/// The state that an operation has read. Operations that read nothing return the default state.
pub type OperationResult = Result<ShareState, ErrorCode>;

/// The effect of an [`Operation`].
#[derive(Debug)]
pub struct StateDecision {
    /// The record to append, if the state changes.
    pub record: Option<StateRecord>,
    /// The result, which is valid once the record and all before it are committed.
    pub result: OperationResult,
}

impl StateDecision {
    fn unchanged() -> Self {
        Self { record: None, result: Ok(ShareState::default()) }
    }

    fn append(record: StateRecord) -> Self {
        Self { record: Some(record), result: Ok(ShareState::default()) }
    }
}

/// The states of all keys in one partition of `__share_group_state`.
#[derive(Debug, Default)]
pub struct ShareCoordinator {
    updates_per_snapshot: usize,
    entries: BTreeMap<ShareKey, Entry>,
    log_end: Offset,
}

#[derive(Debug, Default)]
struct Entry {
    state: ShareState,
    snapshot_epoch: i32,
    /// The offset in `__share_group_state` from which the records of this key are needed.
    snapshot_offset: Offset,
    updates_since_snapshot: usize,
}

impl ShareCoordinator {
    /// The coordinator of an empty log.
    pub fn new(updates_per_snapshot: usize) -> Self {
        Self { updates_per_snapshot, ..Self::default() }
    }

    /// Decides on an operation, without changing anything.
    pub fn decide(&self, key: &ShareKey, operation: &Operation, now: TimestampMs) -> StateDecision {
        let decision = match operation {
            Operation::Initialize { state_epoch, start_offset } => {
                self.initialize(key, *state_epoch, *start_offset, now)
            }
            Operation::Read { leader_epoch } => self.read(key, *leader_epoch, now),
            Operation::Write(change) => self.write(key, change, now),
            Operation::Delete => Ok(self.delete(key)),
            Operation::ReadSummary => Ok(StateDecision { record: None, result: Ok(self.summary(key)) }),
        };
        decision.unwrap_or_else(|error| StateDecision { record: None, result: Err(error) })
    }

    /// Applies the next record of the log.
    pub fn apply(&mut self, record: StateRecord, offset: Offset) {
        self.log_end = offset.plus(1);

        let Some(value) = record.value else {
            self.entries.remove(&record.key);
            return;
        };

        // In a pruned log, the first record of a key can be an update.
        let entry = self
            .entries
            .entry(record.key)
            .or_insert_with(|| Entry { snapshot_offset: offset, ..Entry::default() });
        match value {
            ShareRecordValue::ShareSnapshot(snapshot) => entry.apply_snapshot(&snapshot, offset),
            ShareRecordValue::ShareUpdate(update) => entry.apply_update(&update),
        }
    }

    /// All keys, in order.
    pub fn keys(&self) -> impl Iterator<Item = &ShareKey> {
        self.entries.keys()
    }

    /// The offset before which a snapshot is cold: old enough to be worth repeating.
    ///
    /// A pruned log keeps about two records for each key. Repeating every snapshot takes only one, which makes none of
    /// the new snapshots cold, so an idle log does not grow.
    pub fn cold_end(&self) -> Offset {
        let kept_record_count = 2 * self.entries.len() as i64;
        self.log_end.plus(-kept_record_count)
    }

    /// A new snapshot of a key, if its last one is before `cold_end`.
    pub fn repeat_cold_snapshot(
        &self,
        key: &ShareKey,
        cold_end: Offset,
        now: TimestampMs,
    ) -> Option<StateRecord> {
        let entry = self.entries.get(key)?;
        if entry.snapshot_offset >= cold_end {
            return None;
        }
        Some(self.snapshot_record(key, &entry.state, now))
    }

    /// The first offset that loading needs. Earlier records can be deleted.
    pub fn first_needed_offset(&self) -> Offset {
        let snapshots = self.entries.values().map(|entry| entry.snapshot_offset);
        mistakes::inject!(NeededSnapshotsArePruned => return snapshots.max().unwrap_or_default());
        snapshots.min().unwrap_or(self.log_end)
    }

    fn initialize(
        &self,
        key: &ShareKey,
        state_epoch: i32,
        start_offset: Offset,
        now: TimestampMs,
    ) -> Result<StateDecision, ErrorCode> {
        if let Some(entry) = self.entries.get(key) {
            entry.check_state_epoch(state_epoch)?;
            if start_offset == UNSET_OFFSET {
                return Ok(StateDecision::unchanged());
            }
        }

        let previous = self.summary(key);
        let state = ShareState {
            state_epoch: state_epoch.max(previous.state_epoch),
            leader_epoch: previous.leader_epoch,
            start_offset,
            complete_count: if start_offset == UNSET_OFFSET { UNKNOWN_COUNT } else { 0 },
            batches: Vec::new(),
        };
        Ok(StateDecision::append(self.snapshot_record(key, &state, now)))
    }

    fn read(
        &self,
        key: &ShareKey,
        leader_epoch: LeaderEpoch,
        now: TimestampMs,
    ) -> Result<StateDecision, ErrorCode> {
        let entry = self.entries.get(key).ok_or(ErrorCode::InvalidRequest)?;
        entry.check_leader_epoch(leader_epoch)?;

        let mut record = None;
        if leader_epoch > entry.state.leader_epoch {
            let change = ShareState { leader_epoch, ..entry.state.summary() };
            record = Some(self.change_record(key, entry, &change, now));
        }
        Ok(StateDecision { record, result: Ok(entry.state.clone()) })
    }

    fn write(
        &self,
        key: &ShareKey,
        requested: &ShareState,
        now: TimestampMs,
    ) -> Result<StateDecision, ErrorCode> {
        let entry = self.entries.get(key).ok_or(ErrorCode::InvalidRequest)?;
        entry.check_leader_epoch(requested.leader_epoch)?;
        entry.check_state_epoch(requested.state_epoch)?;

        // A write that a later one has overtaken must not move the start offset back to finished records.
        let mut change = entry.state.summary();
        if requested.start_offset >= entry.state.start_offset {
            change.start_offset = requested.start_offset;
            change.complete_count = requested.complete_count;
        }
        change.batches = combine(&requested.batches, change.start_offset);

        Ok(StateDecision::append(self.change_record(key, entry, &change, now)))
    }

    fn delete(&self, key: &ShareKey) -> StateDecision {
        if !self.entries.contains_key(key) {
            return StateDecision::unchanged();
        }
        StateDecision::append(StateRecord { key: key.clone(), value: None })
    }

    /// The state of a key without its batches; the default state if it has none.
    fn summary(&self, key: &ShareKey) -> ShareState {
        self.entries.get(key).map(|entry| entry.state.summary()).unwrap_or_default()
    }

    /// The record that stores a change: an update, or a snapshot if one is due.
    fn change_record(
        &self,
        key: &ShareKey,
        entry: &Entry,
        change: &ShareState,
        now: TimestampMs,
    ) -> StateRecord {
        assert!(change.start_offset >= entry.state.start_offset, "only a reset lowers the start offset");

        if entry.updates_since_snapshot >= self.updates_per_snapshot {
            let mut state = entry.state.clone();
            state.merge(change);
            return self.snapshot_record(key, &state, now);
        }

        let update = ShareUpdateValue {
            snapshot_epoch: entry.snapshot_epoch,
            leader_epoch: change.leader_epoch.0,
            start_offset: change.start_offset.0,
            delivery_complete_count: change.complete_count,
            state_batches: convert_batches(&change.batches),
        };
        StateRecord { key: key.clone(), value: Some(ShareRecordValue::ShareUpdate(update)) }
    }

    fn snapshot_record(&self, key: &ShareKey, state: &ShareState, now: TimestampMs) -> StateRecord {
        let snapshot = ShareSnapshotValue {
            snapshot_epoch: self.entries.get(key).map_or(0, |entry| entry.snapshot_epoch.wrapping_add(1)),
            state_epoch: state.state_epoch,
            leader_epoch: state.leader_epoch.0,
            start_offset: state.start_offset.0,
            delivery_complete_count: state.complete_count,
            create_timestamp: now.0,
            write_timestamp: now.0,
            state_batches: convert_batches(&state.batches),
        };
        StateRecord { key: key.clone(), value: Some(ShareRecordValue::ShareSnapshot(snapshot)) }
    }
}

impl Entry {
    fn check_leader_epoch(&self, epoch: LeaderEpoch) -> Result<(), ErrorCode> {
        if epoch != LeaderEpoch::NONE && epoch < self.state.leader_epoch {
            return Err(ErrorCode::FencedLeaderEpoch);
        }
        Ok(())
    }

    fn check_state_epoch(&self, epoch: i32) -> Result<(), ErrorCode> {
        if epoch != ANY_STATE_EPOCH && epoch < self.state.state_epoch {
            return Err(ErrorCode::FencedStateEpoch);
        }
        Ok(())
    }

    fn apply_snapshot(&mut self, snapshot: &ShareSnapshotValue, offset: Offset) {
        self.state = ShareState {
            state_epoch: snapshot.state_epoch,
            leader_epoch: LeaderEpoch(snapshot.leader_epoch).max(self.state.leader_epoch),
            start_offset: Offset(snapshot.start_offset),
            complete_count: snapshot.delivery_complete_count,
            batches: convert_batches(&snapshot.state_batches),
        };
        self.snapshot_epoch = snapshot.snapshot_epoch;
        self.snapshot_offset = offset;
        self.updates_since_snapshot = 0;
    }

    fn apply_update(&mut self, update: &ShareUpdateValue) {
        self.state.merge(&ShareState {
            state_epoch: ANY_STATE_EPOCH,
            leader_epoch: LeaderEpoch(update.leader_epoch),
            start_offset: Offset(update.start_offset),
            complete_count: update.delivery_complete_count,
            batches: convert_batches(&update.state_batches),
        });
        self.updates_since_snapshot += 1;
    }
}
