//! Writes batches as the segments of a partition. A broker builds the missing indexes when it opens them.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::ops::Range;
use std::path::Path;

use bytes::Bytes;
use model::{LeaderEpoch, Offset, TimestampMs};
use records::{Batch, BatchBuilder, BatchError, BatchHeader, Batches, DECOMPRESSED_BYTES_MAX, RecordViews};
use storage::{LeaderEpochs, TransactionMarker};

/// What a directory has.
pub(super) struct Written {
    pub(super) offsets: Range<Offset>,
    pub(super) size_bytes: u64,
    pub(super) segment_count: usize,
    pub(super) marker_count: usize,
}

pub(super) struct Segments<'a> {
    dir: &'a Path,
    segment_bytes: u64,
    /// Replaces the epoch of every batch. Consumers reject a leader whose epoch is below that of its records.
    new_epoch: Option<LeaderEpoch>,
    epochs: LeaderEpochs,
    active: Option<Segment>,
    written: Written,
}

struct Segment {
    file: BufWriter<File>,
    base: Offset,
    size_bytes: u64,
}

impl Segment {
    fn close(self) -> io::Result<()> {
        self.file.into_inner()?.sync_all()
    }
}

impl<'a> Segments<'a> {
    pub(super) fn new(
        dir: &'a Path,
        start: Offset,
        segment_bytes: u64,
        new_epoch: Option<LeaderEpoch>,
    ) -> Self {
        let written = Written { offsets: start..start, size_bytes: 0, segment_count: 0, marker_count: 0 };
        Self { dir, segment_bytes, new_epoch, epochs: LeaderEpochs::default(), active: None, written }
    }

    /// Leaves out the records that are deleted or already written.
    pub(super) fn append(&mut self, batches: &[u8]) -> io::Result<()> {
        for batch in Batches::new(batches) {
            let batch = batch.map_err(io::Error::other)?;
            let next = self.written.offsets.end;
            let offsets = batch.header.base_offset..batch.header.next_offset();
            let epoch = batch.header.leader_epoch;
            if offsets.start >= next {
                self.write(batch.bytes, offsets, epoch)?;
            } else if offsets.end > next {
                self.write(&records_from(&batch, next).map_err(io::Error::other)?, next..offsets.end, epoch)?;
            }
        }
        Ok(())
    }

    pub(super) fn finish(mut self, markers: &[TransactionMarker], now: TimestampMs) -> io::Result<Written> {
        for marker in markers {
            let next = self.written.offsets.end;
            self.write(
                &marker.to_batch(now),
                next..next.plus(1),
                self.epochs.latest().unwrap_or(LeaderEpoch(0)),
            )?;
        }

        // An empty segment keeps the offset.
        self.active.take().map_or_else(|| self.create(self.written.offsets.end), Ok)?.close()?;
        let mut file = File::create_new(self.dir.join(LeaderEpochs::FILE_NAME))?;
        file.write_all(&self.epochs.to_file())?;
        file.sync_all()?;
        Ok(Written { marker_count: markers.len(), ..self.written })
    }

    fn create(&mut self, base: Offset) -> io::Result<Segment> {
        self.written.segment_count += 1;
        let file = File::create_new(self.dir.join(format!("{:020}.log", base.0)))?;
        Ok(Segment { file: BufWriter::with_capacity(1 << 20, file), base, size_bytes: 0 })
    }

    fn write(&mut self, batch: &[u8], offsets: Range<Offset>, epoch: LeaderEpoch) -> io::Result<()> {
        let size_bytes = batch.len() as u64;
        let epoch = self.new_epoch.unwrap_or(epoch);
        let is_full = |it: &mut Segment| {
            it.size_bytes + size_bytes > self.segment_bytes || offsets.end.0 - it.base.0 > i32::MAX.into()
        };
        self.active.take_if(is_full).map_or(Ok(()), Segment::close)?;

        // It begins before a gap, so that a compacted log keeps its start offset.
        let base = self.written.offsets.end.max(offsets.end.plus(-i64::from(i32::MAX))).min(offsets.start);
        let mut segment = self.active.take().map_or_else(|| self.create(base), Ok)?;
        let mut bytes = batch.to_vec();
        records::patch(&mut bytes, offsets.start, epoch);
        segment.file.write_all(&bytes)?;
        segment.size_bytes += size_bytes;
        self.active = Some(segment);
        if epoch.0 >= 0 && self.epochs.latest() != Some(epoch) {
            self.epochs.assign(epoch, offsets.start);
        }

        self.written.offsets.end = offsets.end;
        self.written.size_bytes += size_bytes;
        Ok(())
    }
}

/// The part of a batch that DeleteRecords has left.
fn records_from(batch: &Batch<'_>, start: Offset) -> Result<Bytes, BatchError> {
    let header = batch.header;
    let skipped = (start.0 - header.base_offset.0) as i32;
    let base_sequence = if header.base_sequence < 0 {
        -1
    } else {
        records::increment_sequence(header.base_sequence, skipped)
    };

    let rest = BatchHeader {
        base_offset: start,
        last_offset_delta: header.last_offset_delta - skipped,
        base_sequence,
        ..header
    };

    let mut builder = BatchBuilder::remainder_of(&rest, header.delete_horizon())?;
    let body = header.attributes.compression()?.decompress(batch.body(), DECOMPRESSED_BYTES_MAX)?;
    let mut is_empty = true;
    for record in RecordViews::new(&header, &body) {
        let record = record?;
        if record.offset >= start {
            builder.push_view(&record);
            is_empty = false;
        }
    }

    Ok(if is_empty { Bytes::copy_from_slice(&rest.without_records()) } else { builder.build() })
}
