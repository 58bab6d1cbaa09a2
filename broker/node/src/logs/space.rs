//! Measures the free space of each log directory, and frees what it can when little is left
//! (`docs/decisions/0019-full-disks.md`).

use std::sync::Arc;
use std::time::Duration;

use controller::config::broker_settings;
use env::{Disk, DiskUsage, Env};
use model::Uuid;
use storage::{LogDir, SpaceMeasurement, default_reserve_bytes};

use super::{Directory, LogManager, LogOwner};
use crate::config::NodeConfig;
use crate::context::Turn;

/// How often a volume is measured, and how often at most when it fills quickly.
const MEASURE_INTERVAL: Duration = Duration::from_secs(1);
const MEASURE_INTERVAL_MIN: Duration = Duration::from_millis(5);
/// The maximum size of the ballast: a file that a log directory preallocates, and deletes when the
/// volume is full. It leaves the node some space even if another program has filled the volume.
const BALLAST_BYTES_MAX: u64 = 8 << 20;
/// The smallest size that a limit of the metadata log is lowered to.
const METADATA_LIMIT_BYTES_MIN: u64 = 1 << 20;

/// Measures the directories and frees space in those that have little, before a node opens anything in them. Also lowers
/// the default limits of the metadata log, so that it cannot outgrow the reserve.
pub(crate) async fn prepare_space<E: Env>(env: &E, log_dirs: &[LogDir<E>], config: &mut NodeConfig) {
    for log_dir in log_dirs {
        let mut measured = measure(env, log_dir, config).await;
        if measured.usage.usable_bytes < ballast_bytes(&measured) {
            release_ballast(log_dir).await;
            if let Err(error) = log_dir.free_space_for_start().await {
                tracing::warn!(%error, "failed to free space in a full log directory; starting anyway");
            }
            measured = measure(env, log_dir, config).await;
        }
        update(log_dir, &measured);
    }
    fit_metadata_log(config, log_dirs[0].space().reserve_bytes());
}

fn fit_metadata_log(config: &mut NodeConfig, reserve_bytes: u64) {
    let limit = |key: &str, bytes: u64| {
        if reserve_bytes == 0 || config.static_config.contains_key(key) {
            u64::MAX
        } else {
            bytes.max(METADATA_LIMIT_BYTES_MIN)
        }
    };

    let segment_bytes = limit(broker_settings::METADATA_LOG_SEGMENT_BYTES.name(), reserve_bytes / 12);
    let snapshot_bytes =
        limit(broker_settings::METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS.name(), reserve_bytes / 12);
    let retention_bytes = limit(broker_settings::METADATA_MAX_RETENTION_BYTES.name(), reserve_bytes / 5 * 2);
    let snapshot = &mut config.metadata_snapshot;
    let retention = &mut config.metadata_retention;
    snapshot.record_bytes_max = snapshot.record_bytes_max.min(snapshot_bytes);
    retention.bytes_max = retention.bytes_max.map(|bytes| bytes.min(retention_bytes));
    config.metadata_segment_bytes = segment_bytes.min(config.metadata_segment_bytes.into()) as u32;
}

/// Measures the volume of a log directory. A volume that reports no size has no reserve.
async fn measure<E: Env>(env: &E, log_dir: &LogDir<E>, config: &NodeConfig) -> SpaceMeasurement {
    let written_bytes = log_dir.space().written_bytes();
    let usage = env.disk().usage(log_dir.path()).await.unwrap_or_else(|error| {
        tracing::debug!(dir = %log_dir.path().display(), %error, "failed to measure the free disk space");
        DiskUsage { total_bytes: 0, usable_bytes: 0 }
    });
    let configured = config.log_dir_reserve_bytes.filter(|_| usage.total_bytes > 0);
    let reserve_bytes = configured.unwrap_or_else(|| default_reserve_bytes(usage.total_bytes));
    SpaceMeasurement { usage, reserve_bytes, written_bytes }
}

/// Applies a measurement, and logs when the directory becomes full or stops being full.
fn update<E: Env>(log_dir: &LogDir<E>, measured: &SpaceMeasurement) {
    let space = log_dir.space();
    let dir = log_dir.path().display();
    let free_bytes = measured.usage.usable_bytes;
    let was_full = space.is_full();
    space.update(measured);

    if space.is_full() && !was_full {
        let reserve_bytes = measured.reserve_bytes;
        let resume_bytes = measured.resume_bytes();
        tracing::warn!(%dir, free_bytes, reserve_bytes, resume_bytes,
            "log directory is full; rejecting produce requests and handing partitions over to other brokers until \
            resume_bytes are free. Delete topics, lower their retention or enlarge the volume");
    } else if was_full && !space.is_full() {
        tracing::info!(%dir, free_bytes, "log directory has free space again; accepting records");
    }
}

fn ballast_bytes(measured: &SpaceMeasurement) -> u64 {
    (measured.reserve_bytes / 4).min(BALLAST_BYTES_MAX)
}

async fn release_ballast<E: Env>(log_dir: &LogDir<E>) {
    if let Err(error) = log_dir.release_ballast().await {
        tracing::warn!(%error, "failed to release preallocated space of a full log directory; delete that file");
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Starts measuring the directories. Controllers do it too.
    pub(crate) fn start_measuring(self: &Arc<Self>) {
        for index in 0..self.dirs.all.len() {
            self.node.spawn("disk-space", Arc::clone(self).measure_loop(index));
        }
    }

    async fn measure_loop(self: Arc<Self>, index: usize) {
        let env = &self.node.env;
        let config = &self.node.config;
        let dir = &self.dirs.all[index];

        // Whether a ballast exists is unknown at first, because the previous process may have left
        // one.
        let mut has_ballast = None;
        loop {
            let mut measured = measure(env, &dir.log_dir, config).await;
            if measured.is_low() {
                if measured.usage.usable_bytes < ballast_bytes(&measured) && has_ballast != Some(false) {
                    release_ballast(&dir.log_dir).await;
                    has_ballast = Some(false);
                }
                self.release_space(dir).await;
                measured = measure(env, &dir.log_dir, config).await;
            }

            update(&dir.log_dir, &measured);
            if measured.is_low() {
                dir.space_low.notify_waiters();
                self.dirs.retention_due.notify_one();
            } else if measured.reserve_bytes > 0 && has_ballast != Some(true) {
                has_ballast = dir.log_dir.hold_ballast(ballast_bytes(&measured)).ok().map(|()| true);
            }

            env.sleep(MEASURE_INTERVAL_MIN).await;
            env::timeout(env, MEASURE_INTERVAL, dir.log_dir.space().measurement_due()).await;
        }
    }

    async fn release_space(&self, dir: &Directory<E>) {
        let mut turn = Turn::default();
        for partition in self.table.all() {
            turn.step().await;
            match partition
                .try_with(|log| (self.dirs.containing(log).index == dir.index).then(|| log.release_space()))
                .flatten()
            {
                Some(Ok(true)) => self.flush_soon(&partition),
                Some(Err(error)) => self.failures.log_failed(partition.topic_partition(), &error),
                Some(Ok(false)) | None => {}
            }
        }
    }

    /// Waits for `file.delete.delay.ms`, but only while the directory has enough free space, and then for a permit
    /// to delete.
    pub(super) async fn delay_deletion(&self, index: usize, delay: Duration) -> impl Sized {
        let dir = &self.dirs.all[index];
        if !dir.log_dir.space().is_low() {
            env::timeout(&self.node.env, delay, dir.space_low.notified()).await;
        }
        dir.deletions.acquire().await
    }

    /// Whether a log that was found at startup is to be deleted instead of kept as a stray: the
    /// directory is short of space, and the topic was deleted. A topic that is missing from the
    /// metadata counts as deleted only if this broker is registered there with this directory.
    /// Metadata that was lost or is still loading lacks topics whose records are needed.
    pub(super) fn must_delete_stray(&self, log_dir: &LogDir<E>, topic_id: Option<Uuid>) -> bool {
        let image = self.metadata.image();
        let own = image.cluster.brokers.get(&self.node.config.node_id);
        log_dir.space().is_low()
            && own.is_some_and(|own| own.log_dirs.contains(&log_dir.directory_id()))
            && topic_id.is_some_and(|id| image.topic_by_id(id).is_none())
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::*;

    #[test]
    fn the_metadata_log_fits_the_reserve_unless_its_limits_are_configured() {
        let limits_mib = |reserve_mib: u64, key: &str| {
            let static_config = [(key.to_owned(), String::new())].into();
            let mut config = NodeConfig { static_config, ..NodeConfig::new(NodeId(1), "/data".into()) };
            fit_metadata_log(&mut config, reserve_mib << 20);
            let retention_bytes = config.metadata_retention.bytes_max.unwrap();
            [config.metadata_segment_bytes.into(), config.metadata_snapshot.record_bytes_max, retention_bytes]
                .map(|bytes: u64| bytes >> 20)
        };
        assert_eq!(limits_mib(16, ""), [1, 1, 6]);
        assert_eq!(limits_mib(256, ""), [21, 20, 100]);
        assert_eq!(limits_mib(0, ""), [1024, 20, 100]);
        assert_eq!(limits_mib(16, "metadata.log.segment.bytes"), [1024, 1, 6]);
    }
}
