//! The path of batches through the copier: from a fetch to the acknowledgement of their write.

use std::time::Duration;

use api::mirror_worker::Problem;
use client::{Acknowledged, ClientError, FetchFailure, FetchedPartition, TransferWindow};
use env::Env;
use futures::FutureExt;
use model::{Instant, Offset, TopicPartition};
use records::Batches;

use super::convert::{Contents, Conversion, Converted, Numbering, TargetLine};
use super::problems::{conversion_problem, fetch_problem, write_problem};
use super::{Copier, Done, Held, Obstacle, Phase, Slot, Tag, parallel};
use crate::buffers::DISTANT;
use crate::clock::Now;
use crate::findings::{Difference, Finding, finding};
use crate::flush::progress_record;
use crate::partition::PartitionState;

/// The smallest response whose conversion is timed. That of a smaller one is too short to measure.
const TIMED_BYTES_MIN: usize = 512 << 10;

impl<E: Env> Copier<'_, E> {
    pub(super) async fn on_fetched(
        &mut self,
        results: Vec<Result<FetchedPartition, (TopicPartition, FetchFailure)>>,
    ) {
        let session = self.session;
        let started = session.link.env().now();

        let mut partitions = Vec::new();
        for result in results {
            match result {
                Ok(fetched) => partitions
                    .extend(self.conversion(&fetched.partition).map(|conversion| (fetched, conversion))),
                Err((topic_partition, failure)) => self.on_fetch_failed(&topic_partition, failure),
            }
        }
        let converted =
            parallel::convert(session.link.env(), self.buffers.thread_count_max, &partitions).await;

        let mut records = Vec::new();
        let mut waiting = Vec::new();
        let mut size_bytes = 0;
        for ((mut fetched, _), converted) in partitions.into_iter().zip(converted) {
            let topic_partition = fetched.partition.clone();
            size_bytes += fetched.bytes.len();
            let record = self.update(&topic_partition, |partition| {
                partition.lag.source_start = fetched.log_start_offset.0.max(0);
                let progress = partition.progress.as_mut()?;
                let mut has_new_epoch = false;
                for header in Batches::new(&fetched.bytes).map_while(Result::ok).map(|batch| batch.header) {
                    has_new_epoch |= progress
                        .note_epoch(header.leader_epoch, header.base_offset.max(fetched.first_offset).0);
                }
                // Where offsets are kept, the target's log end is the progress, so batches of a new
                // leader epoch are held until that epoch is stored. Otherwise the next worker could
                // resume after them with an older epoch, and the source would report a truncation
                // that has not happened.
                (has_new_epoch && session.link.keeps_offsets())
                    .then(|| progress_record(session, &partition.route, &topic_partition, progress))
            });

            let attempt = self.slots.get(&topic_partition).map_or(0, |slot| slot.attempt);
            match (record.flatten(), self.copying(&topic_partition)) {
                (Some(record), Some(copying)) => {
                    let held_bytes = std::mem::take(&mut fetched.bytes).len();
                    copying.buffered_bytes += held_bytes;
                    copying.held = Some(Held { fetched, converted, size_bytes: held_bytes });
                    self.buffered_bytes += held_bytes;
                    self.fetcher.set_paused(&topic_partition, /* is_paused */ true);
                    records.push(record);
                    waiting.push((topic_partition, attempt));
                }
                _ => self.enqueue(&fetched, converted),
            }
        }
        if !records.is_empty() {
            self.tasks.push(async move { Done::Stored(waiting, session.store.put(&records).await) }.boxed());
        }

        if size_bytes >= TIMED_BYTES_MIN {
            let time = session.link.env().now().saturating_since(started);
            self.convertible_bytes = (size_bytes as f64 / time.as_secs_f64()) as usize;
        }
        if let Some(rate) = self.bytes_per_second {
            // The time that the fetch itself took counts towards the pause, up to one burst.
            let earliest =
                Instant::from_origin(session.link.env().now().since_origin().saturating_sub(self.burst()));
            self.fetch_at =
                self.fetch_at.max(earliest) + Duration::from_secs_f64(size_bytes as f64 / rate as f64);
            if size_bytes > 0 {
                session.link.monitor.lock().throttled_until = self.fetch_at;
            }
        }
    }

    fn on_fetch_failed(&mut self, partition: &TopicPartition, failure: FetchFailure) {
        match failure {
            FetchFailure::Interrupted => self.restart(partition),
            FetchFailure::Truncated { from, position } => {
                self.raise(partition, Difference::SourceTruncated(from.0, position.0));
                self.restart(partition);
            }
            failure => self.obstruct(partition, fetch_problem(partition, failure)),
        }
    }

    /// How a partition's batches are converted now; `None` if it is not being copied.
    fn conversion(&mut self, partition: &TopicPartition) -> Option<Conversion> {
        let batch_bytes_max = self.copying(partition)?.batch_bytes_max;
        let numbering = if self.session.link.keeps_offsets() {
            Numbering::Kept
        } else {
            Numbering::Renumbered { batch_bytes_max }
        };
        Some(Conversion { numbering, line: self.target_line(partition) })
    }

    /// Stops a partition once what is queued has been written.
    fn obstruct(&mut self, partition: &TopicPartition, problem: Problem) {
        self.fetcher.remove(partition);
        match self.copying(partition) {
            Some(copying) if copying.writes > 0 => copying.obstacle = Some(Obstacle::Problem(problem)),
            _ => self.fail(partition, problem),
        }
    }

    /// Starts a partition again once its queued batches are written. The start compares the copy
    /// with its source.
    pub(super) fn restart(&mut self, partition: &TopicPartition) {
        self.fetcher.remove(partition);
        match self.copying(partition) {
            Some(copying) if copying.writes > 0 => drop(copying.obstacle.get_or_insert(Obstacle::Restart)),
            _ => self.halt(partition, Phase::Waiting(self.session.link.env().now())),
        }
    }

    /// Raises a finding that the leaders themselves have confirmed, so that no later comparison
    /// clears it. The next start stores it.
    fn raise(&self, partition: &TopicPartition, difference: Difference) {
        let found = Finding {
            is_final: true,
            ..finding(self.session.link.config.settings.mode, partition, difference)
        };
        self.slots
            .get(partition)
            .into_iter()
            .for_each(|slot| self.session.raise(&slot.route.copy_id, &found));
    }

    pub(super) fn enqueue(&mut self, fetched: &FetchedPartition, converted: Converted) {
        let topic_partition = &fetched.partition;
        let link = self.session.link;
        let Some(copying) = self.copying(topic_partition) else { return };

        let mut expected_end = Offset(std::mem::replace(&mut copying.queued_end, converted.next));
        let start = fetched.log_start_offset.0.min(converted.next);
        let has_moved = copying
            .log_start
            .as_mut()
            .is_some_and(|known| std::mem::replace(known, start.max(*known)) < start);
        let log_start = if has_moved { Offset(start) } else { Offset::UNKNOWN };

        let mut pieces = converted.pieces;
        if pieces.is_empty() && has_moved {
            pieces.push((Vec::new(), Contents { next: converted.next, ..Contents::default() }));
        }

        let is_idle = pieces.is_empty() && copying.writes == 0;
        if let Some(timestamp) = pieces.first().and_then(|(_, contents)| contents.max_timestamp) {
            let now = Now::read(link.env());
            self.update(topic_partition, |partition| {
                partition
                    .meters
                    .age_ms
                    .record(now.wall_ms.saturating_sub(timestamp) as f64, now.monotonic_ms);
                if partition.record_count == 0 {
                    partition.lag.backdate(timestamp, now);
                }
            });
        }

        // Each append states the log end that it expects. The target rejects it otherwise, so a
        // partition's former and new owner cannot write a record twice.
        for (bytes, contents) in pieces {
            let offsets = link.keeps_offsets().then_some((expected_end, log_start));
            expected_end = Offset(contents.next);
            self.write(topic_partition, bytes, contents, offsets);
        }

        if is_idle {
            self.advance(topic_partition, converted.next, |_| {});
        }

        match converted.failure {
            Some(failure) => self.obstruct(topic_partition, conversion_problem(topic_partition, failure)),
            None if is_idle && converted.next >= fetched.last_stable_offset.0 => {
                self.recover(topic_partition)
            }
            None => {}
        }
        self.unbuffer(topic_partition, 0);
    }

    fn target_line(&self, partition: &TopicPartition) -> TargetLine {
        let window = match (&self.transactions, self.slots.get(partition).map(|slot| &slot.phase)) {
            (Some(transactions), _) => transactions.window,
            (None, Some(Phase::Copying(copying))) => self.producer.window(&copying.target),
            (None, _) => TransferWindow::default(),
        };
        let is_distant = self.session.link.target_round_trips.least() >= DISTANT;
        TargetLine { is_distant, window_bytes: window.size_bytes() }
    }

    /// The buffer limit of a partition, which is not fetched while this much of it is buffered.
    fn partition_bytes(&self, partition: &TopicPartition) -> usize {
        // Writes get their size when they are queued, so a long queue would not follow the network.
        const QUEUED_WINDOWS: usize = 4;
        let line = self.target_line(partition);
        let useful_bytes = if line.is_distant { QUEUED_WINDOWS * line.window_bytes } else { usize::MAX };
        self.buffers.partition_bytes().min(useful_bytes)
    }

    /// Queues one write. Where offsets are kept, `offsets` has the log end that the copy must have
    /// before the write, and its new log start or [`Offset::UNKNOWN`].
    pub(super) fn write(
        &mut self,
        partition: &TopicPartition,
        bytes: Vec<u8>,
        contents: Contents,
        offsets: Option<(Offset, Offset)>,
    ) {
        assert_eq!(
            offsets.is_some(),
            self.session.link.keeps_offsets(),
            "a write to {partition} must state its offsets exactly if the link keeps them"
        );

        let Some(Slot { phase: Phase::Copying(copying), .. }) = self.slots.get_mut(partition) else { return };
        if copying.writes == 0 {
            copying.written_at = self.session.link.env().now();
        }

        let tag = Tag { source: partition.clone(), size_bytes: bytes.len(), contents };
        copying.writes += 1;
        copying.buffered_bytes += tag.size_bytes;
        self.buffered_bytes += tag.size_bytes;

        match offsets {
            Some(offsets) => self.producer.append(&copying.target, bytes, offsets, tag),
            None if self.transactions.is_some() => copying.unsent.push((bytes, tag)),
            None => self.producer.produce(&copying.target, bytes, tag),
        }
    }

    /// Releases buffered bytes, and pauses or resumes the partition by what is left.
    pub(super) fn unbuffer(&mut self, partition: &TopicPartition, size_bytes: usize) {
        // After a failure, only one fetch is buffered until its write shows that the target accepts
        // records again.
        let has_failed = self.slots.get(partition).is_some_and(|slot| slot.failures > 0);
        let limit = if has_failed { 1 } else { self.partition_bytes(partition) };
        let Some(copying) = self.copying(partition) else { return };
        copying.buffered_bytes -= size_bytes;
        let is_full = copying.buffered_bytes >= limit || copying.held.is_some();
        self.buffered_bytes -= size_bytes;
        self.fetcher.set_paused(partition, is_full);
    }

    fn advance(&self, topic_partition: &TopicPartition, next: i64, also: impl FnOnce(&mut PartitionState)) {
        let keeps_offsets = self.session.link.keeps_offsets();
        self.update(topic_partition, |partition| {
            partition.lag.advance(next);
            if let Some(progress) = &mut partition.progress {
                partition.is_dirty |= std::mem::replace(&mut progress.next, next) != next && !keeps_offsets;
                partition.is_dirty |= progress.completes();
            }
            also(partition);
        });
    }

    pub(super) fn on_written(
        &mut self,
        events: Vec<(TopicPartition, Result<Acknowledged<Tag>, ClientError>)>,
    ) {
        let now = Now::read(self.session.link.env());
        let instant = self.session.link.env().now();
        for (target, result) in events {
            let Acknowledged { tag: Tag { source: topic_partition, size_bytes, contents }, offset } =
                match result {
                    Ok(acknowledged) => acknowledged,
                    Err(error) => {
                        if let Some(topic_partition) = self.sources.get(&target).cloned() {
                            self.fail(&topic_partition, write_problem(&error));
                        }
                        continue;
                    }
                };

            // If the target has put this batch at offsets that the map has for earlier records, it
            // has lost those records. The progress goes back, and the partition starts again to
            // copy them.
            if self.copying(&topic_partition).is_some()
                && let Some((from, to)) =
                    self.update(&topic_partition, |it| it.progress.as_mut()?.rewind(offset.0)).flatten()
            {
                self.raise(&topic_partition, Difference::CopiedAgain(from, to));
                self.halt(&topic_partition, Phase::Waiting(instant));
            }

            let Some(copying) = self.copying(&topic_partition) else { continue };
            copying.writes -= 1;
            copying.written_at = instant;

            // Markers and aborted batches after the last write count as copied too.
            let next = if copying.writes == 0 { copying.queued_end } else { contents.next };
            let obstacle = if copying.writes == 0 { copying.obstacle.take() } else { None };
            self.advance(&topic_partition, next, |partition| {
                if let Some(progress) = &mut partition.progress {
                    progress.add_batch(&contents.runs, offset.0);
                }

                partition.record_count += contents.record_count;
                partition.byte_count += size_bytes as u64;
                partition.meters.records.record(contents.record_count as f64, now.monotonic_ms);
                partition.meters.bytes.record(size_bytes as f64, now.monotonic_ms);

                if let Some(timestamp) = contents.max_timestamp {
                    partition
                        .meters
                        .latency_ms
                        .record(now.wall_ms.saturating_sub(timestamp) as f64, now.monotonic_ms);
                }
            });
            self.unbuffer(&topic_partition, size_bytes);

            match obstacle {
                Some(Obstacle::Problem(problem)) => self.fail(&topic_partition, problem),
                Some(Obstacle::Restart) => self.restart(&topic_partition),
                None if size_bytes > 0 => self.recover(&topic_partition),
                None => {}
            }
        }
    }
}
