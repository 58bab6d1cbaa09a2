//! What a healthy link copies, how fast, and with how much memory.

use api::mirror_worker::{Reason, TopicState};
use client::{MirrorChange, MirrorMark, NewPartitions, ScramChange};
use model::{ErrorCode, LeaderEpoch, Offset, TimestampMs, Uuid};
use records::{BatchBuilder, BatchHeader};
use security::acl::{AclFilter, ResourceType};
use security::scram::ScramMechanism;
use serde_json::json;
use wire::mirror_append_request::{MirrorAppendPartition, MirrorAppendRequest, MirrorAppendTopic};

use crate::cluster::{acl, record, topic_partition};
use crate::link::Link;
use crate::*;

#[test]
fn new_topics_partitions_and_configs_follow_within_ten_seconds() {
    in_both_modes(async |a, b, mode| {
        a.create("first", 1, &[]).await;
        let link = Link::start(a, b, mode, json!({"topics": {"exclude": ["ord", "private-.*"]}}));
        link.reaches("first", TopicState::Mirroring).await;
        let copy = link.copy(TOPIC);
        let limit = 10 * SECOND;

        a.create("private-keys", 1, &[]).await;
        a.create(TOPIC, 2, &[("segment.ms", "7000000")]).await;
        a.write(TOPIC, 1, 0..3).await;
        link.expect_within(limit, vec![0, 1, 2], async || b.numbers(&copy, 1).await).await;
        assert_eq!(b.config(&copy, "segment.ms").await.unwrap(), "7000000");
        assert!(!b.topics().await.contains_key(&link.copy("private-keys")));

        let more = NewPartitions { topic: TOPIC.to_owned(), count: 3, assignments: None };
        a.client.create_partitions(&[more], false).await.remove(0).1.unwrap();
        a.client.all_topics().await.unwrap();
        a.write(TOPIC, 2, 3..5).await;
        link.expect_within(limit, vec![3, 4], async || b.numbers(&copy, 2).await).await;

        for value in [Some("8000000"), None] {
            a.set_config(TOPIC, "segment.ms", value).await;
            let expected = a.config(TOPIC, "segment.ms").await;
            link.expect_within(limit, expected, async || b.config(&copy, "segment.ms").await).await;
        }
    });
}

#[test]
fn a_source_with_gaps_is_copied_in_both_modes() {
    const FAR: i64 = 1_000_000_000_000;
    in_both_modes(async |a, b, mode| {
        // Only a mirror topic can be given arbitrary gaps.
        a.create(TOPIC, 1, &[(wire::MIRROR_LINK_CONFIG, "older"), ("retention.ms", "-1")]).await;
        a.client.mirror_end_offsets("older", &[topic_partition(TOPIC, 0)]).await.remove(0).1.unwrap();
        let mut records = Vec::new();
        for (base, numbers) in [(10, [0, 1]), (FAR, [2, 3])] {
            let mut batch = BatchBuilder::new().base_offset(Offset(base));
            for (delta, number) in [0, 5].into_iter().zip(numbers) {
                batch.push_at(
                    delta,
                    TimestampMs(1000 + number),
                    None,
                    Some(number.to_string().as_bytes()),
                    &[],
                );
            }
            records.extend(batch.build());
        }
        records.extend(BatchHeader::empty_at(Offset(FAR + 9), LeaderEpoch::NONE).without_records());
        let records = Some(wire::Records::Bytes(records.into()));
        // The log starts within the first batch.
        let partitions =
            vec![MirrorAppendPartition { index: 0, expected_end_offset: 0, log_start_offset: 12, records }];
        let topics = vec![MirrorAppendTopic { name: TOPIC.to_owned(), topic_id: Uuid::ZERO, partitions }];
        let request = MirrorAppendRequest { link: "older".to_owned(), timeout_ms: 5000, topics };
        a.client.any_broker().await.unwrap().request(&request, LIMIT).await.unwrap();
        let expected = MirrorMark { link: "older".to_owned(), info: String::new() };
        let name = TOPIC.to_owned();
        let mark = MirrorMark::default();
        let unmark = MirrorChange { name, id: Uuid::ZERO, expected, mark, partition_count: None };
        a.client.alter_mirror_topics(&[unmark]).await.remove(0).1.unwrap();
        a.commit(GROUP, TOPIC, 0, 500).await;

        let link = Link::start(a, b, mode, json!({}));
        link.copied(b, TOPIC, 0, 1..4).await;
        link.settled().await;
        let position = if mode == PRESERVING { 500 } else { 1 };
        link.expect(Some(position), async || b.committed(GROUP, &link.copy(TOPIC), 0).await).await;
        if mode == PRESERVING {
            assert_eq!(b.read(TOPIC, 0).await, a.read(TOPIC, 0).await);
            link.expect(Some(12..FAR + 10), async || b.offsets(TOPIC, 0).await).await;
        }
    });
}

#[test]
fn the_bandwidth_limit_is_shared_by_the_workers() {
    in_both_modes(async |a, b, mode| {
        a.create(TOPIC, 2, &[]).await;
        a.send((0..600).map(|number| record(TOPIC, number as i32 % 2, number, 10_000))).await.unwrap();
        let started = a.world.now();
        let mut link = Link::start(a, b, mode, json!({"maxBytesPerSecond": "100Ki"}));
        link.add_worker();
        for partition in 0..2 {
            link.expect(Some(0..300), async || b.offsets(&link.copy(TOPIC), partition).await).await;
        }
        let seconds = a.world.now().saturating_since(started).as_secs();
        assert!((45..90).contains(&seconds), "6 MB took {seconds} simulated seconds in mode {mode}");
    });
}

#[test]
fn memory_stays_bounded_while_the_target_is_down() {
    in_both_modes(async |a, b, mode| {
        a.create(TOPIC, 4, &[]).await;
        a.write(TOPIC, 0, 0..1).await;
        let link = Link::start(a, b, mode, json!({}));
        link.copied(b, TOPIC, 0, 0..1).await;
        b.kill();

        for _ in 0..8 {
            a.send((0..16).map(|number| record(TOPIC, number as i32 % 4, number, 250_000))).await.unwrap();
            a.world.sleep(SECOND).await;
            let buffered = link.report().buffered_bytes;
            assert!(buffered <= 20 << 20, "{buffered} bytes are buffered");
        }

        link.reports(Reason::TargetUnavailable).await;
        b.start_again();
        let is_complete =
            async || b.offsets(&link.copy(TOPIC), 3).await.is_some_and(|offsets| offsets.end >= 32);
        link.until("the backlog is copied", is_complete).await;
        link.settled().await;
    });
}

#[test]
fn a_paused_link_copies_nothing_and_reports_its_lag() {
    in_both_modes(async |a, b, mode| {
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..5).await;
        let mut link = Link::start(a, b, mode, json!({}));
        link.copied(b, TOPIC, 0, 0..5).await;
        link.restart(json!({"state": "Paused"})).await;
        a.write(TOPIC, 0, 5..12).await;
        link.expect(7, async || link.report().lag_records()).await;
        link.copied(b, TOPIC, 0, 0..5).await;
        link.restart(json!({"state": "Mirroring"})).await;
        link.copied(b, TOPIC, 0, 0..12).await;
    });
}

#[test]
fn a_mirror_topic_stays_read_only_without_its_link() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..5).await;
        let link = Link::start(a, b, PRESERVING, json!({}));
        link.copied(b, TOPIC, 0, 0..5).await;
        link.stop().await;
        assert_eq!(b.try_write(TOPIC, 0, 5..6).await.unwrap_err().code(), Some(ErrorCode::PolicyViolation));
    });
}

#[test]
fn the_log_start_follows_the_source_and_never_passes_it() {
    with_clusters(1, 3, async |a, b| {
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..20).await;
        let link = Link::start(a, b, PRESERVING, json!({}));
        link.copied(b, TOPIC, 0, 0..20).await;

        for (cluster, start) in [(a, 5), (b, 9)] {
            a.delete_records(TOPIC, 0, start).await;
            let leader = cluster.client.all_topics().await.unwrap().topics[TOPIC].partitions[0].leader;
            cluster.hosts[leader.0 as usize - 1].kill();
            cluster.start_node(leader.0 as usize - 1);
            link.expect(Some(start..20), async || b.offsets(TOPIC, 0).await).await;
            a.world.sleep(15 * SECOND).await;
            assert_eq!(b.read(TOPIC, 0).await, a.read(TOPIC, 0).await);
        }
    });
}

#[test]
fn missing_users_and_acls_are_reported_and_acls_can_be_synced() {
    in_both_modes(async |a, b, mode| {
        a.create(TOPIC, 1, &[]).await;
        let acls = [
            acl(ResourceType::Topic, TOPIC),
            acl(ResourceType::Group, GROUP),
            acl(ResourceType::Topic, "other"),
        ];
        a.create_acls(&acls).await;
        let user = ScramChange::Set {
            mechanism: ScramMechanism::Sha256,
            password: "secret".into(),
            iterations: 4096,
        };
        a.client.alter_scram_credentials(&[("shop".to_owned(), user)].into()).await.remove(0).1.unwrap();
        let mut link = Link::start(a, b, mode, json!({"topics": {"include": [TOPIC]}}));
        assert!(link.reports(Reason::UsersMissing).await.message.contains("shop"));
        link.reports(Reason::AclsMissing).await;
        let on_target = async || b.client.describe_acls(&AclFilter::default()).await.unwrap();
        assert_eq!(on_target().await, [].into(), "ACL sync is off by default");

        link.restart(json!({"acls": {"sync": true}})).await;
        let expected = [acl(ResourceType::Topic, &link.copy(TOPIC)), acl(ResourceType::Group, GROUP)];
        link.expect(expected.into(), on_target).await;
    });
}

#[test]
fn topics_that_are_created_while_a_broker_restarts_get_a_replica_on_it() {
    with_clusters(1, 3, async |a, b| {
        a.create(TOPIC, 1, &[]).await;

        // As in Apache Kafka.
        b.default_replicas.set(1);
        b.hosts.iter().for_each(|host| host.kill());
        (0..2).for_each(|index| b.start_node(index));
        b.world.sleep(30 * SECOND).await;

        let link = Link::start(a, b, PRESERVING, json!({}));
        link.reaches(TOPIC, TopicState::Mirroring).await;

        let topics = &b.client.all_topics().await.unwrap().topics;
        let own =
            topics.values().filter(|topic| topic.name == TOPIC || topic.name.starts_with("__ottla-mirror"));
        assert_eq!(Vec::from_iter(own.map(|topic| topic.partitions[0].replicas.len())), [3, 3]);
    });
}

#[test]
fn a_copy_with_fewer_replicas_is_reported() {
    with_clusters(1, 1, async |_, b| {
        let large = Cluster::start(&b.world, "c", 3).await;
        large.create(TOPIC, 1, &[("min.insync.replicas", "2")]).await;
        large.write(TOPIC, 0, 0..3).await;
        let link = Link::start(&large, b, PRESERVING, json!({}));
        link.copied(b, TOPIC, 0, 0..3).await;
        link.reports(Reason::FewerReplicas).await;
    });
}
