//! Reads one partition of a fetch request.
//!
//! These steps run under one hold of the partition's lock, and any of them may produce the result:
//!
//! 1. Check this node's role and the client's leader epoch.
//! 2. Redirect a consumer to a nearer follower, or tell a client that its log diverges.
//! 3. Record a follower's progress. This comes after the second step, because a diverging log must not commit anything.
//! 4. Read from the page cache, or from the blocks that were downloaded from the bucket.
//!
//! If batches must first be read from the disk or verified, the last step is repeated without the lock. A partition whose
//! lock is stalled is skipped.

use std::sync::Arc;

use env::{Env, Part};
use model::{ErrorCode, LeaderEpoch, NodeId, Offset};
use replication::EpochEnd;
use storage::{Log, Pages, ReadError, ReadRequest};

use super::partition_read::{LogRead, PartitionRead, failed_read};
use crate::remote::RemoteRead;
use crate::replicas::fetch_session::SessionWatcher;
use crate::replicas::isr::may_join;
use crate::replicas::partition::{FollowerFetch, IsrEffect, Locked, VisibleOffsets};
use crate::replicas::peers::FULL_FOLLOWER_BYTES_MAX;
use crate::replicas::watch::Interest;
use crate::replicas::{
    Activity, FollowerId, IsolationLevel, Partition, PartitionFetch, ReadConditions, ReplicaManager,
};

/// What a fetch requests of one partition.
pub(super) struct PartitionQuery<'a, E: Env> {
    pub(super) replicas: &'a ReplicaManager<E>,
    pub(super) fetch: &'a PartitionFetch,
    pub(super) conditions: &'a ReadConditions,
    /// The session that watches the partition if it turns out to be idle.
    pub(super) watcher: Option<SessionWatcher<'a>>,
    /// The bytes that the response can still take.
    pub(super) bytes_left: u64,
    /// Whether the first batch is returned even if it exceeds the limits.
    pub(super) at_least_one: bool,
    /// Whether the client may get only some of the batches, so that a downloaded block is still needed afterwards.
    pub(super) peeks: bool,
}

/// How far a query has come.
enum Step<E: Env> {
    Done(PartitionRead<E>),
    /// The batches are still to be read.
    Read(ReadRequest),
}

impl<E: Env> PartitionQuery<'_, E> {
    pub(super) async fn read(&self) -> PartitionRead<E> {
        let Some(partition) = self.find_partition() else {
            let error = self.replicas.unknown_partition(&self.fetch.topic, self.fetch.partition);
            return PartitionRead { aborted: Some(Vec::new()), ..PartitionRead::failed(error) };
        };

        let read = match self.read_under_lock(&partition) {
            Step::Done(read) => read,
            Step::Read(request) => {
                let isolation = self.conditions.isolation;
                let read = move |partition| read_from_disk(partition, request, isolation);
                match partition.lasting_read(&self.replicas.node, read).await {
                    Ok(read) => PartitionRead::from_log(&request, read),
                    Err(error) => failed_read(self.replicas, &partition, &error),
                }
            }
        };
        PartitionRead { partition: Some(partition), ..read }
    }

    /// The local replica. Only followers see a topic that is hidden while it is being restored.
    fn find_partition(&self) -> Option<Arc<Partition<E>>> {
        let partition = self.replicas.partition_by_key(&self.fetch.topic, self.fetch.partition)?;
        if self.conditions.follower.is_none() && self.replicas.metadata.is_hidden(partition.topic_id) {
            return None;
        }
        Some(partition)
    }

    fn read_under_lock(&self, partition: &Arc<Partition<E>>) -> Step<E> {
        // Lock before checking the role, so that a watch reports every change after the check.
        let locked = partition.try_lock();
        if let Err(error) = self.check_role(partition) {
            return Step::Done(PartitionRead::failed(error));
        }
        let Some(mut locked) = locked else { return Step::Done(self.stalled(partition)) };

        let request = match self.plan_read(partition, &mut locked) {
            Step::Read(request) => request,
            done @ Step::Done(_) => return done,
        };

        let only_in_bucket = locked.log().log_start_offset()..locked.log().local_start_offset();
        if only_in_bucket.contains(&request.offset) {
            return Step::Done(self.read_remote(partition, locked, &request));
        }
        self.read_local(partition, locked, request)
    }

    fn check_role(&self, partition: &Partition<E>) -> Result<LeaderEpoch, ErrorCode> {
        if self.conditions.reads_followers {
            partition.check_replica(self.fetch.current_leader_epoch)
        } else {
            partition.check_leader(self.fetch.current_leader_epoch)
        }
    }

    /// Decides what to read from the log, unless the client gets no records.
    fn plan_read(&self, partition: &Partition<E>, locked: &mut Locked<'_, E>) -> Step<E> {
        let fetch_offset = self.fetch.fetch_offset;
        let offsets = locked.visible_offsets();

        let preferred_brokers = &self.conditions.preferred_brokers;
        if !preferred_brokers.is_empty()
            && let Some(preferred_replica) = locked.readable_follower(fetch_offset, preferred_brokers)
        {
            return Step::Done(PartitionRead { preferred_replica, ..self.without_records(offsets) });
        }

        let own_epoch_end = |epoch| locked.log().epoch_end_offset(epoch).map(EpochEnd::from);
        match replication::diverging_epoch(self.fetch.last_fetched_epoch, fetch_offset, own_epoch_end) {
            Ok(None) => {}
            Ok(diverging) => return Step::Done(PartitionRead { diverging, ..self.without_records(offsets) }),
            Err(_) => return Step::Done(PartitionRead::failed(ErrorCode::OffsetOutOfRange)),
        }

        // A fetch offset outside this log gets an error from the read, and does not count as a follower's progress.
        let upper_bound = self.upper_bound(locked.log());
        if let Some(follower) = self.conditions.follower
            && (offsets.log_start..=upper_bound).contains(&fetch_offset)
        {
            return self.plan_follower_read(partition, locked, follower, offsets);
        }
        Step::Read(self.read_request(upper_bound, self.fetch.max_bytes))
    }

    /// The offset before which the client may read.
    fn upper_bound(&self, log: &Log<E>) -> Offset {
        if self.conditions.follower.is_some() {
            return log.log_end_offset();
        }

        mistakes::inject!(ConsumersSeeWhatIsNotCommitted => return log.log_end_offset());
        mistakes::inject!(OpenTransactionsAreRead => return log.high_watermark());
        match self.conditions.isolation {
            IsolationLevel::ReadCommitted => log.last_stable_offset(),
            IsolationLevel::ReadUncommitted => log.high_watermark(),
        }
    }

    fn plan_follower_read(
        &self,
        partition: &Partition<E>,
        locked: &mut Locked<'_, E>,
        follower: FollowerId,
        offsets: VisibleOffsets,
    ) -> Step<E> {
        if self.skips_uploaded(locked, follower.node_id) {
            return Step::Done(PartitionRead::failed(ErrorCode::OffsetMovedToTieredStorage));
        }

        let recorded = self.record_progress(locked, follower);
        let throttle = self.replicas.leader_throttle(partition);
        let throttled_until = throttle.throttled_until();
        if let Err(error) = recorded {
            return Step::Done(PartitionRead::failed(error));
        }
        if throttled_until.is_some() && throttle.applies_to(partition, follower.node_id) {
            return Step::Done(PartitionRead { throttled_until, ..self.still_waiting(offsets) });
        }

        let log_end = locked.log().log_end_offset();
        if !self.is_follower_full() {
            let end =
                locked.notes.end_of_unheld(follower.node_id, self.fetch.fetch_offset).unwrap_or(log_end);
            return Step::Read(self.read_request(end, self.fetch.max_bytes));
        }

        // A full follower only learns the offsets that its retention needs, unless the topic may use the reserved disk
        // space, or a transaction marker waits for the follower.
        let bytes_max = self.replicas.node.config.replica_fetch_bytes_max;
        if locked.log().may_use_reserve() {
            return Step::Read(self.read_request(log_end, bytes_max));
        }
        match locked.end_for_full_follower(follower.node_id) {
            Some(end) if end > self.fetch.fetch_offset => {
                Step::Read(self.read_request(log_end.min(end), bytes_max))
            }
            _ => Step::Done(self.still_waiting(offsets)),
        }
    }

    /// Whether a follower is to restart its log at the end of the uploaded records.
    fn skips_uploaded(&self, locked: &mut Locked<'_, E>, follower: NodeId) -> bool {
        let Some(remote) = &self.replicas.remote else { return false };
        let offset = self.fetch.fetch_offset;
        let log = locked.log();
        if offset < log.local_start_offset() {
            return true;
        }

        // This leader still has the records, but a new replica saves copying them.
        let is_follower_empty = self.fetch.last_fetched_epoch < LeaderEpoch(0);
        if !is_follower_empty || log.config().tiering.is_none() {
            return false;
        }
        let is_uploaded =
            log.uploaded().is_some_and(|uploaded| uploaded.replaces_segments && offset < uploaded.end);
        is_uploaded && !locked.is_in_sync(follower) && remote.ownership.is_healthy()
    }

    fn record_progress(&self, locked: &mut Locked<'_, E>, follower: FollowerId) -> Result<(), ErrorCode> {
        let replicas = self.replicas;
        let fetch = FollowerFetch {
            follower,
            log: self.fetch.log_start_offset..self.fetch.fetch_offset,
            is_full: self.is_follower_full(),
        };
        let may_join = || may_join(&replicas.metadata.image(), follower.node_id, follower.broker_epoch);

        let effect = locked.on_follower_fetch(fetch, replicas.node.env.now(), may_join)?;
        if effect == IsrEffect::FollowerJoins {
            replicas.isr.due.notify_one();
        }
        Ok(())
    }

    fn is_follower_full(&self) -> bool {
        self.fetch.max_bytes == FULL_FOLLOWER_BYTES_MAX
    }

    fn read_request(&self, upper_bound: Offset, partition_bytes_max: i32) -> ReadRequest {
        ReadRequest {
            offset: self.fetch.fetch_offset,
            bytes_max: self.bytes_left.min(partition_bytes_max.max(0) as u64),
            upper_bound,
            at_least_one: self.at_least_one,
        }
    }

    /// Reads the local log, unless that has to wait for the disk or for a verification.
    fn read_local(
        &self,
        partition: &Partition<E>,
        mut locked: Locked<'_, E>,
        request: ReadRequest,
    ) -> Step<E> {
        let mut read = match read_from_cache(locked.log(), &request, self.conditions.isolation) {
            Ok(read) if read.slice.is_verified() => PartitionRead::from_log(&request, read),
            Ok(_) | Err(ReadError::Missing(_)) => return Step::Read(request),
            Err(error) => {
                drop(locked);
                return Step::Done(failed_read(self.replicas, partition, &error));
            }
        };

        if request.offset == request.upper_bound {
            read.activity = self.watch_if_possible(&mut locked);
        }

        // A follower needs a new high watermark at once if consumers may be reading from it.
        if let Some(follower) = self.conditions.follower
            && self.replicas.node.has_follower_reads()
            && locked.announce_high_watermark(follower.node_id)
        {
            read.ends_wait = true;
        }
        Step::Done(read)
    }

    /// Makes the session watch a partition that has nothing for it, instead of reading it in every fetch.
    fn watch_if_possible(&self, locked: &mut Locked<'_, E>) -> Activity {
        let Some(watcher) = self.watcher else { return Activity::Active };
        let interest = match self.conditions.follower {
            None => Interest::Consumer,
            Some(follower) if locked.is_in_sync(follower.node_id) && !self.is_follower_full() => {
                Interest::Follower(follower.node_id)
            }
            // Each fetch of a follower that is full or outside the ISR may change the ISR.
            Some(_) => return Activity::Active,
        };

        locked.watch(watcher.changes, interest, watcher.token);
        Activity::Idle
    }

    /// Reads records that are only in the bucket, as far as they are downloaded.
    fn read_remote(
        &self,
        partition: &Arc<Partition<E>>,
        mut locked: Locked<'_, E>,
        request: &ReadRequest,
    ) -> PartitionRead<E> {
        let unreadable =
            PartitionRead { ends_wait: false, ..PartitionRead::failed(ErrorCode::KafkaStorageError) };
        let Some(remote) = &self.replicas.remote else { return unreadable };

        let log = locked.log();
        let local_start = (remote.reads.lineage(partition, log), log.local_start_offset());
        let offsets = locked.visible_offsets();
        drop(locked);

        let read = if self.peeks {
            remote.reads.peek(partition, local_start, request)
        } else {
            remote.reads.read(partition, local_start, request)
        };
        match read {
            RemoteRead::Unreadable => unreadable,
            RemoteRead::Pending => PartitionRead { is_downloading: true, ..self.still_waiting(offsets) },
            RemoteRead::Batches(batches, _) if batches.is_empty() => self.still_waiting(offsets),
            RemoteRead::Batches(batches, aborted) => {
                let mut read = self.without_records(offsets);
                read.size_bytes = batches.iter().map(|bytes| bytes.len() as u64).sum();
                read.parts = batches.into_iter().map(Part::Bytes).collect();
                read.may_have_fillers = true;
                if self.conditions.isolation == IsolationLevel::ReadCommitted {
                    read.aborted = Some(aborted);
                }
                read
            }
        }
    }

    /// The result for a partition that cannot be locked. Only a full fetch sends it.
    fn stalled(&self, partition: &Partition<E>) -> PartitionRead<E> {
        let read = match self.conditions.follower {
            // A follower must not take the high watermark before its log is known not to diverge.
            Some(_) => PartitionRead::failed(ErrorCode::ReplicaNotAvailable),
            None => self.without_records(partition.published_offsets()),
        };
        PartitionRead { ends_wait: false, activity: Activity::Stalled, ..read }
    }

    /// A result without records that lets the fetch go on waiting.
    fn still_waiting(&self, offsets: VisibleOffsets) -> PartitionRead<E> {
        PartitionRead { ends_wait: false, ..self.without_records(offsets) }
    }

    /// A result without records that makes the fetch respond at once.
    fn without_records(&self, offsets: VisibleOffsets) -> PartitionRead<E> {
        PartitionRead {
            high_watermark: offsets.high_watermark,
            last_stable_offset: offsets.last_stable,
            log_start_offset: offsets.log_start,
            aborted: match self.conditions.isolation {
                IsolationLevel::ReadCommitted => Some(Vec::new()),
                IsolationLevel::ReadUncommitted => None,
            },
            ..PartitionRead::failed(ErrorCode::None)
        }
    }
}

fn read_from_cache<E: Env>(
    log: &mut Log<E>,
    request: &ReadRequest,
    isolation: IsolationLevel,
) -> Result<LogRead<E>, ReadError> {
    if isolation == IsolationLevel::ReadCommitted {
        let (slice, aborted) = log.read_committed(request, &Pages::default())?;
        return Ok(LogRead { slice, aborted: Some(aborted) });
    }
    Ok(LogRead { slice: log.read(request, &Pages::default())?, aborted: None })
}

async fn read_from_disk<E: Env>(
    partition: Arc<Partition<E>>,
    request: ReadRequest,
    isolation: IsolationLevel,
) -> Result<LogRead<E>, ReadError> {
    if isolation == IsolationLevel::ReadCommitted {
        let (slice, aborted) = storage::read_committed(&*partition, &request).await?;
        return Ok(LogRead { slice, aborted: Some(aborted) });
    }
    Ok(LogRead { slice: partition.read(&request).await?, aborted: None })
}
