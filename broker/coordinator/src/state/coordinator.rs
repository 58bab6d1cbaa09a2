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
use model::{Instant, Offset, ProducerId};

use crate::config::GroupCoordinatorConfig;
use crate::groups::classic::{Group, GroupState};
use crate::groups::consumer::group::ConsumerGroup;
use crate::groups::consumer::record::ConsumerRecord;
use crate::groups::kind::{ById, apply_record};
use crate::groups::offsets::Offsets;
use crate::groups::record::GroupRecord;
use crate::groups::share::group::ShareGroup;
use crate::groups::streams::group::StreamsGroup;
use crate::protocol::request::{GroupResponse, Reply, RequestContext};
use crate::protocol::settings::GroupKind;
use crate::protocol::time::Now;
use crate::state::decision::{Change, Decision, PendingReplies};
use crate::state::timers::{Timer, Timers};

/// The group type of classic groups in ListGroups.
pub(crate) const CLASSIC: &str = "classic";
/// The group type of groups of the consumer protocol.
pub(crate) const CONSUMER: &str = "consumer";

/// The backoff of a timer whose decision could not be appended.
const TIMER_RETRY: Duration = Duration::from_millis(500);

/// The groups and committed offsets of one partition of `__consumer_offsets`. The module docs describe its use.
#[derive(Clone, Debug)]
pub struct GroupCoordinator {
    pub(crate) config: Arc<GroupCoordinatorConfig>,
    /// The classic groups. No id is in two maps.
    pub(crate) groups: OrdMap<Arc<str>, Arc<Group>>,
    pub(crate) consumer_groups: OrdMap<Arc<str>, Arc<ConsumerGroup>>,
    pub(crate) share_groups: ById<ShareGroup>,
    pub(crate) streams_groups: ById<StreamsGroup>,
    offsets: Offsets,
    pub(crate) timers: Timers,
    /// Counts accepted decisions, to detect a caller that accepts a stale one.
    pub(crate) revision: u64,
}

/// A record's position in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordPosition {
    /// The record's offset.
    pub offset: Offset,
    /// The producer of a transactional batch, else [`ProducerId::NONE`].
    pub producer_id: ProducerId,
}

// Applying records.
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
                    GroupKind::Share => apply_record(&mut self.share_groups, record.group_id(), part),
                    GroupKind::Streams => apply_record(&mut self.streams_groups, record.group_id(), part),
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
}

// Accepting decisions.
impl GroupCoordinator {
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

    pub(crate) fn change(&mut self, changes: Vec<Change>) {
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
