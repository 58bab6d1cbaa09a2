//! `ottla topics`: create, list, describe, alter, delete; and [`export`](crate::commands::export).

mod delete_records;
mod export;
mod offsets;
mod partition_health;
mod tiered;

use std::collections::BTreeMap;

use admin::clients::Clients;
use admin::tiering::Tiering;
use clap::{Args, Subcommand};
use client::{
    AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource, ConfigResourceType, CreateTopic,
    DescribedPartition, DescribedTopic, NewPartitions, RemoteSelection,
};
use env::machine::Machine;
use local::shell;
use model::{ErrorCode, NodeId, TopicPartition};
use serde_json::{Value, json};

use crate::commands::configs;
use crate::commands::topics::partition_health::HealthFilter;
use crate::operations::config_values::key_value;
use crate::operations::{config_values, internal_topics, topic_risks};
use crate::session::connect::Connect;
use crate::terminal::confirm::is_declined;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::outcomes::report_outcomes;
use crate::terminal::output::{self, Format, OutputArgs, Row, View, counted, join};
use crate::terminal::precheck;

/// Create, list, describe, alter, delete and export topics; show their offsets, delete their records.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla topics create orders --partitions 6
  ottla topics describe orders")]
pub enum Topics {
    Create(Create),
    List(List),
    Describe(Describe),
    Alter(Alter),
    Delete(Delete),
    Offsets(offsets::Offsets),
    DeleteRecords(delete_records::DeleteRecords),
    Export(export::Export),
}

/// Create topics.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla topics create orders
  ottla topics create orders --partitions 6 --replication-factor 3 --config retention.ms=86400000
  ottla topics create orders --replica-assignment 1:2,2:3 --validate-only")]
pub struct Create {
    #[command(flatten)]
    connect: Connect,
    /// Names of the topics
    #[arg(required = true)]
    names: Vec<String>,
    /// The number of partitions; defaults to the broker's num.partitions
    #[arg(short, long)]
    partitions: Option<i32>,
    /// The number of replicas of each partition; defaults to the broker's default.replication.factor
    #[arg(short, long)]
    replication_factor: Option<i16>,
    /// The replicas of each partition, as node ids joined by colons
    #[arg(long, value_delimiter = ',', value_name = "1:2", conflicts_with_all = ["partitions", "replication_factor"])]
    replica_assignment: Vec<String>,
    /// A topic config; may be repeated
    #[arg(short, long, value_name = "KEY=VALUE", value_parser = key_value)]
    config: Vec<(String, String)>,
    /// Do nothing if the topic exists
    #[arg(long)]
    if_not_exists: bool,
    /// Validate the request without creating the topics
    #[arg(long)]
    validate_only: bool,
}

/// List topics.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla topics list
  ottla topics list --internal -o wide
  ottla topics list -o name")]
pub struct List {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Include internal topics, such as __consumer_offsets
    #[arg(long)]
    internal: bool,
}

/// Describe topics and their partitions; all topics if none is named.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla topics describe orders
  ottla topics describe -o json
  ottla topics describe --unhealthy   # exits 3 if a partition is leaderless or under-replicated
  ottla topics describe --under-min-isr --unavailable   # partitions that reject writes")]
pub struct Describe {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Names of the topics
    names: Vec<String>,
    #[command(flatten)]
    filter: HealthFilter,
}

/// Add partitions to a topic, set and delete its configs.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla topics alter orders --partitions 12
  ottla topics alter orders --config retention.ms=3600000 --delete-config cleanup.policy")]
pub struct Alter {
    #[command(flatten)]
    connect: Connect,
    /// The topic's name
    name: String,
    /// The new total number of partitions, which cannot decrease
    #[arg(short, long, required_unless_present_any = ["config", "delete_config"])]
    partitions: Option<i32>,
    /// A config to set; may be repeated
    #[arg(short, long, value_name = "KEY=VALUE", value_parser = key_value)]
    config: Vec<(String, String)>,
    /// A config to reset to its default; may be repeated
    #[arg(long, value_name = "KEY")]
    delete_config: Vec<String>,
    /// Validate the change without applying it
    #[arg(long)]
    validate_only: bool,
    /// Do not ask before adding partitions to an internal topic.
    #[arg(long)]
    yes: bool,
}

/// Delete topics with all their records.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla topics delete orders
  ottla topics delete orders invoices --if-exists")]
pub struct Delete {
    #[command(flatten)]
    connect: Connect,
    /// Names of the topics
    #[arg(required = true)]
    names: Vec<String>,
    /// Do nothing if the topic does not exist
    #[arg(long)]
    if_exists: bool,
    /// Delete nothing if connected clients or share groups use a topic, or if that is unknown
    #[arg(long)]
    if_unused: bool,
    /// Do not ask on a terminal before deleting an internal topic, such as __consumer_offsets
    #[arg(long)]
    yes: bool,
}

pub async fn run(env: Machine, command: Topics) -> CommandResult {
    match command {
        Topics::Create(args) => create(args.connect.client(env)?, args).await,
        Topics::List(args) => list(args.connect.client(env)?, args).await,
        Topics::Describe(args) => describe(args.connect.client(env)?, args).await,
        Topics::Alter(args) => alter(args.connect.client(env)?, args).await,
        Topics::Delete(args) => delete(args.connect.client(env)?, args).await,
        Topics::Offsets(args) => offsets::run(env, args).await,
        Topics::DeleteRecords(args) => delete_records::run(env, args).await,
        Topics::Export(args) => export::run(args.connect.client(env)?, args).await,
    }
}

async fn create(client: Client<Machine>, args: Create) -> CommandResult {
    let assignments = args
        .replica_assignment
        .iter()
        .map(|replicas| replicas.split(':').map(|id| id.parse().map(NodeId)).collect::<Result<Vec<_>, _>>())
        .collect::<Result<Vec<_>, _>>()
        .map_err(|_| {
            CommandError::usage(
                "--replica-assignment expects node ids such as 1:2,2:3",
                "ottla topics create --help",
            )
        })?;

    let configs: BTreeMap<_, _> =
        config_values::expand(ConfigResourceType::Topic, &args.config).into_iter().collect();
    let topics: Vec<CreateTopic> = precheck::distinct(&args.names)
        .iter()
        .map(|name| CreateTopic {
            name: name.clone(),
            partition_count: args.partitions,
            replication_factor: args.replication_factor,
            assignments: assignments.clone(),
            configs: configs.clone(),
        })
        .collect();

    let is_tolerated =
        |error: &ClientError| args.if_not_exists && error.code() == Some(ErrorCode::TopicAlreadyExists);
    if topics.len() > 1 && !args.validate_only {
        let errors = precheck::errors(client.create_topics(&topics, /* validate_only */ true).await);
        precheck::fail_on(errors.filter(|error| !is_tolerated(error)), "no topic was created")?;
    }

    let outcomes = client.create_topics(&topics, args.validate_only).await;
    let verb = if args.validate_only { "could be created" } else { "created" };
    let reported = report_outcomes(
        outcomes.clone(),
        |name| format!("topic {name} {verb}"),
        |name, error| is_tolerated(error).then(|| format!("topic {name} exists")),
    );
    if outcomes.iter().any(|(_, outcome)| outcome.is_ok()) {
        config_values::warn_of_ignored(ConfigResourceType::Topic, configs.keys());
    }
    for (request, (_, outcome)) in topics.iter().zip(&outcomes) {
        outcome.iter().for_each(|created| topic_risks::warn_of_new(&client, request, created));
    }
    reported
}

async fn list(client: Client<Machine>, args: List) -> CommandResult {
    let metadata = client.all_topics().await?;
    let topics = metadata.topics.values().filter(|topic| args.internal || !topic.is_internal);
    let rows = topics.map(|topic| {
        let replicas = topic.partitions.iter().map(|partition| partition.replicas.len()).max().unwrap_or(0);
        Row {
            name: topic.name.clone(),
            cells: vec![
                topic.name.clone(),
                topic.partitions.len().to_string(),
                replicas.to_string(),
                topic.id.to_string(),
                topic.is_internal.to_string(),
            ],
            json: json!({
                "name": topic.name,
                "partitions": topic.partitions.len(),
                "replicationFactor": replicas,
                "topicId": topic.id.to_string(),
                "internal": topic.is_internal,
            }),
        }
    });

    let view = View {
        kind: "Topic",
        columns: &["NAME", "PARTITIONS", "REPLICAS"],
        wide_columns: &["ID", "INTERNAL"],
        rows: rows.collect(),
    };
    output::print(&view, args.output)?;
    Ok(0)
}

/// The metadata lists a broker as in sync until it is fenced.
async fn warn_of_unresponsive(client: &Client<Machine>) {
    if client.refresh().await.is_ok() {
        for id in crate::operations::brokers::unresponsive(client).await {
            note(&format!(
                "warning: broker {id} does not respond, so leaders and in-sync replicas may be out of date"
            ));
        }
    }
}

async fn describe(client: Client<Machine>, args: Describe) -> CommandResult {
    let names = if args.names.is_empty() {
        client.all_topics().await?.topics.keys().cloned().collect()
    } else {
        args.names
    };
    let mut topics: Vec<DescribedTopic> = Vec::new();
    for (_, outcome) in client.describe_topics(&names).await {
        topics.push(outcome?);
    }

    let resources: Vec<ConfigResource> =
        topics.iter().map(|topic| ConfigResource::topic(&topic.name)).collect();
    let mut configs: BTreeMap<String, BTreeMap<String, String>> = BTreeMap::new();
    let mut min_isr: BTreeMap<String, usize> = BTreeMap::new();
    for (resource, outcome) in client.describe_configs(&resources, None, /* with_documentation */ false).await
    {
        let all = outcome?;
        let desired = all.iter().find(|config| config.name == "min.insync.replicas");
        let desired = desired.and_then(|config| config.value.as_ref()?.parse().ok());
        min_isr.insert(resource.name.clone(), desired.unwrap_or(1));
        let own = all.into_iter().filter(|config| config.source.is_own());
        let own = own.map(|config| (config.name, config.value.unwrap_or_default()));
        configs.insert(resource.name, own.collect());
    }

    if args.filter.is_set() {
        let reassignments = client.list_partition_reassignments().await?;
        for topic in &mut topics {
            topic.partitions.retain(|partition| {
                let reassignments = reassignments.get(&TopicPartition::new(&topic.name, partition.index));
                args.filter.matches(partition, reassignments, min_isr[&topic.name])
            });
        }
        topics.retain(|topic| !topic.partitions.is_empty());
    }

    let no_configs = BTreeMap::new();
    let configs_of = |topic: &DescribedTopic| configs.get(&topic.name).unwrap_or(&no_configs).clone();
    let is_tiered =
        |topic: &DescribedTopic| configs.get(&topic.name).is_some_and(plan::rules::tiering::is_tiered);
    let mut tiering = Tiering::default();
    if topics.iter().any(is_tiered) {
        client.refresh().await?;
        tiering = Tiering::read(&client, RemoteSelection::Topics(&names)).await;
    }

    match args.output.output {
        Format::Table | Format::Wide => {
            let heading = |topic: &DescribedTopic| {
                let configs = configs_of(topic).into_iter().map(|(key, value)| format!("{key}={value}"));
                let replicas = topic.partitions.iter().map(|p| p.replicas.len()).max().unwrap_or(0);
                format!(
                    "{}  id {}  partitions {}  replicas {replicas}  configs {}\n",
                    topic.name,
                    topic.id,
                    topic.partitions.len(),
                    join(configs)
                )
            };

            for (index, topic) in topics.iter().enumerate() {
                output::write(&format!("{}{}", if index > 0 { "\n" } else { "" }, heading(topic)))?;
                let mut view = partitions_view(topic);
                if is_tiered(topic) {
                    output::write(&tiered::extend_table(&mut view, topic, &tiering))?;
                }
                output::print(&view, args.output)?;
            }

            if let Some(problem) = &tiering.problem {
                note(&format!("warning: {}: {}", problem.reason, problem.message));
            }
            warn_of_unresponsive(&client).await;
        }
        Format::Json | Format::Yaml | Format::Jsonl | Format::Name => {
            let row = |topic: &DescribedTopic| Row {
                name: topic.name.clone(),
                cells: Vec::new(),
                json: json!({
                    "name": topic.name,
                    "topicId": topic.id.to_string(),
                    "internal": topic.is_internal,
                    "configs": configs_of(topic),
                    "partitions": topic.partitions.iter().map(partition_json).collect::<Vec<_>>(),
                }),
            };

            let mut rows: Vec<Row> = topics.iter().map(row).collect();
            for (row, topic) in rows.iter_mut().zip(&topics).filter(|(_, topic)| is_tiered(topic)) {
                tiered::extend_json(&mut row.json, topic, &tiering);
            }

            output::print(&View { kind: "Topic", columns: &[], wide_columns: &[], rows }, args.output)?;
        }
    }

    if args.filter.is_set() && !topics.is_empty() {
        return Ok(failure::DIFFERENT);
    }
    Ok(0)
}

fn ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|node| node.0).collect()
}

fn partition_json(partition: &DescribedPartition) -> Value {
    let mut json = json!({
        "partition": partition.index.0,
        "leader": partition.leader.0,
        "leaderEpoch": partition.leader_epoch.0,
        "replicas": ids(&partition.replicas),
        "isr": ids(&partition.isr),
        "offline": ids(&partition.offline),
    });
    if let Some(elr) = &partition.elr {
        json["elr"] = json!(ids(elr));
    }
    if let Some(last_known_elr) = &partition.last_known_elr {
        json["lastKnownElr"] = json!(ids(last_known_elr));
    }
    json
}

fn partitions_view(topic: &DescribedTopic) -> View {
    let row = |partition: &DescribedPartition| Row {
        name: format!("{}-{}", topic.name, partition.index),
        cells: vec![
            partition.index.to_string(),
            if partition.leader == NodeId::NONE { "none".to_owned() } else { partition.leader.to_string() },
            join(&partition.replicas),
            join(&partition.isr),
            partition.leader_epoch.to_string(),
            join(partition.elr.iter().flatten()),
            join(&partition.offline),
        ],
        json: partition_json(partition),
    };
    View {
        kind: "Partition",
        columns: &["PARTITION", "LEADER", "REPLICAS", "ISR"],
        wide_columns: &["EPOCH", "ELR", "OFFLINE"],
        rows: topic.partitions.iter().map(row).collect(),
    }
}

async fn alter(client: Client<Machine>, args: Alter) -> CommandResult {
    if args.partitions.is_some() {
        let question = (!args.yes && !args.validate_only).then_some("Add partitions?");
        if internal_topics::is_growth_declined(&client, [args.name.as_str()], question).await {
            return Err(CommandError::new("the topic was not altered", ""));
        }
    }

    let set = |(name, value): &(String, String)| AlterConfig {
        name: name.clone(),
        op: AlterConfigOp::Set,
        value: Some(value.clone()),
    };
    let delete = |name: &String| AlterConfig { name: name.clone(), op: AlterConfigOp::Delete, value: None };
    let configs = config_values::expand(ConfigResourceType::Topic, &args.config);
    let changes: Vec<AlterConfig> =
        configs.iter().map(set).chain(args.delete_config.iter().map(delete)).collect();
    let verb = if args.validate_only { "could be altered" } else { "altered" };
    let has_configs = !changes.is_empty();
    let resource = ConfigResource::topic(&args.name);
    let partitions = |count| [NewPartitions { topic: args.name.clone(), count, assignments: None }];
    if let Some(count) = args.partitions.filter(|_| has_configs && !args.validate_only) {
        let topics = partitions(count);
        let changes = BTreeMap::from([(resource.clone(), changes.clone())]);
        let (configs, added) = tokio::join!(
            client.incremental_alter_configs(&changes, true),
            client.create_partitions(&topics, true)
        );
        precheck::fail_on(
            precheck::errors(configs).chain(precheck::errors(added)),
            "the topic was not altered",
        )?;
    }
    if has_configs {
        configs::apply(&client, &resource, &changes, args.validate_only).await?;
    }
    if let Some(count) = args.partitions {
        let outcomes = client.create_partitions(&partitions(count), args.validate_only).await;
        let count = counted(count.unsigned_abs() as usize, "partition");
        report_outcomes(outcomes, |name| format!("topic {name} {verb} to {count}"), |_, _| None)?;
    }
    topic_risks::warn_of_altered(&client, &args.name, &changes).await;
    Ok(0)
}

async fn delete(client: Client<Machine>, args: Delete) -> CommandResult {
    let names = precheck::distinct(&args.names);
    if names.len() > 1 && !args.if_exists {
        precheck::fail_on(precheck::errors(client.describe_topics(&names).await), "no topic was deleted")?;
    }

    let holds_state = internal_topics::warn_of_deletion(&client, names.iter().map(String::as_str)).await;
    let clients = Clients::before_deletion(&client, &names).await;
    warn_of_clients(&clients, &names);
    if args.if_unused {
        require_unused(&clients, &names)?;
    }

    // Clients are no reason to ask: a script that runs on a terminal would stop at the question.
    if holds_state && !args.yes && is_declined(&format!("Delete {}?", names.join(", "))) {
        return Err(CommandError::new(
            "no topic was deleted",
            format!("ottla topics delete {} --yes", shell::join(&names)),
        ));
    }

    let outcomes = client.delete_topics(&names).await;
    report_outcomes(
        outcomes,
        |name| match clients.describe_use(name) {
            Some(unknown) if !clients.is_used(name) => format!("topic {name} deleted; {unknown}"),
            _ => format!("topic {name} deleted"),
        },
        |name, error| {
            let is_unknown = error.code() == Some(ErrorCode::UnknownTopicOrPartition);
            (args.if_exists && is_unknown).then(|| format!("topic {name} does not exist"))
        },
    )
}

fn warn_of_clients(clients: &Clients, names: &[String]) {
    for name in names.iter().filter(|name| clients.is_used(name)) {
        note(&format!("warning: topic {name} is {}", clients.describe_use(name).unwrap_or_default()));
    }
}

fn require_unused(clients: &Clients, names: &[String]) -> Result<(), CommandError> {
    for name in names {
        let cause = match clients.describe_use(name) {
            None => continue,
            Some(_) if clients.is_used(name) => format!("topic {name} is in use"),
            Some(unknown) => format!("topic {name} may be in use: {unknown}"),
        };
        let command = match clients.queue_user(name) {
            Some(group) => {
                let group = admin::terminal::printable(group);
                format!("ottla configs describe group {}", shell::join(std::slice::from_ref(&group)))
            }
            None => format!("ottla clients --topic {}", shell::join(std::slice::from_ref(name))),
        };
        return Err(CommandError::new(format!("no topic was deleted, because {cause}"), command));
    }
    Ok(())
}
