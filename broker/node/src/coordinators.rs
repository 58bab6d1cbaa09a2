//! The coordinators of this broker, which keep their state in the partitions of internal topics that it leads.

mod groups;
mod markers;
mod producer_ids;
mod runtime;
mod transactional_offsets;
mod transactions;
mod verification;

use std::sync::Arc;

use env::Env;

use crate::context::NodeContext;
use crate::raft::ControllerChannel;
use crate::replicas::{LeadershipListener, Logs, Partition};
use producer_ids::ProducerIds;
use transactions::TransactionGuard;

pub(crate) use groups::{Caller, Groups, ImageTopics, OFFSETS_TOPIC};
pub(crate) use markers::write_markers;
pub(crate) use verification::{Admission, TransactionalWrite};

/// All coordinators. They load and unload as the leadership of their partitions changes.
pub(crate) struct Coordinators<E: Env> {
    pub(crate) groups: Groups<E>,
    pub(crate) producer_ids: ProducerIds<E>,
    transactions: TransactionGuard<E>,
}

impl<E: Env> Coordinators<E> {
    pub(crate) fn new(
        node: &Arc<NodeContext<E>>,
        logs: &Arc<Logs<E>>,
        controller: &Arc<ControllerChannel<E>>,
    ) -> Self {
        Self {
            groups: Groups::new(node, logs),
            producer_ids: ProducerIds::new(node, controller),
            transactions: TransactionGuard::new(node, &logs.failures),
        }
    }

    /// Starts the timers.
    pub(crate) fn start(&self) {
        self.groups.runtime.start();
    }

    /// Unloads all coordinators, and fails the requests that wait for them.
    pub(crate) async fn stop(&self) {
        self.groups.runtime.unload_all().await;
    }
}

impl<E: Env> LeadershipListener<E> for Coordinators<E> {
    async fn on_opened(&self, partition: &Partition<E>) {
        self.transactions.check_opened(partition).await;
    }

    async fn may_lead(&self, partition: &Partition<E>) -> bool {
        self.transactions.may_lead(partition).await
    }

    fn on_elected(&self, partition: &Arc<Partition<E>>) {
        self.groups.runtime.on_elected(partition);
    }

    async fn on_resigned(&self, partition: &Partition<E>) {
        self.groups.runtime.on_resigned(partition).await;
    }
}
