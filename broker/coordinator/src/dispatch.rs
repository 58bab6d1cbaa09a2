//! Hands each request and each expired timer to its handler, and starts and stops the coordinator.

use std::sync::Arc;
use std::time::Duration;

use model::{ErrorCode, Instant};

use crate::groups::classic::Group;
use crate::groups::share::group::ShareGroup;
use crate::groups::streams::group::StreamsGroup;
use crate::handlers::classic::transition::Transition;
use crate::handlers::classic::{join, membership};
use crate::handlers::expiry::Expired;
use crate::protocol::rejection::Rejection;
use crate::protocol::request::{GroupRequest, Reply, RequestContext, TopicLookup};
use crate::protocol::time::{Now, millis};
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::{Change, Decision};
use crate::state::timers::{MemberTimer, Timer};

impl GroupCoordinator {
    /// Starts the coordinator once all committed records are applied. Every member gets a full session timeout.
    pub fn start(&mut self, now: Now) {
        for (group_id, group) in self.groups.clone() {
            let is_over_capacity = group.member_count() > self.config.group_max_size;
            let mut transition = Transition::new(&self.config, now, group_id, Group::clone(&group));
            for member_id in transition.group.member_ids() {
                mistakes::inject!(LoadedMembersHaveNoSession => continue);
                transition.restart_session(&member_id);
            }
            if is_over_capacity {
                transition.prepare_rebalance("the group has more members than group.max.size");
            }

            let decision = transition.into_decision(self.revision, None);
            assert!(decision.records.is_empty() && decision.replies.is_empty());
            self.change(decision.changes);
        }

        for group_id in self.consumer_groups.clone().keys() {
            self.change(self.start_consumer_group(group_id, now));
        }

        let mut schedule = |group_id: &Arc<str>, member_id: &Arc<str>, kind, delay| {
            let timer = Timer::Member { group_id: group_id.clone(), member_id: member_id.clone(), kind };
            self.timers.schedule(timer, now.instant + delay);
        };
        let session = self.config.consumer.session_timeout_max;
        for (group_id, group) in &self.share_groups {
            group.members.keys().for_each(|id| schedule(group_id, id, MemberTimer::Session, session));
        }

        for (group_id, group) in &self.streams_groups {
            group.members.keys().for_each(|id| schedule(group_id, id, MemberTimer::Session, session));
            for (id, member) in group.members.iter().filter(|(id, _)| group.is_revoking(id)) {
                schedule(group_id, id, MemberTimer::Revocation, millis(member.rebalance_timeout_ms));
            }
        }

        let search = Timer::OffsetExpiry { after: None };
        self.timers.schedule(search, now.instant + self.config.offsets_retention_check_interval);
    }

    /// Stops the coordinator, on loss of leadership or shutdown. Returns NOT_COORDINATOR for every parked request. The
    /// caller must fail its pending replies with the same error.
    pub fn stop(self) -> Vec<Reply> {
        let mut replies = Vec::new();
        for (group_id, group) in &self.groups {
            let now = Now { instant: Instant::default(), wall: group.state_timestamp };
            let mut transition = Transition::new(&self.config, now, group_id.clone(), Group::clone(group));
            for member in group.members() {
                transition.fail_parked_requests(member, &member.id, ErrorCode::NotCoordinator);
            }
            replies.append(&mut transition.into_replies());
        }
        replies
    }

    /// Decides a request. The caller has checked that the group belongs to this coordinator and has authorized the client
    /// for it; `topics` authorizes the topics.
    ///
    /// A JoinGroup or SyncGroup may be parked, and get its response from a later decision.
    pub fn decide(
        &self,
        context: &RequestContext<'_>,
        request: &GroupRequest,
        now: Now,
        topics: &dyn TopicLookup,
    ) -> Decision {
        if let Some(decision) = self.decide_classic_member(context, request, now) {
            return decision;
        }
        let rejected = |Rejection { code, message }| {
            self.respond(context, request.failed(context.version, code).with_message(message))
        };
        match request {
            GroupRequest::ShareGroupHeartbeat(it) => {
                self.decide_share_heartbeat(context, it, now).unwrap_or_else(rejected)
            }
            GroupRequest::StreamsGroupHeartbeat(it) => {
                self.decide_streams_heartbeat(context, it, now).unwrap_or_else(rejected)
            }
            GroupRequest::AlterShareGroupOffsets(it) => {
                self.decide_alter_share_offsets(context, it, now).unwrap_or_else(rejected)
            }
            GroupRequest::DeleteShareGroupOffsets(it) => {
                self.decide_delete_share_offsets(context, it, now).unwrap_or_else(rejected)
            }
            GroupRequest::ConsumerGroupHeartbeat(heartbeat) => {
                self.decide_consumer_heartbeat(context, heartbeat, now)
            }
            GroupRequest::JoinGroup(join) => {
                if let Err(error) = join::validate(&self.config, join) {
                    return self.reject(context, request, error);
                }

                if self.share_groups.contains_key(&*join.group_id)
                    || self.streams_groups.get(&*join.group_id).is_some_and(|it| !it.members.is_empty())
                {
                    return self.reject(context, request, ErrorCode::InconsistentGroupProtocol);
                }

                let is_new_group = !self.groups.contains_key(join.group_id.as_str());
                if is_new_group && !join.member_id.is_empty() {
                    return self.reject(context, request, ErrorCode::UnknownMemberId);
                }

                let mut transition = self.transition(&join.group_id, now);
                // An empty consumer or streams group becomes a classic group, and keeps its offsets.
                if is_new_group && self.type_of(&join.group_id).is_some() {
                    self.deletion_of(&join.group_id).into_iter().for_each(|record| transition.record(record));
                }

                transition.join(context, join, is_new_group);
                transition.into_decision(self.revision, None)
            }
            GroupRequest::SyncGroup(sync) => {
                if let Err(error) = membership::validate_sync(context.version, sync) {
                    return self.reject(context, request, error);
                }
                if !self.groups.contains_key(sync.group_id.as_str()) {
                    return self.reject(context, request, ErrorCode::UnknownMemberId);
                }
                let mut transition = self.transition(&sync.group_id, now);
                transition.sync(context, sync);
                transition.into_decision(self.revision, None)
            }
            GroupRequest::Heartbeat(heartbeat) => {
                if heartbeat.group_id.is_empty() {
                    return self.reject(context, request, ErrorCode::InvalidGroupId);
                }
                if !self.groups.contains_key(heartbeat.group_id.as_str()) {
                    return self.reject(context, request, ErrorCode::UnknownMemberId);
                }
                let mut transition = self.transition(&heartbeat.group_id, now);
                transition.heartbeat(context, heartbeat);
                transition.into_decision(self.revision, None)
            }
            GroupRequest::LeaveGroup(leave) => {
                if leave.group_id.is_empty() {
                    return self.reject(context, request, ErrorCode::InvalidGroupId);
                }
                // If the group does not exist, each member gets UNKNOWN_MEMBER_ID.
                let mut transition = self.transition(&leave.group_id, now);
                transition.leave(context, leave);
                if self.groups.contains_key(leave.group_id.as_str()) {
                    return transition.into_decision(self.revision, None);
                }
                Decision { replies: transition.into_replies(), ..self.decide_records(Vec::new()) }
            }
            GroupRequest::OffsetCommit(commit) => self.decide_offset_commit(context, commit, now, topics),
            GroupRequest::OffsetDelete(delete) => self.decide_offset_delete(context, delete, topics),
            GroupRequest::DeleteGroups(delete) => match &delete.groups_names[..] {
                [id] if self.share_groups.contains_key(&**id) => {
                    let success = request.failed(context.version, ErrorCode::None);
                    self.decide_delete_share_group(context, id, success, now).unwrap_or_else(rejected)
                }
                _ => self.decide_delete_groups(context, delete),
            },
        }
    }

    /// When [`GroupCoordinator::on_timer`] has something to do.
    pub fn next_deadline(&self) -> Option<Instant> {
        self.timers.next().map(|(deadline, _)| deadline)
    }

    /// `offsets.retention.minutes`, if the earliest timer is the check for expired offsets.
    pub fn next_retention(&self) -> Option<Duration> {
        let (_, timer) = self.timers.next()?;
        matches!(timer, Timer::OffsetExpiry { .. }).then_some(self.config.offsets_retention)
    }

    /// Decides the earliest timer, if it has expired. Call it, and accept its decision, until it returns `None`.
    pub fn on_timer(&self, now: Now) -> Option<Decision> {
        let (_, timer) = self.timers.next().filter(|(deadline, _)| *deadline <= now.instant)?;
        let timer = timer.clone();
        let cancel = Change::Cancel { timer: timer.clone() };
        let group_id = match &timer {
            Timer::OffsetExpiry { after } => {
                let Expired { records, is_complete, resume_after } = self.expired(after.as_ref(), now);
                let wait =
                    if is_complete { self.config.offsets_retention_check_interval } else { Duration::ZERO };
                let next = Timer::OffsetExpiry { after: resume_after };
                let again = Change::Schedule { timer: next, deadline: now.instant + wait };
                return Some(Decision {
                    changes: vec![cancel, again],
                    timer: Some(timer),
                    ..self.decide_records(records)
                });
            }
            Timer::Member { group_id, member_id, kind } => {
                let mut decision = if let Ok(mut draft) = self.draft::<ShareGroup>(group_id, false, now) {
                    draft.remove_member(member_id, kind.reason());
                    draft.finish()
                } else if let Ok(mut draft) = self.draft::<StreamsGroup>(group_id, false, now) {
                    draft.remove_member(member_id, kind.reason());
                    draft.finish()
                } else {
                    self.on_member_timer(group_id, member_id, *kind, now)
                };
                decision.changes.insert(0, cancel);
                return Some(Decision { timer: Some(timer), ..decision });
            }
            Timer::Session { group_id, .. } | Timer::Join { group_id } | Timer::Sync { group_id } => group_id,
        };
        if !self.groups.contains_key(group_id) {
            return Some(Decision { changes: vec![cancel], ..self.decide_records(Vec::new()) });
        }

        let mut transition = self.transition(group_id, now);
        match &timer {
            Timer::Session { member_id, .. } => transition.on_session_deadline(member_id),
            Timer::Join { .. } => transition.on_join_deadline(),
            Timer::Sync { .. } => transition.on_sync_deadline(),
            Timer::Member { .. } | Timer::OffsetExpiry { .. } => {}
        }

        let mut decision = transition.into_decision(self.revision, Some(timer));
        // Cancel first, so that the transition can schedule the same timer again.
        decision.changes.insert(0, cancel);
        Some(decision)
    }

    fn transition(&self, group_id: &str, now: Now) -> Transition<'_> {
        match self.group(group_id) {
            Some((group_id, group)) => Transition::new(&self.config, now, group_id.clone(), group.clone()),
            None => Transition::new(&self.config, now, Arc::from(group_id), Group::empty(now.wall)),
        }
    }

    fn reject(&self, context: &RequestContext<'_>, request: &GroupRequest, error: ErrorCode) -> Decision {
        self.respond(context, request.failed(context.version, error))
    }
}
