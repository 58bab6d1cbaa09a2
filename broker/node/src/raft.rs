//! The metadata quorum: the Raft log, the active controller that writes to it, and the published metadata image.

mod active_controller;
mod cache;
mod commit_queue;
mod controller_channel;
mod log;
mod status;

pub(crate) use active_controller::ActiveController;
pub(crate) use cache::MetadataCache;
pub(crate) use controller_channel::ControllerChannel;
pub use log::MetadataLogError;
pub(crate) use log::{
    Applying, ConnectionKind, Leader, METADATA_TOPIC, MetadataChange, MetadataLog, OpenMetadataLog,
    RecordError, Records, read_parts,
};
pub use status::{QuorumRole, QuorumState};
