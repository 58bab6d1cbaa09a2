//! The scrub, which reads old segments at a low rate to find corruption and wrong transaction state.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::Offset;
use storage::ReadError;

use super::{LogManager, LogOwner};
use crate::context::Turn;

/// How often the scrub starts over. Only then does it verify the records that this process has
/// written.
const SCRUB_PERIOD: Duration = Duration::from_secs(7 * 24 * 3600);
/// How much of a log is checked at once.
const CHECK_BYTES: u64 = 1 << 20;

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Scrubs the logs, so that corruption is found while other replicas still have the records.
    pub(super) async fn scrub_loop(self: Arc<Self>) {
        let mut started_at = self.node.env.now();
        loop {
            self.node.env.sleep(self.node.config.retention_check_interval).await;
            let starts_over = self.node.env.now() >= started_at + SCRUB_PERIOD;
            if starts_over {
                started_at = self.node.env.now();
            }

            let mut turn = Turn::default();
            for partition in self.table.all() {
                turn.step().await;
                if partition.try_with(|log| starts_over.then(|| log.forget_verified())).is_none() {
                    continue;
                }
                self.scrub_batches(&partition).await;
                self.scrub_transactions(&partition).await;
            }
        }
    }

    async fn scrub_batches(&self, partition: &P) {
        let mut from = Offset(0);
        while let Some(segment) = partition.with(|log| log.unverified_segment_from(from)) {
            match storage::scrub_segment(partition, segment, CHECK_BYTES).await {
                Ok(size_bytes) => self.throttle_scrub(size_bytes).await,
                Err(error) => {
                    self.failures.read_failed(partition.topic_partition(), &error);
                    if !matches!(error, ReadError::Corrupt { .. }) {
                        break;
                    }
                    from = segment.plus(1);
                }
            }
        }
    }

    /// Checks the transaction state of each segment, from the oldest to the newest, because each
    /// one's state follows from that of the previous one.
    async fn scrub_transactions(&self, partition: &P) {
        let mut from = Offset(0);
        while let Some((segment, size_bytes)) = partition.with(|log| log.underived_segment_from(from)) {
            if let Err(error) = storage::scrub_transactions(partition, segment).await {
                self.failures.read_failed(partition.topic_partition(), &error);
            }
            from = segment.plus(1);
            self.throttle_scrub(size_bytes).await;
        }
    }

    async fn throttle_scrub(&self, size_bytes: u64) {
        let seconds = size_bytes as f64 / self.node.config.scrub_bytes_per_second as f64;
        self.node.env.sleep(Duration::from_secs_f64(seconds)).await;
    }
}
