//! CopyGroupOffsets: commits the offsets of a restore, or else returns those for a recovery point.

use std::sync::Arc;

use coordinator::{GroupCoordinator, GroupRequest, GroupResponse};
use env::Env;
use futures::{StreamExt, TryStreamExt};
use model::{ErrorCode, LeaderEpoch, PartitionIndex, group_partition};
use remote::{GroupOffset, decode_items};
use wire::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::{CopyGroupOffsetsRequest, OffsetCommitRequest};

use super::{Caller, Groups, OFFSETS_TOPIC, TopicFilter};
use crate::coordinators::runtime::Shard;
use crate::replicas::Logs;

/// The version of OffsetCommit for restored offsets, which identifies topics by name.
const COMMIT_VERSION: i16 = 8;
const CONCURRENT_COMMITS: usize = 64;

impl<E: Env> Groups<E> {
    /// Handles CopyGroupOffsets. The request's checked groups must have no members. A request with
    /// restored offsets commits them; any other gets the next page of offsets, which is empty at
    /// the end.
    pub(crate) async fn copy_offsets(
        &self,
        logs: &Logs<E>,
        request: &CopyGroupOffsetsRequest,
    ) -> Result<Vec<GroupOffset>, ErrorCode> {
        let image = self.metadata.image();
        if request.cut_id != 0 {
            return self.noted_page(request, &image);
        }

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

        self.current_page(&shard, request, &image).await
    }

    /// Commits restored offsets as an administrator would, so their retention starts anew.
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
