//! What the Cluster Operator does when a `Kafka` changes. The topics that follow a changed default get their own lines.

use std::collections::BTreeSet;

use controller::config::{broker_key, topic_key};
use serde_json::Value;

use super::fields::FieldChange;
use super::lines::Lines;
use super::nodes::{self, Nodes, SKIP_SCALE_DOWN_CHECK};
use super::resource::{TOPIC, USER, integer, items, text};
use super::side::{Cluster, Side, operator_path};
use super::topics;
use crate::Reason;
use crate::brokers::Configs;
use crate::compare::{Pair, retention};
use crate::report::listed;

type Clusters<'a> = Pair<&'a Cluster<'a>>;

/// The line of a deleted `Kafka`. Its pods are deleted with it, but the PVCs of a pool belong to the pool.
pub(super) fn removal<'a>(sides: Pair<&Side<'a>>, lines: &mut Lines<'a>) {
    let cause = sides.old.cluster_for(lines.resource).and_then(|cluster| {
        Nodes::in_cluster(cluster).find_map(|nodes| match sides.new.get(nodes.resource.key()) {
            Some(owner) if owner.key() != cluster.kafka.key() => {
                nodes.has_ephemeral_volume().then_some("ephemeral storage")
            }
            _ => nodes.deletion(),
        })
    });

    match cause {
        Some(cause) => {
            let message = format!("is removed, and with {cause} its volumes are deleted with all records");
            lines.add(Reason::VolumesDeleted, "", message);
        }
        None => {
            let message = "is removed with its CAs, so clients can neither read nor write; its PVCs are kept";
            lines.add(Reason::ClusterRemoved, "", message);
        }
    }
}

pub(super) fn update(clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    update_own_nodes(clusters, lines);
    update_listeners(lines);
    update_authorization(clusters, lines);
    update_configs(clusters, lines);
    update_versions(clusters, lines);

    for (kind, managed) in [(TOPIC, "topics"), (USER, "users")] {
        let path = operator_path(kind);
        let operators = clusters.map(|cluster| cluster.kafka.get(path));
        if operators.new.is_null() && !operators.old.is_null() {
            lines.take(path);
            lines.add(
                Reason::Stopped,
                path,
                format!("{path} is removed: changes of {managed} are no longer applied"),
            );
        }
    }

    if clusters.new.kafka.has_flag(SKIP_SCALE_DOWN_CHECK)
        && let Some(field) = lines.take_key("metadata.annotations", SKIP_SCALE_DOWN_CHECK)
    {
        lines.add_at(
            Reason::ProtectionRemoved,
            &field,
            "Strimzi now removes brokers that still have replicas",
        );
    }
}

/// Compares the nodes that the `Kafka` declares without node pools.
fn update_own_nodes(clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    for old in Nodes::in_kafka(clusters.old) {
        if let Some(new) = Nodes::in_kafka(clusters.new).find(|new| new.path == old.path) {
            nodes::update(Pair { old, new }, Some(clusters.new), lines);
        } else if !old.has_role("broker") {
            lines.take(old.path);
            let message = "ZooKeeper is removed, which is safe only once the migration to KRaft has finished";
            lines.add(Reason::DependsOnLiveState, old.path, message);
        } else if let Some(pool) = clusters.new.pools.iter().find(|pool| pool.name() == "kafka") {
            // Only a pool with this name gets the names of the existing pods and PVCs.
            let pool = Nodes::for_pool(*pool);
            if ["replicas", "storage"].iter().all(|field| old.field(field) == pool.field(field)) {
                lines.add(
                    Reason::Changed,
                    old.path,
                    "the pool 'kafka' takes over its brokers and their volumes",
                );
            } else {
                lines.add_without_rule(
                    old.path,
                    "the pool 'kafka' takes over its brokers with other replicas or storage",
                );
            }
        } else {
            nodes::removal(old, "its brokers are removed, because no node pool is named 'kafka'", lines);
        }
    }

    if !clusters.new.has_own_nodes() {
        let fields = [lines.take("spec.kafka.replicas"), lines.take("spec.kafka.storage")];
        if !clusters.old.has_own_nodes() && fields.iter().any(|fields| !fields.is_empty()) {
            let message =
                "spec.kafka.replicas or spec.kafka.storage changes, which Strimzi ignores with node pools";
            lines.add(Reason::Changed, "spec.kafka", message);
        }
    }
}

/// Adds the lines of whole listeners. The rules of [`Lines`] cover their fields.
fn update_listeners(lines: &mut Lines<'_>) {
    for field in lines.take_if(|field| field.is_within("spec.kafka.listeners[]") && field.steps.len() == 3) {
        let Pair { old, new } = field.values;
        if new.is_null() {
            let message =
                format!("listener {} is removed, and its clients cannot connect", text(&old["name"]));
            lines.add_at(Reason::ListenerRemoved, &field, message);
            continue;
        }

        let added = format!("listener {} is added", text(&new["name"]));
        if new["authentication"].is_null() {
            let message = format!(
                "{added} without authentication: every client that reaches it is let in as ANONYMOUS"
            );
            lines.add_at(Reason::AuthenticationChanged, &field, message);
        } else if new["type"] != "internal" && new["type"] != "cluster-ip" {
            let message = format!("{added}, and can be reached from outside Kubernetes");
            lines.add_at(Reason::NetworkAccessChanged, &field, message);
        } else if new["authentication"]["type"] == "tls" || new["authentication"]["type"] == "scram-sha-512" {
            lines.add_at(Reason::Changed, &field, added);
        } else {
            let message = format!("{added}, and lets in clients that have no KafkaUser");
            lines.add_at(Reason::AuthenticationChanged, &field, message);
        }
    }
}

fn update_authorization(clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    const PATH: &str = "spec.kafka.authorization";

    let authorizations = clusters.map(|cluster| cluster.kafka.get(PATH));
    if authorizations.map(Value::is_null).differs() {
        lines.take(PATH);
        let message = if authorizations.new.is_null() {
            "authorization is turned off: every client may do everything"
        } else {
            "authorization is turned on: clients lose what no rule allows"
        };
        return lines.add(Reason::AuthorizationChanged, PATH, message);
    }

    for field in lines.take("spec.kafka.authorization.superUsers") {
        let names = field.values.map(|names| BTreeSet::from_iter(items(names).iter().map(text)));
        for (verb, changed) in [("added", &names.new - &names.old), ("removed", &names.old - &names.new)] {
            if !changed.is_empty() {
                let message = format!("super users are {verb}: {}", listed(changed));
                lines.add_at(Reason::AuthorizationChanged, &field, message);
            }
        }

        if field.values.old.is_string() || field.values.new.is_string() {
            lines.give_back(field);
        }
    }
}

fn update_configs(clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    let mut lost_keys = BTreeSet::new();
    for loss in topics::losses(clusters.map(|_| Configs::new()), clusters.map(Some)) {
        lost_keys.insert(loss.key);

        let is_changed = |name: &&str| clusters.map(|cluster| cluster.configs.get(*name)).differs();
        let name = broker_names(loss.key).find(is_changed).unwrap_or(loss.key);
        let message = format!("for topics without their own value, {}", loss.message);
        lines.add(loss.reason, &format!("spec.kafka.config.{name}"), message);
    }

    for field in lines.take("spec.kafka.config") {
        let name = field.key();
        if !clusters.map(|cluster| cluster.configs.get(name)).differs() {
            continue;
        }

        match retention::keys().into_iter().find(|key| broker_names(key).any(|other| other == name)) {
            Some(key) if lost_keys.contains(key) => {}
            _ if field.is_unresolved() => lines.give_back(field),
            Some(key) if clusters.old.lacks_default(key) || clusters.new.lacks_default(key) => {
                lines.give_back(field)
            }
            Some(_) if name == "min.insync.replicas" && is_raised(name, clusters) => {
                let message = format!(
                    "{name} {}: producers with acks=all need more replicas in sync",
                    field.transition()
                );
                lines.add_at(Reason::RiskIntroduced, &field, message);
            }
            Some(_) => lines.add_at(Reason::Changed, &field, format!("{name} {}", field.transition())),
            None => update_config(field, clusters, lines),
        }
    }
}

/// The broker configs that give a topic config its default.
fn broker_names(key: &str) -> impl Iterator<Item = &'static str> + use<> {
    topic_key(key).into_iter().flat_map(|key| key.synonyms).map(|(name, _)| *name)
}

fn is_raised(name: &str, clusters: Clusters<'_>) -> bool {
    clusters.and_then(|cluster| cluster.brokers.number(name)).is_some_and(|values| values.new > values.old)
}

/// Adds the line of a config that is not a default of what topics keep.
fn update_config<'a>(field: FieldChange<'a>, clusters: Clusters<'_>, lines: &mut Lines<'a>) {
    let name = field.key();
    let is_lowered = is_raised(name, Pair { old: clusters.new, new: clusters.old });

    let (reason, effect) = match name {
        "offsets.retention.minutes" if is_lowered => {
            (Reason::RetentionShortened, "the offsets of empty groups are deleted sooner")
        }
        "offsets.retention.minutes" => (Reason::Changed, "no offsets are deleted sooner"),
        "delete.topic.enable" if clusters.old.keeps_topics() && !clusters.new.keeps_topics() => (
            Reason::ProtectionRemoved,
            "topics can be deleted, also those whose KafkaTopic was removed earlier",
        ),
        "delete.topic.enable" if clusters.new.keeps_topics() => (Reason::Changed, "topics cannot be deleted"),
        "delete.topic.enable" => (Reason::Changed, "topics can be deleted, as before"),
        "allow.everyone.if.no.acl.found" => {
            (Reason::AuthorizationChanged, "resources without ACLs get other permissions")
        }
        "principal.builder.class" => (Reason::AuthenticationChanged, "clients may get other principals"),
        "default.replication.factor" if is_lowered => {
            (Reason::RiskIntroduced, "new topics get fewer replicas")
        }
        "default.replication.factor" | "num.partitions" => (Reason::Changed, "only new topics follow it"),

        // The key of a plug-in may hold a secret.
        _ if broker_key(name).is_none_or(|key| key.is_sensitive()) => return lines.give_back(field),
        _ => return lines.add_without_rule(&field.position, &format!("{name} {}", field.transition())),
    };
    lines.add_at(reason, &field, format!("{name} {}: {effect}", field.transition()));
}

/// Adds the line of a raised metadata version, which follows Kafka's version unless the spec sets it.
fn update_versions(clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    const PATHS: [&str; 2] = ["spec.kafka.metadataVersion", "spec.kafka.version"];

    let level = |cluster: &Cluster<'_>| {
        let path = PATHS.into_iter().find(|path| !cluster.kafka.get(path).is_null())?;
        let version = text(cluster.kafka.get(path));
        let mut parts = version.split(['.', '-']).map(|part| integer(&part.into()));
        Some((parts.next()??, parts.next().flatten().unwrap_or(0)))
    };
    let has_zookeeper = !clusters.new.kafka.get("spec.zookeeper").is_null();

    if let Some(Pair { old, new }) =
        clusters.and_then(level).filter(|levels| levels.new > levels.old && !has_zookeeper)
    {
        let path = if lines.take(PATHS[0]).is_empty() { PATHS[1] } else { PATHS[0] };
        let message = format!(
            "the metadata version rises from {}.{} to {}.{}, which can rule out a downgrade of Kafka",
            old.0, old.1, new.0, new.1
        );
        lines.add(Reason::FeatureRaised, path, message);
    }

    for field in lines.take(PATHS[1]) {
        lines.add_without_rule(&field.position, &format!("Kafka's version changes, {}", field.transition()));
    }
}
