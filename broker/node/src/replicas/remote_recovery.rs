//! Keeps a leader that may lack uploaded records from serving until it has compared its log with the bucket. So an unclean
//! election keeps everything that was uploaded, and an empty disk cannot erase it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use env::Env;
use image::{LEADER_RECOVERING, MetadataImage, MirrorCut, PartitionRegistration};
use model::LeaderEpoch;
use storage::{LogAccess, ProducedBatch};
use tokio::sync::Semaphore;

use super::truncation::{Truncation, Truncations};
use super::{Logs, Partition, Remote};
use crate::context::{NodeContext, spawn_detached};
use crate::logs::LogOwner;
use crate::raft::MetadataCache;

const RETRY_BACKOFF: Duration = Duration::from_millis(300);
const CONCURRENT_RECOVERIES: usize = 32;

pub(super) struct RemoteRecovery<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote: Arc<Remote<E>>,
    truncations: Arc<Truncations<E>>,
    turns: Semaphore,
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
        })
    }

    /// Whether a replica that is elected may lead. Otherwise the caller takes its role away, and calls again later.
    pub(super) fn allows(
        self: &Arc<Self>,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
    ) -> bool {
        if partition.leader_epoch().is_some() || !self.node.configs(image).is_tiered(&partition.at.topic) {
            return true;
        }
        let (epoch, mut state) = (registration.leader_epoch, partition.tiered().recovery.lock());
        if let Some((_, is_done)) = state.filter(|(known, _)| *known == epoch) {
            return is_done;
        }
        let log = partition.try_with(|log| {
            (
                log.leader_epochs().latest(),
                log.size_bytes() == 0 && log.producers().first_unstable_offset().is_some(),
            )
        });
        let Some((latest, may_lack_markers)) = log else { return false };
        let cut = image.mirror_cuts(&partition.at.topic).find(|cut| cut.partition == partition.at.partition);
        let cut = cut.filter(|cut| cut.epoch <= epoch && latest < Some(cut.epoch));
        // A replica whose disk was replaced has left the ISR, unless it was the last member.
        let may_be_new = registration.isr.len() == 1 && epoch.0 > 0 && (latest.is_none() || may_lack_markers);
        if !may_be_new && cut.is_none() && registration.leader_recovery_state != LEADER_RECOVERING {
            return true;
        }
        *state = Some((epoch, false));
        self.node.spawn("remote-recovery", Arc::clone(self).run(Arc::clone(partition), epoch, cut));
        false
    }

    /// Whether the replica still waits to lead in `epoch`.
    fn is_elected(&self, partition: &Partition<E>, epoch: LeaderEpoch) -> bool {
        let image = self.metadata.image();
        let registration =
            image.topic_by_id(partition.topic_id).and_then(|it| it.partitions.get(&partition.at.partition));
        partition.leader_epoch().is_none()
            && registration
                .is_some_and(|it| (it.leader, it.leader_epoch) == (self.node.config.node_id, epoch))
    }

    async fn run(self: Arc<Self>, partition: Arc<Partition<E>>, epoch: LeaderEpoch, cut: Option<MirrorCut>) {
        while self.is_elected(&partition, epoch) {
            let turn = self.turns.acquire().await;
            // Boxed, because most of the tasks only wait for their turn.
            let Err(error) = Box::pin(self.recover(&partition, epoch, cut)).await else { break };
            drop(turn);
            tracing::debug!(partition = %partition.at, %error, "failed to compare a leader's log with the bucket; retrying");
            self.node.env.sleep(RETRY_BACKOFF).await;
        }
        if let Some((_, is_done)) =
            partition.tiered().recovery.lock().as_mut().filter(|(known, _)| *known == epoch)
        {
            *is_done = true;
            self.remote.end_claim(&partition);
        }
    }

    async fn recover(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        epoch: LeaderEpoch,
        cut: Option<MirrorCut>,
    ) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        let (env, failures) = (&self.node.env, &self.logs.failures);
        let is_settled = || {
            partition.check_replica(-1).is_err() && partition.truncation_count.load(Ordering::Acquire) == 0
        };
        if !is_settled() {
            return Err("the replica still has a role, or is being truncated".into());
        }
        let recovery = self.remote.claim(partition, epoch, cut).await?;
        if let Some(history) = recovery.adopted {
            let (from, to) = (partition.with(|log| log.log_end_offset()).0, history.offsets.end.0);
            tracing::warn!(partition = %partition.at, from, to, "the leader lacks records that the bucket has; continuing its log after them");
            let (truncation, this, own) =
                (Truncation::begin(partition), Arc::clone(self), Arc::clone(partition));
            let restart =
                async move { storage::restart_after(&*own, history, || this.is_elected(&own, epoch)).await };
            let restarted = spawn_detached(env, "truncate", restart).await;
            self.truncations.checkpoint(vec![truncation]).await;
            restarted.inspect_err(|error| failures.log_failed(&partition.at, error))?;
        }
        let (markers, config) =
            partition.with(|log| (recovery.end.lost_markers(log.producers()), Arc::clone(log.config())));
        for marker in &markers {
            let batch = ProducedBatch::marker(*marker, &config, env.wall_clock())?;
            let epoch = || (is_settled() && self.is_elected(partition, epoch)).then_some(epoch);
            let appended = storage::append_as_leader(&**partition, &batch, epoch).await;
            appended.inspect_err(|error| failures.append_failed(&partition.at, error))?;
        }
        if !markers.is_empty() {
            self.logs.flush_all(partition).await?;
        }
        Ok(())
    }
}
