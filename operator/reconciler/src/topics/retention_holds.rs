//! Copies the brokers' retention holds into the statuses of one batch's topics.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use admin::topic_restore;
use client::{Recovery, RemoteSelection};
use env::Env;
use plan::rules::tiering::Tiering;

use super::Topics;
use super::kafka::Found;
use crate::managed::{self, Batch, Requeue, publish_event, set_status};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// How often a held topic is reconciled. The end of a hold causes no watch event.
pub(super) const POLL: Requeue = Requeue::After(Duration::from_secs(30));
/// How long a batch without known holds waits to find out whether it has one.
const CHECK_TIME_MAX: Duration = Duration::from_secs(2);

/// Returns the resources with their current holds, and reports those whose status could not be written. If the brokers do not
/// respond, the statuses stay as they are.
pub(super) async fn record<E: Env>(
    batch: &Batch<'_, E>,
    resources: Vec<Arc<Resource>>,
    found: &BTreeMap<String, Found>,
    reports: &mut Vec<Report>,
) -> Vec<Arc<Resource>> {
    let has_known_hold = resources.iter().any(|resource| resource.object.is_retention_held());
    if !has_known_hold && !has_new_hold(batch, found).await {
        return resources;
    }
    let Ok(recovery) = topic_restore::recovery(batch.client).await else { return resources };
    let holds =
        BTreeMap::from_iter(recovery.retention_holds.iter().map(|hold| (hold.topic_id.to_string(), hold)));

    let mut recorded = Vec::new();
    for resource in resources {
        let hold = found.get(resource.object.topic_name()).and_then(|found| holds.get(&found.live.id));
        let (status, event) =
            resource.object.with_retention_hold(hold.map(|hold| topic_restore::observed_hold(hold)));

        match set_status(batch.context, resource, &status).await {
            Ok(resource) => {
                if let Some(event) = event {
                    publish_event(batch.context, &resource, &event).await;
                }
                recorded.push(resource);
            }
            Err(report) => reports.push(*report),
        }
    }
    recorded
}

/// Whether a broker reports a hold of one of these topics. Nearly no batch has one, so this asks only one broker, and one
/// that does not respond delays the batch only briefly.
async fn has_new_hold<E: Env>(batch: &Batch<'_, E>, found: &BTreeMap<String, Found>) -> bool {
    let grants = &batch.cluster.grants;
    if found.is_empty() || grants.external.is_some() || grants.tiering == Tiering::NoBucket {
        return false;
    }
    let Some(broker) = batch.client.metadata().brokers.keys().next().copied() else { return false };

    let describing = batch.client.describe_remote_storage(broker, RemoteSelection::None);
    let Some(Ok(response)) = env::timeout(&batch.context.env, CHECK_TIME_MAX, describing).await else {
        return false;
    };
    let holds = Recovery::from_responses([&response]).unwrap_or_default().retention_holds;
    holds.iter().any(|hold| found.contains_key(&hold.topic))
}
