//! Strimzi's `KafkaMirrorMaker2`. Each of its mirrors becomes a `KafkaMirrorLink`.

use serde_json::{Value, json};

use crate::field::{Field, Source, merged, object};
use crate::{metadata, pod};

/// The groups that MirrorMaker 2 excludes by default.
const EXCLUDED_GROUPS: &str = "console-consumer-.*,connect-.*,__.*";

pub(crate) fn convert(source: &Source) -> Vec<Value> {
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

    let links = mirrors.iter().map(|mirror| {
        let from = by_alias(mirror.get("sourceCluster")).unwrap_or_else(|| mirror.get("source"));
        let to = by_alias(mirror.get("targetCluster")).unwrap_or_else(|| spec.get("target"));
        let [a, b] = [&from, &to].map(|side| side.get("alias").text().unwrap_or_default());
        let name = match mirrors.len() {
            1 => source.name().to_owned(),
            _ => format!("{}-{a}-{b}", source.name()).to_ascii_lowercase().replace(['.', '_'], "-"),
        };
        let connector = mirror.get("sourceConnector");
        let take_over =
            json!({"offsetsTopic": offsets, "connector": format!("{a}->{b}.MirrorSourceConnector")});
        let identity = json!({"sourceAlias": a, "targetAlias": b, "takeOver": take_over});
        let delivery = object([("exactlyOnce", exactly_once.then_some(true).into())]);
        let is_stopped = spec.get("replicas").integer() == Some(0);
        let acls = connector.get("config").get("sync.topic.acls.enabled").flag().unwrap_or(true);
        let link = object([
            ("source", side(&from)),
            ("target", side(&to)),
            ("mode", "MirrorMaker2".into()),
            ("state", (is_paused(&connector) | is_stopped).then_some("Paused").into()),
            ("topics", topics(mirror, &from)),
            ("groups", groups(mirror)),
            ("configs", configs(&connector.get("config"))),
            ("acls", acls.then(|| json!({"sync": true})).into()),
            ("mirrorMaker2", merged([identity, delivery, settings(mirror)])),
            ("workers", workers(&spec, pod::Owner::Link { mirror_maker: source.name(), link: &name })),
        ]);
        mirror.changed("stop MirrorMaker 2 before you apply the link: see docs/migrate/from-mirrormaker2.md");
        metadata::resource(source, "KafkaMirrorLink", &name, link)
    });
    links.collect()
}

fn is_paused(connector: &Field<'_>) -> bool {
    if !connector.exists() {
        connector.changed("a mirror without this connector copies no records, so the link is paused");
        return true;
    }
    let is_running = connector.get("state").text().is_none_or(|state| state == "running");
    connector.get("pause").flag() == Some(true) || !is_running
}

fn side(cluster: &Field<'_>) -> Value {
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
            login.needs_edit(
                "a link logs in with scram-sha-512, scram-sha-256, plain or tls: set one of them",
            );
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

fn topics(mirror: &Field<'_>, source: &Field<'_>) -> Value {
    let config = mirror.get("sourceConnector").get("config");
    let include = mirror.get("topicsPattern").or(config.get("topics"));
    let exclude = mirror.get("topicsExcludePattern").or(mirror.get("topicsBlacklistPattern"));
    let reset = config.get("consumer.auto.offset.reset").or(config.get("source.consumer.auto.offset.reset"));
    let reset = reset.or(source.get("config").get("consumer.auto.offset.reset"));
    let rest = object([
        ("exclude", exclude.or(config.get("topics.exclude")).text().map(patterns).into()),
        ("startFrom", (reset.text() == Some("latest")).then_some("Latest").into()),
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
        "exclude": patterns(exclude.or(config.get("groups.exclude")).text().unwrap_or(EXCLUDED_GROUPS)),
    });
    merged([lists, object([("intervalSeconds", interval.into())])])
}

fn configs(config: &Field<'_>) -> Value {
    let exclude = config.get("config.properties.exclude").text();
    let is_off = config.get("sync.topic.configs.enabled").flag() == Some(false);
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
    object([
        ("naming", naming.into()),
        ("separator", setting("replication.policy.separator").take()),
        ("offsetSyncs", if is_on_target { "Target" } else { "Source" }.into()),
        ("heartbeats", mirror.get("heartbeatConnector").exists().into()),
    ])
}

fn workers(spec: &Field<'_>, owner: pod::Owner<'_>) -> Value {
    let template = spec.get("template");
    object([
        ("replicas", spec.get("replicas").integer().filter(|replicas| *replicas > 0).into()),
        ("resources", pod::resources(&spec.get("resources"))),
        ("template", pod::template(&template.get("pod"), &template.get("connectContainer"), owner)),
    ])
}
