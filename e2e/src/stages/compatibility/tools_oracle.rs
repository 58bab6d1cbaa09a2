//! The stage `tools-oracle`: compares the output of Kafka's command line tools for three Ottla nodes and for three Apache
//! Kafka nodes.
//!
//! `e2e/oracle/tools/steps.yaml` lists the calls in order. Both clusters have the same ids, addresses and topics, so the
//! output must be equal, except where a step allows a difference. A third cluster gets the same calls from `ottla` as
//! Kafka's scripts, whose standard output must equal that of the tools.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use model::NodeId;
use serde::Deserialize;

use crate::harness::broker::Kind;
use crate::harness::cluster::member::Member;
use crate::harness::cluster::nodes::{Cluster, Plan, Voters};
use crate::harness::cluster::{DISK_BYTES, SETTINGS};
use crate::harness::compat::kafka_tools::{Jvm, Printed, with_bootstrap};
use crate::harness::context::Context;
use crate::harness::ottla::scripts::{SCRIPTS, Scripts};
use crate::harness::tally::{Checks, Tally};
use crate::harness::{process, wait, yaml};

/// The deadline for a cluster to settle.
const LIMIT: Duration = Duration::from_secs(180);

/// One call of a tool.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Step {
    name: String,
    /// The tool, or an action. `stop` and `start` act on the node whose number is in `args`. `swap` kills the first node
    /// in `args` and then starts the second. `settle` waits until no reassignment is in progress.
    tool: String,
    /// Arguments, separated by spaces. `{input}` is a file with the input.
    args: String,
    #[serde(default)]
    input: String,
    /// Whether only the exit code and the exception types are compared, because each project has its own messages.
    #[serde(default)]
    is_error: bool,
    /// Whether numbers may differ, `because` of a reason.
    #[serde(default)]
    ignores_numbers: bool,
    /// Whether the order of lines may differ, `because` of a reason.
    #[serde(default)]
    ignores_order: bool,
    because: Option<String>,
}

/// A cluster and the JVM in its network that runs the tools.
struct Side {
    cluster: Cluster,
    jvm: Jvm,
    /// Replace the tools that have such a script.
    scripts: Option<Scripts>,
}

/// Every step is a check.
pub fn run(context: &Context) -> Result<Tally> {
    let path = context.root().join("e2e/oracle/tools/steps.yaml");
    let text = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
    let steps: Vec<Step> = yaml::from_str(&text).with_context(|| path.display().to_string())?;
    let mut kafka = Side::start(context, Kind::Kafka)?;
    let mut other = Side::start(context, context.broker_kind())?;
    let mut scripted =
        Side { scripts: Some(Scripts::install(context)?), ..Side::start(context, context.broker_kind())? };
    let mut checks = Checks::new();
    for step in &steps {
        ensure!(
            step.because.is_some() == (step.ignores_numbers || step.ignores_order),
            "'{}' ignores something without a reason, or has a reason and ignores nothing",
            step.name
        );

        let (expected, _) = kafka.run_step(context, step)?;
        let (found, of_tool) = other.run_step(context, step)?;
        checks.that(
            &step.name,
            step.normalized(&expected) == step.normalized(&found),
            format_args!("Apache Kafka:\n{expected}\n{}:\n{found}", context.broker_kind()),
        );

        let (_, for_script) = scripted.run_step(context, step)?;
        if SCRIPTS.contains(&step.tool.as_str()) {
            checks.that(
                format_args!("{}, as a script", step.name),
                step.for_script(&of_tool) == step.for_script(&for_script),
                format_args!("Kafka's tool:\n{of_tool}\nthe script:\n{for_script}"),
            );
        }
    }
    Ok(checks.tally())
}

impl Side {
    fn start(context: &Context, kind: Kind) -> Result<Side> {
        let cluster = Cluster::start(
            context,
            &Plan {
                kind,
                settings: SETTINGS,
                voters: Voters::Dynamic,
                has_node_tls: false,
                disk_bytes: DISK_BYTES,
            },
        )?;
        let jvm = Jvm::start(context, Some(&cluster.network))?;
        Ok(Side { cluster, jvm, scripts: None })
    }

    /// Runs a step, and returns all its output and its standard output, each followed by the exit code.
    fn run_step(&mut self, context: &Context, step: &Step) -> Result<(String, String)> {
        if ["stop", "start", "swap", "settle"].contains(&step.tool.as_str()) {
            return self.act(context, step).map(|()| Default::default());
        }

        let file = context.scratch("tools-input")?.join("input");
        std::fs::write(&file, &step.input)?;
        let file = file.display().to_string();
        let arguments =
            step.args.split_whitespace().map(|field| if field == "{input}" { &file } else { field });
        let arguments: Vec<&str> = arguments.collect();
        let bootstrap = self.cluster.bootstrap();
        let arguments = with_bootstrap(&step.tool, &bootstrap, &arguments);
        let Printed { code, text, stdout } = match &self.scripts {
            Some(scripts) if SCRIPTS.contains(&step.tool.as_str()) => {
                let mut command = self.cluster.network.command(scripts.path(&step.tool));
                let output = process::run_with_input(
                    &step.tool,
                    command.args(arguments),
                    process::input(&step.input)?,
                    LIMIT,
                )?;
                Printed {
                    code: output.status.code().unwrap_or(-1),
                    text: output.text(),
                    stdout: output.stdout,
                }
            }
            _ => self.jvm.run_exactly(&step.tool, &arguments, &step.input)?,
        };
        Ok((self.masked(text, &file, code), self.masked(stdout, &file, code)))
    }

    /// Output without the paths and the topic id of this side, followed by the exit code.
    fn masked(&self, mut printed: String, file: &str, code: i32) -> String {
        for member in &self.cluster.members {
            printed = printed.replace(&member.host.disk().display().to_string(), "{disk}");
        }
        if let Some((before, after)) = printed.split_once("TopicId: ") {
            let id = after.split_whitespace().next().unwrap_or_default().to_owned();
            printed = format!("{before}TopicId: {}", after.replace(&id, "{id}"));
        }
        format!("{}\nexit code {code}", printed.replace(file, "{input}"))
    }

    /// Performs an action, and waits until the metadata lists exactly the running nodes and no reassignment is in
    /// progress.
    fn act(&mut self, context: &Context, step: &Step) -> Result<()> {
        let numbers = step.args.split_whitespace().map(str::parse).collect::<Result<Vec<u8>, _>>()?;
        match (step.tool.as_str(), numbers.as_slice()) {
            ("stop", &[number]) => drop(self.cluster.member(number).stop()?),
            ("start", &[number]) => self.cluster.member(number).start(context)?,
            ("swap", &[gone, back]) => {
                self.cluster.member(gone).kill()?;
                self.cluster.member(back).start(context)?;
            }
            ("settle", []) => {}
            (tool, numbers) => bail!("'{}' cannot {tool} {numbers:?}", step.name),
        }

        let is_running = |member: &&Member| member.id().is_ok();
        let running = self.cluster.members.iter().filter(is_running);
        let running: BTreeSet<NodeId> = running.map(|member| NodeId(member.host.number.into())).collect();
        let check_running = running.len() == self.cluster.members.len();
        wait::until_slowly("the cluster to settle", LIMIT, || {
            let running = running.clone();
            let is_settled = self.cluster.with_client(move |client| async move {
                let reassignments = client.list_partition_reassignments().await?;
                Ok(reassignments.is_empty() && client.refresh().await?.brokers.keys().eq(&running))
            })?;
            Ok(is_settled.then_some(()))
        })?;
        if check_running { self.cluster.wait_until_in_sync() } else { Ok(()) }
    }
}

impl Step {
    /// The parts of a script's output that must be equal. Its errors have no stack trace.
    fn for_script(&self, printed: &str) -> Vec<String> {
        if self.is_error {
            [printed.split(':').next(), printed.lines().last()]
                .into_iter()
                .flatten()
                .map(str::to_owned)
                .collect()
        } else {
            let is_trace =
                |line: &str| line.starts_with("at ") || line.starts_with("org.apache.kafka.tools.");
            self.normalized(printed).into_iter().filter(|line| !is_trace(line)).collect()
        }
    }

    /// The parts of the output that must be equal.
    fn normalized(&self, printed: &str) -> Vec<String> {
        let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
        // The client's connection warnings depend on timing.
        let is_relevant = |line: &String| !line.is_empty() && !line.contains("WARN org.apache.kafka.clients");
        let mut lines: Vec<String> = printed.lines().map(words).filter(is_relevant).collect();
        if self.is_error {
            let exception = |line: &String| {
                let name = line.split([' ', ':']).find(|word| word.ends_with("Exception"))?;
                Some(name.to_owned())
            };
            let exceptions: BTreeSet<String> = lines.iter().filter_map(exception).collect();
            lines = exceptions.into_iter().chain(lines.pop()).collect();
        }

        if self.ignores_numbers {
            for line in &mut lines {
                let parts = line.split(|c: char| c.is_ascii_digit()).filter(|part| !part.is_empty());
                *line = parts.collect::<Vec<_>>().join("#");
            }
        }

        if self.ignores_order {
            lines.sort();
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn allowed_differences_are_normalized() {
        let step = |ignored: &str| -> Step {
            yaml::from_str(&format!("{{name: n, tool: t, args: '', {ignored}: true}}")).expect("a step")
        };
        assert_eq!(step("ignores_order").normalized("b 1\n\na\t2"), ["a 2", "b 1"]);
        assert_eq!(
            step("ignores_numbers").normalized("b 12, c"),
            step("ignores_numbers").normalized("b 3, c")
        );
        assert_ne!(step("ignores_numbers").normalized("b 12"), step("ignores_numbers").normalized("c 12"));
        assert_eq!(
            step("is_error").normalized("a.XException: no\nexit code 1"),
            ["a.XException", "exit code 1"]
        );
    }
}
