//! What the bucket gives to a replica that lacks records: a new follower, or a leader after a loss.

use env::Env;
use image::MirrorTruncation;
use model::{LeaderEpoch, Offset};
use remote::{EndState, Head, Serving, Writer};
use storage::RemoteHistory;

use super::Restores;
use crate::remote::context::with_log;
use crate::remote::ownership::Role;
use crate::remote::read::LogShape;
use crate::remote::upload::Reconciled;
use crate::remote::upload::{HeadWriter, Leadership};
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// How much of its partition the log of an elected leader has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LogExtent {
    /// All, unless it has lost records.
    Whole,
    /// Only what a restore or a download has given it so far.
    Partial,
}

/// What a leader must do before it accepts writes.
#[derive(Default)]
pub(crate) struct Recovery {
    /// Get the records that it lacks.
    pub(crate) adopted: Option<Adoption>,
    /// Abort the open transactions that began before this offset.
    pub(crate) uploaded_end: Offset,
}

/// How a log gets the records of its head.
pub(crate) enum Adoption {
    /// A tiered one restarts after them.
    Continue(RemoteHistory),
    /// Any other is truncated to this offset, or restarted there if it is before the head, and downloads the rest.
    Download(Offset, Box<Head>),
}

impl<E: Env, P: RemoteOwner<E>> Restores<E, P> {
    /// The history up to the last record that the leader knows to be uploaded.
    pub(crate) async fn history_through(
        &self,
        partition: &P,
        last: Offset,
        epoch: LeaderEpoch,
    ) -> Result<RemoteHistory, RemoteError> {
        let changed = || RemoteError::retry("the head differs from the leader's");
        let folder = partition.folder();
        let head = &self.reads.read_head(partition).await?.ok_or_else(changed)?.head;
        let entry = self.store.object_at(&folder, head, last).await?.ok_or_else(changed)?;
        if epoch.0 >= 0 && head.epochs.epoch_at(last).is_some_and(|stored| stored != epoch) {
            return Err(changed());
        }

        // The object may have been replaced by a longer one. If this cluster has done that, the next fetch compares the
        // additional records by their epoch.
        let is_own = self.ownership.role() == Role::Owner(head.writer.generation);
        if entry.end > last.plus(1) && !is_own {
            let _memory = self.uploads.reserve_upload(entry.data_bytes).await;
            let built = self.uploads.shortened(&folder, head, &entry, last.plus(1), head.writer).await?;
            return Ok(history(head, &built.ok_or_else(changed)?.state));
        }

        Ok(history(head, &self.store.end_state(&folder, &entry).await?))
    }

    /// Fences the former leaders, applies a mirror link's truncation, and compares the log with the head.
    pub(crate) async fn claim(
        &self,
        partition: &P,
        epoch: LeaderEpoch,
        truncation: Option<MirrorTruncation>,
        extent: LogExtent,
    ) -> Result<Recovery, RemoteError> {
        let outcome = match self.ownership.role() {
            Role::Owner(generation) => {
                self.claim_as(partition, Writer { generation, epoch }, truncation, extent).await
            }
            Role::Reader(_) if truncation.is_none() => {
                self.read_only_recovery(partition, epoch, extent).await
            }
            _ => Err(self.ownership.not_owned()),
        };
        let Err(error) = &outcome else { return outcome };

        let has_log = with_log(partition, |log| log.leader_epochs().latest().is_some())?;
        let is_final =
            error.kind == RemoteErrorKind::Conflict || error.kind == RemoteErrorKind::Missing && has_log;
        if extent == LogExtent::Partial || !is_final {
            self.claim_failed(partition, error);
            return outcome;
        }

        // Waiting longer cannot help. The uploads report the cause, and destroy nothing.
        let mut failures = partition.remote().restore.failures.lock();
        if failures.problem.as_ref().is_some_and(|known| known.kind == error.kind) {
            return Ok(Recovery::default());
        }
        failures.add(error);
        outcome
    }

    pub(crate) fn claim_failed(&self, partition: &P, error: &RemoteError) {
        if partition.remote().restore.failures.lock().add(error) {
            tracing::warn!(partition = %partition.topic_partition(), %error,
                "a partition is offline until its leader has read the bucket, which may have records that it lacks");
        }
    }

    /// Forgets the failures of a claim that is no longer tried.
    pub(crate) fn end_claim(&self, partition: &P) {
        *partition.remote().restore.failures.lock() = Default::default();
    }

    /// In another cluster's bucket, only an empty or partial log continues after the head. From offset 0, it would replace
    /// the whole history at a takeover.
    async fn read_only_recovery(
        &self,
        partition: &P,
        epoch: LeaderEpoch,
        extent: LogExtent,
    ) -> Result<Recovery, RemoteError> {
        let latest = with_log(partition, |log| log.leader_epochs().latest())?;
        if latest.is_some() && extent == LogExtent::Whole {
            return Ok(Recovery::default());
        }
        let Some(stored) = self.reads.read_head(partition).await? else { return Ok(Recovery::default()) };

        let has_led_here = latest > Some(stored.head.writer.epoch);
        if has_led_here && with_log(partition, |log| log.producers().open_transactions().is_empty())? {
            return Ok(Recovery::default());
        }
        if stored.head.epochs.latest() >= Some(epoch) {
            return Err(self.ownership.not_owned());
        }
        self.recovery(partition, &stored.head, Reconciled::LogMustAdopt).await
    }

    async fn claim_as(
        &self,
        partition: &P,
        writer: Writer,
        truncation: Option<MirrorTruncation>,
        extent: LogExtent,
    ) -> Result<Recovery, RemoteError> {
        let is_in_bucket = self
            .context
            .node
            .configs(&self.context.metadata.image())
            .is_in_bucket(&partition.topic_partition().topic);
        let mut head_writer =
            HeadWriter::open(&self.uploads, partition, Leadership { writer, is_in_bucket }, None).await?;

        if let Some(truncation) = truncation
            && head_writer.head.writer.epoch < truncation.epoch
            && head_writer.head.end() > truncation.offset
        {
            tracing::info!(partition = %partition.topic_partition(), to = truncation.offset.0, "truncating a partition in the bucket for a mirror link");
            head_writer.truncate(truncation.offset).await?;
        }

        // The bucket has nothing to add, and the uploads report what it lacks.
        let log = LogShape::from_partition(partition)?;
        if head_writer.head.end().max(log.offsets.start) < log.local_start {
            return Ok(Recovery::default());
        }

        let reconciled = head_writer.reconcile(&log, Serving::NotYet).await?;
        // After a crash, most backed-up partitions lack nothing, and need not wait for a write.
        let lacks_nothing = reconciled == Reconciled::HeadIsPrefix && extent == LogExtent::Whole;
        if !lacks_nothing || truncation.is_some() || self.is_tiered(partition) {
            head_writer.commit().await?;
        }
        self.recovery(partition, &head_writer.head, reconciled).await
    }

    fn is_tiered(&self, partition: &P) -> bool {
        self.context
            .node
            .configs(&self.context.metadata.image())
            .is_tiered(&partition.topic_partition().topic)
    }

    async fn recovery(
        &self,
        partition: &P,
        head: &Head,
        reconciled: Reconciled,
    ) -> Result<Recovery, RemoteError> {
        let uploaded_end = head.objects.last().map_or(Offset(0), |last| last.end);
        if reconciled == Reconciled::HeadIsPrefix {
            return Ok(Recovery { adopted: None, uploaded_end });
        }

        let adoption = if self.is_tiered(partition) {
            let state = match head.objects.last() {
                Some(last) => self.store.end_state(&partition.folder(), last).await?,
                None => EndState { offset: head.end(), ..EndState::default() },
            };
            Adoption::Continue(history(head, &state))
        } else {
            Adoption::Download(self.refill_start(partition, head).await?, Box::new(head.clone()))
        };
        Ok(Recovery { adopted: Some(adoption), uploaded_end })
    }
}

fn history(head: &Head, state: &EndState) -> RemoteHistory {
    let producers = state.producers.clone();
    mistakes::inject!(NewReplicaForgetsProducers => let producers = Default::default());

    let mut epochs = head.epochs.clone();
    epochs.truncate_to(state.offset);
    RemoteHistory { offsets: head.log_start..state.offset, epochs, producers }
}
