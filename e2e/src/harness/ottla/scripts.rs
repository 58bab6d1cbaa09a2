//! The links through which `ottla` acts as Apache Kafka's scripts.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::ottla::Ottla;

/// The scripts, without `kafka-` and `.sh`.
pub const SCRIPTS: [&str; 17] = [
    "acls",
    "broker-api-versions",
    "cluster",
    "configs",
    "console-consumer",
    "console-producer",
    "consumer-groups",
    "delegation-tokens",
    "delete-records",
    "get-offsets",
    "metadata-quorum",
    "reassign-partitions",
    "run-class",
    "server-start",
    "server-stop",
    "storage",
    "topics",
];

/// The names of all links to `ottla` in a release.
pub fn link_names() -> impl Iterator<Item = String> {
    let scripts = SCRIPTS.iter().flat_map(|name| [format!("kafka-{name}"), format!("kafka-{name}.sh")]);
    scripts.chain(["kubectl-ottla".to_owned()])
}

/// A directory with the links.
pub struct Scripts(PathBuf);

impl Scripts {
    /// Creates the links with `ottla install-scripts`.
    pub fn install(context: &Context) -> Result<Scripts> {
        let dir = context.scratch("scripts")?;
        Ottla::new(context)?.arg("install-scripts").arg(&dir).limit(Duration::from_secs(60)).run()?;
        Ok(Scripts(dir))
    }

    pub fn dir(&self) -> &Path {
        &self.0
    }

    /// The path of one of [`SCRIPTS`].
    pub fn path(&self, name: &str) -> PathBuf {
        self.0.join(format!("kafka-{name}.sh"))
    }
}
