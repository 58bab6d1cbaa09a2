//! DescribeShareGroupOffsets, with the lag of KIP-1226.
//!
//! The response combines three sources. The group coordinator, on this broker, knows in which partitions the group has
//! state. The share coordinators have the start offsets. The partitions' leaders have the high watermarks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use coordinator::GroupKind;
use env::Env;
use image::MetadataImage;
use model::{ErrorCode, Offset, Uuid};
use security::acl::{Operation, ResourceType};
use share::ShareKey;
use wire::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup as Requested;
use wire::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup as Group, DescribeShareGroupOffsetsResponsePartition as Partition,
    DescribeShareGroupOffsetsResponseTopic as Topic,
};
use wire::{DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse};

use super::authorization::Access;
use super::group_kinds::why_disabled;
use super::groups::at_most_twice;
use super::{BrokerParts, Call};
use crate::logs::LogOwner;

const STATE_TIMEOUT: Duration = Duration::from_secs(5);
const UNKNOWN_LAG: i64 = -1;

/// The partitions in which a group has state, by topic id and index.
type Initialized = BTreeSet<(Uuid, i32)>;
/// The indexes of the partitions to describe, by the name of their topic.
type Selection<'a> = BTreeMap<&'a str, BTreeSet<i32>>;

pub(crate) async fn describe<E: Env>(
    parts: BrokerParts<E>,
    call: Call<E>,
    request: DescribeShareGroupOffsetsRequest,
) -> DescribeShareGroupOffsetsResponse {
    let disabled = why_disabled(&call, GroupKind::Share);
    let mut response = DescribeShareGroupOffsetsResponse::default();

    for requested in at_most_twice(request.groups, |group| Some(&group.group_id)) {
        let described = if disabled.is_some() {
            Err(ErrorCode::UnsupportedVersion)
        } else {
            describe_group(&parts, &call, &requested).await
        };
        response.groups.push(Group {
            group_id: requested.group_id,
            error_code: described.as_ref().err().map_or(0, |error| error.code()),
            error_message: disabled.clone(),
            topics: described.unwrap_or_default(),
        });
    }
    response
}

async fn describe_group<E: Env>(
    parts: &BrokerParts<E>,
    call: &Call<E>,
    requested: &Requested,
) -> Result<Vec<Topic>, ErrorCode> {
    let image = call.image();
    let access = call.access();
    let group_id = Arc::<str>::from(&*requested.group_id);

    let initialized = parts.coordinators.groups.with_coordinator(&group_id, &image, |coordinator| {
        match coordinator.share_groups_from(&group_id).next() {
            Some((id, _, partitions)) if *id == group_id => partitions.clone(),
            _ => Initialized::new(),
        }
    });
    let initialized = initialized.await?;

    let mut topics: Vec<_> = select_partitions(requested, &initialized, &image, access.as_ref())
        .into_iter()
        .map(|(name, indexes)| topic_without_offsets(name, indexes, &image, access.as_ref()))
        .collect();
    fill_in_offsets(parts, &group_id, &initialized, &mut topics).await;
    Ok(topics)
}

/// The partitions that the request lists. Without a list, all of the group's that the client may see.
fn select_partitions<'a>(
    requested: &'a Requested,
    initialized: &Initialized,
    image: &'a MetadataImage,
    access: Option<&Access>,
) -> Selection<'a> {
    let mut selection = Selection::new();
    if let Some(topics) = &requested.topics {
        for topic in topics {
            selection.entry(&topic.topic_name).or_default().extend(&topic.partitions);
        }
        return selection;
    }

    for &(topic_id, index) in initialized {
        if let Some(topic) = image.topic_by_id(topic_id) {
            selection.entry(&topic.name).or_default().insert(index);
        }
    }
    if let Some(access) = access {
        selection.retain(|name, _| access.reveals(Operation::Describe, ResourceType::Topic, name));
    }
    selection
}

/// A topic of the response. One that the client may not describe gets no id, and therefore no offsets later.
fn topic_without_offsets(
    name: &str,
    indexes: BTreeSet<i32>,
    image: &MetadataImage,
    access: Option<&Access>,
) -> Topic {
    let denial = access.and_then(|access| access.check_topic(Operation::Describe, name, Uuid::ZERO).err());
    let topic_id = match image.topic(name) {
        Some(topic) if denial.is_none() => topic.id,
        _ => Uuid::ZERO,
    };

    let partitions = indexes.into_iter().map(|partition_index| Partition {
        partition_index,
        start_offset: Offset::UNKNOWN.0,
        lag: UNKNOWN_LAG,
        error_code: denial.unwrap_or(ErrorCode::None).code(),
        ..Default::default()
    });
    Topic { topic_name: name.to_owned(), topic_id, partitions: partitions.collect() }
}

/// Sets the start offset and the lag, or an error, for each partition in which the group has state.
async fn fill_in_offsets<E: Env>(
    parts: &BrokerParts<E>,
    group_id: &Arc<str>,
    initialized: &Initialized,
    topics: &mut [Topic],
) {
    let mut keys = Vec::new();
    let mut entries = Vec::new();
    for topic in topics {
        let name = Arc::<str>::from(&*topic.topic_name);
        for entry in &mut topic.partitions {
            let partition = entry.partition_index;
            if initialized.contains(&(topic.topic_id, partition)) {
                keys.push(ShareKey { group_id: Arc::clone(group_id), topic_id: topic.topic_id, partition });
                entries.push((Arc::clone(&name), entry));
            }
        }
    }

    let states = parts.coordinators.groups.store.summaries(&keys, STATE_TIMEOUT).await;
    let partitions =
        entries.iter().map(|(topic, entry)| (Arc::clone(topic), entry.partition_index)).collect();
    let remote_ends = parts.coordinators.lag.remote_ends(partitions).await;

    for ((topic, entry), state) in entries.into_iter().zip(states) {
        let state = match state {
            Ok(state) => state,
            Err(error) => {
                entry.error_code = error.code();
                continue;
            }
        };
        entry.start_offset = state.start_offset.0;
        entry.leader_epoch = state.leader_epoch.0;

        let Some(position) = state.position() else { continue };
        let index = entry.partition_index;
        let remote_end = remote_ends.get(&(Arc::clone(&topic), index)).copied().map(Offset);
        match remote_end.or_else(|| local_high_watermark(parts, &topic, index)) {
            Some(end) => entry.lag = (end.0 - position.0).max(0),
            None => entry.error_code = ErrorCode::LeaderNotAvailable.code(),
        }
    }
}

/// The high watermark of a partition, if this broker leads it.
fn local_high_watermark<E: Env>(parts: &BrokerParts<E>, topic: &str, index: i32) -> Option<Offset> {
    let partition = parts.replicas.partition(topic, index).ok()?;
    let is_leader = partition.leader_epoch().is_some();
    if !is_leader {
        return None;
    }
    partition.try_with(|log| log.high_watermark())
}
