//! Reads a backup, and finds out what a restore of it has. It never writes.
//!
//! A dry run, the coordinator of a restore and each leader ask the same questions here, so they get the same results:
//!
//! 1. Which points? A [`Timeline`] has the chosen one and, for a restore to a time, those that follow it.
//! 2. Which topics? [`TopicSelection`] finds one for a live cluster, and [`ClusterSelection`] those of a new cluster.
//! 3. Which records? Each partition has a [`RestoredLog`].
//! 4. Are they all there? A [`RestorePlan`] has checked the objects, and says what is lacking.
//!
//! The reasons are in `docs/decisions/0028-a-topic-is-restored-while-it-is-hidden.md`.

mod choice;
mod cluster_selection;
mod corruption;
mod ending;
mod plan;
mod points;
mod problem;
mod reader;
mod report;
mod restored_log;
mod saved_configs;
mod shortfall;
mod timeline;
mod topic_selection;

pub use choice::ChosenPoint;
pub use cluster_selection::ClusterSelection;
pub use corruption::{Corruption, Reading};
pub use ending::Ending;
pub use plan::{Check, PartitionPlan, Planner, RestorePlan, Scope, TopicPlan};
pub use problem::{Problem, reasons};
pub use reader::{Reader, Store};
pub use restored_log::{RestoreEnd, RestoredLog};
pub use saved_configs::SavedConfigs;
pub use shortfall::{listed, truncation_warning};
pub use timeline::{Moment, SavedPoint, Timeline};
pub use topic_selection::TopicSelection;
