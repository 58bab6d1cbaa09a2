//! The worker's two clocks.

use env::Env;

/// One reading of both clocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Now {
    /// Milliseconds since 1970, for times that are stored or compared with timestamps. This clock can step.
    pub(crate) wall_ms: i64,
    /// Milliseconds since an arbitrary origin, for durations.
    pub(crate) monotonic_ms: i64,
}

impl Now {
    pub(crate) fn read(env: &impl Env) -> Self {
        Self { wall_ms: env.wall_clock().0, monotonic_ms: env.now().since_origin().as_millis() as i64 }
    }

    /// What the monotonic clock would have shown at a time since 1970.
    pub(crate) fn monotonic_ms_at(self, wall_ms: i64) -> i64 {
        self.monotonic_ms - (self.wall_ms - wall_ms.max(0)).max(0)
    }
}
