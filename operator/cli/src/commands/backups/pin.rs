//! `ottla backups pin`: keeps a recovery point under a name.

use clap::Args;
use env::machine::Machine;

use super::manage::{failure, parse_pin, print_pin};
use super::naming::parse_point;
use crate::session::connect::Connect;
use crate::terminal::failure::CommandResult;
use crate::terminal::output::OutputArgs;

/// Keep a recovery point under a name, until it is unpinned. A restore accepts pin:NAME as its point.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla backups pin before-upgrade
  ottla backups pin end-of-january --point 2027-02-01T00:00:00Z")]
pub struct Pin {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The name of the pin
    #[arg(value_parser = parse_pin)]
    name: String,
    /// A point's name, pin or time as 'ottla backups list' shows it, or a time such as 2027-01-31T12:00:00Z for the newest point before it
    #[arg(long, default_value = "latest", value_parser = parse_point)]
    point: String,
}

pub(super) async fn run(env: Machine, args: Pin) -> CommandResult {
    let client = args.connect.client(env)?;
    let point = client.pin_recovery_point(&args.point, &args.name).await.map_err(failure)?;
    print_pin(&args.name, &point, "Pinned", args.output)
}
