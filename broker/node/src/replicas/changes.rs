//! Logs the changes of a partition that an operator searches for after an incident.

use image::PartitionRegistration;
use model::{NodeId, TopicPartition};

/// Logs a leader change on every replica, and changes of the ISR and of the replicas on the leader.
pub(super) fn log_changes(
    own_id: NodeId,
    partition: &TopicPartition,
    before: &PartitionRegistration,
    now: &PartitionRegistration,
) {
    let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect::<Vec<_>>();
    if before.leader != now.leader {
        let from = before.leader.0;
        let to = now.leader.0;
        let leader_epoch = now.leader_epoch.0;
        tracing::info!(%partition, from, to, leader_epoch, "partition leader changed");
    }

    if now.leader != own_id {
        return;
    }
    if before.isr.iter().any(|replica| !now.isr.contains(replica)) {
        tracing::info!(%partition, from = ?ids(&before.isr), to = ?ids(&now.isr), "ISR shrank");
    }
    if now.isr.iter().any(|replica| !before.isr.contains(replica)) {
        tracing::info!(%partition, from = ?ids(&before.isr), to = ?ids(&now.isr), "ISR expanded");
    }

    if now.is_reassigning() && !before.is_reassigning() {
        let adding = ids(&now.adding_replicas);
        let removing = ids(&now.removing_replicas);
        tracing::info!(%partition, ?adding, ?removing, "partition reassignment started");
    } else if !now.is_reassigning() && (before.is_reassigning() || before.replicas != now.replicas) {
        tracing::info!(%partition, replicas = ?ids(&now.replicas), "partition reassignment ended");
    }
}
