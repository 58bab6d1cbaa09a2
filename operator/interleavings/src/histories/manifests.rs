//! The manifests that the team writes, and what it understands of them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::ledger::{Choice, Key, Millis, TopicManifest};
use super::scale;
use super::site::{Site, TOPICS, TopicAt};
use crate::call::{CLUSTER, Kind, LINK, TOPIC, USER};
use crate::desired::RACK_LABEL;
use crate::object::{fields, is_terminating, list, name, text};

pub const DEFAULT_RETENTION: &str = "log.retention.ms";
pub const EXCLUDED_TOPICS: &str = "ottla.remote.backup.exclude.topics";
/// The topic config that consents to losing the records that are only in the bucket.
pub const DELETE_ON_DISABLE: &str = "remote.log.delete.on.disable";
/// The annotation whose new value asks for a new password.
pub const NEW_PASSWORD: &str = "ottla.dev/renew-credentials";
pub const BUCKET_URL: &str = "s3://records/main";
/// The transport's own bucket.
pub const PACKS_URL: &str = "s3://packs/main";
/// The Secret with the bucket's credentials, which is not in Git.
pub const BUCKET_SECRET: &str = "bucket";
/// The Secret of `secretBackupKey`, and its key in base64.
pub const BACKUP_KEY_SECRET: &str = "backup-key";
pub const BACKUP_KEY: &str = "MDEyMzQ1Njc4OWFiY2RlZmdoaWprbG1ub3BxcnN0dXY=";
/// The port of the listener at which users log in.
pub const SCRAM_PORT: u16 = 9092;

/// What a manifest stands for in Kafka, whatever its name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Resource {
    Cluster(Site),
    Topic(TopicAt),
    User(&'static str),
    /// Git has one link at a time.
    Link,
}

impl Resource {
    pub fn kind(&self) -> Kind {
        match self {
            Self::Cluster(_) => CLUSTER,
            Self::Topic(_) => TOPIC,
            Self::User(_) => USER,
            Self::Link => LINK,
        }
    }

    pub fn matches(&self, manifest: &Value) -> bool {
        manifest["kind"] == self.kind().name
            && match self {
                Self::Cluster(site) => name(manifest) == site.name(),
                Self::Topic(topic) => topic_of(manifest) == *topic,
                Self::User(user) => user_of(manifest) == *user,
                Self::Link => true,
            }
    }
}

fn manifest(kind: Kind, name: &str, spec: Value) -> Value {
    json!({"apiVersion": kind.api_version, "kind": kind.name, "metadata": {"name": name}, "spec": spec})
}

/// A manifest with a merge patch applied.
pub fn patched(mut manifest: Value, patch: &Value) -> Value {
    json_patch::merge(&mut manifest, patch);
    manifest
}

/// The standby has no bucket. Several brokers are in different zones, and have the bucket transport.
pub fn cluster(site: Site, broker_count: i32, default_retention: Millis) -> Value {
    let pool = json!({
        "name": "nodes",
        "roles": ["broker", "controller"],
        "replicas": broker_count,
        "firstNodeId": site.first_node_id(),
        "storage": {"size": "1Gi"},
    });
    let listener = json!({"name": "scram", "port": SCRAM_PORT, "type": "internal", "authentication": {"type": "scram-sha-512"}});
    let spec = json!({
        "pools": [pool],
        "listeners": [listener],
        "authorization": {"type": "simple"},
        "config": scale::broker_config(default_retention),
    });
    if site == Site::Standby {
        return manifest(CLUSTER, site.name(), spec);
    }

    let backup = json!({
        "remoteStorage": {"url": BUCKET_URL, "credentials": {"secretName": BUCKET_SECRET}, "backup": true},
        "restore": {"ifBackupExists": true},
        "config": scale::backup_config(),
    });
    let mut spec = patched(spec, &backup);
    if broker_count > 1 {
        spec["rack"] = json!({"topologyKey": RACK_LABEL});
        spec["bucketTransport"] = json!({});
    }
    manifest(CLUSTER, site.name(), spec)
}

/// The patch that makes the main cluster's backup keep the users' passwords.
pub fn secret_backup() -> Value {
    json!({"spec": {"remoteStorage": {"secretBackupKey": {"secretName": BACKUP_KEY_SECRET}}}})
}

/// A patch that restarts a cluster's pods, unless the last one had the same number.
pub fn restart(number: u64) -> Value {
    json!({"spec": {"config": {"queued.max.requests": 1000 + number}}})
}

/// A topic of the standby needs another name for its resource, because both clusters are in one namespace.
pub fn topic(topic: &TopicAt, spec: &Value) -> Value {
    let spec = patched(json!({"cluster": topic.site.name()}), spec);
    let manifest = manifest(TOPIC, &topic.name, spec);
    if topic.site == Site::Main {
        manifest
    } else {
        renamed(&manifest, &format!("{}-{}", topic.name, topic.site))
    }
}

pub fn user(name: &str, spec: &Value) -> Value {
    let mut principal = json!({"cluster": Site::Main.name()});
    if name == super::site::USER_GROUP {
        principal["principalType"] = json!("Group");
    } else {
        principal["authentication"] = json!({"type": "scram-sha-512"});
    }
    manifest(USER, name, patched(principal, spec))
}

/// The manifest of the same topic or user, in a resource of another name.
pub fn renamed(manifest: &Value, new_name: &str) -> Value {
    let spec = if manifest["kind"] == TOPIC.name {
        json!({"topicName": topic_of(manifest).name})
    } else {
        json!({"userName": user_of(manifest)})
    };
    patched(manifest.clone(), &json!({"metadata": {"name": new_name}, "spec": spec}))
}

pub fn link(name: &str, source: Site, target: Site, configs: &Value) -> Value {
    let spec = json!({
        "source": {"cluster": source.name()},
        "target": {"cluster": target.name()},
        "mode": "OffsetPreserving",
        "state": "Mirroring",
        "topics": {"include": TOPICS},
    });
    manifest(LINK, name, patched(spec, &json!({"configs": configs})))
}

pub fn tiering() -> Value {
    json!({Key::Tiering.name(): true, "local.retention.ms": scale::LOCAL_RETENTION})
}

pub fn untiering() -> Value {
    json!({Key::Tiering.name(): false, DELETE_ON_DISABLE: true})
}

pub fn protection(prefix: &str) -> Value {
    json!([{"name": "keep", "prefixes": [prefix], "allowDeletion": false}])
}

pub fn read_acl(permission: &str, topic: &str) -> Value {
    json!({"type": permission, "resource": {"type": "topic", "name": topic}, "operations": ["Read"]})
}

pub fn new_password(request: u64) -> Value {
    json!({"metadata": {"annotations": {NEW_PASSWORD: request.to_string()}}})
}

/// The `spec.restore` of a cluster that asks for this state. That of a topic is the same, without `exact`.
pub fn restore_field(choice: &Choice) -> Value {
    match choice {
        Choice::Latest => json!({}),
        Choice::Exact(point) => json!({"point": point, "exact": true}),
        Choice::From(point) => json!({"point": point}),
        Choice::Until(time) => json!({"until": utc_text(*time)}),
    }
}

/// The state that a cluster's `spec.restore` asks for.
pub fn restore_choice(cluster: &Value) -> Choice {
    let restore = &cluster["spec"]["restore"];
    match (restore["point"].as_str(), restore["until"].as_str()) {
        (Some(point), _) if restore["exact"] == true => Choice::Exact(point.to_owned()),
        (Some(point), _) => Choice::From(point.to_owned()),
        (None, Some(until)) => Choice::Until(parse_time(until).expect("a time that the team wrote")),
        (None, None) => Choice::Latest,
    }
}

pub fn utc_text(time: Millis) -> String {
    jiff::Timestamp::from_millisecond(time).expect("a time of the simulator").to_string()
}

pub fn parse_time(text: &str) -> Option<Millis> {
    text.parse::<jiff::Timestamp>().ok().map(|time| time.as_millisecond())
}

/// A config's value as Kafka has it; `None` for null.
pub fn config_text(value: &Value) -> Option<String> {
    match value {
        Value::Null => None,
        Value::String(text) => Some(text.clone()),
        other => Some(other.to_string()),
    }
}

pub fn site_of(reference: &Value) -> Site {
    Site::from_name(text(&reference["cluster"])).expect("a cluster of the history")
}

pub fn topic_of(manifest: &Value) -> TopicAt {
    let spec = &manifest["spec"];
    TopicAt::new(site_of(spec), spec["topicName"].as_str().unwrap_or(name(manifest)))
}

pub fn user_of(manifest: &Value) -> &str {
    manifest["spec"]["userName"].as_str().unwrap_or(name(manifest))
}

/// Whether a `KafkaTopic` says that its topic is to be deleted with it.
pub fn requests_deletion(manifest: &Value) -> bool {
    manifest["spec"]["deletionPolicy"] == "Delete"
}

pub fn read_topic(manifest: &Value) -> TopicManifest {
    let configs = fields(&manifest["spec"]["config"]);
    let configs = configs.filter_map(|(key, value)| Some((Key::from_name(key)?, config_text(value)?)));
    TopicManifest {
        topic: topic_of(manifest),
        configs: BTreeMap::from_iter(configs),
        is_terminating: is_terminating(manifest),
    }
}

pub fn enforces_acls(cluster: &Value) -> bool {
    cluster["spec"]["authorization"]["enforce"] != false
}

/// Whether a user's manifest has this ACL, for exactly this name.
pub fn has_acl(user: &Value, permission: &str, topic: &str) -> bool {
    let acls = list(&user["spec"]["authorization"]["acls"]);
    acls.iter().any(|acl| acl["type"] == permission && acl["resource"]["name"] == topic)
}

/// The topics that the manifests let a user read.
pub fn readable_topics(cluster: &Value, user: &Value) -> BTreeSet<String> {
    let is_readable = |topic: &&str| {
        let is_allowed = has_acl(user, "allow", topic) || has_acl(user, "allow", "*");
        !enforces_acls(cluster) || (is_allowed && !has_acl(user, "deny", topic))
    };
    TOPICS.into_iter().filter(is_readable).map(str::to_owned).collect()
}

/// A manifest as YAML, with a line for each field of its `spec`.
pub fn to_yaml(manifest: &Value) -> String {
    let mut yaml = format!(
        "apiVersion: {}\nkind: {}\nmetadata: {}\nspec:",
        text(&manifest["apiVersion"]),
        text(&manifest["kind"]),
        manifest["metadata"]
    );
    for (field, value) in fields(&manifest["spec"]) {
        yaml += &format!("\n  {field}: {value}");
    }
    yaml
}
