//! `ottla produce`: a record for each line of standard input.
//!
//! A dedicated thread reads a bounded number of lines ahead. The records of a partition keep the order of the lines. The
//! command fails if any record was not acknowledged, and stops reading at the first timeout.

#[cfg_attr(not(feature = "schemas"), path = "produce/no_encoding.rs")]
mod encoding;
mod sent;

use std::collections::VecDeque;

use bytes::Bytes;
use clap::{Args, ValueEnum};
use client::{Acks, Producer, ProducerConfig, ProducerRecord};
use credentials::text::UTF8_BOM;
use env::machine::Machine;
use model::{PartitionIndex, TimestampMs};
use records::{Compression, Header};
use serde_json::Value;

use crate::operations::config_values::key_value;
use crate::session::connect::{Connect, GRACE};
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::lines::{LineError, read_lines};
use crate::terminal::output::counted;
use crate::terminal::{base64, escapes};
use encoding::{Encoders, SchemaArgs};
use local::shell::quote;
use sent::Sent;

const HELP: &str = "ottla produce --help";
/// The most that one byte takes in a JSON string, as `\u0000`.
const JSON_ESCAPE_BYTES: usize = 6;
/// The most bytes of a JSON line other than its key, value and headers.
const JSON_FIELDS_BYTES: usize = 4 << 10;
/// The most records that await acknowledgement.
const DELIVERIES_MAX: usize = 100_000;
/// No broker accepts a larger record: sizes are 31 bits wide, and a batch also has a header.
const RECORD_BYTES_LIMIT: u32 = 2_000_000_000;
/// Larger than the producer's default, because throughput matters more here than the latency of a line.
const BATCH_BYTES_MAX: usize = 128 << 10;

/// Write a record for each line of standard input.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  echo hello | ottla produce orders
  printf '42:paid\\n43:open\\n' | ottla produce orders --key-separator : --header source=shell
  ottla consume orders -o jsonl --from-beginning --exit-at-end | ottla produce copy --input json
  seq 1000 | ottla produce orders --compression zstd --acks all -o jsonl
  echo '{\"id\": 42}' | ottla produce orders --value-schema latest

Lines end in LF, CRLF or CR. A blank line is a record with an empty value; with --key-separator, JSON input
or --value-schema it is skipped.

JSON input is one object per line, as `ottla consume -o jsonl` writes it; all fields are optional:
  {\"key\": \"42\", \"value\": \"paid\", \"headers\": [{\"key\": \"source\", \"value\": \"shell\"}],
   \"partition\": 0, \"timestamp\": 1795372200000}
The partition is used only with --keep-partitions, because this topic may have fewer partitions.
A key or value with \"keyEncoding\" or \"valueEncoding\" \"base64\" is decoded first; one that is neither text nor
null is written as JSON.")]
pub struct Produce {
    #[command(flatten)]
    connect: Connect,
    /// The topic
    topic: String,
    /// Input format
    #[arg(short, long, value_enum, default_value_t)]
    input: Input,
    /// The separator between key and value; without it, records have no key. May contain \t, \0, \xHH and \\
    #[arg(short, long, value_name = "TEXT", conflicts_with = "key", value_parser = escapes::unescape)]
    key_separator: Option<String>,
    /// The key of every record
    #[arg(long)]
    key: Option<String>,
    /// A value equal to this text is written as null (a tombstone)
    #[arg(long, value_name = "TEXT")]
    null_marker: Option<String>,
    /// A header of every record; may be repeated
    #[arg(short = 'H', long, value_name = "KEY=VALUE", value_parser = key_value)]
    header: Vec<(String, String)>,
    /// The partition; by default chosen by key, or at random for records without a key
    #[arg(short, long)]
    partition: Option<i32>,
    /// Write each record to the partition named in its JSON line
    #[arg(long, conflicts_with = "partition")]
    keep_partitions: bool,
    /// Maximum record size; the topic's max.message.bytes must also allow it
    #[arg(long, value_name = "BYTES", default_value_t = 1 << 20)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=i64::from(RECORD_BYTES_LIMIT)))]
    max_record_bytes: u32,
    /// Compression codec
    #[arg(short = 'z', long, value_enum, default_value_t)]
    compression: Codec,
    /// Which replicas must acknowledge a write
    #[arg(short, long, value_enum, default_value_t)]
    acks: AcksArg,
    /// Print the partition and offset of each record
    #[arg(short, long, value_enum, default_value_t)]
    output: Report,
    #[command(flatten)]
    schemas: SchemaArgs,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum Input {
    /// Each line is a value, or key and value
    #[default]
    Lines,
    /// Each line is a JSON object
    Json,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub enum Codec {
    #[default]
    None,
    Gzip,
    Snappy,
    Lz4,
    Zstd,
}

impl From<Codec> for Compression {
    fn from(codec: Codec) -> Self {
        match codec {
            Codec::None => Compression::None,
            Codec::Gzip => Compression::Gzip,
            Codec::Snappy => Compression::Snappy,
            Codec::Lz4 => Compression::Lz4,
            Codec::Zstd => Compression::Zstd,
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum AcksArg {
    /// All in-sync replicas; each record is written exactly once
    #[default]
    All,
    /// The leader
    #[value(name = "1")]
    Leader,
    /// No acknowledgement
    #[value(name = "0")]
    None,
}

impl From<AcksArg> for Acks {
    fn from(acks: AcksArg) -> Self {
        match acks {
            AcksArg::All => Acks::All,
            AcksArg::Leader => Acks::Leader,
            AcksArg::None => Acks::None,
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Report {
    /// Nothing on standard output
    #[default]
    None,
    /// One JSON object per line, in input order
    Jsonl,
}

pub async fn run(env: Machine, args: Produce) -> CommandResult {
    // A user who may write to no topic is denied a producer id, with an error about the cluster.
    produce(env, &args).await.map_err(|failure| {
        let right = format!("a producer needs WRITE on topic {}", args.topic);
        failure.with_needed_right(&right, &format!("--producer --topic {}", quote(&args.topic)))
    })
}

async fn produce(env: Machine, args: &Produce) -> CommandResult {
    // A schema that is missing must not leave an automatically created topic behind.
    let encoders = args.schemas.encoders(&args.connect, &args.topic).await?;
    let client = args.connect.client_with(env.clone(), |config| config.auto_create_topics = true)?;
    match produce_with(env, args, encoders, client.clone()).await {
        Err(failure) => Err(failure.or_restoring(&client).await),
        outcome => outcome,
    }
}

async fn produce_with(
    env: Machine,
    args: &Produce,
    encoders: Encoders,
    client: client::Client<Machine>,
) -> CommandResult {
    let was_missing = client.is_topic_missing(&args.topic).await?;
    let topic = client.topic(&args.topic).await?;
    if was_missing {
        let partitions = counted(topic.partitions.len(), "partition");
        note(&format!("created topic {} with {partitions}, because it did not exist", args.topic));
    }

    if let Some(missing) = args.partition.filter(|index| topic.partition(PartitionIndex(*index)).is_none()) {
        let message = format!("topic {} has no partition {missing}; no record was written", args.topic);
        return Err(CommandError::new(message, format!("ottla topics describe {}", quote(&args.topic))));
    }

    let config = ProducerConfig {
        acks: args.acks.into(),
        compression: args.compression.into(),
        batch_bytes_max: BATCH_BYTES_MAX,
        request_bytes_max: args.max_record_bytes as usize,
        delivery_timeout: client.config().deadline,
        ..Default::default()
    };

    let producer = Producer::new(client, config);
    let mut sent = Sent::default();
    let mut read = InputProgress::default();
    let stopped = send_all(args, &encoders, &producer, &mut sent, &mut read).await?;
    while !sent.deliveries.is_empty() && !sent.has_timed_out() {
        sent.complete_one(args.output).await?;
    }

    // After a timeout, wait only briefly, so that healthy partitions can finish.
    let rest = async {
        while !sent.deliveries.is_empty() {
            sent.complete_one(args.output).await?;
        }
        Ok::<(), CommandError>(())
    };
    env::timeout(&env, GRACE, rest).await.transpose()?;

    let mut written = format!("{} written to {}", counted(sent.written_count as usize, "record"), args.topic);
    if read.skipped_count > 0 {
        written += &format!(", {} skipped", counted(read.skipped_count, "blank line"));
    }

    let failed_count = sent.failed_count + sent.deliveries.len() as u64;
    let undelivered = sent.error.map(|error| {
        let failure = CommandError::from(error);
        let total = counted((failed_count + sent.written_count) as usize, "record");
        let message = format!("{failed_count} of {total} not written: {}", failure.message);
        CommandError { message, ..failure }
    });

    let Some(stopped) = stopped else {
        note(&written);
        return undelivered.map_or(Ok(0), Err);
    };
    if let Some(undelivered) = &undelivered {
        failure::print(undelivered);
    }

    let message = format!("line {}: {}; {written}", read.line_number, stopped.message);
    Err(CommandError { message, ..stopped })
}

/// Progress through the input.
#[derive(Default)]
struct InputProgress {
    line_number: u64,
    skipped_count: usize,
}

/// Sends the lines of standard input until it ends or a record times out. Returns the error of a line that could not be
/// sent, if any.
async fn send_all(
    args: &Produce,
    encoders: &Encoders,
    producer: &Producer<Machine>,
    sent: &mut Sent,
    read: &mut InputProgress,
) -> Result<Option<CommandError>, CommandError> {
    let mut reads = read_lines(args.line_bytes_max());
    let mut lines = VecDeque::new();
    while !sent.has_timed_out() {
        let Some(line) = lines.pop_front() else {
            tokio::select! {
                biased;
                completed = sent.complete_one(args.output), if !sent.deliveries.is_empty() => completed?,
                next = reads.recv(), if sent.deliveries.len() < DELIVERIES_MAX => match next {
                    Some(Ok(more)) => lines = more.into(),
                    Some(Err(error)) => {
                        read.line_number += 1;
                        return Ok(Some(args.unreadable(&error)));
                    }
                    None => break,
                },
            }
            continue;
        };

        read.line_number += 1;
        let content = match read.line_number {
            1 => args.first_line(&line),
            _ => Ok(line.as_slice()),
        };
        let content = match content {
            Ok(content) => content,
            Err(failure) => return Ok(Some(failure)),
        };
        if args.skips(content) {
            read.skipped_count += 1;
            continue;
        }

        let mut record = match args.record(content, encoders) {
            Ok(record) => record,
            // The help describes the fields of JSON input.
            Err(reason) if matches!(args.input, Input::Json) => {
                return Ok(Some(CommandError::new(reason, HELP)));
            }
            Err(reason) => return Ok(Some(CommandError::new(reason, ""))),
        };
        if let Err(reason) = encoders.encode(&mut record) {
            return Ok(Some(CommandError::new(reason, "")));
        }
        match producer.send(record).await {
            Ok(delivery) => sent.deliveries.push_back(delivery),
            Err(error) => return Ok(Some(error.into())),
        }
    }
    Ok(None)
}

impl Produce {
    /// The longest line that can still become a record of `--max-record-bytes`.
    fn line_bytes_max(&self) -> usize {
        let record_bytes = self.max_record_bytes as usize;
        match self.input {
            Input::Lines => record_bytes + self.key_separator.as_ref().map_or(0, String::len),
            Input::Json => record_bytes.saturating_mul(JSON_ESCAPE_BYTES).saturating_add(JSON_FIELDS_BYTES),
        }
    }

    fn unreadable(&self, error: &LineError) -> CommandError {
        let message = match error {
            LineError::Io(error) => format!("cannot read standard input: {error}"),
            LineError::TooLong => format!(
                "the line is too long for a record of at most {}; raise --max-record-bytes",
                counted(self.max_record_bytes as usize, "byte")
            ),
        };
        CommandError::new(message, "")
    }

    /// Handles a byte order mark. Plain lines keep a UTF-8 BOM, as in Kafka's console producer.
    fn first_line<'a>(&self, line: &'a [u8]) -> Result<&'a [u8], CommandError> {
        if line.starts_with(b"\xFF\xFE") || line.starts_with(b"\xFE\xFF") {
            let next = format!("iconv -f UTF-16 -t UTF-8 FILE | ottla produce {}", self.topic);
            return Err(CommandError::new(
                "the input is UTF-16, which cannot be split into lines as bytes",
                next,
            ));
        }
        match (line.strip_prefix(UTF8_BOM), self.input) {
            (None, _) => Ok(line),
            (Some(rest), Input::Json) => Ok(rest),
            (Some(rest), Input::Lines) if self.skips(rest) || self.schemas.has_value_schema() => Ok(rest),
            (Some(_), Input::Lines) => {
                note(
                    "warning: the input starts with a byte order mark (BOM), which becomes part of the first \
                     record; to drop it, pipe the input through `tail -c +4`",
                );
                Ok(line)
            }
        }
    }

    /// Whether a line is blank and cannot be a record. Without a key separator or schema, a blank plain line is one.
    fn skips(&self, line: &[u8]) -> bool {
        let is_blank = line.trim_ascii().is_empty();
        match (self.input, &self.key_separator) {
            (Input::Json, _) => is_blank,
            (Input::Lines, Some(separator)) => is_blank && position(line, separator).is_none(),
            (Input::Lines, None) => is_blank && self.schemas.has_value_schema(),
        }
    }

    /// Converts one line to a record.
    fn record(&self, line: &[u8], encoders: &Encoders) -> Result<ProducerRecord, String> {
        let mut record = match self.input {
            Input::Lines => self.record_from_line(line)?,
            Input::Json => {
                let mut record = record_from_json(line)?;
                encoders.take_json(line, &mut record)?;
                record
            }
        };
        record.topic.clone_from(&self.topic);
        record.partition =
            if self.keep_partitions { record.partition } else { self.partition.map(PartitionIndex) };
        record.key = self.key.clone().map(Bytes::from).or(record.key);

        let header = |(key, value): &(String, String)| Header {
            key: Bytes::from(key.clone()),
            value: Some(Bytes::from(value.clone())),
        };
        record.headers.extend(self.header.iter().map(header));
        Ok(record)
    }

    fn record_from_line(&self, line: &[u8]) -> Result<ProducerRecord, String> {
        let (key, value) = match &self.key_separator {
            None => (None, line),
            Some(separator) => {
                let cursor = position(line, separator)
                    .ok_or_else(|| format!("no key separator '{}'", separator.escape_debug()))?;
                (Some(Bytes::copy_from_slice(&line[..cursor])), &line[cursor + separator.len()..])
            }
        };
        let is_null = self.null_marker.as_ref().is_some_and(|marker| marker.as_bytes() == value);
        let value = (!is_null).then(|| Bytes::copy_from_slice(value));
        Ok(ProducerRecord { key, value, ..Default::default() })
    }
}

/// Where `separator` first occurs in `line`.
fn position(line: &[u8], separator: &str) -> Option<usize> {
    line.windows(separator.len().max(1)).position(|window| window == separator.as_bytes())
}

fn record_from_json(line: &[u8]) -> Result<ProducerRecord, String> {
    let json: Value = serde_json::from_slice(line).map_err(|error| format!("not JSON: {error}"))?;
    let Value::Object(fields) = &json else { return Err("not a JSON object".to_owned()) };
    let known = [
        "topic",
        "partition",
        "offset",
        "timestamp",
        "key",
        "keyEncoding",
        "keySchemaId",
        "value",
        "valueEncoding",
        "valueSchemaId",
        "headers",
    ];
    if let Some(unknown) = fields.keys().find(|name| !known.contains(&name.as_str())) {
        return Err(format!("unknown field '{unknown}'"));
    }

    let number = |name: &str| match fields.get(name) {
        None | Some(Value::Null) => Ok(None),
        Some(value) => value.as_i64().map(Some).ok_or_else(|| format!("'{name}' is not a whole number")),
    };
    let partition =
        number("partition")?.map(i32::try_from).transpose().map_err(|_| "'partition' is too large")?;
    let headers = match fields.get("headers") {
        None | Some(Value::Null) => Vec::new(),
        Some(Value::Array(headers)) => headers.iter().map(header_from_json).collect::<Result<_, _>>()?,
        Some(_) => return Err("'headers' is not an array".to_owned()),
    };

    Ok(ProducerRecord {
        topic: String::new(),
        partition: partition.map(PartitionIndex),
        key: bytes_from_json(fields.get("key"), fields.get("keyEncoding"))?,
        value: bytes_from_json(fields.get("value"), fields.get("valueEncoding"))?,
        headers,
        timestamp: number("timestamp")?.map(TimestampMs),
    })
}

fn header_from_json(header: &Value) -> Result<Header, String> {
    let key = header.get("key").and_then(Value::as_str).ok_or("a header without a 'key'")?;
    let value = bytes_from_json(header.get("value"), header.get("valueEncoding"))?;
    Ok(Header { key: Bytes::from(key.to_owned()), value })
}

fn bytes_from_json(value: Option<&Value>, encoding: Option<&Value>) -> Result<Option<Bytes>, String> {
    let is_base64 = match encoding {
        None | Some(Value::Null) => false,
        Some(Value::String(name)) if name == "base64" => true,
        Some(other) => return Err(format!("unknown encoding {other}")),
    };
    match value {
        None | Some(Value::Null) => Ok(None),
        Some(Value::String(text)) if is_base64 => {
            base64::decode(text).map(|bytes| Some(Bytes::from(bytes))).ok_or_else(|| "not base64".to_owned())
        }
        Some(Value::String(text)) => Ok(Some(Bytes::from(text.clone()))),
        Some(other) => Ok(Some(Bytes::from(other.to_string()))),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Cli {
        #[command(flatten)]
        produce: Produce,
    }

    fn produce(args: &[&str]) -> Produce {
        Cli::parse_from(["ottla", "orders"].into_iter().chain(args.iter().copied())).produce
    }

    fn record(args: &[&str], line: &str) -> Result<ProducerRecord, String> {
        produce(args).record(line.as_bytes(), &Encoders::default())
    }

    #[test]
    fn blank_lines_are_skipped_only_where_they_cannot_be_records() {
        assert!(!produce(&[]).skips(b""));
        assert!(produce(&["-k", ":"]).skips(b"") && produce(&["-i", "json"]).skips(b" \t"));
        assert!(!produce(&["-k", "\t"]).skips(b"\t") && !produce(&["-k", ":"]).skips(b"none"));
    }

    #[test]
    fn byte_order_marks() {
        assert_eq!(produce(&[]).first_line(b"\xEF\xBB\xBFa").unwrap(), b"\xEF\xBB\xBFa");
        assert_eq!(produce(&["-i", "json"]).first_line(b"\xEF\xBB\xBF{}").unwrap(), b"{}");
        assert!(produce(&[]).first_line(b"\xFF\xFEa\0").unwrap_err().message.contains("UTF-16"));
    }

    #[test]
    fn lines_become_records() {
        let text =
            |bytes: &Option<Bytes>| bytes.as_ref().map(|bytes| String::from_utf8(bytes.to_vec()).unwrap());
        let plain = record(&[], "a:b").unwrap();
        assert_eq!((text(&plain.key), text(&plain.value)), (None, Some("a:b".to_owned())));

        let keyed = record(&["--key-separator", "::", "-H", "h=1", "-p", "3"], "k::v::w").unwrap();
        assert_eq!((text(&keyed.key), text(&keyed.value)), (Some("k".to_owned()), Some("v::w".to_owned())));
        assert_eq!(keyed.headers, [Header { key: "h".into(), value: Some("1".into()) }]);
        assert_eq!(keyed.partition, Some(PartitionIndex(3)));
        assert_eq!(text(&record(&["-k", r"\t"], "k\tv").unwrap().key), Some("k".to_owned()));

        let tombstone = record(&["-k", ":", "--null-marker", "NULL"], "k:NULL").unwrap();
        assert_eq!((text(&tombstone.key), tombstone.value), (Some("k".to_owned()), None));
        assert_eq!(record(&["-k", ":"], "none"), Err("no key separator ':'".to_owned()));
    }

    #[test]
    fn json_lines_become_records() {
        let line = r#"{"topic":"other","offset":7,"partition":1,"timestamp":5,"key":"AP8=","keyEncoding":"base64",
            "value":{"n":1},"headers":[{"key":"h","value":null},{"key":"h","value":"x"}]}"#;
        let record_ = record(&["-i", "json"], line).unwrap();
        assert_eq!(record_.topic, "orders");
        assert_eq!(record_.key.as_deref(), Some(&b"\x00\xff"[..]));
        assert_eq!(record_.value.as_deref(), Some(&br#"{"n":1}"#[..]));
        assert_eq!(record_.headers.len(), 2);
        assert_eq!((record_.partition, record_.timestamp), (None, Some(TimestampMs(5))));

        let kept = record(&["-i", "json", "--keep-partitions"], line).unwrap();
        assert_eq!(kept.partition, Some(PartitionIndex(1)));
        for bad in
            ["", "[]", "{\"vaule\":1}", "{\"key\":\"?\",\"keyEncoding\":\"base64\"}", "{\"partition\":\"x\"}"]
        {
            assert!(record(&["-i", "json"], bad).is_err(), "{bad}");
        }
    }
}
