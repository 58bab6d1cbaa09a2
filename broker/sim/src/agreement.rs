//! Checks that the nodes agree about their cluster: the quorum and each partition have one leader per epoch, a partition
//! never has fewer replicas than it was created with, and all nodes have the same metadata at the same offset.

use std::collections::BTreeMap;
use std::sync::Arc;

use image::MetadataImage;
use model::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionIndex, TopicPartition, Uuid};
use node::ClusterView;
use parking_lot::Mutex;

use crate::invariants::InvariantChecker;
use crate::plan::Plan;

/// How many metadata images are kept: more than nodes can lag behind each other for long.
const IMAGES_MAX: usize = 500;

/// The ISR size of a partition at one partition epoch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct InSync {
    pub(crate) count: usize,
    /// Incremented by every change of the partition.
    pub(crate) partition_epoch: i32,
}

/// The states that all nodes have reported. Clones share them.
#[derive(Clone)]
pub(crate) struct Agreement {
    /// The replication factor, which no partition may fall below.
    replicas_count: usize,
    reports: Arc<Mutex<Reports>>,
    /// Checks each state change as it happens.
    pub(crate) checker: Arc<InvariantChecker>,
}

#[derive(Default)]
struct Reports {
    quorum_leaders: BTreeMap<LeaderEpoch, NodeId>,
    partition_leaders: BTreeMap<(Uuid, PartitionIndex, LeaderEpoch), NodeId>,
    metadata: BTreeMap<Offset, Arc<MetadataImage>>,
    /// Each node's metadata offset and broker epoch in its latest report.
    latest: BTreeMap<NodeId, (Offset, BrokerEpoch)>,
}

impl Agreement {
    pub(crate) fn new(plan: &Plan) -> Self {
        let checker = Arc::<InvariantChecker>::default();
        checker.partitions.lock().allows_data_loss = plan.allows_data_loss;
        Self { replicas_count: plan.replicas_count as usize, reports: Arc::default(), checker }
    }

    /// Records a node's view of the cluster, and checks it against all earlier ones.
    pub(crate) fn record_view(&self, node: NodeId, view: &ClusterView) {
        let mut reports = self.reports.lock();
        let reports = &mut *reports;
        if let (epoch, Some(leader)) = view.quorum_leader {
            let other = *reports.quorum_leaders.entry(epoch).or_insert(leader);
            assert!(
                other == leader,
                "two leaders: nodes {other} and {leader} lead the quorum in epoch {epoch} (reported by node {node})"
            );
        }

        for led in &view.led_partitions {
            let other = *reports.partition_leaders.entry(*led).or_insert(node);
            let (topic, partition, epoch) = led;
            assert!(
                other == node,
                "two leaders: nodes {other} and {node} lead {topic}-{partition} in epoch {epoch}"
            );
        }

        let latest = (view.metadata_end, view.broker_epoch);
        if reports.latest.insert(node, latest) == Some(latest) {
            return;
        }

        if tracing::enabled!(tracing::Level::DEBUG)
            && let Some((_, newest)) = reports.metadata.range(..view.metadata_end).next_back()
        {
            log_changes(newest, view);
        }

        let known = reports.metadata.entry(view.metadata_end).or_insert_with(|| Arc::clone(&view.metadata));
        // State that a snapshot omits may differ.
        assert!(
            *known == view.metadata || known.to_records() == view.metadata.to_records(),
            "metadata: the image of node {node} at offset {} differs from other nodes'",
            view.metadata_end
        );

        for (topic, index, partition) in view.metadata.topics.partitions() {
            let count = partition.replicas.len();
            assert!(
                count >= self.replicas_count,
                "replica count: {}-{index} has only {count} replicas: {partition:?}",
                topic.name
            );
        }

        while reports.metadata.len() > IMAGES_MAX {
            reports.metadata.pop_first();
        }
    }

    /// No node counts as running until it reports again.
    pub(crate) fn reset_liveness(&self) {
        self.reports.lock().latest.clear();
    }

    /// The newest metadata that is known to be committed.
    pub(crate) fn newest(&self) -> Option<Arc<MetadataImage>> {
        self.reports.lock().metadata.last_key_value().map(|(_, image)| Arc::clone(image))
    }

    /// The ISR size of a partition in the newest metadata that its leader has.
    pub(crate) fn in_sync(&self, topic_partition: &TopicPartition) -> Option<InSync> {
        let reports = self.reports.lock();
        let (_, newest) = reports.metadata.last_key_value()?;
        let leader = newest.topic(&topic_partition.topic)?.partitions.get(&topic_partition.partition)?.leader;
        let image = reports.metadata.get(&reports.latest.get(&leader)?.0)?;
        let partition = image.topic(&topic_partition.topic)?.partitions.get(&topic_partition.partition)?;
        Some(InSync { count: partition.isr.len(), partition_epoch: partition.partition_epoch })
    }

    /// The newest metadata offset of any node, and the partition epoch at that offset; see [`InSync`].
    pub(crate) fn partition_epoch(&self, partition: &TopicPartition) -> Option<(Offset, i32)> {
        let reports = self.reports.lock();
        let (end, image) = reports.metadata.last_key_value()?;
        Some((*end, image.topic(&partition.topic)?.partitions.get(&partition.partition)?.partition_epoch))
    }

    /// A partition's replicas in the newest metadata.
    pub(crate) fn replicas(&self, partition: &TopicPartition) -> Option<Vec<NodeId>> {
        Some(self.newest()?.topic(&partition.topic)?.partitions.get(&partition.partition)?.replicas.clone())
    }

    /// The newest leader epoch of a partition that any node knows.
    pub(crate) fn leader_epoch(&self, partition: &TopicPartition) -> Option<LeaderEpoch> {
        let metadata = self.newest()?;
        Some(metadata.topic(&partition.topic)?.partitions.get(&partition.partition)?.leader_epoch)
    }

    /// Why the cluster is not healthy, if it is not: a node is down or fenced, or a partition is not fully in sync. The
    /// first `brokers_count` nodes are brokers.
    pub(crate) fn unhealthy_reason(&self, nodes_count: usize, brokers_count: usize) -> Option<String> {
        let Some(image) = self.newest() else { return Some("no metadata".to_owned()) };
        let latest = self.reports.lock().latest.clone();
        if latest.len() < nodes_count {
            return Some(format!("{} of {nodes_count} nodes are running", latest.len()));
        }

        let is_active = |(id, (_, epoch)): &(&NodeId, &(Offset, BrokerEpoch))| {
            let registered = image.cluster.brokers.get(*id);
            registered.is_some_and(|broker| broker.is_active() && broker.epoch == *epoch)
        };
        let mut brokers = latest.iter().filter(|(id, _)| id.0 as usize <= brokers_count);
        if let Some((inactive, _)) = brokers.find(|latest| !is_active(latest)) {
            return Some(format!("broker {inactive} is unregistered or fenced"));
        }

        let mut partitions = image.topics.partitions();
        let lagging = partitions.find(|(_, _, partition)| {
            partition.isr.len() < partition.replicas.len()
                || partition.leader == NodeId::NONE
                || partition.is_reassigning()
        });
        lagging.map(|(topic, index, partition)| format!("{}-{index}: {partition:?}", topic.name))
    }
}

/// Logs the partitions that changed, for debugging a failed seed.
fn log_changes(before: &MetadataImage, view: &ClusterView) {
    for (topic, index, now) in view.metadata.topics.partitions() {
        let known = before.topic(&topic.name).and_then(|topic| topic.partitions.get(&index));
        if known.is_some_and(|known| known.partition_epoch != now.partition_epoch) {
            tracing::debug!(at = view.metadata_end.0, partition = format!("{}-{index}", topic.name),
                leader = now.leader.0, epoch = now.leader_epoch.0, isr = ?now.isr, elr = ?now.elr,
                replicas = ?now.replicas, "partition changed");
        }
    }
}
