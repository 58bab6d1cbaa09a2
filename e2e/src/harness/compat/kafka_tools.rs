//! Runs Apache Kafka's command line tools. `e2e/compat/kafka-tools/steps.yaml` lists the calls and their expected output.
//! The tools share one JVM (`Tools.java`), which is restarted if one hangs.

use std::io::{BufRead, BufReader, Read, Write};
use std::path::PathBuf;
use std::process::{ChildStdin, ChildStdout};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};

use super::{Case, List, Suite, Target};
use crate::harness::cluster::host::Network;
use crate::harness::context::Context;
use crate::harness::process::Process;
use crate::harness::steps::Step;

/// The time limit for one tool.
const LIMIT: Duration = Duration::from_secs(180);

/// A static member that has stopped must stay in its group for the steps that describe it.
const SETTINGS: [(&str, &str); 2] =
    [("num.partitions", "2"), ("group.consumer.max.session.timeout.ms", "600000")];

pub(super) const SUITE: Suite = Suite { name: "kafka-tools", is_replicated: false, settings: &SETTINGS, run };

/// The tool whose commands come before their options.
const CLUSTER: &str = "cluster";

/// The tools by the names that the steps use.
const TOOLS: [(&str, &str); 19] = [
    ("acls", "org.apache.kafka.tools.AclCommand"),
    ("broker-api-versions", "org.apache.kafka.tools.BrokerApiVersionsCommand"),
    ("client-compatibility", "org.apache.kafka.tools.ClientCompatibilityTest"),
    (CLUSTER, "org.apache.kafka.tools.ClusterTool"),
    ("configs", "org.apache.kafka.tools.ConfigCommand"),
    ("console-consumer", "org.apache.kafka.tools.consumer.ConsoleConsumer"),
    ("console-producer", "org.apache.kafka.tools.ConsoleProducer"),
    ("consumer-groups", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"),
    ("delegation-tokens", "org.apache.kafka.tools.DelegationTokenCommand"),
    ("delete-records", "org.apache.kafka.tools.DeleteRecordsCommand"),
    ("features", "org.apache.kafka.tools.FeatureCommand"),
    ("get-offsets", "org.apache.kafka.tools.GetOffsetShell"),
    ("leader-election", "org.apache.kafka.tools.LeaderElectionCommand"),
    ("log-dirs", "org.apache.kafka.tools.LogDirsCommand"),
    ("metadata-quorum", "org.apache.kafka.tools.MetadataQuorumCommand"),
    ("producer-perf", "org.apache.kafka.tools.ProducerPerformance"),
    ("reassign-partitions", "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"),
    ("storage", "kafka.tools.StorageTool"),
    ("topics", "org.apache.kafka.tools.TopicCommand"),
];

fn run(context: &Context, target: &Target<'_>, _list: &List) -> Result<Vec<Case>> {
    let steps = Step::read(&context.root().join("e2e/compat/kafka-tools/steps.yaml"))?;
    let mut jvm = None;
    let mut cases = Vec::new();
    for step in steps {
        let result = run_step(context, target, &mut jvm, &step);
        cases.push(match result {
            Ok(()) => Case::passed(step.name),
            Err(error) => Case::failed(step.name, format!("{error:#}")),
        });
    }
    Ok(cases)
}

/// Runs one step; an error says what was expected and what was printed.
fn run_step(context: &Context, target: &Target<'_>, jvm: &mut Option<Jvm>, step: &Step) -> Result<()> {
    // Some tools read a file instead of standard input.
    let file = context.scratch("tools-input")?.join("input");
    std::fs::write(&file, &step.input)?;

    let file = file.display().to_string();
    let arguments = step.args.split_whitespace().map(|field| match field {
        "{input}" => file.as_str(),
        field => field,
    });
    let mut running = match jvm.take() {
        Some(running) => running,
        None => Jvm::start(context, target.network)?,
    };
    let arguments: Vec<&str> = arguments.collect();

    // After an error the JVM is dropped, and the next step starts a new one.
    let (code, printed) = running.run(&step.tool, &target.bootstrap, &arguments, &step.input)?;
    *jvm = Some(running);
    step.check(code, &printed)
}

const TIMED_OUT: i32 = 124;

/// The result of a tool.
pub struct Printed {
    pub code: i32,
    /// Both streams.
    pub text: String,
    pub stdout: String,
}

/// The JVM that runs the tools.
pub struct Jvm {
    requests: ChildStdin,
    responses: BufReader<ChildStdout>,
    _process: Process,
}

impl Jvm {
    /// Starts the JVM in `network`, or else on this host.
    pub fn start(context: &Context, network: Option<&Network>) -> Result<Jvm> {
        let source: PathBuf = context.root().join("e2e/compat/kafka-tools/Tools.java");
        let mut java = context.kafka()?.java(512);
        if let Some(network) = network {
            let mut entered = network.command(java.get_program());
            entered.args(java.get_args());
            java = entered;
        }
        java.arg("-XX:TieredStopAtLevel=1").arg(source);
        let log = context.scratch("tools")?.join("stderr");
        let (process, requests, responses) = Process::spawn_piped("Kafka's tools", &mut java, &log)?;
        Ok(Jvm { requests, responses: BufReader::new(responses), _process: process })
    }

    /// Runs a tool by its name in [`TOOLS`], and returns its exit code and output. Fails if it hangs, after which the JVM
    /// is unusable.
    pub fn run(
        &mut self,
        tool: &str,
        bootstrap: &str,
        arguments: &[&str],
        input: &str,
    ) -> Result<(i32, String)> {
        let printed = self.run_exactly(tool, &with_bootstrap(tool, bootstrap, arguments), input)?;
        Ok((printed.code, printed.text))
    }

    /// Like [`Jvm::run`], but adds no argument.
    pub fn run_exactly(&mut self, tool: &str, arguments: &[&str], input: &str) -> Result<Printed> {
        let main_class = TOOLS.iter().find(|(name, _)| *name == tool);
        let (_, main_class) = main_class.with_context(|| format!("no tool {tool}"))?;
        let printed = self.call(&[&[input, main_class], arguments].concat())?;
        if printed.code == TIMED_OUT {
            bail!(
                "{tool} did not exit within {LIMIT:?}:\n{}",
                crate::harness::process::tail(&printed.text, 30)
            );
        }
        Ok(printed)
    }

    /// Runs a tool, given its standard input, main class and arguments.
    fn call(&mut self, fields: &[&str]) -> Result<Printed> {
        let escape = |field: &&str| {
            field.replace('\\', "\\\\").replace('\n', "\\n").replace('\r', "\\r").replace('\t', "\\t")
        };
        let fields: Vec<String> = fields.iter().map(escape).collect();
        writeln!(self.requests, "{}\t{}", LIMIT.as_millis(), fields.join("\t"))?;

        let mut line = String::new();
        self.responses.read_line(&mut line)?;
        let [code, length, stdout_length] = line.split_whitespace().collect::<Vec<_>>()[..] else {
            bail!("the JVM that runs Kafka's tools exited");
        };

        let mut read = |length: &str| -> Result<String> {
            let mut bytes = vec![0; length.parse()?];
            self.responses.read_exact(&mut bytes)?;
            Ok(String::from_utf8_lossy(&bytes).into_owned())
        };
        Ok(Printed { code: code.parse()?, text: read(length)?, stdout: read(stdout_length)? })
    }
}

/// The arguments of a tool with `--bootstrap-server`.
pub fn with_bootstrap<'a>(tool: &str, bootstrap: &'a str, arguments: &[&'a str]) -> Vec<&'a str> {
    let server = ["--bootstrap-server", bootstrap];
    match tool {
        CLUSTER => [arguments, &server].concat(),
        _ => [&server, arguments].concat(),
    }
}
