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
use crate::replicas::partition::{FetchedRecords, Partition};

/// Whether the log must be discarded instead of taking this response of `leader`. Also records when a first copy
/// begins and ends.
pub(super) fn must_restart<E: Env>(
    manager: &FetcherManager<E>,
    partition: &Partition<E>,
    leader: NodeId,
    fetched: &FetchedRecords,
) -> bool {
    let (own, is_compacted) = partition
        .with(|log| (log.log_start_offset()..log.log_end_offset(), log.config().cleanup_policy.compact));

    // The first copy ends when the replica has all committed records. From then on it may be in the ISR or the ELR.
    if !is_compacted || own.end >= fetched.high_watermark {
        partition.first_copy_source.store(NodeId::NONE.0, Ordering::Relaxed);
        return false;
    }
    if own.start == own.end {
        partition.first_copy_source.store(leader.0, Ordering::Relaxed);
        return false;
    }

    let source = NodeId(partition.first_copy_source.load(Ordering::Relaxed));
    if source == leader {
        return false;
    }

    let image = manager.metadata.image();
    let Some(registration) = image.partition(partition.topic_id, partition.topic_partition.partition) else {
        return false;
    };
    let own_id = manager.node.config.node_id;
    let is_first_copy = source != NodeId::NONE || registration.adding_replicas.contains(&own_id);

    // A replica that the controller could elect must never discard its records.
    let is_electable = registration.isr.contains(&own_id)
        || registration.elr.contains(&own_id)
        || registration.last_known_elr.contains(&own_id);
    is_first_copy && !is_electable && has_compacted_offsets(own.end, &fetched.records)
}

/// Whether an offset from `fetch_offset` to the end of the fetched batches has no record.
fn has_compacted_offsets(fetch_offset: Offset, records: &[u8]) -> bool {
    let mut previous_end = fetch_offset;
    for batch in Batches::new(records).map_while(Result::ok) {
        let end = batch.header.next_offset();
        if i64::from(batch.header.record_count) < end.0 - previous_end.0 {
            return true;
        }
        previous_end = end;
    }
    false
}
