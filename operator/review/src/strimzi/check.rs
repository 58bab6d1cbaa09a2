//! What Strimzi or Apache Kafka would refuse. Strimzi's CRDs are not at hand, so only the fields with rules are checked.

use std::collections::BTreeSet;

use api::FileError;
use controller::config::{topic_key, topic_keys, validate_topic_configs};
use plan::Reason;
use serde_json::Value;

use super::nodes::Nodes;
use super::resource::{
    CLUSTER_LABEL, CLUSTER_LABEL_PATH, KAFKA, POOL, Resource, TOPIC, USER, integer, is_unresolved,
    is_unresolved_text, items, text,
};
use super::side::{Cluster, Side, operator_path};
use super::users::{ACLS, AUTHENTICATION_TYPE, PASSWORD_SOURCE, Rules, has_certificate};
use crate::brokers::Configs;
use crate::check::configs::unknown;
use crate::check::{Finding, Severity};
use crate::input::{Manifests, Role, is_within};

/// The topic configs that Kafka 4 has removed.
const REMOVED_KEYS: [&str; 3] =
    ["message.downconversion.enable", "message.format.version", "message.timestamp.difference.max.ms"];

/// The topic configs for which Kafka 3 accepts smaller values than Kafka 4.
const TIGHTENED_KEYS: [&str; 3] = ["segment.bytes", "segment.index.bytes", "segment.ms"];

/// The fields that are checked. An unresolved value elsewhere hides nothing.
const CHECKED_FIELDS: [&str; 10] = [
    "spec.authentication.type",
    "spec.authorization",
    "spec.config",
    "spec.kafka.authorization.type",
    "spec.kafka.replicas",
    "spec.partitions",
    "spec.replicas",
    "spec.roles",
    "spec.storage",
    "spec.topicName",
];

/// The most configs of a topic that are checked. Kafka has far fewer.
const KEYS_MAX: usize = 1000;

/// Checks Strimzi's resources as if all were applied for the first time, beside those of `context`.
pub fn check(manifests: &Manifests, context: &Manifests) -> Vec<Finding> {
    let side = Side::new(
        context.strimzi.iter().chain(&manifests.strimzi),
        context.entries.iter().chain(&manifests.entries),
    );

    let mut all = Vec::new();
    let mut missing_clusters = BTreeSet::new();
    for resource in side.resources.values().copied().filter(|resource| resource.entry.role == Role::Reviewed)
    {
        let mut findings = Findings { resource, list: mistakes(&side, resource) };
        if !resource.has_rules() {
            let message = format!("Strimzi's {} is not checked", resource.kind());
            findings.push(Severity::Unknown, crate::Reason::NotReviewed.name(), "kind", message);
            all.extend(findings.list);
            continue;
        }

        for path in &resource.entry.unresolved {
            if CHECKED_FIELDS.iter().any(|field| is_within(path, field)) {
                let message =
                    "the value has a ${VARIABLE} or is encrypted, so it was not checked: substitute it first";
                findings.push(Severity::Unknown, crate::Reason::UnresolvedValue.name(), path, message);
            }
        }

        if let Some(message) = missing_cluster(&side, resource)
            && missing_clusters.insert(side.cluster_id(resource))
        {
            findings.push(
                Severity::Unknown,
                crate::Reason::ResourceMissing.name(),
                CLUSTER_LABEL_PATH,
                message,
            );
        }
        all.extend(findings.list);
    }
    all
}

/// The message for a resource whose `Kafka` may be in another repository.
pub(super) fn missing_cluster<'a>(side: &Side<'a>, resource: Resource<'a>) -> Option<String> {
    let (namespace, name) = side.cluster_id(resource)?;
    let is_missing = side.get((KAFKA, namespace, name)).is_none() && meant_cluster(side, resource).is_none();
    is_missing.then(|| {
        format!("Kafka '{namespace}/{name}' is not in the input, so nothing was checked against it: add it with --with")
    })
}

/// The `Kafka` beside a resource whose label names none of the input.
pub(super) fn meant_cluster<'a>(side: &Side<'a>, resource: Resource<'a>) -> Option<&'a str> {
    let (namespace, name) = side.cluster_id(resource)?;
    let (_, other) = side.any_cluster_in(namespace)?;
    let is_certain = !is_unresolved_text(name) && !is_unresolved_text(other);
    (is_certain && side.get((KAFKA, namespace, name)).is_none()).then_some(other)
}

/// The errors and warnings of one resource.
pub(super) fn mistakes<'a>(side: &Side<'a>, resource: Resource<'a>) -> Vec<Finding> {
    let mut findings = Findings { resource, list: Vec::new() };
    if let Some(earlier) = side.replaced.get(&resource.key()).and_then(|replaced| replaced.first()) {
        let FileError { file, .. } = earlier.entry.place.error_at("metadata.name", "");
        let message = format!(
            "{} '{}' is also declared in {file}: remove one, or review each Kubernetes cluster by itself",
            resource.kind(),
            resource.entry.id
        );
        findings.error(Reason::NameConflict, "metadata.name", message);
    }

    if !resource.has_rules() {
        return findings.list;
    }
    if let Some(unreadable) = resource.unreadable() {
        if unreadable.path == "apiVersion" || is_unresolved(resource.get(unreadable.path)) {
            let message = format!("the resource was not checked: {}", unreadable.message);
            findings.push(Severity::Unknown, crate::Reason::NotReviewed.name(), unreadable.path, message);
        } else {
            findings.error(Reason::InvalidSpec, unreadable.path, unreadable.message);
        }
        return findings.list;
    }

    let cluster = side.cluster_for(resource);
    check_label(side, &mut findings);
    match resource.kind() {
        KAFKA => check_cluster(cluster.expect("each readable Kafka is a cluster"), &mut findings),
        POOL => check_pool(&mut findings),
        TOPIC if resource.is_managed() => check_topic(side, cluster, &mut findings),
        USER => check_user(side, cluster, &mut findings),
        _ => {}
    }
    findings.list
}

fn check_label<'a>(side: &Side<'a>, findings: &mut Findings<'a>) {
    let resource = findings.resource;
    if resource.kind() == KAFKA || !resource.is_managed() {
        return;
    }

    if resource.cluster_label().is_none() {
        let message = format!(
            "the label is missing, so Strimzi ignores the resource: set {CLUSTER_LABEL} to the name of its Kafka"
        );
        findings.error(Reason::ClusterNotFound, CLUSTER_LABEL_PATH, message);
    } else if let Some(other) = meant_cluster(side, resource) {
        let message = format!(
            "the input has no Kafka of this name, only '{other}', so Strimzi ignores the resource: correct the label, or add that Kafka with --with"
        );
        findings.error(Reason::ClusterNotFound, CLUSTER_LABEL_PATH, message);
    } else if resource.kind() != POOL
        && side.cluster_for(resource).is_some_and(|cluster| !cluster.watches(resource))
    {
        let message = format!(
            "its Kafka has no {} for this namespace, so only a standalone operator would apply it",
            operator_path(resource.kind())
        );
        findings.warning(Reason::NotPossible, CLUSTER_LABEL_PATH, message);
    }
}

fn check_cluster(cluster: &Cluster<'_>, findings: &mut Findings<'_>) {
    const LISTENERS: &str = "spec.kafka.listeners";

    let listeners = items(cluster.kafka.get(LISTENERS));
    if listeners.is_empty() {
        findings.error(Reason::InvalidSpec, LISTENERS, "there is no listener: add one");
    }

    let mut seen = BTreeSet::new();
    for (index, listener) in listeners.iter().enumerate() {
        for field in ["name", "port"] {
            if !seen.insert((field, text(&listener[field]))) {
                let message = format!("another listener has this {field}: use another");
                findings.error(Reason::InvalidSpec, &format!("{LISTENERS}[{index}].{field}"), message);
            }
        }
        if integer(&listener["port"]).is_some_and(|port| port < 9092 || [9404, 9999].contains(&port)) {
            let message = "Strimzi reserves 9404, 9999 and the ports below 9092: use another";
            findings.error(Reason::InvalidSpec, &format!("{LISTENERS}[{index}].port"), message);
        }
        if listener["authentication"]["type"] == "tls" && listener["tls"] == false {
            let message = "client certificates need TLS: set tls: true, or use another authentication";
            findings.error(Reason::InvalidSpec, &format!("{LISTENERS}[{index}].tls"), message);
        }
    }

    // Other keys differ too much between Kafka's versions, and plug-ins add their own.
    for key in topic_keys().filter(|key| !TIGHTENED_KEYS.contains(&key.name)) {
        for (name, _) in key.synonyms.iter().filter(|(name, _)| !name.starts_with("ottla.")) {
            let Some(value) = cluster.configs.get(*name).filter(|value| !is_unresolved_text(value)) else {
                continue;
            };
            if let Some(Err(invalid)) = controller::config::broker_key(name).map(|key| key.parse(value)) {
                findings.error(
                    Reason::InvalidConfiguration,
                    &format!("spec.kafka.config.{name}"),
                    invalid.to_string(),
                );
            }
        }
    }

    for nodes in Nodes::in_kafka(cluster) {
        check_storage(nodes, findings);
    }
}

fn check_pool(findings: &mut Findings<'_>) {
    let pool = findings.resource;
    let roles = pool.get("spec.roles");
    let is_role = |role: &Value| role == "broker" || role == "controller";
    if !is_unresolved(roles) && (items(roles).is_empty() || !items(roles).iter().all(is_role)) {
        findings.error(Reason::InvalidSpec, "spec.roles", "expected a list of broker, controller or both");
    }

    if pool.get("spec.replicas").is_null() {
        findings.error(Reason::InvalidSpec, "spec.replicas", "the number of nodes is missing: add it");
    }
    findings.check_count("spec.replicas", 0);
    check_storage(Nodes::for_pool(pool), findings);
}

fn check_storage(nodes: Nodes<'_>, findings: &mut Findings<'_>) {
    let volumes = nodes.volumes();
    if volumes.is_empty() {
        findings.error(
            Reason::InvalidSpec,
            &format!("{}.storage", nodes.path),
            "there is no volume: add one",
        );
    }

    let mut ids = BTreeSet::new();
    for volume in volumes {
        let path = &volume.path;
        let size = &volume.spec["size"];
        if !ids.insert(text(&volume.spec["id"])) {
            findings.error(
                Reason::InvalidSpec,
                &format!("{path}.id"),
                "another volume has this id: use another",
            );
        }

        if volume.is_ephemeral() {
            let message = "with ephemeral storage, a node loses its data whenever its pod is deleted: use persistent-claim";
            findings.warning(Reason::RiskySettings, &format!("{path}.type"), message);
        } else if volume.spec["type"] != "persistent-claim" && !is_unresolved(&volume.spec["type"]) {
            let message = "the type is missing or unknown: use persistent-claim or ephemeral";
            findings.error(Reason::InvalidSpec, &format!("{path}.type"), message);
        } else if !is_unresolved(size) && api::thousandths(&text(size)).is_none() {
            findings.error(Reason::InvalidSpec, &format!("{path}.size"), "expected a size, such as 100Gi");
        }
    }
}

fn check_topic<'a>(side: &Side<'a>, cluster: Option<&Cluster<'_>>, findings: &mut Findings<'a>) {
    const NAME_BYTES_MAX: usize = 249;

    let topic = findings.resource;
    let name = topic.kafka_name();
    let name_path = if topic.get("spec.topicName").is_null() { "metadata.name" } else { "spec.topicName" };

    let is_legal = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
    if !is_unresolved_text(name)
        && (!is_legal || name.len() > NAME_BYTES_MAX || ["", ".", ".."].contains(&name))
    {
        let message =
            format!("Kafka refuses this name: use up to {NAME_BYTES_MAX} letters, digits, '.', '_' and '-'");
        findings.error(Reason::KafkaRefuses, name_path, message);
    }

    let owner = side.namesakes(topic).iter().find(|other| other.is_managed());
    if let Some(owner) = owner.filter(|owner| owner.key() != topic.key()) {
        let (reason, conflict) = if owner.kafka_name() == name {
            (
                Reason::TopicTaken,
                "the same topic: set strimzi.io/managed: \"false\" on one, and then remove it",
            )
        } else {
            (
                Reason::NameCollides,
                "a topic whose name differs only in '.' and '_', which Kafka refuses: rename one",
            )
        };
        findings.error(reason, name_path, format!("KafkaTopic '{}' declares {conflict}", owner.name()));
    }

    for (field, _) in topic.get("spec").as_object().into_iter().flatten().take(KEYS_MAX) {
        if !["config", "partitions", "replicas", "topicName"].contains(&field.as_str()) {
            let message = "unknown field: a KafkaTopic has topicName, partitions, replicas and config";
            findings.error(Reason::InvalidSpec, &format!("spec.{field}"), message);
        }
    }

    findings.check_count("spec.partitions", 1);
    findings.check_count("spec.replicas", 1);
    if let Some(replicas) = integer(topic.get("spec.replicas"))
        && let Some(brokers) =
            cluster.and_then(|cluster| cluster.broker_count).filter(|count| *count < replicas)
    {
        let message = format!(
            "{replicas} replicas need as many brokers, and the cluster has {brokers}: lower it, or add brokers"
        );
        findings.error(Reason::KafkaRefuses, "spec.replicas", message);
    }

    check_topic_configs(cluster, findings);
}

fn check_topic_configs(cluster: Option<&Cluster<'_>>, findings: &mut Findings<'_>) {
    const TIERING: &str = "remote.storage.enable";

    let runs_kafka_4 = cluster.and_then(Cluster::runs_kafka_4);
    let mut valid = Configs::new();
    let mut is_complete = true;
    for (name, value) in findings.resource.configs("spec.config").into_iter().take(KEYS_MAX) {
        let path = format!("spec.config.{name}");
        let key = topic_key(&name).filter(|_| !name.starts_with("ottla."));
        let (message, is_valid_before_4) = match key.map(|key| key.parse(&value)) {
            None if REMOVED_KEYS.contains(&name.as_str()) => {
                ("Kafka 4 has no such config: remove it".to_owned(), true)
            }
            None if name.starts_with("ottla.") => ("only Ottla has this config: remove it".to_owned(), false),
            None => (unknown("topic", &name, topic_keys()), false),
            Some(_) if is_unresolved_text(&value) => {
                is_complete = false;
                continue;
            }
            Some(Err(invalid)) => {
                let is_positive = value.trim().parse::<i32>().is_ok_and(|number| number > 0);
                (invalid.to_string(), is_positive && TIGHTENED_KEYS.contains(&name.as_str()))
            }
            Some(Ok(_)) => {
                valid.insert(name, value);
                continue;
            }
        };

        is_complete = false;
        match runs_kafka_4 {
            Some(false) if is_valid_before_4 => {}
            None if is_valid_before_4 => {
                findings.warning(
                    Reason::InvalidConfiguration,
                    &path,
                    format!("only Kafka 3 accepts this: {message}"),
                );
            }
            _ => findings.error(Reason::InvalidConfiguration, &path, message),
        }
    }

    let Some(cluster) = cluster else { return };
    if valid.remove(TIERING).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
        && cluster.kafka.get("spec.kafka.tieredStorage").is_null()
        && !cluster.configs.contains_key("remote.log.storage.system.enable")
    {
        let message =
            "its Kafka has no tiered storage: add spec.kafka.tieredStorage there, or remove this config";
        findings.error(Reason::KafkaRefuses, &format!("spec.config.{TIERING}"), message);
    }

    // The only other rule between keys is about the compaction lags.
    if is_complete
        && valid.keys().any(|name| name.ends_with(".compaction.lag.ms"))
        && let Err(message) = validate_topic_configs(&valid, &cluster.brokers.configs())
    {
        findings.error(Reason::KafkaRefuses, "spec.config", message);
    }
}

fn check_user<'a>(side: &Side<'a>, cluster: Option<&Cluster<'_>>, findings: &mut Findings<'a>) {
    const COMMON_NAME_BYTES_MAX: usize = 64;

    let user = findings.resource;
    let authentication = user.get(AUTHENTICATION_TYPE);
    let is_known =
        has_certificate(user) || authentication == "scram-sha-512" || is_unresolved(authentication);
    if !is_known && !user.get("spec.authentication").is_null() {
        let message = "the type is missing or unknown: use scram-sha-512, tls or tls-external";
        findings.error(Reason::InvalidSpec, AUTHENTICATION_TYPE, message);
    }
    if authentication == "tls"
        && user.name().len() > COMMON_NAME_BYTES_MAX
        && !is_unresolved_text(user.name())
    {
        let message =
            format!("a certificate's name has at most {COMMON_NAME_BYTES_MAX} characters: use a shorter one");
        findings.error(Reason::InvalidSpec, "metadata.name", message);
    }

    for violation in Rules::read(user).violations {
        findings.error(Reason::InvalidSpec, &violation.path, violation.message);
    }
    if user.get("apiVersion") == "kafka.strimzi.io/v1"
        && let Some(index) = items(user.get(ACLS)).iter().position(|rule| !rule["operation"].is_null())
    {
        let message = "the API v1 has no such field: list it in operations";
        findings.error(Reason::InvalidSpec, &format!("{ACLS}[{index}].operation"), message);
    }

    if let Some(cluster) = cluster.filter(|_| !user.get("spec.authorization").is_null()) {
        let authorization = cluster.kafka.get("spec.kafka.authorization");
        let stores_acls = authorization["type"] == "simple"
            || authorization["supportsAdminApi"] == true
            || authorization["delegateToKafkaAcls"] == true;
        if !stores_acls && !is_unresolved(&authorization["type"]) {
            let message = "its Kafka stores no ACLs, so Strimzi refuses the user: set spec.kafka.authorization.type: simple there, or remove this field";
            findings.error(Reason::AuthorizationDisabled, "spec.authorization", message);
        }
    }

    // A Secret that is not in the input, or has no data at all, may be filled by other means.
    let source = user.get(PASSWORD_SOURCE);
    if let (Some(name), Some(key)) = (source["name"].as_str(), source["key"].as_str())
        && let Some(secret) = side.others.get(&user.secret(name)).filter(|_| !is_unresolved_text(key))
    {
        let maps = ["data", "stringData"].map(|map| &secret.object[map]);
        if maps.iter().any(|map| map.is_object()) && maps.iter().all(|map| map[key].is_null()) {
            let message = format!("Secret '{name}' has no key '{key}': add it, or name another key");
            findings.error(Reason::SecretInvalid, PASSWORD_SOURCE, message);
        }
    }
}

/// The findings of one resource so far.
struct Findings<'a> {
    resource: Resource<'a>,
    list: Vec<Finding>,
}

impl Findings<'_> {
    fn check_count(&mut self, path: &str, min: i64) {
        let value = self.resource.get(path);
        if !value.is_null() && !is_unresolved(value) && integer(value).is_none_or(|count| count < min) {
            self.error(Reason::InvalidSpec, path, format!("expected an integer of at least {min}"));
        }
    }

    fn error(&mut self, reason: Reason, path: &str, message: impl Into<String>) {
        self.push(Severity::Error, reason.as_str(), path, message);
    }

    fn warning(&mut self, reason: Reason, path: &str, message: impl Into<String>) {
        self.push(Severity::Warning, reason.as_str(), path, message);
    }

    fn push(&mut self, severity: Severity, reason: &'static str, path: &str, message: impl Into<String>) {
        let entry = self.resource.entry;
        self.list.push(Finding {
            severity,
            reason,
            at_line: entry.place.error_at(path, message),
            id: entry.id.clone(),
        });
    }
}
