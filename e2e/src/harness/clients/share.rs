//! A topic and a share group of the same name, driven through `e2e/programs/share/ShareClients.java`.
//!
//! A record is one letter. A delivery is that letter and the delivery count, such as `a2`.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::java_driver::JavaDriver;
use crate::harness::broker::Kind;
use crate::harness::cluster::host::Network;
use crate::harness::context::Context;
use crate::harness::wait::{self, eventually};

/// The share coordinator's topic.
pub const STATE_TOPIC: &str = "__share_group_state";
/// Broker settings for small internal topics, prompt assignments and short locks.
pub const SETTINGS: [(&str, &str); 7] = [
    ("group.share.assignment.interval.ms", "0"),
    ("group.share.heartbeat.interval.ms", "500"),
    ("group.share.min.heartbeat.interval.ms", "500"),
    ("group.share.min.record.lock.duration.ms", "1000"),
    ("offsets.topic.num.partitions", "1"),
    ("share.coordinator.state.topic.num.partitions", "1"),
    ("transaction.state.log.num.partitions", "1"),
];
const LIMIT: Duration = Duration::from_secs(60);
/// The errors of an acknowledgement that a former leader, or a leader without the session, has not applied.
const LEADER_CHANGES: [&str; 2] = ["NotLeaderOrFollowerException", "ShareSessionNotFoundException"];

/// The clients, and the cluster and name that their next command uses.
pub struct Queue {
    driver: JavaDriver,
    pub bootstrap: String,
    pub name: String,
    /// Apache Kafka reports exact lags, but start offsets that trail by one write.
    pub has_kafka: bool,
}

impl Queue {
    pub fn start(context: &Context, network: Option<&Network>) -> Result<Queue> {
        let mut java =
            context.kafka()?.program("ShareClients", &context.root().join("e2e/programs/share"))?;
        if let Some(network) = network {
            java = network.wrap(&java);
        }
        let driver = JavaDriver::start(context, "ShareClients", &mut java)?;
        Ok(Queue {
            driver,
            bootstrap: String::new(),
            name: "jobs".to_owned(),
            has_kafka: context.broker_kind() == Kind::Kafka,
        })
    }

    pub fn call<T: DeserializeOwned>(&mut self, command: &str, mut request: Value) -> Result<T> {
        request["name"] = self.name.as_str().into();
        self.driver.call(command, &self.bootstrap, request)
    }

    /// Creates the topic with one partition, and has the group start at its first record.
    pub fn create(&mut self, topic_config: &Value) -> Result<()> {
        self.call::<()>("create", json!({"config": topic_config}))?;
        self.configure("share.auto.offset.reset", "earliest")
    }

    pub fn configure(&mut self, key: &str, value: &str) -> Result<()> {
        wait::until(key, LIMIT, || {
            Ok(self.call::<bool>("configure", json!({"config": {key: value}}))?.then_some(()))
        })
    }

    /// Writes one batch to partition 0.
    pub fn produce(&mut self, letters: &str) -> Result<()> {
        self.call("produce", json!({"keys": letters}))
    }

    /// Starts a consumer, which fetches only once it polls.
    pub fn join(&mut self, member: &str) -> Result<()> {
        self.call("join", json!({"member": member}))
    }

    /// Closes all consumers.
    pub fn leave(&mut self) -> Result<()> {
        self.call("leave", json!({}))
    }

    pub fn poll(&mut self, member: &str) -> Result<Vec<String>> {
        self.call("poll", json!({"member": member}))
    }

    /// The next poll with records must have exactly these deliveries.
    pub fn receives(&mut self, member: &str, expected: &str) -> Result<()> {
        let found = wait::until(expected, LIMIT, || {
            Ok(Some(self.poll(member)?.join(" ")).filter(|found| !found.is_empty()))
        })?;
        ensure!(found == expected, "member {member} received '{found}' instead of '{expected}'");
        Ok(())
    }

    /// Accepts the records of the last poll, except the letters that have another type. Returns the errors' classes.
    pub fn try_acknowledge(&mut self, member: &str, types: &Value) -> Result<Vec<String>> {
        self.call("acknowledge", json!({"member": member, "types": types}))
    }

    pub fn acknowledge(&mut self, member: &str, types: &Value) -> Result<()> {
        let errors = self.try_acknowledge(member, types)?;
        ensure!(errors.is_empty(), "member {member} failed to acknowledge with {types}: {errors:?}");
        Ok(())
    }

    /// Accepts records until the group's start offsets are `ends`. These must be the only deliveries, in any order.
    pub fn drains(&mut self, member: &str, expected: &str, ends: &[i64]) -> Result<()> {
        let finished: Vec<[i64; 2]> = ends.iter().map(|end| [*end, 0]).collect();
        let mut accepted = Vec::new();
        let mut positions = Ok(());
        wait::until(&format!("the start offsets {ends:?}"), LIMIT, || {
            let deliveries = self.poll(member)?;
            match &self.try_acknowledge(member, &json!({}))?[..] {
                [] => accepted.extend(deliveries),
                [error, ..] => ensure!(LEADER_CHANGES.contains(&error.as_str()), "{deliveries:?}: {error}"),
            }
            positions = self.check_positions(&finished);
            Ok(positions.is_ok().then_some(()))
        })
        .with_context(|| format!("accepted {accepted:?}; {positions:?}"))?;
        accepted.sort();
        ensure!(
            accepted.join(" ") == expected,
            "member {member} accepted {accepted:?} instead of '{expected}'"
        );
        Ok(())
    }

    /// Waits until the only partition has this start offset and lag.
    pub fn is_at(&mut self, start_offset: i64, lag: i64) -> Result<()> {
        eventually(&format!("start offset {start_offset} with lag {lag}"), || {
            self.check_positions(&[[start_offset, lag]])
        })
    }

    fn check_positions(&mut self, expected: &[[i64; 2]]) -> Result<()> {
        let mut found: Vec<[i64; 2]> = self.call("positions", json!({}))?;
        if self.has_kafka {
            found.iter_mut().zip(expected).for_each(|([start, _], [exact, _])| *start = (*start).max(*exact));
        }
        ensure!(found == expected, "the start offsets and lags are {found:?}");
        Ok(())
    }

    /// Writes `abcd` at `offset`, and finishes all but `b`, so that the stored state has a range of each kind.
    pub fn release_one_of_four(&mut self, member: &str, offset: i64) -> Result<()> {
        self.produce("abcd")?;
        self.receives(member, "a1 b1 c1 d1")?;
        self.acknowledge(member, &json!({"b": "RELEASE", "c": "REJECT"}))?;
        self.is_at(offset + 1, 1)
    }

    /// Makes a replica the leader of a topic's first partition.
    pub fn lead(&mut self, topic: &str, node: u8) -> Result<()> {
        eventually(&format!("node {node} to lead {topic}"), || {
            ensure!(
                self.call::<bool>("lead", json!({"topic": topic, "node": node}))?,
                "it has another leader"
            );
            Ok(())
        })
    }
}
