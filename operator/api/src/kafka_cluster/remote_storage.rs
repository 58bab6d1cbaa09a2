//! The bucket of tiered storage, and its rules.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::security_rules::{CA_SOURCE, NOT_A_SECRET_NAME, is_object_name};
use super::{CaSource, KafkaClusterSpec};
use crate::Violation;
use crate::rule::{Rule, check, validations};

/// The bucket that holds the records of topics with `remote.storage.enable`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(STORAGE, &[])))]
pub struct RemoteStorage {
    /// `s3://BUCKET/PREFIX`, `gs://BUCKET/PREFIX` or `azure://CONTAINER/PREFIX`. Each cluster needs its own prefix.
    /// Under `ottla up` also `file:///DIRECTORY`, or `file:NAME` for `buckets/NAME` in the data directory.
    #[schemars(length(min = 1, max = 512))]
    pub url: String,
    /// Address of a compatible store, such as `https://minio.example.com:9000`. Defaults to the provider's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub endpoint: Option<String>,
    /// For `s3://`: the bucket's region. Defaults to `us-east-1`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub region: Option<String>,
    /// For `azure://`: the storage account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub account: Option<String>,
    /// The CAs that verify the endpoint. Defaults to the public CAs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<CaSource>,
    /// How the brokers log in. Required, except for a directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub credentials: Option<BucketCredentials>,
    /// A proxy for the connections to the store. Variables such as `HTTPS_PROXY` are ignored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proxy: Option<BucketProxy>,
    /// The key with which the store encrypts new objects: a KMS key's id, ARN or alias for `s3://`, its resource name
    /// for `gs://`, or an encryption scope for `azure://`. Defaults to the bucket's encryption.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub kms_key: Option<String>,
    /// Continuously backs up all topics to the bucket, with group offsets, configs, ACLs, credentials and quotas.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub backup: bool,
    /// Makes the backup also keep the operator's CAs, the refused certificates and the users' generated credentials,
    /// encrypted with this key, so that a rebuild changes nothing for clients. Keep a copy of the key outside Kubernetes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_backup_key: Option<SecretBackupKey>,
    /// Ends the retention hold of a restored topic this long after its restore, so that its expired records are deleted.
    /// Without it, a hold lasts until an administrator acts. A change applies to existing holds, and restarts no pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 315_360_000))]
    pub retention_hold_seconds: Option<u32>,
    /// Takes over a bucket whose generation is lower; its previous owner can then only read. The condition
    /// `RemoteStorageReady` names the value when one is needed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub takeover_generation: Option<u32>,
    /// Confirms that a changed `url`, `endpoint` or `account` has all objects of the previous location. Its value is
    /// that location, from `status.remoteLocation`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1200))]
    pub moved_from: Option<String>,
}

/// The credentials for a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(CREDENTIALS, &[])))]
pub struct BucketCredentials {
    /// Where they come from.
    #[serde(rename = "type", default)]
    pub kind: BucketCredentialsType,
    /// For `secret`: a Secret with `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, with `credentials.json`, or with
    /// `AZURE_STORAGE_ACCOUNT_KEY`. A change of its content restarts no pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,
}

/// Where the credentials for a bucket come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BucketCredentialsType {
    /// The Secret `secretName`.
    #[default]
    Secret,
    /// The cloud identity of the pods' ServiceAccount, whose annotations are in `spec.serviceAccount`.
    WorkloadIdentity,
    /// The brokers' environment variables.
    Environment,
}

/// The key with which the operator encrypts its secrets for the backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(SECRET_BACKUP_KEY, &[])))]
pub struct SecretBackupKey {
    /// A Secret whose entry `key` has at least 32 random characters, as from `openssl rand -base64 32`. After a change of
    /// the key, its entry `previous-key` can hold the one before.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
}

/// A proxy that tunnels connections with CONNECT.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(PROXY, &[])))]
pub struct BucketProxy {
    /// `http://HOST:PORT`. TLS to the store runs inside the tunnel.
    #[schemars(length(min = 1, max = 512))]
    pub url: String,
    /// A Secret with the proxy's `username` and `password`. A change of its content restarts no pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,
}

impl RemoteStorage {
    /// The feature whose level 1 allows tiered topics.
    pub const FEATURE: &str = "ottla.remote.version";
    /// The level of [`Self::FEATURE`] that makes recovery points immutable. New clusters begin with it.
    pub const IMMUTABLE_LEVEL: i16 = 2;
    /// The broker config that carries `retentionHoldSeconds`.
    pub const RETENTION_HOLD_KEY: &str = "ottla.remote.restore.retention.hold.ms";

    /// The value of [`Self::RETENTION_HOLD_KEY`]; `None` if holds do not end by themselves.
    pub fn retention_hold_ms(&self) -> Option<i64> {
        self.retention_hold_seconds.map(|seconds| i64::from(seconds) * 1000)
    }

    /// The path of a `file:` URL: an absolute one, or a name.
    pub fn directory(&self) -> Option<&str> {
        directory(&self.url)
    }

    /// The Secret with the credentials, if they come from one.
    pub fn secret_name(&self) -> Option<&str> {
        self.credentials.as_ref()?.secret_name.as_deref()
    }

    /// The Secret with the proxy's login, if there is one.
    pub fn proxy_secret_name(&self) -> Option<&str> {
        self.proxy.as_ref()?.secret_name.as_deref()
    }

    /// Whether `proxy` or `kmsKey` is set.
    pub fn has_proxy_or_kms_key(&self) -> bool {
        self.proxy.is_some() || self.kms_key.is_some()
    }

    /// Whether the credentials are those of the pods' ServiceAccount.
    pub fn has_workload_identity(&self) -> bool {
        self.credentials.as_ref().is_some_and(|it| it.kind == BucketCredentialsType::WorkloadIdentity)
    }

    /// Everything that says where the objects are, as one text.
    pub fn location(&self) -> String {
        let parts = [Some(&self.url), self.account.as_ref(), self.endpoint.as_ref()].into_iter().flatten();
        parts.map(|part| part.trim_end_matches('/')).collect::<Vec<_>>().join(" at ")
    }

    /// Why a cluster whose objects are at the location `used` must not get these settings, if it must not.
    pub fn unconfirmed_move(&self, used: &str) -> Option<String> {
        let location = self.location();
        (location != used && self.moved_from.as_deref() != Some(used)).then(|| {
            format!(
                "the cluster's objects are in {used}, and {location} may lack them: restore the previous value; or \
                 stop the cluster, copy all objects, and set spec.remoteStorage.movedFrom to \"{used}\" (a new \
                 endpoint of the same store needs only that field)"
            )
        })
    }
}

pub(super) const NOT_A_BUCKET_URL: &str = "use s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or azure://CONTAINER/PREFIX, \
    with letters, digits, '.', '_' and '-'; under 'ottla up' also file:NAME or file:///DIRECTORY";

/// [`is_bucket_url`] for `self.url`.
macro_rules! bucket_url_cel {
    () => {
        "self.url.matches('^(s3|gs|azure):/(/[A-Za-z0-9_][A-Za-z0-9._-]*)+/?$') || \
         self.url.matches('^file:([A-Za-z0-9_][A-Za-z0-9._-]*$|///[^/])')"
    };
}
pub(super) use bucket_url_cel;

const STORAGE: &[Rule<RemoteStorage>] = &[
    Rule {
        field: "url",
        message: NOT_A_BUCKET_URL,
        cel: bucket_url_cel!(),
        holds: |it| is_bucket_url(&it.url),
    },
    Rule {
        field: "endpoint",
        message: "use https://HOST:PORT or http://HOST:PORT, without credentials or a query",
        cel: "!has(self.endpoint) || self.endpoint.matches('^https?://[[A-Za-z0-9][][A-Za-z0-9._:/-]*$')",
        holds: |it| {
            it.endpoint.as_deref().is_none_or(|endpoint| {
                let Some(("http" | "https", rest)) = endpoint.split_once("://") else { return false };
                consists_of(rest, "[", "[]._:/-")
            })
        },
    },
    Rule {
        field: "region",
        message: "only an s3:// URL takes a region, such as eu-west-1",
        cel: "!has(self.region) || self.url.startsWith('s3:') && self.region.matches('^[A-Za-z0-9][A-Za-z0-9_-]*$')",
        holds: |it| {
            it.region
                .as_deref()
                .is_none_or(|region| it.url.starts_with("s3:") && consists_of(region, "", "_-"))
        },
    },
    Rule {
        field: "",
        message: "an azure:// URL needs account, the name of the storage account in letters and digits; other URLs \
                  take none",
        cel: "has(self.account) == self.url.startsWith('azure:') && \
              (!has(self.account) || self.account.matches('^[A-Za-z0-9]+$'))",
        holds: |it| {
            it.account.is_some() == it.url.starts_with("azure:")
                && it.account.as_deref().is_none_or(|account| consists_of(account, "", ""))
        },
    },
    Rule {
        field: "",
        message: "a bucket needs credentials: {secretName: NAME}, {type: workload-identity} or {type: environment}",
        cel: "self.url.startsWith('file:') || has(self.credentials)",
        holds: |it| it.directory().is_some() || it.credentials.is_some(),
    },
    Rule {
        field: "",
        message: "a directory takes no endpoint, ca or credentials: remove them",
        cel: "!self.url.startsWith('file:') || !(has(self.endpoint) || has(self.ca) || has(self.credentials))",
        holds: |it| {
            it.directory().is_none() || (it.endpoint.is_none() && it.ca.is_none() && it.credentials.is_none())
        },
    },
    Rule {
        field: "",
        message: "a directory takes no proxy or kmsKey: remove them",
        cel: "!self.url.startsWith('file:') || !(has(self.proxy) || has(self.kmsKey))",
        holds: |it| it.directory().is_none() || !it.has_proxy_or_kms_key(),
    },
    Rule {
        field: "secretBackupKey",
        message: "the secrets are a part of the backup: set backup to true, or remove this field",
        cel: "!has(self.secretBackupKey) || has(self.backup) && self.backup",
        holds: |it| it.secret_backup_key.is_none() || it.backup,
    },
    Rule {
        field: "kmsKey",
        message: "use a key's id, ARN or alias for s3://, projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/KEY \
                  for gs://, or the name of an encryption scope for azure://",
        cel: "!has(self.kmsKey) || self.kmsKey.matches('^[A-Za-z0-9][A-Za-z0-9._:/-]*$') && \
              (!self.url.startsWith('gs:') || self.kmsKey.startsWith('projects/')) && \
              (!self.url.startsWith('azure:') || self.kmsKey.matches('^[A-Za-z0-9-]+$'))",
        holds: |it| {
            it.kms_key.as_deref().is_none_or(|key| {
                consists_of(key, "", "._:/-")
                    && (!it.url.starts_with("gs:") || key.starts_with("projects/"))
                    && (!it.url.starts_with("azure:") || consists_of(key, "", "-"))
            })
        },
    },
];

const SECRET_BACKUP_KEY: &[Rule<SecretBackupKey>] = &[Rule {
    field: "secretName",
    message: NOT_A_SECRET_NAME,
    cel: "self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')",
    holds: |it| is_object_name(&it.secret_name),
}];

const PROXY: &[Rule<BucketProxy>] = &[
    Rule {
        field: "url",
        message: "use http://HOST:PORT, also for a store with HTTPS; a login belongs in the Secret secretName",
        cel: "self.url.matches('^http://([A-Za-z0-9][A-Za-z0-9._-]*|[[][0-9A-Fa-f:]+[]]):\
              ([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])/?$')",
        holds: |it| is_proxy_url(&it.url),
    },
    Rule {
        field: "secretName",
        message: NOT_A_SECRET_NAME,
        cel: "!has(self.secretName) || \
              self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')",
        holds: |it| it.secret_name.as_deref().is_none_or(is_object_name),
    },
];

const CREDENTIALS: &[Rule<BucketCredentials>] = &[
    Rule {
        field: "",
        message: "set either secretName, or the type workload-identity or environment",
        cel: "has(self.secretName) == (self.type == 'secret')",
        holds: |it| it.secret_name.is_some() == (it.kind == BucketCredentialsType::Secret),
    },
    Rule {
        field: "secretName",
        message: NOT_A_SECRET_NAME,
        cel: "!has(self.secretName) || \
              self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')",
        holds: |it| it.secret_name.as_deref().is_none_or(is_object_name),
    },
];

/// Adds the violations.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    let Some(storage) = &spec.remote_storage else { return };
    check(STORAGE, "spec.remoteStorage", storage, violations);
    if let Some(credentials) = &storage.credentials {
        check(CREDENTIALS, "spec.remoteStorage.credentials", credentials, violations);
    }
    if let Some(key) = &storage.secret_backup_key {
        check(SECRET_BACKUP_KEY, "spec.remoteStorage.secretBackupKey", key, violations);
    }
    if let Some(proxy) = &storage.proxy {
        check(PROXY, "spec.remoteStorage.proxy", proxy, violations);
    }
    if let Some(ca) = &storage.ca {
        check(CA_SOURCE, "spec.remoteStorage.ca", ca, violations);
    }
}

pub(super) fn is_bucket_url(url: &str) -> bool {
    match url.split_once("://") {
        Some(("s3" | "gs" | "azure", path)) => path.strip_suffix('/').unwrap_or(path).split('/').all(is_name),
        Some(("file", path)) => path.strip_prefix('/').is_some_and(|rest| rest.starts_with(|c| c != '/')),
        _ => url.strip_prefix("file:").is_some_and(is_name),
    }
}

pub(super) fn directory(url: &str) -> Option<&str> {
    url.strip_prefix("file://").or_else(|| url.strip_prefix("file:"))
}

fn is_proxy_url(url: &str) -> bool {
    let address = url.strip_suffix('/').unwrap_or(url).strip_prefix("http://");
    let Some((host, port)) = address.and_then(|it| it.rsplit_once(':')) else { return false };

    let is_host = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(ipv6) => !ipv6.is_empty() && ipv6.chars().all(|c| c.is_ascii_hexdigit() || c == ':'),
        None => consists_of(host, "", "._-"),
    };
    let is_port = !port.starts_with(['0', '+']) && port.parse::<u16>().is_ok();
    is_host && is_port
}

fn is_name(text: &str) -> bool {
    consists_of(text, "_", "._-")
}

/// Whether a text has only letters, digits and `others`, and starts with a letter, a digit or one of `first`.
fn consists_of(text: &str, first: &str, others: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphanumeric() || first.contains(c))
        && text.chars().all(|c| c.is_ascii_alphanumeric() || others.contains(c))
}
