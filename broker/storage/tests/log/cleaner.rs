//! Individual cases of log cleaning.

use std::collections::BTreeSet;

use ottla_storage::{CleanerConfig, CleanupPolicy, Dirtiness};
use records::{Batches, DECOMPRESSED_BYTES_MAX, RecordIter};

use super::*;

fn compacted() -> LogConfig {
    LogConfig { cleanup_policy: CleanupPolicy { delete: false, compact: true }, ..config() }
}

impl TestLog {
    async fn put(&self, key: &str, value: Option<&str>, timestamp: i64) {
        let mut builder = BatchBuilder::new();
        builder.push(TimestampMs(timestamp), Some(key.as_bytes()), value.map(str::as_bytes), &[]);
        let batch = ProducedBatch::validate(&builder.build(), 9, &self.config, TimestampMs(1_000)).unwrap();
        let info = ottla_storage::append_as_leader(&self.log, &batch, || Some(LeaderEpoch(4))).await.unwrap();
        self.log.lock().update_high_watermark(info.last_offset.plus(1));
    }

    async fn clean(&self) -> Result<bool, ReadError> {
        ottla_storage::clean(&self.env, &self.log, &CleanerConfig::default(), Offset(i64::MAX)).await
    }

    async fn dirtiness(&self, now: i64) -> Option<Dirtiness> {
        ottla_storage::dirtiness(&self.log, TimestampMs(now)).await.unwrap()
    }

    /// Offset and key of each record.
    async fn keys(&self) -> Vec<(i64, String)> {
        let end = self.log.lock().log_end_offset();
        let mut keys = Vec::new();
        let mut offset = self.log.lock().log_start_offset();
        while offset < end {
            let request = ReadRequest { offset, bytes_max: 1 << 20, upper_bound: end, at_least_one: true };
            let slice = ottla_storage::read(&self.log, &request).await.unwrap();
            for part in slice.parts {
                let env::Part::File { file, position, size_bytes } = part else { panic!("a file") };
                let bytes = file.read_at(position, size_bytes as usize).await.unwrap();
                for batch in Batches::new(&bytes).map(Result::unwrap) {
                    offset = batch.header.next_offset();
                    let records = RecordIter::new(&bytes.slice_ref(batch.bytes), DECOMPRESSED_BYTES_MAX);
                    keys.extend(records.unwrap().map(Result::unwrap).map(|record| {
                        (record.offset.0, String::from_utf8(record.key.unwrap().to_vec()).unwrap())
                    }));
                }
            }
        }
        keys
    }
}

fn keys(keys: &[(i64, &str)]) -> Vec<(i64, String)> {
    keys.iter().map(|(offset, key)| (*offset, (*key).to_owned())).collect()
}

/// Such a batch is stored when only headers are validated and the topic is not yet compacted.
#[test]
fn a_batch_whose_records_are_out_of_order_is_left_as_it_is() {
    simulate(|env| async move {
        let log = open(&env, &compacted(), START, After::Crash).await;
        log.put("a", Some("1"), 1).await;

        let mut builder = BatchBuilder::new();
        (0..2).for_each(|_| builder.push(TimestampMs(1), Some(b"a"), None, &[]));
        // The second record's offset delta, 1 as a varint, becomes that of the first.
        let mut bytes = builder.build().to_vec();
        let second = bytes.len() - 7 + 2;
        assert_eq!(bytes[second], 2);
        bytes[second] = 0;
        let crc = crc32c::crc32c(&bytes[21..]);
        bytes[17..21].copy_from_slice(&crc.to_be_bytes());

        let plain = LogConfig { produce_validation: ottla_storage::ProduceValidation::Header, ..config() };
        let batch = ProducedBatch::validate(&bytes.into(), 9, &plain, TimestampMs(1_000)).unwrap();
        let info = ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(4))).await.unwrap();
        log.log.lock().update_high_watermark(info.last_offset.plus(1));
        log.roll();
        assert!(matches!(log.clean().await, Err(ReadError::Corrupt { .. })));
    });
}

/// `log.cleaner.io.max.bytes.per.second` counts what is read, twice, and what is written.
#[test]
fn the_cleaner_is_throttled() {
    simulate(|env| async move {
        let log = open(&env, &compacted(), START, After::Crash).await;
        for round in 0..100 {
            log.put("a", Some(&"x".repeat(100_000)), round).await;
        }
        log.roll();
        let size_bytes = log.log.lock().size_bytes();

        let config = CleanerConfig { io_bytes_per_second_max: 1e6, ..CleanerConfig::default() };
        let began = env.now();
        assert!(ottla_storage::clean(&env, &log.log, &config, Offset(i64::MAX)).await.unwrap());
        let took = env.now().saturating_since(began).as_secs_f64();
        let expected = 2.0 * size_bytes as f64 / 1e6;
        assert!((0.9 * expected..1.3 * expected).contains(&took), "{took} s for {expected}");
    });
}

#[test]
fn a_tombstone_is_removed_after_its_key_and_its_delete_horizon() {
    simulate(|env| async move {
        let config = LogConfig { delete_retention_ms: 60_000, ..compacted() };
        let log = open(&env, &config, START, After::Crash).await;
        log.put("a", Some("1"), 1).await;
        log.put("b", Some("1"), 1).await;
        log.put("a", None, 1).await;
        log.roll();
        assert!(log.clean().await.unwrap());
        assert_eq!(log.keys().await, keys(&[(1, "b"), (2, "a")]));
        assert!(!log.clean().await.unwrap(), "all of it is clean");

        let clean_after = async |seconds| {
            env.sleep(Duration::from_secs(seconds)).await;
            log.put("c", Some("1"), 1).await;
            log.roll();
            assert!(log.clean().await.unwrap());
            log.keys().await
        };
        assert_eq!(clean_after(1).await, keys(&[(1, "b"), (2, "a"), (3, "c")]), "before the delete horizon");
        assert_eq!(clean_after(61).await, keys(&[(1, "b"), (4, "c")]), "after the delete horizon");
        assert_eq!(log.bases(), [0, 5], "small segments become one");
    });
}

#[test]
fn cleaning_is_due_by_dirty_ratio_or_max_compaction_lag() {
    simulate(|env| async move {
        let config = LogConfig { compaction_lag_max_ms: 10_000, compaction_lag_min_ms: 100, ..compacted() };
        let log = open(&env, &config, START, After::Crash).await;
        log.put("a", Some("1"), 1_000).await;
        assert_eq!(log.dirtiness(5_000).await, None, "there is only an active segment");
        log.roll();
        assert_eq!(log.dirtiness(1_050).await, None, "within min.compaction.lag.ms");
        assert_eq!(log.dirtiness(1_100).await, Some(Dirtiness { ratio: 1.0, is_due: true }));

        assert!(log.clean().await.unwrap());
        log.put("a", Some("2"), 1_000).await;
        log.roll();
        assert_eq!(log.dirtiness(5_000).await, Some(Dirtiness { ratio: 0.5, is_due: false }));
        assert_eq!(log.dirtiness(11_001).await, Some(Dirtiness { ratio: 0.5, is_due: true }));

        let config = LogConfig { cleanup_policy: CleanupPolicy { delete: true, compact: false }, ..config };
        log.log.lock().set_config(Arc::new(config));
        assert_eq!(log.dirtiness(11_001).await, None);
    });
}

#[test]
fn a_corrupt_log_is_not_cleaned_and_loses_nothing() {
    simulate(|env| async move {
        let log = open(&env, &compacted(), START, After::Crash).await;
        for _ in 0..3 {
            log.put("a", Some("value"), 1).await;
            log.roll();
        }
        ottla_storage::flush_all(&log.log).await.unwrap();
        let before: BTreeSet<_> = names(&env).await.into_iter().collect();

        overwrite(&env, "00000000000000000001.log", 70, b"x");
        let error = log.clean().await.unwrap_err();
        assert!(matches!(error, ReadError::Corrupt { .. }), "{error}");
        assert!(log.log.lock().failure().is_none());
        assert_eq!(log.bases(), [0, 1, 2, 3]);
        assert!(before.is_superset(&names(&env).await.into_iter().collect()));
    });
}

/// The files that Apache Kafka leaves when it crashes while swapping in a cleaned segment.
#[test]
fn an_interrupted_swap_is_completed_or_rolled_back() {
    simulate(|env| async move {
        let log = open(&env, &compacted(), START, After::Crash).await;
        for _ in 0..3 {
            log.put("a", Some("value"), 1).await;
            log.roll();
        }
        let checkpoint = log.close().await;
        let files: Vec<_> = all_contents(&env).await;
        let cleaned = open(&env, &compacted(), checkpoint, After::CleanShutdown).await;
        assert!(cleaned.clean().await.unwrap());
        drop(cleaned);
        let new: Vec<_> = all_contents(&env)
            .await
            .into_iter()
            .filter(|(name, _)| name.starts_with("00000000000000000000."))
            .collect();

        let completed = &[(2, "a")][..];
        let rolled_back = &[(0, "a"), (1, "a"), (2, "a")][..];
        for (has_cleaned_too, expected) in [(false, completed), (true, rolled_back)] {
            env.disk().remove_dir_all(Path::new(DIR)).await.unwrap();
            env.disk().create_dir_all(Path::new(DIR)).await.unwrap();
            files.iter().for_each(|(name, bytes)| overwrite(&env, name, 0, bytes));
            new.iter().for_each(|(name, bytes)| overwrite(&env, &format!("{name}.swap"), 0, bytes));
            if has_cleaned_too {
                overwrite(&env, "00000000000000000000.txnindex.cleaned", 0, b"");
            }
            for after in After::BOTH {
                let log = open(&env, &compacted(), checkpoint, after).await;
                assert_eq!(log.keys().await, keys(expected));
                assert!(
                    names(&env)
                        .await
                        .iter()
                        .all(|name| !name.ends_with(".swap") && !name.ends_with(".cleaned"))
                );
            }
        }
    });
}

#[test]
fn cleaning_stays_due_until_the_passes_have_covered_all_keys() {
    simulate(|env| async move {
        let log = open(&env, &compacted(), START, After::Crash).await;
        for key in (0..20).chain([0]) {
            log.put(&format!("k{key:02}"), Some("1"), 1_000).await;
            log.roll();
        }

        // Four keys fit into this map.
        let config = CleanerConfig { key_bytes_max: 0, ..CleanerConfig::default() };
        let mut pass_count = 0;
        while log.dirtiness(1_000).await.is_some_and(|dirtiness| dirtiness.is_due) {
            assert!(ottla_storage::clean(&env, &log.log, &config, Offset(i64::MAX)).await.unwrap());
            pass_count += 1;
        }
        assert_eq!(pass_count, 6);
        assert_eq!(log.keys().await.len(), 20);

        log.put("k00", Some("2"), 1_000).await;
        log.roll();
        assert!(!log.dirtiness(1_000).await.unwrap().is_due, "the dirty ratio applies again");
    });
}

#[test]
fn a_record_beyond_the_memory_limit_is_kept_and_is_not_corrupt() {
    simulate(|env| async move {
        let memory = ottla_storage::LogMemory::new(1 << 20, 1);
        let log = open(&env, &LogConfig { memory, ..compacted() }, START, After::Crash).await;
        let mut builder = BatchBuilder::new().compression(records::Compression::Lz4, None);
        builder.push(TimestampMs(1_000), Some(b"a"), Some(&vec![0; 3 << 20]), &[]);
        let batch = builder.build();
        let batch = ottla_storage::validate_large(&log.log, &batch, 9, &log.config, TimestampMs(1_000))
            .await
            .unwrap();
        ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(4))).await.unwrap();
        log.put("a", Some("2"), 1_000).await;
        log.roll();

        let error = log.clean().await.unwrap_err();
        assert!(matches!(error, ReadError::OutOfMemory { position: 0, .. }), "{error}");
        assert_eq!(log.keys().await, keys(&[(0, "a"), (1, "a")]));

        log.log.lock().set_config(Arc::new(compacted()));
        assert!(log.clean().await.unwrap());
        assert_eq!(log.keys().await, keys(&[(1, "a")]));
    });
}

#[test]
fn retention_waits_for_a_pass() {
    simulate(|env| async move {
        let cleanup_policy = CleanupPolicy { delete: true, compact: true };
        let log = open(
            &env,
            &LogConfig { cleanup_policy, retention_ms: Some(1_000), ..config() },
            START,
            After::Crash,
        )
        .await;
        for timestamp in [1, 2] {
            log.put("a", Some(&"x".repeat(100_000)), timestamp).await;
            log.roll();
        }

        let slowly = CleanerConfig { io_bytes_per_second_max: 1e4, ..CleanerConfig::default() };
        let retaining = async {
            env.sleep(Duration::from_secs(1)).await;
            log.retain(10_000).await
        };
        let (cleaned, removal) =
            futures::join!(ottla_storage::clean(&env, &log.log, &slowly, Offset(i64::MAX)), retaining);
        assert!(cleaned.unwrap() && removal.is_postponed);
        assert_eq!(log.keys().await, keys(&[(1, "a")]));
        assert!(!log.retain(10_000).await.is_empty());
        assert_eq!(log.keys().await, []);
    });
}

#[test]
fn records_without_timestamps_are_rolled_compacted_and_deleted_by_the_clock() {
    simulate(|env| async move {
        let config = LogConfig {
            cleanup_policy: CleanupPolicy { delete: true, compact: true },
            segment_ms: 10_000,
            compaction_lag_min_ms: 60_000,
            retention_ms: Some(100_000),
            ..config()
        };
        let log = open(&env, &config, START, After::Crash).await;
        for pause in [0, 5, 6] {
            env.sleep(Duration::from_secs(pause)).await;
            log.put("a", Some("1"), -1).await;
        }
        assert_eq!(log.bases(), [0, 2]);
        assert!(!log.clean().await.unwrap(), "the segment is younger than the lag");

        env.sleep(Duration::from_secs(60)).await;
        assert!(log.clean().await.unwrap());
        assert_eq!(log.keys().await, keys(&[(1, "a"), (2, "a")]));
        assert!(
            !log.retain(env.wall_clock().0 + 35_000).await.is_empty(),
            "cleaning does not renew a segment"
        );
        assert_eq!(log.bases(), [2]);
    });
}
