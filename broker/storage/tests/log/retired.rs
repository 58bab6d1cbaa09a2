//! A log whose topic was deleted.

use super::*;

/// Deleting a topic renames its directory, and a new topic of that name reuses the path. Late operations on the old log
/// must neither touch the new log's files nor look like a disk failure.
#[test]
fn a_retired_log_touches_nothing_any_more() {
    simulate(|env| async move {
        let config = LogConfig { retention_ms: Some(100), index_interval_bytes: 0, ..config() };
        let old = open(&env, &config, START, After::Crash).await;
        for timestamp in [1, 2, 3] {
            old.append(&[timestamp]).await;
            old.roll();
        }
        ottla_storage::retire(&old.log).await;
        let renamed = Path::new("/data/orders-0.1234-delete");
        env.disk().rename(Path::new(DIR), renamed).await.unwrap();
        let new = open(&env, &config, START, After::Crash).await;
        new.append(&[1_000]).await;
        let before = all_contents(&env).await;

        let mut builder = BatchBuilder::new();
        builder.push(TimestampMs(5), None, Some(b"late"), &[]);
        let batch = ProducedBatch::validate(&builder.build(), 9, &config, TimestampMs(5)).unwrap();
        let append = ottla_storage::append_as_leader(&old.log, &batch, || Some(LeaderEpoch(4))).await;
        assert!(matches!(append, Err(AppendError::NotLeader)));
        for offset in 0..4 {
            let upper_bound = Offset(3);
            let request =
                ReadRequest { offset: Offset(offset), bytes_max: 1, upper_bound, at_least_one: true };
            let read = ottla_storage::read(&old.log, &request).await;
            assert!(matches!(read, Err(ReadError::NotLeader)));
        }
        let found = ottla_storage::offset_for_timestamp(&old.log, TimestampMs(0)).await;
        assert!(matches!(found, Err(ReadError::NotLeader)));
        let found = ottla_storage::max_timestamp_offset(&old.log).await;
        assert!(matches!(found, Err(ReadError::NotLeader)));
        let removed = ottla_storage::delete_old_segments(&env, &old.log, TimestampMs(i64::MAX)).await;
        assert!(matches!(removed, Err(ReadError::NotLeader)));
        assert!(matches!(old.log.lock().delete_records(None), Err(ReadError::NotLeader)));
        for flushed in [
            ottla_storage::flush(&old.log, Offset(1)).await,
            ottla_storage::flush_all(&old.log).await,
            ottla_storage::truncate_to(&old.log, Offset(1), || true).await,
            ottla_storage::truncate_fully_and_start_at(&old.log, Offset(9), || true).await,
            old.log.lock().roll().map(drop),
        ] {
            assert!(matches!(flushed, Err(LogError::NotLeader)));
        }
        assert_eq!(old.files.open_file_count(), 0);
        assert_eq!(all_contents(&env).await, before);
        assert_eq!(new.read(0, 1).await.first_offset, Some(0));
    });
}

#[derive(Clone, Copy)]
enum Operation {
    Read(Offset),
    FindByTime,
    Flush,
    Retention,
}

const OPERATIONS: [Operation; 7] = [
    Operation::Read(Offset(0)),
    Operation::Read(Offset(15)),
    Operation::Read(Offset(12)),
    Operation::Read(Offset(29)),
    Operation::FindByTime,
    Operation::Flush,
    Operation::Retention,
];

/// Runs an operation on a log that may be retired meanwhile, and checks that it reports no disk failure.
async fn run(old: &TestLog, operation: Operation) {
    match operation {
        Operation::Read(offset) => {
            let upper_bound = Offset(30);
            let request = ReadRequest { offset, bytes_max: 1, upper_bound, at_least_one: true };
            let read = ottla_storage::read(&old.log, &request).await;
            assert!(
                matches!(read, Ok(_) | Err(ReadError::NotLeader | ReadError::OffsetOutOfRange { .. })),
                "{read:?}"
            );
        }
        Operation::FindByTime => {
            let found = ottla_storage::offset_for_timestamp(&old.log, TimestampMs(25)).await;
            assert!(matches!(found, Ok(_) | Err(ReadError::NotLeader)), "{found:?}");
        }
        Operation::Flush => {
            let flushed = ottla_storage::flush_all(&old.log).await;
            assert!(matches!(flushed, Ok(()) | Err(LogError::NotLeader)), "{flushed:?}");
        }
        Operation::Retention => {
            let now = TimestampMs(1_000);
            let removal = ottla_storage::delete_old_segments(&old.env, &old.log, now).await;
            assert!(matches!(removal, Ok(_) | Err(ReadError::NotLeader)), "{removal:?}");
        }
    }
}

/// An operation that is running when its log is retired either succeeds or fails with `NotLeader`, whatever the timing,
/// and does not touch the successor's files.
#[test]
fn operations_running_during_retirement_do_not_touch_the_successor() {
    for seed in 0..60 {
        let delay_us = seed * 100;
        let world = World::new(seed);
        let host = world.host("node");
        let config = LogConfig { retention_ms: Some(100), index_interval_bytes: 0, ..config() };
        let env = host.boot();
        let checkpoint = world.block_on(async {
            let log = open(&env, &config, START, After::Crash).await;
            for timestamp in 1..=30 {
                log.append(&[timestamp]).await;
                if timestamp % 10 == 0 {
                    log.roll();
                }
            }
            env.disk().sync_dir(Path::new("/")).await.unwrap();
            log.close().await
        });

        // The page cache is empty after a boot, and the index of one segment is corrupt.
        host.lose_power();
        let env = host.boot();
        overwrite(&env, "00000000000000000010.index", 0, &[0xff; 40]);
        world.block_on(async {
            let old = Arc::new(open(&env, &config, checkpoint, After::CleanShutdown).await);
            let ended = Arc::new(Mutex::new(0));
            for operation in OPERATIONS {
                let old = Arc::clone(&old);
                let ended = Arc::clone(&ended);
                env.spawn("operation", async move {
                    run(&old, operation).await;
                    *ended.lock() += 1;
                });
            }

            env.sleep(Duration::from_micros(delay_us)).await;
            ottla_storage::retire(&old.log).await;
            env.disk().rename(Path::new(DIR), Path::new("/data/orders-0.1234-delete")).await.unwrap();
            let new = open(&env, &config, START, After::Crash).await;
            new.append(&[1_000]).await;
            let before = all_contents(&env).await;

            while *ended.lock() < OPERATIONS.len() {
                env.sleep(Duration::from_micros(100)).await;
            }
            assert_eq!(all_contents(&env).await, before);
            assert_eq!(new.read(0, 1).await.first_offset, Some(0));
        });
    }
}
