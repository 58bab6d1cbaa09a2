//! The pod template of a pool.

use api::Pool;
use k8s_openapi::api::core::v1::PodTemplateSpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use render::{NodeSpec, Placement};
use serde_json::json;

use super::pod_settings;
use crate::cluster::Facts;
use crate::cluster::live::pods::BrokerRequest;
use crate::cluster::live::{bucket_owner, restart_request, restore};
use crate::cluster::names::{BROKER, NODE_SPEC, PLACEMENT, pod_labels};
use crate::cluster::own_pods::node::{START_SECONDS_MAX, pod_spec};
use crate::objects::object::string_map;
use crate::objects::pod_spec::resources;
use crate::objects::pod_spec::template::checksums;
use crate::rules::workload::Settings;

/// The same if it may have to wait for its rack. A shorter limit would put the container into an ever longer backoff.
const RACK_SECONDS_MAX: i32 = 3600;
/// The agent of a fenced broker waits indefinitely.
const FENCE_SECONDS_MAX: i32 = i32::MAX;

/// The template of the pool's StatefulSet.
pub(in crate::cluster) fn pod_template(facts: &Facts, pool: &Pool, placement: &Placement) -> PodTemplateSpec {
    let cluster = &facts.cluster;
    let image = facts.image();
    let template = Settings::for_cluster(&cluster.spec).pod_template(pool.template.as_ref());
    let pool = &Pool { template, ..pool.clone() };

    let mut effective = cluster.clone();
    effective.spec.restore = restore::for_pods(facts);
    let mut node_spec = NodeSpec::for_pool(&effective, pool);
    let mut labels = pod_labels(cluster, pool);
    if let Some(remote) = &mut node_spec.remote {
        remote.owner = bucket_owner::name(facts);
        // Azure's webhook gives a token only to pods with this label.
        if remote.storage.has_workload_identity() && remote.storage.account.is_some() {
            labels.insert("azure.workload.identity/use".to_owned(), "true".to_owned());
        }
    }
    let request = BrokerRequest {
        image: Some(image.clone()),
        resources: Some(resources(pool.resources.as_ref())),
        restart: restart_request::value(facts),
        template: checksums(pool.template.as_ref()),
    };
    let annotations = string_map([
        ("kubectl.kubernetes.io/default-container", "broker"),
        (BROKER, &json!(request).to_string()),
        (NODE_SPEC, &node_spec.to_json()),
        (PLACEMENT, &placement.to_json()),
    ]);
    let has_rack = node_spec.rack.is_some();
    let start_seconds_max = match placement.fenced_node {
        Some(_) => FENCE_SECONDS_MAX,
        None if has_rack => RACK_SECONDS_MAX,
        None => START_SECONDS_MAX,
    };
    let metadata = ObjectMeta { labels: Some(labels), annotations: Some(annotations), ..Default::default() };
    let mut pod =
        PodTemplateSpec { metadata: Some(metadata), spec: Some(pod_spec(facts, pool, start_seconds_max)) };
    pod_settings::apply(facts, pool, placement, &mut pod);
    pod
}
