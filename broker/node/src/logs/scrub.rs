//! The scrub, which reads old segments at a low rate to find corruption.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::Offset;
use storage::ReadError;

use super::{LogManager, LogOwner};

/// How often the scrub starts over, which includes the records that this process has written.
const SCRUB_PERIOD: Duration = Duration::from_secs(7 * 24 * 3600);
/// How much of a log is checked at once.
const CHECK_BYTES: u64 = 1 << 20;

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Scrubs the logs, so that corruption is found while other replicas still have the records.
    pub(super) async fn scrub_loop(self: Arc<Self>) {
        let bytes_per_second = self.node.config.scrub_bytes_per_second as f64;
        let mut started_at = self.node.env.now();
        loop {
            self.node.env.sleep(self.node.config.retention_check_interval).await;
            if self.node.env.now() >= started_at + SCRUB_PERIOD {
                started_at = self.node.env.now();
                self.table.all().iter().for_each(|partition| partition.with(|log| log.forget_verified()));
            }
            for partition in self.table.all() {
                let mut from = Offset(0);
                while let Some(segment) = partition.with(|log| log.unverified_segment_from(from)) {
                    match storage::scrub_segment(&*partition, segment, CHECK_BYTES).await {
                        Ok(size_bytes) => {
                            let pause = Duration::from_secs_f64(size_bytes as f64 / bytes_per_second);
                            self.node.env.sleep(pause).await;
                        }
                        Err(error) => {
                            self.failures.read_failed(partition.at(), &error);
                            if !matches!(error, ReadError::Corrupt { .. }) {
                                break;
                            }
                            from = segment.plus(1);
                        }
                    }
                }
            }
        }
    }
}
