//! `metadata.version` and the record versions that each level requires.

/// The feature whose level decides what the metadata log may contain.
pub const METADATA_VERSION_FEATURE: &str = "metadata.version";

/// A level of `metadata.version`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MetadataVersion(pub i16);

impl MetadataVersion {
    /// 3.7-IV2, the first level that assigns partitions to directories: the lowest that is supported.
    pub const MIN: MetadataVersion = MetadataVersion(17);
    /// 4.4-IV2: the highest that is supported.
    pub const MAX: MetadataVersion = MetadataVersion(33);
    /// 4.3-IV0: the level of a new cluster, which can thus go back to Ottla 0.3.0 and Kafka 4.3.
    pub const DEFAULT: MetadataVersion = MetadataVersion(30);

    /// Kafka's name of the level, such as `4.3-IV0`; `None` outside of [`Self::MIN`] to [`Self::MAX`].
    pub fn name(self) -> Option<&'static str> {
        model::metadata_versions().find(|(level, _)| *level == self.0).map(|(_, name)| name)
    }

    /// The versions of the records that are written at this level.
    pub fn record_versions(self) -> RecordVersions {
        // Level 23 (4.0-IV1) introduced the ELR, level 30 (4.3-IV0) cordoned log directories.
        let with_elr = self >= MetadataVersion(23);
        let with_directories = self >= MetadataVersion(17);
        RecordVersions {
            register_broker: match self.0 {
                30.. => 4,
                17.. => 3,
                8.. => 2,
                _ => 1,
            },
            partition: if with_elr { 2 } else { i16::from(with_directories) },
            partition_change: if with_elr { 2 } else { i16::from(with_directories) },
        }
    }

    /// Whether brokers may report which of their log directories are cordoned (KIP-1066).
    pub fn has_cordoned_log_dirs(self) -> bool {
        self >= MetadataVersion(30)
    }

    /// Whether a controller can be unregistered (KIP-1312).
    pub fn has_controller_unregistration(self) -> bool {
        self >= MetadataVersion(33)
    }
}

/// The versions of the records that have more than one. Every other record has version 0, except
/// BrokerRegistrationChange, whose version depends on the fields that it sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordVersions {
    /// RegisterBrokerRecord.
    pub register_broker: i16,
    /// PartitionRecord.
    pub partition: i16,
    /// PartitionChangeRecord.
    pub partition_change: i16,
}
