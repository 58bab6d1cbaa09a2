//! The metadata log: `__cluster_metadata-0`, the Raft quorum that replicates it, and the image built from it.
//!
//! The quorum state machine decides what happens to the log, and one task, [`run`](MetadataLog::run), carries it out. It
//! feeds events to the quorum, persists elections, appends and truncates, sends requests to other nodes, and wakes those who
//! wait for a commit, which another task [publishes](publication). An append by the leader changes the speculative image
//! at once, and the task flushes it. The log is always flushed before it is committed.
//! A disk failure here stops the node.

mod discovery;
mod identity;
mod messages;
mod open;
mod peers;
mod publication;
mod replay;
mod run;
mod snapshots;
mod waiting;

use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use env::Env;
use image::MetadataImage;
use model::{LeaderEpoch, NodeId, Offset, TimestampMs};
use quorum::{Leadership, Quorum, QuorumDescription, RetentionPolicy, VoterSet};
use records::BatchBuilder;
use storage::{AppendError, LeaderEpochs, Log, LogAccess, Pages};
use tokio::sync::{Notify, mpsc, watch};
use wire::MetadataRecord;

use super::status::{QuorumRole, QuorumState};
use crate::context::StallLock;
use crate::raft::commit_queue::CommitQueue;
use peers::Peers;
use publication::Publication;
use run::QuorumInput;

pub(crate) use messages::METADATA_TOPIC;
pub use open::MetadataLogError;
pub(crate) use open::OpenMetadataLog;
pub(crate) use peers::ConnectionKind;
pub(crate) use publication::Applying;
pub(crate) use replay::read_parts;

/// The maximum records per batch and therefore, as in Kafka, per atomic decision.
const BATCH_RECORD_COUNT_MAX: usize = 10_000;

/// Records with the version that each is written in.
pub(crate) type Records = Vec<(MetadataRecord, i16)>;

/// This node's replica of the metadata log, and its state in the quorum.
pub(crate) struct MetadataLog<E: Env> {
    env: E,
    dir: PathBuf,
    cluster_id: String,
    retention: RetentionPolicy,
    /// Whether this node has feature levels and users from a snapshot that the log itself lacks.
    pub(super) has_unlogged_bootstrap: bool,
    peers: Peers<E>,
    state: StallLock<E, State<E>>,
    /// Sends messages to the task that drives the quorum.
    inputs: mpsc::Sender<QuorumInput>,
    /// Locked by that task while it runs.
    receiver: tokio::sync::Mutex<mpsc::Receiver<QuorumInput>>,
    /// Ensures that only one snapshot is fetched at a time.
    fetching: tokio::sync::Mutex<()>,
    /// Wakes that task when something was appended.
    work: Notify,
    committed: watch::Sender<Offset>,
    publication: Publication,
    /// The log end offset after the quorum's last step.
    log_end: watch::Sender<Offset>,
    leader: watch::Sender<Leader>,
    /// See [`Quorum::has_working_leader`].
    has_leader: watch::Sender<bool>,
    /// The epoch that this node leads, ready for its first decision.
    led: watch::Sender<Option<LeaderEpoch>>,
    stopped: watch::Sender<bool>,
}

/// The quorum's leader, as far as this node knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Leader {
    pub(crate) epoch: LeaderEpoch,
    pub(crate) node: Option<NodeId>,
}

/// The position of a decision in the log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Recorded {
    epoch: LeaderEpoch,
    end: Offset,
}

/// What one decision has done to the metadata. It may not be committed yet.
pub(crate) struct MetadataChange {
    pub(crate) before: MetadataImage,
    pub(crate) after: MetadataImage,
    /// The offset of its first record; `None` if it has none.
    pub(crate) first_offset: Option<Offset>,
}

/// A summary of batches that this node appended as the leader.
struct Appended {
    epoch: LeaderEpoch,
    size_bytes: u64,
    /// The sets of voters in them.
    voters: Vec<(Offset, VoterSet)>,
}

struct State<E: Env> {
    log: Log<E>,
    quorum: Quorum,
    /// The right to append, until the quorum revokes it.
    leadership: Option<Leadership>,
    /// Whether the activation records are written. No other decision is made before.
    is_active: bool,
    /// The end of the last activation's records.
    activation_end: Offset,
    /// Appends that have not been reported to the quorum yet.
    appended: Option<Appended>,
    /// The image including uncommitted records.
    speculative: MetadataImage,
    /// Images that wait for their commit.
    pending: CommitQueue<MetadataImage>,
    /// The end offset and the image of the last commit.
    committed: (Offset, Arc<MetadataImage>),
    /// The timestamp of the newest record, for snapshot headers. A snapshot may end slightly earlier.
    last_append_time: TimestampMs,
    /// The end of a record that [needs a snapshot](replay::needs_snapshot) once it is committed.
    snapshot_due_at: Option<Offset>,
    failure: Option<MetadataLogError>,
    /// Whether an append has failed for lack of disk space or file descriptors since the last report to the quorum.
    is_append_blocked: bool,
}

impl<E: Env> LogAccess<E> for MetadataLog<E> {
    fn with<R>(&self, operation: impl FnOnce(&mut Log<E>) -> R) -> R {
        operation(&mut self.state.lock().log)
    }
}

/// Why a decision could not be recorded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RecordError {
    #[error("this node does not lead the metadata quorum")]
    NotLeader,
    #[error("failed to append to the metadata log: {0}")]
    Append(#[from] AppendError),
    #[error("failed to encode a metadata record: {0}")]
    Encode(#[from] wire::EncodeError),
    #[error("the request needs {0} metadata records, but the limit is {BATCH_RECORD_COUNT_MAX}; split it up")]
    TooLarge(usize),
    #[error("the request to the active controller failed: {0}")]
    Controller(#[from] client::ClientError),
    #[error(
        "the active controller rejected the forwarded request with {0}; check its log, and that it authorizes this broker"
    )]
    Envelope(model::ErrorCode),
    /// The active controller cannot read the groups of the client whose request was forwarded.
    #[error(
        "the active controller cannot check the ACLs of groups; upgrade all controllers to Ottla 0.5.0 or later"
    )]
    GroupsUnsupported,
}

impl<E: Env> MetadataLog<E> {
    /// The data for DescribeQuorum; `None` unless this node is the leader.
    pub(crate) fn describe(&self) -> Option<QuorumDescription> {
        let now = (self.env.now(), self.env.wall_clock());
        self.state.lock().quorum.describe(now)
    }

    /// This node's role in the quorum and its log offsets.
    pub(crate) fn quorum_state(&self, node_id: NodeId) -> QuorumState {
        let state = self.state.lock();
        let quorum = &state.quorum;
        let election = state.quorum.election();
        let voted = election.voted.map(|candidate| candidate.id);
        let role = match quorum.leader() {
            Some(leader) if leader == node_id => QuorumRole::Leader,
            Some(_) if !quorum.voters().iter().any(|voter| voter.key.id == node_id) => QuorumRole::Observer,
            Some(_) => QuorumRole::Follower,
            None if voted == Some(node_id) => QuorumRole::Candidate,
            None if voted.is_some() => QuorumRole::Voted,
            None => QuorumRole::Unattached,
        };

        QuorumState {
            role,
            leader: quorum.leader(),
            epoch: election.epoch,
            voted,
            high_watermark: quorum.committed(),
            log_end: state.log.log_end_offset(),
        }
    }

    /// The finalized level of `kraft.version`.
    pub(crate) fn kraft_version(&self) -> i16 {
        self.state.lock().quorum.voters().kraft_version()
    }

    /// Watches the quorum's leader.
    pub(crate) fn leader(&self) -> watch::Receiver<Leader> {
        self.leader.subscribe()
    }

    /// Watches the epoch that this node leads, if any.
    pub(crate) fn led(&self) -> watch::Receiver<Option<LeaderEpoch>> {
        self.led.subscribe()
    }

    /// Whether this node is the active controller.
    pub(crate) fn is_active(&self) -> bool {
        self.state.lock().is_active
    }

    /// Runs a decision on the speculative image and appends its records. The response may be sent once they are
    /// committed, see [`MetadataLog::committed`]. `decide` receives the offset of its first record.
    pub(crate) fn decide<R>(
        &self,
        decide: impl FnOnce(&MetadataImage, Offset) -> (Records, R),
    ) -> Result<(R, Recorded), RecordError> {
        let mut state = self.state.lock();
        if !state.is_active {
            return Err(RecordError::NotLeader);
        }
        self.record(&mut state, decide)
    }

    /// Like [`MetadataLog::decide`], and also returns the images on both sides of the decision's records.
    pub(super) fn decide_and_compare<R>(
        &self,
        decide: impl FnOnce(&MetadataImage, Offset) -> (Records, R),
    ) -> Result<(R, Recorded, MetadataChange), RecordError> {
        let mut state = self.state.lock();
        if !state.is_active {
            return Err(RecordError::NotLeader);
        }

        let before = state.speculative.clone();
        let start = state.log.log_end_offset();
        let (response, recorded) = self.record(&mut state, decide)?;

        let first_offset = (recorded.end > start).then_some(start);
        Ok((response, recorded, MetadataChange { before, after: state.speculative.clone(), first_offset }))
    }

    /// Like [`MetadataLog::decide`], for a leader's first decision, which enables all others.
    pub(crate) fn activate<R>(
        &self,
        decide: impl FnOnce(&MetadataImage, Offset) -> (Records, R),
    ) -> Result<(R, Recorded), RecordError> {
        let mut state = self.state.lock();
        let recorded = self.record(&mut state, decide);
        state.is_active = recorded.is_ok();
        state.activation_end = state.log.log_end_offset();
        recorded
    }

    fn record<R>(
        &self,
        state: &mut State<E>,
        decide: impl FnOnce(&MetadataImage, Offset) -> (Records, R),
    ) -> Result<(R, Recorded), RecordError> {
        // Notify first, so that batches appended before a failure are flushed too.
        self.work.notify_one();
        let leadership = state.leadership.ok_or(RecordError::NotLeader)?;
        let start = state.log.log_end_offset();
        let (records, response) = decide(&state.speculative, start);
        if records.len() > BATCH_RECORD_COUNT_MAX && !records.iter().all(|(record, _)| stands_alone(record)) {
            return Err(RecordError::TooLarge(records.len()));
        }

        let now = self.env.wall_clock();
        for batch in records.chunks(BATCH_RECORD_COUNT_MAX) {
            let base = state.log.log_end_offset();
            let mut builder = BatchBuilder::new().base_offset(base).leader_epoch(leadership.epoch());
            for (record, version) in batch {
                let value = record.encode(*version)?;
                builder.push(now, None, Some(&value), &[]);
            }

            if let Err(error) = state.append(leadership.epoch(), &builder.build()) {
                if let AppendError::Storage(error) = &error {
                    if error.is_transient() {
                        state.is_append_blocked = true;
                    } else {
                        self.fail(state, error.clone().into())
                    }
                }
                return Err(error.into());
            }

            state.apply_speculatively(batch.iter().map(|(record, _)| record));
            state.last_append_time = now;
        }

        Ok((response, Recorded { epoch: leadership.epoch(), end: state.log.log_end_offset() }))
    }

    /// Waits until a decision is committed. Returns `false` if the epoch changes first: the next leader may
    /// or may not have kept the records.
    pub(crate) async fn committed(&self, Recorded { epoch, end }: Recorded) -> bool {
        let mut committed = self.committed.subscribe();
        let mut leader = self.leader.subscribe();
        mistakes::inject!(DecisionIsAnsweredBeforeItsCommit => let end = Offset(0));
        mistakes::inject!(AnotherLeadersCommitConfirms => return committed.wait_for(|at| *at >= end).await.is_ok());
        let is_committed = tokio::select! {
            biased;
            _ = leader.wait_for(|leader|  leader.epoch != epoch) => false,
            committed = committed.wait_for(|committed| *committed >= end) => committed.is_ok(),
        };
        // The quorum's thread may have moved on between the two checks.
        is_committed && self.leader.borrow().epoch == epoch
    }

    /// Makes [`MetadataLog::run`] end.
    pub(crate) fn stop(&self) {
        self.stopped.send_replace(true);
    }

    /// Waits until the log has failed or was stopped.
    pub(crate) async fn ended(&self) {
        let mut stopped = self.stopped.subscribe();
        let _ = stopped.wait_for(|stopped| *stopped).await;
    }

    /// Takes the error that stopped the log; `None` after an ordinary stop.
    pub(crate) fn take_failure(&self) -> Option<MetadataLogError> {
        self.state.lock().failure.take()
    }

    /// Stops the node, which cannot operate without its metadata.
    fn fail(&self, state: &mut State<E>, error: MetadataLogError) {
        tracing::error!(%error, "the metadata log failed; stopping this node");
        state.failure = Some(error);
        self.stop();
    }

    /// Waits until this node has published all that was committed when it joined its leader, or its own activation as the
    /// active controller.
    pub(crate) async fn caught_up(&self) {
        let is_caught_up = |published: &Offset| {
            let state = self.state.lock();
            let knows_all = state.quorum.is_caught_up() && *published >= state.committed.0;
            state.is_active && *published >= state.activation_end || state.leadership.is_none() && knows_all
        };
        let _ = self.publications().wait_for(is_caught_up).await;
    }

    /// The committed metadata, if this node is in contact with the quorum's leader and has all that it reported last.
    pub(crate) fn current_image(&self) -> Option<Arc<MetadataImage>> {
        let state = self.state.lock();
        state.quorum.is_caught_up().then(|| Arc::clone(&state.committed.1))
    }

    /// The end offset and the image of the last commit, which may not be published yet.
    pub(crate) fn committed_image(&self) -> (Offset, Arc<MetadataImage>) {
        self.state.lock().committed.clone()
    }

    /// The metadata in this node's snapshot and log, whether it is committed or not.
    pub(crate) fn local_image(&self) -> MetadataImage {
        self.state.lock().speculative.clone()
    }

    /// Watches the log end offset, which moves when [`MetadataLog::local_image`] changes.
    pub(crate) fn log_end(&self) -> watch::Receiver<Offset> {
        self.log_end.subscribe()
    }

    /// Everything before this offset is committed.
    pub(crate) fn committed_offset(&self) -> Offset {
        *self.committed.borrow()
    }
}

/// Whether a record is valid without the rest of its decision. A broker's state change updates its partitions one by one,
/// and registration revisits all of them, so such a decision need not be atomic.
fn stands_alone(record: &MetadataRecord) -> bool {
    matches!(
        record,
        MetadataRecord::RegisterBroker(_)
            | MetadataRecord::UnregisterBroker(_)
            | MetadataRecord::BrokerRegistrationChange(_)
            | MetadataRecord::PartitionChange(_)
    )
}

impl<E: Env> State<E> {
    /// Appends a batch whose offsets this leader has already assigned.
    fn append(&mut self, epoch: LeaderEpoch, batch: &Bytes) -> Result<(), AppendError> {
        self.log.append_as_follower(batch, &LeaderEpochs::default(), &Pages::default())?;
        let nothing = Appended { epoch, size_bytes: 0, voters: Vec::new() };
        self.appended.get_or_insert(nothing).size_bytes += batch.len() as u64;
        Ok(())
    }

    /// Applies newly appended records to the speculative image, and queues that image for their commit.
    fn apply_speculatively<'a>(&mut self, records: impl IntoIterator<Item = &'a MetadataRecord>) {
        for record in records {
            self.speculative.apply(record);
            if replay::needs_snapshot(record) {
                self.snapshot_due_at = Some(self.log.log_end_offset());
            }
        }
        let end = self.log.log_end_offset();
        let image = self.speculative.clone();
        self.pending.push(end, image);
    }

    /// Adopts the newest committed image. Returns whether there was a new one.
    fn take_committed(&mut self, committed: Offset) -> bool {
        self.log.update_high_watermark(committed);
        let Some((end, image)) = self.pending.take(committed).pop() else { return false };
        self.committed = (end, Arc::new(image));
        true
    }
}

impl RecordError {
    /// Whether there is no active controller, or it is unreachable.
    pub(crate) fn is_controller_unavailable(&self) -> bool {
        matches!(self, RecordError::NotLeader | RecordError::Controller(_))
    }

    /// The error code for the client.
    pub(crate) fn code(&self) -> model::ErrorCode {
        match self {
            RecordError::NotLeader | RecordError::Controller(_) => model::ErrorCode::NotController,
            RecordError::Append(error) => error.code(),
            RecordError::GroupsUnsupported => model::ErrorCode::UnsupportedVersion,
            RecordError::Encode(_) | RecordError::Envelope(_) => model::ErrorCode::UnknownServerError,
            RecordError::TooLarge(_) => model::ErrorCode::PolicyViolation,
        }
    }
}
