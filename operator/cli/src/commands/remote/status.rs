//! `ottla remote status`: the bucket as each broker sees it, or the partitions of tiered topics.

use std::collections::BTreeMap;

use clap::Args;
use client::{Client, ClientError, Recovery, RemoteProblem, RemoteReplica, RemoteSelection, RemoteStorage};
use env::machine::Machine;
use model::{NodeId, TopicPartition};
use serde_json::json;

use crate::operations::bucket::problem::{broker_problem, problem};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::size::format_bytes;

const READY: &str = "Ready";

type Responses = [(NodeId, Result<RemoteStorage, ClientError>)];

/// Show each broker's access to the bucket, or the uploads of some topics. Exits with 3 unless all are ready.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla remote status
  ottla remote status orders -o json")]
pub struct Status {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Show the partitions of these topics
    #[arg(value_name = "TOPIC")]
    topics: Vec<String>,
}

pub(super) async fn run(env: Machine, args: Status) -> CommandResult {
    let client = args.connect.client(env)?;
    let mut recovery = None;
    let view = if args.topics.is_empty() {
        let responses = client.describe_remote_storage_of_all(RemoteSelection::All).await?;
        recovery = Recovery::from_responses(responses.iter().flat_map(|(_, it)| it));
        let columns = &["BROKER", "STATE", "BUCKET", "GENERATION", "LEADERS", "REMOTE", "LAG"];
        View {
            kind: "RemoteBroker",
            columns,
            wide_columns: &[],
            rows: responses.iter().map(|(id, it)| broker_row(*id, it)).collect(),
        }
    } else {
        let responses = client.describe_remote_storage_of_all(RemoteSelection::Topics(&args.topics)).await?;
        let columns = &[
            "PARTITION",
            "STATE",
            "LEADER",
            "START",
            "LOCAL-START",
            "UPLOADED-END",
            "LOCAL",
            "REMOTE",
            "LAG",
            "TIERED",
        ];
        View {
            kind: "RemotePartition",
            columns,
            wide_columns: &["LAG-SECONDS"],
            rows: partition_rows(&client, &args.topics, &responses).await?,
        }
    };
    output::print(&view, args.output)?;
    for (label, line) in recovery.iter().flat_map(admin::backup::lines) {
        note(&format!("{}: {line}", label.to_lowercase()));
    }

    let subject = if args.topics.is_empty() { "broker" } else { "partition" };
    let problems: Vec<_> =
        view.rows.iter().filter_map(|row| Some((&row.name, row.json["message"].as_str()?))).collect();
    problems.iter().for_each(|(name, message)| note(&format!("{subject} {name}: {message}")));
    Ok(if problems.is_empty() { 0 } else { DIFFERENT })
}

fn state_and_message(problem: Option<RemoteProblem>) -> (String, Option<String>) {
    problem.map_or((READY.to_owned(), None), |it| (it.reason, Some(it.message)))
}

fn size(bytes: Option<u64>) -> String {
    format_bytes(bytes.map(|bytes| bytes as i64))
}

fn broker_row(id: NodeId, response: &Result<RemoteStorage, ClientError>) -> Row {
    let report = response.as_ref().ok().and_then(RemoteStorage::report);
    let bucket = report.and_then(|report| report.bucket.as_ref());
    let sum = |value: fn(&RemoteReplica) -> Option<u64>| -> Option<u64> {
        report?.replicas.iter().filter(|it| it.is_leader).map(value).sum()
    };
    let leaders = sum(|_| Some(1));
    let remote = sum(|it| it.remote_bytes);
    let lag = sum(|it| Some(it.lag_bytes));
    let url = bucket.map(|it| &it.url);
    let generation = bucket.and_then(|it| it.generation);
    let (state, message) = state_and_message(broker_problem(response));
    Row {
        name: id.to_string(),
        json: json!({
            "broker": id.0,
            "state": state,
            "message": message,
            "url": url,
            "generation": generation,
            "drill": bucket.map(|it| it.is_drill),
            "leaders": leaders,
            "remoteBytes": remote,
            "lagBytes": lag,
            "partitionProblems": bucket.map(|it| it.partition_problem_count),
        }),
        cells: vec![
            id.to_string(),
            state,
            join(url),
            join(generation),
            join(leaders),
            size(remote),
            size(lag),
        ],
    }
}

async fn partition_rows(
    client: &Client<Machine>,
    topics: &[String],
    responses: &Responses,
) -> Result<Vec<Row>, CommandError> {
    let mut leaders = BTreeMap::new();
    for (id, report) in responses.iter().filter_map(|(id, it)| Some((*id, it.as_ref().ok()?.report()?))) {
        let of_bucket = report.bucket.as_ref().and_then(|bucket| bucket.problem.as_ref());
        leaders.extend(
            report.replicas.iter().filter(|it| it.is_leader).map(|it| (&it.partition, (id, it, of_bucket))),
        );
    }

    let mut rows = Vec::new();
    for (name, topic) in client.describe_topics(topics).await {
        for partition in topic?.partitions {
            let topic_partition = TopicPartition::new(&name, partition.index);
            rows.push(match leaders.get(&topic_partition) {
                Some((id, replica, of_bucket)) => {
                    partition_row(&topic_partition, Some((*id, replica)), of_bucket.or(replica.problem.as_ref()).cloned())
                }
                None => partition_row(
                    &topic_partition,
                    None,
                    problem(
                        "Unknown",
                        "no leader reports it; it is offline, or lacks remote.storage.enable=true and a backup",
                    ),
                ),
            });
        }
    }
    Ok(rows)
}

fn partition_row(
    partition: &TopicPartition,
    leader: Option<(NodeId, &RemoteReplica)>,
    problem: Option<RemoteProblem>,
) -> Row {
    let is_unknown = leader.is_some_and(|(_, replica)| replica.uploaded_end.is_none());
    let problem =
        problem.or(self::problem("Unknown", "its leader has not read the bucket yet").filter(|_| is_unknown));
    let (leader, replica) = leader.unzip();
    let (state, message) = state_and_message(problem);
    let (start, local_start) = replica.map(|it| (it.log_start_offset.0, it.local_start_offset.0)).unzip();
    let uploaded_end = replica.and_then(|it| it.uploaded_end).map(|end| end.0);
    let local = replica.map(|it| it.local_bytes);
    let remote = replica.and_then(|it| it.remote_bytes);
    let (lag, lag_seconds) = replica.map(|it| (it.lag_bytes, it.lag.as_secs())).unzip();
    Row {
        name: partition.to_string(),
        json: json!({
            "topic": partition.topic,
            "partition": partition.partition.0,
            "state": state,
            "message": message,
            "leader": leader.map(|id| id.0),
            "tiered": replica.map(|it| it.is_tiered),
            "logStartOffset": start,
            "localStartOffset": local_start,
            "uploadedEndOffset": uploaded_end,
            "localBytes": local,
            "remoteBytes": remote,
            "lagBytes": lag,
            "lagSeconds": lag_seconds,
        }),
        cells: vec![
            partition.to_string(),
            state,
            join(leader),
            join(start),
            join(local_start),
            join(uploaded_end),
            size(local),
            size(remote),
            size(lag),
            join(replica.map(|it| it.is_tiered)),
            join(lag_seconds),
        ],
    }
}
