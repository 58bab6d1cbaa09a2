//! `ottla remote`: the state of tiered storage, and what can be done with a bucket alone.

mod export;
mod segments;
mod status;
mod verify;

use clap::Subcommand;
use env::machine::Machine;

use crate::terminal::failure::CommandResult;

/// Show the state of tiered storage, verify a bucket, and export its topics.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla remote status
  ottla remote verify --config server.properties
  ottla remote export orders --url file:///mnt/bucket --to exported")]
pub enum Remote {
    Status(status::Status),
    Verify(verify::Verify),
    Export(export::Export),
}

pub async fn run(env: Machine, command: Remote) -> CommandResult {
    match command {
        Remote::Status(args) => status::run(env, args).await,
        Remote::Verify(args) => verify::run(args).await,
        Remote::Export(args) => export::run(env, args).await,
    }
}
