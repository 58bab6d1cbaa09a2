//! Checks that a partition of a consumer group (KIP-848) has one owner at a time.
//!
//! A member that the coordinator has removed does not know that at once. So a member counts as an owner until it releases
//! the partition, or until the earliest moment at which the coordinator may remove it.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::Instant;
use parking_lot::Mutex;

/// The owner of each partition of one topic, and until when it is certain to be a member. Clones share them.
#[derive(Clone, Default)]
pub(super) struct Owners(Arc<Mutex<BTreeMap<i32, (String, Instant)>>>);

impl Owners {
    /// A member is assigned a partition at `now`, and cannot lose it before `until` unless it releases it.
    pub(super) fn assigned(&self, member: &str, partition: i32, now: Instant, until: Instant) {
        if until <= now {
            return;
        }
        if let Some((other, other_until)) = self.0.lock().insert(partition, (member.to_owned(), until)) {
            assert!(
                other == member || other_until <= now,
                "two owners: partition {partition} is assigned to {member}, but {other} has not released it"
            );
        }
    }

    /// A member has stopped consuming all partitions but those that it `keeps`.
    pub(super) fn released(&self, member: &str, keeps: impl Fn(&i32) -> bool) {
        self.0.lock().retain(|partition, (owner, _)| owner != member || keeps(partition));
    }
}
