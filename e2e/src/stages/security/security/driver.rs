//! A running client driver that takes one command at a time; see `e2e/compat/clients/README.md`.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{ChildStdin, ChildStdout};

use anyhow::{Result, ensure};

use super::setup::Secured;
use crate::harness::clients::drivers::{CLIENTS, DRIVERS};
use crate::harness::compat::kafka_python;
use crate::harness::context::Context;
use crate::harness::process::{self, Process};

pub(super) struct Driver {
    commands: ChildStdin,
    results: BufReader<ChildStdout>,
    process: Process,
}

impl Driver {
    /// Starts the driver of a client in [`CLIENTS`], or else of a Python library.
    pub(super) fn start(context: &Context, secured: &Secured, name: &str) -> Result<Driver> {
        let mut command;
        if let Some((_, driver)) = CLIENTS.iter().find(|(client, _)| *client == name) {
            command = driver.command(context, name)?;
            command.arg(format!("bootstrap.servers={}", secured.broker.bootstrap()));
        } else {
            command = kafka_python::interpreter(context)?;
            command.arg(context.root().join(DRIVERS).join("driver.py")).arg(name);
        }
        let log = context.scratch("driver")?.join("stderr");
        let (process, commands, results) = Process::spawn_piped(name, &mut command, &log)?;
        Ok(Driver { commands, results: BufReader::new(results), process })
    }

    pub(super) fn connect(&mut self, settings: &Path) -> Result<()> {
        self.expect(&format!("connect {}", settings.display()), "ok")
    }

    /// Runs a command that must print `expected`.
    pub(super) fn expect(&mut self, command: &str, expected: &str) -> Result<()> {
        let result = self.call(command)?;
        ensure!(result == expected, "`{command}` printed `{result}`, expected `{expected}`");
        Ok(())
    }

    /// Describes a topic, which must fail with an error that has `text` in it, in any case.
    pub(super) fn expect_error(&mut self, topic: &str, text: &str) -> Result<()> {
        let result = self.call(&format!("describe {topic}"))?;
        let is_expected = result.starts_with("error:") && result.to_lowercase().contains(text);
        ensure!(is_expected, "describing {topic} printed `{result}`, expected an error with `{text}`");
        Ok(())
    }

    /// The drivers limit the time of a command themselves.
    fn call(&mut self, command: &str) -> Result<String> {
        let mut line = String::new();
        let read = writeln!(self.commands, "{command}").and_then(|()| self.results.read_line(&mut line));
        ensure!(
            read.is_ok_and(|length| length > 0),
            "the driver exited at `{command}`:\n{}",
            process::tail(&std::fs::read_to_string(self.process.log())?, 30)
        );
        Ok(line.trim_end().to_owned())
    }
}
