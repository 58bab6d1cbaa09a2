//! `ottla backups dry-run`: plans the restore of a new cluster as its brokers would, from the bucket alone.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use clap::Args;
use env::{Env, Listing, machine::Machine};
use futures::future::BoxFuture;
use model::TimestampMs;
use remote::{GroupOffset, RemoteError, Section};
use restore::{
    Check, ClusterSelection, Moment, Planner, Problem, Reader, RestoreEnd, RestorePlan, SavedConfigs, Scope,
    Timeline,
};

use super::points::PointArgs;
use super::report::{self, Report};
use crate::operations::bucket::source::{Source, retrying};
use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::time::read_option;

/// List what the restore of a new cluster would have, without a broker: offsets, bytes, what is missing, and what retention would delete. Exits with 3 if an object is missing.
#[derive(Debug, Args)]
#[command(after_help = "It checks that the objects exist; 'ottla backups verify' reads them.

Examples:
  ottla backups dry-run --url /mnt/bucket
  ottla backups dry-run pin:good --exact --url s3://records/prod --region eu-west-1
  ottla backups dry-run --until 2027-01-31T12:00:00Z --config server.properties -o json")]
pub struct DryRun {
    #[command(flatten)]
    args: PointArgs,
    /// End exactly at the point, without the records that were uploaded later
    #[arg(long)]
    exact: bool,
    /// End each partition before its first batch with a timestamp at or after this time
    #[arg(long, value_name = "TIME", conflicts_with_all = ["point", "exact"], allow_hyphen_values = true)]
    until: Option<String>,
    /// Only this topic; repeatable
    #[arg(long = "topic", value_name = "NAME")]
    topics: Vec<String>,
    /// Leave this topic out; repeatable
    #[arg(long = "exclude-topic", value_name = "NAME")]
    excluded_topics: Vec<String>,
}

pub(super) async fn run(env: Machine, options: DryRun) -> CommandResult {
    let now = env.wall_clock();
    let moment = match &options.until {
        Some(text) => Moment::Time(read_option("ottla backups dry-run", "--until", text, now)?),
        None => Moment::Point(options.args.point.clone()),
    };
    let selection = ClusterSelection {
        topics: &options.topics.into_iter().collect(),
        excluded: &options.excluded_topics.into_iter().collect(),
        is_exact: options.exact,
    };

    let source = options.args.source.open()?;
    let planned = plan(Reader::without_retries(&source), &moment, &selection, now).await;
    report::print(&planned.map_err(|problem| CommandError::new(problem.detail, ""))?, options.args.output)
}

async fn plan(
    reader: Reader<'_>,
    moment: &Moment,
    selection: &ClusterSelection<'_>,
    now: TimestampMs,
) -> Result<Report, Problem> {
    let timeline = Timeline::choose(reader, moment, &|_| true).await?;
    selection.check(&timeline)?;
    let mut topics = timeline.cluster_topics();
    topics.retain(|topic| selection.selects(&topic.name));

    let end = if selection.is_exact || timeline.until.is_some() {
        RestoreEnd::AtPoint
    } else {
        RestoreEnd::UNLIMITED
    };
    let plan = Planner { reader, scope: Scope::Cluster, check: Check::DryRun, ends: &|_| end }
        .plan(timeline, topics)
        .await?;

    let mut configs = BTreeMap::new();
    for saved in plan.timeline.points() {
        configs.insert(&saved.point.name, SavedConfigs::read(reader, &saved.point).await?);
    }
    let mut groups = groups_by_topic(reader, &plan).await?;

    let mut topics = Vec::new();
    for topic in &plan.topics {
        let first = plan.timeline.first_with(topic.saved.id).expect("a planned topic is in a point");
        let config = configs[&first.point.name].effective(&topic.saved.name);

        let mut report = plan.report(reader, topic, &config, now).await?;
        report.groups.extend(groups.remove(&topic.saved.name).unwrap_or_default());
        topics.push(report);
    }

    let point = plan.point();
    let mut warnings = plan.cluster_warnings();
    warnings.extend(plan.point_warning());
    warnings.extend(
        plan.timeline
            .lacking_names(selection.excluded)
            .iter()
            .map(|name| format!("the point has no topic {name:?} to exclude")),
    );
    if reader.is_superseded(point).await? {
        warnings.push(
            "the point is from before an earlier takeover, so a takeover from it must be confirmed"
                .to_owned(),
        );
    }
    Ok(Report {
        point: point.name.clone(),
        point_time: point.time,
        until: plan.timeline.until,
        topics,
        warnings,
        refusal: None,
    })
}

async fn groups_by_topic(
    reader: Reader<'_>,
    plan: &RestorePlan,
) -> Result<BTreeMap<String, BTreeSet<String>>, RemoteError> {
    let mut groups: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for index in 0..plan.point().part_count(Section::Offsets) {
        let saved = reader.part::<GroupOffset>(plan.point(), index).await?;
        for offset in saved.into_iter().filter_map(|offset| plan.restored_offset(offset)) {
            groups.entry(offset.topic).or_default().insert(offset.group);
        }
    }
    Ok(groups)
}

impl restore::Store for Source {
    fn url(&self) -> String {
        self.0.to_string()
    }

    fn get<'a>(
        &'a self,
        key: &'a str,
        range: Option<Range<u64>>,
    ) -> BoxFuture<'a, Result<Bytes, RemoteError>> {
        Box::pin(async move {
            let read = match range {
                Some(range) => retrying(|| self.0.get_range(key, range.clone())).await,
                None => retrying(|| self.0.get(key)).await.map(|(bytes, _)| bytes),
            };
            read.map_err(|error| RemoteError::from_request(format_args!("read {key} in {}", self.0), &error))
        })
    }

    fn list<'a>(
        &'a self,
        folder: &'a str,
        page: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Listing, RemoteError>> {
        Box::pin(async move {
            let listed = retrying(|| self.0.list(folder, page)).await;
            listed.map_err(|error| {
                RemoteError::from_request(format_args!("list {folder} in {}", self.0), &error)
            })
        })
    }

    fn now(&self) -> TimestampMs {
        TimestampMs(jiff::Timestamp::now().as_millisecond())
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(tokio::time::sleep(duration))
    }
}
