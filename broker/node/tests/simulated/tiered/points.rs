//! When recovery points are written, what they leave out, and how they are kept and deleted.

use model::{ProducerEpoch, ProducerId};

use super::backup::with_backup;
use super::*;

const OTHER: &str = "other";

fn other() -> TopicPartition {
    TopicPartition::new(OTHER, PartitionIndex(0))
}

impl Cluster {
    async fn write_other(&self) {
        let mut batch = BatchBuilder::new();
        batch.push(self.env.wall_clock(), None, Some(b"private"), &[]);
        let written = self.client.produce_batches(&[(other(), batch.build())].into()).await;
        written.into_iter().for_each(|(_, it)| _ = it.unwrap());
    }

    async fn begin_transaction_in_other(&self) {
        let mut batch = BatchBuilder::new().producer(ProducerId(1), ProducerEpoch(0), 0).transactional(true);
        batch.push(self.env.wall_clock(), None, None, &[]);

        let mut request = wire::ProduceRequest { transactional_id: Some("open".into()), ..crate::produce() };
        request.topic_data[0].name = OTHER.into();
        request.topic_data[0].partition_data[0].records = Some(wire::Records::Bytes(batch.build()));
        assert_eq!(self.request(&request, 9).await.responses[0].partition_responses[0].error_code, 0);
    }

    async fn end_of_other(&self) -> Option<Offset> {
        let specs = [(other(), OffsetSpec::Latest)].into();
        let ends = self.client.list_offsets(&specs, IsolationLevel::ReadUncommitted).await;
        ends.into_iter().next().unwrap().1.unwrap().offset
    }

    fn has_private_record(&self) -> bool {
        self.objects(".data").iter().any(|(_, bytes)| bytes.windows(7).any(|it| it == b"private"))
    }

    pub(super) async fn committed(&self, group: &str) -> i64 {
        self.client.fetch_offsets(group, None).await.unwrap()[&partition()].offset.0
    }

    pub(super) async fn set_default(&self, key: &str, value: &str) {
        self.set_configs(ConfigResource::broker(None), &[(key, value)]).await;
    }

    pub(super) async fn requested_point(&self) -> String {
        let request = self.client.request_recovery_point().await.unwrap();
        self.until(async || self.status().await.backup.unwrap().point > request.after).await;
        self.status().await.backup.unwrap().point
    }
}

#[test]
fn a_requested_point_has_everything_so_far() {
    with_backup(async |first| {
        first.set_default("ottla.remote.upload.interval.ms", "3600000").await;
        first.write(0..10).await;
        first.requested_point().await;
        first.write(10..20).await;
        let point = first.requested_point().await;

        first.world.sleep(20 * SECOND).await;
        assert_eq!(first.points().last(), Some(&point));
        assert_eq!(first.restored_exactly("b", &point).await.read().await, Vec::from_iter(0..20));
    });
}

#[test]
fn offline_partitions_keep_their_earlier_state_and_stop_no_other() {
    with_backup(async |first| {
        let groups = ["a", "b", "c"];
        first.create_on(OTHER, 2).await;
        first.write_other().await;
        first.write(0..10).await;
        for group in groups {
            first.commit(group, 7, "").await;
        }
        first.point().await;

        first.host(2).kill();
        first.write(10..20).await;
        first.world.sleep(150 * SECOND).await;
        let backup = first.status().await.backup.unwrap();
        assert_eq!(backup.reason, "RecoveryPointIncomplete");
        assert!(backup.detail.contains("other-0") && backup.lacking_partition_count >= 2, "{backup:?}");

        let second = first.restored_exactly("b", "latest").await;
        assert_eq!(second.read().await, Vec::from_iter(0..20));
        assert_eq!(second.end_of_other().await, Some(Offset(1)));
        for group in groups {
            assert_eq!(second.committed(group).await, 7);
        }
        let warning = second.restore_warning().await;
        assert!(warning.contains("other-0") && warning.contains("__consumer_offsets-"), "{warning}");

        first.boot(2);
        first.until(async || first.status().await.backup.unwrap().reason.is_empty()).await;
    });
}

/// The group reads offsets 0 to 10, and writes its output to the same partition while the point waits for another.
#[test]
fn a_group_does_not_skip_input_whose_output_came_after_the_point() {
    with_backup(async |first| {
        first.create_on(OTHER, 1).await;
        first.write(0..10).await;
        first.commit("group", 0, "").await;
        first.begin_transaction_in_other().await;
        first.world.sleep(30 * SECOND).await;

        first.write(10..20).await;
        first.commit("group", 10, "").await;
        first.until(async || first.status().await.backup.unwrap().lacking_partition_count == 1).await;

        let second = first.restored_exactly("b", "latest").await;
        assert_eq!(second.read().await, Vec::from_iter(0..10));
        assert_eq!(second.committed("group").await, 0);
    });
}

#[test]
fn an_excluded_topic_leaves_the_bucket_with_its_last_point() {
    with_backup(async |first| {
        first.create_on(OTHER, 2).await;
        first.write_other().await;
        first.write(0..10).await;
        first.pinned_point("all").await;

        first.set_default("ottla.remote.backup.exclude.topics", "x, oth*").await;
        first.world.sleep(80 * SECOND).await;
        let second = first.restored("b", |_| {}).await;
        assert_eq!(second.client.all_topics().await.unwrap().topics.len(), 1);
        assert!(second.restore_warning().await.contains("oth*"));
        assert_eq!(
            first.restored_exactly("c", "pin:all").await.client.all_topics().await.unwrap().topics.len(),
            2
        );

        first.client.unpin_recovery_point("all").await.unwrap();
        first.until(async || !first.has_private_record()).await;
    });
}

#[test]
fn deleting_points_erases_the_records_that_only_they_have() {
    with_backup(async |cluster| {
        cluster.remote.delete_delay = Duration::from_hours(24);
        cluster.remote.sweep_interval = Duration::from_hours(24);
        cluster.remote.request_timeout = 30 * SECOND;
        cluster.host(2).kill();
        cluster.restart().await;
        cluster.set_default("ottla.remote.upload.interval.ms", "3600000").await;
        cluster.create_on(OTHER, 1).await;
        cluster.write_other().await;
        cluster.write(0..10).await;
        let old = cluster.requested_point().await;
        cluster.client.pin_recovery_point(&old, "audit").await.unwrap();

        cluster.client.delete_records(&[(other(), None)].into()).await;
        let newest = cluster.requested_point().await;
        let refusal =
            async |point| cluster.client.delete_recovery_points(point).await.unwrap_err().to_string();
        assert!(refusal(&newest).await.contains("ottla backups create"));
        assert!(refusal(&old).await.contains("unpin audit"));
        cluster.world.sleep(30 * SECOND).await;
        assert!(cluster.has_private_record());

        cluster.client.unpin_recovery_point("audit").await.unwrap();
        assert_eq!(cluster.client.delete_recovery_points(&old).await.unwrap(), [old]);
        // The point's parts are still there, and the request has ended.
        cluster.host(1).kill();
        cluster.boot(1);
        cluster.until(async || !cluster.has_private_record()).await;
        assert_eq!(cluster.restored_exactly("b", &newest).await.read().await, Vec::from_iter(0..10));
    });
}

#[test]
fn a_deleted_topic_is_erased_with_the_last_point_that_has_it() {
    with_backup(async |cluster| {
        cluster.remote.delete_delay = Duration::from_hours(24);
        cluster.restart().await;
        cluster.create_on(OTHER, 1).await;
        cluster.write_other().await;
        let with_topic = cluster.point().await;
        cluster.client.delete_topics(&[OTHER.to_owned()]).await;
        let without_topic = cluster.point().await;

        for point in cluster.points().iter().filter(|point| **point < without_topic && **point != with_topic)
        {
            cluster.client.delete_recovery_points(point).await.unwrap();
        }
        cluster.world.sleep(30 * SECOND).await;
        assert!(cluster.has_private_record());

        cluster.client.delete_recovery_points(&with_topic).await.unwrap();
        cluster.until(async || cluster.objects("").is_empty()).await;
    });
}

#[test]
fn a_takeover_keeps_the_points_for_as_long_as_the_original_would_have() {
    with_backup(async |first| {
        first.remote.delete_delay = 200 * SECOND;
        first.restart().await;
        first.set_default("ottla.remote.backup.keep.weekly", "2").await;
        let recent = first.point().await;
        first.point().await;
        first.destroy().await;
        let weekly = first.points().remove(0);

        let second = first.restored("b", |it| it.takes_over = true).await;
        second.world.sleep(150 * SECOND).await;
        assert!(second.points().contains(&recent));

        second.until(async || !second.points().contains(&recent)).await;
        assert!(second.points().contains(&weekly));
    });
}

#[test]
fn a_pin_keeps_no_topic_that_was_created_after_its_point() {
    with_backup(async |cluster| {
        cluster.pinned_point("old").await;
        cluster.create_on(OTHER, 1).await;
        cluster.write_other().await;
        cluster.point().await;

        cluster.client.delete_topics(&[OTHER.to_owned()]).await;
        cluster.until(async || cluster.objects("").is_empty()).await;
    });
}

#[test]
fn a_takeover_without_a_backup_expires_no_point() {
    with_backup(async |first| {
        first.set_default("min.insync.replicas", "2").await;
        first.write(0..10).await;
        first.point().await;
        first.destroy().await;
        let points = first.points();

        let mut second = first.restored("b", |_| {}).await;
        let resources = [ConfigResource::topic(TOPIC)];
        let configs = second
            .client
            .describe_configs(&resources, None, false)
            .await
            .into_iter()
            .next()
            .unwrap()
            .1
            .unwrap();
        let isr_min = configs.iter().find(|config| config.name == "min.insync.replicas").unwrap();
        assert_eq!(isr_min.value.as_deref(), Some("2"));

        second.back_up("false").await;
        second.remote.restore.as_mut().unwrap().takes_over = true;
        second.restart().await;
        second.world.sleep(120 * SECOND).await;

        assert_eq!(second.status().await.generation, 2);
        assert_eq!(second.points(), points);
        assert_eq!(second.restored("c", |_| {}).await.read().await, Vec::from_iter(0..10));
    });
}

#[test]
fn a_broker_without_the_bucket_stops_no_point() {
    with_backup(async |first| {
        first.create_on(OTHER, 2).await;
        first.point().await;

        let unreachable = SimBucket::new(&first.world);
        unreachable.set_mode(DOWN);
        first.remote.bucket = Arc::new(unreachable);
        first.write_other().await;
        first.host(2).kill();
        first.boot(2);
        first.world.sleep(60 * SECOND).await;

        first.write(0..10).await;
        let point = first.point().await;
        assert_eq!(first.restored_exactly("b", &point).await.read().await, Vec::from_iter(0..10));
    });
}

#[test]
fn a_point_settles_for_the_records_before_a_long_transaction() {
    with_backup(async |first| {
        first.set_default("ottla.remote.upload.interval.ms", "3600000").await;
        first.create_on(OTHER, 1).await;
        first.requested_point().await;

        first.write_other().await;
        first.begin_transaction_in_other().await;
        first.client.request_recovery_point().await.unwrap();
        first.world.sleep(120 * SECOND).await;
        assert!(first.status().await.backup.unwrap().detail.contains("other-0: a transaction is open"));

        assert_eq!(first.restored_exactly("b", "latest").await.end_of_other().await, Some(Offset(1)));
    });
}

#[test]
fn a_group_keeps_its_offset_in_a_partition_that_no_point_has_saved() {
    with_backup(async |first| {
        first.reassign(&[2]).await;
        first.write(0..20).await;
        for group in ["a", "b", "c"] {
            first.commit(group, 15, "").await;
        }
        first.point().await;

        first.host(2).kill();
        first.bucket.with_objects(|objects| objects.retain(|key, _| !key.starts_with("points/")));
        first.world.sleep(120 * SECOND).await;

        // Only the groups of broker 1 were saved.
        let second = first.restored("b", |_| {}).await;
        let mut offsets = Vec::new();
        for group in ["a", "b", "c"] {
            offsets.extend(
                second.client.fetch_offsets(group, None).await.unwrap().values().map(|it| it.offset.0),
            );
        }
        offsets.dedup();
        assert_eq!(offsets, [15]);
    });
}

#[test]
fn a_pinned_point_is_whole_again_once_its_lost_description_is_put_back() {
    with_backup(async |first| {
        first.write(0..20).await;
        first.point().await;
        let point = first.pinned_point("good").await;

        let key = remote::keys::point_complete(&point);
        let bytes = first.bucket.with_objects(|objects| objects.remove(&key)).unwrap();
        first.client.delete_records(&[(partition(), None)].into()).await;
        first.world.sleep(120 * SECOND).await;
        assert!(first.status().await.backup.unwrap().warning.contains("of the pin good is damaged"));

        first.bucket.with_objects(|objects| objects.insert(key, bytes));
        first.until(async || first.status().await.backup.unwrap().warning.is_empty()).await;
        assert_eq!(first.restored_exactly("b", &point).await.read().await, Vec::from_iter(0..20));
    });
}

#[test]
fn lost_or_corrupt_pins_are_written_again() {
    with_backup(async |cluster| {
        let point = cluster.pinned_point("good").await;
        let pins = || cluster.bucket.with_objects(|objects| objects.get("pins").cloned());
        let intact = pins();

        cluster.corrupt("pins");
        cluster.until(async || pins() == intact).await;
        cluster.bucket.with_objects(|objects| objects.remove("pins"));
        cluster.world.sleep(90 * SECOND).await;

        assert!(pins() == intact && cluster.points().contains(&point));
    });
}

#[test]
fn the_setting_of_any_broker_keeps_a_point() {
    with_backup(async |cluster| {
        cluster
            .set_configs(ConfigResource::broker(Some(NodeId(2))), &[("ottla.remote.backup.keep.weekly", "2")])
            .await;
        let first = cluster.points().remove(0);

        cluster.world.sleep(90 * SECOND).await;
        assert!(cluster.points().contains(&first));
    });
}

#[test]
fn an_unfinished_point_is_deleted_although_the_first_broker_keeps_crashing() {
    with_backup(async |cluster| {
        cluster.point().await;
        let name = remote::point_name(TimestampMs(0), None, /* random */ 0);
        let part = format!("{}metadata-0", remote::keys::point(&name));
        cluster.bucket.with_objects(|objects| objects.insert(part.clone(), Bytes::new()));

        // Neither broker stays the coordinator for the 20 seconds that an unfinished point is kept.
        for _ in 0..8 {
            cluster.host(1).kill();
            cluster.world.sleep(15 * SECOND).await;
            cluster.boot(1);
            cluster.world.sleep(5 * SECOND).await;
        }
        assert!(!cluster.bucket.with_objects(|objects| objects.contains_key(&part)));
    });
}
