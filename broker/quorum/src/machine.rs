//! The state machine of one node of the quorum (KIP-595, KIP-996).
//!
//! A voter that hears of no leader asks the others whether they would vote for it, and if a majority would, moves into a
//! new epoch and asks for their votes. The winner gets the [`Leadership`] and writes the epoch's first batch
//! (LeaderChange); the others fetch from it, cut off what it does not have, and say with each fetch how much they have on
//! disk. What a majority has, up to a record of the leader's own epoch, is committed. A leader that a majority does not
//! fetch from any more resigns. A quorum of one goes the same way in one step.
//!
//! Promises, held by simulations over crashes, lost and late messages: an epoch never has two leaders and never goes
//! back; what is committed stays in every later leader's log; a node's high watermark never goes back while it runs and
//! is never above what it has on disk; and nothing leaves before the election it rests on is persisted.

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

/// The longest that a leader may let a fetch wait, as in Kafka.
const FETCH_WAIT_MAX: Duration = Duration::from_millis(500);

/// Who this node is, and how patient.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumConfig {
    /// This node and the id of its metadata log directory.
    pub replica: ReplicaKey,
    /// Where it listens for other controllers; nowhere if it is none and so never votes.
    pub endpoints: Vec<VoterEndpoint>,
    /// `controller.quorum.auto.join.enable`: whether it makes itself a voter.
    pub joins: bool,
    /// Stand-ins for nodes that may know the leader and whose own ids are not known
    /// (`controller.quorum.bootstrap.servers`). Negative, so that they are nobody's.
    pub servers: Vec<NodeId>,
    /// How long to wait for others.
    pub timeouts: Timeouts,
    /// When snapshots are due.
    pub snapshot: SnapshotPolicy,
}

/// How long a node waits for others; the defaults are Kafka's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// `controller.quorum.election.timeout.ms`: how long a ballot may take, and half of the most that a node without a
    /// leader waits before it asks for votes.
    pub election: Duration,
    /// `controller.quorum.election.backoff.max.ms`: the most that a node waits after a lost election.
    pub election_backoff_max: Duration,
    /// `controller.quorum.fetch.timeout.ms`: how long a follower tries to fetch before it thinks the leader gone.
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

/// What is on disk when the node starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Boot {
    /// `quorum-state`, if the file exists.
    pub election: Option<ElectionState>,
    /// The voters: of the newest snapshot with the `KRaftVoters` records behind it, else of the configuration.
    pub voters: VoterHistory,
    /// Whether the voters were only found in the snapshot that formatting writes (0-0), so that the first leader has
    /// to write them into the log.
    pub voters_are_bootstrap: bool,
    /// Where the log begins, with the epoch of what a snapshot covers before it.
    pub log_start: LogEnd,
    /// The epochs of the recovered log, each with its first offset.
    pub log_epochs: Vec<(LeaderEpoch, Offset)>,
    /// The end of the recovered log.
    pub log_end: Offset,
    /// The newest snapshot.
    pub snapshot: Option<SnapshotId>,
    /// The size of the log's batches that the newest snapshot does not cover.
    pub bytes_since_snapshot: u64,
    /// Any number, another one at each start: nodes must not ask for votes at the same moments.
    pub seed: u64,
}

/// Why a node cannot take part in a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuorumError {
    /// Nobody could ever lead.
    #[error("the quorum has no voters")]
    NoVoters,
    /// Two voters with one id.
    #[error("voter {0} is listed twice")]
    DuplicateVoter(NodeId),
    /// A `kraft.version` that this crate does not speak.
    #[error("kraft.version {0} is not supported (at most {max})", max = crate::KRAFT_VERSION_MAX)]
    UnsupportedKraftVersion(i16),
    /// The last epoch there is.
    #[error("the quorum's epoch cannot grow any more")]
    EpochExhausted,
    /// The leader does not have what was committed: a majority of the voters has lost its disks, or this log belongs to
    /// another quorum.
    #[error("the leader's log ends at {0}, but this node knows everything before {1} to be committed")]
    CommittedIsLost(Offset, Offset),
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The log is recovered and the node may take part. It is flushed next, since recovery may have found what is only in
    /// memory. Later ones are ignored.
    Start,
    /// This node has appended batches as the leader of an epoch, which may be over by now.
    Appended {
        /// The epoch they were written in.
        epoch: LeaderEpoch,
        /// The log's new end.
        end: Offset,
        /// The size of the batches.
        size_bytes: u64,
        /// The sets of voters among the records, each with its record's offset.
        voters: Vec<(Offset, VoterSet)>,
    },
    /// What [`Action::Replicate`] asked for is in the log; or nothing of it, when it was damaged on the way.
    Replicated {
        /// The epoch and the base offset of each batch.
        batches: Vec<(LeaderEpoch, Offset)>,
        /// The log's new end.
        end: Offset,
        /// The size of the batches.
        size_bytes: u64,
        /// The sets of voters among the records, each with its record's offset.
        voters: Vec<(Offset, VoterSet)>,
    },
    /// The log is on disk up to `end`.
    Flushed {
        /// The first offset that may still be lost.
        end: Offset,
    },
    /// The log begins later now: retention has deleted what a snapshot covers.
    LogStartMoved(LogEnd),
    /// The snapshot that was asked for is complete on disk.
    SnapshotWritten(SnapshotId),
    /// The snapshot that was asked for could not be written; it is asked for again later.
    SnapshotFailed(SnapshotId),
    /// What [`Action::FetchSnapshot`] asked for is complete on disk, or `is_complete` is false and it never will be.
    SnapshotFetched {
        /// Which one.
        id: SnapshotId,
        /// Whether it is there.
        is_complete: bool,
    },
    /// A part of it has come: the leader is there.
    SnapshotPartFetched,
    /// A replica has asked this node for a part of a snapshot: it is there.
    SnapshotPartSent(ReplicaKey),
    /// A snapshot has taken the place of everything, see [`Action::InstallSnapshot`]; it has these voters.
    SnapshotInstalled(SnapshotId, VoterSet),
    /// Nobody listens any more where this node did: its process has ended.
    ProcessEnded(NodeId),
    /// A bootstrap server has named the leader of its epoch. Ignored unless that epoch is newer than this node's.
    LeaderFound {
        /// The bootstrap server's epoch.
        epoch: LeaderEpoch,
        /// The leader, which need not be in this node's voter set.
        leader: NodeId,
    },
    /// There was no room for what this node has decided as the leader: another one should lead.
    NoRoom,
    /// Another node asks.
    Asked {
        /// To be named in [`Action::Reply`].
        id: RequestId,
        /// What it asks.
        request: Request,
    },
    /// The end of a request of [`Action::Ask`].
    Answered {
        /// Who was asked.
        from: NodeId,
        /// Which request it was.
        id: RequestId,
        /// The answer; `None` when there was none in time.
        reply: Option<Reply>,
    },
    /// Time passed; wanted at [`Quorum::next_deadline`], and once a snapshot is written or has failed.
    Tick,
    /// The node stops: resign and take part in nothing more, but tell the others who should lead.
    Shutdown,
}

/// What shall happen, in this order.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// This node leads.
    Lead(Leadership),
    /// Append this batch at the end of the log, and report that before anything else; flush it, and report that.
    Append(ControlBatch),
    /// Everything below this offset is committed.
    Commit(Offset),
    /// Write a snapshot of the committed state at exactly this point; then report it.
    TakeSnapshot(SnapshotId),
    /// This node leads no more; what is not committed may never be. Report where the log ends with all that was appended
    /// until now, be it nothing: others are only asked once that is known.
    Resign {
        /// The epoch that is over.
        epoch: LeaderEpoch,
    },
    /// Ask another node; then report the answer, or that there is none.
    Ask {
        /// Whom.
        to: NodeId,
        /// To be named in the answer.
        id: RequestId,
        /// What to ask.
        request: Request,
    },
    /// Answer another node. With [`Fetched::Records`] come the records behind the end that the replica has named.
    Reply {
        /// Of [`Event::Asked`].
        id: RequestId,
        /// The answer.
        reply: Reply,
    },
    /// Append the records that came with this answer, and report that before anything else; flush them, and report that.
    Replicate(RequestId),
    /// Cut off everything from this offset on: the leader does not have it. Nothing needs to be reported.
    Truncate(Offset),
    /// Get this snapshot, which takes as long as it takes; then report it.
    FetchSnapshot {
        /// From the leader.
        from: NodeId,
        /// Which one.
        id: SnapshotId,
    },
    /// Let the snapshot that was fetched take the place of the state and of the log, which begins behind it; then report
    /// that before anything else.
    InstallSnapshot(SnapshotId),
}

/// The right to append to the log in one epoch. Only a persisted election hands it out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    epoch: LeaderEpoch,
    epoch_start: Offset,
}

impl Leadership {
    /// The epoch: goes into every batch.
    pub fn epoch(&self) -> LeaderEpoch {
        self.epoch
    }

    /// The offset of the epoch's first batch.
    pub fn epoch_start(&self) -> Offset {
        self.epoch_start
    }
}

/// The answer to an event: actions, or an election state that must be on disk before there are any.
#[derive(Debug)]
#[must_use = "what the quorum decided has to happen"]
pub enum Step {
    /// Nothing to persist.
    Act(Vec<Action>),
    /// Persist first; [`Quorum::persisted`] then has the actions, and until then no other event may come.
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
    /// What waits until the election state is on disk.
    held: Option<Vec<Action>>,
    role: Role,
    is_stopping: bool,
    log: LogView,
    /// Whether the end of what this node appended as a leader is still to be reported.
    awaits_log_end: bool,
    /// Everything below is known to be committed.
    committed: Option<Offset>,
    snapshot: SnapshotSchedule,
    /// What was asked of others in this role.
    calls: BTreeMap<NodeId, Call>,
    next_request: u64,
    random: u64,
}

/// The last request to a node.
#[derive(Clone, Copy, Debug)]
struct Call {
    /// Until it is answered.
    id: Option<RequestId>,
    /// When the next one may be sent.
    not_before: Instant,
}

impl Quorum {
    /// A node as its disk describes it.
    ///
    /// # Errors
    /// `NoVoters` when it knows none and nobody else either.
    pub fn open(config: QuorumConfig, boot: Boot, now: Instant) -> Result<Quorum, QuorumError> {
        if boot.voters.current().is_empty() && config.servers.is_empty() {
            return Err(QuorumError::NoVoters);
        }
        let log = LogView::new(boot.log_start, boot.log_epochs, boot.log_end);
        let mut election = boot.election.unwrap_or(ElectionState::NONE);
        if log.last().epoch > election.epoch {
            // The log has heard of a newer epoch than the file: neither its leader nor a vote in it is known.
            election = ElectionState { epoch: log.last().epoch, leader: None, voted: None };
        }
        let snapshot = SnapshotSchedule::new(config.snapshot, boot.snapshot, boot.bytes_since_snapshot, now);
        Ok(Quorum {
            config,
            voters: boot.voters,
            voters_are_bootstrap: boot.voters_are_bootstrap,
            election,
            held: None,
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

    /// Takes one event.
    ///
    /// # Errors
    /// `EpochExhausted` when an election is needed in an epoch beyond the last, `CommittedIsLost`: the node cannot go on.
    ///
    /// # Panics
    /// When what is reported of the log makes no sense, or an election state was not persisted: the driver is broken.
    pub fn step(&mut self, event: Event, now: Instant) -> Result<Step, QuorumError> {
        assert!(self.held.is_none(), "an election state was not persisted");
        let before = self.election;
        let mut actions = Vec::new();
        // Whoever wrote a snapshot has the state of its offset at hand, not that of the next one: if another is due by
        // now, the next tick asks for it. Nothing can be due by an append, before it is flushed.
        let may_take_snapshot =
            !matches!(event, Event::Appended { .. } | Event::SnapshotWritten(_) | Event::SnapshotFailed(_));
        self.take(event, now, &mut actions)?;
        self.pass_time(now, &mut actions)?;
        self.answer_parked(now, &mut actions);
        self.ask_others(now, &mut actions);
        if let Some(committed) = self.committed.filter(|_| may_take_snapshot && !self.is_stopping) {
            let epoch = self.log.epoch_before(committed);
            actions.extend(self.snapshot.due(committed, epoch, now).map(Action::TakeSnapshot));
        }
        if self.election == before {
            return Ok(Step::Act(actions));
        }
        self.held = Some(actions);
        Ok(Step::Persist(Persist(self.election)))
    }

    /// The election state is on disk (file and directory flushed): what follows from it. A node that cannot write it must
    /// not go on.
    pub fn persisted(&mut self, persist: Persist) -> Vec<Action> {
        assert_eq!(persist.0, self.election);
        self.held.take().unwrap_or_default()
    }

    fn take(&mut self, event: Event, now: Instant, actions: &mut Vec<Action>) -> Result<(), QuorumError> {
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
                self.free_follower(batches.is_empty(), now);
            }
            Event::Flushed { end } => {
                self.log.flush(end);
                self.advance(now, actions);
            }
            Event::LogStartMoved(start) => self.log.move_start(start),
            Event::SnapshotWritten(id) => self.snapshot.done(id, true, now),
            Event::SnapshotFailed(id) => self.snapshot.done(id, false, now),
            Event::SnapshotFetched { id, is_complete: true } => self.install(id, now, actions),
            Event::SnapshotFetched { is_complete: false, .. } => self.free_follower(true, now),
            Event::SnapshotPartFetched => {
                if let Role::Follower(follower) = &mut self.role {
                    follower.until = now + self.config.timeouts.fetch;
                }
            }
            Event::SnapshotPartSent(replica) => {
                if let Role::Leader(leader) = &mut self.role {
                    leader.heard(self.voters.current(), replica, now);
                }
            }
            Event::SnapshotInstalled(id, voters) => {
                self.log = LogView::empty(LogEnd { epoch: id.epoch, offset: id.end_offset });
                self.voters = VoterHistory::new(voters);
                self.voters_are_bootstrap = false;
                self.committed = self.committed.max(Some(id.end_offset));
                self.snapshot.installed(id, now);
                self.free_follower(false, now);
            }
            Event::ProcessEnded(node) => self.miss(node, now),
            Event::LeaderFound { epoch, leader } => {
                if epoch > self.election.epoch && !matches!(self.role, Role::Idle) {
                    self.adopt(epoch, Some(leader), now, actions);
                }
            }
            Event::NoRoom => {
                if matches!(self.role, Role::Leader(_)) && self.voters().len() > 1 {
                    self.resign(now, actions);
                }
            }
            Event::Asked { id, request } => self.answer(id, request, now, actions),
            Event::Answered { from, id, reply } => self.answered(from, id, reply, now, actions)?,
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

    /// When the next [`Event::Tick`] is wanted at the latest; may change with every event.
    pub fn next_deadline(&self) -> Option<Instant> {
        let role = match &self.role {
            Role::Idle => None,
            Role::Unattached { until } => Some(*until).filter(|_| self.may_campaign()),
            Role::Resigned { until, .. } => Some(*until).filter(|_| !self.is_stopping),
            Role::Prospective(ballot) | Role::Candidate(ballot) => Some(ballot.until),
            Role::Follower(follower) => Some(follower.until),
            Role::Leader(leader) => {
                self.majority_until(leader).into_iter().chain(leader.next_waiting_deadline()).min()
            }
        };
        let committed = self.committed.filter(|_| !self.is_stopping);
        let snapshot = committed.and_then(|committed| self.snapshot.deadline(committed));
        let calls = self.wanted_calls().into_iter().map(|(_, due)| due).min();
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

    /// Whether this node has everything that its leader said is committed when it was asked last.
    pub fn is_caught_up(&self) -> bool {
        match &self.role {
            Role::Leader(leader) => leader.high_watermark.is_some(),
            Role::Follower(follower) => {
                follower.high_watermark > Offset(0) && self.committed >= Some(follower.high_watermark)
            }
            _ => false,
        }
    }

    /// Whether everybody who has to know that this node leads no more does.
    pub fn has_said_goodbye(&self) -> bool {
        !matches!(&self.role, Role::Resigned { successors, .. } if !successors.is_empty())
    }

    /// The voters.
    pub fn voters(&self) -> &VoterSet {
        self.voters.current()
    }

    /// This node, as it votes.
    pub fn replica(&self) -> ReplicaKey {
        self.config.replica
    }

    /// Where this node listens for other controllers, whatever the voters are known by.
    pub fn endpoints(&self) -> &[VoterEndpoint] {
        &self.config.endpoints
    }

    /// The voters as of what is [committed](Quorum::committed).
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

    /// Whether [`Event::Shutdown`] came.
    pub fn is_stopping(&self) -> bool {
        self.is_stopping
    }

    /// Everything below is known to be committed; `None` until this node has heard of it since its start.
    pub fn committed(&self) -> Option<Offset> {
        self.committed
    }

    /// Where the log ends, as far as the quorum was told.
    pub fn log_end(&self) -> crate::LogEnd {
        self.log.last()
    }

    /// What DescribeQuorum answers, or `None` when this node does not lead. `now` is by both clocks.
    pub fn describe(&self, now: (Instant, TimestampMs)) -> Option<QuorumDescription> {
        let Role::Leader(leader) = &self.role else { return None };
        let (mut voters, observers) = leader.describe(self.voters(), self.own_id(), now);
        if let Some(own) = self.voters().iter().find(|voter| voter.key.id == self.own_id()) {
            let (log_end, last_fetch) = (self.log.end(), now.1);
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

    /// Also when the newest set is without this node, as long as that may not be committed: others who have not heard of
    /// it may need a leader that has.
    fn may_campaign(&self) -> bool {
        let was_voter = self.voters.previous().is_some_and(|voters| voters.contains(self.config.replica));
        (self.is_voter() || was_voter) && !self.is_stopping
    }

    /// A moment within `limit`, another one each time.
    fn some_time(&mut self, now: Instant, limit: Duration) -> Instant {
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
    /// Replicas that fetch without a vote.
    pub observers: Vec<ReplicaDescription>,
}

/// One replica as the leader sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaDescription {
    /// Node and directory (`Uuid::ZERO` under `kraft.version` 0).
    pub key: ReplicaKey,
    /// Where its log ends; -1 when it was not heard of in this epoch.
    pub log_end: Offset,
    /// When it last fetched; now, for the leader, and -1 when it has not in this epoch.
    pub last_fetch: TimestampMs,
    /// When it last had everything; as above.
    pub last_caught_up: TimestampMs,
}
