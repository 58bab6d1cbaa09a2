//! The Java and the jars that a worker runs with.

use std::env::{join_paths, split_paths, var_os};
use std::ffi::OsString;
use std::path::PathBuf;

use super::Declared;
use crate::UpError;
use crate::resources::Resources;

/// Where Kafka Connect's jars are. If both are given, a worker has both.
#[derive(Clone, Debug, Default)]
pub struct ConnectRuntime {
    /// An unpacked distribution of Apache Kafka.
    pub kafka_home: Option<PathBuf>,
    /// A Java class path.
    pub class_path: Option<OsString>,
}

/// What starts a worker.
pub(super) struct Java {
    pub(super) program: PathBuf,
    pub(super) class_path: OsString,
}

impl ConnectRuntime {
    /// Says what is missing to run the workers of a manifest, if it has any.
    pub(crate) fn check(&self, clusters: &[Resources]) -> Result<(), UpError> {
        let first = clusters.iter().flat_map(|it| &it.connects).find(|it| it.has_worker());
        first.map_or(Ok(()), |connect| self.java(connect).map(drop))
    }

    pub(super) fn java(&self, connect: &Declared) -> Result<Java, UpError> {
        let needs = match (program(), self.jars()) {
            _ if cfg!(not(feature = "connect")) => {
                "a complete ottla, and this build omits Kafka Connect: use the README's `cargo install`"
                    .to_owned()
            }
            (Ok(program), Ok(class_path)) => return Ok(Java { program, class_path }),
            (program, jars) => program.err().into_iter().chain(jars.err()).collect::<Vec<_>>().join("; and "),
        };
        Err(connect
            .place
            .error_at("kind", format!("KafkaConnect '{}' needs {needs}", connect.resource.name))
            .into())
    }

    fn jars(&self) -> Result<OsString, String> {
        let mut entries: Vec<PathBuf> = self.class_path.iter().flat_map(split_paths).collect();
        let exists = |entry: &PathBuf| {
            if entry.ends_with("*") { entry.with_file_name(".").exists() } else { entry.exists() }
        };
        if let Some(missing) = entries.iter().find(|entry| !entry.as_os_str().is_empty() && !exists(entry)) {
            return Err(format!(
                "its jars, but {} does not exist: correct --connect-classpath",
                missing.display()
            ));
        }

        if let Some(libs) = self.kafka_home.as_ref().map(|home| home.join("libs")) {
            let mut files = libs.read_dir().into_iter().flatten().flatten();
            if files.any(|file| file.file_name().to_string_lossy().starts_with("connect-runtime")) {
                entries.push(libs.join("*"));
            } else if entries.is_empty() {
                return Err(format!(
                    "its jars, but {} has no connect-runtime jar: name an unpacked binary release of Apache Kafka in --kafka-home",
                    libs.display()
                ));
            }
        }

        if entries.is_empty() {
            return Err("Apache Kafka's jars: unpack a release from https://kafka.apache.org/downloads and add --kafka-home \
                        DIR, or add --connect-classpath 'DIR/*'".to_owned());
        }

        join_paths(entries).map_err(|_| "a --kafka-home without ':' in its path".to_owned())
    }
}

fn program() -> Result<PathBuf, String> {
    if let Some(home) = var_os("JAVA_HOME").filter(|home| !home.is_empty()) {
        let java = PathBuf::from(home).join("bin/java");
        let missing = format!("Java 17 or later, but {} does not exist: correct JAVA_HOME", java.display());
        return java.is_file().then_some(java).ok_or(missing);
    }
    let found =
        var_os("PATH").iter().flat_map(split_paths).map(|dir| dir.join("java")).find(|java| java.is_file());
    found.ok_or_else(|| "Java 17 or later: put java on the PATH, or set JAVA_HOME".to_owned())
}
