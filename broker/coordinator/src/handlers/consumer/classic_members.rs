//! JoinGroup, SyncGroup, Heartbeat and LeaveGroup in a consumer group.
//!
//! A classic member's generation is its member epoch, and it is never the leader. Each JoinGroup is one reconciliation
//! step, whose result the member gets with SyncGroup. A heartbeat tells it to rejoin when another step is possible.

use std::sync::Arc;

use model::ErrorCode;
use wire::leave_group_response::MemberResponse;
use wire::{
    HeartbeatRequest, JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest, SyncGroupRequest,
    SyncGroupResponse,
};

use crate::groups::classic::copy_protocols;
use crate::groups::consumer::member::{ClassicMetadata, Member, MemberMetadata, MemberState, Subscription};
use crate::handlers::classic::join::JOIN_GROUP_REQUIRES_MEMBER_ID;
use crate::handlers::classic::{join, membership};
use crate::handlers::consumer::conversion::{assignment_bytes, partitions_by_name};
use crate::handlers::consumer::heartbeat::new_member_id;
use crate::handlers::consumer::transition::ConsumerTransition;
use crate::protocol::consumer_protocol;
use crate::protocol::consumer_protocol::PROTOCOL_TYPE;
use crate::protocol::request::{
    GroupRequest, GroupResponse, RequestContext, heartbeat_error, join_error, leave_response,
    leaving_members, sync_error,
};
use crate::protocol::time::{Now, millis};
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;
use crate::state::timers::MemberTimer;

impl GroupCoordinator {
    /// Decides a request of the classic protocol if its group is a consumer group with members.
    pub(crate) fn decide_classic_member(
        &self,
        context: &RequestContext<'_>,
        request: &GroupRequest,
        now: Now,
    ) -> Option<Decision> {
        let transition = |group_id| self.consumer_transition(group_id, now).filter(|it| !it.group.is_empty());
        let decided = match request {
            GroupRequest::JoinGroup(join) => transition(&join.group_id)?.classic_join(context, join),
            GroupRequest::SyncGroup(sync) => transition(&sync.group_id)?.classic_sync(context, sync),
            GroupRequest::Heartbeat(beat) => transition(&beat.group_id)?.classic_heartbeat(context, beat),
            GroupRequest::LeaveGroup(leave) => Ok(transition(&leave.group_id)?.classic_leave(context, leave)),
            _ => return None,
        };
        Some(decided.unwrap_or_else(|error| self.respond(context, request.failed(context.version, error))))
    }
}

impl ConsumerTransition<'_> {
    fn classic_join(
        mut self,
        context: &RequestContext<'_>,
        request: &JoinGroupRequest,
    ) -> Result<Decision, ErrorCode> {
        join::validate(self.config, request)?;
        let consumer = &self.config.consumer;
        let is_supported = (consumer.allows_upgrade || consumer.allows_downgrade)
            && request.protocol_type == PROTOCOL_TYPE
            && request.protocols.iter().any(|protocol| self.group.supports_classic_protocol(&protocol.name));
        let protocol = request.protocols.first().filter(|_| is_supported);
        let protocol = protocol.ok_or(ErrorCode::InconsistentGroupProtocol)?;

        let instance_id = request.group_instance_id.as_deref();
        let is_new = request.member_id.is_empty();
        let member_id = if is_new { new_member_id(context) } else { request.member_id.clone() };
        if is_new && instance_id.is_none() && context.version >= JOIN_GROUP_REQUIRES_MEMBER_ID {
            self.check_capacity()?;
            let response = join_error(context.version, &member_id, ErrorCode::MemberIdRequired);
            return Ok(self.coordinator.respond(context, GroupResponse::JoinGroup(response)));
        }
        if !is_new && instance_id.is_some() {
            self.group.identify(&member_id, instance_id)?;
        }
        let subscription = consumer_protocol::subscription(protocol.metadata.clone())
            .map_err(|_| ErrorCode::InconsistentGroupProtocol)?;
        let member = self.admit(&member_id, instance_id)?;

        let rebalance_timeout_ms = match request.rebalance_timeout_ms {
            -1 => request.session_timeout_ms,
            timeout_ms => timeout_ms,
        };
        let metadata = MemberMetadata {
            instance_id: instance_id.map(Arc::from).or_else(|| member.metadata.instance_id.clone()),
            rack_id: subscription.rack_id.as_deref().filter(|rack| !rack.is_empty()).map(Arc::from),
            client_id: Arc::from(context.client_id),
            client_host: Arc::from(context.client_host),
            subscription: Arc::new(Subscription::new(&subscription.topics, None)),
            rebalance_timeout_ms,
            assignor: None,
            classic: Some(ClassicMetadata {
                session_timeout_ms: request.session_timeout_ms,
                protocols: copy_protocols(&request.protocols),
            }),
        };
        let topics = context.cluster.topics();
        let settings = context.cluster.group_settings(&self.group_id);
        let owned = subscription.owned_partitions.iter().map(|topic| (&topic.topic, &topic.partitions));
        let member =
            self.advance(member, metadata, Some(&partitions_by_name(owned, topics)), topics, &settings);

        self.restart_classic_session(&member);
        self.cancel(&member.id, MemberTimer::Join);
        self.schedule(&member.id, MemberTimer::Sync, millis(rebalance_timeout_ms));
        let response = JoinGroupResponse {
            generation_id: member.current.epoch,
            protocol_type: Some(PROTOCOL_TYPE.to_owned()),
            protocol_name: Some(protocol.name.clone()),
            member_id,
            ..JoinGroupResponse::default()
        };
        self.reply(context, GroupResponse::JoinGroup(response));
        Ok(self.into_decision())
    }

    fn classic_sync(
        mut self,
        context: &RequestContext<'_>,
        request: &SyncGroupRequest,
    ) -> Result<Decision, ErrorCode> {
        membership::validate_sync(context.version, request)?;
        let instance_id = request.group_instance_id.as_deref();
        let member = self.classic_member(&request.member_id, instance_id, request.generation_id)?;
        let protocol = member.metadata.classic.as_ref().and_then(|classic| classic.protocols.first());
        let (name, subscription) = protocol.ok_or(ErrorCode::InconsistentGroupProtocol)?;
        if request.protocol_type.as_deref().is_some_and(|requested| requested != PROTOCOL_TYPE)
            || request.protocol_name.as_deref().is_some_and(|requested| *requested != **name)
        {
            return Err(ErrorCode::InconsistentGroupProtocol);
        }

        // A member that must revoke partitions stays in its epoch, and needs this response to learn which.
        let is_behind = member.current.epoch < self.group.assignment_epoch;
        let response = if is_behind && member.current.state != MemberState::UnrevokedPartitions {
            self.await_rejoin(&member);
            sync_error(ErrorCode::RebalanceInProgress)
        } else {
            SyncGroupResponse {
                protocol_type: request.protocol_type.clone(),
                protocol_name: request.protocol_name.clone(),
                assignment: assignment_bytes(
                    member.current.assigned.keys(),
                    subscription,
                    context.cluster.topics(),
                ),
                ..SyncGroupResponse::default()
            }
        };
        self.cancel(&member.id, MemberTimer::Sync);
        self.restart_classic_session(&member);
        self.reply(context, GroupResponse::SyncGroup(response));
        Ok(self.into_decision())
    }

    fn classic_heartbeat(
        mut self,
        context: &RequestContext<'_>,
        request: &HeartbeatRequest,
    ) -> Result<Decision, ErrorCode> {
        let instance_id = request.group_instance_id.as_deref();
        let member = self.classic_member(&request.member_id, instance_id, request.generation_id)?;
        let topics = context.cluster.topics();

        // The last member of the consumer protocol has timed out or was replaced.
        if self.can_downgrade() {
            self.reply(context, GroupResponse::Heartbeat(heartbeat_error(ErrorCode::RebalanceInProgress)));
            return Ok(self.downgrade_or_keep(topics));
        }

        self.update_epoch(topics, /* is_changed */ false);
        self.update_target(topics, context.cluster.group_settings(&self.group_id).assignment_interval);
        self.restart_classic_session(&member);

        let must_rejoin = member.current.epoch < self.group.assignment_epoch
            || match member.current.state {
                MemberState::Stable => false,
                MemberState::UnreleasedPartitions => !self.group.awaits_release(&member, topics),
                MemberState::UnrevokedPartitions | MemberState::Unknown => true,
            };
        if must_rejoin {
            self.await_rejoin(&member);
        }

        let error = if must_rejoin { ErrorCode::RebalanceInProgress } else { ErrorCode::None };
        self.reply(context, GroupResponse::Heartbeat(heartbeat_error(error)));
        Ok(self.into_decision())
    }

    /// Removes members of either protocol. An administrator may name a static member by its instance id alone.
    fn classic_leave(mut self, context: &RequestContext<'_>, request: &LeaveGroupRequest) -> Decision {
        let count_before = self.group.member_count();
        let mut responses = Vec::new();
        for leaving in leaving_members(request, context.version) {
            let member = match leaving.group_instance_id.as_deref() {
                Some(instance_id) if leaving.member_id.is_empty() => {
                    self.group.static_member(instance_id).ok_or(ErrorCode::UnknownMemberId)
                }
                instance_id => self.group.identify(&leaving.member_id, instance_id).map_err(ErrorCode::from),
            };
            let removed = member.cloned().map(|member| {
                self.remove_member(&member, leaving.reason.as_deref().unwrap_or("it left the group"));
            });
            responses.push(MemberResponse {
                member_id: leaving.member_id,
                group_instance_id: leaving.group_instance_id,
                error_code: removed.err().unwrap_or(ErrorCode::None).code(),
            });
        }

        self.reply(context, GroupResponse::LeaveGroup(leave_response(responses, context.version)));
        if self.group.member_count() == count_before {
            return self.into_decision();
        }

        self.after_removals(Some(context.cluster.topics()));
        self.downgrade_or_keep(context.cluster.topics())
    }

    fn classic_member(
        &self,
        member_id: &str,
        instance_id: Option<&str>,
        generation: i32,
    ) -> Result<Member, ErrorCode> {
        match self.group.identify(member_id, instance_id)? {
            member if !member.is_classic() => Err(ErrorCode::UnknownMemberId),
            member if member.current.epoch != generation => Err(ErrorCode::IllegalGeneration),
            member => Ok(member.clone()),
        }
    }

    pub(super) fn restart_classic_session(&mut self, member: &Member) {
        self.restart_session(member, self.config.consumer.session_timeout_max);
    }

    /// Starts the wait for a member's JoinGroup, unless it is running.
    fn await_rejoin(&mut self, member: &Member) {
        if self.coordinator.deadline_of(&self.timer(&member.id, MemberTimer::Join)).is_none() {
            self.schedule(&member.id, MemberTimer::Join, millis(member.metadata.rebalance_timeout_ms));
        }
    }
}
