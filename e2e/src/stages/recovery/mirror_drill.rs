//! The stage `mirror-drill`: the steps of docs/operations/disaster-recovery.md with links of default settings, under a
//! Kafka Streams application. It moves without its local state, and purges its repartition topic before each link starts.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::broker::{CLUSTER_ID, Kind};
use crate::harness::clients::java_driver::JavaDriver;
use crate::harness::cluster::exactly_once::program;
use crate::harness::cluster::exactly_once::word_count::{
    self, APPLICATION, INPUT, OUTPUT, PARTITION_COUNT, REPARTITION,
};
use crate::harness::context::Context;
use crate::harness::mirror::worker::Worker;
use crate::harness::mirror::{TARGET_CLUSTER_ID, start_broker};
use crate::harness::ottla::Ottla;
use crate::harness::process::Process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::{LIMIT, eventually};

/// The input, the output, the repartition topic and the changelog.
const TOPIC_COUNT: usize = 4;

struct Drill<'a> {
    context: &'a Context,
    /// One JVM for each cluster.
    clients: BTreeMap<String, JavaDriver>,
    line_count: usize,
    /// The lines that were not copied before the failover.
    lost_count: usize,
}

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let main = start_broker(context, Kind::Ottla, CLUSTER_ID)?;
    let standby = start_broker(context, Kind::Ottla, TARGET_CLUSTER_ID)?;
    [INPUT, OUTPUT].iter().try_for_each(|topic| main.create_topic(topic, PARTITION_COUNT, &[]))?;

    let a = &main.bootstrap();
    let b = &standby.bootstrap();
    let mut drill = Drill { context, clients: BTreeMap::new(), line_count: 0, lost_count: 0 };
    let _ = checks.check("promote", drill.promote("dr", a, b, false))
        && checks.check("go back after a promotion", drill.promote("back", b, a, false))
        && checks.check("fail over", drill.fail_over("dr-2", a, b))
        && checks.check("go back after a failover", drill.promote("back-2", b, a, true))
        && checks
            .check("every word is counted exactly once", drill.start(a).and_then(|_running| drill.count(a)))
        && checks.check(
            "links that have ended are healthy",
            [a, b].iter().try_for_each(|cluster| drill.ottla(cluster, &["mirror", "status"]).map(drop)),
        );
    Ok(checks.tally())
}

fn link(name: &str, source: &str, target: &str) -> Value {
    json!({
        "name": name,
        "source": {"bootstrapServers": source},
        "target": {"bootstrapServers": target},
        "mode": "OffsetPreserving",
    })
}

fn wait_for_state(worker: &Worker, state: &str) -> Result<Value> {
    worker.explain(worker.wait_for_report(&format!("all topics to be {state}"), |report| {
        let topics = report["topics"].as_object().into_iter().flatten();
        let count = topics.filter(|(_, topic)| topic["state"] == state).count();
        count == TOPIC_COUNT && report["isCurrent"] == true && report["problemCount"] == 0
    }))
}

/// Waits until a whole copy of the groups' offsets has begun and ended.
fn wait_for_groups(worker: &Worker) -> Result<()> {
    let now = wait_for_state(worker, "Mirroring")?["timeMs"].as_i64();
    let is_synced = |report: &Value| {
        report["groupsSyncedAtMs"].as_i64() > now
            && !report["warnings"].to_string().contains("GroupActiveOnTarget")
    };
    worker.wait_for_report("the groups' offsets", is_synced).map(drop)
}

impl Drill<'_> {
    fn call(&mut self, command: &str, cluster: &str, request: Value) -> Result<Value> {
        const CLASS: &str = "ExactlyOnceClients";
        let clients = match self.clients.entry(cluster.to_owned()) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                entry.insert(JavaDriver::start(self.context, CLASS, &mut program(self.context, CLASS)?)?)
            }
        };
        clients.call(command, cluster, request)
    }

    fn ottla(&self, cluster: &str, arguments: &[&str]) -> Result<String> {
        Ok(Ottla::new(self.context)?.args(arguments).bootstrap_server(cluster).run()?.text())
    }

    /// The sums of the repartition topic's log starts and ends.
    fn repartition_offsets(&self, cluster: &str) -> Result<[i64; 2]> {
        let table = self.ottla(cluster, &["topics", "offsets", REPARTITION, "--no-headers"])?;
        let sum = |column| {
            table.lines().filter_map(|row| row.split_whitespace().nth(column)?.parse::<i64>().ok()).sum()
        };
        Ok([2, 3].map(sum))
    }

    /// Writes input until the application has deleted records that were not there before. The input goes on.
    fn feed_until_purge(&mut self, cluster: &str) -> Result<()> {
        let [_, end] = eventually("the repartition topic", || self.repartition_offsets(cluster))?;
        self.call("feed-topic", cluster, json!({"topic": INPUT}))?;
        eventually("a purge of the repartition topic", || {
            let [start, _] = self.repartition_offsets(cluster)?;
            ensure!(start > end, "its log starts add up to {start}, and its earlier ends to {end}");
            Ok(())
        })
    }

    fn start(&mut self, cluster: &str) -> Result<Process> {
        let mut java = program(self.context, "WordCount")?;
        let dir = self.context.scratch("streams")?;
        java.args([cluster, APPLICATION]).arg(&dir).env("ROCKSDB_SHAREDLIB_DIR", &dir);
        let application = Process::spawn("Kafka Streams", &mut java, &dir.join("log"))?;
        self.feed_until_purge(cluster)?;
        Ok(application)
    }

    fn stop_feed(&mut self, cluster: &str) -> Result<usize> {
        Ok(serde_json::from_value(self.call("stop-feed", cluster, json!({}))?)?)
    }

    fn count(&mut self, cluster: &str) -> Result<()> {
        self.line_count += self.stop_feed(cluster)?;
        let line_count = self.line_count;
        word_count::check(&mut |command, request| self.call(command, cluster, request), line_count)
    }

    /// The application stops with input left, which it must process on the target.
    fn promote(&mut self, name: &str, source: &str, target: &str, has_diverged: bool) -> Result<()> {
        let mut application = self.start(source)?;
        let mut file = link(name, source, target);
        let worker = Worker::start(self.context, &file)?;
        if has_diverged {
            let is_offered = |report: &Value| {
                report["recopy"]["topics"].as_object().is_some_and(|it| it.len() == TOPIC_COUNT)
            };
            file["approval"] =
                worker.wait_for_report("a value to approve", is_offered)?["recopy"]["approval"].take();
            self.save(name, target)?;
            self.line_count += self.stop_feed(source)?;
            self.feed_until_purge(source)?;
            worker.configure(&file)?;
        }

        wait_for_groups(&worker)?;
        application.stop(LIMIT)?;
        self.line_count += self.stop_feed(source)?;
        file["state"] = "Promoted".into();
        worker.configure(&file)?;
        wait_for_state(&worker, "Promoted")?;
        worker.stop()
    }

    fn save(&self, name: &str, target: &str) -> Result<()> {
        let dir = self.context.scratch("lost")?;
        eventually("the saved records", || {
            self.ottla(target, &["mirror", "save", name, "--dir", &dir.to_string_lossy()])
        })?;
        let count = std::fs::read_to_string(dir.join(format!("{INPUT}.jsonl")))?.lines().count();
        ensure!(
            count == self.lost_count,
            "{count} lines were saved, and {} were not copied",
            self.lost_count
        );
        Ok(())
    }

    /// The link stops between two transactions, and what the application does afterwards is lost.
    fn fail_over(&mut self, name: &str, source: &str, target: &str) -> Result<()> {
        let mut application = self.start(source)?;
        let worker = Worker::start(self.context, &link(name, source, target))?;
        self.count(source)?;
        wait_for_groups(&worker)?;
        worker.stop()?;
        self.feed_until_purge(source)?;
        self.lost_count = self.stop_feed(source)?;
        application.stop(LIMIT)?;
        self.ottla(target, &["mirror", "fail-over", name, "--yes"]).map(drop)
    }
}
