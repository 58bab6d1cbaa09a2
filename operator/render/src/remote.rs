//! The keys of tiered storage, the backup and a restore.

use std::collections::BTreeMap;

use api::{BucketCredentialsType, KafkaClusterSpec, RemoteStorage};
use serde::{Deserialize, Serialize};

use crate::{NodeRole, NodeSpec};

/// The prefixes of the ServiceAccount annotations that a platform reads only when a pod is created.
const IDENTITY_PREFIXES: [&str; 3] = ["azure.workload.identity/", "eks.amazonaws.com/", "iam.gke.io/"];

/// A node's bucket. Any difference needs a restart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeRemote {
    /// The part of `spec.remoteStorage` that the node needs.
    pub storage: RemoteStorage,
    /// What distinguishes the cluster from copies of its volumes.
    pub owner: String,
    /// The directory that holds [`Self::CREDENTIALS`], [`Self::PROXY`] and [`Self::CA`].
    pub dir: String,
    /// The annotations of the ServiceAccount that select a workload identity.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub identity: BTreeMap<String, String>,
}

impl NodeRemote {
    /// The directory with the files of the credentials.
    pub const CREDENTIALS: &str = "credentials";
    /// The directory with the files of the proxy's login.
    pub const PROXY: &str = "proxy";
    /// The directory with [`Self::CA_FILE`].
    pub const CA: &str = "ca";
    /// The file with the CAs of the endpoint.
    pub const CA_FILE: &str = "ca.crt";

    /// The settings of a pod, without an owner. A controller never contacts the store, so it gets only the URL.
    pub(crate) fn from_spec(spec: &KafkaClusterSpec, is_broker: bool) -> Option<Self> {
        // The time of retention holds is a dynamic default, so that its change restarts no pod.
        let mut storage =
            RemoteStorage { moved_from: None, retention_hold_seconds: None, ..*spec.remote_storage.clone()? };
        // Only the operator reads that key.
        storage.secret_backup_key = None;
        if !is_broker {
            storage.endpoint = None;
            storage.region = None;
            storage.ca = None;
            storage.credentials = None;
            storage.proxy = None;
            storage.kms_key = None;
            storage.takeover_generation = None;
        }

        let mut identity = spec.service_account.clone().unwrap_or_default().annotations;
        identity.retain(|key, _| {
            storage.has_workload_identity() && IDENTITY_PREFIXES.iter().any(|prefix| key.starts_with(prefix))
        });
        Some(Self { storage, owner: String::new(), dir: "/etc/ottla-remote".to_owned(), identity })
    }

    pub(crate) fn entries(&self) -> impl Iterator<Item = (String, String)> {
        let Self { storage, owner, dir, .. } = self;
        let source = storage.credentials.as_ref().map(|credentials| match credentials.kind {
            BucketCredentialsType::Secret => "file",
            BucketCredentialsType::WorkloadIdentity => "workload-identity",
            BucketCredentialsType::Environment => "environment",
        });

        let entries = [
            ("ottla.remote.url", Some(storage.url.clone())),
            ("ottla.remote.endpoint", storage.endpoint.clone()),
            ("ottla.remote.region", storage.region.clone()),
            ("ottla.remote.azure.account", storage.account.clone()),
            (
                "ottla.remote.truststore.location",
                storage.ca.as_ref().map(|_| format!("{dir}/{}/{}", Self::CA, Self::CA_FILE)),
            ),
            ("ottla.remote.credentials.source", source.map(str::to_owned)),
            (
                "ottla.remote.credentials.location",
                storage.secret_name().map(|_| format!("{dir}/{}", Self::CREDENTIALS)),
            ),
            ("ottla.remote.proxy.url", storage.proxy.as_ref().map(|proxy| proxy.url.clone())),
            (
                "ottla.remote.proxy.credentials.location",
                storage.proxy_secret_name().map(|_| format!("{dir}/{}", Self::PROXY)),
            ),
            ("ottla.remote.kms.key", storage.kms_key.clone()),
            ("ottla.remote.backup.enable", storage.backup.then(|| "true".to_owned())),
            ("ottla.remote.owner", Some(owner.clone())),
            ("ottla.remote.takeover.generation", storage.takeover_generation.map(|it| it.to_string())),
        ];
        entries.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?)))
    }
}

/// The keys of a restore. A controller only needs to know that there is one.
pub(crate) fn restore_entries(spec: &NodeSpec) -> Vec<(String, String)> {
    let Some(restore) = &spec.restore else { return Vec::new() };
    let mut entries = vec![("ottla.restore.point", restore.point().to_owned())];
    if spec.roles.contains(&NodeRole::Broker) {
        entries.extend([
            ("ottla.restore.takeover", restore.take_over.to_string()),
            ("ottla.restore.topics", restore.topics.join(",")),
            ("ottla.restore.exclude.topics", restore.exclude_topics.join(",")),
            ("ottla.restore.brokers", spec.broker_count.to_string()),
        ]);
        // Older brokers do not know these keys.
        entries.extend(restore.exact.then(|| ("ottla.restore.exact", "true".to_owned())));
        entries.extend(restore.until.clone().map(|until| ("ottla.restore.until", until)));
        entries
            .extend(restore.if_backup_exists.then(|| ("ottla.restore.if.backup.exists", "true".to_owned())));
    }

    entries
        .into_iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(key, value)| (key.to_owned(), value))
        .collect()
}

/// The keys that only pods get. They are no part of the [`NodeSpec`], so they change no pod template, and the agent of an
/// image writes them only if that image's broker knows them.
pub(crate) fn pod_entries(spec: &NodeSpec) -> Vec<(String, String)> {
    let has_backup = spec.remote.as_ref().is_some_and(|remote| remote.storage.backup);
    Vec::from_iter(has_backup.then(|| ("ottla.remote.backup.at.shutdown".to_owned(), "true".to_owned())))
}
