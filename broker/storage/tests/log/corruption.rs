//! Detection and repair of corrupt records.

use ottla_storage::Unrecoverable::Keep;
use ottla_storage::{LeaderEpochs, RepairError};
use records::Batches;

use super::*;
use crate::batch_layout::*;

const LOG: &str = "00000000000000000000.log";

#[derive(Clone, Copy, Debug, PartialEq)]
enum CorruptPart {
    Records,
    Header,
}

/// Three batches of three records from an earlier process, and one from this process. The second batch is corrupt: either
/// the first byte of its records, or its length and last offset delta.
async fn corrupt_log(env: &SimEnv, part: CorruptPart) -> TestLog {
    let log = open(env, &config(), START, After::Crash).await;
    for _ in 0..3 {
        log.append(&[1, 2, 3]).await;
    }
    let checkpoint = log.close().await;
    let batch_bytes = contents(env, LOG).await.len() as u64 / 3;
    if part == CorruptPart::Header {
        // The length and last offset now reach to the end of the third batch.
        let length = 2 * batch_bytes as u32 - 12;
        overwrite(env, LOG, batch_bytes + LENGTH_HIGH_BYTE, &length.to_be_bytes());
        overwrite(env, LOG, batch_bytes + LAST_OFFSET_DELTA_HIGH_BYTE, &5i32.to_be_bytes());
    } else {
        overwrite(env, LOG, batch_bytes + FIRST_RECORD_BYTE, &[0xff])
    }
    let log = open(env, &config(), checkpoint, After::CleanShutdown).await;
    log.append(&[4, 5, 6]).await;
    log
}

async fn read(log: &TestLog, offset: i64) -> Result<Option<Offset>, ReadError> {
    let upper_bound = log.log.lock().high_watermark();
    let request = ReadRequest { offset: Offset(offset), bytes_max: 1, upper_bound, at_least_one: true };
    ottla_storage::read(&log.log, &request).await.map(|slice| slice.first_offset)
}

#[test]
fn a_corrupt_batch_is_never_returned() {
    for part in [CorruptPart::Records, CorruptPart::Header] {
        simulate(|env| async move {
            let log = corrupt_log(&env, part).await;
            assert_eq!(read(&log, 0).await.unwrap(), Some(Offset(0)));
            assert!(matches!(read(&log, 3).await, Err(ReadError::Corrupt { .. })), "{part:?}");
            assert!(matches!(read(&log, 4).await, Err(ReadError::Corrupt { .. })), "{part:?}");
            assert_eq!(read(&log, 9).await.unwrap(), Some(Offset(9)), "the batch that this process wrote");
        });
    }
}

/// Recovery starts at the segment of the last flush. It must not treat a corrupt batch there as the end of the log.
#[test]
fn recovery_keeps_flushed_records_after_a_corrupt_batch() {
    simulate(|env| async move {
        let log = corrupt_log(&env, CorruptPart::Records).await;
        let checkpoint = log.close().await;

        let log = open(&env, &config(), checkpoint, After::Crash).await;
        assert_eq!(log.log.lock().log_end_offset(), Offset(12));
        assert!(matches!(read(&log, 3).await, Err(ReadError::Corrupt { .. })));
    });
}

/// The same batches, as another replica has them.
async fn replica_contents(env: &SimEnv) -> Bytes {
    let log = open(env, &config(), START, After::Crash).await;
    for _ in 0..3 {
        log.append(&[1, 2, 3]).await;
    }
    log.append(&[4, 5, 6]).await;
    log.close().await;
    contents(env, LOG).await
}

#[test]
fn corrupt_batches_are_copied_from_another_replica() {
    for part in [CorruptPart::Records, CorruptPart::Header] {
        simulate(|env| async move {
            let whole = replica_contents(&env).await;
            env.disk().remove_dir_all(Path::new(DIR)).await.unwrap();
            let log = corrupt_log(&env, part).await;
            assert_eq!(log.log.lock().unverified_segment(), Some(Offset(0)));
            // The first batch is verified once the next one is consistent with it.
            let found = ottla_storage::scrub_segment(&log.log, Offset(0), u64::MAX).await;
            assert!(matches!(found, Err(ReadError::Corrupt { .. })), "{found:?}");

            let no_replica = |_| async { Err("there is no other replica".to_owned()) };
            let failed = ottla_storage::repair_segment(&log.log, Offset(4), Keep, no_replica).await;
            assert!(matches!(failed, Err(RepairError::NoCopy { .. })), "{failed:?}");
            assert!(matches!(read(&log, 4).await, Err(ReadError::Corrupt { .. })));

            let batch_bytes = whole.len() / 4;
            let copy = |offset: Offset| {
                let rest = whole.slice(offset.0 as usize / 3 * batch_bytes..);
                async move { Ok(rest) }
            };
            assert!(ottla_storage::repair_segment(&log.log, Offset(4), Keep, copy).await.unwrap());
            assert_eq!(log.bases(), [0, 12]);
            assert_eq!(log.log.lock().unverified_segment(), None);
            for offset in [0, 3, 4, 9] {
                assert_eq!(read(&log, offset).await.unwrap(), Some(Offset(offset / 3 * 3)));
            }
            assert_eq!(contents(&env, LOG).await, whole);
            assert!(
                !ottla_storage::repair_segment(&log.log, Offset(4), Keep, copy).await.unwrap(),
                "nothing is left to repair"
            );
            assert_eq!(log.append(&[7]).await.first_offset, Offset(12));
        });
    }
}

/// The records after the corrupt batch are compacted away on the other replica. Recovery must not treat the resulting gap
/// as the end of the log.
#[test]
fn recovery_keeps_the_segments_after_a_repaired_one() {
    simulate(|env| async move {
        let log = corrupt_log(&env, CorruptPart::Records).await;
        let from_replica = |_| async {
            let mut batch = BatchBuilder::new().base_offset(Offset(12));
            batch.push(TimestampMs(1), Some(b"key"), None, &[]);
            Ok(batch.build())
        };
        assert!(ottla_storage::repair_segment(&log.log, Offset(4), Keep, from_replica).await.unwrap());
        log.append(&[7]).await;
        log.close().await;

        let log = open(&env, &config(), START, After::Crash).await;
        assert_eq!(log.log.lock().log_end_offset(), Offset(13));
    });
}

/// As above, with another epoch starting in the gap. One batch for the whole gap would have the epoch of its first
/// offset, and a follower that copied it would have to truncate committed records.
#[test]
fn the_last_batch_of_a_repaired_segment_is_within_one_epoch() {
    simulate(|env| async move {
        let log = corrupt_log(&env, CorruptPart::Records).await;
        let mut batch = BatchBuilder::new().base_offset(Offset(12)).leader_epoch(LeaderEpoch(9));
        batch.push(TimestampMs(1), Some(b"key"), None, &[]);
        ottla_storage::append_as_follower(&log.log, &batch.build(), &LeaderEpochs::default(), || true)
            .await
            .unwrap();
        let from_replica = |_| async {
            let mut batch = BatchBuilder::new().base_offset(Offset(13));
            batch.push(TimestampMs(1), Some(b"key"), None, &[]);
            Ok(batch.build())
        };
        assert!(ottla_storage::repair_segment(&log.log, Offset(4), Keep, from_replica).await.unwrap());
        let repaired = contents(&env, LOG).await;
        let epochs = log.log.lock().leader_epochs().clone();
        let last = Batches::new(&repaired).last().unwrap().unwrap().header;
        assert_eq!(last.next_offset(), Offset(13));
        for offset in [last.base_offset, last.last_offset()] {
            assert_eq!(epochs.epoch_at(offset), Some(last.leader_epoch), "at {offset}");
        }
    });
}

/// The CRC does not cover the base offset.
#[test]
fn a_changed_base_offset_is_corruption() {
    for offset in [2i64, 5, 100] {
        simulate(|env| async move {
            let log = open(&env, &config(), START, After::Crash).await;
            for _ in 0..3 {
                log.append(&[1, 2, 3]).await;
            }
            let checkpoint = log.close().await;
            let position = contents(&env, LOG).await.len() as u64 / 3;
            overwrite(&env, LOG, position, &offset.to_be_bytes());

            let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
            for requested in [3, 4, 5] {
                let found = read(&log, requested).await;
                assert!(
                    matches!(found, Err(ReadError::Corrupt { .. })),
                    "{requested} of {offset}: {found:?}"
                );
            }
        });
    }
}

/// A byte of a batch that is overwritten.
#[derive(Clone, Copy, Debug)]
struct Change {
    batch: u64,
    position: u64,
    value: u8,
}

/// Recovers six flushed batches of three records, one of which has a changed byte.
async fn recovered_with(env: &SimEnv, Change { batch, position, value }: Change) -> TestLog {
    let log = open(env, &config(), START, After::Crash).await;
    for _ in 0..6 {
        log.append(&[1, 2, 3]).await;
    }
    let checkpoint = log.close().await;
    let batch_bytes = contents(env, LOG).await.len() as u64 / 6;

    overwrite(env, LOG, batch * batch_bytes + position, &[value]);
    open(env, &config(), checkpoint, After::Crash).await
}

/// If recovery trusted the header, the log would end within one of the leader's batches, and the replica could neither
/// follow nor be repaired.
#[test]
fn recovery_does_not_take_the_log_end_from_a_corrupt_header() {
    for change in [
        Change { batch: 1, position: LAST_OFFSET_DELTA_LOW_BYTE, value: 6 },
        // Reaches exactly to the recovery point.
        Change { batch: 1, position: LAST_OFFSET_DELTA_LOW_BYTE, value: 14 },
        Change { batch: 5, position: LAST_OFFSET_DELTA_LOW_BYTE, value: 0 },
        Change { batch: 1, position: OFFSET_LOW_BYTE, value: 7 },
        Change { batch: 1, position: OFFSET_LOW_BYTE, value: 67 },
        Change { batch: 2, position: OFFSET_LOW_BYTE, value: 2 },
    ] {
        simulate(|env| async move {
            let log = recovered_with(&env, change).await;
            let end = Offset(18);
            assert_eq!(log.log.lock().log_end_offset(), end, "{change:?}");
            assert_eq!(log.append(&[7]).await.first_offset, end);
            assert_eq!(read(&log, 0).await.unwrap(), Some(Offset(0)));
            assert_eq!(read(&log, end.0).await.unwrap(), Some(end));
        });
    }
}

/// Also if the checkpoint predates a truncation, and so is beyond the log end offset. Another replica has the records.
#[test]
fn recovery_keeps_a_last_flushed_batch_with_corrupt_records() {
    simulate(|env| async move {
        let log = recovered_with(&env, Change { batch: 5, position: FIRST_RECORD_BYTE, value: 0xff }).await;
        assert_eq!(log.log.lock().log_end_offset(), Offset(18));
        let checkpoint = LogCheckpoint { recovery_point: Offset(30), ..log.close().await };
        let log = open(&env, &config(), checkpoint, After::Crash).await;
        assert_eq!(log.log.lock().log_end_offset(), Offset(18));
    });
}

/// Compaction left the gap, and a power loss zeroed the sector with the next batch's base offset.
#[test]
fn recovery_keeps_a_batch_after_a_gap_when_the_next_base_offset_is_corrupt() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        for offset in [10, 11] {
            let mut batch = BatchBuilder::new().base_offset(Offset(offset)).leader_epoch(LeaderEpoch(1));
            batch.push(TimestampMs(1), Some(b"key"), None, &[]);
            let epochs = LeaderEpochs::default();
            ottla_storage::append_as_follower(&log.log, &batch.build(), &epochs, || true).await.unwrap();
        }
        log.close().await;
        overwrite(&env, LOG, contents(&env, LOG).await.len() as u64 / 2, &[0; 8]);

        let log = open(&env, &config(), START, After::Crash).await;
        assert_eq!(log.log.lock().log_end_offset(), Offset(11));
    });
}

#[test]
fn a_checkpoint_at_the_largest_offset_fails_appends_and_no_assertion() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[1]).await;
        let checkpoint = LogCheckpoint { log_start_offset: Offset(i64::MAX), ..log.close().await };
        let log = open(&env, &config(), checkpoint, After::Crash).await;

        let mut builder = BatchBuilder::new();
        builder.push(TimestampMs(5), None, Some(b"one too many"), &[]);
        let batch = ProducedBatch::validate(&builder.build(), 9, &config(), TimestampMs(5)).unwrap();
        let append = ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(4))).await;

        assert!(matches!(append, Err(ottla_storage::AppendError::OutOfOffsets { .. })), "{append:?}");
    });
}
