//! `ottla elect`: preferred and unclean leader elections.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::Args;
use client::{Client, ElectionType, Partition};
use env::Env;
use env::machine::Machine;
use model::{ErrorCode, NodeId, TopicPartition};
use plan::cluster::balance::Options;
use serde_json::json;

use crate::operations::partitions::named_partitions;
use crate::operations::reassignment::leader_zones;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, OutputArgs, Row, View};

/// How long to wait for the elected leaders to appear in the brokers' metadata.
const PROPAGATION_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Elect the preferred leader (the first replica, or the first in the topic's ottla.leader.zone) of partitions, for
/// example after a broker restart. Exits 3 if an election fails.
///
/// With --unclean, a partition without a leader gets one that may be missing acknowledged records, which are then lost
/// permanently. Without --accept-data-loss, --unclean only lists those partitions.
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("scope").required(true).args(["partitions", "all_topics"]))]
#[command(after_help = "Examples:
  ottla elect --all-topics
  ottla elect orders payments:0,2
  ottla elect --all-topics --unclean                      # lists the partitions without a leader
  ottla elect orders:3 --unclean --accept-data-loss")]
pub struct Elect {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Topics, or specific partitions such as orders:0,2
    #[arg(value_name = "TOPIC[:PARTITIONS]")]
    partitions: Vec<String>,
    /// All partitions of all topics
    #[arg(long)]
    all_topics: bool,
    /// For partitions without a leader, elect any live replica, even if it is missing records
    #[arg(long)]
    unclean: bool,
    /// Run the unclean election, and lose the records that the new leaders are missing
    #[arg(long, requires = "unclean")]
    accept_data_loss: bool,
}

pub async fn run(env: Machine, args: Elect) -> CommandResult {
    let client = args.connect.client(env)?;
    let named: Option<BTreeSet<TopicPartition>> = if args.all_topics {
        None
    } else {
        Some(named_partitions(&client, &args.partitions).await?.into_iter().collect())
    };
    if args.unclean && !args.accept_data_loss {
        return show_leaderless(&client, &args, named.as_ref()).await;
    }

    let election = if args.unclean { ElectionType::Unclean } else { ElectionType::Preferred };
    let outcomes: BTreeMap<TopicPartition, Result<(), client::ClientError>> =
        client.elect_leaders(election, named.as_ref()).await?.into_iter().collect();
    let elected = outcomes.iter().filter(|(_, outcome)| outcome.is_ok()).map(|(tp, _)| tp.clone()).collect();
    let partitions = wait_for_leaders(&client, &elected, election).await?;
    let mut is_complete = true;
    let row = |(tp, outcome): (&TopicPartition, &Result<(), client::ClientError>)| {
        let leader = partitions.get(tp).map(|partition| partition.leader);
        let result = match outcome {
            Ok(()) => "elected".to_owned(),
            Err(error) if error.code() == Some(ErrorCode::ElectionNotNeeded) => "not needed".to_owned(),
            Err(error) => {
                is_complete = false;
                error.to_string()
            }
        };
        Row {
            name: tp.to_string(),
            json: json!({
                "topic": tp.topic,
                "partition": tp.partition.0,
                "leader": leader.map(|id| id.0),
                "elected": outcome.is_ok(),
                "result": result,
            }),
            cells: vec![tp.topic.clone(), tp.partition.to_string(), leader_text(leader), result],
        }
    };

    let rows: Vec<Row> = outcomes.iter().map(row).collect();
    if rows.is_empty() {
        note("no partition needs an election");
    }

    let columns = &["TOPIC", "PARTITION", "LEADER", "RESULT"];
    output::print(&View { kind: "Election", columns, wide_columns: &[], rows }, args.output)?;
    Ok(if is_complete { 0 } else { DIFFERENT })
}

fn leader_text(leader: Option<NodeId>) -> String {
    leader.filter(|id| *id != NodeId::NONE).map_or_else(|| "none".to_owned(), |id| id.to_string())
}

async fn all_partitions(
    client: &Client<Machine>,
) -> Result<BTreeMap<TopicPartition, Partition>, CommandError> {
    let metadata = client.all_topics().await?;
    let for_topic = |topic: &std::sync::Arc<client::Topic>| {
        let partitions = topic.partitions.iter();
        partitions.map(|p| (TopicPartition::new(&topic.name, p.index), p.clone())).collect::<Vec<_>>()
    };
    Ok(metadata.topics.values().flat_map(for_topic).collect())
}

/// Returns all partitions once a broker's metadata shows the new leaders, or after [`PROPAGATION_TIMEOUT`].
async fn wait_for_leaders(
    client: &Client<Machine>,
    elected: &BTreeSet<TopicPartition>,
    election: ElectionType,
) -> Result<BTreeMap<TopicPartition, Partition>, CommandError> {
    // This also gives the client the brokers' racks.
    client.refresh().await?;
    let ranking =
        Options { leader_zones: leader_zones::read(client, elected.iter()).await, ..Options::default() };

    let deadline = client.env().now() + PROPAGATION_TIMEOUT;
    loop {
        let partitions = all_partitions(client).await?;
        let is_known = |tp: &TopicPartition| {
            partitions.get(tp).is_none_or(|partition| match election {
                ElectionType::Preferred => {
                    ranking.leader_first(tp, &partition.replicas).first() == Some(&partition.leader)
                }
                ElectionType::Unclean => partition.leader != NodeId::NONE,
            })
        };
        if elected.iter().all(is_known) || client.env().now() >= deadline {
            return Ok(partitions);
        }
        client.env().sleep(POLL_INTERVAL).await;
    }
}

async fn show_leaderless(
    client: &Client<Machine>,
    args: &Elect,
    named: Option<&BTreeSet<TopicPartition>>,
) -> CommandResult {
    let mut partitions = all_partitions(client).await?;
    partitions.retain(|tp, partition| {
        partition.leader == NodeId::NONE && named.is_none_or(|named| named.contains(tp))
    });

    let topics: BTreeSet<String> = partitions.keys().map(|tp| tp.topic.clone()).collect();
    let mut complete = BTreeMap::new();
    for (name, topic) in client.describe_topics(&topics.into_iter().collect::<Vec<_>>()).await {
        for partition in topic?.partitions {
            complete.insert(TopicPartition::new(&name, partition.index), partition.complete_replicas());
        }
    }

    let row = |(tp, partition): (&TopicPartition, &Partition)| {
        let complete = complete.get(tp).map_or(&[][..], Vec::as_slice);
        Row {
            name: tp.to_string(),
            cells: vec![
                tp.topic.clone(),
                tp.partition.to_string(),
                output::join(&partition.replicas),
                output::join(complete),
            ],
            json: json!({
                "topic": tp.topic,
                "partition": tp.partition.0,
                "replicas": partition.replicas.iter().map(|id| id.0).collect::<Vec<_>>(),
                "completeReplicas": complete.iter().map(|id| id.0).collect::<Vec<_>>(),
            }),
        }
    };

    let rows: Vec<Row> = partitions.iter().map(row).collect();
    note(if rows.is_empty() {
        "every partition has a leader: an unclean election would change nothing"
    } else {
        "nothing was changed. If possible, restart a broker in the COMPLETE column, which has all records. Otherwise add \
             --accept-data-loss: another replica becomes the leader, and the records it is missing are lost permanently"
    });

    let columns = &["TOPIC", "PARTITION", "REPLICAS", "COMPLETE"];
    output::print(&View { kind: "Partition", columns, wide_columns: &[], rows }, args.output)?;
    Ok(0)
}
