//! Checks that a cluster recovers in bounded time while a fault of the network lasts. Real ones may never end.

use std::time::Duration;

use client::ConfigResource;
use env::Env;
use model::{Instant, TopicPartition};

use super::{Check, FILLED_BYTES, RECORD_COUNT};
use crate::cluster::{CONTROLLER_PORT, Cluster, POLL_INTERVAL};
use crate::plan::Plan;

/// How long a cluster may take to recover, beyond the timeout that detects the fault.
const RECOVERY_LIMIT: Duration = Duration::from_secs(20);
/// How long the slow line needs for a full partition: longer than any request timeout.
const SLOW_COPY_SECONDS: u32 = 36;

impl Check<'_> {
    /// One connection between two nodes goes silent. No broker is fenced over it.
    pub(super) async fn silence_is_survived(&self, topic: &str, cluster: &Cluster, plan: &Plan) {
        let env = &self.context.env;
        let partitions = self.create(topic, plan.brokers_count).await;

        let mut rng = self.context.rng();
        let is_to_controller = rng.one_in(2);
        let mut candidates = Vec::new();
        for member in cluster.members() {
            let connections = member.host.outgoing_connections().into_iter();
            let chosen = connections.filter(|(_, port)| !is_to_controller || *port == CONTROLLER_PORT);
            candidates.extend(chosen.map(|(id, _)| (member, id)));
        }
        let (member, connection) = *rng.choose(&candidates);
        member.host.silence_connection(connection);

        let began = env.now();
        while env.now() < began + 2 * plan.cluster.broker_session_timeout {
            let fenced = plan.brokers().find(|id| cluster.checker().partitions.lock().is_fenced(*id));
            assert!(
                fenced.is_none(),
                "{}: {fenced:?} is fenced over one connection of node {}",
                self.name,
                member.id
            );
            env.sleep(POLL_INTERVAL).await;
        }

        self.await_recovery(
            &partitions,
            cluster,
            began + plan.cluster.replica_fetch_timeout + RECOVERY_LIMIT,
        )
        .await;
        member.host.end_silence(connection);
    }

    /// Every node gets a first address that drops packets, and all must connect again.
    pub(super) async fn next_address_is_used(&self, topic: &str, cluster: &Cluster, plan: &Plan) {
        let partitions = self.create(topic, plan.brokers_count).await;
        for member in cluster.members() {
            member.host.set_dead_first_address(true);
            member.host.reset_connections();
        }

        // By then, a broker whose heartbeats do not get through is fenced.
        self.context.env.sleep(2 * plan.cluster.broker_session_timeout).await;
        self.await_recovery(&partitions, cluster, self.context.env.now() + RECOVERY_LIMIT).await;
        cluster.members().iter().for_each(|member| member.host.set_dead_first_address(false));
    }

    /// A follower has a backlog that takes its line longer than the timeout of a fetch.
    pub(super) async fn follower_copies_at_the_lines_rate(&self, topic: &str, cluster: &Cluster) {
        let env = &self.context.env;
        let partition = self.create(topic, 1).await.remove(0);
        // A response ends with its segment.
        self.configure(ConfigResource::topic(topic), &[("internal.segment.bytes", "1000000")]).await;
        env.sleep(3 * POLL_INTERVAL).await;

        let replicas = self.context.agreement.replicas(&partition).expect("the topic exists");
        let [leader, follower] = [replicas[0], replicas[1]]
            .map(|id| cluster.members().iter().find(|member| member.id == id).expect("a broker is a member"));
        leader.host.limit_line(&follower.host, Some((FILLED_BYTES / SLOW_COPY_SECONDS).into()));
        for _ in 0..RECORD_COUNT {
            self.expect(self.try_write(&partition, 1).await);
        }

        // Small fetches spend much of the line on their headers.
        let limit = Duration::from_secs(SLOW_COPY_SECONDS.into()) * 3;
        let deadline = env.now() + limit;
        while self.size_bytes(follower.id, topic).await < i64::from(FILLED_BYTES) {
            assert!(
                env.now() < deadline,
                "{}: node {} has not copied {partition} in {limit:?}",
                self.name,
                follower.id
            );
            env.sleep(Duration::from_secs(1)).await;
        }
        leader.host.limit_line(&follower.host, None);
    }

    /// Waits until each partition has acknowledged a write with `acks=all`, and all replicas are in sync.
    async fn await_recovery(&self, partitions: &[TopicPartition], cluster: &Cluster, deadline: Instant) {
        let env = &self.context.env;
        for partition in partitions {
            while let Err(error) = self.try_write(partition, -1).await {
                assert!(env.now() < deadline, "{}: writes still fail: {error}", self.name);
                env.sleep(Duration::from_secs(1)).await;
                // Its leader may have changed. If this fails, so does the next write.
                let _ = self.client.all_topics().await;
            }
        }

        if let Err(reason) = cluster.in_sync(deadline.saturating_since(env.now())).await {
            panic!("{}: not in sync while the fault lasts: {reason}", self.name);
        }
    }
}
