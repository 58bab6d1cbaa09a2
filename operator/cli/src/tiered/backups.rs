//! `ottla backups`: the state of a cluster's backup, and the recovery points in a bucket.

mod list;
mod points;
mod status;
mod verify;

use clap::Subcommand;
use env::machine::Machine;

use crate::failure::Outcome;

/// Show the state of a backup or restore, and list and verify the recovery points in a bucket.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla backups status
  ottla backups list --url s3://records/prod --region eu-west-1
  ottla backups verify --url /mnt/bucket
  ottla up --restore /mnt/bucket")]
pub enum Backups {
    Status(status::Status),
    List(list::List),
    Describe(list::Describe),
    Verify(verify::Verify),
}

pub async fn run(env: Machine, command: Backups) -> Outcome {
    match command {
        Backups::Status(args) => status::run(env, args).await,
        Backups::List(args) => list::list(env, args).await,
        Backups::Describe(args) => list::describe(args).await,
        Backups::Verify(args) => verify::run(args).await,
    }
}
