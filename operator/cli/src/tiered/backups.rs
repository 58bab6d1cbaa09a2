//! `ottla backups`: the state of a cluster's backup, and the recovery points in a bucket.

mod create;
mod delete;
mod list;
mod manage;
mod points;
mod status;
mod verify;

use clap::Subcommand;
use env::machine::Machine;

use crate::failure::Outcome;

/// Show the state of a backup or restore, and create, list, verify, pin and delete recovery points.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla backups status
  ottla backups create --pin before-upgrade
  ottla backups list --url s3://records/prod --region eu-west-1
  ottla backups verify --url /mnt/bucket
  ottla up --restore /mnt/bucket")]
pub enum Backups {
    Status(status::Status),
    List(list::List),
    Describe(list::Describe),
    Verify(verify::Verify),
    Create(create::Create),
    Pin(manage::Pin),
    Unpin(manage::Unpin),
    Delete(delete::Delete),
    Release(manage::Release),
}

pub async fn run(env: Machine, command: Backups) -> Outcome {
    match command {
        Backups::Status(args) => status::run(env, args).await,
        Backups::List(args) => list::list(env, args).await,
        Backups::Describe(args) => list::describe(args).await,
        Backups::Verify(args) => verify::run(args).await,
        Backups::Create(args) => create::run(env, args).await,
        Backups::Pin(args) => manage::pin(env, args).await,
        Backups::Unpin(args) => manage::unpin(env, args).await,
        Backups::Delete(args) => delete::run(env, args).await,
        Backups::Release(args) => manage::release(env, args).await,
    }
}
