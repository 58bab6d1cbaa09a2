//! `kafka-topics`.

mod describe;

use std::collections::{BTreeMap, BTreeSet};

use clap::{ArgGroup, Parser};
use client::{Client, ConfigResourceType, CreateTopic, NewPartitions};
use env::machine::Machine;
use model::{ErrorCode, NodeId};

use super::connection::Bootstrap;
use super::topic_filter::TopicFilter;
use super::{Error, joined, print_line, warn_of_no_effect};
use crate::operations::config_values::warn_of_ignored;
use crate::operations::internal_topics::{is_deletion_declined, is_growth_declined};
use crate::operations::topic_risks::warn_of_new;

/// Create, list, describe, grow or delete topics.
#[derive(Debug, Parser)]
#[command(group = ArgGroup::new("action").required(true))]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Create a topic
    #[arg(long, group = "action", requires = "topic")]
    create: bool,
    /// List topic names
    #[arg(long, group = "action")]
    list: bool,
    /// Show the configs and partitions of topics
    #[arg(long, group = "action")]
    describe: bool,
    /// Add partitions; kafka-configs changes configs
    #[arg(long, group = "action", requires = "topic")]
    alter: bool,
    /// Delete topics
    #[arg(long, group = "action", requires = "topic")]
    delete: bool,
    /// The topic; a regular expression, except with --create
    #[arg(long)]
    topic: Option<String>,
    /// The id of the topic to describe
    #[arg(long, value_name = "ID")]
    topic_id: Option<String>,
    /// A config of the new topic; may be repeated
    #[arg(long, value_name = "KEY=VALUE", conflicts_with_all = ["list", "describe", "delete"])]
    config: Vec<String>,
    /// The number of partitions
    #[arg(long, value_name = "N", conflicts_with_all = ["list", "describe", "delete"])]
    partitions: Option<i32>,
    /// The number of replicas of each partition
    #[arg(long, value_name = "N", conflicts_with_all = ["list", "describe", "delete", "alter", "replica_assignment"])]
    replication_factor: Option<i32>,
    /// The brokers of each partition, such as 1:2,2:3
    #[arg(long, value_name = "LIST", conflicts_with_all = ["list", "describe", "delete"])]
    replica_assignment: Option<String>,
    #[command(flatten)]
    report: describe::Only,
    /// Succeed if no topic matches
    #[arg(long, conflicts_with_all = ["create", "list"])]
    if_exists: bool,
    /// Succeed if the topic exists
    #[arg(long, conflicts_with_all = ["list", "describe", "delete", "alter"])]
    if_not_exists: bool,
    /// Leave out internal topics
    #[arg(long, conflicts_with_all = ["create", "delete", "alter"])]
    exclude_internal: bool,
    #[arg(long, hide = true)]
    partition_size_limit_per_response: Option<i32>,
    #[arg(long, hide = true)]
    delete_config: Vec<String>,
    #[arg(long, hide = true)]
    disable_rack_aware: bool,
    #[arg(long, hide = true)]
    force: bool,
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    options.check()?;
    let client = options.bootstrap.client(env)?;
    if options.create {
        return create(&client, &options).await;
    }
    if options.describe {
        return describe::run(&client, &options).await;
    }

    let topics = options.matching_topics(&client).await?;
    if options.list {
        print_line(&topics.join("\n"));
        return Ok(());
    }

    options.require_match(&topics)?;
    if options.alter {
        return add_partitions(&client, &options, &topics).await;
    }

    // Like Kafka's script, it never asks.
    is_deletion_declined(&client, topics.iter().map(String::as_str), None).await;
    client.delete_topics(&topics).await.into_iter().try_for_each(|(_, outcome)| Ok(outcome?))
}

impl Options {
    fn check(&self) -> Result<(), Error> {
        if self.alter && !self.config.is_empty() {
            return Err(Error::usage(
                "--config cannot be used with --alter; use kafka-configs --alter --topic NAME --add-config KEY=VALUE",
            ));
        }

        if self.alter && self.partitions.is_none() {
            return Err(Error::usage(
                "--alter needs --partitions; to change configs, use kafka-configs --alter",
            ));
        }

        if self.create && self.replica_assignment.is_some() && self.partitions.is_some() {
            return Err(Error::usage(
                "--replica-assignment cannot be used with --partitions; omit one of them",
            ));
        }

        if self.describe && self.if_exists && self.topic.is_none() && self.topic_id.is_none() {
            return Err(Error::usage("--describe --if-exists needs --topic or --topic-id"));
        }

        for (is_given, flag, reason) in [
            (
                self.topic_id.is_some() && !self.describe,
                "--topic-id",
                "only --describe selects a topic by its id",
            ),
            (!self.delete_config.is_empty(), "--delete-config", "use kafka-configs --alter --delete-config"),
            (self.disable_rack_aware, "--disable-rack-aware", "the controller places the replicas"),
            (self.force, "--force", "the script never asks"),
            (
                self.partition_size_limit_per_response.is_some(),
                "--partition-size-limit-per-response",
                "a response has up to 2,000 partitions",
            ),
        ] {
            if is_given {
                warn_of_no_effect(flag, reason);
            }
        }
        Ok(())
    }

    /// The names that `--topic` and `--exclude-internal` select, sorted.
    async fn matching_topics(&self, client: &Client<Machine>) -> Result<Vec<String>, Error> {
        let metadata = client.all_topics().await?;
        let topics = metadata.topics.values().filter(|topic| !(self.exclude_internal && topic.is_internal));
        TopicFilter::from_list(self.topic.as_deref().unwrap_or(".*"))?.select(topics.map(|topic| &topic.name))
    }

    fn require_match(&self, topics: &[String]) -> Result<(), Error> {
        match self.topic.as_ref().filter(|topic| !topic.is_empty() && topics.is_empty() && !self.if_exists) {
            Some(topic) => Err(Error::failed(format!("Topic '{topic}' does not exist as expected"))),
            None => Ok(()),
        }
    }

    /// The replicas of each partition; empty without `--replica-assignment`.
    fn assignments(&self) -> Result<Vec<Vec<NodeId>>, Error> {
        let mut assignments: Vec<Vec<NodeId>> = Vec::new();
        for (index, replicas) in
            self.replica_assignment.iter().flat_map(|list| list.split_terminator(',')).enumerate()
        {
            let broker = |id: &str| {
                id.trim()
                    .parse()
                    .map(NodeId)
                    .map_err(|_| Error::failed(format!("For input string: \"{}\"", id.trim())))
            };

            let replicas: Vec<NodeId> = replicas.split(':').map(broker).collect::<Result<_, _>>()?;
            let mut seen = BTreeSet::new();
            let repeated: BTreeSet<&NodeId> = replicas.iter().filter(|id| !seen.insert(*id)).collect();
            if !repeated.is_empty() {
                let repeated = joined(repeated, ",");
                return Err(Error::failed(format!(
                    "Partition replica lists may not contain duplicate entries: {repeated}"
                )));
            }

            if assignments.first().is_some_and(|first| first.len() != replicas.len()) {
                let replicas = joined(replicas, ", ");
                return Err(Error::failed(format!(
                    "Partition {index} has different replication factor: [{replicas}]"
                )));
            }
            assignments.push(replicas);
        }
        Ok(assignments)
    }

    fn configs(&self) -> Result<BTreeMap<String, String>, Error> {
        let config = |pair: &String| {
            let (key, value) =
                pair.split_once('=').filter(|(_, value)| !value.trim().is_empty() && !value.contains('='))?;
            Some((key.trim().to_owned(), value.trim().to_owned()))
        };
        self.config.iter().map(config).collect::<Option<_>>().ok_or_else(|| {
            Error::failed("requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".")
        })
    }
}

async fn create(client: &Client<Machine>, options: &Options) -> Result<(), Error> {
    let name = options.topic.clone().unwrap_or_default();
    let assignments = options.assignments()?;
    let configs = options.configs()?;
    if name.contains(['.', '_']) {
        print_line(
            "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. \
             To avoid issues it is best to use either, but not both.",
        );
    }

    let replication_factor = options.replication_factor.map(|count| {
        let count = i16::try_from(count).ok().filter(|count| *count >= 1);
        count.ok_or_else(|| Error::failed("The replication factor must be between 1 and 32767 inclusive"))
    });
    let replication_factor = replication_factor.transpose()?;
    if options.partitions.is_some_and(|count| count < 1) {
        return Err(Error::failed("The partitions must be greater than 0"));
    }

    let topic =
        CreateTopic { name, partition_count: options.partitions, replication_factor, assignments, configs };
    for (name, outcome) in client.create_topics(std::slice::from_ref(&topic), /* validate_only */ false).await
    {
        match outcome {
            Ok(created) => {
                print_line(&format!("Created topic {name}."));
                warn_of_ignored(ConfigResourceType::Topic, topic.configs.keys());
                warn_of_new(client, &topic, &created);
            }
            Err(error) if error.code() != Some(ErrorCode::TopicAlreadyExists) => return Err(error.into()),
            Err(_) if options.if_not_exists => {}
            Err(_) => return Err(Error::failed(format!("Topic '{name}' already exists."))),
        }
    }
    Ok(())
}

async fn add_partitions(client: &Client<Machine>, options: &Options, topics: &[String]) -> Result<(), Error> {
    is_growth_declined(client, topics.iter().map(String::as_str), None).await;

    let assignments = options.assignments()?;
    let metadata = client.metadata();
    let grown = topics.iter().map(|topic| {
        // The flag lists the existing partitions too.
        let existing = metadata.topics.get(topic).map_or(0, |topic| topic.partitions.len());
        NewPartitions {
            topic: topic.clone(),
            count: options.partitions.unwrap_or_default(),
            assignments: (!assignments.is_empty())
                .then(|| assignments.iter().skip(existing).cloned().collect()),
        }
    });
    let outcomes = client.create_partitions(&grown.collect::<Vec<_>>(), /* validate_only */ false).await;
    outcomes.into_iter().try_for_each(|(_, outcome)| Ok(outcome?))
}
