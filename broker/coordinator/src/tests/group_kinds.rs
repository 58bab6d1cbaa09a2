//! Share groups and streams groups.

use wire::streams_group_heartbeat_request::{CopartitionGroup, Subtopology, TopicInfo as Internal, Topology};

use super::*;

impl Harness {
    fn exchange(&mut self, request: GroupRequest) -> (GroupResponse, Option<StateChange>) {
        let token = self.next_token();
        let context = RequestContext {
            token,
            version: 1,
            client_id: "",
            client_host: "",
            random: 0,
            cluster: &self.cluster,
        };
        let mut decision = self.coordinator.decide(&context, &request, self.now, &Topics);
        let change = decision.take_state_change();
        self.settle(decision);
        (self.take_response(token).unwrap(), change)
    }

    fn finish(&mut self, change: Option<StateChange>) -> Vec<i64> {
        let change = change.unwrap();
        self.settle(self.coordinator.on_state_changed(&change, true, self.now).unwrap());
        change.initialized.into_values().collect()
    }

    /// Joins or rejoins, and returns the partitions of `t`.
    fn share(&mut self, member: &str) -> (Vec<i32>, Option<StateChange>) {
        let group_id = "g".into();
        let member_id = member.into();
        let subscribed_topic_names = Some(vec!["t".into()]);
        let request = wire::ShareGroupHeartbeatRequest {
            group_id,
            member_id,
            subscribed_topic_names,
            ..Default::default()
        };

        let (GroupResponse::ShareGroupHeartbeat(response), change) =
            self.exchange(GroupRequest::ShareGroupHeartbeat(request))
        else {
            panic!()
        };

        (response.assignment.unwrap().topic_partitions.pop().unwrap_or_default().partitions, change)
    }

    /// Joins or rejoins, and returns the topics to create too.
    fn streams(
        &mut self,
        member: &str,
        subtopologies: &[Subtopology],
    ) -> (wire::StreamsGroupHeartbeatResponse, Vec<(String, i32)>) {
        let request = wire::StreamsGroupHeartbeatRequest {
            group_id: "g".into(),
            member_id: member.into(),
            process_id: Some(member.into()),
            rebalance_timeout_ms: 1000,
            topology: Some(Topology { epoch: 0, subtopologies: subtopologies.to_vec() }),
            active_tasks: Some(Vec::new()),
            standby_tasks: Some(Vec::new()),
            warmup_tasks: Some(Vec::new()),
            ..Default::default()
        };
        let GroupResponse::StreamsGroupHeartbeat(response, topics) =
            self.exchange(GroupRequest::StreamsGroupHeartbeat(request.into())).0
        else {
            panic!()
        };
        (response, topics.into_iter().map(|it| (it.name, it.num_partitions)).collect())
    }
}

#[test]
fn a_partition_is_shared_once_its_state_is_initialized() {
    let mut harness = Harness::new();
    harness.cluster.put_topic("t", 1);
    let (assigned, lost) = harness.share("a");
    assert!(assigned.is_empty());
    harness.fail_over();
    let (_, change) = harness.share("a");
    assert!(harness.coordinator.on_state_changed(&lost.unwrap(), true, harness.now).is_none());
    assert_eq!(harness.finish(change), [-1]);
    assert_eq!([harness.share("a").0, harness.share("b").0], [[0], [0]]);

    harness.cluster.put_topic("t", 2);
    let (_, change) = harness.share("a");
    assert_eq!(harness.finish(change), [0], "an added partition starts at its first record");
    assert_eq!([harness.share("a").0, harness.share("b").0], [[0], [1]]);
    assert_eq!(harness.commit(9, "g", (-1, ""), ("t", 0, 9)), ErrorCode::GroupIdNotFound);

    let delete = || GroupRequest::DeleteGroups(DeleteGroupsRequest { groups_names: vec!["g".into()] });
    assert_eq!(harness.exchange(delete()).0, delete().failed(1, ErrorCode::NonEmptyGroup));
    harness.advance_ms(30 * 24 * 60 * 60 * 1_000);
    assert_eq!(harness.join(Join::new("g")).error_code, ErrorCode::InconsistentGroupProtocol.code());
    harness.exchange(delete());
    harness.fail_over();
    let (_, change) = harness.exchange(delete());
    assert_eq!(change.as_ref().unwrap().deleted.len(), 2);
    harness.finish(change);
    assert_eq!([harness.coordinator.type_of("g"), harness.rebuilt().type_of("g")], [None; 2]);
}

/// `t` is repartitioned, and joined with `u`.
fn join_topology() -> [Subtopology; 2] {
    let internal = |name: &str| vec![Internal { name: name.into(), ..Default::default() }];
    let reading = |topic: &str| Subtopology {
        subtopology_id: topic.into(),
        source_topics: vec![topic.into()],
        ..Default::default()
    };

    let joined =
        CopartitionGroup { source_topics: vec![0], repartition_source_topics: vec![0], ..Default::default() };
    [
        Subtopology { repartition_sink_topics: vec!["r".into()], ..reading("t") },
        Subtopology {
            repartition_source_topics: internal("r"),
            state_changelog_topics: internal("c"),
            copartition_groups: vec![joined],
            ..reading("u")
        },
    ]
}

#[test]
fn a_classic_group_becomes_a_streams_group_and_back() {
    let mut harness = Harness::new();
    let topology = join_topology();
    harness.commit(9, "g", (-1, ""), ("t", 0, 5));
    harness.cluster.put_topic("t", 4);
    harness.cluster.delete_topic("u");
    assert_eq!(harness.streams("a", &topology).0.status.unwrap()[0].status_code, 1);

    harness.cluster.put_topic("u", 2);
    let (_, missing) = harness.streams("a", &topology);
    assert_eq!(missing, [("r".into(), 2), ("c".into(), 2)]);

    missing.iter().for_each(|(name, count)| harness.cluster.put_topic(name, *count));
    for (member, expected) in [("a", [6, 0]), ("b", [0, 1]), ("a", [3, 1]), ("b", [3, 1])] {
        let (response, _) = harness.streams(member, &topology);
        assert_eq!(
            [response.active_tasks, response.standby_tasks].map(|it| it
                .unwrap()
                .iter()
                .flat_map(|it| &it.partitions)
                .count()),
            expected
        );
        harness.fail_over();
    }

    assert_eq!(harness.commit(9, "g", (1, "b"), ("t", 0, 9)), ErrorCode::StaleMemberEpoch);
    assert_eq!(harness.streams("c", &topology[..1]).0.error_code, ErrorCode::InvalidRequest.code());
    harness.advance_ms(61_000);
    harness.stable_group("g", 1);
    harness.fail_over();
    assert_eq!((harness.coordinator.kind_of("g"), harness.fetch("g", "t", 0)), (None, 5));
}

#[test]
fn an_invalid_topology_writes_nothing() {
    let faults: [fn(&mut [Subtopology; 2]); 6] = [
        |it| it[0].repartition_sink_topics.clear(),
        |it| it[0].subtopology_id = "u".into(),
        |it| it[0].source_topics = vec!["t".into(); 10_001],
        |it| it[0].source_topics = vec!["__consumer_offsets".into()],
        |it| it[1].copartition_groups[0].source_topics = vec![-1],
        |it| {
            it[1].repartition_source_topics[0].partitions = i32::MAX;
            it[1].copartition_groups = Vec::new();
        },
    ];
    for fault in faults {
        let mut harness = Harness::new();
        let mut topology = join_topology();
        fault(&mut topology);
        assert_eq!(
            (harness.streams("a", &topology).0.error_code, harness.log.len()),
            (ErrorCode::StreamsInvalidTopology.code(), 0)
        );
    }
}
