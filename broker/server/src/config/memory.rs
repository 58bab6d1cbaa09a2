//! Divides the process's memory limit among the broker's pools. docs/concepts/memory.md has the table.
//!
//! Each pool gets a fixed share of the limit, and never more than it has without one. The shares add up to a little
//! less than the limit. A pool takes memory only while it is used, which leaves room for metadata, groups, stacks and the
//! page cache. A key that is set keeps its value.

use std::collections::BTreeMap;

use controller::config::broker_settings;
use node::{MemoryConfig, NodeConfig, REQUEST_MEMORY_BYTES_DEFAULT};
use storage::LogMemory;

use super::entries::Entries;
use super::keys::{MEMORY_LIMIT, REMOTE_MEMORY, TRANSPORT_ENABLE, TRANSPORT_MEMORY};
use super::{ConfigError, Remark};

pub(super) const REQUEST_POOL: &str = broker_settings::QUEUED_MAX_REQUEST_BYTES.name();
const REQUEST_SIZE: &str = broker_settings::SOCKET_REQUEST_MAX_BYTES.name();
const CONNECTIONS: &str = "max.connections";
const OFFSET_MAP: &str = "log.cleaner.dedupe.buffer.size";
const REPLICA_RESPONSE: &str = broker_settings::REPLICA_FETCH_RESPONSE_MAX_BYTES.name();

/// A lower limit is divided as if it were this one, which is the lowest that a `KafkaCluster` accepts.
const LIMIT_BYTES_MIN: usize = 32 << 20;
/// Below this limit, sockets and the allocator give up speed for memory.
const LOW_LIMIT_BYTES: usize = 1 << 30;
/// From this limit on, only file descriptors limit the connections.
const AMPLE_LIMIT_BYTES: usize = 4 << 30;
/// What a connection holds besides its read buffer.
const CONNECTION_STATE_BYTES: usize = 8 << 10;
/// What a Produce request needs besides one batch.
const REQUEST_OVERHEAD_BYTES: usize = 1 << 20;
/// Under any limit, one response may need this much. The largest requests for transaction markers fit into it.
const RESPONSE_BYTES_MIN: usize = 12 << 20;
/// The part of the limit that justifies one worker thread, which may hold codec contexts and a decompressed block.
const BYTES_PER_WORKER: usize = 32 << 20;

/// A memory limit, and the shares that follow from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemoryBudget {
    limit_bytes: u64,
}

impl MemoryBudget {
    /// The budget for `ottla.memory.limit.bytes`, or else for the cgroup's limit; `None` without a limit.
    pub(super) fn read(
        entries: &Entries<'_>,
        cgroup_bytes: Option<u64>,
    ) -> Result<Option<Self>, ConfigError> {
        let limit = match entries.own_text(MEMORY_LIMIT) {
            "" => cgroup_bytes,
            "-1" => None,
            text => Some(text.parse().ok().filter(|bytes| *bytes >= LIMIT_BYTES_MIN as u64).ok_or_else(|| {
                let message = format!(
                    "{MEMORY_LIMIT} must be at least {LIMIT_BYTES_MIN}, -1 for no limit, or empty for the cgroup's limit"
                );
                entries.error(MEMORY_LIMIT, message)
            })?),
        };
        Ok(limit.map(|limit_bytes| Self { limit_bytes }))
    }

    fn share(self, divisor: usize) -> usize {
        usize::try_from(self.limit_bytes).unwrap_or(usize::MAX).max(LIMIT_BYTES_MIN) / divisor
    }

    /// Whether sockets and the allocator should hold as little as they can.
    pub fn is_low(self) -> bool {
        self.share(1) < LOW_LIMIT_BYTES
    }

    /// The most worker threads that start by default.
    pub fn worker_threads_max(self) -> usize {
        self.share(BYTES_PER_WORKER).max(2)
    }

    fn connection_buffer_bytes(self) -> usize {
        1 << self.share(16 << 10).clamp(8 << 10, MemoryConfig::default().connection_buffer_bytes).ilog2()
    }

    fn connection_bytes(self) -> usize {
        self.connection_buffer_bytes() + CONNECTION_STATE_BYTES
    }

    /// The largest decompression buffer.
    pub fn decompression_bytes(self) -> usize {
        self.decompression_pool_bytes().min(LogMemory::BUFFER_BYTES_MAX)
    }

    /// The memory of all batches that are large when decompressed.
    fn decompression_pool_bytes(self) -> usize {
        self.share(16)
    }

    /// How many reads may verify stored batches at a time.
    pub fn scan_count(self) -> usize {
        self.share(16) / LogMemory::SCAN_BYTES
    }

    /// The pool of tiered storage, which is taken from the share of connections.
    pub(super) fn remote_bytes(self) -> usize {
        self.share(16).min(512 << 20)
    }

    /// The pool of the bucket transport, which is taken from there too.
    pub(super) fn transport_bytes(self) -> usize {
        self.remote_bytes()
    }

    /// The defaults that are lower than Kafka's under this limit.
    pub(super) fn defaults(self, entries: &Entries<'_>) -> BTreeMap<&'static str, String> {
        let positive = |number: i64| usize::try_from(number).ok().filter(|number| *number > 0);
        // A batch that the broker is configured to accept must fit into a request, and a request into its pool.
        let batch_bytes =
            positive(entries.long(broker_settings::MESSAGE_MAX_BYTES)).unwrap_or(0) + REQUEST_OVERHEAD_BYTES;
        let request_bytes = self
            .share(8)
            .max(batch_bytes)
            .min(positive(entries.long(broker_settings::QUEUED_MAX_REQUEST_BYTES)).unwrap_or(usize::MAX));
        let connection_count = if self.share(1) < AMPLE_LIMIT_BYTES {
            let remote_bytes = if entries.own_text(bucket::URL).is_empty() { 0 } else { self.remote_bytes() };
            let has_transport = entries.own_boolean(TRANSPORT_ENABLE).unwrap_or(false);
            let transport_bytes = if has_transport { self.transport_bytes() } else { 0 };
            (self.share(4) - remote_bytes - transport_bytes) / self.connection_bytes()
        } else {
            usize::MAX
        };

        let kafkas = |key| {
            let default =
                controller::config::broker_key(key).and_then(|key| key.default_text()?.parse().ok());
            default.unwrap_or(REQUEST_MEMORY_BYTES_DEFAULT)
        };
        let shares = [
            (REQUEST_POOL, self.share(4)),
            (REQUEST_SIZE, request_bytes),
            (CONNECTIONS, connection_count),
            (OFFSET_MAP, self.share(16)),
            (REPLICA_RESPONSE, self.share(64)),
        ];
        let lower = shares.into_iter().filter(|(key, share)| *share < kafkas(key));
        lower.map(|(key, share)| (key, share.to_string())).collect()
    }

    /// A warning if the keys that are set make the pools larger than the limit.
    pub(super) fn check(self, entries: &Entries<'_>, node: &NodeConfig) -> Option<Remark> {
        if self.limit_bytes < LIMIT_BYTES_MIN as u64 {
            return Some(Remark::Warning(format!(
                "the memory limit of {} bytes is below the 32 MiB that a broker needs, so it may be killed; raise the limit",
                self.limit_bytes
            )));
        }

        let is_counted = entries.is_given(CONNECTIONS) || self.share(1) < AMPLE_LIMIT_BYTES;
        let pools = [
            // A request that is larger than its half of the pool takes what it needs.
            node.request_memory_bytes.max(node.request_bytes_max + node.request_memory_bytes / 2),
            if is_counted { node.connection_count_max.saturating_mul(self.connection_bytes()) } else { 0 },
            node.cleaner.map_or(0, |cleaner| usize::try_from(cleaner.key_bytes_max).unwrap_or(usize::MAX)),
            // The responses of two leaders, in buffers that grow by doubling.
            node.memory.replica_response_bytes_max * 4,
            node.memory.arriving_request_bytes,
            node.remote.as_ref().map_or(0, |remote| remote.memory_bytes),
            node.transport.as_ref().map_or(0, |transport| transport.memory_bytes),
            node.memory.fetch_session_bytes,
            node.memory.share_group_bytes,
            node.memory.audit_bytes,
            node.memory.node_request_bytes,
            node.memory.login_request_bytes,
            node.memory.response_building_bytes,
            node.memory.unsent_response_bytes,
            node.memory.decompression_pool_bytes,
            self.scan_count() * LogMemory::SCAN_BYTES,
        ];

        let needed = pools.into_iter().fold(0, usize::saturating_add);
        let keys = [
            REQUEST_POOL,
            REQUEST_SIZE,
            "message.max.bytes",
            CONNECTIONS,
            OFFSET_MAP,
            REPLICA_RESPONSE,
            REMOTE_MEMORY,
            TRANSPORT_MEMORY,
        ];

        let is_cause = |key: &&str| match *key {
            "message.max.bytes" => {
                entries.long(broker_settings::MESSAGE_MAX_BYTES) as usize + REQUEST_OVERHEAD_BYTES
                    > self.share(8)
            }
            _ => entries.is_given(key),
        };
        let given: Vec<&str> = keys.into_iter().filter(is_cause).collect();
        (needed > self.share(1)).then(|| {
            Remark::Warning(format!(
                "with the configured {} the memory pools may take {} MiB, but the memory limit is {} MiB, so the broker \
                 may be killed under load; lower or remove these keys, or raise the limit",
                given.join(", "),
                needed >> 20,
                self.limit_bytes >> 20
            ))
        })
    }
}

/// The limits that the node takes besides its config keys.
pub(super) fn node_limits(entries: &Entries<'_>, budget: Option<MemoryBudget>) -> MemoryConfig {
    let replica_response_bytes_max = entries.get(broker_settings::REPLICA_FETCH_RESPONSE_MAX_BYTES) as usize;
    let unlimited = MemoryConfig { replica_response_bytes_max, ..MemoryConfig::default() };
    let Some(budget) = budget else { return unlimited };
    let unless_given = |key, bytes| if entries.is_given(key) { usize::MAX } else { bytes };
    MemoryConfig {
        limit_bytes: Some(budget.limit_bytes),
        derived_defaults: entries.defaults.clone(),
        connection_buffer_bytes: budget.connection_buffer_bytes(),
        decoded_request_bytes_max: unless_given(
            REQUEST_SIZE,
            budget.share(4).max(entries.get(broker_settings::SOCKET_REQUEST_MAX_BYTES) as usize),
        ),
        uncounted_bytes_max: unlimited.uncounted_bytes_max,
        arriving_request_bytes: budget.share(16).min(unlimited.arriving_request_bytes),
        node_request_bytes: budget.share(32).min(unlimited.node_request_bytes),
        login_request_bytes: budget.share(128).min(unlimited.login_request_bytes),
        response_building_bytes: budget.share(32).min(unlimited.response_building_bytes),
        response_bytes_max: budget.share(4).clamp(RESPONSE_BYTES_MIN, unlimited.response_bytes_max),
        unsent_response_bytes: budget.share(16).min(unlimited.unsent_response_bytes),
        fetch_session_bytes: budget.share(32).min(unlimited.fetch_session_bytes),
        share_group_bytes: budget.share(64).min(unlimited.share_group_bytes),
        audit_bytes: budget.share(128).min(unlimited.audit_bytes),
        // Like metadata and groups, these two use what the other pools leave free, and grow with the cluster.
        producer_state_bytes: budget.share(8),
        client_topic_bytes: budget.share(64).min(unlimited.client_topic_bytes),
        replica_response_bytes_max,
        replica_responses_bytes_max: unless_given(REPLICA_RESPONSE, budget.share(32)),
        logs: LogMemory::new(budget.decompression_bytes(), budget.scan_count()),
        large_batch_count: unlimited.large_batch_count,
        decompression_pool_bytes: budget.decompression_pool_bytes(),
    }
}

#[cfg(test)]
mod tests {
    use super::super::Settings;
    use super::*;

    const MIB: usize = 1 << 20;

    fn read(limit_mib: Option<u64>, more: &str) -> Result<Settings, ConfigError> {
        let text = format!(
            "process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2\n\
             controller.listener.names=CONTROLLER\nlog.dirs=/data\n{more}"
        );
        Settings::under_limit(
            &crate::properties::read(text.as_bytes()).unwrap(),
            limit_mib.map(|mib| mib << 20),
        )
    }

    #[test]
    fn the_pool_of_a_bucket_fits_into_the_limit() {
        const BUCKET: &str = "ottla.remote.url=file:///bucket\nremote.log.storage.system.enable=true\n";
        for (limit_mib, pool_mib) in [(Some(32), 2), (Some(1024), 64), (Some(65_536), 512), (None, 128)] {
            let settings = read(limit_mib, BUCKET).unwrap();
            assert_eq!(settings.node.remote.unwrap().memory_bytes, pool_mib * MIB);
            assert_eq!(settings.remarks, read(limit_mib, "").unwrap().remarks);
        }
        let remarks = read(Some(64), &format!("{BUCKET}{REMOTE_MEMORY}=60000000")).unwrap().remarks;
        assert!(format!("{remarks:?}").contains(REMOTE_MEMORY));
        assert!(read(None, &format!("{BUCKET}{REMOTE_MEMORY}=1000")).is_err());
    }

    #[test]
    fn the_pool_of_the_transport_fits_into_the_limit() {
        const TRANSPORT: &str = "ottla.remote.url=file:///bucket\nottla.transport.enable=true\n";
        for (limit_mib, pool_mib) in [(Some(32), 2), (Some(1024), 64), (Some(4096), 256), (None, 128)] {
            let settings = read(limit_mib, TRANSPORT).unwrap();
            assert_eq!(settings.node.transport.unwrap().memory_bytes, pool_mib * MIB);
            assert_eq!(settings.remarks, []);
        }

        for (keys, error) in [
            ("ottla.transport.enable=true".to_owned(), "needs a bucket"),
            (format!("{TRANSPORT}ottla.transport.url=packs"), "ottla.transport.url must be"),
            (format!("{TRANSPORT}ottla.transport.window.ms=0"), "from 1 to 1000"),
        ] {
            let found = read(None, &keys).unwrap_err().to_string();
            assert!(found.contains(error), "{found}");
        }
    }

    /// The request pool, the largest request, the offset map and the connections.
    fn pools(limit_mib: Option<u64>, more: &str) -> [usize; 4] {
        let node = read(limit_mib, more).unwrap().node;
        let map = node.cleaner.unwrap().key_bytes_max as usize;
        [node.request_memory_bytes / MIB, node.request_bytes_max / MIB, map / MIB, node.connection_count_max]
    }

    #[test]
    fn defaults_follow_the_limit_and_always_fit() {
        let unlimited = [200, 100, 128, i32::MAX as usize];
        assert_eq!(pools(None, ""), unlimited);
        assert_eq!(pools(Some(64), ""), [16, 8, 4, 1024]);
        assert_eq!(pools(Some(128), "queued.max.request.bytes=-1"), [32, 16, 8, 2048]);
        assert_eq!(pools(Some(1024), ""), [200, 100, 64, 6553]);
        assert_eq!(pools(Some(4096), ""), unlimited);
        assert!(read(Some(4096), "").unwrap().node.memory.derived_defaults.is_empty());
        for mib in (32..5000).step_by(7).chain([1 << 30]) {
            assert_eq!(read(Some(mib), "").unwrap().remarks, [], "{mib} MiB");
        }
        assert!(matches!(&read(Some(16), "").unwrap().remarks[..], [Remark::Warning(_)]));
    }

    #[test]
    fn nodes_logins_and_responses_have_shares_of_their_own() {
        let kib = |limit_mib| {
            let memory = read(limit_mib, "").unwrap().node.memory;
            [
                memory.node_request_bytes,
                memory.login_request_bytes,
                memory.response_building_bytes,
                memory.response_bytes_max,
                memory.unsent_response_bytes,
            ]
            .map(|bytes| bytes >> 10)
        };
        assert_eq!(kib(Some(32)), [1024, 256, 1024, 12_288, 2048]);
        assert_eq!(kib(Some(128)), [4096, 1024, 4096, 32_768, 8192]);
        assert_eq!(kib(Some(4096)), kib(None));
    }

    #[test]
    fn keys_that_are_set_win_with_a_warning_if_they_cannot_fit() {
        let fitting = "queued.max.request.bytes=4194304\nmax.connections=10";
        assert_eq!(pools(Some(64), fitting), [4, 4, 4, 10]);
        assert_eq!(read(Some(64), fitting).unwrap().remarks, []);
        assert_eq!(pools(Some(128), "message.max.bytes=20971520")[1], 21);
        for key in
            [REQUEST_POOL, REQUEST_SIZE, CONNECTIONS, OFFSET_MAP, REPLICA_RESPONSE, "message.max.bytes"]
        {
            let remarks = read(Some(64), &format!("{key}=104857600")).unwrap().remarks;
            assert!(matches!(&remarks[..], [Remark::Warning(text)] if text.contains(key)), "{remarks:?}");
        }
        assert_eq!(pools(Some(64), "log.cleaner.dedupe.buffer.size=104857600")[2], 100);
    }

    #[test]
    fn the_key_replaces_the_limit_of_the_cgroup() {
        assert_eq!(pools(Some(64), "ottla.memory.limit.bytes=-1"), pools(None, ""));
        assert_eq!(pools(None, "ottla.memory.limit.bytes=67108864"), pools(Some(64), ""));
        for invalid in ["64", "64Mi", "-2"] {
            let error = read(None, &format!("{MEMORY_LIMIT}={invalid}")).unwrap_err();
            assert!(error.to_string().starts_with("line 6: ottla.memory.limit.bytes must be"), "{error}");
        }
    }
}
