//! The top-level modules of a crate form no cycle.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};

use super::{files_matching, names_after};

pub(super) fn check(sources: &Path) -> Result<()> {
    let mut files = Vec::new();
    for file in files_matching(sources, &|_| true)? {
        files.push((Path::new(&file).strip_prefix(sources)?.to_owned(), std::fs::read_to_string(&file)?));
    }
    let cycle = in_cycles(&std::fs::read_to_string(sources.join("lib.rs"))?, &files);
    ensure!(cycle.is_empty(), "the modules {cycle:?} use each other; move what they share to a module below");
    Ok(())
}

/// The modules that are part of a cycle. Comments may refer to any module.
pub(super) fn in_cycles<'a>(root: &str, files: &'a [(PathBuf, String)]) -> Vec<&'a str> {
    let top = |path: &'a Path| Path::new(path.iter().next()?).file_stem()?.to_str();
    let modules: BTreeSet<&str> = files.iter().filter_map(|(path, _)| top(path)).collect();
    let mut owners: BTreeMap<&str, &str> = modules.iter().map(|module| (*module, *module)).collect();
    for module in &modules {
        owners.extend(names_after(root, &format!("use {module}::")).into_iter().map(|name| (name, *module)));
    }

    let mut uses = BTreeSet::new();
    for (path, text) in files {
        let code: String =
            text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("//")).collect();
        let mut names = names_after(&code, "crate::");
        names.extend(names_after(&code, &"super::".repeat(path.iter().count())));
        let pairs = names.into_iter().filter_map(|name| top(path).zip(owners.get(name).copied()));
        uses.extend(pairs.filter(|(user, used)| user != used));
    }

    for through in &modules {
        for pair in modules.iter().flat_map(|user| modules.iter().map(|used| (*user, *used))) {
            if uses.contains(&(pair.0, *through)) && uses.contains(&(*through, pair.1)) {
                uses.insert(pair);
            }
        }
    }

    modules.into_iter().filter(|module| uses.contains(&(*module, *module))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cycle_is_found_through_a_folder_and_a_re_export() {
        let files = |last: &str| {
            [
                ("a.rs", "use crate::b;"),
                ("b/x.rs", "super::super::c::f()"),
                ("c.rs", last),
                ("d.rs", "crate::a"),
            ]
            .map(|(path, text)| (PathBuf::from(path), text.to_owned()))
        };
        assert_eq!(in_cycles("pub use a::Item;", &files("x: crate::Item")), ["a", "b", "c"]);
        assert_eq!(in_cycles("pub use a::Item;", &files("/// [`crate::Item`]")), [""; 0]);
    }
}
