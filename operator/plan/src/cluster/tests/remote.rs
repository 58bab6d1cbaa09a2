//! The bucket of tiered storage.

use api::RemoteStorage;

use super::*;

pub(super) const BUCKET: &str = "url: 's3://records/demo', credentials: {secretName: keys}";
const HELD: &str = "False RemoteStorageInUse Stalled";
const RESTART: [&str; 1] = ["demo-nodes-0: remote storage"];

pub(super) fn set(world: &mut World, fields: &str) -> Vec<String> {
    world.facts.cluster.spec.remote_storage = Some(api::from_yaml(&format!("{{{fields}}}")).unwrap());
    restarts(&world.reconcile())
}

pub(super) fn start(world: &mut World, level: i16) {
    world.start_pod("demo");
    world.facts.configs.as_mut().unwrap().effective_keys.insert("log.local.retention.ms".to_owned());
    world.facts.features =
        Some([(RemoteStorage::FEATURE.to_owned(), FeatureStatus { level, supported: 1 })].into());
    world.reconcile();
}

pub(super) fn running(fields: &str, level: i16) -> World {
    let mut world = World::new(demo());
    set(&mut world, fields);
    start(&mut world, level);
    world
}

/// The condition after the broker has reported a problem, or none.
pub(super) fn report(world: &mut World, problem: Option<(&str, &str)>) -> String {
    let problem = problem.map(|(reason, message)| (reason.to_owned(), message.to_owned()));
    probe(world, [(0, ProbedBucket { has_owner: true, problem })].into())
}

fn probe(world: &mut World, buckets: BTreeMap<i32, ProbedBucket>) -> String {
    let voters = Some([0].into());
    let partitions = Some(Vec::new());
    let probe = Probe { responding: [0].into(), voters, partitions, buckets, ..Probe::default() };
    world.facts.health = Some(Topology::from_facts(&world.facts).assess(&probe, std::time::Duration::ZERO));
    world.reconcile();
    let condition = world.condition(REMOTE_STORAGE_READY).unwrap();
    format!("{} {}", condition.status, condition.reason)
}

#[test]
fn a_problem_is_named_once_and_blocks_nothing() {
    let mut world = running(BUCKET, 1);
    assert_eq!(report(&mut world, None), "True AsWanted");
    assert_eq!(probe(&mut world, BTreeMap::new()), "Unknown NotProbed");
    assert_eq!(report(&mut world, Some(("BucketAccessDenied", "request 1"))), "False BucketAccessDenied");
    let before = (world.facts.status.clone(), world.facts.health.clone());
    report(&mut world, Some(("BucketAccessDenied", "request 2")));
    assert_eq!((world.facts.status.clone(), world.facts.health.clone()), before);
    assert_eq!(world.health(), "True Ready -");
    assert_eq!(set(&mut world, &BUCKET.replace("keys", "other")), RESTART);
}

#[test]
fn the_next_partition_with_missing_records_is_named_after_the_first_is_repaired() {
    let mut world = running(BUCKET, 1);
    for partition in ["orders-0", "orders-1"] {
        report(&mut world, Some(("RemoteRecordsMissing", partition)));
        assert!(world.condition(REMOTE_STORAGE_READY).unwrap().message.ends_with(partition));
    }
}

#[test]
fn an_existing_cluster_is_told_to_raise_the_feature() {
    let mut world = running(BUCKET, 0);
    assert_eq!(report(&mut world, None), "False RemoteStorageNotEnabled");
    assert_eq!(grants(&world.facts).tiering, crate::rules::tiering::Tiering::Disabled);
    assert_eq!(set(&mut world, &BUCKET.replace("demo", "other")), RESTART);
}

#[test]
fn a_bucket_that_was_never_owned_can_be_corrected() {
    for reason in ["BucketNotFound", "BucketOwnedByOtherCluster"] {
        let mut world = running(BUCKET, 1);
        report(&mut world, Some((reason, "")));
        assert_eq!(set(&mut world, &BUCKET.replace("demo", "other")), RESTART);
    }
}

#[test]
fn a_used_bucket_changes_only_with_confirmation_and_without_pods() {
    let mut world = running(BUCKET, 1);
    report(&mut world, None);
    report(&mut world, Some(("BucketUnreachable", "")));
    let template = world.template();
    let other = BUCKET.replace("demo", "other");
    let endpoint = format!("{BUCKET}, endpoint: 'https://store.example.com'");
    let confirmed = |fields: &str| format!("{fields}, movedFrom: 's3://records/demo'");
    for fields in [&other, &endpoint, &confirmed(&other)] {
        assert_eq!(set(&mut world, fields), [""; 0]);
        assert_eq!((world.health().as_str(), &world.template()), (HELD, &template), "{fields}");
    }
    assert_eq!(set(&mut world, &confirmed(&endpoint)), RESTART);

    world.facts.objects.retain(|id, _| id.kind != Kind::Pod);
    set(&mut world, &confirmed(&other));
    start(&mut world, 1);
    report(&mut world, None);
    assert_eq!(world.facts.status.remote_location.as_deref(), Some("s3://records/other"));
    assert_eq!((set(&mut world, &other).len(), world.health().as_str()), (0, "True Ready -"));
}

#[test]
fn a_rollback_and_the_removal_wait_for_level_0() {
    let mut world = running(BUCKET, 1);
    let template = world.template();
    world.facts.cluster.spec.image = Some("ottla:0.2.0".to_owned());

    for _ in 0..2 {
        assert_eq!(world.reconcile().restarts, []);
        assert_eq!((world.health().as_str(), &world.template()), (HELD, &template));
        world.facts.cluster.spec.remote_storage = None;
        world.facts.features = None;
    }

    world.facts.cluster.spec.features.insert(RemoteStorage::FEATURE.to_owned(), 0);
    start(&mut world, 1);
    assert_eq!(world.reconcile().features[0].to, 0);

    start(&mut world, 0);
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-0: image ottla:0.2.0, remote storage"]);
}

#[test]
fn older_brokers_and_a_directory_change_no_pod() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    for (fields, health) in
        [(BUCKET, "False ImageTooOld Stalled"), ("url: 'file:a'", "False InvalidSpec Stalled")]
    {
        assert_eq!((set(&mut world, fields).len(), world.health().as_str()), (0, health));
    }
}

#[test]
fn a_changed_workload_identity_restarts_the_brokers() {
    let mut world =
        running("url: 'azure://records', account: shop, credentials: {type: workload-identity}", 1);
    assert_eq!(
        world.get(Kind::Pod, "demo-nodes-0")["metadata"]["labels"]["azure.workload.identity/use"],
        "true"
    );
    for (key, count) in [("example.com/team", 0), ("azure.workload.identity/client-id", 1)] {
        world.facts.cluster.spec.service_account =
            serde_json::from_value(json!({"annotations": {key: "a"}})).unwrap();
        assert_eq!(world.reconcile().restarts.len(), count);
    }
}

#[test]
fn keys_that_brokers_report_only_when_set_can_be_added() {
    for (key, count) in
        [("ottla.remote.delete.delay.ms", 1), ("ottla.memory.limit.bytes", 1), ("ottla.remote.typo", 0)]
    {
        let mut world = running(BUCKET, 1);
        world.set_config(key, Some("100000000"));
        assert_eq!(world.reconcile().restarts.len(), count, "{key}");
    }
}

#[test]
fn a_proxy_and_a_kms_key_wait_for_an_image_that_has_them() {
    let report_key = |world: &mut World, key: &str| {
        world.facts.configs.as_mut().unwrap().known_keys.insert(key.to_owned(), None);
    };
    for field in ["proxy: {url: 'http://proxy:3128'}", "kmsKey: alias/records"] {
        let fields = format!("{BUCKET}, {field}");
        let mut world = running(BUCKET, 1);
        report_key(&mut world, "ottla.remote.url");
        assert!(set(&mut world, &fields).is_empty());
        assert_eq!(world.health(), "False ImageTooOld Stalled");

        report_key(&mut world, "ottla.remote.backup.keep.hourly");
        assert_eq!(set(&mut world, &fields), RESTART);
    }
}

#[test]
fn the_login_of_a_proxy_is_mounted() {
    let mut world = running(&format!("{BUCKET}, proxy: {{url: 'http://proxy:3128', secretName: login}}"), 1);
    let pod = world.template().to_string();

    assert!(pod.contains(r#""secretName":"login""#), "{pod}");
    assert!(pod.contains(r#""mountPath":"/etc/ottla-remote/proxy""#), "{pod}");
}

#[test]
fn level_1_in_the_spec_neither_lowers_nor_raises_an_enabled_feature() {
    for (level, expected) in [(0, Some(1)), (1, None), (2, None)] {
        let mut world = running(BUCKET, level);
        world.facts.cluster.spec.features.insert(RemoteStorage::FEATURE.to_owned(), 1);
        world.reconcile();

        assert_eq!(world.reconcile().features.first().map(|change| change.to), expected);
        assert_eq!(world.health(), "True Ready -");
    }
}

#[test]
fn level_2_is_raised_after_the_last_restart() {
    let mut world = running(BUCKET, 1);
    world.facts.cluster.spec.image = Some("ottla:2".to_owned());
    world.facts.cluster.spec.features.insert(RemoteStorage::FEATURE.to_owned(), 2);
    world.reconcile();
    assert_eq!(world.reconcile().features, []);

    start(&mut world, 1);
    assert_eq!(world.reconcile().features[0].to, 2);
}

#[test]
fn only_level_2_refuses_a_rollback_to_mutable_points() {
    for (level, restart_count, health) in [(1, 1, "False Restarting Reconciling"), (2, 0, HELD)] {
        let mut world = running(BUCKET, level);
        world.facts.cluster.spec.image = Some("ottla:0.3.0".to_owned());
        world.facts.cluster.spec.features.insert(RemoteStorage::FEATURE.to_owned(), 1);

        assert_eq!(world.reconcile().restarts.len(), restart_count);
        assert_eq!(world.health(), health);
    }
}
