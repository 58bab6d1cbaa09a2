//! `ottla backups list`: the recovery points, from a bucket or through a running cluster.

use std::time::Duration;

use clap::Args;
use clap::builder::Resettable;
use client::{Client, ClientError, ListedPoint, PointSummary};
use env::{Env, machine::Machine};
use futures::{StreamExt, TryStreamExt};
use model::{TimestampMs, Uuid};
use remote::{PointChoice, PointDetails, PointTopic, RecoveryPoint, keys};
use serde_json::{Value, json};

use super::naming::pins_cell;
use super::points;
use crate::operations::bucket::source::{Corruption, Source, SourceArgs};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::time::format_time;

const CONCURRENT_POINT_COUNT: usize = 16;
const PAGE_POINT_COUNT: u16 = 200;

const COLUMNS: &[&str] = &["POINT", "STATE", "TIME", "AGE", "TOPICS", "PARTITIONS", "GROUPS", "PINS"];
const COLUMNS_WITH_TOPIC: &[&str] =
    &["POINT", "STATE", "TIME", "AGE", "TOPICS", "PARTITIONS", "GROUPS", "PINS", "TOPIC-ID", "RECORDS"];

/// List the recovery points of a cluster, or of a bucket without a broker, the newest last. Exits with 3 if one cannot be read.
#[derive(Debug, Args)]
#[command(mut_arg("config", |arg| arg.required_unless_present(Resettable::Reset)))]
#[command(
    after_help = "With --url or --config it reads the bucket, and otherwise it asks the brokers. The other commands accept a
point's name, its time or its pins. RECORDS counts offsets, including transaction markers and compacted records.

Examples:
  ottla backups list
  ottla backups list --config server.properties
  ottla backups list --url /mnt/bucket --topic orders -o name"
)]
pub struct List {
    #[command(flatten)]
    source: Option<SourceArgs>,
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Only the points that have the topic with this name or id, with its id and records; needs --url or --config
    #[arg(long)]
    topic: Option<String>,
}

/// The points, the oldest first, and the damage that was found.
struct Listing {
    points: Vec<ShownPoint>,
    corruption: Vec<String>,
}

/// What is known of one point.
#[derive(Default)]
struct ShownPoint {
    name: String,
    /// `None` if it is corrupt.
    summary: Option<PointSummary>,
    /// The damage, as the JSON output has it.
    problem: Option<Value>,
    /// `None` if the pins cannot be read.
    pins: Option<Vec<String>>,
    /// The whole description, which the brokers do not send.
    stored: Option<RecoveryPoint>,
    /// The id of the selected topic.
    topic_id: Option<Uuid>,
    /// How many offsets the point has of that topic.
    record_count: Option<i64>,
}

pub(super) async fn run(env: Machine, args: List) -> CommandResult {
    let topic = args.topic.as_deref();
    let listing = match (&args.source, topic) {
        (Some(source), _) => list_bucket(&source.open()?, topic).await?,
        (None, None) => list_cluster(&args.connect.client(env.clone())?).await?,
        (None, Some(_)) => {
            let message = "--topic reads the points in the bucket, so it needs --url or --config";
            return Err(CommandError::usage(message, "ottla backups list --help"));
        }
    };

    let now = env.wall_clock();
    let view = View {
        kind: "RecoveryPoint",
        columns: if topic.is_some() { COLUMNS_WITH_TOPIC } else { COLUMNS },
        wide_columns: &["GENERATION", "CLUSTER-ID", "IMMUTABLE", "CONSISTENT"],
        rows: listing.points.iter().map(|point| row(point, topic, now)).collect(),
    };
    output::print(&view, args.output)?;

    if let Some(topic) = topic {
        note_recreations(topic, &listing.points);
    }
    note_limits(&listing.points);
    listing.corruption.iter().for_each(|corruption| note(corruption));
    Ok(if listing.corruption.is_empty() { 0 } else { DIFFERENT })
}

/// All points that a cluster lists, the newest first.
pub(super) async fn cluster_points(client: &Client<Machine>) -> Result<Vec<ListedPoint>, CommandError> {
    let mut points: Vec<ListedPoint> = Vec::new();
    loop {
        let before = points.last().map(|point| point.name.as_str());
        let page = client.list_recovery_points(before, PAGE_POINT_COUNT).await.map_err(listing_failure)?;

        let is_last = !page.has_more || page.points.is_empty();
        points.extend(page.points);
        if is_last {
            return Ok(points);
        }
    }
}

fn listing_failure(error: ClientError) -> CommandError {
    if matches!(error, ClientError::Unsupported { .. }) {
        let message = "only brokers of Ottla 0.4.0 or later list their recovery points";
        return CommandError::new(message, "ottla backups list --url BUCKET");
    }
    CommandError::from(error)
        .with_needed_right("this needs Describe on the cluster", "--operation Describe --cluster")
}

async fn list_cluster(client: &Client<Machine>) -> Result<Listing, CommandError> {
    let listed = cluster_points(client).await?;
    if listed.is_empty() {
        return Err(CommandError::new("the cluster has no complete recovery point", "ottla backups status"));
    }

    let corruption = listed.iter().filter_map(|point| point.summary.clone().err()).collect();
    let points = listed.into_iter().rev().map(|ListedPoint { name, pins, summary }| {
        let problem =
            |message| json!({"key": keys::point_complete(&name), "missing": false, "message": message});
        let problem = summary.as_ref().err().map(problem);
        ShownPoint { name, pins: Some(pins), summary: summary.ok(), problem, ..Default::default() }
    });
    Ok(Listing { points: points.collect(), corruption })
}

async fn list_bucket(source: &Source, topic: Option<&str>) -> Result<Listing, CommandError> {
    let names = points::names(source).await?;
    let reads: Vec<_> = names.iter().map(|name| read_point(source, name, topic)).collect();
    let found: Vec<_> = futures::stream::iter(reads).buffered(CONCURRENT_POINT_COUNT).try_collect().await?;
    let pins = points::pins(source).await?;

    let mut listing = Listing { points: Vec::new(), corruption: Vec::new() };
    for (name, read) in names.iter().zip(found) {
        let Some(read) = read else { continue };
        let point = read.unwrap_or_else(|corruption| {
            listing.corruption.push(corruption.to_string());
            ShownPoint { name: name.clone(), problem: Some(corruption.to_json()), ..Default::default() }
        });
        let pins = pins.as_ref().ok().map(|pins| pins.for_point(name).map(str::to_owned).collect());
        listing.points.push(ShownPoint { pins, ..point });
    }
    listing.corruption.extend(pins.err().map(|corruption| corruption.to_string()));

    if !listing.points.is_empty() {
        return Ok(listing);
    }
    Err(match topic {
        Some(topic) if !names.is_empty() => {
            CommandError::new(format!("no recovery point in {} has the topic {topic}", source.0), "")
        }
        _ => points::not_found(source, &PointChoice::Latest),
    })
}

/// `None` if the point is unfinished, or lacks the topic. One whose topics cannot be read may have it, and is damaged.
async fn read_point(
    source: &Source,
    name: &str,
    topic: Option<&str>,
) -> Result<Option<Result<ShownPoint, Corruption>>, CommandError> {
    let Some((_, stored)) = points::read(source, name).await? else { return Ok(None) };
    let point = match &stored {
        Ok(point) => point,
        Err(corruption) => return Ok(Some(Err(corruption.clone()))),
    };
    let shown = ShownPoint::from_stored(point.clone(), points::cut(source, name).await?.inconsistency);
    let Some(topic) = topic else { return Ok(Some(Ok(shown))) };

    let mut corruption = Vec::new();
    let topics = points::items::<PointTopic>(source, point, &mut corruption).await?;
    if let Some(corruption) = corruption.pop() {
        let is_kept = points::read(source, name).await?.is_some();
        return Ok(is_kept.then_some(Err(corruption)));
    }

    let Some(topic) = topics.iter().find(|it| it.name == topic || it.id.to_string() == topic) else {
        return Ok(None);
    };
    let record_count = topic.partitions.iter().map(|it| Some(it.end.0 - it.saved()?.start.0)).sum();
    Ok(Some(Ok(ShownPoint { topic_id: Some(topic.id), record_count, ..shown })))
}

/// Says what the table does not show: which points are not consistent, and where a clock was wrong.
fn note_limits(points: &[ShownPoint]) {
    let summaries =
        Vec::from_iter(points.iter().filter_map(|point| Some((&point.name, point.summary.as_ref()?))));

    let inconsistent_count = summaries.iter().filter(|(_, summary)| summary.inconsistency.is_some()).count();
    if inconsistent_count > 0 {
        let count = output::counted(inconsistent_count, "point");
        note(&format!("not consistent: {count}; -o wide shows which, and -o json why"));
    }

    if let Some([_, (name, _)]) = summaries.windows(2).find(|pair| pair[0].1.time > pair[1].1.time) {
        note(&format!("a broker's clock was wrong: point {name} has an earlier time than the one before it"));
    }
}

fn note_recreations(topic: &str, points: &[ShownPoint]) {
    let mut last_points: Vec<(Uuid, &str)> = Vec::new();
    for point in points {
        let Some(id) = point.topic_id else { continue };
        last_points.retain(|(other, _)| *other != id);
        last_points.push((id, &point.name));
    }

    if last_points.len() > 1 {
        note(&format!(
            "{topic} was deleted and created again, so {} topics have this name:",
            last_points.len()
        ));
        last_points.iter().for_each(|(id, point)| note(&format!("  {id}, whose last point is {point}")));
    }
}

fn row(point: &ShownPoint, topic: Option<&str>, now: TimestampMs) -> Row {
    let summary = point.summary.as_ref();
    let details = point.stored.as_ref().and_then(|stored| stored.details.as_ref());
    let cluster_id = point.stored.as_ref().map(|stored| &stored.cluster_id);
    let age = summary.map(|it| Duration::from_millis(now.0.saturating_sub(it.time.0).max(0).unsigned_abs()));
    let state = match summary.map(|it| it.lacking_partition_count) {
        None => "Corrupt",
        Some(0) => "Complete",
        Some(_) => "Incomplete",
    };

    let mut json = json!({
        "point": point.name,
        "state": state,
        "time": summary.map(|it| format_time(it.time)),
        "timeMs": summary.map(|it| it.time.0),
        "topics": summary.map(|it| it.topic_count),
        "partitions": summary.map(|it| it.partition_count),
        "groups": summary.map(|it| it.group_count),
        "generation": summary.map(|it| it.generation),
        "clusterId": cluster_id,
        "pins": point.pins,
        "immutable": summary.map(|it| it.is_immutable),
        "consistent": summary.map(|it| it.inconsistency.is_none()),
        "inconsistency": summary.and_then(|it| it.inconsistency.as_ref()),
        "finishedMs": details.map(|it| it.finished.0),
        "lackingPartitions": summary.map(|it| it.lacking_partition_count),
        "excludedTopics": details.map(|it| &it.excluded_topics),
        "problem": point.problem,
    });
    let mut cells = vec![
        point.name.clone(),
        state.to_owned(),
        join(summary.map(|it| format_time(it.time))),
        join(age.map(admin::backup::format_age)),
        join(summary.map(|it| it.topic_count)),
        join(summary.map(|it| it.partition_count)),
        join(summary.map(|it| it.group_count)),
        point.pins.as_deref().map_or("?".to_owned(), pins_cell),
    ];

    if topic.is_some() {
        json["topicId"] = json!(point.topic_id.map(|id| id.to_string()));
        json["records"] = json!(point.record_count);
        cells.extend([join(point.topic_id), join(point.record_count)]);
    }

    cells.extend([
        join(summary.map(|it| it.generation)),
        join(cluster_id.map(|id| id.escape_debug())),
        join(summary.map(|it| it.is_immutable)),
        join(summary.map(|it| it.inconsistency.is_none())),
    ]);
    Row { name: point.name.clone(), cells, json }
}

impl ShownPoint {
    fn from_stored(point: RecoveryPoint, inconsistency: Option<String>) -> Self {
        let summary = PointSummary {
            time: point.time,
            generation: point.generation,
            topic_count: point.topic_count,
            partition_count: point.partition_count,
            group_count: point.group_count,
            lacking_partition_count: point.details.as_ref().map_or(0, PointDetails::lacking_count) as u32,
            is_immutable: point.is_immutable(),
            inconsistency,
        };
        Self { name: point.name.clone(), summary: Some(summary), stored: Some(point), ..Self::default() }
    }
}
