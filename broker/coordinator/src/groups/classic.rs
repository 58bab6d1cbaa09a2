//! The state of a classic group: its members and generation, with the queries and edits that the protocol needs.
//!
//! The counters always agree with the members, and clones share structure. Timers and requests are handled in
//! [`crate::handlers::classic::transition`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use imbl::{OrdMap, OrdSet};
use model::{ErrorCode, TimestampMs};
use wire::GroupMetadataValue;
use wire::group_metadata_value::MemberMetadata;
use wire::join_group_request::JoinGroupRequestProtocol;

use crate::protocol::consumer_protocol;
use crate::protocol::request::RequestToken;

/// A group's state. Kafka's Dead state corresponds to a group that does not exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupState {
    /// No members, but possibly offsets.
    Empty,
    /// Waiting for members to join.
    PreparingRebalance,
    /// Waiting for the leader's assignment.
    CompletingRebalance,
    /// The assignment is available to every member.
    Stable,
}

impl GroupState {
    /// The name in DescribeGroups and ListGroups.
    pub fn name(self) -> &'static str {
        match self {
            GroupState::Empty => "Empty",
            GroupState::PreparingRebalance => "PreparingRebalance",
            GroupState::CompletingRebalance => "CompletingRebalance",
            GroupState::Stable => "Stable",
        }
    }
}

/// A parked request, with the version for its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ParkedRequest {
    pub(crate) token: RequestToken,
    pub(crate) version: i16,
}

/// The protocols that a member supports, best first, with its metadata for each.
pub(crate) type Protocols = Arc<[(Arc<str>, Bytes)]>;

/// A group member. The persisted fields come first; the rest is soft state.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Member {
    pub(crate) id: Arc<str>,
    pub(crate) instance_id: Option<Arc<str>>,
    pub(crate) client_id: Arc<str>,
    pub(crate) client_host: Arc<str>,
    pub(crate) rebalance_timeout_ms: i32,
    pub(crate) session_timeout_ms: i32,
    /// After a restart only the selected protocol is known.
    pub(crate) protocols: Protocols,
    pub(crate) assignment: Bytes,

    pub(crate) awaiting_join: Option<ParkedRequest>,
    pub(crate) awaiting_sync: Option<ParkedRequest>,
    /// Has joined, but is in no generation yet. Its session can expire even while its request is parked.
    pub(crate) is_new: bool,
}

impl Member {
    /// Whether the member is exempt from session expiry, because it waits for a response.
    pub(crate) fn is_awaiting_response(&self) -> bool {
        !self.is_new && (self.awaiting_join.is_some() || self.awaiting_sync.is_some())
    }

    fn metadata(&self, protocol: &str) -> Bytes {
        self.protocols
            .iter()
            .find(|(name, _)| **name == *protocol)
            .map(|(_, bytes)| bytes.clone())
            .unwrap_or_default()
    }
}

/// Copies the protocols out of the request, so that a member does not keep the request's buffer alive.
pub(crate) fn copy_protocols(protocols: &[JoinGroupRequestProtocol]) -> Protocols {
    protocols
        .iter()
        .map(|protocol| (Arc::from(protocol.name.as_str()), Bytes::copy_from_slice(&protocol.metadata)))
        .collect()
}

/// How much longer an empty group may wait for more members before its first rebalance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InitialDelay {
    pub(crate) current_ms: i64,
    pub(crate) remaining_ms: i64,
    /// Whether a member joined during the current delay.
    pub(crate) was_joined: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Group {
    pub(crate) state: GroupState,
    /// When the state was entered; [`TimestampMs::NONE`] in records of old versions.
    pub(crate) state_timestamp: TimestampMs,
    /// `None` for a group that only ever had offsets committed to it.
    pub(crate) protocol_type: Option<Arc<str>>,
    pub(crate) protocol: Option<Arc<str>>,
    pub(crate) generation: i32,
    pub(crate) leader: Option<Arc<str>>,
    members: OrdMap<Arc<str>, Arc<Member>>,
    static_members: OrdMap<Arc<str>, Arc<str>>,
    /// The subscribed topics, if the members are consumers and their subscriptions could be decoded.
    subscribed_topics: Option<Arc<BTreeSet<Arc<str>>>>,

    /// Member ids assigned to clients that have not joined with them yet.
    pending_joins: OrdSet<Arc<str>>,
    /// Members of this generation that have not sent SyncGroup.
    pub(crate) pending_syncs: OrdSet<Arc<str>>,
    /// Set while the first rebalance of an empty group is prepared.
    pub(crate) initial_delay: Option<InitialDelay>,
    awaiting_join_count: usize,
    /// How many members support each protocol.
    supporters: OrdMap<Arc<str>, usize>,
}

impl Group {
    pub(crate) fn empty(state_timestamp: TimestampMs) -> Self {
        Self {
            state: GroupState::Empty,
            state_timestamp,
            protocol_type: None,
            protocol: None,
            generation: 0,
            leader: None,
            members: OrdMap::new(),
            static_members: OrdMap::new(),
            subscribed_topics: None,
            pending_joins: OrdSet::new(),
            pending_syncs: OrdSet::new(),
            initial_delay: None,
            awaiting_join_count: 0,
            supporters: OrdMap::new(),
        }
    }

    /// Loads a group from its record. It is Stable or Empty.
    pub(crate) fn from_record(value: &GroupMetadataValue) -> Self {
        let mut group = Group::empty(TimestampMs(value.current_state_timestamp));
        group.generation = value.generation;
        group.protocol_type = non_empty(&value.protocol_type);
        group.protocol = value.protocol.as_deref().map(Arc::from);
        group.leader = value.leader.as_deref().map(Arc::from);

        let protocol = group.protocol.clone().unwrap_or_default();
        for member in &value.members {
            let instance_id = member.group_instance_id.as_deref();
            let is_repeated = group.members.contains_key(member.member_id.as_str())
                || instance_id.is_some_and(|instance_id| group.static_members.contains_key(instance_id));
            if is_repeated {
                continue;
            }

            group.add(Member {
                id: Arc::from(member.member_id.as_str()),
                instance_id: instance_id.map(Arc::from),
                client_id: Arc::from(member.client_id.as_str()),
                client_host: Arc::from(member.client_host.as_str()),
                rebalance_timeout_ms: match member.rebalance_timeout {
                    -1 => member.session_timeout,
                    timeout => timeout,
                },
                session_timeout_ms: member.session_timeout,
                protocols: Arc::from([(protocol.clone(), Bytes::copy_from_slice(&member.subscription))]),
                assignment: Bytes::copy_from_slice(&member.assignment),
                awaiting_join: None,
                awaiting_sync: None,
                is_new: false,
            });
        }

        // Tolerate inconsistent records: a leader that is not a member, or an empty group with a protocol.
        if group.members.is_empty() {
            group.leader = None;
            group.protocol = None;
        } else {
            group.state = GroupState::Stable;
            group.protocol = Some(protocol);
            let leads = |leader: &Arc<str>| group.members.contains_key(leader);
            group.leader =
                group.leader.clone().filter(leads).or_else(|| group.members.keys().next().cloned());
        }

        group.subscribed_topics = group.read_subscriptions();
        group
    }

    /// The group's persistent state.
    pub(crate) fn to_record(&self) -> GroupMetadataValue {
        let protocol = self.protocol.as_deref().unwrap_or_default();
        GroupMetadataValue {
            protocol_type: self.protocol_type.as_deref().unwrap_or_default().to_owned(),
            generation: self.generation,
            protocol: self.protocol.as_deref().map(str::to_owned),
            leader: self.leader.as_deref().map(str::to_owned),
            current_state_timestamp: self.state_timestamp.0,
            members: self
                .members
                .values()
                .map(|member| MemberMetadata {
                    member_id: member.id.to_string(),
                    group_instance_id: member.instance_id.as_deref().map(str::to_owned),
                    client_id: member.client_id.to_string(),
                    client_host: member.client_host.to_string(),
                    rebalance_timeout: member.rebalance_timeout_ms,
                    session_timeout: member.session_timeout_ms,
                    subscription: member.metadata(protocol),
                    assignment: member.assignment.clone(),
                })
                .collect(),
        }
    }

    pub(crate) fn member(&self, member_id: &str) -> Option<&Arc<Member>> {
        self.members.get(member_id)
    }

    /// The members by id.
    pub(crate) fn members(&self) -> impl Iterator<Item = &Arc<Member>> {
        self.members.values()
    }

    pub(crate) fn member_ids(&self) -> Vec<Arc<str>> {
        self.members.keys().cloned().collect()
    }

    pub(crate) fn member_count(&self) -> usize {
        self.members.len()
    }

    pub(crate) fn awaiting_join_count(&self) -> usize {
        self.awaiting_join_count
    }

    pub(crate) fn static_member_id(&self, instance_id: &str) -> Option<&Arc<str>> {
        self.static_members.get(instance_id)
    }

    pub(crate) fn is_leader(&self, member_id: &str) -> bool {
        self.leader.as_deref() == Some(member_id)
    }

    pub(crate) fn uses_consumer_protocol(&self) -> bool {
        self.protocol_type.as_deref() == Some(consumer_protocol::PROTOCOL_TYPE)
    }

    pub(crate) fn subscribed_topics(&self) -> Option<&BTreeSet<Arc<str>>> {
        self.subscribed_topics.as_deref()
    }

    /// Whether a member may read the topic. Consumers whose subscription cannot be decoded may read any.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        match &self.subscribed_topics {
            Some(topics) => topics.contains(topic),
            None => self.uses_consumer_protocol(),
        }
    }

    /// Whether every member has sent JoinGroup, and no pending member is outstanding.
    pub(crate) fn has_all_joined(&self) -> bool {
        self.members.len() == self.awaiting_join_count && self.pending_joins.is_empty()
    }

    /// The longest that a rebalance waits for members.
    pub(crate) fn rebalance_timeout_ms(&self) -> i64 {
        self.members.values().map(|member| i64::from(member.rebalance_timeout_ms)).max().unwrap_or(0).max(0)
    }

    pub(crate) fn is_pending(&self, member_id: &str) -> bool {
        self.pending_joins.contains(member_id)
    }

    pub(crate) fn pending_count(&self) -> usize {
        self.pending_joins.len()
    }

    pub(crate) fn pending_joins(&self) -> impl Iterator<Item = &Arc<str>> {
        self.pending_joins.iter()
    }

    pub(crate) fn add_pending(&mut self, member_id: Arc<str>) {
        self.pending_joins.insert(member_id);
    }

    pub(crate) fn remove_pending(&mut self, member_id: &str) {
        self.pending_joins.remove(member_id);
    }

    /// Adds a member. The first one becomes the leader.
    pub(crate) fn add(&mut self, member: Member) {
        if let Some(instance_id) = &member.instance_id {
            self.static_members.insert(instance_id.clone(), member.id.clone());
        }
        if self.leader.is_none() {
            self.leader = Some(member.id.clone());
        }
        self.pending_joins.remove(&member.id);
        self.count(&member, /* is_added */ true);
        self.members.insert(member.id.clone(), Arc::new(member));
    }

    /// Removes a member. If it was the leader, another member takes over.
    pub(crate) fn remove(&mut self, member_id: &str) -> Option<Arc<Member>> {
        let member = self.members.remove(member_id)?;
        self.count(&member, /* is_added */ false);
        if let Some(instance_id) = &member.instance_id {
            self.static_members.remove(instance_id);
        }
        if self.is_leader(member_id) {
            self.leader = self.members.keys().next().cloned();
        }
        self.pending_syncs.remove(member_id);
        Some(member)
    }

    /// Changes a member and keeps the counters right. The id and the instance id must stay.
    pub(crate) fn edit(&mut self, member_id: &str, change: impl FnOnce(&mut Member)) {
        let Some(old) = self.members.get(member_id).cloned() else { return };
        let mut member = Member::clone(&old);
        change(&mut member);
        assert_eq!((&old.id, &old.instance_id), (&member.id, &member.instance_id));
        self.count(&old, /* is_added */ false);
        self.count(&member, /* is_added */ true);
        self.members.insert(member.id.clone(), Arc::new(member));
    }

    /// Gives a static member a new id, and leaves everything else as it is. Returns the member that had the old id.
    pub(crate) fn replace_static_member(&mut self, old_id: &str, new_id: Arc<str>) -> Option<Arc<Member>> {
        let old = self.members.remove(old_id)?;
        self.count(&old, /* is_added */ false);
        let member = Member {
            id: new_id.clone(),
            awaiting_join: None,
            awaiting_sync: None,
            is_new: false,
            ..Member::clone(&old)
        };
        self.count(&member, /* is_added */ true);
        if self.is_leader(old_id) {
            self.leader = Some(new_id.clone());
        }
        if let Some(instance_id) = &member.instance_id {
            self.static_members.insert(instance_id.clone(), new_id.clone());
        }
        if self.pending_syncs.remove(old_id).is_some() {
            self.pending_syncs.insert(new_id.clone());
        }

        self.members.insert(new_id, Arc::new(member));
        Some(old)
    }

    fn count(&mut self, member: &Member, is_added: bool) {
        let change = |count: usize| if is_added { count + 1 } else { count - 1 };
        if member.awaiting_join.is_some() {
            self.awaiting_join_count = change(self.awaiting_join_count);
        }
        for name in member.protocols.iter().map(|(name, _)| name).collect::<BTreeSet<_>>() {
            match change(self.supporters.get(name).copied().unwrap_or(0)) {
                0 => self.supporters.remove(name),
                count => self.supporters.insert(name.clone(), count),
            };
        }
    }

    /// Checks that the member exists and that its instance id is not fenced.
    pub(crate) fn validate_member(
        &self,
        member_id: &str,
        instance_id: Option<&str>,
    ) -> Result<(), ErrorCode> {
        if let Some(instance_id) = instance_id {
            match self.static_members.get(instance_id) {
                None => return Err(ErrorCode::UnknownMemberId),
                Some(existing) if **existing != *member_id => return Err(ErrorCode::FencedInstanceId),
                Some(_) => {}
            }
        }
        if self.members.contains_key(member_id) { Ok(()) } else { Err(ErrorCode::UnknownMemberId) }
    }

    /// Whether a member can join: its protocol type matches, and all members support one of its protocols.
    pub(crate) fn supports(&self, protocol_type: &str, protocols: &[JoinGroupRequestProtocol]) -> bool {
        if self.state == GroupState::Empty {
            return !protocol_type.is_empty() && !protocols.is_empty();
        }
        self.protocol_type.as_deref() == Some(protocol_type)
            && protocols.iter().any(|protocol| {
                self.supporters.get(protocol.name.as_str()).copied().unwrap_or(0) == self.members.len()
            })
    }

    /// Among the protocols that all members support, the one that most prefer; ties go to the first by name. `None` if
    /// there are no members.
    pub(crate) fn select_protocol(&self) -> Option<Arc<str>> {
        let is_candidate = |name: &Arc<str>| self.supporters.get(name).copied() == Some(self.members.len());
        let mut votes = BTreeMap::<&Arc<str>, usize>::new();
        for member in self.members.values() {
            if let Some((name, _)) = member.protocols.iter().find(|(name, _)| is_candidate(name)) {
                *votes.entry(name).or_default() += 1;
            }
        }
        votes.into_iter().rev().max_by_key(|(_, count)| *count).map(|(name, _)| name.clone())
    }

    /// Ensures that the leader is a member that has rejoined. Returns `false` if none has.
    pub(crate) fn elect_joined_leader(&mut self) -> bool {
        let has_joined = |member: &Arc<Member>| member.awaiting_join.is_some();
        let Some(leader) = &self.leader else { return false };
        if self.members.get(leader).is_some_and(has_joined) {
            return true;
        }

        match self.members.values().find(|member| has_joined(member)) {
            Some(member) => {
                self.leader = Some(member.id.clone());
                true
            }
            None => false,
        }
    }

    pub(crate) fn enter(&mut self, state: GroupState, now: TimestampMs) {
        self.state = state;
        self.state_timestamp = now;
    }

    /// Starts the next generation with the current members. Without any, the group becomes Empty.
    pub(crate) fn start_generation(&mut self, now: TimestampMs) {
        self.generation += 1;
        mistakes::inject!(GenerationDoesNotGrow => self.generation -= 1);
        self.protocol = self.select_protocol();
        self.subscribed_topics = self.read_subscriptions();
        self.pending_syncs = OrdSet::new();
        self.initial_delay = None;
        let state = if self.members.is_empty() { GroupState::Empty } else { GroupState::CompletingRebalance };
        self.enter(state, now);
    }

    /// Every member's id, instance id and metadata for the selected protocol, by member id.
    pub(crate) fn subscriptions(&self) -> Vec<(&Member, Bytes)> {
        let protocol = self.protocol.as_deref().unwrap_or_default();
        self.members.values().map(|member| (&**member, member.metadata(protocol))).collect()
    }

    fn read_subscriptions(&self) -> Option<Arc<BTreeSet<Arc<str>>>> {
        if !self.uses_consumer_protocol() {
            return None;
        }
        if self.members.is_empty() {
            return Some(Arc::default());
        }

        self.protocol.as_ref()?;
        let mut all = BTreeSet::new();
        for (_, subscription) in self.subscriptions() {
            all.append(&mut consumer_protocol::subscribed_topics(subscription).ok()?);
        }
        Some(Arc::new(all))
    }

    /// The invariants of a group, for tests and debug builds.
    pub(crate) fn check(&self) {
        let waiting = self.members.values().filter(|member| member.awaiting_join.is_some()).count();
        assert_eq!(self.awaiting_join_count, waiting);
        for (name, count) in &self.supporters {
            let supporters = self
                .members
                .values()
                .filter(|member| member.protocols.iter().any(|(n, _)| n == name))
                .count();
            assert_eq!(*count, supporters, "members that support {name}");
        }

        for (instance_id, member_id) in &self.static_members {
            let member = self.members.get(member_id).expect("a static member is a member");
            assert_eq!(member.instance_id.as_ref(), Some(instance_id));
        }

        assert!(self.members.keys().all(|id| !self.pending_joins.contains(id)));
        assert!(self.pending_syncs.iter().all(|id| self.members.contains_key(id)));
        assert_eq!(self.leader.is_some(), !self.members.is_empty());

        match self.state {
            GroupState::Empty => assert!(self.members.is_empty() && self.protocol.is_none()),
            GroupState::PreparingRebalance => {
                assert!(self.members.values().all(|member| member.awaiting_sync.is_none()));
            }
            GroupState::CompletingRebalance | GroupState::Stable => {
                assert!(self.protocol.is_some() && !self.members.is_empty());
                assert_eq!(waiting, 0, "a JoinGroup is parked outside PreparingRebalance");
                assert!(self.select_protocol().is_some());
            }
        }

        if self.state == GroupState::Stable {
            assert!(self.members.values().all(|member| member.awaiting_sync.is_none()));
        }
    }
}

fn non_empty(text: &str) -> Option<Arc<str>> {
    if text.is_empty() { None } else { Some(Arc::from(text)) }
}
