//! OffsetFetch: the offsets of one group, or from version 8 on of several.

use std::sync::Arc;

use coordinator::offset_fetch;
use env::Env;
use wire::{OffsetFetchRequest, OffsetFetchResponse};

use super::Call;
use super::groups::at_most_twice;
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
    let groups = offset_fetch::groups_of(request, version);
    for group in at_most_twice(groups, |group| group.topics.is_none().then_some(&group.group_id)) {
        let topics = ImageTopics(&image);
        let result = coordinators
            .groups
            .with_coordinator(&group.group_id, &image, |coordinator| {
                coordinator.fetch_offsets(&group, version, require_stable, &topics)
            })
            .await;
        results.push(result.unwrap_or_else(|error| offset_fetch::group_error(&group, version, error)));
    }
    offset_fetch::response(results, version)
}
