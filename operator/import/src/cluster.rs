//! Strimzi's `Kafka`.

use serde_json::Value;

use crate::config::{self, ConfigCheck, Scope};
use crate::field::{Field, Source, object};
use crate::{listeners, metadata, pools};

/// The `KafkaCluster` for a `Kafka` and its node pools.
pub(crate) fn convert(source: &Source, node_pools: &[&Source], check: ConfigCheck<'_>) -> Value {
    let kafka = source.root().get("spec").get("kafka");
    source.root().get("metadata").get("name").changed(
        "the pods and PVCs get the same names as Strimzi's: while those exist, use another namespace or cluster name",
    );
    // Every supported version of Strimzi has both features on.
    metadata::annotation(source, "strimzi.io/kraft").mark();
    metadata::annotation(source, "strimzi.io/node-pools").mark();
    let is_paused = metadata::annotation(source, "strimzi.io/pause-reconciliation").flag();
    let pools = pools::convert(source, node_pools);
    let spec = object([
        ("listeners", listeners::convert(&kafka, &pools.node_ids)),
        ("pools", pools.pools.into()),
        ("deletionPolicy", pools.deletes_claims.then_some("Delete").into()),
        ("authorization", authorization(&kafka.get("authorization"))),
        ("rack", rack(&kafka.get("rack"))),
        ("config", config::convert(&kafka.get("config"), Scope::Broker, check)),
        ("logLevel", log_level(&kafka.get("logging"))),
        ("serviceAccount", metadata::of_template(&kafka.get("template").get("serviceAccount"))),
        ("paused", is_paused.filter(|paused| *paused).into()),
    ]);
    metadata::resource(source, "KafkaCluster", source.name(), spec)
}

fn authorization(field: &Field<'_>) -> Value {
    if !field.exists() {
        return Value::Null;
    }
    if field.get("type").text() != Some("simple") {
        field.needs_edit(
            "only the type simple exists, and the result has it, so every request without an ACL is denied: write \
             the rules as ACLs of KafkaUsers",
        );
    }
    let super_users = field.get("superUsers").take();
    // Under Strimzi, a `KafkaUser` can be a super user. It may be converted in another run.
    let has_super_users = super_users.as_array().is_some_and(|users| !users.is_empty());
    object([
        ("type", "simple".into()),
        ("superUsers", super_users),
        ("allowSuperUserResources", has_super_users.then_some(true).into()),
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
