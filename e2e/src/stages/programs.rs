//! The stages of the group "The programs on one machine".

pub(super) mod agent;
pub(super) mod balancing;
pub(super) mod bench_smoke;
pub(super) mod cli;
pub(super) mod console;
pub(super) mod diagnostics;
pub(super) mod node;
pub(super) mod quickstart;
pub(super) mod registry;
pub(super) mod released_data;
pub(super) mod up;
