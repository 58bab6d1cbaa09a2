//! The active controller's periodic elections.

use super::reassignments::on;
use super::topics::topic;
use super::*;

impl World {
    /// Runs everything that is due, and returns the number of decisions.
    fn run_due(&mut self, elections: &mut PeriodicElections) -> usize {
        let mut count = 0;
        while elections.is_due(self.now) {
            let decision = elections.decide(&self.context());
            self.append(decision);
            count += 1;
        }
        count
    }
}

#[test]
fn leadership_returns_to_the_first_replica_by_itself() {
    for is_enabled in [true, false] {
        let mut world = World::with_broker();
        world.start_broker(2, 1);
        world.file.insert("auto.leader.rebalance.enable".into(), is_enabled.to_string());
        world.create(vec![on("a", &[2, 1])], false);

        let mut elections = PeriodicElections::at_leadership(&world.context());
        world.fence(2);
        world.heartbeat(&world.heartbeat_request(2));
        world.catch_up("a", &[1, 2]);
        world.advance(299_999);
        assert_eq!(world.run_due(&mut elections), 0);

        world.advance(1);
        world.run_due(&mut elections);
        assert_eq!(world.state("a").4, if is_enabled { 2 } else { 1 });
    }
}

#[test]
fn many_leaders_return_a_thousand_at_a_time() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    world.create(vec![topic("a", 3000, 2)], false);
    world.fence(2);
    world.heartbeat(&world.heartbeat_request(2));
    world.catch_up("a", &[1, 2]);

    let mut elections = PeriodicElections::at_leadership(&world.context());
    world.advance(300_000);
    // Broker 2 is the preferred leader of 1500, which takes two decisions; the third is the unclean election check.
    assert_eq!(world.run_due(&mut elections), 3);

    let is_preferred = |partition: &image::PartitionRegistration| partition.replicas[0] == partition.leader;
    assert!(world.image.topics.partitions().all(|(_, _, partition)| is_preferred(partition)));
}

#[test]
fn a_partition_without_a_leader_gets_one_once_unclean_elections_are_allowed() {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    world.create(vec![on("a", &[2, 1])], false);
    world.fence(1);
    world.heartbeat(&world.heartbeat_request(1));
    world.fence(2);

    let mut elections = PeriodicElections::at_leadership(&world.context());
    assert_eq!(world.state("a").4, -1, "broker 1 may lack records");
    assert_eq!(world.set_config(2, "a", "unclean.leader.election.enable", "true"), ErrorCode::None);

    world.advance(300_000);
    world.run_due(&mut elections);
    assert_eq!(world.state("a").4, 1);
}
