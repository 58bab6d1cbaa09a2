//! Merging, fencing and pruning the stored state.

use model::{TimestampMs, Uuid};

use super::*;
use crate::state::combine;

const NOW: TimestampMs = TimestampMs(0);
const UPDATES_PER_SNAPSHOT: usize = 3;
const STATE_EPOCH: i32 = 2;
const LEADER_EPOCH: LeaderEpoch = LeaderEpoch(4);

const BUSY: i32 = 0;
const IDLE: i32 = 1;
const DELETED: i32 = 2;

/// A coordinator with its log.
struct Store {
    coordinator: ShareCoordinator,
    log: Vec<StateRecord>,
}

impl Store {
    fn empty() -> Self {
        Self { coordinator: ShareCoordinator::new(UPDATES_PER_SNAPSHOT), log: Vec::new() }
    }

    /// Three partitions that start at offset 7. The leader of the busy one has read its state.
    fn initialized() -> Self {
        let mut store = Self::empty();
        for partition in [BUSY, IDLE, DELETED] {
            store.run(partition, initialize(Offset(7))).unwrap();
        }
        store.run(DELETED, Operation::Delete).unwrap();
        store.run(BUSY, Operation::Read { leader_epoch: LEADER_EPOCH }).unwrap();
        store
    }

    fn run(&mut self, partition: i32, operation: Operation) -> OperationResult {
        let decision = self.coordinator.decide(&key(partition), &operation, NOW);
        if let Some(record) = decision.record {
            self.append(record);
        }
        decision.result
    }

    fn repeat_cold_snapshot(&mut self, partition: i32) {
        let cold_end = self.coordinator.cold_end();
        if let Some(record) = self.coordinator.repeat_cold_snapshot(&key(partition), cold_end, NOW) {
            self.append(record);
        }
    }

    fn append(&mut self, record: StateRecord) {
        self.coordinator.apply(record.clone(), Offset(self.log.len() as i64));
        self.log.push(record);
    }

    fn prune_and_reload(&self) -> Self {
        let log_start = self.coordinator.first_needed_offset();
        let mut loaded = Self::empty();
        for record in &self.log[log_start.0 as usize..] {
            let (key, value) = record.encode().unwrap();
            loaded.append(StateRecord::decode(key, value).unwrap());
        }
        loaded
    }

    fn summary(&mut self, partition: i32) -> ShareState {
        self.run(partition, Operation::ReadSummary).unwrap()
    }
}

fn key(partition: i32) -> ShareKey {
    ShareKey { group_id: "a:b".into(), topic_id: Uuid([1; 16]), partition }
}

fn initialize(start_offset: Offset) -> Operation {
    Operation::Initialize { state_epoch: STATE_EPOCH, start_offset }
}

/// A change by the current leader.
fn advance_to(start_offset: i64) -> ShareState {
    ShareState { state_epoch: STATE_EPOCH, leader_epoch: LEADER_EPOCH, ..state(start_offset, &[]) }
}

#[test]
fn a_key_is_parsed_although_its_group_id_has_a_colon() {
    assert_eq!(ShareKey::parse(&key(1).to_string()), Some(key(1)));
}

#[test]
fn every_code_of_a_delivery_state_is_preserved() {
    for code in i8::MIN..=i8::MAX {
        assert_eq!(DeliveryState::from_code(code).code(), code);
    }
    assert_eq!([Available, Acknowledged, Archiving, Archived].map(DeliveryState::code), [0, 2, 3, 4]);
}

#[test]
fn the_higher_count_and_then_the_higher_state_wins() {
    let reversed = RangeInclusive::new(20, 19);
    let overlapping = [
        stored(0..=9, Acknowledged),
        stored(4..=5, Available).after_deliveries(2),
        stored(8..=12, Available),
        stored(13..=14, Available),
        stored(reversed, Archived).after_deliveries(9),
    ];

    let expected = [
        stored(2..=3, Acknowledged),
        stored(4..=5, Available).after_deliveries(2),
        stored(6..=9, Acknowledged),
        stored(10..=14, Available),
    ];
    assert_eq!(combine(&overlapping, Offset(2)), expected);
}

#[test]
fn a_write_needs_an_initialized_state() {
    assert_eq!(Store::empty().run(BUSY, Operation::Write(advance_to(1))), Err(ErrorCode::InvalidRequest));
}

#[test]
fn late_requests_change_no_state() {
    let mut store = Store::initialized();

    let by_former_leader = ShareState { leader_epoch: LeaderEpoch(LEADER_EPOCH.0 - 1), ..advance_to(99) };
    assert_eq!(store.run(BUSY, Operation::Write(by_former_leader)), Err(ErrorCode::FencedLeaderEpoch));
    let before_reset = ShareState { state_epoch: STATE_EPOCH - 1, ..advance_to(99) };
    assert_eq!(store.run(BUSY, Operation::Write(before_reset)), Err(ErrorCode::FencedStateEpoch));

    store.run(BUSY, Operation::Write(advance_to(29))).unwrap();
    store.run(BUSY, Operation::Write(advance_to(12))).unwrap();
    store.run(BUSY, initialize(UNSET_OFFSET)).unwrap();

    assert_eq!(store.summary(BUSY).start_offset, Offset(29));
    assert_eq!(store.prune_and_reload().summary(BUSY), store.summary(BUSY));
}

#[test]
fn pruning_keeps_the_last_snapshot_of_every_key() {
    let mut store = Store::initialized();
    for start_offset in 10..=29 {
        store.run(BUSY, Operation::Write(advance_to(start_offset))).unwrap();
        store.repeat_cold_snapshot(IDLE);
    }

    let mut loaded = store.prune_and_reload();

    assert!(loaded.log.len() < 8, "the idle key does not hold the log's start");
    for (partition, start_offset) in [(BUSY, Offset(29)), (IDLE, Offset(7)), (DELETED, UNSET_OFFSET)] {
        assert_eq!(loaded.summary(partition), store.summary(partition));
        assert_eq!(loaded.summary(partition).start_offset, start_offset);
    }
}
