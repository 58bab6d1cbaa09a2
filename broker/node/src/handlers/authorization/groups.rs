//! The permissions to join, describe and delete consumer groups, and to commit and fetch their offsets.

use coordinator::offset_fetch;
use model::{ErrorCode, NodeId, Uuid};
use security::acl::CLUSTER_NAME;
use security::acl::Operation::{ClusterAction, Delete, Describe, Read};
use security::acl::ResourceType::{Cluster, Group, Topic, TransactionalId};
use wire::consumer_group_describe_response::{DescribedGroup as ConsumerGroup, Member};
use wire::delete_groups_response::DeletableGroupResult;
use wire::describe_groups_response::DescribedGroup;
use wire::find_coordinator_response::Coordinator;
use wire::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use wire::offset_delete_response::{OffsetDeleteResponsePartition, OffsetDeleteResponseTopic};
use wire::offset_fetch_request::OffsetFetchRequestGroup;
use wire::offset_fetch_response::OffsetFetchResponseGroup;

use super::{Access, RequiredRights, Verdict, remove_denied};

const GROUP_DENIED: ErrorCode = ErrorCode::GroupAuthorizationFailed;
/// The first FindCoordinator with several keys.
const FIND_BATCHED_VERSION: i16 = 4;
/// The first JoinGroup response whose protocol name may be null.
const JOIN_NULL_PROTOCOL_VERSION: i16 = 7;
/// The first OffsetFetch with several groups.
const FETCH_BATCHED_VERSION: i16 = 8;
/// The first OffsetCommit and OffsetFetch that name topics by id.
const TOPIC_ID_VERSION: i16 = 10;

/// READ on the group.
macro_rules! reads_group {
    ($($request:ident => $response:ident),*) => {$(
        impl RequiredRights for wire::$request {
            fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
                let denial = || wire::$response { error_code: GROUP_DENIED.code(), ..Default::default() };
                Verdict::allow_if(access.check(Read, Group, &self.group_id), denial)
            }
        }
    )*};
}

reads_group!(SyncGroupRequest => SyncGroupResponse, HeartbeatRequest => HeartbeatResponse, LeaveGroupRequest => LeaveGroupResponse);

/// READ on the group.
impl RequiredRights for wire::JoinGroupRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        Verdict::allow_if(access.check(Read, Group, &self.group_id), || wire::JoinGroupResponse {
            error_code: GROUP_DENIED.code(),
            protocol_name: (access.version < JOIN_NULL_PROTOCOL_VERSION).then(String::new),
            ..Default::default()
        })
    }
}

/// DESCRIBE on each group or transactional id, and CLUSTER_ACTION for other kinds of coordinators.
impl RequiredRights for wire::FindCoordinatorRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let key_type = self.key_type;
        let denial = |key: &String| {
            let (operation, resource_type, name) = match key_type {
                0 => (Describe, Group, key.as_str()),
                1 => (Describe, TransactionalId, key.as_str()),
                _ => (ClusterAction, Cluster, CLUSTER_NAME),
            };
            (!access.check(operation, resource_type, name)).then(|| {
                let (error_code, error_message) = access.denial(operation, resource_type).fields();
                Coordinator {
                    key: key.clone(),
                    node_id: NodeId::NONE.0,
                    host: String::new(),
                    port: -1,
                    error_code,
                    error_message,
                }
            })
        };
        if access.version >= FIND_BATCHED_VERSION {
            let denied = remove_denied(&mut self.coordinator_keys, denial);
            return Verdict::append(denied, |response: &mut Self::Response| &mut response.coordinators);
        }

        denial(&self.key).map_or(
            Verdict::Allow,
            |Coordinator { node_id, port, error_code, error_message, .. }| {
                Verdict::Deny(wire::FindCoordinatorResponse {
                    error_code,
                    error_message,
                    node_id,
                    port,
                    ..Default::default()
                })
            },
        )
    }
}

/// DESCRIBE on each group.
impl RequiredRights for wire::DescribeGroupsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.groups, |id| {
            (!access.check(Describe, Group, id)).then(|| DescribedGroup {
                group_id: id.clone(),
                error_code: GROUP_DENIED.code(),
                ..Default::default()
            })
        });
        Verdict::amend(move |response: &mut Self::Response, access| {
            for group in &mut response.groups {
                access.restrict(&mut group.authorized_operations, Group, &group.group_id);
            }
            response.groups.splice(..0, denied);
        })
    }
}

/// READ on the group, and DESCRIBE on each topic that is subscribed by name.
impl RequiredRights for wire::ConsumerGroupHeartbeatRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let mut names = self.subscribed_topic_names.iter().flatten();
        let denial = if !access.check(Read, Group, &self.group_id) {
            access.denial(Read, Group)
        } else if !names.all(|name| access.check(Describe, Topic, name)) {
            access.denial(Describe, Topic)
        } else {
            return Verdict::Allow;
        };

        let (error_code, error_message) = denial.fields();
        Verdict::Deny(wire::ConsumerGroupHeartbeatResponse {
            error_code,
            error_message,
            ..Default::default()
        })
    }
}

/// DESCRIBE on each group, and on every topic that is assigned in it.
impl RequiredRights for wire::ConsumerGroupDescribeRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.group_ids, |id| {
            (!access.check(Describe, Group, id)).then(|| ConsumerGroup {
                group_id: id.clone(),
                error_code: GROUP_DENIED.code(),
                ..Default::default()
            })
        });
        Verdict::amend(move |response: &mut Self::Response, access| {
            let is_visible = |member: &Member| {
                let mut topics = member
                    .assignment
                    .topic_partitions
                    .iter()
                    .chain(&member.target_assignment.topic_partitions);
                topics.all(|topic| access.check(Describe, Topic, &topic.topic_name))
            };
            for group in &mut response.groups {
                access.restrict(&mut group.authorized_operations, Group, &group.group_id);
                if !group.members.iter().all(is_visible) {
                    *group = ConsumerGroup {
                        group_id: std::mem::take(&mut group.group_id),
                        error_code: ErrorCode::TopicAuthorizationFailed.code(),
                        error_message: Some(
                            "Describing this group needs DESCRIBE on all its assigned topics.".to_owned(),
                        ),
                        ..Default::default()
                    };
                }
            }
            response.groups.splice(..0, denied);
        })
    }
}

/// DESCRIBE on the cluster lists all groups; otherwise those with DESCRIBE are listed.
impl RequiredRights for wire::ListGroupsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if access.has_on_cluster(Describe) {
            return Verdict::Allow;
        }
        Verdict::amend(|response: &mut Self::Response, access| {
            response.groups.retain(|group| access.reveals(Describe, Group, &group.group_id));
        })
    }
}

/// DELETE on each group.
impl RequiredRights for wire::DeleteGroupsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.groups_names, |id| {
            (!access.check(Delete, Group, id)).then(|| DeletableGroupResult {
                group_id: id.clone(),
                error_code: GROUP_DENIED.code(),
                ..Default::default()
            })
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.results)
    }
}

/// READ on the group and on each topic.
impl RequiredRights for wire::OffsetCommitRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let is_group_allowed = access.check(Read, Group, &self.group_id);
        let denied = remove_denied(&mut self.topics, |topic| {
            let error = if is_group_allowed {
                access.check_topic(Read, &topic.name, topic.topic_id).err()?
            } else {
                GROUP_DENIED
            };
            let partitions = topic.partitions.iter().map(|partition| OffsetCommitResponsePartition {
                partition_index: partition.partition_index,
                error_code: error.code(),
            });
            Some(OffsetCommitResponseTopic {
                name: topic.name.clone(),
                topic_id: topic.topic_id,
                partitions: partitions.collect(),
            })
        });
        if self.topics.is_empty() {
            Verdict::Deny(wire::OffsetCommitResponse { topics: denied, ..Default::default() })
        } else {
            Verdict::append(denied, |response: &mut Self::Response| &mut response.topics)
        }
    }
}

/// DELETE on the group and READ on each topic.
impl RequiredRights for wire::OffsetDeleteRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if !access.check(Delete, Group, &self.group_id) {
            return Verdict::Deny(wire::OffsetDeleteResponse {
                error_code: GROUP_DENIED.code(),
                ..Default::default()
            });
        }
        let denied = remove_denied(&mut self.topics, |topic| {
            let error = access.check_topic(Read, &topic.name, Uuid::ZERO).err()?;
            let partitions = topic.partitions.iter().map(|partition| OffsetDeleteResponsePartition {
                partition_index: partition.partition_index,
                error_code: error.code(),
            });
            Some(OffsetDeleteResponseTopic { name: topic.name.clone(), partitions: partitions.collect() })
        });
        Verdict::amend(move |response: &mut Self::Response, _| {
            if response.error_code == 0 {
                response.topics.extend(denied);
            }
        })
    }
}

/// DESCRIBE on each group and on each topic. A request for all of a group's offsets lists only the allowed topics.
impl RequiredRights for wire::OffsetFetchRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let version = access.version;
        let mut groups = offset_fetch::groups_of(self.clone(), version);
        let denied_groups = remove_denied(&mut groups, |group| {
            (!access.check(Describe, Group, &group.group_id))
                .then(|| offset_fetch::group_error(group, version, GROUP_DENIED))
        });
        if groups.is_empty() {
            return Verdict::Deny(offset_fetch::response(denied_groups, version));
        }

        // The handler responds for the groups in this order.
        let denied_topics: Vec<_> =
            groups.iter_mut().map(|group| remove_denied_topics(group, access)).collect();
        if version >= FETCH_BATCHED_VERSION {
            self.groups = groups;
        } else if let Some(topics) = &mut self.topics {
            topics.retain(|topic| access.reveals(Describe, Topic, &topic.name));
        }

        Verdict::amend(move |response: &mut Self::Response, access| {
            let is_visible = |name: &str| access.reveals(Describe, Topic, name);
            let denied = offset_fetch::response(denied_topics, version);
            response.topics.retain(|topic| is_visible(&topic.name));
            if response.error_code == 0 {
                response.topics.extend(denied.topics);
            }

            for (group, denied) in response.groups.iter_mut().zip(denied.groups) {
                group.topics.retain(|topic| match version {
                    TOPIC_ID_VERSION.. => access.topic_name(topic.topic_id).is_some_and(is_visible),
                    _ => is_visible(&topic.name),
                });
                if group.error_code == 0 {
                    group.topics.extend(denied.topics);
                }
            }
            response.groups.extend(denied_groups);
        })
    }
}

fn remove_denied_topics(group: &mut OffsetFetchRequestGroup, access: &Access) -> OffsetFetchResponseGroup {
    let topics = group.topics.as_mut().map_or_else(Vec::new, |topics| {
        remove_denied(topics, |topic| {
            let error = access.check_topic(Describe, &topic.name, topic.topic_id).err()?;
            Some(offset_fetch::topic_error(topic, error))
        })
    });
    OffsetFetchResponseGroup { topics, ..Default::default() }
}
