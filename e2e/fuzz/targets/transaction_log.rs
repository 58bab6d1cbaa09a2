//! The value of a record of `__transaction_state`, and what a coordinator that has loaded it does next.

#![no_main]

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use libfuzzer_sys::fuzz_target;
use model::{Instant, TimestampMs};
use ottla_fuzz::seeds;
use transactions::{TransactionCoordinator, TransactionRecord, TransactionVersion};

const KEY: Bytes = Bytes::from_static(b"\0\0\0\x01t");

fuzz_target!(init: seeds::transaction_log(), |input: &[u8]| {
    let Ok(record) = TransactionRecord::decode(KEY, Some(Bytes::copy_from_slice(input))) else { return };
    // A topic name can be longer in a flexible record than this encoder allows.
    if let Ok((key, value)) = record.encode(TransactionVersion::V2) {
        assert_eq!(TransactionRecord::decode(key, value).expect("what was written can be read"), record);
    }
    let mut coordinator = TransactionCoordinator::new(Arc::default());
    coordinator.apply(record);
    // Whatever was loaded, the timers come to rest and no transaction stays prepared.
    let now = Instant::from_origin(Duration::from_secs(3600));
    let wall_clock = TimestampMs(1_700_000_000_000);
coordinator.on_loaded(Instant::default(), wall_clock);
    while let Some(decision) = coordinator.on_timer(now, wall_clock, TransactionVersion::V2) {
        coordinator.accept(decision, now);
    }
    if let Some(decision) = coordinator.complete("t", wall_clock) {
        coordinator.accept(decision, now);
    }
    assert_eq!(coordinator.prepared().count(), 0);
});
