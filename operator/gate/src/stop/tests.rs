//! Which nodes may stop in a given cluster state.

use std::collections::BTreeMap;

use model::PartitionIndex;
use proptest::collection::{btree_set, vec};
use proptest::prelude::*;

use super::*;
use crate::view::Partition;

fn ids(numbers: &[i32]) -> BTreeSet<NodeId> {
    numbers.iter().copied().map(NodeId).collect()
}

fn partition(index: i32, replicas: &[i32], in_sync: &[i32], needed: usize) -> Partition {
    let partition = TopicPartition::new("orders", PartitionIndex(index));
    Partition { topic_partition: partition, replicas: ids(replicas), in_sync: ids(in_sync), needed }
}

fn stop(nodes: &[i32]) -> Stop {
    Stop {
        nodes: ids(nodes),
        includes_brokers: true,
        are_running: true,
        is_any_ready: true,
        allows_unavailable: false,
    }
}

fn verdict(view: &View, stop: &Stop) -> String {
    view.obstacle(stop).map_or_else(|| "yes".to_owned(), |obstacle| obstacle.to_string())
}

#[test]
fn a_broker_stops_only_while_its_partitions_can_be_written() {
    let view = View { partitions: vec![partition(3, &[1, 2, 3], &[1, 2], 2)], voters: BTreeMap::new() };
    assert_eq!(
        verdict(&view, &stop(&[1])),
        "partition orders-3 would have 1 in-sync replica(s), fewer than min.insync.replicas (2): broker 3 has to catch up first"
    );

    // Broker 3 is not in the ISR, so stopping it changes nothing.
    assert_eq!(verdict(&view, &stop(&[3])), "yes");
    let view = View { partitions: vec![partition(3, &[1, 2, 3], &[1, 2, 3], 2)], voters: BTreeMap::new() };
    assert_eq!(verdict(&view, &stop(&[1])), "yes");
    assert_eq!(
        verdict(&view, &stop(&[1, 2])),
        "partition orders-3 would have 1 in-sync replica(s), fewer than min.insync.replicas (2)"
    );
}

#[test]
fn a_partition_without_a_spare_replica_blocks_unless_unavailability_is_allowed() {
    let partitions = vec![partition(0, &[1], &[1], 1), partition(1, &[1, 2], &[1, 2], 2)];
    let view = View { partitions, voters: BTreeMap::new() };
    let refused = verdict(&view, &stop(&[1]));
    assert!(refused.starts_with(
        "partition orders-0 has 1 replica(s), no more than min.insync.replicas, as do 1 other partition(s)"
    ));
    assert_eq!(verdict(&view, &Stop { allows_unavailable: true, ..stop(&[1]) }), "yes");
}

#[test]
fn a_controller_stops_only_while_a_majority_has_caught_up() {
    let voters = |caught_up: &[(i32, bool)]| View {
        partitions: Vec::new(),
        voters: caught_up.iter().map(|(id, is_caught_up)| (NodeId(*id), *is_caught_up)).collect(),
    };
    let one_behind = voters(&[(1, true), (2, true), (3, false)]);
    assert_eq!(
        verdict(&one_behind, &stop(&[1])),
        "the metadata quorum would lose its majority, with 1 of 3 controllers left: controller 3 has to catch up first"
    );
    assert_eq!(verdict(&one_behind, &stop(&[3])), "yes");
    assert_eq!(verdict(&one_behind, &stop(&[4])), "yes");
    assert_eq!(verdict(&voters(&[(1, true), (2, true), (3, true)]), &stop(&[1])), "yes");
    assert_eq!(verdict(&voters(&[(1, true)]), &stop(&[1])), "yes");
}

#[test]
fn a_request_timeout_does_not_count_as_unreachable() {
    let connect =
        ClientError::Connect { address: "a:1".to_owned(), reason: "refused".to_owned(), is_refused: true };
    let deadline = |last| ClientError::Deadline {
        what: "Metadata".to_owned(),
        limit: std::time::Duration::ZERO,
        last: Box::new(last),
    };
    assert!(is_unreachable(&deadline(connect.clone())));

    let late = ClientError::RequestTimeout {
        address: "a:1".to_owned(),
        api: "Metadata",
        limit: std::time::Duration::ZERO,
    };
    assert!(!is_unreachable(&deadline(late)));
}

proptest! {
    /// In any cluster state, an allowed stop leaves writable every partition that has a spare replica, and leaves the
    /// quorum its majority.
    #[test]
    fn an_allowed_stop_preserves_availability(
        replicas in vec((btree_set(0..5i32, 1..=5), any::<u8>(), 1..=3usize), 1..20),
        caught_up in vec(any::<bool>(), 1..=5),
        stopping in btree_set(0..5i32, 1..=3),
        allows_unavailable: bool,
    ) {
        let partitions = replicas.iter().enumerate().map(|(index, (replicas, lag, needed))| {
            let replicas: Vec<i32> = replicas.iter().copied().collect();
            let in_sync: Vec<i32> = replicas.iter().copied().filter(|id| lag >> id & 1 == 0).collect();
            partition(index as i32, &replicas, &in_sync, *needed)
        });
        let voters = caught_up.iter().enumerate().map(|(id, is)| (NodeId(id as i32), *is)).collect();
        let view = View { partitions: partitions.collect(), voters };
        let stop = Stop { nodes: stopping.into_iter().map(NodeId).collect(), includes_brokers: true, are_running: true, is_any_ready: true, allows_unavailable };
        if view.obstacle(&stop).is_none() {
            for one in &view.partitions {
                let left = one.in_sync.difference(&stop.nodes).count();
                                let is_untouched = left == one.in_sync.len();
                prop_assert!(left >= one.needed || is_untouched || (!one.has_spare_replica() && allows_unavailable), "{one:?}");
            }
            let is_left = |(id, is_caught_up): &(&NodeId, &bool)| **is_caught_up && !stop.nodes.contains(id);
            let before = view.voters.values().filter(|is_caught_up| **is_caught_up).count();
            let left = view.voters.iter().filter(is_left).count();
            let majority = view.voters.len() / 2 + 1;
            prop_assert!(left >= majority || left == before || view.voters.len() == 1);
        }
    }
}
