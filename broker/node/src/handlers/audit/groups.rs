//! The changes of groups that do not come from their members: deletions, new offsets, and removals of members.

use security::audit::{Activity, Resource, Value};

use super::partitions::ChangesByResult;
use super::{Change, ChangeRequest, Emit, Facts, Sender, partition_key, results_by_key, top_level_error_or};

impl ChangeRequest for wire::DeleteGroupsRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let results =
            results_by_key(response.results.iter().map(|result| (&result.group_id, result.error_code)));

        let changes = self.groups_names.iter().map(|group_id| Change {
            activity: Activity::Delete,
            resource: Resource::new("group", group_id),
            error_code: results.get(group_id).copied(),
        });
        changes.for_each(emit);
    }
}

impl ChangeRequest for wire::OffsetCommitRequest {
    /// A reset has no generation. An empty group accepts that with any member id.
    fn is_change(&self, _: &dyn Sender) -> bool {
        self.generation_id_or_member_epoch < 0
    }

    /// A consumer with manual assignment sends the same request for every commit.
    fn repeats_for_group(&self) -> Option<&str> {
        Some(&self.group_id)
    }

    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let mut changes = ChangesByResult::new("group", Activity::Update, emit);
        if facts.is_repeat && !facts.is_in_doubt {
            for result in response.topics.iter().flat_map(|topic| &topic.partitions) {
                changes.resource(&self.group_id, Some(result.error_code));
            }
            changes.finish();
            return;
        }

        let results = results_by_key(response.topics.iter().flat_map(|topic| {
            let name = facts.topic_name(&topic.name, topic.topic_id);
            topic
                .partitions
                .iter()
                .map(move |result| (partition_key(&name, result.partition_index), result.error_code))
        }));

        for topic in &self.topics {
            let name = facts.topic_name(&topic.name, topic.topic_id);
            for partition in &topic.partitions {
                let key = partition_key(&name, partition.partition_index);
                let value = facts.replaced(&key, Some(partition.committed_offset.to_string()));
                changes.resource(&self.group_id, results.get(&key).copied()).set(&key, value);
            }
        }
        changes.finish();
    }
}

impl ChangeRequest for wire::OffsetDeleteRequest {
    fn changes(&self, response: &Self::Response, facts: &Facts<'_>, emit: Emit<'_>) {
        let results = results_by_key(response.topics.iter().flat_map(|topic| {
            topic.partitions.iter().map(|result| ((&topic.name, result.partition_index), result.error_code))
        }));

        let mut changes = ChangesByResult::new("group", Activity::Delete, emit);
        for topic in &self.topics {
            for index in topic.partitions.iter().map(|partition| partition.partition_index) {
                let error_code =
                    top_level_error_or(response.error_code, results.get(&(&topic.name, index)).copied());
                let key = partition_key(&topic.name, index);
                changes.resource(&self.group_id, error_code).set(&key, facts.replaced(&key, None));
            }
        }
        changes.finish();
    }
}

impl ChangeRequest for wire::LeaveGroupRequest {
    /// An administrator removes members with the request by which they leave.
    fn is_change(&self, sender: &dyn Sender) -> bool {
        !sender.is_group_member()
    }

    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let mut changes = ChangesByResult::new("group", Activity::Update, emit);

        // Up to version 2, a request has one member and no list.
        if !self.member_id.is_empty() {
            changes.resource(&self.group_id, Some(response.error_code)).set_fact(&self.member_id, "removed");
        }

        for (index, member) in self.members.iter().enumerate() {
            let own_result = response.members.get(index).map(|result| result.error_code);
            let group = changes.resource(&self.group_id, top_level_error_or(response.error_code, own_result));
            group.set_fact(member.group_instance_id.as_ref().unwrap_or(&member.member_id), "removed");
        }
        changes.finish();
    }
}

impl ChangeRequest for wire::AlterShareGroupOffsetsRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let results = results_by_key(response.responses.iter().flat_map(|topic| {
            topic
                .partitions
                .iter()
                .map(|result| ((&topic.topic_name, result.partition_index), result.error_code))
        }));

        let mut changes = ChangesByResult::new("group", Activity::Update, emit);
        for topic in &self.topics {
            for partition in &topic.partitions {
                let own_result = results.get(&(&topic.topic_name, partition.partition_index)).copied();
                let group =
                    changes.resource(&self.group_id, top_level_error_or(response.error_code, own_result));

                let key = partition_key(&topic.topic_name, partition.partition_index);
                group.set(&key, Value::Requested(Some(partition.start_offset.to_string())));
            }
        }
        changes.finish();
    }
}

impl ChangeRequest for wire::DeleteShareGroupOffsetsRequest {
    fn changes(&self, response: &Self::Response, _: &Facts<'_>, emit: Emit<'_>) {
        let results =
            results_by_key(response.responses.iter().map(|result| (&result.topic_name, result.error_code)));

        let mut changes = ChangesByResult::new("group", Activity::Delete, emit);
        for topic in &self.topics {
            let error_code = top_level_error_or(response.error_code, results.get(&topic.topic_name).copied());
            changes.resource(&self.group_id, error_code).set(&topic.topic_name, Value::Requested(None));
        }
        changes.finish();
    }
}
