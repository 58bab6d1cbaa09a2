//! Where the records of a source partition are in its copy, in mode MirrorMaker2.

use serde::{Deserialize, Serialize};

/// Beyond this, every second run of the older half is forgotten.
const RUNS_MAX: usize = 512;

/// `length` records with consecutive offsets on both sides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Run {
    source: i64,
    target: i64,
    length: i64,
}

/// Runs in ascending order on both sides. Every record from a run's source offset on is in the copy at or after the
/// run's target offset, so forgetting a run makes a translation less exact but never too high.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Vec<[i64; 3]>", try_from = "Vec<[i64; 3]>")]
pub(crate) struct OffsetMap {
    runs: Vec<Run>,
}

impl OffsetMap {
    /// Notes `length` copied records; with 0, that the copy of `source` will not come before `target`.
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
            let mut index = 0;
            self.runs.retain(|_| {
                index += 1;
                index % 2 == 1 || index > RUNS_MAX / 2
            });
        }
    }

    /// The target offset from which a group that committed `offset` misses no record.
    pub(crate) fn translate(&self, offset: i64) -> Option<i64> {
        let run = self.runs[..self.runs.partition_point(|run| run.source <= offset)].last()?;
        Some(run.target + (offset - run.source).min(run.length))
    }

    /// The offsets of the last copied record.
    pub(crate) fn last_record(&self) -> Option<(i64, i64)> {
        let run = self.runs.iter().rfind(|run| run.length > 0)?;
        Some((run.source + run.length - 1, run.target + run.length - 1))
    }
}

/// Stored as the distances from the end of the previous run, and the length.
impl From<OffsetMap> for Vec<[i64; 3]> {
    fn from(map: OffsetMap) -> Self {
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

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]
        #[test]
        fn a_thinned_and_stored_map_skips_nothing(steps in prop::collection::vec((0..3i64, 0..3i64, 1..4i64), 0..1500)) {
            let (mut map, mut copied, mut end) = (OffsetMap::default(), Vec::new(), (0, 0));
            map.add(0, 0, 0);
            for (source_gap, target_gap, length) in steps {
                let (source, target) = (end.0 + source_gap, end.1 + target_gap);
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
