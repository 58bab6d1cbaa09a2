//! The Kubernetes versions that tests can boot, and the environment variable that selects one.

use std::fmt;

use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};

const VARIABLE: &str = "OTTLA_KUBERNETES";

/// A release of Kubernetes 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version {
    pub minor: u8,
    pub patch: u8,
}

impl Version {
    /// One release of each minor version that conda-forge packages, oldest first.
    pub const PACKAGED: [Version; 4] = [
        Version { minor: 31, patch: 4 },
        Version { minor: 32, patch: 3 },
        Version { minor: 33, patch: 4 },
        Version { minor: 34, patch: 0 },
    ];

    /// The oldest version that the chart admits.
    pub const OLDEST: Version = Version::PACKAGED[0];

    /// The newest release that is tested. It is built from source, which takes about 5 minutes on two cores.
    pub const NEWEST: Version = Version { minor: 37, patch: 3 };

    /// Every version that tests can boot, oldest first.
    pub fn all() -> impl Iterator<Item = Version> {
        Version::PACKAGED.into_iter().chain([Version::NEWEST])
    }

    /// The version in `OTTLA_KUBERNETES`, or the oldest if that is unset or empty.
    pub fn selected() -> Result<Version> {
        let value = std::env::var_os(VARIABLE).filter(|value| !value.is_empty());
        value.map_or(Ok(Version::OLDEST), |value| Version::parse(&value.to_string_lossy()))
    }

    fn parse(text: &str) -> Result<Version> {
        let is_named = |version: &Version| text == version.to_string() || text == version.release();
        Version::all().find(is_named).with_context(|| {
            let known = Version::all().map(|version| version.to_string()).collect::<Vec<_>>().join(", ");
            format!("{VARIABLE} is '{text}', which the tests cannot boot: use one of {known}")
        })
    }

    /// The version with its patch number, such as `1.31.4`.
    pub fn release(self) -> String {
        format!("{self}.{}", self.patch)
    }

    /// Whether the kubelet's delay before it restarts a container can be limited. Otherwise the first restart is
    /// immediate, and the next ones wait for 10 seconds, 20 seconds, and so on.
    pub fn can_limit_restart_backoff(self) -> bool {
        self.minor >= 32
    }

    /// Whether a line of kubectl's output is a warning that this release gives by mistake, for any CRD with a sized
    /// integer.
    pub fn is_false_warning(self, line: &str) -> bool {
        let format = line.strip_prefix("Warning: unrecognized format ");
        (self.minor, self.patch) == (34, 0) && matches!(format, Some("\"int32\"" | "\"int64\""))
    }
}

impl Default for Version {
    fn default() -> Version {
        Version::OLDEST
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "1.{}", self.minor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_versions_are_those_of_the_chart_and_the_go_modules() {
        let oldest = Version::OLDEST;
        for (file, expected) in [
            ("../charts/ottla/Chart.yaml", format!("kubeVersion: \">={oldest}.0-0\"")),
            ("../charts/ottla/README.md", format!("Kubernetes {oldest} or later")),
            ("programs/kubernetes/kube/go.mod", format!("k8s.io/kubernetes v{oldest}.")),
            (
                "programs/kubernetes/kube-newest/go.mod",
                format!("k8s.io/kubernetes v{}", Version::NEWEST.release()),
            ),
        ] {
            assert!(std::fs::read_to_string(file).unwrap().contains(&expected), "{file} lacks {expected}");
        }
        assert!(Version::PACKAGED.is_sorted_by(|older, newer| older.minor + 1 == newer.minor));
    }

    #[test]
    fn an_unknown_version_is_refused_with_the_known_ones() {
        for version in Version::all() {
            assert_eq!(Version::parse(&version.to_string()).unwrap(), version);
            assert_eq!(Version::parse(&version.release()).unwrap(), version);
        }
        for text in ["1.30", "1.3", "1.31.99", "latest"] {
            let error = Version::parse(text).unwrap_err().to_string();
            assert!(error.contains(VARIABLE) && error.contains("1.31, 1.32"), "{error}");
        }
    }
}
