//! When the resources of each cluster were last seen to be deleted.
//!
//! A GitOps tool prunes one object after another, and Flux deletes the users before their cluster. So the deletion of a
//! user is known to be about that user only once the deletions around it have ended.

use std::collections::HashMap;
use std::time::Duration;

use jiff::Timestamp;
use model::Instant;
use parking_lot::Mutex;
use plan::kinds::users::departure::PRUNE_PAUSE_MAX;

use crate::catalog::Key;

/// How long a steady stream of deletions counts as one prune.
const PRUNE_TIME_MAX: Duration = Duration::from_secs(30);

/// The last prune of each cluster.
#[derive(Default)]
pub(crate) struct Prunes(Mutex<HashMap<Key, Prune>>);

/// Its end is on the operator's own clock, because the API server's may differ.
struct Prune {
    /// The newest `deletionTimestamp`.
    deleted_at: Timestamp,
    started: Instant,
    ends: Instant,
}

impl Prunes {
    /// Takes note of a deleted resource. Seeing the same deletion again prolongs nothing.
    pub(super) fn observe(&self, cluster: Key, deleted_at: Timestamp, now: Instant) {
        let mut prunes = self.0.lock();
        prunes.retain(|_, prune| now < prune.ends + PRUNE_TIME_MAX);

        let known = prunes.get(&cluster);
        if known.is_some_and(|prune| deleted_at <= prune.deleted_at) {
            return;
        }
        let started = known.filter(|prune| now < prune.ends).map_or(now, |prune| prune.started);
        let ends = (now + PRUNE_PAUSE_MAX.unsigned_abs()).min(started + PRUNE_TIME_MAX);
        prunes.insert(cluster, Prune { deleted_at, started, ends });
    }

    /// How long the cluster's prune lasts, unless another deletion follows; `None` if it has ended.
    pub(crate) fn remaining(&self, cluster: &Key, now: Instant) -> Option<Duration> {
        let ends = self.0.lock().get(cluster)?.ends;
        (now < ends).then(|| ends.saturating_since(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_new_deletion_prolongs_a_prune_up_to_its_limit() {
        let cluster = Key { namespace: "ns".to_owned(), name: "main".to_owned() };
        let at = |second: u64| Instant::from_origin(Duration::from_secs(second));
        let prunes = Prunes::default();
        let remaining_after = |deleted_at: u64, now: u64| {
            prunes.observe(
                cluster.clone(),
                Timestamp::from_second(deleted_at.cast_signed()).unwrap(),
                at(now),
            );
            prunes.remaining(&cluster, at(now)).map(|time| time.as_secs())
        };

        assert_eq!(
            [remaining_after(0, 0), remaining_after(0, 2), remaining_after(0, 3)],
            [Some(3), Some(1), None]
        );
        assert!((10..37).all(|second| remaining_after(second, second) == Some(3)));
        assert_eq!([remaining_after(38, 38), remaining_after(38, 40)], [Some(2), None]);
    }
}
