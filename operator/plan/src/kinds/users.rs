//! Plans the changes that make a principal match its `KafkaUser`, for both the operator and `ottla up`.
//!
//! A resource owns a principal while `status.username` names it, and of that principal the parts in `status.managed`.
//! Both are written before anything changes in Kafka (docs/decisions/0016).
//! New passwords and keys are random; everything else follows from the facts.

mod account;
mod adoption;
pub mod claims;
mod cluster;
mod credentials;
pub mod departure;
pub mod existing;
mod external;
pub mod external_claims;
mod grants;
mod limits;
mod plan;
mod recorded_owner;
pub mod refused;
mod resource;
mod restore;
mod saved;
mod seal;
pub(crate) mod secret;

pub use account::{Account, Changes, ITERATIONS};
pub use cluster::{ClusterFacts, UserListener, UserRegistry};
pub use limits::UserCounts;
pub use plan::{Facts, Plan};
pub use resource::{FINALIZER, ManagedUser, RENEW_CREDENTIALS, typed_principal};
pub use saved::SavedCredentials;
pub use seal::SealKey;
pub use secret::{jaas_config, properties};

#[cfg(test)]
mod tests;
