//! Expands volumes before replicas are copied to them.
//!
//! The balancer counts a volume with `storage.autoExpand` at its maximum size, which a quota or the storage driver may
//! never grant. So no copy begins until the brokers report that every volume has the space for the whole plan.

use std::collections::BTreeMap;

use api::Pool;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use model::{NodeId, TopicPartition, VolumeSpace};

use crate::cluster::balance::{Destinations, Moves, Observed};
use crate::cluster::change::ObjectChange;
use crate::cluster::live::growth::{is_current, is_nearly_full, next_size};
use crate::cluster::live::pvcs::{capacity, requested};
use crate::cluster::names::{Names, brokers};
use crate::cluster::{Facts, Problem};
use crate::objects::object::Patch;
use crate::{ObjectId, Reason};

/// The volumes lack the space for a plan.
#[derive(Clone, Debug, PartialEq)]
pub struct Shortage {
    /// The expansions that have not been requested yet.
    pub expansions: Vec<ObjectChange>,
    /// Why no copy begins. It is a stall if no expansion can help.
    pub problem: Problem,
}

/// The bytes of the replicas on one volume.
#[derive(Clone, Copy, Default)]
struct Usage {
    stored: u64,
    arriving: u64,
    leaving: u64,
}

/// What a volume needs before the copies begin.
enum Need {
    Nothing,
    Expansion { size: String },
    EndOfExpansion,
    HigherMaximum,
}

/// What keeps `moves` from beginning; `None` if the volumes have the space.
pub fn shortage(facts: &Facts, observed: &Observed, moves: &Moves) -> Option<Shortage> {
    let mut expansions = Vec::new();
    let mut awaited = None;
    for (pool, id) in brokers(&facts.cluster) {
        let Some(volumes) = observed.expandable_volumes.get(&NodeId(id)) else { continue };
        for (path, space) in volumes {
            let pvc = Names(&facts.cluster).pvc(pool, id, volume_index(path));
            let usage = usage(observed, moves, NodeId(id), path, volumes.len());
            match need(facts, pool, &pvc, *space, usage) {
                Need::Nothing => continue,
                Need::Expansion { size } => {
                    expansions.push(ObjectChange { id: pvc.clone(), patch: Patch::Storage(size) })
                }
                Need::EndOfExpansion => {}
                Need::HigherMaximum => return Some(beyond_maximum(pool, &pvc)),
            }
            awaited.get_or_insert((pvc.name, &pool.name));
        }
    }

    let (pvc, pool) = awaited?;
    let message = format!(
        "no replica is copied until PVC {pvc} is expanded; to use only the space that the volumes have now, remove \
         storage.autoExpand from pool {pool}"
    );
    Some(Shortage { expansions, problem: Problem::transient(Reason::Resizing, message) })
}

fn beyond_maximum(pool: &Pool, pvc: &ObjectId) -> Shortage {
    let message = format!(
        "the replicas do not fit on PVC {}: raise storage.autoExpand.maxSize of pool {}, keep more brokers, or lower \
         the retention or the replication factor",
        pvc.name, pool.name
    );
    Shortage { expansions: Vec::new(), problem: Problem::stalled(Reason::VolumeFull, message) }
}

fn need(facts: &Facts, pool: &Pool, id: &ObjectId, space: VolumeSpace, usage: Usage) -> Need {
    let Some(limit) = &pool.storage.auto_expand else { return Need::Nothing };
    let maximum_bytes = limit.max_size.bytes();

    // Replicas may arrive before others leave.
    let peak_bytes = space.other_bytes + usage.stored + usage.arriving;
    if usage.arriving == 0 || !is_nearly_full(peak_bytes, space.total_bytes) {
        return Need::Nothing;
    }

    // In a preview, a new broker has no PVC.
    let pvc = facts.own_as::<PersistentVolumeClaim>(id);
    let requested_bytes = pvc.and_then(requested).map_or(pool.storage.size.bytes(), |size| size.bytes());
    let capacity_bytes = pvc.and_then(capacity).map_or(requested_bytes, |size| size.bytes());

    // A file system that is shared with other volumes can be larger than its PVC.
    let is_at_maximum = capacity_bytes.max(space.total_bytes) >= maximum_bytes;
    if is_at_maximum {
        let fits = peak_bytes - usage.leaving <= space.total_bytes;
        return if fits { Need::Nothing } else { Need::HigherMaximum };
    }
    if requested_bytes > capacity_bytes || !is_current(space.total_bytes, capacity_bytes) {
        return Need::EndOfExpansion;
    }

    let overhead_bytes = capacity_bytes.saturating_sub(space.total_bytes);
    Need::Expansion { size: next_size(capacity_bytes, peak_bytes + overhead_bytes, &limit.max_size) }
}

fn usage(observed: &Observed, moves: &Moves, broker: NodeId, path: &str, volume_count: usize) -> Usage {
    let mut usage = Usage::default();
    for (partition, placed) in &observed.partitions {
        let target = moves.targets.get(partition).unwrap_or(&placed.replicas);
        let share = |replicas: &[NodeId], dir: Option<&String>| {
            if !replicas.contains(&broker) {
                return 0;
            }
            match dir {
                Some(dir) if dir == path => placed.bytes,
                Some(_) => 0,
                // The broker has one log directory, or has not reported the replica yet.
                None => placed.bytes / volume_count as u64,
            }
        };

        let mut dirs = observed.log_dirs.get(&broker).into_iter().flat_map(BTreeMap::iter);
        let dir_before = dirs.find(|(_, replicas)| replicas.contains(partition)).map(|(dir, _)| dir);
        let dir_after = destination(&moves.new_replica_dirs, broker, partition)
            .or(destination(&moves.relocations, broker, partition))
            .or(dir_before);

        let before = share(&placed.replicas, dir_before);
        let after = share(target, dir_after);
        usage.stored += before;
        usage.arriving += after.saturating_sub(before);
        usage.leaving += before.saturating_sub(after);
    }
    usage
}

fn destination<'a>(all: &'a Destinations, broker: NodeId, partition: &TopicPartition) -> Option<&'a String> {
    all.get(&broker)?.get(partition)
}

/// The first log directory is `/var/lib/ottla/data`, and the others are `/var/lib/ottla-N/data`.
fn volume_index(path: &str) -> u8 {
    path.trim_matches(|character: char| !character.is_ascii_digit()).parse().unwrap_or(0)
}
