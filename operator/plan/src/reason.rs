//! The reasons of status conditions and events.

use std::fmt;

macro_rules! reasons {
    ($($name:ident,)*) => {
        /// The reason of a status condition or an event.
        ///
        /// A status stores the variant's name, and users match on it, so a released variant is never renamed.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[allow(missing_docs)] // the message that accompanies a reason explains it
        pub enum Reason {
            $($name,)*
        }

        impl Reason {
            /// The reason as a status or an event has it.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(Reason::$name => stringify!($name),)*
                }
            }

            /// Reads a stored reason. Returns `None` for one that was copied from a pod, or written by another version of
            /// the operator.
            pub fn parse(stored: &str) -> Option<Self> {
                match stored {
                    $(stringify!($name) => Some(Reason::$name),)*
                    _ => None,
                }
            }
        }
    };
}

reasons! {
    // Several kinds
    Adopted, ClusterDeleted, ClusterNotFound, ClusterNotReady, CredentialsFailed, Drift, InvalidSpec,
    KafkaFails, KafkaRefuses, NoListener, NotGranted, NotPossible, Paused, Ready, ReservedName,
    SecretNotFound, TopicExists, WaitingForDeletion,

    // KafkaCluster
    AllNodesReady, AllPartitionsLed, ApiServer, AsWanted, BrokerInUse, BrokerUnreachable, CertManagerMissing,
    ConfigChanges, FeatureRefused, FeaturesChange, Fenced, FieldConflict, ForeignVolume, IdentityLost,
    ImageTooOld, InvalidCertificate, InvalidConfiguration, IssuingFailed, NameTaken, NamespaceTerminating,
    NoEnd, NodeLost, NodesNotReady, NotFenced, OrphanedVolume, PartitionsUnavailable, PartitionsWithoutLeader,
    Planned, PodRestarts, PoolTaken, QuorumChanges, RackUnknown, Rebalancing, Refused, RenewingCertificates,
    Restarting, RollStopped, Starting, Stopped, Stopping, TooFewBrokers, TooFewRacks, VolumeFull, VolumeLost,
    WaitingForApproval, WaitingForBroker, WaitingForBudget, WaitingForCertificate, WaitingForReplicas,
    WaitingForUpgrade, WaitingForWindow,

    // KafkaCluster: pods

    // KafkaCluster: listeners
    GatewayApiMissing, InvalidAddress, RouteNotAccepted, WaitingForGateway, WaitingForLoadBalancer,

    // KafkaCluster: availability and volumes
    CorrectingStorage, EnoughSpace, NotProbed, OOMKilled, PartitionsUnderMinIsr, PodRefused, QuorumLost,
    ReplicasShareNode, ResizeFailed, Resizing, Spread, StorageClassNotFound, VolumeExpanded, VolumeNearlyFull,
    VolumeNotMounted, VolumeNotProvisioned, VotersShareNode,

    // KafkaCluster: restores
    InspectingVolumes, WaitingForAdoption,

    // Reconciliations that did not finish
    InternalError, ReconcileTimeout,

    // KafkaTopic
    NameCollides, NoLeader, ReplicasChange, TopicLost, TopicReplaced, TopicTaken, TopicUnavailable,

    // KafkaUser
    AclNotGranted, AclsKept, AuthorizationDisabled, AuthorizationPending, CertificateRenewed, PasswordChanged,
    PasswordForbidden, PasswordInvalid, PasswordNotFound, RevocationFails, Revoked, SecretExists, SecretFails,
    SecretRefused, StatusUnverified, UserExists, UserTaken,

    // KafkaMirrorLink
    CopiedLink,
    AclSyncFailed, ApiServerFails, ApiServerRefuses, CorruptRecords, Diverged, FailedOver, FailingOver,
    GroupSyncFailed, InvalidConfig, NameConflict, NoTopics, OpenTransaction, Promoted, Promoting,
    RecordTooLarge, RecordsLost, RecordsSkipped, SameCluster, SecretForbidden, SecretInvalid,
    SecretNotLabelled, SourceAuthenticationFailed, SourceAuthorizationFailed, SourceChanged,
    SourceMayAcceptWrites, SourceTruncated, SourceUnavailable, SourceUnsupported, TargetAuthenticationFailed,
    TargetAuthorizationFailed, TargetRefused, TargetUnavailable, TargetUnsupported, TopicHasAnotherOrigin,
    TopicNotSelected, TopicsPending, TransactionsUnavailable, UnsupportedMessageFormat, WorkerProblem,
    WorkersFailing, WorkersStarting, WritersNotStopped,
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_reasons_are_parsed_and_unknown_ones_are_tolerated() {
        assert_eq!(Reason::WaitingForWindow.to_string(), "WaitingForWindow");
        assert_eq!(Reason::parse("WaitingForWindow"), Some(Reason::WaitingForWindow));
        assert_eq!(Reason::parse("CrashLoopBackOff"), None);
    }
}
