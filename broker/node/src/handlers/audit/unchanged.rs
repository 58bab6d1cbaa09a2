//! The APIs that have no event of the class Changes, each with the reason.

use super::{Declaration, DeclaredChanges, Sender};

macro_rules! no_changes {
    ($($request:ident),*) => {$(
        impl DeclaredChanges for wire::$request {
            #[inline]
            fn declare(&self, _: &dyn Sender) -> Option<Declaration<'_, Self::Response>> {
                None
            }
        }
    )*};
}

// They only read.
no_changes!(
    ApiVersionsRequest,
    ConsumerGroupDescribeRequest,
    DescribeAclsRequest,
    DescribeClientQuotasRequest,
    DescribeClientsRequest,
    DescribeClusterRequest,
    DescribeConfigsRequest,
    DescribeDelegationTokenRequest,
    DescribeBrokerProblemsRequest,
    DescribeFollowerLagRequest,
    DescribeGroupsRequest,
    DescribeLogDirsRequest,
    DescribeMirrorTopicsRequest,
    DescribeProducersRequest,
    DescribeQuorumRequest,
    DescribeRemoteStorageRequest,
    DescribeResourceOwnersRequest,
    DescribeSessionRequest,
    DescribeShareGroupOffsetsRequest,
    DescribeTopicPartitionsRequest,
    DescribeTrafficRequest,
    DescribeTransactionsRequest,
    DescribeUserScramCredentialsRequest,
    ListConfigResourcesRequest,
    ListGroupsRequest,
    ListOffsetsRequest,
    ListPartitionReassignmentsRequest,
    ListRecoveryPointsRequest,
    ListTransactionsRequest,
    OffsetFetchRequest,
    OffsetForLeaderEpochRequest,
    ShareGroupDescribeRequest,
    StreamsGroupDescribeRequest
);

// Their handlers record the topics that they create.
no_changes!(FindCoordinatorRequest, MetadataRequest, StreamsGroupHeartbeatRequest);

// They have events of the class Access.
no_changes!(FetchRequest, MirrorAppendRequest, ProduceRequest, ShareFetchRequest);

// They have events of the class Logins.
no_changes!(DescribeAccessRequest, SaslAuthenticateRequest, SaslHandshakeRequest);

// The routine work of consumers and transactional producers.
no_changes!(
    AddOffsetsToTxnRequest,
    AddPartitionsToTxnRequest,
    ConsumerGroupHeartbeatRequest,
    EndTxnRequest,
    HeartbeatRequest,
    InitProducerIdRequest,
    JoinGroupRequest,
    ShareAcknowledgeRequest,
    ShareGroupHeartbeatRequest,
    StreamsGroupTopologyDescriptionUpdateRequest,
    SyncGroupRequest,
    TxnOffsetCommitRequest
);

// The routine work of nodes.
no_changes!(
    AllocateProducerIdsRequest,
    AlterBackupStateRequest,
    AlterPartitionRequest,
    AssignReplicasToDirsRequest,
    BeginQuorumEpochRequest,
    BrokerHeartbeatRequest,
    BrokerRegistrationRequest,
    CheckBackupPartitionsRequest,
    ControllerRegistrationRequest,
    CopyGroupOffsetsRequest,
    CutBackupRequest,
    LoadPackRequest,
    DeleteShareGroupStateRequest,
    EndQuorumEpochRequest,
    FetchSnapshotRequest,
    InitializeShareGroupStateRequest,
    ReadShareGroupStateRequest,
    ReadShareGroupStateSummaryRequest,
    UpdateRaftVoterRequest,
    VoteRequest,
    WriteShareGroupStateRequest
);

// The enclosed request has its own declaration.
no_changes!(EnvelopeRequest);
