//! Members of a classic consumer group: they join, read their partitions, commit, and sometimes leave.

use std::collections::BTreeMap;
use std::task::Poll;
use std::time::Duration;

use client::{Client, ClientError, Fetched, Fetcher, GroupConfig, GroupMember, GroupStatus, OffsetCommit};
use env::Env;
use model::{Offset, TopicPartition};
use sim_world::{Rng, SimEnv};

use super::read::{PAUSE_MAX, check_fetched, fetcher_config};
use super::{SharedTopic, WorkloadContext};

/// The shortest session timeout that brokers allow by default.
const SESSION_TIMEOUT: Duration = Duration::from_secs(6);

/// How long a member without heartbeats may stay in its group: its session, plus a rebalance that waits for other such
/// members.
const EXPIRY_LIMIT: Duration = Duration::from_secs(20);

/// One member, which repeatedly joins and leaves.
pub(crate) async fn consume_in_group(context: WorkloadContext, group: String, topic: SharedTopic) {
    let mut rng = context.rng();
    while context.is_running() {
        // A client of its own, because a broker handles a connection's requests in order and JoinGroup blocks.
        let client = context.client();
        let mut member = member(&client, &group, &topic);
        while context.is_running() && !rng.one_in(20) {
            let membership = Membership { context: &context, client: &client, group: &group };
            if membership.work(&mut member, &mut rng).await.is_err() {
                context.pause(&mut rng, Duration::from_millis(200)).await;
            }
        }

        // Half of the members disappear without LeaveGroup.
        if rng.one_in(2) {
            let _ = member.leave().await;
        }
        if context.is_running() {
            context.pause(&mut rng, Duration::from_secs(2)).await;
        }
    }
}

pub(super) fn member(client: &Client<SimEnv>, group: &str, topic: &SharedTopic) -> GroupMember<SimEnv> {
    let config = GroupConfig {
        session_timeout: SESSION_TIMEOUT,
        rebalance_timeout: SESSION_TIMEOUT,
        heartbeat_interval: Duration::from_millis(300),
        ..GroupConfig::new(group.to_owned(), vec![topic.name.clone()])
    };
    GroupMember::new(client.clone(), config)
}

/// Commits increasing offsets while another client fetches them. Neither may see an offset before it is replicated.
pub(crate) async fn commit_and_peek(context: WorkloadContext, topic: SharedTopic) {
    const GROUP: &str = "counter";
    let mut rng = context.rng();
    let committer = context.client();
    let peeker = context.client();
    let partition = topic.any_partition(&mut rng);
    let count = |context: &WorkloadContext| {
        context.committed_count(|partition| model::is_internal_topic(&partition.topic))
    };

    for offset in (1..).map(Offset).take_while(|_| context.is_running()) {
        let before = count(&context);
        let assert_committed = move |context: &WorkloadContext| {
            assert!(count(context) > before, "acknowledged before commit: offset {offset} of group {GROUP}")
        };
        let other = context.clone();
        let peeker = peeker.clone();
        context.env.spawn("peek", async move {
            let offsets = peeker.fetch_offsets(GROUP, None).await.unwrap_or_default();
            if offsets.values().any(|commit| commit.offset == offset) {
                assert_committed(&other);
            }
        });

        let outcomes = committer.commit_offsets(GROUP, &[(partition.clone(), offset.into())].into()).await;
        if outcomes.into_iter().all(|(_, outcome)| outcome.is_ok()) {
            assert_committed(&context);
            context.succeeded("commit-and-peek");
        }

        context.pause(&mut rng, Duration::from_secs(2)).await;
    }
}

/// What a member does between joining and the next rebalance.
struct Membership<'a> {
    context: &'a WorkloadContext,
    client: &'a Client<SimEnv>,
    group: &'a str,
}

impl Membership<'_> {
    async fn work(&self, member: &mut GroupMember<SimEnv>, rng: &mut Rng) -> Result<(), ClientError> {
        let assignment = member.join().await?;
        let history = &self.context.history;
        history.assigned(self.group, assignment.generation, &assignment.member_id, &assignment.partitions);

        let mut positions = committed(self.context, self.client, self.group, &assignment.partitions).await?;
        let mut fetcher = Fetcher::new(self.client.clone(), fetcher_config(rng));
        for partition in &assignment.partitions {
            let start = *positions.entry(partition.clone()).or_default();
            fetcher.assign(partition.clone(), start);
        }

        self.context.succeeded("join-group");
        while self.context.is_running() && member.status() == GroupStatus::Stable && !rng.one_in(300) {
            for fetched in poll_while_stable(&mut fetcher, member).await.partitions {
                check_fetched(self.context, &fetched, &mut positions, |offset, _| {
                    history.group_read(self.group, &fetched.partition, offset);
                });
                self.context.succeeded("group-fetch");
            }
            self.context.pause(rng, PAUSE_MAX).await;
            if rng.one_in(2) {
                self.commit(member, assignment.generation, &positions).await;
            }
        }

        // Some members stall beyond their session timeout, and then commit anyway.
        if self.context.is_running() && rng.one_in(6) {
            self.context.env.sleep(SESSION_TIMEOUT + rng.duration(Duration::ZERO..SESSION_TIMEOUT)).await;
            self.commit(member, assignment.generation, &positions).await;
        }
        Ok(())
    }

    async fn commit(
        &self,
        member: &GroupMember<SimEnv>,
        generation: i32,
        positions: &BTreeMap<TopicPartition, Offset>,
    ) {
        let offsets: BTreeMap<TopicPartition, OffsetCommit> = positions
            .iter()
            .filter(|(_, next)| next.0 > 0)
            .map(|(partition, next)| (partition.clone(), OffsetCommit::from(*next)))
            .collect();
        if offsets.is_empty() {
            return;
        }

        let newest = self.context.history.known_generation(self.group);
        for (partition, outcome) in member.commit(&offsets).await {
            if outcome.is_ok() {
                self.context.history.committed_in(generation, newest);
                self.context.history.committed(self.group, &partition, offsets[&partition].offset);
                self.context.succeeded("commit-offset");
            }
        }
    }
}

/// Polls, and returns early if the group rebalances.
async fn poll_while_stable(fetcher: &mut Fetcher<SimEnv>, member: &GroupMember<SimEnv>) -> Fetched {
    let mut fetching = std::pin::pin!(fetcher.poll(Duration::from_millis(300)));
    let mut unstable = std::pin::pin!(member.unstable());
    std::future::poll_fn(|context| match unstable.as_mut().poll(context) {
        Poll::Ready(()) => Poll::Ready(Fetched::default()),
        Poll::Pending => fetching.as_mut().poll(context),
    })
    .await
}

/// Fetches the group's committed offsets, and checks them against the acknowledged commits.
pub(crate) async fn committed(
    context: &WorkloadContext,
    client: &Client<SimEnv>,
    group: &str,
    partitions: &[TopicPartition],
) -> Result<BTreeMap<TopicPartition, Offset>, ClientError> {
    let known = context.history.known_commits(group);
    let fetched = client.fetch_offsets(group, Some(partitions)).await?;
    let offsets: BTreeMap<TopicPartition, Offset> =
        fetched.into_iter().map(|(partition, commit)| (partition, commit.offset)).collect();
    for partition in partitions {
        let known = known.get(partition).copied().unwrap_or_default();
        let fetched = offsets.get(partition).copied();
        if known.0 > 0 || fetched.is_some() {
            context.history.commit_fetched(group, partition, known, fetched);
        }
    }

    context.succeeded("fetch-offsets");
    Ok(offsets)
}

/// Waits until the members that disappeared without LeaveGroup have expired.
pub(crate) async fn await_empty_group(context: &WorkloadContext, group: &str) {
    let client = context.client();
    let began = context.env.now();
    loop {
        let described = client.describe_groups(&[group.to_owned()]).await.into_iter().next();
        let members = described.and_then(|(_, group)| Some(group.ok()?.members));
        if members.as_ref().is_some_and(Vec::is_empty) {
            return;
        }
        let waited = context.env.now().saturating_since(began);
        assert!(
            waited < EXPIRY_LIMIT,
            "session not expired: group {group} still has members after {waited:?}: {members:?}"
        );
        context.env.sleep(Duration::from_millis(500)).await;
    }
}

/// The final check that the group's offsets match the acknowledged commits.
pub(crate) async fn check_group_offsets(context: &WorkloadContext, group: &str, topic: &SharedTopic) {
    let client = context.client();
    let partitions: Vec<TopicPartition> = topic.partitions().collect();
    while committed(context, &client, group, &partitions).await.is_err() {
        context.env.sleep(Duration::from_millis(100)).await;
    }
}
