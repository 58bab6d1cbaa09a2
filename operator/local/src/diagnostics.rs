//! The files of a data directory that `ottla report` may read, two of which exist only for it.
//!
//! They are selected by name, and no symbolic link to a file is followed. Volumes, buckets, keys and users' credentials
//! are never among them.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::data_dir::{DataDir, STATE_FILE};
use crate::layout::CLUSTERS;
use crate::links::LINKS;
use crate::security::write_private;
use crate::{Event, Ready};

/// The manifest's resources at the last start.
pub const RESOURCES_FILE: &str = "resources.json";
/// [`Ready`] in the first cluster's directory, if the last start got that far.
pub const READY_FILE: &str = "ready.json";

/// What a file holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    /// Resources or state.
    Json,
    /// A node's configuration.
    NodeProperties,
    /// The log of one of Ottla's programs.
    Log,
    /// The log of a Connect worker.
    ConnectLog,
}

/// The clusters' directories at `path`, which is one itself, a `--data-dir` with several, or `.ottla`.
pub fn cluster_dirs(path: &Path) -> Vec<PathBuf> {
    let mut dirs = vec![path.to_owned()];
    dirs.extend(entries(path).unwrap_or_default());
    dirs.extend(entries(&path.join(CLUSTERS)).unwrap_or_default());
    dirs.retain(|dir| DataDir::is_known(dir));
    dirs
}

/// Whether an `ottla up` uses a cluster's directory. If none does, its ports may be another program's.
pub fn is_running(dir: &Path) -> bool {
    matches!(crate::running::holder(dir), Ok(Some(_)))
}

/// The files of a cluster's directory by their paths within it, and the directories that cannot be listed.
pub fn files(dir: &Path) -> Vec<(String, io::Result<FileKind>)> {
    let relative = |path: &Path| path.strip_prefix(dir).unwrap_or(path).to_string_lossy().into_owned();
    let mut files = Vec::new();
    let mut pending = vec![dir.to_owned()];
    while let Some(parent) = pending.pop() {
        let paths = entries(&parent).unwrap_or_else(|error| {
            files.push((relative(&parent), Err(error)));
            Vec::new()
        });

        for path in paths {
            let name = relative(&path);
            let parts: Vec<&str> = name.trim_end_matches(".old").split('/').collect();
            if path.is_dir() && is_searched(&parts) {
                pending.push(path);
            } else if let Some(kind) = kind(&parts) {
                let is_regular = path.symlink_metadata().is_ok_and(|metadata| metadata.is_file());
                files.push((
                    name,
                    if is_regular { Ok(kind) } else { Err(io::Error::other("it is not a regular file")) },
                ));
            }
        }
    }
    files
}

pub(crate) fn record_start(dir: &Path, resources: &[Value], emit: &dyn Fn(Event)) {
    // There is none at a first start.
    let _ = fs::remove_file(dir.join(READY_FILE));
    record(&dir.join(RESOURCES_FILE), &json!(resources), emit);
}

pub(crate) fn record_ready(ready: &Ready, emit: &dyn Fn(Event)) {
    // This fails for a path that is not UTF-8.
    record(&ready.data_dir.join(READY_FILE), &serde_json::to_value(ready).unwrap_or_default(), emit);
}

/// A full disk must not keep the cluster from starting.
fn record(path: &Path, content: &Value, emit: &dyn Fn(Event)) {
    if let Err(error) = write_private(path, content.to_string()) {
        emit(Event::Note(format!("warning: {error}; only 'ottla report' needs that file")));
    }
}

fn is_searched(parts: &[&str]) -> bool {
    match parts {
        [LINKS | "connect"] | [LINKS | "connect", _] => true,
        [name] => name.starts_with("node-"),
        _ => false,
    }
}

fn kind(parts: &[&str]) -> Option<FileKind> {
    match parts {
        [STATE_FILE | RESOURCES_FILE | READY_FILE] | ["connect", _, "status.json"] => Some(FileKind::Json),
        [_, "server.properties"] => Some(FileKind::NodeProperties),
        ["audit.log" | "console.log" | "schema-registry.log" | crate::running::LOG_FILE]
        | [_, "broker.log" | "audit.log"] => Some(FileKind::Log),
        [LINKS, _, name] if name.starts_with("worker-") && name.ends_with(".log") => Some(FileKind::Log),
        ["connect", _, "worker.log"] => Some(FileKind::ConnectLog),
        _ => None,
    }
}

fn entries(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = fs::read_dir(dir)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}
