//! Log directories whose inline disk calls do not return.

use std::sync::Arc;
use std::time::Duration;

use env::{Disk, Env};
use storage::Log;

use super::{LogManager, LogOwner};
use crate::context::STALL_CHECK_INTERVAL;

/// With this many stalled calls, the cause is taken to be the directory and not their files.
pub(crate) const STALLED_CALL_COUNT_MAX: usize = 3;
/// How long periodic work waits for one log. The work on that log then continues in its own task.
pub(super) const LOG_WAIT_MAX: Duration = Duration::from_secs(1);
/// How often stalls are checked for. A stall is logged once two checks in a row have seen one.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Whether a further write in the log's directory would only occupy another thread.
pub(crate) fn is_directory_stalled<E: Env>(log: &Log<E>) -> bool {
    log.env().disk().stalled_call_count(log.dir()) >= STALLED_CALL_COUNT_MAX
}

/// Waits until a log's lock is not stalled, without occupying a thread.
pub(crate) async fn responsive<E: Env>(env: &E, log: &impl LogOwner<E>) {
    while log.try_with(|_| ()).is_none() {
        env.sleep(STALL_CHECK_INTERVAL).await;
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Logs the start and the end of each long stall of a directory.
    pub(super) async fn report_stalls(self: Arc<Self>) {
        let mut seen_counts = vec![0u32; self.dirs.all.len()];
        loop {
            self.node.env.sleep(CHECK_INTERVAL).await;
            for (dir, seen_count) in self.dirs.all.iter().zip(&mut seen_counts) {
                let path = dir.log_dir.path();
                let before = *seen_count;
                let calls = self.node.env.disk().stalled_call_count(path);
                *seen_count = if calls > 0 { before.saturating_add(1) } else { 0 };
                match (before, *seen_count) {
                    (1, 2) => tracing::warn!(dir = %path.display(), calls,
                        "writes to the log directory are stalled; their partitions wait until they return. Check the disk"),
                    (2.., 0) => tracing::info!(dir = %path.display(), seconds = before,
                        "writes to the log directory are no longer stalled"),
                    _ => {}
                }
            }
        }
    }
}
