//! The persistent election state: the content of the `quorum-state` file.
//!
//! This module does no I/O. The driver must make the state durable before other nodes can see any effect of it
//! ([`crate::Persist`]).

use model::{LeaderEpoch, NodeId, Uuid};
use wire::QuorumStateData;
use wire::quorum_state_data::Voter;

use crate::VoterSet;

/// Identifies a replica of the metadata log. The node id names the node; the directory id shows whether it still has the
/// same disk (KIP-853). The zero directory id means unknown, as with static voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReplicaKey {
    /// `node.id`.
    pub id: NodeId,
    /// The id of its metadata log directory; `Uuid::ZERO` when not known.
    pub directory_id: Uuid,
}

impl ReplicaKey {
    /// Whether both keys can name the same replica: the same node, and the same directory if both are known.
    pub(crate) fn may_match(self, other: ReplicaKey) -> bool {
        let directories = [self.directory_id, other.directory_id];
        self.id == other.id && (directories[0] == directories[1] || directories.contains(&Uuid::ZERO))
    }
}

/// An epoch with its leader, or with the vote cast in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ElectionState {
    /// The latest epoch that this node has seen.
    pub epoch: LeaderEpoch,
    /// The leader of that epoch, once known.
    pub leader: Option<NodeId>,
    /// The candidate that this node voted for in that epoch.
    pub voted: Option<ReplicaKey>,
}

impl ElectionState {
    /// The state of a node that has never taken part in an election.
    pub const NONE: ElectionState = ElectionState { epoch: LeaderEpoch(0), leader: None, voted: None };

    /// Reads the content of `quorum-state`. Version 0 of the file has no directory ids.
    pub fn from_data(data: &QuorumStateData) -> ElectionState {
        let node = |id: i32| (id >= 0).then_some(NodeId(id));
        ElectionState {
            epoch: LeaderEpoch(data.leader_epoch.max(0)),
            leader: node(data.leader_id),
            voted: node(data.voted_id).map(|id| ReplicaKey { id, directory_id: data.voted_directory_id }),
        }
    }

    /// The content of `quorum-state` and the file's version: 1 under `kraft.version` 1. Version 0 lists the voters, as
    /// Kafka does for a static quorum.
    pub fn to_data(&self, voters: &VoterSet) -> (QuorumStateData, i16) {
        let id = |node: Option<NodeId>| node.unwrap_or(NodeId::NONE).0;
        let version = voters.kraft_version().min(1);
        let data = QuorumStateData {
            leader_id: id(self.leader),
            leader_epoch: self.epoch.0,
            voted_id: id(self.voted.map(|voted| voted.id)),
            voted_directory_id: match self.voted {
                Some(voted) if version >= 1 => voted.directory_id,
                _ => Uuid::ZERO,
            },
            current_voters: (version == 0)
                .then(|| voters.iter().map(|voter| Voter { voter_id: voter.key.id.0 }).collect()),
            ..QuorumStateData::default()
        };
        (data, version)
    }
}
