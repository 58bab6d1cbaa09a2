//! `ottla backups restore`: brings one topic back into its running cluster. The brokers do the work; the command waits.

use std::time::Duration;

use clap::Args;
use client::{Client, Recovery, RemoteProblem, RemoteSelection, TopicRestore, TopicRestoreState};
use env::{Env, machine::Machine};
use model::{Instant, TimestampMs, Uuid};
use restore::reasons;
use serde_json::json;

use super::manage::failure;
use super::naming::parse_point;
use super::report::{self, Report};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::size::format_bytes;
use crate::terminal::time::{format_time, parse_duration, read_option};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A broker that has died does not respond, and is left out of the polls once it is fenced.
const POLL_TIME_MAX: Duration = Duration::from_secs(5);
/// The least time between two lines of progress.
const NOTE_INTERVAL: Duration = Duration::from_secs(2);
/// How often a request is repeated that the brokers cannot begin yet.
const REQUEST_INTERVAL: Duration = Duration::from_secs(1);
const STATUS: &str = "ottla backups status";

/// Restore one topic from the backup into its running cluster, with its offsets and configs. It never overwrites a topic. Exits with 3 if a dry run finds an obstacle.
#[derive(Debug, Args)]
#[command(
    after_help = "Clients see the topic once it is whole. The restore goes on if this command ends. The broker config
ottla.remote.restore.max.bytes.per.second throttles it.

Examples:
  ottla backups restore orders --dry-run
  ottla backups restore orders --group billing
  ottla backups restore orders --as orders-before --until 2027-01-31T12:00:00Z
  ottla backups restore orders --cancel"
)]
pub struct Restore {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The topic's name in the backup
    topic: String,
    /// Restore it under another name
    #[arg(long = "as", value_name = "NAME")]
    new_name: Option<String>,
    /// Which topic is meant, if it was recreated
    #[arg(long, value_name = "ID", value_parser = parse_topic_id)]
    topic_id: Option<Uuid>,
    /// End exactly at this point: its name, pin or time [default: the newest with the topic, and what was uploaded later]
    #[arg(long, value_parser = parse_point)]
    point: Option<String>,
    /// End each partition before its first batch with a timestamp at or after this time
    #[arg(long, value_name = "TIME", conflicts_with_all = ["point", "exact"], allow_hyphen_values = true)]
    until: Option<String>,
    /// Leave out what was uploaded after the newest point
    #[arg(long)]
    exact: bool,
    /// Give this group, which must have no members, its offsets back; repeatable
    #[arg(long = "group", short, value_name = "GROUP")]
    groups: Vec<String>,
    /// The same for every group that had offsets in the topic
    #[arg(long, conflicts_with = "groups")]
    all_groups: bool,
    /// The replication factor [default: the saved one]
    #[arg(long, short, value_parser = clap::value_parser!(i16).range(1..))]
    replicas: Option<i16>,
    /// Replace a saved topic config; repeatable
    #[arg(long = "config", short, value_name = "KEY=VALUE", value_parser = crate::operations::config_values::key_value)]
    configs: Vec<(String, String)>,
    /// Only list the offsets and bytes, what is missing, and what retention would delete
    #[arg(long)]
    dry_run: bool,
    /// Return once the restore has begun
    #[arg(long, conflicts_with = "dry_run")]
    no_wait: bool,
    /// Delete the topic of an unfinished restore
    #[arg(long, conflicts_with = "dry_run")]
    cancel: bool,
    /// How long to wait while the restore is stalled, or the cluster does not respond
    #[arg(long, default_value = "2m", value_parser = parse_duration, value_name = "DURATION")]
    timeout: Duration,
}

pub(super) async fn run(env: Machine, args: Restore) -> CommandResult {
    let until = args
        .until
        .as_deref()
        .map(|text| read_option("ottla backups restore", "--until", text, env.wall_clock()));
    let until = until.transpose()?;
    let request = args.request(until, format!("command/{:016x}", env.random_u64()));
    let client = args.connect.client(env)?;

    if args.cancel {
        return cancel(&client, &request.topic, args.output).await;
    }
    if args.dry_run {
        return dry_run(&client, &request, until, args.output).await;
    }

    let id = begin(&client, &request, args.timeout).await?;
    let state = watch(&client, id, &args).await?;
    print(&state, args.output)?;

    if args.point.is_none() && until.is_none() && (args.exact || may_exist(&client, state.source_id).await) {
        note(&format!("records that were produced after {} may be missing", format_time(state.point.time)));
    }
    Ok(0)
}

/// Whether the source may still exist. A deleted one is restored with its last records, or with the brokers' warning.
async fn may_exist(client: &Client<Machine>, source_id: Uuid) -> bool {
    let Ok(metadata) = client.all_topics().await else { return true };
    metadata.topics.values().any(|topic| topic.id == source_id)
}

impl Restore {
    fn request(&self, until: Option<TimestampMs>, requester: String) -> TopicRestore {
        TopicRestore {
            topic: self.new_name.clone().unwrap_or_else(|| self.topic.clone()),
            source: self.topic.clone(),
            source_id: self.topic_id,
            point: self.point.clone(),
            until: until.map(format_time),
            is_exact: self.exact,
            groups: self.groups.clone(),
            has_all_groups: self.all_groups,
            replication_factor: self.replicas,
            configs: self.configs.iter().cloned().collect(),
            requester,
            ..TopicRestore::default()
        }
    }
}

fn parse_topic_id(text: &str) -> Result<Uuid, String> {
    let id = text.parse().ok().filter(|id| *id != Uuid::ZERO);
    id.ok_or_else(|| "use an id from 'ottla backups list --url URL --topic NAME'".to_owned())
}

async fn cancel(client: &Client<Machine>, topic: &str, output: OutputArgs) -> CommandResult {
    if !client.cancel_topic_restore(topic).await.map_err(failure)? {
        return Err(CommandError::new(
            format!("topic {topic} is not being restored, so nothing was cancelled"),
            STATUS,
        ));
    }

    let row = Row {
        name: topic.to_owned(),
        cells: vec![topic.to_owned(), "Cancelled".to_owned()],
        json: json!({"topic": topic, "phase": "Cancelled"}),
    };
    output::print(
        &View { kind: "TopicRestore", columns: &["TOPIC", "PHASE"], wide_columns: &[], rows: vec![row] },
        output,
    )?;
    Ok(0)
}

async fn dry_run(
    client: &Client<Machine>,
    request: &TopicRestore,
    until: Option<TimestampMs>,
    output: OutputArgs,
) -> CommandResult {
    let (plan, refusal) = client.plan_topic_restore(request).await.map_err(failure)?;
    let Some(plan) = plan else {
        return Err(refusal.map_or_else(|| CommandError::new("the broker has sent no plan", STATUS), refused));
    };

    let report = Report {
        point: plan.point.clone(),
        point_time: TimestampMs(plan.point_time_ms),
        until,
        warnings: plan.warnings.clone(),
        refusal,
        topics: vec![plan],
    };
    report::print(&report, output)
}

fn refused(problem: RemoteProblem) -> CommandError {
    CommandError::new(problem.message, "")
}

/// Returns the new topic's id.
async fn begin(
    client: &Client<Machine>,
    request: &TopicRestore,
    timeout: Duration,
) -> Result<Uuid, CommandError> {
    let env = client.env();
    let started = env.now();

    let mut shown = String::new();
    loop {
        let problem = match client.restore_topic(request).await.map_err(failure)? {
            Ok(id) => return Ok(id),
            Err(problem) if problem.reason == reasons::WAITING => problem,
            Err(problem) => return Err(refused(problem)),
        };
        if env.now().saturating_since(started) >= timeout {
            return Err(CommandError::timeout(
                format!("the restore has not begun within {timeout:?}: {}", problem.message),
                STATUS,
            ));
        }

        if problem.message != shown {
            note(&format!("waiting: {}", problem.message));
            shown = problem.message;
        }
        env.sleep(REQUEST_INTERVAL).await;
    }
}

/// Shows the progress until the restore is complete. That may take any time, but a fault may last only for the timeout.
async fn watch(
    client: &Client<Machine>,
    id: Uuid,
    args: &Restore,
) -> Result<TopicRestoreState, CommandError> {
    let env = client.env();
    let mut healthy_at = env.now();
    let mut shown: Option<(String, Instant)> = None;

    loop {
        let cause = match poll(client).await.map(|all| all.into_iter().find(|state| state.topic_id == id)) {
            Ok(Some(state)) if state.is_complete() || args.no_wait => return Ok(state),
            Ok(Some(state)) => {
                let line = admin::backup::topic_restore_line(&state);
                if shown
                    .as_ref()
                    .is_none_or(|(last, time)| *last != line && env.now() >= *time + NOTE_INTERVAL)
                {
                    note(&line);
                    shown = Some((line, env.now()));
                }
                state.fault().map(|fault| fault.message.clone())
            }
            Ok(None) => {
                return Err(CommandError::new("the restore was cancelled, or its topic was deleted", STATUS));
            }
            Err(cause) => Some(cause),
        };

        match cause {
            None => healthy_at = env.now(),
            Some(cause) if env.now().saturating_since(healthy_at) >= args.timeout => {
                let message = format!("the restore is stalled, and the brokers keep trying: {cause}");
                return Err(CommandError::timeout(message, STATUS));
            }
            Some(_) => {}
        }
        env.sleep(POLL_INTERVAL).await;
    }
}

/// The restores that the brokers report, or why one of them has not responded.
async fn poll(client: &Client<Machine>) -> Result<Vec<TopicRestoreState>, String> {
    let describing = client.describe_remote_storage_of_all(RemoteSelection::None);
    let responses =
        env::timeout(client.env(), POLL_TIME_MAX, describing).await.ok_or("a broker does not respond")?;
    let responses = responses
        .and_then(|all| all.into_iter().map(|(_, response)| response).collect::<Result<Vec<_>, _>>());

    let recovery = Recovery::from_responses(&responses.map_err(|error| error.to_string())?);
    Ok(recovery.ok_or("no broker describes the backup")?.topic_restores)
}

fn print(state: &TopicRestoreState, output: OutputArgs) -> Result<(), CommandError> {
    let row = Row {
        name: state.topic.clone(),
        cells: vec![
            state.topic.clone(),
            state.phase.clone(),
            join(state.partition_count),
            format_bytes(state.total_bytes.map(|bytes| bytes as i64)),
            state.point.name.clone(),
            format_time(state.point.time),
            state.topic_id.to_string(),
            state.source_id.to_string(),
        ],
        json: admin::backup::topic_restore_json(state),
    };
    let columns = &["TOPIC", "PHASE", "PARTITIONS", "SIZE", "POINT", "POINT-TIME"];
    output::print(
        &View { kind: "TopicRestore", columns, wide_columns: &["TOPIC-ID", "SOURCE-ID"], rows: vec![row] },
        output,
    )?;

    if let Some(warning) = &state.warning {
        note(&format!("warning: {warning}"));
    }
    Ok(())
}
