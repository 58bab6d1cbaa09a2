//! Lanes against logs with gaps and records of any size.

use proptest::prelude::*;

use super::*;

/// A record's offset and size, and whether it passes the filter. Its timestamp is its offset.
type Stored = (i64, usize, bool);

/// About 512 KiB from `from` on, as the scan reads them.
fn fetch(log: &[Stored], lane: &Lane<()>, from: Offset, matches_max: usize) -> Chunk<()> {
    let mut bytes = 0;
    let rest = log[log.partition_point(|(offset, ..)| *offset < from.0)..].iter();
    let fetched: Vec<&Stored> =
        rest.take_while(|(_, size, _)| (bytes < 512 << 10).then(|| bytes += size).is_some()).collect();
    let read: Vec<_> = fetched.iter().filter(|(offset, ..)| *offset < lane.stop().0).collect();
    let mut matches: Vec<_> =
        read.iter().filter(|(.., passes)| *passes).map(|(offset, ..)| *offset).collect();
    let excess = matches.len().saturating_sub(matches_max);
    match lane.direction() {
        Direction::Forward => matches.truncate(matches_max),
        Direction::Backward => drop(matches.drain(..excess)),
    }

    Chunk {
        matches: matches
            .into_iter()
            .map(|at| Match { offset: Offset(at), timestamp: at, item: () })
            .collect(),
        has_more: excess > 0,
        times: read.first().zip(read.last()).map(|(first, last)| (first.0, last.0)),
        next: fetched.last().map_or(from, |(offset, ..)| Offset(offset + 1)),
        bytes,
    }
}

/// The offsets of at most `count` matches, read in steps of `step` with a new lane each; and the number of fetches.
fn search(log: &[Stored], direction: Direction, step: usize, count: usize) -> (Vec<i64>, usize) {
    let range = LogRange { start: Offset(0), end: Offset(log[log.len() - 1].0 + 1) };
    let mut position = if direction == Direction::Forward { range.start } else { range.end };
    let mut found = Vec::new();
    let mut fetches = 0;
    loop {
        let mut lane =
            Lane::new(TopicPartition::new("t", model::PartitionIndex(0)), range, position, direction);
        for _ in 0..step {
            while lane.blocks(None) {
                let from = lane.next_fetch(3);
                lane.add(fetch(log, &lane, from, 3), 3);
                fetches += 1;
            }
            found.extend(lane.pending.pop_front().map(|first| first.offset.0));
        }

        if lane.remaining() == 0 || found.len() >= count {
            return (found, fetches);
        }
        position = lane.position();
    }
}

proptest! {
    #[test]
    fn every_match_is_found_once_and_in_order(
        records in prop::collection::vec(
            (prop_oneof![8 => Just(1_i64), 1 => 1..100_000_i64], prop_oneof![Just(100_usize), 0..5_000_000_usize], any::<bool>()),
            1..200,
        ),
        step in 1..8_usize,
    ) {
        let mut offset = -1;
        let log: Vec<Stored> = records.into_iter().map(|(gap, size, passes)| { offset += gap; (offset, size, passes) }).collect();
        let mut expected: Vec<i64> = log.iter().filter(|(.., passes)| *passes).map(|(offset, ..)| *offset).collect();
        prop_assert_eq!(&search(&log, Direction::Forward, step, usize::MAX).0, &expected);
        expected.reverse();
        prop_assert_eq!(&search(&log, Direction::Backward, step, usize::MAX).0, &expected);
    }
}

#[test]
fn a_huge_gap_after_many_records_is_crossed_without_reading_them() {
    let mut log: Vec<Stored> = (0..200_000).map(|offset| (offset, 10_000, true)).collect();
    log.push((1_000_000_000, 100, true));
    let (found, fetches) = search(&log, Direction::Backward, 3, 3);
    assert_eq!(found, [1_000_000_000, 199_999, 199_998]);
    // Reading all of it takes 3,800.
    assert!(fetches < 400, "{fetches}");
}
