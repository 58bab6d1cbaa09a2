//! The decoded heads, pages and footers that were used last.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

/// The keys and map entries of one value.
const OVERHEAD_BYTES: usize = 400;

pub(crate) struct Cache {
    bytes_max: usize,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    values: BTreeMap<Arc<str>, Cached>,
    by_use: BTreeMap<u64, Arc<str>>,
    use_count: u64,
    used_bytes: usize,
}

struct Cached {
    value: Arc<dyn Any + Send + Sync>,
    size_bytes: usize,
    last_use: u64,
}

impl State {
    fn remove(&mut self, key: &str) -> Option<(Arc<str>, Cached)> {
        let (key, cached) = self.values.remove_entry(key)?;
        self.by_use.remove(&cached.last_use);
        self.used_bytes -= cached.size_bytes;
        Some((key, cached))
    }

    fn add(&mut self, key: Arc<str>, cached: Cached) {
        self.use_count += 1;
        self.used_bytes += cached.size_bytes;
        self.by_use.insert(self.use_count, Arc::clone(&key));
        self.values.insert(key, Cached { last_use: self.use_count, ..cached });
    }
}

impl Cache {
    pub(crate) fn new(bytes_max: usize) -> Self {
        Self { bytes_max, state: Mutex::default() }
    }

    pub(crate) fn used_bytes(&self) -> usize {
        self.state.lock().used_bytes
    }

    pub(crate) fn get<T: Any + Send + Sync>(&self, key: &str) -> Option<Arc<T>> {
        let mut state = self.state.lock();
        let (key, cached) = state.remove(key)?;
        let value = Arc::clone(&cached.value);
        state.add(key, cached);
        value.downcast().ok()
    }

    /// A decoded value counts twice its `stored_bytes`.
    pub(crate) fn insert<T: Any + Send + Sync>(&self, key: &str, value: T, stored_bytes: usize) -> Arc<T> {
        let value = Arc::new(value);
        let size_bytes = 2 * stored_bytes + OVERHEAD_BYTES;

        let mut state = self.state.lock();
        state.remove(key);
        if size_bytes <= self.bytes_max {
            state.add(key.into(), Cached { value: value.clone(), size_bytes, last_use: 0 });
        }
        while state.used_bytes > self.bytes_max
            && let Some((_, oldest)) = state.by_use.pop_first()
        {
            state.remove(&oldest);
        }
        value
    }

    pub(crate) fn remove(&self, key: &str) {
        self.state.lock().remove(key);
    }
}
