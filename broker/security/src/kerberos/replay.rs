//! Remembers authenticators for as long as their time would be accepted, in bounded memory.
//!
//! A full cache forgets its oldest entry, and from then on refuses that client's authenticators up to that time. So no
//! number of logins makes a replay succeed, and one client's logins do not lock out the others.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use aws_lc_rs::digest;

use super::PrincipalName;

/// About 2 MiB.
pub(super) const ENTRIES_MAX: usize = 32_768;
/// Clients are hashed into this many groups, each with one limit.
const GROUPS: u64 = 16_384;

/// The replay cache of a node. Clones share it.
#[derive(Clone, Default)]
pub struct ReplayCache(Arc<Mutex<Entries>>);

#[derive(Default)]
struct Entries {
    /// An authenticator's time in microseconds, its hash, and its client's group.
    seen: BTreeSet<(i64, u64, u16)>,
    /// For each group, the latest time that was forgotten early.
    forgotten: BTreeMap<u16, i64>,
}

impl fmt::Debug for ReplayCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ReplayCache")
    }
}

fn hash(bytes: &[u8]) -> u64 {
    digest::digest(&digest::SHA256, bytes).as_ref()[..8]
        .iter()
        .fold(0, |hash, byte| hash << 8 | u64::from(*byte))
}

impl ReplayCache {
    /// Records an authenticator, and returns whether it is new. Times are in microseconds, and the caller refuses those
    /// before `oldest_valid`.
    pub(super) fn admit(
        &self,
        client: &PrincipalName,
        authenticator: &[u8],
        time: i64,
        oldest_valid: i64,
    ) -> bool {
        let group = (hash(client.to_string().as_bytes()) % GROUPS) as u16;
        let entry = (time, hash(authenticator), group);
        let Entries { seen, forgotten } = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);

        // A second of margin, for a thread that read the clock earlier than this one.
        while seen.first().is_some_and(|(time, ..)| *time < oldest_valid.saturating_sub(1_000_000)) {
            seen.pop_first();
        }

        let is_new = forgotten.get(&group).is_none_or(|limit| time > *limit) && seen.insert(entry);
        if seen.len() > ENTRIES_MAX
            && let Some((time, _, group)) = seen.pop_first()
        {
            forgotten.insert(group, time);
        }
        is_new
    }

    #[cfg(test)]
    pub(super) fn len(&self) -> usize {
        self.0.lock().unwrap().seen.len()
    }
}
