//! Topics as the file says, by the same rules as on Kubernetes ([`plan::topics`]).
//!
//! What a topic cannot become is refused before anything is changed. A topic that has left the file is kept. All of it
//! is told.

use std::collections::{BTreeMap, BTreeSet};

use api::FileError;
use client::{AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource, CreateTopic, NewPartitions};
use env::machine::Machine;
use model::{ErrorCode, NodeId, TopicPartition};
use plan::balance::{self, Moves, Placed};
use plan::topics::{self, Change, refused_by_kafka};

use crate::UpError;
use crate::resources::Topic;

/// The controller refuses a request that causes more metadata records than this, as Kafka's does.
const RECORDS_PER_REQUEST_MAX: usize = 10_000;

/// What is to be done.
#[derive(Debug, Default, PartialEq, Eq)]
struct TopicsPlan {
    creations: Vec<CreateTopic>,
    growths: Vec<NewPartitions>,
    /// How many replicas topics get that have others.
    resizes: BTreeMap<String, usize>,
    alterations: BTreeMap<ConfigResource, Vec<AlterConfig>>,
    /// What it means, one line each.
    notes: Vec<String>,
}

/// Brings the topics of the cluster in line with `wanted`, and waits until they have leaders. `remembered` are those
/// that files have asked for so far. Returns what is to be remembered from now on.
pub(crate) async fn reconcile(
    client: &Client<Machine>,
    wanted: &BTreeMap<String, Topic>,
    remembered: &BTreeSet<String>,
    mut tell: impl FnMut(String),
) -> Result<BTreeSet<String>, UpError> {
    let existing = observe(client, wanted).await?;
    let all = client.metadata();
    let left = left(wanted, remembered, |name| all.topics.contains_key(name));
    let plan = plan(wanted, &existing, remembered, all.brokers.len()).map_err(UpError::File)?;
    apply(client, wanted, &plan).await?;
    plan.notes.into_iter().for_each(&mut tell);
    for name in &left {
        tell(format!(
            "topic {name}: no longer in the file, and kept; 'ottla topics delete {name}' deletes it"
        ));
    }
    wait_for_leaders(client, wanted.keys().cloned().collect()).await?;
    Ok(wanted.keys().cloned().chain(left).collect())
}

/// The wanted topics that exist.
async fn observe(
    client: &Client<Machine>,
    wanted: &BTreeMap<String, Topic>,
) -> Result<BTreeMap<String, topics::Topic>, UpError> {
    let metadata = client.all_topics().await?;
    let moving = client.list_partition_reassignments().await?;
    let mut existing = BTreeMap::new();
    for name in wanted.keys() {
        let Some(topic) = metadata.topics.get(name) else { continue };
        let replicas = topic.partitions.iter().map(|one| (one.index, one.replicas.as_slice()));
        let found = topics::Topic {
            partition_count: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
            replication_factor: gate::replication_factor(name, replicas, &moving),
            configs: BTreeMap::new(),
        };
        existing.insert(name.clone(), found);
    }
    let resources: Vec<ConfigResource> = existing.keys().map(ConfigResource::topic).collect();
    if resources.is_empty() {
        return Ok(existing);
    }
    for (resource, entries) in client.describe_configs(&resources, None, false).await {
        let own = entries?.into_iter().filter(|entry| entry.source.is_own());
        if let Some(topic) = existing.get_mut(&resource.name) {
            topic.configs = own.map(|entry| (entry.name, entry.value.unwrap_or_default())).collect();
        }
    }
    Ok(existing)
}

/// The topics that have left the file but are still there.
fn left(
    wanted: &BTreeMap<String, Topic>,
    remembered: &BTreeSet<String>,
    is_there: impl Fn(&str) -> bool,
) -> Vec<String> {
    remembered.iter().filter(|name| !wanted.contains_key(*name) && is_there(name)).cloned().collect()
}

fn plan(
    wanted: &BTreeMap<String, Topic>,
    existing: &BTreeMap<String, topics::Topic>,
    remembered: &BTreeSet<String>,
    brokers: usize,
) -> Result<TopicsPlan, Vec<FileError>> {
    let mut plan = TopicsPlan::default();
    let mut refused = Vec::new();
    for (name, topic) in wanted {
        let Some(found) = existing.get(name) else {
            plan.create(name, topic);
            continue;
        };
        let refusal = |change: &Change| change.refusal(brokers);
        let changes = topics::changes(&topic.wanted, found);
        match changes.and_then(|changes| changes.iter().find_map(refusal).map_or(Ok(changes), Err)) {
            Ok(changes) => {
                if !remembered.contains(name) {
                    let note = format!("topic {name}: was there already, and follows the file from now on");
                    plan.notes.push(note);
                }
                plan.change(name, changes);
            }
            Err(violation) => refused.push(topic.place.error_at(&violation.path, violation.message)),
        }
    }
    if refused.is_empty() { Ok(plan) } else { Err(refused) }
}

impl TopicsPlan {
    fn create(&mut self, name: &str, topic: &Topic) {
        let wanted = &topic.wanted;
        self.creations.push(CreateTopic {
            name: name.to_owned(),
            partition_count: Some(wanted.partition_count),
            replication_factor: wanted.replication_factor,
            assignments: Vec::new(),
            configs: wanted.configs.clone(),
        });
        self.notes.push(format!("topic {name}: created, {}", topics::partitions(wanted.partition_count)));
    }

    fn change(&mut self, name: &str, changes: Vec<Change>) {
        let mut configs = Vec::new();
        for change in changes {
            self.notes.push(format!("topic {name}: {}", change.describe("the file")));
            match change {
                Change::Grow { to, .. } => {
                    self.growths.push(NewPartitions { topic: name.to_owned(), count: to, assignments: None });
                }
                Change::Resize { to, .. } => {
                    self.resizes.insert(name.to_owned(), usize::try_from(to).unwrap_or_default());
                }
                Change::Set { key, value, .. } => {
                    configs.push(AlterConfig { name: key, op: AlterConfigOp::Set, value: Some(value) });
                }
                Change::Reset { key, .. } => {
                    configs.push(AlterConfig { name: key, op: AlterConfigOp::Delete, value: None });
                }
            }
        }
        if !configs.is_empty() {
            self.alterations.insert(ConfigResource::topic(name), configs);
        }
    }
}

/// Carries a plan out; what the broker refuses becomes an error at the field that asked for it.
async fn apply(
    client: &Client<Machine>,
    wanted: &BTreeMap<String, Topic>,
    plan: &TopicsPlan,
) -> Result<(), UpError> {
    let mut failed: Vec<(String, ClientError)> = Vec::new();
    let partitions = |count: i32| usize::try_from(count).unwrap_or_default();
    let records =
        |topic: &CreateTopic| 1 + partitions(topic.partition_count.unwrap_or(1)) + topic.configs.len();
    for creations in batches(&plan.creations, records) {
        let outcomes = client.create_topics(creations, false).await;
        failed.extend(outcomes.into_iter().filter_map(|(name, outcome)| Some((name, outcome.err()?))));
    }
    for growths in batches(&plan.growths, |growth| partitions(growth.count)) {
        let outcomes = client.create_partitions(growths, false).await;
        failed.extend(outcomes.into_iter().filter_map(|(name, outcome)| Some((name, outcome.err()?))));
    }
    let alterations: Vec<_> = plan.alterations.clone().into_iter().collect();
    for alterations in batches(&alterations, |(_, configs)| configs.len()) {
        let outcomes = client.incremental_alter_configs(&alterations.iter().cloned().collect(), false).await;
        failed.extend(outcomes.into_iter().filter_map(|(topic, outcome)| Some((topic.name, outcome.err()?))));
    }
    if !plan.resizes.is_empty() {
        let outcomes = resize(client, &plan.resizes).await?;
        failed.extend(outcomes.into_iter().filter_map(|(at, outcome)| Some((at.topic, outcome.err()?))));
    }
    let mut refused = Vec::new();
    for (name, error) in failed {
        // Only the broker's own words are about the file; the rest is about reaching it.
        match (&error, wanted.get(&name)) {
            (ClientError::Broker(answer), Some(topic)) => {
                let violation = refused_by_kafka(&topic.wanted, answer.code, answer.message.as_deref());
                refused.push(topic.place.error_at(&violation.path, violation.message));
            }
            _ => return Err(error.into()),
        }
    }
    if refused.is_empty() { Ok(()) } else { Err(UpError::File(refused)) }
}

/// Splits changes into requests that the controller accepts. A change that is too large alone gets its own request,
/// so that only it is refused.
fn batches<T>(changes: &[T], records: impl Fn(&T) -> usize) -> Vec<&[T]> {
    let mut batches = Vec::new();
    let (mut start, mut total) = (0, 0);
    for (index, change) in changes.iter().enumerate() {
        if index > start && total + records(change) > RECORDS_PER_REQUEST_MAX {
            batches.push(&changes[start..index]);
            (start, total) = (index, 0);
        }
        total += records(change);
    }
    batches.extend(Some(&changes[start..]).filter(|last| !last.is_empty()));
    batches
}

/// Has topics get as many replicas as named; what is to be copied for them comes by and by.
async fn resize(
    client: &Client<Machine>,
    resizes: &BTreeMap<String, usize>,
) -> Result<Vec<(TopicPartition, Result<(), ClientError>)>, UpError> {
    let layout = gate::layout(client).await?;
    let placed = layout.partitions.into_iter().map(|(at, gate::Partition { replicas, bytes, .. })| {
        let replication_factor = resizes.get(&at.topic).copied().unwrap_or(replicas.len());
        (at, Placed { replicas, replication_factor, bytes })
    });
    let Moves { targets, .. } = balance::resize(&placed.collect(), &layout.brokers).map_err(|too_few| {
        UpError::Timeout(format!("{} of {} brokers serve", too_few.brokers, too_few.replication_factor))
    })?;
    let targets = targets.into_iter().map(|(at, replicas)| (at, Some(replicas))).collect();
    Ok(client.alter_partition_reassignments(&targets, true).await)
}

/// Waits until each partition of these topics has a leader. A client's deadline bounds it.
async fn wait_for_leaders(client: &Client<Machine>, mut names: Vec<String>) -> Result<(), UpError> {
    use env::Env;
    let deadline = client.env().now() + client.config().deadline;
    while !names.is_empty() {
        for (name, outcome) in client.describe_topics(&std::mem::take(&mut names)).await {
            match outcome {
                Ok(topic) if topic.partitions.iter().all(|partition| partition.leader != NodeId::NONE) => {}
                Err(error) if error.code() != Some(ErrorCode::UnknownTopicOrPartition) => {
                    return Err(error.into());
                }
                _ => names.push(name),
            }
        }
        if let Some(name) = names.first() {
            if client.env().now() >= deadline {
                return Err(UpError::Timeout(format!("the partitions of topic {name} have no leaders")));
            }
            client.env().sleep(client.config().retry_backoff_min).await;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
