//! The Raft roles.

use std::collections::BTreeSet;

use model::{Instant, NodeId, Offset};

use crate::leader::Leader;

/// A node's role in its current epoch.
#[derive(Debug)]
pub(crate) enum Role {
    /// Not started yet.
    Idle,
    /// Knows no leader. A voter starts an election at `until`.
    Unattached { until: Instant },
    /// Requests pre-votes, which leave the epoch unchanged (KIP-996).
    Prospective(Ballot),
    /// Requests votes.
    Candidate(Ballot),
    /// Leads the epoch.
    Leader(Box<Leader>),
    /// Fetches from the epoch's leader.
    Follower(Follower),
    /// Has resigned. It notifies the other voters, and does not campaign before `until`.
    Resigned { until: Instant, successors: Vec<NodeId> },
}

/// The votes received so far, including this node's own.
#[derive(Clone, Debug)]
pub(crate) struct Ballot {
    pub granted: BTreeSet<NodeId>,
    pub refused: BTreeSet<NodeId>,
    pub until: Instant,
}

/// The state of the follower role.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Follower {
    pub leader: NodeId,
    /// When the fetch timeout expires.
    pub until: Instant,
    /// Whether the leader has responded in this epoch. If so, pre-votes are rejected.
    pub has_fetched: bool,
    /// Whether fetched records or a snapshot are still being written.
    pub is_busy: bool,
    /// The leader's high watermark.
    pub high_watermark: Offset,
    /// When this node next checks whether its entry in the voter set needs a change.
    pub check_entry_at: Instant,
}

impl Ballot {
    pub(crate) fn is_open(&self, voter: NodeId) -> bool {
        !self.granted.contains(&voter) && !self.refused.contains(&voter)
    }
}
