//! The permissions for share and streams groups.

use controller::ApiError;
use model::{ErrorCode, Uuid};
use security::acl::Operation::{self, ClusterAction, Delete, Describe, Read};
use security::acl::ResourceType::{Group, Topic};
use share::StateApi;
use wire::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponsePartition, AlterShareGroupOffsetsResponseTopic,
};
use wire::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic;
use wire::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup;

use super::{Access, RequiredRights, Verdict, remove_denied};

/// The error without this right on the group, or without DESCRIBE on one of the topics.
fn denial<'a>(
    access: &Access,
    operation: Operation,
    group_id: &str,
    topics: impl IntoIterator<Item = &'a String>,
) -> Option<ApiError> {
    if !access.check(operation, Group, group_id) {
        return Some(access.denial(operation, Group));
    }
    topics
        .into_iter()
        .any(|name| !access.check(Describe, Topic, name))
        .then(|| access.denial(Describe, Topic))
}

/// A response or a result with an [`ApiError`].
macro_rules! failed {
    ($error:expr => $($path:ident)::+ { $($field:ident: $value:expr),* }) => {{
        let (error_code, error_message) = $error.fields();
        $($path)::+ { error_code, error_message, $($field: $value,)* ..Default::default() }
    }};
}

/// The topics of a message's subtopologies.
macro_rules! topics_of {
    ($subtopologies:expr) => {
        $subtopologies.flat_map(|it| {
            let internal = it.repartition_source_topics.iter().chain(&it.state_changelog_topics);
            it.source_topics
                .iter()
                .chain(&it.repartition_sink_topics)
                .chain(internal.map(|topic| &topic.name))
        })
    };
}

/// READ on the group, and DESCRIBE on some topics.
macro_rules! of_member {
    ($request:ident => $response:ident, |$it:ident| $group_id:expr, $topics:expr) => {
        impl RequiredRights for wire::$request {
            fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
                let $it = &*self;
                let error = $group_id.and_then(|id| denial(access, Read, id, $topics));
                error.map_or(Verdict::Allow, |error| Verdict::Deny(failed!(error => wire::$response {})))
            }
        }
    };
}

of_member!(ShareGroupHeartbeatRequest => ShareGroupHeartbeatResponse,
    |it| Some(&it.group_id), it.subscribed_topic_names.iter().flatten());
of_member!(StreamsGroupHeartbeatRequest => StreamsGroupHeartbeatResponse,
    |it| Some(&it.group_id), topics_of!(it.topology.iter().flat_map(|it| &it.subtopologies)));
of_member!(StreamsGroupTopologyDescriptionUpdateRequest => StreamsGroupTopologyDescriptionUpdateResponse,
    |it| Some(&it.group_id), []);
// Their handlers refuse a request without a group, and check READ on the topics of the session.
of_member!(ShareFetchRequest => ShareFetchResponse, |it| it.group_id.as_ref(), []);
of_member!(ShareAcknowledgeRequest => ShareAcknowledgeResponse, |it| it.group_id.as_ref(), []);

/// DESCRIBE on each group, and on all its topics.
macro_rules! describes {
    ($request:ident => $module:ident, |$group:ident| $topics:expr) => {
        impl RequiredRights for wire::$request {
            fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
                let failed = |id: &String, error: ApiError| failed!(error => wire::$module::DescribedGroup { group_id: id.clone() });
                let denied = remove_denied(&mut self.group_ids, |id| Some(failed(id, denial(access, Describe, id, [])?)));
                Verdict::amend(move |response: &mut Self::Response, access| {
                    for $group in &mut response.groups {
                        access.restrict(&mut $group.authorized_operations, Group, &$group.group_id);
                        if let Some(error) = denial(access, Describe, &$group.group_id, $topics) {
                            *$group = failed(&$group.group_id, error);
                        }
                    }
                    response.groups.splice(..0, denied);
                })
            }
        }
    };
}

describes!(ShareGroupDescribeRequest => share_group_describe_response,
    |group| group.members.iter().flat_map(|it| &it.assignment.topic_partitions).map(|it| &it.topic_name));
describes!(StreamsGroupDescribeRequest => streams_group_describe_response,
    |group| topics_of!(group.topology.iter().flat_map(|it| &it.subtopologies).flatten()));

/// DESCRIBE on each group. The handler checks DESCRIBE on each topic.
impl RequiredRights for wire::DescribeShareGroupOffsetsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.groups, |it| {
            let error = denial(access, Describe, &it.group_id, [])?;
            Some(failed!(error => DescribeShareGroupOffsetsResponseGroup { group_id: it.group_id.clone() }))
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.groups)
    }
}

/// READ on the group and on each topic.
impl RequiredRights for wire::AlterShareGroupOffsetsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if let Some(error) = denial(access, Read, &self.group_id, []) {
            return Verdict::Deny(failed!(error => wire::AlterShareGroupOffsetsResponse {}));
        }
        let denied = remove_denied(&mut self.topics, |topic| {
            access.check_topic(Read, &topic.topic_name, Uuid::ZERO).err()?;
            let partitions = topic.partitions.iter().map(|it| {
                let (error_code, error_message) = access.denial(Read, Topic).fields();
                AlterShareGroupOffsetsResponsePartition {
                    partition_index: it.partition_index,
                    error_code,
                    error_message,
                }
            });
            Some(AlterShareGroupOffsetsResponseTopic {
                topic_name: topic.topic_name.clone(),
                topic_id: Uuid::ZERO,
                partitions: partitions.collect(),
            })
        });
        Verdict::amend(|it: &mut Self::Response, _| {
            it.responses.extend(denied.into_iter().filter(|_| it.error_code == 0))
        })
    }
}

/// DELETE on the group and READ on each topic.
impl RequiredRights for wire::DeleteShareGroupOffsetsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if let Some(error) = denial(access, Delete, &self.group_id, []) {
            return Verdict::Deny(failed!(error => wire::DeleteShareGroupOffsetsResponse {}));
        }
        let denied = remove_denied(&mut self.topics, |it| {
            access.check_topic(Read, &it.topic_name, Uuid::ZERO).err()?;
            Some(
                failed!(access.denial(Read, Topic) => DeleteShareGroupOffsetsResponseTopic { topic_name: it.topic_name.clone() }),
            )
        });
        Verdict::amend(|it: &mut Self::Response, _| {
            it.responses.extend(denied.into_iter().filter(|_| it.error_code == 0))
        })
    }
}

/// CLUSTER_ACTION.
macro_rules! for_broker {
    ($($request:ident),*) => {$(
        impl RequiredRights for wire::$request {
            fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
                let denied = |(key, _)| (key, Err(ErrorCode::ClusterAuthorizationFailed));
                let denial = || Self::response(&Vec::from_iter(self.operations().into_iter().map(denied)));
                Verdict::allow_if(access.check_cluster(ClusterAction), denial)
            }
        }
    )*};
}

for_broker!(
    InitializeShareGroupStateRequest,
    ReadShareGroupStateRequest,
    WriteShareGroupStateRequest,
    DeleteShareGroupStateRequest,
    ReadShareGroupStateSummaryRequest
);
