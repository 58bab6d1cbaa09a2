//! A Java program that runs commands: it reads one JSON object a line, and prints `{"ok": result}` or `{"error": text}`.

use std::io::{BufRead, BufReader, Write};
use std::process::{ChildStdin, ChildStdout, Command};

use anyhow::{Context as _, Result, bail};
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::process::{self, Process};

/// The running JVM.
pub struct JavaDriver {
    requests: ChildStdin,
    responses: BufReader<ChildStdout>,
    process: Process,
}

impl JavaDriver {
    pub fn start(context: &Context, name: &str, java: &mut Command) -> Result<JavaDriver> {
        let log = context.scratch("clients")?.join("log");
        let (process, requests, responses) = Process::spawn_piped(name, java, &log)?;
        Ok(JavaDriver { requests, responses: BufReader::new(responses), process })
    }

    /// Its process id.
    pub fn id(&self) -> u32 {
        self.process.id()
    }

    /// Runs a command against the cluster at `bootstrap`. The JVM limits the time of each command.
    pub fn call<T: DeserializeOwned>(
        &mut self,
        command: &str,
        bootstrap: &str,
        mut request: Value,
    ) -> Result<T> {
        request["command"] = command.into();
        request["bootstrap"] = bootstrap.into();
        let mut line = String::new();
        let read = writeln!(self.requests, "{request}").and_then(|()| self.responses.read_line(&mut line));
        if !read.is_ok_and(|length| length > 0) {
            let log = std::fs::read_to_string(self.process.log())?;
            bail!("the Java clients exited at {request}:\n{}", process::tail(&log, 30));
        }

        let mut response: Value = serde_json::from_str(&line).with_context(|| line.clone())?;
        if let Some(error) = response["error"].as_str() {
            bail!("{request} failed: {error}");
        }

        Ok(serde_json::from_value(response["ok"].take())?)
    }
}
