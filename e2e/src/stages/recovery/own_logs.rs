//! The stage `own-logs`: every client library reads the kinds of log that only Ottla writes.
//!
//! Copied, failed-back, tiered, restored and repaired logs have *fillers*: batches without records, which stand for the
//! offsets that the log lacks. Each library must get exactly the committed records, once, and must go on when more arrive.

mod readers;

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use self::readers::Readers;
use crate::harness::broker::{Broker, CLUSTER_ID, Kind, Volume};
use crate::harness::clients::batch;
use crate::harness::context::Context;
use crate::harness::mirror::TARGET_CLUSTER_ID;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::worker::{Worker, offset_preserving};
use crate::harness::ottla::Ottla;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::eventually;

const COPIED: &str = "copied";
const FAILED_BACK: &str = "failed-back";
const TIERED: &str = "tiered";
/// The copy that is restored as [`RESTORED`].
const BACKED_UP: &str = "backed-up";
const RESTORED: &str = "restored";
const REPAIRED: &str = "repaired";
const LINKED_TOPICS: [&str; 4] = [COPIED, FAILED_BACK, TIERED, BACKED_UP];

const SEGMENT_BYTES: (&str, &str) = ("segment.bytes", "1048576");
/// Two records of this size do not fit into one segment.
const LARGE_RECORD_BYTES: u32 = 600_000;
const SMALL_RECORD_BYTES: u32 = 100;
/// The size of a batch without records.
const FILLER_BYTES: usize = 61;

const SETTINGS: &[(&str, &str)] = &[
    ("auto.create.topics.enable", "false"),
    ("log.initial.task.delay.ms", "0"),
    ("log.retention.check.interval.ms", "100"),
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.num.partitions", "1"),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Commit,
    Abort,
}

/// Whether a topic is written directly, or through a link from another cluster.
#[derive(Clone, Copy)]
enum Route<'a> {
    Direct(&'a Broker),
    Link { source: &'a Broker, target: &'a Broker },
}

/// Writes the topics, and checks that the client libraries read them back.
struct LogChecker<'a> {
    context: &'a Context,
    clients: Clients,
    checks: Checks,
    /// The offsets of each topic's committed records, as they were acknowledged to the producer.
    committed: BTreeMap<&'static str, Vec<i64>>,
}

pub fn run(context: &Context) -> Result<Tally> {
    let clients = Clients::start(context)?;
    let mut checker = LogChecker { context, clients, checks: Checks::new(), committed: BTreeMap::new() };

    let bucket = format!("file://{}", context.scratch("bucket")?.display());
    let with_bucket = [
        ("ottla.remote.url", bucket.as_str()),
        ("ottla.remote.backup.enable", "true"),
        ("ottla.remote.upload.interval.ms", "100"),
    ];
    let main = start(context, CLUSTER_ID, &[])?;
    let standby = start(context, TARGET_CLUSTER_ID, &with_bucket)?;

    checker.copied(&main, &standby)?;
    checker.failed_back(&main, &standby)?;
    checker.restored(&standby)?;
    checker.tiered(&standby)?;
    checker.checks.check("the standby's log", standby.stop(&[]).map(drop));

    // It has no bucket, from which it would get the lost records again.
    checker.repaired(main)?;
    Ok(checker.checks.tally())
}

impl LogChecker<'_> {
    /// Fills the copies that the later scenarios use too, and promotes them.
    fn copied(&mut self, main: &Broker, standby: &Broker) -> Result<()> {
        for topic in LINKED_TOPICS {
            main.create_topic(topic, 1, &[SEGMENT_BYTES])?;
        }
        let mut link = offset_preserving("out", &main.bootstrap(), &standby.bootstrap(), ".*");
        let worker = Worker::start(self.context, &link)?;
        wait_for_state(&worker, LINKED_TOPICS.len(), "Mirroring")?;

        let route = Route::Link { source: main, target: standby };
        for topic in LINKED_TOPICS {
            self.fill(route, topic)?;
            expect_awkward_fillers(standby, topic)?;
        }
        self.read(route, COPIED)?;

        link["state"] = "Promoted".into();
        link["writersStopped"] = true.into();
        worker.configure(&link)?;
        wait_for_state(&worker, LINKED_TOPICS.len(), "Promoted")?;
        worker.stop()
    }

    /// The log has the main cluster's own markers and aborted records, and then fillers for those of the standby.
    fn failed_back(&mut self, main: &Broker, standby: &Broker) -> Result<()> {
        let link = offset_preserving("back", &standby.bootstrap(), &main.bootstrap(), FAILED_BACK);
        let worker = Worker::start(self.context, &link)?;
        wait_for_state(&worker, 1, "Mirroring")?;

        let route = Route::Link { source: standby, target: main };
        self.fill(route, FAILED_BACK)?;
        expect_awkward_fillers(main, FAILED_BACK)?;
        self.read(route, FAILED_BACK)?;
        worker.stop()
    }

    /// A copy with its fillers is restored from the bucket under another name.
    fn restored(&mut self, standby: &Broker) -> Result<()> {
        self.ottla(standby, "backups create")?;
        self.ottla(standby, &format!("backups restore {BACKED_UP} --as {RESTORED}"))?;

        self.committed.insert(RESTORED, self.committed[BACKED_UP].clone());
        self.read(Route::Direct(standby), RESTORED)
    }

    /// The records and the fillers of a copy are only in the bucket.
    fn tiered(&mut self, standby: &Broker) -> Result<()> {
        self.ottla(
            standby,
            &format!("configs set topic {TIERED} remote.storage.enable=true local.retention.ms=1"),
        )?;
        eventually("the deletion of the local segments", || {
            let segment_count = segments(standby.volume(), TIERED)?.len();
            ensure!(segment_count == 1, "{TIERED} has {segment_count} local segments");
            Ok(())
        })?;
        self.read(Route::Direct(standby), TIERED)
    }

    /// A segment in the middle of the log is lost for good.
    fn repaired(&mut self, main: Broker) -> Result<()> {
        main.create_topic(REPAIRED, 1, &[SEGMENT_BYTES, ("unclean.leader.election.enable", "true")])?;
        self.fill(Route::Direct(&main), REPAIRED)?;
        let (volume, ..) = main.stop(&[])?;

        let files = segments(&volume, REPAIRED)?;
        let [_, (lost_start, lost_file), (lost_end, _), ..] = &files[..] else {
            anyhow::bail!("{REPAIRED} has only {} segments", files.len());
        };
        std::fs::remove_file(lost_file)?;
        self.committed
            .entry(REPAIRED)
            .or_default()
            .retain(|offset| !(lost_start..lost_end).contains(&offset));

        let main = volume.start(self.context, Kind::Ottla)?;
        eventually("the repair", || {
            ensure!(main.log()?.contains("repaired a corrupt segment"), "the broker has not logged it");
            Ok(())
        })?;
        self.read(Route::Direct(&main), REPAIRED)?;

        let stopped = main.stop(&[
            "a segment file is lost",
            "corrupt segment",
            "a file of the segment is lost",
            "removing corrupt records",
        ]);
        self.checks.check("the main cluster's log", stopped.map(drop));
        Ok(())
    }

    /// Writes three segments, of which each ends in a commit marker and an aborted transaction.
    fn fill(&mut self, route: Route<'_>, topic: &'static str) -> Result<()> {
        for _ in 0..3 {
            self.transact(route, topic, 1, LARGE_RECORD_BYTES, Outcome::Commit)?;
            self.transact(route, topic, 3, SMALL_RECORD_BYTES, Outcome::Commit)?;
            self.transact(route, topic, 2, SMALL_RECORD_BYTES, Outcome::Abort)?;
        }
        Ok(())
    }

    /// Writes a transaction. A link copies it before the next one begins, so that it gets a filler of its own.
    fn transact(
        &mut self,
        route: Route<'_>,
        topic: &'static str,
        count: u32,
        bytes: u32,
        outcome: Outcome,
    ) -> Result<()> {
        let source = route.source().bootstrap();
        let request = json!({"id": topic, "topic": topic, "count": count, "bytes": bytes});
        let first: i64 = self.clients.call("begin", &source, request)?;
        self.clients.end(topic, outcome == Outcome::Commit)?;

        let marker = first + i64::from(count);
        if outcome == Outcome::Commit {
            self.committed.entry(topic).or_default().extend(first..marker);
        }

        let target = route.target().bootstrap();
        eventually("the end of the transaction", || {
            let ends = self.clients.stable_ends(&target, topic)?;
            ensure!(ends == [marker + 1], "{topic} ends at {ends:?}, and its marker is at {marker}");
            Ok(())
        })
    }

    /// Checks each library: it reads the whole topic, and then twice what is written while it waits at the end.
    fn read(&mut self, route: Route<'_>, topic: &'static str) -> Result<()> {
        let bootstrap = route.target().bootstrap();
        let mut readers = Readers::start(self.context, &bootstrap, topic)?;

        for round in 0..3 {
            if round > 0 {
                self.transact(route, topic, 2, SMALL_RECORD_BYTES, Outcome::Abort)?;
                self.transact(route, topic, 1, SMALL_RECORD_BYTES, Outcome::Commit)?;
            }
            let stored = self.clients.read_uncommitted(&bootstrap, topic)?;
            let stored = Vec::from_iter(stored.iter().map(|record| record.offset));
            readers.wait_for(&self.committed[topic], &stored)?;
        }

        for (library, outcome) in readers.finish() {
            self.checks.check(format_args!("{library} reads the {topic} log"), outcome);
        }
        Ok(())
    }

    fn ottla(&self, broker: &Broker, words: &str) -> Result<()> {
        Ottla::new(self.context)?.words(words).bootstrap_server(&broker.bootstrap()).run().map(drop)
    }
}

impl<'a> Route<'a> {
    fn source(self) -> &'a Broker {
        let (Route::Direct(broker) | Route::Link { source: broker, .. }) = self;
        broker
    }

    fn target(self) -> &'a Broker {
        let (Route::Direct(broker) | Route::Link { target: broker, .. }) = self;
        broker
    }
}

fn start(context: &Context, cluster_id: &str, settings: &[(&str, &str)]) -> Result<Broker> {
    let volume = Volume::new(context, &[SETTINGS, settings].concat())?;
    volume.format_as(context, Kind::Ottla, cluster_id, &[])?.success("storage format")?;
    volume.start(context, Kind::Ottla)
}

fn wait_for_state(worker: &Worker, topic_count: usize, state: &str) -> Result<()> {
    let is_reached = |report: &Value| {
        let topics = report["topics"].as_object().into_iter().flat_map(|topics| topics.values());
        topics.filter(|topic| topic["state"] == state).count() == topic_count
    };
    worker.wait_for_report(&format!("all topics to be {state}"), is_reached).map(drop)
}

/// Proves that the scenario has made the log that it is about: a closed segment and the last one end in two fillers.
fn expect_awkward_fillers(broker: &Broker, topic: &str) -> Result<()> {
    let files = segments(broker.volume(), topic)?;
    ensure!(files.len() > 1, "{topic} has only one segment");

    for (_, file) in &files[files.len() - 2..] {
        let bytes = std::fs::read(file)?;
        let sizes = Vec::from_iter(batch::split(&bytes).iter().map(|(_, batch)| batch.len()));
        ensure!(sizes.ends_with(&[FILLER_BYTES; 2]), "{} has batches of {sizes:?} bytes", file.display());
    }
    Ok(())
}

/// The base offset and the file of each local segment, in order.
fn segments(volume: &Volume, topic: &str) -> Result<Vec<(i64, PathBuf)>> {
    let mut segments = Vec::new();
    for entry in std::fs::read_dir(volume.partition(topic, 0))? {
        let path = entry?.path();
        let name = path.file_name().context("a file without a name")?.to_string_lossy();
        if let Some(base_offset) = name.strip_suffix(".log") {
            segments.push((base_offset.parse()?, path.clone()));
        }
    }
    segments.sort();
    Ok(segments)
}
