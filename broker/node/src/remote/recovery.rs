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
    /// Restart its log after these records.
    pub(crate) adopted: Option<RemoteHistory>,
    /// End the transactions that began before this state.
    pub(crate) end: EndState,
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
            || entry.end > last.plus(1) && !may_be_longer
        {
            return Err(changed());
        }
        Ok(history(head, &self.store.end_state(&folder, &entry).await?))
    }

    /// Fences the former leaders, applies a mirror link's cut, and compares the log with the head.
    pub(crate) async fn claim(
        self: &Arc<Self>,
        partition: &P,
        epoch: LeaderEpoch,
        cut: Option<MirrorCut>,
    ) -> Result<Recovery, RemoteError> {
        let outcome = match self.role() {
            Role::Owner(generation) => self.claim_as(partition, Writer { generation, epoch }, cut).await,
            Role::Reader(_) if cut.is_none() => self.read_only_recovery(partition, epoch).await,
            _ => Err(self
                .status()
                .problem
                .unwrap_or_else(|| RemoteError::retry("the bucket is not checked yet"))),
        };
        let has_log = with_log(partition, |log| log.leader_epochs().latest().is_some())?;
        let failures = &mut partition.remote().progress.lock().claim_failures;
        let new = failures.record(outcome.as_ref().map(drop).map_err(Clone::clone));
        // Waiting longer cannot help. The uploads report the cause, and destroy nothing.
        let is_final = |error: &RemoteError| {
            error.kind == RemoteErrorKind::Conflict || error.kind == RemoteErrorKind::Missing && has_log
        };
        match new {
            Some(error) if !is_final(&error) => tracing::warn!(partition = %partition.at(), %error,
                "a partition is offline until its leader has read the bucket, which may have records that it lacks"),
            None if failures.problem.is_some() && outcome.as_ref().is_err_and(is_final) => {
                return Ok(Recovery::default());
            }
            _ => {}
        }
        outcome
    }

    /// In another cluster's bucket, only an empty log continues after the head. From offset 0, it would replace the whole
    /// history at a takeover.
    async fn read_only_recovery(&self, partition: &P, epoch: LeaderEpoch) -> Result<Recovery, RemoteError> {
        if with_log(partition, |log| log.leader_epochs().latest().is_some())? {
            return Ok(Recovery::default());
        }
        match self.store.read_head(&partition.folder()).await? {
            None => Ok(Recovery::default()),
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
    ) -> Result<Recovery, RemoteError> {
        let mut head = HeadWriter::open(self, partition, (writer, true), None).await?;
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
        head.commit().await?;
        self.recovery(partition, &head.head, adopts).await
    }

    async fn recovery(&self, partition: &P, head: &Head, adopts: bool) -> Result<Recovery, RemoteError> {
        let has_transactions = with_log(partition, |log| log.producers().first_unstable_offset().is_some())?;
        let Some(last) = head.objects.last().filter(|_| adopts || has_transactions) else {
            let empty = EndState { offset: head.end(), ..EndState::default() };
            return Ok(Recovery { adopted: adopts.then(|| history(head, &empty)), ..Recovery::default() });
        };
        let end = self.store.end_state(&partition.folder(), last).await?;
        Ok(Recovery { adopted: adopts.then(|| history(head, &end)), end })
    }
}
