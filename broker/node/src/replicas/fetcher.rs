//! Replica fetchers: [one or more](division) tasks for each broker that leads partitions which this broker follows.
//!
//! Each fetch starts at the log end offset, which also reports the follower's progress. The fetcher appends the records,
//! and truncates those that diverge from the leader's epochs (KIP-101). A partition that fails backs off, and one whose
//! disk stalls is left out; the others continue.
//!
//! This file starts the fetchers and hands partitions to them. Each works in [`rounds`]: [`followed`] decides which
//! partitions to fetch, [`session`] builds the request, [`jobs`] turns the response into disk work, and [`lanes`] runs
//! that. What happens to each log is in [`response`].

mod division;
mod epochs;
mod error;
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
use env::Env;
use image::MetadataImage;
use model::NodeId;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use super::partition::{FollowedLeader, Partition};
use super::throttle::ReplicationThrottle;
use super::truncation::Truncations;
use super::{HeldBatches, Logs, Remote};
use crate::context::NodeContext;
use crate::logs::{LogOwner, PartitionKey};
use crate::raft::MetadataCache;
use failures::FetchFailures;
use rounds::Rounds;

pub(crate) use division::fetchers_per_leader;
pub(super) use lag::Lag;

/// A partition's first backoff, which doubles up to `replica.fetch.backoff.ms`. It is short because the new leader
/// usually just lacks the latest metadata, and writes wait meanwhile.
const BACKOFF_MIN: Duration = Duration::from_millis(20);

/// The broker epoch of a leader that is not registered.
const UNKNOWN_BROKER_EPOCH: i64 = -1;

/// A partition that a fetcher is to fetch, or whose metadata has changed.
struct Added<E: Env> {
    partition: Arc<Partition<E>>,
    /// Whether this broker is in the partition's ISR.
    is_in_sync: bool,
}

/// What the manager shares with the task of one fetcher.
struct ReplicaFetcher<E: Env> {
    leader: NodeId,
    /// The number of this fetcher among those for that leader.
    index: u32,
    /// The partitions that the task has not taken yet.
    added: Mutex<BTreeMap<PartitionKey, Added<E>>>,
    /// Notified when a partition is added.
    changed: Notify,
    /// The broker epoch of the leader.
    broker_epoch: AtomicI64,
    /// Notified when the leader's broker epoch changes. A host that lost power does not close its connections, so a
    /// pending fetch would otherwise wait for its timeout.
    restarted: Notify,
    /// Ends the task.
    retired: Notify,
}

/// The fetchers for one count per leader. They start once all earlier ones and their jobs have ended, so
/// that no two fetch one partition in the same leader epoch.
struct Generation<E: Env> {
    count_per_leader: u32,
    /// The fetchers by their leader and index.
    fetchers: BTreeMap<(NodeId, u32), Arc<ReplicaFetcher<E>>>,
    /// A channel that is closed while no task of this generation runs, because each holds a receiver.
    tasks: watch::Sender<()>,
    /// The channel `tasks` of the previous generation.
    earlier_tasks: watch::Sender<()>,
}

/// The fetchers of this broker.
pub(super) struct FetcherManager<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote: Option<Arc<Remote<E>>>,
    truncations: Arc<Truncations<E>>,
    held: Arc<HeldBatches>,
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
        held: &Arc<HeldBatches>,
    ) -> Self {
        let generation = Generation {
            count_per_leader: 1,
            fetchers: BTreeMap::new(),
            tasks: watch::Sender::default(),
            earlier_tasks: watch::Sender::default(),
        };

        Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            remote,
            truncations: Arc::clone(truncations),
            held: Arc::clone(held),
            throttle: ReplicationThrottle::for_follower(node, metadata),
            failures: FetchFailures::new(&node.config),
            generation: Mutex::new(generation),
        }
    }

    /// Starts fetching a partition from the leader that it now [follows](Partition::follow). The previous fetcher drops
    /// it by itself.
    pub(crate) fn fetch(self: &Arc<Self>, partition: &Arc<Partition<E>>, leader: NodeId) {
        let image = self.metadata.image();
        let key = partition.key();
        let mut generation = self.generation.lock();
        let index = division::fetcher_index(key, generation.count_per_leader);
        let fetcher = match generation.fetchers.get(&(leader, index)) {
            Some(fetcher) => Arc::clone(fetcher),
            None => self.start_fetcher(&mut generation, leader, index),
        };

        let broker_epoch =
            image.cluster.brokers.get(&leader).map_or(UNKNOWN_BROKER_EPOCH, |leader| leader.epoch.0);
        let previous_epoch = fetcher.broker_epoch.swap(broker_epoch, Ordering::Relaxed);
        if previous_epoch != broker_epoch {
            fetcher.restarted.notify_one();
        }

        let registration = image.partition(partition.topic_id, partition.topic_partition.partition);
        let is_in_sync =
            registration.is_some_and(|registration| registration.isr.contains(&self.node.config.node_id));
        fetcher.added.lock().insert(key, Added { partition: Arc::clone(partition), is_in_sync });
        fetcher.changed.notify_one();
    }

    /// Replaces all fetchers if their count per leader has changed.
    pub(super) fn resize(self: &Arc<Self>, image: &MetadataImage) {
        let count = fetchers_per_leader(&self.node, image);

        let mut generation = self.generation.lock();
        if generation.count_per_leader == count {
            return;
        }
        self.replace_generation(&mut generation, count);
        drop(generation);
        tracing::info!(count, "changed the number of replica fetchers for each leader");

        for partition in self.logs.table.all() {
            // A partition whose role is behind the metadata gets its fetcher with its new role.
            if let Some(registration) =
                image.partition(partition.topic_id, partition.topic_partition.partition)
                && partition
                    .follows(FollowedLeader { leader: registration.leader, epoch: registration.leader_epoch })
            {
                self.fetch(&partition, registration.leader);
            }
        }
    }

    /// Drops the partitions that the cancelled tasks have not taken.
    pub(crate) fn clear(&self) {
        for fetcher in self.generation.lock().fetchers.values() {
            fetcher.added.lock().clear();
        }
    }

    fn start_fetcher(
        self: &Arc<Self>,
        generation: &mut Generation<E>,
        leader: NodeId,
        index: u32,
    ) -> Arc<ReplicaFetcher<E>> {
        let fetcher = Arc::new(ReplicaFetcher {
            leader,
            index,
            added: Mutex::default(),
            changed: Notify::new(),
            broker_epoch: AtomicI64::new(UNKNOWN_BROKER_EPOCH),
            restarted: Notify::new(),
            retired: Notify::new(),
        });
        generation.fetchers.insert((leader, index), Arc::clone(&fetcher));

        let rounds = Rounds::new(Arc::clone(self), Arc::clone(&fetcher), generation.tasks.subscribe());
        let earlier_tasks = generation.earlier_tasks.clone();
        let handle = Arc::clone(&fetcher);
        self.node.spawn("follow", async move {
            let run = async {
                earlier_tasks.closed().await;
                rounds.run().await;
            };
            tokio::select! {
                biased;
                () = handle.retired.notified() => {}
                () = run => {}
            }
        });
        fetcher
    }

    /// Retires all fetchers, and begins a generation that has none yet.
    fn replace_generation(&self, generation: &mut Generation<E>, count_per_leader: u32) {
        generation.count_per_leader = count_per_leader;
        for fetcher in std::mem::take(&mut generation.fetchers).into_values() {
            fetcher.retired.notify_one();
        }

        let retired_tasks = std::mem::take(&mut generation.tasks);
        generation.earlier_tasks = retired_tasks.clone();

        // The new generation counts as running until the retired tasks have ended. So its successor waits for them
        // too, even if it starts no task itself.
        let running = generation.tasks.subscribe();
        self.node.spawn("retire-fetchers", async move {
            retired_tasks.closed().await;
            drop(running);
        });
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
