//! Reads the offsets of one partition of `__consumer_offsets` for a recovery point, in pages.
//!
//! A consistent point needs the offsets as they were at its cut. Transaction commits are paused
//! then, so the offsets are only *noted*: the coordinator keeps a snapshot, which copies nothing.
//! The pages are read from that snapshot after the pause.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use coordinator::{GroupCoordinator, OffsetsSnapshot};
use env::Env;
use image::MetadataImage;
use model::{ErrorCode, LeaderEpoch, Offset, PartitionIndex, group_partition};
use remote::GroupOffset;
use share::ShareKey;
use wire::CopyGroupOffsetsRequest;

use super::{Groups, ImageTopics, OFFSETS_TOPIC};
use crate::coordinators::runtime::Shard;

/// A page ends at this size.
const PAGE_BYTES: usize = 128 << 10;

/// A group, a topic and a partition. Pages are in this order.
type OffsetKey<'a> = (&'a str, &'a str, i32);

/// The offsets at one cut, for each partition of `__consumer_offsets`.
#[derive(Default)]
pub(super) struct NotedOffsets {
    cut_id: i64,
    start_offsets: BTreeMap<PartitionIndex, Arc<[GroupOffset]>>,
    committed: BTreeMap<PartitionIndex, OffsetsSnapshot>,
}

impl<E: Env> Groups<E> {
    /// Begins a cut with the start offsets of share groups. No transaction changes those, so they need no pause. They must
    /// still be read before the partitions' ends, or a group would skip records whose results the point lacks.
    pub(crate) async fn note_start_offsets(&self, cut_id: i64) -> Result<(), ErrorCode> {
        *self.noted.lock() = NotedOffsets { cut_id, ..NotedOffsets::default() };
        let image = &self.metadata.image();

        let reads = self.runtime.shards().into_iter().map(|shard| async move {
            let index = shard.partition().topic_partition.partition;
            let read = |state: &GroupCoordinator| {
                Vec::from_iter(share_partitions(state, index, ("", "", -1), image))
            };
            let mut offsets = self.runtime.read(&shard, read).await?;
            self.add_start_offsets(&mut offsets, image).await?;
            Ok::<_, ErrorCode>((index, Arc::from(offsets)))
        });
        let start_offsets = futures::future::try_join_all(reads).await?;

        let mut noted = self.noted.lock();
        if noted.cut_id == cut_id {
            noted.start_offsets.extend(start_offsets);
        }
        Ok(())
    }

    /// Notes the committed offsets for a cut. Returns the partitions that have all their offsets noted, with their leader
    /// epochs.
    pub(crate) async fn note_committed_offsets(&self, cut_id: i64) -> Vec<(PartitionIndex, LeaderEpoch)> {
        let reads = self.runtime.shards().into_iter().map(|shard| async move {
            let partition = shard.partition();
            let read =
                self.runtime.read(&shard, |state| (partition.leader_epoch(), state.offsets_snapshot()));
            let (epoch, snapshot) = read.await.ok()?;
            Some((partition.topic_partition.partition, epoch?, snapshot))
        });
        let snapshots = futures::future::join_all(reads).await;

        let mut noted = self.noted.lock();
        let mut partitions = Vec::new();
        for (index, epoch, snapshot) in snapshots.into_iter().flatten() {
            if noted.cut_id == cut_id && noted.start_offsets.contains_key(&index) {
                noted.committed.insert(index, snapshot);
                partitions.push((index, epoch));
            }
        }
        partitions
    }

    /// The next page of the offsets at the request's cut. The empty page at the end frees them.
    pub(super) fn noted_page(
        &self,
        request: &CopyGroupOffsetsRequest,
        image: &MetadataImage,
    ) -> Result<Vec<GroupOffset>, ErrorCode> {
        let index = PartitionIndex(request.partition);
        let mut noted = self.noted.lock();
        let found = noted.committed.get(&index).zip(noted.start_offsets.get(&index));
        let (committed, start_offsets) =
            found.filter(|_| noted.cut_id == request.cut_id).ok_or(ErrorCode::SnapshotNotFound)?;

        let last = last_key(request);
        let later = start_offsets.iter().filter(|it| (&*it.group, &*it.topic, it.partition) > last);
        let page = page(committed, later.cloned(), request, image);

        if page.is_empty() {
            noted.committed.remove(&index);
            noted.start_offsets.remove(&index);
        }
        Ok(page)
    }

    /// The next page of the offsets as they are now.
    pub(super) async fn current_page(
        &self,
        shard: &Shard<E, GroupCoordinator>,
        request: &CopyGroupOffsetsRequest,
        image: &MetadataImage,
    ) -> Result<Vec<GroupOffset>, ErrorCode> {
        let read = |state: &GroupCoordinator| {
            let shared = share_partitions(state, PartitionIndex(request.partition), last_key(request), image);
            page(&state.offsets_snapshot(), shared, request, image)
        };

        let mut page = self.runtime.read(shard, read).await?;
        self.add_start_offsets(&mut page, image).await?;
        Ok(page)
    }

    /// Reads the start offsets of a page's share groups. One that is not set yet stays negative.
    async fn add_start_offsets(
        &self,
        page: &mut [GroupOffset],
        image: &MetadataImage,
    ) -> Result<(), ErrorCode> {
        let keys = Vec::from_iter(page.iter().filter(|it| it.is_share).map(|it| ShareKey {
            group_id: it.group.as_str().into(),
            topic_id: image.topic(&it.topic).map(|topic| topic.id).unwrap_or_default(),
            partition: it.partition,
        }));
        let states = self.store.summaries(&keys, self.node.config.request_timeout / 2).await;
        for (offset, state) in page.iter_mut().filter(|it| it.is_share).zip(states) {
            offset.offset = state?.start_offset;
        }
        Ok(())
    }
}

fn last_key(request: &CopyGroupOffsetsRequest) -> OffsetKey<'_> {
    (&request.after_group, &request.after_topic, request.after_partition)
}

/// Whether a group belongs to this partition of the offsets topic. After partitions were added to
/// the topic, a partition may still store groups that belong to another one.
fn is_in_partition(group: &str, index: PartitionIndex, image: &MetadataImage) -> bool {
    image
        .topic(OFFSETS_TOPIC)
        .is_some_and(|topic| group_partition(group, topic.partitions.len() as i32) == index)
}

/// The partitions of share groups after `last`, without their start offsets.
fn share_partitions<'a>(
    state: &'a GroupCoordinator,
    index: PartitionIndex,
    last: OffsetKey<'a>,
    image: &'a MetadataImage,
) -> impl Iterator<Item = GroupOffset> + 'a {
    let groups = state.share_groups_from(last.0).filter(move |(id, ..)| is_in_partition(id, index, image));
    let keys = groups.flat_map(|(id, _, partitions)| {
        let named = partitions
            .iter()
            .filter_map(|(topic, index)| Some((&**id, &*image.topic_by_id(*topic)?.name, *index)));
        BTreeSet::from_iter(named)
    });

    keys.filter(move |key| *key > last).map(|(group, topic, partition)| GroupOffset {
        group: group.to_owned(),
        topic: topic.to_owned(),
        partition,
        offset: Offset::UNKNOWN,
        epoch: LeaderEpoch::NONE,
        metadata: String::new(),
        is_share: true,
    })
}

/// The page that follows the request's last key. `shared` has the start offsets of share groups.
fn page(
    committed: &OffsetsSnapshot,
    shared: impl Iterator<Item = GroupOffset>,
    request: &CopyGroupOffsetsRequest,
    image: &MetadataImage,
) -> Vec<GroupOffset> {
    let topics = ImageTopics(image);
    let index = PartitionIndex(request.partition);

    let own =
        committed.after(last_key(request), &topics).filter(|(key, _)| is_in_partition(key.0, index, image));
    let offsets = own.map(|((group, topic, partition), committed)| GroupOffset {
        group: group.to_owned(),
        topic: topic.to_owned(),
        partition,
        offset: Offset(committed.offset),
        epoch: LeaderEpoch(committed.leader_epoch),
        metadata: committed.metadata.to_string(),
        is_share: false,
    });

    let mut both = [first_page(offsets), first_page(shared)].concat();
    both.sort_by(|one, other| one.group.cmp(&other.group));
    first_page(both)
}

fn first_page(offsets: impl IntoIterator<Item = GroupOffset>) -> Vec<GroupOffset> {
    let mut size_bytes = 0;
    let fits = |offset: &GroupOffset| {
        let has_room = size_bytes < PAGE_BYTES;
        size_bytes += remote::PointItem::size_bytes(offset);
        has_room
    };
    offsets.into_iter().take_while(fits).collect()
}
