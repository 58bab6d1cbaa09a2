//! Static membership (KIP-345, KIP-814): a member is known by its instance id and may restart.

use super::*;

/// A stable group of static members `i1` (the leader) and `i2`, and a dynamic one, with one subscription.
fn group(harness: &mut Harness) -> (String, String, String) {
    let i1 = harness.start_join(Join::new("g").instance("i1"));
    let i2 = harness.start_join(Join::new("g").instance("i2"));
    let (dynamic, token) = harness.start_dynamic(Join::new("g"));
    harness.advance_ms(6_000);
    let joined = harness.complete("g", vec![i1, i2, token]);
    let member_with = |instance_id: &str| {
        joined.iter().find(|join| join.member_id.starts_with(instance_id)).unwrap().member_id.clone()
    };
    (member_with("i1-"), member_with("i2-"), dynamic)
}

/// A static member joins in one step, with an id made of its instance id.
#[test]
fn a_static_member_needs_no_second_join() {
    let mut harness = Harness::new();
    let (i1, i2, _) = group(&mut harness);
    assert!(i1.starts_with("i1-") && i2.starts_with("i2-"));
}

/// A restart in a stable group: no rebalance, the same assignment, another member id; the old one is fenced.
#[test]
fn a_restarted_follower_keeps_its_assignment() {
    let mut harness = Harness::new();
    let (i1, old, dynamic) = group(&mut harness);
    let again = harness.join(Join::new("g").instance("i2"));
    assert_eq!((again.error_code, again.generation_id, again.members.len()), (0, 1, 0));
    assert_eq!((&again.leader, again.skip_assignment), (&i1, false));
    assert_ne!(again.member_id, old);
    assert_eq!(harness.state("g"), Some(GroupState::Stable));
    for member_id in [&i1, &dynamic, &again.member_id] {
        assert_eq!(harness.heartbeat("g", 1, member_id), ErrorCode::None);
    }
    let token = harness.start_sync(&again, "g", &[]);
    assert_eq!(
        &harness.synced(token).unwrap().assignment[..],
        old.as_bytes(),
        "what the old id was assigned"
    );

    assert_eq!(harness.static_heartbeat("g", 1, &old, Some("i2")), ErrorCode::FencedInstanceId);
    assert_eq!(harness.static_heartbeat("g", 1, &old, None), ErrorCode::UnknownMemberId);
    let mut commit = commit_request("g", (1, &old), ("t", 0, 5));
    commit.group_instance_id = Some("i2".to_owned());
    assert_eq!(harness.send_commit(9, commit), ErrorCode::FencedInstanceId);
    assert_eq!(harness.leave("g", &[(&old, Some("i2"))]), [ErrorCode::FencedInstanceId]);
    let fenced = harness.join(Join::new("g").instance("i2").member(&old));
    assert_eq!(fenced.error_code, ErrorCode::FencedInstanceId.code());
    let unknown = harness.join(Join::new("g").instance("i9").member(&old));
    assert_eq!(unknown.error_code, ErrorCode::UnknownMemberId.code());

    // The new id outlives the coordinator.
    harness.fail_over();
    assert_eq!(harness.static_heartbeat("g", 1, &again.member_id, Some("i2")), ErrorCode::None);
}

/// From version 9, a restarted leader is named the leader and skips the assignment. Before, its old id is named.
#[test]
fn a_restarted_leader_skips_the_assignment() {
    let mut harness = Harness::new();
    let (old, ..) = group(&mut harness);
    let again = harness.join(Join::new("g").instance("i1"));
    assert_eq!((again.generation_id, again.members.len(), again.skip_assignment), (1, 3, true));
    assert_eq!(again.leader, again.member_id);
    assert_ne!(again.member_id, old);
    let older = harness.join(Join::new("g").instance("i1").version(8));
    assert_eq!((older.generation_id, older.members.len(), older.skip_assignment), (1, 0, false));
    assert_eq!(older.leader, again.member_id, "the id that it had before");
    assert_eq!(harness.state("g"), Some(GroupState::Stable));
}

/// A restart that changes which protocol is selected cannot keep the assignment.
#[test]
fn a_restart_with_another_protocol_rebalances() {
    let mut harness = Harness::new();
    let both = [("range", "r"), ("sticky", "s")];
    let token = harness.start_join(Join::new("g").instance("i1").protocols(&both));
    harness.advance_ms(3_000);
    harness.complete("g", vec![token]);
    let token = harness.start_join(Join::new("g").instance("i1").protocols(&[("sticky", "s")]));
    let again = harness.joined(token).unwrap();
    assert_eq!((again.generation_id, again.protocol_name.as_deref()), (2, Some("sticky")));
}

/// The leader may be assigning to the old id, so all members rejoin.
#[test]
fn a_restart_before_the_assignment_rebalances() {
    let mut harness = Harness::new();
    let tokens = ["i1", "i2"].map(|instance_id| harness.start_join(Join::new("g").instance(instance_id)));
    harness.advance_ms(6_000);

    let [first, second] = tokens.map(|token| harness.joined(token).unwrap());
    let parked = harness.start_sync(&second, "g", &[]);
    let again = harness.start_join(Join::new("g").instance("i2"));
    assert_eq!(harness.synced(parked).unwrap().error_code, ErrorCode::FencedInstanceId.code());
    assert_eq!((harness.joined(again), harness.state("g")), (None, Some(GroupState::PreparingRebalance)));

    let mut heartbeat = || harness.static_heartbeat("g", 1, &first.member_id, Some("i1"));
    assert_eq!(heartbeat(), ErrorCode::RebalanceInProgress);

    // The other member does not rejoin, and its session expires before the rebalance timeout.
    harness.advance_ms(10_000);
    let again = harness.joined(again).unwrap();
    assert_eq!((again.generation_id, &again.leader, again.members.len()), (2, &again.member_id, 1));
}

/// Of two processes with one instance id, the later one fences the one that waits.
#[test]
fn a_second_process_fences_the_first_while_it_waits() {
    let mut harness = Harness::new();
    let first = harness.start_join(Join::new("g").instance("i1"));
    let second = harness.start_join(Join::new("g").instance("i1"));
    assert_eq!(harness.joined(first).unwrap().error_code, ErrorCode::FencedInstanceId.code());
    harness.advance_ms(3_000);
    assert_eq!(harness.joined(second).unwrap().members.len(), 1);
}

/// A static member that does not rejoin stays in the group until its session expires.
#[test]
fn an_absent_static_member_stays() {
    let mut harness = Harness::new();
    let join = |instance_id: &str| Join::new("g").instance(instance_id).timeouts(30_000, 10_000);
    let tokens = ["i1", "i2"].map(|instance_id| harness.start_join(join(instance_id)));
    harness.advance_ms(6_000);

    let members = harness.complete("g", tokens.to_vec());
    let leader = members[0].member_id.clone();
    let absent = members[1].member_id.clone();
    assert!(leader.starts_with("i1-"));

    let again = harness.start_join(join("i1").member(&leader));
    harness.advance_ms(10_000);
    let again = harness.joined(again).unwrap();
    assert_eq!((again.generation_id, again.members.len()), (2, 2));
    assert_eq!(harness.static_heartbeat("g", 2, &absent, Some("i2")), ErrorCode::None);
}

#[test]
fn an_absent_leader_is_replaced_by_a_member_that_rejoined() {
    let mut harness = Harness::new();
    let join = |instance_id: &str| Join::new("g").instance(instance_id).timeouts(30_000, 10_000);
    let tokens = ["i1", "i2"].map(|instance_id| harness.start_join(join(instance_id)));
    harness.advance_ms(6_000);
    let members = harness.complete("g", tokens.to_vec());
    let other = members[1].member_id.clone();
    let changed = harness.start_join(join("i2").member(&other).protocols(&[("range", "more")]));
    harness.advance_ms(10_000);
    let changed = harness.joined(changed).unwrap();
    assert_eq!((&changed.leader, changed.members.len()), (&other, 2));
}

/// If only static members remain and none rejoins, the group waits until their sessions expire.
#[test]
fn a_rebalance_without_joins_waits_for_sessions_to_expire() {
    let mut harness = Harness::new();
    let join = |instance_id: &str| Join::new("g").instance(instance_id).timeouts(30_000, 10_000);
    let tokens = ["i1", "i2"].map(|instance_id| harness.start_join(join(instance_id)));
    harness.advance_ms(6_000);
    harness.complete("g", tokens.to_vec());

    // A dynamic member joins and leaves.
    let (dynamic, _) = harness.start_dynamic(Join::new("g"));
    harness.leave("g", &[(&dynamic, None)]);
    harness.advance_ms(29_999);
    assert_eq!(harness.state("g"), Some(GroupState::PreparingRebalance));

    harness.advance_ms(1);
    assert_eq!(harness.state("g"), Some(GroupState::Empty));
}

/// An administrator removes a static member by its instance id alone.
#[test]
fn a_static_member_is_removed_by_its_instance_id() {
    let mut harness = Harness::new();
    group(&mut harness);
    assert_eq!(
        harness.leave("g", &[("", Some("i2")), ("", Some("i9")), ("", None)]),
        [ErrorCode::None, ErrorCode::UnknownMemberId, ErrorCode::UnknownMemberId]
    );
    assert_eq!(harness.state("g"), Some(GroupState::PreparingRebalance));
    let back = harness.start_join(Join::new("g").instance("i2"));
    assert_eq!(harness.joined(back), None, "a member like any other");
}
