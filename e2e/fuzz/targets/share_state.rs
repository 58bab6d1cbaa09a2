//! A value of `__share_group_state`, as a snapshot and as an update, from which a leader then delivers.

#![no_main]

use bytes::Bytes;
use libfuzzer_sys::fuzz_target;
use model::{Instant, LeaderEpoch, Offset, TimestampMs};
use ottla_fuzz::seeds;
use share::{
    AcquireMode, AcquireRequest, Acquired, Delivery, Limits, LogBatch, Operation, ShareCoordinator, ShareKey,
    StateRecord,
};

fuzz_target!(init: seeds::share_state(), |input: &[u8]| {
    if let Some(key) = ShareKey::parse(&String::from_utf8_lossy(input)) {
        assert_eq!(ShareKey::parse(&key.to_string()), Some(key));
    }
    let mut coordinator = ShareCoordinator::default();
    let keys: [wire::ShareRecordKey; 2] = [wire::ShareSnapshotKey::default().into(), wire::ShareUpdateKey::default().into()];
    for key in keys {
        let record = StateRecord::decode(key.encode().expect("a key"), Some(Bytes::copy_from_slice(input)));
        record.into_iter().for_each(|record| coordinator.apply(record, Offset(0)));
    }
    let Some(key) = coordinator.keys().next() else { return };
    let read = coordinator.decide(key, &Operation::Read { leader_epoch: LeaderEpoch::NONE }, TimestampMs(0));
    let mut delivery = Delivery::new(&read.result.expect("the state exists"));
    let limits = Limits { lock_duration: Default::default(), delivery_count_max: 5, lock_count_max: 100, allows_renewal: true, has_dead_letter_queue: true };
    let request = AcquireRequest { member_id: "m".into(), record_count: 10, mode: AcquireMode::RecordLimit, range_size: 5 };
    let log = [LogBatch { offsets: Offset(0)..Offset(50), is_skipped: false }];
    let acquired = delivery.acquire(&request, Offset(0), &log, &limits, Instant::default());
    assert!(acquired.iter().map(Acquired::record_count).sum::<i64>() <= request.record_count);
});
