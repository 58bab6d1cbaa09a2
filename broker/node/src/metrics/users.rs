//! Counters for each principal. Their number is bounded, whatever names clients log in with.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use security::Principal;

use super::Counter;

const USER_COUNT_MAX: usize = 1000;
const NAME_BYTES_MAX: usize = 512;
/// The name for all principals beyond these limits. A principal has a colon, so none has this name.
const OTHER: &str = "other";

/// The principals that have had traffic since the node started.
#[derive(Debug, Default)]
pub struct UserMetrics(Mutex<BTreeMap<String, Arc<UserCounters>>>);

/// The counters that all connections of a principal share.
#[derive(Debug, Default)]
pub struct UserCounters {
    /// Bytes of record batches that it has sent.
    pub produced_bytes: Counter,
    /// Bytes of record batches that it has fetched.
    pub fetched_bytes: Counter,
    /// The time for which quotas have paused its connections.
    pub throttled_micros: Counter,
}

impl UserMetrics {
    /// The counters by principal.
    pub fn all(&self) -> BTreeMap<String, Arc<UserCounters>> {
        self.0.lock().clone()
    }

    pub(crate) fn counters(&self, principal: &Principal) -> Arc<UserCounters> {
        let mut users = self.0.lock();
        let name = principal.as_str();
        let fits = users.len() < USER_COUNT_MAX && name.len() <= NAME_BYTES_MAX;

        let name = if fits || users.contains_key(name) { name } else { OTHER };
        Arc::clone(users.entry(name.to_owned()).or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_beyond_the_limit_share_their_counters() {
        let users = UserMetrics::default();
        for index in (0..USER_COUNT_MAX + 5).chain([0]) {
            users.counters(&Principal::user(&index.to_string())).produced_bytes.add(1);
        }

        let all = users.all();
        assert_eq!(all.len(), USER_COUNT_MAX + 1);
        assert_eq!(all["User:0"].produced_bytes.get(), 2);
        assert_eq!(all[OTHER].produced_bytes.get(), 5);
    }
}
