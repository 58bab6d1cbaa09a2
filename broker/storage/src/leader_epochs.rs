//! The leader epoch cache: the start offset of each leader epoch of a log, stored in `leader-epoch-checkpoint`.
//!
//! Epochs and offsets both increase. The file has every epoch below the recovery point; recovery reads later ones from
//! the batches.

use std::fmt::Write;

use bytes::Bytes;
use model::{LeaderEpoch, Offset};
use records::BatchHeader;

/// The epochs of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeaderEpochs {
    entries: Vec<(LeaderEpoch, Offset)>,
}

impl LeaderEpochs {
    /// The name of the file.
    pub const FILE_NAME: &'static str = "leader-epoch-checkpoint";

    pub(crate) const EMPTY: Self = Self { entries: Vec::new() };

    /// The newest epoch.
    pub fn latest(&self) -> Option<LeaderEpoch> {
        self.entries.last().map(|(epoch, _)| *epoch)
    }

    /// The epochs with their first offsets, oldest first.
    pub fn entries(&self) -> &[(LeaderEpoch, Offset)] {
        &self.entries
    }

    /// Records that `epoch` starts at `start`. A known or negative epoch is ignored, and conflicting entries (later
    /// epochs or offsets) are removed. Returns whether anything changed.
    pub fn assign(&mut self, epoch: LeaderEpoch, start: Offset) -> bool {
        if epoch.0 < 0 || self.entries.last().is_some_and(|(last, _)| *last == epoch) {
            return false;
        }

        let kept = self.entries.partition_point(|(known, offset)| *known < epoch && *offset < start);
        if self.entries[kept..].first().is_some_and(|(known, offset)| *known == epoch && *offset <= start) {
            return false;
        }

        self.entries.truncate(kept);
        self.entries.push((epoch, start));
        true
    }

    /// The epoch of the record at `offset`.
    pub fn epoch_at(&self, offset: Offset) -> Option<LeaderEpoch> {
        let count = self.entries.partition_point(|(_, start)| *start <= offset);
        count.checked_sub(1).map(|index| self.entries[index].0)
    }

    /// Checks a batch's leader epoch, which its CRC does not cover, as far as the epoch of its offset is known.
    pub fn verify(&self, header: &BatchHeader) -> Result<(), String> {
        let offset = header.base_offset;
        let epoch = header.leader_epoch;
        match self.epoch_at(offset) {
            Some(known) if known != epoch && epoch != LeaderEpoch::NONE => Err(format!(
                "the batch at offset {offset} has leader epoch {epoch}, but {} has {known}",
                Self::FILE_NAME
            )),
            _ => Ok(()),
        }
    }

    /// The result of OffsetForLeaderEpoch: the largest epoch that is at most `epoch`, and its end offset (the start of
    /// the next epoch, or the log end offset). `None` if `epoch` is negative or newer than all known epochs.
    pub fn end_offset(&self, epoch: LeaderEpoch, log_end_offset: Offset) -> Option<(LeaderEpoch, Offset)> {
        let latest = self.latest()?;
        if epoch > latest || epoch.0 < 0 {
            return None;
        }
        if epoch == latest {
            return Some((epoch, log_end_offset));
        }

        let next = self.entries.partition_point(|(known, _)| *known <= epoch);
        let (_, next_start) = self.entries[next];
        match self.entries[..next].last() {
            Some(&(known, _)) => Some((known, next_start)),
            // Older than all known epochs: it ends where the first known epoch starts.
            None => Some((epoch, next_start)),
        }
    }

    /// Removes the epochs that start at or after `end`. Returns whether anything changed.
    pub fn truncate_to(&mut self, end: Offset) -> bool {
        let kept = self.entries.partition_point(|(_, start)| *start < end);
        let changed = kept < self.entries.len();
        self.entries.truncate(kept);
        changed
    }

    /// Removes the epochs that end at or before `start`, and lets the first remaining one begin there. Returns whether
    /// anything changed.
    pub fn truncate_from_start(&mut self, start: Offset) -> bool {
        let before = self.entries.partition_point(|(_, offset)| *offset <= start);
        let Some(first_kept) = before.checked_sub(1) else { return false };
        let (epoch, epoch_start) = self.entries[first_kept];
        if first_kept == 0 && epoch_start == start {
            return false;
        }

        self.entries.drain(..first_kept);
        self.entries[0] = (epoch, start);
        true
    }

    /// Replaces the entries that start within `offsets`, and drops others that contradict the new ones.
    pub(crate) fn replace(&mut self, offsets: std::ops::Range<Offset>, new: &LeaderEpochs) {
        let mut later = self.entries.clone();
        self.truncate_to(offsets.start);
        for (epoch, start) in &new.entries {
            self.assign(*epoch, *start);
        }

        later.retain(|(epoch, start)| *start >= offsets.end && Some(*epoch) > self.latest());
        self.entries.extend(later);
    }

    /// The contents of the file: version 0, the count, and one line per epoch with its start offset.
    pub fn to_file(&self) -> Bytes {
        let mut text = format!("0\n{}\n", self.entries.len());
        for (epoch, start) in &self.entries {
            let _ = writeln!(text, "{epoch} {start}"); // writing to a String cannot fail
        }
        text.into()
    }

    /// Parses the file; `None` if it is corrupt.
    pub fn from_file(bytes: &[u8]) -> Option<LeaderEpochs> {
        let mut lines = std::str::from_utf8(bytes).ok()?.lines();
        if lines.next()?.trim() != "0" {
            return None;
        }
        let count: usize = lines.next()?.trim().parse().ok()?;

        let mut epochs = LeaderEpochs::default();
        for line in lines.filter(|line| !line.trim().is_empty()) {
            let (epoch, start) = line.trim().split_once(' ')?;
            epochs.entries.push((LeaderEpoch(epoch.parse().ok()?), Offset(start.trim().parse().ok()?)));
        }

        let ascends = epochs.entries.is_sorted_by(|(epoch, start), (next_epoch, next_start)| {
            epoch < next_epoch && start <= next_start
        });
        if ascends && epochs.entries.len() == count { Some(epochs) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn epoch_from(epoch: i32, start: i64) -> (LeaderEpoch, Offset) {
        (LeaderEpoch(epoch), Offset(start))
    }

    fn epoch_until(epoch: i32, end: i64) -> Option<(LeaderEpoch, Offset)> {
        Some((LeaderEpoch(epoch), Offset(end)))
    }

    fn epochs(entries: &[(LeaderEpoch, Offset)]) -> LeaderEpochs {
        let mut epochs = LeaderEpochs::default();
        for (epoch, start) in entries {
            assert!(epochs.assign(*epoch, *start));
        }
        epochs
    }

    /// Where `epoch` ends in a log that ends at offset 100.
    fn end_offset(epochs: &LeaderEpochs, epoch: i32) -> Option<(LeaderEpoch, Offset)> {
        epochs.end_offset(LeaderEpoch(epoch), Offset(100))
    }

    #[test]
    fn an_epoch_ends_where_the_next_one_starts() {
        let epochs = epochs(&[epoch_from(2, 10), epoch_from(5, 20), epoch_from(6, 40)]);
        assert_eq!(end_offset(&epochs, 6), epoch_until(6, 100));
        assert_eq!(end_offset(&epochs, 5), epoch_until(5, 40));
        assert_eq!(
            end_offset(&epochs, 4),
            epoch_until(2, 20),
            "the largest epoch that is at most the requested one"
        );
        assert_eq!(end_offset(&epochs, 1), epoch_until(1, 10), "older than all: ends where the log starts");
        assert_eq!(end_offset(&epochs, 7), None);
        assert_eq!(end_offset(&epochs, -1), None);
        assert_eq!(end_offset(&LeaderEpochs::default(), 0), None);
        assert_eq!(epochs.epoch_at(Offset(19)), Some(LeaderEpoch(2)));
        assert_eq!(epochs.epoch_at(Offset(9)), None);
    }

    #[test]
    fn conflicting_entries_are_removed() {
        let mut log = epochs(&[epoch_from(2, 10), epoch_from(5, 20), epoch_from(6, 40)]);
        assert!(!log.assign(LeaderEpoch(6), Offset(50)));
        assert!(!log.assign(LeaderEpoch(-1), Offset(50)));
        assert!(log.assign(LeaderEpoch(7), Offset(20)));
        assert_eq!(log, epochs(&[epoch_from(2, 10), epoch_from(7, 20)]));
    }

    #[test]
    fn both_ends_can_be_truncated() {
        let mut log = epochs(&[epoch_from(2, 10), epoch_from(5, 20), epoch_from(6, 40)]);
        assert!(log.truncate_to(Offset(40)));
        assert!(!log.truncate_to(Offset(40)));
        assert!(log.truncate_from_start(Offset(15)));
        assert_eq!(log, epochs(&[epoch_from(2, 15), epoch_from(5, 20)]));
        assert!(log.truncate_from_start(Offset(20)));
        assert_eq!(log, epochs(&[epoch_from(5, 20)]));
        assert!(!log.truncate_from_start(Offset(20)));
    }

    #[test]
    fn the_file_round_trips_and_corruption_is_noticed() {
        let log = epochs(&[epoch_from(0, 0), epoch_from(3, 17)]);
        assert_eq!(&log.to_file()[..], b"0\n2\n0 0\n3 17\n");
        assert_eq!(LeaderEpochs::from_file(&log.to_file()), Some(log));
        for corrupt in ["", "0\n", "1\n0\n", "0\n2\n0 0\n", "0\n2\n3 0\n1 5\n", "0\n1\nx y\n", "0\n1\n1\n"] {
            assert_eq!(LeaderEpochs::from_file(corrupt.as_bytes()), None, "{corrupt:?}");
        }
    }
}
