//! Partitions that move between brokers, and limits for what is copied meanwhile.
//!
//! The limits are the configs that Kafka has for them: a rate of every broker, and on each topic the replicas that it holds
//! for. Kafka's own tools, and `ottla reassign`, see and remove the same ones.

use std::collections::{BTreeMap, BTreeSet};

use client::{
    AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource, ConfigSource, LogDir, LogDirReplica,
    Reassignment,
};
use env::Env;
use model::{ErrorCode, NodeId, PartitionIndex, TopicPartition};

use crate::RELOCATION_RATE;

/// The rates of all brokers, for leaders and for followers.
pub const RATES: [&str; 2] = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];
const LEADERS: &str = "leader.replication.throttled.replicas";
const FOLLOWERS: &str = "follower.replication.throttled.replicas";
const CORDONED: &str = "cordoned.log.dirs";

/// Where partitions are.
#[derive(Clone, Debug, Default)]
pub struct Layout {
    /// The brokers that serve, each with its rack.
    pub brokers: BTreeMap<NodeId, Option<String>>,
    /// The same of all that are registered.
    pub registered: BTreeMap<NodeId, Option<String>>,
    /// All partitions.
    pub partitions: BTreeMap<TopicPartition, Partition>,
    /// The brokers that have several log directories: the path of each, with the replicas that are in it or on their way there.
    pub log_dirs: BTreeMap<NodeId, BTreeMap<String, BTreeSet<TopicPartition>>>,
    /// What is left to copy of replicas that are on their way to another directory of their broker.
    pub relocations: BTreeMap<(TopicPartition, NodeId), u64>,
    /// The room in each log directory, by its broker and path, where that is told.
    usable_bytes: BTreeMap<(NodeId, String), u64>,
    /// The bytes of each replica.
    sizes: BTreeMap<(TopicPartition, NodeId), u64>,
}

impl Layout {
    /// Whether a broker's replica fits into one of its log directories, with a tenth more for indexes and what is written
    /// meanwhile.
    pub fn has_room(&self, at: &TopicPartition, broker: NodeId, path: &str) -> bool {
        let size_bytes = self.sizes.get(&(at.clone(), broker)).copied().unwrap_or_default();
        let usable = self.usable_bytes.get(&(broker, path.to_owned()));
        usable.is_none_or(|usable| size_bytes + size_bytes / 10 <= *usable)
    }
}

/// A partition in a [`Layout`].
#[derive(Clone, Debug)]
pub struct Partition {
    /// The replicas that it has, or will have when it has moved, the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// Those that have its records already.
    pub origin: Vec<NodeId>,
    /// Those that are in sync.
    pub in_sync: Vec<NodeId>,
    /// The one that the others copy from.
    pub leader: NodeId,
    /// The size of its leader's log.
    pub bytes: u64,
    /// What is left to copy, if it moves.
    pub left_bytes: Option<u64>,
}

/// Asks where all partitions are, and how large.
pub async fn layout<E: Env>(client: &Client<E>) -> Result<Layout, ClientError> {
    let mut layout = Layout::default();
    for (broker, is_fenced) in client.describe_cluster().await?.brokers {
        layout.registered.insert(broker.id, broker.rack.clone());
        if !is_fenced {
            layout.brokers.insert(broker.id, broker.rack);
        }
    }
    // First of all: a broker that hears late of the end of a move still tells of the replicas that it had meanwhile.
    let moving = client.list_partition_reassignments().await?;
    let ids: Vec<NodeId> = layout.brokers.keys().copied().collect();
    let mut sizes: BTreeMap<(TopicPartition, NodeId), u64> = BTreeMap::new();
    for (id, dirs) in client.describe_log_dirs(&ids).await {
        let dirs = dirs?;
        for replica in dirs.iter().flat_map(|dir| &dir.replicas) {
            let sizes = if replica.is_future { &mut layout.relocations } else { &mut sizes };
            sizes.insert(
                (replica.partition.clone(), id),
                u64::try_from(replica.size_bytes).unwrap_or_default(),
            );
        }
        if dirs.len() > 1 {
            let usable =
                |dir: &LogDir| Some(((id, dir.path.clone()), u64::try_from(dir.usable_bytes?).ok()?));
            layout.usable_bytes.extend(dirs.iter().filter_map(usable));
            let stays = |replica: &LogDirReplica| {
                replica.is_future || !layout.relocations.contains_key(&(replica.partition.clone(), id))
            };
            let dirs = dirs.into_iter().map(|dir| {
                (dir.path, dir.replicas.into_iter().filter(stays).map(|replica| replica.partition).collect())
            });
            layout.log_dirs.insert(id, dirs.collect());
        }
    }
    for (replica, bytes) in &mut layout.relocations {
        *bytes = sizes.get(replica).map_or(0, |whole| whole.saturating_sub(*bytes));
    }
    for (name, topic) in &client.all_topics().await?.topics {
        for partition in &topic.partitions {
            let at = TopicPartition::new(name.clone(), partition.index);
            let size = |id: &NodeId| sizes.get(&(at.clone(), *id)).copied().unwrap_or_default();
            let bytes = size(&partition.leader);
            let mut entry = Partition {
                replicas: partition.replicas.clone(),
                origin: partition.replicas.clone(),
                in_sync: partition.isr.clone(),
                leader: partition.leader,
                bytes,
                left_bytes: None,
            };
            if let Some(moving) = moving.get(&at) {
                entry.replicas = moving.target();
                entry.origin.retain(|id| !moving.adding.contains(id));
                let missing = moving.adding.iter().filter(|id| !partition.isr.contains(id));
                entry.left_bytes = Some(missing.map(|id| bytes.saturating_sub(size(id))).sum());
            }
            layout.partitions.insert(at, entry);
        }
    }
    Ok(Layout { sizes, ..layout })
}

/// How many replicas each partition of a topic has, given with the replicas listed of it; `None` when partitions differ, or
/// while it changes.
pub fn replication_factor<'a>(
    topic: &str,
    partitions: impl IntoIterator<Item = (PartitionIndex, &'a [NodeId])>,
    moving: &BTreeMap<TopicPartition, Reassignment>,
) -> Option<i16> {
    let counts = partitions.into_iter().flat_map(|(index, replicas)| {
        match moving.get(&TopicPartition::new(topic, index)) {
            Some(moving) => [moving.target().len(), moving.replicas.len() - moving.adding.len()],
            None => [replicas.len(); 2],
        }
    });
    let counts: BTreeSet<usize> = counts.collect();
    counts.first().filter(|_| counts.len() == 1).and_then(|count| i16::try_from(*count).ok())
}

/// Begins to move partitions to the replicas given, preferred leader first. Each broker copies `bytes_per_second` at most,
/// for those too that move already.
pub async fn start_moves<E: Env>(
    client: &Client<E>,
    layout: &Layout,
    targets: BTreeMap<TopicPartition, Vec<NodeId>>,
    bytes_per_second: u64,
) -> Result<(), ClientError> {
    let copies = targets.iter().filter_map(|(at, target)| {
        let Partition { origin, .. } = layout.partitions.get(at)?;
        Some((at, (origin.as_slice(), target.as_slice())))
    });
    limit_copies(client, &copies.collect(), bytes_per_second).await?;
    if targets.is_empty() {
        return Ok(());
    }
    let is_resized = |(at, target): (&TopicPartition, &Vec<NodeId>)| {
        layout.partitions.get(at).is_some_and(|partition| partition.replicas.len() != target.len())
    };
    let resizes = targets.iter().any(is_resized);
    let targets = targets.into_iter().map(|(at, target)| (at, Some(target))).collect();
    let started = client.alter_partition_reassignments(&targets, resizes).await;
    started.into_iter().try_for_each(|(_, outcome)| outcome)
}

/// Removes the limits of [`start_moves`], once nothing moves any more, and has partitions led by their preferred leaders.
pub async fn end_moves<E: Env>(client: &Client<E>) -> Result<(), ClientError> {
    let metadata = client.all_topics().await?;
    unlimit_copies(client, metadata.topics.keys().map(String::as_str)).await?;
    crate::return_leaders(client).await
}

/// Lets every broker send and fetch at most `bytes_per_second` for replicas that come. Of each partition `copies` has the
/// replicas that have its records, and those that it shall have.
pub async fn limit_copies<E: Env>(
    client: &Client<E>,
    copies: &BTreeMap<&TopicPartition, (&[NodeId], &[NodeId])>,
    bytes_per_second: u64,
) -> Result<(), ClientError> {
    alter(client, &limits(copies, bytes_per_second)).await
}

/// The errors that [`limit_copies`] would meet. Changes nothing.
pub async fn validate_copy_limits<E: Env>(
    client: &Client<E>,
    copies: &BTreeMap<&TopicPartition, (&[NodeId], &[NodeId])>,
    bytes_per_second: u64,
) -> Vec<ClientError> {
    let outcomes = client.incremental_alter_configs(&limits(copies, bytes_per_second), true).await;
    outcomes.into_iter().filter_map(|(_, outcome)| outcome.err()).collect()
}

fn limits(
    copies: &BTreeMap<&TopicPartition, (&[NodeId], &[NodeId])>,
    bytes_per_second: u64,
) -> BTreeMap<ConfigResource, Vec<AlterConfig>> {
    let change = |name: &str, op, value| AlterConfig { name: name.to_owned(), op, value: Some(value) };
    // By topic: who sends, and who fetches.
    let mut replicas: BTreeMap<&str, [Vec<String>; 2]> = BTreeMap::new();
    for (at, (origin, target)) in copies {
        let name = |id: &NodeId| format!("{}:{id}", at.partition);
        let mut added = target.iter().filter(|id| !origin.contains(id)).map(name).peekable();
        if added.peek().is_some() {
            let [leaders, followers] = replicas.entry(&at.topic).or_default();
            leaders.extend(origin.iter().map(name));
            followers.extend(added);
        }
    }
    let of_topic = |(topic, lists): (&str, [Vec<String>; 2])| {
        // Beside those of others that are under way.
        let lists = [LEADERS, FOLLOWERS].into_iter().zip(lists);
        let lists = lists.map(|(name, list)| change(name, AlterConfigOp::Append, list.join(",")));
        (ConfigResource::topic(topic), lists.collect())
    };
    let rates = RATES.map(|name| change(name, AlterConfigOp::Set, bytes_per_second.to_string()));
    replicas.into_iter().map(of_topic).chain([(ConfigResource::broker(None), rates.into())]).collect()
}

/// Removes the limits of all brokers and of `topics`; whether there were any.
pub async fn unlimit_copies<E: Env>(
    client: &Client<E>,
    topics: impl Iterator<Item = &str>,
) -> Result<bool, ClientError> {
    let resources: Vec<ConfigResource> =
        topics.map(ConfigResource::topic).chain([ConfigResource::broker(None)]).collect();
    let keys: Vec<String> =
        RATES.into_iter().chain([LEADERS, FOLLOWERS, RELOCATION_RATE]).map(str::to_owned).collect();
    let mut deletions = BTreeMap::new();
    for (resource, entries) in client.describe_configs(&resources, Some(&keys), false).await {
        let entries = match entries {
            Ok(entries) => entries,
            // A topic takes its limits along.
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => continue,
            Err(error) => return Err(error),
        };
        let set = entries
            .into_iter()
            .filter(|entry| matches!(entry.source, ConfigSource::Topic | ConfigSource::DynamicDefaultBroker));
        let delete = |name| AlterConfig { name, op: AlterConfigOp::Delete, value: None };
        let set: Vec<AlterConfig> = set.map(|entry| delete(entry.name)).collect();
        if !set.is_empty() {
            deletions.insert(resource, set);
        }
    }
    if !deletions.is_empty() {
        alter(client, &deletions).await?;
    }
    Ok(!deletions.is_empty())
}

/// Has the controller place no new partitions on these brokers (KIP-1066), or, if that is not `wanted`, do so again.
pub async fn cordon<E: Env>(client: &Client<E>, brokers: &[NodeId], wanted: bool) -> Result<(), ClientError> {
    let resources: Vec<ConfigResource> = brokers.iter().map(|id| ConfigResource::broker(Some(*id))).collect();
    for (resource, entries) in client.describe_configs(&resources, Some(&[CORDONED.to_owned()]), false).await
    {
        let is_cordoned =
            entries?.iter().any(|entry| entry.value.as_ref().is_some_and(|dirs| !dirs.is_empty()));
        let (op, value) = match (is_cordoned, wanted) {
            (false, true) => (AlterConfigOp::Set, Some("*".to_owned())),
            (true, false) => (AlterConfigOp::Delete, None),
            _ => continue,
        };
        alter(client, &[(resource, vec![AlterConfig { name: CORDONED.to_owned(), op, value }])].into())
            .await?;
    }
    Ok(())
}

pub(crate) async fn alter<E: Env>(
    client: &Client<E>,
    configs: &BTreeMap<ConfigResource, Vec<AlterConfig>>,
) -> Result<(), ClientError> {
    let outcomes = client.incremental_alter_configs(configs, false).await;
    outcomes.into_iter().try_for_each(|(_, outcome)| outcome)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_has_as_many_replicas_as_each_partition_has_and_keeps() {
        let ids = [1, 2, 3, 4].map(NodeId);
        let moving = |adding: &[NodeId], removing: &[NodeId]| {
            let moving =
                Reassignment { replicas: ids.to_vec(), adding: adding.into(), removing: removing.into() };
            let at = TopicPartition::new("t", PartitionIndex(1));
            let partitions = [(PartitionIndex(0), &ids[..3]), (PartitionIndex(1), &ids[..])];
            replication_factor("t", partitions, &[(at, moving)].into())
        };
        assert_eq!(moving(&ids[3..], &ids[..1]), Some(3));
        assert_eq!(moving(&ids[3..], &[]), None);
        assert_eq!(moving(&[], &ids[..1]), None);
        assert_eq!(replication_factor("t", [], &BTreeMap::new()), None);
    }

    #[test]
    fn limits_name_who_sends_and_who_fetches() {
        let at = |partition| TopicPartition::new("t", PartitionIndex(partition));
        let (moving, reordered) = (at(4), at(5));
        let ids = [1, 2, 3].map(NodeId);
        let copies =
            [(&moving, (&ids[..2], &ids[1..])), (&reordered, (&ids[..], &ids[..]))].into_iter().collect();
        let limits = limits(&copies, 1000);
        let told: Vec<String> = limits
            .iter()
            .flat_map(|(resource, changes)| changes.iter().map(move |change| (resource, change)))
            .map(|(resource, change)| {
                format!("{resource} {} {}", change.name, change.value.as_deref().unwrap_or_default())
            })
            .collect();
        assert_eq!(
            told,
            [
                "topic t leader.replication.throttled.replicas 4:1,4:2",
                "topic t follower.replication.throttled.replicas 4:3",
                "all brokers leader.replication.throttled.rate 1000",
                "all brokers follower.replication.throttled.rate 1000",
            ]
        );
    }
}
