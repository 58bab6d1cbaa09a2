//! Which metadata a recovery point saves, and which of it a new cluster takes.
//!
//! The broker configs that were in effect in the original are in effect after a restore, whatever the new files say:
//!
//! - A dynamic cluster-wide value is restored as it was.
//! - A dynamic value that all brokers had becomes cluster-wide. Any other goes to the broker with the same id, if there is one.
//! - A static topic default or backup policy becomes a dynamic cluster-wide value, but only if the new cluster has another
//!   value. So with the original's files it stays static, and later edits of the files still apply.
//! - The time after which retention holds end is never restored. It deletes restored records, so the new cluster must ask for it.
//!
//! `min.insync.replicas` is safe on fewer brokers, because a leader limits it to the number of replicas.

use std::collections::BTreeMap;

use image::{ConfigResource, ConfigResourceType, MetadataImage};
use model::{BrokerEpoch, NodeId};
use wire::{ConfigRecord, MetadataRecord};

use crate::VersionedRecord;
use crate::config::{ConfigKey, ConfigSource, NodeConfigs, UpdateMode, broker_key, broker_keys, topic_keys};

/// The broker key that turns the backup on.
pub const BACKUP_KEY: &str = "ottla.remote.backup.enable";

/// The defaults that delete records. Every point has them as cluster-wide values, even if they were static or Kafka's
/// defaults, so they are restored like static ones.
const RETENTION_DEFAULTS: [&str; 3] = ["log.cleanup.policy", "log.retention.bytes", "log.retention.ms"];

const RETENTION_HOLD_KEY: &str = "ottla.remote.restore.retention.hold.ms";

/// A point has the other static values as the configs of this topic. No topic can have that name, so 0.3.0 skips them.
const STATIC_VALUES: &str = "ottla:static";

/// More producer ids than a cluster uses after a point.
const PRODUCER_ID_JUMP: i64 = 1 << 32;

/// Everything but topics, nodes, features, delegation tokens, and the configs of listeners, log directories and reassignments.
pub fn saved_records(configs: &NodeConfigs<'_>) -> impl Iterator<Item = VersionedRecord> + use<> {
    let image = configs.image;
    let mut saved = MetadataImage::default();
    saved.configs = image.configs.without(&ConfigResource::backup_state());
    saved.acls = image.acls.clone();
    saved.scram = image.scram.clone();
    saved.client_quotas = image.client_quotas.clone();
    saved.next_producer_id = image.next_producer_id.max(1);
    saved.last_producer_id_block = (NodeId::NONE, BrokerEpoch(-1));

    for (name, value) in values_of_all_brokers(image) {
        for id in image.cluster.brokers.keys() {
            saved.configs.entry(ConfigResource::broker(*id)).or_default().remove(&name);
        }
        saved.configs.entry(ConfigResource::cluster_default()).or_default().insert(name, value);
    }

    for key in broker_keys().filter(|key| is_saved_if_static(key)) {
        let Some((value, source)) = cluster_value(&NodeConfigs { image: &saved, ..*configs }, key) else {
            continue;
        };
        let resource = if RETENTION_DEFAULTS.contains(&key.name) {
            ConfigResource::cluster_default()
        } else if source == ConfigSource::StaticBroker {
            ConfigResource::topic(STATIC_VALUES)
        } else {
            continue;
        };
        saved.configs.entry(resource).or_default().insert(key.name.to_owned(), value);
    }

    let records = saved.to_records().expect("a new image has no transaction");
    records
        .into_iter()
        .filter(|(record, _)| !matches!(record, MetadataRecord::Config(config) if !is_portable(config)))
}

/// What a new cluster makes of a saved record. `later_owner_count` other clusters may have used producer ids in the bucket
/// since the point.
pub fn restored_record(
    record: MetadataRecord,
    configs: &NodeConfigs<'_>,
    has_topic: impl Fn(&str) -> bool,
    later_owner_count: u32,
) -> Option<MetadataRecord> {
    match record {
        MetadataRecord::ProducerIds(mut ids) => {
            let jump = PRODUCER_ID_JUMP * (i64::from(later_owner_count.min(1 << 24)) + 1);
            ids.next_producer_id = ids.next_producer_id.saturating_add(jump);
            Some(MetadataRecord::ProducerIds(ids))
        }
        MetadataRecord::Config(config) => restored_config(config, configs, &has_topic).map(Into::into),
        // The points of 0.5.0 have tokens, which may have been revoked since.
        MetadataRecord::DelegationToken(_) => None,
        record => Some(record),
    }
}

fn restored_config(
    config: ConfigRecord,
    configs: &NodeConfigs<'_>,
    has_topic: &dyn Fn(&str) -> bool,
) -> Option<ConfigRecord> {
    let is_taken = match (ConfigResourceType::from_id(config.resource_type), config.resource_name.as_str()) {
        (ConfigResourceType::Topic, STATIC_VALUES) => return restored_static(config, configs),
        (ConfigResourceType::Topic, topic) => {
            has_topic(topic)
                || topic == ConfigResource::resource_owners().name
                || topic == ConfigResource::suspensions().name
        }
        (ConfigResourceType::Broker, _) if config.name == RETENTION_HOLD_KEY => false,
        (ConfigResourceType::Broker, "") if RETENTION_DEFAULTS.contains(&config.name.as_str()) => {
            return restored_static(config, configs);
        }
        (ConfigResourceType::Broker, "") => true,
        (ConfigResourceType::Broker, id) => {
            id.parse().is_ok_and(|id| configs.image.cluster.brokers.contains_key(&NodeId(id)))
        }
        _ => true,
    };
    is_taken.then_some(config)
}

/// A static value as a dynamic cluster-wide one; `None` if it is in effect already.
fn restored_static(config: ConfigRecord, configs: &NodeConfigs<'_>) -> Option<ConfigRecord> {
    let key = broker_key(&config.name)?;
    let saved = key.parse(config.value.as_deref()?).ok()?;
    let current = cluster_value(configs, key).and_then(|(value, _)| key.parse(&value).ok());
    if current == Some(saved) {
        return None;
    }

    let resource = ConfigResource::cluster_default();
    Some(ConfigRecord { resource_type: resource.kind.id(), resource_name: resource.name, ..config })
}

/// The dynamic values that each registered broker has for itself, and that could be cluster-wide.
fn values_of_all_brokers(image: &MetadataImage) -> BTreeMap<String, String> {
    let mut brokers = image.cluster.brokers.keys().map(|id| image.config(&ConfigResource::broker(*id)));
    let Some(first) = brokers.next() else { return BTreeMap::new() };

    let mut common: BTreeMap<_, _> =
        first.iter().map(|(name, value)| (name.clone(), value.clone())).collect();
    common.retain(|name, _| may_be_cluster_wide(name));
    for values in brokers {
        common.retain(|name, value| values.get(name) == Some(&*value));
    }
    common
}

/// Whether a key is a topic default or a policy of the backup. The new cluster's files say whether it has a backup at all.
fn is_saved_if_static(key: &ConfigKey) -> bool {
    let is_backup_policy = key.name.starts_with("ottla.remote.backup.") && key.name != BACKUP_KEY;
    key.update == UpdateMode::ClusterWide && (is_backup_policy || topic_key_with_default(key).is_some())
}

/// The value of a broker key on a broker without dynamic values of its own. A synonym in hours is converted.
fn cluster_value(configs: &NodeConfigs<'_>, key: &ConfigKey) -> Option<(String, ConfigSource)> {
    let configs = NodeConfigs { node: NodeId::NONE, ..*configs };
    if let Some(topic_key) = topic_key_with_default(key) {
        return configs.inherited(topic_key);
    }

    let source = if configs.dynamic_broker(key.name).is_some() {
        ConfigSource::DynamicDefaultBroker
    } else if configs.file.contains_key(key.name) {
        ConfigSource::StaticBroker
    } else {
        ConfigSource::Default
    };
    Some((configs.effective_broker(key.name)?.to_text(), source))
}

fn topic_key_with_default(broker_key: &ConfigKey) -> Option<&'static ConfigKey> {
    topic_keys().find(|key| key.synonyms.first().is_some_and(|(name, _)| *name == broker_key.name))
}

fn may_be_cluster_wide(name: &str) -> bool {
    broker_key(name).is_some_and(|key| key.update == UpdateMode::ClusterWide)
}

fn is_portable(ConfigRecord { resource_type, resource_name, name, .. }: &ConfigRecord) -> bool {
    match ConfigResourceType::from_id(*resource_type) {
        ConfigResourceType::Broker => {
            let is_local = name.starts_with("listener") || name.ends_with(".throttled.rate");
            !is_local && (resource_name.is_empty() || may_be_cluster_wide(name))
        }
        _ if name.contains('/') => true,
        _ => is_portable_topic_config(name),
    }
}

/// Whether a topic config still means something for a restored topic, whose replicas and logs are new.
pub(crate) fn is_portable_topic_config(name: &str) -> bool {
    !name.ends_with(".replication.throttled.replicas") && name != wire::MIRROR_CUTS_CONFIG
}
