//! The stage `registry`: the schema registry under `ottla up`, with the clients and steps in `e2e/programs/registry`.

mod manifests;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use rustix::process::Signal;

use crate::harness::context::Context;
use crate::harness::ottla::step;
use crate::harness::ottla::up::Up;
use crate::harness::process;
use crate::harness::steps::Step;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::{go, python};

const LIMIT: Duration = Duration::from_secs(600);

pub fn run(context: &Context) -> Result<Tally> {
    let suite = Suite::new(context)?;
    let mut checks = Checks::new();
    checks.check("ruff", finish("ruff", suite.python().args(["-m", "ruff", "check", "--no-cache", "."])));

    let example = context.root().join("examples/schema-registry.yaml");
    let dir = context.scratch("registry")?;
    let up = Up::start(context, &example, &dir.join("plain"))?;
    let url = up.text("/schemaRegistry/url")?;
    for step in &Step::read(&suite.sources.join("cli.yaml"))? {
        let ottla = step::command(context, &up.text("/bootstrap")?)?;
        checks.check(&step.name, step::run(ottla.env("OTTLA_SCHEMA_REGISTRY", &url), &dir, step));
    }

    checks.check("the serializers of confluent-kafka", suite.pytest(&up, "test_serializers.py"));
    checks.check("the API and bad input", suite.pytest(&up, "test_api.py"));
    checks.check("passwords, tokens and certificates", suite.pytest(&up, "test_logins.py"));
    checks.check("franz-go's client", suite.franz_go(&url));
    checks.check("the cluster stops cleanly", up.stop(Signal::INT));
    checks.check("KafkaSchemas are checked and registered", manifests::lifecycle(context));

    if context.full() {
        checks.check("KafkaSchemas wait on a secured standby", manifests::standby(context));
        let up = Up::start(context, &suite.sources.join("secured.yaml"), &dir.join("secured"))?;
        checks.check("logins and rights", suite.pytest(&up, "test_secured.py"));
        checks.check("replicas and brokers are killed", suite.pytest(&up, "test_replicas.py"));
        drop(up);
        for state in ["Promoted", "FailedOver"] {
            checks.check(format_args!("a standby that is {state}"), suite.switches(state));
        }
    }
    Ok(checks.tally())
}

struct Suite<'a> {
    context: &'a Context,
    sources: PathBuf,
    interpreter: PathBuf,
}

impl<'a> Suite<'a> {
    fn new(context: &'a Context) -> Result<Self> {
        // Beside `ottla`, where `up` finds them.
        context.programs_named(&["ottla-broker", "ottla-registry", "ottla-mirror"])?;
        let sources = context.root().join("e2e/programs/registry");
        let interpreter = python::interpreter("registry-clients", &sources)?;
        Ok(Suite { context, sources, interpreter })
    }

    fn python(&self) -> Command {
        let mut python = Command::new(&self.interpreter);
        python.current_dir(&self.sources).env("PYTHONDONTWRITEBYTECODE", "1");
        python
    }

    fn pytest(&self, up: &Up, tests: &str) -> Result<()> {
        let mut pytest = self.python();
        pytest.args(["-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider", tests]);
        pytest.env("OTTLA", self.context.cli()?).env("OTTLA_REGISTRY", self.context.registry()?);
        finish("pytest", pytest.env("OTTLA_UP", up.text("")?))
    }

    fn franz_go(&self, url: &str) -> Result<()> {
        let module = self.sources.join("franz-go");
        let program = go::build("registry-franz-go", &module, &[module.join("main.go")], go::BUILD)?;
        go::vet(&module, &["."])?;
        finish("franz-go", Command::new(program).arg(url))
    }

    /// Mirrors, and starts again with the link in `state`.
    fn switches(&self, state: &str) -> Result<()> {
        let dir = self.context.scratch("standby")?;
        let manifest = self.sources.join("standby.yaml");
        let phase = |file: &Path, test: &str| {
            let up = Up::start(self.context, file, &dir.join("data"))?;
            self.pytest(&up, test)?;
            up.stop(Signal::INT)
        };
        phase(&manifest, "test_standby.py::test_mirroring")?;
        let switched = dir.join("switched.yaml");
        std::fs::write(&switched, std::fs::read_to_string(manifest)?.replace("Mirroring", state))?;
        phase(&switched, "test_standby.py::test_switched")
    }
}

fn finish(name: &str, command: &mut Command) -> Result<()> {
    process::run(name, command, LIMIT)?.success(name).map(drop)
}
