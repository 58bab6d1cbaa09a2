//! Corrects the footers of a transaction that a recovery has aborted.
//!
//! A footer lists the aborted transactions of its object, so that a read needs no other object. If a transaction's marker was
//! never uploaded, a recovery [aborts it](remote::lost_markers), but the footers still show it as committed. So before the
//! new marker is uploaded, each object with its records is replaced by a copy that lists it. Until then the marker is on
//! the disk, where reads find it.

use bytes::Bytes;
use env::{Env, PutCondition};
use remote::{EndState, Entry};
use storage::AbortedTransaction;

use super::head_writer::HeadWriter;
use crate::remote::{RemoteError, RemoteOwner};

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Amends the head's objects if the log aborts a transaction that `state`, which is that at the head's end, has not.
    pub(super) async fn amend_footers(&mut self, state: &mut EndState) -> Result<(), RemoteError> {
        mistakes::inject!(FootersAreNotAmended => return Ok(()));
        if self.head.objects.is_empty() || state.producers.first_unstable_offset().is_none() {
            return Ok(());
        }

        let read = storage::aborted_across(self.partition, self.head.end()).await;
        let mut unlisted =
            read.map_err(|error| self.uploads.partitions.read_failed(self.partition, &error))?;
        unlisted.retain(|aborted| !state.aborted.iter().any(|listed| has_same_records(listed, aborted)));
        let Some(first_offset) = unlisted.iter().map(|aborted| aborted.first_offset).min() else {
            return Ok(());
        };

        let store = &self.uploads.store;
        let mut copies = Vec::new();
        let mut next = first_offset.max(self.head.log_start);
        while let Some(entry) = store.object_at(&self.folder, &self.head, next).await? {
            copies.push(self.put_amended(&entry, &unlisted).await?);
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

        tracing::info!(partition = %self.partition.topic_partition(), from = start.0,
            "marked transactions as aborted in the bucket, because a recovery has aborted them");
        let last = self.head.objects.last().expect("the head has the copies");
        *state = store.end_state(&self.folder, last).await?;
        Ok(())
    }

    async fn put_amended(&self, entry: &Entry, aborted: &[AbortedTransaction]) -> Result<Entry, RemoteError> {
        let store = &self.uploads.store;
        let size_bytes = entry.snapshot_range().end;
        let _memory = self.uploads.reserve_upload(size_bytes).await;

        let name = (self.writer, self.uploads.context.node.env.random_u64());
        let amend = |object: &Bytes| entry.verify(object).and_then(|()| entry.amended(object, aborted, name));
        let (copy, parts) = store.get_range(&entry.data_key(&self.folder), 0..size_bytes, amend).await?;

        store.put(&copy.data_key(&self.folder), parts, PutCondition::Always).await?;
        Ok(copy)
    }
}

fn has_same_records(one: &AbortedTransaction, other: &AbortedTransaction) -> bool {
    (one.producer_id, one.first_offset, one.last_offset)
        == (other.producer_id, other.first_offset, other.last_offset)
}
