//! Finds tests that `cargo test` would pass over: ignored ones, and those in a target that has no test program.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::files_matching;
use crate::harness::context::Context;

pub fn check(context: &Context) -> Result<()> {
    let has_line = |text: &str, start: &str| text.lines().any(|line| line.trim_start().starts_with(start));
    for folder in ["broker", "operator", "e2e"] {
        let ignored = files_matching(&context.root().join(folder), &|text| has_line(text, "#[ignore"))?;
        ensure!(ignored.is_empty(), "{ignored:?} ignore a test; run it in a stage, or remove it");
    }

    for package in context.metadata()?["packages"].as_array().context("no packages")? {
        let targets = package["targets"].as_array().context("no targets")?;
        for target in targets.iter().filter(|target| target["test"] == false) {
            let path = Path::new(target["src_path"].as_str().context("no source path")?);
            let text = std::fs::read_to_string(path)?;
            ensure!(
                !has_line(&text, "#[cfg(test)]") && !has_line(&text, "#[test]"),
                "{} has tests, but its target has `test = false`",
                path.display()
            );
        }
    }
    Ok(())
}
