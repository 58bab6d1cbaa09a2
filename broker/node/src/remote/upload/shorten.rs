//! Builds the first part of an object again, for a truncation or for the producer state within it.

use env::Env;
use model::Offset;
use records::Batches;
use remote::{BuiltObject, EndState, Entry, Head, ObjectBuilder, Writer};

use super::Uploads;
use crate::remote::{RemoteError, RemoteOwner};

impl<E: Env, P: RemoteOwner<E>> Uploads<E, P> {
    /// An object with the batches of `entry` that end by `end`, if there are any. The caller has reserved its memory.
    pub(crate) async fn shortened(
        &self,
        folder: &str,
        head: &Head,
        entry: &Entry,
        end: Offset,
        writer: Writer,
    ) -> Result<Option<BuiltObject>, RemoteError> {
        let store = &self.store;
        let env = &self.context.node.env;
        let state = match store.object_before(folder, head, entry.start).await? {
            Some(previous) => store.end_state(folder, &previous).await?,
            None => EndState::default(),
        };
        let footer = store.footer(folder, entry).await?;

        let start = entry.start.max(head.log_start);
        let mut builder = ObjectBuilder::new(start, state, (writer, env.random_u64()), env.wall_clock());
        for block in footer.blocks_from(start).iter().take_while(|block| block.offsets.start < end) {
            let bytes = store.block(folder, entry, block).await?;
            let kept = bytes.slice(size_before(&bytes, start)..size_before(&bytes, end));
            if !kept.is_empty() {
                let pushed = builder.push(kept, end, &footer.aborted, &head.epochs);
                pushed.map_err(|reason| RemoteError::corrupt(&entry.data_key(folder), reason))?;
            }
        }

        let Some(mut built) = builder.finish(i64::MAX) else { return Ok(None) };
        if entry.last_crc == 0 {
            built.entry.last_crc = 0;
        }
        Ok(Some(built))
    }
}

/// The size of the batches that end before `offset`.
pub(crate) fn size_before(batches: &[u8], offset: Offset) -> usize {
    let before = Batches::new(batches).flatten().take_while(|batch| batch.header.last_offset() < offset);
    before.map(|batch| batch.bytes.len()).sum()
}
