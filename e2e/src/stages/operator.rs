//! The stages of the group "The operator".

pub(super) mod console_kubernetes;
pub(super) mod crds;
pub(super) mod diagnostics_kubernetes;
pub(super) mod external_clusters;
pub(super) mod group_configs;
pub(super) mod kubernetes;
#[expect(clippy::module_inception, reason = "a stage's file is named as the stage is typed")]
pub(super) mod operator;
pub(super) mod operator_kills;
pub(super) mod reconciler;
pub(super) mod registry_kubernetes;
pub(super) mod rolling_restart;
pub(super) mod topics;
pub(super) mod upgrades;
pub(super) mod users;
pub(super) mod zones_kubernetes;
