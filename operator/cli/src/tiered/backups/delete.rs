//! `ottla backups delete`: deletes recovery points, so that deleted records leave the bucket too.

use std::time::Duration;

use clap::Args;
use client::Client;
use env::{Env, machine::Machine};
use model::TimestampMs;
use serde_json::json;

use super::create::{backup_state, write_point};
use super::manage::failure;
use crate::connect::Connect;
use crate::failure::{Failure, Outcome, note};
use crate::output::{self, OutputArgs, Row, View, counted};
use crate::time::{format_time, parse_duration, read_option};

const COMMAND: &str = "ottla backups delete";

/// Delete recovery points, and with them the records that only they still have. Without --execute it only lists them.
#[derive(Debug, Args)]
#[command(after_help = "A running backup keeps one point, so --before writes a new one first if necessary.

Examples:
  ottla backups delete --before now
  ottla backups delete 20270131T120000Z-0123456789ab --execute")]
pub struct Delete {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The name of one point
    #[arg(required_unless_present = "before", value_parser = parse_name)]
    point: Option<String>,
    /// All points before this time, such as now or 2027-01-31T12:00:00Z
    #[arg(long, value_name = "TIME", conflicts_with = "point", allow_hyphen_values = true)]
    before: Option<String>,
    /// Delete them. This cannot be undone
    #[arg(long)]
    execute: bool,
    /// How long to wait for a new point
    #[arg(long, default_value = "10m", value_parser = parse_duration, value_name = "DURATION")]
    timeout: Duration,
}

fn parse_name(text: &str) -> Result<String, &'static str> {
    if remote::is_point_name(text) {
        Ok(text.to_owned())
    } else {
        Err("give a name from 'ottla backups list', or a time with --before")
    }
}

pub(super) async fn run(env: Machine, args: Delete) -> Outcome {
    let cutoff = args.before.as_deref().map(|text| read_cutoff(text, env.wall_clock())).transpose()?;
    let selection = match cutoff {
        Some(cutoff) => format_time(cutoff).replace(".000Z", "Z"),
        None => args.point.expect("either a point or a time is required"),
    };

    let client = args.connect.client(env)?;
    let mut names = client.deletable_recovery_points(&selection).await.map_err(failure)?;
    if args.execute {
        if let Some(cutoff) = cutoff {
            require_point_after(&client, cutoff, args.timeout).await?;
        }
        names = client.delete_recovery_points(&selection).await.map_err(failure)?;
    }

    let state = if args.execute { "Deleted" } else { "Selected" };
    let rows = names.iter().map(|name| Row {
        name: name.clone(),
        cells: vec![name.clone(), state.to_owned()],
        json: json!({"point": name, "state": state}),
    });
    let view =
        View { kind: "RecoveryPoint", columns: &["POINT", "STATE"], wide_columns: &[], rows: rows.collect() };
    output::print(&view, args.output)?;

    let count = counted(names.len(), "recovery point");
    if args.execute {
        note(&format!(
            "deleted {count}; the brokers now delete the objects that no other point and no log needs"
        ));
    } else {
        note(&format!("nothing was deleted; add --execute to delete {count}"));
    }
    Ok(0)
}

/// The time, rounded up to the whole seconds that the names of points have.
fn read_cutoff(text: &str, now: TimestampMs) -> Result<TimestampMs, Failure> {
    let time = read_option(COMMAND, "--before", text, now)?;
    if time > now {
        let message =
            format!("--before '{text}' is in the future; to delete all points so far, use --before now");
        return Err(Failure::usage(message, format!("{COMMAND} --help")));
    }
    Ok(TimestampMs((time.0 + 999) / 1000 * 1000))
}

/// Makes sure that a running backup still has a point after the deletion.
async fn require_point_after(
    client: &Client<Machine>,
    cutoff: TimestampMs,
    timeout: Duration,
) -> Result<(), Failure> {
    let mut backup = backup_state(client).await?;
    if !backup.is_enabled {
        return Ok(());
    }

    if backup.point.as_ref().is_none_or(|point| point.time < cutoff) {
        let early_ms = (cutoff.0 - client.env().wall_clock().0).max(0);
        client.env().sleep(Duration::from_millis(early_ms.unsigned_abs())).await;
        (_, backup) = write_point(client, timeout).await?;
    }

    if backup.lacking_partition_count > 0 {
        note(
            "warning: the newest point keeps the earlier records of unavailable partitions; see 'ottla backups status'",
        );
    }
    Ok(())
}
