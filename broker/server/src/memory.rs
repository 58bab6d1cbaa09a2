//! Applies a memory budget to the process: its allocator and its sockets.

use std::ffi::{c_int, c_long};

use node::NodeConfig;
use storage::LogMemory;

use crate::config::MemoryBudget;

/// `mi_option_purge_delay`: for how many milliseconds mimalloc keeps freed pages.
const PURGE_DELAY: c_int = 15;
const PURGE_DELAY_DEFAULT_MS: c_long = 1000;
/// Within the default delay, a busy broker frees many times a low limit.
const PURGE_DELAY_LOW_MS: c_long = 10;
/// `mi_option_arena_purge_mult`: how many times that delay it keeps the memory of large buffers.
const ARENA_PURGE_FACTOR: c_int = 24;
const ARENA_PURGE_FACTOR_DEFAULT: c_long = 4;

// Links the allocator's C library into every program that uses this crate.
use mimalloc as _;

// SAFETY: these are mimalloc's signatures. Both functions check the option's number and take no pointers.
#[allow(unsafe_code)]
unsafe extern "C" {
    safe fn mi_option_get(option: c_int) -> c_long;
    safe fn mi_option_set(option: c_int, value: c_long);
}

/// Must be called before threads are started.
pub(crate) fn apply(budget: MemoryBudget, config: &NodeConfig) {
    if !budget.is_low() {
        return;
    }
    env::machine::limit_socket_buffers(2 * config.memory.connection_buffer_bytes);
    // `MIMALLOC_PURGE_DELAY` wins.
    if mi_option_get(PURGE_DELAY) == PURGE_DELAY_DEFAULT_MS {
        mi_option_set(PURGE_DELAY, PURGE_DELAY_LOW_MS);
    }
    if mi_option_get(ARENA_PURGE_FACTOR) == ARENA_PURGE_FACTOR_DEFAULT {
        mi_option_set(ARENA_PURGE_FACTOR, 1);
    }
}

/// Returns a function that logs the effective size of every pool.
pub(crate) fn report(budget: Option<MemoryBudget>, config: &NodeConfig) -> impl FnOnce() + use<> {
    let config = config.clone();
    move || {
        tracing::info!(
            limit_bytes = config.memory.limit_bytes,
            request_pool_bytes = config.request_memory_bytes,
            request_bytes_max = config.request_bytes_max,
            node_request_bytes = config.memory.node_request_bytes,
            login_request_bytes = config.memory.login_request_bytes,
            response_building_bytes = config.memory.response_building_bytes,
            response_bytes_max = config.memory.response_bytes_max,
            unsent_response_bytes = config.memory.unsent_response_bytes,
            connections_max = config.connection_count_max,
            connection_buffer_bytes = config.memory.connection_buffer_bytes,
            offset_map_bytes = config.cleaner.map(|cleaner| cleaner.key_bytes_max),
            decompression_bytes =
                budget.map_or(LogMemory::BUFFER_BYTES_MAX, MemoryBudget::decompression_bytes),
            scans_max = budget.map(MemoryBudget::scan_count),
            replica_response_bytes = config.memory.replica_response_bytes_max,
            fetch_session_bytes = config.memory.fetch_session_bytes,
            worker_threads = tokio::runtime::Handle::current().metrics().num_workers(),
            "memory budget"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_linked_allocator_has_the_expected_purge_delay() {
        assert_eq!(mi_option_get(PURGE_DELAY), PURGE_DELAY_DEFAULT_MS);
        assert_eq!(mi_option_get(ARENA_PURGE_FACTOR), ARENA_PURGE_FACTOR_DEFAULT);
    }
}
