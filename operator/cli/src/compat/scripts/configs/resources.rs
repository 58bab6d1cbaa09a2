//! `kafka-configs` for topics, brokers, loggers, groups and client metrics.

use client::{
    AlterConfig, AlterConfigOp, Client, ClientError, ConfigEntry, ConfigResource, ConfigResourceType,
    ConfigSource,
};
use env::machine::Machine;
use model::ErrorCode;

use super::Changes;
use super::entity::EntityType;
use crate::compat::scripts::java::name_order;
use crate::compat::scripts::{Error, joined, print, print_line};

pub async fn alter(
    client: &Client<Machine>,
    kind: ConfigResourceType,
    name: &str,
    changes: &Changes,
) -> Result<(), Error> {
    let deleted = changes.deleted.iter().map(|key| AlterConfig {
        name: key.clone(),
        op: AlterConfigOp::Delete,
        value: None,
    });
    let added = changes.added.iter().map(|(key, value)| AlterConfig {
        name: key.clone(),
        op: AlterConfigOp::Set,
        value: Some(value.clone()),
    });
    let resource = ConfigResource { kind, name: name.to_owned() };
    let alterations: Vec<AlterConfig> = deleted.chain(added).collect();
    crate::operations::internal_topics::warn_of_ended_compaction(client, &resource, &alterations).await;

    let request = [(resource, alterations)].into();
    client
        .incremental_alter_configs(&request, /* validate_only */ false)
        .await
        .into_iter()
        .try_for_each(|(_, outcome)| outcome)?;
    crate::operations::config_values::warn_of_ignored(kind, changes.added.keys());
    Ok(())
}

pub async fn describe(
    client: &Client<Machine>,
    entity_type: EntityType,
    kind: ConfigResourceType,
    name: Option<&str>,
    shows_all: bool,
) -> Result<(), Error> {
    if let Some(name) = name.filter(|_| kind == ConfigResourceType::Topic) {
        model::validate_topic_name(name)
            .map_err(|error| Error::failed(format!("topic '{name}': {error}")))?;
    }

    let names = match name {
        None => existing(client, kind).await?,
        Some(name) if shows_all || existing(client, kind).await?.iter().any(|known| known == name) => {
            vec![name.to_owned()]
        }
        Some(name) => {
            print_line(&format!(
                "The {} '{name}' doesn't exist and doesn't have dynamic config.",
                entity_type.singular()
            ));
            return Ok(());
        }
    };

    let resources: Vec<ConfigResource> =
        names.into_iter().map(|name| ConfigResource { kind, name }).collect();
    for (resource, configs) in client.describe_configs(&resources, None, /* with_documentation */ false).await
    {
        print_line(&match (resource.name.as_str(), shows_all) {
            ("", _) => format!("Default configs for {} in the cluster are:", entity_type.plural()),
            (name, true) => format!("All configs for {} {name} are:", entity_type.singular()),
            (name, false) => format!("Dynamic configs for {} {name} are:", entity_type.singular()),
        });

        let mut configs = configs?;
        configs.retain(|config| {
            let is_default_broker =
                resource.name.is_empty() && config.source == ConfigSource::DynamicDefaultBroker;
            shows_all || config.source.is_own() || is_default_broker
        });
        configs.sort_by(|a, b| a.name.cmp(&b.name));
        print(&configs.iter().map(line).collect::<String>());
    }
    Ok(())
}

fn line(config: &ConfigEntry) -> String {
    let text = |value: &Option<String>| value.clone().unwrap_or_else(|| "null".to_owned());
    let synonyms = config
        .synonyms
        .iter()
        .map(|(name, value, source)| format!("{}:{name}={}", source.name(), text(value)));
    format!(
        "  {}={} sensitive={} synonyms={{{}}}\n",
        config.name,
        text(&config.value),
        config.is_sensitive,
        joined(synonyms, ", ")
    )
}

/// The names of all entities of a type.
async fn existing(client: &Client<Machine>, kind: ConfigResourceType) -> Result<Vec<String>, Error> {
    let names = |resources: Vec<ConfigResource>| {
        resources.into_iter().map(|resource| resource.name).collect::<Vec<_>>()
    };
    Ok(match kind {
        ConfigResourceType::Topic => {
            name_order(client.all_topics().await?.topics.keys().cloned(), String::as_str)
        }
        ConfigResourceType::Broker | ConfigResourceType::BrokerLogger => {
            let nodes = if client.config().is_pinned {
                client.describe_controllers().await?
            } else {
                client.describe_cluster().await?
            };
            let ids = nodes
                .brokers
                .into_iter()
                .filter(|(_, is_fenced)| !is_fenced)
                .map(|(node, _)| node.id.to_string());
            ids.chain([String::new()]).collect()
        }
        ConfigResourceType::ClientMetrics => names(client.list_config_resources(&[kind]).await?),
        ConfigResourceType::Group => {
            let mut groups: Vec<String> =
                client.list_groups(&[], &[]).await?.into_iter().map(|group| group.id).collect();
            match client.list_config_resources(&[kind]).await {
                Err(error) if error.code() == Some(ErrorCode::ClusterAuthorizationFailed) => {}
                Err(ClientError::Unsupported { .. }) => {}
                listed => groups.extend(names(listed?)),
            }
            crate::terminal::precheck::distinct(&name_order(groups, String::as_str))
        }
    })
}
