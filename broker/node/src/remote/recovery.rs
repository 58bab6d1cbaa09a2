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
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage};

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
            Role::Reader(_) if cut.is_none() => Ok(Recovery::default()),
            _ => Err(self
                .status()
                .problem
                .unwrap_or_else(|| RemoteError::retry("the bucket is not checked yet"))),
        };
        let failures = &mut partition.remote().progress.lock().claim_failures;
        let new = failures.record(outcome.as_ref().map(drop).map_err(Clone::clone));
        if let Some(error) = new.filter(|error| error.kind != RemoteErrorKind::Conflict) {
            tracing::warn!(partition = %partition.at(), %error,
                "a partition is offline until its leader has read the bucket, which may have records that it lacks");
        }
        match outcome {
            // Waiting longer cannot help. The uploads report it, and destroy nothing.
            Err(error) if error.kind == RemoteErrorKind::Conflict && failures.problem.is_some() => {
                Ok(Recovery::default())
            }
            outcome => outcome,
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
        let end = match head.head.objects.last() {
            Some(last) => self.store.end_state(&head.folder, last).await?,
            None => EndState { offset: head.head.end(), ..EndState::default() },
        };
        let adopted = adopts.then(|| history(&head.head, &end));
        // Without an object, nothing is known about any transaction.
        Ok(Recovery { adopted, end: if head.head.objects.is_empty() { EndState::default() } else { end } })
    }
}
