//! Reads the committed offsets that a request is about to replace, and tells a reset from a consumer's progress.

use coordinator::{GroupCoordinator, GroupRequest};
use image::MetadataImage;
use model::{PartitionIndex, Uuid};

use super::{Trail, partition_key};
use crate::coordinators::ImageTopics;

pub(crate) fn note_replaced_offsets(
    trail: &Trail,
    coordinator: &GroupCoordinator,
    request: &GroupRequest,
    image: &MetadataImage,
) {
    let topics = ImageTopics(image);
    let note_offset = |group_id: &str, topic: &str, partition: i32| {
        let (key, committed) =
            coordinator.offsets_after((group_id, topic, partition.checked_sub(1)?), &topics).next()?;
        if key != (group_id, topic, partition) {
            return None;
        }

        trail.note_previous(&partition_key(topic, partition), committed.offset);
        Some(committed.offset)
    };

    match request {
        GroupRequest::OffsetCommit(commit) => {
            for named in &commit.topics {
                let topic = if named.topic_id == Uuid::ZERO {
                    image.topic(&named.name)
                } else {
                    image.topic_by_id(named.topic_id)
                };
                let Some(topic) = topic else { continue };

                for partition in &named.partitions {
                    let exists = topic.partitions.contains_key(&PartitionIndex(partition.partition_index));
                    let previous = note_offset(&commit.group_id, &topic.name, partition.partition_index);
                    if exists && previous.is_none_or(|previous| partition.committed_offset < previous) {
                        trail.note_reset();
                    }
                }
            }
        }
        GroupRequest::OffsetDelete(deletion) => {
            for topic in &deletion.topics {
                for partition in &topic.partitions {
                    note_offset(&deletion.group_id, &topic.name, partition.partition_index);
                }
            }
        }
        _ => {}
    }
}
