//! A share session with one leader. It is opened again after a failure, and when its partitions change.

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use model::Uuid;
use wire::share_acknowledge_request::{AcknowledgePartition, AcknowledgeTopic, ShareAcknowledgeRequest};
use wire::share_fetch_request::{FetchPartition, FetchTopic, ShareFetchRequest};

use super::membership::Member;
use super::{Acquired, Key, Partitions};
use crate::error::Subject;
use crate::{ClientError, Connection};

const OPEN_EPOCH: i32 = 0;
const CLOSE_EPOCH: i32 = -1;
const FETCH_BYTES_MAX: i32 = 8 << 20;
/// If closing takes longer, the connection is closed, which also ends the session.
const CLOSE_LIMIT: Duration = Duration::from_secs(2);
/// The first version of ShareFetch with the acquire mode `record_limit`.
const RECORD_LIMIT_VERSION: i16 = 2;

/// The records of one response, and the errors of its partitions.
pub(super) type Fetched = (Vec<Acquired>, BTreeMap<Key, ClientError>);

pub(super) struct Session<E: Env> {
    connection: Connection<E>,
    member: Member,
    request_timeout: Duration,
    /// The epoch of the next request. While one is in flight it is [`OPEN_EPOCH`], in case that one is cancelled.
    epoch: i32,
    pub(super) partitions: Partitions,
}

impl<E: Env> Session<E> {
    pub(super) fn new(connection: Connection<E>, member: Member, request_timeout: Duration) -> Self {
        Self { connection, member, request_timeout, epoch: OPEN_EPOCH, partitions: Partitions::new() }
    }

    pub(super) fn is_connected(&self) -> bool {
        !self.connection.is_closed()
    }

    pub(super) async fn fetch(
        &mut self,
        partitions: &Partitions,
        records_max: i32,
        wait: Duration,
    ) -> Result<Fetched, ClientError> {
        if self.partitions != *partitions {
            self.epoch = OPEN_EPOCH;
            self.partitions = partitions.clone();
        }

        let epoch = std::mem::replace(&mut self.epoch, OPEN_EPOCH);
        let mut added = BTreeMap::<Uuid, Vec<_>>::new();
        for &(topic, partition_index) in partitions.keys().filter(|_| epoch == OPEN_EPOCH) {
            added.entry(topic).or_default().push(FetchPartition { partition_index, ..Default::default() });
        }

        let version = self.connection.version_of::<ShareFetchRequest>(i16::MAX)?;
        let request = ShareFetchRequest {
            group_id: Some(self.member.group.clone()),
            member_id: Some(self.member.id.clone()),
            share_session_epoch: epoch,
            max_wait_ms: wait.as_millis() as i32,
            min_bytes: 1,
            max_bytes: FETCH_BYTES_MAX,
            max_records: records_max,
            batch_size: records_max,
            share_acquire_mode: (version >= RECORD_LIMIT_VERSION).into(),
            topics: added
                .into_iter()
                .map(|(topic_id, partitions)| FetchTopic { topic_id, partitions })
                .collect(),
            ..Default::default()
        };

        let response = self.connection.request_at(&request, version, wait + self.request_timeout).await?;
        self.advance(epoch, response.error_code, response.error_message.as_deref())?;
        let (mut acquired, mut errors) = Fetched::default();
        for topic in response.responses {
            for data in topic.partitions {
                let key = (topic.topic_id, data.partition_index);
                match partitions.get(&key).map(|partition| Acquired::read(key, partition, data)) {
                    Some(Ok(records)) => acquired.extend(records),
                    Some(Err(error)) => drop(errors.insert(key, error)),
                    None => {}
                }
            }
        }
        Ok((acquired, errors))
    }

    pub(super) async fn acknowledge(&mut self, acquired: &[Acquired]) -> Result<(), ClientError> {
        let epoch = std::mem::replace(&mut self.epoch, OPEN_EPOCH);
        let request = self.acknowledgement(epoch, acquired);
        let response = self.connection.request(&request, self.request_timeout).await?;
        self.advance(epoch, response.error_code, response.error_message.as_deref())?;

        for one in acquired {
            let topics = response.responses.iter().filter(|topic| topic.topic_id == one.key.0);
            let found = topics.flat_map(|topic| &topic.partitions).find(|it| it.partition_index == one.key.1);
            let subject = || Subject::partition(one.partition());
            let found = found.ok_or_else(|| {
                ClientError::NotAvailable(format!(
                    "the response to ShareAcknowledge is missing {}",
                    subject()
                ))
            })?;
            ClientError::check(subject, found.error_code, found.error_message.as_deref())?;
        }
        Ok(())
    }

    pub(super) async fn close(self) {
        if let Err(error) =
            self.connection.request(&self.acknowledgement(CLOSE_EPOCH, &[]), CLOSE_LIMIT).await
        {
            tracing::debug!(%error, "failed to close a share session; it ends with its connection");
        }
    }

    fn acknowledgement(&self, share_session_epoch: i32, acquired: &[Acquired]) -> ShareAcknowledgeRequest {
        let mut topics = BTreeMap::<Uuid, Vec<_>>::new();
        for one in acquired {
            let partition = AcknowledgePartition {
                partition_index: one.key.1,
                acknowledgement_batches: one.acknowledgements(),
            };
            topics.entry(one.key.0).or_default().push(partition);
        }
        ShareAcknowledgeRequest {
            group_id: Some(self.member.group.clone()),
            member_id: Some(self.member.id.clone()),
            share_session_epoch,
            is_renew_ack: false,
            topics: topics
                .into_iter()
                .map(|(topic_id, partitions)| AcknowledgeTopic { topic_id, partitions })
                .collect(),
        }
    }

    /// Continues the session after `epoch`, unless the response has an error.
    fn advance(&mut self, epoch: i32, code: i16, message: Option<&str>) -> Result<(), ClientError> {
        ClientError::check(|| Subject::group(&self.member.group), code, message)?;
        self.epoch = epoch.checked_add(1).unwrap_or(1);
        Ok(())
    }
}
