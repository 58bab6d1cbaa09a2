//! The few numbers that a broker keeps of the uploads of each partition.

use std::ops::Range;
use std::time::Duration;

use env::Env;
use model::{Instant, LeaderEpoch, Offset};
use parking_lot::Mutex;
use remote::{Entry, Head, Writer};
use storage::Log;

use super::manifests::PendingSave;
use super::recopy::Recopy;
use crate::remote::RemoteError;
use crate::remote::failures::Failures;
use crate::remote::ownership::Role;

/// What the uploads keep of one partition.
#[derive(Default)]
pub(crate) struct UploadState {
    /// Held while the head is changed, or objects are uploaded for it.
    pub(super) writing: tokio::sync::Mutex<()>,
    /// May be locked under the log's lock, but not the other way round.
    pub(super) progress: Mutex<Progress>,
}

impl UploadState {
    pub(crate) fn term(&self) -> Term {
        self.progress.lock().term
    }

    /// The head as the leader's last successful pass has left it.
    pub(crate) fn head(&self) -> Option<HeadSummary> {
        self.progress.lock().head
    }

    /// Since when committed records wait for their upload.
    pub(crate) fn lagging_since(&self) -> Option<Instant> {
        self.progress.lock().lag.since
    }

    /// No pass starts before this time.
    pub(crate) fn paused_until(&self) -> Instant {
        self.progress.lock().paused_until
    }

    /// The lasting cause of failed passes.
    pub(crate) fn problem(&self) -> Option<RemoteError> {
        self.progress.lock().failures.problem.clone()
    }

    /// The last cause of repeated failures, even if it usually passes by itself.
    pub(crate) fn last_failure(&self) -> Option<RemoteError> {
        self.progress.lock().failures.last.as_deref().cloned()
    }

    /// Makes the next pass check the object with this offset.
    pub(crate) fn suspect(&self, offset: Offset) {
        self.progress.lock().suspect = Some(offset);
    }

    /// Whether a new copy of the log is being uploaded. No head references its objects yet.
    pub(crate) fn is_recopying(&self) -> bool {
        self.progress.lock().recopy.is_some()
    }

    /// Whether the folder may have got objects that no head references, since the last call.
    pub(crate) fn take_orphans(&self) -> bool {
        std::mem::take(&mut self.progress.lock().has_orphans)
    }
}

#[derive(Default)]
pub(super) struct Progress {
    /// What the fields below belong to; they start anew when it changes.
    pub(super) term: Term,
    pub(super) head: Option<HeadSummary>,
    /// No pass starts before this time.
    pub(super) paused_until: Instant,
    pub(super) failures: Failures,
    /// Whether an upload has left objects that no head references.
    pub(super) has_orphans: bool,
    /// What the newest recovery point has asked for.
    pub(super) save: Option<Box<PendingSave>>,
    /// An offset whose object may be corrupt. The next pass checks it.
    pub(super) suspect: Option<Offset>,
    /// Whether a tiered topic's head was found to have records that compaction has erased from the log.
    pub(super) has_erased_records: bool,
    pub(super) lag: Lag,
    /// A new copy of a compacted log, until it replaces the head's.
    pub(super) recopy: Option<Box<Recopy>>,
}

impl Progress {
    /// The head as the last pass has left it, unless it must be read and compared again.
    pub(super) fn trusted_head(&self) -> Option<HeadSummary> {
        if self.failures.count > 0 || self.suspect.is_some() { None } else { self.head }
    }
}

/// The circumstances under which a replica works with the bucket.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Term {
    pub(crate) role: Role,
    /// How often the bucket was found emptied.
    pub(crate) loss_count: u32,
    pub(crate) led_epoch: Option<LeaderEpoch>,
    pub(crate) is_in_bucket: bool,
    pub(crate) is_tiered: bool,
    pub(crate) is_compacted: bool,
}

impl Term {
    /// `None` unless the replica leads, and its cluster owns the bucket.
    pub(crate) fn writer(&self) -> Option<Writer> {
        let Role::Owner(generation) = self.role else { return None };
        Some(Writer { generation, epoch: self.led_epoch? })
    }
}

/// The head as the leader's last successful pass has left it.
#[derive(Clone, Copy)]
pub(crate) struct HeadSummary {
    pub(crate) random: u64,
    pub(crate) fingerprint: u64,
    pub(crate) log_start: Offset,
    end: Offset,
    pub(crate) size_bytes: u64,
    pub(crate) has_manifests: bool,
    pub(crate) oldest: Option<Entry>,
    /// When retention may be applied again.
    pub(crate) retention_at: Instant,
}

impl HeadSummary {
    pub(super) fn new(head: &Head, oldest: Option<Entry>, retention_at: Instant) -> Self {
        Self {
            random: head.random,
            fingerprint: head.fingerprint(),
            log_start: head.log_start,
            end: head.end(),
            size_bytes: head.size_bytes(),
            has_manifests: head.has_manifests,
            oldest,
            retention_at,
        }
    }

    pub(super) fn offsets(&self) -> Range<Offset> {
        self.log_start..self.end
    }
}

/// For how long committed records have waited. It needs no request, so it grows while the store is down.
#[derive(Clone, Copy, Default)]
pub(super) struct Lag {
    /// No waiting record was committed before this time.
    pub(super) since: Option<Instant>,
    /// Once the records before this offset are uploaded, `since` becomes `mark_time`.
    mark: Offset,
    mark_time: Instant,
    /// Since when the [copy delay](storage::CopyDelay) holds records back. They do not count as waiting meanwhile.
    pub(super) delayed_since: Option<Instant>,
}

impl Lag {
    pub(super) fn update<E: Env>(&mut self, log: &Log<E>, now: Instant) {
        let uploaded_end = log.uploaded().map_or(Offset(0), |it| it.end).max(log.local_start_offset());
        let mark = log.high_watermark();

        if uploaded_end >= mark || log.config().upload_interval().is_none() {
            self.since = None;
            self.delayed_since = None;
            return;
        }
        if self.since.is_some() && uploaded_end < self.mark {
            return;
        }

        let delayed_since = self.delayed_since.unwrap_or(now);
        if is_delayed(log, now.saturating_since(delayed_since)) {
            self.since = None;
            self.delayed_since = Some(delayed_since);
            return;
        }

        let since = if self.since.is_some() { self.mark_time } else { now };
        *self = Self { since: Some(since), mark, mark_time: now, delayed_since: None };
    }

    /// An upload begins that will take all stable records.
    pub(super) fn begin_full_upload<E: Env>(&mut self, log: &Log<E>, now: Instant) {
        self.mark = self.mark.max(log.last_stable_offset());
        self.mark_time = now;
    }
}

/// Whether the copy delay still holds a log's records back after this time.
fn is_delayed<E: Env>(log: &Log<E>, waited: Duration) -> bool {
    let Some(delay) = log.config().copy_delay() else { return false };

    let is_old = delay.time.is_some_and(|limit| waited >= limit);
    let is_large = delay.bytes.is_some_and(|limit| log.pending_bytes() >= limit);
    !is_old && !is_large && !log.awaits_upload()
}
