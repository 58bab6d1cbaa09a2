//! Feature levels: the supported ranges, the finalized levels, and UpdateFeatures.
//!
//! The supported levels are `metadata.version` 17 (3.7-IV2) to 33 (4.4-IV2), 0 to 2 of `transaction.version` and
//! `share.version`, and 0 and 1 of the other features.

use std::collections::BTreeMap;

use image::{FeatureRange, METADATA_VERSION_FEATURE, MetadataImage, MetadataVersion};
use model::ErrorCode;
use wire::update_features_request::FeatureUpdateKey as FeatureUpdate;
use wire::update_features_response::UpdatableFeatureResult;
use wire::{FeatureLevelRecord, UpdateFeaturesRequest, UpdateFeaturesResponse};

use crate::eligible_leaders::{ELR_FEATURE, ELR_METADATA_VERSION, elr_safety_records};
use crate::{ApiError, Context, Decision, REMOTE_FEATURE, REMOTE_URL_KEY, VersionedRecord, tiering};

/// The quorum's feature. Its level is stored in the quorum's control records, not in the metadata.
pub const KRAFT_VERSION_FEATURE: &str = "kraft.version";

/// The feature that selects the transaction protocol and the format of the transaction coordinator's records.
pub const TRANSACTION_FEATURE: &str = "transaction.version";

/// In a registration, says that the broker serves share and streams groups. Earlier versions advertise their features too.
pub const GROUP_KINDS_FEATURE: &str = "ottla.group.kinds.version";

/// In a registration, says that the broker loads the packs of the bucket transport. It is never finalized.
pub const TRANSPORT_FEATURE: &str = "ottla.transport.version";

/// In a registration, its highest level says how the broker acknowledges writes. It is never finalized.
pub const DURABILITY_FEATURE: &str = "ottla.durability.version";
/// The level of [`DURABILITY_FEATURE`] without `ottla.durability=fsync`.
pub const REPLICATION_LEVEL: i16 = 1;
/// Its level with that setting.
pub const FSYNC_LEVEL: i16 = 2;

/// Whether a broker has registered with `ottla.durability=fsync`; `None` if it is of a release that does not say.
pub fn runs_with_fsync(broker: &image::BrokerRegistration) -> Option<bool> {
    broker.features.get(DURABILITY_FEATURE).map(|levels| levels.max == FSYNC_LEVEL)
}

/// UpdateFeatures' upgrade types.
const UPGRADE: i8 = 1;
const SAFE_DOWNGRADE: i8 = 2;
const UNSAFE_DOWNGRADE: i8 = 3;

/// The levels of `metadata.version` that changed the record format. No downgrade may cross one.
const METADATA_FORMAT_CHANGES: [i16; 5] = [17, 23, 30, 32, 33];

/// The supported range of every feature, as advertised in registrations and ApiVersions.
pub fn supported_features(has_bucket: bool) -> BTreeMap<&'static str, FeatureRange> {
    let up_to = |max| FeatureRange { min: 0, max };
    let mut features = BTreeMap::from([
        (ELR_FEATURE, up_to(1)),
        ("group.version", up_to(1)),
        (KRAFT_VERSION_FEATURE, up_to(1)),
        (METADATA_VERSION_FEATURE, FeatureRange { min: MetadataVersion::MIN.0, max: MetadataVersion::MAX.0 }),
        ("share.version", up_to(2)),
        ("streams.version", up_to(1)),
        (TRANSACTION_FEATURE, up_to(2)),
    ]);
    features.extend(has_bucket.then_some((REMOTE_FEATURE, up_to(tiering::IMMUTABLE_POINTS_LEVEL))));
    features
}

/// A cluster has finalized a level that this version does not support.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the cluster has {feature} at level {level}; {}", self.explanation())]
pub struct UnsupportedFeature {
    /// The feature.
    pub feature: String,
    /// Its finalized level.
    pub level: i16,
    /// What is supported; 0 to 0 for a feature that is not known.
    pub supported: FeatureRange,
}

impl UnsupportedFeature {
    fn explanation(&self) -> String {
        if self.feature == REMOTE_FEATURE && self.supported.max == 0 {
            return format!(
                "it uses tiered storage, but this node has no bucket. Set {REMOTE_URL_KEY} as on the other nodes. The key \
                 can be removed after: ottla features downgrade {REMOTE_FEATURE}=0"
            );
        }
        format!("this version supports levels {} to {}", self.supported.min, self.supported.max)
    }
}

/// Checks that this version supports the finalized levels. Call it before a node opens or joins a cluster, and whenever a
/// level changes.
///
/// # Errors
/// The first feature that is not supported, by name.
pub fn check_finalized_features(image: &MetadataImage, has_bucket: bool) -> Result<(), UnsupportedFeature> {
    let supported = supported_features(has_bucket);
    for (feature, level) in &image.features.levels {
        let range = supported.get(feature.as_str()).copied().unwrap_or(FeatureRange { min: 0, max: 0 });
        if !range.contains(*level) {
            return Err(UnsupportedFeature { feature: feature.clone(), level: *level, supported: range });
        }
    }
    Ok(())
}

/// Checks that every broker serves share and streams groups.
///
/// # Errors
/// Names one that only tolerates their features. Apache Kafka has none of Ottla's markers.
pub fn check_group_kinds(image: &MetadataImage) -> Result<(), String> {
    let mut brokers = image.cluster.brokers.values();
    match brokers.find(|it| {
        it.features.contains_key(crate::MIRROR_FEATURE) && !it.features.contains_key(GROUP_KINDS_FEATURE)
    }) {
        Some(broker) => {
            Err(format!("broker {} runs a version before Ottla 0.3.0; upgrade or unregister it", broker.id))
        }
        None => Ok(()),
    }
}

/// Checks that a node's supported ranges include every finalized level.
pub(crate) fn check_supports_finalized(
    image: &MetadataImage,
    features: &BTreeMap<String, FeatureRange>,
) -> Result<(), ApiError> {
    let reject = |name: &str, level: i16, range: FeatureRange| {
        let message = format!(
            "{name} is finalized at level {level}, but the node supports {} to {}",
            range.min, range.max
        );
        Err(ApiError::new(ErrorCode::UnsupportedVersion, message))
    };

    for (name, range) in features.iter().filter(|(name, _)| *name != KRAFT_VERSION_FEATURE) {
        let level = image.features.level(name);
        if !range.contains(level) {
            return reject(name, level, *range);
        }
    }

    // A node supports only level 0 of a feature that it does not list.
    let unknown = FeatureRange { min: 0, max: 0 };
    match image.features.levels.iter().find(|(name, _)| !features.contains_key(*name)) {
        Some((name, level)) => reject(name, *level, unknown),
        None => Ok(()),
    }
}

/// Changes feature levels atomically. `version` is the request's: version 0 has only an allow-downgrade flag, and from
/// version 2 the response has no per-feature results. The context's image must have the quorum's `kraft.version`, which
/// `kafka-features --release-version` names even if it stays.
pub fn decide_update_features(
    context: &Context<'_>,
    request: &UpdateFeaturesRequest,
    version: i16,
) -> Decision<UpdateFeaturesResponse> {
    let mut records: Vec<VersionedRecord> = Vec::new();
    let metadata_version = request
        .feature_updates
        .iter()
        .rfind(|update| update.feature == METADATA_VERSION_FEATURE)
        .map_or(context.metadata_version(), |update| MetadataVersion(update.max_version_level));

    // The last entry for a feature wins.
    let is_last = |(index, update): &(usize, &FeatureUpdate)| {
        !request.feature_updates[index + 1..].iter().any(|later| later.feature == update.feature)
    };
    for (_, update) in request.feature_updates.iter().enumerate().filter(is_last) {
        let upgrade_type = match version {
            0 if update.allow_downgrade => SAFE_DOWNGRADE,
            0 => UPGRADE,
            _ => update.upgrade_type,
        };
        let level = update.max_version_level;
        match update_feature(context, &update.feature, level, upgrade_type, metadata_version) {
            Ok(changed) => records.extend(changed),
            Err(error) => {
                let (error_code, message) = error.fields();
                let message = message.unwrap_or_default();
                return Decision::unchanged(UpdateFeaturesResponse {
                    error_code,
                    error_message: Some(format!(
                        "no feature was changed; failed to update {}: {message}",
                        update.feature
                    )),
                    ..Default::default()
                });
            }
        }
    }

    if request.validate_only {
        records.clear();
    }

    let result = |feature: &String| UpdatableFeatureResult {
        feature: feature.clone(),
        error_code: 0,
        // The field is required, but clients ignore it.
        error_message: Some("NONE".to_owned()),
    };

    let results = match version {
        0 | 1 => request.feature_updates.iter().map(|update| result(&update.feature)).collect(),
        _ => Vec::new(),
    };
    Decision {
        records,
        response: UpdateFeaturesResponse { error_message: None, results, ..Default::default() },
    }
}

fn update_feature(
    context: &Context<'_>,
    feature: &str,
    level: i16,
    upgrade_type: i8,
    metadata_version: MetadataVersion,
) -> Result<Vec<VersionedRecord>, ApiError> {
    let reject = |message: String| Err(ApiError::new(ErrorCode::InvalidUpdateVersion, message));
    if !(UPGRADE..=UNSAFE_DOWNGRADE).contains(&upgrade_type) {
        return reject(format!("unknown upgrade type {upgrade_type}"));
    }
    if level < 0 {
        return reject("a level cannot be negative".into());
    }

    let remedy = match feature {
        REMOTE_FEATURE if level > 1 => {
            "; every node must run Ottla 0.4.0 or later with a bucket (ottla.remote.url)"
        }
        REMOTE_FEATURE => "; every node must run Ottla 0.3.0 or later with a bucket (ottla.remote.url)",
        _ => "",
    };

    match supported_features(context.configs().has_bucket()).get(feature) {
        None => return reject(format!("controller {} does not support this feature{remedy}", context.node)),
        Some(range) if !range.contains(level) => {
            let min = range.min;
            let max = range.max;
            return reject(format!(
                "controller {} supports levels {min} to {max}, not {level}",
                context.node
            ));
        }
        Some(_) => {}
    }

    let nodes = context.image.cluster.brokers.values().map(|broker| ("broker", broker.id, &broker.features));
    let controllers =
        context.image.cluster.controllers.values().map(|node| ("controller", node.id, &node.features));
    for (role, id, features) in nodes.chain(controllers) {
        let range = features.get(feature).copied().unwrap_or(FeatureRange { min: 0, max: 0 });
        if !range.contains(level) {
            return reject(format!(
                "{role} {id} supports levels {} to {}, not {level}{remedy}",
                range.min, range.max
            ));
        }
    }

    let current = context.image.features.level(feature);
    if feature == KRAFT_VERSION_FEATURE && level != current {
        return reject(
            "its level is set when a cluster is formatted and cannot be changed afterwards".into(),
        );
    }

    // Scripts enable the bucket with level 1, also in a new cluster, which begins at a higher one.
    if feature == REMOTE_FEATURE && upgrade_type == UPGRADE && (1..current).contains(&level) {
        return Ok(Vec::new());
    }
    if level < current && upgrade_type == UPGRADE {
        return reject(format!("changing the level from {current} to {level} requires a downgrade"));
    }

    if level < current
        && feature == METADATA_VERSION_FEATURE
        && METADATA_FORMAT_CHANGES.iter().any(|change| (level + 1..=current).contains(change))
    {
        return reject(format!("downgrading from {current} to {level} could lose metadata"));
    }

    if level > current && upgrade_type != UPGRADE {
        return reject(format!("changing the level from {current} to {level} is not a downgrade"));
    }
    if level == current {
        return Ok(Vec::new());
    }

    if level > current
        && ["share.version", "streams.version"].contains(&feature)
        && let Err(reason) = check_group_kinds(context.image)
    {
        return reject(reason);
    }

    if feature == REMOTE_FEATURE
        && let Err(reason) = tiering::check_level_change(&context.configs(), level)
    {
        return reject(reason);
    }

    let mut records = Vec::new();
    if feature == ELR_FEATURE && level > 0 {
        if metadata_version.0 < ELR_METADATA_VERSION {
            return reject(format!("it requires {METADATA_VERSION_FEATURE} {ELR_METADATA_VERSION} or later"));
        }
        records = elr_safety_records(context);
    }

    records.push((FeatureLevelRecord { name: feature.to_owned(), feature_level: level }.into(), 0));
    Ok(records)
}
