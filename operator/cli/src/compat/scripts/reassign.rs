//! `kafka-reassign-partitions`.

mod execute;
mod throttles;
mod verify;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::{ArgGroup, Parser};
use client::Client;
use env::machine::Machine;
use model::{ErrorCode, NodeId, TopicPartition};
use plan::cluster::balance::{PlacedPartition, TooFewBrokers, balance};

use super::connection::Bootstrap;
use super::{Error, joined, print_line};
use crate::operations::reassignment::file;
use crate::operations::reassignment::format::{Assignment, LogDirs, Target};
use crate::operations::reassignment::log_dirs::Placement;
use crate::operations::reassignment::progress::leader_sizes;
use crate::terminal::failure::note;

/// Move replicas between brokers and log directories.
#[derive(Debug, Parser)]
#[command(group = ArgGroup::new("action").required(true))]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// With --list: controllers to connect to in place of brokers
    #[arg(long, value_name = "HOST:PORT", conflicts_with_all = ["bootstrap_server", "generate", "execute", "verify"])]
    bootstrap_controller: Option<String>,
    /// Print the current assignment of some topics, and a balanced one on some brokers
    #[arg(long, group = "action", requires = "topics_to_move_json_file", requires = "broker_list")]
    generate: bool,
    /// Start the reassignment in a file
    #[arg(long, group = "action", requires = "reassignment_json_file")]
    execute: bool,
    /// Show the progress of the reassignment in a file, and remove the throttles once none is running
    #[arg(long, group = "action", requires = "reassignment_json_file")]
    verify: bool,
    /// Cancel the reassignment in a file
    #[arg(long, group = "action", requires = "reassignment_json_file")]
    cancel: bool,
    /// List the running reassignments
    #[arg(long, group = "action")]
    list: bool,
    /// {"partitions":[{"topic":"orders","partition":0,"replicas":[1,2]}]}
    #[arg(long, value_name = "FILE", conflicts_with_all = ["generate", "list"])]
    reassignment_json_file: Option<PathBuf>,
    /// {"topics":[{"topic":"orders"}]}
    #[arg(long, value_name = "FILE", conflicts_with_all = NOT_GENERATE)]
    topics_to_move_json_file: Option<PathBuf>,
    /// The ids of the brokers to move them to, separated by commas
    #[arg(long, value_name = "IDS", conflicts_with_all = NOT_GENERATE)]
    broker_list: Option<String>,
    /// Place replicas without regard to racks
    #[arg(long, conflicts_with_all = NOT_GENERATE)]
    disable_rack_aware: bool,
    /// Start although other reassignments are running; also changes the throttle of a running one
    #[arg(long, conflicts_with_all = NOT_EXECUTE)]
    additional: bool,
    /// The bytes per second that each broker may copy to other brokers
    #[arg(long, value_name = "BYTES", conflicts_with_all = NOT_EXECUTE)]
    throttle: Option<i64>,
    /// The bytes per second that each broker may copy between its log directories
    #[arg(long, value_name = "BYTES", conflicts_with_all = NOT_EXECUTE)]
    replica_alter_log_dirs_throttle: Option<i64>,
    /// Reject a plan that changes the number of replicas
    #[arg(long, conflicts_with_all = NOT_EXECUTE)]
    disallow_replication_factor_change: bool,
    /// How long to wait for moves between log directories to start [default: 10000]
    #[arg(long, value_name = "MS", conflicts_with_all = ["generate", "verify", "list"])]
    timeout: Option<u64>,
    /// Keep the throttles
    #[arg(long, conflicts_with_all = ["generate", "execute", "list"])]
    preserve_throttles: bool,
}

const NOT_GENERATE: [&str; 4] = ["execute", "verify", "cancel", "list"];
const NOT_EXECUTE: [&str; 4] = ["generate", "verify", "cancel", "list"];

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    if options.cancel && options.bootstrap_controller.is_some() {
        return Err(Error::usage(
            "--cancel with --bootstrap-controller is not supported; use --bootstrap-server",
        ));
    }

    let client =
        options.bootstrap.client_or_controller(env, options.bootstrap_controller.as_deref(), None).await?;
    if let Some(path) = &options.topics_to_move_json_file {
        return generate(&client, &options, path).await;
    }

    let Some(path) = &options.reassignment_json_file else { return list(&client).await };
    let target = file::plan(path, file::read_valid(path)?)?;
    if options.execute {
        execute::start(&client, &options, &target).await
    } else if options.cancel {
        execute::cancel(&client, &options, &target).await
    } else {
        verify::run(&client, &options, &target).await
    }
}

/// The ending of a noun.
fn plural(count: usize) -> &'static str {
    if count == 1 { "" } else { "s" }
}

/// Prints a failure that Kafka's script reports without a prefix.
fn terse(message: &str) -> Error {
    print_line(message);
    Error::Exit(1)
}

async fn list(client: &Client<Machine>) -> Result<(), Error> {
    let running = client.list_partition_reassignments().await?;
    print_line(if running.is_empty() {
        "No partition reassignments found."
    } else {
        "Current partition reassignments:"
    });

    for (partition, moving) in running {
        let part = |label: &str, ids: &[NodeId]| {
            if ids.is_empty() { String::new() } else { format!(" {label}: {}.", joined(ids, ",")) }
        };
        print_line(&format!(
            "{partition}:{}{}{}",
            part("replicas", &moving.replicas),
            part("adding", &moving.adding),
            part("removing", &moving.removing)
        ));
    }
    Ok(())
}

/// The replicas of all partitions of `topics`, and the topics that do not exist.
async fn assignment_of(
    client: &Client<Machine>,
    topics: BTreeSet<&String>,
) -> Result<(Assignment, Vec<String>), Error> {
    let mut assignment = Assignment::new();
    let mut unknown = Vec::new();
    for (name, topic) in client.describe_topics(&topics.into_iter().cloned().collect::<Vec<_>>()).await {
        match topic {
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => unknown.push(name),
            topic => assignment.extend(
                topic?
                    .partitions
                    .into_iter()
                    .map(|known| (TopicPartition::new(&name, known.index), known.replicas)),
            ),
        }
    }
    Ok((assignment, unknown))
}

/// Like [`assignment_of`], for topics that must exist.
async fn existing_assignment(
    client: &Client<Machine>,
    topics: BTreeSet<&String>,
) -> Result<Assignment, Error> {
    match assignment_of(client, topics).await? {
        (assignment, unknown) if unknown.is_empty() => Ok(assignment),
        (_, unknown) => Err(Error::failed(format!(
            "org.apache.kafka.common.errors.UnknownTopicOrPartitionException: Topic {} not found.",
            unknown[0]
        ))),
    }
}

/// An assignment with the log directories that its replicas are in, as JSON.
async fn current_json(client: &Client<Machine>, assignment: &Assignment) -> Result<String, Error> {
    let mut replicas = LogDirs::new();
    for (partition, ids) in assignment {
        for id in ids {
            replicas.entry(*id).or_default().insert(partition.clone(), String::new());
        }
    }
    let log_dirs = Placement::describe(client, &replicas).await?.origins(&replicas);
    Ok(json(&Target { replicas: assignment.clone(), log_dirs }))
}

/// A plan with its keys in the order of Kafka's script.
fn json(target: &Target) -> String {
    let plan = crate::operations::reassignment::format::print(target);
    let entries = plan["partitions"].as_array().into_iter().flatten().map(|entry| {
        let fields =
            ["topic", "partition", "replicas", "log_dirs"].map(|key| format!("\"{key}\":{}", entry[key]));
        format!("{{{}}}", fields.join(","))
    });
    format!("{{\"version\":1,\"partitions\":[{}]}}", joined(entries, ","))
}

async fn generate(client: &Client<Machine>, options: &Options, path: &Path) -> Result<(), Error> {
    let mut ids = BTreeSet::new();
    for text in options.broker_list.iter().flat_map(|list| list.split_terminator(',')) {
        let id = text
            .trim()
            .parse()
            .map_err(|_| Error::failed(format!("--broker-list: '{text}' is not a broker id")))?;
        if !ids.insert(NodeId(id)) {
            return Err(Error::failed(format!("Broker list contains duplicate entries: [{id}]")));
        }
    }

    let topics = file::topics(path)?;
    let current = existing_assignment(client, topics.iter().collect()).await?;
    let metadata = client.refresh().await?;
    let mut brokers = BTreeMap::new();
    for id in ids {
        match metadata.brokers.get(&id) {
            Some(broker) => {
                drop(brokers.insert(id, broker.rack.clone().filter(|_| !options.disable_rack_aware)))
            }
            None => {
                note(&format!("warning: broker {id} of --broker-list is not running, so it gets no replicas"))
            }
        }
    }

    if brokers.values().any(Option::is_some) && brokers.values().any(Option::is_none) {
        return Err(Error::failed(
            "only some of the brokers have a rack; add --disable-rack-aware to ignore racks",
        ));
    }

    let sizes = leader_sizes(client, current.keys()).await?;
    let placed = current.iter().map(|(partition, replicas)| {
        let bytes = sizes.get(partition).and_then(|size| u64::try_from(*size).ok()).unwrap_or_default();
        (
            partition.clone(),
            PlacedPartition { replicas: replicas.clone(), replication_factor: replicas.len(), bytes },
        )
    });

    let leader_zones = crate::operations::reassignment::leader_zones::read(client, current.keys()).await;
    let by_topic = plan::cluster::balance::Options {
        strategy: api::RebalanceStrategy::Load,
        leader_zones,
        ..Default::default()
    };
    let moves = balance(&placed.collect(), &brokers, &by_topic).map_err(
        |TooFewBrokers { partition, replication_factor, brokers }| {
            Error::failed(format!(
                "{partition} has {replication_factor} replicas, but --broker-list has only {brokers} running"
            ))
        },
    )?;

    let mut proposed = Target { replicas: current.clone(), ..Target::default() };
    proposed.replicas.extend(moves.targets);
    print_line(&format!("Current partition replica assignment\n{}\n", current_json(client, &current).await?));
    print_line(&format!("Proposed partition reassignment configuration\n{}", json(&proposed)));
    Ok(())
}
