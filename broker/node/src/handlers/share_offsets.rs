//! DescribeShareGroupOffsets: start offsets from the share coordinators, and lag from the partitions' leaders (KIP-1226).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use coordinator::GroupKind;
use env::Env;
use model::{ErrorCode, Uuid};
use security::acl::{Operation, ResourceType};
use share::ShareKey;
use wire::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup as Requested;
use wire::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup as Group, DescribeShareGroupOffsetsResponsePartition as Partition,
    DescribeShareGroupOffsetsResponseTopic as Topic,
};
use wire::{DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse};

use super::group_kinds::why_disabled;
use super::groups::at_most_twice;
use super::{BrokerParts, Call};
use crate::logs::LogOwner;

const STATE_LIMIT: Duration = Duration::from_secs(5);

pub(crate) async fn describe<E: Env>(
    parts: BrokerParts<E>,
    call: Call<E>,
    request: DescribeShareGroupOffsetsRequest,
) -> DescribeShareGroupOffsetsResponse {
    let disabled = why_disabled(&call, GroupKind::Share);
    let mut response = DescribeShareGroupOffsetsResponse::default();
    for requested in at_most_twice(request.groups, |it| Some(&it.group_id)) {
        let described = if disabled.is_some() {
            Err(ErrorCode::UnsupportedVersion)
        } else {
            topics(&parts, &call, &requested).await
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

async fn topics<E: Env>(
    parts: &BrokerParts<E>,
    call: &Call<E>,
    requested: &Requested,
) -> Result<Vec<Topic>, ErrorCode> {
    let image = call.image();
    let access = call.access();
    let group_id = Arc::<str>::from(&*requested.group_id);
    let known = parts.coordinators.groups.with_coordinator(&group_id, &image, |coordinator| {
        coordinator.share_groups_from(&group_id).next().filter(|it| *it.0 == group_id).map(|it| it.2.clone())
    });
    let known = known.await?.unwrap_or_default();
    let mut wanted = BTreeMap::<&str, BTreeSet<i32>>::new();
    for topic in requested.topics.iter().flatten() {
        wanted.entry(&topic.topic_name).or_default().extend(&topic.partitions);
    }
    if requested.topics.is_none() {
        for (topic, index) in known.iter().filter_map(|(id, index)| Some((image.topic_by_id(*id)?, *index))) {
            wanted.entry(&topic.name).or_default().insert(index);
        }
        wanted.retain(|name, _| {
            access.as_ref().is_none_or(|it| it.reveals(Operation::Describe, ResourceType::Topic, name))
        });
    }
    let mut topics = Vec::from_iter(wanted.into_iter().map(|(name, indexes)| {
        let denial =
            access.as_ref().and_then(|it| it.check_topic(Operation::Describe, name, Uuid::ZERO).err());
        let error_code = denial.map_or(0, |error| error.code());
        let partitions = indexes.into_iter().map(|partition_index| Partition {
            partition_index,
            start_offset: -1,
            error_code,
            ..Default::default()
        });
        let topic_id = image.topic(name).filter(|_| denial.is_none()).map_or(Uuid::ZERO, |topic| topic.id);
        Topic { topic_name: name.to_owned(), topic_id, partitions: partitions.collect() }
    }));
    let mut keys = Vec::new();
    let mut results = Vec::new();
    for Topic { topic_name, topic_id, partitions } in &mut topics {
        let name = Arc::<str>::from(&**topic_name);
        for result in partitions.iter_mut().filter(|it| known.contains(&(*topic_id, it.partition_index))) {
            keys.push(ShareKey {
                group_id: Arc::clone(&group_id),
                topic_id: *topic_id,
                partition: result.partition_index,
            });
            results.push(((Arc::clone(&name), result.partition_index), result));
        }
    }
    let states = parts.coordinators.groups.store.summaries(&keys, STATE_LIMIT).await;
    let ends = parts.coordinators.lag.remote_ends(results.iter().map(|(at, _)| at.clone()).collect()).await;
    for ((at, result), state) in results.into_iter().zip(states) {
        let local = || {
            parts
                .replicas
                .partition(&at.0, at.1)
                .ok()
                .filter(|it| it.leader_epoch().is_some())?
                .try_with(|log| log.high_watermark().0)
        };
        let lag = state.and_then(|state| {
            result.start_offset = state.start_offset;
            result.leader_epoch = state.leader_epoch;
            let Some(position) = state.position() else { return Ok(-1) };
            Ok(0.max(ends.get(&at).copied().or_else(local).ok_or(ErrorCode::LeaderNotAvailable)? - position))
        });
        result.lag = lag.unwrap_or(-1);
        result.error_code = lag.err().map_or(0, |error| error.code());
    }
    Ok(topics)
}
