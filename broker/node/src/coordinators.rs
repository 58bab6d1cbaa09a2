//! The coordinators of this broker, which keep their state in the partitions of internal topics that it leads.

mod batcher;
mod brokers;
mod groups;
mod lag;
mod markers;
mod producer_ids;
mod runtime;
mod share_store;
mod topics;
mod transactional_offsets;
mod transactions;
mod verification;

use std::sync::Arc;

use env::Env;

use crate::raft::ControllerChannel;
use crate::replicas::{LeadershipListener, Partition, ReplicaManager};
use lag::LagReader;
use producer_ids::ProducerIds;

pub(crate) use brokers::BrokerConnections;
pub(crate) use groups::{Caller, Groups, ImageTopics, OFFSETS_TOPIC, TopicFilter};
pub use lag::GroupPositions;
pub(crate) use markers::write_markers;
pub(crate) use share_store::{SHARE_TOPIC, ShareStore};
pub(crate) use topics::{offsets_topic, share_topic, transactions_topic};
pub(crate) use transactions::{TRANSACTIONS_TOPIC, TransactionPartitions, Transactions};
pub(crate) use verification::{Admission, TransactionalWrite};

/// All coordinators. They load and unload as the leadership of their partitions changes.
pub(crate) struct Coordinators<E: Env> {
    pub(crate) groups: Groups<E>,
    pub(crate) lag: LagReader<E>,
    pub(crate) producer_ids: Arc<ProducerIds<E>>,
    pub(crate) transactions: Transactions<E>,
}

impl<E: Env> Coordinators<E> {
    pub(crate) fn new(replicas: &Arc<ReplicaManager<E>>, controller: &Arc<ControllerChannel<E>>) -> Self {
        let producer_ids = Arc::new(ProducerIds::new(&replicas.node, controller));
        Self {
            groups: Groups::new(replicas, ShareStore::new(replicas, controller)),
            lag: LagReader::new(replicas),
            transactions: Transactions::new(replicas, &producer_ids),
            producer_ids,
        }
    }

    /// Starts the writing of transaction markers.
    pub(crate) fn start(self: &Arc<Self>) {
        self.start_completing_transactions();
    }

    /// Unloads all coordinators, and fails the requests that wait for them.
    pub(crate) async fn stop(&self) {
        self.groups.runtime.unload_all().await;
        self.groups.store.runtime.unload_all().await;
        self.transactions.runtime.unload_all().await;
    }
}

impl<E: Env> LeadershipListener<E> for Coordinators<E> {
    fn may_lead(&self, partition: &Partition<E>) -> bool {
        !self.groups.runtime.is_unloading(partition)
            && !self.groups.store.runtime.is_unloading(partition)
            && !self.transactions.runtime.is_unloading(partition)
    }

    fn on_elected(&self, partition: &Arc<Partition<E>>) {
        self.groups.on_elected(partition);
        self.groups.store.on_elected(partition);
        self.transactions.runtime.on_elected(partition, |_| std::future::ready(()));
    }

    fn on_resigned(&self, partition: &Partition<E>) {
        self.groups.runtime.on_resigned(partition);
        self.groups.store.runtime.on_resigned(partition);
        self.transactions.runtime.on_resigned(partition);
    }
}
