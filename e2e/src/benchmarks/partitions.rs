//! What the same load costs a broker as it spreads over more partitions.
//!
//! The counts follow each other on one broker, each with a new topic, so memory includes the earlier topics. Each
//! figure covers 10 seconds. With more partitions the same records arrive in smaller batches, which is part of the
//! cost.

use std::process::Command;

use anyhow::Result;

use super::cases::{TOPIC, mebibytes, reading};
use super::events::Plan;
use super::{Reading, Scale, load};
use crate::harness::broker::{Broker, Kind};
use crate::harness::context::Context;

/// One name for each of [`COUNTS`].
macro_rules! at_each_count {
    ($before:literal, $after:literal) => {
        [
            concat!($before, "16", $after),
            concat!($before, "128", $after),
            concat!($before, "1,024", $after),
            concat!($before, "8,192", $after),
        ]
    };
}

const COUNTS: [u64; 4] = [16, 128, 1024, 8192];
const CPU: [&str; 4] = at_each_count!("broker CPU per record, ", " partitions");
const MEMORY: [&str; 4] = at_each_count!("VmRSS, ", " partitions");

/// Keyed records at a fixed rate, and a consumer of all partitions. Each count has a topic of its own on the same broker.
pub fn cost(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let broker = Broker::start(context, kind, &[])?;
    let mut clients = load::fast_java_clients(context, |java| Command::new(java))?;
    let plan = |seconds| {
        let paced = Plan::paced(5000, seconds, scale);
        Plan { keys: paced.records, consumes: true, producer: [].into(), ..paced }
    };
    let mut cpu = Vec::new();
    let mut memory = Vec::new();
    for (index, count) in COUNTS.into_iter().enumerate() {
        let topic = format!("{TOPIC}-{count}");
        let count = i32::try_from((count / scale.divisor).max(1))?;
        broker.create_topic(&topic, count, &[])?;

        // Creates the partitions' files, and warms up the JIT compilers.
        plan(if kind == Kind::Kafka && index == 0 { 30 } else { 5 }).send(
            &mut clients,
            &broker,
            &topic,
            count,
        )?;

        let before = broker.cpu()?;
        let measured = plan(10);
        measured.send(&mut clients, &broker, &topic, count)?;

        let micros = broker.cpu()?.since(before).total().as_secs_f64() * 1e6;
        cpu.push(reading(CPU[index], "µs", micros / measured.records as f64));
        memory.push(reading(MEMORY[index], "MiB", mebibytes(broker.memory()?.resident)));
    }

    // Apache Kafka's clean shutdown would flush every partition.
    broker.kill()?.remove()?;
    Ok(cpu.into_iter().chain(memory).collect())
}
