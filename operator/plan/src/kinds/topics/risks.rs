//! The settings of a topic that are valid, but can lose records or availability. The operator, `ottla up` and
//! `ottla topics` warn about them.

use std::collections::BTreeMap;
use std::fmt;

use crate::rules::tiering::{COPY_DISABLE, DELETE_ON_DISABLE, ENABLE, is_tiered, is_true};

const MIN_ISR: &str = "min.insync.replicas";
const UNCLEAN_ELECTION: &str = "unclean.leader.election.enable";

/// The configs that [`risks`] reads.
pub const RISK_KEYS: [&str; 5] = [MIN_ISR, UNCLEAN_ELECTION, ENABLE, COPY_DISABLE, DELETE_ON_DISABLE];

/// A risky setting. Prints as its consequence and its remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Risk {
    /// One replica, although the cluster has brokers for more.
    SingleReplica {
        /// The number of brokers.
        broker_count: usize,
    },
    /// `min.insync.replicas` needs all of several replicas.
    NoSpareReplica {
        /// `min.insync.replicas`.
        min_isr: usize,
        /// The replication factor.
        replicas: usize,
        /// The number of brokers.
        broker_count: usize,
    },
    /// `min.insync.replicas` promises several copies on a single broker. It is capped at the replication factor.
    MinIsrCapped {
        /// `min.insync.replicas`.
        min_isr: usize,
    },
    /// A replica outside the ISR may become the leader.
    UncleanElection,
    /// Turning tiered storage off deletes records.
    DeletesRemoteRecords,
    /// A tiered topic uploads nothing.
    NoUploads,
}

/// The risks of a topic with `replicas` replicas among `broker_count` brokers. `configs` has the effective values, with
/// those that the topic inherits.
pub fn risks(replicas: usize, broker_count: usize, configs: &BTreeMap<String, String>) -> Vec<Risk> {
    let value = |key: &str| configs.get(key).map(|value| value.trim());
    let min_isr = value(MIN_ISR).and_then(|value| value.parse().ok()).unwrap_or(1);
    let replication = match replicas {
        1 if broker_count > 1 => Some(Risk::SingleReplica { broker_count }),
        1 if min_isr > 1 => Some(Risk::MinIsrCapped { min_isr }),
        2.. if min_isr >= replicas => Some(Risk::NoSpareReplica { min_isr, replicas, broker_count }),
        _ => None,
    };

    let all = [
        replication,
        is_true(configs, UNCLEAN_ELECTION).then_some(Risk::UncleanElection),
        is_true(configs, DELETE_ON_DISABLE).then_some(Risk::DeletesRemoteRecords),
        (is_tiered(configs) && is_true(configs, COPY_DISABLE)).then_some(Risk::NoUploads),
    ];
    all.into_iter().flatten().collect()
}

impl fmt::Display for Risk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Risk::SingleReplica { broker_count } => write!(
                f,
                "the replication factor is 1 in a cluster of {broker_count} brokers, so a partition is unavailable \
                 while its broker restarts, and its records are lost with its disk: use {} replicas",
                broker_count.min(3)
            ),
            Risk::NoSpareReplica { min_isr, replicas, broker_count } => {
                write!(
                    f,
                    "{MIN_ISR} is {min_isr} and the replication factor is {replicas}, so writes with acks=all fail \
                     while any replica is down, also in a rolling restart: "
                )?;
                if min_isr < broker_count {
                    write!(f, "use {} replicas, or ", min_isr + 1)?;
                }
                write!(f, "set {MIN_ISR} to {}", replicas - 1)
            }
            Risk::MinIsrCapped { min_isr } => write!(
                f,
                "{MIN_ISR} is {min_isr} but the replication factor is 1, so a write is acknowledged with only one \
                 copy: add brokers and replicas"
            ),
            Risk::DeletesRemoteRecords => write!(
                f,
                "{DELETE_ON_DISABLE} is true, so {ENABLE}=false deletes the records that are only in the bucket: \
                 set it only for that change"
            ),
            Risk::NoUploads => write!(
                f,
                "{COPY_DISABLE} is true, so new records stay on the disks for their whole retention: check that the \
                 volumes have the space"
            ),
            Risk::UncleanElection => write!(
                f,
                "{UNCLEAN_ELECTION} is true, so a replica that lacks acknowledged records can become the leader, and \
                 those records are lost: set it to false unless availability matters more"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_settings_that_cost_records_or_availability_are_risks() {
        use Risk::{MinIsrCapped, NoSpareReplica, SingleReplica, UncleanElection};
        for (replicas, brokers, min_isr, unclean, expected) in [
            (1, 1, "1", "false", vec![]),
            (3, 3, "2", "false", vec![]),
            (2, 2, "1", "false", vec![]),
            (1, 2, "1", "false", vec![SingleReplica { broker_count: 2 }]),
            (1, 3, "2", "false", vec![SingleReplica { broker_count: 3 }]),
            (1, 1, "2", "false", vec![MinIsrCapped { min_isr: 2 }]),
            (2, 3, " 2", "false", vec![NoSpareReplica { min_isr: 2, replicas: 2, broker_count: 3 }]),
            (
                3,
                3,
                "4",
                "TRUE",
                vec![NoSpareReplica { min_isr: 4, replicas: 3, broker_count: 3 }, UncleanElection],
            ),
            (3, 3, "2", "true", vec![UncleanElection]),
        ] {
            let configs = [(MIN_ISR, min_isr), (UNCLEAN_ELECTION, unclean)];
            let configs = configs.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
            assert_eq!(risks(replicas, brokers, &configs), expected, "{replicas} of {brokers}: {configs:?}");
        }
        assert_eq!(risks(3, 3, &BTreeMap::new()), []);
    }
}
