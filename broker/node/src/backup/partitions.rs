//! CheckBackupPartitions: the driving broker polls the leaders until their partitions are uploaded, or restored. Leaders keep
//! no state for it.

use std::collections::BTreeMap;

use env::Env;
use image::MetadataImage;
use model::{ErrorCode, LeaderEpoch, NodeId, Offset, PartitionIndex};
use remote::PointTopic;
use storage::Log;
use wire::check_backup_partitions_request::BackupPartition;
use wire::check_backup_partitions_response::CheckedBackupPartition;
use wire::{CheckBackupPartitionsRequest, CheckBackupPartitionsResponse};

use super::{Backup, Problem};
use crate::logs::LogOwner;
use crate::remote::RemoteErrorKind;

const REQUEST_PARTITION_COUNT: usize = 1000;

/// A partition as the driving broker last saw it.
pub(super) struct Tracked {
    /// Its topic's position in the point.
    pub(super) topic: usize,
    pub(super) index: usize,
    /// That of the last request.
    pub(super) epoch: LeaderEpoch,
    /// The offset that it must reach.
    pub(super) end: Offset,
    pub(super) size_bytes: u64,
    pub(super) is_done: bool,
}

impl Tracked {
    pub(super) fn all(topics: &[PointTopic]) -> Vec<Self> {
        let all = topics.iter().enumerate().flat_map(|(topic, it)| {
            let ends = it.ends.iter().enumerate();
            ends.map(move |(index, end)| Self {
                topic,
                index,
                epoch: end.epoch,
                end: end.offset,
                size_bytes: 0,
                is_done: false,
            })
        });
        all.collect()
    }
}

impl<E: Env> Backup<E> {
    /// Asks about the partitions that exist and are not done. Returns the gravest problem, unless all are done now.
    pub(super) async fn poll(
        &self,
        image: &MetadataImage,
        topics: &[PointTopic],
        tracked: &mut [Tracked],
        is_restore: bool,
    ) -> Option<Problem> {
        let mut by_leader: BTreeMap<NodeId, Vec<&mut Tracked>> = BTreeMap::new();
        for it in tracked.iter_mut().filter(|it| !it.is_done) {
            let Some(partition) = image.partition(topics[it.topic].id, PartitionIndex(it.index as i32))
            else {
                continue;
            };
            // A new leader's log may never reach that end, and its own high watermark is late enough too.
            if std::mem::replace(&mut it.epoch, partition.leader_epoch) != it.epoch && !is_restore {
                it.end = Offset::UNKNOWN;
            }
            by_leader.entry(partition.leader).or_default().push(it);
        }
        let mut polls = Vec::new();
        for (leader, led) in by_leader {
            polls.push(self.poll_leader(leader, topics, led, is_restore));
        }
        futures::future::join_all(polls).await.into_iter().flatten().min_by_key(|it| it.reason.is_empty())
    }

    async fn poll_leader(
        &self,
        leader: NodeId,
        topics: &[PointTopic],
        mut led: Vec<&mut Tracked>,
        is_restore: bool,
    ) -> Option<Problem> {
        let mut gravest: Option<Problem> = None;
        for part in led.chunks_mut(REQUEST_PARTITION_COUNT) {
            let partitions = Vec::from_iter(part.iter().map(|it| BackupPartition {
                topic_id: topics[it.topic].id,
                partition: it.index as i32,
                leader_epoch: it.epoch.0,
                end_offset: it.end.0,
                ..Default::default()
            }));
            let results = match self
                .send(leader, CheckBackupPartitionsRequest { is_restore, partitions, ..Default::default() })
                .await
            {
                Ok(results) => results,
                Err(error) => {
                    return Some(
                        Problem::waiting(error).of_partition(&topics[part[0].topic].name, part[0].index),
                    );
                }
            };
            for (it, result) in part.iter_mut().zip(results) {
                (it.is_done, it.end, it.size_bytes) =
                    (result.is_done, Offset(result.end_offset), result.size_bytes.unsigned_abs());
                if !it.is_done
                    && gravest
                        .as_ref()
                        .is_none_or(|known| known.reason.is_empty() && !result.reason.is_empty())
                {
                    gravest = Some(
                        Problem::new(&result.reason, result.detail)
                            .of_partition(&topics[it.topic].name, it.index),
                    );
                }
            }
            records::pause().await;
        }
        gravest
    }

    async fn send(
        &self,
        leader: NodeId,
        request: CheckBackupPartitionsRequest,
    ) -> Result<Vec<CheckedBackupPartition>, String> {
        let count = request.partitions.len();
        let response = match leader {
            NodeId::NONE => return Err("it has no leader; start its brokers".to_owned()),
            _ if leader == self.node.config.node_id => self.check_partitions(&request),
            _ => self
                .brokers
                .request(leader, |_| request)
                .await
                .map_err(|error| format!("broker {leader}: {error}"))?,
        };
        let refusal = || {
            format!("broker {leader} refuses the request with {}", ErrorCode::from_code(response.error_code))
        };
        Some(response.partitions).filter(|all| all.len() == count).ok_or_else(refusal)
    }

    pub(crate) fn check_partitions(
        &self,
        request: &CheckBackupPartitionsRequest,
    ) -> CheckBackupPartitionsResponse {
        let partitions = request.partitions.iter().map(|requested| {
            let mut result =
                CheckedBackupPartition { end_offset: requested.end_offset, ..Default::default() };
            match self.check_partition(requested, request.is_restore, &mut result) {
                Ok(()) => result.is_done = true,
                Err(problem) => (result.reason, result.detail) = (problem.reason, problem.detail),
            }
            result
        });
        CheckBackupPartitionsResponse { partitions: partitions.collect(), ..Default::default() }
    }

    fn check_partition(
        &self,
        requested: &BackupPartition,
        is_restore: bool,
        result: &mut CheckedBackupPartition,
    ) -> Result<(), Problem> {
        let partition = self.logs.table.by_id(requested.topic_id, requested.partition);
        let partition = partition.ok_or_else(|| Problem::waiting("its leader has not opened its log"))?;
        let checked = partition.try_with(|log| {
            result.size_bytes = log.size_bytes() as i64;
            match partition.leader_epoch() == Some(LeaderEpoch(requested.leader_epoch)) {
                false if is_restore && log.space().is_low() => Err(Problem::new(
                    "RestoreDiskFull",
                    format!("the disk of broker {} is full; enlarge its volume", self.node.config.node_id),
                )),
                false if is_restore => Err(Problem::waiting("its leader is reading the bucket")),
                false => Err(Problem::waiting("its leader does not serve yet")),
                true if is_restore => check_restored(log, Offset(requested.end_offset)),
                true => check_uploaded(log, &mut result.end_offset).map_err(Problem::waiting),
            }
        });
        let checked = checked.ok_or_else(|| Problem::waiting("its leader's disk does not respond"))?;
        checked.map_err(|problem| self.remote.problem(&partition).map_or(problem, Problem::from))
    }
}

/// Without an `end`, that becomes the end of the committed records.
fn check_uploaded<E: Env>(log: &mut Log<E>, end: &mut i64) -> Result<(), &'static str> {
    log.config().backup_interval.ok_or("ottla.remote.backup.enable is not set on its leader")?;
    // An earlier leader may have committed more.
    if log.leader_epochs().entries().last().is_some_and(|(_, start)| log.high_watermark() < *start) {
        return Err("its new leader has too few replicas in sync");
    }
    if *end < 0 {
        *end = log.high_watermark().0;
    }
    log.request_upload(Offset(*end));
    mistakes::inject!(PointDoesNotAwaitUploads => *end = log.uploaded().map_or(*end, |it| it.end.0));
    match log.uploaded().filter(|it| it.is_owned && it.end >= log.log_start_offset().min(Offset(*end))) {
        // The last offsets may have no batch.
        Some(uploaded) if uploaded.end.0 >= *end || log.pending_bytes() == 0 => {
            *end = uploaded.end.0.min(*end);
            Ok(())
        }
        _ if log.last_stable_offset().0 < *end => Err("a transaction is open; see `ottla transactions list`"),
        _ => Err("its records are still being uploaded"),
    }
}

fn check_restored<E: Env>(log: &Log<E>, end: Offset) -> Result<(), Problem> {
    if log.log_end_offset() < end {
        let detail = format!(
            "it ends at offset {}, and the recovery point at {end}, because its head has changed during the restore; check \
             the bucket with `ottla backups verify`, and restore into a new cluster",
            log.log_end_offset()
        );
        return Err(Problem::new(RemoteErrorKind::Missing.name(), detail));
    }
    (log.last_stable_offset() == log.log_end_offset()).then_some(()).ok_or_else(|| Problem::waiting(COPYING))
}

pub(super) const COPYING: &str = "its followers are copying it";
