//! Writes recovery points, and restores a new cluster from one. The unfenced broker with the lowest id drives both; what a
//! successor needs is in the metadata. See `docs/decisions/0027-a-recovery-point-is-a-lower-bound.md`.

mod partitions;
mod point;
mod requests;
mod restore;
mod source;
mod status;

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use parking_lot::Mutex;

use crate::context::NodeContext;
use crate::coordinators::{BrokerConnections, Coordinators};
use crate::raft::{ControllerChannel, MetadataCache};
use crate::replicas::{Logs, Remote, ReplicaManager};
use status::{Problem, Report};

/// How often a broker looks whether it must drive.
const ROLE_INTERVAL: Duration = Duration::from_millis(250);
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
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Duty {
    Restore,
    Points,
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
        }))
    }

    pub(crate) fn start(self: &Arc<Self>) {
        if self.restore_config().is_some() && self.metadata.image().restore_phase().is_none() {
            tracing::warn!(
                "ignoring ottla.restore.point, because this cluster was not created with it; to restore, set it on all nodes of a new cluster"
            );
        }
        self.node.spawn("backup", Arc::clone(self).run());
    }

    fn duty(&self) -> Option<Duty> {
        let image = self.remote.is_first_broker().then(|| self.metadata.image())?;
        image.is_restoring().then_some(Duty::Restore).or(self
            .node
            .configs(&image)
            .has_backup()
            .then_some(Duty::Points))
    }

    async fn run(self: Arc<Self>) {
        loop {
            let duty = self.duty();
            let changed = async {
                while self.duty() == duty {
                    self.node.env.sleep(ROLE_INTERVAL).await;
                }
            };
            tokio::select! {
                biased;
                () = changed => {}
                () = self.restore(), if duty == Some(Duty::Restore) => {}
                () = self.write_points(), if duty == Some(Duty::Points) => {}
            }
            if duty == Some(Duty::Restore) && !self.metadata.image().is_restoring() {
                tracing::info!("the restore is complete; serving clients");
            }
            *self.report.lock() = Report::default();
        }
    }

    /// Tries a request a few times, so that an unreliable store does not undo the work before it.
    async fn attempt<T, X: Into<Problem>, F: Future<Output = Result<T, X>>>(
        &self,
        request: impl Fn() -> F,
    ) -> Result<T, Problem> {
        for count in 1..ATTEMPT_COUNT {
            if let Ok(value) = request().await {
                return Ok(value);
            }
            self.node.env.sleep(RETRY_BACKOFF * count).await;
        }
        request().await.map_err(Into::into)
    }
}
