//! Which topics a new cluster restores.

use std::collections::BTreeSet;

use remote::PointTopic;

use crate::{Problem, Timeline, reasons};

/// A user's choice of topics.
pub struct ClusterSelection<'a> {
    /// Empty for all.
    pub topics: &'a BTreeSet<String>,
    /// These are left out.
    pub excluded: &'a BTreeSet<String>,
    /// Whether the restore ends exactly at its point.
    pub is_exact: bool,
}

impl ClusterSelection<'_> {
    /// Checks that the timeline has what is asked for.
    pub fn check(&self, timeline: &Timeline) -> Result<(), Problem> {
        if self.is_exact {
            timeline.require_immutable(
                "a restore cannot end exactly there; choose a newer point, or remove spec.restore.exact (ottla.restore.exact)",
            )?;
        }
        if let Some(name) = self.topics.intersection(self.excluded).next() {
            let detail = format!("topic {name:?} is both selected and excluded; remove it from one list");
            return Err(Problem::new(reasons::NOT_FOUND, detail));
        }

        let Some(name) = timeline.lacking_names(self.topics).into_iter().next() else { return Ok(()) };
        let detail = format!(
            "recovery point {} has no topic {name:?}; correct the name, or choose a point before it was deleted or excluded",
            timeline.base.point.name
        );
        Err(Problem::new(reasons::NOT_FOUND, detail))
    }

    /// Whether a topic is to be restored.
    pub fn selects(&self, topic: &str) -> bool {
        (self.topics.is_empty() || self.topics.contains(topic)) && !self.excluded.contains(topic)
    }
}

impl Timeline {
    /// The topics that a cluster can have, by name. Of one that was recreated after the base point, that is the original.
    pub fn cluster_topics(&self) -> Vec<PointTopic> {
        let mut topics = self.topics();
        topics.dedup_by(|later, earlier| later.name == earlier.name);
        topics
    }

    /// Those of the names that no topic has.
    pub fn lacking_names<'a>(&self, names: &'a BTreeSet<String>) -> Vec<&'a String> {
        let known = BTreeSet::from_iter(
            self.points().flat_map(|saved| saved.topics.values()).map(|topic| &topic.name),
        );
        names.iter().filter(|name| !known.contains(name)).collect()
    }
}
