//! A mirror link in both modes beside MirrorMaker 2, one after the other between the same two Ottla brokers.
//!
//! MirrorMaker 2 runs in dedicated mode, with its default client settings, one task for each core, a heap limit of 2
//! GiB and the serial garbage collector. CPU and memory are those of the copying process alone.
//!
//! For CPU and throughput, the process is suspended while 0.5 GB is written to the source, and timed until the target
//! has all of it. Such backlogs warm it up until a JIT compiler has finished, and then four are measured. The delay runs
//! from `send` on the source to `poll` on the target, for 10,000 records after 5,000 others. Memory is the peak of a new
//! process after 0.5 GB in 1,000 partitions, and again 10 seconds after the target is killed and another 0.5 GB is
//! written.

use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::cases::{RECORD_BYTES, mebibytes, reading};
use super::load::{self, Load};
use super::{Reading, Scale, warm_up};
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::context::Context;
use crate::harness::host::usage;
use crate::harness::mirror::TARGET_CLUSTER_ID;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::maker::MirrorMaker;
use crate::harness::mirror::worker::{self, Worker};
use crate::harness::process::Process;
use crate::harness::wait::{self, eventually};

/// The names of one figure in the modes `MirrorMaker2` and `OffsetPreserving`.
macro_rules! by_mode {
    ($name:literal) => {
        [concat!($name, ", MirrorMaker2"), concat!($name, ", OffsetPreserving")]
    };
}

pub const CPU: [&str; 2] = by_mode!("CPU per GB");
pub const THROUGHPUT: [&str; 2] = by_mode!("throughput");
const DELAY_MEDIAN: [&str; 2] = by_mode!("median replication delay");
pub const DELAY_P99: [&str; 2] = by_mode!("p99 replication delay");
pub const MEMORY: [&str; 2] = by_mode!("peak VmRSS with 1,000 partitions");
pub const MEMORY_TARGET_DOWN: [&str; 2] = by_mode!("peak VmRSS with the target down");

/// The figures with their units, in the order in which they are measured.
const FIGURES: [([&str; 2], &str); 6] = [
    (CPU, "s"),
    (THROUGHPUT, "MB/s"),
    (DELAY_MEDIAN, "ms"),
    (DELAY_P99, "ms"),
    (MEMORY, "MiB"),
    (MEMORY_TARGET_DOWN, "MiB"),
];

/// Deleted topics leave the disk and the page cache before the next measurement.
const SETTINGS: &[(&str, &str)] = &[("log.segment.delete.delay.ms", "0")];
const COPY_LIMIT: Duration = Duration::from_secs(600);
/// Each takes 1 GB of the disk, on both sides together.
const WARM_UP_BACKLOGS_MAX: usize = 24;
const MEASURED_BACKLOG_COUNT: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Contender {
    LinkMirrorMaker2,
    LinkOffsetPreserving,
    MirrorMaker,
}

enum Copier {
    Link(Worker),
    MirrorMaker(MirrorMaker),
}

impl Copier {
    fn process(&self) -> &Process {
        match self {
            Copier::Link(worker) => &worker.process,
            Copier::MirrorMaker(maker) => &maker.process,
        }
    }

    fn explain<T>(&self, result: Result<T>) -> Result<T> {
        match self {
            Copier::Link(worker) => worker.explain(result),
            Copier::MirrorMaker(maker) => maker.explain(result),
        }
    }
}

struct Bench<'a> {
    context: &'a Context,
    scale: Scale,
    clients: Clients,
    source: Broker,
    target: String,
}

/// One topic on its way to the target.
struct Flow {
    copier: Copier,
    topic: String,
    copy: String,
}

/// What copying one backlog took.
struct Backlog {
    bytes: u64,
    elapsed: Duration,
    cpu: Duration,
    /// The part of `cpu` that a JIT compiler used.
    jit: Duration,
}

/// Measures both sides of the comparison, starting with `first`.
pub fn run(context: &Context, first: Kind, scale: Scale) -> Result<Vec<Reading>> {
    context.mirror()?; // built before anything is timed
    let volume = Volume::new(context, SETTINGS)?;
    volume.format_as(context, Kind::Ottla, TARGET_CLUSTER_ID, &[])?.success("storage format")?;

    let mut target = volume.start(context, Kind::Ottla)?;
    let clients = Clients::start(context)?;
    let source = Broker::start(context, Kind::Ottla, SETTINGS)?;
    let mut bench = Bench { context, scale, clients, source, target: target.bootstrap() };
    let mut order = [Contender::LinkMirrorMaker2, Contender::LinkOffsetPreserving, Contender::MirrorMaker];
    if first == Kind::Kafka {
        order.reverse();
    }

    let mut readings = Vec::new();
    for contender in order {
        let flow = bench.start(contender, "bulk", 16)?;
        let [cpu, throughput] = flow.copier.explain(bench.backlogs(&flow))?;
        let [median, p99] = flow.copier.explain(bench.delay(&flow))?;
        bench.finish(flow)?;

        let flow = bench.start(contender, "wide", (1000 / scale.divisor).max(10) as i32)?;
        let peak = || usage::memory(flow.copier.process().id()).map(|memory| mebibytes(memory.resident_peak));
        bench.fill(&flow.topic, 500_000)?;
        flow.copier.explain(bench.wait_until_copied(&flow))?;
        let memory = peak()?;
        let volume = target.kill()?;
        bench.fill(&flow.topic, 500_000)?;
        std::thread::sleep(Duration::from_secs(10) / scale.divisor.min(10) as u32);
        let memory_target_down = peak()?;
        target = volume.start(context, Kind::Ottla)?;
        bench.finish(flow)?;

        // MirrorMaker 2's figures are the comparison for both modes.
        let (kind, modes) = match contender {
            Contender::LinkMirrorMaker2 => (Kind::Ottla, 0..1),
            Contender::LinkOffsetPreserving => (Kind::Ottla, 1..2),
            Contender::MirrorMaker => (Kind::Kafka, 0..2),
        };
        for mode in modes {
            let values = [cpu, throughput, median, p99, memory, memory_target_down];
            for ((names, unit), value) in FIGURES.into_iter().zip(values) {
                readings.push(Reading { kind: Some(kind), ..reading(names[mode], unit, value) });
            }
        }
    }

    bench.source.kill()?.remove()?;
    target.kill()?.remove()?;
    Ok(readings)
}

impl Bench<'_> {
    /// Creates a topic, starts a new process that copies it, and waits until the first records have arrived.
    fn start(&mut self, contender: Contender, purpose: &str, partitions: i32) -> Result<Flow> {
        // Also the source's alias and the link's name, so that no process finds the progress of another.
        let topic = format!("{purpose}{}", contender as u8);
        let source = &self.source.bootstrap();
        let target = &self.target;
        self.source.create_topic(&topic, partitions, &[])?;

        let link = |mut config: serde_json::Value| {
            // The default interval applies.
            config["groups"] = json!({});
            Worker::start(self.context, &config).map(Copier::Link)
        };
        let (copier, copy) = match contender {
            Contender::LinkOffsetPreserving => {
                (link(worker::offset_preserving(&topic, source, target, &topic))?, topic.clone())
            }
            Contender::LinkMirrorMaker2 => {
                let mut config = worker::mirror_maker2(&topic, source, target, &topic);
                config["mirrorMaker2"]["sourceAlias"] = topic.as_str().into();
                (link(config)?, format!("{topic}.{topic}"))
            }
            Contender::MirrorMaker => {
                let tasks = format!("tasks.max={}\n", std::thread::available_parallelism()?);
                let maker = MirrorMaker::start(self.context, &topic, (source, target), &topic, &tasks)?;
                (Copier::MirrorMaker(maker), format!("{topic}.{topic}"))
            }
        };
        let flow = Flow { copier, topic, copy };
        self.clients.produce(source, &flow.topic, partitions.cast_unsigned())?;
        flow.copier.explain(self.wait_until_copied(&flow))?;
        Ok(flow)
    }

    /// Stops the process and deletes the topic on both sides.
    fn finish(&mut self, Flow { copier, topic, copy }: Flow) -> Result<()> {
        drop(copier);
        self.clients.call::<()>("delete", &self.source.bootstrap(), json!({"topic": topic}))?;
        eventually("the deletion of the copy", || {
            self.clients.call("delete", &self.target, json!({"topic": copy}))
        })
    }

    /// Writes records to the source, and returns the size of their values in bytes.
    fn fill(&self, topic: &str, records: u64) -> Result<u64> {
        let records = (records / self.scale.divisor).max(1);
        let mut load = Load::produce(&self.source, topic, records, RECORD_BYTES);
        load.options(&["-a", "-1", "-X", "linger.ms=10", "-X", "batch.size=131072"]);
        load.options(&["-X", "sticky.partitioning.linger.ms=0"]);
        load::finish(&load)?;
        Ok(records * RECORD_BYTES)
    }

    fn wait_until_copied(&mut self, flow: &Flow) -> Result<()> {
        let ends = self.clients.ends(&self.source.bootstrap(), &flow.topic)?;
        eventually("the topic on the target", || {
            ensure!(
                self.clients.ends(&self.target, &flow.copy)?.len() == ends.len(),
                "partitions are missing"
            );
            Ok(())
        })?;
        wait::until_every(Duration::from_millis(25), "the copy", COPY_LIMIT, || {
            let copied = self.clients.ends(&self.target, &flow.copy)?;
            Ok(copied.iter().zip(&ends).all(|(copied, end)| copied >= end).then_some(()))
        })
    }

    /// CPU seconds per GB, and MB per second, of copying backlogs once the process is warm.
    fn backlogs(&mut self, flow: &Flow) -> Result<[f64; 2]> {
        self.warm_up(flow)?;

        let measured = (0..MEASURED_BACKLOG_COUNT).map(|_| self.copy_backlog(flow));
        let measured = measured.collect::<Result<Vec<_>>>()?;
        let bytes = measured.iter().map(|backlog| backlog.bytes).sum::<u64>() as f64;
        let cpu: Duration = measured.iter().map(|backlog| backlog.cpu).sum();
        let elapsed: Duration = measured.iter().map(|backlog| backlog.elapsed).sum();
        Ok([cpu.as_secs_f64() * 1e9 / bytes, bytes / 1e6 / elapsed.as_secs_f64()])
    }

    /// A run with a divisor does not wait for the JIT compiler.
    fn warm_up(&mut self, flow: &Flow) -> Result<()> {
        self.copy_backlog(flow)?;
        for _ in 1..WARM_UP_BACKLOGS_MAX {
            let Backlog { cpu, jit, .. } = self.copy_backlog(flow)?;
            if self.scale.divisor > 1 || jit <= cpu.mul_f64(warm_up::JIT_SHARE_MAX) {
                return Ok(());
            }
            println!(
                "    warm-up:  {:.1}% of the CPU time in the JIT compiler",
                jit.div_duration_f64(cpu) * 100.0
            );
        }
        bail!(
            "the JIT compiler of MirrorMaker 2 is still at work after {WARM_UP_BACKLOGS_MAX} backlogs; \
             stop other load on the machine"
        )
    }

    /// The process is suspended while the backlog is written, so that it does not share the cores with the producer.
    fn copy_backlog(&mut self, flow: &Flow) -> Result<Backlog> {
        let process = flow.copier.process();
        process.signal(Signal::STOP)?;
        let filled = self.fill(&flow.topic, 500_000);
        let cpu_before = usage::cpu(process.id());
        let jit_before = usage::jit_cpu(process.id());
        let started = Instant::now();
        process.signal(Signal::CONT)?;

        let bytes = filled?;
        self.wait_until_copied(flow)?;
        Ok(Backlog {
            bytes,
            elapsed: started.elapsed(),
            cpu: usage::cpu(process.id())?.since(cpu_before?).total(),
            jit: usage::jit_cpu(process.id())?.saturating_sub(jit_before?),
        })
    }

    /// The median and the 99th percentile, in milliseconds, from a send to the source until a read from the target.
    fn delay(&mut self, flow: &Flow) -> Result<[f64; 2]> {
        // The write-back of the backlogs would delay the brokers.
        rustix::fs::sync();
        let count = (15_000 / self.scale.divisor).max(1500);
        let request = json!({"topic": flow.topic, "copy": flow.copy, "target": self.target, "count": count});
        self.clients.call("delay", &self.source.bootstrap(), request)
    }
}
