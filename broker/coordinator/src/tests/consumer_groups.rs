//! Groups of the consumer protocol.

use std::collections::BTreeSet;

use wire::consumer_group_describe_response::DescribedGroup;
use wire::consumer_group_heartbeat_request::TopicPartitions;

use super::*;

pub(super) type Owned = BTreeSet<(Uuid, i32)>;

/// The client side of a member of group `g`.
#[derive(Clone, Default)]
pub(super) struct Consumer {
    pub(super) id: String,
    pub(super) instance_id: Option<String>,
    pub(super) names: Vec<String>,
    pub(super) regex: Option<String>,
    pub(super) assignor: Option<String>,
    pub(super) epoch: i32,
    pub(super) owned: Owned,
}

impl Consumer {
    pub(super) fn new(id: &str, names: &[&str]) -> Self {
        Self {
            id: id.to_owned(),
            names: names.iter().map(|name| name.to_string()).collect(),
            ..Self::default()
        }
    }

    /// A heartbeat with every field.
    pub(super) fn request(&self) -> ConsumerGroupHeartbeatRequest {
        let owned =
            self.owned.iter().map(|&(topic_id, index)| TopicPartitions { topic_id, partitions: vec![index] });
        ConsumerGroupHeartbeatRequest {
            group_id: "g".to_owned(),
            member_id: self.id.clone(),
            member_epoch: self.epoch,
            instance_id: self.instance_id.clone(),
            rack_id: None,
            rebalance_timeout_ms: 30_000,
            subscribed_topic_names: Some(self.names.clone()),
            subscribed_topic_regex: self.regex.clone(),
            server_assignor: self.assignor.clone(),
            topic_partitions: Some(owned.collect()),
        }
    }

    /// Sends a heartbeat, and adopts the assignment at once.
    fn beat(&mut self, harness: &mut Harness) -> ErrorCode {
        let response = harness.consumer_heartbeat(self.request());
        if response.error_code == 0 {
            self.epoch = response.member_epoch;
            self.owned = assignment_of(&response).unwrap_or_default();
        }
        ErrorCode::from_code(response.error_code)
    }

    fn leave(&self, harness: &mut Harness, epoch: i32) {
        assert_eq!(Self { epoch, ..self.clone() }.beat(harness), ErrorCode::None);
    }

    fn commit(&self, harness: &mut Harness, epoch: i32, index: i32) -> ErrorCode {
        harness.commit(9, "g", (epoch, &self.id), ("t", index, 5))
    }
}

pub(super) fn assignment_of(response: &ConsumerGroupHeartbeatResponse) -> Option<Owned> {
    let topics = response.assignment.as_ref()?.topic_partitions.iter();
    Some(topics.flat_map(|topic| topic.partitions.iter().map(|index| (topic.topic_id, *index))).collect())
}

impl Harness {
    pub(super) fn consumer_heartbeat(
        &mut self,
        request: ConsumerGroupHeartbeatRequest,
    ) -> ConsumerGroupHeartbeatResponse {
        if let Err(response) = validate_consumer_heartbeat(&self.config, &request, 1) {
            return response;
        }
        let token = self.send(1, GroupRequest::ConsumerGroupHeartbeat(request));
        match self.take_response(token) {
            Some(GroupResponse::ConsumerGroupHeartbeat(response)) => response,
            other => panic!("expected a ConsumerGroupHeartbeat response, got {other:?}"),
        }
    }

    pub(super) fn run_jobs(&mut self) {
        for job in std::mem::take(&mut self.jobs) {
            let result = job.run(|topic| !topic.contains("secret"));
            self.settle(self.coordinator.on_job_result(&result, self.now));
        }
    }

    pub(super) fn described(&self) -> DescribedGroup {
        self.coordinator.describe_consumer_group("g", &self.cluster.topics)
    }

    /// Asserts that loading the log gives the same consumer group.
    pub(super) fn check_log(&self) {
        match (self.coordinator.consumer_group("g"), self.rebuilt().consumer_group("g")) {
            (Some(group), Some(loaded)) => group.check_against(loaded),
            (group, loaded) => assert_eq!(group.is_some(), loaded.is_some()),
        }
    }

    fn converge(&mut self, consumers: &mut [&mut Consumer]) {
        for _ in 0..4 {
            consumers.iter_mut().for_each(|consumer| assert_eq!(consumer.beat(self), ErrorCode::None));
            self.run_jobs();
        }
        assert_eq!(self.described().group_state, "Stable");
        self.check_log();
    }
}

#[test]
fn a_partition_moves_only_after_its_owner_has_revoked_it() {
    let mut harness = Harness::new();
    let mut a = Consumer::new("a", &["t"]);
    let mut b = Consumer::new("b", &["t"]);
    a.beat(&mut harness);
    assert_eq!((a.epoch, a.owned.len()), (2, 2));

    let waiting = harness.consumer_heartbeat(b.request());
    assert_eq!((waiting.member_epoch, waiting.heartbeat_interval_ms), (3, 100));
    harness.advance_ms(2_000);
    assert_eq!(harness.consumer_heartbeat(b.request()).heartbeat_interval_ms, 500);

    a.beat(&mut harness);
    b.beat(&mut harness);
    assert_eq!((a.epoch, a.owned.len(), b.owned.len()), (2, 1, 0), "a has not confirmed");
    assert_eq!(harness.described().group_state, "Reconciling");

    harness.fail_over();
    harness.converge(&mut [&mut a, &mut b]);
    assert_eq!((a.epoch, a.owned.len(), b.owned.len()), (3, 1, 1));

    let written = harness.log.len();
    assert_eq!(harness.consumer_heartbeat(b.request()).heartbeat_interval_ms, 5_000);
    assert_eq!(harness.log.len(), written, "a stable group writes nothing");
}

#[test]
fn members_are_removed_after_their_session_or_rebalance_timeout() {
    let mut harness = Harness::new();
    let mut a = Consumer::new("a", &["t"]);
    let mut b = Consumer::new("b", &["t"]);
    a.beat(&mut harness);
    b.beat(&mut harness);

    // This member keeps sending heartbeats, but never revokes.
    for _ in 0..3 {
        assert_eq!(harness.consumer_heartbeat(a.request()).error_code, 0);
        harness.advance_ms(10_000);
    }

    assert_eq!(a.beat(&mut harness), ErrorCode::UnknownMemberId);
    harness.cluster.settings.session_timeout = Duration::from_secs(50);
    b.beat(&mut harness);
    assert_eq!(b.owned.len(), 2);

    harness.advance_ms(49_999);
    assert_eq!(harness.described().members.len(), 1);
    harness.advance_ms(1);
    assert_eq!(harness.described().group_state, "Empty");
    assert_eq!(harness.coordinator.deadline_count(), 1, "only the scan for expired offsets");
}

#[test]
fn only_the_current_epoch_or_a_missed_response_is_accepted() {
    let mut harness = Harness::new();
    let mut a = Consumer::new("a", &["t"]);
    assert_eq!(Consumer { epoch: 2, ..a.clone() }.beat(&mut harness), ErrorCode::GroupIdNotFound);
    a.beat(&mut harness);
    harness.cluster.put_topic("t", 3);
    harness.consumer_heartbeat(a.request());
    for epoch in [1, 4] {
        assert_eq!(Consumer { epoch, ..a.clone() }.beat(&mut harness), ErrorCode::FencedMemberEpoch);
    }
    assert_eq!((a.beat(&mut harness), a.epoch, a.owned.len()), (ErrorCode::None, 3, 3));
}

#[test]
fn a_static_member_gets_its_partitions_back_without_a_rebalance() {
    let mut harness = Harness::new();
    let instance = |id| Consumer { instance_id: Some("i".to_owned()), ..Consumer::new(id, &["u"]) };
    let mut old = instance("old");
    let mut new = instance("new");
    let mut other = Consumer::new("other", &["u"]);
    harness.converge(&mut [&mut old, &mut other]);
    assert_eq!(new.beat(&mut harness), ErrorCode::UnreleasedInstanceId);

    old.leave(&mut harness, -2);
    other.beat(&mut harness);
    new.beat(&mut harness);
    assert_eq!((new.epoch, &new.owned, other.owned.len()), (old.epoch, &old.owned, 2));
    assert_eq!(old.beat(&mut harness), ErrorCode::FencedInstanceId);
    assert_eq!(harness.leave("g", &[("", Some("i"))]), [ErrorCode::None]);

    harness.converge(&mut [&mut other]);
    assert_eq!(other.owned.len(), 4);
}

#[test]
fn a_regular_expression_follows_the_topics_that_its_client_may_see() {
    let mut harness = Harness::new();
    harness.cluster.put_topic("secret-orders", 8);
    let mut a = Consumer { regex: Some("t|.*orders".to_owned()), ..Consumer::new("a", &[]) };
    harness.converge(&mut [&mut a]);
    assert_eq!(a.owned.len(), 2);

    harness.cluster.put_topic("orders", 3);
    harness.cluster.delete_topic("t");
    harness.advance_ms(1_000);
    harness.converge(&mut [&mut a]);
    assert_eq!(a.owned, (0..3).map(|index| (topic("orders").id, index)).collect());

    a.regex = Some(String::new());
    harness.converge(&mut [&mut a]);
    assert!(a.owned.is_empty() && !harness.coordinator.is_subscribed("g", "orders"));

    a.regex = Some("(".to_owned());
    assert_eq!(a.beat(&mut harness), ErrorCode::InvalidRegularExpression);
}

#[test]
fn commits_are_checked_against_the_epoch_in_which_a_partition_was_assigned() {
    let mut harness = Harness::new();
    let mut a = Consumer::new("a", &["t"]);
    let mut b = Consumer::new("b", &["t"]);
    harness.converge(&mut [&mut a, &mut b]);
    assert_eq!(a.owned, [(topic("t").id, 0)].into());
    assert_eq!(a.commit(&mut harness, 3, 0), ErrorCode::None);
    assert_eq!(a.commit(&mut harness, 2, 0), ErrorCode::None);

    for (epoch, index) in [(2, 1), (1, 0), (4, 0)] {
        assert_eq!(a.commit(&mut harness, epoch, index), ErrorCode::StaleMemberEpoch);
    }

    assert_eq!(harness.commit(8, "g", (3, "a"), ("t", 0, 5)), ErrorCode::UnsupportedVersion);
    assert_eq!(harness.commit(9, "g", (-1, ""), ("t", 0, 5)), ErrorCode::UnknownMemberId);
    let fetch = |member_epoch| {
        let member_id = Some("a".to_owned());
        let group = OffsetFetchRequestGroup {
            group_id: "g".to_owned(),
            member_id,
            member_epoch,
            ..Default::default()
        };
        ErrorCode::from_code(harness.coordinator.fetch_offsets(&group, 9, false, &Topics).error_code)
    };
    assert_eq!([fetch(3), fetch(2)], [ErrorCode::None, ErrorCode::StaleMemberEpoch]);
}

#[test]
fn offsets_expire_once_unsubscribed_and_then_the_empty_group_is_deleted() {
    let config = GroupCoordinatorConfig {
        offsets_retention: Duration::from_secs(1),
        offsets_retention_check_interval: Duration::from_secs(10),
        ..Default::default()
    };
    let mut harness = Harness::with_config(config);
    let mut a = Consumer::new("a", &["t"]);
    a.beat(&mut harness);
    a.commit(&mut harness, a.epoch, 0);
    harness.commit(9, "g", (a.epoch, "a"), ("u", 0, 7));
    harness.advance_ms(10_000);
    assert_eq!((harness.fetch("g", "t", 0), harness.fetch("g", "u", 0)), (5, -1));

    a.leave(&mut harness, -1);
    harness.advance_ms(10_000);
    assert_eq!(harness.rebuilt().counts(), GroupCounts::default());

    let last: BTreeMap<_, _> = harness.log.iter().cloned().collect();
    assert!(last.values().all(Option::is_none), "compaction can remove every record");
}

#[test]
fn a_classic_group_is_converted_and_back_while_its_member_keeps_running() {
    let mut harness = Harness::new();
    let (id, token) = harness.start_dynamic(Join::new("g"));
    harness.advance_ms(3_000);
    let joined = harness.joined(token).unwrap();
    let both = consumer_protocol_assignment::TopicPartition { topic: "t".to_owned(), partitions: vec![0, 1] };
    let both = crate::protocol::consumer_protocol::encode_assignment(vec![both], &[]);
    harness.start_sync(&joined, "g", &[(&id, std::str::from_utf8(&both[..both.len() - 4]).unwrap())]);
    let mut new = Consumer::new("new", &["t"]);
    assert_eq!(new.beat(&mut harness), ErrorCode::GroupIdNotFound, "the assignment is truncated");

    let joined = harness.join(Join::new("g").member(&id));
    let assignments = vec![SyncGroupRequestAssignment { member_id: id.clone(), assignment: both }];
    let sync = SyncGroupRequest {
        group_id: "g".to_owned(),
        generation_id: joined.generation_id,
        member_id: id.clone(),
        assignments,
        ..Default::default()
    };
    harness.send(3, GroupRequest::SyncGroup(sync));
    assert_eq!((new.beat(&mut harness), new.owned.len()), (ErrorCode::None, 0));
    assert_eq!(harness.state("g"), None);
    assert_eq!(harness.commit(8, "g", (joined.generation_id, &id), ("t", 1, 9)), ErrorCode::None);
    assert_eq!(harness.heartbeat("g", joined.generation_id, &id), ErrorCode::RebalanceInProgress);
    let joined = harness.join(Join::new("g").member(&id));
    let token = harness.start_sync(&joined, "g", &[]);
    let assigned =
        crate::protocol::consumer_protocol::assignment(harness.synced(token).unwrap().assignment).unwrap();
    assert_eq!(assigned.assigned_partitions[0].partitions, [0]);
    harness.converge(&mut [&mut new]);
    assert_eq!(new.owned, [(topic("t").id, 1)].into());

    new.leave(&mut harness, -1);
    assert_eq!(harness.state("g"), Some(GroupState::PreparingRebalance));
    assert_eq!(harness.heartbeat("g", joined.generation_id, &id), ErrorCode::RebalanceInProgress);
    harness.fail_over();
    assert_eq!(harness.heartbeat("g", joined.generation_id, &id), ErrorCode::IllegalGeneration);
    assert_eq!(harness.fetch("g", "t", 1), 9);
}

#[test]
fn the_migration_policy_and_the_size_limit_are_enforced() {
    let consumer = ConsumerGroupConfig { allows_upgrade: false, max_size: 1, ..Default::default() };
    let mut harness = Harness::with_config(GroupCoordinatorConfig { consumer, ..Default::default() });
    let classic = harness.stable_group("g", 1).remove(0);
    let mut a = Consumer::new("a", &["t"]);
    assert!(harness.consumer_heartbeat(a.request()).error_message.unwrap().contains("migration.policy"));
    harness.leave("g", &[(&classic.member_id, None)]);
    assert_eq!(a.beat(&mut harness), ErrorCode::None, "an empty group changes its type under any policy");
    assert_eq!(Consumer::new("b", &["t"]).beat(&mut harness), ErrorCode::GroupMaxSizeReached);
    a.leave(&mut harness, -1);
    harness.stable_group("g", 1);
    harness.check_log();
}

#[test]
fn a_large_group_is_assigned_by_jobs() {
    let mut harness = Harness::new();
    harness.cluster.put_topic("large", 10_000);
    let mut consumers: Vec<Consumer> =
        (0..1_000).map(|id| Consumer::new(&id.to_string(), &["large"])).collect();
    consumers.iter_mut().for_each(|consumer| assert_eq!(consumer.beat(&mut harness), ErrorCode::None));
    assert_eq!((harness.jobs.len(), harness.described().group_state.as_str()), (1, "Assigning"));
    // The job is lost, and a later heartbeat starts another.
    harness.jobs.clear();
    harness.advance_ms(10_000);
    harness.converge(&mut consumers.iter_mut().collect::<Vec<_>>());
    assert!(consumers.iter().all(|consumer| consumer.owned.len() == 10));
}

#[test]
fn a_heartbeat_from_the_previous_epoch_does_not_confirm_a_revocation() {
    let mut harness = Harness::new();
    let mut a = Consumer::new("a", &["t"]);
    a.beat(&mut harness);
    let mut delayed = a.clone();
    harness.cluster.put_topic("t", 4);
    a.beat(&mut harness);
    Consumer::new("b", &["t"]).beat(&mut harness);
    a.beat(&mut harness);
    assert_eq!((a.epoch, &a.owned), (delayed.epoch + 1, &delayed.owned));
    assert_eq!(delayed.beat(&mut harness), ErrorCode::FencedMemberEpoch);
}

#[test]
fn a_member_loses_an_unsubscribed_topic_while_it_still_revokes_another_partition() {
    let mut harness = Harness::new();
    let mut a = Consumer::new("a", &["t", "u"]);
    let mut b = Consumer::new("b", &["t", "u"]);
    a.beat(&mut harness);
    b.beat(&mut harness);
    harness.consumer_heartbeat(a.request());
    a.names.clear();
    a.beat(&mut harness);
    b.beat(&mut harness);
    assert!(a.owned.is_empty() && b.owned.is_empty(), "a has confirmed nothing");

    harness.converge(&mut [&mut a, &mut b]);
    assert_eq!(b.owned.len(), 6);
}

#[test]
fn a_new_regular_expression_costs_one_group_epoch() {
    let mut harness = Harness::new();
    let mut a = Consumer { regex: Some("t".to_owned()), ..Consumer::new("a", &[]) };
    let joined = harness.consumer_heartbeat(a.request());
    assert_eq!((joined.member_epoch, joined.heartbeat_interval_ms), (1, 100));
    harness.advance_ms(5_000);
    a.beat(&mut harness);
    assert_eq!(harness.jobs.len(), 1, "a slow job is not started again");
    harness.converge(&mut [&mut a]);
    assert_eq!((a.epoch, a.owned.len()), (2, 2));
}

#[test]
fn a_new_group_keeps_its_epoch_until_a_topic_matches() {
    let mut harness = Harness::new();
    let mut a = Consumer { regex: Some("orders".to_owned()), ..Consumer::new("a", &[]) };
    harness.converge(&mut [&mut a]);
    assert_eq!(a.epoch, 1);

    harness.fail_over();
    harness.cluster.put_topic("orders", 3);
    harness.converge(&mut [&mut a]);
    assert_eq!((a.epoch, a.owned.len()), (2, 3));
}

#[test]
fn a_classic_member_cannot_join_if_migration_is_disabled() {
    let consumer =
        ConsumerGroupConfig { allows_upgrade: false, allows_downgrade: false, ..Default::default() };
    let mut harness = Harness::with_config(GroupCoordinatorConfig { consumer, ..Default::default() });
    Consumer::new("a", &["t"]).beat(&mut harness);
    assert_eq!(harness.join(Join::new("g")).error_code, ErrorCode::InconsistentGroupProtocol.code());
}
