//! The levels of Kafka's features (KIP-584): the step of an upgrade that cannot always be taken back, and so one of its own.
//!
//! No level changes that the resource does not name. One goes up after the last restart, when every node can do it; one goes
//! down before the first, since an older image may need that.

use std::fmt;

use api::ClusterState;

use super::{Concern, Facts, Plan, Problem, Restart, pods};
use crate::Reason;

/// A feature that gets another level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FeatureChange {
    /// Its name.
    pub name: String,
    /// The level that it has.
    pub from: i16,
    /// The one that it shall have.
    pub to: i16,
}

impl fmt::Display for FeatureChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "feature {} goes from level {} to {}", self.name, self.from, self.to)
    }
}

/// The levels that are not as the resource says, by what was last heard of them.
pub(super) fn changes(facts: &Facts) -> Vec<FeatureChange> {
    let known = facts.features.as_ref().unwrap_or(&facts.status.features);
    let wanted = facts.cluster.spec.features.iter().map(|(name, level)| FeatureChange {
        name: name.clone(),
        from: known.get(name).map_or(0, |feature| feature.level),
        to: (*level).into(),
    });
    let runs = facts.cluster.spec.state == ClusterState::Running && !known.is_empty();
    wanted.filter(|change| runs && change.from != change.to).collect()
}

/// Whether another image has to wait for a level to go down: it may not start with the one that there is.
pub(super) fn hold_image(facts: &Facts, plan: &Plan) -> bool {
    plan.restarts.iter().any(Restart::has_new_image)
        && changes(facts).iter().any(|change| change.to < change.from)
}

/// Adds the changes that can be made now to a plan that has its restarts. The status tells of them first.
pub(super) fn plan(facts: &Facts, plan: &mut Plan) {
    let is_settled = plan.restarts.is_empty() && facts.leaving.is_empty() && pods::are_all_ready(facts);
    let mut due = changes(facts);
    due.retain(|change| is_settled || change.to < change.from);
    if due.is_empty() || !plan.may_scale {
        return;
    }
    let words: Vec<String> = due.iter().map(ToString::to_string).collect();
    let told = facts.status.plan.as_ref().map_or(&[][..], |plan| &plan.without_restart);
    if facts.features.is_none() {
        let message = format!("{} once a broker answers", words.join(", "));
        plan.problems.push(Problem::passing(Reason::BrokerUnreachable, message).of(Concern::Features));
    } else if words.iter().all(|change| told.contains(change)) {
        plan.features = due;
    } else {
        plan.problems.push(Problem::passing(Reason::FeaturesChange, words.join(", ")).of(Concern::Features));
    }
}
