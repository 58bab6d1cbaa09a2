//! The plan for a `KafkaSchema`: which resource owns a subject, what to write to the registry, and the status.
//!
//! A resource only adds versions, and the registry recognizes a text that it has, so every step can be repeated. Only a
//! resource with `deletionPolicy: Delete` gets the [`FINALIZER`], and only once the subject has its text: if the
//! operator is killed in between, the subject is kept.

mod external;
mod failure;
mod lost_id;
mod order;
mod ownership;
mod recorded_owner;
#[cfg(test)]
mod tests;
mod update;

use api::{Condition, KafkaSchemaSpec, KafkaSchemaStatus};

use crate::objects::verdict::Verdict;
use crate::rules::managed::{Managed, ManagedSpec, ManagedStatus};
pub use failure::SchemaError;
pub use lost_id::CheckedVersion;
pub use order::references_first;
pub use update::{LevelChange, LiveSubject, Registered, makes_standby};

/// The finalizer of a resource whose subject is deleted with it.
pub const FINALIZER: &str = "ottla.dev/schema";

/// The topic in which a registry keeps its schemas.
pub const TOPIC: &str = api::mirror_worker::SCHEMAS_TOPIC;

/// A `KafkaSchema` resource.
pub type ManagedSchema = Managed<KafkaSchemaSpec, KafkaSchemaStatus>;

impl ManagedSpec for KafkaSchemaSpec {
    fn cluster(&self) -> &str {
        &self.cluster
    }

    fn cluster_namespace(&self) -> Option<&str> {
        self.cluster_namespace.as_deref()
    }
}

impl ManagedStatus for KafkaSchemaStatus {
    fn observed_generation(&self) -> i64 {
        self.observed_generation
    }

    fn conditions(&self) -> &[Condition] {
        &self.conditions
    }

    fn external_cluster(&self) -> Option<&api::ExternalBinding> {
        self.external_cluster.as_deref()
    }
}

/// The full name of a subject that a schema of `referrer` refers to. Without a context, it is in that of `referrer`.
pub fn referenced_subject(referrer: &str, subject: &str) -> String {
    match referrer.strip_prefix(":.").and_then(|rest| rest.split_once(':')) {
        Some((context, _)) if !subject.starts_with(":.") => format!(":.{context}:{subject}"),
        _ => subject.strip_prefix(":.:").unwrap_or(subject).to_owned(),
    }
}

impl ManagedSchema {
    /// The subject in the registry.
    pub fn subject(&self) -> &str {
        self.spec.subject.as_ref().unwrap_or(&self.name)
    }

    /// The full names of the subjects of `spec.references`.
    pub fn referenced_subjects(&self) -> Vec<String> {
        self.spec.references.iter().map(|used| referenced_subject(self.subject(), &used.subject)).collect()
    }

    /// The status to store before the registry is changed, so that no level is left behind without an owner.
    pub fn status_before_update(&self) -> KafkaSchemaStatus {
        KafkaSchemaStatus {
            subject: Some(self.subject().to_owned()),
            owns_compatibility: self.owns_level() || self.spec.compatibility.is_some(),
            ..self.status.clone()
        }
    }

    /// Whether it has set the level of its subject, and not of one that it named before a correction.
    fn owns_level(&self) -> bool {
        self.status.owns_compatibility && self.status.subject.as_deref() == Some(self.subject())
    }

    /// The status that reports `verdict`. `registered` is set if the subject matches the spec. `now` is in RFC 3339.
    pub fn status(&self, verdict: &Verdict, registered: Option<&Registered>, now: &str) -> KafkaSchemaStatus {
        let before = &self.status;
        KafkaSchemaStatus {
            observed_generation: self.generation,
            conditions: verdict.conditions(&before.conditions, self.generation, now),
            subject: Some(self.subject().to_owned()),
            id: registered.map(|it| it.id).or(before.id),
            version: registered.map(|it| it.version).or(before.version),
            latest_version: registered.map(|it| it.latest_version).or(before.latest_version),
            owns_compatibility: registered.map_or(self.owns_level(), |_| self.spec.compatibility.is_some()),
            checksum: before.checksum.clone(),
            lost_id: before.lost_id,
            external_cluster: before.external_cluster.clone(),
        }
    }
}
