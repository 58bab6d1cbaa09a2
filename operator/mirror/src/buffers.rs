//! How much of the records a worker holds in memory.

/// The sizes of a worker's buffers. The default is that of a worker without a memory limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Buffers {
    /// No fetch is sent while this much is buffered.
    pub(crate) total_bytes: usize,
}

impl Buffers {
    /// The buffers for a process with this memory limit: an eighth of it, between 3 and 12 MiB.
    pub fn within(limit_bytes: Option<u64>) -> Self {
        Self { total_bytes: (limit_bytes.unwrap_or(u64::MAX) / 8).clamp(3 << 20, 12 << 20) as usize }
    }

    /// A partition is not fetched while this much of it is buffered.
    pub(crate) fn partition_bytes(self) -> usize {
        self.total_bytes / 4
    }

    /// The size of a fetch from one broker.
    pub(crate) fn fetch_bytes(self) -> usize {
        self.total_bytes / 3
    }
}

impl Default for Buffers {
    fn default() -> Self {
        Self::within(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffers_shrink_only_under_a_low_limit() {
        let kib = |limit_mib: Option<u64>| {
            let buffers = Buffers::within(limit_mib.map(|mib| mib << 20));
            [buffers.total_bytes, buffers.partition_bytes(), buffers.fetch_bytes()].map(|bytes| bytes >> 10)
        };
        assert_eq!(kib(None), [12 << 10, 3 << 10, 4 << 10]);
        assert_eq!(kib(Some(96)), kib(None));
        assert_eq!(kib(Some(48)), [6 << 10, 1536, 2 << 10]);
        assert_eq!(kib(Some(1)), [3 << 10, 768, 1 << 10]);
    }
}
