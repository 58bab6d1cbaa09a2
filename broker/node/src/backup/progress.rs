//! Waits for the partitions of a restore: until each leader has its records, and its running followers have copied them.

use std::time::Duration;

use env::Env;
use image::MetadataImage;
use model::{NodeId, Offset, PartitionIndex};
use remote::PartitionId;
use wire::CheckBackupPartitionsRequest;
use wire::check_backup_partitions_request::BackupPartition;

use super::leader::COPYING;
use super::{Backup, Problem};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A partition as the coordinator last saw it.
pub(super) struct Tracked<'a> {
    topic: &'a str,
    request: BackupPartition,
    download_bytes: u64,
    /// The size of its leader's log.
    size_bytes: u64,
    is_done: bool,
}

/// The totals of some tracked partitions.
#[derive(Clone, Copy)]
pub(super) struct Progress {
    pub(super) partition_count: usize,
    pub(super) restored_partition_count: usize,
    pub(super) download_bytes: u64,
    pub(super) downloaded_bytes: u64,
}

impl<E: Env> Backup<E> {
    /// After each round, `show` gets the progress and what it waits for.
    pub(super) async fn await_partitions(
        &self,
        tracked: &mut [Tracked<'_>],
        show: impl Fn(Progress, Option<Problem>),
    ) {
        loop {
            let problem = self.poll_restored(tracked).await;

            let image = self.metadata.image();
            for partition in &mut *tracked {
                partition.is_done &= partition.is_replicated(&image);
            }

            let progress = Progress::from_partitions(tracked);
            let Some(first) = tracked.iter().find(|partition| !partition.is_done) else {
                return show(progress, None);
            };
            let copying = Problem::waiting(COPYING).for_partition(first.topic, first.request.partition);
            show(progress, Some(problem.unwrap_or(copying)));
            self.node.env.sleep(POLL_INTERVAL).await;
        }
    }

    /// Polls the leaders of the partitions that are not done, and returns the gravest problem.
    async fn poll_restored(&self, tracked: &mut [Tracked<'_>]) -> Option<Problem> {
        let image = self.metadata.image();
        let mut pending = Vec::from_iter(tracked.iter_mut().filter(|partition| !partition.is_done));
        for Tracked { request, .. } in &mut pending {
            if let Some(partition) = image.partition(request.topic_id, PartitionIndex(request.partition)) {
                request.leader_epoch = partition.leader_epoch.0;
            }
        }

        let partitions = pending.iter().map(|partition| partition.request.clone()).collect();
        let request = CheckBackupPartitionsRequest { is_restore: true, partitions, ..Default::default() };
        let results = self.poll_leaders(&image, request).await;

        let mut gravest = None;
        for (partition, result) in pending.into_iter().zip(results) {
            partition.is_done = result.is_done;
            partition.size_bytes = result.size_bytes.unsigned_abs();
            if !result.is_done {
                let problem = Problem::new(&result.reason, result.detail);
                problem
                    .for_partition(partition.topic, partition.request.partition)
                    .keep_if_graver(&mut gravest);
            }
        }
        gravest
    }
}

impl Progress {
    pub(super) fn from_partitions(tracked: &[Tracked<'_>]) -> Self {
        Self {
            partition_count: tracked.len(),
            restored_partition_count: tracked.iter().filter(|it| it.is_done).count(),
            download_bytes: tracked.iter().map(|it| it.download_bytes).sum(),
            downloaded_bytes: tracked.iter().map(Tracked::downloaded_bytes).sum(),
        }
    }
}

impl<'a> Tracked<'a> {
    /// A partition that must reach `end`.
    pub(super) fn new(
        topic: &'a str,
        (topic_id, partition): PartitionId,
        end: Offset,
        download_bytes: u64,
    ) -> Self {
        let request = BackupPartition { topic_id, partition, end_offset: end.0, ..Default::default() };
        Self { topic, request, download_bytes, size_bytes: 0, is_done: false }
    }

    fn downloaded_bytes(&self) -> u64 {
        if self.is_done { self.download_bytes } else { self.size_bytes.min(self.download_bytes) }
    }

    /// Whether it still has the leader that was polled, and all its running replicas are in sync.
    fn is_replicated(&self, image: &MetadataImage) -> bool {
        let Some(partition) = image.partition(self.request.topic_id, PartitionIndex(self.request.partition))
        else {
            return false;
        };

        let is_running =
            |id: &&NodeId| image.cluster.brokers.get(*id).is_some_and(|broker| broker.is_active());
        partition.leader_epoch.0 == self.request.leader_epoch
            && partition.replicas.iter().filter(is_running).all(|id| partition.isr.contains(id))
    }
}
