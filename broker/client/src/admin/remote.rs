//! Tiered storage as the brokers see it, through Ottla's own API DescribeRemoteStorage.

use std::time::Duration;

use env::Env;
use futures::future::join_all;
use model::{NodeId, Offset, PartitionIndex, TopicPartition};
use wire::DescribeRemoteStorageRequest;
use wire::describe_remote_storage_response::DescribedRemoteReplica;

use crate::client::Route;
use crate::{BackupState, Client, ClientError, RestoreState, RetentionHold, TopicRestoreState};

/// A broker returns up to 1,000 replicas on each.
const PAGE_COUNT_MAX: usize = 1000;
const OTHER_OWNER: &str = "BucketOwnedByOtherCluster";

/// Which replicas to describe. Those of topics without the right `Describe` are left out.
#[derive(Clone, Copy, Debug)]
pub enum RemoteSelection<'a> {
    /// None, which keeps the response small.
    None,
    /// Those of all topics that are tiered or backed up.
    All,
    /// Those of these topics, if they are tiered or backed up.
    Topics(&'a [String]),
}

/// A broker's response.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "there is one for each broker")]
pub enum RemoteStorage {
    /// It is Apache Kafka, or a release without tiered storage.
    Unsupported,
    /// It has no `ottla.remote.url`.
    NoBucket,
    /// It has a bucket.
    Bucket(RemoteReport),
}

/// The response of a broker with a bucket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteReport {
    /// Whether the cluster has `ottla.remote.version` 1.
    pub is_enabled: bool,
    /// `None` without the right `Describe` on the cluster.
    pub bucket: Option<BucketState>,
    /// In order, without those whose disk is stalled.
    pub replicas: Vec<RemoteReplica>,
}

/// A bucket as one broker sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BucketState {
    /// Without credentials.
    pub url: String,
    /// Whether the first check has ended.
    pub is_checked: bool,
    /// The generation of its owner, if that is known.
    pub generation: Option<u32>,
    /// Why nothing is uploaded. That another cluster owns the bucket is no problem of a drill.
    pub problem: Option<RemoteProblem>,
    /// How many of the broker's replicas have a problem, whichever were selected.
    pub partition_problem_count: u32,
    /// The first of those. Its message names the partition.
    pub first_partition_problem: Option<RemoteProblem>,
    /// [`Recovery`](crate::Recovery) merges those of all brokers.
    pub backup: BackupState,
    /// `None` unless the cluster was created by a restore.
    pub restore: Option<RestoreState>,
    /// Whether the cluster was restored and only reads the bucket.
    pub is_drill: bool,
    /// Whether the cluster would have been restored, but its bucket had no backup.
    pub has_started_empty: bool,
    /// The topics that a restore of their own has created, or is creating.
    pub topic_restores: Vec<TopicRestoreState>,
    /// The restored topics whose retention is held.
    pub retention_holds: Vec<RetentionHold>,
}

/// Why records cannot be uploaded or read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteProblem {
    /// Such as `BucketNotFound`.
    pub reason: String,
    /// What failed, and what to do.
    pub message: String,
}

/// A replica of a partition that is tiered or backed up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteReplica {
    /// Its partition.
    pub partition: TopicPartition,
    /// Only the leader knows the remote size and the lag.
    pub is_leader: bool,
    /// Otherwise the bucket has only its backup.
    pub is_tiered: bool,
    /// The first offset of the log.
    pub log_start_offset: Offset,
    /// The first offset on the disk.
    pub local_start_offset: Offset,
    /// The size on the disk.
    pub local_bytes: u64,
    /// The offset after the uploaded records, if it is known.
    pub uploaded_end: Option<Offset>,
    /// The size in the bucket, if it is known.
    pub remote_bytes: Option<u64>,
    /// The size of the records that are not known to be uploaded.
    pub lag_bytes: u64,
    /// How long the oldest of them has waited.
    pub lag: Duration,
    /// Why it cannot be uploaded or read.
    pub problem: Option<RemoteProblem>,
}

impl RemoteStorage {
    /// The report, if the broker has a bucket.
    pub fn report(&self) -> Option<&RemoteReport> {
        if let Self::Bucket(report) = self { Some(report) } else { None }
    }
}

impl<E: Env> Client<E> {
    /// Asks every broker that is not fenced.
    pub async fn describe_remote_storage_of_all(
        &self,
        selection: RemoteSelection<'_>,
    ) -> Result<Vec<(NodeId, Result<RemoteStorage, ClientError>)>, ClientError> {
        let brokers = self.describe_cluster().await?.brokers.into_iter();
        let ids: Vec<_> =
            brokers.filter_map(|(broker, is_fenced)| (!is_fenced).then_some(broker.id)).collect();
        Ok(join_all(
            ids.into_iter().map(|id| async move { (id, self.describe_remote_storage(id, selection).await) }),
        )
        .await)
    }

    /// Describes a broker's bucket and its selected replicas.
    pub async fn describe_remote_storage(
        &self,
        broker: NodeId,
        selection: RemoteSelection<'_>,
    ) -> Result<RemoteStorage, ClientError> {
        let topics = match selection {
            RemoteSelection::None => Some(Vec::new()),
            RemoteSelection::All => None,
            RemoteSelection::Topics(names) => Some(names.to_vec()),
        };
        let mut request = DescribeRemoteStorageRequest { topics, ..Default::default() };
        let mut bucket = None;
        let mut replicas = Vec::new();
        for _ in 0..PAGE_COUNT_MAX {
            let page = match self.call(Route::Broker(broker), i16::MAX, |_| request.clone(), |_| Ok(())).await
            {
                Err(ClientError::Unsupported { .. }) => return Ok(RemoteStorage::Unsupported),
                Ok(page) if !page.has_bucket => return Ok(RemoteStorage::NoBucket),
                page => page?,
            };

            let is_drill = page.restore.as_ref().is_some_and(|restore| restore.is_drill);
            bucket = bucket.or(page.url.map(|url| BucketState {
                url,
                is_checked: page.is_checked,
                generation: page.generation.try_into().ok(),
                problem: problem(page.reason, page.detail).filter(|it| !is_drill || it.reason != OTHER_OWNER),
                partition_problem_count: page.partition_problem_count.unsigned_abs(),
                first_partition_problem: problem(page.partition_reason, page.partition_detail),
                backup: page.backup.map(BackupState::from_described).unwrap_or_default(),
                restore: page.restore.map(RestoreState::from_described),
                is_drill,
                has_started_empty: page.has_started_empty,
                retention_holds: page
                    .retention_holds
                    .into_iter()
                    .map(RetentionHold::from_described)
                    .collect(),
                topic_restores: page
                    .topic_restores
                    .into_iter()
                    .map(TopicRestoreState::from_described)
                    .collect(),
            }));

            let next =
                page.replicas.last().map(|last| (last.topic.clone(), last.partition.saturating_add(1)));
            replicas.extend(page.replicas.into_iter().map(replica));

            match next.filter(|_| page.has_more) {
                Some(next) => (request.first_topic, request.first_partition) = next,
                None => {
                    return Ok(RemoteStorage::Bucket(RemoteReport {
                        is_enabled: page.is_enabled,
                        bucket,
                        replicas,
                    }));
                }
            }
        }

        Err(ClientError::LimitReached(format!(
            "broker {broker} has more than {PAGE_COUNT_MAX} pages of tiered replicas"
        )))
    }
}

pub(super) fn problem(reason: String, message: String) -> Option<RemoteProblem> {
    (!reason.is_empty()).then_some(RemoteProblem { reason, message })
}

fn replica(described: DescribedRemoteReplica) -> RemoteReplica {
    RemoteReplica {
        partition: TopicPartition::new(&described.topic, PartitionIndex(described.partition)),
        is_leader: described.is_leader,
        is_tiered: described.is_tiered,
        log_start_offset: Offset(described.log_start_offset),
        local_start_offset: Offset(described.local_start_offset),
        local_bytes: described.local_bytes.unsigned_abs(),
        uploaded_end: Some(Offset(described.uploaded_end_offset)).filter(|end| end.0 >= 0),
        remote_bytes: described.remote_bytes.try_into().ok(),
        lag_bytes: described.lag_bytes.unsigned_abs(),
        lag: Duration::from_millis(described.lag_ms.unsigned_abs()),
        problem: problem(described.reason, described.detail),
    }
}
