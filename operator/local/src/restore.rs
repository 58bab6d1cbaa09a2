//! Restores a cluster from its bucket. The brokers do the work; `up` gives them the same request at every start, and waits.

mod defaults;
mod request;
#[cfg(test)]
mod tests;
pub(crate) mod topics;

use std::time::Duration;

use client::{Client, Recovery, RemoteSelection, RestoreState};
use env::{Env, machine::Machine};
use model::Instant;
use plan::rules::recovery::ALLOW_WORKERS;

use crate::UpError;
use crate::cluster::LocalCluster;
use crate::data_dir::DataDir;
use crate::links::Link;
use crate::resources::Resources;
pub use request::{RestoreBucket, RestoreOptions, bare_restore};
pub(crate) use request::{Restored, resolve_all};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The least time between two lines of progress within one phase.
const NOTE_INTERVAL: Duration = Duration::from_secs(2);

const CONFIRMATION_HELP: &str =
    "ottla up --help  # without a manifest: --restore with --take-over and --takeover-generation";

/// The faults that no wait resolves, because they need another request.
const FINAL_FAULTS: [&str; 3] = ["RecoveryPointNotFound", "RecoveryPointSuperseded", "BucketInUse"];

/// Leaves out the workers of drills, which would repeat the original's writes to other systems.
pub(crate) fn hold_workers(clusters: &mut [Resources], links: &mut [Link], note: impl Fn(String)) {
    for resources in clusters.iter_mut().filter(|it| it.restore.as_ref().is_some_and(Restored::is_drill)) {
        let metadata = &resources.cluster.metadata;
        if metadata.annotations.get(ALLOW_WORKERS).is_some_and(|value| value == "true") {
            continue;
        }

        let mut has_workers = !std::mem::take(&mut resources.connects).is_empty();
        for link in &mut *links {
            let spec = &link.resource.spec;
            if [&spec.source, &spec.target].iter().any(|side| side.cluster.as_ref() == Some(&metadata.name)) {
                link.is_held = true;
                has_workers = true;
            }
        }

        if has_workers {
            note(format!(
                "{} is a drill, so its links and connectors do not run: they could change systems that the original uses; \
                 the cluster's annotation {ALLOW_WORKERS}: \"true\" starts them",
                metadata.name
            ));
        }
    }
}

/// Waits until every broker reports the restore as complete. That may take any time, but a problem may last only for `limit`.
pub(crate) async fn wait(
    env: &Machine,
    cluster: &LocalCluster,
    data_dir: &mut DataDir,
    limit: Duration,
    note: impl Fn(String),
) -> Result<(), UpError> {
    let Some(mut restored) = data_dir.state.restore.clone() else { return Ok(()) };
    let client = cluster.admin(env, limit)?;
    cluster.wait_for_brokers(&client, &data_dir.state.cluster_id, env.now() + limit).await?;

    if let Some(point) = restored.point.as_ref().filter(|_| restored.is_applied) {
        note(format!(
            "this data was restored from recovery point {point}; a new restore needs another --data-dir"
        ));
        if !restored.is_drill() {
            await_takeover(env, &client, limit).await?;
        }
        if restored.is_taking_over() {
            note(
                "this drill has taken the bucket over, so the original can no longer write to it".to_owned(),
            );
        }
        return defaults::reconcile(&client, &cluster.resources, data_dir, note).await;
    }

    let mut deadline = env.now() + limit;
    let mut shown = None::<(RestoreState, Instant)>;
    loop {
        let responses = client.describe_remote_storage_of_all(RemoteSelection::None).await?;
        let responses: Vec<_> = responses.into_iter().map(|(_, it)| it).collect::<Result<_, _>>()?;
        let recovery = Recovery::from_responses(&responses).unwrap_or_default();
        if recovery.has_started_empty && recovery.restore.is_none() {
            note("the bucket has no backup, so the cluster starts empty".to_owned());
            return data_dir.record_empty_start();
        }

        let Some(state) = recovery.restore else {
            if env.now() >= deadline {
                return Err(UpError::Timeout("no broker reports the state of the restore".to_owned()));
            }
            env.sleep(POLL_INTERVAL).await;
            continue;
        };

        if let Some(point) =
            state.point.as_ref().filter(|_| restored.point.is_none() && state.phase != "Verifying")
        {
            restored.point = Some(point.name.clone());
            data_dir.record_restore(restored.clone())?;
        }

        if state.is_complete() {
            let until = state.until.and_then(admin::topic_restore::rfc3339);
            let until = until.map(|time| format!(" until {time}")).unwrap_or_default();
            note(format!(
                "restore: complete, from recovery point {}{until}",
                restored.point.unwrap_or_default()
            ));
            if let Some(warning) = state.warning {
                note(format!("warning: {warning}"));
            }
            return defaults::reconcile(&client, &cluster.resources, data_dir, note).await;
        }

        match state.fault() {
            None => deadline = env.now() + limit,
            Some(fault) if FINAL_FAULTS.contains(&fault.reason.as_str()) || env.now() >= deadline => {
                let message = format!(
                    "the restore of {} stopped in phase {}, and continues at the next start: {}: {}",
                    cluster.name(),
                    state.phase,
                    fault.reason,
                    fault.message
                );
                let next = match fault.reason.as_str() {
                    "RecoveryPointSuperseded" | "BucketInUse" => CONFIRMATION_HELP,
                    _ => "ottla backups --help",
                };
                return Err(UpError::other(message, next));
            }
            Some(_) => {}
        }

        let is_news = shown.as_ref().is_none_or(|(last, time)| {
            (&last.phase, last.fault()) != (&state.phase, state.fault())
                || (*last != state && env.now() >= *time + NOTE_INTERVAL)
        });
        if is_news {
            let problem = state.problem.as_ref().map(|it| format!("; {}: {}", it.reason, it.message));
            note(format!("restore: {state}{}", problem.unwrap_or_default()));
            shown = Some((state, env.now()));
        }
        env.sleep(POLL_INTERVAL).await;
    }
}

/// Waits until a drill that is told to take the bucket over has done so. Its links and connectors start afterwards.
async fn await_takeover(env: &Machine, client: &Client<Machine>, limit: Duration) -> Result<(), UpError> {
    let deadline = env.now() + limit;
    loop {
        let responses = client.describe_remote_storage_of_all(RemoteSelection::None).await?;
        let recovery = Recovery::from_responses(responses.iter().flat_map(|(_, it)| it)).unwrap_or_default();
        let restore = recovery.restore.filter(|restore| recovery.is_drill && restore.problem.is_some());
        let Some(restore) = restore else { return Ok(()) };

        if let Some(fault) = restore.fault() {
            let message =
                format!("this drill has not taken the bucket over: {}: {}", fault.reason, fault.message);
            return Err(UpError::other(message, CONFIRMATION_HELP));
        }
        if env.now() >= deadline {
            let message = "this drill could not ask whether the bucket's owner still runs; check the bucket";
            return Err(UpError::Timeout(message.to_owned()));
        }
        env.sleep(POLL_INTERVAL).await;
    }
}
