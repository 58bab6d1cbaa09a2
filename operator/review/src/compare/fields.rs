//! The fields in which two versions of a resource differ, found by walking the schema of its CRD.
//!
//! Both sides have their defaults. Quantities and config values compare by value, sets in any order, and the items of a
//! map list by their keys.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use api::AnyResource;
use serde_json::{Value, json};

use super::Pair;
use crate::input::{Entry, Kind, is_within};

/// The defaults that the operator applies and the CRDs do not, so that a spec keeps its hash. Other booleans are false.
const IMPLIED_DEFAULTS: [(Kind, &str, &str); 20] = [
    (Kind::Cluster, "spec.durability", "Replication"),
    (Kind::Cluster, "spec.logLevel", "INFO"),
    (Kind::Cluster, "spec.networkPolicy.enabled", "true"),
    (Kind::Cluster, "spec.podDisruptionBudget.enabled", "true"),
    (Kind::Cluster, "spec.delegationTokens.enabled", "true"),
    (Kind::Cluster, "spec.listeners[].minTlsVersion", "TLSv1.2"),
    (Kind::Cluster, "spec.listeners[].service.allocateLoadBalancerNodePorts", "true"),
    (Kind::Cluster, "spec.topicPolicies[].action", "Deny"),
    (Kind::Cluster, "spec.topicPolicies[].allowDeletion", "true"),
    (Kind::ExternalCluster, "spec.mode", "Manage"),
    (Kind::ExternalCluster, "spec.topicPolicies[].action", "Deny"),
    (Kind::ExternalCluster, "spec.topicPolicies[].allowDeletion", "true"),
    (Kind::Topic, "spec.deletionPolicy", "Retain"),
    (Kind::User, "spec.authentication.validityDays", "365"),
    (Kind::User, "spec.authentication.renewalDays", "30"),
    (Kind::Link, "spec.networkPolicy.enabled", "inherited"),
    (Kind::Connect, "spec.networkPolicy.enabled", "inherited"),
    (Kind::Connect, "spec.podDisruptionBudget.enabled", "inherited"),
    (Kind::Connect, "spec.checkPlugins", "true"),
    (Kind::Connect, "spec.logging.level", "INFO"),
];

/// The objects that mean something even if all their fields have defaults.
const SWITCHES: [&str; 7] =
    ["bucketTransport", "clientZones", "restore", "autoReplace", "takeOver", "tls", "quotas"];

/// The schema of each kind's spec.
pub(super) static SCHEMAS: LazyLock<BTreeMap<String, Value>> = LazyLock::new(|| {
    let spec_schema = |mut crd: Value| {
        let kind = crd["spec"]["names"]["kind"].as_str().expect("a CRD has a kind").to_owned();
        (kind, crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"].take())
    };
    api::crds().map(spec_schema).into()
});

/// A field whose value changes. An absent value is null.
pub(super) struct FieldChange {
    pub(super) path: Path,
    pub(super) values: Pair<Value>,
}

/// Three spellings of one field.
#[derive(Clone, Default)]
pub(super) struct Path {
    /// The spelling for readers, such as `spec.pools[nodes].replicas`.
    pub(super) label: String,
    /// The spelling for rules, such as `spec.pools[].replicas`.
    pub(super) pattern: String,
    /// The spelling that finds the line in the new file, such as `spec.pools[0].replicas`.
    pub(super) position: String,
    /// The last part of all three, if it is a key of a map and so may contain dots.
    pub(super) key: Option<String>,
}

/// The changes of the spec, the labels and the annotations.
pub(super) fn changes(entries: Pair<&Entry>) -> Vec<FieldChange> {
    let mut walk = Walk { kind: entries.new.id.kind, changes: Vec::new() };

    if let Some(resources) = entries.and_then(|entry| entry.resource.as_ref())
        && resources.differs()
    {
        let specs = resources.map(spec);
        walk.value(&SCHEMAS[walk.kind.name()], Path::default().field("spec"), specs.as_ref());
    }

    let spec_count = walk.changes.len();
    for map in ["annotations", "labels"] {
        walk.map(
            &Value::Null,
            &Path::default().field("metadata").field(map),
            entries.map(|entry| &entry.object["metadata"][map]),
        );
    }

    // Removed labels and annotations of a live object are ignored. Tools and the operator add their
    // own, and an apply keeps those.
    if entries.old.is_live() {
        let metadata = walk.changes.split_off(spec_count);
        walk.changes.extend(metadata.into_iter().filter(|change| !change.values.new.is_null()));
    }
    walk.changes
}

fn spec(resource: &AnyResource) -> Value {
    match resource {
        AnyResource::KafkaCluster(cluster) => json!(cluster.spec),
        AnyResource::KafkaExternalCluster(cluster) => json!(cluster.spec),
        AnyResource::KafkaTopic(topic) => json!(topic.spec),
        AnyResource::KafkaUser(user) => json!(user.spec),
        AnyResource::KafkaGroup(group) => json!(group.spec),
        AnyResource::KafkaMirrorLink(link) => json!(link.spec),
        AnyResource::KafkaSchema(schema) => json!(schema.spec),
        AnyResource::KafkaConnect(connect) => json!(connect.spec),
        AnyResource::KafkaConnector(connector) => json!(connector.spec),
    }
}

struct Walk {
    kind: Kind,
    changes: Vec<FieldChange>,
}

impl Walk {
    fn value(&mut self, schema: &Value, path: Path, values: Pair<&Value>) {
        if !values.differs() {
            return;
        }

        if let Some(properties) = schema["properties"].as_object() {
            let count_before = self.changes.len();
            for (name, property) in properties {
                self.value(property, path.field(name), values.map(|value| &value[name]));
            }

            let is_switch = SWITCHES.iter().any(|name| path.pattern.rsplit('.').next() == Some(name));
            if is_switch && values.map(Value::is_null).differs() && self.changes.len() == count_before {
                self.changes.push(FieldChange { path, values: values.map(Value::clone) });
            }
        } else if let Some(key) = schema["x-kubernetes-list-map-keys"][0].as_str() {
            self.map_list(&schema["items"], &path, key, values);
        } else if schema["additionalProperties"].is_object() {
            self.map(&schema["additionalProperties"], &path, values);
        } else {
            let values =
                values.map(|value| if value.is_null() { self.default(schema, &path) } else { value.clone() });
            if values.as_ref().map(|value| comparable(schema, value)).differs() {
                self.changes.push(FieldChange { path, values });
            }
        }
    }

    fn map(&mut self, schema: &Value, path: &Path, maps: Pair<&Value>) {
        let keys = [maps.old, maps.new].into_iter().filter_map(Value::as_object).flat_map(|map| map.keys());
        for key in BTreeSet::from_iter(keys) {
            self.value(schema, Path { key: Some(key.clone()), ..path.field(key) }, maps.map(|map| &map[key]));
        }
    }

    /// Compares a list whose items are identified by `key`. An added or removed item is one change.
    fn map_list(&mut self, schema: &Value, path: &Path, key: &str, lists: Pair<&Value>) {
        let lists = lists.map(|list| list.as_array().map_or(&[][..], Vec::as_slice));
        let names: BTreeSet<String> =
            lists.old.iter().chain(lists.new).map(|item| text(&item[key])).collect();

        for name in names {
            let indexes = lists.map(|list| list.iter().position(|item| text(&item[key]) == name));
            let items =
                lists.zip(indexes).map(|(list, index)| index.map_or(&Value::Null, |index| &list[index]));

            let path = path.item(&name, indexes.new);
            if items.map(Value::is_null).differs() {
                self.changes.push(FieldChange { path, values: items.map(Value::clone) });
            } else {
                self.value(schema, path, items);
            }
        }
    }

    fn default(&self, schema: &Value, path: &Path) -> Value {
        match IMPLIED_DEFAULTS
            .iter()
            .find(|(kind, pattern, _)| *kind == self.kind && *pattern == path.pattern)
        {
            Some((.., default)) => json!(default),
            None if schema["type"] == "boolean" && schema["default"].is_null() => json!(false),
            None => schema["default"].clone(),
        }
    }
}

/// A text that is equal for equal values; `None` for an absent one.
fn comparable(schema: &Value, value: &Value) -> Option<String> {
    match value {
        Value::Null => None,
        Value::Array(items) if schema["x-kubernetes-list-type"] == "set" => {
            Some(json!(BTreeSet::from_iter(items.iter().map(text))).to_string())
        }
        _ if schema["x-kubernetes-int-or-string"] == true => {
            Some(api::thousandths(&text(value)).map_or_else(|| text(value), |amount| format!("{amount}m")))
        }
        _ => Some(text(value)),
    }
}

/// A value without quotes.
pub(super) fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

impl Path {
    fn field(&self, name: &str) -> Self {
        let extended = |path: &str| if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
        Self {
            label: extended(&self.label),
            pattern: extended(&self.pattern),
            position: extended(&self.position),
            key: None,
        }
    }

    fn item(&self, name: &str, index: Option<usize>) -> Self {
        Self {
            label: format!("{}[{name}]", self.label),
            pattern: format!("{}[]", self.pattern),
            position: index
                .map_or_else(|| self.position.clone(), |index| format!("{}[{index}]", self.position)),
            key: None,
        }
    }

    /// Whether this is the field `outer`, in any spelling, or lies below it. `max.connections.per.ip` is not below the key
    /// `max.connections`.
    pub(super) fn is_within(&self, outer: &str) -> bool {
        let key_bytes = self.key.as_ref().map_or(0, |key| key.len() + ".".len());
        let spellings = [&self.label, &self.pattern, &self.position];
        spellings.into_iter().any(|path| path == outer || is_within(&path[..path.len() - key_bytes], outer))
    }
}
