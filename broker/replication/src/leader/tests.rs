use super::*;

const LAG: Duration = Duration::from_secs(30);

fn ids(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

/// A replica with the broker epoch of its first incarnation.
fn replica(id: i32) -> (NodeId, BrokerEpoch) {
    (NodeId(id), BrokerEpoch(if id == 1 { -1 } else { 70 }))
}

fn isr(ids: &[i32]) -> Vec<(NodeId, BrokerEpoch)> {
    ids.iter().copied().map(replica).collect()
}

fn assignment(isr: &[i32], partition_epoch: i32) -> Assignment {
    Assignment { replicas: ids(&[1, 2, 3]), isr: ids(isr), partition_epoch }
}

fn all_eligible(_: NodeId, _: BrokerEpoch) -> bool {
    true
}

fn at(seconds: u64) -> Instant {
    Instant::from_origin(Duration::from_secs(seconds))
}

fn leader(isr: &[i32]) -> LeaderView {
    LeaderView::new(NodeId(1), assignment(isr, 5), Offset(10), at(0))
}

#[test]
fn records_on_all_in_sync_replicas_are_committed() {
    let mut view = leader(&[1, 2]);
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset::UNKNOWN), "no follower has fetched yet");
    assert!(view.on_fetch(replica(2), Offset(0)..Offset(15), Offset(20), at(1)).is_some());
    assert_eq!(view.on_fetch(replica(9), Offset(0)..Offset(15), Offset(20), at(1)), None, "not a replica");
    assert_eq!(view.committed_end(Offset(20), 2), Some(Offset(15)));
    assert_eq!(view.committed_end(Offset(20), 3), None, "too few are in sync");
    assert_eq!(view.committed_end(Offset(20), 9), None);
    view.reassign(assignment(&[1], 6), Offset(20), at(2));
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(20)));
}

#[test]
fn a_new_leader_has_caught_up_at_the_start_of_its_epoch() {
    let mut view = leader(&[1, 2]);
    assert!(!view.has_caught_up(Offset(9)));
    view.reassign(assignment(&[1], 6), Offset(20), at(2));
    assert!(view.has_caught_up(Offset(10)), "only the start of the epoch matters");
}

#[test]
fn a_joining_replica_is_in_the_maximal_isr() {
    let mut view = leader(&[1]);
    view.on_fetch(replica(2), Offset(0)..Offset(9), Offset(20), at(1));
    assert_eq!(view.next_isr(Offset(5), Offset(20), LAG, at(1), all_eligible), None, "the epoch began at 10");

    view.on_fetch(replica(2), Offset(0)..Offset(12), Offset(20), at(1));
    assert_eq!(
        view.next_isr(Offset(13), Offset(20), LAG, at(1), all_eligible),
        None,
        "the follower is below the high watermark"
    );
    assert_eq!(view.next_isr(Offset(12), Offset(20), LAG, at(1), all_eligible), Some((isr(&[1, 2]), 5)));
    assert_eq!(
        view.next_isr(Offset(12), Offset(20), LAG, at(1), all_eligible),
        None,
        "a request is in flight"
    );
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(12)));

    view.on_isr_rejected();
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(20)));
    assert!(view.next_isr(Offset(12), Offset(20), LAG, at(1), all_eligible).is_some());

    view.reassign(assignment(&[1, 2], 5), Offset(20), at(2));
    assert_eq!(view.in_sync_count(), 1, "the partition epoch is stale");
    view.reassign(assignment(&[1, 2], 6), Offset(20), at(2));
    assert_eq!((view.in_sync_count(), view.committed_end(Offset(20), 1)), (2, Some(Offset(12))));
}

/// A fenced follower may have been caught up at its last fetch, and may stay offline for long.
#[test]
fn an_ineligible_replica_does_not_block_isr_expansion() {
    let mut view = leader(&[1]);
    view.on_fetch(replica(2), Offset(0)..Offset(20), Offset(20), at(1));
    view.on_fetch(replica(3), Offset(0)..Offset(20), Offset(20), at(1));
    let next = view.next_isr(Offset(20), Offset(20), LAG, at(1), |id, _| id != NodeId(2));
    assert_eq!(next, Some((isr(&[1, 3]), 5)));
}

/// The controller may have applied the change before it failed, and any replica in its ISR may become the leader.
#[test]
fn the_maximal_isr_is_kept_while_an_outcome_is_unknown() {
    let mut view = leader(&[1]);
    view.on_fetch(replica(2), Offset(0)..Offset(12), Offset(20), at(1));
    assert!(view.next_isr(Offset(12), Offset(20), LAG, at(1), all_eligible).is_some());
    view.on_isr_outcome_unknown();
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(12)));
    assert!(
        view.next_isr(Offset(12), Offset(20), LAG, at(2), all_eligible).is_some(),
        "the request is retried"
    );
    view.reassign(assignment(&[1], 6), Offset(20), at(3));
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(20)));
}

/// The first request may still arrive and succeed.
#[test]
fn a_rejection_does_not_settle_an_earlier_request() {
    let mut view = leader(&[1]);
    view.on_fetch(replica(2), Offset(0)..Offset(12), Offset(12), at(1));
    assert!(view.next_isr(Offset(12), Offset(12), LAG, at(1), all_eligible).is_some());
    view.on_isr_outcome_unknown();
    view.on_fetch(replica(3), Offset(0)..Offset(12), Offset(12), at(2));
    assert_eq!(view.next_isr(Offset(12), Offset(12), LAG, at(2), all_eligible), Some((isr(&[1, 2, 3]), 5)));
    view.on_isr_rejected();
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(12)));
}

/// Otherwise Apache Kafka's controllers would not bump the partition epoch, and could still accept the earlier request.
#[test]
fn an_unchanged_isr_is_requested_in_another_order() {
    for (known, requested) in [([1, 2], [2, 1]), ([2, 1], [1, 2])] {
        let mut view = leader(&known);
        view.on_fetch(replica(2), Offset(0)..Offset(12), Offset(12), at(1));
        view.on_fetch(replica(3), Offset(0)..Offset(12), Offset(12), at(1));
        assert!(view.next_isr(Offset(12), Offset(12), LAG, at(1), all_eligible).is_some());
        view.on_isr_outcome_unknown();
        assert_eq!(
            view.next_isr(Offset(12), Offset(12), LAG, at(2), |_, _| false),
            Some((isr(&requested), 5))
        );
    }
}

#[test]
fn a_lagging_follower_leaves_the_isr() {
    let mut view = leader(&[1, 2, 3]);
    // 2 is always one fetch behind a busy leader; 3 makes no progress.
    for second in 1..=40 {
        let end = 10 + second as i64 * 100;
        view.on_fetch(replica(2), Offset(0)..Offset(end - 100), Offset(end), at(second));
        view.on_fetch(replica(3), Offset(0)..Offset(10), Offset(end), at(second));
    }

    assert_eq!(view.next_isr(Offset(10), Offset(4010), LAG, at(40), all_eligible), Some((isr(&[1, 2]), 5)));

    // A follower that stops fetching does not lag until there are new records.
    let mut view = leader(&[1, 2]);
    view.on_fetch(replica(2), Offset(0)..Offset(10), Offset(10), at(1));
    assert_eq!(view.next_isr(Offset(10), Offset(10), LAG, at(1000), all_eligible), None);
    assert_eq!(view.next_isr(Offset(10), Offset(11), LAG, at(1000), all_eligible), Some((isr(&[1]), 5)));
}

#[test]
fn the_read_replica_is_in_sync_and_has_the_offset() {
    let mut view = leader(&[1, 2, 3]);
    view.on_fetch(replica(2), Offset(5)..Offset(12), Offset(20), at(1));
    view.on_fetch(replica(3), Offset(0)..Offset(18), Offset(20), at(1));
    let both = ids(&[2, 3]);
    assert_eq!(view.readable_follower(Offset(12), &both), Some(NodeId(3)));
    assert_eq!(view.readable_follower(Offset(19), &both), None);
    assert_eq!(view.readable_follower(Offset(5), &both[..1]), Some(NodeId(2)));
    assert_eq!(view.readable_follower(Offset(4), &both[..1]), None, "it was deleted there");
    view.reassign(assignment(&[1, 2], 6), Offset(20), at(2));
    assert_eq!(view.readable_follower(Offset(12), &both), Some(NodeId(2)));
}

#[test]
fn the_low_watermark_waits_for_all_live_replicas() {
    let mut view = leader(&[1, 2, 3]);
    view.on_fetch(replica(2), Offset(0)..Offset(10), Offset(10), at(1));
    assert_eq!(view.low_watermark(Offset(7), |id| id == NodeId(2)), Offset(0));
    assert_eq!(view.on_fetch(replica(2), Offset(7)..Offset(10), Offset(10), at(2)), Some(true));
    assert_eq!(view.on_fetch(replica(2), Offset(7)..Offset(10), Offset(10), at(3)), Some(false));
    assert_eq!(view.low_watermark(Offset(7), |id| id == NodeId(2)), Offset(7));
    assert_eq!(view.low_watermark(Offset(7), |_| true), Offset::UNKNOWN, "3 has not fetched yet");
}

#[test]
fn a_busy_leader_waits_for_a_follower_that_has_caught_up() {
    let mut view = leader(&[1]);
    view.on_fetch(replica(2), Offset(0)..Offset(20), Offset(20), at(1));
    assert!(!view.add_to_maximal_isr(NodeId(2), Offset(20), || false), "the follower is not eligible");
    assert!(view.add_to_maximal_isr(NodeId(2), Offset(20), || true));
    assert_eq!(
        view.committed_end(Offset(50), 1),
        Some(Offset(20)),
        "the high watermark waits for the follower"
    );
    assert_eq!(view.next_isr(Offset(20), Offset(50), LAG, at(1), all_eligible), Some((isr(&[1, 2]), 5)));

    let mut view = leader(&[1]);
    view.on_fetch(replica(2), Offset(0)..Offset(20), Offset(20), at(1));
    assert!(view.add_to_maximal_isr(NodeId(2), Offset(20), || true));
    assert_eq!(view.next_isr(Offset(20), Offset(50), LAG, at(1), |_, _| false), None);
    assert_eq!(view.committed_end(Offset(50), 1), Some(Offset(50)), "the follower has left the maximal ISR");
}

#[test]
fn an_offline_replica_leaves_the_maximal_isr_after_an_unknown_outcome() {
    let mut view = leader(&[1]);
    view.on_fetch(replica(2), Offset(0)..Offset(12), Offset(12), at(1));
    assert!(view.next_isr(Offset(12), Offset(12), LAG, at(1), all_eligible).is_some());

    view.on_isr_outcome_unknown();
    let again = view.next_isr(Offset(12), Offset(20), LAG, at(2), |_, _| false);
    assert_eq!(
        again,
        Some((isr(&[1]), 5)),
        "the same ISR: the response settles the outcome of the first request"
    );
    assert_eq!(view.committed_end(Offset(50), 1), Some(Offset(12)));

    view.on_isr_confirmed();
    assert_eq!(view.committed_end(Offset(50), 1), Some(Offset(50)));
    assert_eq!(view.next_isr(Offset(50), Offset(50), LAG, at(2), |_, _| false), None);
}

#[test]
fn records_whose_flush_is_due_are_not_committed() {
    let log = |is_flush_due| LeaderLog { end: Offset(20), recovery_point: Offset(12), is_flush_due };
    let mut view = leader(&[1, 2]);
    view.on_fetch(replica(2), Offset(0)..Offset(15), Offset(20), at(1));
    assert_eq!(view.high_watermark(log(false), 2), Some(Offset(15)));
    assert_eq!(view.high_watermark(log(true), 2), Some(Offset(12)));
    assert_eq!(view.high_watermark(log(false), 3), None);

    let single = Assignment { replicas: ids(&[1]), isr: ids(&[1]), partition_epoch: 0 };
    let view = LeaderView::new(NodeId(1), single, Offset(0), at(0));
    assert_eq!(view.high_watermark(log(false), 2), Some(Offset(20)));
    assert_eq!(view.high_watermark(log(true), 2), Some(Offset(12)));
}

#[test]
fn a_followers_high_watermark_stays_within_its_log() {
    assert_eq!(follower_high_watermark(Offset(5), Offset(9)), Offset(5));
    assert_eq!(follower_high_watermark(Offset(9), Offset(5)), Offset(5));
}
