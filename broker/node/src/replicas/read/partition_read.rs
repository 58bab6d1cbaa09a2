//! Reads one partition of a fetch request. A read from the page cache takes the partition's lock once, and never waits for
//! a stalled disk.

use std::sync::Arc;

use env::{Env, FileOf, Part};
use model::{BrokerEpoch, ErrorCode, Instant, LeaderEpoch, NodeId, Offset};
use replication::EpochEnd;
use storage::{AbortedTransaction, Pages, ReadError, ReadRequest, ReadSlice};

use crate::remote::RemoteRead;
use crate::replicas::fetch_session::{Activity, ReadConditions};
use crate::replicas::isr::may_join;
use crate::replicas::partition::Locked;
use crate::replicas::peers::{FULL_FOLLOWER_BYTES_MAX, others_in_sync};
use crate::replicas::watch::{Changes, Interest};
use crate::replicas::{Partition, PartitionFetch, ReplicaManager};

/// The result of reading one partition.
pub(crate) struct PartitionRead<E: Env> {
    /// `None` if the partition is not on this broker.
    pub(crate) partition: Option<Arc<Partition<E>>>,
    pub(crate) error: ErrorCode,
    pub(crate) high_watermark: i64,
    pub(crate) last_stable_offset: i64,
    pub(crate) log_start_offset: i64,
    /// The epoch at which the client's log diverges from this one, and its end offset (KIP-320).
    pub(crate) diverging: Option<EpochEnd>,
    /// The replica that the client should read from instead, or [`NodeId::NONE`].
    pub(crate) preferred_replica: NodeId,
    /// The aborted transactions among the records, for `read_committed`. As in Kafka, it is an empty list for a partition
    /// that is not on this broker.
    pub(crate) aborted: Option<Vec<AbortedTransaction>>,
    pub(crate) parts: Vec<Part<FileOf<E>>>,
    pub(crate) size_bytes: u64,
    /// The bytes that count towards `min_bytes`. A read that stops early at a limit, because only whole batches are
    /// returned, counts as much as Apache Kafka's response with a partial last batch.
    pub(crate) filled_bytes: u64,
    pub(crate) ends_wait: bool,
    /// Where the next fetch continues; `None` if the log had nothing for this one.
    pub(super) end_offset: Option<Offset>,
    /// When the throttle that withholds its records may end.
    pub(super) throttled_until: Option<Instant>,
    /// Whether its records are in the bucket, and not downloaded yet.
    pub(super) is_downloading: bool,
    pub(crate) activity: Activity,
}

impl<E: Env> PartitionRead<E> {
    fn failed(error: ErrorCode) -> Self {
        Self {
            partition: None,
            error,
            high_watermark: -1,
            last_stable_offset: -1,
            log_start_offset: -1,
            diverging: None,
            preferred_replica: NodeId::NONE,
            aborted: None,
            parts: Vec::new(),
            size_bytes: 0,
            filled_bytes: 0,
            ends_wait: true,
            end_offset: None,
            throttled_until: None,
            is_downloading: false,
            activity: Activity::Active,
        }
    }

    /// Leaves the records out of the response.
    pub(crate) fn withhold_records(&mut self) {
        self.parts = Vec::new();
        self.size_bytes = 0;
        self.aborted.iter_mut().for_each(Vec::clear);
    }

    pub(super) fn denied(error: ErrorCode) -> Self {
        Self { aborted: Some(Vec::new()), ends_wait: false, ..Self::failed(error) }
    }
}

/// What a fetch wants of one partition.
pub(super) struct PartitionQuery<'a, E: Env> {
    pub(super) replicas: &'a ReplicaManager<E>,
    pub(super) fetch: &'a PartitionFetch,
    pub(super) conditions: &'a ReadConditions,
    /// The session that watches the partition if it is idle, and the token of that watch.
    pub(super) watcher: Option<(&'a Arc<Changes>, u64)>,
    pub(super) bytes_left: u64,
    pub(super) at_least_one: bool,
    /// Whether the client may get only some of the batches.
    pub(super) peeks: bool,
}

/// Batches, with the aborted transactions among them for `read_committed`.
type Batches<E> = (ReadSlice<FileOf<E>>, Option<Vec<AbortedTransaction>>);

/// How far a read has come.
enum Attempt<E: Env> {
    Done(PartitionRead<E>),
    /// The batches are still to be read.
    Read(ReadRequest),
}

impl<E: Env> PartitionQuery<'_, E> {
    pub(super) async fn read(&self) -> PartitionRead<E> {
        let topic = &self.fetch.topic;
        let index = self.fetch.partition;
        let is_visible = |it: &Arc<Partition<E>>| {
            self.conditions.follower.is_some() || !self.replicas.metadata.is_hidden(it.topic_id)
        };
        let Some(partition) = self.replicas.partition_by_key(topic, index).filter(is_visible) else {
            let unknown = PartitionRead::failed(self.replicas.unknown_partition(topic, index));
            return PartitionRead { aborted: Some(Vec::new()), ..unknown };
        };

        let read = match self.attempt(&partition) {
            Attempt::Done(read) => read,
            Attempt::Read(request) => {
                let reads_committed = self.conditions.reads_committed;
                let read = partition.lasting_read(&self.replicas.node, |partition| async move {
                    if reads_committed {
                        storage::read_committed(&*partition, &request)
                            .await
                            .map(|(slice, all)| (slice, Some(all)))
                    } else {
                        partition.read(&request).await.map(|slice| (slice, None))
                    }
                });

                let read = read.await;
                read.map_or_else(
                    |error| failed_read(self.replicas, &partition, &error),
                    |read| found(&request, read),
                )
            }
        };
        PartitionRead { partition: Some(partition), ..read }
    }

    /// Reads under the lock, unless batches must be fetched from the disk or verified.
    fn attempt(&self, partition: &Arc<Partition<E>>) -> Attempt<E> {
        // The role changes under the lock, so that a watch reports every change after this check.
        let locked = partition.try_lock();
        let checked = if self.conditions.reads_followers {
            partition.check_replica(self.fetch.current_leader_epoch)
        } else {
            partition.check_leader(self.fetch.current_leader_epoch)
        };

        let mut locked = match (checked, locked) {
            (Err(error), _) => return Attempt::Done(PartitionRead::failed(error)),
            (Ok(_), None) => return Attempt::Done(self.stalled(partition)),
            (Ok(_), Some(locked)) => locked,
        };
        let request = match self.request(partition, &mut locked) {
            Attempt::Read(request) => request,
            done => return done,
        };
        if request.offset < locked.log().local_start_offset()
            && request.offset >= locked.log().log_start_offset()
        {
            return Attempt::Done(self.read_remote(partition, locked, &request));
        }

        let read = if self.conditions.reads_committed {
            locked.log().read_committed(&request, &Pages::default()).map(|(slice, all)| (slice, Some(all)))
        } else {
            locked.log().read(&request, &Pages::default()).map(|slice| (slice, None))
        };
        match read {
            Ok(read) if read.0.is_verified() => {
                let is_idle = request.offset == request.upper_bound && self.watch(&mut locked);
                let activity = if is_idle { Activity::Idle } else { Activity::Active };
                let is_news = self.announces_commit(&mut locked);
                let read = found(&request, read);
                Attempt::Done(PartitionRead { activity, ends_wait: read.ends_wait || is_news, ..read })
            }
            Ok(_) | Err(ReadError::Missing(_)) => Attempt::Read(request),
            Err(error) => {
                drop(locked);
                Attempt::Done(failed_read(self.replicas, partition, &error))
            }
        }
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
        let local_start = (remote.lineage(partition, log), log.local_start_offset());
        let nothing = self.nothing([log.log_start_offset(), log.last_stable_offset(), log.high_watermark()]);
        drop(locked);

        let read = if self.peeks {
            remote.peek(partition, local_start, request)
        } else {
            remote.read(partition, local_start, request)
        };
        match read {
            RemoteRead::Unreadable => unreadable,
            RemoteRead::Pending => PartitionRead { ends_wait: false, is_downloading: true, ..nothing },
            RemoteRead::Batches(batches, _) if batches.is_empty() => {
                PartitionRead { ends_wait: false, ..nothing }
            }
            RemoteRead::Batches(batches, aborted) => PartitionRead {
                aborted: self.conditions.reads_committed.then_some(aborted),
                size_bytes: batches.iter().map(|it| it.len() as u64).sum(),
                parts: batches.into_iter().map(Part::Bytes).collect(),
                ..nothing
            },
        }
    }

    /// Whether a follower must start at the end of the uploaded records, or is empty and saves copying by that.
    fn skips_uploaded(&self, locked: &mut Locked<'_, E>, follower: NodeId) -> bool {
        let Some(remote) = &self.replicas.remote else { return false };
        let offset = Offset(self.fetch.fetch_offset);
        offset < locked.log().local_start_offset()
            || self.fetch.last_fetched_epoch < 0
                && locked.log().config().tiering.is_some()
                && locked
                    .log()
                    .uploaded()
                    .is_some_and(|uploaded| uploaded.replaces_segments && offset < uploaded.end)
                && !locked.is_in_sync(follower)
                && remote.is_healthy()
    }

    /// Whether a follower needs the response now, because its own consumers wait for the high watermark.
    fn announces_commit(&self, locked: &mut Locked<'_, E>) -> bool {
        let follower =
            self.conditions.follower.filter(|_| self.replicas.node.config.has_rack_aware_replica_selector);
        follower.is_some_and(|(id, _)| locked.announce_high_watermark(id))
    }

    /// The result for a partition that cannot be locked. Only a full fetch sends it.
    fn stalled(&self, partition: &Partition<E>) -> PartitionRead<E> {
        let read = match self.conditions.follower {
            // A follower must not take the high watermark before its log is known not to diverge.
            Some(_) => PartitionRead::failed(ErrorCode::ReplicaNotAvailable),
            None => self.nothing(partition.published_offsets()),
        };
        PartitionRead { ends_wait: false, activity: Activity::Stalled, ..read }
    }

    fn nothing(&self, [log_start, last_stable, high_watermark]: [Offset; 3]) -> PartitionRead<E> {
        PartitionRead {
            high_watermark: high_watermark.0,
            last_stable_offset: last_stable.0,
            log_start_offset: log_start.0,
            aborted: self.conditions.reads_committed.then(Vec::new),
            ..PartitionRead::failed(ErrorCode::None)
        }
    }

    /// What to read from the log, unless the client gets no records.
    fn request(&self, partition: &Partition<E>, locked: &mut Locked<'_, E>) -> Attempt<E> {
        let conditions = self.conditions;
        let offset = Offset(self.fetch.fetch_offset);
        let log = locked.log();
        let upper_bound = match conditions.follower {
            Some(_) => log.log_end_offset(),
            None if conditions.reads_committed => log.last_stable_offset(),
            None => log.high_watermark(),
        };
        mistakes::inject!(ConsumersSeeWhatIsNotCommitted => let upper_bound = log.log_end_offset());
        mistakes::inject!(OpenTransactionsAreRead => let upper_bound = upper_bound.max(log.high_watermark()));
        let diverging =
            replication::diverging_epoch(LeaderEpoch(self.fetch.last_fetched_epoch), offset, |epoch| {
                log.epoch_end_offset(epoch).map(EpochEnd::from)
            });
        let offsets = [log.log_start_offset(), log.last_stable_offset(), log.high_watermark()];
        if !conditions.preferred_brokers.is_empty()
            && let Some(preferred_replica) = locked.readable_follower(offset, &conditions.preferred_brokers)
        {
            return Attempt::Done(PartitionRead { preferred_replica, ..self.nothing(offsets) });
        }

        match diverging {
            Err(_) => return Attempt::Done(PartitionRead::failed(ErrorCode::OffsetOutOfRange)),
            Ok(None) => {}
            Ok(diverging) => return Attempt::Done(PartitionRead { diverging, ..self.nothing(offsets) }),
        }

        let limits = match conditions.follower {
            // A fetch offset outside this log gets an error from the read, and does not count as progress.
            Some(follower) if (offsets[0]..=upper_bound).contains(&offset) => {
                if self.skips_uploaded(locked, follower.0) {
                    return Attempt::Done(PartitionRead::failed(ErrorCode::OffsetMovedToTieredStorage));
                }

                let limits = self.admit_follower(locked, follower, upper_bound);
                let throttle = self.replicas.leader_throttle(partition);
                let throttled_until =
                    throttle.throttled_until().filter(|_| throttle.applies_to(partition, follower.0));
                if limits.is_ok() && throttled_until.is_some() {
                    return Attempt::Done(PartitionRead {
                        ends_wait: false,
                        throttled_until,
                        ..self.nothing(offsets)
                    });
                }
                limits
            }
            _ => Ok(Some((upper_bound, self.fetch.max_bytes))),
        };

        match limits {
            Err(error) => Attempt::Done(PartitionRead::failed(error)),
            Ok(None) => Attempt::Done(PartitionRead { ends_wait: false, ..self.nothing(offsets) }),
            Ok(Some((upper_bound, bytes_max))) => {
                let bytes_max = self.bytes_left.min(bytes_max.max(0) as u64);
                Attempt::Read(ReadRequest { offset, bytes_max, upper_bound, at_least_one: self.at_least_one })
            }
        }
    }

    /// Records a follower's progress. Returns the offset and the size up to which it gets records, if it gets any.
    fn admit_follower(
        &self,
        locked: &mut Locked<'_, E>,
        follower: (NodeId, BrokerEpoch),
        mut upper_bound: Offset,
    ) -> Result<Option<(Offset, i32)>, ErrorCode> {
        let replicas = self.replicas;
        let fetch = self.fetch;
        let log = Offset(fetch.log_start_offset)..Offset(fetch.fetch_offset);
        let may_join = || may_join(&replicas.metadata.image(), follower.0, follower.1);
        let is_full = fetch.max_bytes == FULL_FOLLOWER_BYTES_MAX;
        let joins = locked.on_follower_fetch(follower, (log, is_full), replicas.node.env.now(), may_join);
        if joins.ok_or(ErrorCode::NotLeaderOrFollower)? {
            replicas.isr.due.notify_one();
        }

        // A full follower only learns the offsets that its retention needs, unless the topic may use its reserve or a
        // transaction marker waits for it.
        if is_full && !locked.log().may_use_reserve() {
            match locked.end_for_full_follower(follower.0) {
                Some(end) if end.0 > fetch.fetch_offset => upper_bound = upper_bound.min(end),
                _ => return Ok(None),
            }
        }

        let bytes_max = if is_full { replicas.node.config.replica_fetch_bytes_max } else { fetch.max_bytes };
        Ok(Some((upper_bound, bytes_max)))
    }

    /// Makes the session watch a partition that has nothing for it, and returns whether it does. The fetches of a
    /// follower that is full or outside the ISR matter even then.
    fn watch(&self, locked: &mut Locked<'_, E>) -> bool {
        let Some((changes, token)) = self.watcher else { return false };
        let interest = match self.conditions.follower {
            None => Interest::Consumer,
            Some((id, _)) if locked.is_in_sync(id) && self.fetch.max_bytes != FULL_FOLLOWER_BYTES_MAX => {
                Interest::Follower(id)
            }
            Some(_) => return false,
        };
        locked.watch(changes, interest, token);
        true
    }
}

/// The result has no batches if the next records are not committed, or not flushed again after a crash.
fn found<E: Env>(request: &ReadRequest, (slice, aborted): Batches<E>) -> PartitionRead<E> {
    PartitionRead {
        high_watermark: slice.high_watermark.0,
        last_stable_offset: slice.last_stable_offset.0,
        log_start_offset: slice.log_start_offset.0,
        aborted,
        parts: slice.parts,
        size_bytes: slice.size_bytes,
        filled_bytes: if slice.size_bytes > 0 && slice.end_offset < request.upper_bound {
            slice.size_bytes.max(request.bytes_max)
        } else {
            slice.size_bytes
        },
        ends_wait: slice.is_from_older_segment,
        // A corrupt header can also hide records.
        end_offset: (slice.size_bytes > 0 || request.at_least_one && request.offset < request.upper_bound)
            .then_some(slice.end_offset),
        ..PartitionRead::failed(ErrorCode::None)
    }
}

pub(super) fn failed_read<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Partition<E>,
    error: &ReadError,
) -> PartitionRead<E> {
    replicas.logs.failures.read_failed(&partition.topic_partition, error);
    PartitionRead::failed(match error {
        // Clients retry this error, and the segment may be repaired soon.
        ReadError::Corrupt { .. }
            if !others_in_sync(&replicas.node, &replicas.metadata.image(), partition).is_empty() =>
        {
            ErrorCode::KafkaStorageError
        }
        error => error.code(),
    })
}
