//! Installs an artifact of a Maven repository with its runtime dependencies, without Maven or a JVM.
//!
//! The jars are those that `mvn dependency:copy-dependencies` takes for the artifact's own POM, without the ones that only
//! its tests need or that the worker provides. Repositories that a POM names are never contacted.

mod artifact;
mod graph;
mod model;
mod repositories;
#[cfg(test)]
mod tests;
mod version;
mod xml;

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;

use api::ConnectPlugin;

use crate::source::Checksum;
use crate::{Destination, Limits, unpack};
pub use artifact::Artifact;
pub use graph::resolve;
use repositories::Repositories;

/// Where [`resolve`] reads its XML documents.
pub trait Documents {
    /// The POM of an artifact.
    ///
    /// # Errors
    /// It is absent or corrupt.
    fn pom(&mut self, artifact: &Artifact) -> Result<Vec<u8>, String>;

    /// The artifact's `maven-metadata.xml` from each repository that has one.
    ///
    /// # Errors
    /// A repository fails.
    fn version_lists(&mut self, artifact: &Artifact) -> Result<Vec<Vec<u8>>, String>;
}

/// `scratch` holds one download at a time.
pub(crate) fn install(
    coordinates: &str,
    plugin: &ConnectPlugin,
    scratch: File,
    dir: &Path,
    limits: Limits,
) -> Result<(), String> {
    let root = Artifact::parse(coordinates)?;
    let mut repositories = Repositories::new(plugin, scratch)?;
    let mut destination = Destination::new(dir, limits)?;
    let mut pinned = Checksum::pinned(plugin);

    // An archive or a shaded jar contains its dependencies.
    if root.extension != "jar" || !root.classifier.is_empty() {
        let file = repositories.download(&root, &pinned, limits.download_bytes)?;
        return unpack(file, &root.file_name(), destination);
    }

    let mut names = BTreeSet::new();
    for artifact in resolve(&root, &mut repositories)? {
        // The spec's checksum is that of the first jar.
        let file = repositories.download(&artifact, &std::mem::take(&mut pinned), limits.download_bytes)?;
        let mut name = artifact.file_name();
        if !names.insert(name.clone()) {
            name = format!("{}.{name}", artifact.group);
        }
        destination.file(Path::new(&name), 0, file)?;
    }
    destination.finish()
}
