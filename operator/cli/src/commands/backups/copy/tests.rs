//! Every run has a source that it may only read, and a target from which it may delete only to prune.

mod buckets;

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use model::Uuid;
use remote::{Head, Owner, RecoveryPoint, keys};

use self::buckets::{Access, TestBucket, day, name};
use super::*;

const TODAY: i64 = 100;

async fn run(
    source: &TestBucket,
    target: &TestBucket,
    options: CopyOptions,
) -> Result<CopyReport, CommandError> {
    let prunes = options.prune_older_than.is_some();
    run_into(source, target.open(move |access, _| prunes || access != Access::Delete), options).await
}

async fn run_into(
    source: &TestBucket,
    target: Source,
    options: CopyOptions,
) -> Result<CopyReport, CommandError> {
    copy(&source.open(|access, _| access == Access::Read), target, &options, day(TODAY), 1).await
}

fn newest() -> CopyOptions {
    CopyOptions::default()
}

fn all() -> CopyOptions {
    CopyOptions { all: true, ..newest() }
}

fn keeping(day_count: u64) -> CopyOptions {
    CopyOptions { prune_older_than: Some(Duration::from_hours(24 * day_count)), ..newest() }
}

#[track_caller]
fn assert_fails(result: Result<CopyReport, CommandError>, part: &str) {
    let message = result.unwrap_err().message;
    assert!(message.contains(part), "{message}");
}

#[tokio::test]
async fn the_newest_and_the_pinned_are_copied_and_then_only_what_is_new() {
    let source = TestBucket::with_points(&[(1, 0..2), (2, 0..3), (3, 1..4)]);
    source.set_pins(&[("audit", 1)]);
    let target = TestBucket::empty();

    assert!(run(&source, &target, newest()).await.unwrap().is_whole());
    assert_eq!(target.verified_days().await, [1, 3]);

    source.add_point(4, 1..5);
    let report = run(&source, &target, all()).await.unwrap();
    assert_eq!(target.verified_days().await, [1, 2, 3, 4]);
    // A point has one part and one manifest, and only the last has a new data object.
    assert_eq!(Vec::from_iter(report.points.values().map(|point| point.object_count)), [0, 2, 0, 3]);

    let head = Head::decode(&fs::read(target.path(&keys::head(&target.folder()))).unwrap()).unwrap();
    assert!(head.end().0 == 5 && head.has_manifests, "{head:?}");
}

#[tokio::test]
async fn a_run_that_ends_at_any_write_leaves_whole_points_and_the_next_finishes_it() {
    for allowed_count in 0.. {
        let source = TestBucket::with_points(&[(1, 0..2)]);
        let target = TestBucket::empty();
        run(&source, &target, newest()).await.unwrap();
        source.add_point(2, 1..3);

        let count = AtomicUsize::new(0);
        let failing = target.open(move |access, _| {
            access == Access::Read || count.fetch_add(1, Ordering::Relaxed) < allowed_count
        });
        let has_finished = run_into(&source, failing, keeping(1)).await.is_ok();
        assert!(!target.verified_days().await.is_empty());

        run(&source, &target, keeping(1)).await.unwrap();
        assert_eq!(target.verified_days().await, [2]);
        assert_eq!(target.keys(".data"), source.keys(".data")[1..]);
        if has_finished {
            assert!(allowed_count > 10, "the run made only {allowed_count} changes");
            return;
        }
    }
}

#[tokio::test]
async fn a_corrupt_object_is_named_and_never_copied() {
    let source = TestBucket::with_points(&[(1, 0..2)]);
    for key in source.keys("").iter().filter(|key| *key != keys::OWNER) {
        let target = TestBucket::empty();
        source.corrupt(key);
        let report = run(&source, &target, newest()).await.unwrap();
        source.corrupt(key);

        assert!(!report.is_whole() && report.points[&name(1)].problems[0].contains(key), "{report:?}");
        assert!(!target.path(key).exists() && target.verified_days().await.is_empty(), "{key}");
    }
}

#[tokio::test]
async fn later_corruption_of_the_source_neither_spreads_nor_lets_the_copy_be_pruned() {
    let source = TestBucket::with_points(&[(1, 0..2)]);
    let target = TestBucket::empty();
    run(&source, &target, newest()).await.unwrap();

    source.add_point(2, 0..3);
    source.corrupt(&source.keys(".data")[0]);
    assert!(run(&source, &target, newest()).await.unwrap().is_whole());

    source.add_point(3, 0..4);
    source.corrupt(&source.keys(".data")[3]);
    assert!(!run(&source, &target, keeping(1)).await.unwrap().is_whole());
    assert_eq!(target.verified_days().await, [1, 2]);
}

#[tokio::test]
async fn a_repair_replaces_each_corrupt_object_of_the_copy() {
    let source = TestBucket::with_points(&[(1, 0..2)]);
    source.set_pins(&[("audit", 1)]);
    let target = TestBucket::empty();
    run(&source, &target, newest()).await.unwrap();

    for key in target.keys("").iter().filter(|key| *key != keys::OWNER) {
        let intact = fs::read(target.path(key)).unwrap();
        target.corrupt(key);
        assert!(run(&source, &target, CopyOptions { repair: true, ..newest() }).await.unwrap().is_whole());
        assert_eq!(fs::read(target.path(key)).unwrap(), intact, "{key}");
    }
}

#[tokio::test]
async fn the_successor_of_a_point_that_expires_meanwhile_is_copied() {
    let source = Arc::new(TestBucket::with_points(&[(1, 0..2)]));
    let cluster = Arc::clone(&source);
    let expiring = source.open(move |_, key| {
        if key.ends_with(".data") && fs::remove_dir_all(cluster.path(&keys::point(&name(1)))).is_ok() {
            fs::remove_file(cluster.path(key)).unwrap();
            cluster.add_point(2, 1..3);
        }
        true
    });

    let target = TestBucket::empty();
    let report = copy(&expiring, target.open(|_, _| true), &newest(), day(TODAY), 1).await.unwrap();
    assert!(report.is_whole() && report.points[&name(1)].state == CopyState::Expired, "{report:?}");
    assert_eq!(target.verified_days().await, [2]);
}

#[tokio::test]
async fn only_an_empty_bucket_or_the_copy_of_the_same_backup_is_written() {
    let source = TestBucket::with_points(&[(1, 0..2)]);
    let target = TestBucket::empty();
    assert_fails(run(&source, &source, newest()).await, "it is the source");
    run(&source, &target, newest()).await.unwrap();

    let mut stranger = TestBucket::empty();
    stranger.topic = Uuid([2; 16]);
    stranger.add_point(9, 0..2);
    assert_fails(run(&source, &stranger, newest()).await, "it is not empty");
    for generation in [1, 2] {
        stranger.set_owner("stranger", generation);
        assert_fails(run(&source, &stranger, newest()).await, "the bucket of cluster stranger");
        assert_fails(run(&stranger, &target, newest()).await, "the copy of another backup");
    }

    source.set_owner("successor", 2);
    source.add_point(2, 0..3);
    run(&source, &target, newest()).await.unwrap();
    assert_eq!(target.verified_days().await, [1, 2]);
    assert_eq!(Owner::decode(&fs::read(target.path(keys::OWNER)).unwrap()).unwrap().generation, 2);
}

#[tokio::test]
async fn a_takeover_of_the_copy_stops_a_run_before_it_writes_a_head() {
    let source = TestBucket::with_points(&[(1, 0..2)]);
    let target = Arc::new(TestBucket::empty());
    let restored = Arc::clone(&target);
    let contested = target.open(move |_, key| {
        if key.ends_with(".data") {
            restored.set_owner("restored", 2);
        }
        true
    });

    assert_fails(run_into(&source, contested, newest()).await, "a restored cluster");
    assert!(target.keys(keys::HEAD).is_empty() && target.verified_days().await.is_empty());
}

#[tokio::test]
async fn a_point_of_level_1_is_refused() {
    let source = TestBucket::with_points(&[]);
    source.write(
        &keys::point_complete(&name(1)),
        &RecoveryPoint::new(name(1), day(1), 1, String::new()).encode(),
    );
    let target = TestBucket::empty();
    assert_fails(run(&source, &target, newest()).await, "before level 2");
    assert!(target.keys("").is_empty());

    source.add_point(2, 0..2);
    assert_eq!(run(&source, &target, all()).await.unwrap().points[&name(1)].state, CopyState::Skipped);
    assert_eq!(target.verified_days().await, [2]);
}

#[tokio::test]
async fn pruning_keeps_recent_points_and_pins_that_the_source_has_lost() {
    let mut source = TestBucket::with_points(&[(1, 0..2), (2, 2..4), (3, 4..6)]);
    let deleted_topic = source.folder();
    source.topic = Uuid([2; 16]);
    source.add_point(95, 0..2);
    source.add_point(99, 2..4);
    source.set_pins(&[("removed", 1), ("moved", 3)]);
    let target = TestBucket::empty();
    run(&source, &target, all()).await.unwrap();

    source.set_pins(&[("moved", 99)]);
    assert_eq!(run(&source, &target, keeping(10)).await.unwrap().pruned_points, [name(2)]);
    assert_eq!(target.verified_days().await, [1, 3, 95, 99]);
    assert_eq!(target.keys(".data").len(), 8);

    let unpin = vec!["removed".to_owned(), "moved".to_owned()];
    run(&source, &target, CopyOptions { unpin, ..keeping(10) }).await.unwrap();
    assert_eq!(target.verified_days().await, [95, 99]);
    assert!(!target.path(&deleted_topic).exists());
}

#[tokio::test]
async fn pruning_keeps_all_that_a_corrupt_object_could_name() {
    let source = TestBucket::with_points(&[(95, 0..2), (99, 2..4)]);
    let target = TestBucket::empty();
    run(&source, &target, all()).await.unwrap();

    for suffix in ["complete", "topics-0", ".manifest", ".page", keys::HEAD] {
        let key = &target.keys(suffix)[0];
        target.corrupt(key);
        let report = run(&source, &target, keeping(10)).await.unwrap();
        target.corrupt(key);

        assert!(report.problems[0].contains(key), "{report:?}");
        assert_eq!(target.verified_days().await, [95, 99]);
    }
}

#[test]
fn an_age_needs_its_unit() {
    assert_eq!(parse_age("30d"), Ok(Duration::from_hours(720)));
    assert!(parse_age("30").is_err());
}
