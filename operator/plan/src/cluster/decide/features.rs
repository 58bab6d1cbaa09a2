//! Kafka's feature levels (KIP-584). Raising one is not always reversible, so it is a separate step of an upgrade.
//!
//! Only the features in the spec change. A level is raised after the last restart, when every node supports it, and
//! lowered before the first, because an older image may require that.

use std::fmt;

use api::{ClusterState, RemoteStorage};

use crate::Reason;
use crate::cluster::live::pods;
use crate::cluster::{Concern, Facts, Problem};

/// A type of group that older images can neither serve nor delete.
struct Protocol {
    /// The group type of ListGroups.
    name: &'static str,
    feature: &'static str,
    remedy: &'static str,
}

const PROTOCOLS: [Protocol; 3] = [
    Protocol {
        name: "consumer",
        feature: "group.version",
        remedy: "start a consumer of each with group.protocol=classic, which keeps its offsets, or delete them",
    },
    Protocol {
        name: "share",
        feature: "share.version",
        remedy: "stop their consumers and delete them, which discards their positions",
    },
    Protocol {
        name: "streams",
        feature: "streams.version",
        remedy: "stop each application and start it with group.protocol=classic, which keeps its offsets, or delete them",
    },
];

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

impl FeatureChange {
    /// Whether the current level does not satisfy the desired one. Level 1 of [`RemoteStorage::FEATURE`] means "at least 1":
    /// new clusters begin at a higher level, which can be lowered only to 0.
    pub fn is_needed(&self) -> bool {
        if self.name == RemoteStorage::FEATURE && self.to == 1 {
            return self.from < self.to;
        }
        self.from != self.to
    }
}

impl fmt::Display for FeatureChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "feature {} goes from level {} to {}", self.name, self.from, self.to)
    }
}

/// The features whose last known levels differ from the spec.
pub(in crate::cluster) fn changes(facts: &Facts) -> Vec<FeatureChange> {
    let known = facts.features.as_ref().unwrap_or(&facts.status.features);
    let desired = facts.cluster.spec.features.iter().map(|(name, level)| FeatureChange {
        name: name.clone(),
        from: known.get(name).map_or(0, |feature| feature.level),
        to: (*level).into(),
    });
    let runs = facts.cluster.spec.state == ClusterState::Running && !known.is_empty();
    desired.filter(|change| runs && change.is_needed()).collect()
}

/// Whether a new image must wait for a feature downgrade, because it may not start at the current level, or for groups
/// that it may not be able to read.
pub(in crate::cluster) fn holds_image(facts: &Facts) -> bool {
    changes(facts).iter().any(|change| change.to < change.from) || stranded_groups(facts).is_some()
}

/// The protocols that are to be off while the image changes, as in a rollback to an image without them.
fn dropped_protocols(facts: &Facts) -> impl Iterator<Item = &'static Protocol> {
    let has_new_image = facts.status.image.as_ref().is_some_and(|image| *image != facts.image());
    PROTOCOLS.iter().filter(move |protocol| {
        has_new_image && facts.cluster.spec.features.get(protocol.feature) == Some(&0)
    })
}

/// The types of the groups that [`Facts::strandable_groups`] needs; usually none.
pub fn strandable_group_types(facts: &Facts) -> Vec<String> {
    dropped_protocols(facts).map(|protocol| protocol.name.to_owned()).collect()
}

/// Names the groups that such an image could neither serve nor delete, one protocol at a time.
pub(in crate::cluster) fn stranded_groups(facts: &Facts) -> Option<Problem> {
    dropped_protocols(facts).find_map(|protocol| stranded_groups_of(facts, protocol))
}

fn stranded_groups_of(facts: &Facts, Protocol { name, feature, remedy }: &Protocol) -> Option<Problem> {
    const NAMED_MAX: usize = 10;
    let stalled =
        |message: String| Problem::stalled(Reason::FeatureRefused, message).concerning(Concern::Features);
    let groups = match &facts.strandable_groups {
        Ok(groups) => groups.get(*name).filter(|groups| !groups.is_empty())?,
        Err(error) => {
            return Some(stalled(format!(
                "image {} waits, because it may lack the {name} protocol, and the groups that use it cannot be \
                 listed: {error}; to continue without this check, remove {feature} from spec.features",
                facts.image()
            )));
        }
    };

    let named: Vec<String> =
        groups.iter().take(NAMED_MAX).map(|id| format!("'{}'", &id[..id.floor_char_boundary(100)])).collect();
    let more =
        groups.len().checked_sub(NAMED_MAX).filter(|more| *more > 0).map(|more| format!(" and {more} more"));
    let message = format!(
        "image {} waits, because it may lack the {name} protocol, which these groups have last used: {}{}; {remedy}",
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
        Err(Problem::transient(Reason::BrokerUnreachable, message).concerning(Concern::Features))
    } else if descriptions.iter().all(|change| announced.contains(change)) {
        Ok(due)
    } else {
        Err(Problem::transient(Reason::FeaturesChange, descriptions.join(", ")).concerning(Concern::Features))
    }
}
