//! One pass of the last upload of a deleted topic's partition.
//!
//! It only adds to the head. It applies no retention, and replaces a compacted copy only if it cannot append to it, because
//! a restore takes the later records only as far as they continue those of its recovery point.

use env::Env;
use model::LeaderEpoch;
use remote::Writer;

use super::Uploads;
use super::head_writer::{HeadWriter, Leadership};
use super::objects::{UploadKind, UploadOutcome};
use crate::remote::context::with_log;
use crate::remote::read::LogShape;
use crate::remote::{RemoteError, RemoteOwner};

/// How far a last upload is after a pass.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LastPass {
    /// The bucket has all records of the log.
    Complete,
    /// Another pass must follow.
    Partial,
}

impl<E: Env, P: RemoteOwner<E>> Uploads<E, P> {
    /// Uploads some of what the head lacks. All records of the log must be stable.
    pub(crate) async fn upload_last(
        &self,
        partition: &P,
        epoch: LeaderEpoch,
    ) -> Result<LastPass, RemoteError> {
        let generation = self.ownership.owned_generation().ok_or_else(|| self.ownership.not_owned())?;
        let leadership = Leadership { writer: Writer { generation, epoch }, is_in_bucket: true };
        let mut head = HeadWriter::open(self, partition, leadership, /* known */ None).await?;
        head.check_leadership()?;

        // A log that has lost its end in a crash must not truncate the head.
        let log = LogShape::from_partition(partition)?;
        if head.head.end() >= log.offsets.end {
            return Ok(LastPass::Complete);
        }

        // The folder may be new, and only a marked one is ever removed.
        self.ownership.add_stored_topics([partition.key().0]);
        head.append_last(&log).await
    }
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    async fn append_last(&mut self, log: &LogShape) -> Result<LastPass, RemoteError> {
        self.compare(log, /* known */ None).await?;
        let before = self.head.clone();

        // The head cannot have a gap, so it follows a log start offset that has passed its end.
        while self.head.end() < log.offsets.start {
            self.expire(log.offsets.start).await?;
        }

        with_log(self.partition, |log| log.request_upload(log.high_watermark()))?;
        let outcome = self.upload(log, UploadKind::Append).await?;
        self.update_compaction_flag()?;
        if self.head != before {
            self.commit().await?;
        }

        if outcome == UploadOutcome::IsCompacted {
            Box::pin(self.recopy(log, outcome)).await?;
        }

        // The log's last offsets may have no batch, so a pass that finds nothing to add is the last one too.
        let is_recopying = self.partition.remote().upload.is_recopying();
        let has_found_nothing = self.head == before && !is_recopying;
        if self.head.end() >= log.offsets.end || has_found_nothing && outcome == UploadOutcome::Done {
            return Ok(LastPass::Complete);
        }
        if has_found_nothing {
            return Err(RemoteError::retry(
                "the log has a gap, and its earlier records are only in the bucket",
            ));
        }
        Ok(LastPass::Partial)
    }
}
