//! Restores of one topic into its live cluster, and restores to a time.

use client::TopicRestore;
use model::{ProducerEpoch, ProducerId, Uuid};
use wire::describe_remote_storage_response::DescribedTopicRestore;

use super::backup::{COMPACTED, with_backup, with_backup_in};
use super::*;
use crate::cluster::log_lines::LogLines;

pub(super) const RATE: &str = "ottla.remote.restore.max.bytes.per.second";

/// The newest state of the topic, under its own name.
pub(super) fn newest() -> TopicRestore {
    TopicRestore { topic: TOPIC.into(), source: TOPIC.into(), ..Default::default() }
}

pub(super) fn until(time: TimestampMs) -> TopicRestore {
    TopicRestore { until: Some(time.utc_text()), ..newest() }
}

impl Cluster {
    /// Returns the id that the topic had.
    pub(super) async fn delete_topic(&self) -> Uuid {
        let id = self.visible_id().await.unwrap();
        self.client.delete_topics(&[TOPIC.to_owned()]).await.into_iter().for_each(|(_, it)| it.unwrap());
        self.world.sleep(SECOND).await;
        id
    }

    async fn visible_id(&self) -> Option<Uuid> {
        let all =
            self.request(&wire::MetadataRequest { topics: None, ..Default::default() }, 12).await.topics;
        all.iter().find(|topic| topic.name.as_deref() == Some(TOPIC)).map(|topic| topic.topic_id)
    }

    pub(super) async fn begin_topic(&self, restore: &TopicRestore) {
        loop {
            match self.client.restore_topic(restore).await.unwrap() {
                Ok(_) => return,
                Err(problem) => assert_eq!(problem.reason, "RestoreWaiting", "{}", problem.message),
            }
            self.world.sleep(SECOND).await;
        }
    }

    async fn topic_state(&self) -> DescribedTopicRestore {
        self.status().await.topic_restores.remove(0)
    }

    pub(super) async fn await_topic(&self) -> DescribedTopicRestore {
        let deadline = self.world.now() + 120 * SECOND;
        loop {
            let state = self.topic_state().await;
            self.world.sleep(SECOND).await;
            if state.phase == "Complete" {
                self.client.refresh().await.unwrap();
                return state;
            }
            assert!(self.world.now() < deadline, "the restore does not end: {state:?}");
        }
    }

    pub(super) async fn restore_topic(&self, restore: &TopicRestore) -> DescribedTopicRestore {
        self.begin_topic(restore).await;
        self.await_topic().await
    }

    /// Returns the refusal's message.
    pub(super) async fn refuses(&self, restore: &TopicRestore, reason: &str) -> String {
        let problem = self.client.restore_topic(restore).await.unwrap().unwrap_err();
        assert_eq!(problem.reason, reason, "{}", problem.message);
        problem.message
    }

    /// A time between the records so far and the next ones.
    pub(super) async fn quiet_time(&self) -> TimestampMs {
        self.world.sleep(SECOND / 10).await;
        let time = self.env.wall_clock();
        self.world.sleep(SECOND / 10).await;
        time
    }

    pub(super) async fn write_points_only_on_request(&self) {
        self.set_default("ottla.remote.upload.interval.ms", "3600000").await;
        self.requested_point().await;
    }

    /// Makes a group have one member for a while.
    async fn join(&self, group: &str) {
        let protocol =
            wire::join_group_request::JoinGroupRequestProtocol { name: "any".into(), ..Default::default() };
        let request = wire::JoinGroupRequest {
            group_id: group.into(),
            session_timeout_ms: 20_000,
            rebalance_timeout_ms: 20_000,
            protocol_type: "test".into(),
            protocols: vec![protocol],
            ..Default::default()
        };
        for node in [1, 2] {
            let connection = self.client.broker(NodeId(node), client::Lane::Shared).await.unwrap();
            connection.request_at(&request, 3, 60 * SECOND).await.unwrap();
        }
    }
}

#[test]
fn a_deleted_topic_returns_with_its_offsets_and_chosen_groups_twice_in_a_row() {
    with_backup(async |cluster| {
        cluster.write(0..60).await;
        cluster.client.delete_records(&[(partition(), Some(Offset(25)))].into()).await;
        cluster.commit("other", 30, "").await;

        for end in [60, 70] {
            cluster.commit("chosen", end - 1, "").await;
            cluster.point().await;
            cluster.refuses(&newest(), "TopicExists").await;
            let old_id = cluster.delete_topic().await;
            cluster.point().await;

            let state =
                cluster.restore_topic(&TopicRestore { groups: vec!["chosen".into()], ..newest() }).await;
            assert_eq!((state.source_id, state.warning.as_str()), (old_id, ""));
            assert_eq!(cluster.read().await, Vec::from_iter(25..end));
            assert_eq!(cluster.committed("chosen").await, end - 1);
            assert!(cluster.client.fetch_offsets("other", None).await.unwrap().is_empty());
            cluster.write(end..end + 10).await;
        }

        // The restored topic does not depend on the folders of its predecessors.
        cluster.until(async || cluster.objects("/head").len() == 1).await;
        assert_eq!(cluster.restored("b", |_| {}).await.read().await, Vec::from_iter(25..80));
    });
}

#[test]
fn a_slow_restore_is_hidden_and_keeps_its_point_until_it_is_whole() {
    with_backup(async |cluster| {
        cluster.write(0..100).await;
        cluster.point().await;
        cluster.delete_topic().await;
        cluster.set_default(RATE, "200").await;
        cluster.begin_topic(&TopicRestore { replication_factor: Some(2), ..newest() }).await;

        // The deletion delay has long passed.
        cluster.world.sleep(60 * SECOND).await;
        let state = cluster.topic_state().await;
        assert!((1..state.total_bytes).contains(&state.restored_bytes), "{state:?}");
        let deletion = cluster.client.delete_recovery_points(&state.point).await;
        assert!(deletion.unwrap_err().to_string().contains("is being restored"));

        assert_eq!(cluster.visible_id().await, None);
        assert!(cluster.refuses(&newest(), "TopicExists").await.contains("already being restored"));
        assert!(
            cluster.client.delete_topics(&[TOPIC.to_owned()]).await.into_iter().all(|(_, it)| it.is_err())
        );
        assert_eq!(cluster.status().await.backup.unwrap().reason, "");
        assert!(cluster.restored("b", |_| {}).await.client.all_topics().await.unwrap().topics.is_empty());

        cluster.set_default(RATE, "1000000").await;
        cluster.await_topic().await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..100));
        assert!(!cluster.client.cancel_topic_restore(TOPIC).await.unwrap());
    });
}

#[test]
fn followers_that_wait_for_a_slow_restore_log_no_warning() {
    with_backup(async |cluster| {
        cluster.write(0..100).await;
        cluster.point().await;
        cluster.delete_topic().await;
        cluster.set_default(RATE, "200").await;

        let (log, _guard) = LogLines::capture("ottla_node::replicas::fetcher");
        cluster.begin_topic(&TopicRestore { replication_factor: Some(2), ..newest() }).await;
        cluster.world.sleep(60 * SECOND).await;
        assert_eq!(cluster.topic_state().await.phase, "Records");

        let warnings = Vec::from_iter(log.take().into_iter().filter(|line| line.starts_with("WARN")));
        assert!(warnings.is_empty(), "{warnings:?}");
    });
}

#[test]
fn a_group_with_members_is_refused_or_waited_for_and_no_client_reaches_the_topic_meanwhile() {
    with_backup(async |cluster| {
        cluster.write(0..20).await;
        cluster.commit("group", 7, "").await;
        cluster.pinned_point("kept").await;
        cluster.delete_topic().await;

        let restore = TopicRestore { has_all_groups: true, ..newest() };
        cluster.refuses(&TopicRestore { groups: vec!["typo".into()], ..newest() }, "InvalidRestore").await;
        cluster.join("group").await;
        cluster.refuses(&restore, "GroupNotEmpty").await;

        cluster.world.sleep(30 * SECOND).await;
        cluster.set_default(RATE, "1000").await;
        cluster.begin_topic(&restore).await;
        cluster.join("group").await;
        cluster.until(async || cluster.topic_state().await.reason == "GroupNotEmpty").await;

        // As from clients that still have the metadata of the deleted topic.
        for node in [1, 2] {
            let broker = cluster.client.broker(NodeId(node), client::Lane::Shared).await.unwrap();
            let produced = broker.request_at(&crate::produce(), 9, SECOND).await.unwrap();
            let fetched = broker.request_at(&crate::fetch(0), 11, 60 * SECOND).await.unwrap();
            let codes = [
                produced.responses[0].partition_responses[0].error_code,
                fetched.responses[0].partitions[0].error_code,
            ];
            assert_eq!(codes, [ErrorCode::NotLeaderOrFollower.code(); 2]);
        }

        cluster.await_topic().await;
        assert_eq!(cluster.committed("group").await, 7);
    });
}

#[test]
fn a_tiered_topic_returns_without_touching_a_disk() {
    with_cluster(async |cluster| {
        cluster.back_up("true").await;
        cluster.write_remote(0..300).await;
        cluster.configure(&[("local.retention.bytes", "-2")]).await;
        cluster.point().await;
        cluster.delete_topic().await;

        cluster.restore_topic(&newest()).await;
        cluster.until(async || cluster.objects("/head").len() == 1).await;
        assert_eq!(cluster.offset(OffsetSpec::EarliestLocal).await, Some(300));
        assert_eq!(cluster.read().await, Vec::from_iter(0..300));
    });
}

#[test]
fn a_restore_waits_until_every_replica_has_the_disk_space() {
    with_backup(async |cluster| {
        cluster.configure(&[("internal.segment.bytes", "1000000")]).await;
        for _ in 0..100 {
            let mut batch = BatchBuilder::new();
            batch.push(cluster.env.wall_clock(), None, Some(&[0; 20_000]), &[]);
            cluster.client.produce_batches(&[(partition(), batch.build())].into()).await;
        }
        cluster.pinned_point("kept").await;
        cluster.delete_topic().await;

        cluster.host(2).set_disk_capacity(2 << 20);
        cluster.world.sleep(20 * SECOND).await;
        cluster.begin_topic(&TopicRestore { replication_factor: Some(2), ..newest() }).await;
        cluster.world.sleep(20 * SECOND).await;
        let state = cluster.topic_state().await;
        assert_eq!((state.phase.as_str(), state.reason.as_str()), ("Verifying", "RestoreDiskFull"));

        cluster.host(2).set_disk_capacity(1 << 30);
        cluster.await_topic().await;
        assert_eq!(cluster.offset(OffsetSpec::Latest).await, Some(100));
    });
}

#[test]
fn a_restore_ends_although_a_leader_never_returns() {
    for dead in [1, 2] {
        with_backup(async |cluster| {
            cluster.write(0..100).await;
            cluster.point().await;
            cluster.delete_topic().await;
            cluster.set_default(RATE, "1000").await;
            cluster.begin_topic(&TopicRestore { replication_factor: Some(2), ..newest() }).await;

            cluster.world.sleep(5 * SECOND).await;
            cluster.host(dead).kill();
            cluster.until(async || !cluster.client.all_topics().await.unwrap().topics.is_empty()).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..100));
        });
    }
}

#[test]
fn a_cancelled_restore_frees_its_name() {
    with_backup(async |cluster| {
        cluster.write(0..50).await;
        cluster.point().await;
        cluster.delete_topic().await;
        cluster.set_default(RATE, "100").await;

        let restore = TopicRestore { requester: "one".into(), ..newest() };
        let id = cluster.client.restore_topic(&restore).await.unwrap().unwrap();
        assert_eq!(cluster.client.restore_topic(&restore).await.unwrap(), Ok(id));
        cluster.world.sleep(10 * SECOND).await;

        assert!(cluster.client.cancel_topic_restore(TOPIC).await.unwrap());
        assert!(cluster.status().await.topic_restores.is_empty());
        cluster.create_untiered().await;
        cluster.write(0..1).await;
    });
}

#[test]
fn a_recreated_topic_is_told_from_its_predecessor_and_an_old_request_is_not_repeated() {
    with_backup(async |cluster| {
        cluster.write(0..30).await;
        cluster.pinned_point("kept").await;
        let first_id = cluster.delete_topic().await;
        cluster.create_untiered().await;
        cluster.write(0..2).await;
        cluster.point().await;
        let second_id = cluster.delete_topic().await;

        let message = cluster.refuses(&newest(), "AmbiguousTopic").await;
        assert!(
            message.contains(&format!("{first_id} (30 offsets"))
                && message.contains(&format!("{second_id} (2 offsets")),
            "{message}"
        );

        let in_git = TopicRestore { source_id: Some(first_id), refuses_superseded: true, ..newest() };
        cluster.restore_topic(&in_git).await;
        cluster.write(30..35).await;
        cluster.point().await;
        let third_id = cluster.delete_topic().await;

        cluster.refuses(&in_git, "RecoveryPointSuperseded").await;
        cluster.restore_topic(&TopicRestore { superseded_id: Some(third_id), ..in_git }).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..30));
    });
}

#[test]
fn a_producer_of_the_original_starts_again_at_sequence_0_without_losing_its_batch() {
    with_backup(async |cluster| {
        let batch = |sequence| BatchBuilder::new().producer(ProducerId(9), ProducerEpoch(0), sequence);
        let now = cluster.env.wall_clock().0;
        for sequence in 0..3 {
            cluster.append(batch(sequence), sequence.into(), now).await;
        }
        cluster.point().await;
        cluster.delete_topic().await;
        cluster.restore_topic(&newest()).await;

        // Each new leader has derived the producer from the restored batches again.
        for (sequence, leader) in [(0, 1), (1, 2), (2, 1)] {
            cluster.reassign(&[leader]).await;
            cluster.append(batch(sequence), 3 + i64::from(sequence), now).await;
        }
        cluster.append(batch(2), 5, now).await;
    });
}

#[test]
fn a_dry_run_names_expiring_and_missing_records_and_the_restore_holds_the_retention() {
    with_backup(async |cluster| {
        cluster.write(0..30).await;
        cluster.point().await;
        cluster.world.sleep(100 * SECOND).await;
        cluster.write(30..60).await;
        cluster.pinned_point("kept").await;
        let object = cluster.live_object(1);
        cluster.delete_topic().await;

        let restore = TopicRestore { configs: [("retention.ms".into(), "90000".into())].into(), ..newest() };
        let (plan, refusal) = cluster.client.plan_topic_restore(&restore).await.unwrap();
        let planned = plan.unwrap().partitions.remove(0);
        assert_eq!((planned.end_offset, planned.retained_start_offset, refusal), (60, 30, None));
        assert_eq!(planned.expiring_bytes * 2, planned.size_bytes);

        let bytes = cluster.bucket.with_objects(|it| it.remove(&object)).unwrap();
        let (plan, _) = cluster.client.plan_topic_restore(&restore).await.unwrap();
        assert!(plan.unwrap().partitions[0].damage.contains(&object));
        cluster.refuses(&restore, "RemoteRecordsMissing").await;
        assert!(cluster.status().await.topic_restores.is_empty());

        // A corrupt object is found by its download.
        cluster.bucket.with_objects(|it| it.insert(object.clone(), bytes.clone()));
        cluster.corrupt(&object);
        cluster.begin_topic(&restore).await;
        cluster.until(async || cluster.topic_state().await.detail.contains(&object)).await;
        cluster.bucket.with_objects(|it| it.insert(object.clone(), bytes));

        assert!(cluster.await_topic().await.is_retention_held);
        cluster.world.sleep(10 * SECOND).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..60));
        cluster.client.release_retention(&[]).await.unwrap();
        cluster.until(async || cluster.offset(OffsetSpec::Earliest).await > Some(0)).await;
    });
}

#[test]
fn a_deleted_topic_has_its_later_uploads_up_to_a_corrupt_one() {
    with_backup(async |cluster| {
        cluster.write(0..10).await;
        cluster.write_points_only_on_request().await;
        cluster.write(10..80).await;
        cluster.until(async || cluster.head().unwrap().end().0 > 60).await;
        let corrupt = cluster.live_object(4);
        cluster.delete_topic().await;
        cluster.corrupt(&corrupt);

        let state = cluster.restore_topic(&newest()).await;
        let (end, _) = remote::keys::parse_name(corrupt.rsplit('/').next().unwrap()).unwrap();
        assert!(end.0 > 10 && state.warning.contains("perhaps not all"), "{state:?}");
        assert_eq!(cluster.read().await, Vec::from_iter(0..end.0));
    });
}

#[test]
fn a_time_leaves_out_tombstones_even_of_a_topic_that_is_newer_than_the_base_point() {
    with_backup(async |cluster| {
        cluster.delete_topic().await;
        cluster.write_points_only_on_request().await;
        cluster.create_untiered().await;
        cluster.configure(&COMPACTED).await;
        for key in 0..30 {
            cluster.put(key, Some(key)).await;
        }
        let table = cluster.table().await;

        let time = cluster.quiet_time().await;
        for key in 0..30 {
            cluster.put(key, None).await;
        }

        // The restore asks for the point after the time by itself.
        cluster.restore_topic(&TopicRestore { topic: "copy".into(), ..until(time) }).await;
        let second = cluster.restored("b", |it| it.until = Some(time)).await;
        assert_eq!((second.table().await, second.restore_warning().await), (table.clone(), String::new()));

        cluster.client.delete_topics(&["copy".to_owned()]).await;
        cluster.delete_topic().await;
        cluster.restore_topic(&until(time)).await;
        assert_eq!(cluster.table().await, table);

        // Both have the config: only a compacted topic refuses a record without a key.
        for restored in [&*cluster, &second] {
            let mut batch = BatchBuilder::new();
            batch.push(time, None, None, &[]);
            let written = restored.client.produce_batches(&[(partition(), batch.build())].into()).await;
            assert!(written.into_iter().all(|(_, it)| it.is_err()));
        }
    });
}

#[test]
fn the_points_around_a_time_bound_what_false_timestamps_can_do() {
    with_backup(async |cluster| {
        let now = cluster.env.wall_clock().0;
        let past = now - 600_000;
        let future = now + 600_000;
        let plan = async |time| {
            cluster.client.plan_topic_restore(&until(time)).await.unwrap().0.unwrap().partitions.remove(0)
        };

        cluster.append(BatchBuilder::new(), 0, future).await;
        cluster.write_points_only_on_request().await;
        let first_time = cluster.quiet_time().await;
        cluster.append(BatchBuilder::new(), 1, past).await;
        cluster.requested_point().await;

        cluster.append(BatchBuilder::new(), 2, past).await;
        cluster.append(BatchBuilder::new(), 3, future).await;
        let second_time = cluster.quiet_time().await;
        cluster.requested_point().await;

        let first = plan(first_time).await;
        let second = plan(second_time).await;
        assert_eq!((first.end_offset, first.shortfall.as_str()), (2, ""));
        assert_eq!(
            (second.end_offset, second.shortfall.as_str()),
            (3, "the batch at offset 3 has a timestamp in the future")
        );

        cluster.delete_topic().await;
        cluster.refuses(&until(TimestampMs(past)), "RecoveryPointNotFound").await;
        cluster.refuses(&until(TimestampMs(future)), "InvalidRestore").await;
    });
}

#[test]
fn neither_a_drill_nor_a_cluster_at_level_1_restores_a_topic() {
    with_backup_in(World::new(1), 1, async |cluster| {
        cluster.point().await;
        let copy = TopicRestore { topic: "copy".into(), ..newest() };
        let message = cluster.refuses(&copy, "RemoteStorageNotEnabled").await;
        assert!(message.contains("restore a second cluster"), "{message}");

        cluster.restored("b", |_| {}).await.refuses(&copy, "BucketOwnedByOtherCluster").await;
    });
}

#[test]
fn topic_policies_hold_for_the_restore_of_a_topic_but_not_of_a_cluster() {
    with_backup(async |cluster| {
        let policies = r#"{"version": 1, "policies": [
            {"name": "ledger", "prefixes": ["ledger"], "allowDeletion": false},
            {"name": "short", "config": [{"name": "retention.ms", "oneOf": ["9000000"]}]}]}"#;
        cluster.write(0..30).await;
        cluster.set_default(security::topic_policy::CONFIG_KEY, policies).await;
        cluster.pinned_point("kept").await;

        let drill = cluster.restored("b", |_| {}).await;
        assert_eq!(drill.read().await, Vec::from_iter(0..30));
        let topic = client::CreateTopic { name: "new".into(), ..Default::default() };
        let (_, created) = drill.client.create_topics(&[topic], /* validate_only */ false).await.remove(0);
        assert!(created.unwrap_err().to_string().contains("policy 'short'"));

        let mut restore = TopicRestore { topic: "ledger".into(), ..newest() };
        let message = cluster.refuses(&restore, "PolicyViolation").await;
        assert!(message.contains("policy 'short'"), "{message}");
        let (_, refusal) = cluster.client.plan_topic_restore(&restore).await.unwrap();
        assert_eq!(refusal.unwrap().message, message);

        // A cancellation deletes a topic that no client has seen.
        restore.configs.insert("retention.ms".into(), "9000000".into());
        cluster.set_default(RATE, "200").await;
        cluster.begin_topic(&restore).await;
        assert!(cluster.client.cancel_topic_restore("ledger").await.unwrap());
    });
}
