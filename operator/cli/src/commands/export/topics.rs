//! Existing topics as `KafkaTopic`s. A topic whose configs are unknown gets none, because it would reset them.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, ClientError, ConfigEntry, ConfigResource, Reassignment, Topic};
use env::machine::Machine;
use model::TopicPartition;
use serde_json::{Value, json};

use super::{Manifest, Omissions};

/// A response has every config of each resource, with its synonyms.
const RESOURCES_PER_REQUEST_MAX: usize = 500;

type Reassignments = BTreeMap<TopicPartition, Reassignment>;

pub(super) async fn read(
    client: &Client<Machine>,
    declared: &BTreeSet<String>,
    omissions: &mut Omissions,
) -> Result<Vec<Manifest>, ClientError> {
    let metadata = client.all_topics().await?;
    omissions.notes.push("Kafka lists only the topics that this login may describe".to_owned());

    let is_internal =
        |name: &&str| name.starts_with("__") || plan::rules::state_topics::reserved_contents(name).is_some();
    let (internal, names): (Vec<&str>, Vec<&str>) = metadata
        .topics
        .keys()
        .filter(|name| !declared.contains(*name))
        .map(String::as_str)
        .partition(is_internal);
    if !internal.is_empty() {
        omissions.notes.push(format!("internal topics get no resource: {}", internal.join(", ")));
    }

    // During a reassignment a partition has more replicas than it keeps.
    let reassignments = client.list_partition_reassignments().await;
    if let Err(error) = &reassignments {
        omissions
            .notes
            .push(format!("no topic has spec.replicas, because reassignments cannot be listed: {error}"));
    }
    let knows_replicas = reassignments.is_ok();
    let reassignments = reassignments.unwrap_or_default();

    let mut manifests = Vec::new();
    let resources = Vec::from_iter(names.into_iter().map(ConfigResource::topic));
    for (name, configs) in own_configs(client, &resources).await {
        let subject = format!("topic {name}");
        let Some(configs) = omissions.read(&subject, "DescribeConfigs on it", configs) else { continue };
        let Some(topic) = metadata.topics.get(&name) else { continue };

        let (config, ignored) = declarable(&subject, configs, omissions);
        let mut spec = topic_spec(topic, &config, &reassignments);
        spec["deletionPolicy"] = json!("Retain");
        for key in ignored {
            spec["drift"]["keys"][key] = json!("Ignore");
        }

        if !knows_replicas {
            spec.as_object_mut().expect("a spec is an object").remove("replicas");
        } else if spec["replicas"].is_null() {
            omissions.left_out.push(format!(
                "the replication factor of {subject}: it differs between partitions, or is changing"
            ));
        }
        manifests.extend(omissions.accept(&subject, Manifest::topic(&name, spec)));
    }
    Ok(manifests)
}

/// The configs that are set on each resource itself, by its name.
pub(super) async fn own_configs(
    client: &Client<Machine>,
    resources: &[ConfigResource],
) -> BTreeMap<String, Result<Vec<ConfigEntry>, ClientError>> {
    let mut configs = BTreeMap::new();
    for resources in resources.chunks(RESOURCES_PER_REQUEST_MAX) {
        for (resource, mut outcome) in
            client.describe_configs(resources, None, /* with_documentation */ false).await
        {
            if let Ok(entries) = &mut outcome {
                entries.retain(|entry| entry.source.is_own());
                entries.shrink_to_fit();
            }
            configs.insert(resource.name, outcome);
        }
    }
    configs
}

/// The configs to declare, and the keys that the operator must leave alone.
pub(super) fn declarable(
    subject: &str,
    configs: Vec<ConfigEntry>,
    omissions: &mut Omissions,
) -> (BTreeMap<String, String>, Vec<String>) {
    let mut declared = BTreeMap::new();
    let mut ignored = Vec::new();
    for ConfigEntry { name, value, is_sensitive, .. } in configs {
        match value {
            // The operator never resets these.
            _ if is_throttle(&name) => {
                omissions.left_out.push(format!("config {name} of {subject}: it throttles a reassignment"));
            }
            Some(value) if !is_sensitive => {
                declared.insert(name, value);
            }
            _ => {
                omissions.left_out.push(format!("config {name} of {subject}: Kafka hides its value"));
                ignored.push(name);
            }
        }
    }
    (declared, ignored)
}

pub fn is_throttle(key: &str) -> bool {
    key.ends_with(".replication.throttled.replicas")
}

/// The spec has no `replicas` while the replication factor is changing, or if it differs between partitions.
pub fn topic_spec(topic: &Topic, config: &BTreeMap<String, String>, reassignments: &Reassignments) -> Value {
    let mut spec = json!({"partitions": topic.partitions.len()});

    let partitions =
        topic.partitions.iter().map(|partition| (partition.index, partition.replicas.as_slice()));
    if let Some(replicas) = gate::replication_factor(&topic.name, partitions, reassignments) {
        spec["replicas"] = json!(replicas);
    }
    if !config.is_empty() {
        spec["config"] = json!(config);
    }
    spec
}
