//! Takes a new cluster through the phases of a restore. The leaders get their records themselves, as after a lost disk.

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use image::RestorePhase::{Complete, Metadata, Records, Verifying};
use image::{BackupKey, MetadataImage};
use model::{LeaderEpoch, PartitionIndex, group_partition};
use remote::{GroupOffset, SavedRecord, Section, encode_items};
use wire::alter_backup_state_request::{RestoredRecord, RestoredTopic};
use wire::{AlterBackupStateRequest, CopyGroupOffsetsRequest, MetadataRecord};

use super::partitions::{COPYING, Tracked};
use super::source::Source;
use super::{Backup, Problem, ROLE_INTERVAL};
use crate::config::RestoreConfig;

const BACKOFF_MIN: Duration = Duration::from_millis(500);
const BACKOFF_MAX: Duration = Duration::from_secs(15);
/// About how many records or partitions one request to the controller has.
const REQUEST_RECORD_COUNT: usize = 1000;

impl<E: Env> Backup<E> {
    pub(super) fn restore_config(&self) -> Option<&RestoreConfig> {
        self.node.config.remote.as_ref()?.restore.as_ref()
    }

    pub(super) async fn restore(&self) {
        let mut backoff = BACKOFF_MIN;
        while let Err(problem) = self.run_phases().await {
            self.report(problem);
            self.node.env.sleep(backoff).await;
            backoff = BACKOFF_MAX.min(backoff * 2);
        }
    }

    async fn run_phases(&self) -> Result<(), Problem> {
        let config = self.restore_config().ok_or_else(|| {
            let id = self.node.config.node_id;
            Problem::new("RestoreNotConfigured", format!("broker {id} lacks spec.restore (ottla.restore.point); set it again until the restore is complete"))
        })?;
        // Each step fails if another broker has changed the phase since.
        let first = self.metadata.image().restore_phase();
        let source = self.read_source(config).await?;
        self.show_progress(&source, &Tracked::all(&source.topics));
        if first == Some(Verifying) {
            self.await_brokers(config, &source).await;
            let values = [
                (BackupKey::RestoreId, format!("{:016x}", self.node.env.random_u64())),
                (BackupKey::RestorePhase, Metadata.name().to_owned()),
                (BackupKey::RestorePoint, source.point.name.clone()),
                (BackupKey::RestorePointTime, source.point.time.0.to_string()),
                (BackupKey::RestoreGeneration, source.generation.to_string()),
            ];
            self.store(first, &values).await?;
            tracing::info!(
                point = source.point.name,
                topic_count = source.topics.len(),
                takeover = config.takes_over,
                "restoring the cluster from a recovery point"
            );
        }
        if source.truncated_count > 0 {
            let values = [(BackupKey::RestoreTruncated, source.truncated_count.to_string())];
            self.store(first.max(Some(Metadata)), &values).await?;
        }
        if first <= Some(Metadata) {
            self.report(Problem::waiting("creating the topics, users and groups"));
            // The configs come first, so that no log is opened with another retention.
            self.restore_records(&source).await?;
            self.restore_topics(&source).await?;
            self.restore_offsets(&source).await?;
            self.store(Some(Metadata), &[(BackupKey::RestorePhase, Records.name().to_owned())]).await?;
        }
        self.await_partitions(&source).await;
        // A power loss may have taken the offsets since. Beside a running original, the point may have expired instead.
        if self.attempt(|| self.remote.read_point(&source.point.name)).await?.is_some() {
            self.restore_offsets(&source).await?;
        }
        // Without a partition, nothing has waited for a takeover yet.
        while self.remote.status().generation.is_none() {
            self.report(
                self.remote
                    .status()
                    .problem
                    .map_or(Problem::waiting("the bucket is not checked yet"), Into::into),
            );
            self.node.env.sleep(ROLE_INTERVAL).await;
        }
        self.store(Some(Records), &[(BackupKey::RestorePhase, Complete.name().to_owned())]).await
    }

    async fn await_brokers(&self, config: &RestoreConfig, source: &Source) {
        let highest_factor = source.topics.iter().map(|it| it.replication_factor as usize).max().unwrap_or(1);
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
            self.node.env.sleep(ROLE_INTERVAL).await;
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
            for records in records.chunks(REQUEST_RECORD_COUNT) {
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
        let (image, mut records) = (self.metadata.image(), Vec::new());
        let generation = image.backup_value(BackupKey::RestoreGeneration).unwrap_or(source.generation);
        let later_owner_count = generation.saturating_sub(source.point.generation);
        for SavedRecord(bytes) in saved {
            let (record, has_topic) =
                (MetadataRecord::decode(bytes)?, |name: &str| source.topic(name).is_some());
            if let Some(record) =
                controller::restored_record(record, &self.node.configs(&image), has_topic, later_owner_count)
            {
                records.push(RestoredRecord { record: record.encode(0)? });
            }
        }
        Ok(records)
    }

    async fn restore_topics(&self, source: &Source) -> Result<(), Problem> {
        let (mut request, mut count) = (AlterBackupStateRequest::default(), 0);
        for topic in &source.topics {
            for (number, ends) in topic.ends.chunks(REQUEST_RECORD_COUNT).enumerate() {
                request.topics.push(RestoredTopic {
                    name: topic.name.clone(),
                    topic_id: topic.id,
                    replication_factor: topic.replication_factor,
                    first_partition: (number * REQUEST_RECORD_COUNT) as i32,
                    leader_epochs: ends.iter().map(|end| end.epoch.0).collect(),
                });
                count += ends.len();
                if count >= REQUEST_RECORD_COUNT {
                    self.alter(Some(Metadata), std::mem::take(&mut request)).await?;
                    count = 0;
                }
            }
        }
        self.alter(Some(Metadata), request).await
    }

    async fn restore_offsets(&self, source: &Source) -> Result<(), Problem> {
        for index in 0..source.point.part_count(Section::Offsets) {
            let (count, mut by_partition) =
                (self.require_offsets_topic().await?, BTreeMap::<_, Vec<_>>::new());
            for mut it in self.part::<GroupOffset>(&source.point, index).await? {
                let Some(end) =
                    source.topic(&it.topic).and_then(|topic| topic.ends.get(it.partition as usize))
                else {
                    continue;
                };
                // A group would skip the records that are written there next.
                if it.offset > end.offset {
                    (it.offset, it.epoch) = (end.offset, LeaderEpoch::NONE);
                }
                by_partition.entry(group_partition(&it.group, count).0).or_default().push(it);
            }
            for (partition, offsets) in by_partition {
                self.copy_offsets(CopyGroupOffsetsRequest {
                    partition,
                    restored: Some(encode_items(&offsets)),
                    ..Default::default()
                })
                .await;
            }
        }
        Ok(())
    }

    async fn await_partitions(&self, source: &Source) {
        let mut tracked = Tracked::all(&source.topics);
        loop {
            let problem = self.poll(&self.metadata.image(), &source.topics, &mut tracked, true).await;
            let problem = problem.or(require_replicas(&self.metadata.image(), source, &mut tracked));
            self.show_progress(source, &tracked);
            let Some(problem) = problem else { return };
            self.report(problem);
            self.node.env.sleep(ROLE_INTERVAL).await;
        }
    }

    fn show_progress(&self, source: &Source, tracked: &[Tracked]) {
        let progress = &mut self.report.lock().progress;
        let sizes = tracked.iter().zip(&source.download_bytes);
        progress.downloaded_bytes = sizes
            .map(|(it, all)| if it.is_done { *all } else { it.size_bytes.min(*all) })
            .sum::<u64>() as i64;
        progress.download_bytes = source.download_bytes.iter().sum::<u64>() as i64;
        progress.restored_partition_count = tracked.iter().filter(|it| it.is_done).count() as i32;
        progress.partition_count = tracked.len() as i32;
    }
}

/// A partition stays done only with the same leader, and with all its running replicas in sync.
fn require_replicas(image: &MetadataImage, source: &Source, tracked: &mut [Tracked]) -> Option<Problem> {
    let is_running =
        |id: &&model::NodeId| image.cluster.brokers.get(*id).is_some_and(|broker| broker.is_active());
    for it in tracked.iter_mut() {
        it.is_done &=
            image.partition(source.topics[it.topic].id, PartitionIndex(it.index as i32)).is_some_and(|now| {
                now.leader_epoch == it.epoch
                    && now.replicas.iter().filter(is_running).all(|id| now.isr.contains(id))
            });
    }
    let first = tracked.iter().find(|it| !it.is_done)?;
    Some(Problem::waiting(COPYING).of_partition(&source.topics[first.topic].name, first.index))
}
