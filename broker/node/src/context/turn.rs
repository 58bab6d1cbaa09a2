//! Keeps a loop over many partitions from holding its worker.

/// How many partitions a task visits before others may run.
const STEP_COUNT: u32 = 32;

/// Counts the steps of one loop.
#[derive(Default)]
pub(crate) struct Turn(u32);

impl Turn {
    /// Yields to other tasks once the turn is over.
    pub(crate) async fn step(&mut self) {
        self.0 = (self.0 + 1) % STEP_COUNT;
        if self.0 == 0 {
            records::pause().await;
        }
    }
}
