//! Which replica leads after all replicas with every committed record have crashed
//! (`docs/decisions/0013`).
//!
//! A crash may lose the unflushed end of a log, and the controller cannot know how much. Each of
//! those replicas still has a prefix of the same log, so if any has all committed records, the
//! longest does. With a shorter one as the leader, the others would truncate acknowledged records.

use model::{LeaderEpoch, NodeId, Offset};

/// The replica with the largest log end offset, and that offset; the earliest wins a tie, starting with `own`. Returns `None`
/// until all `others` have reported theirs, because any of them may hold the last committed records.
pub fn longest_log(
    own: (NodeId, Offset),
    others: impl IntoIterator<Item = (NodeId, Option<Offset>)>,
) -> Option<(NodeId, Offset)> {
    let mut longest = own;
    for (other, end) in others {
        let end = end?;
        mistakes::inject!(LastLeaderComparesNoLogs => continue);
        if end > longest.1 {
            longest = (other, end);
        }
    }
    Some(longest)
}

/// The end of a log whose replica has proven that it has lost nothing that it had flushed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProvenEnd {
    /// The leader epoch of the last record. It is compared first, because a replica that left the ISR before the others
    /// may have a longer tail of an earlier epoch, which was never committed.
    pub epoch: LeaderEpoch,
    /// The log end offset.
    pub offset: Offset,
}

/// With `ottla.durability=fsync`: the replica with the longest log, once a majority of the last
/// ISR, and at least two replicas, have a [`ProvenEnd`]. `own` is the replica that the controller
/// has chosen because it had every committed record, and `others` are the other members of that
/// ISR.
///
/// `own` alone would be enough if every disk honoured fsync. The majority makes up for one disk
/// that does not.
pub fn longest_proven_log(
    own: (NodeId, ProvenEnd),
    others: &[(NodeId, Option<ProvenEnd>)],
) -> Option<(NodeId, Offset)> {
    let proven = others.iter().filter_map(|(node, end)| Some((*node, (*end)?)));
    let proven = Vec::from_iter([own].into_iter().chain(proven));
    let isr_count = others.len() + 1;
    if proven.len() < 2 || 2 * proven.len() <= isr_count {
        return None;
    }

    let (leader, longest) =
        proven.iter().copied().reduce(|one, next| if next.1 > one.1 { next } else { one })?;
    // A replica that has lost its directory looks like one that never had a record, so an empty log
    // beside one with records is no evidence.
    let may_have_lost_all =
        longest.offset > Offset(0) && proven.iter().any(|(_, end)| end.offset == Offset(0));
    (!may_have_lost_all).then_some((leader, longest.offset))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first is node 1, which compares. Each end is an epoch and an offset.
    fn proven_leader(own: (i32, i64), others: &[Option<(i32, i64)>]) -> Option<i32> {
        let end = |(epoch, offset)| ProvenEnd { epoch: LeaderEpoch(epoch), offset: Offset(offset) };
        let others = Vec::from_iter((2..).map(NodeId).zip(others.iter().map(|other| other.map(end))));
        longest_proven_log((NodeId(1), end(own)), &others).map(|(node, _)| node.0)
    }

    #[test]
    fn proofs_count_from_a_majority_of_the_last_isr_and_at_least_two() {
        assert_eq!(proven_leader((0, 10), &[Some((0, 10)), None]), Some(1));
        assert_eq!(proven_leader((0, 10), &[None, None]), None);
        assert_eq!(proven_leader((0, 10), &[None]), None);
        assert_eq!(proven_leader((0, 10), &[]), None);
        assert_eq!(proven_leader((0, 10), &[Some((0, 10)), None, None]), None);
        assert_eq!(proven_leader((0, 10), &[Some((0, 10)), Some((0, 9)), None, None]), Some(1));
    }

    #[test]
    fn the_longest_proven_log_is_that_of_the_latest_epoch() {
        assert_eq!(proven_leader((3, 10), &[Some((3, 11)), None]), Some(2));
        assert_eq!(proven_leader((3, 10), &[Some((2, 50)), None]), Some(1));
        assert_eq!(proven_leader((-1, 0), &[Some((-1, 0)), None]), Some(1));
        assert_eq!(proven_leader((-1, 0), &[Some((0, 5)), None]), None);
    }

    fn leader(ends: [Option<i64>; 2]) -> Option<i32> {
        let others = [NodeId(2), NodeId(3)].into_iter().zip(ends.map(|end| end.map(Offset)));
        longest_log((NodeId(1), Offset(10)), others).map(|(node, _)| node.0)
    }

    #[test]
    fn the_longest_log_leads_once_every_replica_has_reported() {
        assert_eq!(leader([Some(11), Some(12)]), Some(3));
        assert_eq!(leader([Some(12), Some(12)]), Some(2));
        assert_eq!(leader([Some(10), Some(9)]), Some(1));
        assert_eq!(leader([Some(12), None]), None);
    }
}
