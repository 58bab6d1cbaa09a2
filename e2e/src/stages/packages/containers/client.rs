//! A client outside the containers, which connects to the published port 9092.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Result, ensure};

use super::engine::{Engine, LIMIT, stdout};
use crate::harness::context::Context;
use crate::harness::process;

pub const TOPIC: &str = "events";

pub struct Client<'a> {
    engine: &'a Engine,
    properties: Option<PathBuf>,
}

impl<'a> Client<'a> {
    pub fn plaintext(engine: &'a Engine) -> Client<'a> {
        Client { engine, properties: None }
    }

    pub fn with_properties(context: &Context, engine: &'a Engine, properties: &str) -> Result<Client<'a>> {
        let file = context.scratch("client")?.join("client.properties");
        std::fs::write(&file, properties)?;
        Ok(Client { engine, properties: Some(file) })
    }

    /// Creates the topic, writes the record `first` to all of its replicas, and reads it.
    pub fn round_trip(&self, replicas: u8) -> Result<()> {
        let mut create = self.script("topics");
        create.args(["--create", "--partitions", "1", "--replication-factor", &replicas.to_string()]);
        create.args(["--config", &format!("min.insync.replicas={}", replicas.min(2))]);
        stdout("kafka-topics", &mut create)?;
        self.produce("first")?;
        self.expect(&["first"])
    }

    pub fn produce(&self, value: &str) -> Result<()> {
        let name = "kafka-console-producer";
        let input = process::input(&format!("{value}\n"))?;
        process::run_with_input(name, &mut self.script("console-producer"), input, LIMIT)?
            .success(name)
            .map(drop)
    }

    /// Fails unless the topic begins with these values.
    pub fn expect(&self, values: &[&str]) -> Result<()> {
        let mut consumer = self.script("console-consumer");
        consumer.args([
            "--from-beginning",
            "--timeout-ms",
            "60000",
            "--max-messages",
            &values.len().to_string(),
        ]);
        let consumed = stdout("kafka-console-consumer", &mut consumer)?;
        ensure!(consumed == values.join("\n"), "consumed {consumed:?} instead of {values:?}");
        Ok(())
    }

    /// Fails unless a request fails with an error that has `reason`, in any letter case.
    pub fn expect_rejection(&self, reason: &str) -> Result<()> {
        let output = process::run("kafka-topics", self.script("topics").arg("--describe"), LIMIT)?;
        let text = output.text();
        ensure!(
            !output.status.success() && text.to_lowercase().contains(reason),
            "no error about '{reason}': {text}"
        );
        Ok(())
    }

    fn script(&self, name: &str) -> Command {
        let mut script = self.engine.script(name);
        script.args(["--bootstrap-server", "localhost:9092", "--topic", TOPIC]);
        if let Some(file) = &self.properties {
            script.arg("--command-config").arg(file);
        }
        script
    }
}
