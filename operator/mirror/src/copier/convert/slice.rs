//! Divides the conversion of a fetched partition into slices that are independent of each other. Each is converted as if
//! a fetch had returned only its batches.

use bytes::Bytes;
use client::FetchedPartition;
use records::{BatchHeader, Compression};

use super::{APPEND_BYTES, ConversionError, Converted, TargetLine, keep_in_appends, renumber};

/// The minimum size of a slice for a near target. Such a slice has enough small batches for them to
/// be merged.
const SLICE_BYTES: usize = 128 << 10;
/// The minimum size of a slice for a distant target, where the partly filled batch at the end of
/// each slice costs throughput.
const DISTANT_SLICE_BYTES: usize = 2 << 20;

/// Which offsets the records get in the target.
#[derive(Clone, Copy, Debug)]
pub(in crate::copier) enum Numbering {
    /// The records keep the offsets of the source.
    Kept,
    /// The records get the offsets that Produce assigns.
    Renumbered { batch_bytes_max: usize },
}

/// How the batches of a partition are converted.
#[derive(Clone, Copy, Debug)]
pub(in crate::copier) struct Conversion {
    pub(in crate::copier) numbering: Numbering,
    pub(in crate::copier) line: TargetLine,
}

/// The committed batches between two source offsets.
pub(in crate::copier) struct Slice {
    conversion: Conversion,
    batches: Vec<Bytes>,
    start: i64,
    end: i64,
}

impl Conversion {
    /// The empty conversion of `fetched`, and the slices to [append](Converted::append) to it in order.
    pub(in crate::copier) fn prepare(self, fetched: &FetchedPartition) -> (Converted, Vec<Slice>) {
        let start = fetched.first_offset.0;
        let empty = Converted { next: start, ..Converted::default() };

        match fetched.committed_batches() {
            Ok(batches) => (empty, self.slices(batches, start, fetched.next_offset.0)),
            Err(error) => {
                (Converted { failure: Some(ConversionError::Unreadable(start, error)), ..empty }, Vec::new())
            }
        }
    }

    pub(super) fn slices(self, batches: Vec<Bytes>, start: i64, end: i64) -> Vec<Slice> {
        if !self.recompresses(&batches) {
            return vec![Slice { conversion: self, batches, start, end }];
        }

        let slice_bytes = if self.line.is_distant { DISTANT_SLICE_BYTES } else { SLICE_BYTES };
        let starting_at = |start| Slice { conversion: self, batches: Vec::new(), start, end };
        let mut remaining_bytes: usize = batches.iter().map(Bytes::len).sum();
        let mut slices = Vec::new();
        let mut open = starting_at(start);
        let mut open_bytes = 0;

        for batch in batches {
            let header = BatchHeader::parse(&batch);
            open_bytes += batch.len();
            remaining_bytes -= batch.len();
            open.batches.push(batch);

            if open_bytes.min(remaining_bytes) >= slice_bytes
                && let Ok(header) = header
            {
                let boundary = header.next_offset().0;
                slices.push(Slice { end: boundary, ..open });
                open = starting_at(boundary);
                open_bytes = 0;
            }
        }

        slices.push(open);
        slices
    }

    /// Whether batches like the first are compressed again. All other work is too little to be worth smaller writes.
    fn recompresses(self, batches: &[Bytes]) -> bool {
        let Some(first) = batches.first() else { return false };
        let Ok(codec) = BatchHeader::parse(first).and_then(|header| header.attributes.compression()) else {
            return false;
        };

        matches!(self.numbering, Numbering::Renumbered { .. })
            && codec != Compression::None
            && self.line.merges(codec, first.len(), batches.len())
    }
}

impl Slice {
    pub(in crate::copier) fn size_bytes(&self) -> usize {
        self.batches.iter().map(Bytes::len).sum()
    }

    pub(in crate::copier) fn convert(self) -> Converted {
        let Conversion { numbering, line } = self.conversion;
        let empty = Converted { next: self.start, ..Converted::default() };

        match numbering {
            Numbering::Kept => {
                keep_in_appends(&self.batches, empty, self.end, APPEND_BYTES.min(line.window_bytes))
            }
            Numbering::Renumbered { batch_bytes_max } => {
                renumber(&self.batches, empty, self.end, batch_bytes_max, line)
            }
        }
    }
}
