//! What the operator decides: facts in, Kubernetes objects, changes and statuses out.
//!
//! Invariant: calls neither Kubernetes nor Kafka, reads no clock; the same facts always give the same plan.

pub mod balance;
pub mod cluster;
mod conditions;
mod object;
pub mod throttle;
pub mod topics;

pub use conditions::{Health, condition, conditions};
pub use object::{Kind, ObjectId, Objects};
