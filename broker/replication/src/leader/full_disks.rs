//! The ISR of a partition whose leader or followers are out of disk space
//! (`docs/decisions/0019-full-disks.md`).
//!
//! Full replicas leave the ISR if the others are enough to commit records. A full leader leaves
//! too, which hands the partition over to another replica.
//!
//! If the others are not enough, the leader stays, and full followers stay in the ISR or return to
//! it as far as `min.insync.replicas` needs them. With a smaller ISR the high watermark would stop,
//! and retention, which deletes only committed records, could not free any space. Those followers
//! also still get the log up to its last transaction marker, or no transaction could end.

use std::cmp::Reverse;
use std::time::Duration;

use model::{BrokerEpoch, Instant, NodeId, Offset};

use super::LeaderView;

/// How long a leader waits after a rejected handover. The controllers of Apache Kafka and of
/// earlier releases reject every one.
const REFUSED_HANDOVER_BACKOFF: Duration = Duration::from_secs(30);

/// What a leader knows about the disk space of a partition's replicas.
#[derive(Clone, Debug, Default)]
pub(super) struct FullDisks {
    /// The followers whose last fetch reported a full log directory.
    pub(super) followers: Vec<NodeId>,
    /// The time since which the leader's own log directory is full; `None` while it has free space.
    own_since: Option<Instant>,
    /// When a rejected handover may be requested again.
    retry_at: Option<Instant>,
    /// The topic's `min.insync.replicas`.
    isr_min: usize,
    /// The offset up to which the log must be committed for the last transaction marker.
    marker_end: Option<Offset>,
}

impl FullDisks {
    /// Whether no replica is known to be full.
    pub(super) fn is_empty(&self) -> bool {
        self.followers.is_empty() && self.own_since.is_none()
    }
}

impl LeaderView {
    /// Records whether a follower's fetch reported that its log directory is full.
    pub fn set_follower_full(&mut self, id: NodeId, is_full: bool) {
        self.full.followers.retain(|known| *known != id);
        self.full.followers.extend(is_full.then_some(id));
    }

    /// Records whether the leader's own log directory is full, for [`LeaderView::next_isr`].
    pub fn set_leader_full(&mut self, is_full: bool, isr_min: usize, now: Instant) {
        self.full.own_since = is_full.then(|| self.full.own_since.unwrap_or(now));
        self.full.isr_min = isr_min;
    }

    /// Whether so many in-sync followers are full that a new record could not be committed.
    pub fn lacks_space_in_isr(&self, isr_min: usize) -> bool {
        let with_space = self.assignment.isr.iter().filter(|id| !self.full.followers.contains(id));
        !self.full.followers.is_empty() && with_space.count() < isr_min.min(self.assignment.replicas.len())
    }

    /// Records that a transaction marker waits for the records before `end` to be committed.
    pub fn on_marker(&mut self, end: Offset) {
        self.full.marker_end = self.full.marker_end.max(Some(end));
    }

    /// The offset up to which a full follower gets records, if a marker cannot be committed without it.
    pub fn end_for_full_follower(&self, id: NodeId, is_leader_full: bool, isr_min: usize) -> Option<Offset> {
        let has_space = |id: &&NodeId| {
            if **id == self.own_id { !is_leader_full } else { !self.full.followers.contains(id) }
        };
        let with_space_count = self.assignment.isr.iter().filter(has_space).count();
        let are_others_enough = with_space_count >= isr_min.min(self.assignment.replicas.len());
        let is_awaited = self.assignment.isr.contains(&id) || self.pending_isr.contains(&id);
        self.full.marker_end.filter(|_| !are_others_enough && (is_awaited || !self.has_min_isr(isr_min)))
    }

    /// Records that the controller has rejected an ISR without this leader, and delays the next
    /// handover.
    pub fn on_handover_refused(&mut self, now: Instant) {
        self.full.retry_at = Some(now + REFUSED_HANDOVER_BACKOFF);
        self.on_isr_rejected();
    }

    /// Adjusts `isr`, which has the replicas that are in sync, to the full log directories.
    pub(super) fn apply_full_disks(
        &self,
        isr: &mut Vec<NodeId>,
        high_watermark: Offset,
        (lag_max, now): (Duration, Instant),
        may_join: impl Fn(NodeId, BrokerEpoch) -> bool,
    ) {
        if self.full.is_empty() {
            return;
        }

        let isr_min = self.full.isr_min.min(self.assignment.replicas.len()).max(1);
        let is_member = |id: &NodeId| self.assignment.isr.contains(id);
        let is_full = |id: &NodeId| self.full.followers.contains(id);
        isr.retain(|id| is_member(id) || !is_full(id));

        let others: Vec<NodeId> =
            isr.iter().copied().filter(|id| *id != self.own_id && !is_full(id)).collect();
        if others.len() + usize::from(self.full.own_since.is_none()) >= isr_min {
            isr.retain(|id| !is_full(id));
            if self.may_hand_over_to(&others, now) {
                *isr = others;
            }
            return;
        }

        // Too few replicas have free space, so full followers fill the ISR up to its minimum.
        // Current members are preferred, and then those with the longest logs.
        let needed = self.followers.iter().filter(|(id, follower)| {
            let may_return =
                self.has_caught_up_with(follower, high_watermark) && may_join(**id, follower.epoch);
            let is_alive = now.saturating_since(follower.fetched_at) <= lag_max;
            is_full(id) && !isr.contains(id) && is_alive && (is_member(id) || may_return)
        });
        let mut needed: Vec<_> = needed.collect();
        needed.sort_by_key(|(id, follower)| Reverse((is_member(id), follower.log_end)));
        let missing_count = isr_min.saturating_sub(isr.len());
        isr.extend(needed.into_iter().take(missing_count).map(|(id, _)| *id));
    }

    /// Whether this leader is full, and all `others` are in the ISR and have caught up since it
    /// became full. An earlier handover could lose records that were acknowledged with `acks=1` and
    /// that only this leader has.
    fn may_hand_over_to(&self, others: &[NodeId], now: Instant) -> bool {
        let Some(since) = self.full.own_since else { return false };
        let is_ready = |id: &NodeId| {
            self.assignment.isr.contains(id)
                && self.followers.get(id).is_some_and(|follower| follower.caught_up_at > since)
        };
        self.full.retry_at.is_none_or(|time| time <= now) && others.iter().all(is_ready)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Assignment;

    const END: Offset = Offset(10);

    fn at(seconds: u64) -> Instant {
        Instant::from_origin(Duration::from_secs(seconds))
    }

    /// Broker 1 leads three replicas, and these are full since second 1.
    fn view(isr: &[i32], full: &[i32]) -> LeaderView {
        let ids = |ids: &[i32]| ids.iter().copied().map(NodeId).collect();
        let assignment = Assignment { replicas: ids(&[1, 2, 3]), isr: ids(isr), partition_epoch: 0 };
        let mut view = LeaderView::new(NodeId(1), assignment, END, at(0));
        view.set_leader_full(full.contains(&1), 2, at(1));
        [2, 3].into_iter().for_each(|id| view.set_follower_full(NodeId(id), full.contains(&id)));
        view
    }

    /// The ISR that the leader requests after both followers have fetched from `offset`.
    fn next(view: &mut LeaderView, offset: Offset, seconds: u64) -> Option<Vec<i32>> {
        for id in [2, 3] {
            view.on_fetch((NodeId(id), BrokerEpoch(1)), Offset(0)..offset, END, at(seconds));
        }
        let (isr, _) = view.next_isr(offset, END, Duration::from_secs(30), at(seconds), |_, _| true)?;
        Some(isr.into_iter().map(|(id, _)| id.0).collect())
    }

    #[test]
    fn full_replicas_leave_only_if_the_others_can_commit() {
        for (isr, full, expected) in [
            (&[1, 2, 3][..], &[1][..], Some(vec![2, 3])),
            (&[1, 2, 3], &[3], Some(vec![1, 2])),
            (&[1, 2], &[3], None),
            (&[1, 2, 3], &[1, 2], None),
            (&[1, 2, 3], &[2, 3], None),
            (&[1, 2, 3], &[1, 2, 3], None),
            (&[1, 2], &[1], Some(vec![1, 2, 3])),
            (&[1, 2], &[2], Some(vec![1, 3])),
            (&[1], &[2, 3], Some(vec![1, 2])),
        ] {
            assert_eq!(next(&mut view(isr, full), END, 2), expected, "ISR {isr:?}, full {full:?}");
        }
    }

    #[test]
    fn a_full_follower_gets_records_only_if_a_marker_needs_it() {
        for (isr, full, is_needed) in [
            (&[1, 2, 3][..], &[1, 2, 3][..], true),
            (&[1, 2, 3], &[2, 3], true),
            (&[1, 2, 3], &[1, 3], true),
            (&[1], &[2, 3], true),
            (&[1, 2, 3], &[3], false),
            (&[1, 2], &[1, 2, 3], false),
        ] {
            let mut view = view(isr, full);
            assert_eq!(view.end_for_full_follower(NodeId(3), full.contains(&1), 2), None);
            view.on_marker(END);
            let end = view.end_for_full_follower(NodeId(3), full.contains(&1), 2);
            assert_eq!(end, is_needed.then_some(END), "ISR {isr:?}, full {full:?}");
        }
    }

    #[test]
    fn a_handover_waits_for_the_followers_and_backs_off_after_a_refusal() {
        let mut view = view(&[1, 2, 3], &[1]);
        assert_eq!(next(&mut view, Offset(9), 2), None);
        assert_eq!(next(&mut view, END, 3), Some(vec![2, 3]));
        view.on_handover_refused(at(3));
        assert_eq!(next(&mut view, END, 4), None);
        assert_eq!(next(&mut view, END, 33), Some(vec![2, 3]));
    }

    #[test]
    fn a_lagging_full_follower_stays_while_it_is_needed_but_counts_for_no_new_record() {
        let mut view = view(&[1, 2], &[2, 3]);
        assert_eq!(next(&mut view, Offset(5), 100), None);
        assert!(view.has_min_isr(2) && view.lacks_space_in_isr(2));
        view.set_follower_full(NodeId(2), /* is_full */ false);
        assert!(!view.lacks_space_in_isr(2));
    }
}
