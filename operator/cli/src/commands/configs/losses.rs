//! The warnings about a change of configs that deletes records, by the rule that topic policies and `ottla plan` use.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin::unread::within;
use client::{
    AlterConfig, AlterConfigOp, Client, ClientError, ConfigEntry, ConfigResource, ConfigResourceType,
    ConfigSource,
};
use controller::config::{self, resolve_topic_config, topic_key};
use env::machine::Machine;
use model::retention::{Loss, losses};

/// How long the change waits for the values that it replaces.
const READ_TIME_MAX: Duration = Duration::from_secs(2);

type Configs = BTreeMap<String, String>;

/// The values that are set for a topic and its broker. Each field overrides the later ones.
#[derive(Clone, Default)]
struct Layers {
    topic: Configs,
    broker: Configs,
    cluster: Configs,
    file: Configs,
}

/// The warnings about `changes`, which must not be applied yet.
pub async fn warnings(
    client: &Client<Machine>,
    resource: &ConfigResource,
    changes: &[AlterConfig],
) -> Vec<String> {
    let keys = match resource.kind {
        ConfigResourceType::Topic => topic_keys(),
        ConfigResourceType::Broker => broker_keys(),
        _ => return Vec::new(),
    };
    let changes = Vec::from_iter(changes.iter().filter(|change| keys.contains(&change.name)));
    if changes.is_empty() {
        return Vec::new();
    }

    match within(client, READ_TIME_MAX, read(client, resource, &changes)).await {
        Ok(old) if resource.kind == ConfigResourceType::Topic => for_topic(&resource.name, &old, &changes),
        Ok(old) => for_defaults(&resource.name, &old, &changes),
        Err(cause) => vec![format!("cannot check whether this change deletes records: {cause}")],
    }
}

fn topic_keys() -> Vec<String> {
    Vec::from_iter(BTreeSet::from(Loss::ALL.map(|loss| loss.key().to_owned())))
}

/// The broker keys that are the defaults of [`topic_keys`].
fn broker_keys() -> Vec<String> {
    let keys = topic_keys().into_iter().filter_map(|name| topic_key(&name));
    keys.flat_map(|key| key.synonyms).map(|(name, _)| (*name).to_owned()).collect()
}

async fn read(
    client: &Client<Machine>,
    resource: &ConfigResource,
    changes: &[&AlterConfig],
) -> Result<Layers, ClientError> {
    let mut layers = Layers::default();
    if resource.kind == ConfigResourceType::Topic {
        let entries = describe(client, resource.clone(), &topic_keys()).await?;
        layers.topic.extend(entries.into_iter().filter_map(|entry| Some((entry.name, entry.value?))));

        // Only a removal brings a default back, and a topic's owner may lack the permission to read those.
        if changes.iter().all(|change| change.op != AlterConfigOp::Delete) {
            return Ok(layers);
        }
    }

    let is_one_broker = resource.kind == ConfigResourceType::Broker && !resource.name.is_empty();
    let broker = if is_one_broker {
        resource.clone()
    } else {
        ConfigResource::broker(client.refresh().await?.brokers.keys().next().copied())
    };
    let entries = describe(client, broker, &broker_keys()).await?;
    for (name, value, source) in entries.into_iter().flat_map(|entry| entry.synonyms) {
        let layer = match source {
            // This broker's own value says nothing about the others.
            ConfigSource::DynamicBroker if is_one_broker => &mut layers.broker,
            ConfigSource::DynamicDefaultBroker => &mut layers.cluster,
            ConfigSource::StaticBroker => &mut layers.file,
            _ => continue,
        };
        layer.extend(value.map(|value| (name, value)));
    }
    Ok(layers)
}

async fn describe(
    client: &Client<Machine>,
    resource: ConfigResource,
    keys: &[String],
) -> Result<Vec<ConfigEntry>, ClientError> {
    let mut entries = Vec::new();
    for (_, outcome) in client.describe_configs(&[resource], Some(keys), /* with_documentation */ false).await
    {
        entries.extend(outcome?);
    }
    Ok(entries)
}

fn for_topic(name: &str, old: &Layers, changes: &[&AlterConfig]) -> Vec<String> {
    let mut new = old.clone();
    apply(&mut new.topic, changes);
    old.losses(&new).into_values().map(|loss| format!("topic {name}: {loss}")).collect()
}

/// `broker` is empty for the defaults of all brokers.
fn for_defaults(broker: &str, old: &Layers, changes: &[&AlterConfig]) -> Vec<String> {
    let mut new = old.clone();
    apply(if broker.is_empty() { &mut new.cluster } else { &mut new.broker }, changes);
    let mut found = old.losses(&new);

    // A topic with a cleanup policy of its own inherits limits that the default policy does not read.
    let with_both_policies = |layers: &Layers| Layers {
        topic: [("cleanup.policy".to_owned(), "compact,delete".to_owned())].into(),
        ..layers.clone()
    };
    found.extend(with_both_policies(old).losses(&with_both_policies(&new)));
    found.into_values().map(|loss| format!("topics that inherit this default: {loss}")).collect()
}

fn apply(configs: &mut Configs, changes: &[&AlterConfig]) {
    for change in changes {
        let before = configs.remove(&change.name).unwrap_or_default();
        let operand = change.value.clone().unwrap_or_default();
        let value = match change.op {
            AlterConfigOp::Delete => continue,
            AlterConfigOp::Set => operand,
            AlterConfigOp::Append => format!("{before},{operand}"),
            AlterConfigOp::Subtract => {
                let remaining = before.split(',').filter(|item| operand.split(',').all(|it| it != *item));
                Vec::from_iter(remaining).join(",")
            }
        };
        configs.insert(change.name.clone(), value);
    }
}

impl Layers {
    /// Each loss with a text such as `retention.ms 604800000 -> 1000: older records are deleted`.
    fn losses(&self, new: &Self) -> BTreeMap<Loss, String> {
        let describe = |loss: Loss| {
            let key = loss.key();
            (loss, format!("{key} {} -> {}: {}", self.value(key), new.value(key), loss.effect()))
        };
        losses(|key| self.value(key), |key| new.value(key)).into_iter().map(describe).collect()
    }

    /// The effective value of a topic key.
    fn value(&self, key: &str) -> String {
        let resolve = |brokers: &Configs| resolve_topic_config(key, &self.topic, brokers);
        let dynamic = [&self.broker, &self.cluster].into_iter().filter_map(resolve);
        let mut set = dynamic.filter(|(_, source)| *source != config::ConfigSource::Default);
        set.next().or_else(|| resolve(&self.file)).map(|(value, _)| value).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn configs(key: &str, value: &str) -> Configs {
        [(key.to_owned(), value.to_owned())].into()
    }

    fn change(name: &str, value: Option<&str>) -> AlterConfig {
        let op = if value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete };
        AlterConfig { name: name.to_owned(), op, value: value.map(str::to_owned) }
    }

    #[test]
    fn a_removed_key_is_compared_with_the_default_that_returns() {
        let topic = configs("retention.ms", "7200000");
        let old = Layers { topic, file: configs("log.retention.hours", "1"), ..Layers::default() };
        let removal = change("retention.ms", None);
        assert_eq!(
            for_topic("t", &old, &[&removal]),
            ["topic t: retention.ms 7200000 -> 3600000: older records are deleted"]
        );

        let unlimited = Layers { cluster: configs("log.retention.ms", "-1"), ..old };
        assert!(for_topic("t", &unlimited, &[&removal]).is_empty());
    }

    #[test]
    fn a_default_counts_for_topics_with_any_cleanup_policy() {
        let tombstones = change("log.cleaner.delete.retention.ms", Some("1"));
        assert_eq!(
            for_defaults("", &Layers::default(), &[&tombstones]),
            [
                "topics that inherit this default: delete.retention.ms 86400000 -> 1: older tombstones are deleted"
            ]
        );
        assert!(for_defaults("1", &Layers::default(), &[&change("log.retention.ms", Some("-1"))]).is_empty());
    }
}
