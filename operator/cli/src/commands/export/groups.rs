//! The groups that have configs of their own, as `KafkaGroup`s.

use client::{Client, ClientError, ConfigResource, ConfigResourceType};
use env::machine::Machine;
use model::ErrorCode;
use serde_json::json;

use super::topics::{declarable, own_configs};
use super::{Manifest, Omissions};

pub(super) async fn read(client: &Client<Machine>, omissions: &mut Omissions) -> Vec<Manifest> {
    let groups = list(client, omissions).await;

    let mut manifests = Vec::new();
    for (id, configs) in own_configs(client, &groups).await {
        let subject = format!("group {id}");
        let Some(configs) = omissions.read(&subject, "DescribeConfigs on it", configs) else { continue };

        let (config, hidden) = declarable(&subject, configs, omissions);
        if !hidden.is_empty() {
            omissions.left_out.push(format!("{subject}: a resource would reset its hidden configs"));
        } else if !config.is_empty() {
            manifests.extend(omissions.accept(&subject, Manifest::group(&id, json!({"config": config}))));
        }
    }
    manifests
}

/// The groups that may have configs.
async fn list(client: &Client<Machine>, omissions: &mut Omissions) -> Vec<ConfigResource> {
    // Before Kafka 4.1 the requested types are ignored, which shows in a response without brokers.
    let listed =
        match client.list_config_resources(&[ConfigResourceType::Group, ConfigResourceType::Broker]).await {
            Err(ClientError::Unsupported { .. }) => Ok(Vec::new()),
            listed => listed,
        };
    let Some(mut listed) =
        omissions.read("the groups with configs", "DescribeConfigs on the cluster", listed)
    else {
        return Vec::new();
    };
    if listed.iter().any(|resource| resource.kind == ConfigResourceType::Broker) {
        listed.retain(|resource| resource.kind == ConfigResourceType::Group);
        return listed;
    }

    let existing = client.list_groups(/* states */ &[], /* kinds */ &[]).await;
    let existing = omissions.read("the groups", "Describe on the cluster", existing).unwrap_or_default();
    let groups = Vec::from_iter(existing.iter().map(|group| ConfigResource::group(&group.id)));

    let first = own_configs(client, &groups[..groups.len().min(1)]).await.into_values().next();
    if first.and_then(Result::err).is_some_and(|error| error.code() == Some(ErrorCode::InvalidRequest)) {
        omissions.notes.push("this Kafka has no group configs, which came with 4.0".to_owned());
        return Vec::new();
    }

    omissions
        .notes
        .push("this Kafka cannot list group configs, so only the groups that exist now were read".to_owned());
    groups
}
