//! Finds the garbage in the folder of a partition that this broker leads, and decides when to look for it.
//!
//! A sweep lists the folder, lets [`FolderSweep`] subtract what the head and the kept recovery points name, writes the head
//! again, and only then queues the rest for deletion. It holds the partition's write lock throughout.
//!
//! Every partition is swept daily. One whose points keep objects that its head has dropped is swept twice in each deletion
//! delay, and at once after an administrator has deleted points. The times are fixed on the wall clock, so restarts do not
//! postpone them, and a broker's sweeps are close enough together to share one reading of the points.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::StreamExt;
use image::BackupKey;
use model::{Instant, TimestampMs};
use parking_lot::Mutex;
use remote::{
    Entry, FolderListing, FolderSweep, Head, KeptPoints, LaterPoints, ManifestName, Page, SweepOutcome, keys,
};
use restore::{Reading, Store as _};

use super::Collector;
use super::erasure::ErasureCheck;
use crate::remote::context::with_log;
use crate::remote::upload::HeadWriter;
use crate::remote::upload::Term;
use crate::remote::{RemoteError, RemoteOwner};

const CONCURRENT_READS: usize = 4;
/// The sweeps of one round are spread over this part of its interval.
const SPREAD_DIVISOR: u32 = 10;
/// After this time a sweep that has found no free turn, or no space in the deletion queue, tries again.
const BUSY_BACKOFF: Duration = Duration::from_secs(1);
/// After this many failures in a row, a warning is logged.
const LASTING_FAILURE_COUNT: u32 = 5;

pub(super) struct SharedPoints {
    points: Arc<KeptPoints>,
    expires_at: Instant,
    /// The last deletion of points before they were read.
    erased: Option<TimestampMs>,
}

/// What the sweeps keep of one partition.
#[derive(Default)]
pub(crate) struct SweepState {
    schedule: Mutex<SweepSchedule>,
    /// May be locked under the log's lock.
    pub(super) erasure: Mutex<Option<ErasureCheck>>,
}

/// When a partition is swept next.
#[derive(Clone, Copy, Default)]
struct SweepSchedule {
    /// The term for which the schedule was begun.
    term: Term,
    /// The time of the daily sweep, which runs even if nothing has changed.
    daily_at: Instant,
    /// The time of the next sweep if an expired point may have released objects.
    release_at: Instant,
    /// The last deletion of points that the partition was swept for.
    erased: Option<TimestampMs>,
    /// The head's fingerprint at the last sweep, if that has left nothing but the head's objects.
    clean_fingerprint: Option<u64>,
    /// Whether the last sweep has kept objects for the deletion delay or for points.
    has_kept_more: bool,
    not_before: Instant,
    failure_count: u32,
}

impl<E: Env, P: RemoteOwner<E>> Collector<E, P> {
    /// Frees the points after a round.
    pub(crate) fn forget_old_points(&self) {
        let now = self.context.node.env.now();
        if let Ok(mut shared) = self.points.try_lock() {
            shared.take_if(|shared| now >= shared.expires_at);
        }
    }

    /// Starts a partition's schedule anew. A topic that is no longer uploaded is swept at once.
    pub(crate) fn begin_term(&self, partition: &P, term: Term) {
        let schedule =
            if term.is_in_bucket { self.first_sweep_schedule(partition) } else { SweepSchedule::default() };
        *partition.remote().sweep.schedule.lock() = SweepSchedule { term, ..schedule };
        *partition.remote().sweep.erasure.lock() = None;
    }

    /// How long one reading of the points is used.
    pub(super) fn points_lifetime(&self) -> Duration {
        self.context.release_interval() / SPREAD_DIVISOR
    }

    /// The schedule of a new leader. Its predecessor may not have swept since a recent deletion of points.
    fn first_sweep_schedule(&self, partition: &P) -> SweepSchedule {
        let age_ms = |time: &TimestampMs| self.context.node.env.wall_clock().0.saturating_sub(time.0);
        let erased = self
            .context
            .erased_time()
            .filter(|time| age_ms(time) > self.context.release_interval().as_millis() as i64);
        SweepSchedule { erased, ..self.next_sweep_schedule(partition) }
    }

    fn next_sweep_schedule(&self, partition: &P) -> SweepSchedule {
        SweepSchedule {
            daily_at: self.next_turn(partition, self.context.config.sweep_interval),
            release_at: self.next_turn(partition, self.context.release_interval()),
            ..SweepSchedule::default()
        }
    }

    /// The partition's next time in the rounds that begin at each multiple of `interval` on the wall clock.
    fn next_turn(&self, partition: &P, interval: Duration) -> Instant {
        /// Spreads the partitions of a topic.
        const STRIDE_MS: u128 = 7919;

        let (topic, index) = partition.key();
        let position = u128::from_be_bytes(topic.0).wrapping_add(index as u128 * STRIDE_MS);
        let offset_ms = (position % self.points_lifetime().as_millis().max(1)) as i64;

        let interval_ms = (interval.as_millis() as i64).max(1);
        let elapsed_ms = (self.context.node.env.wall_clock().0 - offset_ms).rem_euclid(interval_ms);
        self.context.node.env.now() + Duration::from_millis((interval_ms - elapsed_ms) as u64)
    }

    pub(crate) fn sweep_due_at(&self, partition: &P) -> Instant {
        let schedule = *partition.remote().sweep.schedule.lock();
        let has_changed =
            partition.remote().upload.head().is_some_and(|head| {
                head.has_manifests && Some(head.fingerprint) != schedule.clean_fingerprint
            });

        let is_requested =
            partition.remote().sweep.erasure.lock().as_ref().is_some_and(ErasureCheck::needs_sweep);
        let due_at = if is_requested {
            Instant::default()
        } else if !has_changed && !schedule.has_kept_more {
            schedule.daily_at
        } else if schedule.erased == self.context.erased_time() {
            schedule.daily_at.min(schedule.release_at)
        } else {
            Instant::default()
        };

        // A pass that could not sweep would only take the turn of an upload.
        let is_busy = self.sweep_turns.available_permits() == 0 || !self.deletions.has_space();
        let not_before =
            if is_busy { self.context.node.env.now() + BUSY_BACKOFF } else { schedule.not_before };
        due_at.max(not_before)
    }

    /// The points as this round has read them. With `names`, they are read again unless they are exactly those.
    async fn shared_points(
        &self,
        partition: &P,
        names: Option<Vec<String>>,
    ) -> Result<Arc<KeptPoints>, RemoteError> {
        let mut shared = self.points.lock().await;
        let erased = self.context.erased_time();
        if let Some(shared) = &*shared
            && shared.erased == erased
            && shared.points.covers(partition.key())
            && names.as_ref().is_none_or(|names| names == shared.points.names())
        {
            return Ok(Arc::clone(&shared.points));
        }

        *shared = None;
        let names = match names {
            Some(names) => names,
            None => self.store.point_names().await?,
        };
        let led = self
            .partitions
            .logs
            .table
            .all()
            .into_iter()
            .filter(|it| it.led_epoch().is_some())
            .map(|it| it.key());
        let partitions = led.chain([partition.key()]).collect();
        let points = Arc::new(self.read_kept_points(&names, partitions).await?);

        let expires_at = self.context.node.env.now() + self.points_lifetime();
        *shared = Some(SharedPoints { points: Arc::clone(&points), expires_at, erased });
        Ok(points)
    }

    /// Reads the manifests and pages that a sweep needs. One that cannot be read keeps all that it could reference.
    pub(super) async fn find_garbage(
        &self,
        folder: &str,
        mut sweep: FolderSweep,
    ) -> Result<SweepOutcome, RemoteError> {
        let needed = sweep.needed_manifests();
        self.read_manifests(folder, needed, |name, manifest| sweep.keep_manifest(name, manifest)).await?;
        for entry in sweep.needed_pages() {
            if let Some(page) = self.read_page(folder, &entry).await? {
                sweep.keep_page(&entry, &page);
            }
        }

        mistakes::inject!(SweepDeletesOnlyListedObjects => return Ok(sweep.finish()));
        let released = sweep.released_manifests();
        self.read_manifests(folder, released, |name, manifest| sweep.release_manifest(name, manifest))
            .await?;
        for entry in sweep.released_pages() {
            if let Some(page) = self.read_page(folder, &entry).await? {
                sweep.release_page(&page);
            }
        }
        for name in sweep.unlisted_objects() {
            if self.reads.reader().exists(&format!("{folder}{name}")).await? {
                sweep.add_found(name);
            }
        }

        let outcome = sweep.finish();
        if outcome.is_listing_incomplete {
            self.store.note_incomplete_listing(folder);
        }
        Ok(outcome)
    }

    /// Calls `visit` with each of the manifests that exists and is intact.
    async fn read_manifests(
        &self,
        folder: &str,
        names: Vec<ManifestName>,
        mut visit: impl FnMut(&ManifestName, &Head),
    ) -> Result<(), RemoteError> {
        let reads = futures::stream::iter(names).map(|name| async move {
            let read = self.store.get(&name.key(folder), Head::decode).await;
            (name, read)
        });

        let mut manifests = reads.buffered(CONCURRENT_READS);
        while let Some((name, read)) = manifests.next().await {
            match read {
                Ok(Some((manifest, ..))) => visit(&name, &manifest),
                Err(error) if !error.is_corruption() => return Err(error),
                Ok(None) | Err(_) => {}
            }
        }
        Ok(())
    }

    /// `None` if it is missing or corrupt.
    async fn read_page(&self, folder: &str, entry: &Entry) -> Result<Option<Arc<Page>>, RemoteError> {
        match self.store.page(folder, entry).await {
            Err(error) if error.is_corruption() => Ok(None),
            read => read.map(Some),
        }
    }

    pub(crate) async fn sweep_if_due(
        &self,
        writer: &mut HeadWriter<'_, E, P>,
        term: Term,
    ) -> Result<(), RemoteError> {
        let state = writer.partition.remote();
        if state.upload.take_orphans() {
            state.sweep.schedule.lock().daily_at = Instant::default();
        }

        // No head references the objects of an unfinished copy, so a sweep would delete them.
        let is_due = self.context.node.env.now() >= self.sweep_due_at(writer.partition);
        if !is_due || state.upload.term() != term || state.upload.is_recopying() {
            return Ok(());
        }
        state.sweep.schedule.lock().not_before = self.context.node.env.now() + BUSY_BACKOFF;

        let is_large = writer.head.has_manifests || !writer.head.pages.is_empty();
        let _turn = if is_large { self.sweep_turns.acquire().await.ok() } else { None };

        let erased = self.context.erased_time();
        let is_requested = state.sweep.erasure.lock().as_ref().is_some_and(|check| check.is_met_by(erased));
        let swept = self.sweep(writer).await;
        if is_requested && let Some(check) = &mut *state.sweep.erasure.lock() {
            self.record_sweep(check, erased, &swept);
        }

        if swept.is_ok() {
            writer.update_summary(term);
        }

        let mut schedule = state.sweep.schedule.lock();
        if schedule.term != term {
            return Ok(());
        }
        let leftover = match swept {
            Ok(swept) => swept.leftover,
            Err(error) => {
                schedule.not_before = self.context.node.env.now() + self.context.config.check_interval;
                schedule.failure_count += 1;
                if schedule.failure_count == LASTING_FAILURE_COUNT {
                    tracing::warn!(partition = %writer.partition.topic_partition(), %error,
                        "failed to find a partition's unused objects, so they stay in the bucket; retrying");
                }
                return Err(error);
            }
        };

        if leftover != Leftover::Garbage {
            *schedule = SweepSchedule {
                term,
                erased,
                clean_fingerprint: (leftover == Leftover::Nothing).then(|| writer.head.fingerprint()),
                has_kept_more: leftover != Leftover::Nothing,
                ..self.next_sweep_schedule(writer.partition)
            };
        }
        Ok(())
    }

    async fn sweep(&self, writer: &mut HeadWriter<'_, E, P>) -> Result<Swept, RemoteError> {
        // Without a head, the objects may be all that is left of a partition.
        if writer.version.is_none() {
            return Ok(Leftover::Nothing.into());
        }
        if !writer.is_in_bucket && !writer.head.objects.is_empty() {
            if self.is_needed_by_points(writer).await? {
                return Ok(Leftover::NeededHead.into());
            }
            self.clear(writer).await?;
        }

        let mut listing = self.store.list_partition(&writer.folder).await?;
        listing.last_written = writer.last_manifest();
        let lacks_own_objects = self.check_listing(writer, &listing).await?;
        if self.is_protected(writer).await? {
            return Ok(Leftover::Protected(writer.head.protected_until).into());
        }

        let (points, later_points) = self.points_for(writer, &listing).await?;
        mistakes::inject!(SweepIgnoresLaterPoints => let later_points = LaterPoints::None);
        let sweep = FolderSweep::new(
            writer.partition.key(),
            listing,
            Some(&writer.head),
            writer.writer,
            &points,
            later_points,
        );
        let outcome = self.find_garbage(&writer.folder, sweep).await?;

        // This write fails if another leader has changed the head since it was read, and makes every write of a former
        // leader fail that is still on its way. Either could reference an object that counts as garbage here.
        if !outcome.garbage.is_empty() || writer.head.has_manifests && !outcome.has_manifests {
            writer.head.has_manifests &= outcome.has_manifests;
            writer.commit().await?;
        }

        let has_garbage = !outcome.garbage.is_empty();
        assert!(
            outcome
                .garbage
                .iter()
                .all(|it| it.key().starts_with(&writer.folder) && it.key() != keys::head(&writer.folder)),
            "a sweep of {} deletes its head, or an object of another folder",
            writer.folder
        );
        let leftover = if self.deletions.add(outcome.garbage) > 0 {
            Leftover::Garbage
        } else if lacks_own_objects || outcome.is_listing_incomplete {
            Leftover::Unlisted
        } else if outcome.has_unread {
            Leftover::Unreadable
        } else if outcome.has_deleted_records {
            Leftover::DeletedRecords
        } else if outcome.has_kept_more {
            Leftover::PointObjects
        } else {
            Leftover::Nothing
        };
        Ok(Swept { leftover, has_garbage })
    }

    /// Checks that the head and its objects exist. Returns whether the listing lacks any of them all the same.
    async fn check_listing(
        &self,
        writer: &HeadWriter<'_, E, P>,
        listing: &FolderListing,
    ) -> Result<bool, RemoteError> {
        let reader = self.reads.reader();
        if !listing.has_head {
            if !reader.exists(&keys::head(&writer.folder)).await? {
                return Err(RemoteError::retry("the head has disappeared"));
            }
            self.store.note_incomplete_listing(&writer.folder);
        }

        let corruption =
            reader.find_corruption_in(&writer.folder, listing, &writer.head, Reading::NOTHING).await?;
        if let Some(corruption) = corruption {
            writer.partition.remote().upload.suspect(corruption.offset);
            return Ok(!listing.has_head);
        }

        let is_listed = |object: &Entry| listing.objects.contains(&object.name(keys::ObjectKind::Data));
        Ok(!listing.has_head || !writer.head.objects.iter().all(is_listed))
    }

    /// Whether the objects that a truncation has dropped must still stay.
    async fn is_protected(&self, writer: &mut HeadWriter<'_, E, P>) -> Result<bool, RemoteError> {
        // A clock that was ahead at the truncation would keep them until its time.
        let latest = self.context.end_of_delay(self.context.timestamp());
        if remote::is_in_future(writer.head.protected_until, latest) {
            writer.protect_former_objects();
            writer.commit().await?;
        }
        Ok(self.context.expiry_time() < writer.head.protected_until)
    }

    /// What the points say about a folder that was just listed.
    async fn points_for(
        &self,
        writer: &HeadWriter<'_, E, P>,
        listing: &FolderListing,
    ) -> Result<(Arc<KeptPoints>, LaterPoints), RemoteError> {
        if listing.manifests.is_empty() && !writer.head.has_manifests {
            return Ok((Arc::new(KeptPoints::new([writer.partition.key()])), LaterPoints::Possible));
        }
        if self.context.node.configs(&self.context.metadata.image()).has_backup() {
            return Ok((self.shared_points(writer.partition, None).await?, LaterPoints::Possible));
        }

        // No later point will show that the last ones are over.
        let points = self.shared_points(writer.partition, Some(self.store.point_names().await?)).await?;
        let later_points = self.later_points(&points).await?;
        Ok((points, later_points))
    }

    /// Whether a restore may still use the head of a topic that is no longer uploaded.
    async fn is_needed_by_points(&self, writer: &HeadWriter<'_, E, P>) -> Result<bool, RemoteError> {
        let names = self.store.point_names().await?;
        if names.is_empty() {
            return Ok(false);
        }

        // A backup that was turned off stays whole for the deletion delay.
        let image = self.context.metadata.image();
        let last_point = image.backup_value(BackupKey::PointTime).map(TimestampMs);
        let has_ended = last_point.is_some_and(|time| self.context.has_delay_passed(time));
        if !self.context.node.configs(&image).has_backup() && !has_ended {
            // The folders of deleted points stay until their erasure has ended, which must not wait for them.
            return match self.reads.reader().newest_complete(&names).await {
                Err(error) if error.is_corruption() => Ok(true),
                newest => Ok(newest?.is_some()),
            };
        }

        Ok(self.shared_points(writer.partition, Some(names)).await?.needs_head(writer.partition.key()))
    }

    /// Empties the head of a topic that is no longer uploaded. The head itself stays, to fence former leaders.
    async fn clear(&self, writer: &mut HeadWriter<'_, E, P>) -> Result<(), RemoteError> {
        assert!(!writer.is_in_bucket, "{} is cleared although it is tiered or backed up", writer.folder);
        tracing::info!(partition = %writer.partition.topic_partition(),
            "deleting a partition from the bucket, because it is no longer tiered or backed up; recovery points keep theirs");

        let log_start = with_log(writer.partition, |log| log.log_start_offset())?;
        writer.replace_records(Head::empty(&writer.head.topic, writer.writer, log_start));
        writer.commit().await
    }
}

/// The result of a sweep.
#[derive(Clone, Copy)]
pub(super) struct Swept {
    pub(super) leftover: Leftover,
    /// Whether it has queued objects for deletion.
    pub(super) has_garbage: bool,
}

/// What a sweep has left in its folder, besides the objects of a live log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Leftover {
    Nothing,
    /// Objects that recovery points reference.
    PointObjects,
    /// The same, and the log has deleted some of their records.
    DeletedRecords,
    /// The head of a topic that is no longer uploaded, which a restore may still use.
    NeededHead,
    /// All objects until this time, because the head was truncated.
    Protected(TimestampMs),
    /// The objects that an unreadable manifest or page may reference.
    Unreadable,
    /// Perhaps objects that the listing lacks.
    Unlisted,
    /// Garbage that did not fit into the deletion queue.
    Garbage,
}

impl From<Leftover> for Swept {
    fn from(leftover: Leftover) -> Self {
        Self { leftover, has_garbage: false }
    }
}
