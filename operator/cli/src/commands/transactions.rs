//! `ottla transactions`: list and describe transactions and producers, find hanging transactions, and abort them.

use std::time::Duration;

use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};
use client::{ActiveProducer, Client, DescribedTransaction, HangingTransaction, TransactionFilter};
use env::Env;
use env::machine::Machine;
use local::shell::quote;
use model::{Offset, ProducerId, TopicPartition};
use serde_json::{Value, json};

use crate::operations::partitions::named_partitions;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::time::{self, format_time, parse_duration};
use crate::terminal::{hints, precheck};

/// List and describe transactions and producers, find hanging transactions, abort them.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla transactions list --state Ongoing
  ottla transactions find-hanging")]
pub enum Transactions {
    List(List),
    Describe(Describe),
    Producers(Producers),
    FindHanging(FindHanging),
    Abort(Abort),
}

const STATES: [&str; 8] = [
    "Empty",
    "Ongoing",
    "PrepareCommit",
    "PrepareAbort",
    "CompleteCommit",
    "CompleteAbort",
    "Dead",
    "PrepareEpochFence",
];

/// List transactional ids with the state of their last transaction.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla transactions list
  ottla transactions list --state Ongoing --older-than 1m")]
pub struct List {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Only transactions in these states
    #[arg(long, value_delimiter = ',', value_parser = PossibleValuesParser::new(STATES))]
    state: Vec<String>,
    /// Only transactions of these producer ids
    #[arg(long, value_delimiter = ',', value_name = "ID")]
    producer_id: Vec<i64>,
    /// Only transactions that began longer ago than this
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    older_than: Option<Duration>,
}

/// Describe the last transaction of transactional ids.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla transactions describe billing-1
  ottla transactions describe billing-1 -o json")]
pub struct Describe {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Transactional ids
    #[arg(required = true)]
    ids: Vec<String>,
}

/// Show the idempotent and transactional producers of partitions, and where their open transactions start.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla transactions producers orders
  ottla transactions producers orders:0,2 -o wide")]
pub struct Producers {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Topics, or specific partitions such as orders:0,2
    #[arg(required = true, value_name = "TOPIC[:PARTITIONS]")]
    partitions: Vec<String>,
}

/// Find transactions that are open in a partition although no coordinator will end them. Exits 3 if there are any.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla transactions find-hanging
  ottla transactions find-hanging orders:3 --idle-for 15m")]
pub struct FindHanging {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// Topics, or specific partitions such as orders:0,2; all topics if none is named
    #[arg(value_name = "TOPIC[:PARTITIONS]")]
    partitions: Vec<String>,
    /// Only transactions whose last record is older than this
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    idle_for: Option<Duration>,
}

/// Abort a hanging transaction in one partition, or the open transaction of a transactional id in all its partitions.
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("target").required(true).args(["partition", "transactional_id"]))]
#[command(after_help = "Examples:
  ottla transactions abort orders:3 --start-offset 1042 --yes
  ottla transactions abort --transactional-id billing-1 --yes")]
pub struct Abort {
    #[command(flatten)]
    connect: Connect,
    /// The partition of a hanging transaction
    #[arg(value_name = "TOPIC:PARTITION", requires = "start_offset")]
    partition: Option<String>,
    /// The first offset of the hanging transaction, as find-hanging shows it
    #[arg(long, value_name = "OFFSET", allow_negative_numbers = true, conflicts_with = "transactional_id")]
    start_offset: Option<i64>,
    /// Abort the transaction of this id through its coordinator, which also fences its producer
    #[arg(long, value_name = "ID")]
    transactional_id: Option<String>,
    /// Abort it; without this option, the command only checks that it can be aborted
    #[arg(long)]
    yes: bool,
}

pub async fn run(env: Machine, command: Transactions) -> CommandResult {
    match command {
        Transactions::List(args) => list(args.connect.client(env)?, args).await,
        Transactions::Describe(args) => describe(args.connect.client(env)?, args).await,
        Transactions::Producers(args) => producers(args.connect.client(env)?, args).await,
        Transactions::FindHanging(args) => find_hanging(args.connect.client(env)?, args).await,
        Transactions::Abort(args) => {
            let client = args.connect.client(env)?;
            match (&args.transactional_id, &args.partition, args.start_offset) {
                (Some(id), ..) => abort_by_id(&client, id, args.yes).await,
                (None, Some(name), Some(start)) => {
                    abort_hanging(&client, name, Offset(start), args.yes).await
                }
                _ => Err(CommandError::usage(
                    "name a partition and --start-offset",
                    "ottla transactions abort --help",
                )),
            }
        }
    }
}

async fn list(client: Client<Machine>, args: List) -> CommandResult {
    if let Some(age) = args.older_than {
        let time = format_time(time::before(client.env().wall_clock(), age));
        note(&format!("--older-than selects the transactions that began before {time}"));
    }

    let producer_ids = args.producer_id.into_iter().map(ProducerId).collect();
    let filter = TransactionFilter { states: args.state, producer_ids, older_than: args.older_than };
    let rows = client.list_transactions(&filter).await?.into_iter().map(|listed| Row {
        json: json!({
            "transactionalId": listed.id,
            "state": listed.state,
            "producerId": listed.producer_id.0,
            "coordinator": listed.coordinator.0,
        }),
        cells: vec![
            listed.id.clone(),
            listed.state,
            listed.producer_id.to_string(),
            listed.coordinator.to_string(),
        ],
        name: listed.id,
    });

    let columns = &["TRANSACTIONAL-ID", "STATE", "PRODUCER-ID", "COORDINATOR"];
    output::print(
        &View { kind: "Transaction", columns, wide_columns: &[], rows: rows.collect() },
        args.output,
    )?;
    Ok(0)
}

async fn describe(client: Client<Machine>, args: Describe) -> CommandResult {
    let mut rows = Vec::new();
    for id in precheck::distinct(&args.ids) {
        rows.push(transaction_row(client.describe_transaction(&id).await?));
    }
    let columns = &["TRANSACTIONAL-ID", "STATE", "PRODUCER-ID", "EPOCH", "STARTED", "PARTITIONS"];
    let wide_columns = &["TIMEOUT-MS", "COORDINATOR"];
    output::print(&View { kind: "Transaction", columns, wide_columns, rows }, args.output)?;
    Ok(0)
}

fn transaction_row(transaction: DescribedTransaction) -> Row {
    let partition = |topic_partition: &TopicPartition| json!({"topic": topic_partition.topic, "partition": topic_partition.partition.0});
    Row {
        json: json!({
            "transactionalId": transaction.id,
            "state": transaction.state,
            "producerId": transaction.producer_id.0,
            "producerEpoch": transaction.producer_epoch.0,
            "startTimestamp": transaction.start_time.map(|time| time.0),
            "timeoutMs": transaction.timeout_ms,
            "coordinator": transaction.coordinator.0,
            "partitions": transaction.partitions.iter().map(partition).collect::<Vec<_>>(),
        }),
        cells: vec![
            transaction.id.clone(),
            transaction.state,
            transaction.producer_id.to_string(),
            transaction.producer_epoch.to_string(),
            join(transaction.start_time.map(format_time)),
            join(&transaction.partitions),
            transaction.timeout_ms.to_string(),
            transaction.coordinator.to_string(),
        ],
        name: transaction.id,
    }
}

const PRODUCER_COLUMNS: &[&str] =
    &["TOPIC", "PARTITION", "PRODUCER-ID", "EPOCH", "START-OFFSET", "LAST-WRITE"];

fn producer_row(partition: &TopicPartition, producer: &ActiveProducer) -> Row {
    Row {
        name: format!("{partition}/{}", producer.id),
        json: json!({
            "topic": partition.topic,
            "partition": partition.partition.0,
            "producerId": producer.id.0,
            "producerEpoch": producer.epoch.0,
            "transactionStartOffset": producer.transaction_start.map(|offset| offset.0),
            "lastTimestamp": producer.last_timestamp.0,
            "lastSequence": producer.last_sequence,
            "coordinatorEpoch": producer.coordinator_epoch.0,
        }),
        cells: vec![
            partition.topic.clone(),
            partition.partition.to_string(),
            producer.id.to_string(),
            producer.epoch.to_string(),
            join(producer.transaction_start),
            format_time(producer.last_timestamp),
            producer.last_sequence.to_string(),
            producer.coordinator_epoch.to_string(),
        ],
    }
}

async fn producers(client: Client<Machine>, args: Producers) -> CommandResult {
    let mut rows = Vec::new();
    for (partition, producers) in client.describe_producers(&selected(&client, &args.partitions).await?).await
    {
        rows.extend(producers?.iter().map(|producer| producer_row(&partition, producer)));
    }
    let wide_columns = &["LAST-SEQUENCE", "COORDINATOR-EPOCH"];
    output::print(&View { kind: "Producer", columns: PRODUCER_COLUMNS, wide_columns, rows }, args.output)?;
    Ok(0)
}

/// The named partitions, or all, in order.
async fn selected(client: &Client<Machine>, names: &[String]) -> Result<Vec<TopicPartition>, CommandError> {
    let mut partitions = named_partitions(client, names).await?;
    if names.is_empty() {
        for topic in client.all_topics().await?.topics.values() {
            partitions.extend(
                topic.partitions.iter().map(|partition| TopicPartition::new(&topic.name, partition.index)),
            );
        }
    }
    partitions.sort();
    partitions.dedup();
    Ok(partitions)
}

async fn find_hanging(client: Client<Machine>, args: FindHanging) -> CommandResult {
    let mut hanging = client.find_hanging_transactions(&selected(&client, &args.partitions).await?).await?;
    if let Some(idle_for) = args.idle_for {
        let now = client.env().wall_clock();
        let time = format_time(time::before(now, idle_for));
        note(&format!("--idle-for selects the transactions whose last record is from before {time}"));
        let idle_ms = i64::try_from(idle_for.as_millis()).unwrap_or(i64::MAX);
        hanging.retain(|found| now.0.saturating_sub(found.producer.last_timestamp.0) >= idle_ms);
    }

    let row = |found: &HangingTransaction| {
        let mut row = producer_row(&found.partition, &found.producer);
        row.json["transactionalId"] = found.transactional_id.clone().map_or(Value::Null, Value::String);
        row.cells.push(join(&found.transactional_id));
        row
    };

    let columns = PRODUCER_COLUMNS;
    let rows = hanging.iter().map(row).collect();
    let wide_columns = &["LAST-SEQUENCE", "COORDINATOR-EPOCH", "TRANSACTIONAL-ID"];
    output::print(&View { kind: "HangingTransaction", columns, wide_columns, rows }, args.output)?;
    if hanging.is_empty() {
        note("no transaction is hanging");
        return Ok(0);
    }

    let abort =
        hints::for_this_cluster("ottla transactions abort TOPIC:PARTITION --start-offset OFFSET --yes");
    note(&format!("to abort one, run: {abort}"));
    Ok(DIFFERENT)
}

async fn abort_hanging(
    client: &Client<Machine>,
    name: &str,
    start: Offset,
    is_confirmed: bool,
) -> CommandResult {
    let partitions = named_partitions(client, &[name.to_owned()]).await?;
    let [partition] = &partitions[..] else {
        let message = format!("'{name}' names several partitions; name one as TOPIC:PARTITION");
        return Err(CommandError::usage(message, format!("ottla transactions find-hanging {name}")));
    };

    let all = client.find_hanging_transactions(&partitions).await?;
    let Some(hanging) = all.iter().find(|found| found.producer.transaction_start == Some(start)) else {
        let open = client.open_transactions(partition).await?;
        return Err(match open.iter().find(|open| open.first_offset == start) {
            Some(open) => CommandError::new(
                format!(
                    "the transaction at offset {start} of {partition} is not hanging: its coordinator will end it. To abort it in all its partitions, use --transactional-id"
                ),
                format!("ottla transactions list --producer-id {}", open.producer_id),
            ),
            None => CommandError::new(
                format!("no open transaction starts at offset {start} of {partition}"),
                format!("ottla transactions producers {name}"),
            ),
        });
    };

    let what =
        format!("the transaction of producer {} at offset {start} of {partition}", hanging.producer.id);
    if !is_confirmed {
        let next = format!("ottla transactions abort {name} --start-offset {start} --yes");
        return Err(CommandError::usage(
            format!("nothing was changed: aborting {what} discards its records"),
            next,
        ));
    }

    client.abort_hanging_transaction(hanging).await?;
    note(&format!("aborted {what}"));
    Ok(0)
}

async fn abort_by_id(client: &Client<Machine>, id: &str, is_confirmed: bool) -> CommandResult {
    let transaction = client.describe_transaction(id).await?;
    if transaction.state != "Ongoing" {
        let message =
            format!("transactional id {id} has no ongoing transaction: its state is {}", transaction.state);
        return Err(CommandError::new(message, format!("ottla transactions describe {}", quote(id))));
    }

    if !is_confirmed {
        let partitions = output::counted(transaction.partitions.len(), "partition");
        let message = format!(
            "nothing was changed: aborting {id} discards its records in {partitions} and fences its producer"
        );
        return Err(CommandError::usage(
            message,
            format!("ottla transactions abort --transactional-id {} --yes", quote(id)),
        ));
    }

    client.fence_producer(id).await?;
    note(&format!("fenced the producer of {id}; no transaction of it is open"));
    Ok(0)
}
