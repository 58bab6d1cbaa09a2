//! Tests the accumulator against brokers that lose requests, reject batches and lose producer state. A partition's log
//! must have the records in order and without duplicates, and every delivery must report its record's true outcome.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use model::{
    ErrorCode, Instant, Offset, PartitionIndex, ProducerEpoch, ProducerId, TimestampMs, TopicPartition,
};
use proptest::prelude::*;
use records::{BatchHeader, Compression, RecordIter, increment_sequence};
use tokio::sync::watch;

use super::accumulator::{
    Accumulator, AccumulatorConfig, Acked, BatchResult, Outgoing, SendOutcome, result_of,
};
use crate::{BrokerError, ClientError, ProducerRecord};

const DELIVERY_TIMEOUT: Duration = Duration::from_secs(30);

/// A partition's log with Kafka's rules for idempotent producers.
#[derive(Default)]
struct Log {
    values: Vec<u64>,
    /// By producer id: the epoch and the last five batches.
    producers: BTreeMap<i64, (i16, VecDeque<BatchMetadata>)>,
}

/// First and last sequence, base offset.
type BatchMetadata = (i32, i32, i64);

impl Log {
    fn append(&mut self, bytes: &Bytes) -> Result<i64, ErrorCode> {
        let header = BatchHeader::parse(bytes).unwrap();
        records::verify_crc(bytes).unwrap();
        let sequences = (header.base_sequence, header.last_sequence());
        let known = self.producers.entry(header.producer_id.0).or_insert((-1, VecDeque::new()));
        match header.producer_epoch.0 {
            epoch if epoch < known.0 => return Err(ErrorCode::InvalidProducerEpoch),
            epoch if epoch > known.0 => {
                if sequences.0 != 0 && known.0 >= 0 {
                    return Err(ErrorCode::OutOfOrderSequenceNumber);
                }
                *known = (epoch, VecDeque::new());
            }
            _ => {
                let same = known.1.iter().find(|batch| (batch.0, batch.1) == sequences);
                if let Some((_, _, base)) = same {
                    return Ok(*base);
                }
                let next = known.1.back().map(|batch| increment_sequence(batch.1, 1));
                if next.is_some_and(|next| next != sequences.0) {
                    return Err(ErrorCode::OutOfOrderSequenceNumber);
                }
            }
        }

        let base = self.values.len() as i64;
        known.1.push_back((sequences.0, sequences.1, base));
        if known.1.len() > 5 {
            known.1.pop_front();
        }
        for record in RecordIter::new(bytes, 1 << 20).unwrap() {
            let value = record.unwrap().value.unwrap();
            self.values.push(std::str::from_utf8(&value).unwrap().parse().unwrap());
        }
        Ok(base)
    }
}

/// What happens to a request.
#[derive(Clone, Copy, Debug)]
enum Fault {
    None,
    /// It never arrives.
    RequestLost,
    /// It is applied, but the response is lost.
    ResponseLost,
    /// The broker does not lead the partition (any more).
    NotLeader,
    /// The broker rejects this batch as too large.
    Rejected,
    /// The broker has lost its producer state.
    ProducerStateLost,
}

#[derive(Clone, Debug)]
enum Step {
    Append(u8),
    Drain,
    /// Responds to the in-flight request at this index.
    Respond(usize, Fault),
    Wait(u64),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let fault = prop_oneof![
        8 => Just(Fault::None),
        2 => Just(Fault::RequestLost),
        2 => Just(Fault::ResponseLost),
        2 => Just(Fault::NotLeader),
        1 => Just(Fault::Rejected),
        1 => Just(Fault::ProducerStateLost),
    ];
    let step = prop_oneof![
        4 => (0..3u8).prop_map(Step::Append),
        4 => Just(Step::Drain),
        4 => (0..3usize, fault).prop_map(|(index, fault)| Step::Respond(index, fault)),
        2 => prop_oneof![Just(1u64), Just(50), Just(500), Just(8_000)].prop_map(Step::Wait),
    ];
    proptest::collection::vec(step, 1..250)
}

struct World {
    accumulator: Accumulator,
    logs: BTreeMap<TopicPartition, Log>,
    in_flight: VecDeque<Outgoing>,
    now: Instant,
    next_value: u64,
    next_producer_id: i64,
    deliveries: Vec<(TopicPartition, u64, u32, watch::Receiver<BatchResult>)>,
    /// A broker lost its producer state, so it may accept a duplicate through no fault of the producer.
    has_lost_producer_state: bool,
}

fn outcome(result: &watch::Receiver<BatchResult>, index: u32) -> Result<(Acked, u32), ClientError> {
    result_of(result.clone(), index).now_or_never().expect("all batches are complete")
}

fn partition(index: u8) -> TopicPartition {
    TopicPartition::new("t", PartitionIndex(i32::from(index)))
}

impl World {
    fn new() -> World {
        let config = AccumulatorConfig {
            idempotent: true,
            compression: Compression::None,
            linger: Duration::from_millis(5),
            batch_bytes_max: 124,
            request_bytes_max: 1 << 20,
            delivery_timeout: DELIVERY_TIMEOUT,
            backoff_min: Duration::from_millis(100),
            backoff_max: Duration::from_secs(1),
        };
        World {
            accumulator: Accumulator::new(config),
            logs: BTreeMap::new(),
            in_flight: VecDeque::new(),
            now: Instant::default(),
            next_value: 0,
            next_producer_id: 1,
            deliveries: Vec::new(),
            has_lost_producer_state: false,
        }
    }

    fn step(&mut self, step: &Step) {
        match step {
            Step::Append(index) => {
                let topic_partition = partition(*index);
                let value = Some(Bytes::from(self.next_value.to_string()));
                let record = ProducerRecord { value, ..Default::default() };
                let (result, index, _) =
                    self.accumulator.append(&topic_partition, &record, TimestampMs(0), 40, self.now);
                self.deliveries.push((topic_partition, self.next_value, index, result));
                self.next_value += 1;
            }
            Step::Drain => {
                self.accumulator.expire(self.now);
                if self.accumulator.needs_identity(self.now) {
                    self.accumulator
                        .set_identity(ProducerId(self.next_producer_id), ProducerEpoch(i16::MAX - 1));
                    self.next_producer_id += 1;
                }
                let due = self.accumulator.due(self.now);
                self.in_flight.extend(self.accumulator.drain(&due, self.now));
            }
            Step::Respond(index, fault) => self.respond(*index, *fault),
            Step::Wait(millis) => self.now = self.now + Duration::from_millis(*millis),
        }
    }

    /// Responds to one request. The requests of a partition arrive in order, as on a connection, so an older one of the
    /// same partition is handled first.
    fn respond(&mut self, index: usize, fault: Fault) {
        let Some(chosen) = self.in_flight.get(index).map(|outgoing| outgoing.partition.clone()) else {
            return;
        };

        let index = self.in_flight.iter().position(|outgoing| outgoing.partition == chosen).unwrap();
        let outgoing = self.in_flight.remove(index).unwrap();
        let log = self.logs.entry(outgoing.partition.clone()).or_default();
        let rejected =
            |code| SendOutcome::Rejected(BrokerError { subject: String::new().into(), code, message: None });
        let unknown = || SendOutcome::Unknown(ClientError::ShutDown);
        let mut append = || match log.append(&outgoing.bytes) {
            Ok(base) => SendOutcome::Acked(Acked { base_offset: Some(Offset(base)), append_time: None }),
            Err(code) => rejected(code),
        };
        let outcome = match fault {
            Fault::None => append(),
            Fault::RequestLost => unknown(),
            Fault::ResponseLost => {
                append();
                unknown()
            }
            Fault::NotLeader => rejected(ErrorCode::NotLeaderOrFollower),
            Fault::Rejected => rejected(ErrorCode::MessageTooLarge),
            Fault::ProducerStateLost => {
                log.producers.clear();
                self.has_lost_producer_state = true;
                rejected(ErrorCode::UnknownProducerId)
            }
        };
        self.accumulator.complete(&outgoing.partition, outgoing.id, outcome, self.now, 200);
    }

    /// Runs without faults until all batches complete.
    fn run_to_completion(&mut self) {
        for _ in 0..10_000 {
            if self.accumulator.incomplete().is_empty() {
                return;
            }
            self.step(&Step::Drain);
            while !self.in_flight.is_empty() {
                self.respond(0, Fault::None);
            }
            self.now = self.now + Duration::from_millis(10);
        }
        panic!("some batches never complete");
    }

    fn check(&self) {
        let mut acked: BTreeMap<&TopicPartition, Vec<(i64, u64)>> = BTreeMap::new();
        for (partition, value, index, result) in &self.deliveries {
            let log = self.logs.get(partition).map_or(&[][..], |log| &log.values);
            let count = log.iter().filter(|other| *other == value).count();
            match outcome(result, *index) {
                Ok((written, index)) => {
                    assert!(count >= 1, "record {value} of {partition} is acknowledged, but not in the log");
                    let base = written.base_offset.expect("these brokers always return the offset");
                    acked.entry(partition).or_default().push((base.0 + i64::from(index), *value));
                }
                Err(ClientError::Broker(_)) if !self.has_lost_producer_state => {
                    // Rejected, unless an earlier attempt succeeded and its response was lost.
                    assert!(count <= 1);
                }
                Err(_) => {}
            }

            assert!(
                count <= 1 || self.has_lost_producer_state,
                "record {value} of {partition} is in the log {count} times"
            );
        }
        for (partition, acked) in acked {
            for (offset, value) in &acked {
                assert_eq!(
                    self.logs[partition].values[*offset as usize], *value,
                    "offset of {value} in {partition}"
                );
            }
            if !self.has_lost_producer_state {
                let values = &self.logs[partition].values;
                assert!(values.is_sorted(), "{partition} is out of order: {values:?}");
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, ..ProptestConfig::default() })]

    #[test]
    fn records_stay_in_order_and_none_is_written_twice(steps in steps()) {
        let mut world = World::new();
        for step in &steps {
            world.step(step);
        }
        world.run_to_completion();
        world.check();
    }
}

#[test]
fn a_lost_response_causes_no_duplicate() {
    let mut world = World::new();
    world.step(&Step::Append(0));
    world.step(&Step::Wait(50));
    world.step(&Step::Drain);
    world.step(&Step::Respond(0, Fault::ResponseLost));
    world.run_to_completion();
    world.check();
    assert_eq!(world.logs[&partition(0)].values, [0]);
    assert_eq!(world.accumulator.take_released_bytes(), 40);
}

#[test]
fn a_rejected_batch_does_not_block_later_ones() {
    let mut world = World::new();
    world.step(&Step::Append(0));
    world.run_to_completion();

    for _ in 0..2 {
        world.step(&Step::Append(0));
        world.step(&Step::Wait(50));
        world.step(&Step::Drain);
    }

    world.step(&Step::Respond(0, Fault::Rejected));
    world.run_to_completion();
    world.check();
    assert_eq!(world.logs[&partition(0)].values, [0, 2], "the last batch is sent under a new epoch");

    let results: Vec<bool> =
        world.deliveries.iter().map(|(.., index, result)| outcome(result, *index).is_ok()).collect();
    assert_eq!(results, [true, false, true]);
}

#[test]
fn a_batch_that_is_too_large_is_written_in_halves() {
    let mut world = World::new();
    world.step(&Step::Append(0));
    world.run_to_completion();

    for step in [
        Step::Append(0),
        Step::Append(0),
        Step::Wait(50),
        Step::Drain,
        Step::Append(0),
        Step::Wait(50),
        Step::Drain,
    ] {
        world.step(&step);
    }

    world.step(&Step::Respond(0, Fault::Rejected));
    world.run_to_completion();
    world.check();
    assert_eq!(world.logs[&partition(0)].values, [0, 1, 2, 3]);
}

#[test]
fn the_first_batch_of_a_producer_is_sent_alone() {
    let mut world = World::new();
    for _ in 0..9 {
        world.step(&Step::Append(0));
        world.step(&Step::Drain);
    }

    world.accumulator.flush();
    world.step(&Step::Drain);
    assert_eq!(world.in_flight.len(), 1, "the log would accept any sequence");

    world.step(&Step::Respond(0, Fault::None));
    world.step(&Step::Drain);
    world.step(&Step::Drain);
    assert_eq!(world.in_flight.len(), 2);

    world.run_to_completion();
    world.check();
    assert_eq!(world.logs[&partition(0)].values, (0..9).collect::<Vec<_>>());
}

#[test]
fn records_that_wait_too_long_fail_with_what_they_waited_for() {
    let reason_after = |prepare: fn(&mut Accumulator)| {
        let mut world = World::new();
        world.step(&Step::Append(0));
        prepare(&mut world.accumulator);
        world.now = world.now + DELIVERY_TIMEOUT;
        world.accumulator.expire(world.now);
        match outcome(&world.deliveries[0].3, 0) {
            Err(ClientError::DeliveryTimeout { limit: DELIVERY_TIMEOUT, reason, .. }) => reason,
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(reason_after(|waiting| waiting.set_leaderless(&partition(0), true)), "it has no leader");
    assert_eq!(
        reason_after(|waiting| waiting.set_unreachable(&partition(0), &ClientError::ShutDown)),
        "last error: closed by this client"
    );
}

#[test]
fn batches_fill_and_linger() {
    let mut world = World::new();
    for _ in 0..4 {
        world.step(&Step::Append(0));
    }

    // Three fit; the full batch is sent immediately, and the fourth record lingers.
    assert_eq!(world.accumulator.due(world.now), [partition(0)]);
    world.step(&Step::Drain);
    assert_eq!(BatchHeader::parse(&world.in_flight[0].bytes).unwrap().record_count, 3);

    world.step(&Step::Respond(0, Fault::None));
    assert!(world.accumulator.due(world.now).is_empty());
    assert!(world.accumulator.next_deadline(world.now).is_some());

    world.accumulator.flush();
    assert_eq!(world.accumulator.due(world.now), [partition(0)]);
}
