//! The state of the backup and of a restore. It is stored as the configs of names that no topic can have.

use std::str::FromStr;

use crate::{ConfigResource, MetadataImage};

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
}

impl BackupKey {
    /// The stored name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Since => "backup/since",
            Self::StartedPoint => "backup/started",
            Self::Point => "backup/point",
            Self::PointTime => "backup/time",
            Self::RestorePhase => "restore/phase",
            Self::RestorePoint => "restore/point",
            Self::RestorePointTime => "restore/time",
            Self::RestoreGeneration => "restore/generation",
            Self::RestoreId => "restore/id",
            Self::RestoreTruncated => "restore/truncated",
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
        self.configs.get(&ConfigResource::backup_state())?.get(key.name())?.parse().ok()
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
