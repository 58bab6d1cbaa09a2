//! Describes share groups and streams groups, and groups whose kind is not known.

use std::collections::{BTreeMap, BTreeSet};

use env::Env;
use futures::future::join_all;
use model::{ErrorCode, NodeId, PartitionIndex, TopicPartition};
use wire::{share_group_describe_response as share, streams_group_describe_response as streams};

use crate::client::{Lane, Outcomes, Route};
use crate::error::Subject;
use crate::{Client, ClientError, DescribedGroup, DescribedMember};

/// The tasks of a member of a streams group. Their names are those of Kafka Streams: `<subtopology>_<partition>`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsTasks {
    /// The instance of the application that the member is a thread of.
    pub process_id: String,
    /// The tasks that it runs.
    pub active: Vec<String>,
    /// The tasks whose state it replicates, warm-up tasks included.
    pub standby: Vec<String>,
}

impl<E: Env> Client<E> {
    /// [`Client::describe_groups`], but also for share groups and streams groups.
    pub async fn describe_any_groups(&self, ids: &[String]) -> Outcomes<String, DescribedGroup> {
        join_all(ids.iter().map(|id| async move { (id.clone(), self.describe_any_group(id).await) })).await
    }

    /// Describes one group of any kind.
    pub async fn describe_any_group(&self, id: &str) -> Result<DescribedGroup, ClientError> {
        let consumer = self.describe_group(id).await;
        if !is_absent(&consumer) {
            return consumer;
        }
        let share = self.describe_share_group(id).await;
        if !is_absent(&share) {
            return share;
        }
        let streams = self.describe_streams_group(id).await;
        if is_absent(&streams) { consumer } else { streams }
    }

    /// Whether a group of any kind has members or offsets.
    pub async fn group_exists(&self, id: &str) -> Result<bool, ClientError> {
        let described = self.describe_any_group(id).await;
        if is_absent(&described) {
            return Ok(false);
        }
        described.map(|_| true)
    }

    async fn describe_share_group(&self, id: &str) -> Result<DescribedGroup, ClientError> {
        let build =
            |_| wire::ShareGroupDescribeRequest { group_ids: vec![id.to_owned()], ..Default::default() };
        let check = |response: &wire::ShareGroupDescribeResponse| {
            let group = response.groups.first().ok_or_else(|| missing(id))?;
            ClientError::check(|| Subject::group(id), group.error_code, group.error_message.as_deref())
        };
        let response = self.call(Route::Coordinator(id, Lane::Shared), i16::MAX, build, check).await?;
        let group = response.groups.into_iter().next().ok_or_else(|| missing(id))?;
        Ok(from_share_group(group, self.coordinator(id).await?))
    }

    async fn describe_streams_group(&self, id: &str) -> Result<DescribedGroup, ClientError> {
        let build =
            |_| wire::StreamsGroupDescribeRequest { group_ids: vec![id.to_owned()], ..Default::default() };
        let check = |response: &wire::StreamsGroupDescribeResponse| {
            let group = response.groups.first().ok_or_else(|| missing(id))?;
            ClientError::check(|| Subject::group(id), group.error_code, group.error_message.as_deref())
        };
        let response = self.call(Route::Coordinator(id, Lane::Shared), i16::MAX, build, check).await?;
        let group = response.groups.into_iter().next().ok_or_else(|| missing(id))?;
        let mut group = from_streams_group(group, self.coordinator(id).await?);
        let inputs = group.members.iter().flat_map(|member| member.assignment.iter().flatten());
        let topics = Vec::from_iter(BTreeSet::from_iter(inputs.map(|partition| partition.topic.clone())));

        if !topics.is_empty() && self.fetch_topics(&topics).await.is_ok() {
            let topics = &self.metadata().topics;
            for inputs in group.members.iter_mut().filter_map(|member| member.assignment.as_mut()) {
                inputs.retain(|partition| {
                    topics.get(&partition.topic).is_none_or(|it| it.partition(partition.partition).is_some())
                });
            }
        }
        Ok(group)
    }
}

/// Whether the cluster has no such group of the kind that was requested.
fn is_absent(described: &Result<DescribedGroup, ClientError>) -> bool {
    use ErrorCode::{GroupIdNotFound, InvalidGroupId, UnsupportedVersion};
    match described {
        Ok(group) => group.state == "Dead",
        Err(ClientError::Unsupported { .. }) => true,
        Err(error) => matches!(error.code(), Some(GroupIdNotFound | InvalidGroupId | UnsupportedVersion)),
    }
}

pub(super) fn missing(id: &str) -> ClientError {
    ClientError::NotAvailable(format!("the response is missing group {id}"))
}

fn partitions(topic: &str, indexes: &[i32]) -> Vec<TopicPartition> {
    indexes.iter().map(|index| TopicPartition::new(topic, PartitionIndex(*index))).collect()
}

fn from_share_group(group: share::DescribedGroup, coordinator: NodeId) -> DescribedGroup {
    let member = |member: share::Member| {
        let topics = member.assignment.topic_partitions.iter();
        DescribedMember {
            assignment: Some(topics.flat_map(|it| partitions(&it.topic_name, &it.partitions)).collect()),
            id: member.member_id,
            client_id: member.client_id,
            client_host: member.client_host,
            epoch: Some(member.member_epoch),
            ..Default::default()
        }
    };
    DescribedGroup {
        members: group.members.into_iter().map(member).collect(),
        id: group.group_id,
        state: group.group_state,
        kind: "Share",
        protocol_type: "share".to_owned(),
        assignor: group.assignor_name,
        coordinator,
        epoch: Some(group.group_epoch),
        assignment_epoch: Some(group.assignment_epoch),
    }
}

/// A member's partitions are the inputs of its active tasks. If a subtopology reads topics of different sizes, some of
/// these partitions do not exist.
fn from_streams_group(group: streams::DescribedGroup, coordinator: NodeId) -> DescribedGroup {
    let mut sources = BTreeMap::new();
    for it in group.topology.and_then(|topology| topology.subtopologies).unwrap_or_default() {
        let repartitioned = it.repartition_source_topics.into_iter().map(|topic| topic.name);
        sources.insert(it.subtopology_id, Vec::from_iter(repartitioned.chain(it.source_topics)));
    }

    let inputs = |assignment: &streams::Assignment| {
        let mut inputs = BTreeSet::new();
        for tasks in &assignment.active_tasks {
            let topics = sources.get(&tasks.subtopology_id)?;
            inputs.extend(topics.iter().flat_map(|topic| partitions(topic, &tasks.partitions)));
        }
        Some(Vec::from_iter(inputs))
    };

    let member = |member: streams::Member| {
        let streams::Assignment { active_tasks, standby_tasks, warmup_tasks } = &member.assignment;
        let standby = [task_names(standby_tasks), task_names(warmup_tasks)].concat();
        DescribedMember {
            tasks: Some(StreamsTasks {
                process_id: member.process_id,
                active: task_names(active_tasks),
                standby,
            }),
            assignment: inputs(&member.assignment),
            target_assignment: inputs(&member.target_assignment).unwrap_or_default(),
            id: member.member_id,
            instance_id: member.instance_id,
            client_id: member.client_id,
            client_host: member.client_host,
            epoch: Some(member.member_epoch),
            is_upgraded: None,
        }
    };

    DescribedGroup {
        members: group.members.into_iter().map(member).collect(),
        id: group.group_id,
        state: group.group_state,
        kind: "Streams",
        protocol_type: "streams".to_owned(),
        assignor: group.assignor_name.unwrap_or_default(),
        coordinator,
        epoch: Some(group.group_epoch),
        assignment_epoch: Some(group.assignment_epoch),
    }
}

fn task_names(tasks: &[streams::TaskIds]) -> Vec<String> {
    let ids = tasks.iter().flat_map(|it| it.partitions.iter().map(|index| (&it.subtopology_id, index)));
    BTreeSet::from_iter(ids)
        .into_iter()
        .map(|(subtopology, index)| format!("{subtopology}_{index}"))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_streams_member_reads_the_inputs_of_its_active_tasks() {
        let tasks = |indexes: &[i32]| {
            vec![streams::TaskIds { subtopology_id: "1".to_owned(), partitions: indexes.to_vec() }]
        };
        let assignment = streams::Assignment {
            active_tasks: tasks(&[10, 2]),
            standby_tasks: tasks(&[0]),
            ..Default::default()
        };

        let members = vec![streams::Member { assignment, ..Default::default() }];
        let mut group = streams::DescribedGroup { members, topology: None, ..Default::default() };
        assert_eq!(from_streams_group(group.clone(), NodeId(1)).members[0].assignment, None);

        let subtopology = streams::Subtopology {
            subtopology_id: "1".to_owned(),
            source_topics: vec!["a".to_owned()],
            repartition_source_topics: vec![streams::TopicInfo {
                name: "b".to_owned(),
                ..Default::default()
            }],
            ..Default::default()
        };
        group.topology = Some(streams::Topology { epoch: 0, subtopologies: Some(vec![subtopology]) });

        let member = from_streams_group(group, NodeId(1)).members.remove(0);
        assert_eq!(member.assignment, Some([partitions("a", &[2, 10]), partitions("b", &[2, 10])].concat()));
        let tasks = member.tasks.unwrap();
        assert_eq!([tasks.active.join(" "), tasks.standby.join(" ")], ["1_2 1_10", "1_0"]);
    }
}
