//! Creates the topic, and checks that it keeps its records.

use client::{ClientError, ConfigResource, CreateTopic, MirrorTopic};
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
        match self
            .client()
            .create_topics(&[probe], /* validate_only */ true)
            .await
            .pop()
            .and_then(|(_, outcome)| outcome.err())
        {
            Some(error) if error.is_timeout() => Err(error),
            error => Ok(error.and_then(|error| error.code()) != Some(ErrorCode::TopicAlreadyExists)),
        }
    }

    /// Only a write creates the topic, and a standby's registry leaves that to the mirror link.
    pub(super) async fn create_topic(&self) -> Result<()> {
        if let Some(copy) = self.read_only_copies().await?.pop() {
            let topic = self.topic();
            let link = copy.mark.link;
            return Err(ApiError::not_permitted(format!(
                "The registry is in read-only mode, because this cluster is a standby of mirror link {link}, which may \
                 still copy topic {topic}; write to the registry of the active cluster. To give this cluster schemas of \
                 its own, create the topic with one partition and cleanup.policy=compact"
            )));
        }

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

        match self
            .client()
            .create_topics(&[topic], /* validate_only */ false)
            .await
            .pop()
            .and_then(|(_, outcome)| outcome.err())
        {
            None => tracing::info!(topic = self.topic(), replicas, "created the topic"),
            Some(error) if error.code() == Some(ErrorCode::TopicAlreadyExists) => {}
            Some(error) => return Err(failed(error)),
        }
        Ok(())
    }

    /// Fails if retention would delete schemas, or if other readers would see them in another order.
    pub(super) async fn check_topic(&self) -> Result<()> {
        let name = self.topic();
        let failed = |error: ClientError| self.failure("describe", &error);
        let partition_count = self.client().topic(name).await.map_err(failed)?.partitions.len();
        if partition_count != 1 {
            let message = format!(
                "Topic {name} has {partition_count} partitions, but must have one; delete it if it holds no schemas"
            );
            return Err(ApiError::new(code::STORE, message));
        }

        let described = self
            .client()
            .describe_configs(
                &[ConfigResource::topic(name)],
                Some(&["cleanup.policy".to_owned()]),
                /* with_documentation */ false,
            )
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

    /// Whether a mirror link keeps the topic read-only, or may still create it.
    pub async fn is_mirrored(&self) -> Result<bool> {
        let is_absent = self.last_view().is_some_and(|view| view.topic_id.is_none());
        Ok(self.read_only_copies().await?.iter().any(|copy| is_absent || copy.name == self.topic()))
    }

    async fn read_only_copies(&self) -> Result<Vec<MirrorTopic>> {
        match self.client().describe_mirror_topics().await {
            Ok(topics) => Ok(topics.into_iter().filter(|topic| !topic.mark.link.is_empty()).collect()),
            Err(ClientError::Unsupported { .. }) => Ok(Vec::new()),
            Err(error) => Err(self.failure("describe", &error)),
        }
    }
}
