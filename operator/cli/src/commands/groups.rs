//! `ottla groups`: list, describe with lag, reset offsets, delete.

mod delete_offsets;
mod reset_offsets;

use std::collections::{BTreeMap, BTreeSet};

use admin::lag::overheads;
use admin::log_range::LogRange;
use admin::positions::{Positions, add_sibling_partitions};
use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};
use client::{Client, ClientError, DescribedGroup, IsolationLevel, OffsetCommit, OffsetKind, OffsetSpec};
use env::machine::Machine;
use local::shell::quote;
use model::{ErrorCode, Offset, TopicPartition};
use serde_json::json;

use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::outcomes::report_outcomes;
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::precheck;
use reset_offsets::ResetOffsets;

/// List, describe and delete groups, reset their offsets.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla groups describe billing
  ottla groups reset-offsets billing --topic orders --to-earliest")]
pub enum Groups {
    List(List),
    Describe(Describe),
    ResetOffsets(ResetOffsets),
    Delete(Delete),
    DeleteOffsets(delete_offsets::DeleteOffsets),
}

/// The states of groups of all kinds.
const STATES: [&str; 9] = [
    "PreparingRebalance",
    "CompletingRebalance",
    "Stable",
    "Dead",
    "Empty",
    "Assigning",
    "Reconciling",
    "NotReady",
    "Unknown",
];

/// List groups.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla groups list
  ottla groups list --state Empty -o wide")]
pub struct List {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Only groups in these states
    #[arg(long, value_delimiter = ',', value_parser = PossibleValuesParser::new(STATES))]
    state: Vec<String>,
}

/// Describe the committed offsets, lag and members of groups; all groups if none is named.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla groups describe billing
  ottla groups describe billing --members
  ottla groups describe billing -o json")]
pub struct Describe {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Ids of the groups
    groups: Vec<String>,
    /// Show members and their assignments instead of offsets
    #[arg(long)]
    members: bool,
}

/// Delete empty groups and their committed offsets.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla groups delete billing")]
pub struct Delete {
    #[command(flatten)]
    connect: Connect,
    /// Ids of the groups
    #[arg(required = true)]
    groups: Vec<String>,
}

pub async fn run(env: Machine, command: Groups) -> CommandResult {
    match command {
        Groups::List(args) => list(args.connect.client(env)?, args).await,
        Groups::Describe(args) => describe(args.connect.client(env)?, args).await,
        Groups::ResetOffsets(args) => reset_offsets::run(env, args).await,
        Groups::DeleteOffsets(args) => delete_offsets::run(env, args).await,
        Groups::Delete(args) => delete(args.connect.client(env)?, args).await,
    }
}

/// How a group stores its positions; `None` if it does not exist.
pub async fn offset_kind(client: &Client<Machine>, id: &str) -> Result<Option<OffsetKind>, ClientError> {
    match client.describe_any_group(id).await {
        Ok(group) => Ok((group.state != "Dead").then(|| OffsetKind::for_group_kind(group.kind))),
        // An empty id can have offsets, but cannot be described.
        Err(error)
            if matches!(error.code(), Some(ErrorCode::GroupIdNotFound | ErrorCode::InvalidGroupId)) =>
        {
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

async fn delete(client: Client<Machine>, args: Delete) -> CommandResult {
    let ids = precheck::distinct(&args.groups);
    if ids.len() > 1 {
        let problem = |(id, outcome): (String, Result<DescribedGroup, ClientError>)| match outcome {
            Err(error) => Some(CommandError::from(error)),
            Ok(group) if group.state == "Dead" => {
                Some(CommandError::new(format!("group {id} does not exist"), "ottla groups list"))
            }
            Ok(group) if !group.members.is_empty() => Some(CommandError::new(
                format!("group {id} has members; stop them first"),
                format!("ottla groups describe {} --members", quote(&id)),
            )),
            Ok(_) => None,
        };
        let described = client.describe_any_groups(&ids).await;
        precheck::fail_on(described.into_iter().filter_map(problem), "no group was deleted")?;
    }
    report_outcomes(client.delete_groups(&ids).await, |id| format!("group {id} deleted"), |_, _| None)
}

async fn list(client: Client<Machine>, args: List) -> CommandResult {
    let groups = client.list_groups(&args.state, &[]).await?;
    let rows = groups.into_iter().map(|group| Row {
        cells: vec![
            group.id.clone(),
            group.state.clone(),
            group.kind.clone(),
            group.protocol_type.clone(),
            group.coordinator.to_string(),
        ],
        json: json!({
            "group": group.id,
            "state": group.state,
            "type": group.kind,
            "protocolType": group.protocol_type,
            "coordinator": group.coordinator.0,
        }),
        name: group.id,
    });

    let view = View {
        kind: "Group",
        columns: &["GROUP", "STATE", "TYPE"],
        wide_columns: &["PROTOCOL", "COORDINATOR"],
        rows: rows.collect(),
    };
    output::print(&view, args.output)?;
    Ok(0)
}

/// A group's committed offset in a partition, and the partition's end offset.
struct Position {
    committed: Option<OffsetCommit>,
    end: Option<Offset>,
    /// Without transaction markers and aborted records.
    lag: Option<i64>,
    offset_lag: Option<i64>,
}

async fn describe(client: Client<Machine>, args: Describe) -> CommandResult {
    let ids = if args.groups.is_empty() {
        client.list_groups(&[], &[]).await?.into_iter().map(|group| group.id).collect()
    } else {
        args.groups
    };
    let mut rows = Vec::new();
    let mut unavailable = BTreeSet::new();
    let described = client.describe_any_groups(&ids).await;
    let has_tasks = described.iter().flat_map(|(_, group)| group).any(|group| group.kind == "Streams");

    for (_, outcome) in described {
        let group = outcome?;
        if group.state == "NotReady" {
            note(&format!(
                "group {} is NotReady: a source topic is missing or wrongly partitioned, or an internal topic cannot be \
                 created; the application's log names it",
                group.id
            ));
        }
        if args.members {
            rows.extend(member_rows(&group, has_tasks))
        } else {
            rows.extend(offset_rows(&group, &positions(&client, &group, &mut unavailable).await?))
        }
    }

    let view = if args.members {
        View {
            kind: "Member",
            columns: if has_tasks {
                &["GROUP", "MEMBER", "HOST", "PARTITIONS", "ASSIGNED", "ACTIVE", "STANDBY"]
            } else {
                &["GROUP", "MEMBER", "HOST", "PARTITIONS", "ASSIGNED"]
            },
            wide_columns: &["CLIENT", "INSTANCE", "STATE", "ASSIGNOR"],
            rows,
        }
    } else {
        View {
            kind: "GroupOffset",
            columns: &["GROUP", "STATE", "TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "MEMBER"],
            wide_columns: &["HOST", "CLIENT", "METADATA"],
            rows,
        }
    };
    output::print(&view, args.output)?;
    Ok(0)
}

/// The group's committed offsets, and its lag in every partition of the topics that it reads.
///
/// `unavailable` collects the partitions whose end cannot be looked up, so that each is waited for only once.
async fn positions(
    client: &Client<Machine>,
    group: &DescribedGroup,
    unavailable: &mut BTreeSet<TopicPartition>,
) -> Result<BTreeMap<TopicPartition, Position>, ClientError> {
    let positions = Positions::read(client, OffsetKind::for_group_kind(group.kind), &group.id).await?;
    for error in positions.share.values().filter_map(|offset| offset.as_ref().err()) {
        note(&format!("a start offset and lag are unknown: {error}"));
    }

    let assigned = group.members.iter().filter_map(|member| member.assignment.as_ref()).flatten();
    let mut partitions = positions.partitions().into_iter().chain(assigned).cloned().collect();
    add_sibling_partitions(client, &mut partitions).await?;

    let starts = look_up(client, &partitions, OffsetSpec::Earliest, unavailable).await;
    let ends = look_up(client, &partitions, OffsetSpec::Latest, unavailable).await;
    let range = |partition: &TopicPartition| {
        Some(LogRange { start: *starts.get(partition)?, end: *ends.get(partition)? })
    };
    let backlogs = partitions.iter().filter_map(|partition| positions.backlog(partition, range(partition)?));
    let overheads = overheads(client, backlogs.collect()).await;

    let position = |partition: TopicPartition| {
        let end = ends.get(&partition).copied();
        let span = positions.offset(&partition).zip(end);
        if let Some((from, end)) = span.filter(|(from, end)| from > end) {
            note(&format!(
                "warning: offset {from} in {partition} is beyond the end {end}, so the group may skip records; reset its offsets"
            ));
        }

        let offset_lag = match positions.share.get(&partition) {
            Some(reported) => reported.as_ref().ok().and_then(|offset| offset.lag),
            None => span.map(|(from, end)| end.0.saturating_sub(from.0).max(0)),
        };
        let position = Position {
            committed: positions.offsets.get(&partition).cloned(),
            end,
            lag: range(&partition).and_then(|range| positions.lag(&partition, range, &overheads)),
            offset_lag,
        };
        (partition, position)
    };
    Ok(partitions.into_iter().map(position).collect())
}

/// One offset of each partition that is available. The others are added to `unavailable`.
async fn look_up(
    client: &Client<Machine>,
    partitions: &BTreeSet<TopicPartition>,
    spec: OffsetSpec,
    unavailable: &mut BTreeSet<TopicPartition>,
) -> BTreeMap<TopicPartition, Offset> {
    let specs = partitions.difference(unavailable).map(|partition| (partition.clone(), spec)).collect();

    let mut offsets = BTreeMap::new();
    for (partition, outcome) in client.list_offsets(&specs, IsolationLevel::ReadUncommitted).await {
        match outcome {
            Ok(listed) => offsets.extend(listed.offset.map(|offset| (partition, offset))),
            Err(error) => {
                // A deleted topic has no end offset; its committed offsets are still shown.
                if error.code() != Some(ErrorCode::UnknownTopicOrPartition) {
                    note(&format!("the end offset and lag of {partition} are unknown: {error}"));
                }
                unavailable.insert(partition);
            }
        }
    }
    offsets
}

fn text<T: std::fmt::Display>(value: Option<T>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

fn offset_rows(group: &DescribedGroup, positions: &BTreeMap<TopicPartition, Position>) -> Vec<Row> {
    let mut owners = BTreeMap::new();
    for member in &group.members {
        for partition in member.assignment.iter().flatten() {
            owners.entry(partition).or_insert_with(Vec::new).push(member);
        }
    }

    let row = |(partition, position): (&TopicPartition, &Position)| {
        let members = owners.get(partition).map_or(&[][..], Vec::as_slice);
        let member = members.first();
        let others = if members.len() > 1 { format!(",+{}", members.len() - 1) } else { String::new() };
        let committed = position.committed.as_ref();
        Row {
            name: format!("{}/{partition}", group.id),
            cells: vec![
                group.id.clone(),
                group.state.clone(),
                partition.topic.clone(),
                partition.partition.to_string(),
                text(committed.map(|commit| commit.offset)),
                text(position.end),
                text(position.lag),
                text(member.map(|member| &member.id)) + &others,
                text(member.map(|member| &member.client_host)),
                text(member.map(|member| &member.client_id)),
                text(committed.map(|commit| &commit.metadata).filter(|metadata| !metadata.is_empty())),
            ],
            json: json!({
                "group": group.id,
                "state": group.state,
                "topic": partition.topic,
                "partition": partition.partition.0,
                "committedOffset": committed.map(|commit| commit.offset.0),
                "committedLeaderEpoch": committed.map(|commit| commit.leader_epoch.0).filter(|epoch| *epoch >= 0),
                "metadata": committed.map(|commit| commit.metadata.clone()),
                "endOffset": position.end.map(|end| end.0),
                "lag": position.lag,
                "offsetLag": position.offset_lag,
                "type": group.kind,
                "members": members.iter().map(|member| &member.id).collect::<Vec<_>>(),
                "member": member.map(|member| member.id.clone()),
                "host": member.map(|member| member.client_host.clone()),
                "clientId": member.map(|member| member.client_id.clone()),
            }),
        }
    };
    positions.iter().map(row).collect()
}

fn member_rows(group: &DescribedGroup, has_tasks: bool) -> Vec<Row> {
    let row = |member: &client::DescribedMember| {
        let assigned = member.assignment.as_deref().unwrap_or_default();
        let tasks = member.tasks.as_ref();
        let mut cells = vec![
            group.id.clone(),
            member.id.clone(),
            member.client_host.clone(),
            text(member.assignment.as_ref().map(Vec::len)),
            join(assigned),
        ];
        if has_tasks {
            cells.extend([tasks.map(|it| join(&it.active)), tasks.map(|it| join(&it.standby))].map(text));
        }

        cells.extend([
            member.client_id.clone(),
            text(member.instance_id.as_ref()),
            group.state.clone(),
            group.assignor.clone(),
        ]);
        Row {
            name: format!("{}/{}", group.id, member.id),
            cells,
            json: json!({
                "group": group.id,
                "state": group.state,
                "assignor": group.assignor,
                "member": member.id,
                "instanceId": member.instance_id,
                "clientId": member.client_id,
                "host": member.client_host,
                "type": group.kind,
                "processId": tasks.map(|it| &it.process_id),
                "activeTasks": tasks.map(|it| &it.active),
                "standbyTasks": tasks.map(|it| &it.standby),
                "assigned": assigned.iter().map(|partition| {
                    json!({"topic": partition.topic, "partition": partition.partition.0})
                }).collect::<Vec<_>>(),
            }),
        }
    };
    group.members.iter().map(row).collect()
}
