//! The task that starts cleaning passes: first for the log that has been due the longest, and then for the dirtiest.
//!
//! Every `log.cleaner.backoff.ms` and after each pass, it checks the logs that have changed. A log that cannot be cleaned
//! keeps all its records and backs off, and the others go on.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use model::{Instant, Offset};
use storage::{CleanerConfig, CleanerPace, OffsetCheckpoint, ReadError};

use super::changes::Visits;
use super::stalls::LOG_WAIT_MAX;
use super::{LogManager, LogOwner, PartitionKey};
use crate::context::Turn;
use crate::raft::MetadataLog;

/// The shortest interval between checks. More frequent ones would find nothing new and keep a CPU
/// busy.
const CHECK_INTERVAL_MIN: Duration = Duration::from_millis(10);
/// How often the progress of passes and the ends of backoffs are checked, while any log is due.
const SUPERVISION_INTERVAL: Duration = Duration::from_secs(1);
/// One more pass may run beside those that have made no progress for this long.
const STALL_MAX: Duration = Duration::from_secs(10);

/// The backoff for a log that could not be cleaned.
const RETRY_BACKOFF: Duration = Duration::from_secs(3600);
/// The backoff for a log whose cleaned segment did not fit on the disk.
const DISK_FULL_BACKOFF: Duration = Duration::from_secs(10);

/// The state of the task.
pub(super) struct Cleaner<E: Env, P> {
    logs: Arc<LogManager<E, P>>,
    raft: Arc<MetadataLog<E>>,
    visits: Visits,
    due: BTreeMap<PartitionKey, Due>,
    running: BTreeMap<PartitionKey, Running>,
    ended: FuturesUnordered<BoxFuture<'static, (PartitionKey, CleaningOutcome)>>,
}

/// A log that needs a pass, until one has completed.
struct Due {
    since: Instant,
    ratio: f64,
    backoff_end: Instant,
}

struct Running {
    pace: Arc<CleanerPace>,
    /// The step count of the pass, and the time at which that count last changed.
    progress: (u64, Instant),
}

enum CleaningOutcome {
    Cleaned,
    /// The pass did not finish, and is tried again after `log.cleaner.backoff.ms`.
    Interrupted,
    Failed {
        backoff: Duration,
    },
}

impl<E: Env, P: LogOwner<E>> Cleaner<E, P> {
    pub(super) fn new(logs: Arc<LogManager<E, P>>, raft: Arc<MetadataLog<E>>) -> Self {
        Self {
            logs,
            raft,
            visits: Default::default(),
            due: Default::default(),
            running: Default::default(),
            ended: Default::default(),
        }
    }

    pub(super) async fn run(mut self) {
        let node = Arc::clone(&self.logs.node);
        let env = &node.env;
        let mut configs = node.dynamic.subscribe();
        let mut checked_at = env.now();
        let mut has_cleaned = false;
        loop {
            let config = configs.borrow_and_update().clone();
            let interval = config.cleaner_interval.max(CHECK_INTERVAL_MIN);
            if std::mem::take(&mut has_cleaned) || env.now().saturating_since(checked_at) >= interval {
                self.find_due_logs().await;
                checked_at = env.now();
            }

            self.start_passes(config.cleaner, config.cleaner_count);
            let oldest = self.due.values().map(|due| due.since).min();
            let overdue = oldest.map_or(0, |since| env.now().saturating_since(since).as_secs());
            node.metrics.compaction_overdue_seconds.set(overdue as i64);

            let left = interval.saturating_sub(env.now().saturating_since(checked_at));
            let (key, outcome) = tokio::select! {
                biased;
                Some(ended) = self.ended.next() => ended,
                _ = configs.changed() => continue,
                () = env.sleep(left.min(oldest.map_or(RETRY_BACKOFF, |_| SUPERVISION_INTERVAL))) => continue,
            };
            self.running.remove(&key);
            self.visits.repeat(key);

            let backoff = match outcome {
                CleaningOutcome::Cleaned => {
                    self.due.remove(&key);
                    has_cleaned = true;
                    continue;
                }
                CleaningOutcome::Interrupted => interval.min(RETRY_BACKOFF),
                CleaningOutcome::Failed { backoff } => backoff,
            };
            self.due.entry(key).and_modify(|due| due.backoff_end = env.now() + backoff);
        }
    }

    /// Updates the list of logs that are due for cleaning and are not being moved.
    async fn find_due_logs(&mut self) {
        let Self { logs, visits, due, running, .. } = self;
        let env = &logs.node.env;
        let mut turn = Turn::default();
        let since = env.now();
        let now = env.wall_clock();
        due.retain(|key, _| logs.table.by_id(key.0, key.1).is_some());

        for key in visits.take_due(&logs.changed, now) {
            turn.step().await;
            let Some(partition) = logs.table.by_id(key.0, key.1).filter(|_| !running.contains_key(&key))
            else {
                continue;
            };

            let config = partition.try_with(|log| {
                let is_cleanable =
                    log.config().cleanup_policy.compact && log.segment_count() > 1 && log.future().is_none();
                is_cleanable.then(|| Arc::clone(log.config()))
            });
            let dirtiness = match config {
                Some(Some(config)) => {
                    if config.compaction_lag_min_ms > 0
                        || config.compaction_lag_max_ms < i64::MAX
                        || config.is_in_bucket()
                    {
                        visits.repeat(key);
                    }

                    let failures = Arc::clone(&logs.failures);
                    let reading = logs.node.spawn_with_output("cleaner", async move {
                        let dirtiness = storage::dirtiness(&*partition, now).await;
                        dirtiness
                            .inspect_err(|error| failures.read_failed(partition.topic_partition(), error))
                            .ok()
                    });
                    env::timeout(env, LOG_WAIT_MAX, reading).await.flatten()
                }
                Some(None) => Some(None),
                None => None,
            };

            match dirtiness {
                Some(Some(dirt)) if dirt.is_due && dirt.ratio > 0.0 => {
                    due.entry(key).or_insert(Due { since, ratio: 0.0, backoff_end: since }).ratio =
                        dirt.ratio;
                }
                Some(_) => drop(due.remove(&key)),
                None => visits.repeat(key),
            }
        }
    }

    /// Starts passes until `count` run, and divides the limits of `config` among them.
    fn start_passes(&mut self, config: CleanerConfig, count: usize) {
        let now = self.logs.node.env.now();
        let mut stalled_count = 0;
        for Running { pace, progress } in self.running.values_mut() {
            if pace.step_count() != progress.0 {
                *progress = (pace.step_count(), now);
            }
            stalled_count += usize::from(now >= progress.1 + STALL_MAX);
        }

        while self.running.len() < count + stalled_count.min(1) {
            let waiting = self
                .due
                .iter_mut()
                .filter(|(key, due)| due.backoff_end <= now && !self.running.contains_key(key));
            let first = waiting
                .min_by(|(_, a), (_, b)| a.backoff_end.cmp(&b.backoff_end).then(b.ratio.total_cmp(&a.ratio)));
            let Some((&key, due)) = first else { break };
            let partition = self.logs.table.by_id(key.0, key.1);

            let Some(partition) =
                partition.filter(|it| it.try_with(|log| log.config().cleanup_policy.compact) == Some(true))
            else {
                due.backoff_end = now + SUPERVISION_INTERVAL;
                continue;
            };

            let pace = CleanerPace::new(config.io_bytes_per_second_max);
            let key_bytes_max = config.key_bytes_max / count.max(1) as u64;
            let pass = Arc::clone(&self.logs).clean(
                Arc::clone(&self.raft),
                partition,
                key_bytes_max,
                Arc::clone(&pace),
            );
            self.ended.push(
                self.logs.node.spawn_with_output("cleaner", pass).map(move |outcome| (key, outcome)).boxed(),
            );
            self.running.insert(key, Running { pace, progress: (0, now) });
        }

        let rate = config.io_bytes_per_second_max / (self.running.len() - stalled_count).max(1) as f64;
        self.running.values().for_each(|running| running.pace.set_rate(rate));
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Runs one pass, and then the retention that has waited for it.
    async fn clean(
        self: Arc<Self>,
        raft: Arc<MetadataLog<E>>,
        partition: Arc<P>,
        key_bytes_max: u64,
        pace: Arc<CleanerPace>,
    ) -> CleaningOutcome {
        let replicated_end = replicated_end(&raft, &*partition);
        let cleaned =
            storage::clean_at_pace(&self.node.env, &*partition, key_bytes_max, pace, replicated_end).await;
        let outcome = match cleaned {
            Ok(true) => {
                for dir in partition.with(|log| self.dirs.checkpoint_dirs(log)) {
                    self.checkpoint(&self.dirs.all[dir], OffsetCheckpoint::Cleaner).await;
                }
                CleaningOutcome::Cleaned
            }
            // The log has changed or was deleted meanwhile.
            Ok(false) | Err(ReadError::NotLeader) => CleaningOutcome::Interrupted,
            // The backoff lets other logs go first. One of them may fit, and free the space that
            // this one needs.
            Err(ReadError::Storage(error)) if error.is_transient() && error.is_disk_full() => {
                tracing::warn!(partition = %partition.topic_partition(), %error,
                    "failed to compact the log for lack of disk space; it keeps all its records, retrying later");
                CleaningOutcome::Failed { backoff: DISK_FULL_BACKOFF }
            }
            Err(ReadError::Storage(error)) => {
                self.failures.storage_failed(partition.topic_partition(), &error);
                CleaningOutcome::Interrupted
            }
            Err(error) => {
                tracing::error!(partition = %partition.topic_partition(), %error,
                    "failed to compact the log; it keeps all its records, retrying in an hour");
                self.failures.read_failed(partition.topic_partition(), &error);
                CleaningOutcome::Failed { backoff: RETRY_BACKOFF }
            }
        };
        self.apply_retention(partition).await;
        outcome
    }
}

/// The offset up to which all replicas of a partition are known to have its records. The cleaner
/// keeps markers and tombstones from there on: a replica that lacks one would never receive it, and
/// would keep an open transaction or a deleted key for ever.
///
/// Leader and followers clean their logs independently and any of them may lead next, so each
/// decides this from the metadata.
fn replicated_end<E: Env>(raft: &MetadataLog<E>, partition: &impl LogOwner<E>) -> Offset {
    // The high watermark is read before the ISR, because it passes a replica only after the
    // metadata has removed that replica from the ISR. In the other order, the ISR could shrink and
    // the high watermark advance between the two reads, and records that the removed replica lacks
    // would count as replicated.
    let high_watermark = partition.with(|log| log.high_watermark());
    let Some(image) = raft.current_image() else { return Offset(0) };
    let topic = image.topic_by_id(partition.key().0);
    let registration = topic.and_then(|topic| topic.partitions.get(&partition.topic_partition().partition));
    if registration.is_some_and(|it| it.replicas.iter().all(|replica| it.isr.contains(replica))) {
        high_watermark
    } else {
        Offset(0)
    }
}
