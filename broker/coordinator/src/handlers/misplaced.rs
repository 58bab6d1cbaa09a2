//! The offsets of groups that belong to another partition of `__consumer_offsets`, because partitions were added to it.
//!
//! No request reaches them here. The caller commits them at the group's coordinator, and then deletes them. The rest of
//! such a group expires like any group without members and offsets.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::groups::offsets::CommittedOffset;
use crate::protocol::request::TopicLookup;
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;

/// The size at which one step of offsets ends; far below the default `max.message.bytes`.
const STEP_BYTES: usize = 128 << 10;
/// An upper bound for the size of an offset's record without its strings.
const RECORD_OVERHEAD_BYTES: usize = 80;

/// A committed offset in the wrong partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MisplacedOffset {
    /// The topic that the group reads.
    pub topic: Arc<str>,
    /// The partition that the group reads.
    pub partition: i32,
    /// What the group committed.
    pub committed: CommittedOffset,
    /// Whether the topic has been deleted since, so that the offset is of no use.
    pub is_obsolete: bool,
}

impl GroupCoordinator {
    /// The groups with committed or pending offsets for which `is_own` does not hold.
    pub fn misplaced_groups(&self, is_own: impl Fn(&str) -> bool) -> BTreeSet<Arc<str>> {
        let committed = self.offsets().groups().map(|(group_id, _)| group_id);
        let all = committed.chain(self.offsets().pending().map(|(group_id, ..)| group_id));
        all.filter(|group_id| !is_own(group_id)).cloned().collect()
    }

    /// As many of a group's offsets as fit into one commit; `None` while an open transaction may still replace some.
    pub fn misplaced_offsets(
        &self,
        group_id: &str,
        topics: &dyn TopicLookup,
    ) -> Option<Vec<MisplacedOffset>> {
        if self.offsets().pending_of_group(group_id).next().is_some() {
            return None;
        }

        let mut offsets = Vec::new();
        let mut size_bytes = 0;
        for (topic, partitions) in self.offsets().for_group(group_id).into_iter().flatten() {
            let topic_id = topics.by_name(topic).ok().map(|info| info.id);
            for (partition, committed) in partitions {
                if size_bytes >= STEP_BYTES {
                    return Some(offsets);
                }
                size_bytes += group_id.len() + topic.len() + committed.metadata.len() + RECORD_OVERHEAD_BYTES;
                offsets.push(MisplacedOffset {
                    topic: Arc::clone(topic),
                    partition: *partition,
                    committed: committed.clone(),
                    is_obsolete: topic_id.is_none_or(|id| !committed.belongs_to(id)),
                });
            }
        }
        Some(offsets)
    }

    /// Deletes offsets that the group's coordinator has taken over, or does not need.
    pub fn on_offsets_moved(&self, group_id: &str, offsets: &[MisplacedOffset]) -> Decision {
        let tombstone =
            |offset: &MisplacedOffset| self.offset_tombstone(group_id, &offset.topic, offset.partition);
        self.decide_records(offsets.iter().filter_map(tombstone).collect())
    }
}
