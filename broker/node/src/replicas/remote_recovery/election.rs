//! Decides whether an elected replica must compare its log with the bucket, and how long it waits for that.
//!
//! A replica that is elected from a healthy ISR has every uploaded record, and leads at once. It must wait if its log
//!
//! - is *partial*: a download or a restore has not finished, or
//! - *may differ* from the bucket: its disk may be new, the election was unclean, or a mirror link has truncated it.

use std::time::Duration;

use env::Env;
use image::{LEADER_RECOVERING, MetadataImage, MirrorTruncation, PartitionRegistration};
use model::{Instant, LeaderEpoch};
use storage::Log;

use super::RemoteRecovery;
use super::adoption::has_download_marker;
use crate::replicas::Partition;

/// How long a partition that is only backed up, and has records, stays offline for the bucket.
const BACKUP_WAIT_MAX: Duration = Duration::from_secs(10);

/// An election whose leader waits for the bucket.
#[derive(Clone, Copy)]
pub(super) struct Election {
    pub(super) epoch: LeaderEpoch,
    /// A truncation by a mirror link that the bucket may not reflect yet.
    pub(super) truncation: Option<MirrorTruncation>,
    pub(super) restore: Option<Restoring>,
    /// When the replica leads even without the bucket's records; `None` if never.
    pub(super) deadline: Option<Instant>,
}

/// The restore that a partition is part of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Restoring {
    Cluster,
    Topic,
}

impl<E: Env> RemoteRecovery<E> {
    /// Returns how the replica waits, or `None` if it may lead at once.
    pub(super) fn assess_election(
        &self,
        image: &MetadataImage,
        partition: &Partition<E>,
        log: &Log<E>,
        registration: &PartitionRegistration,
    ) -> Option<Election> {
        let epoch = registration.leader_epoch;
        if image.is_hidden(partition.topic_id) {
            return Some(Election {
                epoch,
                truncation: None,
                restore: Some(Restoring::Topic),
                deadline: None,
            });
        }

        let topic = &partition.topic_partition.topic;
        let is_restoring = image.is_restoring() && !model::is_internal_topic(topic);
        let restore = if is_restoring { Some(Restoring::Cluster) } else { None };
        let truncation = recent_truncation(image, partition, log, epoch);
        let without_deadline = Election { epoch, truncation, restore, deadline: None };

        // A replica whose disk was replaced has left the ISR, unless it was the last member. Epoch 0 is a new partition.
        let is_last_in_isr = registration.isr.len() == 1 && epoch > LeaderEpoch(0);
        let has_open_transactions = log.producers().first_unstable_offset().is_some();

        let is_partly_downloaded = is_last_in_isr && has_download_marker(log);
        let is_partly_restored = is_restoring && (is_last_in_isr || has_open_transactions);
        if is_partly_downloaded || is_partly_restored {
            return Some(without_deadline);
        }

        let is_blank = log.leader_epochs().latest().is_none();
        // An earlier recovery may have stopped between restarting the log and appending the lost transaction markers.
        let may_lack_markers = log.size_bytes() == 0 && has_open_transactions;
        let may_have_new_disk = is_last_in_isr && (is_blank || may_lack_markers);
        let is_unclean = registration.leader_recovery_state == LEADER_RECOVERING;
        let may_differ = may_have_new_disk || is_unclean || truncation.is_some();

        let configs = self.node.configs(image);
        if !may_differ || !configs.is_in_bucket(topic) {
            return None;
        }

        let bucket_may_have_only_copy = configs.is_tiered(topic) || (is_blank && truncation.is_none());
        if bucket_may_have_only_copy {
            return Some(without_deadline);
        }
        Some(Election { deadline: Some(self.node.env.now() + BACKUP_WAIT_MAX), ..without_deadline })
    }
}

/// The partition's truncation by a mirror link, if it is in effect and the log has no epoch from after it.
fn recent_truncation<E: Env>(
    image: &MetadataImage,
    partition: &Partition<E>,
    log: &Log<E>,
    epoch: LeaderEpoch,
) -> Option<MirrorTruncation> {
    let name = &partition.topic_partition;
    let truncation =
        image.mirror_truncations(&name.topic).find(|truncation| truncation.partition == name.partition)?;

    let has_continued = log.leader_epochs().latest().is_some_and(|latest| latest >= truncation.epoch);
    if truncation.epoch > epoch || has_continued {
        return None;
    }
    Some(truncation)
}
