//! Stores that throttle writes, refuse checksums, or are behind a slow link.

use env::{Bucket, PutCondition};

use super::*;

/// A full object needs ten times the cluster's silence limit.
const SLOW_BYTES_PER_SECOND: u32 = 200;

/// Runs `test` with an empty bucket, before any cluster exists.
fn with_bucket(test: impl AsyncFnOnce(&World, &SimBucket)) {
    let world = World::new(1);
    world.limit_time(900 * SECOND);
    world.block_on(async { test(&world, &SimBucket::new(&world)).await });
}

/// The messages of broker 1 about its bucket and its partitions.
async fn problems(cluster: &Cluster) -> String {
    let status = cluster.status().await;
    status.detail + &status.partition_detail
}

/// Writes records, and reads them from the bucket. No problem may be reported meanwhile.
async fn check_round_trip(cluster: &Cluster) {
    cluster.write(0..30).await;
    let is_offloaded = async || {
        assert_eq!(problems(cluster).await, "");
        cluster.offset(OffsetSpec::EarliestLocal).await == Some(30)
    };
    cluster.until(is_offloaded).await;

    assert_eq!(cluster.read().await, Vec::from_iter(0..30));
}

#[test]
fn one_write_per_object_and_second_is_enough() {
    with_bucket(async |world, bucket| {
        bucket.set_write_interval(Some(SECOND));
        let cluster = Cluster::start(world, "a", bucket).await;

        check_round_trip(&cluster).await;
        assert!(bucket.refusal_count() > 0);
    });
}

#[test]
fn a_repeated_write_keeps_its_condition() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..1).await;
        let (key, head) = cluster.objects("/head").remove(0);
        cluster.bucket.set_write_interval(Some(4 * SECOND));
        cluster.bucket.put(&key, vec![head], PutCondition::Always).await.unwrap();

        // Another writer replaces the head while the leader waits to repeat its write.
        cluster.write(1..2).await;
        cluster.until(async || cluster.bucket.refusal_count() > 0).await;
        cluster.bucket.with_objects(|objects| objects.insert(key, "another writer's".into()));

        cluster.until(async || problems(cluster).await.contains("corrupt")).await;
        assert_eq!(cluster.objects("/head")[0].1, "another writer's");
    });
}

#[test]
fn a_corrupt_upload_is_repeated() {
    with_cluster(async |cluster| {
        cluster.bucket.corrupt_uploads(2);

        check_round_trip(cluster).await;
        assert_eq!(cluster.bucket.refusal_count(), 2);
    });
}

#[test]
fn lasting_refusals_are_reported() {
    for (kind, advice) in
        [(BucketErrorKind::Throttled, "rate limits"), (BucketErrorKind::ChecksumMismatch, "network")]
    {
        with_cluster(async |cluster| {
            cluster.write_remote(0..5).await;
            cluster.bucket.set_mode(BucketMode::Fails(kind));
            cluster.write(5..10).await;
            cluster.until(async || problems(cluster).await.contains(advice)).await;

            cluster.bucket.set_mode(BucketMode::Healthy);
            cluster.write_remote(10..15).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..15));
        });
    }
}

#[test]
fn a_slow_link_carries_uploads_and_downloads() {
    with_cluster(async |cluster| {
        cluster.bucket.set_link_speed(Some(SLOW_BYTES_PER_SECOND));

        check_round_trip(cluster).await;
    });
}

#[test]
fn a_long_transfer_survives_a_pause_but_not_a_stall() {
    for (pause, expected) in [(5 * SECOND, Ok(())), (15 * SECOND, Err(BucketErrorKind::Unavailable))] {
        with_bucket(async |world, bucket| {
            bucket.set_link_speed(Some(10));
            let upload = bucket.put("key", vec![vec![0; 600].into()], PutCondition::Always);
            let interrupt = async {
                world.sleep(30 * SECOND).await;
                bucket.set_link_speed(Some(0));
                world.sleep(pause).await;
                bucket.set_link_speed(None);
            };

            let (written, ()) =
                tokio::join!(upload.unless_silent(SECOND, |time| world.sleep(time)), interrupt);
            assert_eq!(written.map(drop).map_err(|error| error.kind), expected);
        });
    }
}
