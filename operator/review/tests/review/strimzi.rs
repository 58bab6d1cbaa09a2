//! Pull requests against Strimzi's manifests in `strimzi.yaml`.

use ottla_review::{
    Class, Manifests, Options, Plan, Pruning, Role, Strimzi, Tool, check_strimzi, compare, report,
};
use serde_json::{Value, json};

use crate::repository::{Repository, assert_lines, assert_plan, file, shop};

const UNMANAGED: &str = "{strimzi.io/managed: 'false'}";

fn base() -> Repository {
    Repository::parse(include_str!("strimzi.yaml"))
}

fn plan_with(old: &Repository, new: &Repository, options: Options) -> Plan {
    compare(&old.read(Role::Reviewed), &new.read(Role::Reviewed), &Manifests::default(), options)
}

fn plan(old: &Repository, new: &Repository) -> Plan {
    plan_with(old, new, Options { strimzi: Strimzi::Reviewed, ..Options::default() })
}

/// Asserts all lines of a plan, each as its reason, its resource's name and its message.
#[track_caller]
fn expect(old: &Repository, new: &Repository, expected: &[&str]) {
    let plan = plan(old, new);
    assert!(!report::text(&plan).contains("hunter"), "a secret is printed: {plan:#?}");

    let lines =
        plan.changes.iter().map(|change| format!("{} {}: {}", change.reason, change.name, change.message));
    assert_lines(&Vec::from_iter(lines), expected);
}

#[track_caller]
fn expect_edit(name: &str, path: &str, value: &str, expected: &[&str]) {
    expect(&base(), &base().set(name, path, value), expected);
}

#[track_caller]
fn expect_findings(manifests: &Repository, expected: &[&str]) {
    let findings = check_strimzi(&manifests.without("sink").read(Role::Reviewed), &Manifests::default());
    let lines = findings.iter().map(|finding| {
        let field = finding.at_line.field.as_deref().unwrap_or_default();
        format!("{:?} {field}: {}", finding.severity, finding.at_line.message)
    });
    assert_lines(&Vec::from_iter(lines), expected);
}

fn both(one: &Repository, other: &Repository) -> Repository {
    Repository([one.0.clone(), other.0.clone()].concat())
}

#[test]
fn a_line_has_the_file_and_line_of_strimzis_manifest() {
    let text = include_str!("strimzi.yaml");
    let read = |text: &str| Manifests::read(&[file(text)], "shop", Role::Reviewed);
    let options = Options { strimzi: Strimzi::Reviewed, ..Options::default() };
    let plan =
        compare(&read(text), &read(&text.replace("2592000000", "3600000")), &Manifests::default(), options);

    assert_plan(
        &plan,
        &["data-loss Strimzi topic orders (shop/main) retention.ms 30 d -> 1 h: older records"],
    );
    let line = text.lines().position(|line| line.contains("2592000000")).unwrap() + 1;
    assert_eq!((plan.changes[0].kind, plan.changes[0].line), ("KafkaTopic", line as u64));
    assert_eq!(plan.notes, ["Which pods Strimzi restarts is not known, also for a safe change."]);
}

#[test]
fn skipped_resources_get_a_note_and_no_line() {
    let plan =
        plan_with(&both(&shop(), &base()), &both(&shop(), &base().without("sink")), Options::default());
    assert_eq!(plan.changes, []);
    assert_eq!(plan.notes, ["7 resource(s) of Strimzi were skipped; --strimzi reviews them."]);
}

#[test]
fn other_spellings_are_no_change() {
    let rule = "{type: allow, host: '*', resource: {type: topic, name: orders, patternType: literal}, operation: Read}";
    let respelt = base()
        .set("orders", "spec/topicName", "orders")
        .set("orders", "spec/config/retention.ms", "2.592e+09")
        .set("clicks", "spec/config", "{}")
        .set("main", "spec/kafka/authorization/superUsers", "[admin, root]")
        .set("voters", "spec/storage", "{type: persistent-claim, size: 5120Mi, deleteClaim: false}")
        .set("billing", "spec/authorization/acls/0", rule)
        .set("passwords", "stringData/other", "hunter4");
    assert_eq!(plan(&base(), &respelt), Plan::default());
}

#[test]
fn only_an_unmanaged_topic_survives_its_resource() {
    let paused = base().set("orders", "metadata/annotations", "{strimzi.io/pause-reconciliation: 'true'}");
    let unmanaged = base().set("orders", "metadata/annotations", UNMANAGED);
    let renamed = |old: &Repository| {
        old.set("orders", "spec/topicName", "orders").set("orders", "metadata/annotations", "null").set(
            "orders",
            "metadata/name",
            "sales",
        )
    };

    expect(&base(), &base().without("orders"), &["TopicDeleted orders: …strimzi.io/managed"]);
    expect(&paused, &paused.without("orders"), &["TopicDeleted orders"]);
    expect(&unmanaged, &unmanaged.without("orders"), &["Kept orders"]);
    expect(
        &base(),
        &renamed(&base()),
        &["TopicDeleted orders: …although KafkaTopic 'sales'", "Created sales"],
    );
    expect(
        &unmanaged,
        &renamed(&unmanaged),
        &["ProtectionRemoved sales", "DependsOnLiveState sales", "Kept orders"],
    );
    expect(
        &base(),
        &unmanaged.set("orders", "spec/partitions", "1"),
        &["Changed orders", "Changed orders: …not applied"],
    );
    expect(
        &paused,
        &paused.set("orders", "spec/config/retention.ms", "1000"),
        &["RetentionShortened orders: …no longer paused"],
    );
}

#[test]
fn disabled_deletion_protects_a_topic_only_if_both_sides_have_it() {
    let disabled = base().set("main", "spec/kafka/config/delete.topic.enable", "false");
    expect(&disabled, &disabled.without("orders"), &["Kept orders: …delete.topic.enable"]);
    expect(&disabled, &base().without("orders"), &["TopicDeleted orders", "ProtectionRemoved main"]);
}

#[test]
fn what_a_topic_keeps_follows_the_defaults_of_its_kafka() {
    expect_edit(
        "orders",
        "spec/config",
        "null",
        &["RetentionShortened orders: retention.ms 30 d -> 3 d (default)"],
    );
    expect_edit(
        "orders",
        "spec/config/retention.ms",
        "-1",
        &["Changed orders: retention.ms 30 d -> unlimited"],
    );
    expect_edit(
        "orders",
        "spec/config/cleanup.policy",
        "[compact, delete]",
        &["CleanupPolicyChanged orders"],
    );
    expect_edit(
        "orders",
        "spec/config/unclean.leader.election.enable",
        "true",
        &["DurabilityLowered orders"],
    );
    expect_edit(
        "main",
        "spec/kafka/config/log.retention.hours",
        "1",
        &[
            "RetentionShortened main: for topics without",
            "RetentionShortened clicks: retention.ms 3 d (default) -> 1 h",
        ],
    );

    // A KafkaCluster with four brokers would default to 2.
    expect_edit(
        "main",
        "spec/kafka/config/min.insync.replicas",
        "null",
        &["DurabilityLowered main", "DurabilityLowered clicks", "DurabilityLowered orders"],
    );

    let alone = base().only(&["clicks"]);
    let longer = alone.set("clicks", "spec/config/retention.ms", "2592000000");
    expect(
        &alone,
        &longer,
        &["ResourceMissing clicks: Kafka 'shop/main'", "ResourceMissing clicks: retention.ms"],
    );
}

#[test]
fn what_strimzi_or_kafka_would_refuse_is_refused() {
    expect_edit("orders", "spec/partitions", "3", &["TransitionRefused orders: partitions 6 -> 3"]);
    expect_edit("orders", "spec/partitions", "12", &["PartitionsAdded orders"]);
    expect_edit("orders", "spec/topicName", "sales", &["TransitionRefused orders: Strimzi cannot rename"]);
    expect_edit("orders", "spec/replicas", "5", &["KafkaRefuses orders: 5 replicas need as many brokers"]);
    expect_edit("orders", "spec/replicas", "2", &["TransitionRefused orders: …Cruise Control"]);
    expect_edit("voters", "spec/storage/size", "1Gi", &["TransitionRefused voters: size 5Gi -> 1Gi"]);
    expect_edit("voters", "spec/storage/class", "fast", &["TransitionRefused voters: class unset -> fast"]);
    expect_edit(
        "voters",
        "spec/storage",
        "{type: ephemeral}",
        &["TransitionRefused voters: type", "Warning voters"],
    );

    let balanced = base().set("main", "spec/cruiseControl", "{}");
    expect(&balanced, &balanced.set("orders", "spec/replicas", "1"), &["DurabilityLowered orders"]);
}

#[test]
fn check_finds_mistakes_by_strimzis_and_apache_kafkas_rules() {
    expect_findings(&base(), &[]);
    for (name, path, value, expected) in [
        (
            "orders",
            "spec/config/retention.mss",
            "1",
            "Error spec.config.retention.mss: …did you mean 'retention.ms'",
        ),
        ("orders", "spec/config/retention.ms", "soon", "Error spec.config.retention.ms: invalid value"),
        ("orders", "spec/config/ottla.durability", "fsync", "Error spec.config.ottla.durability: only Ottla"),
        (
            "orders",
            "spec/config/message.format.version",
            "'3.0'",
            "Error spec.config.message.format.version: Kafka 4",
        ),
        ("orders", "spec/config/remote.storage.enable", "true", "Error …no tiered storage"),
        ("orders", "spec/config/retention.ms", "'${RETENTION}'", "Unknown spec.config.retention.ms"),
        (
            "orders",
            "spec/topicName",
            "clicks",
            "Error spec.topicName: KafkaTopic 'clicks' declares the same topic",
        ),
        (
            "orders",
            "metadata/labels",
            "null",
            "Error metadata.labels.strimzi.io/cluster: the label is missing",
        ),
        ("orders", "metadata/labels", "{strimzi.io/cluster: mian}", "Error …only 'main'"),
        (
            "billing",
            "spec/authorization/acls/1/operations",
            "[read]",
            "Error spec.authorization.acls[1].operations",
        ),
        (
            "billing",
            "spec/authorization/acls/1/operation",
            "Read",
            "Error spec.authorization.acls[1].operation:",
        ),
        ("passwords", "stringData/billing", "null", "Error …has no key 'billing'"),
        ("main", "spec/kafka/authorization", "null", "Error spec.authorization: its Kafka stores no ACLs"),
        ("main", "spec/kafka/listeners/1/port", "9093", "Error spec.kafka.listeners[1].port"),
        ("voters", "spec/storage", "{type: ephemeral}", "Warning spec.storage.type"),
    ] {
        expect_findings(&base().set(name, path, value), &[expected]);
    }

    let kafka_3 = base().set("main", "spec/kafka/version", "3.9.0");
    expect_findings(
        &kafka_3.set("orders", "spec/config", "{message.format.version: '3.0', segment.bytes: 1000}"),
        &[],
    );
}

#[test]
fn removed_nodes_lose_their_volumes_with_delete_claim_or_ephemeral_storage() {
    let deleting = base().set("brokers", "spec/storage/volumes/1/deleteClaim", "true");
    let without_volume = |old: &Repository| old.without_item("brokers", "spec/storage/volumes", 1);
    expect(&base(), &deleting, &["ProtectionRemoved brokers"]);
    expect(&base(), &base().without("brokers"), &["PoolRemoved brokers"]);
    expect(&deleting, &deleting.without("brokers"), &["VolumesDeleted brokers"]);
    expect(&base(), &without_volume(&base()), &["DurabilityLowered brokers: volume 1"]);
    expect(&deleting, &without_volume(&deleting), &["VolumesDeleted brokers: volume 1"]);

    // The PVCs belong to the pool, so they outlive the Kafka.
    expect(&deleting, &deleting.without("main"), &["ClusterRemoved main"]);
    expect(
        &deleting,
        &deleting.without("main").without("brokers"),
        &["VolumesDeleted main", "VolumesDeleted brokers"],
    );

    let unchecked =
        deleting.set("main", "metadata/annotations", "{strimzi.io/skip-broker-scaledown-check: 'true'}");
    expect(&deleting, &deleting.set("brokers", "spec/replicas", "3"), &["NodesRemoved brokers"]);
    expect(&unchecked, &unchecked.set("brokers", "spec/replicas", "3"), &["VolumesDeleted brokers"]);

    let ephemeral = base().set("brokers", "spec/storage", "{type: ephemeral}");
    expect(&ephemeral, &ephemeral.without("main"), &["VolumesDeleted main: …ephemeral"]);
    expect(
        &ephemeral,
        &ephemeral.set("brokers", "spec/jvmOptions/-Xmx", "1g"),
        &["NoRule brokers", "DependsOnLiveState brokers: has ephemeral storage"],
    );
}

#[test]
fn only_a_pool_named_kafka_takes_over_the_brokers_of_a_kafka_without_pools() {
    let storage = "{type: persistent-claim, size: 5Gi, deleteClaim: true}";
    let old = base().only(&["main"]).set("main", "spec/kafka/replicas", "4").set(
        "main",
        "spec/kafka/storage",
        storage,
    );
    let pooled = base().only(&["main", "brokers"]).set("brokers", "spec/storage", storage);

    expect(&old, &old.set("main", "spec/kafka/storage/size", "1Gi"), &["TransitionRefused main"]);
    expect(&old, &pooled, &["VolumesDeleted main", "Created brokers"]);
    expect(&old, &pooled.set("brokers", "metadata/name", "kafka"), &["Changed main", "Created kafka"]);
}

#[test]
fn pruning_follows_the_tool_and_the_namespace() {
    let kept = base().set("orders", "metadata/annotations", "{kustomize.toolkit.fluxcd.io/prune: disabled}");
    let with_tool = |tool| {
        let options = Options { strimzi: Strimzi::Reviewed, tool: Some(tool), ..Options::default() };
        plan_with(&kept, &kept.without("orders"), options).changes[0].reason
    };
    assert_eq!([Tool::Flux, Tool::ArgoCd].map(with_tool), ["Kept", "TopicDeleted"]);
    expect(&kept, &base(), &["ProtectionRemoved orders", "Changed orders"]);

    let small = kept.only(&["shop", "main", "orders"]);
    expect(
        &small,
        &small.without("shop"),
        &["NamespaceDeleted shop", "VolumesDeleted main", "TopicDeleted orders"],
    );

    let forced =
        base().set("orders", "metadata/annotations", "{argocd.argoproj.io/sync-options: Force=true}");
    expect(&base(), &forced, &["TopicDeleted orders: Argo CD's Force=true", "Changed orders"]);
}

#[test]
fn a_live_resource_stays_unless_the_new_side_is_complete() {
    let live = base()
        .only(&["main", "orders"])
        .set("main", "metadata/uid", "a")
        .set("orders", "metadata/uid", "b")
        .set("orders", "metadata/finalizers", "[strimzi.io/topic-operator]")
        .set("orders", "status/topicName", "orders");
    expect(&live, &base().only(&["orders"]), &[]);

    let options = Options { strimzi: Strimzi::Reviewed, ..Pruning::All.into() };
    assert_plan(&plan_with(&live, &base().only(&["main"]), options), &["data-loss Strimzi topic orders"]);
}

#[test]
fn another_cluster_label_leaves_records_and_access_behind() {
    let other = base().only(&["main"]).set("main", "metadata/name", "other");
    let two = both(&base(), &other);
    let moved = |name| two.set(name, "metadata/labels", "{strimzi.io/cluster: other}");

    expect(&two, &moved("orders"), &["Moved orders: leaves the cluster 'main'"]);
    expect(&two, &moved("billing"), &["UserRevoked billing"]);
    expect(&two, &moved("brokers"), &["PoolRemoved brokers"]);
}

#[test]
fn lost_and_widened_access_gets_a_line() {
    expect(&base(), &base().without("billing"), &["UserRevoked billing"]);
    expect(
        &base(),
        &base().without_item("main", "spec/kafka/listeners", 0),
        &["ListenerRemoved main: listener apps"],
    );
    expect(
        &base(),
        &base().without_item("billing", "spec/authorization/acls", 0),
        &["PermissionLost billing: loses Read on topic orders"],
    );

    expect_edit(
        "billing",
        "spec/authorization/acls/0/resource/name",
        "'*'",
        &["PermissionWidened billing: gains Read on every topic", "Changed billing: keeps"],
    );
    expect_edit("billing", "spec/authentication/type", "tls", &["CredentialsChanged billing"]);
    expect_edit("passwords", "stringData/billing", "hunter4", &["CredentialsChanged billing: its password"]);
    expect_edit("main", "spec/kafka/listeners/0/authentication", "null", &["AuthenticationChanged main"]);
    expect_edit("main", "spec/kafka/listeners/0/type", "loadbalancer", &["NetworkAccessChanged main"]);
    expect_edit(
        "main",
        "spec/kafka/authorization/superUsers/1",
        "billing",
        &["AuthorizationChanged main: …added: billing", "AuthorizationChanged main: …removed: admin"],
    );
    expect_edit(
        "main",
        "spec/kafka/authorization",
        "null",
        &["AuthorizationDisabled billing", "AuthorizationChanged main: authorization is turned off"],
    );
}

#[test]
fn what_has_no_rule_is_unknown_and_its_values_are_not_printed() {
    expect_edit(
        "main",
        "spec/kafka/template/pod",
        "{a: hunter2, b: 1}",
        &["NoRule main: spec.kafka.template changes in 2"],
    );
    expect_edit(
        "main",
        "spec/kafka/config/plugin.token",
        "hunter2",
        &["NoRule main: …plugin.token is added"],
    );
    expect_edit("main", "spec/kafka/config/ssl.key.password", "hunter2", &["NoRule main"]);
    expect_edit(
        "main",
        "spec/kafka/version",
        "4.2.0",
        &["FeatureRaised main", "NoRule main: Kafka's version"],
    );
    expect_edit("main", "metadata/annotations", "{strimzi.io/kraft: migration}", &["NoRule main"]);
    expect_edit(
        "sink",
        "spec/config/password",
        "hunter3",
        &["NoRule sink: …no rules for Strimzi's KafkaConnector"],
    );
    expect(&base(), &base().without("sink"), &["NoRule sink: is removed"]);

    let labelled =
        base().set("orders", "metadata/labels/chart", "a").set("billing", "metadata/labels/chart", "a");
    expect(&base(), &labelled, &["Changed orders: labels change"]);
}

#[test]
fn only_a_change_that_cannot_be_compared_is_not_reviewed() {
    let variable = base().set("voters", "spec/storage/size", "'${DISK_SIZE}'");
    expect(&variable, &variable, &[]);
    expect(
        &variable,
        &variable.set("voters", "spec/storage/deleteClaim", "true"),
        &["ProtectionRemoved voters"],
    );
    expect(&base(), &variable, &["UnresolvedValue voters", "NotReviewed voters"]);

    let inherited = base().set("main", "spec/kafka/config/log.retention.hours", "'${HOURS}'");
    expect(
        &inherited,
        &inherited.set("orders", "spec/config", "null"),
        &["UnresolvedValue orders", "NotReviewed orders"],
    );

    let newer = base().set("orders", "apiVersion", "kafka.strimzi.io/v2");
    expect(&newer, &newer, &[]);
    expect(&newer, &newer.set("orders", "spec/partitions", "1"), &["NotReviewed orders"]);

    let twice = both(&base(), &base().only(&["orders"]));
    expect(
        &twice,
        &twice.set("orders", "spec/partitions", "1"),
        &["NotReviewed orders: is declared more than once"],
    );
}

/// Replaces each value of each resource with values of every shape.
#[test]
fn no_changed_field_is_silent() {
    fn pointers(value: &Value, pointer: &str, all: &mut Vec<String>) {
        all.push(pointer.to_owned());
        for (key, field) in value.as_object().into_iter().flatten() {
            pointers(field, &format!("{pointer}/{key}"), all);
        }
        for (index, item) in value.as_array().into_iter().flatten().enumerate() {
            pointers(item, &format!("{pointer}/{index}"), all);
        }
    }

    let old = base();
    for (index, object) in old.0.iter().enumerate().filter(|(_, object)| object["spec"].is_object()) {
        let mut all = Vec::new();
        pointers(&object["spec"], "/spec", &mut all);
        for pointer in all {
            for value in [json!("other"), json!(77), json!("${X}"), json!([77]), json!({"other": 77})] {
                let mut new = old.clone();
                *new.0[index].pointer_mut(&pointer).unwrap() = value.clone();
                for plan in [plan(&old, &new), plan(&new, &old)] {
                    assert!(!plan.changes.is_empty(), "{pointer} of {} set to {value}", object["metadata"]);
                }
            }
        }
    }
}

#[test]
fn many_topics_and_acls_each_get_their_line() {
    let mut old = base().only(&["main", "billing"]);
    let rule =
        |index| json!({"resource": {"type": "topic", "name": format!("t{index}")}, "operations": ["Read"]});
    old.0[1]["spec"]["authorization"]["acls"] = (0..1000).map(rule).collect();
    let topic = base().only(&["clicks"]).0.remove(0);
    old.0.extend((0..2000).map(|index| {
        let mut topic = topic.clone();
        topic["metadata"]["name"] = format!("t{index}").into();
        topic
    }));

    let mut new = old.set("main", "spec/kafka/config/log.retention.hours", "1");
    new.0[1]["spec"]["authorization"]["acls"] = (1000..2000).map(rule).collect();

    let plan = plan(&old, &new);
    let count = |class| plan.changes.iter().filter(|change| change.class == class).count();
    assert_eq!([Class::DataLoss, Class::Access].map(count), [2001, 1000]);
}
