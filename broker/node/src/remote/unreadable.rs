//! Reports the records that consumers cannot read from the bucket, until they can be read again.

use std::time::Duration;

use env::Env;
use model::{Instant, Offset};

use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage};

/// How long the store may refuse or fail a read before the status shows it.
const FAILURE_TOLERATED: Duration = Duration::from_secs(10);

/// A read that has failed, and has not succeeded since.
pub(super) struct Unreadable {
    pub(super) offset: Offset,
    /// `None` while it may pass by itself.
    pub(super) reported: Option<RemoteError>,
    /// When the leader reads the offset again, because its consumer may have left.
    pub(super) retry_at: Instant,
    since: Instant,
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(super) fn report_unreadable(&self, partition: &P, offset: Offset, error: RemoteError) {
        tracing::debug!(partition = %partition.topic_partition(), %error, "failed to read from the bucket; the client retries");
        let is_of_object = error.kind.affects_one_partition();
        // The bucket's own status shows an outage.
        let is_store_down = self.status().problem.is_some_and(|it| it.kind != RemoteErrorKind::OtherOwner);
        if error.kind == RemoteErrorKind::Retry || is_store_down && !is_of_object {
            return;
        }

        let now = self.node.env.now();
        let mut progress = partition.remote().progress.lock();
        let first = Unreadable { offset, reported: None, retry_at: now + FAILURE_TOLERATED, since: now };
        let unreadable = progress.unreadable.get_or_insert(first);

        let is_lasting = now >= unreadable.since + FAILURE_TOLERATED;
        if is_of_object || is_lasting && unreadable.reported.is_none() {
            if unreadable.reported.is_none() {
                tracing::error!(partition = %partition.topic_partition(), offset = offset.0, %error,
                    "failed to read records from the bucket; their consumers wait until they are restored or deleted");
            }
            unreadable.offset = offset;
            unreadable.reported = Some(error);
        }

        drop(progress);
        self.wake(partition);
    }

    /// Reads an unreadable offset again if that is due. A download that succeeds ends the report.
    pub(super) async fn retry_unreadable(&self, partition: &P) {
        let now = self.node.env.now();
        let offset = {
            let mut progress = partition.remote().progress.lock();
            let Some(unreadable) = progress.unreadable.as_mut().filter(|it| now >= it.retry_at) else {
                return;
            };
            unreadable.retry_at = now + self.config.check_interval;
            unreadable.offset
        };

        if partition.try_with(|log| offset < log.log_start_offset()) == Some(true) {
            partition.remote().progress.lock().unreadable = None;
        } else if let Err(error) = Box::pin(self.copy(partition, offset)).await {
            self.report_unreadable(partition, offset, error);
        }
    }
}
