//! A consume-transform-produce loop: it writes one output for each input, and commits the input's offsets in the same
//! transaction. While faults are injected, it also loses its partitions in the middle of a transaction.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Client, ClientError, Fetcher};
use env::Env;
use model::{Offset, PartitionIndex, TopicPartition};
use sim_world::{Rng, SimEnv};
use wire::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use wire::{OffsetFetchRequest, OffsetFetchResponse};

use super::member::{Member, Membership};
use super::producer::{Protocol, TransactionalProducer};
use super::reader::{check_committed, committed_fetcher};
use super::{GROUP, OPEN_LIMIT, Transactions};
use crate::plan::CONSUMER_SESSION_TIMEOUT;
use crate::value::Value;
use crate::workload::coordinator::{BACKOFF, Coordinator, first_error};

/// `transaction.timeout.ms`: longer than a session, so that a transaction can outlive its member.
const TIMEOUT: Duration = Duration::from_secs(6);

/// How long a poll waits for records, and the maximum pause after it.
const POLL_LIMIT: Duration = Duration::from_millis(400);

/// How long a slow transformation takes at most: enough for a rebalance.
const SLOW_MAX: Duration = Duration::from_secs(3);

/// Each kind of misbehaviour happens in about one of this many transactions.
const MISBEHAVIOUR_ONE_IN: u64 = 10;

/// A member is replaced after about this many polls.
const POLLS_PER_MEMBER: u64 = 50;

/// The last OffsetFetch that names topics.
const OFFSET_FETCH_VERSION: i16 = 9;

type Offsets = BTreeMap<TopicPartition, Offset>;

struct Processor {
    shared: Transactions,
    /// The transactional id, and the instance id of a static member.
    name: String,
    rng: Rng,
    client: Client<SimEnv>,
    coordinator: Coordinator,
    member: Member,
    producer: TransactionalProducer,
    /// The fetcher, and the membership whose committed offsets it started from.
    consumer: Option<(Fetcher<SimEnv>, Membership)>,
}

/// Processes the partitions that the group assigns until the workload stops.
pub(super) async fn process(shared: Transactions, writer: u32) {
    let context = shared.context.clone();
    let name = format!("processor-{writer}");
    let client = context.client();
    let mut rng = context.rng();
    let protocol = Protocol::any(&shared, &mut rng);

    let mut processor = Processor {
        coordinator: Coordinator::for_group(&context, &client, GROUP),
        member: Member::new(&shared, &name, &mut rng),
        producer: TransactionalProducer::new(&shared, &name, writer, protocol, TIMEOUT),
        consumer: None,
        shared: shared.clone(),
        name,
        rng,
        client,
    };

    while context.is_running() {
        if let Err(error) = processor.step().await {
            tracing::debug!(processor = processor.name, %error, "rewinding to the committed offsets");
        }
        processor.producer.recover().await;
        if shared.misbehaves(&mut processor.rng, POLLS_PER_MEMBER) {
            processor.replace_member().await;
        }
        shared.sleep_up_to(&mut processor.rng, POLL_LIMIT).await;
    }
    processor.member.leave().await;
}

impl Processor {
    fn misbehaves(&mut self) -> bool {
        self.shared.misbehaves(&mut self.rng, MISBEHAVIOUR_ONE_IN)
    }

    /// Polls once, and processes the records in one transaction. Unless that commits, the next step starts from the
    /// group's offsets again.
    async fn step(&mut self) -> Result<(), ClientError> {
        let consumer = self.consumer.take();
        let membership = self.member.poll().await.filter(|membership| !membership.partitions.is_empty());
        let Some(membership) = membership else { return Ok(()) };
        let mut fetcher = match consumer {
            Some((fetcher, previous)) if previous == membership => fetcher,
            _ => self.rewind(&membership).await?,
        };
        let mut inputs = Vec::new();
        let mut offsets = Offsets::new();
        for fetched in fetcher.poll(POLL_LIMIT).await.partitions {
            inputs.extend(check_committed(&self.shared, &fetched).into_values());
            offsets.insert(fetched.partition, fetched.next_offset);
        }

        if !inputs.is_empty() {
            self.producer.begin().await;
            let transformed = self.transform(&membership, &inputs, &offsets).await;
            if transformed.is_err() || self.misbehaves() {
                self.producer.abort(transformed.is_err()).await;
                return transformed;
            }
            self.producer.commit().await?;
            tracing::debug!(processor = self.name, ?membership, ?offsets, "committed");
            let context = &self.shared.context;
            context.history.succeeded("transform", inputs.len() as u64, context.env.now());
        }

        self.consumer = Some((fetcher, membership));
        Ok(())
    }

    async fn rewind(&mut self, membership: &Membership) -> Result<Fetcher<SimEnv>, ClientError> {
        // Only members of the consumer protocol name themselves.
        let member = matches!(self.member, Member::Consumer(_)).then_some(membership);
        let offsets =
            stable_offsets(&self.shared, &mut self.coordinator, &membership.partitions, member).await?;
        tracing::debug!(processor = self.name, ?membership, ?offsets, "fetched the committed offsets");
        let mut fetcher = committed_fetcher(&self.client, &mut self.rng);
        offsets.into_iter().for_each(|(partition, offset)| fetcher.assign(partition, offset));
        Ok(fetcher)
    }

    /// Adds the outputs and the offsets to the transaction. `membership` may be stale by then.
    async fn transform(
        &mut self,
        membership: &Membership,
        inputs: &[Value],
        offsets: &Offsets,
    ) -> Result<(), ClientError> {
        if self.misbehaves() {
            // Heartbeats go on meanwhile, and may revoke the partitions.
            let env = self.shared.context.env.clone();
            let until = env.now() + self.rng.duration(Duration::ZERO..SLOW_MAX);
            while env.now() < until {
                // A member keeps its epoch through successive revocations, so the coordinator cannot refuse these offsets.
                let is_unfenced = |now: Membership| {
                    (&now.member_id, now.epoch) == (&membership.member_id, membership.epoch)
                        && offsets.keys().any(|partition| !now.partitions.contains(partition))
                };
                if self.member.poll().await.is_some_and(is_unfenced) {
                    return Err(ClientError::NotAvailable("the partitions were revoked".to_owned()));
                }
                env.sleep(BACKOFF).await;
            }
        }

        for part in inputs.chunks(inputs.len().div_ceil(self.rng.range(1..3) as usize)) {
            let outputs: Vec<Value> =
                part.iter().map(|input| self.producer.new_value(Some(*input))).collect();
            self.producer.write(&self.shared.output.any_partition(&mut self.rng), &outputs).await?;
        }

        self.producer.send_offsets(membership, offsets).await?;
        if self.misbehaves() {
            // The next owner must wait for these offsets.
            if self.rng.one_in(2) {
                self.replace_member().await;
            }
            self.shared.sleep_up_to(&mut self.rng, CONSUMER_SESSION_TIMEOUT * 3 / 2).await;
        }
        Ok(())
    }

    /// Leaves the group, or sometimes disappears from it. A new member joins with the next step.
    async fn replace_member(&mut self) {
        let next = Member::new(&self.shared, &self.name, &mut self.rng);
        let previous = std::mem::replace(&mut self.member, next);
        if !self.rng.one_in(6) {
            previous.leave().await;
        }
    }
}

/// The group's offsets; 0 where it has none. Fails while a transaction has pending offsets for one of the partitions.
async fn stable_offsets(
    shared: &Transactions,
    coordinator: &mut Coordinator,
    partitions: &[TopicPartition],
    member: Option<&Membership>,
) -> Result<Offsets, ClientError> {
    let topic = &shared.input.name;
    let group = OffsetFetchRequestGroup {
        group_id: GROUP.to_owned(),
        member_id: member.map(|member| member.member_id.clone()),
        member_epoch: member.map_or(-1, |member| member.epoch),
        topics: Some(vec![OffsetFetchRequestTopics {
            name: topic.clone(),
            partition_indexes: partitions.iter().map(|topic_partition| topic_partition.partition.0).collect(),
            ..Default::default()
        }]),
    };

    let request = OffsetFetchRequest { groups: vec![group], require_stable: true, ..Default::default() };
    let error_code = |response: &OffsetFetchResponse| {
        let topics = response.groups.iter().flat_map(|group| &group.topics);
        let for_partitions = topics.flat_map(|topic| &topic.partitions).map(|partition| partition.error_code);
        first_error(response.groups.iter().map(|group| group.error_code).chain(for_partitions))
    };

    let response = coordinator.call_once(&request, OFFSET_FETCH_VERSION, error_code).await?;
    coordinator.check_is_current()?;
    let found = response.groups.into_iter().flat_map(|group| group.topics).flat_map(|topic| topic.partitions);
    let topic_partition = |index| TopicPartition::new(topic, PartitionIndex(index));
    Ok(found
        .map(|found| (topic_partition(found.partition_index), Offset(found.committed_offset.max(0))))
        .collect())
}

/// The group's offsets after all transactions have ended.
pub(super) async fn final_offsets(shared: &Transactions) -> Offsets {
    let context = &shared.context;
    let mut coordinator = Coordinator::for_group(context, &context.client(), GROUP);
    let partitions: Vec<TopicPartition> = shared.input.partitions().collect();
    let deadline = context.env.now() + OPEN_LIMIT;
    loop {
        match stable_offsets(shared, &mut coordinator, &partitions, None).await {
            Ok(offsets) => return offsets,
            Err(error) => assert!(
                context.env.now() < deadline,
                "hanging transaction: group {GROUP} has no stable offsets: {error}"
            ),
        }
        context.env.sleep(BACKOFF).await;
    }
}
