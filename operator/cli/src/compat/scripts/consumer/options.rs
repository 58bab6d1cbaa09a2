//! The flags and properties of `kafka-console-consumer`.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgGroup, Parser};
use client::{Assignor, ConsumerConfig, FetcherConfig, GroupConfig, IsolationLevel, OffsetSpec, StartAt};
use env::Env;
use env::machine::Machine;
use model::{Offset, PartitionIndex, TimestampMs, TopicPartition};

use super::formatter::Formatter;
use super::subscription::{Selection, Subscription};
use crate::compat::scripts::connection::{Settings, millis};
use crate::compat::scripts::java::parse_duration;
use crate::compat::scripts::topic_filter::TopicFilter;
use crate::compat::scripts::{Error, joined, warn_of_no_effect};

/// Print the records of topics.
#[derive(Debug, Parser)]
#[command(group = ArgGroup::new("topics").required(true))]
pub struct Options {
    /// Bootstrap brokers, separated by commas
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: String,
    /// The topic
    #[arg(long, group = "topics")]
    topic: Option<String>,
    /// A regular expression for the topics
    #[arg(long, alias = "whitelist", group = "topics", value_name = "REGEX")]
    include: Option<String>,
    /// Read only this partition
    #[arg(long, value_name = "N", conflicts_with = "include")]
    partition: Option<i32>,
    /// Where to start in --partition: a number, earliest or latest [default: latest]
    #[arg(long, requires = "partition", conflicts_with = "from_beginning", value_parser = start)]
    offset: Option<StartAt>,
    /// Start at the first record, unless the group has an offset
    #[arg(long)]
    from_beginning: bool,
    /// The consumer group, whose offsets are committed
    #[arg(long)]
    group: Option<String>,
    /// Stop after this many records
    #[arg(long, value_name = "N")]
    max_messages: Option<i64>,
    /// Stop when no record has arrived for this long
    #[arg(long, value_name = "MS")]
    timeout_ms: Option<i64>,
    /// read_uncommitted or read_committed
    #[arg(long, value_name = "LEVEL")]
    isolation_level: Option<String>,
    /// A consumer config such as auto.offset.reset=earliest; may be repeated
    #[arg(long, visible_alias = "consumer-property", value_name = "KEY=VALUE")]
    command_property: Vec<String>,
    /// A properties file with consumer configs, including TLS and SASL
    #[arg(long, visible_alias = "consumer.config", value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// Kafka's DefaultMessageFormatter, NoOpMessageFormatter or OffsetsMessageFormatter, by its class name
    #[arg(long, value_name = "CLASS")]
    formatter: Option<String>,
    /// print.key, print.value, print.timestamp, print.partition, print.offset, print.headers, key.separator,
    /// line.separator, headers.separator, null.literal or a deserializer; may be repeated
    #[arg(long, visible_alias = "property", value_name = "KEY=VALUE")]
    formatter_property: Vec<String>,
    /// A properties file with those keys
    #[arg(long, value_name = "FILE")]
    formatter_config: Option<PathBuf>,
    /// One of Kafka's deserializers for keys, by its class name
    #[arg(long, value_name = "CLASS")]
    key_deserializer: Option<String>,
    /// The same for values
    #[arg(long, value_name = "CLASS")]
    value_deserializer: Option<String>,
    /// Skip a record that cannot be deserialized
    #[arg(long)]
    pub skip_message_on_error: bool,
}

fn start(text: &str) -> Result<StartAt, &'static str> {
    match text.to_ascii_lowercase().as_str() {
        "earliest" => Ok(StartAt::Spec(OffsetSpec::Earliest)),
        "latest" => Ok(StartAt::Spec(OffsetSpec::Latest)),
        number => {
            let offset = number.parse().ok().filter(|offset| *offset >= 0);
            offset
                .map(|offset| StartAt::Offset(Offset(offset)))
                .ok_or("write it as earliest, latest or a number that is not negative")
        }
    }
}

impl Options {
    pub fn max_messages(&self) -> Option<u64> {
        self.max_messages.filter(|count| *count != -1).map(|count| count.max(0).unsigned_abs())
    }

    pub fn timeout(&self) -> Option<Duration> {
        self.timeout_ms.and_then(|count| count.try_into().ok()).map(millis)
    }

    pub fn formatter(&self) -> Result<Formatter, Error> {
        let flags = [("key", &self.key_deserializer), ("value", &self.value_deserializer)];
        let flags = flags
            .into_iter()
            .filter_map(|(part, class)| Some(format!("{part}.deserializer={}", class.as_ref()?)));
        let pairs: Vec<String> = flags.chain(self.formatter_property.iter().cloned()).collect();
        let mut settings = Settings::read(self.formatter_config.as_deref(), &pairs)?;
        let formatter = Formatter::read(self.formatter.as_deref(), &mut settings)?;
        settings.warn_of_unused(
            "it is not a property of the formatter; consumer configs go with --command-property",
        );
        Ok(formatter)
    }

    pub fn subscription(&self, env: Machine) -> Result<Subscription, Error> {
        let level = self.isolation_level.iter().map(|level| format!("isolation.level={level}"));
        let pairs: Vec<String> = self.command_property.iter().cloned().chain(level).collect();
        let mut settings = Settings::read(self.command_config.as_deref(), &pairs)?;
        settings.refuse("interceptor.classes", "Java classes cannot be loaded")?;

        let config = self.consumer_config(&mut settings, env.wall_clock())?;
        let group = self.group_id(&mut settings)?.map(|id| group_config(id, &mut settings)).transpose()?;
        let commits = settings.boolean("enable.auto.commit")?.unwrap_or(true) && group.is_some();
        let topic = self.topic.clone().unwrap_or_default();
        let desired = match (&self.include, self.partition) {
            (Some(pattern), _) => {
                let filter = TopicFilter::exact(pattern)?;
                Selection::Pattern(filter, settings.boolean("exclude.internal.topics")? == Some(false))
            }
            (_, Some(index)) => {
                let end = StartAt::Spec(if self.from_beginning {
                    OffsetSpec::Earliest
                } else {
                    OffsetSpec::Latest
                });
                Selection::Partition(
                    TopicPartition::new(topic, PartitionIndex(index)),
                    self.offset.unwrap_or(end),
                )
            }
            _ => Selection::Topic(topic),
        };

        let creates_topics = settings.boolean("allow.auto.create.topics")?;
        let has_id = settings.text("client.id").is_some();
        let client = settings.client(env, &self.bootstrap_server, |config| {
            config.auto_create_topics = creates_topics.unwrap_or(true);
            if !has_id {
                config.connection.client_id = "console-consumer".to_owned();
            }
        })?;

        settings.warn_of_unused(if group.is_some() {
            "this consumer does not have it"
        } else {
            "this consumer does not have it, or only with --group"
        });
        Ok(Subscription::new(client, desired, config, group, commits))
    }

    /// The group, which the flag, a property and the file may all name.
    fn group_id(&self, settings: &mut Settings) -> Result<Option<String>, Error> {
        let in_file = Settings::read(self.command_config.as_deref(), &[])?.text("group.id");
        let ids = [self.group.clone(), settings.text("group.id"), in_file].into_iter().flatten();
        let mut ids: BTreeSet<String> = ids.map(|id| id.trim().to_owned()).collect();
        if ids.len() > 1 {
            return Err(Error::usage(format!(
                "--group and group.id name different groups: {}",
                joined(ids, ", ")
            )));
        }

        if !ids.is_empty() && self.partition.is_some() {
            return Err(Error::usage("--partition cannot be used with a group; omit --group and group.id"));
        }
        Ok(ids.pop_first())
    }

    fn consumer_config(&self, settings: &mut Settings, now: TimestampMs) -> Result<ConsumerConfig, Error> {
        let start =
            settings.parsed(
                "auto.offset.reset",
                "earliest, latest or by_duration:PT1H",
                |text| match text {
                    "earliest" => Some(OffsetSpec::Earliest),
                    "latest" => Some(OffsetSpec::Latest),
                    _ => {
                        let millis = parse_duration(text.strip_prefix("by_duration:")?)
                            .filter(|millis| *millis >= 0)?;
                        Some(OffsetSpec::At(TimestampMs((now.0 - millis).max(0))))
                    }
                },
            )?;

        let start = match (start, self.from_beginning) {
            (None | Some(OffsetSpec::Earliest), true) => OffsetSpec::Earliest,
            (_, true) => {
                return Err(Error::usage(
                    "--from-beginning contradicts auto.offset.reset; remove one of them",
                ));
            }
            (start, false) => start.unwrap_or(OffsetSpec::Latest),
        };

        let isolation =
            settings.parsed("isolation.level", "read_uncommitted or read_committed", |text| match text {
                "read_uncommitted" => Some(IsolationLevel::ReadUncommitted),
                "read_committed" => Some(IsolationLevel::ReadCommitted),
                _ => None,
            })?;

        let default = FetcherConfig::default();
        let fetcher = FetcherConfig {
            isolation: isolation.unwrap_or_default(),
            reset: Some(start),
            wait_max: settings.millis("fetch.max.wait.ms")?.unwrap_or(default.wait_max),
            fetch_bytes_min: settings.number("fetch.min.bytes")?.unwrap_or(default.fetch_bytes_min),
            fetch_bytes_max: settings.number("fetch.max.bytes")?.unwrap_or(default.fetch_bytes_max),
            partition_bytes_max: settings
                .number("max.partition.fetch.bytes")?
                .unwrap_or(default.partition_bytes_max),
            check_crcs: settings.boolean("check.crcs")?.unwrap_or(true),
            ..default
        };
        let commit_interval =
            settings.millis("auto.commit.interval.ms")?.or(ConsumerConfig::default().commit_interval);
        Ok(ConsumerConfig { fetcher, start, commit_interval })
    }
}

fn group_config(id: String, settings: &mut Settings) -> Result<GroupConfig, Error> {
    let default = GroupConfig::new(id, Vec::new());
    if settings.text("group.protocol").is_some_and(|name| !name.trim().eq_ignore_ascii_case("classic")) {
        warn_of_no_effect(
            "group.protocol",
            "this consumer joins with the classic protocol, which both kinds of group accept",
        );
    }

    let mut assignors = Vec::new();
    for class in settings.text("partition.assignment.strategy").iter().flat_map(|list| list.split(',')) {
        match class.trim().rsplit('.').next() {
            Some("RangeAssignor") => assignors.push(Assignor::Range),
            Some("RoundRobinAssignor") => assignors.push(Assignor::RoundRobin),
            _ => {
                warn_of_no_effect(class.trim(), "this consumer has only RangeAssignor and RoundRobinAssignor")
            }
        }
    }

    Ok(GroupConfig {
        instance_id: settings.text("group.instance.id").map(|id| id.trim().to_owned()),
        session_timeout: settings.millis("session.timeout.ms")?.unwrap_or(default.session_timeout),
        rebalance_timeout: settings.millis("max.poll.interval.ms")?.unwrap_or(default.rebalance_timeout),
        heartbeat_interval: settings.millis("heartbeat.interval.ms")?.unwrap_or(default.heartbeat_interval),
        assignors: if assignors.is_empty() { default.assignors } else { assignors },
        ..default
    })
}
