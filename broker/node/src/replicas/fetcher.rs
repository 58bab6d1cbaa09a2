//! Replica fetchers: `num.replica.fetchers` tasks for each broker that leads partitions which this broker follows.
//!
//! Each fetch starts at the log end offset, which also reports the follower's progress. The fetcher appends the records,
//! and truncates those that diverge from the leader's epochs (KIP-101). A partition that fails backs off, and one whose
//! disk stalls is left out; the others continue.

mod epochs;
mod failures;
mod first_copy;
mod followed;
mod jobs;
mod lag;
mod lanes;
mod response;
mod rounds;
mod session;
mod tiered;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use controller::MIRROR_FEATURE;
use controller::config::ConfigValue;
use env::Env;
use futures::FutureExt;
use image::MetadataImage;
use model::NodeId;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use super::partition::{FollowedLeader, Partition};
use super::throttle::ReplicationThrottle;
use super::truncation::Truncations;
use super::{Logs, Remote};
use crate::context::NodeContext;
use crate::logs::{LogOwner, PartitionKey};
use crate::raft::MetadataCache;
use failures::FetchFailures;
use rounds::Rounds;

pub(super) use lag::Lag;

/// A partition's first backoff, which doubles up to `replica.fetch.backoff.ms`. It is short because the new leader
/// usually just lacks the latest metadata, and writes wait meanwhile.
const BACKOFF_MIN: Duration = Duration::from_millis(20);
/// The most fetchers for one leader. Each needs a connection and one of the leader's fetch sessions.
const FETCHER_COUNT_MAX: i32 = 64;

/// A partition to fetch, and whether this broker is in its ISR.
type Added<E> = (Arc<Partition<E>>, bool);

/// What the manager shares with the task of one fetcher.
struct ReplicaFetcher<E: Env> {
    leader: NodeId,
    /// Its number among the fetchers of that leader.
    index: u32,
    /// The partitions that the task has not taken yet.
    added: Mutex<BTreeMap<PartitionKey, Added<E>>>,
    changed: Notify,
    /// The broker epoch of the leader.
    broker_epoch: AtomicI64,
    /// Notified when the leader's broker epoch changes. A host that lost power does not close its connections, so a
    /// pending fetch would otherwise wait for its timeout.
    restarted: Notify,
    /// Ends the task.
    retired: Notify,
}

/// The fetchers for one value of `num.replica.fetchers`. They start once all earlier ones and their jobs have ended, so
/// that no two fetch one partition in the same leader epoch.
struct Generation<E: Env> {
    count_per_leader: u32,
    fetchers: BTreeMap<(NodeId, u32), Arc<ReplicaFetcher<E>>>,
    /// Each task of this generation holds a receiver.
    tasks: watch::Sender<()>,
    /// The same for the earlier generations.
    earlier_tasks: watch::Sender<()>,
}

/// The fetchers of this broker.
pub(super) struct FetcherManager<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote: Option<Arc<Remote<E>>>,
    truncations: Arc<Truncations<E>>,
    throttle: ReplicationThrottle<E>,
    failures: FetchFailures,
    generation: Mutex<Generation<E>>,
}

impl<E: Env> FetcherManager<E> {
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        logs: &Arc<Logs<E>>,
        remote: Option<Arc<Remote<E>>>,
        truncations: &Arc<Truncations<E>>,
    ) -> Self {
        let (fetchers, tasks, earlier_tasks) = Default::default();
        Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            remote,
            truncations: Arc::clone(truncations),
            throttle: ReplicationThrottle::for_follower(node, metadata),
            failures: FetchFailures::new(&node.config),
            generation: Mutex::new(Generation { count_per_leader: 1, fetchers, tasks, earlier_tasks }),
        }
    }

    /// Starts fetching a partition from the leader that it now [follows](Partition::follow). The previous fetcher drops
    /// it by itself.
    pub(crate) fn fetch(self: &Arc<Self>, partition: &Arc<Partition<E>>, leader: NodeId) {
        let image = self.metadata.image();
        let key = partition.key();
        let Generation { count_per_leader, fetchers, tasks, earlier_tasks } = &mut *self.generation.lock();
        let index = (u32::from(key.0.0[0]) + key.1.unsigned_abs()) % *count_per_leader;
        let fetcher = fetchers.entry((leader, index)).or_insert_with(|| {
            let (added, changed, restarted, retired) = Default::default();
            let broker_epoch = AtomicI64::new(-1);
            let fetcher =
                Arc::new(ReplicaFetcher { leader, index, added, changed, broker_epoch, restarted, retired });
            let rounds = Rounds::new(Arc::clone(self), Arc::clone(&fetcher), tasks.subscribe());
            let earlier_tasks = earlier_tasks.clone();
            let own = Arc::clone(&fetcher);
            self.node.spawn("follow", async move {
                tokio::select! {
                    biased;
                    () = own.retired.notified() => {}
                    () = earlier_tasks.closed().then(|()| rounds.run()) => {}
                }
            });
            fetcher
        });

        let broker_epoch = image.cluster.brokers.get(&leader).map_or(-1, |leader| leader.epoch.0);
        if fetcher.broker_epoch.swap(broker_epoch, Ordering::Relaxed) != broker_epoch {
            fetcher.restarted.notify_one();
        }

        let registration = image.partition(partition.topic_id, partition.topic_partition.partition);
        let is_in_sync = registration.is_some_and(|it| it.isr.contains(&self.node.config.node_id));
        fetcher.added.lock().insert(key, (Arc::clone(partition), is_in_sync));
        fetcher.changed.notify_one();
    }

    /// Replaces all fetchers if `num.replica.fetchers` has changed.
    pub(super) fn resize(self: &Arc<Self>, image: &MetadataImage) {
        let count = match self.node.configs(image).effective_broker("num.replica.fetchers") {
            Some(ConfigValue::Int(count)) => count.clamp(1, FETCHER_COUNT_MAX).unsigned_abs(),
            _ => 1,
        };
        {
            let mut generation = self.generation.lock();
            if std::mem::replace(&mut generation.count_per_leader, count) == count {
                return;
            }
            for fetcher in std::mem::take(&mut generation.fetchers).into_values() {
                fetcher.retired.notify_one();
            }

            let retired = std::mem::take(&mut generation.tasks);
            let held = generation.tasks.subscribe();
            generation.earlier_tasks = retired.clone();

            // The next generation waits for these tasks too, even if this one starts none.
            self.node.spawn("retire-fetchers", async move { retired.closed().map(|()| drop(held)).await });
        }
        for partition in self.logs.table.all() {
            // The others are fetched when they get their new role.
            if let Some(it) = image.partition(partition.topic_id, partition.topic_partition.partition)
                && partition.follows(FollowedLeader { leader: it.leader, epoch: it.leader_epoch })
            {
                self.fetch(&partition, it.leader);
            }
        }
    }

    /// Drops the partitions that the cancelled tasks have not taken.
    pub(crate) fn clear(&self) {
        for fetcher in self.generation.lock().fetchers.values() {
            fetcher.added.lock().clear();
        }
    }

    fn fetcher_count(&self) -> usize {
        self.generation.lock().fetchers.len()
    }

    /// Whether a broker has registered with a feature that Apache Kafka lacks.
    fn is_ottla(&self, broker: NodeId) -> bool {
        let image = self.metadata.image();
        image.cluster.brokers.get(&broker).is_some_and(|broker| broker.features.contains_key(MIRROR_FEATURE))
    }
}
