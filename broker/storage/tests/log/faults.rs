//! The state of a log after an operation has failed partway.

use super::*;

/// If a new segment's files cannot all be created, appends continue in the old segment. Reopening must not treat the new,
/// empty one as the end of the log.
#[test]
fn a_segment_that_could_not_be_created_is_not_the_end_of_the_log() {
    for (suffix, recovery_point) in ["index", "timeindex", "log"].into_iter().zip([0, 3, 2]) {
        simulate(|env| async move {
            let log = open(&env, &config(), START, After::Crash).await;
            log.append(&[1, 2]).await;

            // A directory with the file's name simulates a process that is out of file handles.
            let taken = Path::new(DIR).join(format!("00000000000000000002.{suffix}"));
            env.disk().create_dir_all(&taken).await.unwrap();
            log.log.lock().roll().unwrap_err();
            env.disk().remove_dir_all(&taken).await.unwrap();
            log.append(&[3, 4]).await;
            assert_eq!(log.bases(), [0]);
            ottla_storage::flush_all(&log.log).await.unwrap();
            drop(log);

            let killed = LogCheckpoint { recovery_point: Offset(recovery_point), ..START };
            let log = open(&env, &config(), killed, After::Crash).await;
            assert_eq!((log.bases(), log.log.lock().log_end_offset()), (vec![0], Offset(4)));
            assert_eq!(log.append(&[5]).await.first_offset, Offset(4));
        });
    }
}

/// As above, with an empty segment that an earlier release left behind.
#[test]
fn an_empty_segment_within_another_one_is_dropped() {
    for (after, recovery_point) in
        [(After::CleanShutdown, 4), (After::Crash, 4), (After::Crash, 3), (After::Crash, 0)]
    {
        simulate(|env| async move {
            let log = open(&env, &config(), START, After::Crash).await;
            log.append(&[1, 2]).await;
            log.append(&[3, 4]).await;
            log.close().await;
            overwrite(&env, "00000000000000000002.log", 0, b"");
            let checkpoint = LogCheckpoint { recovery_point: Offset(recovery_point), ..START };
            let log = open(&env, &config(), checkpoint, after).await;
            assert_eq!((log.bases(), log.log.lock().log_end_offset()), (vec![0], Offset(4)));
            assert_eq!(log.append(&[5]).await.first_offset, Offset(4));
        });
    }
}

/// If the newest producer snapshot is lost, an older one in the same segment does not determine the log end offset.
#[test]
fn an_older_snapshot_does_not_determine_the_log_end() {
    simulate(|env| async move {
        let mut checkpoint = START;
        for timestamp in [10, 20] {
            let after = if checkpoint == START { After::Crash } else { After::CleanShutdown };
            let log = open(&env, &config(), checkpoint, after).await;
            log.append(&[timestamp]).await;
            checkpoint = log.close().await;
        }

        let newest = "00000000000000000002.snapshot";
        let intact = contents(&env, newest).await;
        assert!(names(&env).await.contains(&"00000000000000000001.snapshot".to_owned()));
        env.disk().remove_file(&Path::new(DIR).join(newest)).await.unwrap();
        let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
        assert_eq!(log.log.lock().log_end_offset(), Offset(2));
        log.close().await;
        assert_eq!(contents(&env, newest).await, intact, "the snapshot is rebuilt");
        let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
        assert_eq!(log.append(&[30]).await.first_offset, Offset(2));
    });
}

/// Also if it was truncated to the length of an empty snapshot.
#[test]
fn a_corrupt_snapshot_is_rebuilt() {
    simulate(|env| async move {
        let now = env.wall_clock();
        let mut builder = BatchBuilder::new().producer(ProducerId(8), ProducerEpoch(0), 0);
        builder.push(now, None, Some(b"once"), &[]);
        let batch = ProducedBatch::validate(&builder.build(), 9, &config(), now).unwrap();
        let append = async |log: &TestLog| {
            ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(4))).await.unwrap()
        };
        let log = open(&env, &config(), START, After::Crash).await;
        append(&log).await;
        let checkpoint = log.close().await;

        let name = "00000000000000000001.snapshot";
        let intact = contents(&env, name).await;
        let mut flipped = intact.to_vec();
        flipped[20] ^= 1;
        for corrupt in [&flipped[..], &intact[..10]] {
            env.disk().remove_file(&Path::new(DIR).join(name)).await.unwrap();
            overwrite(&env, name, 0, corrupt);

            let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
            assert!(append(&log).await.is_duplicate);
            log.close().await;
            assert_eq!(contents(&env, name).await, intact);
        }
    });
}

/// The future of a flush may be dropped. The next flush covers its work.
#[test]
fn a_cancelled_flush_is_covered_by_the_next() {
    for seed in 0..20 {
        let world = World::new(seed);
        let host = world.host("node");
        let env = host.boot();
        world.block_on(async {
            env.disk().create_dir_all(Path::new("/data")).await.unwrap();
            env.disk().sync_dir(Path::new("/")).await.unwrap();
            let log = open(&env, &config(), START, After::Crash).await;
            log.append(&[1]).await;
            let limit = Duration::from_micros(50 * seed);
            let _ = env::timeout(&env, limit, ottla_storage::flush(&log.log, Offset(1))).await;
            ottla_storage::flush(&log.log, Offset(1)).await.unwrap();
            assert_eq!(log.log.lock().recovery_point(), Offset(1));
        });

        host.lose_power();
        let env = host.boot();
        world.block_on(async {
            let checkpoint = LogCheckpoint { recovery_point: Offset(1), ..START };
            let log = open(&env, &config(), checkpoint, After::Crash).await;
            assert_eq!(log.log.lock().log_end_offset(), Offset(1), "seed {seed}");
            assert_eq!(log.log.lock().leader_epochs().entries(), [(LeaderEpoch(4), Offset(0))]);
        });
    }
}

/// A flush that fails for lack of space leaves the log usable.
#[test]
fn a_flush_on_a_full_disk_can_be_tried_again() {
    let world = World::new(1);
    let host = world.host("node");
    let env = host.boot();
    world.block_on(async {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[1]).await;
        host.set_disk_capacity(host.disk_used_bytes());
        let error = ottla_storage::flush(&log.log, Offset(1)).await.unwrap_err();
        assert!(matches!(error, LogError::Storage(error) if error.is_disk_full() && error.is_log_usable));
        assert_eq!(log.log.lock().recovery_point(), Offset(0));

        host.set_disk_capacity(u64::MAX);
        log.append(&[2]).await;
        ottla_storage::flush(&log.log, Offset(2)).await.unwrap();
        assert_eq!(&contents(&env, "leader-epoch-checkpoint").await[..], b"0\n1\n4 0\n");
    });
}

/// A follower restarts at its leader's log start offset if the leader has deleted all that it lacks, and reports that
/// offset.
#[test]
fn a_full_truncation_survives_a_power_loss() {
    for seed in 0..20 {
        let world = World::new(seed);
        let host = world.host("node");
        let env = host.boot();
        world.block_on(async {
            env.disk().create_dir_all(Path::new("/data")).await.unwrap();
            env.disk().sync_dir(Path::new("/")).await.unwrap();
            let log = open(&env, &config(), START, After::Crash).await;
            log.append(&[1, 2]).await;
            ottla_storage::flush_all(&log.log).await.unwrap();
            ottla_storage::truncate_fully_and_start_at(&log.log, Offset(9), || true).await.unwrap();
        });

        host.lose_power();
        let env = host.boot();
        world.block_on(async {
            let log = open(&env, &config(), START, After::Crash).await;
            assert_eq!(log.log.lock().log_end_offset(), Offset(9), "seed {seed}");
        });
    }
}

/// A log with two durable batches, at offsets 0 to 1 and 2 to 3.
async fn two_batches_on_disk(env: &SimEnv) -> TestLog {
    let log = open(env, &config(), START, After::Crash).await;
    log.append(&[1, 2]).await;
    log.append(&[3, 4]).await;
    ottla_storage::flush_all(&log.log).await.unwrap();
    // Makes the entry of the log's parent directory durable.
    env.disk().sync_dir(Path::new("/")).await.unwrap();
    log
}

/// Otherwise they would reappear at offsets that are committed by then with other records.
#[test]
fn truncated_records_do_not_reappear_after_a_power_loss() {
    for seed in 0..20 {
        let world = World::new(seed);
        let host = world.host("node");
        world.block_on(async {
            let log = two_batches_on_disk(&host.boot()).await;
            ottla_storage::truncate_to(&log.log, Offset(2), || true).await.unwrap();
            drop(log);
            host.lose_power();
            let log = open(&host.boot(), &config(), START, After::Crash).await;
            assert_eq!(log.log.lock().log_end_offset(), Offset(2), "seed {seed}");
        });
    }
}

#[test]
fn a_truncation_that_cannot_be_synced_fails_the_log() {
    let world = World::new(1);
    let host = world.host("node");
    world.block_on(async {
        let log = open(&host.boot(), &config(), START, After::Crash).await;
        log.append(&[1, 2]).await;
        log.append(&[3, 4]).await;
        host.fail_disk(sim_world::DiskFault::Sync, 1);
        let error = ottla_storage::truncate_to(&log.log, Offset(2), || true).await.unwrap_err();
        assert!(error.to_string().contains(".log"), "{error}");
        assert!(log.log.lock().failure().is_some());
    });
}

/// A follower may become the leader during a truncation.
#[test]
fn nothing_is_appended_before_a_truncation_is_durable() {
    let world = World::new(1);
    let host = world.host("node");
    world.block_on(async {
        let log = open(&host.boot(), &config(), START, After::Crash).await;
        log.append(&[1, 2]).await;
        log.append(&[3, 4]).await;
        let mut builder = BatchBuilder::new();
        builder.push(TimestampMs(5), None, None, &[]);
        let batch = ProducedBatch::validate(&builder.build(), 9, &log.config, TimestampMs(5)).unwrap();

        let mut truncation = std::pin::pin!(ottla_storage::truncate_to(&log.log, Offset(2), || true));
        while (&mut truncation).now_or_never().is_none() {
            let appended = log.log.lock().append_as_leader(&batch, LeaderEpoch(5), &Pages::default());
            assert!(matches!(appended, Err(AppendError::Truncating)), "{appended:?}");
            world.sleep(Duration::from_micros(10)).await;
        }
        assert_eq!(log.append(&[5]).await.first_offset, Offset(2));
    });
}

/// The next process sees a valid file, whose old end is still on disk.
#[test]
fn a_truncation_interrupted_by_a_kill_is_made_durable_by_recovery() {
    for seed in 0..20 {
        let world = World::new(seed);
        let host = world.host("node");
        world.block_on(async {
            let log = two_batches_on_disk(&host.boot()).await;
            let size_bytes = log.log.lock().size_bytes();
            let mut truncation = Box::pin(ottla_storage::truncate_to(&log.log, Offset(2), || true));
            while (&mut truncation).now_or_never().is_none() && log.log.lock().size_bytes() == size_bytes {
                world.sleep(Duration::from_micros(10)).await;
            }
            drop(truncation);
            drop(log);

            host.kill();
            drop(open(&host.boot(), &config(), START, After::Crash).await);
            host.lose_power();
            let log = open(&host.boot(), &config(), START, After::Crash).await;
            assert_eq!(log.log.lock().log_end_offset(), Offset(2), "seed {seed}");
        });
    }
}
