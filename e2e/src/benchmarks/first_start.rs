//! What a container does from its start, on an empty volume, until it acknowledges a record.

use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::cases::{mebibytes, reading};
use super::{Reading, Scale};
use crate::harness::broker::{CLUSTER_ID, Kind, Volume};
use crate::harness::clients::batch;
use crate::harness::clients::probe::Probe;
use crate::harness::context::Context;
use crate::harness::host::usage;
use crate::harness::process::{self, Process};

const TOPIC: &str = "first";
const LIMIT: Duration = Duration::from_secs(120);
const STEP: Duration = Duration::from_millis(1);

pub fn run(context: &Context, kind: Kind, _: Scale) -> Result<Vec<Reading>> {
    let volume = Volume::new(context, &[])?;
    let empty = context.scratch("empty")?;
    volume.configure(&[("controller.quorum.voters", &format!("1@{}", volume.controller_address()))])?;

    let text = std::fs::read_to_string(volume.properties())?;
    let variables = text.lines().filter_map(|line| line.split_once('='));
    let variables =
        variables.map(|(key, value)| (format!("KAFKA_{}", key.to_uppercase().replace('.', "_")), value));
    let mut broker = volume.command(context, kind)?;
    let mut first = match kind {
        Kind::Ottla => Command::new(context.cli()?),
        Kind::Kafka => context.kafka()?.java(256),
    };
    first.envs(variables).env("CLUSTER_ID", CLUSTER_ID).env("TMPDIR", &empty);

    let started = Instant::now();
    let command = match kind {
        Kind::Ottla => first.arg("start"),
        Kind::Kafka => {
            first.args(["kafka.docker.KafkaDockerWrapper", "setup", "-D"]).arg(&empty).arg("-M").arg(&empty);
            process::run("setup", first.arg("-F").arg(volume.file("")), LIMIT)?.success("setup")?;
            &mut broker
        }
    };

    let mut node = Process::spawn("the broker", command, &volume.file("log"))?;
    let record = batch::batch(0, &[b"first"]);
    let mut is_created = false;
    let mut produce = || {
        let mut probe = Probe::connect(volume.address(), LIMIT)?;
        if !is_created {
            is_created = probe.create_topic(TOPIC, 1, &[])? == 0;
        }
        probe.produce(TOPIC, 0, &record)
    };

    while let Err(error) = produce() {
        ensure!(
            started.elapsed() < LIMIT && node.status()?.is_none(),
            "{kind} acknowledges no record: {error:#}"
        );
        std::thread::sleep(STEP);
    }

    let took = started.elapsed();
    Ok(vec![
        reading("empty volume to first ack", "ms", took.as_secs_f64() * 1e3),
        reading("VmRSS after the first ack", "MiB", mebibytes(usage::memory(node.id())?.resident)),
    ])
}
