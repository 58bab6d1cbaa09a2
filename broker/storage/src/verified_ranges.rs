//! The byte ranges of a segment that this process knows to be intact.

use std::ops::Range;

/// The maximum number of ranges. Most segments have one, or two until readers reach the batches that this process wrote.
const RANGE_COUNT_MAX: usize = 8;

/// The batches that this process has written or verified. Ranges start and end at batch boundaries, are sorted, and are
/// not adjacent.
#[derive(Debug, Default)]
pub(crate) struct VerifiedRanges(Vec<Range<u64>>);

impl VerifiedRanges {
    pub fn contains(&self, range: &Range<u64>) -> bool {
        self.0.iter().any(|known| known.start <= range.start && range.end <= known.end)
    }

    /// Adds a range. If there are too many, the smallest other one is forgotten, and will be verified again.
    pub fn insert(&mut self, mut range: Range<u64>) {
        // The usual case: an append, or a reader that continues.
        if let Some(last) = self.0.last_mut()
            && last.end == range.start
        {
            last.end = range.end;
            return;
        }

        // Merge the ranges that touch the new one into it.
        self.0.retain(|known| {
            let is_apart = known.end < range.start || range.end < known.start;
            if !is_apart {
                range = range.start.min(known.start)..range.end.max(known.end);
            }
            is_apart
        });
        let position = self.0.partition_point(|known| known.start < range.start);
        self.0.insert(position, range);

        if self.0.len() > RANGE_COUNT_MAX {
            // Keep the new range: the caller that just verified it relies on it.
            let others = self.0.iter().enumerate().filter(|(index, _)| *index != position);
            let smallest = others.map(|(index, known)| (known.end - known.start, index)).min();
            self.0.remove(smallest.map_or(0, |(_, index)| index));
        }
    }

    /// Forgets a range that turned out to be corrupt.
    pub fn remove(&mut self, range: &Range<u64>) {
        let parts = self.0.iter().flat_map(|known| {
            [known.start..known.end.min(range.start), known.start.max(range.end)..known.end]
        });
        self.0 = parts.filter(|part| !part.is_empty()).collect();
    }

    /// Forgets everything after `size_bytes`, where the segment was truncated.
    pub fn truncate(&mut self, size_bytes: u64) {
        self.0.retain_mut(|known| {
            known.end = known.end.min(size_bytes);
            known.start < known.end
        });
    }

    /// The first bytes before `end` that are in no range.
    pub fn first_gap(&self, end: u64) -> Option<Range<u64>> {
        let mut position = 0;
        for known in &self.0 {
            if position < known.start {
                return Some(position..known.start);
            }
            position = known.end;
        }
        if position < end { Some(position..end) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn read_and_written_ranges_merge() {
        let mut verified = VerifiedRanges::default();
        verified.insert(100..110);
        verified.insert(110..120);
        assert_eq!(verified.first_gap(120), Some(0..100));
        verified.insert(0..40);
        assert!(!verified.contains(&(30..110)));
        verified.insert(40..100);
        assert!(verified.contains(&(30..110)));
        assert_eq!(verified.first_gap(120), None);
        verified.truncate(50);
        assert_eq!(verified.first_gap(60), Some(50..60));
    }

    proptest! {
        /// Ranges may be forgotten, but an unverified byte is never reported as verified.
        #[test]
        fn only_inserted_ranges_are_contained(inserted in prop::collection::vec((0u64..60, 1u64..8), 0..40), size_bytes in 0u64..70) {
            let mut verified = VerifiedRanges::default();
            let mut known = [false; 70];
            for (start, size) in inserted {
                verified.insert(start..start + size);
                known[start as usize..(start + size) as usize].fill(true);
            }
            verified.truncate(size_bytes);
            known[size_bytes as usize..].fill(false);
            for position in 0..70u64 {
                prop_assert!(known[position as usize] || !verified.contains(&(position..position + 1)), "{position} of {verified:?}");
            }
            let gap = verified.first_gap(70);
            prop_assert!(gap.is_none_or(|gap| !verified.contains(&(gap.start..gap.start + 1))));
        }
    }
}
