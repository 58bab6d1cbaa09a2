//! How a restored log ends: which transactions are open there, and which objects can stay as they are.
//!
//! An object's footer says how its transactions have ended in the original log. The restored log gives an open transaction
//! another marker, so its leader downloads every object that has a record of one, even for a tiered topic.

use model::{Offset, ProducerId};
use records::Batches;
use remote::{EndState, Entry, Footer, Head, RemoteError};
use storage::{AbortedTransaction, ProducerState};

use crate::{Reader, RestoredLog};

/// The end of a [`RestoredLog`].
pub struct Ending {
    /// The whole objects before the end, and before every transaction that is open there.
    pub kept: Head,
    /// Its [lost markers](EndState::lost_markers) end the open transactions.
    pub state: EndState,
    /// The transactions that the restore aborts although the original has committed them, with their first offsets.
    pub aborted: Vec<(ProducerId, Offset)>,
    /// The size of the batches before the end.
    pub size_bytes: u64,
}

impl RestoredLog {
    /// Reads at most one object.
    pub async fn ending(&self, reader: Reader<'_>) -> Result<Ending, RemoteError> {
        let mut state = EndState { offset: self.end, ..EndState::default() };
        let Some(last) = self.head.objects.last() else {
            return Ok(Ending { kept: self.head.clone(), state, aborted: Vec::new(), size_bytes: 0 });
        };

        let footer = reader.footer(&self.folder, last).await?;
        let (producers, last_bytes) = self.replay(reader, last, &footer).await?;
        let open = producers.open_transactions();

        let is_open = |it: &AbortedTransaction| it.first_offset < self.end && it.last_offset >= self.end;
        state.aborted = footer.aborted.into_iter().filter(is_open).collect();

        let mut aborted = Vec::new();
        for (&producer_id, &first_offset) in &open {
            let was_aborted = state.aborted.iter().any(|it| it.producer_id == producer_id);
            if first_offset >= self.aborts_from && !was_aborted {
                aborted.push((producer_id, first_offset));
                state.aborted.push(AbortedTransaction {
                    producer_id,
                    first_offset,
                    last_offset: self.end,
                    last_stable_offset: first_offset,
                });
            }
        }

        let stable_end = open.into_values().fold(self.end, Offset::min);
        let kept = reader.objects_before(&self.folder, &self.head, stable_end).await?;
        Ok(Ending { kept, state, aborted, size_bytes: self.head.size_bytes() - last.data_bytes + last_bytes })
    }

    /// The producers at the end, and the size of the `last` object's batches before it.
    async fn replay(
        &self,
        reader: Reader<'_>,
        last: &Entry,
        footer: &Footer,
    ) -> Result<(ProducerState, u64), RemoteError> {
        if last.end == self.end {
            return Ok((reader.producers(&self.folder, last).await?, last.data_bytes));
        }

        let mut producers = match reader.object_at(&self.folder, &self.head, last.start.plus(-1)).await? {
            Some(previous) => reader.producers(&self.folder, &previous).await?,
            None => ProducerState::default(),
        };

        let mut size_bytes = 0;
        let block_count = footer.blocks.partition_point(|block| block.offsets.start < self.end);
        for block in &footer.blocks[..block_count] {
            let bytes = reader.block(&self.folder, last, block).await?;
            for batch in
                Batches::new(&bytes.batches).flatten().take_while(|it| it.header.last_offset() < self.end)
            {
                producers.apply(&batch.header, batch.body());
                size_bytes += batch.bytes.len() as u64;
            }
        }
        Ok((producers, size_bytes))
    }
}
