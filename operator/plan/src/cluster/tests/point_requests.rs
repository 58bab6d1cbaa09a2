//! Recovery points on demand and before a stop. A `World` keeps nothing but the status, like an operator that restarts.

use api::{BackupStatus, ClusterState, PointRequestState, PointRequestStatus};

use super::backups::{phase, probe, restoring, state};
use super::remote::{BUCKET, running};
use super::*;

const EARLIER: &str = "2025-12-31T23:59:00Z";
const LATER: &str = "2026-01-01T00:02:00Z";
const WAITS: &str = "False WaitingForBackup Reconciling";
const STOPPED: &str = "True Stopped -";

fn point(name: &str, time: &str) -> BackupStatus {
    BackupStatus { point: name.to_owned(), point_time: time.to_owned(), ..BackupStatus::default() }
}

fn report(world: &mut World, point: BackupStatus) {
    probe(
        world,
        Some(ProbedRecovery { point: Some(point), is_overdue: Some(false), ..ProbedRecovery::default() }),
    );
}

/// A cluster whose newest point is `p1`.
fn backed_up() -> World {
    let mut world = running(&format!("{BUCKET}, backup: true"), 2);
    report(&mut world, point("p1", EARLIER));
    world
}

fn stopping(mut world: World) -> World {
    world.facts.cluster.spec.state = ClusterState::Stopped;
    world
}

/// The response of brokers that have already begun `p2`.
fn accepted() -> PointResponse {
    PointResponse::Accepted("p2".to_owned())
}

/// Acts like the reconciler at a minute of the day, until the status is stable. Returns the number of requests.
fn settle(world: &mut World, minute: u32, response: &PointResponse) -> usize {
    let mut request_count = 0;
    loop {
        let plan = world.apply();
        world.facts.now = format!("2026-01-01T00:{minute:02}:00Z");

        let mut progress = Progress::default();
        if needs_point_request(&world.facts) {
            progress.point_response = Some(response.clone());
            request_count += 1;
        }

        let sets = stopped_sets(&world.facts);
        if plan.may_scale && !sets.is_empty() {
            progress.problems.extend(check_last_point(&world.facts).err());
            if progress.problems.is_empty() {
                world.facts.objects.extend(sets);
                lose_pods(world);
            }
        }

        let next = status(&world.facts, &plan, &progress);
        if next == world.facts.status {
            return request_count;
        }
        world.facts.status = next;
    }
}

fn lose_pods(world: &mut World) {
    world.facts.objects.retain(|id, _| id.kind != Kind::Pod);
    world.facts.health = None;
}

fn on_demand(world: &World) -> PointRequestStatus {
    world.facts.status.backup_request.clone().unwrap()
}

fn annotate(world: &mut World, value: &str) {
    world.facts.cluster.metadata.annotations.insert(names::BACKUP.to_owned(), value.to_owned());
}

#[test]
fn each_new_value_of_the_annotation_requests_one_point() {
    let mut world = backed_up();
    annotate(&mut world, "a");
    assert_eq!(settle(&mut world, 1, &accepted()), 1);

    // Flux removes the annotation.
    world.facts.cluster.metadata.annotations.clear();
    for name in ["p2", "p3", "p4"] {
        report(&mut world, point(name, LATER));
    }
    annotate(&mut world, "a");
    assert_eq!(settle(&mut world, 2, &accepted()), 0);
    assert_eq!(on_demand(&world).state, PointRequestState::Complete);
    assert_eq!(on_demand(&world).point.unwrap(), "p3");

    annotate(&mut world, "b");
    assert_eq!(settle(&mut world, 3, &PointResponse::Accepted("p4".to_owned())), 1);
    assert_eq!(on_demand(&world).point, None);
    assert_eq!(world.health(), "True Ready -");
}

#[test]
fn the_annotation_fails_without_a_backup() {
    for (mut world, cause) in [(running(BUCKET, 2), "backup is off"), (restoring(), "a drill")] {
        annotate(&mut world, "a");

        assert_eq!(settle(&mut world, 1, &accepted()), 0);
        assert_eq!(on_demand(&world).state, PointRequestState::Failed);
        assert!(on_demand(&world).message.unwrap().contains(cause));
    }
}

#[test]
fn a_stop_waits_for_a_point_that_was_begun_after_it() {
    let mut world = stopping(backed_up());
    assert_eq!(settle(&mut world, 1, &accepted()), 1);

    for (name, health) in [("p2", WAITS), ("p3", STOPPED)] {
        report(&mut world, point(name, LATER));
        assert_eq!(settle(&mut world, 2, &accepted()), 0);
        assert_eq!(world.health(), health);
    }
    assert!(world.message().ends_with("its last recovery point is p3"));

    world.facts.cluster.spec.state = ClusterState::Running;
    world.reconcile();
    assert_eq!(world.facts.status.backup_before_stop, None);
}

#[test]
fn a_stop_gives_up_and_says_what_the_backup_lacks() {
    let refused = PointResponse::Failed("the bucket is down".to_owned());
    for (response, cause) in [(accepted(), "more than 5 minutes"), (refused, "the bucket is down")] {
        let mut world = stopping(backed_up());
        for (minute, health) in [(1, WAITS), (5, WAITS), (6, STOPPED)] {
            settle(&mut world, minute, &response);
            assert_eq!(world.health(), health);
        }

        assert_eq!(state(&world, "BackupReady"), "False StoppedWithoutBackup");
        assert!(world.message().contains(EARLIER) && world.message().ends_with(cause), "{}", world.message());
    }
}

#[test]
fn a_clock_that_steps_back_does_not_block_a_stop() {
    let mut world = stopping(backed_up());
    for (minute, health) in [(50, WAITS), (1, STOPPED)] {
        settle(&mut world, minute, &accepted());
        assert_eq!(world.health(), health);
    }
}

#[test]
fn a_stop_waits_only_briefly_for_brokers_that_are_down() {
    let mut world = stopping(backed_up());
    lose_pods(&mut world);
    for (minute, health) in [(1, WAITS), (2, STOPPED)] {
        settle(&mut world, minute, &PointResponse::Failed("no broker is ready".to_owned()));
        assert_eq!(world.health(), health);
    }
    assert_eq!(state(&world, "BackupReady"), "False StoppedWithoutBackup");
}

#[test]
fn the_wait_ends_even_if_the_crd_drops_the_request() {
    let mut world = stopping(backed_up());
    for (minute, health) in [(1, WAITS), (5, WAITS), (6, STOPPED)] {
        world.facts.status.backup_before_stop = None;
        settle(&mut world, minute, &accepted());
        assert_eq!(world.health(), health);
    }
}

#[test]
fn a_periodic_point_serves_brokers_that_accept_no_request() {
    let unsupported = PointResponse::Failed("too old".to_owned());
    let mut world = stopping(backed_up());
    settle(&mut world, 1, &unsupported);

    for (newest, health) in [(point("p2", EARLIER), WAITS), (point("p3", LATER), STOPPED)] {
        report(&mut world, newest);
        settle(&mut world, 2, &unsupported);
        assert_eq!(world.health(), health);
    }
}

#[test]
fn an_incomplete_last_point_is_reported_after_the_stop() {
    let mut world = stopping(backed_up());
    settle(&mut world, 1, &accepted());
    report(&mut world, BackupStatus { lacking_partitions: Some(2), ..point("p3", LATER) });
    settle(&mut world, 2, &accepted());

    assert_eq!(world.health(), STOPPED);
    assert_eq!(state(&world, "BackupReady"), "False RecoveryPointIncomplete");
}

#[test]
fn a_cluster_without_a_running_backup_does_not_wait() {
    let mut drill = restoring();
    phase(&mut drill, "Complete", None);

    let mut stopped = stopping(backed_up());
    let sets = stopped_sets(&stopped.facts);
    stopped.facts.objects.extend(sets);
    lose_pods(&mut stopped);

    let not_enabled = running(&format!("{BUCKET}, backup: true"), 0);
    for mut world in [drill, stopped, not_enabled, running(BUCKET, 2)].map(stopping) {
        assert_eq!(settle(&mut world, 1, &accepted()), 0);
        assert_eq!(world.health(), STOPPED);
        assert_eq!(world.facts.status.backup_before_stop, None);
    }
}

#[test]
fn a_held_stop_lists_its_point_and_requests_it_afterwards() {
    let mut world = stopping(backed_up());
    settle(&mut world, 1, &accepted());

    world.facts.cluster.spec.paused = true;
    settle(&mut world, 2, &accepted());
    let steps = world.facts.status.plan.clone().unwrap().without_restart;
    assert!(steps[0].starts_with("a last recovery point is written"), "{steps:?}");

    world.facts.cluster.spec.paused = false;
    assert_eq!(settle(&mut world, 30, &accepted()), 1);
    assert_eq!(world.health(), WAITS);
}
