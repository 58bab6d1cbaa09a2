//! Which records of one partition a restore has.
//!
//! It always has those of the base point, whatever their timestamps. An exact restore ends at that point's
//! [cut](remote::PointCut). Later records count only as far as they [continue](continued) the point's. A restore to a time takes them from the later points, and ends before the first batch with a
//! timestamp at or after that time. Those points are immutable, so every broker finds the same end.

use model::{Offset, TimestampMs};
use records::Batches;
use remote::{Entry, Head, PointContent, PointTopic, RemoteError, RemoteErrorKind, Writer, continued, keys};

use crate::{Reader, Timeline};

pub(crate) const LOG_HAS_CHANGED: &str = "retention, compaction or a truncation has changed the log since";
/// A timestamp that is this far after the next point cannot be the time at which its record arrived.
const CLOCK_SKEW_MAX_MS: i64 = 5000;
pub(crate) const OTHER_OWNER: &str =
    "another cluster has taken the bucket over since, and its records are left out";
const NO_LIMIT: Offset = Offset(i64::MAX);

/// How much the restore of a partition takes from the live head, which no point protects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreEnd {
    /// Nothing.
    AtPoint,
    /// The objects that continue the points' records, and end by this offset.
    UpTo(Offset),
}

impl RestoreEnd {
    /// All objects that continue the points' records.
    pub const UNLIMITED: Self = Self::UpTo(NO_LIMIT);
}

/// The records that a partition gets.
pub struct RestoredLog {
    /// Where its objects are.
    pub folder: String,
    /// Its objects. Only the last one may have records after `end`.
    pub head: Head,
    /// The offset after its records.
    pub end: Offset,
    /// Why it may lack records from before the restore's time.
    pub(crate) shortfall: Option<String>,
}

impl Timeline {
    /// `topic` is [this timeline's](Timeline::topic). `None` if neither a point nor the `live` head has the partition.
    pub async fn restored_log(
        &self,
        reader: Reader<'_>,
        (topic, index): (&PointTopic, i32),
        live: Option<&Head>,
        end: RestoreEnd,
    ) -> Result<Option<RestoredLog>, RemoteError> {
        let folder = keys::partition(topic.id, index);
        let partition = &topic.partitions[index as usize];

        // A point of level 1 has its own check for takeovers, and nothing but the head.
        let generation = if self.base.point.is_immutable() { self.base.point.generation } else { u32::MAX };
        let is_taken_over = live.is_some_and(|live| live.writer.generation > generation);
        let is_limited = live.is_some() && end != RestoreEnd::AtPoint && end != RestoreEnd::UNLIMITED;
        let names_no_objects = partition.saved().is_none() && self.until.is_none();
        if names_no_objects && !is_limited && !is_taken_over {
            // The live head is all there is, and neither a corrupt object nor another history limits it.
            return Ok(live.map(|live| RestoredLog::whole(folder, live.clone())));
        }

        let start = partition.saved().map_or(Offset(0), |log| log.start);
        let empty = || Head::empty(&topic.name, Writer { generation: 0, epoch: partition.epoch }, start);
        let mut head = reader.manifest(&folder, partition).await?.unwrap_or_else(empty);

        for later in &self.later {
            if let Some(partition) = later.partition(topic.id, index)
                && partition.end > head.end()
                && let Some(manifest) = reader.manifest(&folder, partition).await?
            {
                head = reader.continue_with(&folder, &head, &manifest, NO_LIMIT, generation).await?;
            }
        }
        let live_limit = match end {
            RestoreEnd::UpTo(limit) => Some(limit),
            RestoreEnd::AtPoint => names_no_objects.then_some(NO_LIMIT),
        };
        if let Some((live, limit)) = live.zip(live_limit) {
            head = reader.continue_with(&folder, &head, live, limit, generation).await?;

            // The last leader has replaced the copy of a topic that was compacted at the point already. That copy is the
            // topic's final state, which has the newest value of every key.
            let is_recopied = head.was_compacted && head.end() < live.end() && live.log_start <= head.end();
            // A log cannot have a gap. The records after it win, because an exact restore still has those before it.
            let has_gap = head.end() < live.log_start && live.log_start < live.end();

            let is_final_state = !is_taken_over && live.end() <= limit && self.as_deleted(topic.id).is_some();
            if is_final_state && (is_recopied || has_gap) {
                head = live.clone();
            }
        }

        let mut log = RestoredLog::whole(folder, head);
        let cut_end = self.cut.end((topic.id, index), partition);
        if self.ends_at_cut(end) && cut_end < partition.end {
            log.shorten_to(reader, cut_end).await?;
        }
        if let Some(until) = self.until {
            // After an empty log, a later one counts even if it has lost records.
            let is_compacted = log.head.entries().any(|entry| entry.last_crc == 0);
            let has_lost = partition.manifest().is_none() && (log.head.log_start > start || is_compacted);

            let left_out = log.end_at(reader, partition.end, until).await?;
            log.shortfall = if has_lost {
                Some(LOG_HAS_CHANGED.to_owned())
            } else {
                self.shortfall(&log, (topic, index), left_out)
            };
        }
        Ok(Some(log))
    }

    /// Why a log may lack records from before the time. `left_out` is the timestamp of the batch at which it ends.
    fn shortfall(
        &self,
        log: &RestoredLog,
        (topic, index): (&PointTopic, i32),
        left_out: Option<TimestampMs>,
    ) -> Option<String> {
        let next = self.later.last()?;

        if let Some(timestamp) = left_out {
            let is_future = timestamp.0 > next.point.finished().0.saturating_add(CLOCK_SKEW_MAX_MS);
            return is_future
                .then(|| format!("the batch at offset {} has a timestamp in the future", log.end));
        }

        let cause = match next.partition(topic.id, index) {
            _ if next.point.generation != self.base.point.generation => {
                "another cluster has written the next point"
            }
            None => "the topic was deleted or excluded before the next point",
            Some(partition) if !matches!(partition.content, PointContent::Saved(_)) => {
                "it was unavailable at the next point"
            }
            Some(partition) if partition.end != log.end => LOG_HAS_CHANGED,
            Some(_) => return None,
        };
        Some(cause.to_owned())
    }
}

impl RestoredLog {
    fn whole(folder: String, head: Head) -> Self {
        Self { folder, end: head.end(), head, shortfall: None }
    }

    /// Ends before the first batch after `base_end` with a timestamp at or after `until`, and returns that timestamp.
    async fn end_at(
        &mut self,
        reader: Reader<'_>,
        base_end: Offset,
        until: TimestampMs,
    ) -> Result<Option<TimestampMs>, RemoteError> {
        let from = base_end.max(self.head.log_start);
        let Some((previous_end, timestamp)) = self.first_batch_at(reader, from, until).await? else {
            return Ok(None);
        };
        self.shorten_to(reader, previous_end.max(from)).await?;
        Ok(Some(timestamp))
    }

    /// Leaves out the records from `end` on, and the objects that have no others.
    async fn shorten_to(&mut self, reader: Reader<'_>, end: Offset) -> Result<(), RemoteError> {
        assert!(end <= self.end, "a restored log is shortened beyond its end");
        self.end = end;

        let last = reader.object_at(&self.folder, &self.head, self.end.plus(-1)).await?;
        let objects_end = last.filter(|_| self.end > self.head.log_start).map_or(self.end, |last| last.end);
        self.head = reader.objects_before(&self.folder, &self.head, objects_end).await?;
        Ok(())
    }

    /// The end of the batch before it, which differs from its own start after compaction, and its timestamp.
    async fn first_batch_at(
        &self,
        reader: Reader<'_>,
        from: Offset,
        time: TimestampMs,
    ) -> Result<Option<(Offset, TimestampMs)>, RemoteError> {
        assert!(
            self.head.pages.iter().all(|page| page.end <= from),
            "a page has records after the base point"
        );

        for entry in &self.head.objects {
            if entry.end <= from || entry.max_timestamp < time {
                continue;
            }

            let footer = reader.footer(&self.folder, entry).await?;
            for block in footer.blocks_from(from) {
                if block.max_timestamp < time {
                    continue;
                }
                let bytes = reader.block(&self.folder, entry, block).await?;

                let mut previous_end = block.offsets.start;
                for header in Batches::new(&bytes.batches).flatten().map(|batch| batch.header) {
                    if header.last_offset() >= from && header.indexed_timestamp() >= time {
                        return Ok(Some((previous_end, header.indexed_timestamp())));
                    }
                    previous_end = header.next_offset();
                }
            }
        }
        Ok(None)
    }
}

impl Reader<'_> {
    /// `head` with the objects of a `later` head that continue it and end by `limit`, up to a page that cannot be read.
    async fn continue_with(
        self,
        folder: &str,
        head: &Head,
        later: &Head,
        limit: Offset,
        generation: u32,
    ) -> Result<Head, RemoteError> {
        let is_selected = |object: &&Entry| (head.end()..=limit).contains(&object.end);

        let mut objects = Vec::new();
        for entry in &later.pages {
            if entry.end < head.end() || entry.start >= limit {
                continue;
            }
            match self.page(folder, entry).await {
                Ok(page) => objects.extend(page.iter().filter(is_selected)),
                Err(error) if error.kind == RemoteErrorKind::Missing => {
                    return Ok(continued(head, later, &objects, generation));
                }
                Err(error) => return Err(error),
            }
        }

        objects.extend(later.objects.iter().filter(is_selected));
        Ok(continued(head, later, &objects, generation))
    }

    /// `head` with only the objects that end by `offset`.
    pub(crate) async fn objects_before(
        self,
        folder: &str,
        head: &Head,
        offset: Offset,
    ) -> Result<Head, RemoteError> {
        let offset = offset.max(head.log_start);
        let end = self.object_at(folder, head, offset).await?.map_or(head.end(), |object| object.start);
        let last_objects = self.objects_around(folder, head, end.plus(-1)).await?;

        let mut shorter = head.clone();
        shorter.truncate(offset, &last_objects);
        Ok(shorter)
    }
}
