//! Decides which objects of a bucket must level off.
//!
//! A fault can leave a recovery point unfinished, and such a point keeps its objects for ten minutes (decision 0027).
//! Beside the default deletion delay of a day that is nothing. Beside this stage's, it adds half of the bucket's size at
//! a random time, which would look like growth or would hide it. So those objects are left out for that long. After
//! that they count, because the point should be gone.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;

use crate::harness::servers::s3::Object;

pub const RETENTION: Duration = Duration::from_secs(240);
pub const DELETION_DELAY: Duration = Duration::from_secs(120);
/// The retention deletes whole segments, and only at intervals.
const RETENTION_LAG: Duration = Duration::from_secs(20);
/// Ten minutes, and two for the coordinator to notice and delete the point.
const UNFINISHED_POINT_LIFETIME: Duration = Duration::from_secs(12 * 60);

/// Leaves out the objects that were within the retention at a recent unfinished point, and would be deleted by now.
pub fn without_those_of_unfinished_points(objects: &[Object], now: Timestamp) -> Vec<&Object> {
    let mut point_times = unfinished_point_times(objects);
    point_times.retain(|time| now < *time + UNFINISHED_POINT_LIFETIME);

    let sweep_interval = DELETION_DELAY / 2;

    let is_left_out = |object: &Object| {
        let retained_until = object.modified + RETENTION + RETENTION_LAG;
        let is_overdue = retained_until + DELETION_DELAY + sweep_interval < now;
        is_overdue && point_times.iter().any(|time| (object.modified..=retained_until).contains(time))
    };
    objects.iter().filter(|object| !is_left_out(object)).collect()
}

/// When the parts of the points without the object `complete` were written.
fn unfinished_point_times(objects: &[Object]) -> Vec<Timestamp> {
    let complete: BTreeSet<&str> =
        objects.iter().filter_map(|object| object.key.strip_suffix("/complete")).collect();

    let is_unfinished = |object: &&Object| {
        let folder = object.key.rsplit_once('/').map(|(folder, _)| folder);
        folder.is_some_and(|folder| folder.contains("/points/") && !complete.contains(folder))
    };
    objects.iter().filter(is_unfinished).map(|object| object.modified).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Which of the objects of minutes 0 to 19 are left out in minute 20.
    fn left_out_minutes(point_parts: &[(&str, i64)]) -> Vec<i64> {
        let time = |minute| Timestamp::from_second(minute * 60).unwrap();
        let object = |key, minute| Object { key, size: 1, modified: time(minute) };

        let records = (0..20).map(|minute| object(format!("main/topics/t/0/{minute}.data"), minute));
        let parts = point_parts.iter().map(|(key, minute)| object(format!("main/points/{key}"), *minute));
        let objects: Vec<_> = records.chain(parts).collect();

        let counted = without_those_of_unfinished_points(&objects, time(20));
        (0..20).filter(|minute| counted.iter().all(|object| object.modified != time(*minute))).collect()
    }

    #[test]
    fn only_an_unfinished_point_excuses_objects_and_only_its_own_overdue_ones() {
        assert!(left_out_minutes(&[]).is_empty());
        assert!(left_out_minutes(&[("a/topics-0", 10), ("a/complete", 10)]).is_empty());

        assert_eq!(left_out_minutes(&[("a/topics-0", 10)]), [6, 7, 8, 9, 10]);
        assert_eq!(left_out_minutes(&[("a/topics-0", 15)]), [11, 12]);
    }

    #[test]
    fn an_unfinished_point_that_should_be_gone_excuses_nothing() {
        assert!(left_out_minutes(&[("a/topics-0", 7)]).is_empty());
    }
}
