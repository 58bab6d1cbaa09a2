//! The metadata log: `__cluster_metadata-0`, the quorum that orders it, and the image that it makes.
//!
//! The quorum decides what happens to the log; [`run`](MetadataLog::run), one task, carries it out: it tells the quorum
//! what has happened, persists elections, appends and cuts, speaks to the other nodes, and hands what became committed to
//! the node before anybody who waits for that commit goes on. An append by the leader changes the speculative image at
//! once; the task flushes it. The log always flushes before it commits. A disk that fails here ends the node: without its
//! metadata it can promise nothing.

mod discovery;
mod identity;
mod messages;
mod open;
mod peers;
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
use parking_lot::Mutex;
use quorum::{Leadership, Quorum, QuorumDescription, RetentionPolicy, VoterSet};
use records::BatchBuilder;
use storage::{AppendError, LeaderEpochs, Log, LogAccess, Pages};
use tokio::sync::{Notify, mpsc, watch};
use wire::MetadataRecord;

use super::status::{QuorumPlace, QuorumRole};
use crate::raft::commit_queue::CommitQueue;
use peers::Peers;
use run::Notice;

pub(crate) use messages::METADATA_TOPIC;
pub use open::MetadataLogError;
pub(crate) use open::OpenMetadataLog;
pub(crate) use peers::Lane;
pub(crate) use replay::read_parts;

/// The most records of a batch, and so, as in Kafka, of a decision that is carried out as a whole or not at all.
const BATCH_RECORD_COUNT_MAX: usize = 10_000;

/// Records with the version that each is written in.
pub(crate) type Records = Vec<(MetadataRecord, i16)>;

/// See the module.
pub(crate) struct MetadataLog<E: Env> {
    env: E,
    dir: PathBuf,
    cluster_id: String,
    retention: RetentionPolicy,
    peers: Peers<E>,
    state: Mutex<State<E>>,
    /// What has happened elsewhere, for the task that drives the quorum.
    notices: mpsc::Sender<Notice>,
    /// Locked by that task as long as it runs.
    inbox: tokio::sync::Mutex<mpsc::Receiver<Notice>>,
    /// Locked while a snapshot is fetched: one at a time.
    fetching: tokio::sync::Mutex<()>,
    /// Wakes that task when something was appended.
    work: Notify,
    committed: watch::Sender<Offset>,
    leader: watch::Sender<Leader>,
    /// See [`Quorum::has_working_leader`].
    has_leader: watch::Sender<bool>,
    /// The epoch that this node leads, ready for its first decision.
    led: watch::Sender<Option<LeaderEpoch>>,
    stopped: watch::Sender<bool>,
}

/// Who leads the quorum, as far as this node knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Leader {
    pub(crate) epoch: LeaderEpoch,
    pub(crate) node: Option<NodeId>,
}

/// Where a decision is in the log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Recorded {
    epoch: LeaderEpoch,
    end: Offset,
}

/// Batches of a leader.
struct Appended {
    epoch: LeaderEpoch,
    size_bytes: u64,
    /// The sets of voters in them.
    voters: Vec<(Offset, VoterSet)>,
}

struct State<E: Env> {
    log: Log<E>,
    quorum: Quorum,
    /// The right to append, until the quorum takes it back.
    leadership: Option<Leadership>,
    /// Whether what a new leader has to write first is written; before, it decides nothing.
    is_active: bool,
    /// What this node has appended as a leader and not yet told the quorum.
    appended: Option<Appended>,
    /// With everything that is in the log.
    speculative: MetadataImage,
    /// Images that wait for their commit.
    pending: CommitQueue<MetadataImage>,
    /// What the last commit left, and the offset behind it.
    committed: (Offset, Arc<MetadataImage>),
    /// The time of the newest record, for the heads of snapshots, which may cover a little less.
    last_append_time: TimestampMs,
    failure: Option<MetadataLogError>,
    /// Whether a decision found no room since the quorum was told last.
    lacks_room: bool,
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
    #[error("metadata log: {0}")]
    Append(#[from] AppendError),
    #[error("metadata record: {0}")]
    Encode(#[from] wire::EncodeError),
    #[error("the request makes {0} metadata records, {BATCH_RECORD_COUNT_MAX} are the most")]
    TooLarge(usize),
    #[error("the active controller does not answer: {0}")]
    Controller(#[from] client::ClientError),
    #[error(
        "the active controller rejected the forwarded request with {0}; check its log, and that it authorizes this broker"
    )]
    Envelope(model::ErrorCode),
}

impl<E: Env> MetadataLog<E> {
    /// What DescribeQuorum says.
    pub(crate) fn describe(&self) -> Option<QuorumDescription> {
        let now = (self.env.now(), self.env.wall_clock());
        self.state.lock().quorum.describe(now)
    }

    /// What this node is in the quorum, and how far its log goes.
    pub(crate) fn place(&self, node_id: NodeId) -> QuorumPlace {
        let state = self.state.lock();
        let (quorum, election) = (&state.quorum, state.quorum.election());
        let voted = election.voted.map(|candidate| candidate.id);
        let role = match quorum.leader() {
            Some(leader) if leader == node_id => QuorumRole::Leader,
            Some(_) if !quorum.voters().iter().any(|voter| voter.key.id == node_id) => QuorumRole::Observer,
            Some(_) => QuorumRole::Follower,
            None if voted == Some(node_id) => QuorumRole::Candidate,
            None if voted.is_some() => QuorumRole::Voted,
            None => QuorumRole::Unattached,
        };
        QuorumPlace {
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

    /// Who leads the quorum.
    pub(crate) fn leader(&self) -> watch::Receiver<Leader> {
        self.leader.subscribe()
    }

    /// The epoch that this node leads, if it does: to be told apart from those before.
    pub(crate) fn led(&self) -> watch::Receiver<Option<LeaderEpoch>> {
        self.led.subscribe()
    }

    /// Whether this node decides for the cluster.
    pub(crate) fn is_active(&self) -> bool {
        self.state.lock().is_active
    }

    /// Decides something over the speculative image and records it. The response may be given once that is committed, see
    /// [`MetadataLog::committed`]. `decide` is given the offset that its first record will have.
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

    /// As [`MetadataLog::decide`], for the first decision of a leader, after which others are taken.
    pub(crate) fn activate<R>(
        &self,
        decide: impl FnOnce(&MetadataImage, Offset) -> (Records, R),
    ) -> Result<(R, Recorded), RecordError> {
        let mut state = self.state.lock();
        let recorded = self.record(&mut state, decide);
        state.is_active = recorded.is_ok();
        recorded
    }

    fn record<R>(
        &self,
        state: &mut State<E>,
        decide: impl FnOnce(&MetadataImage, Offset) -> (Records, R),
    ) -> Result<(R, Recorded), RecordError> {
        // Also for what was appended before something failed.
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
                    match error.is_transient() {
                        true => state.lacks_room = true,
                        false => self.fail(state, error.clone().into()),
                    }
                }
                return Err(error.into());
            }
            state.show(batch.iter().map(|(record, _)| record));
            state.last_append_time = now;
        }
        Ok((response, Recorded { epoch: leadership.epoch(), end: state.log.log_end_offset() }))
    }

    /// Ends once a decision is committed and this node acts on it. `false` when that will not happen, or nobody can say:
    /// another leader may have kept it or not.
    pub(crate) async fn committed(&self, Recorded { epoch, end }: Recorded) -> bool {
        let (mut committed, mut leader) = (self.committed.subscribe(), self.leader.subscribe());
        mistakes::inject!(DecisionIsAnsweredBeforeItsCommit => let end = Offset(0));
        mistakes::inject!(AnotherLeadersCommitConfirms => return committed.wait_for(|at| *at >= end).await.is_ok());
        tokio::select! {
            biased;
            _ = leader.wait_for(|leader|  leader.epoch != epoch) => false,
            committed = committed.wait_for(|committed| *committed >= end) => committed.is_ok(),
        }
    }

    /// Makes [`MetadataLog::run`] end.
    pub(crate) fn stop(&self) {
        self.stopped.send_replace(true);
    }

    /// Ends when the log has failed or was stopped.
    pub(crate) async fn ended(&self) {
        let mut stopped = self.stopped.subscribe();
        let _ = stopped.wait_for(|stopped| *stopped).await;
    }

    /// Why the log has failed, for the first who asks; `None` when it was stopped.
    pub(crate) fn take_failure(&self) -> Option<MetadataLogError> {
        self.state.lock().failure.take()
    }

    /// Ends the node: without its metadata it can promise nothing.
    fn fail(&self, state: &mut State<E>, error: MetadataLogError) {
        tracing::error!(%error, "metadata log failed: this node cannot go on");
        state.failure = Some(error);
        self.stop();
    }

    /// Ends once this node acts on all that was committed when it joined its leader, or itself leads and decides.
    pub(crate) async fn caught_up(&self) {
        let mut committed = self.committed.subscribe();
        let is_there = |published: &Offset| {
            let state = self.state.lock();
            let knows_all = state.quorum.is_caught_up() && *published >= state.committed.0;
            state.is_active || state.leadership.is_none() && knows_all
        };
        let _ = committed.wait_for(is_there).await;
    }

    /// What is committed, be it acted on yet or not, and the offset behind it.
    pub(crate) fn committed_image(&self) -> (Offset, Arc<MetadataImage>) {
        self.state.lock().committed.clone()
    }

    /// Tells of each [`MetadataLog::committed_offset`].
    pub(crate) fn commits(&self) -> watch::Receiver<Offset> {
        self.committed.subscribe()
    }

    /// Everything before this offset is committed, and this node acts on it.
    pub(crate) fn committed_offset(&self) -> Offset {
        *self.committed.borrow()
    }
}

/// Whether a record says all of what it changes. A broker that comes or goes changes its partitions one by one, and goes
/// over all of them again when it registers, so that such a decision may end half-way.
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
    /// Appends a batch of this leader that has its offsets.
    fn append(&mut self, epoch: LeaderEpoch, batch: &Bytes) -> Result<(), AppendError> {
        self.log.append_as_follower(batch, &LeaderEpochs::default(), &Pages::default())?;
        let nothing = Appended { epoch, size_bytes: 0, voters: Vec::new() };
        self.appended.get_or_insert(nothing).size_bytes += batch.len() as u64;
        Ok(())
    }

    /// Makes records at the log's end part of the speculative image, and of what their commit will show.
    fn show<'a>(&mut self, records: impl IntoIterator<Item = &'a MetadataRecord>) {
        records.into_iter().for_each(|record| self.speculative.apply(record));
        let (end, image) = (self.log.log_end_offset(), self.speculative.clone());
        self.pending.push(end, image);
    }

    /// Takes over the newest image that is committed now; whether there is a new one.
    fn take_committed(&mut self, committed: Offset) -> bool {
        self.log.update_high_watermark(committed);
        let Some((end, image)) = self.pending.take(committed).pop() else { return false };
        self.committed = (end, Arc::new(image));
        true
    }
}

impl RecordError {
    /// Whether there is no active controller, or none that answers.
    pub(crate) fn is_absence(&self) -> bool {
        matches!(self, RecordError::NotLeader | RecordError::Controller(_))
    }

    /// What the client is answered.
    pub(crate) fn code(&self) -> model::ErrorCode {
        match self {
            RecordError::NotLeader | RecordError::Controller(_) => model::ErrorCode::NotController,
            RecordError::Append(error) => error.code(),
            RecordError::Encode(_) | RecordError::Envelope(_) => model::ErrorCode::UnknownServerError,
            RecordError::TooLarge(_) => model::ErrorCode::PolicyViolation,
        }
    }
}
