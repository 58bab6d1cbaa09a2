//! DescribeRemoteStorage: this broker's bucket, its replicas in it, and the backup. It sends no request to the bucket.

use std::collections::BTreeSet;

use env::Env;
use image::BackupKey;
use model::TopicPartition;
use security::acl::Operation::{Alter, Describe};
use security::acl::ResourceType::Topic;
use wire::describe_remote_storage_response::DescribedRemoteReplica;
use wire::{DescribeRemoteStorageRequest, DescribeRemoteStorageResponse};

use super::{BrokerParts, Call};
use crate::remote::{RemoteError, RemoteView};

const PAGE_REPLICA_COUNT_MAX: usize = 1000;
const DETAIL_BYTES_MAX: usize = 1000;

pub(crate) async fn describe<E: Env>(
    BrokerParts { replicas, backup, .. }: BrokerParts<E>,
    call: Call<E>,
    request: DescribeRemoteStorageRequest,
) -> DescribeRemoteStorageResponse {
    let mut response = DescribeRemoteStorageResponse::default();
    let Some(remote) = &replicas.remote else { return response };
    response.has_bucket = true;
    response.is_enabled = call.node().configs(&call.image()).is_tiering_enabled();

    let access = call.access();
    let is_first_page = request.first_topic.is_empty();
    let with_bucket = is_first_page && access.as_ref().is_none_or(|access| access.has_on_cluster(Describe));
    if with_bucket {
        response.backup = backup.as_ref().map(|it| it.backup_status());
        response.restore = backup.as_ref().and_then(|it| it.restore_status());
        response.has_started_empty = call.image().backup_value(BackupKey::RestoreFoundNothing) == Some(true);

        let may_describe = |topic: &str| {
            access.as_ref().is_none_or(|it| it.has_on_cluster(Alter) || it.reveals(Describe, Topic, topic))
        };
        response.retention_holds =
            backup.as_ref().map(|it| it.retention_holds(&call.image())).unwrap_or_default();
        response.retention_holds.retain(|it| may_describe(&it.topic));
        response.topic_restores = backup.map(|it| it.topic_restore_statuses()).unwrap_or_default();
        response.topic_restores.retain(|it| may_describe(&it.topic) && may_describe(&it.source));

        let status = remote.ownership.status();
        response.url = Some(status.url);
        response.is_checked = status.is_checked;
        response.generation = status.generation.map_or(-1, i64::from);
        (response.reason, response.detail) = fields(status.problem.as_ref());
    }

    let topics: Option<BTreeSet<_>> = request.topics.as_ref().map(|topics| topics.iter().collect());
    for partition in replicas.logs.table.all() {
        let topic_partition = &partition.topic_partition;
        let is_visible =
            || access.as_ref().is_none_or(|access| access.reveals(Describe, Topic, &topic_partition.topic));
        let is_listed = !response.has_more
            && (&topic_partition.topic, topic_partition.partition.0)
                >= (&request.first_topic, request.first_partition)
            && topics.as_ref().is_none_or(|topics| topics.contains(&topic_partition.topic))
            && is_visible();

        let Some(view) = (is_listed || with_bucket).then(|| remote.view(&partition)).flatten() else {
            continue;
        };

        if with_bucket && view.problem.is_some() {
            response.partition_problem_count += 1;
            if response.partition_reason.is_empty() && is_visible() {
                let (reason, detail) = fields(view.problem.as_ref());
                response.partition_reason = reason;
                response.partition_detail = format!("partition {topic_partition}: {detail}");
            }
        }

        if is_listed && response.replicas.len() == PAGE_REPLICA_COUNT_MAX {
            response.has_more = true;
        } else if is_listed {
            response.replicas.push(replica(topic_partition, &view));
        }
    }
    response
}

fn replica(partition: &TopicPartition, view: &RemoteView) -> DescribedRemoteReplica {
    let (reason, detail) = fields(view.problem.as_ref());
    DescribedRemoteReplica {
        topic: partition.topic.clone(),
        partition: partition.partition.0,
        is_leader: view.is_leader,
        is_tiered: view.is_tiered,
        log_start_offset: view.log_start_offset.0,
        local_start_offset: view.local_start_offset.0,
        local_bytes: view.local_bytes as i64,
        uploaded_end_offset: view.uploaded_end.map_or(-1, |end| end.0),
        remote_bytes: view.remote_bytes.map_or(-1, |bytes| bytes as i64),
        lag_bytes: view.lag_bytes as i64,
        lag_ms: view.lag.as_millis() as i64,
        reason,
        detail,
    }
}

/// The reason and the message, which are empty without a problem.
fn fields(problem: Option<&RemoteError>) -> (String, String) {
    let Some(RemoteError { kind, message, .. }) = problem else { return Default::default() };
    (kind.name().to_owned(), message[..message.floor_char_boundary(DETAIL_BYTES_MAX)].to_owned())
}
