//! The steps that requests and timers of both protocols share. A transition applies each record that it writes to its own
//! copy of the group, so later steps see the effect of earlier ones.

use std::sync::Arc;
use std::time::Duration;

use image::{TopicImage, TopicsImage};
use model::ErrorCode;

use crate::config::GroupCoordinatorConfig;
use crate::groups::consumer::group::{ConsumerGroup, SoftState};
use crate::groups::consumer::member::{CurrentAssignment, Member, MemberMetadata, MemberState};
use crate::groups::consumer::record::ConsumerRecord;
use crate::groups::hash::fnv;
use crate::protocol::epochs::JOIN_EPOCH;
use crate::protocol::partitions::Partitions;
use crate::protocol::rejection::{Rejection, reject};
use crate::protocol::request::{GroupResponse, Reply, RequestContext};
use crate::protocol::settings::ConsumerGroupSettings;
use crate::protocol::time::{Now, millis};
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::{Change, Decision};
use crate::state::timers::{MemberTimer, Timer};

pub(super) struct ConsumerTransition<'a> {
    pub(super) coordinator: &'a GroupCoordinator,
    pub(super) config: &'a GroupCoordinatorConfig,
    pub(super) now: Now,
    pub(super) group_id: Arc<str>,
    pub(super) group: ConsumerGroup,
    pub(super) decision: Decision,
}

impl GroupCoordinator {
    /// A transition of an existing consumer group.
    pub(super) fn consumer_transition(&self, group_id: &str, now: Now) -> Option<ConsumerTransition<'_>> {
        let (group_id, group) = self.consumer_groups().get_key_value(group_id)?;
        Some(ConsumerTransition::new(self, now, group_id.clone(), ConsumerGroup::clone(group)))
    }

    /// The timers of a group that was just loaded.
    pub(crate) fn start_consumer_group(&self, group_id: &str, now: Now) -> Vec<Change> {
        let Some(mut transition) = self.consumer_transition(group_id, now) else { return Vec::new() };
        for member in transition.group.clone().members() {
            // The group's own session timeout is not known here, so the first session is as long as any can be.
            transition.restart_session(member, self.config().consumer.session_timeout_max);
            if member.current.state == MemberState::UnrevokedPartitions && !member.is_classic() {
                let timeout = millis(member.metadata.rebalance_timeout_ms);
                transition.schedule(&member.id, MemberTimer::Revocation, timeout);
            }
        }
        transition.decision.changes
    }

    /// Removes the member whose deadline has passed.
    pub(crate) fn on_member_timer(
        &self,
        group_id: &str,
        member_id: &str,
        timer: MemberTimer,
        now: Now,
    ) -> Decision {
        let Some(mut transition) = self.consumer_transition(group_id, now) else {
            return self.decide_records(Vec::new());
        };
        if let Some(member) = transition.group.member(member_id).cloned() {
            transition.remove_member(&member, timer.reason());
            transition.after_removals(None);
        }
        transition.into_decision()
    }
}

impl<'a> ConsumerTransition<'a> {
    pub(super) fn new(
        coordinator: &'a GroupCoordinator,
        now: Now,
        group_id: Arc<str>,
        group: ConsumerGroup,
    ) -> Self {
        let decision = coordinator.decide_records(Vec::new());
        Self { coordinator, config: coordinator.config(), now, group_id, group, decision }
    }

    pub(super) fn into_decision(mut self) -> Decision {
        self.decision
            .changes
            .push(Change::ConsumerGroup { group_id: self.group_id, group: Arc::new(self.group) });
        self.decision
    }

    pub(super) fn write(&mut self, record: ConsumerRecord) {
        self.group.apply(&record);
        self.decision.records.push(record.into());
    }

    pub(super) fn reply(&mut self, context: &RequestContext<'_>, response: GroupResponse) {
        self.decision.replies.push(Reply { token: context.token, response });
    }

    /// Finds or creates the member that a joining client becomes. A static member takes over from the one with its
    /// instance id.
    pub(super) fn admit(&mut self, member_id: &str, instance_id: Option<&str>) -> Result<Member, Rejection> {
        let predecessor = instance_id.and_then(|instance_id| self.group.static_member(instance_id)).cloned();
        if let Some(member) = self.group.member(member_id) {
            if instance_id.is_some() && member.metadata.instance_id.as_deref() != instance_id {
                let message =
                    format!("Member {member_id} cannot change its instance id; join with a new member id.");
                return reject(ErrorCode::InvalidRequest, message);
            }
            return Ok(member.clone());
        }

        let id = Arc::from(member_id);
        let Some(old) = predecessor else {
            self.check_capacity()?;
            tracing::info!(group_id = &*self.group_id, member_id, instance_id, "member joined the group");
            return Ok(Member { id, ..Member::default() });
        };

        tracing::info!(
            group_id = &*self.group_id,
            member_id,
            instance_id,
            replaced = &*old.id,
            "static member rejoined the group"
        );

        let target = self.group.target(&old.id).cloned().unwrap_or_default();
        let current =
            CurrentAssignment { epoch: JOIN_EPOCH, previous_epoch: JOIN_EPOCH, ..(*old.current).clone() };
        self.delete_member(&old.id);
        self.write(ConsumerRecord::member(&self.group_id, member_id, Some(&old.metadata)));
        self.write(ConsumerRecord::target(&self.group_id, member_id, Some(&target)));
        self.write(ConsumerRecord::current(&self.group_id, member_id, Some(&current)));
        Ok(Member { id, metadata: old.metadata, current: Arc::new(current) })
    }

    pub(super) fn check_capacity(&self) -> Result<(), Rejection> {
        let size_max = self.config.consumer.max_size;
        if self.group.member_count() < size_max {
            return Ok(());
        }
        let message = format!("The group is full: group.consumer.max.size is {size_max}.");
        reject(ErrorCode::GroupMaxSizeReached, message)
    }

    /// Handles a valid heartbeat or classic join: records the member's metadata, brings the group epoch and the target
    /// assignment up to date, and reconciles the member. Returns the member as it is then.
    pub(super) fn advance(
        &mut self,
        mut member: Member,
        metadata: MemberMetadata,
        owned: Option<&Partitions>,
        topics: &TopicsImage,
        settings: &ConsumerGroupSettings,
    ) -> Member {
        let is_resubscribed = metadata.subscription != member.metadata.subscription;
        // A new regular expression changes the group once it has been resolved.
        let mut is_changed = is_resubscribed
            && (metadata.subscription.names != member.metadata.subscription.names
                || self.group.is_resolved(&metadata.subscription));
        if metadata != *member.metadata || self.group.member(&member.id).is_none() {
            let assignors = &self.config.consumer.assignors;
            let assignor = self.group.assignor(assignors);
            self.write(ConsumerRecord::member(&self.group_id, &member.id, Some(&metadata)));
            self.release_regex(&member.metadata);
            is_changed |= assignor != self.group.assignor(assignors);
            member.metadata = Arc::new(metadata);
        }
        self.update_epoch(topics, is_changed);
        if let Some(regex) = &member.metadata.subscription.regex {
            self.update_regex(topics, regex);
        }
        // An assignment now would lack the expression's topics, and delay the one that has them.
        if self.group.is_resolved(&member.metadata.subscription) {
            self.update_target(topics, settings.assignment_interval);
        }

        if let Some(next) = self.group.reconcile(&member, owned, is_resubscribed, topics) {
            self.write(ConsumerRecord::current(&self.group_id, &member.id, Some(&next)));
            if next.state == MemberState::UnrevokedPartitions && !member.is_classic() {
                self.schedule(
                    &member.id,
                    MemberTimer::Revocation,
                    millis(member.metadata.rebalance_timeout_ms),
                );
            } else {
                self.cancel(&member.id, MemberTimer::Revocation);
            }
            member.current = Arc::new(next);
        }
        member
    }

    /// Bumps the group epoch if the group or its topics have changed.
    pub(super) fn update_epoch(&mut self, topics: &TopicsImage, is_changed: bool) {
        let hash = self.hash_topics(topics);
        if is_changed || hash != self.group.metadata_hash {
            self.bump_epoch(hash);
        }
    }

    /// The hash of the subscribed topics. The caller records it if it differs from the group's.
    pub(super) fn hash_topics(&mut self, topics: &TopicsImage) -> i64 {
        if self.group.soft.hashed_topics.as_ref().is_some_and(|hashed| hashed.by_id.ptr_eq(&topics.by_id)) {
            return self.group.metadata_hash;
        }
        let subscribed = self.group.subscribed_topics(topics);
        let soft = &mut self.group.soft;
        soft.hashed_topics = Some(topics.clone());
        soft.topic_count = subscribed.len();
        soft.partition_count = subscribed.iter().map(|topic| topic.partitions.len()).sum();
        metadata_hash(&subscribed)
    }

    pub(super) fn bump_epoch(&mut self, metadata_hash: i64) {
        let epoch = self.group.epoch.saturating_add(1);
        self.write(ConsumerRecord::group_epoch(&self.group_id, Some((epoch, metadata_hash))));
    }

    /// Removes a member, which releases its partitions. [`ConsumerTransition::after_removals`] must follow.
    pub(super) fn remove_member(&mut self, member: &Member, reason: &str) {
        tracing::info!(
            group_id = &*self.group_id,
            member_id = &*member.id,
            reason,
            "removed a member from the group"
        );
        self.delete_member(&member.id);
        self.release_regex(&member.metadata);
    }

    /// Bumps the group epoch. Timers do not know the topics; the next heartbeat then corrects the hash.
    pub(super) fn after_removals(&mut self, topics: Option<&TopicsImage>) {
        if self.group.is_empty() {
            self.bump_epoch(0);
            // Without a timestamp, the next member does not wait for the assignment interval.
            let assignment_epoch = Some((self.group.epoch, 0));
            self.write(ConsumerRecord::assignment_epoch(&self.group_id, assignment_epoch));
            self.group.soft = SoftState::default();
        } else if let Some(topics) = topics {
            self.update_epoch(topics, /* is_changed */ true);
        } else {
            self.bump_epoch(self.group.metadata_hash);
        }
    }

    fn delete_member(&mut self, member_id: &Arc<str>) {
        for record in ConsumerRecord::member_tombstones(&self.group_id, member_id) {
            self.write(record);
        }
        self.cancel_timers(member_id);
    }

    /// Deletes the resolution of a regular expression that a member had, unless some member still has it.
    fn release_regex(&mut self, former: &MemberMetadata) {
        let unused = former.subscription.regex.as_ref().filter(|regex| !self.group.is_regex_in_use(regex));
        let Some(regex) = unused else { return };
        self.group.soft.regex_checks.remove(regex);
        if self.group.regex_topics(regex).is_some() {
            self.write(ConsumerRecord::regex(&self.group_id, regex, None));
        }
    }

    /// Restarts a member's session. A classic member has its own timeout; the others have the group's.
    pub(super) fn restart_session(&mut self, member: &Member, group_timeout: Duration) {
        let own = member.metadata.classic.as_ref().map(|classic| millis(classic.session_timeout_ms));
        self.schedule(&member.id, MemberTimer::Session, own.unwrap_or(group_timeout));
    }

    pub(super) fn timer(&self, member_id: &Arc<str>, kind: MemberTimer) -> Timer {
        Timer::Member { group_id: self.group_id.clone(), member_id: member_id.clone(), kind }
    }

    pub(super) fn schedule(&mut self, member_id: &Arc<str>, kind: MemberTimer, delay: Duration) {
        let timer = self.timer(member_id, kind);
        self.decision.changes.push(Change::Schedule { timer, deadline: self.now.instant + delay });
    }

    pub(super) fn cancel(&mut self, member_id: &Arc<str>, kind: MemberTimer) {
        let timer = self.timer(member_id, kind);
        self.decision.changes.push(Change::Cancel { timer });
    }

    pub(super) fn cancel_timers(&mut self, member_id: &Arc<str>) {
        for kind in [MemberTimer::Session, MemberTimer::Revocation, MemberTimer::Join, MemberTimer::Sync] {
            self.cancel(member_id, kind);
        }
    }
}

/// FNV-1a over each topic's id and partition count; 0 without topics. It is only ever compared with the next one, so a
/// hash that Apache Kafka wrote costs one more group epoch.
fn metadata_hash(topics: &[&TopicImage]) -> i64 {
    if topics.is_empty() {
        return 0;
    }
    let bytes_of =
        |topic: &&TopicImage| topic.id.0.into_iter().chain((topic.partitions.len() as u32).to_be_bytes());
    fnv(topics.iter().flat_map(bytes_of))
}
