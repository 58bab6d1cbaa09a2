//! Effects that no single field shows: on durability, backups, protections, permissions and former copies.

use ottla_review::{Manifests, Options, Role, Tool, compare};

use crate::repository::{Repository, assert_plan, shop};

fn with_backup() -> Repository {
    let storage = "{url: 's3://bucket/main', credentials: {secretName: s3}, backup: true}";
    shop().set("main", "spec/remoteStorage", storage)
}

#[test]
fn one_in_sync_replica_is_a_loss_however_it_comes_about() {
    const MIN_ISR: &str = "spec/config/min.insync.replicas";
    let old = shop().set("orders", "spec/replicas", "3");

    let one = "data-loss topic orders …min.insync.replicas 2 (default) -> 1: a record can be acknowledged";
    old.expect(&old.set("orders", MIN_ISR, "1"), &[one]);
    old.expect(
        &old.set("main", MIN_ISR, "1"),
        &["data-loss cluster …every topic without", "data-loss topic orders", "data-loss topic payments"],
    );
    old.expect(
        &old.set("orders", "spec/replicas", "1"),
        &["data-loss …with one replica", "disruptive …replicas 3 -> 1", "disruptive"],
    );

    let three = old.set("orders", MIN_ISR, "3");
    three.expect(&old.set("orders", MIN_ISR, "2"), &["safe"]);
}

#[test]
fn fewer_flushes_are_a_loss() {
    let flushed = shop().set("orders", "spec/config/flush.messages", "1");
    flushed.expect(&shop(), &["data-loss …flush.messages 1 -> …lose power"]);
    shop().expect(&flushed, &["safe"]);
}

#[test]
fn a_rarer_backup_is_reduced() {
    const INTERVAL: &str = "spec/config/ottla.remote.upload.interval.ms";
    let old = with_backup();

    old.expect(&old.set("orders", INTERVAL, "3600000"), &["data-loss topic orders …5 min (default) -> 1 h"]);
    old.expect(&old.set("orders", INTERVAL, "60000"), &["safe"]);
    old.expect(
        &old.set("main", INTERVAL, "3600000"),
        &["data-loss cluster …a restore lacks more", "data-loss topic orders", "data-loss topic payments"],
    );
    shop().expect(&shop().set("orders", INTERVAL, "3600000"), &["safe"]);
}

#[test]
fn a_policy_that_reaches_fewer_topics_loses_its_protection() {
    let policy = |fields: &str| {
        shop().set("main", "spec/topicPolicies", &format!("[{{name: keep, allowDeletion: false, {fields}}}]"))
    };
    let old = policy("prefixes: [ord]");

    let deletable =
        "disruptive …no longer applies to all topics that start with ord; these can be deleted: orders";
    old.expect(&policy("prefixes: [odr]"), &[deletable]);
    old.expect(&policy("prefixes: [orders]"), &["disruptive …start with ord"]);
    old.expect(&policy("prefixes: [ord], exceptPattern: '.*'"), &["disruptive …exception…deleted: orders"]);
    policy("").expect(&old, &["disruptive …other topics than those that start with ord…payments"]);

    old.expect(&policy("prefixes: [o, pay]"), &["safe"]);
    old.expect(&policy(""), &["safe"]);
}

#[test]
fn a_policy_that_allows_a_shorter_retention_loses_its_protection() {
    let policy = |min: u32| {
        let policies = format!("[{{name: long, config: [{{name: retention.ms, min: {min}}}]}}]");
        shop().set("main", "spec/topicPolicies", &policies)
    };
    policy(2000).expect(&policy(1000), &["disruptive …allows values that it has refused"]);
    policy(1000).expect(&policy(2000), &["safe"]);
}

#[test]
fn a_wider_acl_is_a_change_of_access() {
    let with_acl = |acl: &str| shop().set("billing", "spec/authorization/acls", &format!("[{acl}]"));
    let read = |resource: &str| format!("{{resource: {{type: topic, {resource}}}, operations: [Read]}}");
    let old = with_acl(&read("name: orders"));

    let prefix = with_acl(&read("name: o, patternType: prefix"));
    old.expect(&prefix, &["access …gains Read on topics that start with o", "safe …through another ACL"]);
    old.expect(
        &with_acl("{resource: {type: topic, name: orders}, operations: [Read, Delete]}"),
        &["access …gains Delete on topic orders"],
    );
    with_acl("{resource: {type: topic, name: orders}, operations: [Read], host: 10.0.0.1}")
        .expect(&old, &["access …gains Read on topic orders", "safe …through another ACL"]);

    old.expect(&with_acl(&[read("name: orders"), read("name: payments")].join(", ")), &["safe …gains Read"]);
    prefix.expect(&old, &["access …loses Read on topics that start with o", "safe …gains"]);
}

#[test]
fn a_wider_grant_is_a_change_of_access() {
    let old = shop();
    old.expect(&old.set("main", "spec/userNamespaces/0/prefixes", "[store., shared., orders]"), &["access"]);

    let two = "[{namespace: store, prefixes: [store., shared.]}, {namespace: other, prefixes: [o]}]";
    old.expect(&old.set("main", "spec/userNamespaces", two), &["access …userNamespaces[other] is added"]);
}

#[test]
fn a_lower_limit_is_disruptive_and_a_key_without_a_rule_is_not_safe() {
    let old = shop();
    old.expect(&old.set("orders", "spec/config/max.message.bytes", "1024"), &["disruptive …are refused"]);
    old.expect(&old.set("orders", "spec/config/max.message.bytes", "9000000"), &["safe"]);
    old.expect(&old.set("billing", "spec/quotas", "{producerByteRate: 1}"), &["disruptive …throttled"]);

    let plan = old.plan(&old.set("main", "spec/config/producer.id.expiration.ms", "1"));
    assert!(plan.changes.iter().any(|change| change.reason == "NoRule"), "{plan:?}");
}

#[test]
fn a_promotion_applies_the_retention_that_a_copy_has_declared_all_along() {
    let fleet = |state: &str, config: &str| {
        let cluster = "{pools: [{name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 1Gi}}], \
                       listeners: [{name: plain, port: 9092, type: internal}]}";
        let link = "mode: OffsetPreserving, source: {cluster: main}, target: {cluster: standby}";
        Repository::default()
            .with("KafkaCluster", "main", cluster)
            .with("KafkaCluster", "standby", cluster)
            .with("KafkaTopic", "ledger", "{cluster: main, config: {retention.ms: -1}}")
            .with("KafkaTopic", "copy", &format!("{{cluster: standby, topicName: ledger, config: {config}}}"))
            .with("KafkaMirrorLink", "dr", &format!("{{{link}, state: {state}}}"))
    };
    let short = "{retention.ms: 3600000}";
    let promotion = ["irreversible", "disruptive …workers restart"];

    let loss = "data-loss topic ledger (shop/standby) retention.ms unlimited -> 1 h…once link 'dr' no longer";
    fleet("Mirroring", short).expect(&fleet("Promoted", short), &[&[loss][..], &promotion].concat());
    fleet("Mirroring", "{}").expect(&fleet("Promoted", "{}"), &promotion);

    let unknown = "unknown topic ledger (shop/standby) retention.ms of the spec replaces the source's value";
    fleet("Mirroring", short)
        .without("ledger")
        .expect(&fleet("Promoted", short).without("ledger"), &[&promotion[..], &[unknown]].concat());

    let is_a_loss = |change: &ottla_review::Change| change.backup.is_some();
    assert!(!fleet("Mirroring", short).plan(&fleet("Paused", short)).changes.iter().any(is_a_loss));
}

#[test]
fn only_the_key_that_a_user_names_is_its_password() {
    let fleet = |secret: &str| {
        let source = "{valueFrom: {secretKeyRef: {name: passwords, key: shop}}}";
        let user = format!("{{cluster: main, authentication: {{type: scram-sha-512, password: {source}}}}}");
        let secret = format!("{{apiVersion: v1, kind: Secret, metadata: {{name: passwords}}, {secret}}}");
        Repository([shop().with("KafkaUser", "app", &user).0, Repository::parse(&secret).0].concat())
    };
    let old = fleet("stringData: {shop: first}");

    old.expect(&fleet("stringData: {shop: first, billing: second}"), &[]);
    old.expect(&fleet("data: {shop: Zmlyc3Q=}"), &[]);
    old.expect(&fleet("stringData: {shop: second}"), &["access user app …its password"]);
    fleet("data: {shop: 'ENC[a]'}").expect(&fleet("data: {shop: 'ENC[b]'}"), &["access user app"]);
}

#[test]
fn changed_labels_are_one_line() {
    let labels = "{chart: shop-2, version: '2'}";
    let new =
        ["main", "orders", "billing"].iter().fold(shop(), |it, name| it.set(name, "metadata/labels", labels));
    shop().expect(&new, &["safe …labels change, here and in 2 other resource(s): chart, version"]);
}

#[test]
fn each_tool_honours_only_its_own_annotation() {
    let flux = "{kustomize.toolkit.fluxcd.io/prune: disabled}";
    let argo_cd = "{argocd.argoproj.io/sync-options: Prune=false}";
    let helm = "{helm.sh/resource-policy: keep}";

    for (annotation, owner) in [(flux, Tool::Flux), (argo_cd, Tool::ArgoCd), (helm, Tool::Helm)] {
        let old =
            shop().deleting("orders").set("orders", "metadata/annotations", annotation).read(Role::Reviewed);
        let new = shop().without("orders").read(Role::Reviewed);

        for tool in [None, Some(Tool::Flux), Some(Tool::ArgoCd), Some(Tool::Helm)] {
            let plan = compare(&old, &new, &Manifests::default(), Options { tool, ..Options::default() });
            assert_plan(&plan, &[if tool.is_none_or(|tool| tool == owner) { "safe" } else { "data-loss" }]);
        }
    }
}

#[test]
fn every_config_of_a_topic_has_a_rule() {
    let mut compared_count = 0;
    for key in controller::config::topic_keys().filter(|key| !key.internal) {
        let Some(default) = key.default_text() else { continue };
        let new = shop().set("payments", &format!("spec/config/{}", key.name), &format!("'{default}'"));

        let changes = shop().plan(&new).changes;
        assert!(changes.iter().all(|change| change.reason != "NoRule"), "{changes:?}");
        compared_count += 1;
    }
    assert!(compared_count > 25, "{compared_count}");
}

#[test]
fn a_pruned_crd_of_strimzi_is_a_loss_unless_strimzi_is_skipped() {
    let crd = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, \
               metadata: {name: kafkatopics.kafka.strimzi.io}}";
    let old = Repository([shop().0, Repository::parse(crd).0].concat()).read(Role::Reviewed);
    let plan = |strimzi| {
        compare(
            &old,
            &shop().read(Role::Reviewed),
            &Manifests::default(),
            Options { strimzi, ..Options::default() },
        )
    };

    assert_plan(&plan(ottla_review::Strimzi::Reviewed), &["data-loss crd kafkatopics.kafka.strimzi.io"]);
    let skipped = plan(ottla_review::Strimzi::Skipped);
    assert!(skipped.changes.is_empty() && skipped.notes.concat().contains("--strimzi"), "{skipped:?}");
}

#[test]
fn a_deleted_application_honours_other_annotations_than_a_prune() {
    for (annotation, class) in [
        ("{argocd.argoproj.io/sync-options: Prune=false}", "data-loss"),
        ("{argocd.argoproj.io/sync-options: Delete=false}", "safe"),
        ("{helm.sh/resource-policy: keep}", "safe"),
    ] {
        let old =
            shop().deleting("orders").set("orders", "metadata/annotations", annotation).read(Role::Reviewed);
        let new = shop().without("orders").read(Role::Reviewed);
        let options = Options { tool: Some(Tool::ArgoCdCascade), ..Options::default() };
        assert_plan(&compare(&old, &new, &Manifests::default(), options), &[class]);
    }
}

#[test]
fn the_bucket_transport_is_disruptive_however_a_topic_gets_it() {
    const TRANSPORT: &str = "spec/config/ottla.transport";
    let racks = with_backup().set("main", "spec/rack", "{topologyKey: zone}");
    let old = racks.set("main", "spec/bucketTransport", "{}");
    racks.expect(&old, &["disruptive …bucket transport changed", "disruptive …bucket transport changed"]);

    let switched = old.set("orders", TRANSPORT, "bucket");
    old.expect(&switched, &["disruptive topic orders …direct (default) -> bucket: acknowledgements wait"]);
    switched.expect(&old, &["safe"]);

    let direct = old.set("main", TRANSPORT, "direct");
    direct.expect(
        &old.set("main", TRANSPORT, "bucket"),
        &["disruptive cluster …every topic without", "disruptive topic orders", "disruptive topic payments"],
    );
}

#[test]
fn the_zones_of_clients_and_leaders_restart_nothing() {
    let old = shop().set("main", "spec/rack", "{topologyKey: zone}");
    old.expect(&old.set("main", "spec/rack/clientZones", "{}"), &["safe …rack.clientZones is added"]);
    old.expect(&old.set("orders", "spec/config/ottla.leader.zone", "a"), &["safe …the leaders move"]);
}
