//! When `storage.autoExpand` expands a volume, and to which size.

use api::Quantity;

/// A volume is expanded from this usage on.
pub(in crate::cluster) const NEARLY_FULL_PERCENT: u128 = 80;
/// An expansion for replicas that are to be copied aims at this usage, so that no second one follows at once.
const AFTER_COPY_PERCENT: u128 = 70;
/// A file system is at least this share of its volume.
const FILE_SYSTEM_PERCENT_MIN: u128 = 70;
const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;

pub(in crate::cluster) fn is_nearly_full(used_bytes: u64, total_bytes: u64) -> bool {
    u128::from(used_bytes) * 100 >= u128::from(total_bytes) * NEARLY_FULL_PERCENT
}

/// Whether a file system of `total_bytes` was measured after the last expansion of its volume.
pub(in crate::cluster) fn is_current(total_bytes: u64, capacity_bytes: u64) -> bool {
    u128::from(total_bytes) * 100 >= u128::from(capacity_bytes) * FILE_SYSTEM_PERCENT_MIN
}

/// The next size of a volume that is to hold `needed_bytes`. It grows at least by half, because some providers allow only
/// a few expansions a day.
pub(in crate::cluster) fn next_size(capacity_bytes: u64, needed_bytes: u64, maximum: &Quantity) -> String {
    let for_copy = u64::try_from(u128::from(needed_bytes) * 100 / AFTER_COPY_PERCENT).unwrap_or(u64::MAX);
    let desired = capacity_bytes.saturating_add(capacity_bytes / 2).max(for_copy);

    let (unit, suffix) = if desired >= GIB { (GIB, "Gi") } else { (MIB, "Mi") };
    let count = desired.div_ceil(unit);
    if count.saturating_mul(unit) >= maximum.bytes() {
        return maximum.to_string();
    }
    format!("{count}{suffix}")
}
