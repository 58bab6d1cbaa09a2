//! CreateTopics and DeleteTopics.

use std::collections::{BTreeMap, BTreeSet};

use image::{ConfigResource, MirrorMark};
use model::{ErrorCode, NodeId, Uuid, topic_names_collide, validate_topic_name};
use wire::create_topics_request::CreatableTopic;
use wire::create_topics_response::{CreatableTopicConfigs, CreatableTopicResult};
use wire::delete_topics_response::DeletableTopicResult;
use wire::{
    ConfigRecord, CreateTopicsRequest, CreateTopicsResponse, DeleteTopicsRequest, DeleteTopicsResponse,
    MIRROR_INFO_CONFIG, MIRROR_LINK_CONFIG, TopicRecord, is_mirror_config,
};

use crate::config::{broker_settings, validate_topic_configs};
use crate::mirror::check_mark;
use crate::partitions::{check_manual_assignment, partition_record};
use crate::placement::place_with_zone;
use crate::topic_policies::PolicyCheck;
use crate::{ApiError, Context, Decision, VersionedRecord};

/// The most partitions that one CreateTopics request may create, as in Kafka.
pub const PARTITIONS_PER_REQUEST_MAX: usize = 10_000;

/// The name of the metadata log, which clients cannot create as a topic.
pub const METADATA_TOPIC: &str = "__cluster_metadata";

/// Creates topics in one batch; each topic succeeds or fails independently. `random` generates topic ids and seeds
/// replica placement.
pub fn decide_create_topics(
    context: &Context<'_>,
    request: &CreateTopicsRequest,
    random: &mut dyn FnMut() -> u64,
) -> Decision<CreateTopicsResponse> {
    let mut count = BTreeMap::new();
    request.topics.iter().for_each(|topic| *count.entry(topic.name.as_str()).or_insert(0) += 1);
    let too_many = requested_partition_count(context, request) > PARTITIONS_PER_REQUEST_MAX;

    let mut policies = PolicyCheck::new(context);
    let mut records = Vec::new();
    let mut topics = Vec::new();
    let mut reported_duplicates = BTreeSet::new();
    let mut accepted = BTreeMap::new();
    for topic in &request.topics {
        let outcome = if too_many {
            let message = format!("more than {PARTITIONS_PER_REQUEST_MAX} partitions in one request");
            Err(ApiError::new(ErrorCode::PolicyViolation, message))
        } else if context.image.is_restoring() && !model::is_internal_topic(&topic.name) {
            Err(ApiError::new(ErrorCode::PolicyViolation, crate::RESTORING))
        } else if count[topic.name.as_str()] > 1 {
            if !reported_duplicates.insert(topic.name.as_str()) {
                continue;
            }
            Err(ApiError::new(ErrorCode::InvalidRequest, "the topic is named more than once in the request"))
        } else {
            check_name(context, &topic.name, &accepted).and_then(|()| create_topic(context, topic, random))
        };
        topics.push(match outcome {
            Ok((result, topic_records)) => match policies.creation(topic) {
                Ok(()) => {
                    accepted.insert(collision_key(&topic.name), topic.name.as_str());
                    records.extend(topic_records);
                    result
                }
                // Tools validate a topic to learn the cluster's defaults, which a policy must not hide.
                Err(error) if request.validate_only => CreatableTopicResult {
                    num_partitions: result.num_partitions,
                    replication_factor: result.replication_factor,
                    configs: result.configs,
                    ..failed_creation(topic, error)
                },
                Err(error) => failed_creation(topic, error),
            },
            Err(error) => failed_creation(topic, error),
        });
    }
    if request.validate_only {
        records.clear();
    } else {
        policies.write_journal();
    }
    Decision { records, response: CreateTopicsResponse { topics, ..Default::default() } }
}

fn failed_creation(topic: &CreatableTopic, error: ApiError) -> CreatableTopicResult {
    let (error_code, error_message) = error.fields();
    CreatableTopicResult { name: topic.name.clone(), error_code, error_message, ..Default::default() }
}

fn requested_partition_count(context: &Context<'_>, request: &CreateTopicsRequest) -> usize {
    let partitions = |topic: &CreatableTopic| match topic.num_partitions {
        _ if !topic.assignments.is_empty() => topic.assignments.len(),
        -1 => usize::try_from(context.number(broker_settings::NUM_PARTITIONS)).unwrap_or(0),
        count => usize::try_from(count).unwrap_or(0),
    };
    request.topics.iter().map(partitions).fold(0, usize::saturating_add)
}

/// The static key that makes topic names collide if they differ only in case.
pub const IGNORE_CASE_KEY: &str = "ottla.topic.names.ignore.case";

/// `accepted` has the earlier topics of the request, by their [`collision_key`].
pub(crate) fn check_name(
    context: &Context<'_>,
    name: &str,
    accepted: &BTreeMap<String, &str>,
) -> Result<(), ApiError> {
    if name == METADATA_TOPIC {
        let message = format!("{METADATA_TOPIC} is reserved for the metadata log and cannot be created");
        return Err(ApiError::new(ErrorCode::InvalidRequest, message));
    }

    let invalid = |message: String| Err(ApiError::new(ErrorCode::InvalidTopicException, message));
    if let Err(error) = validate_topic_name(name) {
        return invalid(error.to_string());
    }

    if context.image.is_hidden_name(name) {
        let message =
            format!("Topic '{name}' already exists. It is being restored; see `ottla backups status`.");
        return Err(ApiError::new(ErrorCode::TopicAlreadyExists, message));
    }

    if context.image.topic(name).is_some() {
        // Scripts match Kafka's wording.
        return Err(ApiError::new(ErrorCode::TopicAlreadyExists, format!("Topic '{name}' already exists.")));
    }

    if name.contains(['.', '_']) {
        let other = accepted.get(&collision_key(name)).copied();
        if let Some(other) = other.or_else(|| colliding_topic(context, name)) {
            return invalid(format!("topic '{name}' collides with '{other}': '.' and '_' count as the same"));
        }
    }

    if context.file.get(IGNORE_CASE_KEY).is_some_and(|value| value.eq_ignore_ascii_case("true")) {
        let existing = context.image.topics.by_name.keys().map(|other| &**other);
        if let Some(other) =
            existing.chain(accepted.values().copied()).find(|other| other.eq_ignore_ascii_case(name))
        {
            return invalid(format!(
                "topic '{name}' collides with '{other}': the file system ignores case, so they would share their \
                 directories; choose another name"
            ));
        }
    }
    Ok(())
}

/// What the names that collide have in common.
fn collision_key(name: &str) -> String {
    name.replace('.', "_")
}

/// An existing topic whose name differs only in `.` and `_`. All such names are tried, unless there are fewer topics.
fn colliding_topic<'a>(context: &Context<'a>, name: &str) -> Option<&'a str> {
    let existing = &context.image.topics.by_name;
    let separators: Vec<usize> = name.match_indices(['.', '_']).map(|(position, _)| position).collect();
    let variant_count = 1usize.checked_shl(separators.len() as u32).unwrap_or(usize::MAX);
    if variant_count > existing.len() {
        return existing.keys().map(|other| &**other).find(|other| topic_names_collide(other, name));
    }

    let variant = |bits: usize| {
        let mut variant = name.as_bytes().to_vec();
        for (number, position) in separators.iter().enumerate() {
            variant[*position] = if bits >> number & 1 == 0 { b'.' } else { b'_' };
        }
        existing.get_key_value(str::from_utf8(&variant).ok()?).map(|(other, _)| &**other)
    };
    (0..variant_count).find_map(variant)
}

type Created = (CreatableTopicResult, Vec<VersionedRecord>);

pub(crate) fn create_topic(
    context: &Context<'_>,
    topic: &CreatableTopic,
    random: &mut dyn FnMut() -> u64,
) -> Result<Created, ApiError> {
    let mut configs = BTreeMap::new();
    for config in &topic.configs {
        let Some(value) = &config.value else {
            let message = format!("the value of topic config {} must not be null", config.name);
            return Err(ApiError::new(ErrorCode::InvalidConfig, message));
        };
        configs.insert(config.name.clone(), value.clone());
    }
    configs.retain(|name, value| !(is_mirror_config(name) && value.is_empty()));
    if configs.contains_key(wire::MIRROR_CUTS_CONFIG) {
        let message = format!("{} is set only by the controller; remove it", wire::MIRROR_CUTS_CONFIG);
        return Err(ApiError::new(ErrorCode::InvalidConfig, message));
    }
    let part = |name| configs.get(name).map_or("", String::as_str);
    let mark = MirrorMark { link: part(MIRROR_LINK_CONFIG), info: part(MIRROR_INFO_CONFIG) };
    check_mark(context, &topic.name, MirrorMark::default(), mark)?;
    validate_topic_configs(&configs, &context.configs())
        .and_then(|()| crate::tiering::check_topic_change(&topic.name, &configs, &context.configs()))
        .map_err(|message| ApiError::new(ErrorCode::InvalidConfig, message))?;
    let partitions = replicas_of_new_topic(context, topic, random)?;

    let topic_id = Uuid::from_random(&mut *random);
    let mut records: Vec<VersionedRecord> =
        vec![(TopicRecord { name: topic.name.clone(), topic_id }.into(), 0)];
    let leftover = context.image.config(&ConfigResource::topic(&*topic.name));
    for (name, value) in configs.iter().filter(|(name, value)| leftover.get(*name) != Some(*value)) {
        let record = ConfigRecord {
            resource_type: image::ConfigResourceType::Topic.id(),
            resource_name: topic.name.clone(),
            name: name.clone(),
            value: Some(value.clone()),
        };
        records.push((record.into(), 0));
    }
    for (index, replicas) in partitions.iter().enumerate() {
        records.push(partition_record(context, topic_id, index as i32, replicas)?);
    }

    let effective = context.configs().created_topic(&configs);
    let result = CreatableTopicResult {
        name: topic.name.clone(),
        topic_id,
        error_message: None,
        num_partitions: partitions.len() as i32,
        replication_factor: partitions.first().map_or(-1, |replicas| replicas.len() as i16),
        configs: Some(
            effective
                .into_iter()
                .map(|entry| CreatableTopicConfigs {
                    name: entry.name,
                    value: entry.value.filter(|_| !entry.sensitive),
                    read_only: entry.read_only,
                    config_source: entry.source as i8,
                    is_sensitive: entry.sensitive,
                })
                .collect(),
        ),
        ..Default::default()
    };
    Ok((result, records))
}

/// The replicas of each partition, from the manual assignment or from placement.
fn replicas_of_new_topic(
    context: &Context<'_>,
    topic: &CreatableTopic,
    random: &mut dyn FnMut() -> u64,
) -> Result<Vec<Vec<NodeId>>, ApiError> {
    let reject = |code, message: &str| Err(ApiError::new(code, message));
    if !topic.assignments.is_empty() {
        if topic.replication_factor != -1 || topic.num_partitions != -1 {
            let message = "with a manual assignment, partitions and replication factor must be -1";
            return reject(ErrorCode::InvalidRequest, message);
        }

        let mut by_index = BTreeMap::new();
        let mut factor = None;
        for assignment in &topic.assignments {
            let replicas: Vec<NodeId> = assignment.broker_ids.iter().copied().map(NodeId).collect();
            check_manual_assignment(context, &replicas, factor)?;
            factor = Some(replicas.len());
            if by_index.insert(assignment.partition_index, replicas).is_some() {
                let message = format!("partition {} is assigned more than once", assignment.partition_index);
                return reject(ErrorCode::InvalidReplicaAssignment, &message);
            }
        }

        if by_index.keys().enumerate().any(|(position, index)| position as i32 != *index) {
            return reject(
                ErrorCode::InvalidReplicaAssignment,
                "partitions must be numbered 0, 1, 2 and so on",
            );
        }

        return Ok(by_index.into_values().collect());
    }

    let factor = match topic.replication_factor {
        -1 => context.number(broker_settings::DEFAULT_REPLICATION_FACTOR).try_into().unwrap_or(i16::MAX),
        factor @ 1.. => factor,
        _ => {
            let message = "the replication factor must be positive, or -1 for the broker's default";
            return reject(ErrorCode::InvalidReplicationFactor, message);
        }
    };

    let count = match topic.num_partitions {
        -1 => context.number(broker_settings::NUM_PARTITIONS),
        count @ 1.. => i64::from(count),
        _ => {
            let message = "the number of partitions must be positive, or -1 for the broker's default";
            return reject(ErrorCode::InvalidPartitions, message);
        }
    };

    let zone_config = topic.configs.iter().rfind(|config| config.name == model::zones::LEADER_ZONE_KEY);
    let zone = crate::LeaderZone::new(context.image, zone_config.and_then(|config| config.value.as_deref()));
    place_with_zone(context.image, &topic.name, zone, usize::try_from(count).unwrap_or(0), factor, random)
}

/// Deletes topics by name or by id. `version` is the request's: TOPIC_DELETION_DISABLED exists from version 3.
pub fn decide_delete_topics(
    context: &Context<'_>,
    request: &DeleteTopicsRequest,
    version: i16,
) -> Decision<DeleteTopicsResponse> {
    // Versions before 6 have a separate list of topic names.
    let by_name = request.topic_names.iter().map(|name| (Some(name.as_str()), Uuid::ZERO));
    let targets: Vec<(Option<&str>, Uuid)> =
        by_name.chain(request.topics.iter().map(|topic| (topic.name.as_deref(), topic.topic_id))).collect();

    let mut responses = Vec::new();
    let mut respond = |name: Option<&str>, topic_id, outcome: Result<(), ApiError>| {
        let (error_code, error_message) = crate::decision::outcome_fields(outcome);
        responses.push(DeletableTopicResult {
            name: name.map(str::to_owned),
            topic_id,
            error_code,
            error_message,
        });
    };
    let reject = |code, message: &str| Err(ApiError::new(code, message));

    if !context.configs().broker_value(broker_settings::DELETE_TOPIC_ENABLE) {
        let code = if version < 3 { ErrorCode::InvalidRequest } else { ErrorCode::TopicDeletionDisabled };
        for (name, id) in targets {
            respond(name, id, reject(code, "topic deletion is disabled (delete.topic.enable)"));
        }
        return Decision::unchanged(DeleteTopicsResponse { responses, ..Default::default() });
    }

    let invalid = ErrorCode::InvalidRequest;
    // The existing topics, each with the name or id that the request used.
    let mut found: Vec<(Option<&str>, Uuid, std::sync::Arc<image::TopicImage>)> = Vec::new();
    let mut seen = BTreeMap::new();
    for target in &targets {
        *seen.entry(*target).or_insert(0) += 1;
    }
    for ((name, id), times) in seen {
        match (name, id) {
            (Some(_), id) if id != Uuid::ZERO => {
                respond(name, id, reject(invalid, "specify either a topic name or a topic id, not both"));
            }
            (None, Uuid::ZERO) => {
                respond(name, id, reject(invalid, "neither a topic name nor an id was given"))
            }
            _ if times > 1 => {
                respond(name, id, reject(invalid, "the topic is named more than once in the request"))
            }
            (Some(name), _) => match context.image.visible_topic(name) {
                Some(topic) => found.push((Some(name), Uuid::ZERO, topic.clone())),
                None => {
                    let message = format!("topic '{name}' does not exist");
                    respond(Some(name), id, reject(ErrorCode::UnknownTopicOrPartition, &message));
                }
            },
            (None, id) => match context.image.topic_by_id(id).filter(|_| !context.image.is_hidden(id)) {
                Some(topic) => found.push((None, id, topic.clone())),
                None => {
                    let message = format!("topic id {id} does not exist");
                    respond(None, id, reject(ErrorCode::UnknownTopicId, &message));
                }
            },
        }
    }

    let mut policies = PolicyCheck::new(context);
    let mut records = Vec::new();
    let mut times_found = BTreeMap::new();
    found.iter().for_each(|(_, _, topic)| *times_found.entry(topic.id).or_insert(0) += 1);
    for (name, _, topic) in &found {
        // A topic that is listed both by name and by id is not deleted.
        if times_found[&topic.id] > 1 {
            if name.is_some() {
                respond(*name, topic.id, reject(invalid, "the topic was also given by its id"));
            }
            continue;
        }

        let verdict = policies.deletion(&topic.name);
        if verdict.is_ok() {
            records.extend(crate::last_uploads::deletion_records(context, topic));
            records.extend(crate::topic_restore::removal_records(context.image, topic.id));
        }
        respond(Some(&topic.name), topic.id, verdict);
    }

    policies.write_journal();
    Decision { records, response: DeleteTopicsResponse { responses, ..Default::default() } }
}
