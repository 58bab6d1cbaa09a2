//! Applies the topic's records to a view.

use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use client::{ClientError, IsolationLevel, OffsetSpec};
use env::Env;
use model::{ErrorCode, Offset, TimestampMs, Uuid};
use records::{BatchHeader, DECOMPRESSED_BYTES_MAX, Record, RecordIter, increment_sequence};

use super::Log;
use super::writer::{Cursor, PRODUCER_ID, WRITE_ID_HEADER};
use crate::store::{State, Written};

const RETRY_INTERVAL: Duration = Duration::from_millis(20);
/// Further skipped records are only counted.
const WARNINGS_MAX: u64 = 100;

/// The state up to an offset of the topic.
#[derive(Clone, Debug, Default)]
pub struct View {
    /// What the records add up to.
    pub state: State,
    /// The offset of the next record.
    pub position: Offset,
    /// How many records could not be read.
    pub skipped_count: u64,
    /// `None` if the topic does not exist.
    pub(super) topic_id: Option<Uuid>,
    /// What follows the last batch that a registry of Ottla wrote, and that batch's time.
    pub(super) cursor: Option<(Cursor, TimestampMs)>,
}

impl<E: Env> Log<E> {
    /// Cancel-safe: `view` only ever advances by whole batches.
    pub(super) async fn read_to_end(&self, view: &mut View) -> Result<(), ClientError> {
        loop {
            match self.try_read_to_end(view).await {
                Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {
                    if self.is_absent().await? {
                        if view.topic_id.is_some() {
                            tracing::warn!(
                                topic = self.topic(),
                                "the topic was deleted; all schemas are gone, and ids start again"
                            );
                        }
                        *view = View::default();
                        return Ok(());
                    }
                }
                Err(error) if error.code() == Some(ErrorCode::OffsetOutOfRange) => *view = View::default(),
                result => return result,
            }
            self.client().env().sleep(RETRY_INTERVAL).await;
        }
    }

    async fn try_read_to_end(&self, view: &mut View) -> Result<(), ClientError> {
        let topic_id = self.client().topic(self.topic()).await?.id;
        let end = self.offset(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
        if view.topic_id != Some(topic_id) || end < view.position {
            if view.topic_id.is_some() {
                tracing::warn!(
                    topic = self.topic(),
                    "the topic was created again or truncated; loading it again"
                );
            }
            let position = self.offset(OffsetSpec::Earliest, IsolationLevel::ReadCommitted).await?;
            *view = View { topic_id: Some(topic_id), position, ..View::default() };
        }

        let env = self.client().env();
        let mut advanced_at = env.now();
        while view.position < end {
            let fetched = self.client().fetch_batches(&self.0.partition, view.position).await?;
            let corrupt = |error: records::BatchError| ClientError::Corrupt {
                partition: fetched.partition.to_string(),
                reason: error.to_string(),
            };
            for batch in fetched.committed_batches().map_err(corrupt)? {
                self.apply_batch(view, &batch);
            }

            if fetched.next_offset > view.position {
                view.position = fetched.next_offset;
                advanced_at = env.now();
            } else if env.now() < advanced_at + super::READ_LIMIT {
                env.sleep(RETRY_INTERVAL).await;
            } else {
                return Err(ClientError::NotAvailable(format!(
                    "its leader returns no records at offset {}, although it ended at {end}",
                    view.position
                )));
            }
        }
        Ok(())
    }

    pub(super) async fn offset(
        &self,
        spec: OffsetSpec,
        isolation: IsolationLevel,
    ) -> Result<Offset, ClientError> {
        let requested = [(self.0.partition.clone(), spec)].into();
        let listed = self.client().list_offsets(&requested, isolation).await.pop();
        let offset = listed.map(|(_, listed)| listed).transpose()?.and_then(|listed| listed.offset);
        offset.ok_or_else(|| {
            ClientError::NotAvailable(format!("partition {} reported no offset", self.0.partition))
        })
    }

    fn apply_batch(&self, view: &mut View, batch: &Bytes) {
        let mut offset = view.position;
        let mut is_by_ottla = false;
        if let Ok(header) = BatchHeader::parse(batch) {
            offset = header.base_offset;
            is_by_ottla = header.producer_id == PRODUCER_ID;
            if is_by_ottla {
                let cursor = Cursor {
                    epoch: header.producer_epoch.0,
                    sequence: increment_sequence(header.last_sequence(), 1),
                };
                view.cursor = Some((cursor, header.max_timestamp));
            }
        }

        let applied = RecordIter::new(batch, DECOMPRESSED_BYTES_MAX).and_then(|mut records| {
            records.try_for_each(|record| record.map(|record| self.apply_record(view, &record, is_by_ottla)))
        });
        if let Err(error) = applied {
            self.skip(view, offset, &format!("its batch cannot be decoded: {error}"));
        }
    }

    fn apply_record(&self, view: &mut View, record: &Record, is_by_ottla: bool) {
        if record.offset < view.position {
            return;
        }

        for header in record.headers.iter().filter(|header| header.key == WRITE_ID_HEADER) {
            let id =
                header.value.as_ref().and_then(|id| u64::from_str_radix(str::from_utf8(id).ok()?, 16).ok());
            // It fails for the writes of other replicas.
            let _ =
                self.0.awaited_write.compare_exchange(id.unwrap_or(0), 0, Ordering::SeqCst, Ordering::SeqCst);
        }

        let key = record.key.as_deref().ok_or_else(|| "it has no key".to_owned());
        let written = Written { timestamp: record.timestamp.0, is_by_ottla };
        if let Err(reason) = key.and_then(|key| view.state.apply(key, record.value.as_deref(), written)) {
            self.skip(view, record.offset, &reason);
        }
    }

    fn skip(&self, view: &mut View, offset: Offset, reason: &str) {
        view.skipped_count += 1;
        if view.skipped_count <= WARNINGS_MAX {
            let reason = &reason[..reason.floor_char_boundary(300)];
            tracing::warn!(
                topic = self.topic(),
                offset = offset.0,
                reason,
                "skipped a record that cannot be read; it stays in the topic"
            );
        }
    }
}
