//! The changes of configs and log levels. A value is recorded only if its key is known and not a password.

use std::collections::BTreeSet;

use controller::config::{
    ConfigKey, NodeConfigs, broker_key_of_name, client_metrics_key, group_key, topic_key,
};
use image::{ConfigResource, ConfigResourceType};
use security::audit::{Activity, Resource, Value};

use super::{Change, ChangeRequest, Emit, Facts, Sender, is_success};

const HIDDEN: &str = "[hidden]";
/// The operation of IncrementalAlterConfigs whose value means nothing.
const DELETE: i8 = 1;

impl ChangeRequest for wire::AlterConfigsRequest {
    fn is_change(&self, _: &dyn Sender) -> bool {
        !self.validate_only
    }

    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let changes = self.resources.iter().enumerate().map(|(index, altered)| {
            let target = ConfigResource::new(
                ConfigResourceType::from_id(altered.resource_type),
                &altered.resource_name,
            );
            let requested =
                altered.configs.iter().map(|config| (config.name.as_str(), config.value.as_deref()));
            let error_code = response.responses.get(index).map(|result| result.error_code);
            config_change(&target, requested.collect(), error_code, facts)
        });
        changes.for_each(emit);
    }
}

impl ChangeRequest for wire::IncrementalAlterConfigsRequest {
    fn is_change(&self, _: &dyn Sender) -> bool {
        !self.validate_only
    }

    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let changes = self.resources.iter().enumerate().map(|(index, altered)| {
            let target = ConfigResource::new(
                ConfigResourceType::from_id(altered.resource_type),
                &altered.resource_name,
            );
            let requested = altered.configs.iter().map(|config| {
                let value = if config.config_operation == DELETE { None } else { config.value.as_deref() };
                (config.name.as_str(), value)
            });
            let error_code = response.responses.get(index).map(|result| result.error_code);
            config_change(&target, requested.collect(), error_code, facts)
        });
        changes.for_each(emit);
    }
}

/// The text that an event may have for a config's value.
pub(super) fn recorded_value(kind: ConfigResourceType, key: &str, value: Option<&str>) -> Option<String> {
    let is_mirror_mark = [wire::MIRROR_LINK_CONFIG, wire::MIRROR_INFO_CONFIG].contains(&key);
    let is_public =
        is_mirror_mark || definition(kind, key).is_some_and(|definition| !definition.is_sensitive());
    value.map(|value| if is_public { value } else { HIDDEN }.to_owned())
}

fn config_change(
    target: &ConfigResource,
    requested: Vec<(&str, Option<&str>)>,
    error_code: Option<i16>,
    facts: &Facts<'_>,
) -> Change {
    let mut resource = audit_resource(target);

    if target.kind == ConfigResourceType::BrokerLogger && is_success(error_code) {
        for (logger, level) in requested {
            resource.set(logger, facts.replaced(logger, level.map(str::to_owned)));
        }
    } else if let Some(image) = facts.applied(error_code) {
        // The metadata has the results of APPEND and SUBTRACT, and lacks the keys that AlterConfigs removes by omission.
        let after = NodeConfigs { image, ..facts.before };
        let old_values = facts.before.image.config(target);
        let new_values = image.config(target);
        let all_keys = old_values.keys().chain(new_values.keys()).map(String::as_str);
        let changed_keys = all_keys.filter(|key| old_values.get(*key) != new_values.get(*key));

        let keys: BTreeSet<_> = requested.iter().map(|(key, _)| *key).chain(changed_keys).collect();
        for key in keys {
            let from = effective_value(&facts.before, target, key);
            resource.set(key, Value::Changed { from, to: effective_value(&after, target, key) });
        }
    } else {
        for (key, value) in requested {
            resource.set(key, Value::Requested(recorded_value(target.kind, key, value)));
        }
    }
    Change { activity: Activity::Update, resource, error_code }
}

/// The resource's own value, or the default that a topic or group has without one.
fn effective_value(configs: &NodeConfigs<'_>, target: &ConfigResource, key: &str) -> Option<String> {
    let mut value = configs.image.configs.get(target).and_then(|values| values.get(key)).cloned();

    let inherits = matches!(target.kind, ConfigResourceType::Topic | ConfigResourceType::Group);
    if value.is_none() && inherits {
        let (inherited, _) = configs.inherited(definition(target.kind, key)?)?;
        value = Some(inherited);
    }
    recorded_value(target.kind, key, value.as_deref())
}

fn definition(kind: ConfigResourceType, key: &str) -> Option<&'static ConfigKey> {
    match kind {
        ConfigResourceType::Topic => topic_key(key),
        ConfigResourceType::Broker => broker_key_of_name(key),
        ConfigResourceType::Group => group_key(key),
        ConfigResourceType::ClientMetrics => client_metrics_key(key),
        ConfigResourceType::BrokerLogger | ConfigResourceType::Unknown(_) => None,
    }
}

fn audit_resource(ConfigResource { kind, name }: &ConfigResource) -> Resource {
    match kind {
        ConfigResourceType::Topic => Resource::new("topic", name),
        ConfigResourceType::Broker if name.is_empty() => Resource::new("broker", "<default>"),
        ConfigResourceType::Broker => Resource::new("broker", name),
        ConfigResourceType::BrokerLogger => Resource::new("broker-logger", name),
        ConfigResourceType::Group => Resource::new("group", name),
        ConfigResourceType::ClientMetrics => Resource::new("client-metrics", name),
        ConfigResourceType::Unknown(_) => Resource::new("unknown", name),
    }
}
