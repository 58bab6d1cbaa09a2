//! AlterMirrorTopics and DescribeMirrorTopics, and the rules for mirror marks.

mod truncations;

use std::collections::BTreeMap;

use image::{ConfigResourceType, MetadataImage, MirrorMark};
use model::{ErrorCode, Uuid, is_internal_topic};
use wire::alter_mirror_topics_request::AlterMirrorTopic;
use wire::alter_mirror_topics_response::AlterMirrorTopicResult;
use wire::create_partitions_request::CreatePartitionsTopic;
use wire::describe_mirror_topics_response::DescribedMirrorTopic;
use wire::{
    AlterMirrorTopicsRequest, AlterMirrorTopicsResponse, ConfigRecord, DescribeMirrorTopicsResponse,
    MIRROR_INFO_BYTES_MAX, MIRROR_INFO_CONFIG, MIRROR_LINK_BYTES_MAX, MIRROR_LINK_CONFIG,
};

use crate::decision::{RECORDS_PER_REQUEST_MAX, outcome_fields};
use crate::partitions::add_partitions;
use crate::topic_policies::PolicyCheck;
use crate::{ApiError, Context, Decision, VersionedRecord};

/// Brokers that enforce mirror marks list this feature in their registration. It is never finalized.
pub const MIRROR_FEATURE: &str = "ottla.mirror.version";

/// The highest level of [`MIRROR_FEATURE`]. From level 2, brokers truncate partitions at their truncations.
pub const MIRROR_FEATURE_LEVEL: i16 = 2;

/// The size of the marks that one request changes, which bounds its batch in the metadata log.
const MARK_BYTES_PER_REQUEST_MAX: usize = 1 << 20;

/// Lists the topics that have a mark.
pub fn describe_mirror_topics(image: &MetadataImage) -> DescribeMirrorTopicsResponse {
    let configured = image.configs.keys().filter(|resource| resource.kind == ConfigResourceType::Topic);
    let topics = configured.filter_map(|resource| {
        let mark = Some(image.mirror_mark(&resource.name)).filter(|mark| *mark != MirrorMark::default())?;
        Some(DescribedMirrorTopic {
            name: resource.name.clone(),
            topic_id: image.topic(&resource.name)?.id,
            link: mark.link.to_owned(),
            info: mark.info.to_owned(),
        })
    });
    DescribeMirrorTopicsResponse { topics: topics.collect(), ..Default::default() }
}

/// Compares and sets marks, and adds or truncates partitions; each topic succeeds or fails independently. `random` places new replicas.
pub fn decide_alter_mirror_topics(
    context: &Context<'_>,
    request: &AlterMirrorTopicsRequest,
    random: &mut dyn FnMut() -> u64,
) -> Decision<AlterMirrorTopicsResponse> {
    let mut counts = BTreeMap::new();
    request.topics.iter().for_each(|topic| *counts.entry(topic.name.as_str()).or_insert(0) += 1);
    let mut policies = PolicyCheck::new(context);
    let mut records = Vec::new();
    let mut mark_bytes = 0;
    let mut topics = Vec::new();
    let mut is_full = false;
    for topic in &request.topics {
        let Some(count) = counts.remove(topic.name.as_str()) else { continue };
        let outcome = if count > 1 {
            Err(ApiError::new(ErrorCode::InvalidRequest, "the topic is named more than once in the request"))
        } else if is_full {
            Err(deferred())
        } else {
            alter(context, &mut policies, topic, random).and_then(|changed| {
                mark_bytes += if changed.is_empty() { 0 } else { topic.link.len() + topic.info.len() };
                mark_bytes += topic
                    .cuts
                    .as_ref()
                    .filter(|truncations| !truncations.is_empty())
                    .map_or(0, |_| truncations::BYTES_MAX);
                is_full = records.len() + changed.len() > RECORDS_PER_REQUEST_MAX
                    || mark_bytes > MARK_BYTES_PER_REQUEST_MAX;
                if is_full {
                    return Err(deferred());
                }

                records.extend(changed);
                Ok(())
            })
        };
        let (error_code, error_message) = outcome_fields(outcome);
        topics.push(AlterMirrorTopicResult { name: topic.name.clone(), error_code, error_message });
    }

    policies.write_journal();
    Decision { records, response: AlterMirrorTopicsResponse { topics, ..Default::default() } }
}

/// A retriable error for the topics that do not fit one batch of the metadata log.
fn deferred() -> ApiError {
    let message = "the request changes too many topics at once; send this one again";
    ApiError::new(ErrorCode::ThrottlingQuotaExceeded, message)
}

fn alter(
    context: &Context<'_>,
    policies: &mut PolicyCheck<'_>,
    request: &AlterMirrorTopic,
    random: &mut dyn FnMut() -> u64,
) -> Result<Vec<VersionedRecord>, ApiError> {
    let name = &request.name;
    let Some(topic) = context.image.visible_topic(name) else {
        return Err(ApiError::new(
            ErrorCode::UnknownTopicOrPartition,
            format!("topic '{name}' does not exist"),
        ));
    };

    if ![Uuid::ZERO, topic.id].contains(&request.topic_id) {
        let message =
            format!("topic '{name}' has id {}, not {}: it was recreated", topic.id, request.topic_id);
        return Err(ApiError::new(ErrorCode::InvalidUpdateVersion, message));
    }

    let current = context.image.mirror_mark(name);
    let expected = MirrorMark { link: &request.expected_link, info: &request.expected_info };
    let new = MirrorMark { link: &request.link, info: &request.info };
    if current != expected && current != new {
        let message = format!("the mirror mark of topic '{name}' has changed; describe it and try again");
        return Err(ApiError::new(ErrorCode::InvalidUpdateVersion, message));
    }

    check_mark(context, name, current, new)?;
    let parts = [(MIRROR_LINK_CONFIG, current.link, new.link), (MIRROR_INFO_CONFIG, current.info, new.info)];
    let changed = parts.into_iter().filter(|(_, before, after)| before != after).map(|(key, _, value)| {
        let record = ConfigRecord {
            resource_type: ConfigResourceType::Topic.id(),
            resource_name: name.clone(),
            name: key.to_owned(),
            value: (!value.is_empty()).then(|| value.to_owned()),
        };
        (record.into(), 0)
    });

    let mut records: Vec<VersionedRecord> = changed.collect();
    if let Some(truncations) = &request.cuts {
        truncations::check_brokers(context)?;
        if !truncations.is_empty() && (expected.link.is_empty() || new.link.is_empty() || expected == new) {
            let message = format!(
                "topic '{name}' can be truncated only while it is read-only, with a change of its mark"
            );
            return Err(ApiError::new(ErrorCode::PolicyViolation, message));
        }
        // A repeated request must not remove what was appended since the first.
        if !truncations.is_empty() && current != new {
            records.extend(truncations::truncate(context, topic, truncations)?);
            policies.deletion(name)?;
        }
    }

    if usize::try_from(request.partition_count).is_ok_and(|count| count > topic.partitions.len()) {
        let requested =
            CreatePartitionsTopic { name: name.clone(), count: request.partition_count, assignments: None };
        records.extend(add_partitions(
            context,
            policies,
            &requested,
            random,
            RECORDS_PER_REQUEST_MAX - records.len(),
        )?);
    }
    Ok(records)
}

/// Checks that a topic's mark may change from `current` to `new`.
pub(crate) fn check_mark(
    context: &Context<'_>,
    topic: &str,
    current: MirrorMark<'_>,
    new: MirrorMark<'_>,
) -> Result<(), ApiError> {
    if new != MirrorMark::default() && is_internal_topic(topic) {
        let message = format!("topic '{topic}' is internal and cannot be a mirror topic");
        return Err(ApiError::new(ErrorCode::InvalidTopicException, message));
    }

    for (key, value, bytes_max) in [
        (MIRROR_LINK_CONFIG, new.link, MIRROR_LINK_BYTES_MAX),
        (MIRROR_INFO_CONFIG, new.info, MIRROR_INFO_BYTES_MAX),
    ] {
        if value.len() > bytes_max {
            let message = format!("{key} has {} bytes; the maximum is {bytes_max}", value.len());
            return Err(ApiError::new(ErrorCode::InvalidConfig, message));
        }
    }

    // An older broker would accept writes to the topic. Removing a link must work with any brokers.
    let mut brokers = context.image.cluster.brokers.iter();
    if current.link.is_empty()
        && !new.link.is_empty()
        && let Some((id, _)) = brokers.find(|(_, broker)| !broker.features.contains_key(MIRROR_FEATURE))
    {
        let message = format!(
            "broker {id} is too old for mirror topics; upgrade it, or unregister it if it was removed"
        );
        return Err(ApiError::new(ErrorCode::UnsupportedVersion, message));
    }
    Ok(())
}

/// Rejects CreatePartitions for a topic that belongs to a link.
pub(crate) fn check_not_mirrored(context: &Context<'_>, topic: &str) -> Result<(), ApiError> {
    // Workers put the topic's state after a slash.
    let mark = context.image.mirror_mark(topic).link;
    match mark.split_once('/').map_or(mark, |(link, _)| link) {
        "" if mark.is_empty() => Ok(()),
        link => Err(ApiError::new(
            ErrorCode::PolicyViolation,
            format!(
                "topic '{topic}' is read-only because of mirror link '{link}'; add partitions on the cluster that \
                 accepts its writes"
            ),
        )),
    }
}
