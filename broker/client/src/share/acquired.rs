//! The records that a member has acquired in one partition, and their acknowledgements.

use model::{Offset, TopicPartition};
use records::Record;
use wire::share_acknowledge_request::AcknowledgementBatch;
use wire::share_fetch_response::PartitionData;

use super::Key;
use crate::error::Subject;
use crate::{ClientError, FetchedPartition};

const ACCEPT: i8 = 1;
const RELEASE: i8 = 2;

/// Records that are locked for this member.
#[derive(Debug)]
pub struct Acquired {
    pub(super) key: Key,
    /// Whole batches, which may also have records of other members.
    batches: FetchedPartition,
    /// The first and last offsets, in order.
    ranges: Vec<(i64, i64)>,
    accepted_end: Offset,
}

impl Acquired {
    pub(super) fn read(
        key: Key,
        partition: &TopicPartition,
        data: PartitionData,
    ) -> Result<Option<Self>, ClientError> {
        ClientError::check(|| Subject::partition(partition), data.error_code, data.error_message.as_deref())?;

        let mut ranges =
            Vec::from_iter(data.acquired_records.iter().map(|it| (it.first_offset, it.last_offset)));
        ranges.sort_unstable();

        let Some(first_offset) = ranges.first().map(|(first, _)| Offset(*first)) else { return Ok(None) };
        let bytes = data.records.as_ref().and_then(|records| records.as_bytes()).cloned().unwrap_or_default();
        let next = crate::fetcher::next_offset(&bytes, /* check_crcs */ true).map_err(|error| {
            ClientError::Corrupt { partition: partition.to_string(), reason: error.to_string() }
        })?;
        let batches = FetchedPartition {
            partition: partition.clone(),
            first_offset,
            next_offset: next.unwrap_or(first_offset),
            high_watermark: Offset::UNKNOWN,
            last_stable_offset: Offset::UNKNOWN,
            log_start_offset: Offset::UNKNOWN,
            bytes,
            aborted: Vec::new(),
            decompressed_bytes_max: records::DECOMPRESSED_BYTES_MAX,
        };
        Ok(Some(Self { key, batches, ranges, accepted_end: first_offset }))
    }

    /// Their partition.
    pub fn partition(&self) -> &TopicPartition {
        &self.batches.partition
    }

    /// The offset after the batches that have arrived.
    pub fn end(&self) -> Offset {
        self.batches.next_offset
    }

    /// The records, in order. The iterator ends after an error.
    pub fn records(&self) -> impl Iterator<Item = Result<Record, ClientError>> + use<> {
        let ranges = self.ranges.clone();
        self.batches.records().filter(move |record| {
            let Ok(Record { offset, .. }) = record else { return true };
            let index = ranges.partition_point(|(_, last)| *last < offset.0);
            ranges.get(index).is_some_and(|(first, _)| *first <= offset.0)
        })
    }

    /// Marks the offsets before `end` as processed, including those that have no record.
    pub fn accept_before(&mut self, end: Offset) {
        self.accepted_end = end;
    }

    pub(super) fn acknowledgements(&self) -> Vec<AcknowledgementBatch> {
        let end = self.accepted_end.0;
        let parts = self.ranges.iter().flat_map(|&(first, last)| {
            [(first, last.min(end.saturating_sub(1)), ACCEPT), (first.max(end), last, RELEASE)]
        });
        let batch = |(first_offset, last_offset, kind)| AcknowledgementBatch {
            first_offset,
            last_offset,
            acknowledge_types: vec![kind],
        };
        parts.filter(|(first, last, _)| first <= last).map(batch).collect()
    }
}

#[cfg(test)]
mod tests {
    use model::{PartitionIndex, TimestampMs, Uuid};
    use wire::share_fetch_response::AcquiredRecords;

    use super::*;

    #[test]
    fn only_acquired_records_are_read_and_only_marked_ones_are_accepted() {
        let mut builder = records::BatchBuilder::new();
        for _ in 0..10 {
            builder.push(TimestampMs(0), None, None, &[]);
        }

        let range =
            |(first_offset, last_offset)| AcquiredRecords { first_offset, last_offset, delivery_count: 1 };
        let data = PartitionData {
            records: Some(builder.build().into()),
            acquired_records: [(1, 2), (5, 7)].map(range).into(),
            ..Default::default()
        };

        let partition = TopicPartition::new("t", PartitionIndex(0));
        let mut acquired = Acquired::read((Uuid::ZERO, 0), &partition, data).unwrap().unwrap();
        assert_eq!(Vec::from_iter(acquired.records().map(|it| it.unwrap().offset.0)), [1, 2, 5, 6, 7]);

        let sent = |acquired: &Acquired| {
            let batches = acquired.acknowledgements().into_iter();
            Vec::from_iter(batches.map(|it| (it.first_offset, it.last_offset, it.acknowledge_types[0])))
        };
        assert_eq!(sent(&acquired), [(1, 2, RELEASE), (5, 7, RELEASE)]);

        acquired.accept_before(Offset(6));
        assert_eq!(sent(&acquired), [(1, 2, ACCEPT), (5, 5, ACCEPT), (6, 7, RELEASE)]);
        acquired.accept_before(acquired.end());
        assert_eq!(sent(&acquired), [(1, 2, ACCEPT), (5, 7, ACCEPT)]);
    }
}
