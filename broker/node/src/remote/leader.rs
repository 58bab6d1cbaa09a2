//! One visit of a partition that this broker leads: compare, apply retention, upload, sweep.

use std::sync::Arc;

use env::Env;
use model::TimestampMs;
use remote::{Head, Retention, Writer, containing, keys};
use storage::Log;

use super::agreement::LogShape;
use super::head_writer::HeadWriter;
use super::state::{HeadSummary, Sweep, Term};
use super::upload::Upload;
use super::{RemoteError, RemoteOwner, RemoteStorage, with_log};

/// The total retention of a log of which `remote_bytes` are uploaded. Unless it is tiered, its own retention is all.
pub(super) fn retention_of<E: Env>(log: &Log<E>, remote_bytes: u64, now: TimestampMs) -> Retention {
    let config = Some(log.config()).filter(|config| config.cleanup_policy.delete && config.tiering.is_some());
    // Uncommitted records may be truncated, but they count in any other topic too.
    let total_bytes = remote_bytes + log.uploaded().map_or(0, |_| log.pending_bytes());
    Retention {
        expired_before: config.and_then(|it| it.retention_ms).map(|ms| TimestampMs(now.0.saturating_sub(ms))),
        excess_bytes: config
            .and_then(|it| it.retention_bytes)
            .map_or(0, |limit| total_bytes.saturating_sub(limit)),
    }
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// Returns whether the next visit should follow at once.
    pub(super) async fn lead(
        self: &Arc<Self>,
        partition: &P,
        writer: Writer,
        term: Term,
    ) -> Result<bool, RemoteError> {
        let (known, mut sweep) = {
            let progress = partition.remote().progress.lock();
            (progress.head.filter(|_| progress.failures.count == 0), progress.sweep.clone())
        };
        let outcome = async {
            let mut head =
                HeadWriter::open(self, partition, (writer, term.is_in_bucket), known.map(|it| it.random))
                    .await?;
            head.check_leadership()?;
            let (summary, has_more) = match term.is_in_bucket {
                true => head.update(known).await.map(|(summary, has_more)| (Some(summary), has_more))?,
                false => head.clear().await.map(|()| (None, false))?,
            };
            if head.has_orphans {
                sweep = Sweep::default();
            }
            // No head names the objects of an unfinished copy.
            let is_recopying = partition.remote().progress.lock().recopy.is_some();
            if self.node.env.now() >= sweep.due_at && self.garbage.has_space() && !is_recopying {
                sweep = head.sweep(sweep).await?;
            }
            let mut progress = partition.remote().progress.lock();
            if progress.term == term {
                (progress.head, progress.sweep) = (summary, sweep);
            }
            Ok(has_more)
        };
        outcome.await.inspect_err(|error: &RemoteError| {
            if error.kind.is_of_partition() {
                partition.try_with(|log| log.set_uploaded(None));
            }
        })
    }
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    async fn update(&mut self, known: Option<HeadSummary>) -> Result<(HeadSummary, bool), RemoteError> {
        let (remote, partition, log) = (self.remote, self.partition, LogShape::of(self.partition)?);
        if known.is_none_or(|it| it.random != self.head.random)
            || with_log(partition, |log| log.uploaded())?.is_none()
        {
            self.reconcile(&log, false).await?;
            // This fences the cluster that was taken over, or stores the offset of a log without records.
            if self.head.writer.generation < self.writer.generation
                || self.version.is_none() && self.head.end().0 > 0
            {
                self.commit().await?;
            }
            remote.set_uploaded(partition, &self.head, self.head.end(), log.generation).await?;
        }
        let (before, now) = (self.head.clone(), remote.node.env.now());
        let mut retention_at = known.map_or(now, |it| it.retention_at);
        // Deleted records go first, so that deleting them gets past a page that cannot be read.
        if now >= retention_at
            && log.offsets.start <= self.head.log_start
            && self.apply_retention().await? == Some(true)
        {
            retention_at = now + remote.node.config.retention_check_interval;
        }
        let log_start = with_log(partition, |log| log.log_start_offset())?;
        if log_start > self.head.log_start && remote.garbage.has_space() {
            self.expire(log_start).await?;
        }
        let outcome = match self.head.end() >= log_start {
            true => self.upload(&log, false).await?,
            false => Upload::Done,
        };
        if self.head != before {
            // The objects of this visit may now be orphans.
            self.commit()
                .await
                .inspect_err(|_| partition.remote().progress.lock().sweep = Sweep::default())?;
        }
        remote.set_uploaded(partition, &self.head, self.head.end(), log.generation).await?;
        let has_more =
            Box::pin(self.recopy(&log, outcome == Upload::IsCompacted)).await? || outcome == Upload::HasMore;
        let Head { random, log_start, .. } = self.head;
        let oldest = remote.store.object_at(&self.folder, &self.head, log_start).await?;
        Ok((
            HeadSummary { random, log_start, size_bytes: self.head.size_bytes(), oldest, retention_at },
            has_more,
        ))
    }

    /// Raises the log's start offset, which the head then follows. If it did, returns whether that was all.
    async fn apply_retention(&self) -> Result<Option<bool>, RemoteError> {
        let oldest = self.remote.store.objects_around(&self.folder, &self.head, self.head.log_start).await?;
        self.check_leadership()?;
        with_log(self.partition, |log| {
            let start =
                retention_of(log, self.head.size_bytes(), log.env().wall_clock()).log_start(&oldest)?;
            log.delete_records(Some(start.min(log.high_watermark()))).ok()?;
            Some(self.head.pages.first().is_none_or(|page| start < page.end))
        })
    }

    /// Empties the head of a topic that is no longer uploaded, once no recovery point needs it. The head itself stays, to
    /// fence former leaders.
    async fn clear(&mut self) -> Result<(), RemoteError> {
        if self.head.objects.is_empty() || !self.remote.point_names().await?.is_empty() {
            return Ok(());
        }
        tracing::info!(partition = %self.partition.at(), "deleting a partition from the bucket, because it is no longer tiered or backed up");
        self.head = Head::empty(
            &self.head.topic,
            self.writer,
            with_log(self.partition, |log| log.log_start_offset())?,
        );
        self.commit().await
    }

    /// Deletes the objects in one page of the listing that no head will name.
    async fn sweep(&mut self, sweep: Sweep) -> Result<Sweep, RemoteError> {
        let (remote, env) = (self.remote, &self.remote.node.env);
        let done = Sweep { due_at: env.now() + remote.config.sweep_interval, page: None };
        // Without a head, the objects may be all that is left of a partition.
        if self.version.is_none() || env.wall_clock() < self.head.protected_until {
            return Ok(done);
        }
        // A listing that fails starts over, since its token may have expired.
        self.partition.remote().progress.lock().sweep.page = None;
        let listing = remote.store.list(&self.folder, sweep.page.as_deref()).await?;
        for name in &listing.objects {
            let (folder, key) = (&self.folder, format!("{}{name}", self.folder));
            // The head agrees with the log by now.
            self.unused.extend(name.starts_with(keys::CONFLICT).then(|| key.clone()));
            let Some((offset, _)) = keys::parse_name(name).filter(|(_, writer)| *writer <= self.writer)
            else {
                continue;
            };
            let is_named = containing(&self.head.pages, offset)
                .is_some_and(|page| page.page_key(folder) == key)
                || remote
                    .store
                    .object_at(folder, &self.head, offset)
                    .await?
                    .is_some_and(|it| it.data_key(folder) == key);
            self.unused.extend((!is_named).then_some(key));
        }
        // The write makes every earlier one fail that is still on its way, and might name them.
        if !self.unused.is_empty() {
            self.commit().await?;
        }
        if listing.next_page.is_none()
            && with_log(self.partition, |log| log.config().backup_interval)?.is_some()
        {
            self.repair_backup().await?;
        }
        Ok(listing.next_page.map_or(done, |page| Sweep { page: Some(page), ..sweep }))
    }

    /// Makes the next visit upload everything from a missing object on. A tiered log may delete those records meanwhile.
    async fn repair_backup(&mut self) -> Result<(), RemoteError> {
        let Some(entry) = self.remote.first_missing(&self.folder, &self.head).await? else { return Ok(()) };
        let error = RemoteError::missing(&entry.data_key(&self.folder));
        if with_log(self.partition, |log| log.config().tiering)?.is_some() {
            self.remote.report_unreadable(self.partition, entry.end.plus(-1), error);
            return Ok(());
        }
        tracing::warn!(partition = %self.partition.at(), object = entry.data_key(&self.folder),
            "an object of the backup is missing; uploading its records again. Check the bucket's lifecycle rules");
        with_log(self.partition, |log| log.set_uploaded(None))?;
        self.truncate(entry.start.max(self.head.log_start)).await?;
        self.commit().await?;
        Err(RemoteError::retry("its backup is being repaired"))
    }
}
