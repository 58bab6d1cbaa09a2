//! The status tells the truth about a corrupt bucket, and the brokers repair what they can.

use super::backup::with_backup;
use super::*;

impl Cluster {
    /// Waits until a point that is begun from now on has passed the verification.
    pub(super) async fn verified_point(&self) -> String {
        let now = self.env.wall_clock().0;
        self.until(async || self.status().await.backup.unwrap().verified_point_time_ms > now).await;
        self.status().await.backup.unwrap().verified_point
    }
}

#[test]
fn whatever_a_bucket_loses_the_next_verified_point_restores() {
    for lost in ["", "topics/", "points/", ".manifest", ".data", ".page"] {
        with_backup(async |first| {
            // The daily sweep would find the loss too.
            first.remote.sweep_interval = Duration::from_hours(24);
            first.remote.delete_delay = Duration::from_hours(24);
            first.restart().await;
            first.write(0..80).await;
            first.verified_point().await;

            first.bucket.with_objects(|objects| objects.retain(|key, _| !key.contains(lost)));
            let point = first.verified_point().await;
            assert_eq!(first.status().await.backup.unwrap().reason, "", "{lost}");
            assert_eq!(
                first.restored_exactly("b", &point).await.read().await,
                Vec::from_iter(0..80),
                "{lost}"
            );
        });
    }
}

#[test]
fn a_corrupt_object_is_reported_and_uploaded_again() {
    with_backup(async |first| {
        first.write(0..80).await;
        first.verified_point().await;

        let key = first.live_object(0);
        first.corrupt(&key);
        first.until(async || first.status().await.backup.unwrap().detail.contains(&key)).await;

        let point = first.verified_point().await;
        assert_eq!(first.restored_exactly("b", &point).await.read().await, Vec::from_iter(0..80));
    });
}

#[test]
fn corruption_to_a_tiered_topic_stays_in_the_status_across_restarts_until_it_is_repaired() {
    with_cluster(async |cluster| {
        cluster.back_up("true").await;
        cluster.write_remote(0..80).await;
        let verified = cluster.verified_point().await;

        let key = cluster.live_object(2);
        let bytes = cluster.bucket.with_objects(|objects| objects.remove(&key)).unwrap();
        cluster.world.sleep(90 * SECOND).await;
        cluster.restart().await;
        let backup = cluster.status().await.backup.unwrap();
        assert!(backup.reason == "RemoteRecordsMissing" && backup.detail.contains(&key), "{backup:?}");
        assert!(backup.verified_point == verified && backup.verified_age_ms > 90_000, "{backup:?}");
        assert!(cluster.points().contains(&verified));

        cluster.world.sleep(10 * SECOND).await;
        cluster.bucket.with_objects(|objects| objects.insert(key, bytes));
        cluster.verified_point().await;
        cluster.until(async || cluster.status().await.partition_problem_count == 0).await;
    });
}

#[test]
fn restarts_do_not_postpone_the_verification() {
    with_backup(async |cluster| {
        cluster.write(0..10).await;
        for _ in 0..10 {
            cluster.restart().await;
            cluster.world.sleep(8 * SECOND).await;
        }

        let backup = cluster.status().await.backup.unwrap();
        assert!((0..2 * backup.verify_interval_ms).contains(&backup.verified_age_ms), "{backup:?}");
    });
}

#[test]
fn refused_reads_are_reported_until_they_work_again() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..50).await;
        cluster.bucket.archive([cluster.live_object(0)]);

        assert!(!cluster.fetch(0).await.1);
        cluster.until(async || cluster.status().await.partition_reason == "BucketAccessDenied").await;
        cluster.back_up("true").await;
        cluster.until(async || cluster.status().await.backup.unwrap().reason == "BucketAccessDenied").await;

        cluster.bucket.archive([]);
        cluster.until(async || cluster.status().await.partition_problem_count == 0).await;
        cluster.verified_point().await;
    });
}

#[test]
fn a_pinned_point_that_stays_corrupt_after_a_repair_is_named_until_it_is_unpinned() {
    with_backup(async |cluster| {
        cluster.write(0..80).await;
        cluster.pinned_point("good").await;

        let key = cluster.live_object(2);
        cluster.bucket.with_objects(|objects| objects.remove(&key));
        cluster.verified_point().await;
        let warning = cluster.status().await.backup.unwrap().warning;
        assert!(warning.contains("pin good") && warning.contains(&key), "{warning}");

        cluster.client.unpin_recovery_point("good").await.unwrap();
        assert_eq!(cluster.status().await.backup.unwrap().warning, "");
    });
}
