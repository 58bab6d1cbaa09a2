//! Logs the changes of a partition that an operator searches for after an incident.

use image::PartitionRegistration;
use model::{NodeId, TopicPartition};

/// Logs a leader change on every replica, and changes of the ISR and of the replicas on the leader.
pub(super) fn log_changes(
    own_id: NodeId,
    partition: &TopicPartition,
    before: &PartitionRegistration,
    after: &PartitionRegistration,
) {
    let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect::<Vec<_>>();
    if before.leader != after.leader {
        let from = before.leader.0;
        let to = after.leader.0;
        let leader_epoch = after.leader_epoch.0;
        tracing::info!(%partition, from, to, leader_epoch, "partition leader changed");
    }

    if after.leader != own_id {
        return;
    }
    if before.isr.iter().any(|replica| !after.isr.contains(replica)) {
        tracing::info!(%partition, from = ?ids(&before.isr), to = ?ids(&after.isr), "ISR shrank");
    }
    if after.isr.iter().any(|replica| !before.isr.contains(replica)) {
        tracing::info!(%partition, from = ?ids(&before.isr), to = ?ids(&after.isr), "ISR expanded");
    }

    if after.is_reassigning() && !before.is_reassigning() {
        let adding = ids(&after.adding_replicas);
        let removing = ids(&after.removing_replicas);
        tracing::info!(%partition, ?adding, ?removing, "partition reassignment started");
    } else if !after.is_reassigning() && (before.is_reassigning() || before.replicas != after.replicas) {
        tracing::info!(%partition, replicas = ?ids(&after.replicas), "partition reassignment ended");
    }
}
