//! State transitions of one group: the classic rebalance protocol.
//!
//! A rebalance has two phases. In *PreparingRebalance* the group waits until every member has sent JoinGroup, for at most
//! the longest rebalance timeout among them. Dynamic members that did not rejoin are removed; static ones stay. The first
//! rebalance of an empty group waits for `group.initial.rebalance.delay.ms` instead, and again whenever a new member
//! joined meanwhile, up to the rebalance timeout.
//!
//! Then the generation is bumped and all JoinGroup responses are sent, the leader's with every member's metadata. In
//! *CompletingRebalance* the group waits for the leader's SyncGroup, whose assignment is recorded and makes the
//! generation durable. A member that sends no SyncGroup within the rebalance timeout is removed, which starts another
//! rebalance. Responding to a parked request restarts the member's session.
//!
//! A transition works on a copy of the group and collects its effects; [`Transition::into_decision`] returns them.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use model::{ErrorCode, Instant};
use wire::join_group_response::JoinGroupResponseMember;
use wire::{JoinGroupResponse, SyncGroupResponse};

use crate::config::GroupCoordinatorConfig;
use crate::groups::classic::{Group, GroupState, InitialDelay, Member, ParkedRequest};
use crate::groups::record::GroupRecord;
use crate::protocol::request::{
    GroupResponse, Reply, RequestToken, adapt_join_response, join_error, sync_error,
};
use crate::protocol::time::Now;
use crate::state::decision::{Change, Decision};
use crate::state::timers::Timer;

pub(crate) struct Transition<'a> {
    pub(crate) config: &'a GroupCoordinatorConfig,
    pub(crate) now: Now,
    pub(crate) group_id: Arc<str>,
    pub(crate) group: Group,
    timers: Vec<Change>,
    records: Vec<GroupRecord>,
    replies: Vec<Reply>,
}

impl<'a> Transition<'a> {
    pub(crate) fn new(
        config: &'a GroupCoordinatorConfig,
        now: Now,
        group_id: Arc<str>,
        group: Group,
    ) -> Self {
        Self { config, now, group_id, group, timers: Vec::new(), records: Vec::new(), replies: Vec::new() }
    }

    pub(crate) fn into_decision(self, revision: u64, timer: Option<Timer>) -> Decision {
        if cfg!(debug_assertions) {
            self.group.check();
        }

        let mut changes = vec![Change::Group { group_id: self.group_id, group: self.group }];
        changes.extend(self.timers);
        Decision {
            revision,
            records: self.records,
            changes,
            replies: self.replies,
            jobs: Vec::new(),
            state_change: None,
            timer,
            producer_id: model::ProducerId::NONE,
        }
    }

    /// Returns the replies and discards the changes to the group.
    pub(crate) fn into_replies(self) -> Vec<Reply> {
        self.replies
    }

    pub(crate) fn reply(&mut self, token: RequestToken, response: GroupResponse) {
        self.replies.push(Reply { token, response });
    }

    /// Adds a record with the group's current state.
    pub(crate) fn record_group(&mut self) {
        self.records.push(GroupRecord::Group {
            group_id: self.group_id.to_string(),
            value: Some(self.group.to_record()),
        });
    }

    pub(crate) fn record(&mut self, record: GroupRecord) {
        self.records.push(record);
    }

    /// Starts or continues a rebalance that a member triggered.
    pub(crate) fn rebalance(&mut self, reason: &str) {
        match self.group.state {
            GroupState::PreparingRebalance => self.complete_join_if_all_joined(),
            GroupState::Empty | GroupState::CompletingRebalance | GroupState::Stable => {
                self.prepare_rebalance(reason)
            }
        }
    }

    /// Enters PreparingRebalance and waits for all members to rejoin.
    pub(crate) fn prepare_rebalance(&mut self, reason: &str) {
        if self.group.state == GroupState::CompletingRebalance {
            self.abandon_sync();
        }

        self.cancel(Timer::Sync { group_id: self.group_id.clone() });
        let was_empty = self.group.state == GroupState::Empty;
        self.group.enter(GroupState::PreparingRebalance, self.now.wall);
        tracing::info!(
            group_id = &*self.group_id,
            generation = self.group.generation,
            reason,
            "preparing to rebalance group"
        );

        if was_empty {
            let delay_ms =
                i64::try_from(self.config.group_initial_rebalance_delay.as_millis()).unwrap_or(i64::MAX);
            let remaining_ms = (self.group.rebalance_timeout_ms() - delay_ms).max(0);
            self.group.initial_delay =
                Some(InitialDelay { current_ms: delay_ms, remaining_ms, was_joined: false });
            self.schedule_join(delay_ms);
        } else if self.group.has_all_joined() {
            self.complete_join();
        } else {
            self.schedule_join(self.group.rebalance_timeout_ms());
        }
    }

    /// Completes the join phase if all members have joined. An initial rebalance still waits for its delay.
    pub(crate) fn complete_join_if_all_joined(&mut self) {
        let is_preparing = self.group.state == GroupState::PreparingRebalance;
        if is_preparing && self.group.initial_delay.is_none() && self.group.has_all_joined() {
            self.complete_join();
        }
    }

    /// Handles the end of the wait for JoinGroup requests.
    pub(crate) fn on_join_deadline(&mut self) {
        let Some(delay) = self.group.initial_delay else {
            if self.group.state == GroupState::PreparingRebalance {
                self.complete_join();
            }
            return;
        };

        if !delay.was_joined || delay.remaining_ms == 0 {
            self.complete_join();
            return;
        }

        let initial_ms =
            i64::try_from(self.config.group_initial_rebalance_delay.as_millis()).unwrap_or(i64::MAX);
        let next_ms = initial_ms.min(delay.remaining_ms);
        self.group.initial_delay = Some(InitialDelay {
            current_ms: next_ms,
            remaining_ms: (delay.remaining_ms - delay.current_ms).max(0),
            was_joined: false,
        });
        self.schedule_join(next_ms);
    }

    fn complete_join(&mut self) {
        self.cancel(Timer::Join { group_id: self.group_id.clone() });
        for member_id in self.group.member_ids() {
            let is_missing = self
                .group
                .member(&member_id)
                .is_some_and(|member| member.awaiting_join.is_none() && member.instance_id.is_none());
            if is_missing {
                self.cancel_session(&member_id);
                self.group.remove(&member_id);
            }
        }

        if !self.group.elect_joined_leader() && self.group.member_count() > 0 {
            // Only static members remain and none has rejoined. Wait until one does or their sessions expire.
            self.schedule_join(self.group.rebalance_timeout_ms());
            return;
        }

        self.group.start_generation(self.now.wall);
        tracing::info!(
            group_id = &*self.group_id,
            generation = self.group.generation,
            members = self.group.member_count(),
            "started a new group generation"
        );
        if self.group.state == GroupState::Empty {
            self.record_group();
            return;
        }

        for member_id in self.group.member_ids() {
            let response = self.join_response(&member_id, self.group.is_leader(&member_id));
            self.respond_to_join(&member_id, response);
            self.group.edit(&member_id, |member| member.is_new = false);
            self.group.pending_syncs.insert(member_id.clone());
            self.restart_session(&member_id);
        }

        let timeout_ms = self.group.rebalance_timeout_ms();
        self.schedule(Timer::Sync { group_id: self.group_id.clone() }, timeout_ms);
    }

    /// Removes the members that did not send SyncGroup in time.
    pub(crate) fn on_sync_deadline(&mut self) {
        let awaits_syncs = matches!(self.group.state, GroupState::CompletingRebalance | GroupState::Stable);
        if !awaits_syncs || self.group.pending_syncs.is_empty() {
            return;
        }
        for member_id in self.group.pending_syncs.clone() {
            self.cancel_session(&member_id);
            self.group.remove(&member_id);
        }
        self.prepare_rebalance("members did not send SyncGroup within the rebalance timeout");
    }

    /// Handles an expired session: a member missed its heartbeats, or a pending member did not rejoin with its id.
    pub(crate) fn on_session_deadline(&mut self, member_id: &str) {
        if self.group.is_pending(member_id) {
            self.group.remove_pending(member_id);
            if self.group.state == GroupState::PreparingRebalance && self.group.has_all_joined() {
                self.complete_join();
            }
            return;
        }

        let Some(member) = self.group.member(member_id).cloned() else { return };
        mistakes::inject!(SilentMemberStays => return);
        if member.is_awaiting_response() {
            return;
        }

        tracing::info!(
            group_id = &*self.group_id,
            member_id,
            "member missed its heartbeats for the session timeout; removing it from the group"
        );
        self.remove_member(&member);

        match self.group.state {
            GroupState::Stable | GroupState::CompletingRebalance => {
                self.prepare_rebalance("a member's session timed out");
            }
            GroupState::PreparingRebalance if self.group.has_all_joined() => self.complete_join(),
            GroupState::PreparingRebalance | GroupState::Empty => {}
        }
    }

    /// Completes the generation with the leader's assignment. Members that it omits get an empty one.
    pub(crate) fn complete_sync(&mut self, assignment: impl Fn(&str) -> Option<Bytes>) {
        for member_id in self.group.member_ids() {
            let assigned = assignment(&member_id).unwrap_or_default();
            self.group.edit(&member_id, |member| member.assignment = assigned);
        }

        self.group.enter(GroupState::Stable, self.now.wall);
        self.record_group();
        mistakes::inject!(AssignmentIsNotRecorded => self.records.pop());
        for member_id in self.group.member_ids() {
            let response = self.sync_response(&member_id);
            if self.respond_to_sync(&member_id, response) {
                self.restart_session(&member_id);
            }
        }
    }

    fn abandon_sync(&mut self) {
        for member_id in self.group.member_ids() {
            self.group.edit(&member_id, |member| member.assignment = Bytes::new());
            if self.respond_to_sync(&member_id, sync_error(ErrorCode::RebalanceInProgress)) {
                self.restart_session(&member_id);
            }
        }
    }

    /// Removes a member and fails its parked requests.
    pub(crate) fn remove_member(&mut self, member: &Member) {
        self.cancel_session(&member.id);
        self.group.remove(&member.id);
        self.fail_parked_requests(member, "", ErrorCode::UnknownMemberId);
    }

    /// Fails the parked requests of a removed member.
    pub(crate) fn fail_parked_requests(&mut self, member: &Member, member_id: &str, error: ErrorCode) {
        if let Some(ParkedRequest { token, version }) = member.awaiting_join {
            self.reply(token, GroupResponse::JoinGroup(join_error(version, member_id, error)));
        }
        if let Some(ParkedRequest { token, .. }) = member.awaiting_sync {
            self.reply(token, GroupResponse::SyncGroup(sync_error(error)));
        }
    }

    /// A member's JoinGroup response for the current generation, with every member's metadata if `with_members`.
    pub(crate) fn join_response(&self, member_id: &str, with_members: bool) -> JoinGroupResponse {
        let group = &self.group;
        let members = if with_members { group.subscriptions() } else { Vec::new() };
        JoinGroupResponse {
            generation_id: group.generation,
            protocol_type: group.protocol_type.as_deref().map(str::to_owned),
            protocol_name: group.protocol.as_deref().map(str::to_owned),
            leader: group.leader.as_deref().unwrap_or_default().to_owned(),
            member_id: member_id.to_owned(),
            members: members
                .into_iter()
                .map(|(member, metadata)| JoinGroupResponseMember {
                    member_id: member.id.to_string(),
                    group_instance_id: member.instance_id.as_deref().map(str::to_owned),
                    metadata,
                })
                .collect(),
            ..JoinGroupResponse::default()
        }
    }

    /// A member's assignment.
    pub(crate) fn sync_response(&self, member_id: &str) -> SyncGroupResponse {
        SyncGroupResponse {
            protocol_type: self.group.protocol_type.as_deref().map(str::to_owned),
            protocol_name: self.group.protocol.as_deref().map(str::to_owned),
            assignment: self
                .group
                .member(member_id)
                .map(|member| member.assignment.clone())
                .unwrap_or_default(),
            ..SyncGroupResponse::default()
        }
    }

    /// Parks a JoinGroup. If the member's previous one is still parked, it gets REBALANCE_IN_PROGRESS.
    pub(crate) fn await_join(&mut self, member_id: &str, waiting: ParkedRequest) {
        let response = |version| join_error(version, member_id, ErrorCode::RebalanceInProgress);
        let previous = self.group.member(member_id).and_then(|member| member.awaiting_join);
        if let Some(ParkedRequest { token, version }) = previous {
            self.reply(token, GroupResponse::JoinGroup(response(version)));
        }
        self.group.edit(member_id, |member| member.awaiting_join = Some(waiting));
    }

    /// Parks a SyncGroup, as [`Transition::await_join`] does a JoinGroup.
    pub(crate) fn await_sync(&mut self, member_id: &str, waiting: ParkedRequest) {
        self.respond_to_sync(member_id, sync_error(ErrorCode::RebalanceInProgress));
        self.group.edit(member_id, |member| member.awaiting_sync = Some(waiting));
    }

    fn respond_to_join(&mut self, member_id: &str, response: JoinGroupResponse) {
        let Some(ParkedRequest { token, version }) =
            self.group.member(member_id).and_then(|m| m.awaiting_join)
        else {
            return;
        };
        self.group.edit(member_id, |member| member.awaiting_join = None);
        self.reply(token, GroupResponse::JoinGroup(adapt_join_response(version, response)));
    }

    fn respond_to_sync(&mut self, member_id: &str, response: SyncGroupResponse) -> bool {
        let Some(ParkedRequest { token, .. }) = self.group.member(member_id).and_then(|m| m.awaiting_sync)
        else {
            return false;
        };
        self.group.edit(member_id, |member| member.awaiting_sync = None);
        self.reply(token, GroupResponse::SyncGroup(response));
        true
    }

    /// Restarts a member's session timer.
    pub(crate) fn restart_session(&mut self, member_id: &str) {
        let Some(member) = self.group.member(member_id) else { return };
        let timeout_ms = i64::from(member.session_timeout_ms);
        self.schedule_session(member_id, timeout_ms);
    }

    pub(crate) fn schedule_session(&mut self, member_id: &str, timeout_ms: i64) {
        let timer = Timer::Session { group_id: self.group_id.clone(), member_id: Arc::from(member_id) };
        self.schedule(timer, timeout_ms);
    }

    pub(crate) fn cancel_session(&mut self, member_id: &str) {
        self.cancel(Timer::Session { group_id: self.group_id.clone(), member_id: Arc::from(member_id) });
    }

    /// Cancels the sync timer, once every member has sent SyncGroup.
    pub(crate) fn cancel_sync_deadline(&mut self) {
        self.cancel(Timer::Sync { group_id: self.group_id.clone() });
    }

    fn schedule_join(&mut self, delay_ms: i64) {
        self.schedule(Timer::Join { group_id: self.group_id.clone() }, delay_ms);
    }

    fn schedule(&mut self, timer: Timer, delay_ms: i64) {
        let deadline = after_ms(self.now.instant, delay_ms);
        self.timers.push(Change::Schedule { timer, deadline });
    }

    fn cancel(&mut self, timer: Timer) {
        self.timers.push(Change::Cancel { timer });
    }
}

fn after_ms(instant: Instant, delay_ms: i64) -> Instant {
    instant + Duration::from_millis(u64::try_from(delay_ms).unwrap_or(0))
}
