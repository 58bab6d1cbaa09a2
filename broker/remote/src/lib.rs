//! What tiered storage and backups keep in a bucket, and the decisions about it. This crate does no I/O.
//!
//! ```text
//! owner                                     the cluster that may write
//! owner-query, owner-reply                  whether that cluster still runs: it answers a new query with a new reply
//! pins                                      the recovery points that are kept by name
//! point-index                               the names of all recovery points, which a listing may lack
//! topics/<topic id>/deleted                 when the topic was found to be deleted
//! topics/<topic id>/<partition>/head        the partition's objects, and who wrote them last
//! topics/<topic id>/<partition>/former-head the head from which a takeover has discarded records
//! topics/<topic id>/<partition>/<offset>-<generation>-<epoch>-<random>.data    batches, footer, producer snapshot
//! topics/<topic id>/<partition>/<offset>-<generation>-<epoch>-<random>.page    older entries of the head
//! topics/<topic id>/<partition>/<point>-<random>.manifest                      the head as it was at a recovery point
//! points/<time>-<random>/{topics,metadata,offsets}-<n>                         the parts of a recovery point
//! points/<time>-<random>/cut                                                   whether it is consistent, and where it ends
//! points/<time>-<random>/complete                                              its description, written last
//! ```
//!
//! `owner`, `pins`, `point-index` and heads are replaced by compare-and-set. An object counts once the head names it, and no name is
//! used twice. [`Garbage`] decides what may be deleted. See decisions 0026 and 0027 in `docs/decisions`.

mod builder;
mod clock;
mod codec;
mod continuation;
mod corrupt_reads;
mod entry;
mod error;
mod footer;
mod garbage;
mod head;
mod kept_points;
pub mod keys;
mod manifest;
mod merge;
mod owner;
mod pins;
mod point;
mod point_cut;
mod point_index;
mod point_name;
mod point_parts;
mod point_retention;
mod point_topic;
#[cfg(test)]
mod tests;

pub use builder::{BuiltObject, EndState, ObjectBuilder, lost_markers, shows_compaction};
pub use clock::BackupClock;
pub use codec::FormatError;
pub use continuation::continued;
pub use corrupt_reads::CorruptReads;
pub use entry::{Amendment, Entry, Page, Writer, containing, has_transaction};
pub use error::{RemoteError, RemoteErrorKind};
pub use footer::{Block, Footer};
pub use garbage::{FolderListing, FolderSweep, Garbage, SweepOutcome};
pub use head::{Head, Resolution, Serving};
pub use kept_points::{KeptPoints, LaterPoints, PartitionId};
pub use manifest::{ManifestName, SavedLog};
pub use merge::{MergePolicy, merge_start};
pub use owner::{Claim, DeletionMark, Owner};
pub use pins::{PinError, Pins, is_pin_name};
pub use point::{PointDetails, RecoveryPoint, Section};
pub use point_cut::PointCut;
pub use point_index::PointIndex;
pub use point_name::{
    PointChoice, has_future_name, has_same_name_time, is_in_future, is_point_name, point_name,
};
pub use point_parts::{GroupOffset, PointItem, SavedRecord, decode_items, encode_items};
pub use point_retention::{ListedPoint, PointRetention, PointState};
pub use point_topic::{PointContent, PointPartition, PointTopic};
