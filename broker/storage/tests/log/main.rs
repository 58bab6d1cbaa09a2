//! A log on the simulated disk: individual edge cases, and comparisons with models.

mod batch_layout;
mod cleaner;
mod cleaner_model;
mod consumer;
mod corruption;
mod faults;
mod log_model;
mod lost_segments;
mod markers;
mod producer_limit;
mod repair;
mod retired;
mod transaction_state;
mod transactions;
mod unset_timestamps;

use std::io::IoSlice;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::{Disk, Env, File, OpenMode};
use futures::FutureExt;
use model::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, TimestampMs, Uuid};
use ottla_storage::{
    AppendError, AppendInfo, FileCache, LeaderEpochs, Log, LogCheckpoint, LogConfig, LogError, Missing,
    OpenLog, Pages, ProducedBatch, ReadError, ReadRequest, Removal,
};
use parking_lot::Mutex;
use records::BatchBuilder;
use sim_world::{SimEnv, World};

const DIR: &str = "/data/orders-0";
const START: LogCheckpoint = LogCheckpoint {
    recovery_point: Offset(0),
    log_start_offset: Offset(0),
    high_watermark: Offset(0),
    first_dirty_offset: Offset(0),
};

/// How the process before an [`open`] has ended.
#[derive(Clone, Copy, Debug, PartialEq)]
enum After {
    CleanShutdown,
    Crash,
}

impl After {
    const BOTH: [After; 2] = [After::CleanShutdown, After::Crash];
}

/// What a read has returned.
#[derive(Debug, PartialEq)]
struct Fetched {
    first_offset: Option<i64>,
    size_bytes: u64,
}

impl Fetched {
    const NOTHING: Fetched = Fetched { first_offset: None, size_bytes: 0 };

    fn from_offset(first_offset: i64, size_bytes: u64) -> Self {
        Self { first_offset: Some(first_offset), size_bytes }
    }
}

struct TestLog {
    env: SimEnv,
    files: Arc<FileCache<SimEnv>>,
    config: LogConfig,
    log: Mutex<Log<SimEnv>>,
}

/// Runs `test` in its own simulated world.
fn simulate<F: Future<Output = ()>>(test: impl FnOnce(SimEnv) -> F) {
    let world = World::new(1);
    let env = world.host("node").boot();
    world.block_on(test(env));
}

fn config() -> LogConfig {
    LogConfig { message_timestamp_after_max_ms: i64::MAX, ..LogConfig::default() }
}

async fn open(env: &SimEnv, config: &LogConfig, checkpoint: LogCheckpoint, after: After) -> TestLog {
    let files = FileCache::new(env, 2);
    let log = OpenLog {
        env: env.clone(),
        files: Arc::clone(&files),
        dir: PathBuf::from(DIR),
        config: Arc::new(config.clone()),
        is_clean: after == After::CleanShutdown,
        recovery_point: checkpoint.recovery_point,
        log_start_offset: checkpoint.log_start_offset,
        high_watermark: checkpoint.high_watermark,
        first_dirty_offset: checkpoint.first_dirty_offset,
    };
    let log = Mutex::new(log.open().await.unwrap());
    TestLog { env: env.clone(), files, config: config.clone(), log }
}

impl TestLog {
    /// Appends one batch of a record for each timestamp, and counts it as committed.
    async fn append(&self, timestamps: &[i64]) -> AppendInfo {
        let mut builder = BatchBuilder::new();
        for timestamp in timestamps {
            builder.push(TimestampMs(*timestamp), Some(b"k"), Some(&[7; 100]), &[]);
        }
        let now = TimestampMs(1_000);
        let batch = ProducedBatch::validate(&builder.build(), 9, &self.config, now).unwrap();
        let info = ottla_storage::append_as_leader(&self.log, &batch, || Some(LeaderEpoch(4))).await.unwrap();
        self.log.lock().update_high_watermark(info.last_offset.plus(1));
        info
    }

    fn roll(&self) {
        self.log.lock().roll().expect("a healthy log");
    }

    /// Reads up to `bytes_max`, but at least one batch.
    async fn read(&self, offset: i64, bytes_max: u64) -> Fetched {
        self.fetch(self.request(offset, bytes_max)).await
    }

    /// Reads no more than `bytes_max`, even if the first batch is larger.
    async fn read_strictly(&self, offset: i64, bytes_max: u64) -> Fetched {
        self.fetch(ReadRequest { at_least_one: false, ..self.request(offset, bytes_max) }).await
    }

    fn request(&self, offset: i64, bytes_max: u64) -> ReadRequest {
        let upper_bound = self.log.lock().high_watermark();
        ReadRequest { offset: Offset(offset), bytes_max, upper_bound, at_least_one: true }
    }

    async fn fetch(&self, request: ReadRequest) -> Fetched {
        let slice = ottla_storage::read(&self.log, &request).await.unwrap();
        Fetched { first_offset: slice.first_offset.map(|offset| offset.0), size_bytes: slice.size_bytes }
    }

    async fn find(&self, timestamp: i64) -> Option<i64> {
        let found = ottla_storage::offset_for_timestamp(&self.log, TimestampMs(timestamp)).await.unwrap();
        found.map(|found| found.offset.0)
    }

    async fn retain(&self, now: i64) -> Removal {
        ottla_storage::delete_old_segments(&self.env, &self.log, TimestampMs(now)).await.unwrap()
    }

    fn bases(&self) -> Vec<i64> {
        self.log.lock().segment_base_offsets().map(|base| base.0).collect()
    }

    async fn close(self) -> LogCheckpoint {
        self.log.into_inner().close().await.unwrap()
    }
}

async fn names(env: &SimEnv) -> Vec<String> {
    env.disk().list(Path::new(DIR)).await.unwrap().into_iter().map(|entry| entry.name).collect()
}

async fn contents(env: &SimEnv, name: &str) -> Bytes {
    env.disk().read(&Path::new(DIR).join(name)).await.unwrap()
}

async fn all_contents(env: &SimEnv) -> Vec<(String, Bytes)> {
    let mut all = Vec::new();
    for name in names(env).await {
        let bytes = contents(env, &name).await;
        all.push((name, bytes));
    }
    all
}

fn overwrite(env: &SimEnv, name: &str, position: u64, bytes: &[u8]) {
    let file = env.disk().open(&Path::new(DIR).join(name), OpenMode::Create).unwrap();
    file.write_at(&mut [IoSlice::new(bytes)], position).unwrap();
}

#[test]
fn a_log_never_written_has_kafkas_files_and_opens_none_of_them() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        ottla_storage::create(&log.log).await.unwrap();
        let checkpoint = log.close().await;

        let expected = ["00000000000000000000.index", "00000000000000000000.log"];
        let expected =
            [&expected[..], &["00000000000000000000.timeindex", "leader-epoch-checkpoint"]].concat();
        assert_eq!(names(&env).await, expected);
        assert_eq!(&contents(&env, "leader-epoch-checkpoint").await[..], b"0\n0\n");
        let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
        assert_eq!(log.files.open_file_count(), 0);
        assert_eq!(log.close().await, START);
        assert_eq!(names(&env).await, expected);
    });
}

/// Otherwise creating or opening thousands of partitions would have to create files for each.
#[test]
fn files_and_topic_id_are_written_just_before_the_first_record() {
    simulate(|env| async move {
        let topic = Uuid([3; 16]);
        let stored_topic_id =
            || async { ottla_storage::read_partition_metadata(&env, Path::new(DIR)).await.unwrap() };
        let log = open(&env, &config(), START, After::Crash).await;
        log.log.lock().set_topic(topic);
        assert_eq!(stored_topic_id().await, None);

        let mut builder = BatchBuilder::new();
        builder.push(TimestampMs(1), None, Some(b"first"), &[]);
        let batch = ProducedBatch::validate(&builder.build(), 9, &log.config, TimestampMs(1)).unwrap();
        let append = || log.log.lock().append_as_leader(&batch, LeaderEpoch(0), &Pages::default());
        assert!(matches!(append(), Err(AppendError::Missing(Missing::Files))));

        log.append(&[1]).await;
        assert_eq!(stored_topic_id().await, Some(topic));
        assert!(append().is_ok());
    });
}

#[test]
fn a_log_without_records_leaves_nothing_behind() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.log.lock().set_topic(Uuid([3; 16]));
        assert_eq!(log.close().await, START);
        let left = env.disk().list(Path::new(DIR)).await;
        assert_eq!(left.map(drop).map_err(|error| error.kind()), Err(std::io::ErrorKind::NotFound));
        let log = open(&env, &config(), START, After::CleanShutdown).await;
        log.log.lock().set_topic(Uuid([3; 16]));
        log.append(&[1]).await;
    });
}

/// A follower whose leader has deleted all records starts after them. That start offset also belongs to one topic id.
#[test]
fn the_topic_id_is_written_before_a_full_truncation() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.log.lock().set_topic(Uuid([3; 16]));
        ottla_storage::truncate_fully_and_start_at(&log.log, Offset(9), || true).await.unwrap();
        let stored_topic_id = ottla_storage::read_partition_metadata(&env, Path::new(DIR)).await;
        assert_eq!(stored_topic_id.unwrap(), Some(Uuid([3; 16])));
    });
}

#[test]
fn after_a_clean_shutdown_no_segment_stays_open() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[10, 20, 30]).await;
        log.roll();
        log.append(&[40, 50]).await;
        let checkpoint = log.close().await;
        assert_eq!(checkpoint.recovery_point, Offset(5));
        let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
        assert_eq!(log.log.lock().log_end_offset(), Offset(5));
        assert_eq!(log.log.lock().high_watermark(), Offset(5));
        assert_eq!(log.files.open_file_count(), 0);
        assert_eq!(log.append(&[60]).await.first_offset, Offset(5));
        assert_eq!(log.find(45).await, Some(4));
        assert!(log.files.open_file_count() <= 2, "the bound on open files holds");
    });
}

#[test]
fn reads_return_only_whole_batches() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        for _ in 0..5 {
            log.append(&[1, 2, 3]).await;
        }
        let size = log.log.lock().size_bytes() / 5;

        assert_eq!(
            log.read(4, 1).await,
            Fetched::from_offset(3, size),
            "the batch that holds the offset starts earlier"
        );
        assert_eq!(log.read_strictly(4, 1).await, Fetched::NOTHING);
        assert_eq!(log.read_strictly(4, size).await, Fetched::from_offset(3, size));
        assert_eq!(log.read(0, 3 * size - 1).await, Fetched::from_offset(0, 2 * size));
        assert_eq!(log.read(0, 1 << 40).await, Fetched::from_offset(0, 5 * size));
        assert_eq!(log.read(15, 1000).await, Fetched::NOTHING, "nothing at the log's end");
    });
}

/// A leader that wrote nothing has an epoch at its log end offset. As a follower it would fetch with that epoch, and be
/// told forever to truncate records that do not exist.
#[test]
fn truncating_to_the_log_end_removes_an_epoch_without_records() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[1]).await;
        log.log.lock().assign_leader_epoch(LeaderEpoch(5));
        assert_eq!(log.log.lock().leader_epochs().latest(), Some(LeaderEpoch(5)));
        ottla_storage::truncate_to(&log.log, Offset(1), || true).await.unwrap();
        assert_eq!(log.log.lock().leader_epochs().latest(), Some(LeaderEpoch(4)));
        assert_eq!(log.log.lock().log_end_offset(), Offset(1));
    });
}

/// A consumer continues where its last read ended. After a truncation, other batches are at that position.
#[test]
fn cached_read_positions_are_cleared_by_a_truncation() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        for _ in 0..4 {
            log.append(&[1, 2, 3]).await;
        }
        let size = log.log.lock().size_bytes() / 4;
        assert_eq!(log.read(0, 3 * size).await, Fetched::from_offset(0, 3 * size));
        assert_eq!(log.read(9, 3 * size).await, Fetched::from_offset(9, size));

        ottla_storage::truncate_to(&log.log, Offset(3), || true).await.unwrap();
        for _ in 3..12 {
            log.append(&[1]).await;
        }
        assert_eq!(log.read(9, 1).await.first_offset, Some(9));
    });
}

#[test]
fn corrupt_indexes_are_detected_on_use_and_rebuilt() {
    simulate(|env| async move {
        let config = LogConfig { index_interval_bytes: 0, ..config() };
        for garbage in [0u8, 0xff, 0x11] {
            let log = open(&env, &config, START, After::Crash).await;
            for index in 0..40 {
                log.append(&[index * 10]).await;
            }
            log.roll();
            log.append(&[1000]).await;
            let checkpoint = log.close().await;

            let index = "00000000000000000000.index";
            let intact = contents(&env, index).await;
            overwrite(&env, index, 0, &vec![garbage; intact.len()]);

            let log = open(&env, &config, checkpoint, After::CleanShutdown).await;
            for offset in [39, 0, 17] {
                assert_eq!(log.read(offset, 1).await.first_offset, Some(offset));
                assert_eq!(log.find(offset * 10).await, Some(offset));
            }
            log.close().await;
            assert_eq!(contents(&env, index).await, intact);
            env.disk().remove_dir_all(Path::new(DIR)).await.unwrap();
        }
    });
}

#[test]
fn missing_and_oversized_indexes_are_rebuilt_on_open() {
    simulate(|env| async move {
        let config = LogConfig { index_interval_bytes: 0, ..config() };
        let log = open(&env, &config, START, After::Crash).await;
        for index in 0..30 {
            log.append(&[index]).await;
        }
        let checkpoint = log.close().await;
        let names = ["00000000000000000000.index", "00000000000000000000.timeindex"];
        let intact = [contents(&env, names[0]).await, contents(&env, names[1]).await];

        env.disk().remove_file(&Path::new(DIR).join(names[0])).await.unwrap();
        open(&env, &config, checkpoint, After::CleanShutdown).await.close().await;
        assert_eq!([contents(&env, names[0]).await, contents(&env, names[1]).await], intact);

        // As left by a killed broker that preallocates and memory-maps them.
        for name in names {
            overwrite(&env, name, 9_996, &[0; 4]);
        }
        let log = open(&env, &config, checkpoint, After::Crash).await;
        assert_eq!(log.find(29).await, Some(29));
        log.close().await;
        assert_eq!([contents(&env, names[0]).await, contents(&env, names[1]).await], intact);
    });
}

#[test]
fn recovery_rebuilds_indexes_that_were_completed_after_the_last_flush() {
    simulate(|env| async move {
        let config = LogConfig { index_interval_bytes: 0, ..config() };
        let log = open(&env, &config, START, After::Crash).await;
        for timestamp in [10, 20, 30] {
            log.append(&[timestamp]).await;
        }
        ottla_storage::flush(&log.log, Offset(3)).await.unwrap();
        let checkpoint = log.log.lock().checkpoint();
        assert_eq!(checkpoint.recovery_point, Offset(3));
        log.roll();
        drop(log);

        // The roll wrote two entries of the time index, of which a loss of power left one.
        let time_index =
            env.disk().open(&Path::new(DIR).join("00000000000000000000.timeindex"), OpenMode::Write);
        time_index.unwrap().set_size(12).unwrap();
        let log = open(&env, &config, checkpoint, After::Crash).await;
        assert_eq!(log.bases(), [0, 3]);
        assert_eq!(log.find(25).await, Some(2));
    });
}

#[test]
fn recovery_truncates_a_torn_tail_and_later_segments() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[1, 2]).await;
        let intact_bytes = log.log.lock().size_bytes();
        log.append(&[3, 4]).await;
        log.roll();
        log.append(&[5]).await;
        drop(log);

        overwrite(&env, "00000000000000000000.log", intact_bytes + 80, b"damage");

        let log = open(&env, &config(), START, After::Crash).await;
        assert_eq!(log.log.lock().log_end_offset(), Offset(2));
        assert_eq!(log.log.lock().size_bytes(), intact_bytes);
        assert_eq!(log.bases(), [0]);
        assert!(!names(&env).await.iter().any(|name| name.starts_with("00000000000000000004")));
        assert_eq!(log.append(&[6]).await.first_offset, Offset(2));
    });
}

#[test]
fn retention_deletes_only_below_the_high_watermark_and_rolls_the_active_segment() {
    simulate(|env| async move {
        let config = LogConfig { retention_ms: Some(100), ..config() };
        let log = open(&env, &config, START, After::Crash).await;
        log.append(&[1_000]).await;
        log.roll();
        let produced = log.append(&[1_000]).await;
        assert_eq!(produced.first_offset, Offset(1));

        assert!(log.retain(1_100).await.is_empty(), "exactly as old as allowed");

        let removal = log.retain(1_101).await;
        assert!(!removal.is_empty());
        assert_eq!((log.bases(), log.log.lock().log_start_offset()), (vec![2], Offset(2)));
        let deleted: Vec<_> =
            names(&env).await.into_iter().filter(|name| name.ends_with(".deleted")).collect();
        assert_eq!(deleted.len(), 7, "three files each, and the second one's snapshot: {deleted:?}");

        removal.purge(env.disk()).await.unwrap();
        assert!(!names(&env).await.iter().any(|name| name.ends_with(".deleted")));
        assert!(log.retain(i64::MAX).await.is_empty(), "an empty segment stays");
    });
}

#[test]
fn producer_state_outlives_the_deletion_of_its_batches() {
    simulate(|env| async move {
        let config = LogConfig { retention_ms: Some(0), ..config() };
        let log = open(&env, &config, START, After::Crash).await;
        let now = env.wall_clock();
        let mut builder = BatchBuilder::new().producer(ProducerId(8), ProducerEpoch(0), 0);
        builder.push(now, None, Some(b"v"), &[]);
        let batch = ProducedBatch::validate(&builder.build(), 9, &config, now).unwrap();
        ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(0))).await.unwrap();
        log.log.lock().update_high_watermark(Offset(1));
        assert!(!log.retain(now.0 + 1).await.is_empty());
        let mut checkpoint = log.close().await;

        for after in After::BOTH {
            let log = open(&env, &config, checkpoint, after).await;
            assert_eq!(log.log.lock().size_bytes(), 0);
            let again =
                ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(0))).await.unwrap();
            assert!(again.is_duplicate && again.first_offset == Offset(0));
            checkpoint = log.close().await;
        }
    });
}

#[test]
fn a_future_timestamp_retains_its_segment_and_all_later_ones() {
    simulate(|env| async move {
        let config = LogConfig { retention_ms: Some(100), ..config() };
        let log = open(&env, &config, START, After::Crash).await;
        log.append(&[10, 99_999, 20]).await;
        log.roll();
        log.append(&[30]).await;
        log.roll();
        assert!(log.retain(50_000).await.is_empty());

        // Also when its age is read from the index of a closed log.
        let checkpoint = log.close().await;

        let log = open(&env, &config, checkpoint, After::CleanShutdown).await;
        assert!(log.retain(50_000).await.is_empty());
        assert!(!log.retain(100_100).await.is_empty());
        assert_eq!(log.bases(), [4]);
    });
}

#[test]
fn a_segment_is_rolled_by_the_time_of_records_not_of_the_clock() {
    simulate(|env| async move {
        let config = LogConfig { segment_ms: 1_000, ..config() };
        let log = open(&env, &config, START, After::Crash).await;
        assert!(!log.append(&[5_000]).await.has_rolled);
        assert!(!log.append(&[6_000]).await.has_rolled);
        assert!(!log.append(&[1]).await.has_rolled);

        // The first batch's time survives a restart.
        let checkpoint = log.close().await;

        let log = open(&env, &config, checkpoint, After::CleanShutdown).await;
        assert!(!log.append(&[6_000]).await.has_rolled);
        assert!(log.append(&[6_001]).await.has_rolled);
        assert_eq!(log.bases(), [0, 4]);
    });
}

#[test]
fn a_flush_is_due_by_messages_and_by_time() {
    simulate(|env| async move {
        let config = LogConfig { flush_messages: 3, flush_ms: 500, ..config() };
        let log = open(&env, &config, START, After::Crash).await;
        assert!(!log.append(&[1, 2]).await.is_flush_due);
        assert!(log.append(&[3]).await.is_flush_due);

        let opened = env.now();
        assert!(!log.log.lock().is_flush_due(opened));
        assert!(log.log.lock().is_flush_due(opened + std::time::Duration::from_millis(500)));

        ottla_storage::flush(&log.log, Offset(3)).await.unwrap();
        assert_eq!(log.log.lock().recovery_point(), Offset(3));
        assert!(!log.log.lock().is_flush_due(opened + std::time::Duration::MAX));
        assert_eq!(&contents(&env, "leader-epoch-checkpoint").await[..], b"0\n1\n4 0\n");
    });
}

#[test]
fn concurrent_callers_share_a_flush() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        let mut flushes = Vec::new();
        for index in 0..20 {
            let end = log.append(&[index]).await.last_offset.plus(1);
            flushes.push(ottla_storage::flush(&log.log, end));
        }
        // The first flush starts after all appends, so it covers all of them.
        for (index, flush) in flushes.into_iter().enumerate() {
            flush.await.unwrap();
            assert_eq!(log.log.lock().unflushed_count(), 0, "after flush {index}");
        }
    });
}

#[test]
fn all_futures_are_send() {
    fn is_send<T: Send>(value: T) -> T {
        value
    }
    simulate(|env| async move {
        let log = is_send(open(&env, &config(), START, After::Crash)).await;
        let request =
            ReadRequest { offset: Offset(0), bytes_max: 1, upper_bound: Offset(0), at_least_one: true };
        drop(is_send(ottla_storage::read(&log.log, &request)).await.unwrap());
        is_send(ottla_storage::flush(&log.log, Offset(0))).await.unwrap();
        is_send(ottla_storage::flush_all(&log.log)).await.unwrap();
        is_send(ottla_storage::truncate_to(&log.log, Offset(0), || true)).await.unwrap();
        is_send(ottla_storage::append_as_follower(&log.log, &Bytes::new(), &LeaderEpochs::default(), || {
            true
        }))
        .await
        .unwrap();
        let found = is_send(ottla_storage::max_timestamp_offset(&log.log)).await.unwrap();
        assert_eq!(found, None);
        assert_eq!(
            is_send(ottla_storage::offset_for_timestamp(&log.log, TimestampMs(0))).await.unwrap(),
            None
        );
        let removal = ottla_storage::delete_old_segments(&env, &log.log, TimestampMs(0));
        assert!(is_send(removal).await.unwrap().is_empty());
        is_send(log.log.into_inner().close()).await.unwrap();
    });
}

/// A failed fsync stops the process, and the next one on the same machine sees cached bytes that no fsync would ever
/// write. A power loss must not lose them, and with them the records acknowledged later.
#[test]
fn records_after_a_failed_fsync_are_durable_once_flushed() {
    for (seed, flush_messages) in (0..40).zip([1, i64::MAX].into_iter().cycle()) {
        let world = World::new(seed);
        let host = world.host("node");
        let config = LogConfig { flush_messages, ..config() };
        let env = host.boot();
        world.block_on(async {
            env.disk().create_dir_all(Path::new("/data")).await.unwrap();
            env.disk().sync_dir(Path::new("/")).await.unwrap();
            let log = open(&env, &config, START, After::Crash).await;
            for end in 1..=3 {
                log.append(&[end]).await;
                ottla_storage::flush(&log.log, Offset(end)).await.unwrap();
            }
            log.append(&[4]).await;
            host.fail_disk(sim_world::DiskFault::Sync, 1);
            ottla_storage::flush(&log.log, Offset(4)).await.unwrap_err();
        });

        host.kill();
        let env = host.boot();
        world.block_on(async {
            let log = open(&env, &config, START, After::Crash).await;
            assert_eq!(log.append(&[5]).await.first_offset, Offset(4));
            ottla_storage::flush(&log.log, Offset(5)).await.unwrap();
        });

        host.lose_power();
        let env = host.boot();
        world.block_on(async {
            let log = open(&env, &config, START, After::Crash).await;
            assert_eq!(log.log.lock().log_end_offset(), Offset(5), "seed {seed}");
        });
    }
}

/// A log that is closed during a truncation is not clean: new records would follow those that were to be removed.
#[test]
fn a_log_with_a_cancelled_truncation_does_not_close_cleanly() {
    let world = World::new(1);
    let host = world.host("node");
    let env = host.boot();
    world.block_on(async {
        let log = open(&env, &config(), START, After::Crash).await;
        for record in 1..=4 {
            log.append(&[record]).await;
        }

        let truncation = ottla_storage::truncate_to(&log.log, Offset(2), || true);
        assert!(truncation.now_or_never().is_none());
        log.log.into_inner().close().await.unwrap_err();
        let log = open(&env, &config(), START, After::Crash).await;
        assert_eq!(log.append(&[5]).await.first_offset, Offset(4));
    });
}

/// A kill leaves unflushed records in the page cache. If the log is configured to flush, they must not be read before
/// they are flushed, so opening completes only when the recovery point reaches the log end offset.
#[test]
fn recovered_records_are_flushed_if_the_log_is_configured_to_flush() {
    for (flush_messages, recovery_point) in [(1, Offset(2)), (i64::MAX, Offset(0))] {
        let world = World::new(1);
        let host = world.host("node");
        let config = LogConfig { flush_messages, ..config() };
        let env = host.boot();
        world.block_on(async {
            let log = open(&env, &config, START, After::Crash).await;
            log.append(&[1]).await;
            log.append(&[2]).await;
        });

        host.kill();
        let env = host.boot();
        world.block_on(async {
            let log = open(&env, &config, START, After::Crash).await.log.into_inner();
            assert_eq!((log.log_end_offset(), log.recovery_point()), (Offset(2), recovery_point));
        });
        if flush_messages == 1 {
            host.lose_power();
            let env = host.boot();
            world.block_on(async {
                let log = open(&env, &config, START, After::Crash).await.log.into_inner();
                assert_eq!(log.log_end_offset(), Offset(2));
            });
        }
    }
}

#[test]
fn the_retry_of_a_batch_waits_for_the_same_flush() {
    simulate(|env| async move {
        let config = LogConfig { flush_messages: 1, ..config() };
        let log = open(&env, &config, START, After::Crash).await;
        let mut builder = BatchBuilder::new().producer(ProducerId(1), ProducerEpoch(0), 0);
        builder.push(TimestampMs(1), None, Some(b"once"), &[]);
        let batch = ProducedBatch::validate(&builder.build(), 9, &config, TimestampMs(1_000)).unwrap();
        let append = async || {
            ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(4))).await.unwrap()
        };

        assert!(append().await.is_flush_due);
        let retry = append().await;
        assert!(retry.is_duplicate && retry.is_flush_due);

        ottla_storage::flush(&log.log, Offset(1)).await.unwrap();
        let retry = append().await;
        assert!(retry.is_duplicate && !retry.is_flush_due);
    });
}

/// Records without timestamps still expire, and their indexes are valid when the log is opened.
#[test]
fn a_segment_without_timestamps_is_as_old_as_its_file() {
    simulate(|env| async move {
        let config = LogConfig { retention_ms: Some(1_000), ..config() };
        let log = open(&env, &config, START, After::Crash).await;
        log.append(&[-1]).await;
        log.roll();
        let written = env.wall_clock();
        env.sleep(Duration::from_secs(5)).await;
        log.append(&[-1]).await;
        let checkpoint = log.close().await;
        let opened = env.wall_clock();
        let log = open(&env, &config, checkpoint, After::CleanShutdown).await;
        let index = env.disk().open(&Path::new(DIR).join("00000000000000000000.timeindex"), OpenMode::Read);
        assert!(index.unwrap().modified().unwrap() < opened, "its indexes are not rebuilt");

        assert!(log.retain(written.0 + 1_000).await.is_empty());
        assert!(!log.retain(written.0 + 1_100).await.is_empty());
        assert_eq!(log.bases(), [1]);
        assert!(!log.retain(written.0 + 7_000).await.is_empty());
        assert_eq!(log.bases(), [2]);
    });
}

/// A leader whose log starts within one of the follower's batches may report such an end offset.
#[test]
fn a_log_truncated_within_a_batch_ends_before_that_batch() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[1, 2, 3]).await;
        log.append(&[4, 5, 6]).await;
        let checkpoint = LogCheckpoint { high_watermark: Offset(3), ..log.close().await };
        let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;

        ottla_storage::truncate_to(&log.log, Offset(4), || true).await.unwrap();
        assert_eq!(log.log.lock().log_end_offset(), Offset(3));
        assert_eq!(log.log.lock().recovery_point(), Offset(3));
    });
}

/// Otherwise, as leader, it would let a replica keep records of the old epoch that no other replica has.
#[test]
fn recovery_keeps_an_epoch_that_begins_in_a_hole() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[1]).await;

        let mut epochs = LeaderEpochs::default();
        epochs.assign(LeaderEpoch(5), Offset(1));
        let mut builder = BatchBuilder::new().base_offset(Offset(3)).leader_epoch(LeaderEpoch(5));
        builder.push(TimestampMs(2), Some(b"k"), Some(b"v"), &[]);
        ottla_storage::append_as_follower(&log.log, &builder.build(), &epochs, || true).await.unwrap();
        ottla_storage::flush_all(&log.log).await.unwrap();
        drop(log);

        let log = open(&env, &config(), START, After::Crash).await;
        let expected = [(LeaderEpoch(4), Offset(0)), (LeaderEpoch(5), Offset(1))];
        assert_eq!(log.log.lock().leader_epochs().entries(), expected);
    });
}

#[test]
fn a_flush_syncs_only_what_has_changed() {
    let world = World::new(1);
    let host = world.host("node");
    let env = host.boot();
    let fsyncs_for_write = async |log: &TestLog| {
        let before = host.sync_count(DIR);
        log.append(&[1]).await;
        ottla_storage::flush_all(&log.log).await.unwrap();
        host.sync_count(DIR) - before
    };
    world.block_on(async {
        let mut log = open(&env, &config(), START, After::Crash).await;
        fsyncs_for_write(&log).await;
        for _ in 0..2 {
            log.roll();
            // Two segments, two indexes, the new snapshot, the directory, and two for the segment list.
            assert_eq!(fsyncs_for_write(&log).await, 8);
            assert_eq!(fsyncs_for_write(&log).await, 1);

            log = open(&env, &config(), log.close().await, After::CleanShutdown).await;
            assert_eq!(fsyncs_for_write(&log).await, 1);
        }
    });
}

#[test]
fn a_record_that_is_appended_during_a_flush_stays_unflushed() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[1]).await;

        let mut flush = std::pin::pin!(ottla_storage::flush(&log.log, Offset(1)));
        assert!(flush.as_mut().now_or_never().is_none(), "the flush waits for the disk");
        log.append(&[2]).await;
        flush.await.unwrap();

        assert_eq!(log.log.lock().recovery_point(), Offset(1));
    });
}
