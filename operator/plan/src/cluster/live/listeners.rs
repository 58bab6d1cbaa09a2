//! What is observed and stored for a cluster's listeners.

use std::collections::{BTreeMap, BTreeSet};

use api::{Listener, ListenerEndpoint, ListenerType};
use k8s_openapi::api::core::v1::{NodeAddress, Secret};
use render::ListenerFile;
use serde_json::json;

use super::network_policy::Connections;
use crate::cluster::Facts;
use crate::cluster::names::RENEW_CERTIFICATES;
use crate::objects::object::ObjectExt;
use crate::objects::security_names::listener_files;
use crate::{Kind, ObjectId};

/// The API versions of TLSRoutes and of TCPRoutes. The first one that the API server serves is used.
pub const ROUTE_VERSIONS: [[Kind; 2]; 2] =
    [[Kind::TlsRoute, Kind::AlphaTlsRoute], [Kind::TcpRoute, Kind::AlphaTcpRoute]];
/// The annotation with [`Files::sources`] as JSON.
pub(in crate::cluster) const SOURCES: &str = "ottla.dev/sources";

/// What was observed for the listeners, apart from the objects in the namespace.
#[derive(Clone, Debug, Default)]
pub struct Exposure {
    /// The kinds of routes that the API server does not serve.
    pub missing_kinds: BTreeSet<Kind>,
    /// The addresses of the Kubernetes nodes in [`nodes_with_addresses`], if they could be read.
    pub node_addresses: BTreeMap<String, Vec<NodeAddress>>,
    /// The connected clients; `None` unless a narrower NetworkPolicy waits and a broker is ready.
    pub connections: Option<Connections>,
}

/// The content of the Secret that broker pods mount.
#[derive(Clone, Default, PartialEq, Eq)]
pub(in crate::cluster) struct Files {
    pub(in crate::cluster) texts: BTreeMap<String, String>,
    /// The files that are not text.
    pub(in crate::cluster) keytabs: BTreeMap<String, Vec<u8>>,
    /// Where each file that a broker reads came from, by file name.
    pub(in crate::cluster) sources: BTreeMap<String, String>,
    /// The last value of [`RENEW_CERTIFICATES`] that was acted on.
    pub(in crate::cluster) renewal: Option<String>,
}

impl Files {
    pub(in crate::cluster) fn id(facts: &Facts) -> ObjectId {
        secret_id(listener_files(&facts.cluster.metadata.name))
    }

    /// What the API server has.
    pub(in crate::cluster) fn stored(facts: &Facts) -> Self {
        let Some(secret) = facts.own_as::<Secret>(&Self::id(facts)) else { return Self::default() };
        let sources = secret.annotation(SOURCES).and_then(|text| serde_json::from_str(text).ok());
        let renewal = secret.annotation(RENEW_CERTIFICATES).map(str::to_owned);
        let is_keytab = |name: &str| name.ends_with(&ListenerFile::Keytab.name(""));
        let keytabs = secret.data.iter().flatten().filter(|(name, _)| is_keytab(name));
        let keytabs = keytabs.map(|(name, bytes)| (name.clone(), bytes.0.clone())).collect();
        let mut texts = entries(secret);
        texts.retain(|name, _| !is_keytab(name));
        Self { texts, keytabs, sources: sources.unwrap_or_default(), renewal }
    }

    pub(in crate::cluster) fn contains(&self, name: &str) -> bool {
        self.texts.contains_key(name) || self.keytabs.contains_key(name)
    }

    pub(in crate::cluster) fn get(&self, listener: &str, file: ListenerFile) -> Option<&str> {
        self.texts.get(&file.name(listener)).map(String::as_str)
    }
}

pub(in crate::cluster) fn secret_id(name: impl Into<String>) -> ObjectId {
    ObjectId::new(Kind::Secret, name)
}

/// The entries that are text.
pub(in crate::cluster) fn entries(secret: &Secret) -> BTreeMap<String, String> {
    let data = secret.data.iter().flatten();
    data.filter_map(|(key, value)| Some((key.clone(), String::from_utf8(value.0.clone()).ok()?))).collect()
}

/// A checksum of the fields that decide a listener's addresses; `None` for an `internal` or `nodeport` listener without
/// any. It tells a change of the spec, which may need approval, from a change by Kubernetes, which does not.
pub(in crate::cluster) fn address_source(listener: &Listener) -> Option<String> {
    let fields = |it: &ListenerEndpoint| {
        let is_set = it.host.is_some() || it.port.or(it.node_port).is_some() || it.load_balancer_ip.is_some();
        is_set.then(|| json!([it.host, it.port, it.node_port, it.load_balancer_ip]))
    };
    let mut of_brokers: Vec<_> =
        listener.brokers.iter().filter_map(|it| Some((it.node_id, fields(&it.endpoint)?))).collect();
    of_brokers.sort_by_key(|(id, _)| *id);

    let given = json!([
        listener.advertised.as_ref().filter(|advertised| **advertised != Default::default()),
        listener.bootstrap.as_ref().and_then(fields),
        Some(of_brokers).filter(|brokers| !brokers.is_empty()),
        listener.service.as_ref().and_then(|service| service.base_node_port),
        listener.is_shared().then_some(true),
        listener.route_kind(),
        Some(listener.kind).filter(|kind| !matches!(kind, ListenerType::Internal | ListenerType::NodePort)),
    ]);
    let is_set = given.as_array().is_some_and(|all| all.iter().any(|one| !one.is_null()));
    is_set.then(|| format!("{:08x}", crc32c::crc32c(given.to_string().as_bytes())))
}
