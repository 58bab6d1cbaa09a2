//! The permissions to describe and alter configurations.

use image::ConfigResourceType;
use model::ErrorCode;
use security::acl::{CLUSTER_NAME, Operation, ResourceType};
use wire::ApiKey;
use wire::describe_configs_response::DescribeConfigsResult;
use wire::frame::Listener;

use super::{Access, RequiredRights, Verdict, remove_denied};
use crate::shares::dead_letter_topic;

/// The operation of IncrementalAlterConfigs that ignores its value.
const DELETE: i8 = 1;

/// A topic or a group protects its own configuration, and the cluster protects all others.
fn denial(
    access: &Access,
    operation: Operation,
    config_type: i8,
    name: &str,
) -> Option<(i16, Option<String>)> {
    let config_type = ConfigResourceType::from_id(config_type);
    // As in Kafka, only a node may change a controller's loggers.
    let operation = match (config_type, access.listener, access.api) {
        (ConfigResourceType::BrokerLogger, Listener::Controller, ApiKey::IncrementalAlterConfigs) => {
            Operation::ClusterAction
        }
        _ => operation,
    };

    let (resource_type, name) = match config_type {
        ConfigResourceType::Topic => (ResourceType::Topic, name),
        ConfigResourceType::Group => (ResourceType::Group, name),
        _ => (ResourceType::Cluster, CLUSTER_NAME),
    };
    (!access.check(operation, resource_type, name)).then(|| access.denial(operation, resource_type).fields())
}

/// Brokers write dead letters with their own permissions, so a principal may name only a topic that it can write to.
fn dead_letter_denial(
    access: &Access,
    config_type: i8,
    key: &str,
    value: &str,
) -> Option<(i16, Option<String>)> {
    if config_type != ConfigResourceType::Group.id() {
        return None;
    }
    let topic = dead_letter_topic(key, value)?;
    if access.check(Operation::Write, ResourceType::Topic, &topic) {
        return None;
    }

    let principal = access.requester.principal();
    let message = format!(
        "{principal} is not authorized: it needs an ACL that allows {} on the topic in {key}",
        Operation::Write
    );
    Some((ErrorCode::TopicAuthorizationFailed.code(), Some(message)))
}

impl RequiredRights for wire::DescribeConfigsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.resources, |resource| {
            let resource_type = resource.resource_type;
            let name = &resource.resource_name;
            let (error_code, error_message) =
                denial(access, Operation::DescribeConfigs, resource_type, name)?;
            Some(DescribeConfigsResult {
                error_code,
                error_message,
                resource_type,
                resource_name: name.clone(),
                configs: Vec::new(),
            })
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.results)
    }
}

macro_rules! alters_configs {
    ($request:ident, $response_module:ident, $sets_value:expr) => {
        impl RequiredRights for wire::$request {
            fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
                let denied = remove_denied(&mut self.resources, |resource| {
                    let resource_type = resource.resource_type;
                    let name = &resource.resource_name;
                    let queue_denial = || {
                        resource.configs.iter().filter($sets_value).find_map(|config| {
                            dead_letter_denial(access, resource_type, &config.name, config.value.as_deref()?)
                        })
                    };
                    let (error_code, error_message) =
                        denial(access, Operation::AlterConfigs, resource_type, name).or_else(queue_denial)?;
                    let resource_name = name.clone();
                    Some(wire::$response_module::AlterConfigsResourceResponse {
                        error_code,
                        error_message,
                        resource_type,
                        resource_name,
                    })
                });
                Verdict::append(denied, |response: &mut Self::Response| &mut response.responses)
            }
        }
    };
}

alters_configs!(AlterConfigsRequest, alter_configs_response, |_| true);
alters_configs!(IncrementalAlterConfigsRequest, incremental_alter_configs_response, |it| it.config_operation
    != DELETE);
