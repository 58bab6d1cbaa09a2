//! The `ottla` command against a broker, as `e2e/cli/steps.yaml` says, and against three of them, as `cluster.yaml` does.
//! `special.yaml` is for a broker with unusual settings.

use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Pid, Signal, kill_process};

use crate::harness::broker::Broker;
use crate::harness::context::Context;
use crate::harness::process::{self, Process};
use crate::harness::steps::Step;
use crate::harness::tally::{Checks, Tally};
use crate::harness::up::Up;

const LIMIT: Duration = Duration::from_secs(120);

/// The stage: a check a step.
pub fn run(context: &Context) -> Result<Tally> {
    let steps = Step::read(&context.root().join("e2e/cli/steps.yaml"))?;
    let mut checks = Checks::new();
    let broker = Broker::start(context, context.broker_kind(), &[])?;
    for step in &steps {
        let taken = take(context, &broker.bootstrap(), &broker.volume().log_dir(), step);
        checks.check(&step.name, taken);
    }
    for (name, signal) in [("sigint", Signal::INT), ("sigterm", Signal::TERM), ("sighup", Signal::HUP)] {
        checks.check(
            format_args!("groups: a consumer that gets {name} commits and leaves"),
            leaves(context, &broker, name, signal),
        );
    }
    checks.check("the broker's log", broker.stop(&[]).map(drop));
    special(context, &mut checks)?;
    let dir = context.scratch("cli-cluster")?;
    let up = Up::start(context, &context.root().join("examples/three-brokers.yaml"), &dir.join("up"))?;
    cluster(context, &up, &dir, &mut checks)?;
    checks.check("the cluster ends", up.end(Signal::INT));
    Ok(checks.tally())
}

/// One broker with two log directories, and too few peers for the offsets topic.
fn special(context: &Context, checks: &mut Checks) -> Result<()> {
    const KEY: &str = "offsets.topic.replication.factor";
    let dir = context.scratch("cli-special")?;
    let log_dirs = format!("{0}/a,{0}/b", dir.display());
    let broker = Broker::start(context, context.broker_kind(), &[("log.dirs", &log_dirs), (KEY, "3")])?;
    for step in &Step::read(&context.root().join("e2e/cli/special.yaml"))? {
        checks.check(&step.name, take(context, &broker.bootstrap(), &dir, step));
    }
    let is_named = broker.log()?.contains(&format!("{KEY} is 3"));
    checks.check(
        "no coordinator: the broker's log names the setting",
        is_named.then_some(()).with_context(|| format!("the log does not name {KEY}")),
    );
    checks.check("the special broker's log", broker.stop(&[KEY]).map(drop));
    Ok(())
}

/// Three brokers: all well, then one of them stopped for longer than its session lasts, then back again.
fn cluster(context: &Context, up: &Up, dir: &Path, checks: &mut Checks) -> Result<()> {
    let steps = Step::read(&context.root().join("e2e/cli/cluster.yaml"))?;
    let bootstrap = up.text("/bootstrap")?;
    let mut take_all = |when: &str| {
        for step in steps.iter().filter(|step| step.name.starts_with(&format!("{when}: "))) {
            checks.check(&step.name, take(context, &bootstrap, dir, step));
        }
    };
    let unhealthy = |option: &str, exit: i32| {
        process::wait_for(&format!("exit code {exit} of {option}"), LIMIT, || {
            let mut ottla = Command::new(context.cli()?);
            ottla.args(["topics", "describe", option]).env("OTTLA_BOOTSTRAP", &bootstrap);
            Ok((process::run(option, &mut ottla, LIMIT)?.status.code() == Some(exit)).then_some(()))
        })
    };
    // As Kafka's tool writes it.
    let plan =
        r#"{"version":1,"partitions":[{"topic":"waiting","partition":0,"replicas":[2],"log_dirs":["any"]}]}"#;
    std::fs::write(dir.join("waiting.json"), plan)?;
    take_all("three brokers");
    let last = Pid::from_raw(up.text("/nodes/2/pid")?.parse()?).context("no process")?;
    kill_process(last, Signal::STOP)?;
    let is_gone = unhealthy("--unavailable", 3);
    if is_gone.is_ok() {
        take_all("one stopped");
    }
    kill_process(last, Signal::CONT)?;
    is_gone?;
    unhealthy("--unhealthy", 0)?;
    take_all("all back");
    Ok(())
}

/// Runs a step; `{data}` in its arguments and input is `dir`.
fn take(context: &Context, bootstrap: &str, dir: &Path, step: &Step) -> Result<()> {
    let mut input = tempfile::tempfile_in(context.scratch("cli")?)?;
    let data = dir.display().to_string();
    input.write_all(step.input.replace("{data}", &data).as_bytes())?;
    std::io::Seek::rewind(&mut input)?;
    let mut ottla = Command::new(context.cli()?);
    ottla
        .args(step.tool.split_whitespace())
        .args(step.args.split_whitespace().map(|word| word.replace("{data}", &data)))
        .env("OTTLA_BOOTSTRAP", format!("PLAINTEXT://{bootstrap}"))
        .env("NO_COLOR", "1");
    let output = process::run_with_input(&step.tool, &mut ottla, input.into(), LIMIT)?;
    let exit = output.status.code().context("ended by a signal")?;
    step.judge_streams(exit, &output.stdout, &output.stderr)
}

/// A member that is told to end has left its group when it has ended, with all that it printed committed.
fn leaves(context: &Context, broker: &Broker, group: &str, signal: Signal) -> Result<()> {
    let bootstrap = broker.bootstrap();
    let ottla = |arguments: &[&str]| -> Result<Command> {
        let mut command = Command::new(context.cli()?);
        command.args(arguments).env("OTTLA_BOOTSTRAP", &bootstrap);
        Ok(command)
    };
    let log = context.scratch("leaves")?.join("log");
    let input = log.with_file_name("input");
    std::fs::write(&input, "one\ntwo\n")?;
    let mut produce = ottla(&["produce", group, "--partition", "0"])?;
    process::run_with_input("produce", &mut produce, File::open(&input)?.into(), LIMIT)?
        .success("produce")?;
    let consume = ["consume", group, "--from-beginning", "--group", group];
    let mut member = Process::spawn("consume", &mut ottla(&consume)?, &log)?;
    process::wait_for("the records", LIMIT, || {
        Ok(std::fs::read_to_string(&log)?.contains("two").then_some(()))
    })?;
    member.signal(signal)?;
    let status = member.wait(LIMIT)?;
    ensure!(status.success(), "it ended with {status}: {}", std::fs::read_to_string(&log)?);
    let described = process::run("groups", &mut ottla(&["groups", "describe", group, "-o", "json"])?, LIMIT)?
        .success("groups describe")?;
    let json: serde_json::Value = serde_json::from_str(&described.stdout)?;
    let found = &json["items"][0];
    ensure!(found["state"] == "Empty" && found["lag"] == 0, "the group is {found}");
    Ok(())
}
