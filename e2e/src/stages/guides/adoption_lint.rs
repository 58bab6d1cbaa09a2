//! The stage `adoption-lint`: the scripts and clients of the stages `adoption`, `client-moves` and `own-logs` pass their
//! linters. ESLint runs in the stage `console`.

use std::process::Command;

use anyhow::Result;

use crate::harness::clients::drivers::DRIVERS;
use crate::harness::clients::pipeline::{self, LIMIT};
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::{checkstyle, go, python};

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut check = |name: &str, command: &mut Command| {
        checks
            .check(name, process::run(name, command, LIMIT).and_then(|output| output.success(name)).map(drop))
    };

    let mut scripts = pipeline::files(&context.root().join("e2e/programs/adoption"))?;
    scripts.retain(|file| file.extension().is_some_and(|extension| extension == "sh"));
    check("ShellCheck", Command::new("shellcheck").args(scripts));

    let clients = context.root().join("e2e/compat/moves");
    check("Checkstyle", checkstyle::command(context)?.arg(clients.join("Application.java")));

    let python = python::interpreter("example-linters", &context.root().join("e2e/data/service-accounts"))?;
    check("ruff", Command::new(python).args(["-m", "ruff", "check", "--no-cache"]).arg(&clients));

    for (source, module) in [("franz_go.go", "../franz-go"), ("sarama.go", "sarama-1.63")] {
        let module = context.root().join(DRIVERS).join(module);
        checks.check(source, go::vet(&module, &[clients.join("application.go"), clients.join(source)]));
    }
    checks.check("kafka-go", go::vet(&clients.join("kafka-go"), &["main.go"]));
    Ok(checks.tally())
}
