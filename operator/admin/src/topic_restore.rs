//! `spec.restore` of a `KafkaTopic` as a request to the brokers, and their reports as its status. The operator and
//! `ottla up` share both.

use api::{TopicRestoreStatus, Violation};
use client::{Client, ClientError, Recovery, RemoteSelection, TopicRestore, TopicRestoreState};
use env::Env;
use model::{TimestampMs, Uuid};
use plan::kinds::topics::restore::{LiveRestore, fault_verdict, requester};
use plan::objects::topic::Topic;
use plan::{Health, Reason};

/// The request of `owner` for the topic with this name.
///
/// # Errors
/// A topic id is malformed.
pub fn request(
    owner: &str,
    name: &str,
    desired: &Topic,
    restore: &api::TopicRestore,
) -> Result<TopicRestore, Violation> {
    // The backup determines whether the topic is tiered. The spec's value applies after the restore.
    let mut configs = desired.configs.clone();
    configs.remove("remote.storage.enable");

    Ok(TopicRestore {
        topic: name.to_owned(),
        source: restore.topic.as_deref().unwrap_or(name).to_owned(),
        source_id: topic_id("topicId", restore.topic_id.as_deref())?,
        // The newest point of the cluster no longer has a deleted topic.
        point: restore.point.clone().filter(|point| point != "latest"),
        until: restore.until.clone(),
        groups: restore.groups.clone(),
        replication_factor: desired.replication_factor,
        configs,
        requester: requester(owner, restore),
        refuses_superseded: true,
        superseded_id: topic_id("supersedes", restore.supersedes.as_deref())?,
        ..TopicRestore::default()
    })
}

fn topic_id(field: &str, text: Option<&str>) -> Result<Option<Uuid>, Violation> {
    let Some(text) = text else { return Ok(None) };
    text.parse().map(Some).map_err(|_| Violation {
        path: format!("spec.restore.{field}"),
        message: format!("'{text}' is not a topic ID: copy it from 'ottla backups list --topic NAME'"),
    })
}

/// The backup and the restores, as the responding brokers report them. A cluster without a bucket has neither.
///
/// # Errors
/// No broker has responded.
pub async fn recovery<E: Env>(client: &Client<E>) -> Result<Recovery, ClientError> {
    let mut responses = Vec::new();
    let mut failure = ClientError::NotAvailable("no broker is registered".to_owned());
    for (_, response) in client.describe_remote_storage_of_all(RemoteSelection::None).await? {
        match response {
            Ok(response) => responses.push(response),
            Err(error) => failure = error,
        }
    }

    if responses.is_empty() {
        return Err(failure);
    }
    Ok(Recovery::from_responses(&responses).unwrap_or_default())
}

/// What the backup has of a deleted topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DeletedTopic {
    /// A recovery point has it.
    Found {
        /// Its topic id.
        topic_id: String,
        /// The newest point that has it.
        point: String,
    },
    /// The backup has none of its records.
    Absent,
    /// It has been restored, as the topic that has its name now.
    Restored,
    /// The brokers cannot tell until a person acts, for the reason in this message.
    Refused(String),
    /// The brokers cannot tell at present, for the reason in this message.
    Unknown(String),
}

/// Searches the backup for a deleted topic, by a dry run of its restore. Without `topic_id`, any topic of that name counts.
/// `live_id` is the topic that has the name now.
pub async fn find_deleted<E: Env>(
    client: &Client<E>,
    name: &str,
    topic_id: Option<&str>,
    live_id: Option<&str>,
) -> DeletedTopic {
    // A command or an earlier resource may have restored the topic.
    if let Some(live_id) = live_id {
        let restores = match recovery(client).await {
            Ok(recovery) => recovery.topic_restores,
            Err(error) => return DeletedTopic::Unknown(error.to_string()),
        };
        if restores.iter().any(|restore| restore.topic_id.to_string() == live_id) {
            return DeletedTopic::Restored;
        }
    }

    let Ok(source_id) = topic_id.map(str::parse).transpose() else { return DeletedTopic::Absent };
    let restore = TopicRestore {
        topic: name.to_owned(),
        source: name.to_owned(),
        source_id,
        ..TopicRestore::default()
    };
    match client.plan_topic_restore(&restore).await {
        // A refusal that comes with a plan is about the present, such as the new topic that has the name.
        Ok((Some(plan), _)) => {
            // A topic that is known to have had no records is not worth a person's decision.
            let is_whole = plan.partitions.iter().all(|it| it.damage.is_empty() && it.shortfall.is_empty());
            if is_whole && plan.partitions.iter().all(|it| it.start_offset == it.end_offset) {
                return DeletedTopic::Absent;
            }
            DeletedTopic::Found { topic_id: plan.source_id.to_string(), point: plan.point }
        }
        Ok((None, Some(refusal))) => {
            let verdict = fault_verdict(&refusal.reason, &refusal.message);
            if verdict.reason == Reason::RecoveryPointNotFound {
                DeletedTopic::Absent
            } else if verdict.health == Health::Stalled {
                DeletedTopic::Refused(refusal.message)
            } else {
                DeletedTopic::Unknown(refusal.message)
            }
        }
        Ok((None, None)) => DeletedTopic::Unknown("the brokers' response has no plan".to_owned()),
        Err(error) => DeletedTopic::Unknown(error.to_string()),
    }
}

/// A restore as the plan takes it.
pub fn observed(state: &TopicRestoreState) -> LiveRestore {
    let status = TopicRestoreStatus {
        phase: state.phase.clone(),
        topic: Some(state.source.clone()),
        topic_id: Some(state.source_id.to_string()),
        point: Some(state.point.name.clone()),
        point_time: rfc3339(state.point.time),
        until: state.until.and_then(rfc3339),
        partitions: state.partition_count,
        restored_partitions: state.restored_partition_count,
        total_bytes: state.total_bytes,
        restored_bytes: state.restored_bytes,
        warning: state.warning.clone(),
        retention_held: state.is_retention_held,
    };
    LiveRestore {
        requester: state.requester.clone(),
        status,
        fault: state.fault().map(|fault| (fault.reason.clone(), fault.message.clone())),
    }
}

/// A retention hold as a status has it.
pub fn observed_hold(hold: &client::RetentionHold) -> api::RetentionHoldStatus {
    api::RetentionHoldStatus { since: hold.since.and_then(rfc3339), until: hold.until.and_then(rfc3339) }
}

/// A time as a status has it; `None` beyond the year 9999.
pub fn rfc3339(time: TimestampMs) -> Option<String> {
    Some(jiff::Timestamp::from_millisecond(time.0).ok()?.to_string())
}
