//! The Kubernetes versions that tests can boot, and the environment variable that selects one.

use std::fmt;

use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};

const VARIABLE: &str = "OTTLA_KUBERNETES";

/// A release of Kubernetes 1, as conda-forge packages it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version {
    pub minor: u8,
    pub patch: u8,
}

impl Version {
    /// One release of each minor version, oldest first.
    pub const ALL: [Version; 4] = [
        Version { minor: 31, patch: 4 },
        Version { minor: 32, patch: 3 },
        Version { minor: 33, patch: 4 },
        Version { minor: 34, patch: 0 },
    ];

    /// The oldest version that the chart admits.
    pub const OLDEST: Version = Version::ALL[0];

    /// The version in `OTTLA_KUBERNETES`, or the oldest if that is unset or empty.
    pub fn selected() -> Result<Version> {
        let value = std::env::var_os(VARIABLE).filter(|value| !value.is_empty());
        value.map_or(Ok(Version::OLDEST), |value| Version::parse(&value.to_string_lossy()))
    }

    fn parse(text: &str) -> Result<Version> {
        let is_named = |version: &Version| text == version.to_string() || text == version.release();
        Version::ALL.into_iter().find(is_named).with_context(|| {
            let known = Version::ALL.map(|version| version.to_string()).join(", ");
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
    fn the_oldest_version_is_that_of_the_chart_and_the_go_module() {
        let oldest = Version::OLDEST;
        for (file, expected) in [
            ("../charts/ottla/Chart.yaml", format!("kubeVersion: \">={oldest}.0-0\"")),
            ("../charts/ottla/README.md", format!("Kubernetes {oldest} or later")),
            ("kubernetes/kube/go.mod", format!("k8s.io/kubernetes v{oldest}.")),
        ] {
            assert!(std::fs::read_to_string(file).unwrap().contains(&expected), "{file} lacks {expected}");
        }
        assert!(Version::ALL.is_sorted_by(|older, newer| older.minor + 1 == newer.minor));
    }

    #[test]
    fn an_unknown_version_is_refused_with_the_known_ones() {
        for version in Version::ALL {
            assert_eq!(Version::parse(&version.to_string()).unwrap(), version);
            assert_eq!(Version::parse(&version.release()).unwrap(), version);
        }
        for text in ["1.30", "1.3", "1.31.99", "latest"] {
            let error = Version::parse(text).unwrap_err().to_string();
            assert!(error.contains(VARIABLE) && error.contains("1.31, 1.32"), "{error}");
        }
    }
}
