//! What tiered storage and backups keep in a bucket, and the decisions about it. This crate does no I/O.
//!
//! ```text
//! owner                                     the cluster that may write
//! topics/<topic id>/deleted                 when the topic was found to be deleted
//! topics/<topic id>/<partition>/head        the partition's objects, and who wrote them last
//! topics/<topic id>/<partition>/<offset>-<generation>-<epoch>-<random>.data    batches, footer, producer snapshot
//! topics/<topic id>/<partition>/<offset>-<generation>-<epoch>-<random>.page    older entries of the head
//! points/<time>-<random>/{topics,metadata,offsets}-<n>                         the parts of a recovery point
//! points/<time>-<random>/complete                                              its description, written last
//! ```
//!
//! Only `owner` and heads are replaced, by compare-and-set. An object counts once the head names it, and no name is used
//! twice. See `docs/decisions/0026-the-bucket-describes-itself.md`.

mod builder;
mod codec;
mod entry;
mod footer;
mod head;
pub mod keys;
mod owner;
mod point;
mod point_name;
mod point_parts;
#[cfg(test)]
mod tests;

pub use builder::{BuiltObject, EndState, ObjectBuilder, shows_compaction};
pub use codec::FormatError;
pub use entry::{Entry, Page, Retention, Writer, containing};
pub use footer::{Block, Footer};
pub use head::{Head, Resolution};
pub use owner::{Claim, DeletionMark, Owner};
pub use point::{RecoveryPoint, Section};
pub use point_name::{PointChoice, is_point_name, point_name};
pub use point_parts::{
    GroupOffset, PointEnd, PointItem, PointTopic, SavedRecord, decode_items, encode_items,
};
