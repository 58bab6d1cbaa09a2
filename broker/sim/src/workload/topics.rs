//! Creates, alters, deletes and recreates topics, and checks that each matches the last acknowledged change: its
//! partitions, config, end offset and committed group offset.
//!
//! A change with an unknown outcome may still be applied much later, so its topic is no longer checked, and a new name
//! replaces it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::{
    AlterConfig, AlterConfigOp, Client, ConfigResource, CreateTopic, IsolationLevel, NewPartitions,
    OffsetCommit, OffsetSpec,
};
use env::Env;
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition, Uuid};
use parking_lot::Mutex;
use records::Compression;
use sim_world::{Rng, SimEnv};

use super::WorkloadContext;
use super::write::{batch_of, produce};
use crate::value::Value;

/// The name prefix of these topics.
pub(crate) const TRANSIENT_TOPIC_PREFIX: &str = "topic-";

/// How many topics there are at a time.
const TOPICS_MAX: usize = 4;

/// The maximum number of partitions of a topic, kept low because followers fetch each of them continuously.
const PARTITIONS_MAX: i32 = 4;

/// How many stale responses a check tolerates. Brokers learn of a change after it is acknowledged, and a partitioned
/// broker may still respond to clients.
const STALE_RESPONSES_MAX: u32 = 300;

/// The config that is changed.
const CONFIG: &str = "max.message.bytes";

/// The group that commits offsets of these topics; it has no members.
const GROUP: &str = "notes";

/// The writer id of these topics' values.
const WRITER: u32 = 40;

/// The expected state of each topic, by name; `None` for a deleted topic.
#[derive(Clone)]
pub(crate) struct Topics {
    known: Arc<Mutex<BTreeMap<String, Option<Topic>>>>,
    /// The client that checks. It may have cached other leaders and coordinators than the client that makes changes, and
    /// uses them for as long as they respond.
    observer: Client<SimEnv>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Topic {
    id: Uuid,
    partitions_count: i32,
    config: Option<String>,
    /// The end offset of its first partition.
    end: Offset,
    /// The group's committed offset in that partition.
    committed: Option<Offset>,
}

/// Repeatedly creates, alters, deletes and checks topics.
pub(crate) async fn change_topics(context: WorkloadContext, topics: Topics) {
    let mut rng = context.rng();
    let client = context.client_without_retries();
    let mut names_count = 0;
    while context.is_running() {
        context.pause(&mut rng, Duration::from_millis(200)).await;
        let known = topics.known.lock().clone();
        let (present, deleted): (Vec<_>, Vec<_>) = known.into_iter().partition(|(_, topic)| topic.is_some());

        // A deleted name is reused soon, while some node may not know of the deletion yet.
        if present.is_empty()
            || present.len() < TOPICS_MAX && rng.one_in(if deleted.is_empty() { 4 } else { 2 })
        {
            let name = if deleted.is_empty() {
                names_count += 1;
                format!("{TRANSIENT_TOPIC_PREFIX}{names_count}")
            } else {
                rng.choose(&deleted).0.clone()
            };
            let created = create(&context, &client, &name, &mut rng).await;
            topics.record_outcome(&context, name, created.map(Some));
            continue;
        }

        let (name, Some(topic)) = rng.choose(&present).clone() else { continue };
        if rng.one_in(4) {
            if topics.check(&context, &name).await {
                context.succeeded("describe-topic");
            }
            continue;
        }

        let changed = change(&context, &client, &name, topic, &mut rng).await;
        if changed.is_none() {
            // Its state is unknown, so it can no longer be checked.
            client.delete_topics(std::slice::from_ref(&name)).await;
        }

        topics.record_outcome(&context, name, changed);
    }
}

/// Lowers `min.insync.replicas` to 1 once the topic is below its minimum ISR, as an admin would in an outage.
pub(crate) async fn relax_isr_min(context: WorkloadContext, topic: &str) {
    while !context.agreement.checker.partitions.lock().has_elr_members(topic) {
        context.env.sleep(Duration::from_millis(500)).await;
    }
    let name = "min.insync.replicas".to_owned();
    let value = Some("1".to_owned());
    let changes = [(ConfigResource::topic(topic), vec![AlterConfig { name, op: AlterConfigOp::Set, value }])];
    context.client().incremental_alter_configs(&changes.into(), /* validate_only */ false).await;
}

/// Makes a random change to a topic. Returns its new state, or `None` if the outcome is unknown.
async fn change(
    context: &WorkloadContext,
    client: &Client<SimEnv>,
    name: &str,
    mut topic: Topic,
    rng: &mut Rng,
) -> Option<Option<Topic>> {
    let first = TopicPartition::new(name, PartitionIndex(0));
    let is_done = match rng.below(6) {
        0 => {
            let deleted = client.delete_topics(&[name.to_owned()]).await;
            return deleted.into_iter().all(|(_, outcome)| outcome.is_ok()).then_some(None);
        }
        1 if topic.partitions_count < PARTITIONS_MAX => {
            topic.partitions_count += 1;
            let expected =
                NewPartitions { topic: name.to_owned(), count: topic.partitions_count, assignments: None };
            let added = client.create_partitions(&[expected], /* validate_only */ false).await;
            added.into_iter().all(|(_, outcome)| outcome.is_ok())
        }
        1 | 2 => {
            let value = rng.range(1_000_000..2_000_000).to_string();
            let change =
                AlterConfig { name: CONFIG.to_owned(), op: AlterConfigOp::Set, value: Some(value.clone()) };
            let changes = BTreeMap::from([(ConfigResource::topic(name), vec![change])]);
            topic.config = Some(value);
            let altered = client.incremental_alter_configs(&changes, /* validate_only */ false).await;
            altered.into_iter().all(|(_, outcome)| outcome.is_ok())
        }
        3 if topic.committed.is_some() => {
            topic.committed = None;
            let deleted = client.delete_offsets(GROUP, &[first]).await;
            deleted.into_iter().all(|(_, outcome)| outcome.is_ok())
        }
        3 => {
            let offset = Offset(rng.range(1..1_000) as i64);
            topic.committed = Some(offset);
            let commit = OffsetCommit { topic_id: topic.id, ..OffsetCommit::from(offset) };
            let offsets = BTreeMap::from([(first, commit)]);
            let committed = client.commit_offsets(GROUP, &offsets).await;
            committed.into_iter().all(|(_, outcome)| outcome.is_ok())
        }
        _ => {
            let values: Vec<Value> =
                (0..rng.range(1..4)).map(|number| Value { writer: WRITER, number: number as u32 }).collect();
            let batch = batch_of(&values, Compression::None, context.env.wall_clock());
            let base = produce(client, &first, Some(topic.id), batch, -1).await.ok()?;
            assert!(
                base == topic.end,
                "log end: {name} ended at {}, and the next record is at {base}",
                topic.end
            );
            topic.end = base.plus(values.len() as i64);
            true
        }
    };
    is_done.then_some(Some(topic))
}

async fn create(
    context: &WorkloadContext,
    client: &Client<SimEnv>,
    name: &str,
    rng: &mut Rng,
) -> Option<Topic> {
    let partitions_count = rng.range(1..4) as i32;
    let config = rng.one_in(2).then(|| rng.range(1_000_000..2_000_000).to_string());
    let expected = CreateTopic {
        name: name.to_owned(),
        partition_count: Some(partitions_count),
        replication_factor: Some(context.replicas_count),
        configs: config.iter().map(|value| (CONFIG.to_owned(), value.clone())).collect(),
        ..CreateTopic::default()
    };

    let created = client.create_topics(&[expected], /* validate_only */ false).await;
    let (_, created) = created.into_iter().next()?;
    let created = created.ok()?;
    context.history.topic_created(name, created.id);
    Some(Topic { id: created.id, partitions_count, config, end: Offset(0), committed: None })
}

impl Topics {
    pub(crate) fn new(context: &WorkloadContext) -> Self {
        Self { known: Arc::default(), observer: context.client() }
    }

    /// Records the outcome of a change; `None` if it is unknown.
    fn record_outcome(&self, context: &WorkloadContext, name: String, outcome: Option<Option<Topic>>) {
        match outcome {
            Some(topic) => {
                self.known.lock().insert(name, topic);
                context.succeeded("change-topic");
            }
            None => {
                self.known.lock().remove(&name);
            }
        }
    }

    /// The final check of all topics.
    pub(crate) async fn check_all(&self, context: &WorkloadContext) {
        let names: Vec<String> = self.known.lock().keys().cloned().collect();
        for name in names {
            while !self.check(context, &name).await {
                context.env.sleep(Duration::from_millis(100)).await;
            }
        }
    }

    /// Checks a topic against its expected state. Returns `false` if a request failed.
    async fn check(&self, context: &WorkloadContext, name: &str) -> bool {
        let expected = self.known.lock().get(name).cloned().flatten();
        let mut seen = None;
        for _ in 0..STALE_RESPONSES_MAX {
            let Some(found) = describe(&self.observer, name, expected.as_ref()).await else { return false };
            if found == expected {
                return true;
            }
            seen = Some(found);
            context.env.sleep(Duration::from_millis(100)).await;
        }
        panic!("metadata: {name} should be {expected:?} and is {seen:?}");
    }
}

/// The topic as the brokers describe it; the inner `None` means that it does not exist. Its config and offsets are
/// fetched only if it is expected to exist.
async fn describe(client: &Client<SimEnv>, name: &str, expected: Option<&Topic>) -> Option<Option<Topic>> {
    let (_, described) = client.describe_topics(&[name.to_owned()]).await.into_iter().next()?;
    let described = match described {
        Ok(described) => described,
        Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => return Some(None),
        Err(_) => return None,
    };

    let partitions_count = described.partitions.len() as i32;
    let mut found =
        Topic { id: described.id, partitions_count, config: None, end: Offset(0), committed: None };
    if expected.is_some() {
        let keys = [CONFIG.to_owned()];
        let configs = client
            .describe_configs(
                &[ConfigResource::topic(name)],
                Some(&keys),
                /* with_documentation */ false,
            )
            .await;
        let (_, entries) = configs.into_iter().next()?;
        let mut entries = entries.ok()?.into_iter();
        found.config =
            entries.find(|entry| entry.name == CONFIG && entry.source.is_own()).and_then(|e| e.value);

        let first = TopicPartition::new(name, PartitionIndex(0));
        let desired = BTreeMap::from([(first.clone(), OffsetSpec::Latest)]);
        let (_, end) =
            client.list_offsets(&desired, IsolationLevel::ReadUncommitted).await.into_iter().next()?;
        found.end = end.ok()?.offset?;
        let committed = client.fetch_offsets(GROUP, Some(std::slice::from_ref(&first))).await.ok()?;
        found.committed = committed.get(&first).map(|commit| commit.offset);
    }
    Some(Some(found))
}
