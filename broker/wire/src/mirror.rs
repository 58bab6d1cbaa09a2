//! Names and limits of the mirror mark, which Ottla's own APIs (DescribeMirrorTopics, AlterMirrorTopics and
//! MirrorAppend) read and change.

/// The topic config that stores the id of the only link that may write to the topic.
pub const MIRROR_LINK_CONFIG: &str = "ottla.mirror.link";
/// The topic config that stores the link's own state for the topic. Brokers do not interpret it.
pub const MIRROR_INFO_CONFIG: &str = "ottla.mirror.info";
/// The topic config that stores where a link has truncated the partitions. Only the controller sets it.
pub const MIRROR_CUTS_CONFIG: &str = "ottla.mirror.cuts";
/// The maximum length of [`MIRROR_LINK_CONFIG`].
pub const MIRROR_LINK_BYTES_MAX: usize = 400;
/// The maximum length of [`MIRROR_INFO_CONFIG`].
pub const MIRROR_INFO_BYTES_MAX: usize = 8 * 1024;

/// Whether a topic config is part of the mirror mark.
pub fn is_mirror_config(name: &str) -> bool {
    [MIRROR_LINK_CONFIG, MIRROR_INFO_CONFIG, MIRROR_CUTS_CONFIG].contains(&name)
}
