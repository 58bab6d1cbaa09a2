//! The stage `balancing`: one of three brokers leads all of a busy topic, and `ottla reassign` evens out the traffic.

use std::net::ToSocketAddrs;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::Value;

use crate::harness::clients::probe::Probe;
use crate::harness::context::Context;
use crate::harness::ottla::up::Up;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(60);
const PARTITION_COUNT: i32 = 9;

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let dir = context.scratch("balancing")?;
    let up = Up::start(context, &context.root().join("examples/three-brokers.yaml"), &dir.join("up"))?;
    let ottla = |words: &str, input: &str| up.ottla(&Vec::from_iter(words.split(' ')), input);
    // Each broker leads as many partitions.
    for (topic, replicas) in [("busy", "0:1:2"), ("quiet", "1:2:0"), ("idle", "2:0:1")] {
        ottla(
            &format!(
                "topics create {topic} --replica-assignment {}",
                [replicas; PARTITION_COUNT as usize].join(",")
            ),
            "",
        )?;
    }
    let all = Vec::from_iter(0..PARTITION_COUNT);
    for partition in &all {
        ottla(&format!("produce busy --partition {partition} --compression none"), &"x".repeat(500_000))?;
    }
    let mut brokers = Vec::new();
    for address in up.text("/bootstrap")?.split(',') {
        let address =
            address.to_socket_addrs()?.find(|it| it.is_ipv4()).context("a broker has no address")?;
        brokers.push(Probe::connect(address, LIMIT)?);
    }

    let mut even_out = |partitions: &[i32], reason: &str| -> Result<Vec<i32>> {
        let served = read(&mut brokers, partitions)?;
        ensure!(served.iter().any(|it| it == partitions), "at first the brokers serve {served:?}");
        let file = dir.join("plan.json").display().to_string();
        let planned = std::thread::scope(|scope| {
            let words =
                ["reassign", "plan", "--all-topics", "--traffic", "2s", "-o", "json", "--save", &file];
            let up = &up;
            let planning = scope.spawn(move || up.ottla(&words, ""));
            while !planning.is_finished() {
                read(&mut brokers, partitions)?;
            }
            planning.join().expect("no panic")
        })?;
        check_plan(&serde_json::from_str(&planned.stdout)?, reason)?;
        up.ottla(&["reassign", "execute", &file, "--wait", "--elect"], "")?;
        wait::until("each broker to serve a third of the traffic", LIMIT, || {
            let mut served = read(&mut brokers, partitions)?;
            Ok(served.iter().all(|it| it.len() * 3 == partitions.len()).then(|| served.remove(0)))
        })
    };
    let spread = even_out(&all, "TopicLeaders");
    let on_one_broker = spread.as_ref().ok().cloned();
    checks.check("the leaders of a busy topic are spread", spread.map(drop));
    let busy = on_one_broker.context("the topic was not spread");
    checks.check(
        "its busy partitions are spread",
        busy.and_then(|it| even_out(&it, "LeaderTraffic")).map(drop),
    );
    let again = ottla("reassign plan --all-topics", "")?.stderr;
    checks.that("a plan without traffic undoes nothing", again.contains("nothing to reassign"), &again);
    checks.check("the cluster stops cleanly", up.stop(Signal::INT));
    Ok(checks.tally())
}

/// Fetches each partition from each broker, and returns those that each has served.
fn read(brokers: &mut [Probe], partitions: &[i32]) -> Result<Vec<Vec<i32>>> {
    let mut served = vec![Vec::new(); brokers.len()];
    for (broker, served) in brokers.iter_mut().zip(&mut served) {
        for &partition in partitions {
            served.extend(
                (!broker.fetch("busy", partition, 0, 1 << 20)?.records.is_empty()).then_some(partition),
            );
        }
    }
    Ok(served)
}

fn check_plan(plan: &Value, reason: &str) -> Result<()> {
    let list = |key: &str| plan[key].as_array().into_iter().flatten();
    ensure!(
        list("items").any(|it| it["reason"] == reason) && list("items").all(|it| it["bytesToCopy"] == 0),
        "unexpected moves: {plan}"
    );
    let [before, after] = ["before", "after"]
        .map(|when| list("brokers").filter_map(|it| it[when]["bytesPerSecond"].as_u64()).max());
    ensure!(before.zip(after).is_some_and(|(before, after)| after * 2 < before), "unexpected loads: {plan}");
    Ok(())
}
