//! The stage `scripts`: compares the standard output and exit code of `ottla`, called as one of Kafka's scripts, with
//! those of Apache Kafka's tool.
//!
//! `e2e/oracle/scripts/steps.yaml` lists the calls in order. Each side has a broker of its own. `tools-oracle` compares
//! them on three brokers.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use regex::Regex;
use serde::Deserialize;

use crate::harness::broker::{self, Broker, CLUSTER_ID, Kind, Volume};
use crate::harness::compat::kafka_tools::Jvm;
use crate::harness::context::Context;
use crate::harness::ottla::scripts::{Scripts, link_names};
use crate::harness::process::{self, Process};
use crate::harness::tally::{Checks, Tally};
use crate::harness::{wait, yaml};

const LIMIT: Duration = Duration::from_secs(120);

/// One call of a script.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Step {
    /// The script without `kafka-`, and its arguments, separated by spaces. `{input}` is a file with the input, `{dir}` a
    /// directory, and `{server}` and `{controller}` are the broker's addresses.
    run: String,
    /// The arguments for Kafka's tool, where `run` has a spelling of Kafka 3.
    kafka: Option<String>,
    /// Standard input.
    #[serde(default)]
    input: String,
    /// Lines may be in any order, because Java's depends on the run.
    #[serde(default)]
    is_unordered: bool,
    /// Only what this regular expression matches is compared.
    only: Option<String>,
    /// What Ottla's standard error contains.
    stderr: Option<String>,
    /// Whether the gate runs it too. Such a step depends on no step that is not.
    #[serde(default)]
    gate: bool,
}

/// A broker and a directory for files.
struct Side {
    broker: Broker,
    dir: PathBuf,
}

/// Every step is a check.
pub fn run(context: &Context) -> Result<Tally> {
    let path = context.root().join("e2e/oracle/scripts/steps.yaml");
    let text = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
    let steps: Vec<Step> = yaml::from_str(&text).with_context(|| path.display().to_string())?;
    let mut jvm = Jvm::start(context, None)?;
    let scripts = Scripts::install(context)?;
    let kafka = Side::start(context)?;
    let ottla = Side::start(context)?;
    let mut checks = Checks::new();
    checks.check("install-scripts creates the links of a release", has_all_links(&scripts));

    for step in steps.iter().filter(|step| step.gate || context.full()) {
        let (tool, arguments, input) = kafka.prepare(step.kafka.as_ref().unwrap_or(&step.run), step)?;
        let printed =
            jvm.run_exactly(&tool, &arguments.iter().map(String::as_str).collect::<Vec<_>>(), &input)?;
        let expected = kafka.normalized(step, &printed.stdout, printed.code)?;
        let (script, arguments, input) = ottla.prepare(&step.run, step)?;
        let mut command = Command::new(scripts.path(&script));
        let output =
            process::run_with_input(&script, command.args(arguments), process::input(&input)?, LIMIT)?;
        let found = ottla.normalized(step, &output.stdout, output.status.code().unwrap_or(-1))?;
        checks.that(
            &step.run,
            expected == found && step.stderr.as_ref().is_none_or(|text| output.stderr.contains(text)),
            format_args!("Apache Kafka: {expected:#?}\nOttla: {found:#?}\n{}", output.stderr),
        );
    }

    checks.check(
        "kafka-server-start runs a broker that kafka-storage formatted",
        starts_a_broker(context, &scripts),
    );

    if context.full() {
        checks.check("kafka-server-stop stops only the selected node", stops_a_broker(context, &scripts));
        checks.check(
            "kafka-console-consumer outlasts a restart of the only broker",
            outlasts_a_restart(context, &scripts),
        );
    }
    Ok(checks.tally())
}

fn has_all_links(scripts: &Scripts) -> Result<()> {
    let entries =
        std::fs::read_dir(scripts.dir())?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()));
    let found: BTreeSet<String> = entries.collect::<Result<_>>()?;
    ensure!(found == link_names().collect(), "it created {found:?}");
    Ok(())
}

impl Side {
    fn start(context: &Context) -> Result<Side> {
        let dir = context.scratch("scripts-side")?;
        let log_dirs = format!("{0}/a,{0}/b", dir.display());
        let settings = [
            ("log.dirs", log_dirs.as_str()),
            ("offsets.topic.num.partitions", "1"),
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("super.users", "User:ANONYMOUS"),
        ];
        Ok(Side { broker: Broker::start(context, Kind::Ottla, &settings)?, dir })
    }

    fn placeholders(&self) -> [(&'static str, String); 4] {
        [
            ("{input}", self.dir.join("input").display().to_string()),
            ("{dir}", self.dir.display().to_string()),
            ("{server}", self.broker.bootstrap()),
            ("{controller}", self.broker.controller()),
        ]
    }

    /// Writes the input file, and returns the script's name, arguments and input.
    fn prepare(&self, line: &str, step: &Step) -> Result<(String, Vec<String>, String)> {
        let fill = |text: &str| {
            self.placeholders().iter().fold(text.to_owned(), |text, (name, value)| text.replace(name, value))
        };
        let mut words: Vec<String> = line.split_whitespace().map(fill).collect();
        let script = words.remove(0);
        if script != "storage" && !line.contains("{server}") && !line.contains("{controller}") {
            words.extend(["--bootstrap-server".to_owned(), self.broker.bootstrap()]);
        }
        std::fs::write(self.dir.join("input"), fill(&step.input))?;
        Ok((script, words, fill(&step.input)))
    }

    /// The parts of the output that must be equal.
    fn normalized(&self, step: &Step, stdout: &str, code: i32) -> Result<Vec<String>> {
        let text = self
            .placeholders()
            .iter()
            .fold(stdout.to_owned(), |text, (name, value)| text.replace(value, name));
        let random = Regex::new(
            r"(TopicId: |topicId.:.|directory\.id=)[\w-]{22}|[\w-]{8}-[\w-]{4}-[\w-]{4}-[\w-]{4}-\w{12}|\d{13}",
        )?;
        let text = random.replace_all(&text, "$1{random}");

        let mut lines: Vec<String> = match &step.only {
            Some(only) => Regex::new(only)?.find_iter(&text).map(|found| found.as_str().to_owned()).collect(),
            None => text.split_inclusive('\n').map(str::to_owned).collect(),
        };
        if step.only.is_some() && lines.is_empty() {
            // The sides have different addresses, so this fails the step.
            lines.push(format!("`only` matches nothing on {} in: {text}", self.broker.bootstrap()));
        }

        lines.retain(|line| !line.contains("is deprecated and will be removed"));
        if step.is_unordered {
            lines.sort();
        }

        lines.push(format!("exit code {code}"));
        Ok(lines)
    }
}

fn outlasts_a_restart(context: &Context, scripts: &Scripts) -> Result<()> {
    let broker = Broker::start(context, Kind::Ottla, &[])?;
    let flags = ["--topic", "t", "--bootstrap-server", &broker.bootstrap()];
    let produce = |line: &str| {
        let mut command = Command::new(scripts.path("console-producer"));
        process::run_with_input("producer", command.args(flags).arg("--sync"), process::input(line)?, LIMIT)?
            .success("producer")
    };

    let mut consumers = Vec::new();
    for more in [&["--from-beginning"][..], &["--from-beginning", "--group", "g"]] {
        let mut command = Command::new(scripts.path("console-consumer"));
        consumers.push(Process::spawn(
            "consumer",
            command.args(flags).args(more),
            &context.scratch("consumer")?.join("log"),
        )?);
    }

    let all_print = |text: &str| {
        let has_printed =
            |consumer: &Process| std::fs::read_to_string(consumer.log()).is_ok_and(|log| log.contains(text));
        wait::until(text, LIMIT, || Ok(consumers.iter().all(has_printed).then_some(())))
    };
    produce("first record\n")?;
    all_print("first record")?;

    let volume = broker.kill()?;
    all_print("retrying")?;
    let _restarted = volume.start(context, Kind::Ottla)?;
    produce("second record\n")?;
    all_print("second record")
}

/// The script signals every broker that it sees, so it must run in a PID namespace of its own.
fn stops_a_broker(context: &Context, scripts: &Scripts) -> Result<()> {
    const SHELL: &str = r#"
        ./kafka-server-stop && exit 1
        ./kafka-storage format --standalone -t "$1" -c "$2"
        ./kafka-run-class kafka.Kafka "$2" &
        ./kafka-cluster cluster-id -b "$3"
        SIGNAL=KILL ./kafka-server-stop --node-id=2
        SIGNAL=KILL ./kafka-server-stop --process-role=broker
        ./kafka-server-stop --node-id=1
        wait $!"#;

    let volume = Volume::new(context, &[])?;
    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--pid", "--fork", "--mount-proc", "--kill-child"]);
    command
        .args(["sh", "-exc", SHELL, "sh", CLUSTER_ID])
        .arg(volume.properties())
        .arg(volume.address().to_string());
    process::run("unshare", command.current_dir(scripts.dir()), LIMIT)?.success("kafka-server-stop").map(drop)
}

fn starts_a_broker(context: &Context, scripts: &Scripts) -> Result<()> {
    let volume = Volume::new(context, &[])?;
    let mut start = Command::new(scripts.path("server-start"));
    start.arg(volume.properties()).args(["--override", "num.partitions=4"]);

    let unformatted = process::run("kafka-server-start", &mut start, LIMIT)?;
    ensure!(
        unformatted.status.code() == Some(1),
        "before formatting: {}: {}",
        unformatted.status,
        unformatted.stderr
    );

    let mut format = Command::new(scripts.path("storage"));
    format.args(["format", "--standalone", "-t", CLUSTER_ID, "-c"]).arg(volume.properties());
    process::run("kafka-storage", &mut format, LIMIT)?.success("kafka-storage")?;

    let mut node = Process::spawn("kafka-server-start", &mut start, &volume.file("start.log"))?;
    wait::until("the broker", LIMIT, || Ok(broker::ready(volume.address()).then_some(())))?;
    let mut configs = Command::new(scripts.dir().join("kafka-configs"));
    configs.args([
        "--describe",
        "--all",
        "--broker",
        "1",
        "--bootstrap-server",
        &volume.address().to_string(),
    ]);

    let described = process::run("kafka-configs", &mut configs, LIMIT)?.success("kafka-configs")?;
    ensure!(described.stdout.contains("  num.partitions=4 "), "--override had no effect");
    let (status, _) = node.stop(LIMIT)?;
    ensure!(status.success(), "after SIGTERM: {status}");
    Ok(())
}
