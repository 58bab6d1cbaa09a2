//! Model-based test of the log cleaner. The model is a list of all batches that were ever written.
//!
//! Goal: whatever happens to a compacted log while it is cleaned, including crashes and power losses, the newest value of
//! each key is retained, aborted records are never visible, producers can continue, and offsets and order are unchanged.
//! Method: random writes, transactions, cleanings and restarts on the simulated disk, with cleanings running
//! concurrently, and with corruption of the files that are derived from the batches. After each step the whole log is read with
//! both isolation levels. A second replica follows with long pauses and is cleaned too; whenever it has caught up, both must
//! give a `read_committed` consumer the same table.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use env::{Disk, Env, File, Part};
use model::{CoordinatorEpoch, LeaderEpoch, Offset, ProducerEpoch, ProducerId, TimestampMs};
use ottla_storage::{
    AbortedTransaction, CleanerConfig, CleanupPolicy, FileCache, LeaderEpochs, Log, LogCheckpoint, LogConfig,
    OpenLog, ReadRequest,
};
use parking_lot::Mutex;
use records::{
    BatchBuilder, BatchHeader, Batches, Compression, ControlRecordType, DECOMPRESSED_BYTES_MAX, EndTxnMarker,
    RecordIter,
};
use sim_world::{Host, Rng, SimEnv, World};
use tokio::sync::oneshot;

use crate::{After, START};

const SEED_COUNT: u64 = 15;
const STEP_COUNT: usize = 120;
const SEED_COUNT_ENV: &str = "OTTLA_SEED_COUNT";
const KEY_COUNT: u64 = 12;
/// Producers with this id or a higher one are transactional.
const FIRST_TRANSACTIONAL: i64 = 3;
const PRODUCER_COUNT: i64 = 5;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Written {
    key: u8,
    value: Option<Bytes>,
    timestamp: i64,
    /// The wall clock when the record was written.
    written_ms: i64,
}

#[derive(Clone)]
struct Stored {
    header: BatchHeader,
    records: Vec<(i64, Written)>,
    marker: Option<ControlRecordType>,
}

#[derive(Clone, Copy, PartialEq)]
enum Crash {
    Kill,
    PowerLoss,
}

#[derive(Clone, Copy, PartialEq)]
enum Isolation {
    ReadUncommitted,
    ReadCommitted,
}

/// A batch as a fetch has returned it.
struct FetchedBatch {
    header: BatchHeader,
    records: Vec<(i64, Written)>,
    /// The aborted transactions that the fetch has listed.
    listed: Vec<AbortedTransaction>,
}

struct Harness {
    host: Host,
    rng: Rng,
    env: SimEnv,
    log: Arc<Mutex<Log<SimEnv>>>,
    /// The second replica, on a host that never fails.
    follower: Arc<Mutex<Log<SimEnv>>>,
    config: Arc<LogConfig>,
    cleaner: CleanerConfig,
    cleaning: Option<oneshot::Receiver<bool>>,
    batches: Vec<Stored>,
    log_end: i64,
    epoch: i32,
    checkpoint: LogCheckpoint,
    cleaned_count: usize,
    /// The highest offset that was ever cleanable; the last stable offset may be lower after a restart.
    cleanable_end: i64,
    /// The highest high watermark so far.
    committed_end: Offset,
}

#[test]
#[allow(clippy::print_stdout, reason = "the seed of a failure is shown with it")]
fn the_newest_value_of_each_key_is_always_retained() {
    let seeds: Range<u64> = match std::env::var("OTTLA_SEED") {
        Ok(seed) => {
            let seed = seed.parse().expect("OTTLA_SEED is a number");
            seed..seed + 1
        }
        Err(_) => {
            0..std::env::var(SEED_COUNT_ENV).map_or(SEED_COUNT, |count| count.parse().expect("a number"))
        }
    };
    let mut cleaned_count = 0;
    for seed in seeds.clone() {
        println!("OTTLA_SEED={seed}");
        let world = World::new(seed);
        let outer = world.clone();
        cleaned_count += outer.block_on(run(world, seed));
    }
    assert!(cleaned_count as u64 >= seeds.end - seeds.start, "too few cleanings: {cleaned_count}");
}

async fn run(world: World, seed: u64) -> usize {
    let mut harness = Harness::start(&world, seed).await;
    for _ in 0..STEP_COUNT {
        harness.step().await;
        harness.check().await;
    }
    harness.finish_cleaning().await;
    harness.check_thoroughly_cleaned().await;
    harness.compare_replicas().await;
    harness.cleaned_count
}

impl Harness {
    async fn start(world: &World, seed: u64) -> Harness {
        let mut rng = Rng::new(seed ^ 0xc1ea);
        let host = world.host("node");
        let env = host.boot();
        env.disk().create_dir_all(Path::new("/data")).await.unwrap();
        env.disk().sync_dir(Path::new("/")).await.unwrap();
        let config = Arc::new(LogConfig {
            segment_bytes: 600 + rng.below(4_000) as u32,
            segment_index_bytes: 64 + rng.below(400) as u32,
            index_interval_bytes: rng.below(500) as u32,
            cleanup_policy: CleanupPolicy { delete: rng.one_in(3), compact: true },
            retention_ms: None,
            retention_bytes: Some(5_000 + rng.below(10_000)),
            cleanable_ratio_min: 0.0,
            compaction_lag_min_ms: if rng.one_in(3) { rng.below(5_000) as i64 } else { 0 },
            delete_retention_ms: rng.below(10_000) as i64,
            ..LogConfig::default()
        });
        // Sometimes the offset map is too small for all keys.
        let key_bytes_max = if rng.one_in(2) { 24 * rng.below(12) } else { 1 << 20 };

        let checkpoint = START;
        let log = open(&env, &config, checkpoint, After::Crash).await;
        let follower = open(&world.host("follower").boot(), &config, checkpoint, After::Crash).await;
        Harness {
            follower,
            host,
            rng,
            env,
            log,
            config,
            cleaner: CleanerConfig { key_bytes_max, ..CleanerConfig::default() },
            cleaning: None,
            batches: Vec::new(),
            log_end: 0,
            epoch: 0,
            checkpoint,
            cleaned_count: 0,
            cleanable_end: 0,
            committed_end: Offset(0),
        }
    }

    async fn step(&mut self) {
        match self.rng.below(115) {
            0..50 => self.append().await,
            50..62 => self.raise_high_watermark(),
            62..66 => drop(self.log.lock().roll().unwrap()),
            66..80 => self.begin_cleaning().await,
            80..84 => self.env.sleep(Duration::from_millis(self.rng.below(4_000))).await,
            84..86 => {
                let now = self.env.wall_clock();
                let removal = ottla_storage::delete_old_segments(&self.env, &*self.log, now).await.unwrap();
                removal.purge(self.env.disk()).await.unwrap();
            }
            86..88 => self.truncate().await,
            88..91 => self.checkpoint = self.log.lock().checkpoint(),
            91..93 => self.epoch += 1,
            93..95 => self.restart_cleanly().await,
            95..98 => self.crash(Crash::Kill).await,
            98..100 => self.crash(Crash::PowerLoss).await,
            100..104 => self.host.flip_random_bits(1, |_, name| name.ends_with(".txnindex")),
            104..106 => self.restart_without_derived_files().await,
            106..110 => self.replicate(2).await,
            110..113 => self.clean_follower().await,
            _ => self.compare_replicas().await,
        }

        let log = self.log.lock();
        let active = log.segment_base_offsets().last().unwrap();
        self.cleanable_end = self.cleanable_end.max(log.last_stable_offset().min(active).0);
        self.committed_end = self.committed_end.max(log.high_watermark());
    }

    // Writing.

    async fn append(&mut self) {
        let mut bytes = BytesMut::new();
        for _ in 0..1 + self.rng.below(4) {
            let (batch_bytes, stored) = self.build();
            bytes.extend_from_slice(&batch_bytes);
            self.log_end = stored.header.next_offset().0;
            self.batches.push(stored);
        }
        ottla_storage::append_as_follower(&*self.log, &bytes.freeze(), &LeaderEpochs::default(), || true)
            .await
            .unwrap();
        self.env.settle().await;
        // Idempotent producers have at most five batches in flight.
        if let Some(committed) = self.batches.len().checked_sub(5) {
            self.log.lock().update_high_watermark(self.batches[committed].header.next_offset());
        }
    }

    fn build(&mut self) -> (Bytes, Stored) {
        let producer = self.rng.below(PRODUCER_COUNT as u64) as i64;
        let is_transactional = producer >= FIRST_TRANSACTIONAL;
        let now = self.env.wall_clock().0;
        let marker = (is_transactional && self.rng.one_in(2)).then(|| {
            *self.rng.choose(&[ControlRecordType::Abort, ControlRecordType::Commit, ControlRecordType::Abort])
        });
        let codec = *self.rng.choose(&[Compression::None, Compression::None, Compression::Lz4]);
        let is_from_producer =
            |batch: &&Stored| batch.header.producer_id.0 == producer && batch.marker.is_none();
        let sequence = self
            .batches
            .iter()
            .rev()
            .find(is_from_producer)
            .map_or(0, |last| last.header.last_sequence() + 1);

        let mut builder = match marker {
            Some(_) => BatchBuilder::control().producer(ProducerId(producer), ProducerEpoch(0), -1),
            None => BatchBuilder::new().compression(codec, None).producer(
                ProducerId(producer),
                ProducerEpoch(0),
                sequence,
            ),
        };
        builder = builder
            .base_offset(Offset(self.log_end))
            .leader_epoch(LeaderEpoch(self.epoch))
            .transactional(is_transactional);

        let mut records = Vec::new();
        match marker {
            Some(kind) => {
                let value = EndTxnMarker { coordinator_epoch: CoordinatorEpoch(0) }.to_value();
                builder.push_control(kind, TimestampMs(now), &value);
            }
            None => {
                for delta in 0..1 + self.rng.below(4) as i64 {
                    let key = self.rng.below(KEY_COUNT) as u8;
                    let value =
                        (!self.rng.one_in(4)).then(|| Bytes::from(vec![key; self.rng.below(80) as usize]));
                    let timestamp = now - self.rng.below(1_000) as i64;
                    builder.push(TimestampMs(timestamp), Some(&[key]), value.as_deref(), &[]);
                    records.push((self.log_end + delta, Written { key, value, timestamp, written_ms: now }));
                }
            }
        }

        let bytes = builder.build();
        let header = BatchHeader::parse(&bytes).unwrap();
        (bytes, Stored { header, records, marker })
    }

    fn raise_high_watermark(&mut self) {
        if !self.batches.is_empty() {
            let offset = self.rng.choose(&self.batches).header.next_offset();
            self.log.lock().update_high_watermark(offset);
        }
    }

    /// Like a follower, never truncates committed records.
    async fn truncate(&mut self) {
        let ends: Vec<_> = self.batches.iter().map(|batch| batch.header.next_offset()).collect();
        let ends: Vec<_> = ends.into_iter().filter(|end| *end >= self.committed_end).collect();
        if ends.is_empty() {
            return;
        }
        let end = *self.rng.choose(&ends);
        ottla_storage::truncate_to(&*self.log, end, || true).await.unwrap();
        ottla_storage::flush_all(&*self.log).await.unwrap();
        self.checkpoint = self.log.lock().checkpoint();
        self.truncate_model(end.0);
    }

    fn truncate_model(&mut self, end: i64) {
        self.batches.retain(|batch| batch.header.next_offset().0 <= end);
        self.log_end = end;
        self.committed_end = self.committed_end.min(Offset(end));
    }

    // Cleaning.

    async fn begin_cleaning(&mut self) {
        self.finish_cleaning().await;
        let (sender, receiver) = oneshot::channel();
        let env = self.env.clone();
        let log = Arc::clone(&self.log);
        let config = self.cleaner;
        let replicated_end = self.follower.lock().log_end_offset();
        self.env.spawn("clean", async move {
            let has_cleaned = ottla_storage::clean(&env, &*log, &config, replicated_end).await.unwrap();
            drop(log);
            let _ = sender.send(has_cleaned);
        });
        self.cleaning = Some(receiver);
    }

    async fn finish_cleaning(&mut self) {
        if let Some(cleaning) = self.cleaning.take() {
            self.cleaned_count += usize::from(cleaning.await.unwrap());
        }
    }

    /// When nothing is left to clean, each key has at most one record before the active segment.
    async fn check_thoroughly_cleaned(&mut self) {
        self.raise_to_end();
        self.log.lock().roll().unwrap();
        self.cleanable_end = self.log_end;
        self.env.sleep(Duration::from_secs(20)).await;
        let replicated_end = self.follower.lock().log_end_offset();
        while ottla_storage::clean(&self.env, &*self.log, &self.cleaner, replicated_end).await.unwrap() {}
        self.check().await;

        let dirtiness = ottla_storage::dirtiness(&*self.log, self.env.wall_clock()).await.unwrap();
        assert!(
            dirtiness.is_none_or(|dirtiness| dirtiness.ratio == 0.0 && !dirtiness.is_due),
            "{dirtiness:?}"
        );
        let end = self.log.lock().last_stable_offset();
        let clean_end = self.log.lock().checkpoint().first_dirty_offset;
        let mut seen = BTreeSet::new();
        for FetchedBatch { records, .. } in self.read_all().await {
            for (offset, key) in records.iter().map(|(offset, record)| (*offset, record.key)) {
                let is_clean = offset < clean_end.0 && offset < end.0;
                assert!(!is_clean || seen.insert(key), "key {key} appears twice, again at {offset}");
            }
        }
    }

    fn raise_to_end(&mut self) {
        self.log.lock().update_high_watermark(Offset(self.log_end));
    }

    // The second replica.

    /// Copies committed and flushed batches, in at most `fetch_count` fetches.
    async fn replicate(&mut self, fetch_count: usize) {
        for _ in 0..fetch_count {
            let (start, upper_bound) = {
                let log = self.log.lock();
                (log.log_start_offset(), log.high_watermark().min(log.recovery_point()))
            };
            let offset = self.follower.lock().log_end_offset();
            if offset < start {
                ottla_storage::truncate_fully_and_start_at(&*self.follower, start, || true).await.unwrap();
            }
            let request =
                ReadRequest { offset: offset.max(start), bytes_max: 500, upper_bound, at_least_one: true };
            let bytes = read_parts(&ottla_storage::read(&*self.log, &request).await.unwrap().parts).await;
            if bytes.is_empty() {
                return;
            }
            ottla_storage::append_as_follower(&*self.follower, &bytes, &LeaderEpochs::default(), || true)
                .await
                .unwrap();
            self.follower.lock().update_high_watermark(upper_bound);
        }
    }

    async fn clean_follower(&mut self) {
        let env = self.follower.lock().env().clone();
        ottla_storage::clean(&env, &*self.follower, &self.cleaner, Offset(i64::MAX)).await.unwrap();
    }

    async fn compare_replicas(&mut self) {
        self.finish_cleaning().await;
        self.raise_to_end();
        ottla_storage::flush_all(&*self.log).await.unwrap();
        self.replicate(usize::MAX).await;

        let logs = [&self.log, &self.follower];
        let start = logs.map(|log| log.lock().log_start_offset()).into_iter().max().unwrap();
        let end = logs.map(|log| log.lock().last_stable_offset()).into_iter().min().unwrap();
        // Retention may have deleted the start of an open transaction before the follower copied it.
        if start == Offset(0) {
            assert_eq!(self.log.lock().last_stable_offset(), self.follower.lock().last_stable_offset());
        }

        let mut tables = Vec::new();
        for log in logs {
            let records = crate::consumer::read_committed(log).await.unwrap().into_iter();
            let records = records.filter(|record| (start..end).contains(&record.offset));
            let mut table: BTreeMap<_, _> = records.map(|record| (record.key, record.value)).collect();
            table.retain(|_, value| value.is_some());
            tables.push(table);
        }
        // As in Kafka, a snapshot does not say that a marker is uncommitted, so a truncation may reopen a cleaned transaction.
        let is_comparable = start == Offset(0) && self.cleanable_end <= end.0 || end == Offset(self.log_end);
        assert!(tables[0] == tables[1] || !is_comparable, "the replicas differ: {tables:?}");
    }

    // Restarts.

    async fn restart_without_derived_files(&mut self) {
        self.shut_down().await;
        let suffixes = *self.rng.choose(&[&[".txnindex"][..], &["index"], &["index", ".snapshot"]]);
        let dir = Path::new("/data/orders-0");
        let is_whole = self.checkpoint.log_start_offset == Offset(0);
        for entry in self.env.disk().list(dir).await.unwrap_or_default() {
            // A snapshot is all that is left of deleted segments.
            let is_derived = is_whole || !entry.name.ends_with(".snapshot");
            if is_derived && suffixes.iter().any(|suffix| entry.name.ends_with(suffix)) {
                self.env.disk().remove_file(&dir.join(entry.name)).await.unwrap();
            }
        }
        self.log = open(&self.env, &self.config, self.checkpoint, After::CleanShutdown).await;
    }

    async fn restart_cleanly(&mut self) {
        self.shut_down().await;
        self.log = open(&self.env, &self.config, self.checkpoint, After::CleanShutdown).await;
    }

    async fn shut_down(&mut self) {
        self.finish_cleaning().await;
        let env = self.env.clone();
        let placeholder = open_at("/data/other-0", &env, &self.config, self.checkpoint, After::Crash).await;
        let closed = std::mem::replace(&mut self.log, placeholder);
        self.checkpoint = Arc::into_inner(closed).unwrap().into_inner().close().await.unwrap();
        self.host.kill();
        self.env = self.host.boot();
    }

    /// Crashes at any point of a cleaning.
    async fn crash(&mut self, crash: Crash) {
        if self.rng.one_in(2) {
            self.begin_cleaning().await;
            self.env.sleep(Duration::from_micros(self.rng.below(20_000))).await;
        }

        let flushed = self.log.lock().recovery_point();
        self.cleaning = None;
        match crash {
            Crash::Kill => self.host.kill(),
            Crash::PowerLoss => self.host.lose_power(),
        }

        self.env = self.host.boot();
        self.log = open(&self.env, &self.config, self.checkpoint, After::Crash).await;
        let end = self.log.lock().log_end_offset();
        if crash == Crash::PowerLoss {
            assert!(end >= flushed, "the log ends at {end}, but was flushed up to {flushed}");
            self.truncate_model(end.0);
        }
        assert_eq!(end, Offset(self.log_end));

        let names = self.env.disk().list(Path::new("/data/orders-0")).await.unwrap_or_default();
        let leftover =
            names.iter().find(|entry| entry.name.ends_with(".swap") || entry.name.ends_with(".cleaned"));
        assert!(leftover.is_none(), "{leftover:?}");
    }

    // Checking.

    /// Every stored batch with its records.
    async fn read_all(&self) -> Vec<FetchedBatch> {
        let (start, end) = {
            let log = self.log.lock();
            (log.log_start_offset(), log.log_end_offset())
        };
        self.read(start, end, Isolation::ReadUncommitted).await
    }

    async fn read(&self, start: Offset, end: Offset, isolation: Isolation) -> Vec<FetchedBatch> {
        let mut batches = Vec::new();
        let mut offset = start;
        while offset < end {
            let request = ReadRequest { offset, bytes_max: 1_000, upper_bound: end, at_least_one: true };
            let (slice, listed) = if isolation == Isolation::ReadCommitted {
                ottla_storage::read_committed(&*self.log, &request).await.unwrap()
            } else {
                (ottla_storage::read(&*self.log, &request).await.unwrap(), Vec::new())
            };
            let bytes = read_parts(&slice.parts).await;
            if bytes.is_empty() {
                break;
            }

            for batch in Batches::new(&bytes) {
                let batch = batch.expect("intact batches");
                batch.verify_crc().expect("an intact batch");
                assert!(batch.header.next_offset() > offset, "offsets ascend");
                offset = batch.header.next_offset();
                let records = RecordIter::new(&bytes.slice_ref(batch.bytes), DECOMPRESSED_BYTES_MAX).unwrap();
                let records = records.map(|record| {
                    let record = record.unwrap();
                    let key = record.key.as_ref().map_or(0, |key| key[0]);
                    let written =
                        Written { key, value: record.value, timestamp: record.timestamp.0, written_ms: 0 };
                    (record.offset.0, written)
                });
                let records =
                    if batch.header.attributes.is_control() { Vec::new() } else { records.collect() };
                batches.push(FetchedBatch { header: batch.header, records, listed: listed.clone() });
            }
        }
        batches
    }

    /// The base offsets of the batches of aborted transactions, and of open ones.
    fn aborted_and_open_batches(&self) -> (BTreeSet<i64>, BTreeSet<i64>) {
        let mut aborted = BTreeSet::new();
        let mut open: BTreeMap<i64, Vec<i64>> = BTreeMap::new();
        for batch in &self.batches {
            let producer = batch.header.producer_id.0;
            match batch.marker {
                None if producer >= FIRST_TRANSACTIONAL => {
                    open.entry(producer).or_default().push(batch.header.base_offset.0);
                }
                None => {}
                Some(kind) => {
                    let batches = open.remove(&producer).unwrap_or_default();
                    if kind == ControlRecordType::Abort {
                        aborted.extend(batches);
                    }
                }
            }
        }
        (aborted, open.into_values().flatten().collect())
    }

    async fn check(&self) {
        let (start, end, stable, epochs) = {
            let log = self.log.lock();
            let epochs = log.leader_epochs().clone();
            (log.log_start_offset(), log.log_end_offset(), log.last_stable_offset(), epochs)
        };
        assert_eq!(end, Offset(self.log_end));

        let (aborted, open) = self.aborted_and_open_batches();
        let mut present = BTreeMap::new();
        for FetchedBatch { header, records, .. } in self.read_all().await {
            assert_eq!(epochs.epoch_at(header.base_offset.max(start)), Some(header.leader_epoch));
            present.extend(records);
        }

        let newest = self.check_records(start, &present, &(&aborted | &open));
        self.check_newest_are_retained(newest, &present, &aborted);
        if start == Offset(0) && self.log.lock().high_watermark() == end {
            assert_eq!(stable.0, open.first().copied().unwrap_or(end.0), "the last stable offset");
        }
        self.check_committed(start, stable, &aborted).await;
        self.check_producers();
    }

    /// Checks that the `present` records are as they were written, and that none was cleaned too early. Returns the newest
    /// record of each key, ignoring the batches whose base offsets are `uncommitted`.
    fn check_records(
        &self,
        start: Offset,
        present: &BTreeMap<i64, Written>,
        uncommitted: &BTreeSet<i64>,
    ) -> BTreeMap<u8, (i64, &Written)> {
        let mut newest: BTreeMap<u8, (i64, &Written)> = BTreeMap::new();
        for batch in &self.batches {
            let base = batch.header.base_offset.0;
            for (offset, record) in batch.records.iter().filter(|(offset, _)| *offset >= start.0) {
                let found = present.get(offset);
                if let Some(found) = found {
                    assert_eq!(found, &Written { written_ms: 0, ..record.clone() }, "the record at {offset}");
                }
                let is_untouched = *offset >= self.cleanable_end;
                assert!(found.is_some() || !is_untouched, "the record at {offset} was cleaned too early");
                if !uncommitted.contains(&base) {
                    newest.insert(record.key, (*offset, record));
                }
            }
        }

        let count = self.batches.iter().flat_map(|batch| &batch.records);
        let count = count.filter(|(offset, _)| present.contains_key(offset)).count();
        assert_eq!(count, present.len(), "records that were never written");
        newest
    }

    /// Checks that the newest record of a key is gone only if it is an expired tombstone, and then with all older ones.
    fn check_newest_are_retained(
        &self,
        newest: BTreeMap<u8, (i64, &Written)>,
        present: &BTreeMap<i64, Written>,
        aborted: &BTreeSet<i64>,
    ) {
        let now = self.env.wall_clock().0;
        for (key, (offset, record)) in newest {
            if present.contains_key(&offset) {
                continue;
            }
            assert!(record.value.is_none(), "the newest value of key {key} at {offset} is gone");
            assert!(
                now >= record.written_ms + self.config.delete_retention_ms,
                "the tombstone at {offset} was removed too early"
            );

            let revived = present.iter().find(|(older, other)| **older < offset && other.key == key);
            let revived = revived.filter(|(older, _)| {
                let batch =
                    self.batches.iter().find(|batch| batch.header.last_offset().0 >= **older).unwrap();
                !aborted.contains(&batch.header.base_offset.0)
            });
            assert!(revived.is_none(), "key {key}, deleted at {offset}, is back: {revived:?}");
        }
    }

    /// Reads like a `read_committed` consumer.
    async fn check_committed(&self, start: Offset, stable: Offset, aborted: &BTreeSet<i64>) {
        let from = start.plus((stable.0 - start.0) / 3 * i64::from(self.log_end % 2 == 0));
        let batches = self.read(from, stable, Isolation::ReadCommitted).await;

        // Each fetch lists all aborted transactions that affect its records.
        let mut current: &[AbortedTransaction] = &[];
        let mut aborted_producers: BTreeSet<ProducerId> = BTreeSet::new();
        let mut next = 0;
        for FetchedBatch { header, listed, .. } in &batches {
            if listed != current {
                current = listed;
                aborted_producers.clear();
                next = 0;
            }

            let mut by_start = current.to_vec();
            by_start.sort_by_key(|transaction| transaction.first_offset);
            while let Some(transaction) =
                by_start.get(next).filter(|aborted| aborted.first_offset <= header.last_offset())
            {
                if transaction.last_offset >= header.base_offset {
                    aborted_producers.insert(transaction.producer_id);
                }
                next += 1;
            }

            if header.attributes.is_control() {
                aborted_producers.remove(&header.producer_id);
                continue;
            }
            let is_hidden =
                header.attributes.is_transactional() && aborted_producers.contains(&header.producer_id);
            assert_eq!(
                is_hidden,
                aborted.contains(&header.base_offset.0),
                "the batch at {}",
                header.base_offset
            );
        }
    }

    fn check_producers(&self) {
        let log = self.log.lock();
        let known: BTreeMap<_, _> =
            log.producers().entries().map(|(id, entry)| (id, entry.last_sequence())).collect();
        let start = log.log_start_offset();
        let mut last: BTreeMap<ProducerId, i32> = BTreeMap::new();
        for batch in self.batches.iter().filter(|batch| batch.marker.is_none()) {
            if batch.header.base_offset >= start {
                last.insert(batch.header.producer_id, batch.header.last_sequence());
            }
        }
        for (producer, sequence) in last {
            assert_eq!(known.get(&producer), Some(&sequence), "the last sequence of producer {producer}");
        }
    }
}

async fn open(
    env: &SimEnv,
    config: &Arc<LogConfig>,
    checkpoint: LogCheckpoint,
    after: After,
) -> Arc<Mutex<Log<SimEnv>>> {
    open_at("/data/orders-0", env, config, checkpoint, after).await
}

async fn open_at(
    dir: &str,
    env: &SimEnv,
    config: &Arc<LogConfig>,
    checkpoint: LogCheckpoint,
    after: After,
) -> Arc<Mutex<Log<SimEnv>>> {
    let log = OpenLog {
        env: env.clone(),
        files: FileCache::new(env, 5),
        dir: PathBuf::from(dir),
        config: Arc::clone(config),
        is_clean: after == After::CleanShutdown,
        recovery_point: checkpoint.recovery_point,
        log_start_offset: checkpoint.log_start_offset,
        high_watermark: checkpoint.high_watermark,
        first_dirty_offset: checkpoint.first_dirty_offset,
    };
    Arc::new(Mutex::new(log.open().await.unwrap()))
}

async fn read_parts(parts: &[Part<sim_world::SimFile>]) -> Bytes {
    let mut bytes = BytesMut::new();
    for part in parts {
        match part {
            Part::Bytes(part) => bytes.extend_from_slice(part),
            Part::File { file, position, size_bytes } => {
                bytes.extend_from_slice(&file.read_at(*position, *size_bytes as usize).await.unwrap());
            }
        }
    }
    bytes.freeze()
}
