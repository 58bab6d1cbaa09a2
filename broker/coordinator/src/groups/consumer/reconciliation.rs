//! Moves one member a step towards its target assignment.

use image::TopicsImage;

use crate::groups::consumer::group::ConsumerGroup;
use crate::groups::consumer::member::{CurrentAssignment, HeldPartitions, Member, MemberState};
use crate::protocol::partitions::{Partition, Partitions};

impl ConsumerGroup {
    /// The member's next assignment, if it differs from its current one. `owned` is what the member says that it consumes,
    /// or `None` if that has not changed.
    pub(crate) fn reconcile(
        &self,
        member: &Member,
        owned: Option<&Partitions>,
        is_resubscribed: bool,
        topics: &TopicsImage,
    ) -> Option<CurrentAssignment> {
        let current = &*member.current;
        let may_own_any = |held: &HeldPartitions| {
            !held.is_empty()
                && owned.is_none_or(|owned| held.keys().any(|partition| owned.contains(partition)))
        };
        let is_reconciled = current.state == MemberState::Stable && current.epoch == self.assignment_epoch;
        let is_revoking = may_own_any(&current.revoking);
        if (is_reconciled || is_revoking) && !is_resubscribed {
            return None;
        }

        let requested = self.requested(member, topics);
        let (mut assigned, mut revoking): (HeldPartitions, HeldPartitions) =
            current.assigned.clone().into_iter().partition(|(partition, _)| requested.contains(partition));
        if is_revoking {
            if revoking.is_empty() {
                return None;
            }
            revoking.extend(&current.revoking);
        }
        // The member can only have missed the last response, also if that left its epoch as it was.
        let previous_epoch = current.epoch;
        if may_own_any(&revoking) {
            let state = MemberState::UnrevokedPartitions;
            return Some(CurrentAssignment {
                epoch: current.epoch,
                previous_epoch,
                state,
                assigned,
                revoking,
            });
        }

        let epoch = self.assignment_epoch;
        for partition in requested.iter().filter(|partition| self.is_available_to(member, partition)) {
            assigned.entry(*partition).or_insert(epoch);
        }
        let is_complete = assigned.len() == requested.len();
        let next = CurrentAssignment {
            epoch,
            previous_epoch: current.previous_epoch,
            state: if is_complete { MemberState::Stable } else { MemberState::UnreleasedPartitions },
            assigned,
            revoking: HeldPartitions::new(),
        };
        (next != *current).then_some(CurrentAssignment { previous_epoch, ..next })
    }

    /// Whether the member still waits for a partition that another member holds.
    pub(crate) fn awaits_release(&self, member: &Member, topics: &TopicsImage) -> bool {
        self.requested(member, topics).iter().any(|partition| !self.is_available_to(member, partition))
    }

    fn is_available_to(&self, member: &Member, partition: &Partition) -> bool {
        mistakes::inject!(RevocationIsNotAwaited => return true);
        !self.is_held(partition) || member.current.held_since(partition).is_some()
    }

    /// The member's target, without topics that were deleted or unsubscribed since it was computed.
    fn requested(&self, member: &Member, topics: &TopicsImage) -> Partitions {
        let is_needed = |(topic_id, _): &&Partition| {
            let topic = topics.by_id.get(topic_id);
            topic.is_some_and(|topic| self.includes(&member.metadata.subscription, &topic.name))
        };
        self.target(&member.id)
            .into_iter()
            .flat_map(|target| target.iter())
            .filter(is_needed)
            .copied()
            .collect()
    }
}
