//! Takes the rejected and exhausted records of a share partition to its group's dead-letter queue (KIP-1191).
//!
//! A record is finished only when all in-sync replicas of the queue have it, or the group no longer has a queue. Every
//! failure is retried, also one that only an administrator can end. A lasting one is logged and counted. The exception is a
//! record that has been in the queue before: it is finished without another dead letter, and stays where it was read.

mod batch;
mod destination;
mod error;
mod source;
mod trail;
mod writer;

use std::convert::Infallible;
use std::time::Duration;

use controller::config::{GroupSetting, group_settings};
use env::Env;
use model::Instant;
use share::{DeadLetter, Delivery};

use super::Shares;
use super::partition::SharePartition;
use crate::metrics::Gauge;
use error::DeadLetterError;
pub(super) use writer::DeadLetterWriter;

const TOPIC_KEY: GroupSetting<String> = group_settings::ERRORS_DEADLETTERQUEUE_TOPIC_NAME;
const COPY_KEY: GroupSetting<bool> = group_settings::ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE;
/// The level of `share.version` from which a record may be stored as Archiving.
const FEATURE_LEVEL: i16 = 2;

/// The most records of one write.
const LETTER_COUNT_MAX: usize = 500;
const BACKOFF_MIN: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(5);
/// How long writes fail before that is reported. A leader change takes less.
const REPORT_DELAY: Duration = Duration::from_secs(5);
const REPORT_INTERVAL: Duration = Duration::from_secs(300);

/// A group's settings for its queue.
#[derive(Clone)]
pub(super) struct QueueConfig {
    topic: String,
    copies_records: bool,
}

/// A guard that counts a share partition as blocked until it is dropped.
struct Blocked<'a>(&'a Gauge);

impl<'a> Blocked<'a> {
    fn new(gauge: &'a Gauge) -> Self {
        gauge.add(1);
        Self(gauge)
    }
}

impl Drop for Blocked<'_> {
    fn drop(&mut self) {
        self.0.add(-1);
    }
}

/// A failure that was logged.
struct Warning {
    error: DeadLetterError,
    time: Instant,
}

impl Warning {
    fn is_outdated(&self, error: &DeadLetterError, now: Instant) -> bool {
        self.error != *error || now >= self.time + REPORT_INTERVAL
    }
}

/// The topic to which brokers write once a group has this config, if it names one.
pub(crate) fn dead_letter_topic(key: &str, value: &str) -> Option<String> {
    if key != TOPIC_KEY.name() {
        return None;
    }
    topic_name(TOPIC_KEY.first_valid([value]))
}

fn topic_name(value: String) -> Option<String> {
    if value.is_empty() { None } else { Some(value) }
}

impl<E: Env> Shares<E> {
    /// The group's queue, if it names one and the cluster's `share.version` allows queues.
    pub(super) fn dead_letter_queue(&self, group_id: &str) -> Option<QueueConfig> {
        if !self.allows_queues() {
            return None;
        }
        Some(QueueConfig {
            topic: topic_name(self.config(group_id, TOPIC_KEY))?,
            copies_records: self.config(group_id, COPY_KEY),
        })
    }

    pub(super) fn warn_of_disabled_queue(&self, group_id: &str) {
        if !self.allows_queues()
            && let Some(topic) = topic_name(self.config(group_id, TOPIC_KEY))
        {
            tracing::warn!(
                group_id,
                topic,
                "the dead-letter queue of a share group gets no records; raise share.version to 2"
            );
        }
    }

    fn allows_queues(&self) -> bool {
        self.replicas.metadata.image().features.level("share.version") >= FEATURE_LEVEL
    }

    /// Writes dead letters as they become due. This runs beside the writes of the state, so that a slow queue delays
    /// no acknowledgement.
    pub(super) async fn forward_dead_letters(&self, partition: &SharePartition<E>) -> Infallible {
        loop {
            let limits = self.limits(&partition.key.group_id);
            let letters = partition
                .with_delivery(|delivery| delivery.dead_letters(LETTER_COUNT_MAX, &limits))
                .unwrap_or_default();
            if letters.is_empty() {
                partition.archiving.notified().await;
                continue;
            }

            // The box keeps the task of a partition without dead letters small.
            let count = Box::pin(self.write_with_retries(partition, &letters)).await;
            assert!(count > 0, "every write finishes a record");
            partition.with_delivery(|delivery| delivery.finish_archiving(&letters[..count]));
        }
    }

    /// Retries until a write succeeds or the queue is switched off. Returns how many of the first `letters` can be
    /// finished.
    async fn write_with_retries(&self, partition: &SharePartition<E>, letters: &[DeadLetter]) -> usize {
        let env = self.env();
        let group_id = &*partition.key.group_id;
        let metrics = &self.replicas.node.metrics.dead_letters;
        let mut backoff = BACKOFF_MIN;
        let mut next_check = env.now() + REPORT_DELAY;
        let mut last_warning: Option<Warning> = None;
        let mut blocked = None;

        while let Some(queue) = self.dead_letter_queue(group_id) {
            let error = match self.dead_letters.write(partition, &queue, letters).await {
                Ok(count) => {
                    if blocked.is_some() {
                        tracing::info!(group_id, partition = %partition.log.topic_partition,
                            "the dead-letter queue accepts records again");
                    }
                    return count;
                }
                Err(error) => error,
            };

            let now = env.now();
            if now >= next_check {
                next_check = now + REPORT_DELAY;
                blocked.get_or_insert_with(|| Blocked::new(&metrics.blocked_partitions));
                // A blocked partition has nothing else to store, and would not notice a reset of its group.
                partition.with_delivery(Delivery::request_write);

                if last_warning.as_ref().is_none_or(|warning| warning.is_outdated(&error, now)) {
                    tracing::warn!(group_id, partition = %partition.log.topic_partition,
                        offset = letters[0].offset.0, topic = queue.topic, %error,
                        "failed to write to the dead-letter queue; retrying, and the record stays unfinished");
                    last_warning = Some(Warning { error: error.clone(), time: now });
                }
            }

            // Retry soon while the original is being downloaded: its block is not cached for long.
            let delay = if error == DeadLetterError::SourcePending { BACKOFF_MIN } else { backoff };
            env.sleep(delay).await;
            backoff = BACKOFF_MAX.min(2 * backoff);
        }

        metrics.discarded.add(letters.len() as u64);
        tracing::warn!(group_id, partition = %partition.log.topic_partition,
            offset = letters[0].offset.0, count = letters.len(),
            "finished records without their dead letters, because the group's queue was switched off while they waited");
        letters.len()
    }
}
