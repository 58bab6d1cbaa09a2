//! `kafka-consumer-groups --reset-offsets`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use clap::Args;
use client::{Client, IsolationLevel, OffsetSpec};
use env::Env;
use env::machine::Machine;
use model::{ErrorCode, NodeId, Offset, TimestampMs, TopicPartition};

use super::plan_file::{self, Plan};
use super::{NAME_WIDTH, Options, listed_partitions, print_error, width_of};
use crate::compat::scripts::java::{Exception, name_order, parse_duration, partition_order};
use crate::compat::scripts::{Error, joined, print_line};
use crate::terminal::failure::note;
use crate::terminal::time::format_time;

/// The flags of `--reset-offsets`.
#[derive(Debug, Args)]
pub struct Reset {
    /// Reset all topics for which the group has offsets
    #[arg(long)]
    all_topics: bool,
    /// Only show the new offsets (the default)
    #[arg(long, conflicts_with = "execute")]
    pub dry_run: bool,
    /// Commit the new offsets
    #[arg(long)]
    execute: bool,
    /// Print the new offsets as CSV for --from-file
    #[arg(long)]
    export: bool,
    /// Reset to the first record
    #[arg(long, group = "target")]
    to_earliest: bool,
    /// Reset to the end
    #[arg(long, group = "target")]
    to_latest: bool,
    /// Keep the committed offsets
    #[arg(long, group = "target")]
    to_current: bool,
    /// Reset to an offset
    #[arg(long, group = "target", value_name = "OFFSET")]
    to_offset: Option<i64>,
    /// Reset to the first record at or after a time such as 2026-11-22T18:00:00.000; UTC unless it has an offset
    #[arg(long, group = "target", value_name = "TIME")]
    to_datetime: Option<String>,
    /// Reset to the first record of the last period such as PT1H or P2D
    #[arg(long, group = "target", value_name = "DURATION")]
    by_duration: Option<String>,
    /// Move the committed offsets by this many records; negative to go back
    #[arg(long, group = "target", value_name = "N")]
    shift_by: Option<i64>,
    /// Reset to the offsets in a file written by --export
    #[arg(long, group = "target", value_name = "FILE")]
    from_file: Option<PathBuf>,
}

type Offsets = BTreeMap<TopicPartition, Offset>;

enum Target {
    Spec(OffsetSpec),
    Current,
    Offset(Offset),
    ShiftBy(i64),
    File(Plan),
}

impl Reset {
    pub fn given_flags(&self) -> impl Iterator<Item = &'static str> {
        let flags = [
            (self.all_topics, "--all-topics"),
            (self.dry_run, "--dry-run"),
            (self.execute, "--execute"),
            (self.export, "--export"),
            (self.to_earliest, "--to-earliest"),
            (self.to_latest, "--to-latest"),
            (self.to_current, "--to-current"),
            (self.to_offset.is_some(), "--to-offset"),
            (self.to_datetime.is_some(), "--to-datetime"),
            (self.by_duration.is_some(), "--by-duration"),
            (self.shift_by.is_some(), "--shift-by"),
            (self.from_file.is_some(), "--from-file"),
        ];
        flags.into_iter().filter_map(|(is_given, flag)| is_given.then_some(flag))
    }

    fn target(&self, now: TimestampMs, only_group: Option<&str>) -> Result<Target, Error> {
        let at = |time: TimestampMs| {
            note(&format!("resetting to the first record at or after {}", format_time(time)));
            Target::Spec(OffsetSpec::At(time))
        };
        if let Some(text) = &self.to_datetime {
            let invalid = || {
                Error::failed(format!("--to-datetime {text} is not a time such as 2026-11-22T18:00:00.000"))
            };
            return parse_datetime(text).map(at).ok_or_else(invalid);
        }

        if let Some(text) = &self.by_duration {
            let invalid =
                || Error::failed(format!("--by-duration {text} is not a duration such as PT1H or P2DT30M"));
            return parse_duration(text)
                .map(|millis| at(TimestampMs(now.0.saturating_sub(millis).max(0))))
                .ok_or_else(invalid);
        }

        if let Some(path) = &self.from_file {
            let plan = crate::operations::reassignment::file::read_text(path)
                .and_then(|text| plan_file::parse(&text, only_group));
            return plan
                .map(Target::File)
                .map_err(|reason| Error::failed(format!("{}: {reason}", path.display())));
        }

        match (self.to_offset, self.shift_by) {
            (Some(offset), _) => Ok(Target::Offset(Offset(offset))),
            (_, Some(count)) => Ok(Target::ShiftBy(count)),
            _ if self.to_earliest => Ok(Target::Spec(OffsetSpec::Earliest)),
            _ if self.to_latest => Ok(Target::Spec(OffsetSpec::Latest)),
            _ if self.to_current => Ok(Target::Current),
            _ => Err(Error::usage(
                "--reset-offsets needs one of --to-earliest, --to-latest, --to-current, --to-offset, --to-datetime, \
                 --by-duration, --shift-by and --from-file",
            )),
        }
    }
}

/// A date and a time of day, in UTC unless it has an offset. Unlike Java, it does not carry February 31 into March.
fn parse_datetime(text: &str) -> Option<TimestampMs> {
    let (_, clock) = text.split_once('T')?;
    let zone = if clock.contains(['Z', '+', '-']) { "" } else { "Z" };
    let time: jiff::Timestamp = format!("{text}{zone}").parse().ok()?;
    Some(TimestampMs(time.as_millisecond())).filter(|time| time.0 >= 0)
}

pub async fn run(client: &Client<Machine>, options: &Options, groups: Vec<String>) -> Result<(), Error> {
    let reset = &options.reset;
    let only_group = options.group.first().filter(|_| options.group.len() == 1).map(String::as_str);
    if !reset.all_topics && options.topic.is_empty() && reset.from_file.is_none() {
        return Err(Error::usage("--reset-offsets needs --topic or --all-topics"));
    }
    if !options.topic.is_empty() && (reset.all_topics || reset.from_file.is_some()) {
        let other = if reset.from_file.is_some() { "--from-file" } else { "--all-topics" };
        crate::compat::scripts::warn_of_no_effect("--topic", &format!("{other} selects the partitions"));
    }

    let target = reset.target(client.env().wall_clock(), only_group)?;
    let groups = name_order(groups, String::as_str);
    let mut rows: Vec<(&String, TopicPartition, Offset)> = Vec::new();
    for (group, (_, described)) in groups.iter().zip(client.describe_groups(&groups).await) {
        match described {
            Err(error) if error.code() != Some(ErrorCode::GroupIdNotFound) => return Err(error.into()),
            Ok(described) if !matches!(described.state.as_str(), "Empty" | "Dead") => {
                let state = described.state;
                print_error(&format!(
                    "Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}."
                ));
                continue;
            }
            _ => {}
        }

        let offsets = new_offsets(client, options, group, &target).await?;
        if reset.execute && !offsets.is_empty() {
            let commits =
                offsets.iter().map(|(partition, offset)| (partition.clone(), (*offset).into())).collect();
            client.commit_offsets(group, &commits).await.into_iter().try_for_each(|(_, outcome)| outcome)?;
        }

        rows.extend(
            partition_order(offsets).into_iter().map(|(partition, offset)| (group, partition, offset)),
        );
    }

    if reset.export {
        let line = |(group, partition, offset): &(&String, TopicPartition, Offset)| {
            plan_file::line(only_group.is_none().then_some(group.as_str()), partition, *offset)
        };
        print_line(&rows.iter().map(line).collect::<String>());
    } else {
        print_line(&table(&groups, &rows));
    }

    if !reset.execute && !reset.dry_run {
        note("nothing was changed; add --execute to reset the offsets");
    }
    Ok(())
}

fn table(groups: &[String], rows: &[(&String, TopicPartition, Offset)]) -> String {
    if groups.is_empty() {
        return String::new();
    }

    let group_width = width_of(groups.iter().map(String::as_str), NAME_WIDTH);
    let topic_width = width_of(rows.iter().map(|(_, partition, _)| partition.topic.as_str()), NAME_WIDTH);
    let line = |group: &str, topic: &str, index: &str, offset: &str| {
        format!("\n{group:group_width$} {topic:topic_width$} {index:10} {offset}")
    };
    let rows = rows.iter().map(|(group, partition, offset)| {
        line(group, &partition.topic, &partition.partition.to_string(), &offset.to_string())
    });
    line("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET") + &rows.collect::<String>()
}

async fn new_offsets(
    client: &Client<Machine>,
    options: &Options,
    group: &str,
    target: &Target,
) -> Result<Offsets, Error> {
    let committed = client.fetch_offsets(group, None).await?;
    let mut partitions: BTreeSet<TopicPartition> = BTreeSet::new();
    match target {
        Target::File(plan) if !plan.contains_key(group) => {
            print_error(&format!("No reset plan for group {group} found."))
        }
        Target::File(plan) => partitions.extend(plan[group].keys().cloned()),
        _ if options.reset.all_topics => partitions.extend(committed.keys().cloned()),
        _ => {
            for value in &options.topic {
                partitions.extend(match listed_partitions(value)? {
                    Some(listed) => listed,
                    None => client
                        .topic(value)
                        .await
                        .map_err(|error| Error::Failed(Exception::from(&error).message))?
                        .partitions
                        .iter()
                        .map(|known| TopicPartition::new(value, known.index))
                        .collect(),
                });
            }
        }
    }

    require_leaders(client, &partitions).await?;
    let starts = look_up(client, &partitions, OffsetSpec::Earliest).await?;
    let ends = look_up(client, &partitions, OffsetSpec::Latest).await?;
    let found = match target {
        Target::Spec(spec) => look_up(client, &partitions, *spec).await?,
        _ => Offsets::new(),
    };

    let mut offsets = Offsets::new();
    for (partition, end) in partition_order(ends) {
        let current = committed.get(&partition).map(|commit| commit.offset);
        let within_log = |desired: Offset| {
            let offset = desired.min(end).max(starts.get(&partition).copied().unwrap_or_default());
            if offset != desired {
                note(&format!("warning: offset {desired} is outside partition {partition}; using {offset}"));
            }
            offset
        };

        let offset = match target {
            Target::Current => current.unwrap_or(end),
            Target::Offset(offset) => within_log(*offset),
            Target::File(plan) => within_log(plan[group][&partition]),
            Target::ShiftBy(count) => {
                let missing = || Error::usage(format!("cannot shift partition {partition}: group {group} has no offset in it"));
                within_log(Offset(current.ok_or_else(missing)?.0.saturating_add(*count)))
            }
            Target::Spec(_) => found.get(&partition).copied().unwrap_or_else(|| {
                let TopicPartition { topic, partition } = &partition;
                print_line(&format!("\nWarn: Partition {partition} from topic {topic} is empty. Falling back to latest known offset."));
                end
            }),
        };
        offsets.insert(partition, offset);
    }
    Ok(offsets)
}

async fn require_leaders(
    client: &Client<Machine>,
    partitions: &BTreeSet<TopicPartition>,
) -> Result<(), Error> {
    let mut missing = Vec::new();
    let mut leaderless = Vec::new();
    for partition in partitions {
        match client.topic(&partition.topic).await?.partition(partition.partition) {
            None => missing.push(partition),
            Some(known) if known.leader == NodeId::NONE => leaderless.push(partition),
            Some(_) => {}
        }
    }

    for (partitions, problem) in [(missing, "do not exist"), (leaderless, "have no leader")] {
        if !partitions.is_empty() {
            return Err(Error::failed(format!("The partitions \"{}\" {problem}", joined(partitions, ","))));
        }
    }
    Ok(())
}

/// The offsets of the partitions that have one for `spec`.
async fn look_up(
    client: &Client<Machine>,
    partitions: &BTreeSet<TopicPartition>,
    spec: OffsetSpec,
) -> Result<Offsets, Error> {
    let desired = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
    let mut offsets = Offsets::new();
    for (partition, listed) in client.list_offsets(&desired, IsolationLevel::ReadUncommitted).await {
        offsets.extend(listed?.offset.map(|offset| (partition, offset)));
    }
    Ok(offsets)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_understood_or_refused() {
        for text in [
            "2026-11-22T18:30:00.000",
            "2026-11-22T18:30:00.000Z",
            "2026-11-22T19:30:00.000+01",
            "2026-11-22T13:30:00.000-0500",
            "2026-11-22T18:30:00",
        ] {
            assert_eq!(parse_datetime(text), Some(TimestampMs(1_795_372_200_000)), "{text}");
        }
        for text in ["1795372200", "2026-11-22", "2026-02-31T00:00:00.000", "1969-01-01T00:00:00.000"] {
            assert_eq!(parse_datetime(text), None, "{text}");
        }
    }
}
