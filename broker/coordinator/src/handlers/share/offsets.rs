//! Resets and deletes the state of an empty share group. A response counts only if its [`StateChange`] succeeds.

use std::collections::BTreeSet;

use model::ErrorCode;
use wire::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponsePartition, AlterShareGroupOffsetsResponseTopic,
};
use wire::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic;
use wire::{AlterShareGroupOffsetsRequest, DeleteShareGroupOffsetsRequest};

use crate::groups::share::group::{ShareGroup, validate_group_id};
use crate::groups::share::partitions::{StateChange, all_of};
use crate::handlers::draft::Draft;
use crate::protocol::rejection::{Rejection, reject};
use crate::protocol::request::{GroupResponse, RequestContext};
use crate::protocol::time::Now;
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;

const UNKNOWN: (ErrorCode, &str) =
    (ErrorCode::UnknownTopicOrPartition, "The topic or partition does not exist.");

fn fields(error: Option<(ErrorCode, &str)>) -> (i16, Option<String>) {
    error.map_or((0, None), |(code, message)| (code.code(), Some(message.to_owned())))
}

impl Draft<ShareGroup> {
    pub(super) fn check_idle(&self) -> Result<(), Rejection> {
        if !self.group.members.is_empty() {
            return reject(ErrorCode::NonEmptyGroup, "The group has members; stop them first.");
        }
        if self.is_changing() {
            reject(ErrorCode::CoordinatorLoadInProgress, "The group's offsets are being changed; try again.")
        } else {
            Ok(())
        }
    }
}

impl GroupCoordinator {
    fn idle_share_group(
        &self,
        group_id: &str,
        may_create: bool,
        now: Now,
    ) -> Result<Draft<ShareGroup>, Rejection> {
        validate_group_id(group_id)?;
        let draft = self.draft::<ShareGroup>(group_id, may_create, now)?;
        draft.check_idle().map(|()| draft)
    }

    pub(crate) fn decide_alter_share_offsets(
        &self,
        context: &RequestContext<'_>,
        request: &AlterShareGroupOffsetsRequest,
        now: Now,
    ) -> Result<Decision, Rejection> {
        let mut draft = self.idle_share_group(&request.group_id, /* may_create */ true, now)?;
        let topics = context.cluster.topics();
        let mut change = StateChange::default();
        let mut responses = Vec::new();
        let mut seen = BTreeSet::new();
        for requested in &request.topics {
            let topic = topics.topic(&requested.topic_name);
            let mut partitions = Vec::new();
            for it in &requested.partitions {
                let error = match topic
                    .filter(|topic| (0..topic.partitions.len() as i32).contains(&it.partition_index))
                {
                    None => Some(UNKNOWN),
                    Some(_) if it.start_offset < 0 => {
                        Some((ErrorCode::InvalidRequest, "A start offset must not be negative."))
                    }
                    Some(topic) => {
                        // Otherwise its other partitions would later count as added.
                        if seen.insert(topic.id) {
                            change.initialized.extend(draft.group.partitions.missing(topic));
                        }
                        change.initialized.insert((topic.id, it.partition_index), it.start_offset);
                        None
                    }
                };
                let (error_code, error_message) = fields(error);
                partitions.push(AlterShareGroupOffsetsResponsePartition {
                    partition_index: it.partition_index,
                    error_code,
                    error_message,
                });
            }

            let topic_name = requested.topic_name.clone();
            let topic_id = topic.map(|it| it.id).unwrap_or_default();
            responses.push(AlterShareGroupOffsetsResponseTopic { topic_name, topic_id, partitions });
        }

        let response = GroupResponse::AlterShareGroupOffsets(wire::AlterShareGroupOffsetsResponse {
            responses,
            ..Default::default()
        });
        if change.initialized.is_empty() {
            return Ok(self.respond(context, response));
        }

        draft.begin(change, topics);
        Ok(draft.respond(context, response))
    }

    pub(crate) fn decide_delete_share_offsets(
        &self,
        context: &RequestContext<'_>,
        request: &DeleteShareGroupOffsetsRequest,
        now: Now,
    ) -> Result<Decision, Rejection> {
        let mut draft = self.idle_share_group(&request.group_id, /* may_create */ false, now)?;
        let topics = context.cluster.topics();
        let mut change = StateChange::default();
        let mut responses = Vec::new();
        for name in BTreeSet::from_iter(request.topics.iter().map(|it| &it.topic_name)) {
            let topic =
                topics.topic(name).filter(|topic| draft.group.partitions.names.contains_key(&topic.id));
            change.deleted.extend(topic.into_iter().flat_map(|topic| all_of(topic)));

            let (error_code, error_message) =
                fields(topic.is_none().then_some((UNKNOWN.0, "The group has no offsets for such a topic.")));
            let topic_name = name.clone();
            let topic_id = topic.map(|it| it.id).unwrap_or_default();
            responses.push(DeleteShareGroupOffsetsResponseTopic {
                topic_name,
                topic_id,
                error_code,
                error_message,
            });
        }

        if !change.deleted.is_empty() {
            draft.begin(change, topics);
        }

        Ok(draft.respond(
            context,
            GroupResponse::DeleteShareGroupOffsets(wire::DeleteShareGroupOffsetsResponse {
                responses,
                ..Default::default()
            }),
        ))
    }

    pub(crate) fn decide_delete_share_group(
        &self,
        context: &RequestContext<'_>,
        group_id: &str,
        success: GroupResponse,
        now: Now,
    ) -> Result<Decision, Rejection> {
        let mut draft = self.idle_share_group(group_id, /* may_create */ false, now)?;
        let topics = context.cluster.topics();
        let deleted = draft
            .group
            .partitions
            .names
            .keys()
            .filter_map(|id| topics.by_id.get(id))
            .flat_map(|topic| all_of(topic))
            .collect();
        draft.begin(StateChange { deleted, deletes_group: true, ..Default::default() }, topics);
        Ok(draft.respond(context, success))
    }
}
