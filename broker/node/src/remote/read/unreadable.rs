//! Reports the records that consumers cannot read from the bucket, until they can be read again.

use std::time::Duration;

use env::Env;
use model::{Instant, Offset};

use super::ReadState;
use super::Reads;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// How long the store may refuse or fail a read before the status shows it.
const FAILURE_TOLERATED: Duration = Duration::from_secs(10);

/// A read that has failed, and has not succeeded since.
pub(super) struct Unreadable {
    pub(super) offset: Offset,
    /// `None` while it may pass by itself.
    reported: Option<RemoteError>,
    /// When the leader reads the offset again, because its consumer may have left.
    retry_at: Instant,
    since: Instant,
}

impl ReadState {
    /// When the leader reads an unreadable offset again.
    pub(crate) fn retry_at(&self) -> Option<Instant> {
        self.unreadable.lock().as_ref().map(|unreadable| unreadable.retry_at)
    }

    /// Why consumers cannot read a log that starts at `log_start`.
    pub(crate) fn problem(&self, log_start: Offset) -> Option<RemoteError> {
        let unreadable = self.unreadable.lock();
        unreadable.as_ref().filter(|it| it.offset >= log_start)?.reported.clone()
    }

    pub(crate) fn forget_unreadable(&self) {
        *self.unreadable.lock() = None;
    }
}

impl<E: Env, P: RemoteOwner<E>> Reads<E, P> {
    pub(crate) fn report_unreadable(&self, partition: &P, offset: Offset, error: RemoteError) {
        tracing::debug!(partition = %partition.topic_partition(), %error, "failed to read from the bucket; the client retries");
        let is_of_object = error.kind.affects_one_partition();
        // The bucket's own status shows an outage.
        let is_store_down =
            self.ownership.status().problem.is_some_and(|it| it.kind != RemoteErrorKind::OtherOwner);
        if error.kind == RemoteErrorKind::Retry || is_store_down && !is_of_object {
            return;
        }

        let now = self.context.node.env.now();
        let mut known = partition.remote().read.unreadable.lock();
        let first = Unreadable { offset, reported: None, retry_at: now + FAILURE_TOLERATED, since: now };
        let unreadable = known.get_or_insert(first);

        let is_lasting = now >= unreadable.since + FAILURE_TOLERATED;
        if is_of_object || is_lasting && unreadable.reported.is_none() {
            if unreadable.reported.is_none() {
                tracing::error!(partition = %partition.topic_partition(), offset = offset.0, %error,
                    "failed to read records from the bucket; their consumers wait until they are restored or deleted");
            }
            unreadable.offset = offset;
            unreadable.reported = Some(error);
        }

        drop(known);
        self.partitions.wake(partition);
    }

    /// Reads an unreadable offset again if that is due. A download that succeeds ends the report.
    pub(crate) async fn retry_unreadable(&self, partition: &P) {
        let now = self.context.node.env.now();
        let offset = {
            let mut known = partition.remote().read.unreadable.lock();
            let Some(unreadable) = known.as_mut().filter(|it| now >= it.retry_at) else {
                return;
            };
            unreadable.retry_at = now + self.context.config.check_interval;
            unreadable.offset
        };

        if partition.try_with(|log| offset < log.log_start_offset()) == Some(true) {
            partition.remote().read.forget_unreadable();
        } else if let Err(error) = Box::pin(self.copy(partition, offset)).await {
            self.report_unreadable(partition, offset, error);
        }
    }
}
