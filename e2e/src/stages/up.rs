//! `ottla up` as a process: a cluster whose data outlives its runs, and what is refused before anything is touched.

mod mirror;

use std::net::{SocketAddr, TcpListener};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;

use crate::harness::context::Context;
use crate::harness::port::Port;
use crate::harness::probe::Probe;
use crate::harness::process::{self, Output};
use crate::harness::tally::{Checks, Tally};
use crate::harness::up::{Up, up};

const LIMIT: Duration = Duration::from_secs(120);

/// The stage.
pub fn run(context: &Context) -> Result<Tally> {
    context.broker()?; // beside `ottla`, where `up` finds it
    let mut checks = Checks::new();
    checks.check("its data outlives Ctrl-C, SIGTERM and SIGKILL", lives(context));
    checks.check("no record is lost by a killed node, or by a second start at other ports", heals(context));
    checks.check("clients that take every connection keep no node from the others", crowded(context));
    checks.check("the users of the secure example have the rights that they declare", secured(context));
    checks.check("the mirror example copies and is promoted", mirror::promotes(context));
    checks.check("a link between secured clusters copies and fails over", mirror::fails_over(context));
    checks.check("what has no effect is told at its field", warns(context));
    for refusal in REFUSALS {
        checks.check(format_args!("refused: {}", refusal.what), refuse(context, refusal));
    }
    checks.check("refused: a port in use", refuse_port(context));
    checks.check("refused: somebody else's directory", refuse_directory(context));
    Ok(checks.tally())
}

/// Four runs on one directory: the cluster and its records are the same in each.
fn lives(context: &Context) -> Result<()> {
    let dir = context.scratch("lives")?;
    let file = dir.join("cluster.yaml");
    std::fs::write(&file, quickstart(context)?)?;
    let data = dir.join("data");
    let marker = data.join("node-0/data/.kafka_cleanshutdown");

    let first = Up::start(context, &file, &data)?;
    let cluster = first.text("/clusterId")?;
    first.ottla(context, &["produce", "greetings"], "one\ntwo\nthree\n")?;
    let second = process::run("up", &mut up(context, &file, &data)?, LIMIT)?;
    expect(&second, "another 'ottla up' uses ")?;
    first.end(Signal::INT)?;
    ensure!(marker.exists(), "Ctrl-C left no mark of a clean stop");

    for signal in [Signal::KILL, Signal::TERM, Signal::INT] {
        let again = Up::start(context, &file, &data)?;
        ensure!(again.text("/clusterId")? == cluster, "it is another cluster");
        let consume = ["consume", "greetings", "--from-beginning", "--exit-at-end"];
        let mut read: Vec<String> =
            again.ottla(context, &consume, "")?.stdout.lines().map(str::to_owned).collect();
        read.sort();
        ensure!(read == ["one", "three", "two"], "read back: {read:?}");
        again.end(signal)?;
    }
    let other = dir.join("other.yaml");
    std::fs::write(&other, quickstart(context)?.replace("quickstart", "other"))?;
    let refused = process::run("up", &mut up(context, &other, &data)?, LIMIT)?;
    expect(&refused, "has the data of cluster 'quickstart', not of 'other'")
}

/// Three brokers go on when one is killed, which comes back; with controllers among them, and beside them. Each cluster
/// then starts again with new ports for all nodes.
fn heals(context: &Context) -> Result<()> {
    heals_from(context, "three-brokers.yaml", 1)?;
    heals_from(context, "separate-controllers.yaml", 4)
}

fn heals_from(context: &Context, example: &str, broker: usize) -> Result<()> {
    let data = context.scratch("heals")?.join("data");
    let file = context.root().join("examples").join(example);
    let three = Up::start(context, &file, &data)?;
    three.ottla(context, &["produce", "orders"], "one\ntwo\n")?;
    three.kill(broker)?;
    three.ottla(context, &["produce", "orders"], "three\nfour\n")?;
    three.in_sync(context)?;
    let consume = ["consume", "orders", "--from-beginning", "--exit-at-end"];
    let read = three.ottla(context, &consume, "")?.stdout.lines().count();
    ensure!(read == 4, "{read} records were read back");
    three.end(Signal::INT)?;

    let moved = Up::start(context, &file, &data)?;
    moved.ottla(context, &["produce", "orders"], "five\n")?;
    let read = moved.ottla(context, &consume, "")?.stdout.lines().count();
    ensure!(read == 5, "{read} records were read back after the second start");
    moved.end(Signal::INT)
}

/// Where clients have a listener of their own, a node comes back also when they have taken all connections.
fn crowded(context: &Context) -> Result<()> {
    const CONNECTIONS_MAX: usize = 20;
    let dir = context.scratch("crowded")?;
    let file = dir.join("cluster.yaml");
    let text = std::fs::read_to_string(context.root().join("examples/three-brokers.yaml"))?
        .replace("  pools:\n", &format!("  config: {{max.connections: {CONNECTIONS_MAX}}}\n  pools:\n"))
        .replace("  listeners:\n", "  listeners:\n  - {name: nodes, port: 9192, type: internal}\n");
    std::fs::write(&file, text)?;
    let up = Up::start(context, &file, &dir.join("data"))?;
    let mut held = Vec::new();
    for address in up.text("/listeners/1/bootstrap")?.split(',') {
        let address: SocketAddr = address.parse()?;
        let taken = (0..=CONNECTIONS_MAX).map(|_| Probe::connect(address, LIMIT));
        held.extend(taken.collect::<Result<Vec<_>>>()?);
        ensure!(Probe::connect(address, LIMIT)?.api_versions().is_err(), "{address} is not full");
    }
    up.kill(1)?;
    up.in_sync(context)?;
    drop(held);
    up.end(Signal::INT)
}

/// Each user connects with nothing but its `client.properties`. A second start keeps the credentials of one user, and
/// deletes the other, which has left the file.
fn secured(context: &Context) -> Result<()> {
    let dir = context.scratch("secured")?;
    let (example, data) = (context.root().join("examples/secure.yaml"), dir.join("data"));
    let up = Up::start(context, &example, &data)?;
    let [audit, shop] = [up.text("/users/0/clientProperties")?, up.text("/users/1/clientProperties")?];
    let run = |properties: &str, arguments: &[&str]| {
        let mut command = Command::new(context.cli()?);
        command.args(arguments).args(["--command-config", properties]);
        process::run_with_input("ottla", &mut command, process::input("paid\n")?, LIMIT)
    };
    let consume = ["consume", "payments", "--from-beginning", "--exit-at-end"];
    run(&shop, &["produce", "payments"])?.success("produce")?;
    let read = run(&audit, &consume)?.success("consume")?.stdout;
    ensure!(read == "paid\n", "read back: {read}");
    let denied = run(&audit, &["produce", "payments"])?;
    ensure!(denied.text().contains("AUTHORIZATION_FAILED"), "a user without Write got: {}", denied.text());
    for file in ["shop/password", "shop/client.properties", "audit/user.key", "audit/user.p12"] {
        let mode = std::fs::metadata(data.join("users").join(file))?.permissions().mode() & 0o777;
        ensure!(mode == 0o600, "{file} has the mode {mode:o}");
    }
    let password = std::fs::read(data.join("users/shop/password"))?;
    up.end(Signal::INT)?;

    let (text, file) = (std::fs::read_to_string(&example)?, dir.join("cluster.yaml"));
    std::fs::write(&file, text.rsplit_once("---\n").context("no last user")?.0)?;
    let up = Up::start(context, &file, &data)?;
    ensure!(std::fs::read(data.join("users/shop/password"))? == password, "the password has changed");
    ensure!(!Path::new(&audit).exists(), "the deleted user's files are left");
    run(&shop, &consume)?.success("consume")?;
    up.end(Signal::INT)
}

/// Accepted, but not without a word.
fn warns(context: &Context) -> Result<()> {
    let dir = context.scratch("warns")?;
    let file = dir.join("cluster.yaml");
    let text = quickstart(context)?.replace("  pools: ", "  config: {num.io.threads: 16}\n  pools: ");
    std::fs::write(&file, text)?;
    let up = Up::start(context, &file, &dir.join("data"))?;
    let said = std::fs::read_to_string(up.log())?;
    let told = ": spec.config.num.io.threads: keys without an effect in this version: num.io.threads";
    let is_told = said.lines().any(|line| line.contains("cluster.yaml:") && line.contains(told));
    ensure!(is_told, "it does not say «{told}»: {said}");
    up.end(Signal::INT)
}

/// A mistake in a file.
struct Refusal {
    what: &'static str,
    /// What stands in the quickstart, and instead of it.
    replace: (&'static str, &'static str),
    /// Where it is told, behind the file's name and line, and what.
    says: &'static str,
}

const REFUSALS: &[Refusal] = &[
    Refusal {
        what: "an unknown field",
        replace: ("port: 9092,", "port: 9092, prot: 1,"),
        says: ": spec.listeners[0].prot: unknown field: is 'port' meant?",
    },
    Refusal { what: "no YAML", replace: ("  partitions: 3", "  partitions: ]"), says: "cluster.yaml:" },
    Refusal {
        what: "a word for a number",
        replace: ("  partitions: 3", "  partitions: three"),
        says: ": spec.partitions: ",
    },
    Refusal {
        what: "two voters",
        replace: ("replicas: 1", "replicas: 2"),
        says: ": spec.pools: the nodes with the role controller vote on the cluster's metadata",
    },
    Refusal {
        what: "client certificates without TLS",
        replace: ("type: internal}", "type: internal, authentication: {type: tls}}"),
        says: ": spec.listeners[0].authentication: client certificates need TLS",
    },
    Refusal {
        what: "a key that Ottla sets",
        replace: ("  pools: ", "  config: {node.id: 7}\n  pools: "),
        says: ": spec.config.node.id: this key is set by Ottla",
    },
    Refusal {
        what: "another cluster's topic",
        replace: ("cluster: quickstart", "cluster: elsewhere"),
        says: ": spec.cluster: there is no KafkaCluster 'elsewhere'",
    },
];

/// One line, exit code 1, and no trace.
fn refuse(context: &Context, refusal: &Refusal) -> Result<()> {
    let dir = context.scratch("refuse")?;
    let file = dir.join("cluster.yaml");
    let text = quickstart(context)?;
    let (from, to) = refusal.replace;
    ensure!(text.contains(from), "the quickstart has no «{from}»");
    std::fs::write(&file, text.replacen(from, to, 1))?;
    let data = dir.join("data");
    let refused = process::run("up", &mut up(context, &file, &data)?, LIMIT)?;
    expect(&refused, refusal.says)?;
    ensure!(refused.stderr.contains("cluster.yaml:"), "no file and line: {}", refused.stderr);
    ensure!(!data.exists(), "it left {}", data.display());
    Ok(())
}

fn refuse_port(context: &Context) -> Result<()> {
    let dir = context.scratch("refuse")?;
    let file = dir.join("cluster.yaml");
    let port = Port::reserve()?;
    let _held = TcpListener::bind(("127.0.0.1", port.number()))?;
    std::fs::write(&file, quickstart(context)?.replace("port: 9092", &format!("port: {}", port.number())))?;
    let data = dir.join("data");
    let refused = process::run("up", &mut up(context, &file, &data)?, LIMIT)?;
    expect(
        &refused,
        &format!(": spec.listeners[0].port: 127.0.0.1:{}, for listener internal", port.number()),
    )?;
    ensure!(!data.exists(), "it left {}", data.display());
    Ok(())
}

fn refuse_directory(context: &Context) -> Result<()> {
    let dir = context.scratch("refuse")?;
    std::fs::write(dir.join("letter.txt"), "dear")?;
    let file = context.scratch("refuse")?.join("cluster.yaml");
    std::fs::write(&file, quickstart(context)?)?;
    let mut command = up(context, &file, &dir)?;
    let refused = process::run("up", command.arg("--free-ports"), LIMIT)?;
    expect(&refused, "has files but no ottla-up.json")?;
    let found = std::fs::read_dir(&dir)?.count();
    ensure!(found == 1, "it left {} files", found - 1);
    Ok(())
}

/// A refusal: exit code 1, and one line that holds `says` and a command to try.
fn expect(refused: &Output, says: &str) -> Result<()> {
    let (code, text) = (refused.status.code(), refused.stderr.trim_end());
    ensure!(code == Some(1), "it ended with {}: {text}", refused.status);
    ensure!(text.lines().count() == 1, "not one line: {text}");
    ensure!(text.contains(says) && text.contains("; try: "), "it does not say «{says}»: {text}");
    Ok(())
}

fn quickstart(context: &Context) -> Result<String> {
    let file = context.root().join("examples/quickstart.yaml");
    std::fs::read_to_string(&file).with_context(|| file.display().to_string())
}
