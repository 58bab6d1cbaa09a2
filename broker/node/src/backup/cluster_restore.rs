//! Takes a new cluster through the phases of a restore. Each can be repeated, by this broker or its successor.
//!
//! 1. `Verifying`: choose the point, check its objects, wait for the brokers, and check that a takeover is meant.
//! 2. `Metadata`: create the configs, users, topics and group offsets.
//! 3. `Records`: wait while the leaders get their records, as after a lost disk, and the followers copy them.
//! 4. `Complete`: clients are served, and retention applies unless it is held.

use std::collections::BTreeMap;
use std::time::Duration;

use controller::OwnedUsers;
use env::Env;
use image::RestorePhase::{Complete, Metadata, Records, Verifying};
use image::{BackupKey, ConfigResource, ConfigResourceType, restore_limit_key};
use model::group_partition;
use remote::{GroupOffset, PointChoice, RecoveryPoint, Section, encode_items};
use restore::RestorePlan;
use wire::alter_backup_state_request::{RestoredRecord, RestoredTopic};
use wire::{AlterBackupStateRequest, CopyGroupOffsetsRequest, MetadataRecord};

use super::progress::{Progress, Tracked};
use super::requests::REQUEST_ITEM_COUNT;
use super::source::{log_shortfalls, warning};
use super::{Backup, DUTY_INTERVAL, Problem};
use crate::config::RestoreConfig;

pub(super) const BACKOFF_MIN: Duration = Duration::from_millis(500);
pub(super) const BACKOFF_MAX: Duration = Duration::from_secs(15);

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
        let config = self.remote.context.config.restore.as_ref().ok_or_else(|| {
            let id = self.node.config.node_id;
            let detail = format!("broker {id} lacks spec.restore (ottla.restore.point); set it again until the restore is complete");
            Problem::new("RestoreNotConfigured", detail)
        })?;

        let first_phase = self.metadata.image().restore_phase();
        if first_phase == Some(Verifying) && config.is_conditional && self.has_no_backup().await? {
            return self.start_empty().await;
        }

        let source = if first_phase == Some(Verifying) {
            self.verify_source(config).await?
        } else {
            self.reread_source(config).await?
        };
        let mut tracked = tracked(&source);
        self.show_progress(Progress::from_partitions(&tracked));

        if first_phase == Some(Verifying) {
            self.await_brokers(config, &source).await;
            self.await_owners_silence(config, &source).await?;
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

        let show = |progress, problem: Option<Problem>| {
            self.show_progress(progress);
            if let Some(problem) = problem {
                self.report(problem);
            }
        };
        self.await_partitions(&mut tracked, show).await;
        self.finish_restore(&source).await
    }

    /// Ends the phase `Verifying`, with all that the leaders and a successor need to restore the same records.
    async fn store_source(&self, config: &RestoreConfig, source: &RestorePlan) -> Result<(), Problem> {
        let limits =
            Vec::from_iter(source.partitions().into_iter().filter_map(|(topic, index, partition)| {
                Some((restore_limit_key(topic.id, index), partition.limit?.0.to_string()))
            }));
        self.send_values(Some(Verifying), limits).await?;

        let point = source.point();
        let is_superseded = self.check_superseded(config, point).await?;
        let ends_at_point = config.is_exact || config.until.is_some();
        log_shortfalls(source);

        let mut values = vec![
            (BackupKey::RestoreId, format!("{:016x}", self.node.env.random_u64())),
            (BackupKey::RestorePhase, Metadata.name().to_owned()),
            (BackupKey::RestorePoint, point.name.clone()),
            (BackupKey::RestorePointTime, point.time.0.to_string()),
            (BackupKey::RestoreGeneration, source.generation.to_string()),
            (BackupKey::RestoreEndsAtPoint, ends_at_point.to_string()),
            (BackupKey::RestoreUntil, config.until.map(|time| time.to_string()).unwrap_or_default()),
            (BackupKey::RestoreLaterPoints, source.timeline.point_names()[1..].join(" ")),
            (BackupKey::RestoreIsConditional, config.is_conditional.to_string()),
            (BackupKey::RestoreTakesOver, config.takes_bucket().to_string()),
            (BackupKey::RestoreIsSuperseded, is_superseded.to_string()),
            (BackupKey::RestoreWarning, warning(source, config)),
        ];

        // The delay may have been raised since the point. Damage to a later point must not stop this restore.
        let newest = self.reader().choose(&PointChoice::Latest).await.ok();
        let delays_ms =
            newest.iter().chain([point]).filter_map(|point| Some(point.details.as_ref()?.delete_delay_ms));
        values.extend(delays_ms.max().map(|delay_ms| (BackupKey::RestoreDeleteDelay, delay_ms.to_string())));
        self.store_in(Some(Verifying), &values).await?;

        tracing::info!(
            point = point.name,
            topic_count = source.topics.len(),
            takeover = !self.remote.ownership.is_drill(),
            until = config.until.map(|time| time.utc_text()),
            exact = config.is_exact,
            "restoring the cluster from a recovery point"
        );
        Ok(())
    }

    async fn finish_restore(&self, source: &RestorePlan) -> Result<(), Problem> {
        // A power loss may have taken the offsets since. Beside a running original, the point may have expired instead.
        if self.attempt(|| self.remote.store.read_point(&source.point().name)).await?.is_some() {
            self.restore_offsets(source).await?;
        }

        // Without a partition, nothing has waited for a takeover yet.
        while self.remote.ownership.status().generation.is_none() {
            self.report(self.remote.ownership.not_owned().into());
            self.node.env.sleep(DUTY_INTERVAL).await;
        }

        let holds =
            self.needed_holds(&Vec::from_iter(source.topics.iter().map(|topic| topic.saved.id))).await;
        self.send_values(Some(Records), holds).await?;
        self.store_in(Some(Records), &[(BackupKey::RestorePhase, Complete.name().to_owned())]).await
    }

    async fn await_brokers(&self, config: &RestoreConfig, source: &RestorePlan) {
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

    /// The users that belonged to resources. A later point counts too, because an owner is recorded a moment after its
    /// user is created.
    async fn owned_users(&self, source: &RestorePlan) -> Result<OwnedUsers, Problem> {
        let mut users = OwnedUsers::default();
        for saved in source.timeline.points() {
            for index in 0..saved.point.part_count(Section::Metadata) {
                self.reader()
                    .metadata(&saved.point, index)
                    .await?
                    .iter()
                    .for_each(|record| users.add(record));
            }
        }
        Ok(users)
    }

    /// Marks the credentials and ACLs that must wait for their resources, and those that waited in the original cluster.
    async fn suspend_users(&self, source: &RestorePlan) -> Result<(), Problem> {
        let owned = self.owned_users(source).await?;
        let mark = |record: MetadataRecord| {
            if controller::is_suspension(&record) { Some(record) } else { owned.suspension_of(&record) }
        };
        self.restore_records_in(source, &source.timeline.base.point, mark).await
    }

    async fn restore_records(&self, source: &RestorePlan) -> Result<(), Problem> {
        // First, because a client can log in and fetch before the restore is complete.
        self.suspend_users(source).await?;

        let timeline = &source.timeline;
        let unless_mark = |record| Some(record).filter(|record| !controller::is_suspension(record));
        self.restore_records_in(source, &timeline.base.point, unless_mark).await?;

        // A topic that was created between the points has its configs, and its owner, in the first one that has it.
        for later in &timeline.later {
            let is_new = |name: &str| {
                let first = source.topic(name).and_then(|topic| timeline.first_with(topic.saved.id));
                first.is_some_and(|first| first.point.name == later.point.name)
            };
            let is_needed = |record: &MetadataRecord| {
                let MetadataRecord::Config(config) = record else { return false };
                let name = &config.resource_name;
                config.resource_type == ConfigResourceType::Topic.id()
                    && (is_new(name) || *name == ConfigResource::resource_owners().name)
            };
            self.restore_records_in(source, &later.point, |record| Some(record).filter(&is_needed)).await?;
        }
        Ok(())
    }

    /// Restores what `select` makes of each metadata record of a point.
    async fn restore_records_in(
        &self,
        source: &RestorePlan,
        point: &RecoveryPoint,
        select: impl Fn(MetadataRecord) -> Option<MetadataRecord>,
    ) -> Result<(), Problem> {
        for index in 0..point.part_count(Section::Metadata) {
            let saved = self.reader().metadata(point, index).await?;
            let records = self.restored_records(source, saved.into_iter().filter_map(&select).collect())?;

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
        source: &RestorePlan,
        saved: Vec<MetadataRecord>,
    ) -> Result<Vec<RestoredRecord>, Problem> {
        let image = self.metadata.image();
        let generation = image.backup_value(BackupKey::RestoreGeneration).unwrap_or(source.generation);
        let later_owner_count = generation.saturating_sub(source.point().generation);
        let has_topic = |name: &str| source.topic(name).is_some();

        let mut records = Vec::new();
        for record in saved {
            if let Some(record) =
                controller::restored_record(record, &self.node.configs(&image), has_topic, later_owner_count)
            {
                let encoded = record
                    .encode(0)
                    .map_err(|error| Problem::waiting(format!("failed to encode metadata: {error}")));
                records.push(RestoredRecord { record: encoded? });
            }
        }
        Ok(records)
    }

    async fn restore_topics(&self, source: &RestorePlan) -> Result<(), Problem> {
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

    async fn restore_offsets(&self, source: &RestorePlan) -> Result<(), Problem> {
        for index in 0..source.point().part_count(Section::Offsets) {
            let partition_count = self.require_offsets_topic().await?;

            let mut by_partition: BTreeMap<i32, Vec<GroupOffset>> = BTreeMap::new();
            for saved in self.reader().part(source.point(), index).await? {
                if let Some(offset) = source.restored_offset(saved) {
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

    fn show_progress(&self, progress: Progress) {
        let shown = &mut self.report.lock().progress;
        shown.downloaded_bytes = progress.downloaded_bytes as i64;
        shown.download_bytes = progress.download_bytes as i64;
        shown.restored_partition_count = progress.restored_partition_count as i32;
        shown.partition_count = progress.partition_count as i32;
    }
}

/// A tiered topic is served from its objects as they are.
fn tracked(source: &RestorePlan) -> Vec<Tracked<'_>> {
    let all = source.partitions().into_iter().map(|(topic, index, partition)| {
        let download_bytes = if topic.is_tiered { 0 } else { partition.size_bytes };
        Tracked::new(&topic.name, (topic.id, index), partition.required_end, download_bytes)
    });
    all.collect()
}
