//! The task that cleans compacted logs, one at a time and the dirtiest first.
//!
//! When nothing is dirty enough it looks again each `log.cleaner.backoff.ms`, which reads no file and keeps no memory. A log
//! that cannot be cleaned keeps all its records, and is left alone for an hour.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{Instant, Uuid};
use storage::{CleanerConfig, OffsetCheckpoint, ReadError};

use super::{LogManager, LogOwner};

/// Looking more often than this would find nothing new, and keep a processor busy.
const LOOK_INTERVAL_MIN: Duration = Duration::from_millis(10);

/// How long a log is left alone that could not be cleaned.
const RETRY: Duration = Duration::from_secs(3600);

/// Logs that cannot be cleaned, by topic id and partition, and until when they are left alone.
type Uncleanable = BTreeMap<(Uuid, i32), Instant>;

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    pub(super) async fn clean_logs(self: Arc<Self>, config: CleanerConfig) {
        let mut uncleanable = Uncleanable::new();
        loop {
            self.node.env.sleep(self.node.config.cleaner_interval.max(LOOK_INTERVAL_MIN)).await;
            uncleanable.retain(|_, until| *until > self.node.env.now());
            while let Some(partition) = self.dirtiest_log(&uncleanable).await {
                match storage::clean(&self.node.env, &*partition, &config).await {
                    Ok(true) => self.checkpoint(OffsetCheckpoint::Cleaner).await,
                    // It has changed meanwhile, or is gone.
                    Ok(false) | Err(ReadError::NotLeader) => break,
                    Err(ReadError::Storage(error)) => {
                        self.failures.storage_failed(partition.at(), &error);
                        break;
                    }
                    Err(error) => {
                        tracing::error!(partition = %partition.at(), %error, "log cannot be cleaned, and keeps all its records");
                        self.failures.read_failed(partition.at(), &error);
                        uncleanable.insert(partition.key(), self.node.env.now() + RETRY);
                    }
                }
            }
        }
    }

    /// The log with the largest share of dirt, among those whose settings ask for a cleaning and that do not move.
    async fn dirtiest_log(&self, uncleanable: &Uncleanable) -> Option<Arc<P>> {
        let now = self.node.env.wall_clock();
        let mut dirtiest = None;
        let mut ratio_max = 0.0;
        for partition in self.table.all() {
            let may = partition.with(|log| log.config().cleanup_policy.compact && log.future().is_none());
            if !may || uncleanable.contains_key(&partition.key()) {
                continue;
            }
            match storage::dirt(&*partition, now).await {
                Ok(Some(dirt)) if dirt.is_due && dirt.ratio > ratio_max => {
                    ratio_max = dirt.ratio;
                    dirtiest = Some(partition);
                }
                Ok(_) => {}
                Err(error) => self.failures.read_failed(partition.at(), &error),
            }
        }
        dirtiest
    }
}
