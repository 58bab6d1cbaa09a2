//! A leader's part in a recovery point: it saves a copy of the head, once that has all records before the point.
//!
//! The point's coordinator polls the leader. The first poll leaves a request for the next upload pass, and a later one
//! collects the result. If the head is the one that the previous point has saved, nothing is written.

use std::ops::Range;

use env::Env;
use model::Offset;
use remote::ManifestName;
use storage::Log;

use super::Uploads;
use super::head_writer::HeadWriter;
use super::progress::{HeadSummary, Progress};
use crate::remote::RemoteOwner;
use crate::remote::ownership::Role;

/// What a recovery point asks of a partition.
pub(crate) struct SaveRequest<'a> {
    pub(crate) point: &'a str,
    /// The head must reach this offset.
    pub(crate) end: Offset,
    /// That of the previous point's manifest, or 0.
    pub(crate) known_fingerprint: u64,
    /// Where the verification of an earlier point has failed.
    pub(crate) corrupt_offset: Option<Offset>,
}

/// A head as a point has it.
#[derive(Clone, Debug)]
pub(crate) struct SavedHead {
    pub(crate) offsets: Range<Offset>,
    pub(crate) fingerprint: u64,
    /// The random number of a manifest that was written for this point.
    pub(crate) manifest: Option<u64>,
}

/// The request of the newest point, as the leader keeps it.
pub(super) struct PendingSave {
    point: String,
    /// The head must start and end no earlier. Records that were deleted before a point must not be in it.
    offsets: Range<Offset>,
    known_fingerprint: u64,
    saved: Option<SavedHead>,
}

impl PendingSave {
    fn is_met_by(&self, offsets: &Range<Offset>) -> bool {
        offsets.start >= self.offsets.start && offsets.end >= self.offsets.end
    }

    /// Whether a head with these offsets and this fingerprint must be written as a manifest now.
    fn needs_manifest(&self, offsets: &Range<Offset>, fingerprint: u64) -> bool {
        let is_new = !offsets.is_empty() && fingerprint != self.known_fingerprint;
        self.saved.is_none() && self.is_met_by(offsets) && is_new
    }
}

impl Progress {
    /// Whether a point waits for nothing but the manifest of the current head.
    pub(super) fn awaits_manifest(&self) -> bool {
        let Some((save, head)) = self.save.as_ref().zip(self.head) else { return false };
        save.needs_manifest(&head.offsets(), head.fingerprint)
    }
}

impl<E: Env, P: RemoteOwner<E>> Uploads<E, P> {
    /// If all records before `end` are uploaded, the offset after them. The last offsets before `end` may have no batch.
    pub(crate) fn uploaded_up_to(&self, partition: &P, log: &Log<E>, end: Offset) -> Option<Offset> {
        self.led_head(partition, &partition.remote().upload.progress.lock())?;
        let uploaded = log.uploaded().filter(|it| it.end >= log.log_start_offset().min(end))?;
        (uploaded.end >= end || log.pending_bytes() == 0).then_some(uploaded.end.min(end))
    }

    /// The head as the last upload pass has left it, if that was one of this leadership.
    fn led_head(&self, partition: &P, progress: &Progress) -> Option<HeadSummary> {
        let term = progress.term;
        let is_current = matches!(term.role, Role::Owner(_))
            && term.role == self.ownership.role()
            && term.led_epoch == partition.led_epoch();
        progress.head.filter(|_| is_current)
    }

    /// Why a leader's head may still have records that its log has deleted.
    pub(crate) fn deleted_records_cause(&self, partition: &P, log: &Log<E>) -> Option<&'static str> {
        let head = partition.remote().upload.head()?;
        if self.time_to_recopy(log, head.size_bytes, head.oldest).is_some() {
            return Some(
                "records that compaction has removed stay until the copy is replaced; delete the points again after \
                 max.compaction.lag.ms",
            );
        }

        let shares_object = head.oldest.is_some_and(|oldest| oldest.start < head.log_start);
        shares_object.then_some("deleted records stay until the others in their object are deleted too")
    }

    /// Handles one poll of a point. `None` until the head is saved.
    pub(crate) fn save_head(
        &self,
        partition: &P,
        log: &Log<E>,
        request: &SaveRequest<'_>,
    ) -> Option<SavedHead> {
        let uploaded_end = self.uploaded_up_to(partition, log, request.end);
        let progress = &mut *partition.remote().upload.progress.lock();
        let head = self.led_head(partition, progress)?;

        progress.save.take_if(|save| save.point != request.point);
        if progress.save.is_none() {
            progress.suspect = request.corrupt_offset.or(progress.suspect);
        }
        let save = progress.save.get_or_insert_with(|| {
            Box::new(PendingSave {
                point: request.point.to_owned(),
                offsets: log.log_start_offset()..request.end,
                known_fingerprint: request.known_fingerprint,
                saved: None,
            })
        });
        if save.saved.is_some() {
            return save.saved.clone();
        }

        save.offsets.end = uploaded_end.unwrap_or(save.offsets.end);
        let offsets = head.offsets();
        let is_ready = uploaded_end.is_some() && save.is_met_by(&offsets) && progress.suspect.is_none();
        if is_ready && !save.needs_manifest(&offsets, head.fingerprint) {
            progress.save = None;
            return Some(SavedHead { offsets, fingerprint: head.fingerprint, manifest: None });
        }

        self.partitions.wake(partition);
        None
    }
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// The point that waits for a manifest of the head as it is now.
    pub(super) fn awaiting_point(&self) -> Option<String> {
        let progress = self.partition.remote().upload.progress.lock();
        let save = progress.save.as_ref().filter(|_| progress.term.writer() == Some(self.writer))?;

        let offsets = self.head.log_start..self.head.end();
        let is_due = save.needs_manifest(&offsets, self.head.fingerprint()) && progress.suspect.is_none();
        is_due.then(|| save.point.clone())
    }

    /// The manifest that this broker has written for the newest point that needed one. The point may be over.
    pub(crate) fn last_manifest(&self) -> Option<ManifestName> {
        // A sweep has cleared this once no point could need a manifest, and has deleted them all.
        if !self.head.has_manifests {
            return None;
        }

        let progress = self.partition.remote().upload.progress.lock();
        let save = progress.save.as_ref()?;
        Some(ManifestName { point: save.point.clone(), random: save.saved.as_ref()?.manifest? })
    }

    /// Leaves the result for the next poll, after the manifest and the head were written.
    pub(super) fn confirm_manifest(&self, point: &str) {
        let mut progress = self.partition.remote().upload.progress.lock();
        if progress.term.writer() != Some(self.writer) {
            return;
        }

        if let Some(save) = progress.save.as_mut().filter(|save| save.point == point) {
            save.saved = Some(SavedHead {
                offsets: self.head.log_start..self.head.end(),
                fingerprint: self.head.fingerprint(),
                manifest: Some(self.head.random),
            });
        }
    }
}
