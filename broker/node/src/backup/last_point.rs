//! The recovery point before a shutdown, with `ottla.remote.backup.at.shutdown`.
//!
//! A pod cannot tell its restart from the deletion of its cluster or namespace, where all nodes stop at once and the
//! volumes may go with them. So each broker requests a point, and every node stays until no request is open: a point needs
//! all leaders and the metadata quorum. Nothing else has to run for that, and no wait exceeds [`WAIT_MAX`].

use std::time::Duration;

use env::Env;
use image::{BackupKey, MetadataImage};

use super::Backup;
use super::manage::BEFORE_ALL_POINTS;
use crate::context::NodeContext;
use crate::raft::MetadataCache;

/// Fits into a pod's grace period, beside the preStop hook and the shutdown itself.
const WAIT_MAX: Duration = Duration::from_secs(15);
/// How long a controller-only node waits for the request of a broker that is told to stop at the same time.
const REQUEST_WAIT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Whether a client or a stopping broker waits for a point after the newest.
pub(super) fn is_point_requested(image: &MetadataImage) -> bool {
    let after = image.backup_value::<String>(BackupKey::RequestedAfter);
    after.is_some() && after >= image.backup_value(BackupKey::Point)
}

/// Returns once the last point is written, is not possible, or has taken too long. `backup` is `None` on a controller.
pub(crate) async fn await_last_point<E: Env>(
    node: &NodeContext<E>,
    metadata: &MetadataCache,
    backup: Option<&Backup<E>>,
) {
    mistakes::inject!(ShutdownWritesNoPoint => return);
    let image = metadata.image();
    let is_wanted = node.config.remote.as_ref().is_some_and(|remote| remote.backs_up_at_shutdown);
    if !is_wanted || image.is_restoring() || !node.configs(&image).has_backup() {
        return;
    }

    let wait = async {
        let is_requested = match backup {
            Some(backup) => backup.request_last_point().await,
            None => {
                let requested = await_metadata(node, metadata, is_point_requested);
                env::timeout(&node.env, REQUEST_WAIT, requested).await.is_some()
            }
        };
        if is_requested {
            await_metadata(node, metadata, |image| !is_point_requested(image)).await;
            let point = metadata.image().backup_value::<String>(BackupKey::Point);
            tracing::info!(point, "the last recovery point before the shutdown is written");
        }
        // No point has the last records of a topic that was just deleted.
        if is_requested && let Some(backup) = backup {
            backup.wait_until(|| backup.own_last_uploads(&metadata.image()).is_empty()).await;
        }
    };

    if env::timeout(&node.env, WAIT_MAX, wait).await.is_none() {
        let newest = metadata.image().backup_value::<String>(BackupKey::Point);
        tracing::warn!(limit = ?WAIT_MAX, newest,
            "stopping without a last recovery point, which takes too long; keep the volumes for the records after the newest");
    }
}

async fn await_metadata<E: Env>(
    node: &NodeContext<E>,
    metadata: &MetadataCache,
    holds: fn(&MetadataImage) -> bool,
) {
    while !holds(&metadata.image()) {
        node.env.sleep(POLL_INTERVAL).await;
    }
}

impl<E: Env> Backup<E> {
    /// Returns whether a point is to be expected.
    async fn request_last_point(&self) -> bool {
        let ownership = &self.remote.ownership;
        if ownership.owned_generation().is_none() || ownership.status().problem.is_some() {
            return false;
        }

        let after = self.value(BackupKey::StartedPoint).unwrap_or_else(|| BEFORE_ALL_POINTS.to_owned());
        let phase = self.metadata.image().restore_phase();
        let request = vec![(BackupKey::RequestedAfter.name().to_owned(), after.clone())];
        let mut stored = self.send_values(phase, request).await;
        if stored.is_ok() {
            // Another broker may have requested a later point meanwhile.
            let has_request =
                |image: &MetadataImage| image.backup_text(BackupKey::RequestedAfter.name()) >= Some(&*after);
            stored = self.await_metadata(has_request).await;
        }

        if let Err(problem) = &stored {
            tracing::warn!(
                error = problem.detail,
                "stopping without a last recovery point, whose request failed"
            );
        }
        stored.is_ok()
    }
}
