//! The layers of `broker/node`: a folder uses only the folders below it.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::{files_matching, names_after};

/// The top-level modules, from the bottom.
const LAYERS: [&str; 13] = [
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
    "network",
    "handlers",
    "lifecycle",
];

pub(super) fn check(sources: &Path) -> Result<()> {
    for file in files_matching(sources, &|_| true)? {
        let path = Path::new(&file).strip_prefix(sources)?;
        if path != Path::new("lib.rs") {
            let above = uses_above(path, &std::fs::read_to_string(&file)?)?;
            ensure!(above.is_empty(), "{file} uses {above:?}, which is not below it; pass in what it needs");
        }
    }
    Ok(())
}

/// What the file at `path` takes from the crate's root, other than its own layer and those below.
fn uses_above(path: &Path, text: &str) -> Result<Vec<String>> {
    let top = path.iter().next().and_then(|top| Path::new(top).file_stem());
    let level = LAYERS.iter().position(|layer| top.is_some_and(|top| top == *layer));
    let level = level.with_context(|| format!("{} is in none of the layers {LAYERS:?}", path.display()))?;
    let (allowed, above) = LAYERS.split_at(level + 1);
    // A re-export of the root may come from any layer.
    let mut names = names_after(text, "crate::");
    names.retain(|name| !allowed.contains(name));
    let to_root = "super::".repeat(path.iter().count());
    names.extend(names_after(text, &to_root).into_iter().filter(|name| above.contains(name)));
    Ok(names.into_iter().map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_use_of_a_higher_layer_is_found_however_it_is_written() {
        let above = |path, text| uses_above(Path::new(path), text).unwrap();
        assert_eq!(above("logs/open.rs", "use crate::raft::MetadataCache; use crate::logs::Boot;"), [""; 0]);
        assert_eq!(above("logs/open.rs", "use crate::replicas::Partition;"), ["replicas"]);
        assert_eq!(above("logs/open.rs", "use crate::{raft, replicas};"), ["replicas"]);
        assert_eq!(above("logs/open.rs", "super::super::network::f()"), ["network"]);
        assert_eq!(above("logs.rs", "use super::replicas;"), ["replicas"]);
        assert_eq!(above("logs.rs", "use crate::Node;"), ["Node"]);
        assert!(uses_above(Path::new("helpers.rs"), "").is_err());
    }
}
