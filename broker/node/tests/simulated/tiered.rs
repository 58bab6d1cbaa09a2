//! Tiered storage and backups, on a cluster with a dedicated controller and a simulated bucket. Record `n` has offset `n`.

mod backup;
mod clocks;
mod copy_delay;
mod costs;
mod holds;
mod last_points;
mod last_uploads;
mod listings;
mod losses;
mod lost_segments;
mod mishaps;
mod ownership;
mod points;
mod races;
mod reads;
mod rebuilds;
mod restore;
mod restore_faults;
mod retention;
mod revoked_users;
mod secret_reads;
mod stores;
mod takeovers;
mod topic_restore;
mod transactions;
mod upgrade;
mod verification;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use client::{
    AlterConfig, AlterConfigOp, Client, ClientConfig, ConfigResource, CreateTopic, Fetcher, FetcherConfig,
    IsolationLevel, OffsetSpec,
};
use env::{BucketErrorKind, Env};
use model::{ErrorCode, NodeId, Offset, PartitionIndex, TimestampMs, TopicPartition};
use ottla_node::{ControllerAddress, ListenerRole, NodeConfig, RemoteConfig, RestoreConfig};
use records::BatchBuilder;
use remote::Head;
use sim::{BucketMode, Host, SimBucket, SimEnv, World};
use storage::{ControllerEndpoint, Format, InitialControllers};

use super::{DIR, TOPIC};

const SECOND: Duration = Duration::from_secs(1);
const CONTROLLER: i32 = 0;
const DOWN: BucketMode = BucketMode::Fails(BucketErrorKind::Unavailable);

struct Cluster {
    world: World,
    name: &'static str,
    bucket: SimBucket,
    remote: RemoteConfig,
    env: SimEnv,
    /// Stops broker 1 cleanly.
    stop: Arc<tokio::sync::Notify>,
    /// Stops the other nodes cleanly.
    stop_others: Arc<tokio::sync::Notify>,
    client: Client<SimEnv>,
}

fn partition() -> TopicPartition {
    TopicPartition::new(TOPIC, PartitionIndex(0))
}

/// Runs `test` on two brokers, with a tiered topic on the first that keeps nothing locally.
fn with_cluster(test: impl AsyncFnOnce(&mut Cluster)) {
    let world = World::new(1);
    world.limit_time(900 * SECOND);
    world.block_on(async {
        let mut cluster = Cluster::start(&world, "a", &SimBucket::new(&world)).await;
        test(&mut cluster).await;
    });
}

impl Cluster {
    async fn start(world: &World, name: &'static str, bucket: &SimBucket) -> Self {
        let cluster = Self::start_empty(world, name, bucket, None).await;
        cluster.create(TOPIC, 1).await;
        cluster
    }

    async fn start_empty(
        world: &World,
        name: &'static str,
        bucket: &SimBucket,
        restore: Option<RestoreConfig>,
    ) -> Self {
        Self::start_at_level(world, name, bucket, 2, |remote| remote.restore = restore).await
    }

    /// Formats the nodes with this level of `ottla.remote.version`.
    async fn start_at_level(
        world: &World,
        name: &'static str,
        bucket: &SimBucket,
        level: i16,
        change: impl FnOnce(&mut RemoteConfig),
    ) -> Self {
        let mut remote = RemoteConfig {
            owner: name.to_owned(),
            delete_delay: 30 * SECOND,
            memory_bytes: 64 << 10,
            object_bytes_max: 2 << 10,
            page_entry_count: 3,
            request_timeout: SECOND,
            check_interval: 2 * SECOND,
            sweep_interval: 20 * SECOND,
            ..RemoteConfig::new(Arc::new(bucket.clone()))
        };
        change(&mut remote);
        // A restored cluster has a new id. The others share one, as containers with the default do.
        let first_letter = if remote.restore.is_some() { &name[..1] } else { "M" };
        let cluster_id = format!("{first_letter}kU3OEVBNTcwNTJENDM2Qg");

        let env = world.host("client").boot();
        let bootstrap = vec![format!("{name}-1:9092,{name}-2:9092")];
        let client = Client::new(env.clone(), ClientConfig { bootstrap, ..Default::default() }).unwrap();
        let cluster = Self {
            world: world.clone(),
            name,
            bucket: bucket.clone(),
            remote,
            env,
            client,
            stop: Arc::default(),
            stop_others: Arc::default(),
        };
        for node in 0..3 {
            let endpoint =
                ControllerEndpoint { listener: "CONTROLLER".into(), host: format!("{name}-0"), port: 9093 };
            let levels = [
                ("eligible.leader.replicas.version", 1),
                ("metadata.version", 30),
                ("ottla.remote.version", level),
            ];

            let format = Format {
                cluster_id: cluster_id.clone(),
                node_id: NodeId(node),
                log_dirs: vec![DIR.into()],
                metadata_log_dir: DIR.into(),
                feature_levels: levels.map(|(name, level)| (name.to_owned(), level)).into(),
                controllers: if node == CONTROLLER {
                    InitialControllers::Standalone(endpoint)
                } else {
                    InitialControllers::External
                },
                ignore_formatted: false,
            };
            format.run(&cluster.host(node).boot()).await.unwrap();
            cluster.boot(node);
        }
        cluster.until(async || cluster.client.refresh().await.is_ok_and(|it| it.brokers.len() == 2)).await;
        cluster
    }

    fn host(&self, node: i32) -> Host {
        self.world.host(&format!("{}-{node}", self.name))
    }

    fn boot(&self, node: i32) {
        let mut config = NodeConfig {
            listeners: super::config().listeners,
            static_voters: Default::default(),
            bootstrap_controllers: vec![ControllerAddress { host: self.host(CONTROLLER).name(), port: 9093 }],
            retention_check_interval: SECOND,
            first_retention_delay: None,
            offsets_topic_partition_count: 3,
            offsets_topic_replication_factor: 1,
            cleaner: Some(Default::default()),
            cleaner_interval: SECOND,
            remote: Some(self.remote.clone()),
            ..NodeConfig::new(NodeId(node), DIR.into())
        };
        config.listeners.retain(|it| (it.role == ListenerRole::Controller) == (node == CONTROLLER));
        config.transactions.topic_partition_count = 2;
        config.transactions.topic_replication_factor = 1;
        config.transactions.topic_isr_min = 1;
        config.listeners[0].advertised_host = self.host(node).name();

        let keys =
            [("ottla.remote.url", "sim://bucket"), ("transaction.partition.verification.enable", "false")];
        config.static_config.extend(keys.map(|(key, value)| (key.to_owned(), value.to_owned())));

        let stop = if node == 1 { Arc::clone(&self.stop) } else { Arc::clone(&self.stop_others) };
        self.host(node).start(|env| async move {
            let node = ottla_node::Node::start(env, config).await.unwrap();
            tokio::select! {
                biased;
                () = stop.notified() => assert!(node.stop().await),
                reason = node.failed() => panic!("{reason}"),
            }
        });
    }

    async fn restart(&self) {
        self.stop.notify_one();
        self.world.sleep(5 * SECOND).await;
        self.boot(1);
        self.until(async || self.client.broker(NodeId(1), client::Lane::Shared).await.is_ok()).await;
    }

    async fn create(&self, name: &str, partition_count: usize) {
        let configs = [
            ("remote.storage.enable", "true"),
            ("retention.ms", "-1"),
            ("local.retention.bytes", "0"),
            ("internal.segment.bytes", "3000"),
            ("ottla.remote.upload.interval.ms", "500"),
        ];
        let topic = CreateTopic {
            name: name.to_owned(),
            assignments: vec![vec![NodeId(1)]; partition_count],
            configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
            ..Default::default()
        };
        self.client.create_topics(&[topic], false).await.into_iter().for_each(|(_, it)| drop(it.unwrap()));
    }

    async fn configure(&self, configs: &[(&str, &str)]) {
        self.set_configs(ConfigResource::topic(TOPIC), configs).await;
    }

    async fn set_configs(&self, resource: ConfigResource, configs: &[(&str, &str)]) {
        let set = |(name, value): &(&str, &str)| AlterConfig {
            name: name.to_string(),
            op: AlterConfigOp::Set,
            value: Some(value.to_string()),
        };
        let changes = [(resource, configs.iter().map(set).collect())].into();
        self.client
            .incremental_alter_configs(&changes, false)
            .await
            .into_iter()
            .for_each(|(_, it)| it.unwrap());
        self.world.sleep(SECOND).await;
    }

    async fn reassign(&self, replicas: &[i32]) {
        let targets = [(partition(), Some(replicas.iter().copied().map(NodeId).collect()))].into();
        self.client
            .alter_partition_reassignments(&targets, true)
            .await
            .into_iter()
            .for_each(|(_, it)| it.unwrap());
        self.until(async || self.client.list_partition_reassignments().await.unwrap().is_empty()).await;
    }

    #[track_caller]
    fn until(&self, holds: impl AsyncFn() -> bool) -> impl Future<Output = ()> {
        let caller = std::panic::Location::caller();
        let deadline = self.world.now() + 90 * SECOND;
        async move {
            while !holds().await {
                assert!(
                    self.world.now() < deadline,
                    "the condition at {caller} does not hold: {:?}",
                    self.head()
                );
                self.world.sleep(SECOND / 5).await;
            }
        }
    }

    async fn append(&self, mut batch: BatchBuilder, offset: i64, time: i64) {
        batch.push(TimestampMs(time), None, Some(format!("{offset:0100}").as_bytes()), &[]);
        let written = self.client.produce_batches(&[(partition(), batch.build())].into()).await;
        assert_eq!(written.into_iter().next().unwrap().1, Ok(Offset(offset)));
    }

    async fn write(&self, offsets: Range<i64>) {
        for offset in offsets {
            self.append(BatchBuilder::new(), offset, self.env.wall_clock().0).await;
        }
    }

    /// Writes, and waits until the records are only in the bucket.
    async fn write_remote(&self, offsets: Range<i64>) {
        self.write(offsets.clone()).await;
        self.until(async || self.offset(OffsetSpec::EarliestLocal).await == Some(offsets.end)).await;
    }

    async fn offset(&self, spec: OffsetSpec) -> Option<i64> {
        let listed =
            self.client.list_offsets(&[(partition(), spec)].into(), IsolationLevel::ReadUncommitted).await;
        listed.into_iter().next().unwrap().1.unwrap().offset.map(|offset| offset.0)
    }

    /// The offsets of all committed records, whose values it checks.
    async fn read(&self) -> Vec<i64> {
        let start = self.offset(OffsetSpec::Earliest).await.unwrap();
        let end = self.offset(OffsetSpec::Latest).await;
        let config =
            FetcherConfig { isolation: IsolationLevel::ReadCommitted, reset: None, ..Default::default() };
        let mut fetcher = Fetcher::new(self.client.clone(), config);
        let mut offsets = Vec::new();
        fetcher.assign(partition(), Offset(start));

        while fetcher.position(&partition()) < end.map(Offset) {
            let fetched = fetcher.poll(SECOND).await;
            assert!(fetched.errors.is_empty(), "{:?}", fetched.errors);
            for record in fetched.partitions.iter().flat_map(|it| it.records()).map(Result::unwrap) {
                assert_eq!(record.value.unwrap(), format!("{:0100}", record.offset.0));
                offsets.push(record.offset.0);
            }
        }
        offsets
    }

    async fn request<R: wire::Request>(&self, request: &R, version: i16) -> R::Response {
        let connection = self.client.broker(NodeId(1), client::Lane::Shared).await.unwrap();
        connection.request_at(request, version, 60 * SECOND).await.unwrap()
    }

    /// The error of one fetch from broker 1, and whether it has records.
    async fn fetch(&self, offset: i64) -> (ErrorCode, bool) {
        let data = self.request(&super::fetch(offset), 11).await.responses.remove(0).partitions.remove(0);
        (ErrorCode::from_code(data.error_code), data.records.is_some_and(|it| it.size_bytes() > 0))
    }

    fn objects(&self, suffix: &str) -> Vec<(String, Bytes)> {
        let all = self.bucket.with_objects(|objects| objects.clone());
        all.into_iter().filter(|(key, _)| key.starts_with("topics/") && key.ends_with(suffix)).collect()
    }

    fn head(&self) -> Option<Head> {
        self.objects("/head").first().map(|(_, bytes)| Head::decode(bytes).unwrap())
    }
}
