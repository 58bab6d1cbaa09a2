//! Takes single topics through their restores, while the cluster serves its clients.
//!
//! A request creates the topic, hidden from clients (`start`). From then on any coordinator continues from the metadata:
//!
//! 1. `Verifying`: check the objects, and that the brokers have the disk space.
//! 2. `Records`: wait while the leaders get their records and the followers copy them. Then commit the groups' offsets.
//! 3. `Complete`: clients see the topic, it is backed up, and retention applies unless it is held.

mod groups;
mod space;
mod start;

use std::collections::{BTreeMap, BTreeSet};

use env::Env;
use futures::stream::{FuturesUnordered, StreamExt};
use image::RestorePhase::{Complete, Records, Verifying};
use image::{MetadataImage, TopicRestore};
use model::Uuid;
use parking_lot::Mutex;
use restore::{Check, Planner, RestorePlan, Scope, reasons};
use wire::AlterBackupStateRequest;
use wire::alter_backup_state_request::{BackupStateValue, TopicRestoreChange, TopicRestoreValue};
use wire::describe_remote_storage_response::DescribedTopicRestore;

use super::cluster_restore::{BACKOFF_MAX, BACKOFF_MIN};
use super::progress::{Progress, Tracked};
use super::source::log_shortfalls;
use super::status::{fields, shortened};
use super::{Backup, DUTY_INTERVAL, Duty, Problem};
use crate::remote::{RemoteErrorKind, topic_restore_end};

/// What only the coordinator knows of the unfinished restores.
#[derive(Default)]
pub(super) struct TopicRestores {
    reports: Mutex<BTreeMap<Uuid, TopicReport>>,
    /// Held while a restore checks the disk space and claims it.
    space_turn: tokio::sync::Mutex<()>,
    /// Held while a request writes [`image::BackupKey::Barrier`] and waits to read it.
    pub(super) barrier_turn: tokio::sync::Mutex<()>,
    /// Notified when a restore has been created.
    has_new: tokio::sync::Notify,
}

#[derive(Clone, Default)]
struct TopicReport {
    progress: Option<Progress>,
    problem: Option<Problem>,
}

impl TopicRestores {
    /// For a broker that is no longer the coordinator.
    pub(super) fn clear(&self) {
        self.reports.lock().clear();
    }
}

impl<E: Env> Backup<E> {
    pub(super) async fn topic_restore_loop(&self) {
        let mut known = BTreeSet::new();
        let mut running = FuturesUnordered::new();

        loop {
            for id in self.metadata.image().hidden_topics() {
                if known.insert(id) {
                    running.push(Box::pin(self.drive_topic(id)));
                }
            }

            tokio::select! {
                biased;
                Some(id) = running.next() => { known.remove(&id); }
                () = self.topic_restores.has_new.notified() => {}
                () = self.node.env.sleep(DUTY_INTERVAL) => {}
            }
        }
    }

    /// Ends when the restore is complete or cancelled.
    async fn drive_topic(&self, id: Uuid) -> Uuid {
        let Some(name) = self.metadata.image().topic_by_id(id).map(|topic| topic.name.to_string()) else {
            // A tool that knows nothing of restores has deleted the topic.
            return std::future::pending().await;
        };

        let retrying = async {
            let mut backoff = BACKOFF_MIN;
            while let Err(problem) = self.run_topic_phases(id, &name).await {
                self.report_topic(id, &name, Some(problem));
                self.node.env.sleep(backoff).await;
                backoff = BACKOFF_MAX.min(backoff * 2);
            }
        };
        tokio::select! {
            biased;
            () = retrying => {}
            () = self.wait_until(|| !self.metadata.is_hidden(id)) => {}
        }
        self.topic_restores.reports.lock().remove(&id);

        if self.metadata.image().topic_by_id(id).is_some() {
            tracing::info!(topic = name, "the restore of a topic is complete; serving clients");
            if self.duty() == Some(Duty::BackUp)
                && let Err(problem) = self.request_point().await
            {
                tracing::debug!(
                    error = problem.detail,
                    "failed to request a recovery point; the next one has the topic"
                );
            }
        }
        id
    }

    async fn run_topic_phases(&self, id: Uuid, name: &str) -> Result<(), Problem> {
        let stored = self.metadata.image().topic_restore(id).filter(|restore| restore.phase < Complete);
        let mut restore = stored.ok_or_else(|| Problem::waiting("the restore has ended"))?;
        let plan = self.replan(&restore).await?;
        let topic = &plan.topics[0];

        if restore.phase == Verifying {
            restore = self.begin_records(restore, name, &plan).await;
        }

        let mut tracked = Vec::from_iter((0..).zip(&topic.partitions).map(|(index, partition)| {
            Tracked::new(name, (id, index), partition.required_end, partition.size_bytes)
        }));
        let show = |progress, problem| {
            self.topic_restores.reports.lock().entry(id).or_default().progress = Some(progress);
            self.report_topic(id, name, problem);
        };
        self.await_partitions(&mut tracked, show).await;

        // The offsets come before the topic is visible, or a group would begin at its default position.
        self.commit_group_offsets(&plan, &restore.groups, name).await?;
        // A leader may have failed meanwhile.
        self.await_partitions(&mut tracked, show).await;

        let hold =
            self.needed_holds(&[id]).await.into_iter().map(|(key, value)| BackupStateValue { key, value });
        let complete = TopicRestore { phase: Complete, groups: Vec::new(), ..restore };
        self.store_topic_restore(Records.name(), &complete, Vec::from_iter(hold)).await
    }

    /// The plan has exactly one topic.
    async fn replan(&self, restore: &TopicRestore) -> Result<RestorePlan, Problem> {
        let timeline = self.remote.restores.read_timeline(restore).await?;
        let topics = Vec::from_iter(timeline.topic(restore.source_id));

        let check = if restore.phase == Verifying { Check::Verify } else { Check::Nothing };
        let ends = &|(_, index)| topic_restore_end(restore, index);
        let plan = Planner { reader: self.reader(), scope: Scope::Topic, check, ends }
            .plan(timeline, topics)
            .await?;
        plan.only_topic(&restore.source)?;
        Ok(plan)
    }

    /// Ends the phase `Verifying`, once there is the disk space.
    async fn begin_records(&self, restore: TopicRestore, name: &str, plan: &RestorePlan) -> TopicRestore {
        let id = restore.topic_id;
        let limits = plan.partitions().into_iter().filter_map(|(_, index, it)| Some((index, it.limit?)));

        // The verification may have found what the request has not seen.
        let mut sentences = plan.partition_warnings();
        sentences.extend(Some(restore.warning.clone()).filter(|warning| !warning.is_empty()));
        let verified = TopicRestore {
            phase: Records,
            limits: limits.collect(),
            warning: shortened(&sentences.join("; ")),
            ..restore
        };
        log_shortfalls(plan);

        // At first, the brokers are only opening the new replicas.
        let mut pause = DUTY_INTERVAL / 32;
        loop {
            let claiming = async {
                let _turn = self.topic_restores.space_turn.lock().await;
                self.require_space(id, &plan.topics[0]).await?;
                self.store_topic_restore(Verifying.name(), &verified, Vec::new()).await
            };
            let outcome = claiming.await;

            // A former coordinator may have ended the phase too.
            if let Some(stored) =
                self.metadata.image().topic_restore(id).filter(|stored| stored.phase > Verifying)
            {
                return stored;
            }
            self.report_topic(id, name, outcome.err());
            self.node.env.sleep(pause).await;
            pause = BACKOFF_MIN.min(pause * 2);
        }
    }

    /// Replaces the state of a restore that is in `phase`, together with other `values` of the backup's state.
    async fn store_topic_restore(
        &self,
        phase: &str,
        new: &TopicRestore,
        values: Vec<BackupStateValue>,
    ) -> Result<(), Problem> {
        self.change_topic_restore(TopicRestoreChange { phase: phase.to_owned(), ..change_to(new) }, values)
            .await?;
        self.await_metadata(|image| image.topic_restore(new.topic_id).is_none_or(|it| it.phase >= new.phase))
            .await
    }

    async fn change_topic_restore(
        &self,
        change: TopicRestoreChange,
        values: Vec<BackupStateValue>,
    ) -> Result<(), Problem> {
        let phase = self.metadata.image().restore_phase();
        self.alter(
            phase,
            AlterBackupStateRequest { topic_changes: vec![change], values, ..Default::default() },
        )
        .await
    }

    /// Deletes those of the topics that are still hidden, and returns them.
    pub(super) async fn cancel_topic_restores(&self, names: &[String]) -> Result<Vec<String>, Problem> {
        let mut cancelled = Vec::new();
        for name in names {
            let id = self.metadata.image().topic(name).map(|topic| topic.id);
            let Some(topic_id) = id.filter(|id| self.metadata.is_hidden(*id)) else { continue };

            let change = TopicRestoreChange { topic_id, is_cancelled: true, ..Default::default() };
            self.change_topic_restore(change, Vec::new()).await?;
            self.await_metadata(|image| image.topic_by_id(topic_id).is_none()).await?;

            tracing::info!(topic = name, "cancelled the restore of a topic");
            cancelled.push(name.clone());
        }
        Ok(cancelled)
    }

    fn report_topic(&self, id: Uuid, name: &str, problem: Option<Problem>) {
        let mut reports = self.topic_restores.reports.lock();
        let report = reports.entry(id).or_default();

        // A retry keeps showing the problem of the step that has failed.
        let Some(problem) = problem else { return };
        if !problem.reason.is_empty()
            && report.problem.as_ref().is_none_or(|known| known.reason != problem.reason)
        {
            tracing::error!(
                topic = name,
                error = problem.detail,
                "the restore of a topic cannot continue; retrying"
            );
        }
        report.problem = Some(problem);
    }

    /// Those of all topics that a restore of their own has created.
    pub(crate) fn topic_restore_statuses(&self) -> Vec<DescribedTopicRestore> {
        let image = self.metadata.image();
        image.topic_restores().filter_map(|restore| self.topic_restore_status(&image, restore)).collect()
    }

    fn topic_restore_status(
        &self,
        image: &MetadataImage,
        restore: TopicRestore,
    ) -> Option<DescribedTopicRestore> {
        let topic = image.topic_by_id(restore.topic_id)?;
        let is_retention_held = self.node.configs(image).is_retention_held(&topic.name);

        let mut sentences =
            Vec::from_iter(is_retention_held.then(|| self.hold_warning(image, &[topic.name.to_string()])));
        sentences.extend(Some(restore.warning).filter(|warning| !warning.is_empty()));

        let mut status = DescribedTopicRestore {
            topic: topic.name.to_string(),
            topic_id: topic.id,
            source: restore.source,
            source_id: restore.source_id,
            requester: restore.requester,
            phase: restore.phase.name().to_owned(),
            point: restore.points.first()?.clone(),
            point_time_ms: restore.point_time.0,
            until_ms: restore.until.map_or(-1, |time| time.0),
            partition_count: topic.partitions.len() as i32,
            total_bytes: restore.size_bytes as i64,
            warning: sentences.join("; "),
            is_retention_held,
            ..Default::default()
        };
        if restore.phase == Complete {
            status.restored_partition_count = status.partition_count;
            status.restored_bytes = status.total_bytes;
            return Some(status);
        }

        let report = self.topic_restores.reports.lock().get(&topic.id).cloned().unwrap_or_default();
        if let Some(progress) = report.progress {
            status.restored_partition_count = progress.restored_partition_count as i32;
            status.restored_bytes = progress.downloaded_bytes as i64;
        }
        if let Some(problem) = &report.problem {
            (status.reason, status.detail) = fields(problem, reasons::WAITING);
            if problem.reason == RemoteErrorKind::Missing.name() {
                status.detail += "; or cancel this restore, and choose another point";
            }
        }
        Some(status)
    }
}

fn change_to(new: &TopicRestore) -> TopicRestoreChange {
    let values = new.to_entries().into_iter().map(|(key, value)| TopicRestoreValue { key, value });
    TopicRestoreChange { topic_id: new.topic_id, values: values.collect(), ..Default::default() }
}
