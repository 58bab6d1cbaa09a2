//! Keeps volumes from filling up.
//!
//! Each broker has three limits, with gaps between them so that the replicas which leave a full broker do not return.

use model::{NodeId, VolumeSpace};

use super::draft::{Draft, Role};
use super::{Cause, Volumes};

/// Replicas leave a volume that is fuller than this.
pub(super) const FULL_PERCENT: u64 = 80;
const RELIEVED_PERCENT: u64 = 75;
const ACCEPTING_PERCENT: u64 = 70;

/// Limits on the bytes of all replicas of a broker.
#[derive(Clone, Copy)]
pub(super) struct Limits {
    /// A move for balance may fill it up to this.
    pub(super) accepting: i64,
    /// A full broker is emptied to this, and others may be filled up to it for that.
    pub(super) relieved: i64,
    /// Above this, a broker is full.
    pub(super) full: i64,
}

/// Whether a move may leave its topic less evenly spread.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TopicSpread {
    Kept,
    Sacrificed,
}

impl Limits {
    pub(super) const NONE: Limits = Limits { accepting: i64::MAX, relieved: i64::MAX, full: i64::MAX };
}

/// A broker's volumes together.
pub(super) fn space_of(volumes: &Volumes, broker: NodeId) -> Option<VolumeSpace> {
    volumes.get(&broker)?.values().copied().reduce(|a, b| VolumeSpace {
        total_bytes: a.total_bytes.saturating_add(b.total_bytes),
        other_bytes: a.other_bytes.saturating_add(b.other_bytes),
    })
}

/// The limits of brokers that store `replica_bytes` together. They stay above the cluster's average: no move helps if all
/// volumes are equally full, or if the brokers share a file system.
pub(super) fn limits(spaces: &[VolumeSpace], replica_bytes: f64) -> Vec<Limits> {
    let used = replica_bytes + spaces.iter().map(|space| space.other_bytes as f64).sum::<f64>();
    let average = 100.0 * used / spaces.iter().map(|space| space.total_bytes as f64).sum::<f64>();

    let limits = spaces.iter().map(|space| {
        let bytes = |percent: u64, above_average: f64| {
            let percent = (percent as f64).max(average + above_average);
            (space.total_bytes as f64 * percent / 100.0 - space.other_bytes as f64) as i64
        };
        Limits {
            accepting: bytes(ACCEPTING_PERCENT, 1.0),
            relieved: bytes(RELIEVED_PERCENT, 1.0),
            full: bytes(FULL_PERCENT, 3.0),
        }
    });
    limits.collect()
}

impl Draft<'_> {
    pub(super) fn relieve_volumes(&mut self) {
        for from in 0..self.brokers.len() {
            if self.brokers[from].bytes.load > self.brokers[from].limits.full {
                self.relieve(from, TopicSpread::Kept);
                self.relieve(from, TopicSpread::Sacrificed);
            }
        }
    }

    /// Negative for a broker that has to be relieved further.
    fn free_bytes(&self, broker: usize) -> i64 {
        self.brokers[broker].limits.relieved - self.brokers[broker].bytes.load
    }

    fn relieve(&mut self, from: usize, spread: TopicSpread) {
        let mut others = Vec::from_iter((0..self.brokers.len()).filter(|other| *other != from));
        while self.free_bytes(from) < 0
            && let Some(&to) = others.iter().min_by_key(|other| self.brokers[**other].bytes.surplus())
        {
            let is_allowed = |partition| {
                self.keeps_racks(partition, from, to)
                    && (spread == TopicSpread::Sacrificed
                        || self.keeps_topic(partition, Role::Replica, from, to))
            };
            match self.best_fit(from, -self.free_bytes(from), self.free_bytes(to), is_allowed) {
                Some(partition) => self.transfer(partition, from, to, Cause::VolumeFull),
                None => others.retain(|other| *other != to),
            }
        }
    }
}
