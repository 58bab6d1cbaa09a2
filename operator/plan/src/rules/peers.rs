//! Which of Ottla's own workers pass a cluster's `networkPolicyPeers`.
//!
//! A policy recognizes a worker by a label, which any pod can have. So it admits only the namespaces that the cluster has
//! granted something.

use std::collections::BTreeSet;

use api::{Listener, ListenerAuthenticationType};
use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};

use crate::objects::object::{match_labels, string_map};
use crate::rules::grants::Grants;

/// The `app.kubernetes.io/name` of Connect's workers.
pub(crate) const CONNECT_WORKERS: &str = "ottla-connect";
/// The `app.kubernetes.io/name` of a link's workers.
pub(crate) const MIRROR_WORKERS: &str = "ottla-mirror";

/// What guards a port apart from the NetworkPolicy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Guard {
    /// Its clients log in.
    Login,
    /// Nothing, as on all listeners of the cluster.
    Open,
    /// Nothing, although other listeners have logins. Only the policy keeps tenants from bypassing those.
    OpenBesideLogins,
}

impl Guard {
    /// The guard of one of a cluster's listeners, if Connect's workers can come to use it.
    pub(crate) fn for_connect(listener: &Listener, all: &[Listener]) -> Option<Self> {
        match listener.authentication_type() {
            // The operator makes no credentials for these.
            Some(
                ListenerAuthenticationType::OAuth
                | ListenerAuthenticationType::Kerberos
                | ListenerAuthenticationType::ServiceAccount,
            ) => None,
            Some(_) => Some(Self::Login),
            None if anonymous_listener(all) != Some(listener) => None,
            None if all.iter().any(|other| other.authentication.is_some()) => Some(Self::OpenBesideLogins),
            None => Some(Self::Open),
        }
    }

    /// The namespaces whose Connect workers are admitted; `None` for all.
    pub(crate) fn connect_namespaces(
        self,
        cluster_namespace: &str,
        grants: &Grants,
    ) -> Option<BTreeSet<String>> {
        let mut namespaces = BTreeSet::from([cluster_namespace.to_owned()]);
        if self != Self::OpenBesideLogins {
            namespaces.extend(grants.topic_namespaces.iter().cloned());
            namespaces.extend(grants.user_namespaces.iter().map(|grant| grant.namespace.clone()));
        }

        let grants_all = namespaces.remove("*");
        if grants_all && self == Self::Login { None } else { Some(namespaces) }
    }
}

/// The listener of Connect workers that have no user.
pub fn anonymous_listener(all: &[Listener]) -> Option<&Listener> {
    let open = all.iter().filter(|listener| listener.authentication.is_none());
    open.min_by_key(|listener| anonymous_rank(listener))
}

/// Orders the listeners for workers that have no user: the nearest first, and of those one with TLS.
pub(crate) fn anonymous_rank(listener: &Listener) -> impl Ord + use<> {
    (listener.distance(), !listener.tls)
}

/// The Connect workers that a port admits.
pub(crate) fn connect_workers(guard: Guard, cluster_namespace: &str, grants: &Grants) -> NetworkPolicyPeer {
    pods_in(CONNECT_WORKERS, guard.connect_namespaces(cluster_namespace, grants).map(Vec::from_iter))
}

/// The workers of links in the namespaces whose links may use the cluster.
pub(crate) fn mirror_workers(cluster_namespace: &str, grants: &Grants) -> NetworkPolicyPeer {
    let mut namespaces = vec![cluster_namespace.to_owned()];
    namespaces.extend(grants.mirror_namespaces.iter().map(|grant| grant.namespace.clone()));
    pods_in(MIRROR_WORKERS, Some(namespaces))
}

fn pods_in(name: &str, namespaces: Option<Vec<String>>) -> NetworkPolicyPeer {
    let listed = namespaces.map(|names| {
        vec![LabelSelectorRequirement {
            key: "kubernetes.io/metadata.name".into(),
            operator: "In".into(),
            values: Some(names),
        }]
    });

    NetworkPolicyPeer {
        // An empty selector matches all namespaces.
        namespace_selector: Some(LabelSelector { match_expressions: listed, match_labels: None }),
        pod_selector: Some(match_labels(string_map([("app.kubernetes.io/name", name)]))),
        ip_block: None,
    }
}
