//! Writes, verifies and expires recovery points, and restores a new cluster or single topics from them.
//!
//! The unfenced broker with the lowest id is the backup's *coordinator*, and does all of that. What its successor needs is
//! in the metadata log or in the bucket. The reasons are in `docs/decisions/0027-a-recovery-point-is-immutable.md`.

mod cluster_restore;
mod cut;
mod cut_step;
mod deleted_topics;
mod erasure;
mod expiry;
mod last_point;
mod last_upload;
mod leader;
mod listing;
mod manage;
mod offsets;
mod parts;
mod pins;
mod point;
mod progress;
mod requests;
mod retention_hold;
mod secrets;
mod source;
mod status;
mod takeover;
mod topic_restore;
mod uploads;
mod verification;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::{BackupKey, RestorePhase};
use model::Offset;
use parking_lot::Mutex;
use remote::PartitionId;
use restore::{Problem, Reader};
use tokio::sync::Notify;

use crate::context::NodeContext;
use crate::coordinators::{BrokerConnections, Coordinators};
use crate::raft::{ControllerChannel, MetadataCache};
use crate::replicas::{Logs, Remote, ReplicaManager};
use expiry::Catalog;
pub(crate) use last_point::await_last_point;
pub(crate) use secrets::CIPHERTEXT_BYTES_MAX;
use status::Report;
use topic_restore::TopicRestores;

/// How often a broker looks whether its duty has changed.
const DUTY_INTERVAL: Duration = Duration::from_millis(250);
const RETRY_BACKOFF: Duration = Duration::from_millis(100);
/// How often a request is tried before its point or phase starts over.
const ATTEMPT_COUNT: u32 = 6;

/// A broker's part in the backup. A node without a bucket does not have it.
pub(crate) struct Backup<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote: Arc<Remote<E>>,
    coordinators: Arc<Coordinators<E>>,
    controller: Arc<ControllerChannel<E>>,
    brokers: BrokerConnections<E>,
    report: Mutex<Report>,
    /// Held while a point is completed, pinned or revoked, so that each of those sees the others' results.
    catalog: tokio::sync::Mutex<Catalog>,
    /// Notified when an administrator deletes points.
    has_deletions: Notify,
    /// Where the last verification has failed.
    corrupt: Mutex<BTreeMap<PartitionId, Offset>>,
    topic_restores: TopicRestores,
}

/// What the coordinator does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Duty {
    Restore,
    BackUp,
    /// The backup is off, but the points and retention holds that exist must still end.
    CleanUp,
}

impl<E: Env> Backup<E> {
    pub(crate) fn new(
        replicas: &ReplicaManager<E>,
        coordinators: &Arc<Coordinators<E>>,
        controller: &Arc<ControllerChannel<E>>,
    ) -> Option<Arc<Self>> {
        Some(Arc::new(Self {
            remote: replicas.remote.clone()?,
            node: Arc::clone(&replicas.node),
            metadata: Arc::clone(&replicas.metadata),
            logs: Arc::clone(&replicas.logs),
            coordinators: Arc::clone(coordinators),
            controller: Arc::clone(controller),
            brokers: BrokerConnections::new(&replicas.node, &replicas.metadata, "backup"),
            report: Mutex::default(),
            catalog: Default::default(),
            has_deletions: Notify::new(),
            corrupt: Mutex::default(),
            topic_restores: TopicRestores::default(),
        }))
    }

    pub(crate) fn start(self: &Arc<Self>) {
        let demands_restore =
            self.remote.context.config.restore.as_ref().is_some_and(|it| !it.is_conditional);
        if demands_restore && self.metadata.image().restore_phase().is_none() {
            tracing::warn!(
                "ignoring ottla.restore.point, because this cluster was not created with it; to restore, set it on all nodes of a new cluster"
            );
        }
        self.node.spawn("backup-identity", Arc::clone(self).create_identity());
        self.node.spawn("last-uploads", Arc::clone(self).last_upload_loop());
        self.node.spawn("backup", Arc::clone(self).run());
    }

    /// Gives the cluster the identity under which it owns its bucket. Every broker tries, and the controller takes the first.
    async fn create_identity(self: Arc<Self>) {
        while self.value::<u64>(BackupKey::Identity).is_none() {
            if self.has_immutable_points() {
                let phase = self.metadata.image().restore_phase();
                let identity =
                    (BackupKey::Identity.name().to_owned(), self.node.env.random_u64().to_string());
                if let Err(problem) = self.send_values(phase, vec![identity]).await {
                    tracing::debug!(
                        error = problem.detail,
                        "failed to store the cluster's identity; retrying"
                    );
                }
            }
            self.node.env.sleep(DUTY_INTERVAL).await;
        }
    }

    async fn run(self: Arc<Self>) {
        loop {
            let duty = self.duty();
            tokio::select! {
                biased;
                () = self.wait_until(|| self.duty() != duty) => {}
                () = self.perform(duty) => {}
            }

            if duty == Some(Duty::Restore)
                && self.metadata.image().restore_phase() == Some(RestorePhase::Complete)
            {
                tracing::info!("the restore is complete; serving clients");
            }
            *self.report.lock() = Report::default();
            self.corrupt.lock().clear();
            self.topic_restores.clear();
        }
    }

    /// `None` unless this broker is the coordinator.
    fn duty(&self) -> Option<Duty> {
        let image = self.metadata.image();
        if !self.remote.context.is_first_broker() {
            None
        } else if image.is_restoring() {
            Some(Duty::Restore)
        } else if self.node.configs(&image).has_backup() {
            Some(Duty::BackUp)
        } else {
            Some(Duty::CleanUp)
        }
    }

    /// Only a restore ends by itself.
    async fn perform(&self, duty: Option<Duty>) {
        match duty {
            None => std::future::pending().await,
            Some(Duty::Restore) => Box::pin(self.restore()).await,
            Some(Duty::CleanUp) => Box::pin(self.clean_up()).await,
            Some(Duty::BackUp) => {
                Box::pin(futures::future::join3(
                    self.point_loop(),
                    self.verification_loop(),
                    self.clean_up(),
                ))
                .await;
            }
        }
    }

    /// The work that does not depend on whether the backup is on.
    async fn clean_up(&self) {
        futures::future::join5(
            self.expiry_loop(),
            self.erasure_loop(),
            futures::future::join(self.deleted_topic_loop(), self.topic_restore_loop()),
            self.retention_hold_loop(),
            self.take_over_after_drill(),
        )
        .await;
    }

    async fn wait_until(&self, holds: impl Fn() -> bool) {
        while !holds() {
            self.node.env.sleep(DUTY_INTERVAL).await;
        }
    }

    /// A value of the backup's state in the metadata.
    fn value<T: std::str::FromStr>(&self, key: BackupKey) -> Option<T> {
        self.metadata.image().backup_value(key)
    }

    fn reader(&self) -> Reader<'_> {
        self.remote.reads.reader()
    }

    fn has_immutable_points(&self) -> bool {
        self.node.configs(&self.metadata.image()).has_immutable_points()
    }

    /// Tries a request a few times, so that an unreliable store does not undo the work before it.
    async fn attempt<T, X, F: Future<Output = Result<T, X>>>(&self, request: impl Fn() -> F) -> Result<T, X> {
        for count in 1..ATTEMPT_COUNT {
            if let Ok(value) = request().await {
                return Ok(value);
            }
            self.node.env.sleep(RETRY_BACKOFF * count).await;
        }
        request().await
    }
}
