//! Gives a cluster that takes its bucket back a head with its own records again.
//!
//! The owner in between may have gone back to an earlier point, written other records at the same offsets, or applied its
//! own retention. What this cluster has only in the bucket is then missing from the head. The objects still exist: a
//! takeover keeps them for the deletion delay and saves the head that it replaces, and recovery points keep theirs.

use std::cmp::Reverse;
use std::sync::Arc;

use env::{Env, PutCondition};
use model::retention::Expiry;
use remote::{Head, PointTopic, RecoveryPoint, keys};
use restore::Reading;

use super::head_writer::HeadWriter;
use super::pass::total_retention;
use crate::remote::context::with_log;
use crate::remote::read::LogShape;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// The topics in the last and the first recovery point of each earlier owner, the newest first. An owner's first point has
/// what its predecessor uploaded after its own last one, and what its retention has deleted since.
type FormerPoints = Vec<Vec<PointTopic>>;

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Replaces an earlier owner's head that lacks records which the log still has. Returns whether it has done so.
    ///
    /// Fails if the log's first records are gone for good, because the log would follow the head's start unnoticed.
    pub(super) async fn rebuild(&mut self, log: &LogShape) -> Result<bool, RemoteError> {
        mistakes::inject!(HeadIsNotRebuilt => return Ok(false));
        let may_be_removed_by_other_owner = self.version.is_none() && self.writer.generation > 1;
        if !self.is_takeover() && !may_be_removed_by_other_owner {
            return Ok(false);
        }

        let has_remote_records = log.offsets.start < log.local_start;
        let lacks_start = self.head.log_start > log.offsets.start;
        let lacks_end = has_remote_records && !reaches_disk(&self.head, log);
        if !lacks_start && !lacks_end {
            return Ok(false);
        }

        let former = if has_remote_records { self.find_former_head(log).await? } else { None };
        let former = former.filter(|former| lacks_end || former.log_start < self.head.log_start);

        let found_start = former.as_ref().unwrap_or(&self.head).log_start.min(log.local_start);
        if found_start > log.offsets.start {
            // A former head is written in any case, because the point that names it would expire meanwhile.
            if former.is_none() && !self.may_have_expired_start()? {
                return Err(self.uploads.reads.gap(self.partition, log.offsets.start..found_start));
            }
            tracing::warn!(partition = %self.partition.topic_partition(), from = log.offsets.start.0, to = found_start.0,
                "giving up the first records of a partition, because another owner of the bucket has deleted their objects");
        }

        let head = match former {
            Some(former) => former,
            // The disk has records that the head has dropped, so all that it has is uploaded again.
            None if self.head.log_start > log.local_start => {
                Head::empty(&self.head.topic, self.head.writer, log.local_start)
            }
            None => return Ok(false),
        };

        tracing::warn!(partition = %self.partition.topic_partition(), start = head.log_start.0, end = head.end().0,
            "rebuilding a partition in the bucket, because another cluster has dropped records that this one still has");
        let has_manifests = head.has_manifests;
        self.replace_records(head);
        self.head.has_manifests |= has_manifests;
        self.protect_former_objects();
        self.is_rebuilt = true;
        Ok(true)
    }

    /// Whether the topic's own retention may have deleted the records before the head's start too, as is usual after a
    /// restore of older volumes. Their timestamps are gone with their objects, so any limit of time may have.
    fn may_have_expired_start(&self) -> Result<bool, RemoteError> {
        // Those records had at least one byte.
        let remote_bytes = self.head.size_bytes() + 1;
        with_log(self.partition, |log| {
            total_retention(log, remote_bytes, log.env().wall_clock()) != Expiry::NONE
        })
    }

    /// A head of an earlier owner that has the log's records up to those on the disk, and whose objects exist. If none has
    /// them from the log's start, it is the one that has the most.
    async fn find_former_head(&self, log: &LogShape) -> Result<Option<Head>, RemoteError> {
        let mut best = None;

        let key = format!("{}{}", self.folder, keys::FORMER_HEAD);
        if let Some((saved, ..)) = unless_damaged(self.uploads.store.get(&key, Head::decode).await)? {
            best = self.better_of(best, saved, log).await?;
        }

        let has_start =
            |best: &Option<Head>| best.as_ref().is_some_and(|it| it.log_start <= log.offsets.start);
        if has_start(&best) {
            return Ok(best);
        }

        let (topic_id, index) = self.partition.key();
        for topics in self.former_points().await?.iter() {
            let topic = topics.iter().find(|topic| topic.id == topic_id);
            let Some(partition) = topic.and_then(|topic| topic.partitions.get(index as usize)) else {
                continue;
            };

            let manifest = self.uploads.reads.reader().manifest(&self.folder, partition).await;
            if let Some(head) = unless_damaged(manifest)? {
                best = self.better_of(best, head, log).await?;
            }
            if has_start(&best) {
                break;
            }
        }
        Ok(best)
    }

    /// `candidate` if it starts before `best` and is usable.
    async fn better_of(
        &self,
        best: Option<Head>,
        candidate: Head,
        log: &LogShape,
    ) -> Result<Option<Head>, RemoteError> {
        let starts_earlier = best.as_ref().is_none_or(|best| candidate.log_start < best.log_start);
        let is_better = starts_earlier && self.is_usable(&candidate, log).await?;
        Ok(if is_better { Some(candidate) } else { best })
    }

    async fn is_usable(&self, head: &Head, log: &LogShape) -> Result<bool, RemoteError> {
        if head.log_start >= log.local_start || !reaches_disk(head, log) {
            return Ok(false);
        }
        let corruption =
            self.uploads.reads.reader().find_corruption(&self.folder, head, Reading::NOTHING).await?;
        Ok(corruption.is_none())
    }

    /// Cached, because every partition of a takeover needs the same.
    async fn former_points(&self) -> Result<Arc<FormerPoints>, RemoteError> {
        let store = &self.uploads.store;
        let cache_key = format!("{}before-{}", keys::POINTS, self.writer.generation);
        if let Some(cached) = store.cache.get(&cache_key) {
            return Ok(cached);
        }

        let reader = self.uploads.reads.reader();
        let mut earlier = Vec::new();
        for name in reader.point_names().await?.iter().rev() {
            let point = unless_damaged(reader.point(name).await)?;
            earlier.extend(point.filter(|point| point.generation < self.writer.generation));
        }
        earlier.sort_by_key(|point| Reverse(point.generation));

        let mut points = FormerPoints::new();
        for of_owner in earlier.chunk_by(|a, b| a.generation == b.generation) {
            let mut untried = of_owner.iter();
            points.extend(self.first_readable(&mut untried).await?);
            points.extend(self.first_readable(&mut untried.rev()).await?);
        }

        let size_bytes = points.iter().flatten().map(remote::PointItem::size_bytes).sum();
        Ok(store.cache.insert(&cache_key, points, size_bytes))
    }

    /// The topics of the next of these points that is not damaged.
    async fn first_readable(
        &self,
        points: &mut (dyn Iterator<Item = &RecoveryPoint> + Send),
    ) -> Result<Option<Vec<PointTopic>>, RemoteError> {
        let reader = self.uploads.reads.reader();
        for point in points {
            if let Some(topics) = unless_damaged(reader.topics(point).await.map(Some))? {
                return Ok(Some(topics));
            }
        }
        Ok(None)
    }

    /// Before a takeover discards records, saves the head that references them. Its owner may have had those only in the
    /// bucket, and no recovery point may have them yet.
    pub(super) async fn save_former_head(&self) -> Result<(), RemoteError> {
        let discards_records = self.head.protected_until > self.uploads.context.expiry_time();
        // A rebuild may have come from the saved head, and must find it again if this write of the head fails.
        if !discards_records
            || self.is_rebuilt
            || !with_log(self.partition, |log| log.config().tiering.is_some())?
        {
            return Ok(());
        }

        let store = &self.uploads.store;
        let former = unless_damaged(store.get_head(&self.folder).await)?;
        let Some(former) = former.filter(|former| former.version == self.version) else { return Ok(()) };

        let bytes = former.head.encode().expect("a stored head is consistent");
        let key = format!("{}{}", self.folder, keys::FORMER_HEAD);
        store.put(&key, vec![bytes], PutCondition::Always).await.map(drop)
    }
}

/// Whether a head agrees with a log up to where its disk begins.
fn reaches_disk(head: &Head, log: &LogShape) -> bool {
    log.divergence(head).unwrap_or(head.end()) >= log.local_start
}

/// Another source may still have the records.
fn unless_damaged<T>(read: Result<Option<T>, RemoteError>) -> Result<Option<T>, RemoteError> {
    match read {
        Err(error) if error.kind == RemoteErrorKind::Missing => Ok(None),
        read => read,
    }
}
