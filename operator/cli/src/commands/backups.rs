//! `ottla backups`: the state of a cluster's backup, and the recovery points in a bucket.

mod copy;
mod create;
mod delete;
mod describe;
mod dry_run;
mod list;
mod manage;
mod naming;
mod pin;
mod points;
mod release;
mod report;
mod restore;
mod status;
mod unpin;
mod verify;

use clap::Subcommand;
use env::machine::Machine;

use crate::terminal::failure::CommandResult;

/// Show the state of a backup, restore a topic, and create, list, verify, copy, pin and delete recovery points.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla backups status
  ottla backups create --pin before-upgrade
  ottla backups restore orders
  ottla backups list --url s3://records/prod --region eu-west-1
  ottla backups verify --url /mnt/bucket
  ottla up --restore /mnt/bucket")]
pub enum Backups {
    Status(status::Status),
    List(list::List),
    Describe(describe::Describe),
    Verify(verify::Verify),
    Copy(Box<copy::CopyPoints>),
    Create(create::Create),
    Pin(pin::Pin),
    Unpin(unpin::Unpin),
    Delete(delete::Delete),
    Restore(Box<restore::Restore>),
    DryRun(Box<dry_run::DryRun>),
    Release(release::Release),
}

pub async fn run(env: Machine, command: Backups) -> CommandResult {
    match command {
        Backups::Status(args) => status::run(env, args).await,
        Backups::List(args) => list::run(env, args).await,
        Backups::Describe(args) => describe::run(args).await,
        Backups::Verify(args) => verify::run(args).await,
        Backups::Copy(args) => copy::run(env, *args).await,
        Backups::Create(args) => create::run(env, args).await,
        Backups::Pin(args) => pin::run(env, args).await,
        Backups::Unpin(args) => unpin::run(env, args).await,
        Backups::Delete(args) => delete::run(env, args).await,
        Backups::Restore(args) => restore::run(env, *args).await,
        Backups::DryRun(args) => dry_run::run(env, *args).await,
        Backups::Release(args) => release::run(env, args).await,
    }
}
