//! A member of a share group with a dead-letter queue, for tests on any simulated cluster.

use std::time::Duration;

use client::{
    AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource, CreateTopic, Fetcher, FetcherConfig,
    Lane, OffsetKind, UpgradeType,
};
use env::Env;
use model::{NodeId, Offset, PartitionIndex, TopicPartition};
use records::Record;
use sim::SimEnv;
use wire::ShareFetchRequest;
use wire::share_fetch_request::{AcknowledgementBatch, FetchPartition, FetchTopic};

use crate::TOPIC;

pub(crate) const GROUP: &str = "workers";
pub(crate) const QUEUE: &str = "dlq.workers";
pub(crate) const TOPIC_KEY: &str = "errors.deadletterqueue.topic.name";
pub(crate) const COPY_KEY: &str = "errors.deadletterqueue.copy.record.enable";
pub(crate) const ENABLE_KEY: &str = "errors.deadletterqueue.group.enable";

pub(crate) const ACCEPT: i8 = 1;
pub(crate) const RELEASE: i8 = 2;
pub(crate) const REJECT: i8 = 3;

/// Longer than a broker waits to retry or report a failed write.
const SETTLE_TIME: Duration = Duration::from_secs(15);

/// Reads the first partition of [`TOPIC`].
pub(crate) struct Worker(pub(crate) Client<SimEnv>);

pub(crate) fn first_partition(topic: &str) -> TopicPartition {
    TopicPartition::new(topic, PartitionIndex(0))
}

impl Worker {
    /// Creates the group at offset 0, with copies to [`QUEUE`], which does not exist yet.
    pub(crate) async fn start(client: &Client<SimEnv>) -> Self {
        let worker = Self(client.clone());
        client
            .update_features(&[("share.version".to_owned(), (2, UpgradeType::Upgrade))].into())
            .await
            .unwrap();
        worker.set(ConfigResource::group(GROUP), TOPIC_KEY, QUEUE).await.unwrap();
        worker.set(ConfigResource::group(GROUP), COPY_KEY, "true").await.unwrap();
        worker.reset(0).await;
        worker
    }

    pub(crate) async fn reset(&self, offset: i64) {
        self.reset_in(GROUP, TOPIC, offset).await;
    }

    pub(crate) async fn reset_in(&self, group: &str, topic: &str, offset: i64) {
        let starts = [(first_partition(topic), Offset(offset).into())].into();
        self.0.set_group_offsets(OffsetKind::Share, group, &starts).await.remove(0).1.unwrap();
    }

    pub(crate) async fn set(
        &self,
        resource: ConfigResource,
        key: &str,
        value: &str,
    ) -> Result<(), ClientError> {
        let change =
            AlterConfig { name: key.to_owned(), op: AlterConfigOp::Set, value: Some(value.to_owned()) };
        self.0.incremental_alter_configs(&[(resource, vec![change])].into(), false).await.remove(0).1?;
        self.0.env().sleep(Duration::from_secs(1)).await;
        Ok(())
    }

    pub(crate) async fn create_queue(&self, leader: i32, configs: &[(&str, &str)]) {
        self.create_named_queue(QUEUE, leader, configs).await;
    }

    pub(crate) async fn create_named_queue(&self, name: &str, leader: i32, configs: &[(&str, &str)]) {
        let configs = [(ENABLE_KEY, "true")].iter().chain(configs);
        let topic = CreateTopic {
            name: name.to_owned(),
            assignments: vec![vec![NodeId(leader)]],
            configs: configs.map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect(),
            ..Default::default()
        };
        self.0.create_topics(&[topic], false).await.remove(0).1.unwrap();
    }

    /// Acquires one record for each type, and acknowledges it with that.
    pub(crate) async fn acknowledge(&self, types: &[i8]) {
        self.acknowledge_in(GROUP, TOPIC, types).await;
    }

    pub(crate) async fn acknowledge_in(&self, group: &str, topic: &str, types: &[i8]) {
        let topic = self.0.topic(topic).await.unwrap();
        let connection = self.0.broker(topic.partitions[0].leader, Lane::Fetch).await.unwrap();
        let send = async |request: &ShareFetchRequest| {
            connection
                .send(request, 2)
                .unwrap()
                .wait()
                .await
                .unwrap()
                .responses
                .remove(0)
                .partitions
                .remove(0)
        };

        let mut request = ShareFetchRequest {
            group_id: Some(group.to_owned()),
            member_id: Some("member".to_owned()),
            max_wait_ms: 20_000,
            max_records: types.len() as i32,
            share_acquire_mode: 1,
            topics: vec![FetchTopic { topic_id: topic.id, partitions: vec![FetchPartition::default()] }],
            ..Default::default()
        };
        let acquired = send(&request).await.acquired_records.remove(0);

        request.share_session_epoch = -1;
        request.topics[0].partitions[0].acknowledgement_batches = vec![AcknowledgementBatch {
            first_offset: acquired.first_offset,
            last_offset: acquired.last_offset,
            acknowledge_types: types.to_vec(),
        }];
        assert_eq!(send(&request).await.acknowledge_error_code, 0);
    }

    /// The group's start offset, once the broker has done what it can.
    pub(crate) async fn settled_start(&self) -> i64 {
        self.settled_start_in(GROUP, TOPIC).await
    }

    pub(crate) async fn settled_start_in(&self, group: &str, topic: &str) -> i64 {
        self.0.env().sleep(SETTLE_TIME).await;
        let mut offsets = self.0.describe_share_offsets(group).await.unwrap();
        offsets.remove(&first_partition(topic)).unwrap().unwrap().start.unwrap().0
    }

    pub(crate) async fn dead_letters(&self) -> Vec<Record> {
        let mut fetcher = Fetcher::new(self.0.clone(), FetcherConfig::default());
        fetcher.assign(first_partition(QUEUE), Offset(0));
        let fetched = fetcher.poll(SETTLE_TIME).await;
        fetched.partitions.iter().flat_map(|it| it.records()).map(Result::unwrap).collect()
    }

    /// The size of each dead letter's value.
    pub(crate) async fn copied_sizes(&self) -> Vec<Option<usize>> {
        self.dead_letters().await.iter().map(|it| Some(it.value.as_ref()?.len())).collect()
    }
}
