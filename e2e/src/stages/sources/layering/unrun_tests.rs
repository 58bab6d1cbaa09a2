//! Finds tests that `cargo test` would pass over: ignored ones, and those in a target that has no test program
//! or no doctests.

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

        for library in targets.iter().filter(|target| target["kind"][0] == "lib") {
            let root = Path::new(library["src_path"].as_str().context("no source path")?);
            let sources = root.parent().context("a library's root is in no directory")?;

            if library["test"] == false {
                let tested = files_matching(sources, &|text| {
                    has_line(text, "#[test]") || has_line(text, "#[tokio::test")
                })?;
                ensure!(tested.is_empty(), "{tested:?} have tests; remove `test = false` from their library");
            }
            if library["doctest"] == false {
                let tested = files_matching(sources, &has_doctest)?;
                ensure!(
                    tested.is_empty(),
                    "{tested:?} have doctests; remove `doctest = false` from their library"
                );
            }
        }
    }
    Ok(())
}

/// Whether a doc comment has a fenced block that rustdoc takes for Rust.
fn has_doctest(text: &str) -> bool {
    const RUST: [&str; 5] = ["", "rust", "no_run", "should_panic", "compile_fail"];

    let lines = text.lines().map(str::trim_start);
    let comments = lines.filter_map(|line| line.strip_prefix("///").or_else(|| line.strip_prefix("//!")));
    let fences = comments.filter_map(|comment| comment.trim().strip_prefix("```"));

    // Every second fence closes a block.
    fences.step_by(2).any(|attributes| attributes.split(',').any(|attribute| RUST.contains(&attribute)))
}

#[cfg(test)]
mod tests {
    use super::has_doctest;

    #[test]
    fn only_blocks_of_rust_are_doctests() {
        assert!(has_doctest("/// ```\n/// run();\n/// ```"));
        assert!(has_doctest("//! ```text\n//! ```\n  /// ```no_run\n  /// ```"));
        assert!(!has_doctest("/// ```text\n/// words\n/// ```\n// ```"));
    }
}
