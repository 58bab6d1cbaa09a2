//! Bounds the memory of the responses that peers have not read yet.
//!
//! A response is counted when it exists already, so the count can exceed the limit. Requests whose responses can be large
//! then wait. When one has waited for [`PATIENCE`], the connections with the oldest responses are closed, so any number of
//! peers that do not read delay the others by that much.
//!
//! A response can be larger than the limit, so one large response at a time is exempt.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use env::Env;
use model::Instant;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::MemoryPoolView;

/// How long a request waits for other connections to read their responses.
const PATIENCE: Duration = Duration::from_secs(1);
/// How often it then closes connections again, if newer responses have taken the memory.
const EVICTION_INTERVAL: Duration = Duration::from_millis(100);
/// At this multiple of the limit, connections are closed at once. Requests that were admitted long ago can get that far.
const OVERDRAFT_FACTOR: usize = 3;

#[derive(Debug)]
pub(crate) struct UnsentResponses {
    bytes_max: usize,
    /// Whether the responses exceed the limit.
    is_full: AtomicBool,
    waiting_count: AtomicUsize,
    /// Requests proceed in order. Otherwise one could pass early, and have its response evicted by those before it.
    turn: tokio::sync::Mutex<()>,
    drained: Notify,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The size of the exempt response; 0 without one.
    exempt_bytes: usize,
    /// The size of the others until they are freed.
    size_bytes: usize,
    /// Each one's size and connection, oldest first, unless that is closing already.
    evictable: BTreeMap<u64, (usize, Arc<Notify>)>,
    evictable_bytes: usize,
    next_number: u64,
}

/// Counts one response until it is dropped.
#[derive(Debug)]
pub(crate) struct UnsentCharge {
    all: Arc<UnsentResponses>,
    /// `None` for the exempt response.
    number: Option<u64>,
    size_bytes: usize,
}

impl UnsentResponses {
    pub(super) fn new(bytes_max: usize) -> Arc<Self> {
        Arc::new(Self {
            bytes_max,
            is_full: AtomicBool::new(false),
            waiting_count: AtomicUsize::new(0),
            turn: tokio::sync::Mutex::default(),
            drained: Notify::new(),
            state: Mutex::default(),
        })
    }

    /// Whether a large response may be built now.
    pub(crate) fn has_room(&self) -> bool {
        !self.is_full() && self.waiting_count.load(Ordering::Relaxed) == 0
    }

    fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Acquire)
    }

    /// Counts a response. `evicted` is notified if its connection must close.
    pub(crate) fn charge(self: &Arc<Self>, size_bytes: usize, evicted: &Arc<Notify>) -> UnsentCharge {
        let mut state = self.state.lock();
        if state.exempt_bytes == 0 && size_bytes > self.bytes_max / 2 {
            state.exempt_bytes = size_bytes;
            return UnsentCharge { all: Arc::clone(self), number: None, size_bytes };
        }

        let number = state.next_number;
        state.next_number += 1;
        state.size_bytes += size_bytes;
        state.evictable.insert(number, (size_bytes, Arc::clone(evicted)));
        state.evictable_bytes += size_bytes;
        state.evict_down_to(self.bytes_max.saturating_mul(OVERDRAFT_FACTOR).saturating_add(size_bytes));
        self.update(&state);
        UnsentCharge { all: Arc::clone(self), number: Some(number), size_bytes }
    }

    /// Waits until the responses are within the limit, for a request that has been waiting `since` then.
    pub(crate) async fn drained<E: Env>(&self, env: &E, since: Instant) {
        let _waiter = Waiter::new(&self.waiting_count);
        let _turn = self.turn.lock().await;
        loop {
            let drained = self.drained.notified();
            if !self.is_full() {
                return;
            }
            let mut limit = (since + PATIENCE).saturating_since(env.now());
            if limit.is_zero() {
                self.state.lock().evict_down_to(self.bytes_max);
                limit = EVICTION_INTERVAL;
            }
            env::timeout(env, limit, drained).await;
        }
    }

    pub(super) fn view(&self, name: &'static str) -> MemoryPoolView {
        let state = self.state.lock();
        let used_bytes = state.size_bytes + state.exempt_bytes;
        let waiting_count = self.waiting_count.load(Ordering::Relaxed);
        MemoryPoolView { name, bytes_max: self.bytes_max, used_bytes, waiting_count }
    }

    fn update(&self, state: &State) {
        let is_full = state.size_bytes > self.bytes_max;
        if is_full != self.is_full() {
            self.is_full.store(is_full, Ordering::Release);
            self.drained.notify_waiters();
        }
    }
}

impl State {
    fn evict_down_to(&mut self, bytes_max: usize) {
        while self.evictable_bytes > bytes_max
            && let Some((_, (size_bytes, evicted))) = self.evictable.pop_first()
        {
            self.evictable_bytes -= size_bytes;
            evicted.notify_one();
        }
    }
}

impl Drop for UnsentCharge {
    fn drop(&mut self) {
        let mut state = self.all.state.lock();
        let Some(number) = self.number else {
            state.exempt_bytes = 0;
            return;
        };
        state.size_bytes -= self.size_bytes;
        if state.evictable.remove(&number).is_some() {
            state.evictable_bytes -= self.size_bytes;
        }
        self.all.update(&state);
    }
}

/// Counts as waiting until dropped.
struct Waiter<'a>(&'a AtomicUsize);

impl<'a> Waiter<'a> {
    fn new(count: &'a AtomicUsize) -> Self {
        count.fetch_add(1, Ordering::Relaxed);
        Self(count)
    }
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn one_response_may_have_any_size_and_the_oldest_make_room_for_an_overdraft() {
        let unsent = UnsentResponses::new(100);
        let connections: Vec<Arc<Notify>> = (0..7).map(|_| Arc::default()).collect();
        let evicted =
            || connections.iter().map(|one| one.notified().now_or_never().is_some()).collect::<Vec<_>>();
        let huge = unsent.charge(10_000, &connections[0]);
        assert!(!unsent.is_full());

        let charges: Vec<_> =
            connections[1..].iter().map(|connection| unsent.charge(100, connection)).collect();
        assert!(unsent.is_full());
        assert_eq!(evicted(), [false, true, true, false, false, false, false]);
        assert_eq!(unsent.view("").used_bytes, 10_600, "a response counts until it is freed");
        drop((huge, charges));
        assert!(!unsent.is_full());
        assert_eq!(unsent.view("").used_bytes, 0);
    }
}
