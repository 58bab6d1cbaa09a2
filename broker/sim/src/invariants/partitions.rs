//! Whoever may lead a partition next, as a member of its ISR or ELR, has all that was ever committed (KIP-966), and a partition
//! is led if one of them can. What a log has flushed, the next process finds, and what is committed is never cut off.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::{MetadataImage, PartitionRegistration};
use model::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionIndex, TopicPartition};
use storage::Log;

use crate::SimEnv;
use crate::workload::PASSING_PREFIX;

/// What was seen of partitions.
#[derive(Default)]
pub(crate) struct Partitions {
    /// The newest that is committed, and the offset behind it.
    metadata: (Offset, Arc<MetadataImage>),
    /// By the name of their directories, and so only of topics whose names are never given again.
    logs: BTreeMap<String, Logs>,
    /// The processes that were asked to stop in order.
    stopped: BTreeSet<(NodeId, BrokerEpoch)>,
    /// The nodes that may have lost records, of which the controller cannot know before they register again.
    robbed: BTreeSet<NodeId>,
    /// The same brokers, until all replicas of their partitions are in sync again.
    losers: BTreeSet<NodeId>,
    /// See [`Plan::may_lose`](crate::plan::Plan::may_lose).
    pub(crate) may_lose: bool,
}

/// The replicas of one partition.
struct Logs {
    at: TopicPartition,
    /// The highest of all high watermarks.
    committed: Offset,
    replicas: BTreeMap<NodeId, Replica>,
}

struct Replica {
    process: u64,
    end: Offset,
    /// How much of the log some process of this node knew to be committed.
    committed: Offset,
    /// The last record that is on disk for good.
    flushed: Option<(Offset, LeaderEpoch)>,
    /// Whether more than the last segment is not.
    has_just_rolled: bool,
}

impl Partitions {
    pub(super) fn see_log(&mut self, node: NodeId, process: u64, log: &Log<SimEnv>) {
        let name =
            log.dir().to_str().and_then(|dir| dir.rsplit('/').next()).expect("a partition's directory");
        if name.starts_with(PASSING_PREFIX) {
            return;
        }
        let logs = match self.logs.get_mut(name) {
            Some(logs) => logs,
            None => self.logs.entry(name.to_owned()).or_insert(Logs::named(name)),
        };
        let (end, last) = (log.log_end_offset(), log.recovery_point().plus(-1));
        let flushed =
            Some(last).filter(|last| *last >= log.log_start_offset()).zip(log.leader_epochs().epoch_of(last));
        let has_just_rolled = log.segment_base_offsets().last() > Some(log.recovery_point());
        let known = logs.replicas.get(&node).map_or(Offset(0), |before| before.committed);
        let committed = known.min(end).max(log.high_watermark());
        let before =
            logs.replicas.insert(node, Replica { process, end, committed, flushed, has_just_rolled });
        if before.as_ref().is_some_and(|before| before.process == process) && end > log.log_start_offset() {
            assert!(
                end >= known || self.may_lose,
                "lost: {node} cuts {name} to {end}, and had {known} committed"
            );
        }
        // One without files may have been moved away, and back.
        let reopened = before.as_ref().filter(|before| before.process != process && log.has_files());
        if let Some((last, epoch)) = reopened.and_then(|before| before.flushed) {
            assert!(end > last, "lost: {name}@{last} was flushed on {node}, whose log ends at {end}");
            let now = log.leader_epochs().epoch_of(last);
            assert!(
                now == Some(epoch),
                "changed: {name}@{last} on {node} was of epoch {epoch}, and is of {now:?}"
            );
        }
        if log.high_watermark() > logs.committed || before.is_some_and(|before| end < before.end) {
            logs.committed = logs.committed.max(log.high_watermark());
            if !self.may_lose {
                logs.are_trusted_rightly(&self.metadata.1, &self.robbed);
            }
        }
    }

    pub(super) fn see_metadata(&mut self, committed @ (end, image): &(Offset, Arc<MetadataImage>)) {
        if *end <= self.metadata.0 {
            return;
        }
        let (_, before) = std::mem::replace(&mut self.metadata, committed.clone());
        let mut crashed = Vec::new();
        for (id, was) in &before.cluster.brokers {
            if image.cluster.brokers.get(id).is_some_and(|broker| broker.epoch != was.epoch) {
                self.robbed.remove(id);
                crashed.extend(Some(*id).filter(|id| !self.stopped.contains(&(*id, was.epoch))));
            }
        }
        let is_active = |id| image.cluster.brokers.get(id).is_some_and(|broker| broker.is_active());
        for (topic, index, partition) in image.topics.partitions() {
            let have_all_crashed = trusted(partition).next().is_none();
            let wrong = match partition.leader {
                _ if partition.elr.iter().any(|id| crashed.contains(id)) => "eligible after a crash",
                NodeId::NONE if trusted(partition).any(is_active) => "needlessly without a leader",
                NodeId::NONE if have_all_crashed && partition.last_known_elr.iter().all(is_active) => {
                    "needlessly without a leader"
                }
                NodeId::NONE => continue,
                _ if partition.isr.iter().any(|id| self.is_fenced(*id)) => "fenced and in sync",
                _ => continue,
            };
            panic!("{wrong}: {}-{index} at {end}, {partition:?}", topic.name);
        }
        if !self.may_lose {
            self.logs.values().for_each(|logs| logs.are_trusted_rightly(image, &self.robbed));
        }
        self.losers.retain(|id| {
            let mut own = image.topics.partitions().filter(|(.., partition)| partition.replicas.contains(id));
            self.robbed.contains(id)
                || own.any(|(.., partition)| partition.isr.len() < partition.replicas.len())
        });
    }

    /// Whether a node may lose what it has not flushed now, where so many brokers may at a time; it counts as one then.
    pub(crate) fn lets_lose(&mut self, node: NodeId, losers_max: usize) -> bool {
        if self.may_lose || !self.metadata.1.cluster.brokers.contains_key(&node) {
            return true;
        }
        let may = self.losers.contains(&node) || self.losers.len() < losers_max;
        if may {
            self.losers.insert(node);
            self.robbed.insert(node);
        }
        may
    }

    /// A process is asked to stop in order.
    pub(crate) fn stops(&mut self, node: NodeId, epoch: BrokerEpoch) {
        self.stopped.insert((node, epoch));
    }

    /// A node's process has ended, and what it had not flushed may be gone; anything, unless its disk `is_intact`.
    pub(crate) fn may_have_lost(&mut self, node: NodeId, is_intact: bool) {
        self.robbed.insert(node);
        if !is_intact {
            for logs in self.logs.values_mut() {
                logs.replicas.remove(&node);
            }
        }
    }

    /// How many offsets are committed in the partitions that are chosen.
    pub(crate) fn committed_count(&self, is_chosen: impl Fn(&TopicPartition) -> bool) -> i64 {
        self.logs.values().filter(|logs| is_chosen(&logs.at)).map(|logs| logs.committed.0).sum()
    }

    /// Whether a node has begun a segment, and not flushed the one before.
    pub(crate) fn has_just_rolled(&self, node: NodeId) -> bool {
        self.logs.values().any(|logs| logs.replicas.get(&node).is_some_and(|replica| replica.has_just_rolled))
    }

    /// Whether a node is no broker that serves.
    pub(crate) fn is_fenced(&self, node: NodeId) -> bool {
        self.metadata.1.cluster.brokers.get(&node).is_none_or(|broker| broker.fenced)
    }

    /// Whether some replica of a topic may lead without being in sync.
    pub(crate) fn has_eligible(&self, topic: &str) -> bool {
        let topic = self.metadata.1.topic(topic);
        topic.is_some_and(|topic| topic.partitions.values().any(|partition| !partition.elr.is_empty()))
    }
}

impl Logs {
    fn named(dir: &str) -> Self {
        let parts = dir.rsplit_once('-').and_then(|(topic, index)| Some((topic, index.parse().ok()?)));
        let (topic, index) = parts.expect("a topic and a number");
        Self {
            at: TopicPartition::new(topic, PartitionIndex(index)),
            committed: Offset(0),
            replicas: BTreeMap::new(),
        }
    }

    fn are_trusted_rightly(&self, image: &MetadataImage, robbed: &BTreeSet<NodeId>) {
        let Self { at, committed, replicas } = self;
        let partition = image.topic(&at.topic).and_then(|topic| topic.partitions.get(&at.partition));
        for id in
            partition.into_iter().flat_map(|partition| trusted(partition)).filter(|id| !robbed.contains(id))
        {
            let end = replicas.get(id).map_or(Offset(0), |replica| replica.end);
            assert!(
                end >= *committed,
                "trusted wrongly: {id} has {end} of {committed} in {at}, {partition:?}"
            );
        }
    }
}

fn trusted(partition: &PartitionRegistration) -> impl Iterator<Item = &NodeId> {
    partition.isr.iter().filter(|_| !partition.is_comparing_logs()).chain(&partition.elr)
}
