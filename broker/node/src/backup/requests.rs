//! The driving broker's requests to the controller and to group coordinators.

use std::time::Duration;

use env::Env;
use image::{BackupKey, MetadataImage, RestorePhase};
use model::{ErrorCode, NodeId, PartitionIndex};
use remote::{GroupOffset, decode_items};
use wire::alter_backup_state_request::BackupStateValue;
use wire::{AlterBackupStateRequest, CopyGroupOffsetsRequest, CreateTopicsRequest};

use super::{Backup, Problem, RETRY_BACKOFF};
use crate::coordinators::{OFFSETS_TOPIC, offsets_topic};

const METADATA_INTERVAL: Duration = Duration::from_millis(10);

fn failed(action: &str, error: impl std::fmt::Display) -> Problem {
    Problem::waiting(format!("failed to {action}: {error}"))
}

fn of_coordinator(code: ErrorCode) -> String {
    match code {
        ErrorCode::NotCoordinator | ErrorCode::CoordinatorLoadInProgress => {
            "its coordinator is starting".to_owned()
        }
        code => code.to_string(),
    }
}

fn check(action: &str, code: i16, message: Option<String>) -> Result<(), Problem> {
    match ErrorCode::from_code(code) {
        ErrorCode::None | ErrorCode::TopicAlreadyExists => Ok(()),
        code => Err(failed(action, message.unwrap_or(code.to_string()))),
    }
}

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
            check(ACTION, response.error_code, response.error_message)
        })
        .await
    }

    /// Stores values, and waits until this broker has the first. Then it has all earlier metadata too.
    pub(super) async fn store(
        &self,
        phase: Option<RestorePhase>,
        values: &[(BackupKey, String)],
    ) -> Result<(), Problem> {
        let stored = values
            .iter()
            .map(|(key, value)| BackupStateValue { key: key.name().to_owned(), value: value.clone() });
        let request = AlterBackupStateRequest { values: stored.collect(), ..Default::default() };
        self.alter(phase, request).await?;
        self.await_metadata(|image| image.backup_value::<String>(values[0].0).as_ref() == Some(&values[0].1))
            .await
    }

    async fn await_metadata(&self, holds: impl Fn(&MetadataImage) -> bool) -> Result<(), Problem> {
        let deadline = self.node.env.now() + self.node.config.request_timeout;
        while !holds(&self.metadata.image()) {
            if self.node.env.now() >= deadline {
                return Err(Problem::waiting(format!(
                    "the metadata of broker {} is behind",
                    self.node.config.node_id
                )));
            }
            self.node.env.sleep(METADATA_INTERVAL).await;
        }
        Ok(())
    }

    /// Creates it if necessary, and returns its partition count.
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
                check(ACTION, topic.error_code, topic.error_message)?;
            }
            self.await_metadata(|image| image.topic(OFFSETS_TOPIC).is_some()).await?;
        }
    }

    /// Retries until the current leader of the request's partition has handled it.
    pub(super) async fn copy_offsets(&self, mut request: CopyGroupOffsetsRequest) -> Vec<GroupOffset> {
        loop {
            match self.try_copy_offsets(&mut request).await {
                Ok(offsets) => return offsets,
                Err(error) => self.report(
                    Problem::waiting(format!("waiting to copy group offsets: {error}"))
                        .of_partition(OFFSETS_TOPIC, request.partition as usize),
                ),
            }
            self.node.env.sleep(RETRY_BACKOFF).await;
        }
    }

    async fn try_copy_offsets(
        &self,
        request: &mut CopyGroupOffsetsRequest,
    ) -> Result<Vec<GroupOffset>, String> {
        let topic = self.metadata.image().topic(OFFSETS_TOPIC).cloned();
        let partition = topic.and_then(|it| it.partitions.get(&PartitionIndex(request.partition)).cloned());
        let partition = partition.filter(|it| it.leader != NodeId::NONE).ok_or("it has no leader")?;
        request.leader_epoch = partition.leader_epoch.0;
        if partition.leader == self.node.config.node_id {
            return self.coordinators.groups.copy_offsets(&self.logs, request).await.map_err(of_coordinator);
        }
        let response =
            self.brokers.request(partition.leader, |_| request.clone()).await.map_err(|it| it.to_string())?;
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => decode_items(&response.offsets).map_err(|it| it.0),
            code => Err(of_coordinator(code)),
        }
    }
}
