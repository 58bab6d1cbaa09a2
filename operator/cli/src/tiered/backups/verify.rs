//! `ottla backups verify`: reads every byte that a restore of a point needs.

use clap::Args;
use futures::{StreamExt, TryStreamExt};
use model::Offset;
use remote::{GroupOffset, Owner, PointEnd, PointTopic, RecoveryPoint, SavedRecord, keys};
use serde_json::{Value, json};

use super::points::{self, PointArgs};
use crate::failure::{DIFFERENT, Failure, Outcome, note};
use crate::output::{self, Row, View, join};
use crate::size::format_bytes;
use crate::tiered::source::{Damage, Source};
use crate::tiered::verify::CONCURRENT_PARTITION_COUNT;
use crate::tiered::walk::Walk;

/// Download and verify all that a restore of a recovery point needs, without a broker. Exits with 3 if an object is missing or corrupt.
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
    damage: Vec<Damage>,
}

pub(super) async fn run(Verify { args }: Verify) -> Outcome {
    let source = &args.source.open()?;
    let (name, point) = points::choose(source, &args.point).await?;
    let mut damage = Vec::from_iter(source.get(keys::OWNER, Owner::decode).await?.err());
    let (point, mut findings) = (point.map_err(|it| damage.push(it)).ok(), Vec::new());
    if let Some(point) = &point {
        findings = check_point(source, point, &mut damage).await?;
    }
    let of_partitions =
        findings.iter().flat_map(|found| found.damage.iter().map(move |it| (Some(&found.partition), it)));
    let problems: Vec<_> = damage.iter().map(|it| (None, it)).chain(of_partitions).collect();
    if !problems.is_empty() {
        points::require_kept(source, &name).await?;
    }
    let truncated: Vec<_> =
        findings.iter().filter_map(|it| Some((&it.partition, it.truncated_at?.0))).collect();
    let state = if problems.is_empty() { "Intact" } else { "Corrupt" };
    let (topics, partitions) = point.map(|it| (it.topic_count, it.partition_count)).unzip();
    let size_bytes: u64 = findings.iter().map(|it| it.size_bytes).sum();
    let problem = |(partition, damage): &(Option<&String>, &Damage)| {
        let mut json = damage.to_json();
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
            "truncated": truncated.iter().map(|it| json!({"partition": it.0, "offset": it.1})).collect::<Value>(),
        }),
        name,
    };
    let columns = &["POINT", "STATE", "TOPICS", "PARTITIONS", "VERIFIED", "PROBLEMS"];
    output::print(
        &View { kind: "BackupVerification", columns, wide_columns: &[], rows: vec![row] },
        args.output,
    )?;
    for (partition, offset) in truncated {
        note(&format!(
            "warning: partition {partition}: a later leader truncated the point's records from offset {offset} on"
        ));
    }
    for (partition, damage) in &problems {
        note(&partition.map_or(damage.to_string(), |partition| format!("partition {partition}: {damage}")));
    }
    Ok(if problems.is_empty() { 0 } else { DIFFERENT })
}

/// The point's own corrupt parts are added to `damage`.
async fn check_point(
    source: &Source,
    point: &RecoveryPoint,
    damage: &mut Vec<Damage>,
) -> Result<Vec<Findings>, Failure> {
    points::items::<SavedRecord>(source, point, damage).await?;
    points::items::<GroupOffset>(source, point, damage).await?;
    let (topics, mut checks) = (points::items::<PointTopic>(source, point, damage).await?, Vec::new());
    for topic in &topics {
        checks.extend(
            (0..).zip(&topic.ends).map(|(index, end)| check(source, point.generation, topic, index, *end)),
        );
    }
    futures::stream::iter(checks).buffered(CONCURRENT_PARTITION_COUNT).try_collect().await
}

/// A restore takes the whole head, so the objects after the point count too.
async fn check(
    source: &Source,
    generation: u32,
    topic: &PointTopic,
    index: i32,
    end: PointEnd,
) -> Result<Findings, Failure> {
    let folder = keys::partition(topic.id, index);
    let mut found = Findings { partition: format!("{}-{index}", topic.name), ..Findings::default() };
    let head = match source.head(&folder).await? {
        Ok(head) => head,
        Err(Damage { corruption: None, .. }) if end.within(generation, None).is_ok() => return Ok(found),
        Err(damage) => return Ok(Findings { damage: vec![damage], ..found }),
    };
    match end.within(generation, Some(&head)) {
        Ok(offset) => found.truncated_at = Some(offset).filter(|offset| *offset < end.offset),
        Err(error) => {
            found.damage.push(Damage { key: format!("{folder}{}", keys::HEAD), corruption: Some(error) })
        }
    }
    let mut walk = Walk::new(source, &folder, head);
    while let Some(outcome) = walk.next().await? {
        match outcome {
            Ok(object) => found.size_bytes += object.entry.data_bytes,
            Err(damage) => found.damage.push(damage),
        }
    }
    Ok(found)
}
