//! A compacted topic holds the newest value of each key, however often it is cleaned.
//!
//! A write whose outcome is unknown may still happen much later, so its key is looked at no more, and another takes its
//! place.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::Client;
use env::Env;
use model::TopicPartition;
use parking_lot::Mutex;
use records::{BatchBuilder, Compression};

use super::Desk;
use super::read::{bounds, read_to_end};
use super::write::produce;
use crate::sim_env::SimEnv;
use crate::value::Value;

/// How many keys there are at a time.
const KEYS_MAX: usize = 6;

/// Who writes to the table.
const WRITER: u32 = 50;

/// What is known of the newest values, by key; `None` for those that were deleted.
#[derive(Clone)]
pub(crate) struct Table {
    partition: TopicPartition,
    known: Arc<Mutex<BTreeMap<String, Option<Value>>>>,
}

impl Table {
    /// An empty one, in a partition of a compacted topic.
    pub(crate) fn new(partition: TopicPartition) -> Self {
        Self { partition, known: Arc::default() }
    }

    /// Writes, deletes and reads, again and again.
    pub(crate) async fn keep(self, desk: Desk) {
        let mut rng = desk.rng();
        let client = desk.client();
        let mut number = 0;
        while desk.is_running() {
            desk.pause(&mut rng, Duration::from_millis(300)).await;
            if rng.one_in(20) {
                if self.look(&desk, &client).await {
                    desk.succeeded("read-table");
                }
                continue;
            }
            number += 1;
            let keys: Vec<String> = self.known.lock().keys().cloned().collect();
            let key = if keys.len() < KEYS_MAX { format!("key-{number}") } else { rng.choose(&keys).clone() };
            let value = (!rng.one_in(8)).then_some(Value { writer: WRITER, number });
            let is_written = self.write(&desk, &client, &key, value).await;
            let mut known = self.known.lock();
            match is_written {
                true => known.insert(key, value),
                false => known.remove(&key),
            };
            drop(known);
            if is_written {
                desk.succeeded("write-table");
            }
        }
    }

    async fn write(&self, desk: &Desk, client: &Client<SimEnv>, key: &str, value: Option<Value>) -> bool {
        let mut batch = BatchBuilder::new().compression(Compression::None, None);
        let value = value.map(Value::encode);
        batch.push(desk.env.wall_clock(), Some(key.as_bytes()), value.as_deref(), &[]);
        let known = desk.history.known_bounds(&self.partition);
        let Ok(offset) = produce(client, &self.partition, None, batch.build(), -1).await else {
            return false;
        };
        desk.history.ended_at(&self.partition, known, offset.plus(1));
        true
    }

    /// Reads the table, in the end.
    pub(crate) async fn look_at_all(&self, desk: &Desk) {
        let client = desk.client();
        while !self.look(desk, &client).await {
            desk.env.sleep(Duration::from_millis(100)).await;
        }
    }

    /// Whether the newest values were seen to be what was written; `false` when no answer came.
    async fn look(&self, desk: &Desk, client: &Client<SimEnv>) -> bool {
        let known = self.known.lock().clone();
        let mut newest = BTreeMap::new();
        let Some(offsets) = bounds(desk, client, &self.partition).await else { return false };
        let read = read_to_end(desk, client, &self.partition, offsets, |fetched| {
            for record in fetched.records() {
                let record = record.unwrap_or_else(|error| panic!("changed: {error}"));
                let key = String::from_utf8_lossy(&record.key.unwrap_or_default()).into_owned();
                newest.insert(key, record.value.as_deref().and_then(Value::decode));
            }
        });
        if read.await.is_err() {
            return false;
        }
        for (key, value) in known {
            let found = newest.get(&key).copied().flatten();
            assert!(found == value, "newest value: {key} should be {value:?} and is {found:?}");
        }
        true
    }
}
