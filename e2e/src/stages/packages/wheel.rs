//! The stage `wheel`: pip installs the wheel, its fixtures pass their tests, and the Python for test suites passes its linters.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::packaging::wheel::{self, PACKAGE};
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::python;

const LIMIT: Duration = Duration::from_secs(600);
const TESTS: &str = "e2e/programs/wheel";
const EXAMPLE: &str = "examples/pytest";
/// The oldest Python that the wheel accepts.
const OLDEST_PYTHON: &str = "3.9.23";

pub fn run(context: &Context) -> Result<Tally> {
    let python = python::interpreter("wheel-tests", &context.root().join(TESTS))?;
    let mut checks = Checks::new();

    let mut ruff = module(context, &python, "ruff");
    ruff.args(["check", "--no-cache", PACKAGE, TESTS, EXAMPLE, "examples/containers/testcontainers-python"]);
    checks.check("ruff", finish("ruff", &mut ruff));

    let mut mypy = module(context, &python, "mypy");
    mypy.args(["--strict", "--cache-dir=/dev/null", PACKAGE, TESTS, EXAMPLE]);
    checks.check("mypy", finish("mypy", &mut mypy));

    checks.check("the fixtures of the installed wheel", install_and_test(context, &python));
    if context.full() {
        checks.check(format_args!("the same with Python {OLDEST_PYTHON}"), test_oldest_python(context));
    }
    Ok(checks.tally())
}

fn test_oldest_python(context: &Context) -> Result<()> {
    let sources = context.root().join(TESTS).join("oldest");
    let python = python::interpreter_with_version("wheel-tests-oldest", &sources, OLDEST_PYTHON)?;
    install_and_test(context, &python)
}

fn install_and_test(context: &Context, python: &Path) -> Result<()> {
    let wheel = wheel::write(context, &context.scratch("wheel")?)?;
    let installed = context.scratch("installed")?;
    let mut pip = module(context, python, "pip");
    finish("pip", pip.args(["install", "--no-index", "--target"]).arg(&installed).arg(wheel))?;

    let mut pytest = module(context, python, "pytest");
    pytest.env("PYTHONPATH", &installed).env("PATH", installed.join("bin"));
    pytest.arg("--basetemp").arg(context.scratch("pytest")?);
    finish("pytest", pytest.args(["-p", "pytester", "-p", "no:cacheprovider", TESTS, EXAMPLE]))
}

fn module(context: &Context, python: &Path, name: &str) -> Command {
    let mut command = Command::new(python);
    command.current_dir(context.root()).args(["-B", "-m", name]);
    command
}

fn finish(name: &str, command: &mut Command) -> Result<()> {
    process::run(name, command, LIMIT)?.success(name).map(drop)
}
