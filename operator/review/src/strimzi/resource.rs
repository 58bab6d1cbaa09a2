//! One object of `kafka.strimzi.io`, as Strimzi reads it. The object may have any shape.

use serde_json::Value;

use crate::brokers::Configs;
use crate::input::{Entry, Id, Kind};

pub(super) const KAFKA: &str = "Kafka";
pub(super) const POOL: &str = "KafkaNodePool";
pub(super) const TOPIC: &str = "KafkaTopic";
pub(super) const USER: &str = "KafkaUser";

/// The label with which a pool, topic or user names its `Kafka`.
pub(super) const CLUSTER_LABEL: &str = "strimzi.io/cluster";
pub(super) const CLUSTER_LABEL_PATH: &str = "metadata.labels.strimzi.io/cluster";
pub(super) const MANAGED: &str = "strimzi.io/managed";
pub(super) const PAUSED: &str = "strimzi.io/pause-reconciliation";

/// Strimzi's kinds, each with its word in a line of a plan.
const KINDS: [(&str, &str); 10] = [
    (KAFKA, "cluster"),
    (POOL, "pool"),
    (TOPIC, "topic"),
    (USER, "user"),
    ("KafkaBridge", "bridge"),
    ("KafkaConnect", "connect"),
    ("KafkaConnector", "connector"),
    ("KafkaMirrorMaker", "MirrorMaker"),
    ("KafkaMirrorMaker2", "MirrorMaker 2"),
    ("KafkaRebalance", "rebalance"),
];

/// The fields without whose shape nothing can be said about a resource.
const SHAPES: [(&str, &str, Shape); 10] = [
    (KAFKA, "spec.kafka", Shape::Mapping),
    (KAFKA, "spec.kafka.config", Shape::Mapping),
    (KAFKA, "spec.kafka.listeners", Shape::List),
    (KAFKA, "spec.kafka.authorization", Shape::Mapping),
    (POOL, "spec.storage", Shape::Mapping),
    (POOL, "spec.storage.volumes", Shape::List),
    (TOPIC, "spec.config", Shape::Mapping),
    (USER, "spec.authentication", Shape::Mapping),
    (USER, "spec.authorization", Shape::Mapping),
    (USER, "spec.authorization.acls", Shape::List),
];

/// An entry of Strimzi's API group.
#[derive(Clone, Copy)]
pub(super) struct Resource<'a> {
    pub(super) entry: &'a Entry,
}

/// What identifies a resource: its kind, namespace and name. An [`Id`] has only Ottla's kinds.
pub(super) type Key<'a> = (&'a str, &'a str, &'a str);

#[derive(Clone, Copy)]
enum Shape {
    Mapping,
    List,
}

/// Why a resource cannot be read.
pub(super) struct Unreadable {
    pub(super) path: &'static str,
    pub(super) message: &'static str,
}

impl<'a> Resource<'a> {
    pub(super) fn key(self) -> Key<'a> {
        (self.kind(), self.namespace(), self.name())
    }

    pub(super) fn kind(self) -> &'a str {
        self.entry.object["kind"].as_str().unwrap_or_default()
    }

    pub(super) fn namespace(self) -> &'a str {
        &self.entry.id.namespace
    }

    pub(super) fn name(self) -> &'a str {
        &self.entry.id.name
    }

    /// The kind's name, and its word in a line of a plan.
    pub(super) fn kind_names(self) -> (&'static str, &'static str) {
        KINDS.into_iter().find(|(kind, _)| *kind == self.kind()).unwrap_or(("Unknown", "resource"))
    }

    /// Whether there are rules for the kind.
    pub(super) fn has_rules(self) -> bool {
        [KAFKA, POOL, TOPIC, USER].contains(&self.kind())
    }

    /// The value at a path such as `spec.kafka.config`; null if there is none.
    pub(super) fn get(self, path: &str) -> &'a Value {
        path.split('.').fold(&self.entry.object, |value, field| &value[field])
    }

    pub(super) fn cluster_label(self) -> Option<&'a str> {
        self.get("metadata.labels")[CLUSTER_LABEL].as_str().filter(|name| !name.is_empty())
    }

    /// Whether an annotation that Strimzi reads as a boolean is true.
    pub(super) fn has_flag(self, annotation: &str) -> bool {
        self.entry.annotation(annotation).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Whether the Topic Operator acts on this `KafkaTopic`. Only the exact text `false` stops it.
    pub(super) fn is_managed(self) -> bool {
        self.entry.annotation(MANAGED) != Some("false")
    }

    /// The name of the topic in Kafka; for the other kinds that of the resource.
    pub(super) fn kafka_name(self) -> &'a str {
        let topic_name = self.get("spec.topicName").as_str().filter(|_| self.kind() == TOPIC);
        topic_name.unwrap_or(self.name())
    }

    /// The configs at `path`, as Strimzi passes them to Kafka.
    pub(super) fn configs(self, path: &str) -> Configs {
        let configs = self.get(path).as_object().into_iter().flatten();
        configs.map(|(key, value)| (key.clone(), config_text(value))).collect()
    }

    /// The id of a Secret beside the resource.
    pub(super) fn secret(self, name: &str) -> Id {
        self.entry.neighbour(Kind::Secret, name)
    }

    /// Why the rules of the kind cannot be applied to this object.
    pub(super) fn unreadable(self) -> Option<Unreadable> {
        let version = self.get("apiVersion").as_str().and_then(|version| version.rsplit('/').next());
        let is_known_version = match version {
            Some("v1" | "v1beta2") => true,
            Some("v1beta1" | "v1alpha1") => [TOPIC, USER].contains(&self.kind()),
            _ => false,
        };
        if !is_known_version {
            let message = "this version of Strimzi's API is not known: use v1 or v1beta2";
            return Some(Unreadable { path: "apiVersion", message });
        }
        if self.name().is_empty() {
            return Some(Unreadable { path: "metadata.name", message: "the name is missing: add it" });
        }

        let shapes = SHAPES.into_iter().filter(|(kind, ..)| *kind == self.kind());
        let mut shapes = [("", "spec", Shape::Mapping)].into_iter().chain(shapes);
        shapes.find_map(|(_, path, shape)| {
            let message = match (shape, self.get(path)) {
                (_, Value::Null) | (Shape::Mapping, Value::Object(_)) | (Shape::List, Value::Array(_)) => {
                    return None;
                }
                (Shape::Mapping, _) => "expected a mapping: correct the value",
                (Shape::List, _) => "expected a list: correct the value",
            };
            Some(Unreadable { path, message })
        })
    }
}

/// A value without quotes; empty for null.
pub(super) fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        // Helm prints large integers as `6.048e+08`, which reaches Strimzi as an integer.
        Value::Number(number) if number.is_f64() => number.as_f64().unwrap_or_default().to_string(),
        _ => value.to_string(),
    }
}

fn config_text(value: &Value) -> String {
    match value {
        Value::Array(items) => Vec::from_iter(items.iter().map(text)).join(","),
        _ => text(value),
    }
}

/// An integer, or the text of one.
pub(super) fn integer(value: &Value) -> Option<i64> {
    text(value).trim().parse().ok()
}

/// The items of a list; none for any other value.
pub(super) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Whether a tool or one of Kafka's config providers has yet to substitute or decrypt a part of the value.
pub(super) fn is_unresolved(value: &Value) -> bool {
    match value {
        Value::String(text) => is_unresolved_text(text),
        Value::Array(items) => items.iter().any(is_unresolved),
        Value::Object(fields) => fields.values().any(is_unresolved),
        _ => false,
    }
}

pub(super) fn is_unresolved_text(text: &str) -> bool {
    text.contains("${") || text.starts_with("ENC[")
}
