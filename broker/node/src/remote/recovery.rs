//! What the bucket gives to a replica that lacks records: a new follower, or a leader after a loss.

use std::sync::Arc;

use env::Env;
use image::MirrorCut;
use model::{LeaderEpoch, Offset};
use remote::{EndState, Head, Writer};
use storage::RemoteHistory;

use super::agreement::LogShape;
use super::head_writer::HeadWriter;
use super::ownership::Role;
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage, with_log};

/// What a leader must do before it accepts writes.
#[derive(Default)]
pub(crate) struct Recovery {
    /// Get the records that it lacks.
    pub(crate) adopted: Option<Adoption>,
    /// End the transactions that began before this state.
    pub(crate) end: EndState,
}

/// How a log gets the records of its head.
pub(crate) enum Adoption {
    /// A tiered one restarts after them.
    Continue(RemoteHistory),
    /// Any other is truncated to this offset, or restarted there if it is before the head, and downloads the rest.
    Download(Offset, Box<Head>),
}

fn history(head: &Head, state: &EndState) -> RemoteHistory {
    let (mut epochs, producers) = (head.epochs.clone(), state.producers.clone());
    mistakes::inject!(NewReplicaForgetsProducers => let producers = Default::default());
    epochs.truncate_to(state.offset);
    RemoteHistory { offsets: head.log_start..state.offset, epochs, producers }
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// The history up to the last record that the leader knows to be uploaded.
    pub(crate) async fn history_through(
        &self,
        partition: &P,
        last: Offset,
        epoch: LeaderEpoch,
    ) -> Result<RemoteHistory, RemoteError> {
        let (folder, changed) =
            (partition.folder(), || RemoteError::retry("the head differs from the leader's"));
        let head = &self.store.read_head(&folder).await?.ok_or_else(changed)?.head;
        let entry = self.store.object_at(&folder, head, last).await?.ok_or_else(changed)?;
        // The object may have been replaced by a longer one, which the next fetch compares by its epoch.
        let may_be_longer = self.role() == Role::Owner(head.writer.generation);
        if head
            .epochs
            .epoch_of(last)
            .zip(Some(epoch).filter(|it| it.0 >= 0))
            .is_some_and(|(stored, led)| stored != led)
        {
            return Err(changed());
        }
        if entry.end > last.plus(1) && !may_be_longer {
            let _memory = self.reserve_upload(entry.data_bytes).await;
            let built = self.shortened(&folder, head, &entry, last.plus(1), head.writer).await?;
            return Ok(history(head, &built.ok_or_else(changed)?.state));
        }
        Ok(history(head, &self.store.end_state(&folder, &entry).await?))
    }

    /// Fences the former leaders, applies a mirror link's cut, and compares the log with the head. A log that `is_partial`
    /// has nothing but what a restore or a download has given it so far.
    pub(crate) async fn claim(
        self: &Arc<Self>,
        partition: &P,
        epoch: LeaderEpoch,
        cut: Option<MirrorCut>,
        is_partial: bool,
    ) -> Result<Recovery, RemoteError> {
        let outcome = match self.role() {
            Role::Owner(generation) => {
                self.claim_as(partition, Writer { generation, epoch }, cut, is_partial).await
            }
            Role::Reader(_) if cut.is_none() => self.read_only_recovery(partition, epoch, is_partial).await,
            _ => Err(self
                .status()
                .problem
                .unwrap_or_else(|| RemoteError::retry("the bucket is not checked yet"))),
        };
        let Err(error) = &outcome else { return outcome };
        let has_log = with_log(partition, |log| log.leader_epochs().latest().is_some())?;
        // Waiting longer cannot help. The uploads report the cause, and destroy nothing.
        let is_final = !is_partial
            && (error.kind == RemoteErrorKind::Conflict || error.kind == RemoteErrorKind::Missing && has_log);
        let known = partition.remote().progress.lock().claim_failures.problem.as_ref().map(|it| it.kind);
        if is_final && known == Some(error.kind) {
            return Ok(Recovery::default());
        }
        self.claim_failed(partition, error, !is_final);
        outcome
    }

    pub(super) fn claim_failed(&self, partition: &P, error: &RemoteError, warns: bool) {
        if partition.remote().progress.lock().claim_failures.record(Err(error.clone())).is_some() && warns {
            tracing::warn!(partition = %partition.at(), %error,
                "a partition is offline until its leader has read the bucket, which may have records that it lacks");
        }
    }

    /// In another cluster's bucket, only an empty or partial log continues after the head. From offset 0, it would replace
    /// the whole history at a takeover.
    async fn read_only_recovery(
        &self,
        partition: &P,
        epoch: LeaderEpoch,
        is_partial: bool,
    ) -> Result<Recovery, RemoteError> {
        let (latest, has_transactions) = with_log(partition, |log| {
            (log.leader_epochs().latest(), !log.producers().open_transactions().is_empty())
        })?;
        if latest.is_some() && !is_partial {
            return Ok(Recovery::default());
        }
        match self.store.read_head(&partition.folder()).await? {
            None => Ok(Recovery::default()),
            // It has led in this cluster.
            Some(stored) if latest > Some(stored.head.writer.epoch) && !has_transactions => {
                Ok(Recovery::default())
            }
            Some(stored) if stored.head.epochs.latest() < Some(epoch) => {
                self.recovery(partition, &stored.head, true).await
            }
            Some(_) => {
                Err(self.status().problem.unwrap_or_else(|| RemoteError::retry("the owner has changed")))
            }
        }
    }

    /// Forgets the failures of a claim that is no longer tried.
    pub(crate) fn end_claim(&self, partition: &P) {
        partition.remote().progress.lock().claim_failures = Default::default();
    }

    async fn claim_as(
        self: &Arc<Self>,
        partition: &P,
        writer: Writer,
        cut: Option<MirrorCut>,
        is_partial: bool,
    ) -> Result<Recovery, RemoteError> {
        let is_in_bucket = self.node.configs(&self.metadata.image()).is_in_bucket(&partition.at().topic);
        let mut head = HeadWriter::open(self, partition, (writer, is_in_bucket), None).await?;
        if let Some(cut) =
            cut.filter(|cut| head.head.writer.epoch < cut.epoch && head.head.end() > cut.offset)
        {
            tracing::info!(partition = %partition.at(), to = cut.offset.0, "truncating a partition in the bucket for a mirror link");
            head.truncate(cut.offset).await?;
        }
        let log = LogShape::of(partition)?;
        // The bucket has nothing to add, and the uploads report what it lacks.
        if head.head.end().max(log.offsets.start) < log.local_start {
            return Ok(Recovery::default());
        }
        let adopts = head.reconcile(&log, true).await?;
        // After a crash, most backed-up partitions lack nothing, and need not wait for a write.
        if adopts || is_partial || cut.is_some() || self.is_tiered(partition) {
            head.commit().await?;
        }
        self.recovery(partition, &head.head, adopts).await
    }

    fn is_tiered(&self, partition: &P) -> bool {
        self.node.configs(&self.metadata.image()).is_tiered(&partition.at().topic)
    }

    async fn recovery(&self, partition: &P, head: &Head, adopts: bool) -> Result<Recovery, RemoteError> {
        let has_transactions = with_log(partition, |log| log.producers().first_unstable_offset().is_some())?;
        let end = match head.objects.last().filter(|_| adopts || has_transactions) {
            Some(last) => self.store.end_state(&partition.folder(), last).await?,
            None => EndState::default(),
        };
        let adopted = match adopts {
            false => None,
            true if self.is_tiered(partition) => {
                Some(Adoption::Continue(history(head, &EndState { offset: head.end(), ..end.clone() })))
            }
            true => {
                Some(Adoption::Download(self.refill_start(partition, head).await?, Box::new(head.clone())))
            }
        };
        Ok(Recovery { adopted, end })
    }
}
