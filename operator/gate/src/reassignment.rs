//! Partition reassignment and its replication throttles.
//!
//! The throttles are Kafka's own configs: a rate for all brokers, and on each topic the list of throttled replicas.
//! Kafka's tools and `ottla reassign` see and remove the same ones.

use std::collections::{BTreeMap, BTreeSet};

use client::{
    AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource, ConfigSource, LogDir, LogDirReplica,
    Reassignment,
};
use env::Env;
use model::{ErrorCode, NodeId, PartitionIndex, TopicPartition, VolumeSpace};

use crate::RELOCATION_RATE;

/// The config keys of the leader and follower throttle rates.
pub const THROTTLE_RATES: [&str; 2] =
    ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];
const LEADER_THROTTLED_REPLICAS: &str = "leader.replication.throttled.replicas";
const FOLLOWER_THROTTLED_REPLICAS: &str = "follower.replication.throttled.replicas";
const CORDONED: &str = "cordoned.log.dirs";
/// The lowest `metadata.version` with cordons.
const CORDONS_FROM: i16 = 30;

/// The placement and sizes of all partitions.
#[derive(Clone, Debug, Default)]
pub struct Layout {
    /// The unfenced brokers, each with its rack.
    pub brokers: BTreeMap<NodeId, Option<String>>,
    /// All registered brokers, each with its rack.
    pub registered: BTreeMap<NodeId, Option<String>>,
    /// All partitions.
    pub partitions: BTreeMap<TopicPartition, Partition>,
    /// See [`crate::leader_zones`].
    pub leader_zones: BTreeMap<String, BTreeSet<NodeId>>,
    /// For each broker with several log directories: the path of each, with the replicas that are in it or moving to it.
    pub log_dirs: BTreeMap<NodeId, BTreeMap<String, BTreeSet<TopicPartition>>>,
    /// The bytes left to copy for each replica that is moving to another log directory of its broker.
    pub relocations: BTreeMap<(TopicPartition, NodeId), u64>,
    /// The volume of each log directory, by broker and path, if the broker reports it.
    pub volumes: BTreeMap<NodeId, BTreeMap<String, VolumeSpace>>,
    /// The free space in each log directory, by broker and path, if the broker reports it.
    usable_bytes: BTreeMap<(NodeId, String), u64>,
    /// The size of each replica in bytes.
    sizes: BTreeMap<(TopicPartition, NodeId), u64>,
}

impl Layout {
    /// Whether a broker's replica fits into one of its log directories, with 10% headroom for indexes and new records.
    pub fn has_space(&self, partition: &TopicPartition, broker: NodeId, path: &str) -> bool {
        let size_bytes = self.sizes.get(&(partition.clone(), broker)).copied().unwrap_or_default();
        let usable = self.usable_bytes.get(&(broker, path.to_owned()));
        usable.is_none_or(|usable| size_bytes + size_bytes / 10 <= *usable)
    }
}

/// A partition in a [`Layout`].
#[derive(Clone, Debug)]
pub struct Partition {
    /// The replicas, or the target replicas during a reassignment, with the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// The replicas without those that a reassignment is adding.
    pub origin: Vec<NodeId>,
    /// The ISR.
    pub in_sync: Vec<NodeId>,
    /// The leader.
    pub leader: NodeId,
    /// The size of the leader's log.
    pub bytes: u64,
    /// The bytes left to copy, if the partition is being reassigned.
    pub remaining_bytes: Option<u64>,
}

/// Reads the placement and size of all partitions.
pub async fn layout<E: Env>(client: &Client<E>) -> Result<Layout, ClientError> {
    let mut layout = Layout::default();
    for (broker, is_fenced) in client.describe_cluster().await?.brokers {
        layout.registered.insert(broker.id, broker.rack.clone());
        if !is_fenced {
            layout.brokers.insert(broker.id, broker.rack);
        }
    }

    // The reassignments are read before the metadata. In the other order, one that ends between the
    // two requests would be missing from the list, and its old and new replicas together would be
    // taken for the partition's final replicas.
    let reassigning = client.list_partition_reassignments().await?;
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

        layout
            .volumes
            .insert(id, dirs.iter().filter_map(|dir| Some((dir.path.clone(), dir.space()?))).collect());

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
            let topic_partition = TopicPartition::new(name.clone(), partition.index);
            let size = |id: &NodeId| sizes.get(&(topic_partition.clone(), *id)).copied().unwrap_or_default();
            let bytes = size(&partition.leader);
            let mut entry = Partition {
                replicas: partition.replicas.clone(),
                origin: partition.replicas.clone(),
                in_sync: partition.isr.clone(),
                leader: partition.leader,
                bytes,
                remaining_bytes: None,
            };

            if let Some(reassigning) = reassigning.get(&topic_partition) {
                entry.replicas = reassigning.target();
                entry.origin.retain(|id| !reassigning.adding.contains(id));
                let missing = reassigning.adding.iter().filter(|id| !partition.isr.contains(id));
                entry.remaining_bytes = Some(missing.map(|id| bytes.saturating_sub(size(id))).sum());
            }

            layout.partitions.insert(topic_partition, entry);
        }
    }

    let topics = layout.partitions.keys().map(|partition| partition.topic.as_str());
    let leader_zones = crate::leader_zones(client, &layout.registered, topics).await?;
    Ok(Layout { leader_zones, sizes, ..layout })
}

/// The replication factor of a topic, given the replicas of its partitions. `None` if the partitions differ, or while a
/// reassignment changes it.
pub fn replication_factor<'a>(
    topic: &str,
    partitions: impl IntoIterator<Item = (PartitionIndex, &'a [NodeId])>,
    reassigning: &BTreeMap<TopicPartition, Reassignment>,
) -> Option<i16> {
    let counts = partitions.into_iter().flat_map(|(index, replicas)| {
        match reassigning.get(&TopicPartition::new(topic, index)) {
            Some(reassigning) => {
                [reassigning.target().len(), reassigning.replicas.len() - reassigning.adding.len()]
            }
            None => [replicas.len(); 2],
        }
    });
    let counts: BTreeSet<usize> = counts.collect();
    counts.first().filter(|_| counts.len() == 1).and_then(|count| i16::try_from(*count).ok())
}

/// Starts reassigning partitions to the `targets`, each with the preferred leader first. Throttles every broker to
/// `bytes_per_second`, which also applies to ongoing reassignments.
pub async fn start_reassignments<E: Env>(
    client: &Client<E>,
    layout: &Layout,
    targets: BTreeMap<TopicPartition, Vec<NodeId>>,
    bytes_per_second: u64,
) -> Result<(), ClientError> {
    let copies = targets.iter().filter_map(|(topic_partition, target)| {
        let Partition { origin, .. } = layout.partitions.get(topic_partition)?;
        Some((topic_partition, (origin.as_slice(), target.as_slice())))
    });
    // The throttles come first, or the new replicas would begin to copy at full speed.
    set_throttles(client, &copies.collect(), bytes_per_second).await?;
    if targets.is_empty() {
        return Ok(());
    }

    let is_resized = |(topic_partition, target): (&TopicPartition, &Vec<NodeId>)| {
        layout
            .partitions
            .get(topic_partition)
            .is_some_and(|partition| partition.replicas.len() != target.len())
    };

    let resizes = targets.iter().any(is_resized);
    let targets =
        targets.into_iter().map(|(topic_partition, target)| (topic_partition, Some(target))).collect();
    let started = client.alter_partition_reassignments(&targets, resizes).await;
    started.into_iter().try_for_each(|(_, outcome)| outcome)
}

/// Removes the throttles of [`start_reassignments`] and elects the preferred leaders. Call it when all reassignments are
/// done.
pub async fn finish_reassignments<E: Env>(client: &Client<E>) -> Result<(), ClientError> {
    let metadata = client.all_topics().await?;
    remove_throttles(client, metadata.topics.keys().map(String::as_str)).await?;
    crate::elect_preferred_leaders(client).await
}

/// Throttles what each broker sends and fetches for new replicas to `bytes_per_second`. `copies` holds the original and
/// the target replicas of each partition.
pub async fn set_throttles<E: Env>(
    client: &Client<E>,
    copies: &BTreeMap<&TopicPartition, (&[NodeId], &[NodeId])>,
    bytes_per_second: u64,
) -> Result<(), ClientError> {
    alter(client, &throttle_configs(copies, bytes_per_second)).await
}

/// Returns the errors with which [`set_throttles`] would fail. Changes nothing.
pub async fn validate_throttles<E: Env>(
    client: &Client<E>,
    copies: &BTreeMap<&TopicPartition, (&[NodeId], &[NodeId])>,
    bytes_per_second: u64,
) -> Vec<ClientError> {
    let outcomes = client
        .incremental_alter_configs(&throttle_configs(copies, bytes_per_second), /* validate_only */ true)
        .await;
    outcomes.into_iter().filter_map(|(_, outcome)| outcome.err()).collect()
}

fn throttle_configs(
    copies: &BTreeMap<&TopicPartition, (&[NodeId], &[NodeId])>,
    bytes_per_second: u64,
) -> BTreeMap<ConfigResource, Vec<AlterConfig>> {
    let change = |name: &str, op, value| AlterConfig { name: name.to_owned(), op, value: Some(value) };
    // By topic: the throttled leader replicas and the throttled follower replicas.
    let mut replicas: BTreeMap<&str, [Vec<String>; 2]> = BTreeMap::new();
    for (partition, (origin, target)) in copies {
        let name = |id: &NodeId| format!("{}:{id}", partition.partition);
        let mut added = target.iter().filter(|id| !origin.contains(id)).map(name).peekable();
        if added.peek().is_some() {
            let [leaders, followers] = replicas.entry(&partition.topic).or_default();
            leaders.extend(origin.iter().map(name));
            followers.extend(added);
        }
    }

    let for_topic = |(topic, lists): (&str, [Vec<String>; 2])| {
        // The lists are appended to, because setting them would remove the throttles of ongoing
        // reassignments.
        let lists = [LEADER_THROTTLED_REPLICAS, FOLLOWER_THROTTLED_REPLICAS].into_iter().zip(lists);
        let lists = lists.map(|(name, list)| change(name, AlterConfigOp::Append, list.join(",")));
        (ConfigResource::topic(topic), lists.collect())
    };
    let rates = THROTTLE_RATES.map(|name| change(name, AlterConfigOp::Set, bytes_per_second.to_string()));
    replicas.into_iter().map(for_topic).chain([(ConfigResource::broker(None), rates.into())]).collect()
}

/// Removes the throttles of all brokers and of `topics`. Returns whether there were any.
pub async fn remove_throttles<E: Env>(
    client: &Client<E>,
    topics: impl Iterator<Item = &str>,
) -> Result<bool, ClientError> {
    let resources: Vec<ConfigResource> =
        topics.map(ConfigResource::topic).chain([ConfigResource::broker(None)]).collect();
    let keys: Vec<String> = THROTTLE_RATES
        .into_iter()
        .chain([LEADER_THROTTLED_REPLICAS, FOLLOWER_THROTTLED_REPLICAS, RELOCATION_RATE])
        .map(str::to_owned)
        .collect();

    let mut deletions = BTreeMap::new();
    for (resource, entries) in
        client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await
    {
        let entries = match entries {
            Ok(entries) => entries,
            // A deleted topic has no throttles left.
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

/// Cordons these brokers, so that the controller places no new partitions on them (KIP-1066).
/// Uncordons them if `cordoned` is false. Nothing is cordoned if the cluster's `metadata.version`
/// does not support it.
pub async fn cordon<E: Env>(
    client: &Client<E>,
    brokers: &[NodeId],
    cordoned: bool,
) -> Result<(), ClientError> {
    if cordoned && client.metadata_version().await? < Some(CORDONS_FROM) {
        return Ok(());
    }

    let resources: Vec<ConfigResource> = brokers.iter().map(|id| ConfigResource::broker(Some(*id))).collect();
    for (resource, entries) in client
        .describe_configs(&resources, Some(&[CORDONED.to_owned()]), /* with_documentation */ false)
        .await
    {
        let is_cordoned =
            entries?.iter().any(|entry| entry.value.as_ref().is_some_and(|dirs| !dirs.is_empty()));
        let (op, value) = match (is_cordoned, cordoned) {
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
    let outcomes = client.incremental_alter_configs(configs, /* validate_only */ false).await;
    outcomes.into_iter().try_for_each(|(_, outcome)| outcome)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_replication_factor_is_known_only_if_uniform_and_stable() {
        let ids = [1, 2, 3, 4].map(NodeId);
        let reassigning = |adding: &[NodeId], removing: &[NodeId]| {
            let reassigning =
                Reassignment { replicas: ids.to_vec(), adding: adding.into(), removing: removing.into() };
            let partition = TopicPartition::new("t", PartitionIndex(1));
            let partitions = [(PartitionIndex(0), &ids[..3]), (PartitionIndex(1), &ids[..])];
            replication_factor("t", partitions, &[(partition, reassigning)].into())
        };
        assert_eq!(reassigning(&ids[3..], &ids[..1]), Some(3));
        assert_eq!(reassigning(&ids[3..], &[]), None);
        assert_eq!(reassigning(&[], &ids[..1]), None);
        assert_eq!(replication_factor("t", [], &BTreeMap::new()), None);
    }

    #[test]
    fn throttles_list_the_leader_and_follower_replicas() {
        let topic_partition = |partition| TopicPartition::new("t", PartitionIndex(partition));
        let reassigning = topic_partition(4);
        let reordered = topic_partition(5);
        let ids = [1, 2, 3].map(NodeId);
        let copies = [(&reassigning, (&ids[..2], &ids[1..])), (&reordered, (&ids[..], &ids[..]))]
            .into_iter()
            .collect();
        let throttle_configs = throttle_configs(&copies, 1000);
        let configs: Vec<String> = throttle_configs
            .iter()
            .flat_map(|(resource, changes)| changes.iter().map(move |change| (resource, change)))
            .map(|(resource, change)| {
                format!("{resource} {} {}", change.name, change.value.as_deref().unwrap_or_default())
            })
            .collect();
        assert_eq!(
            configs,
            [
                "topic t leader.replication.throttled.replicas 4:1,4:2",
                "topic t follower.replication.throttled.replicas 4:3",
                "all brokers leader.replication.throttled.rate 1000",
                "all brokers follower.replication.throttled.rate 1000",
            ]
        );
    }
}
