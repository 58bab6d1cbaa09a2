//! Which image a cluster's pods have (docs/decisions/0012).

use render::UNKNOWN_CLUSTER_ID;

use super::pods::{self, BrokerRequest};
use super::pvcs::{self, Pvc};
use super::{adoption, identity, stale};
use crate::cluster::Facts;
use crate::cluster::names::{CLUSTER_ID, FORMED};
use crate::objects::object::{ObjectExt, StatefulSetExt};

/// On a PVC: the image that all nodes were last ready with.
pub(in crate::cluster) const IMAGE: &str = "ottla.dev/image";

impl Facts {
    /// The desired image: `spec.image`, or else the image that the cluster was last ready with, so that neither an
    /// operator upgrade nor removing `spec.image` rolls out an untested one. A cluster that has never been ready, or that
    /// [follows the operator](Self::follows_operator), gets the operator's image.
    pub fn image(&self) -> String {
        // Older agents cannot report the contents of their volumes.
        if adoption::is_pending(self) {
            return self.operator_image.clone();
        }
        let last_ready = || {
            let observed = self.status.image.clone().or_else(|| ready_images(self).next());
            observed.or_else(|| recorded_image(self)).or_else(|| template_image(self))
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
pub(in crate::cluster) fn last_ready_image(facts: &Facts) -> Option<String> {
    let desired = facts.image();
    if pods::are_all_ready(facts) && ready_images(facts).all(|image| image == desired) {
        Some(desired)
    } else {
        facts.status.image.clone().or_else(|| ready_images(facts).next())
    }
}

/// The image in the identity Secret or on the PVCs, which outlast the status in a backup.
fn recorded_image(facts: &Facts) -> Option<String> {
    let on_pvcs = || pvcs_with_data(facts).find_map(|pvc| pvc.object.annotation(IMAGE)).map(str::to_owned);
    identity::stored_image(facts).or_else(on_pvcs)
}

/// The PVCs on which a node of this cluster has been ready.
pub(in crate::cluster) fn pvcs_with_data(facts: &Facts) -> impl Iterator<Item = Pvc<'_>> {
    let cluster_id = identity::stored_id(facts);
    pvcs::all(facts).filter(move |Pvc { object, .. }| {
        object.annotation(FORMED) == Some("true")
            && cluster_id.is_some()
            && object.annotation(CLUSTER_ID) == cluster_id.as_deref()
            && !object.is_terminating()
    })
}

/// The images of the ready pods in the spec.
fn ready_images(facts: &Facts) -> impl Iterator<Item = String> {
    pods::desired_pods(facts).flatten().filter(|pod| pods::is_ready(pod)).filter_map(requested)
}

/// The image in a StatefulSet of a cluster that has been ready before.
fn template_image(facts: &Facts) -> Option<String> {
    facts.own_stateful_sets().find_map(|set| {
        let template = set.template()?;
        let placement =
            stale::placement(template).filter(|placement| placement.cluster_id != UNKNOWN_CLUSTER_ID)?;
        requested(template).filter(|_| !placement.formed_nodes.is_empty())
    })
}

/// The image that was requested for a pod, before admission webhooks changed it.
pub(in crate::cluster) fn requested(pod: &impl ObjectExt) -> Option<String> {
    BrokerRequest::from_pod(pod)?.image
}
