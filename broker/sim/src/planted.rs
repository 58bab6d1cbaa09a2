//! Planted bugs: the environment makes correct brokers or clients behave like broken ones, to show that the checks detect
//! it.

use sim_world::Host;

/// A bug to plant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Planted {
    /// Flushes report success but do nothing.
    NoFlush,
    /// Some record batches are acknowledged but never written.
    LostRecords,
    /// Some offset commits are acknowledged but never written.
    LostCommits,
    /// A producer resends a record with an unknown outcome as a new record.
    BlindRetry,
}

impl Planted {
    /// Plants the bug in a broker's disk, if it is a disk bug.
    pub(crate) fn plant(self, broker: &Host) {
        match self {
            Planted::NoFlush => broker.ignore_syncs(),
            Planted::LostRecords => broker.lose_writes("events-"),
            Planted::LostCommits => broker.lose_writes("__consumer_offsets-"),
            Planted::BlindRetry => {}
        }
    }
}
