//! The state machine of one node of the quorum (KIP-595, KIP-996).
//!
//! A voter without a leader requests pre-votes. If a majority grants them, it starts a new epoch and requests votes. The
//! winner gets the [`Leadership`] and writes the epoch's first batch (LeaderChange). Followers fetch from it, truncate
//! any divergent tail, and report their flushed offset with each fetch. Records are committed once a majority has flushed
//! them and a record of the leader's own epoch. A leader resigns when a majority stops fetching from it. A single-voter
//! quorum goes through the same states in one step.
//!
//! Invariants, checked by simulations with crashes and lost or delayed messages: an epoch has at most one leader and
//! never decreases; every later leader has all committed records; a running node's high watermark never decreases and
//! never exceeds its flushed offset; and no message is sent before the election state that it depends on is persisted.

mod calls;
mod elections;
mod replication;
mod voter_changes;

use std::collections::BTreeMap;
use std::time::Duration;

use model::{Instant, LeaderEpoch, NodeId, Offset, TimestampMs};

use crate::log_view::LogView;
use crate::role::Role;
use crate::snapshot_schedule::SnapshotSchedule;
use crate::{
    ControlBatch, ElectionState, LogEnd, ReplicaKey, Reply, Request, RequestId, SnapshotId, SnapshotPolicy,
    VoterEndpoint, VoterHistory, VoterSet,
};

/// The longest that a leader may park a fetch, as in Kafka.
const FETCH_WAIT_MAX: Duration = Duration::from_millis(500);

/// This node's identity and quorum settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumConfig {
    /// This node and the id of its metadata log directory.
    pub replica: ReplicaKey,
    /// Its controller listeners; empty on a node that is not a controller and so never votes.
    pub endpoints: Vec<VoterEndpoint>,
    /// `controller.quorum.auto.join.enable`: whether the node adds itself to the voter set.
    pub auto_join: bool,
    /// Placeholder ids for `controller.quorum.bootstrap.servers`, whose real ids are unknown. They are negative so that
    /// they cannot collide with a node id.
    pub bootstrap_servers: Vec<NodeId>,
    /// Election and fetch timeouts.
    pub timeouts: Timeouts,
    /// When snapshots are due.
    pub snapshot: SnapshotPolicy,
}

/// Election and fetch timeouts; the defaults are Kafka's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// `controller.quorum.election.timeout.ms`: the time limit of an election. A node without a leader waits up to twice
    /// this long before it requests votes.
    pub election: Duration,
    /// `controller.quorum.election.backoff.max.ms`: the maximum backoff after a lost election.
    pub election_backoff_max: Duration,
    /// `controller.quorum.fetch.timeout.ms`: how long a follower waits for a successful fetch before it considers the
    /// leader failed.
    pub fetch: Duration,
    /// `controller.quorum.retry.backoff.ms`: how long to wait before a failed request is sent again.
    pub retry: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            election: Duration::from_secs(1),
            election_backoff_max: Duration::from_secs(1),
            fetch: Duration::from_secs(2),
            retry: Duration::from_millis(20),
        }
    }
}

/// The state recovered from disk at startup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecoveredState {
    /// `quorum-state`, if the file exists.
    pub election: Option<ElectionState>,
    /// The voters from the latest snapshot and the `KRaftVoters` records after it, or else from the configuration.
    pub voters: VoterHistory,
    /// Whether the voters come only from the bootstrap snapshot (0-0), so that the first leader must write them to the
    /// log.
    pub voters_are_bootstrap: bool,
    /// The log start, with the epoch of the last record that a snapshot covers before it.
    pub log_start: LogEnd,
    /// The epochs of the recovered log, each with its first offset.
    pub log_epochs: Vec<(LeaderEpoch, Offset)>,
    /// The end of the recovered log.
    pub log_end: Offset,
    /// The newest snapshot.
    pub snapshot: Option<SnapshotId>,
    /// The size of the log's batches that the newest snapshot does not cover.
    pub bytes_since_snapshot: u64,
    /// Seeds the election jitter. It must differ at each start, so that nodes do not request votes in lockstep.
    pub seed: u64,
}

/// Why a node cannot take part in a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuorumError {
    /// No leader could ever be elected.
    #[error("the quorum has no voters")]
    NoVoters,
    /// Two voters with one id.
    #[error("voter {0} is listed twice")]
    DuplicateVoter(NodeId),
    /// This crate does not support the `kraft.version`.
    #[error("kraft.version {0} is not supported (at most {max})", max = crate::KRAFT_VERSION_MAX)]
    UnsupportedKraftVersion(i16),
    /// The epoch has reached `i32::MAX`.
    #[error("cannot start an election: the quorum epoch has reached its maximum")]
    EpochExhausted,
    /// The leader lacks committed records: a majority of the voters has lost its disks, or this log belongs to another
    /// quorum.
    #[error(
        "the leader's metadata log diverges at offset {0}, below the committed offset {1}: a majority of voters lost data, or this log belongs to another quorum"
    )]
    CommittedDataLost(Offset, Offset),
}

/// An input to the state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The log is recovered and the node may join the quorum. The driver flushes the log next, because recovery may have
    /// read data that is only in the page cache. Repeated events are ignored.
    Start,
    /// This node has appended batches as the leader of an epoch, which may have ended since.
    Appended {
        /// The epoch they were written in.
        epoch: LeaderEpoch,
        /// The log's new end.
        end: Offset,
        /// The size of the batches.
        size_bytes: u64,
        /// The voter sets among the records, each with its record's offset.
        voters: Vec<(Offset, VoterSet)>,
    },
    /// [`Action::Replicate`] has completed. `batches` is empty if the fetched data was corrupt.
    Replicated {
        /// The epoch and the base offset of each batch.
        batches: Vec<(LeaderEpoch, Offset)>,
        /// The log's new end.
        end: Offset,
        /// The size of the batches.
        size_bytes: u64,
        /// The voter sets among the records, each with its record's offset.
        voters: Vec<(Offset, VoterSet)>,
    },
    /// The log is on disk up to `end`.
    Flushed {
        /// The first offset that may still be lost.
        end: Offset,
    },
    /// Retention has advanced the log start past records that a snapshot covers.
    LogStartMoved(LogEnd),
    /// The snapshot of [`Action::TakeSnapshot`] is complete on disk.
    SnapshotWritten(SnapshotId),
    /// The snapshot of [`Action::TakeSnapshot`] could not be written; it is retried later.
    SnapshotFailed(SnapshotId),
    /// [`Action::FetchSnapshot`] has finished.
    SnapshotFetched {
        /// The snapshot.
        id: SnapshotId,
        /// Whether it is complete on disk. If not, the fetch has failed for good.
        is_complete: bool,
    },
    /// A snapshot chunk has arrived, so the leader is alive.
    SnapshotPartFetched,
    /// A replica has fetched a snapshot chunk from this node, so it is alive.
    SnapshotPartSent(ReplicaKey),
    /// [`Action::InstallSnapshot`] has completed; the snapshot has these voters.
    SnapshotInstalled(SnapshotId, VoterSet),
    /// The given node's port no longer accepts connections: its process has exited.
    ProcessExited(NodeId),
    /// A response of the given node is arriving. On a slow line, that takes longer than the fetch timeout.
    ResponseArriving(NodeId),
    /// A bootstrap server has named the leader of its epoch. Ignored unless that epoch is newer than this node's.
    LeaderFound {
        /// The bootstrap server's epoch.
        epoch: LeaderEpoch,
        /// The leader, which need not be in this node's voter set.
        leader: NodeId,
    },
    /// The leader could not append for lack of disk space, and should resign.
    DiskFull,
    /// A request from another node has arrived.
    RequestReceived {
        /// The id to use in [`Action::Reply`].
        id: RequestId,
        /// The request.
        request: Request,
    },
    /// A request of [`Action::SendRequest`] has completed.
    ResponseReceived {
        /// The node that it was sent to.
        from: NodeId,
        /// The request's id.
        id: RequestId,
        /// The response; `None` if none arrived in time.
        reply: Option<Reply>,
    },
    /// Time has passed. Send it at [`Quorum::next_deadline`], and after a snapshot is written or has failed.
    Tick,
    /// The node is shutting down: it resigns, sends its preferred successors to the voters, and does nothing else.
    Shutdown,
}

/// An effect for the driver to perform, in the order returned.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// This node has become the leader.
    Lead(Leadership),
    /// Append this batch and report [`Event::Appended`] before any other event; then flush and report [`Event::Flushed`].
    Append(ControlBatch),
    /// Everything below this offset is committed.
    Commit(Offset),
    /// Write a snapshot of the committed state at exactly this point; then report it.
    TakeSnapshot(SnapshotId),
    /// This node is no longer the leader, and its uncommitted records may be lost. Report the log end with
    /// [`Event::Appended`] even if nothing was appended: no requests are sent until it is known.
    Resign {
        /// The epoch that has ended.
        epoch: LeaderEpoch,
    },
    /// Send a request to another node, then report [`Event::ResponseReceived`].
    SendRequest {
        /// The destination.
        to: NodeId,
        /// The id to report with the response.
        id: RequestId,
        /// The request.
        request: Request,
    },
    /// Respond to another node. For [`Fetched::Records`], the driver attaches the records from the replica's fetch
    /// offset.
    Reply {
        /// The id from [`Event::RequestReceived`].
        id: RequestId,
        /// The response.
        reply: Reply,
    },
    /// Append the records of this fetch response and report [`Event::Replicated`] before any other event; then flush and
    /// report [`Event::Flushed`].
    Replicate(RequestId),
    /// Truncate the log to this offset, where it diverges from the leader's. Nothing needs to be reported.
    Truncate(Offset),
    /// Fetch this snapshot, without a time limit, then report [`Event::SnapshotFetched`].
    FetchSnapshot {
        /// The leader.
        from: NodeId,
        /// The snapshot.
        id: SnapshotId,
    },
    /// Replace the state and the log with the fetched snapshot, and report [`Event::SnapshotInstalled`] before any other
    /// event.
    InstallSnapshot(SnapshotId),
}

/// The right to append to the log in one epoch. It is granted only after the election is persisted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    epoch: LeaderEpoch,
    epoch_start: Offset,
}

impl Leadership {
    /// The leader epoch, which every batch carries.
    pub fn epoch(&self) -> LeaderEpoch {
        self.epoch
    }

    /// The offset of the epoch's first batch.
    pub fn epoch_start(&self) -> Offset {
        self.epoch_start
    }
}

/// The result of an event: actions, or an election state that must be persisted first.
#[derive(Debug)]
#[must_use = "the quorum's actions must be performed"]
pub enum Step {
    /// Nothing to persist.
    Act(Vec<Action>),
    /// Persist first, then get the actions from [`Quorum::persisted`]. No other event may be sent in between.
    Persist(Persist),
}

/// An election state that must be made durable.
#[derive(Debug)]
#[must_use = "an election state has to be persisted"]
pub struct Persist(ElectionState);

impl Persist {
    /// What to write to `quorum-state`.
    pub fn state(&self) -> &ElectionState {
        &self.0
    }
}

/// One node of the quorum.
#[derive(Debug)]
pub struct Quorum {
    config: QuorumConfig,
    voters: VoterHistory,
    voters_are_bootstrap: bool,
    election: ElectionState,
    /// Actions withheld until the election state is persisted.
    withheld_actions: Option<Vec<Action>>,
    role: Role,
    is_stopping: bool,
    log: LogView,
    /// Whether the driver has yet to report the log end after a resignation.
    awaits_log_end: bool,
    /// Everything below is known to be committed.
    committed: Option<Offset>,
    snapshot: SnapshotSchedule,
    /// The last request sent to each node in the current role.
    calls: BTreeMap<NodeId, Call>,
    next_request: u64,
    random: u64,
}

/// The last request to a node.
#[derive(Clone, Copy, Debug)]
struct Call {
    /// Set while the request is in flight.
    id: Option<RequestId>,
    /// When the next one may be sent.
    not_before: Instant,
}

impl Quorum {
    /// Creates the state machine from the recovered state.
    ///
    /// # Errors
    /// `NoVoters` if there are neither voters nor bootstrap servers.
    pub fn open(config: QuorumConfig, boot: RecoveredState, now: Instant) -> Result<Quorum, QuorumError> {
        if boot.voters.current().is_empty() && config.bootstrap_servers.is_empty() {
            return Err(QuorumError::NoVoters);
        }

        let log = LogView::new(boot.log_start, boot.log_epochs, boot.log_end);
        let mut election = boot.election.unwrap_or(ElectionState::NONE);
        if log.last().epoch > election.epoch {
            // The log has a newer epoch than `quorum-state`, so that epoch's leader and vote are unknown.
            election = ElectionState { epoch: log.last().epoch, leader: None, voted: None };
        }

        let snapshot = SnapshotSchedule::new(config.snapshot, boot.snapshot, boot.bytes_since_snapshot, now);
        Ok(Quorum {
            config,
            voters: boot.voters,
            voters_are_bootstrap: boot.voters_are_bootstrap,
            election,
            withheld_actions: None,
            role: Role::Idle,
            is_stopping: false,
            log,
            awaits_log_end: false,
            committed: None,
            snapshot,
            calls: BTreeMap::new(),
            next_request: 0,
            random: boot.seed | 1,
        })
    }

    /// Makes the next tick take a snapshot, unless the newest one has all that is committed.
    pub fn request_snapshot(&mut self) {
        self.snapshot.request();
    }

    /// Processes one event.
    ///
    /// # Errors
    /// `EpochExhausted` and `CommittedDataLost`. Both are fatal for the node.
    ///
    /// # Panics
    /// On a driver bug: an inconsistent report about the log, or an election state that was not persisted.
    pub fn step(&mut self, event: Event, now: Instant) -> Result<Step, QuorumError> {
        assert!(self.withheld_actions.is_none(), "an election state was not persisted");
        let before = self.election;
        let mut actions = Vec::new();

        // After a snapshot, the driver holds the state at that snapshot's offset, not at the next one's; if another is
        // due, the next tick requests it. An append makes no snapshot due before it is flushed.
        let may_take_snapshot =
            !matches!(event, Event::Appended { .. } | Event::SnapshotWritten(_) | Event::SnapshotFailed(_));
        self.handle_event(event, now, &mut actions)?;
        self.handle_timeouts(now, &mut actions)?;
        self.complete_parked_fetches(now, &mut actions);
        self.send_requests(now, &mut actions);
        if let Some(committed) = self.committed.filter(|_| may_take_snapshot && !self.is_stopping) {
            let epoch = self.log.epoch_before(committed);
            actions.extend(self.snapshot.due(committed, epoch, now).map(Action::TakeSnapshot));
        }
        if self.election == before {
            return Ok(Step::Act(actions));
        }

        self.withheld_actions = Some(actions);
        Ok(Step::Persist(Persist(self.election)))
    }

    /// Returns the withheld actions once the election state is durable (file and directory flushed). A node that cannot
    /// persist it must stop.
    pub fn persisted(&mut self, persist: Persist) -> Vec<Action> {
        assert_eq!(persist.0, self.election);
        self.withheld_actions.take().unwrap_or_default()
    }

    fn handle_event(
        &mut self,
        event: Event,
        now: Instant,
        actions: &mut Vec<Action>,
    ) -> Result<(), QuorumError> {
        match event {
            Event::Start => {
                if matches!(self.role, Role::Idle) {
                    self.start(now, actions)?;
                }
            }
            Event::Appended { epoch, end, size_bytes, voters } => {
                self.log.append(epoch, self.log.end(), end);
                self.snapshot.appended(size_bytes);
                voters.into_iter().for_each(|(offset, set)| self.voters.push(offset, set));
                self.awaits_log_end &= matches!(self.role, Role::Leader(_));
            }
            Event::Replicated { batches, end, size_bytes, voters } => {
                for (index, (epoch, from)) in batches.iter().enumerate() {
                    let next = batches.get(index + 1).map_or(end, |(_, base)| *base);
                    self.log.append(*epoch, *from, next);
                }
                self.snapshot.appended(size_bytes);
                voters.into_iter().for_each(|(offset, set)| self.voters.push(offset, set));
                self.finish_fetch(batches.is_empty(), now);
            }
            Event::Flushed { end } => {
                self.log.flush(end);
                self.advance_commit(now, actions);
            }
            Event::LogStartMoved(start) => self.log.move_start(start),
            Event::SnapshotWritten(id) => self.snapshot.done(id, /* is_written */ true, now),
            Event::SnapshotFailed(id) => self.snapshot.done(id, /* is_written */ false, now),
            Event::SnapshotFetched { id, is_complete: true } => self.install(id, now, actions),
            Event::SnapshotFetched { is_complete: false, .. } => {
                self.finish_fetch(/* has_failed */ true, now)
            }
            Event::SnapshotPartFetched => {
                if let Role::Follower(follower) = &mut self.role {
                    follower.until = now + self.config.timeouts.fetch;
                }
            }
            Event::ResponseArriving(from) => {
                if let Role::Follower(follower) = &mut self.role
                    && follower.leader == from
                {
                    follower.until = now + self.config.timeouts.fetch;
                }
            }
            Event::SnapshotPartSent(replica) => {
                if let Role::Leader(leader) = &mut self.role {
                    leader.record_contact(self.voters.current(), replica, now);
                }
            }
            Event::SnapshotInstalled(id, voters) => {
                self.log = LogView::empty(LogEnd { epoch: id.epoch, offset: id.end_offset });
                self.voters = VoterHistory::new(voters);
                self.voters_are_bootstrap = false;
                self.committed = self.committed.max(Some(id.end_offset));
                self.snapshot.installed(id, now);
                self.finish_fetch(/* has_failed */ false, now);
            }
            Event::ProcessExited(node) => self.on_process_exit(node, now),
            Event::LeaderFound { epoch, leader } => {
                if epoch > self.election.epoch && !matches!(self.role, Role::Idle) {
                    self.adopt(epoch, Some(leader), now, actions);
                }
            }
            Event::DiskFull => {
                if matches!(self.role, Role::Leader(_)) && self.voters().len() > 1 {
                    self.resign(now, actions);
                }
            }
            Event::RequestReceived { id, request } => self.handle_request(id, request, now, actions),
            Event::ResponseReceived { from, id, reply } => {
                self.handle_response(from, id, reply, now, actions)?
            }
            Event::Tick => {}
            Event::Shutdown => {
                self.is_stopping = true;
                if let Role::Leader(_) = &self.role {
                    self.resign(now, actions);
                }
            }
        }
        Ok(())
    }

    /// The latest time for the next [`Event::Tick`]. Every event may change it.
    pub fn next_deadline(&self) -> Option<Instant> {
        let role = match &self.role {
            Role::Idle => None,
            Role::Unattached { until } => self.may_campaign().then_some(*until),
            Role::Resigned { until, .. } => (!self.is_stopping).then_some(*until),
            Role::Prospective(ballot) | Role::Candidate(ballot) => Some(ballot.until),
            Role::Follower(follower) => Some(follower.until),
            Role::Leader(leader) => {
                self.check_quorum_deadline(leader).into_iter().chain(leader.next_waiting_deadline()).min()
            }
        };
        let committed = self.committed.filter(|_| !self.is_stopping);
        let snapshot = committed.and_then(|committed| self.snapshot.deadline(committed));
        let calls = self.due_requests().into_iter().map(|(_, due)| due).min();
        [role, snapshot, calls].into_iter().flatten().min()
    }

    /// The current epoch and its leader.
    pub fn election(&self) -> &ElectionState {
        &self.election
    }

    /// The leader that this node follows, or is.
    pub fn leader(&self) -> Option<NodeId> {
        match &self.role {
            Role::Leader(_) => Some(self.own_id()),
            Role::Follower(follower) => Some(follower.leader),
            _ => None,
        }
    }

    /// Whether this node leads with a majority, or follows a leader that has responded to its fetches.
    pub fn has_working_leader(&self) -> bool {
        match &self.role {
            Role::Leader(leader) => leader.high_watermark.is_some(),
            Role::Follower(follower) => follower.has_fetched,
            _ => false,
        }
    }

    /// Whether this node has everything up to the high watermark of its leader's last fetch response.
    pub fn is_caught_up(&self) -> bool {
        match &self.role {
            Role::Leader(leader) => leader.high_watermark.is_some(),
            Role::Follower(follower) => {
                follower.high_watermark > Offset(0) && self.committed >= Some(follower.high_watermark)
            }
            _ => false,
        }
    }

    /// Whether every voter that must learn of this node's resignation has acknowledged it.
    pub fn has_announced_resignation(&self) -> bool {
        !matches!(&self.role, Role::Resigned { successors, .. } if !successors.is_empty())
    }

    /// The voters.
    pub fn voters(&self) -> &VoterSet {
        self.voters.current()
    }

    /// This node's replica key.
    pub fn replica(&self) -> ReplicaKey {
        self.config.replica
    }

    /// This node's configured controller listeners, which may differ from those in the voter set.
    pub fn endpoints(&self) -> &[VoterEndpoint] {
        &self.config.endpoints
    }

    /// The latest [committed](Quorum::committed) voter set.
    pub fn committed_voters(&self) -> &VoterSet {
        self.voters.committed()
    }

    /// The right to append, while this node leads.
    pub fn leadership(&self) -> Option<Leadership> {
        match &self.role {
            Role::Leader(leader) => Some(leader.leadership),
            _ => None,
        }
    }

    /// Whether [`Event::Shutdown`] was received.
    pub fn is_stopping(&self) -> bool {
        self.is_stopping
    }

    /// Everything below is known to be committed; `None` until this node learns a high watermark after startup.
    pub fn committed(&self) -> Option<Offset> {
        self.committed
    }

    /// The log end, as last reported by the driver.
    pub fn log_end(&self) -> crate::LogEnd {
        self.log.last()
    }

    /// The data for DescribeQuorum, or `None` if this node is not the leader. `now` is the monotonic and the wall time.
    pub fn describe(&self, now: (Instant, TimestampMs)) -> Option<QuorumDescription> {
        let Role::Leader(leader) = &self.role else { return None };
        let (mut voters, observers) = leader.describe(self.voters(), self.own_id(), now);
        if let Some(own) = self.voters().iter().find(|voter| voter.key.id == self.own_id()) {
            let log_end = self.log.end();
            let last_fetch = now.1;
            voters.push(ReplicaDescription { key: own.key, log_end, last_fetch, last_caught_up: last_fetch });
            voters.sort_by_key(|voter| voter.key);
        }

        Some(QuorumDescription {
            leader: self.own_id(),
            epoch: leader.leadership.epoch,
            high_watermark: leader.high_watermark,
            voters,
            observers,
        })
    }

    fn own_id(&self) -> NodeId {
        self.config.replica.id
    }

    fn is_voter(&self) -> bool {
        self.voters().contains(self.config.replica)
    }

    /// A removed voter may still campaign while its removal may be uncommitted: voters that lack the record may need a
    /// leader that has it.
    fn may_campaign(&self) -> bool {
        let was_voter = self.voters.previous().is_some_and(|voters| voters.contains(self.config.replica));
        (self.is_voter() || was_voter) && !self.is_stopping
    }

    /// A random time between `now` and `now + limit`.
    fn random_deadline(&mut self, now: Instant, limit: Duration) -> Instant {
        self.random ^= self.random << 13;
        self.random ^= self.random >> 7;
        self.random ^= self.random << 17;
        now + limit.mul_f64((self.random >> 11) as f64 / (1u64 << 53) as f64)
    }
}

/// The quorum as its leader sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumDescription {
    /// The leader.
    pub leader: NodeId,
    /// Its epoch.
    pub epoch: LeaderEpoch,
    /// Committed up to here; `None` until this epoch has committed something.
    pub high_watermark: Option<Offset>,
    /// The voters, by node id.
    pub voters: Vec<ReplicaDescription>,
    /// Replicas that fetch but are not voters.
    pub observers: Vec<ReplicaDescription>,
}

/// One replica as the leader sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaDescription {
    /// Node and directory (`Uuid::ZERO` under `kraft.version` 0).
    pub key: ReplicaKey,
    /// Its log end offset; -1 if it has not fetched in this epoch.
    pub log_end: Offset,
    /// When it last fetched; now, for the leader, and -1 when it has not in this epoch.
    pub last_fetch: TimestampMs,
    /// When it was last caught up; now for the leader, and -1 if never in this epoch.
    pub last_caught_up: TimestampMs,
}
