//! `ottla remote export`: a topic's uploaded records as Kafka's partition directories.

use std::path::{Path, PathBuf};

use clap::Args;
use env::Env;
use env::machine::Machine;
use model::{LeaderEpoch, Offset, Uuid};
use remote::{EndState, keys};
use serde_json::json;

use super::segments::{Segments, Written};
use crate::operations::bucket::source::{Corruption, Source, SourceArgs, StoredTopic};
use crate::operations::bucket::walk::Walk;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::size::{format_bytes, parse_bytes};

/// How often a partition is begun, if retention overtakes its export.
const ATTEMPT_COUNT: usize = 5;

/// Write a topic's uploaded records as partition directories that Apache Kafka and Ottla open, without a broker.
#[derive(Debug, Args)]
#[command(
    after_help = "Offsets are kept. A transaction whose marker is not uploaded yet is aborted after the last record, because it may lack records.
To load the records into a cluster: create the topic there, export with its id, stop the brokers, and replace each
replica's directory with the exported one.

Examples:
  ottla remote export orders --config server.properties --to exported
  ottla remote export orders --url gs://records/prod --credentials key.json --to exported --as-topic-id $ID"
)]
pub struct Export {
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    output: OutputArgs,
    /// The topic's name or id
    topic: String,
    /// Where the partition directories are created; none is overwritten
    #[arg(long, value_name = "DIR")]
    to: PathBuf,
    /// Only this partition; may be repeated
    #[arg(short, long)]
    partition: Vec<i32>,
    /// Leave out the records before this offset
    #[arg(long, value_name = "OFFSET", value_parser = clap::value_parser!(i64).range(0..))]
    from_offset: Option<i64>,
    /// Leave out the objects that start at or after this offset; the one before them is exported whole
    #[arg(long, value_name = "OFFSET", value_parser = clap::value_parser!(i64).range(0..))]
    to_offset: Option<i64>,
    /// The id of the new topic that gets the directories; the leader epochs become 0
    #[arg(long, value_name = "ID", allow_hyphen_values = true)]
    as_topic_id: Option<Uuid>,
    /// The size of a segment, at most 1GiB
    #[arg(long, value_name = "SIZE", default_value = "1GiB", value_parser = segment_bytes)]
    segment_bytes: u64,
}

fn segment_bytes(text: &str) -> Result<u64, String> {
    Some(parse_bytes(text)?)
        .filter(|bytes| *bytes <= 1 << 30)
        .ok_or_else(|| "it must be at most 1GiB".to_owned())
}

pub(super) async fn run(env: Machine, args: Export) -> CommandResult {
    if args.from_offset.zip(args.to_offset).is_some_and(|(from, to)| from >= to) {
        return Err(CommandError::usage(
            "--from-offset must be less than --to-offset",
            "ottla remote export --help",
        ));
    }

    let source = args.source.open()?;
    let topic = select(source.topics(std::slice::from_ref(&args.topic)).await?, &args)?;
    let name = |index: i32| format!("{}-{index}", topic.label());
    if let Some(dir) =
        topic.partitions.iter().map(|index| args.to.join(name(*index))).find(|dir| dir.exists())
    {
        return Err(CommandError::new(
            format!("{} exists; remove it, or choose another --to or --partition", dir.display()),
            "",
        ));
    }

    std::fs::create_dir_all(&args.to).map_err(|error| args.unwritable(error))?;
    let mut rows = Vec::new();
    for &index in &topic.partitions {
        let dir = args.to.join(name(index));
        let Written { offsets, size_bytes, segment_count, marker_count } =
            args.export(&env, &source, (topic.id, index), &dir).await?;
        if marker_count > 0 {
            note(&format!(
                "{}: aborted {marker_count} transaction(s) whose markers come after the last exported record, even if they \
                 were committed; read_committed consumers skip their records",
                name(index)
            ));
        }

        rows.push(Row {
            name: name(index),
            cells: vec![
                dir.display().to_string(),
                offsets.start.0.to_string(),
                offsets.end.0.to_string(),
                segment_count.to_string(),
                format_bytes(Some(size_bytes as i64)),
            ],
            json: json!({
                "topic": topic.name,
                "partition": index,
                "directory": dir.display().to_string(),
                "startOffset": offsets.start.0,
                "endOffset": offsets.end.0,
                "segments": segment_count,
                "sizeBytes": size_bytes,
                "addedMarkers": marker_count,
            }),
        });
    }

    let columns = &["DIRECTORY", "START", "END", "SEGMENTS", "SIZE"];
    output::print(&View { kind: "RemoteExport", columns, wide_columns: &[], rows }, args.output)?;
    note(
        "records that were not uploaded yet are not included, and a partition that never had an upload has no directory",
    );
    Ok(0)
}

/// A name means the topic that exists, if deleted ones had it too.
fn select(mut topics: Vec<StoredTopic>, args: &Export) -> Result<StoredTopic, CommandError> {
    if topics.iter().any(|topic| !topic.is_deleted) {
        topics.retain(|topic| !topic.is_deleted);
    }

    let [mut topic] = <[StoredTopic; 1]>::try_from(topics).map_err(|topics| {
        CommandError::new(
            format!(
                "several topics were named {}; name one by its id: {}. 'ottla remote verify' shows their offsets, and marks \
                 a deleted one after about a minute",
                args.topic,
                join(topics.iter().map(|it| it.id))
            ),
            "",
        )
    })?;

    if let Some(index) = args.partition.iter().find(|index| !topic.partitions.contains(index)) {
        return Err(CommandError::new(
            format!(
                "the bucket has no partition {index} of {}, only {}",
                args.topic,
                join(&topic.partitions)
            ),
            "",
        ));
    }

    if topic.is_deleted {
        note(&format!(
            "warning: topic {} was deleted, and the brokers will remove it from the bucket",
            args.topic
        ));
    }

    topic.partitions.retain(|index| args.partition.is_empty() || args.partition.contains(index));
    Ok(topic)
}

impl Export {
    fn unwritable(&self, error: impl std::fmt::Display) -> CommandError {
        CommandError::new(format!("cannot write to {}: {error}", self.to.display()), "")
    }

    /// `dir` appears only when it is complete.
    async fn export(
        &self,
        env: &Machine,
        source: &Source,
        (id, index): (Uuid, i32),
        dir: &Path,
    ) -> Result<Written, CommandError> {
        for _ in 0..ATTEMPT_COUNT {
            let partial = tempfile::Builder::new()
                .prefix(".partial-")
                .tempdir_in(&self.to)
                .map_err(|error| self.unwritable(error))?;
            let Some(written) =
                self.attempt(env, source, &keys::partition(id, index), partial.path()).await?
            else {
                continue;
            };

            storage::write_partition_metadata(env, partial.path(), self.as_topic_id.unwrap_or(id))
                .await
                .map_err(|error| self.unwritable(error))?;

            let sync = |dir: &Path| std::fs::File::open(dir)?.sync_all();
            let moved = sync(partial.path())
                .and_then(|()| std::fs::rename(partial.path(), dir))
                .and_then(|()| sync(&self.to));
            return moved.map(|()| written).map_err(|error| self.unwritable(error));
        }
        Err(CommandError::new(
            format!(
                "the records of partition {index} are deleted faster than they are exported; raise the topic's retention"
            ),
            "",
        ))
    }

    /// `None` if records were deleted under it. A gap could lack the marker of an exported transaction.
    async fn attempt(
        &self,
        env: &Machine,
        source: &Source,
        folder: &str,
        dir: &Path,
    ) -> Result<Option<Written>, CommandError> {
        let corrupt = |corruption: Corruption| {
            CommandError::new(
                format!("{corruption}; restore it, or export the other partitions with --partition"),
                "",
            )
        };

        let mut walk = Walk::new(source, folder, source.head(folder).await?.map_err(corrupt)?);
        walk.next = walk.next.max(Offset(self.from_offset.unwrap_or(0))).min(walk.until);
        walk.until = walk.until.min(Offset(self.to_offset.unwrap_or(i64::MAX)));

        let until = walk.until;
        let truncation = walk.head.protected_until;
        let mut end = EndState { offset: walk.next, ..EndState::default() };
        let mut segments =
            Segments::new(dir, end.offset, self.segment_bytes, self.as_topic_id.map(|_| LeaderEpoch(0)));
        let first = walk.head.entries().next().copied();

        while let Some(object) = walk.next().await? {
            let before = end.offset.0;
            let after = walk.next.0;
            let object = object.map_err(|corruption| {
                let around = format!("--to-offset {before}, and those after it with --from-offset {after}");
                CommandError::new(
                    format!("{corruption}; restore it, or export the records before it with {around}"),
                    "",
                )
            })?;

            // A compacted log that was uploaded again may lack the tombstone of an exported record.
            let is_replaced = object.entry.last_crc == 0 && walk.head.entries().next() != first.as_ref();
            if is_replaced || object.entry.start > end.offset || walk.head.protected_until > truncation {
                return Ok(None);
            }

            segments.append(&object.batches).map_err(|error| self.unwritable(error))?;
            end = object.end;
        }

        if end.offset < until {
            return Ok(None);
        }

        segments
            .finish(&remote::lost_markers(&end.producers, end.offset), env.wall_clock())
            .map(Some)
            .map_err(|error| self.unwritable(error))
    }
}
