//! `spec.logLevel`, as a dynamic cluster-wide default. It is never in a pod's files: the metadata log brings it to every
//! node, controllers included, and keeps it over restarts.

use api::LogLevel;

use crate::Reason;
use crate::cluster::build::image;
use crate::cluster::{BrokerConfigs, Concern, Facts, Problem, pods};

/// Whether the broker stores the key without knowing it, as one of an older release does. It then hides the value.
fn is_ignored(configs: &BrokerConfigs) -> bool {
    configs.known_keys.get(LogLevel::KEY) == Some(&None)
}

/// The cluster-wide default that the spec asks for.
pub(in crate::cluster) fn wanted(facts: &Facts, configs: &BrokerConfigs) -> Option<(String, String)> {
    let level = facts.cluster.spec.log_level?;
    // A hidden value would be set again for ever. It is corrected after the upgrade.
    let hidden = configs.defaults.get(LogLevel::KEY).filter(|_| is_ignored(configs));
    Some((LogLevel::KEY.to_owned(), hidden.map_or(level.name(), String::as_str).to_owned()))
}

/// The stall of a cluster whose brokers all run the requested image, and ignore the level.
pub(in crate::cluster) fn image_too_old(facts: &Facts) -> Option<Problem> {
    facts.cluster.spec.log_level?;
    let is_upgraded = pods::all(facts).all(|(_, pod)| image::requested(pod) == Some(facts.image()));
    (is_upgraded && is_ignored(facts.configs.as_ref()?)).then(|| {
        let message = format!(
            "spec.logLevel has no effect, because image {} is too old for it: set spec.image to a newer image, or \
             remove spec.logLevel",
            facts.image()
        );
        Problem::stalled(Reason::ImageTooOld, message).of(Concern::Configuration)
    })
}
