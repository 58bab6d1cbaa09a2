//! `ottla backups verify`: reads every byte that a restore of a point needs.

use clap::Args;
use futures::{StreamExt, TryStreamExt};
use model::Offset;
use remote::{GroupOffset, Owner, PointContent, PointCut, PointTopic, RecoveryPoint, SavedRecord, keys};
use serde_json::{Value, json};

use super::points::{self, PointArgs};
use crate::operations::bucket::source::{Corruption, Source};
use crate::operations::bucket::walk::{CONCURRENT_PARTITION_COUNT, Walk};
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, Row, View, join};
use crate::terminal::size::format_bytes;

/// Download and verify all that a restore of a recovery point needs, without a broker. Exits with 3 if an object is missing or corrupt, or the point lacks partitions.
#[derive(Debug, Args)]
#[command(after_help = "The cluster may be running.

Examples:
  ottla backups verify --config server.properties
  ottla backups verify 20270131T120000Z-0123456789ab --url s3://records/prod -o json")]
pub struct Verify {
    #[command(flatten)]
    args: PointArgs,
}

/// What the bucket has of one partition.
#[derive(Default)]
struct Findings {
    partition: String,
    /// The size of the intact objects' batches.
    size_bytes: u64,
    /// Where a later leader has truncated records of the point.
    truncated_at: Option<Offset>,
    corruption: Vec<Corruption>,
    /// That of objects after the point, which a restore leaves out.
    later_corruption: Vec<Corruption>,
}

pub(super) async fn run(Verify { args }: Verify) -> CommandResult {
    let source = &args.source.open()?;
    let (name, point) = points::choose(source, &args.point).await?;
    let mut corruption = Vec::from_iter(source.get(keys::OWNER, Owner::decode).await?.err());
    let point = point.map_err(|it| corruption.push(it)).ok();

    let mut findings = Vec::new();
    let mut lacks = Vec::new();
    if let Some(point) = &point {
        points::items::<SavedRecord>(source, point, &mut corruption).await?;
        points::items::<GroupOffset>(source, point, &mut corruption).await?;
        corruption.extend(check_cut(source, &name).await?);
        let topics = points::items::<PointTopic>(source, point, &mut corruption).await?;
        findings = check_topics(source, point, &topics).await?;
        lacks = points::lacks(point, &topics);
    }

    let later_problems = Vec::from_iter(
        findings
            .iter()
            .flat_map(|found| found.later_corruption.iter().map(move |it| (Some(&found.partition), it))),
    );
    let for_partitions =
        findings.iter().flat_map(|found| found.corruption.iter().map(move |it| (Some(&found.partition), it)));
    let problems: Vec<_> = corruption.iter().map(|it| (None, it)).chain(for_partitions).collect();
    if !problems.is_empty() {
        points::require_kept(source, &name).await?;
    }
    let truncated: Vec<_> =
        findings.iter().filter_map(|it| Some((&it.partition, it.truncated_at?.0))).collect();

    let state = if !problems.is_empty() {
        "Corrupt"
    } else if !lacks.is_empty() {
        "Incomplete"
    } else {
        "Intact"
    };
    let is_immutable = point.as_ref().map(RecoveryPoint::is_immutable);
    let (topics, partitions) = point.map(|it| (it.topic_count, it.partition_count)).unzip();
    let size_bytes: u64 = findings.iter().map(|it| it.size_bytes).sum();
    let problem = |(partition, corruption): &(Option<&String>, &Corruption)| {
        let mut json = corruption.to_json();
        json["partition"] = json!(partition);
        json
    };
    let row = Row {
        cells: vec![
            name.clone(),
            state.to_owned(),
            join(topics),
            join(partitions),
            format_bytes(Some(size_bytes as i64)),
            problems.len().to_string(),
        ],
        json: json!({
            "point": name,
            "state": state,
            "topics": topics,
            "partitions": partitions,
            "verifiedBytes": size_bytes,
            "problems": problems.iter().map(problem).collect::<Value>(),
            "laterProblems": later_problems.iter().map(problem).collect::<Value>(),
            "lacking": lacks.iter().map(|(partition, lack)| json!({"partition": partition, "message": lack})).collect::<Value>(),
            "immutable": is_immutable,
            "truncated": truncated.iter().map(|it| json!({"partition": it.0, "offset": it.1})).collect::<Value>(),
        }),
        name,
    };
    let columns = &["POINT", "STATE", "TOPICS", "PARTITIONS", "VERIFIED", "PROBLEMS"];
    output::print(
        &View { kind: "BackupVerification", columns, wide_columns: &[], rows: vec![row] },
        args.output,
    )?;

    if is_immutable == Some(false) {
        note(
            "warning: this point is not immutable, so it lacks what retention or compaction has deleted since",
        );
    }
    for (_, corruption) in &later_problems {
        note(&format!("warning: {corruption}; it was written after the point, so a restore ends before it"));
    }
    for (partition, lack) in &lacks {
        note(&format!("partition {partition}: {lack}"));
    }
    for (partition, offset) in truncated {
        note(&format!(
            "warning: partition {partition}: a later leader truncated the point's records from offset {offset} on"
        ));
    }
    for (partition, corruption) in &problems {
        note(
            &partition
                .map_or(corruption.to_string(), |partition| format!("partition {partition}: {corruption}")),
        );
    }
    Ok(if problems.is_empty() && lacks.is_empty() { 0 } else { DIFFERENT })
}

/// The points of earlier releases have no cut.
async fn check_cut(source: &Source, point: &str) -> Result<Option<Corruption>, CommandError> {
    let key = keys::point_cut(point);
    let decoded = source.get(&key, |bytes| Ok(PointCut::decode(point, bytes).is_ok())).await?;
    if !matches!(decoded, Ok(false)) {
        return Ok(None);
    }
    Ok(source.get(&key, |bytes| PointCut::decode(point, bytes)).await?.err())
}

async fn check_topics(
    source: &Source,
    point: &RecoveryPoint,
    topics: &[PointTopic],
) -> Result<Vec<Findings>, CommandError> {
    let mut checks = Vec::new();
    for topic in topics {
        checks.extend((0..topic.partitions.len()).map(|index| check(source, point.generation, topic, index)));
    }
    futures::stream::iter(checks).buffered(CONCURRENT_PARTITION_COUNT).try_collect().await
}

async fn check(
    source: &Source,
    generation: u32,
    topic: &PointTopic,
    index: usize,
) -> Result<Findings, CommandError> {
    let folder = keys::partition(topic.id, index as i32);
    let partition = &topic.partitions[index];
    let mut found = Findings { partition: format!("{}-{index}", topic.name), ..Findings::default() };

    if let Some(name) = partition.manifest() {
        match source.get(&name.key(&folder), |bytes| partition.decode_manifest(bytes)).await? {
            Ok(manifest) => {
                let walk = Walk::for_manifest(source, &folder, manifest);
                found.size_bytes = download(walk, &mut found.corruption).await?;
            }
            Err(corruption) => found.corruption.push(corruption),
        }
    }

    // A point of level 1 has only the head. For any other, the head only adds later records.
    let needs_head = partition.content == PointContent::LowerBound;
    let corruption = if needs_head { &mut found.corruption } else { &mut found.later_corruption };
    let head = match source.head(&folder).await? {
        Ok(head) => head,
        Err(Corruption { corruption: None, .. }) if partition.end.0 == 0 => return Ok(found),
        Err(of_head) => {
            corruption.push(of_head);
            return Ok(found);
        }
    };

    let mut walk = Walk::new(source, &folder, head);
    if !needs_head {
        walk.next = partition.end;
        download(walk, corruption).await?;
        return Ok(found);
    }

    match partition.within(generation, Some(&walk.head)) {
        Ok(offset) => found.truncated_at = Some(offset).filter(|offset| *offset < partition.end),
        Err(error) => corruption.push(Corruption { key: keys::head(&folder), corruption: Some(error) }),
    }
    found.size_bytes = download(walk, corruption).await?;
    Ok(found)
}

/// Returns the size of the intact objects' batches.
async fn download(mut walk: Walk<'_>, corruption: &mut Vec<Corruption>) -> Result<u64, CommandError> {
    let mut size_bytes = 0;
    while let Some(outcome) = walk.next().await? {
        match outcome {
            Ok(object) => size_bytes += object.entry.data_bytes,
            Err(found) => corruption.push(found),
        }
    }
    Ok(size_bytes)
}
