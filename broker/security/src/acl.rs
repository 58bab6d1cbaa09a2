//! Access control lists with the semantics of Kafka's `StandardAuthorizer`.

mod authorizer;
mod binding;
mod codes;
mod host;
mod patterns;
#[cfg(test)]
mod tests;

pub use authorizer::{Authorizer, AuthorizerConfig, Decision, Enforcement};
pub use binding::{Acl, AclFilter, CLUSTER_NAME, InvalidAcl, WILDCARD, WILDCARD_PRINCIPAL};
pub use codes::{Operation, PatternType, Permission, ResourceType, UnknownName};
pub use host::Host;
