//! The coordinators of this broker, which keep their state in the partitions of internal topics
//! that it leads.
//!
//! There are three kinds: for groups (`__consumer_offsets`), for transactions
//! (`__transaction_state`) and for the delivery state of share groups (`__share_group_state`). A
//! group id, transactional id or share key hashes to one partition of its topic, and the leader of
//! that partition is its coordinator.
//!
//! - A *shard* is the state machine of one such partition. It is *loaded* from the log when this
//!   broker becomes the leader, and *unloaded* when the leadership ends.
//! - A *decision* is the records and responses that a request or timer leads to. The [runtime]
//!   appends the records and holds the responses until the records are committed.
//! - A *marker* is the control batch that ends a transaction in one partition. A *completion* is
//!   the work of writing all markers of a prepared transaction.
//! - A *cut* is the moment at which a backup's recovery point notes the group offsets and the ends
//!   of all partitions. Transaction commits are paused meanwhile.
//!
//! The rules are in the crates `coordinator`, `transactions` and `share`. This module connects them
//! to logs, clocks and other brokers.

mod batcher;
mod brokers;
mod deleted_topics;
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
        let deleted_topics = deleted_topics::DeletedTopics::new(replicas, controller);
        Self {
            groups: Groups::new(replicas, ShareStore::new(replicas, controller), &deleted_topics),
            lag: LagReader::new(replicas),
            transactions: Transactions::new(replicas, &producer_ids, &deleted_topics),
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
