//! Turns fetched batches into those that the target gets. A batch is decompressed only where the
//! target cannot take it whole.
//!
//! Aborted batches and markers are dropped, and no producer id of the source remains. The target
//! allocates producer ids by itself, so one of the source's could be taken for a local producer's,
//! whose batches would then be rejected or dropped as duplicates.

mod slice;

use bytes::Bytes;
use model::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};
use records::{
    Batch, BatchAttributes, BatchBuilder, BatchError, BatchHeader, Compression, DECOMPRESSED_BYTES_MAX,
    RecordStream, RecordView, StreamingBuilder, TimestampType,
};

pub(super) use slice::{Conversion, Numbering, Slice};

/// Produce takes one batch for each partition, so a backlog of small batches is merged.
/// Uncompressed batches are merged once a fetch has this many.
const MERGE_UNCOMPRESSED: usize = 4;
/// The number of compressed batches in a fetch from which they are merged, and the size below which
/// a batch counts as small.
const MERGE_COMPRESSED: (usize, usize) = (64, 1024);
/// The size limit of a merged batch for a near target.
const MERGED_BYTES: usize = 512 << 10;
/// The size limit of a merged batch for a distant target.
const DISTANT_MERGED_BYTES: usize = 1 << 20;
/// The size of an append, unless a batch is larger. A response can exceed what the target accepts in one request.
const APPEND_BYTES: usize = 512 << 10;

/// The network to the target, which decides the size of writes.
#[derive(Clone, Copy, Debug)]
pub(super) struct TargetLine {
    /// Whether the target is distant. A partition can produce only five batches in each round trip,
    /// so larger batches are merged too for such a target.
    pub(super) is_distant: bool,
    /// The bytes that the network carries in a few seconds. Batches are not combined into a larger
    /// write.
    pub(super) window_bytes: usize,
}

impl TargetLine {
    const LOCAL: Self = Self { is_distant: false, window_bytes: usize::MAX };

    fn merged_bytes(self) -> usize {
        self.window_bytes.min(if self.is_distant { DISTANT_MERGED_BYTES } else { MERGED_BYTES })
    }

    /// Whether a batch is merged with others, in a fetch of `batch_count`.
    fn merges(self, codec: Compression, size_bytes: usize, batch_count: usize) -> bool {
        let (count_min, bytes_max) = match (codec, self.is_distant) {
            (Compression::None, false) => (MERGE_UNCOMPRESSED, MERGED_BYTES / 8),
            (_, false) => MERGE_COMPRESSED,
            (Compression::None, true) => (MERGE_UNCOMPRESSED, self.merged_bytes() / 2),
            // A batch is filled by its size before compression, so merging larger ones could split them.
            (_, true) => (MERGE_UNCOMPRESSED, self.merged_bytes() / 8),
        };
        batch_count >= count_min && size_bytes < bytes_max
    }
}

/// What one write contains.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Contents {
    /// The source offset after this write.
    pub(super) next: i64,
    /// The source offsets of the write's records, as first offsets and lengths; empty where offsets
    /// are kept.
    pub(super) runs: Vec<(i64, i64)>,
    pub(super) record_count: u64,
    pub(super) max_timestamp: Option<i64>,
}

/// Why the batches from some offset on cannot be copied.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ConversionError {
    Unreadable(i64, BatchError),
    TooLarge { offset: i64, size_bytes: usize, limit: usize },
}

#[derive(Debug, Default)]
pub(super) struct Converted {
    pub(super) pieces: Vec<(Vec<u8>, Contents)>,
    /// The source offset up to which the pieces are complete.
    pub(super) next: i64,
    pub(super) failure: Option<ConversionError>,
}

impl Converted {
    /// Adds the conversion of the next [`Slice`]. Nothing is copied beyond a failure.
    pub(super) fn append(&mut self, later: Converted) {
        if self.failure.is_none() {
            self.pieces.extend(later.pieces);
            self.next = later.next;
            self.failure = later.failure;
        }
    }
}

/// A batch without records that ends with `offset`.
pub(super) fn empty_batch(offset: i64) -> Vec<u8> {
    BatchHeader::empty_at(Offset(offset), LeaderEpoch::NONE).without_records().to_vec()
}

/// Parses a batch and checks its CRC. The copy gets a new CRC, which would otherwise make corrupt
/// bytes look valid.
fn checked(bytes: &Bytes) -> Result<(BatchHeader, Compression), BatchError> {
    let batch = Batch::parse(bytes)?;
    batch.verify_crc()?;
    let header = batch.header;
    let is_sound = header.last_offset_delta >= 0
        && (0..i64::MAX - i64::from(i32::MAX)).contains(&header.base_offset.0)
        && (0..=i64::from(header.last_offset_delta) + 1).contains(&i64::from(header.record_count));
    if !is_sound {
        return Err(BatchError::Count { count: header.record_count });
    }
    Ok((header, header.attributes.compression()?))
}

/// Passes the records of a batch from `from` on to `visit`.
pub(super) fn open(
    bytes: &Bytes,
    from: i64,
    mut visit: impl FnMut(&RecordView<'_>) -> Result<(), ConversionError>,
) -> Result<(), ConversionError> {
    let unreadable = |error| ConversionError::Unreadable(from, error);
    let batch = Batch::parse(bytes).map_err(unreadable)?;
    let records =
        RecordStream::new(&batch.header, batch.body(), DECOMPRESSED_BYTES_MAX).map_err(unreadable)?;
    records
        .visit(|record| if record.offset.0 >= from { visit(&record) } else { Ok(()) })
        .map_err(unreadable)?
}

/// Appends a batch without its transactional flag and leader epoch. The appended CRC is stale until
/// the producer fields are set.
fn append_plain(to: &mut Vec<u8>, bytes: &[u8], header: BatchHeader) {
    let transactional = BatchAttributes::new(
        Compression::None,
        TimestampType::CreateTime,
        /* transactional */ true,
        /* control */ false,
    );
    let attributes = BatchAttributes(header.attributes.0 & !transactional.0);
    to.extend_from_slice(&BatchHeader { attributes, leader_epoch: LeaderEpoch::NONE, ..header }.to_bytes());
    to.extend_from_slice(&bytes[records::BATCH_HEADER_SIZE_BYTES..]);
}

/// Mode OffsetPreserving: adds writes of about `append_bytes` that have all batches at their own
/// offsets, and reach `end`.
fn keep_in_appends(
    mut batches: &[Bytes],
    mut converted: Converted,
    end: i64,
    append_bytes: usize,
) -> Converted {
    loop {
        let mut size_bytes = 0;
        let fitting = batches.iter().take_while(|batch| {
            size_bytes += batch.len();
            size_bytes <= append_bytes
        });
        let count = fitting.count().max(1);
        if count >= batches.len() || converted.failure.is_some() {
            return keep(batches, converted, end);
        }

        let reached = converted.next;
        converted = keep(&batches[..count], converted, reached);
        batches = &batches[count..];
    }
}

/// Adds one write with the batches, which reaches at least `end`.
fn keep(batches: &[Bytes], mut converted: Converted, end: i64) -> Converted {
    let mut bytes =
        Vec::with_capacity(batches.iter().map(Bytes::len).sum::<usize>() + records::BATCH_HEADER_SIZE_BYTES);
    let mut contents = Contents { next: converted.next, ..Contents::default() };
    let mut add = |batch: &Bytes| {
        let (mut header, _) =
            checked(batch).map_err(|error| ConversionError::Unreadable(contents.next, error))?;
        let mut batch = batch.clone();
        if header.base_offset.0 < contents.next && header.record_count > 0 {
            let from = contents.next;
            let last = header.last_offset().0;
            let rest = BatchHeader {
                base_offset: Offset(from),
                last_offset_delta: (last - from).max(0) as i32,
                ..header
            };

            let builder = BatchBuilder::remainder_of(&rest, header.delete_horizon());
            let mut builder =
                StreamingBuilder::new(builder.map_err(|error| ConversionError::Unreadable(from, error))?);
            open(&batch, from, |record| {
                builder.push_view(record);
                Ok(())
            })?;
            if builder.is_empty() {
                return Ok(());
            }

            batch = builder.build();
            header = BatchHeader::parse(&batch).map_err(|error| ConversionError::Unreadable(from, error))?;
        }

        if header.record_count > 0 {
            let start = bytes.len();
            append_plain(&mut bytes, &batch, header);
            records::set_producer(&mut bytes[start..], ProducerId::NONE, ProducerEpoch(-1), -1);
            contents.next = header.next_offset().0;
            contents.record_count += header.record_count.unsigned_abs() as u64;
            contents.max_timestamp =
                contents.max_timestamp.max(Some(header.max_timestamp.0).filter(|time| *time > 0));
        }
        Ok(())
    };
    converted.failure = converted.failure.take().or_else(|| batches.iter().try_for_each(&mut add).err());
    if converted.failure.is_none() && contents.next < end {
        // The offsets up to `end` held only markers, aborted or compacted records. The copy's log
        // end must pass them, or it would never equal the source's, and a promotion would never
        // finish.
        bytes.extend(empty_batch(end - 1));
        contents.next = end;
    }

    debug_assert!(contents.next >= converted.next, "the end of a copy must not move back");
    converted.next = contents.next;
    converted.pieces.extend((!bytes.is_empty()).then_some((bytes, contents)));
    converted
}

/// Mode MirrorMaker2: batches that Produce accepts, of at most `limit` bytes.
fn renumber(batches: &[Bytes], converted: Converted, end: i64, limit: usize, line: TargetLine) -> Converted {
    let from = converted.next;
    let mut encoder = Encoder { converted, limit, line, open: None };
    let added = batches.iter().try_for_each(|batch| encoder.add(batch, from, batches.len()));
    let failure = encoder.close().and(added).err();
    let mut converted = encoder.converted;
    converted.failure = converted.failure.or(failure);
    if converted.failure.is_none() {
        converted.next = end;
    }
    converted
}

struct Encoder {
    converted: Converted,
    limit: usize,
    line: TargetLine,
    /// The batch that is being built.
    open: Option<(Compression, BatchBuilder, Contents)>,
}

impl Encoder {
    fn add(&mut self, bytes: &Bytes, from: i64, batch_count: usize) -> Result<(), ConversionError> {
        let (header, codec) =
            checked(bytes).map_err(|error| ConversionError::Unreadable(self.converted.next, error))?;
        let count = i64::from(header.record_count);
        let is_merged = self.line.merges(codec, bytes.len(), batch_count);
        let fits_whole = header.base_offset.0 >= from
            && count == i64::from(header.last_offset_delta) + 1
            && header.attributes.timestamp_type() == TimestampType::CreateTime
            && !header.attributes.has_delete_horizon()
            && bytes.len() <= self.limit;
        if count == 0 {
            return Ok(());
        }
        if is_merged || !fits_whole {
            return open(bytes, from.max(header.base_offset.0), |record| self.add_record(record, codec));
        }

        self.close()?;
        let mut batch = Vec::with_capacity(bytes.len());
        append_plain(&mut batch, bytes, BatchHeader { base_offset: Offset(0), ..header });

        let contents = Contents {
            next: header.next_offset().0,
            runs: vec![(header.base_offset.0, count)],
            record_count: count.unsigned_abs(),
            max_timestamp: Some(header.max_timestamp.0).filter(|time| *time > 0),
        };
        self.push(batch, contents);
        Ok(())
    }

    fn add_record(&mut self, record: &RecordView<'_>, codec: Compression) -> Result<(), ConversionError> {
        const OVERHEAD: usize = 40;
        let length = |field: Option<&[u8]>| field.map_or(0, <[u8]>::len);
        let headers: usize = record.headers().map(|(key, value)| key.len() + length(value) + 10).sum();
        let size_bytes = OVERHEAD + length(record.key) + length(record.value) + headers;

        // The capacity leaves a margin below the limit, because compression can make a batch
        // slightly larger.
        let capacity = self.line.merged_bytes().min((self.limit - self.limit / 8).saturating_sub(64));
        if self
            .open
            .as_ref()
            .is_some_and(|(open, builder, _)| *open != codec || builder.size_bytes() + size_bytes > capacity)
        {
            self.close()?;
        }

        let new = || (codec, BatchBuilder::new().compression(codec, None), Contents::default());
        let (_, builder, contents) = self.open.get_or_insert_with(new);
        let mut renumbered = *record;
        renumbered.offset = Offset(i64::from(builder.record_count()));
        builder.push_view(&renumbered);
        match contents.runs.last_mut() {
            Some((_, length)) if contents.next == record.offset.0 => *length += 1,
            _ => contents.runs.push((record.offset.0, 1)),
        }

        contents.next = record.offset.0 + 1;
        contents.record_count += 1;
        contents.max_timestamp =
            contents.max_timestamp.max(Some(record.timestamp.0).filter(|time| *time > 0));
        Ok(())
    }

    fn close(&mut self) -> Result<(), ConversionError> {
        let Some((_, builder, contents)) = self.open.take() else { return Ok(()) };
        let batch = builder.build();
        if batch.len() > self.limit {
            return Err(ConversionError::TooLarge {
                offset: contents.next - 1,
                size_bytes: batch.len(),
                limit: self.limit,
            });
        }
        self.push(batch.into(), contents);
        Ok(())
    }

    fn push(&mut self, batch: Vec<u8>, contents: Contents) {
        self.converted.next = contents.next;
        self.converted.pieces.push((batch, contents));
    }
}

/// Converts `data` as a batch with a correct CRC, in both modes.
pub(crate) fn fuzz(data: &[u8]) {
    let Ok(batch) = Batch::parse(data) else { return };
    let mut bytes = batch.bytes.to_vec();
    records::set_producer(&mut bytes, ProducerId::NONE, ProducerEpoch(-1), -1);
    let batches = [Bytes::from(bytes)];
    let end = batch.header.next_offset().0;
    let from =
        || Converted { next: batch.header.base_offset.0.saturating_add(1).max(0), ..Converted::default() };
    if from().next < end {
        let _ = (keep(&batches, from(), end), renumber(&batches, from(), end, 1024, TargetLine::LOCAL));
    }
}

#[cfg(test)]
mod tests;
