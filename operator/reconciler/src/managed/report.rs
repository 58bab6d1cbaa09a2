//! The outcome of one resource's reconciliation, and its publication as a status and events.

use std::sync::Arc;

use client::ClientError;
use env::Env;
use kube::core::DynamicObject;
use plan::Health;
use plan::Reason;
use plan::objects::verdict::{ResourceEvent, Verdict};
use plan::rules::managed::ManagedStatus;

use super::{Kind, Requeue, Resource, write};
use crate::context::Context;

/// The outcome for one resource.
pub(crate) struct Report<K: Kind> {
    pub(crate) resource: Arc<Resource<K>>,
    /// What its status reports; `None` leaves the status as it is.
    pub(crate) verdict: Option<Verdict>,
    /// What was learned for the status.
    pub(crate) observed: Option<K::Observed>,
    /// An event to publish.
    pub(crate) event: Option<ResourceEvent>,
    /// A warning about its spec, which is published too.
    pub(crate) warning: Option<ResourceEvent>,
    /// Whether its finalizer is removed, after the status is written.
    pub(crate) is_released: bool,
    pub(crate) requeue: Requeue,
}

impl<K: Kind> Report<K> {
    /// Writes nothing.
    pub(crate) fn unchanged(resource: Arc<Resource<K>>, requeue: Requeue) -> Self {
        Self {
            resource,
            verdict: None,
            observed: None,
            event: None,
            warning: None,
            is_released: false,
            requeue,
        }
    }

    /// Writes a verdict to the status.
    pub(crate) fn with_verdict(resource: Arc<Resource<K>>, verdict: Verdict, requeue: Requeue) -> Self {
        Self { verdict: Some(verdict), ..Self::unchanged(resource, requeue) }
    }

    /// Removes the finalizer.
    pub(crate) fn released(resource: Arc<Resource<K>>) -> Self {
        Self { is_released: true, ..Self::unchanged(resource, Requeue::Settled) }
    }

    /// The reports of resources whose brokers did not respond. Those that were ready stay ready.
    pub(crate) fn unreachable(
        resources: impl IntoIterator<Item = Arc<Resource<K>>>,
        error: &ClientError,
    ) -> Vec<Self> {
        tracing::info!(kind = K::NAME, %error, "the cluster's brokers do not respond; retrying");
        let verdict = Verdict::reconciling(
            Reason::ClusterNotReady,
            format!("the cluster's brokers do not respond; retrying: {error}"),
        );
        let report = |resource: Arc<Resource<K>>| {
            let verdict = (!resource.object.is_ready()).then(|| verdict.clone());
            Self { verdict, ..Self::unchanged(resource, Requeue::Failed) }
        };
        resources.into_iter().map(report).collect()
    }

    /// Writes what has changed, and publishes the events. Returns the newest version of the resource.
    pub(crate) async fn publish<E: Env>(self, context: &Context<E>) -> (Arc<Resource<K>>, Requeue) {
        let Report { resource, verdict, observed, event, warning, is_released, requeue } = self;
        let warning_event =
            verdict.as_ref().and_then(|verdict| warning_event(verdict, &resource.object.status));
        let written = async {
            let mut resource = resource;
            if let Some(verdict) = verdict {
                let status = K::status(&resource.object, &verdict, observed.as_ref(), &context.now());
                resource = write::set_status(context, resource, &status).await?;
            }
            if is_released {
                write::set_finalizer(context, resource, /* is_desired */ false).await
            } else {
                Ok(resource)
            }
        };

        let (resource, requeue) = match written.await {
            Ok(resource) => (resource, requeue),
            Err(failed) => (failed.resource, failed.requeue),
        };
        for event in [warning_event, event, warning].into_iter().flatten() {
            publish_event(context, &resource, &event).await;
        }
        (resource, requeue)
    }
}

/// A stall and drift are published once as an event, in addition to their condition.
fn warning_event(verdict: &Verdict, before: &impl ManagedStatus) -> Option<ResourceEvent> {
    let is_known =
        |condition: &api::Condition| condition.kind == "Ready" && condition.message == verdict.message;
    let is_warning = matches!(verdict.health, Health::Stalled) || verdict.reason == Reason::Drift;
    let is_new = is_warning && !before.conditions().iter().any(is_known);
    is_new.then(|| ResourceEvent { is_warning: true, reason: verdict.reason, note: verdict.message.clone() })
}

/// Publishes an event about a resource.
pub(crate) async fn publish_event<E: Env, K: Kind>(
    context: &Context<E>,
    resource: &Resource<K>,
    event: &ResourceEvent,
) {
    let kind = K::api_resource();
    let mut about = DynamicObject::new(&resource.key.name, &kind).within(&resource.key.namespace);
    about.metadata.uid = Some(resource.uid.clone());
    about.metadata.resource_version = Some(resource.version.to_string());
    let ResourceEvent { is_warning, reason, note } = event;
    if *is_warning {
        context.events.warning(&about, &kind, reason.as_str(), note).await
    } else {
        context.events.normal(&about, &kind, reason.as_str(), note).await
    }
}
