//! The explanations for fields and kinds that are not converted.

use serde_json::Value;

use crate::field::Source;

/// What leaving out a field means.
#[derive(Clone, Copy)]
pub(crate) enum Hint {
    /// Nothing that a client or an administrator would notice.
    NoEffect,
    /// A difference, with its reason.
    Dropped(&'static str),
    /// Access, quotas, durability or scheduling differ.
    NeedsEdit(&'static str),
}

use Hint::{Dropped, NeedsEdit, NoEffect};

const METRICS: Hint =
    Dropped("Ottla always exports its own metrics and the lag: see docs/start/monitoring.md");
const SERVICES: Hint = Dropped("spec.services sets labels and annotations of all Services");
const METADATA: Hint = Dropped("spec.inheritedMetadata sets labels and annotations of all objects");
const LIMITS: Hint = Dropped("a listener has no limit of its own: spec.config has the limits of each broker");
const PLACEMENT: Hint = NeedsEdit("Strimzi has moved this field to template.pod: move it, and import again");
const PRINCIPAL: Hint =
    NeedsEdit("the principal is the value of userNameClaim, without a prefix: change the names in the ACLs");
const FILTER: Hint =
    NeedsEdit("a link runs no Java classes: write the filter as include and exclude patterns");

/// By the end of the path.
const FIELDS: &[(&str, Hint)] = &[
    // Kafka's versions, the JVM, Strimzi's own containers and Kafka Connect.
    ("autoRestart", NoEffect),
    ("brokerRackInitImage", NoEffect),
    ("clientRackInitImage", NoEffect),
    ("config.storage.replication.factor", NoEffect),
    ("config.storage.topic", NoEffect),
    ("configStorageTopic", NoEffect),
    ("group.id", NoEffect),
    ("groupId", NoEffect),
    ("initContainer", NoEffect),
    ("jvmOptions", NoEffect),
    ("kraftMetadata", NoEffect),
    ("livenessProbe", NoEffect),
    ("metadataVersion", NoEffect),
    ("offset.storage.replication.factor", NoEffect),
    ("plugin.discovery", NoEffect),
    ("readinessProbe", NoEffect),
    ("status.storage.replication.factor", NoEffect),
    ("status.storage.topic", NoEffect),
    ("statusStorageTopic", NoEffect),
    ("tasksMax", NoEffect),
    ("tmpDirSizeLimit", NoEffect),
    ("version", NoEffect),
    ("zookeeper.config", NoEffect),
    ("zookeeper.logging", NoEffect),
    // A link follows within seconds, and translates offsets exactly.
    ("offset.lag.max", NoEffect),
    ("refresh.groups.interval.seconds", NoEffect),
    ("refresh.topics.interval.seconds", NoEffect),
    ("sync.topic.acls.interval.seconds", NoEffect),
    ("sync.topic.configs.interval.seconds", NoEffect),
    ("bootstrapService", SERVICES),
    ("brokersService", SERVICES),
    ("template.apiService", METADATA),
    ("template.clusterCaCert", METADATA),
    ("template.headlessService", METADATA),
    ("template.podSet", METADATA),
    ("template.statefulset", METADATA),
    (
        "image",
        Dropped("Ottla runs its own image; a KafkaCluster's spec.image selects another registry or tag"),
    ),
    ("jmxOptions", Dropped("Ottla has no JMX: see docs/start/monitoring.md")),
    ("jmxTrans", Dropped("Ottla has no JMX: see docs/start/monitoring.md")),
    (
        "kafka.quotas",
        NeedsEdit(
            "Ottla has no quota plug-ins: set quotas in each KafkaUser, or defaults with 'ottla quotas'",
        ),
    ),
    ("kafkaExporter", METRICS),
    (
        "maintenanceTimeWindows",
        Dropped("certificates are renewed without a restart; spec.changes.windows delays restarts"),
    ),
    ("maxConnectionCreationRate", LIMITS),
    ("maxConnections", LIMITS),
    (
        "maxSecondsWithoutReauthentication",
        Dropped(
            "a session ends when its token expires; connections.max.reauth.ms in spec.config ends it sooner",
        ),
    ),
    ("metricsConfig", METRICS),
    (
        "strimzi.io/pause-reconciliation",
        Dropped("only a KafkaCluster can be paused, so this resource takes effect"),
    ),
    ("config.property.filter.class", FILTER),
    ("group.filter.class", FILTER),
    ("topic.filter.class", FILTER),
    (
        "disableTlsHostnameVerification",
        NeedsEdit("Ottla always verifies the host name: use one that the certificate has"),
    ),
    (
        "enablePlain",
        NeedsEdit(
            "an oauth listener accepts only OAUTHBEARER: add a listener for the clients that use PLAIN",
        ),
    ),
    (
        "externalIPs",
        NeedsEdit("Ottla's Services have no external IPs: use a load balancer, or a Service of your own"),
    ),
    ("userNamePrefix", PRINCIPAL),
    ("kafka.affinity", PLACEMENT),
    ("kafka.tolerations", PLACEMENT),
    ("zookeeper.affinity", PLACEMENT),
    ("zookeeper.tolerations", PLACEMENT),
    ("overrides", NeedsEdit("all nodes of a pool have one StorageClass: make a pool for each class")),
    (
        "selector",
        NeedsEdit(
            "Ottla's PVCs have no selector: give those PersistentVolumes a StorageClass, and set storage.class",
        ),
    ),
];

/// The fields within which every other one is part of a user's login, ACLs or quotas.
const ACCESS_FIELDS: [&str; 3] = ["spec.authentication.", "spec.authorization.", "spec.quotas."];

pub(crate) fn for_field(kind: &str, path: &str, value: &Value) -> Hint {
    if kind == "KafkaUser" && ACCESS_FIELDS.iter().any(|parent| path.starts_with(parent)) {
        return NeedsEdit(
            "the import does not know this field, so the user may lack a restriction: correct or remove it, and import \
             it again",
        );
    }

    let is_it = |name: &str| path.strip_suffix(name).is_some_and(|parent| parent.ends_with('.'));
    let is_off = *value == false
        || value.as_array().is_some_and(Vec::is_empty)
        || value.as_object().is_some_and(|fields| fields.is_empty())
        || value.as_str().is_some_and(|class| class.starts_with("org.apache.kafka.connect.mirror.Default"));
    let is_connection = [
        "sasl.",
        "security.protocol",
        "bootstrap.servers",
        "ssl.endpoint.",
        "ssl.keystore.",
        "ssl.truststore.",
        "cluster.alias",
    ];

    match FIELDS.iter().find(|(name, _)| is_it(name)) {
        Some((_, NeedsEdit(_))) if is_off => NoEffect,
        Some((_, hint)) => *hint,
        None if path.contains("Connector.config.")
            && is_connection.iter().any(|part| path.contains(part)) =>
        {
            NeedsEdit("a link connects only as spec.source and spec.target say: put this setting there")
        }
        None => Dropped("the import does not convert this field"),
    }
}

/// Whether a selector within `value` names a label that only Strimzi's pods have.
fn selects_strimzi(value: &Value) -> bool {
    let is_label = |key: &str| key.starts_with("strimzi.io/");
    match value {
        Value::Object(fields) => fields.iter().any(|(key, inner)| {
            let labels = inner.as_object().filter(|_| matches!(key.as_str(), "matchLabels" | "selector"));
            labels.is_some_and(|labels| labels.keys().any(|key| is_label(key)))
                || key == "key" && inner.as_str().is_some_and(is_label)
                || selects_strimzi(inner)
        }),
        Value::Array(items) => items.iter().any(selects_strimzi),
        _ => false,
    }
}

/// Notes an object that is not converted.
pub(crate) fn note_other_kind(source: &Source) {
    let kind = source.kind();
    let name = source.name();
    let advice = match source.strimzi_kind() {
        Some("KafkaRebalance") => "Ottla has no Cruise Control: see spec.rebalance, and 'ottla reassign'",
        Some("KafkaMirrorMaker") => "write a KafkaMirrorLink: see docs/concepts/mirroring.md",
        Some("KafkaBridge") => {
            "Ottla has no equivalent; keep it with Strimzi, and give it the new bootstrap address"
        }
        Some(_) => {
            let message =
                format!("'{kind}' is not a kind of Strimzi, so {name} was not converted: correct it");
            return source.root().needs_edit(message);
        }
        None if selects_strimzi(&source.root().peek()["spec"]) => {
            "it is not a resource of Strimzi, but selects by Strimzi's labels: Ottla's pods have ottla.dev/cluster and \
             ottla.dev/pool instead"
        }
        None => return source.root().omit(),
    };
    source.root().dropped(format!("{kind} {name}: {advice}"));
}
