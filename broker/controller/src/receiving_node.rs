//! What the node that receives a change of broker configs checks before the controller sees it.
//!
//! Only a node knows its own `server.properties`. The active controller's says nothing about it.

use std::path::{Path, PathBuf};

use image::{ConfigResource, ConfigResourceType};
use model::NodeId;

use crate::ApiError;
use crate::alter_configs::{Operation, invalid_config, invalid_request};
use crate::config::{NodeConfigs, list_items, validate_change_for_node};
use crate::decision::outcome_fields;

pub(crate) const CORDONED_LOG_DIRS: &str = "cordoned.log.dirs";

/// The node to which a client has sent its request.
#[derive(Clone, Copy, Debug)]
pub struct ReceivingNode<'a> {
    /// Its settings.
    pub configs: NodeConfigs<'a>,
    /// Its log directories, as `log.dirs` has them.
    pub log_dirs: &'a [PathBuf],
    /// Where its relative paths begin.
    pub working_dir: &'a Path,
    /// Whether the request arrived at a controller listener, which accepts the configs of every node.
    pub is_controller: bool,
    /// How many replica fetchers it uses for each leader.
    pub fetcher_count: u32,
}

/// The change of one key.
#[derive(Clone, Copy, Debug)]
pub struct ConfigChange<'a> {
    name: &'a str,
    operation: Option<Operation>,
    value: &'a str,
}

impl ConfigChange<'_> {
    /// Whether this change stores topic policies.
    pub fn sets_topic_policies(&self) -> bool {
        self.name == security::topic_policy::CONFIG_KEY
            && self.operation == Some(Operation::Set)
            && !self.value.trim().is_empty()
    }
}

impl<'a> From<&'a wire::alter_configs_request::AlterableConfig> for ConfigChange<'a> {
    fn from(config: &'a wire::alter_configs_request::AlterableConfig) -> Self {
        let value = config.value.as_deref().unwrap_or_default();
        Self { name: &config.name, operation: Some(Operation::Set), value }
    }
}

impl<'a> From<&'a wire::incremental_alter_configs_request::AlterableConfig> for ConfigChange<'a> {
    fn from(config: &'a wire::incremental_alter_configs_request::AlterableConfig) -> Self {
        let value = config.value.as_deref().unwrap_or_default();
        Self { name: &config.name, operation: Operation::from_id(config.config_operation), value }
    }
}

impl ReceivingNode<'_> {
    /// The error code and message for a resource's changes, if this node refuses them.
    pub fn refusal<'c>(
        &self,
        resource_type: i8,
        name: &str,
        mut changes: impl Iterator<Item = ConfigChange<'c>>,
    ) -> Option<(i16, Option<String>)> {
        if !self.is_controller
            && let Some(refusal) = local_alter_config_result(self.configs.node, resource_type, name)
        {
            return Some(refusal);
        }
        if resource_type != ConfigResourceType::Broker.id() {
            return None;
        }

        let stored = self.configs.image.config(&ConfigResource::new(ConfigResourceType::Broker, name));
        let checked = changes.try_for_each(|change| self.check(name, change, stored.get(change.name)));
        checked.err().map(|error| error.fields())
    }

    fn check(
        &self,
        resource: &str,
        change: ConfigChange<'_>,
        stored: Option<&String>,
    ) -> Result<(), ApiError> {
        let adds_value = matches!(change.operation, Some(Operation::Set | Operation::Append));
        if !adds_value || stored.is_some_and(|value| value == change.value) {
            return Ok(());
        }

        if change.name == CORDONED_LOG_DIRS && !resource.is_empty() {
            return self.check_cordon(resource, change.value, stored.map_or("", String::as_str));
        }

        let applies_here = resource.is_empty() || resource.parse() == Ok(self.configs.node.0);
        if !applies_here {
            return Ok(());
        }
        validate_change_for_node(change.name, change.value, &self.configs, self.fetcher_count)
            .map_err(invalid_request)
    }

    /// A controller only uncordons, which a broker that is down cannot do itself.
    fn check_cordon(&self, broker: &str, value: &str, stored: &str) -> Result<(), ApiError> {
        let is_new = |dir: &&str| list_items(stored).all(|cordoned| cordoned != *dir);

        for dir in list_items(value).filter(is_new) {
            if self.is_controller {
                return Err(invalid_config(format!(
                    "a controller can only shorten {CORDONED_LOG_DIRS}; to add {dir}, send the request to broker {broker}"
                )));
            }

            let is_own =
                self.log_dirs.iter().any(|own| self.working_dir.join(own) == self.working_dir.join(dir));
            if !is_own && value.trim() != "*" {
                let message = format!(
                    "invalid value '{value}' for {CORDONED_LOG_DIRS}: {dir} is not in the log.dirs of broker {broker}"
                );
                return Err(invalid_request(message));
            }
        }
        Ok(())
    }
}

/// The error code and message with which broker `node` rejects a change of another node's configs or loggers, instead of
/// forwarding it.
pub fn local_alter_config_result(
    node: NodeId,
    resource_type: i8,
    name: &str,
) -> Option<(i16, Option<String>)> {
    let outcome = match (ConfigResourceType::from_id(resource_type), name.parse::<i32>()) {
        (ConfigResourceType::BrokerLogger, id) if id != Ok(node.0) => Err(invalid_request(format!(
            "the loggers of node '{name}' must be changed through that node; this is node {node}"
        ))),
        (ConfigResourceType::Broker, Ok(id)) if id != node.0 => Err(invalid_request(format!(
            "the configs of broker {id} must be changed through that broker; this is broker {node}"
        ))),
        _ => return None,
    };
    Some(outcome_fields(outcome))
}
