//! Creates, changes and deletes topics in an external cluster, and prepares their move to a `KafkaCluster`.
//!
//! Each topic has its own requests, so that a refusal concerns only its resource.

use std::sync::Arc;

use api::KafkaTopicStatus;
use client::{Client, ClientError, CreateTopic, CreatedTopic};
use env::Env;
use model::ErrorCode;
use plan::Reason;
use plan::objects::verdict::Verdict;
use plan::rules::external;
use serde_json::json;

use super::batch::Task;
use super::{Topics, copies, external_policies, kafka, policies};
use crate::managed::{self, Batch, Requeue, add_finalizer, concurrently, record_in_status};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// What the login needs.
const PERMISSIONS: &str =
    "Describe and DescribeConfigs on the topic, and Create, Alter, AlterConfigs or Delete for such a change";

/// Carries out tasks. Returns those that succeeded, and reports the others.
pub(super) async fn apply<E: Env>(
    batch: &Batch<'_, E>,
    tasks: Vec<Task>,
    reports: &mut Vec<Report>,
) -> Vec<Task> {
    let tasks = external_policies::admit(batch, tasks, reports).await;

    let mut applied = Vec::new();
    for outcome in concurrently(tasks.into_iter().map(|task| apply_one(batch, task)).collect()).await {
        match outcome {
            Ok(task) => applied.push(task),
            Err(report) => reports.push(*report),
        }
    }
    applied
}

/// Deletes the topics that the resources own.
pub(super) async fn delete<E: Env>(batch: &Batch<'_, E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
    let delete = |resource: Arc<Resource>| async move {
        match delete_one(batch, &resource).await {
            Ok(report) => report,
            Err(error) if kafka::is_not_found(&error) => Report::released(resource),
            Err(error) => failed(resource, &error),
        }
    };
    concurrently(resources.into_iter().map(delete).collect()).await
}

/// See [`managed::InKafka::moved_statuses`].
pub(super) async fn moved_statuses<E: Env>(
    batch: &Batch<'_, E>,
    resources: &[Arc<Resource>],
) -> Vec<Result<KafkaTopicStatus, Verdict>> {
    let Some(first) = resources.first() else { return Vec::new() };
    let names: Vec<String> =
        resources.iter().map(|resource| resource.object.topic_name().to_owned()).collect();
    let read = async {
        let found = kafka::describe(batch.client, &names).await?.found;
        let existing = found.keys().map(String::as_str).collect();
        let copies = copies::find(batch, &first.cluster(), &existing, /* unfamiliar */ [].into()).await?;
        Ok::<_, ClientError>((found, copies))
    };
    let read = read.await;

    let status = |resource: &Arc<Resource>| {
        let topic = &resource.object;
        let unreadable =
            |error: &dyn std::fmt::Display| topic.move_pending(&format!("its topic can be read: {error}"));
        let (found, copies) = read.as_ref().map_err(|error| unreadable(error))?;
        if let Some(error) = copies.unknown.get(topic.topic_name()) {
            return Err(unreadable(error));
        }

        let mut live = found.get(topic.topic_name()).map(|found| found.live.clone());
        if let Some(live) = &mut live {
            live.copy_of = copies.found.get(topic.topic_name()).cloned();
        }
        topic.moved_status(live.as_ref(), &batch.cluster.grants)
    };
    resources.iter().map(status).collect()
}

/// The report of a resource for which a request has failed.
pub(super) fn failed(resource: Arc<Resource>, error: &ClientError) -> Report {
    // Another client created the topic first. The next reconciliation finds it.
    let has_raced = error.code() == Some(ErrorCode::TopicAlreadyExists);
    if !has_raced
        && let Some(cluster) = &resource.object.status.external_cluster
        && let Some(verdict) = crate::external::refusal(&cluster.name, "the topic", PERMISSIONS, error)
    {
        let requeue = if error.is_denied() { Requeue::Blocked } else { Requeue::Refused };
        return Report::with_verdict(resource, verdict, requeue);
    }

    let message = format!("a request to Kafka failed and is retried: {error}");
    Report::with_verdict(resource, Verdict::reconciling(Reason::KafkaFails, message), Requeue::Failed)
}

/// Sends CreateTopics for one topic.
pub(super) async fn create<E: Env>(
    client: &Client<E>,
    topic: CreateTopic,
    validate_only: bool,
) -> Result<CreatedTopic, ClientError> {
    only(client.create_topics(&[topic], validate_only).await)
}

/// The outcome of a request for one topic.
pub(super) fn only<K, V>(mut outcomes: Vec<(K, Result<V, ClientError>)>) -> Result<V, ClientError> {
    let (_, outcome) =
        outcomes.pop().ok_or_else(|| ClientError::Invalid("the response lacks the topic".to_owned()))?;
    outcome
}

async fn apply_one<E: Env>(batch: &Batch<'_, E>, task: Task) -> Result<Task, Box<Report>> {
    let resource = add_finalizer(batch.context, Arc::clone(&task.resource)).await?;

    let written = match &task.changes {
        Some((_, changes)) if changes.is_empty() => return Ok(Task { resource, ..task }),
        Some((live, _)) => task.change(batch.client).await.map(|()| live.id.clone()),
        None => {
            let client = batch.client.on_behalf_of(&resource.attribution());
            let created = create(&client, task.new_topic(), /* validate_only */ false).await;
            created.map(|topic| topic.id.to_string())
        }
    };
    let id = written.map_err(|error| failed(Arc::clone(&resource), &error))?;

    let reverts = resource.object.reverts_after_write(batch.observed_at);
    let fields = json!({"topicId": id, "revertedAt": (!reverts.is_empty()).then_some(reverts)});
    Ok(Task { resource: record_in_status(batch.context, resource, fields).await?, ..task })
}

async fn delete_one<E: Env>(batch: &Batch<'_, E>, resource: &Arc<Resource>) -> Result<Report, ClientError> {
    let topic = &resource.object;
    let released = Report::released(Arc::clone(resource));
    if topic.status.topic_id.is_none() {
        return Ok(released);
    }
    if let Some(refusal) = topic.deletion_refusal(&batch.cluster.grants.policies.rules) {
        return Ok(policies::retained(Arc::clone(resource), &refusal));
    }

    // The id is looked up by the name, which the grants have checked. A tenant can write any id into a status.
    let live = only(batch.client.describe_topics(&[topic.topic_name().to_owned()]).await)?;
    let id = match topic.id_to_delete(live.id) {
        Ok(id) => id,
        Err(cause) => {
            return Ok(Report { event: Some(external::kept(&topic.spec.cluster, cause)), ..released });
        }
    };

    batch.client.on_behalf_of(&resource.attribution()).delete_topic_by_id(id).await?;
    tracing::info!(%resource, topic = topic.topic_name(), %id, "deleted a topic in an external cluster");
    Ok(released)
}
