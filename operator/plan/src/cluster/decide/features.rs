//! Kafka's feature levels (KIP-584). Raising one is not always reversible, so it is a separate step of an upgrade.
//!
//! Only the features in the spec change. A level is raised after the last restart, when every node supports it, and
//! lowered before the first, because an older image may require that.

use std::fmt;

use api::ClusterState;

use crate::Reason;
use crate::cluster::live::pods;
use crate::cluster::{Concern, Facts, Problem};

const GROUP_VERSION: &str = "group.version";

/// A change of a feature level. Its displayed text is compared with the one in the stored status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FeatureChange {
    /// Its name.
    pub name: String,
    /// The current level.
    pub from: i16,
    /// The desired level.
    pub to: i16,
}

impl fmt::Display for FeatureChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "feature {} goes from level {} to {}", self.name, self.from, self.to)
    }
}

/// The features whose last known levels differ from the spec.
pub(in crate::cluster) fn changes(facts: &Facts) -> Vec<FeatureChange> {
    let known = facts.features.as_ref().unwrap_or(&facts.status.features);
    let wanted = facts.cluster.spec.features.iter().map(|(name, level)| FeatureChange {
        name: name.clone(),
        from: known.get(name).map_or(0, |feature| feature.level),
        to: (*level).into(),
    });
    let runs = facts.cluster.spec.state == ClusterState::Running && !known.is_empty();
    wanted.filter(|change| runs && change.from != change.to).collect()
}

/// Whether a new image must wait for a feature downgrade, because it may not start at the current level, or for groups
/// that it may not be able to read.
pub(in crate::cluster) fn holds_image(facts: &Facts) -> bool {
    changes(facts).iter().any(|change| change.to < change.from) || stranded_groups(facts).is_some()
}

/// Whether the image changes while the consumer protocol is to be off, as in a rollback to an image without it.
/// [`Facts::consumer_groups`] is needed only then.
pub fn may_strand_groups(facts: &Facts) -> bool {
    facts.cluster.spec.features.get(GROUP_VERSION) == Some(&0)
        && facts.status.image.as_ref().is_some_and(|image| *image != facts.image())
}

/// Names the groups that such an image could neither serve nor delete.
pub(in crate::cluster) fn stranded_groups(facts: &Facts) -> Option<Problem> {
    const NAMED_MAX: usize = 10;
    let stalled = |message: String| Problem::stalled(Reason::FeatureRefused, message).of(Concern::Features);
    let groups = match may_strand_groups(facts).then_some(&facts.consumer_groups)? {
        Ok(groups) => Some(groups).filter(|groups| !groups.is_empty())?,
        Err(error) => {
            return Some(stalled(format!(
                "image {} waits, because it may lack the consumer protocol, and the groups that use it cannot be \
                 listed: {error}; to continue without this check, remove {GROUP_VERSION} from spec.features",
                facts.image()
            )));
        }
    };
    let named: Vec<String> =
        groups.iter().take(NAMED_MAX).map(|id| format!("'{}'", &id[..id.floor_char_boundary(100)])).collect();
    let more =
        groups.len().checked_sub(NAMED_MAX).filter(|more| *more > 0).map(|more| format!(" and {more} more"));
    let message = format!(
        "image {} waits, because it may lack the consumer protocol, which these groups have last used: {}{}; start a \
         consumer of each with group.protocol=classic, which keeps its offsets, or delete them",
        facts.image(),
        named.join(", "),
        more.unwrap_or_default()
    );
    Some(stalled(message))
}

/// The changes that are due, or what they wait for. They are announced in the status first.
pub(in crate::cluster) fn due(facts: &Facts, has_restarts: bool) -> Result<Vec<FeatureChange>, Problem> {
    let is_settled = !has_restarts && facts.leaving.is_empty() && pods::are_all_ready(facts);
    let mut due = changes(facts);
    due.retain(|change| is_settled || change.to < change.from);
    let descriptions: Vec<String> = due.iter().map(ToString::to_string).collect();
    let announced = facts.status.plan.as_ref().map_or(&[][..], |plan| &plan.without_restart);
    if facts.features.is_none() && !due.is_empty() {
        let message = format!("no broker is reachable; pending: {}", descriptions.join(", "));
        Err(Problem::transient(Reason::BrokerUnreachable, message).of(Concern::Features))
    } else if descriptions.iter().all(|change| announced.contains(change)) {
        Ok(due)
    } else {
        Err(Problem::transient(Reason::FeaturesChange, descriptions.join(", ")).of(Concern::Features))
    }
}
