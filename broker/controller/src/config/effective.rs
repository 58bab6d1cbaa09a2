//! Resolves effective values. The precedence is: the resource's own config, the dynamic broker config, the cluster-wide
//! default, `server.properties`, and Kafka's default.

use std::collections::BTreeMap;

use image::{ConfigResource, ConfigResourceType, MetadataImage};
use model::NodeId;

use super::{
    BrokerSetting, ConfigKey, ConfigType, ConfigValue, GroupSetting, SettingValue, TopicSetting, UpdateMode,
    broker_key, broker_key_of_name, topic_keys,
};
use super::{broker_keys, client_metrics_keys, group_keys, group_limits};

/// Where a value comes from; the numbers are those of DescribeConfigs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum ConfigSource {
    /// Set for the topic.
    Topic = 1,
    /// Set for this broker at run time.
    DynamicBroker = 2,
    /// Set for all brokers at run time.
    DynamicDefaultBroker = 3,
    /// From `server.properties`.
    StaticBroker = 4,
    /// The built-in default.
    Default = 5,
    /// The level of one of this node's loggers.
    DynamicBrokerLogger = 6,
    /// Set for the client metrics subscription.
    ClientMetrics = 7,
    /// Set for the group.
    Group = 8,
}

/// One of the values set for a key, which applies unless one of higher precedence is set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Synonym {
    /// The key it was set under.
    pub name: String,
    /// The value; `None` for secrets.
    pub value: Option<String>,
    /// Where it was set.
    pub source: ConfigSource,
}

/// One entry of DescribeConfigs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigEntry {
    /// The key.
    pub name: String,
    /// The effective value; `None` for secrets and if there is none.
    pub value: Option<String>,
    /// Where it comes from.
    pub source: ConfigSource,
    /// Whether it cannot be changed at run time.
    pub read_only: bool,
    /// Whether it is a secret.
    pub sensitive: bool,
    /// Its type; `None` for keys that are not in the table.
    pub kind: Option<ConfigType>,
    /// All values that are set, highest precedence first.
    pub synonyms: Vec<Synonym>,
    /// What the key does.
    pub doc: Option<&'static str>,
}

/// The parsed effective values of one topic.
#[derive(Clone, Debug, PartialEq)]
pub struct EffectiveConfig(BTreeMap<&'static str, ConfigValue>);

impl EffectiveConfig {
    /// The value of a setting.
    pub fn get<T: SettingValue>(&self, setting: TopicSetting<T>) -> T {
        setting.typed(self.by_name(setting.name()).cloned())
    }

    pub(super) fn by_name(&self, name: &str) -> Option<&ConfigValue> {
        self.0.get(name)
    }
}

/// One node's view of the configuration: its `server.properties` and the metadata image.
#[derive(Clone, Copy, Debug)]
pub struct NodeConfigs<'a> {
    /// The node.
    pub node: NodeId,
    /// The raw values of `server.properties`, by key.
    pub file: &'a BTreeMap<String, String>,
    /// The source of dynamic configs.
    pub image: &'a MetadataImage,
}

impl<'a> NodeConfigs<'a> {
    fn dynamic(&self, resource: &ConfigResource, name: &str) -> Option<&'a str> {
        self.image.configs.get(resource)?.get(name).map(String::as_str)
    }

    /// The values of a broker key, highest precedence first, ending with its default.
    fn broker_values(&self, name: &str) -> impl Iterator<Item = (&'a str, ConfigSource)> {
        [
            self.dynamic(&ConfigResource::broker(self.node), name)
                .map(|value| (value, ConfigSource::DynamicBroker)),
            self.dynamic(&ConfigResource::cluster_default(), name)
                .map(|value| (value, ConfigSource::DynamicDefaultBroker)),
            self.file.get(name).map(|value| (value.as_str(), ConfigSource::StaticBroker)),
            broker_key(name).and_then(ConfigKey::default_text).map(|value| (value, ConfigSource::Default)),
        ]
        .into_iter()
        .flatten()
    }

    /// The effective value of a broker setting on this node. A dynamic value that does not parse (written by another version)
    /// is skipped.
    pub fn broker_value<T: SettingValue>(&self, setting: BrokerSetting<T>) -> T {
        setting.first_valid(self.broker_values(setting.name()).map(|(text, _)| text))
    }

    /// The dynamic value of a broker setting on this node, if it has one.
    pub fn dynamic_value<T: SettingValue>(&self, setting: BrokerSetting<T>) -> Option<T> {
        T::from_value(self.dynamic_broker(setting.name()))
    }

    /// Whether a broker setting has been given a value, dynamically or in `server.properties`.
    pub fn is_set<T: SettingValue>(&self, setting: BrokerSetting<T>) -> bool {
        self.dynamic_broker(setting.name()).is_some() || self.file.contains_key(setting.name())
    }

    /// The value that is set for one listener, dynamically or in `server.properties`.
    pub fn listener_value<T: SettingValue>(&self, listener: &str, setting: BrokerSetting<T>) -> Option<T> {
        let name = format!("listener.name.{}.{setting}", listener.to_lowercase());
        let value = self.broker_values(&name).find_map(|(text, _)| setting.key().parse(text).ok());
        T::from_value(value)
    }

    /// Like [`Self::broker_value`], for a name from a request or a table.
    pub(crate) fn effective_broker(&self, name: &str) -> Option<ConfigValue> {
        let key = broker_key(name)?;
        self.broker_values(name).find_map(|(value, _)| key.parse(value).ok())
    }

    /// The dynamic value of a broker key on this node, if it has one. `name` may have a listener's prefix.
    pub(crate) fn dynamic_broker(&self, name: &str) -> Option<ConfigValue> {
        let key = broker_key_of_name(name)?;
        let resources = [ConfigResource::broker(self.node), ConfigResource::cluster_default()];
        resources.iter().find_map(|resource| key.parse(self.dynamic(resource, name)?).ok())
    }

    /// Whether this node has a bucket.
    pub fn has_bucket(&self) -> bool {
        self.file.get(crate::REMOTE_URL_KEY).is_some_and(|url| !url.is_empty())
    }

    /// Whether the cluster's topics may be tiered.
    pub fn is_tiering_enabled(&self) -> bool {
        self.image.features.level(crate::REMOTE_FEATURE) > 0
    }

    /// Whether this topic keeps records in the cluster's bucket.
    pub fn is_tiered(&self, topic: &str) -> bool {
        self.is_tiering_enabled() && self.has_remote_storage(topic)
    }

    /// Whether this topic is tiered or backed up.
    pub fn is_in_bucket(&self, topic: &str) -> bool {
        self.is_tiered(topic) || self.is_backed_up(topic)
    }

    /// Whether Apache Kafka keeps records of this topic in its own tiered storage.
    pub fn is_tiered_by_kafka(&self, topic: &str) -> bool {
        !self.is_tiering_enabled() && self.has_remote_storage(topic)
    }

    /// Whether a key is listed only when it is set.
    fn is_hidden(&self, key: &ConfigKey) -> bool {
        key.internal && !(key.name.starts_with("ottla.remote.") && self.has_bucket())
    }

    pub(crate) fn has_remote_storage(&self, topic: &str) -> bool {
        let enabled = self.dynamic(&ConfigResource::topic(topic), "remote.storage.enable");
        enabled.is_some_and(|text| text.trim().eq_ignore_ascii_case("true"))
    }

    /// The effective values of a topic whose own dynamic values `own` returns.
    pub fn effective_topic<'b>(&self, own: impl Fn(&str) -> Option<&'b str>) -> EffectiveConfig {
        let values = topic_keys().filter_map(|key| {
            let own = own(key.name).and_then(|text| key.parse(text).ok());
            Some((key.name, own.or_else(|| key.parse(&self.inherited(key)?.0).ok())?))
        });
        EffectiveConfig(values.collect())
    }

    /// The effective value of a topic's setting.
    pub fn topic_value<T: SettingValue>(&self, topic: &str, setting: TopicSetting<T>) -> T {
        setting.typed(self.topic_key_value(topic, setting.key()))
    }

    pub(super) fn topic_key_value(&self, topic: &str, key: &ConfigKey) -> Option<ConfigValue> {
        let own = self.dynamic(&ConfigResource::topic(topic), key.name).and_then(|text| key.parse(text).ok());
        own.or_else(|| key.parse(&self.inherited(key)?.0).ok())
    }

    /// The effective value of a group's setting. A group's own value is limited to this broker's bounds, which may have
    /// changed since it was set.
    pub fn group_value<T: SettingValue>(&self, group: &str, setting: GroupSetting<T>) -> T {
        let key = setting.key();
        let resource = ConfigResource::new(ConfigResourceType::Group, group);

        let value = match self.dynamic(&resource, key.name).and_then(|text| key.parse(text).ok()) {
            Some(ConfigValue::Int(own)) => Some(ConfigValue::Int(group_limits::clamp(key.name, own, self))),
            own => own.or_else(|| key.parse(&self.inherited(key)?.0).ok()),
        };
        setting.typed(value)
    }

    /// The effective values of a topic.
    pub fn topic(&self, topic: &str) -> EffectiveConfig {
        let own = self.image.configs.get(&ConfigResource::topic(topic));
        self.effective_topic(|name| own?.get(name).map(String::as_str))
    }

    /// The effective text of a topic key, given the topic's own value.
    pub(crate) fn resolve(&self, key: &str, own: Option<&String>) -> Option<(String, ConfigSource)> {
        let key = super::topic_key(key)?;
        match own {
            Some(text) if key.parse(text).is_ok() => Some((canonical(key, text), ConfigSource::Topic)),
            _ => self.inherited(key).map(|(text, source)| (canonical(key, &text), source)),
        }
    }

    /// The value that a topic or group inherits for a key: the broker synonym of highest precedence, or else the key's
    /// default. A value that the key rejects (written by another version) is skipped.
    pub fn inherited(&self, key: &ConfigKey) -> Option<(String, ConfigSource)> {
        if key.name == "flush.messages" && super::is_fsync_durability(self.file) {
            return Some(("1".to_owned(), ConfigSource::StaticBroker));
        }

        let sources = [
            (ConfigSource::DynamicBroker, Some(ConfigResource::broker(self.node))),
            (ConfigSource::DynamicDefaultBroker, Some(ConfigResource::cluster_default())),
            (ConfigSource::StaticBroker, None),
        ];
        for (source, resource) in sources {
            for (name, factor) in key.synonyms {
                let text = match &resource {
                    Some(resource) => self.dynamic(resource, name),
                    None => self.file.get(*name).map(String::as_str),
                };
                if let Some(value) = text.map(|text| scaled(text, *factor))
                    && key.parse(&value).is_ok()
                {
                    return Some((value, source));
                }
            }
        }
        key.default_text().map(|text| (text.to_owned(), ConfigSource::Default))
    }

    /// The configs for a CreateTopics response: every key with its raw value and source, sorted by name.
    pub fn created_topic(&self, own: &BTreeMap<String, String>) -> Vec<ConfigEntry> {
        let entry = |key: &ConfigKey| {
            let set = own.get(key.name).map(|value| (value.clone(), ConfigSource::Topic));
            if self.is_hidden(key) && set.is_none() {
                return None;
            }
            let (value, source) = match set.or_else(|| self.inherited(key)) {
                Some((value, source)) => (Some(value), source),
                None => (None, ConfigSource::Default),
            };
            Some(plain_entry(key, value, source, Vec::new()))
        };
        topic_keys().filter_map(entry).collect()
    }

    /// A topic's entries for DescribeConfigs, by name.
    pub fn describe_topic(&self, topic: &str) -> Vec<ConfigEntry> {
        let own = self.image.config(&ConfigResource::topic(topic));
        self.describe_resource(topic_keys(), |name| own.get(name).cloned(), ConfigSource::Topic)
    }

    /// A group's entries for DescribeConfigs, by name.
    pub fn describe_group(&self, group: &str) -> Vec<ConfigEntry> {
        let own = self.image.config(&ConfigResource::new(ConfigResourceType::Group, group));
        self.describe_resource(group_keys(), |name| own.get(name).cloned(), ConfigSource::Group)
    }

    /// A client metrics subscription's entries for DescribeConfigs, by name.
    pub fn describe_client_metrics(&self, subscription: &str) -> Vec<ConfigEntry> {
        let own = self.image.config(&ConfigResource::new(ConfigResourceType::ClientMetrics, subscription));
        let entry = |key: &'static ConfigKey| {
            let Some(value) = own.get(key.name).map(|value| canonical(key, value)) else {
                let default = key.default_text().unwrap_or_default().to_owned();
                return plain_entry(key, Some(default), ConfigSource::Default, Vec::new());
            };
            let source = ConfigSource::ClientMetrics;
            let synonym = Synonym { name: key.name.to_owned(), value: Some(value.clone()), source };
            plain_entry(key, Some(value), source, vec![synonym])
        };
        client_metrics_keys().map(entry).collect()
    }

    fn describe_resource(
        &self,
        keys: impl Iterator<Item = &'static ConfigKey>,
        own: impl Fn(&str) -> Option<String>,
        own_source: ConfigSource,
    ) -> Vec<ConfigEntry> {
        let entry = |key: &'static ConfigKey| {
            let own = own(key.name);
            if self.is_hidden(key) && own.is_none() {
                return None;
            }

            let mut synonyms = match key.synonyms.first() {
                Some((primary, _)) => self.broker_synonyms(primary),
                // A group key without a broker synonym lists its default as a synonym; a topic key does not.
                None if own_source == ConfigSource::Group => {
                    let value = key.default_text().map(str::to_owned);
                    vec![Synonym { name: key.name.to_owned(), value, source: ConfigSource::Default }]
                }
                None => Vec::new(),
            };

            let value = match &own {
                Some(text) => Some(canonical(key, text)),
                None => self.inherited(key).map(|(text, _)| canonical(key, &text)),
            };
            if own.is_some() {
                synonyms.insert(
                    0,
                    Synonym { name: key.name.to_owned(), value: value.clone(), source: own_source },
                );
            }

            let source = synonyms.first().map_or(ConfigSource::Default, |first| first.source);
            Some(plain_entry(key, value, source, synonyms))
        };
        keys.filter_map(entry).collect()
    }

    /// This node's entries for DescribeConfigs, by name: every listed key, and what was set without being in the table.
    pub fn describe_broker(&self) -> Vec<ConfigEntry> {
        let mut names: std::collections::BTreeSet<&str> = broker_keys()
            .filter(|key| !self.is_hidden(key) && !is_dynamic_only(key))
            .map(|key| key.name)
            .collect();
        names.extend(self.file.keys().map(String::as_str));
        for resource in [ConfigResource::broker(self.node), ConfigResource::cluster_default()] {
            names.extend(
                self.image.configs.get(&resource).into_iter().flat_map(|set| set.keys().map(String::as_str)),
            );
        }
        names.into_iter().map(|name| self.broker_entry(name, self.broker_synonyms(name))).collect()
    }

    /// The cluster-wide defaults for DescribeConfigs. Only keys that are set are listed.
    pub fn describe_cluster_default(&self) -> Vec<ConfigEntry> {
        let set = self.image.config(&ConfigResource::cluster_default());
        let entry = |name: &String| {
            let mut synonyms = self.broker_synonyms(name);
            synonyms.retain(|synonym| synonym.source == ConfigSource::DynamicDefaultBroker);
            self.broker_entry(name, synonyms)
        };
        set.keys().map(entry).collect()
    }

    fn broker_entry(&self, name: &str, synonyms: Vec<Synonym>) -> ConfigEntry {
        let key = broker_key_of_name(name);
        // An unknown key may hold anything, so it is treated as a secret.
        let sensitive = key.is_none_or(ConfigKey::is_sensitive);
        let value = match synonyms.first() {
            Some(first) if first.name == name => first.value.clone(),
            _ => self.broker_values(name).next().map(|(value, _)| value.to_owned()),
        };
        ConfigEntry {
            name: name.to_owned(),
            value: value
                .filter(|_| !sensitive)
                .map(|text| key.map_or(text.clone(), |key| canonical(key, &text))),
            source: synonyms.first().map_or(ConfigSource::Default, |first| first.source),
            read_only: key.is_none_or(|key| key.update == UpdateMode::ReadOnly)
                || super::broker_rules::is_static_only(name),
            sensitive,
            kind: key.map(|key| key.kind),
            synonyms,
            doc: key.map(|key| key.doc),
        }
    }

    /// All values set for a broker key and its synonyms, highest precedence first, starting at the first value set under
    /// the name itself.
    fn broker_synonyms(&self, name: &str) -> Vec<Synonym> {
        let sensitive = broker_key_of_name(name).is_none_or(ConfigKey::is_sensitive);

        // Each name is looked up once, not once for each source: describing a broker does this for every key.
        let mut values = Vec::new();
        for name in synonym_names(name) {
            let has_default = !broker_key_of_name(name).is_some_and(is_dynamic_only);
            for (value, source) in self.broker_values(name) {
                if source != ConfigSource::Default || has_default {
                    values.push((name, value, source));
                }
            }
        }

        let mut synonyms = Vec::new();
        for source in [
            ConfigSource::DynamicBroker,
            ConfigSource::DynamicDefaultBroker,
            ConfigSource::StaticBroker,
            ConfigSource::Default,
        ] {
            let from_source = values.iter().filter(|(_, _, from)| *from == source);
            synonyms.extend(from_source.map(|&(name, value, _)| Synonym {
                name: name.to_owned(),
                value: (!sensitive).then(|| value.to_owned()),
                source,
            }));
        }

        let first = synonyms.iter().position(|synonym| synonym.name == name).unwrap_or(synonyms.len());
        synonyms.split_off(first)
    }
}

/// The effective value of a topic key without a cluster. `broker_configs` count as the brokers' `server.properties`.
/// `None` if the key is unknown or has no value.
pub fn resolve_topic_config(
    key: &str,
    topic_configs: &BTreeMap<String, String>,
    broker_configs: &BTreeMap<String, String>,
) -> Option<(String, ConfigSource)> {
    let configs = NodeConfigs { node: NodeId::NONE, file: broker_configs, image: &MetadataImage::default() };
    configs.resolve(key, topic_configs.get(key))
}

/// Throttles exist only as dynamic configuration; a broker lists them when they are set.
fn is_dynamic_only(key: &ConfigKey) -> bool {
    matches!(
        key.name,
        "leader.replication.throttled.rate"
            | "follower.replication.throttled.rate"
            | "replica.alter.log.dirs.io.max.bytes.per.second"
    )
}

/// A broker key's synonyms in other units, and for a listener key the key without the prefix.
fn synonym_names(name: &str) -> Vec<&str> {
    const GROUPS: [&[&str]; 4] = [
        &["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
        &["log.roll.ms", "log.roll.hours"],
        &["log.roll.jitter.ms", "log.roll.jitter.hours"],
        &["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
    ];

    // The scheduler interval is a synonym of the flush interval, but not the other way round.
    let same = GROUPS.iter().find(|group| group.contains(&name) && name != "log.flush.scheduler.interval.ms");
    match (same, broker_key_of_name(name)) {
        (Some(group), _) => group.to_vec(),
        (None, Some(key)) if key.name != name => vec![name, key.name],
        _ => vec![name],
    }
}

/// Converts a broker value to the unit of the topic key whose default it is. In a coarser unit, any negative number means
/// no limit.
pub(super) fn scaled(text: &str, factor: i64) -> String {
    match text.trim().parse::<i64>() {
        Ok(number) if factor != 1 && number < 0 => "-1".to_owned(),
        Ok(number) if factor != 1 => number.saturating_mul(factor).to_string(),
        _ => text.to_owned(),
    }
}

/// The value as Kafka prints it after parsing.
fn canonical(key: &ConfigKey, text: &str) -> String {
    key.parse(text).map_or_else(|_| text.to_owned(), |value| value.to_text())
}

fn plain_entry(
    key: &ConfigKey,
    value: Option<String>,
    source: ConfigSource,
    synonyms: Vec<Synonym>,
) -> ConfigEntry {
    ConfigEntry {
        name: key.name.to_owned(),
        value,
        source,
        read_only: false,
        sensitive: key.is_sensitive(),
        kind: Some(key.kind),
        synonyms,
        doc: Some(key.doc),
    }
}
