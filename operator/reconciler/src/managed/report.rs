//! The outcome of one resource's reconciliation, and its publication as a status and events.

use std::sync::Arc;

use client::ClientError;
use env::Env;
use kube::core::DynamicObject;
use plan::Health;
use plan::Reason;
use plan::managed::{ManagedStatus, News, Verdict};

use super::{Kind, Pace, Resource, write};
use crate::context::Context;

/// The outcome for one resource.
pub(crate) struct Report<K: Kind> {
    pub(crate) resource: Arc<Resource<K>>,
    /// What its status reports; `None` leaves the status as it is.
    pub(crate) verdict: Option<Verdict>,
    /// What was learned for the status.
    pub(crate) observed: Option<K::Observed>,
    /// An event to publish.
    pub(crate) news: Option<News>,
    /// Whether its finalizer is removed, after the status is written.
    pub(crate) is_released: bool,
    pub(crate) pace: Pace,
}

impl<K: Kind> Report<K> {
    /// Writes nothing.
    pub(crate) fn silent(resource: Arc<Resource<K>>, pace: Pace) -> Self {
        Self { resource, verdict: None, observed: None, news: None, is_released: false, pace }
    }

    /// Writes a verdict to the status.
    pub(crate) fn saying(resource: Arc<Resource<K>>, verdict: Verdict, pace: Pace) -> Self {
        Self { verdict: Some(verdict), ..Self::silent(resource, pace) }
    }

    /// Removes the finalizer.
    pub(crate) fn released(resource: Arc<Resource<K>>) -> Self {
        Self { is_released: true, ..Self::silent(resource, Pace::Settled) }
    }

    /// The reports of resources whose brokers did not respond. Those that were ready stay ready.
    pub(crate) fn unreachable(
        resources: impl IntoIterator<Item = Arc<Resource<K>>>,
        error: &ClientError,
    ) -> Vec<Self> {
        tracing::info!(kind = K::NAME, %error, "the brokers do not respond; retrying");
        let verdict = Verdict::waits(Reason::ClusterNotReady, format!("the brokers do not answer: {error}"));
        let report = |resource: Arc<Resource<K>>| {
            let verdict = (!resource.object.is_ready()).then(|| verdict.clone());
            Self { verdict, ..Self::silent(resource, Pace::Failed) }
        };
        resources.into_iter().map(report).collect()
    }

    /// Writes what has changed, and publishes the events. Returns the newest version of the resource.
    pub(crate) async fn publish<E: Env>(self, context: &Context<E>) -> (Arc<Resource<K>>, Pace) {
        let Report { resource, verdict, observed, news, is_released, pace } = self;
        let trouble = verdict.as_ref().and_then(|verdict| trouble(verdict, &resource.object.status));
        let written = async {
            let mut resource = resource;
            if let Some(verdict) = verdict {
                let status = K::status(&resource.object, &verdict, observed.as_ref(), &context.now());
                resource = write::set_status(context, resource, &status).await?;
            }
            if is_released { write::set_finalizer(context, resource, false).await } else { Ok(resource) }
        };
        let (resource, pace) = match written.await {
            Ok(resource) => (resource, pace),
            Err(failed) => (failed.resource, failed.pace),
        };
        for news in [trouble, news].into_iter().flatten() {
            publish_event(context, &resource, &news).await;
        }
        (resource, pace)
    }
}

/// A stall and drift are published once as an event, in addition to their condition.
fn trouble(verdict: &Verdict, before: &impl ManagedStatus) -> Option<News> {
    let is_known =
        |condition: &api::Condition| condition.kind == "Ready" && condition.message == verdict.message;
    let is_trouble = matches!(verdict.health, Health::Stalled) || verdict.reason == Reason::Drift;
    let is_news = is_trouble && !before.conditions().iter().any(is_known);
    is_news.then(|| News { is_warning: true, reason: verdict.reason, note: verdict.message.clone() })
}

/// Publishes an event about a resource.
pub(crate) async fn publish_event<E: Env, K: Kind>(
    context: &Context<E>,
    resource: &Resource<K>,
    news: &News,
) {
    let kind = K::api_resource();
    let mut about = DynamicObject::new(&resource.key.name, &kind).within(&resource.key.namespace);
    about.metadata.uid = Some(resource.uid.clone());
    about.metadata.resource_version = Some(resource.version.to_string());
    let News { is_warning, reason, note } = news;
    match is_warning {
        true => context.events.warning(&about, &kind, reason.as_str(), note).await,
        false => context.events.normal(&about, &kind, reason.as_str(), note).await,
    }
}
