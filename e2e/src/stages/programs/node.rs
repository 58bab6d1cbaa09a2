//! The stage `node`: one broker's startup errors and exit codes, its shutdown time, its HTTP endpoint, and its recovery
//! after a kill.

use std::collections::BTreeMap;
use std::net::TcpListener;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::batch;
use crate::harness::clients::http::get;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};
use crate::harness::{process, timing, wait};

const TOPIC: &str = "life";
/// The deadline of every wait.
const LIMIT: Duration = Duration::from_secs(120);
/// How long a graceful stop should take.
const STOP_TARGET: Duration = Duration::from_millis(500);

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    refusals(context, &mut checks)?;
    checks.check("format refuses a formatted directory", format_twice(context));
    serves_and_stops(context, &mut checks)?;
    checks.check("nothing acknowledged is lost by a kill", survives_kill(context));
    Ok(checks.tally())
}

/// A startup error: how to cause it, and a text that the message must contain.
struct RefusalCase {
    what: &'static str,
    says: &'static str,
    /// Refusals of the same kind have the same exit code.
    group: &'static str,
    prepare: fn(&Volume) -> Result<Option<TcpListener>>,
}

const UNKNOWN_KEY: &str = "a typo in the configuration";

const REFUSALS: [RefusalCase; 6] = [
    RefusalCase {
        what: UNKNOWN_KEY,
        group: "configuration",
        says: "log.retention.hours",
        prepare: |volume| volume.configure(&[("log.retention.hour", "1")]).map(|()| None),
    },
    RefusalCase {
        what: "a bad value in the configuration",
        group: "configuration",
        says: "num.partitions",
        prepare: |volume| volume.configure(&[("num.partitions", "many")]).map(|()| None),
    },
    RefusalCase {
        what: "a port in use",
        group: "port",
        says: "in use",
        prepare: |volume| Ok(Some(TcpListener::bind(volume.address())?)),
    },
    RefusalCase {
        what: "another node's directory",
        group: "identity",
        says: "node",
        prepare: |volume| replace(volume, "node.id=1", "node.id=77").map(|()| None),
    },
    RefusalCase {
        what: "a directory that is not formatted",
        group: "not formatted",
        says: "format",
        prepare: |volume| Ok(std::fs::remove_dir_all(volume.log_dir()).map(|()| None)?),
    },
    RefusalCase {
        what: "a directory that cannot be written",
        group: "not writable",
        says: "data",
        prepare: |volume| {
            // Permissions do not stop root: a file stands where the directory should be.
            std::fs::remove_dir_all(volume.log_dir())?;
            std::fs::write(volume.log_dir(), "")?;
            Ok(None)
        },
    },
];

/// Every startup error is one line on standard error, with an exit code for its group. Apache Kafka treats unknown keys
/// as plug-in settings and has a single exit code, so for it only the failure itself is checked.
fn refusals(context: &Context, checks: &mut Checks) -> Result<()> {
    let ours = context.broker_kind() == Kind::Ottla;
    let mut groups: BTreeMap<i32, &str> = BTreeMap::new();
    for RefusalCase { what, says, group, prepare } in &REFUSALS {
        if !ours && *what == UNKNOWN_KEY {
            continue;
        }

        let refused = refuse(context, says, *prepare);
        if let Ok(code) = refused {
            let known = *groups.entry(code).or_insert(group);
            checks.that(
                format_args!("{what} has the exit code of its kind"),
                known == *group || !ours,
                format_args!("{code} is also that of '{known}'"),
            );
        }

        checks.check(format_args!("{what} is refused"), refused.map(drop));
    }
    Ok(())
}

fn refuse(context: &Context, says: &str, prepare: fn(&Volume) -> Result<Option<TcpListener>>) -> Result<i32> {
    let kind = context.broker_kind();
    let volume = Volume::formatted(context, kind, &[])?;
    let _held = prepare(&volume)?;
    let output = process::run("broker", &mut volume.command(context, kind)?, LIMIT)?;
    let code = output.status.code().context("the broker was killed by a signal")?;
    ensure!(code != 0, "the broker exited with code 0");

    if kind == Kind::Ottla {
        let lines: Vec<&str> = output.stderr.lines().filter(|line| !line.trim().is_empty()).collect();
        ensure!(lines.len() == 1, "not one line but {}:\n{}", lines.len(), output.stderr);
        ensure!(lines[0].contains(says), "the output lacks '{says}': {}", lines[0]);
    }
    Ok(code)
}

fn replace(volume: &Volume, from: &str, to: &str) -> Result<()> {
    let file = volume.log_dir().join("meta.properties");
    let text = std::fs::read_to_string(&file)?;
    ensure!(text.contains(from), "no {from} in {text}");
    std::fs::write(file, text.replace(from, to))?;
    Ok(())
}

fn format_twice(context: &Context) -> Result<()> {
    let volume = Volume::formatted(context, context.broker_kind(), &[])?;
    let before = std::fs::read(volume.log_dir().join("meta.properties"))?;
    let again = volume.format(context, context.broker_kind())?;
    ensure!(!again.status.success(), "the directory was formatted again");
    ensure!(
        before == std::fs::read(volume.log_dir().join("meta.properties"))?,
        "meta.properties has changed"
    );
    Ok(())
}

fn serves_and_stops(context: &Context, checks: &mut Checks) -> Result<()> {
    let kind = context.broker_kind();
    let volume = Volume::new(context, &[])?;
    let http = volume.http_address();

    // Apache Kafka treats the key as a plug-in setting and ignores it.
    volume.configure(&[("ottla.http.listener", &http.to_string())])?;
    volume.format(context, kind)?.success("format")?;

    let broker = volume.start(context, kind)?;
    broker.create_topic(TOPIC, 1, &[])?;
    broker.probe()?.produce(TOPIC, 0, &batch::batch(0, &[b"one"]))?;

    if kind == Kind::Ottla {
        checks.check("/healthz", get(http, "/healthz").map(drop));
        checks.check("/readyz", get(http, "/readyz").map(drop));
        let metrics = get(http, "/metrics");
        for series in [
            "kafka_server_brokertopicmetrics_messagesin_total",
            "kafka_server_brokertopicmetrics_bytesin_total",
            "kafka_server_replicamanager_partitioncount",
            "kafka_server_replicamanager_leadercount",
            "kafka_controller_kafkacontroller_activecontrollercount",
            "kafka_network_requestmetrics_requests_total",
        ] {
            let is_present =
                metrics.as_ref().is_ok_and(|text| text.lines().any(|line| line.starts_with(series)));
            checks.that(format_args!("/metrics has {series}"), is_present, "the series is missing");
        }
    }

    let stopped = broker.stop(&[]);
    if let Ok((volume, _, took)) = &stopped {
        timing::record("broker: SIGTERM to exit", *took, STOP_TARGET);
        let marker = volume.log_dir().join(".kafka_cleanshutdown");
        checks.that("the broker writes its clean shutdown marker", marker.exists(), "there is none");
    }

    checks.check("the broker stops cleanly on SIGTERM", stopped.map(drop));
    Ok(())
}

/// Acknowledged batches survive SIGKILL and a restart, and new records follow them.
fn survives_kill(context: &Context) -> Result<()> {
    let kind = context.broker_kind();
    let broker = Broker::start(context, kind, &[])?;
    broker.create_topic(TOPIC, 1, &[])?;

    let mut probe = broker.probe()?;
    let mut offsets = Vec::new();
    for number in 0..200u32 {
        offsets.push(probe.produce(TOPIC, 0, &batch::batch(i64::from(number), &[&number.to_be_bytes()]))?);
    }

    let before = probe.fetch_all(TOPIC, 0, 0)?;
    let broker = broker.kill()?.start(context, kind).context("the restart after the kill failed")?;
    let mut probe = broker.probe()?;
    let after = wait::until("the high watermark", LIMIT, || {
        let end = probe.list_offset(TOPIC, 0, -1)?;
        if end < offsets.len() as i64 { Ok(None) } else { probe.fetch_all(TOPIC, 0, 0).map(Some) }
    })?;
    ensure!(before == after, "{} bytes before, {} after", before.len(), after.len());

    let next = probe.produce(TOPIC, 0, &batch::batch(0, &[b"next"]))?;
    ensure!(next == offsets.len() as i64, "the next record got offset {next}");
    broker.stop(&[])?;
    Ok(())
}
