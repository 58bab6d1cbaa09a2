//! Checks that a compacted topic holds the latest value of each key, however often it is cleaned.
//!
//! A write with an unknown outcome may still be applied much later, so its key is no longer checked, and a new key
//! replaces it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::{Client, IsolationLevel};
use env::Env;
use model::TopicPartition;
use parking_lot::Mutex;
use records::{BatchBuilder, Compression};
use sim_world::SimEnv;

use super::WorkloadContext;
use super::read::{bounds, read_to_end};
use super::restored::{KeyedWrite, KeyedWrites};
use super::write::produce;
use crate::value::Value;

/// How many keys there are at a time.
const KEYS_MAX: usize = 6;

/// The writer id of the table's values.
const WRITER: u32 = 50;

/// The expected latest value of each key; `None` for a deleted key.
#[derive(Clone)]
pub(crate) struct Table {
    pub(super) partition: TopicPartition,
    /// The acknowledged writes of the keys that have had no other.
    pub(super) writes: Arc<Mutex<KeyedWrites>>,
    known: Arc<Mutex<BTreeMap<String, Option<Value>>>>,
}

impl Table {
    /// An empty table in a partition of a compacted topic.
    pub(crate) fn new(partition: TopicPartition) -> Self {
        Self { partition, writes: Arc::default(), known: Arc::default() }
    }

    /// Repeatedly writes, deletes and checks keys.
    pub(crate) async fn run(self, context: WorkloadContext) {
        let mut rng = context.rng();
        let client = context.client();
        let mut number = 0;
        while context.is_running() {
            context.pause(&mut rng, Duration::from_millis(300)).await;
            if rng.one_in(20) {
                if self.check(&context, &client).await {
                    context.succeeded("read-table");
                }
                continue;
            }

            number += 1;
            let keys: Vec<String> = self.known.lock().keys().cloned().collect();
            let key = if keys.len() < KEYS_MAX { format!("key-{number}") } else { rng.choose(&keys).clone() };
            let value = (!rng.one_in(8)).then_some(Value { writer: WRITER, number });
            let is_written = self.write(&context, &client, &key, value).await;

            let mut known = self.known.lock();
            if is_written {
                known.insert(key, value)
            } else {
                known.remove(&key)
            };
            drop(known);
            if is_written {
                context.succeeded("write-table");
            }
        }
    }

    async fn write(
        &self,
        context: &WorkloadContext,
        client: &Client<SimEnv>,
        key: &str,
        value: Option<Value>,
    ) -> bool {
        let mut batch = BatchBuilder::new().compression(Compression::None, None);
        let encoded = value.map(Value::encode);
        batch.push(context.env.wall_clock(), Some(key.as_bytes()), encoded.as_deref(), &[]);

        let known = context.history.known_bounds(&self.partition);
        let Ok(offset) = produce(client, &self.partition, None, batch.build(), -1).await else {
            self.writes.lock().remove(key);
            return false;
        };

        self.writes.lock().entry(key.to_owned()).or_default().push(KeyedWrite {
            offset,
            value,
            is_certain: true,
            ended_by: Some(offset.plus(1)),
        });
        context.history.ended_at(&self.partition, known, offset.plus(1));
        true
    }

    /// The final check of the table.
    pub(crate) async fn check_all(&self, context: &WorkloadContext) {
        let client = context.client();
        while !self.check(context, &client).await {
            context.env.sleep(Duration::from_millis(100)).await;
        }
    }

    /// Checks the latest values against the expected ones. Returns `false` if the read failed.
    async fn check(&self, context: &WorkloadContext, client: &Client<SimEnv>) -> bool {
        let known = self.known.lock().clone();
        let mut newest = BTreeMap::new();
        let Some(offsets) = bounds(context, client, &self.partition).await else { return false };
        let read = read_to_end(
            context,
            client,
            &self.partition,
            offsets,
            IsolationLevel::ReadUncommitted,
            |fetched| {
                for record in fetched.records() {
                    let record = record.unwrap_or_else(|error| panic!("changed: {error}"));
                    let key = String::from_utf8_lossy(&record.key.unwrap_or_default()).into_owned();
                    newest.insert(key, record.value.as_deref().and_then(Value::decode));
                }
            },
        );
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
