//! What keeps a cluster from matching its spec, by concern.

use super::{Facts, names};
use crate::{Kind, ObjectId, Reason};

/// A part of a cluster that is reconciled independently, so that a stalled one blocks no other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Concern {
    /// The resource as a whole: whether it is valid, and whether changes are allowed now.
    Spec,
    /// The Kafka cluster ID.
    Identity,
    /// The certificates of its nodes and listeners.
    Certificates,
    /// Services, ServiceAccounts, policies and pod templates.
    Objects,
    /// Its volumes.
    Storage,
    /// The configuration of its brokers.
    Configuration,
    /// Pod restarts.
    Restarts,
    /// Scaling, with its partition reassignments and voter changes.
    Scale,
    /// The levels of Kafka's features.
    Features,
}

impl Concern {
    /// All of them.
    pub const ALL: [Concern; 9] = [
        Concern::Spec,
        Concern::Identity,
        Concern::Certificates,
        Concern::Objects,
        Concern::Storage,
        Concern::Configuration,
        Concern::Restarts,
        Concern::Scale,
        Concern::Features,
    ];

    /// The type of its condition, which is true when the concern has no problem.
    pub fn condition(self) -> &'static str {
        match self {
            Concern::Spec => "SpecReady",
            Concern::Identity => "IdentityReady",
            Concern::Certificates => "CertificatesReady",
            Concern::Objects => "ObjectsReady",
            Concern::Storage => "StorageReady",
            Concern::Configuration => "ConfigurationReady",
            Concern::Restarts => "RestartsReady",
            Concern::Scale => "ScaleReady",
            Concern::Features => "FeaturesReady",
        }
    }

    /// The concern that a failed write of this object belongs to.
    pub fn for_object(facts: &Facts, id: &ObjectId) -> Concern {
        match id.kind {
            Kind::PersistentVolumeClaim => Concern::Storage,
            Kind::Secret if id.name == names::Names(&facts.cluster).identity() => Concern::Identity,
            Kind::Secret | Kind::Certificate => Concern::Certificates,
            _ => Concern::Objects,
        }
    }
}

/// Something that keeps the cluster from matching its spec.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The affected concern.
    pub concern: Concern,
    /// Whether a person must act.
    pub is_stalled: bool,
    /// The reason of the conditions.
    pub reason: Reason,
    /// The status message, including what to do next.
    pub message: String,
}

impl Problem {
    /// A problem that needs human intervention.
    pub fn stalled(reason: Reason, message: impl Into<String>) -> Self {
        Self { concern: Concern::Spec, is_stalled: true, reason, message: message.into() }
    }

    /// A transient problem.
    pub fn transient(reason: Reason, message: impl Into<String>) -> Self {
        Self { is_stalled: false, ..Self::stalled(reason, message) }
    }

    /// Assigns the problem to `concern`.
    pub fn concerning(self, concern: Concern) -> Self {
        Self { concern, ..self }
    }
}

/// How many PVCs a status message names.
const NAME_COUNT_MAX: usize = 20;

/// The names of PVCs for a message.
pub(in crate::cluster) fn listed_pvcs(ids: &[&ObjectId]) -> String {
    let names: Vec<&str> = ids.iter().take(NAME_COUNT_MAX).map(|id| id.name.as_str()).collect();
    let kind = if ids.len() == 1 { "PersistentVolumeClaim" } else { "PersistentVolumeClaims" };
    match ids.len() - names.len() {
        0 => format!("{kind} {}", names.join(", ")),
        more => format!("{kind} {} and {more} more", names.join(", ")),
    }
}
