//! Produces numbered records, and checks that each is consumed exactly once.

use std::time::{Duration, Instant};

use client::{
    Client, ClientConfig, Consumer, ConsumerConfig, OffsetSpec, Producer, ProducerConfig, ProducerRecord,
    StartAt,
};
use env::machine::Machine;
use local::ReadyTopic;
use model::{PartitionIndex, TopicPartition};

use crate::terminal::failure::CommandError;

/// A record's value is its number in ten digits, and then this.
const PADDING: &[u8] = &[b'.'; 90];
/// How long the consumer waits for the next record.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Deliveries are awaited after this many records, which bounds their memory.
const DELIVERIES_MAX: u32 = 50_000;

pub fn client(env: &Machine, bootstrap: &str) -> Result<Client<Machine>, CommandError> {
    Ok(Client::new(
        env.clone(),
        ClientConfig { bootstrap: vec![bootstrap.to_owned()], ..ClientConfig::default() },
    )?)
}

/// Returns how long it took until all records were acknowledged.
pub async fn produce(
    client: &Client<Machine>,
    topic: &ReadyTopic,
    count: u32,
) -> Result<Duration, CommandError> {
    let started = Instant::now();
    let config = ProducerConfig { batch_bytes_max: 128 << 10, ..ProducerConfig::default() };
    let producer = Producer::new(client.clone(), config);
    for first in (0..count).step_by(DELIVERIES_MAX as usize) {
        let mut deliveries = Vec::new();
        for number in first..count.min(first + DELIVERIES_MAX) {
            let record = ProducerRecord {
                topic: topic.name.clone(),
                value: Some(value(number).into()),
                ..ProducerRecord::default()
            };
            deliveries.push(producer.send(record).await?);
        }
        for delivery in deliveries {
            delivery.wait().await?;
        }
    }
    Ok(started.elapsed())
}

/// Returns how long it took to read all records. Those of other producers are ignored.
pub async fn consume(
    client: &Client<Machine>,
    topic: &ReadyTopic,
    count: u32,
) -> Result<Duration, CommandError> {
    let started = Instant::now();
    let start = (0..topic.partitions).map(|index| {
        (TopicPartition::new(topic.name.clone(), PartitionIndex(index)), StartAt::Spec(OffsetSpec::Earliest))
    });
    let mut consumer = Consumer::for_partitions(client.clone(), ConsumerConfig::default(), start);
    let failed =
        |reason: String| CommandError::new(format!("failed to read topic {} back: {reason}", topic.name), "");
    let mut seen = vec![false; count as usize];
    let mut consumed = 0;
    let mut last_progress = started;
    while consumed < count {
        if last_progress.elapsed() > IDLE_TIMEOUT {
            return Err(failed(format!("only {consumed} of {count} records arrived")));
        }

        let fetched = consumer.poll(IDLE_TIMEOUT).await?;
        if let Some((partition, error)) = fetched.errors.first() {
            return Err(failed(format!("{partition}: {error}")));
        }

        for partition in fetched.partitions {
            for record in partition.records() {
                let number = record?.value.as_deref().and_then(number).filter(|number| *number < count);
                let Some(number) = number else { continue };
                if std::mem::replace(&mut seen[number as usize], true) {
                    return Err(failed(format!("record {number} arrived twice")));
                }
                consumed += 1;
            }
            last_progress = Instant::now();
        }
    }
    Ok(started.elapsed())
}

fn value(number: u32) -> Vec<u8> {
    [format!("{number:010}").as_bytes(), PADDING].concat()
}

fn number(value: &[u8]) -> Option<u32> {
    std::str::from_utf8(value.strip_suffix(PADDING)?).ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_read_back() {
        assert_eq!(value(123_456).len(), 100);
        assert_eq!(number(&value(123_456)), Some(123_456));
        assert_eq!(number(&value(0)), Some(0));
        assert_eq!(number(b"7"), None);
    }
}
