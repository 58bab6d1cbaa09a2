//! Which metadata a recovery point saves, and which of it a new cluster takes.

use image::{ConfigResource, ConfigResourceType, MetadataImage};
use model::{BrokerEpoch, NodeId};
use wire::{ConfigRecord, MetadataRecord};

use crate::VersionedRecord;
use crate::config::{ConfigSource, NodeConfigs, topic_key};

/// The broker key that turns the backup on.
pub const BACKUP_KEY: &str = "ottla.remote.backup.enable";

/// The defaults that delete records, as broker and topic keys. They are saved even if they are static, or a new cluster
/// with Kafka's defaults would delete what it has restored.
const RETENTION_DEFAULTS: [(&str, &str); 3] = [
    ("log.cleanup.policy", "cleanup.policy"),
    ("log.retention.bytes", "retention.bytes"),
    ("log.retention.ms", "retention.ms"),
];

/// More producer ids than a cluster uses after a point.
const PRODUCER_ID_JUMP: i64 = 1 << 32;

/// Everything but topics, nodes, features, and the configs that concern those nodes or the bucket.
pub fn saved_records(configs: &NodeConfigs<'_>) -> impl Iterator<Item = VersionedRecord> + use<> {
    let (image, mut saved) = (configs.image, MetadataImage::default());
    saved.configs = image.configs.without(&ConfigResource::backup_state());
    (saved.acls, saved.scram) = (image.acls.clone(), image.scram.clone());
    (saved.client_quotas, saved.delegation_tokens) =
        (image.client_quotas.clone(), image.delegation_tokens.clone());
    (saved.next_producer_id, saved.last_producer_id_block) =
        (image.next_producer_id.max(1), (NodeId::NONE, BrokerEpoch(-1)));
    let defaults = saved.configs.entry(ConfigResource::cluster_default()).or_default();
    for (name, key) in RETENTION_DEFAULTS {
        defaults.extend(
            topic_key(key).and_then(|key| configs.inherited(key)).map(|(value, _)| (name.to_owned(), value)),
        );
    }
    let records = saved.to_records().expect("a new image has no transaction");
    records
        .into_iter()
        .filter(|(record, _)| !matches!(record, MetadataRecord::Config(config) if !is_portable(config)))
}

fn is_portable(ConfigRecord { resource_type, resource_name, name, .. }: &ConfigRecord) -> bool {
    match ConfigResourceType::from_id(*resource_type) {
        ConfigResourceType::Broker => {
            let is_local = name.starts_with("ottla.")
                || name.starts_with("listener")
                || name.ends_with(".throttled.rate");
            resource_name.is_empty() && !is_local
        }
        _ if name.contains('/') => true,
        _ => !name.ends_with(".replication.throttled.replicas") && name != wire::MIRROR_CUTS_CONFIG,
    }
}

/// What a new cluster makes of a saved record; its own broker settings win. `later_owner_count` other clusters may have
/// used producer ids in the bucket since the point.
pub fn restored_record(
    mut record: MetadataRecord,
    configs: &NodeConfigs<'_>,
    has_topic: impl Fn(&str) -> bool,
    later_owner_count: u32,
) -> Option<MetadataRecord> {
    let is_taken = match &mut record {
        MetadataRecord::ProducerIds(ids) => {
            let jump = PRODUCER_ID_JUMP * (i64::from(later_owner_count.min(1 << 24)) + 1);
            ids.next_producer_id = ids.next_producer_id.saturating_add(jump);
            true
        }
        MetadataRecord::Config(config) => match ConfigResourceType::from_id(config.resource_type) {
            ConfigResourceType::Topic => {
                has_topic(&config.resource_name)
                    || config.resource_name == ConfigResource::resource_owners().name
            }
            ConfigResourceType::Broker => {
                match RETENTION_DEFAULTS.iter().find(|(name, _)| *name == config.name) {
                    Some((_, key)) => {
                        let (value, source) = configs.inherited(topic_key(key)?)?;
                        source == ConfigSource::Default && Some(value) != config.value
                    }
                    None => !configs.file.contains_key(&config.name),
                }
            }
            _ => true,
        },
        _ => true,
    };
    is_taken.then_some(record)
}
