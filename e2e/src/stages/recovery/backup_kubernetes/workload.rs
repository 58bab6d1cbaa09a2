//! A transactional writer and a consumer group that run until their cluster is gone, and what a restore owes them.

use std::collections::BTreeSet;
use std::sync::mpsc::{self, Receiver};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::lab::bucket::{now, point_time};
use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::mirror::clients::{Clients, Record};
use crate::harness::ottla::Ottla;
use crate::harness::process::Process;
use crate::harness::wait;

const TOPIC: &str = "orders";
const GROUP: &str = "billing";
const CONSUME: [&str; 7] =
    ["consume", TOPIC, "--group", GROUP, "--from-beginning", "--read-committed", "-o=jsonl"];

/// What was committed before a time.
struct Snapshot {
    records: Vec<Record>,
    offset: Option<i64>,
    seconds: u64,
}

pub struct Workload {
    consumer: Process,
    snapshots: Receiver<Result<Snapshot>>,
}

impl Workload {
    /// Returns once the group has committed an offset.
    pub fn start(lab: &Lab, cluster: &str) -> Result<Self> {
        let bootstrap = lab.bootstrap(cluster)?;
        let mut clients = Clients::start(lab.context)?;
        let consume = Ottla::new(lab.context)?.args(CONSUME).bootstrap_variable(&bootstrap);
        let log = lab.context.scratch("consumer")?.join("log");
        let consumer = Process::spawn("the consumer", &mut consume.into_command(), &log)?;
        let mut round = move || -> Result<Snapshot> {
            for commits in [false, true] {
                clients.begin(&bootstrap, "writer", TOPIC, 6)?;
                clients.end("writer", commits)?;
            }
            let records = clients.read(&bootstrap, TOPIC)?;
            let offset = clients.committed(&bootstrap, GROUP, TOPIC)?;
            Ok(Snapshot { records, offset, seconds: now()? })
        };

        let first =
            wait::until("a committed offset", LIMIT, || Ok(Some(round()?).filter(|it| it.offset > Some(0))));
        let (sender, snapshots) = mpsc::channel();
        let mut next = Ok(first?);
        std::thread::spawn(move || {
            while let (true, Ok(())) = (next.is_ok(), sender.send(next)) {
                next = round();
            }
        });
        Ok(Self { consumer, snapshots })
    }

    /// Compares a restored cluster with the promise.
    pub fn compare(mut self, lab: &Lab, cluster: &str) -> Result<()> {
        self.consumer.kill()?;
        let restore = lab.get(&format!("kafkacluster/{cluster}"))?["status"]["restore"].take();
        let time = point_time(&restore)?;
        let bootstrap = lab.bootstrap(cluster)?;
        let snapshots: Vec<Snapshot> = self.snapshots.try_iter().flatten().collect();
        let owed = snapshots
            .iter()
            .rfind(|it| it.seconds <= time)
            .context("the point is older than the workload")?;
        let last = &snapshots[snapshots.len() - 1];
        ensure!(last.seconds + 5 > time, "the writer stopped before the disaster");

        let mut clients = Clients::start(lab.context)?;
        clients.has_no_open_transaction(&bootstrap, TOPIC)?;
        let restored = clients.read(&bootstrap, TOPIC)?;
        let lost = owed.records.iter().find(|it| !restored.contains(it));
        ensure!(lost.is_none(), "{lost:?} was committed before the point, and is lost");
        let was_read = |it: &&Record| {
            last.records.iter().any(|read| read.partition == it.partition && read.offset >= it.offset)
        };
        let invented = restored.iter().filter(was_read).find(|it| !last.records.contains(it));
        ensure!(invented.is_none(), "{invented:?} was never committed");

        let offset = clients.committed(&bootstrap, GROUP, TOPIC)?;
        ensure!(
            offset >= owed.offset,
            "the group is at {offset:?}, and was at {:?} before the point",
            owed.offset
        );
        clients.begin(&bootstrap, "writer", TOPIC, 6)?;
        clients.end("writer", true)?;
        let resumed = lab.ottla(cluster, &[&CONSUME[..], &["--exit-at-end"]].concat(), "")?.stdout;
        let printed = resumed + &std::fs::read_to_string(self.consumer.log())?;
        let printed = printed.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let seen: BTreeSet<_> =
            printed.filter_map(|it| it["partition"].as_i64().zip(it["offset"].as_i64())).collect();
        let skipped = restored.iter().find(|it| !seen.contains(&(it.partition.into(), it.offset)));
        ensure!(skipped.is_none(), "the group has skipped {skipped:?}");
        println!(
            "  point {} promises {} records; {} are restored",
            text(&restore, "/point"),
            owed.records.len(),
            restored.len()
        );
        Ok(())
    }
}
