//! Verifies the newest recovery point again and again, at a bounded rate.
//!
//! A verification begins when the newest point is twelve intervals younger than the last verified one. It reads all the
//! point's parts. Of each partition that has changed since, it reads the manifest and checks that every object exists.
//! The partitions also take turns, so that each is checked daily even if it is idle; in its turn, some of its blocks are
//! downloaded and their checksums compared.
//!
//! The partitions whose turn it is are also checked in one pinned point, and on the next day in the next.
//!
//! Damage stays in the status until a later point passes. The next point asks the partition's leader to repair it.
//!
//! The last result and the position within a long verification are in the metadata log, so restarts postpone nothing.

mod pinned;

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use env::Env;
use image::BackupKey;
use model::{Instant, Offset};
use remote::{PartitionId, PointTopic, RecoveryPoint, keys};
use restore::Reading;

use super::{Backup, Problem};
use crate::remote::RemoteError;

const POINTS_PER_VERIFICATION: u32 = 12;
const INTERVAL_MAX: Duration = Duration::from_hours(24);
/// At least this many partitions have their turn in one verification.
const TURN_PARTITION_COUNT_MIN: usize = 8;
/// How many blocks are downloaded in a partition's turn, besides its first and last.
const RANDOM_SAMPLE_COUNT: usize = 2;
/// The pause after each partition. Within one, requests are sent one at a time.
const PARTITION_PAUSE: Duration = Duration::from_millis(50);
const CURSOR_INTERVAL: Duration = Duration::from_secs(30);
const FAILURE_BACKOFF: Duration = Duration::from_secs(5);

/// How far a verification has come without finding damage.
pub(super) struct Cursor {
    pub(super) point: String,
    passed_count: usize,
}

/// What a verification has found.
#[derive(Clone)]
pub(super) struct Finding {
    /// `None` for a part of the point itself.
    location: Option<(PartitionId, Offset)>,
    pub(super) problem: Problem,
}

/// Which partitions one verification checks.
struct Scope {
    /// The manifests of this point and of earlier ones have passed before.
    verified: Option<String>,
    /// A partition has its turn if its position, modulo `turn_count`, is `turn`.
    turn: usize,
    turn_count: usize,
    corrupt: BTreeMap<PartitionId, Offset>,
}

impl<E: Env> Backup<E> {
    pub(super) fn verification_interval(&self) -> Duration {
        let interval = self.interval();
        interval.saturating_mul(POINTS_PER_VERIFICATION).min(INTERVAL_MAX).max(interval)
    }

    pub(super) fn verification_cursor(&self) -> Option<Cursor> {
        self.value(BackupKey::VerificationCursor)
    }

    /// Where the last verification has failed. After a change of the coordinator, only the first place is known.
    pub(super) fn corrupt_partitions(&self) -> BTreeMap<PartitionId, Offset> {
        let mut corrupt = self.corrupt.lock().clone();
        corrupt.extend(self.value::<Finding>(BackupKey::Damage).and_then(|finding| finding.location));
        corrupt
    }

    pub(super) async fn verification_loop(&self) {
        let newest = || self.value::<String>(BackupKey::Point);
        let mut seen = None;
        let mut last_run_at = None;

        loop {
            let can_verify =
                || self.has_immutable_points() && self.remote.ownership.owned_generation().is_some();
            self.wait_until(|| can_verify() && newest() != seen).await;
            let Some(name) = newest() else { return };

            match self.verify_if_due(&name, &mut last_run_at).await {
                Ok(()) => seen = Some(name),
                Err(problem) => {
                    tracing::debug!(error = problem.detail, "failed to verify a recovery point; retrying");
                    self.node.env.sleep(FAILURE_BACKOFF).await;
                }
            }
        }
    }

    /// Called once for each new point.
    async fn verify_if_due(&self, newest: &str, last_run_at: &mut Option<Instant>) -> Result<(), Problem> {
        self.forget_lost_verified_point().await?;

        let cursor = match self.verification_cursor() {
            Some(cursor) => cursor,
            None if self.is_due(newest, *last_run_at).await? => {
                Cursor { point: newest.to_owned(), passed_count: 0 }
            }
            None => return Ok(()),
        };

        // The cursor also keeps its point from expiring.
        let mut values = vec![(BackupKey::VerificationCursor, cursor.to_string())];
        if self.value::<i64>(BackupKey::VerifiedTime).is_none() {
            values.push((BackupKey::VerifiedTime, self.node.env.wall_clock().0.to_string()));
        }
        self.store(&values).await?;

        let mut values = match self.verify(&cursor).await? {
            Verdict::Passed(point) => self.passed(*point),
            Verdict::Corrupt(findings) => self.failed(&cursor.point, findings),
            Verdict::NotApplicable => Vec::new(),
        };
        values.push((BackupKey::DamagedPin, self.verify_pinned().await?));
        *last_run_at = Some(self.node.env.now());

        // The turns go on after damage too.
        let count = self.value::<usize>(BackupKey::VerificationCount).unwrap_or(0) + 1;
        values.push((BackupKey::VerificationCount, count.to_string()));
        values.push((BackupKey::VerificationCursor, String::new()));
        self.store(&values).await
    }

    /// A point that is gone must not be shown as verified.
    async fn forget_lost_verified_point(&self) -> Result<(), Problem> {
        let Some(name) = self.value::<String>(BackupKey::VerifiedPoint) else { return Ok(()) };

        match self.attempt(|| self.remote.store.read_point(&name)).await {
            Ok(Some(_)) => Ok(()),
            Err(error) if !error.is_corruption() => Err(error.into()),
            Ok(None) | Err(_) => {
                tracing::warn!(
                    point = name,
                    "the last verified recovery point is gone or corrupt; verifying the newest. Check which points remain \
                     with `ottla backups list`"
                );
                self.store(&[(BackupKey::VerifiedPoint, String::new())]).await
            }
        }
    }

    async fn is_due(&self, newest: &str, last_run_at: Option<Instant>) -> Result<bool, RemoteError> {
        let interval = self.verification_interval();

        if self.value::<Finding>(BackupKey::Damage).is_some() {
            let has_run_lately = last_run_at.is_some_and(|time| self.node.env.now() < time + interval);
            return Ok(!has_run_lately || self.is_first_corruption_gone(newest).await?);
        }
        if self.value::<String>(BackupKey::VerifiedPoint).is_none() {
            return Ok(true);
        }

        // The clock may also have gone back.
        let newest_ms: i64 = self.value(BackupKey::PointTime).unwrap_or(0);
        let verified_ms: i64 = self.value(BackupKey::VerifiedTime).unwrap_or(0);
        Ok(Duration::from_millis(newest_ms.abs_diff(verified_ms)) >= interval)
    }

    /// Lasting damage costs only this check for each point, and not a whole verification.
    async fn is_first_corruption_gone(&self, name: &str) -> Result<bool, RemoteError> {
        let location = self.value::<Finding>(BackupKey::Damage).and_then(|finding| finding.location);
        let Some(((topic_id, index), offset)) = location else { return Ok(true) };
        let Some(point) = self.remote.store.read_point(name).await? else { return Ok(false) };

        let topics = self.reader().topics(&point).await?;
        match topics.iter().find(|topic| topic.id == topic_id && (index as usize) < topic.partitions.len()) {
            Some(topic) => Ok(self.verify_partition(topic, index, &[offset]).await?.is_none()),
            None => Ok(true),
        }
    }

    async fn verify(&self, cursor: &Cursor) -> Result<Verdict, Problem> {
        let read_point = || self.attempt(|| self.remote.store.read_point(&cursor.point));
        let point = match read_point().await {
            Ok(Some(point)) if point.is_immutable() => point,
            Ok(_) => return Ok(Verdict::NotApplicable),
            Err(error) => return Ok(Verdict::Corrupt(vec![Finding::in_part(error)?])),
        };

        let parts = async {
            self.reader().check_other_parts(&point).await?;
            self.reader().topics(&point).await
        };
        let findings = match parts.await {
            Ok(topics) => self.verify_partitions(&point, &topics, cursor.passed_count).await?,
            Err(error) => vec![Finding::in_part(error)?],
        };

        if read_point().await?.is_none() {
            Ok(Verdict::NotApplicable)
        } else if findings.is_empty() {
            Ok(Verdict::Passed(Box::new(point)))
        } else {
            Ok(Verdict::Corrupt(findings))
        }
    }

    async fn verify_partitions(
        &self,
        point: &RecoveryPoint,
        topics: &[PointTopic],
        passed_count: usize,
    ) -> Result<Vec<Finding>, Problem> {
        let env = &self.node.env;
        let scope = self.scope(point);

        let mut findings = Vec::new();
        let mut cursor_at = env.now();
        for (position, (topic, index)) in partitions_in(topics).into_iter().enumerate().skip(passed_count) {
            let Some(samples) = scope.samples(position, topic, index, || env.random_u64()) else { continue };
            findings.extend(self.verify_partition(topic, index, &samples).await?);
            env.sleep(PARTITION_PAUSE).await;

            if findings.is_empty() && env.now() >= cursor_at + CURSOR_INTERVAL {
                let cursor = Cursor { point: point.name.clone(), passed_count: position + 1 };
                self.store(&[(BackupKey::VerificationCursor, cursor.to_string())]).await?;
                cursor_at = env.now();
            }
        }
        Ok(findings)
    }

    /// After how many verifications each of these partitions has had its turn.
    fn turn_count(&self, partition_count: usize) -> usize {
        let per_day =
            self.remote.context.config.sweep_interval.div_duration_f64(self.verification_interval()) as usize;
        partition_count.div_ceil(TURN_PARTITION_COUNT_MIN).min(per_day).max(1)
    }

    fn scope(&self, point: &RecoveryPoint) -> Scope {
        let turn_count = self.turn_count(point.partition_count as usize);

        // Damage seldom comes alone, so after it all partitions are checked.
        let has_corruption = self.value::<Finding>(BackupKey::Damage).is_some();
        Scope {
            verified: if has_corruption { None } else { self.value(BackupKey::VerifiedPoint) },
            turn: self.value::<usize>(BackupKey::VerificationCount).unwrap_or(0) % turn_count,
            turn_count,
            corrupt: self.corrupt_partitions(),
        }
    }

    async fn verify_partition(
        &self,
        topic: &PointTopic,
        index: i32,
        samples: &[Offset],
    ) -> Result<Option<Finding>, RemoteError> {
        let folder = keys::partition(topic.id, index);
        let partition = &topic.partitions[index as usize];
        let finding = |offset, error| Finding {
            location: Some(((topic.id, index), offset)),
            problem: Problem::from(error).for_partition(&topic.name, index),
        };

        let manifest = match self.reader().manifest(&folder, partition).await {
            Ok(Some(manifest)) => manifest,
            Ok(None) => return Ok(None),
            Err(error) if error.is_corruption() => return Ok(Some(finding(partition.end.plus(-1), error))),
            Err(error) => return Err(error),
        };

        let corruption = self
            .attempt(|| self.reader().find_corruption(&folder, &manifest, Reading::Samples(samples)))
            .await?;
        Ok(corruption.map(|corruption| finding(corruption.offset, corruption.error)))
    }

    /// The values to store for a point that has passed.
    fn passed(&self, point: RecoveryPoint) -> Vec<(BackupKey, String)> {
        if self.value::<Finding>(BackupKey::Damage).is_some() {
            tracing::info!(point = point.name, "a recovery point has passed the verification again");
        }
        self.corrupt.lock().clear();

        vec![
            (BackupKey::VerifiedPoint, point.name),
            (BackupKey::VerifiedTime, point.time.0.to_string()),
            (BackupKey::Damage, String::new()),
        ]
    }

    /// The values to store for a point that has failed.
    fn failed(&self, point: &str, findings: Vec<Finding>) -> Vec<(BackupKey, String)> {
        *self.corrupt.lock() = findings.iter().filter_map(|finding| finding.location).collect();

        let mut first = findings[0].clone();
        tracing::error!(
            point,
            problem_count = findings.len(),
            error = first.problem.detail,
            "a recovery point has failed its verification; the leaders upload again what they still have"
        );

        first.problem.detail =
            format!("recovery point {point} has failed its verification: {}", first.problem.detail);
        vec![(BackupKey::Damage, first.to_string())]
    }
}

fn partitions_in(topics: &[PointTopic]) -> Vec<(&PointTopic, i32)> {
    topics
        .iter()
        .flat_map(|topic| (0..topic.partitions.len() as i32).map(move |index| (topic, index)))
        .collect()
}

enum Verdict {
    Passed(Box<RecoveryPoint>),
    /// With at least one finding.
    Corrupt(Vec<Finding>),
    /// The point was deleted meanwhile, or is not immutable.
    NotApplicable,
}

impl Scope {
    /// The offsets whose blocks are downloaded; `None` if the partition is not checked this time.
    fn samples(
        &self,
        position: usize,
        topic: &PointTopic,
        index: i32,
        random: impl Fn() -> u64,
    ) -> Option<Vec<Offset>> {
        let partition = &topic.partitions[index as usize];
        let has_changed = Some(&partition.manifest()?.point) > self.verified.as_ref();
        let start = partition.saved()?.start;

        let mut samples = Vec::from_iter(self.corrupt.get(&(topic.id, index)).copied());
        if position % self.turn_count == self.turn {
            let offset_count = partition.end.0.abs_diff(start.0);
            samples.extend([start, partition.end.plus(-1)]);
            samples.extend((0..RANDOM_SAMPLE_COUNT).map(|_| start.plus((random() % offset_count) as i64)));
        }
        (has_changed || !samples.is_empty()).then_some(samples)
    }
}

impl Finding {
    /// The error remains one if the store has failed, and not the part.
    fn in_part(error: RemoteError) -> Result<Self, RemoteError> {
        if error.is_corruption() { Ok(Self { location: None, problem: error.into() }) } else { Err(error) }
    }
}

/// As the metadata stores it: the location or a dash, the reason, and the message.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.location {
            Some(((topic, index), offset)) => write!(f, "{topic}/{index}/{}", offset.0)?,
            None => write!(f, "-")?,
        }
        write!(f, " {} {}", self.problem.reason, self.problem.detail)
    }
}

impl FromStr for Finding {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let parse_location = |text: &str| {
            let [topic, index, offset] = text.split('/').collect::<Vec<_>>()[..] else { return None };
            Some(((topic.parse().ok()?, index.parse().ok()?), Offset(offset.parse().ok()?)))
        };

        let [location, reason, detail] = text.splitn(3, ' ').collect::<Vec<_>>()[..] else { return Err(()) };
        Ok(Self { location: parse_location(location), problem: Problem::new(reason, detail) })
    }
}

/// As the metadata stores it.
impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.point, self.passed_count)
    }
}

impl FromStr for Cursor {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (point, count) = text.split_once(' ').ok_or(())?;
        Ok(Self { point: point.to_owned(), passed_count: count.parse().map_err(drop)? })
    }
}
