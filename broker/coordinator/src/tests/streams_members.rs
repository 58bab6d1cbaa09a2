//! The members of a streams group: their statuses, endpoints, tags and instance ids. The group has four stateful tasks.

use wire::streams_group_heartbeat_request::{
    Endpoint, KeyValue, Subtopology, TaskOffset, TopicInfo as Internal, Topology,
};
use wire::streams_group_heartbeat_response::TaskIds;
use wire::{StreamsGroupHeartbeatRequest as Request, StreamsGroupHeartbeatResponse as Response};

use super::*;

const ASSIGNMENT_DELAYED: i8 = 5;
const MISSING_CLIENT_TAGS: i8 = 6;

fn harness() -> Harness {
    let mut harness = Harness::new();
    harness.cluster.put_topic("t", 4);
    harness.cluster.put_topic("changelog", 4);
    harness
}

/// The first heartbeat of a member that has a process of its own.
fn joining(member_id: &str) -> Request {
    let subtopology = Subtopology {
        subtopology_id: "0".into(),
        source_topics: vec!["t".into()],
        state_changelog_topics: vec![Internal { name: "changelog".into(), ..Default::default() }],
        ..Default::default()
    };
    Request {
        group_id: "g".into(),
        member_id: member_id.into(),
        process_id: Some(member_id.into()),
        rebalance_timeout_ms: 1000,
        topology: Some(Topology { epoch: 0, subtopologies: vec![subtopology] }),
        active_tasks: Some(Vec::new()),
        standby_tasks: Some(Vec::new()),
        warmup_tasks: Some(Vec::new()),
        ..Default::default()
    }
}

fn in_pod(member_id: &str, host: &str) -> Request {
    let user_endpoint = Some(Endpoint { host: host.into(), port: 8080 });
    Request { process_id: Some("pod".into()), user_endpoint, ..joining(member_id) }
}

fn static_member(member_id: &str) -> Request {
    Request { instance_id: Some("pod-0".into()), ..in_pod(member_id, member_id) }
}

fn at_epoch(member_epoch: i32, request: Request) -> Request {
    Request { member_epoch, topology: None, ..request }
}

fn send_version(harness: &mut Harness, request: Request, version: i16) -> Response {
    let token = harness.send(version, GroupRequest::StreamsGroupHeartbeat(request.into()));
    let Some(GroupResponse::StreamsGroupHeartbeat(response, _)) = harness.take_response(token) else {
        panic!("no response")
    };
    response
}

fn send(harness: &mut Harness, request: Request) -> Response {
    send_version(harness, request, 1)
}

fn error(harness: &mut Harness, request: Request) -> ErrorCode {
    ErrorCode::from_code(send(harness, request).error_code)
}

/// All members join, then release tasks, and then acquire tasks.
fn rebalance<const COUNT: usize>(harness: &mut Harness, members: [Request; COUNT]) -> [Response; COUNT] {
    for request in members.iter().chain(&members) {
        send(harness, request.clone());
    }
    members.map(|request| send(harness, request))
}

fn partitions(tasks: &Option<Vec<TaskIds>>) -> Vec<i32> {
    tasks.iter().flatten().flat_map(|it| it.partitions.clone()).collect()
}

fn statuses(response: &Response) -> Vec<i8> {
    response.status.iter().flatten().map(|status| status.status_code).collect()
}

#[test]
fn a_host_is_listed_once_with_the_partitions_of_all_its_threads() {
    let [_, last] = rebalance(&mut harness(), [in_pod("a", "host"), in_pod("b", "host")]);

    let endpoints = last.partitions_by_user_endpoint.unwrap();
    assert_eq!(endpoints.len(), 1);
    assert_eq!(endpoints[0].active_partitions[0].partitions, [0, 1, 2, 3]);
}

#[test]
fn a_member_learns_that_it_waits_for_the_assignment_interval() {
    let mut harness = harness();
    harness.cluster.settings.assignment_interval = Duration::from_secs(1);
    send(&mut harness, joining("a"));
    assert_eq!(statuses(&send(&mut harness, joining("b"))), [ASSIGNMENT_DELAYED]);
    send(&mut harness, at_epoch(-1, joining("a")));

    harness.advance_ms(1_000);
    let response = send(&mut harness, joining("b"));
    assert!(statuses(&response).is_empty());
    assert_eq!(partitions(&response.active_tasks), [0, 1, 2, 3]);
}

#[test]
fn an_emptied_group_does_not_wait_for_the_assignment_interval() {
    let mut harness = harness();
    harness.cluster.settings.assignment_interval = Duration::from_secs(1);
    send(&mut harness, joining("a"));
    send(&mut harness, at_epoch(-1, joining("a")));
    assert_eq!(partitions(&send(&mut harness, joining("b")).active_tasks), [0, 1, 2, 3]);
}

#[test]
fn a_static_member_returns_to_its_tasks_without_a_rebalance() {
    let mut harness = harness();
    let [old, other] = rebalance(&mut harness, [static_member("old"), joining("other")]);
    assert_eq!(error(&mut harness, static_member("new")), ErrorCode::UnreleasedInstanceId);

    send(&mut harness, at_epoch(-2, static_member("old")));
    harness.fail_over();
    assert_eq!(send(&mut harness, joining("other")).active_tasks, other.active_tasks);
    let late_heartbeat = at_epoch(old.member_epoch, static_member("old"));
    assert_eq!(error(&mut harness, late_heartbeat.clone()), ErrorCode::FencedMemberEpoch);

    let new = send(&mut harness, static_member("new"));
    assert_eq!(new.member_epoch, old.member_epoch);
    assert_eq!(new.active_tasks, old.active_tasks);
    assert_eq!(new.standby_tasks, old.standby_tasks);
    assert_ne!(new.endpoint_information_epoch, other.endpoint_information_epoch);
    assert_eq!(error(&mut harness, late_heartbeat), ErrorCode::FencedInstanceId);
}

#[test]
fn a_static_member_that_stays_away_loses_its_tasks() {
    let mut harness = harness();
    send(&mut harness, static_member("a"));
    send(&mut harness, at_epoch(-2, static_member("a")));
    harness.advance_ms(30_000);
    assert!(partitions(&send(&mut harness, joining("b")).active_tasks).is_empty());

    harness.advance_ms(30_000);
    assert_eq!(partitions(&send(&mut harness, joining("b")).active_tasks), [0, 1, 2, 3]);
}

#[test]
fn a_static_member_brings_no_second_copy_into_another_process() {
    let mut harness = harness();
    rebalance(&mut harness, [static_member("old"), joining("other")]);
    send(&mut harness, at_epoch(-2, static_member("old")));

    let moved = send(&mut harness, Request { process_id: Some("other".into()), ..static_member("new") });
    assert_eq!(moved.active_tasks, Some(Vec::new()));
    assert_eq!(moved.standby_tasks, Some(Vec::new()));
}

#[test]
fn each_zone_gets_a_copy_of_every_task() {
    let in_zone = |(member_id, zone): (&str, &str)| Request {
        client_tags: Some(vec![KeyValue { key: "zone".into(), value: zone.into() }]),
        ..joining(member_id)
    };
    let members = [("a", "east"), ("b", "east"), ("c", "east"), ("d", "west")].map(in_zone);
    let mut harness = harness();
    rebalance(&mut harness, members.clone());

    harness.cluster.streams.location_tags = vec!["zone".into()];
    let [.., west] = rebalance(&mut harness, members);
    assert_eq!(partitions(&west.active_tasks).len(), 1);
    assert_eq!(partitions(&west.standby_tasks).len(), 3);
    assert!(statuses(&west).is_empty());
}

#[test]
fn missing_tags_are_reported_from_version_1() {
    let mut harness = harness();
    harness.cluster.streams.location_tags = vec!["zone".into()];
    assert!(statuses(&send_version(&mut harness, joining("a"), 0)).is_empty());
    assert_eq!(statuses(&send_version(&mut harness, joining("a"), 1)), [MISSING_CLIENT_TAGS]);
}

#[test]
fn a_restarted_application_gets_the_tasks_whose_state_is_on_its_disks() {
    let state = |partition| TaskOffset { subtopology_id: "0".into(), partition, offset: 100 };
    let mut harness = harness();
    harness.cluster.streams.initial_delay = Duration::from_secs(1);
    send(&mut harness, Request { task_offsets: Some(vec![state(2), state(3), state(99)]), ..joining("a") });
    send(&mut harness, joining("b"));

    harness.advance_ms(1_000);
    assert_eq!(partitions(&send(&mut harness, joining("a")).active_tasks), [2, 3]);
    let described = harness.coordinator.describe_streams_group("g", &harness.cluster.topics);
    assert_eq!(described.members[0].task_offsets.len(), 2, "there is no task 99");
}

#[test]
fn a_transaction_learns_of_a_stale_epoch_from_version_6() {
    let mut harness = harness();
    let mut commit = transactional_offsets::request(1, 10);
    commit.topics[0].topic_id = topic("t").id;
    commit.member_id = "a".into();
    commit.generation_id_or_member_epoch = send(&mut harness, joining("a")).member_epoch - 1;

    for (version, error) in [(5, ErrorCode::IllegalGeneration), (6, ErrorCode::StaleMemberEpoch)] {
        assert_eq!(transactional_offsets::send_version(&mut harness, &commit, version), [error]);
    }
}
