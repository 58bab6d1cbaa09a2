//! The reasons of status conditions and events.
//!
//! Their groups and doc comments become `docs/reference/conditions.md`, so links are relative to that page.

#[cfg(test)]
mod page;

use std::fmt;

macro_rules! reasons {
    ($($group:literal { $($(#[doc = $meaning:literal])+ $name:ident,)+ })+) => {
        /// Each group's heading, with the name and the meaning of its reasons.
        #[cfg(test)]
        const GROUPS: &[(&str, &[(&str, &str)])] =
            &[$(($group, &[$((stringify!($name), concat!($($meaning),+)),)+]),)+];

        /// The reason of a status condition or an event.
        ///
        /// A status stores the variant's name, and users match on it, so a released variant is never renamed.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Reason {
            $($($(#[doc = $meaning])+ $name,)+)+
        }

        impl Reason {
            /// The reason as a status or an event has it.
            pub fn as_str(self) -> &'static str {
                match self {
                    $($(Reason::$name => stringify!($name),)+)+
                }
            }

            /// Reads a stored reason. Returns `None` for one that was copied from a pod, or written by another version of
            /// the operator.
            pub fn parse(stored: &str) -> Option<Self> {
                match stored {
                    $($(stringify!($name) => Some(Reason::$name),)+)+
                    _ => None,
                }
            }
        }
    };
}

reasons! {
    "Several kinds" {
        /// The resource's `KafkaCluster` is being deleted.
        ClusterDeleted,
        /// The resource waits for a `KafkaCluster` that does not exist.
        ClusterNotFound,
        /// The resource waits for its cluster, a listener's address or CA, or a link's credentials.
        ClusterNotReady,
        /// The resource's cluster [is stopped](../operations/stop-and-start.md). `Ready` is `True`, unless a deletion waits.
        ClusterStopped,
        /// A user's credentials could not be generated, or the `KafkaUser` of a link's workers is stalled.
        CredentialsFailed,
        /// A topic or user was changed directly in Kafka. As a topic's condition:
        /// [`drift`](../concepts/topics.md#drift) keeps the change, and `Ready` stays `True`.
        Drift,
        /// A reconciliation [hit a bug](../runbooks/stuck-operator.md).
        InternalError,
        /// The spec breaks a rule that the CRDs do not enforce, or this operator cannot parse it. Correct the
        /// named field.
        InvalidSpec,
        /// A request to Kafka failed. The operator retries.
        KafkaFails,
        /// Kafka rejected the spec. The message has its error.
        KafkaRefuses,
        /// The operator [cannot list a watched namespace](../runbooks/alerts.md#ottlaoperatorcontrollernotrunning)
        /// that has the resource's cluster, or may have another resource for its topic, user or subject.
        NamespaceNotListed,
        /// No listener, or not the one in `spec.listener`, accepts this user or these workers.
        NoListener,
        /// The cluster's `topicNamespaces`, `userNamespaces` or `mirrorNamespaces` does not cover this
        /// namespace or name.
        NotGranted,
        /// The spec has fewer partitions than the topic, or names another principal than the user owns.
        NotPossible,
        /// A cluster's changes are [paused](../operations/changes.md#pause-defer-or-revert), or a link or connector has `state: Paused`.
        Paused,
        /// The resource matches its spec. A link is copying.
        Ready,
        /// A reconciliation [exceeded its deadline](../runbooks/stuck-operator.md).
        ReconcileTimeout,
        /// A Secret that a listener, a link or a `KafkaConnect` names does not exist.
        SecretNotFound,
        /// Kafka already has a topic of this name. A `KafkaTopic` can [adopt
        /// it](../operations/adopt.md#adopt-a-topic). For a link, delete it on the target or exclude it.
        TopicExists,
        /// Kubernetes is still deleting objects of a previous resource with this name.
        WaitingForDeletion,
        /// The Kubernetes node of a pod [is not ready, or does not confirm its termination](../concepts/workloads.md#lost-nodes).
        /// The message has the command to use if that node never returns.
        NodeLost,
        /// The brokers do not enforce the cluster's `topicPolicies` yet. Until they do, the operator creates,
        /// changes and deletes no topic.
        PoliciesPending,
        /// A [topic policy](../concepts/topic-policies.md) refuses a topic or its change. The operator retries. On a
        /// cluster it is only a warning that existing topics violate a policy.
        PolicyViolation,
        /// A named Secret lacks [the label](../reference/security.md#which-secrets-a-resource-may-read) that admits it.
        SecretNotLabelled,
    }

    "Cluster health" {
        /// The named brokers only log what ACLs deny, and allow everything. Finish [turning authorization
        /// on](../operations/secure-a-cluster.md#turn-on-authorization).
        AclsNotEnforced,
        /// Clients can read and write, and no node is down.
        AllNodesReady,
        /// Clients can read and write, although a node is down.
        AllPartitionsLed,
        /// Every replica is in its ISR.
        AllReplicasInSync,
        /// A broker of a later release reports a problem that this operator has no reason for. The message has it.
        BrokerProblem,
        /// The named brokers [send records directly](../concepts/zones.md#replication-through-the-bucket), because the
        /// bucket or a follower's broker keeps failing. No client fails, but the traffic between zones costs money.
        BucketTransportBypassed,
        /// A topic has `ottla.transport: bucket`, and the named brokers have no bucket transport. Set `spec.bucketTransport`.
        BucketTransportDisabled,
        /// No broker is in the zone of a topic's [`ottla.leader.zone`](../concepts/zones.md#leaders-in-the-producers-zone).
        /// Correct the config.
        LeaderZoneUnknown,
        /// The brokers do not have the newest subnets of the [clients' zones](../concepts/zones.md#consumers-read-in-their-zone),
        /// or none is reachable. The operator retries.
        ClientZonesPending,
        /// No Node shows a zone and an address. Label the Nodes, or set `spec.rack.clientZones.subnets`.
        NoClientZones,
        /// The operator cannot list the Nodes, so the brokers keep the subnets that they have. The message has the error.
        NodesNotListed,
        /// The Nodes' subnets exceed the 32,767 characters of a config, even when merged. List wider ones in
        /// `spec.rack.clientZones.subnets`.
        TooManySubnets,
        /// The named brokers run without [`Fsync`](../concepts/durability.md), and others with it. This ends with the
        /// rolling restart that changes `spec.durability`.
        DurabilityDiffers,
        /// This area of reconciliation has no work and no problem.
        AsWanted,
        /// `spec.config` has [authorizer keys](../operations/secure-a-cluster.md#super-users) that have no
        /// effect. `ConfigurationReady` stays `True`.
        ConfigIgnored,
        /// No PVC is nearly full.
        EnoughSpace,
        /// A Kerberos listener does not have all its addresses yet, so its keytab cannot be checked.
        HostsUnknown,
        /// A listener's keytab lacks the principals in `status.listeners[].missingPrincipals`. Add their keys to its
        /// Secret. `Ready` stays `True`.
        MissingPrincipals,
        /// Every pod can log in with its ServiceAccount, and ACLs are not enforced or allow something to `User:*`.
        /// `Ready` stays `True`.
        OpenToAllPods,
        /// The [NetworkPolicy](../concepts/listeners.md#network-policy) admits everyone to a listener without a login. `Ready`
        /// stays `True`.
        OpenWithoutLogin,
        /// The same, because the policy is from an older operator. It is [narrowed](../concepts/listeners.md#narrowing-the-policy)
        /// once you approve `status.plan`. `Ready` stays `True`.
        OpenSinceUpgrade,
        /// The operator cannot read or store the API server's [signing keys](../operations/use-service-accounts.md#signing-keys).
        /// The brokers keep those that they have, and refuse tokens of a newer key.
        SigningKeysStale,
        /// No broker is running, or none is ready.
        NodesNotReady,
        /// No broker has responded yet, so the condition is `Unknown`.
        NotProbed,
        /// The named partitions have too few in-sync replicas for `acks=all`.
        PartitionsUnderMinIsr,
        /// No in-sync replica of the named partitions responds.
        PartitionsWithoutLeader,
        /// The named brokers' [producer ids](../concepts/memory.md#producer-ids) leave no room for a deployment that
        /// replaces all producers. Raise the memory limit.
        ProducerIdsAboveHalf,
        /// The named brokers refuse new producers, because their [memory for producer ids](../concepts/memory.md#producer-ids)
        /// is full.
        ProducerIdsRefused,
        /// No majority of the controllers is in contact. See [An unavailable
        /// cluster](../runbooks/unavailable-cluster.md).
        QuorumLost,
        /// The named brokers are catching up, or do not respond.
        ReplicasBehind,
        /// One Kubernetes node runs several replicas of a partition.
        ReplicasShareNode,
        /// A broker cannot copy from a leader. The message has [the cause](../operations/networks.md#a-replica-stays-behind).
        ReplicationFailing,
        /// No Kubernetes node runs a majority of the voters or several replicas of a partition.
        Spread,
        /// A PVC is [80% full](../runbooks/full-disk.md).
        VolumeNearlyFull,
        /// One Kubernetes node runs a majority of the voters.
        VotersShareNode,
    }

    "Clusters that change" {
        /// A StatefulSet or an unbound PVC is being replaced. Running pods stay.
        CorrectingStorage,
        /// A level in `spec.features` is about to be set.
        FeaturesChange,
        /// The broker in `spec.fencedBroker` is stopped.
        Fenced,
        /// The pods of a new cluster check whether existing volumes hold data.
        InspectingVolumes,
        /// The storage driver is applying a VolumeAttributesClass.
        ModifyingVolume,
        /// A voter is being added to or removed from the metadata quorum.
        QuorumChanges,
        /// Partitions are being reassigned.
        Rebalancing,
        /// A pod of the schema registry has not read the topic `_schemas` yet. If that lasts, its log has the cause.
        RegistryStarting,
        /// Certificates are being rotated. The message names the node that has not loaded them yet.
        RenewingCertificates,
        /// A local volume is lost or empty, and [`storage.autoReplace`](../operations/replace-a-volume.md#local-volumes) waits
        /// for its return, or for a Kubernetes node without another replica.
        ReplacingVolume,
        /// A PVC is being expanded.
        Resizing,
        /// A rolling restart is in progress.
        Restarting,
        /// A pod is starting.
        Starting,
        /// `spec.state` is `Stopped`. The pods are gone, and the PVCs are kept. A connector has no tasks.
        Stopped,
        /// `spec.state` is `Stopped`, and the pods are terminating.
        Stopping,
    }

    "Clusters that wait" {
        /// The namespace is being deleted.
        NamespaceTerminating,
        /// The schema registry waits for its certificates or its load balancer, for the cluster's held changes, or for brokers
        /// with stricter security settings to restart.
        RegistryPending,
        /// The plan needs an [approval](../operations/changes.md#require-approval). The message has the command.
        WaitingForApproval,
        /// Reassignment starts when the named broker is ready.
        WaitingForBroker,
        /// The PDB does not allow an eviction now: a drain is in progress, or a pod is not ready.
        WaitingForBudget,
        /// A listener has no certificate yet, or its issuer has not added a new host. The brokers keep their
        /// previous addresses.
        WaitingForCertificate,
        /// No Gateway has accepted the routes. Check that it exists and supports their kind.
        WaitingForGateway,
        /// A load balancer has no address. Check the Service's events, and that a load balancer controller
        /// runs.
        WaitingForLoadBalancer,
        /// A new listener for ServiceAccounts has no [signing keys](../operations/use-service-accounts.md#signing-keys),
        /// because the operator cannot read them from the API server.
        WaitingForSigningKeys,
        /// No OpenShift router has admitted a listener's Routes. Check that an IngressController selects them.
        WaitingForRouter,
        /// A restart or a cluster stop waits for replicas or controllers to catch up.
        WaitingForReplicas,
        /// Another cluster is being upgraded to the new image first.
        WaitingForUpgrade,
        /// The plan waits for a [maintenance window](../operations/changes.md#pause-defer-or-revert).
        WaitingForWindow,
    }

    "Cluster problems" {
        /// A request to the API server failed.
        ApiServer,
        /// A broker that is to be removed still has replicas, and `rebalance.mode` is `"Off"`.
        BrokerInUse,
        /// A ready broker does not respond to the operator. Check for a NetworkPolicy between them.
        BrokerUnreachable,
        /// [Another PDB](../operations/drain-or-fence.md#your-own-budgets) selects a pod too, so it cannot be evicted.
        BudgetConflict,
        /// A listener has an `issuerRef`, and cert-manager is not installed.
        CertManagerMissing,
        /// The active controller rejected a level in `spec.features`, or groups still use a feature that a rollback
        /// would remove. See the message.
        FeatureRefused,
        /// Another field manager owns a field that the operator needs. See [Edits to managed
        /// objects](../concepts/operator.md#edits-to-managed-objects).
        FieldConflict,
        /// A PVC holds another cluster's data, or a node has more PVCs with data than `storage.volumes`. See
        /// [Existing PVCs](../concepts/volumes.md#existing-pvcs).
        ForeignVolume,
        /// The CRD of a listener's route kind is not installed.
        GatewayApiMissing,
        /// The Secret that holds the cluster ID is corrupt.
        IdentityLost,
        /// The brokers' image [lacks a feature](upgrade-notes.md) that the spec or a `KafkaUser` uses. Set `spec.image`.
        ImageTooOld,
        /// A load balancer reports neither a DNS name nor an IP address. Check its controller.
        InvalidAddress,
        /// A listener's certificate is [unusable](../operations/certificates.md#use-your-own-certificates), or the Secret of
        /// a CA is corrupt. The brokers keep their certificates.
        InvalidCertificate,
        /// A key in `spec.config` is [rejected](../operations/changes.md#change-the-broker-configuration).
        InvalidConfiguration,
        /// The Secret of a Kerberos listener holds no keytab with an AES key. The brokers keep their keys.
        InvalidKeytab,
        /// The Secret with the key of delegation tokens is missing or has changed while nodes use the key. Restore it.
        TokenKeyLost,
        /// A key or certificate could not be generated. The operator retries.
        IssuingFailed,
        /// An object with a name that the cluster needs exists and has another owner. See [Existing
        /// PVCs](../concepts/volumes.md#existing-pvcs).
        NameTaken,
        /// An `Active` entry of `spec.bootstrapServices` [cannot be
        /// switched](../migrate/keep-clients.md#the-address) to this cluster yet. The Service is unchanged.
        ServiceNotAdopted,
        /// Reconciliation does not converge. This is a bug in the operator; please report it.
        NoEnd,
        /// The pod's image does not support `spec.fencedBroker`.
        NotFenced,
        /// A container was [killed for lack of memory](../runbooks/pod-not-starting.md#out-of-memory).
        OOMKilled,
        /// A PVC with this cluster's label holds data, and no pool uses it. See [Existing
        /// PVCs](../concepts/volumes.md#existing-pvcs).
        OrphanedVolume,
        /// A restart would make [partitions with no spare
        /// replica](../concepts/operator.md#partitions-with-no-spare-replica) unavailable.
        PartitionsUnavailable,
        /// A quota or an admission rule [refuses a pod](../runbooks/pod-not-starting.md). The message has the
        /// error.
        PodRefused,
        /// A pool reuses the name or node IDs of a removed pool that still exists, or its `storage.class`
        /// changed although a PVC is bound.
        PoolTaken,
        /// A broker's Kubernetes node lacks the label named in `spec.rack`.
        RackUnknown,
        /// The API server rejected a request, or a quota would reject a restarted pod. The message has the
        /// error.
        Refused,
        /// A pod of the schema registry cannot be created, scheduled or started. The message has Kubernetes' reason and
        /// the error.
        RegistryFailing,
        /// A PVC [is not expanded](../runbooks/volume-problems.md#a-volume-is-not-expanded).
        ResizeFailed,
        /// A pod did not become ready after its restart. The remaining pods keep running unchanged.
        RollStopped,
        /// A listener has the type `route`, and the API server does not serve OpenShift's Routes.
        RouteApiMissing,
        /// The Gateway rejected a route or its backend. Correct `gateway.parentRefs`, or the Gateway's listeners.
        RouteNotAccepted,
        /// OpenShift's router rejected a Route, usually because an older Route has its host.
        RouteNotAdmitted,
        /// The pool's [StorageClass](../runbooks/volume-problems.md#the-storage-class-is-wrong) does not exist,
        /// or there is no default.
        StorageClassNotFound,
        /// A topic has more replicas than brokers would remain. Lower its replication factor, or keep the
        /// brokers.
        TooFewBrokers,
        /// Removing a broker would leave a partition in fewer racks. Keep a broker there, lower the replication
        /// factor, or use `ottla reassign`.
        TooFewRacks,
        /// An I/O error of a volume has [stopped a node](../runbooks/volume-problems.md#a-volume-has-failed). The
        /// message names the PVC.
        VolumeFailed,
        /// A PVC [takes no more records](../runbooks/full-disk.md), or lacks the space for a partition that is
        /// to be moved to it.
        VolumeFull,
        /// A node that has had data has an empty or a lost volume. Bind the original, or [replace
        /// it](../operations/replace-a-volume.md).
        VolumeLost,
        /// A PVC does not get [its VolumeAttributesClass](../runbooks/volume-problems.md#a-volume-is-not-modified).
        VolumeNotModified,
        /// A volume [cannot be attached or mounted](../runbooks/volume-problems.md#a-volume-is-not-mounted).
        VolumeNotMounted,
        /// The storage driver [creates no volume](../runbooks/volume-problems.md).
        VolumeNotProvisioned,
        /// A PVC was deleted, and its volume goes when its pod terminates. [Keep the
        /// volume](../runbooks/volume-problems.md#a-pvc-is-terminating) before that.
        VolumeTerminating,
        /// The volumes of a new cluster hold data. The message has the command that [adopts
        /// them](../backup/restore-a-cluster.md#restore-from-volumes-alone).
        WaitingForAdoption,
    }

    "Tiered storage" {
        /// The credentials lack the right to read, write, list or delete objects.
        BucketAccessDenied,
        /// The store has no conditional writes, so nothing is uploaded. Use another store.
        BucketIgnoresConditions,
        /// The bucket does not exist. Create it, or correct `spec.remoteStorage.url`.
        BucketNotFound,
        /// This cluster only reads the bucket. Give it its own prefix, or [take the bucket
        /// over](../backup/restore-a-cluster.md#take-over-a-bucket).
        BucketOwnedByOtherCluster,
        /// The store [does not respond](../concepts/tiered-storage.md#when-the-store-is-down), or responds with errors.
        BucketUnreachable,
        /// The credentials are missing, or the store rejects them.
        InvalidBucketCredentials,
        /// A partition's log contradicts the bucket, as after a restore of older volumes. Its uploads wait for [a
        /// takeover](../backup/restore-a-cluster.md#take-over-a-bucket).
        RemoteLogConflict,
        /// An object is missing or corrupt. Restore it, and run `ottla remote verify`.
        RemoteRecordsMissing,
        /// The spec would [strand the records in the bucket](../backup/back-up.md#manage-the-bucket), so no pod gets it.
        RemoteStorageInUse,
        /// The cluster lacks `spec.remoteStorage`, or `ottla.remote.version: 2` in `spec.features`. A `KafkaTopic`
        /// with `remote.storage.enable` waits with this reason.
        RemoteStorageNotEnabled,
    }

    "Backup and restore" {
        /// The backup has several topics with this name. Choose one with `spec.restore.topicId` of the `KafkaTopic`.
        AmbiguousTopic,
        /// A takeover has found that the bucket's owner still runs. Use another prefix, or stop that
        /// cluster and confirm the takeover with the `spec.remoteStorage.takeoverGeneration` in the message.
        BucketInUse,
        /// A group in `spec.restore.groups` of a `KafkaTopic` has members. Stop them.
        GroupNotEmpty,
        /// The brokers cannot restore the topic with this spec. The message says why.
        InvalidRestore,
        /// The backup is on, and its first recovery point is not complete yet.
        NoRecoveryPoint,
        /// No recovery point was completed for three intervals, and at least five minutes. The message has the cause,
        /// such as an open transaction.
        RecoveryPointDelayed,
        /// The newest recovery point [lacks the last records](../runbooks/alerts.md#kafkabackupincomplete) of unavailable
        /// partitions.
        RecoveryPointIncomplete,
        /// The bucket has no such point, or the point has no such topic. Correct `spec.restore` or `spec.remoteStorage`.
        RecoveryPointNotFound,
        /// No recovery point [was verified](../runbooks/alerts.md#kafkabackupnotverified) for three intervals of the
        /// verification, and at least three hours.
        RecoveryPointNotVerified,
        /// The backup has newer records, written after an earlier restore or takeover. Remove the old choice from
        /// `spec.restore`, or confirm it with `spec.remoteStorage.takeoverGeneration`, for a topic with `spec.restore.supersedes`.
        RecoveryPointSuperseded,
        /// The cluster was restored from a backup, and is no drill. On a `KafkaTopic`, it is the event of a finished restore.
        RestoreComplete,
        /// A volume is too small for the restored topics. Raise `storage.size`.
        RestoreDiskFull,
        /// The cluster is [a drill](../backup/restore-a-cluster.md#run-a-drill). Its links and Connect workers
        /// wait with this reason.
        RestoreDrill,
        /// `spec.restore` has no effect, because the cluster was created without it. `Ready` stays `True`.
        RestoreIgnored,
        /// `spec.restore` was removed before the restore was complete. Put it back.
        RestoreNotConfigured,
        /// The cluster [is being restored](../backup/restore-a-cluster.md). Its other resources wait with this reason.
        /// A `KafkaTopic` also has it during [its own restore](../backup/restore-a-topic.md), and so does a scale-down
        /// that waits for one.
        Restoring,
        /// The cluster [stopped without a last recovery point](../operations/stop-and-start.md#with-a-backup). Keep its
        /// PVCs.
        StoppedWithoutBackup,
        /// `spec.state` is `Stopped`, and the pods run until a last recovery point is written, for at most five minutes.
        WaitingForBackup,
        /// A new cluster with a backup [does not own its bucket yet](../start/gitops.md#rebuilding-from-git). Its other
        /// resources wait with this reason.
        WaitingForBucket,
        /// A new cluster with `secretBackupKey` [has not got its CAs back yet](../backup/back-up.md#keep-the-cas-and-passwords). Its
        /// other resources wait with this reason.
        RestoringSecrets,
        /// The Secret of `secretBackupKey` has no usable key, or not the one that the backup was made with.
        WrongBackupKey,
        /// The bucket has the secrets of an earlier `KafkaCluster`, which this one has not restored and does not replace.
        OtherSecretsInBucket,
        /// A drill has `secretBackupKey`, but the original has saved no secrets. After a rebuild, clients would need new CAs
        /// and passwords.
        NoSecretsInBucket,
        /// A request to save or read the operator's secrets in the bucket failed. The operator retries.
        SecretBackupFails,
        /// A `KafkaUser` has got the password or certificate back that it had before its cluster was rebuilt.
        CredentialsRestored,
        /// A restore has brought back topic policies that `spec.topicPolicies` lacks. Add them there, or remove them as the
        /// message says.
        PoliciesNotInSpec,
    }

    "External clusters" {
        /// The address of a `KafkaExternalCluster` leads to another Kafka cluster than before, or to a `KafkaCluster`.
        ClusterIdChanged,
        /// A `KafkaCluster` has the name of a `KafkaExternalCluster`.
        ClusterNameTaken,
        /// The brokers of a `KafkaExternalCluster` do not respond. The operator retries.
        ConnectionFails,
        /// Something stays in Kafka, because [`allowDeletion`](../concepts/external-clusters.md#deletion) does not list
        /// it. For a config, `Ready` stays `True`.
        DeletionNotAllowed,
        /// The TLS handshake or the login at a `KafkaExternalCluster` failed.
        LoginFailed,
        /// [Another tool](../concepts/external-clusters.md#another-manager) keeps changing the topic.
        ManagerConflict,
        /// The resource [moves](../concepts/external-clusters.md#move-to-a-kafkacluster) once its new cluster has its data.
        MovePending,
        /// An event: the resource has left an external cluster, and has deleted nothing there.
        Moved,
        /// The spec uses a feature that needs a `KafkaCluster`.
        NeedsOttla,
        /// The resource needs a change in a cluster whose `mode` is `Observe`.
        ObserveOnly,
        /// The user has a password in Kafka that no Secret has. Give it that password.
        PasswordUnknown,
        /// The operator's login lacks [a permission](../concepts/external-clusters.md#permissions).
        PermissionDenied,
        /// The registry has a subject that the resource has neither created nor adopted.
        SubjectExists,
    }

    "Topics" {
        /// The resource would [take its topic back](../concepts/topics.md#removing-and-renaming), or take one that was
        /// created in its place, with a spec that keeps fewer records. Put the topic's values into the spec, or set `adopt: true`.
        DeletesRecords,
        /// The resource is deleted, and its topic or subject [will be shortly](../concepts/topics.md#deleting-topics). A
        /// deleted user has lost its access, and waits a few seconds in case its cluster is pruned with it.
        DeletionDelayed,
        /// The topic is a [link's copy](../concepts/topics.md#copies-of-mirror-links), and keeps values that differ
        /// from the spec. `Ready` stays `True`.
        ManagedByLink,
        /// Another `KafkaTopic` has a topic name that differs only in `.` and `_`.
        NameCollides,
        /// A partition has no leader yet.
        NoLeader,
        /// The replication factor is changing. The cluster's `status.plan.moves` shows what is left to copy.
        ReplicasChange,
        /// A restore [holds the topic's retention](../backup/how-it-works.md#retention-after-a-restore), so the topic
        /// grows. `Ready` stays `True`.
        RetentionHeld,
        /// The topic was deleted, and [the backup still has it](../backup/restore-a-topic.md#a-topic-that-was-created-again).
        /// Set `spec.restore` to get it back, or `spec.replaces` to go on with a new topic.
        TopicInBackup,
        /// The topic [holds the state](../concepts/topics.md#topics-that-hold-state) of a schema registry, Kafka
        /// Connect or a link. As an event: it was kept when its resource was deleted.
        TopicProtected,
        /// Another `KafkaTopic` owns this topic name.
        TopicTaken,
        /// Clients cannot fully use the topic. The cluster's `Available` condition says why.
        TopicUnavailable,
    }

    "Users" {
        /// The named rule is outside the namespace's prefixes.
        AclNotGranted,
        /// The user has ACLs, and the cluster has no `authorization`.
        AuthorizationDisabled,
        /// The ACLs wait until the nodes have restarted with authorization.
        AuthorizationPending,
        /// The operator may not read the Secret of the [given password](../concepts/users.md#given-passwords).
        PasswordForbidden,
        /// The [given password](../concepts/users.md#given-passwords) is not usable.
        PasswordInvalid,
        /// The Secret or key of the given password does not exist, or Kafka has no password for a user with `expectsPassword`.
        PasswordNotFound,
        /// The named quota is above the namespace's `maxQuotas`. An existing user gets the maximum.
        QuotaNotGranted,
        /// The principal is reserved, a [super user](../operations/secure-a-cluster.md#super-users), or that of a
        /// [link](mirror-links.md#credentials).
        ReservedName,
        /// The refused certificates could not be updated. The operator retries.
        RevocationFails,
        /// A Secret with the resource's name has another owner, or the name is that of a cluster's Secret.
        SecretExists,
        /// A request for a Secret failed. The operator retries.
        SecretFails,
        /// The API server rejected the Secret, for example for a quota or an invalid label.
        SecretRefused,
        /// The status of a user in another namespace does not have the operator's
        /// [signature](../concepts/users.md#namespace-grants), which can also result from an interrupted
        /// revocation. The resource has no effect; delete it and create it again.
        StatusUnverified,
        /// The namespace has used [its share](../operations/certificates.md#limits-of-revocation) of the cluster's list of
        /// refused certificates.
        TooManyRevocations,
        /// The namespace has reached its `maxUsers`, so this user is not created.
        TooManyUsers,
        /// Kafka has credentials, ACLs or quotas that this resource did not create. See [Adopt existing
        /// users](../operations/adopt.md#adopt-a-user).
        UserExists,
        /// Another `KafkaUser` owns the principal.
        UserTaken,
    }

    "Groups" {
        /// The configs are applied, but the [dead-letter queue](../concepts/dead-letter-queues.md) gets no
        /// records. The message says what is missing.
        DeadLetterQueueNotReady,
        /// Another `KafkaGroup` has the same group.
        GroupConfigsTaken,
        /// A new resource would [reset configs](../concepts/group-configs.md#ownership) that its group has.
        GroupHasConfigs,
    }

    "Schemas" {
        /// The text breaks the subject's compatibility level, and nothing was registered. The message has the
        /// registry's reasons.
        IncompatibleSchema,
        /// The text is not a schema of its type, or references without a version form a cycle.
        InvalidSchema,
        /// The resource waits until its cluster has `schemaRegistry.enabled`.
        NoRegistry,
        /// The subject has the text, but [not as its latest version](../concepts/schemas.md#changes). `Ready`
        /// is `True`.
        OlderVersion,
        /// The registry [has lost the id](../concepts/schemas.md#a-changed-id) that the text had, and records with that id
        /// may be decoded wrongly.
        SchemaIdChanged,
        /// The resource waits for a subject or version that it refers to.
        ReferenceNotFound,
        /// The resource waits, because the cluster is [a standby](../concepts/schemas.md#standbys) or the
        /// subject's mode is not `READWRITE`.
        RegistryReadOnly,
        /// The registry refused a request, or the subject is an alias.
        RegistryRefuses,
        /// The registry does not respond, fails, or does not accept the operator. The operator retries.
        RegistryUnavailable,
        /// The subject of a deleted resource cannot be deleted while other schemas refer to it.
        SubjectReferenced,
        /// Another `KafkaSchema` has the same subject.
        SubjectTaken,
    }

    "Workers of mirror links and Kafka Connect" {
        /// A request to the API server failed.
        ApiServerFails,
        /// The API server rejected an object of the workers.
        ApiServerRefuses,
        /// An object named `NAME-mirror`, `NAME-connect` or `NAME-connect-api` has another owner.
        NameConflict,
        /// A named Secret belongs to a cluster, a CA, a service account or a link, and may never be used.
        SecretForbidden,
        /// A pod cannot be created, scheduled or started. The message has the cause.
        WorkersFailing,
        /// The workers are starting.
        WorkersStarting,
    }

    "Mirror links" {
        /// The link was [restored into another
        /// namespace](../backup/restore-a-cluster.md#restore-into-another-namespace), and may share a side with the
        /// original.
        CopiedLink,
        /// A promotion waits, because a copy [lacks records that the source still
        /// has](../operations/disaster-recovery.md#a-copy-that-starts-later). Approve a new copy, let the named groups
        /// read them, or accept the warning.
        CopyStartsLater,
        /// All topics are writable on the target. The message has the last known lag.
        FailedOver,
        /// A failover is in progress.
        FailingOver,
        /// The filters match no topic of the source yet.
        NoTopics,
        /// All topics are complete and writable on the target.
        Promoted,
        /// A promotion is in progress.
        Promoting,
        /// A named Secret lacks the key, or its value is empty or larger than 256 KiB.
        SecretInvalid,
        /// A warning after a failover, which does not fence the source. Stop its producers.
        SourceMayAcceptWrites,
        /// A promotion cannot finish, because a copy is not selected or not on the source.
        TopicNotSelected,
        /// Some topics are not being copied yet.
        TopicsPending,
        /// The spec asks to copy topics that were promoted or have failed over, which is
        /// [final](../concepts/mirroring.md#switching-to-the-target), or that another link has switched.
        TopicsSwitched,
    }

    "Problems of mirror workers" {
        /// ACLs could not be copied. See the error in the message; the link retries.
        AclSyncFailed,
        /// A batch of the source fails its checksum. Repair the source's replica, or move the leader.
        CorruptRecords,
        /// The target's topic has records that the source lacks. Save them, then
        /// [approve their removal](../operations/disaster-recovery.md#go-back-after-a-failover).
        Diverged,
        /// Group offsets could not be copied. See the error in the message; the link retries.
        GroupSyncFailed,
        /// The worker's file, or a file that it names, is invalid. Fix the named line.
        InvalidConfig,
        /// A partition has records to copy, and [its copy does not advance](mirror-links.md#slow-and-distant-networks).
        /// Check the network between the worker and the brokers that the message names.
        NoProgress,
        /// A transaction on the source holds back a promotion, or has held back the copy for a minute. Commit
        /// or abort it, or wait for its timeout.
        OpenTransaction,
        /// A record exceeds the target's limit. Raise `max.message.bytes` in `configs.set`.
        RecordTooLarge,
        /// The source deleted records before they were copied. Accept the loss with `onGap: Skip`, and raise
        /// the source's retention.
        RecordsLost,
        /// Both sides have the same cluster id. Correct one address.
        SameCluster,
        /// The source refused the credentials, or TLS failed. Check the user, password, mechanism and CA.
        SourceAuthenticationFailed,
        /// An ACL is missing on the source. Grant the [rights](mirror-links.md#rights).
        SourceAuthorizationFailed,
        /// The source topic was deleted or recreated, or the source is another cluster. Correct the address, or
        /// [copy it again](../concepts/mirroring.md#copying-a-topic-again). To keep the copy, fail it over, or
        /// exclude it in mode `MirrorMaker2`.
        SourceChanged,
        /// The source lost records that were already copied. Approve the recopy to start again. To keep them,
        /// fail the topic over, or exclude it in mode `MirrorMaker2`.
        SourceTruncated,
        /// The source does not respond. Check the address, and that the worker can reach every advertised
        /// listener.
        SourceUnavailable,
        /// The source's Kafka version is too old. Upgrade it to 2.1 or later.
        SourceUnsupported,
        /// The target refused the credentials, or TLS failed. Check the user, password, mechanism and CA.
        TargetAuthenticationFailed,
        /// An ACL is missing on the target. Grant the [rights](mirror-links.md#rights).
        TargetAuthorizationFailed,
        /// The target refused a topic, a config or records. See its error in the message.
        TargetRefused,
        /// The copy lost records that cannot be copied again. Save what you need, then approve the
        /// recopy.
        TargetTruncated,
        /// The target does not respond. Check the address, and that the worker can reach every advertised
        /// listener.
        TargetUnavailable,
        /// The target cannot keep offsets. Upgrade all its nodes, or use mode `MirrorMaker2`.
        TargetUnsupported,
        /// The promotion of a link back waits, because a compacted topic [may still have deleted
        /// keys](../operations/disaster-recovery.md#compacted-topics). Approve a new copy, or accept the warning.
        TombstonesAtRisk,
        /// The topic would be copied back to its origin, or its copy has another origin. Exclude it from one
        /// link, or use `naming: Prefixed`.
        TopicHasAnotherOrigin,
        /// `exactlyOnce` is set, and the target has no transactions, cannot create or write
        /// `__transaction_state`, or refuses the timeout. Upgrade it, or correct the `transaction.*` config
        /// that the message names, or remove the field.
        TransactionsUnavailable,
        /// The source has records in format v0 or v1. Set `message.format.version` to 0.11 or later on the
        /// source, let them expire, and use `onGap: Skip`.
        UnsupportedMessageFormat,
        /// A worker reports a problem that this operator does not know. Read the message.
        WorkerProblem,
        /// The link's workers have different files. It passes during a rollout; otherwise restart or stop the
        /// worker with the old file.
        WorkersDiffer,
        /// A promotion cannot make the source read-only. Stop the producers, and set `writersStopped: true`
        /// beside the `state: Promoted` of the link or of the topic.
        WritersNotStopped,
    }

    "KafkaConnect" {
        /// Another `KafkaConnect` of the cluster has the same group or storage topic.
        GroupTaken,
        /// The user of the workers lacks [the rights](../concepts/connect.md#rights) that the message names.
        MissingRights,
        /// A plugin cannot be downloaded, verified or copied. The message names it.
        PluginFailed,
        /// The `KafkaUser` of `spec.user` does not exist, or is not ready.
        UserNotReady,
        /// The workers restart one at a time, because their configuration or a Secret has changed.
        WorkersRestarting,
    }

    "KafkaConnector" {
        /// The `KafkaConnect` of `spec.connect` does not exist, or is being deleted.
        ConnectNotFound,
        /// No worker responds, or the workers do not have a listed Secret yet.
        ConnectNotReady,
        /// The connector or a task is starting, stopping or moving to another worker. As an event: what was changed.
        ConnectorChanging,
        /// The workers have a connector of this name that the resource [does not own](../operations/connectors.md#ownership).
        ConnectorExists,
        /// The connector or a task [has failed](../operations/connectors.md#failures-and-restarts).
        ConnectorFailed,
        /// The plugin rejects the named fields. An existing connector keeps its previous config.
        InvalidConnectorConfig,
        /// A placeholder is malformed, or names an unlisted Secret or a missing key.
        InvalidPlaceholder,
        /// The connector runs, but has created no task.
        NoTasks,
        /// No plugin has `spec.class`. The message lists the installed connectors.
        UnknownClass,
    }

    "Events" {
        /// The ACLs of a deleted user cannot be deleted, because authorization is off. Its ALLOWs are suspended.
        AclsKept,
        /// The resource took over an existing topic or principal.
        Adopted,
        /// The user's Secret has a new certificate.
        CertificateRenewed,
        /// Dynamic configs are being changed.
        ConfigChanges,
        /// A connector's config has a password instead of a placeholder.
        LiteralPassword,
        /// The user's Secret has a new password.
        PasswordChanged,
        /// A cluster has a new `status.plan`.
        Planned,
        /// A pod is being restarted, for the listed reasons.
        PodRestarts,
        /// A link continued after records that its source had deleted.
        RecordsSkipped,
        /// A requested restart was [cancelled](../operations/changes.md#cancel-a-restart). The event names the pods left.
        RestartCancelled,
        /// The cluster does not allow the user any more, and its credentials, ACLs and quotas were deleted.
        Revoked,
        /// A topic has [settings that can lose records or availability](../concepts/topics.md#risky-settings).
        RiskySettings,
        /// Users have lost their resources without having been deleted, and [are suspended](../concepts/users.md#access-needs-a-resource).
        UsersSuspended,
        /// Users that a `KafkaUser` has owned [still have access](../concepts/users.md#access-needs-a-resource) without one.
        UsersUnclaimed,
        /// The configs of a group were changed to match its `KafkaGroup`.
        GroupConfigured,
        /// A `KafkaSchema` has a new id or version.
        SchemaRegistered,
        /// A subject was [kept](../concepts/schemas.md#deleting) in spite of `deletionPolicy: Delete`.
        SubjectKept,
        /// The resource declares the name of a deleted topic, which [the backup still has](../backup/restore-a-topic.md#a-topic-that-was-created-again).
        PreviousTopicInBackup,
        /// The topic was deleted in Kafka, and is created again, empty.
        TopicLost,
        /// A deleted `KafkaTopic` has deleted a topic that [connected clients](../operations/clients.md) used, or may have used.
        TopicDeleted,
        /// The topic was deleted and recreated directly in Kafka.
        TopicReplaced,
        /// A deleted `KafkaTopic` has left its topic in Kafka, because a policy has `allowDeletion: false`, or because
        /// the topic of that name is not the one that it owned.
        TopicRetained,
        /// `storage.autoExpand` expands a PVC that is nearly full, or replaces a larger one.
        VolumeExpanded,
        /// `storage.autoReplace` has deleted the PVC of a lost local volume.
        VolumeReplaced,
    }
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
