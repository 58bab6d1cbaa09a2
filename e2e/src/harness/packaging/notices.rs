//! The licence, the notices and the SBOM that go into every tarball, image and wheel.
//!
//! The tools look at the whole workspace. Their results are narrowed to the crates that the programs of a release link,
//! and each of those must have a licence text and a component.

mod crates;
mod platform;
mod sbom;

use std::collections::BTreeSet;
use std::process::Command;
use std::sync::OnceLock;

use anyhow::{Context as _, Result};
use serde_json::Value;

use super::dist::read;
use crate::harness::context::Context;
use crate::harness::programs::{self, BUILD_LIMIT, Build, PROGRAMS, RELEASE_FEATURES};
use crate::harness::{cache, process};

pub const CRATES: &str = "THIRD-PARTY-NOTICES.txt";
pub const SBOM: &str = "sbom.cdx.json";

/// A name without a directory, and the content.
pub type File = (String, Vec<u8>);
/// The name and the version of a crate.
type CrateId = (String, String);

/// Whether packages get more than `LICENSE`. The tools take minutes to build, so those of quick tests do not.
pub fn are_included(context: &Context) -> bool {
    context.build() == Build::Release || context.full()
}

/// The files, which are made at the first call.
pub fn files(context: &Context) -> Result<Vec<File>> {
    static THIRD_PARTY: OnceLock<Vec<File>> = OnceLock::new();

    let mut files = vec![("LICENSE".to_owned(), read(&context.root().join("LICENSE"))?)];
    if !are_included(context) {
        return Ok(files);
    }

    let third_party = match THIRD_PARTY.get() {
        Some(made) => made,
        None => {
            let made = third_party(context).context("failed to write the third-party notices")?;
            THIRD_PARTY.get_or_init(|| made)
        }
    };
    files.extend_from_slice(third_party);
    Ok(files)
}

fn third_party(context: &Context) -> Result<Vec<File>> {
    let linked = linked_crates(context)?;
    let libraries = platform::libraries()?;

    let mut files = vec![
        (CRATES.to_owned(), crates::notices(context, &linked)?.into_bytes()),
        (SBOM.to_owned(), sbom::document(context, &linked, &libraries)?.into_bytes()),
    ];
    files.extend(libraries.into_iter().map(|library| library.notice));
    Ok(files)
}

/// The crates of other projects in the programs of a release. Macros and build scripts are not linked.
fn linked_crates(context: &Context) -> Result<BTreeSet<CrateId>> {
    let mut tree =
        context.cargo(&["tree", "--locked", "--edges", "normal,no-proc-macro", "--prefix", "none"]);
    tree.args(PROGRAMS.iter().flat_map(|(_, package)| ["--package", package]));
    tree.args(["--no-default-features", "--features", RELEASE_FEATURES, "--target", &programs::host()?]);
    let listing = process::run("cargo tree", &mut tree, BUILD_LIMIT)?.success("cargo tree")?.stdout;

    let ids = listing.lines().filter_map(|line| {
        let mut words = line.split(' ');
        Some((words.next()?.to_owned(), words.next()?.strip_prefix('v')?.to_owned()))
    });
    Ok(ids.filter(|(name, _)| !name.starts_with("ottla-")).collect())
}

fn id_of(package: &Value) -> CrateId {
    let text = |field: &str| package[field].as_str().unwrap_or_default().to_owned();
    (text("name"), text("version"))
}

/// A command that runs a tool from crates.io in the workspace. The tool is built at its first use.
fn tool(context: &Context, name: &str, version: &str, options: &[&str]) -> Result<Command> {
    // Only the comparison of licence texts is worth the time that optimising takes.
    const PROFILE: [&str; 3] = [
        "profile.dev.debug=false",
        "profile.dev.debug-assertions=false",
        "profile.dev.package.spdx.opt-level=3",
    ];

    let dir = cache::product(name, &[version, &PROFILE.concat()], |dir| {
        let mut install =
            context.cargo(&["install", "--quiet", "--locked", "--debug", name, "--version", version]);
        install.args(PROFILE.iter().flat_map(|setting| ["--config", setting]));
        install.args(options).arg("--root").arg(dir).env_remove("CARGO_TARGET_DIR");
        process::run_visibly(name, &mut install, BUILD_LIMIT)
    })?;

    let mut command = Command::new(dir.join("bin").join(name));
    command.current_dir(context.root());
    Ok(command)
}
