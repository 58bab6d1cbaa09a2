//! The one list of a cluster's problems, for `ottla status` and the console's overview.
//!
//! Each source adds what it knows: the brokers about themselves, the brokers about the services that keep their state in
//! Kafka, and the statuses of resources. What could not be read is an entry too, so an empty list means that every check
//! ran and passed.

pub mod brokers;
pub mod own;
pub mod resources;
pub mod services;
#[cfg(test)]
mod tests;

use serde::Serialize;

use crate::unread::Unread;

/// One problem.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// How much it matters.
    pub severity: Severity,
    /// The part of the cluster that has it.
    pub area: Area,
    /// The cause in CamelCase, for programs.
    pub reason: String,
    /// The link, connector, group or resource, if it concerns one.
    pub name: Option<String>,
    /// What is wrong, and with what. It may quote text that users wrote.
    pub message: String,
}

/// How much a problem matters, the most first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Severity {
    /// Clients cannot read or write.
    Critical,
    /// Something has failed or has lost its redundancy.
    Error,
    /// A check got no response.
    Unknown,
    /// Nothing has failed yet, or the state may be intended.
    Warning,
    /// A check is not possible for this user or on this cluster.
    NotChecked,
}

/// A part of a cluster, in the order in which problems of one severity are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Area {
    /// The restore of the cluster or of a topic.
    Restore,
    /// Leaders and ISRs.
    Partitions,
    /// The brokers' processes.
    Brokers,
    /// The metadata quorum.
    Quorum,
    /// Log directories.
    Disks,
    /// Recovery points.
    Backup,
    /// The bucket of tiered storage and the backup.
    Bucket,
    /// The cluster's own resource.
    Cluster,
    /// Mirror links.
    Links,
    /// The workers of Kafka Connect.
    Connect,
    /// Connectors and their tasks.
    Connectors,
    /// Groups and their dead-letter queues.
    Groups,
    /// `KafkaTopic`s.
    Topics,
    /// `KafkaUser`s.
    Users,
    /// `KafkaSchema`s.
    Schemas,
}

impl Problem {
    fn new(severity: Severity, area: Area, reason: &str, message: String) -> Self {
        Self { severity, area, reason: reason.to_owned(), name: None, message }
    }

    /// The entry for a check that could not read `subject`. Its reason is the area followed by `Unknown`.
    pub fn unread(area: Area, subject: &str, cause: &Unread) -> Self {
        let severity = match cause {
            Unread::Denied(_) | Unread::Unsupported(_) => Severity::NotChecked,
            Unread::Failed(_) => Severity::Unknown,
        };
        Self::new(severity, area, &format!("{area:?}Unknown"), format!("cannot check {subject}: {cause}"))
    }

    fn named(self, name: &str) -> Self {
        Self { name: Some(name.to_owned()), ..self }
    }

    /// Whether a cluster with this problem cannot be called healthy.
    pub fn affects_health(&self) -> bool {
        self.severity <= Severity::Unknown
    }
}

/// Puts the worst problems first, and drops repetitions.
pub fn sorted(mut problems: Vec<Problem>) -> Vec<Problem> {
    problems.sort_by_key(|problem| (problem.severity, problem.area));
    problems.dedup();
    problems
}
