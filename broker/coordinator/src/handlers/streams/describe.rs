//! A streams group as administrators see it.

use image::TopicsImage;
use wire::streams_group_describe_response::{
    Assignment, DescribedGroup, Endpoint, KeyValue, Member, Subtopology, TaskIds, TaskOffset, TopicInfo,
    Topology,
};
use wire::streams_group_topology_value as stored;

use crate::groups::streams::group::StreamsGroup;
use crate::groups::streams::layout::Layout;
use crate::groups::streams::task_offsets::OffsetSums;
use crate::groups::streams::tasks::{Task, lists};
use crate::protocol::rejection::Rejection;
use crate::state::coordinator::GroupCoordinator;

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
            let member = (**member).clone();
            let current = group.current(id);
            let offsets = group.soft.task_offsets.get(id).cloned().unwrap_or_default();
            Member {
                member_id: id.to_string(),
                member_epoch: current.epoch,
                instance_id: member.instance_id,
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
                task_offsets: task_offsets(&offsets.positions),
                task_end_offsets: task_offsets(&offsets.ends),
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
                .map(|it| topology(it, &Layout::from_topology(it, topics).unwrap_or_default())),
            members: members.collect(),
            assignor_name: Some(crate::groups::streams::assignor::NAME.to_owned()),
            ..described
        }
    }
}

fn task_offsets(sums: &OffsetSums) -> Vec<TaskOffset> {
    let offsets = sums.iter().map(|((subtopology, partition), offset)| TaskOffset {
        subtopology_id: subtopology.to_string(),
        partition: *partition,
        offset: *offset,
    });
    offsets.collect()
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
