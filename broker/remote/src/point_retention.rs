//! Which recovery points have expired.
//!
//! A complete point is kept for any of these reasons:
//!
//! - It was the newest one at some time within the deletion delay.
//! - It is the first whole point of one of the last hours, days or weeks. Only those with points count, so an outage expires none.
//! - It is pinned, or the caller protects it.
//! - An unfinished point follows it, which may take its manifests.
//!
//! The points' order is certain, and their times are not. Where the two contradict each other, every possible reading keeps
//! its points.

use std::collections::BTreeSet;
use std::time::Duration;

use model::TimestampMs;

use crate::{Pins, RecoveryPoint};

const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;
const WEEK_MS: i64 = 7 * DAY_MS;
/// Periods are counted in UTC from Monday, 5 January 1970.
const FIRST_MONDAY_MS: i64 = 4 * DAY_MS;

/// A folder of `points/`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedPoint {
    /// The point's name.
    pub name: String,
    /// What its `complete` says.
    pub state: PointState,
}

/// How far a point is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PointState {
    /// It is complete and immutable, lacks no partition, and has this time.
    Whole(TimestampMs),
    /// It is complete, but not all of that. It stands for its period only if that has no whole point.
    Limited(TimestampMs),
    /// It may still become complete.
    Unfinished,
    /// It will never be complete.
    Abandoned,
    /// Its `complete` is corrupt. An administrator may put it back.
    Unreadable,
}

impl PointState {
    /// The time that a complete point has recorded.
    fn time(self) -> Option<TimestampMs> {
        match self {
            Self::Whole(time) | Self::Limited(time) => Some(time),
            Self::Unfinished | Self::Abandoned | Self::Unreadable => None,
        }
    }
}

impl From<&RecoveryPoint> for PointState {
    fn from(point: &RecoveryPoint) -> Self {
        let is_whole = point.details.as_ref().is_some_and(|details| details.lacking_count() == 0);
        if is_whole { Self::Whole(point.time) } else { Self::Limited(point.time) }
    }
}

/// How long points are kept.
#[derive(Clone, Debug, Default)]
pub struct PointRetention {
    /// `ottla.remote.delete.delay.ms`.
    pub delay: Duration,
    /// `ottla.remote.backup.keep.hourly`.
    pub hourly_count: u32,
    /// `ottla.remote.backup.keep.daily`.
    pub daily_count: u32,
    /// `ottla.remote.backup.keep.weekly`.
    pub weekly_count: u32,
    /// Whether the backup is on. Otherwise the newest point expires too.
    pub keeps_newest: bool,
    /// The bucket's pins.
    pub pins: Pins,
    /// Further points to keep.
    pub protected: BTreeSet<String>,
}

impl PointRetention {
    /// The names of the points that are no longer kept. `points` are all of a bucket, from the oldest.
    pub fn expired<'a>(&self, points: &'a [ListedPoint], now: TimestampMs) -> Vec<&'a str> {
        assert!(points.is_sorted_by(|one, next| one.name < next.name), "the points are not in order");

        let delay_ms = i64::try_from(self.delay.as_millis()).unwrap_or(i64::MAX);
        let is_older = |time: TimestampMs, age_ms: i64| now.0.saturating_sub(time.0).max(0) >= age_ms;
        let mut periodic = self.periodic(points, &raised_times(points, now));
        periodic.extend(self.periodic(points, &earliest_times(points, now)));

        let mut expired = Vec::new();
        let mut successor_time = None;
        let mut precedes_unfinished = false;
        for (ListedPoint { name, state }, time) in points.iter().zip(latest_times(points, now)).rev() {
            let has_expired = match *state {
                PointState::Abandoned => true,
                PointState::Unfinished => {
                    precedes_unfinished = true;
                    false
                }
                // Its time is unknown, so it may be the first of any period.
                PointState::Unreadable => match successor_time {
                    Some(time) => is_older(time, delay_ms.max(self.periods_span_ms())),
                    None => !self.keeps_newest,
                },
                PointState::Whole(_) | PointState::Limited(_) => {
                    let is_past_delay = match successor_time.replace(time) {
                        Some(successor) => is_older(successor, delay_ms),
                        None => !self.keeps_newest && is_older(time, delay_ms),
                    };
                    let is_predecessor = std::mem::take(&mut precedes_unfinished);
                    is_past_delay && !is_predecessor && !periodic.contains(name.as_str())
                }
            };

            if has_expired && !self.pins.keeps(name) && !self.protected.contains(name) {
                expired.push(name.as_str());
            }
        }

        expired.reverse();
        expired
    }

    /// The length of each period, and how many of them keep a point.
    fn periods(&self) -> [(i64, u32); 3] {
        [(HOUR_MS, self.hourly_count), (DAY_MS, self.daily_count), (WEEK_MS, self.weekly_count)]
    }

    fn periods_span_ms(&self) -> i64 {
        self.periods().into_iter().map(|(period_ms, count)| period_ms * i64::from(count)).fold(0, i64::max)
    }

    /// The points that are the first of a kept period, if they have these `times`.
    fn periodic<'a>(&self, points: &'a [ListedPoint], times: &[TimestampMs]) -> BTreeSet<&'a str> {
        assert!(times.is_sorted(), "the corrected times of the points are not in order");
        let dated = points.iter().zip(times.iter().copied());
        let complete = Vec::from_iter(dated.filter(|(point, _)| point.state.time().is_some()));

        let mut kept = BTreeSet::new();
        for (period_ms, count) in self.periods() {
            let period = |time: TimestampMs| time.0.saturating_sub(FIRST_MONDAY_MS).div_euclid(period_ms);
            let by_period = complete.chunk_by(|(_, one), (_, next)| period(*one) == period(*next));
            for points in by_period.rev().take(count as usize) {
                let whole = points.iter().find(|(point, _)| matches!(point.state, PointState::Whole(_)));
                let (chosen, _) = whole.unwrap_or(&points[0]);
                kept.insert(chosen.name.as_str());
            }
        }
        kept
    }
}

/// Each point's time if the clocks that went back were right: no point is newer than a later one, or than `now`.
fn earliest_times(points: &[ListedPoint], now: TimestampMs) -> Vec<TimestampMs> {
    let recorded = points.iter().map(|point| point.state.time());
    capped_by_successors(recorded, now)
}

/// Each point's time if the clocks that went back were wrong: no point is older than an earlier one. A time in the future
/// does not count, or it would keep all later points until then.
fn raised_times(points: &[ListedPoint], now: TimestampMs) -> Vec<TimestampMs> {
    let mut latest = TimestampMs(i64::MIN);
    let raised = Vec::from_iter(points.iter().map(|point| {
        let time = point.state.time().filter(|time| *time <= now)?;
        latest = latest.max(time);
        Some(latest)
    }));
    capped_by_successors(raised.into_iter(), now)
}

/// The latest time at which each point can have been written. While a clock stays behind, nothing shows how much time
/// passes, so its points may be as new as the next one with a time that fits.
fn latest_times(points: &[ListedPoint], now: TimestampMs) -> Vec<TimestampMs> {
    let fitting = points
        .iter()
        .zip(raised_times(points, now))
        .map(|(point, raised)| point.state.time().filter(|time| (raised..=now).contains(time)));
    capped_by_successors(Vec::from_iter(fitting).into_iter(), now)
}

/// A point without a time gets that of its successor.
fn capped_by_successors(
    times: impl DoubleEndedIterator<Item = Option<TimestampMs>>,
    now: TimestampMs,
) -> Vec<TimestampMs> {
    let mut cap = now;
    let mut capped = Vec::from_iter(times.rev().map(|time| {
        cap = cap.min(time.unwrap_or(cap));
        cap
    }));
    capped.reverse();
    capped
}
