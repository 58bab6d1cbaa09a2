//! `ottla remote verify`: reads every byte that the heads name.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::Args;
use futures::{StreamExt, TryStreamExt};
use remote::{Head, ManifestName, Owner, Page, keys};
use serde_json::json;

use crate::operations::bucket::source::{Corruption, Source, SourceArgs, StoredTopic};
use crate::operations::bucket::walk::{CONCURRENT_PARTITION_COUNT, Walk};
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::size::format_bytes;

/// How long a head may be absent beside objects, while a leader writes the first of them or deletes all.
const HEAD_WAIT: Duration = Duration::from_secs(2);

/// Download a bucket's records and verify their checksums, without a broker. Exits with 3 if an object is missing or corrupt.
#[derive(Debug, Args)]
#[command(
    after_help = "The cluster may be running. Orphans are objects that neither a head nor a recovery point's manifest names, such as
uploads in progress; the brokers delete the others.

Examples:
  ottla remote verify --config server.properties
  ottla remote verify orders --url s3://records/prod --region eu-west-1 -o json"
)]
pub struct Verify {
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    output: OutputArgs,
    /// The names or ids of topics [default: all]
    #[arg(value_name = "TOPIC")]
    topics: Vec<String>,
}

#[derive(Default)]
struct Findings {
    offsets: Option<(i64, i64)>,
    object_count: u64,
    size_bytes: u64,
    /// Unknown if the head or a page is damaged.
    orphan_count: Option<usize>,
    corruption: Vec<Corruption>,
}

pub(super) async fn run(args: Verify) -> CommandResult {
    let source = &args.source.open()?;
    let topics = source.topics(&args.topics).await?;
    let owner = source.get(keys::OWNER, Owner::decode).await?;
    match &owner {
        Ok(owner) => note(&format!(
            "{} belongs to cluster {}, in generation {}",
            source.0,
            owner.cluster_id.escape_debug(),
            owner.generation
        )),
        Err(Corruption { corruption: None, .. }) if topics.is_empty() => {
            return Err(CommandError::new(
                format!("no cluster has written to {}; check the URL and its prefix", source.0),
                "ottla remote status",
            ));
        }
        Err(corruption) => note(&corruption.to_string()),
    }

    let partitions: Vec<_> =
        topics.iter().flat_map(|topic| topic.partitions.iter().map(move |index| (topic, *index))).collect();
    let checks: Vec<_> =
        partitions.iter().map(|(topic, index)| check(source, keys::partition(topic.id, *index))).collect();
    let findings: Vec<Findings> =
        futures::stream::iter(checks).buffered(CONCURRENT_PARTITION_COUNT).try_collect().await?;
    let rows =
        partitions.iter().zip(&findings).map(|((topic, index), found)| row(topic, *index, found)).collect();
    let columns = &["PARTITION", "STATE", "START", "END", "OBJECTS", "SIZE", "ORPHANS", "TOPIC-ID"];
    output::print(&View { kind: "RemoteVerification", columns, wide_columns: &[], rows }, args.output)?;

    let mut is_intact = owner.is_ok();
    // The brokers may be removing a deleted topic.
    for ((topic, index), found) in partitions
        .iter()
        .zip(&findings)
        .filter(|((topic, _), _)| !topic.is_deleted || !args.topics.is_empty())
    {
        found
            .corruption
            .iter()
            .for_each(|corruption| note(&format!("partition {}-{index}: {corruption}", topic.label())));
        is_intact &= found.corruption.is_empty();
    }

    Ok(if is_intact { 0 } else { DIFFERENT })
}

async fn check(source: &Source, folder: String) -> Result<Findings, CommandError> {
    let mut listed = source.list(&folder).await?.objects;
    let mut head = source.head(&folder).await?;
    if head.is_err() {
        tokio::time::sleep(HEAD_WAIT).await;
        listed = source.list(&folder).await?.objects;
        head = source.head(&folder).await?;
    }
    let mut walk = match head {
        Ok(head) => Walk::new(source, &folder, head),
        Err(_) if listed.is_empty() => return Ok(Findings::default()),
        Err(corruption) => return Ok(Findings { corruption: vec![corruption], ..Findings::default() }),
    };
    let mut found = Findings {
        offsets: Some((walk.head.log_start.0, walk.head.end().0)),
        size_bytes: walk.head.size_bytes(),
        ..Findings::default()
    };
    while let Some(outcome) = walk.next().await? {
        found.object_count += 1;
        found.corruption.extend(outcome.err());
    }

    let saved = saved_keys(source, &folder, &listed).await?;
    let listed_keys = listed.iter().filter(|name| *name != keys::HEAD).map(|name| format!("{folder}{name}"));
    let orphans = listed_keys.filter(|key| !walk.named.contains(key) && !saved.contains(key));
    found.orphan_count =
        found.corruption.iter().all(|it| walk.named.contains(&it.key)).then(|| orphans.count());
    Ok(found)
}

/// The keys of the `listed` manifests, and of what they name. `ottla backups verify` reports damage among those.
async fn saved_keys(
    source: &Source,
    folder: &str,
    listed: &[String],
) -> Result<BTreeSet<String>, CommandError> {
    let mut saved = BTreeSet::new();
    for name in listed.iter().filter_map(|name| ManifestName::parse(name)) {
        saved.insert(name.key(folder));
        let Ok(manifest) = source.get(&name.key(folder), Head::decode).await? else { continue };
        saved.extend(manifest.objects.iter().map(|object| object.data_key(folder)));

        for entry in &manifest.pages {
            let key = entry.page_key(folder);
            if saved.insert(key.clone())
                && let Ok(page) = source.get(&key, |bytes| Page::decode(bytes, entry)).await?
            {
                saved.extend(page.0.iter().map(|object| object.data_key(folder)));
            }
        }
    }
    Ok(saved)
}

fn row(topic: &StoredTopic, index: i32, found: &Findings) -> Row {
    let state = match (topic.is_deleted, found.corruption.is_empty()) {
        (true, _) => "Deleted",
        (false, true) => "Intact",
        (false, false) => "Corrupt",
    };
    let name = format!("{}-{index}", topic.label());
    let (start, end) = found.offsets.unzip();
    let objects = found.orphan_count.map(|_| found.object_count);
    let size_bytes = start.map(|_| found.size_bytes as i64);
    Row {
        cells: vec![
            name.clone(),
            state.to_owned(),
            join(start),
            join(end),
            join(objects),
            format_bytes(size_bytes),
            join(found.orphan_count),
            topic.id.to_string(),
        ],
        json: json!({
            "topic": topic.name,
            "topicId": topic.id.to_string(),
            "partition": index,
            "state": state,
            "startOffset": start,
            "endOffset": end,
            "objects": objects,
            "sizeBytes": size_bytes,
            "orphans": found.orphan_count,
            "problems": found.corruption.iter().map(Corruption::to_json).collect::<Vec<_>>(),
        }),
        name,
    }
}
