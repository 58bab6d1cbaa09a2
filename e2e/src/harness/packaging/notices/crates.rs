//! The licence texts of the linked crates, from `cargo-about`.
//!
//! That tool finds one text for each licence of a crate. It misses the `NOTICE` files that Apache-2.0 requires, and the
//! licences of what a crate bundles, such as a C library or Unicode's tables. Where it does not recognize a crate's own
//! file, it takes the licence's standard text, which names no copyright holder. All those files are added here.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::{CrateId, id_of, tool};
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::programs::{self, BUILD_LIMIT};

const INTRODUCTION: &str = "\
Ottla's programs contain the Rust crates below, unchanged. The source code of each, including those under the Mozilla
Public License, is at https://crates.io/crates/NAME/VERSION.
";

pub fn notices(context: &Context, linked: &BTreeSet<CrateId>) -> Result<String> {
    let about = about(context)?;
    let mut text = INTRODUCTION.to_owned() + &licence_texts(&about, linked)?;
    let unrecognized = with_standard_text(&about);

    for entry in about["crates"].as_array().context("cargo-about lists no crates")? {
        let package = &entry["package"];
        let (name, version) = id_of(package);
        if !linked.contains(&(name.clone(), version.clone())) {
            continue;
        }

        let manifest = Path::new(package["manifest_path"].as_str().context("a crate has no manifest")?);
        let dir = manifest.parent().context("a manifest is in no directory")?;
        let with_licences = name.ends_with("-sys") || unrecognized.contains(&id_of(package));
        for file in further_files(dir, with_licences)? {
            let title = format!("{} of {name} {version}", file.strip_prefix(dir)?.display());
            text += &section(&title, &String::from_utf8_lossy(&fs::read(&file)?));
        }
    }
    Ok(text)
}

fn about(context: &Context) -> Result<Value> {
    let rules = fs::read_to_string(context.root().join("deny.toml"))?;
    let allowed = rules.split_once("\nallow = [").and_then(|(_, rest)| rest.split_once("\n]"));
    let (allowed, _) = allowed.context("deny.toml has no list `allow`")?;

    let dir = context.scratch("about")?;
    let config = dir.join("about.toml");
    // Without a limit on the depth, the tool compares every source file with every licence.
    fs::write(&config, format!("accepted = [{allowed}\n]\nignore-dev-dependencies = true\nmax-depth = 1\n"))?;

    let output = dir.join("about.json");
    let mut about = tool(context, "cargo-about", "0.9.3", &["--features", "cli"])?;
    about.args(["generate", "--workspace", "--all-features", "--frozen", "--format", "json"]);
    about
        .args(["--target", &programs::host()?])
        .arg("--config")
        .arg(config)
        .arg("--output-file")
        .arg(&output);

    // `--frozen` keeps the tool from asking code hosts for texts, and needs all crates to be there.
    process::run("cargo fetch", &mut context.cargo(&["fetch", "--locked"]), BUILD_LIMIT)?
        .success("cargo fetch")?;
    process::run("cargo-about", &mut about, BUILD_LIMIT)?.success("cargo-about")?;
    Ok(serde_json::from_slice(&fs::read(output)?)?)
}

/// Each text once, with the linked crates that it covers.
fn licence_texts(about: &Value, linked: &BTreeSet<CrateId>) -> Result<String> {
    let mut text = String::new();
    let mut uncovered = linked.clone();

    for licence in about["licenses"].as_array().context("cargo-about lists no licences")? {
        let users = licence["used_by"].as_array().into_iter().flatten().map(|user| id_of(&user["crate"]));
        let users: BTreeSet<CrateId> = users.filter(|user| linked.contains(user)).collect();
        if users.is_empty() {
            continue;
        }

        let id = licence["id"].as_str().context("a licence has no id")?;
        let terms = licence["text"].as_str().with_context(|| format!("the licence {id} has no text"))?;
        let names: String = users.iter().map(|(name, version)| format!("\n  {name} {version}")).collect();
        text += &section(&format!("{id}, for:{names}"), terms);
        uncovered = &uncovered - &users;
    }

    ensure!(
        uncovered.is_empty(),
        "cargo-about found no licence text for {uncovered:?}; run `cargo verify licences`"
    );
    Ok(text)
}

/// The crates for which a text is not from a file of their own.
fn with_standard_text(about: &Value) -> BTreeSet<CrateId> {
    let licences = about["licenses"].as_array().into_iter().flatten();
    let standard = licences.filter(|licence| licence["source_path"].is_null());
    let users = standard.flat_map(|licence| licence["used_by"].as_array().into_iter().flatten());
    users.map(|user| id_of(&user["crate"])).collect()
}

/// A crate's notices, and the licence files in its subdirectories. With `with_licences`, also those in `dir` itself.
fn further_files(dir: &Path, with_licences: bool) -> Result<BTreeSet<PathBuf>> {
    let mut found = BTreeSet::new();
    for entry in fs::read_dir(dir).with_context(|| format!("cannot list {}", dir.display()))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().to_uppercase();

        if entry.file_type()?.is_dir() {
            found.extend(further_files(&entry.path(), /* with_licences */ true)?);
        } else if name.starts_with("NOTICE") || with_licences && name.starts_with("LICENSE") {
            found.insert(entry.path());
        }
    }
    Ok(found)
}

fn section(title: &str, text: &str) -> String {
    format!("\n{}\n{title}\n\n{}\n", "=".repeat(80), text.trim_end())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_texts_cover_exactly_the_linked_crates() {
        let licence = |id, name| json!({"id": id, "text": "Terms", "used_by": [{"crate": {"name": name, "version": "1"}}]});
        let about = json!({"licenses": [licence("MIT", "linked"), licence("NCSA", "fuzzer")]});
        let texts = |name: &str| licence_texts(&about, &[(name.to_owned(), "1".to_owned())].into());

        assert_eq!(texts("linked").unwrap(), section("MIT, for:\n  linked 1", "Terms"));
        assert!(texts("unknown").unwrap_err().to_string().contains("unknown"));
    }

    #[test]
    fn the_licence_of_bundled_data_is_added_for_any_crate() {
        let dir = tempfile::tempdir().unwrap();
        let [own, notice, bundled, code] =
            ["LICENSE-MIT", "NOTICE", "src/tables/LICENSE-UNICODE", "src/lib.rs"]
                .map(|it| dir.path().join(it));
        fs::create_dir_all(dir.path().join("src/tables")).unwrap();
        for file in [&own, &notice, &bundled, &code] {
            fs::write(file, "").unwrap();
        }

        assert_eq!(further_files(dir.path(), /* with_licences */ false).unwrap(), [notice, bundled].into());
        assert!(further_files(dir.path(), /* with_licences */ true).unwrap().contains(&own));
    }
}
