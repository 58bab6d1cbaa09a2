//! The permissions to describe, create, change and delete topics.

use model::{ErrorCode, Uuid};
use security::acl::Operation::{Alter, Create, Delete, Describe, DescribeConfigs};
use security::acl::ResourceType::Topic;
use wire::create_partitions_response::CreatePartitionsTopicResult;
use wire::create_topics_response::CreatableTopicResult;
use wire::delete_topics_response::DeletableTopicResult;
use wire::metadata_response::MetadataResponseTopic;

use super::{Access, RequiredRights, Verdict, remove_denied};

/// The first Metadata version whose topics may have no name.
const METADATA_NULL_NAME_VERSION: i16 = 12;

/// DESCRIBE on each topic. A request for all topics lists only those. The handler checks CREATE before it creates one.
impl RequiredRights for wire::MetadataRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = self.topics.as_mut().map_or_else(Vec::new, |topics| {
            remove_denied(topics, |topic| {
                let name = topic.name.as_deref().filter(|_| topic.topic_id == Uuid::ZERO);
                let error = match (name, topic.topic_id) {
                    (None, Uuid::ZERO) => return None,
                    (name, id) => access.check_topic(Describe, name.unwrap_or_default(), id).err()?,
                };
                let name =
                    name.or((access.version < METADATA_NULL_NAME_VERSION).then_some("")).map(str::to_owned);
                Some(MetadataResponseTopic {
                    error_code: error.code(),
                    name,
                    topic_id: topic.topic_id,
                    ..Default::default()
                })
            })
        });

        // In version 0 an empty list asks for all topics.
        let is_emptied = !denied.is_empty() && self.topics.as_ref().is_some_and(Vec::is_empty);
        Verdict::amend(move |response: &mut Self::Response, access| {
            response.topics.retain_mut(|topic| {
                let Some(name) = topic.name.as_deref() else { return true };
                access.restrict(&mut topic.topic_authorized_operations, Topic, name);
                topic.error_code != 0 || (!is_emptied && access.reveals(Describe, Topic, name))
            });
            response.topics.extend(denied);
            access.restrict_cluster(&mut response.cluster_authorized_operations);
        })
    }
}

/// DESCRIBE on each topic. The handler checks it before it fills a page, so that no cursor names a hidden topic.
impl RequiredRights for wire::DescribeTopicPartitionsRequest {
    fn authorize(&mut self, _: &Access) -> Verdict<Self::Response> {
        Verdict::amend(|response: &mut Self::Response, access| {
            for topic in &mut response.topics {
                access.restrict(
                    &mut topic.topic_authorized_operations,
                    Topic,
                    topic.name.as_deref().unwrap_or_default(),
                );
            }
        })
    }
}

/// CREATE on the cluster or on each topic, and DESCRIBE_CONFIGS to see the new topic's configuration.
impl RequiredRights for wire::CreateTopicsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.topics, |topic| {
            // The controller refuses this name to every principal.
            (topic.name != controller::METADATA_TOPIC && !access.check_topic_creation(&topic.name)).then(
                || {
                    let (error_code, error_message) = access.denial(Create, Topic).fields();
                    CreatableTopicResult {
                        name: topic.name.clone(),
                        error_code,
                        error_message,
                        ..Default::default()
                    }
                },
            )
        });
        if self.topics.is_empty() {
            return Verdict::Deny(wire::CreateTopicsResponse { topics: denied, ..Default::default() });
        }
        Verdict::amend(move |response: &mut Self::Response, access| {
            for topic in &mut response.topics {
                // A validation that a topic policy refuses has the configuration too.
                let is_described = topic.error_code == 0 || topic.num_partitions > 0;
                if is_described && !access.reveals(DescribeConfigs, Topic, &topic.name) {
                    *topic = CreatableTopicResult {
                        name: std::mem::take(&mut topic.name),
                        topic_id: topic.topic_id,
                        error_code: topic.error_code,
                        error_message: topic.error_message.take(),
                        topic_config_error_code: ErrorCode::TopicAuthorizationFailed.code(),
                        ..Default::default()
                    };
                }
            }
            response.topics.extend(denied);
        })
    }
}

/// DELETE on the cluster or on each topic. Only a principal with DESCRIBE learns whether a topic exists, or its name.
impl RequiredRights for wire::DeleteTopicsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if access.has_on_cluster(Delete) {
            return Verdict::Allow;
        }

        let mut denied = remove_denied(&mut self.topic_names, |name| deny_deletion_by_name(access, name));
        denied.extend(remove_denied(&mut self.topics, |topic| {
            let by_name = topic.name.as_ref().and_then(|name| deny_deletion_by_name(access, name));
            by_name.or_else(|| deny_deletion_by_id(access, topic.topic_id))
        }));
        if self.topics.is_empty() && self.topic_names.is_empty() {
            return Verdict::Deny(wire::DeleteTopicsResponse { responses: denied, ..Default::default() });
        }

        Verdict::append(denied, |response: &mut Self::Response| &mut response.responses)
    }
}

fn deny_deletion_by_name(access: &Access, name: &str) -> Option<DeletableTopicResult> {
    let is_visible = access.reveals(Describe, Topic, name);
    if access.check(Delete, Topic, name) && (is_visible || access.check(Describe, Topic, name)) {
        return None;
    }
    let is_unknown = is_visible && access.image.topic(name).is_none();
    let error =
        if is_unknown { ErrorCode::UnknownTopicOrPartition } else { ErrorCode::TopicAuthorizationFailed };
    Some(failed_deletion(access, Some(name), Uuid::ZERO, error))
}

fn deny_deletion_by_id(access: &Access, id: Uuid) -> Option<DeletableTopicResult> {
    if id == Uuid::ZERO {
        return None;
    }
    let error = access.check_topic(Delete, "", id).err()?;
    Some(failed_deletion(
        access,
        access.topic_name(id).filter(|name| access.reveals(Describe, Topic, name)),
        id,
        error,
    ))
}

fn failed_deletion(
    access: &Access,
    name: Option<&str>,
    topic_id: Uuid,
    error: ErrorCode,
) -> DeletableTopicResult {
    let message = match error {
        ErrorCode::TopicAuthorizationFailed => access.denial(Delete, Topic).message,
        _ => "the topic does not exist".to_owned(),
    };
    DeletableTopicResult {
        name: name.map(str::to_owned),
        topic_id,
        error_code: error.code(),
        error_message: Some(message),
    }
}

/// ALTER on each topic.
impl RequiredRights for wire::CreatePartitionsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.topics, |topic| {
            (!access.check(Alter, Topic, &topic.name)).then(|| {
                let (error_code, error_message) = access.denial(Alter, Topic).fields();
                CreatePartitionsTopicResult { name: topic.name.clone(), error_code, error_message }
            })
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.results)
    }
}
