//! `ottla backups pin`, `unpin` and `release`, and what all commands share that change a running cluster's backup.

use clap::Args;
use client::ClientError;
use env::machine::Machine;
use remote::PinError;
use serde_json::json;

use super::naming::parse_point;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View};

/// Keep a recovery point under a name, until it is unpinned. A restore accepts pin:NAME as its point.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla backups pin before-upgrade
  ottla backups pin end-of-january --point 2027-02-01T00:00:00Z")]
pub struct Pin {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The name of the pin
    #[arg(value_parser = parse_pin)]
    name: String,
    /// A point's name, pin or time as 'ottla backups list' shows it, or a time such as 2027-01-31T12:00:00Z for the newest point before it
    #[arg(long, default_value = "latest", value_parser = parse_point)]
    point: String,
}

/// Remove a pin. Its recovery point then expires like any other, which may be at once.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla backups unpin before-upgrade")]
pub struct Unpin {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The name of the pin
    name: String,
}

/// Let retention delete restored records. A restore holds the retention of each topic that would lose records at once.
#[derive(Debug, Args)]
#[command(
    after_help = "A hold also ends when the topic's retention is raised enough to keep the restored records, or after
the cluster's spec.remoteStorage.retentionHoldSeconds.

Examples:
  ottla backups release clicks
  ottla backups release --all"
)]
pub struct Release {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The topics to release
    #[arg(value_name = "TOPIC", required_unless_present = "all")]
    topics: Vec<String>,
    /// Release all topics
    #[arg(long, conflicts_with = "topics")]
    all: bool,
}

pub(super) fn parse_pin(text: &str) -> Result<String, PinError> {
    // That is a point in the wrong place, and the newest would be pinned under its name.
    if remote::is_point_name(text) {
        return Err(PinError::NameOfPoint);
    }
    if remote::is_pin_name(text) { Ok(text.to_owned()) } else { Err(PinError::InvalidName) }
}

/// The failure of a ManageBackup request.
pub(super) fn failure(error: ClientError) -> CommandError {
    if matches!(error, ClientError::Unsupported { .. }) {
        return CommandError::new("this command needs brokers of Ottla 0.4.0 or later", "ottla status");
    }
    CommandError::from(error)
        .with_needed_right("this needs Alter on the cluster", "--operation Alter --cluster")
}

pub(super) async fn pin(env: Machine, args: Pin) -> CommandResult {
    let client = args.connect.client(env)?;
    let point = client.pin_recovery_point(&args.point, &args.name).await.map_err(failure)?;
    print_pin(&args.name, &point, "Pinned", args.output)
}

pub(super) async fn unpin(env: Machine, args: Unpin) -> CommandResult {
    let client = args.connect.client(env)?;
    let pin = args.name.strip_prefix("pin:").unwrap_or(&args.name);
    let Some(point) = client.unpin_recovery_point(pin).await.map_err(failure)? else {
        let message = format!("the bucket has no pin {:?}; 'ottla backups list' shows the pins", args.name);
        return Err(CommandError::new(message, ""));
    };
    print_pin(pin, &point, "Unpinned", args.output)
}

fn print_pin(pin: &str, point: &str, state: &str, output: OutputArgs) -> CommandResult {
    let row = Row {
        name: pin.to_owned(),
        cells: [pin, point, state].map(str::to_owned).into(),
        json: json!({"pin": pin, "point": point, "state": state}),
    };
    let columns = &["PIN", "POINT", "STATE"];
    output::print(&View { kind: "RecoveryPointPin", columns, wide_columns: &[], rows: vec![row] }, output)?;
    Ok(0)
}

pub(super) async fn release(env: Machine, args: Release) -> CommandResult {
    let client = args.connect.client(env)?;
    let released = client.release_retention(&args.topics).await.map_err(failure)?;

    for topic in args.topics.iter().filter(|topic| !released.contains(topic)) {
        note(&format!("the retention of {topic} was not held"));
    }
    if args.all && released.is_empty() {
        note("no topic's retention is held");
    }

    let rows = released.into_iter().map(|topic| Row {
        cells: vec![topic.clone(), "Released".to_owned()],
        json: json!({"topic": topic, "state": "Released"}),
        name: topic,
    });
    let view =
        View { kind: "RetentionHold", columns: &["TOPIC", "STATE"], wide_columns: &[], rows: rows.collect() };
    output::print(&view, args.output)?;
    Ok(0)
}
