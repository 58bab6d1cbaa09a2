//! Chooses recovery points by name, pin or time.
//!
//! Only the points' order is certain. A clock may have been wrong for any of them, which shows in two ways:
//!
//! - A time or a name is in the future. That clock was ahead, and the later points' own times count.
//! - A point is [backdated](RecoveryPoint::is_backdated). Nothing says which clock was wrong, so the point may have records
//!   from after its time. A choice by time takes it only if there is no other.
//!
//! With right clocks, the names spare a choice the reading of all later points.

use futures::{FutureExt, StreamExt, TryStreamExt};
use model::TimestampMs;
use remote::{
    Pins, PointChoice, RecoveryPoint, RemoteError, has_future_name, has_same_name_time, is_in_future, keys,
};

use crate::points::unless_corrupt;
use crate::{Problem, Reader, reasons};

const CONCURRENT_POINTS: usize = 16;
/// The names of a restore's later points must fit into one value of the metadata.
const LATER_POINT_COUNT_MAX: usize = 24;

/// The name of a complete point, with its description or the damage to that.
pub type ChosenPoint = (String, Result<RecoveryPoint, RemoteError>);

impl Reader<'_> {
    /// A corrupt point is an error, and never silently replaced by an older one.
    pub async fn choose(self, choice: &PointChoice) -> Result<RecoveryPoint, Problem> {
        let mut choice = choice.clone();
        if let PointChoice::Pinned(_) = choice {
            let pins = self.optional(keys::PINS, None, |bytes| Pins::decode(bytes)).await?;
            choice = pins.unwrap_or_default().resolve(&choice);
        }

        let (_, point) = self.find(&choice).await?.ok_or_else(|| self.point_not_found(&choice))?;
        Ok(point?)
    }

    /// Like [`Reader::choose`] for a time, as if the bucket had only the points with these `names`.
    pub(crate) async fn choose_among(
        self,
        names: &[String],
        choice: &PointChoice,
    ) -> Result<RecoveryPoint, Problem> {
        assert!(choice.is_time(), "a name or a pin means one point");
        let (_, point) = self.find_among(names, choice).await?.ok_or_else(|| self.point_not_found(choice))?;
        Ok(point?)
    }

    /// The point that a choice means, whose pin is resolved.
    pub async fn find(self, choice: &PointChoice) -> Result<Option<ChosenPoint>, RemoteError> {
        let names = match choice {
            PointChoice::Named(name) => vec![name.clone()],
            _ => self.point_names().await?,
        };
        self.find_among(&names, choice).await
    }

    async fn find_among(
        self,
        names: &[String],
        choice: &PointChoice,
    ) -> Result<Option<ChosenPoint>, RemoteError> {
        if let PointChoice::At(time) = choice
            && let Some(point) = self.point_with_time(names, *time).await?
        {
            return Ok(Some((point.name.clone(), Ok(point))));
        }
        self.newest_accepted(names, choice, &|point| choice.accepts(point)).await
    }

    /// The newest complete point. `names` are in order. A corrupt one is an error, and is never skipped.
    pub async fn newest_complete(self, names: &[String]) -> Result<Option<RecoveryPoint>, RemoteError> {
        let newest = self.newest_accepted(names, &PointChoice::Latest, &|_| true).await?;
        newest.map(|(_, point)| point).transpose()
    }

    /// How many of the `names` are certainly those of points that were begun before the time of a choice. Of a point with a
    /// time in the future, only a later point can show that.
    pub async fn count_before(self, names: &[String], choice: &PointChoice) -> Result<usize, RemoteError> {
        assert!(choice.is_time(), "only a time has points before it");
        let mut count = names.partition_point(|name| choice.allows(name));

        for (position, name) in names.iter().enumerate().skip(count) {
            let Some(point) = unless_corrupt(self.point(name).await)? else { continue };
            if choice.allows(&remote::point_name(point.time, None, 0)) {
                count = position + 1;
            } else if !is_in_future(point.time, self.store.now()) {
                break;
            }
        }
        Ok(count)
    }

    /// The `names` from the newest point that had ended before `time` to one that was certainly begun at or after it.
    pub(crate) async fn points_around(
        self,
        names: &[String],
        time: TimestampMs,
    ) -> Result<Vec<String>, Problem> {
        let not_found = |side: &str, advice: &str| {
            let detail =
                format!("{} has no complete recovery point {side} {}; {advice}", self.url(), time.utc_text());
            Problem::new(reasons::NOT_FOUND, detail)
        };

        let base =
            self.newest_accepted(names, &PointChoice::At(time), &|point| point.finished() < time).await?;
        let (_, base) = base.ok_or_else(|| {
            not_found("before", "check the time zone, and the points with `ottla backups list`")
        })?;
        let base = base?.name;

        let later_names = &names[names.partition_point(|name| *name <= base)..];
        let last_earlier = self.last_begun_before(later_names, time).await?;

        let mut later = Vec::new();
        for name in later_names {
            let Some(point) = self.point(name).await? else { continue };
            later.push(name.clone());

            let is_after = point.time >= time && !is_in_future(point.time, self.store.now());
            if is_after && Some(name) > last_earlier.as_ref() {
                return Ok([vec![base], thinned(later)].concat());
            }
        }

        let advice = format!(
            "check the time zone. If the cluster runs, write a point with `ottla backups create`; otherwise restore exactly the \
             point {base}"
        );
        Err(not_found("after", &advice))
    }

    /// The last point with a time before `time` whose name hides that. The points before it may have had a wrong clock.
    async fn last_begun_before(
        self,
        names: &[String],
        time: TimestampMs,
    ) -> Result<Option<String>, RemoteError> {
        let pairs = names.windows(2).filter(|pair| has_same_name_time(&pair[0], &pair[1]));
        let points = self.readable_points(pairs.map(|pair| pair[1].clone()).collect()).await?;
        Ok(points.into_iter().rfind(|point| point.time < time).map(|point| point.name))
    }

    /// The point with exactly this time, as a list shows it.
    async fn point_with_time(
        self,
        names: &[String],
        time: TimestampMs,
    ) -> Result<Option<RecoveryPoint>, RemoteError> {
        // No name is before its point's time.
        let second_before = PointChoice::At(TimestampMs(time.0.saturating_sub(1000)));
        let candidates = &names[names.partition_point(|name| second_before.allows(name))..];

        for chunk in candidates.chunks(CONCURRENT_POINTS) {
            let points = self.readable_points(chunk.to_vec()).await?;
            if let Some(point) = points.into_iter().find(|point| point.time == time) {
                return Ok(Some(point));
            }
        }
        Ok(None)
    }

    /// The newest complete point that `accepts` holds for, or a newer corrupt one that the choice allows.
    async fn newest_accepted(
        self,
        names: &[String],
        choice: &PointChoice,
        accepts: &(dyn Fn(&RecoveryPoint) -> bool + Sync),
    ) -> Result<Option<ChosenPoint>, RemoteError> {
        let now = self.store.now();
        for name in names.iter().rev() {
            let is_allowed = choice.allows(name);
            let may_be_older_than_its_name = choice.is_time() && has_future_name(name, now);
            if !is_allowed && !may_be_older_than_its_name {
                continue;
            }

            match self.point(name).await {
                Ok(Some(point)) if choice.is_time() && point.is_backdated(now) => {}
                Ok(Some(point)) if accepts(&point) => return Ok(Some((name.clone(), Ok(point)))),
                Ok(_) => {}
                Err(error) if !error.is_corruption() => return Err(error),
                Err(error) if is_allowed => return Ok(Some((name.clone(), Err(error)))),
                Err(_) => {}
            }
        }

        if !choice.is_time() {
            return Ok(None);
        }
        let backdated = self.readable_points(names.to_vec()).await?.into_iter().rfind(|point| accepts(point));
        Ok(backdated.map(|point| (point.name.clone(), Ok(point))))
    }

    /// Those of the points that are complete and intact.
    async fn readable_points(self, names: Vec<String>) -> Result<Vec<RecoveryPoint>, RemoteError> {
        let reads = futures::stream::iter(names)
            .map(|name| async move { unless_corrupt(self.point(&name).await) }.boxed());
        let points: Vec<_> = reads.buffered(CONCURRENT_POINTS).try_collect().await?;
        Ok(points.into_iter().flatten().collect())
    }
}

/// A bounded number of points at even distances, with the last one. Each continues the records of any earlier one, unless
/// its log has lost some, which the restore reports.
fn thinned(names: Vec<String>) -> Vec<String> {
    let step = names.len().div_ceil(LATER_POINT_COUNT_MAX);
    let mut kept = Vec::from_iter(names.into_iter().rev().step_by(step));
    kept.reverse();
    kept
}
