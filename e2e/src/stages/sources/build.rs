//! The stage `build`: the programs that the following stages test, and that one build serves all tests.

mod features;

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::programs::{Build, PROGRAMS};
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::cargo::LIMIT;
use crate::harness::{process, simulator};

/// The name and features of compiled libraries, by their files. A file's name has a hash of all that it was built with.
type Libraries = BTreeMap<String, String>;

/// Builds all programs in one run of cargo, which keeps the processors busier than building each when a stage needs it.
pub fn run(context: &Context) -> Result<Tally> {
    let names =
        [&PROGRAMS.map(|(name, _)| name)[..], &[simulator::PROGRAM, simulator::OPERATOR_PROGRAM]].concat();
    let mut checks = Checks::new();
    if !checks
        .check("cargo build", Build::Dev.run(context, &names).and_then(|_| context.programs()).map(drop))
    {
        return Ok(checks.tally());
    }

    let of_tests = build(context, &["test", "--workspace", "--no-run"])?;
    let aliases = std::fs::read_to_string(context.root().join(".cargo/config.toml"))?;
    let programs = names.iter().flat_map(|name| ["--bin", name]).collect();
    for (what, selection) in [("harness", harness_selection(&aliases)?), ("programs", programs)] {
        let libraries = build(context, &[&["build"], &selection[..]].concat())?;
        checks.check(
            format_args!("the {what} and the tests share all libraries"),
            shared(&libraries, &of_tests),
        );
    }

    features::check(context, &mut checks)?;
    Ok(checks.tally())
}

/// The arguments with which the alias `verify` builds the harness.
fn harness_selection(aliases: &str) -> Result<Vec<&str>> {
    let alias = aliases.lines().find_map(|line| line.strip_prefix("verify = \"run "));
    let alias = alias.context(".cargo/config.toml has no alias `verify` that starts with `run`")?;
    Ok(alias.split_whitespace().take_while(|word| *word != "--").collect())
}

/// Runs cargo, and returns the libraries that it compiled or found up to date.
fn build(context: &Context, arguments: &[&str]) -> Result<Libraries> {
    let name = format!("cargo {}", arguments.join(" "));
    let mut cargo = context.cargo(arguments);
    cargo.arg("--message-format=json-render-diagnostics");
    let libraries = parse(&process::run(&name, &mut cargo, LIMIT)?.success(&name)?.stdout);
    ensure!(!libraries.is_empty(), "`{name}` reported no library");
    Ok(libraries)
}

fn parse(messages: &str) -> Libraries {
    let library = |message: Value| {
        let mut files = message["filenames"].as_array()?.iter().filter_map(Value::as_str);
        let file = files.rfind(|file| file.contains("/out/lib"))?;
        Some((file.to_owned(), format!("{} {}", message["target"]["name"].as_str()?, message["features"])))
    };
    messages.lines().filter_map(|line| serde_json::from_str(line).ok()).filter_map(library).collect()
}

fn shared(libraries: &Libraries, of_tests: &Libraries) -> Result<()> {
    let twice = libraries.iter().filter(|(file, _)| !of_tests.contains_key(*file));
    let twice: Vec<&str> = twice.map(|(_, library)| library.as_str()).collect();
    ensure!(
        twice.is_empty(),
        "the tests compile these libraries a second time; select no package in the alias, and enable no feature \
         only under [dev-dependencies] (`cargo tree -e features -i NAME` shows who does):\n{}",
        twice.join("\n")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_library_that_the_tests_build_with_other_features_is_named() {
        let tokio = |hash: &str, features: &[&str]| {
            let files = [format!("/target/debug/build/tokio/{hash}/out/libtokio-{hash}.rlib")];
            let artifact = json!({"target": {"name": "tokio"}, "features": features, "filenames": files});
            parse(&format!("{artifact}\n{}", json!({"reason": "build-finished"})))
        };
        shared(&tokio("1", &["rt"]), &tokio("1", &["rt"])).unwrap();
        let error = shared(&tokio("1", &["rt"]), &tokio("2", &["rt", "test-util"])).unwrap_err();
        assert!(error.to_string().ends_with("tokio [\"rt\"]"), "{error}");
    }
}
