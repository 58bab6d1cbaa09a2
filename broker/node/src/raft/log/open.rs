//! Opens the metadata log: loads the newest snapshot and replays the records after it.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use env::Env;
use image::MetadataImage;
use model::{LeaderEpoch, NodeId, Offset, Uuid};
use parking_lot::Mutex;
use quorum::{
    ElectionState, LogEnd, Quorum, QuorumConfig, QuorumError, RecoveredState, ReplicaKey, RetentionPolicy,
    SnapshotPolicy, VoterEndpoint, VoterHistory, VoterSet,
};
use storage::{
    FileCache, FileError, LeaderEpochs, LogAccess, LogConfig, OpenError, OpenLog, ReadError, RepairError,
    StorageError, Unrecoverable, list_snapshots, read_quorum_state,
};
use tokio::sync::{Notify, mpsc, watch};

use super::identity::Identity;
use super::peers::Peers;
use super::replay::{Replayed, lacks_bootstrap};
use super::{Leader, MetadataLog, State};
use crate::config::ClusterConfig;
use crate::config::{ControllerAddress, PeerDomain};
use crate::raft::commit_queue::CommitQueue;

/// The capacity of the quorum task's channel. Each node has one request in flight at a time.
const INPUT_COUNT_MAX: usize = 64;

/// Why the metadata log cannot be opened or written.
#[derive(Debug, thiserror::Error)]
pub enum MetadataLogError {
    /// A file could not be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// The log could not be opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// The log could not be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// Flushed records are corrupt.
    #[error(
        "the metadata log in {} is corrupt ({reason}). If other controllers have a leader, delete the file flushed-offset \
         there and start this node again: it truncates its log and fetches the rest. On the only controller that loses all \
         later metadata; see docs/operations/repair-corrupt-records.md",
        dir.display()
    )]
    Corrupt {
        /// The directory of the log.
        dir: PathBuf,
        /// Which offsets, and what is wrong with them.
        reason: String,
    },
    /// A record cannot be decoded.
    #[error("cannot decode the metadata record at offset {offset}: {reason}")]
    Record {
        /// The record's offset, or the end offset of its snapshot.
        offset: Offset,
        /// What is wrong with it.
        reason: String,
    },
    /// The quorum's only voter has this node's ID but another directory ID.
    #[error("the quorum's only voter is node {}, but its directory ID is not this node's ({})", .0.id, .0.directory_id)]
    NotAVoter(ReplicaKey),
    /// This node is a voter but lacks the controller role.
    #[error(
        "node {0} is a voter of the quorum but lacks the controller role; remove it from the voters first"
    )]
    NotAController(NodeId),
    /// This node cannot take part in the quorum.
    #[error(transparent)]
    Quorum(#[from] QuorumError),
    /// A record could not be written.
    #[error("failed to append to the metadata log: {0}")]
    Append(#[from] storage::AppendError),
    /// The log could not be flushed or truncated.
    #[error(transparent)]
    Log(#[from] storage::LogError),
}

impl MetadataLogError {
    /// The failed disk operation, if that is the cause.
    pub fn storage_error(&self) -> Option<&storage::StorageError> {
        match self {
            Self::File(FileError::Storage(error))
            | Self::Open(OpenError::Storage(error))
            | Self::Read(ReadError::Storage(error))
            | Self::Append(storage::AppendError::Storage(error))
            | Self::Log(storage::LogError::Storage(error)) => Some(error),
            _ => None,
        }
    }
}

impl From<StorageError> for MetadataLogError {
    fn from(error: StorageError) -> Self {
        MetadataLogError::File(error.into())
    }
}

/// How to open the metadata log.
pub(crate) struct OpenMetadataLog<E: Env> {
    pub(crate) env: E,
    pub(crate) dir: PathBuf,
    pub(crate) files: Arc<FileCache<E>>,
    pub(crate) config: LogConfig,
    pub(crate) node_id: NodeId,
    pub(crate) directory_id: Uuid,
    pub(crate) cluster_id: String,
    /// This node's controller endpoints; empty without the controller role.
    pub(crate) endpoints: Vec<VoterEndpoint>,
    /// `controller.quorum.voters`, when the directory was formatted for static voters.
    pub(crate) static_voters: BTreeMap<NodeId, ControllerAddress>,
    /// `controller.quorum.bootstrap.servers`.
    pub(crate) bootstrap_controllers: Vec<ControllerAddress>,
    pub(crate) cluster: ClusterConfig,
    pub(crate) peer_domain: PeerDomain,
    /// How to log in to other controllers.
    pub(crate) login: Option<client::Sasl>,
    pub(crate) snapshot: SnapshotPolicy,
    pub(crate) retention: RetentionPolicy,
}

impl<E: Env> OpenMetadataLog<E> {
    /// Opens the log; [`MetadataLog::run`] then takes part in the quorum. `check` sees the image before anything is
    /// written, and may refuse it. It also gets the [changes that precede the bootstrap](Replayed::changes_before_bootstrap).
    pub(crate) async fn open<X: From<MetadataLogError>>(
        self,
        check: impl FnOnce(&MetadataImage, &[wire::MetadataRecord]) -> Result<(), X>,
    ) -> Result<Arc<MetadataLog<E>>, X> {
        let (log, base, replayed) = self.replay().await?;
        check(&replayed.image, &replayed.changes_before_bootstrap)?;
        self.join(log, base, replayed).await.map_err(X::from)
    }

    /// Returns the log, the newest snapshot (which is known to be committed), and the state after all records.
    async fn replay(
        &self,
    ) -> Result<(storage::Log<E>, (Option<storage::SnapshotId>, MetadataImage), Replayed), MetadataLogError>
    {
        let snapshot = list_snapshots(&self.env, &self.dir).await?.last().copied();
        let mut replayed = match snapshot {
            Some(id) => Replayed::snapshot(&self.env, &self.dir, id).await?,
            None => Replayed::empty(),
        };
        let base = (snapshot, replayed.image.clone());
        let start = snapshot.map_or(Offset(0), |id| id.end_offset);
        let log = OpenLog {
            env: self.env.clone(),
            files: Arc::clone(&self.files),
            dir: self.dir.clone(),
            config: Arc::new(self.config.clone()),
            // Kafka stores no recovery point for the metadata log, so all of it is recovered.
            is_clean: false,
            recovery_point: Offset(0),
            log_start_offset: Offset(0),
            high_watermark: Offset(0),
            first_dirty_offset: Offset(0),
        };

        let log = Mutex::new(log.open().await?);
        storage::create(&log).await?;
        self.repair(&log).await?;

        let (end, last_epoch) = log.with(|log| (log.log_end_offset(), log.leader_epochs().latest()));
        if snapshot.is_some_and(|id| replaces(id, end, last_epoch)) {
            storage::truncate_fully_and_start_at(&log, start, || true).await.map_err(ReadError::from)?;
        }

        let end = log.lock().log_end_offset();
        mistakes::inject!(RecordBehindTheSnapshotIsSkipped => let start = start.plus(1));
        replayed.read_log(&self.dir, &log, start, end).await?;
        replayed.has_unlogged_bootstrap = start > Offset(0) && lacks_bootstrap(&self.dir, &log).await;
        Ok((log.into_inner(), base, replayed))
    }

    /// Restores the corrupt batch headers that recovery found. Other corruption prevents the start: a voter that truncated
    /// flushed records could help to elect a leader that lacks committed ones.
    async fn repair(&self, log: &Mutex<storage::Log<E>>) -> Result<(), MetadataLogError> {
        for segment in log.with(|log| log.corrupt_segments().clone()) {
            let no_copy = |_| std::future::ready(Err("they cannot be restored locally".to_owned()));
            match storage::repair_segment(log, segment, Unrecoverable::Keep, no_copy).await {
                Ok(_) => {}
                Err(RepairError::Log(error)) => return Err(error.into()),
                Err(error) => {
                    return Err(MetadataLogError::Corrupt {
                        dir: self.dir.clone(),
                        reason: error.to_string(),
                    });
                }
            }
        }
        Ok(())
    }

    async fn join(
        self,
        log: storage::Log<E>,
        (snapshot, base): (Option<storage::SnapshotId>, MetadataImage),
        replayed: Replayed,
    ) -> Result<Arc<MetadataLog<E>>, MetadataLogError> {
        let start = log.log_start_offset();
        let end = log.log_end_offset();
        let snapshot = snapshot.map(|id| quorum::SnapshotId { end_offset: id.end_offset, epoch: id.epoch });
        let (log_start, log_epochs) = epochs_from(start, log.leader_epochs().clone(), snapshot);
        let is_bootstrap = replayed.voters.is_some() && !replayed.voters_are_recorded;
        let voters = replayed
            .voters
            .unwrap_or_else(|| VoterHistory::new(VoterSet::from_static(self.static_voters.keys().copied())));
        let replica = ReplicaKey { id: self.node_id, directory_id: self.directory_id };
        let is_voter = voters.current().contains(replica);
        if is_voter && self.endpoints.is_empty() {
            return Err(MetadataLogError::NotAController(self.node_id));
        }

        let is_only_node =
            !voters.current().is_empty() && voters.current().iter().all(|voter| voter.key.id == self.node_id);
        if !is_voter && is_only_node {
            return Err(MetadataLogError::NotAVoter(replica));
        }

        // Bootstrap servers get negative IDs, as in Kafka.
        let servers: BTreeMap<NodeId, ControllerAddress> =
            (2..).map(|number| NodeId(-number)).zip(self.bootstrap_controllers).collect();
        let election = read_quorum_state(&self.env, &self.dir).await?;
        let boot = RecoveredState {
            election: election.map(|(state, _)| ElectionState::from_data(&state)),
            voters,
            voters_are_bootstrap: is_bootstrap,
            log_start,
            log_epochs,
            log_end: end,
            snapshot,
            bytes_since_snapshot: log.size_bytes(),
            seed: self.env.random_u64(),
        };

        let config = QuorumConfig {
            replica,
            endpoints: self.endpoints,
            auto_join: self.cluster.joins_quorum,
            bootstrap_servers: servers.keys().copied().collect(),
            timeouts: self.cluster.quorum_timeouts,
            snapshot: self.snapshot,
        };

        let quorum = Quorum::open(config, boot, self.env.now())?;
        let mut pending = CommitQueue::default();
        // The quorum determines later how much of the log is committed.
        pending.push(end, replayed.image.clone());

        let base_end = snapshot.map_or(Offset(0), |id| id.end_offset);
        let state = State {
            log,
            quorum,
            leadership: None,
            is_append_blocked: false,
            is_active: false,
            activation_end: Offset(0),
            appended: None,
            speculative: replayed.image,
            snapshot_due_at: replayed.snapshot_due_at,
            pending,
            committed: (base_end, Arc::new(base)),
            last_append_time: replayed.last_append_time,
            failure: None,
        };

        let (inputs, receiver) = mpsc::channel(INPUT_COUNT_MAX);
        Ok(Arc::new(MetadataLog {
            peers: Peers::new(
                self.env.clone(),
                Identity {
                    cluster_id: self.cluster_id.clone(),
                    replica,
                    request_timeout: self.cluster.quorum_request_timeout,
                },
                self.static_voters.into_iter().chain(servers).collect(),
                self.peer_domain,
                self.login,
            ),
            env: self.env,
            dir: self.dir,
            cluster_id: self.cluster_id,
            retention: self.retention,
            has_unlogged_bootstrap: replayed.has_unlogged_bootstrap,
            state: crate::context::StallLock::new(state),
            inputs,
            receiver: tokio::sync::Mutex::new(receiver),
            fetching: tokio::sync::Mutex::default(),
            work: Notify::new(),
            committed: watch::Sender::new(Offset(0)),
            publication: super::Publication::default(),
            log_end: watch::Sender::new(end),
            leader: watch::Sender::new(Leader::default()),
            has_leader: watch::Sender::new(false),
            led: watch::Sender::new(None),
            stopped: watch::Sender::new(false),
        }))
    }
}

/// Whether a fetched snapshot supersedes this log, because the node stopped before it truncated the log.
fn replaces(snapshot: storage::SnapshotId, end: Offset, last_epoch: Option<LeaderEpoch>) -> bool {
    let differs = |epoch| epoch < snapshot.epoch || epoch > snapshot.epoch && end == snapshot.end_offset;
    end < snapshot.end_offset || last_epoch.is_some_and(differs)
}

/// The log start and the epochs from there on. The checkpoint file may still list epochs of deleted segments.
fn epochs_from(
    start: Offset,
    mut epochs: LeaderEpochs,
    snapshot: Option<quorum::SnapshotId>,
) -> (LogEnd, Vec<(LeaderEpoch, Offset)>) {
    epochs.truncate_from_start(start);
    // The epoch before the log start is that of the newest snapshot if it ends there, and otherwise the log's first.
    let epoch = match snapshot.filter(|id| id.end_offset == start) {
        Some(id) => id.epoch,
        None if start == Offset(0) => LeaderEpoch(0),
        None => epochs.entries().first().map_or(LeaderEpoch(0), |(epoch, _)| *epoch),
    };
    (LogEnd { epoch, offset: start }, epochs.entries().to_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_that_ends_with_the_snapshot_in_another_epoch_is_replaced() {
        let snapshot = storage::SnapshotId { end_offset: Offset(50), epoch: LeaderEpoch(3) };
        let ends = [(49, 3), (50, 2), (60, 2), (50, 4), (50, 3), (60, 3), (60, 4)];
        let replaced = ends.map(|(end, epoch)| replaces(snapshot, Offset(end), Some(LeaderEpoch(epoch))));
        assert_eq!(replaced, [true, true, true, true, false, false, false]);
    }

    /// Otherwise a leader reports that epoch 2 ends at 146, and a follower keeps diverging records of that epoch.
    #[test]
    fn an_epoch_that_ended_before_the_log_does_not_end_at_its_start() {
        let epochs = LeaderEpochs::from_file(b"0\n3\n2 116\n3 133\n4 165\n").unwrap();
        let snapshot = quorum::SnapshotId { end_offset: Offset(165), epoch: LeaderEpoch(3) };
        let (start, epochs) = epochs_from(Offset(146), epochs, Some(snapshot));
        assert_eq!(start, LogEnd { epoch: LeaderEpoch(3), offset: Offset(146) });
        assert_eq!(epochs, [(LeaderEpoch(3), Offset(146)), (LeaderEpoch(4), Offset(165))]);
    }
}
