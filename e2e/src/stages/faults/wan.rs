//! The stage `wan`: a cluster of three nodes and its standby, each node at its own site, lose no record although packets are
//! delayed and lost.
//!
//! One link runs beside the standby and preserves offsets. The other runs beside the source and writes in transactions, so
//! that both fetches and writes cross the network. So do the producers.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};

use crate::harness::broker::{CLUSTER_ID, Kind};
use crate::harness::cluster::wan::brokers::Brokers;
use crate::harness::cluster::wan::{Line, Site, Wan};
use crate::harness::context::Context;
use crate::harness::mirror::TARGET_CLUSTER_ID;
use crate::harness::mirror::worker::{Worker, mirror_maker2, offset_preserving};
use crate::harness::ottla::Ottla;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::eventually;

const TOPIC: &str = "orders";
const PARTITION_COUNT: usize = 3;
const LOSSY: Line =
    Line { round_trip: Duration::from_millis(40), bytes_per_second: 12_500_000, loss_per_mille: 5 };
const DISTANT: Line = Line { round_trip: Duration::from_millis(200), loss_per_mille: 10, ..LOSSY };
const SLOW: Line = Line { bytes_per_second: 300_000, ..LOSSY };
/// Longer than the sessions of brokers and workers.
const OUTAGE: Duration = Duration::from_secs(15);

/// The applications, which run at the standby's site.
struct Applications<'a> {
    context: &'a Context,
    site: &'a Site,
    source: String,
    target: String,
    /// The acknowledged values of each partition, one on each line.
    acknowledged: [String; PARTITION_COUNT],
}

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    // Nothing can be built or downloaded inside a site.
    context.mirror()?;
    let wan = Wan::new(context, 4, LOSSY)?;
    let (main_sites, standby_sites) = wan.sites.split_at(3);
    let mut main = Brokers::start(context, context.broker_kind(), main_sites, CLUSTER_ID, "")?;
    let standby = Brokers::start(context, Kind::Ottla, standby_sites, TARGET_CLUSTER_ID, "")?;
    let source = main.bootstrap();
    let target = standby.bootstrap();

    let mut pulling = offset_preserving("pull", &source, &target, TOPIC);
    let mut pushing = mirror_maker2("push", &source, &target, TOPIC);
    pushing["mirrorMaker2"]["exactlyOnce"] = true.into();
    let site = &standby_sites[0];
    let mut applications = Applications { context, site, source, target, acknowledged: Default::default() };
    applications.ottla(&applications.source, &format!("topics create {TOPIC} -p {PARTITION_COUNT}"), "")?;
    let puller = site.network.inside(|| Worker::start(context, &pulling))?;
    let pusher = main_sites[0].network.inside(|| Worker::start(context, &pushing))?;
    let copied = |applications: &Applications<'_>| {
        site.network.inside(|| puller.explain(applications.compare(&applications.target, TOPIC)))?;
        let compared = applications.compare(&applications.target, &format!("a.{TOPIC}"));
        main_sites[0].network.inside(|| pusher.explain(compared))
    };

    applications.produce(context.by_depth(500, 3000, 3000))?;
    checks.check("both links copy each record once", copied(&applications));

    for round in 0..context.by_depth(0, 3, 30) {
        applications.produce(500)?;
        main.crash(context, round % main_sites.len())?;
        applications.produce(500)?;
        checks.check(format_args!("the same after kill {}", round + 1), copied(&applications));
        applications.wait_for_full_isr()?;
    }
    if context.full() {
        for (name, line) in [("200 ms and 1% loss", DISTANT), ("300 kB/s", SLOW)] {
            wan.set_line(line);
            applications.produce(2000)?;
            checks.check(format_args!("the same at {name}"), copied(&applications));
        }
        applications.produce(200)?;
        wan.set_line(Line { loss_per_mille: 1000, ..LOSSY });
        std::thread::sleep(OUTAGE);
        wan.set_line(LOSSY);
        applications.wait_for_full_isr()?;
        checks.check("the same after all packets were lost for a while", copied(&applications));
    }

    applications.produce(100)?;
    pulling["state"] = "Promoted".into();
    puller.configure(&pulling)?;
    let is_promoted = |report: &serde_json::Value| report["topics"][TOPIC]["state"] == "Promoted";
    let promoted = site.network.inside(|| puller.wait_for_report("the promotion", is_promoted));
    checks.check("a promotion loses nothing", promoted.and_then(|_| copied(&applications)));
    checks.check(
        "the cluster has each acknowledged record once",
        applications.compare(&applications.source, TOPIC),
    );
    checks.check("all replicas are in sync", applications.wait_for_full_isr());
    checks.that("the network has lost packets", wan.lost_count() > 0, "it has lost none");
    Ok(checks.tally())
}

impl Applications<'_> {
    /// Writes `count` records of 1,000 random characters to each partition.
    fn produce(&mut self, count: usize) -> Result<()> {
        for partition in 0..PARTITION_COUNT {
            let mut random = vec![0; count * 750];
            aws_lc_rs::rand::fill(&mut random).ok().context("cannot get random bytes")?;
            let lines: String =
                random.chunks(750).map(|value| BASE64_STANDARD.encode(value) + "\n").collect();
            self.ottla(&self.source, &format!("produce {TOPIC} -p {partition}"), &lines)?;
            self.acknowledged[partition] += &lines;
        }
        Ok(())
    }

    /// Waits until a topic has exactly the acknowledged records, in their order.
    fn compare(&self, bootstrap: &str, topic: &str) -> Result<()> {
        for (partition, expected) in self.acknowledged.iter().enumerate() {
            let command = format!("consume {topic} -p {partition} -B -e --read-committed");
            eventually(&format!("the records of {topic}-{partition}"), || {
                let found = self.ottla(bootstrap, &command, "")?;
                ensure!(
                    found == *expected,
                    "its {} records differ from the {} acknowledged ones",
                    found.lines().count(),
                    expected.lines().count()
                );
                Ok(())
            })?;
        }
        Ok(())
    }

    fn wait_for_full_isr(&self) -> Result<()> {
        eventually("all replicas to be in sync", || {
            let described = self.ottla(&self.source, &format!("topics describe {TOPIC} -o json"), "")?;
            let topic: serde_json::Value = serde_json::from_str(&described)?;
            let is_full = |index| {
                topic["items"][0]["partitions"][index]["isr"].as_array().is_some_and(|isr| isr.len() == 3)
            };
            ensure!((0..PARTITION_COUNT).all(is_full), "the topic is {topic}");
            Ok(())
        })
    }

    /// Runs `ottla`, and returns its output.
    fn ottla(&self, bootstrap: &str, arguments: &str, input: &str) -> Result<String> {
        let ottla = Ottla::from_command(self.site.network.command(self.context.cli()?));
        Ok(ottla.words(arguments).bootstrap_server(bootstrap).input(input).run()?.stdout)
    }
}
