//! Stage `layering`: dependencies between crates match the table in `docs/ARCHITECTURE.md`, and the rules within crates hold.

mod folders;
mod injected_bugs;
mod layers;
mod modules;
mod plan;
mod stages;
mod unrun_tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

const PREFIX: &str = "ottla-";
/// The crates that may name `wire::frame`, besides `wire` itself.
const FRAME_USERS: [&str; 4] = ["wire", "client", "node", "fuzz"];
/// The test of the node's framing, which is in `server` to share its compiled node.
const FRAME_TEST: &str = "server/tests/start/in_process.rs";
/// The crates that may use `env`'s feature `machine`: the programs and their shared code. The others are given an `Env`.
const MACHINE_USERS: [&str; 16] = [
    "perf",
    "bucket",
    "http-client",
    "console",
    "registry",
    "registry-client",
    "connectors",
    "process",
    "credentials",
    "server",
    "cli",
    "local",
    "reconciler",
    "agent",
    "mirror",
    "e2e",
];
/// The calls that remove something from a cluster, and the only files of the operator that make them, once each. There they
/// need a proof from `gate`, except for the operator's own Services.
const DESTRUCTIVE_CALLS: [(&str, &[&str]); 6] = [
    // A Connect worker stores nothing, so its PDB is enough.
    (".evict(", &["reconciler/src/cluster/roll.rs", "reconciler/src/connects/workers.rs"]),
    (
        ".delete(",
        &[
            // A connector that a resource owned; its offsets stay.
            "connectors/src/reconcile.rs",
            "local/src/connect/statuses.rs",
            "reconciler/src/cluster/roll.rs",
            "reconciler/src/cluster/scale.rs",
            // A StatefulSet whose volume template is corrected; its pods and PVCs stay.
            "reconciler/src/cluster/write.rs",
            // A Connect worker without a PVC that Kubernetes has already evicted from a lost node.
            "reconciler/src/connects/workers.rs",
            "reconciler/src/links/objects.rs",
            // The kept Secret of a deleted user, which Kubernetes would otherwise have collected with its resource.
            "reconciler/src/users/departure.rs",
            // A subject is soft-deleted, so its records stay readable.
            "registrar/src/lib.rs",
        ],
    ),
    // The PVC of a lost volume needs `MayStartEmpty`, and its pod was never scheduled.
    (".delete_opt(", &["reconciler/src/cluster/lost_volumes.rs", "reconciler/src/cluster/write.rs"]),
    // Scaling down; the call in `write.rs` refuses an object that would terminate a pod.
    ("applied.apply(", &["reconciler/src/cluster/scale.rs", "reconciler/src/cluster/write.rs"]),
    (".unregister_broker(", &["gate/src/decommission.rs"]),
    (".unregister_controller(", &["gate/src/decommission.rs"]),
];

/// One row of the table.
#[derive(Debug, PartialEq, Eq)]
struct Row {
    folder: String,
    may_use: BTreeSet<String>,
}

/// One crate of the workspace.
#[derive(Debug)]
struct Crate {
    folder: String,
    /// Our crates that it depends on, tests aside.
    uses: BTreeSet<String>,
    /// Whether it has `env`'s feature `machine`, tests aside.
    has_machine: bool,
}

/// Checks the crates against the table and the table against the crates, then the rules within crates.
pub fn run(context: &Context) -> Result<Tally> {
    let text = std::fs::read_to_string(context.root().join("docs/ARCHITECTURE.md"))?;
    let rows = rows(&text);
    let crates = crates(context)?;
    let mut checks = Checks::new();
    for (name, krate) in &crates {
        let Some(row) = rows.get(name) else {
            checks.that(name, false, "is not in the table of docs/ARCHITECTURE.md");
            continue;
        };

        checks.that(
            format_args!("{name} is where the table says"),
            row.folder == krate.folder,
            format_args!("it is in {}, not in {}", krate.folder, row.folder),
        );

        let forbidden: Vec<&String> = krate.uses.difference(&row.may_use).collect();
        checks.that(
            format_args!("{name} uses only the crates of its row"),
            forbidden.is_empty(),
            format_args!("it also uses {forbidden:?}"),
        );

        if krate.folder == "broker" {
            let is_outside = |used: &&String| crates.get(*used).is_some_and(|used| used.folder != "broker");
            let outside: Vec<&String> = krate.uses.iter().filter(is_outside).collect();
            checks.that(
                format_args!("{name} uses only crates of broker/"),
                outside.is_empty(),
                format_args!("it uses {outside:?}"),
            );
        }
    }

    for name in rows.keys() {
        checks.that(format_args!("row {name}"), crates.contains_key(name), "there is no such crate");
    }

    checks.check("the table has no cycle", acyclic(&rows));
    for (name, layers) in [("node", layers::NODE), ("coordinator", layers::COORDINATOR)] {
        let sources = context.root().join("broker").join(name).join("src");
        checks.check(format_args!("no folder of {name} uses one above it"), layers::check(&sources, layers));
    }
    checks.check(
        "no part of the remote storage uses one above it",
        layers::check_remote(&context.root().join("broker/node/src/remote")),
    );
    for (root_file, folders) in
        [("operator/cli/src/main.rs", folders::CLI), ("operator/plan/src/lib.rs", folders::PLAN)]
    {
        checks.check(
            format_args!("no folder beside {root_file} uses one above it"),
            folders::check_order(&context.root().join(root_file), folders),
        );
    }
    for (sources, folder) in folders::WITHOUT_CYCLES {
        checks.check(
            format_args!("the modules of {sources}/{folder} form no cycle"),
            folders::check_cycles(&context.root().join(sources), folder),
        );
    }
    checks.check(
        "no step of a plan uses a later one",
        plan::check(&context.root().join("operator/plan/src/cluster")),
    );
    checks.check(
        "the modules of mirror form no cycle",
        modules::check(&context.root().join("operator/mirror/src")),
    );
    checks.check(
        "injected bugs stand on lines of their own",
        injected_bugs::check(&context.root().join("broker")),
    );
    checks.check("no stage imports another", stages::check(&context.root().join("e2e/src")));
    checks.check("`cargo test` runs every test", unrun_tests::check(context));

    for (call, files) in DESTRUCTIVE_CALLS {
        checks.check(
            format_args!("the callers of {call}"),
            is_called_only_in(&context.root().join("operator"), call, files),
        );
    }

    for (name, krate) in &crates {
        checks.that(
            format_args!("{name} uses env's feature machine only if it is a program"),
            !krate.has_machine || MACHINE_USERS.contains(&name.as_str()),
            "it has env's feature machine",
        );

        if FRAME_USERS.contains(&name.as_str()) {
            continue;
        }

        let dir = context.root().join(&krate.folder).join(if krate.folder == *name { "" } else { name });
        let mut users = Vec::new();
        for part in ["src", "tests"].map(|part| dir.join(part)).iter().filter(|part| part.exists()) {
            users.extend(files_matching(part, &names_frame)?);
        }

        users.retain(|file| !file.ends_with(FRAME_TEST));
        checks.that(
            format_args!("{name} does not use wire::frame"),
            users.is_empty(),
            format_args!("{users:?} name wire::frame"),
        );
    }
    Ok(checks.tally())
}

/// The rows of the section "Crates".
fn rows(text: &str) -> BTreeMap<String, Row> {
    let section = text.split("\n## ").find(|section| section.starts_with("Crates")).unwrap_or_default();
    let names =
        |cell: &str| -> BTreeSet<String> { cell.split('`').skip(1).step_by(2).map(str::to_owned).collect() };
    section
        .lines()
        .filter_map(|line| {
            let cells: Vec<&str> = line.strip_prefix("| `")?.split('|').map(str::trim).collect();
            let [name, _purpose, _invariant, folder, may_use, ..] = cells[..] else { return None };
            Some((
                name.trim_end_matches('`').to_owned(),
                Row { folder: folder.to_owned(), may_use: names(may_use) },
            ))
        })
        .collect()
}

fn crates(context: &Context) -> Result<BTreeMap<String, Crate>> {
    let metadata = context.metadata()?;
    let packages = metadata["packages"].as_array().context("no packages")?;
    packages
        .iter()
        .map(|package| {
            let name = package["name"].as_str().context("no name")?;
            let manifest = Path::new(package["manifest_path"].as_str().context("no manifest")?);
            let folder = manifest
                .strip_prefix(context.root())?
                .components()
                .next()
                .context("a crate at the top")?
                .as_os_str()
                .to_string_lossy()
                .into_owned();

            let dependencies = package["dependencies"].as_array().context("no dependencies")?;
            let used = || dependencies.iter().filter(|dependency| dependency["kind"].as_str() != Some("dev"));
            let uses = used()
                .filter_map(|dependency| dependency["name"].as_str()?.strip_prefix(PREFIX))
                .map(str::to_owned)
                .collect();
            let has_machine = used().any(|dependency| {
                let features = dependency["features"].as_array();
                dependency["name"] == "ottla-env" && features.is_some_and(|f| f.contains(&"machine".into()))
            });
            let name = name.strip_prefix(PREFIX).unwrap_or(name).to_owned();
            Ok((name, Crate { folder, uses, has_machine }))
        })
        .collect()
}

/// Fails if the rows allow a dependency cycle.
fn acyclic(rows: &BTreeMap<String, Row>) -> Result<()> {
    let mut left: BTreeMap<&String, &Row> = rows.iter().collect();
    while !left.is_empty() {
        let free: Vec<&String> = left
            .iter()
            .filter(|(_, row)| !row.may_use.iter().any(|used| left.contains_key(used)))
            .map(|(name, _)| *name)
            .collect();
        ensure!(!free.is_empty(), "these use each other: {:?}", left.keys());
        left.retain(|name, _| !free.contains(name));
    }
    Ok(())
}

/// Whether a call is made in these files alone, once in each.
fn is_called_only_in(operator: &Path, call: &str, files: &[&str]) -> Result<()> {
    let mut found = Vec::new();
    for krate in std::fs::read_dir(operator)? {
        let sources = krate?.path().join("src");
        // The command line acts at its user's request, not by itself.
        if sources.ends_with("cli/src") {
            continue;
        }
        found.extend(files_matching(&sources, &|text| text.contains(call))?);
    }

    found.sort();
    let files: Vec<String> = files.iter().map(|file| operator.join(file).display().to_string()).collect();
    ensure!(found == files, "it is in {found:?}");

    for file in files {
        let count = std::fs::read_to_string(&file)?.matches(call).count();
        ensure!(count == 1, "{file} has it {count} times");
    }
    Ok(())
}

fn files_matching(dir: &Path, matches: &dyn Fn(&str) -> bool) -> Result<Vec<String>> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir).with_context(|| dir.display().to_string())? {
        let path = entry?.path();
        if path.is_dir() {
            found.extend(files_matching(&path, matches)?);
        } else if path.extension().is_some_and(|extension| extension == "rs")
            && !path.ends_with("layering.rs")
            && matches(&std::fs::read_to_string(&path)?)
        {
            found.push(path.display().to_string());
        }
    }
    Ok(found)
}

/// Whether a file names `wire::frame`, also as `use wire::{…, frame}`.
fn names_frame(text: &str) -> bool {
    names_after(text, "wire::").contains(&"frame")
}

/// The name after each `prefix`, or all names of the list in braces that follows it.
fn names_after<'a>(text: &'a str, prefix: &str) -> Vec<&'a str> {
    let words = |text: &'a str| text.split(|c: char| !c.is_alphanumeric() && c != '_');
    let mut names = Vec::new();
    for rest in text.split(prefix).skip(1) {
        let Some(list) = rest.strip_prefix('{') else {
            names.extend(words(rest).next());
            continue;
        };
        let mut depth = 1;
        let end = list.find(|c| {
            depth += i32::from(c == '{') - i32::from(c == '}');
            depth == 0
        });
        names.extend(words(&list[..end.unwrap_or(0)]));
    }

    names.retain(|name| !name.is_empty());
    names
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::harness::programs::Build;

    #[test]
    fn the_workspace_is_as_the_architecture_says() {
        let tally = run(&Context::new(Build::Dev, None).expect("workspace")).expect("readable");
        assert_eq!(tally.failed, 0);
        assert!(tally.passed > 0);
    }

    #[test]
    fn a_cycle_is_found() {
        let text =
            "\n## Crates\n| `a` | for `e` | holds | x | `b` | |\n| `b` | for `e` | holds | x | `a` | |\n";
        assert!(acyclic(&rows(text)).is_err());
    }

    #[test]
    fn frames_are_found_however_they_are_named() {
        for text in [
            "use wire::frame;",
            "wire::frame::request(",
            "use wire::{ApiKey, Version,\n    frame};",
            "use wire::{a::{B, C}, frame::{D}};",
        ] {
            assert!(names_frame(text), "{text}");
        }
        for text in
            ["use wire::{ApiKey};\nlet frame = 1;", "wire::framework", "a::frame", "use wire::{A::frame_b};"]
        {
            assert!(!names_frame(text), "{text}");
        }
    }

    #[test]
    fn rows_are_read() {
        let rows = rows(
            "# t\n\n## Crates\n\n| crate | where |\n|---|---|\n| `a` | for `e` | holds | x | `b` `c` | text `d` |\n\n## More\n| `z` | for `e` | holds | x | | |\n",
        );
        let may_use = ["b".to_owned(), "c".to_owned()].into();
        assert_eq!(rows, [("a".to_owned(), Row { folder: "x".to_owned(), may_use })].into());
    }
}
