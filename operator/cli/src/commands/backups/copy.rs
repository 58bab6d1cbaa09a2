//! `ottla backups copy`: copies recovery points into a bucket that the brokers cannot reach.
//!
//! A copy has the layout of any bucket, so restores and the other commands read it unchanged. A run has these steps, and
//! may be killed in any of them:
//!
//! 1. Select the source's points.
//! 2. Claim the target, which stops any earlier run.
//! 3. Copy each point, the newest first.
//! 4. Add the pins of the points that the copy has, and copy the operator's secrets.
//! 5. Prune the copy, if that was requested and nothing has failed.

mod claim;
mod pins;
mod prune;
mod secrets;
mod target;
#[cfg(test)]
mod tests;
mod transfer;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::Args;
use env::{Env, machine::Machine};
use model::TimestampMs;
use remote::{Pins, PointChoice};
use serde_json::json;

use self::target::{Target, TargetArgs};
use self::transfer::{CopiedPoint, CopyState, Existing, Transfer};
use super::manage::parse_pin;
use super::naming::parse_choice;
use super::points;
use crate::operations::bucket::source::{Source, SourceArgs};
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, OutputArgs, Row, View, counted};
use crate::terminal::size::format_bytes;
use crate::terminal::time::{before, parse_duration};

/// How often the points are selected, if one expires while it is copied. Each round keeps the objects of the last.
const ROUND_COUNT_MAX: usize = 10;

/// Copy recovery points to another bucket or a directory, which can be restored alone. Exits with 3 if an object is missing or corrupt, or the newest point lacks partitions.
#[derive(Debug, Args)]
#[command(
    after_help = "The cluster may be running, and its bucket is only read. Objects that the copy already has are skipped.

Examples:
  ottla backups copy --config server.properties --to /mnt/vault
  ottla backups copy --url s3://records/prod --region eu-west-1 --to s3://vault/prod --to-region eu-north-1 --to-credentials vault.env
  ottla backups copy --url /mnt/bucket --to /mnt/vault --prune-older-than 30d"
)]
pub struct CopyPoints {
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    options: CopyOptions,
}

#[derive(Debug, Default, Args)]
struct CopyOptions {
    /// The names, pins or times of points [default: the newest and the pinned]
    #[arg(value_name = "POINT", value_parser = parse_choice)]
    points: Vec<PointChoice>,
    /// Copy all points
    #[arg(long, conflicts_with = "points")]
    all: bool,
    /// Also verify what the copy already has of these points, and replace what is missing or corrupt
    #[arg(long)]
    repair: bool,
    /// Remove a pin from the copy, which keeps its pins when the source removes or moves them; repeatable
    #[arg(long, value_name = "NAME", value_parser = parse_pin)]
    unpin: Vec<String>,
    /// Afterwards delete the copy's points of more than this age, such as 30d, except the newest, the pinned and the selected
    #[arg(long, value_name = "AGE", value_parser = parse_age)]
    prune_older_than: Option<Duration>,
}

/// What a run has done.
#[derive(Debug, Default)]
struct CopyReport {
    points: BTreeMap<String, CopiedPoint>,
    pruned_points: Vec<String>,
    /// The damage that belongs to no selected point.
    problems: Vec<String>,
}

/// Other options read a plain number as seconds. Here, `30` for thirty days would empty the copy.
fn parse_age(text: &str) -> Result<Duration, String> {
    if !text.trim_end().ends_with(char::is_alphabetic) {
        return Err("give the age with a unit, such as 30d".to_owned());
    }
    parse_duration(text)
}

pub(super) async fn run(env: Machine, args: CopyPoints) -> CommandResult {
    let source = args.source.open()?;
    let bucket = args.target.open()?;
    let report = copy(&source, bucket, &args.options, env.wall_clock(), env.random_u64()).await?;

    let view = View {
        kind: "RecoveryPointCopy",
        columns: &["POINT", "STATE", "NEW-OBJECTS", "NEW-SIZE"],
        wide_columns: &[],
        rows: report.points.iter().map(|(name, point)| row(name, point)).collect(),
    };
    let more = json!({"prunedPoints": report.pruned_points, "problems": report.problems});
    output::print_with(&view, args.output, &more)?;

    for (name, point) in &report.points {
        point.problems.iter().for_each(|problem| note(&format!("recovery point {name}: {problem}")));
    }
    report.problems.iter().for_each(|problem| note(problem));
    Ok(if report.is_whole() { 0 } else { DIFFERENT })
}

async fn copy(
    source: &Source,
    bucket: Source,
    options: &CopyOptions,
    now: TimestampMs,
    run_id: u64,
) -> Result<CopyReport, CommandError> {
    let mut report = CopyReport::default();
    let source_pins = points::pins(source).await?.unwrap_or_else(|corruption| {
        report.problems.push(format!("the pinned points are unknown, because in {} {corruption}", source.0));
        Pins::default()
    });
    let selected = select(source, options).await?;

    let target = claim::claim(source, bucket, run_id).await?;
    report.points = copy_points(source, &target, options, selected).await?;
    report.problems.extend(pins::update(&target, &source_pins, &options.unpin, options.existing()).await?);
    secrets::update(source, &target).await?;

    let Some(age) = options.prune_older_than else { return Ok(report) };
    if !report.is_whole() {
        note("nothing was pruned, because the older points may be the only whole ones");
        return Ok(report);
    }

    let selected = report.points.keys().cloned().collect();
    report.pruned_points = prune::delete_points(&target, before(now, age), &selected).await?;
    let object_count = prune::sweep(&target, &mut report.problems).await?;
    note(&format!(
        "pruned {} and {} from {target}",
        counted(report.pruned_points.len(), "recovery point"),
        counted(object_count, "object")
    ));
    Ok(report)
}

/// The names of the points to copy.
async fn select(source: &Source, options: &CopyOptions) -> Result<BTreeSet<String>, CommandError> {
    let mut names = BTreeSet::new();
    if !options.points.is_empty() {
        for choice in &options.points {
            names.insert(choose_immutable(source, choice).await?);
        }
        return Ok(names);
    }

    names.insert(choose_immutable(source, &PointChoice::Latest).await?);
    if let Ok(pins) = points::pins(source).await? {
        names.extend(pins.iter().map(|(_, point)| point.to_owned()));
    }

    if options.all {
        for name in points::names(source).await? {
            names.extend(points::read(source, &name).await?.map(|(name, _)| name));
        }
    }
    Ok(names)
}

async fn choose_immutable(source: &Source, choice: &PointChoice) -> Result<String, CommandError> {
    let (name, point) = points::choose(source, choice).await?;
    if point.is_ok_and(|point| !point.is_immutable()) {
        return Err(CommandError::new(format!("recovery point {name}: {}", transfer::not_immutable()), ""));
    }
    Ok(name)
}

/// Selects again if the newest point or a named one has expired meanwhile. That finds a successor, or says what is gone.
async fn copy_points(
    source: &Source,
    target: &Target,
    options: &CopyOptions,
    mut selected: BTreeSet<String>,
) -> Result<BTreeMap<String, CopiedPoint>, CommandError> {
    let mut transfer = Transfer::new(source, target, options.existing()).await?;
    let mut copied = BTreeMap::new();

    for _ in 0..ROUND_COUNT_MAX {
        for name in selected.iter().rev() {
            if !copied.contains_key(name) {
                copied.insert(name.clone(), transfer.copy_point(name).await?);
            }
        }

        let needed_count = if options.points.is_empty() { 1 } else { selected.len() };
        if selected.iter().rev().take(needed_count).all(|name| copied[name].state != CopyState::Expired) {
            return Ok(copied);
        }
        selected = select(source, options).await?;
    }

    let message = format!("the recovery points of {} expire before they are copied; pin one", source.0);
    Err(CommandError::new(message, "ottla backups create --pin NAME"))
}

fn row(name: &str, point: &CopiedPoint) -> Row {
    Row {
        name: name.to_owned(),
        cells: vec![
            name.to_owned(),
            point.state.name().to_owned(),
            point.object_count.to_string(),
            format_bytes(Some(point.size_bytes as i64)),
        ],
        json: json!({
            "point": name,
            "state": point.state.name(),
            "newObjects": point.object_count,
            "newBytes": point.size_bytes,
            "problems": point.problems,
        }),
    }
}

impl CopyOptions {
    fn existing(&self) -> Existing {
        if self.repair { Existing::Repair } else { Existing::Keep }
    }
}

impl CopyReport {
    /// Only the newest point must have all partitions. An older one cannot improve, and would fail every run.
    fn is_whole(&self) -> bool {
        let mut states = self.points.values().map(|point| point.state);
        self.problems.is_empty()
            && states.clone().all(|state| state != CopyState::Corrupt)
            && states.next_back() != Some(CopyState::Incomplete)
    }
}
