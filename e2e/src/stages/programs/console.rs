//! The stage `console`: lints the pages, and runs the tests of `e2e/programs/console` in headless Chromium.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::harness::broker::kafka::Kafka;
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::{npm, require};

const LIMIT: Duration = Duration::from_secs(600);
const SOURCES: &str = "e2e/programs/console";
/// Between them, these open the pages, change a cluster and show what is wrong with one.
const GATE_SUITES: [&str; 3] = ["pages", "actions", "problems"];
/// What `--full` adds.
const DEEP_SUITES: [&str; 8] =
    ["records", "schemas", "connect", "logins", "awkward", "hardships", "tiered", "backup"];

pub fn run(context: &Context) -> Result<Tally> {
    // Beside `ottla`, where `up` finds them.
    context.programs_named(&["ottla-broker", "ottla-registry", "ottla-mirror"])?;
    let sources = context.root().join(SOURCES);
    let packages = npm::packages(context)?;
    let node = || npm::node(context, &packages);

    let mut checks = Checks::new();
    for (name, program, arguments) in [
        (
            "ESLint",
            "eslint/bin/eslint.js",
            &[
                "--config",
                "e2e/programs/console/eslint.config.js",
                "operator/console/web",
                "examples/containers/testcontainers-node",
                "e2e/compat/moves",
                SOURCES,
            ][..],
        ),
        ("tsc", "typescript/bin/tsc", &["--checkJs", "--project", SOURCES]),
    ] {
        checks.check(
            name,
            finish(name, node().arg(packages.join("node_modules").join(program)).args(arguments)),
        );
    }

    let chromium = require::find("chromium").context("chromium is not on the PATH")?;
    let connect = Kafka::fetch("connect-jars", &context.root().join("e2e/programs/connect/pom.xml"))?;
    let deep_suites: &[&str] = if context.full() { &DEEP_SUITES } else { &[] };

    for suite in GATE_SUITES.iter().chain(deep_suites) {
        let mut test = node();
        test.arg("--test-reporter=spec").arg(sources.join(format!("{suite}.test.js")));
        test.env("OTTLA", context.cli()?)
            .env("CHROMIUM", &chromium)
            .env("CONNECT_JARS", connect.directory())
            .env("TMPDIR", context.scratch("console")?);
        checks.check(suite, finish(suite, test.envs(context.full().then_some(("OTTLA_FULL", "1")))));
    }
    Ok(checks.tally())
}

fn finish(name: &str, command: &mut Command) -> Result<()> {
    process::run(name, command, LIMIT)?.success(name).map(drop)
}
