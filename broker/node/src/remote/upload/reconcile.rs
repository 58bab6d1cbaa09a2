//! What a leader does where its log and its head differ: it takes the head's records, truncates the head, or leaves both
//! to an administrator. Decision 0026 has the table of cases.

use env::{Env, PutCondition};
use model::Offset;
use remote::{Resolution, Serving, Writer, keys};

use super::head_writer::HeadWriter;
use crate::remote::ownership::takeover_advice;
use crate::remote::read::LogShape;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// After this many failed passes, a former leader would have learned of its successor.
const LASTING_FAILURE_COUNT: u32 = 6;

/// How a log relates to its head after they were compared.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reconciled {
    /// The log has all of the head's records.
    HeadIsPrefix,
    /// The log must take the head's records before its leader serves.
    LogMustAdopt,
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Fails if a later leader or owner has written the head.
    pub(super) async fn refuse_later_writer(&self) -> Result<(), RemoteError> {
        if self.head.writer <= self.writer {
            return Ok(());
        }
        if self.head.writer.generation > self.writer.generation {
            self.uploads.ownership.confirm_ownership().await?;
        }

        let Writer { generation, epoch } = self.head.writer;
        let what = format!("was written by a later leader (generation {generation}, epoch {epoch})");
        let is_lasting =
            self.partition.remote().upload.progress.lock().failures.count >= LASTING_FAILURE_COUNT;
        Err(if is_lasting { self.store_conflict(&what).await } else { self.conflict(&what) })
    }

    /// Makes the head a prefix of the log, unless the log must take its records instead.
    pub(crate) async fn reconcile(
        &mut self,
        log: &LogShape,
        serving: Serving,
    ) -> Result<Reconciled, RemoteError> {
        let mut divergence = log.divergence(&self.head);
        if let Some(offset) = divergence {
            match self.resolve(log, offset, serving).await? {
                Resolution::Adopt => return Ok(Reconciled::LogMustAdopt),
                Resolution::Truncate => {}
                Resolution::Conflict => {
                    return Err(self.store_conflict(&format!("differs from offset {offset} on")).await);
                }
            }
        }

        // A rebuild replaces the head, and with it the writer.
        let is_takeover = self.is_takeover();
        if Box::pin(self.rebuild(log)).await? {
            divergence = log.divergence(&self.head);
        }

        let truncation = match self.uploads.agreed_end(self.partition, &self.head, log).await? {
            // Equal epochs do not prove the rest, which is uploaded again.
            Some(agreed) => divergence.map(|offset| offset.min(agreed.max(log.local_start))),
            None if self.is_takeover() => Some(log.local_start),
            None => return Err(self.store_conflict("has other records in the same leader epoch").await),
        };

        let end = truncation.unwrap_or(self.head.end()).max(log.offsets.start);
        if end < log.local_start {
            return Err(self.uploads.reads.gap(self.partition, end..log.local_start));
        }

        if let Some(offset) = truncation {
            tracing::warn!(partition = %self.partition.topic_partition(), from = self.head.end().0, to = offset.0,
                "truncating a partition in the bucket, because its replicas have lost those records; the objects are kept \
                 for ottla.remote.delete.delay.ms");
            self.truncate(offset).await?;
            if is_takeover {
                Box::pin(self.withdraw_foreign_aborts(log)).await?;
            }
            self.commit().await?;
        }
        Ok(Reconciled::HeadIsPrefix)
    }

    /// Whether an earlier owner of the bucket has written the head.
    pub(super) fn is_takeover(&self) -> bool {
        self.head.writer.generation < self.writer.generation
    }

    /// Decides about a divergence at `offset`.
    async fn resolve(
        &self,
        log: &LogShape,
        offset: Offset,
        serving: Serving,
    ) -> Result<Resolution, RemoteError> {
        let continues = serving == Serving::Begun || offset < log.offsets.end;
        let own_epoch = if continues { log.epochs.epoch_at(offset) } else { None };
        let resolution = self.head.resolve(self.writer, own_epoch, serving);

        let key = keys::conflict(&self.folder, self.head.random);
        let had_conflict = self.uploads.store.get(&key, |_| Ok::<_, String>(())).await?.is_some();
        let adopts_into_empty_log = resolution == Resolution::Adopt && log.epochs.latest().is_none();
        if !had_conflict || adopts_into_empty_log {
            return Ok(resolution);
        }

        // The log has been served since that conflict, so a later leader decides no differently.
        Ok(if self.is_takeover() { Resolution::Truncate } else { Resolution::Conflict })
    }

    /// The error for a conflict, unless the leadership has ended. `what` completes "the copy in the bucket".
    fn conflict(&self, what: &str) -> RemoteError {
        if let Err(error) = self.check_leadership() {
            return error;
        }

        let message = format!(
            "the copy of {} in {} {what}, as after a restore of older volumes; to keep the brokers' records and discard \
             the differing ones in the bucket, {}",
            self.partition.topic_partition(),
            self.uploads.context.config.bucket,
            takeover_advice(self.head.writer.generation.max(self.writer.generation))
        );
        RemoteError::new(RemoteErrorKind::Conflict, message)
    }

    /// Like [`HeadWriter::conflict`], and makes it outlast this leadership.
    async fn store_conflict(&self, what: &str) -> RemoteError {
        let error = self.conflict(what);
        if error.kind != RemoteErrorKind::Conflict {
            return error;
        }

        let key = keys::conflict(&self.folder, self.head.random);
        match self.uploads.store.put(&key, vec![error.message.clone().into()], PutCondition::IfAbsent).await {
            Err(failure) if failure.kind != RemoteErrorKind::Retry => failure,
            // It is stored now, or was before.
            _ => error,
        }
    }
}
