//! The command line and the exit codes of `ottla-broker`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use clap::Parser;
use process::LogOptions;

use crate::exit::FatalError;
use crate::run::{Options, run};

/// A Kafka-compatible broker and controller.
///
/// Runs until SIGTERM, SIGINT or SIGHUP. Exit codes: 0 clean shutdown; 2 invalid command line; 10 invalid configuration; 11
/// address in use; 12 log directory of another cluster or node; 13 log directory not formatted; 14 feature level not
/// supported; 15 log directory not writable; 16 log directory in use; 17 metadata unreadable; 20 failed while running; 1
/// any other error.
#[derive(Debug, Parser)]
#[command(version)]
struct Arguments {
    /// The configuration file, in Kafka's format.
    #[arg(value_name = "server.properties")]
    properties: PathBuf,
    /// Sets a key, overriding the file.
    #[arg(long = "override", value_name = "KEY=VALUE", value_parser = key_and_value)]
    overrides: Vec<(String, String)>,
    /// Shuts down at the end of standard input, so that the broker does not outlive its parent process.
    #[arg(long)]
    stop_on_stdin_eof: bool,
    #[command(flatten)]
    log: LogOptions,
    /// The number of threads that handle requests. Defaults to the number of CPUs, or fewer under a low memory limit.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    worker_threads: Option<u16>,
}

fn key_and_value(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("must be KEY=VALUE")?;
    Ok((key.trim().to_owned(), value.to_owned()))
}

/// Runs the program with this process's arguments.
pub fn main() -> ExitCode {
    let started = Instant::now();
    process::abort_on_panic();
    let arguments = Arguments::parse();
    match start(arguments, started) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            #[expect(clippy::print_stderr, reason = "prints the fatal error")]
            {
                eprintln!("ottla-broker: {failure}");
            }
            // Kafka's script has one exit code for all errors.
            let is_kafkas_script = std::env::args_os()
                .next()
                .is_some_and(|name| Path::new(&name).starts_with("kafka-server-start"));
            ExitCode::from(if is_kafkas_script { 1 } else { failure.code as u8 })
        }
    }
}

fn start(arguments: Arguments, started: Instant) -> Result<(), FatalError> {
    let log_filter = arguments
        .log
        .start_adjustable()
        .map_err(|error| FatalError::new(crate::exit::ExitCode::Usage, format_args!("{error:#}")))?;
    run(Options {
        properties: arguments.properties,
        overrides: arguments.overrides,
        stop_on_stdin_eof: arguments.stop_on_stdin_eof,
        worker_threads: arguments.worker_threads.map(usize::from),
        log_filter,
        started,
    })
}
