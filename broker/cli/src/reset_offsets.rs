//! `ottla groups reset-offsets`: shows a group's new offsets, and commits them with `--execute`.

use std::collections::BTreeMap;

use clap::Args;
use client::{Client, OffsetCommit, OffsetSpec};
use env::Env;
use env::machine::Machine;
use model::{ErrorCode, Offset, TimestampMs, TopicPartition};
use serde_json::json;

use crate::connect::Connect;
use crate::failure::{Failure, Outcome, note};
use crate::log_range::{self, LogRange, Position};
use crate::output::{self, OutputArgs, Row, View, counted};
use crate::shell::quote;
use crate::time;
use crate::topics::{named_partitions, report_outcomes};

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
    /// Commit the new offsets instead of only showing them
    #[arg(long)]
    execute: bool,
}

/// The offset to reset to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ResetTo {
    Earliest,
    Latest,
    Offset(i64),
    Time(TimestampMs),
    ShiftBy(i64),
}

/// The offsets of a partition from which the new offset is computed.
#[derive(Clone, Copy, Debug, Default)]
struct Bounds {
    committed: Option<Offset>,
    range: LogRange,
    /// The first offset at or after the requested time, if there is one.
    at_time: Option<Offset>,
}

/// The new offset, clamped to the log. `None` if there is no committed offset to shift.
fn new_offset(to: ResetTo, Bounds { committed, range, at_time }: Bounds) -> Option<Position> {
    Some(match to {
        ResetTo::Earliest => range.start.into(),
        ResetTo::Latest => range.end.into(),
        ResetTo::Offset(offset) => range.nearest(Offset(offset)),
        ResetTo::Time(_) => range.at_time(at_time),
        ResetTo::ShiftBy(by) => range.nearest(Offset(committed?.0.saturating_add(by))),
    })
}

pub async fn run(env: Machine, args: ResetOffsets) -> Outcome {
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
    let committed = client.fetch_offsets(&args.group_id, None).await?;
    let partitions = partitions(&client, &args, committed.keys()).await?;
    if partitions.is_empty() {
        let message = format!(
            "group {} has no committed offsets; check its id, or name topics with --topic",
            args.group_id
        );
        return Err(Failure::new(message, "ottla groups list"));
    }
    let bounds = bounds(&client, &partitions, &committed, to).await?;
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
        let mut outcomes = client.commit_offsets(&args.group_id, &plan).await;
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
        let described = client.describe_groups(std::slice::from_ref(&args.group_id)).await;
        let member_count: usize =
            described.iter().flat_map(|(_, g)| g).map(|group| group.members.len()).sum();
        if member_count > 0 {
            note(&format!("--execute will fail while the group has members; it has {member_count} now"));
        }
    }
    Ok(0)
}

/// Explains the error codes with which the coordinator rejects a commit for a group that has members.
fn explain_commit_failure(failure: Failure, group: &str) -> Failure {
    let codes = ["UNKNOWN_MEMBER_ID", "ILLEGAL_GENERATION", "REBALANCE_IN_PROGRESS"];
    if !codes.iter().any(|code| failure.message.contains(code)) {
        return failure;
    }
    let message = format!("group {group} has members; stop them first ({})", failure.message);
    Failure { message, next: format!("ottla groups describe {} --members", quote(group)), ..failure }
}

/// The partitions in scope.
async fn partitions(
    client: &Client<Machine>,
    args: &ResetOffsets,
    committed: impl Iterator<Item = &TopicPartition>,
) -> Result<Vec<TopicPartition>, Failure> {
    if args.all_topics {
        return Ok(committed.cloned().collect());
    }
    named_partitions(client, &args.topic).await
}

async fn bounds(
    client: &Client<Machine>,
    partitions: &[TopicPartition],
    committed: &BTreeMap<TopicPartition, OffsetCommit>,
    to: ResetTo,
) -> Result<BTreeMap<TopicPartition, Bounds>, Failure> {
    let at_time = match to {
        ResetTo::Time(time) => log_range::look_up(client, partitions, OffsetSpec::At(time)).await?,
        _ => BTreeMap::new(),
    };
    let bounds = |(partition, range): (TopicPartition, LogRange)| {
        let committed = committed.get(&partition).map(|commit| commit.offset);
        let at_time = at_time.get(&partition).copied().flatten();
        (partition, Bounds { committed, range, at_time })
    };
    Ok(log_range::ranges(client, partitions).await?.into_iter().map(bounds).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_offsets_stay_within_the_log() {
        let bounds = Bounds {
            committed: Some(Offset(50)),
            range: LogRange { start: Offset(10), end: Offset(100) },
            at_time: Some(Offset(70)),
        };
        for (to, expected) in [
            (ResetTo::Earliest, 10),
            (ResetTo::Latest, 100),
            (ResetTo::Offset(42), 42),
            (ResetTo::Offset(5), 10),
            (ResetTo::Offset(500), 100),
            (ResetTo::Time(TimestampMs(0)), 70),
            (ResetTo::ShiftBy(-10), 40),
            (ResetTo::ShiftBy(-100), 10),
            (ResetTo::ShiftBy(i64::MAX), 100),
        ] {
            assert_eq!(new_offset(to, bounds).unwrap().offset, Offset(expected), "{to:?}");
        }
        let late = Bounds { at_time: None, committed: None, ..bounds };
        assert_eq!(new_offset(ResetTo::Time(TimestampMs(0)), late).unwrap().offset, Offset(100));
        assert_eq!(new_offset(ResetTo::ShiftBy(1), late), None);
    }
}
