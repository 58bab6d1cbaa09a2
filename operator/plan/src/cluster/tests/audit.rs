//! `spec.audit`.

use super::security::{SCRAM, cluster};
use super::*;

const AUDIT: &str = "audit: {events: [Changes, Logins]}";

#[test]
fn only_another_set_of_classes_restarts_pods() {
    let mut world = World::serving(cluster(SCRAM, ""));
    world.start_pod_of_0_4();
    assert!(!world.template().to_string().contains("audit"));

    world.facts.cluster = cluster(SCRAM, AUDIT);
    assert_eq!(restarts(&world.settle()), ["demo-nodes-0: audit log"]);

    world.start_pod_of_0_4();
    world.facts.cluster = cluster(SCRAM, "audit: {events: [Logins, Changes]}");
    assert_eq!(restarts(&world.settle()), [""; 0]);
}

#[test]
fn older_brokers_keep_their_settings() {
    let mut world = World::serving(cluster(SCRAM, ""));
    world.facts.cluster = cluster(SCRAM, AUDIT);
    world.after_minutes(1);

    assert_eq!(world.health(), "False ImageTooOld Stalled");
}
