//! Reads the offsets of one partition of `__consumer_offsets` for a recovery point, and commits those of a restore.

use std::collections::BTreeSet;
use std::sync::Arc;

use coordinator::{GroupCoordinator, GroupRequest, GroupResponse};
use env::Env;
use futures::{StreamExt, TryStreamExt};
use image::MetadataImage;
use model::{ErrorCode, LeaderEpoch, Offset, PartitionIndex, group_partition};
use remote::{GroupOffset, decode_items};
use share::ShareKey;
use wire::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::{CopyGroupOffsetsRequest, OffsetCommitRequest};

use super::{Caller, Groups, ImageTopics, OFFSETS_TOPIC, TopicFilter};
use crate::coordinators::runtime::Shard;
use crate::replicas::Logs;

/// A page ends at this size.
const PAGE_BYTES: usize = 128 << 10;
/// The last version that names topics.
const COMMIT_VERSION: i16 = 8;
const CONCURRENT_COMMITS: usize = 64;

impl<E: Env> Groups<E> {
    /// Checks that the request's groups are empty. Then commits its offsets, or else returns the next page, which is empty
    /// at the end.
    pub(crate) async fn copy_offsets(
        &self,
        logs: &Logs<E>,
        request: &CopyGroupOffsetsRequest,
    ) -> Result<Vec<GroupOffset>, ErrorCode> {
        let image = self.metadata.image();
        let index = PartitionIndex(request.partition);
        let (shard, topic) =
            self.runtime.shard(index).zip(image.topic(OFFSETS_TOPIC)).ok_or(ErrorCode::NotCoordinator)?;
        shard.partition().check_leader(LeaderEpoch(request.leader_epoch))?;
        let is_own = |group: &str| group_partition(group, topic.partitions.len() as i32) == index;

        if !request.checked_groups.is_empty() {
            let groups = self.runtime.read(&shard, |state| state.list_groups(&Default::default())).await?;
            let mut checked = groups.iter().filter(|group| request.checked_groups.contains(&group.group_id));
            if checked.any(|group| !["Empty", "Dead"].contains(&group.group_state.as_str())) {
                return Err(ErrorCode::NonEmptyGroup);
            }
        }

        if let Some(bytes) = &request.restored {
            let offsets: Vec<GroupOffset> = decode_items(bytes).map_err(|_| ErrorCode::InvalidRequest)?;
            let is_restored = |topic: &str| image.is_restoring() || image.is_hidden_name(topic);
            if !offsets.iter().all(|it| is_own(&it.group) && is_restored(&it.topic)) {
                return Err(ErrorCode::InvalidRequest);
            }

            let requests = Vec::from_iter(
                offsets
                    .chunk_by(|a, b| a.group == b.group)
                    .map(|all| if all[0].is_share { alter_request(all) } else { commit_request(all) }),
            );
            let commits = futures::stream::iter(requests).map(|request| self.commit(&shard, request));
            commits.buffered(CONCURRENT_COMMITS).try_collect::<()>().await?;
            return logs
                .flush_all(shard.partition())
                .await
                .map(|()| Vec::new())
                .map_err(|_| ErrorCode::KafkaStorageError);
        }
        let last = (&*request.after_group, &*request.after_topic, request.after_partition);
        let read = |state: &GroupCoordinator| {
            let topics = ImageTopics(&image);
            let start_offset = |(group, topic, partition): (&str, &str, i32)| {
                let group = group.to_owned();
                let topic = topic.to_owned();
                let offset = Offset::UNKNOWN;
                let epoch = LeaderEpoch::NONE;
                GroupOffset {
                    group,
                    topic,
                    partition,
                    offset,
                    epoch,
                    metadata: String::new(),
                    is_share: true,
                }
            };

            let committed =
                state.offsets_after(last, &topics).filter(|(key, _)| is_own(key.0)).map(|(key, it)| {
                    GroupOffset {
                        offset: Offset(it.offset),
                        epoch: LeaderEpoch(it.leader_epoch),
                        metadata: it.metadata.to_string(),
                        is_share: false,
                        ..start_offset(key)
                    }
                });

            let shared = state.share_groups_from(last.0).filter(|(id, ..)| is_own(id)).flat_map(
                |(id, _, partitions)| {
                    BTreeSet::from_iter(partitions.iter().filter_map(|(topic, index)| {
                        Some((&**id, &*image.topic_by_id(*topic)?.name, *index))
                    }))
                },
            );

            let mut both =
                [first_page(committed), first_page(shared.filter(|key| *key > last).map(start_offset))]
                    .concat();
            both.sort_by(|a, b| a.group.cmp(&b.group));
            first_page(both)
        };
        let mut page = self.runtime.read(&shard, read).await?;
        self.add_start_offsets(&mut page, &image).await.map(|()| page)
    }

    /// As an administrator would, so the retention of the offsets starts anew.
    async fn commit(
        &self,
        shard: &Arc<Shard<E, GroupCoordinator>>,
        request: GroupRequest,
    ) -> Result<(), ErrorCode> {
        let topic_filter = &|| -> TopicFilter { Box::new(|_| true) };
        let caller = Caller {
            version: COMMIT_VERSION,
            client_id: "",
            client_host: String::new(),
            topic_filter,
            before_decision: &|_, _| {},
        };
        let codes: Vec<i16> =
            match self.handle_at(shard, &caller, request, &self.metadata.image(), || ()).await {
                GroupResponse::OffsetCommit(it) => {
                    it.topics.iter().flat_map(|it| &it.partitions).map(|it| it.error_code).collect()
                }
                GroupResponse::AlterShareGroupOffsets(it) => it
                    .responses
                    .iter()
                    .flat_map(|it| &it.partitions)
                    .map(|it| it.error_code)
                    .chain([it.error_code])
                    .collect(),
                other => unreachable!("the coordinator returned a response of another API: {other:?}"),
            };
        codes.into_iter().find(|code| *code != 0).map_or(Ok(()), |code| Err(ErrorCode::from_code(code)))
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

fn first_page(offsets: impl IntoIterator<Item = GroupOffset>) -> Vec<GroupOffset> {
    let mut size_bytes = 0;
    let fits = |offset: &GroupOffset| {
        let has_room = size_bytes < PAGE_BYTES;
        size_bytes += remote::PointItem::size_bytes(offset);
        has_room
    };
    offsets.into_iter().take_while(fits).collect()
}

fn alter_request(offsets: &[GroupOffset]) -> GroupRequest {
    use wire::alter_share_group_offsets_request::*;
    let partition = |it: &GroupOffset| AlterShareGroupOffsetsRequestPartition {
        partition_index: it.partition,
        start_offset: it.offset.0,
    };
    let topics =
        offsets.chunk_by(|a, b| a.topic == b.topic).map(|offsets| AlterShareGroupOffsetsRequestTopic {
            topic_name: offsets[0].topic.clone(),
            partitions: offsets.iter().filter(|it| it.offset.0 >= 0).map(partition).collect(),
        });
    GroupRequest::AlterShareGroupOffsets(AlterShareGroupOffsetsRequest {
        group_id: offsets[0].group.clone(),
        topics: topics.collect(),
    })
}

fn commit_request(offsets: &[GroupOffset]) -> GroupRequest {
    let partition = |it: &GroupOffset| OffsetCommitRequestPartition {
        partition_index: it.partition,
        committed_offset: it.offset.0,
        committed_leader_epoch: it.epoch.0,
        committed_metadata: Some(it.metadata.clone()),
    };
    let topics = offsets.chunk_by(|a, b| a.topic == b.topic).map(|offsets| OffsetCommitRequestTopic {
        name: offsets[0].topic.clone(),
        partitions: offsets.iter().map(partition).collect(),
        ..Default::default()
    });
    GroupRequest::OffsetCommit(OffsetCommitRequest {
        group_id: offsets[0].group.clone(),
        topics: topics.collect(),
        ..Default::default()
    })
}
