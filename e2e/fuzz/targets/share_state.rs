//! A value of `__share_group_state`, as a snapshot and as an update, from which a leader then delivers.

#![no_main]

use bytes::Bytes;
use libfuzzer_sys::fuzz_target;
use model::{Instant, Offset, TimestampMs};
use ottla_fuzz::seeds;
use share::{Batch, Delivery, Demand, Limits, Operation, ShareCoordinator, ShareKey, StateRecord};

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
    let (_, state) = coordinator.decide(key, &Operation::Read { leader_epoch: -1 }, TimestampMs(0));
    let mut delivery = Delivery::new(&state.expect("the state exists"));
    let limits = Limits { lock_duration: Default::default(), delivery_count_max: 5, lock_count_max: 100, allows_renewal: true, has_dead_letter_queue: true };
    let demand = Demand { member_id: "m".into(), record_count: 10, is_exact: true, range_size: 5 };
    let acquired = delivery.acquire(&demand, 0, &[Batch { offsets: 0..50, is_skipped: false }], &limits, Instant::default());
    assert!(acquired.iter().map(|it| it.offsets.end - it.offsets.start).sum::<i64>() <= demand.record_count);
});
