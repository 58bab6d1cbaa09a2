//! `kafka-get-offsets`.

use std::collections::BTreeMap;
use std::ops::Range;

use clap::Parser;
use client::{IsolationLevel, OffsetSpec};
use env::machine::Machine;
use model::{NodeId, TimestampMs, TopicPartition};

use super::connection::Bootstrap;
use super::topic_filter::TopicFilter;
use super::{Error, print};
use crate::terminal::failure::note;
use crate::terminal::time::format_time;

/// Print an offset of each partition, as TOPIC:PARTITION:OFFSET.
#[derive(Debug, Parser)]
#[command(mut_arg("bootstrap_server", |arg| arg.alias("broker-list")))]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// A regular expression for the topics [default: all]
    #[arg(long)]
    topic: Option<String>,
    /// Partition numbers, separated by commas [default: all]
    #[arg(long, value_name = "LIST")]
    partitions: Option<String>,
    /// Patterns such as orders:0,payments.*:1-3,:2- ; a range excludes its end
    #[arg(long, value_name = "LIST", conflicts_with_all = ["topic", "partitions"])]
    topic_partitions: Option<String>,
    /// latest (-1), earliest (-2), max-timestamp (-3), earliest-local (-4), latest-tiered (-5),
    /// earliest-pending-upload (-6), or milliseconds since 1970
    #[arg(long, default_value = "latest", value_parser = offset_spec)]
    time: OffsetSpec,
    /// Leave out internal topics
    #[arg(long)]
    exclude_internal_topics: bool,
}

/// Topics, and the partitions of them that are selected.
type Rule = (TopicFilter, Vec<Range<i32>>);

const ALL_PARTITIONS: Range<i32> = 0..i32::MAX;

fn offset_spec(text: &str) -> Result<OffsetSpec, &'static str> {
    Ok(match text {
        "latest" | "-1" => OffsetSpec::Latest,
        "earliest" | "-2" => OffsetSpec::Earliest,
        "max-timestamp" | "-3" => OffsetSpec::MaxTimestamp,
        "earliest-local" | "-4" => OffsetSpec::EarliestLocal,
        "latest-tiered" | "-5" => OffsetSpec::LatestTiered,
        "earliest-pending-upload" | "-6" => OffsetSpec::At(TimestampMs(-6)),
        _ => {
            let millis = text.parse().ok().filter(|millis| *millis >= 0);
            OffsetSpec::At(TimestampMs(
                millis.ok_or("write it as latest, earliest or milliseconds since 1970")?,
            ))
        }
    })
}

impl Options {
    fn rules(&self) -> Result<Vec<Rule>, Error> {
        if let Some(list) = &self.topic_partitions {
            return list.split(',').filter(|text| !text.is_empty() || list.is_empty()).map(rule).collect();
        }
        let partitions = match self.partitions.as_deref().unwrap_or_default() {
            "" => Some(vec![ALL_PARTITIONS]),
            list => list.split_terminator(',').map(single).collect(),
        };
        let partitions =
            partitions.ok_or_else(|| Error::usage("--partitions must be numbers separated by commas"))?;
        Ok(vec![(TopicFilter::from_list(self.topic.as_deref().unwrap_or(".*"))?, partitions)])
    }
}

fn single(index: &str) -> Option<Range<i32>> {
    index.parse::<i32>().ok().map(|index| index..index.saturating_add(1))
}

fn rule(text: &str) -> Result<Rule, Error> {
    let (topic, partitions) = text.split_once(':').unwrap_or((text, ""));
    let bound = |text: &str, default| {
        if text.is_empty() { Some(default) } else { text.parse().ok().filter(|index| *index >= 0) }
    };
    let range = match partitions.split_once('-') {
        Some((from, to)) => bound(from, 0).zip(bound(to, i32::MAX)).map(|(from, to)| from..to),
        None if partitions.is_empty() => Some(ALL_PARTITIONS),
        None => single(partitions),
    };
    let range = range.ok_or_else(|| {
        Error::usage(format!("--topic-partitions: write '{text}' as TOPIC, TOPIC:1 or TOPIC:1-3"))
    })?;
    Ok((TopicFilter::from_list(if topic.is_empty() { ".*" } else { topic })?, vec![range]))
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    let rules = options.rules()?;
    let client = options.bootstrap.client(env)?;
    if let OffsetSpec::At(time @ TimestampMs(1..)) = options.time {
        note(&format!("--time {} is {}", time.0, format_time(time)));
    }

    let metadata = client.all_topics().await?;
    let mut desired = BTreeMap::new();
    let mut has_match = false;
    for topic in
        metadata.topics.values().filter(|topic| !(options.exclude_internal_topics && topic.is_internal))
    {
        for (filter, ranges) in &rules {
            if !filter.matches(&topic.name)? {
                continue;
            }
            for known in topic
                .partitions
                .iter()
                .filter(|known| ranges.iter().any(|range| range.contains(&known.index.0)))
            {
                let partition = TopicPartition::new(&topic.name, known.index);
                has_match = true;
                if known.leader == NodeId::NONE {
                    note(&format!("warning: skipping partition {partition}, which has no leader"));
                } else {
                    desired.insert(partition, options.time);
                }
            }
        }
    }

    if !has_match {
        return Err(Error::failed("no partition matches; kafka-topics --list shows the topics"));
    }

    let mut lines = BTreeMap::new();
    for (partition, outcome) in client.list_offsets(&desired, IsolationLevel::ReadUncommitted).await {
        match outcome.map(|listed| listed.offset) {
            Ok(Some(offset)) => {
                lines.insert(
                    partition.to_string(),
                    format!("{}:{}:{offset}\n", partition.topic, partition.partition),
                );
            }
            Ok(None) => {}
            Err(error) => note(&format!("warning: skipping partition {partition}: {error}")),
        }
    }

    print(&lines.into_values().collect::<String>());
    Ok(())
}
