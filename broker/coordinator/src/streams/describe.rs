//! A streams group as administrators see it, and as its members do for interactive queries.

use image::TopicsImage;
use wire::streams_group_describe_response::{
    Assignment, DescribedGroup, Endpoint, KeyValue, Member, Subtopology, TaskIds, TopicInfo, Topology,
};
use wire::streams_group_heartbeat_response::{self as heartbeat, EndpointToPartitions, TopicPartition};
use wire::streams_group_topology_value as stored;

use super::StreamsGroup;
use super::layout::{Layout, sources};
use super::tasks::{Task, lists};
use crate::consumer::{Rejection, fnv};
use crate::coordinator::GroupCoordinator;

impl StreamsGroup {
    /// Changes with [`StreamsGroup::endpoints`], and is the same on the next coordinator. It is 0 without endpoints.
    pub(super) fn endpoint_epoch(&mut self) -> i32 {
        let epoch = self.soft.endpoint_epoch.unwrap_or_else(|| {
            let hashes =
                self.members.iter().filter(|(_, member)| member.user_endpoint.is_some()).map(|(id, _)| {
                    let current = self.current(id);
                    fnv(id.bytes().chain(
                        [current.epoch, current.assigned.len() as i32].into_iter().flat_map(i32::to_le_bytes),
                    ))
                });
            hashes.fold(0, i64::wrapping_add) as i32 & i32::MAX
        });
        *self.soft.endpoint_epoch.insert(epoch)
    }

    pub(super) fn endpoints(&self, topics: &TopicsImage) -> Vec<EndpointToPartitions> {
        let all = self.topology.as_ref().map_or(&[][..], |topology| &topology.subtopologies);
        let inputs = |id: String, partitions: Vec<i32>| {
            let names = all
                .binary_search_by(|it| it.subtopology_id.cmp(&id))
                .into_iter()
                .flat_map(|index| sources(&all[index]));
            Vec::from_iter(names.filter_map(|name| topics.topic(name)).map(|topic| {
                TopicPartition {
                    topic: topic.name.to_string(),
                    partitions: partitions
                        .iter()
                        .copied()
                        .filter(|index| (*index as usize) < topic.partitions.len())
                        .collect(),
                }
            }))
        };
        let endpoints = self.members.iter().filter_map(|(id, member)| {
            let user_endpoint = member
                .user_endpoint
                .clone()
                .map(|it| heartbeat::Endpoint { host: it.host, port: it.port })?;
            let [active_partitions, standby_partitions] =
                lists(self.current(id).assigned.keys(), inputs).map(|list| list.concat());
            Some(EndpointToPartitions { user_endpoint, active_partitions, standby_partitions })
        });
        endpoints.collect()
    }
}

impl GroupCoordinator {
    /// Describes one group for StreamsGroupDescribe.
    pub fn describe_streams_group(&self, group_id: &str, topics: &TopicsImage) -> DescribedGroup {
        let described = DescribedGroup { group_id: group_id.to_owned(), ..Default::default() };
        let group = match self.existing::<StreamsGroup>(group_id) {
            Ok(group) => group,
            Err(Rejection { code, message }) => {
                return DescribedGroup { error_code: code.code(), error_message: Some(message), ..described };
            }
        };
        let members = group.members.iter().map(|(id, member)| {
            let (member, current) = ((**member).clone(), group.current(id));
            Member {
                member_id: id.to_string(),
                member_epoch: current.epoch,
                rack_id: member.rack_id,
                client_id: member.client_id,
                client_host: member.client_host,
                topology_epoch: member.topology_epoch,
                process_id: member.process_id,
                user_endpoint: member.user_endpoint.map(|it| Endpoint { host: it.host, port: it.port }),
                client_tags: member
                    .client_tags
                    .into_iter()
                    .map(|it| KeyValue { key: it.key, value: it.value })
                    .collect(),
                assignment: assignment(current.assigned.keys()),
                target_assignment: assignment(
                    group.targets.get(id).into_iter().flat_map(|target| target.iter()),
                ),
                ..Default::default()
            }
        });
        DescribedGroup {
            group_state: group.state().to_owned(),
            group_epoch: group.metadata.epoch,
            assignment_epoch: group.assignment_epoch,
            topology: group
                .topology
                .as_ref()
                .map(|it| topology(it, &Layout::of(it, topics).unwrap_or_default())),
            members: members.collect(),
            ..described
        }
    }
}

fn assignment<'a>(tasks: impl Iterator<Item = &'a Task>) -> Assignment {
    let [active_tasks, standby_tasks] =
        lists(tasks, |subtopology_id, partitions| TaskIds { subtopology_id, partitions });
    Assignment { active_tasks, standby_tasks, warmup_tasks: Vec::new() }
}

fn topology(topology: &wire::StreamsGroupTopologyValue, layout: &Layout) -> Topology {
    let topic = |it: stored::TopicInfo| TopicInfo {
        partitions: layout.partition_counts.get(&it.name).copied().unwrap_or(it.partitions),
        name: it.name,
        replication_factor: it.replication_factor,
        topic_configs: it
            .topic_configs
            .into_iter()
            .map(|it| KeyValue { key: it.key, value: it.value })
            .collect(),
    };
    let subtopologies = topology.subtopologies.iter().cloned().map(|it| Subtopology {
        subtopology_id: it.subtopology_id,
        source_topics: it.source_topics,
        repartition_sink_topics: it.repartition_sink_topics,
        state_changelog_topics: it.state_changelog_topics.into_iter().map(topic).collect(),
        repartition_source_topics: it.repartition_source_topics.into_iter().map(topic).collect(),
    });
    Topology { epoch: topology.epoch, subtopologies: Some(subtopologies.collect()) }
}
