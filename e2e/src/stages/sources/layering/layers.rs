//! The layers inside a crate: a folder uses only the folders below it.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::{files_matching, names_after};

/// The top-level modules of `coordinator`, from the bottom.
pub(super) const COORDINATOR: &[&str] = &["protocol", "groups", "config", "state", "handlers", "dispatch"];

/// The top-level modules of `node`, from the bottom.
pub(super) const NODE: &[&str] = &[
    "config",
    "metrics",
    "context",
    "raft",
    "logs",
    "remote",
    "replicas",
    "coordinators",
    "shares",
    "backup",
    "transport",
    "network",
    "handlers",
    "lifecycle",
];

/// The modules of `node/src/remote`, from the bottom.
const REMOTE: &[&str] = &[
    "context",
    "failures",
    "store",
    "ownership",
    "read",
    "upload",
    "collect",
    "restore",
    "status",
    "schedule",
];

/// Checks the modules of `node/src/remote`, which reach each other through that module.
pub(super) fn check_remote(sources: &Path) -> Result<()> {
    for file in files_matching(sources, &|_| true)? {
        let path = Path::new(&file).strip_prefix(sources)?;
        let above = remote_uses_above(path, &std::fs::read_to_string(&file)?)?;
        ensure!(above.is_empty(), "{file} uses {above:?}, which is not below it; pass in what it needs");
    }
    Ok(())
}

/// All modules may use the errors and the partition's trait, which are in `remote` itself.
fn remote_uses_above(path: &Path, text: &str) -> Result<Vec<String>> {
    let as_if_root = text.replace("crate::", "node::").replace("node::remote::", "crate::");
    let mut above = uses_above(REMOTE, path, &as_if_root)?;
    above.retain(|name| !["RemoteError", "RemoteErrorKind", "RemoteOwner"].contains(&name.as_str()));
    Ok(above)
}

pub(super) fn check(sources: &Path, layers: &[&str]) -> Result<()> {
    for file in files_matching(sources, &|_| true)? {
        let path = Path::new(&file).strip_prefix(sources)?;
        let is_above_all = ["lib.rs", "tests.rs", "tests"].iter().any(|name| path.starts_with(name));
        if !is_above_all {
            let above = uses_above(layers, path, &std::fs::read_to_string(&file)?)?;
            ensure!(above.is_empty(), "{file} uses {above:?}, which is not below it; pass in what it needs");
        }
    }
    Ok(())
}

/// What the file at `path` takes from the crate's root, other than its own layer and those below.
fn uses_above(layers: &[&str], path: &Path, text: &str) -> Result<Vec<String>> {
    let top = path.iter().next().and_then(|top| Path::new(top).file_stem());
    let level = layers.iter().position(|layer| top.is_some_and(|top| top == *layer));
    let level = level.with_context(|| format!("{} is in none of the layers {layers:?}", path.display()))?;
    let (allowed, above) = layers.split_at(level + 1);

    // A comment may refer to any layer.
    let code: String =
        text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("//")).collect();

    // A re-export of the root may come from any layer.
    let mut names = names_after(&code, "crate::");
    // The helpers in `tests` are compiled only for tests.
    names.retain(|name| !allowed.contains(name) && *name != "tests");
    let to_root = "super::".repeat(path.iter().count());
    names.extend(names_after(&code, &to_root).into_iter().filter(|name| above.contains(name)));
    Ok(names.into_iter().map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_use_of_a_higher_layer_is_found_however_it_is_written() {
        let above = |path, text| uses_above(NODE, Path::new(path), text).unwrap();
        assert_eq!(above("logs/open.rs", "use crate::raft::MetadataCache; use crate::logs::Boot;"), [""; 0]);
        assert_eq!(above("logs/open.rs", "use crate::replicas::Partition;"), ["replicas"]);
        assert_eq!(above("logs/open.rs", "use crate::{raft, replicas};"), ["replicas"]);
        assert_eq!(above("logs/open.rs", "super::super::network::f()"), ["network"]);
        assert_eq!(above("logs.rs", "use super::replicas;"), ["replicas"]);
        assert_eq!(above("logs.rs", "use crate::Node;"), ["Node"]);
        assert!(uses_above(NODE, Path::new("helpers.rs"), "").is_err());
    }

    #[test]
    fn a_part_of_the_remote_storage_uses_only_those_below_it() {
        let above = |path, text| remote_uses_above(Path::new(path), text).unwrap();
        assert_eq!(
            above("read/fetch.rs", "use crate::remote::{RemoteError, store}; use crate::raft;"),
            [""; 0]
        );
        assert_eq!(above("read/fetch.rs", "use crate::remote::upload::Term;"), ["upload"]);
        assert_eq!(above("read/fetch.rs", "use crate::remote::RemoteStorage;"), ["RemoteStorage"]);
        assert_eq!(above("read.rs", "use super::collect::Collector;"), ["collect"]);
    }
}
