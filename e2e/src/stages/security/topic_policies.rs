//! The stage `topic-policies`: other projects' clients take every path to a topic.
//!
//! The requests and their results are in `e2e/oracle/policies/steps.yaml`. Apache Kafka, with a policy class that has the
//! same rules, must give the same error codes for the creations.

mod applications;

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde::Deserialize;
use serde_json::Value;

use crate::harness::broker::listeners::{AUTHORIZER, Listeners};
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::http;
use crate::harness::clients::java_driver::JavaDriver;
use crate::harness::compat::kafka_python;
use crate::harness::context::Context;
use crate::harness::ottla::up::Up;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::eventually;
use crate::harness::yaml;

const EXAMPLE: &str = "examples/topic-policies.yaml";
const WARNING: &str = "allowed a change that violates a topic policy";

/// The lists of `steps.yaml`, which explains them.
#[derive(Deserialize)]
struct Steps {
    setup: Vec<Step>,
    creations: Vec<Step>,
    changes: Vec<Step>,
    metrics: Vec<String>,
    example: Vec<Step>,
}

#[derive(Deserialize)]
struct Step {
    name: String,
    command: String,
    /// The library that sends it, if the other one has no such request.
    library: Option<Library>,
    /// The error code of each topic.
    codes: Vec<i16>,
    /// A part of Ottla's error messages.
    #[serde(default)]
    says: String,
    #[serde(flatten)]
    arguments: Value,
}

#[derive(Clone, Copy, Debug, Deserialize)]
enum Library {
    Java,
    Python,
}

/// The programs that send the steps' requests. Both read and print the same JSON.
struct Drivers {
    java: JavaDriver,
    python: JavaDriver,
}

/// Where requests go.
struct Target {
    kind: Kind,
    bootstrap: String,
    /// The listener for the steps that have a `user`.
    login: Option<String>,
}

/// Every step is a check, for each client and broker.
pub fn run(context: &Context) -> Result<Tally> {
    let steps: Steps = yaml::from_slice(&std::fs::read(sources(context).join("steps.yaml"))?)?;
    let mut checks = Checks::new();

    let mut drivers = Drivers::start(context)?;

    with_broker(context, Kind::Kafka, |_, target| {
        drivers.walk(Library::Java, target, &steps.creations, &mut checks)
    })?;
    for library in [Library::Java, Library::Python] {
        with_broker(context, Kind::Ottla, |broker, target| {
            for steps in [&steps.setup, &steps.creations, &steps.changes] {
                drivers.walk(library, target, steps, &mut checks);
            }
            checks.check("violations are logged and counted", reports(broker, &steps.metrics));
        })?;
    }

    let up = Up::start(context, &context.root().join(EXAMPLE), &context.scratch("policies")?.join("data"))?;
    let target = Target { kind: Kind::Ottla, bootstrap: up.text("/bootstrap")?, login: None };
    drivers.walk(Library::Java, &target, &steps.example, &mut checks);
    checks.check("the command line names the policies", command_line(&up));
    up.stop(Signal::TERM)?;

    if context.full() {
        applications::run(context, &mut checks)?;
    }
    Ok(checks.tally())
}

fn sources(context: &Context) -> PathBuf {
    context.root().join("e2e/oracle/policies")
}

fn java_program(context: &Context) -> Result<Command> {
    context.kafka()?.program("PolicyClients", &sources(context))
}

/// Runs `test` against a new broker, on which the user `guest` has no permissions.
fn with_broker(context: &Context, kind: Kind, test: impl FnOnce(&Broker, &Target)) -> Result<()> {
    let mut listeners = Listeners::reserve(&[("SASL", "SASL_PLAINTEXT")])?;
    listeners.enable_passwords("SASL", &["guest"]);

    // Kafka's format tool would not find the policy class.
    let mut volume = Volume::formatted(context, kind, &[])?;
    let http_address = volume.http_address().to_string();
    let mut settings = AUTHORIZER.to_vec();
    match kind {
        Kind::Ottla => settings.push(("ottla.http.listener", &http_address)),
        Kind::Kafka => {
            // The policy class is compiled with the clients, and the last class path counts.
            let clients = java_program(context)?;
            for argument in clients.get_args().skip_while(|argument| *argument != "-cp").take(2) {
                volume.add_java_option(&argument.to_string_lossy());
            }
            settings.push(("create.topic.policy.class.name", "StorePolicy"));
        }
    }
    listeners.configure(&volume, &settings)?;

    let broker = volume.start(context, kind)?;
    test(
        &broker,
        &Target { kind, bootstrap: broker.bootstrap(), login: Some(listeners.address("SASL").to_string()) },
    );
    broker.stop(&[WARNING]).map(drop)
}

fn reports(broker: &Broker, samples: &[String]) -> Result<()> {
    let page = http::get(broker.volume().http_address(), "/metrics")?;
    let found: Vec<&str> = page.lines().filter(|line| line.starts_with("ottla_polic")).collect();
    for sample in samples {
        ensure!(found.contains(&sample.as_str()), "{sample} is not among {found:#?}");
    }

    eventually("the warning in the log", || {
        ensure!(broker.log()?.contains(WARNING), "it is missing");
        Ok(())
    })
}

fn command_line(up: &Up) -> Result<()> {
    let deletion = up.ottla(&["topics", "delete-records", "ledger.entries", "--all"], "");
    let refusal = deletion.err().context("the preview of a forbidden deletion succeeded")?.to_string();
    ensure!(refusal.contains("protected by policy 'ledger'"), "{refusal}");

    eventually("the status to list the violation", || {
        let status = up.ottla(&["status", "-o", "wide"], "")?.stdout;
        ensure!(
            status.contains("topic 'store.sales.orders' violates policy 'store': retention.ms is -1"),
            "{status}"
        );
        Ok(())
    })
}

impl Drivers {
    fn start(context: &Context) -> Result<Self> {
        let mut python = kafka_python::interpreter(context)?;
        python.arg(sources(context).join("policy_clients.py"));
        Ok(Self {
            java: JavaDriver::start(context, "PolicyClients", &mut java_program(context)?)?,
            python: JavaDriver::start(context, "policy_clients.py", &mut python)?,
        })
    }

    fn walk(&mut self, library: Library, target: &Target, steps: &[Step], checks: &mut Checks) {
        for step in steps {
            let library = step.library.unwrap_or(library);
            checks.check(
                format!("{library:?} with {}: {}", target.kind, step.name),
                self.send(library, target, step),
            );
        }
    }

    fn send(&mut self, library: Library, target: &Target, step: &Step) -> Result<()> {
        let driver = match library {
            Library::Java => &mut self.java,
            Library::Python => &mut self.python,
        };
        let address = match step.arguments.get("user") {
            Some(_) => target.login.as_ref().context("the cluster has no logins")?,
            None => &target.bootstrap,
        };
        let results: Vec<(i16, String)> = driver.call(&step.command, address, step.arguments.clone())?;

        let codes: Vec<i16> = results.iter().map(|(code, _)| *code).collect();
        ensure!(codes == step.codes, "expected the codes {:?}, got {results:?}", step.codes);

        let is_explained = results.iter().any(|(_, message)| message.contains(&step.says));
        ensure!(is_explained || target.kind == Kind::Kafka, "expected {:?}, got {results:?}", step.says);
        Ok(())
    }
}
