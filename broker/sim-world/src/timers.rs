//! Timers in virtual time.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use model::Instant;

use crate::world::Shared;

/// This many sleeps complete at one instant only if a task spins without yielding or letting time pass.
const SLEEP_COUNT_MAX: u32 = 1_000_000;

/// A timer that fires within this time is stored in `near`.
const NEAR_NANOS: u64 = 20_000_000;

/// A timer's deadline in nanoseconds, and a sequence number that breaks ties.
pub(crate) type TimerKey = (u64, u64);

/// Most timers are for network and disk latency: few at a time, and short. They are stored separately from the many long
/// timeouts.
#[derive(Default)]
pub(crate) struct Timers {
    /// Sorted so that the next timer is last.
    near: Vec<(TimerKey, Waker)>,
    far: BTreeMap<TimerKey, Waker>,
    set_count: u64,
    now_nanos: u64,
}

fn nanos(time: Instant) -> u64 {
    u64::try_from(time.since_origin().as_nanos()).unwrap_or(u64::MAX)
}

impl Timers {
    /// Wakes `waker` at `deadline`.
    pub(crate) fn wake_at(&mut self, deadline: Instant, waker: Waker) -> TimerKey {
        let key = (nanos(deadline), self.set_count);
        self.set_count += 1;
        if key.0.saturating_sub(self.now_nanos) < NEAR_NANOS {
            self.near.insert(self.near.partition_point(|(other, _)| *other > key), (key, waker));
        } else {
            self.far.insert(key, waker);
        }
        key
    }

    fn cancel(&mut self, key: TimerKey) -> Option<Waker> {
        self.far.remove(&key).or_else(|| {
            let index = self.near.binary_search_by_key(&Reverse(key), |(key, _)| Reverse(*key)).ok()?;
            Some(self.near.remove(index).1)
        })
    }

    /// The earliest deadline.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        let near = self.near.last().map(|(key, _)| key.0);
        let next = near.into_iter().chain(self.far.first_key_value().map(|(key, _)| key.0)).min()?;
        Some(Instant::from_origin(Duration::from_nanos(next)))
    }

    /// Wakes all timers that are due.
    pub(crate) fn fire(&mut self, now: Instant) {
        self.now_nanos = nanos(now);
        while let Some((_, waker)) = self.near.pop_if(|(key, _)| key.0 <= self.now_nanos) {
            waker.wake();
        }
        while let Some(entry) = self.far.first_entry().filter(|entry| entry.key().0 <= self.now_nanos) {
            entry.remove().wake();
        }
    }
}

/// A future that completes at a deadline.
pub(crate) struct Sleep {
    shared: Arc<Shared>,
    deadline: Instant,
    timer: Option<(TimerKey, Waker)>,
}

impl Sleep {
    pub(crate) fn new(shared: Arc<Shared>, deadline: Instant) -> Self {
        Self { shared, deadline, timer: None }
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let sleep = self.get_mut();
        let mut state = sleep.shared.lock();
        if state.now >= sleep.deadline {
            // It has fired.
            sleep.timer = None;
            let now = state.now;
            let (time, count) = state.ended_sleeps;
            state.ended_sleeps = (now, if time == now { count + 1 } else { 1 });
            assert!(
                count < SLEEP_COUNT_MAX,
                "a task spins: it keeps sleeping until a deadline that has passed"
            );
            return Poll::Ready(());
        }

        match &sleep.timer {
            Some((_, waker)) if waker.will_wake(context.waker()) => {}
            _ => {
                if let Some((key, _)) = sleep.timer.take() {
                    state.timers.cancel(key);
                }
                let key = state.timers.wake_at(sleep.deadline, context.waker().clone());
                sleep.timer = Some((key, context.waker().clone()));
            }
        }
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some((key, _)) = self.timer.take() {
            // Drop the waker outside the lock: it may hold the last reference to a task.
            let waker = self.shared.lock().timers.cancel(key);
            drop(waker);
        }
    }
}
