//! How a restored log ends: which transactions are open there, and which objects can stay as they are.
//!
//! The restored log [aborts](remote::lost_markers) every open transaction. An object's footer says how its transactions have
//! ended in the original log, so a leader downloads every object that has a record of an open one, even for a tiered topic.

use model::{Offset, ProducerId};
use records::Batches;
use remote::{Entry, Footer, Head, RemoteError};
use storage::{AbortedTransaction, ProducerState};

use crate::{Reader, RestoredLog};

/// The end of a [`RestoredLog`].
pub struct Ending {
    /// The whole objects before the end, and before every transaction that is open there.
    pub kept: Head,
    /// The transactions that the restore aborts although the original has committed them, with their first offsets.
    pub aborted: Vec<(ProducerId, Offset)>,
    /// The size of the batches before the end.
    pub size_bytes: u64,
}

impl RestoredLog {
    /// Reads at most one object.
    pub async fn ending(&self, reader: Reader<'_>) -> Result<Ending, RemoteError> {
        let Some(last) = self.head.objects.last() else {
            return Ok(Ending { kept: self.head.clone(), aborted: Vec::new(), size_bytes: 0 });
        };

        let footer = reader.footer(&self.folder, last).await?;
        let (producers, last_bytes) = self.replay(reader, last, &footer).await?;
        let open = producers.open_transactions();

        let is_open = |it: &&AbortedTransaction| it.first_offset < self.end && it.last_offset >= self.end;
        let was_aborted =
            |id: ProducerId| footer.aborted.iter().filter(is_open).any(|it| it.producer_id == id);
        let aborted =
            open.iter().map(|(id, first)| (*id, *first)).filter(|(id, _)| !was_aborted(*id)).collect();

        let stable_end = open.into_values().fold(self.end, Offset::min);
        let kept = reader.objects_before(&self.folder, &self.head, stable_end).await?;
        Ok(Ending { kept, aborted, size_bytes: self.head.size_bytes() - last.data_bytes + last_bytes })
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
