//! How much of a long line a mirror link uses for one partition.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::cases::{mebibytes, reading};
use super::{Reading, Scale};
use crate::harness::broker::{CLUSTER_ID, Kind};
use crate::harness::clients::batch;
use crate::harness::cluster::now_ms;
use crate::harness::cluster::wan::brokers::Brokers;
use crate::harness::cluster::wan::{Line, Site, Wan};
use crate::harness::context::Context;
use crate::harness::host::usage;
use crate::harness::mirror::TARGET_CLUSTER_ID;
use crate::harness::mirror::worker::{Worker, mirror_maker2, offset_preserving};
use crate::harness::wait::{self, LIMIT, eventually};

pub const SHARE: [&str; 4] = [
    "distant source, OffsetPreserving",
    "distant source, MirrorMaker2",
    "distant target, OffsetPreserving",
    "distant target, MirrorMaker2",
];
pub const KAFKA_SHARE: [&str; 2] =
    ["distant Apache Kafka, send buffer -1", "distant Apache Kafka, default send buffer"];

const LINE: Line =
    Line { round_trip: Duration::from_millis(100), bytes_per_second: 25_000_000, loss_per_mille: 0 };
const TIME_MAX: Duration = Duration::from_secs(30);
const TOPIC: &str = "changes";
const RECORDS_PER_BATCH: usize = 126;

#[derive(Clone, Copy)]
enum Mode {
    OffsetPreserving,
    MirrorMaker2,
}

/// The two sites, and the load.
struct Setup<'a> {
    context: &'a Context,
    source: &'a Site,
    target: &'a Site,
    batch: Vec<u8>,
    batch_count: usize,
}

struct Copied {
    bytes_per_second: f64,
    resident_bytes_max: u64,
}

pub fn run(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    if kind == Kind::Kafka {
        return Ok(Vec::new());
    }
    // Nothing can be built or downloaded inside a site.
    context.mirror()?;
    let wan = Wan::new(context, 2, LINE)?;
    let batch = batch::batch(now_ms()?, &[&[7; 1024][..]; RECORDS_PER_BATCH]);
    let batch_count = (500_000_000 / scale.divisor).max(5_000_000) as usize / batch.len();
    let setup = Setup { context, source: &wan.sites[0], target: &wan.sites[1], batch, batch_count };

    let plain = setup.plain_stream()?;
    let share = |name, copied: &Copied| reading(name, "%", 100.0 * copied.bytes_per_second / plain);
    let mut readings = vec![reading("plain TCP stream", "MB/s", plain / 1e6)];

    let source = setup.start_source(Kind::Ottla, "")?;
    let mut resident_bytes_max = 0;
    let links =
        [setup.target, setup.source].map(|site| [(site, Mode::OffsetPreserving), (site, Mode::MirrorMaker2)]);
    for (name, (site, mode)) in SHARE.into_iter().zip(links.concat()) {
        let copied = setup.copy(&source, site, mode)?;
        resident_bytes_max = resident_bytes_max.max(copied.resident_bytes_max);
        readings.push(share(name, &copied));
    }
    source.remove()?;

    for (name, settings) in KAFKA_SHARE.into_iter().zip(["socket.send.buffer.bytes=-1\n", ""]) {
        let source = setup.start_source(Kind::Kafka, settings)?;
        readings.push(share(name, &setup.copy(&source, setup.target, Mode::OffsetPreserving)?));
        source.remove()?;
    }
    readings.push(reading("peak VmRSS", "MiB", mebibytes(resident_bytes_max)));
    Ok(readings)
}

impl<'a> Setup<'a> {
    /// Sends the load over one connection, and returns the bytes a second.
    fn plain_stream(&self) -> Result<f64> {
        let listener = self.source.network.inside(|| Ok(TcpListener::bind((self.source.address, 0))?))?;
        let mut receiver = self.target.network.inside(|| Ok(TcpStream::connect(listener.local_addr()?)?))?;
        let (mut sender, _) = listener.accept()?;
        let batch = self.batch.clone();
        let batch_count = self.batch_count;
        let sending = std::thread::spawn(move || (0..batch_count).try_for_each(|_| sender.write_all(&batch)));

        receiver.set_read_timeout(Some(LIMIT))?;
        receiver.read_exact(&mut [0])?;
        let started = Instant::now();
        let size_bytes = std::io::copy(&mut receiver, &mut std::io::sink())?;
        sending.join().expect("no panic")?;
        Ok(size_bytes as f64 / started.elapsed().as_secs_f64())
    }

    /// Starts a broker that has the load.
    fn start_source(&self, kind: Kind, settings: &str) -> Result<Brokers<'a>> {
        let source =
            Brokers::start(self.context, kind, std::slice::from_ref(self.source), CLUSTER_ID, settings)?;
        let mut probe = source.probe()?;
        let code = probe.create_topic(TOPIC, 1, &[])?;
        ensure!(code == 0, "creating topic {TOPIC} failed with error code {code}");
        eventually("the topic's leader", || probe.list_offset(TOPIC, 0, -1))?;
        for _ in 0..self.batch_count {
            probe.produce(TOPIC, 0, &self.batch)?;
        }
        Ok(source)
    }

    /// Copies the load to a new target, with a worker at `site`.
    fn copy(&self, source: &Brokers<'_>, site: &Site, mode: Mode) -> Result<Copied> {
        let target = Brokers::start(
            self.context,
            Kind::Ottla,
            std::slice::from_ref(self.target),
            TARGET_CLUSTER_ID,
            "",
        )?;
        let from = source.bootstrap();
        let to = target.bootstrap();
        let (file, copy) = match mode {
            Mode::OffsetPreserving => (offset_preserving("far", &from, &to, TOPIC), TOPIC.to_owned()),
            Mode::MirrorMaker2 => (mirror_maker2("far", &from, &to, TOPIC), format!("a.{TOPIC}")),
        };
        let worker = site.network.inside(|| Worker::start(self.context, &file))?;

        let mut probe = target.probe()?;
        let interval = Duration::from_millis(20);
        let first = wait::until_every(interval, "the first copied record", LIMIT, || {
            Ok(probe.list_offset(&copy, 0, -1).ok().filter(|end| *end > 0))
        })?;
        let started = Instant::now();
        let mut resident_bytes_max = 0;
        let end = wait::until_every(interval, "the copy", LIMIT, || {
            resident_bytes_max = resident_bytes_max.max(usage::memory(worker.process.id())?.resident);
            let end = probe.list_offset(&copy, 0, -1)?;
            let is_complete = end as usize >= self.batch_count * RECORDS_PER_BATCH;
            Ok((is_complete || started.elapsed() >= TIME_MAX).then_some(end))
        })?;
        let size_bytes = (end - first) as usize * self.batch.len() / RECORDS_PER_BATCH;
        let bytes_per_second = size_bytes as f64 / started.elapsed().as_secs_f64();

        worker.stop()?;
        target.remove()?;
        Ok(Copied { bytes_per_second, resident_bytes_max })
    }
}
