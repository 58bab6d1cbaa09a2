//! Where the records of a source partition are in its copy, in mode MirrorMaker2.

use serde::{Deserialize, Serialize};

/// The most runs in a map. Beyond this, some runs of the older half are forgotten.
const RUNS_MAX: usize = 512;

/// A run of `length` records that have consecutive offsets on both sides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Run {
    source: i64,
    target: i64,
    length: i64,
}

/// Runs in ascending order on both sides. Every record from a run's source offset on is in the copy
/// at or after the run's target offset. So forgetting a run makes a translation less exact, but
/// never too high: a group may read records twice, and never skips one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Vec<[i64; 3]>", try_from = "Vec<[i64; 3]>")]
pub(crate) struct OffsetMap {
    runs: Vec<Run>,
}

impl OffsetMap {
    /// Notes `length` copied records. A length of 0 notes that the copy of the record at `source`
    /// will not come before `target`.
    pub(crate) fn add(&mut self, source: i64, target: i64, length: i64) {
        // A run beyond the new one is void: the target was truncated, or these records are copied again.
        while self.runs.pop_if(|last| last.source >= source || last.target > target).is_some() {}
        if let Some(last) = self.runs.last_mut() {
            last.length = last.length.min(source - last.source).min(target - last.target);
            if (last.source + last.length, last.target + last.length) == (source, target) {
                last.length += length;
                return;
            }
        }

        self.runs.push(Run { source, target, length });
        if self.runs.len() > RUNS_MAX {
            self.thin(source);
        }
    }

    /// Forgets the runs that cover the fewest offsets for their distance from `end`, so that the error of a translation
    /// stays a small share of the group's lag.
    fn thin(&mut self, end: i64) {
        let cost =
            |around: &[Run]| (around[2].source - around[0].source) as f64 / (end - around[2].source) as f64;
        let costs: Vec<f64> = self.runs[..=RUNS_MAX / 2].windows(3).map(cost).collect();
        let mut sorted = costs.clone();
        let limit = *sorted.select_nth_unstable_by(RUNS_MAX / 8, f64::total_cmp).1;
        let mut kept = Vec::<Run>::with_capacity(RUNS_MAX + 1);
        let mut has_forgotten = false;
        for (index, run) in self.runs.iter().enumerate() {
            let is_cheap = index > 0 && costs.get(index - 1).is_some_and(|cost| *cost <= limit);
            has_forgotten = is_cheap && !has_forgotten;
            match kept.last_mut().filter(|_| has_forgotten) {
                None => kept.push(*run),
                // With a gap only in the copy, as a marker causes, one longer run is too low by just that gap.
                Some(last) if last.source + last.length == run.source => last.length += run.length,
                Some(_) => {}
            }
        }
        self.runs = kept;
    }

    /// Notes a batch that was written at `target`, with the first offsets and lengths of its records on the source.
    pub(crate) fn add_batch(&mut self, runs: &[(i64, i64)], mut target: i64) {
        for (source, length) in runs {
            self.add(*source, target, *length);
            target += length;
        }
    }

    /// Notes that a transaction's marker comes between the last record and the next, so that a group that has read
    /// everything has no lag on the target. The marker may not be written yet.
    pub(crate) fn add_marker(&mut self) {
        if let Some((source, target)) = self.last_record() {
            self.add(source + 1, target + 2, 0);
        }
    }

    /// The runs that [`OffsetMap::extend`] needs to continue a copy of this map that was complete up to `source`.
    pub(crate) fn since(&self, source: i64) -> OffsetMap {
        let first = self.runs.partition_point(|run| run.source < source).saturating_sub(1);
        OffsetMap { runs: self.runs[first..].to_vec() }
    }

    /// Continues the map with the end of a later one.
    pub(crate) fn extend(&mut self, later: &OffsetMap) {
        later.runs.iter().for_each(|run| self.add(run.source, run.target, run.length));
    }

    /// The target offset from which a group that committed `offset` misses no record.
    pub(crate) fn translate(&self, offset: i64) -> Option<i64> {
        let run = self.runs[..self.runs.partition_point(|run| run.source <= offset)].last()?;
        Some(run.target + (offset - run.source).min(run.length))
    }

    /// The target offset at which the next record is expected.
    pub(crate) fn end(&self) -> i64 {
        self.runs.last().map_or(0, |run| run.target + run.length)
    }

    /// The offset that [`OffsetMap::add_marker`] has left for the last marker, unless records follow it.
    pub(crate) fn last_marker(&self) -> Option<i64> {
        self.last_record().map(|(_, target)| target + 1).filter(|marker| marker + 1 == self.end())
    }

    /// Forgets the records from the target offset `end` on, and returns a source offset from which all of them are copied
    /// again; `None` if there are none.
    pub(crate) fn truncate(&mut self, end: i64) -> Option<i64> {
        let index = self.runs.iter().position(|run| run.length > 0 && run.target + run.length > end)?;
        let run = self.runs[index];
        let before = index.checked_sub(1).map(|index| self.runs[index]);

        // An older run may be several that were merged, and what lies between two runs is not known.
        let is_exact = self.runs.len() - index <= RUNS_MAX / 4;
        let (source, target) = match before {
            Some(before) if end < run.target && is_exact => {
                (before.source + before.length, before.target + before.length)
            }
            Some(before) if !is_exact => (before.source, before.target),
            _ if is_exact => (run.source + (end - run.target).max(0), end),
            _ => (run.source, run.target),
        };
        self.add(source, target.min(end), 0);
        Some(source)
    }

    /// The offsets of the last copied record.
    pub(crate) fn last_record(&self) -> Option<(i64, i64)> {
        let run = self.runs.iter().rfind(|run| run.length > 0)?;
        Some((run.source + run.length - 1, run.target + run.length - 1))
    }
}

/// A map is stored as a list of runs, each with its distances from the end of the previous run, and
/// its length.
impl From<OffsetMap> for Vec<[i64; 3]> {
    fn from(map: OffsetMap) -> Self {
        // A map that does not ascend could not be read again, and its partition would lose its
        // progress.
        debug_assert!(
            map.runs
                .is_sorted_by(|run, next| run.source + run.length <= next.source
                    && run.target + run.length <= next.target),
            "the runs of an offset map overlap or descend"
        );

        let mut end = (0, 0);
        let encode = |run: Run| {
            let (source, target) =
                std::mem::replace(&mut end, (run.source + run.length, run.target + run.length));
            [run.source - source, run.target - target, run.length]
        };
        map.runs.into_iter().map(encode).collect()
    }
}

impl TryFrom<Vec<[i64; 3]>> for OffsetMap {
    type Error = &'static str;

    fn try_from(stored: Vec<[i64; 3]>) -> Result<Self, Self::Error> {
        let add = |offset: i64, distance: i64| offset.checked_add(distance).filter(|_| distance >= 0);
        let mut end = (0, 0);
        let decode = |[source, target, length]: [i64; 3]| {
            let run = Run { source: add(end.0, source)?, target: add(end.1, target)?, length };
            end = (add(run.source, length)?, add(run.target, length)?);
            Some(run)
        };
        let runs = stored.into_iter().map(decode).collect::<Option<_>>();
        Ok(Self { runs: runs.ok_or("an offset map does not ascend")? })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn translation_is_exact_in_runs_in_gaps_and_at_the_end() {
        let mut map = OffsetMap::default();
        assert_eq!(map.translate(0), None);
        map.add(0, 100, 0);
        assert_eq!(map.translate(7), Some(100));
        map.add(10, 100, 5);
        map.add(15, 105, 5);
        map.add(30, 110, 2);
        let translated = [0, 10, 17, 20, 25, 30, 32, 99].map(|offset| map.translate(offset).unwrap());
        assert_eq!(translated, [100, 100, 107, 110, 110, 110, 112, 112]);
        assert_eq!(map.last_record(), Some((31, 111)));
    }

    #[test]
    fn a_truncation_returns_a_source_offset_at_or_before_the_first_lost_record() {
        let mut map = OffsetMap::default();
        [(0, 0, 0), (10, 0, 5), (20, 5, 5), (25, 14, 5)].into_iter().for_each(|(s, t, n)| map.add(s, t, n));
        for (end, source) in
            [(19, None), (16, Some(27)), (12, Some(25)), (5, Some(20)), (3, Some(13)), (0, Some(10))]
        {
            let mut truncated = map.clone();
            assert_eq!(truncated.truncate(end), source, "at {end}");
            assert!(truncated.end() <= end, "{truncated:?} at {end}");
        }
    }

    /// Transactions of 10 records, with a gap of `source_gap` after each on the source.
    fn transactions(map: &mut OffsetMap, numbers: std::ops::Range<i64>, source_gap: i64) {
        for number in numbers {
            map.add_batch(&[(number * (10 + source_gap), 10)], number * 11);
            map.add_marker();
        }
    }

    #[test]
    fn the_error_of_a_translation_is_a_small_share_of_the_lag() {
        const COUNT: i64 = 20_000;
        for (source_gap, percent) in [(0, 1), (3, 10)] {
            let mut map = OffsetMap::default();
            transactions(&mut map, 0..COUNT, source_gap);
            assert_eq!(map.translate(i64::MAX), Some(COUNT * 11));
            for number in 0..COUNT {
                let error = number * 11 + 5 - map.translate(number * (10 + source_gap) + 5).unwrap();
                assert!((0..=(COUNT - number) * 11 * percent / 100).contains(&error), "{error} at {number}");
            }
        }
    }

    #[test]
    fn the_end_of_a_map_continues_an_earlier_copy() {
        for source_gap in [0, 3] {
            let mut earlier = OffsetMap::default();
            transactions(&mut earlier, 0..50, source_gap);
            let mut later = earlier.clone();
            transactions(&mut later, 50..55, source_gap);
            let end = later.since(50 * (10 + source_gap));
            assert!(end.runs.len() <= 12, "{end:?}");
            earlier.extend(&end);
            assert_eq!(earlier, later);
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]
        #[test]
        fn a_thinned_and_stored_map_skips_nothing(steps in prop::collection::vec((0..3i64, 0..3i64, 1..4i64), 0..1500)) {
            let mut map = OffsetMap::default();
            let mut copied = Vec::new();
            let mut end = (0, 0);
            map.add(0, 0, 0);
            for (source_gap, target_gap, length) in steps {
                let source = end.0 + source_gap;
                let target = end.1 + target_gap;
                map.add(source, target, length);
                copied.extend((0..length).map(|index| (source + index, target + index)));
                end = (source + length, target + length);
            }
            prop_assert!(map.runs.len() <= RUNS_MAX);
            let stored: OffsetMap = serde_json::from_str(&serde_json::to_string(&map).unwrap()).unwrap();
            prop_assert_eq!(&stored, &map);
            prop_assert_eq!(map.translate(end.0), Some(end.1));
            for (source, target) in copied {
                prop_assert!(map.translate(source).unwrap() <= target);
            }
        }
    }
}
