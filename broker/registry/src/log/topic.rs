//! Creates the topic, and checks that it keeps its records.

use client::{ClientError, ConfigResource, CreateTopic};
use env::Env;
use model::ErrorCode;

use super::Log;
use crate::error::{ApiError, Result, code};

/// Holds the largest schema with JSON's escapes.
const MESSAGE_BYTES_MAX: usize = 4 << 20;
const REPLICAS_DEFAULT_MAX: usize = 3;

impl<E: Env> Log<E> {
    /// Whether the topic does not exist, although a broker's metadata may be stale. Only the controller knows.
    pub(super) async fn is_absent(&self) -> std::result::Result<bool, ClientError> {
        let probe = CreateTopic {
            name: self.topic().to_owned(),
            partition_count: Some(1),
            replication_factor: Some(1),
            ..Default::default()
        };
        match self.client().create_topics(&[probe], true).await.pop().and_then(|(_, outcome)| outcome.err()) {
            Some(error) if error.is_timeout() => Err(error),
            error => Ok(error.and_then(|error| error.code()) != Some(ErrorCode::TopicAlreadyExists)),
        }
    }

    /// Only a write creates the topic, so that a standby's registry leaves that to the mirror link.
    pub(super) async fn create_topic(&self) -> Result<()> {
        let failed = |error: ClientError| self.failure("create", &error);
        let replicas = match self.0.replication_factor {
            Some(count) => count,
            None => self
                .client()
                .describe_cluster()
                .await
                .map_err(failed)?
                .brokers
                .len()
                .min(REPLICAS_DEFAULT_MAX) as i16,
        };
        let configs =
            [("cleanup.policy", "compact".to_owned()), ("max.message.bytes", MESSAGE_BYTES_MAX.to_string())];
        let topic = CreateTopic {
            name: self.topic().to_owned(),
            partition_count: Some(1),
            replication_factor: Some(replicas),
            configs: configs.map(|(key, value)| (key.to_owned(), value)).into(),
            ..Default::default()
        };
        match self.client().create_topics(&[topic], false).await.pop().and_then(|(_, outcome)| outcome.err())
        {
            None => tracing::info!(topic = self.topic(), replicas, "created the topic"),
            Some(error) if error.code() == Some(ErrorCode::TopicAlreadyExists) => {}
            Some(error) => return Err(failed(error)),
        }
        Ok(())
    }

    /// Fails if retention would delete schemas, or if other readers would see them in another order.
    pub(super) async fn check_topic(&self) -> Result<()> {
        let (name, failed) = (self.topic(), |error: ClientError| self.failure("describe", &error));
        let partition_count = self.client().topic(name).await.map_err(failed)?.partitions.len();
        if partition_count != 1 {
            let message = format!(
                "Topic {name} has {partition_count} partitions, but must have one; delete it if it holds no schemas"
            );
            return Err(ApiError::new(code::STORE, message));
        }
        let described = self
            .client()
            .describe_configs(&[ConfigResource::topic(name)], Some(&["cleanup.policy".to_owned()]), false)
            .await;
        for (_, configs) in described {
            if let Some(policy) = configs
                .map_err(failed)?
                .pop()
                .and_then(|config| config.value)
                .filter(|policy| policy != "compact")
            {
                let message = format!(
                    "Topic {name} has cleanup.policy={policy}, which deletes schemas; set cleanup.policy=compact"
                );
                return Err(ApiError::new(code::STORE, message));
            }
        }
        Ok(())
    }

    /// Whether a mirror link keeps the topic read-only.
    pub async fn is_mirrored(&self) -> Result<bool> {
        match self.client().describe_mirror_topics().await {
            Ok(topics) => {
                Ok(topics.iter().any(|topic| topic.name == self.topic() && !topic.mark.link.is_empty()))
            }
            Err(ClientError::Unsupported { .. }) => Ok(false),
            Err(error) => Err(self.failure("describe", &error)),
        }
    }
}
