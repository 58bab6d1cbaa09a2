//! A processor's membership in its group, with the consumer protocol (KIP-848) or the classic one. Members of both kinds
//! share the group, so the coordinator converts it in both directions.

use std::collections::BTreeSet;
use std::time::Duration;

use client::{Client, ClientError, GroupMember, GroupStatus};
use env::Env;
use model::{ErrorCode, Instant, PartitionIndex, TopicPartition};
use sim_world::{Rng, SimEnv};
use wire::ConsumerGroupHeartbeatRequest;
use wire::consumer_group_heartbeat_request::TopicPartitions;

use super::{GROUP, Transactions};
use crate::plan::CONSUMER_SESSION_TIMEOUT;
use crate::workload::coordinator::Coordinator;
use crate::workload::group;

const HEARTBEAT_VERSION: i16 = 1;
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(300);

/// The member epochs with which a member joins, leaves, and leaves while its instance id keeps its partitions.
const JOIN_EPOCH: i32 = 0;
const LEAVE_EPOCH: i32 = -1;
const STATIC_LEAVE_EPOCH: i32 = -2;

/// How long a request without a response may still reach the coordinator.
const DELAY_MAX: Duration = Duration::from_secs(30);

/// What a member owns, and the credentials with which it commits offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Membership {
    pub(super) member_id: String,
    pub(super) instance_id: Option<String>,
    /// The member epoch or the generation.
    pub(super) epoch: i32,
    pub(super) partitions: Vec<TopicPartition>,
}

/// A member of either protocol.
pub(super) enum Member {
    Consumer(Box<ConsumerMember>),
    Classic(Box<GroupMember<SimEnv>>, Option<Membership>),
}

impl Member {
    /// A new member with random settings. It uses `instance_id` if it is static.
    pub(super) fn new(shared: &Transactions, instance_id: &str, rng: &mut Rng) -> Self {
        let client = shared.context.client();
        if shared.has_consumer_protocol && !rng.one_in(5) {
            Self::Consumer(Box::new(ConsumerMember::new(shared, client, instance_id, rng)))
        } else {
            Self::Classic(Box::new(group::member(&client, GROUP, &shared.input)), None)
        }
    }

    /// Sends a heartbeat if one is due, or rejoins. Returns the membership as the member knows it, which may be stale.
    pub(super) async fn poll(&mut self) -> Option<Membership> {
        match self {
            Self::Consumer(member) => member.poll().await,
            Self::Classic(member, membership) => {
                if member.status() != GroupStatus::Stable {
                    *membership = member.join().await.ok().map(|assignment| Membership {
                        member_id: assignment.member_id,
                        instance_id: None,
                        epoch: assignment.generation,
                        partitions: assignment.partitions,
                    });
                }
                membership.clone()
            }
        }
    }

    /// Leaves the group. If that fails, the session expires instead.
    pub(super) async fn leave(self) {
        match self {
            Self::Consumer(member) => member.leave().await,
            Self::Classic(member, _) => drop(member.leave().await),
        }
    }
}

/// A member of the consumer protocol. It reports what it owns to [`Owners`](super::owners::Owners).
pub(super) struct ConsumerMember {
    shared: Transactions,
    client: Client<SimEnv>,
    coordinator: Coordinator,
    rng: Rng,
    /// The heartbeat without the owned partitions; it has the member's id, epoch and settings.
    request: ConsumerGroupHeartbeatRequest,
    owned: BTreeSet<i32>,
    /// Whether the previous heartbeat succeeded and nothing has changed since, so that the next can omit most fields.
    is_acknowledged: bool,
    /// The partitions that the coordinator last assigned.
    assigned: BTreeSet<i32>,
    /// When recent heartbeats got no response, and what they owned. If one arrives late, it releases all other partitions.
    unanswered: Vec<(Instant, BTreeSet<i32>)>,
    next_heartbeat: Instant,
}

impl ConsumerMember {
    fn new(shared: &Transactions, client: Client<SimEnv>, instance_id: &str, rng: &mut Rng) -> Self {
        let topic = &shared.input.name;
        let has_regex = rng.one_in(4);
        let request = ConsumerGroupHeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id: new_member_id(rng),
            instance_id: rng.one_in(4).then(|| instance_id.to_owned()),
            rebalance_timeout_ms: CONSUMER_SESSION_TIMEOUT.as_millis() as i32,
            subscribed_topic_names: (!has_regex).then(|| vec![topic.clone()]),
            subscribed_topic_regex: has_regex.then(|| format!("{topic}.*")),
            server_assignor: rng.choose(&[None, Some("uniform"), Some("range")]).map(str::to_owned),
            ..Default::default()
        };

        Self {
            shared: shared.clone(),
            coordinator: Coordinator::for_group(&shared.context, &client, GROUP),
            client,
            rng: shared.context.rng(),
            request,
            owned: BTreeSet::new(),
            is_acknowledged: false,
            assigned: BTreeSet::new(),
            unanswered: Vec::new(),
            next_heartbeat: shared.context.env.now(),
        }
    }

    async fn poll(&mut self) -> Option<Membership> {
        let now = self.shared.context.env.now();
        if now >= self.next_heartbeat {
            self.next_heartbeat = now + HEARTBEAT_INTERVAL;
            if let Err(error) = self.heartbeat(now).await {
                self.on_error(&error);
            }
        }

        let partition = |index: &i32| TopicPartition::new(&self.shared.input.name, PartitionIndex(*index));
        (self.request.member_epoch != JOIN_EPOCH).then(|| Membership {
            member_id: self.request.member_id.clone(),
            instance_id: self.request.instance_id.clone(),
            epoch: self.request.member_epoch,
            partitions: self.owned.iter().map(partition).collect(),
        })
    }

    async fn heartbeat(&mut self, sent: Instant) -> Result<(), ClientError> {
        let mut request = self.request.clone();
        if std::mem::take(&mut self.is_acknowledged) {
            let ConsumerGroupHeartbeatRequest { group_id, member_id, member_epoch, .. } = request;
            request =
                ConsumerGroupHeartbeatRequest { group_id, member_id, member_epoch, ..Default::default() };
        } else {
            let topic_id = self.client.topic(&self.shared.input.name).await?.id;
            let owned = TopicPartitions { topic_id, partitions: self.owned.iter().copied().collect() };
            request.topic_partitions = Some(if self.owned.is_empty() { Vec::new() } else { vec![owned] });
        }

        let response = self.coordinator.call_once(&request, HEARTBEAT_VERSION, |it| it.error_code).await;
        let now = self.shared.context.env.now();
        self.unanswered.retain(|(time, _)| now < *time + DELAY_MAX);
        if std::mem::take(&mut self.coordinator.has_unanswered) {
            self.unanswered.push((now, self.owned.clone()));
        }

        let response = response?;
        self.coordinator.check_is_current()?;
        self.shared.context.succeeded("consumer-heartbeat");
        if let Some(assignment) = response.assignment {
            self.assigned =
                assignment.topic_partitions.into_iter().flat_map(|topic| topic.partitions).collect();
        }

        let has_same_epoch = self.request.member_epoch == response.member_epoch;
        self.request.member_epoch = response.member_epoch;
        if self.owned.is_subset(&self.assigned) {
            self.record_assignment(sent, now);
        } else if has_same_epoch && self.shared.misbehaves(&mut self.rng, 2) {
            // It takes its time to revoke.
            self.is_acknowledged = true;
            return Ok(());
        }

        self.is_acknowledged = has_same_epoch && self.owned == self.assigned;
        self.own(self.assigned.clone());
        Ok(())
    }

    /// A heartbeat that was `sent` has restarted the session, and no revocation is pending that could time out earlier.
    fn record_assignment(&self, sent: Instant, now: Instant) {
        // The coordinator's clock may be fast.
        let until = sent + CONSUMER_SESSION_TIMEOUT * 9 / 10;
        for partition in &self.assigned {
            if self.unanswered.iter().all(|(_, owned)| owned.contains(partition)) {
                self.shared.owners.assigned(&self.request.member_id, *partition, now, until);
            }
        }
    }

    fn own(&mut self, partitions: BTreeSet<i32>) {
        if partitions != self.owned {
            let ConsumerGroupHeartbeatRequest { member_id, member_epoch, .. } = &self.request;
            tracing::debug!(member_id, member_epoch, ?partitions, "owned partitions changed");
        }
        self.shared.owners.released(&self.request.member_id, |partition| partitions.contains(partition));
        self.owned = partitions;
    }

    fn on_error(&mut self, error: &ClientError) {
        let is_unknown = matches!(
            error.code(),
            Some(ErrorCode::UnknownMemberId | ErrorCode::GroupIdNotFound | ErrorCode::FencedInstanceId)
        );
        if is_unknown || error.code() == Some(ErrorCode::FencedMemberEpoch) {
            self.own(BTreeSet::new());
            self.request.member_epoch = JOIN_EPOCH;
        }

        // The epochs of a group that has been empty may start again, so an old id could make a stale commit valid.
        if is_unknown {
            self.request.member_id = new_member_id(&mut self.rng);
            self.unanswered.clear();
        }
    }

    async fn leave(mut self) {
        self.own(BTreeSet::new());
        let is_static = self.request.instance_id.is_some();
        self.request.member_epoch = if is_static { STATIC_LEAVE_EPOCH } else { LEAVE_EPOCH };
        let _ = self.coordinator.call_once(&self.request, HEARTBEAT_VERSION, |it| it.error_code).await;
    }
}

fn new_member_id(rng: &mut Rng) -> String {
    format!("member-{:x}", rng.next_u64())
}
