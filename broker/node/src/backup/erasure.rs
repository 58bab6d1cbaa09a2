//! Follows an erasure to its end, after an administrator has deleted recovery points.
//!
//! It has ended when every leader has swept its partitions, and the deleted topics that no point has are removed. Until
//! then the status says what it waits for. Afterwards it says what the bucket still has, and why.

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use image::{BackupKey, MetadataImage};
use model::{PartitionIndex, TimestampMs};
use restore::listed;
use wire::CheckBackupPartitionsRequest;
use wire::check_backup_partitions_request::BackupPartition;
use wire::describe_remote_storage_response::DescribedBackup;

use super::leader::Obstacle;
use super::status::shortened;
use super::{Backup, DUTY_INTERVAL, Duty};
use crate::remote::{Remainder, RemainderState};

const POLL_INTERVAL_MAX: Duration = Duration::from_secs(5);
/// How many causes the status lists.
const CAUSE_COUNT_MAX: usize = 8;

/// The partitions and topics that have something left, by cause.
#[derive(Clone, Default)]
struct Remainders(BTreeMap<String, Vec<String>>);

impl Remainders {
    fn add(&mut self, subject: String, cause: &str) {
        self.0.entry(cause.to_owned()).or_default().push(subject);
    }

    fn sentences(&self) -> Vec<String> {
        let all = self.0.iter().map(|(cause, subjects)| shortened(&format!("{}: {cause}", listed(subjects))));
        let mut sentences = Vec::from_iter(all.take(CAUSE_COUNT_MAX));
        if self.0.len() > CAUSE_COUNT_MAX {
            sentences.push(format!("others, for {} more causes", self.0.len() - CAUSE_COUNT_MAX));
        }
        sentences
    }
}

impl<E: Env> Backup<E> {
    pub(super) async fn erasure_loop(&self) {
        let running = || {
            self.remote
                .context
                .running_erasure()
                .filter(|_| self.remote.ownership.owned_generation().is_some())
        };
        loop {
            self.wait_until(|| running().is_some()).await;
            let Some(erased) = running() else { continue };

            tokio::select! {
                biased;
                () = self.wait_until(|| running() != Some(erased)) => {}
                () = self.follow_erasure(erased) => {}
            }
            self.report.lock().erasure_waits.clear();
            // The expiry may now delete the last parts of the points.
            self.has_deletions.notify_one();
        }
    }

    async fn follow_erasure(&self, erased: TimestampMs) {
        let mut pending = stored_partitions(&self.metadata.image());
        let mut left_in_partitions = Remainders::default();
        let mut has_requested_point = false;
        let mut pause = DUTY_INTERVAL;

        loop {
            let mut waits = self.poll_erased(erased, &mut pending, &mut left_in_partitions).await;
            let mut left = left_in_partitions.clone();

            let unchecked = Remainder {
                subject: "deleted topics".to_owned(),
                cause: "the coordinator is looking for them".to_owned(),
                state: RemainderState::Pending,
            };
            for remainder in self.remote.collector.topic_remainders(erased).unwrap_or_else(|| vec![unchecked])
            {
                if remainder.state == RemainderState::AwaitsPoint && !has_requested_point {
                    has_requested_point =
                        self.duty() == Some(Duty::BackUp) && self.request_point().await.is_ok();
                }
                let list = if remainder.state == RemainderState::Final { &mut left } else { &mut waits };
                list.add(remainder.subject, &remainder.cause);
            }

            if waits.0.is_empty() && self.end_erasure(erased, &left).await {
                return;
            }
            self.report.lock().erasure_waits = waits.sentences();
            self.node.env.sleep(pause).await;
            pause = POLL_INTERVAL_MAX.min(pause + DUTY_INTERVAL);
        }
    }

    /// Polls the leaders of the `pending` partitions, and returns what those wait for that remain pending.
    async fn poll_erased(
        &self,
        erased: TimestampMs,
        pending: &mut Vec<(String, BackupPartition)>,
        left: &mut Remainders,
    ) -> Remainders {
        let image = self.metadata.image();
        pending.retain_mut(|(_, request)| {
            let Some(partition) = image.partition(request.topic_id, PartitionIndex(request.partition)) else {
                return false;
            };
            request.leader_epoch = partition.leader_epoch.0;
            true
        });

        let partitions = pending.iter().map(|(_, request)| request.clone()).collect();
        let request =
            CheckBackupPartitionsRequest { erased_time_ms: erased.0, partitions, ..Default::default() };
        let results = self.poll_leaders(&image, request).await;

        let mut waits = Remainders::default();
        for ((name, request), result) in std::mem::take(pending).into_iter().zip(results) {
            let cause = match Obstacle::from_code(result.obstacle) {
                Obstacle::Erasure if result.is_done => {
                    if !result.detail.is_empty() {
                        left.add(name, &result.detail);
                    }
                    continue;
                }
                Obstacle::Erasure | Obstacle::Unavailable => &result.detail,
                Obstacle::Transfer | Obstacle::OpenTransaction => {
                    "its leader runs a release before 0.5.0, which cannot confirm an erasure"
                }
            };
            waits.add(name.clone(), cause);
            pending.push((name, request));
        }
        waits
    }

    /// Returns whether the end is stored.
    async fn end_erasure(&self, erased: TimestampMs, left: &Remainders) -> bool {
        let sentences = left.sentences();
        let lines = [vec![erased.0.to_string()], sentences.clone()].concat();
        if let Err(problem) = self.store(&[(BackupKey::ErasureEnd, lines.join("\n"))]).await {
            tracing::debug!(error = problem.detail, "failed to store the end of an erasure; retrying");
            return false;
        }

        tracing::info!(
            remaining = sentences.join("; "),
            "the objects that only the deleted recovery points have kept are deleted"
        );
        true
    }

    /// Describes the last erasure. Only the coordinator knows what a running one waits for.
    pub(super) fn add_erasure(&self, image: &MetadataImage, status: &mut DescribedBackup) {
        let context = &self.remote.context;
        let is_revoking = self.erasing().is_some();
        let time = if is_revoking { Some(context.timestamp()) } else { context.erased_time() };
        status.erasure_time_ms = time.map_or(-1, |time| time.0);
        status.is_erasing = is_revoking || context.running_erasure().is_some();

        let report = self.report.lock();
        status.erasure_remainders = if is_revoking {
            Vec::from_iter(report.expiry_problem.as_ref().map(|problem| shortened(&problem.detail)))
        } else if status.is_erasing {
            report.erasure_waits.clone()
        } else {
            let ended = image.backup_text(BackupKey::ErasureEnd.name()).unwrap_or_default();
            ended.lines().skip(1).map(str::to_owned).collect()
        };
    }
}

/// The partitions that may have a folder, with their names.
fn stored_partitions(image: &MetadataImage) -> Vec<(String, BackupPartition)> {
    let topics = image.topics.by_name.keys().filter_map(|name| image.topic(name));

    let mut partitions = Vec::new();
    for topic in topics.filter(|topic| !model::is_internal_topic(&topic.name) && !image.is_hidden(topic.id)) {
        for index in topic.partitions.keys() {
            let request = BackupPartition { topic_id: topic.id, partition: index.0, ..Default::default() };
            partitions.push((format!("{}-{index}", topic.name), request));
        }
    }
    partitions
}
