//! Reads what the listeners need beyond their Services: routes, Ingresses, EndpointSlices and the nodes' addresses.

use env::Env;
use k8s_openapi::api::core::v1::Node;
use kube::Api;
use kube::api::ListParams;
use plan::Kind;
use plan::cluster::{Concern, Facts, Problem, ROUTE_VERSIONS, SLICE_MANAGER};
use plan::objects::labels::CLUSTER;

use super::write::problem;
use crate::apply::{objects, to_object};
use crate::catalog::Key;
use crate::context::Context;
use crate::resources::for_kind;

/// Adds to `facts` what can be read, and returns the failures, which block nothing else.
pub(super) async fn observe<E: Env>(context: &Context<E>, key: &Key, facts: &mut Facts) -> Vec<Problem> {
    let mut problems = Vec::new();
    if plan::cluster::may_have_routes(facts) {
        let [tls, tcp] = &ROUTE_VERSIONS;
        for versions in [&[Kind::Ingress][..], &[Kind::EndpointSlice], &[Kind::Route], tls, tcp] {
            let error = list(context, key, facts, versions).await.err();
            problems.extend(
                error.map(|error| problem(&format!("failed to list {}", versions[0].plural()), &error)),
            );
        }

        // An object without the cluster's label may have the name. If it cannot be read, the write reports that.
        for id in plan::cluster::route_ids(facts) {
            if !facts.objects.contains_key(&id)
                && let Ok(Some(found)) =
                    objects(context, &key.namespace, &for_kind(id.kind)).get_opt(&id.name).await
                && let Ok(found) = to_object(id.kind, &found)
            {
                facts.objects.insert(id, found);
            }
        }
    }

    problems.extend(node_addresses(context, facts).await);
    problems.into_iter().map(|problem| problem.concerning(Concern::Objects)).collect()
}

/// Lists the cluster's objects in the first of these API versions that is served.
async fn list<E: Env>(
    context: &Context<E>,
    key: &Key,
    facts: &mut Facts,
    versions: &[Kind],
) -> kube::Result<()> {
    for &kind in versions {
        let mut selector = format!("{CLUSTER}={}", key.name);
        if kind == Kind::EndpointSlice {
            // Kubernetes copies a Service's labels to the slices that it manages itself.
            selector += &format!(",{}={}", SLICE_MANAGER.0, SLICE_MANAGER.1);
        }
        match objects(context, &key.namespace, &for_kind(kind))
            .list(&ListParams::default().labels(&selector))
            .await
        {
            Ok(found) => {
                for object in found {
                    let object = to_object(kind, &object)?;
                    facts.objects.insert(object.id(), object);
                }
                break;
            }
            Err(kube::Error::Api(status)) if status.code == 404 => {
                facts.exposure.missing_kinds.insert(kind);
            }
            // If the cluster needs this kind, the write reports the missing permission.
            Err(kube::Error::Api(status)) if status.code == 403 => break,
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

/// Reads the addresses of the brokers' Kubernetes nodes, and returns the first failure.
async fn node_addresses<E: Env>(context: &Context<E>, facts: &mut Facts) -> Option<Problem> {
    let nodes: Api<Node> = Api::all(context.kube.clone());
    let mut first = None;
    for name in plan::cluster::nodes_with_addresses(facts) {
        match nodes.get_opt(&name).await {
            Ok(node) => {
                let addresses =
                    node.map(|node| node.status.and_then(|status| status.addresses).unwrap_or_default());
                facts.exposure.node_addresses.extend(addresses.map(|addresses| (name, addresses)));
            }
            Err(error) => {
                let mut problem =
                    problem(&format!("nodeAddressType needs the addresses of node {name}"), &error);
                if matches!(&error, kube::Error::Api(status) if status.code == 403) {
                    problem.message += ": set readNodes=true in the values of the operator's chart";
                }
                first.get_or_insert(problem);
            }
        }
    }
    first
}
