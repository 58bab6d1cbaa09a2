//! ConsumerGroupDescribe.

use image::TopicsImage;
use model::ErrorCode;
use wire::consumer_group_describe_response::{Assignment, DescribedGroup, Member, TopicPartitions};

use crate::protocol::partitions::{Partitions, by_topic};
use crate::state::coordinator::GroupCoordinator;

impl GroupCoordinator {
    /// Describes one group. The caller fills in the authorized operations.
    ///
    /// The result reflects every accepted decision, so it must wait for the commit as [`crate::PendingReplies`] do.
    pub fn describe_consumer_group(&self, group_id: &str, topics: &TopicsImage) -> DescribedGroup {
        let described = DescribedGroup { group_id: group_id.to_owned(), ..DescribedGroup::default() };
        let Some(group) = self.consumer_group(group_id) else {
            let error_message = Some(self.not_a_consumer_group(group_id));
            return DescribedGroup {
                error_code: ErrorCode::GroupIdNotFound.code(),
                error_message,
                ..described
            };
        };

        let named = |partitions: &Partitions| {
            let named = by_topic(partitions).into_iter().filter_map(|(topic_id, partitions)| {
                let topic_name = topics.by_id.get(&topic_id)?.name.to_string();
                Some(TopicPartitions { topic_id, topic_name, partitions })
            });
            Assignment { topic_partitions: named.collect() }
        };

        let members = group.members().map(|member| {
            let metadata = member.metadata.to_record();
            Member {
                member_id: member.id.to_string(),
                instance_id: metadata.instance_id,
                rack_id: metadata.rack_id,
                member_epoch: member.current.epoch,
                client_id: metadata.client_id,
                client_host: metadata.client_host,
                subscribed_topic_names: metadata.subscribed_topic_names,
                subscribed_topic_regex: metadata.subscribed_topic_regex,
                assignment: named(&member.current.held().copied().collect()),
                target_assignment: group.target(&member.id).map(|target| named(target)).unwrap_or_default(),
                member_type: i8::from(!member.is_classic()),
            }
        });

        DescribedGroup {
            group_state: group.state().name().to_owned(),
            group_epoch: group.epoch,
            assignment_epoch: group.assignment_epoch,
            assignor_name: group.assignor(&self.config().consumer.assignors).name().to_owned(),
            members: members.collect(),
            ..described
        }
    }

    /// The message of GROUP_ID_NOT_FOUND.
    pub(super) fn not_a_consumer_group(&self, group_id: &str) -> String {
        if self.type_of(group_id).is_some() {
            format!("Group {group_id} is not a consumer group.")
        } else {
            format!("Group {group_id} not found.")
        }
    }
}
