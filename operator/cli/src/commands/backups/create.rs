//! `ottla backups create`: requests a recovery point, and waits for it.

use std::time::Duration;

use clap::Args;
use client::{BackupState, Client, NamedPoint, Recovery, RemoteSelection};
use env::{Env, machine::Machine};
use serde_json::json;

use super::manage::{failure, parse_pin};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::time::{format_time, parse_duration};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A broker that has died does not respond, and is left out of the polls once it is fenced.
const POLL_TIME_MAX: Duration = Duration::from_secs(5);
/// How long known damage may stay in the status after a point, which may have repaired it.
const VERIFICATION_WAIT_MAX: Duration = Duration::from_secs(10);
/// The reasons of a failed verification.
const CORRUPTION_REASONS: [&str; 2] = ["RemoteRecordsMissing", "BucketAccessDenied"];

/// Write a recovery point now, with everything that is committed so far. Exits with 3 if it lacks partitions, or the backup is damaged.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla backups create
  ottla backups create --pin before-upgrade")]
pub struct Create {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Keep the point under this name, until it is unpinned
    #[arg(long, value_name = "NAME", value_parser = parse_pin)]
    pin: Option<String>,
    /// How long to wait for the point
    #[arg(long, default_value = "10m", value_parser = parse_duration, value_name = "DURATION")]
    timeout: Duration,
}

pub(super) async fn run(env: Machine, args: Create) -> CommandResult {
    let client = args.connect.client(env)?;
    let (point, backup) = write_point(&client, args.timeout).await?;

    if let Some(pin) = &args.pin {
        client.pin_recovery_point(&point.name, pin).await.map_err(|error| {
            let failure = failure(error);
            let message =
                format!("wrote recovery point {}, but failed to pin it: {}", point.name, failure.message);
            CommandError { message, ..failure }
        })?;
    }

    let state = if backup.lacking_partition_count > 0 {
        "Incomplete"
    } else if is_corrupt(&backup) && stays_corrupt(&client).await? {
        "Unverified"
    } else {
        "Complete"
    };
    let row = Row {
        cells: vec![point.name.clone(), state.to_owned(), format_time(point.time), join(&args.pin)],
        json: json!({
            "point": point.name,
            "state": state,
            "time": format_time(point.time),
            "timeMs": point.time.0,
            "pins": args.pin.as_slice(),
            "lackingPartitions": backup.lacking_partition_count,
            "consistent": backup.inconsistency.is_none(),
            "inconsistency": backup.inconsistency,
        }),
        name: point.name,
    };
    let columns = &["POINT", "STATE", "TIME", "PINS"];
    output::print(&View { kind: "RecoveryPoint", columns, wide_columns: &[], rows: vec![row] }, args.output)?;

    let inconsistency = admin::backup::inconsistency_line(&backup);
    let problem = backup.problem.map(|problem| problem.message);
    for warning in [problem, backup.warning, inconsistency].into_iter().flatten() {
        note(&format!("warning: {warning}"));
    }
    Ok(if state == "Complete" { 0 } else { DIFFERENT })
}

fn is_corrupt(backup: &BackupState) -> bool {
    backup.problem.as_ref().is_some_and(|problem| CORRUPTION_REASONS.contains(&problem.reason.as_str()))
}

async fn stays_corrupt(client: &Client<Machine>) -> Result<bool, CommandError> {
    let deadline = client.env().now() + VERIFICATION_WAIT_MAX;
    while client.env().now() < deadline {
        client.env().sleep(POLL_INTERVAL).await;
        if !is_corrupt(&backup_state(client).await?) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns a point that was begun after this call, and the backup's state with it.
pub(super) async fn write_point(
    client: &Client<Machine>,
    timeout: Duration,
) -> Result<(NamedPoint, BackupState), CommandError> {
    let env = client.env();
    let started = env.now();
    let request = client.request_recovery_point().await.map_err(failure)?;

    let mut shown = None;
    loop {
        let polled = env::timeout(env, POLL_TIME_MAX, backup_state(client)).await;
        let backup = polled.transpose()?.unwrap_or_default();
        if let Some(point) = request.point_in(&backup) {
            return Ok((point.clone(), backup));
        }

        if let Some(problem) = backup.problem
            && shown.as_ref() != Some(&problem.reason)
        {
            note(&format!("waiting for the point; {}: {}", problem.reason, problem.message));
            shown = Some(problem.reason);
        }
        if env.now().saturating_since(started) >= timeout {
            let message =
                format!("no recovery point was completed within {timeout:?}; the brokers keep trying");
            return Err(CommandError::timeout(message, "ottla backups status"));
        }
        env.sleep(POLL_INTERVAL).await;
    }
}

pub(super) async fn backup_state(client: &Client<Machine>) -> Result<BackupState, CommandError> {
    let responses = client.describe_remote_storage_of_all(RemoteSelection::None).await?;
    let recovery = Recovery::from_responses(responses.iter().flat_map(|(_, response)| response));
    recovery
        .map(|it| it.backup)
        .ok_or_else(|| CommandError::new("no broker describes the backup", "ottla backups status"))
}
