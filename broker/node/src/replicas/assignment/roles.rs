//! Makes an open replica the leader, a follower, or neither.
//!
//! A leadership ends as soon as the metadata says so. It begins only when all of these hold:
//!
//! 1. Any [truncation by a mirror link](super::truncations) has been applied.
//! 2. The metadata has this process's registration, so the election was not meant for its predecessor.
//! 3. No [comparison of logs](crate::replicas::longest_log) is pending.
//! 4. The log has the records that are [in the bucket](crate::replicas::remote_recovery).
//! 5. The coordinators have stopped using the state of this broker's previous leadership.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use env::Env;
use image::{LEADER_RECOVERING, MetadataImage, PartitionRegistration};
use model::NodeId;

use super::{Assigner, NotReady};
use crate::logs::LogOwner;
use crate::replicas::Partition;
use crate::replicas::partition::Stalled;

impl<E: Env> Assigner<E> {
    /// Gives a partition the role that the metadata assigns to this broker.
    pub(super) fn apply_role(
        &self,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
    ) -> Result<(), NotReady> {
        self.apply_mirror_truncation(image, partition, registration)?;

        // A topic that Apache Kafka has tiered stays offline here. Otherwise its first local offset would reach other
        // brokers as the log start offset.
        let node = &self.replicas.node;
        let leader = registration.leader;
        if node.configs(image).is_tiered_by_kafka(&partition.topic_partition.topic) || leader == NodeId::NONE
        {
            return self.resign(partition);
        }

        if leader != node.config.node_id {
            // A leader that compares logs refuses fetches, which would be reported as a fault of the replication.
            if registration.is_comparing_logs() {
                return self.resign(partition);
            }
            self.stop_leading(partition, || partition.follow(leader, registration.leader_epoch))?;
            self.replicas.fetchers.fetch(partition, leader);
            return Ok(());
        }

        // A leadership of this broker's previous process does not count: it may have had records that this one lacks.
        if !node.is_registered_in(image) {
            return self.resign(partition);
        }
        if registration.is_comparing_logs() {
            self.replicas.log_comparison.due.notify_one();
            return self.resign(partition);
        }

        self.prepare_to_lead(image, partition, registration)?;
        self.lead(image, partition, registration)
    }

    /// Leaves a partition without a role. Even after an error, this broker no longer leads it.
    pub(super) fn resign(&self, partition: &Partition<E>) -> Result<(), NotReady> {
        Ok(self.stop_leading(partition, || partition.resign())?)
    }

    fn prepare_to_lead(
        &self,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
    ) -> Result<(), NotReady> {
        if let Some(recovery) = &self.replicas.remote_recovery
            && recovery.poll_recovered(image, partition, registration).is_pending()
        {
            // The recovery waits until the replica has stopped following.
            if partition.role_epoch().is_some() {
                partition.resign()?;
            }
            return Err(NotReady);
        }

        if !self.listener.may_lead(partition) {
            return Err(NotReady);
        }
        Ok(())
    }

    fn lead(
        &self,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
    ) -> Result<(), NotReady> {
        let replicas = &self.replicas;
        let node = &replicas.node;
        let topic = &partition.topic_partition.topic;
        let is_new_leader = partition.leader_epoch().is_none();

        // A new leader must not accept writes after a mirror link has drained the old one, so it gets the link's mark
        // ahead of the other configs. A deposed leader must not get it: it would confirm a log end that is not final.
        partition.try_with(|log| log.set_mirror_link(image.mirror_mark(topic).link)).ok_or(Stalled)?;
        if is_new_leader && let Some(restore) = image.topic_restore(partition.topic_id) {
            partition.try_with(|log| log.forget_restored_producers(restore.first_epoch)).ok_or(Stalled)?;
        }

        partition.lead(node.config.node_id, registration, self.isr_min(image, topic), node.env.now())?;

        if is_new_leader {
            replicas.isr.changes.add(partition.key());
            replicas.logs.flush_if_needed(partition);
            self.listener.on_elected(partition);
        }
        if replicas.remote.is_some() && registration.leader_recovery_state == LEADER_RECOVERING {
            // The task that compares logs also reports the end of a recovery from the bucket to the controller.
            replicas.log_comparison.due.notify_one();
        }
        Ok(())
    }

    /// Runs a change of the role that ends a leadership even if it fails, and notifies the listener.
    fn stop_leading(
        &self,
        partition: &Partition<E>,
        change_role: impl FnOnce() -> Result<(), Stalled>,
    ) -> Result<(), Stalled> {
        let was_leader = partition.leader_epoch().is_some();
        let result = change_role();

        mistakes::inject!(FormerCoordinatorGoesOn => return result);
        if was_leader {
            if result.is_err() {
                self.replicas.deposed_count.fetch_add(1, Ordering::Release);
            }
            self.listener.on_resigned(partition);
        }
        result
    }
}
