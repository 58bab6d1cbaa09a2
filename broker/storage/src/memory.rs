//! The limits on the buffers that operations on logs allocate.

use std::sync::Arc;

use records::DECOMPRESSED_BYTES_MAX;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::producer_pool::ProducerPool;

/// The memory that the logs of a broker may use to read records. Clones share the limit on scans. By default only
/// [`DECOMPRESSED_BYTES_MAX`] applies.
#[derive(Clone, Debug)]
pub struct LogMemory {
    /// The largest codec window, snappy block or record that is held to read a compressed batch.
    pub buffer_bytes_max: usize,
    scans: Option<Arc<Semaphore>>,
    /// A log keeps the pool with which it was opened.
    pub(crate) producers: Option<Arc<ProducerPool>>,
}

impl LogMemory {
    /// The largest decompression buffer under any limit.
    pub const BUFFER_BYTES_MAX: usize = DECOMPRESSED_BYTES_MAX;
    /// What one scan holds: the chunk of the batch that it checks, and the next one.
    pub const SCAN_BYTES: usize = 2 << 20;

    /// Allows decompression buffers of `buffer_bytes_max`, and `scan_count_max` (at least one) concurrent scans of stored
    /// batches for clients.
    pub fn new(buffer_bytes_max: usize, scan_count_max: usize) -> Self {
        let scans = Semaphore::new(scan_count_max.clamp(1, Semaphore::MAX_PERMITS));
        Self {
            buffer_bytes_max: buffer_bytes_max.min(DECOMPRESSED_BYTES_MAX),
            scans: Some(Arc::new(scans)),
            producers: None,
        }
    }

    /// These limits, and `pool` for the producer state.
    pub fn with_producers(&self, pool: &Arc<ProducerPool>) -> Self {
        Self { producers: Some(Arc::clone(pool)), ..self.clone() }
    }

    /// Waits until a scan may start. It must not wait for another scan while it holds the permit.
    pub(crate) async fn begin_scan(self) -> Option<OwnedSemaphorePermit> {
        self.scans?.acquire_owned().await.ok()
    }
}

impl Default for LogMemory {
    fn default() -> Self {
        Self { buffer_bytes_max: DECOMPRESSED_BYTES_MAX, scans: None, producers: None }
    }
}

impl PartialEq for LogMemory {
    fn eq(&self, other: &Self) -> bool {
        self.buffer_bytes_max == other.buffer_bytes_max
            && self.scans.as_ref().map(Arc::as_ptr) == other.scans.as_ref().map(Arc::as_ptr)
            && self.producers.as_ref().map(Arc::as_ptr) == other.producers.as_ref().map(Arc::as_ptr)
    }
}
