//! `spec.durability`.

use super::security::{SCRAM, cluster};
use super::*;

#[test]
fn naming_the_default_restarts_no_pod() {
    let mut world = World::serving(cluster(SCRAM, ""));
    let template = world.template();
    assert!(!template.to_string().contains("fsync"));

    world.facts.cluster = cluster(SCRAM, "durability: Replication");
    assert!(restarts(&world.settle()).is_empty());
    assert_eq!(world.template(), template);
}

#[test]
fn a_change_restarts_the_brokers_and_the_plan_says_what_clients_get() {
    const FSYNC: &str = "durability: Fsync";
    for (before, after, effect) in
        [("", FSYNC, "wait for the disks"), (FSYNC, "", "can lose acknowledged writes")]
    {
        let mut world = World::serving(cluster(SCRAM, before));
        world.facts.cluster = cluster(SCRAM, after);

        assert_eq!(restarts(&world.settle()), ["demo-nodes-0: durability"]);
        let effects = world.facts.status.plan.unwrap().clients;
        assert!(effects.iter().any(|it| it.starts_with(effect)), "{effects:?}");
    }
}
