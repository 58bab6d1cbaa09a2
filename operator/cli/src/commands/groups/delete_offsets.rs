//! `ottla groups delete-offsets`.

use clap::Args;
use client::OffsetKind;
use env::machine::Machine;

use crate::operations::partitions::named_partitions;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::outcomes::report_outcomes;
use crate::terminal::precheck;

/// Delete a group's offsets in topics that it no longer reads.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla groups delete-offsets billing --topic orders")]
pub struct DeleteOffsets {
    #[command(flatten)]
    connect: Connect,
    /// The group's id
    group_id: String,
    /// A topic, or partitions such as orders:0,2 (not for a share group); may be repeated
    #[arg(short, long, required = true, value_name = "TOPIC[:PARTITIONS]")]
    topic: Vec<String>,
}

pub async fn run(env: Machine, args: DeleteOffsets) -> CommandResult {
    let client = args.connect.client(env)?;
    let id = &args.group_id;
    let topics = precheck::distinct(&args.topic);
    let mut partitions = named_partitions(&client, &topics).await?;
    partitions.sort();
    partitions.dedup();

    if super::offset_kind(&client, id).await? != Some(OffsetKind::Share) {
        let outcomes = client.delete_offsets(id, &partitions).await;
        return report_outcomes(
            outcomes,
            |partition| format!("offset of group {id} in {partition} deleted"),
            |_, _| None,
        );
    }

    if let Some(name) = topics.iter().find(|name| name.contains(':')) {
        let message = format!("'{name}' names partitions, but share group {id} can delete only whole topics");
        return Err(CommandError::usage(message, "ottla groups reset-offsets --help"));
    }

    let outcomes = client.delete_share_offsets(id, &topics).await;
    report_outcomes(outcomes, |topic| format!("offsets of group {id} in {topic} deleted"), |_, _| None)
}
