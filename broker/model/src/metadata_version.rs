//! Kafka's names for the supported levels of `metadata.version`.

/// The level of the first name.
const LEVEL_MIN: i16 = 17;
const NAMES: [&str; 17] = [
    "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0", "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3",
    "4.1-IV0", "4.1-IV1", "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2",
];

/// The supported levels and their names, lowest first.
pub fn metadata_versions() -> impl DoubleEndedIterator<Item = (i16, &'static str)> {
    NAMES.into_iter().enumerate().map(|(index, name)| (LEVEL_MIN + index as i16, name))
}

/// The level for a name such as `4.0-IV1`, or the highest level of a release such as `4.0` or `4.0.2`.
pub fn metadata_version_of_release(release: &str) -> Option<i16> {
    let release = release.match_indices('.').nth(1).map_or(release, |(patch, _)| &release[..patch]);
    let is_match = |name: &str| name == release || name.split('-').next() == Some(release);
    metadata_versions().rfind(|(_, name)| is_match(name)).map(|(level, _)| level)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn releases_have_kafkas_levels() {
        for (release, level) in [
            ("4.4", 33),
            ("4.3", 30),
            ("4.3-IV0", 30),
            ("4.3.1", 30),
            ("4.2", 29),
            ("4.0", 25),
            ("3.7", 19),
            ("3.7-IV2", 17),
        ] {
            assert_eq!(metadata_version_of_release(release), Some(level), "{release}");
        }
        for release in ["4.5", "4", "4.3-iv0", "3.6", ""] {
            assert_eq!(metadata_version_of_release(release), None, "{release}");
        }
    }
}
