//! The recovery points that the operator requests: for the annotation [`BACKUP`], and before a cluster stops.
//!
//! A request lives in the status, so it survives a restart of the operator and the removal of the annotation. Each step
//! begins only once the previous one is stored:
//!
//! 1. The status gets a pending request.
//! 2. The reconciler sends it to the brokers, and the status gets their response. Sending it twice is harmless.
//! 3. A probe reports a point that was begun after the request, and the status names that point.
//! 4. For a stop, the pods terminate.
//!
//! A stop waits at most [`WAIT_MAX`]. Then its request fails, and says what the backup lacks.

use api::{BackupStatus, ClusterState, PointRequestState, PointRequestStatus};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::StatefulSet;

use super::health::{DRILL, Topology, backup_status, makes_backups};
use super::{approval, pods, remote, restore};
use crate::cluster::names::{BACKUP, Names, broker_pools};
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::StatefulSetExt;
use crate::{Kind, ObjectId, Reason};

/// Longer than a point waits for an open transaction and for an unavailable partition.
pub(in crate::cluster) const WAIT_MAX: SignedDuration = SignedDuration::from_mins(5);
/// The limit while no broker runs, which allows for the restart of a container.
const WAIT_WITHOUT_BROKERS_MAX: SignedDuration = SignedDuration::from_secs(30);

/// The brokers' response to a request for a point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PointResponse {
    /// They begin a point, whose name sorts after this text.
    Accepted(String),
    /// The error message. The request is sent again.
    Failed(String),
}

/// Whether the stored status has a request that the brokers have not accepted yet.
pub fn needs_point_request(facts: &Facts) -> bool {
    let stored = [stored_on_demand(facts), stored_before_stop(facts)];
    stored.iter().flatten().any(awaits_acceptance)
}

/// Checks that the backup does not hold up the stop of the pods.
///
/// # Errors
/// The last point is awaited. With this problem, the status gets the request for it.
pub fn check_last_point(facts: &Facts) -> Result<(), Problem> {
    let has_ended = match &facts.status.backup_before_stop {
        Some(request) => !is_pending(request),
        // An older CRD drops the request from the status.
        None => waiting_since(facts).is_some_and(|since| has_passed(facts, since, WAIT_MAX)),
    };
    if has_ended || !needs_last_point(facts) {
        return Ok(());
    }

    let message = format!(
        "the pods stop once a last recovery point is written, or after {} minutes; see status.backupBeforeStop",
        WAIT_MAX.as_mins()
    );
    Err(Problem::transient(Reason::WaitingForBackup, message).concerning(Concern::Scale))
}

/// Whether a stop begins with a point: the backup runs, and the brokers are not scaled to zero yet.
pub(in crate::cluster) fn needs_last_point(facts: &Facts) -> bool {
    let has_brokers = broker_pools(&facts.cluster).any(|pool| {
        let id = ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool));
        facts.own_as::<StatefulSet>(&id).is_some_and(|set| set.replicas() != Some(0))
    });
    has_brokers
        && makes_backups(facts)
        && remote::feature_level(facts) != Some(0)
        && restore::unfinished(facts).is_none()
}

/// For `status.backupRequest`.
pub(in crate::cluster) fn on_demand(
    facts: &Facts,
    response: Option<&PointResponse>,
) -> Option<PointRequestStatus> {
    if let Some(request) = stored_on_demand(facts) {
        return Some(with_response(request, response));
    }

    let value = facts.cluster.metadata.annotations.get(BACKUP)?;
    Some(PointRequestStatus { value: Some(value.clone()), ..new_request(facts) })
}

/// For `status.backupBeforeStop`.
pub(in crate::cluster) fn before_stop(
    facts: &Facts,
    problems: &[Problem],
    response: Option<&PointResponse>,
) -> Option<PointRequestStatus> {
    if let Some(request) = stored_before_stop(facts) {
        return Some(with_response(request, response));
    }

    let is_awaited = problems.iter().any(|problem| problem.reason == Reason::WaitingForBackup);
    is_awaited.then(|| new_request(facts))
}

/// The stored request of a stop, updated with the facts; `None` if the stop was withdrawn.
pub(in crate::cluster) fn stored_before_stop(facts: &Facts) -> Option<PointRequestStatus> {
    let stored = facts.status.backup_before_stop.clone()?;

    // Clients keep writing while a stop is paused, or waits for an approval or a maintenance window. So it needs
    // a new point afterwards.
    let is_held = needs_last_point(facts) && approval::hold(facts).is_some() && pods::are_all_ready(facts);
    if is_held || facts.cluster.spec.state == ClusterState::Running {
        return None;
    }

    let request = with_newest_point(facts, stored);
    if !is_pending(&request) {
        return Some(request);
    }
    let Some(cause) = cause_to_give_up(facts, &request) else { return Some(request) };

    let lack = match backup_status(facts) {
        Some(newest) => format!("the backup may lack what was committed after {}", newest.point_time),
        None => "no recovery point is known".to_owned(),
    };
    Some(failed(request, format!("{lack}, and the last point before the stop failed: {cause}")))
}

/// The stored request of the annotation, updated with the facts; `None` if the annotation has a new value.
fn stored_on_demand(facts: &Facts) -> Option<PointRequestStatus> {
    let stored = facts.status.backup_request.clone()?;
    let value = facts.cluster.metadata.annotations.get(BACKUP);
    if value.is_some() && value != stored.value.as_ref() {
        return None;
    }

    Some(with_newest_point(facts, stored))
}

/// Ends a pending request if the newest point fulfils it, or if no point can.
fn with_newest_point(facts: &Facts, request: PointRequestStatus) -> PointRequestStatus {
    if !is_pending(&request) {
        return request;
    }
    if !facts.cluster.spec.has_backup() {
        return failed(
            request,
            "no recovery point was written, because spec.remoteStorage.backup is off".to_owned(),
        );
    }
    if !makes_backups(facts) {
        return failed(request, DRILL.to_owned());
    }
    let Some(newest) = backup_status(facts).filter(|newest| fulfils(newest, &request)) else {
        return request;
    };

    let message = newest.lacking_partitions.map(|count| {
        format!("recovery point {} lacks the last records of {count} unavailable partition(s)", newest.point)
    });
    let state = if message.is_some() { PointRequestState::Incomplete } else { PointRequestState::Complete };
    PointRequestStatus { state, point: Some(newest.point), message, ..request }
}

fn fulfils(newest: &BackupStatus, request: &PointRequestStatus) -> bool {
    if let Some(after) = &request.after {
        return newest.point > *after;
    }

    // While no broker has accepted the request, which those of 0.3.0 never do, the next periodic point counts.
    // Only this case compares two machines' clocks.
    let has_failed = request.message.is_some();
    has_failed
        && time_between(&request.request_time, &newest.point_time).is_some_and(|time| time.is_positive())
}

/// Why a stop waits no longer for a pending request.
fn cause_to_give_up(facts: &Facts, request: &PointRequestStatus) -> Option<String> {
    if !Topology::from_facts(facts).has_running_broker() {
        let is_late = has_passed(facts, &request.request_time, WAIT_WITHOUT_BROKERS_MAX);
        return (is_late || !needs_last_point(facts)).then(|| "no broker was running".to_owned());
    }
    if !has_passed(facts, &request.request_time, WAIT_MAX) {
        return None;
    }

    let problem = restore::backup_and_restore_report(facts).and_then(|probed| probed.backup_problem.as_ref());
    let reported = problem.map(|problem| problem.message.clone()).or_else(|| request.message.clone());
    Some(reported.unwrap_or_else(|| format!("it took more than {} minutes", WAIT_MAX.as_mins())))
}

fn with_response(mut request: PointRequestStatus, response: Option<&PointResponse>) -> PointRequestStatus {
    if !awaits_acceptance(&request) {
        return request;
    }

    match response {
        Some(PointResponse::Accepted(after)) => {
            request.after = Some(after.clone());
            request.message = None;
        }
        // The first error stays, because each attempt's has other request ids and times.
        Some(PointResponse::Failed(error)) if request.message.is_none() => {
            request.message = Some(error.clone())
        }
        _ => {}
    }
    request
}

fn new_request(facts: &Facts) -> PointRequestStatus {
    PointRequestStatus { request_time: facts.now.clone(), ..PointRequestStatus::default() }
}

fn failed(request: PointRequestStatus, message: String) -> PointRequestStatus {
    PointRequestStatus { state: PointRequestState::Failed, message: Some(message), ..request }
}

fn is_pending(request: &PointRequestStatus) -> bool {
    request.state == PointRequestState::Pending
}

fn awaits_acceptance(request: &PointRequestStatus) -> bool {
    is_pending(request) && request.after.is_none()
}

/// Since when the stored conditions say that the stop waits.
fn waiting_since(facts: &Facts) -> Option<&str> {
    let scale =
        facts.status.conditions.iter().find(|condition| condition.kind == Concern::Scale.condition())?;
    (scale.reason == Reason::WaitingForBackup.as_str()).then_some(scale.last_transition_time.as_str())
}

/// A time that cannot be parsed has passed, so that it blocks no stop. Neither does a clock that steps back.
fn has_passed(facts: &Facts, since: &str, limit: SignedDuration) -> bool {
    time_between(since, &facts.now).is_none_or(|waited| waited.abs() >= limit)
}

fn time_between(start: &str, end: &str) -> Option<SignedDuration> {
    let start: Timestamp = start.parse().ok()?;
    let end: Timestamp = end.parse().ok()?;
    Some(end.duration_since(start))
}
