//! The stage `up`: `ottla up` keeps its data across runs, and rejects bad input before it writes anything.

mod mirror;
mod policies;

use std::net::{SocketAddr, TcpListener};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;

use crate::harness::clients::probe::Probe;
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::up::{Up, up};
use crate::harness::process::{self, Output};
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);

pub fn run(context: &Context) -> Result<Tally> {
    context.broker()?; // beside `ottla`, where `up` finds it
    let mut checks = Checks::new();
    checks.check("its data outlives Ctrl-C, SIGTERM and SIGKILL", survives_restarts(context));
    checks.check("no record is lost by a killed node, or by a restart on other ports", recovers(context));
    checks.check(
        "clients that use up all connections do not block the nodes' own connections",
        connections_exhausted(context),
    );
    checks.check("the users of the secure example have the permissions that they declare", secured(context));
    checks.check("the mirror example copies and is promoted", mirror::promotes(context));
    checks.check("a link between secured clusters copies and fails over", mirror::fails_over(context));
    checks.check("a config without effect causes a warning at its field", warns(context));
    checks.check("feature levels change only with spec.features", follows_features(context));
    checks.check("topic policies and maxUsers follow the file", policies::follow_the_file(context));

    for refusal in REFUSALS {
        checks.check(format_args!("refused: {}", refusal.what), refuse(context, refusal));
    }

    checks.check("refused: a port in use", refuse_port(context));
    checks.check("refused: a directory with foreign files", refuse_directory(context));
    Ok(checks.tally())
}

/// Four runs on one directory: the cluster and its records are the same in each.
fn survives_restarts(context: &Context) -> Result<()> {
    let dir = context.scratch("lives")?;
    let file = dir.join("cluster.yaml");
    std::fs::write(&file, quickstart(context)?)?;
    let data = dir.join("data");
    let marker = data.join("node-0/data/.kafka_cleanshutdown");

    let first = Up::start(context, &file, &data)?;
    let cluster = first.text("/clusterId")?;
    first.ottla(&["produce", "greetings"], "one\ntwo\nthree\n")?;
    let second = process::run("up", &mut up(context, &file, &data)?, LIMIT)?;
    expect(&second, "another 'ottla up' is using ")?;
    first.stop(Signal::INT)?;
    ensure!(marker.exists(), "Ctrl-C left no clean shutdown marker");

    for signal in [Signal::KILL, Signal::TERM, Signal::INT] {
        let again = Up::start(context, &file, &data)?;
        ensure!(again.text("/clusterId")? == cluster, "the cluster id changed");
        let consume = ["consume", "greetings", "--from-beginning", "--exit-at-end"];
        let mut read: Vec<String> = again.ottla(&consume, "")?.stdout.lines().map(str::to_owned).collect();
        read.sort();
        ensure!(read == ["one", "three", "two"], "read back: {read:?}");
        again.stop(signal)?;
    }
    let other = dir.join("other.yaml");
    std::fs::write(&other, quickstart(context)?.replace("quickstart", "other"))?;
    let refused = process::run("up", &mut up(context, &other, &data)?, LIMIT)?;
    expect(&refused, "has the data of cluster 'quickstart', not of 'other'")
}

/// A cluster of three brokers keeps working while a killed one restarts, with combined and with separate controllers.
/// Each cluster then restarts with new ports for all nodes.
fn recovers(context: &Context) -> Result<()> {
    recovers_with(context, "three-brokers.yaml", 1)?;
    recovers_with(context, "separate-controllers.yaml", 4)
}

fn recovers_with(context: &Context, example: &str, broker: usize) -> Result<()> {
    let data = context.scratch("heals")?.join("data");
    let file = context.root().join("examples").join(example);
    let three = Up::start(context, &file, &data)?;
    three.ottla(&["produce", "orders"], "one\ntwo\n")?;
    three.kill(broker)?;
    three.ottla(&["produce", "orders"], "three\nfour\n")?;
    three.wait_until_in_sync()?;
    let consume = ["consume", "orders", "--from-beginning", "--exit-at-end"];
    let read = three.ottla(&consume, "")?.stdout.lines().count();
    ensure!(read == 4, "{read} records were read back");
    three.stop(Signal::INT)?;

    let moved = Up::start(context, &file, &data)?;
    moved.ottla(&["produce", "orders"], "five\n")?;
    let read = moved.ottla(&consume, "")?.stdout.lines().count();
    ensure!(read == 5, "{read} records were read back after the second start");
    moved.stop(Signal::INT)
}

/// If clients have their own listener, a killed node can rejoin even when they have used up all connections.
fn connections_exhausted(context: &Context) -> Result<()> {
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
    up.wait_until_in_sync()?;
    drop(held);
    up.stop(Signal::INT)
}

/// Each user connects with only its `client.properties`. A restart keeps the credentials of one user, and deletes the
/// other, which was removed from the file.
fn secured(context: &Context) -> Result<()> {
    let dir = context.scratch("secured")?;
    let example = context.root().join("examples/secure.yaml");
    let data = dir.join("data");
    let up = Up::start(context, &example, &data)?;
    let [audit, shop] = [up.text("/users/0/clientProperties")?, up.text("/users/1/clientProperties")?];
    let run = |properties: &str, arguments: &[&str]| {
        Ottla::new(context)?.args(arguments).command_config(properties).input("paid\n").output()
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
    up.stop(Signal::INT)?;

    let text = std::fs::read_to_string(&example)?;
    let file = dir.join("cluster.yaml");
    std::fs::write(&file, text.rsplit_once("---\n").context("no last user")?.0)?;
    let up = Up::start(context, &file, &data)?;
    ensure!(std::fs::read(data.join("users/shop/password"))? == password, "the password has changed");
    ensure!(!Path::new(&audit).exists(), "the deleted user's files are left");
    run(&shop, &consume)?.success("consume")?;
    up.stop(Signal::INT)
}

/// A config without effect is accepted with a warning.
fn warns(context: &Context) -> Result<()> {
    let dir = context.scratch("warns")?;
    let file = dir.join("cluster.yaml");
    let text = quickstart(context)?.replace("  pools: ", "  config: {num.io.threads: 16}\n  pools: ");
    std::fs::write(&file, text)?;
    let up = Up::start(context, &file, &dir.join("data"))?;
    let output = std::fs::read_to_string(up.log())?;
    let warning = ": spec.config.num.io.threads: keys without an effect in this version: num.io.threads";
    let is_printed = output.lines().any(|line| line.contains("cluster.yaml:") && line.contains(warning));
    ensure!(is_printed, "the output lacks '{warning}': {output}");
    up.stop(Signal::INT)
}

/// Each run on one directory has its `spec.features`, and then these levels of `transaction.version` and `group.version`.
fn follows_features(context: &Context) -> Result<()> {
    let dir = context.scratch("features")?;
    let file = dir.join("cluster.yaml");
    let data = dir.join("data");
    let write = |features: &str| -> Result<()> {
        let text =
            quickstart(context)?.replace("  pools: ", &format!("  features: {{{features}}}\n  pools: "));
        Ok(std::fs::write(&file, text)?)
    };

    let runs =
        [("", [2, 1]), ("transaction.version: 0", [0, 1]), ("", [0, 1]), ("transaction.version: 2", [2, 1])];
    for (features, expected) in runs {
        write(features)?;
        let up = Up::start(context, &file, &data)?;
        wait::until(&format!("the levels {expected:?} after features: {{{features}}}"), LIMIT, || {
            Ok((up.coordinator_feature_levels()? == expected).then_some(()))
        })?;
        up.stop(Signal::INT)?;
    }

    write("transaction.version: 3")?;
    let refused = process::run("up", &mut up(context, &file, &data)?, LIMIT)?;
    expect(&refused, ": spec.features: no feature was changed; failed to update transaction.version")?;

    write("")?;
    let up = Up::start(context, &file, &data)?;
    let levels = up.coordinator_feature_levels()?;
    ensure!(levels == [2, 1], "a refused start has changed the levels to {levels:?}");
    up.stop(Signal::INT)
}

/// An error in a manifest.
struct RefusalCase {
    what: &'static str,
    /// A text in the quickstart, and its replacement.
    replace: (&'static str, &'static str),
    /// The expected field and message, after the file name and line.
    says: &'static str,
}

const REFUSALS: &[RefusalCase] = &[
    RefusalCase {
        what: "an unknown field",
        replace: ("port: 9092,", "port: 9092, prot: 1,"),
        says: ": spec.listeners[0].prot: unknown field: did you mean 'port'?",
    },
    RefusalCase {
        what: "invalid YAML",
        replace: ("  partitions: 3", "  partitions: ]"),
        says: "cluster.yaml:",
    },
    RefusalCase {
        what: "a string for a number",
        replace: ("  partitions: 3", "  partitions: three"),
        says: ": spec.partitions: ",
    },
    RefusalCase {
        what: "two voters",
        replace: ("replicas: 1", "replicas: 2"),
        says: ": spec.pools: the KRaft quorum needs 1, 3 or 5 nodes with the controller role",
    },
    RefusalCase {
        what: "client certificates without TLS",
        replace: ("type: internal}", "type: internal, authentication: {type: tls}}"),
        says: ": spec.listeners[0].authentication: client certificates need TLS",
    },
    RefusalCase {
        what: "a key that Ottla sets",
        replace: ("  pools: ", "  config: {node.id: 7}\n  pools: "),
        says: ": spec.config.node.id: this key is set by Ottla",
    },
    RefusalCase {
        what: "another cluster's topic",
        replace: ("cluster: quickstart", "cluster: elsewhere"),
        says: ": spec.cluster: there is no KafkaCluster 'elsewhere'",
    },
];

/// The error is one line with exit code 1, and no data directory is created.
fn refuse(context: &Context, refusal: &RefusalCase) -> Result<()> {
    let dir = context.scratch("refuse")?;
    let file = dir.join("cluster.yaml");
    let text = quickstart(context)?;
    let (from, to) = refusal.replace;
    ensure!(text.contains(from), "the quickstart has no '{from}'");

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

/// Expects exit code 1, and one line with `says`.
fn expect(refused: &Output, says: &str) -> Result<()> {
    let code = refused.status.code();
    let text = refused.stderr.trim_end();
    ensure!(code == Some(1), "the process exited with {}: {text}", refused.status);
    ensure!(text.lines().count() == 1, "expected one line, got: {text}");
    ensure!(text.contains(says), "the output lacks '{says}': {text}");
    Ok(())
}

fn quickstart(context: &Context) -> Result<String> {
    let file = context.root().join("examples/quickstart.yaml");
    std::fs::read_to_string(&file).with_context(|| file.display().to_string())
}
