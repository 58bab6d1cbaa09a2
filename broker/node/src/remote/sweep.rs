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
use remote::{FolderListing, FolderSweep, Head, KeptPoints, LaterPoints, SweepOutcome};
use restore::Reading;
use tokio::sync::Semaphore;

use super::head_writer::HeadWriter;
use super::state::{Progress, Term};
use super::{RemoteError, RemoteOwner, RemoteStorage, with_log};

/// Bounds the large listings in memory, and the upload passes that long sweeps take up.
const CONCURRENT_SWEEPS: usize = 4;
const CONCURRENT_READS: usize = 4;
/// The sweeps of one round are spread over this part of its interval.
const SPREAD_DIVISOR: u32 = 10;
/// After this time a sweep that has found no free turn, or no space in the deletion queue, tries again.
const BUSY_BACKOFF: Duration = Duration::from_secs(1);
/// After this many failures in a row, a warning is logged.
const LASTING_FAILURE_COUNT: u32 = 5;

/// What a broker's sweeps share.
pub(super) struct Sweeps {
    turns: Semaphore,
    points: tokio::sync::Mutex<Option<SharedPoints>>,
}

struct SharedPoints {
    points: Arc<KeptPoints>,
    expires_at: Instant,
    /// The last deletion of points before they were read.
    erased: Option<TimestampMs>,
}

impl Default for Sweeps {
    fn default() -> Self {
        Self { turns: Semaphore::new(CONCURRENT_SWEEPS), points: Default::default() }
    }
}

impl Sweeps {
    /// Frees the points after a round.
    pub(super) fn forget_old_points(&self, now: Instant) {
        if let Ok(mut shared) = self.points.try_lock() {
            shared.take_if(|shared| now >= shared.expires_at);
        }
    }
}

/// When a partition is swept next.
#[derive(Clone, Copy, Default)]
pub(super) struct SweepSchedule {
    /// In any case.
    daily_at: Instant,
    /// If points may have released objects.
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

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// When an administrator last deleted points.
    pub(super) fn erased_time(&self) -> Option<TimestampMs> {
        self.metadata.image().backup_value(BackupKey::ErasedTime).map(TimestampMs)
    }

    /// How often a partition is swept whose points may have released objects.
    fn release_interval(&self) -> Duration {
        (self.delete_delay().min(self.config.sweep_interval) / 2).max(self.config.check_interval)
    }

    /// How long one reading of the points is used.
    pub(super) fn points_lifetime(&self) -> Duration {
        self.release_interval() / SPREAD_DIVISOR
    }

    /// The schedule of a new leader. Its predecessor may not have swept since a recent deletion of points.
    pub(super) fn first_sweep_schedule(&self, partition: &P) -> SweepSchedule {
        let age_ms = |time: &TimestampMs| self.node.env.wall_clock().0.saturating_sub(time.0);
        let erased =
            self.erased_time().filter(|time| age_ms(time) > self.release_interval().as_millis() as i64);
        SweepSchedule { erased, ..self.next_sweep_schedule(partition) }
    }

    fn next_sweep_schedule(&self, partition: &P) -> SweepSchedule {
        SweepSchedule {
            daily_at: self.next_turn(partition, self.config.sweep_interval),
            release_at: self.next_turn(partition, self.release_interval()),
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
        let elapsed_ms = (self.node.env.wall_clock().0 - offset_ms).rem_euclid(interval_ms);
        self.node.env.now() + Duration::from_millis((interval_ms - elapsed_ms) as u64)
    }

    pub(super) fn sweep_due_at(&self, progress: &Progress) -> Instant {
        let schedule = &progress.sweep;
        let has_changed = progress
            .head
            .is_some_and(|head| head.has_manifests && Some(head.fingerprint) != schedule.clean_fingerprint);

        let due_at = if !has_changed && !schedule.has_kept_more {
            schedule.daily_at
        } else if schedule.erased == self.erased_time() {
            schedule.daily_at.min(schedule.release_at)
        } else {
            Instant::default()
        };

        // A pass that could not sweep would only take the turn of an upload.
        let is_busy = self.sweeps.turns.available_permits() == 0 || !self.deletions.has_space();
        let not_before = if is_busy { self.node.env.now() + BUSY_BACKOFF } else { schedule.not_before };
        due_at.max(not_before)
    }

    /// The points as this round has read them. With `names`, they are read again unless they are exactly those.
    async fn shared_points(
        &self,
        partition: &P,
        names: Option<Vec<String>>,
    ) -> Result<Arc<KeptPoints>, RemoteError> {
        let mut shared = self.sweeps.points.lock().await;
        let erased = self.erased_time();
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
            None => self.point_names().await?,
        };
        let led = self.logs.table.all().into_iter().filter(|it| it.led_epoch().is_some()).map(|it| it.key());
        let partitions = led.chain([partition.key()]).collect();
        let points = Arc::new(self.read_kept_points(&names, partitions).await?);

        let expires_at = self.node.env.now() + self.points_lifetime();
        *shared = Some(SharedPoints { points: Arc::clone(&points), expires_at, erased });
        Ok(points)
    }

    /// Reads the manifests and pages that a sweep needs. One that cannot be read keeps all that it could name.
    pub(super) async fn find_garbage(
        &self,
        folder: &str,
        mut sweep: FolderSweep,
    ) -> Result<SweepOutcome, RemoteError> {
        let reads = futures::stream::iter(sweep.needed_manifests())
            .map(|name| async move { self.store.get(&name.key(folder), Head::decode).await });
        let mut manifests = reads.buffered(CONCURRENT_READS);
        while let Some(read) = manifests.next().await {
            match read {
                Ok(Some((manifest, ..))) => sweep.keep_manifest(&manifest),
                Err(error) if !error.is_corruption() => return Err(error),
                Ok(None) | Err(_) => {}
            }
        }

        for entry in sweep.needed_pages() {
            match self.store.page(folder, &entry).await {
                Ok(page) => sweep.keep_page(&entry, &page),
                Err(error) if !error.is_corruption() => return Err(error),
                Err(_) => {}
            }
        }
        Ok(sweep.finish())
    }
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Looks for orphans in the next pass. With manifests they wait for the next round, which has read the points.
    pub(super) fn sweep_soon(&self) {
        if !self.head.has_manifests {
            self.partition.remote().progress.lock().sweep.daily_at = Instant::default();
        }
    }

    pub(super) async fn sweep_if_due(&mut self, term: Term) -> Result<(), RemoteError> {
        let remote = self.remote;
        let progress = &self.partition.remote().progress;
        {
            let mut progress = progress.lock();
            // No head names the objects of an unfinished copy.
            if progress.term != term
                || progress.recopy.is_some()
                || remote.node.env.now() < remote.sweep_due_at(&progress)
            {
                return Ok(());
            }
            progress.sweep.not_before = remote.node.env.now() + BUSY_BACKOFF;
        }

        let is_large = self.head.has_manifests || !self.head.pages.is_empty();
        let _turn = if is_large { remote.sweeps.turns.acquire().await.ok() } else { None };

        let erased = remote.erased_time();
        let swept = self.sweep().await;

        let mut progress = progress.lock();
        if progress.term != term {
            return Ok(());
        }
        let leftover = match swept {
            Ok(leftover) => leftover,
            Err(error) => {
                progress.sweep.not_before = remote.node.env.now() + remote.config.check_interval;
                progress.sweep.failure_count += 1;
                if progress.sweep.failure_count == LASTING_FAILURE_COUNT {
                    tracing::warn!(partition = %self.partition.topic_partition(), %error,
                        "failed to find a partition's unused objects, so they stay in the bucket; retrying");
                }
                return Err(error);
            }
        };

        if let Some(summary) = &mut progress.head {
            summary.random = self.head.random;
            summary.has_manifests = self.head.has_manifests;
        }
        if leftover != Leftover::Garbage {
            progress.sweep = SweepSchedule {
                erased,
                clean_fingerprint: (leftover == Leftover::Nothing).then(|| self.head.fingerprint()),
                has_kept_more: leftover == Leftover::KeptObjects,
                ..remote.next_sweep_schedule(self.partition)
            };
        }
        Ok(())
    }

    async fn sweep(&mut self) -> Result<Leftover, RemoteError> {
        let remote = self.remote;
        // Without a head, the objects may be all that is left of a partition.
        if self.version.is_none() {
            return Ok(Leftover::Nothing);
        }
        if !self.is_in_bucket && !self.head.objects.is_empty() {
            if self.is_needed_by_points().await? {
                return Ok(Leftover::KeptObjects);
            }
            self.clear().await?;
        }

        let listing = remote.store.list_partition(&self.folder).await?;
        if !listing.has_head {
            return Err(RemoteError::retry("the head has disappeared"));
        }
        if let Some(corruption) =
            remote.reader().find_corruption_in(&self.folder, &listing, &self.head, Reading::NOTHING).await?
        {
            self.partition.remote().progress.lock().suspect = Some(corruption.offset);
        }
        if remote.node.expiry_time(remote.delete_delay()) < self.head.protected_until {
            return Ok(Leftover::KeptObjects);
        }

        let (points, later_points) = self.points_for(&listing).await?;
        mistakes::inject!(SweepIgnoresLaterPoints => let later_points = LaterPoints::None);
        let sweep = FolderSweep::new(
            self.partition.key(),
            listing,
            Some(&self.head),
            self.writer,
            &points,
            later_points,
        );
        let SweepOutcome { garbage, has_manifests, has_kept_more } =
            remote.find_garbage(&self.folder, sweep).await?;

        if !garbage.is_empty() || self.head.has_manifests && !has_manifests {
            self.head.has_manifests &= has_manifests;
            self.commit().await?;
        }

        if remote.deletions.add(garbage) > 0 {
            Ok(Leftover::Garbage)
        } else if has_kept_more {
            Ok(Leftover::KeptObjects)
        } else {
            Ok(Leftover::Nothing)
        }
    }

    /// What the points say about a folder that was just listed.
    async fn points_for(
        &self,
        listing: &FolderListing,
    ) -> Result<(Arc<KeptPoints>, LaterPoints), RemoteError> {
        let remote = self.remote;
        if listing.manifests.is_empty() && !self.head.has_manifests {
            return Ok((Arc::new(KeptPoints::new([self.partition.key()])), LaterPoints::Possible));
        }
        if remote.node.configs(&remote.metadata.image()).has_backup() {
            return Ok((remote.shared_points(self.partition, None).await?, LaterPoints::Possible));
        }

        // No later point will show that the last ones are over.
        let points = remote.shared_points(self.partition, Some(remote.point_names().await?)).await?;
        let later_points = remote.later_points(&points).await?;
        Ok((points, later_points))
    }

    /// Whether a restore may still use the head of a topic that is no longer uploaded.
    async fn is_needed_by_points(&self) -> Result<bool, RemoteError> {
        let remote = self.remote;
        let names = remote.point_names().await?;
        if names.is_empty() {
            return Ok(false);
        }

        // A backup that was turned off stays whole for the deletion delay.
        let image = remote.metadata.image();
        let last_point = image.backup_value(BackupKey::PointTime).map(TimestampMs);
        let has_ended = last_point.is_some_and(|time| remote.has_delay_passed(time));
        if !remote.node.configs(&image).has_backup() && !has_ended {
            return Ok(true);
        }

        Ok(remote.shared_points(self.partition, Some(names)).await?.needs_head(self.partition.key()))
    }

    /// Empties the head of a topic that is no longer uploaded. The head itself stays, to fence former leaders.
    async fn clear(&mut self) -> Result<(), RemoteError> {
        assert!(!self.is_in_bucket, "{} is cleared although it is tiered or backed up", self.folder);
        tracing::info!(partition = %self.partition.topic_partition(),
            "deleting a partition from the bucket, because it is no longer tiered or backed up; recovery points keep theirs");

        let log_start = with_log(self.partition, |log| log.log_start_offset())?;
        self.replace_records(Head::empty(&self.head.topic, self.writer, log_start));
        self.commit().await
    }
}

/// What a sweep has left in its folder, besides the objects of a live log.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Leftover {
    Nothing,
    /// Objects for recovery points, or for the deletion delay.
    KeptObjects,
    /// Garbage that did not fit into the deletion queue.
    Garbage,
}
