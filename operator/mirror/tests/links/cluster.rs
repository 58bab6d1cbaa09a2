//! A simulated cluster, and what its applications and administrators do.

use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::path::Path;

use client::{
    AlterConfig, AlterConfigOp, Client, ClientConfig, ClientError, ConfigResource, CreateTopic, Fetcher,
    FetcherConfig, IsolationLevel, Lane, OffsetCommit, OffsetSpec, OpenTransaction, Producer, ProducerConfig,
    ProducerRecord,
};
use model::{ErrorCode, NodeId, Offset, PartitionIndex, TopicPartition, Uuid};
use node::{ListenerConfig, ListenerRole, Node, NodeConfig, SecurityProtocol};
use security::acl::{Acl, AuthorizerConfig, CLUSTER_NAME, Operation, PatternType, Permission, ResourceType};
use sim::{Host, SimEnv, World};
use storage::{ControllerEndpoint, Format, InitialController, InitialControllers};
use wire::ListOffsetsRequest;
use wire::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};

use crate::{LIMIT, SECOND};

pub const LOG_DIR: &str = "/data";

/// A record as a consumer sees it. Its value is a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Row {
    pub offset: i64,
    pub timestamp: i64,
    pub number: u64,
}

pub struct Cluster {
    pub world: World,
    pub name: &'static str,
    pub hosts: Vec<Host>,
    pub client: Client<SimEnv>,
    /// The client that reads. A restore replaces it, because a client does not accept lower leader epochs.
    pub reader: RefCell<Client<SimEnv>>,
    /// `transaction.state.log.replication.factor` of the nodes that start from now on.
    pub transaction_log_replicas: Cell<i16>,
    /// Their `default.replication.factor`.
    pub default_replicas: Cell<i16>,
    /// Whether the nodes that start from now on apply ACLs to the tests' clients.
    enforces_acls: Cell<bool>,
}

pub fn topic_partition(topic: &str, partition: i32) -> TopicPartition {
    TopicPartition::new(topic, PartitionIndex(partition))
}

/// A record whose value is `number`, padded to `size_bytes`.
pub fn record(topic: &str, partition: i32, number: u64, size_bytes: usize) -> ProducerRecord {
    let mut value = number.to_string().into_bytes();
    value.resize(size_bytes.max(value.len()), b' ');
    ProducerRecord {
        topic: topic.to_owned(),
        partition: Some(PartitionIndex(partition)),
        key: Some(number.to_string().into()),
        value: Some(value.into()),
        ..ProducerRecord::default()
    }
}

/// Lets `User:shop` read a resource.
pub fn acl(resource_type: ResourceType, name: &str) -> Acl {
    Acl {
        resource_type,
        resource_name: name.to_owned(),
        pattern_type: PatternType::Literal,
        principal: "User:shop".to_owned(),
        host: "*".to_owned(),
        operation: Operation::Read,
        permission: Permission::Allow,
    }
}

impl Cluster {
    /// Starts `size` nodes that are brokers and controllers.
    pub async fn start(world: &World, name: &'static str, size: i32) -> Self {
        let hosts: Vec<Host> = (1..=size).map(|id| world.host(&format!("{name}-{id}"))).collect();
        let controller = |id: i32| InitialController {
            node_id: NodeId(id),
            directory_id: Uuid([id as u8; 16]),
            endpoint: ControllerEndpoint {
                listener: "CONTROLLER".to_owned(),
                host: format!("{name}-{id}"),
                port: 9093,
            },
        };

        let bootstrap = hosts.iter().map(|host| format!("{}:9092", host.name())).collect();
        let config = ClientConfig { bootstrap, ..ClientConfig::default() };
        let client = Client::new(world.host("applications").boot(), config).unwrap();
        let cluster = Self {
            world: world.clone(),
            name,
            hosts,
            reader: RefCell::new(client.clone()),
            client,
            transaction_log_replicas: Cell::new(size as i16),
            default_replicas: Cell::new(size as i16),
            enforces_acls: Cell::new(false),
        };

        for (index, host) in cluster.hosts.iter().enumerate() {
            let format = Format {
                cluster_id: Uuid([name.as_bytes()[0]; 16]).to_string(),
                node_id: NodeId(index as i32 + 1),
                log_dirs: vec![LOG_DIR.into()],
                metadata_log_dir: Path::new(LOG_DIR).to_owned(),
                feature_levels: [
                    ("eligible.leader.replicas.version", 1),
                    ("metadata.version", 30),
                    ("transaction.version", 2),
                ]
                .map(|(name, level)| (name.to_owned(), level))
                .into(),
                controllers: InitialControllers::Listed((1..=size).map(controller).collect()),
                ignore_formatted: false,
            };
            format.run(&host.boot()).await.unwrap();
            cluster.start_node(index);
        }

        while cluster.client.refresh().await.map_or(0, |metadata| metadata.brokers.len()) < size as usize {
            world.sleep(SECOND / 10).await;
        }
        cluster
    }

    pub fn start_node(&self, index: usize) {
        let host = &self.hosts[index];
        let size = self.hosts.len() as i16;
        let replicas = self.default_replicas.get();
        let listener = |name: &str, role, port| ListenerConfig {
            name: name.to_owned(),
            role,
            security_protocol: SecurityProtocol::Plaintext,
            host: String::new(),
            port,
            advertised_host: host.name(),
            advertised_port: port,
        };

        let mut config = NodeConfig {
            listeners: vec![
                listener("PLAINTEXT", ListenerRole::Broker, 9092),
                listener("CONTROLLER", ListenerRole::Controller, 9093),
            ],
            auto_create_topics: false,
            replication_factor_default: Some(replicas),
            offsets_topic_partition_count: 2,
            offsets_topic_replication_factor: size,
            ..NodeConfig::new(NodeId(index as i32 + 1), LOG_DIR.into())
        };
        config.transactions.topic_partition_count = 2;
        config.transactions.topic_replication_factor = self.transaction_log_replicas.get();
        config.transactions.topic_isr_min = size.min(2).into();
        for (key, value) in [("default.replication.factor", replicas), ("min.insync.replicas", size.min(2))] {
            config.static_config.insert(key.to_owned(), value.to_string());
        }

        let clients = (!self.enforces_acls.get()).then(|| security::Principal::user("ANONYMOUS"));
        let super_users = clients.into_iter().collect();
        config.security.authorizer = Some(AuthorizerConfig { super_users, ..AuthorizerConfig::default() });
        host.start(|env| async move {
            let node = Node::start(env, config).await.unwrap();
            panic!("{}", node.failed().await);
        });
    }

    pub fn kill(&self) {
        self.hosts.iter().for_each(Host::kill);
    }

    pub fn start_again(&self) {
        (0..self.hosts.len()).for_each(|index| self.start_node(index));
    }

    pub async fn create(&self, topic: &str, partition_count: i32, configs: &[(&str, &str)]) {
        let topic = CreateTopic {
            name: topic.to_owned(),
            partition_count: Some(partition_count),
            configs: configs.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect(),
            ..CreateTopic::default()
        };
        self.client.create_topics(&[topic], false).await.remove(0).1.unwrap();
    }

    /// The partition count of each topic.
    pub async fn topics(&self) -> std::collections::BTreeMap<String, usize> {
        let metadata = self.client.all_topics().await.unwrap();
        metadata.topics.iter().map(|(name, topic)| (name.to_string(), topic.partitions.len())).collect()
    }

    pub async fn config(&self, topic: &str, key: &str) -> Option<String> {
        let mut described = self.client.describe_configs(&[ConfigResource::topic(topic)], None, false).await;
        described.remove(0).1.ok()?.into_iter().find(|entry| entry.name == key)?.value
    }

    /// Sets a topic config, or with `None` removes it.
    pub async fn set_config(&self, topic: &str, key: &str, value: Option<&str>) {
        self.alter(ConfigResource::topic(topic), key, value).await;
    }

    /// Sets a config of all brokers.
    pub async fn set_default(&self, key: &str, value: &str) {
        self.alter(ConfigResource::broker(None), key, Some(value)).await;
    }

    pub async fn alter(&self, resource: ConfigResource, key: &str, value: Option<&str>) {
        let op = if value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete };
        let change = AlterConfig { name: key.to_owned(), op, value: value.map(str::to_owned) };
        let changes = [(resource, vec![change])].into();
        self.client.incremental_alter_configs(&changes, false).await.remove(0).1.unwrap();
    }

    pub async fn create_acls(&self, acls: &[Acl]) {
        self.client.create_acls(acls).await.into_iter().for_each(|(_, created)| created.unwrap());
    }

    /// Restarts the cluster so that the tests' clients, and so the workers, have only these permissions and those on topics.
    pub async fn restrict(&self, rights: &[Acl]) {
        let general = [
            Acl { operation: Operation::ClusterAction, ..acl(ResourceType::Cluster, CLUSTER_NAME) },
            Acl { operation: Operation::All, ..acl(ResourceType::Topic, "*") },
        ];
        let own = |acl: &Acl| Acl { principal: "User:ANONYMOUS".to_owned(), ..acl.clone() };
        self.create_acls(&Vec::from_iter(general.iter().chain(rights).map(own))).await;
        self.enforces_acls.set(true);
        self.kill();
        self.start_again();
    }

    /// Sends records with a new idempotent producer.
    pub async fn send(&self, records: impl Iterator<Item = ProducerRecord>) -> Result<(), ClientError> {
        let config = ProducerConfig { request_bytes_max: 8 << 20, ..ProducerConfig::default() };
        let producer = Producer::new(self.client.clone(), config);
        let mut deliveries = Vec::new();
        for record in records {
            deliveries.push(producer.send(record).await?);
        }
        for delivery in deliveries {
            delivery.wait().await?;
        }
        Ok(())
    }

    pub async fn try_write(
        &self,
        topic: &str,
        partition: i32,
        numbers: Range<u64>,
    ) -> Result<(), ClientError> {
        self.send(numbers.map(|number| record(topic, partition, number, 0))).await
    }

    pub async fn write(&self, topic: &str, partition: i32, numbers: Range<u64>) {
        self.try_write(topic, partition, numbers).await.unwrap();
    }

    /// Tries to write the number 999 to the first partition.
    pub async fn is_writable(&self, topic: &str) -> bool {
        let refusal = self.try_write(topic, 0, 999..1000).await.err();
        assert!(refusal.iter().all(|error| error.code() == Some(ErrorCode::PolicyViolation)), "{refusal:?}");
        refusal.is_none()
    }

    pub async fn delete_records(&self, topic: &str, partition: i32, before: i64) {
        let before = [(topic_partition(topic, partition), Some(Offset(before)))].into();
        self.client.delete_records(&before).await.remove(0).1.unwrap();
    }

    /// The log start offset and the high watermark; `None` if the partition does not exist or is unavailable.
    pub async fn offsets(&self, topic: &str, partition: i32) -> Option<Range<i64>> {
        let reader = self.reader.borrow().clone();
        reader.all_topics().await.ok()?.topics.get(topic)?.partition(PartitionIndex(partition))?;
        let list = async |spec| {
            let expected = [(topic_partition(topic, partition), spec)].into();
            let mut listed = reader.list_offsets(&expected, IsolationLevel::ReadUncommitted).await;
            Some(listed.remove(0).1.ok()?.offset?.0)
        };
        Some(list(OffsetSpec::Earliest).await?..list(OffsetSpec::Latest).await?)
    }

    /// The highest high watermark that any broker reports now. A former leader behind a network partition still
    /// responds with its last one, as in Kafka.
    pub async fn highest_end(&self, topic: &str, partition: i32) -> Option<i64> {
        let latest = ListOffsetsPartition { partition_index: partition, timestamp: -1, ..Default::default() };
        let request = ListOffsetsRequest {
            replica_id: -1,
            topics: vec![ListOffsetsTopic { name: topic.to_owned(), partitions: vec![latest] }],
            ..Default::default()
        };
        let ask = async |node| {
            let connection = self.client.broker(NodeId(node), Lane::Shared).await.ok()?;
            let response = connection.request_at(&request, 5, SECOND).await.ok()?;
            let listed = &response.topics[0].partitions[0];
            (listed.error_code == ErrorCode::None.code()).then_some(listed.offset)
        };
        futures::future::join_all((1..=self.hosts.len() as i32).map(ask)).await.into_iter().flatten().max()
    }

    /// The open transactions of all partitions of a topic, by partition.
    pub async fn open_transactions(&self, topic: &str) -> Vec<(i32, OpenTransaction)> {
        let mut open = Vec::new();
        for index in 0..self.topics().await.get(topic).map_or(0, |count| *count as i32) {
            let transactions = self.client.open_transactions(&topic_partition(topic, index)).await.unwrap();
            open.extend(transactions.into_iter().map(|transaction| (index, transaction)));
        }
        open
    }

    /// The committed records of a partition, once its open transactions have ended; none if it does not exist.
    pub async fn read(&self, topic: &str, partition: i32) -> Vec<Row> {
        let Some(offsets) = self.offsets(topic, partition).await else { return Vec::new() };
        let partition_id = topic_partition(topic, partition);
        let mut rows = Vec::new();
        let config = FetcherConfig { isolation: IsolationLevel::ReadCommitted, ..FetcherConfig::default() };
        let mut fetcher = Fetcher::new(self.reader.borrow().clone(), config);
        fetcher.assign(partition_id.clone(), Offset(offsets.start));

        let deadline = self.world.now() + LIMIT;
        while fetcher.position(&partition_id) < Some(Offset(offsets.end)) {
            let fetched = fetcher.poll(SECOND).await;
            assert!(self.world.now() < deadline, "{partition_id} cannot be read: {:?}", fetched.errors);
            if !fetched.errors.is_empty() {
                break;
            }
            for record in fetched.partitions.iter().flat_map(|partition| partition.records()) {
                let record = record.unwrap();
                let number = str::from_utf8(&record.value.unwrap()).unwrap().trim_end().parse().unwrap();
                rows.push(Row { offset: record.offset.0, timestamp: record.timestamp.0, number });
            }
        }
        rows
    }

    pub async fn numbers(&self, topic: &str, partition: i32) -> Vec<u64> {
        self.read(topic, partition).await.iter().map(|row| row.number).collect()
    }

    pub async fn try_commit(
        &self,
        group: &str,
        partition: TopicPartition,
        offset: i64,
    ) -> Result<(), ClientError> {
        self.client
            .commit_offsets(group, &[(partition, OffsetCommit::from(Offset(offset)))].into())
            .await
            .remove(0)
            .1
    }

    pub async fn commit(&self, group: &str, topic: &str, partition: i32, offset: i64) {
        self.try_commit(group, topic_partition(topic, partition), offset).await.unwrap();
    }

    /// The number of the record that a group would read next.
    pub async fn next_number(&self, group: &str, topic: &str, partition: i32) -> Option<u64> {
        let offset = self.committed(group, topic, partition).await?;
        self.read(topic, partition).await.iter().find(|row| row.offset >= offset).map(|row| row.number)
    }

    pub async fn committed(&self, group: &str, topic: &str, partition: i32) -> Option<i64> {
        let offsets = self.client.fetch_offsets(group, None).await.ok()?;
        offsets.get(&topic_partition(topic, partition)).map(|commit| commit.offset.0)
    }
}
