//! The share coordinator of one partition of `__share_group_state`. That log is not compacted: each key has a snapshot and
//! then updates, and whatever precedes the oldest needed snapshot can be deleted.

use std::collections::BTreeMap;

use bytes::Bytes;
use model::{ErrorCode, Offset, TimestampMs};
use wire::{DecodeError, EncodeError, ShareRecordKey, ShareRecordValue, ShareSnapshotKey, ShareUpdateKey};

use crate::state::{ShareKey, ShareState, StateBatch, UNSET_OFFSET, batches, combine};

/// In a request, it passes every fence.
const ANY_EPOCH: i32 = -1;

/// What a request does with one key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)] // the names are the protocol's
pub enum Operation {
    /// Without a start offset it changes no existing state, so that a retry skips no record.
    Initialize {
        state_epoch: i32,
        start_offset: i64,
    },
    /// Fences earlier leaders.
    Read {
        leader_epoch: i32,
    },
    Write(ShareState),
    Delete,
    ReadSummary,
}

/// The state that was read, or else the default.
pub type Outcome = Result<ShareState, ErrorCode>;

/// A record of the log.
#[derive(Clone, Debug, PartialEq)]
pub struct StateRecord {
    /// What it is about.
    pub key: ShareKey,
    value: Option<ShareRecordValue>,
}

impl StateRecord {
    /// Fails if the record is corrupt, or of a newer version.
    pub fn decode(key: Bytes, value: Option<Bytes>) -> Result<Self, DecodeError> {
        let key = ShareRecordKey::decode(key)?;
        let value = value.map(|value| ShareRecordValue::decode(key.key_type(), value)).transpose()?;
        let (ShareRecordKey::ShareSnapshot(ShareSnapshotKey { group_id, topic_id, partition })
        | ShareRecordKey::ShareUpdate(ShareUpdateKey { group_id, topic_id, partition })) = key;
        Ok(Self { key: ShareKey { group_id: group_id.into(), topic_id, partition }, value })
    }

    /// Fails if the group id is too long.
    pub fn encode(&self) -> Result<(Bytes, Option<Bytes>), EncodeError> {
        let group_id = self.key.group_id.to_string();
        let topic_id = self.key.topic_id;
        let partition = self.key.partition;
        let key: ShareRecordKey = match self.value {
            Some(ShareRecordValue::ShareUpdate(_)) => ShareUpdateKey { group_id, topic_id, partition }.into(),
            _ => ShareSnapshotKey { group_id, topic_id, partition }.into(),
        };
        Ok((key.encode()?, self.value.as_ref().map(|value| value.encode(0)).transpose()?))
    }
}

#[derive(Debug, Default)]
struct Entry {
    state: ShareState,
    snapshot_epoch: i32,
    snapshot_offset: Offset,
    /// Since the snapshot.
    update_count: usize,
}

/// The states in one partition. The caller appends the record of a decision, and then applies it.
#[derive(Debug, Default)]
pub struct ShareCoordinator {
    updates_per_snapshot: usize,
    entries: BTreeMap<ShareKey, Entry>,
    log_end: Offset,
}

impl ShareCoordinator {
    /// The state of an empty log.
    pub fn new(updates_per_snapshot: usize) -> Self {
        Self { updates_per_snapshot, ..Self::default() }
    }

    /// Applies the next record of the log.
    pub fn apply(&mut self, StateRecord { key, value }: StateRecord, offset: Offset) {
        self.log_end = offset.plus(1);
        let Some(value) = value else { return drop(self.entries.remove(&key)) };
        let entry =
            self.entries.entry(key).or_insert_with(|| Entry { snapshot_offset: offset, ..Entry::default() });
        match value {
            ShareRecordValue::ShareSnapshot(it) => {
                let state = ShareState {
                    state_epoch: it.state_epoch,
                    leader_epoch: it.leader_epoch.max(entry.state.leader_epoch),
                    start_offset: it.start_offset,
                    complete_count: it.delivery_complete_count,
                    batches: batches!(it.state_batches => StateBatch),
                };
                *entry = Entry {
                    state,
                    snapshot_epoch: it.snapshot_epoch,
                    snapshot_offset: offset,
                    update_count: 0,
                };
            }
            ShareRecordValue::ShareUpdate(it) => {
                entry.update_count += 1;
                entry.state.merge(&ShareState {
                    state_epoch: ANY_EPOCH,
                    leader_epoch: it.leader_epoch,
                    start_offset: it.start_offset,
                    complete_count: it.delivery_complete_count,
                    batches: batches!(it.state_batches => StateBatch),
                });
            }
        }
    }

    /// The outcome counts once the record, and all before it, are committed.
    pub fn decide(
        &self,
        key: &ShareKey,
        operation: &Operation,
        now: TimestampMs,
    ) -> (Option<StateRecord>, Outcome) {
        let entry = self.entries.get(key);
        let initial = ShareState::default();
        let state = entry.map_or(&initial, |entry| &entry.state);
        let is_fenced = |epoch: i32, stored: i32| epoch != ANY_EPOCH && epoch < stored;
        let done = |record| (record, Ok(ShareState::default()));
        match (operation, entry) {
            (Operation::ReadSummary, _) => (None, Ok(ShareState { batches: Vec::new(), ..*state })),
            (Operation::Delete, _) => done(entry.map(|_| StateRecord { key: key.clone(), value: None })),
            (Operation::Read { .. } | Operation::Write(_), None) => (None, Err(ErrorCode::InvalidRequest)),
            (Operation::Read { leader_epoch } | Operation::Write(ShareState { leader_epoch, .. }), _)
                if is_fenced(*leader_epoch, state.leader_epoch) =>
            {
                (None, Err(ErrorCode::FencedLeaderEpoch))
            }
            (
                Operation::Initialize { state_epoch, .. } | Operation::Write(ShareState { state_epoch, .. }),
                Some(_),
            ) if is_fenced(*state_epoch, state.state_epoch) => (None, Err(ErrorCode::FencedStateEpoch)),
            (Operation::Initialize { start_offset: UNSET_OFFSET, .. }, Some(_)) => done(None),
            (&Operation::Initialize { state_epoch, start_offset }, _) => {
                let state_epoch = state_epoch.max(state.state_epoch);
                let complete_count = -i32::from(start_offset == UNSET_OFFSET);
                let state =
                    ShareState { state_epoch, start_offset, complete_count, batches: Vec::new(), ..*state };
                done(Some(self.snapshot(key, &state, now)))
            }
            (&Operation::Read { leader_epoch }, Some(entry)) => {
                let change = ShareState { leader_epoch, batches: Vec::new(), ..*state };
                (
                    (leader_epoch > state.leader_epoch).then(|| self.update(key, entry, &change, now)),
                    Ok(state.clone()),
                )
            }
            (Operation::Write(change), Some(entry)) => {
                // A write that was overtaken must not bring finished records back.
                let ShareState { start_offset, complete_count, .. } =
                    *if change.start_offset < state.start_offset { state } else { change };
                let change = ShareState {
                    start_offset,
                    complete_count,
                    batches: combine(&change.batches, start_offset),
                    ..*state
                };
                done(Some(self.update(key, entry, &change, now)))
            }
        }
    }

    fn update(&self, key: &ShareKey, entry: &Entry, change: &ShareState, now: TimestampMs) -> StateRecord {
        if entry.update_count >= self.updates_per_snapshot {
            let mut state = entry.state.clone();
            state.merge(change);
            return self.snapshot(key, &state, now);
        }
        let value = wire::ShareUpdateValue {
            snapshot_epoch: entry.snapshot_epoch,
            leader_epoch: change.leader_epoch,
            start_offset: change.start_offset,
            delivery_complete_count: change.complete_count,
            state_batches: batches!(change.batches => wire::share_update_value::StateBatch),
        };
        StateRecord { key: key.clone(), value: Some(ShareRecordValue::ShareUpdate(value)) }
    }

    fn snapshot(&self, key: &ShareKey, state: &ShareState, now: TimestampMs) -> StateRecord {
        let value = wire::ShareSnapshotValue {
            snapshot_epoch: self.entries.get(key).map_or(0, |entry| entry.snapshot_epoch.wrapping_add(1)),
            state_epoch: state.state_epoch,
            leader_epoch: state.leader_epoch,
            start_offset: state.start_offset,
            delivery_complete_count: state.complete_count,
            create_timestamp: now.0,
            write_timestamp: now.0,
            state_batches: batches!(state.batches => wire::share_snapshot_value::StateBatch),
        };
        StateRecord { key: key.clone(), value: Some(ShareRecordValue::ShareSnapshot(value)) }
    }

    /// All keys, in order.
    pub fn keys(&self) -> impl Iterator<Item = &ShareKey> {
        self.entries.keys()
    }

    /// The offset before which snapshots are worth repeating. The log then has about two records for each key at most, and an
    /// idle one does not grow.
    pub fn cold_end(&self) -> Offset {
        self.log_end.plus(-2 * self.entries.len() as i64)
    }

    /// A new snapshot of a key, if its last one is before `cold_end`.
    pub fn refresh(&self, key: &ShareKey, cold_end: Offset, now: TimestampMs) -> Option<StateRecord> {
        self.entries
            .get(key)
            .filter(|entry| entry.snapshot_offset < cold_end)
            .map(|entry| self.snapshot(key, &entry.state, now))
    }

    /// The first offset that a load needs.
    pub fn needed_from(&self) -> Offset {
        let snapshots = self.entries.values().map(|entry| entry.snapshot_offset);
        mistakes::inject!(NeededSnapshotsArePruned => return snapshots.max().unwrap_or_default());
        snapshots.min().unwrap_or(self.log_end)
    }
}
