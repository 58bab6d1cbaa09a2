//! The cases with three combined nodes on separate hosts, each with a replica of every partition.

use std::net::SocketAddr;
use std::ops::Range;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use client::{CreateTopic, ProducerConfig, ProducerRecord};
use model::{NodeId, PartitionIndex};
use records::Batches;

use super::cases::{RECORD_BYTES, TOPIC, mebibytes, reading};
use super::load::Load;
use super::{Reading, Scale};
use crate::harness::broker::Kind;
use crate::harness::clients::batch;
use crate::harness::clients::probe::Probe;
use crate::harness::cluster::nodes::{COUNT, Cluster, Plan, Voters};
use crate::harness::cluster::now_ms;
use crate::harness::cluster::workload::{self, Producer};
use crate::harness::compat::librdkafka::Librdkafka;
use crate::harness::context::Context;
use crate::harness::host::usage::{self, Cpu};
use crate::harness::wait;

/// The size of each host's sparse disk image.
const DISK_BYTES: u64 = 16 << 30;
/// The settings of a cluster with Kafka's default timeouts.
pub const KAFKA_TIMEOUTS: &str = "min.insync.replicas=2\noffsets.topic.replication.factor=3\n";

pub fn start(context: &Context, kind: Kind, settings: &str) -> Result<Cluster> {
    start_cluster(context, kind, settings, false)
}

pub fn start_cluster(context: &Context, kind: Kind, settings: &str, has_node_tls: bool) -> Result<Cluster> {
    // Build it now, not during a measurement.
    Librdkafka::prepare()?;
    let voters = Voters::Dynamic;
    Cluster::start(context, &Plan { kind, settings, voters, has_node_tls, disk_bytes: DISK_BYTES })
}

/// Writes records, acknowledged by all in-sync replicas.
fn fill(context: &Context, cluster: &Cluster, topic: &str, records: u64) -> Result<()> {
    let log = context.scratch("load")?.join("log");
    let mut load = Load::produce_to(&cluster.bootstrap(), topic, records, RECORD_BYTES, log);
    load.options(&["-a", "-1", "-X", "linger.ms=10"]);
    let mut process = load.start_by(|program| cluster.network.command(program))?;
    process.wait(Duration::from_secs(600))?;
    load.check(&mut process)
}

/// Kills a leader, kills the active controller, and stops a node gracefully, under a steady load on many partitions.
/// Fails if a record is lost or duplicated.
pub fn failover(context: &Context, kind: Kind, scale: Scale, settings: &str) -> Result<Vec<Reading>> {
    let observed = Duration::from_secs(20) / scale.divisor.min(10) as u32;
    let mut cluster = start(context, kind, settings)?;
    let partition_count = (1000 / scale.divisor).max(3) as i32;
    cluster.create_topic(TOPIC, partition_count)?;
    fill(context, &cluster, TOPIC, 1_000_000 / scale.divisor)?;
    cluster.wait_until_in_sync()?;
    cluster.elect_preferred_leaders(TOPIC)?;
    let bootstrap = cluster.bootstrap();
    let keys = ["--repeating-keys", "5000"];
    let producer = Producer::start(context, &cluster.network, &bootstrap, TOPIC, 5000, &keys)?;
    producer.wait_for_progress()?;
    // The producer's own start is not counted.
    std::thread::sleep(observed / 2);
    let since = now_ms()?;
    std::thread::sleep(observed / 2);
    let undisturbed = since..now_ms()?;

    let mut readings = Vec::new();
    let restart = |cluster: &mut Cluster, number: u8| -> Result<Duration> {
        let started = Instant::now();
        cluster.member(number).start(context)?;
        cluster.wait_until_in_sync()?;
        let took = started.elapsed();
        // The controller may not have fenced a node that was down only briefly.
        wait::until_slowly("the leaders to return", Duration::from_secs(60), || {
            Ok(cluster.elect_preferred_leaders(TOPIC).ok())
        })?;
        Ok(took)
    };
    // The interval starts before the fault: most of the wait is over when the process has exited.
    let observe = |since: i64| -> Result<Range<i64>> {
        std::thread::sleep(observed);
        Ok(since..now_ms()?)
    };

    let active = cluster.active_controller()?;
    let leader = (1..=COUNT).find(|number| *number != active).context("the cluster has only one node")?;
    let since = now_ms()?;
    cluster.member(leader).kill()?;
    let after_leader = observe(since)?;
    let in_sync_after = restart(&mut cluster, leader)?;

    let active = cluster.active_controller()?;
    let since = now_ms()?;
    let controller_after = kill_controller(&mut cluster, active)?;
    let after_controller = observe(since)?;
    restart(&mut cluster, active)?;

    let since = now_ms()?;
    let stopped_after = cluster.member(leader).stop()?;
    let after_stop = observe(since)?;

    let acknowledged = producer.finish()?;
    let survivor = cluster.member(leader % COUNT + 1);
    for partition in 0..partition_count {
        let log = survivor.partition_log(TOPIC, partition)?;
        // The records that filled the topic have no producer id.
        let filling =
            Batches::new(&log).map_while(Result::ok).take_while(|batch| batch.header.producer_id.0 < 0);
        let filled_bytes: usize = filling.map(|batch| batch.bytes.len()).sum();
        workload::check_log(&acknowledged, partition, &log[filled_bytes..])?;
    }
    let waits = [
        ("max ack latency after kill -9 of a leader", after_leader),
        ("max ack latency after kill -9 of the active controller", after_controller),
        ("max ack latency after SIGTERM of a leader", after_stop),
        ("max ack latency before any fault", undisturbed),
    ];
    for (name, when) in waits {
        readings.push(reading(name, "s", acknowledged.longest_wait(when).as_secs_f64()));
    }
    readings.push(reading("controller failover", "s", controller_after.as_secs_f64()));
    readings.push(reading("SIGTERM to process exit", "ms", stopped_after.as_secs_f64() * 1e3));
    readings.push(reading("restart to full ISR", "s", in_sync_after.as_secs_f64()));
    Ok(readings)
}

/// Thousands of partitions, a tenth of them with records. They are in several topics because one request creates fewer
/// than 10,000.
pub fn many_partitions(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    const LONE: &str = "lone";
    const TOPICS: u64 = 10;
    let mut cluster = start(context, kind, KAFKA_TIMEOUTS)?;
    // Its only replica is on node 1, so an acknowledgement shows that this node is back.
    let lone = CreateTopic {
        name: LONE.to_owned(),
        assignments: vec![vec![NodeId(1)]],
        configs: [("min.insync.replicas".to_owned(), "1".to_owned())].into(),
        ..CreateTopic::default()
    };
    cluster.with_client(|client| async move {
        for (_, created) in client.create_topics(&[lone], false).await {
            created?;
        }
        Ok(())
    })?;

    let count = 10_000 / scale.divisor;
    let before = resident(&cluster)?;
    let started = Instant::now();
    for number in 0..TOPICS {
        cluster.create_topic(&format!("{TOPIC}-{number}"), (count / TOPICS) as i32)?;
    }
    cluster.wait_until_in_sync()?;
    let created_after = started.elapsed();
    write_to_each(&cluster, format!("{TOPIC}-0"), (count / TOPICS) as i32)?;
    let grown = mebibytes(resident(&cluster)?.saturating_sub(before)) * 1024.0;

    cluster.member(1).stop()?;
    let address = SocketAddr::from((cluster.members[0].host.address(), 9092));
    let started = Instant::now();
    cluster.member(1).start(context)?;
    let record = batch::batch(0, &[b"ack"]);
    cluster.network.inside(|| {
        loop {
            let acknowledged = Probe::connect(address, Duration::from_secs(10))
                .and_then(|mut probe| probe.produce(LONE, 0, &record));
            if acknowledged.is_ok() {
                return Ok(());
            }
            ensure!(
                started.elapsed() < Duration::from_secs(120),
                "node 1 did not acknowledge a record after its restart: {acknowledged:?}"
            );
            std::thread::sleep(Duration::from_millis(5));
        }
    })?;
    Ok(vec![
        reading("topic creation to full ISR", "s", created_after.as_secs_f64()),
        reading("VmRSS per replica", "KiB", grown / (count * u64::from(COUNT)) as f64),
        reading("node restart to first ack", "s", started.elapsed().as_secs_f64()),
    ])
}

/// Kills the active controller of a cluster with very many partitions.
pub fn large_failover(context: &Context, kind: Kind, scale: Scale, settings: &str) -> Result<Vec<Reading>> {
    const PARTITIONS_EACH: i32 = 2_000;
    let mut cluster = start(context, kind, settings)?;
    let topic_count = (100 / scale.divisor).max(1);
    let started = Instant::now();
    for number in 0..topic_count {
        cluster.create_topic(&format!("{TOPIC}-{number}"), PARTITIONS_EACH)?;
    }
    cluster.wait_until_in_sync()?;
    let rate = topic_count as f64 * f64::from(PARTITIONS_EACH) / started.elapsed().as_secs_f64();
    let resident = mebibytes(resident(&cluster)?) / f64::from(COUNT);

    let active = cluster.active_controller()?;
    let killed = Instant::now();
    let controller_after = kill_controller(&mut cluster, active)?;
    wait::until_slowly("other leaders", Duration::from_secs(120), || {
        let leaders = cluster.leaders(&format!("{TOPIC}-{}", topic_count - 1));
        Ok(leaders.is_ok_and(|leaders| !leaders.contains(&active)).then_some(()))
    })?;
    Ok(vec![
        reading("partition creation rate", "1/s", rate),
        reading("VmRSS per node", "MiB", resident),
        reading("controller failover", "s", controller_after.as_secs_f64()),
        reading("leader failover of the last topic", "s", killed.elapsed().as_secs_f64()),
    ])
}

/// Kills the active controller and returns the time until another one is active.
fn kill_controller(cluster: &mut Cluster, active: u8) -> Result<Duration> {
    cluster.member(active).kill()?;
    let killed = Instant::now();
    while cluster.active_controller()? == active {
        ensure!(killed.elapsed() < Duration::from_secs(60), "no other controller is active");
    }
    Ok(killed.elapsed())
}

/// The CPU time of all nodes so far.
pub fn cpu(cluster: &Cluster) -> Result<Cpu> {
    cluster.members.iter().try_fold(Cpu::default(), |sum, member| Ok(sum.plus(usage::cpu(member.id()?)?)))
}

/// The total RSS of all nodes, in bytes.
pub fn resident(cluster: &Cluster) -> Result<u64> {
    cluster.members.iter().map(|member| Ok(usage::memory(member.id()?)?.resident)).sum()
}

/// Produces one record to each partition of a topic.
fn write_to_each(cluster: &Cluster, topic: String, partition_count: i32) -> Result<()> {
    cluster.with_client(|client| async move {
        let producer = client::Producer::new(client, ProducerConfig::default());
        let mut deliveries = Vec::new();
        for partition in (0..partition_count).map(PartitionIndex).map(Some) {
            let record = ProducerRecord { topic: topic.clone(), partition, ..ProducerRecord::default() };
            deliveries.push(producer.send(record).await?);
        }
        for delivery in deliveries {
            delivery.wait().await?;
        }
        Ok(())
    })
}
