//! Takes a new cluster through the phases of a restore. Each can be repeated, by this broker or its successor.
//!
//! 1. `Verifying`: choose the point, check its objects, and wait for the brokers. Nothing is written to the bucket.
//! 2. `Metadata`: create the configs, users, topics and group offsets.
//! 3. `Records`: wait while the leaders get their records, as after a lost disk, and the followers copy them.
//! 4. `Complete`: clients are served, and retention applies unless it is held.

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use image::RestorePhase::{Complete, Metadata, Records, Verifying};
use image::{BackupKey, MetadataImage, restore_limit_key};
use model::{LeaderEpoch, NodeId, PartitionIndex, group_partition};
use remote::{GroupOffset, PointChoice, SavedRecord, Section, encode_items};
use wire::alter_backup_state_request::{RestoredRecord, RestoredTopic};
use wire::check_backup_partitions_request::BackupPartition;
use wire::{AlterBackupStateRequest, CheckBackupPartitionsRequest, CopyGroupOffsetsRequest, MetadataRecord};

use super::leader::COPYING;
use super::requests::REQUEST_ITEM_COUNT;
use super::shortfall;
use super::source::Source;
use super::{Backup, DUTY_INTERVAL, Problem};
use crate::config::RestoreConfig;

const BACKOFF_MIN: Duration = Duration::from_millis(500);
const BACKOFF_MAX: Duration = Duration::from_secs(15);

/// A partition as the coordinator last saw it.
struct Tracked<'a> {
    topic: &'a str,
    request: BackupPartition,
    download_bytes: u64,
    /// The size of its leader's log.
    size_bytes: u64,
    is_done: bool,
}

impl<E: Env> Backup<E> {
    pub(super) async fn restore(&self) {
        let mut backoff = BACKOFF_MIN;
        while let Err(problem) = self.run_phases().await {
            self.report(problem);
            self.node.env.sleep(backoff).await;
            backoff = BACKOFF_MAX.min(backoff * 2);
        }
    }

    /// Each step fails if another broker has changed the phase since.
    async fn run_phases(&self) -> Result<(), Problem> {
        let config = self.remote.config().restore.as_ref().ok_or_else(|| {
            let id = self.node.config.node_id;
            let detail = format!("broker {id} lacks spec.restore (ottla.restore.point); set it again until the restore is complete");
            Problem::new("RestoreNotConfigured", detail)
        })?;

        let first_phase = self.metadata.image().restore_phase();
        let source = self.read_source(config).await?;
        self.show_progress(&Tracked::all(&source));

        if first_phase == Some(Verifying) {
            self.await_brokers(config, &source).await;
            self.store_source(config, &source).await?;
        }

        if first_phase <= Some(Metadata) {
            self.report(Problem::waiting("creating the topics, users and groups"));
            // The configs come first, so that no log is opened with another cleanup policy.
            self.restore_records(&source).await?;
            self.restore_topics(&source).await?;
            self.restore_offsets(&source).await?;
            self.store_in(Some(Metadata), &[(BackupKey::RestorePhase, Records.name().to_owned())]).await?;
        }

        self.await_partitions(&source).await;
        self.finish_restore(&source).await
    }

    /// Ends the phase `Verifying`, with all that the leaders and a successor need to restore the same records.
    async fn store_source(&self, config: &RestoreConfig, source: &Source) -> Result<(), Problem> {
        let limits =
            Vec::from_iter(source.partitions().into_iter().filter_map(|(topic, index, partition)| {
                Some((restore_limit_key(topic.id, index), partition.limit?.0.to_string()))
            }));
        self.send_values(Some(Verifying), limits).await?;

        let point = &source.point;
        let mut values = vec![
            (BackupKey::RestoreId, format!("{:016x}", self.node.env.random_u64())),
            (BackupKey::RestorePhase, Metadata.name().to_owned()),
            (BackupKey::RestorePoint, point.name.clone()),
            (BackupKey::RestorePointTime, point.time.0.to_string()),
            (BackupKey::RestoreGeneration, source.generation.to_string()),
            (BackupKey::RestoreEndsAtPoint, config.is_exact.to_string()),
            (BackupKey::RestoreWarning, shortfall::log_and_summarize(source)),
        ];

        // The delay may have been raised since the point. Damage to a later point must not stop this restore.
        let newest = self.choose(&PointChoice::Latest).await.ok();
        let delays_ms =
            newest.iter().chain([point]).filter_map(|point| Some(point.details.as_ref()?.delete_delay_ms));
        values.extend(delays_ms.max().map(|delay_ms| (BackupKey::RestoreDeleteDelay, delay_ms.to_string())));
        self.store_in(Some(Verifying), &values).await?;

        tracing::info!(
            point = point.name,
            topic_count = source.topics.len(),
            takeover = config.takes_over,
            exact = config.is_exact,
            "restoring the cluster from a recovery point"
        );
        Ok(())
    }

    async fn finish_restore(&self, source: &Source) -> Result<(), Problem> {
        // A power loss may have taken the offsets since. Beside a running original, the point may have expired instead.
        if self.attempt(|| self.remote.read_point(&source.point.name)).await?.is_some() {
            self.restore_offsets(source).await?;
        }

        // Without a partition, nothing has waited for a takeover yet.
        while self.remote.status().generation.is_none() {
            self.report(self.remote.not_owned().into());
            self.node.env.sleep(DUTY_INTERVAL).await;
        }

        self.hold_retention(source).await?;
        self.store_in(Some(Records), &[(BackupKey::RestorePhase, Complete.name().to_owned())]).await
    }

    async fn await_brokers(&self, config: &RestoreConfig, source: &Source) {
        let highest_factor =
            source.topics.iter().map(|it| it.saved.replication_factor as usize).max().unwrap_or(1);
        let needed = if config.broker_count == 0 { highest_factor } else { config.broker_count };

        loop {
            let count = self.metadata.image().cluster.brokers.values().filter(|it| it.is_active()).count();
            if count >= needed {
                if count < highest_factor {
                    tracing::warn!(
                        broker_count = count,
                        replication_factor = highest_factor,
                        "restoring topics with fewer replicas than they had; after adding brokers, raise their replication factor"
                    );
                }
                return;
            }
            self.report(Problem::waiting(format!("{count} of {needed} brokers have started; to restore to fewer, lower their number (ottla.restore.brokers)")));
            self.node.env.sleep(DUTY_INTERVAL).await;
        }
    }

    async fn restore_records(&self, source: &Source) -> Result<(), Problem> {
        for index in 0..source.point.part_count(Section::Metadata) {
            let saved = self.part(&source.point, index).await?;
            let records = self.restored_records(source, saved).map_err(|error| {
                let key = remote::keys::point_part(&source.point.name, Section::Metadata, index);
                Problem::new(
                    "RemoteRecordsMissing",
                    format!(
                        "failed to read a record of {key}: {error}; restore with the release that wrote it"
                    ),
                )
            })?;

            for records in records.chunks(REQUEST_ITEM_COUNT) {
                self.alter(
                    Some(Metadata),
                    AlterBackupStateRequest { records: records.to_vec(), ..Default::default() },
                )
                .await?;
            }
        }
        Ok(())
    }

    fn restored_records(
        &self,
        source: &Source,
        saved: Vec<SavedRecord>,
    ) -> Result<Vec<RestoredRecord>, Box<dyn std::error::Error>> {
        let image = self.metadata.image();
        let generation = image.backup_value(BackupKey::RestoreGeneration).unwrap_or(source.generation);
        let later_owner_count = generation.saturating_sub(source.point.generation);
        let has_topic = |name: &str| source.topic(name).is_some();

        let mut records = Vec::new();
        for SavedRecord(bytes) in saved {
            let record = MetadataRecord::decode(bytes)?;
            if let Some(record) =
                controller::restored_record(record, &self.node.configs(&image), has_topic, later_owner_count)
            {
                records.push(RestoredRecord { record: record.encode(0)? });
            }
        }
        Ok(records)
    }

    async fn restore_topics(&self, source: &Source) -> Result<(), Problem> {
        let mut request = AlterBackupStateRequest::default();
        let mut partition_count = 0;

        for topic in &source.topics {
            for (number, partitions) in topic.partitions.chunks(REQUEST_ITEM_COUNT).enumerate() {
                request.topics.push(RestoredTopic {
                    name: topic.saved.name.clone(),
                    topic_id: topic.saved.id,
                    replication_factor: topic.saved.replication_factor,
                    first_partition: (number * REQUEST_ITEM_COUNT) as i32,
                    leader_epochs: partitions.iter().map(|partition| partition.epoch.0).collect(),
                });

                partition_count += partitions.len();
                if partition_count >= REQUEST_ITEM_COUNT {
                    self.alter(Some(Metadata), std::mem::take(&mut request)).await?;
                    partition_count = 0;
                }
            }
        }
        self.alter(Some(Metadata), request).await
    }

    async fn restore_offsets(&self, source: &Source) -> Result<(), Problem> {
        for index in 0..source.point.part_count(Section::Offsets) {
            let partition_count = self.require_offsets_topic().await?;

            let mut by_partition: BTreeMap<i32, Vec<GroupOffset>> = BTreeMap::new();
            for saved in self.part(&source.point, index).await? {
                if let Some(offset) = restored_offset(source, saved) {
                    by_partition
                        .entry(group_partition(&offset.group, partition_count).0)
                        .or_default()
                        .push(offset);
                }
            }

            for (partition, offsets) in by_partition {
                let restored = Some(encode_items(&offsets));
                let request = CopyGroupOffsetsRequest { partition, restored, ..Default::default() };
                self.copy_offsets(request, None).await.map_err(Problem::waiting)?;
            }
        }
        Ok(())
    }

    async fn await_partitions(&self, source: &Source) {
        let mut tracked = Tracked::all(source);
        loop {
            let problem = self.poll_restored(&mut tracked).await;

            let image = self.metadata.image();
            for partition in &mut tracked {
                partition.is_done &= partition.is_replicated(&image);
            }
            self.show_progress(&tracked);

            let Some(first) = tracked.iter().find(|partition| !partition.is_done) else { return };
            let copying = || Problem::waiting(COPYING).for_partition(first.topic, first.request.partition);
            self.report(problem.unwrap_or_else(copying));
            self.node.env.sleep(DUTY_INTERVAL).await;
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
                Problem::keep_graver(&mut gravest, partition.topic, partition.request.partition, result);
            }
        }
        gravest
    }

    fn show_progress(&self, tracked: &[Tracked<'_>]) {
        let progress = &mut self.report.lock().progress;
        progress.downloaded_bytes = tracked.iter().map(Tracked::downloaded_bytes).sum::<u64>() as i64;
        progress.download_bytes = tracked.iter().map(|it| it.download_bytes).sum::<u64>() as i64;
        progress.restored_partition_count = tracked.iter().filter(|it| it.is_done).count() as i32;
        progress.partition_count = tracked.len() as i32;
    }
}

/// `None` if its partition is not restored.
fn restored_offset(source: &Source, saved: GroupOffset) -> Option<GroupOffset> {
    let end = source.topic(&saved.topic)?.partitions.get(saved.partition as usize)?.group_offset_max;

    // Beyond the end, the group would skip the records that are written there next.
    if saved.offset > end {
        return Some(GroupOffset { offset: end, epoch: LeaderEpoch::NONE, ..saved });
    }
    Some(saved)
}

impl<'a> Tracked<'a> {
    fn all(source: &'a Source) -> Vec<Self> {
        let all = source.partitions().into_iter().map(|(topic, index, partition)| Self {
            topic: &topic.name,
            request: BackupPartition {
                topic_id: topic.id,
                partition: index,
                end_offset: partition.end.0,
                ..Default::default()
            },
            download_bytes: if topic.is_tiered { 0 } else { partition.size_bytes },
            size_bytes: 0,
            is_done: false,
        });
        all.collect()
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
