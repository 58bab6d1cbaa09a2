//! What a broker reports of each replica that is tiered or backed up.

use std::time::Duration;

use env::Env;
use model::Offset;

use super::{RemoteError, RemoteOwner, RemoteStorage};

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

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// Why a leader cannot upload, or cannot get its records from the bucket.
    pub(crate) fn problem(&self, partition: &P) -> Option<RemoteError> {
        let state = partition.remote();
        state.upload.problem().or_else(|| state.restore.problem())
    }

    /// Why a leader's uploads keep failing, or do not begin.
    pub(crate) fn upload_failure(&self, partition: &P) -> Option<RemoteError> {
        partition.remote().upload.last_failure().or_else(|| self.ownership.status().problem)
    }

    /// `None` if the partition is neither tiered nor backed up, or is stalled.
    pub(crate) fn view(&self, partition: &P) -> Option<RemoteView> {
        partition.try_with(|log| {
            let is_tiered = log.config().tiering.is_some();
            let is_uploaded = log.config().is_in_bucket() && !self.ownership.only_reads();
            if !is_tiered && !is_uploaded {
                return None;
            }

            let state = partition.remote();
            let is_leader = partition.led_epoch().is_some();
            let since = if is_leader { state.upload.lagging_since() } else { None };

            Some(RemoteView {
                is_leader: is_leader || state.restore.has_failed(),
                is_tiered,
                log_start_offset: log.log_start_offset(),
                local_start_offset: log.local_start_offset(),
                local_bytes: log.size_bytes(),
                uploaded_end: log.uploaded().map(|it| it.end),
                remote_bytes: state.upload.head().map(|head| head.size_bytes),
                lag_bytes: since.map_or(0, |_| log.pending_bytes()),
                lag: since
                    .map_or(Duration::ZERO, |since| self.context.node.env.now().saturating_since(since)),
                problem: self.problem(partition).or_else(|| state.read.problem(log.log_start_offset())),
            })
        })?
    }
}
