//! The names of objects. A folder ends with a slash.

use model::{LeaderEpoch, Offset, Uuid};

use crate::{Section, Writer};

/// The [`Owner`](crate::Owner).
pub const OWNER: &str = "owner";
/// The folder of all topics.
pub const TOPICS: &str = "topics/";
/// The folder of all recovery points.
pub const POINTS: &str = "points/";
/// The folder of the objects with which brokers test the store.
pub const PROBES: &str = "probes/";
/// The [`Head`](crate::Head), in a partition's folder.
pub const HEAD: &str = "head";
/// The [`DeletionMark`](crate::DeletionMark), in a topic's folder.
pub const DELETED: &str = "deleted";

/// How the name of a [`conflict`] begins.
pub const CONFLICT: &str = "conflict-";

/// An object whose existence says that a leader found the head with this random number to contradict its log.
pub fn conflict(folder: &str, head_random: u64) -> String {
    format!("{folder}{CONFLICT}{head_random:016x}")
}

/// A recovery point's folder.
pub fn point(name: &str) -> String {
    format!("{POINTS}{name}/")
}

/// The [`RecoveryPoint`](crate::RecoveryPoint). A folder without it is unfinished or being deleted.
pub fn point_complete(name: &str) -> String {
    format!("{POINTS}{name}/complete")
}

/// One part of a recovery point.
pub fn point_part(name: &str, section: Section, index: usize) -> String {
    format!("{POINTS}{name}/{}-{index}", section.name())
}

/// A topic's folder.
pub fn topic(id: Uuid) -> String {
    format!("{TOPICS}{id}/")
}

/// A partition's folder.
pub fn partition(topic_id: Uuid, index: i32) -> String {
    format!("{TOPICS}{topic_id}/{index}/")
}

/// The first offset and the writer in the name of a data object or a page.
pub fn parse_name(name: &str) -> Option<(Offset, Writer)> {
    let stem = name.strip_suffix(".data").or(name.strip_suffix(".page"))?;
    let [offset, generation, epoch, _] = stem.splitn(4, '-').collect::<Vec<_>>()[..] else { return None };
    let writer = Writer { generation: generation.parse().ok()?, epoch: LeaderEpoch(epoch.parse().ok()?) };
    Some((Offset(offset.parse().ok()?), writer))
}

/// The random number in the name of a data object.
pub fn random_of_data(name: &str) -> Option<u64> {
    u64::from_str_radix(name.strip_suffix(".data")?.rsplit_once('-')?.1, 16).ok()
}
