//! The outcome of a batch that did not finish.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use plan::rules::interruption::Interruption;

use super::{Kind, Outcomes, Report, Requeue, Resource};
use crate::context::Context;

/// How long the status may take to write.
const REPORT_LIMIT: Duration = Duration::from_secs(10);

/// The queue retries the resources one by one, and only a resource that fails alone gets the blame in its status.
pub(super) async fn outcomes<E: Env, K: Kind>(
    context: &Context<E>,
    resources: Vec<Arc<Resource<K>>>,
    interruption: &Interruption,
) -> Outcomes<K> {
    let verdict = interruption.verdict();
    if let [resource] = &resources[..] {
        tracing::error!(%resource, reason = verdict.reason.as_str(), "failed to reconcile a {}: {}", K::NAME, verdict.message);
        let report = Report::with_verdict(Arc::clone(resource), verdict, Requeue::Failed);
        if let Some((resource, _)) = env::timeout(&context.env, REPORT_LIMIT, report.publish(context)).await {
            return vec![(resource, Requeue::Interrupted)];
        }
    } else {
        let kind = K::NAME;
        let count = resources.len();
        tracing::warn!(
            kind,
            count,
            ?interruption,
            "failed to reconcile a batch; retrying its resources one by one"
        );
    }
    resources.into_iter().map(|resource| (resource, Requeue::Interrupted)).collect()
}
