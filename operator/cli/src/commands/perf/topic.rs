//! The topic of a measurement. Only a creation that the cluster has confirmed yields one, so no other topic is deleted.

use client::{Client, ClientError, ConfigResourceType, CreateTopic, IsolationLevel, OffsetSpec};
use env::Env;
use env::machine::Machine;
use local::shell::quote;
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition, Uuid};

use super::Perf;
use crate::operations::config_values;
use crate::terminal::failure::{CommandError, note};
use crate::terminal::hints;

const PREFIX: &str = "ottla-perf-";

/// A topic that this process has created.
pub(super) struct OwnTopic {
    name: String,
    /// Zero before Kafka 2.8.
    id: Uuid,
}

/// The name for the topic.
pub(super) fn name(env: &Machine, args: &Perf) -> String {
    args.topic.clone().unwrap_or_else(|| format!("{PREFIX}{:08x}", env.random_u64() as u32))
}

/// Adds the needed permissions to a denial.
pub(super) fn with_permissions(error: CommandError, args: &Perf) -> CommandError {
    let topics = match &args.topic {
        Some(name) => format!("--topic {}", quote(name)),
        None => format!("--topic {PREFIX} --prefix"),
    };
    error.with_needed_right(
        "choose a name with --topic on which you have CREATE, WRITE, READ and DELETE",
        &format!("--operation create,write,read,delete {topics}"),
    )
}

impl OwnTopic {
    pub(super) async fn create(
        client: &Client<Machine>,
        name: &str,
        args: &Perf,
    ) -> Result<Self, CommandError> {
        let topic = CreateTopic {
            name: name.to_owned(),
            partition_count: Some(args.partitions),
            replication_factor: args.replication_factor,
            assignments: Vec::new(),
            configs: config_values::expand(ConfigResourceType::Topic, &args.config).into_iter().collect(),
        };

        let mut outcomes = client.create_topics(&[topic], /* validate_only */ false).await;
        let (_, outcome) = outcomes.pop().expect("each topic has an outcome");
        let created = outcome.map_err(|error| not_created(name, error))?;
        Ok(Self { name: name.to_owned(), id: created.id })
    }

    /// Waits until each partition's leader responds. Returns the replication factor.
    pub(super) async fn wait_for_leaders(&self, client: &Client<Machine>) -> Result<usize, ClientError> {
        let topic = client.topic(&self.name).await?;
        let ends = topic
            .partitions
            .iter()
            .map(|partition| (self.partition(partition.index), OffsetSpec::Latest))
            .collect();

        for (_, outcome) in client.list_offsets(&ends, IsolationLevel::ReadUncommitted).await {
            outcome?;
        }
        Ok(topic.partitions.first().map_or(0, |partition| partition.replicas.len()))
    }

    /// Fails if the records would have to stay. DeleteTopics has no dry run, but deleting no records needs the same
    /// permission, and the same topic policies forbid it.
    pub(super) async fn check_deletable(&self, client: &Client<Machine>) -> Result<(), CommandError> {
        let nothing = [(self.partition(PartitionIndex(0)), Some(Offset(0)))].into();
        let Some((_, Err(error))) = client.delete_records(&nothing).await.pop() else { return Ok(()) };

        let cause = if error.is_denied() {
            "you lack DELETE on it; choose another --topic"
        } else if error.code() == Some(ErrorCode::PolicyViolation) {
            "it is compacted, or a topic policy forbids that; add --config cleanup.policy=delete, choose another --topic"
        } else {
            // Some services that speak Kafka's protocol delete topics, but not records.
            return Ok(());
        };
        let message = format!(
            "wrote nothing, because the records of topic {} could not be deleted afterwards: {cause}, or add \
             --keep-topic",
            self.name
        );
        Err(CommandError::new(message, ""))
    }

    /// Deletes the topic by its id, so that another one with its name stays.
    pub(super) async fn delete(&self, client: &Client<Machine>) -> Result<(), CommandError> {
        let deleted = if self.id == Uuid::ZERO {
            client
                .delete_topics(std::slice::from_ref(&self.name))
                .await
                .into_iter()
                .try_for_each(|(_, outcome)| outcome)
        } else {
            client.delete_topic_by_id(self.id).await
        };

        match deleted {
            Ok(()) => note(&format!("deleted topic {}", self.name)),
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicId) => {
                note(&format!("topic {} was already deleted", self.name))
            }
            Err(error) if error.is_denied() => {
                let message = format!(
                    "failed to delete topic {}: {error}; a user with DELETE on it can run: {}",
                    self.name,
                    self.delete_command()
                );
                return Err(CommandError { is_denied: true, ..CommandError::new(message, "") });
            }
            Err(error) => return Err(self.not_deleted(&error.to_string())),
        }
        Ok(())
    }

    /// Says how to delete the topic later.
    pub(super) fn keep(&self) {
        note(&format!(
            "kept topic {}; to delete it: {}",
            self.name,
            hints::for_this_cluster(&self.delete_command())
        ));
    }

    pub(super) fn not_deleted(&self, cause: &str) -> CommandError {
        CommandError::new(format!("failed to delete topic {}: {cause}", self.name), self.delete_command())
    }

    fn delete_command(&self) -> String {
        format!("ottla topics delete {}", quote(&self.name))
    }

    fn partition(&self, index: PartitionIndex) -> TopicPartition {
        TopicPartition::new(self.name.clone(), index)
    }
}

fn not_created(name: &str, error: ClientError) -> CommandError {
    match error.code() {
        Some(ErrorCode::TopicAlreadyExists) => CommandError::new(
            format!(
                "topic {name} exists, and 'ottla perf' writes only to a topic that it creates; choose another --topic"
            ),
            "",
        ),
        Some(ErrorCode::PolicyViolation) => CommandError::new(
            format!("{error}; meet the policy with --topic, --partitions, --replication-factor or --config"),
            "",
        ),
        _ if error.is_timeout() => CommandError::timeout(
            format!("{error}; an empty topic {name} may have been created"),
            format!("ottla topics describe {}", quote(name)),
        ),
        _ => error.into(),
    }
}
