//! Strimzi's `KafkaMirrorMaker2`. Each of its mirrors becomes a `KafkaMirrorLink`.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::field::{Field, Source, merged, object};
use crate::inventory::{self, Inventory, LINK};
use crate::selector::Context;
use crate::{metadata, pod};

/// The groups that MirrorMaker 2 excludes by default.
const EXCLUDED_GROUPS: &str = "console-consumer-.*,connect-.*,__.*";

/// The topics that it excludes by default. Before Kafka 4, the first pattern was [`EXCLUDED_TOPICS_BEFORE_4`]'s.
const EXCLUDED_TOPICS: &str = r"mm2.*\.internal,.*\.replica,__.*";
const EXCLUDED_TOPICS_BEFORE_4: &str = r".*[\-\.]internal,.*\.replica,__.*";
/// Its default interval between checkpoints.
const CHECKPOINT_SECONDS: i32 = 60;
/// Strimzi's default number of workers.
const WORKERS: i32 = 3;

/// The name of each mirror's link.
pub(crate) fn link_names(source: &Source) -> Vec<String> {
    let spec = &source.root().peek()["spec"];
    let mirrors = spec["mirrors"].as_array().map_or(&[][..], Vec::as_slice);
    let names = mirrors.iter().map(|mirror| {
        let a = mirror["sourceCluster"].as_str().or(mirror["source"]["alias"].as_str()).unwrap_or_default();
        let b = mirror["targetCluster"].as_str().or(spec["target"]["alias"].as_str()).unwrap_or_default();
        match mirrors.len() {
            1 => source.name().to_owned(),
            _ => format!("{}-{a}-{b}", source.name()).to_ascii_lowercase().replace(['.', '_'], "-"),
        }
    });
    names.collect()
}

pub(crate) fn convert<'a>(source: &'a Source, inventory: &'a Inventory<'a>) -> Vec<Value> {
    let spec = source.root().get("spec");
    let mirrors = spec.get("mirrors").items();
    if mirrors.is_empty() {
        source.root().dropped(format!("KafkaMirrorMaker2 {}: it has no mirrors", source.name()));
    }
    // Before `v1`, a mirror names its clusters by alias.
    let clusters = spec.get("clusters").items();
    let by_alias = |alias: Field<'_>| {
        let alias = alias.text()?;
        clusters.iter().find(|cluster| cluster.peek()["alias"] == alias).cloned()
    };
    let connect = by_alias(spec.get("connectCluster")).unwrap_or_else(|| spec.get("target"));
    let offsets = connect.get("offsetStorageTopic").or(connect.get("config").get("offset.storage.topic"));
    let offsets = offsets.text().unwrap_or("mirrormaker2-cluster-offsets");
    let exactly_once = connect.get("config").get("exactly.once.source.support").text() == Some("enabled");

    let is_before_4 = spec.get("version").peek().as_str().is_some_and(|it| it.starts_with(['2', '3']));
    let excluded_topics = if is_before_4 { EXCLUDED_TOPICS_BEFORE_4 } else { EXCLUDED_TOPICS };

    let links = mirrors.iter().zip(link_names(source)).map(|(mirror, name)| {
        let from = by_alias(mirror.get("sourceCluster")).unwrap_or_else(|| mirror.get("source"));
        let to = by_alias(mirror.get("targetCluster")).unwrap_or_else(|| spec.get("target"));
        let [a, b] = [&from, &to].map(|side| side.get("alias").text().unwrap_or_default());
        let connector = mirror.get("sourceConnector");
        let offsets = connector.get("config").get("offsets.storage.topic").text().unwrap_or(offsets);
        let take_over =
            json!({"offsetsTopic": offsets, "connector": format!("{a}->{b}.MirrorSourceConnector")});
        let identity = json!({"sourceAlias": a, "targetAlias": b, "takeOver": take_over});
        let delivery = object([("exactlyOnce", exactly_once.then_some(true).into())]);
        let is_stopped = spec.get("replicas").integer_or_variable() == 0;
        let acls = connector.get("config").get("sync.topic.acls.enabled").flag().unwrap_or(true);
        let own = inventory.find(source.namespace(), &[(LINK, &name)]);
        let reset = offset_reset(mirror, &from);
        note_replication_factors(mirror);

        let link = object([
            ("source", side(&from, inventory)),
            ("target", side(&to, inventory)),
            ("mode", "MirrorMaker2".into()),
            ("state", (is_paused(&connector) | is_stopped).then_some("Paused").into()),
            ("topics", topics(mirror, excluded_topics, reset)),
            // MirrorMaker 2's consumer continues after records that the source has deleted.
            ("onGap", (reset != Some("none")).then_some("Skip").into()),
            ("groups", groups(mirror)),
            ("configs", configs(&connector.get("config"))),
            ("acls", acls.then(|| json!({"sync": true})).into()),
            ("mirrorMaker2", merged([identity, delivery, settings(mirror)])),
            ("workers", workers(source, Context { inventory, namespace: source.namespace(), own })),
        ]);
        note_secrets(mirror, &link);
        mirror.changed("stop MirrorMaker 2 before you apply the link: see docs/migrate/from-mirrormaker2.md");
        metadata::resource(source, "KafkaMirrorLink", &name, link)
    });
    links.collect()
}

fn note_secrets(mirror: &Field<'_>, link: &Value) {
    let fields =
        ["/tls/ca", "/authentication/password", "/authentication/certificate", "/authentication/key"];
    let references = ["source", "target"].iter().flat_map(|side| fields.map(|it| link[side].pointer(it)));
    let names: BTreeSet<&str> = references.filter_map(|reference| reference?["name"].as_str()).collect();
    if !names.is_empty() {
        mirror.changed(format!(
            "a link reads only Secrets with the label ottla.dev/mirror-credentials=true: add it to {}",
            Vec::from_iter(names).join(", ")
        ));
    }
}

/// A link has no such settings. It never uses fewer replicas than the target's default, which -1 stands for.
fn note_replication_factors(mirror: &Field<'_>) {
    let connector = mirror.get("sourceConnector");
    let field = connector.get("config").get("replication.factor");
    match field.integer().unwrap_or(2) {
        factor @ 2.. if connector.exists() => field.changed(format!(
            "a new copy does not get {factor} replicas, but as many as its source topic, and at least the target's \
             default.replication.factor"
        )),
        _ => field.omit(),
    }

    let internal = [("source", "offset-syncs"), ("checkpoint", "checkpoints"), ("heartbeat", "heartbeats")];
    for (connector, topic) in internal {
        let config = mirror.get(&format!("{connector}Connector")).get("config");
        let field = config.get(&format!("{topic}.topic.replication.factor"));
        match field.integer() {
            Some(4..) => {
                field.dropped("the topic gets 3 replicas, or its cluster's default if that is higher")
            }
            _ => field.omit(),
        }
    }
}

fn is_paused(connector: &Field<'_>) -> bool {
    if !connector.exists() {
        connector.changed("a mirror without this connector copies no records, so the link is paused");
        return true;
    }
    let is_running = connector.get("state").text().is_none_or(|state| state == "running");
    connector.get("pause").flag() == Some(true) || !is_running
}

fn side(cluster: &Field<'_>, inventory: &Inventory<'_>) -> Value {
    let servers = cluster.get("bootstrapServers");
    let service = servers.peek().as_str().and_then(|servers| servers.split(['.', ':']).next());
    let name = service.and_then(|service| service.strip_suffix("-kafka-bootstrap"));
    if let Some(name) = name.filter(|name| inventory.clusters.iter().any(|kafka| kafka.name() == *name)) {
        servers.changed(format!(
            "this stays the address of Strimzi's cluster: for the new one, use cluster: {name}"
        ));
    }

    let verification = cluster.get("config").get("ssl.endpoint.identification.algorithm");
    if verification.text() == Some("") {
        verification
            .needs_edit("a link always verifies host names: use addresses that the certificates have");
    }

    let reference = |secret: &Field<'_>, key: &str| {
        object([("name", secret.get("secretName").take()), ("key", secret.get(key).take())])
    };
    let login = cluster.get("authentication");
    let authentication = match login.get("type").text() {
        _ if !login.exists() => Value::Null,
        Some(kind @ ("scram-sha-512" | "scram-sha-256" | "plain")) => object([
            ("type", kind.into()),
            ("username", login.get("username").take()),
            ("password", reference(&login.get("passwordSecret"), "password")),
        ]),
        Some("tls") => object([
            ("type", "tls".into()),
            ("certificate", reference(&login.get("certificateAndKey"), "certificate")),
            ("key", reference(&login.get("certificateAndKey"), "key")),
        ]),
        _ => {
            let other =
                "a link logs in with scram-sha-512, scram-sha-256, plain, kerberos or tls: set one of them";
            login.needs_edit(crate::kerberos::link_advice(&login).as_deref().unwrap_or(other));
            Value::Null
        }
    };

    let tls = cluster.get("tls");
    let mut trusted = tls.get("trustedCertificates").items().into_iter();
    let ca = trusted.next().map(|first| {
        if first.get("certificate").exists() {
            return reference(&first, "certificate");
        }
        first.get("pattern").mark();
        first.changed("a link reads one key of the Secret, which is taken to be ca.crt: check tls.ca.key");
        json!({"name": first.get("secretName").take(), "key": "ca.crt"})
    });
    for other in trusted {
        other.needs_edit("a link reads its CA certificates from one key of one Secret: add this one to it");
    }

    let tls = tls.exists().then(|| json!({"tls": ca.map_or_else(|| json!({}), |ca| json!({"ca": ca}))}));
    merged([cluster.copy(&["bootstrapServers"]), object([("authentication", authentication)]), tls.into()])
}

/// A list of regular expressions, which Kafka separates by commas.
fn patterns(text: &str) -> Value {
    text.split(',').map(str::trim).filter(|pattern| !pattern.is_empty()).collect()
}

/// The value of `auto.offset.reset` for the source.
fn offset_reset<'a>(mirror: &Field<'a>, source: &Field<'a>) -> Option<&'a str> {
    let config = mirror.get("sourceConnector").get("config");
    let prefixes = ["source.consumer.", "consumer.", "source.cluster.consumer.", "source.cluster."];
    let own = prefixes.map(|prefix| config.get(&format!("{prefix}auto.offset.reset")));
    let for_cluster =
        ["consumer.auto.offset.reset", "auto.offset.reset"].map(|key| source.get("config").get(key));
    own.into_iter().chain(for_cluster).find(Field::exists)?.text()
}

fn topics(mirror: &Field<'_>, excluded_by_default: &str, reset: Option<&str>) -> Value {
    let config = mirror.get("sourceConnector").get("config");
    let include = mirror.get("topicsPattern").or(config.get("topics"));
    let exclude = mirror.get("topicsExcludePattern").or(mirror.get("topicsBlacklistPattern"));
    let exclude = exclude.or(config.get("topics.exclude")).or(config.get("topics.blacklist"));
    let rest = object([
        ("exclude", patterns(exclude.text().unwrap_or(excluded_by_default))),
        ("startFrom", (reset == Some("latest")).then_some("Latest").into()),
    ]);
    merged([json!({"include": patterns(include.text().unwrap_or(".*"))}), rest])
}

fn groups(mirror: &Field<'_>) -> Value {
    let connector = mirror.get("checkpointConnector");
    let config = connector.get("config");
    let include = mirror.get("groupsPattern").or(config.get("groups"));
    let exclude = mirror.get("groupsExcludePattern").or(mirror.get("groupsBlacklistPattern"));
    if !connector.exists()
        || is_paused(&connector)
        || config.get("emit.checkpoints.enabled").flag() == Some(false)
    {
        for field in [include, exclude] {
            field.dropped("the mirror emits no checkpoints, so the link selects no group");
        }
        return json!({"include": []});
    }

    if config.get("sync.group.offsets.enabled").flag() != Some(true) {
        connector.changed(
            "a link always commits the translated offsets of groups that have no members on the target",
        );
    }

    let intervals = ["sync.group.offsets.interval.seconds", "emit.checkpoints.interval.seconds"];
    let interval = intervals.iter().filter_map(|key| config.get(key).integer()).filter(|it| *it > 0).min();
    let lists = json!({
        "include": patterns(include.text().unwrap_or(".*")),
        "exclude": patterns(exclude.or(config.get("groups.exclude")).or(config.get("groups.blacklist")).text().unwrap_or(EXCLUDED_GROUPS)),
    });
    merged([lists, object([("intervalSeconds", interval.unwrap_or(CHECKPOINT_SECONDS).min(3600).into())])])
}

fn configs(config: &Field<'_>) -> Value {
    let field = config.get("config.properties.exclude").or(config.get("config.properties.blacklist"));
    let exclude = field.text();
    let is_off = config.get("sync.topic.configs.enabled").flag() == Some(false);

    // The list replaces MirrorMaker 2's default, which has this key.
    let excludes_min_isr = |pattern: &str| {
        let pattern = pattern.trim().replace('\\', "");
        let key = "min.insync.replicas";
        pattern == key || pattern.strip_suffix(".*").is_some_and(|prefix| key.starts_with(prefix))
    };

    if !is_off && exclude.is_some_and(|list| !list.split(',').any(excludes_min_isr)) {
        field.needs_edit(
            "with this list MirrorMaker 2 copies min.insync.replicas, which a link never does: set it in configs.set, \
             or on the target",
        );
    }

    object([("exclude", if is_off { Some(".*") } else { exclude }.map(patterns).into())])
}

/// The settings that all connectors of a mirror share.
fn settings(mirror: &Field<'_>) -> Value {
    let setting = |key: &str| {
        let field = mirror.get("sourceConnector").get("config").get(key);
        for other in ["checkpointConnector", "heartbeatConnector"] {
            let other = mirror.get(other).get("config").get(key);
            if other.peek() == field.peek() {
                other.mark();
            }
        }
        field
    };

    let policy = setting("replication.policy.class");
    let naming = match policy.text() {
        None | Some("org.apache.kafka.connect.mirror.DefaultReplicationPolicy") => None,
        Some(
            "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"
            | "io.strimzi.kafka.connect.mirror.IdentityReplicationPolicy",
        ) => Some("Identity"),
        Some(_) => {
            policy.needs_edit("a link runs no Java classes: set mirrorMaker2.naming to Prefixed or Identity");
            None
        }
    };

    let transforms = mirror.get("sourceConnector").get("config").get("transforms");
    if transforms.exists() {
        transforms
            .needs_edit("a link copies records unchanged: keep MirrorMaker 2 if they must be transformed");
    }

    let is_on_target = setting("offset-syncs.topic.location").text() == Some("target");
    let heartbeats = mirror.get("heartbeatConnector");
    let has_heartbeats =
        heartbeats.exists() && heartbeats.get("config").get("emit.heartbeats.enabled").flag() != Some(false);
    object([
        ("naming", naming.into()),
        ("separator", setting("replication.policy.separator").take()),
        ("offsetSyncs", if is_on_target { "Target" } else { "Source" }.into()),
        ("heartbeats", has_heartbeats.into()),
    ])
}

fn workers(source: &Source, context: Context<'_>) -> Value {
    let spec = source.root().get("spec");
    let template = pod::Template {
        pod: spec.get("template").get("pod"),
        container: spec.get("template").get("connectContainer"),
        resources: spec.get("resources"),
        labels: inventory::inherited_labels(source),
        rack: None,
        program: pod::Program::Mirror,
    };

    let replicas = match spec.get("replicas").integer_or_variable() {
        Value::Null => WORKERS.into(),
        count if count.as_i64().is_some_and(|count| count <= 0) => Value::Null,
        count => count,
    };
    object([
        ("replicas", replicas),
        ("resources", pod::resources(&template.resources)),
        ("template", pod::template(&template, context)),
    ])
}
