//! What a test takes from this machine or reads of it: ports, namespaces, cgroups, memory and CPU time.

pub mod isolation;
pub mod memory_cgroup;
pub mod port;
pub mod usage;
