//! `ottla topics offsets`: the start and end offsets of partitions.

use std::collections::BTreeMap;

use clap::Args;
use client::OffsetSpec;
use env::Env;
use env::machine::Machine;
use model::TopicPartition;
use serde_json::json;

use crate::operations::log_range::{self, LogRange};
use crate::operations::partitions::named_partitions;
use crate::session::connect::Connect;
use crate::terminal::failure::CommandResult;
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::time;

/// Show the start and end offsets of partitions. The end is the offset of the next record.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla topics offsets orders
  ottla topics offsets orders:0,2 -o json
  ottla topics offsets orders --time -1h")]
pub struct Offsets {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Topics, or specific partitions such as orders:0,2; all but the internal topics if none is named
    #[arg(value_name = "TOPIC[:PARTITIONS]")]
    partitions: Vec<String>,
    /// Also show the first offset at or after this time, such as 2026-11-22T18:00:00Z, 1795370400 or -1h
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    time: Option<String>,
}

pub async fn run(env: Machine, args: Offsets) -> CommandResult {
    let read_time = |text| time::read_option("ottla topics offsets", "--time", text, env.wall_clock());
    let time = args.time.as_deref().map(read_time).transpose()?;
    let client = args.connect.client(env)?;
    let mut names = args.partitions;
    if names.is_empty() {
        let metadata = client.all_topics().await?;
        names.extend(
            metadata.topics.values().filter(|topic| !topic.is_internal).map(|topic| topic.name.clone()),
        );
    }

    let partitions = named_partitions(&client, &names).await?;
    let at_time = match time {
        Some(time) => log_range::look_up(&client, &partitions, OffsetSpec::At(time)).await?,
        None => BTreeMap::new(),
    };
    let row = |(partition, LogRange { start, end }): (TopicPartition, LogRange)| {
        let found = at_time.get(&partition).copied().flatten();
        let mut json = json!({
            "topic": partition.topic,
            "partition": partition.partition.0,
            "startOffset": start.0,
            "endOffset": end.0,
        });
        if time.is_some() {
            json["offsetAtTime"] = json!(found.map(|offset| offset.0));
        }

        let name = partition.to_string();
        let cells = vec![
            partition.topic,
            partition.partition.to_string(),
            start.to_string(),
            end.to_string(),
            join(found),
        ];
        Row { name, cells, json }
    };

    let rows = log_range::ranges(&client, &partitions).await?.into_iter().map(row).collect();
    let columns: &[&str] = match time {
        Some(_) => &["TOPIC", "PARTITION", "START", "END", "AT-TIME"],
        None => &["TOPIC", "PARTITION", "START", "END"],
    };
    output::print(&View { kind: "PartitionOffset", columns, wide_columns: &[], rows }, args.output)?;
    Ok(0)
}
