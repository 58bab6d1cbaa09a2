//! The newest value of some keys in one of Kafka Connect's compacted topics, in bounded memory.

use std::collections::BTreeMap;

use client::{Client, FetchedPartition, IsolationLevel};
use env::Env;
use model::{Offset, TopicPartition, Uuid};
use serde_json::Value;

use crate::log_range;
use crate::unread::Unread;

const SIZE_BYTES_MAX: usize = 16 << 20;
const FETCH_PARTITION_BYTES: i32 = 1 << 20;

#[derive(Default)]
pub struct Table {
    topic_id: Option<Uuid>,
    next_offsets: BTreeMap<TopicPartition, Offset>,
    entries: BTreeMap<String, Vec<u8>>,
    size_bytes: usize,
}

impl Table {
    pub fn keys(&self) -> impl Iterator<Item = &String> {
        self.entries.keys()
    }

    /// A key's value; null if it is absent or not JSON.
    pub fn get(&self, key: &str) -> Value {
        self.entries.get(key).and_then(|value| serde_json::from_slice(value).ok()).unwrap_or_default()
    }

    /// Reads the committed records up to the present end, and keeps those whose keys have one of `prefixes`. After an
    /// error, the next call starts over.
    pub async fn catch_up<E: Env>(
        &mut self,
        client: &Client<E>,
        topic: &str,
        prefixes: &[&str],
    ) -> Result<(), Unread> {
        let result = self.read(client, topic, prefixes).await;
        if result.is_err() {
            *self = Self::default();
        }
        result.map_err(|cause| cause.needing(&format!("Read on topic {topic}")))
    }

    async fn read<E: Env>(
        &mut self,
        client: &Client<E>,
        name: &str,
        prefixes: &[&str],
    ) -> Result<(), Unread> {
        let topic = client.topic(name).await?;
        if self.topic_id != Some(topic.id) {
            *self = Self { topic_id: Some(topic.id), ..Self::default() };
        }

        let partitions = Vec::from_iter(
            topic.partitions.iter().map(|partition| TopicPartition::new(name, partition.index)),
        );
        let ranges = log_range::ranges(client, &partitions).await?;
        let mut pending = BTreeMap::new();
        for (partition, range) in &ranges {
            pending.insert(partition.clone(), *self.next_offsets.get(partition).unwrap_or(&range.start));
        }

        while !pending.is_empty() {
            let outcomes =
                client.fetch_each_up_to(IsolationLevel::ReadCommitted, &pending, FETCH_PARTITION_BYTES).await;
            pending.clear();
            for (partition, outcome) in outcomes {
                let fetched = outcome?;
                self.apply_fetched(&fetched, prefixes)?;
                if fetched.next_offset < ranges[&partition].end.min(fetched.last_stable_offset) {
                    pending.insert(partition, fetched.next_offset);
                }
            }
        }
        Ok(())
    }

    fn apply_fetched(&mut self, fetched: &FetchedPartition, prefixes: &[&str]) -> Result<(), Unread> {
        for record in fetched.records() {
            let record = record?;
            let key = String::from_utf8_lossy(record.key.as_deref().unwrap_or_default());
            if prefixes.iter().any(|prefix| key.starts_with(prefix)) {
                self.apply(&key, record.value.as_deref())?;
            }
        }
        self.next_offsets.insert(fetched.partition.clone(), fetched.next_offset);
        Ok(())
    }

    pub fn apply(&mut self, key: &str, value: Option<&[u8]>) -> Result<(), Unread> {
        if key.starts_with(super::TASK_STATUS) && value.is_some_and(|value| self.is_stale_status(key, value))
        {
            return Ok(());
        }

        if let Some(previous) = self.entries.remove(key) {
            self.size_bytes -= key.len() + previous.len();
        }
        if let Some(value) = value {
            self.size_bytes += key.len() + value.len();
            self.entries.insert(key.to_owned(), value.to_vec());
        }

        if self.size_bytes > SIZE_BYTES_MAX {
            let message =
                format!("the stored state exceeds {} MiB; use `ottla connectors`", SIZE_BYTES_MAX >> 20);
            return Err(Unread::Unsupported(message));
        }
        Ok(())
    }

    /// In a rebalance, a task's former worker may report its end after the next worker has reported its start.
    fn is_stale_status(&self, key: &str, value: &[u8]) -> bool {
        let new: Value = serde_json::from_slice(value).unwrap_or_default();
        let current = self.get(key);
        new["state"] == "UNASSIGNED"
            && current["state"] == "RUNNING"
            && new["worker_id"] != current["worker_id"]
            && new["generation"].as_i64() <= current["generation"].as_i64()
    }
}
