//! Mirror marks, which are stored as topic configs.

use imbl::OrdMap;
use model::{LeaderEpoch, Offset, PartitionIndex};
use wire::{MIRROR_CUTS_CONFIG, MIRROR_INFO_CONFIG, MIRROR_LINK_CONFIG};

use crate::{ConfigResource, MetadataImage};

/// The mirror mark of a topic. An empty string is unset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MirrorMark<'a> {
    /// The only link that may write to the topic.
    pub link: &'a str,
    /// The link's own state for the topic.
    pub info: &'a str,
}

impl<'a> MirrorMark<'a> {
    fn from_configs(configs: &'a OrdMap<String, String>) -> Self {
        let value = |name| configs.get(name).map_or("", String::as_str);
        Self { link: value(MIRROR_LINK_CONFIG), info: value(MIRROR_INFO_CONFIG) }
    }
}

/// Where a link has last truncated a partition: no record from `offset` on has a leader epoch before `epoch`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MirrorTruncation {
    /// The partition.
    pub partition: PartitionIndex,
    /// The leader epoch that began with the truncation.
    pub epoch: LeaderEpoch,
    /// The first offset that was removed.
    pub offset: Offset,
}

impl MirrorTruncation {
    /// The value of [`MIRROR_CUTS_CONFIG`]: `PARTITION:EPOCH:OFFSET`, separated by commas.
    pub fn to_config(truncations: impl IntoIterator<Item = Self>) -> String {
        let entries = truncations.into_iter().map(|truncation| {
            format!("{}:{}:{}", truncation.partition.0, truncation.epoch.0, truncation.offset.0)
        });
        Vec::from_iter(entries).join(",")
    }

    fn parse(entry: &str) -> Option<Self> {
        let (partition, rest) = entry.split_once(':')?;
        let (epoch, offset) = rest.split_once(':')?;
        Some(Self {
            partition: PartitionIndex(partition.parse().ok()?),
            epoch: LeaderEpoch(epoch.parse().ok()?),
            offset: Offset(offset.parse().ok().filter(|offset| *offset >= 0)?),
        })
    }
}

impl MetadataImage {
    /// The truncations of the topic's partitions that a link has ever truncated.
    pub fn mirror_truncations(&self, topic: &str) -> impl Iterator<Item = MirrorTruncation> {
        let value = self
            .configs
            .get(&ConfigResource::topic(topic))
            .and_then(|configs| configs.get(MIRROR_CUTS_CONFIG));
        value.into_iter().flat_map(|value| value.split(',')).filter_map(MirrorTruncation::parse)
    }

    /// A topic's mirror mark; empty if it has none.
    pub fn mirror_mark(&self, topic: &str) -> MirrorMark<'_> {
        self.configs.get(&ConfigResource::topic(topic)).map(MirrorMark::from_configs).unwrap_or_default()
    }
}
