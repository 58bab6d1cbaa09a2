//! What a controller writes when it becomes active, and when it is idle.

use std::collections::BTreeMap;

use image::{ConfigResource, METADATA_VERSION_FEATURE, MetadataVersion};
use wire::{
    AbortTransactionRecord, BeginTransactionRecord, EndTransactionRecord, FeatureLevelRecord, MetadataRecord,
    NoOpRecord,
};

use crate::eligible_leaders::{ELR_FEATURE, ISR_MIN, isr_min_default};
use crate::{Context, Decision, VersionedRecord};

/// The records that formatting writes to `bootstrap.checkpoint`: `metadata.version`, then every other feature above level
/// 0, sorted by name.
pub fn bootstrap_records(
    metadata_version: MetadataVersion,
    features: &BTreeMap<String, i16>,
) -> Vec<VersionedRecord> {
    let first = (METADATA_VERSION_FEATURE, metadata_version.0);
    let others = features.iter().map(|(name, level)| (name.as_str(), *level));
    let others = others.filter(|(name, level)| *level > 0 && *name != METADATA_VERSION_FEATURE);
    let record = |(name, feature_level): (&str, i16)| {
        (FeatureLevelRecord { name: name.to_owned(), feature_level }.into(), 0)
    };
    std::iter::once(first).chain(others).map(record).collect()
}

/// The records that a newly active controller appends before it handles requests. It aborts any transaction that an
/// earlier leader left open. If the log is not bootstrapped yet, it writes the bootstrap records as one metadata
/// transaction, with the default `min.insync.replicas` if ELR is enabled.
pub fn decide_activation(context: &Context<'_>, bootstrap: &[VersionedRecord]) -> Decision<()> {
    let mut records: Vec<VersionedRecord> = Vec::new();
    if context.image.in_transaction() {
        let reason = Some("the controller that began it is gone".to_owned());
        records.push((AbortTransactionRecord { reason }.into(), 0));
    }

    if context.image.features.metadata_version().is_none() {
        let name = Some("Bootstrap records".to_owned());
        records.push((BeginTransactionRecord { name }.into(), 0));
        records.extend_from_slice(bootstrap);

        let has_elr = |(record, _): &VersionedRecord| match record {
            MetadataRecord::FeatureLevel(record) => record.name == ELR_FEATURE && record.feature_level > 0,
            _ => false,
        };
        let has_isr_min = context.image.config(&ConfigResource::cluster_default()).contains_key(ISR_MIN);
        if bootstrap.iter().any(has_elr) && !has_isr_min {
            records.push(isr_min_default(context));
        }

        records.push((EndTransactionRecord::default().into(), 0));
    }
    Decision { records, response: () }
}

/// The record that the active controller writes after `metadata.max.idle.interval.ms` without writes, so that every node
/// sees the log advance.
pub fn no_op_record() -> VersionedRecord {
    (NoOpRecord::default().into(), 0)
}
