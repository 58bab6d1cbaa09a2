//! The state of the backup and of a restore. It is stored as the configs of names that no topic can have.

use std::str::FromStr;

use model::{TimestampMs, Uuid};

use crate::{ConfigResource, MetadataImage};

/// How the keys of retention holds begin. The topic's id follows.
pub const RETENTION_HOLD_PREFIX: &str = "hold/";
const HOLD_START_SUFFIX: &str = "/since";

/// The value of every new [`retention_hold_key`].
///
/// Only a broker of 0.4.0 reads the value, as the `retention.ms` and `retention.bytes` from which on it may ignore and
/// remove the hold. What the records need grows with time, so only these numbers stay enough.
pub const RETENTION_HOLD_VALUE: &str = "9223372036854775807,9223372036854775807";

/// The key that exists while a topic's retention is held.
pub fn retention_hold_key(topic: Uuid) -> String {
    format!("{RETENTION_HOLD_PREFIX}{topic}")
}

/// The key of the time at which a topic's retention hold began. A broker of 0.4.0 neither writes nor removes it.
pub fn retention_hold_start_key(topic: Uuid) -> String {
    format!("{RETENTION_HOLD_PREFIX}{topic}{HOLD_START_SUFFIX}")
}

/// The key of the offset at which a partition's restore ends, because a later object is missing or corrupt.
pub fn restore_limit_key(topic: Uuid, partition: i32) -> String {
    format!("restore/limit/{topic}/{partition}")
}

/// One value of that state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BackupKey {
    /// When the first recovery point was begun.
    Since,
    /// The recovery point that was begun last.
    StartedPoint,
    /// The newest complete recovery point.
    Point,
    /// Its time.
    PointTime,
    /// A random number that is set once. It tells this cluster from any other with the same id and configuration.
    Identity,
    /// A client waits for a point whose name sorts after this text.
    RequestedAfter,
    /// How many partitions were unavailable for the newest point, and one of them with its cause.
    LackingCount,
    /// The newest point that has passed the verification.
    VerifiedPoint,
    /// Its time or, without one, when the first verification was begun.
    VerifiedTime,
    /// How many verifications have ended.
    VerificationCount,
    /// The point that is being verified, and how many of its partitions have passed.
    VerificationCursor,
    /// Where the last verification failed.
    Damage,
    /// When an administrator last deleted points.
    ErasedTime,
    /// The newest of the points that an administrator is deleting, until their folders are gone.
    Erasing,
    /// The [`BackupKey::ErasedTime`] of the last erasure that has ended, and on further lines what it has left.
    ErasureEnd,
    /// The id of the last consistent cut that was taken.
    Cut,
    /// The name of the newest point and, unless it is consistent, the reason.
    Consistency,
    /// The time by which things in the bucket expire, which a wrong wall clock does not advance.
    Clock,
    /// Whether the bucket's owner has replied when this drill was told to take over; unset until it has been asked.
    OwnerHasReplied,
    /// A pinned point that has failed its verification, and where.
    DamagedPin,
    /// A random number. A coordinator that reads the one that it has written has all earlier metadata.
    Barrier,
    /// The [`RestorePhase`] of a cluster that was created by a restore.
    RestorePhase,
    /// The recovery point of that restore.
    RestorePoint,
    /// Its time.
    RestorePointTime,
    /// The bucket's generation when the restore began.
    RestoreGeneration,
    /// A random number, which distinguishes the cluster from the original even if their configuration is the same.
    RestoreId,
    /// How many partitions the original cluster truncated after the restore's point.
    RestoreTruncated,
    /// Whether the restore leaves out all records after its point.
    RestoreEndsAtPoint,
    /// What the restore lacks.
    RestoreWarning,
    /// The original cluster's `ottla.remote.delete.delay.ms`.
    RestoreDeleteDelay,
    /// The time at which the restore ends.
    RestoreUntil,
    /// With that time, the points after the restore's own from which it takes records.
    RestoreLaterPoints,
    /// Whether the restore was to happen only if there is a backup. It then takes the bucket over.
    RestoreIsConditional,
    /// Whether the restore is a drill of a point that is older than the bucket's last takeover.
    RestoreIsSuperseded,
    /// The generation of an owner that has replied, so that its later silence allows no takeover.
    RestoreLiveOwner,
    /// Whether the restore has begun as a takeover, after the owner was silent or an administrator has confirmed it.
    RestoreTakesOver,
    /// Whether the cluster has started empty, because its bucket had no backup to restore.
    RestoreFoundNothing,
}

impl BackupKey {
    /// The stored name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Since => "backup/since",
            Self::StartedPoint => "backup/started",
            Self::Point => "backup/point",
            Self::PointTime => "backup/time",
            Self::Identity => "backup/identity",
            Self::RequestedAfter => "backup/requested",
            Self::LackingCount => "backup/lacking",
            Self::VerifiedPoint => "backup/verified",
            Self::VerifiedTime => "backup/verified-time",
            Self::VerificationCount => "backup/verifications",
            Self::VerificationCursor => "backup/verifying",
            Self::Damage => "backup/damage",
            Self::ErasedTime => "backup/erased",
            Self::Erasing => "backup/erasing",
            Self::ErasureEnd => "backup/erasure-end",
            Self::Cut => "backup/cut",
            Self::Consistency => "backup/consistency",
            Self::Clock => "backup/clock",
            Self::OwnerHasReplied => "backup/owner-replied",
            Self::DamagedPin => "backup/damaged-pin",
            Self::Barrier => "backup/barrier",
            Self::RestorePhase => "restore/phase",
            Self::RestorePoint => "restore/point",
            Self::RestorePointTime => "restore/time",
            Self::RestoreGeneration => "restore/generation",
            Self::RestoreId => "restore/id",
            Self::RestoreTruncated => "restore/truncated",
            Self::RestoreEndsAtPoint => "restore/exact",
            Self::RestoreWarning => "restore/warning",
            Self::RestoreDeleteDelay => "restore/delete-delay",
            Self::RestoreUntil => "restore/until",
            Self::RestoreLaterPoints => "restore/later-points",
            Self::RestoreIsConditional => "restore/conditional",
            Self::RestoreIsSuperseded => "restore/superseded",
            Self::RestoreLiveOwner => "restore/live-owner",
            Self::RestoreTakesOver => "restore/takeover",
            Self::RestoreFoundNothing => "restore/found-nothing",
        }
    }
}

/// How far a restore is. Each phase can be repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RestorePhase {
    /// The recovery point is chosen and checked. Nothing is written to the bucket yet.
    Verifying,
    /// Topics, configs, ACLs, credentials, quotas and group offsets are created.
    Metadata,
    /// The leaders continue or download their logs, and the followers copy them.
    Records,
    /// Clients are served.
    Complete,
}

impl RestorePhase {
    /// In their order.
    pub const ALL: [Self; 4] = [Self::Verifying, Self::Metadata, Self::Records, Self::Complete];

    /// The stored and reported name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Verifying => "Verifying",
            Self::Metadata => "Metadata",
            Self::Records => "Records",
            Self::Complete => "Complete",
        }
    }
}

impl ConfigResource {
    /// The resource with the values of [`BackupKey`].
    pub fn backup_state() -> Self {
        Self::topic("ottla:backup")
    }

    /// The resource in which an operator records what owns each topic, user and subject.
    pub fn resource_owners() -> Self {
        Self::topic("ottla:owners")
    }
}

impl MetadataImage {
    /// `None` if it is not set.
    pub fn backup_value<T: FromStr>(&self, key: BackupKey) -> Option<T> {
        self.backup_text(key.name())?.parse().ok()
    }

    /// The stored value of any key of the backup's state.
    pub fn backup_text(&self, key: &str) -> Option<&str> {
        self.configs.get(&ConfigResource::backup_state())?.get(key).map(String::as_str)
    }

    /// The topics that have a retention hold. A hold may outlive its topic for a moment.
    pub fn retention_holds(&self) -> impl Iterator<Item = Uuid> {
        self.backup_entries(RETENTION_HOLD_PREFIX).filter_map(|(topic, _)| topic.parse().ok())
    }

    /// When a topic's retention hold began; `None` if that is not stored.
    pub fn retention_hold_start(&self, topic: Uuid) -> Option<TimestampMs> {
        self.backup_text(&retention_hold_start_key(topic))?.parse().ok().map(TimestampMs)
    }

    /// The topics with the start of a retention hold, whether or not the hold still exists.
    pub fn retention_hold_starts(&self) -> impl Iterator<Item = Uuid> {
        let entries = self.backup_entries(RETENTION_HOLD_PREFIX);
        entries.filter_map(|(key, _)| key.strip_suffix(HOLD_START_SUFFIX)?.parse().ok())
    }

    /// The keys of the backup's state that have a prefix, without it, and their values.
    pub fn backup_entries(&self, prefix: &'static str) -> impl Iterator<Item = (&str, &str)> {
        self.backup_entries_from(prefix.to_owned())
    }

    /// Like [`MetadataImage::backup_entries`], for any prefix.
    pub(crate) fn backup_entries_from(&self, prefix: String) -> impl Iterator<Item = (&str, &str)> {
        let state = self.configs.get(&ConfigResource::backup_state());
        let entries = state.map(|state| state.range(prefix.clone()..)).into_iter().flatten();
        entries.map_while(move |(key, value)| Some((key.strip_prefix(&prefix)?, value.as_str())))
    }

    /// `None` unless the cluster was created by a restore.
    pub fn restore_phase(&self) -> Option<RestorePhase> {
        let name: String = self.backup_value(BackupKey::RestorePhase)?;
        RestorePhase::ALL.into_iter().find(|phase| phase.name() == name)
    }

    /// Whether clients must wait for a restore.
    pub fn is_restoring(&self) -> bool {
        self.restore_phase().is_some_and(|phase| phase < RestorePhase::Complete)
    }
}
