//! The recovery point that a cluster with a backup writes before it stops.

use std::time::Duration;

use client::{BackupState, Recovery, RemoteSelection};
use env::{Env, machine::Machine};

use crate::UpError;
use crate::cluster::LocalCluster;
use crate::restore::Restored;

/// How long a stop waits for the point.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// The limit of one request, so that its error is known before the wait ends.
const CALL_TIME_MAX: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Writes the point, unless `force` completes first. Returns a note of the result; `None` for a cluster without a backup.
pub(crate) async fn write(
    env: &Machine,
    cluster: &LocalCluster,
    force: impl Future<Output = ()>,
) -> Option<String> {
    let resources = &cluster.resources;
    if !resources.cluster.spec.has_backup() || resources.restore.as_ref().is_some_and(Restored::is_drill) {
        return None;
    }

    let mut backup = BackupState::default();
    let result = tokio::select! {
        biased;
        () = force => Err("another signal arrived".to_owned()),
        written = request_and_wait(env, cluster, &mut backup) => written.map_err(|error| error.to_string()),
        () = env.sleep(WAIT_MAX) => Err(format!("it took more than {WAIT_MAX:?}")),
    };

    let problem = backup.problem.map(|it| format!("; {}: {}", it.reason, it.message)).unwrap_or_default();
    Some(match result {
        Ok(point) if backup.lacking_partition_count == 0 => format!("wrote recovery point {point}"),
        Ok(point) => {
            format!("warning: recovery point {point} is incomplete, so keep the data directory{problem}")
        }
        Err(cause) => format!(
            "warning: failed to write a last recovery point, so the newest records may be only in the data directory: \
             {cause}{problem}"
        ),
    })
}

/// Returns the point's name. `backup` gets the last state that the brokers have reported.
async fn request_and_wait(
    env: &Machine,
    cluster: &LocalCluster,
    backup: &mut BackupState,
) -> Result<String, UpError> {
    let client = cluster.admin(env, CALL_TIME_MAX)?;
    let request = client.request_recovery_point().await?;

    loop {
        let responses = client.describe_remote_storage_of_all(RemoteSelection::None).await?;
        if let Some(recovery) = Recovery::from_responses(responses.iter().flat_map(|(_, response)| response))
        {
            *backup = recovery.backup;
        }

        if let Some(point) = request.point_in(backup) {
            return Ok(point.name.clone());
        }
        env.sleep(POLL_INTERVAL).await;
    }
}
