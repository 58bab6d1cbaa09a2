//! `ottla configs`: describe, set, delete.

mod losses;

use std::collections::BTreeMap;

use clap::{Args, Subcommand, ValueEnum};
use client::{AlterConfig, AlterConfigOp, Client, ConfigEntry, ConfigResource, ConfigResourceType};
use env::machine::Machine;
use model::NodeId;
use serde_json::json;

use crate::operations::config_values::key_value;
use crate::operations::{config_values, topic_risks};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::outcomes::report_outcomes;
use crate::terminal::output::{self, OutputArgs, Row, View, join};

/// Describe, set and delete configs of topics, brokers and groups.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla configs describe topic orders
  ottla configs set topic orders retention.ms=86400000")]
pub enum Configs {
    Describe(Describe),
    Set(Set),
    Delete(Delete),
}

/// The type of a config resource.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum ResourceKind {
    /// A topic
    Topic,
    /// A broker by its id, or `default` for all brokers
    Broker,
    /// A group
    Group,
    /// A broker's log levels
    BrokerLogger,
    /// A client metrics subscription
    ClientMetrics,
}

#[derive(Debug, Args)]
struct Target {
    /// The resource type
    #[arg(value_enum)]
    kind: ResourceKind,
    /// The resource name; for a broker, its id, or `default` for all brokers
    name: String,
}

/// Describe the configs that are set on a resource.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla configs describe topic orders
  ottla configs describe broker 0 --all -o wide
  ottla configs describe broker default")]
pub struct Describe {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    target: Target,
    /// Include configs that have their default value
    #[arg(short, long)]
    all: bool,
}

/// Set configs of a resource. Other configs are unchanged.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla configs set topic orders retention.ms=86400000
  ottla configs set broker default message.max.bytes=2000000 --validate-only")]
pub struct Set {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    target: Target,
    /// The configs to set
    #[arg(required = true, value_name = "KEY=VALUE", value_parser = key_value)]
    configs: Vec<(String, String)>,
    /// Validate the change without applying it
    #[arg(long)]
    validate_only: bool,
}

/// Reset configs of a resource to their defaults.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla configs delete topic orders retention.ms")]
pub struct Delete {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    target: Target,
    /// The configs to reset
    #[arg(required = true, value_name = "KEY")]
    keys: Vec<String>,
    /// Validate the change without applying it
    #[arg(long)]
    validate_only: bool,
}

impl Target {
    fn resource(&self) -> Result<ConfigResource, CommandError> {
        let node = || match self.name.parse() {
            Ok(id) => Ok(NodeId(id)),
            Err(_) => Err(CommandError::usage(
                format!("'{}' is not a broker id, or 'default' for all brokers", self.name),
                "ottla nodes list",
            )),
        };
        Ok(match self.kind {
            ResourceKind::Topic => ConfigResource::topic(&self.name),
            ResourceKind::Broker if self.name == "default" => ConfigResource::broker(None),
            ResourceKind::Broker => ConfigResource::broker(Some(node()?)),
            ResourceKind::Group => ConfigResource::group(&self.name),
            ResourceKind::BrokerLogger => {
                ConfigResource { kind: ConfigResourceType::BrokerLogger, name: node()?.to_string() }
            }
            ResourceKind::ClientMetrics => {
                ConfigResource { kind: ConfigResourceType::ClientMetrics, name: self.name.clone() }
            }
        })
    }
}

/// Fails immediately if the resource is a broker that is not alive, because only that broker can serve its configs.
async fn check_alive(client: &Client<Machine>, resource: &ConfigResource) -> Result<(), CommandError> {
    if !matches!(resource.kind, ConfigResourceType::Broker | ConfigResourceType::BrokerLogger)
        || resource.name.is_empty()
    {
        return Ok(());
    }

    let brokers = &client.refresh().await?.brokers;
    if brokers.keys().any(|id| id.to_string() == resource.name) {
        return Ok(());
    }

    let message =
        format!("there is no broker {}; the live brokers are {}", resource.name, join(brokers.keys()));
    Err(CommandError::new(message, "ottla nodes list"))
}

pub async fn run(env: Machine, command: Configs) -> CommandResult {
    match command {
        Configs::Describe(args) => describe(env, args).await,
        Configs::Set(args) => {
            let set = |(name, value): (String, String)| AlterConfig {
                name,
                op: AlterConfigOp::Set,
                value: Some(value),
            };
            let changes = config_values::expand(args.target.resource()?.kind, &args.configs)
                .into_iter()
                .map(set)
                .collect();
            alter(env, &args.connect, &args.target, changes, args.validate_only).await
        }
        Configs::Delete(args) => {
            let delete = |name| AlterConfig { name, op: AlterConfigOp::Delete, value: None };
            let changes = args.keys.into_iter().map(delete).collect();
            alter(env, &args.connect, &args.target, changes, args.validate_only).await
        }
    }
}

async fn alter(
    env: Machine,
    connect: &Connect,
    target: &Target,
    changes: Vec<AlterConfig>,
    validate_only: bool,
) -> CommandResult {
    let resource = target.resource()?;
    let client = connect.client(env)?;
    check_alive(&client, &resource).await?;
    apply(&client, &resource, &changes, validate_only).await?;
    let is_risky =
        changes.iter().any(|change| plan::kinds::topics::RISK_KEYS.contains(&change.name.as_str()));
    if resource.kind == ConfigResourceType::Topic && is_risky {
        topic_risks::warn_of_altered(&client, &resource.name, &changes).await;
    }
    Ok(0)
}

/// Changes the configs of a resource, and warns about the keys that delete records or have no effect.
pub async fn apply(
    client: &Client<Machine>,
    resource: &ConfigResource,
    changes: &[AlterConfig],
    validate_only: bool,
) -> CommandResult {
    crate::operations::internal_topics::warn_of_ended_compaction(client, resource, changes).await;
    let losses = losses::warnings(client, resource, changes).await;

    let request = BTreeMap::from([(resource.clone(), changes.to_vec())]);
    let outcomes = client.incremental_alter_configs(&request, validate_only).await;
    let is_ignored = |change: &AlterConfig| {
        change.op == AlterConfigOp::Set && config_values::why_ignored(resource.kind, &change.name).is_some()
    };
    let done = if changes.iter().all(is_ignored) { "stored" } else { "altered" };
    let verb = if validate_only { format!("could be {done}") } else { done.to_owned() };
    report_outcomes(outcomes, |resource| format!("configs of {resource} {verb}"), |_, _| None)?;

    for loss in losses {
        crate::terminal::failure::note(&format!("warning: {loss}"));
    }
    let set = changes.iter().filter(|change| change.op == AlterConfigOp::Set);
    config_values::warn_of_ignored(resource.kind, set.map(|change| &change.name));
    warn_of_unusable_queue(client, changes).await;
    Ok(0)
}

/// Brokers accept the name of a dead-letter topic to which they will not write.
async fn warn_of_unusable_queue(client: &Client<Machine>, changes: &[AlterConfig]) {
    let change = changes.iter().find(|change| change.name == plan::kinds::groups::QUEUE_TOPIC_KEY);
    let topic = change.and_then(|change| change.value.as_deref()).unwrap_or_default().trim();
    if topic.is_empty() {
        return;
    }

    match admin::group_configs::read_queue(client, topic.to_owned()).await.map(|queue| queue.problem()) {
        Ok(None) => {}
        Ok(Some(problem)) => crate::terminal::failure::note(&problem.message),
        Err(error) => crate::terminal::failure::note(&format!(
            "cannot check the dead-letter topic, which needs share.version 2: {error}"
        )),
    }
}

async fn describe(env: Machine, args: Describe) -> CommandResult {
    let client = args.connect.client(env)?;
    let mut entries: Vec<ConfigEntry> = Vec::new();
    let resource = args.target.resource()?;
    check_alive(&client, &resource).await?;
    for (_, outcome) in client.describe_configs(&[resource], None, args.all).await {
        entries.extend(outcome?);
    }
    if matches!(args.target.kind, ResourceKind::Topic) {
        // Some brokers return no error when describing the configs of an unknown topic.
        client.topic(&args.target.name).await?;
    }

    entries.retain(|entry| args.all || entry.source.is_own() || is_default_broker(&args.target));
    entries.sort_by(|a, b| a.name.cmp(&b.name));
    let rows = entries.into_iter().map(|entry| {
        let value = match (&entry.value, entry.is_sensitive) {
            (_, true) => "(hidden)".to_owned(),
            (Some(value), false) => value.clone(),
            (None, false) => "-".to_owned(),
        };
        let synonyms = entry
            .synonyms
            .iter()
            .map(|(name, value, source)| json!({"name": name, "value": value, "source": source.name()}));
        let json = json!({
            "name": entry.name,
            "value": entry.value,
            "source": entry.source.name(),
            "readOnly": entry.is_read_only,
            "sensitive": entry.is_sensitive,
            "synonyms": synonyms.collect::<Vec<_>>(),
            "documentation": entry.documentation,
        });

        let read_only = entry.is_read_only.to_string();
        Row {
            cells: vec![entry.name.clone(), value, entry.source.name().to_owned(), read_only],
            name: entry.name,
            json,
        }
    });

    let view = View {
        kind: "Config",
        columns: &["KEY", "VALUE", "SOURCE"],
        wide_columns: &["READ-ONLY"],
        rows: rows.collect(),
    };
    output::print(&view, args.output)?;
    Ok(0)
}

fn is_default_broker(target: &Target) -> bool {
    matches!(target.kind, ResourceKind::Broker) && target.name == "default"
}
