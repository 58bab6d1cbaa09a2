//! The audit log: which events are recorded, how repeated ones are merged, and their lines in OCSF.
//!
//! [`AuditLog`] numbers every line before it passes it to a sink, so a gap in the numbers shows what the sink has lost.

mod event;
mod log;
mod ocsf;
mod policy;
mod repeats;
#[cfg(test)]
mod tests;
mod text;

pub use event::{Action, Activity, Actor, Event, Lifecycle, Resource, Status, Value};
pub use log::{AuditLog, AuditSink, Clock, LinePriority, Origin, SUMMARY_INTERVAL};
pub use ocsf::LINE_BYTES_MAX;
pub use policy::{
    AuditPolicy, EVENTS_KEY, EXCLUDED_PRINCIPALS_KEY, EventClass, FILE_KEY, InvalidAuditPolicy,
};
