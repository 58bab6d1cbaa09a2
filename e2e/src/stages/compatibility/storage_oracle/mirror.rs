//! Apache Kafka opens a volume with a mirror topic: its mark, its gaps and an empty last batch.

use std::time::Duration;

use anyhow::{Result, ensure};
use client::{Client, ClientConfig, CreateTopic};
use model::{LeaderEpoch, Offset, PartitionIndex, TimestampMs, TopicPartition};
use records::{BatchBuilder, BatchHeader};
use wire::mirror_append_request::{MirrorAppendPartition, MirrorAppendRequest, MirrorAppendTopic};

use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::batch;
use crate::harness::context::Context;

const TOPIC: &str = "mirrored";
const LINK: &str = "dr.main";
const LIMIT: Duration = Duration::from_secs(60);
const FAR: i64 = 1_000_000_000_000;
/// The offsets of each batch's records: gaps within batches, between them, and too large for one segment.
const BATCHES: [&[i64]; 4] = [&[5, 6, 9], &[100], &[2_000_000_000], &[FAR, FAR + 3]];
/// The offset of the empty last batch.
const LAST: i64 = FAR + 10;

/// Ottla is killed, so that Apache Kafka also recovers the log.
pub(super) fn open_by_kafka(context: &Context) -> Result<()> {
    let broker = Volume::formatted(context, Kind::Ottla, &[])?.start(context, Kind::Ottla)?;
    write(&broker)?;
    let written = broker.probe()?.fetch_all(TOPIC, 0, 0)?;
    let kafka = broker.kill()?.start(context, Kind::Kafka)?;
    let end = kafka.probe()?.list_offset(TOPIC, 0, -1)?;
    ensure!(end == LAST + 1, "Apache Kafka's log ends at offset {end}, not at {}", LAST + 1);
    compare_batches(&written, &kafka.probe()?.fetch_all(TOPIC, 0, 0)?)?;

    let offsets: Vec<String> = BATCHES.concat().iter().map(|offset| format!("Offset:{offset}")).collect();
    let arguments = format!(
        "--bootstrap-server {} --topic {TOPIC} --partition 0 --offset earliest --max-messages {} --timeout-ms 30000 \
         --formatter-property print.offset=true --formatter-property print.value=false",
        kafka.bootstrap(),
        offsets.len()
    );

    let arguments: Vec<&str> = arguments.split(' ').collect();
    let consumed = context.kafka()?.tool("org.apache.kafka.tools.consumer.ConsoleConsumer", &arguments)?;
    let consumed = consumed.success("ConsoleConsumer")?.stdout;
    ensure!(consumed.split_whitespace().eq(&offsets), "Kafka's consumer read {consumed}");
    kafka.kill().map(drop)
}

/// Apache Kafka serves the batches as they are stored, with the empty ones that fill the gaps. Ottla gives this old version
/// of Fetch only the last of several in a row, or a marker if a response would have nothing else
/// (`docs/differences.md`).
fn compare_batches(from_ottla: &[u8], from_kafka: &[u8]) -> Result<()> {
    let (records, others) = with_and_without_records(from_ottla)?;
    let (kafka_records, empty) = with_and_without_records(from_kafka)?;
    ensure!(records.len() == BATCHES.len(), "Ottla serves {} batches with records", records.len());
    ensure!(records == kafka_records, "Apache Kafka serves other batches with records");

    let is_stored = |batch: &BatchHeader| empty.contains(batch);
    let replaces_stored = |batch: &BatchHeader| {
        batch.attributes.is_control() && empty.iter().any(|it| it.last_offset() == batch.last_offset())
    };
    let unknown = others.iter().find(|batch| !is_stored(batch) && !replaces_stored(batch));
    ensure!(unknown.is_none(), "Apache Kafka has no empty batch for Ottla's {unknown:?}");

    let is_at_end = others.last().is_some_and(|it| it.last_offset() == Offset(LAST));
    ensure!(is_at_end, "Ottla's last batch does not end at offset {LAST}: {:?}", others.last());
    let is_empty = empty.last().is_some_and(|it| it.record_count == 0 && it.last_offset() == Offset(LAST));
    ensure!(is_empty, "Apache Kafka's last batch is no empty one at offset {LAST}: {:?}", empty.last());
    Ok(())
}

/// The batches with an application's records, and the headers of the others.
fn with_and_without_records(batches: &[u8]) -> Result<(Vec<&[u8]>, Vec<BatchHeader>)> {
    let mut with_records = Vec::new();
    let mut others = Vec::new();
    for (_, bytes) in batch::split(batches) {
        let header = BatchHeader::parse(bytes)?;
        if header.record_count == 0 || header.attributes.is_control() {
            others.push(header);
        } else {
            with_records.push(bytes);
        }
    }
    Ok((with_records, others))
}

fn write(broker: &Broker) -> Result<()> {
    let mut records = Vec::new();
    for offsets in BATCHES {
        let mut batch = BatchBuilder::new().base_offset(Offset(offsets[0]));
        for offset in offsets {
            batch.push_at((offset - offsets[0]) as i32, TimestampMs(1), None, Some(b"value"), &[]);
        }
        records.extend(batch.build());
    }

    records.extend(BatchHeader::empty_at(Offset(LAST), LeaderEpoch::NONE).without_records());
    let records = Some(wire::Records::Bytes(records.into()));
    let partitions = vec![MirrorAppendPartition { expected_end_offset: 0, records, ..Default::default() }];
    let topics = vec![MirrorAppendTopic { name: TOPIC.to_owned(), partitions, ..Default::default() }];
    let request = MirrorAppendRequest { link: LINK.to_owned(), timeout_ms: 30_000, topics };
    let configs =
        [(wire::MIRROR_LINK_CONFIG, LINK), (wire::MIRROR_INFO_CONFIG, "{}"), ("retention.ms", "-1")];
    let topic = CreateTopic {
        name: TOPIC.to_owned(),
        partition_count: Some(1),
        configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
        ..CreateTopic::default()
    };

    let config = ClientConfig { bootstrap: vec![broker.bootstrap()], ..ClientConfig::default() };
    env::machine::run(1, |machine| async move {
        let client = Client::new(machine, config)?;
        client.create_topics(&[topic], false).await.remove(0).1?;
        // The probe retries until the partition has a leader.
        client.mirror_end_offsets(LINK, &[TopicPartition::new(TOPIC, PartitionIndex(0))]).await.remove(0).1?;
        let response = client.any_broker().await?.request(&request, LIMIT).await?;
        let result = &response.topics[0].partitions[0];
        ensure!(result.error_code == 0, "MirrorAppend failed: {result:?}");
        Ok(())
    })?
}
