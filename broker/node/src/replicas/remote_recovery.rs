//! Keeps a leader that may lack uploaded records from serving until it has compared its log with the bucket. So an unclean
//! election keeps everything that was uploaded, an empty disk cannot erase it, and a restored partition gets its records.

mod restore;

use std::io::ErrorKind::NotFound;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use env::{Disk, Env, OpenMode};
use image::{LEADER_RECOVERING, MetadataImage, MirrorTruncation, PartitionRegistration};
use model::{Instant, LeaderEpoch, Offset};
use storage::{Log, LogAccess, ProducedBatch, RemoteHistory};
use tokio::sync::Semaphore;

use super::truncation::{Truncation, Truncations};
use super::{Logs, Partition, Remote};
use crate::context::{NodeContext, spawn_detached};
use crate::logs::LogOwner;
use crate::raft::MetadataCache;
use crate::remote::{Adoption, LogExtent, Recovery, Tail};

const RETRY_BACKOFF: Duration = Duration::from_millis(300);
const CONCURRENT_RECOVERIES: usize = 32;
/// These have turns of their own, because they are throttled, and no partition that clients use may wait for them.
const CONCURRENT_TOPIC_RESTORES: usize = 4;
/// How long a partition that is only backed up, and has records, stays offline for the bucket.
const BACKUP_WAIT_MAX: Duration = Duration::from_secs(10);

type RecoveryError = Box<dyn std::error::Error + Send + Sync>;

/// Why and how one leadership waits.
#[derive(Clone, Copy)]
struct Election {
    epoch: LeaderEpoch,
    truncation: Option<MirrorTruncation>,
    restore: Option<Restoring>,
    /// When it serves even without the bucket's records.
    deadline: Option<Instant>,
}

/// The restore that a leader serves.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Restoring {
    Cluster,
    Topic,
}

/// How a log is prepared for the records of the bucket.
enum Restart {
    After(RemoteHistory),
    TruncatedTo(Offset),
    EmptyAt(Offset),
}

fn is_downloading<E: Env>(log: &Log<E>) -> bool {
    log.has_files()
        && !log
            .env()
            .disk()
            .open(&log.download_marker(), OpenMode::Read)
            .is_err_and(|it| it.kind() == NotFound)
}

pub(super) struct RemoteRecovery<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote: Arc<Remote<E>>,
    truncations: Arc<Truncations<E>>,
    turns: Semaphore,
    restore_turns: Semaphore,
}

impl<E: Env> RemoteRecovery<E> {
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        logs: &Arc<Logs<E>>,
        remote: &Arc<Remote<E>>,
        truncations: &Arc<Truncations<E>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            remote: Arc::clone(remote),
            truncations: Arc::clone(truncations),
            turns: Semaphore::new(CONCURRENT_RECOVERIES),
            restore_turns: Semaphore::new(CONCURRENT_TOPIC_RESTORES),
        })
    }

    /// Whether a replica that is elected may lead. Otherwise the caller takes its role away, and calls again later.
    pub(super) fn allows(
        self: &Arc<Self>,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
    ) -> bool {
        let is_affected = || {
            self.node.configs(image).is_in_bucket(&partition.topic_partition.topic)
                || image.restore_phase().is_some()
                || image.topic_restore(partition.topic_id).is_some()
        };
        if partition.leader_epoch().is_some() || !is_affected() {
            return true;
        }

        let mut state = partition.tiered().recovery.lock();
        if let Some((_, is_done)) = state.filter(|(known, _)| *known == registration.leader_epoch) {
            return is_done;
        }
        let Some(election) = partition.try_with(|log| self.election(image, partition, log, registration))
        else {
            return false;
        };
        let Some(election) = election else { return true };

        *state = Some((election.epoch, false));
        self.node.spawn("remote-recovery", Arc::clone(self).run(Arc::clone(partition), election));
        false
    }

    /// `None` if the replica may lead at once.
    fn election(
        &self,
        image: &MetadataImage,
        partition: &Partition<E>,
        log: &Log<E>,
        registration: &PartitionRegistration,
    ) -> Option<Election> {
        let configs = self.node.configs(image);
        let topic = &partition.topic_partition.topic;
        let epoch = registration.leader_epoch;
        if image.is_hidden(partition.topic_id) {
            return Some(Election {
                epoch,
                truncation: None,
                restore: Some(Restoring::Topic),
                deadline: None,
            });
        }
        let is_restore = image.is_restoring() && !model::is_internal_topic(topic);

        // A replica whose disk was replaced has left the ISR, unless it was the last member.
        let is_alone = registration.isr.len() == 1 && epoch.0 > 0;
        let has_transactions = log.producers().first_unstable_offset().is_some();
        let is_partial = is_alone && is_downloading(log) || (is_alone || has_transactions) && is_restore;

        let latest = log.leader_epochs().latest();
        let may_lack_markers = log.size_bytes() == 0 && has_transactions;
        let truncation = image
            .mirror_truncations(topic)
            .find(|truncation| truncation.partition == partition.topic_partition.partition);
        let truncation =
            truncation.filter(|truncation| truncation.epoch <= epoch && latest < Some(truncation.epoch));
        let may_be_new = is_alone && (latest.is_none() || may_lack_markers);
        let may_differ =
            may_be_new || truncation.is_some() || registration.leader_recovery_state == LEADER_RECOVERING;
        if !(is_partial || may_differ && configs.is_in_bucket(topic)) {
            return None;
        }

        let must_wait = is_partial || configs.is_tiered(topic) || latest.is_none() && truncation.is_none();
        let deadline = (!must_wait).then(|| self.node.env.now() + BACKUP_WAIT_MAX);
        Some(Election { epoch, truncation, restore: is_restore.then_some(Restoring::Cluster), deadline })
    }

    /// Whether the replica still waits to lead in `epoch`.
    fn is_elected(&self, partition: &Partition<E>, epoch: LeaderEpoch) -> bool {
        let image = self.metadata.image();
        let registration = image
            .topic_by_id(partition.topic_id)
            .and_then(|it| it.partitions.get(&partition.topic_partition.partition));
        partition.leader_epoch().is_none()
            && registration
                .is_some_and(|it| (it.leader, it.leader_epoch) == (self.node.config.node_id, epoch))
    }

    async fn run(self: Arc<Self>, partition: Arc<Partition<E>>, election: Election) {
        let env = &self.node.env;
        let epoch = election.epoch;
        while self.is_elected(&partition, epoch) {
            let recovered = match election.restore {
                Some(Restoring::Topic) => Box::pin(self.restore_topic(&partition, election)).await,
                _ => self.recover(&partition, election).await,
            };
            let Err(error) = recovered else { break };

            let is_turned_off = election.restore.is_none()
                && !self.node.configs(&self.metadata.image()).is_in_bucket(&partition.topic_partition.topic);
            if is_turned_off || election.deadline.is_some_and(|deadline| env.now() >= deadline) {
                tracing::warn!(partition = %partition.topic_partition, %error,
                    "failed to compare a leader's log with its backup; serving the log as it is");
                let _ = self.remove_marker(&partition).await;
                break;
            }
            tracing::debug!(partition = %partition.topic_partition, %error, "failed to compare a leader's log with the bucket; retrying");
            env.sleep(RETRY_BACKOFF).await;
        }

        if let Some((_, is_done)) =
            partition.tiered().recovery.lock().as_mut().filter(|(known, _)| *known == epoch)
        {
            *is_done = true;
            self.remote.end_claim(&partition);
        }
    }

    /// Whether the replica has no role, and is not being truncated.
    fn is_settled(partition: &Partition<E>) -> bool {
        partition.check_replica(-1).is_err() && partition.truncation_count.load(Ordering::Acquire) == 0
    }

    async fn recover(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        election: Election,
    ) -> Result<(), RecoveryError> {
        let env = &self.node.env;
        // The steps are boxed, because most of the tasks only wait for their turn.
        let claiming = async {
            let turn = self.turns.acquire().await;
            if !Self::is_settled(partition) {
                return Err(RecoveryError::from("the replica still has a role, or is being truncated"));
            }
            let is_partial = election.restore.is_some() || partition.with(|log| is_downloading(log));
            let extent = if is_partial { LogExtent::Partial } else { LogExtent::Whole };
            Ok((
                turn,
                Box::pin(self.remote.claim(partition, election.epoch, election.truncation, extent)).await?,
            ))
        };
        let (_turn, recovery) = match election.deadline.map(|deadline| deadline.saturating_since(env.now())) {
            Some(left) => env::timeout(env, left, claiming).await.ok_or("the store does not respond")??,
            None => claiming.await?,
        };

        let mut tail = None;
        if election.restore == Some(Restoring::Cluster) {
            let reading = Box::pin(self.remote.origin_tail(partition));
            tail = reading.await.inspect_err(|error| self.remote.claim_failed(partition, error))?;
        }
        Box::pin(self.apply(partition, election, recovery, tail)).await
    }

    async fn adopt(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        election: Election,
        adoption: Adoption,
    ) -> Result<(), RecoveryError> {
        let env = &self.node.env;
        let epoch = election.epoch;
        let (from, has_epochs) =
            partition.with(|log| (log.log_end_offset(), log.leader_epochs().latest().is_some()));
        let (start, history, head) = match adoption {
            Adoption::Continue(history) => (history.offsets.end, Some(history), None),
            Adoption::Download(start, head) => (start, None, Some(head)),
        };
        if election.restore.is_none() && !partition.with(|log| is_downloading(log)) {
            let to = head.as_ref().map_or(start, |head| head.end());
            tracing::warn!(partition = %partition.topic_partition, %from, %to, "the leader lacks records that the bucket has; adding them to its log");
        }

        if head.is_some() && election.deadline.is_none() {
            let own = Arc::clone(partition);
            spawn_detached(env, "create", async move { storage::create(&*own).await }).await?;
            env.disk().write_atomic(&partition.with(|log| log.download_marker()), Default::default()).await?;
        }

        if start != from || has_epochs || history.is_some() {
            let keeps_records = head.as_ref().is_some_and(|head| start > head.log_start);
            let restart = match history {
                Some(history) => Restart::After(history),
                None if keeps_records => Restart::TruncatedTo(start),
                None => Restart::EmptyAt(start),
            };
            self.restart(partition, epoch, restart).await?;
        }

        if let Some(head) = head {
            self.remote
                .refill(partition, &head, || Self::is_settled(partition) && self.is_elected(partition, epoch))
                .await?;
        }
        Ok(())
    }

    async fn restart(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        epoch: LeaderEpoch,
        restart: Restart,
    ) -> Result<(), RecoveryError> {
        let truncation = Truncation::begin(partition);
        let this = Arc::clone(self);
        let own = Arc::clone(partition);
        let truncate = async move {
            let is_allowed = || this.is_elected(&own, epoch);
            match restart {
                Restart::After(history) => storage::restart_after(&*own, history, is_allowed).await,
                Restart::TruncatedTo(offset) => storage::truncate_to(&*own, offset, is_allowed).await,
                Restart::EmptyAt(offset) => {
                    storage::truncate_fully_and_start_at(&*own, offset, is_allowed).await
                }
            }
        };

        let truncated = spawn_detached(&self.node.env, "truncate", truncate).await;
        self.truncations.checkpoint(vec![truncation]).await;
        truncated.inspect_err(|error| self.logs.failures.log_failed(&partition.topic_partition, error))?;
        Ok(())
    }

    /// Durably, because a log with the marker waits for the bucket.
    async fn remove_marker(&self, partition: &Arc<Partition<E>>) -> Result<(), RecoveryError> {
        if let Some((marker, dir)) =
            partition.with(|log| is_downloading(log).then(|| (log.download_marker(), log.dir().to_owned())))
        {
            self.logs.flush_all(partition).await?;
            self.node.env.disk().remove_file(&marker).await?;
            self.node.env.disk().sync_dir(&dir).await?;
        }
        Ok(())
    }

    async fn apply(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        election: Election,
        recovery: Recovery,
        tail: Option<Tail>,
    ) -> Result<(), RecoveryError> {
        let env = &self.node.env;
        let failures = &self.logs.failures;
        let epoch = election.epoch;
        if let Some(adoption) = recovery.adopted {
            self.adopt(partition, election, adoption).await?;
        }
        if let Some(tail) = &tail {
            self.append_tail(partition, epoch, tail).await?;
        }

        let end = tail.as_ref().map_or(&recovery.end, |tail| &tail.ending.state);
        let (markers, config) =
            partition.with(|log| (end.lost_markers(log.producers()), Arc::clone(log.config())));
        for marker in &markers {
            let batch = ProducedBatch::marker(*marker, &config, env.wall_clock())?;
            let epoch =
                || (Self::is_settled(partition) && self.is_elected(partition, epoch)).then_some(epoch);
            let appended = storage::append_as_leader(&**partition, &batch, epoch).await;
            appended.inspect_err(|error| failures.append_failed(&partition.topic_partition, error))?;
        }
        if !markers.is_empty() || tail.is_some() {
            self.logs.flush_all(partition).await?;
        }
        self.remove_marker(partition).await
    }
}
