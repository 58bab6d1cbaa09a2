//! `ottla backups list` and `describe`.

use std::time::Duration;

use clap::Args;
use env::{Env, machine::Machine};
use futures::{StreamExt, TryStreamExt};
use model::TimestampMs;
use remote::{Pins, PointChoice, PointDetails, PointTopic};
use serde_json::json;

use super::points::{self, PointArgs, Stored};
use crate::failure::{DIFFERENT, Failure, Outcome, note};
use crate::output::{self, OutputArgs, Row, View, join};
use crate::tiered::source::{Damage, Source, SourceArgs};
use crate::time::format_time;

const CONCURRENT_POINT_COUNT: usize = 16;

/// List a bucket's recovery points, the newest last, without a broker. Exits with 3 if one cannot be read.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla backups list --config server.properties
  ottla backups list --url /mnt/bucket --topic orders -o name")]
pub struct List {
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    output: OutputArgs,
    /// Only the points that have the topic with this name or id
    #[arg(long)]
    topic: Option<String>,
}

/// Show the topics of a recovery point, without a broker.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla backups describe --url /mnt/bucket
  ottla backups describe 2027-01-31T12:00:00Z --config server.properties -o json")]
pub struct Describe {
    #[command(flatten)]
    args: PointArgs,
}

pub(super) async fn list(env: Machine, args: List) -> Outcome {
    let source = &args.source.open()?;
    let names = points::names(source).await?;
    let reads: Vec<_> = names.iter().map(|name| selected(source, name, args.topic.as_deref())).collect();
    let found: Vec<_> = futures::stream::iter(reads).buffered(CONCURRENT_POINT_COUNT).try_collect().await?;
    let pins = points::pins(source).await?;

    let rows: Vec<_> = found
        .iter()
        .flatten()
        .map(|stored| point_row(stored, pins.as_ref().ok(), env.wall_clock()))
        .collect();
    if rows.is_empty() {
        return Err(match args.topic.filter(|_| !names.is_empty()) {
            Some(topic) => {
                Failure::new(format!("no recovery point in {} has the topic {topic}", source.0), "")
            }
            None => points::not_found(source, &PointChoice::Latest),
        });
    }
    let columns = &["POINT", "STATE", "TIME", "AGE", "TOPICS", "PARTITIONS", "GROUPS", "PINS"];
    output::print(
        &View {
            kind: "RecoveryPoint",
            columns,
            wide_columns: &["GENERATION", "CLUSTER-ID", "IMMUTABLE"],
            rows,
        },
        args.output,
    )?;
    Ok(report(
        &found
            .into_iter()
            .flatten()
            .filter_map(|(_, point)| point.err())
            .chain(pins.err())
            .collect::<Vec<_>>(),
    ))
}

/// A point whose topics cannot be read may have the topic, so it is shown with its damage.
async fn selected(source: &Source, name: &str, topic: Option<&str>) -> Result<Option<Stored>, Failure> {
    let (stored, mut damage) = (points::read(source, name).await?, Vec::new());
    let (Some((_, Ok(point))), Some(topic)) = (&stored, topic) else { return Ok(stored) };
    let topics = points::items::<PointTopic>(source, point, &mut damage).await?;
    Ok(match damage.pop() {
        Some(damage) => points::read(source, name).await?.map(|(name, _)| (name, Err(damage))),
        None => stored.filter(|_| topics.iter().any(|it| it.name == topic || it.id.to_string() == topic)),
    })
}

fn report(damage: &[Damage]) -> u8 {
    damage.iter().for_each(|it| note(&it.to_string()));
    if damage.is_empty() { 0 } else { DIFFERENT }
}

/// `pins` is `None` if they cannot be read.
fn point_row((name, stored): &Stored, pins: Option<&Pins>, now: TimestampMs) -> Row {
    let point = stored.as_ref().ok();
    let details = point.and_then(|point| point.details.as_ref());
    let lacking_count = point.map(|_| details.map_or(0, PointDetails::lacking_count));
    let state = match lacking_count {
        None => "Corrupt",
        Some(0) => "Complete",
        Some(_) => "Incomplete",
    };

    let pins = pins.map(|pins| Vec::from_iter(pins.for_point(name)));
    let is_immutable = point.map(|point| point.is_immutable());
    let age = point.map(|it| Duration::from_millis(now.0.saturating_sub(it.time.0).max(0).unsigned_abs()));
    let (time, generation) = point.map(|it| (format_time(it.time), it.generation)).unzip();
    let (topics, partitions) = point.map(|it| (it.topic_count, it.partition_count)).unzip();
    let (groups, cluster_id) = point.map(|it| (it.group_count, &it.cluster_id)).unzip();
    Row {
        name: name.clone(),
        json: json!({
            "point": name,
            "state": state,
            "time": time,
            "timeMs": point.map(|it| it.time.0),
            "topics": topics,
            "partitions": partitions,
            "groups": groups,
            "generation": generation,
            "clusterId": cluster_id,
            "pins": pins,
            "immutable": is_immutable,
            "finishedMs": details.map(|it| it.finished.0),
            "lackingPartitions": lacking_count,
            "excludedTopics": details.map(|it| &it.excluded_topics),
            "problem": stored.as_ref().err().map(Damage::to_json),
        }),
        cells: vec![
            name.clone(),
            state.to_owned(),
            join(time),
            join(age.map(admin::backup::format_age)),
            join(topics),
            join(partitions),
            join(groups),
            pins.map_or("?".to_owned(), join),
            join(generation),
            join(cluster_id.map(|id| id.escape_debug())),
            join(is_immutable),
        ],
    }
}

pub(super) async fn describe(Describe { args }: Describe) -> Outcome {
    let (source, mut damage) = (&args.source.open()?, Vec::new());
    let point = match points::choose(source, &args.point).await?.1 {
        Ok(point) => point,
        Err(damage) => return Ok(report(&[damage])),
    };
    let mut topics = points::items::<PointTopic>(source, &point, &mut damage).await?;
    if !damage.is_empty() {
        points::require_kept(source, &point.name).await?;
    }
    topics.sort_by(|one, other| one.name.cmp(&other.name));
    note(&format!("recovery point {}, of {}", point.name, format_time(point.time)));
    for (partition, lack) in points::lacks(&point, &topics) {
        note(&format!("warning: partition {partition}: {lack}"));
    }
    if let Some(details) = point.details.as_ref().filter(|details| !details.excluded_topics.is_empty()) {
        note(&format!(
            "the backup left out these topics: {}",
            details.excluded_topics.join(", ").escape_debug()
        ));
    }

    let starts =
        |topic: &PointTopic| Vec::from_iter(topic.partitions.iter().map(|it| Some(it.saved()?.start.0)));
    let lacking = |topic: &PointTopic| {
        Vec::from_iter((0..topic.partitions.len()).filter(|index| topic.partitions[*index].is_lacking()))
    };
    let row = |it: &PointTopic| Row {
        name: it.name.clone(),
        cells: vec![
            it.name.clone(),
            it.partitions.len().to_string(),
            it.replication_factor.to_string(),
            it.is_tiered.to_string(),
            it.id.to_string(),
            join(it.partitions.iter().map(|partition| partition.end.0)),
            join(starts(it).into_iter().map(join)),
        ],
        json: json!({
            "point": point.name,
            "topic": it.name,
            "topicId": it.id.to_string(),
            "partitions": it.partitions.len(),
            "replicationFactor": it.replication_factor,
            "tiered": it.is_tiered,
            "startOffsets": starts(it),
            "lackingPartitions": lacking(it),
            "endOffsets": it.partitions.iter().map(|partition| partition.end.0).collect::<Vec<_>>(),
        }),
    };
    let (columns, rows) =
        (&["TOPIC", "PARTITIONS", "REPLICAS", "TIERED", "TOPIC-ID"], topics.iter().map(row).collect());
    output::print(
        &View { kind: "RecoveryPointTopic", columns, wide_columns: &["END-OFFSETS", "START-OFFSETS"], rows },
        args.output,
    )?;
    Ok(report(&damage))
}
