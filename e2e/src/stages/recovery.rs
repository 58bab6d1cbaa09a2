//! The stages of the group "Mirror links, tiered storage and backup".

pub(super) mod all_features;
pub(super) mod backup;
pub(super) mod backup_kubernetes;
pub(super) mod mirror;
pub(super) mod mirror_drill;
pub(super) mod mirror_kubernetes;
pub(super) mod mirror_peers;
pub(super) mod own_logs;
pub(super) mod restores;
pub(super) mod tiered;
pub(super) mod tiered_kubernetes;
