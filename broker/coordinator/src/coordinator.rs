//! The group coordinator for one partition of `__consumer_offsets`.
//!
//! Its state has two parts. The *persistent state* is the committed offsets, the consumer groups, and each classic
//! group as of its last completed rebalance. [`GroupCoordinator::apply`] builds it from records, cannot fail, and gives the same result on every node.
//! The *soft state* is joining and leaving members, parked requests, sessions and other timers. It changes with accepted
//! decisions and is lost with the node, after which members rejoin as the protocol prescribes. Both share structure
//! between clones, so cloning is cheap.
//!
//! The caller's loop is: `decide`, append [`Decision::records`], [`GroupCoordinator::accept`], and send the
//! [`PendingReplies`] once the log is committed that far. If the append fails, it calls [`GroupCoordinator::abort`]
//! instead. Reads ([`GroupCoordinator::fetch_offsets`], [`GroupCoordinator::describe_group`],
//! [`GroupCoordinator::list_groups`]) see the accepted state, so their responses must also wait until the log is
//! committed up to its current end. With one replica, that is immediate.

use std::sync::Arc;
use std::time::Duration;

use imbl::OrdMap;
use model::{ErrorCode, Instant, Offset, ProducerId};

use crate::administration::{CLASSIC, CONSUMER};
use crate::config::GroupCoordinatorConfig;
use crate::consumer::{ConsumerGroup, ConsumerRecord, MemberTimer, Rejection, millis};
use crate::decision::{Change, Decision, PendingReplies};
use crate::draft::{self, ById, GroupKind};
use crate::expiry::Expired;
use crate::group::{Group, GroupState};
use crate::offsets::Offsets;
use crate::record::GroupRecord;
use crate::request::{GroupRequest, GroupResponse, Now, Reply, RequestContext, TopicLookup};
use crate::share::ShareGroup;
use crate::streams::StreamsGroup;
use crate::timers::{Timer, Timers};
use crate::transition::Transition;
use crate::{join, membership};

/// The backoff of a timer whose decision could not be appended.
const TIMER_RETRY: Duration = Duration::from_millis(500);

/// The groups and committed offsets of one partition of `__consumer_offsets`. The module docs describe its use.
#[derive(Clone, Debug)]
pub struct GroupCoordinator {
    config: Arc<GroupCoordinatorConfig>,
    /// The classic groups. No id is in two maps.
    groups: OrdMap<Arc<str>, Arc<Group>>,
    consumer_groups: OrdMap<Arc<str>, Arc<ConsumerGroup>>,
    pub(crate) share_groups: ById<ShareGroup>,
    pub(crate) streams_groups: ById<StreamsGroup>,
    offsets: Offsets,
    timers: Timers,
    /// Counts accepted decisions, to detect a caller that accepts a stale one.
    revision: u64,
}

/// A record's position in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordPosition {
    /// The record's offset.
    pub offset: Offset,
    /// The producer of a transactional batch, else [`ProducerId::NONE`].
    pub producer_id: ProducerId,
}

// Loading and unloading.
impl GroupCoordinator {
    /// An empty coordinator. Apply the log's records, then call [`GroupCoordinator::start`].
    pub fn new(config: Arc<GroupCoordinatorConfig>) -> Self {
        Self {
            config,
            groups: OrdMap::new(),
            consumer_groups: OrdMap::new(),
            offsets: Offsets::default(),
            share_groups: OrdMap::new(),
            streams_groups: OrdMap::new(),
            timers: Timers::default(),
            revision: 0,
        }
    }

    /// Applies a transaction's end marker.
    pub fn apply_end_transaction(&mut self, producer_id: ProducerId, is_commit: bool) {
        self.offsets.end_transaction(producer_id, is_commit);
    }

    /// Applies a record. Records must be applied in log order.
    pub fn apply(&mut self, record: &GroupRecord, position: RecordPosition) {
        match record {
            GroupRecord::Offset { key, value } => {
                let group_id = key.group.as_str();
                if value.is_some() && self.type_of(group_id).is_none() {
                    // A simple consumer group: it only commits offsets, and has no members.
                    self.put_group(Arc::from(key.group.as_str()), Group::empty(model::TimestampMs::NONE));
                }
                self.offsets.apply(key, value.as_ref(), position.offset, position.producer_id);
            }
            GroupRecord::Group { group_id, value: Some(value) } => {
                self.put_group(Arc::from(group_id.as_str()), Group::from_record(value));
            }
            GroupRecord::Group { group_id, value: None } => self.remove_group(group_id),
            GroupRecord::Consumer(record) => self.apply_consumer_record(record),
            GroupRecord::Kind(kind, part) => {
                // In a compacted log, the group's offsets may come first and have created a classic group.
                if part.value.is_some() {
                    self.remove_group(record.group_id());
                }
                match kind {
                    GroupKind::Share => draft::apply(&mut self.share_groups, record.group_id(), part),
                    GroupKind::Streams => draft::apply(&mut self.streams_groups, record.group_id(), part),
                }
            }
        }
    }

    fn apply_consumer_record(&mut self, record: &ConsumerRecord) {
        let group_id = record.group_id();
        if record.deletes_group() {
            self.consumer_groups.remove(group_id);
        } else if let Some(group) = self.consumer_groups.get_mut(group_id) {
            Arc::make_mut(group).apply(record);
        } else if !record.is_tombstone() {
            // In a compacted log, the group's offsets may come first and have created a classic group.
            self.remove_group(group_id);
            let mut group = ConsumerGroup::default();
            group.apply(record);
            self.consumer_groups.insert(Arc::from(group_id), Arc::new(group));
        }
    }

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
}

// Deciding and accepting.
impl GroupCoordinator {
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

    /// Applies a decision whose records were appended at `first_offset` (ignored if it has none). Send the replies once
    /// the log is committed up to its current end.
    ///
    /// # Panics
    /// When another decision was accepted since this one was made.
    pub fn accept(&mut self, decision: Decision, first_offset: Offset) -> PendingReplies {
        assert_eq!(decision.revision, self.revision, "the decision is stale");
        self.revision += 1;
        self.change(decision.changes);

        for (index, record) in decision.records.iter().enumerate() {
            // The changes hold the full group; its records lack the soft state.
            let is_in_changes = match record {
                GroupRecord::Group { value, .. } => value.is_some(),
                GroupRecord::Consumer(record) => !record.deletes_group(),
                GroupRecord::Kind(_, record) => !record.deletes_group(),
                GroupRecord::Offset { .. } => false,
            };
            if is_in_changes {
                continue;
            }

            let offset = first_offset.plus(i64::try_from(index).unwrap_or(i64::MAX));
            self.apply(record, RecordPosition { offset, producer_id: decision.producer_id });
        }
        PendingReplies::new(decision.replies)
    }

    /// Discards a decision whose records could not be appended. A request gets its response from
    /// [`GroupRequest::append_failed`]; a timer is retried after a backoff.
    pub fn abort(&mut self, decision: Decision, now: Now) {
        if let Some(timer) = decision.timer {
            self.timers.schedule(timer, now.instant + TIMER_RETRY);
        }
    }

    fn change(&mut self, changes: Vec<Change>) {
        for change in changes {
            match change {
                Change::Group { group_id, group } => self.put_group(group_id, group),
                Change::ConsumerGroup { group_id, group } => {
                    self.consumer_groups.insert(group_id, group);
                }
                Change::ShareGroup { group_id, group } => drop(self.share_groups.insert(group_id, group)),
                Change::StreamsGroup { group_id, group } => drop(self.streams_groups.insert(group_id, group)),
                Change::Schedule { timer, deadline } => self.timers.schedule(timer, deadline),
                Change::Cancel { timer } => self.timers.cancel(&timer),
            }
        }
    }

    fn put_group(&mut self, group_id: Arc<str>, group: Group) {
        self.consumer_groups.remove(&group_id);
        self.streams_groups.remove(&group_id);
        self.groups.insert(group_id, Arc::new(group));
    }

    fn remove_group(&mut self, group_id: &str) {
        let Some((group_id, group)) = self.groups.remove_with_key(group_id) else { return };
        self.timers.cancel(&Timer::Join { group_id: group_id.clone() });
        self.timers.cancel(&Timer::Sync { group_id: group_id.clone() });
        let members = group.members().map(|member| &member.id).chain(group.pending_joins());
        for member_id in members.cloned().collect::<Vec<_>>() {
            self.timers.cancel(&Timer::Session { group_id: group_id.clone(), member_id });
        }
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

    pub(crate) fn respond(&self, context: &RequestContext<'_>, response: GroupResponse) -> Decision {
        Decision::respond(self.revision, Reply { token: context.token, response })
    }

    pub(crate) fn decide_records(&self, records: Vec<GroupRecord>) -> Decision {
        Decision {
            revision: self.revision,
            records,
            changes: Vec::new(),
            replies: Vec::new(),
            jobs: Vec::new(),
            state_change: None,
            timer: None,
            producer_id: ProducerId::NONE,
        }
    }
}

// Accessors for the other modules.
impl GroupCoordinator {
    pub(crate) fn config(&self) -> &GroupCoordinatorConfig {
        &self.config
    }

    pub(crate) fn revision(&self) -> u64 {
        self.revision
    }

    pub(crate) fn offsets(&self) -> &Offsets {
        &self.offsets
    }

    pub(crate) fn group(&self, group_id: &str) -> Option<(&Arc<str>, &Group)> {
        self.groups.get_key_value(group_id).map(|(group_id, group)| (group_id, &**group))
    }

    pub(crate) fn groups(&self) -> impl Iterator<Item = (&Arc<str>, &Group)> {
        self.groups.iter().map(|(group_id, group)| (group_id, &**group))
    }

    pub(crate) fn consumer_group(&self, group_id: &str) -> Option<&ConsumerGroup> {
        self.consumer_groups.get(group_id).map(|group| &**group)
    }

    pub(crate) fn consumer_groups(&self) -> &OrdMap<Arc<str>, Arc<ConsumerGroup>> {
        &self.consumer_groups
    }

    /// The ids of the groups that can have offsets after this one, or of all, in order.
    pub(crate) fn group_ids_after(&self, after: Option<&Arc<str>>) -> impl Iterator<Item = &Arc<str>> {
        use std::ops::Bound::{Excluded, Unbounded};
        let range = (after.map_or(Unbounded, |after| Excluded(after.clone())), Unbounded);
        let mut classic = self.groups.range::<_, Arc<str>>(range.clone()).map(|(id, _)| id).peekable();
        let mut consumer =
            self.consumer_groups.range::<_, Arc<str>>(range.clone()).map(|(id, _)| id).peekable();
        let mut streams = self.streams_groups.range::<_, Arc<str>>(range).map(|(id, _)| id).peekable();
        std::iter::from_fn(move || {
            let next = *[classic.peek(), consumer.peek(), streams.peek()].into_iter().flatten().min()?;
            classic.next_if_eq(&next).or_else(|| consumer.next_if_eq(&next)).or_else(|| streams.next())
        })
    }

    /// Whether a member of the group may read the topic.
    pub(crate) fn is_subscribed(&self, group_id: &str, topic: &str) -> bool {
        if let Some(group) = self.streams_groups.get(group_id) {
            return group.is_subscribed_to(topic);
        }
        match self.consumer_group(group_id) {
            Some(group) => group.is_subscribed_to(topic),
            None => self.group(group_id).is_some_and(|(_, group)| group.is_subscribed_to(topic)),
        }
    }

    /// The records that delete such a group, but not its offsets.
    pub(crate) fn deletion_of(&self, group_id: &str) -> Vec<GroupRecord> {
        match self.consumer_group(group_id) {
            Some(group) => group.tombstones(group_id).into_iter().map(GroupRecord::from).collect(),
            None if self.streams_groups.contains_key(group_id) => StreamsGroup::tombstones(group_id),
            None => vec![GroupRecord::Group { group_id: group_id.to_owned(), value: None }],
        }
    }

    /// What kind of group this is, if it is a share or streams group.
    pub(crate) fn kind_of(&self, group_id: &str) -> Option<GroupKind> {
        let streams = || self.streams_groups.get(group_id).map(|_| GroupKind::Streams);
        self.share_groups.get(group_id).map(|_| GroupKind::Share).or_else(streams)
    }

    /// The type of a group, as in ListGroups.
    pub(crate) fn type_of(&self, group_id: &str) -> Option<&'static str> {
        let consumer = || self.consumer_group(group_id).map(|_| CONSUMER);
        self.group(group_id)
            .map(|_| CLASSIC)
            .or_else(consumer)
            .or_else(|| self.kind_of(group_id).map(GroupKind::name))
    }

    pub(crate) fn deadline_of(&self, timer: &Timer) -> Option<Instant> {
        self.timers.deadline(timer)
    }

    #[cfg(test)]
    pub(crate) fn deadline_count(&self) -> usize {
        self.timers.all().count()
    }

    /// The state of a classic group; `None` when there is no such group.
    pub fn group_state(&self, group_id: &str) -> Option<GroupState> {
        self.group(group_id).map(|(_, group)| group.state)
    }
}
