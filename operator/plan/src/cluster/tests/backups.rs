//! The backup to a bucket, and the restore from one.

use api::{BackupStatus, RestoreStatus};

use super::remote::{BUCKET, report, running, set, start};
use super::*;

const RESTART: [&str; 1] = ["demo-nodes-0: restore"];
const KEEP_DAILY: &str = "ottla.remote.backup.keep.daily";
const WAITS: &str = "False Restoring Reconciling";
const READY: &str = "True Ready -";

pub(super) fn set_restore(world: &mut World, yaml: &str) -> Vec<String> {
    world.facts.cluster.spec.restore = api::from_yaml(yaml).unwrap();
    restarts(&world.reconcile())
}

pub(super) fn restoring() -> World {
    let mut world = World::new(demo());
    world.facts.cluster.spec.restore = Some(Box::default());
    set(&mut world, &format!("{BUCKET}, backup: true"));
    start(&mut world, 1);
    world
}

pub(super) fn probe(world: &mut World, recovery: Option<ProbedRecovery>) -> Plan {
    let has_owner = recovery.as_ref().is_some_and(|recovery| recovery.restore.is_none());
    let voters = Some([0].into());
    let partitions = Some(Vec::new());
    let buckets = [(0, ProbedBucket { has_owner, problem: None })].into();
    let probe = Probe { responding: [0].into(), voters, partitions, buckets, recovery, ..Probe::default() };
    world.facts.health = Some(Topology::from_facts(&world.facts).assess(&probe, std::time::Duration::ZERO));
    world.reconcile()
}

pub(super) fn phase(world: &mut World, phase: &str, reason: Option<&str>) -> Plan {
    let restore = Some(RestoreStatus { phase: phase.to_owned(), drill: true, ..RestoreStatus::default() });
    let restore_problem = reason.map(|reason| RecoveryProblem::new(reason, "the cause"));
    probe(world, Some(ProbedRecovery { restore, restore_problem, ..ProbedRecovery::default() }))
}

pub(super) fn state(world: &World, kind: &str) -> String {
    world.condition(kind).map(|it| format!("{} {}", it.status, it.reason)).unwrap_or_default()
}

#[test]
fn a_backup_says_when_it_is_too_old_and_why_once() {
    let mut world = running(&format!("{BUCKET}, backup: true"), 1);
    let point =
        BackupStatus { point: "a".to_owned(), point_time: "noon".to_owned(), ..BackupStatus::default() };
    let observe = |world: &mut World, is_overdue, reason, message| {
        let backup_problem = Some(RecoveryProblem::new(reason, message));
        probe(
            world,
            Some(ProbedRecovery {
                point: Some(point.clone()),
                is_overdue,
                backup_problem,
                ..ProbedRecovery::default()
            }),
        );
        state(world, "BackupReady")
    };
    assert_eq!(observe(&mut world, Some(false), "RecoveryPointDelayed", ""), "True AsWanted");
    assert_eq!(observe(&mut world, None, "RecoveryPointDelayed", ""), "Unknown NotProbed");
    assert_eq!(
        observe(&mut world, Some(false), "BucketOwnedByOtherCluster", ""),
        "False BucketOwnedByOtherCluster"
    );
    assert_eq!(observe(&mut world, Some(true), "BucketUnreachable", "request 1"), "False BucketUnreachable");
    assert!(world.condition("BackupReady").unwrap().message.ends_with("since noon: request 1"));

    let before = (world.facts.status.clone(), world.facts.health.clone());
    observe(&mut world, Some(true), "BucketUnreachable", "request 2");
    assert_eq!((world.facts.status.clone(), world.facts.health.clone()), before);
    assert_eq!(world.health(), READY);

    probe(&mut world, None);
    assert_eq!(
        (state(&world, "BackupReady").as_str(), world.facts.status.backup),
        ("Unknown NotProbed", Some(point))
    );
}

#[test]
fn everything_waits_until_the_restore_is_known_to_be_complete() {
    let mut world = restoring();
    world.facts.cluster.spec.schema_registry = api::from_yaml("{enabled: true}").unwrap();
    let has_registry = |world: &World| world.facts.objects.keys().any(|id| id.kind == Kind::Deployment);
    assert_eq!((set_restore(&mut world, "null").len(), world.health().as_str()), (0, WAITS));

    for name in ["Verifying", "Records", "OfANewerBroker"] {
        assert!(!phase(&mut world, name, Some("RestoreWaiting")).may_scale);
        assert_eq!((world.health(), state(&world, AVAILABLE)), (WAITS.into(), "False Restoring".into()));
        probe(&mut world, None);
        assert!(
            world.health() == WAITS && grants(&world.facts).recovery.is_unfinished && !has_registry(&world)
        );
    }

    for name in ["Complete", "Verifying"] {
        assert!(phase(&mut world, name, None).may_scale);
        assert!(!grants(&world.facts).recovery.is_unfinished && has_registry(&world));
    }
}

#[test]
fn a_correction_restarts_the_brokers_and_afterwards_only_a_takeover_does() {
    let mut world = restoring();
    phase(&mut world, "Verifying", Some("RecoveryPointNotFound"));
    assert_eq!(world.health(), "False RecoveryPointNotFound Stalled");
    assert_eq!(set_restore(&mut world, "{topics: [a]}"), RESTART);
    assert!(!world.reconcile().restarts[0].is_ready, "no budget may hold it");
    assert_eq!(phase(&mut world, "Complete", None).restarts, []);
    assert_eq!(set_restore(&mut world, "{takeOver: true}"), RESTART);
    assert!(world.reconcile().restarts[0].is_ready);
    start(&mut world, 1);
    assert_eq!((set_restore(&mut world, "null").len(), world.health().as_str()), (0, READY));
}

#[test]
fn a_drill_is_healthy_and_starts_workers_only_on_request() {
    let mut world = restoring();
    phase(&mut world, "Complete", None);
    let states = ["Ready", "Restored", REMOTE_STORAGE_READY, "BackupReady"].map(|kind| state(&world, kind));
    assert_eq!(states, ["True Ready", "True RestoreDrill", "True RestoreDrill", ""]);
    assert_eq!(
        grants(&world.facts).recovery.check_workers("a", "b").unwrap_err().reason,
        Reason::RestoreDrill
    );
    world
        .facts
        .cluster
        .metadata
        .annotations
        .insert(crate::rules::recovery::ALLOW_WORKERS.into(), "true".into());
    assert_eq!(grants(&world.facts).recovery.check_workers("a", "b"), Ok(()));
}

#[test]
fn a_complete_restore_names_what_it_lacks() {
    let mut world = restoring();
    let warning = Some("records are missing".to_owned());
    let restore = Some(RestoreStatus { phase: "Complete".to_owned(), warning, ..RestoreStatus::default() });
    probe(&mut world, Some(ProbedRecovery { restore, ..ProbedRecovery::default() }));
    let message = &world.condition("Restored").unwrap().message;
    assert!(message.starts_with("the restore is complete, but records are missing"), "{message}");
}

#[test]
fn a_restore_of_an_existing_cluster_is_only_reported() {
    let mut world = running(BUCKET, 1);
    let template = world.template();
    assert_eq!((set_restore(&mut world, "{takeOver: true}").len(), world.template()), (0, template));
    assert_eq!((world.health(), state(&world, "Restored")), (READY.into(), "False RestoreIgnored".into()));

    // A new resource finds the volumes of an earlier one.
    let mut world = restoring();
    for recovery in [Some(ProbedRecovery::default()), None] {
        assert_eq!(probe(&mut world, recovery).restarts, []);
        assert_eq!(
            (world.health(), state(&world, "Restored")),
            (READY.into(), "False RestoreIgnored".into())
        );
    }
}

#[test]
fn only_a_cluster_that_never_owned_its_bucket_is_told_about_restores() {
    let mut world = running(BUCKET, 1);
    for has_hint in [true, false] {
        report(&mut world, Some(("BucketOwnedByOtherCluster", "")));
        assert_eq!(world.condition(REMOTE_STORAGE_READY).unwrap().message.contains("spec.restore"), has_hint);
        report(&mut world, None);
    }
}

#[test]
fn the_restored_retention_stays_until_the_pods_have_another() {
    let mut world = restoring();
    world.facts.configs.as_mut().unwrap().defaults = [("log.retention.ms".into(), "-1".into())].into();
    phase(&mut world, "Complete", None);

    let removals = |world: &mut World| {
        world.facts.configs.as_mut().unwrap().defaults = [("log.retention.ms".into(), "-1".into())].into();
        build::configuration::changes(&world.facts).iter().filter(|change| change.value.is_none()).count()
    };
    assert_eq!(removals(&mut world), 0);

    world
        .facts
        .configs
        .as_mut()
        .unwrap()
        .known_keys
        .insert("log.retention.hours".into(), Some(ConfigType::Int));
    world.set_config("log.retention.hours", Some("1000"));
    world.reconcile();
    assert_eq!(removals(&mut world), 0);

    start(&mut world, 1);
    assert_eq!(removals(&mut world), 1);
}

/// Lets the broker report the keys of the backup's policy.
fn report_policy_keys(world: &mut World) {
    let configs = world.facts.configs.as_mut().unwrap();
    for key in ["ottla.remote.backup.keep.hourly", KEEP_DAILY] {
        configs.known_keys.insert(key.to_owned(), Some(ConfigType::Int));
        configs.dynamic_keys.insert(key.to_owned());
    }
}

fn defaults(world: &mut World) -> &mut BTreeMap<String, String> {
    &mut world.facts.configs.as_mut().unwrap().defaults
}

#[test]
fn a_restored_default_stays_until_the_spec_has_replaced_it() {
    let mut world = restoring();
    report_policy_keys(&mut world);
    defaults(&mut world).insert(KEEP_DAILY.into(), "30".into());
    phase(&mut world, "Records", None);
    phase(&mut world, "Complete", None);
    assert_eq!(world.facts.status.restore.clone().unwrap().inherited_config.unwrap(), [KEEP_DAILY]);

    // Neither a later default nor an edit that never applied changes what is inherited.
    defaults(&mut world).insert("message.max.bytes".into(), "1".into());
    world.facts.cluster.spec.paused = true;
    world.set_config(KEEP_DAILY, Some("1"));
    world.reconcile();
    world.set_config(KEEP_DAILY, None);
    world.facts.cluster.spec.paused = false;
    world.reconcile();
    assert_eq!(*defaults(&mut world), [(KEEP_DAILY.into(), "30".into())].into());

    world.set_config(KEEP_DAILY, Some("7"));
    assert_eq!(world.reconcile().restarts, []);
    assert_eq!(defaults(&mut world)[KEEP_DAILY], "7");

    world.set_config(KEEP_DAILY, None);
    world.reconcile();
    assert!(defaults(&mut world).is_empty());
}

#[test]
fn the_settings_of_immutable_points_wait_for_an_image_that_has_them() {
    for (restore, keep_daily) in [
        ("{exact: true}", None),
        ("{point: 'pin:a'}", None),
        ("{point: a}", None),
        ("{until: '2027-01-31T12:00:00Z'}", None),
        ("{ifBackupExists: true}", None),
        ("{}", Some("7")),
    ] {
        let mut world = restoring();
        world.facts.configs.as_mut().unwrap().known_keys.insert("ottla.remote.url".to_owned(), None);
        world.set_config(KEEP_DAILY, keep_daily);
        assert!(set_restore(&mut world, restore).is_empty());
        assert_eq!(world.health(), "False ImageTooOld Stalled");

        report_policy_keys(&mut world);
        let needs_restart = !set_restore(&mut world, restore).is_empty();
        assert_eq!(needs_restart, keep_daily.is_none());

        let cluster = &world.facts.cluster;
        let version = render::NodeSpec::for_pool(cluster, &cluster.spec.pools[0]).version;
        assert_eq!(version, if needs_restart { 7 } else { 6 });
    }
}

#[test]
fn a_recent_point_is_not_ready_if_it_is_incomplete_corrupt_or_unverified() {
    let mut world = running(&format!("{BUCKET}, backup: true"), 1);
    let point = BackupStatus { warning: Some("raise the level".to_owned()), ..BackupStatus::default() };
    let recent = ProbedRecovery { point: Some(point), is_overdue: Some(false), ..ProbedRecovery::default() };

    assert_eq!(probe(&mut world, Some(recent.clone())).features, []);
    assert_eq!(state(&world, "BackupReady"), "True AsWanted");
    assert!(world.condition("BackupReady").unwrap().message.ends_with("but raise the level"));

    for reason in ["RecoveryPointIncomplete", "RemoteRecordsMissing", "BucketAccessDenied"] {
        let backup_problem = Some(RecoveryProblem::new(reason, "the cause"));
        probe(&mut world, Some(ProbedRecovery { backup_problem, ..recent.clone() }));
        assert_eq!(state(&world, "BackupReady"), format!("False {reason}"));
    }

    probe(&mut world, Some(ProbedRecovery { is_verification_overdue: true, ..recent }));
    assert_eq!(state(&world, "BackupReady"), "False RecoveryPointNotVerified");

    let before = world.facts.status.clone();
    world.reconcile();
    assert_eq!(world.facts.status, before);
}

#[test]
fn the_time_of_retention_holds_changes_without_a_restart_and_an_old_image_is_named() {
    let mut world = running(&format!("{BUCKET}, backup: true"), 1);
    let key = api::RemoteStorage::RETENTION_HOLD_KEY;
    let set_seconds = |world: &mut World, seconds| {
        world.facts.cluster.spec.remote_storage.as_mut().unwrap().retention_hold_seconds = seconds;
        assert_eq!(world.reconcile().restarts, []);
        defaults(world).get(key).cloned()
    };

    world.facts.configs.as_mut().unwrap().known_keys.insert("ottla.remote.url".to_owned(), None);
    assert_eq!(set_seconds(&mut world, Some(60)), None);
    assert_eq!(world.health(), "False ImageTooOld Stalled");

    world.facts.configs.as_mut().unwrap().known_keys.insert(key.to_owned(), Some(ConfigType::Long));
    assert_eq!(set_seconds(&mut world, Some(60)).as_deref(), Some("60000"));
    assert_eq!(set_seconds(&mut world, Some(0)).as_deref(), Some("0"));
    assert_eq!(set_seconds(&mut world, None), None);
}

#[test]
fn a_retention_hold_is_shown_until_it_is_released() {
    let mut world = restoring();
    let held = RestoreStatus {
        phase: "Complete".to_owned(),
        warning: Some("retention is held".to_owned()),
        held_topics: Some(1),
        ..RestoreStatus::default()
    };
    probe(&mut world, Some(ProbedRecovery { restore: Some(held), ..ProbedRecovery::default() }));
    probe(&mut world, None);
    assert!(world.condition("Restored").unwrap().message.contains("is held"));

    phase(&mut world, "Complete", None);
    assert!(!world.condition("Restored").unwrap().message.contains("is held"));
    assert_eq!(world.facts.status.restore.unwrap().held_topics, None);
}
