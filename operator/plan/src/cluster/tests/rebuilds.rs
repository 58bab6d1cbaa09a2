//! A cluster that is created from Git, on its first day or after a disaster.

use api::RestoreStatus;

use super::backups::{phase, probe, restoring, set_restore, state};
use super::remote::{BUCKET, report, running, set, start};
use super::*;

const READY: &str = "True Ready -";
const FOREIGN: Option<(&str, &str)> = Some(("BucketOwnedByOtherCluster", ""));
const STALLED: &str = "False BucketOwnedByOtherCluster Stalled";
const CONDITIONAL: &str = "{ifBackupExists: true}";

fn backup() -> String {
    format!("{BUCKET}, backup: true")
}

fn conditional() -> World {
    let mut world = World::new(demo());
    world.facts.cluster.spec.restore = api::from_yaml(CONDITIONAL).unwrap();
    set(&mut world, &backup());
    start(&mut world, 1);
    world
}

fn wait_of_topics(world: &World) -> Option<Reason> {
    grants(&world.facts).recovery.wait("demo").map(|verdict| verdict.reason)
}

fn report_foreign_bucket_and_topic(world: &mut World, topic: &str) {
    let partition = model::TopicPartition::new(topic, model::PartitionIndex(0));
    let problem = FOREIGN.map(|(reason, message)| (reason.to_owned(), message.to_owned()));
    let probe = Probe {
        responding: [0].into(),
        voters: Some([0].into()),
        partitions: Some(vec![ProbedPartition {
            topic_partition: partition,
            leader: Some(0),
            replicas: vec![0],
            isr: vec![0],
            min_isr: 1,
        }]),
        buckets: [(0, ProbedBucket { has_owner: true, problem })].into(),
        ..Probe::default()
    };
    world.facts.health = Some(Topology::from_facts(&world.facts).assess(&probe, std::time::Duration::ZERO));
    world.reconcile();
}

#[test]
fn a_new_cluster_is_ready_only_once_it_has_owned_its_bucket() {
    let mut world = running(&backup(), 1);
    assert_eq!(world.health(), "False WaitingForBucket Reconciling");

    report(&mut world, Some(("BucketUnreachable", "")));
    assert_eq!(world.health(), "False BucketUnreachable Reconciling");

    report_foreign_bucket_and_topic(&mut world, "created-by-a-producer");
    assert_eq!(world.health(), STALLED);
    assert_eq!(wait_of_topics(&world), Some(Reason::WaitingForBucket));

    for problem in [None, Some(("BucketUnreachable", "")), FOREIGN] {
        report(&mut world, problem);
        assert_eq!(world.health(), READY);
        assert_eq!(wait_of_topics(&world), None);
    }
}

#[test]
fn a_cluster_from_an_earlier_operator_or_with_a_later_backup_stays_ready() {
    let mut upgraded = running(&backup(), 1);
    upgraded.facts.status.bucket_wait = None;

    let mut extended = running(BUCKET, 1);
    set(&mut extended, &backup());
    start(&mut extended, 1);

    for mut world in [upgraded, extended] {
        report(&mut world, FOREIGN);
        assert_eq!(world.health(), READY);
    }
}

#[test]
fn a_new_resource_on_copied_volumes_is_not_ready_and_holds_its_topics_only_if_they_are_empty() {
    for (topic, wait) in [("_schemas", Some(Reason::WaitingForBucket)), ("orders", None)] {
        let mut world = running(&backup(), 1);
        world.facts.status = Default::default();
        world.reconcile();

        report_foreign_bucket_and_topic(&mut world, topic);
        assert_eq!((world.health().as_str(), wait_of_topics(&world)), (STALLED, wait));
    }
}

#[test]
fn a_cluster_that_has_found_no_backup_is_like_any_other() {
    let mut world = conditional();
    assert!(!world.facts.status.restore.as_ref().unwrap().drill);
    phase(&mut world, "Verifying", None);
    assert_eq!(wait_of_topics(&world), Some(Reason::Restoring));

    let plan =
        probe(&mut world, Some(ProbedRecovery { has_started_empty: true, ..ProbedRecovery::default() }));
    assert_eq!(plan.restarts, []);
    assert_eq!(wait_of_topics(&world), None);

    // A probe tells nothing about restores, and the pod still has the keys.
    report(&mut world, None);
    assert_eq!(world.health(), READY);

    // A broker restarts.
    assert_eq!(phase(&mut world, "Verifying", None).restarts, []);
    assert_eq!(world.facts.status.restore, None);
    assert_eq!(state(&world, "Restored"), "");
}

#[test]
fn adding_the_field_changes_neither_a_running_cluster_nor_a_drill() {
    let mut drill = restoring();
    phase(&mut drill, "Complete", None);

    for (mut world, restored) in [(running(BUCKET, 1), ""), (drill, "True RestoreDrill")] {
        let template = world.template();
        assert!(set_restore(&mut world, CONDITIONAL).is_empty());
        assert_eq!(world.template(), template);
        assert_eq!(state(&world, "Restored"), restored);
    }
}

#[test]
fn take_over_restarts_nothing_after_a_conditional_restore() {
    let mut world = conditional();
    let restore = Some(RestoreStatus { phase: "Complete".to_owned(), ..RestoreStatus::default() });
    probe(&mut world, Some(ProbedRecovery { restore, ..ProbedRecovery::default() }));

    for restore in ["{ifBackupExists: true, takeOver: true}", "{takeOver: true}"] {
        assert!(set_restore(&mut world, restore).is_empty());
    }
}

#[test]
fn the_confirmation_of_a_stalled_takeover_reaches_the_brokers() {
    for reason in ["BucketInUse", "RecoveryPointSuperseded"] {
        let mut world = conditional();
        phase(&mut world, "Verifying", Some(reason));
        assert_eq!(world.health(), format!("False {reason} Stalled"));

        let confirmed = format!("{}, takeoverGeneration: 2", backup());
        assert_eq!(set(&mut world, &confirmed), ["demo-nodes-0: remote storage"]);
        assert!(world.reconcile().restarts[0].is_failing, "the restart must not wait for the restore");
    }
}
