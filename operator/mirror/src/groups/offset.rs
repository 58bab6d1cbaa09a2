//! Decides a group's offset in one partition of a copy. This module makes no requests.

use std::collections::BTreeMap;
use std::ops::Range;

use client::OffsetCommit;
use model::TopicPartition;
use serde::{Deserialize, Serialize};

use crate::mark::digest;

/// An offset as it was last copied: the source's, the target's, and the partition's
/// [`rewinds`](crate::partition::Progress::rewinds) at that time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Copied(
    pub(super) i64,
    pub(super) i64,
    #[serde(default, skip_serializing_if = "is_zero")] pub(super) i64,
);

fn is_zero(number: &i64) -> bool {
    *number == 0
}

/// One group's offset in one partition.
#[derive(Clone, Copy, Debug)]
pub(super) struct Translation {
    pub(super) new: Copied,
    pub(super) previous: Option<Copied>,
}

impl Translation {
    /// Derives the new offset from `mapped`, which has the one that the copy's map gives. The
    /// result is within `log`, and at or before `limit` unless the log starts later.
    pub(super) fn new(
        mapped: Copied,
        previous: Option<Copied>,
        log: &Range<i64>,
        limit: Option<i64>,
    ) -> Self {
        let Copied(source, mut target, rewinds) = mapped;
        // A map that has forgotten runs gives a lower offset than before. That must not rewind a
        // group that has not gone back on the source.
        if let Some(Copied(_, earlier, _)) = previous.filter(|it| it.0 <= source && it.2 == rewinds) {
            target = target.max(earlier);
        }
        let target = target.min(limit.unwrap_or(i64::MAX)).min(log.end).max(log.start);
        Self { new: Copied(source, target, rewinds), previous }
    }

    /// Whether the offset goes back, because the group was reset on the source or the copy has lost
    /// records.
    pub(super) fn is_rewind(&self) -> bool {
        self.previous.is_some_and(|previous| self.new.1 < previous.1)
    }

    /// Whether the new offset is to replace the group's `current` one on the target. An offset is
    /// rewound only if no consumer there has moved it beyond the one that was copied.
    pub(super) fn replaces(&self, current: Option<i64>) -> bool {
        let Some(current) = current else { return true };
        let is_own = self.previous.is_some_and(|previous| current <= previous.1);
        self.new.1 > current || (self.new.1 < current && self.is_rewind() && is_own)
    }
}

/// For each topic, a digest of the group's offsets in it. The digests are stored, so the
/// computation must not change.
pub(super) fn digests(
    group: &str,
    offsets: &BTreeMap<TopicPartition, OffsetCommit>,
) -> BTreeMap<String, u32> {
    let mut texts: BTreeMap<String, String> = BTreeMap::new();
    for (partition, commit) in offsets {
        texts
            .entry(partition.topic.clone())
            .or_default()
            .push_str(&format!("{}:{};", partition.partition.0, commit.offset.0));
    }
    texts.into_iter().map(|(topic, text)| (topic, digest(&format!("{text}{group}")) as u32)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_committed_on_the_target() {
        let at = |offset| Copied(offset, offset, 0);
        let cases = [
            ("new group", at(50), None, None, None, Some(50)),
            ("advance", at(60), Some(at(50)), None, Some(50), Some(60)),
            ("past the copy", at(500), None, None, None, Some(100)),
            ("before the copy", at(3), None, None, None, Some(10)),
            ("past another producer's record", at(60), Some(at(30)), Some(40), Some(30), Some(40)),
            ("reset on the source", at(20), Some(at(50)), None, Some(50), Some(20)),
            ("reset, but read further on the target", at(20), Some(at(50)), None, Some(70), None),
            ("the group has stayed on the target", at(20), None, None, Some(100), None),
            ("a map that has forgotten runs", Copied(60, 45, 0), Some(at(50)), None, Some(50), None),
            ("the copy has lost its tail", at(200), Some(at(200)), None, Some(200), Some(100)),
            ("and has got other records there", Copied(50, 30, 1), Some(at(50)), None, Some(50), Some(30)),
        ];
        for (name, mapped, previous, limit, current, expected) in cases {
            let translation = Translation::new(mapped, previous, &(10..100), limit);
            assert_eq!(translation.replaces(current).then_some(translation.new.1), expected, "{name}");
        }
    }

    #[test]
    fn the_stored_format_is_stable() {
        for (stored, copied) in [("[4,9]", Copied(4, 9, 0)), ("[4,9,1]", Copied(4, 9, 1))] {
            assert_eq!(serde_json::from_str::<Copied>(stored).unwrap(), copied);
            assert_eq!(serde_json::to_string(&copied).unwrap(), stored);
        }
    }
}
