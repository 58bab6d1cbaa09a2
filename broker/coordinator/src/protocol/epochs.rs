//! The epochs that have a special meaning in consumer, share and streams groups.

/// The epochs of a new group. A member that joins before any assignment gets it, because epoch 0 means joining.
pub(crate) const INITIAL_EPOCH: i32 = 1;

/// The member epoch of a client that joins.
pub(crate) const JOIN_EPOCH: i32 = 0;
/// The member epoch of a client that leaves.
pub(crate) const LEAVE_EPOCH: i32 = -1;
/// The member epoch of a static member that has left and keeps its partitions until its session expires.
pub(crate) const STATIC_LEAVE_EPOCH: i32 = -2;
