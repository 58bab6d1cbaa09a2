//! `ottla reassign execute`: validates a whole plan, starts it, and optionally waits for it to complete.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use client::{Client, ElectionType, Reassignment};
use env::Env;
use env::machine::Machine;
use local::shell;
use model::{ErrorCode, NodeId, TopicPartition};

use super::generate::generate;
use super::{Execute, changes, check, current, remove_throttles};
use crate::operations::reassignment::file::{self, UNCHANGED};
use crate::operations::reassignment::format::{Assignment, LogDirs, Target};
use crate::operations::reassignment::log_dirs::{Placement, State};
use crate::operations::reassignment::progress::{self, summary};
use crate::session::connect::{GRACE, waiting_for};
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::counted;
use crate::terminal::precheck;

/// How often --wait polls.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long a change may take to reach the brokers' metadata, and how often they are polled meanwhile.
const PROPAGATION_TIMEOUT: Duration = Duration::from_secs(5);
const PROPAGATION_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How often --wait reports progress when no partition has completed.
const REPORT_INTERVAL: Duration = Duration::from_secs(10);

/// The cluster's state before the reassignment.
struct InitialState {
    current: Assignment,
    moving: BTreeMap<TopicPartition, Reassignment>,
    /// The registered brokers, and whether each is fenced.
    brokers: BTreeMap<NodeId, bool>,
    placement: Placement,
}

pub(super) async fn run(env: Machine, args: &Execute) -> CommandResult {
    let from_file = args.plan.as_deref().map(|path| read_plan(path, args)).transpose()?;
    let client = &args.connect.client(env)?;
    let (target, mut problems) = match from_file {
        Some(plan) => plan,
        None => (generate_plan(client, args).await?, Vec::new()),
    };

    let before = match observe(client, &target).await {
        Ok(before) => before,
        Err(failure) => {
            problems.push(failure);
            return precheck::fail_on(problems, UNCHANGED).map(|()| 0);
        }
    };

    let registered = before.brokers.keys().copied().collect();
    problems.extend(check::problems(&target, &before.current, &registered, &before.placement));
    let reassigned = changes(&before.current, target.replicas.clone());
    let relocated = before.placement.pending(&target.log_dirs);
    let is_relocated = |tp: &TopicPartition| relocated.values().any(|paths| paths.contains_key(tp));
    let is_changed = |tp: &TopicPartition| reassigned.contains_key(tp) || is_relocated(tp);

    // An earlier call may already have started some of these reassignments.
    let elected = BTreeSet::from_iter(target.replicas.keys().filter(|_| args.wait.elect).cloned());
    let mut affected = target;
    affected.replicas.retain(|tp, _| is_changed(tp) || before.moving.contains_key(tp));

    let sources = before.sources();
    let copies = affected.replicas.iter();
    let copies =
        copies.filter_map(|(tp, replicas)| Some((tp, (sources.get(tp)?.as_slice(), replicas.as_slice()))));
    let copies: BTreeMap<_, _> = copies.collect();

    if let Some(rate) = args.throttle.filter(|_| !copies.is_empty()) {
        problems.extend(gate::validate_throttles(client, &copies, rate).await.into_iter().map(|error| {
            let failure = CommandError::from(error);
            CommandError { message: format!("--throttle cannot be set: {}", failure.message), ..failure }
        }));
    }

    precheck::fail_on(problems, UNCHANGED)?;
    if affected.replicas.is_empty() {
        note("nothing to reassign");
        return elect(client, &elected).await;
    }

    if let Some(path) = &args.save_current {
        let mut replicas = before.current.clone();
        replicas.retain(|tp, _| is_changed(tp));
        file::write(path, &Target { replicas, log_dirs: before.placement.origins(&relocated) })?;
    }

    before.warn_of_fenced_brokers(&reassigned);
    let started = async {
        if let Some(rate) = args.throttle {
            gate::set_throttles(client, &copies, rate).await?;
            if !relocated.is_empty() {
                gate::throttle_relocations(client, rate).await?;
            }
            note(&format!("throttled to {rate} bytes per second per broker"));
        }
        start(client, &reassigned, &relocated).await
    };

    started.await.map_err(|failure| {
        let message = format!(
            "{}; the plan may have started in part: run this command again, or cancel it",
            failure.message
        );
        CommandError { message, next: "ottla reassign status".to_owned(), ..failure }
    })?;
    note(&format!("moving {}", counted(affected.replicas.len(), "partition")));

    if !args.wait.wait {
        note(&match args.plan.as_ref().filter(|_| !relocated.is_empty()) {
            Some(path) => format!("to see the progress: ottla reassign verify {}", shell::path(path)),
            None => "to see the progress: ottla reassign status".to_owned(),
        });
        return Ok(0);
    }

    wait(client, &affected, args.wait.timeout).await?;
    remove_throttles(client, &affected.replicas).await?;
    elect(client, &elected).await
}

async fn elect(client: &Client<Machine>, partitions: &BTreeSet<TopicPartition>) -> CommandResult {
    if !partitions.is_empty() {
        let outcomes = client.elect_leaders(ElectionType::Preferred, Some(partitions)).await?;
        let errors =
            precheck::errors(outcomes).filter(|error| error.code() != Some(ErrorCode::ElectionNotNeeded));
        precheck::fail_on(
            errors,
            "the reassignment is complete, and the other partitions have their preferred leaders",
        )?;
        note("the preferred leaders are elected");
    }
    Ok(0)
}

async fn generate_plan(client: &Client<Machine>, args: &Execute) -> Result<Target, CommandError> {
    let generated = generate(client, &args.options).await?;
    generated.note_reasons();
    generated.note_loads();
    Ok(Target { replicas: generated.assignment(), ..Target::default() })
}

/// The plan in a file, and the problems of its entries.
fn read_plan(path: &Path, args: &Execute) -> Result<(Target, Vec<CommandError>), CommandError> {
    let (content, problems) = file::read(path)?;
    if args.save_current.as_ref().is_some_and(|saved| is_same_file(saved, path)) {
        let message = format!("--save-current would overwrite the plan {}", path.display());
        return Err(CommandError::usage(
            message,
            format!("ottla reassign execute {} --save-current back.json", shell::path(path)),
        ));
    }

    Ok((file::plan(path, content)?, problems))
}

fn is_same_file(a: &Path, b: &Path) -> bool {
    matches!((a.canonicalize(), b.canonicalize()), (Ok(a), Ok(b)) if a == b)
}

async fn observe(client: &Client<Machine>, target: &Target) -> Result<InitialState, CommandError> {
    let current = current(client).await?;
    let moving = client.list_partition_reassignments().await?;
    let brokers = client.describe_cluster().await?.brokers;
    let brokers = brokers.into_iter().map(|(broker, is_fenced)| (broker.id, is_fenced)).collect();
    Ok(InitialState {
        current,
        moving,
        brokers,
        placement: Placement::describe(client, &target.log_dirs).await?,
    })
}

impl InitialState {
    /// The replicas that have each partition's records.
    fn sources(&self) -> Assignment {
        let mut sources = self.current.clone();
        for (tp, moving) in &self.moving {
            let replicas = moving.replicas.iter().copied().filter(|id| !moving.adding.contains(id));
            sources.insert(tp.clone(), replicas.collect());
        }
        sources
    }

    fn warn_of_fenced_brokers(&self, reassigned: &Assignment) {
        let added =
            reassigned.iter().flat_map(|(tp, ids)| ids.iter().filter(|id| !self.current[tp].contains(id)));
        for id in added.filter(|id| self.brokers[id]).collect::<BTreeSet<_>>() {
            note(&format!("warning: broker {id} is fenced; the reassignment cannot finish until it is back"));
        }
    }
}

async fn start(
    client: &Client<Machine>,
    reassigned: &Assignment,
    relocated: &LogDirs,
) -> Result<(), CommandError> {
    // Set the log directories first, so that a new replica is created in the right one and is not copied twice.
    gate::assign_log_dirs(client, relocated).await?;
    let targets = reassigned.iter().map(|(tp, replicas)| (tp.clone(), Some(replicas.clone()))).collect();
    let errors: Vec<_> = precheck::errors(
        client.alter_partition_reassignments(&targets, /* allow_replication_factor_change */ true).await,
    )
    .collect();
    let accepted = format!(
        "{} of {} accepted",
        reassigned.len() - errors.len(),
        counted(reassigned.len(), "reassignment")
    );
    precheck::fail_on(errors, &accepted)
}

/// Waits until the reassignment completes, at most `timeout`.
async fn wait(
    client: &Client<Machine>,
    desired: &Target,
    timeout: Option<Duration>,
) -> Result<(), CommandError> {
    let mut remaining_count = None;
    let completed = poll_until_complete(client, desired, timeout, &mut remaining_count);
    let limit = timeout.map_or(Duration::MAX, |timeout| timeout.saturating_add(GRACE));
    let message = match (env::timeout(client.env(), limit, completed).await.transpose()?, remaining_count) {
        (Some(true), _) => {
            note("reassignment completed");
            return Ok(());
        }
        (_, Some(count)) => format!("{} did not finish moving within --timeout", counted(count, "partition")),
        (_, None) => format!("--timeout has passed, {}", waiting_for(client, "the reassignment's status")),
    };
    Err(CommandError::timeout(format!("{message}; the reassignment continues"), "ottla reassign status"))
}

/// Polls until the reassignment completes, or returns `false` at `timeout`. Keeps `remaining_count` up to date.
async fn poll_until_complete(
    client: &Client<Machine>,
    desired: &Target,
    timeout: Option<Duration>,
    remaining_count: &mut Option<usize>,
) -> Result<bool, CommandError> {
    let env = client.env();
    let deadline = env.now() + timeout.unwrap_or(Duration::MAX);
    let mut reported = (desired.replicas.len(), env.now());
    let mut idle_since = None;
    loop {
        let moving = client.list_partition_reassignments().await?;
        let mut moving_count = desired.replicas.keys().filter(|tp| moving.contains_key(tp)).count();
        let mut different_count = 0;
        if moving_count == 0 {
            let progress = progress::measure(client, desired).await?;
            let count = |state| progress.iter().filter(|progress| progress.state == state).count();
            moving_count = count(State::Moving);
            different_count = count(State::Different);
        }

        *remaining_count = Some(moving_count + different_count);
        let now = env.now();
        if moving_count + different_count == 0 {
            return Ok(true);
        }
        if now >= deadline {
            return Ok(false);
        }

        if moving_count == 0 {
            // The broker that responded may not have learned of the start or the end yet.
            if now.saturating_since(*idle_since.get_or_insert(now)) >= PROPAGATION_TIMEOUT {
                let different = counted(different_count, "partition");
                let message = format!(
                    "{different} not assigned as planned: another client cancelled or replaced the reassignment"
                );
                return Err(CommandError {
                    exit: DIFFERENT,
                    ..CommandError::new(message, "ottla topics describe")
                });
            }

            env.sleep(PROPAGATION_POLL_INTERVAL).await;
            continue;
        }

        idle_since = None;
        if moving_count < reported.0 || now.saturating_since(reported.1) >= REPORT_INTERVAL {
            note(&summary(&progress::measure(client, desired).await?));
            reported = (moving_count, now);
        }

        env.sleep_until((now + POLL_INTERVAL).min(deadline)).await;
    }
}
