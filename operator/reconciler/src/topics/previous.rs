//! Records the topics that are deleted, and searches the backup for those whose names have returned; see
//! [`plan::kinds::topics::previous`].
//!
//! The result is only advice, so no failure here keeps a topic from being created or deleted.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use admin::topic_restore;
use api::PreviousTopicStatus;
use client::{ClientError, TopicRestore};
use env::Env;
use model::Instant;
use plan::kinds::topics::previous::{self, DeletedTopics};
use plan::kinds::topics::restore::fault_verdict;
use plan::kinds::topics::{LiveTopic, ManagedTopic};
use plan::{Health, Reason};

use super::Topics;
use super::kafka::Found;
use crate::managed::{self, Batch, publish_event, set_status};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// How long a batch searches the backup. The cluster's other topics wait meanwhile.
const SEARCH_TIME_MAX: Duration = Duration::from_secs(5);

/// Records the topics of these resources, which are about to be deleted.
pub(super) async fn record_deletions<E: Env>(batch: &Batch<'_, E>, resources: &[Arc<Resource>]) {
    if resources.is_empty() || !batch.cluster.grants.recovery.has_backup {
        return;
    }
    let Some(deleted) = read(batch).await else { return };

    let topics: Vec<&ManagedTopic> = resources.iter().map(|resource| &resource.object).collect();
    write(batch, &deleted.record(&topics, batch.observed_at)).await;
}

/// Returns the resources with their previous topics, and reports those whose status could not be written.
pub(super) async fn reconcile<E: Env>(
    batch: &Batch<'_, E>,
    resources: Vec<Arc<Resource>>,
    found: &BTreeMap<String, Found>,
    reports: &mut Vec<Report>,
) -> Vec<Arc<Resource>> {
    let Some(deleted) = read(batch).await else { return resources };
    let has_backup = batch.cluster.grants.recovery.has_backup;
    let deadline = batch.context.env.now() + SEARCH_TIME_MAX;

    let mut lost = Vec::new();
    let mut forgotten = Vec::new();
    let mut updated = Vec::new();
    for resource in resources {
        let topic = &resource.object;
        let live = found.get(topic.topic_name()).map(|found| &found.live);

        let mut previous = topic.previous_topic(live, &deleted).filter(|_| has_backup);
        if let Some(due) = previous.take_if(|previous| previous::is_check_due(previous, batch.observed_at)) {
            previous = search(batch, topic.topic_name(), live, due, deadline).await;
            if previous.is_none() {
                forgotten.push(DeletedTopics::forget(topic.topic_name()));
            }
        }
        if previous.is_some() && topic.has_lost_topic(live) {
            lost.push(topic.clone());
        }

        let (status, event) = topic.with_previous_topic(previous);
        match set_status(batch.context, resource, &status).await {
            Ok(resource) => {
                // CRDs of an earlier release drop the field, and the event would then be repeated.
                if let Some(event) = event.filter(|_| resource.object.status.previous_topic.is_some()) {
                    publish_event(batch.context, &resource, &event).await;
                }
                updated.push(resource);
            }
            Err(report) => reports.push(*report),
        }
    }

    write(batch, &forgotten).await;
    if !lost.is_empty() {
        write(batch, &deleted.record(&Vec::from_iter(&lost), batch.observed_at)).await;
    }
    updated
}

/// `previous` after a dry run of its restore; `None` if the backup does not have it, or `live` is itself restored. It is
/// unchanged without a result.
async fn search<E: Env>(
    batch: &Batch<'_, E>,
    name: &str,
    live: Option<&LiveTopic>,
    previous: PreviousTopicStatus,
    deadline: Instant,
) -> Option<PreviousTopicStatus> {
    let env = &batch.context.env;
    if env.now() >= deadline {
        return Some(previous);
    }

    // A command or an earlier resource may have restored the topic. The advice would then delete the restored records.
    if let Some(live) = live {
        let Ok(recovery) = topic_restore::recovery(batch.client).await else { return Some(previous) };
        if recovery.topic_restores.iter().any(|restore| restore.topic_id.to_string() == live.id) {
            return None;
        }
    }

    let restore = TopicRestore {
        topic: name.to_owned(),
        source: name.to_owned(),
        source_id: Some(previous.topic_id.parse().ok()?),
        ..TopicRestore::default()
    };
    let planning = batch.client.plan_topic_restore(&restore);
    let Some(Ok((plan, refusal))) = env::timeout(env, deadline.saturating_since(env.now()), planning).await
    else {
        return Some(previous);
    };

    // A refusal that comes with a plan is about the present, such as the new topic that has the name.
    if let Some(refusal) = refusal.filter(|_| plan.is_none()) {
        let verdict = fault_verdict(&refusal.reason, &refusal.message);
        if verdict.reason == Reason::RecoveryPointNotFound {
            return None;
        }
        if verdict.health != Health::Stalled {
            return Some(previous);
        }
    }
    let point = plan.map(|plan| plan.point);
    Some(PreviousTopicStatus { point, checked_at: Some(batch.context.now()), ..previous })
}

/// `None` if the entries cannot be read. A cluster without a backup has none.
async fn read<E: Env>(batch: &Batch<'_, E>) -> Option<DeletedTopics> {
    if !batch.cluster.grants.recovery.has_backup {
        return Some(DeletedTopics::default());
    }
    match batch.client.describe_resource_owners(previous::PREFIX).await {
        Ok(stored) => Some(DeletedTopics::new(&stored)),
        Err(ClientError::Unsupported { .. }) => None,
        Err(error) => {
            tracing::warn!(%error, "failed to read which topics were deleted; continuing without that");
            None
        }
    }
}

async fn write<E: Env>(batch: &Batch<'_, E>, changes: &[(String, Option<String>)]) {
    if let Err(error) = batch.client.alter_resource_owners(changes).await {
        tracing::warn!(%error, "failed to record which topics were deleted; a new topic of such a name may not point to the backup");
    }
}
