//! Which image a cluster's pods have (docs/decisions/0012).

use render::Placement;

use super::names::PLACEMENT;
use super::pod_template::BrokerRequest;
use super::{Facts, pods};
use crate::object::{ObjectExt, StatefulSetExt};

impl Facts {
    /// The desired image: `spec.image`, or else the image that the cluster was last ready with, so that neither an
    /// operator upgrade nor removing `spec.image` rolls out an untested one. A cluster that has never been ready, or that
    /// [follows the operator](Self::follows_operator), gets the operator's image.
    pub fn image(&self) -> String {
        let last_ready = || {
            self.status.image.clone().or_else(|| ready_images(self).next()).or_else(|| template_image(self))
        };
        let kept = || last_ready().filter(|_| !self.follows_operator());
        self.cluster.spec.image.clone().or_else(kept).unwrap_or_else(|| self.operator_image.clone())
    }

    /// Whether an operator upgrade also upgrades the cluster. One with a fenced broker would block all other clusters.
    pub fn follows_operator(&self) -> bool {
        self.upgrades_clusters
            && self.cluster.spec.image.is_none()
            && self.cluster.spec.fenced_broker.is_none()
    }
}

/// The image that all nodes were last ready with. An image that was reverted in the meantime does not count.
pub(super) fn last_ready_image(facts: &Facts) -> Option<String> {
    let wanted = facts.image();
    match pods::are_all_ready(facts) && ready_images(facts).all(|image| image == wanted) {
        true => Some(wanted),
        false => facts.status.image.clone().or_else(|| ready_images(facts).next()),
    }
}

/// The images of the ready pods in the spec.
fn ready_images(facts: &Facts) -> impl Iterator<Item = String> {
    pods::desired_pods(facts).flatten().filter(|pod| pods::is_ready(pod)).filter_map(requested)
}

/// The image in a StatefulSet of a cluster that has been ready before.
fn template_image(facts: &Facts) -> Option<String> {
    facts.own_stateful_sets().find_map(|set| {
        let template = set.template()?;
        let placement = Placement::from_json(template.annotation(PLACEMENT)?).ok()?;
        requested(template).filter(|_| !placement.formed_nodes.is_empty())
    })
}

/// The image that was requested for a pod, before admission webhooks changed it.
pub(super) fn requested(pod: &impl ObjectExt) -> Option<String> {
    BrokerRequest::of(pod)?.image
}
