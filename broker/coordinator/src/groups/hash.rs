//! A hash that is the same on every broker and in every release.

/// A hash that is the same in every process.
pub(crate) fn fnv(bytes: impl Iterator<Item = u8>) -> i64 {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    bytes.fold(0xcbf2_9ce4_8422_2325, step) as i64
}
