//! Producers: plain ones, which never retry, and idempotent ones, which do. Also a client that deletes old records.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Client, ClientError, Lane, Producer, ProducerConfig, ProducerRecord};
use env::Env;
use model::{Offset, ProducerEpoch, ProducerId, TimestampMs, TopicPartition, Uuid};
use records::{BatchBuilder, Compression};
use sim_world::{Rng, SimEnv};
use wire::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};

use super::{REQUEST_TIMEOUT, SharedTopic, WRITE_PAUSE_MAX, WorkloadContext};
use crate::planted::Planted;
use crate::value::Value;

/// A writer's maximum pause after a failure.
const FAILURE_PAUSE_MAX: Duration = Duration::from_millis(100);

/// The highest version of Produce that names topics.
const NAMED_VERSION_MAX: i16 = 12;

/// Codecs that are cheap to run; one batch in [`OTHER_CODEC_ONE_IN`] has one of the others.
const CODECS: [Compression; 3] = [Compression::None, Compression::Snappy, Compression::Lz4];
const CODECS_COSTLY: [Compression; 2] = [Compression::Gzip, Compression::Zstd];
const OTHER_CODEC_ONE_IN: u64 = 30;

fn any_codec(rng: &mut Rng) -> Compression {
    if rng.one_in(OTHER_CODEC_ONE_IN) { *rng.choose(&CODECS_COSTLY) } else { *rng.choose(&CODECS) }
}

/// Writes batches, each tried once.
pub(crate) async fn write_plain(context: WorkloadContext, writer: u32, topic: SharedTopic) {
    let mut rng = context.rng();
    let client = context.client();
    let mut number = 0;
    while context.is_running() {
        let partition = topic.any_partition(&mut rng);
        let values: Vec<Value> = (0..context.records_count(&mut rng))
            .map(|_| {
                number += 1;
                Value { writer, number }
            })
            .collect();

        let codec = any_codec(&mut rng);
        let acks = if rng.one_in(2) { -1 } else { 1 };
        let batch = batch_of(&values, codec, context.env.wall_clock());
        let small_isr = if acks == -1 { context.under_min_isr(&partition).await } else { None };
        match produce(&client, &partition, None, batch, acks).await {
            Ok(base) => {
                if let Some(small_isr) = small_isr {
                    context.check_isr_changed(&partition, small_isr);
                }
                // A record that only the leader has may be lost with it.
                if acks == -1 || context.replicas_count == 1 {
                    context.acknowledged(&partition, Some(base), &values);
                }
                context.history.succeeded("produce", values.len() as u64, context.env.now());
                context.pause(&mut rng, WRITE_PAUSE_MAX).await;
            }
            Err(_unknown) => context.pause(&mut rng, FAILURE_PAUSE_MAX).await,
        }
    }
}

pub(super) fn batch_of(values: &[Value], codec: Compression, now: TimestampMs) -> bytes::Bytes {
    let mut builder = BatchBuilder::new().compression(codec, None);
    for value in values {
        builder.push(now, Some(value.writer.to_string().as_bytes()), Some(&value.encode()), &[]);
    }
    builder.build()
}

/// Sends one Produce request. After any error the outcome is unknown. Without the topic id, a broker that does not know
/// yet that the topic was recreated appends the batch to the old topic (KIP-516).
pub(super) async fn produce(
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    topic_id: Option<Uuid>,
    batch: bytes::Bytes,
    acks: i16,
) -> Result<Offset, ClientError> {
    let version_max = if topic_id.is_some() { i16::MAX } else { NAMED_VERSION_MAX };
    produce_with(
        client,
        partition,
        batch,
        ProduceOptions { acks, topic_id, transactional_id: None, version_max },
    )
    .await
}

/// The fields and the version of a Produce request.
#[derive(Clone, Copy)]
pub(super) struct ProduceOptions<'a> {
    pub(super) acks: i16,
    pub(super) topic_id: Option<Uuid>,
    pub(super) transactional_id: Option<&'a str>,
    pub(super) version_max: i16,
}

/// Like [`produce`], with all options.
pub(super) async fn produce_with(
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    batch: bytes::Bytes,
    options: ProduceOptions<'_>,
) -> Result<Offset, ClientError> {
    let ProduceOptions { acks, topic_id, transactional_id, version_max } = options;
    let topic = client.topic(&partition.topic).await?;
    let leader = topic.partition(partition.partition).map(|partition| partition.leader);
    let leader = leader.ok_or_else(|| ClientError::NotAvailable(format!("no {partition}")))?;
    let connection = client.broker(leader, Lane::Produce).await?;
    let request = ProduceRequest {
        transactional_id: transactional_id.map(str::to_owned),
        acks,
        timeout_ms: REQUEST_TIMEOUT.as_millis() as i32,
        topic_data: vec![TopicProduceData {
            name: partition.topic.clone(),
            topic_id: topic_id.unwrap_or_default(),
            partition_data: vec![PartitionProduceData {
                index: partition.partition.0,
                records: Some(wire::Records::Bytes(batch)),
            }],
        }],
    };

    let version = connection.version_of::<ProduceRequest>(version_max)?;
    let response = connection.request_at(&request, version, REQUEST_TIMEOUT).await?;
    let result = response.responses.first().and_then(|topic| topic.partition_responses.first());
    let result = result.expect("a Produce response includes the requested partition");
    ClientError::check(|| partition.to_string(), result.error_code, None).map(|()| Offset(result.base_offset))
}

/// Writes with an idempotent producer: every record once, in order.
pub(crate) async fn write_idempotent(context: WorkloadContext, writer: u32, topic: SharedTopic) {
    context.history.mark_idempotent(writer);
    let mut rng = context.rng();
    let client = context.client();
    let mut number = 0;
    let mut resend = Vec::new();
    while context.is_running() {
        let config = ProducerConfig {
            compression: any_codec(&mut rng),
            linger: rng.duration(Duration::ZERO..Duration::from_millis(5)),
            batch_bytes_max: rng.range(200..4000) as usize,
            delivery_timeout: rng.duration(Duration::from_millis(300)..Duration::from_secs(3)),
            ..ProducerConfig::default()
        };
        let producer = Producer::new(client.clone(), config);
        while context.is_running() && !rng.one_in(200) {
            let mut deliveries = Vec::new();
            for _ in 0..context.records_count(&mut rng) {
                let value = resend.pop().unwrap_or_else(|| {
                    number += 1;
                    Value { writer, number }
                });
                let record = ProducerRecord {
                    topic: topic.name.clone(),
                    partition: Some(topic.any_partition(&mut rng).partition),
                    value: Some(value.encode()),
                    ..ProducerRecord::default()
                };
                if let Ok(delivery) = producer.send(record).await {
                    deliveries.push((value, delivery));
                }
            }

            let mut failed = false;
            for (value, delivery) in deliveries {
                match delivery.wait().await {
                    Ok(delivered) => {
                        context.acknowledged(&delivered.partition, delivered.offset, &[value]);
                        context.succeeded("produce-once");
                    }
                    Err(_unknown) => {
                        failed = true;
                        if context.planted == Some(Planted::BlindRetry) {
                            resend.push(value);
                        }
                    }
                }
            }

            if failed {
                context.pause(&mut rng, FAILURE_PAUSE_MAX).await;
                break;
            }

            context.pause(&mut rng, WRITE_PAUSE_MAX).await;
        }
    }
}

/// Checks that an idempotent producer's third batch is rejected if it arrives before the second.
pub(crate) async fn check_sequence_gap_is_rejected(
    context: &WorkloadContext,
    writer: u32,
    topic: &SharedTopic,
) {
    let client = context.client();
    let partition = topic.any_partition(&mut context.rng());
    let send = |sequence: i32| {
        let mut builder = BatchBuilder::new().producer(ProducerId(i64::MAX), ProducerEpoch(0), sequence);
        let value = Value { writer, number: sequence as u32 };
        builder.push(context.env.wall_clock(), None, Some(&value.encode()), &[]);
        produce(&client, &partition, None, builder.build(), -1)
    };
    if send(0).await.is_ok() {
        assert!(send(2).await.is_err(), "order: {partition} accepted a batch despite a sequence gap");
    }
}

/// Deletes old records of a topic that only plain producers write to.
pub(crate) async fn delete_old_records(context: WorkloadContext, topic: SharedTopic) {
    let mut rng = context.rng();
    let client = context.client();
    while context.is_running() {
        let partition = topic.any_partition(&mut rng);
        let known = context.history.known_bounds(&partition);
        if known.end > known.start {
            let to = Offset(rng.range(known.start.0 as u64..known.end.0 as u64 + 1) as i64);
            context.history.delete_requested(&partition, to);
            let expected = BTreeMap::from([(partition.clone(), Some(to))]);
            for (_, outcome) in client.delete_records(&expected).await {
                if let Ok(start) = outcome {
                    context.history.deleted(&partition, known, start);
                    context.succeeded("delete-records");
                }
            }
        }

        context.pause(&mut rng, Duration::from_millis(500)).await;
    }
}
