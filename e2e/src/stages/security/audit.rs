//! The stage `audit`: the events of Apache Kafka's tools, which `e2e/programs/audit/steps.yaml` lists, and of the schema registry.
//!
//! The lines are also checked against the metadata log and OCSF's schemas, and searched for marked secrets.

mod blocked_pipe;
mod registry;

use std::fs;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::harness::broker::audit::{self, has_fields};
use crate::harness::broker::listeners::{AUTHORIZER, Listeners, PASSWORD};
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::context::Context;
use crate::harness::process::{self, Output};
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::python;
use crate::harness::wait::eventually;
use crate::harness::yaml;

const LIMIT: Duration = Duration::from_secs(120);
const SOURCES: &str = "e2e/programs/audit";
const ALL_EVENTS: (&str, &str) = ("ottla.audit.events", "Changes,Logins,Denials,Access");
/// A part of every secret in the steps.
const MARK: &str = "MARKED";

/// An entry of `steps.yaml`, which explains the fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Step {
    name: String,
    run: String,
    user: Option<String>,
    password: Option<String>,
    #[serde(default)]
    file: String,
    #[serde(default)]
    fails: bool,
    changes: Value,
    #[serde(default)]
    others: Vec<Value>,
}

pub fn run(context: &Context) -> Result<Tally> {
    let steps: Vec<Step> = yaml::from_slice(&fs::read(context.root().join(SOURCES).join("steps.yaml"))?)?;
    let mut checks = Checks::new();

    let volume = Volume::formatted(context, Kind::Ottla, &[])?;
    let file = volume.file("audit.log").display().to_string();
    let listeners =
        configure(&volume, &[("ottla.audit.file", &file), ("delegation.token.secret.key", MARK)])?;
    let broker = volume.start(context, Kind::Ottla)?;
    for step in &steps {
        checks.check(&step.name, run_step(context, &broker, &listeners, step));
    }

    let registry_output = registry::run(context, &broker, &mut checks)?;
    let (volume, ..) = broker.stop(&[])?;
    let broker_output = fs::read_to_string(file)?;
    let events = audit::events(&broker_output)?;
    checks.check("the lines run from the start to the stop, without a gap", is_complete(&events));
    checks.check(
        "each administrative record has one event",
        audit::check_against_metadata(context, &volume, &events),
    );

    let output = broker_output + &registry_output;
    let leak = output.lines().find(|line| line.contains(MARK) || line.contains(PASSWORD));
    checks.that("no line has a secret or a record", leak.is_none(), leak.unwrap_or_default());
    checks.check("every line is valid OCSF", is_valid_ocsf(context, &output));
    checks.check(
        "ruff",
        run_python(context, &["-m", "ruff", "check", "--no-cache", "."], "")?.success("ruff").map(drop),
    );

    blocked_pipe::run(context, &mut checks)?;
    Ok(checks.tally())
}

/// Switches on all events, the authorizer, and a listener for the super user `admin` and for `guest`.
fn configure(volume: &Volume, settings: &[(&str, &str)]) -> Result<Listeners> {
    let mut listeners = Listeners::reserve(&[("SASL", "SASL_PLAINTEXT")])?;
    listeners.enable_passwords("SASL", &["admin", "guest"]);
    listeners.configure(volume, &[&AUTHORIZER[..], &[ALL_EVENTS], settings].concat())?;
    Ok(listeners)
}

fn run_step(context: &Context, broker: &Broker, listeners: &Listeners, step: &Step) -> Result<()> {
    let read_events = || audit::events(&fs::read_to_string(broker.volume().file("audit.log"))?);
    let earlier_count = read_events()?.len();

    let output = run_tool(context, broker.volume(), listeners, step)?;
    ensure!(
        output.status.success() != step.fails,
        "the tool exited with {}:\n{}",
        output.status,
        output.text()
    );

    eventually("the step's events", || {
        let events = read_events()?.split_off(earlier_count);
        let changes = Value::from_iter(
            events.iter().filter(|event| event["metadata"]["log_name"] == "Changes").cloned(),
        );
        ensure!(
            has_fields(&changes, &step.changes),
            "expected the changes {}, but found {changes}",
            step.changes
        );

        for expected in &step.others {
            ensure!(
                events.iter().any(|event| has_fields(event, expected)),
                "{expected} is not among {}",
                json!(events)
            );
        }
        Ok(())
    })
}

fn run_tool(context: &Context, volume: &Volume, listeners: &Listeners, step: &Step) -> Result<Output> {
    let user = step.user.as_deref().unwrap_or("admin");
    let password = step.password.as_deref().unwrap_or(PASSWORD);
    let properties = volume.file("client.properties").display().to_string();
    let login = format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=\
         org.apache.kafka.common.security.plain.PlainLoginModule required username=\"{user}\" password=\"{password}\";\n"
    );
    fs::write(&properties, login)?;

    let file = volume.file("step").display().to_string();
    fs::write(&file, &step.file)?;

    let mut words = step.run.split(' ');
    let class = format!("org.apache.kafka.tools.{}", words.next().unwrap_or_default());
    let bootstrap = listeners.address("SASL").to_string();
    let mut arguments = vec!["--bootstrap-server", &bootstrap, "--command-config", &properties];
    arguments.extend(words.map(|word| if word == "FILE" { &file } else { word }));
    context.kafka()?.tool(&class, &arguments)
}

fn is_complete(events: &[Value]) -> Result<()> {
    ensure!(
        events.first().is_some_and(|event| event["type_uid"] == 600_203),
        "the first event is not the start"
    );
    ensure!(
        events.last().is_some_and(|event| event["type_uid"] == 600_204),
        "the last event is not the stop"
    );
    for (event, sequence) in events.iter().zip(1..) {
        ensure!(event["metadata"]["sequence"] == sequence, "line {sequence} is {event}");
    }
    Ok(())
}

fn is_valid_ocsf(context: &Context, lines: &str) -> Result<()> {
    let validate = |lines: &str| run_python(context, &["check_ocsf.py"], lines);
    validate(lines)?.success("check_ocsf.py")?;

    let misspelt = validate(&lines.replacen("src_endpoint", "source_endpoint", 1))?;
    ensure!(misspelt.stdout.contains("source_endpoint"), "the schemas accept a misspelt field");
    Ok(())
}

fn run_python(context: &Context, arguments: &[&str], input: &str) -> Result<Output> {
    let sources = context.root().join(SOURCES);
    let mut python = Command::new(python::interpreter("ocsf", &sources)?);
    process::run_with_input(
        "python",
        python.current_dir(sources).args(arguments),
        process::input(input)?,
        LIMIT,
    )
}
