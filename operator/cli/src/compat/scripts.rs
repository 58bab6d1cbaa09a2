//! Apache Kafka's scripts. Called through a link such as `kafka-topics.sh`, the program takes that script's flags and
//! prints what it prints.
//!
//! Standard output and exit codes are an interface that runbooks depend on, so their wording is Kafka's. Standard error
//! is in Ottla's own words.

mod acls;
mod api_versions;
mod arguments;
mod cluster;
mod configs;
mod connection;
mod consumer;
mod cub;
mod delegation_tokens;
mod delete_records;
mod error;
mod get_offsets;
mod groups;
mod java;
mod producer;
mod quorum;
mod reassign;
mod run_class;
mod server_start;
mod server_stop;
mod storage;
mod topic_filter;
mod topics;

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use env::machine::Machine;

use crate::terminal::failure::note;
use error::{Error, Report};

/// The release of Apache Kafka whose scripts these are.
const KAFKA_VERSION: &str = "4.4.0";

/// The scripts whose work `ottla perf` does, with other flags.
pub const PERF_SCRIPTS: [&str; 3] =
    ["kafka-producer-perf-test", "kafka-consumer-perf-test", "kafka-e2e-latency"];

/// Runs a script with its name and arguments.
type Main = fn(&'static str, Vec<OsString>) -> u8;

/// The scripts, without `.sh`.
pub const SCRIPTS: [(&str, Main); 17] = [
    ("kafka-acls", |name, args| main(name, args, Report::Acls, acls::run)),
    ("kafka-broker-api-versions", |name, args| main(name, args, Report::Stderr, api_versions::run)),
    ("kafka-cluster", |name, args| main(name, args, Report::Stderr, cluster::run)),
    ("kafka-configs", |name, args| main(name, args, Report::Stderr, configs::run)),
    ("kafka-console-consumer", |name, args| main(name, args, Report::Stderr, consumer::run)),
    ("kafka-console-producer", |name, args| main(name, args, Report::Stderr, producer::run)),
    ("kafka-consumer-groups", |name, args| main(name, args, Report::ConsumerGroups, groups::run)),
    ("kafka-delegation-tokens", |name, args| main(name, args, Report::Stderr, delegation_tokens::run)),
    ("kafka-delete-records", |name, args| main(name, args, Report::Stderr, delete_records::run)),
    ("kafka-get-offsets", |name, args| main(name, args, Report::Stderr, get_offsets::run)),
    ("kafka-metadata-quorum", |name, args| main(name, args, Report::Stderr, quorum::run)),
    ("kafka-reassign-partitions", |name, args| main(name, args, Report::Reassign, reassign::run)),
    ("kafka-run-class", |name, args| {
        run_class::run(args).unwrap_or_else(|error| Report::Stderr.print(name, error))
    }),
    ("kafka-server-start", |name, args| {
        let result = arguments::parse(name, args).and_then(|options| server_start::run(name, options));
        result.map_or_else(|error| Report::Stderr.print(name, error), |()| 0)
    }),
    ("kafka-server-stop", |name, args| {
        let options =
            if args.is_empty() { Ok(server_stop::Options::default()) } else { arguments::parse(name, args) };
        options.and_then(server_stop::run).map_or_else(|error| Report::Stderr.print(name, error), |()| 0)
    }),
    ("kafka-storage", |name, args| main(name, args, Report::Stderr, storage::run)),
    ("kafka-topics", |name, args| main(name, args, Report::Topics, topics::run)),
];

/// Runs the script by whose name the program was called, if any.
pub fn run_if_invoked() -> Option<ExitCode> {
    let mut arguments = std::env::args_os();
    let program = arguments.next()?;
    let name = Path::new(&program).file_name()?.to_str()?;
    let name = name.strip_suffix(".sh").unwrap_or(name);
    if let Some((name, main)) = SCRIPTS.iter().find(|(known, _)| *known == name) {
        return Some(ExitCode::from(main(name, arguments.collect())));
    }

    // These are not Apache Kafka's, so only the container image has links for them.
    if let Some(name) = ["cub", "ub"].into_iter().find(|known| *known == name) {
        return Some(ExitCode::from(main(name, arguments.collect(), Report::Stderr, cub::run)));
    }

    let help = if PERF_SCRIPTS.contains(&name) { "ottla perf --help" } else { "ottla --help" };
    let known = SCRIPTS.map(|(name, _)| name).join(", ");
    name.starts_with("kafka-").then(|| {
        note(&format!("{name}: Ottla does not provide this script, only {known}; see {help}"));
        ExitCode::FAILURE
    })
}

/// Parses the options, runs the script, and reports its error as Kafka's script does.
fn main<O, F>(name: &'static str, args: Vec<OsString>, report: Report, run: fn(Machine, O) -> F) -> u8
where
    O: clap::Parser,
    F: Future<Output = Result<(), Error>> + Send + 'static,
{
    let result = arguments::parse(name, args).and_then(|options| {
        let result = env::machine::run(crate::operations::programs::WORKER_THREADS, |env| run(env, options));
        result.unwrap_or_else(|error| Err(Error::failed(format!("cannot start the runtime: {error}"))))
    });
    result.map_or_else(|error| report.print(name, error), |()| 0)
}

/// Writes to standard output. As in Java, a failure does not stop the script, which may be half-way through a change.
fn print(text: &str) {
    if let Err(failure) = crate::terminal::output::write(text) {
        crate::terminal::failure::print(&failure);
    }
}

/// [`print`] with a line end.
fn print_line(text: &str) {
    print(&format!("{text}\n"));
}

/// Joins items with `separator`.
fn joined<T: std::fmt::Display>(items: impl IntoIterator<Item = T>, separator: &str) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(separator)
}

/// Names a flag or property that is accepted but changes nothing.
fn warn_of_no_effect(what: &str, reason: &str) {
    note(&format!("warning: {what} has no effect: {reason}"));
}
