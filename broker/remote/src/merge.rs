//! Which of a head's last objects an upload replaces, so that a partition with little traffic does not collect tiny ones.

use model::Offset;

use crate::Entry;

/// How eagerly small objects are uploaded again, together with the next records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MergePolicy {
    /// Always. A replaced object is deleted at once, so this costs no storage.
    Always,
    /// Only by an object that is at least half as large again. Recovery points keep the replaced objects, and this way a
    /// record is stored a logarithmic number of times, and not once for each point.
    Geometric,
}

/// The first offset of the objects that `new_bytes` of records replace; `None` if they only append. Only objects that are
/// `is_replaceable`, and together smaller than `merged_bytes_max`, are replaced.
pub fn merge_start(
    objects: &[Entry],
    new_bytes: u64,
    policy: MergePolicy,
    merged_bytes_max: u64,
    is_replaceable: impl Fn(&Entry) -> bool,
) -> Option<Offset> {
    let mut start = None;
    let mut merged_bytes = 0;

    for entry in objects.iter().rev() {
        let is_worthwhile =
            policy == MergePolicy::Always || entry.data_bytes < 2 * (merged_bytes + new_bytes);
        merged_bytes += entry.data_bytes;
        if !is_worthwhile || merged_bytes >= merged_bytes_max || !is_replaceable(entry) {
            break;
        }
        start = Some(entry.start);
    }
    start
}
