//! TxnOffsetCommit for classic groups.

use wire::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};

use super::*;

/// Commits `offset` for partition 0 of topic `t` in group `g`, without a member.
pub(super) fn request(producer_id: i64, offset: i64) -> TxnOffsetCommitRequest {
    let partitions = vec![TxnOffsetCommitRequestPartition { committed_offset: offset, ..Default::default() }];
    TxnOffsetCommitRequest {
        group_id: "g".to_owned(),
        producer_id,
        topics: vec![TxnOffsetCommitRequestTopic { name: "t".to_owned(), partitions, ..Default::default() }],
        ..Default::default()
    }
}

/// The error of each partition.
fn send(harness: &mut Harness, request: &TxnOffsetCommitRequest) -> Vec<ErrorCode> {
    send_version(harness, request, 5)
}

pub(super) fn send_version(
    harness: &mut Harness,
    request: &TxnOffsetCommitRequest,
    version: i16,
) -> Vec<ErrorCode> {
    let token = harness.next_token();
    let context = RequestContext {
        token,
        version,
        client_id: "",
        client_host: "",
        random: 0,
        cluster: &Cluster::new(),
    };

    let decision = harness.coordinator.decide_txn_offset_commit(&context, request, harness.now, &Topics);
    harness.settle(decision);
    let Some(GroupResponse::TxnOffsetCommit(response)) = harness.take_response(token) else {
        panic!("no response")
    };

    let partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
    partitions.map(|partition| ErrorCode::from_code(partition.error_code)).collect()
}

#[test]
fn an_offset_is_pending_until_all_its_transactions_end() {
    let mut harness = Harness::new();
    assert_eq!(send(&mut harness, &request(1, 10)), [ErrorCode::None]);
    assert_eq!(send(&mut harness, &request(2, 20)), [ErrorCode::None]);
    assert_eq!(harness.state("g"), Some(GroupState::Empty));

    let committed = |harness: &Harness| Some(harness.coordinator.offsets().get("g", "t", 0)?.offset);
    assert_eq!(committed(&harness), None);
    harness.coordinator.apply_end_transaction(ProducerId(1), true);
    assert_eq!(committed(&harness), Some(10));
    assert!(harness.coordinator.offsets().is_pending("g", "t", 0));

    harness.coordinator.apply_end_transaction(ProducerId(2), false);
    assert_eq!(harness.fetch("g", "t", 0), 10);
    assert_eq!(harness.coordinator.offsets().pending_of_group("g").count(), 0);
}

#[test]
fn a_commit_that_would_repeat_a_long_group_id_too_often_is_rejected() {
    let mut huge = TxnOffsetCommitRequest { group_id: "g".repeat(30_000), ..request(1, 10) };
    huge.topics[0].partitions = vec![huge.topics[0].partitions[0].clone(); 3_000];
    assert_eq!(send(&mut Harness::new(), &huge), [ErrorCode::InvalidCommitOffsetSize; 3_000]);
}

#[test]
fn a_producer_is_fenced_like_its_consumer() {
    let mut harness = Harness::new();
    let commit_by = |member_id: &str, generation| TxnOffsetCommitRequest {
        member_id: member_id.to_owned(),
        generation_id_or_member_epoch: generation,
        ..request(1, 10)
    };
    assert_eq!(send(&mut harness, &commit_by("member", 1)), [ErrorCode::IllegalGeneration], "no such group");

    let member = harness.stable_group("g", 1).remove(0);
    let id = member.member_id.as_str();
    let generation = member.generation_id;
    assert_eq!(send(&mut harness, &commit_by("other", generation)), [ErrorCode::UnknownMemberId]);
    assert_eq!(send(&mut harness, &commit_by(id, generation + 1)), [ErrorCode::IllegalGeneration]);
    assert!(!harness.coordinator.offsets().is_pending("g", "t", 0));
    assert_eq!(send(&mut harness, &commit_by(id, generation)), [ErrorCode::None]);
    assert_eq!(send(&mut harness, &commit_by("", -1)), [ErrorCode::None], "a client from before KIP-447");
}

#[test]
fn invalid_partitions_fail_alone() {
    let mut harness = Harness::new();
    let mut request = request(1, 10);
    let valid = request.topics[0].partitions[0].clone();
    request.topics[0].partitions.extend([
        TxnOffsetCommitRequestPartition { partition_index: 9, ..valid.clone() },
        TxnOffsetCommitRequestPartition {
            partition_index: 1,
            committed_metadata: Some("m".repeat(5000)),
            ..valid
        },
    ]);

    let expected = [ErrorCode::None, ErrorCode::UnknownTopicOrPartition, ErrorCode::OffsetMetadataTooLarge];
    assert_eq!(send(&mut harness, &request), expected);
    assert_eq!(harness.log.len(), 1);
}

#[test]
fn deleting_a_group_discards_its_pending_offsets() {
    let mut harness = Harness::new();
    send(&mut harness, &request(1, 10));
    harness.send(2, GroupRequest::DeleteGroups(DeleteGroupsRequest { groups_names: vec!["g".to_owned()] }));
    assert!(!harness.coordinator.offsets().is_pending("g", "t", 0));
    harness.coordinator.apply_end_transaction(ProducerId(1), true);
    assert_eq!(harness.fetch("g", "t", 0), -1);
}

#[test]
fn version_6_names_topics_by_id_and_reports_a_missing_group() {
    let mut harness = Harness::new();
    let mut request = request(1, 10);
    request.topics[0].name.clear();
    assert_eq!(send_version(&mut harness, &request, 6), [ErrorCode::UnknownTopicId]);

    request.topics[0].topic_id = topic("t").id;
    let from_member = TxnOffsetCommitRequest { generation_id_or_member_epoch: 1, ..request.clone() };
    assert_eq!(send_version(&mut harness, &from_member, 6), [ErrorCode::GroupIdNotFound]);

    assert_eq!(send_version(&mut harness, &request, 6), [ErrorCode::None]);
    assert!(harness.coordinator.offsets().is_pending("g", "t", 0));
}
