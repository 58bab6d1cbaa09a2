//! Replica placement for new partitions.
//!
//! Leaders are assigned round-robin over the active brokers, or those in the topic's leader zone. Followers prefer racks that the partition does not use yet,
//! then active brokers, then the brokers after the leader in the ring. The ring is shifted by one after each round of
//! leaders, so that one leader's partitions have different followers. Followers are then replaced until the brokers have equal
//! shares of the topic. Its existing partitions count in both steps.

use image::{BrokerRegistration, MetadataImage};
use model::{ErrorCode, NodeId, Uuid};

use crate::{ApiError, LeaderZone};

/// Replicas for `count` new partitions of `topic`, the preferred leader first. `random` picks the
/// starting broker and the first shift, so that small topics differ in their leaders and followers.
///
/// # Errors
/// INVALID_REPLICATION_FACTOR when there are too few brokers. Fenced brokers count, cordoned ones do not.
pub(crate) fn place(
    image: &MetadataImage,
    topic: &str,
    count: usize,
    replication_factor: i16,
    random: &mut dyn FnMut() -> u64,
) -> Result<Vec<Vec<NodeId>>, ApiError> {
    place_with_zone(image, topic, LeaderZone::for_topic(image, topic), count, replication_factor, random)
}

/// [`place`] for a new topic, whose configs are not in the image yet.
pub(crate) fn place_with_zone(
    image: &MetadataImage,
    topic: &str,
    zone: LeaderZone<'_>,
    count: usize,
    replication_factor: i16,
    random: &mut dyn FnMut() -> u64,
) -> Result<Vec<Vec<NodeId>>, ApiError> {
    let brokers = interleaved_by_rack(image);
    let reject = |why: String| {
        let message = format!("replication factor {replication_factor} is not possible: {why}");
        Err(ApiError::new(ErrorCode::InvalidReplicationFactor, message))
    };

    let mut leaders: Vec<usize> = (0..brokers.len()).filter(|index| brokers[*index].is_active()).collect();
    let is_in_zone = |index: &usize| zone.contains(brokers[*index].id);
    if leaders.iter().any(is_in_zone) {
        leaders.retain(is_in_zone);
    }

    let Ok(factor @ 1..) = usize::try_from(replication_factor) else {
        return reject("it must be positive".into());
    };
    if leaders.is_empty() {
        return reject("all brokers are fenced, shutting down or cordoned".into());
    }
    if factor > brokers.len() {
        return reject(format!("only {} brokers are registered and not cordoned", brokers.len()));
    }

    let draw = random();
    let start = (draw % leaders.len() as u64) as usize;
    // The number of brokers that can follow a leader.
    let round = (brokers.len() - 1).max(1);
    let first_shift = (draw / leaders.len() as u64 % round as u64) as usize;
    let mut led = vec![0_usize; brokers.len()];
    let mut hosted = vec![0_usize; brokers.len()];
    let existing = image.topic(topic).map(|topic| &topic.partitions);

    for partition in existing.iter().flat_map(|all| all.values()) {
        for (rank, id) in partition.replicas.iter().enumerate() {
            if let Some(index) = brokers.iter().position(|broker| broker.id == *id) {
                hosted[index] += 1;
                led[index] += usize::from(rank == 0);
            }
        }
    }

    let place_one = |partition: usize| {
        let ring = (0..leaders.len()).map(|step| leaders[(start + partition + step) % leaders.len()]);
        let position = ring.min_by_key(|index| (led[*index], hosted[*index])).unwrap_or_default();
        led[position] += 1;

        let shift = first_shift + partition / leaders.len();
        let mut chosen = vec![position];
        while chosen.len() < factor {
            let rank = |index: &usize| {
                let rack = &brokers[*index].rack;
                let same_rack =
                    chosen.iter().filter(|other| rack.is_some() && brokers[**other].rack == *rack).count();
                // The distance from the leader in the ring; the next broker has 0.
                let distance = (*index + brokers.len() - position - 1) % brokers.len();
                (same_rack, !brokers[*index].is_active(), (distance + round - shift % round) % round)
            };
            let candidates = (0..brokers.len()).filter(|index| !chosen.contains(index));
            match candidates.min_by_key(rank) {
                Some(next) => chosen.push(next),
                None => break,
            }
        }
        chosen
    };
    let mut placed = Vec::from_iter((0..count).map(place_one));
    placed.iter().flatten().for_each(|index| hosted[*index] += 1);
    while spread_followers(&mut placed, &mut hosted, &brokers, leaders[start]) {}
    Ok(placed.iter().map(|chosen| chosen.iter().map(|index| brokers[*index].id).collect()).collect())
}

/// Replaces followers by active brokers that host fewer of the topic's replicas, and among equals by the first from
/// `start` on in the ring. Returns whether it has replaced any.
fn spread_followers(
    placed: &mut [Vec<usize>],
    hosted: &mut [usize],
    brokers: &[&BrokerRegistration],
    start: usize,
) -> bool {
    let mut has_replaced = false;
    for chosen in placed.iter_mut().rev() {
        for position in 1..chosen.len() {
            let from = chosen[position];
            let others_in_rack = |index: usize| {
                let rack = &brokers[index].rack;
                chosen
                    .iter()
                    .filter(|other| **other != from && rack.is_some() && brokers[**other].rack == *rack)
                    .count()
            };

            let emptier = (start..brokers.len()).chain(0..start).filter(|to| {
                hosted[*to] + 2 <= hosted[from]
                    && brokers[*to].is_active()
                    && !chosen.contains(to)
                    && others_in_rack(*to) <= others_in_rack(from)
            });

            if let Some(to) = emptier.min_by_key(|to| hosted[*to]) {
                hosted[from] -= 1;
                hosted[to] += 1;
                chosen[position] = to;
                has_replaced = true;
            }
        }
    }
    has_replaced
}

/// The brokers that take new replicas: the first of each rack, then the second of each, and so on; those without a
/// rack are each a rack of their own.
fn interleaved_by_rack(image: &MetadataImage) -> Vec<&BrokerRegistration> {
    let mut brokers: Vec<(usize, &BrokerRegistration)> = Vec::new();
    for broker in image.cluster.brokers.values().filter(|broker| !broker.is_cordoned()) {
        let before =
            brokers.iter().filter(|(_, other)| broker.rack.is_some() && other.rack == broker.rack).count();
        brokers.push((before, broker));
    }
    brokers.sort_by_key(|(layer, broker)| (*layer, broker.id));
    brokers.into_iter().map(|(_, broker)| broker).collect()
}

/// The log directory of a new replica on `broker`: its only one, or UNASSIGNED so that the broker chooses.
pub(crate) fn new_replica_directory(image: &MetadataImage, broker: NodeId) -> Uuid {
    const MIGRATING: Uuid = Uuid::ZERO;
    const UNASSIGNED: Uuid = Uuid::ONE;
    match image.cluster.brokers.get(&broker).map(|broker| broker.log_dirs.as_slice()) {
        Some([]) => MIGRATING,
        Some([only]) => *only,
        Some(_) | None => UNASSIGNED,
    }
}
