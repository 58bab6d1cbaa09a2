//! The stages of the group "Platforms, GitOps and monitoring".

pub(super) mod alerts;
pub(super) mod beside_strimzi;
pub(super) mod cert_manager;
pub(super) mod flux;
pub(super) mod gitops;
pub(super) mod gitops_lint;
pub(super) mod health_checks;
pub(super) mod listeners;
pub(super) mod monitoring;
pub(super) mod newest_kubernetes;
#[expect(clippy::module_inception, reason = "a stage's file is named as the stage is typed")]
pub(super) mod platforms;
pub(super) mod pods;
pub(super) mod pull_requests;
pub(super) mod reverts;
pub(super) mod shared_rules;
