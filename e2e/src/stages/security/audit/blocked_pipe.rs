//! A broker whose standard output nobody reads goes on serving, keeps its changes, counts what it loses, and stops.

use std::io::{BufRead, BufReader};
use std::process::ChildStdout;
use std::sync::mpsc;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::{LIMIT, configure};
use crate::harness::broker::listeners::{Listeners, PASSWORD};
use crate::harness::broker::{self, Kind, Volume};
use crate::harness::clients::probe::Probe;
use crate::harness::clients::{batch, http};
use crate::harness::context::Context;
use crate::harness::process::Process;
use crate::harness::tally::Checks;
use crate::harness::wait::{self, eventually};

/// The lowest limit, which gives the smallest queue.
const MEMORY_LIMIT: &str = "33554432";
/// The lines of this many denials exceed the pipe and that queue.
const DENIAL_COUNT: usize = 2000;
const TOPIC: &str = "created-while-blocked";

pub(super) fn run(context: &Context, checks: &mut Checks) -> Result<()> {
    let volume = Volume::formatted(context, Kind::Ottla, &[])?;
    let http_address = volume.http_address().to_string();
    let listeners = configure(
        &volume,
        &[("ottla.http.listener", &http_address), ("ottla.memory.limit.bytes", MEMORY_LIMIT)],
    )?;

    let mut command = volume.command(context, Kind::Ottla)?;
    let (mut broker, _input, output) =
        Process::spawn_piped("ottla broker", &mut command, &volume.file("log"))?;
    wait::until("the broker", LIMIT, || Ok(broker::ready(volume.address()).then_some(())))?;

    cause_denials(&listeners, "first")?;
    let dropped_count = dropped_count(&volume)?;
    checks.that("a blocked pipe raises the counter", dropped_count > 0, "it is 0");
    checks.check("the broker serves with a blocked pipe", create_and_produce(&volume));

    let (events, _open_pipe) = read_until_creation(output).context("the change was not kept")?;
    let last_sequence = events.last().and_then(|event| event["metadata"]["sequence"].as_u64());
    let expected_sequence = events.len() as u64 + dropped_count;
    checks.that(
        "the gap in the sequence equals the counter",
        last_sequence == Some(expected_sequence),
        format_args!("the last line has {last_sequence:?}, not {expected_sequence}"),
    );

    cause_denials(&listeners, "second")?;
    let (status, _) = broker.stop(LIMIT)?;
    checks.that("the broker stops with a blocked pipe", status.success(), status);
    Ok(())
}

fn cause_denials(listeners: &Listeners, prefix: &str) -> Result<()> {
    let mut guest = Probe::connect(listeners.address("SASL"), LIMIT)?;
    guest.sasl_handshake("PLAIN")?;
    guest.sasl_authenticate(&format!("\0guest\0{PASSWORD}"))?;

    let topics: Vec<_> = (0..DENIAL_COUNT).map(|index| format!("{prefix}-{index}")).collect();
    guest.metadata(Some(&Vec::from_iter(topics.iter().map(String::as_str)))).map(drop)
}

fn dropped_count(volume: &Volume) -> Result<u64> {
    let page = http::get(volume.http_address(), "/metrics")?;
    let sample = page.lines().find_map(|line| line.strip_prefix("ottla_audit_dropped_events_total "));
    Ok(sample.context("the counter is missing")?.parse()?)
}

fn create_and_produce(volume: &Volume) -> Result<()> {
    let mut probe = Probe::connect(volume.address(), LIMIT)?;
    let error_code = probe.create_topic(TOPIC, 1, &[])?;
    ensure!(error_code == 0, "creating a topic failed with error code {error_code}");
    eventually("an acknowledged record", || probe.produce(TOPIC, 0, &batch::batch(0, &[b"record"])).map(drop))
}

/// Reads the events up to the creation of the topic, and returns the pipe, so that it stays open.
fn read_until_creation(output: ChildStdout) -> Result<(Vec<Value>, BufReader<ChildStdout>)> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let mut reader = BufReader::new(output);
        let mut lines = String::new();
        while !lines.contains(TOPIC) && reader.read_line(&mut lines).is_ok_and(|length| length > 0) {}
        sender.send((lines, reader))
    });

    let (lines, reader) = receiver.recv_timeout(LIMIT)?;
    ensure!(lines.contains(TOPIC), "the output has ended");
    Ok((crate::harness::broker::audit::events(&lines)?, reader))
}
