//! Checks that the tests of each package get the features of the workspace's build, so that `cargo test -p` reuses it.
//!
//! The features come from `cargo tree`, so nothing is compiled.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, bail, ensure};

use crate::harness::context::Context;
use crate::harness::tally::Checks;
use crate::harness::toolchains::cargo::LIMIT;
use crate::harness::{process, programs};

const HACK_PACKAGE: &str = "ottla-workspace-hack";
const HACK_MANIFEST: &str = "e2e/workspace-hack/Cargo.toml";
/// How many characters `cargo tree` indents each level by.
const INDENT: usize = 4;

/// The enabled features of each library in a build.
type Features = BTreeMap<Library, BTreeSet<String>>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Library {
    name: String,
    version: String,
    user: User,
}

/// What a library is compiled for. Cargo resolves the features of each kind separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum User {
    Program,
    MacroOrBuildScript,
}

pub(super) fn check(context: &Context, checks: &mut Checks) -> Result<()> {
    let host = programs::host()?;
    let workspace = resolve(context, &host, &["--workspace"])?;

    let without_tests = ["--workspace", "--exclude", HACK_PACKAGE, "--edges", "no-dev"];
    let without_tests = resolve(context, &host, &without_tests)?;
    checks.check("no feature is enabled only for tests", check_programs(&without_tests, &workspace));

    for package in context.metadata()?["packages"].as_array().context("no packages")? {
        let name = package["name"].as_str().context("a package has no name")?;
        let alone = resolve(context, &host, &["--package", name])?;
        checks.check(
            format_args!("`cargo test -p {name}` reuses the workspace's build"),
            check_package(&alone, &workspace),
        );
    }
    Ok(())
}

fn resolve(context: &Context, host: &str, selection: &[&str]) -> Result<Features> {
    // Without `--target`, the tree merges a library of macros with the same library of programs.
    let mut cargo = context.cargo(&["tree", "--target", host, "--format", "{p}|{f}"]);
    cargo.args(["--charset", "ascii", "--color", "never"]).args(selection);
    let tree = process::run("cargo tree", &mut cargo, LIMIT)?.success("cargo tree")?.stdout;

    let features = parse(&tree)?;
    ensure!(!features.is_empty(), "`cargo tree {}` listed no package", selection.join(" "));
    Ok(features)
}

fn parse(tree: &str) -> Result<Features> {
    let mut features = Features::new();
    // For each ancestor of the current line, what its next dependency is compiled for.
    let mut ancestors: Vec<User> = Vec::new();

    for line in tree.lines().filter(|line| !line.is_empty()) {
        let text = line.trim_start_matches(['|', '`', '-', ' ']);
        let depth = (line.len() - text.len()) / INDENT;
        ancestors.truncate(depth);
        let inherited = ancestors.last().copied().unwrap_or(User::Program);

        // A heading has the depth of the package whose dependencies follow.
        if text.starts_with('[') {
            let is_build = text == "[build-dependencies]";
            ancestors.push(if is_build { User::MacroOrBuildScript } else { inherited });
            continue;
        }

        let unexpected = || format!("`cargo tree` printed an unexpected line: {line}");
        let (package, enabled) = text.trim_end_matches(" (*)").rsplit_once('|').with_context(unexpected)?;
        let (name, rest) = package.split_once(" v").with_context(unexpected)?;
        let version = rest.split(' ').next().unwrap_or(rest);
        let user = if rest.contains("(proc-macro)") { User::MacroOrBuildScript } else { inherited };
        ancestors.push(user);

        let library = Library { name: name.to_owned(), version: version.to_owned(), user };
        features.insert(library, enabled.split_terminator(',').map(str::to_owned).collect());
    }
    Ok(features)
}

/// Fails if tests add a feature to a library of the programs, which would then differ from those of a release.
fn check_programs(without_tests: &Features, workspace: &Features) -> Result<()> {
    let mut lines = Vec::new();
    for (Library { name, version, .. }, features) in missing(without_tests, workspace) {
        lines.push(format!("{name} {version}: {features:?}"));
    }
    ensure!(
        lines.is_empty(),
        "no program needs these features; remove them from {HACK_MANIFEST} and from any [dev-dependencies] \
         (`cargo tree -e features -i NAME` shows who enables them):\n{}",
        lines.join("\n")
    );
    Ok(())
}

fn check_package(alone: &Features, workspace: &Features) -> Result<()> {
    let missing = missing(alone, workspace);
    if missing.is_empty() {
        return Ok(());
    }

    ensure!(
        alone.keys().any(|library| library.name == HACK_PACKAGE),
        "its libraries get other features; add `workspace-hack.workspace = true` to its [dev-dependencies]"
    );

    let fixes: Vec<String> = missing.iter().map(|(library, features)| fix(library, features)).collect();
    bail!("its libraries lack features; add them, merging with an entry that exists:\n{}", fixes.join("\n"))
}

/// The features that the libraries of `part` have only in the workspace's build.
fn missing<'a>(part: &'a Features, workspace: &'a Features) -> Vec<(&'a Library, Vec<&'a String>)> {
    let mut missing = Vec::new();
    for (library, enabled) in part {
        let in_workspace = workspace.get(library).unwrap_or(enabled);
        let features: Vec<&String> = in_workspace.difference(enabled).collect();
        if !features.is_empty() {
            missing.push((library, features));
        }
    }
    missing
}

/// The line of a manifest that enables these features, and where it belongs.
fn fix(library: &Library, features: &[&String]) -> String {
    let Library { name, version, user } = library;

    // If the hack depended on one of our crates, every package's tests would compile that crate after an edit.
    if let Some(ours) = name.strip_prefix("ottla-") {
        return format!(
            "in the package's [dev-dependencies]: {ours} = {{ workspace = true, features = {features:?} }}"
        );
    }

    let section = match user {
        User::Program => "dependencies",
        User::MacroOrBuildScript => "build-dependencies",
    };
    format!(
        "in [{section}] of {HACK_MANIFEST}: \
         {name} = {{ version = \"{version}\", default-features = false, features = {features:?} }}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const WORKSPACE: &str = "\
ottla-env v0.5.0 (/ottla/broker/env)|machine
|-- libc v0.2.1|std
|   [build-dependencies]
|   `-- cc v1.0.0|
|       `-- libc v0.2.1|extra
`-- thiserror v2.0.0 (proc-macro)|
    `-- syn v2.0.0|full,visit
[dev-dependencies]
`-- ottla-workspace-hack v0.5.0 (/ottla/e2e/workspace-hack)|
    `-- libc v0.2.1|std (*)
";

    /// The error for a package whose tree is the workspace's with one replacement.
    fn error_with(from: &str, to: &str) -> String {
        let alone = parse(&WORKSPACE.replace(from, to)).unwrap();
        check_package(&alone, &parse(WORKSPACE).unwrap()).unwrap_err().to_string()
    }

    #[test]
    fn equal_features_pass() {
        let workspace = parse(WORKSPACE).unwrap();
        check_package(&workspace, &workspace).unwrap();
        check_programs(&workspace, &workspace).unwrap();
    }

    #[test]
    fn a_missing_feature_is_reported_with_the_line_that_adds_it() {
        for (from, to, place, line_end) in [
            ("|std", "|", "in [dependencies] of", r#"features = ["std"] }"#),
            ("|extra", "|", "in [build-dependencies] of", r#"features = ["extra"] }"#),
            ("|full,visit", "|full", "in [build-dependencies] of", r#"features = ["visit"] }"#),
            ("|machine", "|", "[dev-dependencies]: env = ", r#"features = ["machine"] }"#),
        ] {
            let error = error_with(from, to);
            assert_eq!(error.lines().count(), 2, "{error}");
            assert!(error.contains(place) && error.ends_with(line_end), "{error}");
        }
    }

    #[test]
    fn a_package_without_the_hack_is_told_to_add_it() {
        let alone = parse("ottla-new v0.5.0 (/ottla/broker/new)|\n`-- libc v0.2.1|\n").unwrap();
        let error = check_package(&alone, &parse(WORKSPACE).unwrap()).unwrap_err();
        assert!(error.to_string().contains("workspace-hack.workspace = true"), "{error}");
    }

    #[test]
    fn a_feature_that_only_tests_enable_is_named() {
        let without_tests = parse(&WORKSPACE.replace("|std", "|")).unwrap();
        let error = check_programs(&without_tests, &parse(WORKSPACE).unwrap()).unwrap_err();
        assert!(error.to_string().ends_with(r#"libc 0.2.1: ["std"]"#), "{error}");
    }
}
