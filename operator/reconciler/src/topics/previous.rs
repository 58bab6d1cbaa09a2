//! Finds the deleted topics whose names resources declare, and searches the backup for them; see
//! [`plan::kinds::topics::previous`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use admin::topic_restore::{self, DeletedTopic};
use api::PreviousTopicStatus;
use env::Env;
use model::Instant;
use plan::Health;
use plan::kinds::topics::LiveTopic;
use plan::kinds::topics::previous::{self, DeletedTopics};
use plan::objects::verdict::Verdict;

use super::Topics;
use super::kafka::Found;
use crate::managed::{self, Batch, Requeue, publish_event, set_status};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// How long a batch searches the backup. The cluster's other topics wait meanwhile.
const SEARCH_TIME_MAX: Duration = Duration::from_secs(5);

/// Returns the resources that continue, with their previous topics. Reports those that may not create their topic.
pub(super) async fn reconcile<E: Env>(
    batch: &Batch<'_, E>,
    resources: Vec<Arc<Resource>>,
    found: &BTreeMap<String, Found>,
    reports: &mut Vec<Report>,
) -> Vec<Arc<Resource>> {
    if batch.cluster.grants.external.is_some() {
        return resources;
    }
    let deleted = match batch.client.describe_resource_owners(previous::PREFIX).await {
        Ok(stored) => DeletedTopics::new(&stored),
        Err(error) => {
            reports.extend(Report::unreachable(resources, &error));
            return Vec::new();
        }
    };
    let deadline = batch.context.env.now() + SEARCH_TIME_MAX;

    let mut open_ids = BTreeMap::new();
    let mut forgotten = Vec::new();
    let mut continuing = Vec::new();
    for resource in resources {
        let topic = &resource.object;
        let name = topic.topic_name().to_owned();
        let live = found.get(&name).map(|found| &found.live);

        let previous = match topic.previous_topic(live, &deleted, batch.inheritance) {
            Some(previous) => check(batch, &name, live, previous, deadline).await,
            None => None,
        };
        let (status, event) = topic.with_previous_topic(previous);
        let resource = match set_status(batch.context, resource, &status).await {
            Ok(resource) => resource,
            Err(report) => {
                reports.push(*report);
                continue;
            }
        };
        if let Some(event) = event {
            publish_event(batch.context, &resource, &event).await;
        }

        // The entry lets a renamed or recreated resource know what this status knows.
        match status.previous_topic.filter(|previous| !previous.lost) {
            Some(open) if deleted.id(&name) != Some(&open.topic_id) => {
                drop(open_ids.insert(name, open.topic_id))
            }
            None if deleted.id(&name).is_some() => forgotten.push(DeletedTopics::forget(&name)),
            _ => {}
        }

        match resource.object.previous_topic_verdict(live).filter(|_| live.is_none()) {
            Some(verdict) => reports.push(report(resource, verdict)),
            None => continuing.push(resource),
        }
    }

    let mut changes = forgotten;
    changes.extend(deleted.record(open_ids, batch.observed_at));
    if let Err(error) = batch.client.alter_resource_owners(&changes).await {
        tracing::warn!(%error, "failed to record which topics were deleted; retrying at the next reconciliation");
    }
    continuing
}

/// The report of a resource with the verdict of [`plan::kinds::topics::ManagedTopic::previous_topic_verdict`].
pub(super) fn report(resource: Arc<Resource>, verdict: Verdict) -> Report {
    let requeue = if verdict.health == Health::Stalled { Requeue::Settled } else { Requeue::Failed };
    Report::with_verdict(resource, verdict, requeue)
}

/// `previous` with what the backup has of it; `None` if `live` is its restore. It is unchanged without a result.
async fn check<E: Env>(
    batch: &Batch<'_, E>,
    name: &str,
    live: Option<&LiveTopic>,
    previous: PreviousTopicStatus,
    deadline: Instant,
) -> Option<PreviousTopicStatus> {
    let env = &batch.context.env;
    if !batch.cluster.grants.recovery.has_backup {
        return Some(previous::lost(previous.topic_id));
    }
    if !previous::is_check_due(&previous, batch.observed_at) || env.now() >= deadline {
        return Some(previous);
    }

    let live_id = live.map(|live| live.id.as_str());
    let search = topic_restore::find_deleted(batch.client, name, Some(&previous.topic_id), live_id);
    let point = match env::timeout(env, deadline.saturating_since(env.now()), search).await {
        Some(DeletedTopic::Found { point, .. }) => Some(point),
        Some(DeletedTopic::Refused(_)) => None,
        Some(DeletedTopic::Absent) => return Some(previous::lost(previous.topic_id)),
        Some(DeletedTopic::Restored) => return None,
        Some(DeletedTopic::Unknown(_)) | None => return Some(previous),
    };
    Some(PreviousTopicStatus { point, checked_at: Some(batch.context.now()), ..previous })
}
