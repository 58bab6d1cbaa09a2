//! `ottla mirror save`: writes the records that an approval would remove to files.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

use admin::record_line::record_json;
use api::mirror_worker::{Recopy, SCHEMAS_TOPIC};
use clap::Args;
use client::{Client, ConfigResource, IsolationLevel, OffsetSpec};
use env::machine::Machine;
use local::shell::quote;
use model::{Offset, TopicPartition};

use super::read_links;
use super::render::records;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};

/// The subdirectory for the records that the source has had too. A pattern such as `*.jsonl` does not match them there.
const EARLIER_DIR: &str = "earlier";

/// Write the committed records that a link's approval would remove to one file for each topic.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla mirror save kafka.back --dir lost -b main:9092
  ottla produce orders --input json --keep-partitions -b standby:9092 < lost/orders.jsonl

Connect to the link's target. TOPIC.jsonl has the records that diverged. Where the approval also removes records from
before the switch, as in a compacted topic, those are in earlier/TOPIC.jsonl: do not produce them to the source.")]
pub struct Save {
    #[command(flatten)]
    connect: Connect,
    /// The link's name, or its id NAMESPACE.NAME
    link: String,
    /// The directory for the files TOPIC.jsonl, which must not exist yet
    #[arg(long, value_name = "DIR", default_value = ".")]
    dir: PathBuf,
}

type Ranges = Vec<(TopicPartition, Range<Offset>)>;

/// The offsets that an approval removes from a topic.
#[derive(Debug, Default, PartialEq, Eq)]
struct Removed {
    /// Those that the source may never have had.
    diverged: Ranges,
    /// Those that the source has, or has replaced or deleted since.
    earlier: Ranges,
}

fn unwritable(path: &Path, error: &std::io::Error) -> CommandError {
    CommandError::new(
        format!("cannot write {}: {error}; name another directory with --dir", path.display()),
        "",
    )
}

pub async fn run(env: Machine, args: Save) -> CommandResult {
    // A response that keeps arriving over a slow network must not be abandoned.
    let client = args.connect.client_with(env, |config| config.deadline_grace = None)?;
    let Some(recopy) = read_links(&client, Some(&args.link)).await?.pop().and_then(|link| link.report.recopy)
    else {
        let message = format!("link '{}' asks for no approval, so there is nothing to save", args.link);
        return Err(CommandError::new(message, format!("ottla mirror status {}", quote(&args.link))));
    };

    for name in recopy.topics.keys() {
        save_topic(&client, &recopy, name, &args.dir).await?;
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

async fn save_topic(
    client: &Client<Machine>,
    recopy: &Recopy,
    name: &str,
    dir: &Path,
) -> Result<(), CommandError> {
    let Removed { diverged, earlier } = removed(recopy, logs(client, name).await?);

    let (path, count) = save(client, &diverged, dir, name).await?;
    note(&format!("{} written to {}", records(count), path.display()));
    if count > 0 && may_be_compacted(client, name).await {
        let is_exact = diverged.iter().all(|(partition, _)| common_end(recopy, partition) > Offset(0));
        let contents = if is_exact { "" } else { ", and it may have records from before the switch" };
        note(&format!(
            "warning: in a compacted topic, producing {} replaces the values that its keys have on the source \
             now{contents}; first remove the keys that were written or deleted there since",
            path.display()
        ));
    }

    if !earlier.is_empty() {
        let (path, count) = save(client, &earlier, &dir.join(EARLIER_DIR), name).await?;
        note(&format!(
            "{} that the source has had too written to {}; do not produce them there",
            records(count),
            path.display()
        ));
    }
    Ok(())
}

/// Also true if the user may not describe the topic's configs.
async fn may_be_compacted(client: &Client<Machine>, name: &str) -> bool {
    let keys = ["cleanup.policy".to_owned()];
    let mut described = client
        .describe_configs(&[ConfigResource::topic(name)], Some(&keys), /* with_documentation */ false)
        .await;
    let Some((_, Ok(entries))) = described.pop() else { return true };
    entries.into_iter().filter_map(|entry| entry.value).any(|policy| policy.contains("compact"))
}

/// The log start and the high watermark of each partition.
async fn logs(client: &Client<Machine>, name: &str) -> Result<Ranges, CommandError> {
    let topic = client.topic(name).await?;
    let list = |spec| {
        let partitions = topic.partitions.iter().map(|partition| TopicPartition::new(name, partition.index));
        let request = partitions.map(|partition| (partition, spec)).collect();
        async move { client.list_offsets(&request, IsolationLevel::ReadUncommitted).await }
    };
    let starts = list(OffsetSpec::Earliest).await;
    let ends = list(OffsetSpec::Latest).await;

    let mut logs = Vec::new();
    for ((partition, start), (_, end)) in starts.into_iter().zip(ends) {
        logs.push((partition, start?.offset.unwrap_or_default()..end?.offset.unwrap_or_default()));
    }
    Ok(logs)
}

fn common_end(recopy: &Recopy, partition: &TopicPartition) -> Offset {
    let ends = recopy.common_ends.get(&partition.topic);
    Offset(ends.and_then(|ends| ends.get(partition.partition.0 as usize)).copied().unwrap_or(0))
}

fn removed(recopy: &Recopy, logs: Ranges) -> Removed {
    let mut removed = Removed::default();
    for (partition, log) in logs {
        let mut ranges = recopy.ranges.iter().filter(|range| range.topic == partition.topic).peekable();
        let is_topic_deleted = ranges.peek().is_none();
        let first = match ranges.find(|range| range.partition == partition.partition.0) {
            Some(range) => log.start.max(Offset(range.first_offset)),
            None if is_topic_deleted => log.start,
            None => continue,
        };

        let first_diverged = common_end(recopy, &partition).min(log.end).max(first);
        if first < first_diverged {
            removed.earlier.push((partition.clone(), first..first_diverged));
        }
        if first_diverged < log.end {
            removed.diverged.push((partition, first_diverged..log.end));
        }
    }
    removed
}

/// Creates a topic's file in `dir`, and returns its path and the number of records.
async fn save(
    client: &Client<Machine>,
    ranges: &Ranges,
    dir: &Path,
    name: &str,
) -> Result<(PathBuf, u64), CommandError> {
    std::fs::create_dir_all(dir).map_err(|error| unwritable(dir, &error))?;
    // The name of a topic that exists has no slash.
    let path = dir.join(format!("{name}.jsonl"));
    let file = File::create_new(&path).map_err(|error| unwritable(&path, &error))?;
    // An incomplete file must not pass for the saved records.
    let count =
        write(client, ranges, &file, &path).await.inspect_err(|_| drop(std::fs::remove_file(&path)))?;
    Ok((path, count))
}

/// Returns the number of records.
async fn write(
    client: &Client<Machine>,
    ranges: &Ranges,
    file: &File,
    path: &Path,
) -> Result<u64, CommandError> {
    let mut out = BufWriter::new(file);
    let mut count = 0;
    for (partition, offsets) in ranges {
        let mut position = offsets.start;
        while position < offsets.end {
            let fetched = client.fetch_batches(partition, position).await?;
            if fetched.next_offset <= position {
                let message = format!(
                    "{partition} cannot be read past offset {position} yet; wait for its open transactions to end"
                );
                return Err(CommandError::new(message, ""));
            }

            for record in fetched.records() {
                let record = record?;
                if offsets.contains(&record.offset) {
                    writeln!(out, "{}", record_json(partition, &record))
                        .map_err(|error| unwritable(path, &error))?;
                    count += 1;
                }
            }
            position = fetched.next_offset;
        }
    }

    out.flush().and_then(|()| file.sync_all()).map_err(|error| unwritable(path, &error))?;
    Ok(count)
}

#[cfg(test)]
mod tests {
    use api::kafka_mirror_link::RemovedRange;
    use model::PartitionIndex;

    use super::*;

    #[test]
    fn records_from_before_the_switch_are_kept_apart() {
        let ranges = |offsets: Range<i64>| {
            let partition = TopicPartition::new("t", PartitionIndex(0));
            Vec::from_iter(
                (!offsets.is_empty()).then_some((partition, Offset(offsets.start)..Offset(offsets.end))),
            )
        };
        // Partition 0 has the offsets 2 to 13.
        for (case, truncation, common_end, earlier, diverged) in [
            ("only the end is removed", Some((0, 10)), Some(10), 0..0, 10..14),
            ("a compacted partition", Some((0, 0)), Some(10), 2..10, 10..14),
            ("another partition", Some((1, 0)), Some(10), 0..0, 0..0),
            ("a deleted topic", None, Some(10), 2..10, 10..14),
            ("only tombstones are missing", None, Some(i64::MAX), 2..14, 0..0),
            ("an older worker", Some((0, 0)), None, 0..0, 2..14),
        ] {
            let range = |(partition, first_offset)| RemovedRange {
                topic: "t".to_owned(),
                partition,
                first_offset,
                last_offset: 13,
                cause: None,
            };

            let recopy = Recopy {
                ranges: Vec::from_iter(truncation.map(range)),
                common_ends: common_end.map(|end| ("t".to_owned(), vec![end])).into_iter().collect(),
                ..Recopy::default()
            };
            let expected = Removed { earlier: ranges(earlier), diverged: ranges(diverged) };
            assert_eq!(removed(&recopy, ranges(2..14)), expected, "{case}");
        }
    }
}
