//! How many fetchers a follower has for each leader, and which of them fetches a partition.
//!
//! A fetcher receives and appends in turn, so it uses at most one core. Unless `num.replica.fetchers` is set, a broker
//! has about one for every two worker threads, in all. More would only make the responses smaller.

use controller::config::broker_settings::NUM_REPLICA_FETCHERS;
use env::Env;
use image::MetadataImage;

use crate::context::NodeContext;
use crate::logs::PartitionKey;

/// The most fetchers for one leader. Each needs a connection and one of the leader's fetch sessions.
const FETCHER_COUNT_MAX: i32 = 64;
/// The most fetchers that are shared out among the leaders by default.
const DEFAULT_TOTAL_MAX: u32 = 16;
/// 2^32 divided by the golden ratio.
const GOLDEN_STEP: u32 = 0x9E37_79B9;

pub(crate) fn fetchers_per_leader<E: Env>(node: &NodeContext<E>, image: &MetadataImage) -> u32 {
    let configs = node.configs(image);
    if configs.is_set(NUM_REPLICA_FETCHERS) {
        return configs.broker_value(NUM_REPLICA_FETCHERS).clamp(1, FETCHER_COUNT_MAX).unsigned_abs();
    }

    // Fenced brokers count too, so that a restart replaces no fetchers.
    default_count(node.config.worker_count, image.cluster.brokers.len())
}

fn default_count(worker_count: usize, broker_count: usize) -> u32 {
    let total = (worker_count as u32 / 2).clamp(1, DEFAULT_TOTAL_MAX);
    let leader_count = (broker_count as u32).saturating_sub(1).max(1);
    total.div_ceil(leader_count)
}

/// Spreads the partitions of a topic over a leader's fetchers, by Fibonacci hashing.
///
/// Each of n brokers usually leads every n-th partition. A remainder would give all of those to one of n fetchers.
pub(super) fn fetcher_index((topic_id, partition): PartitionKey, fetcher_count: u32) -> u32 {
    let number = u32::from(topic_id.0[0]) + partition.unsigned_abs();
    let fraction = number.wrapping_mul(GOLDEN_STEP);
    ((u64::from(fraction) * u64::from(fetcher_count)) >> u32::BITS) as u32
}

#[cfg(test)]
mod tests {
    use model::Uuid;

    use super::*;

    #[test]
    fn the_default_grows_with_the_workers_and_shrinks_with_the_cluster() {
        assert_eq!([1, 2, 4, 8, 32, 128].map(|workers| default_count(workers, 3)), [1, 1, 1, 2, 8, 8]);
        assert_eq!([0, 2, 6, 17, 100].map(|brokers| default_count(32, brokers)), [16, 16, 4, 1, 1]);
    }

    #[test]
    fn the_partitions_of_one_leader_are_spread_in_a_cluster_of_any_size() {
        for broker_count in 2..=12 {
            for fetcher_count in 2..=8 {
                let mut loads = vec![0; fetcher_count];
                for partition in (0..).step_by(broker_count).take(20 * fetcher_count) {
                    loads[fetcher_index((Uuid([7; 16]), partition), fetcher_count as u32) as usize] += 1;
                }
                assert!(
                    loads.iter().all(|load| (15..=25).contains(load)),
                    "{broker_count} brokers: {loads:?}"
                );
            }
        }
    }
}
