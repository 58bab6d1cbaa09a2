//! `ottla`: the command line for a cluster and for a node's files.
//!
//! Data goes to standard output and everything else to standard error. An error is one line, with a command to try next
//! if one helps. The exit codes are 0 success, 1 error, 2 usage, 3 different or unhealthy, 124 timeout.

mod acls;
mod announce;
mod base64;
#[cfg(feature = "review")]
mod check;
mod clients;
#[cfg(test)]
mod commands_page;
mod configs;
mod confirm;
mod connect;
#[cfg(feature = "connectors")]
mod connectors;
#[cfg(feature = "console")]
mod console;
mod consume;
mod demo;
mod down;
#[cfg(feature = "dump-log")]
mod dump_log;
mod elect;
mod escapes;
mod example;
mod export;
mod failure;
mod features;
mod foreign;
mod groups;
mod hints;
#[cfg(feature = "import")]
mod import;
mod invocation;
mod kubectl;
mod log_range;
mod login;
mod manifest_files;
mod mirror;
mod nodes;
mod omitted;
mod output;
mod overview;
mod partition_health;
#[cfg(feature = "perf")]
mod perf;
mod plan;
mod port_forwards;
mod precheck;
mod produce;
mod profiles;
mod programs;
mod quorum;
mod quotas;
mod reassign;
#[cfg(feature = "schemas")]
mod registry;
#[cfg(feature = "report")]
mod report;
mod reset_offsets;
mod restart;
mod scripts;
mod size;
#[cfg(any(feature = "broker", feature = "import"))]
mod start;
mod status;
mod storage_command;
#[cfg(feature = "schemas")]
mod subjects;
#[cfg(feature = "remote")]
mod tiered;
mod time;
mod tokens;
mod topics;
mod transactions;
mod up;
mod users;
mod whoami;

use std::io::Write;
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use env::machine::Machine;
use local::shell;

use failure::{CommandError, CommandResult};

/// One thread for the network, and one for other work.
const WORKER_THREADS: usize = 2;

/// Run Kafka on this machine, and work with any Kafka cluster.
#[derive(Debug, Parser)]
#[command(name = "ottla", version, max_term_width = 110, arg_required_else_help = true)]
#[command(after_help = "Examples:
  ottla up -d
  ottla topics create orders --partitions 6
  echo '42:{\"total\":9}' | ottla produce orders --key-separator :
  ottla consume orders --from-beginning --exit-at-end
  ottla groups describe billing
  ottla nodes list
  ottla status

Environment: OTTLA_BOOTSTRAP sets the default --bootstrap-server, OTTLA_COMMAND_CONFIG the default --command-config,
OTTLA_SCHEMA_REGISTRY the default --schema-registry, OTTLA_PROFILE the default --profile.
Exit codes: 0 success, 1 error, 2 usage, 3 different or unhealthy, 124 timeout.")]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    #[command(subcommand)]
    Topics(topics::Topics),
    Produce(produce::Produce),
    Consume(consume::Consume),
    #[command(subcommand)]
    #[cfg(feature = "schemas")]
    Schemas(subjects::Schemas),
    #[command(subcommand)]
    Groups(groups::Groups),
    #[command(subcommand)]
    Transactions(transactions::Transactions),
    #[command(subcommand)]
    Configs(configs::Configs),
    #[command(subcommand)]
    Users(users::Users),
    #[command(subcommand)]
    Acls(acls::Acls),
    #[command(subcommand)]
    Quotas(quotas::Quotas),
    #[command(subcommand)]
    Tokens(tokens::Tokens),
    Clients(clients::ListClients),
    Whoami(whoami::Whoami),
    #[command(subcommand)]
    Nodes(nodes::Nodes),
    Elect(elect::Elect),
    #[command(subcommand)]
    Reassign(reassign::Reassign),
    #[command(subcommand)]
    Quorum(quorum::Quorum),
    #[command(subcommand)]
    Features(features::Features),
    #[command(subcommand)]
    Mirror(mirror::Mirror),
    #[command(subcommand)]
    #[cfg(feature = "connectors")]
    Connectors(connectors::Connectors),
    #[command(subcommand)]
    #[cfg(feature = "remote")]
    Remote(tiered::Remote),
    #[command(subcommand)]
    #[cfg(feature = "remote")]
    Backups(tiered::backups::Backups),
    #[command(subcommand)]
    Storage(storage_command::Storage),
    #[cfg(feature = "dump-log")]
    DumpLog(dump_log::DumpLog),
    #[cfg(any(feature = "broker", feature = "import"))]
    Start(start::Start),
    Up(up::Up),
    Down(down::Down),
    #[command(subcommand)]
    Profiles(profiles::Profiles),
    Demo(demo::Demo),
    #[cfg(feature = "console")]
    Console(console::Console),
    Example(example::Example),
    Status(status::Status),
    #[cfg(feature = "perf")]
    Perf(perf::Perf),
    #[cfg(feature = "report")]
    Report(report::Report),
    #[cfg(feature = "review")]
    Check(check::Check),
    Plan(plan::Plan),
    Restart(restart::Restart),
    #[command(subcommand)]
    #[cfg(feature = "import")]
    Import(import::Import),
    Export(export::Export),
    InstallScripts(scripts::install::InstallScripts),
    Completion(Completion),
    /// Print the version.
    Version,
}

/// Print a shell completion script.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  ottla completion bash > /etc/bash_completion.d/ottla
  source <(ottla completion zsh)")]
struct Completion {
    /// The shell.
    #[arg(value_enum)]
    shell: clap_complete::Shell,
}

fn main() -> ExitCode {
    if let Some(code) = programs::run_if_invoked() {
        return code;
    }

    // Otherwise a panic would end only its task.
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        report(info);
        std::process::abort();
    }));
    if let Some(code) = scripts::run_if_invoked() {
        return code;
    }

    let cli = match parse() {
        Ok(cli) => cli,
        Err(error) => return usage(&error),
    };

    let thread_count = match cli.command {
        #[cfg(feature = "perf")]
        Command::Perf(_) => perf::core_count().max(WORKER_THREADS),
        _ => WORKER_THREADS,
    };
    let result = env::machine::run(thread_count, |env| run(env, cli.command));
    profiles::forwarding::stop_all();

    let outcome = result.unwrap_or_else(|error| {
        Err(CommandError::new(format!("cannot start the runtime: {error}"), "ulimit -u"))
    });
    match outcome {
        Ok(code) => ExitCode::from(code),
        Err(failure) => {
            failure::print(&failure);
            ExitCode::from(failure.exit)
        }
    }
}

fn parse() -> Result<Cli, clap::Error> {
    let root = overview::with_grouped_help(Cli::command());
    let arguments = overview::with_plural_noun(&root, invocation::arguments());
    let matches = root.try_get_matches_from(arguments)?;

    hints::remember_connection(&matches);
    announce::remember(&matches);
    Cli::from_arg_matches(&matches)
}

async fn run(env: Machine, command: Command) -> CommandResult {
    match command {
        Command::Topics(command) => topics::run(env, command).await,
        Command::Produce(command) => produce::run(env, command).await,
        Command::Consume(command) => consume::run(env, command).await,
        #[cfg(feature = "schemas")]
        Command::Schemas(command) => subjects::run(command).await,
        Command::Groups(command) => groups::run(env, command).await,
        Command::Transactions(command) => transactions::run(env, command).await,
        Command::Configs(command) => configs::run(env, command).await,
        Command::Users(command) => users::run(env, command).await,
        Command::Acls(command) => acls::run(env, command).await,
        Command::Quotas(command) => quotas::run(env, command).await,
        Command::Tokens(command) => tokens::run(env, command).await,
        Command::Clients(command) => clients::run(env, command).await,
        Command::Whoami(command) => whoami::run(env, command).await,
        Command::Nodes(command) => nodes::run(env, command).await,
        Command::Elect(command) => elect::run(env, command).await,
        Command::Reassign(command) => reassign::run(env, command).await,
        Command::Quorum(command) => quorum::run(env, command).await,
        Command::Features(command) => features::run(env, command).await,
        Command::Mirror(command) => mirror::run(env, command).await,
        #[cfg(feature = "connectors")]
        Command::Connectors(command) => connectors::run(command).await,
        #[cfg(feature = "remote")]
        Command::Remote(command) => tiered::run(env, command).await,
        #[cfg(feature = "remote")]
        Command::Backups(command) => tiered::backups::run(env, command).await,
        Command::Storage(command) => storage_command::run(env, command).await,
        #[cfg(feature = "dump-log")]
        Command::DumpLog(command) => dump_log::run(env, command).await,
        Command::Demo(command) => demo::run(env, command).await,
        #[cfg(any(feature = "broker", feature = "import"))]
        Command::Start(command) => start::run(env, command).await,
        Command::Up(command) => up::run(env, command).await,
        Command::Down(command) => down::run(env, &command).await,
        Command::Profiles(command) => profiles::run(env, command).await,
        Command::Version => output::write(&Cli::command().render_version()).map(|()| 0),
        #[cfg(feature = "console")]
        Command::Console(command) => console::run(env, command).await,
        Command::Example(command) => example::run(&command),
        Command::Status(command) => status::run(env, command).await,
        #[cfg(feature = "perf")]
        Command::Perf(command) => perf::run(env, command).await,
        #[cfg(feature = "report")]
        Command::Report(command) => report::run(env, command).await,
        #[cfg(feature = "review")]
        Command::Check(command) => check::run(&command),
        Command::Plan(command) => plan::run(command).await,
        Command::Restart(command) => restart::run(command).await,
        #[cfg(feature = "import")]
        Command::Import(command) => import::run(&command),
        Command::Export(command) => export::run(env, command).await,
        Command::InstallScripts(command) => scripts::install::run(&command),
        Command::Completion(Completion { shell }) => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "ottla", &mut script);
            output::write(&String::from_utf8_lossy(&script))?;
            Ok(0)
        }
    }
}

/// Prints help and version to standard output, and a usage error as one line.
fn usage(error: &clap::Error) -> ExitCode {
    use clap::error::ErrorKind::{DisplayHelp, DisplayHelpOnMissingArgumentOrSubcommand, DisplayVersion};
    let text = invocation::with_own_name(&error.render().to_string());
    match error.kind() {
        DisplayHelp | DisplayVersion => {
            // A closed pipe is not an error.
            let _ = std::io::stdout().write_all(text.as_bytes());
            ExitCode::SUCCESS
        }
        DisplayHelpOnMissingArgumentOrSubcommand => {
            let _ = std::io::stderr().write_all(text.as_bytes());
            ExitCode::from(failure::USAGE)
        }
        _ => {
            let arguments: Vec<String> =
                std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
            let failure = omitted::explain(error).or_else(|| foreign::explain(&arguments));
            failure::print(
                &failure.unwrap_or_else(|| failure::from_usage(&text, &invoked_command(&arguments))),
            );
            ExitCode::from(failure::USAGE)
        }
    }
}

/// The longest subcommand path in the arguments, such as `ottla topics create`.
fn invoked_command(arguments: &[String]) -> String {
    let mut command = &Cli::command();
    let mut name = "ottla".to_owned();
    for argument in arguments {
        let Some(next) = command.find_subcommand(argument) else { break };
        name = format!("{name} {argument}");
        command = next;
    }
    name
}
