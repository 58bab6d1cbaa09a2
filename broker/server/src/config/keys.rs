//! The known keys (Kafka's table and Ottla's own), and the remarks on those without an effect.

use controller::config::{
    applies_per_listener, broker_key, broker_key_of_name, has_effect, validate_topic_default,
};

use super::{ConfigError, Remark, unknown_keys};
use crate::properties::{Place, Properties, Property};

pub(super) const HTTP_LISTENER: &str = "ottla.http.listener";
pub(super) const EXTRA_PORTS: &str = "ottla.listeners.extra.ports";
pub(super) const RELOAD_ADVERTISED: &str = "ottla.advertised.listeners.reload";
pub(super) const REPLICATION_ONLY: &str = "ottla.replication.by.inter.broker.listener.only";
pub(super) const PEER_DOMAIN: &str = "ottla.peer.domain";
pub(super) const LOG_CHECK_BYTES: &str = "ottla.log.check.max.bytes.per.second";
pub(super) const LOG_DIR_RESERVE: &str = "ottla.log.dir.reserved.bytes";
pub(super) const PRODUCE_VALIDATION: &str = "ottla.produce.validation";
pub(super) const MEMORY_LIMIT: &str = "ottla.memory.limit.bytes";
pub(super) const REMOTE_OWNER: &str = "ottla.remote.owner";
pub(super) const REMOTE_TAKEOVER: &str = "ottla.remote.takeover.generation";
pub(super) const REMOTE_DELETE_DELAY: &str = "ottla.remote.delete.delay.ms";
pub(super) const RESTORE_POINT: &str = "ottla.restore.point";
pub(super) const RESTORE_TAKEOVER: &str = "ottla.restore.takeover";
pub(super) const RESTORE_EXACT: &str = "ottla.restore.exact";
pub(super) const RESTORE_UNTIL: &str = "ottla.restore.until";
pub(super) const RESTORE_IF_EXISTS: &str = "ottla.restore.if.backup.exists";
pub(super) const RESTORE_TOPICS: &str = "ottla.restore.topics";
pub(super) const RESTORE_EXCLUDED: &str = "ottla.restore.exclude.topics";
pub(super) const RESTORE_BROKERS: &str = "ottla.restore.brokers";
pub(super) const BACKUP_AT_SHUTDOWN: &str = "ottla.remote.backup.at.shutdown";
pub(super) const REMOTE_MEMORY: &str = "ottla.remote.memory.bytes";
pub(super) const TRANSPORT_ENABLE: &str = "ottla.transport.enable";
pub(super) const TRANSPORT_URL: &str = "ottla.transport.url";
pub(super) const TRANSPORT_MEMORY: &str = "ottla.transport.memory.bytes";
pub(super) const TRANSPORT_PACK_MIN: &str = "ottla.transport.pack.min.bytes";
pub(super) const TRANSPORT_WINDOW: &str = "ottla.transport.window.ms";
pub(super) const SUPER_USERS: &str = "super.users";
pub(super) const ALLOW_WITHOUT_ACLS: &str = "allow.everyone.if.no.acl.found";
pub(super) const ENFORCE: &str = "ottla.authorizer.enforce";
pub(super) const INTERNAL_LISTENERS: &str = "ottla.internal.listeners";
pub(super) const CLUSTER_STARTED: &str = "ottla.cluster.started.ms";
pub(super) const AUTHENTICATION_TIMEOUT: &str = "ottla.authentication.timeout.ms";
pub(super) const UNAUTHENTICATED_MAX: &str = "ottla.max.unauthenticated.connections";
pub(super) const REFUSED_SERIALS: &str = "ottla.ssl.refused.serials.location";
pub(super) const PLAIN_USES_SCRAM: &str = "ottla.sasl.plain.scram.credentials";
pub(super) const SERVICE_ACCOUNTS: &str = "ottla.sasl.oauthbearer.service.accounts";
pub(super) const GROUPS_CLAIM: &str = "ottla.sasl.oauthbearer.groups.claim";
pub(super) const TOKEN_TYPE: &str = "ottla.sasl.oauthbearer.token.type";
pub(super) const REQUIRED_CLAIMS: &str = "ottla.sasl.oauthbearer.required.claims";
pub(super) const FALLBACK_CLAIM: &str = "ottla.sasl.oauthbearer.sub.fallback.claim.name";
pub(super) const FALLBACK_PREFIX: &str = "ottla.sasl.oauthbearer.sub.fallback.prefix";
pub(super) const SCRAM_TOKENS_ONLY: &str = "ottla.sasl.scram.tokens.only";
pub(super) const JWKS_TRUSTSTORE: &str = "ottla.sasl.oauthbearer.jwks.truststore.location";

/// A key that is not in Kafka's table.
#[derive(Clone, Copy, Debug)]
pub struct OwnKey {
    /// Its name.
    pub name: &'static str,
    /// Whether it may have the prefix `listener.name.<listener>.`.
    pub is_per_listener: bool,
    /// Its value when it is not set.
    pub default: &'static str,
    /// Its description in `docs/reference/configuration.md`.
    pub doc: &'static str,
}

/// All own keys. Each is a string, and changing one requires a restart.
pub const OWN_KEYS: &[OwnKey] = &[
    OwnKey {
        name: HTTP_LISTENER,
        is_per_listener: false,
        default: "",
        doc: "Address of the HTTP server for `/metrics`, `/healthz` and `/readyz`, as `host:port`. If empty, \
              the server is disabled.",
    },
    OwnKey {
        name: EXTRA_PORTS,
        is_per_listener: false,
        default: "",
        doc: "A second port for some listeners, as `NAME:port`, separated by commas. It has the listener's address and \
              security, and is not advertised, so clients use it only to bootstrap.",
    },
    OwnKey {
        name: controller::IGNORE_CASE_KEY,
        is_per_listener: false,
        default: "false",
        doc: "If `true`, a controller refuses a new topic whose name differs from another's only in case. It is always \
              `true` if the file system of one of the node's log directories ignores case, as is usual on macOS.",
    },
    OwnKey {
        name: security::audit::EVENTS_KEY,
        is_per_listener: false,
        default: "Changes",
        doc: "What the audit log records: some of `Changes`, `Logins`, `Denials` and `Access`, separated by commas, \
              or `None`.",
    },
    OwnKey {
        name: security::audit::EXCLUDED_PRINCIPALS_KEY,
        is_per_listener: false,
        default: "",
        doc: "Principals whose successful logins and accesses the audit log leaves out, separated by semicolons.",
    },
    OwnKey {
        name: security::audit::FILE_KEY,
        is_per_listener: false,
        default: "",
        doc: "The file that the audit log is appended to. If empty, it goes to standard output.",
    },
    OwnKey {
        name: RELOAD_ADVERTISED,
        is_per_listener: false,
        default: "false",
        doc: "If `true`, the broker reads `advertised.listeners` from its configuration file again whenever the \
              file changes, and registers new addresses of its broker listeners without a restart.",
    },
    OwnKey {
        name: PRODUCE_VALIDATION,
        is_per_listener: false,
        default: "records",
        doc: "`records` validates every record of a produced batch, as Kafka does. `header` validates only the \
              batch header and checksum, which saves decompressing the batch, but one faulty producer can then \
              store a batch that stops the partition's consumers or makes them skip records.",
    },
    OwnKey {
        name: REPLICATION_ONLY,
        is_per_listener: false,
        default: "false",
        doc: "If `true`, replica fetches are accepted only on the inter-broker listener. When that listener \
              requires client certificates, this stops a client on another listener from impersonating a \
              replica.",
    },
    OwnKey {
        name: PEER_DOMAIN,
        is_per_listener: false,
        default: "",
        doc: "If set, the node connects only to the configured controllers and to nodes whose host name is in \
              this DNS domain. A cluster that starts on a copy of another one's data then never connects to the \
              original, whose addresses are in the metadata log.",
    },
    OwnKey {
        name: LOG_DIR_RESERVE,
        is_per_listener: false,
        default: "",
        doc: "Free disk space of each log directory that records may not use, so that metadata, deletion, \
              retention and a restart work when the directory is full. If empty, 5% of the volume, from 16 MiB \
              to 256 MiB but at most a quarter of it; 0 disables the reserve and the handover of partitions.",
    },
    OwnKey {
        name: LOG_CHECK_BYTES,
        is_per_listener: false,
        default: "10485760",
        doc: "Rate limit of the background scrub. After startup and then weekly, the broker reads its records to \
              find corruption while other replicas still have intact copies; 0 disables the scrub.",
    },
    OwnKey {
        name: MEMORY_LIMIT,
        is_per_listener: false,
        default: "",
        doc: "The [memory limit](../concepts/memory.md) from which the broker derives the sizes of its pools. If empty, the limit \
              of its cgroup; -1 for none.",
    },
    OwnKey {
        name: bucket::URL,
        is_per_listener: false,
        default: "",
        doc: "The bucket of tiered storage, on every node: `s3://BUCKET/PREFIX`, `gs://BUCKET/PREFIX`, \
              `azure://CONTAINER/PREFIX`, or `file:///DIR` for an existing directory that all brokers share. A \
              node that is only a controller never uses it, and needs none of the other keys.",
    },
    OwnKey {
        name: bucket::ENDPOINT,
        is_per_listener: false,
        default: "",
        doc: "URL of a store other than the provider's own. Requests have the bucket in their path.",
    },
    OwnKey {
        name: bucket::REGION,
        is_per_listener: false,
        default: "",
        doc: "Region of an S3 bucket. If empty, `AWS_REGION` unless the credentials are from a file, or else \
              `us-east-1`.",
    },
    OwnKey {
        name: bucket::AZURE_ACCOUNT,
        is_per_listener: false,
        default: "",
        doc: "Storage account of an Azure container.",
    },
    OwnKey {
        name: bucket::TRUSTSTORE,
        is_per_listener: false,
        default: "",
        doc: "PEM file with the CAs of the store, reloaded when it changes. By default, the system's or else \
              Mozilla's root certificates.",
    },
    OwnKey {
        name: bucket::CREDENTIALS_SOURCE,
        is_per_listener: false,
        default: "file",
        doc: "`file`; `environment` for variables of the names below, or `GOOGLE_APPLICATION_CREDENTIALS`; or \
              `workload-identity` for IRSA, EKS Pod Identity, and the workload identities of GKE and AKS. No other \
              source is tried.",
    },
    OwnKey {
        name: bucket::CREDENTIALS,
        is_per_listener: false,
        default: "",
        doc: "A directory with a file for each name, or one file of `NAME=value` lines, reloaded when it changes. \
              S3 needs `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`, and Azure \
              `AZURE_STORAGE_ACCOUNT_KEY`. Google needs a service account's key, as the file or as \
              `credentials.json` in the directory.",
    },
    OwnKey {
        name: bucket::PROXY,
        is_per_listener: false,
        default: "",
        doc: "`http://HOST:PORT` of a proxy that tunnels the connections to the store, and those with HTTPS to its \
              token service. Variables such as `HTTPS_PROXY` are ignored.",
    },
    OwnKey {
        name: bucket::PROXY_CREDENTIALS,
        is_per_listener: false,
        default: "",
        doc: "The proxy's `username` and `password`: a directory with these files, or one file of `NAME=value` \
              lines, reloaded when it changes. If empty and the credentials are from the environment, \
              `BUCKET_PROXY_USERNAME` and `BUCKET_PROXY_PASSWORD`.",
    },
    OwnKey {
        name: bucket::KMS_KEY,
        is_per_listener: false,
        default: "",
        doc: "The key with which the store encrypts new objects: a KMS key's id, ARN or alias for S3, its resource \
              name for Google, or an encryption scope for Azure. If empty, the bucket's default.",
    },
    OwnKey {
        name: BACKUP_AT_SHUTDOWN,
        is_per_listener: false,
        default: "false",
        doc: "Whether a node that is told to stop first waits for [a last recovery point](../backup/how-it-works.md#the-last-point), \
              for at most 15 seconds. Set it on the controllers too. The operator's pods set it.",
    },
    OwnKey {
        name: REMOTE_OWNER,
        is_per_listener: false,
        default: "",
        doc: "Distinguishes clusters with the same id, such as copies of volumes. Only the cluster whose id and \
              owner the bucket records writes to it.",
    },
    OwnKey {
        name: REMOTE_TAKEOVER,
        is_per_listener: false,
        default: "0",
        doc: "The cluster takes over a bucket whose generation is lower, and the former owner stops writing.",
    },
    OwnKey {
        name: REMOTE_DELETE_DELAY,
        is_per_listener: false,
        default: "86400000",
        doc: "How long every recovery point, and the objects of a deleted topic or a truncated partition, stay in the bucket. A restored cluster that does not set it has the original's value.",
    },
    OwnKey {
        name: REMOTE_MEMORY,
        is_per_listener: false,
        default: "",
        doc: "Memory for uploads, downloads and their indexes, from 2 MiB to 2 GiB. If empty, 1/16 of the memory \
              limit up to 512 MiB, or 128 MiB without a limit.",
    },
    OwnKey {
        name: TRANSPORT_ENABLE,
        is_per_listener: false,
        default: "false",
        doc: "Enables the [bucket transport](../concepts/zones.md#replication-through-the-bucket), for topics with \
              `ottla.transport=bucket`. It needs `ottla.remote.url` and `broker.rack`.",
    },
    OwnKey {
        name: TRANSPORT_URL,
        is_per_listener: false,
        default: "",
        doc: "Another bucket for the transport, with the other settings of `ottla.remote.url`. All brokers need the same.",
    },
    OwnKey {
        name: TRANSPORT_MEMORY,
        is_per_listener: false,
        default: "",
        doc: "Memory for the batches on their way through the bucket, from 1 MiB to 1 GiB. If empty, 1/16 of the memory \
              limit up to 512 MiB, or 128 MiB without a limit.",
    },
    OwnKey {
        name: TRANSPORT_PACK_MIN,
        is_per_listener: false,
        default: "131072",
        doc: "Less than this in one window is sent directly, because the requests would cost more. At most 4 MiB.",
    },
    OwnKey {
        name: TRANSPORT_WINDOW,
        is_per_listener: false,
        default: "200",
        doc: "The time between two packs, from 1 to 1000. A shorter one lowers the latency, and needs more requests.",
    },
    OwnKey {
        name: RESTORE_POINT,
        is_per_listener: false,
        default: "",
        doc: "Set on all nodes of a new cluster, [restores](../backup/how-it-works.md) it from the bucket: `latest`, a \
              recovery point's name, `pin:NAME`, or the newest before a time such as `2027-01-31T12:00:00Z`.",
    },
    OwnKey {
        name: RESTORE_EXACT,
        is_per_listener: false,
        default: "false",
        doc: "Whether the restore ends exactly at its recovery point. Otherwise it includes the intact records that were uploaded later.",
    },
    OwnKey {
        name: RESTORE_UNTIL,
        is_per_listener: false,
        default: "",
        doc: "The [time](../backup/how-it-works.md#to-a-time) at which the restore ends, such as `2027-01-31T12:00:00Z`. The \
              point must be `latest`.",
    },
    OwnKey {
        name: RESTORE_IF_EXISTS,
        is_per_listener: false,
        default: "false",
        doc: "Whether a new cluster starts empty if its bucket has no backup. Otherwise it restores the backup, and takes \
              the bucket over [once its owner is gone](../backup/how-it-works.md#one-manifest-for-the-first-day-and-for-a-disaster).",
    },
    OwnKey {
        name: RESTORE_TAKEOVER,
        is_per_listener: false,
        default: "false",
        doc: "Whether the restored cluster becomes the bucket's owner, [unless that still runs](../backup/how-it-works.md#the-owner-must-be-gone). Otherwise it only reads the bucket.",
    },
    OwnKey {
        name: RESTORE_TOPICS,
        is_per_listener: false,
        default: "",
        doc: "The topics to restore, separated by commas. If empty, all.",
    },
    OwnKey {
        name: RESTORE_EXCLUDED,
        is_per_listener: false,
        default: "",
        doc: "The topics not to restore, separated by commas.",
    },
    OwnKey {
        name: RESTORE_BROKERS,
        is_per_listener: false,
        default: "0",
        doc: "How many brokers a restore waits for before it places replicas. If 0, the highest replication factor.",
    },
    OwnKey {
        name: SUPER_USERS,
        is_per_listener: false,
        default: "",
        doc: "Principals that the authorizer never restricts, separated by semicolons, such as \
              `User:admin;User:CN=ops`.",
    },
    OwnKey {
        name: ALLOW_WITHOUT_ACLS,
        is_per_listener: false,
        default: "false",
        doc: "If `true`, everyone may use a resource for which no principal has an ACL.",
    },
    OwnKey {
        name: ENFORCE,
        is_per_listener: false,
        default: "true",
        doc: "If `false`, the authorizer stores ACLs and logs what they would deny, but allows everything.",
    },
    OwnKey {
        name: INTERNAL_LISTENERS,
        is_per_listener: false,
        default: "",
        doc: "Listeners whose peers are the reserved super user `Ottla:node`. Each must use SSL with \
              `ssl.client.auth=required`, and trust a CA that signs only for nodes. A certificate whose common name \
              starts with `Ottla schema registry` gets only the rights of the schema registry.",
    },
    OwnKey {
        name: CLUSTER_STARTED,
        is_per_listener: false,
        default: "0",
        doc: "When the operator or `ottla up` started the cluster, in milliseconds since 1970. A user that a `KafkaUser` has \
              owned [logs in](../concepts/users.md#access-needs-a-resource) once its resource is confirmed for this start.",
    },
    OwnKey {
        name: AUTHENTICATION_TIMEOUT,
        is_per_listener: false,
        default: "30000",
        doc: "Time that a new connection has for its TLS handshake and SASL login.",
    },
    OwnKey {
        name: UNAUTHENTICATED_MAX,
        is_per_listener: false,
        default: "2048",
        doc: "Maximum number of connections on each listener that have not authenticated yet. Beyond it, \
              the oldest of them is closed.",
    },
    OwnKey {
        name: credentials::KEY_LOCATION,
        is_per_listener: true,
        default: "",
        doc: "PEM file with the private key, if `ssl.keystore.location` has only the certificates.",
    },
    OwnKey {
        name: REFUSED_SERIALS,
        is_per_listener: true,
        default: "",
        doc: "Comma-separated files with the serial numbers of refused client certificates, in \
              hexadecimal, one on each line. A missing file is empty, and logged. Changes also end open sessions.",
    },
    OwnKey {
        name: SCRAM_TOKENS_ONLY,
        is_per_listener: true,
        default: "false",
        doc: "If `true`, SCRAM accepts delegation tokens and no passwords.",
    },
    OwnKey {
        name: GROUPS_CLAIM,
        is_per_listener: true,
        default: "",
        doc: "The claim of a token that lists its user's [groups](../operations/use-oauth.md#acls-for-groups): a name, or \
              the path to a nested claim as a JSON list of names.",
    },
    OwnKey {
        name: TOKEN_TYPE,
        is_per_listener: true,
        default: "",
        doc: "The type that a token must have in its claim `typ` or `token_type`, or in the `typ` of its header. A token \
              that declares itself an ID token is refused, unless this is `ID`.",
    },
    OwnKey {
        name: REQUIRED_CLAIMS,
        is_per_listener: true,
        default: "",
        doc: "Claims that a token must have, as JSON: `[{\"claim\": [\"azp\"], \"values\": [\"shop\"]}]`.",
    },
    OwnKey {
        name: FALLBACK_CLAIM,
        is_per_listener: true,
        default: "",
        doc: "The claim that names the principal if a token lacks that of `sasl.oauthbearer.sub.claim.name`.",
    },
    OwnKey {
        name: FALLBACK_PREFIX,
        is_per_listener: true,
        default: "",
        doc: "Text that is put before a name from the fallback claim.",
    },
    OwnKey {
        name: SERVICE_ACCOUNTS,
        is_per_listener: true,
        default: "false",
        doc: "If `true`, OAUTHBEARER accepts only [ServiceAccounts](../operations/use-service-accounts.md), and no other \
              login on this node may have a name that starts with `system:serviceaccount:`. The expected issuer \
              defaults to the member `issuer` of the key set.",
    },
    OwnKey {
        name: PLAIN_USES_SCRAM,
        is_per_listener: true,
        default: "false",
        doc: "If `true`, PLAIN verifies users that are not in `sasl.jaas.config` against their SCRAM \
              credentials.",
    },
    OwnKey {
        name: JWKS_TRUSTSTORE,
        is_per_listener: true,
        default: "",
        doc: "PEM file with the CAs of the JWKS endpoint. By default, the system's or else Mozilla's root \
              certificates.",
    },
];

/// The own key that `name` sets, with or without a listener's and a mechanism's prefix.
pub(super) fn own_key(name: &str) -> Option<&'static OwnKey> {
    let is_prefixed = |key: &OwnKey| {
        name.starts_with("listener.name.")
            && name.strip_suffix(key.name).is_some_and(|prefix| prefix.ends_with('.'))
    };
    OWN_KEYS.iter().find(|key| key.name == name || key.is_per_listener && is_prefixed(key))
}

/// The prefixes of keys for tiered storage plug-ins.
const PLUGIN_PREFIXES: &[&str] = &["rlmm.config.", "rsm.config."];

const POLICY_CLASSES: &str = "Ottla has topic policies (ottla.topic.policies), and Java classes are";

/// Keys that must keep their default because ignoring them would be unsafe, each with the subject of its error message.
pub const UNSUPPORTED: &[(&str, &str)] = &[
    ("alter.config.policy.class.name", POLICY_CLASSES),
    ("client.quota.callback.class", "quota callbacks are"),
    ("config.providers", "config providers are"),
    ("create.topic.policy.class.name", POLICY_CLASSES),
    ("group.streams.topology.description.plugin.class", "plugins for topology descriptions are"),
];

/// The prefixes of keys that are safe to ignore: they tune Kafka's implementation.
const HARMLESS: &[&str] = &["group.share.", "group.streams.", "share.coordinator."];

/// Checks every name and value. The error lists the invalid values and then the unknown keys, each in the order of the
/// file.
pub(super) fn check(properties: &Properties) -> Result<Vec<Remark>, ConfigError> {
    let mut entries: Vec<(&String, &Property)> = properties.iter().collect();
    entries.sort_by_key(|(_, entry)| entry.place);
    check_continuations(&entries)?;

    let invalid = entries.iter().filter_map(|(name, entry)| {
        let message = check_value(name, &entry.value).err()?;
        Some(ConfigError { place: Some(entry.place), message })
    });
    let unknown = entries.iter().filter(|(name, _)| !is_known(name));
    let unknown: Vec<(&str, Place)> = unknown.map(|(name, entry)| (name.as_str(), entry.place)).collect();
    let joined = invalid.chain(unknown_keys::error(&unknown)).reduce(|mut all, next| {
        all.message.push_str("; ");
        all.message.push_str(&next.to_string());
        all
    });
    joined.map_or_else(|| Ok(remarks(&entries)), Err)
}

/// Without backslashes, the further lines of a private key or a JAAS entry are unknown keys, which must not be printed.
fn check_continuations(entries: &[(&String, &Property)]) -> Result<(), ConfigError> {
    for pair in entries.windows(2) {
        let [(name, entry), (next, next_entry)] = pair else { continue };
        let is_complete = entry.value.ends_with(';') || entry.value.contains("-----END ");
        let may_continue = ["sasl.jaas.config", "ssl.keystore.key"].iter().any(|key| name.ends_with(key));
        if may_continue && !is_complete && !is_known(next) {
            let message = format!(
                "the value of {name} seems to continue at {}; end each of its lines but the last with \\",
                next_entry.place
            );
            return Err(ConfigError { place: Some(entry.place), message });
        }
    }
    Ok(())
}

/// Checks the value of one key, without regard to the others.
///
/// # Errors
/// Why the value is invalid.
pub fn check_value(name: &str, value: &str) -> Result<(), String> {
    let Some(key) = broker_key_of_name(name) else { return Ok(()) };
    if key.name == security::topic_policy::CONFIG_KEY {
        return Err(format!(
            "{name} is a dynamic config; remove it here, and run: ottla configs set broker default {name}=JSON"
        ));
    }

    match key.parse(value) {
        Ok(_) => validate_topic_default(name, value),
        Err(invalid) => Err(format!(
            "invalid value '{}' for {name}: {}{}",
            unknown_keys::printable(&invalid.value),
            invalid.reason,
            syntax_hint(&invalid.value)
        )),
    }
}

/// Explains the habits from shell scripts and INI files that a properties file takes literally.
fn syntax_hint(value: &str) -> &'static str {
    if value.starts_with(['"', '\'']) {
        " (quotes are part of the value; remove them)"
    } else if value.contains('#') {
        " (a comment must be on a line of its own)"
    } else {
        ""
    }
}

/// Whether `server.properties` may have this key.
pub fn is_known(name: &str) -> bool {
    broker_key_of_name(name).is_some()
        || own_key(name).is_some()
        || PLUGIN_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}

fn remarks(entries: &[(&String, &Property)]) -> Vec<Remark> {
    let mut remarks = Vec::new();
    for (name, entry) in entries {
        if let (Some(earlier), Place::Line(_)) = (entry.replaces, entry.place) {
            remarks.push(Remark::Warning(format!("{name} at {earlier} is overridden at {}", entry.place)));
        }
    }

    let is_given = |name: &str| entries.iter().any(|(given, _)| given.as_str() == name);
    for order in [
        ["log.retention.ms", "log.retention.minutes", "log.retention.hours"].as_slice(),
        &["log.roll.ms", "log.roll.hours"],
        &["log.roll.jitter.ms", "log.roll.jitter.hours"],
        &["log.dirs", "log.dir"],
    ] {
        let mut given = order.iter().filter(|name| is_given(name));
        if let Some(first) = given.next() {
            remarks.extend(
                given.map(|other| Remark::Warning(format!("{other} is ignored because {first} is set"))),
            );
        }
    }

    let without_effect = entries.iter().filter(|(name, entry)| !is_honoured(name, &entry.value));
    let (harmless, ignored): (Vec<&str>, Vec<&str>) =
        without_effect.map(|(name, _)| name.as_str()).partition(|name| {
            HARMLESS.iter().any(|harmless| name.starts_with(harmless))
                || broker_key(name).is_some_and(|key| key.internal)
        });
    if !ignored.is_empty() {
        remarks
            .push(Remark::Warning(format!("keys without an effect in this version: {}", ignored.join(", "))));
    }

    if !harmless.is_empty() {
        remarks.push(Remark::Notice(format!(
            "ignoring keys that only tune Apache Kafka: {}",
            harmless.join(", ")
        )));
    }
    remarks
}

/// Whether the entry has an effect here, or would have none in Kafka either.
fn is_honoured(name: &str, value: &str) -> bool {
    let for_listener = || broker_key_of_name(name).filter(|key| applies_per_listener(key));
    match broker_key(name).or_else(for_listener) {
        Some(key) => {
            let is_default = value.is_empty() || key.parse(value).ok() == key.default_value();
            has_effect(key) || is_default
        }
        None => own_key(name).is_some(),
    }
}

#[cfg(test)]
mod tests {
    use controller::config::is_own_static_key;

    use super::OWN_KEYS;

    #[test]
    fn controllers_refuse_every_own_key_at_run_time() {
        for key in OWN_KEYS {
            assert!(is_own_static_key(key.name), "{}", key.name);
            assert!(!key.is_per_listener || is_own_static_key(&format!("listener.name.tls.{}", key.name)));
        }
    }
}
