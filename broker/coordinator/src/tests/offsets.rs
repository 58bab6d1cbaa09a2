//! Committing, fetching, deleting and expiring offsets.

use std::collections::BTreeMap;

use wire::offset_delete_request::{OffsetDeleteRequestPartition, OffsetDeleteRequestTopic};

use super::*;

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// A non-member may commit to a group that is empty or does not exist yet.
#[test]
fn standalone_commits_need_an_empty_group() {
    let mut harness = Harness::new();
    assert_eq!(harness.commit(9, "g", (-1, ""), ("t", 0, 5)), ErrorCode::None);
    assert_eq!(harness.commit(9, "g", (-1, "whoever"), ("t", 1, 6)), ErrorCode::None);
    assert_eq!(
        (harness.fetch("g", "t", 0), harness.fetch("g", "t", 1), harness.fetch("g", "u", 0)),
        (5, 6, -1)
    );
    assert_eq!(harness.commit(9, "", (-1, ""), ("t", 0, 8)), ErrorCode::None);
    assert_eq!(harness.fetch("", "t", 0), 8);

    harness.stable_group("g", 1);
    assert_eq!(harness.commit(9, "g", (-1, ""), ("t", 0, 1)), ErrorCode::UnknownMemberId);
    assert_eq!(harness.fetch("g", "t", 0), 5);
}

#[test]
fn members_commit_in_their_generation() {
    let mut harness = Harness::new();
    let member_id = harness.stable_group("g", 1).remove(0).member_id;
    let member = |generation| (generation, member_id.as_str());
    assert_eq!(harness.commit(9, "g", member(1), ("t", 0, 5)), ErrorCode::None);
    assert_eq!(
        harness.commit(9, "g", member(1), ("t", 0, 3)),
        ErrorCode::None,
        "an offset may move backwards"
    );
    assert_eq!(harness.fetch("g", "t", 0), 3);
    assert_eq!(harness.commit(9, "g", member(0), ("t", 0, 9)), ErrorCode::IllegalGeneration);
    assert_eq!(harness.commit(9, "g", member(2), ("t", 0, 9)), ErrorCode::IllegalGeneration);
    assert_eq!(harness.commit(9, "g", member(-1), ("t", 0, 9)), ErrorCode::IllegalGeneration);
    assert_eq!(harness.commit(9, "g", (1, "who"), ("t", 0, 9)), ErrorCode::UnknownMemberId);
    assert_eq!(harness.commit(9, "none", (1, "who"), ("t", 0, 9)), ErrorCode::GroupIdNotFound);
    assert_eq!(harness.commit(8, "none", (1, "who"), ("t", 0, 9)), ErrorCode::IllegalGeneration);
    assert_eq!(harness.fetch("g", "t", 0), 3);

    // Members may commit until they rejoin, but not between that and the assignment.
    let (_, newcomer) = harness.start_dynamic(Join::new("g"));
    assert_eq!(harness.commit(9, "g", member(1), ("t", 0, 4)), ErrorCode::None);
    let again = harness.start_join(Join::new("g").member(&member_id));
    assert_eq!(harness.joined(again).unwrap().generation_id, 2);
    assert!(harness.joined(newcomer).is_some());
    assert_eq!(harness.commit(9, "g", member(2), ("t", 0, 9)), ErrorCode::RebalanceInProgress);
    assert_eq!(harness.fetch("g", "t", 0), 4);
}

/// A commit counts as a heartbeat.
#[test]
fn committing_keeps_a_session_alive() {
    let mut harness = Harness::new();
    let member_id = harness.stable_group("g", 1).remove(0).member_id;
    for offset in 0..5 {
        harness.advance_ms(9_000);
        assert_eq!(harness.commit(9, "g", (1, &member_id), ("t", 0, offset)), ErrorCode::None);
    }
}

#[test]
fn partitions_fail_one_by_one() {
    let mut harness = Harness::new();
    let mut request = commit_request("g", (-1, ""), ("t", 0, 5));
    let mut too_long = request.topics[0].partitions[0].clone();
    too_long.partition_index = 1;
    too_long.committed_metadata = Some("ä".repeat(4_097));

    let mut missing = too_long.clone();
    missing.partition_index = 2;
    let mut longest = too_long.clone();
    longest.committed_metadata = Some("ä".repeat(4_096));
    request.topics[0].partitions.extend([too_long, missing, longest]);

    for name in ["nope", "secret"] {
        let mut topic = request.topics[0].clone();
        topic.partitions.truncate(1);
        topic.name = name.to_owned();
        request.topics.push(topic);
    }

    let token = harness.send(9, GroupRequest::OffsetCommit(request));
    let Some(GroupResponse::OffsetCommit(response)) = harness.take_response(token) else {
        panic!("no response")
    };

    let errors: Vec<ErrorCode> = response
        .topics
        .iter()
        .flat_map(|topic| &topic.partitions)
        .map(|partition| ErrorCode::from_code(partition.error_code))
        .collect();
    use ErrorCode::*;

    let expected = [
        None,
        OffsetMetadataTooLarge,
        UnknownTopicOrPartition,
        None,
        UnknownTopicOrPartition,
        TopicAuthorizationFailed,
    ];
    assert_eq!(errors, expected);
    assert_eq!((harness.fetch("g", "t", 0), harness.fetch("g", "t", 1)), (5, 5));
}

/// As in Apache Kafka: if no partition is valid, the group is neither checked nor created.
#[test]
fn a_commit_without_a_valid_partition_does_not_reach_the_group() {
    let mut harness = Harness::new();
    assert_eq!(harness.commit(9, "none", (4, ""), ("t", 7, 5)), ErrorCode::UnknownTopicOrPartition);
    let request =
        OffsetCommitRequest { group_id: "g".to_owned(), ..commit_request("g", (-1, ""), ("t", 0, 0)) };
    let token =
        harness.send(9, GroupRequest::OffsetCommit(OffsetCommitRequest { topics: Vec::new(), ..request }));
    assert!(
        matches!(harness.take_response(token), Some(GroupResponse::OffsetCommit(r)) if r.topics.is_empty())
    );
    assert_eq!(harness.state("g"), None);

    let mut too_long = commit_request("g", (-1, ""), ("t", 0, 5));
    too_long.topics[0].partitions[0].committed_metadata = Some("x".repeat(4_097));
    assert_eq!(harness.send_commit(9, too_long), ErrorCode::OffsetMetadataTooLarge);
    assert_eq!((harness.state("g"), harness.log.len()), (None, 0));
}

/// From version 10 on, topics have ids in both directions.
#[test]
fn version_10_names_topics_by_id() {
    let mut harness = Harness::new();
    let mut request = commit_request("g", (-1, ""), ("t", 0, 5));
    request.topics[0].name = String::new();
    assert_eq!(harness.send_commit(10, request.clone()), ErrorCode::None);
    request.topics[0].topic_id = Uuid([9; 16]);
    assert_eq!(harness.send_commit(10, request), ErrorCode::UnknownTopicId);

    let topic_of =
        |id| OffsetFetchRequestTopics { topic_id: id, partition_indexes: vec![0], ..Default::default() };
    let requested = OffsetFetchRequestGroup {
        group_id: "g".to_owned(),
        topics: Some(vec![topic_of(topic("t").id), topic_of(Uuid([9; 16]))]),
        ..OffsetFetchRequestGroup::default()
    };
    let response = harness.coordinator.fetch_offsets(&requested, 10, true, &Topics);
    let partitions: Vec<(i64, i16)> = response
        .topics
        .iter()
        .map(|topic| (topic.partitions[0].committed_offset, topic.partitions[0].error_code))
        .collect();
    assert_eq!(partitions, [(5, 0), (-1, ErrorCode::UnknownTopicId.code())]);
    let all = OffsetFetchRequestGroup { topics: None, ..requested };
    let response = harness.coordinator.fetch_offsets(&all, 10, true, &Topics);
    assert_eq!((response.topics.len(), response.topics[0].topic_id), (1, topic("t").id));
}

#[test]
fn every_version_of_offset_fetch_has_its_shape() {
    let mut harness = Harness::new();
    harness.commit(9, "g", (-1, ""), ("t", 1, 5));
    harness.commit(9, "g", (-1, ""), ("u", 2, 6));

    let topics = vec![wire::offset_fetch_request::OffsetFetchRequestTopic {
        name: "t".to_owned(),
        partition_indexes: vec![1, 0, 9],
    }];
    for version in 1..8 {
        let request = OffsetFetchRequest {
            group_id: "g".to_owned(),
            topics: Some(topics.clone()),
            ..Default::default()
        };
        let groups = offset_fetch::groups_of(request, version);
        let results: Vec<_> = groups
            .iter()
            .map(|group| harness.coordinator.fetch_offsets(group, version, false, &Topics))
            .collect();
        let response = offset_fetch::response(results, version);
        let partitions: Vec<_> = response.topics[0]
            .partitions
            .iter()
            .map(|p| (p.partition_index, p.committed_offset, p.committed_leader_epoch, p.metadata.as_deref()))
            .collect();
        assert_eq!(partitions, [(1, 5, 7, Some("note")), (0, -1, -1, Some("")), (9, -1, -1, Some(""))]);
        assert!(response.to_bytes(version).is_ok(), "version {version} can express it");

        let failed = offset_fetch::group_error(&groups[0], version, ErrorCode::NotCoordinator);
        let failed = offset_fetch::response(vec![failed], version);
        let for_partition = failed.topics.first().map(|topic| topic.partitions[0].error_code);
        let expected = (version < 2).then_some(ErrorCode::NotCoordinator.code());
        assert_eq!((failed.error_code, for_partition), (ErrorCode::NotCoordinator.code(), expected));
    }

    let group = |group_id: &str| OffsetFetchRequestGroup {
        group_id: group_id.to_owned(),
        topics: None,
        ..Default::default()
    };
    let request =
        OffsetFetchRequest { groups: vec![group("g"), group("none")], ..OffsetFetchRequest::default() };
    let results: Vec<_> = offset_fetch::groups_of(request, 8)
        .iter()
        .map(|group| harness.coordinator.fetch_offsets(group, 8, false, &Topics))
        .collect();
    let response = offset_fetch::response(results, 8);
    assert_eq!(response.groups.iter().map(|group| group.topics.len()).collect::<Vec<_>>(), [2, 0]);
    assert!(response.groups.iter().all(|group| group.error_code == 0));
    assert!(response.to_bytes(8).is_ok());
}

fn delete(
    harness: &mut Harness,
    group_id: &str,
    topic: &str,
    partition_index: i32,
) -> (ErrorCode, Option<ErrorCode>) {
    let request = OffsetDeleteRequest {
        group_id: group_id.to_owned(),
        topics: vec![OffsetDeleteRequestTopic {
            name: topic.to_owned(),
            partitions: vec![OffsetDeleteRequestPartition { partition_index }],
        }],
    };

    let token = harness.send(0, GroupRequest::OffsetDelete(request));
    let Some(GroupResponse::OffsetDelete(response)) = harness.take_response(token) else {
        panic!("no response")
    };

    let for_partition =
        response.topics.first().map(|topic| ErrorCode::from_code(topic.partitions[0].error_code));
    (ErrorCode::from_code(response.error_code), for_partition)
}

#[test]
fn offsets_of_subscribed_topics_are_not_deleted() {
    let mut harness = Harness::new();
    let member_id = harness.stable_group("g", 1).remove(0).member_id;
    harness.commit(9, "g", (1, &member_id), ("t", 0, 5));
    harness.commit(9, "g", (1, &member_id), ("u", 0, 6));
    assert_eq!(delete(&mut harness, "g", "t", 0), (ErrorCode::None, Some(ErrorCode::GroupSubscribedToTopic)));
    assert_eq!(delete(&mut harness, "g", "u", 0), (ErrorCode::None, Some(ErrorCode::None)));
    assert_eq!(
        delete(&mut harness, "g", "u", 1),
        (ErrorCode::None, Some(ErrorCode::None)),
        "nothing to delete"
    );
    assert_eq!(
        delete(&mut harness, "g", "u", 4),
        (ErrorCode::None, Some(ErrorCode::UnknownTopicOrPartition))
    );
    assert_eq!(delete(&mut harness, "none", "t", 0), (ErrorCode::GroupIdNotFound, None));
    assert_eq!(delete(&mut harness, "", "t", 0), (ErrorCode::InvalidGroupId, None));
    assert_eq!((harness.fetch("g", "t", 0), harness.fetch("g", "u", 0)), (5, -1));

    let (_, join) = harness.start_dynamic(Join::new("workers").protocol_type("connect"));
    harness.advance_ms(3_000);
    assert!(harness.joined(join).is_some());
    assert_eq!(delete(&mut harness, "workers", "t", 0), (ErrorCode::NonEmptyGroup, None));
}

/// A consumer whose subscription cannot be decoded may read any topic.
#[test]
fn unreadable_subscriptions_protect_every_topic() {
    let mut harness = Harness::new();
    harness.commit(9, "g", (-1, ""), ("u", 0, 6));
    let (_, join) = harness.start_dynamic(Join::new("g").protocols(&[("range", "?")]));
    harness.advance_ms(3_000);
    harness.complete("g", vec![join]);
    assert_eq!(delete(&mut harness, "g", "u", 0), (ErrorCode::None, Some(ErrorCode::GroupSubscribedToTopic)));
}

/// An empty group's offsets expire 7 days after it became empty, whenever they were committed; then the group is deleted.
#[test]
fn offsets_expire_after_the_group_was_empty_for_the_retention_time() {
    let mut harness = Harness::new();
    let member_id = harness.stable_group("g", 1).remove(0).member_id;
    harness.commit(9, "g", (1, &member_id), ("t", 0, 5));
    harness.commit(9, "g", (1, &member_id), ("u", 0, 6));

    let mut days_alive = 0;
    // Alive for ten days: the subscribed topic's offset stays, and the other one expires after seven.
    while days_alive < 10 * DAY_MS {
        harness.advance_ms(9_000);
        days_alive += 9_000;
        assert_eq!(harness.heartbeat("g", 1, &member_id), ErrorCode::None);
    }

    assert_eq!((harness.fetch("g", "t", 0), harness.fetch("g", "u", 0)), (5, -1));
    harness.leave("g", &[(&member_id, None)]);
    harness.advance_ms(7 * DAY_MS - 1);
    assert_eq!(harness.fetch("g", "t", 0), 5);

    harness.advance_ms(600_000);
    assert_eq!((harness.fetch("g", "t", 0), harness.state("g")), (-1, None));
    assert_eq!(harness.rebuilt().counts(), GroupCounts::default());
}

/// In a group that never had members, each offset expires separately.
#[test]
fn standalone_offsets_expire_after_their_commit() {
    let mut harness = Harness::new();
    harness.commit(9, "g", (-1, ""), ("t", 0, 5));
    harness.advance_ms(DAY_MS);
    harness.commit(9, "g", (-1, ""), ("t", 1, 6));
    harness.advance_ms(6 * DAY_MS + 600_000);
    assert_eq!((harness.fetch("g", "t", 0), harness.fetch("g", "t", 1)), (-1, 6));
    assert_eq!(harness.state("g"), Some(GroupState::Empty));
    harness.advance_ms(DAY_MS);
    assert_eq!((harness.fetch("g", "t", 1), harness.state("g")), (-1, None));
}

/// Groups that do not use the consumer protocol keep their offsets while they have members.
#[test]
fn offsets_of_other_protocols_stay_while_there_are_members() {
    let mut harness = Harness::new();
    harness.config.offsets_retention = Duration::from_secs(3_600);
    harness.fail_over();

    let (member_id, join) = harness.start_dynamic(Join::new("g").protocol_type("connect"));
    harness.advance_ms(3_000);
    assert!(harness.joined(join).is_some());
    assert_eq!(harness.state("g"), Some(GroupState::CompletingRebalance));

    let token = {
        let join = JoinGroupResponse {
            generation_id: 1,
            member_id: member_id.clone(),
            protocol_type: Some("connect".to_owned()),
            protocol_name: Some("range".to_owned()),
            ..JoinGroupResponse::default()
        };
        harness.start_sync(&join, "g", &[])
    };
    assert_eq!(harness.synced(token).unwrap().error_code, 0);

    harness.commit(9, "g", (1, &member_id), ("t", 0, 5));
    for _ in 0..1_000 {
        harness.advance_ms(9_000);
        assert_eq!(harness.heartbeat("g", 1, &member_id), ErrorCode::None);
    }

    assert_eq!(harness.fetch("g", "t", 0), 5);
}

/// Before version 5 a client could set a retention time, which overrides the broker's.
#[test]
fn a_clients_own_retention_time_wins() {
    let mut harness = Harness::new();
    let retained = |retention_time_ms, partition| OffsetCommitRequest {
        retention_time_ms,
        ..commit_request("g", (-1, ""), ("t", partition, 5))
    };
    assert_eq!(harness.send_commit(4, retained(3_600_000, 0)), ErrorCode::None);
    assert_eq!(harness.send_commit(2, retained(-1, 1)), ErrorCode::None);
    harness.advance_ms(3_599_999);
    assert_eq!(harness.fetch("g", "t", 0), 5);
    harness.advance_ms(600_001);
    assert_eq!((harness.fetch("g", "t", 0), harness.fetch("g", "t", 1)), (-1, 5));
}

/// Expiry takes several decisions if one cannot hold all tombstones.
#[test]
fn expiry_runs_in_steps() {
    let mut harness = Harness::new();
    for group in 0..600 {
        for partition in 0..4 {
            harness.commit(9, &format!("g{group}"), (-1, ""), ("u", partition, 5));
        }
    }
    let before = harness.log.len();
    harness.advance_ms(8 * DAY_MS);
    assert_eq!(harness.coordinator.counts(), GroupCounts::default());
    assert_eq!(harness.log.len() - before, 600 * 5);
}

/// The same applies within one large group, and to the offsets of deleted topics.
#[test]
fn one_large_group_expires_in_steps() {
    struct Large;
    impl TopicLookup for Large {
        fn by_name(&self, name: &str) -> Result<TopicInfo, ErrorCode> {
            Ok(TopicInfo { partition_count: 5_000, ..topic(name) })
        }
        fn by_id(&self, _: Uuid) -> Result<TopicInfo, ErrorCode> {
            Err(ErrorCode::UnknownTopicId)
        }
    }

    let fill = |harness: &mut Harness, name: &str| {
        let mut request = commit_request("g", (-1, ""), (name, 0, 5));
        let partition = request.topics[0].partitions[0].clone();
        request.topics[0].partitions = (0..2_500)
            .map(|partition_index| OffsetCommitRequestPartition { partition_index, ..partition.clone() })
            .collect();

        let token = harness.next_token();
        let context = RequestContext {
            token,
            version: 9,
            client_id: "client",
            client_host: "/127.0.0.1",
            random: 0,
            cluster: &Cluster::new(),
        };
        let decision =
            harness.coordinator.decide(&context, &GroupRequest::OffsetCommit(request), harness.now, &Large);
        harness.settle(decision);
    };

    let mut harness = Harness::new();
    fill(&mut harness, "t");
    fill(&mut harness, "u");

    let deleted = BTreeMap::from([("t".to_owned(), topic("t").id)]);
    let mut sizes = Vec::new();
    loop {
        let decision = harness.coordinator.on_topics_deleted(&deleted);
        sizes.push(decision.records().len());
        harness.settle(decision);
        if sizes.last() == Some(&0) {
            break;
        }
    }

    assert_eq!(sizes, [1_000, 1_000, 500, 0]);
    assert_eq!(harness.coordinator.counts().offsets, 2_500);

    // One scan removes everything after 7 days; its steps do not wait for the check interval.
    harness.advance_ms(7 * DAY_MS);
    assert_eq!(harness.coordinator.counts(), GroupCounts::default());
}

/// Each tombstone repeats the group id.
#[test]
fn long_group_ids_make_the_steps_shorter() {
    let mut harness = Harness::new();
    for number in 0..40 {
        harness.commit(9, &format!("{number:032000}"), (-1, ""), ("t", 0, 5));
    }
    let deleted = BTreeMap::from([("t".to_owned(), topic("t").id)]);
    assert_eq!(harness.coordinator.on_topics_deleted(&deleted).records().len(), 17);
    let later = Now { wall: model::TimestampMs(harness.now.wall.0 + 8 * DAY_MS as i64), ..harness.now };
    assert_eq!(harness.coordinator.expired(None, later).records.len(), 18);
}

#[test]
fn deleting_a_topic_deletes_its_offsets() {
    let mut harness = Harness::new();
    harness.commit(9, "g", (-1, ""), ("t", 0, 5));
    harness.commit(9, "g", (-1, ""), ("u", 0, 6));
    harness.commit(9, "h", (-1, ""), ("t", 1, 7));

    let deleted = BTreeMap::from([("t".to_owned(), topic("t").id)]);
    let decision = harness.coordinator.on_topics_deleted(&deleted);
    assert_eq!(decision.records().len(), 2);

    harness.settle(decision);
    assert_eq!(
        (harness.fetch("g", "t", 0), harness.fetch("g", "u", 0), harness.fetch("h", "t", 1)),
        (-1, 6, -1)
    );

    let nothing = harness.coordinator.on_topics_deleted(&deleted);
    assert_eq!(nothing.records().len(), 0);
}

/// Its coordinator may have been loading when the topic was deleted.
#[test]
fn offsets_do_not_apply_to_a_recreated_topic() {
    let mut harness = Harness::new();
    harness.commit(9, "g", (-1, ""), ("t", 0, 5));
    /// `t` was deleted and created again.
    struct Recreated;
    impl TopicLookup for Recreated {
        fn by_name(&self, name: &str) -> Result<TopicInfo, ErrorCode> {
            Ok(TopicInfo { id: Uuid([99; 16]), ..topic(name) })
        }

        fn by_id(&self, _: Uuid) -> Result<TopicInfo, ErrorCode> {
            self.by_name("t")
        }
    }

    for (version, topics) in [(8, Some("t")), (10, Some("t")), (8, None), (10, None)] {
        let topics = topics.map(|name| {
            vec![OffsetFetchRequestTopics {
                name: name.to_owned(),
                partition_indexes: vec![0],
                ..Default::default()
            }]
        });
        let group = OffsetFetchRequestGroup { group_id: "g".to_owned(), topics, ..Default::default() };
        let response = harness.coordinator.fetch_offsets(&group, version, true, &Recreated);
        let mut offsets = response.topics.iter().flat_map(|topic| &topic.partitions);
        assert!(offsets.all(|partition| partition.committed_offset == -1), "version {version}: {response:?}");
    }

    // The deletion may be reported after the new topic has offsets of its own.
    let late = BTreeMap::from([("t".to_owned(), Uuid([98; 16]))]);
    assert_eq!(harness.coordinator.on_topics_deleted(&late).records().len(), 0);
}

/// The error after a failed append makes the client find the coordinator again, or give up.
#[test]
fn errors_of_the_log_become_errors_of_groups() {
    let request = GroupRequest::OffsetCommit(commit_request("g", (-1, ""), ("t", 0, 5)));
    for (log, expected) in [
        (ErrorCode::NotEnoughReplicas, ErrorCode::CoordinatorNotAvailable),
        (ErrorCode::RequestTimedOut, ErrorCode::CoordinatorNotAvailable),
        (ErrorCode::NotLeaderOrFollower, ErrorCode::NotCoordinator),
        (ErrorCode::KafkaStorageError, ErrorCode::NotCoordinator),
        (ErrorCode::MessageTooLarge, ErrorCode::InvalidCommitOffsetSize),
    ] {
        let GroupResponse::OffsetCommit(response) = request.append_failed(9, log) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.topics[0].partitions[0].error_code, expected.code());
    }
}
