//! The permissions of requests that concern the cluster as a whole, including all requests between nodes.

use controller::ApiError;
use model::ErrorCode;
use security::acl::Operation::{self, Alter, AlterConfigs, ClusterAction, Describe, DescribeConfigs};
use security::acl::ResourceType;
use wire::alter_partition_reassignments_response::{
    ReassignablePartitionResponse, ReassignableTopicResponse,
};
use wire::alter_replica_log_dirs_response::{
    AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult,
};
use wire::frame::Listener;
use wire::list_partition_reassignments_response::{OngoingPartitionReassignment, OngoingTopicReassignment};

use super::{Access, RequiredRights, Verdict};

/// The first DescribeLogDirs and ElectLeaders responses with an error code of their own.
const LOG_DIRS_ERROR_VERSION: i16 = 3;
const ELECTION_ERROR_VERSION: i16 = 1;

fn require<R>(access: &Access, operation: Operation, denial: impl FnOnce(ApiError) -> R) -> Verdict<R> {
    Verdict::allow_if(access.check_cluster(operation), || {
        denial(access.denial(operation, ResourceType::Cluster))
    })
}

/// `Request: Operation`, for a response with a top-level error code and optionally the named message field; or
/// `Request: Operation => function` that builds the response from the request and the error.
macro_rules! on_cluster {
    ($request:ident: $operation:ident => $denial:expr) => {
        impl RequiredRights for wire::$request {
            fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
                let denial: fn(&Self, ApiError) -> Self::Response = $denial;
                require(access, $operation, |error| denial(self, error))
            }
        }
    };
    ($request:ident: $operation:ident $(, $message:ident)?) => {
        on_cluster!($request: $operation => |_, error| {
            type Response = <wire::$request as wire::Request>::Response;
            Response { error_code: error.code.code(), $($message: Some(error.message),)? ..Default::default() }
        });
    };
}

on_cluster!(VoteRequest: ClusterAction);
on_cluster!(BeginQuorumEpochRequest: ClusterAction);
on_cluster!(EndQuorumEpochRequest: ClusterAction);
on_cluster!(FetchSnapshotRequest: ClusterAction);
on_cluster!(UpdateRaftVoterRequest: ClusterAction);
on_cluster!(BrokerRegistrationRequest: ClusterAction);
on_cluster!(BrokerHeartbeatRequest: ClusterAction);
on_cluster!(ControllerRegistrationRequest: ClusterAction, error_message);
on_cluster!(AlterPartitionRequest: ClusterAction);
on_cluster!(AssignReplicasToDirsRequest: ClusterAction);
on_cluster!(AllocateProducerIdsRequest: ClusterAction);
on_cluster!(AlterBackupStateRequest: ClusterAction, error_message);
on_cluster!(CheckBackupPartitionsRequest: ClusterAction, error_message);
on_cluster!(CopyGroupOffsetsRequest: ClusterAction, error_message);
on_cluster!(LoadPackRequest: ClusterAction, error_message);
on_cluster!(CutBackupRequest: ClusterAction, error_message);
on_cluster!(DescribeResourceOwnersRequest: ClusterAction, error_message);
on_cluster!(AlterResourceOwnersRequest: ClusterAction, error_message);
on_cluster!(AccessBackupSecretRequest: ClusterAction, error_message);
// The enclosed request is then authorized as its client's.
on_cluster!(EnvelopeRequest: ClusterAction);

on_cluster!(DescribeQuorumRequest: Describe, error_message);
on_cluster!(DescribeTrafficRequest: Describe, error_message);
on_cluster!(DescribeBrokerProblemsRequest: Describe, error_message);
on_cluster!(DescribeFollowerLagRequest: Describe, error_message);
on_cluster!(ManageBackupRequest: Alter, error_message);
on_cluster!(RestoreTopicRequest: Alter, error_message);
on_cluster!(ListRecoveryPointsRequest: Describe, error_message);
on_cluster!(AddRaftVoterRequest: Alter, error_message);
on_cluster!(RemoveRaftVoterRequest: Alter, error_message);
on_cluster!(UnregisterBrokerRequest: Alter, error_message);
on_cluster!(UnregisterControllerRequest: Alter, error_message);
on_cluster!(UpdateFeaturesRequest: Alter, error_message);
on_cluster!(ListConfigResourcesRequest: DescribeConfigs);

/// DESCRIBE on the cluster, and on each topic of the filter. The handler hides other topics before it fills a page.
impl RequiredRights for wire::DescribeClientsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied_type = if !access.check_cluster(Describe) {
            ResourceType::Cluster
        } else if !self
            .topics
            .iter()
            .flatten()
            .all(|topic| access.check(Describe, ResourceType::Topic, topic))
        {
            ResourceType::Topic
        } else {
            return Verdict::Allow;
        };

        let (error_code, error_message) = access.denial(Describe, denied_type).fields();
        Verdict::Deny(wire::DescribeClientsResponse { error_code, error_message, ..Default::default() })
    }
}

/// The schema registry needs no right for it, so that it has none on the cluster.
impl RequiredRights for wire::DescribeAccessRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if access.requester.principal().is_registry() {
            return Verdict::Allow;
        }
        require(access, Describe, |error| {
            let (error_code, error_message) = error.fields();
            wire::DescribeAccessResponse { error_code, error_message, ..Default::default() }
        })
    }
}

on_cluster!(DescribeAclsRequest: Describe, error_message);
on_cluster!(CreateAclsRequest: Alter => controller::failed_acl_creation);
on_cluster!(DeleteAclsRequest: Alter => controller::failed_acl_deletion);
on_cluster!(DescribeClientQuotasRequest: DescribeConfigs => |_, error| controller::failed_quota_description(error));
on_cluster!(AlterClientQuotasRequest: AlterConfigs => controller::failed_quota_alteration);
on_cluster!(DescribeUserScramCredentialsRequest: Describe => controller::failed_scram_description);
on_cluster!(AlterUserScramCredentialsRequest: Alter => controller::failed_scram_alteration);

on_cluster!(AlterPartitionReassignmentsRequest: Alter => |request, error| {
    let (error_code, error_message) = error.fields();
    let responses = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| ReassignablePartitionResponse {
            partition_index: partition.partition_index,
            error_code,
            error_message: None,
        });
        ReassignableTopicResponse { name: topic.name.clone(), partitions: partitions.collect() }
    });
    let responses = responses.collect();
    wire::AlterPartitionReassignmentsResponse { error_code, error_message, responses, ..Default::default() }
});

on_cluster!(ListPartitionReassignmentsRequest: Describe => |request, error| {
    let (error_code, error_message) = error.fields();
    let empty = |index: &i32| OngoingPartitionReassignment { partition_index: *index, ..Default::default() };
    let topics = request.topics.iter().flatten().map(|topic| OngoingTopicReassignment {
        name: topic.name.clone(),
        partitions: topic.partition_indexes.iter().map(empty).collect(),
    });
    wire::ListPartitionReassignmentsResponse { error_code, error_message, topics: topics.collect(), ..Default::default() }
});

on_cluster!(AlterReplicaLogDirsRequest: Alter => |request, error| {
    let failed = |index: &i32| AlterReplicaLogDirPartitionResult { partition_index: *index, error_code: error.code.code() };
    let results = request.dirs.iter().flat_map(|dir| &dir.topics).map(|topic| AlterReplicaLogDirTopicResult {
        topic_name: topic.name.clone(),
        partitions: topic.partitions.iter().map(failed).collect(),
    });
    wire::AlterReplicaLogDirsResponse { results: results.collect(), ..Default::default() }
});

/// DESCRIBE on the cluster for the bucket, and on a topic for its replicas. The handler checks both, before it fills a page.
impl RequiredRights for wire::DescribeRemoteStorageRequest {
    fn authorize(&mut self, _: &Access) -> Verdict<Self::Response> {
        Verdict::Allow
    }
}

impl RequiredRights for wire::DescribeLogDirsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        require(access, Describe, |error| {
            let error = if access.version >= LOG_DIRS_ERROR_VERSION { error.code } else { ErrorCode::None };
            wire::DescribeLogDirsResponse { error_code: error.code(), ..Default::default() }
        })
    }
}

impl RequiredRights for wire::ElectLeadersRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        require(access, Alter, |error| {
            let response = controller::failed_election(self, error.code, &error.message);
            match access.version {
                ELECTION_ERROR_VERSION.. => response,
                _ => wire::ElectLeadersResponse { error_code: ErrorCode::None.code(), ..response },
            }
        })
    }
}

/// Every client may list the brokers, but listing the controllers needs ALTER.
impl RequiredRights for wire::DescribeClusterRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if access.listener == Listener::Controller && !access.check_cluster(Alter) {
            let ApiError { code, message } = access.denial(Alter, ResourceType::Cluster);
            return Verdict::Deny(wire::DescribeClusterResponse {
                error_code: code.code(),
                error_message: Some(message),
                ..Default::default()
            });
        }
        Verdict::amend(|response: &mut Self::Response, access| {
            access.restrict_cluster(&mut response.cluster_authorized_operations)
        })
    }
}

macro_rules! needs_no_rights {
    ($($request:ident),*) => {$(
        impl RequiredRights for wire::$request {
            fn authorize(&mut self, _: &Access) -> Verdict<Self::Response> {
                Verdict::Allow
            }
        }
    )*};
}

needs_no_rights!(ApiVersionsRequest, DescribeSessionRequest, SaslHandshakeRequest, SaslAuthenticateRequest);
// A principal needs none for its own tokens. The handlers check those for the tokens of others.
needs_no_rights!(
    CreateDelegationTokenRequest,
    RenewDelegationTokenRequest,
    ExpireDelegationTokenRequest,
    DescribeDelegationTokenRequest
);
