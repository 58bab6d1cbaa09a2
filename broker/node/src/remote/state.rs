//! The few numbers that a broker keeps of each partition in the bucket, and what it reports of them.

use std::ops::Range;
use std::time::Duration;

use env::Env;
use model::{Instant, LeaderEpoch, Offset, TimestampMs};
use parking_lot::Mutex;
use remote::{Entry, Head, Writer};
use storage::Log;

use super::manifests::PendingSave;
use super::ownership::Role;
use super::recopy::Recopy;
use super::sweep::SweepSchedule;
use super::unreadable::Unreadable;
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage};

/// A former leader sees a conflict for a moment, and any store fails now and then.
const FAILURES_TOLERATED: u32 = 2;

/// The state of a broker's bucket.
#[derive(Clone, Debug)]
pub struct RemoteStatus {
    /// Without credentials.
    pub url: String,
    /// Whether the first check has ended.
    pub is_checked: bool,
    /// The generation of its owner, if that is known.
    pub generation: Option<u32>,
    /// Why nothing is uploaded.
    pub problem: Option<RemoteError>,
}

/// A replica of a partition that is tiered or backed up.
#[derive(Clone, Debug)]
pub struct RemoteView {
    /// Whether it leads, or is elected and waits for the bucket. Only the leader knows the remote size and the lag.
    pub is_leader: bool,
    /// Whether its topic is tiered.
    pub is_tiered: bool,
    /// The first offset of the log.
    pub log_start_offset: Offset,
    /// The first offset on the disk.
    pub local_start_offset: Offset,
    /// The size on the disk.
    pub local_bytes: u64,
    /// The offset after the uploaded records, if it is known.
    pub uploaded_end: Option<Offset>,
    /// The size in the bucket, if it is known.
    pub remote_bytes: Option<u64>,
    /// The size of the records that are not known to be uploaded.
    pub lag_bytes: u64,
    /// How long the oldest of them has waited at this leader.
    pub lag: Duration,
    /// Why it cannot be uploaded or read.
    pub problem: Option<RemoteError>,
}

/// What a partition holds for this layer.
#[derive(Default)]
pub(crate) struct RemoteState {
    /// Held while the head is changed, or objects are uploaded for it.
    pub(super) writing: tokio::sync::Mutex<()>,
    /// May be locked under the log's lock, but not the other way round.
    pub(super) progress: Mutex<Progress>,
}

#[derive(Default)]
pub(super) struct Progress {
    /// What the fields below belong to; they start anew when it changes.
    pub(super) term: Term,
    pub(super) head: Option<HeadSummary>,
    /// No pass starts before this time.
    pub(super) paused_until: Instant,
    pub(super) failures: Failures,
    /// Those of a leader's comparison before it serves.
    pub(super) claim_failures: Failures,
    pub(super) sweep: SweepSchedule,
    /// What the newest recovery point has asked for.
    pub(super) save: Option<Box<PendingSave>>,
    /// An offset whose object may be corrupt. The next pass checks it.
    pub(super) suspect: Option<Offset>,
    /// Whether a tiered topic's head was found to have records that compaction has erased from the log.
    pub(super) has_erased_records: bool,
    pub(super) lag: Lag,
    /// A new copy of a compacted log, until it replaces the head's.
    pub(super) recopy: Option<Box<Recopy>>,
    /// When the copy was begun from which this process has downloaded the log so far.
    pub(super) refilled_from: Option<TimestampMs>,
    pub(super) unreadable: Option<Unreadable>,
    /// Identifies the downloads of a log's generation.
    pub(super) lineage: Option<(u64, u64)>,
}

impl Progress {
    /// The head as the last pass has left it, unless it must be read and compared again.
    pub(super) fn trusted_head(&self) -> Option<HeadSummary> {
        if self.failures.count > 0 || self.suspect.is_some() { None } else { self.head }
    }
}

/// The circumstances under which a replica works with the bucket.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Term {
    pub(super) role: Role,
    /// How often the bucket was found emptied.
    pub(super) loss_count: u32,
    pub(super) led_epoch: Option<LeaderEpoch>,
    pub(super) is_in_bucket: bool,
    pub(super) is_tiered: bool,
    pub(super) is_compacted: bool,
}

impl Term {
    /// `None` unless the replica leads, and its cluster owns the bucket.
    pub(super) fn writer(&self) -> Option<Writer> {
        let Role::Owner(generation) = self.role else { return None };
        Some(Writer { generation, epoch: self.led_epoch? })
    }
}

/// The head as the leader's last successful pass has left it.
#[derive(Clone, Copy)]
pub(super) struct HeadSummary {
    pub(super) random: u64,
    pub(super) fingerprint: u64,
    pub(super) log_start: Offset,
    end: Offset,
    pub(super) size_bytes: u64,
    pub(super) has_manifests: bool,
    pub(super) oldest: Option<Entry>,
    /// When retention may be applied again.
    pub(super) retention_at: Instant,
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

/// The failures of some work since its last success.
#[derive(Default)]
pub(super) struct Failures {
    pub(super) count: u32,
    /// The cause that the status shows.
    pub(super) problem: Option<RemoteError>,
    /// The last cause, even if it usually passes by itself.
    last: Option<Box<RemoteError>>,
}

impl Failures {
    /// Records a failure, and returns whether the status shows a new kind of problem now.
    pub(super) fn add(&mut self, error: &RemoteError) -> bool {
        self.count = self.count.saturating_add(1);
        if self.count <= FAILURES_TOLERATED {
            return false;
        }

        self.last = Some(Box::new(error.clone()));
        if error.kind == RemoteErrorKind::Retry {
            return false;
        }
        let before = self.problem.replace(error.clone());
        before.is_none_or(|before| before.kind != error.kind)
    }
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// Why a leader cannot upload, or cannot get its records from the bucket.
    pub(crate) fn problem(&self, partition: &P) -> Option<RemoteError> {
        let progress = partition.remote().progress.lock();
        progress.failures.problem.clone().or(progress.claim_failures.problem.clone())
    }

    /// Why a leader's uploads keep failing, or do not begin.
    pub(crate) fn upload_failure(&self, partition: &P) -> Option<RemoteError> {
        let last = partition.remote().progress.lock().failures.last.as_deref().cloned();
        last.or_else(|| self.status().problem)
    }

    /// `None` if the partition is neither tiered nor backed up, or is stalled.
    pub(crate) fn view(&self, partition: &P) -> Option<RemoteView> {
        partition.try_with(|log| {
            let is_tiered = log.config().tiering.is_some();
            let is_uploaded = log.config().is_in_bucket() && !self.only_reads();
            if !is_tiered && !is_uploaded {
                return None;
            }

            let problem = self.problem(partition);
            let is_leader = partition.led_epoch().is_some();
            let progress = partition.remote().progress.lock();
            let since = if is_leader { progress.lag.since } else { None };
            let unreadable = progress.unreadable.as_ref().filter(|it| it.offset >= log.log_start_offset());

            Some(RemoteView {
                is_leader: is_leader || progress.claim_failures.count > 0,
                is_tiered,
                log_start_offset: log.log_start_offset(),
                local_start_offset: log.local_start_offset(),
                local_bytes: log.size_bytes(),
                uploaded_end: log.uploaded().map(|it| it.end),
                remote_bytes: progress.head.map(|head| head.size_bytes),
                lag_bytes: since.map_or(0, |_| log.pending_bytes()),
                lag: since.map_or(Duration::ZERO, |since| self.node.env.now().saturating_since(since)),
                problem: problem.or(unreadable.and_then(|it| it.reported.clone())),
            })
        })?
    }
}
