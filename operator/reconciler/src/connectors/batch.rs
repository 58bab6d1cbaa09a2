//! Reconciles some connectors of one `KafkaConnect`.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use plan::Reason;
use plan::kinds::connectors::{ConnectorError, ConnectorOutcome};
use plan::objects::verdict::ResourceEvent;
use plan::rules::redact::Redactor;

use super::workers::{self, Reached};
use super::{Connectors, Report, Resource};
use crate::context::Context;
use crate::managed::{Outcomes, Requeue, add_finalizer, concurrently};

const CHANGE_POLL_INTERVAL: Duration = Duration::from_secs(3);

/// The resources that slow workers leave no time for are first in the next batch.
pub(super) async fn run<E: Env>(context: &Context<E>, resources: Vec<Arc<Resource>>) -> Outcomes<Connectors> {
    let Some(first) = resources.first() else { return Vec::new() };
    let has_deletions = resources.iter().any(|resource| resource.object.is_deleting);
    let reached = &workers::reach(context, &first.cluster(), has_deletions).await;
    let deadline = context.env.now() + Duration::from_secs(context.options.reconcile_timeout_seconds) / 6;
    let reconcile = |resource: Arc<Resource>| async move {
        let connector = &resource.object;
        let report = match reached {
            _ if connector.is_deleting && !connector.has_finalizer => Report::released(resource),
            Err(ConnectorError::NoConnect) if connector.is_deleting => Report::released(resource),
            Err(failure) => failed(resource, failure, &Redactor::default()),
            Ok(_) if context.env.now() > deadline => {
                Report::unchanged(resource, Requeue::After(Duration::ZERO))
            }
            Ok(reached) if connector.is_deleting => delete(reached, resource).await,
            Ok(reached) => update(context, reached, resource).await,
        };
        report.publish(context).await
    };
    concurrently(resources.into_iter().map(reconcile).collect()).await
}

fn failed(resource: Arc<Resource>, failure: &ConnectorError, redactor: &Redactor) -> Report {
    let verdict = resource.object.failed(failure, redactor);
    Report::with_verdict(resource, verdict, Requeue::Blocked)
}

async fn delete(reached: &Reached, resource: Arc<Resource>) -> Report {
    match reached.client.release(&resource.object).await {
        Ok(()) => Report::released(resource),
        Err(error) => failed(resource, &error.into(), &reached.workers.redactor),
    }
}

async fn update<E: Env>(context: &Context<E>, reached: &Reached, resource: Arc<Resource>) -> Report {
    let resource = match add_finalizer(context, resource).await {
        Ok(resource) => resource,
        Err(report) => return *report,
    };
    let connector = &resource.object;
    let listed = reached.connectors.get(&connector.name);
    let ConnectorOutcome { verdict, status, event } =
        reached.client.reconcile(connector, listed, &reached.workers, || context.timestamp()).await;
    if let Some(event) = &event {
        tracing::info!(%resource, change = event.note, "changed the connector of a KafkaConnector");
    }

    let warning = status.warnings.iter().find(|warning| !connector.status.warnings.contains(warning));
    let warning = warning.map(|note| ResourceEvent {
        is_warning: true,
        reason: Reason::LiteralPassword,
        note: note.clone(),
    });

    let requeue = match verdict.reason {
        Reason::ConnectorChanging => Requeue::After(CHANGE_POLL_INTERVAL),
        // A validation may log in to a database.
        Reason::InvalidConnectorConfig | Reason::ConnectNotReady => Requeue::InProgress,
        _ => Requeue::Settled,
    };
    Report { observed: Some(status), event, warning, ..Report::with_verdict(resource, verdict, requeue) }
}
