//! `kafka-topics --describe`.

use std::collections::BTreeMap;

use clap::Args;
use client::{
    Client, ClientError, ConfigEntry, ConfigResource, ConfigSource, DescribedPartition, DescribedTopic,
    Reassignment,
};
use env::machine::Machine;
use model::{ErrorCode, NodeId, TopicPartition, Uuid, java_string_hash};

use super::Options;
use crate::compat::scripts::java::{hash_order, name_order};
use crate::compat::scripts::{Error, joined, print, print_line};

const OTHER_ACTIONS: [&str; 4] = ["create", "list", "alter", "delete"];

/// The flags that narrow the description.
#[derive(Debug, Args)]
pub struct Only {
    /// Show only partitions with replicas that are not in sync
    #[arg(long, conflicts_with_all = OTHER_ACTIONS, conflicts_with = "topics_with_overrides")]
    under_replicated_partitions: bool,
    /// Show only partitions without a leader
    #[arg(long, conflicts_with_all = OTHER_ACTIONS, conflicts_with = "topics_with_overrides")]
    unavailable_partitions: bool,
    /// Show only partitions with fewer in-sync replicas than min.insync.replicas
    #[arg(long, conflicts_with_all = OTHER_ACTIONS, conflicts_with = "topics_with_overrides")]
    under_min_isr_partitions: bool,
    /// Show only partitions with exactly min.insync.replicas in-sync replicas
    #[arg(long, conflicts_with_all = OTHER_ACTIONS, conflicts_with = "topics_with_overrides")]
    at_min_isr_partitions: bool,
    /// Show only topics with configs that are not the default, and no partitions
    #[arg(long, conflicts_with_all = OTHER_ACTIONS)]
    topics_with_overrides: bool,
}

type Reassignments = BTreeMap<TopicPartition, Reassignment>;

pub async fn run(client: &Client<Machine>, options: &Options) -> Result<(), Error> {
    let names = selected(client, options).await?;
    if names.is_empty() {
        return Ok(());
    }

    let count = names.len();
    let names = hash_order(name_order(names, String::as_str), count, |name| java_string_hash(name));
    let resources: Vec<ConfigResource> = names.iter().map(ConfigResource::topic).collect();
    let topics = client.describe_topics(&names).await;
    let topics: Vec<DescribedTopic> = topics.into_iter().map(|(_, topic)| topic).collect::<Result<_, _>>()?;
    let configs = client.describe_configs(&resources, None, /* with_documentation */ false).await;
    let reassignments = match client.list_partition_reassignments().await {
        Err(error) if error.code() == Some(ErrorCode::ClusterAuthorizationFailed) => Reassignments::new(),
        Err(ClientError::Unsupported { .. }) => Reassignments::new(),
        listed => listed?,
    };
    for (topic, (_, configs)) in topics.iter().zip(configs) {
        print(&options.report.describe(topic, configs?, &reassignments));
    }
    Ok(())
}

/// The topics to describe.
async fn selected(client: &Client<Machine>, options: &Options) -> Result<Vec<String>, Error> {
    if options.if_exists && options.topic.is_some() && options.topic_id.is_some() {
        print_line(
            "Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID",
        );
    }

    let id = options
        .topic_id
        .as_ref()
        .map(|id| id.parse::<Uuid>().map_err(|error| Error::failed(format!("--topic-id {id}: {error}"))));
    let Some(id) = id.transpose()?.filter(|id| *id != Uuid::ZERO) else {
        let names = options.matching_topics(client).await?;
        return options.require_match(&names).map(|()| names);
    };

    let metadata = client.all_topics().await?;
    match metadata
        .topics
        .values()
        .find(|topic| topic.id == id && !(options.exclude_internal && topic.is_internal))
    {
        Some(topic) => Ok(vec![topic.name.clone()]),
        None if options.if_exists => Ok(Vec::new()),
        None => Err(Error::failed(format!("TopicId '{id}' does not exist as expected"))),
    }
}

impl Only {
    fn describe(
        &self,
        topic: &DescribedTopic,
        configs: Vec<ConfigEntry>,
        reassignments: &Reassignments,
    ) -> String {
        let reassignment = |partition: &DescribedPartition| {
            reassignments.get(&TopicPartition::new(&topic.name, partition.index))
        };
        let replication_factor = |partition: &DescribedPartition| {
            let is_changing = |moving: &&Reassignment| {
                moving.adding.iter().chain(&moving.removing).any(|id| partition.replicas.contains(id))
            };
            reassignment(partition)
                .filter(is_changing)
                .map_or(partition.replicas.len(), |moving| moving.replicas.len() - moving.adding.len())
        };

        let min_isr = configs.iter().find(|config| config.name == "min.insync.replicas");
        let min_isr: usize = min_isr.and_then(|config| config.value.as_ref()?.parse().ok()).unwrap_or(1);
        let mut overrides = name_order(configs, |config| &config.name);
        overrides.retain(|config| config.source != ConfigSource::Default);

        let shows_all = !(self.under_replicated_partitions
            || self.unavailable_partitions
            || self.under_min_isr_partitions
            || self.at_min_isr_partitions);
        let mut text = String::new();
        if shows_all && !(self.topics_with_overrides && overrides.is_empty()) {
            let id = if topic.id == Uuid::ZERO { String::new() } else { format!("\tTopicId: {}", topic.id) };
            let overrides = overrides
                .iter()
                .map(|config| format!("{}={}", config.name, config.value.as_deref().unwrap_or("null")));
            text += &format!(
                "Topic: {}{id}\tPartitionCount: {}\tReplicationFactor: {}\tConfigs: {}\n",
                topic.name,
                topic.partitions.len(),
                topic.partitions.first().map_or(0, replication_factor),
                joined(overrides, ",")
            );
        }

        for partition in topic.partitions.iter().filter(|_| !self.topics_with_overrides) {
            let is_offline = partition.leader == NodeId::NONE;
            let isr = partition.isr.len();
            if shows_all
                || (self.under_replicated_partitions && isr < replication_factor(partition))
                || (self.unavailable_partitions && is_offline)
                || (self.under_min_isr_partitions && (is_offline || isr < min_isr))
                || (self.at_min_isr_partitions && isr == min_isr)
            {
                text += &line(&topic.name, partition, reassignment(partition));
            }
        }
        text
    }
}

fn line(topic: &str, partition: &DescribedPartition, reassignment: Option<&Reassignment>) -> String {
    let ids = |ids: &Vec<NodeId>| joined(ids, ",");
    let reported = |list: &Option<Vec<NodeId>>| list.as_ref().map_or_else(|| "N/A".to_owned(), ids);
    let leader =
        if partition.leader == NodeId::NONE { "none".to_owned() } else { partition.leader.to_string() };
    let moving = reassignment.map(|moving| {
        format!("\tAdding Replicas: {}\tRemoving Replicas: {}", ids(&moving.adding), ids(&moving.removing))
    });
    format!(
        "\tTopic: {topic}\tPartition: {}\tLeader: {leader}\tReplicas: {}\tIsr: {}{}\tElr: {}\tLastKnownElr: {}\n",
        partition.index,
        ids(&partition.replicas),
        ids(&partition.isr),
        moving.unwrap_or_default(),
        reported(&partition.elr),
        reported(&partition.last_known_elr)
    )
}
