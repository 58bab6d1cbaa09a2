//! The few numbers that a broker keeps of each partition in the bucket, and what it reports of them.

use std::time::Duration;

use env::Env;
use model::{Instant, LeaderEpoch, Offset, TimestampMs};
use parking_lot::Mutex;
use remote::Entry;
use storage::Log;

use super::ownership::Role;
use super::recopy::Recopy;
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage};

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
    /// No visit starts before this time.
    pub(super) paused_until: Instant,
    pub(super) failures: Failures,
    /// Those of a leader's comparison before it serves.
    pub(super) claim_failures: Failures,
    pub(super) sweep: Sweep,
    pub(super) lag: Lag,
    /// A new copy of a compacted log, until it replaces the head's.
    pub(super) recopy: Option<Box<Recopy>>,
    /// When the copy was begun from which this process has downloaded the log so far.
    pub(super) refilled_from: Option<TimestampMs>,
    /// An offset that cannot be read, and why.
    pub(super) unreadable: Option<(Offset, RemoteError)>,
    /// Identifies the downloads of a log's generation.
    pub(super) lineage: Option<(u64, u64)>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Term {
    pub(super) role: Role,
    pub(super) led_epoch: Option<LeaderEpoch>,
    pub(super) is_in_bucket: bool,
}

/// The head as the leader's last successful visit left it.
#[derive(Clone, Copy)]
pub(super) struct HeadSummary {
    pub(super) random: u64,
    pub(super) log_start: Offset,
    pub(super) size_bytes: u64,
    pub(super) oldest: Option<Entry>,
    /// When retention may be applied again.
    pub(super) retention_at: Instant,
}

#[derive(Clone, Default)]
pub(super) struct Sweep {
    pub(super) due_at: Instant,
    /// Where the listing continues.
    pub(super) page: Option<String>,
}

/// For how long committed records have waited. It needs no request, so it grows while the store is down.
#[derive(Clone, Copy, Default)]
pub(super) struct Lag {
    /// No waiting record was committed before this time.
    pub(super) since: Option<Instant>,
    /// A high watermark and its time, which is the next `since`.
    mark: (Offset, Instant),
}

impl Lag {
    /// `is_upload` says that one begins now.
    pub(super) fn update<E: Env>(&mut self, log: &Log<E>, now: Instant, is_upload: bool) {
        let end = log.uploaded().map_or(Offset(0), |it| it.end).max(log.local_start_offset());
        let mark = (log.high_watermark(), now);
        match self.since {
            _ if end >= mark.0 || log.config().upload_interval().is_none() => self.since = None,
            None => *self = Self { since: Some(now), mark },
            Some(_) if end >= self.mark.0 => *self = Self { since: Some(self.mark.1), mark },
            // It will take all of them.
            Some(_) if is_upload => self.mark = (log.last_stable_offset().max(self.mark.0), now),
            Some(_) => {}
        }
    }
}

/// The failures of some work since its last success.
#[derive(Default)]
pub(super) struct Failures {
    pub(super) count: u32,
    pub(super) problem: Option<RemoteError>,
}

impl Failures {
    /// Records the outcome of work, and returns a problem that is new.
    pub(super) fn record(&mut self, outcome: Result<(), RemoteError>) -> Option<RemoteError> {
        let Err(error) = outcome else {
            (self.count, self.problem) = (0, None);
            return None;
        };
        self.count = self.count.saturating_add(1);
        // A former leader sees a conflict for a moment, and any store fails now and then.
        if self.count < 3 || error.kind == RemoteErrorKind::Retry {
            return None;
        }
        let before = self.problem.replace(error.clone());
        Some(error).filter(|error| before.is_none_or(|before| before.kind != error.kind))
    }
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// Why a leader cannot upload, or cannot get its records from the bucket.
    pub(crate) fn problem(&self, partition: &P) -> Option<RemoteError> {
        let progress = partition.remote().progress.lock();
        progress.failures.problem.clone().or(progress.claim_failures.problem.clone())
    }

    /// `None` if the partition is neither tiered nor backed up, or is stalled.
    pub(crate) fn view(&self, partition: &P) -> Option<RemoteView> {
        partition.try_with(|log| {
            let is_tiered = log.config().tiering.is_some();
            (is_tiered || log.config().is_in_bucket() && !self.only_reads()).then_some(())?;
            let problem = self.problem(partition);
            let (progress, is_leader) = (partition.remote().progress.lock(), partition.led_epoch().is_some());
            let since = progress.lag.since.filter(|_| is_leader);
            let unreadable =
                progress.unreadable.as_ref().filter(|(offset, _)| *offset >= log.log_start_offset());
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
                problem: problem.or(unreadable.map(|(_, error)| error.clone())),
            })
        })?
    }
}
