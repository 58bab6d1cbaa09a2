//! Runs `ottla console` with access to Kubernetes, and makes the requests of its pages.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::kubernetes::Kubernetes;
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Process};
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);

/// One user of a console, with its cookies.
pub struct Session {
    origin: String,
    /// The query of the console's address, which has its token; empty if it needs none.
    query: String,
    cookies: PathBuf,
}

/// Starts a console on this machine.
pub fn start(context: &Context, kubernetes: &Kubernetes, arguments: &[&str]) -> Result<(Process, Session)> {
    let log = context.scratch("console")?.join("log");
    let ottla = Ottla::with_kubectl(context, kubernetes)?.words("console --listen=127.0.0.1:0 --output=json");
    let mut command = ottla.args(arguments).into_command();

    let console = Process::spawn("ottla console", &mut command, &log)?;
    let printed: Value = wait::until_slowly("the console's URL", LIMIT, || {
        Ok(std::fs::read_to_string(&log)?.lines().find_map(|line| serde_json::from_str(line).ok()))
    })?;
    let url = printed["url"].as_str().context("the console printed no URL")?;
    Ok((console, Session::new(context, url)?))
}

impl Session {
    pub fn new(context: &Context, url: &str) -> Result<Self> {
        let (origin, query) = url.split_once("/?").unwrap_or((url, ""));
        Ok(Self {
            origin: origin.to_owned(),
            query: query.to_owned(),
            cookies: context.scratch("cookies")?.join("jar"),
        })
    }

    /// The response, also to a request that fails. `cluster` is `NAMESPACE/NAME`, or empty for the only one.
    pub fn call(&self, cluster: &str, request: &str, body: Option<Value>) -> Result<Value> {
        let mut curl = Command::new("curl");
        curl.args([
            "--silent",
            "--show-error",
            "--noproxy",
            "*",
            "--url-query",
            &format!("cluster={cluster}"),
        ]);
        if !self.query.is_empty() {
            curl.arg("--url-query").arg(&self.query);
        }
        curl.arg("--cookie").arg(&self.cookies).arg("--cookie-jar").arg(&self.cookies);
        curl.args(body.into_iter().flat_map(|body| ["--json".to_owned(), body.to_string()]));
        curl.arg(format!("{}/api/{request}", self.origin));

        let response = process::run("curl", &mut curl, LIMIT)?.success("curl")?.stdout;
        serde_json::from_str(&response)
            .with_context(|| format!("the response to {request} is not JSON: {response}"))
    }
}
