//! The settings of the bucket transport.

use std::sync::Arc;
use std::time::Duration;

use env::Bucket;

/// The bucket through which a broker exchanges batches with other zones, and the limits of its packs.
#[derive(Clone, Debug)]
pub struct TransportConfig {
    /// The bucket of `ottla.transport.url`, or else that of `ottla.remote.url`.
    pub bucket: Arc<dyn Bucket>,
    /// Whether it is the latter, into which only its owner may write.
    pub shares_bucket: bool,
    /// `ottla.transport.memory.bytes`, for waiting and held batches together.
    pub memory_bytes: usize,
    /// `ottla.transport.window.ms`: the time from the closing of one pack to that of the next.
    pub window: Duration,
    /// `ottla.transport.pack.min.bytes`. One write and two reads cost about as much as sending the default to two zones.
    pub pack_bytes_min: usize,
    /// A pack of this size closes before its time.
    pub pack_bytes_max: usize,
}

impl TransportConfig {
    /// The defaults, for a bucket of its own.
    pub fn new(bucket: Arc<dyn Bucket>) -> Self {
        Self {
            bucket,
            shares_bucket: false,
            memory_bytes: 128 << 20,
            window: Duration::from_millis(200),
            pack_bytes_min: 128 << 10,
            pack_bytes_max: 4 << 20,
        }
    }
}
