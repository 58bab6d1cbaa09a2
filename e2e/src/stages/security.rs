//! The stages of the group "Security".

pub(super) mod active_directory;
pub(super) mod audit;
pub(super) mod aws_iam;
pub(super) mod kerberos;
pub(super) mod kerberos_kubernetes;
pub(super) mod kerberos_migration;
pub(super) mod keycloak;
pub(super) mod secure;
#[expect(clippy::module_inception, reason = "a stage's file is named as the stage is typed")]
pub(super) mod security;
pub(super) mod service_accounts;
pub(super) mod service_accounts_kubernetes;
pub(super) mod service_accounts_lint;
pub(super) mod topic_policies;
