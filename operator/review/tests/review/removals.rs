//! Resources that leave the manifests, or are renamed.

use crate::repository::{self, Repository};

const ANNOTATIONS: &str = "metadata/annotations";

/// The shop, whose topic `orders` is deleted with its resource.
fn shop() -> Repository {
    repository::shop().deleting("orders")
}

#[test]
fn by_default_a_topic_is_kept_and_a_renamed_resource_takes_it_back() {
    let old = repository::shop();
    old.expect(&old.without("orders"), &["safe topic orders …is kept"]);
    old.expect(&shop(), &["disruptive …a later removal"]);

    let renamed = old.set("orders", "metadata/name", "new").set("new", "spec/topicName", "orders");
    old.expect(&renamed, &["safe …is kept"]);
    old.expect(
        &renamed.set("new", "spec/config", "null"),
        &["refused …could delete its records", "unknown …retention.ms", "safe"],
    );
}

#[test]
fn the_old_manifest_decides_whether_a_topic_is_kept() {
    let old = shop();
    old.expect(&old.without("orders"), &["data-loss topic orders …Retain first"]);

    for (keeping, cause) in [
        (old.set("orders", "spec/deletionPolicy", "Retain"), "safe …Retain"),
        (old.set("orders", ANNOTATIONS, "{kustomize.toolkit.fluxcd.io/prune: disabled}"), "safe …Flux"),
        (
            old.set("orders", ANNOTATIONS, "{argocd.argoproj.io/sync-options: 'A=b, Prune=false'}"),
            "safe …Argo CD",
        ),
        (old.set("main", "spec/topicPolicies", "[{name: all, allowDeletion: false}]"), "safe …policy 'all'"),
        (
            old.set("orders", "spec", "{cluster: main, topicName: _schemas, deletionPolicy: Delete}"),
            "safe …holds the state",
        ),
    ] {
        keeping.expect(&keeping.without("orders"), &[cause]);
    }
}

#[test]
fn a_protection_that_goes_in_the_same_commit_does_not_count() {
    let old = shop().set("main", "spec/topicPolicies", "[{name: all, allowDeletion: false}]");
    old.expect(
        &shop().without("orders"),
        &["data-loss topic orders", "disruptive …topicPolicies[all] is removed"],
    );
}

#[test]
fn a_faulty_resource_is_not_a_removed_one() {
    let faulty = shop().set("orders", "spec/partitions", "many");
    shop().expect(&faulty, &["refused …expected an integer"]);
    faulty.expect(&shop(), &["unknown …cannot be read", "unknown …could not be compared"]);
    faulty.expect(&faulty.set("payments", "spec/config/retention.ms", "-1"), &["safe"]);
}

#[test]
fn a_rename_keeps_the_topic_only_under_its_name() {
    let old = shop();
    let prefixed = old.set("orders", "metadata/name", "new");
    old.expect(&prefixed, &["data-loss topic orders", "safe topic new"]);

    let same_topic = prefixed.set("new", "spec/topicName", "orders");
    old.expect(&same_topic, &["safe …'new' declares it"]);

    let adopting = same_topic.set("new", "spec/adopt", "true");
    old.expect(&adopting, &["safe …adopt", "safe …'new' declares it"]);
    old.expect(&adopting.set("new", "spec/config", "null"), &["data-loss …30 d -> 7 d", "safe", "safe"]);
    old.expect(
        &adopting.set("new", ANNOTATIONS, "{argocd.argoproj.io/sync-wave: '1'}"),
        &["data-loss …wave", "safe", "safe"],
    );
}

#[test]
fn topics_share_the_fate_of_their_clusters_volumes() {
    let old = shop().only(&["shop", "main", "orders"]);
    let emptied = old.only(&["shop"]);
    old.expect(&emptied, &["disruptive cluster …PVCs are kept", "safe topic …is kept"]);
    old.expect(&old.without("main"), &["refused topic …removes KafkaCluster", "disruptive cluster"]);
    old.set("main", "spec/deletionPolicy", "Delete")
        .expect(&emptied, &["data-loss cluster", "data-loss topic"]);
    old.set("orders", ANNOTATIONS, "{argocd.argoproj.io/sync-wave: '1'}")
        .expect(&emptied, &["data-loss topic", "disruptive"]);

    for without_namespace in [Repository::default(), old.without("shop")] {
        old.expect(
            &without_namespace,
            &["data-loss cluster …its namespace", "data-loss topic", "data-loss namespace"],
        );
    }
}

#[test]
fn a_forced_update_is_a_removal() {
    let argo =
        shop().set("orders", ANNOTATIONS, "{argocd.argoproj.io/sync-options: 'Force=true,Replace=true'}");
    shop().expect(&argo, &["data-loss …Force=true", "safe"]);

    let flux = shop().set("orders", ANNOTATIONS, "{kustomize.toolkit.fluxcd.io/force: enabled}");
    flux.expect(&flux.set("orders", "spec/topicName", "other"), &["refused", "data-loss topic orders …Flux"]);
}

#[test]
fn the_other_kinds() {
    let old = shop();
    old.expect(&old.without("billing"), &["access user CN=billing"]);
    old.expect(&old.without("queue"), &["safe group queue"]);
    old.expect(&old.without("copy"), &["disruptive link shop/copy"]);
    old.expect(&old.without("sink"), &["disruptive connector sink"]);
    old.expect(&old.without("workers"), &["refused connector sink", "disruptive connect shop/workers"]);
    old.expect(&old.without("orders-value"), &["safe subject"]);
    old.set("orders-value", "spec/deletionPolicy", "Delete")
        .expect(&old.without("orders-value"), &["data-loss subject"]);
}

#[test]
fn guards_hooks_and_the_secrets_of_a_cluster() {
    shop()
        .set("shop", ANNOTATIONS, "{argocd.argoproj.io/sync-options: Prune=false}")
        .expect(&shop(), &["disruptive namespace"]);
    shop().expect(
        &shop().set("orders", ANNOTATIONS, "{helm.sh/hook: pre-upgrade}"),
        &["data-loss …hook", "safe"],
    );

    let old =
        shop().only(&["main", "database"]).set("main", "spec/listeners/0/certificate/secretName", "database");
    old.expect(&old.without("database"), &["access cluster …Secret 'database' is removed"]);
}
