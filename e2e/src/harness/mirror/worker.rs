//! An `ottla-mirror` process that runs from a YAML file.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::process::{self, Process};
use crate::harness::wait::{self, LIMIT, eventually};
use crate::harness::yaml;

/// The file of a link in mode `OffsetPreserving` for the topics that match `topics`.
pub fn offset_preserving(name: &str, source: &str, target: &str, topics: &str) -> Value {
    json!({
        "name": name,
        "source": {"bootstrapServers": source},
        "target": {"bootstrapServers": target},
        "mode": "OffsetPreserving",
        "topics": {"include": [topics]},
        "groups": {"intervalSeconds": 1},
    })
}

/// The same in mode `MirrorMaker2`, with the aliases `a` and `b`.
pub fn mirror_maker2(name: &str, source: &str, target: &str, topics: &str) -> Value {
    let mut config = offset_preserving(name, source, target, topics);
    config["mode"] = "MirrorMaker2".into();
    config["mirrorMaker2"] = json!({"sourceAlias": "a", "targetAlias": "b"});
    config
}

/// A running worker.
pub struct Worker {
    pub process: Process,
    file: PathBuf,
    http: Port,
}

impl Worker {
    pub fn start(context: &Context, config: &Value) -> Result<Worker> {
        let dir = context.scratch("worker")?;
        let http = Port::reserve()?;
        let file = dir.join("link.yaml");
        std::fs::write(&file, yaml::to_string(config)?)?;

        let mut command = Command::new(context.mirror()?);
        command.arg("--config").arg(&file).args(["--http", &format!("127.0.0.1:{}", http.number())]);
        let process = Process::spawn("ottla-mirror", &mut command, &dir.join("log"))?;
        let mut worker = Worker { process, file, http };
        let started = wait::until("the worker's HTTP endpoint", LIMIT, || {
            ensure!(worker.process.status()?.is_none(), "the worker has exited");
            Ok(worker.get("/healthz").ok())
        });
        worker.explain(started)?;
        Ok(worker)
    }

    /// Replaces its file, which it reloads.
    pub fn configure(&self, config: &Value) -> Result<()> {
        let new = self.file.with_extension("new");
        std::fs::write(&new, yaml::to_string(config)?)?;
        Ok(std::fs::rename(new, &self.file)?)
    }

    /// The body of a successful response of its HTTP endpoint.
    pub fn get(&self, path: &str) -> Result<String> {
        http::get(SocketAddr::from((Ipv4Addr::LOCALHOST, self.http.number())), path)
    }

    /// Waits for a report that satisfies `holds`.
    pub fn wait_for_report(&self, what: &str, holds: impl Fn(&Value) -> bool) -> Result<Value> {
        eventually(what, || {
            let report: Value = serde_json::from_str(&self.get("/status")?)?;
            ensure!(holds(&report), "the report is {report}");
            Ok(report)
        })
    }

    /// Waits until the report has a problem that contains each of `texts`, in any case.
    pub fn wait_for_problem(&self, texts: &[&str]) -> Result<()> {
        let matches = |problem: &Value| {
            let problem = problem.to_string().to_lowercase();
            texts.iter().all(|text| problem.contains(&text.to_lowercase()))
        };
        let has_it =
            |report: &Value| report["problems"].as_array().is_some_and(|all| all.iter().any(matches));
        self.wait_for_report(&format!("a problem with {texts:?}"), has_it).map(drop)
    }

    /// Adds the worker's report and the end of its log to an error.
    pub fn explain<T>(&self, result: Result<T>) -> Result<T> {
        result.map_err(|error| {
            let log = process::tail(&std::fs::read_to_string(self.process.log()).unwrap_or_default(), 20);
            anyhow::anyhow!("{error:#}\nreport: {}\n{log}", self.get("/status").unwrap_or_default())
        })
    }

    /// Stops it with SIGTERM, after which it must exit with 0.
    pub fn stop(mut self) -> Result<()> {
        let (status, _) = self.process.stop(LIMIT)?;
        if status.success() {
            Ok(())
        } else {
            self.explain(Err(anyhow::anyhow!("the worker exited with {status} after SIGTERM")))
        }
    }
}
