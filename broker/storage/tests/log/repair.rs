//! Flushed records that change or become unreadable: no offset is reused, and a repair restores the bytes.

use ottla_storage::{RepairError, Unrecoverable};
use records::Batches;
use sim_world::Host;

use super::*;
use crate::batch_layout::*;

const BATCH_COUNT: u64 = 6;
const END: Offset = Offset(18);

/// One or more bytes of most header fields, and one of the records.
const SAMPLED_BYTES: [u64; 18] = [
    OFFSET_HIGH_BYTE,
    OFFSET_LOW_BYTE - 3,
    OFFSET_LOW_BYTE - 1,
    OFFSET_LOW_BYTE,
    LENGTH_HIGH_BYTE,
    LENGTH_LOW_BYTE - 1,
    LENGTH_LOW_BYTE,
    LEADER_EPOCH_HIGH_BYTE,
    LEADER_EPOCH_LOW_BYTE,
    MAGIC_BYTE,
    CRC_BYTE,
    ATTRIBUTES_LOW_BYTE,
    LAST_OFFSET_DELTA_HIGH_BYTE,
    LAST_OFFSET_DELTA_LOW_BYTE,
    MAX_TIMESTAMP_LOW_BYTE,
    PRODUCER_ID_LOW_BYTE,
    RECORD_COUNT_LOW_BYTE,
    RECORD_VALUE_BYTE,
];

/// The bits of `mask` flip in one byte of a batch.
#[derive(Clone, Copy)]
struct Flip {
    batch: u64,
    byte: u64,
    mask: u8,
}

pub(super) fn on_host<F: Future<Output = ()>>(test: impl FnOnce(Host, SimEnv) -> F) {
    let world = World::new(1);
    let host = world.host("node");
    world.block_on(test(host.clone(), host.boot()));
}

fn path(suffix: &str) -> PathBuf {
    Path::new(DIR).join(format!("00000000000000000000.{suffix}"))
}

/// A log with six flushed batches of three records, and the contents of its first segment.
async fn written(env: &SimEnv, config: &LogConfig) -> (TestLog, Bytes) {
    let log = open(env, config, START, After::Crash).await;
    for batch in 0..BATCH_COUNT as i64 {
        log.append(&[batch * 10 + 1, batch * 10 + 2, batch * 10 + 3]).await;
    }
    ottla_storage::flush_all(&log.log).await.unwrap();
    (log, env.disk().read(&path("log")).await.unwrap())
}

fn batch_position(whole: &Bytes, batch: u64) -> u64 {
    whole.len() as u64 / BATCH_COUNT * batch
}

async fn from_replica(log: &TestLog, whole: &Bytes) -> Result<bool, RepairError> {
    let copy = |offset: Offset| {
        std::future::ready(Ok(whole.slice(batch_position(whole, offset.0 as u64 / 3) as usize..)))
    };
    ottla_storage::repair_segment(&log.log, Offset(0), Unrecoverable::Keep, copy).await
}

async fn without_replica(log: &TestLog, unrecoverable: Unrecoverable) -> Result<bool, RepairError> {
    let copy = |_| std::future::ready(Err("there is no other replica".to_owned()));
    ottla_storage::repair_segment(&log.log, Offset(0), unrecoverable, copy).await
}

async fn read_all(log: &TestLog, offset: i64) -> Result<u64, ReadError> {
    let request =
        ReadRequest { offset: Offset(offset), bytes_max: 1 << 20, upper_bound: END, at_least_one: true };
    ottla_storage::read(&log.log, &request).await.map(|slice| slice.size_bytes)
}

async fn base_offsets(env: &SimEnv) -> Vec<i64> {
    let bytes = env.disk().read(&path("log")).await.unwrap();
    Batches::new(&bytes).map(|batch| batch.unwrap().header.base_offset.0).collect()
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Restart {
    Clean,
    CleanWithoutSnapshot,
    Crash,
    CrashAfterRoll,
    /// With `flush.messages=1`.
    CrashBeforeCheckpoint,
}

impl Restart {
    fn after(self) -> After {
        match self {
            Restart::Clean | Restart::CleanWithoutSnapshot => After::CleanShutdown,
            Restart::Crash | Restart::CrashAfterRoll | Restart::CrashBeforeCheckpoint => After::Crash,
        }
    }
}

#[test]
fn a_flipped_header_bit_loses_nothing() {
    use Restart::*;
    for restart in [Clean, CleanWithoutSnapshot, Crash, CrashAfterRoll, CrashBeforeCheckpoint] {
        for byte in SAMPLED_BYTES {
            for flip in [
                Flip { batch: 0, byte, mask: 0x80 },
                Flip { batch: 2, byte, mask: 0x01 },
                Flip { batch: 2, byte, mask: 0x04 },
                Flip { batch: 5, byte, mask: 0x01 },
                Flip { batch: 5, byte, mask: 0x10 },
            ] {
                on_host(|host, env| flip_and_repair(host, env, restart, flip));
            }
        }
    }
}

async fn flip_and_repair(host: Host, env: SimEnv, restart: Restart, Flip { batch, byte, mask }: Flip) {
    let case = format!("{restart:?}, batch {batch}, byte {byte}, mask {mask:#x}");
    let flush_messages = if restart == Restart::CrashBeforeCheckpoint { 1 } else { i64::MAX };
    let config = LogConfig { flush_messages, ..config() };
    let (log, whole) = written(&env, &config).await;
    let checkpoint = match restart {
        Restart::Clean | Restart::CleanWithoutSnapshot => log.close().await,
        Restart::CrashBeforeCheckpoint => START,
        Restart::Crash => log.log.lock().checkpoint(),
        Restart::CrashAfterRoll => {
            log.roll();
            log.append(&[100]).await;
            log.log.lock().checkpoint()
        }
    };

    if restart == Restart::CleanWithoutSnapshot {
        env.disk().remove_file(&Path::new(DIR).join("00000000000000000018.snapshot")).await.unwrap();
    }
    host.flip_bits(&path("log"), batch_position(&whole, batch) + byte, mask);

    let log = open(&env, &config, checkpoint, restart.after()).await;
    let end = END.plus(i64::from(restart == Restart::CrashAfterRoll));
    assert_eq!(log.log.lock().log_end_offset(), end, "{case}");
    assert_eq!(log.log.lock().leader_epochs().entries(), [(LeaderEpoch(4), Offset(0))], "{case}");
    let read = read_all(&log, 0).await;
    assert!(matches!(read, Err(ReadError::Corrupt { .. })), "{case}: {read:?}");

    let repaired = without_replica(&log, Unrecoverable::Keep).await;
    if byte >= UNPROTECTED_BYTES {
        let lost = Offset(batch as i64 * 3)..Offset(batch as i64 * 3 + 3);
        assert!(
            matches!(&repaired, Err(RepairError::NoCopy { offsets, .. }) if *offsets == lost),
            "{case}: {repaired:?}"
        );
        assert!(from_replica(&log, &whole).await.unwrap(), "{case}");
    } else {
        assert!(matches!(repaired, Ok(true)), "{case}: {repaired:?}");
    }

    assert!(host.file_contents(&path("log")).unwrap() == whole, "{case}");
    assert!(log.log.lock().corrupt_segments().is_empty(), "{case}");
    assert_eq!(log.append(&[200]).await.first_offset, end, "{case}");
}

#[test]
fn a_torn_tail_is_truncated_and_corruption_before_it_is_not() {
    for batch in [1, 5] {
        on_host(|host, env| async move {
            let (log, whole) = written(&env, &config()).await;
            let checkpoint = log.log.lock().checkpoint();
            log.append(&[100]).await;
            log.append(&[101]).await;

            host.flip_bits(&path("log"), batch_position(&whole, batch) + LENGTH_LOW_BYTE, 1);
            let size_bytes = host.file_contents(&path("log")).unwrap().len() as u64;
            env.disk().open(&path("log"), OpenMode::Write).unwrap().set_size(size_bytes - 5).unwrap();
            let log = open(&env, &config(), checkpoint, After::Crash).await;
            assert_eq!(log.log.lock().log_end_offset(), END.plus(1));
            assert!(without_replica(&log, Unrecoverable::Keep).await.unwrap());
            assert_eq!(base_offsets(&env).await, [0, 3, 6, 9, 12, 15, 18]);
        });
    }
}

#[test]
fn accepting_the_loss_sets_only_the_corrupt_batch_aside() {
    on_host(|host, env| async move {
        let (log, whole) = written(&env, &config()).await;
        let checkpoint = log.log.lock().checkpoint();
        let start = batch_position(&whole, 1);
        let end = batch_position(&whole, 2);
        host.flip_bits(&path("log"), start + LENGTH_LOW_BYTE, 1);
        host.flip_bits(&path("log"), start + CRC_BYTE, 1);
        let corrupt = host.file_contents(&path("log")).unwrap();
        let log = open(&env, &config(), checkpoint, After::Crash).await;
        assert_eq!(
            read_all(&log, 6).await.unwrap(),
            batch_position(&whole, 4),
            "the later batches are readable"
        );

        let log = open(&env, &config(), log.close().await, After::CleanShutdown).await;
        assert_eq!(*log.log.lock().corrupt_segments(), [Offset(0)].into(), "a restart does not forget it");
        assert!(without_replica(&log, Unrecoverable::SetAside).await.unwrap());
        assert_eq!(base_offsets(&env).await, [0, 6, 9, 12, 15]);
        let saved = contents(&env, "00000000000000000003.damaged").await;
        assert_eq!(saved, corrupt[start as usize..end as usize]);
        let log = open(&env, &config(), log.close().await, After::Crash).await;
        assert!(log.log.lock().corrupt_segments().is_empty());
        assert_eq!(log.append(&[100]).await.first_offset, END);
    });
}

#[test]
fn a_repair_restores_the_producer_of_a_corrupt_batch() {
    on_host(|host, env| async move {
        let produce = async |log: &TestLog, id| {
            let mut builder = BatchBuilder::new().producer(ProducerId(id), ProducerEpoch(0), 0);
            builder.push(env.wall_clock(), None, Some(b"value"), &[]);
            let batch = ProducedBatch::validate(&builder.build(), 9, &log.config, env.wall_clock()).unwrap();
            ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(4))).await.unwrap()
        };

        let log = open(&env, &config(), START, After::Crash).await;
        produce(&log, 1).await;
        produce(&log, 2).await;
        let checkpoint = log.close().await;
        host.flip_bits(&path("log"), LENGTH_LOW_BYTE, 1);

        let log = open(&env, &config(), checkpoint, After::Crash).await;
        assert!(without_replica(&log, Unrecoverable::Keep).await.unwrap());
        let log = open(&env, &config(), log.close().await, After::CleanShutdown).await;
        assert!(produce(&log, 1).await.is_duplicate && produce(&log, 2).await.is_duplicate);
    });
}

#[test]
fn a_byte_that_changes_after_the_write_is_found_on_request() {
    for byte in [
        OFFSET_LOW_BYTE,
        LENGTH_HIGH_BYTE,
        LENGTH_LOW_BYTE,
        LEADER_EPOCH_LOW_BYTE,
        MAGIC_BYTE,
        CRC_BYTE,
        LAST_OFFSET_DELTA_HIGH_BYTE,
        RECORD_VALUE_BYTE,
    ] {
        on_host(|host, env| async move {
            let (log, whole) = written(&env, &config()).await;
            host.flip_bits(&path("log"), batch_position(&whole, 5) + byte, 0x10);
            let verified = ottla_storage::verify_again(&log.log, Offset(15), 0).await;
            assert!(matches!(verified, Err(ReadError::Corrupt { .. })), "byte {byte}: {verified:?}");
            assert!(read_all(&log, 15).await.is_err(), "byte {byte}");
            assert!(from_replica(&log, &whole).await.unwrap());
            assert!(host.file_contents(&path("log")).unwrap() == whole, "byte {byte}");
        });
    }
}

#[test]
fn an_unreadable_segment_is_corrupt_for_every_reader() {
    for after in After::BOTH {
        on_host(|host, env| async move {
            let compacted = ottla_storage::CleanupPolicy { compact: true, delete: false };
            let config = LogConfig { cleanup_policy: compacted, ..config() };
            let (log, whole) = written(&env, &config).await;
            let checkpoint = log.close().await;
            host.make_unreadable(
                &path("log"),
                batch_position(&whole, 2) + 100..batch_position(&whole, 2) + 101,
            );
            let log = open(&env, &config, checkpoint, after).await;
            assert_eq!(log.log.lock().log_end_offset(), END);
            log.roll();

            for error in [
                read_all(&log, 6).await.unwrap_err(),
                ottla_storage::scrub_segment(&log.log, Offset(0), u64::MAX).await.unwrap_err(),
                ottla_storage::offset_for_timestamp(&log.log, TimestampMs(22)).await.unwrap_err(),
                ottla_storage::clean(&env, &log.log, &Default::default(), Offset(i64::MAX))
                    .await
                    .unwrap_err(),
            ] {
                assert!(matches!(error, ReadError::Corrupt { segment: Offset(0), .. }), "{error:?}");
            }

            assert!(from_replica(&log, &whole).await.unwrap());
            assert_eq!(env.disk().read(&path("log")).await.unwrap(), whole);
            assert_eq!(log.find(22).await, Some(7));
        });
    }
}

#[test]
fn the_cleaner_refuses_a_changed_base_offset_or_leader_epoch() {
    for (byte, mask) in [
        (OFFSET_HIGH_BYTE, 0x40),
        (OFFSET_LOW_BYTE, 0x40),
        (OFFSET_LOW_BYTE, 0x01),
        (OFFSET_LOW_BYTE, 0x02),
        (LEADER_EPOCH_LOW_BYTE, 0x01),
    ] {
        on_host(|host, env| async move {
            let compacted = ottla_storage::CleanupPolicy { compact: true, delete: false };
            let (log, whole) = written(&env, &LogConfig { cleanup_policy: compacted, ..config() }).await;
            log.roll();
            host.flip_bits(&path("log"), batch_position(&whole, 2) + byte, mask);
            let cleaned = ottla_storage::clean(&env, &log.log, &Default::default(), Offset(i64::MAX)).await;
            assert!(matches!(cleaned, Err(ReadError::Corrupt { .. })), "byte {byte}: {cleaned:?}");
        });
    }
}

/// Any overwritten range, of any length: recovery keeps the log end, and a repair keeps only batches as they were written.
#[test]
fn arbitrary_garbage_is_never_kept_as_a_batch() {
    for seed in 0..200 {
        on_host(|host, env| async move {
            let (log, whole) = written(&env, &config()).await;
            let checkpoint = log.log.lock().checkpoint();

            let mut rng = sim_world::Rng::new(seed);
            let start = rng.below(whole.len() as u64);
            let size_bytes = 1 << rng.below(11);
            for position in start..(start + size_bytes).min(whole.len() as u64) {
                host.flip_bits(&path("log"), position, 1 + rng.below(255) as u8);
            }
            let log = open(&env, &config(), checkpoint, After::Crash).await;
            assert_eq!(log.log.lock().log_end_offset(), END, "seed {seed}");
            assert!(without_replica(&log, Unrecoverable::SetAside).await.unwrap(), "seed {seed}");
            let repaired = host.file_contents(&path("log")).unwrap();
            for batch in
                Batches::new(&repaired).map(Result::unwrap).filter(|batch| batch.header.record_count > 0)
            {
                let position = batch_position(&whole, batch.header.base_offset.0 as u64 / 3) as usize;
                assert!(whole[position..].starts_with(batch.bytes), "seed {seed}");
            }
        });
    }
}

#[test]
fn unreadable_indexes_are_rebuilt() {
    on_host(|host, env| async move {
        let config = LogConfig { index_interval_bytes: 1, ..config() };
        let (log, whole) = written(&env, &config).await;
        let checkpoint = log.close().await;
        for suffix in ["index", "timeindex"] {
            host.make_unreadable(&path(suffix), 0..u64::MAX);
        }
        let log = open(&env, &config, checkpoint, After::CleanShutdown).await;
        assert_eq!(read_all(&log, 9).await.unwrap(), batch_position(&whole, 3));
        assert_eq!(log.find(22).await, Some(7));
    });
}

#[test]
fn recovery_does_not_guess_the_end_of_an_unreadable_log() {
    on_host(|host, env| async move {
        let (log, whole) = written(&env, &config()).await;
        drop(log);
        host.make_unreadable(&path("log"), batch_position(&whole, 4)..u64::MAX);
        for recovery_point in [0, 6, 18].map(Offset) {
            let open = OpenLog {
                env: env.clone(),
                files: FileCache::new(&env, 2),
                dir: PathBuf::from(DIR),
                config: Arc::new(config()),
                is_clean: false,
                recovery_point,
                log_start_offset: Offset(0),
                high_watermark: Offset(0),
                first_dirty_offset: Offset(0),
            };
            let opened = open.open().await.map(drop);
            assert!(
                matches!(&opened, Err(ottla_storage::OpenError::Storage(error)) if error.is_unreadable())
            );
            assert!(host.file_contents(&path("log")).unwrap() == whole);
        }
    });
}

#[test]
fn a_truncation_keeps_corrupt_batches_before_its_offset() {
    for Flip { batch, byte, mask } in [
        Flip { batch: 1, byte: LAST_OFFSET_DELTA_LOW_BYTE, mask: 0x04 },
        Flip { batch: 1, byte: LAST_OFFSET_DELTA_LOW_BYTE, mask: 0x40 },
        Flip { batch: 1, byte: OFFSET_LOW_BYTE, mask: 0x02 },
        Flip { batch: 1, byte: OFFSET_LOW_BYTE, mask: 0x40 },
        Flip { batch: 1, byte: LENGTH_LOW_BYTE, mask: 0x01 },
        Flip { batch: 4, byte: LENGTH_LOW_BYTE, mask: 0x01 },
        Flip { batch: 4, byte: MAGIC_BYTE, mask: 0x01 },
    ] {
        on_host(|host, env| async move {
            let (log, whole) = written(&env, &config()).await;
            host.flip_bits(&path("log"), batch_position(&whole, batch) + byte, mask);
            ottla_storage::truncate_to(&log.log, Offset(15), || true).await.unwrap();
            assert_eq!(log.log.lock().log_end_offset(), Offset(15), "{batch}, {byte}");
            assert_eq!(*log.log.lock().corrupt_segments(), [Offset(0)].into());
            assert!(from_replica(&log, &whole).await.unwrap());
            assert!(host.file_contents(&path("log")).unwrap() == whole[..batch_position(&whole, 5) as usize]);
            assert_eq!(log.append(&[100]).await.first_offset, Offset(15));
        });
    }
}

#[test]
fn a_shortened_or_emptied_segment_loses_no_offset_and_is_repaired() {
    use Restart::*;
    for (restart, is_rolled) in
        [(Clean, false), (Clean, true), (CrashAfterRoll, true), (CrashBeforeCheckpoint, false)]
    {
        for (kept, has_replica) in [(0, true), (2, true), (0, false), (2, false)] {
            on_host(|host, env| async move {
                let case = format!("{restart:?}, rolled: {is_rolled}, {kept} batches kept");
                let flush_messages = if restart == CrashBeforeCheckpoint { 1 } else { i64::MAX };
                let config = LogConfig { flush_messages, ..config() };
                let (log, whole) = written(&env, &config).await;
                if is_rolled {
                    log.roll();
                    log.append(&[100]).await;
                    ottla_storage::flush_all(&log.log).await.unwrap();
                }

                let checkpoint = match restart {
                    Clean => log.close().await,
                    CrashBeforeCheckpoint => START,
                    _ => log.log.lock().checkpoint(),
                };

                env.disk()
                    .open(&path("log"), OpenMode::Write)
                    .unwrap()
                    .set_size(batch_position(&whole, kept))
                    .unwrap();
                let log = open(&env, &config, checkpoint, restart.after()).await;
                let end = END.plus(i64::from(is_rolled));
                assert_eq!(log.log.lock().log_end_offset(), end, "{case}");
                let read = read_all(&log, 9).await;
                assert!(matches!(read, Err(ReadError::Corrupt { .. })), "{case}: {read:?}");

                let kept_alone = without_replica(&log, Unrecoverable::Keep).await;
                let lost = Offset(kept as i64 * 3)..END;
                assert!(
                    matches!(&kept_alone, Err(RepairError::NoCopy { offsets, .. }) if *offsets == lost),
                    "{case}: {kept_alone:?}"
                );
                if has_replica {
                    assert!(from_replica(&log, &whole).await.unwrap(), "{case}");
                    assert!(host.file_contents(&path("log")).unwrap() == whole, "{case}");
                } else {
                    assert!(without_replica(&log, Unrecoverable::SetAside).await.unwrap(), "{case}");
                    read_all(&log, 0).await.unwrap();
                }

                assert!(log.log.lock().corrupt_segments().is_empty(), "{case}");
                assert_eq!(log.append(&[200]).await.first_offset, end, "{case}");
            });
        }
    }
}

#[test]
fn a_changed_leader_epoch_checkpoint_is_rebuilt_and_no_record_is_set_aside() {
    for wrong in ["0\n1\n5 0\n", "0\n1\n0 0\n", "0\n2\n4 0\n6 9\n"] {
        on_host(|host, env| async move {
            let (log, whole) = written(&env, &config()).await;
            let checkpoint = log.close().await;
            let file =
                env.disk().open(&Path::new(DIR).join("leader-epoch-checkpoint"), OpenMode::Write).unwrap();
            file.write_at(&mut [std::io::IoSlice::new(wrong.as_bytes())], 0).unwrap();
            let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
            assert!(!without_replica(&log, Unrecoverable::SetAside).await.unwrap(), "{wrong:?}");
            assert_eq!(log.log.lock().leader_epochs().entries(), [(LeaderEpoch(4), Offset(0))], "{wrong:?}");
            assert_eq!(read_all(&log, 0).await.unwrap(), whole.len() as u64);
            assert!(host.file_contents(&path("log")).unwrap() == whole);
        });
    }
}
