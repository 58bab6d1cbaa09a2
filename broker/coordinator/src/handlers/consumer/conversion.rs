//! Converts a group with members between the two protocols, as `group.consumer.migration.policy` allows.
//!
//! A classic group becomes a consumer group when the first member of the consumer protocol joins, and a classic group
//! again when the last one is gone. Members keep their partitions. Each conversion is one record batch.

use std::sync::Arc;

use bytes::Bytes;
use image::TopicsImage;
use model::ErrorCode;
use wire::consumer_protocol_assignment::TopicPartition;

use crate::groups::classic;
use crate::groups::classic::{Group, GroupState};
use crate::groups::consumer::member::{
    ClassicMetadata, CurrentAssignment, MemberMetadata, MemberState, Subscription,
};
use crate::groups::consumer::record::ConsumerRecord;
use crate::groups::record::GroupRecord;
use crate::handlers::classic::transition::Transition;
use crate::handlers::consumer::transition::ConsumerTransition;
use crate::protocol::consumer_protocol;
use crate::protocol::consumer_protocol::PROTOCOL_TYPE;
use crate::protocol::epochs::INITIAL_EPOCH;
use crate::protocol::partitions::{Partition, Partitions, by_topic, for_topic};
use crate::protocol::rejection::{Rejection, reject};
use crate::state::decision::Decision;

/// Resolves topic names, and leaves out topics that do not exist.
pub(super) fn partitions_by_name<'a>(
    named: impl Iterator<Item = (&'a String, &'a Vec<i32>)>,
    topics: &TopicsImage,
) -> Partitions {
    named.filter_map(|(name, indexes)| Some(for_topic(topics.topic(name)?.id, indexes))).flatten().collect()
}

/// Encodes sorted partitions for the classic member that sent `subscription`.
pub(super) fn assignment_bytes<'a>(
    partitions: impl IntoIterator<Item = &'a Partition>,
    subscription: &Bytes,
    topics: &TopicsImage,
) -> Bytes {
    let named = by_topic(partitions).into_iter().filter_map(|(topic_id, partitions)| {
        Some(TopicPartition { topic: topics.by_id.get(&topic_id)?.name.to_string(), partitions })
    });
    consumer_protocol::encode_assignment(named.collect(), subscription)
}

impl ConsumerTransition<'_> {
    /// Replaces a classic group with this one, which is new.
    pub(super) fn upgrade(&mut self, old: &Group, topics: &TopicsImage) -> Result<(), Rejection> {
        self.decision.records.push(GroupRecord::Group { group_id: self.group_id.to_string(), value: None });
        if old.member_count() == 0 {
            return Ok(());
        }
        let group_id = self.group_id.clone();
        let refuse = |reason: &str| {
            let message =
                format!("Classic group {group_id} cannot be converted to a consumer group: {reason}.");
            reject(ErrorCode::GroupIdNotFound, message)
        };
        if !self.config.consumer.allows_upgrade {
            return refuse("group.consumer.migration.policy does not allow it while the group has members");
        }
        if !old.uses_consumer_protocol() {
            return refuse("its members are not consumers");
        }
        if old.member_count() > self.config.consumer.max_size {
            return refuse("it has more members than group.consumer.max.size");
        }

        let epoch = old.generation;
        let mut reported = Vec::new();
        for member in old.members() {
            let selected = member.protocols.iter().find(|(name, _)| Some(name) == old.protocol.as_ref());
            let subscription = selected.or(member.protocols.first()).map(|(_, bytes)| bytes.clone());
            let subscription = consumer_protocol::subscription(subscription.unwrap_or_default());
            let assignment = consumer_protocol::assignment(member.assignment.clone());
            let (Ok(subscription), Ok(assignment)) = (subscription, assignment) else {
                return refuse(&format!(
                    "the subscription or assignment of member {} is malformed",
                    member.id
                ));
            };

            if assignment.user_data.is_some_and(|data| !data.is_empty()) {
                return refuse("its assignor sends user data, which a server-side assignor cannot provide");
            }

            let metadata = MemberMetadata {
                instance_id: member.instance_id.clone(),
                rack_id: subscription.rack_id.as_deref().filter(|rack| !rack.is_empty()).map(Arc::from),
                client_id: member.client_id.clone(),
                client_host: member.client_host.clone(),
                subscription: Arc::new(Subscription::new(&subscription.topics, None)),
                rebalance_timeout_ms: member.rebalance_timeout_ms,
                assignor: None,
                classic: Some(ClassicMetadata {
                    session_timeout_ms: member.session_timeout_ms,
                    protocols: member.protocols.clone(),
                }),
            };

            let assigned =
                assignment.assigned_partitions.iter().map(|topic| (&topic.topic, &topic.partitions));
            let mut target = partitions_by_name(assigned, topics);
            target.retain(|partition| !self.group.is_held(partition));

            let assigned = target.iter().map(|partition| (*partition, epoch)).collect();
            let current =
                CurrentAssignment { epoch, previous_epoch: epoch, assigned, ..CurrentAssignment::default() };
            self.write(ConsumerRecord::member(&group_id, &member.id, Some(&metadata)));
            self.write(ConsumerRecord::target(&group_id, &member.id, Some(&target)));
            self.write(ConsumerRecord::current(&group_id, &member.id, Some(&current)));
            let owned = subscription.owned_partitions.iter().map(|topic| (&topic.topic, &topic.partitions));
            reported.push((&member.id, current, partitions_by_name(owned, topics)));
        }
        // Halfway through a cooperative rebalance, a member still consumes partitions that are assigned to no one.
        let mut is_settled = old.state == GroupState::Stable;
        for (member_id, mut current, owned) in reported {
            let unassigned = owned.into_iter().filter(|partition| !self.group.is_held(partition));
            current.revoking = unassigned.map(|partition| (partition, epoch)).collect();
            if !current.revoking.is_empty() {
                current.state = MemberState::UnrevokedPartitions;
                self.write(ConsumerRecord::current(&group_id, member_id, Some(&current)));
                is_settled = false;
            }
        }
        let epoch = epoch.max(INITIAL_EPOCH);
        let hash = self.hash_topics(topics);
        let group_epoch = epoch.saturating_add(i32::from(!is_settled));
        self.write(ConsumerRecord::group_epoch(&group_id, Some((group_epoch, hash))));
        self.write(ConsumerRecord::assignment_epoch(&group_id, Some((epoch, 0))));

        let mut parked = Transition::new(self.config, self.now, group_id.clone(), old.clone());
        for member in old.members() {
            parked.fail_parked_requests(member, &member.id, ErrorCode::RebalanceInProgress);
        }
        self.decision.replies.extend(parked.into_replies());
        for member in self.group.clone().members() {
            self.restart_classic_session(member);
        }
        tracing::info!(
            group_id = &*group_id,
            members = old.member_count(),
            "converting a classic group to a consumer group"
        );
        Ok(())
    }

    pub(super) fn can_downgrade(&self) -> bool {
        let has_common_protocol = || {
            let first = self.group.members().find_map(|member| member.metadata.classic.as_ref());
            first.is_some_and(|it| {
                it.protocols.iter().any(|(name, _)| self.group.supports_classic_protocol(name))
            })
        };
        self.group.has_only_classic_members()
            && self.config.consumer.allows_downgrade
            && self.group.member_count() <= self.config.group_max_size
            && has_common_protocol()
    }

    /// Ends the transition. If only classic members are left, the group becomes a classic group and rebalances.
    pub(super) fn downgrade_or_keep(mut self, topics: &TopicsImage) -> Decision {
        if !self.can_downgrade() {
            return self.into_decision();
        }
        let mut group = Group::empty(self.now.wall);
        group.protocol_type = Some(Arc::from(PROTOCOL_TYPE));
        for member in self.group.clone().members() {
            let Some(ClassicMetadata { session_timeout_ms, protocols }) = member.metadata.classic.clone()
            else {
                continue;
            };

            let subscription = protocols.first().map(|(_, bytes)| bytes.clone()).unwrap_or_default();
            let held: Partitions = member.current.held().copied().collect();
            group.generation = group.generation.max(member.current.epoch);
            group.add(classic::Member {
                id: member.id.clone(),
                instance_id: member.metadata.instance_id.clone(),
                client_id: member.metadata.client_id.clone(),
                client_host: member.metadata.client_host.clone(),
                rebalance_timeout_ms: member.metadata.rebalance_timeout_ms,
                session_timeout_ms,
                protocols,
                assignment: assignment_bytes(&held, &subscription, topics),
                awaiting_join: None,
                awaiting_sync: None,
                is_new: false,
            });
            self.cancel_timers(&member.id);
        }
        group.protocol = group.select_protocol();
        group.enter(GroupState::Stable, self.now.wall);
        // A loaded group is stable. With a generation that no member has, it still rebalances after a failover.
        let mut value = group.to_record();
        value.generation = value.generation.saturating_add(1);

        let mut decision = self.decision;
        decision.records.extend(self.group.tombstones(&self.group_id).into_iter().map(GroupRecord::from));
        decision.records.push(GroupRecord::Group { group_id: self.group_id.to_string(), value: Some(value) });
        let mut transition = Transition::new(self.config, self.now, self.group_id, group);
        for member_id in transition.group.member_ids() {
            transition.restart_session(&member_id);
        }
        transition
            .prepare_rebalance("it was converted to a classic group, because only classic members are left");
        decision.changes.extend(transition.into_decision(decision.revision, None).changes);
        decision
    }
}
