//! Writes by compare-and-set. All replicas share one producer id, and continue the sequence numbers of the last batch
//! that they have read. Of two batches with the same number, the broker appends only the first.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use client::{IsolationLevel, OffsetSpec};
use env::Env;
use model::{ErrorCode, ProducerEpoch, ProducerId};
use records::{BatchBuilder, Compression, Header};

use super::{Log, View};
use crate::error::{ApiError, Result, code};
use crate::rules::Decision;
use crate::store::{Change, State};

/// Far beyond the ids that a controller hands out.
pub(super) const PRODUCER_ID: ProducerId = ProducerId(0x7fff_0000_0000_0001);
/// Tells a replica whether the batch in the log is its own: the broker acknowledges the loser of a race as a duplicate.
pub(super) const WRITE_ID_HEADER: &str = "ottla.write.id";
const WRITE_LIMIT: Duration = Duration::from_secs(30);
const TRANSACTION_WAIT: Duration = Duration::from_secs(10);
/// After this long, the broker may have forgotten the producer, and compaction its last batches.
const CURSOR_AGE_MAX_MS: i64 = 10 * 60 * 1000;
/// How often a batch is refused, with nothing new in the log, before the sequence starts again.
const REFUSALS_MAX: u32 = 4;
const REFUSAL_BACKOFF: Duration = Duration::from_millis(100);
/// Larger batches are compressed.
const PLAIN_BYTES_MAX: usize = 512 << 10;

/// The epoch and sequence number of the next batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Cursor {
    pub epoch: i16,
    pub sequence: i32,
}

/// What a replica remembers between writes.
#[derive(Default)]
pub(super) struct Writer {
    /// The highest epoch that it has tried to start.
    epoch_tried: i16,
}

impl<E: Env> Log<E> {
    /// Decides on the latest state, and writes the changes unless that has changed; then it decides again.
    pub async fn write<T: Send + 'static>(
        &self,
        decide: impl Fn(&State) -> Decision<T> + Send + Sync + 'static,
    ) -> Result<T> {
        let decide = Arc::new(decide);
        let decide = |view: Arc<View>| {
            let decide = Arc::clone(&decide);
            self.compute(&view, move |state| decide(state))
        };

        // Most registrations find their schema, and need not wait for other writes.
        let view = self.read().await?;
        let mut decided = Some((Arc::clone(&view), decide(view).await?));
        if let Some((_, (_, result))) = decided.take_if(|(_, (changes, _))| changes.is_empty()) {
            return Ok(result);
        }

        let written = async {
            let mut writer = self.0.writing.lock().await;
            let mut is_checked = false;
            let mut is_refreshed = false;
            let mut refusals = 0;
            loop {
                let view = self.read().await?;
                let (changes, result) = match decided.take() {
                    Some((earlier, decision))
                        if (earlier.topic_id, earlier.position) == (view.topic_id, view.position) =>
                    {
                        decision
                    }
                    _ => decide(Arc::clone(&view)).await?,
                };
                if changes.is_empty() {
                    return Ok(result);
                }
                if view.topic_id.is_none() {
                    self.create_topic().await?;
                    continue;
                }
                if !std::mem::replace(&mut is_checked, true) {
                    self.check_topic().await?;
                }

                let cursor = view.cursor.map(|(cursor, _)| cursor).unwrap_or_default();
                let is_old = view.cursor.is_some_and(|(_, time)| {
                    // After the clock has stepped back, the age is unknown.
                    self.client().env().wall_clock().0.saturating_sub(time.0).saturating_abs()
                        > CURSOR_AGE_MAX_MS
                });

                if is_old && !std::mem::replace(&mut is_refreshed, true) {
                    self.append(&view, cursor, &[Change::MaxIds]).await?;
                } else if self.append(&view, cursor, &changes).await? {
                    return Ok(result);
                } else if self.last_view().is_some_and(|after| after.cursor != view.cursor) {
                    self.0.conflicts.fetch_add(1, Ordering::Relaxed);
                    refusals = 0;
                } else if refusals < REFUSALS_MAX {
                    refusals += 1;
                    self.client().env().sleep(REFUSAL_BACKOFF).await;
                } else {
                    self.restart_sequence(&mut writer, &view, cursor).await?;
                    refusals = 0;
                }
            }
        };
        env::timeout(self.client().env(), WRITE_LIMIT, written).await.unwrap_or_else(|| {
            let message = format!("The write to topic {} did not finish within {WRITE_LIMIT:?}, and may still take effect; try again", self.topic());
            Err(ApiError::new(code::TIMEOUT, message))
        })
    }

    /// The broker knows a batch that this replica cannot find, as after records were deleted. A new epoch fences what is
    /// still in flight. Its first batch changes nothing, because it is appended whatever precedes it.
    async fn restart_sequence(&self, writer: &mut Writer, view: &View, cursor: Cursor) -> Result<()> {
        let epoch = cursor.epoch.max(writer.epoch_tried).checked_add(1);
        writer.epoch_tried = epoch.ok_or_else(|| {
            ApiError::new(code::STORE, format!("The producer epochs of topic {} are used up", self.topic()))
        })?;
        tracing::warn!(
            topic = self.topic(),
            epoch,
            "the broker's sequence differs from the topic's; starting a new epoch"
        );
        self.append(view, Cursor { epoch: writer.epoch_tried, sequence: 0 }, &[Change::MaxIds]).await?;
        *self.0.reading.lock().await = Default::default();
        Ok(())
    }

    /// Sends `changes` at `cursor`, reads the topic, and returns whether they are in it.
    async fn append(&self, view: &View, cursor: Cursor, changes: &[Change]) -> Result<bool> {
        let env = self.client().env();
        let write_id = env.random_u64().max(1);
        let mut headers = vec![Header {
            key: WRITE_ID_HEADER.into(),
            value: Some(Bytes::from(format!("{write_id:016x}"))),
        }];
        let mut batch =
            BatchBuilder::new().producer(PRODUCER_ID, ProducerEpoch(cursor.epoch), cursor.sequence);
        for (key, value) in view.state.encode(changes) {
            batch.push(env.wall_clock(), Some(&key), value.as_deref(), &std::mem::take(&mut headers));
        }

        let compression =
            if batch.size_bytes() > PLAIN_BYTES_MAX { Compression::Gzip } else { Compression::None };
        let batches = [(self.0.partition.clone(), batch.compression(compression, None).build())].into();
        self.0.awaited_write.store(write_id, Ordering::SeqCst);

        if let Some((_, Err(error))) = self.client().produce_batches(&batches).await.pop() {
            use ErrorCode::{
                DuplicateSequenceNumber, InvalidProducerEpoch, OutOfOrderSequenceNumber, UnknownProducerId,
                UnknownTopicOrPartition,
            };
            match error.code() {
                Some(
                    OutOfOrderSequenceNumber
                    | DuplicateSequenceNumber
                    | InvalidProducerEpoch
                    | UnknownProducerId
                    | UnknownTopicOrPartition,
                ) => {}
                Some(ErrorCode::PolicyViolation) => {
                    return Err(ApiError::not_permitted(format!(
                        "The registry is in read-only mode ({error}); write to the registry of the active cluster"
                    )));
                }
                Some(ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge) => {
                    return Err(ApiError::new(
                        code::TOO_LARGE,
                        format!(
                            "The change is too large ({error}); raise max.message.bytes of topic {}",
                            self.topic()
                        ),
                    ));
                }
                _ => return Err(self.failure("write to", &error)),
            }
        }

        self.read().await?;
        if self.0.awaited_write.load(Ordering::SeqCst) != 0 {
            self.read_past_transactions().await?;
        }

        Ok(self.0.awaited_write.swap(0, Ordering::SeqCst) == 0)
    }

    /// Another producer's open transaction hides the batches that follow it.
    async fn read_past_transactions(&self) -> Result<()> {
        let env = self.client().env();
        let deadline = env.now() + TRANSACTION_WAIT;
        let end = || self.offset(OffsetSpec::Latest, IsolationLevel::ReadUncommitted);

        // If the topic is gone, the caller's next read finds that.
        while let Ok(end) = end().await
            && self.read().await?.position < end
        {
            if env.now() > deadline {
                let message = format!(
                    "Topic {} has an open transaction, so the write may take effect only when that ends; find it with \
                     `ottla transactions list`",
                    self.topic()
                );
                return Err(ApiError::new(code::TIMEOUT, message));
            }
            env.sleep(REFUSAL_BACKOFF).await;
        }
        Ok(())
    }
}
