//! What a topic keeps, and whether a change makes it keep less.
//!
//! Retention deletes a log from its start, in [spans](Span): segments on a disk, objects in a bucket. A span goes if all its
//! records are older than `retention.ms`, or if the log is no smaller than `retention.bytes` without it. The first span that
//! stays keeps all later ones.
//!
//! Retention itself, the hold after a restore, the dry run, topic policies, mirror links, `ottla plan` and the command
//! line all decide with this module, so none of them can promise what another deletes.

mod loss;

use crate::{Offset, TimestampMs};
pub use loss::{Loss, losses};

/// `cleanup.policy`. With neither flag, records are kept forever.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CleanupPolicy {
    /// `delete`: old segments are deleted by time and size.
    pub delete: bool,
    /// `compact`: records need keys; the newest of each key is kept.
    pub compact: bool,
}

/// The limits beyond which a log's oldest records are deleted. `None` is no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// `retention.ms`.
    pub ms: Option<i64>,
    /// `retention.bytes`.
    pub bytes: Option<u64>,
}

/// A [`Retention`] at one moment, for one log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Expiry {
    /// A span whose retention began before this time has expired.
    pub expired_before: Option<TimestampMs>,
    /// By how much the log exceeds `retention.bytes`, without the spans that are deleted so far.
    pub excess_bytes: u64,
}

/// Consecutive batches that retention deletes together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    /// The offset after the last batch.
    pub end: Offset,
    /// The size of the batches.
    pub size_bytes: u64,
    /// The time from which their age counts, which is usually their largest timestamp.
    pub retained_from: TimestampMs,
}

/// The limit that the value of a key such as `retention.ms` sets. A negative value sets none.
pub fn limit(value: i64) -> Option<i64> {
    (value >= 0).then_some(value)
}

/// Whether a key such as `retention.ms` keeps less with the `new` value than with the `old` one.
pub fn is_shortened(old: i64, new: i64) -> bool {
    limit(new).is_some_and(|new| new < limit(old).unwrap_or(i64::MAX))
}

impl CleanupPolicy {
    /// Reads the config's value, such as `compact, delete`.
    pub fn parse(value: &str) -> Self {
        Self::from_names(value.split(','))
    }

    /// Reads the items of the config's value. An unknown one has no effect.
    pub fn from_names(names: impl IntoIterator<Item: AsRef<str>>) -> Self {
        let mut policy = Self { delete: false, compact: false };
        for name in names {
            policy.delete |= name.as_ref().trim() == "delete";
            policy.compact |= name.as_ref().trim() == "compact";
        }
        policy
    }

    /// The ways of deleting records that this policy has, and `old` has not.
    pub fn added_to(self, old: Self) -> Self {
        Self { delete: self.delete && !old.delete, compact: self.compact && !old.compact }
    }
}

impl Retention {
    /// Keeps everything.
    pub const UNLIMITED: Self = Self { ms: None, bytes: None };

    /// The retention of a topic with these values of `cleanup.policy`, `retention.ms` and `retention.bytes`.
    pub fn from_configs(policy: CleanupPolicy, ms: i64, bytes: i64) -> Self {
        if !policy.delete {
            return Self::UNLIMITED;
        }
        Self { ms: limit(ms), bytes: limit(bytes).map(i64::unsigned_abs) }
    }

    /// The least retention that keeps all of a log `now`, given its `oldest` span and its size.
    pub fn needed_for(oldest: Span, size_bytes: u64, now: TimestampMs) -> Self {
        Self {
            ms: Some(now.0.saturating_sub(oldest.retained_from.0).max(0)),
            bytes: Some(size_bytes.saturating_sub(oldest.size_bytes).saturating_add(1)),
        }
    }

    /// Whether no log ever loses a record to it. No age or size exceeds `i64::MAX`.
    pub fn keeps_everything(self) -> bool {
        self.ms.is_none_or(|ms| ms == i64::MAX) && self.bytes.is_none_or(|bytes| bytes >= i64::MAX as u64)
    }

    /// The retention that deletes whatever either of the two deletes.
    pub fn shortest(self, other: Self) -> Self {
        Self {
            ms: self.ms.into_iter().chain(other.ms).min(),
            bytes: self.bytes.into_iter().chain(other.bytes).min(),
        }
    }

    /// The retention that keeps whatever either of the two keeps.
    pub fn longest(self, other: Self) -> Self {
        Self {
            ms: self.ms.zip(other.ms).map(|(one, other)| one.max(other)),
            bytes: self.bytes.zip(other.bytes).map(|(one, other)| one.max(other)),
        }
    }

    /// What it deletes `now` of a log of this size.
    pub fn expiry(self, size_bytes: u64, now: TimestampMs) -> Expiry {
        Expiry {
            expired_before: self.ms.map(|ms| TimestampMs(now.0.saturating_sub(ms))),
            excess_bytes: self.bytes.map_or(0, |limit| size_bytes.saturating_sub(limit)),
        }
    }
}

impl Expiry {
    /// Deletes nothing.
    pub const NONE: Self = Self { expired_before: None, excess_bytes: 0 };

    /// The log start offset after retention is applied to a log's oldest spans; `None` if it keeps the first.
    pub fn log_start(mut self, oldest: impl IntoIterator<Item: Into<Span>>) -> Option<Offset> {
        let deleted = oldest.into_iter().map(Into::into).take_while(|span| self.deletes(*span));
        deleted.last().map(|span| span.end)
    }

    /// Whether retention deletes the oldest span that is left. If so, the span no longer counts for the log's size.
    pub fn deletes(&mut self, oldest: Span) -> bool {
        let is_deleted = self.is_excess(oldest.size_bytes) || self.is_too_old(oldest.retained_from);
        if is_deleted {
            self.remove(oldest.size_bytes);
        }
        is_deleted
    }

    /// The rule of `retention.ms`, for a caller that must read a span's time from a disk.
    pub fn is_too_old(self, retained_from: TimestampMs) -> bool {
        self.expired_before.is_some_and(|limit| retained_from < limit)
    }

    /// The rule of `retention.bytes`: whether the log is large enough without its oldest span.
    pub fn is_excess(self, size_bytes: u64) -> bool {
        self.excess_bytes > 0 && size_bytes <= self.excess_bytes
    }

    /// Takes a deleted span off the log's size.
    pub fn remove(&mut self, size_bytes: u64) {
        self.excess_bytes = self.excess_bytes.saturating_sub(size_bytes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: TimestampMs = TimestampMs(1000);

    /// Spans of ten records and 100 bytes each, with these ages.
    fn log(ages_ms: &[i64]) -> Vec<Span> {
        let span = |(count, age_ms): (i64, &i64)| Span {
            end: Offset(count * 10),
            size_bytes: 100,
            retained_from: TimestampMs(NOW.0 - age_ms),
        };
        (1..).zip(ages_ms).map(span).collect()
    }

    fn log_start(retention: Retention, spans: &[Span]) -> i64 {
        let expiry = retention.expiry(100 * spans.len() as u64, NOW);
        expiry.log_start(spans.iter().copied()).map_or(0, |start| start.0)
    }

    #[test]
    fn retention_deletes_the_spans_before_the_first_that_both_limits_keep() {
        let spans = log(&[90, 10, 60, 0]);
        for (policy, ms, bytes, expected) in [
            ("delete", -1, -1, 0),
            ("delete", 90, -1, 0),
            ("delete", 50, -1, 10),
            ("delete", -1, 301, 0),
            ("delete", -1, 300, 10),
            ("delete", -1, 0, 40),
            ("compact, delete", 50, 200, 30),
            ("compact", 50, 200, 0),
            ("", 0, 0, 0),
        ] {
            let retention = Retention::from_configs(CleanupPolicy::parse(policy), ms, bytes);
            assert_eq!(log_start(retention, &spans), expected, "{policy} {ms} {bytes}");
        }
    }

    #[test]
    fn the_needed_retention_is_the_least_that_keeps_everything() {
        let spans = log(&[90, 95, 0]);
        let needed = Retention::needed_for(spans[0], 300, NOW);
        assert_eq!(log_start(needed, &spans), 0);

        assert_ne!(log_start(Retention { ms: needed.ms.map(|ms| ms - 1), ..needed }, &spans), 0);
        assert_ne!(log_start(Retention { bytes: needed.bytes.map(|bytes| bytes - 1), ..needed }, &spans), 0);
    }

    #[test]
    fn no_limit_is_longer_than_every_limit() {
        for (old, new, expected) in [
            (5, 4, true),
            (5, 5, false),
            (5, -1, false),
            (-1, 5, true),
            (-1, -2, false),
            (-1, i64::MAX, false),
        ] {
            assert_eq!(is_shortened(old, new), expected, "{old} -> {new}");
        }

        let by_time = Retention { ms: Some(5), bytes: None };
        let by_both = Retention { ms: Some(7), bytes: Some(9) };
        assert_eq!(by_time.shortest(by_both), Retention { ms: Some(5), bytes: Some(9) });
        assert_eq!(by_time.longest(by_both), Retention { ms: Some(7), bytes: None });
    }
}
