//! kafka-python's own integration tests, from its source distribution on PyPI.
//!
//! The distribution leaves out two small modules of its test tree; `e2e/compat/kafka-python/service.py` stands in for
//! the one that only matters when the tests start a broker themselves, which they do not here.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::{Case, List, Suite, Target, distinct};
use crate::harness::context::Context;
use crate::harness::toolchains::require;
use crate::harness::{cache, process};

const VERSION: &str = "3.0.13";
/// The pinned dependencies of the tests, and librdkafka's Python binding for `e2e/programs/clients`.
const PACKAGES: [&str; 7] = [
    "pytest==9.2.0",
    "pytest-mock==3.17.0",
    "pytest-timeout==2.4.0",
    "lz4==4.4.5",
    "python-snappy==0.7.3",
    "zstandard==0.26.0",
    "confluent-kafka==2.16.2",
];
const LIMIT: Duration = Duration::from_secs(600);

pub(super) const SUITE: Suite = Suite {
    name: "kafka-python",
    is_replicated: false,
    // Its tests place partitions on broker 0, expect four of them, use sessions of three seconds, and set ACLs.
    settings: &[
        ("node.id", "0"),
        ("num.partitions", "4"),
        ("group.min.session.timeout.ms", "1000"),
        ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ("allow.everyone.if.no.acl.found", "true"),
    ],
    run,
};

/// The directory with the virtual environment and the unpacked source.
fn prepare(context: &Context) -> Result<PathBuf> {
    let stand_in = context.root().join("e2e/compat/kafka-python/service.py");
    let stand_in = std::fs::read_to_string(&stand_in).with_context(|| stand_in.display().to_string())?;
    let mut inputs = vec![VERSION, stand_in.as_str()];
    inputs.extend(PACKAGES);
    cache::product("kafka-python", &inputs, |dir| {
        require::python()?;
        step(Command::new("python3").current_dir(dir).args(["-m", "venv", "venv"]))?;
        let pip = |arguments: &[&str]| {
            let mut pip = Command::new(python(dir));
            pip.current_dir(dir)
                .args(["-m", "pip", "--quiet", "--disable-pip-version-check"])
                .args(arguments);
            step(&mut pip)
        };

        let mut install = vec!["install"];
        install.extend(PACKAGES);
        pip(&install)?;
        pip(&["download", "--no-deps", "--no-binary", ":all:", &format!("kafka-python=={VERSION}")])?;
        step(Command::new("tar").current_dir(dir).args(["xzf", &format!("kafka_python-{VERSION}.tar.gz")]))?;

        // A regular package, or Python's own `test` would be found first.
        std::fs::write(source(dir).join("test/__init__.py"), "")?;
        std::fs::write(source(dir).join("test/service.py"), &stand_in)?;
        Ok(())
    })
}

/// Python with kafka-python, librdkafka and all codecs.
pub fn interpreter(context: &Context) -> Result<Command> {
    let dir = prepare(context)?;
    let mut command = Command::new(python(&dir));
    command.env("PYTHONPATH", source(&dir)).env("PYTHONDONTWRITEBYTECODE", "1");
    Ok(command)
}

fn step(command: &mut Command) -> Result<()> {
    let name = command.get_program().to_string_lossy().into_owned();
    process::run(&name, command, Duration::from_secs(600))?.success(&name).map(drop)
}

fn python(dir: &Path) -> PathBuf {
    dir.join("venv/bin/python")
}

fn source(dir: &Path) -> PathBuf {
    dir.join(format!("kafka_python-{VERSION}"))
}

fn run(context: &Context, target: &Target<'_>, list: &List) -> Result<Vec<Case>> {
    distinct(&list.tests)?;
    let dir = prepare(context)?;
    let mut pytest = target.command(python(&dir));
    pytest
        .current_dir(source(&dir))
        .args(["-m", "pytest", "-q", "-rA", "--timeout=90", "-p", "no:cacheprovider"])
        .args(["-o", "addopts=", "-o", "log_level=ERROR", "--color=no", "--no-fold-skipped"])
        .args(&list.tests)
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .env("KAFKA_URI", format!("kafka://{}", target.bootstrap))
        .env("KAFKA_VERSION", crate::harness::broker::kafka::VERSION)
        // Its fixtures require a Kafka installation directory, but do not use it.
        .env("KAFKA_ROOT", context.scratch("kafka-root")?);
    for exclusion in &list.exclusions {
        pytest.args(["--deselect", &exclusion.test]);
    }

    let (output, success) = target.run("pytest", &mut pytest, LIMIT)?;
    let mut cases = parse(&output);
    if !success && !cases.iter().any(Case::is_failed) {
        cases.push(Case::failed("pytest", process::tail(&output, 30)));
    }
    Ok(cases)
}

/// The lines of pytest's short summary.
fn parse(output: &str) -> Vec<Case> {
    let mut cases: Vec<Case> = Vec::new();
    // The captured logs above the summary also have lines that start with ERROR.
    for line in output.rsplit("short test summary info").next().unwrap_or(output).lines() {
        let Some((word, rest)) = line.split_once(' ') else { continue };
        let case = match word {
            "PASSED" => Case::passed(rest.trim()),
            "FAILED" | "ERROR" => {
                let (name, why) = rest.split_once(" - ").unwrap_or((rest, "see pytest's output"));
                Case::failed(name.trim(), why)
            }
            "SKIPPED" => {
                let (name, why) = rest.split_once(" - ").unwrap_or((rest, "see pytest's output"));
                Case::skipped(name.trim(), why)
            }
            _ => continue,
        };

        // A test whose teardown fails too is reported twice.
        if !cases.iter().any(|known| known.name == case.name) {
            cases.push(case);
        }
    }
    cases
}

#[cfg(test)]
mod tests {
    use super::super::TestOutcome;
    use super::*;

    #[test]
    fn the_summary_is_read() {
        let cases = parse(
            "..F\nPASSED test/a.py::one[None]\nFAILED test/a.py::two - AssertionError: x\n\
             SKIPPED test/a.py::three - Skipped: too new\nERROR test/a.py::two - again\n1 failed, 1 passed",
        );
        assert_eq!(cases.len(), 3);
        assert_eq!(cases[0].name, "test/a.py::one[None]");
        assert_eq!(cases[1].outcome, TestOutcome::Failed("AssertionError: x".to_owned()));
    }
}
