//! OffsetFetch: the offsets of one group, or from version 8 on of several.

use std::collections::HashMap;
use std::sync::Arc;

use coordinator::offset_fetch;
use env::Env;
use wire::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use wire::{OffsetFetchRequest, OffsetFetchResponse};

use super::Call;
use super::groups::at_most_twice;
use super::response_size::{GroupReads, REPEAT_COUNT_MAX, at_most};
use crate::coordinators::Coordinators;
use crate::coordinators::ImageTopics;

pub(crate) async fn handle<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: OffsetFetchRequest,
) -> OffsetFetchResponse {
    let version = call.version();
    let require_stable = request.require_stable;
    let image = call.image();
    let mut results = Vec::new();
    let mut groups = offset_fetch::groups_of(request, version);
    limit_repeated_partitions(&mut groups);

    let groups = at_most_twice(groups, |group| group.topics.is_none().then_some(&group.group_id));
    let mut reads = GroupReads::new(&call.memory, groups.len());
    for group in groups {
        let topics = ImageTopics(&image);
        let result = coordinators
            .groups
            .with_coordinator(&group.group_id, &image, |coordinator| {
                let fetched = coordinator.fetch_offsets(&group, version, require_stable, &topics);
                let partitions = fetched.topics.iter().flat_map(|topic| &topic.partitions);
                reads.add(partitions.map(|partition| partition.metadata.as_ref().map_or(0, String::len)));
                fetched
            })
            .await;
        results.push(result.unwrap_or_else(|error| offset_fetch::group_error(&group, version, error)));
    }

    offset_fetch::response(results, version)
}

/// Each mention of a partition would repeat the metadata of its offset.
fn limit_repeated_partitions(groups: &mut [OffsetFetchRequestGroup]) {
    // Names can be long, so the key of a partition has numbers for its group and topic.
    let mut group_numbers = HashMap::new();
    let mut topic_numbers = HashMap::new();
    let mut is_within_limit = at_most(REPEAT_COUNT_MAX);
    for OffsetFetchRequestGroup { group_id, topics, .. } in groups {
        let next = group_numbers.len();
        let group = *group_numbers.entry(&*group_id).or_insert(next);
        for OffsetFetchRequestTopics { name, topic_id, partition_indexes } in topics.iter_mut().flatten() {
            let next = topic_numbers.len();
            let topic = *topic_numbers.entry((group, &*name, *topic_id)).or_insert(next);
            partition_indexes.retain(|index| is_within_limit((topic, *index)));
        }
    }
}
