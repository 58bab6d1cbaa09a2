//! The subcommands of `ottla`. Each has a module that is named as it is typed: `ottla backups list` is in
//! `backups/list.rs`, and `ottla dump-log` in `dump_log.rs`.

pub mod acls;
#[cfg(feature = "remote")]
pub mod backups;
#[cfg(feature = "review")]
pub mod check;
pub mod clients;
pub mod completion;
pub mod configs;
#[cfg(feature = "connectors")]
pub mod connectors;
#[cfg(feature = "console")]
pub mod console;
pub mod consume;
pub mod cost;
pub mod demo;
pub mod down;
#[cfg(feature = "dump-log")]
pub mod dump_log;
pub mod elect;
pub mod example;
pub mod export;
pub mod features;
pub mod groups;
#[cfg(feature = "import")]
pub mod import;
pub mod install_scripts;
#[cfg(feature = "sign-in")]
pub mod login;
#[cfg(feature = "sign-in")]
pub mod logout;
pub mod mirror;
pub mod nodes;
#[cfg(feature = "perf")]
pub mod perf;
pub mod plan;
pub mod produce;
pub mod profiles;
pub mod quorum;
pub mod quotas;
pub mod reassign;
#[cfg(feature = "remote")]
pub mod remote;
#[cfg(feature = "report")]
pub mod report;
pub mod restart;
#[cfg(feature = "schemas")]
pub mod schemas;
#[cfg(any(feature = "broker", feature = "import"))]
pub mod start;
pub mod status;
pub mod storage;
pub mod tokens;
pub mod topics;
pub mod transactions;
pub mod up;
pub mod users;
pub mod whoami;

use clap::Subcommand;
use env::machine::Machine;

use crate::terminal::failure::CommandResult;
use crate::terminal::output;

#[derive(Debug, Subcommand)]
pub enum Command {
    #[command(subcommand)]
    Topics(topics::Topics),
    Produce(produce::Produce),
    Consume(consume::Consume),
    #[command(subcommand)]
    #[cfg(feature = "schemas")]
    Schemas(schemas::Schemas),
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
    Remote(remote::Remote),
    #[command(subcommand)]
    #[cfg(feature = "remote")]
    Backups(backups::Backups),
    #[command(subcommand)]
    Storage(storage::Storage),
    #[cfg(feature = "dump-log")]
    DumpLog(dump_log::DumpLog),
    #[cfg(any(feature = "broker", feature = "import"))]
    Start(start::Start),
    Up(up::Up),
    Down(down::Down),
    #[command(subcommand)]
    Profiles(profiles::Profiles),
    #[cfg(feature = "sign-in")]
    Login(login::Login),
    #[cfg(feature = "sign-in")]
    Logout(logout::Logout),
    Demo(demo::Demo),
    #[cfg(feature = "console")]
    Console(console::Console),
    Example(example::Example),
    Status(status::Status),
    Cost(cost::Cost),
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
    InstallScripts(install_scripts::InstallScripts),
    Completion(completion::Completion),
    /// Print the version.
    Version,
}

/// Runs a command. `root` builds the definition of the whole command line.
pub async fn run(env: Machine, command: Command, root: fn() -> clap::Command) -> CommandResult {
    match command {
        Command::Topics(command) => topics::run(env, command).await,
        Command::Produce(command) => produce::run(env, command).await,
        Command::Consume(command) => consume::run(env, command).await,
        #[cfg(feature = "schemas")]
        Command::Schemas(command) => schemas::run(command).await,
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
        Command::Remote(command) => remote::run(env, command).await,
        #[cfg(feature = "remote")]
        Command::Backups(command) => backups::run(env, command).await,
        Command::Storage(command) => storage::run(env, command).await,
        #[cfg(feature = "dump-log")]
        Command::DumpLog(command) => dump_log::run(env, command).await,
        Command::Demo(command) => demo::run(env, command).await,
        #[cfg(any(feature = "broker", feature = "import"))]
        Command::Start(command) => start::run(env, command).await,
        Command::Up(command) => up::run(env, command).await,
        Command::Down(command) => down::run(env, &command).await,
        Command::Profiles(command) => profiles::run(env, command).await,
        #[cfg(feature = "sign-in")]
        Command::Login(command) => login::run(env, command).await,
        #[cfg(feature = "sign-in")]
        Command::Logout(command) => logout::run(command).await,
        Command::Version => output::write(&root().render_version()).map(|()| 0),
        #[cfg(feature = "console")]
        Command::Console(command) => console::run(env, command).await,
        Command::Example(command) => example::run(&command),
        Command::Status(command) => status::run(env, command).await,
        Command::Cost(command) => cost::run(env, command).await,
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
        Command::InstallScripts(command) => install_scripts::run(&command),
        Command::Completion(command) => completion::run(&command, root()),
    }
}
