//! DescribeConfigs and IncrementalAlterConfigs for the resource type `BROKER_LOGGER`. Each node serves its own loggers.

use controller::config::{ConfigEntry, ConfigSource};
use env::Env;
use model::ErrorCode;
use wire::incremental_alter_configs_request::AlterConfigsResource;

use super::Call;
use crate::context::NodeContext;

pub(super) fn describe<E: Env>(node: &NodeContext<E>) -> Vec<ConfigEntry> {
    let entry = |(name, level): (&str, controller::LogLevel)| ConfigEntry {
        name: name.to_owned(),
        value: Some(level.name().to_owned()),
        source: ConfigSource::DynamicBrokerLogger,
        read_only: false,
        sensitive: false,
        kind: None,
        synonyms: Vec::new(),
        doc: None,
    };
    node.config.loggers.describe().into_iter().map(entry).collect()
}

/// Changes levels, and returns the error code and message. `is_repeated` if the request names the resource again.
pub(super) fn alter<E: Env>(
    call: &Call<E>,
    resource: &AlterConfigsResource,
    is_repeated: bool,
    validate_only: bool,
) -> (i16, Option<String>) {
    let config = &call.node().config;
    let AlterConfigsResource { resource_type, resource_name, configs, .. } = resource;
    if let Some(error) = controller::local_alter_config_result(config.node_id, *resource_type, resource_name)
    {
        return error;
    }
    if is_repeated {
        let message = "the resource is named more than once in the request";
        return (ErrorCode::InvalidRequest.code(), Some(message.to_owned()));
    }

    for (logger, level) in config.loggers.describe() {
        call.trail.note_previous(logger, level.name());
    }
    if let Err(error) = config.loggers.change(|levels| levels.alter(configs, validate_only)) {
        return (error.code.code(), Some(error.message));
    }

    for change in configs.iter().filter(|_| !validate_only) {
        let logger = &change.name;
        let peer = call.peer.address;
        tracing::info!(logger, new_level = change.value, %peer, "changed the level of a logger");
    }
    (ErrorCode::None.code(), None)
}
