//! Deletes a copy's old points, and then the objects that no remaining point names.
//!
//! The brokers' [`FolderSweep`] decides, so what cannot be read keeps all that it could name. A sweep starts from what
//! exists, and so finishes the work of a run that was killed.

use std::collections::BTreeSet;

use futures::{StreamExt, TryStreamExt};
use model::{LeaderEpoch, TimestampMs, Uuid};
use remote::{
    FolderListing, FolderSweep, Garbage, Head, KeptPoints, LaterPoints, Page, PartitionId, Pins, PointChoice,
    PointTopic, Writer, keys,
};
use restore::Reader;

use super::target::Target;
use super::transfer::corruption_in_copy;
use crate::commands::backups::points;
use crate::operations::bucket::source::Corruption;
use crate::terminal::failure::CommandError;

/// For how many partitions the manifests of all points are in memory at once.
const PARTITION_COUNT_MAX: usize = 1000;
const CONCURRENT_FOLDER_COUNT: usize = 16;

/// What the remaining points say about some partitions.
struct Remaining {
    points: KeptPoints,
    topics: BTreeSet<Uuid>,
}

/// Deletes the points before `cutoff`, except the newest, the pinned and the `selected`. Returns their names.
pub(super) async fn delete_points(
    target: &Target,
    cutoff: TimestampMs,
    selected: &BTreeSet<String>,
) -> Result<Vec<String>, CommandError> {
    let pins = read_pins(target).await?;
    let Some(newest) = points::newest_name(&target.bucket).await? else { return Ok(Vec::new()) };
    let mut names = points::names(&target.bucket).await?;
    let old_count = count_old(target, &names, cutoff).await?;
    names.truncate(old_count);
    names.retain(|name| *name < newest && !pins.keeps(name) && !selected.contains(name));

    let mut deleted = Vec::new();
    for name in &names {
        let folder = keys::point(name);
        let parts = target.bucket.list(&folder).await?.objects;
        // A store with versioning goes on listing the folders of the points that earlier runs have deleted.
        if parts.is_empty() && points::read(&target.bucket, name).await?.is_none() {
            continue;
        }

        // This comes first, so that no listed point lacks a part.
        target.delete_all(&[Garbage::in_point(name, keys::point_complete(name), &pins)]).await?;

        let keys = parts
            .iter()
            .map(|part| format!("{folder}{part}"))
            .filter(|key| *key != keys::point_complete(name));
        target.delete_all(&Vec::from_iter(keys.map(|key| Garbage::in_point(name, key, &pins)))).await?;
        deleted.push(name.clone());
    }

    target.update_index(|index| index.retain(|name| !names.contains(name))).await?;
    Ok(deleted)
}

/// How many of the `names` are those of points before `cutoff`. After a clock that was ahead, names are later than their
/// points, and would keep them.
async fn count_old(target: &Target, names: &[String], cutoff: TimestampMs) -> Result<usize, CommandError> {
    let second = TimestampMs(cutoff.0.div_euclid(1000) * 1000);
    let choice = PointChoice::Before(second.utc_text().replace(".000Z", "Z"));

    let counted = Reader::without_retries(&target.bucket).count_before(names, &choice).await;
    counted.map_err(|error| CommandError::new(error.message, ""))
}

/// Returns how many objects it has deleted. The damage that it finds is added to `problems`.
pub(super) async fn sweep(target: &Target, problems: &mut Vec<String>) -> Result<usize, CommandError> {
    let mut partitions: Vec<PartitionId> = Vec::new();
    for id in target.bucket.topic_ids().await? {
        let folders = target.bucket.list(&keys::topic(id)).await?.folders;
        partitions.extend(folders.iter().filter_map(|name| Some((id, name.parse().ok()?))));
    }

    let mut deleted_count = 0;
    let mut corruption = Vec::new();
    for partitions in partitions.chunks(PARTITION_COUNT_MAX) {
        let remaining = read_remaining(target, partitions, &mut corruption).await?;
        let mut sweeps = futures::stream::iter(partitions.to_vec())
            .map(|partition| sweep_folder(target, partition, &remaining))
            .buffer_unordered(CONCURRENT_FOLDER_COUNT);

        while let Some((count, found)) = sweeps.try_next().await? {
            deleted_count += count;
            corruption.extend(found);
        }
    }

    problems.extend(BTreeSet::from_iter(
        corruption.iter().map(|corruption| corruption_in_copy(target, corruption)),
    ));
    Ok(deleted_count)
}

async fn read_pins(target: &Target) -> Result<Pins, CommandError> {
    points::pins(&target.bucket)
        .await?
        .map_err(|corruption| CommandError::new(corruption_in_copy(target, &corruption), ""))
}

async fn read_remaining(
    target: &Target,
    partitions: &[PartitionId],
    corruption: &mut Vec<Corruption>,
) -> Result<Remaining, CommandError> {
    let pins = read_pins(target).await?;
    let mut remaining = Remaining { points: KeptPoints::new(partitions.to_vec()), topics: BTreeSet::new() };

    for name in points::names(&target.bucket).await? {
        let key = keys::point_complete(&name);
        let mut found = Vec::new();
        let mut topics: Vec<PointTopic> = Vec::new();
        match points::read(&target.bucket, &name).await? {
            Some((_, Ok(point))) => topics = points::items(&target.bucket, &point, &mut found).await?,
            Some((_, Err(corrupt))) => found.push(corrupt),
            // Only a complete point is pinned, so its `complete` is lost, and may be put back.
            None if pins.keeps(&name) => found.push(Corruption { key, corruption: None }),
            // No other run is copying it, and a later one would copy again what it lacks.
            None => continue,
        }

        if found.is_empty() {
            remaining.points.add_complete(&name, &topics);
            remaining.topics.extend(topics.iter().map(|topic| topic.id));
        } else {
            remaining.points.add_unreadable(&name);
            corruption.extend(found);
        }
    }
    Ok(remaining)
}

/// Returns how many objects it has deleted, and those that it could not read.
async fn sweep_folder(
    target: &Target,
    partition: PartitionId,
    remaining: &Remaining,
) -> Result<(usize, Vec<Corruption>), CommandError> {
    let bucket = &target.bucket;
    let (topic, index) = partition;
    let folder = keys::partition(topic, index);

    if !remaining.topics.contains(&topic) {
        target.delete_all(Garbage::head_of_deleted(partition, &remaining.points).as_slice()).await?;
    }

    let mut listing = FolderListing::default();
    bucket.list(&folder).await?.objects.iter().for_each(|name| listing.add(name));
    let head = match bucket.head(&folder).await? {
        Err(corruption) if listing.has_head || corruption.corruption.is_some() => {
            return Ok((0, vec![corruption]));
        }
        head => head.ok(),
    };

    let last_writer = Writer { generation: target.owner.generation, epoch: LeaderEpoch(i32::MAX) };
    let mut sweep = FolderSweep::new(
        partition,
        listing,
        head.as_ref(),
        last_writer,
        &remaining.points,
        LaterPoints::None,
    );

    let mut corruption = Vec::new();
    for name in sweep.needed_manifests() {
        match bucket.get(&name.key(&folder), Head::decode).await? {
            Ok(manifest) => sweep.keep_manifest(&name, &manifest),
            Err(found) => corruption.push(found),
        }
    }
    for entry in sweep.needed_pages() {
        match bucket.get(&entry.page_key(&folder), |bytes| Page::decode(bytes, &entry)).await? {
            Ok(page) => sweep.keep_page(&entry, &page),
            Err(found) => corruption.push(found),
        }
    }

    // The listing may lack objects, which the manifests of the deleted points still reference.
    for name in sweep.released_manifests() {
        if let Ok(manifest) = bucket.get(&name.key(&folder), Head::decode).await? {
            sweep.release_manifest(&name, &manifest);
        }
    }
    for entry in sweep.released_pages() {
        if let Ok(page) = bucket.get(&entry.page_key(&folder), |bytes| Page::decode(bytes, &entry)).await? {
            sweep.release_page(&page);
        }
    }
    for name in sweep.unlisted_objects() {
        let key = format!("{folder}{name}");
        if bucket.request(&key, || bucket.0.get_range(&key, 0..1)).await?.is_some() {
            sweep.add_found(name);
        }
    }

    let garbage = sweep.finish().garbage;
    target.delete_all(&garbage).await?;
    Ok((garbage.len(), corruption))
}
