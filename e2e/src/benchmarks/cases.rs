//! The benchmark cases: their loads and their figures.

use std::fs::File;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use super::load::{self, Load};
use super::replication::{self, Batches};
use super::report::Metric;
use super::{
    Reading, Scale, cluster, connections, distant_link, events, first_start, isolation, logs, mirror,
    nearest_replica, offsets, partitions, rebalances, registry, security, share_groups, sustained, switches,
    tiered, transactions, validation, warm_broker, workers, zones,
};
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::batch;
use crate::harness::clients::probe::Probe;
use crate::harness::cluster::SETTINGS;
use crate::harness::context::Context;
use crate::harness::host::usage::{self, Cpu};
use crate::harness::wait;

/// One case of the suite.
pub struct Case {
    /// Only for the command line, where it selects the case as its name does.
    pub number: &'static str,
    pub name: &'static str,
    pub about: &'static str,
    pub run: fn(&Context, Kind, Scale) -> Result<Vec<Reading>>,
}

/// All cases.
pub const CASES: &[Case] = &[
    Case {
        number: "1",
        name: "produce-large-batches",
        about: "One broker, bulk produce: 1 partition, `acks=1`, 1 MB batches of 1,024-byte records.",
        run: |context, kind, scale| produce(context, kind, scale, 1, &["-a", "1"], 50, 1_000_000),
    },
    Case {
        number: "2",
        name: "produce",
        about: "One broker, bulk produce: 16 partitions, `acks=all`, idempotent producer, 128 KiB batches of 1,024-byte records.",
        run: |context, kind, scale| {
            let options = ["-a", "-1", "-X", "enable.idempotence=true"];
            produce(context, kind, scale, 16, &options, 10, 131_072)
        },
    },
    Case {
        number: "4",
        name: "validation",
        about: "One broker, record validation: uncompressed 100-byte records in batches of 16 KiB.",
        run: |context, kind, scale| validation::produce(context, kind, scale, "none"),
    },
    Case {
        number: "5",
        name: "produce-unbatched",
        about: "One broker, no batching: one 1,024-byte record per request, `acks=1`.",
        run: one_record_requests,
    },
    Case {
        number: "8",
        name: "validation-lz4",
        about: "`validation` with LZ4.",
        run: |context, kind, scale| validation::produce(context, kind, scale, "lz4"),
    },
    Case {
        number: "8a",
        name: "validation-zstd",
        about: "`validation` with zstd.",
        run: |context, kind, scale| validation::produce(context, kind, scale, "zstd"),
    },
    Case {
        number: "8b",
        name: "events-lz4",
        about: "One broker: a Java producer writes 2 GB of 1,024-byte JSON events to 16 partitions, in LZ4 batches of 128 KiB.",
        run: |context, kind, scale| events::compressed(context, kind, scale, "lz4"),
    },
    Case {
        number: "8c",
        name: "events-zstd",
        about: "`events-lz4` with zstd.",
        run: |context, kind, scale| events::compressed(context, kind, scale, "zstd"),
    },
    Case {
        number: "11",
        name: "catch-up",
        about: "One broker, catch-up read: one consumer reads 4 GB in 1 MiB fetches.",
        run: catch_up,
    },
    Case {
        number: "12",
        name: "cold-reader",
        about: "One broker: a Java producer writes 10,000 records a second, while a consumer reads 2 GB from the disk.",
        run: events::cold_reader,
    },
    Case {
        number: "14",
        name: "latency",
        about: "One broker: from a Java producer with `linger.ms=0` to a consumer, 1,024-byte records in 16 partitions, open loop at half of Apache Kafka's highest rate.",
        run: events::latency,
    },
    Case {
        number: "17",
        name: "replicas",
        about: "Three brokers: an idempotent Java producer writes 1 GB of 1,024-byte records to 16 partitions with replication factor 3 and `acks=all`, in uncompressed batches of 128 KiB.",
        run: |context, kind, scale| replication::produce(context, kind, scale, Batches::Large, false),
    },
    Case {
        number: "17a",
        name: "replicas-tls",
        about: "`replicas` with TLS for the client, and mutual TLS between the nodes.",
        run: |context, kind, scale| replication::produce(context, kind, scale, Batches::Large, true),
    },
    Case {
        number: "17b",
        name: "replicas-small-batches",
        about: "`replicas` with the producer's defaults: batches of 16 KiB, and `linger.ms=5`.",
        run: |context, kind, scale| replication::produce(context, kind, scale, Batches::Default, false),
    },
    Case {
        number: "17c",
        name: "replicas-small-batches-tls",
        about: "`replicas-small-batches` with TLS for the client, and mutual TLS between the nodes.",
        run: |context, kind, scale| replication::produce(context, kind, scale, Batches::Default, true),
    },
    Case {
        number: "18",
        name: "failover-default-timeouts",
        about: "Three brokers, failover with Kafka's default timeouts: 1,000 partitions that hold 1 GB in total, replication factor 3, 5,000 records per second.",
        run: |context, kind, scale| cluster::failover(context, kind, scale, cluster::KAFKA_TIMEOUTS),
    },
    Case {
        number: "18a",
        name: "failover",
        about: "`failover-default-timeouts` with the timeouts that `ottla up` and the operator configure: broker session 2 s, quorum fetch 1 s, quorum election 0.5 s.",
        run: |context, kind, scale| cluster::failover(context, kind, scale, SETTINGS),
    },
    Case {
        number: "19",
        name: "start-and-idle",
        about: "One broker: startup time, idle CPU and memory, and memory after 5 GB produced and 5 GB fetched.",
        run: start_and_idle,
    },
    Case {
        number: "19a",
        name: "first-start",
        about: "One broker on an empty volume, by the commands of its container image: `ottla start`, and for Apache Kafka `KafkaDockerWrapper setup` and the broker, without the image's class data archives. The record goes to a new topic.",
        run: first_start::run,
    },
    Case {
        number: "20",
        name: "many-partitions",
        about: "Three brokers: 10,000 partitions in ten topics, replication factor 3. 1,000 of the partitions hold records.",
        run: cluster::many_partitions,
    },
    Case {
        number: "21",
        name: "offsets-load",
        about: "One broker: the group coordinator starts with three million uncompacted offset commits in its log.",
        run: offsets::load,
    },
    Case {
        number: "21a",
        name: "recovery",
        about: "One broker starts after `kill -9`, with 2 GB in 16 partitions that were never flushed.",
        run: logs::recovery,
    },
    Case {
        number: "22",
        name: "large-failover",
        about: "Three brokers with the timeouts of `failover` and 200,000 partitions, replication factor 3: the active controller is killed. Only Ottla runs at full load, because Apache Kafka would keep 600,000 files open.",
        run: |context, kind, scale| match kind {
            Kind::Kafka if scale.divisor == 1 => Ok(Vec::new()),
            _ => cluster::large_failover(context, kind, scale, SETTINGS),
        },
    },
    Case {
        number: "23",
        name: "compaction",
        about: "One broker starts and compacts 2 GB: a million keys with ten 200-byte records each.",
        run: logs::compaction,
    },
    Case {
        number: "24",
        name: "transactions",
        about: "One broker, transactions: 16 producers commit four 1,024-byte records at a time, one to each of 4 partitions, while a `read_committed` consumer reads them. A large transaction has 5,000 records.",
        run: transactions::run,
    },
    Case {
        number: "25",
        name: "connections",
        about: "One broker: 5,000 connections are opened, send ApiVersions and Metadata, and stay open.",
        run: connections::connections,
    },
    Case {
        number: "26",
        name: "produce-tls",
        about: "One broker, bulk produce over TLS: the settings of `produce`, 1 GB.",
        run: |context, kind, scale| security::tls(context, kind, scale, 0),
    },
    Case {
        number: "26a",
        name: "fan-out-tls",
        about: "`produce-tls`, while four consumer groups read the records over TLS.",
        run: |context, kind, scale| security::tls(context, kind, scale, 4),
    },
    Case {
        number: "27",
        name: "acls",
        about: "One broker, authorization: the requests of `produce-unbatched` with 50,000 ACLs and without an authorizer. Only Ottla runs at full load.",
        run: |context, kind, scale| match kind {
            Kind::Kafka if scale.divisor == 1 => Ok(Vec::new()),
            _ => security::acls(context, kind, scale),
        },
    },
    Case {
        number: "27a",
        name: "audit",
        about: "One broker with an authorizer: the requests of `produce-unbatched` with all classes of audit events and with none. Only Ottla runs.",
        run: |context, kind, scale| match kind {
            Kind::Kafka => Ok(Vec::new()),
            Kind::Ottla => security::audit(context, scale),
        },
    },
    Case {
        number: "28",
        name: "mirror",
        about: "A mirror link in each mode, and MirrorMaker 2 in the column of Apache Kafka, between the same two Ottla brokers. CPU and throughput: backlogs of 2 GB in total, 16 partitions, 128 KiB batches of uncompressed 1,024-byte records. Delay: 1,000 records per second.",
        run: mirror::run,
    },
    Case {
        number: "28a",
        name: "switches",
        about: "A mirror link between two Ottla brokers. Promotion: 500 topics of 6 partitions with one group each, from the first read-only source topic to the last writable copy. Failback: a topic of 2 GB that got 1,000 records on each side after a failover, from the approval until the copy is complete. MirrorMaker 2 has neither.",
        run: switches::run,
    },
    Case {
        number: "28b",
        name: "distant-link",
        about: "A mirror link with default settings copies one partition of 500 MB, in 128 KiB batches, over 200 Mbit/s with a round trip of 100 ms and an MTU of 1500. Rates count from the first copied record, for at most 30 seconds, as shares of a plain TCP stream over the same line.",
        run: distant_link::run,
    },
    Case {
        number: "28c",
        name: "zones",
        about: "Three brokers in three zones, whose IP packets are counted, and MinIO with 100 ms for a write and 50 ms for a read. A Java producer with `batch.size=262144` and `linger.ms=100` writes 5 MB/s of keyed records to 12 partitions, and a consumer in each zone reads them. Latencies include the linger.",
        run: zones::run,
    },
    Case {
        number: "29",
        name: "rebalances",
        about: "One broker, rebalances: 10 members on 900 partitions and 200 on 2,000 in both group protocols, and 1,000 on 10,000 in the consumer protocol. Members send a heartbeat every 500 ms, unless a row says otherwise.",
        run: rebalances::run,
    },
    Case {
        number: "30",
        name: "idle-partitions",
        about: "Three brokers: one 1,024-byte record at a time with `acks=all`, alone and beside 10,000 idle partitions, all with replication factor 3.",
        run: |context, kind, scale| isolation::idle(context, kind, scale, 10_000),
    },
    Case {
        number: "30a",
        name: "many-idle-partitions",
        about: "`idle-partitions` beside 100,000 idle partitions. Only Ottla runs at full load, because Apache Kafka would keep 300,000 files open.",
        run: |context, kind, scale| match kind {
            Kind::Kafka if scale.divisor == 1 => Ok(Vec::new()),
            _ => isolation::idle(context, kind, scale, 100_000),
        },
    },
    Case {
        number: "31",
        name: "stalled-write",
        about: "Three brokers: the producer of `idle-partitions`, while `strace` holds one write to another partition in the same log directory for 6 seconds.",
        run: isolation::stalled,
    },
    Case {
        number: "32",
        name: "registry",
        about: "The schema registry starts with 100,000 Avro versions in 10,000 subjects, from one broker. Each lookup opens a connection.",
        run: registry::load,
    },
    Case {
        number: "33",
        name: "workers",
        about: "One broker with 32 worker threads: 32 clients each write a record to their own partition and fetch it in a session, for 20 seconds.",
        run: workers::lock_waits,
    },
    Case {
        number: "34",
        name: "partition-counts",
        about: "One broker: a Java producer spreads 5,000 keyed 1,024-byte records a second over a topic's partitions, and a consumer reads them. Both have default settings.",
        run: partitions::cost,
    },
    Case {
        number: "35",
        name: "nearest-replica",
        about: "Three brokers with the rack-aware replica selector: the time from sending one record with `acks=all` until a waiting consumer has it, from the leader and from a follower. 50 records a second at most.",
        run: nearest_replica::latency,
    },
    Case {
        number: "36",
        name: "tiered-produce",
        about: "One broker: the load of `produce` into a topic that is not tiered, and into a tiered one until it is uploaded. Apache Kafka has segments of 16 MiB, and keeps the last of each partition.",
        run: tiered::produce,
    },
    Case {
        number: "36a",
        name: "tiered-read",
        about: "One broker: a consumer reads 1 GB that is only in the store, in 1 MiB fetches. The baseline downloads the same objects in unsigned ranges of 1 MiB on eight connections. A proxy adds the delay.",
        run: tiered::reads::one_partition,
    },
    Case {
        number: "36b",
        name: "tiered-partitions",
        about: "One broker: a consumer reads 500 partitions of 2 MB that are only in the store. Ottla sizes its pools for a memory limit of 64 MiB.",
        run: tiered::reads::many_partitions,
    },
    Case {
        number: "36c",
        name: "tiered-replica",
        about: "Two brokers: a partition gets a second replica. The tiered one keeps 256 MiB on the disk, in segments of 64 MiB. Apache Kafka has `follower.fetch.last.tiered.offset.enable`.",
        run: tiered::replica,
    },
    Case {
        number: "36d",
        name: "tiered-outage",
        about: "One broker: a producer writes 500 batches of 16 KiB a second to a tiered topic, for 20 seconds while MinIO runs and for a minute while it is stopped.",
        run: tiered::outage,
    },
    Case {
        number: "36e",
        name: "tiered-restore",
        about: "One broker with 1,000 partitions of 1 MB is replaced, until each has returned its first batch and accepted a new one. The restore takes over tiered partitions on an empty volume, with a confirmation, so it does not wait for the former owner. The baseline copies a stopped broker's volume on the same disk, flushes it, and starts on it.",
        run: tiered::restore::run,
    },
    Case {
        number: "36f",
        name: "topic-restore",
        about: "One broker, which sizes its pools for a memory limit of 256 MiB: a deleted topic of 1 GB in 8 partitions is restored, while a producer writes 500 batches of 16 KiB a second to another. The baseline downloads the same objects over 8 connections, without the producer, and discards them.",
        run: tiered::topic_restore::run,
    },
    Case {
        number: "36g",
        name: "tiered-replicas",
        about: "Three brokers, with TLS to the producer, between the nodes and to the store: Kafka's Java producer with its defaults writes 1 GB to 16 partitions with replication factor 3, without a bucket, tiered, and with a backup. The CPU time counts until everything is uploaded.",
        run: tiered::replicas::run,
    },
    Case {
        number: "36h",
        name: "commit-pause",
        about: "Three brokers with a backup: 16 producers commit 100 transactions a second, each of four 1,024-byte records in 4 partitions, while a recovery point is requested every second. The load runs for five minutes with the pause of commits switched off, and for five with it on.",
        run: tiered::commit_pause::run,
    },
    Case {
        number: "37",
        name: "share-groups",
        about: "Three brokers: share groups of 1, 8 and 64 members accept a million 1,024-byte records, in batches of 100, from one partition with replication factor 3. `ShareConsumerPerformance` polls 500 records at a time, under the default limit of 2,000 locks.",
        run: |context, kind, scale| share_groups::run(context, kind, scale, "batch_optimized"),
    },
    Case {
        number: "37a",
        name: "share-groups-record-limit",
        about: "`share-groups` with `share.acquire.mode=record_limit`.",
        run: |context, kind, scale| share_groups::run(context, kind, scale, "record_limit"),
    },
    Case {
        number: "38",
        name: "sustained",
        about: "Three warm brokers with TLS on every connection, while retention deletes: a Java producer with its defaults writes 1,024-byte records to 16 partitions with replication factor 3, at its highest rate and at 10 MB/s, and then at that rate to a consumer.",
        run: |context, kind, scale| sustained::run(context, kind, scale, sustained::Durability::Replicas),
    },
    Case {
        number: "38a",
        name: "durable",
        about: "`sustained` with `flush.messages=1`, 100 partitions, and 16 producers that buffer 2 MiB each, at their highest rate and at 2 MB/s.",
        run: |context, kind, scale| sustained::run(context, kind, scale, sustained::Durability::Fsync),
    },
];

pub const RECORD_BYTES: u64 = 1024;
pub const TOPIC: &str = "bench";

fn produce(
    context: &Context,
    kind: Kind,
    scale: Scale,
    partitions: i32,
    options: &[&str],
    linger_ms: u32,
    batch_bytes: u32,
) -> Result<Vec<Reading>> {
    let broker = warm_broker(context, kind, scale)?;
    broker.create_topic(TOPIC, partitions, &[])?;
    let records = 2_000_000 / scale.divisor;
    load::touch_memory(records * RECORD_BYTES)?;

    let linger = format!("linger.ms={linger_ms}");
    let batch = format!("batch.size={batch_bytes}");
    let mut load = Load::produce(&broker, TOPIC, records, RECORD_BYTES);
    load.options(options).options(&["-X", &linger, "-X", &batch]);
    if partitions == 1 {
        load.options(&["-p", "0"]);
    }

    let measured = measure(&broker, load)?;
    let (volume, ..) = broker.stop(&[])?;
    let mut readings = measured.per_gigabyte(records * RECORD_BYTES, "produced");
    readings.push(reading("mean batch size", "KiB", mean_batch_bytes(&volume, partitions)? / 1024.0));
    volume.remove()?;
    Ok(readings)
}

/// The mean batch size in the topic's logs, which shows how the client really batched.
fn mean_batch_bytes(volume: &Volume, partitions: i32) -> Result<f64> {
    let mut bytes = 0;
    let mut batches = 0u64;
    for partition in 0..partitions {
        let dir = volume.partition(TOPIC, partition);
        // An empty partition has no directory.
        if !dir.exists() {
            continue;
        }

        for entry in std::fs::read_dir(dir)? {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == "log") {
                let log = File::open(&path)?;
                let end = log.metadata()?.len();
                let mut position = 0;
                while position < end {
                    position += batch::size_bytes_at(&log, position)?;
                    batches += 1;
                }
                bytes += end;
            }
        }
    }

    ensure!(batches > 0, "the logs hold no batches");
    Ok(bytes as f64 / batches as f64)
}

fn one_record_requests(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let broker = warm_broker(context, kind, scale)?;
    broker.create_topic(TOPIC, 1, &[])?;
    let records = 300_000 / scale.divisor;
    load::touch_memory(records * RECORD_BYTES)?;

    let mut load = Load::produce(&broker, TOPIC, records, RECORD_BYTES);
    load.options(&["-p", "0", "-a", "1", "-X", "linger.ms=0", "-X", "batch.num.messages=1"]);
    load.options(&["-X", "max.in.flight=5"]);

    let measured = measure(&broker, load)?;
    broker.stop(&[])?.0.remove()?;
    let micros = |time: Duration| time.as_secs_f64() * 1e6 / records as f64;
    Ok(vec![
        reading("broker CPU per request", "µs", micros(measured.broker.total())),
        reading("broker user CPU per request", "µs", micros(measured.broker.user)),
        reading("client CPU per request", "µs", micros(measured.client.total())),
        reading("request rate", "1/s", records as f64 / measured.took.as_secs_f64()),
    ])
}

fn catch_up(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let broker = Broker::start(context, kind, &[])?;
    broker.create_topic(TOPIC, 1, &[])?;
    let records = 4_000_000 / scale.divisor;
    load::touch_memory(records * RECORD_BYTES)?;

    let mut fill = Load::produce(&broker, TOPIC, records, RECORD_BYTES);
    fill.options(&["-p", "0", "-a", "1", "-X", "linger.ms=50", "-X", "batch.size=1000000"]);
    measure(&broker, fill)?;

    let mut load = Load::consume(&broker, TOPIC, records);
    load.options(&["-p", "0", "-o", "beginning", "-X", "fetch.message.max.bytes=1048576"]);
    load.options(&["-X", "queued.max.messages.kbytes=262144"]);
    super::warm_up::until_warm(&broker, scale, || load::finish(&load))?;

    let measured = measure(&broker, load)?;
    broker.stop(&[])?.0.remove()?;
    Ok(measured.per_gigabyte(records * RECORD_BYTES, "fetched"))
}

fn start_and_idle(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    // A used volume with a topic to write to.
    let broker = Broker::start(context, kind, &[])?;
    broker.create_topic(TOPIC, 1, &[])?;
    // Apache Kafka may advertise a leader before the replica has become the leader.
    let mut probe = broker.probe()?;
    wait::until("the first record", Duration::from_secs(30), || {
        Ok(probe.produce(TOPIC, 0, &batch::batch(0, &[b"first"])).ok())
    })?;
    let (volume, ..) = broker.stop(&[])?;

    let (broker, metadata, ack) = timed_start(context, kind, volume)?;
    let mut readings = vec![
        reading("start to first Metadata response", "ms", metadata.as_secs_f64() * 1e3),
        reading("start to first ack", "ms", ack.as_secs_f64() * 1e3),
    ];

    let idle = Duration::from_secs(60 / scale.divisor.min(60));
    let before = broker.cpu()?;
    let started = Instant::now();
    std::thread::sleep(idle);
    let used = broker.cpu()?.since(before).total();
    let memory = broker.memory()?;
    readings.push(reading(
        "idle CPU",
        "% of a core",
        used.as_secs_f64() / started.elapsed().as_secs_f64() * 100.0,
    ));
    readings.push(reading("idle RssAnon", "MiB", mebibytes(memory.anonymous)));
    readings.push(reading("idle VmRSS", "MiB", mebibytes(memory.resident)));

    // 5 GB in and out again is 10 GB through the broker.
    let records = 5_000_000 / scale.divisor;
    let mut fill = Load::produce(&broker, TOPIC, records, RECORD_BYTES);
    fill.options(&["-p", "0", "-a", "1", "-X", "linger.ms=10", "-X", "batch.size=131072"]);
    measure(&broker, fill)?;
    let mut drain = Load::consume(&broker, TOPIC, records);
    drain.options(&["-p", "0", "-o", "beginning", "-X", "fetch.message.max.bytes=1048576"]);
    measure(&broker, drain)?;
    let memory = broker.memory()?;
    readings.push(reading("VmRSS after 10 GB", "MiB", mebibytes(memory.resident)));
    readings.push(reading("peak VmRSS", "MiB", mebibytes(memory.resident_peak)));
    broker.stop(&[])?.0.remove()?;
    Ok(readings)
}

/// Starts a broker, and measures the time from process start to its first Metadata response and to its first acknowledged
/// record.
fn timed_start(context: &Context, kind: Kind, volume: Volume) -> Result<(Broker, Duration, Duration)> {
    const STEP: Duration = Duration::from_micros(200);
    let record = batch::batch(0, &[b"ack"]);
    let address = volume.address();
    let started = Instant::now();
    let mut running = volume.launch(context, kind)?;
    let mut metadata = None;
    let ack = loop {
        ensure!(
            started.elapsed() < Duration::from_secs(60),
            "the broker did not acknowledge a record within 60 s of its start"
        );

        running.alive()?;
        if let Ok(mut probe) = Probe::connect(address, Duration::from_secs(10)) {
            if metadata.is_none()
                && probe.metadata(Some(&[])).is_ok_and(|response| !response.brokers.is_empty())
            {
                metadata = Some(started.elapsed());
            }
            if metadata.is_some() && probe.produce(TOPIC, 0, &record).is_ok() {
                break started.elapsed();
            }
        }
        std::thread::sleep(STEP);
    };
    Ok((running, metadata.context("no metadata")?, ack))
}

/// The time and CPU that one load took.
pub struct Measured {
    took: Duration,
    pub broker: Cpu,
    client: Cpu,
}

impl Measured {
    pub fn per_gigabyte(&self, bytes: u64, verb: &'static str) -> Vec<Reading> {
        let gigabytes = bytes as f64 / 1e9;
        let seconds = |time: Duration| time.as_secs_f64() / gigabytes;
        let (user, system) = match verb {
            "produced" => ("broker user CPU per GB produced", "broker system CPU per GB produced"),
            _ => ("broker user CPU per GB fetched", "broker system CPU per GB fetched"),
        };
        vec![
            reading(user, "s", seconds(self.broker.user)),
            reading(system, "s", seconds(self.broker.system)),
            reading("client CPU per GB", "s", seconds(self.client.total())),
            reading("throughput", "MB/s", bytes as f64 / 1e6 / self.took.as_secs_f64()),
        ]
    }
}

/// Runs a load to completion and measures the CPU time of the broker and the client.
pub fn measure(broker: &Broker, load: Load) -> Result<Measured> {
    let before = broker.cpu()?;
    let started = Instant::now();
    let mut client = load.start()?;
    let mut client_cpu = Cpu::default();
    wait::until("the load to end", Duration::from_secs(600), || {
        // Keep the last reading before the client exits.
        if let Ok(cpu) = usage::cpu(client.id()) {
            client_cpu = cpu;
        }
        client.status()
    })?;

    let took = started.elapsed();
    let broker = broker.cpu()?.since(before);
    load.check(&mut client)?;
    Ok(Measured { took, broker, client: client_cpu })
}

pub fn reading(name: &'static str, unit: &'static str, value: f64) -> Reading {
    Reading { metric: Metric { name, unit }, value, kind: None, is_limit: false }
}

pub fn mebibytes(bytes: u64) -> f64 {
    bytes as f64 / f64::from(1 << 20)
}
