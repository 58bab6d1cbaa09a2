//! Joining, rebalancing and leaving, rule by rule.

use super::*;

fn code(response: &JoinGroupResponse) -> ErrorCode {
    ErrorCode::from_code(response.error_code)
}

/// KIP-394: a client without a member id is assigned one, which stays pending for one session timeout.
#[test]
fn from_version_4_a_dynamic_member_joins_in_two_steps() {
    let mut harness = Harness::new();
    let assigned = harness.join(Join::new("g"));
    assert_eq!(code(&assigned), ErrorCode::MemberIdRequired);
    assert!(assigned.member_id.starts_with("client-"), "{}", assigned.member_id);
    assert_eq!(harness.state("g"), Some(GroupState::Empty));

    harness.advance_ms(9_999);
    let token = harness.start_join(Join::new("g").member(&assigned.member_id));
    harness.advance_ms(3_000);
    let joined = harness.joined(token).unwrap();
    assert_eq!((code(&joined), &joined.member_id), (ErrorCode::None, &assigned.member_id));

    let late = harness.join(Join::new("g")).member_id;
    harness.advance_ms(10_000);
    assert_eq!(code(&harness.join(Join::new("g").member(&late))), ErrorCode::UnknownMemberId);
}

#[test]
fn before_version_4_a_dynamic_member_joins_at_once() {
    let mut harness = Harness::new();
    let token = harness.start_join(Join::new("g").version(3));
    harness.advance_ms(3_000);
    let joined = harness.joined(token).unwrap();
    assert_eq!((code(&joined), joined.generation_id), (ErrorCode::None, 1));
    assert_eq!(joined.leader, joined.member_id);
}

/// An unused id delays a rebalance until its session ends.
#[test]
fn a_rebalance_waits_for_pending_members() {
    let mut harness = Harness::new();
    let members = harness.stable_group("g", 1);
    let pending = harness.join(Join::new("g"));
    assert_eq!(code(&pending), ErrorCode::MemberIdRequired);
    let again = harness.start_join(Join::new("g").member(&members[0].member_id));
    assert_eq!(harness.joined(again), None);
    harness.advance_ms(10_000);
    assert_eq!(harness.joined(again).unwrap().generation_id, 2);
}

#[test]
fn invalid_joins_are_rejected() {
    let mut harness = Harness::new();
    for (join, error) in [
        (Join::new(""), ErrorCode::InvalidGroupId),
        (Join::new("g").timeouts(5_999, 60_000), ErrorCode::InvalidSessionTimeout),
        (Join::new("g").timeouts(1_800_001, 60_000), ErrorCode::InvalidSessionTimeout),
        (Join::new("none").member("somebody"), ErrorCode::UnknownMemberId),
        (Join::new("g").protocol_type(""), ErrorCode::InconsistentGroupProtocol),
        (Join::new("g").protocols(&[]), ErrorCode::InconsistentGroupProtocol),
    ] {
        let member_id = join.request.member_id.clone();
        let response = harness.join(join);
        assert_eq!(code(&response), error);
        assert_eq!((response.generation_id, &response.member_id), (-1, &member_id));
        assert_eq!((response.protocol_name, response.leader.as_str()), (None, ""));
    }
    // As in Apache Kafka, even a failed join creates the group.
    assert_eq!((harness.state("g"), harness.state("none")), (Some(GroupState::Empty), None));
    let old = harness.join(Join::new("g").version(6).protocol_type(""));
    assert_eq!(old.protocol_name.as_deref(), Some(""), "null is not in version 6");

    harness.stable_group("g", 1);
    let wrong_type = Join::new("g").protocol_type("connect");
    assert_eq!(code(&harness.join(wrong_type)), ErrorCode::InconsistentGroupProtocol);
    let wrong_protocol = Join::new("g").protocols(&[("sticky", "")]);
    assert_eq!(code(&harness.join(wrong_protocol)), ErrorCode::InconsistentGroupProtocol);
}

/// KIP-134: the first rebalance waits 3 s, and 3 s more whenever a member joined, up to the rebalance timeout.
#[test]
fn late_joiners_extend_the_initial_delay_up_to_the_rebalance_timeout() {
    let mut harness = Harness::new();
    let join = || Join::new("g").version(3).timeouts(10_000, 7_000);
    let first = harness.start_join(join());
    harness.advance_ms(2_000);

    let second = harness.start_join(join());
    harness.advance_ms(2_000); // The delay restarted at 3 s.
    let third = harness.start_join(join());
    harness.advance_ms(2_000); // And at 6 s, with 1 s left of the rebalance timeout.
    let fourth = harness.start_join(join());
    assert_eq!(harness.joined(first), None);

    harness.advance_ms(999);
    assert_eq!(harness.joined(first), None);
    harness.advance_ms(1);

    let generations =
        [first, second, third, fourth].map(|token| harness.joined(token).unwrap().generation_id);
    assert_eq!(generations, [1; 4]);
}

#[test]
fn the_initial_delay_ends_when_no_member_joins() {
    let mut harness = Harness::new();
    let first = harness.start_join(Join::new("g").version(3));
    harness.advance_ms(2_999);
    assert_eq!(harness.joined(first), None);
    harness.advance_ms(1);
    assert_eq!(harness.joined(first).unwrap().generation_id, 1);
}

/// Version 0 has no rebalance timeout: the session timeout is used.
#[test]
fn version_0_rebalances_within_the_session_timeout() {
    let mut harness = Harness::new();
    let first = harness.start_join(Join::new("g").version(0).timeouts(8_000, -1));
    harness.advance_ms(3_000);
    let first = harness.joined(first).unwrap();
    // Does not sync: removed after 8 s, not earlier.
    harness.advance_ms(7_999);
    assert_eq!(harness.heartbeat("g", 1, &first.member_id), ErrorCode::None);
    harness.advance_ms(1);
    assert_eq!(harness.heartbeat("g", 1, &first.member_id), ErrorCode::UnknownMemberId);
}

#[test]
fn the_leader_learns_all_subscriptions_and_the_others_none() {
    let mut harness = Harness::new();
    let tokens = [harness.start_dynamic(Join::new("g")).1, harness.start_dynamic(Join::new("g")).1];
    harness.advance_ms(6_000);
    let [first, second] = tokens.map(|token| harness.joined(token).unwrap());
    assert_eq!((&first.leader, &second.leader), (&first.member_id, &first.member_id));
    assert_eq!((first.members.len(), second.members.len()), (2, 0));
    assert!(first.members.iter().all(|member| member.metadata == subscription(&["t"])));
    assert_eq!(
        (first.protocol_type.as_deref(), first.protocol_name.as_deref()),
        (Some("consumer"), Some("range"))
    );
}

/// The protocol is one that all support; among these the most preferred; among these the first by name.
#[test]
fn members_vote_for_the_protocol() {
    for (votes, winner) in [
        (vec!["abc", "bac", "bca"], "b"),
        (vec!["ab", "ba"], "a"),
        (vec!["xab", "ayb"], "a"),
        (vec!["zb", "zb", "bza"], "z"),
    ] {
        let mut harness = Harness::new();
        let tokens: Vec<RequestToken> = votes
            .iter()
            .map(|names| {
                let names: Vec<String> = names.chars().map(String::from).collect();
                let protocols: Vec<(&str, &str)> = names.iter().map(|name| (name.as_str(), "")).collect();
                harness.start_join(Join::new("g").version(3).protocols(&protocols))
            })
            .collect();
        harness.advance_ms(6_000);
        for token in tokens {
            assert_eq!(harness.joined(token).unwrap().protocol_name.as_deref(), Some(winner), "{votes:?}");
        }
    }
}

/// Heartbeats notify the members of the rebalance. It waits for the longest rebalance timeout, then removes those that
/// did not rejoin.
#[test]
fn members_that_do_not_rejoin_are_left_out() {
    let mut harness = Harness::new();
    let members = harness.stable_group("g", 2);
    let leader = &members[0].member_id;
    let other = &members[1].member_id;
    let (_, newcomer) = harness.start_dynamic(Join::new("g").timeouts(30_000, 20_000));
    assert_eq!(harness.heartbeat("g", 1, leader), ErrorCode::RebalanceInProgress);

    let again = harness.start_join(Join::new("g").member(leader));
    // The other member only sends heartbeats.
    for _ in 0..7 {
        harness.advance_ms(8_000);
        assert_eq!(harness.heartbeat("g", 1, other), ErrorCode::RebalanceInProgress);
        assert_eq!(harness.joined(newcomer), None);
    }

    harness.advance_ms(4_000);
    assert_eq!(harness.joined(newcomer).unwrap().generation_id, 2);
    assert_eq!(harness.joined(again).unwrap().members.len(), 2);
    assert_eq!(harness.heartbeat("g", 2, other), ErrorCode::UnknownMemberId);
}

/// A member with a parked request cannot send heartbeats, so its session does not expire, except after 5 minutes for a
/// new member.
#[test]
fn parked_members_do_not_expire_except_new_ones_after_five_minutes() {
    let mut harness = Harness::new();
    let join = || Join::new("g").timeouts(10_000, 1_000_000);
    let (_, first) = harness.start_dynamic(join());
    harness.advance_ms(3_000);
    let member_id = harness.complete("g", vec![first])[0].member_id.clone();
    let (_, newcomer) = harness.start_dynamic(join());
    for _ in 0..59 {
        harness.advance_ms(5_000);
        assert_eq!(harness.heartbeat("g", 1, &member_id), ErrorCode::RebalanceInProgress);
    }
    assert_eq!(harness.joined(newcomer), None);
    let again = harness.start_join(join().member(&member_id));
    let [again, newcomer] = [again, newcomer].map(|token| harness.joined(token).unwrap());
    assert_eq!((again.generation_id, newcomer.generation_id), (2, 2));

    // This time the old member waits, and the new member expires.
    let mut harness = Harness::new();
    let (_, first) = harness.start_dynamic(join());
    let (_, second) = harness.start_dynamic(join());
    harness.advance_ms(6_000);
    let members = harness.complete("g", vec![first, second]);
    let (_, newcomer) = harness.start_dynamic(join());
    let waiting = harness.start_join(join().member(&members[0].member_id));
    for _ in 0..60 {
        harness.advance_ms(5_000);
        harness.heartbeat("g", 1, &members[1].member_id);
    }
    assert_eq!(code(&harness.joined(newcomer).unwrap()), ErrorCode::UnknownMemberId);
    assert_eq!(harness.joined(waiting), None);
}

#[test]
fn an_expired_member_is_removed_and_the_others_rebalance() {
    let mut harness = Harness::new();
    let members = harness.stable_group("g", 2);
    harness.advance_ms(9_000);
    assert_eq!(harness.heartbeat("g", 1, &members[1].member_id), ErrorCode::None);
    harness.advance_ms(1_000);
    assert_eq!(harness.state("g"), Some(GroupState::PreparingRebalance));
    assert_eq!(harness.heartbeat("g", 1, &members[0].member_id), ErrorCode::UnknownMemberId);
    let again = harness.start_join(Join::new("g").member(&members[1].member_id));
    let again = harness.joined(again).unwrap();
    assert_eq!((again.generation_id, &again.leader), (2, &members[1].member_id));
}

/// Members that join but never send SyncGroup are removed after the rebalance timeout.
#[test]
fn members_that_do_not_sync_are_removed() {
    let mut harness = Harness::new();
    let join = || Join::new("g").timeouts(30_000, 10_000);
    let tokens = [harness.start_dynamic(join()).1, harness.start_dynamic(join()).1];
    harness.advance_ms(6_000);

    let [leader, other] = tokens.map(|token| harness.joined(token).unwrap());
    let sync = harness.start_sync(&leader, "g", &[]);
    assert_eq!(harness.synced(sync).unwrap().error_code, 0);
    assert_eq!(harness.state("g"), Some(GroupState::Stable));

    harness.advance_ms(10_000);
    assert_eq!(harness.state("g"), Some(GroupState::PreparingRebalance));
    assert_eq!(harness.heartbeat("g", 1, &other.member_id), ErrorCode::UnknownMemberId);
    assert_eq!(harness.heartbeat("g", 1, &leader.member_id), ErrorCode::RebalanceInProgress);
}

/// If the leader dies after joining, the followers' parked SyncGroups fail and they rejoin.
#[test]
fn a_leader_that_does_not_sync_is_replaced() {
    let mut harness = Harness::new();
    let join = || Join::new("g").timeouts(10_000, 60_000);
    let tokens = [harness.start_dynamic(join()).1, harness.start_dynamic(join()).1];
    harness.advance_ms(6_000);
    let [_leader, other] = tokens.map(|token| harness.joined(token).unwrap());
    let sync = harness.start_sync(&other, "g", &[]);
    assert_eq!(harness.synced(sync), None);
    harness.advance_ms(10_000);
    assert_eq!(harness.synced(sync).unwrap().error_code, ErrorCode::RebalanceInProgress.code());
    let again = harness.start_join(join().member(&other.member_id));
    assert_eq!(harness.joined(again).unwrap().leader, other.member_id);
}

#[test]
fn a_sync_is_checked() {
    let mut harness = Harness::new();
    let member = harness.stable_group("g", 1).remove(0);
    let check = |harness: &mut Harness, change: &dyn Fn(&mut SyncGroupRequest), error: ErrorCode| {
        let mut request = SyncGroupRequest {
            group_id: "g".to_owned(),
            generation_id: 1,
            member_id: member.member_id.clone(),
            protocol_type: Some("consumer".to_owned()),
            protocol_name: Some("range".to_owned()),
            ..SyncGroupRequest::default()
        };
        change(&mut request);
        let token = harness.send(5, GroupRequest::SyncGroup(request));
        assert_eq!(harness.synced(token).unwrap().error_code, error.code());
    };
    check(&mut harness, &|_| {}, ErrorCode::None);
    check(&mut harness, &|r| r.group_id = String::new(), ErrorCode::InvalidGroupId);
    check(&mut harness, &|r| r.group_id = "none".to_owned(), ErrorCode::UnknownMemberId);
    check(&mut harness, &|r| r.member_id = "who".to_owned(), ErrorCode::UnknownMemberId);
    check(&mut harness, &|r| r.generation_id = 0, ErrorCode::IllegalGeneration);
    check(&mut harness, &|r| r.protocol_type = None, ErrorCode::InconsistentGroupProtocol);
    check(&mut harness, &|r| r.protocol_name = None, ErrorCode::InconsistentGroupProtocol);
    check(
        &mut harness,
        &|r| r.protocol_type = Some("connect".to_owned()),
        ErrorCode::InconsistentGroupProtocol,
    );
    check(
        &mut harness,
        &|r| r.protocol_name = Some("sticky".to_owned()),
        ErrorCode::InconsistentGroupProtocol,
    );
    harness.start_dynamic(Join::new("g"));
    check(&mut harness, &|_| {}, ErrorCode::RebalanceInProgress);
}

#[test]
fn a_heartbeat_is_checked() {
    let mut harness = Harness::new();
    let member_id = harness.stable_group("g", 1).remove(0).member_id;
    assert_eq!(harness.heartbeat("g", 1, &member_id), ErrorCode::None);
    assert_eq!(harness.heartbeat("", 1, &member_id), ErrorCode::InvalidGroupId);
    assert_eq!(harness.heartbeat("none", 1, &member_id), ErrorCode::UnknownMemberId);
    assert_eq!(harness.heartbeat("g", 1, "who"), ErrorCode::UnknownMemberId);
    assert_eq!(harness.heartbeat("g", 2, &member_id), ErrorCode::IllegalGeneration);
    assert_eq!(harness.heartbeat("g", 0, &member_id), ErrorCode::IllegalGeneration);
}

/// A member that rejoins unchanged gets the current generation. The leader, or a member with new metadata, starts a
/// rebalance.
#[test]
fn rejoining_rebalances_only_when_something_changed() {
    let mut harness = Harness::new();
    let members = harness.stable_group("g", 2);
    let leader = &members[0].member_id;
    let other = &members[1].member_id;
    let same = harness.join(Join::new("g").member(other));
    assert_eq!((same.generation_id, same.members.len()), (1, 0));
    assert_eq!(harness.state("g"), Some(GroupState::Stable));

    let changed = harness.start_join(Join::new("g").member(other).protocols(&[("range", "more")]));
    assert_eq!(harness.state("g"), Some(GroupState::PreparingRebalance));
    let leader_again = harness.start_join(Join::new("g").member(leader));
    let joined = harness.joined(leader_again).unwrap();
    assert_eq!(joined.generation_id, 2);
    assert_eq!(harness.joined(changed).unwrap().generation_id, 2);
    assert!(joined.members.iter().any(|member| &member.metadata[..] == b"more"));

    // The response was lost: the leader retries before it syncs.
    let repeated = harness.join(Join::new("g").member(leader));
    assert_eq!((repeated.generation_id, repeated.members.len()), (2, 2));
    let repeated = harness.join(Join::new("g").member(other).protocols(&[("range", "more")]));
    assert_eq!((repeated.generation_id, repeated.members.len()), (2, 0));

    harness.complete_again(&joined);
    let token = harness.start_join(Join::new("g").member(leader));
    assert_eq!((harness.joined(token), harness.state("g")), (None, Some(GroupState::PreparingRebalance)));
}

impl Harness {
    fn complete_again(&mut self, leader: &JoinGroupResponse) {
        let token = self.start_sync(leader, "g", &[]);
        assert_eq!(self.synced(token).unwrap().error_code, 0);
    }
}

/// If metadata changes before the assignment, the leader would assign from stale data.
#[test]
fn changing_metadata_before_the_assignment_rebalances() {
    let mut harness = Harness::new();
    let tokens = [harness.start_dynamic(Join::new("g")).1, harness.start_dynamic(Join::new("g")).1];
    harness.advance_ms(6_000);
    let [leader, other] = tokens.map(|token| harness.joined(token).unwrap());
    let parked = harness.start_sync(&other, "g", &[]);
    let again = Join::new("g").member(&leader.member_id).protocols(&[("range", "more")]);
    let again = harness.start_join(again);
    assert_eq!((harness.joined(again), harness.state("g")), (None, Some(GroupState::PreparingRebalance)));
    assert_eq!(harness.synced(parked).unwrap().error_code, ErrorCode::RebalanceInProgress.code());
}

#[test]
fn a_repeated_request_replaces_the_parked_one() {
    let mut harness = Harness::new();
    harness.stable_group("g", 2);
    let (member_id, first) = harness.start_dynamic(Join::new("g"));
    let second = harness.start_join(Join::new("g").member(&member_id));
    assert_eq!(code(&harness.joined(first).unwrap()), ErrorCode::RebalanceInProgress);
    assert_eq!(harness.joined(second), None);
}

/// `group.max.size`: new members are rejected, existing ones are not.
#[test]
fn a_full_group_rejects_new_members() {
    let mut harness =
        Harness::with_config(GroupCoordinatorConfig { group_max_size: 2, ..Default::default() });
    let members = harness.stable_group("g", 2);
    assert_eq!(code(&harness.join(Join::new("g"))), ErrorCode::GroupMaxSizeReached);
    let again = harness.start_join(Join::new("g").member(&members[0].member_id));
    assert_eq!(harness.joined(again), None);
    let other = harness.start_join(Join::new("g").member(&members[1].member_id));
    assert_eq!(code(&harness.joined(other).unwrap()), ErrorCode::None);
    assert_eq!(code(&harness.joined(again).unwrap()), ErrorCode::None);
}

/// The limit was lowered before a failover: all members rejoin, and the last one is rejected.
#[test]
fn a_group_above_a_lowered_bound_shrinks() {
    let mut harness = Harness::new();
    let members = harness.stable_group("g", 3);
    harness.config.group_max_size = 2;
    harness.fail_over();
    assert_eq!(harness.state("g"), Some(GroupState::PreparingRebalance));
    let tokens = [0, 1].map(|i| harness.start_join(Join::new("g").member(&members[i].member_id)));
    let last = harness.join(Join::new("g").member(&members[2].member_id));
    assert_eq!(code(&last), ErrorCode::GroupMaxSizeReached);
    // All remaining members have joined now. As in Apache Kafka, that is noticed only at the next event.
    harness.advance_ms(60_000);
    assert_eq!(tokens.map(|token| harness.joined(token).unwrap().generation_id), [2, 2]);
}

#[test]
fn pending_members_are_bounded() {
    let mut harness = Harness::new();
    for _ in 0..crate::handlers::classic::join::PENDING_MEMBERS_MAX {
        assert_eq!(code(&harness.join(Join::new("g"))), ErrorCode::MemberIdRequired);
    }
    assert_eq!(code(&harness.join(Join::new("g"))), ErrorCode::CoordinatorNotAvailable);
    harness.advance_ms(10_000);
    assert_eq!(code(&harness.join(Join::new("g"))), ErrorCode::MemberIdRequired);
}

#[test]
fn leaving_starts_a_rebalance_and_the_last_member_empties_the_group() {
    let mut harness = Harness::new();
    let members = harness.stable_group("g", 2);
    let leader = members[0].member_id.as_str();
    let other = members[1].member_id.as_str();
    assert_eq!(
        harness.leave("g", &[(leader, None), ("who", None)]),
        [ErrorCode::None, ErrorCode::UnknownMemberId]
    );
    assert_eq!(harness.heartbeat("g", 1, other), ErrorCode::RebalanceInProgress);
    assert_eq!(harness.leave("g", &[(other, None)]), [ErrorCode::None]);
    assert_eq!(harness.state("g"), Some(GroupState::Empty));
    assert_eq!(harness.heartbeat("g", 1, other), ErrorCode::UnknownMemberId);
    assert_eq!(harness.leave("none", &[("who", None), ("", Some("i"))]), [ErrorCode::UnknownMemberId; 2]);

    // Being empty was a generation, too.
    harness.fail_over();
    assert_eq!(harness.stable_group("g", 1)[0].generation_id, 3);
}

#[test]
fn before_version_3_leave_group_has_one_member() {
    let mut harness = Harness::new();
    let member_id = harness.stable_group("g", 1).remove(0).member_id;
    for (group_id, member_id, error) in [
        ("g", "who", ErrorCode::UnknownMemberId),
        ("none", "who", ErrorCode::UnknownMemberId),
        ("", "who", ErrorCode::InvalidGroupId),
        ("g", member_id.as_str(), ErrorCode::None),
    ] {
        let request = LeaveGroupRequest {
            group_id: group_id.to_owned(),
            member_id: member_id.to_owned(),
            ..LeaveGroupRequest::default()
        };
        let token = harness.send(1, GroupRequest::LeaveGroup(request));
        let Some(GroupResponse::LeaveGroup(response)) = harness.take_response(token) else {
            panic!("no response")
        };
        assert_eq!((response.error_code, response.members.len()), (error.code(), 0));
    }

    assert_eq!(harness.state("g"), Some(GroupState::Empty));
}

/// A member that leaves gets a response to its parked request. A pending member can leave too.
#[test]
fn leaving_fails_the_members_parked_request() {
    let mut harness = Harness::new();
    let members = harness.stable_group("g", 2);
    let (member_id, join) = harness.start_dynamic(Join::new("g"));
    assert_eq!(harness.leave("g", &[(&member_id, None)]), [ErrorCode::None]);
    assert_eq!(code(&harness.joined(join).unwrap()), ErrorCode::UnknownMemberId);
    let pending = harness.join(Join::new("g")).member_id;
    assert_eq!(harness.leave("g", &[(&pending, None)]), [ErrorCode::None]);

    let joins = [0, 1].map(|i| harness.start_join(Join::new("g").member(&members[i].member_id)));
    let [_, other] = joins.map(|token| harness.joined(token).unwrap());
    let sync = harness.start_sync(&other, "g", &[]);
    assert_eq!(harness.leave("g", &[(&other.member_id, None)]), [ErrorCode::None]);
    assert_eq!(harness.synced(sync).unwrap().error_code, ErrorCode::UnknownMemberId.code());
}

/// The generation survives a failover; joins in flight do not.
#[test]
fn a_new_coordinator_knows_the_last_generation() {
    let mut harness = Harness::new();
    let members = harness.stable_group("g", 2);
    let (_, join) = harness.start_dynamic(Join::new("g"));
    let replies = harness.fail_over();
    let [Reply { token, response: GroupResponse::JoinGroup(response) }] = &replies[..] else {
        panic!("{replies:?}")
    };

    assert_eq!((*token, code(response)), (join, ErrorCode::NotCoordinator));
    assert_eq!(harness.state("g"), Some(GroupState::Stable));
    for member in &members {
        assert_eq!(harness.heartbeat("g", 1, &member.member_id), ErrorCode::None);
    }

    // Every member gets a full session timeout after the failover.
    harness.fail_over();
    harness.advance_ms(9_999);
    assert_eq!(harness.state("g"), Some(GroupState::Stable));

    harness.advance_ms(1);
    assert_eq!(harness.state("g"), Some(GroupState::Empty));
}

/// A failed append changes nothing, so the SyncGroup can be retried.
#[test]
fn a_decision_that_could_not_be_appended_leaves_no_trace() {
    let mut harness = Harness::new();
    let (_, join) = harness.start_dynamic(Join::new("g"));
    harness.advance_ms(3_000);

    let join = harness.joined(join).unwrap();
    let request = GroupRequest::SyncGroup(SyncGroupRequest {
        group_id: "g".to_owned(),
        generation_id: 1,
        member_id: join.member_id.clone(),
        protocol_type: Some("consumer".to_owned()),
        protocol_name: Some("range".to_owned()),
        ..SyncGroupRequest::default()
    });

    let token = harness.next_token();
    let decision = harness.decide(token, "client", 5, &request);
    assert_eq!(decision.records().len(), 1);

    harness.coordinator.abort(decision, harness.now);
    assert_eq!(harness.state("g"), Some(GroupState::CompletingRebalance));
    let response = request.append_failed(5, ErrorCode::NotEnoughReplicas);
    assert!(
        matches!(response, GroupResponse::SyncGroup(r) if r.error_code == ErrorCode::CoordinatorNotAvailable.code())
    );

    let sync = harness.start_sync(&join, "g", &[]);
    assert_eq!(harness.synced(sync).unwrap().error_code, 0);
}

/// A timer whose record could not be appended is retried after a backoff.
#[test]
fn a_timer_is_retried_after_a_failed_append() {
    let mut harness = Harness::new();
    harness.stable_group("g", 1);
    let deadline = harness.coordinator.next_deadline().unwrap();
    harness.now.instant = deadline;
    let decision = harness.coordinator.on_timer(harness.now).unwrap();
    assert_eq!(decision.records().len(), 1, "the group is empty now");
    harness.coordinator.abort(decision, harness.now);
    assert!(harness.coordinator.on_timer(harness.now).is_none());
    assert_eq!(harness.state("g"), Some(GroupState::Stable));
    harness.advance_ms(500);
    assert_eq!(harness.state("g"), Some(GroupState::Empty));
}

/// Replies wait for the commit of their records, and fail if that cannot happen.
#[test]
fn pending_replies_fail_when_leadership_is_lost() {
    let mut harness = Harness::new();
    let request = GroupRequest::OffsetCommit(commit_request("g", (-1, ""), ("t", 0, 5)));
    let token = harness.next_token();
    let decision = harness.decide(token, "client", 9, &request);
    let pending = harness.coordinator.accept(decision, Offset(0));
    assert!(!pending.is_empty());
    let replies = pending.fail(ErrorCode::NotCoordinator);
    let [Reply { response: GroupResponse::OffsetCommit(response), .. }] = &replies[..] else {
        panic!("{replies:?}")
    };
    assert_eq!(response.topics[0].partitions[0].error_code, ErrorCode::NotCoordinator.code());
}

#[test]
#[should_panic(expected = "the decision is stale")]
fn a_stale_decision_is_a_bug() {
    let mut harness = Harness::new();
    let request = GroupRequest::OffsetCommit(commit_request("g", (-1, ""), ("t", 0, 5)));
    let stale = harness.decide(RequestToken(100), "client", 9, &request);
    harness.send(9, request);
    harness.settle(stale);
}

/// A member id fits a protocol string, and is never truncated inside a character.
#[test]
fn member_ids_are_bounded() {
    let mut harness = Harness::new();
    let client_id: &'static str = Box::leak("ä".repeat(16_383).into_boxed_str());
    let assigned = harness.join(Join { client_id, ..Join::new("g") });
    assert_eq!(code(&assigned), ErrorCode::MemberIdRequired);
    assert!(assigned.member_id.len() <= i16::MAX as usize);
    let short = harness.join(Join { client_id: "", ..Join::new("g") }).member_id;
    assert_eq!((short.len(), &short[..1], &short[15..16]), (37, "-", "4"), "{short}");
}
