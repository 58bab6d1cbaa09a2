//! AlterConfigs and IncrementalAlterConfigs.
//!
//! A resource's changes are validated together: the configuration that results from them must be valid. Each resource
//! succeeds or fails independently. The rules that depend on a node's own settings are checked earlier, by the
//! [`ReceivingNode`](crate::ReceivingNode).

use std::collections::{BTreeMap, BTreeSet};

use image::{ConfigResource, ConfigResourceType};
use model::{ErrorCode, NodeId, validate_topic_name};
use security::topic_policy;
use wire::{
    AlterConfigsRequest, AlterConfigsResponse, ConfigRecord, IncrementalAlterConfigsRequest,
    IncrementalAlterConfigsResponse, MetadataRecord, alter_configs_response,
    incremental_alter_configs_response,
};

use crate::config::{
    BROKER_SECURITY_KEYS, ConfigKey, ConfigType, UpdateMode, broker_key, broker_key_of_name,
    client_metrics_key, group_key, is_own_static_key, topic_key, validate_broker_change,
    validate_dynamic_key, validate_group_configs, validate_topic_configs, validate_topic_default,
};
use crate::decision::outcome_fields;
use crate::eligible_leaders::{ISR_MIN, isr_min_changed};
use crate::receiving_node::CORDONED_LOG_DIRS;
use crate::topic_policies::{self, PolicyCheck};
use crate::{ApiError, Context, Decision, VersionedRecord, tiering};

/// Shortest and longest push interval of a client metrics subscription, in milliseconds.
const CLIENT_METRICS_INTERVAL_MS: std::ops::RangeInclusive<i64> = 100..=3_600_000;

/// What a client metrics subscription can select clients by.
const CLIENT_METRICS_SELECTORS: [&str; 6] = [
    "client_instance_id",
    "client_id",
    "client_software_name",
    "client_software_version",
    "client_source_address",
    "client_source_port",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operation {
    Set,
    Delete,
    Append,
    Subtract,
}

impl Operation {
    pub(crate) fn from_id(id: i8) -> Option<Operation> {
        match id {
            0 => Some(Operation::Set),
            1 => Some(Operation::Delete),
            2 => Some(Operation::Append),
            3 => Some(Operation::Subtract),
            _ => None,
        }
    }
}

/// Changes individual keys of resources.
pub fn decide_incremental_alter_configs(
    context: &Context<'_>,
    request: &IncrementalAlterConfigsRequest,
) -> Decision<IncrementalAlterConfigsResponse> {
    let key = |resource: &wire::incremental_alter_configs_request::AlterConfigsResource| {
        ConfigResource::new(
            ConfigResourceType::from_id(resource.resource_type),
            resource.resource_name.clone(),
        )
    };

    let duplicates = find_duplicates(request.resources.iter().map(key));
    let mut records = Vec::new();
    let mut responses = Vec::new();
    let mut policies = PolicyCheck::new(context);
    for resource in &request.resources {
        let target = key(resource);
        let changes = || {
            let mut changes = BTreeMap::new();
            for config in &resource.configs {
                let operation = Operation::from_id(config.config_operation).ok_or_else(|| {
                    invalid_request(format!("unknown config operation {}", config.config_operation))
                })?;
                if config.value.is_none() && operation != Operation::Delete {
                    return Err(invalid_request(format!("the value of {} must not be null", config.name)));
                }
                let value = config.value.clone().unwrap_or_default();
                if changes.insert(config.name.clone(), (operation, value)).is_some() {
                    return Err(invalid_request(format!("{} is changed more than once", config.name)));
                }
            }
            Ok(changes)
        };

        let outcome = check_not_duplicate(&duplicates, &target)
            .and_then(|()| alter(context, &mut policies, &target, &changes()?, /* replaces */ false));
        let (error_code, error_message) = outcome_fields(outcome.map(|changed| records.extend(changed)));
        responses.push(incremental_alter_configs_response::AlterConfigsResourceResponse {
            error_code,
            error_message,
            resource_type: resource.resource_type,
            resource_name: resource.resource_name.clone(),
        });
    }

    if request.validate_only {
        records.clear();
    } else {
        policies.write_journal();
    }

    Decision { records, response: IncrementalAlterConfigsResponse { responses, ..Default::default() } }
}

/// Replaces the whole configuration of resources. Keys that are not listed revert to their defaults.
pub fn decide_alter_configs(
    context: &Context<'_>,
    request: &AlterConfigsRequest,
) -> Decision<AlterConfigsResponse> {
    let key = |resource: &wire::alter_configs_request::AlterConfigsResource| {
        ConfigResource::new(
            ConfigResourceType::from_id(resource.resource_type),
            resource.resource_name.clone(),
        )
    };

    let duplicates = find_duplicates(request.resources.iter().map(key));
    let mut records = Vec::new();
    let mut responses = Vec::new();
    let mut policies = PolicyCheck::new(context);
    for resource in &request.resources {
        let target = key(resource);
        let changes = || {
            let mut changes = BTreeMap::new();
            for config in &resource.configs {
                let Some(value) = config.value.clone() else {
                    return Err(invalid_request(format!("the value of {} must not be null", config.name)));
                };
                if changes.insert(config.name.clone(), (Operation::Set, value)).is_some() {
                    return Err(invalid_request(format!("{} is set more than once", config.name)));
                }
            }
            Ok(changes)
        };

        let outcome = check_not_duplicate(&duplicates, &target).and_then(|()| match target.kind {
            ConfigResourceType::BrokerLogger => {
                Err(invalid_request("logger levels can be changed only with IncrementalAlterConfigs"))
            }
            _ => alter(context, &mut policies, &target, &changes()?, /* replaces */ true),
        });

        let (error_code, error_message) = outcome_fields(outcome.map(|changed| records.extend(changed)));
        responses.push(alter_configs_response::AlterConfigsResourceResponse {
            error_code,
            error_message,
            resource_type: resource.resource_type,
            resource_name: resource.resource_name.clone(),
        });
    }

    if request.validate_only {
        records.clear();
    } else {
        policies.write_journal();
    }

    Decision { records, response: AlterConfigsResponse { responses, ..Default::default() } }
}

pub(crate) fn invalid_request(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidRequest, message)
}

pub(crate) fn invalid_config(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidConfig, message)
}

fn find_duplicates(resources: impl Iterator<Item = ConfigResource>) -> BTreeSet<ConfigResource> {
    let mut seen = BTreeSet::new();
    resources.filter(|resource| !seen.insert(resource.clone())).collect()
}

fn check_not_duplicate(
    duplicates: &BTreeSet<ConfigResource>,
    resource: &ConfigResource,
) -> Result<(), ApiError> {
    if duplicates.contains(resource) {
        return Err(invalid_request("the resource is named more than once in the request"));
    }
    Ok(())
}

/// The records of one resource's change. `replaces` also deletes every key that is not among the changes.
fn alter(
    context: &Context<'_>,
    policies: &mut PolicyCheck<'_>,
    resource: &ConfigResource,
    changes: &BTreeMap<String, (Operation, String)>,
    replaces: bool,
) -> Result<Vec<VersionedRecord>, ApiError> {
    let is_mark = |name: &str| resource.kind == ConfigResourceType::Topic && wire::is_mirror_config(name);
    if let Some(name) = changes.keys().find(|name| is_mark(name)) {
        return Err(invalid_config(format!(
            "{name} is managed by mirror links; 'ottla mirror --help' shows how to make a topic writable"
        )));
    }

    let current: BTreeMap<String, String> =
        context.image.config(resource).into_iter().filter(|(name, _)| !is_mark(name)).collect();
    let mut new = if replaces { BTreeMap::new() } else { current.clone() };
    let mut records = Vec::new();
    let mut push = |name: &String, value: Option<String>| {
        let resource_type = resource.kind.id();
        let resource_name = resource.name.clone();
        records.push((ConfigRecord { resource_type, resource_name, name: name.clone(), value }.into(), 0));
    };

    for (name, (operation, operand)) in changes {
        let before = current.get(name);
        let value = match operation {
            Operation::Set => Some(operand.clone()),
            Operation::Delete => None,
            Operation::Append | Operation::Subtract => {
                let key = table_key(resource.kind, name).filter(|key| key.kind == ConfigType::List);
                let Some(key) = key else {
                    return Err(invalid_config(format!(
                        "cannot append to or subtract from {name}, because it is not a list"
                    )));
                };
                Some(changed_list(key, before, *operation, operand))
            }
        };

        // Broker keys are written even if unchanged, because that makes a broker reload its files.
        if before != value.as_ref() || resource.kind == ConfigResourceType::Broker {
            push(name, value.clone());
        }
        match value {
            Some(value) => new.insert(name.clone(), value),
            None => new.remove(name),
        };
    }

    if replaces {
        // A tool that replaces the cluster's defaults may not know of the policies, and must not switch them off.
        let is_kept =
            |name: &str| name == topic_policy::CONFIG_KEY && *resource == ConfigResource::cluster_default();
        for name in current.keys().filter(|name| !changes.contains_key(*name) && !is_kept(name)) {
            push(name, None);
        }
    }

    validate(context, resource, &new)?;
    if resource.kind == ConfigResourceType::Broker {
        for name in changes.keys().filter(|name| new.contains_key(*name)) {
            validate_dynamic_key(name).map_err(invalid_request)?;
        }
        tiering::check_default_change(&records, &context.configs()).map_err(invalid_request)?;
    }

    if context.has_elr() {
        let is_isr_min = |(record, _): &VersionedRecord| matches!(record, MetadataRecord::Config(record) if record.name == ISR_MIN);
        if records.iter().any(is_isr_min) {
            records.extend(isr_min_changed(context, resource, &new)?);
        }
    }

    if resource.kind == ConfigResourceType::Topic
        && let Some(topic) = context.image.topic(&resource.name)
    {
        policies.config_change(topic, &records)?;
    }
    if resource.kind == ConfigResourceType::Broker {
        policies.default_change(resource, &records)?;
    }
    Ok(records)
}

fn table_key(kind: ConfigResourceType, name: &str) -> Option<&'static ConfigKey> {
    match kind {
        ConfigResourceType::Topic => topic_key(name),
        ConfigResourceType::Broker => broker_key_of_name(name),
        ConfigResourceType::Group => group_key(name),
        ConfigResourceType::ClientMetrics => client_metrics_key(name),
        ConfigResourceType::BrokerLogger | ConfigResourceType::Unknown(_) => None,
    }
}

/// The list after appending the missing items or subtracting items. An unset list starts from its default.
fn changed_list(key: &ConfigKey, before: Option<&String>, operation: Operation, operand: &str) -> String {
    let before = before.map(String::as_str).or(key.default_text()).unwrap_or_default();
    let mut parts: Vec<&str> = before.split(',').filter(|part| !part.is_empty()).collect();
    for part in operand.split(',') {
        match operation {
            Operation::Append if !parts.contains(&part) => parts.push(part),
            Operation::Subtract => {
                if let Some(position) = parts.iter().position(|existing| *existing == part) {
                    parts.remove(position);
                }
            }
            _ => {}
        }
    }
    parts.join(",")
}

fn validate(
    context: &Context<'_>,
    resource: &ConfigResource,
    configs: &BTreeMap<String, String>,
) -> Result<(), ApiError> {
    let name = resource.name.as_str();
    match resource.kind {
        ConfigResourceType::Topic => {
            if name.is_empty() {
                return Err(invalid_request(
                    "the topic name is empty; set defaults for all topics as broker configs",
                ));
            }

            validate_topic_name(name)
                .map_err(|error| ApiError::new(ErrorCode::InvalidTopicException, error.to_string()))?;
            validate_topic_configs(configs, &context.configs()).map_err(invalid_config)?;
            tiering::check_topic_change(name, configs, &context.configs()).map_err(invalid_config)?;
            if context.image.visible_topic(name).is_none() {
                let message = format!("topic '{name}' does not exist");
                return Err(ApiError::new(ErrorCode::UnknownTopicOrPartition, message));
            }
            Ok(())
        }
        ConfigResourceType::Broker => validate_broker(context, name, configs),
        ConfigResourceType::Group if name.is_empty() => {
            Err(invalid_request("the group name is empty; set defaults for all groups as broker configs"))
        }
        ConfigResourceType::Group => {
            validate_group_configs(configs, &context.configs()).map_err(invalid_config)
        }
        ConfigResourceType::ClientMetrics => validate_client_metrics(name, configs),
        ConfigResourceType::BrokerLogger => Err(invalid_request("logger levels cannot be stored")),
        ConfigResourceType::Unknown(id) => Err(invalid_request(format!("unknown config resource type {id}"))),
    }
}

fn validate_broker(
    context: &Context<'_>,
    name: &str,
    configs: &BTreeMap<String, String>,
) -> Result<(), ApiError> {
    if !name.is_empty() {
        let id: i32 = name.parse().map_err(|_| invalid_request(format!("'{name}' is not a broker id")))?;
        let cluster = &context.image.cluster;
        if !cluster.brokers.contains_key(&NodeId(id)) && !cluster.controllers.contains_key(&NodeId(id)) {
            return Err(ApiError::new(
                ErrorCode::BrokerIdNotRegistered,
                format!("node {id} is not registered"),
            ));
        }
    }

    let before = context.image.config(&ConfigResource::new(ConfigResourceType::Broker, name));
    for (config, value) in configs {
        // Unknown keys are accepted, because plugins may define their own.
        let Some(key) = broker_key_of_name(config) else { continue };
        let is_listener_key = broker_key(config).is_none();
        // A request that sets such a key is refused later. A stored value must not block changes of other keys.
        if key.update == UpdateMode::ReadOnly || is_own_static_key(config) {
            continue;
        }

        if !is_listener_key && BROKER_SECURITY_KEYS.contains(&key.name) {
            let message =
                format!("{config} can be changed only for a listener: listener.name.<listener>.{config}");
            return Err(invalid_request(message));
        }

        if name.is_empty() && (is_listener_key || key.update == UpdateMode::PerBroker) {
            return Err(invalid_request(format!(
                "{config} can be set only per broker, not as a cluster-wide default"
            )));
        }

        key.parse(value).map_err(|error| invalid_request(error.to_string()))?;
        validate_topic_default(config, value).map_err(invalid_request)?;
        // Unchanged values are not validated again: another node may have accepted them.
        if before.get(config) != Some(value) {
            validate_broker_change(config, value).map_err(invalid_request)?;
            if config == topic_policy::CONFIG_KEY {
                topic_policies::check_new_value(context.image, name, value)?;
            }
            if config == CORDONED_LOG_DIRS && !context.metadata_version().has_cordoned_log_dirs() {
                return Err(invalid_config(format!(
                    "{config} needs metadata.version 30 (4.3-IV0); raise that level first"
                )));
            }
        }
    }
    Ok(())
}

fn validate_client_metrics(name: &str, configs: &BTreeMap<String, String>) -> Result<(), ApiError> {
    if name.is_empty() {
        return Err(invalid_request("a client metrics subscription needs a name"));
    }
    for (config, value) in configs {
        let Some(key) = client_metrics_key(config) else {
            return Err(invalid_request(format!("unknown client metrics config name: {config}")));
        };
        let parsed = key.parse(value).map_err(|error| invalid_config(error.to_string()))?;
        match config.as_str() {
            "interval.ms" => {
                let in_range =
                    parsed.to_text().parse().is_ok_and(|ms| CLIENT_METRICS_INTERVAL_MS.contains(&ms));
                if !in_range {
                    return Err(invalid_request(format!(
                        "interval.ms must be from 100 to 3600000, not {value}"
                    )));
                }
            }
            "match" => {
                for pattern in value.split(',').map(str::trim).filter(|pattern| !pattern.is_empty()) {
                    let known = pattern.split_once('=').is_some_and(|(selector, expression)| {
                        CLIENT_METRICS_SELECTORS.contains(&selector.trim()) && !expression.trim().is_empty()
                    });
                    if !known {
                        return Err(invalid_config(format!(
                            "invalid client match pattern '{pattern}'; expected a known selector, '=' and a regular expression"
                        )));
                    }
                }
            }
            _ => {}
        }
    }
    Ok(())
}
