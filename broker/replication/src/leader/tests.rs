
use super::*;

const LAG: Duration = Duration::from_secs(30);

fn ids(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

/// The only process of a follower so far.
fn process(id: i32) -> (NodeId, BrokerEpoch) {
    (NodeId(id), BrokerEpoch(if id == 1 { -1 } else { 70 }))
}

fn isr(ids: &[i32]) -> Vec<(NodeId, BrokerEpoch)> {
    ids.iter().copied().map(process).collect()
}

fn assignment(isr: &[i32], partition_epoch: i32) -> Assignment {
    Assignment { replicas: ids(&[1, 2, 3]), isr: ids(isr), partition_epoch }
}

fn anybody(_: NodeId, _: BrokerEpoch) -> bool {
    true
}

fn at(seconds: u64) -> Instant {
    Instant::from_origin(Duration::from_secs(seconds))
}

fn leader(isr: &[i32]) -> LeaderView {
    LeaderView::new(NodeId(1), assignment(isr, 5), Offset(10), at(0))
}

#[test]
fn what_all_in_sync_replicas_have_is_committed() {
    let mut view = leader(&[1, 2]);
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset::UNKNOWN), "nobody has said anything yet");
    assert!(view.fetched(process(2), Offset(0)..Offset(15), Offset(20), at(1)).is_some());
    assert_eq!(view.fetched(process(9), Offset(0)..Offset(15), Offset(20), at(1)), None, "it is no replica");
    assert_eq!(view.committed_end(Offset(20), 2), Some(Offset(15)));
    assert_eq!(view.committed_end(Offset(20), 3), None, "too few are in sync");
    assert_eq!(view.committed_end(Offset(20), 9), None);
    view.reassign(assignment(&[1], 6), Offset(20), at(2));
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(20)));
}

#[test]
fn a_new_leader_catches_up_with_the_one_before() {
    let mut view = leader(&[1, 2]);
    assert!(!view.has_caught_up(Offset(9)));
    view.reassign(assignment(&[1], 6), Offset(20), at(2));
    assert!(view.has_caught_up(Offset(10)), "it is about the beginning of the epoch");
}

#[test]
fn who_may_join_the_isr_counts_before_it_has() {
    let mut view = leader(&[1]);
    view.fetched(process(2), Offset(0)..Offset(9), Offset(20), at(1));
    assert_eq!(view.next_isr(Offset(5), Offset(20), LAG, at(1), anybody), None, "the epoch began at 10");
    view.fetched(process(2), Offset(0)..Offset(12), Offset(20), at(1));
    assert_eq!(
        view.next_isr(Offset(13), Offset(20), LAG, at(1), anybody),
        None,
        "it lacks what is committed"
    );
    assert_eq!(view.next_isr(Offset(12), Offset(20), LAG, at(1), anybody), Some((isr(&[1, 2]), 5)));
    assert_eq!(view.next_isr(Offset(12), Offset(20), LAG, at(1), anybody), None, "once");
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(12)));
    view.refused();
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(20)));
    assert!(view.next_isr(Offset(12), Offset(20), LAG, at(1), anybody).is_some());
    view.reassign(assignment(&[1, 2], 5), Offset(20), at(2));
    assert_eq!(view.in_sync_count(), 1, "old news");
    view.reassign(assignment(&[1, 2], 6), Offset(20), at(2));
    assert_eq!((view.in_sync_count(), view.committed_end(Offset(20), 1)), (2, Some(Offset(12))));
}

/// A follower that is fenced had everything when it was heard last, and may stay away for long.
#[test]
fn who_may_not_join_keeps_nobody_else_out() {
    let mut view = leader(&[1]);
    view.fetched(process(2), Offset(0)..Offset(20), Offset(20), at(1));
    view.fetched(process(3), Offset(0)..Offset(20), Offset(20), at(1));
    let next = view.next_isr(Offset(20), Offset(20), LAG, at(1), |id, _| id != NodeId(2));
    assert_eq!(next, Some((isr(&[1, 3]), 5)));
}

/// The controller may have done it and gone. Whoever it has in the ISR may lead next.
#[test]
fn who_may_be_in_the_isr_counts_until_it_is_known() {
    let mut view = leader(&[1]);
    view.fetched(process(2), Offset(0)..Offset(12), Offset(20), at(1));
    assert!(view.next_isr(Offset(12), Offset(20), LAG, at(1), anybody).is_some());
    view.unanswered();
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(12)));
    assert!(view.next_isr(Offset(12), Offset(20), LAG, at(2), anybody).is_some(), "it is asked again");
    view.reassign(assignment(&[1], 6), Offset(20), at(3));
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(20)));
}

/// The first one may still arrive, and be granted.
#[test]
fn a_refusal_says_nothing_of_an_earlier_question() {
    let mut view = leader(&[1]);
    view.fetched(process(2), Offset(0)..Offset(12), Offset(12), at(1));
    assert!(view.next_isr(Offset(12), Offset(12), LAG, at(1), anybody).is_some());
    view.unanswered();
    view.fetched(process(3), Offset(0)..Offset(12), Offset(12), at(2));
    assert_eq!(view.next_isr(Offset(12), Offset(12), LAG, at(2), anybody), Some((isr(&[1, 2, 3]), 5)));
    view.refused();
    assert_eq!(view.committed_end(Offset(20), 1), Some(Offset(12)));
}

/// Or Apache Kafka's controllers would begin no partition epoch, and could still grant the earlier question.
#[test]
fn the_same_isr_is_asked_for_in_another_order() {
    for (known, asked) in [([1, 2], [2, 1]), ([2, 1], [1, 2])] {
        let mut view = leader(&known);
        view.fetched(process(2), Offset(0)..Offset(12), Offset(12), at(1));
        view.fetched(process(3), Offset(0)..Offset(12), Offset(12), at(1));
        assert!(view.next_isr(Offset(12), Offset(12), LAG, at(1), anybody).is_some());
        view.unanswered();
        assert_eq!(view.next_isr(Offset(12), Offset(12), LAG, at(2), |_, _| false), Some((isr(&asked), 5)));
    }
}

#[test]
fn who_lags_too_long_leaves_the_isr() {
    let mut view = leader(&[1, 2, 3]);
    // 2 is always one fetch behind a busy leader, 3 does not get on.
    for second in 1..=40 {
        let end = 10 + second as i64 * 100;
        view.fetched(process(2), Offset(0)..Offset(end - 100), Offset(end), at(second));
        view.fetched(process(3), Offset(0)..Offset(10), Offset(end), at(second));
    }
    assert_eq!(view.next_isr(Offset(10), Offset(4010), LAG, at(40), anybody), Some((isr(&[1, 2]), 5)));
    // Without new records silence is no lag.
    let mut view = leader(&[1, 2]);
    view.fetched(process(2), Offset(0)..Offset(10), Offset(10), at(1));
    assert_eq!(view.next_isr(Offset(10), Offset(10), LAG, at(1000), anybody), None);
    assert_eq!(view.next_isr(Offset(10), Offset(11), LAG, at(1000), anybody), Some((isr(&[1]), 5)));
}

#[test]
fn consumers_are_sent_to_who_is_in_sync_and_has_their_offset() {
    let mut view = leader(&[1, 2, 3]);
    view.fetched(process(2), Offset(5)..Offset(12), Offset(20), at(1));
    view.fetched(process(3), Offset(0)..Offset(18), Offset(20), at(1));
    let both = ids(&[2, 3]);
    assert_eq!(view.readable_follower(Offset(12), &both), Some(NodeId(3)));
    assert_eq!(view.readable_follower(Offset(19), &both), None);
    assert_eq!(view.readable_follower(Offset(5), &both[..1]), Some(NodeId(2)));
    assert_eq!(view.readable_follower(Offset(4), &both[..1]), None, "it was deleted there");
    view.reassign(assignment(&[1, 2], 6), Offset(20), at(2));
    assert_eq!(view.readable_follower(Offset(12), &both), Some(NodeId(2)));
}

#[test]
fn records_are_deleted_once_all_that_run_have() {
    let mut view = leader(&[1, 2, 3]);
    view.fetched(process(2), Offset(0)..Offset(10), Offset(10), at(1));
    assert_eq!(view.low_watermark(Offset(7), |id| id == NodeId(2)), Offset(0));
    assert_eq!(view.fetched(process(2), Offset(7)..Offset(10), Offset(10), at(2)), Some(true));
    assert_eq!(view.fetched(process(2), Offset(7)..Offset(10), Offset(10), at(3)), Some(false));
    assert_eq!(view.low_watermark(Offset(7), |id| id == NodeId(2)), Offset(7));
    assert_eq!(view.low_watermark(Offset(7), |_| true), Offset::UNKNOWN, "3 has not said anything yet");
}

#[test]
fn a_busy_leader_waits_for_who_has_caught_up() {
    let mut view = leader(&[1]);
    view.fetched(process(2), Offset(0)..Offset(20), Offset(20), at(1));
    assert!(!view.wait_for(NodeId(2), Offset(20), || false), "it may not join");
    assert!(view.wait_for(NodeId(2), Offset(20), || true));
    assert_eq!(view.committed_end(Offset(50), 1), Some(Offset(20)), "nothing more without it");
    assert_eq!(view.next_isr(Offset(20), Offset(50), LAG, at(1), anybody), Some((isr(&[1, 2]), 5)));

    let mut view = leader(&[1]);
    view.fetched(process(2), Offset(0)..Offset(20), Offset(20), at(1));
    assert!(view.wait_for(NodeId(2), Offset(20), || true));
    assert_eq!(view.next_isr(Offset(20), Offset(50), LAG, at(1), |_, _| false), None);
    assert_eq!(view.committed_end(Offset(50), 1), Some(Offset(50)), "it is gone");
}

#[test]
fn who_is_gone_after_an_unanswered_question_is_not_waited_for_for_ever() {
    let mut view = leader(&[1]);
    view.fetched(process(2), Offset(0)..Offset(12), Offset(12), at(1));
    assert!(view.next_isr(Offset(12), Offset(12), LAG, at(1), anybody).is_some());
    view.unanswered();
    let again = view.next_isr(Offset(12), Offset(20), LAG, at(2), |_, _| false);
    assert_eq!(
        again,
        Some((isr(&[1]), 5)),
        "the same ISR: the answer says what became of the first question"
    );
    assert_eq!(view.committed_end(Offset(50), 1), Some(Offset(12)));
    view.decided();
    assert_eq!(view.committed_end(Offset(50), 1), Some(Offset(50)));
    assert_eq!(view.next_isr(Offset(50), Offset(50), LAG, at(2), |_, _| false), None);
}

#[test]
fn records_whose_flush_is_due_are_not_committed() {
    let log = |is_flush_due| LeaderLog { end: Offset(20), recovery_point: Offset(12), is_flush_due };
    let mut view = leader(&[1, 2]);
    view.fetched(process(2), Offset(0)..Offset(15), Offset(20), at(1));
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
