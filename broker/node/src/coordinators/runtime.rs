//! The coordinator runtime: runs one [`StateMachine`] for each partition of an internal topic that
//! this broker leads.
//!
//! A request is decided under its shard's lock, its records are appended, and the decision is
//! applied. The lock covers all three steps, so the state in memory is always what a replay of the
//! log would give.
//!
//! That state includes records that are not committed yet, and that the next leader may lack. So
//! the responses are sent only once the log is committed up to its end at the time of the decision.
//! Reads and decisions without records wait too: they could otherwise report an offset or a
//! producer epoch that a failover then takes back.
//!
//! A request that waits for other clients, such as JoinGroup, gets its response from whichever
//! later decision has its token.

mod batch;
mod load;
mod markers;
mod routing;
mod state_machine;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use coordinator::{Now, RequestToken, error_of_append};
use env::Env;
use model::{ErrorCode, Instant, LeaderEpoch, Offset, PartitionIndex, ProducerEpoch, ProducerId};
use parking_lot::{Mutex, RwLock};
use storage::{AppendError, LogAccess, ProducedBatch, TransactionCheck};
use tokio::sync::{Notify, oneshot};

use crate::context::NodeContext;
use crate::raft::MetadataCache;
use crate::replicas::{Acks, Logs, Partition, PartitionError, ReplicaManager};

pub(super) use state_machine::{EncodedRecord, StateMachine};

/// How long the in-sync replicas may take to fetch a decision, for the topics that have no config
/// for it.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(5);

/// The shards of one kind of coordinator, and the requests that wait for them.
pub(super) struct CoordinatorRuntime<E: Env, S: StateMachine> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    config: S::Config,
    shards: RwLock<BTreeMap<PartitionIndex, Arc<Shard<E, S>>>>,
    /// The partitions whose shards are removed, but not unloaded yet.
    unloading: Mutex<BTreeSet<PartitionIndex>>,
    waiting: Mutex<HashMap<RequestToken, oneshot::Sender<S::Response>>>,
    next_token: AtomicU64,
    /// When a request may wait again for the topic to appear in the metadata.
    next_topic_wait: Mutex<Instant>,
    /// The key of the last batch that was logged as invalid, and when that was.
    last_rejected: Mutex<(String, Instant)>,
}

/// One state machine and its partition.
pub(super) struct Shard<E: Env, S> {
    partition: Arc<Partition<E>>,
    /// The state machine; `None` while it is loading and after it is unloaded. The lock is held
    /// while a decision is made and appended.
    state: tokio::sync::Mutex<Option<S>>,
    /// Notified when a deadline has become earlier, and when the shard is unloaded.
    deadlines_changed: Notify,
    /// The offset up to which the log must be committed before groups or transactions are listed.
    /// Offset commits do not advance it, because they remove nothing from a list.
    listed_end: AtomicI64,
}

/// The producer in whose transaction records are written.
#[derive(Clone, Copy)]
pub(super) struct TransactionalProducer {
    pub(super) id: ProducerId,
    pub(super) epoch: ProducerEpoch,
    pub(super) check: TransactionCheck,
}

/// Why a request was not decided.
pub(super) enum WriteError {
    Loading,
    Append(ErrorCode),
}

/// A request that waits for its response. Dropping it forgets the request.
pub(super) struct PendingResponse<'a, E: Env, S: StateMachine> {
    runtime: &'a CoordinatorRuntime<E, S>,
    token: RequestToken,
    receiver: oneshot::Receiver<S::Response>,
}

/// The log end at the time of a decision or read. The result counts once this offset is committed
/// in this leader epoch. The offset alone is not enough: after a change of leader, other records
/// may be committed there.
#[derive(Clone, Copy)]
struct LogEnd {
    epoch: LeaderEpoch,
    offset: Offset,
}

impl<E: Env, S: StateMachine> CoordinatorRuntime<E, S> {
    pub(super) fn new(replicas: &ReplicaManager<E>, config: S::Config) -> Self {
        Self {
            node: Arc::clone(&replicas.node),
            metadata: Arc::clone(&replicas.metadata),
            logs: Arc::clone(&replicas.logs),
            config,
            shards: RwLock::default(),
            unloading: Mutex::default(),
            waiting: Mutex::default(),
            next_token: AtomicU64::default(),
            next_topic_wait: Mutex::default(),
            last_rejected: Mutex::default(),
        }
    }

    /// All shards, in order of partition.
    pub(super) fn shards(&self) -> Vec<Arc<Shard<E, S>>> {
        self.shards.read().values().cloned().collect()
    }

    /// Decides a request and appends its records. The response must carry the token that `decide`
    /// is given.
    pub(super) async fn write<'a>(
        self: &'a Arc<Self>,
        shard: &Shard<E, S>,
        decide: impl FnOnce(&S, RequestToken, Now) -> S::Decision,
    ) -> Result<PendingResponse<'a, E, S>, WriteError> {
        self.write_as(shard, None, decide).await
    }

    /// Like [`CoordinatorRuntime::write`]. With a `producer`, the records become part of its transaction.
    pub(super) async fn write_as<'a>(
        self: &'a Arc<Self>,
        shard: &Shard<E, S>,
        producer: Option<TransactionalProducer>,
        decide: impl FnOnce(&S, RequestToken, Now) -> S::Decision,
    ) -> Result<PendingResponse<'a, E, S>, WriteError> {
        // The token is registered before the decision, whose response may be sent before this
        // function returns.
        let token = RequestToken(self.next_token.fetch_add(1, Ordering::Relaxed));
        let (sender, receiver) = oneshot::channel();
        self.waiting.lock().insert(token, sender);
        let pending = PendingResponse { runtime: self, token, receiver };
        let mut locked = shard.state.lock().await;
        let state = locked.as_mut().ok_or(WriteError::Loading)?;
        let decision = decide(state, token, self.now());
        let (held, end) = self.apply(shard, state, decision, producer).await.map_err(WriteError::Append)?;
        drop(locked);
        self.respond_when_committed(&shard.partition, held, end);
        Ok(pending)
    }

    /// Appends decisions that no request waits for, until `next` has none or an append fails. Requests may run between them.
    pub(super) async fn write_each(
        self: &Arc<Self>,
        shard: &Shard<E, S>,
        mut next: impl FnMut(&S, Now) -> Option<S::Decision>,
    ) {
        loop {
            let mut locked = shard.state.lock().await;
            let Some(state) = locked.as_mut() else { return };
            let Some(decision) = next(state, self.now()) else { return };
            let Ok((held, end)) = self.apply(shard, state, decision, None).await else { return };
            drop(locked);
            self.respond_when_committed(&shard.partition, held, end);
        }
    }

    /// Reads from a shard, and returns once what was read is committed.
    pub(super) async fn read<R>(
        &self,
        shard: &Shard<E, S>,
        read: impl FnOnce(&S) -> R,
    ) -> Result<R, ErrorCode> {
        let (result, end) = {
            let locked = shard.state.lock().await;
            let state = locked.as_ref().ok_or(ErrorCode::CoordinatorLoadInProgress)?;
            (read(state), log_end(&shard.partition)?)
        };
        mistakes::inject!(OffsetsAreReadBeforeTheirCommit => return Ok(result));
        self.committed(&shard.partition, end)
            .await
            .map_err(|error| error_of_append(error, /* is_offset_commit */ false))?;
        Ok(result)
    }

    /// Lists the groups or transactional ids of all partitions that this broker leads, in order of partition. If one cannot
    /// be read, the error is the one on which all clients retry.
    pub(super) async fn read_all<R>(&self, read: impl Fn(&S) -> R) -> Result<Vec<R>, ErrorCode> {
        let image = self.metadata.image();
        let env = &self.node.env;
        if self.node.is_restoring(&image) {
            return Err(ErrorCode::CoordinatorLoadInProgress);
        }

        let partitions = image.topic(S::TOPIC).into_iter().flat_map(|topic| &topic.partitions);
        let own = self.node.config.node_id;
        // A broker that is starting or stopping is also responsible for its partitions that have no
        // leader. They make the list fail, which would otherwise succeed without their entries.
        let is_active = image.cluster.brokers.get(&own).is_some_and(|broker| broker.is_active());
        let led = partitions.filter(|(_, it)| {
            it.leader == own || !is_active && it.leader == model::NodeId::NONE && it.replicas.contains(&own)
        });
        let led: Vec<PartitionIndex> = led.map(|(index, _)| *index).collect();
        let lists = futures::future::join_all(led.into_iter().map(|index| self.read_list(index, &read)));
        let lists = env::timeout(env, self.commit_timeout(), lists).await;
        lists.and_then(|lists| lists.into_iter().collect()).ok_or(ErrorCode::CoordinatorLoadInProgress)
    }

    async fn read_list<R>(&self, index: PartitionIndex, read: impl Fn(&S) -> R) -> Option<R> {
        let shard = self.shard(index)?;
        let (list, end) = {
            let locked = shard.state.lock().await;
            let offset = Offset(shard.listed_end.load(Ordering::Relaxed));
            (read(locked.as_ref()?), LogEnd { epoch: shard.partition.leader_epoch()?, offset })
        };
        shard.partition.readable(&self.node.env).await;
        self.committed(&shard.partition, end).await.ok().map(|()| list)
    }

    /// How long the in-sync replicas may take to fetch a decision.
    fn commit_timeout(&self) -> Duration {
        if S::TOPIC == super::OFFSETS_TOPIC {
            self.node.config.offsets_commit_timeout
        } else {
            COMMIT_TIMEOUT
        }
    }

    /// Visits the shards that are loaded and not busy, without waiting; for metrics.
    pub(super) fn for_each_idle(&self, mut visit: impl FnMut(&S)) {
        for shard in self.shards.read().values() {
            if let Ok(locked) = shard.state.try_lock()
                && let Some(state) = locked.as_ref()
            {
                visit(state);
            }
        }
    }

    /// Visits the shards that are loaded, and waits for busy ones until `deadline`; for metrics.
    pub(super) async fn for_each_until(&self, deadline: model::Instant, mut visit: impl FnMut(&S)) {
        let env = &self.node.env;
        for shard in self.shards() {
            if let Some(locked) =
                env::timeout(env, deadline.saturating_since(env.now()), shard.state.lock()).await
            {
                locked.iter().for_each(&mut visit);
            }
            records::pause().await;
        }
    }

    /// Appends a decision's records and applies it.
    async fn apply(
        &self,
        Shard { partition, deadlines_changed, listed_end, .. }: &Shard<E, S>,
        state: &mut S,
        decision: S::Decision,
        producer: Option<TransactionalProducer>,
    ) -> Result<(Option<S::Held>, LogEnd), ErrorCode> {
        let deadline_before = state.deadline();
        let batch = self.batch_of(partition, &decision, producer);
        let has_records = matches!(batch, Ok(Some(_)));
        let appended = match batch {
            Ok(None) => log_end(partition).map(|end| (Offset(0), end)),
            Ok(Some(batch)) => self.append(partition, &batch).await,
            Err(error) => Err(error),
        };

        let result = match appended {
            Ok((first, end)) => {
                if has_records && !S::is_client_data(&decision) {
                    listed_end.store(end.offset.0, Ordering::Relaxed);
                }
                Ok((state.on_appended(decision, first), end))
            }
            Err(error) => {
                state.on_append_failed(decision, self.now());
                Err(error)
            }
        };

        // Most heartbeats postpone the earliest deadline. The timer task notices that when it wakes for the old one.
        if state.deadline().is_some_and(|deadline| deadline_before.is_none_or(|before| deadline < before)) {
            deadlines_changed.notify_one();
        }

        // In the simulator, an inline append takes its time here, before any client gets a
        // response. The caller may be cancelled at this await, so it comes after the decision is
        // applied. Otherwise the log would have records that the state lacks.
        if has_records {
            self.node.env.settle().await;
        }
        result
    }

    /// Appends a batch. Returns the offset of its first record, and the log end after its last.
    async fn append(
        &self,
        partition: &Arc<Partition<E>>,
        batch: &ProducedBatch,
    ) -> Result<(Offset, LogEnd), ErrorCode> {
        let written = partition.append_waiting(&self.node.env, batch, Acks::All).await.map_err(|error| {
            match &error {
                PartitionError::Append(AppendError::Storage(error)) => {
                    self.logs.failures.storage_failed(&partition.topic_partition, error);
                }
                // A fenced producer or an ended transaction is the client's problem.
                PartitionError::Append(_) if batch.header().attributes.is_transactional() => {
                    tracing::debug!(partition = %partition.topic_partition, %error, "rejected transactional coordinator records");
                }
                error => tracing::warn!(partition = %partition.topic_partition, %error,
                    "failed to append coordinator records; the change is discarded, and clients get an error"),
            }
            error.code()
        })?;

        let end = LogEnd { epoch: written.epoch, offset: written.info.last_offset.plus(1) };
        if written.info.is_flush_due {
            // The flush starts here because the caller may never wait for the commit, and the high
            // watermark cannot pass even earlier records without it.
            drop(self.logs.flush(partition, end.offset));
        }
        Ok((written.info.first_offset, end))
    }

    /// Sends responses once the log is committed up to `end`, and flushed if the topic requires that. They may be for other
    /// clients too, so the wait runs in a task of its own that outlives the caller's connection.
    fn respond_when_committed(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        held: Option<S::Held>,
        end: LogEnd,
    ) {
        let Some(held) = held else { return };
        mistakes::inject!(GroupIsAnsweredBeforeTheCommit => return self.respond(S::responses(held, Ok(()))));
        if is_committed(partition, end) {
            return self.respond(S::responses(held, Ok(())));
        }

        let runtime = Arc::clone(self);
        let partition = Arc::clone(partition);
        self.node.env.spawn("coordinator-responses", async move {
            let committed = runtime.committed(&partition, end).await;
            mistakes::inject!(FailedGroupWriteIsConfirmed => let committed = Ok(()));
            runtime.respond(S::responses(held, committed));
        });
    }

    async fn committed(&self, partition: &Arc<Partition<E>>, end: LogEnd) -> Result<(), ErrorCode> {
        if is_committed(partition, end) {
            return Ok(());
        }
        let is_flush_due = partition.with(|log| log.needs_flush() && log.recovery_point() < end.offset);
        if is_flush_due {
            self.logs.flush(partition, end.offset).await.map_err(|error| error.code())?;
        }
        let env = &self.node.env;
        partition.wait_for_commit(env, end.epoch, end.offset, env.now() + self.commit_timeout()).await
    }

    fn respond(&self, responses: Vec<(RequestToken, S::Response)>) {
        let mut waiting = self.waiting.lock();
        for (token, response) in responses {
            if let Some(sender) = waiting.remove(&token) {
                // The client may have disconnected.
                let _ = sender.send(response);
            }
        }
    }

    /// Runs a shard's timers until it is unloaded. Each has a task of its own, so that a stalled one delays no other.
    async fn run_timers(self: Arc<Self>, shard: Arc<Shard<E, S>>) {
        let index = shard.partition.topic_partition.partition;
        while self.shards.read().get(&index).is_some_and(|current| Arc::ptr_eq(current, &shard)) {
            let next = shard.state.lock().await.as_ref().and_then(S::deadline);
            let sleep = async {
                match next {
                    Some(deadline) => self.node.env.sleep_until(deadline).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                () = shard.deadlines_changed.notified() => {}
                // After a failed append, the state machine sets a later deadline.
                () = sleep => self.write_each(&shard, |state, now| self.on_deadline(state, now)).await,
            }
        }
    }

    fn on_deadline(&self, state: &S, now: Now) -> Option<S::Decision> {
        let wall =
            state.next_timer_retention().map_or(now.wall, |retention| self.node.expiry_time(retention));
        state.on_deadline(Now { wall, ..now })
    }

    fn now(&self) -> Now {
        Now { instant: self.node.env.now(), wall: self.node.env.wall_clock() }
    }
}

impl<E: Env, S: StateMachine> PendingResponse<'_, E, S> {
    /// `None` if the request was abandoned.
    pub(super) async fn response(mut self) -> Option<S::Response> {
        (&mut self.receiver).await.ok()
    }
}

impl<E: Env, S: StateMachine> Drop for PendingResponse<'_, E, S> {
    fn drop(&mut self) {
        self.runtime.waiting.lock().remove(&self.token);
    }
}

fn log_end<E: Env>(partition: &Partition<E>) -> Result<LogEnd, ErrorCode> {
    let epoch = partition.leader_epoch();
    mistakes::inject!(FormerCoordinatorGoesOn => let epoch = epoch.or(Some(LeaderEpoch::NONE)));
    let epoch = epoch.ok_or(ErrorCode::NotCoordinator)?;
    Ok(LogEnd { epoch, offset: partition.with(|log| log.log_end_offset()) })
}

fn is_committed<E: Env>(partition: &Partition<E>, end: LogEnd) -> bool {
    let leads = partition.leader_epoch() == Some(end.epoch);
    mistakes::inject!(FormerCoordinatorGoesOn => let leads = true);
    leads && partition.with(|log| log.high_watermark()) >= end.offset
}
