//! `ottla topics export`: prints existing topics as `KafkaTopic` resources.

use std::collections::{BTreeMap, BTreeSet};

use clap::{Args, ValueEnum};
use client::{Client, ConfigResource};
use env::machine::Machine;
use serde_json::{Value, json};

use crate::connect::Connect;
use crate::failure::{CommandError, CommandResult};
use crate::output;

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

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum ManifestFormat {
    /// One YAML document per topic
    #[default]
    Yaml,
    /// One JSON object per line
    Json,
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
        let permanent =
            own.into_iter().filter(|config| !config.name.ends_with(".replication.throttled.replicas"));
        let config: BTreeMap<String, String> =
            permanent.map(|config| (config.name, config.value.unwrap_or_default())).collect();
        let partitions = topic.partitions.iter().map(|one| (one.index, one.replicas.as_slice()));
        let resource = Resource {
            name: resource_name(&topic.name, &mut taken),
            cluster: &args.cluster,
            topic: &topic.name,
            partitions: topic.partitions.len(),
            replicas: gate::replication_factor(&topic.name, partitions, &reassignments),
            config,
        };
        output::write(&match args.format {
            ManifestFormat::Json => format!("{}\n", resource.json()),
            ManifestFormat::Yaml => resource.yaml(),
        })?;
    }
    Ok(0)
}

struct Resource<'a> {
    name: String,
    cluster: &'a str,
    topic: &'a str,
    partitions: usize,
    /// `None` while the replication factor is changing, or if it differs between partitions.
    replicas: Option<i16>,
    config: BTreeMap<String, String>,
}

impl Resource<'_> {
    fn json(&self) -> Value {
        let mut spec = json!({"cluster": self.cluster, "partitions": self.partitions, "adopt": true});
        if let Some(replicas) = self.replicas {
            spec["replicas"] = json!(replicas);
        }
        if self.name != self.topic {
            spec["topicName"] = json!(self.topic);
        }
        if !self.config.is_empty() {
            spec["config"] = json!(self.config);
        }
        json!({"apiVersion": api::API_VERSION, "kind": "KafkaTopic", "metadata": {"name": self.name}, "spec": spec})
    }

    /// Quotes every string, because some YAML parsers read `on` as true and `2024_01` as a number.
    fn yaml(&self) -> String {
        let resource = self.json();
        let mut text = format!(
            "---\napiVersion: {}\nkind: KafkaTopic\nmetadata: {{name: {}}}\nspec:\n",
            api::API_VERSION,
            resource["metadata"]["name"]
        );

        for (field, value) in resource["spec"].as_object().into_iter().flatten() {
            match value.as_object() {
                None => text += &format!("  {field}: {value}\n"),
                Some(entries) => {
                    text += &format!("  {field}:\n");
                    entries.iter().for_each(|(key, value)| text += &format!("    {key}: {value}\n"));
                }
            }
        }
        text
    }
}

/// A valid Kubernetes resource name for `topic` that is not yet in `taken`.
fn resource_name(topic: &str, taken: &mut BTreeSet<String>) -> String {
    let allowed = |c: char| if c.is_ascii_alphanumeric() || c == '.' { c.to_ascii_lowercase() } else { '-' };
    let name: String = topic.chars().map(allowed).collect();
    // Each part between dots has to begin and end with a letter or a digit.
    let parts = name.split('.').map(|part| part.trim_matches('-')).filter(|part| !part.is_empty());
    let name = parts.collect::<Vec<_>>().join(".");
    let name = if name.is_empty() { "topic".to_owned() } else { name };
    let others = (2..).map(|number| format!("{name}-{number}"));
    let free = std::iter::once(name.clone()).chain(others).find(|name| !taken.contains(name));
    let free = free.unwrap_or_default();
    taken.insert(free.clone());
    free
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resource_names_are_valid_and_unique() {
        let mut taken = BTreeSet::new();
        let names = ["orders", "Orders", "a_b.c", "-x-._", "...", "orders-2"];
        let names = names.map(|topic| resource_name(topic, &mut taken));
        assert_eq!(names, ["orders", "orders-2", "a-b.c", "x", "topic", "orders-2-2"]);
    }
}
