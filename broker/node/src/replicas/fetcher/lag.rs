//! Explains why replicas on this broker are outside their ISRs.

use std::collections::BTreeMap;
use std::fmt;

use env::Env;
use model::NodeId;

use super::FetcherManager;
use crate::logs::{LogOwner, is_directory_stalled};
use crate::replicas::partition::Partition;

/// The replicas that are behind one leader.
pub(crate) struct Lag {
    pub(crate) leader: NodeId,
    pub(crate) partition_count: usize,
    /// The worst cause among those replicas.
    pub(crate) cause: LagCause,
}

/// Why a replica is behind, from best to worst.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LagCause {
    CatchingUp,
    Throttled,
    DiskStalled,
    DiskFull,
    /// Fetches fail with this error.
    FetchFails(String),
}

impl<E: Env> FetcherManager<E> {
    /// The replicas outside their ISRs, by leader. Those without a leader are left out: they have nothing to fetch.
    pub(in crate::replicas) fn lag(&self) -> Vec<Lag> {
        let image = self.metadata.image();
        let mut by_leader = BTreeMap::new();
        for partition in self.logs.table.all() {
            let Some(registration) = image.partition(partition.topic_id, partition.topic_partition.partition)
            else {
                continue;
            };
            let leader = registration.leader;
            if leader == NodeId::NONE || registration.isr.contains(&self.node.config.node_id) {
                continue;
            }

            let lag = by_leader.entry(leader).or_insert_with(|| {
                let error = self.failures.current_error(leader, self.node.env.now());
                Lag {
                    leader,
                    partition_count: 0,
                    cause: error.map_or(LagCause::CatchingUp, LagCause::FetchFails),
                }
            });
            lag.partition_count += 1;

            let cause = self.local_cause(&partition);
            if cause > lag.cause {
                lag.cause = cause;
            }
        }
        by_leader.into_values().collect()
    }

    fn local_cause(&self, partition: &Partition<E>) -> LagCause {
        let disk = partition.try_with(|log| (log.space().is_full(), is_directory_stalled(log)));
        let Some((is_full, is_stalled)) = disk else { return LagCause::DiskStalled };

        if is_full {
            LagCause::DiskFull
        } else if is_stalled {
            LagCause::DiskStalled
        } else if self.throttle.applies_to(partition, self.node.config.node_id) {
            LagCause::Throttled
        } else {
            LagCause::CatchingUp
        }
    }
}

impl LagCause {
    /// Whether the replica will stay behind until something is repaired.
    pub(crate) fn is_failure(&self) -> bool {
        !matches!(self, Self::CatchingUp | Self::Throttled)
    }
}

impl fmt::Display for LagCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::CatchingUp => "it is catching up",
            Self::Throttled => "it is catching up under a replication throttle",
            Self::DiskStalled => "its disk does not respond",
            Self::DiskFull => "its log directory is full",
            Self::FetchFails(error) => error,
        })
    }
}
