//! The names of objects. A folder ends with a slash.

use std::fmt;

use model::{LeaderEpoch, Offset, Uuid};

use crate::{Section, Writer};

/// The [`Owner`](crate::Owner).
pub const OWNER: &str = "owner";
/// A random text, with which a new cluster asks whether the owner still runs.
pub const OWNER_QUERY: &str = "owner-query";
/// A random text, which the owner replaces when it finds a new query.
pub const OWNER_REPLY: &str = "owner-reply";
/// The [`Pins`](crate::Pins).
pub const PINS: &str = "pins";
/// The [`PointIndex`](crate::PointIndex).
pub const POINT_INDEX: &str = "point-index";
/// The folder of all topics.
pub const TOPICS: &str = "topics/";
/// The folder of all recovery points.
pub const POINTS: &str = "points/";
/// The folder of the secrets that an operator has encrypted.
pub const SECRETS: &str = "secrets/";
/// The folder of the objects with which brokers test the store.
pub const PROBES: &str = "probes/";
/// The folder of the bucket transport, which holds nothing that is needed.
pub const PACKS: &str = "packs/";
/// The [`Head`](crate::Head), in a partition's folder.
pub const HEAD: &str = "head";
/// The [`Head`](crate::Head) from which a takeover has discarded records, in a partition's folder.
pub const FORMER_HEAD: &str = "former-head";
/// The [`DeletionMark`](crate::DeletionMark), in a topic's folder.
pub const DELETED: &str = "deleted";

/// How the name of a [`conflict`] begins.
pub const CONFLICT: &str = "conflict-";

/// An object whose existence says that a leader found the head with this random number to contradict its log.
pub fn conflict(folder: &str, head_random: u64) -> String {
    format!("{folder}{CONFLICT}{head_random:016x}")
}

/// A pack of the bucket transport. `hour` counts from 1970.
pub fn pack(hour: i64, broker: i32, id: i64) -> String {
    format!("{PACKS}{hour}/{broker}-{id:016x}")
}

/// A recovery point's folder.
pub fn point(name: &str) -> String {
    format!("{POINTS}{name}/")
}

/// The [`RecoveryPoint`](crate::RecoveryPoint). A folder without it is unfinished or being deleted.
pub fn point_complete(name: &str) -> String {
    format!("{POINTS}{name}/complete")
}

/// The [`PointCut`](crate::PointCut).
pub fn point_cut(name: &str) -> String {
    format!("{POINTS}{name}/cut")
}

/// The first object that is written for a recovery point. Every release writes it before any manifest.
pub fn point_beginning(name: &str) -> String {
    point_part(name, Section::Metadata, 0)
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

/// The [`Head`](crate::Head) of the partition with this folder.
pub fn head(folder: &str) -> String {
    format!("{folder}{HEAD}")
}

/// A topic's [`DeletionMark`](crate::DeletionMark).
pub fn deletion_mark(id: Uuid) -> String {
    format!("{}{DELETED}", topic(id))
}

/// What an [`Entry`](crate::Entry) describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ObjectKind {
    /// Batches.
    Data,
    /// A [`Page`](crate::Page).
    Page,
}

/// The name of a data object or a page within its folder. It takes less memory than its text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectName {
    /// The object's first offset.
    pub start: Offset,
    /// Who wrote it.
    pub writer: Writer,
    /// Makes the name unique.
    pub random: u64,
    /// What it holds.
    pub kind: ObjectKind,
}

impl ObjectName {
    /// `None` for any other name.
    pub fn parse(text: &str) -> Option<Self> {
        let (stem, kind) = match text.rsplit_once('.')? {
            (stem, "data") => (stem, ObjectKind::Data),
            (stem, "page") => (stem, ObjectKind::Page),
            _ => return None,
        };

        let [start, generation, epoch, random] = stem.splitn(4, '-').collect::<Vec<_>>()[..] else {
            return None;
        };
        let name = Self {
            start: Offset(start.parse().ok()?),
            writer: Writer { generation: generation.parse().ok()?, epoch: LeaderEpoch(epoch.parse().ok()?) },
            random: u64::from_str_radix(random, 16).ok()?,
            kind,
        };
        (name.to_string() == text).then_some(name)
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { start, writer: Writer { generation, epoch }, random, kind } = self;
        let suffix = match kind {
            ObjectKind::Data => "data",
            ObjectKind::Page => "page",
        };
        write!(f, "{:020}-{generation}-{}-{random:016x}.{suffix}", start.0, epoch.0)
    }
}

/// The first offset and the writer in the name of a data object or a page.
pub fn parse_name(name: &str) -> Option<(Offset, Writer)> {
    ObjectName::parse(name).map(|name| (name.start, name.writer))
}
