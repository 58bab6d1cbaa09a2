//! A node's role and position in the metadata quorum.

use model::{LeaderEpoch, NodeId, Offset};

/// A node's role in the metadata quorum, named as in Kafka's metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)] // the names are Kafka's
pub enum QuorumRole {
    Leader,
    Follower,
    /// Follows the leader but is not a voter.
    Observer,
    /// Has voted for itself, and knows no leader yet.
    Candidate,
    /// Has voted, and knows no leader yet.
    Voted,
    /// Knows no leader.
    Unattached,
}

impl QuorumRole {
    /// Kafka's name.
    pub fn name(self) -> &'static str {
        match self {
            QuorumRole::Leader => "leader",
            QuorumRole::Follower => "follower",
            QuorumRole::Observer => "observer",
            QuorumRole::Candidate => "candidate",
            QuorumRole::Voted => "voted",
            QuorumRole::Unattached => "unattached",
        }
    }
}

/// The metadata quorum as one node sees it.
#[derive(Clone, Copy, Debug)]
pub struct QuorumState {
    /// The node's role.
    pub role: QuorumRole,
    /// The leader, if known.
    pub leader: Option<NodeId>,
    /// The newest epoch.
    pub epoch: LeaderEpoch,
    /// The candidate that the node voted for in this epoch.
    pub voted: Option<NodeId>,
    /// The offset up to which metadata is known to be committed.
    pub high_watermark: Option<Offset>,
    /// The end of the node's metadata log.
    pub log_end: Offset,
}
