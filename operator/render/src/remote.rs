//! The keys of tiered storage.

use std::collections::BTreeMap;

use api::{BucketCredentialsType, KafkaClusterSpec, RemoteStorage};
use serde::{Deserialize, Serialize};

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
    /// The directory that holds [`Self::CREDENTIALS`] and [`Self::CA`].
    pub dir: String,
    /// The annotations of the ServiceAccount that select a workload identity.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub identity: BTreeMap<String, String>,
}

impl NodeRemote {
    /// The directory with the files of the credentials.
    pub const CREDENTIALS: &str = "credentials";
    /// The directory with [`Self::CA_FILE`].
    pub const CA: &str = "ca";
    /// The file with the CAs of the endpoint.
    pub const CA_FILE: &str = "ca.crt";

    /// The settings of a pod, without an owner. A controller never contacts the store, so it gets only the URL.
    pub(crate) fn of(spec: &KafkaClusterSpec, is_broker: bool) -> Option<Self> {
        let mut storage = RemoteStorage { moved_from: None, ..*spec.remote_storage.clone()? };
        if !is_broker {
            (storage.endpoint, storage.region, storage.ca) = (None, None, None);
            (storage.credentials, storage.takeover_generation) = (None, None);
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
            ("ottla.remote.owner", Some(owner.clone())),
            ("ottla.remote.takeover.generation", storage.takeover_generation.map(|it| it.to_string())),
        ];
        entries.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?)))
    }
}
