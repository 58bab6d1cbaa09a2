//! The flags and properties of `kafka-console-producer`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Parser;
use client::{Acks, Client, ProducerConfig};
use env::machine::Machine;
use records::Compression;

use super::line_format::LineFormat;
use crate::compat::scripts::connection::Settings;
use crate::compat::scripts::{Error, warn_of_no_effect};

/// How long a record is retried. Kafka's script gives up after three retries, which a change of leader can outlast.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(30);
const RETRIES: &str = "a record is retried until delivery.timeout.ms, which is 30 seconds by default";

/// Write each line of standard input to a topic as a record.
///
/// As in Apache Kafka, the exit code is 0 even if records were not written, unless you pass --sync.
#[derive(Debug, Parser)]
pub struct Options {
    /// Bootstrap brokers, separated by commas
    #[arg(long, alias = "broker-list", value_name = "HOST:PORT")]
    bootstrap_server: String,
    /// The topic
    #[arg(long)]
    pub topic: String,
    /// Wait for each record, and exit 1 at the first that is not written
    #[arg(long)]
    pub sync: bool,
    /// parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, headers.key.separator,
    /// null.marker or ignore.error; may be repeated
    #[arg(long, visible_alias = "property", value_name = "KEY=VALUE")]
    reader_property: Vec<String>,
    /// A properties file with those keys
    #[arg(long, value_name = "FILE")]
    reader_config: Option<PathBuf>,
    /// A producer config such as acks=all; may be repeated
    #[arg(long, visible_alias = "producer-property", value_name = "KEY=VALUE")]
    command_property: Vec<String>,
    /// A properties file with producer configs, including TLS and SASL
    #[arg(long, visible_alias = "producer.config", value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// none, gzip, snappy, lz4 or zstd; gzip without a value
    #[arg(long, value_name = "CODEC", num_args = 0..=1, default_missing_value = "gzip")]
    compression_codec: Option<String>,
    /// Sets acks
    #[arg(long, value_name = "ACKS")]
    request_required_acks: Option<String>,
    /// Sets batch.size
    #[arg(long, value_name = "BYTES")]
    batch_size: Option<String>,
    /// Sets batch.size too
    #[arg(long, value_name = "BYTES")]
    max_partition_memory_bytes: Option<String>,
    /// Sets buffer.memory
    #[arg(long, value_name = "BYTES")]
    max_memory_bytes: Option<String>,
    /// Sets linger.ms
    #[arg(long, value_name = "MS")]
    timeout: Option<String>,
    /// Sets request.timeout.ms
    #[arg(long, value_name = "MS")]
    request_timeout_ms: Option<String>,
    /// Sets retry.backoff.ms
    #[arg(long, value_name = "MS")]
    retry_backoff_ms: Option<String>,
    /// Sets metadata.max.age.ms
    #[arg(long, value_name = "MS")]
    metadata_expiry_ms: Option<String>,
    /// Sets max.block.ms
    #[arg(long, value_name = "MS")]
    max_block_ms: Option<String>,
    #[arg(long, hide = true)]
    message_send_max_retries: Option<u32>,
    #[arg(long, hide = true)]
    socket_buffer_size: Option<i32>,
    #[arg(long, hide = true)]
    line_reader: Option<String>,
}

/// How a record's partition is chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Partitioner {
    ByKey,
    RoundRobin,
}

impl Options {
    pub fn line_format(&self) -> Result<LineFormat, Error> {
        if let Some(class) = self.line_reader.as_ref().filter(|class| !class.ends_with("LineMessageReader")) {
            return Err(Error::usage(format!(
                "--line-reader {class} is not supported, because Java classes cannot be loaded; omit it"
            )));
        }
        let mut settings = Settings::read(self.reader_config.as_deref(), &self.reader_property)?;
        let format = LineFormat::read(&mut settings)?;
        settings.warn_of_unused(
            "it is not a property of the reader; producer configs go with --command-property",
        );
        Ok(format)
    }

    /// The properties, with those that flags stand for last.
    fn settings(&self) -> Result<Settings, Error> {
        let flags = [
            ("compression.type", &self.compression_codec),
            ("acks", &self.request_required_acks),
            ("batch.size", &self.batch_size),
            ("batch.size", &self.max_partition_memory_bytes),
            ("buffer.memory", &self.max_memory_bytes),
            ("linger.ms", &self.timeout),
            ("request.timeout.ms", &self.request_timeout_ms),
            ("retry.backoff.ms", &self.retry_backoff_ms),
            ("metadata.max.age.ms", &self.metadata_expiry_ms),
            ("max.block.ms", &self.max_block_ms),
        ];
        let flags = flags.into_iter().filter_map(|(key, value)| Some(format!("{key}={}", value.as_ref()?)));
        let pairs: Vec<String> = self.command_property.iter().cloned().chain(flags).collect();
        Settings::read(self.command_config.as_deref(), &pairs)
    }

    pub fn producer(&self, env: Machine) -> Result<(Client<Machine>, ProducerConfig, Partitioner), Error> {
        let mut settings = self.settings()?;
        settings.refuse("transactional.id", "the script does not write in transactions")?;
        settings.refuse("interceptor.classes", "Java classes cannot be loaded")?;

        let config = producer_config(&mut settings)?;
        let partitioner = settings.parsed(
            "partitioner.class",
            "org.apache.kafka.clients.producer.RoundRobinPartitioner",
            |class| match class.strip_prefix("org.apache.kafka.clients.producer.")? {
                "RoundRobinPartitioner" => Some(Partitioner::RoundRobin),
                "internals.DefaultPartitioner" => Some(Partitioner::ByKey),
                _ => None,
            },
        )?;

        let ignores_keys = settings.boolean("partitioner.ignore.keys")? == Some(true);
        let partitioner =
            partitioner.unwrap_or(if ignores_keys { Partitioner::RoundRobin } else { Partitioner::ByKey });
        let block_max = settings.millis("max.block.ms")?;
        let has_id = settings.text("client.id").is_some();
        let client = settings.client(env, &self.bootstrap_server, |config| {
            config.auto_create_topics = true;
            config.deadline = block_max.unwrap_or(config.deadline);
            if !has_id {
                config.connection.client_id = "console-producer".to_owned();
            }
        })?;
        if self.message_send_max_retries.is_some() {
            warn_of_no_effect("--message-send-max-retries", RETRIES);
        }
        if self.socket_buffer_size.is_some() {
            warn_of_no_effect("--socket-buffer-size", "the operating system sizes the buffer");
        }

        settings.warn_of_unused("this producer does not have it");
        Ok((client, config, partitioner))
    }
}

fn producer_config(settings: &mut Settings) -> Result<ProducerConfig, Error> {
    let default = ProducerConfig::default();
    let acks =
        settings.parsed("acks", "all, -1, 1 or 0", |text| match text.to_ascii_lowercase().as_str() {
            "all" | "-1" => Some(Acks::All),
            "1" => Some(Acks::Leader),
            "0" => Some(Acks::None),
            _ => None,
        })?;

    let acks = acks.unwrap_or(default.acks);
    match (settings.boolean("enable.idempotence")?, acks) {
        (Some(false), Acks::All) => {
            warn_of_no_effect("enable.idempotence=false", "with acks=all this producer is always idempotent")
        }
        (Some(true), Acks::Leader | Acks::None) => {
            return Err(Error::usage("enable.idempotence=true needs acks=all"));
        }
        _ => {}
    }

    let compression =
        settings.parsed("compression.type", "none, gzip, snappy, lz4 or zstd", Compression::from_name)?;
    let linger = settings.millis("linger.ms")?.unwrap_or(default.linger);
    let in_flight: Option<usize> = settings.number("max.in.flight.requests.per.connection")?;
    Ok(ProducerConfig {
        acks,
        compression: compression.unwrap_or(default.compression),
        linger,
        batch_bytes_max: settings.number("batch.size")?.unwrap_or(default.batch_bytes_max).max(1),
        request_bytes_max: settings.number("max.request.size")?.unwrap_or(default.request_bytes_max),
        buffer_bytes_max: settings.number("buffer.memory")?.unwrap_or(default.buffer_bytes_max),
        in_flight_max: in_flight.map_or(default.in_flight_max, |count| count.clamp(1, default.in_flight_max)),
        delivery_timeout: settings.millis("delivery.timeout.ms")?.unwrap_or(DELIVERY_TIMEOUT + linger),
    })
}
