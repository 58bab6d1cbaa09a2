//! `kafka-consumer-groups --describe`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use client::{Client, DescribedGroup, DescribedMember, IsolationLevel, OffsetSpec};
use env::machine::Machine;
use model::{NodeId, Offset, TopicPartition};

use super::{NAME_WIDTH, Options, print_error, width_of};
use crate::compat::scripts::{Error, joined, print};
use crate::terminal::failure::note;

const MISSING: &str = "-";

/// A column's header, and its width.
enum Column {
    /// A longer cell shifts the rest of its line.
    Fixed(&'static str, usize),
    /// As wide as its longest cell, and at least this.
    Growing(&'static str, usize),
    Hidden,
}

use Column::{Fixed, Growing, Hidden};

fn only_if(is_shown: bool, column: Column) -> Column {
    if is_shown { column } else { Hidden }
}

/// A table after an empty line. `end` follows the last cell of each line.
fn table<const N: usize>(columns: [Column; N], rows: &[[String; N]], end: &str) -> String {
    let shown = columns.iter().enumerate().filter_map(|(index, column)| match column {
        Fixed(header, width) => Some((index, *header, *width)),
        Growing(header, least) => {
            Some((index, *header, width_of(rows.iter().map(|row| row[index].as_str()), *least)))
        }
        Hidden => None,
    });

    let shown: Vec<(usize, &str, usize)> = shown.collect();
    let line = |row: Option<&[String; N]>| {
        let cells = shown
            .iter()
            .map(|(index, header, width)| format!("{:width$}", row.map_or(*header, |row| &row[*index])));
        format!("{}{end}\n", joined(cells, " "))
    };
    format!("\n{}{}", line(None), rows.iter().map(|row| line(Some(row))).collect::<String>())
}

fn cell<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| MISSING.to_owned(), |value| value.to_string())
}

pub async fn run(client: &Client<Machine>, options: &Options, mut ids: Vec<String>) -> Result<(), Error> {
    ids.sort();
    let groups = client.describe_groups(&ids).await;
    let groups: Vec<DescribedGroup> = groups.into_iter().map(|(_, group)| group).collect::<Result<_, _>>()?;
    for group in &groups {
        match group.state.as_str() {
            "Dead" => {
                print_error(&format!("Consumer group '{}' does not exist.", group.id));
                continue;
            }
            "Empty" => note(&format!("\nConsumer group '{}' has no active members.", group.id)),
            "Stable" => {}
            _ => note(&format!("\nWarning: Consumer group '{}' is rebalancing.", group.id)),
        }
        print(&match options.state {
            Some(_) => state(client, group, options.verbose).await?,
            None if options.members => members(group, options.verbose),
            None => offsets(client, group, options.verbose).await?,
        });
    }
    Ok(())
}

fn assigned(member: &DescribedMember) -> &[TopicPartition] {
    member.assignment.as_deref().unwrap_or_default()
}

async fn offsets(
    client: &Client<Machine>,
    group: &DescribedGroup,
    is_verbose: bool,
) -> Result<String, Error> {
    let committed = client.fetch_offsets(&group.id, None).await?;
    let mut members: Vec<&DescribedMember> = group.members.iter().collect();
    members.sort_by_key(|member| Reverse(assigned(member).len()));

    let mut owners: Vec<(&TopicPartition, Option<&DescribedMember>)> = Vec::new();
    for member in members {
        owners.extend(
            BTreeSet::from_iter(assigned(member)).into_iter().map(|partition| (partition, Some(member))),
        );
    }

    let owned: BTreeSet<&TopicPartition> = owners.iter().map(|(partition, _)| *partition).collect();
    owners.extend(
        committed.keys().filter(|partition| !owned.contains(partition)).map(|partition| (partition, None)),
    );
    if owners.is_empty() {
        return Ok(String::new());
    }

    let ends = end_offsets(client, owners.iter().map(|(partition, _)| *partition).collect()).await?;
    let rows = owners.into_iter().map(|(partition, member)| {
        let commit = committed.get(partition);
        let end = ends.get(partition);
        [
            group.id.clone(),
            partition.topic.clone(),
            partition.partition.to_string(),
            cell(commit.map(|commit| commit.leader_epoch.0).filter(|epoch| *epoch >= 0)),
            cell(commit.map(|commit| commit.offset)),
            cell(end),
            cell(commit.zip(end).map(|(commit, end)| end.0 - commit.offset.0)),
            cell(member.map(|member| &member.id)),
            cell(member.map(|member| &member.client_host)),
            cell(member.map(|member| &member.client_id)),
        ]
    });

    let columns = [
        Growing("GROUP", NAME_WIDTH),
        Growing("TOPIC", NAME_WIDTH),
        Fixed("PARTITION", 10),
        only_if(is_verbose, Fixed("LEADER-EPOCH", 15)),
        Fixed("CURRENT-OFFSET", 15),
        Fixed("LOG-END-OFFSET", 15),
        Fixed("LAG", 15),
        Growing("CONSUMER-ID", NAME_WIDTH),
        Growing("HOST", NAME_WIDTH),
        Fixed("CLIENT-ID", 0),
    ];
    Ok(table(columns, &rows.collect::<Vec<_>>(), ""))
}

/// The end offsets of those of `partitions` that have a leader.
async fn end_offsets(
    client: &Client<Machine>,
    partitions: BTreeSet<&TopicPartition>,
) -> Result<BTreeMap<TopicPartition, Offset>, Error> {
    let topics: BTreeSet<String> = partitions.iter().map(|partition| partition.topic.clone()).collect();
    let mut desired = BTreeMap::new();
    for (name, topic) in client.describe_topics(&Vec::from_iter(topics)).await {
        let led = topic?.partitions.into_iter().filter(|partition| partition.leader != NodeId::NONE);
        let led = led.map(|partition| TopicPartition::new(&name, partition.index));
        desired.extend(
            led.filter(|partition| partitions.contains(partition))
                .map(|partition| (partition, OffsetSpec::Latest)),
        );
    }

    let mut ends = BTreeMap::new();
    for (partition, listed) in client.list_offsets(&desired, IsolationLevel::ReadUncommitted).await {
        ends.extend(listed?.offset.map(|end| (partition, end)));
    }
    Ok(ends)
}

/// `orders:0,1;payments:2`.
fn assignment(partitions: &[TopicPartition]) -> String {
    let mut topics: BTreeMap<&str, BTreeSet<i32>> = BTreeMap::new();
    for partition in partitions {
        topics.entry(&partition.topic).or_default().insert(partition.partition.0);
    }
    let topics: BTreeSet<String> =
        topics.iter().map(|(topic, indexes)| format!("{topic}:{}", joined(indexes, ","))).collect();
    cell((!topics.is_empty()).then(|| joined(topics, ";")))
}

fn members(group: &DescribedGroup, is_verbose: bool) -> String {
    let has = |is_upgraded| group.members.iter().any(|member| member.is_upgraded == Some(is_upgraded));
    let columns = [
        Growing("GROUP", NAME_WIDTH),
        Growing("CONSUMER-ID", NAME_WIDTH),
        only_if(
            group.members.iter().any(|member| member.instance_id.is_some()),
            Growing("GROUP-INSTANCE-ID", 17),
        ),
        Growing("HOST", NAME_WIDTH),
        Growing("CLIENT-ID", NAME_WIDTH),
        Fixed("#PARTITIONS", 15),
        only_if(is_verbose, Fixed("CURRENT-EPOCH", 15)),
        only_if(is_verbose, Growing("CURRENT-ASSIGNMENT", 20)),
        only_if(is_verbose, Fixed("TARGET-EPOCH", 15)),
        only_if(is_verbose, Growing("TARGET-ASSIGNMENT", 20)),
        only_if(is_verbose && has(true) && has(false), Fixed("UPGRADED", 0)),
    ];

    let rows = group.members.iter().map(|member| {
        [
            group.id.clone(),
            member.id.clone(),
            member.instance_id.clone().unwrap_or_default(),
            member.client_host.clone(),
            member.client_id.clone(),
            assigned(member).len().to_string(),
            cell(member.epoch),
            assignment(assigned(member)),
            cell(group.assignment_epoch),
            assignment(&member.target_assignment),
            cell(member.is_upgraded),
        ]
    });
    table(columns, &rows.collect::<Vec<_>>(), if is_verbose { "" } else { " " })
}

async fn state(client: &Client<Machine>, group: &DescribedGroup, is_verbose: bool) -> Result<String, Error> {
    let metadata = client.refresh().await?;
    let address =
        metadata.brokers.get(&group.coordinator).map(|broker| format!("{}:{}", broker.host, broker.port));
    let columns = [
        Growing("GROUP", NAME_WIDTH),
        Growing("COORDINATOR (ID)", 25),
        Fixed("ASSIGNMENT-STRATEGY", 20),
        Fixed("STATE", 20),
        only_if(is_verbose, Fixed("GROUP-EPOCH", 15)),
        only_if(is_verbose, Fixed("TARGET-ASSIGNMENT-EPOCH", 25)),
        Fixed("#MEMBERS", 0),
    ];

    let row = [
        group.id.clone(),
        format!("{}  ({})", cell(address), group.coordinator),
        cell(Some(&group.assignor).filter(|name| !name.is_empty())),
        group.state.clone(),
        cell(group.epoch),
        cell(group.assignment_epoch),
        group.members.len().to_string(),
    ];
    Ok(table(columns, &[row], ""))
}
