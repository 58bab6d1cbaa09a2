//! The applications of each client library; see `e2e/compat/moves/README.md`.

use std::process::Command;

use anyhow::Result;

use crate::harness::broker::kafka::Kafka;
use crate::harness::compat::kafka_python;
use crate::harness::context::Context;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::{go, npm};

/// Each library by its name in the manual, which is also its topic and its group.
pub const LIBRARIES: [(&str, Build); 7] = [
    ("kafka-clients-4", Build::Java { cache: "kafka-clients-jars", pom: "../clients/pom.xml" }),
    ("kafka-clients-3", Build::Java { cache: "kafka-clients-3-jars", pom: "java-3/pom.xml" }),
    ("librdkafka", Build::Python),
    ("franz-go", Build::Go { module: "../franz-go", source: "franz_go.go" }),
    ("sarama-1.63", Build::Go { module: "../clients/sarama-1.63", source: "sarama.go" }),
    ("sarama-1.38", Build::Go { module: "../clients/sarama-1.38", source: "sarama.go" }),
    ("kafka-python", Build::Python),
];

/// The libraries whose applications have only [`Role::Reader`].
pub const READING_LIBRARIES: [(&str, Build); 2] = [("kafkajs", Build::KafkaJs), (KAFKA_GO, Build::KafkaGo)];
pub const KAFKA_GO: &str = "kafka-go";

pub enum Build {
    Java { cache: &'static str, pom: &'static str },
    Go { module: &'static str, source: &'static str },
    Python,
    KafkaJs,
    KafkaGo,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Producer,
    Consumer,
    Reader,
}

pub struct Application {
    pub library: &'static str,
    pub role: Role,
    command: Command,
    process: Process,
    /// The number of records at the last [`Self::mark`].
    marked_count: usize,
}

/// Starts a producer and a consumer of each of the [`LIBRARIES`].
pub fn start_all(context: &Context, bootstrap: &str) -> Result<Vec<Application>> {
    let mut applications = Vec::new();
    for (library, build) in LIBRARIES {
        for (role, verb) in [(Role::Producer, "produce"), (Role::Consumer, "consume")] {
            let mut command = build.command(context, library)?;
            command.args([verb, bootstrap, library]);

            let process = Process::spawn(library, &mut command, &context.scratch(library)?.join(verb))?;
            applications.push(Application { library, role, command, process, marked_count: 0 });
        }
    }
    Ok(applications)
}

/// Starts a reader of `topic` for every library.
pub fn start_readers(context: &Context, bootstrap: &str, topic: &str) -> Result<Vec<Application>> {
    let mut applications = Vec::new();
    for (library, build) in LIBRARIES.into_iter().chain(READING_LIBRARIES) {
        let mut command = build.command(context, library)?;
        command.args(["read", bootstrap, library, topic]);

        let process = Process::spawn(library, &mut command, &context.scratch(library)?.join(topic))?;
        applications.push(Application { library, role: Role::Reader, command, process, marked_count: 0 });
    }
    Ok(applications)
}

impl Application {
    pub fn has_exited(&mut self) -> Result<bool> {
        Ok(self.process.status()?.is_some())
    }

    /// The values that were acknowledged, or the offsets that were received.
    pub fn records(&self) -> Result<Vec<i64>> {
        let log = std::fs::read_to_string(self.process.log())?;
        let complete_lines = log.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n'));
        Ok(complete_lines.filter_map(|line| line.strip_prefix("record ")?.parse().ok()).collect())
    }

    pub fn mark(&mut self) -> Result<()> {
        self.marked_count = self.records()?.len();
        Ok(())
    }

    pub fn records_since_mark(&self) -> Result<Vec<i64>> {
        Ok(self.records()?.split_off(self.marked_count))
    }

    /// Kills it, and starts it with the same settings.
    pub fn restart(&mut self) -> Result<()> {
        self.process.kill()?;
        self.mark()?;
        self.process = Process::spawn(self.library, &mut self.command, self.process.log())?;
        Ok(())
    }

    /// The last lines of its output.
    pub fn tail(&self) -> Result<String> {
        Ok(process::tail(&std::fs::read_to_string(self.process.log())?, 5))
    }
}

impl std::fmt::Display for Application {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {:?}", self.library, self.role)
    }
}

impl Build {
    fn command(&self, context: &Context, library: &str) -> Result<Command> {
        let dir = context.root().join("e2e/compat/moves");
        match self {
            Build::Java { cache, pom } => Kafka::fetch(cache, &dir.join(pom))?.program("Application", &dir),
            Build::Go { module, source } => {
                let product = format!("{}-application", library.replace('.', "-"));
                let sources = [dir.join("application.go"), dir.join(source)];
                go::build(&product, &dir.join(module), &sources, go::BUILD).map(Command::new)
            }
            Build::Python => {
                let mut python = kafka_python::interpreter(context)?;
                python.arg(dir.join("application.py"));
                Ok(python)
            }
            Build::KafkaJs => {
                let mut node = npm::node(context, &npm::packages(context)?);
                node.arg(dir.join("kafkajs.mjs"));
                Ok(node)
            }
            Build::KafkaGo => {
                let module = dir.join(KAFKA_GO);
                go::build("kafka-go-application", &module, &[module.join("main.go")], go::BUILD)
                    .map(Command::new)
            }
        }
    }
}
