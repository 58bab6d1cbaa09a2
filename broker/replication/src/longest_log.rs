//! Which replica leads after all replicas with every committed record have crashed (`docs/decisions/0013`).

use model::{NodeId, Offset};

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

#[cfg(test)]
mod tests {
    use super::*;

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
