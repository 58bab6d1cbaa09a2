//! Mirror marks, which are stored as topic configs.

use imbl::OrdMap;
use wire::{MIRROR_INFO_CONFIG, MIRROR_LINK_CONFIG};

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
    fn of(configs: &'a OrdMap<String, String>) -> Self {
        let value = |name| configs.get(name).map_or("", String::as_str);
        Self { link: value(MIRROR_LINK_CONFIG), info: value(MIRROR_INFO_CONFIG) }
    }
}

impl MetadataImage {
    /// A topic's mirror mark; empty if it has none.
    pub fn mirror_mark(&self, topic: &str) -> MirrorMark<'_> {
        self.configs.get(&ConfigResource::topic(topic)).map(MirrorMark::of).unwrap_or_default()
    }
}
