//! Raft's invariants: a node's epoch never decreases, and it votes once per epoch; a leader has the votes of a majority
//! and all committed records; it commits only what a majority has on disk; equal logs have equal voter sets.

use std::collections::BTreeMap;

use model::{LeaderEpoch, NodeId, Offset};
use quorum::{LogEnd, Quorum};
use sim_world::SimEnv;
use storage::Log;

/// The observed state of the metadata quorum.
#[derive(Default)]
pub(crate) struct Voters {
    nodes: BTreeMap<NodeId, NodeState>,
    /// Each node's vote in each epoch.
    votes: BTreeMap<(NodeId, LeaderEpoch), NodeId>,
    /// The highest offset that each node has flushed of each epoch's log.
    flushed: BTreeMap<(NodeId, LeaderEpoch), Offset>,
    /// The highest offset that the leader of each epoch has committed.
    committed: BTreeMap<LeaderEpoch, Offset>,
    /// The voter set at each log end.
    voter_sets: BTreeMap<LogEnd, Vec<NodeId>>,
}

#[derive(Clone, Copy, Default, PartialEq)]
struct NodeState {
    epoch: LeaderEpoch,
    leader: Option<NodeId>,
    voted: Option<NodeId>,
    log_end: LogEnd,
    committed: Option<Offset>,
    voters_count: usize,
}

impl Voters {
    pub(super) fn check_log(&mut self, node: NodeId, log: &Log<SimEnv>) {
        if let Some(epoch) = log.leader_epochs().latest() {
            let flushed = self.flushed.entry((node, epoch)).or_default();
            *flushed = log.recovery_point().max(*flushed);
        }
    }

    pub(super) fn check_quorum(&mut self, node: NodeId, quorum: &Quorum) {
        let epoch = quorum.election().epoch;
        let now = NodeState {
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

        assert!(
            epoch >= before.epoch,
            "forgotten epoch: node {node} is in epoch {epoch}, but was in epoch {}",
            before.epoch
        );

        if let Some(candidate) = now.voted {
            let first = *self.votes.entry((node, epoch)).or_insert(candidate);
            assert!(
                first == candidate,
                "two votes: node {node} voted for {first} and {candidate} in epoch {epoch}"
            );
        }

        let voters: Vec<NodeId> = quorum.voters().iter().map(|voter| voter.key.id).collect();
        // An empty log defines no voter set.
        if now.log_end.offset > Offset(0) {
            let voter_sets = self.voter_sets.entry(now.log_end).or_insert_with(|| voters.clone());
            assert!(
                *voter_sets == voters,
                "voter sets differ: node {node} has {voters:?} at {:?}, but {voter_sets:?} was seen there before",
                now.log_end
            );
        }

        let Some(leadership) = quorum.leadership() else { return };
        let is_majority =
            |has: &dyn Fn(NodeId) -> bool| 2 * voters.iter().filter(|id| has(**id)).count() > voters.len();
        if (before.epoch, before.leader) != (epoch, now.leader) {
            let has_voted = |voter| voter == node || self.votes.get(&(voter, epoch)) == Some(&node);
            assert!(
                is_majority(&has_voted),
                "too few votes: node {node} leads voters {voters:?} in epoch {epoch}"
            );

            let last =
                self.committed.range(..epoch).next_back().map(|(&epoch, &offset)| LogEnd { epoch, offset });
            assert!(
                Some(now.log_end) >= last,
                "lost: metadata was committed up to {last:?}, but the log of new leader {node} ends at {:?}",
                now.log_end
            );
        }

        if now.committed > before.committed.max(Some(leadership.epoch_start())) {
            let has_flushed = |voter| self.flushed.get(&(voter, epoch)).copied() >= now.committed;
            assert!(
                is_majority(&has_flushed),
                "too few copies: node {node} committed {:?} before a majority of {voters:?} flushed it",
                now.committed
            );
            self.committed.extend(now.committed.map(|end| (epoch, end)));
        }
    }

    /// Whether a majority remains if any one voter fails, in every node's voter set.
    pub(crate) fn tolerates_one_failure(&self) -> bool {
        self.nodes.values().all(|state| state.voters_count > 2)
    }

    /// The leader of the newest epoch that has one.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.nodes
            .values()
            .filter_map(|state| Some((state.epoch, state.leader?)))
            .max()
            .map(|(_, leader)| leader)
    }

    /// Whether all other nodes know a leader other than `node`.
    pub(crate) fn has_failed_over_from(&self, node: NodeId) -> bool {
        self.nodes.iter().all(|(id, state)| *id == node || state.leader.is_some_and(|leader| leader != node))
    }
}
