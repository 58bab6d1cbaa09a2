//! The counters of the bucket transport.

use super::{Counter, RemoteRequests};

/// Why a batch of a topic with bucket transport has crossed zones directly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fallback {
    /// There was too little traffic for a pack to pay.
    Small,
    /// Its producer would have fallen behind.
    Overflow,
    /// The pool was full.
    Memory,
    /// The bucket was slow, has failed, or is another cluster's.
    Bucket,
    /// A follower's broker did not load the pack in time, or has no bucket transport.
    Peer,
    /// The leader has recompressed or rebuilt the batch, so the pack has other bytes.
    Rebuilt,
    /// This follower no longer held the batch when its reference arrived.
    Unresolved,
}

impl Fallback {
    /// All causes.
    pub const ALL: [Self; 7] = [
        Self::Small,
        Self::Overflow,
        Self::Memory,
        Self::Bucket,
        Self::Peer,
        Self::Rebuilt,
        Self::Unresolved,
    ];

    /// The value of the metrics' label `cause`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Small => "small",
            Self::Overflow => "overflow",
            Self::Memory => "memory",
            Self::Bucket => "bucket",
            Self::Peer => "peer",
            Self::Rebuilt => "rebuilt",
            Self::Unresolved => "unresolved",
        }
    }
}

/// The requests for packs, and the batches that have travelled without one.
#[derive(Debug, Default)]
pub struct TransportMetrics {
    /// Writes of packs.
    pub writes: RemoteRequests,
    /// Reads of packs.
    pub reads: RemoteRequests,
    /// Deletions of packs, and the listings that find forgotten ones.
    pub deletions: RemoteRequests,
    fallbacks: [Counter; Fallback::ALL.len()],
}

impl TransportMetrics {
    /// The bytes of the batches with this cause.
    pub fn fallback_bytes(&self, cause: Fallback) -> u64 {
        self.fallbacks[cause as usize].get()
    }

    pub(crate) fn count_fallback(&self, cause: Fallback, size_bytes: usize) {
        self.fallbacks[cause as usize].add(size_bytes as u64);
    }
}
