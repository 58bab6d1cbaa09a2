//! A deleted topic comes back with the records that no recovery point has. Points are written only on request here.

use client::TopicRestore;

use super::backup::{COMPACTED, with_backup};
use super::topic_restore::newest;
use super::*;

/// Runs `test` on a topic whose last point has the first 10 of its 20 records.
fn with_late_records(test: impl AsyncFnOnce(&mut Cluster)) {
    with_backup(async |cluster| {
        cluster.write(0..10).await;
        cluster.write_points_only_on_request().await;
        cluster.write(10..20).await;
        test(cluster).await;
    });
}

impl Cluster {
    /// Unlike [`Cluster::delete_topic`], it leaves the brokers no time.
    pub(super) async fn delete_at_once(&self, name: &str) {
        self.client.delete_topics(&[name.to_owned()]).await.into_iter().for_each(|(_, it)| it.unwrap());
    }

    /// How many logs of deleted or unassigned partitions a broker has on its disk.
    fn retired_log_count(&self, node: i32) -> usize {
        let names = self.host(node).file_names(DIR.as_ref());
        names.iter().filter(|name| name.ends_with("-delete") || name.ends_with("-stray")).count()
    }

    /// Restores a topic that must come back with these records, and without a warning.
    async fn restores(&self, restore: &TopicRestore, offsets: Range<i64>) {
        assert_eq!(self.restore_topic(restore).await.warning, "");
        assert_eq!(self.read().await, Vec::from_iter(offsets));
    }
}

#[test]
fn a_restore_right_after_the_deletion_has_all_records_and_the_last_offsets() {
    with_late_records(async |cluster| {
        cluster.commit("billing", 17, "at the deletion").await;
        cluster.bucket.set_link_speed(Some(4000));
        cluster.delete_at_once(TOPIC).await;

        cluster.restores(&TopicRestore { groups: vec!["billing".into()], ..newest() }, 0..20).await;
        assert_eq!(cluster.committed("billing").await, 17);
        cluster.until(async || cluster.retired_log_count(1) == 0).await;
    });
}

#[test]
fn the_records_after_a_gap_return_and_an_exact_restore_has_those_before_it() {
    for (is_exact, offsets) in [(false, 15..20), (true, 0..10)] {
        with_late_records(async |cluster| {
            cluster.client.delete_records(&[(partition(), Some(Offset(15)))].into()).await;
            cluster.delete_topic().await;
            cluster.restores(&TopicRestore { is_exact, ..newest() }, offsets.clone()).await;
        });
    }
}

#[test]
fn a_choice_between_topics_counts_their_last_records() {
    with_late_records(async |cluster| {
        let id = cluster.delete_topic().await;
        cluster.create_on(TOPIC, 1).await;
        cluster.write(0..3).await;
        cluster.delete_topic().await;

        let message = cluster.refuses(&newest(), "AmbiguousTopic").await;
        assert!(message.contains(&format!("{id} (20 offsets")), "{message}");
    });
}

#[test]
fn the_log_outlasts_an_outage_a_crash_and_a_new_topic_with_its_name() {
    with_late_records(async |cluster| {
        cluster.bucket.set_mode(DOWN);
        let source_id = Some(cluster.delete_topic().await);
        cluster.create_on(TOPIC, 1).await;
        cluster.write(0..3).await;

        cluster.restart().await;
        cluster.host(1).kill();
        cluster.boot(1);
        cluster.world.sleep(20 * SECOND).await;
        assert_eq!(cluster.read().await, [0, 1, 2]);

        cluster.bucket.set_mode(BucketMode::Healthy);
        cluster.delete_topic().await;
        cluster.restores(&TopicRestore { source_id, ..newest() }, 0..20).await;
    });
}

#[test]
fn a_leader_that_was_down_at_the_deletion_uploads_when_it_returns() {
    for is_recreated in [false, true] {
        with_backup(async |cluster| {
            cluster.reassign(&[2]).await;
            cluster.write_points_only_on_request().await;
            cluster.write(0..20).await;

            cluster.host(2).kill();
            let source_id = Some(cluster.delete_topic().await);
            if is_recreated {
                let assignments = vec![vec![NodeId(1), NodeId(2)]];
                let topic = CreateTopic { name: TOPIC.into(), assignments, ..Default::default() };
                cluster.client.create_topics(&[topic], /* validate_only */ false).await.remove(0).1.unwrap();
            }
            cluster.world.sleep(15 * SECOND).await;
            let (_, refusal) = cluster.client.plan_topic_restore(&newest()).await.unwrap();
            assert!(refusal.unwrap().message.contains("needs the start of broker 2"));

            cluster.boot(2);
            cluster.world.sleep(5 * SECOND).await;
            if is_recreated {
                cluster.delete_topic().await;
            }
            cluster.restores(&TopicRestore { source_id, ..newest() }, 0..20).await;
        });
    }
}

#[test]
fn a_follower_uploads_in_place_of_a_lost_leader() {
    with_backup(async |cluster| {
        cluster.reassign(&[2]).await;
        cluster.reassign(&[2, 1]).await;
        cluster.write_points_only_on_request().await;
        cluster.write(0..20).await;

        cluster.host(2).kill();
        cluster.delete_topic().await;
        cluster.world.sleep(15 * SECOND).await;
        cluster.restores(&TopicRestore { replication_factor: Some(1), ..newest() }, 0..20).await;
    });
}

#[test]
fn a_long_outage_frees_the_disk_and_the_restore_says_what_it_lacks() {
    with_late_records(async |cluster| {
        cluster.configure(&[("file.delete.delay.ms", "0")]).await;
        cluster.bucket.set_mode(DOWN);
        cluster.delete_topic().await;

        cluster.world.sleep(50 * SECOND).await;
        assert_eq!(cluster.retired_log_count(1), 1);
        cluster.until(async || cluster.retired_log_count(1) == 0).await;

        cluster.bucket.set_mode(BucketMode::Healthy);
        cluster.world.sleep(10 * SECOND).await;
        assert!(cluster.restore_topic(&newest()).await.warning.contains("may be missing"));
        assert_eq!(cluster.read().await, Vec::from_iter(0..10));
    });
}

#[test]
fn a_topic_that_no_point_has_returns_with_its_partitions_and_configs() {
    with_backup(async |cluster| {
        cluster.write_points_only_on_request().await;
        let old_id = cluster.delete_topic().await;
        cluster.create(TOPIC, 3).await;
        cluster.write_remote(0..50).await;
        cluster
            .configure(&[("ottla.remote.upload.interval.ms", "3600000"), ("local.retention.bytes", "-2")])
            .await;
        cluster.write(50..55).await;
        let id = cluster.delete_topic().await;

        let message = cluster.refuses(&newest(), "AmbiguousTopic").await;
        assert!(
            message.contains(&format!("{id} (55 offsets")) && message.contains(&old_id.to_string()),
            "{message}"
        );

        cluster.restores(&TopicRestore { source_id: Some(id), ..newest() }, 0..55).await;
        assert_eq!(cluster.client.all_topics().await.unwrap().topics[TOPIC].partitions.len(), 3);
        assert!(cluster.offset(OffsetSpec::EarliestLocal).await >= Some(50), "it is no longer tiered");
    });
}

#[test]
fn a_restored_topic_that_no_point_has_supersedes_its_source() {
    with_late_records(async |cluster| {
        let point = Some(cluster.requested_point().await);
        cluster.delete_topic().await;
        cluster.restore_topic(&newest()).await;
        cluster.write(20..30).await;

        let later_point = cluster.requested_point().await;
        let id = cluster.delete_topic().await;
        cluster.requested_point().await;
        // Without these points, only the description knows the topic.
        for name in cluster.points() {
            if Some(&name) > point.as_ref() && name <= later_point {
                cluster.bucket.with_objects(|objects| objects.remove(&format!("points/{name}/complete")));
            }
        }

        let older = TopicRestore { point, refuses_superseded: true, ..newest() };
        assert!(cluster.refuses(&older, "RecoveryPointSuperseded").await.contains(&id.to_string()));
        cluster.restores(&newest(), 0..30).await;
    });
}

#[test]
fn a_compacted_topic_whose_copy_was_replaced_returns_with_its_last_values() {
    with_backup(async |cluster| {
        cluster.configure(&COMPACTED).await;
        cluster.put(0, Some(0)).await;
        cluster.write_points_only_on_request().await;

        cluster.configure(&[("ottla.remote.upload.interval.ms", "500")]).await;
        for value in 1..=200 {
            cluster.put(value % 2, Some(value)).await;
        }
        cluster.world.sleep(20 * SECOND).await;
        assert!(cluster.head().unwrap().objects.iter().any(|object| object.last_crc == 0), "no new copy");

        cluster.put(0, None).await;
        cluster.delete_at_once(TOPIC).await;
        assert_eq!(cluster.restore_topic(&newest()).await.warning, "");
        assert_eq!(cluster.table().await, [(1, 199)].into());
    });
}

#[test]
fn an_erasure_also_removes_what_the_last_upload_writes_after_it() {
    with_backup(async |cluster| {
        cluster.reassign(&[2]).await;
        cluster.write_points_only_on_request().await;
        cluster.write(0..20).await;
        cluster.host(2).kill();
        cluster.delete_topic().await;
        cluster.world.sleep(12 * SECOND).await;

        let newest_point = cluster.requested_point().await;
        for point in cluster.points().into_iter().filter(|point| *point != newest_point) {
            cluster.client.delete_recovery_points(&point).await.unwrap();
        }
        cluster.world.sleep(3 * SECOND).await;
        let waits = cluster.status().await.backup.unwrap().erasure_remainders;
        assert!(waits.iter().any(|wait| wait.contains("its last upload has not ended")), "{waits:?}");

        cluster.boot(2);
        cluster.until(async || cluster.objects("").is_empty()).await;
        cluster.refuses(&newest(), "RecoveryPointNotFound").await;
    });
}

#[test]
fn an_excluded_topic_is_neither_uploaded_nor_kept() {
    with_backup(async |cluster| {
        cluster.set_default("ottla.remote.backup.exclude.topics", "*").await;
        cluster.configure(&[("file.delete.delay.ms", "0")]).await;
        cluster.write(0..20).await;

        cluster.delete_topic().await;
        cluster.world.sleep(SECOND).await;
        assert_eq!(cluster.retired_log_count(1), 0);
        assert_eq!(cluster.objects("/head"), []);
    });
}
