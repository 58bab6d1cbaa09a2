//! The stage `keycloak`: a person signs in to the console and with `ottla login`, at the real Keycloak and in Chromium.

use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::servers::keycloak;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::{npm, require};

const LIMIT: Duration = Duration::from_secs(900);

pub fn run(context: &Context) -> Result<Tally> {
    // Beside `ottla`, where `up` finds them.
    context.programs_named(&["ottla-broker", "ottla-registry"])?;
    let chromium = require::find("chromium").context("chromium is not on the PATH")?;

    let mut test = npm::node(context, &npm::packages(context)?);
    test.args(["--test-reporter=spec", "e2e/programs/console/sign-in.test.js"]);
    test.env("OTTLA", context.cli()?)
        .env("CHROMIUM", chromium)
        .env("KEYCLOAK", keycloak::install(context)?)
        .env("TMPDIR", context.scratch("sign-in")?)
        .envs(context.full().then_some(("OTTLA_FULL", "1")));

    let mut checks = Checks::new();
    checks.check("sign-in", process::run("node", &mut test, LIMIT)?.success("node").map(drop));
    Ok(checks.tally())
}
