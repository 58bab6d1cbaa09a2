//! Requests, follows and cancels the restores of one batch's topics, as [`plan::kinds::topics::restore`] decides.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use admin::topic_restore;
use client::{ClientError, TopicRestoreState};
use env::Env;
use model::Instant;
use plan::kinds::topics::LiveTopic;
use plan::kinds::topics::restore::{RestoreAction, RestoreFacts, RestorePlan, fault_verdict};
use plan::objects::topic::Topic;
use plan::objects::verdict::Verdict;
use plan::rules::tiering::Tiering;
use plan::{Health, Reason};

use super::inherited::Origins;
use super::kafka::{self, Found};
use super::{Topics, policies};
use crate::managed::{self, Batch, Requeue, add_finalizer, publish_event, set_status};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// How often the progress is read.
const POLL: Requeue = Requeue::After(Duration::from_secs(2));
/// How long a batch sends new requests. Each reads all recovery points, and the cluster's other topics wait meanwhile.
const REQUESTING_MAX: Duration = Duration::from_secs(5);

/// Takes the next step of each restore. Returns the resources that continue as usual, with their inherited configs, and
/// reports the others.
pub(super) async fn reconcile<E: Env>(
    batch: &Batch<'_, E>,
    mut resources: Vec<Arc<Resource>>,
    found: &BTreeMap<String, Found>,
    origins: &Origins<'_>,
    reports: &mut Vec<Report>,
) -> Vec<Arc<Resource>> {
    let live = |resource: &Resource| found.get(resource.object.topic_name()).map(|found| &found.live);
    let grants = &batch.cluster.grants;
    let can_restore = grants.external.is_none() && grants.tiering != Tiering::NoBucket;

    // A command or an earlier resource may have restored a topic that is new to this resource.
    let is_unfamiliar = |resource: &Resource| {
        live(resource)
            .zip(origins.recorded)
            .is_some_and(|(live, recorded)| resource.object.needs_origin(live, recorded))
    };
    let needs_restores = |resource: &Resource| {
        resource.object.needs_live_restore(live(resource)) || can_restore && is_unfamiliar(resource)
    };

    // The restores are read after the topics, so that every restored topic has its entry.
    let mut restores = Vec::new();
    if resources.iter().any(|resource| needs_restores(resource)) {
        match topic_restore::recovery(batch.client).await {
            Ok(recovery) => restores = recovery.topic_restores,
            Err(error) => {
                let affected = resources.extract_if(.., |resource| needs_restores(resource));
                reports.extend(Report::unreachable(affected, &error));
            }
        }
    }

    let deadline = batch.context.env.now() + REQUESTING_MAX;
    let mut others = Vec::new();
    for resource in resources {
        let mut plan = plan(batch, &resource, live(&resource), &restores);
        if let (RestoreAction::Continue(_), Some(recorded)) = (&plan.action, origins.recorded) {
            let ended = origins.ended.get(resource.object.topic_name()).map(String::as_str);
            plan.status =
                resource.object.with_inherited_configs(plan.status, live(&resource), ended, recorded);
        }

        match act(batch, resource, plan, deadline).await {
            Ok(resource) => others.push(resource),
            Err(report) => reports.push(*report),
        }
    }
    others
}

/// Cancels the restores of deleted resources. It deletes no topic that clients see.
pub(super) async fn abandon<E: Env>(
    batch: &Batch<'_, E>,
    resources: Vec<Arc<Resource>>,
    reports: &mut Vec<Report>,
) {
    if resources.is_empty() {
        return;
    }

    let names: Vec<String> =
        resources.iter().map(|resource| resource.object.topic_name().to_owned()).collect();
    let found = match kafka::describe(batch.client, &names).await {
        Ok(described) => described.found,
        Err(error) => return reports.extend(Report::unreachable(resources, &error)),
    };

    // The next reconciliation applies the deletion policy to a topic whose restore has ended meanwhile.
    let restored = reconcile(batch, resources, &found, &Origins::default(), reports).await;
    reports.extend(restored.into_iter().map(|resource| Report::unchanged(resource, POLL)));
}

fn plan<E: Env>(
    batch: &Batch<'_, E>,
    resource: &Resource,
    topic: Option<&LiveTopic>,
    restores: &[TopicRestoreState],
) -> RestorePlan {
    let mut named = restores.iter().filter(|restore| restore.topic == resource.object.topic_name());
    let restore = named.find(|restore| topic.is_none_or(|topic| topic.id == restore.topic_id.to_string()));

    resource.object.plan_restore(RestoreFacts {
        uid: &resource.uid,
        topic,
        restore: restore.map(topic_restore::observed).as_ref(),
        grants: &batch.cluster.grants,
        inheritance: batch.inheritance,
    })
}

/// Returns the resource if it continues as usual, or else its report. No restore is requested after `deadline`.
async fn act<E: Env>(
    batch: &Batch<'_, E>,
    resource: Arc<Resource>,
    plan: RestorePlan,
    deadline: Instant,
) -> Result<Arc<Resource>, Box<Report>> {
    let context = batch.context;
    let resource = set_status(context, resource, &plan.status).await?;

    let report = match plan.action {
        RestoreAction::Continue(event) => {
            if let Some(event) = event {
                publish_event(context, &resource, &event).await;
            }
            return Ok(resource);
        }
        RestoreAction::Request(_) if context.env.now() >= deadline => {
            in_progress(resource, "the restore will be requested after those of other topics")
        }
        RestoreAction::Request(restore) => match policies::wait(batch, &resource.cluster()).await {
            Some(verdict) => policies::waiting(resource, &verdict),
            None => request(batch, add_finalizer(context, resource).await?, &restore).await,
        },
        RestoreAction::Cancel => cancel(batch, resource).await,
        RestoreAction::Wait(verdict) => {
            let requeue = if verdict.reason == Reason::Restoring { POLL } else { Requeue::InProgress };
            Report::with_verdict(resource, verdict, requeue)
        }
        RestoreAction::Release(verdict) => {
            Report { verdict, requeue: Requeue::Blocked, ..Report::released(resource) }
        }
    };
    Err(Box::new(report))
}

async fn request<E: Env>(
    batch: &Batch<'_, E>,
    resource: Arc<Resource>,
    restore: &api::TopicRestore,
) -> Report {
    let topic = resource.object.topic_name();
    let request =
        match topic_restore::request(&resource.uid, topic, &Topic::from(&resource.object.spec), restore) {
            Ok(request) => request,
            Err(violation) => return refused(resource, Verdict::refused(Reason::InvalidRestore, &violation)),
        };

    let client = batch.client.on_behalf_of(&resource.attribution());
    let verdict = match client.restore_topic(&request).await {
        Ok(Ok(topic_id)) => {
            tracing::info!(%resource, topic, %topic_id, source = request.source, "began the restore of a topic");
            return in_progress(resource, "the brokers have begun the restore");
        }
        Ok(Err(refusal)) => fault_verdict(&refusal.reason, &refusal.message),
        Err(ClientError::Unsupported { .. }) => {
            let message = format!(
                "spec.restore needs brokers of 0.4.0 or later with a bucket: check spec.image and spec.remoteStorage of \
                 KafkaCluster '{}'",
                resource.object.spec.cluster
            );
            Verdict::stalled(Reason::InvalidRestore, message)
        }
        Err(error) => Verdict::reconciling(
            Reason::KafkaFails,
            format!("failed to request the restore; retrying: {error}"),
        ),
    };
    refused(resource, verdict)
}

async fn cancel<E: Env>(batch: &Batch<'_, E>, resource: Arc<Resource>) -> Report {
    let topic = resource.object.topic_name();
    let client = batch.client.on_behalf_of(&resource.attribution());
    if let Err(error) = client.cancel_topic_restore(topic).await {
        let message = format!("failed to cancel the unfinished restore; retrying: {error}");
        return refused(resource, Verdict::reconciling(Reason::KafkaFails, message));
    }

    tracing::info!(%resource, topic, "cancelled the restore of a topic");
    in_progress(
        resource,
        "the unfinished restore was cancelled, because the resource or its grant has changed",
    )
}

fn in_progress(resource: Arc<Resource>, message: &str) -> Report {
    Report::with_verdict(resource, Verdict::reconciling(Reason::Restoring, message), POLL)
}

fn refused(resource: Arc<Resource>, verdict: Verdict) -> Report {
    let requeue = if verdict.health != Health::Stalled {
        Requeue::Failed
    } else if matches!(verdict.reason, Reason::GroupNotEmpty | Reason::TopicExists | Reason::PolicyViolation)
    {
        // The user resolves these in Kafka, which causes no watch event.
        Requeue::Blocked
    } else {
        Requeue::Refused
    };
    Report::with_verdict(resource, verdict, requeue)
}
