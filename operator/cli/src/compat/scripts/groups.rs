//! `kafka-consumer-groups`.

mod delete;
mod describe;
mod plan_file;
mod reset;

use clap::{ArgGroup, Parser};
use client::{Client, ListedGroup};
use env::machine::Machine;
use model::{PartitionIndex, TopicPartition};

use super::connection::{Bootstrap, millis};
use super::java::name_order;
use super::{Error, print, print_line, warn_of_no_effect};

const STATES: [&str; 7] =
    ["PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling"];
const TYPES: [&str; 2] = ["Classic", "Consumer"];
/// The least width of a column of names.
const NAME_WIDTH: usize = 15;

/// List, describe or delete consumer groups, and reset or delete their offsets.
///
/// As in Apache Kafka, the exit code is 0 even if the cluster rejects the request; look for a line that starts with Error.
#[derive(Debug, Parser)]
#[command(group = ArgGroup::new("action").required(true), group = ArgGroup::new("groups"))]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// List the groups
    #[arg(long, group = "action", conflicts_with_all = ["group", "topic"])]
    list: bool,
    /// Show the offsets and lag, the members or the state of groups
    #[arg(long, group = "action", requires = "groups", conflicts_with = "topic")]
    describe: bool,
    /// Delete groups that have no members
    #[arg(long, group = "action", requires = "groups", conflicts_with = "topic")]
    delete: bool,
    /// Show new offsets for groups that have no members, and commit them with --execute
    #[arg(long, group = "action", requires = "groups")]
    reset_offsets: bool,
    /// Delete a group's offsets of some topics
    #[arg(long, group = "action", requires = "group", requires = "topic")]
    delete_offsets: bool,
    /// Check a regular expression for a subscription
    #[arg(long, group = "action", value_name = "REGEX")]
    validate_regex: Option<String>,
    /// A group; may be repeated
    #[arg(long, group = "groups")]
    group: Vec<String>,
    /// All groups
    #[arg(long, group = "groups")]
    all_groups: bool,
    /// A topic, or some of its partitions as orders:0,2; may be repeated
    #[arg(long)]
    topic: Vec<String>,
    /// With --describe: show the offsets and lag (the default)
    #[arg(long, conflicts_with_all = ["members", "state"])]
    offsets: bool,
    /// With --describe: show the members
    #[arg(long, conflicts_with = "state")]
    members: bool,
    /// With --describe: show the state. With --list: show it, and list only these states
    #[arg(long, value_name = "LIST", num_args = 0..=1, default_missing_value = "")]
    state: Option<String>,
    /// With --list: show the type, and list only these types (classic, consumer)
    #[arg(long = "type", value_name = "LIST", num_args = 0..=1, default_missing_value = "")]
    kind: Option<String>,
    /// With --describe: show epochs and assignments too
    #[arg(long)]
    verbose: bool,
    #[command(flatten)]
    reset: reset::Reset,
    /// The timeout of each call to the cluster
    #[arg(long, value_name = "MS", default_value_t = 30_000)]
    timeout: u64,
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    options.check()?;
    if let Some(pattern) = &options.validate_regex {
        print_line(&match regex::Regex::new(pattern) {
            Ok(_) => format!("The regular expression `{pattern}` is valid."),
            Err(error) => {
                let reason = error.to_string();
                let reason = reason.lines().last().unwrap_or_default().trim_start_matches("error: ");
                format!("The regular expression `{pattern}` is invalid: {reason}.")
            }
        });
        return Ok(());
    }

    let client = options.bootstrap.client_with(env, |config| {
        config.deadline = millis(options.timeout);
        config.request_timeout = config.request_timeout.min(config.deadline);
    })?;
    if options.list {
        return list(&client, &options).await;
    }

    let groups = if options.all_groups {
        consumer_groups(&client).await?.into_iter().map(|group| group.id).collect()
    } else {
        crate::terminal::precheck::distinct(&options.group)
    };
    if options.describe {
        describe::run(&client, &options, groups).await
    } else if options.reset_offsets {
        reset::run(&client, &options, groups).await
    } else if options.delete {
        delete::groups(&client, groups).await;
        Ok(())
    } else {
        delete::offsets(&client, &options.group[0], &options.topic).await
    }
}

impl Options {
    fn check(&self) -> Result<(), Error> {
        let has_states = self.state.as_ref().is_some_and(|states| !states.is_empty());
        for (is_wrong, message) in [
            (
                (self.offsets || self.members || self.verbose) && !self.describe,
                "--offsets, --members and --verbose need --describe",
            ),
            (self.state.is_some() && !self.describe && !self.list, "--state needs --describe or --list"),
            (has_states && self.describe, "--state takes no value with --describe"),
            (self.kind.is_some() && !self.list, "--type needs --list"),
            (self.delete_offsets && self.group.len() != 1, "--delete-offsets takes one --group"),
            // Apache Kafka ignores the flag, and deletes.
            (
                self.reset.dry_run && (self.delete || self.delete_offsets),
                "--dry-run applies only to --reset-offsets; nothing was deleted",
            ),
        ] {
            if is_wrong {
                return Err(Error::usage(message));
            }
        }

        if !self.reset_offsets {
            self.reset
                .given_flags()
                .for_each(|flag| warn_of_no_effect(flag, "it applies only to --reset-offsets"));
        }
        Ok(())
    }
}

/// The groups of consumers, which leaves out those of Kafka Connect and others.
async fn consumer_groups(client: &Client<Machine>) -> Result<Vec<ListedGroup>, Error> {
    let mut groups = client.list_groups(&[], &[]).await?;
    groups.retain(|group| matches!(group.protocol_type.as_str(), "" | "consumer"));
    Ok(name_order(groups, |group| &group.id))
}

async fn list(client: &Client<Machine>, options: &Options) -> Result<(), Error> {
    let states = chosen("--state", &options.state, &STATES)?;
    let types = chosen("--type", &options.kind, &TYPES)?;
    let mut groups = consumer_groups(client).await?;
    if options.state.is_none() && options.kind.is_none() {
        print(&groups.iter().map(|group| format!("{}\n", group.id)).collect::<String>());
        return Ok(());
    }

    let is_among = |names: &[&str], name: &str| {
        names.is_empty() || names.iter().any(|known| known.eq_ignore_ascii_case(name))
    };
    groups.retain(|group| is_among(&states, &group.state) && is_among(&types, &group.kind));

    let width = width_of(groups.iter().map(|group| group.id.as_str()), NAME_WIDTH) + 10;
    let line = |id: &str, kind: &str, state: &str| {
        let cell = |flag: &Option<String>, text: &str| {
            flag.as_ref().map(|_| format!(" {text:20}")).unwrap_or_default()
        };
        format!("{id:width$}{}{}\n", cell(&options.kind, kind), cell(&options.state, state))
    };

    let named = |names: &[&'static str], name: &str| {
        names.iter().copied().find(|known| known.eq_ignore_ascii_case(name)).unwrap_or("Unknown")
    };
    let rows =
        groups.iter().map(|group| line(&group.id, named(&TYPES, &group.kind), named(&STATES, &group.state)));
    print(&(line("GROUP", "TYPE", "STATE") + &rows.collect::<String>()));
    Ok(())
}

/// The `known` names in the value of a flag.
fn chosen(flag: &str, list: &Option<String>, known: &[&'static str]) -> Result<Vec<&'static str>, Error> {
    let find = |name: &str| {
        let found = known.iter().copied().find(|known| known.eq_ignore_ascii_case(name.trim()));
        found.ok_or_else(|| Error::usage(format!("{flag}: '{name}' is not one of {}", known.join(", "))))
    };
    list.iter().flat_map(|list| list.split_terminator(',')).map(find).collect()
}

/// The width of a column.
fn width_of<'a>(cells: impl IntoIterator<Item = &'a str>, least: usize) -> usize {
    cells.into_iter().map(|cell| cell.chars().count()).fold(least, usize::max)
}

fn print_error(message: &str) {
    print_line(&format!("\nError: {message}"));
}

/// The partitions that a value of `--topic` lists; `None` if it names a whole topic.
fn listed_partitions(value: &str) -> Result<Option<Vec<TopicPartition>>, Error> {
    let Some((topic, indexes)) = value.split_once(':') else { return Ok(None) };
    let partition = |index: &str| Some(TopicPartition::new(topic, PartitionIndex(index.parse().ok()?)));
    let partitions: Option<Vec<TopicPartition>> = indexes.split(',').map(partition).collect();
    partitions
        .map(Some)
        .ok_or_else(|| Error::usage(format!("--topic: write '{value}' as TOPIC or TOPIC:0,1,2")))
}
