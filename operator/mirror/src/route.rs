//! The topics that a worker copies.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::kafka_mirror_link::LinkState;
use model::{PartitionIndex, TopicPartition, Uuid};

/// A source topic whose copy is ready to take records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Route {
    pub(crate) source: String,
    pub(crate) source_id: Uuid,
    pub(crate) target: String,
    pub(crate) target_id: Uuid,
    /// The id of this copy in the state topic. A copy that is deleted and created again has another
    /// id.
    pub(crate) copy_id: String,
    /// The partitions that exist on both sides.
    pub(crate) partition_count: i32,
    /// The partitions below this number start at the source's end.
    pub(crate) latest: i32,
    pub(crate) state: LinkState,
    /// For a topic that was the source of a promotion: [`crate::mark::Info::groups`].
    pub(crate) promoted_groups: Vec<u32>,
    /// For a former source: [`crate::mark::Info::switched_at_ms`].
    pub(crate) switched_at_ms: Option<i64>,
}

impl Route {
    pub(crate) fn source_partitions(&self) -> impl Iterator<Item = TopicPartition> + Send + '_ {
        (0..self.partition_count).map(|index| TopicPartition::new(&self.source, PartitionIndex(index)))
    }

    pub(crate) fn target_of(&self, source: &TopicPartition) -> TopicPartition {
        TopicPartition::new(&self.target, source.partition)
    }
}

/// The routes of a link, by the name of the source topic.
pub(crate) type Routes = Arc<BTreeMap<String, Arc<Route>>>;
