//! Topics come, change and go, also under names that there were before, and are what was acknowledged last whenever they are
//! looked at: partitions, configuration, how many records there are, and what a group has committed.
//!
//! A change whose outcome is unknown may still happen much later, so its topic is looked at no more, and another name
//! takes its place.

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

use super::Desk;
use super::write::{batch_of, produce};
use crate::rng::Rng;
use crate::sim_env::SimEnv;
use crate::value::Value;

/// How the names of these topics begin.
pub(crate) const PASSING_PREFIX: &str = "topic-";

/// How many topics there are at a time.
const TOPICS_MAX: usize = 4;

/// How many partitions a topic gets at most: followers ask for each of them again and again.
const PARTITIONS_MAX: i32 = 4;

/// Brokers learn of a change after it is acknowledged, and one that is cut off may answer clients still: so often an old
/// answer is taken for one that is late.
const OLD_ANSWERS_MAX: u32 = 300;

/// The config that is changed.
const CONFIG: &str = "max.message.bytes";

/// The group that commits offsets of these topics; it has no members.
const GROUP: &str = "notes";

/// Who writes to them.
const WRITER: u32 = 40;

/// What is known of the topics, by name; `None` for those that were deleted.
#[derive(Clone)]
pub(crate) struct Topics {
    known: Arc<Mutex<BTreeMap<String, Option<Topic>>>>,
    /// Who looks: it may know other leaders and coordinators than who changes, and asks them as long as they answer.
    observer: Client<SimEnv>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Topic {
    id: Uuid,
    partitions_count: i32,
    config: Option<String>,
    /// Where its first partition ends.
    end: Offset,
    /// What the group has committed there.
    committed: Option<Offset>,
}

/// Creates, changes, deletes and looks.
pub(crate) async fn change_topics(desk: Desk, topics: Topics) {
    let mut rng = desk.rng();
    let client = desk.client_without_retries();
    let mut names_count = 0;
    while desk.is_running() {
        desk.pause(&mut rng, Duration::from_millis(200)).await;
        let known = topics.known.lock().clone();
        let (present, gone): (Vec<_>, Vec<_>) = known.into_iter().partition(|(_, topic)| topic.is_some());
        // A name that is free is soon taken again, while some node may not have heard of what it stood for.
        if present.is_empty() || present.len() < TOPICS_MAX && rng.one_in(if gone.is_empty() { 4 } else { 2 })
        {
            let name = match gone.is_empty() {
                true => {
                    names_count += 1;
                    format!("{PASSING_PREFIX}{names_count}")
                }
                false => rng.choose(&gone).0.clone(),
            };
            let created = create(&desk, &client, &name, &mut rng).await;
            topics.learn(&desk, name, created.map(Some));
            continue;
        }
        let (name, Some(topic)) = rng.choose(&present).clone() else { continue };
        if rng.one_in(4) {
            if topics.look(&desk, &name).await {
                desk.succeeded("describe-topic");
            }
            continue;
        }
        let changed = change(&desk, &client, &name, topic, &mut rng).await;
        if changed.is_none() {
            // It is of no more use.
            client.delete_topics(std::slice::from_ref(&name)).await;
        }
        topics.learn(&desk, name, changed);
    }
}

/// Lets a topic do with one replica once too few are in sync, as people do in an outage.
pub(crate) async fn relax_isr_min(desk: Desk, topic: &str) {
    while !desk.agreement.witness.partitions.lock().has_eligible(topic) {
        desk.env.sleep(Duration::from_millis(500)).await;
    }
    let (name, value) = ("min.insync.replicas".to_owned(), Some("1".to_owned()));
    let changes = [(ConfigResource::topic(topic), vec![AlterConfig { name, op: AlterConfigOp::Set, value }])];
    desk.client().incremental_alter_configs(&changes.into(), false).await;
}

/// Changes a topic in some way; what it is then, unless that is not known.
async fn change(
    desk: &Desk,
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
            let wanted =
                NewPartitions { topic: name.to_owned(), count: topic.partitions_count, assignments: None };
            let added = client.create_partitions(&[wanted], false).await;
            added.into_iter().all(|(_, outcome)| outcome.is_ok())
        }
        1 | 2 => {
            let value = rng.range(1_000_000..2_000_000).to_string();
            let change =
                AlterConfig { name: CONFIG.to_owned(), op: AlterConfigOp::Set, value: Some(value.clone()) };
            let changes = BTreeMap::from([(ConfigResource::topic(name), vec![change])]);
            topic.config = Some(value);
            let altered = client.incremental_alter_configs(&changes, false).await;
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
            let batch = batch_of(&values, Compression::None, desk.env.wall_clock());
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

async fn create(desk: &Desk, client: &Client<SimEnv>, name: &str, rng: &mut Rng) -> Option<Topic> {
    let partitions_count = rng.range(1..4) as i32;
    let config = rng.one_in(2).then(|| rng.range(1_000_000..2_000_000).to_string());
    let wanted = CreateTopic {
        name: name.to_owned(),
        partition_count: Some(partitions_count),
        replication_factor: Some(desk.replicas_count),
        configs: config.iter().map(|value| (CONFIG.to_owned(), value.clone())).collect(),
        ..CreateTopic::default()
    };
    let created = client.create_topics(&[wanted], false).await;
    let (_, created) = created.into_iter().next()?;
    let created = created.ok()?;
    desk.history.topic_created(name, created.id);
    Some(Topic { id: created.id, partitions_count, config, end: Offset(0), committed: None })
}

impl Topics {
    pub(crate) fn new(desk: &Desk) -> Self {
        Self { known: Arc::default(), observer: desk.client() }
    }

    /// A change was acknowledged; `None` when its outcome is not known.
    fn learn(&self, desk: &Desk, name: String, outcome: Option<Option<Topic>>) {
        match outcome {
            Some(topic) => {
                self.known.lock().insert(name, topic);
                desk.succeeded("change-topic");
            }
            None => {
                self.known.lock().remove(&name);
            }
        }
    }

    /// Looks at all topics, in the end.
    pub(crate) async fn look_at_all(&self, desk: &Desk) {
        let names: Vec<String> = self.known.lock().keys().cloned().collect();
        for name in names {
            while !self.look(desk, &name).await {
                desk.env.sleep(Duration::from_millis(100)).await;
            }
        }
    }

    /// Whether the topic was seen to be what it should be; `false` when no answer came.
    async fn look(&self, desk: &Desk, name: &str) -> bool {
        let expected = self.known.lock().get(name).cloned().flatten();
        let mut seen = None;
        for _ in 0..OLD_ANSWERS_MAX {
            let Some(found) = describe(&self.observer, name, expected.as_ref()).await else { return false };
            if found == expected {
                return true;
            }
            seen = Some(found);
            desk.env.sleep(Duration::from_millis(100)).await;
        }
        panic!("metadata: {name} should be {expected:?} and is {seen:?}");
    }
}

/// The topic as brokers know it (`None` inside: not at all), as far as it is expected to be there.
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
        let configs = client.describe_configs(&[ConfigResource::topic(name)], Some(&keys), false).await;
        let (_, entries) = configs.into_iter().next()?;
        let mut entries = entries.ok()?.into_iter();
        found.config =
            entries.find(|entry| entry.name == CONFIG && entry.source.is_own()).and_then(|e| e.value);
        let first = TopicPartition::new(name, PartitionIndex(0));
        let wanted = BTreeMap::from([(first.clone(), OffsetSpec::Latest)]);
        let (_, end) =
            client.list_offsets(&wanted, IsolationLevel::ReadUncommitted).await.into_iter().next()?;
        found.end = end.ok()?.offset?;
        let committed = client.fetch_offsets(GROUP, Some(std::slice::from_ref(&first))).await.ok()?;
        found.committed = committed.get(&first).map(|commit| commit.offset);
    }
    Some(Some(found))
}
