//! Appending as leader, which assigns offsets, and as follower, which keeps them; and rolling segments.
//!
//! A leader checks a batch in this order: the producer's epoch and sequence number, whether the topic is a read-only
//! mirror, the limit on producers, the transaction, and the free disk space. The retry of a batch that is in the log
//! already gets the original offsets, and is not written again. A follower checks only CRCs and the order of offsets.
//!
//! Both then take the same steps:
//!
//! 1. Roll a new segment if the batch does not fit the active one ([`Log::roll_if_needed`]).
//! 2. Write the batch to the page cache ([`Log::write`]).
//! 3. Advance the log end offset, the producer state and the leader epochs ([`Log::on_appended`]).
//!
//! The last step cannot fail, so a batch is either appended with all its effects or not at all. It is durable only after
//! a [flush](super::flush).

use std::io::IoSlice;

use bytes::Bytes;
use env::{Disk, Env, File, OpenMode};
use model::{LeaderEpoch, Offset, TimestampMs};
use records::{BATCH_HEADER_SIZE_BYTES, Batch, BatchError, BatchHeader};

use super::{Log, LogState, Unsynced};
use crate::error::{AppendError, LogError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::pages::{Missing, Pages};
use crate::produced_batch::{Origin, ProducedBatch};
use crate::producer_state::ProducedRange;
use crate::segment::{AppendedBatch, Segment};
use crate::transaction_marker::TransactionMarker;

/// The highest base offset after which the offsets of any batch still fit.
const BASE_OFFSET_MAX: Offset = Offset(i64::MAX - u32::MAX as i64);

/// What an append did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppendInfo {
    /// The first offset of what was appended.
    pub first_offset: Offset,
    /// The last offset of what was appended.
    pub last_offset: Offset,
    /// The `LogAppendTime` that all records got, or the maximum timestamp of a duplicate batch; otherwise -1.
    pub log_append_time: TimestampMs,
    /// The first offset of the log.
    pub log_start_offset: Offset,
    /// Whether the batch is a duplicate, so that nothing was written.
    pub is_duplicate: bool,
    /// Whether the log [needs a flush](Log::needs_flush) up to the log end offset before the response.
    pub is_flush_due: bool,
    /// Whether a new segment was rolled; flushing the old ones soon keeps recovery short.
    pub has_rolled: bool,
}

impl<E: Env> Log<E> {
    /// Appends a batch at the log's end as leader of `epoch`, in one write and without a copy of its records.
    pub fn append_as_leader(
        &mut self,
        batch: &ProducedBatch,
        epoch: LeaderEpoch,
        pages: &Pages,
    ) -> Result<AppendInfo, AppendError> {
        self.check_writable()?;

        let producer_check = match &batch.origin {
            Origin::Client => self.producers.check(&batch.header),
            Origin::Coordinator => {
                // A coordinator's batch has no sequence number, so it is never a duplicate.
                let BatchHeader { producer_id, producer_epoch, .. } = batch.header;
                self.producers.check_epoch(producer_id, producer_epoch).map(|()| None)
            }
            Origin::Marker(marker) => return self.append_marker(batch, marker, epoch, pages),
        };

        // The retry of a batch that was appended before the topic became read-only is still acknowledged.
        if let Ok(Some(original)) = producer_check {
            return Ok(self.duplicate_info(original));
        }
        if let Some(link) = &self.config.mirror_link {
            return Err(AppendError::ReadOnlyMirror { link: link.clone() });
        }
        producer_check?;

        if matches!(batch.origin, Origin::Client) {
            self.check_first_sequence(&batch.header)?;
            self.admit_producer(&batch.header)?;
        }
        if batch.header.attributes.is_transactional() {
            self.check_transaction(batch, epoch)?;
        }
        self.check_space(batch.bytes.len() as u64)?;

        self.write_as_leader(batch, epoch, pages)
    }

    /// A producer that the log does not know may start at any sequence number, because its state may have expired. In a log
    /// that has never had a record it has not: its first batch was refused, for example before this broker knew the topic.
    /// Storing the second would make the retry of the first out of order for good (KAFKA-15591).
    fn check_first_sequence(&self, batch: &BatchHeader) -> Result<(), AppendError> {
        if self.log_end_offset > Offset(0) || !batch.has_producer_id() || batch.base_sequence == 0 {
            return Ok(());
        }
        Err(AppendError::OutOfOrderSequence {
            producer_id: batch.producer_id,
            first_sequence: batch.base_sequence,
            last_sequence: -1,
        })
    }

    /// The response to the retry of a batch that was appended as `original`.
    fn duplicate_info(&self, original: ProducedRange) -> AppendInfo {
        AppendInfo {
            first_offset: original.first_offset(),
            last_offset: original.last_offset,
            log_append_time: original.timestamp,
            log_start_offset: self.log_start_offset,
            is_duplicate: true,
            // The first attempt may still wait for its flush: its retry is not acknowledged before that either.
            is_flush_due: original.last_offset >= self.recovery_point && self.needs_flush(),
            has_rolled: false,
        }
    }

    fn append_marker(
        &mut self,
        batch: &ProducedBatch,
        marker: &TransactionMarker,
        epoch: LeaderEpoch,
        pages: &Pages,
    ) -> Result<AppendInfo, AppendError> {
        self.producers.check_marker(marker)?;

        let entry = self.producers.get(marker.producer_id);
        let ends_transaction = entry.is_some_and(|entry| entry.transaction_first_offset.is_some());
        // The offsets of a mirror topic belong to its source, so a transaction that could not write to it leaves no marker.
        if !ends_transaction && self.config.mirror_link.is_some() {
            self.remember_marker(marker);
            return Ok(AppendInfo { is_duplicate: true, ..self.append_info(self.log_end_offset) });
        }

        // A bumped epoch fences the late batches of the transaction by itself.
        if !marker.has_bumped_epoch {
            self.remember_marker(marker);
        }

        self.check_space_with(self.reserve_access_for(&batch.header), batch.bytes.len() as u64)?;
        self.write_as_leader(batch, epoch, pages)
    }

    fn write_as_leader(
        &mut self,
        batch: &ProducedBatch,
        epoch: LeaderEpoch,
        pages: &Pages,
    ) -> Result<AppendInfo, AppendError> {
        if self.log_end_offset > BASE_OFFSET_MAX {
            return Err(AppendError::OutOfOffsets { end: self.log_end_offset });
        }

        let mut header = batch.header;
        header.base_offset = self.log_end_offset;
        header.leader_epoch = epoch;
        let has_rolled = self.roll_if_needed(&header, pages)?;

        let head = header.to_bytes();
        let body = &batch.bytes[BATCH_HEADER_SIZE_BYTES..];
        let mut buffers = [IoSlice::new(&head), IoSlice::new(body)];
        self.write(&[AppendedBatch::from_header(&header)], &mut buffers)?;
        self.active_mut().cache_appended_header(header);
        self.on_appended(&header, body);

        let log_append_time = batch.log_append_time.unwrap_or(TimestampMs::NONE);
        Ok(AppendInfo { log_append_time, has_rolled, ..self.append_info(header.base_offset) })
    }

    /// Appends batches that already have offsets and epochs: those that a follower fetched, or that the leader of the
    /// metadata quorum built. Each must start at or after the log end offset. An incomplete batch at the end of `records`
    /// is ignored. If a write fails, the batches before it may have been appended. The caller checks the free disk space,
    /// with [`Log::check_fetched_space`].
    ///
    /// `epochs` lists the epochs that start before their first batch, because the log cleaner removed the earlier
    /// batches.
    pub fn append_as_follower(
        &mut self,
        records: &Bytes,
        epochs: &LeaderEpochs,
        pages: &Pages,
    ) -> Result<AppendInfo, AppendError> {
        self.check_writable()?;
        let batches = self.validate_follower_batches(records)?;
        let first_offset = batches.first().map_or(self.log_end_offset, |batch| batch.header.base_offset);

        let mut has_rolled = false;
        let mut rest = &batches[..];
        while let Some(first) = rest.first() {
            has_rolled |= self.roll_if_needed(&first.header, pages)?;

            // All batches that fit into the segment share one write.
            let (group, remaining) = rest.split_at(self.count_fitting(rest));
            let group_bytes: usize = group.iter().map(|batch| batch.bytes.len()).sum();
            let appended: Vec<_> =
                group.iter().map(|batch| AppendedBatch::from_header(&batch.header)).collect();
            let bytes = &records[first.position..first.position + group_bytes];
            self.write(&appended, &mut [IoSlice::new(bytes)])?;

            for batch in group {
                self.adopt_epochs(epochs, batch.header.leader_epoch);
                self.on_appended(&batch.header, batch.body());
            }
            rest = remaining;
        }

        Ok(AppendInfo { has_rolled, ..self.append_info(first_offset) })
    }

    /// How many of `batches` fit into the active segment, which has been rolled for the first one if necessary.
    fn count_fitting(&self, batches: &[Batch<'_>]) -> usize {
        let mut unwritten_bytes = batches[0].bytes.len();
        for (index, batch) in batches.iter().enumerate().skip(1) {
            if !self.fits_after(unwritten_bytes, &batch.header) {
                return index;
            }
            unwritten_bytes += batch.bytes.len();
        }
        batches.len()
    }

    /// Records the leader's start offsets of the epochs up to `newest` that this log does not know yet.
    fn adopt_epochs(&mut self, leader_epochs: &LeaderEpochs, newest: LeaderEpoch) {
        for &(epoch, start) in leader_epochs.entries() {
            let is_new = self.epochs.latest().is_none_or(|latest| epoch > latest);
            if is_new && epoch <= newest {
                self.unsynced.epochs |= self.epochs.assign(epoch, start);
            }
        }
    }

    /// Rolls a new segment at the log end offset, unless the active one is empty. Returns whether it rolled.
    pub fn roll(&mut self) -> Result<bool, LogError> {
        self.check_mutable()?;
        Ok(self.roll_at(self.log_end_offset)?)
    }

    /// Checks that the log accepts appends now. [`Missing::Files`] makes the caller wait for the files, and retry.
    pub(super) fn check_writable(&self) -> Result<(), AppendError> {
        match &self.state {
            LogState::Healthy if !self.is_created || self.is_being_taken_over() => {
                Err(AppendError::Missing(Missing::Files))
            }
            LogState::Healthy => Ok(()),
            LogState::Truncating => Err(AppendError::Truncating),
            LogState::Failed(error) => Err(error.clone().into()),
            LogState::Retired => Err(AppendError::NotLeader),
        }
    }

    /// The whole batches in `records`, if their CRCs are valid and their offsets continue the log.
    fn validate_follower_batches<'a>(&self, records: &'a [u8]) -> Result<Vec<Batch<'a>>, AppendError> {
        let mut batches = Vec::new();
        let mut end_offset = self.log_end_offset;
        let mut position = 0;
        loop {
            let mut batch = match Batch::parse(&records[position..]) {
                Ok(batch) => batch,
                Err(BatchError::Truncated { .. }) => return Ok(batches),
                Err(error) => return Err(error.into()),
            };
            batch.verify_crc()?;

            let header = &batch.header;
            if header.base_offset < end_offset || header.last_offset_delta < 0 {
                return Err(AppendError::UnexpectedOffset {
                    offset: header.base_offset,
                    log_end_offset: end_offset,
                });
            }

            end_offset = header.next_offset();
            batch.position = position;
            position += batch.bytes.len();
            batches.push(batch);
        }
    }

    /// Whether a batch fits the active segment after `unwritten_bytes` of other batches.
    pub(super) fn fits_after(&self, unwritten_bytes: usize, header: &BatchHeader) -> bool {
        let size_bytes = (unwritten_bytes + header.size_bytes()) as u64;
        let next = AppendedBatch { size_bytes, ..AppendedBatch::from_header(header) };
        !self.should_roll(&next)
    }

    fn should_roll(&self, next: &AppendedBatch) -> bool {
        let active_ms = || self.env.now().saturating_since(self.active_since).as_millis() as i64;
        self.active().should_roll(next, &self.config, self.jitter_ms, active_ms)
    }

    /// Rolls a new segment if the batch with `header` does not fit the active one. Returns whether it rolled.
    pub(super) fn roll_if_needed(
        &mut self,
        header: &BatchHeader,
        pages: &Pages,
    ) -> Result<bool, AppendError> {
        let segment = self.segments.last_mut().expect("a log has a segment");
        segment.load(&self.location, pages)?;

        // Only the simulator forces rolls, to exercise segment boundaries.
        let is_forced = segment.size_bytes > 0 && self.env.buggify(100);
        if !is_forced && !self.should_roll(&AppendedBatch::from_header(header)) {
            return Ok(false);
        }

        // A gap before the batch stays within a segment unless it is too large, so that it is not mistaken for a missing
        // segment.
        let is_gap_too_large = i32::try_from(header.last_offset().0 - self.log_end_offset.0).is_err();
        let base = if is_gap_too_large { header.base_offset } else { self.log_end_offset };
        Ok(self.roll_at(base)?)
    }

    /// Seals the active segment, writes a producer snapshot, and starts a segment at `base`. Returns false if the active
    /// segment starts there already.
    pub(super) fn roll_at(&mut self, base: Offset) -> Result<bool, StorageError> {
        let active = self.segments.last_mut().expect("a log has a segment");
        if active.base == base {
            return Ok(false);
        }

        active.seal(&self.location)?;
        active.transactions.stable_end = self.producers.first_open_offset().unwrap_or(base);
        self.write_snapshot(base)?;

        let segment = Segment::create(&self.location, base).map_err(|error| self.handle_error(error))?;
        self.segments.push(segment);
        self.unsynced.dir = true;
        self.start_segment_age();
        Ok(true)
    }

    /// Writes the current producer state as the snapshot for `offset`. A torn file fails its checksum and is ignored.
    pub(super) fn write_snapshot(&mut self, offset: Offset) -> Result<(), StorageError> {
        self.write_snapshot_file(offset, self.producers.to_snapshot())
    }

    pub(super) fn write_snapshot_file(
        &mut self,
        offset: Offset,
        contents: Bytes,
    ) -> Result<(), StorageError> {
        let path = self.snapshot_path(offset);
        let write = || {
            let file = self.env.disk().open(&path, OpenMode::Create)?;
            file.write_at(&mut [IoSlice::new(&contents)], 0)?;
            file.set_size(contents.len() as u64)
        };

        // A partly written file must also be removed together with its offsets.
        self.snapshots.insert(offset);
        self.unsynced =
            self.unsynced.union(Unsynced { dir: true, snapshots_from: Some(offset), ..Unsynced::default() });

        self.intact_snapshot = None;
        write().map_err(StorageError::during("write", &path))?;
        self.intact_snapshot = Some(offset);
        Ok(())
    }

    /// Writes batches to the active segment. The caller then calls [`Log::on_appended`] for each of them.
    pub(super) fn write(
        &mut self,
        batches: &[AppendedBatch],
        buffers: &mut [IoSlice<'_>],
    ) -> Result<(), StorageError> {
        let active = self.segments.last_mut().expect("a log has a segment");
        // If the segment was rolled beyond a gap, it must not stay empty. Failing the log makes recovery remove it.
        let is_beyond_end = active.base > self.log_end_offset;
        let written = active.append(&self.location, &self.config, batches, buffers);
        written.map_err(|error| self.handle_error(if is_beyond_end { error.fatal() } else { error }))
    }

    /// Updates the offsets, the producer state and the leader epochs for a batch that was written.
    pub(super) fn on_appended(&mut self, header: &BatchHeader, body: &[u8]) {
        assert!(header.base_offset >= self.log_end_offset, "an append reused an offset");
        self.log_end_offset = header.next_offset();
        if self.config.must_flush(header, body) {
            self.required_flush_end = self.log_end_offset;
        }

        let is_forgotten = self.is_marker_of_throttled_producer(header);
        if let Some(aborted) = self.producers.apply(header, body) {
            self.active_mut().transactions.push(aborted);
            self.unsynced.transaction_index = true;
        }
        if is_forgotten {
            self.forget_marker(header);
        }
        self.count_producers();

        let is_new_epoch = self.epochs.assign(header.leader_epoch, header.base_offset);
        mistakes::inject!(FetchedEpochsAreNotFlushed => let is_new_epoch = false);
        self.unsynced.epochs |= is_new_epoch;
        self.assert_invariants();
    }

    /// The result of an append from `first_offset` to the end of the log that did not roll or set timestamps.
    pub(super) fn append_info(&self, first_offset: Offset) -> AppendInfo {
        AppendInfo {
            first_offset,
            last_offset: self.log_end_offset.plus(-1),
            log_append_time: TimestampMs::NONE,
            log_start_offset: self.log_start_offset,
            is_duplicate: false,
            is_flush_due: self.needs_flush(),
            has_rolled: false,
        }
    }
}
