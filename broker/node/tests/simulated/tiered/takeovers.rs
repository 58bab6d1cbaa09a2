//! Takeovers by mistake and the way back, and what a later owner does with an earlier one's records.

use client::TopicRestore;

use super::backup::with_backup;
use super::mishaps::{TIERED, UNTIL_SWEPT};
use super::topic_restore::{newest, until};
use super::*;
use crate::cluster::log_lines::LogLines;

impl Cluster {
    /// A cluster that goes back to `point` and owns the bucket, while this one is down.
    async fn replaced_by(&self, name: &'static str, point: &str) -> Cluster {
        self.destroy().await;
        let take_over = |config: &mut RestoreConfig| {
            config.point = point.parse().unwrap();
            config.is_exact = true;
            config.takes_over = true;
        };
        self.restored(name, take_over).await
    }

    pub(super) async fn boot_all(&self) {
        (0..3).for_each(|node| self.boot(node));
        self.until(async || self.client.broker(NodeId(1), client::Lane::Shared).await.is_ok()).await;
    }

    /// As the runbook's way back says.
    pub(super) async fn take_back(&mut self) {
        self.boot_as_owner(3).await;
        self.until(async || self.head().is_some_and(|head| head.writer.generation == 3)).await;
    }

    async fn boot_as_owner(&mut self, generation: u32) {
        self.destroy().await;
        self.remote.takeover_generation = generation;
        self.boot_all().await;
    }

    async fn delete_records_before(&self, offset: i64) {
        let new_start = [(partition(), Some(Offset(offset)))].into();
        self.client.delete_records(&new_start).await.remove(0).1.unwrap();
    }

    /// Writes offsets 0 to 59 to the tiered topic. Another owner then deletes the first 30, and their objects go.
    async fn lose_first_records_to_another_owner(&mut self) {
        self.configure(&TIERED).await;
        self.write_remote(0..60).await;
        let point = self.point().await;
        // Otherwise the restart would find the files of the deleted segments.
        self.world.sleep(10 * SECOND).await;

        let mistake = self.replaced_by("b", &point).await;
        mistake.delete_records_before(30).await;
        self.world.sleep(2 * UNTIL_SWEPT).await;
        mistake.destroy().await;
    }

    async fn restore_reason(&self) -> String {
        self.status().await.restore.unwrap().reason
    }
}

#[test]
fn no_takeover_happens_beside_a_running_owner_until_it_is_confirmed() {
    with_backup(async |first| {
        first.write(0..10).await;
        first.point().await;

        let mut restore = first.restoring("b", |config| config.takes_over = true).await;
        let mut drill = first.restored("c", |_| {}).await;
        drill.remote.restore.as_mut().unwrap().takes_over = true;
        drill.restart().await;
        for cluster in [&restore, &drill] {
            cluster.until(async || cluster.restore_reason().await == "BucketInUse").await;
        }

        // The owner's next outage is no reason either.
        first.destroy().await;
        first.world.sleep(30 * SECOND).await;
        assert!(drill.status().await.restore.unwrap().is_drill);
        assert_eq!(restore.restore_reason().await, "BucketInUse");
        assert_eq!(drill.status().await.generation, 1);

        restore.remote.takeover_generation = 2;
        restore.restart().await;
        restore.await_restore().await;
        assert_eq!(restore.status().await.generation, 2);
    });
}

#[test]
fn a_cluster_that_takes_its_bucket_back_has_its_tiered_records() {
    // The records after the last point are only in the saved head. Without that, as after 0.4.0, the manifests remain.
    for (has_saved_head, end) in [(true, 90), (false, 60)] {
        with_backup(async |first| {
            first.remote.delete_delay = 600 * SECOND;
            first.restart().await;
            first.configure(&TIERED).await;
            first.write_remote(0..30).await;
            let early = first.point().await;
            first.write_remote(30..60).await;
            first.write_points_only_on_request().await;
            first.write_remote(60..end).await;

            let mistake = first.replaced_by("b", &early).await;
            mistake.write_remote(30..35).await;
            mistake.requested_point().await;
            mistake.destroy().await;
            if !has_saved_head {
                first.bucket.with_objects(|objects| objects.retain(|key, _| !key.ends_with("former-head")));
            }

            first.take_back().await;
            first.write_remote(end..end + 10).await;
            assert_eq!(first.read().await, Vec::from_iter(0..end + 10));

            let point = first.requested_point().await;
            assert_eq!(first.restored_exactly("c", &point).await.read().await, Vec::from_iter(0..end + 10));
        });
    }
}

#[test]
fn the_retention_of_another_owner_deletes_nothing_of_a_cluster_that_takes_its_bucket_back() {
    // After the deletion of only some records, the other cluster's last point still reaches the disk of this one.
    for (configs, deleted_count) in [(&TIERED[..], 60), (&TIERED, 10), (&[], 60), (&[], 10)] {
        with_backup(async |first| {
            first.configure(configs).await;
            first.write(0..60).await;
            let point = first.pinned_point("good").await;
            first.world.sleep(10 * SECOND).await;

            let mistake = first.replaced_by("b", &point).await;
            mistake.delete_records_before(deleted_count).await;
            mistake.point().await;
            mistake.destroy().await;

            // A consumer of the replaced cluster makes it read the other's head.
            first.boot_all().await;
            first.world.sleep(10 * SECOND).await;
            first.fetch(0).await;
            first.world.sleep(10 * SECOND).await;
            assert_eq!(first.offset(OffsetSpec::Earliest).await, Some(0));

            first.take_back().await;
            first.client.unpin_recovery_point("good").await.unwrap();
            first.world.sleep(UNTIL_SWEPT).await;
            assert_eq!(first.read().await, Vec::from_iter(0..60));
            assert_eq!(first.restored("c", |_| {}).await.read().await, Vec::from_iter(0..60));
        });
    }
}

/// The last point of the first cluster ends before its disk begins, and that of the other starts too late.
#[test]
fn a_cluster_that_takes_its_bucket_back_finds_its_records_in_the_other_owners_first_point() {
    with_backup(async |first| {
        first.configure(&TIERED).await;
        first.write(0..30).await;
        first.point().await;
        first.back_up("false").await;
        first.world.sleep(SECOND).await;
        let last_point = first.points().pop().unwrap();
        first.write(30..60).await;
        first.until(async || first.offset(OffsetSpec::EarliestLocal).await > Some(30)).await;
        // Otherwise the restart would find the files of the deleted segments.
        first.world.sleep(10 * SECOND).await;
        first.destroy().await;
        assert_eq!(first.points().last(), Some(&last_point));

        let mistake = first.restored("b", |config| config.takes_over = true).await;
        mistake.point().await;
        assert!(first.objects("/former-head").is_empty(), "the takeover has discarded records");
        mistake.delete_records_before(10).await;
        mistake.point().await;
        mistake.destroy().await;

        first.take_back().await;
        first.world.sleep(UNTIL_SWEPT).await;
        assert_eq!(first.read().await, Vec::from_iter(0..60));
    });
}

#[test]
fn first_records_that_another_owner_has_deleted_for_good_are_reported_until_their_loss_is_accepted() {
    with_backup(async |first| {
        first.configure(&[("retention.ms", "-1")]).await;
        first.lose_first_records_to_another_owner().await;

        first.boot_as_owner(3).await;
        first.until(async || first.status().await.partition_reason == "RemoteRecordsMissing").await;
        let detail = first.status().await.partition_detail;
        assert!(detail.contains("offsets 0 to 29") && detail.contains("before offset 30"), "{detail}");
        first.until(async || first.fetch(30).await == (ErrorCode::None, true)).await;
        assert_eq!(first.fetch(0).await, (ErrorCode::KafkaStorageError, false));
        first.world.sleep(UNTIL_SWEPT).await;
        assert_eq!(first.status().await.partition_reason, "RemoteRecordsMissing");

        first.delete_records_before(30).await;
        first.write_remote(60..70).await;
        first.until(async || first.status().await.partition_problem_count == 0).await;
        assert_eq!(first.read().await, Vec::from_iter(30..70));
    });
}

#[test]
fn first_records_that_may_have_expired_here_too_do_not_stop_the_uploads() {
    with_backup(async |first| {
        first.configure(&[("retention.ms", "3600000")]).await;
        first.lose_first_records_to_another_owner().await;

        let (log, _guard) = LogLines::capture("ottla_node::remote::upload::rebuild");
        first.take_back().await;
        first.write_remote(60..70).await;
        assert_eq!(first.read().await, Vec::from_iter(30..70));

        let lines = log.take();
        assert!(lines.iter().any(|line| line.starts_with("WARN") && line.contains("giving up")), "{lines:?}");
    });
}

#[test]
fn a_limit_of_size_excuses_the_loss_of_first_records_only_if_it_is_reached() {
    with_backup(async |first| {
        first.configure(&[("retention.ms", "-1"), ("retention.bytes", "1000000000")]).await;
        first.lose_first_records_to_another_owner().await;

        first.boot_as_owner(3).await;
        first.until(async || first.status().await.partition_reason == "RemoteRecordsMissing").await;

        first.configure(&[("retention.bytes", "1")]).await;
        first.until(async || first.offset(OffsetSpec::Earliest).await >= Some(30)).await;
        first.until(async || first.status().await.partition_problem_count == 0).await;
    });
}

/// The first cluster's last point starts at 0, whose objects are gone. The other's pinned one starts at 20, and its head at 40.
#[test]
fn a_cluster_that_takes_its_bucket_back_recovers_the_first_records_that_remain() {
    with_backup(async |first| {
        first.configure(&[("retention.ms", "-1")]).await;
        first.configure(&TIERED).await;
        for range in [0..20, 20..40, 40..60] {
            first.write_remote(range).await;
        }
        let point = first.point().await;
        // Otherwise the restart would find the files of the deleted segments.
        first.world.sleep(10 * SECOND).await;

        let mistake = first.replaced_by("b", &point).await;
        mistake.delete_records_before(20).await;
        mistake.world.sleep(2 * UNTIL_SWEPT).await;
        mistake.pinned_point("later").await;
        mistake.delete_records_before(40).await;
        mistake.world.sleep(2 * UNTIL_SWEPT).await;
        mistake.destroy().await;

        let (log, _guard) = LogLines::capture("ottla_node::remote::upload::rebuild");
        first.take_back().await;
        first.write_remote(60..70).await;
        assert_eq!(first.read().await, Vec::from_iter(20..70));

        let lines = log.take();
        assert!(lines.iter().any(|line| line.starts_with("WARN") && line.contains("giving up")), "{lines:?}");
    });
}

#[test]
fn a_topic_is_restored_to_a_time_as_its_own_cluster_had_it() {
    with_backup(async |first| {
        first.remote.delete_delay = 600 * SECOND;
        first.restart().await;
        first.write(0..10).await;
        let early = first.point().await;
        first.write(10..30).await;
        first.point().await;

        let mut mistake = first.replaced_by("b", &early).await;
        mistake.write(10..15).await;
        mistake.point().await;
        let first_time = mistake.quiet_time().await;
        mistake.point().await;
        mistake.destroy().await;

        first.take_back().await;
        first.write(30..40).await;
        first.point().await;
        first.destroy().await;

        // The points in between stay those of the first cluster, although the other has abandoned them in its turn.
        mistake.boot_as_owner(4).await;
        mistake.until(async || mistake.status().await.generation == 4).await;
        mistake.point().await;
        let second_time = mistake.quiet_time().await;
        mistake.point().await;
        mistake.destroy().await;

        first.boot_as_owner(5).await;
        first.until(async || first.status().await.generation == 5).await;
        first.write(40..50).await;
        first.point().await;

        for (time, end) in [(first_time, 30), (second_time, 40)] {
            let to_point = TopicRestore { point: Some(time.utc_text()), ..newest() };
            for restore in [until(time), to_point] {
                let plan = first.client.plan_topic_restore(&restore).await.unwrap().0.unwrap();
                assert_eq!(plan.partitions[0].end_offset, end, "{restore:?}");
            }
        }
    });
}

#[test]
fn another_owners_point_is_restored_if_its_name_or_exact_time_chooses_it() {
    with_backup(async |first| {
        first.remote.delete_delay = 600 * SECOND;
        first.restart().await;
        first.write(0..10).await;
        let early = first.point().await;
        first.write(10..30).await;
        first.point().await;

        let mistake = first.replaced_by("b", &early).await;
        mistake.write(10..15).await;
        mistake.point().await;
        let newest_point = mistake.status().await.backup.unwrap();
        mistake.destroy().await;

        first.take_back().await;
        first.point().await;

        for point in [newest_point.point, TimestampMs(newest_point.point_time_ms).utc_text()] {
            let restore = TopicRestore { point: Some(point), ..newest() };
            let plan = first.client.plan_topic_restore(&restore).await.unwrap().0.unwrap();
            assert_eq!(plan.partitions[0].end_offset, 15, "{restore:?}");
        }
    });
}

#[test]
fn a_topic_that_only_another_owner_had_is_restored_from_its_points() {
    with_backup(async |first| {
        first.remote.delete_delay = 600 * SECOND;
        first.restart().await;
        first.write(0..10).await;
        let early = first.point().await;

        let mistake = first.replaced_by("b", &early).await;
        mistake.create_on("other", 1).await;
        mistake.point().await;
        let time = mistake.quiet_time().await;
        mistake.point().await;
        mistake.destroy().await;

        first.take_back().await;
        first.point().await;

        for choice in [newest(), until(time)] {
            let restore = TopicRestore { topic: "other".into(), source: "other".into(), ..choice };
            let plan = first.client.plan_topic_restore(&restore).await.unwrap().0.unwrap();
            assert_eq!(plan.partitions.len(), 1, "{restore:?}");
        }
    });
}

#[test]
fn a_running_owner_reports_a_takeover_as_soon_as_an_upload_finds_it() {
    with_backup(async |first| {
        first.remote.check_interval = 600 * SECOND;
        first.restart().await;
        first.write(0..10).await;
        first.point().await;

        let mut second = first.restored("b", |_| {}).await;
        second.boot_as_owner(2).await;
        second.until(async || second.head().is_some_and(|head| head.writer.generation == 2)).await;

        first.write(10..20).await;
        first.until(async || first.status().await.reason == "BucketOwnedByOtherCluster").await;
    });
}

#[test]
fn a_deleted_topic_is_restored_as_its_own_cluster_has_left_it() {
    with_backup(async |first| {
        first.remote.delete_delay = 600 * SECOND;
        first.restart().await;
        first.write(0..10).await;
        let early = first.point().await;
        first.write(10..30).await;
        first.point().await;
        first.delete_topic().await;

        let mistake = first.replaced_by("b", &early).await;
        mistake.point().await;
        mistake.destroy().await;

        first.boot_as_owner(3).await;
        first.until(async || first.status().await.generation == 3).await;
        first.point().await;
        first.restore_topic(&newest()).await;
        assert_eq!(first.read().await, Vec::from_iter(0..30));
    });
}

/// The second owner's records would continue the point in this partition, but not in one that the first had written to.
#[test]
fn a_restore_leaves_out_the_records_of_a_later_owner() {
    for first_end in [10, 0] {
        with_backup(async |first| {
            first.write(0..first_end).await;
            let point = first.pinned_point("last").await;

            let second = first.replaced_by("b", &point).await;
            second.write(first_end..60).await;
            second.point().await;

            let drill = first.restored("c", |config| config.point = point.parse().unwrap()).await;
            assert_eq!(drill.read().await, Vec::from_iter(0..first_end));
            assert!(drill.restore_warning().await.contains("numbers-0"));
        });
    }
}

#[test]
fn a_topic_that_an_earlier_owner_has_deleted_is_erased() {
    with_backup(async |first| {
        first.remote.delete_delay = 3600 * SECOND;
        first.restart().await;
        first.write(0..30).await;
        first.point().await;
        first.delete_topic().await;
        first.until(async || !first.objects("/deleted").is_empty()).await;
        let point = first.point().await;

        let second = first.replaced_by("b", &point).await;
        second.point().await;
        assert!(!second.objects(".data").is_empty());

        second.delete_earlier_points().await;
        assert!(second.await_erasure().await.is_empty());
        assert_eq!(second.objects(""), []);
    });
}

#[test]
fn a_topic_that_a_takeover_brings_back_loses_its_mark() {
    with_backup(async |first| {
        first.write(0..30).await;
        let point = first.pinned_point("good").await;
        first.delete_topic().await;
        first.until(async || !first.objects("/deleted").is_empty()).await;

        let second = first.replaced_by("b", &point).await;
        second.until(async || second.objects("/deleted").is_empty()).await;
        second.client.unpin_recovery_point("good").await.unwrap();
        second.world.sleep(UNTIL_SWEPT).await;
        assert_eq!(second.restored("c", |_| {}).await.read().await, Vec::from_iter(0..30));
    });
}
