//! Completes prepared transactions: writes their markers to the leaders of their partitions, then
//! records the completion.
//!
//! 1. The prepared record is committed. Before that, the next coordinator could lack it and decide
//!    on the other result.
//! 2. Each partition commits its marker. A marker carries the leader epoch of the coordinator's
//!    partition, so that a partition rejects a former coordinator once it has seen a newer one.
//! 3. The completion is appended. Until then, any new coordinator repeats step 2, which is
//!    harmless. After it, none does, so a missing marker would leave the transaction open in its
//!    partition.
//!
//! Each transaction has one task, which retries until it has succeeded or this broker is no longer
//! the coordinator.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, LeaderEpoch, NodeId, PartitionIndex};
use transactions::Markers;
use wire::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use wire::{WriteTxnMarkersRequest, WriteTxnMarkersResponse};

use super::state_machine::Completion;
use super::{Transactions, registration_of};
use crate::coordinators::batcher::Entry;
use crate::coordinators::{Coordinators, Groups, write_markers};

const BACKOFF_MIN: Duration = Duration::from_millis(10);
const BACKOFF_MAX: Duration = Duration::from_millis(500);
/// How often a transaction that cannot be completed is logged.
const WARNING_INTERVAL: Duration = Duration::from_secs(30);
/// The first WriteTxnMarkers that carries the transaction version (KIP-1228).
const TRANSACTION_VERSION_VERSION: i16 = 2;

/// Topics with partition indexes.
type Topics = Vec<(String, Vec<i32>)>;

impl<E: Env> Coordinators<E> {
    /// Starts a task for each transaction that is prepared or loaded as prepared.
    pub(in crate::coordinators) fn start_completing_transactions(self: &Arc<Self>) {
        let Some(mut prepared) = self.transactions.prepared.lock().take() else { return };
        let shared = Arc::clone(self);
        self.transactions.replicas.node.spawn("prepared-transactions", async move {
            while let Some(completion) = prepared.recv().await {
                let coordinators = Arc::clone(&shared);
                shared.transactions.replicas.node.spawn("complete-transaction", async move {
                    coordinators.transactions.complete(&coordinators.groups, &completion).await;
                });
            }
        });
    }
}

impl<E: Env> Transactions<E> {
    async fn complete(&self, groups: &Groups<E>, completion: &Arc<Completion>) {
        let env = &self.replicas.node.env;
        let mut backoff = BACKOFF_MIN;
        let mut warn_at = env.now() + WARNING_INTERVAL;
        let mut remaining = None;
        while let Err(error) = self.try_to_complete(groups, completion, &mut remaining).await {
            if env.now() >= warn_at {
                warn_at = env.now() + WARNING_INTERVAL;
                tracing::warn!(transactional_id = &*completion.transactional_id, %error,
                    "failed to complete a transaction; retrying, while its producer and read_committed consumers wait");
            }
            env.sleep(backoff).await;
            backoff = BACKOFF_MAX.min(backoff * 2);
        }
    }

    /// Makes one attempt, and succeeds when nothing is left to do for this broker. Between
    /// attempts, `remaining` keeps the partitions that still lack their marker.
    async fn try_to_complete(
        &self,
        groups: &Groups<E>,
        completion: &Arc<Completion>,
        remaining: &mut Option<Topics>,
    ) -> Result<(), String> {
        let id = &*completion.transactional_id;
        let Some(shard) = self.runtime.shard(completion.partition) else { return Ok(()) };
        // The read returns once the result is committed; before that, another coordinator could decide otherwise. The
        // epoch is read under the shard's lock, so it belongs to the leadership in which this state is current.
        let read = self.runtime.read(&shard, |state| {
            let markers = state.coordinator.markers(id).filter(|_| state.awaits(completion));
            markers.zip(shard.partition().leader_epoch())
        });
        let prepared = read.await.map_err(|error| format!("its result is not committed: {error}"))?;
        let Some((markers, epoch)) = prepared else { return Ok(()) };
        let remaining = remaining.get_or_insert_with(|| markers.topics.clone());

        let requests = self.by_leader(std::mem::take(remaining)).into_iter();
        let sent =
            requests.map(|(leader, topics)| self.send_markers(groups, leader, &markers, epoch, topics));
        let mut result = Ok(());
        for (topics, error) in futures::future::join_all(sent).await.into_iter().filter_map(Result::err) {
            remaining.extend(topics);
            result = Err(error);
        }
        result?;
        self.deleted_topics.store_result(&markers).await?;

        assert!(
            remaining.is_empty(),
            "the transaction of {id} is completed while {remaining:?} lack its marker"
        );
        let mut attempts = 0;
        let record_completion = self.runtime.write_each(&shard, |state, now| {
            attempts += 1;
            let decision = state.awaits(completion).then(|| state.coordinator.complete(id, now.wall))??;
            Some(state.decision(decision, None, now))
        });
        record_completion.await;
        // `write_each` calls the closure a second time only if the first append has succeeded.
        if attempts > 1 { Ok(()) } else { Err("its completion could not be appended".to_owned()) }
    }

    /// Groups partitions by their leader, which may be [`NodeId::NONE`]. The partitions of deleted
    /// topics need no marker, and are left out.
    fn by_leader(&self, topics: Topics) -> BTreeMap<NodeId, Topics> {
        // A topic that is being restored under the name of a deleted one needs no marker.
        let image = self.replicas.metadata.visible_image();
        let mut by_leader = BTreeMap::<NodeId, Topics>::new();
        for (topic, indexes) in topics {
            for index in indexes {
                let Some(partition) = registration_of(&image, &topic, PartitionIndex(index)) else {
                    continue;
                };
                let topics = by_leader.entry(partition.leader).or_default();
                match topics.last_mut() {
                    Some((last, indexes)) if *last == topic => indexes.push(index),
                    _ => topics.push((topic.clone(), vec![index])),
                }
            }
        }
        by_leader
    }

    /// Writes the markers of the partitions that one broker leads. The error has the partitions
    /// that still need their marker, and the reason for one of them.
    async fn send_markers(
        &self,
        groups: &Groups<E>,
        leader: NodeId,
        markers: &Markers,
        epoch: LeaderEpoch,
        topics: Topics,
    ) -> Result<(), (Topics, String)> {
        let marker = entry(markers, epoch, &topics);
        let response = if leader == self.replicas.node.config.node_id {
            let request = WriteTxnMarkersRequest { markers: vec![marker] };
            Ok(Arc::new(write_markers(&self.replicas, groups, &request).await))
        } else if leader == NodeId::NONE {
            Err(format!("{}-{} has no leader", topics[0].0, topics[0].1[0]))
        } else {
            let response = self.to_leaders.send(leader, marker).await;
            response.map_err(|error| format!("failed to send markers to broker {leader}: {error}"))
        };
        match response {
            Ok(response) => unwritten(markers, topics, &response),
            Err(error) => Err((topics, error)),
        }
    }
}

impl Entry for WritableTxnMarker {
    type Request = WriteTxnMarkersRequest;

    fn has_same_key(&self, other: &Self) -> bool {
        self.producer_id == other.producer_id
    }

    fn partition_count(&self) -> usize {
        self.topics.iter().map(|topic| topic.partition_indexes.len()).sum()
    }

    fn request(mut markers: Vec<Self>, version: i16) -> WriteTxnMarkersRequest {
        if version < TRANSACTION_VERSION_VERSION {
            markers.iter_mut().for_each(|marker| marker.transaction_version = 0);
        }
        WriteTxnMarkersRequest { markers }
    }
}

fn entry(markers: &Markers, epoch: LeaderEpoch, topics: &Topics) -> WritableTxnMarker {
    let topics = topics.iter().map(|(name, indexes)| WritableTxnMarkerTopic {
        name: name.clone(),
        partition_indexes: indexes.clone(),
    });
    WritableTxnMarker {
        producer_id: markers.producer.id.0,
        producer_epoch: markers.producer.epoch.0,
        transaction_result: markers.is_commit,
        topics: topics.collect(),
        coordinator_epoch: epoch.0,
        transaction_version: markers.version.0 as i8,
    }
}

/// Keeps the partitions for which `response` does not confirm the marker.
fn unwritten(
    markers: &Markers,
    mut topics: Topics,
    response: &WriteTxnMarkersResponse,
) -> Result<(), (Topics, String)> {
    let mut errors = BTreeMap::new();
    let own = response.markers.iter().filter(|marker| marker.producer_id == markers.producer.id.0);
    for topic in own.flat_map(|marker| &marker.topics) {
        let results = topic.partitions.iter();
        errors
            .extend(results.map(|result| ((topic.name.as_str(), result.partition_index), result.error_code)));
    }

    let mut reason = None;
    for (topic, indexes) in &mut topics {
        let topic = topic.as_str();
        indexes.retain(|index| {
            let error = errors.get(&(topic, *index)).copied();
            match error.map_or(ErrorCode::UnknownServerError, ErrorCode::from_code) {
                ErrorCode::None => false,
                // No retry can succeed: the partition has seen a later epoch of this producer.
                ErrorCode::InvalidProducerEpoch => {
                    tracing::warn!(producer_id = markers.producer.id.0, partition = format!("{topic}-{index}"),
                        "skipped a transaction marker, because the partition has a later producer epoch; if its last \
                        stable offset does not advance, look for a hanging transaction");
                    false
                }
                error => {
                    reason = Some(format!("failed to write the marker to {topic}-{index}: {error}"));
                    true
                }
            }
        });
    }

    topics.retain(|(_, indexes)| !indexes.is_empty());
    reason.map_or(Ok(()), |reason| Err((topics, reason)))
}
