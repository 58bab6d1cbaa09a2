//! Which image a cluster's pods have (docs/decisions/0012).

use serde_json::Value;

use super::names::BROKER;
use super::{Facts, pods};
use crate::object::annotation;

impl Facts {
    /// The image that the pods shall have: the one that the resource names, else the one that they have last served with,
    /// so that neither a new operator nor a name that is taken back brings one that was never tried. A cluster that has
    /// not served yet, or that [follows the operator](Self::follows_operator), gets the operator's.
    pub fn image(&self) -> String {
        let served = || self.status.image.clone().or_else(|| serving(self).next());
        let kept = || served().filter(|_| !self.follows_operator());
        self.cluster.spec.image.clone().or_else(kept).unwrap_or_else(|| self.operator_image.clone())
    }

    /// Whether a new operator gives the cluster its image.
    pub fn follows_operator(&self) -> bool {
        self.upgrades_clusters && self.cluster.spec.image.is_none()
    }
}

/// The image that all nodes serve with, or else that they last did.
pub(super) fn last_served(facts: &Facts) -> Option<String> {
    let mut images = serving(facts);
    let common =
        images.next().filter(|first| pods::are_all_ready(facts) && images.all(|image| image == *first));
    common.or_else(|| facts.status.image.clone())
}

/// The images of the ready pods that stay, as they were asked for: admission may have made others of them.
fn serving(facts: &Facts) -> impl Iterator<Item = String> {
    pods::staying(facts).flatten().filter(|pod| pods::is_ready(pod)).filter_map(|pod| {
        let asked: Value = serde_json::from_str(annotation(pod, BROKER)?).ok()?;
        asked["image"].as_str().map(str::to_owned)
    })
}
