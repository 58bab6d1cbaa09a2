//! `ottla perf`: measures a cluster with a topic of its own.
//!
//! Once the topic exists, every way out of the command deletes it or says how to.

mod options;
mod report;
mod topic;

use std::time::Duration;

use ::perf::{Load, Run};
use client::{Client, ClientError};
use env::machine::Machine;
use futures::future::{join_all, try_join_all};
use local::Signals;
use tokio::time::{MissedTickBehavior, interval};

use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output::counted;
use crate::terminal::size::format_bytes;
pub use options::Perf;
use report::{Ending, Report};
use topic::OwnTopic;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// How long a broker may take to learn of the new topic.
const PROPAGATION_TIME: Duration = Duration::from_secs(5);
/// How long the records in flight get after a signal.
const DRAIN_TIME: Duration = Duration::from_secs(2);
/// By default, a run writes at most the free space of the fullest log directory divided by this.
const FREE_SPACE_DIVISOR: u64 = 10;
/// What it writes at most if the free space is unknown.
const FALLBACK_BYTES_MAX: u64 = 1 << 30;

/// The cores that this process may use.
pub fn core_count() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

pub async fn run(env: Machine, args: Perf) -> CommandResult {
    args.validate()?;
    let client = args.connect.client_with(env.clone(), |config| {
        config.connection.client_id = "ottla-perf".to_owned();
        config.unknown_topic_patience = PROPAGATION_TIME;
    })?;
    client.refresh().await?;

    let bytes_max = match args.max_bytes {
        Some(bytes_max) => bytes_max,
        None => least_free_bytes(&client).await.map_or(FALLBACK_BYTES_MAX, |free| free / FREE_SPACE_DIVISOR),
    };
    let load = args.load(topic::name(&env, &args), bytes_max, client.config().deadline)?;

    // A signal during the creation is handled after it, when it is known whether there is a topic to delete.
    let mut signals =
        Signals::catch().map_err(|error| CommandError::new(format!("cannot handle signals: {error}"), ""))?;
    let topic = OwnTopic::create(&client, &load.topic, &args)
        .await
        .map_err(|error| topic::with_permissions(error, &args))?;

    let measured = measure(&client, &args, &topic, load, bytes_max, &mut signals).await;
    let measured = measured.map_err(|error| topic::with_permissions(error, &args));
    if args.keep_topic {
        topic.keep();
        return measured;
    }

    let deleted = tokio::select! {
        biased;
        deleted = topic.delete(&client) => deleted.map_err(|error| topic::with_permissions(error, &args)),
        () = signals.next_distinct(&env) => Err(topic.not_deleted("interrupted")),
    };
    if deleted.is_err()
        && let Err(earlier) = &measured
    {
        failure::print(earlier);
    }
    deleted.and(measured)
}

/// The free space of the fullest log directory; `None` unless every broker reports it.
async fn least_free_bytes(client: &Client<Machine>) -> Option<u64> {
    let metadata = client.metadata();
    let described = join_all(metadata.brokers.keys().map(|id| client.describe_log_dir_space(*id))).await;

    let mut free_bytes = Vec::new();
    for dirs in described {
        for dir in dirs.ok()?.iter().filter(|dir| dir.error.is_none()) {
            free_bytes.push(u64::try_from(dir.usable_bytes?).ok()?);
        }
    }
    free_bytes.into_iter().min()
}

/// Runs the load, and prints its result.
async fn measure(
    client: &Client<Machine>,
    args: &Perf,
    topic: &OwnTopic,
    load: Load,
    bytes_max: u64,
    signals: &mut Signals,
) -> CommandResult {
    let prepare = async {
        let replica_count = topic.wait_for_leaders(client).await?;
        if !args.keep_topic {
            topic.check_deletable(client).await?;
        }
        note(&format!(
            "created topic {} with {} and replication factor {replica_count}; writing at most {}",
            load.topic,
            counted(load.partition_count as usize, "partition"),
            format_bytes(i64::try_from(bytes_max).ok()),
        ));

        let producers = try_join_all((0..args.producers).map(|_| connect(client, &load.topic))).await?;
        let consumers = try_join_all((0..args.consumers).map(|_| connect(client, &load.topic))).await?;
        let run = Run::start(load.clone(), producers, consumers).map_err(|error| {
            CommandError::new(format!("cannot start a producer's thread: {error}"), "ulimit -u")
        })?;
        Ok::<_, CommandError>((run, replica_count))
    };
    let (run, replica_count) = tokio::select! {
        biased;
        () = signals.next() => return Err(CommandError::new("interrupted before any record was sent", "")),
        prepared = prepare => prepared?,
    };

    let ending = follow(client.env(), &run, args, signals).await;
    let report = Report { args, load, replica_count, ending, tally: run.take_tally() };
    drop(run);

    // A closed pipe must not hide a failure.
    let printed = report.print();
    let exit_code = report.verdict()?;
    printed.map(|()| exit_code)
}

/// A client with connections of its own, which knows the topic.
async fn connect(client: &Client<Machine>, topic: &str) -> Result<Client<Machine>, ClientError> {
    let client = Client::new(client.env().clone(), client.config().clone())?;
    client.topic(topic).await?;
    Ok(client)
}

/// Prints the progress until the run has finished, or a signal has stopped it.
async fn follow(env: &Machine, run: &Run, args: &Perf, signals: &mut Signals) -> Ending {
    let mut ticks = interval(PROGRESS_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    ticks.tick().await;

    let mut previous = Duration::ZERO;
    loop {
        tokio::select! {
            biased;
            () = run.finished() => return Ending::Finished,
            () = signals.next() => break,
            _ = ticks.tick(), if !args.quiet => {
                let now = run.elapsed();
                note(&report::progress(args, &run.take_tally(), previous..now));
                previous = now;
            }
        }
    }

    note("stopping; press Ctrl-C again if the cluster does not respond");
    run.stop_sending();

    // The report counts what is still in flight after this.
    tokio::select! {
        biased;
        () = signals.next_distinct(env) => {}
        _ = tokio::time::timeout(DRAIN_TIME, run.finished()) => {}
    }
    Ending::Interrupted
}
