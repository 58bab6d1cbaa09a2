//! The layers of `plan::cluster`: a step uses only earlier steps, and what is below all steps.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::{files_matching, names_after};

/// The modules, from the bottom. Those of one layer may use each other.
const LAYERS: [&[&str]; 9] = [
    // `ottla up` and the command line use these two without a `KafkaCluster`.
    &["balance", "throttle"],
    &["change", "facts", "live", "names", "problem"],
    &["own_pods"],
    &["validate"],
    &["build"],
    &["decide"],
    &["compare"],
    // The function `plan` runs all four steps.
    &["plan", "roll", "scale"],
    &["status", "forecast", "tests"],
];

pub(super) fn check(cluster: &Path) -> Result<()> {
    let root = std::fs::read_to_string(cluster.with_extension("rs"))?;
    let levels = levels(&root);
    let mut found = Vec::new();
    for file in files_matching(cluster, &|_| true)? {
        let path = Path::new(&file).strip_prefix(cluster)?;
        let above = uses_above(&levels, path, &std::fs::read_to_string(&file)?)?;
        found.extend((!above.is_empty()).then(|| format!("{} uses {above:?}", path.display())));
    }
    ensure!(found.is_empty(), "{}; move what an earlier step needs to `live`", found.join("; "));
    Ok(())
}

/// The layer of each module, and of each item that `cluster.rs` takes from one.
fn levels(root: &str) -> BTreeMap<&str, usize> {
    let modules = (0..).zip(LAYERS).flat_map(|(level, names)| names.iter().map(move |name| (*name, level)));
    let mut levels: BTreeMap<&str, usize> = modules.collect();
    for path in root.split("use ").skip(1).filter_map(|rest| rest.split(';').next()) {
        let Some(level) = path.split("::").next().and_then(|module| levels.get(module)).copied() else {
            continue;
        };
        for name in path.rsplit("::").take(1).flat_map(|list| list.split(['{', '}', ',', ' ', '\n'])) {
            levels.entry(name).or_insert(level);
        }
    }
    levels
}

/// What the file at `path` takes from higher layers. Comments may refer to any.
fn uses_above(levels: &BTreeMap<&str, usize>, path: &Path, text: &str) -> Result<Vec<String>> {
    let top = path.iter().next().and_then(|top| Path::new(top).file_stem()?.to_str());
    let level = top.and_then(|top| LAYERS.iter().position(|layer| layer.contains(&top)));
    let level = level.with_context(|| format!("{} is in none of the layers {LAYERS:?}", path.display()))?;
    let code: String =
        text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("//")).collect();
    let mut names = names_after(&code, "crate::cluster::");
    names.extend(names_after(&code, &"super::".repeat(path.iter().count())));
    names.retain(|name| levels.get(name).is_some_and(|used| *used > level));
    Ok(names.into_iter().map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_use_of_a_later_step_is_found_also_behind_a_re_export() {
        let levels = levels("pub use compare::Plan;\npub use live::pods::{Broker,\n brokers};");
        let above = |path, text| uses_above(&levels, Path::new(path), text).unwrap();
        assert_eq!(above("build/a.rs", "use crate::cluster::{Broker, Plan, validate};"), ["Plan"]);
        assert_eq!(above("build.rs", "/// [`super::Plan`]\nuse super::decide::Allowed;"), ["decide"]);
        assert_eq!(above("live/a.rs", "super::super::build::f()"), ["build"]);
        assert!(uses_above(&levels, Path::new("helpers.rs"), "").is_err());
    }
}
