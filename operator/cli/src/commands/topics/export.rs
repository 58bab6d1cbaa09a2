//! `ottla topics export`: prints existing topics as `KafkaTopic` resources.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use client::{Client, ConfigResource};
use env::machine::Machine;

use crate::commands::export::manifest::{Manifest, ManifestFormat, free_name};
use crate::commands::export::topics::{is_throttle, topic_spec};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::output;

/// Print topics as KafkaTopic resources. Applying them adopts the topics unchanged.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla topics export --cluster orders > topics.yaml
  ottla topics export invoices --cluster orders --as json")]
pub struct Export {
    #[command(flatten)]
    pub connect: Connect,
    /// Names of the topics; defaults to all non-internal topics
    names: Vec<String>,
    /// The KafkaCluster that they belong to
    #[arg(long, value_name = "NAME")]
    cluster: String,
    /// Output format
    #[arg(long = "as", value_enum, default_value_t)]
    format: ManifestFormat,
}

pub async fn run(client: Client<Machine>, args: Export) -> CommandResult {
    let metadata = client.all_topics().await?;
    if let Some(unknown) = args.names.iter().find(|name| !metadata.topics.contains_key(*name)) {
        return Err(CommandError::new(format!("there is no topic {unknown}"), "ottla topics list"));
    }

    let is_needed = |name: &String, is_internal: bool| {
        if args.names.is_empty() { !is_internal } else { args.names.contains(name) }
    };
    let topics: Vec<_> =
        metadata.topics.values().filter(|topic| is_needed(&topic.name, topic.is_internal)).collect();
    let resources: Vec<ConfigResource> =
        topics.iter().map(|topic| ConfigResource::topic(&topic.name)).collect();
    let configs = client.describe_configs(&resources, None, /* with_documentation */ false).await;
    let mut configs: BTreeMap<String, _> =
        configs.into_iter().map(|(resource, outcome)| (resource.name, outcome)).collect();
    let reassignments = client.list_partition_reassignments().await?;

    let mut taken = BTreeSet::new();
    for topic in topics {
        let own = match configs.remove(&topic.name) {
            Some(outcome) => outcome?.into_iter().filter(|config| config.source.is_own()).collect(),
            None => Vec::new(),
        };

        // Skip the throttles of an ongoing reassignment.
        let permanent = own.into_iter().filter(|config| !is_throttle(&config.name));
        let config: BTreeMap<String, String> =
            permanent.map(|config| (config.name, config.value.unwrap_or_default())).collect();
        let manifest = Manifest::topic(&topic.name, topic_spec(topic, &config, &reassignments));
        let name = free_name(&topic.name, "topic", &mut taken);
        output::write(&manifest.print(&name, &args.cluster, args.format))?;
    }
    Ok(0)
}
