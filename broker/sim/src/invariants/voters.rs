//! Raft's invariants: a node's epoch never goes back, and it has one vote in each; a leader has the votes of a majority, and
//! all that was committed before; what it commits is on the disks of a majority; equal logs name equal voters.

use std::collections::BTreeMap;

use model::{LeaderEpoch, NodeId, Offset};
use quorum::{LogEnd, Quorum};
use storage::Log;

use crate::SimEnv;

/// What was seen of the metadata quorum.
#[derive(Default)]
pub(crate) struct Voters {
    nodes: BTreeMap<NodeId, Seen>,
    /// Whom each node has voted for.
    votes: BTreeMap<(NodeId, LeaderEpoch), NodeId>,
    /// How far each node has had the log of an epoch's leader on its disk.
    flushed: BTreeMap<(NodeId, LeaderEpoch), Offset>,
    /// How far the leader of each epoch has committed.
    committed: BTreeMap<LeaderEpoch, Offset>,
    /// Who votes by a log that ends so.
    named: BTreeMap<LogEnd, Vec<NodeId>>,
}

#[derive(Clone, Copy, Default, PartialEq)]
struct Seen {
    epoch: LeaderEpoch,
    leader: Option<NodeId>,
    voted: Option<NodeId>,
    log_end: LogEnd,
    committed: Option<Offset>,
    voters_count: usize,
}

impl Voters {
    pub(super) fn see_log(&mut self, node: NodeId, log: &Log<SimEnv>) {
        if let Some(epoch) = log.leader_epochs().latest() {
            let flushed = self.flushed.entry((node, epoch)).or_default();
            *flushed = log.recovery_point().max(*flushed);
        }
    }

    pub(super) fn see_quorum(&mut self, node: NodeId, quorum: &Quorum) {
        let epoch = quorum.election().epoch;
        let now = Seen {
            epoch,
            leader: quorum.leader(),
            voted: quorum.election().voted.map(|candidate| candidate.id),
            log_end: quorum.log_end(),
            committed: quorum.committed(),
            voters_count: quorum.voters().len(),
        };
        let before = self.nodes.insert(node, now).unwrap_or_default();
        if now == before {
            return;
        }
        assert!(epoch >= before.epoch, "forgotten epoch: {node} is in {epoch}, and was in {}", before.epoch);
        if let Some(candidate) = now.voted {
            let first = *self.votes.entry((node, epoch)).or_insert(candidate);
            assert!(first == candidate, "two votes: of {node} in epoch {epoch}, for {first} and {candidate}");
        }
        let voters: Vec<NodeId> = quorum.voters().iter().map(|voter| voter.key.id).collect();
        // An empty log names nobody.
        if now.log_end.offset > Offset(0) {
            let named = self.named.entry(now.log_end).or_insert_with(|| voters.clone());
            assert!(
                *named == voters,
                "other voters: {voters:?} for {node} at {:?}, not {named:?}",
                now.log_end
            );
        }
        let Some(leadership) = quorum.leadership() else { return };
        let are_most =
            |has: &dyn Fn(NodeId) -> bool| 2 * voters.iter().filter(|id| has(**id)).count() > voters.len();
        if (before.epoch, before.leader) != (epoch, now.leader) {
            let has_voted = |voter| voter == node || self.votes.get(&(voter, epoch)) == Some(&node);
            assert!(are_most(&has_voted), "too few votes: {node} leads {voters:?} in epoch {epoch}");
            let last =
                self.committed.range(..epoch).next_back().map(|(&epoch, &offset)| LogEnd { epoch, offset });
            assert!(
                Some(now.log_end) >= last,
                "lost: metadata to {last:?}, as {node} leads from {:?}",
                now.log_end
            );
        }
        if now.committed > before.committed.max(Some(leadership.epoch_start())) {
            let has_it = |voter| self.flushed.get(&(voter, epoch)).copied() >= now.committed;
            assert!(are_most(&has_it), "too few copies: {node} commits {:?} among {voters:?}", now.committed);
            self.committed.extend(now.committed.map(|end| (epoch, end)));
        }
    }

    /// Whether a majority is left without any one node, by all that nodes take for the voters.
    pub(crate) fn can_spare_one(&self) -> bool {
        self.nodes.values().all(|seen| seen.voters_count > 2)
    }

    /// Who leads in the newest epoch that has a leader.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.nodes
            .values()
            .filter_map(|seen| Some((seen.epoch, seen.leader?)))
            .max()
            .map(|(_, leader)| leader)
    }

    /// Whether all other nodes know of a leader that is not this one.
    pub(crate) fn do_without(&self, node: NodeId) -> bool {
        self.nodes.iter().all(|(id, seen)| *id == node || seen.leader.is_some_and(|leader| leader != node))
    }
}
