//! The feature levels of a new cluster, from `--release-version` and `--feature`.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

pub const METADATA_VERSION: &str = "metadata.version";
pub const KRAFT_VERSION: &str = "kraft.version";
pub const ELR: &str = "eligible.leader.replicas.version";
const GROUP_VERSION: &str = "group.version";
const TRANSACTION_VERSION: &str = "transaction.version";
const SHARE_VERSION: &str = "share.version";
const STREAMS_VERSION: &str = "streams.version";
/// A feature, its default level, and the lowest `metadata.version` with that default. The first match applies.
const DEFAULTS: [(&str, i16, i16); 5] = [
    (GROUP_VERSION, 1, 22),
    (TRANSACTION_VERSION, 2, 24),
    (SHARE_VERSION, 2, 31),
    (SHARE_VERSION, 1, 28),
    (STREAMS_VERSION, 1, 29),
];
/// The lowest `metadata.version` that allows eligible leader replicas (4.0-IV1).
pub const ELR_ALLOWED_FROM: i16 = 23;
/// The lowest `metadata.version` at which they are enabled by default (4.1-IV0).
const ELR_DEFAULT_FROM: i16 = 26;

/// The features and their supported levels.
const FEATURES: [(&str, RangeInclusive<i16>); 8] = [
    (ELR, 0..=1),
    (GROUP_VERSION, 0..=1),
    (KRAFT_VERSION, 0..=1),
    (METADATA_VERSION, 17..=33),
    (controller::REMOTE_FEATURE, 0..=controller::IMMUTABLE_POINTS_LEVEL),
    (SHARE_VERSION, 0..=2),
    (STREAMS_VERSION, 0..=1),
    (TRANSACTION_VERSION, 0..=2),
];
/// Below the highest level, so that a new cluster can go back to Ottla 0.3.0 and Kafka 4.3.
const METADATA_VERSION_DEFAULT: i16 = 30;

/// Parses the value of `--feature`.
pub fn feature(text: &str) -> Result<(String, i16), String> {
    let (name, level) = text.split_once('=').ok_or("write it as name=level")?;
    let name = name.trim();
    let level = level.trim().parse().map_err(|_| "the level is not a number")?;
    let Some((_, levels)) = FEATURES.iter().find(|(known, _)| *known == name) else {
        return Err(format!(
            "unknown feature; the known features are {}",
            FEATURES.map(|(name, _)| name).join(", ")
        ));
    };

    if !levels.contains(&level) {
        let lowest = levels.start();
        let highest = levels.end();
        return Err(format!("level {level} is not supported; {name} has levels {lowest} to {highest}"));
    }
    Ok((name.to_owned(), level))
}

/// Parses the value of `--release-version` to a level of `metadata.version`.
pub fn release_version(text: &str) -> Result<i16, String> {
    model::metadata_version_of_release(text).ok_or_else(|| {
        let names: Vec<&str> = model::metadata_versions().map(|(_, name)| name).collect();
        format!("the supported versions are {}", names.join(", "))
    })
}

/// The levels for `bootstrap.checkpoint`. `kraft.version` is not among them: it follows from the kind of quorum.
pub fn levels(
    release: Option<i16>,
    features: &[(String, i16)],
    has_static_voters: bool,
) -> Result<BTreeMap<String, i16>, String> {
    let mut levels: BTreeMap<String, i16> = features.iter().cloned().collect();
    match (levels.remove(KRAFT_VERSION), has_static_voters) {
        (Some(1), true) => {
            return Err("kraft.version=1 is a dynamic quorum, but controller.quorum.voters is set; remove one of them".to_owned());
        }
        (Some(0), false) => {
            return Err(
                "kraft.version=0 is a static quorum; set controller.quorum.voters, or leave out the feature"
                    .to_owned(),
            );
        }
        _ => {}
    }

    if release.is_some() && levels.contains_key(METADATA_VERSION) {
        return Err("--release-version and --feature both set metadata.version; use one of them".to_owned());
    }

    let metadata_version =
        *levels.entry(METADATA_VERSION.to_owned()).or_insert(release.unwrap_or(METADATA_VERSION_DEFAULT));
    let elr = *levels.entry(ELR.to_owned()).or_insert(i16::from(metadata_version >= ELR_DEFAULT_FROM));
    if elr > 0 && metadata_version < ELR_ALLOWED_FROM {
        return Err(format!(
            "{ELR}={elr} requires release version 4.0-IV1 (metadata.version {ELR_ALLOWED_FROM}) or later"
        ));
    }

    for (feature, level, _) in DEFAULTS.into_iter().filter(|(.., from)| metadata_version >= *from) {
        levels.entry(feature.to_owned()).or_insert(level);
    }
    Ok(levels)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsupported_levels_are_rejected() {
        assert_eq!(feature(" group.version = 0 "), Ok(("group.version".to_owned(), 0)));
        for bad in ["share.version=3", "metadata.version=34", "unknown=1", "group.version", "group.version=x"]
        {
            assert!(feature(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn only_the_release_4_4_has_dead_letter_queues() {
        for (release, expected) in [(None, [30, 1]), (Some(33), [33, 2])] {
            let levels = levels(release, &[], /* has_static_voters */ false).unwrap();
            assert_eq!([levels[METADATA_VERSION], levels[SHARE_VERSION]], expected);
        }
    }

    #[test]
    fn the_levels_of_metadata_version_are_those_that_have_a_name() {
        let accepted = (0..100).filter(|level| feature(&format!("metadata.version={level}")).is_ok());
        assert!(accepted.eq(model::metadata_versions().map(|(level, _)| level)));
    }
}
