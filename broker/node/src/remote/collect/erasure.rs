//! A leader's part in an erasure: it reports when a partition's folder has nothing left that only deleted points have kept.
//!
//! The backup's coordinator polls. The first poll asks for a sweep, and later ones read its result. If that has deleted
//! anything, a second sweep checks the folder with a new listing.

use env::Env;
use model::{Instant, TimestampMs};
use storage::Log;

use super::Collector;
use super::sweep::{Leftover, Swept};
use crate::remote::ownership::DeletionRound;
use crate::remote::{RemoteError, RemoteOwner};

const SWEEPING: &str = "its leader is looking for the objects to delete";
const DELETING: &str = "its leader is deleting objects";
const KEPT_BY_POINTS: &str = "remaining recovery points have records that were deleted after them";

/// How far a leader is with one erasure.
pub(super) struct ErasureCheck {
    erased: TimestampMs,
    sweep_count: u32,
    /// Why the last sweep has not been enough.
    cause: String,
    /// `None` while a sweep is requested.
    last: Option<LastSweep>,
}

struct LastSweep {
    leftover: Leftover,
    /// The round that deletes its garbage, if it has found any.
    deletion: Option<DeletionRound>,
    /// When another sweep may find more.
    retry_at: Instant,
}

impl ErasureCheck {
    pub(super) fn needs_sweep(&self) -> bool {
        self.last.is_none()
    }

    /// Whether a sweep that begins with this erasure in its metadata is the requested one.
    pub(super) fn is_met_by(&self, erased: Option<TimestampMs>) -> bool {
        self.needs_sweep() && erased == Some(self.erased)
    }
}

impl<E: Env, P: RemoteOwner<E>> Collector<E, P> {
    /// Handles one poll. Returns what points still have of deleted records. The error says why the partition is not done.
    pub(crate) fn check_erasure(
        &self,
        partition: &P,
        log: &Log<E>,
        erased: TimestampMs,
    ) -> Result<Option<&'static str>, String> {
        let state = partition.remote();
        if !log.config().is_in_bucket() && !self.ownership.is_stored_topic(partition.key().0) {
            return Ok(None);
        }
        // A sweep with older metadata would use an older reading of the points.
        if self.context.erased_time() != Some(erased) {
            return Err("the metadata of its leader is behind".to_owned());
        }

        let mut check = state.sweep.erasure.lock();
        check.take_if(|check| check.erased != erased);
        let has_dropped_deleted =
            state.upload.head().is_some_and(|head| head.log_start >= log.log_start_offset());
        if check.is_none() && log.config().is_in_bucket() && !has_dropped_deleted {
            return Err("its leader is removing deleted records from its head".to_owned());
        }

        let first = || ErasureCheck { erased, sweep_count: 0, cause: SWEEPING.to_owned(), last: None };
        let check = check.get_or_insert_with(first);
        let Some(last) = &check.last else {
            self.partitions.wake(partition);
            return Err(check.cause.clone());
        };

        if let Some(round) = last.deletion
            && !self.deletions.has_deleted(round).map_err(|error| error.message)?
        {
            return Err(DELETING.to_owned());
        }
        // A busy partition may have new garbage at every sweep, so the second one is the last.
        let is_confirmed = last.deletion.is_none() || check.sweep_count > 1;
        let cause = match waiting_cause(last.leftover) {
            Some(cause) => cause,
            None if is_confirmed => {
                return Ok((last.leftover == Leftover::DeletedRecords).then_some(KEPT_BY_POINTS));
            }
            None => SWEEPING.to_owned(),
        };

        if last.deletion.is_some() || self.context.node.env.now() >= last.retry_at {
            check.last = None;
            self.partitions.wake(partition);
        }
        check.cause.clone_from(&cause);
        Err(cause)
    }

    /// Leaves the result of a requested sweep for the next poll.
    pub(super) fn record_sweep(
        &self,
        check: &mut ErasureCheck,
        erased: Option<TimestampMs>,
        swept: &Result<Swept, RemoteError>,
    ) {
        /// The wait before a repeated sweep doubles this often at most.
        const DOUBLING_COUNT_MAX: u32 = 12;

        if !check.is_met_by(erased) {
            return;
        }
        let Swept { leftover, has_garbage } = match swept {
            Ok(swept) => *swept,
            Err(error) => return check.cause.clone_from(&error.message),
        };

        let backoff =
            self.context.config.check_interval / 4 * (1 << check.sweep_count.min(DOUBLING_COUNT_MAX));
        let retry_at = self.context.node.env.now() + backoff.min(self.context.release_interval());
        check.sweep_count += 1;
        check.last = Some(LastSweep {
            leftover,
            deletion: has_garbage.then(|| self.deletions.next_round()),
            retry_at,
        });
    }
}

/// `None` if a sweep has left only what remaining points or the log need.
fn waiting_cause(leftover: Leftover) -> Option<String> {
    let cause = match leftover {
        Leftover::Nothing | Leftover::PointObjects | Leftover::DeletedRecords => return None,
        Leftover::Garbage => DELETING,
        Leftover::Protected(until) => {
            let time = until.utc_text();
            return Some(format!(
                "it was truncated or repaired in the bucket, so all its objects stay until {time}"
            ));
        }
        Leftover::NeededHead => {
            "it is no longer backed up, and its objects stay for the remaining points until those expire; delete them too"
        }
        Leftover::Unreadable => {
            "a remaining point has an unreadable manifest or page, which keeps all older objects; find it with `ottla \
             backups verify`, and delete that point"
        }
        Leftover::Unlisted => {
            "the store's listing of its folder is incomplete, so objects that no point has referenced may remain; remove old \
             versions and delete markers in the store"
        }
    };
    Some(cause.to_owned())
}
