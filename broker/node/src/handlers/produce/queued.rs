//! The Produce requests that wait before they append: for a pack of the bucket transport, or behind one that does.

use std::sync::Arc;

use env::Env;
use tokio::sync::OwnedSemaphorePermit;

use super::Appended;
use crate::handlers::Call;
use crate::network::{Peer, Turn};
use crate::replicas::{PackPlace, Partition};
use crate::transport::{Offer, Transport};

/// What the pool counts for a request, and for each of its partitions, besides the records.
const REQUEST_OVERHEAD_BYTES: usize = 2 << 10;
const PARTITION_OVERHEAD_BYTES: usize = 512;

/// A request that waits.
pub(super) struct Queued {
    turn: Turn,
    /// The request's part of the transport's pool. Without one it keeps its request memory, and blocks its connection.
    memory: Option<OwnedSemaphorePermit>,
    records_bytes: usize,
}

/// Whether this broker leads the partition, and its topic has bucket transport.
pub(super) fn may_be_packed<E: Env>(partition: &Partition<E>) -> bool {
    partition.leader_epoch().is_some()
        && partition.if_writable(|log| log.config().has_bucket_transport) == Some(true)
}

impl Queued {
    /// Submits the request's batches to the transport. `None` if the request need not wait after all.
    ///
    /// `records_bytes` is the size of all its records, which stay in memory together.
    pub(super) fn enter<E: Env>(
        transport: &Arc<Transport<E>>,
        call: &Call<E>,
        all: &mut [&mut Appended<E>],
        records_bytes: usize,
    ) -> Option<Box<Self>> {
        let memory =
            transport.reserve(records_bytes + REQUEST_OVERHEAD_BYTES + all.len() * PARTITION_OVERHEAD_BYTES);
        let waiting_count = call.peer.turns.unfinished_count();

        let mut offers = Vec::new();
        for appended in all.iter_mut() {
            if let Appended::ToQueue { partition, records, place, .. } = &mut **appended
                && !records.is_empty()
                && may_be_packed(partition)
            {
                offers.push(Offer { partition, records, place });
            }
        }

        let largest_bytes = offers.iter().map(|offer| offer.records.len()).max().unwrap_or(0);
        let offered_bytes: u64 = offers.iter().map(|offer| offer.records.len() as u64).sum();
        transport.submit(offers, memory.is_some(), || {
            let mut pace = call.peer.pace.lock();
            let overflows = pace.overflows(largest_bytes, waiting_count, call.received);
            if overflows {
                pace.overflow_bytes += offered_bytes;
            }
            overflows
        });

        let is_packed =
            all.iter().any(|appended| matches!(appended, Appended::ToQueue { place: Some(_), .. }));
        let is_behind = waiting_count > 0;
        mistakes::inject!(DirectBatchOvertakesAPack => let is_behind = false);
        if !is_packed && !is_behind {
            return None;
        }

        // Requests that need this memory must not wait for the bucket.
        if memory.is_some() {
            call.memory.release();
        }
        Some(Box::new(Self { turn: Turn::take(&call.peer), memory, records_bytes }))
    }

    pub(super) fn is_counted(&self) -> bool {
        self.memory.is_some()
    }

    /// Waits for the earlier requests and for the pack. Returns the place of each of `all`.
    pub(super) async fn wait<E: Env>(&mut self, all: &mut [&mut Appended<E>]) -> Vec<Option<PackPlace>> {
        self.turn.wait().await;

        let mut places = Vec::with_capacity(all.len());
        for appended in all {
            places.push(match &mut **appended {
                Appended::ToQueue { place: Some(place), .. } => place.await.ok(),
                _ => None,
            });
        }
        places
    }

    /// Lets the next request continue, once this one has appended. Returns the memory for its response.
    pub(super) fn finish(self, peer: &Peer, now: model::Instant) -> Option<OwnedSemaphorePermit> {
        peer.pace.lock().on_appended(now);

        let mut memory = self.memory?;
        drop(memory.split(self.records_bytes));
        Some(memory)
    }
}
