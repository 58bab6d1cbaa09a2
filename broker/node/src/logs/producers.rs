//! The tasks that expire idle producers, and evict them earlier when their [pool](storage::ProducerPool) fills up.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use controller::config::broker_settings;
use env::Env;
use storage::{PRODUCER_IDLE_MIN, ProducerCounts};

use super::{LogManager, LogOwner};
use crate::context::Turn;

/// How often the pool's counters are read.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The least time between two evictions, which visit all producers, and between two warnings.
const PAUSE: Duration = Duration::from_secs(30);
/// How long the broker reports a problem after it has rejected a new producer.
const REFUSAL_SHOWN: Duration = Duration::from_mins(1);
/// The idle times that an eviction tries in turn, so that the producers that have been idle longest
/// are evicted first.
const IDLE_TIMES: [Duration; 3] = [Duration::from_hours(6), Duration::from_hours(1), PRODUCER_IDLE_MIN];

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    pub(super) async fn expire_producers(self: Arc<Self>) {
        let expiration_ms =
            self.node.setting(&self.metadata.image(), broker_settings::PRODUCER_ID_EXPIRATION_MS);
        let now = self.node.expiry_time(Duration::from_millis(expiration_ms));

        let mut turn = Turn::default();
        for partition in self.table.all() {
            turn.step().await;
            partition.try_with(|log| log.remove_expired_producers(now));
        }
    }

    /// Evicts producers while the pool is under pressure, and warns when that is not enough.
    pub(super) async fn limit_producers(self: Arc<Self>) {
        let env = &self.node.env;
        let mut reported = ProducerCounts::default();
        let mut next_eviction = env.now();
        let mut next_warning = env.now();
        let mut was_over_half = false;
        let mut throttled_count = 0;
        let mut refusal_shown_until = env.now();
        loop {
            env.sleep(CHECK_INTERVAL).await;
            if self.producers.is_under_pressure() && env.now() >= next_eviction {
                self.evict_producers().await;
                next_eviction = env.now() + PAUSE;

                if self.producers.is_over_half() && !was_over_half {
                    self.warn_of_half_full_pool();
                }
                was_over_half = self.producers.is_over_half();
            }

            let counts = self.producers.counts();
            if std::mem::replace(&mut throttled_count, counts.throttled) < counts.throttled {
                refusal_shown_until = env.now() + REFUSAL_SHOWN;
            }
            self.has_refused_producers.store(env.now() < refusal_shown_until, Ordering::Relaxed);

            let has_overflowed = counts.throttled > reported.throttled || counts.dropped > reported.dropped;
            if has_overflowed && env.now() >= next_warning {
                self.warn_of_producers(reported, counts);
                reported = counts;
                next_warning = env.now() + PAUSE;
            }
        }
    }

    /// Whether new producers are rejected in most partitions, or have just been rejected in one.
    pub(crate) fn refuses_producers(&self) -> bool {
        self.producers.is_full() || self.has_refused_producers.load(Ordering::Relaxed)
    }

    fn warn_of_half_full_pool(&self) {
        tracing::warn!(
            producer_ids = self.producers.counts().entries,
            pool_bytes = self.node.config.memory.producer_state_bytes,
            "producer ids take more than half of their memory pool, so a deployment that replaces all producers would be \
             refused for up to 15 minutes. If this lasts, raise the broker's memory limit"
        );
    }

    async fn evict_producers(&self) {
        let mut turn = Turn::default();
        for idle_min in IDLE_TIMES {
            for partition in self.table.all() {
                turn.step().await;
                partition.try_with(|log| log.evict_idle_producers(idle_min));
            }
        }
    }

    fn warn_of_producers(&self, before: ProducerCounts, now: ProducerCounts) {
        let largest = self.table.all().into_iter().max_by_key(|it| it.try_with(|log| log.producers().len()));
        let largest_partition = largest.map(|partition| partition.topic_partition().to_string());
        let pool_bytes = self.node.config.memory.producer_state_bytes;

        if now.throttled > before.throttled {
            tracing::warn!(
                producer_ids = now.entries,
                pool_bytes,
                largest_partition,
                batches = now.throttled - before.throttled,
                "too many producer ids; refusing batches of new producers with a retriable error until others have been idle \
                 for 15 minutes. Make the applications reuse their producers, or raise the broker's memory limit"
            );
        }
        if now.dropped > before.dropped {
            tracing::warn!(
                producer_ids = now.entries,
                pool_bytes,
                largest_partition,
                dropped = now.dropped - before.dropped,
                "the replicated or loaded producer ids exceed twice their memory pool; dropped the oldest, whose retries this \
                 broker would store again. Raise the broker's memory limit"
            );
        }
    }
}
