//! The state of a consumer group. Its persistent part changes only by [`ConsumerGroup::apply`].
//!
//! Clones share structure, and the indexes make the cost of a heartbeat independent of the number of members.

use std::collections::BTreeSet;
use std::sync::Arc;

use image::{TopicImage, TopicsImage};
use imbl::OrdMap;
use model::{ErrorCode, Instant, Uuid};
use wire::{GroupRecordKey as Key, GroupRecordValue as Value};

use crate::groups::consumer::assignor::Assignor;
use crate::groups::consumer::member::{CurrentAssignment, Member, MemberMetadata, MemberState, Subscription};
use crate::groups::consumer::record::ConsumerRecord;
use crate::protocol::epochs::INITIAL_EPOCH;
use crate::protocol::partitions::{Partition, Partitions, for_topic};
use crate::protocol::rejection::{Rejection, reject};

/// The state of a consumer group, as clients see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsumerGroupState {
    /// No members, but possibly offsets.
    Empty,
    /// The target assignment is out of date.
    Assigning,
    /// Some member does not hold its target assignment yet.
    Reconciling,
    /// Every member holds its target assignment.
    Stable,
}

impl ConsumerGroupState {
    /// All states, in the order of their declaration.
    pub const ALL: [Self; 4] = [Self::Empty, Self::Assigning, Self::Reconciling, Self::Stable];

    /// The name in ConsumerGroupDescribe and ListGroups.
    pub fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::Assigning => "Assigning",
            Self::Reconciling => "Reconciling",
            Self::Stable => "Stable",
        }
    }
}

/// How often each key occurs.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Counts<K: Ord + Clone>(OrdMap<K, usize>);

impl<K: Ord + Clone> Default for Counts<K> {
    fn default() -> Self {
        Self(OrdMap::new())
    }
}

impl<K: Ord + Clone> Counts<K> {
    /// Counts a key once more or once less. Returns whether it appeared or disappeared.
    fn change(&mut self, key: &K, is_added: bool) -> bool {
        match (self.0.get_mut(key), is_added) {
            (Some(count), true) => *count += 1,
            (Some(1), false) => return self.0.remove(key).is_some(),
            (Some(count), false) => *count -= 1,
            (None, true) => return self.0.insert(key.clone(), 1).is_none(),
            (None, false) => {}
        }
        false
    }
}

/// The last time that a regular expression was matched against the topic names.
#[derive(Clone, Debug)]
pub(crate) struct RegexCheck {
    pub(crate) started: Instant,
    /// `None` until the result is in the log.
    pub(crate) names: Option<OrdMap<Arc<str>, Uuid>>,
}

/// What the coordinator remembers only to avoid repeating work.
#[derive(Clone, Debug, Default)]
pub(crate) struct SoftState {
    /// The topics that the hash was last compared with; `None` after a change of the subscribed topics.
    pub(crate) hashed_topics: Option<TopicsImage>,
    /// The numbers of subscribed topics and of their partitions at that time.
    pub(crate) topic_count: usize,
    pub(crate) partition_count: usize,
    /// When the running assignment job was started.
    pub(crate) assigning_since: Option<Instant>,
    pub(crate) regex_checks: OrdMap<Arc<str>, RegexCheck>,
}

#[derive(Clone, Debug)]
pub(crate) struct ConsumerGroup {
    pub(crate) epoch: i32,
    /// Identifies the subscribed topics and their partition counts as of `epoch`.
    pub(crate) metadata_hash: i64,
    pub(crate) assignment_epoch: i32,
    /// When the target assignment was computed; 0 if unknown.
    pub(crate) assignment_timestamp: i64,
    members: OrdMap<Arc<str>, Member>,
    targets: OrdMap<Arc<str>, Arc<Partitions>>,
    /// The topics that each regular expression matched.
    regexes: OrdMap<Arc<str>, Arc<BTreeSet<Arc<str>>>>,

    static_members: OrdMap<Arc<str>, Arc<str>>,
    /// A count, because a partition can have two holders halfway through a compacted log.
    holders: Counts<Partition>,
    subscriptions: Counts<Arc<Subscription>>,
    /// Counted once per distinct subscription, as are `subscribed_regexes`.
    subscribed_names: Counts<Arc<str>>,
    subscribed_regexes: Counts<Arc<str>>,
    assignor_votes: Counts<Arc<str>>,
    classic_protocols: Counts<Arc<str>>,
    classic_member_count: usize,

    pub(crate) soft: SoftState,
}

impl Default for ConsumerGroup {
    fn default() -> Self {
        Self {
            epoch: INITIAL_EPOCH,
            metadata_hash: 0,
            assignment_epoch: INITIAL_EPOCH,
            assignment_timestamp: 0,
            members: OrdMap::new(),
            targets: OrdMap::new(),
            regexes: OrdMap::new(),
            static_members: OrdMap::new(),
            holders: Counts::default(),
            subscriptions: Counts::default(),
            subscribed_names: Counts::default(),
            subscribed_regexes: Counts::default(),
            assignor_votes: Counts::default(),
            classic_protocols: Counts::default(),
            classic_member_count: 0,
            soft: SoftState::default(),
        }
    }
}

// Changes.
impl ConsumerGroup {
    /// Applies a record of this group. Compaction may have removed any earlier record.
    pub(crate) fn apply(&mut self, record: &ConsumerRecord) {
        match (&record.key, &record.value) {
            (_, Some(Value::ConsumerGroupMetadata(value))) => {
                self.epoch = value.epoch;
                self.metadata_hash = value.metadata_hash;
            }
            (_, Some(Value::ConsumerGroupTargetAssignmentMetadata(value))) => {
                self.assignment_epoch = value.assignment_epoch;
                self.assignment_timestamp = value.assignment_timestamp;
            }
            (Key::ConsumerGroupMemberMetadata(key), Some(Value::ConsumerGroupMemberMetadata(value))) => {
                self.set_metadata(&key.member_id, MemberMetadata::from_record(value));
            }
            (Key::ConsumerGroupMemberMetadata(key), None) => self.remove_member(&key.member_id),
            (
                Key::ConsumerGroupCurrentMemberAssignment(key),
                Some(Value::ConsumerGroupCurrentMemberAssignment(value)),
            ) => self.set_current(&key.member_id, CurrentAssignment::from_record(value)),
            (Key::ConsumerGroupCurrentMemberAssignment(key), None)
                if self.members.contains_key(key.member_id.as_str()) =>
            {
                self.set_current(&key.member_id, CurrentAssignment::default());
            }
            (
                Key::ConsumerGroupTargetAssignmentMember(key),
                Some(Value::ConsumerGroupTargetAssignmentMember(value)),
            ) => {
                let topics = value.topic_partitions.iter();
                let target = topics.flat_map(|topic| for_topic(topic.topic_id, &topic.partitions)).collect();
                self.targets.insert(Arc::from(key.member_id.as_str()), Arc::new(target));
            }
            (Key::ConsumerGroupTargetAssignmentMember(key), None) => {
                self.targets.remove(key.member_id.as_str());
            }
            (
                Key::ConsumerGroupRegularExpression(key),
                Some(Value::ConsumerGroupRegularExpression(value)),
            ) => {
                let topics = value.topics.iter().map(|name| Arc::from(name.as_str())).collect();
                self.regexes.insert(Arc::from(key.regular_expression.as_str()), Arc::new(topics));
                self.soft.hashed_topics = None;
            }
            (Key::ConsumerGroupRegularExpression(key), None) => {
                self.regexes.remove(key.regular_expression.as_str());
                self.soft.hashed_topics = None;
            }
            // Kafka 4.0's list of topics, and the tombstones that only precede the group's own.
            _ => {}
        }
    }

    fn member_or_new(&mut self, member_id: &str) -> Member {
        if let Some(member) = self.members.get(member_id) {
            return member.clone();
        }
        let member = Member { id: Arc::from(member_id), ..Member::default() };
        self.index(&member, /* is_added */ true);
        member
    }

    fn set_metadata(&mut self, member_id: &str, mut metadata: MemberMetadata) {
        let mut member = self.member_or_new(member_id);
        if let Some((shared, _)) = self.subscriptions.0.get_key_value(&metadata.subscription) {
            metadata.subscription = Arc::clone(shared);
        }
        self.index(&member, /* is_added */ false);
        member.metadata = Arc::new(metadata);
        self.index(&member, /* is_added */ true);
        self.members.insert(member.id.clone(), member);
    }

    fn set_current(&mut self, member_id: &str, current: CurrentAssignment) {
        let mut member = self.member_or_new(member_id);
        for partition in current.held().filter(|partition| member.current.held_since(partition).is_none()) {
            self.holders.change(partition, /* is_added */ true);
        }
        for partition in member.current.held().filter(|partition| current.held_since(partition).is_none()) {
            self.holders.change(partition, /* is_added */ false);
        }
        member.current = Arc::new(current);
        self.members.insert(member.id.clone(), member);
    }

    fn remove_member(&mut self, member_id: &str) {
        let Some(member) = self.members.remove(member_id) else { return };
        self.index(&member, /* is_added */ false);
        for partition in member.current.held() {
            self.holders.change(partition, /* is_added */ false);
        }
    }

    /// Adds a member's metadata to the indexes, or removes it.
    fn index(&mut self, member: &Member, is_added: bool) {
        let metadata = &member.metadata;
        if let Some(instance_id) = &metadata.instance_id {
            if is_added {
                self.static_members.insert(instance_id.clone(), member.id.clone());
            } else if self.static_members.get(instance_id) == Some(&member.id) {
                self.static_members.remove(instance_id);
            }
        }

        if self.subscriptions.change(&metadata.subscription, is_added) {
            for name in &metadata.subscription.names {
                if self.subscribed_names.change(name, is_added) {
                    self.soft.hashed_topics = None;
                }
            }
            if let Some(regex) = &metadata.subscription.regex {
                self.subscribed_regexes.change(regex, is_added);
            }
        }

        if let Some(assignor) = &metadata.assignor {
            self.assignor_votes.change(assignor, is_added);
        }

        if let Some(classic) = &metadata.classic {
            self.classic_member_count =
                if is_added { self.classic_member_count + 1 } else { self.classic_member_count - 1 };
            for name in classic.protocols.iter().map(|(name, _)| name).collect::<BTreeSet<_>>() {
                self.classic_protocols.change(name, is_added);
            }
        }
    }

    /// The records that delete the group, in the order in which Kafka's loader requires them.
    pub(crate) fn tombstones(&self, group_id: &str) -> Vec<ConsumerRecord> {
        let ids = || self.members.keys();
        let mut records: Vec<_> = ids().map(|id| ConsumerRecord::current(group_id, id, None)).collect();
        records.extend(ids().map(|id| ConsumerRecord::target(group_id, id, None)));
        records.push(ConsumerRecord::assignment_epoch(group_id, None));
        records.extend(ids().map(|id| ConsumerRecord::member(group_id, id, None)));
        records.extend(self.regexes.keys().map(|regex| ConsumerRecord::regex(group_id, regex, None)));
        records.push(ConsumerRecord::partition_metadata_tombstone(group_id));
        records.push(ConsumerRecord::group_epoch(group_id, None));
        records
    }
}

// Queries.
impl ConsumerGroup {
    pub(crate) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    pub(crate) fn member_count(&self) -> usize {
        self.members.len()
    }

    pub(crate) fn state(&self) -> ConsumerGroupState {
        let is_reconciled = |member: &Member| {
            member.current.state == MemberState::Stable && member.current.epoch == self.assignment_epoch
        };
        if self.is_empty() {
            ConsumerGroupState::Empty
        } else if self.needs_assignment() {
            ConsumerGroupState::Assigning
        } else if self.members().all(is_reconciled) {
            ConsumerGroupState::Stable
        } else {
            ConsumerGroupState::Reconciling
        }
    }

    pub(crate) fn needs_assignment(&self) -> bool {
        self.epoch > self.assignment_epoch
    }

    pub(crate) fn member(&self, member_id: &str) -> Option<&Member> {
        self.members.get(member_id)
    }

    /// The members by id.
    pub(crate) fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    pub(crate) fn static_member(&self, instance_id: &str) -> Option<&Member> {
        self.members.get(self.static_members.get(instance_id)?)
    }

    /// The member that sent a request, unless another one has taken its instance id.
    pub(crate) fn identify(&self, member_id: &str, instance_id: Option<&str>) -> Result<&Member, Rejection> {
        let Some(instance_id) = instance_id else {
            return self.member(member_id).map_or_else(
                || reject(ErrorCode::UnknownMemberId, format!("Member {member_id} is not in the group.")),
                Ok,
            );
        };
        match self.static_member(instance_id) {
            Some(member) if *member.id == *member_id => Ok(member),
            Some(member) => reject(
                ErrorCode::FencedInstanceId,
                format!(
                    "Member {member_id} is fenced: member {} has taken instance id {instance_id}.",
                    member.id
                ),
            ),
            None => reject(
                ErrorCode::UnknownMemberId,
                format!("No member of the group has instance id {instance_id}."),
            ),
        }
    }

    pub(crate) fn target(&self, member_id: &str) -> Option<&Arc<Partitions>> {
        self.targets.get(member_id)
    }

    pub(crate) fn is_held(&self, partition: &Partition) -> bool {
        self.holders.0.contains_key(partition)
    }

    /// The topics that a regular expression matched; `None` until it has been resolved.
    pub(crate) fn regex_topics(&self, regex: &str) -> Option<&BTreeSet<Arc<str>>> {
        self.regexes.get(regex).map(|topics| &**topics)
    }

    /// Whether the topics of a subscription are known.
    pub(crate) fn is_resolved(&self, subscription: &Subscription) -> bool {
        subscription.regex.as_ref().is_none_or(|regex| self.regexes.contains_key(regex))
    }

    pub(crate) fn is_regex_in_use(&self, regex: &str) -> bool {
        self.subscribed_regexes.0.contains_key(regex)
    }

    /// Whether a subscription includes a topic, by name or by its regular expression.
    pub(crate) fn includes(&self, subscription: &Subscription, topic: &str) -> bool {
        let matched = subscription.regex.as_ref().and_then(|regex| self.regex_topics(regex));
        subscription.names.contains(topic) || matched.is_some_and(|topics| topics.contains(topic))
    }

    /// Whether any member subscribes to the topic.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        self.subscribed_names.0.contains_key(topic)
            || self.regexes.values().any(|topics| topics.contains(topic))
    }

    /// The subscribed topics that exist, by name.
    pub(crate) fn subscribed_topics<'a>(&self, topics: &'a TopicsImage) -> Vec<&'a TopicImage> {
        let matched = self.regexes.values().flat_map(|names| names.iter());
        let names: BTreeSet<&Arc<str>> = self.subscribed_names.0.keys().chain(matched).collect();
        names.into_iter().filter_map(|name| topics.topic(name)).map(|topic| &**topic).collect()
    }

    /// The enabled assignor that most members ask for. The order of `enabled` breaks ties.
    pub(crate) fn assignor(&self, enabled: &[Assignor]) -> Assignor {
        let votes = |assignor: &Assignor| self.assignor_votes.0.get(assignor.name()).copied().unwrap_or(0);
        enabled.iter().copied().rev().max_by_key(votes).unwrap_or(Assignor::Uniform)
    }

    pub(crate) fn has_only_classic_members(&self) -> bool {
        !self.is_empty() && self.classic_member_count == self.members.len()
    }

    /// Whether every classic member supports this protocol.
    pub(crate) fn supports_classic_protocol(&self, name: &str) -> bool {
        self.classic_protocols.0.get(name).copied().unwrap_or(0) == self.classic_member_count
    }

    /// Asserts that no partition has two holders, and that `loaded` has the same persistent state and indexes.
    #[cfg(test)]
    pub(crate) fn check_against(&self, loaded: &Self) {
        let held: Vec<&Partition> = self.members().flat_map(|member| member.current.held()).collect();
        assert_eq!(held.len(), held.iter().collect::<BTreeSet<_>>().len(), "a partition has two holders");
        assert_eq!(held.len(), self.holders.0.len());
        let persistent = |group: &Self| format!("{:?}", Self { soft: SoftState::default(), ..group.clone() });
        assert_eq!(persistent(self), persistent(loaded));
    }
}
