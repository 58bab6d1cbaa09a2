//! Configures Prometheus' JMX exporter, which is downloaded like a plugin but runs as a Java agent.

use std::fs;
use std::path::{Path, PathBuf};

use crate::unwritable;

const RULES: &str = include_str!("exporter.yaml");

/// The JVM's option for the exporter that [`install_all`](crate::install_all) has put into `dir`; `None` if there is none.
/// `address` is `PORT` or `HOST:PORT`.
///
/// # Errors
/// The download has no jar, or the exporter's rules cannot be written.
pub fn exporter_option(dir: &Path, address: &str) -> Result<Option<String>, String> {
    let Some(installed) = entries(dir).find(|path| path.is_dir()) else { return Ok(None) };
    let jar = entries(&installed).find(|path| path.extension().is_some_and(|extension| extension == "jar"));
    let jar = jar.ok_or("the metrics exporter is not a jar: correct spec.metrics.url")?;

    let rules = installed.join("rules.yaml");
    fs::write(&rules, RULES).map_err(|error| unwritable(dir, &error))?;
    Ok(Some(format!("-javaagent:{}={address}:{}", jar.display(), rules.display())))
}

fn entries(dir: &Path) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path())
}
