//! Volumes whose I/O errors have stopped a container. A broker exits at once when a log directory fails, so only its
//! termination message reports that, with the code of [`VolumeFailure`].

use api::{FailedVolume, Pool};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::ContainerStatus;
use model::volume_failure::{VolumeFailure, quotes_disk_error};

use super::pods;
use crate::Reason;
use crate::cluster::names::{Names, node_ids};
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::{ObjectExt, PodExt};

/// How long a failure is listed after the container has restarted, so that an alert sees it.
const LISTED_FOR: SignedDuration = SignedDuration::from_mins(15);
/// The mount path of the first volume. The others add `-N`.
const MOUNT_PATH: &str = "/var/lib/ottla";

/// A volume that has stopped a container.
struct Incident {
    volume: FailedVolume,
    /// Whether the pod is running and ready again.
    has_recovered: bool,
}

/// For `status.failedVolumes`.
pub(in crate::cluster) fn statuses(facts: &Facts) -> Vec<FailedVolume> {
    incidents(facts).into_iter().map(|incident| incident.volume).collect()
}

/// The first volume whose pod has not recovered.
pub(super) fn problem(facts: &Facts) -> Option<Problem> {
    let incident = incidents(facts).into_iter().find(|incident| !incident.has_recovered)?;

    let FailedVolume { pod, pvc, message } = incident.volume;
    let message = format!(
        "the volume of PVC {pvc} has failed, which stopped pod {pod}: {message}; repair or replace the volume, see \
         docs/runbooks/volume-problems.md"
    );
    Some(Problem::stalled(Reason::VolumeFailed, message).concerning(Concern::Storage))
}

/// At most one incident for each pod.
fn incidents(facts: &Facts) -> Vec<Incident> {
    let mut incidents = Vec::new();
    for pool in &facts.cluster.spec.pools {
        incidents.extend(node_ids(pool).filter_map(|node_id| incident(facts, pool, node_id)));
    }
    incidents
}

fn incident(facts: &Facts, pool: &Pool, node_id: i32) -> Option<Incident> {
    let names = Names(&facts.cluster);
    let pod_name = names.pod(pool, node_id);
    let pod = pods::find(facts, &pod_name).filter(|pod| !pod.is_terminating())?;

    let mut containers = pod.container_statuses().iter().chain(pod.init_container_statuses());
    containers.find_map(|container| {
        let line = last_error(facts, container)?;
        let pvc = names.pvcs(pool, node_id).nth(failed_volume(line)?)?.name;
        let message = VolumeFailure::parse(line).map_or(line, |failure| failure.message);
        Some(Incident {
            volume: FailedVolume { pod: pod_name.clone(), pvc, message: message.to_owned() },
            has_recovered: is_running(container) && pods::is_ready(pod),
        })
    })
}

/// The last line of a container that has failed, unless it has been running again for a while.
fn last_error<'a>(facts: &Facts, container: &'a ContainerStatus) -> Option<&'a str> {
    let mut states = container.state.iter().chain(&container.last_state);
    let terminated = states.find_map(|state| state.terminated.as_ref())?;
    if terminated.exit_code == 0 {
        return None;
    }

    if is_running(container)
        && let Some(finished_at) = &terminated.finished_at
        && let Ok(now) = facts.now.parse::<Timestamp>()
        && now.duration_since(finished_at.0) >= LISTED_FOR
    {
        return None;
    }

    terminated.message.as_deref()?.trim().lines().last()
}

fn is_running(container: &ContainerStatus) -> bool {
    container.state.as_ref().is_some_and(|state| state.running.is_some())
}

/// The index of the volume that a program's last line blames.
fn failed_volume(line: &str) -> Option<usize> {
    let path = match VolumeFailure::parse(line) {
        Some(failure) => failure.path.to_str()?,
        None => path_without_code(line)?,
    };

    match path.strip_prefix(MOUNT_PATH)?.strip_prefix('-') {
        Some(rest) => rest.split(|character: char| !character.is_ascii_digit()).next()?.parse().ok(),
        None => Some(0),
    }
}

/// Programs before 0.4.0 print no code, and are recognised by their words. Returns the line from the blamed path on.
fn path_without_code(line: &str) -> Option<&str> {
    let has_failed_directory =
        line.contains(&format!("log directory {MOUNT_PATH}")) && line.contains(" failed: ");
    if !has_failed_directory && !quotes_disk_error(line) {
        return None;
    }
    Some(&line[line.find(MOUNT_PATH)?..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_blames_a_volume_whatever_the_text_says() {
        assert_eq!(failed_volume("new words [VolumeFailed path=/var/lib/ottla/data]"), Some(0));
        assert_eq!(
            failed_volume("/var/lib/ottla-1 (os error 5) [VolumeFailed path=/var/lib/ottla-2/data]"),
            Some(2)
        );
        assert_eq!(failed_volume("new words [VolumeFailed path=/run/ottla]"), None);
    }

    #[test]
    fn without_a_code_only_disk_errors_blame_a_volume() {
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
