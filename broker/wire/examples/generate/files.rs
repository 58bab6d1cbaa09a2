//! Generates, formats and writes all generated files.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use super::{lists, names, schema, types, views};

/// The contents of files, by path relative to the folder `broker`.
pub type Files = BTreeMap<PathBuf, String>;

/// Generates and formats every file from the schemas below the crate's `root`.
pub fn generate(root: &Path) -> Result<Files> {
    let schemas = schema::read_all(&root.join("schemas"))?;
    let mut files = Files::new();
    files.insert("wire/src/generated.rs".into(), lists::modules(&schemas));
    files.insert("wire/src/generated/api_key.rs".into(), lists::api_keys(&schemas));
    files.insert("wire/src/generated/record_families.rs".into(), lists::record_families(&schemas));
    files.insert("wire-views/src/generated.rs".into(), views::registry(&schemas));

    for schema in &schemas {
        let file_name = format!("{}.rs", names::snake(&schema.name));
        let twice =
            files.insert(Path::new("wire/src/generated").join(&file_name), types::file(schema)).is_some();
        ensure!(!twice, "{} is defined twice", schema.name);
        files.insert(Path::new("wire-views/src/generated").join(&file_name), views::file(schema));
    }
    format(root, files)
}

/// Replaces the generated files below `broker`, and removes stale ones.
pub fn write(files: &Files, broker: &Path) -> Result<()> {
    for stale in existing(broker)?.into_iter().filter(|path| !files.contains_key(path)) {
        std::fs::remove_file(broker.join(stale))?;
    }
    for (path, text) in files {
        let path = broker.join(path);
        std::fs::create_dir_all(path.parent().context("no folder")?)?;
        if std::fs::read_to_string(&path).ok().as_ref() != Some(text) {
            std::fs::write(&path, text)?;
        }
    }
    Ok(())
}

/// Fails unless the generated files below `broker` are exactly `files`.
pub fn check(files: &Files, broker: &Path) -> Result<()> {
    for path in existing(broker)?.iter().chain(files.keys()) {
        let is_fresh = std::fs::read_to_string(broker.join(path)).ok().as_ref() == files.get(path);
        ensure!(
            is_fresh,
            "broker/{} does not match the schemas; run: cargo run --example generate",
            path.display()
        );
    }
    Ok(())
}

/// The existing generated files, relative to the folder `broker`.
fn existing(broker: &Path) -> Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for root in ["wire/src/generated", "wire-views/src/generated"] {
        if broker.join(root).with_extension("rs").exists() {
            paths.push(PathBuf::from(root).with_extension("rs"));
        }
        let Ok(entries) = std::fs::read_dir(broker.join(root)) else { continue };
        for entry in entries {
            paths.push(Path::new(root).join(entry?.file_name()));
        }
    }
    Ok(paths)
}

/// Formats as `cargo fmt` does, in a scratch folder.
fn format(root: &Path, files: Files) -> Result<Files> {
    let scratch = tempfile::tempdir()?;
    write(&files, scratch.path())?;
    let roots = files.keys().filter(|path| path.ends_with("generated.rs"));
    let mut rustfmt = Command::new("rustfmt");
    rustfmt.args(["--edition", "2024", "--config-path"]).arg(root.join("../../.rustfmt.toml"));

    // rustfmt follows the module lists to the other files.
    rustfmt.args(roots.map(|path| scratch.path().join(path)));
    let output = rustfmt.output().context("failed to start rustfmt (a component of the toolchain)")?;
    ensure!(output.status.success(), "rustfmt: {}", String::from_utf8_lossy(&output.stderr));

    let read = |path: PathBuf| -> Result<_> {
        let text = std::fs::read_to_string(scratch.path().join(&path))?;
        Ok((path, text))
    };
    files.into_keys().map(read).collect()
}
