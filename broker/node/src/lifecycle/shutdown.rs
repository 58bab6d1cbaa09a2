//! The order in which a node stops.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use security::audit::Lifecycle;

use super::Node;
use crate::backup::await_last_point;

/// How long a controlled shutdown may take. The metadata log may be waiting for free disk space.
const CONTROLLED_SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the coordinators may take to fail their waiting requests. One of their partitions may be stalled.
const UNLOAD_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the logs that are being opened or removed may take.
const DISK_WORK_TIMEOUT: Duration = Duration::from_secs(10);

impl<E: Env> Node<E> {
    /// Hands over the leaderships and closes everything. Returns `false` if something could not be closed; the next start then
    /// recovers the logs.
    pub async fn stop(self) -> bool {
        let backup = self.broker.as_ref().and_then(|broker| broker.backup.as_deref());
        Box::pin(await_last_point(&self.context, &self.metadata, backup)).await;

        let is_clean = self.close().await;
        self.context.audit.record_lifecycle(Lifecycle::Stop);

        let logs = Arc::clone(&self.logs);
        drop(self);
        logs.release().await;
        is_clean
    }

    async fn close(&self) -> bool {
        let mut is_clean = self.leave_cluster().await;
        if let Some(broker) = &self.broker {
            env::timeout(&self.context.env, UNLOAD_TIMEOUT, broker.coordinators.stop()).await;
        }

        self.context.cancel_tasks();
        // Waits for the logs that are being opened, so that they are closed too.
        if env::timeout(&self.context.env, DISK_WORK_TIMEOUT, self.logs.unopened.idle()).await.is_none() {
            tracing::warn!(limit = ?DISK_WORK_TIMEOUT,
                "logs are still being opened or removed; stopping anyway, and the next start recovers all logs");
            is_clean = false;
        }

        if let Some(broker) = &self.broker {
            broker.replicas.stop();
        }

        // A former broker that is only a controller now has not opened its logs, and must leave their checkpoints alone.
        let owns_logs = self.broker.is_some() || !self.has_replicas();
        if owns_logs {
            is_clean &= self.logs.close().await;
        }

        self.raft.stop();
        if let Err(error) = self.raft.close().await {
            tracing::error!(%error, "failed to close the metadata log; the next start recovers it");
            is_clean = false;
        }

        is_clean && (!owns_logs || self.logs.mark_clean_shutdown().await)
    }

    fn has_replicas(&self) -> bool {
        let image = self.metadata.image();
        let own_id = self.context.config.node_id;
        image.topics.partitions().any(|(.., partition)| partition.replicas.contains(&own_id))
    }

    /// Returns whether the shutdown still counts as clean.
    async fn leave_cluster(&self) -> bool {
        match env::timeout(&self.context.env, CONTROLLED_SHUTDOWN_TIMEOUT, self.membership.leave()).await {
            Some(Ok(())) => true,
            Some(Err(error)) if error.is_controller_unavailable() => {
                tracing::info!(%error, "stopping without a controlled shutdown: there is no active controller, as when all nodes stop");
                true
            }
            Some(Err(error)) => {
                tracing::warn!(%error, "controlled shutdown failed; stopping anyway, and the next start recovers all logs");
                false
            }
            None => {
                tracing::warn!(limit = ?CONTROLLED_SHUTDOWN_TIMEOUT,
                    "controlled shutdown timed out waiting for the metadata log; stopping anyway, and the next start recovers all logs");
                false
            }
        }
    }
}
