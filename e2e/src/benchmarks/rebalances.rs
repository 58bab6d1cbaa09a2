//! How long groups take to rebalance, and what that costs the broker. The members are `e2e/programs/benchmarks/Member.java`.
//!
//! All members of an empty group join at once. Then one more member joins, and then it leaves, each a second after the
//! group has become stable. The members are threads of one JVM that send only the requests of the group protocol, each
//! on its own connection; they fetch and commit nothing. Classic members rebalance eagerly with the round-robin
//! assignor, and the consumer protocol uses the broker's uniform assignor. The case fails if a partition ever has two
//! owners.
//!
//! Both brokers have `group.initial.rebalance.delay.ms=0`, and the default `group.consumer.assignment.interval.ms` of
//! one second. Apache Kafka warms up with 30 seconds of continuous rebalances of 200 members in both protocols, and
//! Ottla with 3 seconds.
//!
//! Members learn of a change at their next heartbeat, so a difference of less than one interval is chance. They send
//! one every 500 ms, except in the rows "default heartbeat", where they use the interval in the broker's response.
//!
//! A group is stable when all members have the same epoch, every partition has an owner, and the members' partition
//! counts differ by at most one. A partition's gap lasts from its revocation until its next owner receives it. CPU time
//! covers the three rebalances and the two seconds between them.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::Result;
use serde::Deserialize;
use serde_json::json;

use super::cases::reading;
use super::{Reading, Scale, load};
use crate::harness::broker::{Broker, Kind};
use crate::harness::clients::java_driver::JavaDriver;
use crate::harness::context::Context;

/// The default of `group.consumer.heartbeat.interval.ms`, with which a rebalance is mostly waiting for heartbeats.
const DEFAULT_HEARTBEAT_MS: u64 = 5000;
const FAST_HEARTBEAT_MS: u64 = 500;
const WARM_UP_HEARTBEAT_MS: u64 = 20;
const WARM_UP_GROUP: &str = "warm-up";
const WARM_UP_MS: u64 = 30_000;
/// The time between a stable group and its next change: the default of `group.consumer.assignment.interval.ms`, so that
/// the previous assignment does not delay the next one.
const PAUSE: Duration = Duration::from_secs(1);

/// The names of the figures of one group.
macro_rules! figures {
    ($group:literal) => {
        [
            concat!($group, ": stable after all join"),
            concat!($group, ": stable after one joins"),
            concat!($group, ": stable after one leaves"),
            concat!($group, ": longest partition gap"),
            concat!($group, ": broker CPU"),
        ]
    };
}

pub const LARGE_GROUP_AT_DEFAULTS: [&str; 5] = figures!("1,000 members, consumer, default heartbeat");

/// A protocol and the size of a group.
#[derive(Clone, Copy, Debug)]
struct Shape {
    protocol: &'static str,
    members: u64,
    topics: u64,
    partitions_each: u64,
}

const SMALL: Shape = Shape { protocol: "consumer", members: 10, topics: 1, partitions_each: 900 };
const MEDIUM: Shape = Shape { protocol: "consumer", members: 200, topics: 2, partitions_each: 1000 };
const LARGE: Shape = Shape { protocol: "consumer", members: 1000, topics: 10, partitions_each: 1000 };

/// Each group with its figures and its longest heartbeat interval. The largest are last, so that their partitions do not
/// burden the others.
const GROUPS: [(Shape, [&str; 5], u64); 6] = [
    (SMALL.classic(), figures!("10 members, classic"), FAST_HEARTBEAT_MS),
    (SMALL, figures!("10 members, consumer"), FAST_HEARTBEAT_MS),
    (MEDIUM.classic(), figures!("200 members, classic"), FAST_HEARTBEAT_MS),
    (MEDIUM, figures!("200 members, consumer"), FAST_HEARTBEAT_MS),
    (LARGE, LARGE_GROUP_AT_DEFAULTS, DEFAULT_HEARTBEAT_MS),
    (LARGE, figures!("1,000 members, consumer"), FAST_HEARTBEAT_MS),
];

impl Shape {
    const fn classic(self) -> Shape {
        Shape { protocol: "classic", ..self }
    }

    fn scaled(self, scale: Scale) -> Shape {
        let members = (self.members / scale.divisor).max(2);
        Shape { members, partitions_each: (self.partitions_each / scale.divisor).max(3), ..self }
    }
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Rebalance {
    stable_ms: f64,
    gap_ms: f64,
}

struct Bench {
    clients: JavaDriver,
    broker: Broker,
    topics: BTreeSet<String>,
}

/// For each group: all members join, one more joins, and it leaves. Fails if a partition ever has two owners.
pub fn run(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let broker = Broker::start(context, kind, &[])?;
    let mut bench = Bench { clients: load::java_clients(context)?, broker, topics: BTreeSet::new() };
    let warm_up = Duration::from_millis(WARM_UP_MS / load::warm_up_divisor(kind, scale));
    bench.warm_up(MEDIUM.scaled(scale), warm_up)?;

    let mut readings = Vec::new();
    let speed_up = scale.divisor.min(10);
    for (number, (shape, names, heartbeat_ms)) in GROUPS.into_iter().enumerate() {
        let group = format!("bench-{number}");
        let pause = PAUSE / speed_up as u32;
        let values = bench.cycle(&group, shape.scaled(scale), heartbeat_ms / speed_up, pause)?;
        readings.extend(names.into_iter().zip(values).map(|(name, value)| reading(name, "ms", value)));
    }
    drop(bench.clients);
    // Apache Kafka's clean shutdown would flush every partition.
    bench.broker.kill()?.remove()?;
    Ok(readings)
}

impl Bench {
    /// Rebalances in both protocols as fast as possible.
    fn warm_up(&mut self, shape: Shape, duration: Duration) -> Result<()> {
        let request = json!({"group": WARM_UP_GROUP});
        self.clients.call::<()>("unthrottle-assignments", &self.broker.bootstrap(), request)?;
        let started = Instant::now();
        loop {
            self.cycle(WARM_UP_GROUP, shape, WARM_UP_HEARTBEAT_MS, Duration::ZERO)?;
            self.cycle("warm-up-classic", shape.classic(), WARM_UP_HEARTBEAT_MS, Duration::ZERO)?;
            if started.elapsed() >= duration {
                return Ok(());
            }
        }
    }

    /// Takes an empty group through its three rebalances. Returns milliseconds, in the order of `figures!`.
    fn cycle(&mut self, group: &str, shape: Shape, heartbeat_ms: u64, pause: Duration) -> Result<[f64; 5]> {
        let request = json!({
            "group": group,
            "protocol": shape.protocol,
            "members": shape.members + 1,
            "topics": self.create_topics(shape)?,
            "partitionsEach": shape.partitions_each,
            "heartbeatMs": heartbeat_ms,
        });
        self.clients.call::<()>("open-group", &self.broker.bootstrap(), request)?;
        std::thread::sleep(pause);

        let before = self.broker.cpu()?;
        let formed = self.resize(shape.members)?;
        std::thread::sleep(pause);

        let grown = self.resize(shape.members + 1)?;
        std::thread::sleep(pause);
        let shrunk = self.resize(shape.members)?;
        let cpu_ms = self.broker.cpu()?.since(before).total().as_secs_f64() * 1e3;
        self.clients.call::<()>("close-group", &self.broker.bootstrap(), json!({}))?;
        Ok([formed.stable_ms, grown.stable_ms, shrunk.stable_ms, grown.gap_ms.max(shrunk.gap_ms), cpu_ms])
    }

    fn resize(&mut self, members: u64) -> Result<Rebalance> {
        self.clients.call("resize-group", &self.broker.bootstrap(), json!({"members": members}))
    }

    /// Returns the topics of a group, and creates those that no earlier group has used.
    fn create_topics(&mut self, Shape { topics, partitions_each, .. }: Shape) -> Result<Vec<String>> {
        let names: Vec<String> =
            (0..topics).map(|index| format!("bench-{partitions_each}-{index}")).collect();
        for name in &names {
            if self.topics.insert(name.clone()) {
                self.broker.create_topic(name, partitions_each as i32, &[])?;
            }
        }
        Ok(names)
    }
}
