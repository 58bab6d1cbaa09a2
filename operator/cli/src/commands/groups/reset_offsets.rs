//! `ottla groups reset-offsets`: shows a group's new offsets, and commits them with `--execute`.

use std::collections::BTreeMap;

use admin::positions::Positions;
use admin::reset::{ResetTo, bounds, new_offset};
use clap::Args;
use client::{Client, OffsetCommit, OffsetKind};
use env::Env;
use env::machine::Machine;
use local::shell::quote;
use model::{ErrorCode, TopicPartition};
use serde_json::json;

use crate::operations::log_range;
use crate::operations::partitions::named_partitions;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::outcomes::report_outcomes;
use crate::terminal::output::{self, OutputArgs, Row, View, counted};
use crate::terminal::time;

/// Reset a group's committed offsets. Without --execute, this is a dry run.
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("target").required(true))]
#[command(group = clap::ArgGroup::new("scope").required(true))]
#[command(after_help = "Examples:
  ottla groups reset-offsets billing --topic orders --to-earliest
  ottla groups reset-offsets billing --topic orders:0,2 --shift-by -100 --execute
  ottla groups reset-offsets billing --all-topics --to-datetime 2026-11-22T18:00:00Z --execute")]
pub struct ResetOffsets {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The group's id
    group_id: String,
    /// A topic, or specific partitions such as orders:0,2; may be repeated
    #[arg(short, long, group = "scope", value_name = "TOPIC[:PARTITIONS]")]
    topic: Vec<String>,
    /// All topics for which the group has committed offsets
    #[arg(long, group = "scope")]
    all_topics: bool,
    /// To the earliest offset
    #[arg(long, group = "target")]
    to_earliest: bool,
    /// To the latest offset
    #[arg(long, group = "target")]
    to_latest: bool,
    /// To an offset, or to the nearest one that the partition has
    #[arg(long, group = "target", value_name = "OFFSET", allow_hyphen_values = true)]
    #[arg(value_parser = clap::value_parser!(i64).range(0..))]
    to_offset: Option<i64>,
    /// To the first record at or after this time, such as 2026-11-22T18:00:00Z, 1795370400 or -1h
    #[arg(long, group = "target", value_name = "TIME", allow_hyphen_values = true)]
    to_datetime: Option<String>,
    /// Shift by this many records; a negative number shifts back
    #[arg(long, group = "target", value_name = "N", allow_hyphen_values = true)]
    shift_by: Option<i64>,
    /// Create the group as a share group if it does not exist
    #[arg(long)]
    share: bool,
    /// Commit the new offsets instead of only showing them
    #[arg(long)]
    execute: bool,
}

pub async fn run(env: Machine, args: ResetOffsets) -> CommandResult {
    let now = env.wall_clock();
    let client = args.connect.client(env)?;
    let to = match (&args.to_datetime, args.to_offset, args.shift_by) {
        (Some(text), ..) => {
            ResetTo::Time(time::read_option("ottla groups reset-offsets", "--to-datetime", text, now)?)
        }
        (_, Some(offset), _) => ResetTo::Offset(offset),
        (_, _, Some(by)) => ResetTo::ShiftBy(by),
        _ if args.to_earliest => ResetTo::Earliest,
        _ => ResetTo::Latest,
    };

    let kind = match crate::commands::groups::offset_kind(&client, &args.group_id).await? {
        Some(OffsetKind::Committed) if args.share => {
            let message =
                format!("group {} is not a share group; omit --share, or use another id", args.group_id);
            return Err(CommandError::new(message, "ottla groups list"));
        }
        None if args.share => OffsetKind::Share,
        kind => kind.unwrap_or(OffsetKind::Committed),
    };

    let current = match Positions::read(&client, kind, &args.group_id).await {
        Err(error) if args.share && error.code() == Some(ErrorCode::GroupIdNotFound) => Positions::default(),
        current => current?,
    };
    let partitions = partitions(&client, &args, current.partitions().into_iter()).await?;
    current.require_known(&partitions)?;

    if partitions.is_empty() {
        let message = format!(
            "group {} has no committed offsets; check its id, or name topics with --topic",
            args.group_id
        );
        return Err(CommandError::new(message, "ottla groups list"));
    }

    let bounds = bounds(&client, &partitions, &current.offsets, to).await?;
    let positions =
        bounds.iter().filter_map(|(partition, bounds)| Some((partition.clone(), new_offset(to, *bounds)?)));
    let offsets = log_range::report(positions.collect());
    let plan: BTreeMap<TopicPartition, OffsetCommit> =
        offsets.into_iter().map(|(partition, offset)| (partition, offset.into())).collect();

    if let count @ 1.. = bounds.len() - plan.len() {
        note(&format!(
            "warning: --shift-by leaves out {} in which group {} has no committed offset",
            counted(count, "partition"),
            args.group_id
        ));
    }

    let row = |(partition, commit): (&TopicPartition, &OffsetCommit)| {
        let before = bounds.get(partition).and_then(|bounds| bounds.committed);
        Row {
            name: format!("{}/{partition}", args.group_id),
            cells: vec![
                args.group_id.clone(),
                partition.topic.clone(),
                partition.partition.to_string(),
                before.map_or_else(|| "-".to_owned(), |offset| offset.to_string()),
                commit.offset.to_string(),
            ],
            json: json!({
                "group": args.group_id,
                "topic": partition.topic,
                "partition": partition.partition.0,
                "committedOffset": before.map(|offset| offset.0),
                "newOffset": commit.offset.0,
                "executed": args.execute,
            }),
        }
    };

    let view = View {
        kind: "OffsetReset",
        columns: &["GROUP", "TOPIC", "PARTITION", "COMMITTED", "NEW"],
        wide_columns: &[],
        rows: plan.iter().map(row).collect(),
    };

    if args.execute {
        let mut outcomes = client.set_group_offsets(kind, &args.group_id, &plan).await;
        outcomes.retain(|(_, outcome)| outcome.is_err());
        // A group with members rejects every partition for the same reason.
        if let Some((_, Err(error))) = outcomes.first()
            && error.code() == Some(ErrorCode::UnknownMemberId)
        {
            outcomes.truncate(1);
        }
        report_outcomes(outcomes, |_| String::new(), |_, _| None)
            .map_err(|failure| explain_commit_failure(failure, &args.group_id))?;
    }

    output::print(&view, args.output)?;
    if !args.execute {
        note("nothing was changed; add --execute to reset the offsets");
        let described = client.describe_any_groups(std::slice::from_ref(&args.group_id)).await;
        let member_count: usize =
            described.iter().flat_map(|(_, g)| g).map(|group| group.members.len()).sum();
        if member_count > 0 {
            note(&format!("--execute will fail while the group has members; it has {member_count} now"));
        }
    }
    Ok(0)
}

/// Explains the error codes with which the coordinator rejects a commit for a group that has members.
fn explain_commit_failure(failure: CommandError, group: &str) -> CommandError {
    let codes = ["UNKNOWN_MEMBER_ID", "ILLEGAL_GENERATION", "REBALANCE_IN_PROGRESS", "NON_EMPTY_GROUP"];
    if !codes.iter().any(|code| failure.message.contains(code)) {
        return failure;
    }
    let message = format!("group {group} has members; stop them first ({})", failure.message);
    CommandError { message, next: format!("ottla groups describe {} --members", quote(group)), ..failure }
}

/// The partitions in scope.
async fn partitions(
    client: &Client<Machine>,
    args: &ResetOffsets,
    committed: impl Iterator<Item = &TopicPartition>,
) -> Result<Vec<TopicPartition>, CommandError> {
    if args.all_topics {
        return Ok(committed.cloned().collect());
    }
    named_partitions(client, &args.topic).await
}
