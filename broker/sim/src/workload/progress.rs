//! Checks on a healthy cluster that work finishes in time: beside a stalled partition, beside retention, under a throttle,
//! and [while a fault of the network lasts](network). A run makes at most one of them, on topics of its own.

mod network;

use std::time::Duration;

use client::{AlterConfig, AlterConfigOp, Client, ConfigResource, CreateTopic, Lane};
use env::Env;
use model::{NodeId, PartitionIndex, TopicPartition};
use records::BatchBuilder;
use sim_world::SimEnv;
use wire::DescribeLogDirsRequest;

use super::reassign::reassign;
use super::write::produce;
use super::{REQUEST_TIMEOUT, TRANSIENT_TOPIC_PREFIX, WorkloadContext};
use crate::cluster::{Cluster, POLL_INTERVAL, SYNC_LIMIT};
use crate::plan::Plan;

/// A partition is filled with this many records of this size, each in a segment of its own.
const RECORD_COUNT: u32 = 60;
const RECORD_BYTES: u32 = 1500;
const FILLED_BYTES: u32 = RECORD_COUNT * RECORD_BYTES;
/// How long it takes to read them under the throttles: longer than the interval of retention, and than a broker's session.
const THROTTLED_SECONDS: u32 = 5;
const THROTTLED: Duration = Duration::from_secs(THROTTLED_SECONDS as u64);

struct Check<'a> {
    context: &'a WorkloadContext,
    client: Client<SimEnv>,
    /// The prefix of its failures.
    name: &'static str,
}

pub(crate) async fn check_progress(context: &WorkloadContext, cluster: &Cluster, plan: &Plan) {
    let check = |name| Check { context, client: context.client(), name };
    let topic = format!("{TRANSIENT_TOPIC_PREFIX}progress");
    match context.rng().below(8) {
        0 | 1 => check("isolation").stall_delays_nothing_else(&topic, cluster, plan).await,
        2 => check("compaction").cleaner_finishes_beside_retention(&topic).await,
        3 | 4 if plan.brokers_count > plan.replicas_count.into() => {
            check("throttle").throttle_is_a_rate(&topic, plan).await
        }
        5 if plan.brokers_count > 1 => {
            check("silent connection").silence_is_survived(&topic, cluster, plan).await
        }
        6 => check("dead address").next_address_is_used(&topic, cluster, plan).await,
        7 if plan.replicas_count > 1 => {
            check("slow line").follower_copies_at_the_lines_rate(&topic, cluster).await
        }
        _ => return,
    }

    context.client().delete_topics(&[topic]).await;
    if let Err(reason) = cluster.in_sync(SYNC_LIMIT).await {
        panic!("not in sync after a check of progress: {reason}");
    }
}

impl Check<'_> {
    /// Reconfigures and deletes a topic that is stalled on the active controller, if that is a broker too.
    async fn stall_delays_nothing_else(&self, topic: &str, cluster: &Cluster, plan: &Plan) {
        let env = &self.context.env;
        let stalled = format!("{topic}-stalled");
        for partition in self.create(&stalled, plan.brokers_count).await {
            self.write(&partition).await;
        }

        let controller = cluster.checker().voters.lock().leader();
        let node = plan.brokers().find(|id| Some(*id) == controller).unwrap_or(NodeId(1));
        let host =
            &cluster.members().iter().find(|member| member.id == node).expect("a broker is a member").host;
        let log = cluster.replicas_on(node).into_iter().find(|name| name.starts_with(&stalled));
        host.stall_log(&log.expect("every broker has a replica"));
        self.configure(ConfigResource::topic(&stalled), &[("retention.ms", "86400000")]).await;

        let deleting = self.context.client();
        env.spawn("delete-stalled", async move { drop(deleting.delete_topics(&[stalled]).await) });
        env.sleep(REQUEST_TIMEOUT / 4).await;

        let began = env.now();
        let partitions = self.create(topic, plan.brokers_count).await;
        assert!(
            env.now() < began + REQUEST_TIMEOUT,
            "isolation: a new topic waited for a log of node {node}"
        );

        for partition in partitions {
            self.write(&partition).await;
        }

        while env.now() < began + THROTTLED {
            let fenced = plan.brokers().find(|id| cluster.checker().partitions.lock().is_fenced(*id));
            assert!(
                fenced.is_none(),
                "isolation: {fenced:?} is fenced while a log of node {node} is stalled"
            );
            env.sleep(POLL_INTERVAL).await;
        }
        host.end_stall();
    }

    /// Retention has a segment to delete during every pass. All records have one key, so a pass shrinks the log.
    async fn cleaner_finishes_beside_retention(&self, topic: &str) {
        let env = &self.context.env;
        let rate = (FILLED_BYTES / THROTTLED_SECONDS).to_string();
        self.configure(ConfigResource::broker(None), &[("log.cleaner.backoff.ms", "300")]).await;

        let (partition, replicas) = self.fill(topic).await;
        self.configure(ConfigResource::broker(None), &[("log.cleaner.io.max.bytes.per.second", &rate)]).await;
        // One group of segments, which is swapped in at the end of the pass.
        let configs = [
            ("internal.segment.bytes", "1000000"),
            ("segment.ms", "100"),
            ("cleanup.policy", "compact,delete"),
        ];
        self.configure(ConfigResource::topic(topic), &[("retention.bytes", &FILLED_BYTES.to_string())]).await;
        self.configure(ConfigResource::topic(topic), &configs).await;

        let began = env.now();
        let limit = THROTTLED * 8;
        while self.size_bytes(replicas[0], topic).await > i64::from(FILLED_BYTES / 2) {
            assert!(
                env.now() < began + limit,
                "compaction: no pass over {partition} has completed in {limit:?}"
            );
            self.write(&partition).await;
            env.sleep(Duration::from_millis(500)).await;
        }

        assert!(env.now() > began + THROTTLED, "compaction: a pass over {partition} has exceeded its rate");
    }

    /// Adds a replica under the leader's throttle, the follower's, or both.
    async fn throttle_is_a_rate(&self, topic: &str, plan: &Plan) {
        let env = &self.context.env;
        let rate = (FILLED_BYTES / THROTTLED_SECONDS).to_string();
        let (partition, replicas) = self.fill(topic).await;
        let sides = *self.context.rng().choose(&[&["leader"][..], &["follower"], &["leader", "follower"]]);
        for side in sides {
            self.configure(
                ConfigResource::broker(None),
                &[(&format!("{side}.replication.throttled.rate"), &rate)],
            )
            .await;
            self.configure(
                ConfigResource::topic(topic),
                &[(&format!("{side}.replication.throttled.replicas"), "*")],
            )
            .await;
        }

        let added = plan.brokers().find(|id| !replicas.contains(id)).expect("a broker without a replica");
        let expected = replicas.iter().chain([&added]).map(|id| id.0).collect();
        self.expect(reassign(&self.client, &partition, Some(expected)).await);

        let began = env.now();
        while self.size_bytes(added, topic).await < i64::from(FILLED_BYTES) {
            assert!(
                env.now() < began + THROTTLED * 3 / 2,
                "throttle: the copy is far below the rate of {sides:?}"
            );
            env.sleep(POLL_INTERVAL).await;
        }

        assert!(
            env.now() > began + THROTTLED * 4 / 5,
            "throttle: the copy has exceeded the rate of {sides:?}"
        );
    }

    fn expect<T>(&self, result: Result<T, client::ClientError>) -> T {
        result.unwrap_or_else(|error| panic!("{}: a request to a healthy cluster failed: {error}", self.name))
    }

    async fn create(&self, topic: &str, partition_count: i32) -> Vec<TopicPartition> {
        let expected = CreateTopic {
            name: topic.to_owned(),
            partition_count: Some(partition_count),
            replication_factor: Some(self.context.replicas_count),
            configs: [("internal.segment.bytes".to_owned(), (2 * RECORD_BYTES).to_string())].into(),
            ..CreateTopic::default()
        };
        for (_, created) in self.client.create_topics(&[expected], /* validate_only */ false).await {
            self.expect(created);
        }

        // All nodes have reported it then.
        self.context.env.sleep(3 * POLL_INTERVAL).await;
        (0..partition_count).map(|index| TopicPartition::new(topic, PartitionIndex(index))).collect()
    }

    /// Creates a topic with one full partition, and returns that with its replicas.
    async fn fill(&self, topic: &str) -> (TopicPartition, Vec<NodeId>) {
        let partition = self.create(topic, 1).await.remove(0);
        for _ in 0..RECORD_COUNT {
            self.write(&partition).await;
        }
        let replicas = self.context.agreement.replicas(&partition).expect("the topic exists");
        (partition, replicas)
    }

    async fn write(&self, partition: &TopicPartition) {
        self.expect(self.try_write(partition, -1).await);
    }

    async fn try_write(&self, partition: &TopicPartition, acks: i16) -> Result<(), client::ClientError> {
        let mut batch = BatchBuilder::new();
        batch.push(self.context.env.wall_clock(), Some(b"key"), Some(&[0; RECORD_BYTES as usize]), &[]);
        produce(&self.client, partition, None, batch.build(), acks).await.map(drop)
    }

    async fn configure(&self, resource: ConfigResource, configs: &[(&str, &str)]) {
        let set = |(name, value): &(&str, &str)| AlterConfig {
            name: (*name).to_owned(),
            op: AlterConfigOp::Set,
            value: Some((*value).to_owned()),
        };
        let changes = [(resource, configs.iter().map(set).collect())].into();
        for (_, altered) in self.client.incremental_alter_configs(&changes, /* validate_only */ false).await {
            self.expect(altered);
        }
    }

    async fn size_bytes(&self, node: NodeId, topic: &str) -> i64 {
        let connection = self.expect(self.client.broker(node, Lane::Fetch).await);
        let response =
            self.expect(connection.request(&DescribeLogDirsRequest { topics: None }, REQUEST_TIMEOUT).await);
        let topics = response.results.iter().flat_map(|dir| &dir.topics).filter(|it| it.name == topic);
        topics.flat_map(|it| &it.partitions).map(|it| it.partition_size).sum()
    }
}
