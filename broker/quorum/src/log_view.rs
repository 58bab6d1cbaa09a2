//! The state machine's view of the metadata log.

use model::{LeaderEpoch, Offset};

use crate::LogEnd;

/// The log's start, end and flushed offsets, and the start offset of each epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LogView {
    /// The log start with the epoch of the preceding record, which is the id of the snapshot there.
    start: LogEnd,
    /// Each epoch that has records, with its first offset; ascending in both.
    epochs: Vec<(LeaderEpoch, Offset)>,
    end: Offset,
    flushed_end: Offset,
}

impl LogView {
    /// A recovered log. None of it counts as flushed yet.
    pub(crate) fn new(start: LogEnd, epochs: Vec<(LeaderEpoch, Offset)>, end: Offset) -> Self {
        let is_ascending = epochs.is_sorted_by(|older, newer| older.0 < newer.0 && older.1 < newer.1);
        assert!(
            is_ascending && end >= start.offset,
            "invalid epochs {epochs:?} for a log from {start:?} to {end}"
        );
        Self { start, epochs, end, flushed_end: start.offset }
    }

    /// An empty log that starts at the end of a snapshot.
    pub(crate) fn empty(start: LogEnd) -> Self {
        Self::new(start, Vec::new(), start.offset)
    }

    pub(crate) fn end(&self) -> Offset {
        self.end
    }

    pub(crate) fn flushed_end(&self) -> Offset {
        self.flushed_end
    }

    pub(crate) fn start(&self) -> LogEnd {
        self.start
    }

    /// The log's end with its last epoch.
    pub(crate) fn last(&self) -> LogEnd {
        LogEnd { epoch: self.epochs.last().map_or(self.start.epoch, |(epoch, _)| *epoch), offset: self.end }
    }

    /// Appends records of `epoch` from `from`, the current log end, to `end`.
    pub(crate) fn append(&mut self, epoch: LeaderEpoch, from: Offset, end: Offset) {
        assert!(from == self.end && end >= from, "append of {from}..{end} at log end {}", self.end);
        let last = self.last().epoch;
        assert!(epoch >= last, "append in epoch {epoch} after epoch {last}");
        if end > from && (epoch > last || self.epochs.is_empty()) {
            self.epochs.push((epoch, from));
        }
        self.end = end;
    }

    pub(crate) fn flush(&mut self, end: Offset) {
        assert!(end <= self.end, "flushed to {end}, but the log ends at {}", self.end);
        self.flushed_end = self.flushed_end.max(end);
    }

    /// Truncates the log to `end`.
    pub(crate) fn truncate(&mut self, end: Offset) {
        self.epochs.retain(|(_, start)| *start < end);
        self.end = end;
        self.flushed_end = self.flushed_end.min(end);
    }

    /// Advances the log start to `start`.
    pub(crate) fn move_start(&mut self, start: LogEnd) {
        // The event is stale: a fetched snapshot has replaced the log since.
        if start.offset <= self.start.offset {
            return;
        }
        if start.offset >= self.end {
            *self = Self::empty(start);
            return;
        }

        let newer = self.epochs.partition_point(|(_, from)| *from <= start.offset);
        // The epoch that contains the new start now begins there.
        if let Some(first) = newer.checked_sub(1) {
            self.epochs.drain(..first);
            self.epochs[0].1 = start.offset;
        }

        self.start = start;
        self.flushed_end = self.flushed_end.max(start.offset);
    }

    /// The largest epoch up to `epoch`, and its end offset.
    pub(crate) fn end_of(&self, epoch: LeaderEpoch) -> LogEnd {
        let next = self.epochs.partition_point(|(known, _)| *known <= epoch);
        let offset = self.epochs.get(next).map_or(self.end, |(_, start)| *start);
        let epoch = next.checked_sub(1).map_or(self.start.epoch, |index| self.epochs[index].0);
        LogEnd { epoch, offset }
    }

    /// The epoch of the record before `offset`.
    pub(crate) fn epoch_before(&self, offset: Offset) -> LeaderEpoch {
        let next = self.epochs.partition_point(|(_, start)| *start < offset);
        next.checked_sub(1).map_or(self.start.epoch, |index| self.epochs[index].0)
    }

    /// The offset to truncate to, given the diverging epoch that the leader returned.
    pub(crate) fn common_end(&self, diverging: LogEnd) -> Offset {
        let own = self.end_of(diverging.epoch);
        mistakes::inject!(MetadataTailIsKept => return own.offset);
        if own.epoch == diverging.epoch { own.offset.min(diverging.offset) } else { own.offset }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn end(epoch: i32, offset: i64) -> LogEnd {
        LogEnd { epoch: LeaderEpoch(epoch), offset: Offset(offset) }
    }

    /// Epoch 1 has 10 to 19, epoch 3 has 20 to 29, epoch 6 has 30 to 34; a snapshot covers epoch 1 up to 10.
    fn log() -> LogView {
        let mut log = LogView::new(end(1, 10), Vec::new(), Offset(10));
        for (epoch, from, to) in [(1, 10, 15), (1, 15, 20), (3, 20, 30), (6, 30, 35)] {
            log.append(LeaderEpoch(epoch), Offset(from), Offset(to));
        }
        log
    }

    #[test]
    fn epochs_are_found_by_number_and_by_offset() {
        let log = log();
        assert_eq!(log.last(), end(6, 35));
        let ends = [0, 1, 2, 3, 5, 6, 9].map(|epoch| log.end_of(LeaderEpoch(epoch)));
        assert_eq!(
            ends,
            [end(1, 10), end(1, 20), end(1, 20), end(3, 30), end(3, 30), end(6, 35), end(6, 35)]
        );
        let before = [10, 11, 20, 21, 30, 35].map(|offset| log.epoch_before(Offset(offset)).0);
        assert_eq!(before, [1, 1, 1, 3, 3, 6]);
    }

    #[test]
    fn logs_diverge_where_an_epoch_ends_earlier_or_is_missing() {
        let log = log();
        let common =
            [end(3, 25), end(3, 50), end(4, 50), end(1, 12), end(6, 33)].map(|at| log.common_end(at).0);
        assert_eq!(common, [25, 30, 30, 12, 33]);
    }

    #[test]
    fn truncation_and_log_start_update_the_view() {
        let mut log = log();
        log.flush(Offset(32));
        log.truncate(Offset(30));
        assert_eq!((log.last(), log.flushed_end()), (end(3, 30), Offset(30)));
        log.move_start(end(3, 25));
        assert_eq!((log.start(), log.last()), (end(3, 25), end(3, 30)));
        assert_eq!(log.end_of(LeaderEpoch(3)), end(3, 30));
        log.move_start(end(9, 100));
        assert_eq!((log.last(), log.flushed_end()), (end(9, 100), Offset(100)));
        log.append(LeaderEpoch(9), Offset(100), Offset(101));
        assert_eq!(log.last(), end(9, 101));
    }
}
