//! What the states of share and streams groups have in common: they change only by their records.

use std::sync::Arc;

use imbl::OrdMap;
use wire::GroupRecordKey;

use crate::groups::record::{GroupRecord, KindRecord};
use crate::protocol::settings::GroupKind;

pub(crate) type ById<T> = OrdMap<Arc<str>, Arc<T>>;

/// Sets or removes what a group has for one member.
pub(crate) fn put<T>(map: &mut ById<T>, id: &str, value: Option<T>) -> Option<Arc<T>> {
    match value {
        Some(value) => map.insert(id.into(), Arc::new(value)),
        None => map.remove(id),
    }
}

pub(crate) trait KindGroup: Clone + Default {
    const KIND: GroupKind;

    /// Compaction may have removed any earlier record.
    fn apply(&mut self, record: &KindRecord);

    fn tombstone(key: GroupRecordKey) -> GroupRecord {
        GroupRecord::Kind(Self::KIND, Box::new(KindRecord { key, value: None }))
    }
}

pub(crate) fn apply_record<G: KindGroup>(groups: &mut ById<G>, group_id: &str, record: &KindRecord) {
    if record.deletes_group() {
        groups.remove(group_id);
    } else if record.value.is_some() || groups.contains_key(group_id) {
        Arc::make_mut(groups.entry(group_id.into()).or_default()).apply(record);
    }
}
