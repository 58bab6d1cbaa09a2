//! The stage `connectors`: `ottla up` runs Apache Kafka's Connect workers, and `ottla connectors` operates them.

mod secured;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::harness::cluster::exactly_once;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::up::{Up, up};
use crate::harness::process::{self, Output};
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::conda;
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);
/// The oldest Java that `ottla up` accepts.
const OLDEST_JAVA: &str = "openjdk=17.0.18";

pub fn run(context: &Context) -> Result<Tally> {
    context.broker()?; // beside `ottla`, where `up` finds it
    let mut checks = Checks::new();
    checks.check("without Java and jars, it says so and writes nothing", says_what_is_needed(context));
    checks.check("the example copies a file, across a killed worker and changed offsets", example(context));
    checks
        .check("a secured cluster: a plugin, Secrets, rights, failures and ownership", secured::run(context));
    if context.full() {
        checks.check("the example also runs on Java 17", runs_on_oldest_java(context));
    }
    Ok(checks.tally())
}

/// A data directory, and a Kafka distribution made of links to jars.
struct ConnectHome<'a> {
    context: &'a Context,
    dir: PathBuf,
}

impl<'a> ConnectHome<'a> {
    fn new(context: &'a Context) -> Result<Self> {
        let dir = context.scratch("connectors")?;
        fs::create_dir(dir.join("libs"))?;
        let class_path = exactly_once::jars(context)?.class_path();
        for jar in fs::read_dir(class_path.trim_end_matches('*'))? {
            let jar = jar?;
            std::os::unix::fs::symlink(jar.path(), dir.join("libs").join(jar.file_name()))?;
        }
        Ok(Self { context, dir })
    }

    fn command(&self, manifest: &str) -> Result<Command> {
        let file = self.dir.join("cluster.yaml");
        fs::write(&file, manifest)?;
        let mut command = up(self.context, &file, &self.dir.join(".ottla"))?;
        command.args(["--free-ports", "--ready-timeout=60s", "--kafka-home"]).arg(&self.dir);
        command.env("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1").env("NO_PROXY", "127.0.0.1");
        Ok(command)
    }

    fn start(&self, manifest: &str) -> Result<Up> {
        Up::spawn(self.context, &mut self.command(manifest)?)
    }

    fn connectors(&self, up: &Up, arguments: &str, input: &str) -> Result<Output> {
        let ottla = Ottla::new(self.context)?.arg("connectors").words(arguments);
        ottla.env("OTTLA_CONNECT_URL", up.text("/connects/0/url")?).input(input).output()
    }

    fn json(&self, up: &Up, arguments: &str) -> Result<Value> {
        Ok(serde_json::from_str(
            &self.connectors(up, &format!("{arguments} -o json"), "")?.success(arguments)?.stdout,
        )?)
    }

    fn wait_for_lines(&self, up: &Up, expected: &str) -> Result<()> {
        wait::until_slowly(&format!("the topic to have {expected:?}"), LIMIT, || {
            let read = up.ottla(&["consume", "lines", "--from-beginning", "--exit-at-end"], "")?.stdout;
            ensure!(expected.starts_with(&read), "the topic has {read:?}");
            Ok((read == expected).then_some(()))
        })
    }
}

fn expect(output: &Output, code: i32, text: &str) -> Result<()> {
    ensure!(
        output.status.code() == Some(code) && output.text().contains(text),
        "expected exit code {code} and {text:?}, got {}: {}",
        output.status,
        output.text()
    );
    Ok(())
}

/// Waits until the condition `Ready` of a connector has this reason, and returns its status.
fn wait_for_reason(up: &Up, name: &str, reason: &str) -> Result<Value> {
    let mut status = Value::Null;
    let waited = wait::until(&format!("{name} to be {reason}"), LIMIT, || {
        let objects: Value = serde_json::from_slice(&fs::read(up.text("/connects/0/status")?)?)?;
        let mut connectors = objects["kafkaconnectors"].as_array().into_iter().flatten();
        status = connectors.find(|it| it["metadata"]["name"] == name).context("no such connector")?["status"]
            .clone();
        Ok((status["conditions"][0]["reason"] == reason).then_some(()))
    });
    waited.with_context(|| status.to_string()).map(|()| status)
}

fn says_what_is_needed(context: &Context) -> Result<()> {
    let data = context.scratch("connectors")?.join("data");
    let mut command = up(context, &context.root().join("examples/connect.yaml"), &data)?;
    let output = process::run("up", command.env_clear().env("KAFKA_HOME", ""), LIMIT)?;
    ensure!(!data.exists(), "it created the data directory");
    expect(&output, 1, "JAVA_HOME").and(expect(&output, 1, "--kafka-home"))
}

fn runs_on_oldest_java(context: &Context) -> Result<()> {
    let java = conda::install("oldest-java", &[OLDEST_JAVA])?.join("java").canonicalize()?;
    let java_home = java.ancestors().nth(2).context("java is not in a directory `bin`")?;

    let home = ConnectHome::new(context)?;
    let file = home.dir.join("lines.txt");
    fs::write(&file, "one\ntwo\n")?;
    let mut command = home.command(&example_manifest(context, &file)?)?;
    let up = Up::spawn(context, command.env("JAVA_HOME", java_home))?;
    home.wait_for_lines(&up, "one\ntwo\n")?;

    let program = fs::read_link(format!("/proc/{}/exe", up.text("/connects/0/pid")?))?;
    ensure!(program == java, "the worker runs {}, not {}", program.display(), java.display());
    up.stop(Signal::TERM).map(drop)
}

/// The example, whose connector reads `file`.
fn example_manifest(context: &Context, file: &Path) -> Result<String> {
    let manifest = fs::read_to_string(context.root().join("examples/connect.yaml"))?;
    Ok(manifest.replace("/tmp/lines.txt", &file.to_string_lossy()))
}

fn example(context: &Context) -> Result<()> {
    let home = ConnectHome::new(context)?;
    let file = home.dir.join("lines.txt");
    let manifest = example_manifest(context, &file)?;
    fs::write(&file, "one\ntwo\n")?;
    let up = home.start(&manifest)?;
    ensure!(up.text("/connects/0/connectors/0/ready")? == "true", "{}", up.text("/connects")?);
    home.wait_for_lines(&up, "one\ntwo\n")?;
    expect(&home.connectors(&up, "list", "")?, 0, "1/1")?;

    let without_url = Ottla::new(context)?.words("connectors list").current_dir(&home.dir);
    expect(&without_url.output()?, 0, "1/1")?;

    expect(&home.connectors(&up, "plugins", "")?, 0, "FileStreamSinkConnector")?;
    expect(&home.connectors(&up, "describe no/such", "")?, 1, "has no connector 'no/such'")?;
    expect(&home.connectors(&up, "restart lines --task 7", "")?, 1, "has no task 7")?;
    expect(&home.connectors(&up, "offsets lines --reset", "")?, 1, "to Stopped")?;
    let mut offsets = wait::until_slowly("the offset to be stored", LIMIT, || {
        Ok(Some(home.json(&up, "offsets lines")?).filter(|it| it["items"][0]["offset"]["position"] == 8))
    })?;
    up.child("/connects/0")?.signal(Signal::KILL)?;
    ensure!(
        wait_for_reason(&up, "lines", "ConnectNotReady")?["runningTasks"].is_null(),
        "tasks are shown without a worker"
    );
    fs::write(&file, "one\ntwo\nthree\n")?;
    wait_for_reason(&up, "lines", "Ready")?;
    home.wait_for_lines(&up, "one\ntwo\nthree\n")?;
    up.stop(Signal::INT)?;

    let up = home.start(&manifest.replace("state: Running", "state: Stopped"))?;
    wait_for_reason(&up, "lines", "Stopped")?;
    ensure!(home.json(&up, "offsets lines --reset")?["items"] == json!([]), "offsets are left after a reset");
    offsets["items"][0]["offset"]["position"] = 4.into();
    expect(&home.connectors(&up, "offsets lines --set -", &offsets.to_string())?, 0, r#"{"position":4}"#)?;
    up.stop(Signal::TERM)?;

    let up = home.start(&manifest)?;
    home.wait_for_lines(&up, "one\ntwo\nthree\ntwo\nthree\n")?;
    ensure!(!fs::read_to_string(up.log())?.contains("replaced"), "an unchanged config was replaced");
    let worker = Path::new("/proc").join(up.text("/connects/0/pid")?);
    up.stop(Signal::KILL)?;
    wait::until("the worker to exit with ottla up", LIMIT, || Ok((!worker.exists()).then_some(())))
}
