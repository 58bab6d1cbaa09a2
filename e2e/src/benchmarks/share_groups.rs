//! The cost and the rate of a share group, under Kafka's `ShareConsumerPerformance`.
//!
//! It accepts a backlog with a new group of each size. The time includes joining the group, and the case fails if the
//! group has any lag afterwards.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::cases::{RECORD_BYTES, TOPIC, reading};
use super::load::{self, Load};
use super::{Reading, Scale, cluster};
use crate::harness::broker::Kind;
use crate::harness::clients::share::{self, Queue};
use crate::harness::context::Context;
use crate::harness::process;

const MEMBER_COUNTS: [u32; 3] = [1, 8, 64];
pub const CPU: [&str; 3] = [
    "broker CPU per million accepted records, 1 member",
    "broker CPU per million accepted records, 8 members",
    "broker CPU per million accepted records, 64 members",
];
pub const RATE: [&str; 3] = ["record rate, 1 member", "record rate, 8 members", "record rate, 64 members"];
const LIMIT: Duration = Duration::from_secs(600);

/// A new group of each size accepts the same backlog. The time includes joining the group.
pub fn run(context: &Context, kind: Kind, scale: Scale, acquire_mode: &str) -> Result<Vec<Reading>> {
    let settings: String = share::SETTINGS.iter().map(|(key, value)| format!("{key}={value}\n")).collect();
    let nodes = cluster::start(context, kind, &(settings + cluster::KAFKA_TIMEOUTS))?;
    let record_count = 1_000_000 / scale.divisor;
    nodes.create_topic(TOPIC, 1)?;
    let mut fill = Load::produce_to(
        &nodes.bootstrap(),
        TOPIC,
        record_count,
        RECORD_BYTES,
        context.scratch("load")?.join("log"),
    );
    fill.options(&["-a", "-1", "-X", "linger.ms=100", "-X", "batch.num.messages=100"]);
    let mut producer = fill.start_by(|program| nodes.network.command(program))?;
    producer.wait(LIMIT)?;
    fill.check(&mut producer)?;
    rustix::fs::sync();

    let mut admin = Queue::start(context, Some(&nodes.network))?;
    admin.bootstrap = nodes.bootstrap();
    let mut consume = |group: &str, member_count: u32| -> Result<(f64, f64)> {
        group.clone_into(&mut admin.name);
        admin.configure("share.auto.offset.reset", "earliest")?;
        let words = format!(
            "org.apache.kafka.tools.ShareConsumerPerformance --bootstrap-server {} --topic {TOPIC} --group {group} \
             --threads {member_count} --num-records {record_count} --timeout {} --hide-header \
             --command-property share.acquire.mode={acquire_mode}",
            nodes.bootstrap(),
            LIMIT.as_millis()
        );

        let mut java = nodes.network.wrap(&context.kafka()?.java(1024));
        let before = cluster::cpu(&nodes)?;
        let output = process::run(group, java.args(words.split(' ')), LIMIT)?.success(&words)?.stdout;
        let cpu = cluster::cpu(&nodes)?.since(before).total();

        // The tool counts deliveries, and ignores failed acknowledgements.
        let [[_, lag]]: [[u64; 2]; 1] = admin.call("positions", json!({}))?;
        ensure!(lag == 0, "group {group} has the lag {lag} after:\n{output}");

        let rate = output.lines().last().and_then(|line| line.split(", ").nth(4)?.parse().ok());
        Ok((
            cpu.as_secs_f64() * 1e6 / record_count as f64,
            rate.with_context(|| format!("no rate in:\n{output}"))?,
        ))
    };
    for round in 0..3_u64.div_ceil(load::warm_up_divisor(kind, scale)) {
        consume(&format!("warm-up-{round}"), 8)?;
    }
    let mut readings = Vec::new();
    for (index, member_count) in MEMBER_COUNTS.into_iter().enumerate() {
        let (cpu, rate) = consume(&format!("members-{member_count}"), member_count)?;
        readings.extend([reading(CPU[index], "s", cpu), reading(RATE[index], "1/s", rate)]);
    }
    Ok(readings)
}
