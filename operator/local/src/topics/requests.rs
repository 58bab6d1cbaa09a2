//! The requests that carry out the plans of a manifest's topics. Kafka validates all of them before the first is made.
//!
//! The client id of each request names its resource for the audit log. A change that the brokers reject becomes an error
//! at the field that requested it.

use std::collections::BTreeMap;

use client::{
    AlterConfig, AttributedTopic, Client, ClientError, ConfigResource, CreateTopic, NewPartitions,
    call_separately, first_error,
};
use env::Env;
use env::machine::Machine;
use model::{ErrorCode, NodeId, TopicPartition};
use plan::cluster::balance::{self, Moves, PlacedPartition};
use plan::kinds::topics::{Change, refused_by_kafka};

use crate::UpError;
use crate::resources::Topic;

/// The new replicas of partitions, as AlterPartitionReassignments takes them.
type Reassignments = BTreeMap<TopicPartition, Option<Vec<NodeId>>>;

/// The changes to make.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Requests {
    pub(super) creations: Vec<CreateTopic>,
    pub(super) growths: Vec<NewPartitions>,
    /// The new replication factor of each topic whose factor changes.
    pub(super) resizes: BTreeMap<String, usize>,
    pub(super) alterations: BTreeMap<ConfigResource, Vec<AlterConfig>>,
}

impl Requests {
    /// Adds the changes of an existing topic.
    pub(super) fn change(&mut self, name: &str, changes: &[Change]) {
        for change in changes {
            if let Change::Resize { to, .. } = change {
                self.resizes.insert(name.to_owned(), usize::try_from(*to).unwrap_or_default());
            }
        }

        self.growths.extend(topic_requests::growth(name, changes));
        let configs = topic_requests::config_alterations(changes);
        if !configs.is_empty() {
            self.alterations.insert(ConfigResource::topic(name), configs);
        }
    }

    /// Has Kafka check the requests for the topics of `desired`, and changes nothing.
    pub(super) async fn validate(
        &self,
        client: &Client<Machine>,
        desired: &BTreeMap<String, Topic>,
    ) -> Result<(), UpError> {
        let mut failed = Vec::from_iter(topic_requests::validate(client, &self.creations).await);

        if !self.growths.is_empty() {
            let outcomes = client.create_partitions(&self.growths, /* validate_only */ true).await;
            failed.extend(outcomes.into_iter().filter_map(|(name, outcome)| Some((name, outcome.err()?))));
        }
        if !self.alterations.is_empty() {
            let outcomes =
                client.incremental_alter_configs(&self.alterations, /* validate_only */ true).await;
            failed.extend(
                outcomes.into_iter().filter_map(|(topic, outcome)| Some((topic.name, outcome.err()?))),
            );
        }
        locate(failed, desired)
    }

    /// Makes the requests, and waits until the topics of `desired` have leaders.
    pub(super) async fn send(
        &self,
        client: &Client<Machine>,
        desired: &BTreeMap<String, Topic>,
    ) -> Result<(), UpError> {
        let mut failed = Vec::from_iter(create(client, desired, &self.creations).await);
        let mut record = |names: Vec<&String>, outcomes: Vec<Result<(), ClientError>>| {
            failed.extend(
                names
                    .into_iter()
                    .zip(outcomes)
                    .filter_map(|(name, outcome)| Some((name.clone(), outcome.err()?))),
            );
        };
        let client_for = |name: &str| {
            desired.get(name).map_or_else(|| client.clone(), |topic| client.on_behalf_of(&topic.attribution))
        };

        let growths = self
            .growths
            .iter()
            .map(|growth| async { topic_requests::grow(&client_for(&growth.topic), growth).await });
        let outcomes = call_separately(growths.collect()).await;
        record(self.growths.iter().map(|growth| &growth.topic).collect(), outcomes);

        let alterations = self.alterations.iter().map(|(topic, configs)| async {
            topic_requests::alter_configs(&client_for(&topic.name), &topic.name, configs.clone()).await
        });
        let outcomes = call_separately(alterations.collect()).await;
        record(self.alterations.keys().map(|topic| &topic.name).collect(), outcomes);

        if !self.resizes.is_empty() {
            let targets = resize_targets(client, &self.resizes).await?;
            let resizes = targets.iter().map(|(name, targets)| async {
                let client = client_for(name);
                first_error(
                    client
                        .alter_partition_reassignments(
                            targets, /* allow_replication_factor_change */ true,
                        )
                        .await,
                )
            });
            let outcomes = call_separately(resizes.collect()).await;
            record(targets.keys().collect(), outcomes);
        }

        locate(failed, desired)?;
        wait_for_leaders(client, desired.keys().cloned().collect()).await
    }
}

/// Reports the requests that have `failed` at their topics in the manifest.
fn locate(failed: Vec<(String, ClientError)>, desired: &BTreeMap<String, Topic>) -> Result<(), UpError> {
    let mut errors = Vec::new();
    for (name, error) in failed {
        // Only an error response from the broker concerns the manifest; any other error is a connection problem.
        match (&error, desired.get(&name)) {
            (ClientError::Broker(response), Some(topic)) => {
                let violation = refused_by_kafka(&topic.desired, response.code, response.message.as_deref());
                errors.push(topic.place.error_at(&violation.path, violation.message));
            }
            _ => return Err(error.into()),
        }
    }

    if errors.is_empty() { Ok(()) } else { Err(UpError::File(errors)) }
}

/// Creates topics of `desired`, and returns the failures.
async fn create(
    client: &Client<Machine>,
    desired: &BTreeMap<String, Topic>,
    topics: &[CreateTopic],
) -> BTreeMap<String, ClientError> {
    let attribute = |topic: &CreateTopic| AttributedTopic {
        subject: desired[&topic.name].attribution.clone(),
        topic: topic.clone(),
    };
    let topics: Vec<AttributedTopic> = topics.iter().map(attribute).collect();
    topic_requests::create(client, &topics).await
}

/// The reassignments that change these topics' replication factors, by topic.
async fn resize_targets(
    client: &Client<Machine>,
    resizes: &BTreeMap<String, usize>,
) -> Result<BTreeMap<String, Reassignments>, UpError> {
    let layout = gate::layout(client).await?;
    let placed = layout.partitions.into_iter().map(|(partition, gate::Partition { replicas, bytes, .. })| {
        let replication_factor = resizes.get(&partition.topic).copied().unwrap_or(replicas.len());
        (partition, PlacedPartition { replicas, replication_factor, bytes })
    });
    let options = balance::Options {
        strategy: api::RebalanceStrategy::Load,
        leader_zones: layout.leader_zones,
        ..Default::default()
    };
    let Moves { targets, .. } =
        balance::resize(&placed.collect(), &layout.brokers, &options).map_err(|too_few| {
            UpError::Timeout(format!(
                "a replication factor of {} needs as many ready brokers, and the cluster has {}",
                too_few.replication_factor, too_few.brokers
            ))
        })?;

    let mut by_topic: BTreeMap<String, Reassignments> = BTreeMap::new();
    for (partition, replicas) in targets {
        by_topic.entry(partition.topic.clone()).or_default().insert(partition, Some(replicas));
    }
    Ok(by_topic)
}

/// Waits until each partition of these topics has a leader, for at most the client's deadline.
async fn wait_for_leaders(client: &Client<Machine>, mut names: Vec<String>) -> Result<(), UpError> {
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
                return Err(UpError::Timeout(format!(
                    "timed out waiting for the partitions of topic {name} to get leaders"
                )));
            }
            client.env().sleep(client.config().retry_backoff_min).await;
        }
    }
    Ok(())
}
