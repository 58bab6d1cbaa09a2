//! What a worker knows about one of its partitions.

use std::collections::VecDeque;
use std::sync::Arc;

use api::mirror_worker::Problem;
use env::Env;
use model::{LeaderEpoch, Uuid};
use serde::{Deserialize, Serialize};

use crate::clock::Now;
use crate::meter::Meter;
use crate::offset_map::OffsetMap;
use crate::route::Route;
use crate::store::Store;

const END_SAMPLES_MAX: usize = 32;
const GAPS_MAX: usize = 16;
const PRODUCERS_MAX: usize = 16;

/// The durable state of a partition's copy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Progress {
    /// The source offset to copy next. In mode OffsetPreserving the target's log end supersedes it, unless that is 0.
    pub(crate) next: i64,
    /// The source's leader epochs from the one before `next` on, each with the first offset that was seen in it.
    pub(crate) epochs: Vec<(i32, i64)>,
    pub(crate) map: OffsetMap,
    /// The last range that `onGap: Skip` left out, and when, as the first release stored it. The
    /// next start turns it into a finding.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) skipped: Option<(i64, i64, i64)>,
    /// Whether MirrorMaker 2's progress and checkpoints are about an earlier copy, which was deleted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) ignores_peer: bool,
    /// When the copy began, in milliseconds since 1970; 0 if that is not known.
    pub(crate) began_at_ms: i64,
    /// Mode OffsetPreserving: an adopted topic had records before this offset that the source lacked.
    pub(crate) history_end: i64,
    /// Whether the source's next deletion also deletes the records before `history_end`, because
    /// its retention was never seen to be shorter.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) history_follows: bool,
    /// Until the copy is complete for the first time: the source's end when it began, or when it last skipped records.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) first_end: Option<i64>,
    /// The source offset from which this link has copied every record. Mode OffsetPreserving needs it only after a skip.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) exact_from: Option<i64>,
    /// Mode MirrorMaker2: how often the copy has lost records that `map` had.
    pub(crate) rewinds: i64,
    /// Mode MirrorMaker2: the highest `next` before a rewind.
    pub(crate) rewound_from: i64,
    /// Mode MirrorMaker2: the ids of the link's last producers, whose records outside `map` are duplicates.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) producers: Vec<i64>,
    /// Mode MirrorMaker2: ranges of the copy outside `map` that are still to be searched for other producers' records.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) gaps: Vec<(i64, i64)>,
    /// The end of the last range that was added to `gaps`.
    pub(crate) gaps_end: i64,
}

impl Progress {
    pub(crate) fn key(copy_id: &str, partition: i32) -> String {
        format!("progress/{copy_id}/{partition}")
    }

    /// Mode OffsetPreserving: the start of the keys of all copies that a topic of the target has been.
    pub(crate) fn prefix(topic_id: Uuid) -> String {
        format!("progress/{topic_id}.")
    }

    /// Notes that the first copy is complete, if it has just become so. Returns whether it has.
    pub(crate) fn completes(&mut self) -> bool {
        self.first_end.take_if(|end| self.next >= *end).is_some()
    }

    /// Whether the copy had records before this link.
    pub(crate) fn is_adopted(&self) -> bool {
        self.began_at_ms == 0
    }

    /// Whether the copy had records before this link, and has not been complete since.
    pub(crate) fn is_catching_up_after_adoption(&self) -> bool {
        self.is_adopted() && self.first_end.is_some()
    }

    /// Whether the copy keeps records from before the source's log start, given both log starts.
    pub(crate) fn keeps_history(&self, copy_start: i64, source_start: i64) -> bool {
        copy_start < self.history_end && !(self.history_follows && source_start > self.history_end)
    }

    /// The key of what [`Progress::since`] returns.
    pub(crate) fn recent_key(route: &Route, partition: i32) -> String {
        format!("recent/{}/{partition}", route.copy_id)
    }

    pub(crate) fn stored<E: Env>(store: &Store<E>, route: &Route, partition: i32) -> Option<Progress> {
        let whole: Progress = store.get(&Self::key(&route.copy_id, partition))?;
        Some(whole.followed_by(store.get(&Self::recent_key(route, partition))))
    }

    /// This progress with only the part of its map from the source's `offset` on.
    pub(crate) fn since(&self, offset: i64) -> Progress {
        Progress {
            map: self.map.since(offset),
            epochs: self.epochs.clone(),
            producers: self.producers.clone(),
            gaps: self.gaps.clone(),
            ..*self
        }
    }

    /// Notes a batch that was written at `target`; see [`OffsetMap::add_batch`].
    pub(crate) fn add_batch(&mut self, runs: &[(i64, i64)], target: i64) {
        if !runs.is_empty() {
            self.note_gap(target);
        }
        self.map.add_batch(runs, target);
    }

    /// Notes that the copy reaches `end`, possibly with records that the map lacks.
    pub(crate) fn note_gap(&mut self, end: i64) {
        if end <= self.map.end().max(self.gaps_end) {
            return;
        }
        let from =
            self.map.last_marker().unwrap_or(self.map.end()).max(std::mem::replace(&mut self.gaps_end, end));
        let is_full = self.gaps.len() >= GAPS_MAX;
        match self.gaps.last_mut().filter(|_| is_full) {
            Some((_, last)) => *last = end,
            None => self.gaps.push((from, end)),
        }
    }

    pub(crate) fn note_producer(&mut self, id: i64) {
        if id >= 0 && !self.producers.contains(&id) {
            self.producers.drain(..self.producers.len().saturating_sub(PRODUCERS_MAX - 1));
            self.producers.push(id);
        }
    }

    /// The copy's offsets that are lost if it ends at `end`.
    pub(crate) fn lost_from(&self, end: i64) -> Option<(i64, i64)> {
        self.map.last_record().filter(|(_, last)| (0..=*last).contains(&end)).map(|(_, last)| (end, last + 1))
    }

    /// Goes back to copy again what the copy had from its offset `end` on. Returns the offsets that
    /// it has lost; `None` if it has lost none, and nothing changes.
    pub(crate) fn rewind(&mut self, end: i64) -> Option<(i64, i64)> {
        let lost = self.lost_from(end)?;
        self.rewound_from = self.rewound_from.max(std::mem::replace(&mut self.next, self.map.truncate(end)?));
        self.epochs.retain(|(_, offset)| *offset < self.next);
        self.gaps.retain(|(from, _)| *from < end);
        self.gaps_end = end;
        self.exact_from = Some(self.next);
        self.rewinds = self.rewinds.saturating_add(1);
        Some(lost)
    }

    /// This progress, continued by the `recent` part of a later one.
    pub(crate) fn followed_by(mut self, recent: Option<Progress>) -> Progress {
        let Some(recent) = recent.filter(|recent| recent.next > self.next) else { return self };
        self.map.extend(&recent.map);
        Progress { map: self.map, ..recent }
    }

    /// The source's leader epoch of the batch before `offset`.
    pub(crate) fn epoch_before(&self, offset: i64) -> LeaderEpoch {
        let entry = self.epochs.iter().rfind(|(_, first)| *first < offset);
        entry.map_or(LeaderEpoch::NONE, |(epoch, _)| LeaderEpoch(*epoch))
    }

    /// Notes the epoch of a fetched batch, and returns whether it is new.
    pub(crate) fn note_epoch(&mut self, epoch: LeaderEpoch, offset: i64) -> bool {
        let is_new = epoch.0 > self.epochs.last().map_or(-1, |(last, _)| *last);
        if is_new {
            let copied = self.epochs.iter().filter(|(_, first)| *first < self.next).count();
            self.epochs.drain(..copied.saturating_sub(1));
            self.epochs.push((epoch.0, offset));
        }
        is_new
    }
}

/// One partition, as the copier, the lag monitor and the group sync share it.
#[derive(Debug)]
pub(crate) struct PartitionState {
    pub(crate) route: Arc<Route>,
    /// The progress; `None` until the partition was started in this generation.
    pub(crate) progress: Option<Progress>,
    /// Whether `progress` has changed since it was stored.
    pub(crate) is_dirty: bool,
    pub(crate) is_copying: bool,
    /// Whether the offsets of either side contradict the progress, so that the copier has to start
    /// the partition again.
    pub(crate) needs_start: bool,
    pub(crate) follows_log_start: bool,
    /// Whether only [`Progress::keeps_history`] keeps the copy from following the source's log
    /// start.
    pub(crate) keeps_history: bool,
    pub(crate) problem: Option<Problem>,
    /// The last failure that was retried since the copy last advanced.
    pub(crate) retried: Option<Problem>,
    /// The source topic's `delete.retention.ms`, if it is compacted.
    pub(crate) tombstone_ms: Option<i64>,
    pub(crate) lag: Lag,
    pub(crate) record_count: u64,
    pub(crate) byte_count: u64,
    pub(crate) meters: Box<Meters>,
}

/// Measurements over a recent window.
#[derive(Debug, Default)]
pub(crate) struct Meters {
    pub(crate) records: Meter,
    pub(crate) bytes: Meter,
    pub(crate) age_ms: Meter,
    pub(crate) latency_ms: Meter,
}

impl PartitionState {
    pub(crate) fn new(route: Arc<Route>) -> Self {
        Self {
            route,
            progress: None,
            is_dirty: false,
            is_copying: false,
            needs_start: false,
            follows_log_start: false,
            keeps_history: false,
            problem: None,
            retried: None,
            tombstone_ms: None,
            lag: Default::default(),
            record_count: 0,
            byte_count: 0,
            meters: Default::default(),
        }
    }
}

/// How far a copy is behind. Times are [`Now::monotonic_ms`].
#[derive(Debug, Default)]
pub(crate) struct Lag {
    pub(crate) source_start: i64,
    pub(crate) source_end: i64,
    /// The source offset up to which the copy is complete; `None` while that is unknown.
    pub(crate) copied: Option<i64>,
    /// The source's ends that the copy has not reached, and when each was seen.
    ends: VecDeque<(i64, i64)>,
    /// The latest time at which everything in the source is known to be in the copy.
    complete_at: Option<i64>,
    /// Like `complete_at`, but by the workers' clocks alone. The timestamps of records, which
    /// producers choose, do not count.
    seen_complete_at: Option<i64>,
    /// Whether the time before this worker has been counted.
    has_history: bool,
    /// When the source's end was last seen; 0 if never.
    pub(crate) measured_at: Now,
}

impl Lag {
    /// Notes the source's high watermark.
    pub(crate) fn observe(&mut self, end: i64, now: Now) {
        self.source_end = end;
        self.measured_at = now;
        let now = now.monotonic_ms;
        self.seen_complete_at.get_or_insert(now);
        self.ends.pop_back_if(|(last, _)| *last >= end);

        if self.ends.len() >= END_SAMPLES_MAX {
            let mut index = 0;
            self.ends.retain(|_| {
                index += 1;
                index % 2 == 1
            });
        }

        self.ends.push_back((end, now));
        self.complete_at.get_or_insert(now);
        self.settle();
    }

    pub(crate) fn advance(&mut self, copied: i64) {
        self.copied = Some(copied);
        self.settle();
    }

    /// Notes the timestamp of the first record that a worker fetched, which says how old a backlog is.
    pub(crate) fn backdate(&mut self, timestamp: i64, now: Now) {
        if timestamp > 0 && !self.ends.is_empty() {
            self.complete_at = self.complete_at.map(|time| time.min(now.monotonic_ms_at(timestamp)));
        }
    }

    /// Counts the time for which the copy was behind before this worker started it. Only the first call has an effect.
    pub(crate) fn inherit(&mut self, behind_since: i64) {
        if !std::mem::replace(&mut self.has_history, true) && self.records() > 0 {
            self.complete_at = self.complete_at.map(|time| time.min(behind_since));
            self.seen_complete_at = Some(behind_since);
        }
    }

    /// For how long the copy had been incomplete at the last measurement.
    pub(crate) fn behind_ms(&self) -> i64 {
        match self.seen_complete_at {
            Some(since) if self.records() > 0 => self.measured_at.monotonic_ms - since,
            _ => 0,
        }
    }

    fn settle(&mut self) {
        while let Some((_, time)) = self.ends.pop_front_if(|(end, _)| Some(*end) <= self.copied) {
            self.complete_at = Some(time);
            self.seen_complete_at = Some(time);
        }
    }

    pub(crate) fn records(&self) -> u64 {
        u64::try_from(self.source_end - self.copied.unwrap_or(self.source_start)).unwrap_or(0)
    }

    /// Zero for a complete copy, unless the source has not been seen for a while.
    pub(crate) fn seconds(&self, now: i64) -> f64 {
        const FRESH_MS: i64 = 10_000;
        let age = self.complete_at.map_or(0, |time| (now - time).max(0));
        if self.records() == 0 && age < FRESH_MS { 0.0 } else { age as f64 / 1000.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lag_in_seconds_is_the_age_of_the_last_complete_copy() {
        let mut lag = Lag::default();
        lag.advance(0);
        for (end, time) in [(0, 1000), (10, 2000), (20, 3000), (30, 4000)] {
            lag.observe(end, Now { wall_ms: 9000 - time, monotonic_ms: time });
        }
        assert_eq!((lag.records(), lag.seconds(5000)), (30, 4.0));
        lag.advance(25);
        assert_eq!((lag.records(), lag.seconds(5000)), (5, 2.0));
        lag.advance(30);
        assert_eq!((lag.records(), lag.seconds(5000), lag.seconds(64_000)), (0, 0.0, 60.0));
    }

    #[test]
    fn an_epoch_that_was_stored_ahead_counts_only_once_its_records_are_copied() {
        let mut progress = Progress::default();
        assert!(progress.note_epoch(LeaderEpoch(1), 0) && !progress.note_epoch(LeaderEpoch(1), 5));
        progress.next = 10;
        assert!(progress.note_epoch(LeaderEpoch(4), 10));
        assert_eq!([0, 10, 11].map(|offset| progress.epoch_before(offset).0), [-1, 1, 4]);
    }
}
