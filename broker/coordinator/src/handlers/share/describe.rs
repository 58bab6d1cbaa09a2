//! A share group as administrators see it.

use std::sync::Arc;

use image::TopicsImage;
use wire::share_group_describe_response::{Assignment, DescribedGroup, Member, TopicPartitions};

use crate::groups::share::group::ShareGroup;
use crate::protocol::partitions::Partitions;
use crate::protocol::rejection::Rejection;
use crate::state::coordinator::GroupCoordinator;

impl GroupCoordinator {
    /// Describes one group for ShareGroupDescribe.
    pub fn describe_share_group(&self, group_id: &str, topics: &TopicsImage) -> DescribedGroup {
        let described = DescribedGroup { group_id: group_id.to_owned(), ..Default::default() };
        let group = match self.existing::<ShareGroup>(group_id) {
            Ok(group) => group,
            Err(Rejection { code, message }) => {
                return DescribedGroup { error_code: code.code(), error_message: Some(message), ..described };
            }
        };

        let members = group.members.iter().map(|(id, member)| {
            let current = group.currents.get(id).cloned().unwrap_or_default();
            let assigned = current.assigned_partitions.iter().filter_map(|it| {
                let topic_name = topics.by_id.get(&it.topic_id)?.name.to_string();
                Some(TopicPartitions { topic_id: it.topic_id, topic_name, partitions: it.partitions.clone() })
            });
            Member {
                member_id: id.to_string(),
                rack_id: member.rack_id.clone(),
                member_epoch: current.member_epoch,
                client_id: member.client_id.clone(),
                client_host: member.client_host.clone(),
                subscribed_topic_names: member.subscribed_topic_names.clone(),
                assignment: Assignment { topic_partitions: assigned.collect() },
            }
        });

        DescribedGroup {
            group_state: group.state().to_owned(),
            group_epoch: group.epoch,
            assignment_epoch: group.assignment_epoch,
            assignor_name: "simple".to_owned(),
            members: members.collect(),
            ..described
        }
    }

    /// The share groups from this id on, in order, each with its member count and the partitions for which it has state.
    pub fn share_groups_from<'a>(
        &'a self,
        group_id: &str,
    ) -> impl Iterator<Item = (&'a Arc<str>, usize, &'a Partitions)> + use<'a> {
        let groups = self.share_groups.range::<_, Arc<str>>(Arc::from(group_id)..);
        groups.map(|(id, group)| (id, group.members.len(), &group.partitions.initialized))
    }
}
