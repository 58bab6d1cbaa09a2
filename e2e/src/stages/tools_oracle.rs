//! What Apache Kafka's command line tools print of three nodes, against what they print of three of Apache Kafka's own.
//!
//! `e2e/oracle/tools/steps.yaml` says what both clusters are asked, in order. Both have the same ids, addresses and
//! topics, so the same is printed, but for what a step says may differ.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use model::NodeId;
use serde::Deserialize;

use crate::harness::broker::Kind;
use crate::harness::cluster::member::Member;
use crate::harness::cluster::nodes::{Cluster, Plan, Voters};
use crate::harness::cluster::{DISK_BYTES, SETTINGS};
use crate::harness::compat::kafka_tools::Jvm;
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};

/// How long until a cluster has settled.
const LIMIT: Duration = Duration::from_secs(180);

/// One call of a tool.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Step {
    name: String,
    /// The tool. Also `stop` and `start`, which do that to the node with the number in `args`; `swap`, which kills the
    /// first node in `args` and only then starts the second; and `settle`, which waits until no partition moves.
    tool: String,
    /// Arguments, separated by blanks; `{input}` is a file with the input.
    args: String,
    #[serde(default)]
    input: String,
    /// Whether only the exit code and the kinds of errors count: messages are each project's own.
    #[serde(default)]
    is_error: bool,
    /// Whether numbers may differ, `because` of a reason.
    #[serde(default)]
    ignores_numbers: bool,
    /// Whether the same lines in another order will do, `because` of a reason.
    #[serde(default)]
    ignores_order: bool,
    because: Option<String>,
}

/// A cluster and the JVM in its network that runs the tools.
struct Side {
    cluster: Cluster,
    jvm: Jvm,
}

/// The stage: every step is a check.
pub fn run(context: &Context) -> Result<Tally> {
    let path = context.root().join("e2e/oracle/tools/steps.yaml");
    let text = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
    let steps: Vec<Step> = serde_yaml::from_str(&text).with_context(|| path.display().to_string())?;
    let mut kafka = Side::start(context, Kind::Kafka)?;
    let mut other = Side::start(context, context.broker_kind())?;
    let mut checks = Checks::new();
    for step in &steps {
        ensure!(
            step.because.is_some() == (step.ignores_numbers || step.ignores_order),
            "«{}» ignores something without a reason, or has a reason and ignores nothing",
            step.name
        );
        let (expected, found) = (kafka.take(context, step)?, other.take(context, step)?);
        checks.that(
            &step.name,
            step.reduced(&expected) == step.reduced(&found),
            format_args!("Apache Kafka:\n{expected}\n{}:\n{found}", context.broker_kind()),
        );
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
                voters: Voters::Recorded,
                is_guarded: false,
                disk_bytes: DISK_BYTES,
            },
        )?;
        let jvm = Jvm::start(context, Some(&cluster.network))?;
        Ok(Side { cluster, jvm })
    }

    /// What a step prints, with the exit code at its end.
    fn take(&mut self, context: &Context, step: &Step) -> Result<String> {
        if ["stop", "start", "swap", "settle"].contains(&step.tool.as_str()) {
            return self.act(context, step).map(|()| String::new());
        }
        let file = context.scratch("tools-input")?.join("input");
        std::fs::write(&file, &step.input)?;
        let file = file.display().to_string();
        let arguments =
            step.args.split_whitespace().map(|field| if field == "{input}" { &file } else { field });
        let arguments: Vec<&str> = arguments.collect();
        let (code, mut printed) = self.jvm.run(&step.tool, &self.cluster.bootstrap(), &arguments, "")?;
        for member in &self.cluster.members {
            printed = printed.replace(&member.host.disk().display().to_string(), "{disk}");
        }
        if let Some((before, after)) = printed.split_once("TopicId: ") {
            let id = after.split_whitespace().next().unwrap_or_default().to_owned();
            printed = format!("{before}TopicId: {}", after.replace(&id, "{id}"));
        }
        Ok(format!("{}\nexit code {code}", printed.replace(&file, "{input}")))
    }

    /// Stops or starts nodes, and waits until all know; or waits until no partition moves.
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
            (tool, numbers) => bail!("«{}» cannot {tool} {numbers:?}", step.name),
        }
        let is_running = |member: &&Member| member.id().is_ok();
        let running = self.cluster.members.iter().filter(is_running);
        let running: BTreeSet<NodeId> = running.map(|member| NodeId(member.host.number.into())).collect();
        let all_run = running.len() == self.cluster.members.len();
        process::wait_for_slowly("all to know", LIMIT, || {
            let running = running.clone();
            let is_settled = self.cluster.ask(move |client| async move {
                let moving = client.list_partition_reassignments().await?;
                Ok(moving.is_empty() && client.refresh().await?.brokers.keys().eq(&running))
            })?;
            Ok(is_settled.then_some(()))
        })?;
        match all_run {
            true => self.cluster.wait_until_in_sync(),
            false => Ok(()),
        }
    }
}

impl Step {
    /// What has to be the same.
    fn reduced(&self, printed: &str) -> Vec<String> {
        let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
        // What the tool's client says of its connections is by chance.
        let is_telling = |line: &String| !line.is_empty() && !line.contains("WARN org.apache.kafka.clients");
        let mut lines: Vec<String> = printed.lines().map(words).filter(is_telling).collect();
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
    fn what_may_differ_is_left_out() {
        let step = |ignored: &str| -> Step {
            serde_yaml::from_str(&format!("{{name: n, tool: t, args: '', {ignored}: true}}")).expect("a step")
        };
        assert_eq!(step("ignores_order").reduced("b 1\n\na\t2"), ["a 2", "b 1"]);
        assert_eq!(step("ignores_numbers").reduced("b 12, c"), step("ignores_numbers").reduced("b 3, c"));
        assert_ne!(step("ignores_numbers").reduced("b 12"), step("ignores_numbers").reduced("c 12"));
        assert_eq!(
            step("is_error").reduced("a.XException: no\nexit code 1"),
            ["a.XException", "exit code 1"]
        );
    }
}
