//! The options of `ottla perf`, their limits, and the load that they describe.

use std::ops::RangeInclusive;
use std::time::Duration;

use ::perf::{Load, RECORD_BYTES_MIN};
use clap::{Args, ValueEnum, value_parser};
use client::ProducerConfig;

use crate::commands::produce::{AcksArg, Codec};
use crate::operations::config_values::key_value;
use crate::session::connect::Connect;
use crate::terminal::failure::CommandError;
use crate::terminal::size::parse_bytes;
use crate::terminal::time::parse_duration;

const HELP: &str = "ottla perf --help";
const RECORD_BYTES_MAX: usize = 16 << 20;
const BATCH_BYTES_MAX: usize = 1 << 20;
/// What a producer holds until it is acknowledged, unless two records are larger.
const BUFFER_BYTES: usize = 8 << 20;
/// The most that a record takes in a log in addition to its value: it may have a batch of its own.
const STORED_OVERHEAD_BYTES: usize = 74;

/// Measure the throughput and latency of any Kafka cluster, with a temporary topic.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla perf                      # the highest rate
  ottla perf --rate 10MB          # the latency at a fixed rate
  ottla perf --partitions 48 --replication-factor 3 --producers 8 --consumers 4 --duration 5m -o json

Without --rate, the load slows down the cluster's other clients.
It needs CREATE, WRITE, READ and DELETE on its topic, and uses no other topic and no group.
Exit codes: 1 if records failed or were not read back, or after a signal; 3 if --rate was not reached.")]
pub struct Perf {
    #[command(flatten)]
    pub(super) connect: Connect,
    /// Records per second, or bytes per second with a unit such as 10MB, of all producers [default: the highest]
    #[arg(long, value_parser = parse_rate)]
    rate: Option<Rate>,
    /// How long to measure
    #[arg(short, long, default_value = "30s", value_parser = parse_duration)]
    duration: Duration,
    /// How long to send before measuring
    #[arg(long, default_value = "5s", value_parser = parse_duration, value_name = "DURATION")]
    warm_up: Duration,
    /// Stop before the topic exceeds this size, without replicas [default: a tenth of the free space of the fullest log
    /// directory, or 1GiB if that is unknown]
    #[arg(long, value_parser = parse_bytes, value_name = "SIZE")]
    pub(super) max_bytes: Option<u64>,
    /// The size of each value, from 16 to 16MiB
    #[arg(short = 's', long, default_value = "1000", value_name = "SIZE")]
    #[arg(value_parser = |text: &str| parse_size(text, RECORD_BYTES_MIN..=RECORD_BYTES_MAX))]
    pub(super) record_size: usize,
    /// The number of producers, each with its own connections
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u16).range(1..=256), value_name = "COUNT")]
    pub(super) producers: u16,
    /// The number of consumers, which divide the partitions; with 0, nothing is read back
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u16).range(0..=256), value_name = "COUNT")]
    pub(super) consumers: u16,
    /// Which replicas must acknowledge a write
    #[arg(short, long, value_enum, default_value_t)]
    pub(super) acks: AcksArg,
    /// Compression codec
    #[arg(short = 'z', long, value_enum, default_value_t)]
    pub(super) compression: Codec,
    /// The largest batch before compression, up to 1MiB
    #[arg(long, default_value = "128KiB", value_name = "SIZE")]
    #[arg(value_parser = |text: &str| parse_size(text, 1..=BATCH_BYTES_MAX))]
    batch_size: usize,
    /// How long a batch waits for more records
    #[arg(long, default_value = "0ms", value_parser = parse_duration, value_name = "DURATION")]
    linger: Duration,
    /// The topic to create, which must not exist [default: ottla-perf- and a random suffix]
    #[arg(short, long, value_name = "NAME")]
    pub(super) topic: Option<String>,
    /// The number of partitions
    #[arg(short, long, default_value_t = 6, value_parser = value_parser!(i32).range(1..=10_000), value_name = "COUNT")]
    pub(super) partitions: i32,
    /// The number of replicas of each partition; defaults to the broker's default.replication.factor
    #[arg(short, long, value_parser = value_parser!(i16).range(1..), value_name = "COUNT")]
    pub(super) replication_factor: Option<i16>,
    /// A topic config; may be repeated
    #[arg(short, long, value_name = "KEY=VALUE", value_parser = key_value)]
    pub(super) config: Vec<(String, String)>,
    /// Do not delete the topic afterwards
    #[arg(long)]
    pub(super) keep_topic: bool,
    /// Print no progress
    #[arg(short, long)]
    pub(super) quiet: bool,
    /// Output format
    #[arg(short, long, value_enum, default_value_t)]
    pub(super) output: ReportFormat,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub(super) enum ReportFormat {
    /// A table
    #[default]
    Table,
    /// One JSON document
    Json,
}

/// An amount per second.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rate {
    Records(u64),
    Bytes(u64),
}

impl Perf {
    /// Checks what needs no cluster.
    pub(super) fn validate(&self) -> Result<(), CommandError> {
        let message = if self.duration.is_zero() {
            "--duration must be more than 0"
        } else if i32::from(self.consumers) > self.partitions {
            "--consumers must not exceed --partitions, because each partition has one consumer"
        } else if self.records_per_second().is_some_and(|rate| rate < 1.0) {
            "--rate must be at least one record of --record-size per second"
        } else if self.topic.as_deref().is_some_and(model::is_internal_topic) {
            "--topic must not be the name of one of Kafka's internal topics"
        } else if self.config.iter().any(|(key, value)| key == "cleanup.policy" && value.contains("compact"))
        {
            "--config cleanup.policy must be delete, because the records have no key"
        } else {
            return Ok(());
        };
        Err(CommandError::usage(message, HELP))
    }

    /// The load that fills `topic` with at most `bytes_max`.
    pub(super) fn load(
        &self,
        topic: String,
        bytes_max: u64,
        timeout: Duration,
    ) -> Result<Load, CommandError> {
        let stored_bytes = self.record_size + STORED_OVERHEAD_BYTES;
        let record_count_max = bytes_max / stored_bytes as u64;
        if record_count_max == 0 {
            let message =
                format!("--max-bytes is {bytes_max}, but one record takes up to {stored_bytes} bytes");
            return Err(CommandError::usage(message, HELP));
        }

        let producer = ProducerConfig {
            acks: self.acks.into(),
            compression: self.compression.into(),
            linger: self.linger,
            batch_bytes_max: self.batch_size,
            request_bytes_max: BATCH_BYTES_MAX.max(stored_bytes),
            buffer_bytes_max: BUFFER_BYTES.max(2 * stored_bytes),
            delivery_timeout: timeout + self.linger,
            ..ProducerConfig::default()
        };
        Ok(Load {
            topic,
            partition_count: self.partitions,
            record_bytes: self.record_size,
            records_per_second: self.records_per_second(),
            record_count_max,
            warm_up: self.warm_up,
            duration: self.duration,
            producer,
            read_timeout: timeout,
        })
    }

    fn records_per_second(&self) -> Option<f64> {
        self.rate.map(|rate| match rate {
            Rate::Records(count) => count as f64,
            Rate::Bytes(bytes) => bytes as f64 / self.record_size as f64,
        })
    }
}

/// Refuses `10k`, which could mean records or bytes, and `10Mb`, which could mean bits.
fn parse_rate(text: &str) -> Result<Rate, String> {
    let amount = text.strip_suffix("/s").unwrap_or(text);
    let rate = if amount.ends_with('B') {
        parse_bytes(amount).ok().map(Rate::Bytes)
    } else {
        amount.parse().ok().map(Rate::Records)
    };
    rate.ok_or_else(|| "write records per second as 10000, or bytes per second as 10MB".to_owned())
}

fn parse_size(text: &str, range: RangeInclusive<usize>) -> Result<usize, String> {
    let size = parse_bytes(text).ok().and_then(|size| usize::try_from(size).ok());
    size.filter(|size| range.contains(size)).ok_or_else(|| {
        format!("it must be from {} to {} bytes, such as 1000 or 64KiB", range.start(), range.end())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_is_in_bytes_only_if_it_says_so() {
        assert_eq!(parse_rate("500"), Ok(Rate::Records(500)));
        assert_eq!(parse_rate("1.5MB/s"), Ok(Rate::Bytes(1_500_000)));

        for ambiguous in ["10k", "10M", "10Mb", "-1", ""] {
            assert!(parse_rate(ambiguous).is_err(), "{ambiguous}");
        }
    }
}
