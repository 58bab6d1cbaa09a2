//! `ottla mirror save`: writes the records that an approval would remove to files.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

use admin::record_line::record_json;
use api::mirror_worker::{Recopy, SCHEMAS_TOPIC};
use clap::Args;
use client::{Client, IsolationLevel, OffsetSpec};
use env::machine::Machine;
use model::{Offset, TopicPartition};

use super::read_links;
use super::render::records;
use crate::connect::Connect;
use crate::failure::{Failure, Outcome, note};
use crate::shell::quote;

/// Write the committed records that a link's approval would remove to one file for each topic.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla mirror save kafka.back --dir lost -b main:9092
  ottla produce orders --input json --keep-partitions -b standby:9092 < lost/orders.jsonl

Connect to the link's target. The files can also have records that the source has: those of a partition or topic that is
copied afresh, and those from the start of a transaction that spans the failover.")]
pub struct Save {
    #[command(flatten)]
    connect: Connect,
    /// The link's name, or its id NAMESPACE.NAME
    link: String,
    /// The directory for the files TOPIC.jsonl, which must not exist yet
    #[arg(long, value_name = "DIR", default_value = ".")]
    dir: PathBuf,
}

fn unwritable(path: &Path, error: &std::io::Error) -> Failure {
    Failure::new(format!("cannot write {}: {error}; name another directory with --dir", path.display()), "")
}

pub async fn run(env: Machine, args: Save) -> Outcome {
    let client = args.connect.client(env)?;
    let Some(recopy) = read_links(&client, Some(&args.link)).await?.pop().and_then(|link| link.report.recopy)
    else {
        let message = format!("link '{}' asks for no approval, so there is nothing to save", args.link);
        return Err(Failure::new(message, format!("ottla mirror status {}", quote(&args.link))));
    };
    std::fs::create_dir_all(&args.dir).map_err(|error| unwritable(&args.dir, &error))?;
    for name in recopy.topics.keys() {
        // The name of a topic that exists has no slash.
        let starts = first_offsets(&client, &recopy, name).await?;
        let path = args.dir.join(format!("{name}.jsonl"));
        let file = File::create_new(&path).map_err(|error| unwritable(&path, &error))?;
        // An incomplete file must not pass for the saved records.
        let count =
            write(&client, starts, &file, &path).await.inspect_err(|_| drop(std::fs::remove_file(&path)))?;
        note(&format!("{} written to {}", records(count), path.display()));
    }
    note(&format!("the approval '{}' removes these records", recopy.approval));
    if let Some(warning) = schemas_warning(&recopy) {
        note(&warning);
    }
    Ok(0)
}

/// A record names its schema by an id, and each side's registry has handed out the next ids by itself.
pub(super) fn schemas_warning(recopy: &Recopy) -> Option<String> {
    recopy.topics.contains_key(SCHEMAS_TOPIC).then(|| {
        format!(
            "warning: {SCHEMAS_TOPIC} differs too, so a schema id in these records can mean another schema on the source; \
             do not produce these files there, but save such topics with `ottla consume --decode -o jsonl` before you approve"
        )
    })
}

/// The first offset to save in each partition that loses records.
async fn first_offsets(
    client: &Client<Machine>,
    recopy: &Recopy,
    name: &str,
) -> Result<Vec<(TopicPartition, Offset)>, Failure> {
    let topic = client.topic(name).await?;
    let wanted = topic
        .partitions
        .iter()
        .map(|partition| (TopicPartition::new(name, partition.index), OffsetSpec::Earliest));
    let (ranges, mut starts) =
        (Vec::from_iter(recopy.ranges.iter().filter(|range| range.topic == name)), Vec::new());
    for (at, listed) in client.list_offsets(&wanted.collect(), IsolationLevel::ReadUncommitted).await {
        let first =
            ranges.iter().find(|range| range.partition == at.partition.0).map(|range| range.first_offset);
        if let Some(first) = first.or(ranges.is_empty().then_some(0)) {
            starts.push((at, Offset(first).max(listed?.offset.unwrap_or_default())));
        }
    }
    Ok(starts)
}

/// Returns the number of records.
async fn write(
    client: &Client<Machine>,
    starts: Vec<(TopicPartition, Offset)>,
    file: &File,
    path: &Path,
) -> Result<u64, Failure> {
    let (mut out, mut count) = (BufWriter::new(file), 0);
    for (at, mut position) in starts {
        let wanted = [(at.clone(), OffsetSpec::Latest)].into();
        for (_, listed) in client.list_offsets(&wanted, IsolationLevel::ReadUncommitted).await {
            let end = listed?.offset.unwrap_or_default();
            while position < end {
                let fetched = client.fetch_batches(&at, position).await?;
                if fetched.next_offset <= position {
                    let message = format!(
                        "{at} cannot be read past offset {position} yet; wait for its open transactions to end"
                    );
                    return Err(Failure::new(message, ""));
                }
                for record in fetched.records() {
                    writeln!(out, "{}", record_json(&at, &record?))
                        .map_err(|error| unwritable(path, &error))?;
                    count += 1;
                }
                position = fetched.next_offset;
            }
        }
    }
    out.flush().and_then(|()| file.sync_all()).map_err(|error| unwritable(path, &error))?;
    Ok(count)
}
