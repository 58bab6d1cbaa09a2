//! Which image a cluster's pods have (docs/decisions/0012).

use render::Placement;

use super::names::PLACEMENT;
use super::pod_template::BrokerRequest;
use super::{Facts, pods};
use crate::object::{ObjectExt, StatefulSetExt};

impl Facts {
    /// The image that the pods shall have: the one that the resource names, else the one that they have last served with,
    /// so that neither a new operator nor a name that is taken back brings one that was never tried. A cluster that has
    /// not served yet, or that [follows the operator](Self::follows_operator), gets the operator's.
    pub fn image(&self) -> String {
        let served = || self.status.image.clone().or_else(|| serving(self).next()).or_else(|| rested(self));
        let kept = || served().filter(|_| !self.follows_operator());
        self.cluster.spec.image.clone().or_else(kept).unwrap_or_else(|| self.operator_image.clone())
    }

    /// Whether a new operator gives the cluster its image. One with a fenced broker would keep all others waiting.
    pub fn follows_operator(&self) -> bool {
        self.upgrades_clusters
            && self.cluster.spec.image.is_none()
            && self.cluster.spec.fenced_broker.is_none()
    }
}

/// The image that all nodes serve with, or else that they last did. One that was taken back meanwhile does not count.
pub(super) fn last_served(facts: &Facts) -> Option<String> {
    let wanted = facts.image();
    match pods::are_all_ready(facts) && serving(facts).all(|image| image == wanted) {
        true => Some(wanted),
        false => facts.status.image.clone().or_else(|| serving(facts).next()),
    }
}

/// The images of the ready pods that stay.
fn serving(facts: &Facts) -> impl Iterator<Item = String> {
    pods::staying(facts).flatten().filter(|pod| pods::is_ready(pod)).filter_map(asked)
}

/// The image of a StatefulSet of a cluster that has served once.
fn rested(facts: &Facts) -> Option<String> {
    facts.own_stateful_sets().find_map(|set| {
        let template = set.template()?;
        let placement = Placement::from_json(template.annotation(PLACEMENT)?).ok()?;
        asked(template).filter(|_| !placement.formed_nodes.is_empty())
    })
}

/// The image that a pod was asked to have: admission may have made another of it.
pub(super) fn asked(pod: &impl ObjectExt) -> Option<String> {
    BrokerRequest::of(pod)?.image
}
