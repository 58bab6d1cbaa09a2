//! The stage `service-accounts-lint`: the clients in `examples/service-account-clients` pass their languages' usual checks.

use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::harness::clients::drivers::DRIVERS;
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::{checkstyle, go, python};

const LIMIT: Duration = Duration::from_secs(900);

pub fn run(context: &Context) -> Result<Tally> {
    let examples = context.root().join("examples/service-account-clients");
    let mut checks = Checks::new();
    let mut check = |name: &str, command: &mut Command| {
        checks
            .check(name, process::run(name, command, LIMIT).and_then(|output| output.success(name)).map(drop))
    };

    check("Checkstyle", checkstyle::command(context)?.arg(examples.join("Produce.java")));

    let python = python::interpreter("example-linters", &context.root().join("e2e/data/service-accounts"))?;
    let script = examples.join("produce.py");
    check("ruff", Command::new(&python).args(["-m", "ruff", "check", "--no-cache"]).arg(&script));
    check(
        "mypy",
        Command::new(&python).args(["-m", "mypy", "--strict", "--cache-dir=/dev/null"]).arg(&script),
    );

    // The examples have no modules of their own, and use those of the stage `clients`.
    for (name, module) in [("franz-go", "../franz-go"), ("sarama", "sarama-1.63")] {
        let module = context.root().join(DRIVERS).join(module);
        checks.check(name, go::vet(&module, &[examples.join(name).join("main.go")]));
    }
    Ok(checks.tally())
}
