//! Lists the Nodes, from which the zones of clients are derived.
//!
//! A cluster that does not detect zones costs no request. The others are polled, and share one list for each label. A
//! watch would deliver every Node's status updates, which are far more frequent than new Nodes.

use std::collections::BTreeMap;
use std::time::Duration;

use api::KafkaClusterSpec;
use env::Env;
use k8s_openapi::api::core::v1::Node;
use kube::Api;
use kube::api::ListParams;
use model::Instant;
use plan::cluster::{NodeNetwork, NodeNetworks};
use tokio::sync::Mutex;

use crate::context::Context;

/// How long a list or a failure is reused. With the interval of a polled cluster, a new Node is known within 90 seconds.
const REUSE_TIME: Duration = Duration::from_secs(60);
/// The limit of all pages together. Other clusters wait for them.
const LIST_TIMEOUT: Duration = Duration::from_secs(30);
/// A Node with its list of images has tens of KiB, so only this many are in memory at once.
const PAGE_SIZE: u32 = 100;

/// The newest list for each label that names zones.
#[derive(Default)]
pub(super) struct NodeLists(Mutex<BTreeMap<String, Listed>>);

struct Listed {
    expires_at: Instant,
    nodes: NodeNetworks,
}

impl NodeLists {
    /// `None` if the cluster does not detect zones.
    pub(super) async fn observe<E: Env>(
        &self,
        context: &Context<E>,
        spec: &KafkaClusterSpec,
    ) -> Option<NodeNetworks> {
        let label = &spec.rack.as_ref().filter(|_| spec.detects_client_zones())?.topology_key;
        let env = &context.env;

        let mut lists = self.0.lock().await;
        lists.retain(|_, listed| env.now() < listed.expires_at);
        if let Some(listed) = lists.get(label) {
            return Some(listed.nodes.clone());
        }

        let nodes = match env::timeout(env, LIST_TIMEOUT, list(&context.kube, label)).await {
            Some(Ok(nodes)) => Ok(nodes.into()),
            Some(Err(kube::Error::Api(status))) if status.code == 403 => {
                Err("the operator may not list the Nodes: set readNodes=true in the values of its chart"
                    .to_owned())
            }
            Some(Err(error)) => Err(format!("failed to list the Nodes: {error}; retrying")),
            None => Err(format!("failed to list the Nodes within {LIST_TIMEOUT:?}; retrying")),
        };
        lists.insert(label.clone(), Listed { expires_at: env.now() + REUSE_TIME, nodes: nodes.clone() });
        Some(nodes)
    }
}

async fn list(kube: &kube::Client, label: &str) -> kube::Result<Vec<NodeNetwork>> {
    let api = Api::<Node>::all(kube.clone());
    let mut params = ListParams::default().limit(PAGE_SIZE);
    let mut nodes = Vec::new();
    loop {
        let page = api.list(&params).await?;
        nodes.extend(page.items.iter().filter_map(|node| NodeNetwork::from_node(node, label)));

        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(nodes);
        }
    }
}
