//! ShareGroupHeartbeat, with which a member joins, gets its partitions and leaves.

use std::collections::BTreeSet;

use image::TopicsImage;
use model::ErrorCode;
use wire::share_group_heartbeat_response::{Assignment, TopicPartitions};
use wire::{
    GroupRecordKey as Key, GroupRecordValue as Value, ShareGroupHeartbeatRequest as Request,
    ShareGroupHeartbeatResponse as Response,
};

use crate::groups::hash::fnv;
use crate::groups::share::group::{ShareGroup, validate_group_id};
use crate::groups::share::partitions::{StateChange, in_topic};
use crate::handlers::draft::Draft;
use crate::protocol::epochs::{JOIN_EPOCH, LEAVE_EPOCH};
use crate::protocol::partitions::by_topic;
use crate::protocol::rejection::{Rejection, fenced_member, reject, unknown_member, validate_ids};
use crate::protocol::request::{GroupResponse, RequestContext};
use crate::protocol::settings::{GroupKind, KindSettings};
use crate::protocol::time::Now;
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;
use crate::state::timers::MemberTimer;

/// Whether a member of a share group may have this id.
pub fn is_share_member_id(id: &str) -> bool {
    (1..=36).contains(&id.encode_utf16().take(37).count())
}

fn validate(request: &Request) -> Result<(), Rejection> {
    validate_ids(&[
        ("MemberId", Some(&request.member_id)),
        ("GroupId", Some(&request.group_id)),
        ("RackId", request.rack_id.as_ref()),
    ])?;
    validate_group_id(&request.group_id)?;

    let message = match request.member_epoch {
        _ if !is_share_member_id(&request.member_id) => "MemberId must not be longer than 36 characters.",
        JOIN_EPOCH if request.subscribed_topic_names.as_ref().is_none_or(Vec::is_empty) => {
            "A joining member must set SubscribedTopicNames."
        }
        epoch if epoch < LEAVE_EPOCH => "MemberEpoch must be -1 or greater.",
        _ => return Ok(()),
    };
    reject(ErrorCode::InvalidRequest, message)
}

impl GroupCoordinator {
    pub(crate) fn decide_share_heartbeat(
        &self,
        context: &RequestContext<'_>,
        request: &Request,
        now: Now,
    ) -> Result<Decision, Rejection> {
        validate(request)?;
        let id = &*request.member_id;
        let epoch = request.member_epoch;
        let mut draft = self.draft::<ShareGroup>(&request.group_id, epoch == JOIN_EPOCH, now)?;
        let settings = context.cluster.kind_settings(GroupKind::Share, &request.group_id);
        let current = draft.group.currents.get(id).cloned().unwrap_or_default();

        match (draft.group.members.contains_key(id), epoch) {
            // It could make a leader load the state that is being reset.
            (false, JOIN_EPOCH) if draft.group.members.is_empty() => draft.check_idle()?,
            (false, JOIN_EPOCH) => settings.check_capacity(GroupKind::Share, draft.group.members.len())?,
            (false, _) => return unknown_member(id),
            _ if [JOIN_EPOCH, LEAVE_EPOCH, current.member_epoch, current.previous_member_epoch]
                .contains(&epoch) => {}
            _ => return fenced_member(id, epoch, current.member_epoch),
        }

        let mut response =
            Response { member_id: Some(id.to_owned()), member_epoch: epoch, ..Default::default() };
        if epoch == LEAVE_EPOCH {
            draft.remove_member(id, "it left the group");
            return Ok(draft.respond(context, GroupResponse::ShareGroupHeartbeat(response)));
        }

        let topics = context.cluster.topics();
        let is_resubscribed = draft.update_member(context, request);
        draft.update_partitions(topics, is_resubscribed);
        draft.update_targets(topics, &settings);
        if is_resubscribed || current.member_epoch != draft.group.assignment_epoch {
            draft.reconcile(id, current.member_epoch, topics);
        }

        draft.set_timer(id, MemberTimer::Session, Some(settings.timing.session_timeout));
        let next = draft.group.currents.get(id).cloned().unwrap_or_default();
        if request.subscribed_topic_names.is_some()
            || epoch != current.member_epoch
            || next.assigned_partitions != current.assigned_partitions
        {
            let assigned = next
                .assigned_partitions
                .iter()
                .map(|it| TopicPartitions { topic_id: it.topic_id, partitions: it.partitions.clone() });
            response.assignment = Some(Assignment { topic_partitions: assigned.collect() });
        }

        response.member_epoch = next.member_epoch;
        response.heartbeat_interval_ms =
            settings.heartbeat_interval_ms(draft.is_changing() || draft.group.epoch > next.member_epoch);
        Ok(draft.respond(context, GroupResponse::ShareGroupHeartbeat(response)))
    }
}

impl Draft<ShareGroup> {
    /// The keys of a member's assignment, target and metadata. Kafka's loader needs their tombstones in this order.
    fn keys(&self, member_id: &str) -> [Key; 3] {
        let group_id = self.group_id.to_string();
        let member_id = member_id.to_owned();
        [
            wire::ShareGroupCurrentMemberAssignmentKey {
                group_id: group_id.clone(),
                member_id: member_id.clone(),
            }
            .into(),
            wire::ShareGroupTargetAssignmentMemberKey {
                group_id: group_id.clone(),
                member_id: member_id.clone(),
            }
            .into(),
            wire::ShareGroupMemberMetadataKey { group_id, member_id }.into(),
        ]
    }

    pub(crate) fn remove_member(&mut self, member_id: &str, reason: &str) {
        self.delete_member(member_id, self.keys(member_id), reason);
        self.bump_epoch(self.group.metadata_hash);
        if self.group.members.is_empty() {
            // Without a timestamp, the next member does not wait for the assignment interval.
            self.write_assignment_epoch(0);
        }
    }

    pub(super) fn bump_epoch(&mut self, metadata_hash: i64) {
        let value =
            wire::ShareGroupMetadataValue { epoch: self.group.epoch.saturating_add(1), metadata_hash };
        self.write(
            wire::ShareGroupMetadataKey { group_id: self.group_id.to_string() },
            Some(Value::ShareGroupMetadata(value)),
        );
    }

    /// Returns whether its subscription has changed.
    fn update_member(&mut self, context: &RequestContext<'_>, request: &Request) -> bool {
        let old = self.group.members.get(&*request.member_id).cloned();
        let names =
            request.subscribed_topic_names.as_ref().or(old.as_ref().map(|it| &it.subscribed_topic_names));
        let new = wire::ShareGroupMemberMetadataValue {
            rack_id: request.rack_id.clone().or_else(|| old.as_ref()?.rack_id.clone()),
            client_id: context.client_id.to_owned(),
            client_host: context.client_host.to_owned(),
            subscribed_topic_names: BTreeSet::from_iter(names.into_iter().flatten())
                .into_iter()
                .cloned()
                .collect(),
        };

        if old.is_none() {
            tracing::info!(
                group_id = request.group_id,
                member_id = request.member_id,
                "member joined the group"
            );
        }

        let is_resubscribed =
            old.as_ref().is_none_or(|old| old.subscribed_topic_names != new.subscribed_topic_names);
        if old.as_deref() != Some(&new) {
            let [.., key] = self.keys(&request.member_id);
            self.write(key, Some(Value::ShareGroupMemberMetadata(new)));
        }
        is_resubscribed
    }

    /// Begins to initialize new partitions, and bumps the epoch if the assignable ones have changed.
    fn update_partitions(&mut self, topics: &TopicsImage, is_resubscribed: bool) {
        if self.group.checked_topics.as_ref().is_some_and(|checked| checked.by_id.ptr_eq(&topics.by_id)) {
            return;
        }

        let names =
            BTreeSet::from_iter(self.group.members.values().flat_map(|it| &it.subscribed_topic_names));
        let subscribed = Vec::from_iter(names.into_iter().filter_map(|name| topics.topic(name)));
        let known = &self.group.partitions;
        let count = |id| (in_topic(&known.initialized, id).count() as u32).to_be_bytes();
        let hash = fnv(subscribed.iter().flat_map(|topic| topic.id.0.into_iter().chain(count(topic.id))));
        let change = StateChange {
            initialized: subscribed.iter().flat_map(|topic| known.missing(topic)).collect(),
            ..Default::default()
        };
        let is_changed = std::mem::replace(&mut self.group.metadata_hash, hash) != hash || is_resubscribed;
        self.group.checked_topics = change.initialized.is_empty().then(|| topics.clone());

        if !change.initialized.is_empty() && !self.is_changing() {
            self.begin(change, topics);
        } else if is_changed {
            self.bump_epoch(hash);
        }
    }

    fn update_targets(&mut self, topics: &TopicsImage, settings: &KindSettings) {
        let group = self.group.clone();
        if group.epoch <= group.assignment_epoch
            || !settings.allows_assignment(group.assignment_timestamp, self.now)
        {
            return;
        }

        let targets = group.assign(topics);
        for (id, target) in group
            .members
            .keys()
            .zip(&targets)
            .filter(|(id, new)| group.targets.get(*id).is_none_or(|old| **old != **new))
        {
            use wire::share_group_target_assignment_member_value::TopicPartition;
            let topic_partitions = by_topic(target)
                .into_iter()
                .map(|(topic_id, partitions)| TopicPartition { topic_id, partitions })
                .collect();
            let [_, key, _] = self.keys(id);
            let value = wire::ShareGroupTargetAssignmentMemberValue { topic_partitions };
            self.write(key, Some(Value::ShareGroupTargetAssignmentMember(value)));
        }

        // An empty assignment does not delay the first real one.
        let assignment_timestamp = if targets.iter().all(BTreeSet::is_empty) { 0 } else { self.now.wall.0 };
        self.write_assignment_epoch(assignment_timestamp);
    }

    /// Records that the targets are those of the group's epoch.
    fn write_assignment_epoch(&mut self, assignment_timestamp: i64) {
        let value = wire::ShareGroupTargetAssignmentMetadataValue {
            assignment_epoch: self.group.epoch,
            assignment_timestamp,
        };
        let key = wire::ShareGroupTargetAssignmentMetadataKey { group_id: self.group_id.to_string() };
        self.write(key, Some(Value::ShareGroupTargetAssignmentMetadata(value)));
    }

    /// Gives a member its target, without the topics that it has given up since.
    fn reconcile(&mut self, id: &str, previous_member_epoch: i32, topics: &TopicsImage) {
        use wire::share_group_current_member_assignment_value::TopicPartitions;
        let subscribed = BTreeSet::from_iter(
            self.group.members[id]
                .subscribed_topic_names
                .iter()
                .filter_map(|name| Some(topics.topic(name)?.id)),
        );

        let target = self.group.targets.get(id).into_iter().flat_map(|target| target.iter());
        let assigned = by_topic(target.filter(|(topic_id, _)| subscribed.contains(topic_id)));
        let value = wire::ShareGroupCurrentMemberAssignmentValue {
            member_epoch: self.group.assignment_epoch,
            previous_member_epoch,
            assigned_partitions: assigned
                .into_iter()
                .map(|(topic_id, partitions)| TopicPartitions { topic_id, partitions })
                .collect(),
            ..Default::default()
        };
        let [key, ..] = self.keys(id);
        self.write(key, Some(Value::ShareGroupCurrentMemberAssignment(value)));
    }
}
