//! The stages of the group "Simulation and fuzzing".

pub(super) mod fuzz;
pub(super) mod histories;
pub(super) mod interleavings;
pub(super) mod sim;
pub(super) mod sim_links;
pub(super) mod sim_mutations;
