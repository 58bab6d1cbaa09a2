//! Checks of the stage `up` with `examples/mirror.yaml`.

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail, ensure};
use rustix::process::Signal;

use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::up::Up;
use crate::harness::process;
use crate::harness::wait::{self, LIMIT, eventually};

const CONSUME: [&str; 4] = ["consume", "orders", "--from-beginning", "--exit-at-end"];

/// A second link between the clusters of the example.
const EXACTLY_ONCE: &str = "---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: once}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: MirrorMaker2
  mirrorMaker2: {exactlyOnce: true}
";

/// A manifest and its data directory.
struct Site<'a> {
    context: &'a Context,
    dir: PathBuf,
    example: String,
}

impl<'a> Site<'a> {
    fn new(context: &'a Context) -> Result<Self> {
        context.mirror()?; // beside `ottla`, where `up` finds it
        let example = std::fs::read_to_string(context.root().join("examples/mirror.yaml"))?;
        Ok(Site { context, dir: context.scratch("mirror")?, example })
    }

    fn start(&self, manifest: &str) -> Result<Up> {
        let file = self.dir.join("mirror.yaml");
        std::fs::write(&file, manifest)?;
        Up::start(self.context, &file, &self.dir.join("data"))
    }

    /// Runs `ottla` against a cluster of the ready output, as its administrator if it is secured. Returns the output.
    fn ottla(&self, up: &Up, cluster: &str, arguments: &[&str], input: &str) -> Result<String> {
        let ottla = Ottla::new(self.context)?.args(arguments);
        let ottla = match up.text(&format!("{cluster}/adminProperties")) {
            Ok(properties) => ottla.command_config(properties),
            Err(_) => ottla.bootstrap_server(&up.text(&format!("{cluster}/bootstrap"))?),
        };
        Ok(ottla.input(input).run()?.stdout)
    }

    fn produce(&self, up: &Up, cluster: &str, value: &str) -> Result<()> {
        self.ottla(up, cluster, &["produce", "orders"], &format!("{value}\n")).map(drop)
    }

    /// Waits until the topic has exactly these values, in any order.
    fn wait_for(&self, up: &Up, cluster: &str, values: &[&str]) -> Result<()> {
        let copied = eventually("the records on the standby", || {
            let text = self.ottla(up, cluster, &CONSUME, "")?;
            let mut read: Vec<&str> = text.lines().collect();
            read.sort_unstable();
            ensure!(read == values, "it has {read:?}");
            Ok(())
        });
        let log = || std::fs::read_to_string(up.text("/links/0/workers/0/log").ok()?).ok();
        copied.with_context(|| process::tail(&log().unwrap_or_default(), 20))
    }
}

const MAIN: &str = "/clusters/0";
const STANDBY: &str = "/clusters/1";

/// The example copies, also after its worker was killed. A second start with `state: Promoted` swaps the clusters' roles.
pub fn promotes(context: &Context) -> Result<()> {
    let site = Site::new(context)?;
    let up = site.start(&site.example)?;
    ensure!(up.text("/links/0/copies")? == "1", "up was ready before the link had its copy");
    site.ottla(&up, STANDBY, &["topics", "describe", "orders"], "")?;
    site.ottla(&up, MAIN, &["topics", "create", "audit"], "")?;
    site.produce(&up, MAIN, "1")?;
    site.wait_for(&up, STANDBY, &["1"])?;
    ensure!(site.produce(&up, STANDBY, "refused").is_err(), "the standby accepted a write");
    eventually("ottla mirror status", || {
        let status = site.ottla(&up, STANDBY, &["mirror", "status"], "")?;
        ensure!(status.contains("main-to-standby") && status.contains("orders"), "it prints:\n{status}");
        Ok(())
    })?;
    fail_over_one_topic(&site, &up)?;
    let worker = up.child("/links/0/workers/0")?;
    // After SIGTERM the worker leaves its group, so that its successor need not wait for a session timeout.
    worker.signal(Signal::TERM)?;
    wait::until("the worker's exit", LIMIT, || Ok((!worker.exists()).then_some(())))?;
    site.produce(&up, MAIN, "2")?;
    site.wait_for(&up, STANDBY, &["1", "2"])?;
    up.stop(Signal::INT)?;

    let up = site.start(&site.example.replace("state: Mirroring", "state: Promoted"))?;
    eventually("the promotion", || site.produce(&up, STANDBY, "3"))?;
    site.wait_for(&up, STANDBY, &["1", "2", "3"])?;
    // It exits with another code if it takes the fence for a link to this cluster.
    eventually("a healthy status of the old source", || site.ottla(&up, MAIN, &["status"], ""))?;
    ensure!(site.ottla(&up, MAIN, &["mirror", "release", "orders"], "").is_err(), "release needs no --yes");
    ensure!(site.produce(&up, MAIN, "refused").is_err(), "the old source accepted a write");
    site.ottla(&up, MAIN, &["mirror", "release", "orders", "--yes"], "")?;
    site.produce(&up, MAIN, "released")?;
    let url = up.text("/links/0/workers/0/status")?;
    let address = url.trim_start_matches("http://").trim_end_matches("/status").parse()?;
    http::get(address, "/status")?;
    up.stop(Signal::KILL)?;
    eventually("the worker to stop without `up`", || match http::get(address, "/healthz") {
        Ok(_) => bail!("it still responds"),
        Err(_) => Ok(()),
    })
}

/// `ottla mirror fail-over` makes a topic writable only with `--yes`, and leaves the other topics alone.
fn fail_over_one_topic(site: &Site<'_>, up: &Up) -> Result<()> {
    let standby = |arguments: &[&str]| site.ottla(up, STANDBY, arguments, "1\n");
    eventually("the copy of audit", || standby(&["topics", "describe", "audit"]))?;
    let fail_over = ["mirror", "fail-over", "main-to-standby", "--topic", "audit", "--yes"];
    ensure!(standby(&fail_over[..5]).is_err(), "fail-over needs no --yes");
    ensure!(standby(&["produce", "audit"]).is_err(), "audit is writable before its failover");
    standby(&fail_over)?;
    standby(&["produce", "audit"])?;
    ensure!(site.produce(up, STANDBY, "refused").is_err(), "the failover of audit made orders writable");
    Ok(())
}

/// Links of both modes copy between clusters with TLS, authentication and ACLs. The example's fails over after the
/// source has left the file.
pub fn fails_over(context: &Context) -> Result<()> {
    let site = Site::new(context)?;
    let secure = |port: &str, kind: &str| {
        format!(
            "{port}, type: internal, tls: true, authentication: {{type: {kind}}}}}\n  authorization: {{type: simple}}"
        )
    };
    let secured = site
        .example
        .replace("9092, type: internal}", &secure("9092", "scram-sha-512"))
        .replace("9192, type: internal}", &secure("9192", "tls"));
    let up = site.start(&format!("{secured}{EXACTLY_ONCE}"))?;
    up.text("/clusters/1/adminProperties").context("the standby is not secured")?;
    site.produce(&up, MAIN, "1")?;
    site.wait_for(&up, STANDBY, &["1"])?;
    eventually("the copy of the link with exactlyOnce", || {
        let consume = ["consume", "main.orders", "--from-beginning", "--exit-at-end", "--read-committed"];
        let read = site.ottla(&up, STANDBY, &consume, "")?;
        let ids = site.ottla(&up, STANDBY, &["transactions", "list"], "")?;
        ensure!(read.trim() == "1", "it has {read:?}");
        ensure!(ids.contains("__ottla-mirror.default.once/0"), "the transactional ids are:\n{ids}");
        Ok(())
    })?;
    up.stop(Signal::INT)?;

    let documents: Vec<&str> = secured.split("---\n").collect();
    let [_, standby, _, link] = documents[..] else { bail!("the example has other documents than expected") };
    let up =
        site.start(&format!("{standby}---\n{}", link.replace("state: Mirroring", "state: FailedOver")))?;
    site.produce(&up, "", "2")?;
    site.wait_for(&up, "", &["1", "2"])?;
    up.stop(Signal::INT)
}
