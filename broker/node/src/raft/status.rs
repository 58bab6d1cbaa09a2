//! A node's role and position in the metadata quorum.

use model::{LeaderEpoch, NodeId, Offset};

/// What a node is in the metadata quorum, by the names that Kafka's metrics have for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)] // the names are Kafka's
pub enum QuorumRole {
    Leader,
    Follower,
    /// Follows without a vote.
    Observer,
    /// Asks for votes, or would if it were elected.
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
pub struct QuorumPlace {
    /// What the node is in it.
    pub role: QuorumRole,
    /// Who leads it, if that is known.
    pub leader: Option<NodeId>,
    /// The newest epoch.
    pub epoch: LeaderEpoch,
    /// Whom the node voted for in it.
    pub voted: Option<NodeId>,
    /// The offset up to which metadata is known to be committed.
    pub high_watermark: Option<Offset>,
    /// The end of the node's metadata log.
    pub log_end: Offset,
}
