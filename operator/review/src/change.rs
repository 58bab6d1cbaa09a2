//! A plan and its lines. The names of classes and reasons are stable, because scripts and `--fail-on` use them.

use crate::input::{Entry, Kind};

/// The consequences of a change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    /// The lines, the worst class first.
    pub changes: Vec<Change>,
    /// What the plan has left out or assumed, apart from what every plan does.
    pub notes: Vec<String>,
}

/// One consequence of a change of manifests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// How serious the change is.
    pub class: Class,
    /// The name of a [`Reason`], or for a refusal by the operator the reason of its condition.
    pub reason: &'static str,
    /// The resource's kind.
    pub kind: &'static str,
    /// The resource's namespace.
    pub namespace: String,
    /// The resource's name.
    pub name: String,
    /// The name by which a reader knows the object, such as `topic orders (shop/main)`.
    pub subject: String,
    /// The field, such as `spec.pools[nodes].replicas`; empty for the whole resource.
    pub field: String,
    /// The file that has or had the resource.
    pub file: String,
    /// The line in that file.
    pub line: u64,
    /// What happens.
    pub message: String,
    /// For a loss: whether a backup would cover it.
    pub backup: Option<Backup>,
    /// The nodes' pods that restart or are removed.
    pub pods: Vec<String>,
}

/// How serious a change is, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Class {
    /// The change would not be applied.
    Refused,
    /// The change deletes records, or lets acknowledged ones be lost.
    DataLoss,
    /// The change locks clients out, or lets many more in.
    Access,
    /// Reverting the commit does not undo the change.
    Irreversible,
    /// Clients may notice the change.
    Disruptive,
    /// The manifests alone do not show what the change does.
    Unknown,
    /// Any other change.
    Safe,
}

/// Whether a backup would cover a loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backup {
    /// The backup has the records, provided that it is working.
    Covered {
        /// For how long every recovery point is kept; `None` once no cluster deletes any.
        kept_ms: Option<i64>,
    },
    /// There is no backup, or it cannot have these records.
    NotCovered,
    /// The cluster is not known.
    Unknown,
}

macro_rules! reasons {
    ($($class:ident { $($name:ident: $meaning:literal,)* })*) => {
        /// Why a plan has a line.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Reason { $($(#[doc = $meaning] $name,)*)* }

        impl Reason {
            /// All reasons, by class.
            pub const ALL: &[Self] = &[$($(Self::$name,)*)*];

            /// The stable name.
            pub fn name(self) -> &'static str {
                match self { $($(Self::$name => stringify!($name),)*)* }
            }

            /// The class of the lines with this reason.
            pub fn class(self) -> Class {
                match self { $($(Self::$name => Class::$class,)*)* }
            }

            /// The description in the manual.
            pub fn meaning(self) -> &'static str {
                match self { $($(Self::$name => $meaning,)*)* }
            }
        }
    };
}

reasons! {
    Refused {
        TransitionRefused: "The API server or Strimzi refuses the update, as for an immutable field or a smaller volume.",
    }
    DataLoss {
        TopicDeleted: "A topic is deleted with its records.",
        VolumesDeleted: "A cluster is removed with `deletionPolicy: Delete`, or with its namespace; or Strimzi deletes volumes.",
        SubjectDeleted: "A subject is deleted from the schema registry.",
        NamespaceDeleted: "A namespace with Kafka resources is pruned.",
        CrdDeleted: "A CRD of Ottla or Strimzi is pruned.",
        RetentionShortened: "Records, tombstones or group offsets are deleted sooner.",
        CleanupPolicyChanged: "Retention or compaction starts to delete records.",
        TieringDisabled: "The records that are only in the bucket are deleted.",
        DurabilityLowered: "Acknowledged records can be lost: unclean elections, one replica or one in-sync replica, or fewer flushes.",
        BackupReduced: "A backup is turned off, runs less often, keeps fewer points, or leaves out more topics.",
        FailedOver: "A link fails over without the records that it has not copied.",
        RecopyApproved: "A link may delete records on its target.",
        RecordsSkipped: "A link skips gaps, or a share group loses its dead-letter queue.",
    }
    Access {
        UserRevoked: "A user is removed, or loses its grant.",
        PermissionLost: "A user loses an ACL, or gets a DENY.",
        NotRevoked: "A user or an ACL leaves the manifests, but stays in Kafka: it is retained, or its external cluster allows no deletion.",
        PermissionWidened: "A user gets a wildcard or a permission on the cluster or on other users; an ACL extends to more names or hosts, or to deleting and altering; or a DENY is removed.",
        CredentialsChanged: "A password or certificate stops being valid.",
        ListenerRemoved: "A listener or the schema registry is removed.",
        AuthenticationChanged: "TLS or the way to log in changes.",
        AuthorizationChanged: "Authorization is turned on or off, or the super users change.",
        AuditReduced: "The audit log loses a class of events, or leaves out another principal.",
        GrantChanged: "A namespace's grant is added, widened, narrowed or removed.",
        NetworkAccessChanged: "A NetworkPolicy, an exposure or a source range changes.",
    }
    Irreversible {
        PartitionsAdded: "A topic gets more partitions, which remaps keys.",
        FeatureRaised: "A feature level is raised.",
        Promoted: "A link is promoted.",
        BucketTakenOver: "A cluster takes a bucket from its owner.",
    }
    Disruptive {
        PodsRestart: "Nodes, registry pods, workers or tasks restart.",
        ClusterRemoved: "A cluster is removed, and its PVCs are kept.",
        Moved: "A resource leaves an external cluster, or one of Strimzi, for another cluster. Nothing is deleted on either side.",
        PoolRemoved: "A pool is removed.",
        NodesRemoved: "A pool gets fewer nodes.",
        PartitionsReassigned: "A replication factor changes, or replicas may be rebalanced.",
        AddressesChanged: "Clients need another address or route.",
        FeatureLowered: "A feature level is lowered.",
        RiskIntroduced: "An existing topic gets a setting that the operator warns of.",
        ProtectionRemoved: "A guard is removed, such as `deletionPolicy: Retain`, an annotation against pruning, a policy or a part of its reach, or the mode `Observe` of an external cluster.",
        LimitLowered: "Clients may be refused or throttled, as by a lower size limit or quota.",
        LatencyRaised: "Producers wait longer, because a topic gets `ottla.transport: bucket`.",
        Stopped: "A cluster, link, connector or group of workers stops, or copies less.",
    }
    Unknown {
        ResourceMissing: "A cluster or another resource is not in the input.",
        UnresolvedValue: "A value has a `${VARIABLE}`, is encrypted, or was invalid before.",
        NotReviewed: "A resource or a file has changed, and could not be compared.",
        DependsOnLiveState: "The effect depends on what is in Kafka, as for an adopted topic.",
        Blocked: "The field belongs to a resource that is refused.",
        NoRule: "This version cannot classify the field.",
    }
    Safe {
        Created: "A resource is added.",
        Changed: "A setting changes.",
        Kept: "A resource is removed or renamed, and what it managed stays.",
        Warning: "The change is accepted with a warning, such as that of a policy.",
    }
}

impl Change {
    /// The line of a changed file whose effect is not known. It belongs to no resource.
    pub fn not_reviewed(file: &str, message: String) -> Self {
        Self {
            class: Reason::NotReviewed.class(),
            reason: Reason::NotReviewed.name(),
            kind: "",
            namespace: String::new(),
            name: String::new(),
            subject: format!("file {file}"),
            field: String::new(),
            file: file.to_owned(),
            line: 1,
            message,
            backup: None,
            pods: Vec::new(),
        }
    }

    /// A line about `entry`, at the line of `field`.
    pub(crate) fn new(
        entry: &Entry,
        class: Class,
        reason: &'static str,
        field: &str,
        message: String,
    ) -> Self {
        let id = &entry.id;
        let subject = match entry.parent() {
            Some(parent) if id.kind != Kind::Connect => {
                format!("{} {} ({parent})", id.kind.noun(), entry.kafka_name())
            }
            _ => format!("{} {id}", id.kind.noun()),
        };

        let api::FileError { file, line, .. } = entry.place.error_at(field, "");
        Self {
            class,
            reason,
            kind: id.kind.name(),
            namespace: id.namespace.clone(),
            name: id.name.clone(),
            subject,
            field: field.to_owned(),
            file,
            line,
            message,
            backup: (class == Class::DataLoss).then_some(Backup::NotCovered),
            pods: Vec::new(),
        }
    }
}

impl Class {
    /// All classes, the worst first.
    pub const ALL: [Self; 7] = [
        Self::Refused,
        Self::DataLoss,
        Self::Access,
        Self::Irreversible,
        Self::Disruptive,
        Self::Unknown,
        Self::Safe,
    ];

    /// The stable name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Refused => "refused",
            Self::DataLoss => "data-loss",
            Self::Access => "access",
            Self::Irreversible => "irreversible",
            Self::Disruptive => "disruptive",
            Self::Unknown => "unknown",
            Self::Safe => "safe",
        }
    }
}
