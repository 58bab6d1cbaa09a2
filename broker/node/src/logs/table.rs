//! The partitions of this node, by topic name and topic id.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use model::{PartitionIndex, TopicPartition, Uuid};
use parking_lot::RwLock;

/// The partitions of one topic on this node, by index.
struct Topic<P> {
    name: String,
    partitions: BTreeMap<i32, Arc<P>>,
}

/// The open logs. No result depends on the order of the hash maps, so that the simulator stays
/// deterministic.
pub(crate) struct LogTable<P> {
    table: RwLock<Table<P>>,
}

struct Table<P> {
    by_id: HashMap<Uuid, Topic<P>>,
    ids: HashMap<String, Uuid>,
    insert_count: u64,
}

impl<P> Default for LogTable<P> {
    fn default() -> Self {
        Self { table: RwLock::new(Table { by_id: HashMap::new(), ids: HashMap::new(), insert_count: 0 }) }
    }
}

impl<P> LogTable<P> {
    /// A partition by its topic's name.
    pub(crate) fn by_name(&self, topic: &str, partition: i32) -> Option<Arc<P>> {
        let table = self.table.read();
        let id = table.ids.get(topic)?;
        table.by_id.get(id)?.partitions.get(&partition).cloned()
    }

    /// A partition by its topic's id.
    pub(crate) fn by_id(&self, topic: Uuid, partition: i32) -> Option<Arc<P>> {
        self.table.read().by_id.get(&topic)?.partitions.get(&partition).cloned()
    }

    /// A partition by topic name and index.
    pub(crate) fn at(&self, partition: &TopicPartition) -> Option<Arc<P>> {
        self.by_name(&partition.topic, partition.partition.0)
    }

    /// All partitions, in order of topic and number.
    pub(crate) fn all(&self) -> Vec<Arc<P>> {
        let table = self.table.read();
        let mut topics: Vec<_> = table.by_id.values().collect();
        topics.sort_unstable_by(|a, b| a.name.cmp(&b.name));
        topics.into_iter().flat_map(|topic| topic.partitions.values().cloned()).collect()
    }

    /// The partitions of a topic, in order.
    pub(crate) fn for_topic(&self, topic: Uuid) -> Vec<Arc<P>> {
        let table = self.table.read();
        table.by_id.get(&topic).map(|topic| topic.partitions.values().cloned().collect()).unwrap_or_default()
    }

    /// Adds a partition, which must not be in the table yet.
    pub(crate) fn insert(&self, topic_partition: TopicPartition, topic_id: Uuid, partition: Arc<P>) {
        let mut table = self.table.write();
        let TopicPartition { topic, partition: PartitionIndex(number) } = topic_partition;
        table.insert_count += 1;
        table.ids.insert(topic.clone(), topic_id);
        let entry = table.by_id.entry(topic_id);
        let replaced = entry
            .or_insert_with(|| Topic { name: topic, partitions: BTreeMap::new() })
            .partitions
            .insert(number, partition);
        assert!(
            replaced.is_none(),
            "partition {number} of topic {topic_id} has two open logs on the same files"
        );
    }

    /// How many partitions there are.
    pub(crate) fn len(&self) -> usize {
        self.table.read().by_id.values().map(|topic| topic.partitions.len()).sum()
    }

    /// How many partitions have ever been added.
    pub(crate) fn insert_count(&self) -> u64 {
        self.table.read().insert_count
    }

    /// Removes one partition.
    pub(crate) fn remove(&self, topic: Uuid, partition: i32) {
        let Table { by_id, ids, .. } = &mut *self.table.write();
        let Some(Topic { name, partitions }) = by_id.get_mut(&topic) else { return };
        partitions.remove(&partition);
        if partitions.is_empty() {
            ids.remove(name);
            by_id.remove(&topic);
        }
    }

    /// Removes all partitions.
    pub(crate) fn clear(&self) {
        let mut table = self.table.write();
        table.by_id.clear();
        table.ids.clear();
    }
}
