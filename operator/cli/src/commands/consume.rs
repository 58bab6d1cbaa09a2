//! `ottla consume`: prints records as they arrive.

#[cfg(feature = "schemas")]
mod decoding;
mod printer;
mod share;
mod start;
mod watchdog;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::{Args, ValueEnum};
use client::{
    Assignor, Client, Consumer, ConsumerConfig, FetchedPartition, FetcherConfig, GroupConfig, IsolationLevel,
    OffsetSpec,
};
use env::Env;
use env::machine::Machine;
use local::{Signals, shell};
use model::{Instant, Offset, PartitionIndex, TimestampMs, TopicPartition};

use crate::operations::log_range;
use crate::session::connect::Connect;
#[cfg(feature = "schemas")]
use crate::session::registry::RegistryUrl;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::template::Template;
use crate::terminal::time::{self, parse_duration};
use crate::terminal::{escapes, output};
use printer::Printer;

/// The longest poll before timeouts are checked again.
const POLL_LIMIT: Duration = Duration::from_millis(500);
/// How long committing and leaving the group may take after an error.
const CLOSE_LIMIT: Duration = Duration::from_secs(1);
/// Output is written once it has this size. Decoded records can be much larger than their batch.
const OUTPUT_BUFFER_BYTES: usize = 1 << 20;

/// Print the records of topics.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla consume orders
  ottla consume orders --from-beginning --max-messages 10 --keys --headers
  ottla consume orders --partition 0,2 --offset 1000 --exit-at-end -o jsonl
  ottla consume orders --offset -5 --exit-at-end        # the last five of each partition
  ottla consume orders --from-time -1h -o json | head
  ottla consume orders --decode --keys                  # Avro, Protobuf and JSON Schema as JSON
  ottla consume orders --format '%p:%o %k=%v\\n'
  ottla consume orders -B -e --where 'amount > 100 and customer.country == \"NL\"'
  ottla consume orders invoices --group billing --from-beginning
  ottla consume jobs --share-group workers -n 10")]
pub struct Consume {
    #[command(flatten)]
    connect: Connect,
    /// The topics
    #[arg(required = true)]
    topics: Vec<String>,
    /// Join this consumer group: read the assigned partitions and commit the offsets of printed records
    #[arg(short, long, conflicts_with_all = ["partition", "offset", "from_time"])]
    group: Option<String>,
    /// Join this share group, and accept the printed records
    #[arg(long, value_name = "GROUP", conflicts_with_all = ["group", "partition", "offset", "from_time"])]
    share_group: Option<String>,
    /// Start at the earliest offset instead of the latest (in a group: only for partitions without a committed offset)
    #[arg(short = 'B', long, conflicts_with_all = ["offset", "from_time"])]
    from_beginning: bool,
    /// Where to start: an offset, earliest, latest, or -N for N records before the end
    #[arg(long, value_name = "OFFSET", allow_hyphen_values = true, conflicts_with = "from_time")]
    offset: Option<Start>,
    /// Start at the first record at or after this time, such as 2026-11-22T18:00:00Z, 1795370400 or -1h
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    from_time: Option<String>,
    /// Only these partitions
    #[arg(short, long, value_delimiter = ',')]
    partition: Vec<i32>,
    /// Exit after this many records
    #[arg(short = 'n', long, value_name = "N")]
    max_messages: Option<u64>,
    /// Exit on reaching the end offsets that the partitions had at startup
    #[arg(short = 'e', long)]
    exit_at_end: bool,
    /// Exit with code 124 if no record arrives for this long
    #[arg(short, long, value_parser = parse_duration, value_name = "DURATION")]
    timeout: Option<Duration>,
    /// Skip records of aborted and open transactions (isolation level read_committed)
    #[arg(long)]
    read_committed: bool,
    /// Print keys before values
    #[arg(short, long)]
    keys: bool,
    /// Print headers before values
    #[arg(short = 'H', long)]
    headers: bool,
    /// Print partition and offset before values
    #[arg(long)]
    offsets: bool,
    /// Print timestamps before values
    #[arg(long)]
    timestamps: bool,
    /// The separator between printed fields; may contain \t, \n, \r, \0, \xHH and \\
    #[arg(long, default_value = r"\t", value_name = "TEXT", value_parser = escapes::unescape)]
    separator: String,
    /// Output format
    #[arg(short, long, value_enum, default_value_t)]
    output: RecordFormat,
    /// A format for each record: %t topic, %p partition, %o offset, %d timestamp, %k key, %v value, %h headers. End it with \n
    #[arg(short, long, value_name = "FORMAT", allow_hyphen_values = true)]
    #[arg(conflicts_with_all = ["keys", "headers", "offsets", "timestamps", "separator", "output"])]
    format: Option<Template>,
    /// Print only the records that meet a condition on their fields. A group also commits the others
    #[arg(long = "where", value_name = "CONDITION", conflicts_with = "share_group")]
    #[cfg(feature = "console")]
    condition: Option<String>,
    /// Print keys and values that name a schema as JSON, with the schemas from the registry
    #[arg(short, long)]
    #[cfg(feature = "schemas")]
    decode: bool,
    #[command(flatten)]
    #[cfg(feature = "schemas")]
    registry: RegistryUrl,
}

/// How records are printed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum RecordFormat {
    /// One value per line, with the key and other fields if requested
    #[default]
    Text,
    /// One indented JSON object per record
    Json,
    /// One JSON object per line
    Jsonl,
}

/// The value of `--offset`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Start {
    Earliest,
    Latest,
    At(i64),
    BeforeEnd(i64),
}

impl std::str::FromStr for Start {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let number = |text: &str| text.parse::<i64>().ok().filter(|number| *number >= 0);
        match text {
            "earliest" | "beginning" => Ok(Start::Earliest),
            "latest" | "end" => Ok(Start::Latest),
            _ => match text.strip_prefix('-') {
                Some(back) => number(back).map(Start::BeforeEnd),
                None => number(text).map(Start::At),
            }
            .ok_or_else(|| "write it as 17, earliest, latest or -5".to_owned()),
        }
    }
}

pub async fn run(env: Machine, args: Consume) -> CommandResult {
    consume(env, &args).await.map_err(|failure| args.explain_denial(failure))
}

async fn consume(env: Machine, args: &Consume) -> CommandResult {
    share::check(args)?;
    let read_time = |text| time::read_option("ottla consume", "--from-time", text, env.wall_clock());
    let from_time = args.from_time.as_deref().map(read_time).transpose()?;
    let printer = Printer::new(args).await?;
    let client = args.connect.client_with(env.clone(), |config| {
        config.request_timeout = config.request_timeout_within(config.deadline);
    })?;
    let subject = format!(
        "the metadata and offsets of {} from {}",
        args.topics.join(","),
        client.config().bootstrap.join(",")
    );

    let (reader, ends) = tokio::select! {
        biased;
        opened = open(&client, args, from_time) => opened?,
        failure = watchdog::idle(&client, args, env.now(), &subject) => return Err(failure),
    };
    let mut consume_loop = ConsumeLoop { printer, ends, finished: BTreeSet::new(), has_printed: false, args };
    let outcome = match reader {
        Reader::Consumer(consumer) => consume_loop.run(&env, client, *consumer).await,
        Reader::ShareGroup(group) => consume_loop.run_shared(&client, &group).await,
    };

    #[cfg(feature = "console")]
    consume_loop.printer.explain_empty_selection();
    outcome
}

/// How the records are read.
enum Reader {
    Consumer(Box<Consumer<Machine>>),
    ShareGroup(String),
}

/// Creates the consumer, and looks up the end offsets for `--exit-at-end`.
async fn open(
    client: &Client<Machine>,
    args: &Consume,
    from_time: Option<TimestampMs>,
) -> Result<(Reader, Option<BTreeMap<TopicPartition, Offset>>), CommandError> {
    let mut partitions = Vec::new();
    for topic in &args.topics {
        let known = client.topic(topic).await?;
        let desired = |index: PartitionIndex| args.partition.is_empty() || args.partition.contains(&index.0);
        let missing = args.partition.iter().find(|index| known.partition(PartitionIndex(**index)).is_none());
        if let Some(missing) = missing {
            let next = format!("ottla topics describe {topic}");
            return Err(CommandError::usage(format!("topic {topic} has no partition {missing}"), next));
        }
        let indexes =
            known.partitions.iter().map(|partition| partition.index).filter(|index| desired(*index));
        partitions.extend(indexes.map(|index| TopicPartition::new(topic, index)));
    }

    let ends = if args.exit_at_end {
        let ends = log_range::look_up(client, &partitions, OffsetSpec::Latest).await?;
        Some(ends.into_iter().map(|(partition, end)| (partition, end.unwrap_or_default())).collect())
    } else {
        None
    };

    let reader = match &args.share_group {
        Some(group) => Reader::ShareGroup(group.clone()),
        None => Reader::Consumer(Box::new(consumer(client.clone(), args, from_time, &partitions).await?)),
    };
    Ok((reader, ends))
}

async fn consumer(
    client: Client<Machine>,
    args: &Consume,
    from_time: Option<TimestampMs>,
    partitions: &[TopicPartition],
) -> Result<Consumer<Machine>, CommandError> {
    let start = if args.from_beginning { OffsetSpec::Earliest } else { OffsetSpec::Latest };
    let isolation =
        if args.read_committed { IsolationLevel::ReadCommitted } else { IsolationLevel::ReadUncommitted };
    let fetcher = FetcherConfig {
        isolation,
        reset: Some(OffsetSpec::Earliest),
        retry_timeout: Some(client.config().deadline),
        ..Default::default()
    };

    let config = ConsumerConfig { fetcher, start, ..Default::default() };
    if let Some(group) = &args.group {
        let mut group = GroupConfig::new(group, args.topics.clone());
        group.assignors = vec![Assignor::Range, Assignor::RoundRobin];
        return Ok(Consumer::for_group(client, config, group).committing_starts());
    }

    let positions = start::positions(&client, args, from_time, partitions).await?;
    Ok(Consumer::for_partitions(client, config, positions))
}

/// The state of the consume loop.
struct ConsumeLoop<'a> {
    printer: Printer<'a>,
    /// The end offsets for `--exit-at-end`.
    ends: Option<BTreeMap<TopicPartition, Offset>>,
    /// Partitions that have been read to their end offset.
    finished: BTreeSet<TopicPartition>,
    has_printed: bool,
    args: &'a Consume,
}

impl ConsumeLoop<'_> {
    async fn run(
        &mut self,
        env: &Machine,
        client: Client<Machine>,
        mut consumer: Consumer<Machine>,
    ) -> CommandResult {
        let mut signals = Signals::catch()
            .map_err(|error| CommandError::new(format!("cannot install signal handlers: {error}"), ""))?;
        let mut last_record = env.now();
        let mut resets = start::Resets::default();
        let outcome = loop {
            if self.printer.is_done()
                || (self.has_read_assignment(&consumer) && self.is_all_read(&client).await?)
            {
                break Ok(0);
            }

            if self.has_timed_out(env.now(), last_record) {
                break Ok(failure::TIMEOUT);
            }

            let is_joining = consumer.assigned().next().is_none();
            let polled = tokio::select! {
                biased;
                () = signals.next() => break Ok(0),
                polled = consumer.poll(POLL_LIMIT) => polled,
                failure = watchdog::poll(&client, self.args, last_record, is_joining) => break Err(failure),
            };

            let fetched = match polled {
                Ok(fetched) => fetched,
                Err(error) => break Err(error.into()),
            };
            resets.check(&client, self.args.group.as_deref(), &fetched.partitions, &mut consumer).await;

            for partition in &fetched.partitions {
                last_record = env.now();
                if let Err(failure) = self.print(partition, &mut consumer, &mut signals).await {
                    // Still commit the records that were printed.
                    close(env, consumer, &mut signals).await?;
                    return Err(failure);
                }
            }

            if let Some((_, error)) = fetched.errors.into_iter().next() {
                break Err(error.into());
            }
        };

        if outcome.is_err() {
            // The cluster has already failed: closing must not wait for a second full timeout, or hide the first error.
            let closed = env::timeout(env, CLOSE_LIMIT, close(env, consumer, &mut signals)).await;
            if !matches!(closed, Some(Ok(()))) && self.has_printed {
                note("the last offsets may not be committed: the group may read these records again");
            }
            return outcome;
        }

        let cause = consumer.retried_error().map(|error| format!("; last error: {error}"));
        close(env, consumer, &mut signals).await?;
        if matches!(outcome, Ok(failure::TIMEOUT)) {
            note(&format!("no record within --timeout{}", cause.unwrap_or_default()));
        }
        outcome
    }

    fn has_timed_out(&self, now: Instant, last_record: Instant) -> bool {
        self.args.timeout.is_some_and(|timeout| now.saturating_since(last_record) >= timeout)
    }

    /// Whether this consumer has read its assigned partitions to the end offsets seen at startup.
    fn has_read_assignment(&mut self, consumer: &Consumer<Machine>) -> bool {
        let Some(ends) = &self.ends else { return false };
        for (partition, end) in ends {
            if consumer.position(partition).is_some_and(|position| position >= *end) {
                self.finished.insert(partition.clone());
            }
        }
        let mut assigned = consumer.assigned().peekable();
        assigned.peek().is_some() && assigned.all(|partition| self.finished.contains(partition))
    }

    /// Whether all partitions have been read to the end offsets seen at startup. In a group, any member may have read
    /// them.
    async fn is_all_read(&self, client: &Client<Machine>) -> Result<bool, CommandError> {
        let (Some(ends), Some(group)) = (&self.ends, &self.args.group) else { return Ok(true) };
        let committed = client.fetch_offsets(group, None).await?;
        let is_read = |(partition, end): (&TopicPartition, &Offset)| {
            self.finished.contains(partition)
                || end.0 == 0
                || committed.get(partition).is_some_and(|commit| commit.offset >= *end)
        };
        Ok(ends.iter().all(is_read))
    }

    /// Prints fetched records, and marks them as processed once they are written.
    async fn print(
        &mut self,
        fetched: &FetchedPartition,
        consumer: &mut Consumer<Machine>,
        signals: &mut Signals,
    ) -> Result<(), CommandError> {
        let end = self.ends.as_ref().and_then(|ends| ends.get(&fetched.partition)).copied();
        let is_beyond_end = |offset| end.is_some_and(|end| offset >= end);

        // The fetcher reads on while other partitions catch up. A commit of its position would skip unprinted records.
        if is_beyond_end(fetched.first_offset) {
            return Ok(());
        }

        let mut text = Vec::new();
        let mut next = fetched.next_offset;
        let mut outcome = Ok(());
        for record in fetched.records() {
            let mut record = record?;
            if self.printer.is_done() || is_beyond_end(record.offset) {
                next = record.offset;
                break;
            }

            if let Err(failure) =
                self.printer.append(&fetched.partition, &mut record, signals, &mut text).await
            {
                next = record.offset;
                outcome = Err(failure);
                break;
            }

            if text.len() >= OUTPUT_BUFFER_BYTES {
                output::write_until_signal(std::mem::take(&mut text), signals).await?;
                consumer.store(&fetched.partition, record.offset.plus(1));
            }
        }

        output::write_until_signal(text, signals).await?;
        self.has_printed = true;
        consumer.store(&fetched.partition, next);
        outcome
    }
}

/// Commits the printed records and leaves the group. A second signal aborts this.
async fn close(
    env: &Machine,
    consumer: Consumer<Machine>,
    signals: &mut Signals,
) -> Result<(), CommandError> {
    tokio::select! {
        biased;
        closed = consumer.close() => Ok(closed?),
        () = signals.next_distinct(env) => {
            Err(CommandError::new("interrupted before leaving the group; the last offsets may not be committed", "ottla groups list"))
        }
    }
}

impl Consume {
    /// Names the rights that a consumer needs, if the cluster has denied one.
    fn explain_denial(&self, failure: CommandError) -> CommandError {
        let topics = self.topics.iter().flat_map(|topic| ["--topic", topic]);
        let group = self.group.as_ref().or(self.share_group.as_ref());
        let resources = shell::join(topics.chain(group.into_iter().flat_map(|group| ["--group", group])));
        let right = if group.is_some() { "READ on its topics and its group" } else { "READ on its topics" };
        failure.with_needed_right(&format!("a consumer needs {right}"), &format!("--consumer {resources}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_separator_can_be_typed_as_the_help_shows_it() {
        #[derive(clap::Parser)]
        struct Cli {
            #[command(flatten)]
            consume: Consume,
        }
        for arguments in [&["consume", "t"][..], &["consume", "t", "--separator", r"\t"]] {
            assert_eq!(<Cli as clap::Parser>::parse_from(arguments).consume.separator, "\t");
        }
    }

    #[test]
    fn start_offsets_are_parsed() {
        assert_eq!("earliest".parse(), Ok(Start::Earliest));
        assert_eq!("17".parse(), Ok(Start::At(17)));
        assert_eq!("-5".parse(), Ok(Start::BeforeEnd(5)));
        for bad in ["", "-", "x", "--5", "1.5"] {
            assert!(bad.parse::<Start>().is_err(), "{bad}");
        }
    }
}
