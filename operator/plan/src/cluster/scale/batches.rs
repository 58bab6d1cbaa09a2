//! Which partition reassignments begin together.
//!
//! Reassignments begin in batches of about a minute of copying, so that a changed spec takes effect soon.

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, TopicPartition};

use crate::Reason;
use crate::cluster::Problem;
use crate::cluster::balance::{Destinations, Moves};

/// A batch is as large as a broker copies in this time.
const BATCH_SECONDS: u64 = 60;
/// The most partitions in a batch, however small they are.
const BATCH_COUNT_MAX: usize = 1000;

/// A partition as the brokers report it.
#[derive(Clone, Copy, Debug)]
pub struct PartitionState<'a> {
    /// The replicas; during a reassignment, those of the target.
    pub replicas: &'a [NodeId],
    /// The replicas that already have its records.
    pub origin: &'a [NodeId],
    /// The size of its leader's log.
    pub bytes: u64,
    /// What is left to copy, if it is being reassigned.
    pub remaining_bytes: Option<u64>,
}

/// The bytes of a batch that is copied at this rate.
pub fn batch_bytes(bytes_per_second: u64) -> u64 {
    bytes_per_second.saturating_mul(BATCH_SECONDS)
}

/// The `targets` to submit now, such that at most `bytes_max` are left to copy, counting the reassignments in progress. If
/// none is in progress, the batch has at least one partition. `leaving` are the nodes that are being removed.
pub fn reassignment_batch(
    targets: BTreeMap<TopicPartition, Vec<NodeId>>,
    partitions: &BTreeMap<&TopicPartition, PartitionState<'_>>,
    leaving: &BTreeSet<i32>,
    bytes_max: u64,
) -> BTreeMap<TopicPartition, Vec<NodeId>> {
    let in_progress = partitions.values().filter_map(|partition| partition.remaining_bytes);
    let mut count = in_progress.clone().count();
    let mut bytes: u64 = in_progress.sum();

    let mut batch = BTreeMap::new();
    for (topic_partition, target) in targets {
        let Some(partition) = partitions.get(&topic_partition) else { continue };
        if partition.remaining_bytes.is_some() {
            if is_wasted(partition, &target, leaving) {
                batch.insert(topic_partition, target);
            }
            continue;
        }

        // A partition that does not fit counts too, so that no smaller one overtakes it.
        let added = target.iter().filter(|id| !partition.origin.contains(id)).count();
        bytes += added as u64 * partition.bytes;
        if count == 0 || (bytes <= bytes_max && count < BATCH_COUNT_MAX) {
            count += 1;
            batch.insert(topic_partition, target);
        }
    }
    batch
}

/// Whether a running reassignment should get its new `target` at once. It may otherwise never end, if a volume is full.
fn is_wasted(running: &PartitionState<'_>, target: &[NodeId], leaving: &BTreeSet<i32>) -> bool {
    let copies_to_leaving_broker = running.replicas.iter().any(|id| leaving.contains(&id.0));
    let would_be_undone = target.iter().all(|id| running.origin.contains(id));
    let has_other_replication_factor = target.len() != running.replicas.len();
    copies_to_leaving_broker || would_be_undone || has_other_replication_factor
}

/// The moves that need no disk space, such as the cancellation of a running copy.
pub fn without_copies(moves: Moves, partitions: &BTreeMap<&TopicPartition, PartitionState<'_>>) -> Moves {
    let mut targets = moves.targets;
    targets.retain(|partition, target| {
        partitions.get(partition).is_some_and(|state| target.iter().all(|id| state.origin.contains(id)))
    });
    Moves { targets, ..Moves::default() }
}

/// The moves between log directories to begin now: for each broker that is not `busy` with earlier ones, replicas of at
/// most `bytes_max` together, but at least one. `fits` says whether a broker's log directory has space for a replica.
pub fn relocation_batch(
    mut relocations: Destinations,
    partitions: &BTreeMap<&TopicPartition, PartitionState<'_>>,
    busy: &BTreeSet<NodeId>,
    fits: impl Fn(&TopicPartition, NodeId, &str) -> bool,
    bytes_max: u64,
) -> Destinations {
    relocations.retain(|broker, _| !busy.contains(broker));

    for (broker, paths) in &mut relocations {
        paths.retain(|partition, path| fits(partition, *broker, path));

        let mut count = 0;
        let mut bytes = 0;
        paths.retain(|partition, _| {
            count += 1;
            bytes += partitions[partition].bytes;
            count == 1 || (bytes <= bytes_max && count <= BATCH_COUNT_MAX)
        });
    }

    relocations.retain(|_, paths| !paths.is_empty());
    relocations
}

/// Why no batch can begin, if only moves between log directories are left and no replica `fits` into its destination.
pub fn no_disk_space(moves: &Moves, fits: impl Fn(&TopicPartition, NodeId, &str) -> bool) -> Option<Problem> {
    if !moves.targets.is_empty() {
        return None;
    }

    let mut first_blocked = None;
    for (broker, paths) in &moves.relocations {
        for (partition, path) in paths {
            if fits(partition, *broker, path) {
                return None;
            }
            first_blocked.get_or_insert((broker, partition, path));
        }
    }

    let (broker, partition, path) = first_blocked?;
    let message = format!(
        "broker {broker} has too little free disk space for partition {partition} in {path}; if that lasts, raise storage.size of its pool, or \
         set spec.rebalance.mode to \"Off\""
    );
    // Not a stall: replicas that have just moved away free their disk space a minute later.
    Some(Problem::transient(Reason::VolumeFull, message))
}

#[cfg(test)]
mod tests {
    use model::PartitionIndex;

    use super::*;

    const IDLE: PartitionState<'_> =
        PartitionState { replicas: &[NodeId(0)], origin: &[NodeId(0)], bytes: 10, remaining_bytes: None };
    const MOVING: PartitionState<'_> =
        PartitionState { replicas: &[NodeId(2)], remaining_bytes: Some(8), ..IDLE };

    fn ids(count: usize) -> Vec<TopicPartition> {
        (0..count as i32)
            .map(|index| TopicPartition { topic: "t".into(), partition: PartitionIndex(index) })
            .collect()
    }

    /// The partitions of the batch, when all should move to broker 1.
    fn reassigned(states: &[PartitionState<'_>], leaving: &[i32], bytes_max: u64) -> Vec<i32> {
        let ids = ids(states.len());
        let targets = ids.iter().map(|partition| (partition.clone(), vec![NodeId(1)])).collect();
        let partitions = ids.iter().zip(states.iter().copied()).collect();
        let batch = reassignment_batch(targets, &partitions, &leaving.iter().copied().collect(), bytes_max);
        batch.keys().map(|partition| partition.partition.0).collect()
    }

    #[test]
    fn a_batch_is_limited_by_bytes_and_count_but_never_empty() {
        assert_eq!(reassigned(&[IDLE; 3], &[], 20), [0, 1]);
        assert_eq!(reassigned(&[IDLE; 3], &[], 1), [0]);
        assert_eq!(reassigned(&[IDLE; BATCH_COUNT_MAX + 1], &[], u64::MAX).len(), BATCH_COUNT_MAX);
    }

    #[test]
    fn reassignments_in_progress_count_against_the_limit() {
        assert_eq!(reassigned(&[MOVING, IDLE, IDLE], &[], 20), [1]);
        assert_eq!(reassigned(&[MOVING, IDLE, IDLE], &[], 17), [0; 0]);
    }

    #[test]
    fn a_wasted_reassignment_is_redirected_beyond_the_limit() {
        assert_eq!(reassigned(&[MOVING, IDLE], &[2], 1), [0]);
        assert_eq!(reassigned(&[PartitionState { origin: &[NodeId(1)], ..MOVING }, IDLE], &[], 1), [0]);
        let wider = PartitionState { replicas: &[NodeId(2), NodeId(3)], ..MOVING };
        assert_eq!(reassigned(&[wider, IDLE], &[], 1), [0]);
    }

    #[test]
    fn a_copy_is_cancelled_while_others_wait_for_space() {
        let ids = ids(2);
        let partitions = ids.iter().zip([MOVING, IDLE]).collect();
        let targets = ids.iter().cloned().zip([vec![NodeId(0)], vec![NodeId(1)]]).collect();
        let moves = without_copies(Moves { targets, ..Moves::default() }, &partitions);
        assert_eq!(moves.partitions(), [&ids[0]].into());
    }

    #[test]
    fn relocations_skip_busy_brokers_and_replicas_that_do_not_fit() {
        let ids = ids(4);
        let partitions = ids.iter().map(|partition| (partition, IDLE)).collect();
        let paths = |ids: &[TopicPartition]| {
            ids.iter().map(|partition| (partition.clone(), "/b".to_owned())).collect()
        };
        let relocations: Destinations = [(NodeId(0), paths(&ids)), (NodeId(1), paths(&ids))].into();
        let fits = |partition: &TopicPartition, _, _: &str| *partition != ids[0];
        let batch = |bytes_max| {
            relocation_batch(relocations.clone(), &partitions, &[NodeId(1)].into(), fits, bytes_max)
        };
        assert_eq!(batch(20), [(NodeId(0), paths(&ids[1..3]))].into());
        assert_eq!(batch(1), [(NodeId(0), paths(&ids[1..2]))].into());

        let moves = Moves { relocations, ..Moves::default() };
        assert_eq!(no_disk_space(&moves, fits), None);
        assert_eq!(
            no_disk_space(&moves, |_, _, _| false).map(|problem| problem.reason),
            Some(Reason::VolumeFull)
        );
    }
}
