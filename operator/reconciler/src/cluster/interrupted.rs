//! Reports failures of the operator itself in the status of a cluster.

use env::Env;
use kube::api::Patch;
use plan::Reason;
use plan::cluster::Problem;
use plan::rules::interruption::{Interruption, unobserved};
use serde_json::json;

use super::observe;
use super::write::params;
use crate::apply::objects;
use crate::catalog::Key;
use crate::context::Context;
use crate::resources::kafka_clusters;

/// The problem when the safety check that precedes `action` has covered other nodes.
pub(super) fn unproven(action: &str) -> Problem {
    let message = format!(
        "refused to {action}, because the safety check covered other nodes; this is a bug in the operator, please report it"
    );
    Problem::stalled(Reason::InternalError, message)
}

/// Reports a reconciliation that did not finish. It changes only the conditions, and runs none of the code that may have panicked.
pub(super) async fn report<E: Env>(
    context: &Context<E>,
    key: &Key,
    interruption: &Interruption,
) -> kube::Result<()> {
    let Some(resource) = observe::resource(context, key).await? else { return Ok(()) };
    let verdict = interruption.verdict();
    let before = &resource.status.conditions;
    let conditions = unobserved(before, &verdict, resource.generation(), &context.now());

    // Alerts must not go on seeing the conditions of the last reconciliation that finished.
    let status = api::KafkaClusterStatus { conditions: conditions.clone(), ..resource.status.clone() };
    context.metrics.cluster_status(key, &status);
    if conditions == *before {
        return Ok(());
    }

    let patch = json!({
        "metadata": {"resourceVersion": resource.metadata().resource_version},
        "status": {"observedGeneration": resource.generation(), "conditions": conditions},
    });
    let api = objects(context, &key.namespace, &kafka_clusters());
    api.patch_status(&key.name, &params(), &Patch::Merge(&patch)).await?;
    context
        .events
        .warning(&resource.object, &kafka_clusters(), verdict.reason.as_str(), &verdict.message)
        .await;
    Ok(())
}
