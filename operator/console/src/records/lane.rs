//! One partition of a search: what to fetch next, and the matches that wait for their turn.
//!
//! A log can only be fetched forward. To go backward, a lane reads a window that ends at its frontier, and then moves
//! the frontier to the window's start. Windows grow while they are small in bytes, which crosses the gaps of a compacted
//! topic in few fetches, and shrink when one turns out too large.

use std::collections::VecDeque;

use admin::log_range::LogRange;
use model::{Offset, TopicPartition};

/// A window of fewer bytes is followed by a larger one.
const WINDOW_BYTES_MIN: usize = 1 << 20;
/// A window of more bytes is given up for a smaller one.
const WINDOW_BYTES_MAX: usize = 8 << 20;
const GROWTH: i64 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    Forward,
    Backward,
}

/// A record that passed the filter.
pub struct Match<T> {
    pub offset: Offset,
    pub timestamp: i64,
    pub item: T,
}

pub struct Lane<T = serde_json::Value> {
    pub topic_partition: TopicPartition,
    /// Why it cannot be read any further in this step.
    pub failure: Option<String>,
    /// In the order of the search.
    pub pending: VecDeque<Match<T>>,
    direction: Direction,
    range: LogRange,
    first_position: Offset,
    /// The boundary between the offsets that were read and those that were not.
    frontier: Offset,
    /// The timestamp of the record that was read last, in the order of the search.
    frontier_time: Option<i64>,
    window: Option<Window<T>>,
    /// The offsets of the next window, unless it is the first.
    window_size: Option<i64>,
    /// Where a window was given up. Later ones approach it by halves.
    dense_end: Option<Offset>,
}

/// The part of a backward window that has been read.
struct Window<T> {
    start: Offset,
    next: Offset,
    bytes: usize,
    first_time: Option<i64>,
    /// The newest matches, in log order.
    matches: VecDeque<Match<T>>,
    has_dropped: bool,
}

/// The records of one fetch that lie before [`Lane::stop`].
pub struct Chunk<T> {
    /// In log order.
    pub matches: Vec<Match<T>>,
    /// Whether there were matches before those, or in a forward lane after them.
    pub has_more: bool,
    /// The timestamps of the first and the last record.
    pub times: Option<(i64, i64)>,
    pub next: Offset,
    pub bytes: usize,
}

impl<T> Lane<T> {
    pub fn new(partition: TopicPartition, range: LogRange, position: Offset, direction: Direction) -> Self {
        let frontier = position.clamp(range.start, range.end);
        Self {
            topic_partition: partition,
            failure: None,
            pending: VecDeque::new(),
            direction,
            range,
            first_position: frontier,
            frontier,
            frontier_time: None,
            window: None,
            window_size: None,
            dense_end: None,
        }
    }

    pub fn direction(&self) -> Direction {
        self.direction
    }

    /// Where the next step continues: before the first match that was not taken.
    pub fn position(&self) -> Offset {
        match (self.pending.front(), self.direction) {
            (None, _) => self.frontier,
            (Some(first), Direction::Forward) => first.offset,
            (Some(first), Direction::Backward) => first.offset.plus(1),
        }
    }

    pub fn scanned(&self) -> i64 {
        (self.position().0 - self.first_position.0).abs()
    }

    pub fn remaining(&self) -> i64 {
        (self.position().0 - self.last_position().0).abs()
    }

    fn last_position(&self) -> Offset {
        if self.direction == Direction::Forward { self.range.end } else { self.range.start }
    }

    /// The rank of a timestamp: the lowest comes first.
    pub fn rank(&self, timestamp: i64) -> i128 {
        if self.direction == Direction::Forward { timestamp.into() } else { -i128::from(timestamp) }
    }

    /// Whether it must be read further before a match of another lane with this rank can be taken.
    pub fn blocks(&self, rank: Option<i128>) -> bool {
        let is_past = self.frontier_time.zip(rank).is_some_and(|(time, rank)| self.rank(time) >= rank);
        self.pending.is_empty() && self.failure.is_none() && self.frontier != self.last_position() && !is_past
    }

    /// The offset to fetch. A first backward window has `first_size` offsets.
    pub fn next_fetch(&mut self, first_size: usize) -> Offset {
        if self.direction == Direction::Forward {
            return self.frontier;
        }
        let size = self.window_size.get_or_insert(first_size as i64);
        if let Some(dense_end) = self.dense_end.filter(|end| *end < self.frontier) {
            *size = (*size).min((self.frontier.0 - dense_end.0) / 2).max(1);
        }
        let start = Offset(self.frontier.0.saturating_sub(*size)).max(self.range.start);
        let matches = VecDeque::new();
        let empty = Window { start, next: start, bytes: 0, first_time: None, matches, has_dropped: false };
        self.window.get_or_insert(empty).next
    }

    /// The offset at which the records of a fetch stop to matter.
    pub fn stop(&self) -> Offset {
        if self.direction == Direction::Forward { self.range.end } else { self.frontier }
    }

    /// Takes the result of the fetch at [`Lane::next_fetch`], and keeps at most `matches_max` matches.
    pub fn add(&mut self, chunk: Chunk<T>, matches_max: usize) {
        let Some(mut window) = self.window.take() else {
            let last =
                chunk.matches.last().filter(|_| chunk.has_more).map(|it| (it.offset.plus(1), it.timestamp));
            self.frontier = last.map_or(chunk.next, |(next, _)| next).clamp(self.frontier, self.range.end);
            self.frontier_time =
                last.map(|(_, time)| time).or(chunk.times.map(|(_, last)| last)).or(self.frontier_time);
            return self.enqueue(chunk.matches);
        };

        window.next = chunk.next.max(window.next);
        window.bytes += chunk.bytes;
        window.first_time = window.first_time.or(chunk.times.map(|(first, _)| first));
        window.matches.extend(chunk.matches);

        let excess = window.matches.len().saturating_sub(matches_max);
        window.matches.drain(..excess);
        window.has_dropped |= chunk.has_more || excess > 0;

        if window.next >= self.frontier {
            self.finish(window);
        } else if window.bytes > WINDOW_BYTES_MAX {
            self.window_size = Some(((window.next.0 - window.start.0) / 2).max(1));
            self.dense_end = Some(window.next);
        } else {
            self.window = Some(window);
        }
    }

    fn finish(&mut self, window: Window<T>) {
        let oldest = window.matches.front().filter(|_| window.has_dropped);
        self.frontier = oldest.map_or(window.start, |oldest| oldest.offset);
        self.frontier_time =
            oldest.map(|oldest| oldest.timestamp).or(window.first_time).or(self.frontier_time);
        if !window.has_dropped && (window.first_time.is_none() || window.bytes < WINDOW_BYTES_MIN) {
            self.window_size = self.window_size.map(|size| size.saturating_mul(GROWTH));
        }
        self.enqueue(window.matches.into_iter().rev().collect());
    }

    /// A match with a stray timestamp takes that of those behind it, so that it does not hold them back.
    fn enqueue(&mut self, mut matches: Vec<Match<T>>) {
        for index in (1..matches.len()).rev() {
            let behind = matches[index].timestamp;
            if self.rank(behind) < self.rank(matches[index - 1].timestamp) {
                matches[index - 1].timestamp = behind;
            }
        }
        self.pending.extend(matches);
    }
}

/// The lane whose first pending match comes next, and the rank of that match.
pub fn next_in_order<T>(lanes: &[Lane<T>]) -> Option<(usize, i128)> {
    let heads = lanes
        .iter()
        .enumerate()
        .filter_map(|(index, lane)| Some((index, lane.rank(lane.pending.front()?.timestamp))));
    heads.min_by_key(|(_, rank)| *rank)
}

#[cfg(test)]
mod tests;
