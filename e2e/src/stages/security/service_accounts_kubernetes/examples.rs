//! The producers in `examples/service-account-clients`. Each sends a line of its input, and prints the offset.

use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::process::{ChildStdin, ChildStdout, Command};

use anyhow::{Result, ensure};

use super::pod::Pod;
use crate::harness::broker::kafka::Kafka;
use crate::harness::clients::drivers::DRIVERS;
use crate::harness::compat::kafka_python;
use crate::harness::context::Context;
use crate::harness::ottla::login::TOPIC;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::go;

/// The state of an open connection in `/proc/net/tcp`.
const ESTABLISHED: &str = "01";

pub(super) struct Example {
    name: &'static str,
    process: Process,
    lines: ChildStdin,
    offsets: BufReader<ChildStdout>,
    /// The connections that were open after its first record.
    first_connections: BTreeSet<String>,
}

/// Builds each example, unless it is in the cache, with the library that the stage `clients` uses.
pub(super) fn commands(context: &Context) -> Result<[(&'static str, Command); 4]> {
    let examples = context.root().join("examples/service-account-clients");
    let drivers = context.root().join(DRIVERS);

    let java = Kafka::fetch("kafka-clients-jars", &drivers.join("pom.xml"))?.program("Produce", &examples)?;

    let mut python = kafka_python::interpreter(context)?;
    python.arg(examples.join("produce.py"));

    let go = |name: &str, module: &str| {
        let source = examples.join(name).join("main.go");
        go::build(&format!("{name}-example"), &drivers.join(module), &[source], go::BUILD).map(Command::new)
    };
    Ok([
        ("Java", java),
        ("librdkafka", python),
        ("franz-go", go("franz-go", "../franz-go")?),
        ("sarama", go("sarama", "sarama-1.63")?),
    ])
}

/// Starts all examples with the pod's token, and has each produce once.
pub(super) fn start(context: &Context, pod: &Pod) -> Result<Vec<Example>> {
    let mut examples = Vec::new();
    for (name, mut command) in commands(context)? {
        command.arg(&pod.secret_dir).arg(pod.token_file()).arg(TOPIC);
        let log = context.scratch("example")?.join("log");
        let (process, lines, offsets) = Process::spawn_piped(name, &mut command, &log)?;

        let offsets = BufReader::new(offsets);
        let mut example = Example { name, process, lines, offsets, first_connections: BTreeSet::new() };
        example.produce()?;
        example.first_connections = example.connections()?;
        examples.push(example);
    }
    Ok(examples)
}

impl Example {
    /// Waits for the acknowledgement of one record. The library's delivery timeout ends the program otherwise.
    pub(super) fn produce(&mut self) -> Result<()> {
        let mut offset = String::new();
        let exchange =
            writeln!(self.lines, "{}", self.name).and_then(|()| self.offsets.read_line(&mut offset));

        let is_acknowledged = exchange.is_ok() && offset.trim().parse::<u64>().is_ok();
        ensure!(is_acknowledged, "{} did not produce:\n{}", self.name, self.log()?);
        Ok(())
    }

    /// Libraries close their idle connections, so only one of the first must be left.
    pub(super) fn check_still_connected(&self) -> Result<()> {
        let has_reconnected = self.connections()?.is_disjoint(&self.first_connections);
        ensure!(!has_reconnected, "{} has lost its connection:\n{}", self.name, self.log()?);
        Ok(())
    }

    /// The inodes of the process's open TCP connections.
    fn connections(&self) -> Result<BTreeSet<String>> {
        let descriptors = fs::read_dir(format!("/proc/{}/fd", self.process.id()))?.flatten();
        let targets = descriptors.filter_map(|entry| fs::read_link(entry.path()).ok());
        let own: BTreeSet<String> = targets.map(|target| target.display().to_string()).collect();

        // A kernel without IPv6 has no second table.
        let table =
            fs::read_to_string("/proc/net/tcp")? + &fs::read_to_string("/proc/net/tcp6").unwrap_or_default();
        let mut connections = BTreeSet::new();
        for line in table.lines() {
            let columns: Vec<&str> = line.split_whitespace().collect();
            let state = columns[3];
            let inode = columns[9];
            if state == ESTABLISHED && own.contains(&format!("socket:[{inode}]")) {
                connections.insert(inode.to_owned());
            }
        }
        Ok(connections)
    }

    fn log(&self) -> Result<String> {
        Ok(process::tail(&fs::read_to_string(self.process.log())?, 20))
    }
}
