//! JoinGroup: how a client becomes a member, and how a member starts a rebalance.
//!
//! A client without a member id is assigned one. From version 4, a dynamic member must rejoin with that id, so that a
//! client that stopped waiting leaves no member behind. A static member replaces and fences the member with the same
//! instance id; in a stable group, that needs no rebalance.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use model::ErrorCode;
use wire::{JoinGroupRequest, JoinGroupResponse};

use crate::config::GroupCoordinatorConfig;
use crate::groups::classic::{Group, GroupState, Member, ParkedRequest, copy_protocols};
use crate::handlers::classic::transition::Transition;
use crate::protocol::request::{GroupResponse, RequestContext, adapt_join_response, join_error};

/// From this version a dynamic member must join with an id that the coordinator assigned (KIP-394).
pub(crate) const JOIN_GROUP_REQUIRES_MEMBER_ID: i16 = 4;
/// From this version a restarted static leader is told to skip the assignment (KIP-814).
const JOIN_GROUP_SKIPS_ASSIGNMENT: i16 = 9;
/// How long a new member, which cannot send heartbeats yet, may wait for its first rebalance before it is removed.
const NEW_MEMBER_JOIN_TIMEOUT: Duration = Duration::from_secs(5 * 60);
/// The most pending member ids in one group. Kafka has no such limit.
pub(crate) const PENDING_MEMBERS_MAX: usize = 10_000;
/// The longest client-supplied prefix of a member id, so that the whole id fits a protocol string.
const MEMBER_ID_PREFIX_BYTES_MAX: usize = 32_000;

/// Validates the parts of a request that do not depend on the group.
pub(crate) fn validate(config: &GroupCoordinatorConfig, request: &JoinGroupRequest) -> Result<(), ErrorCode> {
    let session_timeouts = config.group_min_session_timeout_ms..=config.group_max_session_timeout_ms;
    if request.group_id.is_empty() {
        return Err(ErrorCode::InvalidGroupId);
    }
    if !session_timeouts.contains(&request.session_timeout_ms) {
        return Err(ErrorCode::InvalidSessionTimeout);
    }
    Ok(())
}

impl Transition<'_> {
    /// Handles a valid request. `is_new_group` is set if the request created the group.
    pub(crate) fn join(
        &mut self,
        context: &RequestContext<'_>,
        request: &JoinGroupRequest,
        is_new_group: bool,
    ) {
        if is_new_group {
            // The group exists from now on, even if the request fails.
            self.record_group();
        }

        let joining = Joining {
            context,
            request,
            waiting: ParkedRequest { token: context.token, version: context.version },
        };
        let is_unknown = request.member_id.is_empty();

        if !has_capacity(&self.group, &request.member_id, self.config.group_max_size) {
            if let Some(member) = self.group.member(&request.member_id).cloned() {
                self.remove_member(&member);
            }
            self.reject(&joining, "", ErrorCode::GroupMaxSizeReached);
        } else if !self.group.supports(&request.protocol_type, &request.protocols) {
            self.reject(&joining, &request.member_id, ErrorCode::InconsistentGroupProtocol);
        } else if is_unknown {
            self.join_unknown(&joining);
        } else if self.group.is_pending(&request.member_id) {
            self.add_member(&joining, Arc::from(request.member_id.as_str()));
        } else {
            self.join_known(&joining);
        }
    }

    fn join_unknown(&mut self, joining: &Joining<'_>) {
        let context = joining.context;
        let request = joining.request;
        let instance_id = request.group_instance_id.as_deref();
        let member_id = new_member_id(instance_id.unwrap_or(context.client_id), context.random);
        if let Some(instance_id) = instance_id {
            match self.group.static_member_id(instance_id).cloned() {
                Some(old_id) => self.replace_static_member(joining, &old_id, member_id),
                None => self.add_member(joining, member_id),
            }
        } else if context.version >= JOIN_GROUP_REQUIRES_MEMBER_ID {
            if self.group.pending_count() >= PENDING_MEMBERS_MAX {
                self.reject(joining, "", ErrorCode::CoordinatorNotAvailable);
                return;
            }
            self.group.add_pending(member_id.clone());
            self.schedule_session(&member_id, i64::from(request.session_timeout_ms));
            self.reject(joining, &member_id, ErrorCode::MemberIdRequired);
        } else {
            self.add_member(joining, member_id);
        }
    }

    fn add_member(&mut self, joining: &Joining<'_>, member_id: Arc<str>) {
        let context = joining.context;
        let request = joining.request;
        if self.group.member_count() == 0 {
            self.group.protocol_type = Some(Arc::from(request.protocol_type.as_str()));
        }
        if let Some(delay) = &mut self.group.initial_delay {
            delay.was_joined = true;
        }

        self.group.add(Member {
            id: member_id.clone(),
            // A member id that was assigned to a dynamic member stays dynamic.
            instance_id: request
                .group_instance_id
                .as_deref()
                .filter(|_| request.member_id.is_empty())
                .map(Arc::from),
            client_id: Arc::from(context.client_id),
            client_host: Arc::from(context.client_host),
            rebalance_timeout_ms: joining.rebalance_timeout_ms(),
            session_timeout_ms: request.session_timeout_ms,
            protocols: copy_protocols(&request.protocols),
            assignment: bytes::Bytes::new(),
            awaiting_join: Some(joining.waiting),
            awaiting_sync: None,
            is_new: true,
        });
        self.schedule_session(&member_id, NEW_MEMBER_JOIN_TIMEOUT.as_millis() as i64);
        self.rebalance(&format!("a new member joined{}", ClientReason(request)));
    }

    fn join_known(&mut self, joining: &Joining<'_>) {
        let request = joining.request;
        if let Err(error) =
            self.group.validate_member(&request.member_id, request.group_instance_id.as_deref())
        {
            self.reject(joining, &request.member_id, error);
            return;
        }

        let is_leader = self.group.is_leader(&request.member_id);
        let is_unchanged = self.group.member(&request.member_id).is_some_and(|member| {
            let requested =
                request.protocols.iter().map(|protocol| (protocol.name.as_str(), &protocol.metadata));
            requested.eq(member.protocols.iter().map(|(name, metadata)| (&**name, metadata)))
        });

        match self.group.state {
            // Its JoinGroup response may have been lost; the generation is still valid.
            GroupState::CompletingRebalance if is_unchanged => {
                let response = self.join_response(&request.member_id, is_leader);
                self.respond(joining, response);
            }
            // A leader rejoins to trigger a new assignment, for example when the partition count changes.
            GroupState::Stable if is_unchanged && !is_leader => {
                let response = self.join_response(&request.member_id, /* with_members */ false);
                self.respond(joining, response);
            }
            GroupState::PreparingRebalance | GroupState::CompletingRebalance | GroupState::Stable => {
                let member_id = request.member_id.as_str();
                self.update_member(joining, member_id);
                self.await_join(member_id, joining.waiting);
                self.rebalance(&format!("a member rejoined{}", ClientReason(request)));
            }
            // Unreachable: an empty group has no member to validate.
            GroupState::Empty => self.reject(joining, &request.member_id, ErrorCode::UnknownMemberId),
        }
    }

    fn replace_static_member(&mut self, joining: &Joining<'_>, old_id: &str, member_id: Arc<str>) {
        let old_leader = self.group.leader.clone();
        let Some(old) = self.group.replace_static_member(old_id, member_id.clone()) else { return };
        self.cancel_session(old_id);
        self.fail_parked_requests(&old, old_id, ErrorCode::FencedInstanceId);
        self.update_member(joining, &member_id);
        self.restart_session(&member_id);

        if self.group.state == GroupState::Stable && self.group.select_protocol() == self.group.protocol {
            // The assignment belongs to the instance id, so only the new member id needs to be recorded.
            self.record_group();
            let is_leader = self.group.is_leader(&member_id);
            let response = if joining.context.version >= JOIN_GROUP_SKIPS_ASSIGNMENT {
                JoinGroupResponse { skip_assignment: is_leader, ..self.join_response(&member_id, is_leader) }
            } else {
                // An older client would compute an assignment if it were named the leader, so name the replaced member.
                let leader = old_leader.as_deref().unwrap_or_default().to_owned();
                JoinGroupResponse { leader, ..self.join_response(&member_id, /* with_members */ false) }
            };
            self.respond(joining, response);
            return;
        }
        self.await_join(&member_id, joining.waiting);
        // In CompletingRebalance the leader may already be assigning to the old id, so all members must rejoin.
        self.rebalance(&format!("a static member restarted{}", ClientReason(joining.request)));
    }

    fn update_member(&mut self, joining: &Joining<'_>, member_id: &str) {
        let protocols = copy_protocols(&joining.request.protocols);
        self.group.edit(member_id, |member| {
            member.protocols = protocols;
            member.rebalance_timeout_ms = joining.rebalance_timeout_ms();
            member.session_timeout_ms = joining.request.session_timeout_ms;
        });
    }

    fn respond(&mut self, joining: &Joining<'_>, response: JoinGroupResponse) {
        let response = adapt_join_response(joining.context.version, response);
        self.reply(joining.context.token, GroupResponse::JoinGroup(response));
    }

    fn reject(&mut self, joining: &Joining<'_>, member_id: &str, error: ErrorCode) {
        self.respond(joining, join_error(joining.context.version, member_id, error));
    }
}

/// A JoinGroup request being handled.
struct Joining<'a> {
    context: &'a RequestContext<'a>,
    request: &'a JoinGroupRequest,
    waiting: ParkedRequest,
}

impl Joining<'_> {
    /// Version 0 has no rebalance timeout of its own.
    fn rebalance_timeout_ms(&self) -> i32 {
        if self.context.version == 0 {
            self.request.session_timeout_ms
        } else {
            self.request.rebalance_timeout_ms
        }
    }
}

/// Formats the client's reason for the log.
struct ClientReason<'a>(&'a JoinGroupRequest);

impl fmt::Display for ClientReason<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.reason.as_deref() {
            None | Some("") => Ok(()),
            Some(reason) => write!(f, ": {reason}"),
        }
    }
}

/// Whether the group has capacity for the member. During a rebalance only rejoined members count, so that the last to
/// arrive are rejected if the limit was lowered.
fn has_capacity(group: &Group, member_id: &str, group_max_size: usize) -> bool {
    match group.state {
        GroupState::Empty => true,
        GroupState::PreparingRebalance => {
            group.member(member_id).is_some_and(|member| member.awaiting_join.is_some())
                || group.awaiting_join_count() < group_max_size
        }
        GroupState::CompletingRebalance | GroupState::Stable => {
            group.member(member_id).is_some() || group.member_count() < group_max_size
        }
    }
}

/// The prefix, a dash, and a random UUID of version 4.
fn new_member_id(prefix: &str, random: u128) -> Arc<str> {
    let prefix = &prefix[..prefix.floor_char_boundary(MEMBER_ID_PREFIX_BYTES_MAX)];
    let uuid = random & !(0xf << 76) & !(0x3 << 62) | 0x4 << 76 | 0x2 << 62;
    let high = (uuid >> 64) as u64;
    let low = uuid as u64;
    Arc::from(format!(
        "{prefix}-{:08x}-{:04x}-{:04x}-{:04x}-{:012x}",
        high >> 32,
        high >> 16 & 0xffff,
        high & 0xffff,
        low >> 48,
        low & 0xffff_ffff_ffff
    ))
}
