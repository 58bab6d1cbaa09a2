//! The programs of `examples/pipeline`, and the events that they should end up with.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::process::{self, Process};

pub const LIMIT: Duration = Duration::from_secs(180);

pub fn example(context: &Context) -> PathBuf {
    context.root().join("examples/pipeline")
}

/// The files of the example, without what a run leaves there.
pub fn files(dir: &Path) -> Result<Vec<PathBuf>> {
    let mut all = Vec::new();
    for entry in std::fs::read_dir(dir).with_context(|| dir.display().to_string())? {
        let path = entry?.path();
        if !path.is_dir() {
            all.push(path)
        } else if path.ends_with("target") || path.ends_with("data") {
        } else {
            all.extend(files(&path)?)
        }
    }

    all.sort();
    Ok(all)
}

/// A copy of the example, in which it can be built and run.
pub fn copy(context: &Context) -> Result<PathBuf> {
    let from = example(context);
    let to = context.scratch("pipeline")?;
    for file in files(&from)? {
        let copy = to.join(file.strip_prefix(&from)?);
        std::fs::create_dir_all(copy.parent().context("a file has no directory")?)?;
        std::fs::copy(&file, copy)?;
    }
    Ok(to)
}

/// A process that can be killed and started again.
pub struct Part {
    pub name: &'static str,
    pub process: Process,
    command: Command,
}

impl Part {
    pub fn start(context: &Context, name: &'static str, mut command: Command) -> Result<Part> {
        let process = Process::spawn(name, &mut command, &context.scratch(name)?.join("log"))?;
        Ok(Part { name, process, command })
    }

    pub fn start_again(&mut self) -> Result<()> {
        let log = self.process.log().to_owned();
        self.process = Process::spawn(self.name, &mut self.command, &log)?;
        Ok(())
    }

    pub fn log(&self) -> String {
        std::fs::read_to_string(self.process.log()).unwrap_or_default()
    }
}

/// The body of a successful response.
pub fn curl(url: &str, arguments: &[&str]) -> Result<String> {
    let mut curl = Command::new("curl");
    curl.args(["--silent", "--show-error", "--fail-with-body", "--noproxy", "*", url]).args(arguments);
    Ok(process::run("curl", &mut curl, LIMIT)?.success("curl")?.stdout)
}

/// The records of a topic, from the output of `ottla consume -o jsonl`.
pub fn records(output: &str) -> Result<Vec<(String, String)>> {
    let record = |line| {
        let record: Value = serde_json::from_str(line)?;
        let [key, value] = ["key", "value"].map(|part| record[part].as_str().unwrap_or_default().to_owned());
        Ok((key, value))
    };
    output.lines().map(record).collect()
}

/// How many of the events that are edits have each key.
pub fn count_edits(events: &[String], key: impl Fn(&Value) -> String) -> BTreeMap<String, String> {
    let mut counts = BTreeMap::<String, u64>::new();
    let parsed = events.iter().filter_map(|event| serde_json::from_str::<Value>(event).ok());
    parsed
        .filter(|event| event["type"] == "edit")
        .for_each(|edit| *counts.entry(key(&edit)).or_default() += 1);
    counts.into_iter().map(|(key, count)| (key, count.to_string())).collect()
}
