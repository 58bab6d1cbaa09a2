//! Restarts the first copy of a compacted partition if it would combine the logs of two leaders.
//!
//! Replicas keep tombstones and markers until every assigned replica has them, but a new replica comes too late for those
//! that are gone already. If it has copied a record from one leader, and the next leader has removed both that record and
//! its tombstone or marker, it would keep the record for ever. The same goes for a replica that a reassignment adds again
//! while it still has its old log.

use std::sync::atomic::Ordering;

use env::Env;
use model::{NodeId, Offset};
use records::Batches;
use storage::LogAccess;

use super::FetcherManager;
use crate::replicas::partition::Partition;

/// Whether the log must be discarded before `records` of `leader`, which has committed up to `high_watermark`.
pub(super) fn must_restart<E: Env>(
    manager: &FetcherManager<E>,
    partition: &Partition<E>,
    leader: NodeId,
    (records, high_watermark): (&[u8], Offset),
) -> bool {
    let (start, end, is_compacted) = partition
        .with(|log| (log.log_start_offset(), log.log_end_offset(), log.config().cleanup_policy.compact));
    // A replica that has all committed records may be in the ISR or the ELR.
    if !is_compacted || end >= high_watermark || start == end {
        let source = if is_compacted && end < high_watermark { leader } else { NodeId::NONE };
        partition.first_copy_source.store(source.0, Ordering::Relaxed);
        return false;
    }

    let source = NodeId(partition.first_copy_source.load(Ordering::Relaxed));
    let image = manager.metadata.image();
    let own_id = manager.node.config.node_id;
    let topic = image.topic_by_id(partition.topic_id).filter(|_| source != leader);
    topic.and_then(|topic| topic.partitions.get(&partition.topic_partition.partition)).is_some_and(
        |registration| {
            let mut candidates =
                registration.isr.iter().chain(&registration.elr).chain(&registration.last_known_elr);
            (source != NodeId::NONE || registration.adding_replicas.contains(&own_id))
                && !candidates.any(|id| *id == own_id)
                && lacks_records(end, records)
        },
    )
}

/// Whether compaction has removed records from the batches that follow `next`.
fn lacks_records(mut next: Offset, records: &[u8]) -> bool {
    Batches::new(records).map_while(Result::ok).map(|batch| batch.header).any(|header| {
        let from = std::mem::replace(&mut next, header.next_offset());
        i64::from(header.record_count) < next.0 - from.0
    })
}
