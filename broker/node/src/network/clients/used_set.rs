//! The topics or groups that one connection has used, within a memory limit that all connections share.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// The memory of an entry, in a tree whose nodes are half full.
const ENTRY_BYTES: usize = 128;
/// This many entries belong to a connection's own memory, so that other clients cannot take them.
const OWN_ENTRY_COUNT: usize = 8;

/// The number of further entries that all sets together may still add.
#[derive(Debug)]
pub(super) struct EntryPool(AtomicUsize);

impl EntryPool {
    pub(super) fn new(size_bytes_max: usize) -> Arc<Self> {
        Arc::new(Self(AtomicUsize::new(size_bytes_max / ENTRY_BYTES)))
    }

    fn try_take(&self) -> bool {
        self.0.try_update(Relaxed, Relaxed, |free| free.checked_sub(1)).is_ok()
    }

    fn release(&self, count: usize) {
        self.0.fetch_add(count, Relaxed);
    }
}

#[derive(Debug)]
pub(super) struct UsedSet<K, V> {
    entries: BTreeMap<K, V>,
    pool: Arc<EntryPool>,
    /// How many new keys may come before obsolete entries are removed. It spreads the cost of that over those keys.
    keys_until_cleanup: usize,
}

impl<K: Ord, V> UsedSet<K, V> {
    pub(super) fn new(pool: &Arc<EntryPool>) -> Self {
        Self { entries: BTreeMap::new(), pool: Arc::clone(pool), keys_until_cleanup: OWN_ENTRY_COUNT }
    }

    pub(super) fn entries(&self) -> &BTreeMap<K, V> {
        &self.entries
    }

    /// The entry of `key`, which is added if it is new; `None` if there is no memory for that.
    pub(super) fn entry(&mut self, key: K, is_obsolete: impl Fn(&K, &V) -> bool) -> Option<&mut V>
    where
        V: Default,
    {
        if !self.entries.contains_key(&key) {
            self.clean_up_if_due(is_obsolete);
            if self.entries.len() >= OWN_ENTRY_COUNT && !self.pool.try_take() {
                return None;
            }
        }
        Some(self.entries.entry(key).or_default())
    }

    fn clean_up_if_due(&mut self, is_obsolete: impl Fn(&K, &V) -> bool) {
        if self.keys_until_cleanup > 0 {
            self.keys_until_cleanup -= 1;
            return;
        }

        let pooled_before = self.pooled_count();
        self.entries.retain(|key, value| !is_obsolete(key, value));
        self.pool.release(pooled_before - self.pooled_count());
        self.keys_until_cleanup = self.entries.len();
    }
}

impl<K, V> UsedSet<K, V> {
    fn pooled_count(&self) -> usize {
        self.entries.len().saturating_sub(OWN_ENTRY_COUNT)
    }
}

impl<K, V> Drop for UsedSet<K, V> {
    fn drop(&mut self) {
        self.pool.release(self.pooled_count());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How many of 100 keys fit.
    fn fill(set: &mut UsedSet<u32, ()>) -> usize {
        (0..100).filter(|key| set.entry(*key, |_, _| false).is_some()).count()
    }

    #[test]
    fn sets_share_the_pool_and_return_their_entries() {
        let pool = EntryPool::new(20 * ENTRY_BYTES);
        let mut first = UsedSet::new(&pool);
        let mut second = UsedSet::new(&pool);
        assert_eq!(fill(&mut first), OWN_ENTRY_COUNT + 20);
        assert_eq!(fill(&mut second), OWN_ENTRY_COUNT);

        drop(first);
        assert_eq!(fill(&mut second), OWN_ENTRY_COUNT + 20);
    }

    #[test]
    fn obsolete_entries_do_not_fill_the_pool() {
        let mut set = UsedSet::<u32, ()>::new(&EntryPool::new(20 * ENTRY_BYTES));
        for key in 0..1000 {
            assert!(set.entry(key, |older, _| older + 10 < key).is_some(), "{key}");
        }
    }
}
