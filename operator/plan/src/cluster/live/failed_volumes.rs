//! Volumes whose I/O errors have stopped a container. A broker exits at once when a log directory fails, so only its
//! termination message reports that.

use api::FailedVolume;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};

use super::pods;
use crate::Reason;
use crate::cluster::names::{Names, node_ids};
use crate::cluster::{Concern, Facts, Problem};
use crate::object::{ObjectExt, PodExt};

/// How long a failure is listed after the container has restarted, so that an alert sees it.
const LISTED_FOR: SignedDuration = SignedDuration::from_mins(15);
/// The mount path of the first volume. The others add `-N`.
const MOUNT_PATH: &str = "/var/lib/ottla";
/// `EIO`, `ENXIO`, `ENODEV`, `EROFS`, `EBADMSG`, `ENOTCONN`, `ESTALE` and `EUCLEAN`, which also stop a start.
const DISK_ERRORS: [i32; 8] = [5, 6, 19, 30, 74, 107, 116, 117];

/// A failure, and whether its pod still suffers from it.
fn failures(facts: &Facts) -> Vec<(FailedVolume, bool)> {
    let names = Names(&facts.cluster);
    let mut found = Vec::new();
    for (pool, id) in
        facts.cluster.spec.pools.iter().flat_map(|pool| node_ids(pool).map(move |id| (pool, id)))
    {
        let name = names.pod(pool, id);
        let Some(pod) = pods::find(facts, &name).filter(|pod| !pod.is_terminating()) else { continue };
        let mut containers = pod.container_statuses().iter().chain(pod.init_container_statuses());
        found.extend(containers.find_map(|container| {
            let (volume, message, is_current) = failure_of(facts, pod, container)?;
            let pvc = names.pvcs(pool, id).nth(volume)?.name;
            Some((FailedVolume { pod: name.clone(), pvc, message: message.to_owned() }, is_current))
        }));
    }
    found
}

/// The index of the volume that has stopped a container, the error, and whether it has not recovered or failed again.
fn failure_of<'a>(
    facts: &Facts,
    pod: &Pod,
    container: &'a ContainerStatus,
) -> Option<(usize, &'a str, bool)> {
    let mut states = container.state.iter().chain(&container.last_state);
    let last = states.find_map(|state| state.terminated.as_ref()).filter(|last| last.exit_code != 0)?;
    let line = last.message.as_deref()?.trim().lines().last()?;
    let volume = failed_volume(line)?;
    let is_running = container.state.as_ref().is_some_and(|state| state.running.is_some());
    let ended = last.finished_at.as_ref().zip(facts.now.parse::<Timestamp>().ok());
    let is_recent = ended.is_none_or(|(time, now)| now.duration_since(time.0) < LISTED_FOR);
    (!is_running || is_recent).then_some((volume, line, !is_running || !pods::is_ready(pod)))
}

/// The index of the volume that a program's last message blames.
fn failed_volume(message: &str) -> Option<usize> {
    let has_failed_directory =
        message.contains(&format!("log directory {MOUNT_PATH}")) && message.contains(" failed: ");
    let has_disk_error = DISK_ERRORS.iter().any(|number| message.contains(&format!("(os error {number})")));
    let (_, path) = message.split_once(MOUNT_PATH).filter(|_| has_failed_directory || has_disk_error)?;
    match path.strip_prefix('-') {
        Some(rest) => rest.split(|character: char| !character.is_ascii_digit()).next()?.parse().ok(),
        None => Some(0),
    }
}

/// For `status.failedVolumes`.
pub(in crate::cluster) fn statuses(facts: &Facts) -> Vec<FailedVolume> {
    failures(facts).into_iter().map(|(volume, _)| volume).collect()
}

/// The first volume whose pod has not recovered.
pub(super) fn problem(facts: &Facts) -> Option<Problem> {
    let (FailedVolume { pod, pvc, message }, _) =
        failures(facts).into_iter().find(|(_, is_current)| *is_current)?;
    let message = format!(
        "the volume of PVC {pvc} has failed, which stopped pod {pod}: {message}; repair or replace the volume, see \
         docs/runbooks/volume-problems.md"
    );
    Some(Problem::stalled(Reason::VolumeFailed, message).concerning(Concern::Storage))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_disk_errors_blame_a_volume() {
        for (message, expected) in [
            (
                "the node failed: log directory /var/lib/ottla-12/data failed: sync: Operation not permitted (os error 1)",
                Some(12),
            ),
            (
                "the node failed: metadata log failed: cannot sync /var/lib/ottla/data/x: Input/output error (os error 5)",
                Some(0),
            ),
            ("cannot write /var/lib/ottla-1/data/.lock: Read-only file system (os error 30)", Some(1)),
            ("cannot write /var/lib/ottla/data/.lock: No space left on device (os error 28)", None),
            ("cannot read /run/ottla/server.properties: Input/output error (os error 5)", None),
            ("log directory /var/lib/ottla/data belongs to another cluster", None),
        ] {
            assert_eq!(failed_volume(message), expected, "{message}");
        }
    }
}
