//! The coordinator's requests to the controller, to leaders and to group coordinators.

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use image::{BackupKey, MetadataImage, RestorePhase};
use model::{ErrorCode, NodeId, PartitionIndex};
use remote::{GroupOffset, decode_items};
use restore::reasons;
use wire::alter_backup_state_request::BackupStateValue;
use wire::check_backup_partitions_response::CheckedBackupPartition;
use wire::{
    AlterBackupStateRequest, CheckBackupPartitionsRequest, CopyGroupOffsetsRequest, CreateTopicsRequest,
};

use super::leader::unavailable;
use super::status::shortened;
use super::{Backup, Problem, RETRY_BACKOFF};
use crate::coordinators::{OFFSETS_TOPIC, offsets_topic};

const METADATA_INTERVAL: Duration = Duration::from_millis(10);
/// About how many records, values or partitions one request has.
pub(super) const REQUEST_ITEM_COUNT: usize = 1000;

impl<E: Env> Backup<E> {
    /// Has no effect unless the cluster is in `phase`.
    pub(super) async fn alter(
        &self,
        phase: Option<RestorePhase>,
        mut request: AlterBackupStateRequest,
    ) -> Result<(), Problem> {
        const ACTION: &str = "write to the metadata log";
        request.restore_phase = phase.map_or("", RestorePhase::name).to_owned();

        self.attempt(|| async {
            let sent = self.controller.request(&request, |context| {
                controller::decide_alter_backup_state(context, &request, &mut || self.node.env.random_u64())
            });
            let response = sent.await.map_err(|error| failed(ACTION, error))?;
            if ErrorCode::from_code(response.error_code) == ErrorCode::PolicyViolation
                && !request.topic_changes.is_empty()
            {
                return Err(Problem::new(
                    reasons::POLICY_VIOLATION,
                    response.error_message.unwrap_or_default(),
                ));
            }
            check(ACTION, response.error_code, response.error_message)
        })
        .await
    }

    /// Sets keys of the backup's state. An empty value removes its key.
    pub(super) async fn send_values(
        &self,
        phase: Option<RestorePhase>,
        values: Vec<(String, String)>,
    ) -> Result<(), Problem> {
        for chunk in values.chunks(REQUEST_ITEM_COUNT) {
            let values = chunk
                .iter()
                .map(|(key, value)| BackupStateValue { key: key.clone(), value: shortened(value) });
            self.alter(phase, AlterBackupStateRequest { values: values.collect(), ..Default::default() })
                .await?;
        }
        Ok(())
    }

    /// Stores values at once, and waits until this broker has them. Then it has all earlier metadata too.
    pub(super) async fn store_in(
        &self,
        phase: Option<RestorePhase>,
        values: &[(BackupKey, String)],
    ) -> Result<(), Problem> {
        let named = values.iter().map(|(key, value)| (key.name().to_owned(), value.clone()));
        self.send_values(phase, named.collect()).await?;

        self.await_metadata(|image| {
            values.iter().all(|(key, value)| image.backup_text(key.name()).unwrap_or("") == shortened(value))
        })
        .await
    }

    /// Like [`Backup::store_in`], in a cluster that serves.
    pub(super) async fn store(&self, values: &[(BackupKey, String)]) -> Result<(), Problem> {
        let phase = self.metadata.image().restore_phase();
        self.store_in(phase, values).await
    }

    pub(super) async fn await_metadata(&self, holds: impl Fn(&MetadataImage) -> bool) -> Result<(), Problem> {
        let deadline = self.node.env.now() + self.node.config.request_timeout;
        while !holds(&self.metadata.image()) {
            if self.node.env.now() >= deadline {
                let id = self.node.config.node_id;
                return Err(Problem::waiting(format!("the metadata of broker {id} is behind")));
            }
            self.node.env.sleep(METADATA_INTERVAL).await;
        }
        Ok(())
    }

    /// Sends each leader its part of a request, and returns the results in the request's order.
    pub(super) async fn poll_leaders(
        &self,
        image: &MetadataImage,
        request: CheckBackupPartitionsRequest,
    ) -> Vec<CheckedBackupPartition> {
        let mut positions: BTreeMap<NodeId, Vec<usize>> = BTreeMap::new();
        for (position, requested) in request.partitions.iter().enumerate() {
            let partition = image.partition(requested.topic_id, PartitionIndex(requested.partition));
            positions.entry(partition.map_or(NodeId::NONE, |it| it.leader)).or_default().push(position);
        }

        let polls =
            Vec::from_iter(positions.iter().map(|(leader, led)| self.poll_leader(*leader, &request, led)));
        let responses = futures::future::join_all(polls).await;

        let mut results = vec![CheckedBackupPartition::default(); request.partitions.len()];
        for (position, result) in positions.values().flatten().zip(responses.into_iter().flatten()) {
            results[*position] = result;
        }
        results
    }

    /// One result for each of these positions in `all`.
    async fn poll_leader(
        &self,
        leader: NodeId,
        all: &CheckBackupPartitionsRequest,
        positions: &[usize],
    ) -> Vec<CheckedBackupPartition> {
        let mut results = Vec::new();
        for chunk in positions.chunks(REQUEST_ITEM_COUNT) {
            let request = CheckBackupPartitionsRequest {
                is_restore: all.is_restore,
                measures_oldest: all.measures_oldest,
                erased_time_ms: all.erased_time_ms,
                point: all.point.clone(),
                partitions: chunk.iter().map(|position| all.partitions[*position].clone()).collect(),
            };

            match self.send_to_leader(leader, request).await {
                Ok(more) => results.extend(more),
                Err(cause) => {
                    let rest = &positions[results.len()..];
                    results
                        .extend(rest.iter().map(|position| unavailable(&all.partitions[*position], &cause)));
                    break;
                }
            }
            records::pause().await;
        }
        results
    }

    /// Any replica responds, but only a leader is ever done.
    pub(super) async fn send_to_leader(
        &self,
        leader: NodeId,
        request: CheckBackupPartitionsRequest,
    ) -> Result<Vec<CheckedBackupPartition>, String> {
        if leader == NodeId::NONE {
            return Err("it has no leader; start its brokers".to_owned());
        }
        if leader == self.node.config.node_id && request.measures_oldest {
            return Ok(self.measure_partitions(&request).await.partitions);
        }
        if leader == self.node.config.node_id {
            return Ok(self.check_partitions(&request).partitions);
        }

        let count = request.partitions.len();
        let response = self
            .brokers
            .request(leader, |_| request)
            .await
            .map_err(|error| format!("broker {leader}: {error}"))?;
        if response.partitions.len() != count {
            let code = ErrorCode::from_code(response.error_code);
            return Err(format!("broker {leader} refuses the request with {code}"));
        }
        Ok(response.partitions)
    }

    /// Creates `__consumer_offsets` if necessary, and returns its partition count.
    pub(super) async fn require_offsets_topic(&self) -> Result<i32, Problem> {
        const ACTION: &str = "create __consumer_offsets with offsets.topic.replication.factor";
        loop {
            if let Some(topic) = self.metadata.image().topic(OFFSETS_TOPIC) {
                return Ok(topic.partitions.len() as i32);
            }

            let request =
                CreateTopicsRequest { topics: vec![offsets_topic(&self.node.config)], ..Default::default() };
            let sent = self.controller.request(&request, |context| {
                controller::decide_create_topics(context, &request, &mut || self.node.env.random_u64())
            });
            for topic in sent.await.map_err(|error| failed(ACTION, error))?.topics {
                if topic.error_code != ErrorCode::TopicAlreadyExists.code() {
                    check(ACTION, topic.error_code, topic.error_message)?;
                }
            }
            self.await_metadata(|image| image.topic(OFFSETS_TOPIC).is_some()).await?;
        }
    }

    /// Retries until the current leader of the request's partition has handled it, or fails with the cause once the
    /// `patience` is over.
    pub(super) async fn copy_offsets(
        &self,
        mut request: CopyGroupOffsetsRequest,
        patience: Option<Duration>,
    ) -> Result<Vec<GroupOffset>, String> {
        let deadline = patience.map(|patience| self.node.env.now() + patience);
        loop {
            let cause = match self.try_copy_offsets(&mut request).await {
                Ok(offsets) => return Ok(offsets),
                Err(problem) => problem.detail,
            };
            if deadline.is_some_and(|deadline| self.node.env.now() >= deadline) {
                return Err(cause);
            }

            let problem = Problem::waiting(format!("waiting to copy group offsets: {cause}"));
            self.report(problem.for_partition(OFFSETS_TOPIC, request.partition));
            self.node.env.sleep(RETRY_BACKOFF).await;
        }
    }

    pub(super) async fn try_copy_offsets(
        &self,
        request: &mut CopyGroupOffsetsRequest,
    ) -> Result<Vec<GroupOffset>, Problem> {
        let topic = self.metadata.image().topic(OFFSETS_TOPIC).cloned();
        let partition = topic.and_then(|it| it.partitions.get(&PartitionIndex(request.partition)).cloned());
        let partition = partition
            .filter(|it| it.leader != NodeId::NONE)
            .ok_or_else(|| Problem::waiting("it has no leader"))?;
        request.leader_epoch = partition.leader_epoch.0;

        if partition.leader == self.node.config.node_id {
            return self
                .coordinators
                .groups
                .copy_offsets(&self.logs, request)
                .await
                .map_err(coordinator_error);
        }

        let response = self
            .brokers
            .request(partition.leader, |_| request.clone())
            .await
            .map_err(|it| Problem::waiting(it.to_string()))?;
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => decode_items(&response.offsets).map_err(|it| Problem::waiting(it.0)),
            code => Err(coordinator_error(code)),
        }
    }
}

fn failed(action: &str, error: impl std::fmt::Display) -> Problem {
    Problem::waiting(format!("failed to {action}: {error}"))
}

fn coordinator_error(code: ErrorCode) -> Problem {
    match code {
        ErrorCode::NotCoordinator | ErrorCode::CoordinatorLoadInProgress => {
            Problem::waiting("its coordinator is starting")
        }
        ErrorCode::NonEmptyGroup => Problem::new(
            restore::reasons::GROUP_NOT_EMPTY,
            "it has members; stop them, or begin a restore without this group",
        ),
        code => Problem::waiting(code.to_string()),
    }
}

fn check(action: &str, code: i16, message: Option<String>) -> Result<(), Problem> {
    match ErrorCode::from_code(code) {
        ErrorCode::None => Ok(()),
        code => Err(failed(action, message.unwrap_or(code.to_string()))),
    }
}
