//! Partition invariants: every ISR and ELR member (KIP-966) has all committed records, and a partition has a leader if
//! one of them can lead. Flushed records survive a restart, and committed records are never truncated.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::{MetadataImage, PartitionRegistration};
use model::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionIndex, TopicPartition};
use sim_world::SimEnv;
use storage::Log;

use crate::workload::TRANSIENT_TOPIC_PREFIX;

/// The observed state of all partitions.
#[derive(Default)]
pub(crate) struct Partitions {
    /// The newest committed metadata image, and its end offset.
    metadata: (Offset, Arc<MetadataImage>),
    /// By directory name, and therefore only for topics whose names are never reused.
    logs: BTreeMap<String, Logs>,
    /// The processes that were asked to shut down gracefully.
    stopped: BTreeSet<(NodeId, BrokerEpoch)>,
    /// The nodes that may have lost records, which the controller cannot know until they register again.
    undetected_losses: BTreeSet<NodeId>,
    /// The brokers that may have lost records, until all replicas of their partitions are in sync again.
    lossy_brokers: BTreeSet<NodeId>,
    /// The node, directory name and base offset of a segment whose file was removed, until its log is opened.
    pub(crate) lost_segment: Option<(NodeId, String, Offset)>,
    /// See [`Plan::allows_data_loss`](crate::plan::Plan::may_lose).
    pub(crate) allows_data_loss: bool,
}

/// The replicas of one partition.
struct Logs {
    topic_partition: TopicPartition,
    /// The highest of all high watermarks.
    committed: Offset,
    replicas: BTreeMap<NodeId, Replica>,
}

struct Replica {
    process: u64,
    start: Offset,
    end: Offset,
    /// The highest offset that any process of this node knew to be committed.
    committed: Offset,
    /// The offset and epoch of the last durable record.
    flushed: Option<(Offset, LeaderEpoch)>,
    /// Whether a segment before the active one has unflushed records.
    has_just_rolled: bool,
}

impl Partitions {
    pub(super) fn check_log(&mut self, node: NodeId, process: u64, log: &Log<SimEnv>) {
        let name =
            log.dir().to_str().and_then(|dir| dir.rsplit('/').next()).expect("a partition's directory");
        if name.starts_with(TRANSIENT_TOPIC_PREFIX) {
            return;
        }

        let logs = match self.logs.get_mut(name) {
            Some(logs) => logs,
            None => self.logs.entry(name.to_owned()).or_insert(Logs::named(name)),
        };
        let end = log.log_end_offset();
        let last = log.recovery_point().plus(-1);
        let flushed =
            Some(last).filter(|last| *last >= log.log_start_offset()).zip(log.leader_epochs().epoch_at(last));
        let has_just_rolled = log.segment_base_offsets().last() > Some(log.recovery_point());
        let known = logs.replicas.get(&node).map_or(Offset(0), |before| before.committed);
        let committed = known.min(end).max(log.high_watermark());
        let start = log.log_start_offset();
        let before =
            logs.replicas.insert(node, Replica { process, start, end, committed, flushed, has_just_rolled });

        if let Some((.., base)) = self.lost_segment.take_if(|(id, dir, _)| *id == node && dir == name) {
            let was_needed = log.has_files() && before.as_ref().is_some_and(|before| before.start <= base);
            assert!(
                !was_needed || log.segment_base_offsets().any(|known| known == base),
                "lost: node {node} takes the lost segment {name}@{base} for deleted"
            );
        }

        if before.as_ref().is_some_and(|before| before.process == process) && end > log.log_start_offset() {
            assert!(
                end >= known || self.allows_data_loss,
                "lost: node {node} truncated {name} to {end}, below the committed offset {known}"
            );
        }

        // A log without files may have been reassigned away and back.
        let reopened = before.as_ref().filter(|before| before.process != process && log.has_files());
        if let Some((last, epoch)) = reopened.and_then(|before| before.flushed) {
            assert!(end > last, "lost: {name}@{last} was flushed on node {node}, whose log ends at {end}");
            let now = log.leader_epochs().epoch_at(last);
            assert!(
                now == Some(epoch),
                "changed: {name}@{last} on node {node} had leader epoch {epoch}, and now has {now:?}"
            );
        }

        if log.high_watermark() > logs.committed || before.is_some_and(|before| end < before.end) {
            logs.committed = logs.committed.max(log.high_watermark());
            if !self.allows_data_loss {
                logs.check_leader_candidates(&self.metadata.1, &self.undetected_losses);
            }
        }
    }

    pub(super) fn check_metadata(&mut self, committed @ (end, image): &(Offset, Arc<MetadataImage>)) {
        if *end <= self.metadata.0 {
            return;
        }

        let (_, before) = std::mem::replace(&mut self.metadata, committed.clone());
        let mut crashed = Vec::new();
        for (id, was) in &before.cluster.brokers {
            if image.cluster.brokers.get(id).is_some_and(|broker| broker.epoch != was.epoch) {
                self.undetected_losses.remove(id);
                crashed.extend(Some(*id).filter(|id| !self.stopped.contains(&(*id, was.epoch))));
            }
        }

        let is_active = |id| image.cluster.brokers.get(id).is_some_and(|broker| broker.is_active());
        for (topic, index, partition) in image.topics.partitions() {
            let have_all_crashed = leader_candidates(partition).next().is_none();
            let violation = match partition.leader {
                _ if partition.elr.iter().any(|id| crashed.contains(id)) => "crashed broker in the ELR",
                NodeId::NONE if leader_candidates(partition).any(is_active) => {
                    "no leader despite a candidate"
                }
                NodeId::NONE if have_all_crashed && partition.last_known_elr.iter().all(is_active) => {
                    "no leader despite a candidate"
                }
                NodeId::NONE => continue,
                _ if partition.isr.iter().any(|id| self.is_fenced(*id)) => "fenced broker in the ISR",
                _ => continue,
            };
            panic!("{violation}: {}-{index} at {end}, {partition:?}", topic.name);
        }

        if !self.allows_data_loss {
            self.logs.values().for_each(|logs| logs.check_leader_candidates(image, &self.undetected_losses));
        }

        self.lossy_brokers.retain(|id| {
            let mut own = image.topics.partitions().filter(|(.., partition)| partition.replicas.contains(id));
            self.undetected_losses.contains(id)
                || own.any(|(.., partition)| partition.isr.len() < partition.replicas.len())
        });
    }

    /// Whether a node may lose its unflushed data now, given the limit on such brokers. If so, it counts towards the
    /// limit.
    pub(crate) fn try_allow_loss(&mut self, node: NodeId, lossy_brokers_max: usize) -> bool {
        if self.allows_data_loss || !self.metadata.1.cluster.brokers.contains_key(&node) {
            return true;
        }
        let is_allowed = self.lossy_brokers.contains(&node) || self.lossy_brokers.len() < lossy_brokers_max;
        if is_allowed {
            self.lossy_brokers.insert(node);
            self.undetected_losses.insert(node);
        }
        is_allowed
    }

    /// Records that a process was asked to shut down gracefully.
    pub(crate) fn record_graceful_stop(&mut self, node: NodeId, epoch: BrokerEpoch) {
        self.stopped.insert((node, epoch));
    }

    /// Records that a node may have lost its unflushed data, or any data unless its disk `is_intact`.
    pub(crate) fn record_possible_loss(&mut self, node: NodeId, is_intact: bool) {
        self.undetected_losses.insert(node);
        if !is_intact {
            for logs in self.logs.values_mut() {
                logs.replicas.remove(&node);
            }
        }
    }

    /// The sum of the high watermarks of the chosen partitions.
    pub(crate) fn committed_count(&self, is_chosen: impl Fn(&TopicPartition) -> bool) -> i64 {
        self.logs.values().filter(|logs| is_chosen(&logs.topic_partition)).map(|logs| logs.committed.0).sum()
    }

    /// The newest committed metadata.
    pub(crate) fn image(&self) -> Arc<MetadataImage> {
        Arc::clone(&self.metadata.1)
    }

    /// The high watermark of each partition.
    pub(crate) fn committed(&self) -> BTreeMap<TopicPartition, Offset> {
        self.logs.values().map(|logs| (logs.topic_partition.clone(), logs.committed)).collect()
    }

    /// Whether a node has rolled a segment and not flushed the previous one.
    pub(crate) fn has_just_rolled(&self, node: NodeId) -> bool {
        self.logs.values().any(|logs| logs.replicas.get(&node).is_some_and(|replica| replica.has_just_rolled))
    }

    /// A partition's leader in the newest committed metadata.
    pub(crate) fn leader(&self, partition: &TopicPartition) -> Option<NodeId> {
        Some(self.metadata.1.topic(&partition.topic)?.partitions.get(&partition.partition)?.leader)
    }

    /// Whether a node is fenced or is not a registered broker.
    pub(crate) fn is_fenced(&self, node: NodeId) -> bool {
        self.metadata.1.cluster.brokers.get(&node).is_none_or(|broker| broker.fenced)
    }

    /// Whether any partition of a topic has a non-empty ELR.
    pub(crate) fn has_elr_members(&self, topic: &str) -> bool {
        let topic = self.metadata.1.topic(topic);
        topic.is_some_and(|topic| topic.partitions.values().any(|partition| !partition.elr.is_empty()))
    }
}

impl Logs {
    fn named(dir: &str) -> Self {
        let parts = dir.rsplit_once('-').and_then(|(topic, index)| Some((topic, index.parse().ok()?)));
        let (topic, index) = parts.expect("a topic and a number");
        Self {
            topic_partition: TopicPartition::new(topic, PartitionIndex(index)),
            committed: Offset(0),
            replicas: BTreeMap::new(),
        }
    }

    fn check_leader_candidates(&self, image: &MetadataImage, undetected_losses: &BTreeSet<NodeId>) {
        let Self { topic_partition, committed, replicas } = self;
        let partition = image
            .topic(&topic_partition.topic)
            .and_then(|topic| topic.partitions.get(&topic_partition.partition));
        for id in partition
            .into_iter()
            .flat_map(|partition| leader_candidates(partition))
            .filter(|id| !undetected_losses.contains(id))
        {
            let end = replicas.get(id).map_or(Offset(0), |replica| replica.end);
            assert!(
                end >= *committed,
                "incomplete ISR or ELR member: {topic_partition} on node {id} ends at {end}, \
                 below the committed offset {committed}: {partition:?}"
            );
        }
    }
}

fn leader_candidates(partition: &PartitionRegistration) -> impl Iterator<Item = &NodeId> {
    partition.isr.iter().filter(|_| !partition.is_comparing_logs()).chain(&partition.elr)
}
