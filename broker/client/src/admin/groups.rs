//! Groups: list, describe, delete.

use env::Env;
use futures::future::join_all;
use model::{ErrorCode, NodeId, PartitionIndex, TopicPartition};
use wire::consumer_group_describe_request::ConsumerGroupDescribeRequest;
use wire::consumer_group_describe_response::{Assignment, DescribedGroup as ConsumerGroup};
use wire::delete_groups_request::DeleteGroupsRequest;
use wire::describe_groups_request::DescribeGroupsRequest;
use wire::describe_groups_response::DescribedGroup as ClassicGroup;
use wire::list_groups_request::ListGroupsRequest;

use crate::client::{Lane, Outcomes, Route};
use crate::error::Subject;
use crate::{Client, ClientError};

/// A group in a listing.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListedGroup {
    /// Its id.
    pub id: String,
    /// Its protocol type, such as `consumer` or `connect`; empty for a group that only has offsets.
    pub protocol_type: String,
    /// Its state, such as `Stable`; empty if not reported.
    pub state: String,
    /// `Classic`, `Consumer`, `Share` or `Streams`; empty if not reported.
    pub kind: String,
    /// Its coordinator.
    pub coordinator: NodeId,
}

/// A group with its members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DescribedGroup {
    /// Its id.
    pub id: String,
    /// Its state; `Dead` for one that does not exist.
    pub state: String,
    /// `Classic`, `Consumer`, `Share` or `Streams`.
    pub kind: &'static str,
    /// Its protocol type, such as `consumer`.
    pub protocol_type: String,
    /// The name of the partition assignor.
    pub assignor: String,
    /// Its coordinator.
    pub coordinator: NodeId,
    /// Its members.
    pub members: Vec<DescribedMember>,
    /// Its epoch; `None` for a classic group.
    pub epoch: Option<i32>,
    /// The epoch of its target assignment; `None` for a classic group.
    pub assignment_epoch: Option<i32>,
}

/// A member of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DescribedMember {
    /// Its id.
    pub id: String,
    /// Its `group.instance.id`, if it is a static member.
    pub instance_id: Option<String>,
    /// Its client id.
    pub client_id: String,
    /// Where it connects from.
    pub client_host: String,
    /// Its assigned partitions; `None` if the assignment is not in the consumer protocol's format.
    pub assignment: Option<Vec<TopicPartition>>,
    /// The partitions that it is to own; empty in a classic group.
    pub target_assignment: Vec<TopicPartition>,
    /// Its epoch; `None` in a classic group.
    pub epoch: Option<i32>,
    /// Whether it uses the consumer protocol; `None` in a classic group, or if not reported.
    pub is_upgraded: Option<bool>,
    /// Its tasks, in a streams group.
    pub tasks: Option<crate::StreamsTasks>,
}

impl<E: Env> Client<E> {
    /// Lists the groups of all brokers in id order. `states` and `kinds` filter them unless empty.
    pub async fn list_groups(
        &self,
        states: &[String],
        kinds: &[String],
    ) -> Result<Vec<ListedGroup>, ClientError> {
        let brokers: Vec<NodeId> = self.refresh().await?.brokers.keys().copied().collect();
        let responses = brokers.into_iter().map(|broker| async move {
            let build = |version: i16| ListGroupsRequest {
                states_filter: if version >= 4 { states.to_vec() } else { Vec::new() },
                types_filter: if version >= 5 { kinds.to_vec() } else { Vec::new() },
            };
            let check = |response: &wire::ListGroupsResponse| {
                ClientError::check(|| format!("groups of broker {broker}"), response.error_code, None)
            };
            let response = self.call(Route::Broker(broker), i16::MAX, build, check).await?;
            Ok((broker, response.groups))
        });

        let mut groups = Vec::new();
        for response in join_all(responses).await {
            let (coordinator, listed) = response?;
            groups.extend(listed.into_iter().map(|group| ListedGroup {
                id: group.group_id,
                protocol_type: group.protocol_type,
                state: group.group_state,
                kind: group.group_type,
                coordinator,
            }));
        }

        groups.sort();
        groups.dedup_by(|a, b| a.id == b.id);
        Ok(groups)
    }

    /// Describes groups of either protocol. An unknown group fails with `GROUP_ID_NOT_FOUND`, or has the state `Dead` on
    /// older brokers.
    pub async fn describe_groups(&self, ids: &[String]) -> Outcomes<String, DescribedGroup> {
        let each = ids.iter().map(|id| async move { (id.clone(), self.describe_group(id).await) });
        join_all(each).await
    }

    pub(super) async fn describe_group(&self, id: &str) -> Result<DescribedGroup, ClientError> {
        match self.describe_consumer_group(id).await {
            // The broker does not support ConsumerGroupDescribe.
            Err(ClientError::Unsupported { .. }) => self.describe_classic_group(id).await,
            // A classic group, or a broker that knows the request but has the consumer protocol disabled.
            Err(error)
                if matches!(
                    error.code(),
                    Some(ErrorCode::GroupIdNotFound | ErrorCode::UnsupportedVersion)
                ) =>
            {
                self.describe_classic_group(id).await
            }
            described => described,
        }
    }

    async fn describe_consumer_group(&self, id: &str) -> Result<DescribedGroup, ClientError> {
        let build = |_| ConsumerGroupDescribeRequest { group_ids: vec![id.to_owned()], ..Default::default() };
        let check = |response: &wire::ConsumerGroupDescribeResponse| match response.groups.first() {
            Some(group) => {
                ClientError::check(|| Subject::group(id), group.error_code, group.error_message.as_deref())
            }
            None => Err(ClientError::NotAvailable(format!("the response is missing group {id}"))),
        };

        let response = self.call(Route::Coordinator(id, Lane::Shared), i16::MAX, build, check).await?;
        let coordinator = self.coordinator(id).await?;
        let group = response.groups.into_iter().next();
        group
            .map(|group| from_consumer_group(group, coordinator))
            .ok_or_else(|| ClientError::NotAvailable(format!("the response is missing group {id}")))
    }

    async fn describe_classic_group(&self, id: &str) -> Result<DescribedGroup, ClientError> {
        let build = |_| DescribeGroupsRequest { groups: vec![id.to_owned()], ..Default::default() };
        let check = |response: &wire::DescribeGroupsResponse| match response.groups.first() {
            Some(group) => {
                ClientError::check(|| Subject::group(id), group.error_code, group.error_message.as_deref())
            }
            None => Err(ClientError::NotAvailable(format!("the response is missing group {id}"))),
        };

        let response = self.call(Route::Coordinator(id, Lane::Shared), i16::MAX, build, check).await?;
        let coordinator = self.coordinator(id).await?;
        let group = response.groups.into_iter().next();
        group
            .map(|group| from_classic_group(group, coordinator))
            .ok_or_else(|| ClientError::NotAvailable(format!("the response is missing group {id}")))
    }

    /// Deletes groups. A group that has members cannot be deleted.
    pub async fn delete_groups(&self, ids: &[String]) -> Outcomes<String, ()> {
        let each = ids.iter().map(|id| async move {
            let build = |_| DeleteGroupsRequest { groups_names: vec![id.clone()] };
            let check = |response: &wire::DeleteGroupsResponse| match response.results.first() {
                Some(group) => ClientError::check(
                    || Subject::group(id),
                    group.error_code,
                    group.error_message.as_deref(),
                ),
                None => Err(ClientError::NotAvailable(format!("the response is missing group {id}"))),
            };
            let deleted = self.call(Route::Coordinator(id, Lane::Shared), i16::MAX, build, check).await;
            (id.clone(), deleted.map(|_| ()))
        });
        join_all(each).await
    }
}

fn from_consumer_group(group: ConsumerGroup, coordinator: NodeId) -> DescribedGroup {
    let partitions = |assignment: Assignment| {
        let mut partitions = Vec::new();
        for topic in assignment.topic_partitions {
            let partition = |index| TopicPartition::new(topic.topic_name.clone(), PartitionIndex(index));
            partitions.extend(topic.partitions.iter().copied().map(partition));
        }
        partitions
    };
    let members = group.members.into_iter().map(|member| DescribedMember {
        id: member.member_id,
        instance_id: member.instance_id,
        client_id: member.client_id,
        client_host: member.client_host,
        assignment: Some(partitions(member.assignment)),
        target_assignment: partitions(member.target_assignment),
        epoch: Some(member.member_epoch),
        is_upgraded: (member.member_type >= 0).then_some(member.member_type == 1),
        tasks: None,
    });
    DescribedGroup {
        members: members.collect(),
        id: group.group_id,
        state: group.group_state,
        kind: "Consumer",
        protocol_type: "consumer".to_owned(),
        assignor: group.assignor_name,
        coordinator,
        epoch: Some(group.group_epoch),
        assignment_epoch: Some(group.assignment_epoch),
    }
}

fn from_classic_group(group: ClassicGroup, coordinator: NodeId) -> DescribedGroup {
    let members = group.members.into_iter().map(|member| DescribedMember {
        id: member.member_id,
        instance_id: member.group_instance_id,
        client_id: member.client_id,
        client_host: member.client_host,
        assignment: match group.protocol_type.as_str() {
            _ if member.member_assignment.is_empty() => Some(Vec::new()),
            "consumer" => crate::group::decode_assignment(member.member_assignment).ok(),
            _ => None,
        },
        target_assignment: Vec::new(),
        epoch: None,
        is_upgraded: None,
        tasks: None,
    });
    DescribedGroup {
        members: members.collect(),
        id: group.group_id,
        state: group.group_state,
        kind: "Classic",
        protocol_type: group.protocol_type,
        assignor: group.protocol_data,
        coordinator,
        epoch: None,
        assignment_epoch: None,
    }
}
