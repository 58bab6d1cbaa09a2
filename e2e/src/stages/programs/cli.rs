//! The stage `cli`: runs `ottla` against one broker (`e2e/data/cli/steps.yaml`), a broker with unusual settings
//! (`special.yaml`), and three brokers (`cluster.yaml`).

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;

use crate::harness::broker::Broker;
use crate::harness::context::Context;
use crate::harness::ottla::up::Up;
use crate::harness::ottla::{Ottla, step};
use crate::harness::process::Process;
use crate::harness::steps::Step;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);

/// Every step is a check.
pub fn run(context: &Context) -> Result<Tally> {
    let steps = Step::read(&context.root().join("e2e/data/cli/steps.yaml"))?;
    let mut checks = Checks::new();
    let broker = Broker::start(context, context.broker_kind(), &[])?;
    for step in &steps {
        let result = run_step(context, &broker.bootstrap(), &broker.volume().log_dir(), step);
        checks.check(&step.name, result);
    }

    for (name, signal) in [("sigint", Signal::INT), ("sigterm", Signal::TERM), ("sighup", Signal::HUP)] {
        checks.check(
            format_args!("groups: a consumer that gets {name} commits and leaves"),
            leaves_group(context, &broker, name, signal),
        );
    }

    checks.check("the broker's log", broker.stop(&[]).map(drop));
    special(context, &mut checks)?;
    let dir = context.scratch("cli-cluster")?;
    let up = Up::start(context, &context.root().join("examples/three-brokers.yaml"), &dir.join("up"))?;
    cluster(context, &up, &dir, &mut checks)?;
    checks.check("the cluster stops cleanly", up.stop(Signal::INT));
    Ok(checks.tally())
}

/// One broker with two log directories, and too few peers for the offsets topic.
fn special(context: &Context, checks: &mut Checks) -> Result<()> {
    const KEY: &str = "offsets.topic.replication.factor";
    let dir = context.scratch("cli-special")?;
    let log_dirs = format!("{0}/a,{0}/b", dir.display());
    let broker = Broker::start(context, context.broker_kind(), &[("log.dirs", &log_dirs), (KEY, "3")])?;
    for step in &Step::read(&context.root().join("e2e/data/cli/special.yaml"))? {
        checks.check(&step.name, run_step(context, &broker.bootstrap(), &dir, step));
    }

    let is_named = broker.log()?.contains(&format!("{KEY} is 3"));
    checks.check(
        "no coordinator: the broker's log names the setting",
        is_named.then_some(()).with_context(|| format!("the log does not name {KEY}")),
    );
    checks.check("the special broker's log", broker.stop(&[KEY]).map(drop));
    Ok(())
}

/// Three brokers: healthy, then with one suspended for longer than its session timeout, then healthy again.
fn cluster(context: &Context, up: &Up, dir: &Path, checks: &mut Checks) -> Result<()> {
    let steps = Step::read(&context.root().join("e2e/data/cli/cluster.yaml"))?;
    let bootstrap = up.text("/bootstrap")?;
    let mut run_steps = |when: &str| {
        for step in steps.iter().filter(|step| step.name.starts_with(&format!("{when}: "))) {
            checks.check(&step.name, run_step(context, &bootstrap, dir, step));
        }
    };

    let unhealthy = |option: &str, exit: i32| {
        wait::until(&format!("exit code {exit} of {option}"), LIMIT, || {
            let describe = Ottla::new(context)?.args(["topics", "describe", option]);
            let output = describe.bootstrap_variable(&bootstrap).output()?;
            Ok((output.status.code() == Some(exit)).then_some(()))
        })
    };

    // In the format of Kafka's tool.
    let plan =
        r#"{"version":1,"partitions":[{"topic":"waiting","partition":0,"replicas":[2],"log_dirs":["any"]}]}"#;
    std::fs::write(dir.join("waiting.json"), plan)?;
    run_steps("three brokers");

    let last = up.child("/nodes/2")?;
    last.signal(Signal::STOP)?;
    let unavailable = unhealthy("--unavailable", 3);
    if unavailable.is_ok() {
        run_steps("one stopped");
    }

    last.signal(Signal::CONT)?;
    unavailable?;
    unhealthy("--unhealthy", 0)?;
    run_steps("all back");
    Ok(())
}

fn run_step(context: &Context, bootstrap: &str, dir: &Path, step: &Step) -> Result<()> {
    step::run(step::command(context, bootstrap)?, dir, step)
}

/// A consumer that gets `signal` must commit everything that it printed and leave its group before it exits.
fn leaves_group(context: &Context, broker: &Broker, group: &str, signal: Signal) -> Result<()> {
    let bootstrap = broker.bootstrap();
    let ottla = |arguments: &[&str]| -> Result<Ottla> {
        Ok(Ottla::new(context)?.args(arguments).bootstrap_variable(&bootstrap))
    };

    ottla(&["produce", group, "--partition", "0"])?.input("one\ntwo\n").run()?;

    let log = context.scratch("leaves")?.join("log");
    let consume = ["consume", group, "--from-beginning", "--group", group];
    let mut member = Process::spawn("consume", &mut ottla(&consume)?.into_command(), &log)?;
    wait::until("the records", LIMIT, || Ok(std::fs::read_to_string(&log)?.contains("two").then_some(())))?;
    member.signal(signal)?;

    let status = member.wait(LIMIT)?;
    ensure!(status.success(), "the process exited with {status}: {}", std::fs::read_to_string(&log)?);
    let described = ottla(&["groups", "describe", group, "-o", "json"])?.run()?;
    let json: serde_json::Value = serde_json::from_str(&described.stdout)?;
    let found = &json["items"][0];
    ensure!(found["state"] == "Empty" && found["lag"] == 0, "the group is {found}");
    Ok(())
}
