//! Reads the offsets of one partition of `__consumer_offsets` for a recovery point, and commits those of a restore.

use coordinator::{GroupCoordinator, GroupRequest, GroupResponse, RequestContext};
use env::Env;
use futures::{StreamExt, TryStreamExt};
use model::{ErrorCode, LeaderEpoch, Offset, PartitionIndex, group_partition};
use remote::{GroupOffset, decode_items};
use wire::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::{CopyGroupOffsetsRequest, OffsetCommitRequest};

use super::{Groups, ImageTopics, OFFSETS_TOPIC};
use crate::coordinators::runtime::Shard;
use crate::replicas::Logs;

/// A page ends at this size.
const PAGE_BYTES: usize = 128 << 10;
/// The last version that names topics.
const COMMIT_VERSION: i16 = 8;
const CONCURRENT_COMMITS: usize = 64;

impl<E: Env> Groups<E> {
    /// Commits the request's offsets, or else returns the next page, which is empty at the end.
    pub(crate) async fn copy_offsets(
        &self,
        logs: &Logs<E>,
        request: &CopyGroupOffsetsRequest,
    ) -> Result<Vec<GroupOffset>, ErrorCode> {
        let (image, index) = (self.metadata.image(), PartitionIndex(request.partition));
        let (shard, topic) =
            self.runtime.shard(index).zip(image.topic(OFFSETS_TOPIC)).ok_or(ErrorCode::NotCoordinator)?;
        shard.partition().check_leader(request.leader_epoch)?;
        let is_own = |group: &str| group_partition(group, topic.partitions.len() as i32) == index;
        if let Some(bytes) = &request.restored {
            let offsets: Vec<GroupOffset> = decode_items(bytes).map_err(|_| ErrorCode::InvalidRequest)?;
            if !image.is_restoring() || !offsets.iter().all(|it| is_own(&it.group)) {
                return Err(ErrorCode::InvalidRequest);
            }
            let requests = Vec::from_iter(offsets.chunk_by(|a, b| a.group == b.group).map(commit_request));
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
            let (topics, mut page, mut size_bytes) = (ImageTopics(&image), Vec::new(), 0);
            for ((group, topic, partition), it) in
                state.offsets_after(last, &topics).filter(|(key, _)| is_own(key.0))
            {
                let (group, topic, metadata) = (group.to_owned(), topic.to_owned(), it.metadata.to_string());
                let offset = GroupOffset {
                    group,
                    topic,
                    partition,
                    offset: Offset(it.offset),
                    epoch: LeaderEpoch(it.leader_epoch),
                    metadata,
                };
                size_bytes += remote::PointItem::size_bytes(&offset);
                page.push(offset);
                if size_bytes >= PAGE_BYTES {
                    break;
                }
            }
            page
        };
        self.runtime.read(&shard, read).await
    }

    /// As an administrator would, so the retention of the offsets starts anew.
    async fn commit(
        &self,
        shard: &Shard<E, GroupCoordinator>,
        request: GroupRequest,
    ) -> Result<(), ErrorCode> {
        let image = self.metadata.image();
        let written = self.runtime.write(shard, |coordinator, token, now| {
            let cluster = &self.cluster(&image);
            let context = RequestContext {
                token,
                version: COMMIT_VERSION,
                client_id: "",
                client_host: "",
                random: 0,
                cluster,
            };
            coordinator.decide(&context, &request, now, &ImageTopics(&image))
        });
        let pending = written.await.map_err(|_| ErrorCode::CoordinatorNotAvailable)?;
        let Some(GroupResponse::OffsetCommit(response)) = pending.response().await else {
            return Err(ErrorCode::NotCoordinator);
        };
        let failed = response.topics.iter().flat_map(|topic| &topic.partitions).find(|it| it.error_code != 0);
        failed.map_or(Ok(()), |it| Err(ErrorCode::from_code(it.error_code)))
    }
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
