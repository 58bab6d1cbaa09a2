//! The cluster-wide defaults that a restore has brought back.
//!
//! The operator removes defaults that the spec does not have, but without these the cluster could delete restored records
//! or recovery points. So the status lists the defaults that exist when the restore is complete, and they stay. A key
//! leaves the list once the spec's value is in effect, and is then managed as in any other cluster.

use api::LogLevel;
use render::NodeSpec;

use super::configuration::{MIN_ISR, running_spec};
use super::{pods, restore};
use crate::cluster::Facts;
use crate::rules::recovery::overriding_key;

/// The keys whose values follow from other fields of the spec.
const DERIVED_KEYS: [&str; 5] = [
    LogLevel::KEY,
    api::RemoteStorage::RETENTION_HOLD_KEY,
    MIN_ISR,
    crate::rules::policies::CONFIG_KEY,
    model::zones::CLIENT_ZONES_KEY,
];

/// For `status.restore.inheritedConfig`; `None` until a broker has reported its defaults after the restore.
pub(in crate::cluster) fn keys(facts: &Facts) -> Option<Vec<String>> {
    let restore = restore::status(facts).filter(|restore| restore.is_complete())?;
    let Some(configs) = &facts.configs else { return restore.inherited_config };

    let mut keys = restore.inherited_config.unwrap_or_else(|| configs.defaults.keys().cloned().collect());
    keys.retain(|key| {
        let Some(live) = configs.defaults.get(key) else { return false };
        let desired = facts.cluster.spec.config.get(key).map(ToString::to_string);
        desired.as_ref() != Some(live) && !DERIVED_KEYS.contains(&key.as_str())
    });
    Some(keys)
}

/// Whether a default may be the original's, and a pod has no value from the spec to replace it.
pub(in crate::cluster) fn must_stay(facts: &Facts, key: &str) -> bool {
    let has_value = |spec: NodeSpec| spec.config.keys().any(|set| overriding_key(set) == key);
    let mut running = pods::all(facts).filter_map(|(id, _)| running_spec(facts, &id.name));

    may_be_inherited(facts, key) && !running.all(has_value)
}

fn may_be_inherited(facts: &Facts, key: &str) -> bool {
    if let Some(keys) = keys(facts) {
        return keys.iter().any(|inherited| inherited == key);
    }

    let is_unknown =
        facts.cluster.spec.remote_storage.is_some() && restore::backup_and_restore_report(facts).is_none();
    (is_unknown || restore::status(facts).is_some()) && !DERIVED_KEYS.contains(&key)
}
