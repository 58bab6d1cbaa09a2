use super::*;

use bytes::Bytes;
use model::{ErrorCode, LeaderEpoch};
use records::BatchBuilder;

/// A producer in one epoch.
#[derive(Clone, Copy)]
struct Producer {
    id: i64,
    epoch: i16,
}

const PRODUCER: Producer = Producer { id: 1, epoch: 0 };

/// A batch that has no offsets yet.
struct Unassigned {
    producer: Producer,
    sequence: i32,
    record_count: i32,
}

impl Producer {
    fn in_epoch(self, epoch: i16) -> Self {
        Self { epoch, ..self }
    }

    /// A batch of one record with this sequence number.
    fn sequence(self, sequence: i32) -> Unassigned {
        Unassigned { producer: self, sequence, record_count: 1 }
    }
}

impl Unassigned {
    fn records(self, record_count: i32) -> Self {
        Self { record_count, ..self }
    }

    fn at_offset(self, base: i64) -> BatchHeader {
        let mut builder = BatchBuilder::new().base_offset(Offset(base)).producer(
            ProducerId(self.producer.id),
            ProducerEpoch(self.producer.epoch),
            self.sequence,
        );
        for _ in 0..self.record_count {
            builder.push(TimestampMs(1000 + base), None, Some(b"v"), &[]);
        }
        BatchHeader::parse(&builder.build()).unwrap()
    }
}

#[derive(Debug, PartialEq)]
enum Accepted {
    New,
    Duplicate { first_offset: i64 },
}

const APPENDED: Result<Accepted, ErrorCode> = Ok(Accepted::New);
const OUT_OF_ORDER: Result<Accepted, ErrorCode> = Err(ErrorCode::OutOfOrderSequenceNumber);
const FENCED: Result<Accepted, ErrorCode> = Err(ErrorCode::InvalidProducerEpoch);

/// Appends a batch as the leader does.
fn append(state: &mut ProducerState, batch: BatchHeader) -> Result<Accepted, ErrorCode> {
    match state.check(&batch) {
        Ok(Some(range)) => Ok(Accepted::Duplicate { first_offset: range.first_offset().0 }),
        Ok(None) => {
            state.apply(&batch, &[]);
            APPENDED
        }
        Err(error) => Err(error.code()),
    }
}

#[test]
fn the_last_five_batches_are_duplicates_and_older_ones_are_out_of_order() {
    let mut state = ProducerState::default();
    let pair = |index: i64| PRODUCER.sequence(2 * index as i32).records(2);
    for index in 0..7 {
        assert_eq!(append(&mut state, pair(index).at_offset(100 + 2 * index)), APPENDED);
    }

    for index in 2..7 {
        let retry = append(&mut state, pair(index).at_offset(900));
        assert_eq!(retry, Ok(Accepted::Duplicate { first_offset: 100 + 2 * index }), "batch {index}");
    }
    assert_eq!(append(&mut state, pair(1).at_offset(900)), OUT_OF_ORDER);

    // The same start with another length is another batch.
    assert_eq!(append(&mut state, PRODUCER.sequence(12).at_offset(900)), OUT_OF_ORDER);
    assert_eq!(append(&mut state, PRODUCER.sequence(15).at_offset(900)), OUT_OF_ORDER);
    assert_eq!(append(&mut state, PRODUCER.sequence(14).at_offset(114)), APPENDED);
}

#[test]
fn sequences_wrap_from_the_largest_number_to_zero() {
    let mut state = ProducerState::default();
    let wrapping = || PRODUCER.sequence(i32::MAX - 1).records(4);
    assert_eq!(append(&mut state, wrapping().at_offset(0)), APPENDED);
    assert_eq!(state.entries().next().unwrap().1.last_sequence(), 1);
    assert_eq!(append(&mut state, wrapping().at_offset(9)), Ok(Accepted::Duplicate { first_offset: 0 }));
    assert_eq!(append(&mut state, PRODUCER.sequence(2).at_offset(4)), APPENDED);

    let mut state = ProducerState::default();
    assert_eq!(append(&mut state, PRODUCER.sequence(i32::MAX).at_offset(0)), APPENDED);
    assert_eq!(append(&mut state, PRODUCER.sequence(0).at_offset(1)), APPENDED);
}

#[test]
fn an_unknown_producer_may_start_anywhere_a_new_epoch_only_at_zero() {
    let mut state = ProducerState::default();
    assert_eq!(append(&mut state, PRODUCER.in_epoch(3).sequence(77).at_offset(0)), APPENDED);
    assert_eq!(append(&mut state, PRODUCER.in_epoch(2).sequence(78).at_offset(1)), FENCED);
    assert_eq!(append(&mut state, PRODUCER.in_epoch(4).sequence(78).at_offset(1)), OUT_OF_ORDER);
    assert_eq!(append(&mut state, PRODUCER.in_epoch(4).sequence(0).at_offset(1)), APPENDED);
    assert_eq!(append(&mut state, PRODUCER.in_epoch(3).sequence(78).at_offset(1)), FENCED);
}

#[test]
fn idle_producers_expire_unless_a_transaction_is_open() {
    let mut state = ProducerState::default();
    append(&mut state, PRODUCER.sequence(0).at_offset(0)).unwrap();
    let mut open = BatchBuilder::new().producer(ProducerId(2), ProducerEpoch(0), 0).transactional(true);
    open.push(TimestampMs(1000), None, None, &[]);
    state.apply(&BatchHeader::parse(&open.build()).unwrap(), &[]);
    assert_eq!(state.first_unstable_offset(), Some(Offset(0)));

    state.remove_expired(TimestampMs(1000 + 99), 100);
    assert_eq!(state.entries().count(), 2);
    state.remove_expired(TimestampMs(1000 + 100), 100);
    assert_eq!(state.entries().map(|(id, _)| id).collect::<Vec<_>>(), [ProducerId(2)]);
}

#[test]
fn a_marker_ends_the_transaction_of_its_producer() {
    let mut state = ProducerState::default();
    let mut open = BatchBuilder::new().base_offset(Offset(5)).transactional(true).producer(
        ProducerId(9),
        ProducerEpoch(1),
        0,
    );
    open.push(TimestampMs(50), None, Some(b"v"), &[]);
    state.apply(&BatchHeader::parse(&open.build()).unwrap(), &[]);
    assert_eq!(state.first_unstable_offset(), Some(Offset(5)));

    let mut cleaned = state.clone();
    cleaned.end_transactions_before(Offset(5));
    assert_eq!(cleaned.first_unstable_offset(), Some(Offset(5)));
    cleaned.end_transactions_before(Offset(6));
    assert_eq!(cleaned.first_unstable_offset(), None, "the cleaner has passed it and removed its marker");

    let mut marker = BatchBuilder::control()
        .base_offset(Offset(6))
        .leader_epoch(LeaderEpoch(0))
        .transactional(true)
        .producer(ProducerId(9), ProducerEpoch(1), -1);
    let value = EndTxnMarker { coordinator_epoch: CoordinatorEpoch(3) }.to_value();
    marker.push_control(ControlRecordType::Abort, TimestampMs(60), &value);
    let marker: Bytes = marker.build();
    let marker = records::Batch::parse(&marker).unwrap();
    let aborted = state.apply(&marker.header, marker.body()).unwrap();
    assert_eq!((aborted.first_offset, aborted.last_offset), (Offset(5), Offset(6)));

    state.commit(Offset(6));
    assert_eq!(state.first_unstable_offset(), Some(Offset(5)), "the marker is not committed");
    state.commit(Offset(7));
    assert_eq!(state.first_unstable_offset(), None);
    let (_, entry) = state.entries().next().unwrap();
    assert_eq!(entry.coordinator_epoch, CoordinatorEpoch(3));
    assert_eq!(entry.last_sequence(), 0);
}

#[test]
fn a_batch_of_an_ended_transaction_is_no_original() {
    let transactional = |sequence, offset| {
        let mut builder = BatchBuilder::new()
            .base_offset(Offset(offset))
            .producer(ProducerId(1), ProducerEpoch(0), sequence)
            .transactional(true);
        builder.push(TimestampMs(1000), None, Some(b"v"), &[]);
        BatchHeader::parse(&builder.build()).unwrap()
    };

    for is_commit in [false, true] {
        let mut state = ProducerState::default();
        assert_eq!(append(&mut state, transactional(0, 0)), APPENDED);
        assert_eq!(append(&mut state, transactional(0, 1)), Ok(Accepted::Duplicate { first_offset: 0 }));

        let marker = TransactionMarker {
            producer_id: ProducerId(1),
            producer_epoch: ProducerEpoch(0),
            coordinator_epoch: CoordinatorEpoch(0),
            is_commit,
            has_bumped_epoch: false,
        }
        .to_batch(TimestampMs(1000));
        let header = BatchHeader { base_offset: Offset(1), ..BatchHeader::parse(&marker).unwrap() };
        state.apply(&header, &marker[records::BATCH_HEADER_SIZE_BYTES..]);
        assert_eq!(append(&mut state, transactional(0, 2)), OUT_OF_ORDER);

        // The same holds within the next transaction, and after a restart.
        assert_eq!(append(&mut state, transactional(1, 2)), APPENDED);
        let mut state = ProducerState::from_snapshot(&state.to_snapshot()).unwrap();
        assert_eq!(append(&mut state, transactional(0, 3)), OUT_OF_ORDER);
        assert_eq!(append(&mut state, transactional(1, 3)), Ok(Accepted::Duplicate { first_offset: 2 }));
    }
}

#[test]
fn an_entry_and_its_reserve_fit_into_what_the_pool_counts() {
    // A node of the tree has eleven slots, of which ascending keys fill six.
    let in_tree = (11 * size_of::<(ProducerId, Box<ProducerEntry>)>() + 16) / 6;
    let batches = (BATCH_COUNT_MAX * size_of::<ProducedRange>()).next_multiple_of(16);
    let entry_bytes = in_tree + size_of::<ProducerEntry>().next_multiple_of(16) + batches;
    assert!(entry_bytes * 9 / 8 <= crate::ProducerPool::ENTRY_BYTES, "an entry takes {entry_bytes} bytes");
}

#[test]
fn a_snapshot_is_byte_for_byte_kafkas() {
    // What Apache Kafka 4.3.1 wrote after 1,000 records of producer 0 in one batch, apart from checksum and time.
    let mut state = ProducerState::default();
    let mut records = BatchBuilder::new().producer(ProducerId(0), ProducerEpoch(0), 0);
    (0..1000).for_each(|_| records.push(TimestampMs(7), None, None, &[]));
    state.apply(&BatchHeader::parse(&records.build()).unwrap(), &[]);

    let snapshot = state.to_snapshot();
    let hex: String = snapshot.iter().map(|byte| format!("{byte:02x}")).collect();
    let timestamp = format!("{:016x}", 7);
    assert_eq!(
        hex[..4].to_owned() + &hex[12..],
        format!(
            "0001{}{}{timestamp}ffffffffffffffffffffffff",
            "00000001", "00000000000000000000000003e700000000000003e7000003e7"
        )
    );
    assert_eq!(ProducerState::from_snapshot(&snapshot).unwrap(), state);
}

/// The client does not know which of its batches were written when a broker stops, and sends all of them again.
#[test]
fn a_snapshot_has_every_batch_that_may_be_retried() {
    let mut state = ProducerState::default();
    for sequence in 0..7 {
        append(&mut state, PRODUCER.sequence(sequence).at_offset(i64::from(sequence))).unwrap();
    }
    append(&mut state, Producer { id: 2, epoch: 0 }.sequence(0).at_offset(7)).unwrap();

    let loaded = ProducerState::from_snapshot(&state.to_snapshot()).unwrap();
    assert_eq!(loaded, state);
    assert_eq!(loaded.entries().map(|(_, entry)| entry.batches.len()).collect::<Vec<_>>(), [5, 1]);
}

#[test]
fn a_corrupt_snapshot_is_detected() {
    let mut state = ProducerState::default();
    for producer in 0..3 {
        append(&mut state, Producer { id: producer, epoch: 0 }.sequence(0).at_offset(producer)).unwrap();
    }
    let snapshot = state.to_snapshot();

    for length in 0..snapshot.len() {
        assert!(ProducerState::from_snapshot(&snapshot[..length]).is_err(), "{length} bytes");
    }
    for bit in 0..snapshot.len() * 8 {
        let mut corrupt = snapshot.to_vec();
        corrupt[bit / 8] ^= 1 << (bit % 8);
        assert!(ProducerState::from_snapshot(&corrupt).is_err(), "bit {bit}");
    }
    assert_eq!(
        ProducerState::from_snapshot(&ProducerState::default().to_snapshot()).unwrap().entries().count(),
        0
    );
}

#[test]
fn the_longest_idle_producers_are_evicted_at_the_limit() {
    let mut state = ProducerState::default();
    for producer in 0..PRODUCER_COUNT_MAX as i64 + 1 {
        let header = Producer { id: producer, epoch: 0 }.sequence(0).at_offset(producer);
        state.apply(&header, &[]);
    }
    assert!(state.entries().count() <= PRODUCER_COUNT_MAX);
    assert_eq!(state.entries().next().unwrap().0, ProducerId(PRODUCER_COUNT_MAX as i64 / 10));
}
