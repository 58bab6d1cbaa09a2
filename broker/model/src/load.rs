//! What brokers report of their load.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::TopicPartition;

/// The volume of a log directory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VolumeSpace {
    /// Its size.
    pub total_bytes: u64,
    /// What is neither free nor a replica's log: indexes, the reserve and other files.
    pub other_bytes: u64,
}

/// The bytes that a broker has exchanged with clients. Replication is not counted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientTraffic {
    /// The time since the broker began to count.
    pub elapsed: Duration,
    /// The bytes in and out while it led each partition. They are lost when the replica is removed.
    pub led: BTreeMap<TopicPartition, [u64; 2]>,
    /// What it has sent to consumers as a follower.
    pub follower_bytes_out: u64,
}
