//! The restored topics whose retention is suspended, because it would delete their records at once.

use std::collections::BTreeMap;

use model::{TimestampMs, Uuid};
use wire::describe_remote_storage_response::DescribedRetentionHold;

use crate::BucketState;

/// The hold of one topic's retention, after a restore of the topic or of its cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetentionHold {
    /// The topic's name.
    pub topic: String,
    /// The topic's id.
    pub topic_id: Uuid,
    /// When the hold began; `None` if the brokers do not know it.
    pub since: Option<TimestampMs>,
    /// When the hold ends by itself; `None` if it lasts until an administrator acts.
    pub until: Option<TimestampMs>,
}

impl RetentionHold {
    pub(super) fn from_described(described: DescribedRetentionHold) -> Self {
        let time = |ms: i64| (ms >= 0).then_some(TimestampMs(ms));
        Self {
            topic: described.topic,
            topic_id: described.topic_id,
            since: time(described.since_ms),
            until: time(described.until_ms),
        }
    }

    /// The holds that any broker reports, by topic name.
    pub(super) fn from_buckets(buckets: &[&BucketState]) -> Vec<Self> {
        let listed = buckets.iter().flat_map(|bucket| bucket.retention_holds.iter().cloned());

        // A broker of 0.4.0 names only the holds of single topics' restores.
        let restores = buckets.iter().flat_map(|bucket| &bucket.topic_restores);
        let flagged = restores.filter(|restore| restore.is_retention_held).map(|restore| Self {
            topic: restore.topic.clone(),
            topic_id: restore.topic_id,
            since: None,
            until: None,
        });

        let mut merged = BTreeMap::new();
        for hold in listed.chain(flagged) {
            merged.entry((hold.topic.clone(), hold.topic_id)).or_insert(hold);
        }
        merged.into_values().collect()
    }
}
