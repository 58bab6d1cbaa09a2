//! The cluster: its nodes and their log directories.

use std::collections::BTreeMap;

use env::Env;
use futures::future::join_all;
use model::{NodeId, PartitionIndex, TopicPartition};
use wire::alter_replica_log_dirs_request::{
    AlterReplicaLogDir, AlterReplicaLogDirTopic, AlterReplicaLogDirsRequest,
};
use wire::describe_cluster_request::DescribeClusterRequest;
use wire::describe_log_dirs_request::DescribeLogDirsRequest;
use wire::describe_log_dirs_response::DescribeLogDirsResult;
use wire::unregister_broker_request::UnregisterBrokerRequest;

use crate::client::Route;
use crate::{Broker, Client, ClientError};

/// The cluster's nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DescribedCluster {
    /// The cluster's id.
    pub cluster_id: String,
    /// The broker that controller requests are sent to; with KRaft, any live broker.
    pub controller_id: NodeId,
    /// The brokers in id order, and whether each is fenced (reported from version 2).
    pub brokers: Vec<(Broker, bool)>,
}

/// A log directory of a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogDir {
    /// Its path on the broker.
    pub path: String,
    /// Why it is offline, if it is.
    pub error: Option<ClientError>,
    /// The volume's size; `None` if not reported.
    pub total_bytes: Option<i64>,
    /// The volume's free space; `None` if not reported.
    pub usable_bytes: Option<i64>,
    /// Whether it is cordoned, which means that it gets no new replicas.
    pub is_cordoned: bool,
    /// The replicas in it.
    pub replicas: Vec<LogDirReplica>,
}

impl LogDir {
    /// Its volume, if the broker reports that.
    pub fn space(&self) -> Option<model::VolumeSpace> {
        let total = self.total_bytes.filter(|bytes| *bytes > 0)?;
        let sizes = self.replicas.iter().map(|replica| replica.size_bytes);
        let other = sizes.chain([self.usable_bytes?]).fold(total, i64::saturating_sub);
        Some(model::VolumeSpace { total_bytes: total as u64, other_bytes: other.clamp(0, total) as u64 })
    }
}

/// A replica in a log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogDirReplica {
    /// The partition.
    pub partition: TopicPartition,
    /// Its size.
    pub size_bytes: i64,
    /// How far it is behind the leader (or a future replica behind the current one).
    pub offset_lag: i64,
    /// Whether it is a future replica, which is being moved into this directory.
    pub is_future: bool,
}

impl<E: Env> Client<E> {
    /// Describes the cluster, including fenced brokers if the broker supports that.
    pub async fn describe_cluster(&self) -> Result<DescribedCluster, ClientError> {
        self.describe_nodes(|version| DescribeClusterRequest {
            include_fenced_brokers: version >= 2,
            ..Default::default()
        })
        .await
    }

    /// Whether the client's principal may perform `operation` on the cluster.
    pub async fn may_on_cluster(&self, operation: security::acl::Operation) -> Result<bool, ClientError> {
        let build =
            |_| DescribeClusterRequest { include_cluster_authorized_operations: true, ..Default::default() };
        let response = self.call(Route::Any, i16::MAX, build, check_description).await?;
        Ok(response.cluster_authorized_operations & (1 << operation.code()) != 0)
    }

    /// Describes the controllers in place of the brokers, and names the active one. The client must be pinned to a
    /// controller listener.
    pub async fn describe_controllers(&self) -> Result<DescribedCluster, ClientError> {
        const CONTROLLERS: i8 = 2;
        self.describe_nodes(|_| DescribeClusterRequest { endpoint_type: CONTROLLERS, ..Default::default() })
            .await
    }

    async fn describe_nodes(
        &self,
        build: fn(i16) -> DescribeClusterRequest,
    ) -> Result<DescribedCluster, ClientError> {
        let response = self.call(Route::Any, i16::MAX, build, check_description).await?;
        let mut brokers: Vec<(Broker, bool)> = response
            .brokers
            .into_iter()
            .map(|broker| {
                let port = u16::try_from(broker.port).unwrap_or(0);
                let address =
                    Broker { id: NodeId(broker.broker_id), host: broker.host, port, rack: broker.rack };
                (address, broker.is_fenced)
            })
            .collect();
        brokers.sort_by_key(|(broker, _)| broker.id);
        Ok(DescribedCluster {
            cluster_id: response.cluster_id,
            controller_id: NodeId(response.controller_id),
            brokers,
        })
    }

    /// Removes a broker's registration; it can register again.
    pub async fn unregister_broker(&self, id: NodeId) -> Result<(), ClientError> {
        let build = |_| UnregisterBrokerRequest { broker_id: id.0 };
        let check = |response: &wire::UnregisterBrokerResponse| {
            let subject = || format!("broker {id}");
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        };
        self.call(Route::Controller, i16::MAX, build, check).await.map(drop)
    }

    /// Removes a controller's registration, from `metadata.version` 33. It registers again when it starts.
    pub async fn unregister_controller(&self, id: NodeId) -> Result<(), ClientError> {
        let build = |_| wire::UnregisterControllerRequest { controller_id: id.0 };
        let check = |response: &wire::UnregisterControllerResponse| {
            let subject = || format!("controller {id}");
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        };
        self.call(Route::Controller, i16::MAX, build, check).await.map(drop)
    }

    /// Describes the log directories of brokers, with a separate result for each broker.
    pub async fn describe_log_dirs(
        &self,
        brokers: &[NodeId],
    ) -> Vec<(NodeId, Result<Vec<LogDir>, ClientError>)> {
        let each = brokers.iter().map(|broker| async move {
            (*broker, self.log_dirs(*broker, /* with_replicas */ true).await)
        });
        join_all(each).await
    }

    /// Describes a broker's log directories without their replicas, which is cheap however many it has.
    pub async fn describe_log_dir_space(&self, broker: NodeId) -> Result<Vec<LogDir>, ClientError> {
        self.log_dirs(broker, /* with_replicas */ false).await
    }

    async fn log_dirs(&self, broker: NodeId, with_replicas: bool) -> Result<Vec<LogDir>, ClientError> {
        let build = |_| DescribeLogDirsRequest { topics: (!with_replicas).then(Vec::new) };
        let check = |response: &wire::DescribeLogDirsResponse| {
            ClientError::check(|| format!("log directories of broker {broker}"), response.error_code, None)
        };
        let response = self.call(Route::Broker(broker), i16::MAX, build, check).await?;
        Ok(response.results.into_iter().map(log_dir).collect())
    }

    /// Moves a broker's replicas to the log directories at `paths` (KIP-113); they move in the background. For a replica
    /// that it does not have, the broker returns `REPLICA_NOT_AVAILABLE` and remembers the directory to create it in.
    pub async fn alter_replica_log_dirs(
        &self,
        broker: NodeId,
        paths: &BTreeMap<TopicPartition, String>,
    ) -> Result<Vec<(TopicPartition, Result<(), ClientError>)>, ClientError> {
        let mut dirs: BTreeMap<&String, Vec<AlterReplicaLogDirTopic>> = BTreeMap::new();
        for (tp, path) in paths {
            let topics = dirs.entry(path).or_default();
            match topics.last_mut() {
                Some(topic) if topic.name == tp.topic => topic.partitions.push(tp.partition.0),
                _ => topics.push(AlterReplicaLogDirTopic {
                    name: tp.topic.clone(),
                    partitions: vec![tp.partition.0],
                }),
            }
        }

        let dirs = dirs.into_iter().map(|(path, topics)| AlterReplicaLogDir { path: path.clone(), topics });
        let request = AlterReplicaLogDirsRequest { dirs: dirs.collect() };
        let response = self.call(Route::Broker(broker), i16::MAX, |_| request.clone(), |_| Ok(())).await?;
        let outcomes = response.results.iter().flat_map(|topic| {
            topic.partitions.iter().map(|partition| {
                let tp = TopicPartition::new(&topic.topic_name, PartitionIndex(partition.partition_index));
                let subject = || format!("replica of {tp} on broker {broker}");
                let outcome = ClientError::check(subject, partition.error_code, None);
                (tp, outcome)
            })
        });
        Ok(outcomes.collect())
    }
}

fn log_dir(dir: DescribeLogDirsResult) -> LogDir {
    let subject = || format!("log directory {}", dir.log_dir);
    let error = ClientError::check(subject, dir.error_code, None).err();
    let mut replicas = Vec::new();
    for topic in dir.topics {
        replicas.extend(topic.partitions.into_iter().map(|partition| LogDirReplica {
            partition: TopicPartition::new(topic.name.clone(), PartitionIndex(partition.partition_index)),
            size_bytes: partition.partition_size,
            offset_lag: partition.offset_lag,
            is_future: partition.is_future_key,
        }));
    }

    LogDir {
        path: dir.log_dir,
        error,
        total_bytes: (dir.total_bytes >= 0).then_some(dir.total_bytes),
        usable_bytes: (dir.usable_bytes >= 0).then_some(dir.usable_bytes),
        is_cordoned: dir.is_cordoned,
        replicas,
    }
}

fn check_description(response: &wire::DescribeClusterResponse) -> Result<(), ClientError> {
    ClientError::check(|| "cluster".to_owned(), response.error_code, response.error_message.as_deref())
}
