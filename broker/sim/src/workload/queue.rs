//! Members of a share group, which accept, release, reject and abandon records. Every record is delivered, none returns
//! after a confirmed accept, and no two members hold one under the same leader.

mod dead_letters;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::{AlterConfig, AlterConfigOp, Client, ConfigResource, Lane};
use env::Env;
use model::{Instant, LeaderEpoch, NodeId, TopicPartition};
use parking_lot::Mutex;
use records::Batches;
use sim_world::SimEnv;
use wire::share_fetch_request::{AcknowledgementBatch, FetchPartition, FetchTopic};
use wire::{ShareFetchRequest, ShareGroupHeartbeatRequest};

use super::coordinator::Coordinator;
use super::{REQUEST_TIMEOUT, SharedTopic, WorkloadContext};
use crate::plan::CONSUMER_SESSION_TIMEOUT as LOCK_DURATION;

const GROUP: &str = "workers";
const ACCEPT: i8 = 1;
const RELEASE: i8 = 2;
const REJECT: i8 = 3;
const DELIVERY_COUNT_MAX: i16 = 10;
/// How long a healthy cluster may deliver nothing while records are unfinished.
const DRAIN_LIMIT: Duration = Duration::from_secs(30);

#[derive(Default)]
struct Record {
    /// When each of its fetches was sent, and when the response came.
    deliveries: Vec<(Instant, Instant, LeaderEpoch)>,
    accepted_at: Option<Instant>,
    /// Whether an accept was sent.
    may_be_accepted: bool,
    /// Whether a reject was sent, or lost responses may have used up its deliveries.
    may_have_failed: bool,
}

#[derive(Clone)]
pub(crate) struct Queue {
    context: WorkloadContext,
    topic: SharedTopic,
    /// By partition and offset.
    records: Arc<Mutex<BTreeMap<(i32, i64), Record>>>,
}

impl Queue {
    pub(crate) fn new(context: &WorkloadContext, topic: &SharedTopic) -> Self {
        Self { context: context.clone(), topic: topic.clone(), records: Arc::default() }
    }

    pub(crate) async fn start(&self) {
        let configs = [
            ("share.auto.offset.reset", "earliest"),
            ("errors.deadletterqueue.topic.name", dead_letters::TOPIC),
            ("errors.deadletterqueue.copy.record.enable", "true"),
        ]
        .map(|(name, value)| AlterConfig {
            name: name.to_owned(),
            op: AlterConfigOp::Set,
            value: Some(value.to_owned()),
        });

        let altered = self
            .context
            .client()
            .incremental_alter_configs(
                &[(ConfigResource::group(GROUP), configs.into())].into(),
                /* validate_only */ false,
            )
            .await;
        altered.into_iter().for_each(|(_, it)| it.expect("a healthy cluster takes a config"));
        self.context.env.sleep(super::REACTION_MAX).await;
        for member in 0..=self.topic.partitions_count + 1 {
            self.context.start("share-fetch", self.clone().run(format!("worker-{member}")));
        }
    }

    async fn run(self, member_id: String) {
        let context = &self.context;
        let mut rng = self.context.rng();
        let client = self.context.client();
        let mut coordinator = Coordinator::for_group(context, &client, GROUP);
        let subscribed_topic_names = Some(vec![self.topic.name.clone()]);

        let mut heartbeat = ShareGroupHeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id,
            subscribed_topic_names,
            ..Default::default()
        };

        while context.is_running() {
            let response = coordinator.call_once(&heartbeat, 1, |it| it.error_code).await.unwrap_or_default();
            heartbeat.member_epoch = response.member_epoch;
            for index in
                response.assignment.unwrap_or_default().topic_partitions.pop().unwrap_or_default().partitions
            {
                self.consume(&client, &heartbeat.member_id, index).await;
            }
            context.pause(&mut rng, Duration::from_millis(200)).await;
        }
    }

    /// Whether a broker has been the partition's leader since that epoch. A deposed one delivers from its old state.
    async fn is_current(&self, partition: &TopicPartition, (leader, epoch): (NodeId, LeaderEpoch)) -> bool {
        self.context.env.sleep(2 * crate::cluster::POLL_INTERVAL).await;
        let agreement = &self.context.agreement;
        agreement.leader_epoch(partition) == Some(epoch)
            && agreement.checker.partitions.lock().leader(partition) == Some(leader)
    }

    /// One session, with one fetch and its acknowledgement. Returns `None` unless that succeeds.
    async fn consume(&self, client: &Client<SimEnv>, member_id: &str, index: i32) -> Option<()> {
        let context = &self.context;
        let env = &self.context.env;
        let mut rng = self.context.rng();
        let topic = client.topic(&self.topic.name).await.ok()?;
        let partition = self.topic.partitions().nth(index as usize)?;
        let leader = topic.partitions.get(index as usize).map(|it| (it.leader, it.leader_epoch))?;
        let connection = client.broker(leader.0, Lane::Fetch).await.ok()?;
        let sent = env.now();
        let mut request = ShareFetchRequest {
            group_id: Some(GROUP.to_owned()),
            member_id: Some(member_id.to_owned()),
            max_wait_ms: 300,
            max_records: rng.range(1..200) as i32,
            share_acquire_mode: rng.below(2) as i8,
            topics: vec![FetchTopic {
                topic_id: topic.id,
                partitions: vec![FetchPartition { partition_index: index, ..Default::default() }],
            }],
            ..Default::default()
        };

        let data =
            connection.request(&request, REQUEST_TIMEOUT).await.ok()?.responses.pop()?.partitions.pop()?;
        let received = env.now();
        let bytes = data.records?.as_bytes()?.clone();
        let headers = Vec::from_iter(Batches::new(&bytes).flatten().map(|it| it.header));
        let offsets =
            Vec::from_iter(data.acquired_records.iter().flat_map(|it| it.first_offset..=it.last_offset));
        assert!(
            data.acquired_records.iter().all(|it| it.delivery_count <= DELIVERY_COUNT_MAX),
            "delivery limit: {partition} {:?}",
            data.acquired_records
        );

        offsets.first()?;
        let is_current = self.is_current(&partition, leader).await;
        for offset in &offsets {
            assert!(
                headers.iter().any(|it| (it.base_offset.0..it.next_offset().0).contains(offset)),
                "undelivered: {partition}@{offset} is acquired, but not sent"
            );

            let mut records = self.records.lock();
            let record = records.entry((index, *offset)).or_default();
            assert!(
                !is_current || record.accepted_at.is_none_or(|accepted_at| accepted_at >= sent),
                "redelivered: {partition}@{offset} was accepted at {:?}",
                record.accepted_at
            );

            record.deliveries.extend(is_current.then_some((sent, received, leader.1)));
            record.may_have_failed |=
                data.acquired_records.iter().any(|it| it.delivery_count >= DELIVERY_COUNT_MAX / 2);
        }

        if context.is_running() && rng.one_in(40) {
            // Meanwhile other members finish later records, which leaves a hole in the stored state.
            context.pause(&mut rng, LOCK_DURATION).await;
            return None;
        }

        let releases = context.is_running() && rng.one_in(4);
        let kinds = Vec::from_iter(offsets.iter().map(|offset| {
            if releases && rng.one_in(5) {
                RELEASE
            } else if dead_letters::is_poison(*offset) {
                REJECT
            } else {
                ACCEPT
            }
        }));

        for (offset, kind) in offsets.iter().zip(&kinds) {
            let mut records = self.records.lock();
            let record = records.entry((index, *offset)).or_default();
            record.may_be_accepted |= *kind == ACCEPT;
            record.may_have_failed |= *kind == REJECT;
        }

        let batch = |(offset, kind): (&i64, &i8)| AcknowledgementBatch {
            first_offset: *offset,
            last_offset: *offset,
            acknowledge_types: vec![*kind],
        };
        request.topics[0].partitions[0].acknowledgement_batches =
            offsets.iter().zip(&kinds).map(batch).collect();
        request.share_session_epoch = *rng.choose(&[1, -1]);
        request.max_records = 0;

        let held_until = env.now().min(sent + LOCK_DURATION / 2);
        // The session still exists, so it has kept its locks.
        let data =
            connection.request(&request, REQUEST_TIMEOUT).await.ok()?.responses.pop()?.partitions.pop()?;
        let confirmed_at = (data.acknowledge_error_code == 0).then(|| env.now());
        let is_current = self.is_current(&partition, leader).await;

        for (offset, kind) in offsets.into_iter().zip(kinds) {
            let mut records = self.records.lock();
            let record = records.entry((index, offset)).or_default();
            let other = record
                .deliveries
                .iter()
                .find(|it| is_current && it.0 > received && it.1 < held_until && it.2 == leader.1);
            assert!(
                other.is_none(),
                "two locks: {partition}@{offset} went to another member at {other:?}, while {member_id} held it"
            );
            record.accepted_at = record.accepted_at.or(confirmed_at.filter(|_| kind == ACCEPT));
        }

        confirmed_at.map(|_| context.succeeded("share-fetch"))
    }

    /// Consumes until the group has no lag, once the producers have stopped.
    pub(crate) async fn drain(&self) {
        // A fetch from the bucket may return only one small object, so one member alone can exceed the run's time limit.
        let members = self.topic.partitions().map(|partition| self.drain_partition(partition));
        futures::future::join_all(members).await;
    }

    async fn drain_partition(&self, partition: TopicPartition) {
        let client = self.context.client();
        let env = &self.context.env;
        let member_id = format!("last-{}", partition.partition.0);
        let end = self.context.committed_count(|it| *it == partition);

        let mut deadline = env.now() + DRAIN_LIMIT;
        loop {
            let all = client.describe_share_offsets(GROUP).await;
            let described = all.ok().and_then(|mut all| all.remove(&partition)?.ok());
            tracing::debug!(%partition, end, ?described, "draining the share group");
            if described.as_ref().is_some_and(|it| (it.start, it.lag) == (Some(model::Offset(end)), Some(0)))
            {
                break;
            }

            assert!(
                env.now() < deadline,
                "undelivered: {partition} ends at {end}, and the group stays at {described:?}"
            );

            match self.consume(&client, &member_id, partition.partition.0).await {
                Some(()) => deadline = env.now() + DRAIN_LIMIT,
                None => env.sleep(Duration::from_millis(100)).await,
            }
        }

        let skipped = (0..end).find(|offset| {
            !self
                .records
                .lock()
                .get(&(partition.partition.0, *offset))
                .is_some_and(|it| it.may_be_accepted || it.may_have_failed)
        });
        assert!(skipped.is_none(), "undelivered: no member accepted {partition}@{skipped:?}");
    }
}
