//! What the change of a field means by itself, if no other line explains it.
//!
//! `safe` must be earned: no rule covers all of a spec's pools, listeners or configs, so a new field or an unlisted key
//! is `NoRule` until someone has decided what it means.
//!
//! The first rule that matches applies, and covers the fields below its own. No rule says that a node or a worker restarts:
//! the operator's code decides that.

use serde_json::Value;

use super::fields::{FieldChange, text};
use crate::Reason::{self, *};
use crate::input::{Kind, is_within};
use When::*;

pub(super) struct Rule {
    /// The fields that the rule covers, without `spec.`; `[]` stands for any item.
    fields: &'static [&'static str],
    when: When,
    pub(super) reason: Reason,
    /// What follows from the change; empty if the field says enough.
    pub(super) effect: &'static str,
}

/// The changes to which a rule applies.
#[derive(Clone, Copy)]
enum When {
    Always,
    /// The field gets any new value.
    Set,
    Removed,
    Becomes(&'static str),
    Was(&'static str),
    /// An item with this `state` is added.
    AddedAs(&'static str),
    GainsItem,
    LosesItem,
    /// A number becomes smaller, or an upper limit is added.
    Lowered,
    /// A number becomes larger.
    Raised,
    /// A lower limit is added or raised.
    Tightened,
    /// An item of a list is added or removed as a whole.
    WholeItem,
}

pub(super) fn find(kind: Kind, change: &FieldChange) -> &'static Rule {
    const MISSING: &Rule = &rule(&[], Always, NoRule, "this version of ottla cannot tell what that does");

    let mut matching = for_field(kind, &change.path.pattern);
    matching.find(|rule| rule.when.applies(&change.values.old, &change.values.new)).unwrap_or(MISSING)
}

fn for_field(kind: Kind, pattern: &str) -> impl Iterator<Item = &'static Rule> {
    let rules = match kind {
        Kind::Cluster => CLUSTER,
        Kind::ExternalCluster => EXTERNAL_CLUSTER,
        Kind::Topic => TOPIC,
        Kind::User => USER,
        Kind::Group => GROUP,
        Kind::Schema => SCHEMA,
        Kind::Link => LINK,
        Kind::Connect => CONNECT,
        Kind::Connector => CONNECTOR,
        Kind::Misspelt | Kind::Secret | Kind::Namespace | Kind::Crd => &[],
    };

    // Both kinds of cluster have the same grants and policies.
    let shared = if kind == Kind::ExternalCluster { CLUSTER } else { &[] };

    let pattern = pattern.strip_prefix("spec.").unwrap_or(pattern);
    rules
        .iter()
        .chain(shared)
        .chain(COMMON)
        .filter(move |rule| rule.fields.iter().any(|field| is_within(pattern, field)))
}

impl When {
    fn applies(self, old: &Value, new: &Value) -> bool {
        let has = |list: &Value, item: &Value| list.as_array().is_some_and(|items| items.contains(item));
        let exceeds =
            |list: &Value, other: &Value| list.as_array().into_iter().flatten().any(|item| !has(other, item));
        let number = |value: &Value| api::thousandths(&text(value));

        match self {
            Always => true,
            Set => !new.is_null(),
            Removed => new.is_null(),
            Becomes(value) => text(new) == value,
            Was(value) => text(old) == value,
            AddedAs(state) => new["state"] == state,
            GainsItem => exceeds(new, old),
            LosesItem => exceeds(old, new),
            Lowered => number(new).is_some_and(|new| number(old).is_none_or(|old| new < old)),
            Raised => number(old).zip(number(new)).is_some_and(|(old, new)| new > old),
            Tightened => old.is_null() || Raised.applies(old, new),
            WholeItem => old.is_object() || new.is_object(),
        }
    }
}

const fn rule(fields: &'static [&'static str], when: When, reason: Reason, effect: &'static str) -> Rule {
    Rule { fields, when, reason, effect }
}

/// The rule for fields whose change does no harm by itself.
const fn plain(fields: &'static [&'static str]) -> Rule {
    rule(fields, Always, Changed, "")
}

const ALLOWS_MORE: &str = "the policy allows values that it has refused";

const COMMON: &[Rule] = &[
    plain(&[
        "metadata.annotations.ottla.dev/backup",
        "metadata.annotations.ottla.dev/preview",
        "metadata.annotations.ottla.dev/renew-certificates",
        "metadata.annotations.ottla.dev/restart",
    ]),
    rule(&["metadata.annotations.ottla"], Set, DependsOnLiveState, "the operator acts on that annotation"),
    rule(
        &["deletionPolicy"],
        Becomes("Delete"),
        ProtectionRemoved,
        "a later removal of the resource deletes its data",
    ),
    rule(
        &["podDisruptionBudget"],
        Becomes("false"),
        ProtectionRemoved,
        "a drain can evict several pods at once",
    ),
    rule(&["networkPolicy"], Always, NetworkAccessChanged, "other pods may connect, or no longer"),
    plain(&[
        "cluster",
        "clusterNamespace",
        "deletionPolicy",
        "adopt",
        "podDisruptionBudget",
        "inheritedMetadata",
        "metadata",
    ]),
];

const CLUSTER: &[Rule] = &[
    rule(
        &["bootstrapServices[].state"],
        Becomes("Active"),
        AddressesChanged,
        "the clients of that Service reach this cluster from now on",
    ),
    rule(
        &["bootstrapServices[].state"],
        Was("Active"),
        AddressesChanged,
        "a Service that the operator has created is deleted; another one is not switched back",
    ),
    rule(
        &["bootstrapServices"],
        AddedAs("Active"),
        AddressesChanged,
        "the clients of that Service reach this cluster from now on",
    ),
    rule(
        &["bootstrapServices"],
        Removed,
        AddressesChanged,
        "the next certificate may lack the Service's names",
    ),
    plain(&["bootstrapServices"]),
    rule(
        &["certificateAuthorities.listener", "certificateAuthorities.clients"],
        Set,
        AuthenticationChanged,
        "that CA replaces the cluster's, and clients must follow within the overlap",
    ),
    rule(
        &["durability"],
        Was("Fsync"),
        DurabilityLowered,
        "acknowledged writes are lost if all replicas lose power",
    ),
    rule(
        &["remoteStorage.secretBackupKey"],
        Removed,
        BackupReduced,
        "CAs, passwords and revocations are no longer saved; after a rebuild, every client needs new ones",
    ),
    rule(
        &["remoteStorage.secretBackupKey"],
        Set,
        Changed,
        "CAs and passwords are saved with this key, which a rebuild needs",
    ),
    rule(
        &["remoteStorage.backup"],
        Was("true"),
        BackupReduced,
        "no recovery point is written any more, and the existing ones expire",
    ),
    rule(
        &["authorization.enforce"],
        Becomes("false"),
        AuthorizationChanged,
        "every client may do everything",
    ),
    rule(
        &["authorization.enforce"],
        Always,
        AuthorizationChanged,
        "every request that no ACL allows is denied",
    ),
    rule(
        &["authorization.superUsers"],
        Always,
        AuthorizationChanged,
        "super users may do everything, and others need ACLs",
    ),
    rule(
        &["authorization", "config.allow.everyone.if.no.acl.found", "config.super.users"],
        Always,
        AuthorizationChanged,
        "",
    ),
    rule(
        &["listeners[].authentication.audience"],
        Always,
        AuthenticationChanged,
        "clients need tokens for the audience that applies now",
    ),
    rule(
        &["listeners[].authentication.signIn"],
        Removed,
        AuthenticationChanged,
        "people may no longer be able to sign in to the console",
    ),
    plain(&["listeners[].authentication.signIn"]),
    rule(
        &["listeners[].authentication.groupsClaim"],
        Always,
        AuthorizationChanged,
        "clients may gain or lose the permissions and the denials of groups",
    ),
    rule(
        &["listeners[].authentication.tokenType", "listeners[].authentication.requiredClaims"],
        Always,
        AuthenticationChanged,
        "the listener accepts other tokens than before",
    ),
    rule(
        &[
            "listeners[].tls",
            "listeners[].minTlsVersion",
            "listeners[].authentication",
            "config.ssl",
            "config.sasl",
        ],
        Always,
        AuthenticationChanged,
        "clients may need other security settings",
    ),
    rule(
        &["listeners[].certificate.secretName", "listeners[].certificate.issuerRef"],
        Always,
        AuthenticationChanged,
        "clients must trust the new issuer",
    ),
    rule(
        &["listeners[].certificate.alternativeNames", "schemaRegistry.alternativeNames"],
        LosesItem,
        AddressesChanged,
        "the certificate is no longer valid for a name",
    ),
    rule(
        &["schemaRegistry.enabled"],
        Was("true"),
        ListenerRemoved,
        "clients cannot fetch schemas; the topic _schemas is kept",
    ),
    rule(
        &[
            "listeners[].type",
            "listeners[].allowAnonymous",
            "listeners[].networkPolicyPeers",
            "listeners[].service.loadBalancerSourceRanges",
            "schemaRegistry.networkPolicyPeers",
            "schemaRegistry.service.type",
            "schemaRegistry.service.loadBalancerSourceRanges",
            "schemaRegistry.ingress.host",
        ],
        Always,
        NetworkAccessChanged,
        "other clients may connect, or no longer",
    ),
    rule(
        &[
            "listeners[].port",
            "listeners[].gateway.parentRefs",
            "listeners[].ingress.className",
            "listeners[].service.loadBalancerClass",
            "listeners[].service.ipFamilies",
            "schemaRegistry.ingress.className",
            "schemaRegistry.ingress.secretName",
            "schemaRegistry.service.nodePort",
            "schemaRegistry.service.loadBalancerClass",
        ],
        Always,
        AddressesChanged,
        "clients may need another address",
    ),
    rule(&["topicNamespaces"], GainsItem, GrantChanged, "other namespaces may create topics of any name"),
    rule(
        &["adoptionNamespaces"],
        GainsItem,
        GrantChanged,
        "other namespaces may adopt, change and delete any topic that has no KafkaTopic",
    ),
    plain(&["adoptionNamespaces"]),
    rule(
        &["topicNamespaces", "userNamespaces", "mirrorNamespaces"],
        LosesItem,
        GrantChanged,
        "what is outside the grant stalls, and its ACLs are deleted",
    ),
    rule(
        &["userNamespaces[].allowRestores"],
        Becomes("true"),
        GrantChanged,
        "the namespace can read deleted records",
    ),
    rule(
        &["mirrorNamespaces"],
        Set,
        GrantChanged,
        "the namespace's links may use more of the cluster's topics",
    ),
    plain(&["userNamespaces[].maxUsers", "userNamespaces[].maxQuotas", "userNamespaces[].allowRestores"]),
    rule(
        &["userNamespaces"],
        Set,
        GrantChanged,
        "the namespace may declare those topics, and give its users ACLs on them",
    ),
    rule(
        &["userNamespaces", "mirrorNamespaces"],
        Removed,
        GrantChanged,
        "the namespace's users and links lose their access",
    ),
    rule(
        &["remoteStorage.takeoverGeneration"],
        Set,
        BucketTakenOver,
        "another owner of the bucket can only read it, and its records that these brokers lack are discarded",
    ),
    rule(
        &["remoteStorage.url", "remoteStorage.endpoint", "remoteStorage.account", "remoteStorage.movedFrom"],
        Set,
        DependsOnLiveState,
        "the bucket must be reachable, and have all objects that the cluster has uploaded",
    ),
    rule(&["state"], Becomes("Stopped"), Stopped, "clients can neither read nor write; the PVCs are kept"),
    rule(
        &["rebalance.mode"],
        Becomes("Always"),
        PartitionsReassigned,
        "replicas are copied whenever the load is uneven",
    ),
    rule(
        &["changes.allowUnavailable"],
        Becomes("true"),
        ProtectionRemoved,
        "restarts may take partitions offline",
    ),
    rule(&["topicPolicies[].allowDeletion"], Becomes("true"), ProtectionRemoved, "its topics can be deleted"),
    rule(&["topicPolicies[].action"], Becomes("Warn"), ProtectionRemoved, "the policy refuses nothing"),
    // `protection` has explained those that reach fewer topics.
    plain(&["topicPolicies[].prefixes", "topicPolicies[].exceptPattern"]),
    rule(&["topicPolicies"], Removed, ProtectionRemoved, "that rule no longer holds"),
    rule(&["topicPolicies[].replicas.min", "topicPolicies[].config[].min"], Tightened, Changed, ""),
    rule(
        &["topicPolicies[].replicas.min", "topicPolicies[].config[].min"],
        Always,
        ProtectionRemoved,
        ALLOWS_MORE,
    ),
    rule(&["topicPolicies[].config[].max"], Raised, ProtectionRemoved, ALLOWS_MORE),
    rule(&["topicPolicies[].config[].oneOf"], GainsItem, ProtectionRemoved, ALLOWS_MORE),
    rule(&["paused"], Becomes("true"), Changed, "other changes wait"),
    rule(&["paused"], Always, DependsOnLiveState, "the changes in status.plan begin"),
    rule(&["changes.mode"], Becomes("Automatic"), DependsOnLiveState, "the changes in status.plan begin"),
    rule(
        &["metadata.annotations.ottla.dev/approved-plan"],
        Set,
        DependsOnLiveState,
        "the changes in status.plan begin",
    ),
    rule(
        &["pools[].storage.size"],
        Always,
        Changed,
        "the PVCs are resized if their StorageClass allows it, and cannot shrink",
    ),
    rule(&["restore"], Always, Changed, "only a new cluster is restored"),
    rule(&["config.delete.topic.enable"], Was("false"), ProtectionRemoved, "topics can be deleted"),
    rule(
        &["config.auto.create.topics.enable"],
        Becomes("false"),
        LimitLowered,
        "a client's first request no longer creates its topic",
    ),
    rule(
        &[
            "config.max.connections",
            "config.max.connection.creation.rate",
            "config.group.max.size",
            "config.group.consumer.max.size",
            "config.group.share.max.size",
            "config.group.streams.max.size",
            "config.transaction.max.timeout.ms",
            "config.socket.request.max.bytes",
        ],
        Lowered,
        LimitLowered,
        "clients beyond that limit are refused",
    ),
    rule(
        &["config.ottla.remote.backup.at.shutdown"],
        Becomes("false"),
        BackupReduced,
        "a stop writes no last point",
    ),
    rule(&["rack.clientZones"], Always, Changed, "consumers may read from other replicas"),
    rule(&["pools", "listeners", "topicPolicies"], WholeItem, Changed, ""),
    plain(&[
        "pools[].affinity",
        "pools[].firstNodeId",
        "pools[].nodeSelector",
        "pools[].priorityClassName",
        "pools[].replicas",
        "pools[].resources",
        "pools[].roles",
        "pools[].storage",
        "pools[].template",
        "pools[].tolerations",
        "pools[].topologySpreadConstraints",
    ]),
    plain(&[
        "listeners[].advertised",
        "listeners[].bootstrap",
        "listeners[].brokers",
        "listeners[].certificate",
        "listeners[].gateway",
        "listeners[].ingress",
        "listeners[].route",
        "listeners[].service",
    ]),
    plain(&[
        "schemaRegistry.affinity",
        "schemaRegistry.alternativeNames",
        "schemaRegistry.enabled",
        "schemaRegistry.ingress",
        "schemaRegistry.nodeSelector",
        "schemaRegistry.priorityClassName",
        "schemaRegistry.replicas",
        "schemaRegistry.resources",
        "schemaRegistry.service",
        "schemaRegistry.template",
        "schemaRegistry.tolerations",
        "schemaRegistry.topologySpreadConstraints",
    ]),
    plain(&[
        "remoteStorage.account",
        "remoteStorage.backup",
        "remoteStorage.ca",
        "remoteStorage.credentials",
        "remoteStorage.endpoint",
        "remoteStorage.kmsKey",
        "remoteStorage.movedFrom",
        "remoteStorage.proxy",
        "remoteStorage.region",
        "remoteStorage.retentionHoldSeconds",
        "remoteStorage.takeoverGeneration",
        "remoteStorage.url",
    ]),
    plain(&[
        "topicPolicies[].action",
        "topicPolicies[].allowDeletion",
        "topicPolicies[].config",
        "topicPolicies[].namePattern",
        "topicPolicies[].partitions",
        "topicPolicies[].replicas",
        "topicPolicies[].totals",
    ]),
    plain(&[
        "audit.events",
        "audit.excludePrincipals",
        "bucketTransport",
        "certificateAuthorities",
        "changes",
        "delegationTokens.enabled",
        "rack.topologyKey",
        "rebalance",
        "serviceAccount",
        "services",
    ]),
    plain(&["durability", "features", "fencedBroker", "image", "logLevel", "state", "topicNamespaces"]),
    // The defaults of topics, whose effects `retention` and `limits` have explained.
    plain(&[
        "config.compression",
        "config.default.replication.factor",
        "config.log.cleaner",
        "config.log.cleanup.policy",
        "config.log.flush",
        "config.log.index",
        "config.log.local.retention",
        "config.log.message.timestamp",
        "config.log.preallocate",
        "config.log.retention",
        "config.log.roll",
        "config.log.segment",
        "config.max.decompressed.message.bytes",
        "config.message.max.bytes",
        "config.min.insync.replicas",
        "config.num.partitions",
        "config.ottla.transport",
        "config.unclean.leader.election.enable",
    ]),
    // Threads, buffers and intervals, which change only speed.
    plain(&[
        "config.auto.leader.rebalance.enable",
        "config.background.threads",
        "config.fetch.max.bytes",
        "config.group.initial.rebalance.delay.ms",
        "config.leader.imbalance",
        "config.num.io.threads",
        "config.num.network.threads",
        "config.num.recovery.threads",
        "config.num.replica",
        "config.queued.max",
        "config.replica.fetch",
        "config.replica.selector.class",
        "config.replica.socket",
        "config.socket.listen",
        "config.socket.receive",
        "config.socket.send",
    ]),
    plain(&[
        "config.max.connections",
        "config.max.connection.creation.rate",
        "config.group.max.size",
        "config.group.consumer.max.size",
        "config.group.share.max.size",
        "config.group.streams.max.size",
        "config.transaction.max.timeout.ms",
        "config.socket.request.max.bytes",
        "config.auto.create.topics.enable",
        "config.delete.topic.enable",
        "config.offsets.retention",
        "config.ottla.remote.backup",
        "config.ottla.remote.delete.delay.ms",
        "config.ottla.remote.upload.interval.ms",
        "config.share.coordinator.state.topic.min.isr",
        "config.transaction.state.log.min.isr",
    ]),
];

const EXTERNAL_CLUSTER: &[Rule] = &[
    rule(
        &["mode"],
        Becomes("Manage"),
        ProtectionRemoved,
        "the operator applies every difference that its resources report",
    ),
    rule(&["mode"], Always, Stopped, "no resource is applied any more"),
    rule(&["allowDeletion"], GainsItem, ProtectionRemoved, "the operator may delete these in Kafka"),
    rule(&["reservedUsers"], LosesItem, AuthorizationChanged, "a KafkaUser may take over that user"),
    rule(
        &["bootstrapServers", "schemaRegistry.url"],
        Always,
        DependsOnLiveState,
        "the address gets the login, and must lead to the same data",
    ),
    rule(
        &["tls", "authentication", "schemaRegistry"],
        Always,
        AuthenticationChanged,
        "the operator connects in another way",
    ),
    plain(&["allowDeletion", "reservedUsers"]),
];

const TOPIC: &[Rule] = &[
    rule(
        &["drift"],
        Was("Ignore"),
        DependsOnLiveState,
        "values that were set directly in Kafka are replaced",
    ),
    rule(
        &["drift"],
        Was("Observe"),
        DependsOnLiveState,
        "values that were set directly in Kafka may be replaced",
    ),
    rule(&["restore"], Always, Changed, "it has no effect while the topic exists"),
    rule(&["replaces"], Always, Changed, "it has an effect only on a deleted topic with that ID"),
    rule(
        &["config.errors.deadletterqueue.group.enable"],
        Was("true"),
        RecordsSkipped,
        "share groups can no longer copy their rejected records here",
    ),
    rule(&["config.ottla.leader.zone"], Always, Changed, "the leaders move at the next preferred election"),
    rule(&["partitions", "replicas"], Always, Changed, "the topic stays as it is"),
    plain(&["drift", "topicName"]),
    // `retention`, `limits` and the operator's warnings have explained the changes of these that do harm.
    plain(&[
        "config.cleanup.policy",
        "config.delete.retention.ms",
        "config.flush",
        "config.max.decompressed.message.bytes",
        "config.max.message.bytes",
        "config.message.timestamp",
        "config.min.compaction.lag.ms",
        "config.min.insync.replicas",
        "config.ottla.remote.upload.interval.ms",
        "config.ottla.transport",
        "config.remote.log",
        "config.remote.storage.enable",
        "config.retention",
        "config.unclean.leader.election.enable",
    ]),
    // These change only speed and the use of disks.
    plain(&[
        "config.compression",
        "config.errors.deadletterqueue.group.enable",
        "config.file.delete.delay.ms",
        "config.follower.replication",
        "config.index.interval.bytes",
        "config.leader.replication",
        "config.local.retention",
        "config.max.compaction.lag.ms",
        "config.min.cleanable.dirty.ratio",
        "config.preallocate",
        "config.remote.copy.lag",
        "config.segment",
    ]),
];

const USER: &[Rule] = &[
    rule(
        &["deletionPolicy"],
        Becomes("Retain"),
        NotRevoked,
        "a later removal of the resource revokes nothing",
    ),
    plain(&["deletionPolicy"]),
    rule(
        &["authentication.type", "authentication.password", "authentication.serviceAccountName"],
        Always,
        CredentialsChanged,
        "the previous credentials stop working",
    ),
    rule(
        &["metadata.annotations.ottla.dev/renew-credentials"],
        Set,
        CredentialsChanged,
        "clients need the new credentials from the Secret",
    ),
    rule(&["listener"], Always, AddressesChanged, "the Secret gets the address of another listener"),
    rule(&["quotas"], Lowered, LimitLowered, "the user's clients may be throttled"),
    plain(&[
        "authentication.renewalDays",
        "authentication.validityDays",
        "authorization.acls",
        "authorization.type",
    ]),
    plain(&["expectsPassword", "principalType", "quotas", "template", "userName"]),
];

const GROUP: &[Rule] = &[
    rule(
        &["config.errors.deadletterqueue.topic.name"],
        Removed,
        RecordsSkipped,
        "rejected records are skipped without a copy",
    ),
    plain(&["config", "groupId"]),
];

const SCHEMA: &[Rule] = &[
    rule(&["compatibility"], Becomes("NONE"), ProtectionRemoved, "any later version is accepted"),
    rule(
        &["acceptLostId"],
        Set,
        DependsOnLiveState,
        "records that were written with that id cannot be decoded",
    ),
    rule(
        &["schema", "references", "type"],
        Always,
        Changed,
        "the subject gets a new version, unless it has this one",
    ),
    plain(&["acceptLostId", "compatibility", "normalize", "subject"]),
];

const LINK: &[Rule] = &[
    rule(
        &["metadata.annotations.ottla.dev/approve-recopy"],
        Set,
        RecopyApproved,
        "the target loses the records that status.recopy lists",
    ),
    rule(
        &["onGap", "topics.overrides[].onGap"],
        Becomes("Skip"),
        RecordsSkipped,
        "the copy continues without records that the source has deleted",
    ),
    rule(
        &["acls.sync"],
        Always,
        AuthorizationChanged,
        "this decides whether the target gets the source's ACLs",
    ),
    rule(&["topics.include", "groups.include"], LosesItem, Stopped, "what no longer matches is not copied"),
    rule(&["topics.exclude", "groups.exclude"], GainsItem, Stopped, "what matches is not copied"),
    rule(
        &["configs"],
        Always,
        DependsOnLiveState,
        "the copies get other configs, which may shorten their retention",
    ),
    rule(
        &["source.cluster", "source.clusterNamespace", "source.bootstrapServers", "target.bootstrapServers"],
        Always,
        DependsOnLiveState,
        "the copies continue only if it is the same cluster",
    ),
    rule(
        &["mirrorMaker2.naming", "mirrorMaker2.separator", "mirrorMaker2.sourceAlias"],
        Always,
        DependsOnLiveState,
        "the copies may get other names",
    ),
    plain(&[
        "groups",
        "mirrorMaker2",
        "mode",
        "onGap",
        "source",
        "state",
        "target",
        "topics",
        "workers",
        "writersStopped",
    ]),
];

const CONNECT: &[Rule] = &[
    rule(&["replicas"], Becomes("0"), Stopped, "no connector runs"),
    plain(&[
        "checkPlugins",
        "config",
        "image",
        "logging",
        "metrics",
        "plugins",
        "replicas",
        "resources",
        "secrets",
    ]),
    plain(&["groupId", "configStorageTopic", "offsetStorageTopic", "statusStorageTopic"]),
    plain(&["serviceAccountName", "template", "user"]),
];

const CONNECTOR: &[Rule] = &[
    rule(&["state"], Becomes("Running"), Changed, ""),
    rule(&["state"], Always, Stopped, "the connector moves no records"),
    rule(&["class", "config", "tasksMax"], Always, PodsRestart, "the connector's tasks restart"),
    rule(&["metadata.annotations.ottla.dev/restart"], Set, PodsRestart, "the connector's tasks restart"),
    plain(&["autoRestart", "connect"]),
];
