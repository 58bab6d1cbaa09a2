//! Finds the clients that a narrower NetworkPolicy could cut off: the brokers know their addresses, and Kubernetes their pods.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use client::{Client, ClientFilter};
use env::Env;
use k8s_openapi::api::core::v1::{Namespace, Pod};
use kube::Api;
use kube::api::ListParams;
use plan::cluster::{ClientPod, ConnectedClient, Connections, Facts, Plan};
use plan::rules::grants::Grants;

use crate::catalog::Key;
use crate::context::Context;
use crate::managed::visible;

const LISTING_TIMEOUT: Duration = Duration::from_secs(5);
/// The most addresses that are looked up in all namespaces. Each lookup makes the API server scan its pods.
const LOOKUP_COUNT_MAX: usize = 20;

/// `None` if the plan narrows nothing, or no broker is ready. A failure becomes a part of what is unknown.
pub(super) async fn observe<E: Env>(
    context: &Context<E>,
    key: &Key,
    facts: &Facts,
    plan: &Plan,
    client: Option<&Client<E>>,
) -> Option<Connections> {
    if plan.narrowings.is_empty() {
        return None;
    }
    let listed = client?.describe_clients(&ClientFilter::default(), LISTING_TIMEOUT).await;

    let mut connections = Connections { unknown: listed.unknown, ..Connections::default() };
    for connection in listed.connections {
        if !plan.narrowings.iter().any(|narrowing| narrowing.affects(&connection.listener)) {
            continue;
        }
        let Ok(address) = connection.host.parse::<IpAddr>() else {
            connections
                .unknown
                .push(format!("broker {} lists a client without an address", connection.broker));
            continue;
        };
        connections.clients.insert(ConnectedClient {
            listener: connection.listener,
            address: address.to_canonical(),
            client_id: connection.client_id,
        });
    }
    connections.unknown.dedup();

    if let Err(error) = find_pods(context, key, facts, &mut connections).await {
        connections.unknown.push(format!("failed to find the clients' pods: {error}"));
    }
    Some(connections)
}

/// Most clients are in the cluster's own and granted namespaces, so those are listed first.
async fn find_pods<E: Env>(
    context: &Context<E>,
    key: &Key,
    facts: &Facts,
    connections: &mut Connections,
) -> kube::Result<()> {
    let addresses = connections.clients.iter().map(|client| client.address);
    let mut missing: BTreeSet<IpAddr> = addresses.filter(|address| !address.is_loopback()).collect();

    let grants = Grants::from(&facts.cluster.spec);
    for namespace in [key.namespace.as_str()].into_iter().chain(grants.named_namespaces()) {
        if missing.is_empty() {
            break;
        }
        let api = Api::namespaced(context.kube.clone(), namespace);
        let pods = list_pods(api, ListParams::default()).await?;
        connections.pods.extend(pods.into_iter().filter(|(address, _)| missing.remove(address)));
    }

    for address in missing.into_iter().take(LOOKUP_COUNT_MAX) {
        let at_address = ListParams::default().fields(&format!("status.podIP={address}"));
        connections.pods.extend(list_pods(Api::all(context.kube.clone()), at_address).await?);
    }

    let namespaces: Api<Namespace> = Api::all(context.kube.clone());
    let mut labels = BTreeMap::new();
    for pod in connections.pods.values_mut() {
        if !labels.contains_key(&pod.namespace) {
            let found = visible(namespaces.get_opt(&pod.namespace).await)?;
            labels.insert(pod.namespace.clone(), found.and_then(|it| it.metadata.labels).unwrap_or_default());
        }
        pod.namespace_labels.extend(labels[&pod.namespace].clone());
    }
    Ok(())
}

/// An operator that watches only some namespaces may not list the pods of others, and finds none there.
async fn list_pods(api: Api<Pod>, selection: ListParams) -> kube::Result<Vec<(IpAddr, ClientPod)>> {
    let pods = visible(api.list(&selection.match_any()).await.map(Some))?;
    Ok(pods.iter().flatten().flat_map(ClientPod::by_address).collect())
}
