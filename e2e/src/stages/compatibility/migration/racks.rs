//! A rack-aware producer (KIP-1123) writes only to the leader in its own rack.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::harness::cluster::nodes::Cluster;
use crate::harness::context::Context;
use crate::harness::process;

const NEARBY: u8 = 2;

pub fn check(context: &Context, cluster: &mut Cluster, topic: &str) -> Result<()> {
    cluster.create_topic(topic, 3)?;

    let mut producer = cluster.network.wrap(&context.kafka()?.java(256));
    producer.args(["org.apache.kafka.tools.ProducerPerformance", "--bootstrap-server", &cluster.bootstrap()]);
    producer.args(["--topic", topic, "--num-records", "500", "--record-size", "1000", "--throughput", "-1"]);
    producer.args([
        "--command-property",
        "partitioner.rack.aware=true",
        &format!("client.rack=zone-{NEARBY}"),
    ]);
    process::run("the producer", &mut producer, Duration::from_secs(120))?.success("the producer")?;

    for (partition, leader) in (0..).zip(cluster.leaders(topic)?) {
        let size_bytes = cluster.member(leader).partition_log(topic, partition)?.len();
        ensure!((size_bytes > 0) == (leader == NEARBY), "node {leader} got {size_bytes} bytes of {topic}");
    }
    Ok(())
}
