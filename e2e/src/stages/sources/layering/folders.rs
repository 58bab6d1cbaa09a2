//! The folders of the large crates: each uses only those below it, and the modules of some form no cycle.
//!
//! Tests are exempt. One test of a rule covers all kinds, and one of a hint needs the whole command line.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};

use super::{files_matching, modules, names_after};

/// The folders of `cli`, from the bottom.
pub(super) const CLI: &[&str] = &["terminal", "session", "operations", "compat", "commands"];

/// The folders of `plan`, from the bottom.
pub(super) const PLAN: &[&str] = &["objects", "rules", "kinds", "cluster"];

/// The folders whose modules form no cycle, each with the sources of its crate.
pub(super) const WITHOUT_CYCLES: [(&str, &str); 9] = [
    ("broker/bucket/src", "cloud"),
    ("operator/cli/src", "commands"),
    ("operator/cli/src", "compat"),
    ("operator/cli/src", "operations"),
    ("operator/cli/src", "session"),
    ("operator/cli/src", "terminal"),
    ("operator/plan/src", "kinds"),
    ("operator/plan/src", "objects"),
    ("operator/plan/src", "rules"),
];

/// The files beside the folders: a crate's root, and the generator of the page of commands.
const ABOVE_ALL: [&str; 3] = ["lib.rs", "main.rs", "commands_page.rs"];

/// Checks that each file of a crate is in one of `folders`, and uses none that comes later in that list.
pub(super) fn check_order(root_file: &Path, folders: &[&str]) -> Result<()> {
    let sources = root_file.parent().context("a crate's root is in a directory")?;
    let root = std::fs::read_to_string(root_file)?;

    for (path, code) in code_without_tests(sources)? {
        if ABOVE_ALL.iter().any(|name| path == Path::new(name)) {
            continue;
        }
        let above = uses_above(&root, folders, &path, &code)?;
        ensure!(
            above.is_empty(),
            "{} uses {above:?}, which is not below it; move what it needs to a folder below",
            path.display()
        );
    }
    Ok(())
}

/// Checks that the modules of one top-level folder of a crate form no cycle.
pub(super) fn check_cycles(sources: &Path, folder: &str) -> Result<()> {
    let directory = sources.join(folder);
    let root = std::fs::read_to_string(directory.with_extension("rs"))?;
    let mut files = code_without_tests(&directory)?;
    for (_, code) in &mut files {
        *code = as_if_root(code, folder);
    }

    let cycle = modules::in_cycles(&root, &files);
    ensure!(cycle.is_empty(), "the modules {cycle:?} use each other; move what they share to a module below");
    Ok(())
}

/// The code as it would be if `folder` were the root of its crate.
fn as_if_root(code: &str, folder: &str) -> String {
    code.replace("crate::", "outside::").replace(&format!("outside::{folder}::"), "crate::")
}

/// The files below a directory by their relative paths, without comments and tests.
fn code_without_tests(directory: &Path) -> Result<Vec<(PathBuf, String)>> {
    let mut files = Vec::new();
    for file in files_matching(directory, &|_| true)? {
        let path = Path::new(&file).strip_prefix(directory)?.to_owned();
        if path.iter().any(|part| part == "tests" || part == "tests.rs") {
            continue;
        }

        let text = std::fs::read_to_string(&file)?;
        let before_tests = text.split("\n#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        let is_code = |line: &&str| !line.trim_start().starts_with("//");
        files.push((path, before_tests.split_inclusive('\n').filter(is_code).collect()));
    }
    Ok(files)
}

/// What the file at `path` takes from higher folders, or from the items of the crate's root itself.
fn uses_above(root: &str, folders: &[&str], path: &Path, code: &str) -> Result<Vec<String>> {
    let top = path.iter().next().and_then(|top| Path::new(top).file_stem()?.to_str());
    let level = top.and_then(|top| folders.iter().position(|folder| *folder == top));
    let level = level.with_context(|| format!("{} is in none of the folders {folders:?}", path.display()))?;
    let (below, above) = folders.split_at(level + 1);

    let mut allowed = below.to_vec();
    allowed.extend(below.iter().flat_map(|folder| re_exports(root, folder)));

    let mut names = names_after(code, "crate::");
    names.retain(|name| !allowed.contains(name));
    let to_root = "super::".repeat(path.iter().count());
    names.extend(names_after(code, &to_root).into_iter().filter(|name| above.contains(name)));
    Ok(names.into_iter().map(str::to_owned).collect())
}

/// The names that a crate's root exports from one of its folders.
fn re_exports<'a>(root: &'a str, folder: &str) -> Vec<&'a str> {
    let start = format!("pub use {folder}::");
    let paths = root.split(start.as_str()).skip(1).filter_map(|rest| rest.split(';').next());
    let lists = paths.filter_map(|path| path.rsplit("::").next());
    let names = lists.flat_map(|list| list.split(['{', '}', ',', ' ', '\n']));
    names.filter(|name| !name.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_use_of_a_higher_folder_is_found_also_behind_a_re_export() {
        let root = "pub use objects::reason::{Reason, condition};\npub use cluster::Plan;";
        let above = |path, code| uses_above(root, PLAN, Path::new(path), code).unwrap();

        assert_eq!(above("rules/a.rs", "use crate::{Reason, condition}; use crate::objects::pki;"), [""; 0]);
        assert_eq!(above("rules/a.rs", "use crate::kinds::topics::ManagedTopic;"), ["kinds"]);
        assert_eq!(above("rules/a.rs", "use crate::{Plan, Reason};"), ["Plan"]);
        assert_eq!(above("rules/a.rs", "super::super::cluster::plan()"), ["cluster"]);
        assert!(uses_above(root, PLAN, Path::new("helpers.rs"), "").is_err());
    }

    #[test]
    fn a_cycle_within_a_folder_is_found() {
        let cycle = |links: &str| {
            let files = [("users.rs", "use crate::kinds::links::f;"), ("links/user.rs", links)]
                .map(|(path, code)| (PathBuf::from(path), as_if_root(code, "kinds")));
            modules::in_cycles("", &files).join(" ")
        };

        assert_eq!(cycle("use crate::kinds::users::g;"), "links users");
        assert_eq!(cycle("use super::super::users::g;"), "links users");
        assert_eq!(cycle("use crate::rules::users::g;"), "");
    }
}
