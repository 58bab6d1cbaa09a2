//! A cluster of three nodes with Kafka's Java clients, for the stages that check exactly-once processing.

pub mod kills;
pub mod word_count;

use std::process::Command;

use anyhow::Result;
use client::{DescribedTransaction, IsolationLevel};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::DISK_BYTES;
use super::nodes::{Cluster, Plan, Voters};
use crate::harness::broker::kafka::Kafka;
use crate::harness::clients::java_driver::JavaDriver;
use crate::harness::context::Context;
use crate::harness::process;

/// The sessions are long enough that a node is fenced only when it is killed, even while several JVMs start.
const SETTINGS: &str = "default.replication.factor=3
min.insync.replicas=2
auto.create.topics.enable=false
broker.heartbeat.interval.ms=500
broker.session.timeout.ms=4000
group.initial.rebalance.delay.ms=0
group.streams.initial.rebalance.delay.ms=0
group.streams.heartbeat.interval.ms=1000
group.streams.min.heartbeat.interval.ms=1000
group.streams.session.timeout.ms=10000
group.streams.min.session.timeout.ms=10000
transaction.abort.timed.out.transaction.cleanup.interval.ms=1000
";

/// The cluster and its clients.
pub struct Testbed {
    clients: JavaDriver,
    pub cluster: Cluster,
}

/// A record as a consumer sees it.
#[derive(Debug, Deserialize)]
pub struct Record {
    pub partition: i32,
    pub offset: i64,
    pub key: String,
    pub value: String,
}

/// The jars of Kafka Streams and Kafka Connect.
pub fn jars(context: &Context) -> Result<Kafka> {
    Kafka::fetch("exactly-once-jars", &context.root().join("e2e/programs/exactly-once/pom.xml"))
}

/// The command that runs a class of `e2e/programs/exactly-once`.
pub fn program(context: &Context, main_class: &str) -> Result<Command> {
    jars(context)?.program(main_class, &context.root().join("e2e/programs/exactly-once"))
}

impl Testbed {
    /// Starts three nodes of the broker under test. `settings` is additional lines of `server.properties`.
    pub fn start(context: &Context, settings: &str) -> Result<Testbed> {
        let java = program(context, "ExactlyOnceClients")?;
        let plan = Plan {
            kind: context.broker_kind(),
            settings: &format!("{SETTINGS}{settings}"),
            voters: Voters::Dynamic,
            has_node_tls: false,
            disk_bytes: DISK_BYTES,
        };
        let cluster = Cluster::start(context, &plan)?;
        let clients = JavaDriver::start(context, "ExactlyOnceClients", &mut cluster.network.wrap(&java))?;
        Ok(Testbed { clients, cluster })
    }

    /// Runs a command of `e2e/programs/exactly-once/ExactlyOnceClients.java`.
    pub fn call<T: DeserializeOwned>(&mut self, command: &str, request: Value) -> Result<T> {
        self.clients.call(command, &self.cluster.bootstrap(), request)
    }

    /// The records of a topic, by partition and offset.
    pub fn read(&mut self, topic: &str, isolation: IsolationLevel) -> Result<Vec<Record>> {
        let isolation = match isolation {
            IsolationLevel::ReadCommitted => "read_committed",
            IsolationLevel::ReadUncommitted => "read_uncommitted",
        };
        self.call("read", json!({"topic": topic, "isolation": isolation}))
    }

    pub fn describe_transaction(&self, id: &str) -> Result<DescribedTransaction> {
        let id = id.to_owned();
        self.cluster.with_client(|client| async move { Ok(client.describe_transaction(&id).await?) })
    }

    /// Prints the end of each node's log.
    pub fn print_logs(&self) -> Result<()> {
        for member in &self.cluster.members {
            println!("  log of node {}:\n{}", member.host.number, process::tail(&member.log()?, 30));
        }
        Ok(())
    }
}

/// Whether two descriptions show the same transaction, and it is open. The coordinators may differ.
pub fn is_still_open(before: &DescribedTransaction, after: &DescribedTransaction) -> bool {
    after.state == "Ongoing"
        && (before.producer_id, before.producer_epoch) == (after.producer_id, after.producer_epoch)
        && before.start_time == after.start_time
        && before.partitions.iter().all(|partition| after.partitions.contains(partition))
}
