//! The configs in a recovery point.

use std::collections::BTreeMap;

use controller::config::{EffectiveConfig, NodeConfigs, topic_settings};
use image::{ConfigResource, DeletedTopic, MetadataImage};
use model::{NodeId, Uuid};
use remote::{RecoveryPoint, RemoteErrorKind, SavedRecord, Section, keys};
use wire::MetadataRecord;

use crate::{Problem, Reader};

const CLEANUP_POLICY: &str = "cleanup.policy";

/// The topic configs and broker defaults of a point.
pub struct SavedConfigs(MetadataImage);

impl Reader<'_> {
    /// One part of a point's metadata.
    pub async fn metadata(self, point: &RecoveryPoint, index: usize) -> Result<Vec<MetadataRecord>, Problem> {
        let saved = self.part::<SavedRecord>(point, index).await?;
        let records = saved.into_iter().map(|SavedRecord(bytes)| MetadataRecord::decode(bytes));

        records.collect::<Result<_, _>>().map_err(|error| {
            let key = keys::point_part(&point.name, Section::Metadata, index);
            let detail =
                format!("failed to read a record of {key}: {error}; restore with the release that wrote it");
            Problem::new(RemoteErrorKind::Missing.name(), detail)
        })
    }
}

impl SavedConfigs {
    /// Leaves out the point's other metadata.
    pub async fn read(reader: Reader<'_>, point: &RecoveryPoint) -> Result<Self, Problem> {
        let mut image = MetadataImage::default();
        for index in 0..point.part_count(Section::Metadata) {
            for record in reader.metadata(point, index).await? {
                if matches!(record, MetadataRecord::Config(_)) {
                    image.apply(&record);
                }
            }
        }
        Ok(Self(image))
    }

    /// Gives a deleted topic the configs that it had last, in place of the point's.
    pub fn set_topic(&mut self, deleted: &DeletedTopic) {
        self.0.configs.insert(ConfigResource::topic(&*deleted.name), deleted.configs.clone().into());
    }

    /// What was in effect for a topic, as far as it concerns retention.
    pub fn effective(&self, topic: &str) -> EffectiveConfig {
        NodeConfigs { image: &self.0, file: &Default::default(), node: NodeId::NONE }.topic(topic)
    }

    /// The configs with which a topic is restored into the `live` cluster. It belongs to no mirror link there.
    pub fn for_live_cluster(&self, topic: &str, live: &NodeConfigs<'_>) -> BTreeMap<String, String> {
        let mut configs = BTreeMap::from_iter(self.0.config(&ConfigResource::topic(topic)));
        configs.retain(|name, _| !wire::is_mirror_config(name));

        // Another default policy would compact or expire what the topic was meant to keep.
        let policy = self.effective(topic).get(topic_settings::CLEANUP_POLICY).join(",");
        if policy != live.effective_topic(|_| None).get(topic_settings::CLEANUP_POLICY).join(",") {
            configs.insert(CLEANUP_POLICY.to_owned(), policy);
        }
        configs
    }

    /// Whether a restore of its own has created a topic.
    pub(crate) fn is_restored(&self, topic: Uuid) -> bool {
        self.0.topic_restore(topic).is_some()
    }
}
