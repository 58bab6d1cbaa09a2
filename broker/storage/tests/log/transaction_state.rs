//! A `read_committed` consumer gets what the log says, whatever has happened to the files that are derived from it.

use ottla_storage::{CleanerConfig, CleanupPolicy, ProducerState, Unrecoverable};
use records::ControlRecordType::{Abort, Commit};
use records::{Batches, ControlRecordType};
use sim_world::{Host, Rng};

use super::*;
use crate::batch_layout::*;
use crate::consumer::read_committed;
use crate::repair::on_host;

const SEGMENT: &str = "00000000000000000000.log";
const TRANSACTION_INDEX: &str = "00000000000000000000.txnindex";
/// The size of an entry of the transaction index.
const ENTRY_BYTES: u64 = 34;

/// What a `read_committed` consumer gets.
#[derive(Debug, PartialEq)]
struct Consumed {
    offsets: Vec<i64>,
    /// Whether the last stable offset is the log's end.
    is_stable: bool,
}

/// The records at `offsets`, with no transaction left open.
fn stable(offsets: Vec<i64>) -> Consumed {
    Consumed { offsets, is_stable: true }
}

impl TestLog {
    /// Appends a transaction of one record.
    async fn transact(&self, producer: i64, outcome: ControlRecordType) {
        self.append_in_transaction(producer, 0).await;
        self.end_transaction(producer, outcome).await;
    }

    /// Commits everything, and reads it.
    async fn consume(&self) -> Result<Consumed, ReadError> {
        let end = self.log.lock().log_end_offset();
        self.log.lock().update_high_watermark(end);
        let offsets = read_committed(&self.log).await?.iter().map(|record| record.offset.0).collect();
        Ok(Consumed { offsets, is_stable: self.log.lock().last_stable_offset() == end })
    }

    async fn repair(&self, base: i64, replica: Option<&Bytes>) {
        let copy = |offset: Offset| {
            let batches = replica.into_iter().flat_map(|bytes| Batches::new(bytes).flatten());
            let first = batches.into_iter().find(|batch| batch.header.last_offset() >= offset);
            let copied = first.zip(replica).map(|(first, bytes)| bytes.slice(first.position..));
            std::future::ready(copied.ok_or_else(|| "there is no other replica".to_owned()))
        };
        ottla_storage::repair_segment(&self.log, Offset(base), Unrecoverable::SetAside, copy).await.unwrap();
        assert!(self.log.lock().corrupt_segments().is_empty());
    }

    async fn scrub(&self) {
        let mut from = Offset(0);
        loop {
            let Some((base, _)) = self.log.lock().underived_segment_from(from) else { return };
            ottla_storage::scrub_transactions(&self.log, base).await.unwrap();
            from = base.plus(1);
        }
    }
}

fn path(name: &str) -> PathBuf {
    Path::new(DIR).join(name)
}

async fn remove(env: &SimEnv, suffixes: &[&str]) {
    for name in names(env).await.iter().filter(|name| suffixes.iter().any(|suffix| name.ends_with(suffix))) {
        env.disk().remove_file(&path(name)).await.unwrap();
    }
}

/// The bytes of the batches at `offsets` of the first segment, where each batch has one record.
fn byte_range(segment: &Bytes, offsets: std::ops::Range<i64>) -> std::ops::Range<u64> {
    let mut positions =
        Batches::new(segment).flatten().map(|batch| (batch.header.base_offset.0, batch.position));
    let mut position_at = |offset| {
        positions.find(|(base, _)| *base >= offset).map_or(segment.len(), |(_, position)| position) as u64
    };
    position_at(offsets.start)..position_at(offsets.end)
}

fn zero(env: &SimEnv, bytes: std::ops::Range<u64>) {
    overwrite(env, SEGMENT, bytes.start, &vec![0; (bytes.end - bytes.start) as usize]);
}

/// Three segments. Producer 8 aborts across two of them.
async fn three_segments(env: &SimEnv) -> (TestLog, Consumed) {
    let log = open(env, &config(), START, After::Crash).await;
    log.transact(7, Abort).await;
    log.append_in_transaction(8, 0).await;
    log.transact(7, Commit).await;
    log.roll();
    log.end_transaction(8, Abort).await;
    log.transact(8, Commit).await;
    log.roll();
    log.transact(7, Abort).await;
    log.append(&[1]).await;
    (log, stable(vec![3, 6, 10]))
}

#[test]
fn deleted_files_are_derived_again() {
    for suffixes in
        [&["index"][..], &["txnindex"], &["txnindex", "snapshot"], &["index", "snapshot", "checkpoint"]]
    {
        for after in After::BOTH {
            simulate(|env| async move {
                let (log, expected) = three_segments(&env).await;
                let checkpoint = log.close().await;
                let indexes = async || {
                    let mut all = all_contents(&env).await;
                    all.retain(|(name, _)| name.ends_with(".txnindex"));
                    all
                };
                let before = indexes().await;

                remove(&env, suffixes).await;
                let log = open(&env, &config(), checkpoint, after).await;
                assert!(suffixes[0] != "index" || indexes().await == before, "for Kafka, without a read");
                assert_eq!(log.consume().await.unwrap(), expected, "{suffixes:?}");
                assert_eq!(indexes().await, before, "{suffixes:?}");
            });
        }
    }
}

#[test]
fn no_flipped_bit_of_a_transaction_index_changes_a_read() {
    for (byte, is_running) in (0..ENTRY_BYTES).flat_map(|byte| [(byte, true), (byte, false)]) {
        on_host(|host, env| async move {
            let (mut log, expected) = three_segments(&env).await;
            let before = contents(&env, TRANSACTION_INDEX).await;
            host.flip_bits(&path(TRANSACTION_INDEX), byte, 1 << (byte % 3));
            if !is_running {
                log = open(&env, &config(), log.close().await, After::CleanShutdown).await;
            }
            assert_eq!(log.consume().await.unwrap(), expected, "byte {byte}");
            assert_eq!(contents(&env, TRANSACTION_INDEX).await, before, "byte {byte}");
        });
    }
}

#[test]
fn only_reads_of_older_transactional_batches_derive_an_index() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[1]).await;
        log.roll();
        log.transact(7, Abort).await;
        let log = open(&env, &config(), log.close().await, After::CleanShutdown).await;
        log.transact(7, Abort).await;
        log.log.lock().update_high_watermark(Offset(5));
        let is_derived = || log.log.lock().underived_segment_from(Offset(0)).is_none();

        assert_eq!(log.aborted(0).await.len(), 0);
        assert!(!is_derived(), "the first segment has no transactions");

        assert_eq!(log.aborted(3).await.len(), 1);
        assert!(!is_derived(), "this process wrote the second transaction");

        assert_eq!(log.aborted(1).await.len(), 2);
        assert!(is_derived());
    });
}

/// An earlier release could derive a snapshot from corrupt batches.
#[test]
fn a_snapshot_with_a_wrong_open_transaction_is_corrected() {
    // Producer 9 has no batch, and the marker of producer 7 is at offset 4. A snapshot that knows the producer's last
    // offset is only found wrong by the scrub.
    for (producer, needs_scrub) in [(9, false), (7, false), (7, true)] {
        simulate(|env| async move {
            let (log, expected) = three_segments(&env).await;
            let checkpoint = log.close().await;

            let mut wrong = ProducerState::default();
            let mut batch = BatchBuilder::new().base_offset(Offset(3)).transactional(true);
            batch = batch.producer(ProducerId(producer), ProducerEpoch(0), 0);
            batch.push(TimestampMs(1_000), None, None, &[]);
            wrong.apply(&records::BatchHeader::parse(&batch.build()).unwrap(), &[]);
            if needs_scrub {
                let mut batch = BatchBuilder::new().base_offset(Offset(10));
                batch = batch.producer(ProducerId(producer), ProducerEpoch(0), 1);
                batch.push(TimestampMs(1_000), None, None, &[]);
                wrong.apply(&records::BatchHeader::parse(&batch.build()).unwrap(), &[]);
            }

            remove(&env, &["snapshot"]).await;
            for offset in [5, 8, 11] {
                overwrite(&env, &format!("{offset:020}.snapshot"), 0, &wrong.to_snapshot());
            }
            let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
            if needs_scrub {
                log.scrub().await;
            }
            assert_eq!(log.log.lock().last_stable_offset(), Offset(11));
            assert_eq!(log.consume().await.unwrap(), expected);
            let log = open(&env, &config(), log.close().await, After::CleanShutdown).await;
            assert_eq!(log.consume().await.unwrap(), expected);
        });
    }
}

#[test]
fn recovery_and_repair_ignore_a_flipped_bit_of_a_flushed_batch() {
    let data_bytes = [ATTRIBUTES_LOW_BYTE, PRODUCER_ID_LOW_BYTE - 1, RECORD_KEY_BYTE];
    let marker_bytes = [&data_bytes[..], &[MARKER_TYPE_BYTE, MARKER_VALUE_BYTE]].concat();
    let is_marker = |batch: i64| batch % 2 == 1;
    let cases = (0..4).flat_map(|batch| {
        let bytes = if is_marker(batch) { &marker_bytes[..] } else { &data_bytes[..] };
        bytes.iter().map(move |byte| (batch, *byte))
    });

    for (batch, byte) in cases {
        on_host(|host, env| async move {
            let log = open(&env, &config(), START, After::Crash).await;
            log.transact(7, Abort).await;
            log.transact(7, Commit).await;
            log.append(&[1]).await;
            let checkpoint = log.close().await;
            let whole = contents(&env, SEGMENT).await;

            // In the attributes, the bit that marks a batch as transactional.
            let mask = if byte == ATTRIBUTES_LOW_BYTE { 0x10 } else { 1 };
            host.flip_bits(&path(SEGMENT), byte_range(&whole, batch..batch + 1).start + byte, mask);

            let log = open(&env, &config(), checkpoint, After::Crash).await;
            // The CRC identifies the changed byte of a marker.
            let replica = if is_marker(batch) { None } else { Some(&whole) };
            log.repair(0, replica).await;
            assert_eq!(contents(&env, SEGMENT).await, whole, "batch {batch}, byte {byte}");
            assert_eq!(log.consume().await.unwrap(), stable(vec![2, 4]), "batch {batch}, byte {byte}");
        });
    }
}

#[test]
fn a_lost_marker_leaves_its_outcome_in_the_log() {
    for (first, second) in [(Abort, Commit), (Commit, Abort), (Commit, Commit), (Abort, Abort)] {
        for marker in [1, 3] {
            for after in After::BOTH {
                for has_indexes in [true, false] {
                    let case = LostMarkerCase { first, second, marker, after, has_indexes };
                    simulate(|env| lose_marker_and_repair(env, case));
                }
            }
        }
    }
}

/// Two transactions of one record each, with the outcomes `first` and `second`, lose the marker at the offset `marker`.
#[derive(Clone, Copy, Debug)]
struct LostMarkerCase {
    first: ControlRecordType,
    second: ControlRecordType,
    marker: i64,
    after: After,
    has_indexes: bool,
}

async fn lose_marker_and_repair(env: SimEnv, case: LostMarkerCase) {
    let LostMarkerCase { first, second, marker, after, has_indexes } = case;
    let log = open(&env, &config(), START, After::Crash).await;
    log.transact(7, first).await;
    log.transact(7, second).await;
    let checkpoint = log.close().await;

    let whole = contents(&env, SEGMENT).await;
    zero(&env, byte_range(&whole, marker..marker + 1));
    if !has_indexes {
        remove(&env, &["index"]).await;
    }
    let log = open(&env, &config(), checkpoint, after).await;
    log.repair(0, None).await;

    // Without the indexes, the outcome of the lost marker is unknown, and counts as an abort.
    let is_read = |(offset, outcome)| outcome == Commit && (has_indexes || offset + 1 != marker);
    let read = [(0, first), (2, second)].into_iter().filter(|transaction| is_read(*transaction));
    let expected = stable(read.map(|(offset, _)| offset).collect());
    assert_eq!(log.consume().await.unwrap(), expected, "{case:?}");

    let checkpoint = log.close().await;
    remove(&env, &["index", "snapshot", "damaged"]).await;
    let log = open(&env, &config(), checkpoint, After::Crash).await;
    assert_eq!(log.consume().await.unwrap(), expected, "from the log alone: {case:?}");
}

/// An earlier release left only a gap.
#[test]
fn a_marker_that_was_set_aside_without_its_outcome_is_written_again() {
    let cases = [1, 3, 7].into_iter().flat_map(|marker| After::BOTH.map(|after| (marker, after)));
    for (marker, after) in cases {
        simulate(|env| async move {
            let log = open(&env, &config(), START, After::Crash).await;
            for outcome in [Abort, Commit, Abort, Commit] {
                log.transact(7, outcome).await;
            }
            log.append(&[1]).await;
            log.roll();
            let checkpoint = log.close().await;

            let whole = contents(&env, SEGMENT).await;
            let lost = byte_range(&whole, marker..marker + 1);
            remove(&env, &[SEGMENT]).await;
            overwrite(
                &env,
                SEGMENT,
                0,
                &[&whole[..lost.start as usize], &whole[lost.end as usize..]].concat(),
            );
            let log = open(&env, &config(), checkpoint, after).await;
            assert!(matches!(log.consume().await, Err(ReadError::Corrupt { segment: Offset(0), .. })));
            log.repair(0, None).await;
            assert_eq!(log.consume().await.unwrap(), stable(vec![2, 6, 8]), "marker {marker}");
        });
    }
}

#[test]
fn a_snapshot_does_not_revive_a_transaction_whose_marker_was_compacted_away() {
    for (is_open, has_cleaner_checkpoint) in [(true, true), (true, false), (false, true), (false, false)] {
        simulate(|env| async move {
            let cleanup_policy = CleanupPolicy { compact: true, delete: false };
            // Segments are too large to be merged.
            let config = LogConfig { cleanup_policy, delete_retention_ms: 0, segment_bytes: 300, ..config() };
            let log = open(&env, &config, START, After::Crash).await;
            log.append_in_transaction(7, 0).await;
            log.append(&[1]).await;
            log.end_transaction(7, Commit).await;
            log.append(&[1]).await;
            log.log.lock().remove_expired_producers(TimestampMs(i64::MAX));
            let at_marker = contents(&env, "00000000000000000002.snapshot").await;

            for _ in 0..2 {
                log.append(&[1]).await;
                log.roll();
                assert!(
                    ottla_storage::clean(&env, &log.log, &CleanerConfig::default(), Offset(i64::MAX))
                        .await
                        .unwrap()
                );
            }

            let mut checkpoint = LogCheckpoint { recovery_point: Offset(1), ..log.log.lock().checkpoint() };
            if is_open {
                log.append_in_transaction(7, 0).await;
            }
            drop(log);
            if !has_cleaner_checkpoint {
                checkpoint.first_dirty_offset = Offset(0);
            }
            overwrite(&env, "00000000000000000000.snapshot", 0, &at_marker);

            let log = open(&env, &config, checkpoint, After::Crash).await;
            assert_eq!(log.consume().await.unwrap(), Consumed { offsets: vec![5], is_stable: !is_open });
            assert_eq!(log.log.lock().last_stable_offset(), Offset(6));
            log.end_transaction(7, Abort).await;
            assert_eq!(log.consume().await.unwrap(), stable(vec![5]));
        });
    }
}

/// Three producers interleave their transactions, and any range of the flushed bytes is overwritten.
#[test]
fn no_corruption_exposes_an_aborted_record() {
    for seed in 0..std::env::var("OTTLA_SEED_COUNT").map_or(600, |count| count.parse().unwrap()) {
        on_host(|host, env| corrupt_and_repair(host, env, seed));
    }
}

async fn corrupt_and_repair(host: Host, env: SimEnv, seed: u64) {
    let mut rng = Rng::new(seed);
    let log = open(&env, &config(), START, After::Crash).await;
    let mut is_open = [false; 3];
    let roll_at = rng.range(10..40) as i64;
    for offset in 0..30 {
        let producer = rng.below(3) as usize;
        is_open[producer] = !is_open[producer] || rng.one_in(2);
        if is_open[producer] {
            log.append_in_transaction(producer as i64, 0).await
        } else {
            log.end_transaction(producer as i64, *rng.choose(&[Abort, Commit])).await
        }
        if offset == roll_at {
            log.roll();
        }
    }
    for producer in 0..3 {
        log.end_transaction(producer, *rng.choose(&[Abort, Commit])).await;
    }
    let committed = log.consume().await.unwrap().offsets;
    ottla_storage::flush_all(&log.log).await.unwrap();

    let is_shut_down = rng.one_in(2);
    let has_replica = rng.one_in(2);
    let checkpoint = if is_shut_down { log.close().await } else { log.log.lock().checkpoint() };
    let whole = contents(&env, SEGMENT).await;
    let start = rng.below(whole.len() as u64);
    let corrupt = start..(start + (1 << rng.below(10))).min(whole.len() as u64);
    corrupt.clone().for_each(|position| host.flip_bits(&path(SEGMENT), position, 1 + rng.below(255) as u8));

    let after = if is_shut_down && rng.one_in(2) { After::CleanShutdown } else { After::Crash };
    let log = open(&env, &config(), checkpoint, after).await;
    if rng.one_in(2) {
        assert!(matches!(log.consume().await, Err(ReadError::Corrupt { .. })), "seed {seed}");
    }
    log.repair(0, has_replica.then_some(&whole)).await;

    let Consumed { offsets: read, is_stable } = log.consume().await.unwrap();
    assert!(
        is_stable && read.iter().all(|offset| committed.contains(offset)),
        "seed {seed}: {read:?} of {committed:?}"
    );

    let repaired = contents(&env, SEGMENT).await;
    let is_kept = |offset: &&i64| {
        let mut batches = Batches::new(&repaired).flatten().map(|batch| batch.header);
        **offset > roll_at
            || batches.any(|header| header.base_offset.0 == **offset && header.base_sequence == 0)
    };
    // Without a later snapshot, a producer's last commit cannot be told from a transaction that is still open.
    if has_replica || is_shut_down || roll_at < 30 {
        assert_eq!(read, committed.iter().filter(is_kept).copied().collect::<Vec<_>>(), "seed {seed}");
    }
    assert!(!has_replica || repaired == whole, "seed {seed}");
}

/// A flush writes the transaction index, which a derivation may be reading at that time.
#[test]
fn a_derivation_keeps_the_aborts_that_are_appended_meanwhile() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.transact(7, Abort).await;
        let log = open(&env, &config(), log.close().await, After::CleanShutdown).await;
        let write = async {
            for _ in 0..20 {
                log.transact(7, Abort).await;
                ottla_storage::flush_all(&log.log).await.unwrap();
            }
        };
        let (derived, ()) = futures::join!(ottla_storage::scrub_transactions(&log.log, Offset(0)), write);
        derived.unwrap();
        assert_eq!(log.log.lock().underived_segment_from(Offset(0)), None);
        assert_eq!(log.consume().await.unwrap(), stable(vec![]));
        assert_eq!(contents(&env, TRANSACTION_INDEX).await.len(), 21 * ENTRY_BYTES as usize);
    });
}

#[test]
fn restored_log_files_are_not_truncated_at_a_corrupt_batch() {
    on_host(|host, env| async move {
        let (log, expected) = three_segments(&env).await;
        log.close().await;
        remove(&env, &["index", "snapshot", "checkpoint"]).await;
        host.flip_bits(
            &path(SEGMENT),
            byte_range(&contents(&env, SEGMENT).await, 1..2).start + MARKER_TYPE_BYTE,
            1,
        );

        let log = open(&env, &config(), START, After::CleanShutdown).await;
        log.repair(0, None).await;
        assert_eq!(log.consume().await.unwrap(), expected);
    });
}

#[test]
fn recovery_does_not_truncate_what_the_cleaner_has_flushed() {
    on_host(|host, env| async move {
        let (log, expected) = three_segments(&env).await;
        ottla_storage::flush_all(&log.log).await.unwrap();
        host.flip_bits(
            &path(SEGMENT),
            byte_range(&contents(&env, SEGMENT).await, 4..5).start + MARKER_TYPE_BYTE,
            1,
        );
        let log =
            open(&env, &config(), LogCheckpoint { first_dirty_offset: Offset(8), ..START }, After::Crash)
                .await;
        log.repair(0, None).await;
        assert_eq!(log.consume().await.unwrap(), expected);
    });
}

#[test]
fn without_snapshots_the_next_index_shows_that_a_lost_marker_committed() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.transact(7, Commit).await;
        log.append_in_transaction(7, 0).await;
        log.roll();
        log.end_transaction(7, Abort).await;
        let checkpoint = log.close().await;
        let whole = contents(&env, SEGMENT).await;
        zero(&env, byte_range(&whole, 1..2));
        remove(&env, &["snapshot"]).await;
        let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
        log.repair(0, None).await;
        assert_eq!(log.consume().await.unwrap(), stable(vec![0]));
    });
}
