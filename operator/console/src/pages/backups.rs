//! The backup's state with the restores, and the recovery points. They are two requests, so that a bucket that does not
//! respond does not hide the state that says why.

use std::time::Duration;

use client::{
    ClientError, ListedPoint, Recovery, RemoteSelection, RemoteStorage, RestoreState, TopicRestoreState,
};
use futures::future::join_all;
use model::NodeId;
use serde_json::{Value, json};

use crate::call::Call;
use crate::error::{Kind, Result, denied, needing};

const PERMISSION: &str = "Describe on the cluster";
const PAGE_POINT_COUNT: u16 = 25;
/// A broker that has died does not respond, and is still listed until it is fenced.
const BROKER_TIME_MAX: Duration = Duration::from_secs(4);

/// Each active broker, with its response if it has sent one.
type Responses = Vec<(NodeId, Option<RemoteStorage>)>;

/// What the brokers say about their backup.
#[derive(Debug, PartialEq)]
enum Availability {
    Described(Box<Recovery>),
    Denied,
    /// They have none, for the cause that the page knows by this name.
    Absent(&'static str),
}

pub async fn status(call: &Call<'_>) -> Result<Value> {
    let responses = describe_all(call).await?;
    let mut recovery = match availability(&responses)? {
        Availability::Described(recovery) => recovery,
        Availability::Denied => return Err(denied(PERMISSION)),
        Availability::Absent(cause) => return Ok(json!({"absent": cause})),
    };

    let mut topic_restores = std::mem::take(&mut recovery.topic_restores);
    topic_restores.sort_by_key(TopicRestoreState::is_complete);
    Ok(json!({
        "backup": admin::backup::to_json(&recovery),
        "problems": problems(&responses),
        "restore": recovery.restore.as_ref().map(cluster_restore),
        "topicRestores": call.page(&topic_restores, topic_restore),
    }))
}

/// The points before the one that the parameter `before` names.
pub async fn points(call: &Call<'_>) -> Result<Value> {
    match availability(&describe_all(call).await?)? {
        Availability::Described(_) => {}
        Availability::Denied => return Ok(json!({"absent": "denied"})),
        Availability::Absent(cause) => return Ok(json!({"absent": cause})),
    }

    let before = Some(call.text("before")).filter(|name| !name.is_empty());
    let page = match call.client.list_recovery_points(before, PAGE_POINT_COUNT).await {
        Err(ClientError::Unsupported { .. }) => return Ok(json!({"absent": "oldBrokers"})),
        listed => listed.map_err(needing(PERMISSION))?,
    };

    let older = page.points.last().filter(|_| page.has_more).map(|point| &point.name);
    Ok(json!({"rows": Vec::from_iter(page.points.iter().map(point)), "older": older}))
}

async fn describe_all(call: &Call<'_>) -> Result<Responses> {
    let brokers = call.client.describe_cluster().await?.brokers;
    let ids = Vec::from_iter(brokers.iter().filter(|(_, is_fenced)| !is_fenced).map(|(broker, _)| broker.id));

    let describe = |id| async move {
        let request = call.client.describe_remote_storage(id, RemoteSelection::None);
        let response = tokio::time::timeout(BROKER_TIME_MAX, request).await;
        (id, response.ok().and_then(|response| response.ok()))
    };
    Ok(join_all(ids.into_iter().map(describe)).await)
}

fn availability(responses: &Responses) -> Result<Availability> {
    let described = Vec::from_iter(responses.iter().flat_map(|(_, response)| response));
    if described.is_empty() {
        return Err(
            Kind::Unavailable.error("No broker describes its backup. Check them with `ottla status`.")
        );
    }

    Ok(if let Some(recovery) = Recovery::from_responses(described.iter().copied()) {
        Availability::Described(Box::new(recovery))
    } else if described.iter().any(|response| response.report().is_some()) {
        Availability::Denied
    } else if described.contains(&&RemoteStorage::NoBucket) {
        Availability::Absent("noBucket")
    } else {
        Availability::Absent("unsupported")
    })
}

/// The brokers whose state is unknown, and the first problem that any other has with the bucket.
fn problems(responses: &Responses) -> Vec<String> {
    let mut unknown = Vec::new();
    let mut first_problem = None;
    for (id, response) in responses {
        let Some(bucket) = response.as_ref().and_then(|response| response.report()?.bucket.as_ref()) else {
            unknown
                .push(format!("broker {id} does not describe the bucket, so this state may be incomplete"));
            continue;
        };
        if let Some(problem) = bucket.problem.as_ref().or(bucket.first_partition_problem.as_ref()) {
            first_problem.get_or_insert_with(|| format!("broker {id}: {}", problem.message));
        }
    }

    unknown.into_iter().chain(first_problem).collect()
}

/// With the fields of a topic's restore, so that the page shows both alike.
fn cluster_restore(restore: &RestoreState) -> Value {
    json!({
        "phase": restore.phase,
        "point": restore.point.as_ref().map(|point| &point.name),
        "untilMs": restore.until.map(|time| time.0),
        "partitions": restore.partition_count,
        "restoredPartitions": restore.restored_partition_count,
        "totalBytes": restore.download_bytes,
        "restoredBytes": restore.downloaded_bytes,
        "message": restore.problem.as_ref().map(|problem| &problem.message),
        "isFault": restore.fault().is_some(),
        "warning": restore.warning,
    })
}

fn topic_restore(restore: &TopicRestoreState) -> Value {
    let mut json = admin::backup::topic_restore_json(restore);
    json["isFault"] = restore.fault().is_some().into();
    json
}

fn point(point: &ListedPoint) -> Value {
    let summary = point.summary.as_ref().ok();
    json!({
        "name": point.name,
        "pins": point.pins,
        "damage": point.summary.as_ref().err(),
        "timeMs": summary.map(|it| it.time.0),
        "topics": summary.map(|it| it.topic_count),
        "partitions": summary.map(|it| it.partition_count),
        "groups": summary.map(|it| it.group_count),
        "lackingPartitions": summary.map(|it| it.lacking_partition_count),
        "consistent": summary.map(|it| it.inconsistency.is_none()),
        "inconsistency": summary.and_then(|it| it.inconsistency.as_ref()),
        "immutable": summary.is_some_and(|it| it.is_immutable),
    })
}

#[cfg(test)]
mod tests {
    use client::{BucketState, RemoteReport};

    use super::*;

    fn report(bucket: Option<BucketState>) -> RemoteStorage {
        RemoteStorage::Bucket(RemoteReport { is_enabled: true, bucket, replicas: Vec::new() })
    }

    #[test]
    fn each_cause_of_a_missing_state_is_told_apart() {
        let check = |response| availability(&vec![(NodeId(1), None), (NodeId(2), response)]);
        assert_eq!(check(None).unwrap_err().kind, Kind::Unavailable);
        assert_eq!(check(Some(RemoteStorage::Unsupported)).unwrap(), Availability::Absent("unsupported"));
        assert_eq!(check(Some(RemoteStorage::NoBucket)).unwrap(), Availability::Absent("noBucket"));
        assert_eq!(check(Some(report(None))).unwrap(), Availability::Denied);
    }

    #[test]
    fn a_broker_that_does_not_respond_is_named() {
        let found =
            problems(&vec![(NodeId(1), None), (NodeId(2), Some(report(Some(BucketState::default()))))]);
        assert_eq!(found, ["broker 1 does not describe the bucket, so this state may be incomplete"]);
    }
}
