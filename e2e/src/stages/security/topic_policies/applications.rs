//! Kafka Streams, Kafka Connect and Debezium create their own topics under the example's policies. PostgreSQL needs root.

use std::fs;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::{EXAMPLE, sources};
use crate::harness::broker::kafka::Kafka;
use crate::harness::cluster::exactly_once;
use crate::harness::context::Context;
use crate::harness::ottla::up::{Up, up};
use crate::harness::process::{self, Process};
use crate::harness::servers::postgres::Postgres;
use crate::harness::servers::web::WebServer;
use crate::harness::tally::Checks;
use crate::harness::wait::eventually;
use crate::harness::yaml;

const LIMIT: Duration = Duration::from_secs(180);

pub(super) fn run(context: &Context, checks: &mut Checks) -> Result<()> {
    let postgres = Postgres::start(Ipv4Addr::LOCALHOST)?;
    postgres.sql(
        "CREATE ROLE debezium LOGIN REPLICATION PASSWORD 'secret';
         GRANT SELECT ON orders TO debezium;
         CREATE PUBLICATION debezium FOR TABLE orders",
    )?;
    let up = start_with_debezium(context, &postgres, &context.scratch("policies")?)?;

    checks.check("Debezium copies a table and its changes", debezium(&up, &postgres));
    for protocol in ["classic", "streams"] {
        let output = process::run("Streams", &mut streams(context, &up, "store", protocol)?, LIMIT)?;
        let name = format!("Kafka Streams joins, counts and purges with the {protocol} protocol");
        checks.check(name, output.success("Streams").map(drop));

        let name = format!("Kafka Streams logs the policy that refuses it with the {protocol} protocol");
        checks.check(name, refused_streams(context, &up, protocol));
    }

    let status = up.ottla(&["status"], "")?.stdout;
    checks.that("no topic violates a policy", status.contains("(0 violations)"), &status);
    up.stop(Signal::TERM)
}

/// Runs the example, with the workers and the connector of `examples/debezium.yaml` under the prefix `store.`.
fn start_with_debezium(context: &Context, postgres: &Postgres, dir: &Path) -> Result<Up> {
    let downloads = Kafka::fetch("connect-jars", &context.root().join("e2e/programs/connect/pom.xml"))?;
    let server = WebServer::start(Ipv4Addr::LOCALHOST, downloads.directory(), &dir.join("http.log"))?;
    std::os::unix::fs::symlink(exactly_once::jars(context)?.directory(), dir.join("libs"))?;

    let resources = yaml::documents(&fs::read_to_string(context.root().join("examples/debezium.yaml"))?)?;
    let resource = |kind: &'static str| {
        resources.iter().find(|resource| resource["kind"] == kind).cloned().context(kind)
    };

    let mut connect = resource("KafkaConnect")?;
    let mut plugin = connect["spec"]["plugins"][0].take();
    let archive = plugin["url"].as_str().and_then(|url| url.rsplit('/').next()).context("no plugin URL")?;
    plugin["url"] = json!(format!("http://{}/{archive}", server.address));
    connect["spec"] = json!({"cluster": "shared", "groupId": "store.connect", "plugins": [plugin]});

    let mut connector = resource("KafkaConnector")?;
    for (key, value) in [
        ("database.hostname", "127.0.0.1"),
        ("database.port", &postgres.port.number().to_string()),
        ("database.password", "secret"),
        ("topic.prefix", "store"),
        ("topic.creation.default.partitions", "-1"),
        ("topic.creation.default.replication.factor", "-1"),
        // Each of these needs another topic.
        ("provide.transaction.metadata", "true"),
        ("heartbeat.interval.ms", "1000"),
    ] {
        connector["spec"]["config"][key] = json!(value);
    }

    let file = dir.join("cluster.yaml");
    let example = fs::read_to_string(context.root().join(EXAMPLE))?;
    fs::write(&file, format!("{example}---\n{connect}\n---\n{connector}\n"))?;

    let mut command = up(context, &file, &dir.join("data"))?;
    command.args(["--free-ports", "--ready-timeout=110s", "--kafka-home"]).arg(dir);
    command.env("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1").env("NO_PROXY", "127.0.0.1");
    Up::spawn(context, &mut command)
}

fn debezium(up: &Up, postgres: &Postgres) -> Result<()> {
    let wait_for = |topic: &str, text: &str| {
        eventually(&format!("{text:?} in {topic}"), || {
            let records = up.ottla(&["consume", topic, "--from-beginning", "--exit-at-end"], "")?.stdout;
            ensure!(records.contains(text), "the topic has {} other records", records.lines().count());
            Ok(())
        })
    };

    wait_for("store.public.orders", "item 500")?;
    postgres.sql("INSERT INTO orders (item) VALUES ('after the snapshot')")?;
    wait_for("store.public.orders", "after the snapshot")?;
    wait_for("store.transaction", "END")?;
    wait_for("__debezium-heartbeat.store", "ts_ms")
}

/// The policy `ledger` has no exception for changelogs.
fn refused_streams(context: &Context, up: &Up, protocol: &str) -> Result<()> {
    let log = context.scratch("streams")?.join("log");
    let _application = Process::spawn("Streams", &mut streams(context, up, "ledger", protocol)?, &log)?;

    eventually("the refusal in the application's log", || {
        let text = fs::read_to_string(&log)?;
        ensure!(text.contains("violates policy 'ledger'"), "{}", process::tail(&text, 20));
        Ok(())
    })
}

fn streams(context: &Context, up: &Up, team: &str, protocol: &str) -> Result<Command> {
    let mut java =
        exactly_once::jars(context)?.program("StoreApplication", &sources(context).join("streams"))?;
    java.args([&up.text("/bootstrap")?, team, protocol]).arg(context.scratch("streams")?);
    Ok(java)
}
