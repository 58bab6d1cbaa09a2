//! Corrects the footers of a transaction that a recovery has aborted.
//!
//! A footer lists the aborted transactions of its object, so that a read needs no other object. If a transaction's marker was
//! never uploaded, a recovery [aborts it](remote::lost_markers), but the footers still show it as committed. So before the
//! new marker is uploaded, each object with its records is replaced by a copy that lists it. Until then the marker is on
//! the disk, where reads find it.
//!
//! A restored cluster does the same once it has taken the bucket over. The original cluster may have committed those
//! transactions, so it withdraws the aborts if it takes the bucket back.

use bytes::Bytes;
use env::{Env, PutCondition};
use model::Offset;
use remote::{Amendment, EndState, Entry, has_transaction};
use storage::AbortedTransaction;

use super::head_writer::HeadWriter;
use crate::remote::read::LogShape;
use crate::remote::{RemoteError, RemoteOwner};

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Amends the head's objects if the log aborts a transaction that `state`, which is that at the head's end, has not.
    pub(super) async fn amend_footers(&mut self, state: &mut EndState) -> Result<(), RemoteError> {
        mistakes::inject!(FootersAreNotAmended => return Ok(()));
        if self.head.objects.is_empty() || state.producers.first_unstable_offset().is_none() {
            return Ok(());
        }

        let mut unlisted = self.aborted_across_end().await?;
        unlisted.retain(|aborted| !state.aborted.iter().any(|listed| has_same_records(listed, aborted)));
        let Some(first_offset) = unlisted.iter().map(|aborted| aborted.first_offset).min() else {
            return Ok(());
        };

        self.replace_footers(first_offset, &Amendment::Abort(unlisted)).await?;
        tracing::info!(partition = %self.partition.topic_partition(), from = first_offset.0,
            "marked transactions as aborted in the bucket, because a recovery has aborted them");

        let last = self.head.objects.last().expect("the head has the copies");
        *state = self.uploads.store.end_state(&self.folder, last).await?;
        Ok(())
    }

    /// Removes the aborts whose markers a takeover has just truncated, unless the log aborts those transactions too.
    pub(super) async fn withdraw_foreign_aborts(&mut self, log: &LogShape) -> Result<(), RemoteError> {
        mistakes::inject!(AbortsOfAnotherOwnerStay => return Ok(()));
        let end = self.head.end();
        let Some(last) = self.head.objects.last().filter(|_| end > log.offsets.start) else { return Ok(()) };

        let mut foreign = self.uploads.store.footer(&self.folder, last).await?.aborted.clone();
        foreign.retain(|listed| listed.last_offset >= end);
        if foreign.is_empty() {
            return Ok(());
        }
        let own = self.aborted_across_end().await?;
        foreign.retain(|listed| !has_transaction(&own, listed));
        let Some(first_offset) = foreign.iter().map(|aborted| aborted.first_offset).min() else {
            return Ok(());
        };

        tracing::warn!(partition = %self.partition.topic_partition(), from = first_offset.0,
            "correcting a partition in the bucket, because another cluster has aborted transactions that this one has not");
        let first_offset = first_offset.max(log.offsets.start);
        if first_offset >= log.local_start {
            // A new upload is right even if the cleaner has removed an abort, together with its records.
            return self.truncate(first_offset).await;
        }
        // Only a tiered log lacks records on its disk, and that is never cleaned.
        self.replace_footers(first_offset, &Amendment::Withdraw(foreign)).await
    }

    /// The transactions that the log aborts, and that are open where the head ends.
    async fn aborted_across_end(&self) -> Result<Vec<AbortedTransaction>, RemoteError> {
        let read = storage::aborted_across(self.partition, self.head.end()).await;
        read.map_err(|error| self.uploads.partitions.read_failed(self.partition, &error))
    }

    /// Replaces the object with `offset`, and all later ones, by amended copies.
    async fn replace_footers(&mut self, offset: Offset, amendment: &Amendment) -> Result<(), RemoteError> {
        let store = &self.uploads.store;
        let mut copies = Vec::new();
        let mut next = offset.max(self.head.log_start);
        while let Some(entry) = store.object_at(&self.folder, &self.head, next).await? {
            copies.push(self.put_amended(&entry, amendment).await?);
            next = entry.end;
        }

        let start = copies.first().expect("the head has the last record before its end").start;
        let earlier = store.objects_around(&self.folder, &self.head, start.plus(-1)).await?;
        let before = self.head.clone();
        self.head.truncate(start.max(before.log_start), &earlier);
        self.head.objects.extend(copies);
        self.head.epochs = before.epochs.clone();
        assert!(
            self.head.end() == before.end(),
            "amending the footers of {} has changed its end",
            self.folder
        );
        self.protect_former_objects();
        Ok(())
    }

    async fn put_amended(&self, entry: &Entry, amendment: &Amendment) -> Result<Entry, RemoteError> {
        let store = &self.uploads.store;
        let size_bytes = entry.snapshot_range().end;
        let _memory = self.uploads.reserve_upload(size_bytes).await;

        let name = (self.writer, self.uploads.context.node.env.random_u64());
        let amend =
            |object: &Bytes| entry.verify(object).and_then(|()| entry.amended(object, amendment, name));
        let (copy, parts) = store.get_range(&entry.data_key(&self.folder), 0..size_bytes, amend).await?;

        store.put(&copy.data_key(&self.folder), parts, PutCondition::Always).await?;
        Ok(copy)
    }
}

fn has_same_records(one: &AbortedTransaction, other: &AbortedTransaction) -> bool {
    (one.producer_id, one.first_offset, one.last_offset)
        == (other.producer_id, other.first_offset, other.last_offset)
}
