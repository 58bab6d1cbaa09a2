//! What pods need before they are rolled out: their files, and an image that knows the settings.

use api::{DelegationTokens, Durability, KafkaClusterSpec, Listener};
use k8s_openapi::api::core::v1::ContainerStatus;
use render::{NodeSecurity, RELOAD_ADDRESSES_KEY, TokenKey};

use crate::Reason;
use crate::cluster::live::listeners::{self, Files};
use crate::cluster::live::{client_zones, image, pods, service_accounts};
use crate::cluster::names::{Names, broker_pools, node_ids};
use crate::cluster::{BrokerConfigs, Concern, Facts, Problem};
use crate::objects::object::{PodExt, termination_messages};

/// Settings that the images of older releases do not support.
struct Feature {
    /// The settings, for messages.
    name: &'static str,
    is_used: fn(&KafkaClusterSpec) -> bool,
    /// Whether a broker that reports this configuration has the feature.
    is_supported: fn(&BrokerConfigs) -> bool,
    /// What the agent of every release without the feature reports; `None` if it passes the settings on.
    refusal: Option<[&'static str; 2]>,
}

const ENABLED_PROTOCOLS: &str = "ssl.enabled.protocols";
/// A key of Kafka 4.4, which brokers report from 0.4.0 on.
const KNOWN_SINCE_0_4: &str = "errors.deadletterqueue.topic.name.prefix";
const FEATURES: [Feature; 15] = [
    Feature {
        name: "spec.bucketTransport",
        is_used: |spec| spec.bucket_transport.is_some(),
        is_supported: |configs| !client_zones::is_unsupported(configs),
        refusal: Some(["node spec version 9", "is newer than"]),
    },
    Feature {
        name: "listeners with the authentication service-account",
        is_used: KafkaClusterSpec::accepts_service_accounts,
        is_supported: |configs| configs.known_keys.contains_key(KNOWN_SINCE_0_4),
        refusal: Some(["node spec version 7", "is newer than"]),
    },
    Feature {
        name: "spec.audit",
        is_used: |spec| spec.audit.is_some(),
        is_supported: |configs| configs.known_keys.contains_key(KNOWN_SINCE_0_4),
        refusal: Some(["node spec version 7", "is newer than"]),
    },
    Feature {
        name: "remoteStorage",
        is_used: |spec| spec.remote_storage.is_some(),
        is_supported: |configs| configs.effective_keys.contains("log.local.retention.ms"),
        refusal: Some(["node spec version 5", "is newer than"]),
    },
    Feature {
        name: "remoteStorage.backup and restore",
        is_used: |spec| spec.has_backup() || spec.restore.is_some(),
        is_supported: |configs| configs.effective_keys.contains("log.local.retention.ms"),
        refusal: Some(["node spec version 6", "is newer than"]),
    },
    Feature {
        name: "remoteStorage.proxy and remoteStorage.kmsKey",
        is_used: |spec| spec.remote_storage.as_ref().is_some_and(|storage| storage.has_proxy_or_kms_key()),
        is_supported: may_have_immutable_points,
        refusal: Some(["node spec version 7", "is newer than"]),
    },
    Feature {
        name: "restore.exact, restore.until, restore.ifBackupExists, and a pin or a fraction of a second in restore.point",
        is_used: |spec| spec.restore.as_ref().is_some_and(|restore| restore.needs_immutable_points()),
        is_supported: may_have_immutable_points,
        refusal: Some(["node spec version 7", "is newer than"]),
    },
    Feature {
        name: "durability: Fsync",
        is_used: |spec| spec.durability == Some(Durability::Fsync),
        is_supported: may_have_immutable_points,
        refusal: Some(["node spec version 7", "is newer than"]),
    },
    Feature {
        name: "the keys ottla.remote.backup.* and ottla.remote.restore.* in spec.config",
        is_used: |spec| {
            spec.config.keys().any(|key| {
                key.starts_with("ottla.remote.backup.") || key.starts_with("ottla.remote.restore.")
            })
        },
        is_supported: may_have_immutable_points,
        refusal: None,
    },
    Feature {
        name: "tls, authentication and authorization",
        is_used: KafkaClusterSpec::is_secured,
        is_supported: |configs| configs.known_keys.contains_key("ottla.internal.listeners"),
        refusal: Some(["node spec version", "is newer than 1,"]),
    },
    Feature {
        name: "minTlsVersion and allowUnverifiedAudience",
        is_used: |spec| {
            spec.listeners.iter().any(Listener::requires_tls13)
                || spec.listeners.iter().any(Listener::allows_unverified_audience)
        },
        is_supported: |configs| configs.effective_keys.contains(ENABLED_PROTOCOLS),
        refusal: Some(["node spec version 3", "is newer than"]),
    },
    Feature {
        name: "listeners with the authentication kerberos",
        is_used: |spec| spec.listeners.iter().any(|listener| listener.kerberos().is_some()),
        is_supported: |configs| configs.effective_keys.contains("sasl.kerberos.service.name"),
        refusal: Some(["node spec version 4", "is newer than"]),
    },
    Feature {
        name: "delegationTokens",
        is_used: KafkaClusterSpec::has_delegation_tokens,
        is_supported: |configs| configs.effective_keys.contains(DelegationTokens::SECRET_KEY),
        refusal: Some(["node spec version 4", "is newer than"]),
    },
    Feature {
        name: "ssl.cipher.suites and ssl.enabled.protocols in spec.config",
        is_used: restricts_tls,
        is_supported: |configs| configs.effective_keys.contains(ENABLED_PROTOCOLS),
        refusal: None,
    },
    Feature {
        name: "listeners of other types than internal and nodeport, and for their advertised addresses and fixed node ports",
        is_used: |spec| spec.listeners.iter().any(|listener| listeners::address_source(listener).is_some()),
        is_supported: |configs| configs.known_keys.contains_key(RELOAD_ADDRESSES_KEY),
        refusal: Some(["placement version", "is newer than"]),
    },
];

/// A broker reports static keys only once they are set, so a dynamic key stands for all of the same release. A broker
/// without a bucket reports none; then the agent's refusal stops the rolling restart.
fn may_have_immutable_points(configs: &BrokerConfigs) -> bool {
    let has_bucket = configs.known_keys.contains_key("ottla.remote.url");
    !has_bucket || configs.known_keys.contains_key("ottla.remote.backup.keep.hourly")
}

/// Whether `spec.config` has TLS settings with which the brokers of older releases do not start.
fn restricts_tls(spec: &KafkaClusterSpec) -> bool {
    let given =
        |key: &str| spec.config.get(key).map(ToString::to_string).filter(|list| !list.trim().is_empty());
    given("ssl.cipher.suites").is_some()
        || given(ENABLED_PROTOCOLS)
            .is_some_and(|list| list.split(',').all(|version| version.trim() != "TLSv1.2"))
}

/// Why pods with the current spec could not start. A paused cluster starts none.
pub(in crate::cluster) fn missing_files(facts: &Facts) -> Option<Problem> {
    let files = Files::stored(facts);
    let security = NodeSecurity::for_cluster(&facts.cluster, /* is_broker */ true);
    let awaited = match security.files().find(|(listener, file)| !files.contains(&file.name(listener))) {
        Some((listener, render::ListenerFile::Keytab)) => format!("listener {listener} has its keytab"),
        Some((listener, render::ListenerFile::SigningKeys)) => return missing_signing_keys(facts, listener),
        Some((listener, _)) => format!("listener {listener} has its certificates"),
        None if security.delegation_tokens && !files.contains(TokenKey::FILE) => {
            "the key of the delegation tokens is stored".to_owned()
        }
        None => return None,
    };
    let message = format!("no pod is created or restarted until {awaited}");
    let problem =
        Problem::transient(Reason::WaitingForCertificate, message).concerning(Concern::Certificates);
    (!facts.cluster.spec.paused).then_some(problem)
}

fn missing_signing_keys(facts: &Facts, listener: &str) -> Option<Problem> {
    let mut message =
        format!("no pod is created or restarted until listener {listener} has its signing keys");
    if let Some(Err(error)) = &facts.service_accounts.key_file {
        message += &format!(": {}", service_accounts::unreadable_keys(error));
    }

    let problem =
        Problem::transient(Reason::WaitingForSigningKeys, message).concerning(Concern::Certificates);
    (!facts.cluster.spec.paused).then_some(problem)
}

fn used_features(facts: &Facts) -> impl Iterator<Item = &'static Feature> {
    FEATURES.iter().filter(|feature| (feature.is_used)(&facts.cluster.spec))
}

/// The stall of a cluster whose brokers run the requested image and do not report a feature that the spec uses.
pub(in crate::cluster) fn running_image_too_old(facts: &Facts) -> Option<Problem> {
    let configs = facts.configs.as_ref()?;
    let feature = used_features(facts).find(|feature| !(feature.is_supported)(configs))?;
    // The first ready broker is the one that reports its configuration.
    let names = Names(&facts.cluster);
    let brokers =
        broker_pools(&facts.cluster).flat_map(|pool| node_ids(pool).map(move |id| names.pod(pool, id)));
    let first_ready = brokers.filter_map(|name| pods::find(facts, &name)).find(|pod| pods::is_ready(pod))?;
    let is_too_old = image::requested(first_ready)? == facts.image();
    is_too_old.then(|| too_old(facts, feature, "the pods keep their previous settings"))
}

/// The stall of a cluster with a pod whose agent refuses the settings. The pod's broker never starts, which stops a
/// rolling restart.
pub(in crate::cluster) fn requested_image_too_old(facts: &Facts) -> Option<Problem> {
    used_features(facts).find_map(|feature| {
        let refusal = feature.refusal?;
        let refuses = |container: &ContainerStatus| {
            termination_messages(container).any(|message| refusal.iter().all(|part| message.contains(part)))
        };
        let (id, _) = pods::all(facts).find(|(_, pod)| {
            pod.init_container_statuses().iter().any(refuses) && image::requested(*pod) == Some(facts.image())
        })?;
        Some(too_old(facts, feature, &format!("pod {} does not start", id.name)))
    })
}

fn too_old(facts: &Facts, Feature { name, .. }: &Feature, effect: &str) -> Problem {
    let message = format!(
        "spec.image: {} is too old for {name}, so {effect}: set spec.image to a newer image, or remove these settings",
        facts.image()
    );
    Problem::stalled(Reason::ImageTooOld, message)
}
