//! The quota of controller mutations (KIP-599): the partitions that a client creates and deletes, counted by the active
//! controller.

use controller::{Context, Decision};
use env::Env;
use image::MetadataImage;
use model::ErrorCode;
use security::quota::QuotaKind::ControllerMutations;
use wire::alter_mirror_topics_response::AlterMirrorTopicResult;
use wire::create_partitions_response::CreatePartitionsTopicResult;
use wire::create_topics_response::CreatableTopicResult;
use wire::delete_topics_response::DeletableTopicResult;
use wire::{
    CreatePartitionsRequest, CreateTopicsRequest, DeleteTopicsRequest, Message, MetadataRecord, Request,
};

use super::Call;
use super::reply::set_throttle_time;

const EXCEEDED: ErrorCode = ErrorCode::ThrottlingQuotaExceeded;
const MESSAGE: &str = "the quota controller_mutation_rate is exceeded; retry after the throttle time";

/// Adds the errors of rejected topics to a response.
type Errors<R> = Box<dyn FnOnce(&mut <R as Request>::Response)>;

/// A request that creates or deletes partitions.
pub(super) trait Mutation: Request {
    /// The first version whose clients retry after THROTTLING_QUOTA_EXCEEDED. Older ones are only delayed.
    const STRICT_VERSION: i16;

    /// Removes the topics that `admits` rejects, given their partition count, and returns their errors.
    fn remove_rejected(&mut self, image: &MetadataImage, admits: impl FnMut(usize) -> bool) -> Errors<Self>;
}

/// Decides the part of `request` that is within the client's quota, and charges the partitions that it changes.
pub(super) fn decide_within_quota<E: Env, R: Mutation>(
    call: &Call<E>,
    context: &Context<'_>,
    request: &R,
    decide: impl FnOnce(&R) -> Decision<R::Response>,
) -> Decision<R::Response> {
    let Some(mut remaining) = call.remaining_quota(ControllerMutations) else { return decide(request) };
    let mut admitted = request.clone();
    let add_errors = admitted.remove_rejected(context.image, |partition_count| {
        let is_admitted = remaining >= 0.0 || call.version() < R::STRICT_VERSION;
        remaining -= partition_count as f64;
        is_admitted
    });

    let mut decision = decide(&admitted);
    add_errors(&mut decision.response);
    let partition_counts = decision.records.iter().map(|(record, _)| match record {
        MetadataRecord::Partition(_) => 1,
        MetadataRecord::RemoveTopic(record) => {
            context.image.topic_by_id(record.topic_id).map_or(0, |topic| topic.partitions.len())
        }
        _ => 0,
    });
    let throttle = call.charge(ControllerMutations, partition_counts.sum::<usize>() as f64);
    set_throttle_time(decision.response.throttle_time_ms_mut(call.version()), throttle);
    decision
}

fn partition_count(image: &MetadataImage, name: &str) -> usize {
    image.topic(name).map_or(0, |topic| topic.partitions.len())
}

impl Mutation for CreateTopicsRequest {
    const STRICT_VERSION: i16 = 6;

    fn remove_rejected(
        &mut self,
        image: &MetadataImage,
        mut admits: impl FnMut(usize) -> bool,
    ) -> Errors<Self> {
        let rejected = self.topics.extract_if(.., |topic| {
            image.topic(&topic.name).is_none()
                && !admits(topic.assignments.len().max(topic.num_partitions.max(1) as usize))
        });
        let errors: Vec<_> = rejected
            .map(|topic| CreatableTopicResult {
                name: topic.name,
                error_code: EXCEEDED.code(),
                error_message: Some(MESSAGE.to_owned()),
                ..Default::default()
            })
            .collect();
        Box::new(|response| response.topics.extend(errors))
    }
}

impl Mutation for CreatePartitionsRequest {
    const STRICT_VERSION: i16 = 3;

    fn remove_rejected(
        &mut self,
        image: &MetadataImage,
        mut admits: impl FnMut(usize) -> bool,
    ) -> Errors<Self> {
        let rejected = self.topics.extract_if(.., |topic| {
            !admits((topic.count.max(0) as usize).saturating_sub(partition_count(image, &topic.name)))
        });
        let errors: Vec<_> = rejected
            .map(|topic| CreatePartitionsTopicResult {
                name: topic.name,
                error_code: EXCEEDED.code(),
                error_message: Some(MESSAGE.to_owned()),
            })
            .collect();
        Box::new(|response| response.results.extend(errors))
    }
}

impl Mutation for DeleteTopicsRequest {
    const STRICT_VERSION: i16 = 5;

    fn remove_rejected(
        &mut self,
        image: &MetadataImage,
        mut admits: impl FnMut(usize) -> bool,
    ) -> Errors<Self> {
        let error = |name, topic_id| DeletableTopicResult {
            name,
            topic_id,
            error_code: EXCEEDED.code(),
            error_message: Some(MESSAGE.to_owned()),
        };

        let by_name = self.topic_names.extract_if(.., |name| !admits(partition_count(image, name)));
        let mut errors: Vec<_> = by_name.map(|name| error(Some(name), model::Uuid::ZERO)).collect();
        let by_either = self.topics.extract_if(.., |topic| {
            let known = topic
                .name
                .as_ref()
                .map_or_else(|| image.topic_by_id(topic.topic_id), |name| image.topic(name));
            !admits(known.map_or(0, |topic| topic.partitions.len()))
        });
        errors.extend(by_either.map(|topic| error(topic.name, topic.topic_id)));
        Box::new(|response| response.responses.extend(errors))
    }
}

impl Mutation for wire::AlterMirrorTopicsRequest {
    const STRICT_VERSION: i16 = 0;

    fn remove_rejected(
        &mut self,
        image: &MetadataImage,
        mut admits: impl FnMut(usize) -> bool,
    ) -> Errors<Self> {
        // A change of the mark alone, such as a failover, is never rejected.
        let rejected = self.topics.extract_if(.., |topic| {
            let added =
                (topic.partition_count.max(0) as usize).saturating_sub(partition_count(image, &topic.name));
            added > 0 && !admits(added)
        });

        let errors: Vec<_> = rejected
            .map(|topic| AlterMirrorTopicResult {
                name: topic.name,
                error_code: EXCEEDED.code(),
                error_message: Some(MESSAGE.to_owned()),
            })
            .collect();
        Box::new(|response| response.topics.extend(errors))
    }
}
