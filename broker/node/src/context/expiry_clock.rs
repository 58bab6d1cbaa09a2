//! The time with which stored timestamps are compared, to decide that something has expired.
//!
//! Such timestamps outlive the process, so the monotonic clock cannot replace them. But a wall clock that steps forward would
//! make everything expire early. So a step is ignored for one lifetime: by then, what was stamped before it has really expired.
//! A step back only keeps things longer.

use std::time::Duration;

use env::Env;
use model::{Instant, TimestampMs};
use parking_lot::Mutex;

/// A smaller difference between the clocks is noise.
const STEP_MS_MIN: i64 = 1000;
/// Beyond this many steps, the oldest two count as one.
const STEP_COUNT_MAX: usize = 16;

/// The wall clock without its recent steps forward.
pub(super) struct ExpiryClock(Mutex<History>);

struct History {
    /// The wall clock minus the monotonic clock, at the last reading.
    offset_ms: i64,
    steps: Vec<Step>,
}

struct Step {
    noticed_at: Instant,
    offset_before_ms: i64,
}

impl ExpiryClock {
    pub(super) fn new(env: &impl Env) -> Self {
        Self(Mutex::new(History { offset_ms: offset_ms(env.now(), env.wall_clock()), steps: Vec::new() }))
    }

    /// The time for things that are kept for `lifetime`. It is never after the wall clock.
    pub(super) fn read(&self, env: &impl Env, lifetime: Duration) -> TimestampMs {
        let mut history = self.0.lock();
        let now = env.now();
        let wall_clock = env.wall_clock();
        history.observe(now, offset_ms(now, wall_clock));

        let recent = history.steps.iter().filter(|step| now < step.noticed_at + lifetime);
        let stepped_ms = recent.map(|step| history.offset_ms - step.offset_before_ms).fold(0, i64::max);
        TimestampMs(wall_clock.0 - stepped_ms)
    }
}

impl History {
    fn observe(&mut self, now: Instant, offset_ms: i64) {
        let offset_before_ms = std::mem::replace(&mut self.offset_ms, offset_ms);
        if offset_ms - offset_before_ms >= STEP_MS_MIN {
            self.steps.push(Step { noticed_at: now, offset_before_ms });
        }

        if self.steps.len() > STEP_COUNT_MAX {
            let oldest = self.steps.remove(0);
            self.steps[0].offset_before_ms = self.steps[0].offset_before_ms.min(oldest.offset_before_ms);
        }
    }
}

fn offset_ms(now: Instant, wall_clock: TimestampMs) -> i64 {
    wall_clock.0 - now.since_origin().as_millis() as i64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_forward_are_ignored_for_one_lifetime() {
        const LIFETIME: Duration = Duration::from_secs(60);
        let world = sim::World::new(1);
        let host = world.host("node");
        let env = host.boot();
        let clock = ExpiryClock::new(&env);
        let ignored_ms = || env.wall_clock().0 - clock.read(&env, LIFETIME).0;

        host.jump_clock(-5000);
        assert_eq!(ignored_ms(), 0);
        for count in 1..=2 * STEP_COUNT_MAX as i64 {
            host.jump_clock(5000);
            assert_eq!(ignored_ms(), count * 5000);
        }
        world.block_on(world.sleep(LIFETIME));
        assert_eq!(ignored_ms(), 0);
    }
}
