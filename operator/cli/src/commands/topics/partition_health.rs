//! Filters for unhealthy partitions. As in Kafka's tools and metrics, a replica that a reassignment is still adding does
//! not make a partition under-replicated.

use clap::Args;
use client::{DescribedPartition, Reassignment};
use model::NodeId;

/// The partition filters of `topics describe`. A partition is shown if it matches any of them.
#[derive(Clone, Copy, Debug, Args)]
pub struct HealthFilter {
    /// Only partitions that have no leader or are under-replicated; exits 3 if there are any
    #[arg(long)]
    unhealthy: bool,
    /// Only partitions with fewer in-sync replicas than assigned replicas; exits 3 if there are any
    #[arg(long)]
    under_replicated: bool,
    /// Only partitions with fewer in-sync replicas than min.insync.replicas, which reject writes with acks=all; exits 3
    /// if there are any
    #[arg(long)]
    under_min_isr: bool,
    /// Only partitions with exactly min.insync.replicas in-sync replicas, which reject writes with acks=all if they lose
    /// one more; exits 3 if there are any
    #[arg(long)]
    at_min_isr: bool,
    /// Only partitions without a leader; exits 3 if there are any
    #[arg(long)]
    unavailable: bool,
}

impl HealthFilter {
    /// Whether any filter is set.
    pub fn is_set(&self) -> bool {
        self.unhealthy || self.under_replicated || self.under_min_isr || self.at_min_isr || self.unavailable
    }

    /// Whether the partition matches one of the filters.
    pub fn matches(
        &self,
        partition: &DescribedPartition,
        reassignment: Option<&Reassignment>,
        min_isr: usize,
    ) -> bool {
        let in_sync = partition.isr.len();
        let desired = partition
            .replicas
            .len()
            .saturating_sub(reassignment.map_or(0, |reassignment| reassignment.adding.len()));

        // The effective min.insync.replicas is at most the replication factor.
        let min_isr = min_isr.min(partition.replicas.len());
        let is_unavailable = partition.leader == NodeId::NONE;
        (is_unavailable && (self.unavailable || self.unhealthy))
            || (in_sync < desired && (self.under_replicated || self.unhealthy))
            || (in_sync < min_isr && self.under_min_isr)
            || (in_sync == min_isr && self.at_min_isr)
    }
}

#[cfg(test)]
mod tests {
    use model::{LeaderEpoch, PartitionIndex};

    use super::*;

    const NONE: HealthFilter = HealthFilter {
        unhealthy: false,
        under_replicated: false,
        under_min_isr: false,
        at_min_isr: false,
        unavailable: false,
    };

    /// Applies each filter to partitions with 3 replicas and min.insync.replicas=2.
    #[test]
    fn each_filter_matches_its_partitions() {
        let partition = |leader: i32, in_sync: usize| DescribedPartition {
            index: PartitionIndex(0),
            leader: NodeId(leader),
            leader_epoch: LeaderEpoch(0),
            replicas: vec![NodeId(1), NodeId(2), NodeId(3)],
            isr: [1, 2, 3].into_iter().take(in_sync).map(NodeId).collect(),
            elr: None,
            last_known_elr: None,
            offline: Vec::new(),
        };

        let partitions = [partition(1, 3), partition(1, 2), partition(1, 1), partition(-1, 1)];
        for (filter, expected) in [
            (NONE, [false; 4]),
            (HealthFilter { unhealthy: true, ..NONE }, [false, true, true, true]),
            (HealthFilter { under_replicated: true, ..NONE }, [false, true, true, true]),
            (HealthFilter { under_min_isr: true, ..NONE }, [false, false, true, true]),
            (HealthFilter { at_min_isr: true, ..NONE }, [false, true, false, false]),
            (HealthFilter { unavailable: true, ..NONE }, [false, false, false, true]),
            (HealthFilter { at_min_isr: true, unavailable: true, ..NONE }, [false, true, false, true]),
        ] {
            assert_eq!(filter.is_set(), expected != [false; 4]);
            assert_eq!(partitions.each_ref().map(|p| filter.matches(p, None, 2)), expected, "{filter:?}");
        }

        let reassignment =
            Reassignment { replicas: Vec::new(), adding: vec![NodeId(3)], removing: Vec::new() };
        let under_replicated = HealthFilter { under_replicated: true, ..NONE };
        assert!(
            !under_replicated.matches(&partitions[1], Some(&reassignment), 2),
            "node 3 is still being added"
        );
        assert!(under_replicated.matches(&partitions[2], Some(&reassignment), 2));
    }
}
