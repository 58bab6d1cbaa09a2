//! Finds the groups that may have offsets in an open transaction.
//!
//! OffsetFetch shows a group's first offset in a partition as pending only if the request lists
//! that partition. Listing all partitions for all groups would take too long while neither cluster
//! accepts writes.

use api::mirror_worker::OFFSETS_TOPIC;
use client::{Client, OffsetSpec};
use env::Env;
use model::java_string_hash;

use crate::lag::{offsets, stable_offsets};
use crate::switch::partitions;

/// For each partition of the offsets topic, whether it has no open transaction. Empty if that is not known.
#[derive(Default)]
pub(super) struct Pending(Vec<bool>);

impl Pending {
    pub(super) async fn read<E: Env>(source: &Client<E>) -> Self {
        let metadata = source.metadata();
        // Redpanda assigns groups to partitions by another hash.
        let is_redpanda = metadata.cluster_id.as_ref().is_some_and(|id| id.starts_with("redpanda."));
        let Some(topic) = metadata.topics.get(OFFSETS_TOPIC).filter(|_| !is_redpanda) else {
            return Self::default();
        };
        let all = partitions(OFFSETS_TOPIC, topic.partitions.len());
        // The ends are read first. A stable offset that has reached its end then proves that every
        // transaction before that end is complete, even if groups keep committing.
        let ends = offsets(source, &all, OffsetSpec::Latest).await;
        let stable = stable_offsets(source, &all).await;
        let is_stable = |partition| matches!((ends.get(partition), stable.get(partition)), (Some(Ok(end)), Some(Ok(stable))) if stable >= end);
        Self(all.iter().map(is_stable).collect())
    }

    pub(super) fn may_have(&self, group: &str) -> bool {
        let hash = java_string_hash(group).checked_abs().unwrap_or(0).unsigned_abs() as usize;
        hash.checked_rem(self.0.len()).is_none_or(|index| !self.0[index])
    }
}
