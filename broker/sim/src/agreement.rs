//! What nodes say of their cluster, and the verdicts on it: there is one leader of the quorum in an epoch, one leader of a
//! partition in an epoch, never fewer replicas than it was created with, and the same metadata behind the same offset.

use std::collections::BTreeMap;
use std::sync::Arc;

use image::MetadataImage;
use model::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionIndex, TopicPartition, Uuid};
use node::Belief;
use parking_lot::Mutex;

use crate::plan::Plan;
use crate::invariants::Witness;

/// How many offsets are remembered with their metadata: more than nodes can be apart for long.
const IMAGES_MAX: usize = 500;

/// How many replicas of a partition are in sync, and since when.
#[derive(Clone, Copy, Debug)]
pub(crate) struct InSync {
    pub(crate) count: usize,
    /// Another one after each change of the partition.
    pub(crate) partition_epoch: i32,
}

/// What all nodes have said. Clones share it.
#[derive(Clone)]
pub(crate) struct Agreement {
    /// How many replicas each partition has at any time.
    replicas_count: usize,
    said: Arc<Mutex<Said>>,
    /// What they were seen to do.
    pub(crate) witness: Arc<Witness>,
}

#[derive(Default)]
struct Said {
    quorum_leaders: BTreeMap<LeaderEpoch, NodeId>,
    partition_leaders: BTreeMap<(Uuid, PartitionIndex, LeaderEpoch), NodeId>,
    metadata: BTreeMap<Offset, Arc<MetadataImage>>,
    /// How far each node's metadata went when it was heard last, and as which process it was registered.
    heard: BTreeMap<NodeId, (Offset, BrokerEpoch)>,
}

impl Agreement {
    pub(crate) fn new(plan: &Plan) -> Self {
        let witness = Arc::<Witness>::default();
        witness.partitions.lock().may_lose = plan.may_lose;
        Self { replicas_count: plan.replicas_count as usize, said: Arc::default(), witness }
    }

    /// A node says what it takes for true.
    pub(crate) fn hear(&self, node: NodeId, belief: &Belief) {
        let mut said = self.said.lock();
        let said = &mut *said;
        if let (epoch, Some(leader)) = belief.quorum_leader {
            let other = *said.quorum_leaders.entry(epoch).or_insert(leader);
            assert!(
                other == leader,
                "two leaders: of the quorum in epoch {epoch}, {other} and, as {node} says, {leader}"
            );
        }
        for led in &belief.led {
            let other = *said.partition_leaders.entry(*led).or_insert(node);
            let (topic, partition, epoch) = led;
            assert!(
                other == node,
                "two leaders: of {topic}-{partition} in epoch {epoch}, {other} and {node}"
            );
        }
        let heard = (belief.metadata_end, belief.broker_epoch);
        if said.heard.insert(node, heard) == Some(heard) {
            return;
        }
        if tracing::enabled!(tracing::Level::DEBUG)
            && let Some((_, newest)) = said.metadata.range(..belief.metadata_end).next_back()
        {
            log_changes(newest, belief);
        }
        let known = said.metadata.entry(belief.metadata_end).or_insert_with(|| Arc::clone(&belief.metadata));
        // What a snapshot leaves out may differ.
        assert!(
            *known == belief.metadata || known.to_records() == belief.metadata.to_records(),
            "metadata: {node} has another image at {} than others",
            belief.metadata_end
        );
        for (topic, index, partition) in belief.metadata.topics.partitions() {
            let count = partition.replicas.len();
            assert!(
                count >= self.replicas_count,
                "only {count} replicas: {}-{index}, {partition:?}",
                topic.name
            );
        }
        while said.metadata.len() > IMAGES_MAX {
            said.metadata.pop_first();
        }
    }

    /// Nobody counts as running until it is heard again.
    pub(crate) fn forget_all(&self) {
        self.said.lock().heard.clear();
    }

    /// The newest metadata that is known to be committed.
    fn newest(&self) -> Option<Arc<MetadataImage>> {
        self.said.lock().metadata.last_key_value().map(|(_, image)| Arc::clone(image))
    }

    /// How many replicas of a partition are in sync, by the newest metadata that its leader knows.
    pub(crate) fn in_sync(&self, at: &TopicPartition) -> Option<InSync> {
        let said = self.said.lock();
        let (_, newest) = said.metadata.last_key_value()?;
        let leader = newest.topic(&at.topic)?.partitions.get(&at.partition)?.leader;
        let image = said.metadata.get(&said.heard.get(&leader)?.0)?;
        let partition = image.topic(&at.topic)?.partitions.get(&at.partition)?;
        Some(InSync { count: partition.isr.len(), partition_epoch: partition.partition_epoch })
    }

    /// How far the newest metadata goes that anybody knows, and the partition's number by it; see [`InSync`].
    pub(crate) fn partition_epoch(&self, at: &TopicPartition) -> Option<(Offset, i32)> {
        let said = self.said.lock();
        let (end, image) = said.metadata.last_key_value()?;
        Some((*end, image.topic(&at.topic)?.partitions.get(&at.partition)?.partition_epoch))
    }

    /// Where a partition's replicas are, by the newest metadata.
    pub(crate) fn replicas(&self, at: &TopicPartition) -> Option<Vec<NodeId>> {
        Some(self.newest()?.topic(&at.topic)?.partitions.get(&at.partition)?.replicas.clone())
    }

    /// The newest leader epoch of a partition that anybody knows of.
    pub(crate) fn leader_epoch(&self, at: &TopicPartition) -> Option<LeaderEpoch> {
        let metadata = self.newest()?;
        Some(metadata.topic(&at.topic)?.partitions.get(&at.partition)?.leader_epoch)
    }

    /// What is not as it should be in a healthy cluster of so many nodes, of which the first are brokers: who is away, which
    /// replicas are not in sync.
    pub(crate) fn missing(&self, nodes_count: usize, brokers_count: usize) -> Option<String> {
        let Some(image) = self.newest() else { return Some("no metadata".to_owned()) };
        let heard = self.said.lock().heard.clone();
        if heard.len() < nodes_count {
            return Some(format!("{} of {nodes_count} nodes run", heard.len()));
        }
        let is_there = |(id, (_, epoch)): &(&NodeId, &(Offset, BrokerEpoch))| {
            let registered = image.cluster.brokers.get(*id);
            registered.is_some_and(|broker| broker.is_active() && broker.epoch == *epoch)
        };
        let mut brokers = heard.iter().filter(|(id, _)| id.0 as usize <= brokers_count);
        if let Some((away, _)) = brokers.find(|heard| !is_there(heard)) {
            return Some(format!("broker {away} is not registered, or fenced"));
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

/// Says what has become of partitions, for who looks into a failure.
fn log_changes(before: &MetadataImage, belief: &Belief) {
    for (topic, index, now) in belief.metadata.topics.partitions() {
        let known = before.topic(&topic.name).and_then(|topic| topic.partitions.get(&index));
        if known.is_some_and(|known| known.partition_epoch != now.partition_epoch) {
            tracing::debug!(at = belief.metadata_end.0, partition = format!("{}-{index}", topic.name),
                leader = now.leader.0, epoch = now.leader_epoch.0, isr = ?now.isr, elr = ?now.elr,
                replicas = ?now.replicas, "partition");
        }
    }
}
