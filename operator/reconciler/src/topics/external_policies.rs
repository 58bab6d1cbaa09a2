//! Reads what the policies of an external cluster need to know: its topics, and its brokers' defaults.

use client::{Client, ClientError, ConfigResource, CreateTopic};
use env::Env;
use plan::Reason;
use plan::kinds::topics::Change;
use plan::kinds::topics::external_policies::PolicyCheck;
use plan::objects::topic::Topic;
use plan::objects::verdict::Verdict;

use super::Topics;
use super::batch::Task;
use super::external::{create, failed, only};
use crate::managed::{self, Batch, Requeue, concurrently, publish_event};

type Report = managed::Report<Topics>;

/// Ends the name of a topic that is only validated. The name starts with the real one, so that the same ACLs apply.
const PROBE_SUFFIX: &str = "-ottla-defaults";

/// Returns the tasks that the policies allow, and reports the others.
pub(super) async fn admit<E: Env>(
    batch: &Batch<'_, E>,
    tasks: Vec<Task>,
    reports: &mut Vec<Report>,
) -> Vec<Task> {
    let policies = &batch.cluster.grants.policies.rules;
    let needs_check = |task: &Task| {
        let writes = task.changes.as_ref().is_none_or(|(_, changes)| !changes.is_empty());
        writes && policies.applies_to(task.resource.object.topic_name())
    };
    let (tasks, mut admitted): (Vec<Task>, Vec<Task>) = tasks.into_iter().partition(needs_check);
    if tasks.is_empty() {
        return admitted;
    }

    let metadata = match batch.client.all_topics().await {
        Ok(metadata) => metadata,
        Err(error) => {
            reports.extend(tasks.into_iter().map(|task| failed(task.resource, &error)));
            return admitted;
        }
    };
    let sizes = metadata.topics.values().map(|topic| (topic.name.as_str(), topic.partitions.len() as i64));
    let mut check = PolicyCheck::new(policies, sizes);

    let with_defaults = |task: Task| async move { (defaults(batch.client, &task).await, task) };
    let mut tasks = concurrently(tasks.into_iter().map(with_defaults).collect()).await;
    // The oldest resources get what is left of the totals.
    tasks.sort_by_key(|(_, task)| task.resource.object.created_at);

    for (defaults, task) in tasks {
        let name = task.resource.object.topic_name();
        let outcome = match (defaults, &task.changes) {
            (Err(error), _) => {
                reports.push(failed(task.resource, &error));
                continue;
            }
            (Ok(None), _) => Err(defaults_unknown(name)),
            (Ok(Some(defaults)), None) => check.admit(name, None, &task.desired, &defaults),
            (Ok(Some(defaults)), Some((live, changes))) => {
                check.admit(name, Some(&live.topic), &live.topic.changed(changes), &defaults)
            }
        };

        match outcome {
            Ok(warning) => {
                if let Some(warning) = &warning {
                    publish_event(batch.context, &task.resource, warning).await;
                }
                admitted.push(task);
            }
            Err(verdict) => reports.push(Report::with_verdict(task.resource, verdict, Requeue::Blocked)),
        }
    }
    admitted
}

/// The values of what the task's topic does not set, before or after the task. `None` if the cluster does not say.
async fn defaults<E: Env>(client: &Client<E>, task: &Task) -> Result<Option<Topic>, ClientError> {
    let name = task.resource.object.topic_name();
    let Some((_, changes)) = &task.changes else {
        return preview(client, task.new_topic()).await;
    };

    // A topic's own value hides the default that a reset brings back.
    if changes.iter().any(|change| matches!(change, Change::Reset { .. })) {
        return preview(
            client,
            CreateTopic { name: format!("{name}{PROBE_SUFFIX}"), ..CreateTopic::default() },
        )
        .await;
    }

    let entries = only(
        client.describe_configs(&[ConfigResource::topic(name)], None, /* with_documentation */ false).await,
    )?;
    let configs = entries.into_iter().filter_map(|entry| Some((entry.name, entry.value?))).collect();
    Ok(Some(Topic { configs, ..Topic::default() }))
}

async fn preview<E: Env>(client: &Client<E>, topic: CreateTopic) -> Result<Option<Topic>, ClientError> {
    let created = create(client, topic, /* validate_only */ true).await?;
    if created.partition_count <= 0 || created.configs.is_empty() {
        return Ok(None);
    }

    Ok(Some(Topic {
        partition_count: created.partition_count,
        replication_factor: Some(created.replication_factor),
        configs: created.configs.into_iter().filter_map(|(key, value)| Some((key, value?))).collect(),
    }))
}

fn defaults_unknown(topic: &str) -> Verdict {
    let message = format!(
        "the topic '{topic}' cannot be checked against spec.topicPolicies, because the cluster does not report its \
         defaults: allow the operator's login DescribeConfigs on the topic, or remove the policies"
    );
    Verdict::stalled(Reason::PolicyViolation, message)
}
