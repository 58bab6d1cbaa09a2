//! ConsumerGroupHeartbeat, with which a member joins, stays, confirms its assignment and leaves.

use std::sync::Arc;
use std::time::Duration;

use model::{ErrorCode, Uuid};
use wire::consumer_group_heartbeat_response::{Assignment, TopicPartitions};
use wire::{ConsumerGroupHeartbeatRequest as Request, ConsumerGroupHeartbeatResponse as Response};

use crate::config::GroupCoordinatorConfig;
use crate::groups::consumer::group::ConsumerGroup;
use crate::groups::consumer::member::{CurrentAssignment, Member, MemberMetadata, MemberState, Subscription};
use crate::groups::consumer::pattern::TopicPattern;
use crate::groups::consumer::record::ConsumerRecord;
use crate::handlers::consumer::transition::ConsumerTransition;
use crate::protocol::epochs::{JOIN_EPOCH, LEAVE_EPOCH, STATIC_LEAVE_EPOCH};
use crate::protocol::partitions::{Partitions, by_topic, for_topic};
use crate::protocol::rejection::{ID_BYTES_MAX, Rejection, reject};
use crate::protocol::request::{GroupResponse, RequestContext, heartbeat_failure};
use crate::protocol::settings::ConsumerGroupSettings;
use crate::protocol::time::Now;
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;
use crate::state::timers::MemberTimer;

/// From this version the client chooses its member id (KIP-1082).
const CLIENT_CHOOSES_MEMBER_ID: i16 = 1;
/// The bounds of the heartbeat interval of a member that waits for an assignment or for partitions.
const WAITING_INTERVAL_MIN: Duration = Duration::from_millis(100);
const WAITING_INTERVAL_MAX: Duration = Duration::from_millis(500);

/// Validates the parts of a heartbeat that do not depend on the group. The caller does this before
/// [`GroupCoordinator::decide`] and outside its lock, because it compiles the regular expression.
///
/// # Errors
/// The response to an invalid request.
pub fn validate_consumer_heartbeat(
    config: &GroupCoordinatorConfig,
    request: &Request,
    version: i16,
) -> Result<(), Response> {
    validate(config, request, version)
        .map_err(|rejection| heartbeat_failure(rejection.code, Some(rejection.message)))
}

fn validate(config: &GroupCoordinatorConfig, request: &Request, version: i16) -> Result<(), Rejection> {
    let invalid = |message: &str| reject(ErrorCode::InvalidRequest, message);
    let needs_member_id = version >= CLIENT_CHOOSES_MEMBER_ID
        || !matches!(request.member_epoch, JOIN_EPOCH | STATIC_LEAVE_EPOCH);
    for (field, id, is_required) in [
        ("MemberId", Some(&request.member_id), needs_member_id),
        ("GroupId", Some(&request.group_id), true),
        ("InstanceId", request.instance_id.as_ref(), true),
        ("RackId", request.rack_id.as_ref(), true),
    ] {
        if id.is_some_and(|id| is_required && id.trim().is_empty()) {
            return invalid(&format!("{field} must not be empty."));
        }
        if id.is_some_and(|id| id.len() > ID_BYTES_MAX) {
            return invalid(&format!("{field} must not be longer than {ID_BYTES_MAX} bytes."));
        }
    }

    match request.member_epoch {
        JOIN_EPOCH if request.rebalance_timeout_ms == -1 => {
            return invalid("A joining member must set RebalanceTimeoutMs.");
        }
        JOIN_EPOCH if request.topic_partitions.as_ref().is_none_or(|owned| !owned.is_empty()) => {
            return invalid("A joining member must send an empty list of TopicPartitions.");
        }
        JOIN_EPOCH
            if request.subscribed_topic_names.is_none() && request.subscribed_topic_regex.is_none() =>
        {
            return invalid("A joining member must set SubscribedTopicNames or SubscribedTopicRegex.");
        }
        STATIC_LEAVE_EPOCH if request.instance_id.is_none() => {
            return invalid("A member that leaves with MemberEpoch -2 must set InstanceId.");
        }
        ..STATIC_LEAVE_EPOCH => return invalid("MemberEpoch must be -2 or greater."),
        _ => {}
    }

    let enabled = || config.consumer.assignors.iter().map(|assignor| assignor.name());
    if let Some(name) = &request.server_assignor
        && !enabled().any(|enabled| enabled == name)
    {
        let enabled = enabled().collect::<Vec<_>>().join(", ");
        let message = format!("ServerAssignor {name} is not supported. Supported assignors: {enabled}.");
        return reject(ErrorCode::UnsupportedAssignor, message);
    }

    if let Some(regex) = request.subscribed_topic_regex.as_deref().filter(|regex| !regex.is_empty())
        && let Err(error) = TopicPattern::new(regex)
    {
        let regex = &regex[..regex.floor_char_boundary(1_000)];
        let message = format!("SubscribedTopicRegex `{regex}` is not a valid regular expression: {error}.");
        return reject(ErrorCode::InvalidRegularExpression, message);
    }
    Ok(())
}

/// A member id for a client that has not chosen one.
pub(super) fn new_member_id(context: &RequestContext<'_>) -> String {
    Uuid(context.random.to_be_bytes()).to_string()
}

impl GroupCoordinator {
    pub(crate) fn decide_consumer_heartbeat(
        &self,
        context: &RequestContext<'_>,
        request: &Request,
        now: Now,
    ) -> Decision {
        let decided = self.transition_for(context, request, now).and_then(|mut transition| {
            if request.member_epoch < JOIN_EPOCH {
                return transition.leave(context, request);
            }
            let response = transition.heartbeat(context, request)?;
            transition.reply(context, GroupResponse::ConsumerGroupHeartbeat(response));
            Ok(transition.into_decision())
        });
        decided.unwrap_or_else(|Rejection { code, message }| {
            self.respond(
                context,
                GroupResponse::ConsumerGroupHeartbeat(heartbeat_failure(code, Some(message))),
            )
        })
    }

    /// A transition of the request's group. A joining member creates the group, or converts a classic one.
    fn transition_for(
        &self,
        context: &RequestContext<'_>,
        request: &Request,
        now: Now,
    ) -> Result<ConsumerTransition<'_>, Rejection> {
        let group_id = request.group_id.as_str();
        if let Some(transition) = self.consumer_transition(group_id, now) {
            return Ok(transition);
        }
        if request.member_epoch != JOIN_EPOCH || self.kind_of(group_id).is_some() {
            return reject(ErrorCode::GroupIdNotFound, self.not_a_consumer_group(group_id));
        }

        let mut transition =
            ConsumerTransition::new(self, now, Arc::from(group_id), ConsumerGroup::default());
        if let Some((_, classic)) = self.group(group_id) {
            transition.upgrade(classic, context.cluster.topics())?;
        }
        Ok(transition)
    }
}

impl ConsumerTransition<'_> {
    fn heartbeat(&mut self, context: &RequestContext<'_>, request: &Request) -> Result<Response, Rejection> {
        let owned: Option<Partitions> = (request.topic_partitions.as_ref()).map(|topics| {
            topics.iter().flat_map(|topic| for_topic(topic.topic_id, &topic.partitions)).collect()
        });
        let member = if request.member_epoch == JOIN_EPOCH {
            self.join(context, request)?
        } else {
            let member = self.group.identify(&request.member_id, request.instance_id.as_deref())?;
            check_epoch(member, request.member_epoch, owned.as_ref())?;
            member.clone()
        };
        if member.is_classic() {
            self.cancel_timers(&member.id);
        }
        let before = Arc::clone(&member.current);
        let settings = context.cluster.group_settings(&self.group_id);
        let metadata = updated_metadata(&member.metadata, context, request);
        let member = self.advance(member, metadata, owned.as_ref(), context.cluster.topics(), &settings);
        self.restart_session(&member, settings.session_timeout);

        // A client sends every field when it joins and after an error, when it may have missed a response.
        let is_full_request = request.rebalance_timeout_ms != -1
            && (request.subscribed_topic_names.is_some() || request.subscribed_topic_regex.is_some())
            && owned.is_some();
        let assigned = &member.current.assigned;
        let is_unchanged =
            Arc::ptr_eq(&before, &member.current) || before.assigned.keys().eq(assigned.keys());
        let has_missed_response = request.member_epoch != before.epoch;
        let assignment = (is_full_request || has_missed_response || !is_unchanged).then(|| Assignment {
            topic_partitions: (by_topic(assigned.keys()).into_iter())
                .map(|(topic_id, partitions)| TopicPartitions { topic_id, partitions })
                .collect(),
        });
        let interval = self.heartbeat_interval(&member, &settings);
        Ok(Response {
            member_id: Some(member.id.to_string()),
            member_epoch: member.current.epoch,
            heartbeat_interval_ms: i32::try_from(interval.as_millis()).unwrap_or(i32::MAX),
            assignment,
            ..Response::default()
        })
    }

    /// A member that waits is asked to return when the next assignment is due. Otherwise it backs off: the longer it has
    /// waited for a job or for another member, the longer its interval.
    fn heartbeat_interval(&self, member: &Member, settings: &ConsumerGroupSettings) -> Duration {
        let wait = if let Some(since) = self.group.soft.assigning_since {
            self.now.instant.saturating_since(since)
        } else if self.group.needs_assignment() {
            settings.assignment_interval.saturating_sub(self.assignment_age())
        } else if member.current.state == MemberState::UnreleasedPartitions {
            self.assignment_age()
        } else if !self.group.is_resolved(&member.metadata.subscription) {
            Duration::ZERO
        } else {
            return settings.heartbeat_interval;
        };
        wait.clamp(WAITING_INTERVAL_MIN, WAITING_INTERVAL_MAX).min(settings.heartbeat_interval)
    }

    fn join(&mut self, context: &RequestContext<'_>, request: &Request) -> Result<Member, Rejection> {
        let member_id =
            if request.member_id.is_empty() { new_member_id(context) } else { request.member_id.clone() };
        let instance_id = request.instance_id.as_deref();

        // A classic member does not announce that it leaves, so it can be replaced at any time.
        if let Some(instance_id) = instance_id
            && let Some(owner) = self.group.static_member(instance_id)
            && *owner.id != *member_id
            && owner.current.epoch != STATIC_LEAVE_EPOCH
            && !owner.is_classic()
        {
            let message = format!(
                "Instance id {instance_id} is in use by member {}. Stop that consumer, or wait until its session expires.",
                owner.id
            );
            return reject(ErrorCode::UnreleasedInstanceId, message);
        }
        self.admit(&member_id, instance_id)
    }

    fn leave(mut self, context: &RequestContext<'_>, request: &Request) -> Result<Decision, Rejection> {
        let member = self.group.identify(&request.member_id, request.instance_id.as_deref())?.clone();
        let response = Response {
            member_id: Some(request.member_id.clone()),
            member_epoch: request.member_epoch,
            ..Response::default()
        };
        self.reply(context, GroupResponse::ConsumerGroupHeartbeat(response));

        if request.member_epoch == LEAVE_EPOCH {
            self.remove_member(&member, "it left the group");
            self.after_removals(Some(context.cluster.topics()));
            return Ok(self.downgrade_or_keep(context.cluster.topics()));
        }

        tracing::info!(
            group_id = &*self.group_id,
            member_id = &*member.id,
            "static member left the group; it keeps its partitions until its session expires"
        );

        let away = CurrentAssignment {
            epoch: STATIC_LEAVE_EPOCH,
            previous_epoch: member.current.previous_epoch,
            // Its successor starts at epoch 0.
            assigned: member.current.assigned.keys().map(|partition| (*partition, JOIN_EPOCH)).collect(),
            ..CurrentAssignment::default()
        };
        self.write(ConsumerRecord::current(&self.group_id, &member.id, Some(&away)));
        self.cancel(&member.id, MemberTimer::Revocation);
        Ok(self.into_decision())
    }
}

/// Accepts the member's epoch, and its previous one if the member only missed the response that changed it.
fn check_epoch(member: &Member, epoch: i32, owned: Option<&Partitions>) -> Result<(), Rejection> {
    let current = &member.current;
    let has_missed_response = epoch < current.epoch
        && epoch == current.previous_epoch
        && owned.is_some_and(|owned| owned.iter().all(|partition| current.assigned.contains_key(partition)));
    if (epoch == current.epoch || has_missed_response) && current.state != MemberState::Unknown {
        return Ok(());
    }

    let message = format!(
        "Member {} sent epoch {epoch}, but its epoch is {}. It must give up its partitions and rejoin.",
        member.id, current.epoch
    );
    reject(ErrorCode::FencedMemberEpoch, message)
}

/// A member's metadata after a heartbeat, which omits the fields that have not changed.
fn updated_metadata(old: &MemberMetadata, context: &RequestContext<'_>, request: &Request) -> MemberMetadata {
    let updated =
        |new: &Option<String>, old: &Option<Arc<str>>| new.as_deref().map(Arc::from).or_else(|| old.clone());
    let subscription = match (&request.subscribed_topic_names, request.subscribed_topic_regex.as_deref()) {
        (None, None) => Arc::clone(&old.subscription),
        (Some(names), regex) => {
            Arc::new(Subscription::new(names, regex.or(old.subscription.regex.as_deref())))
        }
        (None, regex) => {
            Arc::new(Subscription { names: old.subscription.names.clone(), ..Subscription::new(&[], regex) })
        }
    };
    MemberMetadata {
        instance_id: updated(&request.instance_id, &old.instance_id),
        rack_id: updated(&request.rack_id, &old.rack_id),
        client_id: Arc::from(context.client_id),
        client_host: Arc::from(context.client_host),
        subscription,
        rebalance_timeout_ms: match request.rebalance_timeout_ms {
            -1 => old.rebalance_timeout_ms,
            timeout_ms => timeout_ms,
        },
        assignor: updated(&request.server_assignor, &old.assignor),
        classic: None,
    }
}
