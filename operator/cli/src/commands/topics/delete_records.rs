//! `ottla topics delete-records`: shows the new start offsets of partitions, and sets them with `--execute`.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use client::{Client, ConfigResource, OffsetSpec};
use env::Env;
use env::machine::Machine;
use local::shell::quote;
use model::{Offset, TimestampMs, TopicPartition};
use serde_json::json;

use crate::operations::internal_topics;
use crate::operations::log_range::{self, LogRange};
use crate::operations::partitions::named_partitions;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View, counted};
use crate::terminal::{precheck, time};

const COMMAND: &str = "ottla topics delete-records";
const NOTHING_DELETED: &str = "no record was deleted";

/// Delete the oldest records of partitions. Without --execute, this is a dry run.
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("bound").required(true))]
#[command(after_help = "Examples:
  ottla topics delete-records orders --before-time -7d
  ottla topics delete-records orders:0 --before-offset 1000 --execute
  ottla topics delete-records orders --all --execute")]
pub struct DeleteRecords {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Topics, or specific partitions such as orders:0,2
    #[arg(required = true, value_name = "TOPIC[:PARTITIONS]")]
    partitions: Vec<String>,
    /// The records before this offset, which becomes the start offset
    #[arg(long, group = "bound", value_name = "OFFSET", allow_hyphen_values = true, value_parser = offset)]
    before_offset: Option<Offset>,
    /// The records before the first one at or after this time, such as 2026-11-22T18:00:00Z, 1795370400 or -7d
    #[arg(long, group = "bound", value_name = "TIME", allow_hyphen_values = true)]
    before_time: Option<String>,
    /// All records
    #[arg(long, group = "bound")]
    all: bool,
    /// Delete the records instead of only showing the new start offsets
    #[arg(long)]
    execute: bool,
    /// Do not ask on a terminal before deleting records of an internal topic
    #[arg(long)]
    yes: bool,
}

fn offset(text: &str) -> Result<Offset, String> {
    let offset = text.parse().ok().filter(|offset| *offset >= 0).map(Offset);
    offset.ok_or_else(|| "write an offset of 0 or more, or --all for all records".to_owned())
}

/// A partition's offsets, and its start offset after the deletion.
#[derive(Clone, Copy)]
struct Deletion {
    range: LogRange,
    new_start: Offset,
}

pub async fn run(env: Machine, args: DeleteRecords) -> CommandResult {
    let now = env.wall_clock();
    let read_time = |text| time::read_option(COMMAND, "--before-time", text, now);
    let time = args.before_time.as_deref().map(read_time).transpose()?;
    if time.is_some_and(|time| time > now) {
        return Err(CommandError::usage(
            "--before-time is in the future; to delete all records, use --all",
            "",
        ));
    }

    let client = args.connect.client(env)?;
    let partitions = named_partitions(&client, &args.partitions).await?;
    let topics: BTreeSet<&str> = partitions.iter().map(|partition| partition.topic.as_str()).collect();
    check_cleanup_policy(&client, &topics).await?;
    for topic in &topics {
        if let Some(refusal) = admin::policies::deletion_refusal(&client, topic).await {
            return Err(CommandError::new(refusal, "ottla configs describe broker default"));
        }
    }

    let mut plan = plan(&client, &partitions, args.before_offset, time).await?;
    let question = (args.execute && !args.yes).then_some("Delete the records?");
    if internal_topics::is_deletion_declined(&client, topics, question).await {
        return Err(CommandError::new(NOTHING_DELETED, ""));
    }

    let changed = plan.iter().filter(|(_, deletion)| deletion.new_start > deletion.range.start);
    let before: BTreeMap<_, _> =
        changed.map(|(partition, one)| (partition.clone(), Some(one.new_start))).collect();
    let mut errors = Vec::new();
    if args.execute {
        for (partition, outcome) in client.delete_records(&before).await {
            if let Err(error) = outcome {
                plan.remove(&partition);
                errors.push(error);
            }
        }
    }

    output::print(&view(&plan, args.execute), args.output)?;
    let done = format!("deleted records in {}", counted(before.len() - errors.len(), "partition"));
    precheck::fail_on(errors, &done)?;
    note(match (before.is_empty(), args.execute) {
        (true, _) => "there is no record to delete",
        (false, true) => &done,
        (false, false) => "nothing was changed; add --execute to delete the records, which cannot be undone",
    });
    Ok(0)
}

/// Brokers refuse to delete the records of a topic that is only compacted, and a dry run must say so too.
async fn check_cleanup_policy(client: &Client<Machine>, topics: &BTreeSet<&str>) -> Result<(), CommandError> {
    let resources: Vec<ConfigResource> = topics.iter().map(|topic| ConfigResource::topic(*topic)).collect();
    let described = client
        .describe_configs(
            &resources,
            Some(&["cleanup.policy".to_owned()]),
            /* with_documentation */ false,
        )
        .await;
    let problems = described.into_iter().filter_map(|(resource, entries)| {
        let policy = entries.ok()?.pop()?.value?;
        (policy.contains("compact") && !policy.contains("delete")).then(|| {
            let message =
                format!("{resource} has cleanup.policy={policy}, which does not allow deleting records");
            let next = format!("ottla configs describe topic {} --all", quote(&resource.name));
            CommandError::new(message, next)
        })
    });
    precheck::fail_on(problems, NOTHING_DELETED)
}

/// Without an offset and a time, all records are deleted. An offset beyond the end is refused, not taken for that.
async fn plan(
    client: &Client<Machine>,
    partitions: &[TopicPartition],
    offset: Option<Offset>,
    time: Option<TimestampMs>,
) -> Result<BTreeMap<TopicPartition, Deletion>, CommandError> {
    // Before the lookup by time, so that a record that arrives in between is never deleted for its age.
    let ranges = log_range::ranges(client, partitions).await?;
    let at_time = match time {
        Some(time) => log_range::look_up(client, partitions, OffsetSpec::At(time)).await?,
        None => BTreeMap::new(),
    };
    let beyond = ranges.iter().filter_map(|(partition, LogRange { end, .. })| {
        let offset = offset.filter(|offset| offset > end)?;
        let message = format!("partition {partition} ends at offset {end}, before --before-offset {offset}");
        Some(CommandError::new(message, format!("ottla topics offsets {}", quote(&partition.topic))))
    });
    precheck::fail_on(beyond, NOTHING_DELETED)?;

    let deletion = |(partition, range): (TopicPartition, LogRange)| {
        let desired = offset.or(at_time.get(&partition).copied().flatten()).unwrap_or(range.end);
        (partition, Deletion { range, new_start: range.nearest(desired).offset })
    };
    Ok(ranges.into_iter().map(deletion).collect())
}

fn view(plan: &BTreeMap<TopicPartition, Deletion>, is_executed: bool) -> View {
    let row = |(partition, Deletion { range, new_start }): (&TopicPartition, &Deletion)| Row {
        name: partition.to_string(),
        cells: vec![
            partition.topic.clone(),
            partition.partition.to_string(),
            range.start.to_string(),
            new_start.to_string(),
            range.end.to_string(),
        ],
        json: json!({
            "topic": partition.topic,
            "partition": partition.partition.0,
            "startOffset": range.start.0,
            "newStartOffset": new_start.0,
            "endOffset": range.end.0,
            "executed": is_executed,
        }),
    };
    let columns = &["TOPIC", "PARTITION", "START", "NEW-START", "END"];
    View { kind: "RecordDeletion", columns, wide_columns: &[], rows: plan.iter().map(row).collect() }
}
