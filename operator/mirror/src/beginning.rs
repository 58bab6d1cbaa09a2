//! Where copies begin with `startFrom: Latest`: at the ends that the source's partitions had when the link first ran.

use client::{ClientError, Topic};
use env::Env;
use model::{TopicPartition, Uuid};
use serde::{Deserialize, Serialize};

use crate::lag::stable_offsets;
use crate::link::Session;
use crate::store::{Pair, Store};

/// The key of the state record that shows that the link has run before.
const INITIALIZED: &str = "initialized";

/// The log ends that one source topic had when the link first ran.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Beginning {
    source_topic_id: String,
    /// The end of each partition; -1 for one that was unavailable, whose copy begins wherever it
    /// ends when it is started.
    offsets: Vec<i64>,
    /// Whether a copy has begun at these offsets. A later copy of the topic gets all records.
    is_used: bool,
}

fn key(topic: &str) -> String {
    format!("beginning/{topic}")
}

impl Beginning {
    pub(crate) fn for_topic<E: Env>(store: &Store<E>, topic: &str, id: Uuid) -> Option<Self> {
        store.get::<Self>(&key(topic)).filter(|beginning| beginning.source_topic_id == id.to_string())
    }

    pub(crate) fn offset(&self, partition: i32) -> Option<i64> {
        self.offsets.get(usize::try_from(partition).ok()?).copied().filter(|offset| *offset >= 0)
    }

    /// The number of partitions in which a new copy of the topic skips records.
    pub(crate) fn partitions<E: Env>(store: &Store<E>, topic: &Topic) -> i32 {
        Self::for_topic(store, &topic.name, topic.id)
            .filter(|it| !it.is_used)
            .map_or(0, |it| it.offsets.len() as i32)
    }

    /// The record that marks the offsets as used, to be stored once a copy exists; `None` if there
    /// is nothing to mark.
    pub(crate) fn used<E: Env>(store: &Store<E>, topic: &str, id: Uuid) -> Option<Pair> {
        let unused = Self::for_topic(store, topic, id).filter(|it| !it.is_used)?;
        Some(store.record(key(topic), &Self { is_used: true, ..unused }))
    }
}

/// At the link's first run, stores the ends of `topics`. Later runs store nothing, so a topic that
/// appears later is copied from its start.
pub(crate) async fn initialize<E: Env>(
    session: &Session<'_, E>,
    topics: &[&Topic],
) -> Result<(), ClientError> {
    let store = &session.store;
    if store.get::<bool>(INITIALIZED).is_some() {
        return Ok(());
    }

    let partitions = |topic: &Topic| {
        Vec::from_iter(
            topic.partitions.iter().map(|partition| TopicPartition::new(&topic.name, partition.index)),
        )
    };
    let all: Vec<TopicPartition> = topics.iter().flat_map(|topic| partitions(topic)).collect();
    let ends = stable_offsets(&session.link.source, &all).await;
    let record = |topic: &&Topic| {
        let end = |topic_partition| ends.get(topic_partition).and_then(|end| end.clone().ok()).unwrap_or(-1);
        let offsets = partitions(topic).iter().map(end).collect();
        store.record(
            key(&topic.name),
            &Beginning { source_topic_id: topic.id.to_string(), offsets, is_used: false },
        )
    };
    let records = topics.iter().map(record).chain([store.record(INITIALIZED.to_owned(), &true)]);
    store.put(&records.collect::<Vec<_>>()).await
}
