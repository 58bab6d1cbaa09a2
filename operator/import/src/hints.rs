//! The explanations for fields and kinds that are not converted.

use crate::field::Source;

const NO_JVM: &str = "Ottla has no JVM";
const METRICS: &str = "metrics and consumer lag are always exported: see docs/start/monitoring.md";
const PROBES: &str = "the operator sets the probes";
const IMAGE: &str = "Ottla has its own image and version; spec.image selects another one";
const CA: &str = "the operator creates new CAs; a listener's certificate.secretName and authentication.ca keep \
                  existing ones in use";
const SERVICES: &str = "spec.services sets labels and annotations of all Services";
const CONNECT: &str = "mirror workers do not use Kafka Connect";
const INIT: &str = "the pods have no init container of this kind";

/// By the last part of the path.
const FIELDS: &[(&str, &str)] = &[
    ("autoRestart", "a link retries by itself"),
    ("bootstrapService", SERVICES),
    ("brokerRackInitImage", INIT),
    ("brokersService", SERVICES),
    ("clientsCa", CA),
    ("clusterCa", CA),
    ("configStorageTopic", CONNECT),
    ("cruiseControl", "the operator reassigns partitions by itself: see spec.rebalance"),
    ("entityOperator", "the operator manages topics and users by itself"),
    ("groupId", CONNECT),
    ("image", IMAGE),
    ("initContainer", INIT),
    ("jmxOptions", NO_JVM),
    ("jmxTrans", NO_JVM),
    ("jvmOptions", NO_JVM),
    ("kafkaExporter", METRICS),
    ("kraftMetadata", "the metadata log is on a node's first volume"),
    ("livenessProbe", PROBES),
    (
        "maintenanceTimeWindows",
        "certificates are renewed without a restart; spec.changes.windows delays restarts",
    ),
    ("metadataVersion", "a new cluster gets the newest version; spec.features selects another one"),
    ("metricsConfig", METRICS),
    ("podDisruptionBudget", "the operator derives the PodDisruptionBudgets from the state of the partitions"),
    ("quotas", "set quotas in each KafkaUser, or defaults with 'ottla quotas'"),
    ("readinessProbe", PROBES),
    ("statusStorageTopic", CONNECT),
    ("tasksMax", "the partitions are divided among workers.replicas workers"),
    ("tieredStorage", "Ottla has no tiered storage: make the volumes large enough for all records"),
    ("version", IMAGE),
];

pub(crate) fn for_field(path: &str) -> &'static str {
    let name = path.rsplit('.').next().unwrap_or(path);
    FIELDS.iter().find(|(field, _)| *field == name).map_or("Ottla has no equivalent", |(_, hint)| hint)
}

/// Notes an object that is not converted.
pub(crate) fn note_other_kind(source: &Source) {
    let (kind, name) = (source.kind(), source.name());
    let advice = match source.strimzi_kind() {
        Some("KafkaRebalance") => "the operator reassigns partitions by itself: see spec.rebalance",
        Some("KafkaMirrorMaker") => "write a KafkaMirrorLink: see docs/concepts/mirroring.md",
        Some("KafkaBridge" | "KafkaConnect" | "KafkaConnector") => {
            "Ottla has no equivalent; keep it with Strimzi, and give it the new bootstrap address"
        }
        Some(_) => {
            let message =
                format!("'{kind}' is not a kind of Strimzi, so {name} was not converted: correct it");
            return source.root().needs_edit(message);
        }
        None => "its apiVersion is not of kafka.strimzi.io; keep it as it is",
    };
    source.root().dropped(format!("{kind} {name}: {advice}"));
}
