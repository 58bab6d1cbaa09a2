//! The names of the topics that a link uses besides the copies.

use crate::kafka_mirror_link::{MirrorMaker2, Naming, OffsetSyncs};

/// The start of the name of a link's state topic and group.
pub const STATE_PREFIX: &str = "__ottla-mirror.";
/// The start of the name of a link's topic of origins.
pub const ORIGINS_PREFIX: &str = "__ottla-origins.";
/// MirrorMaker 2's topic of heartbeats.
pub const HEARTBEATS_TOPIC: &str = "heartbeats";
/// The topic of a schema registry.
pub const SCHEMAS_TOPIC: &str = "_schemas";
/// The topic in which Kafka stores the offsets of groups.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// The link's state topic on the target, which is also the id of its workers' group.
pub fn state_topic(link: &str) -> String {
    format!("{STATE_PREFIX}{link}")
}

/// The start of the transactional ids of the link's workers. No link's id has a slash, so none covers another's.
pub fn transactional_id_prefix(link: &str) -> String {
    format!("{STATE_PREFIX}{link}/")
}

/// The topic on the target that says which clusters the link's copies come from.
pub fn origins_topic(link: &str) -> String {
    format!("{ORIGINS_PREFIX}{link}")
}

/// MirrorMaker 2's replication policy, with the defaults filled in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MirrorMaker2Names {
    /// The source's alias.
    pub source_alias: String,
    /// The target's alias.
    pub target_alias: String,
    /// The settings as they were given.
    pub settings: MirrorMaker2,
}

impl MirrorMaker2Names {
    pub(super) fn new(settings: MirrorMaker2) -> Self {
        Self {
            source_alias: settings.source_alias.clone().unwrap_or_else(|| "source".to_owned()),
            target_alias: settings.target_alias.clone().unwrap_or_else(|| "target".to_owned()),
            settings,
        }
    }

    /// The name of a source topic's copy.
    pub fn target_name(&self, topic: &str) -> String {
        match self.settings.naming {
            Naming::Identity if !topic.ends_with(HEARTBEATS_TOPIC) => topic.to_owned(),
            _ => format!("{}{}{topic}", self.source_alias, self.settings.separator),
        }
    }

    /// The topic of checkpoints, on the target.
    pub fn checkpoints_topic(&self) -> String {
        [self.source_alias.as_str(), "checkpoints", "internal"].join(&self.settings.separator)
    }

    /// The topic of offset syncs, if it is on this cluster.
    pub fn offset_syncs_topic(&self, location: OffsetSyncs) -> String {
        let other = match location {
            OffsetSyncs::Source => &self.target_alias,
            OffsetSyncs::Target => &self.source_alias,
        };
        ["mm2-offset-syncs", other, "internal"].join(&self.settings.separator)
    }

    /// Kafka Connect's offset topic on the target and the connector's name, if the link takes over.
    pub fn take_over(&self) -> Option<(String, String)> {
        let given = self.settings.take_over.clone()?;
        Some((
            given.offsets_topic.unwrap_or_else(|| format!("mm2-offsets.{}.internal", self.source_alias)),
            given.connector.unwrap_or_else(|| "MirrorSourceConnector".to_owned()),
        ))
    }

    /// All of MirrorMaker 2's topics that the link uses on the target.
    pub fn target_topics(&self) -> Vec<String> {
        let mut topics = vec![self.checkpoints_topic()];
        if self.settings.offset_syncs == OffsetSyncs::Target {
            topics.push(self.offset_syncs_topic(OffsetSyncs::Target));
        }
        if self.settings.heartbeats {
            topics.extend([HEARTBEATS_TOPIC.to_owned(), self.target_name(HEARTBEATS_TOPIC)]);
        }
        topics.extend(self.take_over().map(|(topic, _)| topic));
        topics
    }
}
