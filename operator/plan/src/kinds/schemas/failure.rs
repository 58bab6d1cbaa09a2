//! Why a subject does not match its resource, and what the status says about it.

use super::{ManagedSchema, TOPIC, referenced_subject};
use crate::objects::outage::Outage;
use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::{Health, Reason};

/// Why a subject could not be updated or deleted. The texts of refusals are the registry's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaError {
    /// The cluster has no registry.
    NoRegistry,
    /// The registry did not respond.
    Unreachable(String),
    /// The registry does not accept the node certificate.
    Unauthorized,
    /// A request failed, and may succeed later.
    Transient(String),
    /// The mirror link with this id copies the registry's topic to the cluster.
    Standby(String),
    /// The subject's mode, or a mirror link, prevents writes.
    ReadOnly(String),
    /// The subject is an alias of this one.
    Alias(String),
    /// The entry of `spec.references` with this index names nothing that exists.
    MissingReference(usize),
    /// The entry with this index has no version and leads back to the subject, so each version would cause another.
    Cycle(usize),
    /// The text is not a schema.
    Invalid(String),
    /// The text breaks the subject's compatibility level.
    Incompatible(String),
    /// Other schemas refer to the subject.
    Referenced,
    /// Any other refusal.
    Refused(String),
}

impl SchemaError {
    /// On the standby of `link`, a reference is missing because the link has not copied it yet.
    pub fn on_standby(self, link: Option<&str>) -> Self {
        match (self, link) {
            (Self::MissingReference(_), Some(link)) => Self::Standby(link.to_owned()),
            (failure, _) => failure,
        }
    }

    /// Whether the requests for all other subjects would fail too.
    pub fn affects_all(&self) -> bool {
        matches!(self, Self::Unreachable(_) | Self::Unauthorized)
    }
}

impl ManagedSchema {
    /// The verdict on a failure.
    pub fn failed(&self, failure: &SchemaError) -> Verdict {
        let kind = self.cluster_kind();
        let cluster = &self.spec.cluster;
        let subject = self.subject();
        let waits = Health::Reconciling;
        let stalls = Health::Stalled;
        let (health, reason, message) = match failure {
            SchemaError::NoRegistry if self.status.external_cluster.is_some() => (
                stalls,
                Reason::NoRegistry,
                format!("{kind} '{cluster}' names no registry: set its spec.schemaRegistry"),
            ),
            SchemaError::Unauthorized if self.status.external_cluster.is_some() => (
                stalls,
                Reason::LoginFailed,
                format!("the registry refused the login: correct spec.schemaRegistry of {kind} '{cluster}'"),
            ),
            SchemaError::Unreachable(error) if self.status.external_cluster.is_some() => (
                waits,
                Reason::RegistryUnavailable,
                format!(
                    "waiting for the registry; check url and ca in spec.schemaRegistry of {kind} '{cluster}': {error}"
                ),
            ),
            SchemaError::NoRegistry => (
                waits,
                Reason::NoRegistry,
                format!("{kind} '{cluster}' runs no schema registry: set its spec.schemaRegistry.enabled"),
            ),
            SchemaError::Unreachable(error) | SchemaError::Transient(error) => (
                waits,
                Reason::RegistryUnavailable,
                format!("waiting for the schema registry of {kind} '{cluster}': {error}"),
            ),
            SchemaError::Unauthorized => (
                waits,
                Reason::RegistryUnavailable,
                format!(
                    "the schema registry of {kind} '{cluster}' does not accept the node certificate: if its pods \
                     or the brokers still run Ottla 0.2.0, upgrade and restart the cluster"
                ),
            ),
            SchemaError::Standby(link) => (
                waits,
                Reason::RegistryReadOnly,
                format!(
                    "{kind} '{cluster}' is a standby: waiting until mirror link '{link}' copies this schema from \
                     the active cluster, is promoted or fails over"
                ),
            ),
            SchemaError::ReadOnly(error) => (
                waits,
                Reason::RegistryReadOnly,
                format!("waiting until the subject '{subject}' takes writes: {error}"),
            ),
            SchemaError::Alias(other) => (
                stalls,
                Reason::RegistryRefuses,
                format!(
                    "spec.subject: '{subject}' is an alias of '{other}': declare that subject instead, or remove the \
                     alias from the registry's config"
                ),
            ),
            SchemaError::MissingReference(index) => {
                let used = &self.spec.references[*index];
                let version =
                    used.version.map(|version| format!("version {version} of ")).unwrap_or_default();
                let message = format!(
                    "spec.references[{index}]: the registry has no {version}subject '{}' yet: declare it with a \
                     KafkaSchema whose references do not lead back to this one, or correct the reference",
                    referenced_subject(subject, &used.subject)
                );
                (waits, Reason::ReferenceNotFound, message)
            }
            SchemaError::Cycle(index) => (
                stalls,
                Reason::InvalidSchema,
                format!(
                    "spec.references[{index}]: the reference leads back to the subject '{subject}', so it cannot \
                     follow the latest version: give it a version, or remove it"
                ),
            ),
            SchemaError::Invalid(error) => (
                stalls,
                Reason::InvalidSchema,
                format!(
                    "spec.schema: the text is not a valid {} schema; correct it, spec.type or spec.references: {error}",
                    self.spec.kind.name()
                ),
            ),
            SchemaError::Incompatible(error) => (
                stalls,
                Reason::IncompatibleSchema,
                format!(
                    "spec.schema: nothing was registered; change the text or spec.compatibility: {error}"
                ),
            ),
            SchemaError::Referenced => (
                stalls,
                Reason::SubjectReferenced,
                format!(
                    "the subject '{subject}' cannot be deleted while other schemas refer to it: delete those, or set \
                     spec.deletionPolicy to Retain"
                ),
            ),
            SchemaError::Refused(error) => (
                stalls,
                Reason::RegistryRefuses,
                format!("the schema registry refused a request for the subject '{subject}': {error}"),
            ),
        };
        Verdict { health, reason, message }
    }

    /// The warning with which a deleted resource is released although `failure` has kept its subject. A deletion that
    /// waited instead would take effect at a failover, or whenever the registry is enabled again.
    pub fn abandoned_deletion(&self, failure: &SchemaError) -> Option<ResourceEvent> {
        let cause = match failure {
            SchemaError::NoRegistry => "the cluster runs no schema registry",
            SchemaError::Standby(_) => "the cluster is a standby",
            SchemaError::ReadOnly(_) => "it is read-only",
            SchemaError::Alias(_) => "it is an alias of another subject",
            _ => return None,
        };
        let note = format!("the subject '{}' was not deleted, because {cause}", self.subject());
        Some(ResourceEvent { is_warning: true, reason: Reason::SubjectKept, note })
    }

    /// The verdict that replaces a stored `Ready` while the registry cannot read its topic.
    pub fn during_outage(&self, outage: &Outage, verdict: Option<&Verdict>) -> Option<Verdict> {
        (verdict.is_none() && self.is_ready() && outage.affects(TOPIC)).then(|| {
            let error = format!("its topic {TOPIC} is unavailable; see the cluster's condition Available");
            self.failed(&SchemaError::Transient(error))
        })
    }
}
