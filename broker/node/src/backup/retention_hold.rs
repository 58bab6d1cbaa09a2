//! Keeps a restored topic's retention from deleting what the restore has just brought back.
//!
//! A point's records may be older than their retention by now, and with later records a log may exceed a size limit that
//! had been lifted. No retention applies during a restore. At its end, each topic that could lose records at once gets a
//! *hold*: a key in the metadata, which suspends its retention on every broker. The coordinator removes the key when
//!
//! - the topic's retention keeps all its records at their present age and size,
//! - an administrator releases it, or
//! - it is older than `ottla.remote.restore.retention.hold.ms`, if that is set.
//!
//! No estimate is stored, because records age and logs grow. Each decision has the leaders [`measure`] their logs instead,
//! and a topic that could not be measured is held.

mod measure;

use std::collections::BTreeMap;
use std::time::Duration;

use controller::config::NodeConfigs;
use env::Env;
use image::{BackupKey, MetadataImage, RETENTION_HOLD_VALUE, retention_hold_key, retention_hold_start_key};
use model::retention::Retention;
use model::{Instant, TimestampMs, Uuid};
use restore::listed;
use wire::describe_remote_storage_response::DescribedRetentionHold;

use super::manage::refused;
use super::{Backup, DUTY_INTERVAL, Problem};
use measure::{Subject, Verdict};

/// How often the holds are reviewed while no config changes.
const REVIEW_INTERVAL: Duration = Duration::from_secs(5);
/// How often a topic whose retention is too short is measured again. Compaction or DeleteRecords may have removed its old
/// records, or its leader may have restarted with another default.
const MEASUREMENT_INTERVAL: Duration = Duration::from_mins(5);

/// The last measurement of a topic that has stayed held.
struct Measurement {
    retention: Retention,
    next_at: Instant,
}

impl<E: Env> Backup<E> {
    /// The values of the backup's state that hold those of these restored topics that could lose records at once.
    pub(super) async fn needed_holds(&self, topics: &[Uuid]) -> Vec<(String, String)> {
        let image = self.metadata.image();
        let since = self.hold_start(&image);
        let subjects = Vec::from_iter(topics.iter().filter_map(|id| self.subject(&image, *id, since)));

        let mut values = Vec::new();
        for (subject, verdict) in subjects.iter().zip(self.judge(&image, &subjects).await) {
            match verdict {
                Verdict::Keeps => continue,
                Verdict::Deletes { needed } => tracing::warn!(
                    topic = subject.name,
                    needed_retention_ms = needed.ms,
                    needed_retention_bytes = needed.bytes,
                    "holding a restored topic's retention, because it would delete records of the recovery point at \
                     once; raise the retention, or let it apply with `ottla backups release`"
                ),
                Verdict::Unknown => tracing::warn!(
                    topic = subject.name,
                    "holding a restored topic's retention until its leaders confirm that it keeps the restored records"
                ),
            }
            values.push((retention_hold_start_key(subject.id), since.to_string()));
            values.push((retention_hold_key(subject.id), RETENTION_HOLD_VALUE.to_owned()));
        }
        values
    }

    /// The topics whose retention is held, by name.
    pub(crate) fn retention_holds(&self, image: &MetadataImage) -> Vec<DescribedRetentionHold> {
        let duration = self.node.configs(image).retention_hold_duration();

        let mut holds = Vec::new();
        for topic in image.retention_holds().filter_map(|id| image.topic_by_id(id)) {
            let since = image.retention_hold_start(topic.id);
            let until = since.zip(duration).map(|(since, duration)| hold_end(since, duration));
            holds.push(DescribedRetentionHold {
                topic: topic.name.to_string(),
                topic_id: topic.id,
                since_ms: since.unwrap_or(TimestampMs::NONE).0,
                until_ms: until.unwrap_or(TimestampMs::NONE).0,
            });
        }
        holds.sort_by(|one, other| one.topic.cmp(&other.topic));
        holds
    }

    /// Releases these topics, or all if there are none. Returns those that were held.
    pub(super) async fn release_retention(&self, topics: &[String]) -> Result<Vec<String>, Problem> {
        let image = self.metadata.image();
        if let Some(unknown) = topics.iter().find(|name| image.topic(name).is_none()) {
            let message = format!("topic {unknown:?} does not exist, so nothing was released");
            return Err(refused(message));
        }

        let mut selected = self.retention_holds(&image);
        selected.retain(|hold| topics.is_empty() || topics.contains(&hold.topic));
        let (names, ids): (Vec<String>, Vec<Uuid>) =
            selected.into_iter().map(|hold| (hold.topic, hold.topic_id)).unzip();
        self.remove_holds(&ids).await?;

        for name in &names {
            tracing::info!(topic = name, "released the retention of a restored topic");
        }
        Ok(names)
    }

    /// Ends the holds that are no longer needed, or whose time is over.
    pub(super) async fn retention_hold_loop(&self) {
        let mut measurements = BTreeMap::new();
        loop {
            let image = self.metadata.image();
            if let Err(problem) = self.review_holds(&image, &mut measurements).await {
                tracing::debug!(error = problem.detail, "failed to update retention holds; retrying");
            }

            let configs = image.configs.clone();
            drop(image);
            let next_at = self.node.env.now() + REVIEW_INTERVAL;
            self.node.env.sleep(DUTY_INTERVAL).await;
            self.wait_until(|| {
                self.node.env.now() >= next_at || !self.metadata.image().configs.ptr_eq(&configs)
            })
            .await;
        }
    }

    async fn review_holds(
        &self,
        image: &MetadataImage,
        measurements: &mut BTreeMap<Uuid, Measurement>,
    ) -> Result<(), Problem> {
        let is_held = |id: &Uuid| image.backup_text(&retention_hold_key(*id)).is_some();
        measurements.retain(|id, _| is_held(id));
        let duration = self.node.configs(image).retention_hold_duration();

        // A coordinator of 0.4.0 removes a hold without its start.
        let mut ended = Vec::from_iter(image.retention_hold_starts().filter(|id| !is_held(id)));
        let mut timed_out = Vec::new();
        let mut starts = Vec::new();
        let mut due = Vec::new();

        for id in image.retention_holds() {
            // The start of a hold of 0.4.0 is unknown, and so is one from a clock that was ahead. Counted from now, it cannot
            // end early.
            let stored_start = image
                .retention_hold_start(id)
                .filter(|start| !remote::is_in_future(*start, self.hold_start(image)));
            let since = stored_start.unwrap_or_else(|| self.hold_start(image));
            let Some(subject) = self.subject(image, id, since) else {
                ended.push(id);
                continue;
            };

            let is_current = |last: &Measurement| {
                last.retention == subject.retention && self.node.env.now() < last.next_at
            };
            if stored_start.is_none() {
                starts.push((retention_hold_start_key(id), since.to_string()));
            } else if duration.is_some_and(|duration| self.has_hold_time_passed(since, duration)) {
                ended.push(id);
                timed_out.push(subject.name);
            } else if !measurements.get(&id).is_some_and(is_current) {
                due.push(subject);
            }
        }

        self.send_values(image.restore_phase(), starts).await?;
        self.remove_holds(&ended).await?;
        for topic in timed_out {
            tracing::warn!(
                topic,
                "the retention hold of a restored topic has ended after ottla.remote.restore.retention.hold.ms; deleting \
                 its expired records"
            );
        }
        self.end_needless_holds(image, &due, measurements).await
    }

    /// Measures these topics, and ends the holds of those whose retention keeps their records.
    async fn end_needless_holds(
        &self,
        image: &MetadataImage,
        subjects: &[Subject<'_>],
        measurements: &mut BTreeMap<Uuid, Measurement>,
    ) -> Result<(), Problem> {
        let verdicts = self.judge(image, subjects).await;
        let latest = self.metadata.image();

        let mut needless = Vec::new();
        for (subject, verdict) in subjects.iter().zip(verdicts) {
            let pause = match verdict {
                Verdict::Keeps => {
                    // The retention may have been lowered again while the leaders responded.
                    if self.shortest_retention(&latest, subject.id) == Some(subject.retention) {
                        needless.push(subject);
                    }
                    continue;
                }
                Verdict::Deletes { needed } => {
                    if measurements.get(&subject.id).is_some_and(|last| last.retention != subject.retention) {
                        tracing::info!(
                            topic = subject.name,
                            needed_retention_ms = needed.ms,
                            needed_retention_bytes = needed.bytes,
                            "a restored topic's retention stays held, because its new value would delete records too"
                        );
                    }
                    MEASUREMENT_INTERVAL
                }
                Verdict::Unknown => REVIEW_INTERVAL,
            };
            let next_at = self.node.env.now() + pause;
            measurements.insert(subject.id, Measurement { retention: subject.retention, next_at });
        }

        self.remove_holds(&Vec::from_iter(needless.iter().map(|subject| subject.id))).await?;
        for subject in needless {
            tracing::info!(
                topic = subject.name,
                "ended the retention hold of a restored topic, because its retention keeps all its records"
            );
        }
        Ok(())
    }

    /// `None` if the topic is deleted.
    fn subject<'a>(&self, image: &'a MetadataImage, id: Uuid, since: TimestampMs) -> Option<Subject<'a>> {
        let retention = self.shortest_retention(image, id)?;
        let name = &image.topic_by_id(id)?.name;
        Some(Subject { id, name, retention, since })
    }

    /// The shortest retention that a broker gives a topic, since each has its own defaults and may get a replica.
    fn shortest_retention(&self, image: &MetadataImage, id: Uuid) -> Option<Retention> {
        let name = &image.topic_by_id(id)?.name;
        let own = self.node.configs(image);

        let retentions =
            image.cluster.brokers.keys().map(|&node| NodeConfigs { node, ..own }.retention(name));
        Some(retentions.fold(own.retention(name), Retention::shortest))
    }

    /// The start of a hold that begins now. A clock that is behind would shorten the hold, so it is not before the cluster's
    /// own time, or the point from which a new cluster is restored.
    fn hold_start(&self, image: &MetadataImage) -> TimestampMs {
        let restored = image.backup_value(BackupKey::RestorePointTime).map(TimestampMs);
        restored.into_iter().fold(self.remote.context.timestamp(), TimestampMs::max)
    }

    /// A wall clock that is ahead must not end a hold, even if the hold is longer than the deletion delay.
    fn has_hold_time_passed(&self, since: TimestampMs, duration: Duration) -> bool {
        self.node.expiry_time(duration).min(self.remote.context.expiry_time()) >= hold_end(since, duration)
    }

    async fn remove_holds(&self, topics: &[Uuid]) -> Result<(), Problem> {
        let Some(last) = topics.last() else { return Ok(()) };

        let keys = topics.iter().flat_map(|id| [retention_hold_key(*id), retention_hold_start_key(*id)]);
        let phase = self.metadata.image().restore_phase();
        self.send_values(phase, keys.map(|key| (key, String::new())).collect()).await?;
        self.await_metadata(|image| image.backup_text(&retention_hold_key(*last)).is_none()).await
    }

    /// The sentence of a status about these held topics.
    pub(super) fn hold_warning(&self, image: &MetadataImage, topics: &[String]) -> String {
        let by_time = match self.node.configs(image).retention_hold_duration() {
            Some(duration) => format!(". A hold also ends {} s after it began", duration.as_secs()),
            None => String::new(),
        };
        format!(
            "retention is held for {}, because it would delete restored records at once. These topics grow until you \
             raise their retention enough to keep those records, or run `ottla backups release`{by_time}",
            listed(topics)
        )
    }
}

fn hold_end(since: TimestampMs, duration: Duration) -> TimestampMs {
    TimestampMs(since.0.saturating_add(i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)))
}
