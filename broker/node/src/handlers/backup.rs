//! The requests for a backup or restore, and an operator's resource owners.

use env::Env;
use model::ErrorCode;
use wire::{
    AccessBackupSecretRequest, AccessBackupSecretResponse, AlterBackupStateRequest, AlterBackupStateResponse,
    AlterResourceOwnersRequest, AlterResourceOwnersResponse, ApiKey, CheckBackupPartitionsRequest,
    CheckBackupPartitionsResponse, CopyGroupOffsetsRequest, CopyGroupOffsetsResponse, CutBackupRequest,
    CutBackupResponse, DescribeResourceOwnersRequest, DescribeResourceOwnersResponse,
    ListRecoveryPointsRequest, ListRecoveryPointsResponse, ManageBackupRequest, ManageBackupResponse,
    RestoreTopicRequest, RestoreTopicResponse,
};

use super::{BrokerParts, Call};
use crate::config::ListenerRole;

/// Whether a request would change what a restore is still writing. Its connection is closed, after which every client
/// retries. Coordinators and CreateTopics have an error for that instead.
pub(super) fn must_await_restore<E: Env>(call: &Call<E>) -> bool {
    use ApiKey::*;
    const CHANGES: [ApiKey; 15] = [
        ShareFetch,
        Produce,
        InitProducerId,
        WriteTxnMarkers,
        DeleteRecords,
        DeleteTopics,
        CreatePartitions,
        AlterPartitionReassignments,
        CreateAcls,
        DeleteAcls,
        AlterClientQuotas,
        AlterUserScramCredentials,
        CreateDelegationToken,
        AlterMirrorTopics,
        MirrorAppend,
    ];
    call.node().config.remote.is_some() && CHANGES.contains(&call.head.api_key) && call.image().is_restoring()
}

/// A response with an error code and a message.
macro_rules! failed {
    ($response:ident, $code:expr, $message:expr) => {
        $response {
            error_code: $code.code(),
            error_message: Some($message.to_string()),
            ..Default::default()
        }
    };
}

/// Returns unless the request came in where nodes send theirs.
macro_rules! require_node_listener {
    ($call:ident, $response:ident) => {
        if $call.peer.listener.role == ListenerRole::Broker && !$call.may_replicate() {
            return failed!(
                $response,
                ErrorCode::ClusterAuthorizationFailed,
                "only the inter-broker listener serves this request"
            );
        }
    };
}

const NO_BUCKET: &str = "this broker has no bucket; set spec.remoteStorage, or ottla.remote.url";

pub(crate) async fn alter_state<E: Env>(
    call: Call<E>,
    request: AlterBackupStateRequest,
) -> AlterBackupStateResponse {
    let mut random = || call.node().env.random_u64();
    let decided = call
        .controller()
        .local
        .decide(|context| controller::decide_alter_backup_state(context, &request, &mut random));
    decided.await.unwrap_or_else(|error| failed!(AlterBackupStateResponse, error.code(), error))
}

pub(crate) async fn check_partitions<E: Env>(
    parts: BrokerParts<E>,
    call: Call<E>,
    request: CheckBackupPartitionsRequest,
) -> CheckBackupPartitionsResponse {
    require_node_listener!(call, CheckBackupPartitionsResponse);
    match parts.backup {
        Some(backup) if request.measures_oldest => backup.measure_partitions(&request).await,
        Some(backup) => backup.check_partitions(&request),
        None => failed!(CheckBackupPartitionsResponse, ErrorCode::InvalidRequest, NO_BUCKET),
    }
}

pub(crate) async fn cut<E: Env>(
    parts: BrokerParts<E>,
    call: Call<E>,
    request: CutBackupRequest,
) -> CutBackupResponse {
    require_node_listener!(call, CutBackupResponse);
    let Some(backup) = parts.backup else {
        return failed!(CutBackupResponse, ErrorCode::InvalidRequest, NO_BUCKET);
    };

    match Box::pin(backup.take_cut_step(&request)).await {
        Ok(partitions) => CutBackupResponse { partitions, ..Default::default() },
        Err(cause) => failed!(CutBackupResponse, ErrorCode::OperationNotAttempted, cause),
    }
}

pub(crate) async fn manage<E: Env>(
    parts: BrokerParts<E>,
    request: ManageBackupRequest,
) -> ManageBackupResponse {
    let Some(backup) = parts.backup else {
        return failed!(ManageBackupResponse, ErrorCode::InvalidRequest, NO_BUCKET);
    };

    match Box::pin(backup.manage(&request)).await {
        Ok(names) => ManageBackupResponse { names, ..Default::default() },
        Err(error) => failed!(ManageBackupResponse, error.code, error.message),
    }
}

pub(crate) async fn restore_topic<E: Env>(
    parts: BrokerParts<E>,
    call: Call<E>,
    request: RestoreTopicRequest,
) -> RestoreTopicResponse {
    let Some(backup) = parts.backup else {
        let reason = restore::reasons::NOT_ENABLED.to_owned();
        return RestoreTopicResponse {
            reason,
            ..failed!(RestoreTopicResponse, ErrorCode::InvalidRequest, NO_BUCKET)
        };
    };

    let handled = Box::pin(backup.restore_topic(&request)).await;
    if let Ok(response) = &handled
        && let Some(restore) = parts.replicas.metadata.image().topic_restore(response.topic_id)
    {
        call.trail.note_detail("recovery_point", restore.points.first().cloned().unwrap_or_default());
        call.trail.note_detail("groups", restore.groups.join(","));
    }

    handled.unwrap_or_else(|error| failed!(RestoreTopicResponse, error.code, error.message))
}

pub(crate) async fn list_points<E: Env>(
    parts: BrokerParts<E>,
    request: ListRecoveryPointsRequest,
) -> ListRecoveryPointsResponse {
    let Some(backup) = parts.backup else {
        return failed!(ListRecoveryPointsResponse, ErrorCode::InvalidRequest, NO_BUCKET);
    };

    let listed = Box::pin(backup.describe_points(&request)).await;
    listed.unwrap_or_else(|error| failed!(ListRecoveryPointsResponse, ErrorCode::InvalidRequest, error))
}

pub(crate) async fn copy_offsets<E: Env>(
    parts: BrokerParts<E>,
    call: Call<E>,
    request: CopyGroupOffsetsRequest,
) -> CopyGroupOffsetsResponse {
    require_node_listener!(call, CopyGroupOffsetsResponse);
    if parts.backup.is_none() {
        return failed!(CopyGroupOffsetsResponse, ErrorCode::InvalidRequest, NO_BUCKET);
    }
    match parts.coordinators.groups.copy_offsets(&parts.replicas.logs, &request).await {
        Ok(offsets) => {
            CopyGroupOffsetsResponse { offsets: remote::encode_items(&offsets), ..Default::default() }
        }
        Err(code) => failed!(CopyGroupOffsetsResponse, code, code),
    }
}

pub(crate) async fn access_secret<E: Env>(
    parts: BrokerParts<E>,
    call: Call<E>,
    request: AccessBackupSecretRequest,
) -> AccessBackupSecretResponse {
    require_node_listener!(call, AccessBackupSecretResponse);
    let Some(backup) = parts.backup else {
        return failed!(AccessBackupSecretResponse, ErrorCode::InvalidRequest, NO_BUCKET);
    };

    if request.is_write {
        call.memory.keep_for_response(0);
    }

    match Box::pin(backup.access_secret(request)).await {
        Ok(ciphertext) => AccessBackupSecretResponse { ciphertext, ..Default::default() },
        Err(error) => failed!(AccessBackupSecretResponse, error.code, error.message),
    }
}

pub(crate) async fn describe_owners<E: Env>(
    call: Call<E>,
    request: DescribeResourceOwnersRequest,
) -> DescribeResourceOwnersResponse {
    require_node_listener!(call, DescribeResourceOwnersResponse);
    controller::describe_resource_owners(&call.image(), &request)
}

pub(crate) async fn alter_owners<E: Env>(
    call: Call<E>,
    request: AlterResourceOwnersRequest,
) -> AlterResourceOwnersResponse {
    require_node_listener!(call, AlterResourceOwnersResponse);
    let decided =
        call.decide(&request, |context| controller::decide_alter_resource_owners(context, &request));
    decided.await.unwrap_or_else(|error| failed!(AlterResourceOwnersResponse, error.code(), error))
}
