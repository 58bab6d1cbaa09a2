//! Strimzi's `Kafka`.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::checks::{Checks, Scope};
use crate::field::{Field, Source, merged, object};
use crate::inventory::Inventory;
use crate::selector::Context;
use crate::{client_certificates, config, defaults, listeners, metadata, pools, successor};

/// The `KafkaCluster` for a `Kafka` and its node pools.
pub(crate) fn convert<'a>(source: &'a Source, inventory: &'a Inventory<'a>, checks: &dyn Checks) -> Value {
    let spec = source.root().get("spec");
    let kafka = spec.get("kafka");
    // Every supported version of Strimzi has both features on.
    metadata::annotation(source, "strimzi.io/kraft").mark();
    metadata::annotation(source, "strimzi.io/node-pools").mark();

    let name = inventory.cluster_name(source.name());
    let context = Context { inventory, namespace: source.namespace(), own: None };
    let rack = rack(&kafka.get("rack"));
    let pools = pools::convert(source, inventory.pools_of(source), context, rack["topologyKey"].as_str());
    let mut listeners = listeners::convert(&kafka, &pools.node_ids, context);
    let for_clients = if let Some(succession) = inventory.succession {
        succession.keep_clients(source, &mut listeners)
    } else {
        note_identity(source, &listeners);
        client_certificates::note_cluster(source, inventory);
        Value::Null
    };
    crate::tiered_storage::note(&kafka.get("tieredStorage"), name);
    note_disruption_budget(&kafka.get("template").get("podDisruptionBudget"));

    let is_before_kafka_4 = match kafka.get("version").peek().as_str() {
        Some(version) => version.starts_with("2.") || version.starts_with("3."),
        None => spec.get("zookeeper").exists(),
    };
    let config = config::convert(&kafka.get("config"), Scope::Broker, checks);

    // Strimzi's NetworkPolicy opens a port for metrics only if they are configured.
    let has_metrics = kafka.get("metricsConfig").exists() || spec.get("kafkaExporter").exists();
    let topic_namespaces = entity_operator(source);
    let spec = object([
        ("listeners", listeners),
        ("pools", pools.pools.into()),
        ("deletionPolicy", pools.deletes_claims.then_some("Delete").into()),
        ("authorization", authorization(&kafka)),
        ("rack", rack),
        ("config", defaults::with_kafkas(config, pools.brokers, is_before_kafka_4)),
        // Strimzi does not wait with a restart for partitions that have no more replicas than min.insync.replicas.
        ("changes", (pools.brokers > 1).then(|| json!({"allowUnavailable": true})).into()),
        ("rebalance", rebalance(&spec.get("cruiseControl"))),
        ("networkPolicy", (!has_metrics).then(|| json!({"metricsPeers": []})).into()),
        ("topicNamespaces", topic_namespaces.clone()),
        // Strimzi's topic operator takes over any topic, and the imported resources adopt theirs.
        ("adoptionNamespaces", topic_namespaces),
        ("logLevel", log_level(&kafka.get("logging"))),
        ("serviceAccount", metadata::from_template(&kafka.get("template").get("serviceAccount"))),
        ("paused", paused(source, inventory)),
    ]);
    metadata::resource(source, "KafkaCluster", name, merged([spec, for_clients]))
}

fn paused(source: &Source, inventory: &Inventory<'_>) -> Value {
    let annotation = metadata::annotation(source, "strimzi.io/pause-reconciliation");

    // Pausing Strimzi is a step towards a successor.
    if annotation.flag() != Some(true) || inventory.succession.is_some() {
        return Value::Null;
    }
    annotation.needs_edit("a paused KafkaCluster creates no pods: remove spec.paused when it should start");
    true.into()
}

/// Notes the names and the CAs by which clients know the cluster.
fn note_identity(source: &Source, listeners: &Value) {
    let listeners = listeners.as_array().map_or(&[][..], Vec::as_slice);
    let uses_cluster_ca = listeners.iter().any(successor::uses_cluster_ca);
    let uses_clients_ca = listeners.iter().any(successor::uses_clients_ca);
    let name = source.name();
    let trust = if uses_cluster_ca { ", and must trust a new CA" } else { "" };
    source.root().get("metadata").get("name").changed(format!(
        "clients connect to {name}-bootstrap instead of {name}-kafka-bootstrap{trust}; pods and Secrets get the same \
         names as Strimzi's, so while those exist, use another namespace or cluster name; --successor keeps the clients' settings"
    ));

    let cas = [
        (
            "clusterCa",
            uses_cluster_ca,
            "give the TLS listeners a certificate of your CA in certificate.secretName",
        ),
        ("clientsCa", uses_clients_ca, "name a Secret with your CA in authentication.ca of the listeners"),
    ];

    for (name, is_used, advice) in cas {
        let ca = source.root().get("spec").get(name);
        if !is_used {
            ca.omit();
        } else if ca.peek()["generateCertificateAuthority"] == false {
            ca.needs_edit(format!(
                "the operator creates its own CA: {advice} (docs/operations/certificates.md#use-your-own-certificates)"
            ));
        } else {
            ca.dropped(
                "the operator's CAs have their own lifetimes; a KafkaUser has validityDays and renewalDays",
            );
        }
    }
}

fn note_disruption_budget(budget: &Field<'_>) {
    if *budget.peek() == json!({"maxUnavailable": 1}) {
        budget.omit();
    } else {
        budget.dropped("the operator's PodDisruptionBudgets allow one eviction; to use your own, set spec.podDisruptionBudget.enabled to false");
    }
}

/// Strimzi reassigns partitions by itself only with `autoRebalance`.
fn rebalance(cruise_control: &Field<'_>) -> Value {
    if cruise_control.peek()["autoRebalance"].as_array().is_some_and(|modes| !modes.is_empty()) {
        cruise_control.dropped(
            "Ottla has no Cruise Control: the operator reassigns partitions when brokers are added or removed, \
             and with spec.rebalance.mode: Always whenever their loads drift apart",
        );
        return Value::Null;
    }
    cruise_control
        .dropped("Ottla has no Cruise Control: to have partitions balanced, change spec.rebalance.mode");
    json!({"mode": "Off"})
}

/// The other namespace whose topics belong to the cluster, as a list.
fn entity_operator(source: &Source) -> Value {
    let operator = source.root().get("spec").get("entityOperator");
    operator.omit();
    let other_namespace =
        |field: &Field<'_>| field.text().filter(|it| *it != source.namespace()).map(str::to_owned);
    let users = operator.get("userOperator");

    if let Some(namespace) = other_namespace(&users.get("watchedNamespace")) {
        let message = format!(
            "the users of another namespace are limited to name prefixes: unless the cluster is in {namespace}, add \
             that namespace to spec.userNamespaces"
        );
        match source.namespace() {
            "" => users.get("watchedNamespace").changed(message),
            _ => users.get("watchedNamespace").needs_edit(message),
        }
    }

    users.get("secretPrefix").dropped("a user's Secret has the name of its KafkaUser, without a prefix");
    other_namespace(&operator.get("topicOperator").get("watchedNamespace")).into_iter().collect()
}

fn authorization(kafka: &Field<'_>) -> Value {
    let field = kafka.get("authorization");
    let allows_everyone = kafka.get("config").get("allow.everyone.if.no.acl.found");
    if field.exists() && allows_everyone.flag() == Some(true) {
        allows_everyone.needs_edit(
            "a KafkaCluster denies access to a resource without ACLs, and does not accept this key: give every client \
             ACLs; spec.authorization.enforce: false allows all requests meanwhile, and logs the denials",
        );
    } else {
        allows_everyone.omit();
    }

    if !field.exists() {
        return Value::Null;
    }

    if field.get("type").text() != Some("simple") {
        field.needs_edit(
            "only the type simple exists, and the result has it, so every request without an ACL is denied: write \
             the rules as ACLs of KafkaUsers",
        );
    }

    let mut super_users = Vec::new();
    let mut seen = BTreeSet::new();
    for user in field.get("superUsers").items() {
        let name = user.peek().as_str().unwrap_or_default();
        if name.starts_with("User:") {
            user.dropped("Strimzi adds the prefix User: itself, so this entry made no client a super user");
        } else if name.to_ascii_lowercase().starts_with("group:") {
            user.needs_edit(
                "a group cannot be a super user, so the entry is left out: give the group ACLs with a KafkaUser that \
                 has principalType: Group",
            );
        } else if seen.insert(user.take().to_string()) {
            super_users.push(user.take());
        }
    }

    object([
        ("type", "simple".into()),
        // Under Strimzi, a `KafkaUser` can be a super user. It may be converted in another run.
        ("allowSuperUserResources", (!super_users.is_empty()).then_some(true).into()),
        ("superUsers", super_users.into()),
    ])
}

fn rack(field: &Field<'_>) -> Value {
    if field.get("type").text().is_some_and(|kind| kind != "topology-label") {
        field.needs_edit("a rack comes only from a label of the Kubernetes node: set spec.rack.topologyKey");
        return Value::Null;
    }
    field.copy(&["topologyKey"])
}

/// The level of the root logger, in the form of Log4j 2 or of Log4j 1.
fn log_level(logging: &Field<'_>) -> Value {
    if logging.get("type").text() != Some("inline") {
        logging.dropped("Ottla reads no Log4j configuration: set spec.logLevel");
        return Value::Null;
    }

    let mut result = Value::Null;
    for (logger, field) in logging.get("loggers").entries() {
        let level = field.peek().as_str().unwrap_or_default().trim().to_ascii_uppercase();
        let is_root = matches!(logger, "rootLogger.level" | "kafka.root.logger.level");
        if is_root && ["ERROR", "WARN", "INFO", "DEBUG", "TRACE"].contains(&level.as_str()) {
            field.mark();
            result = level.into();
        } else {
            field.dropped("Ottla has other loggers and levels: see docs/reference/logging.md");
        }
    }
    result
}
