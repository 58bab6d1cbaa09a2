//! The permissions to read and change mirror marks, and to write as a mirror link.

use security::acl::Operation::{Alter, Delete, Describe, Write};
use security::acl::ResourceType::Topic;
use wire::alter_mirror_topics_response::AlterMirrorTopicResult;
use wire::mirror_append_response::{MirrorAppendPartitionResult, MirrorAppendTopicResult};

use super::{Access, RequiredRights, Verdict, remove_denied};
use crate::handlers::mirror_append::is_probe;

/// Lists only the topics with DESCRIBE. The schema registry sees all, because any copy makes its cluster a standby.
impl RequiredRights for wire::DescribeMirrorTopicsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if access.requester.principal().is_registry() {
            return Verdict::Allow;
        }
        Verdict::amend(|response: &mut Self::Response, access| {
            response.topics.retain(|topic| access.reveals(Describe, Topic, &topic.name));
        })
    }
}

/// ALTER on each topic, and DELETE to truncate it.
impl RequiredRights for wire::AlterMirrorTopicsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.topics, |topic| {
            let required: &[_] =
                if topic.cuts.as_ref().is_none_or(Vec::is_empty) { &[Alter] } else { &[Alter, Delete] };
            required.iter().find(|operation| !access.check(**operation, Topic, &topic.name)).map(
                |operation| {
                    let (error_code, error_message) = access.denial(*operation, Topic).fields();
                    AlterMirrorTopicResult { name: topic.name.clone(), error_code, error_message }
                },
            )
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.topics)
    }
}

/// WRITE and ALTER on each topic, or DESCRIBE on a topic whose partitions are only probed. Applications have WRITE for
/// the time after a failover, and must not use it to append to a copy or to delete its records.
impl RequiredRights for wire::MirrorAppendRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.topics, |topic| {
            let required: &[_] =
                if topic.partitions.iter().all(is_probe) { &[Describe] } else { &[Write, Alter] };
            let (operation, code) = required.iter().find_map(|&operation| {
                Some((operation, access.check_topic(operation, &topic.name, topic.topic_id).err()?))
            })?;
            let denial = access.denial(operation, Topic);
            let partitions = topic.partitions.iter().enumerate().map(|(position, partition)| {
                MirrorAppendPartitionResult {
                    index: partition.index,
                    error_code: code.code(),
                    // Once for each topic, which bounds the response by the request.
                    error_message: (position == 0 && code == denial.code).then(|| denial.message.clone()),
                    ..Default::default()
                }
            });
            Some(MirrorAppendTopicResult { name: topic.name.clone(), partitions: partitions.collect() })
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.topics)
    }
}
