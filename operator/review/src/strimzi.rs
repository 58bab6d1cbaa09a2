//! Strimzi's `Kafka`, `KafkaNodePool`, `KafkaTopic` and `KafkaUser`, reviewed by Strimzi's own defaults and behaviour.
//!
//! Strimzi's code cannot be asked, so its rules are written down here. They hold for the APIs `v1beta2` and `v1`, with the
//! unidirectional Topic Operator. Which changes restart pods is not known, and is never guessed.
//!
//! ```text
//! compare                   two sides in, their changes out
//! check                     one side in, its mistakes out
//! clusters, users, topics   what a change of each kind does
//! nodes                     replicas and volumes, of a pool or of a Kafka without pools
//! lines                     the lines of one resource; every changed field gets one
//! fields                    the fields in which two objects differ
//! side                      the resources that exist at one time
//! resource                  one object, as Strimzi reads it
//! ```

mod check;
mod clusters;
mod compare;
mod fields;
mod lines;
mod nodes;
mod resource;
mod side;
mod topics;
mod users;

pub use check::check;
pub(crate) use compare::{compare, distinct_count};
