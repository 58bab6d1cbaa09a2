//! The stages of the group "Brokers under faults".

pub(super) mod cluster;
pub(super) mod endurance;
pub(super) mod failover;
pub(super) mod full_disks;
pub(super) mod hostile;
pub(super) mod memory_limits;
pub(super) mod slow_disks;
pub(super) mod wan;
