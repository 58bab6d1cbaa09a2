//! `ottla backups status`: the backup and the restore, as the brokers report them.

use admin::backup::{self, State};
use clap::Args;
use client::{Recovery, RemoteSelection};
use env::machine::Machine;
use serde_json::json;

use crate::operations::bucket::problem::broker_problem;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};

/// Show a cluster's newest recovery point, the progress of its restores, and its retention holds. Exits with 3 unless the state is Ready or Drill, and no topic's restore is stalled.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla backups status
  ottla backups status -o json")]
pub struct Status {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
}

pub(super) async fn run(env: Machine, args: Status) -> CommandResult {
    let responses = args.connect.client(env)?.describe_remote_storage_of_all(RemoteSelection::None).await?;
    let recovery = Recovery::from_responses(responses.iter().flat_map(|(_, it)| it));
    let for_broker = responses.iter().find_map(|(id, it)| Some((id, broker_problem(it)?)));
    let (state, message) = match (recovery.as_ref().map(backup::state), for_broker) {
        (Some((state @ State::Restoring, message)), _) | (Some((state, message)), None) => {
            (state.name().to_owned(), message)
        }
        (_, Some((id, problem))) => (problem.reason, format!("broker {id}: {}", problem.message)),
        (None, None) => ("Unknown".to_owned(), "no broker is active".to_owned()),
    };
    let mut json = recovery.as_ref().map_or(json!({}), backup::to_json);
    json["state"] = json!(state);
    json["message"] = json!(message);
    let topic_lines = recovery.as_ref().map(backup::topic_restore_lines).unwrap_or_default();
    let Recovery { backup, restore, topic_restores, retention_holds, .. } = recovery.unwrap_or_default();
    let warning = restore.as_ref().and_then(|restore| restore.warning.clone());
    let inconsistency = backup::inconsistency_line(&backup);
    let cells = vec![
        state.clone(),
        join(backup.point.as_ref().map(|point| &point.name)),
        join(backup.point.and(backup.age).map(backup::format_age)),
        join(restore.as_ref().map(|restore| &restore.phase)),
        join(restore.and_then(|restore| restore.point).map(|point| point.name)),
        join(backup.verified_point.and(backup.verified_age).map(backup::format_age)),
    ];
    let columns = &["STATE", "POINT", "AGE", "RESTORE", "RESTORED-FROM", "VERIFIED-AGE"];
    let rows = vec![Row { name: state.clone(), cells, json }];
    output::print(&View { kind: "BackupStatus", columns, wide_columns: &[], rows }, args.output)?;
    note(&message);
    topic_lines.iter().for_each(|line| note(line));
    retention_holds.iter().for_each(|hold| note(&backup::retention_hold_line(hold)));
    backup.erasure.iter().flat_map(backup::erasure_lines).for_each(|line| note(&line));
    for warning in [warning, backup.warning, inconsistency].into_iter().flatten() {
        note(&format!("warning: {warning}"));
    }

    let is_healthy = [State::Ready, State::Drill].iter().any(|it| it.name() == state);
    let is_stalled = topic_restores.iter().any(|restore| restore.fault().is_some());
    Ok(if is_healthy && !is_stalled { 0 } else { DIFFERENT })
}
