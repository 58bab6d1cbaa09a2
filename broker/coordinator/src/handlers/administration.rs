//! DescribeGroups, ListGroups and DeleteGroups.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use model::ErrorCode;
use wire::delete_groups_response::DeletableGroupResult;
use wire::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use wire::list_groups_response::ListedGroup;
use wire::{DeleteGroupsRequest, DeleteGroupsResponse, ListGroupsRequest};

use crate::groups::classic::{Group, GroupState};
use crate::groups::consumer::group::ConsumerGroupState;
use crate::groups::record::GroupRecord;
use crate::protocol::consumer_protocol;
use crate::protocol::request::{GroupResponse, RequestContext};
use crate::protocol::settings::GroupKind;
use crate::state::coordinator::{CLASSIC, CONSUMER, GroupCoordinator};
use crate::state::decision::Decision;

/// From this version a missing group is an error; before, it is reported as Dead (KIP-1043).
const DESCRIBE_GROUPS_KNOWS_MISSING_GROUPS: i16 = 6;
/// The state of a group that does not exist.
const DEAD: &str = "Dead";

impl GroupCoordinator {
    /// Describes one group for DescribeGroups. The caller fills in the authorized operations.
    ///
    /// The protocol, metadata and assignments are shown only for stable groups. The result reflects every accepted
    /// decision, so it must wait for the commit as [`crate::PendingReplies`] do.
    pub fn describe_group(&self, group_id: &str, version: i16) -> DescribedGroup {
        if let Some(kind) = self.type_of(group_id).filter(|kind| *kind != CLASSIC) {
            return missing(
                group_id,
                version,
                format!("Group {group_id} is a {kind} group, not a classic group."),
            );
        }

        let Some((_, group)) = self.group(group_id) else {
            return missing(group_id, version, format!("Group {group_id} not found."));
        };

        let is_stable = group.state == GroupState::Stable;
        let show = |bytes: Bytes| if is_stable { bytes } else { Bytes::new() };
        let members = group.subscriptions().into_iter().map(|(member, metadata)| DescribedGroupMember {
            member_id: member.id.to_string(),
            group_instance_id: member.instance_id.as_deref().map(str::to_owned),
            client_id: member.client_id.to_string(),
            client_host: member.client_host.to_string(),
            member_metadata: show(metadata),
            member_assignment: show(member.assignment.clone()),
        });

        DescribedGroup {
            group_id: group_id.to_owned(),
            group_state: group.state.name().to_owned(),
            protocol_type: group.protocol_type.as_deref().unwrap_or_default().to_owned(),
            protocol_data: group.protocol.as_deref().filter(|_| is_stable).unwrap_or_default().to_owned(),
            members: members.collect(),
            ..DescribedGroup::default()
        }
    }

    /// The groups that match the state and type filters, sorted by id. Filters ignore case, and an empty one matches all.
    pub fn list_groups(&self, request: &ListGroupsRequest) -> Vec<ListedGroup> {
        let lower =
            |texts: &[String]| texts.iter().map(|text| text.trim().to_lowercase()).collect::<BTreeSet<_>>();
        let states = lower(&request.states_filter);
        let types = lower(&request.types_filter);
        let passes = |filter: &BTreeSet<String>, name: &str| {
            filter.is_empty() || filter.contains(&name.to_lowercase())
        };
        let classic = self.groups().map(|(id, group)| ListedGroup {
            group_id: id.to_string(),
            protocol_type: group.protocol_type.as_deref().unwrap_or_default().to_owned(),
            group_state: group.state.name().to_owned(),
            group_type: CLASSIC.to_owned(),
        });

        let consumer = self.consumer_groups().iter().map(|(id, group)| ListedGroup {
            group_id: id.to_string(),
            protocol_type: consumer_protocol::PROTOCOL_TYPE.to_owned(),
            group_state: group.state().name().to_owned(),
            group_type: CONSUMER.to_owned(),
        });

        let share = self.share_groups.iter().map(|(id, group)| (id, GroupKind::Share, group.state()));
        let streams = self.streams_groups.iter().map(|(id, group)| (id, GroupKind::Streams, group.state()));
        let others = share.chain(streams).map(|(id, kind, state)| ListedGroup {
            group_id: id.to_string(),
            protocol_type: kind.name().to_owned(),
            group_state: state.to_owned(),
            group_type: kind.name().to_owned(),
        });

        let mut groups: Vec<ListedGroup> = classic
            .chain(consumer)
            .chain(others)
            .filter(|group| passes(&states, &group.group_state) && passes(&types, &group.group_type))
            .collect();
        groups.sort_by(|a, b| a.group_id.cmp(&b.group_id));
        groups
    }

    pub(crate) fn decide_delete_groups(
        &self,
        context: &RequestContext<'_>,
        request: &DeleteGroupsRequest,
    ) -> Decision {
        let mut records = Vec::new();
        let mut results = Vec::new();
        let mut seen = BTreeSet::new();
        for group_id in request.groups_names.iter().filter(|group_id| seen.insert(group_id.as_str())) {
            let classic = self.group(group_id).map(|(_, group)| group.state == GroupState::Empty);
            let is_empty = classic.or_else(|| Some(self.consumer_group(group_id)?.is_empty()));
            let error =
                match is_empty.or_else(|| Some(self.streams_groups.get(&**group_id)?.members.is_empty())) {
                    None => ErrorCode::GroupIdNotFound,
                    Some(false) => ErrorCode::NonEmptyGroup,
                    Some(true) => {
                        records.extend(self.group_tombstones(group_id));
                        ErrorCode::None
                    }
                };

            results.push(DeletableGroupResult {
                group_id: group_id.clone(),
                error_code: error.code(),
                ..DeletableGroupResult::default()
            });
        }

        let response = DeleteGroupsResponse { results, ..DeleteGroupsResponse::default() };
        Decision { records, ..self.respond(context, GroupResponse::DeleteGroups(response)) }
    }

    /// The tombstones that delete a group's offsets, and then the group.
    fn group_tombstones(&self, group_id: &str) -> Vec<GroupRecord> {
        let committed = self.offsets().for_group(group_id).into_iter().flatten();
        let partitions: BTreeSet<(&str, i32)> = committed
            .flat_map(|(topic, partitions)| partitions.keys().map(move |index| (&**topic, *index)))
            .chain(self.offsets().pending_of_group(group_id).map(|(topic, index)| (&**topic, index)))
            .collect();
        let offsets =
            partitions.into_iter().filter_map(|(topic, index)| self.offset_tombstone(group_id, topic, index));
        offsets.chain(self.deletion_of(group_id)).collect()
    }
}

fn missing(group_id: &str, version: i16, message: String) -> DescribedGroup {
    let mut group = DescribedGroup {
        group_id: group_id.to_owned(),
        group_state: DEAD.to_owned(),
        ..DescribedGroup::default()
    };
    if version >= DESCRIBE_GROUPS_KNOWS_MISSING_GROUPS {
        group.error_code = ErrorCode::GroupIdNotFound.code();
        group.error_message = Some(message);
    }
    group
}

/// How many groups are in each state, for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GroupCounts {
    /// All classic groups.
    pub total: usize,
    /// Without members.
    pub empty: usize,
    /// Waiting for members to join.
    pub preparing_rebalance: usize,
    /// Waiting for the leader's assignment.
    pub completing_rebalance: usize,
    /// With an assignment.
    pub stable: usize,
    /// Groups of the consumer protocol, in the order of [`ConsumerGroupState::ALL`]. The counts above do not include them.
    pub consumer: [usize; ConsumerGroupState::ALL.len()],
    /// Share groups.
    pub share: usize,
    /// Streams groups.
    pub streams: usize,
    /// Committed offsets, of all groups.
    pub offsets: usize,
}

/// The data that the consumer lag metrics need for one group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupOffsetsView {
    /// The group.
    pub group_id: Arc<str>,
    /// Its number of members.
    pub member_count: usize,
    /// Its committed offsets: topic, partition, offset.
    pub offsets: Vec<(Arc<str>, i32, i64)>,
}

impl GroupCoordinator {
    /// The groups that have members or committed offsets, with those offsets.
    pub fn offsets_view(&self) -> Vec<GroupOffsetsView> {
        let mut views: BTreeMap<&Arc<str>, GroupOffsetsView> = BTreeMap::new();
        let empty = |group_id: &Arc<str>| GroupOffsetsView {
            group_id: Arc::clone(group_id),
            member_count: 0,
            offsets: Vec::new(),
        };

        let classic = self.groups().map(|(group_id, group)| (group_id, group.member_count()));
        let consumer =
            self.consumer_groups().iter().map(|(group_id, group)| (group_id, group.member_count()));
        let streams = self.streams_groups.iter().map(|(group_id, group)| (group_id, group.members.len()));
        for (group_id, member_count) in classic.chain(consumer).chain(streams).filter(|(_, count)| *count > 0)
        {
            views.entry(group_id).or_insert_with(|| empty(group_id)).member_count = member_count;
        }

        for (group_id, topics) in self.offsets().groups() {
            let view = views.entry(group_id).or_insert_with(|| empty(group_id));
            view.offsets.extend(topics.iter().flat_map(|(topic, partitions)| {
                partitions.iter().map(|(index, committed)| (Arc::clone(topic), *index, committed.offset))
            }));
        }
        views.into_values().collect()
    }

    /// Counts groups and offsets by scanning them all.
    pub fn counts(&self) -> GroupCounts {
        let mut counts = GroupCounts {
            share: self.share_groups.len(),
            streams: self.streams_groups.len(),
            offsets: self.offsets().count(),
            ..GroupCounts::default()
        };

        for group in self.groups().map(|(_, group)| group as &Group) {
            counts.total += 1;
            match group.state {
                GroupState::Empty => counts.empty += 1,
                GroupState::PreparingRebalance => counts.preparing_rebalance += 1,
                GroupState::CompletingRebalance => counts.completing_rebalance += 1,
                GroupState::Stable => counts.stable += 1,
            }
        }

        for group in self.consumer_groups().values() {
            counts.consumer[group.state() as usize] += 1;
        }
        counts
    }
}
