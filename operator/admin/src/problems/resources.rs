//! The problems that the statuses of resources report, from a cluster's [summary](crate::summary).

use serde_json::Value;

use super::{Area, Problem, Severity};
use crate::connect::Storage;
use crate::objects::{Objects, items, names_cluster, text};
use crate::summary::summarize;
use crate::unread::Unread;

/// Each kind's field in a summary, its name and its area.
const KINDS: [(&str, &str, Area); 7] = [
    ("links", "KafkaMirrorLink", Area::Links),
    ("connects", "KafkaConnect", Area::Connect),
    ("connectors", "KafkaConnector", Area::Connectors),
    ("groups", "KafkaGroup", Area::Groups),
    ("topics", "KafkaTopic", Area::Topics),
    ("users", "KafkaUser", Area::Users),
    ("schemas", "KafkaSchema", Area::Schemas),
];

/// What the resources say, for a reader who also asks the brokers.
#[derive(Default)]
pub struct Declared {
    problems: Vec<Problem>,
    /// The storage of the `KafkaConnect`s.
    pub connects: Vec<Storage>,
}

impl Declared {
    /// From the objects that may belong to a cluster.
    pub fn from_objects(cluster: &Value, objects: &Objects) -> Self {
        let summary = summarize(cluster, objects);
        let mut problems = for_members(&summary);
        // A cluster of `ottla up` has no generation, and no operator reports its health.
        if !cluster["metadata"]["generation"].is_null() {
            problems.extend(for_cluster(&summary));
        }

        let own = objects
            .connects
            .iter()
            .flatten()
            .filter(|connect| names_cluster(connect, &connect["spec"], cluster));
        Self { problems, connects: own.filter_map(Storage::from_resource).collect() }
    }

    /// For resources that could not be read.
    pub fn unread(cause: &Unread) -> Self {
        Self { problems: vec![Problem::unread(Area::Cluster, "the resources", cause)], connects: Vec::new() }
    }

    /// One sorted list with what the brokers report. Of two entries for one failure, the resource's says more.
    pub fn merge(self, mut reported: Vec<Problem>) -> Vec<Problem> {
        let is_known = |found: &Problem| {
            found.name.is_some()
                && self.problems.iter().any(|known| known.reason == found.reason && known.name == found.name)
        };
        reported.retain(|found| !is_known(found));
        super::sorted([reported, self.problems].concat())
    }
}

/// The health of the cluster's own resource, and its conditions that need attention.
pub(crate) fn for_cluster(summary: &Value) -> Vec<Problem> {
    let overall = text(&summary["message"]);
    let severity = match text(&summary["health"]) {
        "Ready" | "Stopped" => None,
        "Unavailable" => Some(Severity::Critical),
        "Unknown" => Some(Severity::Unknown),
        "Reconciling" | "Deleting" => Some(Severity::Warning),
        _ => Some(Severity::Error),
    };

    let mut problems = Vec::new();
    if let Some(severity) = severity {
        problems.push(Problem::new(severity, Area::Cluster, text(&summary["reason"]), overall.to_owned()));
    }

    for condition in items(&summary["conditions"]) {
        let reason = text(&condition["reason"]);
        let detail = text(&condition["message"]);
        let mut message = format!("{}={} ({reason})", text(&condition["type"]), text(&condition["status"]));
        if !overall.contains(detail) {
            message += &format!(": {detail}");
        }
        problems.push(Problem::new(Severity::Warning, Area::Cluster, reason, message));
    }
    problems
}

/// The cluster's other resources that are not ready, and the kinds that could not be listed.
pub(crate) fn for_members(summary: &Value) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (field, kind, area) in KINDS {
        for resource in items(&summary[field]["notReady"]) {
            let mut name = text(&resource["name"]).to_owned();
            if resource["namespace"] != summary["namespace"] {
                name = format!("{}/{name}", text(&resource["namespace"]));
            }

            let reason = text(&resource["reason"]);
            let severity = if reason == "NotObserved" { Severity::Unknown } else { Severity::Error };
            let message = format!("{kind} {name} ({reason}): {}", text(&resource["message"]));
            problems.push(Problem::new(severity, area, reason, message).named(&name));
        }
    }

    for line in items(&summary["notShown"]) {
        problems.push(Problem::new(Severity::NotChecked, Area::Cluster, "NotListed", text(line).to_owned()));
    }
    problems
}
