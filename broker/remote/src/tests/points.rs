//! How long points are kept. Times are minutes after Monday, 4 January 2027, 00:00 UTC.

use std::time::Duration;

use super::*;

const HOUR: i64 = 60;
const DAY: i64 = 24 * HOUR;

fn time(minute: i64) -> TimestampMs {
    TimestampMs(1_799_020_800_000 + minute * 60_000)
}

fn name(minute: i64) -> String {
    point_name(time(minute), None, 0)
}

fn complete(minute: i64) -> ListedPoint {
    ListedPoint { name: name(minute), state: PointState::Whole(time(minute)) }
}

fn for_an_hour() -> PointRetention {
    PointRetention { delay: Duration::from_hours(1), keeps_newest: true, ..Default::default() }
}

/// The points that are left at `end`, if one is written every half hour and the expired ones are deleted each time.
fn kept(retention: &PointRetention, end: i64) -> Vec<i64> {
    let mut minutes = Vec::new();
    for now in (0..=end).step_by(30) {
        minutes.push(now);
        let points = Vec::from_iter(minutes.iter().copied().map(complete));
        let expired = retention.expired(&points, time(now));
        minutes.retain(|minute| !expired.contains(&name(*minute).as_str()));
    }
    minutes
}

#[test]
fn every_time_within_the_delay_has_its_point() {
    assert_eq!(kept(&for_an_hour(), 300), [240, 270, 300]);
}

#[test]
fn the_first_points_of_the_last_hours_days_and_weeks_are_kept() {
    let retention = PointRetention { hourly_count: 3, daily_count: 2, weekly_count: 2, ..for_an_hour() };
    let end = 17 * DAY + 12 * HOUR;
    assert_eq!(
        kept(&retention, end),
        [7 * DAY, 14 * DAY, 16 * DAY, 17 * DAY, end - 2 * HOUR, end - HOUR, end - 30, end]
    );
}

#[test]
fn an_outage_expires_neither_the_newest_nor_the_periodic_points() {
    let points = [0, 30, 60, 90].map(complete);
    let retention = PointRetention { hourly_count: 2, ..for_an_hour() };
    assert_eq!(retention.expired(&points, time(100 * DAY)), [name(30)]);

    let turned_off = PointRetention { keeps_newest: false, ..for_an_hour() };
    assert_eq!(turned_off.expired(&points, time(100 * DAY)).len(), 4);
}

#[test]
fn a_point_from_the_future_neither_expires_others_nor_keeps_them() {
    let mut points = [0, 30, 60, 90, 120].map(complete);
    points[1].state = PointState::Whole(time(2 * DAY));

    // Its successor's time is the latest at which it can have been written.
    assert!(for_an_hour().expired(&points[..4], time(100)).is_empty());
    assert_eq!(for_an_hour().expired(&points, time(150)), [0, 30, 60].map(name));
}

#[test]
fn a_point_from_the_past_does_not_expire_its_predecessor_early() {
    let mut points = [0, 30, 60, 90].map(complete);
    points[2].state = PointState::Whole(time(-2 * DAY));

    assert!(for_an_hour().expired(&points, time(89)).is_empty());
}

#[test]
fn the_points_of_a_clock_that_was_behind_are_kept_for_the_whole_delay() {
    let mut points = [0, 30, 60, 90].map(complete);
    points[1].state = PointState::Whole(time(30 - DAY));
    points[2].state = PointState::Whole(time(60 - DAY));

    assert!(for_an_hour().expired(&points, time(119)).is_empty());
    assert_eq!(for_an_hour().expired(&points, time(150)), [0, 30, 60].map(name));
}

#[test]
fn a_wrong_time_takes_no_period_from_the_right_ones() {
    let retention = PointRetention { hourly_count: 3, ..for_an_hour() };
    for wrong in [-2 * DAY, 2 * DAY] {
        let mut points = [0, 60, 90, 120, 150].map(complete);
        points[2].state = PointState::Whole(time(wrong));

        let expired = retention.expired(&points, time(DAY));
        let lost =
            Vec::from_iter([0, 60].map(name).into_iter().filter(|name| expired.contains(&name.as_str())));
        assert!(lost.is_empty(), "a time of {wrong} has expired {lost:?}");
    }
}

#[test]
fn a_period_keeps_a_limited_point_only_if_it_has_no_whole_one() {
    let mut points = [0, 30, 60, 120].map(complete);
    points[0].state = PointState::Limited(time(0));
    points[2].state = PointState::Limited(time(60));

    let retention = PointRetention { hourly_count: 3, ..for_an_hour() };
    assert_eq!(retention.expired(&points, time(DAY)), [name(0)]);
}

#[test]
fn a_pin_keeps_one_point() {
    let mut retention = for_an_hour();
    retention.pins.add("before-upgrade", &name(30)).unwrap();
    assert_eq!(kept(&retention, 300), [30, 240, 270, 300]);

    assert_eq!(Pins::decode(&retention.pins.encode()).as_ref(), Ok(&retention.pins));
    assert_eq!(retention.pins.add("before-upgrade", &name(60)), Err(PinError::InUse(name(30))));
    assert_eq!(retention.pins.add("../owner", &name(60)), Err(PinError::InvalidName));
}

#[test]
fn an_unfinished_point_keeps_its_predecessor_until_it_is_abandoned() {
    let mut points = [0, 30, 60, 90].map(complete);
    points[2].state = PointState::Unfinished;
    assert_eq!(for_an_hour().expired(&points, time(DAY)), [name(0)]);

    points[2].state = PointState::Abandoned;
    assert_eq!(for_an_hour().expired(&points, time(DAY)), [0, 30, 60].map(name));
}

#[test]
fn only_the_owner_of_a_lower_bound_may_have_truncated_it() {
    let head = Head { protected_until: TimestampMs(1), ..Head::empty("t", writer(2, 1), Offset(1)) };
    let ending_at =
        |end| PointPartition { end: Offset(end), epoch: LeaderEpoch(0), content: PointContent::LowerBound };

    assert_eq!(ending_at(4).within(2, Some(&head)), Ok(Offset(1)));
    assert_eq!(ending_at(1).within(1, Some(&head)), Ok(Offset(1)));
    assert!(ending_at(4).within(1, Some(&head)).unwrap_err().0.contains("takeover"));
}
