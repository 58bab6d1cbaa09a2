//! Uploads the objects of a backup again that are missing or corrupt.

use env::Env;
use model::Offset;
use restore::Reading;

use super::head_writer::HeadWriter;
use crate::remote::context::with_log;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Checks the head's objects, and above all the one with the `suspect` offset. A backup is truncated before the first
    /// corrupt one, so that its records are uploaded again. The replicas of a tiered log may delete them at any time, so
    /// there the corruption is only reported.
    pub(super) async fn repair(&mut self, suspect: Offset) -> Result<(), RemoteError> {
        let samples = [suspect];
        let found = self
            .uploads
            .reads
            .reader()
            .find_corruption(&self.folder, &self.head, Reading::Samples(&samples))
            .await?;
        let Some(corruption) = found else { return Ok(()) };

        if with_log(self.partition, |log| log.config().tiering.is_some())? {
            self.uploads.reads.report_unreadable(self.partition, corruption.offset, corruption.error);
            return Ok(());
        }
        // The store might refuse to read a new object too.
        if corruption.error.kind == RemoteErrorKind::Denied {
            return Ok(());
        }
        // The log's own repair may need the objects that a truncation would drop. The verification asks again.
        if with_log(self.partition, |log| {
            !log.corrupt_segments().is_empty() || log.lost_segments().next().is_some()
        })? {
            return Ok(());
        }

        tracing::warn!(partition = %self.partition.topic_partition(), error = %corruption.error,
            "an object of the backup is missing or corrupt; uploading its records again. Earlier recovery points that \
             name it stay damaged. Check the bucket's lifecycle rules");
        with_log(self.partition, |log| log.set_uploaded(None))?;
        self.truncate(corruption.start.max(self.head.log_start)).await?;
        self.commit().await
    }
}
