//! A lost segment file keeps its offsets and is repaired, and a deleted one is not missed.

use ottla_storage::{RepairError, Unrecoverable};
use sim_world::Host;

use super::repair::on_host;
use super::*;

const BASES: [i64; 4] = [0, 2, 4, 6];
const END: i64 = 8;
const LOSSES: [&[i64]; 6] = [&[0], &[2], &[4], &[6], &[0, 2], &BASES];
/// What the names of the lost files start with, after the base offset.
const LOG_ONLY: &str = ".log";
const ALL_FILES: &str = ".";
const LIST: &str = "segment-list";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Moment {
    Running,
    AfterShutdown,
    AfterCrash,
}

/// A flushed log with two batches of one record in each segment, and all its batches.
async fn written(env: &SimEnv, config: &LogConfig) -> (TestLog, Bytes) {
    env.disk().create_dir_all(Path::new("/data")).await.unwrap();
    env.disk().sync_dir(Path::new("/")).await.unwrap();

    let log = open(env, config, START, After::Crash).await;
    for base in BASES {
        log.roll();
        log.append(&[base]).await;
        log.append(&[base + 1]).await;
    }
    ottla_storage::flush_all(&log.log).await.unwrap();
    (log, all_batches(env).await)
}

async fn all_batches(env: &SimEnv) -> Bytes {
    let files = all_contents(env).await.into_iter().filter(|(name, _)| name.ends_with(".log"));
    files.flat_map(|(_, contents)| contents).collect()
}

fn lose(host: &Host, bases: &[i64], suffix: &str) {
    for name in host.file_names(Path::new(DIR)) {
        if bases.iter().any(|base| name.starts_with(&format!("{base:020}{suffix}"))) {
            host.lose_file(&Path::new(DIR).join(name));
        }
    }
}

fn compacted() -> LogConfig {
    let mut config = config();
    config.cleanup_policy.compact = true;
    config
}

fn lost(log: &TestLog) -> Vec<i64> {
    log.log.lock().lost_segments().map(|base| base.0).collect()
}

async fn read(log: &TestLog, offset: i64) -> Result<Option<Offset>, ReadError> {
    let request =
        ReadRequest { offset: Offset(offset), bytes_max: 1, upper_bound: Offset(END), at_least_one: true };
    ottla_storage::read_committed(&log.log, &request).await.map(|(slice, _)| slice.first_offset)
}

async fn repair_from(log: &TestLog, base: i64, whole: &Bytes) {
    let batch_bytes = whole.len() / END as usize;
    let copy = |offset: Offset| std::future::ready(Ok(whole.slice(offset.0 as usize * batch_bytes..)));
    ottla_storage::repair_segment(&log.log, Offset(base), Unrecoverable::Keep, copy).await.unwrap();
}

async fn repair_alone(log: &TestLog, base: i64, unrecoverable: Unrecoverable) -> Result<bool, RepairError> {
    let copy = |_| std::future::ready(Err("there is no other replica".to_owned()));
    ottla_storage::repair_segment(&log.log, Offset(base), unrecoverable, copy).await
}

#[test]
fn lost_segments_cannot_be_read_until_they_are_repaired() {
    for config in [config(), compacted()] {
        for moment in [Moment::Running, Moment::AfterShutdown, Moment::AfterCrash] {
            for bases in LOSSES {
                for suffix in [LOG_ONLY, ALL_FILES] {
                    on_host(|host, env| lose_and_repair(host, env, &config, moment, bases, suffix));
                }
            }
        }
    }
}

async fn lose_and_repair(
    host: Host,
    env: SimEnv,
    config: &LogConfig,
    moment: Moment,
    bases: &[i64],
    suffix: &str,
) {
    let case = format!("{moment:?}, {bases:?}{suffix}, {:?}", config.cleanup_policy);
    let (mut log, whole) = written(&env, config).await;
    let checkpoint = log.log.lock().checkpoint();
    if moment != Moment::AfterCrash {
        // A log that was just opened has no open files.
        log = open(&env, config, log.close().await, After::CleanShutdown).await;
    }

    lose(&host, bases, suffix);
    if moment == Moment::Running {
        let found = ottla_storage::segments_without_files(&log.log).await.unwrap();
        assert!(found.iter().map(|base| &base.0).eq(bases), "{case}: {found:?}");
    } else {
        let after = if moment == Moment::AfterShutdown { After::CleanShutdown } else { After::Crash };
        log = open(&env, config, checkpoint, after).await;
    }

    let failed = repair_alone(&log, bases[0], Unrecoverable::Keep).await;
    assert!(matches!(failed, Err(RepairError::NoCopy { .. })), "{case}: {failed:?}");
    assert_eq!(lost(&log), bases, "{case}");
    for offset in 0..END {
        let read = read(&log, offset).await;
        if bases.contains(&(offset / 2 * 2)) {
            assert!(matches!(read, Err(ReadError::Corrupt { .. })), "{case}: {read:?}");
        } else {
            assert_eq!(read.unwrap(), Some(Offset(offset)), "{case}");
        }
    }
    assert!(ottla_storage::offset_for_timestamp(&log.log, TimestampMs(bases[0])).await.is_err(), "{case}");

    for base in bases {
        repair_from(&log, *base, &whole).await;
    }
    assert!(all_batches(&env).await == whole, "{case}");
    assert!(log.log.lock().corrupt_segments().is_empty(), "{case}");
    assert_eq!(log.append(&[9]).await.first_offset, Offset(END), "{case}");
}

#[test]
fn crashes_before_the_first_checkpoint_keep_the_loss_and_the_later_segments() {
    on_host(|host, env| async move {
        written(&env, &config()).await;
        lose(&host, &[0], ALL_FILES);

        for _ in 0..2 {
            let log = open(&env, &config(), START, After::Crash).await;
            assert_eq!(lost(&log), [0]);
            assert_eq!(log.log.lock().log_end_offset(), Offset(END));
        }
    });
}

#[test]
fn a_deleted_file_that_is_still_open_needs_no_replica() {
    on_host(|host, env| async move {
        let (log, _) = written(&env, &config()).await;
        log.append(&[8]).await;
        let whole = all_batches(&env).await;
        lose(&host, &[6], ALL_FILES);

        assert!(repair_alone(&log, 6, Unrecoverable::Keep).await.unwrap());
        assert!(all_batches(&env).await == whole);
    });
}

#[test]
fn a_loss_is_accepted_by_deleting_the_records_or_by_setting_them_aside() {
    on_host(|host, env| async move {
        let checkpoint = written(&env, &config()).await.0.close().await;
        lose(&host, &[0, 4], LOG_ONLY);
        let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;

        log.log.lock().delete_records(Some(Offset(2))).unwrap();
        log.retain(0).await.purge(env.disk()).await.unwrap();
        assert_eq!(lost(&log), [4]);

        repair_alone(&log, 4, Unrecoverable::SetAside).await.unwrap();
        let log = open(&env, &config(), log.close().await, After::CleanShutdown).await;
        assert_eq!(lost(&log), [0; 0]);
        assert_eq!(read(&log, 4).await.unwrap(), Some(Offset(5)), "the empty batch that closes the hole");
    });
}

#[test]
fn a_lost_segment_expires_with_the_next_one() {
    on_host(|host, env| async move {
        let config = LogConfig { retention_ms: Some(100), ..config() };
        let checkpoint = written(&env, &config).await.0.close().await;
        lose(&host, &[0], LOG_ONLY);
        let log = open(&env, &config, checkpoint, After::CleanShutdown).await;

        assert!(log.retain(103).await.is_empty());
        assert!(!log.retain(104).await.is_empty());
        assert_eq!(log.bases(), [4, 6]);
    });
}

#[test]
fn without_a_list_only_an_orphaned_index_shows_a_loss() {
    for (suffix, expected) in [(LOG_ONLY, &[0][..]), (ALL_FILES, &[])] {
        on_host(|host, env| async move {
            let checkpoint = written(&env, &config()).await.0.close().await;
            host.lose_file(&Path::new(DIR).join(LIST));
            lose(&host, &[0], suffix);

            assert_eq!(lost(&open(&env, &config(), checkpoint, After::CleanShutdown).await), expected);
        });
    }
}

#[derive(Clone, Copy, Debug)]
enum Deletion {
    Retention,
    Compaction,
    Truncation,
    FullTruncation,
}

const DELETIONS: [Deletion; 4] =
    [Deletion::Retention, Deletion::Compaction, Deletion::Truncation, Deletion::FullTruncation];

async fn delete(TestLog { env, log, .. }: &TestLog, deletion: Deletion) {
    match deletion {
        Deletion::Retention => {
            log.lock().delete_records(Some(Offset(4))).unwrap();
            let removal = ottla_storage::delete_old_segments(env, log, TimestampMs(0)).await.unwrap();
            removal.purge(env.disk()).await.unwrap();
        }
        Deletion::Compaction => {
            assert!(ottla_storage::clean(env, log, &Default::default(), Offset(END)).await.unwrap())
        }
        Deletion::Truncation => ottla_storage::truncate_to(log, Offset(3), || true).await.unwrap(),
        Deletion::FullTruncation => {
            ottla_storage::truncate_fully_and_start_at(log, Offset(20), || true).await.unwrap()
        }
    }
}

/// The power fails ever later, until the deletion completes.
#[test]
fn a_power_loss_during_a_deletion_is_no_loss() {
    for deletion in DELETIONS {
        for step in 0.. {
            let world = World::new(step);
            let host = world.host("node");
            let env = host.boot();
            let (log, _) = world.block_on(written(&env, &compacted()));
            let checkpoint = log.log.lock().checkpoint();

            let limit = Duration::from_micros(100 * step);
            let completed = world.block_on(async { env::timeout(&env, limit, delete(&log, deletion)).await });
            drop(log);
            host.lose_power();

            let log = world.block_on(open(&host.boot(), &compacted(), checkpoint, After::Crash));
            assert_eq!(lost(&log), [0; 0], "{deletion:?} after {limit:?}");
            if completed.is_some() {
                break;
            }
        }
    }
}

/// Apache Kafka and older releases leave the list as it is. Kafka also omits the log start offset from its checkpoint.
#[test]
fn a_deletion_by_a_broker_that_knows_no_list_is_no_loss() {
    for deletion in DELETIONS {
        simulate(|env| async move {
            let (log, _) = written(&env, &compacted()).await;
            let list = contents(&env, LIST).await;
            delete(&log, deletion).await;
            log.append(&[9]).await;
            let bases = log.bases();
            let checkpoint = LogCheckpoint { log_start_offset: Offset(0), ..log.close().await };
            env.disk().write_atomic(&Path::new(DIR).join(LIST), list).await.unwrap();

            assert_eq!(
                open(&env, &compacted(), checkpoint, After::CleanShutdown).await.bases(),
                bases,
                "{deletion:?}"
            );
        });
    }
}

#[test]
fn retention_on_a_full_disk_is_no_loss() {
    on_host(|host, env| async move {
        let (log, _) = written(&env, &config()).await;
        host.set_disk_capacity(host.disk_used_bytes());
        delete(&log, Deletion::Retention).await;
        host.set_disk_capacity(u64::MAX);

        assert_eq!(open(&env, &config(), START, After::Crash).await.bases(), [4, 6]);
    });
}
