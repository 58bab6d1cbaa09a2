//! A Prometheus server on loopback, from Debian's package.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::process::Process;
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);

/// A running server. It stops when it is dropped.
pub struct Prometheus {
    _process: Process,
    port: Port,
}

impl Prometheus {
    /// Starts a server with this configuration file, and waits until it is ready.
    pub fn start(context: &Context, config: &Path) -> Result<Prometheus> {
        let dir = context.scratch("prometheus")?;
        let port = Port::reserve()?;
        let mut command = Command::new("prometheus");
        command.arg("--config.file").arg(config).arg("--storage.tsdb.path").arg(dir.join("data"));
        command.arg(format!("--web.listen-address=127.0.0.1:{}", port.number()));

        let log = dir.join("log");
        let mut process = Process::spawn("prometheus", &mut command, &log)?;
        wait::until_slowly("Prometheus to be ready", LIMIT, || {
            ensure!(process.status()?.is_none(), "Prometheus exited:\n{}", std::fs::read_to_string(&log)?);
            Ok(http::get(address(&port), "/-/ready").ok())
        })?;
        Ok(Prometheus { _process: process, port })
    }

    /// The `data` of a response of the HTTP API.
    pub fn api(&self, path: &str, parameters: &[(&str, &str)]) -> Result<Value> {
        let encode = |text: &str| text.bytes().map(|byte| format!("%{byte:02X}")).collect::<String>();
        let query: Vec<String> =
            parameters.iter().map(|(name, value)| format!("{}={}", encode(name), encode(value))).collect();
        let body = http::get_unchunked(address(&self.port), &format!("/api/v1/{path}?{}", query.join("&")))
            .with_context(|| format!("{path} {parameters:?}"))?;
        Ok(serde_json::from_str::<Value>(&body)?["data"].take())
    }

    /// The labels and the value of each series of an instant query.
    pub fn query(&self, query: &str) -> Result<Vec<(Value, f64)>> {
        let data = self.api("query", &[("query", query)])?;
        let sample = |one: &Value| Some((one["metric"].clone(), one["value"][1].as_str()?.parse().ok()?));
        let samples = data["result"].as_array().and_then(|all| all.iter().map(sample).collect());
        samples.with_context(|| format!("{query} returned {data}"))
    }

    /// Waits until a query returns a series.
    pub fn wait(&self, query: &str) -> Result<()> {
        wait::until_slowly(query, LIMIT, || Ok((!self.query(query)?.is_empty()).then_some(())))
    }
}

fn address(port: &Port) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], port.number()))
}
