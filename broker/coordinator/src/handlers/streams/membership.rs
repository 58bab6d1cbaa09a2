//! How members enter and leave a streams group.
//!
//! A static member has an instance id. When it leaves with epoch -2, it keeps its tasks until its session expires. A member
//! that joins with the same instance id meanwhile takes them over, and the group does not rebalance.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::ErrorCode;
use wire::streams_group_member_metadata_value::{Endpoint, KeyValue};
use wire::{
    GroupRecordValue as Value, StreamsGroupHeartbeatRequest as Request,
    StreamsGroupMemberMetadataValue as Member,
};

use crate::groups::streams::group::StreamsGroup;
use crate::groups::streams::tasks::{Current, Tasks};
use crate::handlers::draft::Draft;
use crate::protocol::epochs::{JOIN_EPOCH, STATIC_LEAVE_EPOCH};
use crate::protocol::rejection::{Rejection, fenced_member, reject, unknown_member};
use crate::protocol::request::RequestContext;
use crate::protocol::settings::{GroupKind, KindSettings};

impl Draft<StreamsGroup> {
    /// Checks that a client may join. A static member replaces its predecessor.
    pub(super) fn admit(&mut self, request: &Request, settings: &KindSettings) -> Result<(), Rejection> {
        let member_id = &*request.member_id;
        if let Some(member) = self.group.members.get(member_id) {
            if request.instance_id.is_some() && request.instance_id != member.instance_id {
                let message =
                    format!("Member {member_id} cannot change its instance id; join with a new member id.");
                return reject(ErrorCode::InvalidRequest, message);
            }
            return Ok(());
        }

        let Some((instance_id, owner)) = self.group.instance_owner(request) else {
            return settings.check_capacity(GroupKind::Streams, self.group.members.len());
        };
        if self.group.current(&owner).epoch != STATIC_LEAVE_EPOCH {
            let message = format!(
                "Instance id {instance_id} is in use by member {owner}. Stop that instance, or wait until its session expires."
            );
            return reject(ErrorCode::UnreleasedInstanceId, message);
        }
        self.replace_member(&owner, request);
        Ok(())
    }

    fn replace_member(&mut self, old_id: &str, request: &Request) {
        let member = Member::clone(&self.group.members[old_id]);
        let target = self.group.targets.get(old_id).cloned().unwrap_or_default();
        let mut current = Current::clone(&self.group.current(old_id));
        current.epoch = JOIN_EPOCH;
        current.previous_epoch = JOIN_EPOCH;
        if request.process_id.as_ref().is_some_and(|process| *process != member.process_id) {
            // The new process may have other copies of these tasks. Reconciliation returns those that are free.
            current.assigned.clear();
        }

        self.delete_member(old_id, self.keys(old_id), "a new member has taken over its instance id");
        self.write_member(&request.member_id, member);
        self.write_target(&request.member_id, &target);
        self.write_current(&request.member_id, &current);
    }

    pub(super) fn leave(&mut self, request: &Request) {
        let member_id = &*request.member_id;
        if request.member_epoch != STATIC_LEAVE_EPOCH {
            return self.remove_member(member_id, "it left the group");
        }

        tracing::info!(
            group_id = &*self.group_id,
            member_id,
            "static member left the group; it keeps its tasks until its session expires"
        );
        self.write_current(member_id, &self.group.current(member_id).while_away());
    }

    pub(crate) fn remove_member(&mut self, member_id: &str, reason: &str) {
        self.delete_member(member_id, self.keys(member_id), reason);
        self.bump_epoch((*self.group.metadata).clone());
        if self.group.members.is_empty() {
            // Without a timestamp, the next member does not wait for the assignment interval.
            self.write_assignment_epoch(0);
        }
    }

    /// Records a member's metadata. Returns whether the group needs a new assignment.
    pub(super) fn update_member(&mut self, context: &RequestContext<'_>, request: &Request) -> bool {
        let old = self.group.members.get(&*request.member_id).cloned();
        let new = updated_member(old.as_deref().cloned().unwrap_or_default(), context, request);
        if old.as_deref() == Some(&new) {
            return false;
        }

        // A static member often returns with another address, which no assignment depends on.
        let keeps_assignment = old.is_some_and(|old| {
            new.instance_id.is_some()
                && old.process_id == new.process_id
                && old.topology_epoch == new.topology_epoch
                && old.rack_id == new.rack_id
                && sorted_tags(&old) == sorted_tags(&new)
        });
        self.write_member(&request.member_id, new);
        !keeps_assignment
    }

    fn write_member(&mut self, member_id: &str, member: Member) {
        let [.., key] = self.keys(member_id);
        self.write(key, Some(Value::StreamsGroupMemberMetadata(member)));
    }
}

impl StreamsGroup {
    /// Checks the ids and the epoch of a member that is not joining. `owned` is what it says that it runs.
    pub(super) fn check_member(&self, request: &Request, owned: Option<&Tasks>) -> Result<(), Rejection> {
        let member_id = &*request.member_id;
        let member = self.members.get(member_id);
        let is_known =
            member.is_some_and(|it| request.instance_id.is_none() || request.instance_id == it.instance_id);
        if !is_known {
            let Some((instance_id, owner)) = self.instance_owner(request) else {
                return unknown_member(member_id);
            };
            let message =
                format!("Member {member_id} is fenced: member {owner} has taken instance id {instance_id}.");
            return reject(ErrorCode::FencedInstanceId, message);
        }

        let epoch = request.member_epoch;
        let current = self.current(member_id);
        let is_leaving = epoch < JOIN_EPOCH;
        let has_missed_response = epoch < current.epoch
            && epoch == current.previous_epoch
            && owned.is_some_and(|owned| owned.iter().all(|task| current.assigned.contains_key(task)));
        if is_leaving || epoch == current.epoch || has_missed_response {
            return Ok(());
        }
        fenced_member(member_id, epoch, current.epoch)
    }

    /// The request's instance id, and the member that has it.
    fn instance_owner<'a>(&self, request: &'a Request) -> Option<(&'a str, Arc<str>)> {
        let instance_id = request.instance_id.as_deref()?;
        let (owner, _) = self.members.iter().find(|(_, member)| member.instance_id == request.instance_id)?;
        Some((instance_id, Arc::clone(owner)))
    }
}

/// A member's metadata after a heartbeat, which omits the fields that have not changed.
fn updated_member(mut member: Member, context: &RequestContext<'_>, request: &Request) -> Member {
    member.client_id = context.client_id.to_owned();
    member.client_host = context.client_host.to_owned();
    member.instance_id = request.instance_id.clone().or(member.instance_id.filter(|id| !id.is_empty()));
    member.rack_id = request.rack_id.clone().or(member.rack_id.filter(|rack| !rack.is_empty()));
    member.process_id = request.process_id.clone().unwrap_or(member.process_id);

    if request.rebalance_timeout_ms != -1 {
        member.rebalance_timeout_ms = request.rebalance_timeout_ms;
    }
    if let Some(topology) = &request.topology {
        member.topology_epoch = topology.epoch;
    }
    if request.member_epoch == JOIN_EPOCH || request.user_endpoint.is_some() {
        member.user_endpoint =
            request.user_endpoint.clone().map(|it| Endpoint { host: it.host, port: it.port });
    }
    if let Some(tags) = request.client_tags.clone() {
        member.client_tags =
            tags.into_iter().map(|tag| KeyValue { key: tag.key, value: tag.value }).collect();
    }
    member
}

fn sorted_tags(member: &Member) -> BTreeMap<&str, &str> {
    member.client_tags.iter().map(|tag| (&*tag.key, &*tag.value)).collect()
}
