//! `ottla backups release`: ends the holds on the retention of restored topics.

use clap::Args;
use env::machine::Machine;
use serde_json::json;

use super::manage::failure;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View};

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

pub(super) async fn run(env: Machine, args: Release) -> CommandResult {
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
