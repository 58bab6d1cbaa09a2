//! Appending for a mirror link, which keeps the offsets of its source.
//!
//! A gap before a batch is filled with an empty batch, so the batches of a mirror topic are contiguous as in any other
//! topic, and missing records can be distinguished from gaps. Only a gap that no batch can span lies between two
//! segments.

use std::io::IoSlice;
use std::sync::Arc;

use env::Env;
use model::{LeaderEpoch, Offset};
use records::{BATCH_HEADER_SIZE_BYTES, Batch, BatchHeader, Batches};

use super::{AppendInfo, Log};
use crate::config::LogConfig;
use crate::error::AppendError;
use crate::mirrored_batches::MirroredBatches;
use crate::pages::Pages;
use crate::segment::AppendedBatch;

/// The most batches in one write. Each takes two buffers, and the system accepts 1,024.
const WRITE_BATCH_COUNT_MAX: usize = 256;

/// A batch as it is written: with this leader's epoch in its header, and the body that the link has sent.
#[derive(Clone, Copy)]
struct StampedBatch<'a> {
    header: BatchHeader,
    body: &'a [u8],
}

impl<E: Env> Log<E> {
    /// Changes [`LogConfig::mirror_link`] alone; an empty `link` unsets it.
    pub fn set_mirror_link(&mut self, link: &str) {
        if self.config.mirror_link.as_deref().unwrap_or_default() != link {
            let mirror_link = if link.is_empty() { None } else { Some(link.into()) };
            self.config = Arc::new(LogConfig { mirror_link, ..(*self.config).clone() });
        }
    }

    /// Checks that the log belongs to `link` and, if one is given, that it ends at `expected_end`.
    pub fn check_mirror(&self, link: &str, expected_end: Option<Offset>) -> Result<(), AppendError> {
        if self.config.mirror_link.as_deref() != Some(link) {
            return Err(AppendError::NotMirrorOf { owner: self.config.mirror_link.clone() });
        }
        match expected_end {
            Some(expected) if expected != self.log_end_offset => {
                Err(AppendError::UnexpectedEnd { expected, log_end_offset: self.log_end_offset })
            }
            _ => Ok(()),
        }
    }

    /// Appends batches at their own offsets as leader of `epoch`, without copying their records. If a write fails, the
    /// batches before it stay.
    pub(crate) fn append_mirrored(
        &mut self,
        batches: &MirroredBatches,
        epoch: LeaderEpoch,
        pages: &Pages,
    ) -> Result<AppendInfo, AppendError> {
        self.check_writable()?;
        self.check_space(batches.bytes.len() as u64)?;

        let first_offset = self.log_end_offset;
        let mut batches = Batches::new(&batches.bytes).map_while(Result::ok).peekable();
        if let Some(first) = batches.peek().filter(|first| first.header.base_offset < first_offset) {
            let problem = "it starts before the log end offset";
            return Err(AppendError::InvalidMirroredBatch { offset: first.header.base_offset, problem });
        }

        let mut contiguous = stamp_and_fill_gaps(batches, first_offset, epoch).peekable();
        let mut has_rolled = false;
        while let Some(first) = contiguous.next() {
            has_rolled |= self.roll_if_needed(&first.header, pages)?;

            // All batches that fit into the segment share one write.
            let mut group = vec![first];
            let mut group_bytes = first.header.size_bytes();
            while group.len() < WRITE_BATCH_COUNT_MAX
                && let Some(next) = contiguous.next_if(|next| self.fits_after(group_bytes, &next.header))
            {
                group_bytes += next.header.size_bytes();
                group.push(next);
            }
            self.write_group(&group)?;
        }

        Ok(AppendInfo { has_rolled, ..self.append_info(first_offset) })
    }

    fn write_group(&mut self, group: &[StampedBatch<'_>]) -> Result<(), AppendError> {
        let heads: Vec<[u8; BATCH_HEADER_SIZE_BYTES]> =
            group.iter().map(|batch| batch.header.to_bytes()).collect();
        let parts = heads.iter().zip(group).flat_map(|(head, batch)| [&head[..], batch.body]);
        let mut buffers: Vec<_> = parts.filter(|part| !part.is_empty()).map(IoSlice::new).collect();

        let appended: Vec<_> = group.iter().map(|batch| AppendedBatch::from_header(&batch.header)).collect();
        self.write(&appended, &mut buffers)?;
        for batch in group {
            self.on_appended(&batch.header, &[]);
        }
        Ok(())
    }
}

/// The batches with the leader's `epoch`, and an empty batch in each gap from `start` on.
fn stamp_and_fill_gaps<'a>(
    batches: impl Iterator<Item = Batch<'a>>,
    start: Offset,
    epoch: LeaderEpoch,
) -> impl Iterator<Item = StampedBatch<'a>> {
    let mut next_offset = start;
    batches.flat_map(move |batch| {
        let gap = gap_header(next_offset, batch.header.base_offset, epoch);
        next_offset = batch.header.next_offset();

        let filler = gap.map(|header| StampedBatch { header, body: &[] });
        let header = BatchHeader { leader_epoch: epoch, ..batch.header };
        filler.into_iter().chain([StampedBatch { header, body: batch.body() }])
    })
}

/// An empty batch for the offsets `from..to`; `None` if there are none, or more than a batch can span.
fn gap_header(from: Offset, to: Offset, epoch: LeaderEpoch) -> Option<BatchHeader> {
    let count = i32::try_from(to.0 - from.0).ok().filter(|count| *count > 0)?;
    let header = BatchHeader { last_offset_delta: count - 1, ..BatchHeader::empty_at(from, epoch) };
    BatchHeader::parse(&header.without_records()).ok()
}
