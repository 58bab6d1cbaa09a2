//! `ottla reassign`: plan, execute, status, verify, cancel.

mod check;
mod execute;
mod generate;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgGroup, Args, Subcommand};
use client::{Client, ClientError};
use env::machine::Machine;
use model::TopicPartition;

use crate::operations::reassignment::file::UNCHANGED;
use crate::operations::reassignment::format::{Assignment, Content, Target};
use crate::operations::reassignment::log_dirs::{Placement, State};
use crate::operations::reassignment::progress::summary;
use crate::operations::reassignment::{file, progress};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::outcomes::report_outcomes;
use crate::terminal::output::{self, OutputArgs};
use crate::terminal::precheck;
use crate::terminal::size::parse_bytes;
use crate::terminal::time::parse_duration;

/// Move partitions to other brokers, or change their replication factor.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla reassign plan --all-topics --save plan.json   # after a node was added
  ottla reassign execute plan.json --throttle 50MB --wait
  ottla reassign status

Plans are the JSON of Kafka's kafka-reassign-partitions, or its printed output; - is standard input.")]
pub enum Reassign {
    Plan(Plan),
    Execute(Execute),
    Status(Status),
    Verify(Verify),
    Cancel(Cancel),
}

/// The options from which a plan is generated.
#[derive(Debug, Args)]
struct PlanOptions {
    /// A topic; may be repeated
    #[arg(short, long)]
    topic: Vec<String>,
    /// The topics in a file, as for --topics-to-move-json-file of kafka-reassign-partitions
    #[arg(long, alias = "topics-to-move-json-file", value_name = "FILE")]
    topics_file: Option<PathBuf>,
    /// All topics
    #[arg(long)]
    all_topics: bool,
    /// The brokers to place replicas on; defaults to all brokers
    #[arg(long, value_name = "ID", value_delimiter = ',', conflicts_with = "without")]
    onto: Vec<i32>,
    /// Brokers to exclude from the assignment
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    without: Vec<i32>,
    /// The new replication factor; defaults to the current one
    #[arg(short, long, value_parser = clap::value_parser!(u16).range(1..))]
    replication_factor: Option<u16>,
    /// Measure the traffic for this long (1s to 30m), and move leaders to even it out
    #[arg(long, value_name = "DURATION", value_parser = parse_measuring_time)]
    traffic: Option<Duration>,
    /// Also move replicas for traffic, copying at most this much for it, such as 100GB
    #[arg(long, value_name = "BYTES", value_parser = parse_bytes, requires = "traffic")]
    copy_for_traffic: Option<u64>,
}

fn parse_measuring_time(text: &str) -> Result<Duration, String> {
    let allowed = Duration::from_secs(1)..=Duration::from_secs(30 * 60);
    Some(parse_duration(text)?)
        .filter(|it| allowed.contains(it))
        .ok_or_else(|| "it must be from 1s to 30m".to_owned())
}

impl PlanOptions {
    /// The topics that are named, by flags or in a file.
    fn topics(&self) -> Result<Vec<String>, CommandError> {
        self.topics_file.as_deref().map_or_else(|| Ok(self.topic.clone()), file::topics)
    }
}

/// Generate a reassignment plan. It spreads each topic over racks and brokers, fills volumes in proportion to their
/// sizes, and avoids unnecessary moves. It shows each broker's load before and after.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("scope").required(true).args(["topic", "topics_file", "all_topics"]))]
#[command(after_help = "Examples:
  ottla reassign plan --all-topics                       # spread onto a node that was added
  ottla reassign plan --all-topics --without 3           # drain a node before removing it
  ottla reassign plan --all-topics --traffic 1m          # also even out the traffic
  ottla reassign plan --topic orders --onto 1,2,4 --save plan.json
  ottla reassign plan --topic orders --replication-factor 3")]
pub struct Plan {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    options: PlanOptions,
    /// Write the plan to a file, for execute, verify and cancel
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
}

/// Execute a plan from a file, or generate and execute one. Nothing changes unless the whole plan is valid.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("scope").required(true).args(["plan", "topic", "topics_file", "all_topics"]))]
#[command(after_help = "Examples:
  ottla reassign execute plan.json --save-current back.json
  ottla reassign execute --all-topics --without 3 --throttle 50MB --wait")]
pub struct Execute {
    #[command(flatten)]
    connect: Connect,
    /// The plan
    #[arg(value_name = "FILE", conflicts_with_all = ["onto", "without", "replication_factor", "traffic", "copy_for_traffic"])]
    plan: Option<PathBuf>,
    #[command(flatten)]
    options: PlanOptions,
    /// Replication throttle per broker in bytes per second, such as 50MB
    #[arg(long, value_name = "BYTES", value_parser = parse_bytes)]
    throttle: Option<u64>,
    /// Save the current assignment to a file, as a rollback plan
    #[arg(long, value_name = "FILE")]
    save_current: Option<PathBuf>,
    #[command(flatten)]
    wait: Wait,
}

/// The options for waiting until the reassignment completes.
#[derive(Debug, Args)]
struct Wait {
    /// Wait until the reassignment completes, then remove the throttles
    #[arg(long)]
    wait: bool,
    /// Then elect the preferred leaders, instead of leaving that to the controller's periodic check
    #[arg(long, requires = "wait")]
    elect: bool,
    /// Stop waiting after this long and exit 124
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, requires = "wait")]
    timeout: Option<Duration>,
}

/// Show ongoing reassignments and the bytes left to copy.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla reassign status
  ottla reassign status -o json")]
pub struct Status {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
}

/// Check whether a plan has completed; exits 3 if not. Once no reassignment is ongoing, remove the throttles of its
/// topics and of all brokers.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla reassign verify plan.json
  ottla reassign verify plan.json --preserve-throttles")]
pub struct Verify {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The plan
    #[arg(value_name = "FILE")]
    plan: PathBuf,
    /// Do not remove the throttles
    #[arg(long)]
    preserve_throttles: bool,
}

/// Cancel ongoing reassignments. The partitions revert to their original replicas.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("scope").required(true).args(["plan", "topic", "all_topics"]))]
#[command(after_help = "Examples:
  ottla reassign cancel plan.json
  ottla reassign cancel --all-topics")]
pub struct Cancel {
    #[command(flatten)]
    connect: Connect,
    /// Cancel the reassignments in this plan
    #[arg(value_name = "FILE")]
    plan: Option<PathBuf>,
    /// Cancel the reassignments of this topic; may be repeated
    #[arg(short, long)]
    topic: Vec<String>,
    /// Cancel all reassignments
    #[arg(long)]
    all_topics: bool,
}

pub async fn run(env: Machine, command: Reassign) -> CommandResult {
    match command {
        Reassign::Plan(args) => generate::run(&args.connect.client(env)?, &args).await,
        Reassign::Execute(args) => execute::run(env, &args).await,
        Reassign::Status(args) => status(&args.connect.client(env)?, &args).await,
        Reassign::Verify(args) => verify(env, &args).await,
        Reassign::Cancel(args) => cancel(&args.connect.client(env)?, &args).await,
    }
}

/// The assignment of all partitions. A partition that is being reassigned has its target replicas.
async fn current(client: &Client<Machine>) -> Result<Assignment, CommandError> {
    let metadata = client.all_topics().await?;
    let moving = client.list_partition_reassignments().await?;
    let mut current = Assignment::new();
    for topic in metadata.topics.values() {
        for partition in &topic.partitions {
            let tp = TopicPartition::new(&topic.name, partition.index);
            let replicas =
                moving.get(&tp).map_or_else(|| partition.replicas.clone(), |moving| moving.target());
            current.insert(tp, replicas);
        }
    }
    Ok(current)
}

/// The entries of `desired` that differ from `current`.
fn changes(current: &Assignment, desired: Assignment) -> Assignment {
    desired.into_iter().filter(|(tp, replicas)| current.get(tp) != Some(replicas)).collect()
}

/// An error for each of `topics` that does not exist.
async fn unknown_topics(
    client: &Client<Machine>,
    topics: &[String],
) -> impl Iterator<Item = ClientError> + use<> {
    precheck::errors(client.describe_topics(&precheck::distinct(topics)).await)
}

/// Removes the throttles of the brokers and of the topics of `partitions`, unless a reassignment is still ongoing.
async fn remove_throttles(client: &Client<Machine>, partitions: &Assignment) -> Result<(), CommandError> {
    if !client.list_partition_reassignments().await?.is_empty() {
        return Ok(());
    }
    let topics: BTreeSet<&str> = partitions.keys().map(|tp| tp.topic.as_str()).collect();
    if gate::remove_throttles(client, topics.into_iter()).await? {
        note("throttles removed");
    }
    Ok(())
}

async fn status(client: &Client<Machine>, args: &Status) -> CommandResult {
    let moving = client.list_partition_reassignments().await?;
    let replicas = moving.into_iter().map(|(tp, moving)| (tp, moving.target())).collect();
    let progress = progress::measure(client, &Target { replicas, ..Target::default() }).await?;
    output::print(&progress::view(&progress), args.output)?;
    note(&summary(&progress));
    Ok(0)
}

async fn verify(env: Machine, args: &Verify) -> CommandResult {
    let desired = file::plan(&args.plan, file::read_valid(&args.plan)?)?;
    let client = &args.connect.client(env)?;

    let progress = progress::measure(client, &desired).await?;
    output::print(&progress::view(&progress), args.output)?;
    if !args.preserve_throttles && progress.iter().all(|progress| progress.state != State::Moving) {
        remove_throttles(client, &desired.replicas).await?;
    }
    Ok(if progress.iter().all(|progress| progress.state == State::Done) { 0 } else { DIFFERENT })
}

async fn cancel(client: &Client<Machine>, args: &Cancel) -> CommandResult {
    let (plan, topics) = match args.plan.as_deref().map(file::read_valid).transpose()? {
        Some(Content::Plan(plan)) => (plan, Vec::new()),
        Some(Content::Topics(topics)) => (Target::default(), topics),
        None => (Target::default(), args.topic.clone()),
    };
    precheck::fail_on(unknown_topics(client, &topics).await, UNCHANGED)?;

    let in_scope =
        |tp: &TopicPartition| args.all_topics || topics.contains(&tp.topic) || plan.replicas.contains_key(tp);
    let moving = client.list_partition_reassignments().await?;
    let mut moving: Assignment =
        moving.into_iter().filter(|(tp, _)| in_scope(tp)).map(|(tp, moving)| (tp, moving.target())).collect();
    let origins = Placement::describe(client, &plan.log_dirs).await?.origins_of_moving(&plan.log_dirs);
    if moving.is_empty() && origins.is_empty() {
        note("no matching reassignment is in progress");
        return Ok(0);
    }

    let targets = moving.keys().map(|tp| (tp.clone(), None)).collect();
    let outcomes =
        client.alter_partition_reassignments(&targets, /* allow_replication_factor_change */ true).await;
    let done = report_outcomes(outcomes, |tp| format!("{tp} reverts to its original replicas"), |_, _| None)?;
    gate::assign_log_dirs(client, &origins).await?;

    for (id, paths) in origins {
        for (tp, path) in paths {
            note(&format!("{tp} stays in {path} on broker {id}"));
            moving.entry(tp).or_default();
        }
    }

    remove_throttles(client, &moving).await?;
    Ok(done)
}
