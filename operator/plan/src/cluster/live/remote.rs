//! Whether tiered storage is enabled, and where its objects are.

use api::RemoteStorage;

use crate::cluster::Facts;

/// The last known level of its feature.
pub(in crate::cluster) fn feature_level(facts: &Facts) -> Option<i16> {
    let known = facts.features.as_ref().unwrap_or(&facts.status.features);
    (!known.is_empty()).then(|| known.get(RemoteStorage::FEATURE).map_or(0, |feature| feature.level))
}

/// For `status.remoteLocation`. A location counts once a broker has owned it, so a mistyped one can be corrected.
pub(in crate::cluster) fn used_location(facts: &Facts) -> Option<String> {
    let desired = facts.cluster.spec.remote_storage.as_ref().map(|storage| storage.location());
    let owned = || facts.health.iter().flat_map(|health| &health.bucket.owned);
    let used = owned().find(|location| Some(*location) == desired.as_ref());
    let used = used.or(facts.status.remote_location.as_ref()).or_else(|| owned().next());
    used.filter(|_| feature_level(facts) != Some(0)).cloned()
}
