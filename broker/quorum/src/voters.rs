//! The voter set: the replicas that elect the leader and commit records, and the `kraft.version` that determines where
//! the set is stored.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use model::{NodeId, Offset, Uuid};
use wire::VotersRecord;
use wire::voters_record::{Endpoint, KRaftVersionFeature, Voter as VoterRecord};

use crate::{QuorumError, ReplicaKey};

/// The highest supported `kraft.version`: 0 takes the voters from the configuration, 1 stores them in the log (KIP-853).
pub const KRAFT_VERSION_MAX: i16 = 1;

/// The first `kraft.version` under which voters can be changed.
pub(crate) const KRAFT_VERSION_DYNAMIC: i16 = 1;

/// Where a voter listens for other controllers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterEndpoint {
    /// Listener name, in upper case.
    pub listener: String,
    /// Host name or address.
    pub host: String,
    /// Port.
    pub port: u16,
}

/// One voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voter {
    /// Its node and directory; the directory is `Uuid::ZERO` under `kraft.version` 0.
    pub key: ReplicaKey,
    /// Its controller listeners; may be empty under `kraft.version` 0.
    pub endpoints: Vec<VoterEndpoint>,
    /// The levels of `kraft.version` that it supports.
    pub kraft_versions: RangeInclusive<i16>,
}

impl Voter {
    /// A voter that runs this version.
    pub fn new(key: ReplicaKey, endpoints: Vec<VoterEndpoint>) -> Voter {
        Voter { key, endpoints, kraft_versions: 0..=KRAFT_VERSION_MAX }
    }

    /// Whether both entries are equal, ignoring the order of endpoints, which Apache Kafka does not preserve.
    pub(crate) fn is_equivalent(&self, other: &Voter) -> bool {
        let has_all = self.endpoints.iter().all(|endpoint| other.endpoints.contains(endpoint));
        (self.key, self.endpoints.len(), &self.kraft_versions)
            == (other.key, other.endpoints.len(), &other.kraft_versions)
            && has_all
    }
}

/// The voters by node id, and the `kraft.version`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterSet {
    kraft_version: i16,
    voters: BTreeMap<NodeId, Voter>,
}

impl VoterSet {
    /// Voters that come from `controller.quorum.voters` (`kraft.version` 0): ids only.
    pub fn from_static(ids: impl IntoIterator<Item = NodeId>) -> VoterSet {
        let voter = |id| (id, Voter::new(ReplicaKey { id, directory_id: Uuid::ZERO }, Vec::new()));
        VoterSet { kraft_version: 0, voters: ids.into_iter().map(voter).collect() }
    }

    /// Voters as the log or a snapshot holds them (`kraft.version` 1).
    ///
    /// # Errors
    /// `DuplicateVoter` when two entries have the same node id.
    pub fn from_voters(voters: impl IntoIterator<Item = Voter>) -> Result<VoterSet, QuorumError> {
        let mut set = VoterSet { kraft_version: 1, voters: BTreeMap::new() };
        for voter in voters {
            let id = voter.key.id;
            if set.voters.insert(id, voter).is_some() {
                return Err(QuorumError::DuplicateVoter(id));
            }
        }
        Ok(set)
    }

    /// Voters of a `KRaftVoters` control record.
    ///
    /// # Errors
    /// `DuplicateVoter`, `NoVoters`.
    pub fn from_record(record: &VotersRecord) -> Result<VoterSet, QuorumError> {
        if record.voters.is_empty() {
            return Err(QuorumError::NoVoters);
        }
        VoterSet::from_voters(record.voters.iter().map(|voter| {
            let levels = &voter.k_raft_version_feature;
            let endpoints = voter.endpoints.iter().map(|endpoint| VoterEndpoint {
                listener: endpoint.name.clone(),
                host: endpoint.host.clone(),
                port: endpoint.port,
            });
            Voter {
                key: ReplicaKey { id: NodeId(voter.voter_id), directory_id: voter.voter_directory_id },
                endpoints: endpoints.collect(),
                kraft_versions: levels.min_supported_version..=levels.max_supported_version,
            }
        }))
    }

    /// The control record that stores this set in the log under `kraft.version` 1.
    pub fn to_record(&self) -> VotersRecord {
        let voters = self.voters.values().map(|voter| VoterRecord {
            voter_id: voter.key.id.0,
            voter_directory_id: voter.key.directory_id,
            endpoints: voter
                .endpoints
                .iter()
                .map(|endpoint| Endpoint {
                    name: endpoint.listener.clone(),
                    host: endpoint.host.clone(),
                    port: endpoint.port,
                })
                .collect(),
            k_raft_version_feature: KRaftVersionFeature {
                min_supported_version: *voter.kraft_versions.start(),
                max_supported_version: *voter.kraft_versions.end(),
            },
        });
        VotersRecord { version: 0, voters: voters.collect() }
    }

    /// The level of `kraft.version`.
    pub fn kraft_version(&self) -> i16 {
        self.kraft_version
    }

    /// The voter with this node id.
    pub fn get(&self, id: NodeId) -> Option<&Voter> {
        self.voters.get(&id)
    }

    /// This set with `voter` added, replacing any voter with the same node id.
    pub(crate) fn with(&self, voter: Voter) -> VoterSet {
        let mut set = self.clone();
        set.voters.insert(voter.key.id, voter);
        set
    }

    /// This set without a node.
    pub(crate) fn without(&self, id: NodeId) -> VoterSet {
        let mut set = self.clone();
        set.voters.remove(&id);
        set
    }

    /// The voters, ordered by node id.
    pub fn iter(&self) -> impl Iterator<Item = &Voter> {
        self.voters.values()
    }

    /// How many voters there are.
    pub fn len(&self) -> usize {
        self.voters.len()
    }

    /// How many voters are a majority.
    pub fn majority(&self) -> usize {
        self.voters.len() / 2 + 1
    }

    /// Whether the set is empty, which no working quorum is.
    pub fn is_empty(&self) -> bool {
        self.voters.is_empty()
    }

    /// Whether `replica` is a voter: the node id matches, and so does the directory id if the set has one.
    pub fn contains(&self, replica: ReplicaKey) -> bool {
        self.key_of(replica).is_some()
    }

    /// The key under which a replica is a voter, if it is one.
    pub(crate) fn key_of(&self, replica: ReplicaKey) -> Option<ReplicaKey> {
        let key = self.voters.get(&replica.id)?.key;
        [Uuid::ZERO, replica.directory_id].contains(&key.directory_id).then_some(key)
    }
}

/// The voter sets in the log. A set takes effect as soon as its record is appended, and is reverted if the record is
/// truncated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterHistory {
    first: VoterSet,
    /// Each later set and the offset of its record.
    later: Vec<(Offset, VoterSet)>,
}

impl VoterHistory {
    /// The voters before any record of the log.
    pub fn new(first: VoterSet) -> Self {
        Self { first, later: Vec::new() }
    }

    /// The voter set in effect.
    pub fn current(&self) -> &VoterSet {
        self.later.last().map_or(&self.first, |(_, set)| set)
    }

    /// The latest committed voter set.
    pub(crate) fn committed(&self) -> &VoterSet {
        &self.first
    }

    /// Whether there is an uncommitted voter set.
    pub(crate) fn is_changing(&self) -> bool {
        !self.later.is_empty()
    }

    /// The voter set that applies again if the latest is truncated. It is committed even if this node does not know that
    /// yet, because only one change is in progress at a time.
    pub(crate) fn previous(&self) -> Option<&VoterSet> {
        let (_, earlier) = self.later.split_last()?;
        Some(earlier.last().map_or(&self.first, |(_, set)| set))
    }

    /// Records a voter set appended at `offset`.
    pub fn push(&mut self, offset: Offset, set: VoterSet) {
        self.later.push((offset, set));
    }

    /// Drops the sets at or after `end`, when the log is truncated.
    pub(crate) fn truncate(&mut self, end: Offset) {
        self.later.retain(|(offset, _)| *offset < end);
    }

    /// Marks everything before `committed` as committed and drops older sets. Returns whether a new set was committed.
    pub(crate) fn commit(&mut self, committed: Offset) -> bool {
        let settled = self.later.partition_point(|(offset, _)| *offset < committed);
        if let Some((_, set)) = self.later.drain(..settled).next_back() {
            self.first = set;
        }
        settled > 0
    }
}
