//! Copies the objects of a recovery point.
//!
//! Each object is verified before it is written, and the store verifies the upload's checksum. The point's `complete`
//! comes last, so the copy never lists a point that lacks an object. An object that the copy has is not read from the
//! source, so later damage there does not spread.
//!
//! A restore also reads each partition's head, for the records after its point. The source's head names objects that no
//! point keeps, so the copy's head is the manifest of its newest point instead.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use env::PutCondition;
use futures::{StreamExt, TryStreamExt};
use remote::{
    Entry, FormatError, GroupOffset, Head, Page, PartitionId, PointCut, PointItem, PointPartition,
    PointTopic, RecoveryPoint, SavedLog, SavedRecord, Writer, keys,
};

use super::target::{Target, read_for_update};
use crate::commands::backups::points;
use crate::operations::bucket::source::{Checked, Corruption, Source, checked};
use crate::operations::bucket::walk::{self, CONCURRENT_PARTITION_COUNT};
use crate::terminal::failure::{CommandError, note};
use crate::terminal::output::counted;

/// What happens to the objects that the copy already has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Existing {
    /// They are never replaced, and records are not read again.
    Keep,
    /// They are verified, and replaced if they are corrupt.
    Repair,
}

/// What has become of a selected point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CopyState {
    Copied,
    /// The copy had it already.
    Present,
    /// The copy has it, but it was written while partitions were unavailable.
    Incomplete,
    /// The source has deleted it meanwhile.
    Expired,
    /// It is not immutable.
    Skipped,
    /// An object is missing or corrupt.
    Corrupt,
}

/// The outcome for one point, with the objects that were written for it.
#[derive(Debug)]
pub(super) struct CopiedPoint {
    pub(super) state: CopyState,
    pub(super) object_count: u64,
    pub(super) size_bytes: u64,
    pub(super) problems: Vec<String>,
}

/// The copying of one run.
pub(super) struct Transfer<'a> {
    source: &'a Source,
    target: &'a Target,
    existing: Existing,
    /// The copy's newest complete point.
    newest: Option<String>,
    /// The logs of the point that was copied last. An idle partition has the same in the next, and costs no request.
    copied_logs: BTreeMap<PartitionId, SavedLog>,
}

/// The copying of the objects in one folder.
struct FolderTransfer<'a> {
    transfer: &'a Transfer<'a>,
    folder: String,
    /// The keys that the copy had at the start.
    listed: BTreeSet<String>,
    copied: CopiedPoint,
}

/// Why a point of level 1 is not copied.
pub(super) fn not_immutable() -> String {
    format!(
        "it was written before level 2 of {}, so it names no objects and cannot be copied; copy one that is written \
         after: {}",
        controller::REMOTE_FEATURE,
        controller::ENABLE_REMOTE_COMMAND
    )
}

pub(super) fn corruption_in_copy(target: &Target, corruption: &Corruption) -> String {
    format!("in the copy {target}, {corruption}; --repair replaces it while the source has it")
}

fn corruption_in_source(source: &Source, corruption: &Corruption) -> String {
    format!("in {}, {corruption}; put it back from the store's versions, or copy another point", source.0)
}

impl<'a> Transfer<'a> {
    pub(super) async fn new(
        source: &'a Source,
        target: &'a Target,
        existing: Existing,
    ) -> Result<Self, CommandError> {
        let newest = points::newest_name(&target.bucket).await?;
        Ok(Self { source, target, existing, newest, copied_logs: BTreeMap::new() })
    }

    pub(super) async fn copy_point(&mut self, name: &str) -> Result<CopiedPoint, CommandError> {
        let key = keys::point_complete(name);
        let decode = |bytes: &[u8]| RecoveryPoint::decode(name, bytes);

        let point = match (self.target.bucket.get(&key, decode).await?, self.existing) {
            (Ok(point), Existing::Keep) => return Ok(CopiedPoint::new(CopyState::Present).with_lacks(&point)),
            (Ok(point), Existing::Repair) => Ok(point),
            (Err(corruption), Existing::Keep) if corruption.corruption.is_some() => {
                return Ok(CopiedPoint::with_problem(
                    CopyState::Corrupt,
                    corruption_in_copy(self.target, &corruption),
                ));
            }
            (Err(_), _) => self.source.get(&key, decode).await?,
        };

        let copied = match point {
            Ok(point) if point.is_immutable() => self.copy_objects(&point).await?,
            Ok(_) => CopiedPoint::with_problem(CopyState::Skipped, not_immutable()),
            Err(corruption) => {
                CopiedPoint::with_problem(CopyState::Corrupt, corruption_in_source(self.source, &corruption))
            }
        };
        if copied.state == CopyState::Corrupt && self.has_expired(name).await? {
            return Ok(CopiedPoint { state: CopyState::Expired, problems: Vec::new(), ..copied });
        }
        Ok(copied)
    }

    /// A pinned point does not expire, so one without its `complete` is damaged.
    async fn has_expired(&self, name: &str) -> Result<bool, CommandError> {
        let is_gone = points::read(self.source, name).await?.is_none();
        Ok(is_gone && !points::pins(self.source).await?.is_ok_and(|pins| pins.keeps(name)))
    }

    async fn copy_objects(&mut self, point: &RecoveryPoint) -> Result<CopiedPoint, CommandError> {
        note(&format!("copying recovery point {} to {}", point.name, self.target));
        if point.generation > self.target.owner.generation {
            let message = format!("another cluster has just taken {} over; copy it again", self.source.0);
            return Err(CommandError::new(message, ""));
        }
        // A newer point must replace the heads, even those of idle partitions.
        if self.is_newest(point) {
            self.copied_logs.clear();
        }

        let mut topics: Vec<PointTopic> = Vec::new();
        let mut parts = self.open_folder(keys::point(&point.name)).await?;
        parts.copy_section(point, |more| topics.extend(more)).await?;
        parts.copy_section::<SavedRecord>(point, drop).await?;
        parts.copy_section::<GroupOffset>(point, drop).await?;

        // A point of an earlier release has no cut.
        let cut_key = keys::point_cut(&point.name);
        let decode_cut = |bytes: &[u8]| PointCut::decode(&point.name, bytes);
        if self.source.get(&cut_key, decode_cut).await?.is_ok() {
            parts.copy(&cut_key, None, |bytes| decode_cut(bytes)).await?;
        }

        let mut copied = parts.copied;
        self.copy_partitions(point, &topics, &mut copied).await?;
        if !copied.problems.is_empty() {
            return Ok(CopiedPoint { state: CopyState::Corrupt, ..copied });
        }

        self.target.update_index(|index| index.extend([point.name.clone()])).await?;
        self.target.confirm_claim().await?;
        self.target.put(&keys::point_complete(&point.name), point.encode(), PutCondition::Always).await?;
        self.remember(point, &topics);
        Ok(copied.with_lacks(point))
    }

    fn is_newest(&self, point: &RecoveryPoint) -> bool {
        Some(&point.name) >= self.newest.as_ref()
    }

    fn remember(&mut self, point: &RecoveryPoint, topics: &[PointTopic]) {
        if self.is_newest(point) {
            self.newest = Some(point.name.clone());
        }

        self.copied_logs.clear();
        for topic in topics {
            for (index, partition) in (0..).zip(&topic.partitions) {
                self.copied_logs.extend(partition.saved().map(|log| ((topic.id, index), log.clone())));
            }
        }
    }

    async fn copy_partitions(
        &self,
        point: &RecoveryPoint,
        topics: &[PointTopic],
        total: &mut CopiedPoint,
    ) -> Result<(), CommandError> {
        let mut positions = Vec::new();
        for (position, topic) in topics.iter().enumerate() {
            positions.extend((0..topic.partitions.len() as i32).map(|index| (position, index)));
        }

        let mut copies = futures::stream::iter(positions)
            .map(|(position, index)| self.copy_partition(point, &topics[position], index))
            .buffer_unordered(CONCURRENT_PARTITION_COUNT);
        while let Some(copied) = copies.try_next().await? {
            total.object_count += copied.object_count;
            total.size_bytes += copied.size_bytes;
            total.problems.extend(copied.problems);
        }
        Ok(())
    }

    async fn copy_partition(
        &self,
        point: &RecoveryPoint,
        topic: &PointTopic,
        index: i32,
    ) -> Result<CopiedPoint, CommandError> {
        let partition = &topic.partitions[index as usize];
        if partition.saved().is_none_or(|log| self.copied_logs.get(&(topic.id, index)) == Some(log)) {
            return Ok(CopiedPoint::new(CopyState::Present));
        }

        let mut objects = self.open_folder(keys::partition(topic.id, index)).await?;
        let manifest = objects.copy_log(partition).await?;
        if objects.copied.problems.is_empty() {
            let writer = Writer { generation: point.generation, epoch: partition.epoch };
            let head = manifest.unwrap_or_else(|| Head::empty(&topic.name, writer, partition.end));
            self.write_head(point, &objects.folder, head).await?;
        }

        for problem in &mut objects.copied.problems {
            *problem = format!("partition {}-{index}: {problem}", topic.name);
        }
        Ok(objects.copied)
    }

    /// An older point only adds the heads that are missing, such as those of deleted topics.
    async fn write_head(&self, point: &RecoveryPoint, folder: &str, head: Head) -> Result<(), CommandError> {
        // Without this flag, a cluster that takes the copy over would delete objects that older points name.
        let head = Head { has_manifests: true, ..head };

        let key = keys::head(folder);
        let (stored, condition) = read_for_update(&self.target.bucket, &key, Head::decode).await?;
        if stored.is_ok_and(|stored| stored == head || !self.is_newest(point)) {
            return Ok(());
        }

        // A cluster replaces the owner before any head. So either this fails, or the condition protects its head.
        self.target.confirm_claim().await?;
        let bytes = head.encode().expect("a head that was decoded, or is empty, is valid");
        self.target.put(&key, bytes, condition).await
    }

    async fn open_folder(&self, folder: String) -> Result<FolderTransfer<'_>, CommandError> {
        let names = self.target.bucket.list(&folder).await?.objects;
        let listed = names.into_iter().map(|name| format!("{folder}{name}")).collect();
        Ok(FolderTransfer { transfer: self, folder, listed, copied: CopiedPoint::new(CopyState::Copied) })
    }
}

impl FolderTransfer<'_> {
    async fn copy_section<T: PointItem>(
        &mut self,
        point: &RecoveryPoint,
        mut visit: impl FnMut(Vec<T>),
    ) -> Result<(), CommandError> {
        for index in 0..point.part_count(T::SECTION) {
            let key = keys::point_part(&point.name, T::SECTION, index);
            if let Some(items) = self.copy(&key, None, |bytes| point.decode_part(index, bytes)).await? {
                visit(items);
            }
        }
        Ok(())
    }

    /// Copies a partition's manifest and all that it names. Returns the manifest, if it has one that is intact.
    async fn copy_log(&mut self, partition: &PointPartition) -> Result<Option<Head>, CommandError> {
        let Some(key) = partition.manifest().map(|name| name.key(&self.folder)) else { return Ok(None) };
        let Some(manifest) = self.copy(&key, None, |bytes| partition.decode_manifest(bytes)).await? else {
            return Ok(None);
        };

        for entry in &manifest.pages {
            let key = entry.page_key(&self.folder);
            if let Some(page) = self.copy(&key, None, |bytes| Page::decode(bytes, entry)).await? {
                self.copy_records(&page.0).await?;
            }
        }
        self.copy_records(&manifest.objects).await?;
        Ok(Some(manifest))
    }

    async fn copy_records(&mut self, entries: &[Entry]) -> Result<(), CommandError> {
        for entry in entries {
            let key = entry.data_key(&self.folder);
            if self.transfer.existing == Existing::Repair || !self.listed.contains(&key) {
                self.copy(&key, Some(entry), |bytes| walk::decode(bytes, *entry).map(drop)).await?;
            }
        }
        Ok(())
    }

    /// Makes sure that the copy has an object, and returns its content. Damage is added to the problems instead.
    async fn copy<T>(
        &mut self,
        key: &str,
        data_entry: Option<&Entry>,
        decode: impl Fn(&Bytes) -> Result<T, FormatError>,
    ) -> Result<Option<T>, CommandError> {
        let Transfer { source, target, existing, .. } = *self.transfer;

        if self.listed.contains(key) {
            match read(&target.bucket, key, data_entry, &decode).await? {
                Ok((content, _)) => return Ok(Some(content)),
                Err(corruption) if existing == Existing::Keep => {
                    self.copied.problems.push(corruption_in_copy(target, &corruption));
                    return Ok(None);
                }
                Err(corruption) => note(&format!("in the copy {target}, {corruption}; replacing it")),
            }
        }

        match read(source, key, data_entry, &decode).await? {
            Ok((content, bytes)) => {
                self.copied.object_count += 1;
                self.copied.size_bytes += bytes.len() as u64;
                target.put(key, bytes, PutCondition::Always).await?;
                Ok(Some(content))
            }
            Err(corruption) => {
                self.copied.problems.push(corruption_in_source(source, &corruption));
                Ok(None)
            }
        }
    }
}

/// An object's content, and its bytes. A data object may be too large to read without the size in its entry.
async fn read<T>(
    bucket: &Source,
    key: &str,
    data_entry: Option<&Entry>,
    decode: &impl Fn(&Bytes) -> Result<T, FormatError>,
) -> Checked<(T, Bytes)> {
    let bytes = match data_entry {
        Some(entry) => bucket.data(key, entry).await?,
        None => bucket.request(key, || bucket.0.get(key)).await?.map(|(bytes, _)| bytes),
    };
    Ok(checked(key, bytes.map(|bytes| Ok((decode(&bytes)?, bytes)))))
}

impl CopiedPoint {
    fn new(state: CopyState) -> Self {
        Self { state, object_count: 0, size_bytes: 0, problems: Vec::new() }
    }

    fn with_problem(state: CopyState, problem: String) -> Self {
        Self { problems: vec![problem], ..Self::new(state) }
    }

    fn with_lacks(mut self, point: &RecoveryPoint) -> Self {
        let lacking_count = point.details.as_ref().map_or(0, |details| details.lacking_count());
        if lacking_count > 0 {
            self.state = CopyState::Incomplete;
            self.problems.push(format!(
                "it is copied, but lacks the newest records of {}; 'ottla backups describe' names them",
                counted(lacking_count, "unavailable partition")
            ));
        }
        self
    }
}

impl CopyState {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Copied => "Copied",
            Self::Present => "Present",
            Self::Incomplete => "Incomplete",
            Self::Expired => "Expired",
            Self::Skipped => "Skipped",
            Self::Corrupt => "Corrupt",
        }
    }
}
